//! Moments in an agency's log, as people write them.

use std::cmp::Ordering;
use std::fmt;
use std::str::FromStr;
use std::time::{Duration, SystemTime};

use agencysh_model::timestamp::{parse_timestamp, timestamp};

const DAY: Duration = Duration::from_secs(24 * 60 * 60);

/// The remainder of a second. Times are printed in whole seconds, so such a time stands for that entire second.
const REST_OF_SECOND: Duration = Duration::from_millis(999);

/// A string that is not a valid [`Moment`].
#[derive(Debug, PartialEq, Eq, thiserror::Error)]
#[error(
    "expected a log index, a time in UTC such as `15:09:23` or `2026-11-28T15:09:23Z`, \
     or an age such as `90s`, `10m`, `2h` or `1d`"
)]
pub struct ParseMomentError;

/// The value of `--at`, `--since` or `--until`.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Moment {
    /// An index of the log.
    Index(u64),
    /// A date with a time.
    Time(SystemTime),
    /// The time since midnight in UTC.
    TimeOfDay(Duration),
    /// A duration before the present. For a dump, the present is the time at which the dump was taken.
    Ago(Duration),
}

/// A [`Moment`] resolved for a particular log.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum LogPosition {
    /// An index of the log.
    Index(u64),
    /// A time.
    Time(SystemTime),
}

impl FromStr for Moment {
    type Err = ParseMomentError;

    fn from_str(text: &str) -> Result<Self, ParseMomentError> {
        let text = text.trim();
        if let Ok(index) = text.parse() {
            Ok(Self::Index(index))
        } else if let Some(time) = parse_timestamp(text) {
            Ok(Self::Time(time))
        } else if let Some(age) = parse_age(text) {
            Ok(Self::Ago(age))
        } else if let Some(time) = parse_time_of_day(text) {
            Ok(Self::TimeOfDay(time))
        } else {
            Err(ParseMomentError)
        }
    }
}

/// Writes the moment as one word that parses back to it.
impl fmt::Display for Moment {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let with_millis = |time: SystemTime| {
            let since_epoch = time.duration_since(SystemTime::UNIX_EPOCH).unwrap_or_default();
            let seconds = timestamp(time).trim_end_matches('Z').to_owned();
            match since_epoch.subsec_millis() {
                0 => seconds,
                millis => format!("{seconds}.{millis:03}"),
            }
        };

        match *self {
            Self::Index(index) => write!(f, "{index}"),
            Self::Time(time) => write!(f, "{}Z", with_millis(time)),
            Self::TimeOfDay(time) => {
                f.write_str(with_millis(SystemTime::UNIX_EPOCH + time).trim_start_matches("1970-01-01T"))
            }
            Self::Ago(age) => write!(f, "{}s", age.as_secs()),
        }
    }
}

/// Parses a time such as `15:09` or `15:09:23+01:00` into the time since midnight in UTC.
fn parse_time_of_day(text: &str) -> Option<Duration> {
    if !text.contains(':') {
        return None;
    }

    // A time zone can move the time to the day before. Using 2 January 1970 keeps the result after the epoch.
    let time = parse_timestamp(&format!("1970-01-02 {text}"))?;
    let since_epoch = time.duration_since(SystemTime::UNIX_EPOCH).ok()?;
    let millis = since_epoch.as_millis() % DAY.as_millis();
    Some(Duration::from_millis(u64::try_from(millis).ok()?))
}

/// Parses an age such as `90s` or `2h ago`.
fn parse_age(text: &str) -> Option<Duration> {
    let text = text.strip_suffix("ago").unwrap_or(text).trim_end();
    let (number, unit) = text.split_at(text.find(|letter: char| !letter.is_ascii_digit())?);
    let seconds = match unit.trim_start() {
        "s" => 1,
        "m" | "min" => 60,
        "h" => 60 * 60,
        "d" => DAY.as_secs(),
        _ => return None,
    };
    Some(Duration::from_secs(number.parse::<u64>().ok()?.checked_mul(seconds)?))
}

impl Moment {
    /// The position in a log that runs from `start` to `now`.
    ///
    /// A time of day refers to the log's last day. If that would be after `now`, it refers to the day before, provided
    /// that the log covers it.
    pub fn position(self, start: Option<SystemTime>, now: SystemTime) -> LogPosition {
        let since_epoch = now.duration_since(SystemTime::UNIX_EPOCH).unwrap_or_default();
        LogPosition::Time(match self {
            Self::Index(index) => return LogPosition::Index(index),
            Self::Time(time) => time,
            Self::Ago(age) => SystemTime::UNIX_EPOCH + since_epoch.saturating_sub(age),
            Self::TimeOfDay(time) => {
                let midnight = since_epoch.as_secs() / DAY.as_secs() * DAY.as_secs();
                let today = SystemTime::UNIX_EPOCH + Duration::from_secs(midnight) + time;
                let yesterday = today - DAY;
                let has_yesterday = start.is_some_and(|start| start <= yesterday + REST_OF_SECOND);
                if today > now && has_yesterday { yesterday } else { today }
            }
        })
    }
}

impl LogPosition {
    /// Returns whether an entry is before (`Less`), at or after this position, or `None` if the entry lacks the time
    /// that is needed. A time without a fraction matches all entries of that second.
    pub fn compare_entry(self, index: u64, time: Option<SystemTime>) -> Option<Ordering> {
        match self {
            Self::Index(position) => Some(index.cmp(&position)),
            Self::Time(_) => self.compare_time(time?),
        }
    }

    /// As [`Self::compare_entry`], for a time alone; `None` if this position is an index.
    pub(crate) fn compare_time(self, time: SystemTime) -> Option<Ordering> {
        let Self::Time(position) = self else {
            return None;
        };

        let since_epoch = position.duration_since(SystemTime::UNIX_EPOCH).unwrap_or_default();
        let length = if since_epoch.subsec_nanos() == 0 {
            REST_OF_SECOND
        } else {
            Duration::ZERO
        };
        Some(match time.duration_since(position) {
            Err(_) => Ordering::Less,
            Ok(after) if after.as_millis() <= length.as_millis() => Ordering::Equal,
            Ok(_) => Ordering::Greater,
        })
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_moment_is_written_as_it_is_parsed() {
        for text in [
            "4711",
            "2026-11-28T15:09:23Z",
            "2026-11-28T15:09:23.050Z",
            "15:09:23",
            "90s",
        ] {
            assert_eq!(text.parse::<Moment>().unwrap().to_string(), text);
        }
    }

    fn time(text: &str) -> SystemTime {
        parse_timestamp(text).unwrap()
    }

    #[test]
    fn moments_are_resolved_within_the_log() {
        let start = time("2026-03-01 22:00:00");
        let now = time("2026-03-02 01:00:00");
        for (text, expected) in [
            ("00:30:05", "2026-03-02 00:30:05"),
            ("23:15", "2026-03-01 23:15:00"),
            ("01:05", "2026-03-02 01:05:00"),
            ("00:30:00+01:00", "2026-03-01 23:30:00"),
            ("10m", "2026-03-02 00:50:00"),
            ("2h ago", "2026-03-01 23:00:00"),
            ("99999999d", "1970-01-01"),
            ("2026-02-01T03:04:05Z", "2026-02-01 03:04:05"),
        ] {
            let position = text.parse::<Moment>().unwrap().position(Some(start), now);
            assert_eq!(position, LogPosition::Time(time(expected)), "{text}");
        }

        assert_eq!("17".parse(), Ok(Moment::Index(17)));
        for text in ["", "m", "-1", "25:00", "10x", "soon", "999999999999999999d"] {
            assert!(text.parse::<Moment>().is_err(), "{text}");
        }
    }

    #[test]
    fn a_time_without_a_fraction_is_a_whole_second() {
        let compare = |position, entry| {
            LogPosition::Time(time(position))
                .compare_entry(1, Some(time(entry)))
                .unwrap()
        };
        assert!(compare("2026-03-01 10:00:01", "2026-03-01 10:00:00.999").is_lt());
        assert!(compare("2026-03-01 10:00:01", "2026-03-01 10:00:01.999").is_eq());
        assert!(compare("2026-03-01 10:00:01", "2026-03-01 10:00:02").is_gt());
        assert!(compare("2026-03-01 10:00:01.5", "2026-03-01 10:00:01.6").is_gt());
    }
}
