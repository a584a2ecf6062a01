//! Timestamps as strings: UTC, whole seconds, `YYYY-MM-DDTHH:MM:SSZ`.

use std::time::{Duration, SystemTime};

use agencysh_store::timestamp::parse_millis;
use time::OffsetDateTime;
use time::macros::format_description;

/// Timestamp of the Unix epoch, written for unknown times.
pub const EPOCH: &str = "1970-01-01T00:00:00Z";

/// From the Unix epoch to `9999-12-31T23:59:59Z`.
const MAX_SINCE_EPOCH: Duration = Duration::from_secs(253_402_300_799);

/// Formats a time.
pub fn timestamp(time: SystemTime) -> String {
    let format = format_description!("[year]-[month]-[day]T[hour]:[minute]:[second]Z");

    // A damaged log can have any time, and the conversion panics after the year 9999.
    let time = time.min(SystemTime::UNIX_EPOCH + MAX_SINCE_EPOCH);
    OffsetDateTime::from(time)
        .format(format)
        .unwrap_or_else(|_| EPOCH.to_owned())
}

/// Parses a timestamp; accepts fractions of a second, which scripts write.
pub fn parse_timestamp(timestamp: &str) -> Option<SystemTime> {
    let millis = u64::try_from(parse_millis(timestamp)?).ok()?;
    Some(SystemTime::UNIX_EPOCH + Duration::from_millis(millis))
}

/// Returns the time between a timestamp and `now`; `None` if it is invalid or in the future.
pub fn timestamp_age(timestamp: &str, now: SystemTime) -> Option<Duration> {
    now.duration_since(parse_timestamp(timestamp)?).ok()
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn timestamps_are_formatted_and_parsed() {
        let time = SystemTime::UNIX_EPOCH + Duration::from_millis(1_735_787_045_900);
        assert_eq!(timestamp(time), "2025-01-02T03:04:05Z");
        assert_eq!(timestamp(time + Duration::from_secs(1 << 50)), "9999-12-31T23:59:59Z");
        assert_eq!(
            timestamp_age("2025-01-02T03:04:05Z", time),
            Some(Duration::from_millis(900))
        );
        assert_eq!(parse_timestamp(EPOCH), Some(SystemTime::UNIX_EPOCH));
        assert_eq!(parse_timestamp("2025-01-02T03:04:05.900Z"), Some(time));
        assert_eq!(parse_timestamp("on"), None);
        assert_eq!(timestamp_age("2025-01-02T03:04:06Z", time), None);
    }
}
