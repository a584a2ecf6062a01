//! Timestamps in logs and command lines.

use time::format_description::well_known::Rfc3339;
use time::macros::format_description;
use time::{Date, OffsetDateTime, PrimitiveDateTime};

const NANOS_PER_MILLI: i128 = 1_000_000;

/// Parses a timestamp such as `2026-11-28 11:43:12 UTC`, `2026-11-28T11:43:12.5+01:00` or `2026-11-28` into
/// milliseconds since 1970. The default time zone is UTC.
pub fn parse_millis(text: &str) -> Option<i64> {
    let text = text.trim();
    let at = match OffsetDateTime::parse(&text.replacen(' ', "T", 1), &Rfc3339) {
        Ok(at) => at,
        Err(_) => parse_utc(text)?.assume_utc(),
    };
    i64::try_from(at.unix_timestamp_nanos().div_euclid(NANOS_PER_MILLI)).ok()
}

/// Parses a date with an optional time, and an optional `UTC` or `Z`.
fn parse_utc(text: &str) -> Option<PrimitiveDateTime> {
    let without_zone = text
        .strip_suffix("UTC")
        .or_else(|| text.strip_suffix('Z'))
        .unwrap_or(text);
    let text = without_zone.trim_end().replacen('T', " ", 1);

    let with_time =
        format_description!("[year]-[month]-[day] [hour]:[minute][optional [:[second][optional [.[subsecond]]]]]");
    PrimitiveDateTime::parse(&text, with_time)
        .or_else(|_| Date::parse(&text, format_description!("[year]-[month]-[day]")).map(Date::midnight))
        .ok()
}

/// Formats milliseconds since 1970 in UTC, such as `2026-11-28 11:43:12.500`.
pub fn format_utc_millis(millis: i64) -> Option<String> {
    let format = format_description!("[year]-[month]-[day] [hour]:[minute]:[second].[subsecond digits:3]");
    let at = OffsetDateTime::from_unix_timestamp_nanos(i128::from(millis) * NANOS_PER_MILLI).ok()?;
    at.format(&format).ok()
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn timestamps_are_parsed_in_all_formats() {
        for (text, millis) in [
            ("1970-01-01 00:00:01 UTC", 1000),
            ("1970-01-01 00:00:01", 1000),
            ("1970-01-01T00:00:01Z", 1000),
            ("1970-01-01T01:00:01.250+01:00", 1250),
            ("1970-01-01 00:00:01.25", 1250),
            ("1970-01-01 00:01", 60_000),
            ("1970-01-02", 86_400_000),
            ("1969-12-31 23:59:59", -1000),
        ] {
            assert_eq!(parse_millis(text), Some(millis), "{text}");
        }
        for text in ["", "soon", "17", "1970-13-01", "1970-01-01 25:00:00"] {
            assert_eq!(parse_millis(text), None, "{text}");
        }
    }

    #[test]
    fn a_timestamp_is_formatted_in_utc_with_milliseconds() {
        assert_eq!(format_utc_millis(1250).as_deref(), Some("1970-01-01 00:00:01.250"));
        assert_eq!(format_utc_millis(i64::MAX), None);
    }
}
