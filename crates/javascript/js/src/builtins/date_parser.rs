//! `Date.parse`: the forms in which programs and people write dates.
//!
//! Each form is a regular expression, and the first that matches the whole text wins. All forms use the same names for
//! their groups, so one function computes the time. `name` is the name of a month, and `half` is `am` or `pm`. `hour`
//! and `minute` are the time of day, whereas `sign`, `hours` and `minutes` are the offset from UTC.
//! `z` and `utc` stand for UTC itself, and `date_only` is an empty group that marks an ISO date without a time.

use std::sync::LazyLock;

use regress::Regex;

use crate::builtins::date::{DateZone, from_components};
use crate::{Call, Result, error};

const MONTHS: &[&str] = &[
    "jan", "feb", "mar", "apr", "may", "jun", "jul", "aug", "sep", "oct", "nov", "dec",
];

/// The patterns of all forms, for text in lower case with single spaces.
static FORMS: LazyLock<Vec<Regex>> = LazyLock::new(|| {
    let year = r"(?<year>[1-9]\d{3})";
    let month = r"(?<month>\d\d?)";
    let day = r"(?<day>\d\d?)";
    let name = format!(r"(?<name>{})[a-z]*\.?", MONTHS.join("|"));
    let weekday = "(?:(?:mon|tue|wed|thu|fri|sat|sun)[a-z]*,? )?";
    let seconds = r"(?::(?<second>\d\d?)(?<fraction>\.\d+)?)?";
    let offset = r"(?<sign>[+-])(?<hours>\d\d?)(?::?(?<minutes>\d\d))?";
    let time = format!(r"(?<hour>\d\d?):(?<minute>\d\d?){seconds}(?: (?<half>am|pm))?");
    let zone = format!(r"(?:(?<z>z)| (?<zone>[a-z]+))?(?: ?{offset})?");
    // The name of the time zone in parentheses repeats the offset.
    let rest = format!(r"(?:,? {time}{zone}|(?<utc> utc| gmt| ?z))?(?: \([^()]*\))?");

    let iso_date = r"(?!-0{6})(?<year>\d{4}|[+-]\d{6})(?:-(?<month>\d\d)(?:-(?<day>\d\d))?)?";
    let iso_offset = r"(?<sign>[+-])(?<hours>[01]\d|2[0-3]):?(?<minutes>[0-5]\d)";
    let forms = [
        // 2024-05-01t10:00:00z
        format!(r"{iso_date}(?:t(?<hour>\d\d):(?<minute>\d\d){seconds}(?:(?<z>z)|{iso_offset})?|(?<date_only>))"),
        // 2024/5/1 10:00
        format!("{weekday}{year}[-/.]{month}[-/.]{day}{rest}"),
        // 5/1/2024, 10:00 am
        format!("{weekday}{month}[-/.]{day}[-/.]{year}{rest}"),
        // may 1, 2024
        format!("{weekday}{name} (?:{day}(?:, ?| ))?{year}{rest}"),
        // wed, 01 may 2024 10:00:00 gmt
        format!("{weekday}{day}[-/ ]{name},?[-/ ]{year}{rest}"),
        // 2024-may-01
        format!("{weekday}{year}[-/ ]{name}[-/ ]{day}{rest}"),
        // wed may 1 10:00:00 utc 2024
        format!("{weekday}{name} {day} {time}{zone} {year}"),
    ];
    forms
        .iter()
        .filter_map(|form| Regex::new(&format!("^{form}$")).ok())
        .collect()
});

/// Returns milliseconds since 1970, or NaN. An unknown form aborts the run, since V8 finds a date even in `server 1`.
pub(crate) fn parse(ctx: &Call, text: &str) -> Result<f64> {
    if !text.contains(|letter: char| letter.is_ascii_digit()) {
        return Ok(f64::NAN);
    }

    let normalized = text.split_whitespace().collect::<Vec<_>>().join(" ").to_lowercase();
    let Some(found) = FORMS.iter().find_map(|form| form.find(&normalized)) else {
        if has_unknown_word(&normalized) {
            return Ok(f64::NAN);
        }
        let message = format!("the form of the date '{text}' is not supported: write it as 2024-05-01T10:00:00Z");
        return Err(error::unsupported(ctx, &message));
    };

    let has_group = |name: &str| found.named_group(name).is_some();
    // With spaces around it, V8 no longer takes a date for ISO.
    let is_iso_date = has_group("date_only") && text.trim() == text;
    let zone = if is_iso_date || ["z", "utc", "zone", "sign"].into_iter().any(has_group) {
        DateZone::Utc
    } else {
        DateZone::Local
    };
    Ok(time_of(|name| normalized.get(found.named_group(name)?), zone).unwrap_or(f64::NAN))
}

/// Returns whether a word without a meaning follows the first number, as in an id. V8 rejects such a string.
fn has_unknown_word(text: &str) -> bool {
    let before_comment = text.split('(').next().unwrap_or_default();
    let from_number = before_comment.trim_start_matches(|letter: char| !letter.is_ascii_digit());
    from_number
        .split(|letter: char| !letter.is_ascii_alphabetic())
        .any(|word| {
            let is_month = MONTHS.iter().any(|month| word.starts_with(month));
            !is_month && !["", "am", "pm", "t"].contains(&word) && zone_hours(word).is_none()
        })
}

/// Computes the time from the named groups of a form; `None` if one of them is out of range. `base` is the zone
/// to which their offset is relative.
fn time_of<'a>(group: impl Fn(&str) -> Option<&'a str>, base: DateZone) -> Option<f64> {
    let number = |name: &str| group(name).and_then(|digits| digits.parse::<i32>().ok());

    let month = match group("name") {
        Some(name) => MONTHS.iter().copied().zip(1..).find(|(known, _)| *known == name)?.1,
        None => number("month").unwrap_or(1),
    };
    let day = number("day").unwrap_or(1);
    let [hour, minute, second] = ["hour", "minute", "second"].map(|name| number(name).unwrap_or(0));
    // The fraction includes its dot, and is padded or cut to three digits: `.5` is 500, and `.1239` is 123.
    let millisecond: i32 = format!("{:0<4}", group("fraction").unwrap_or("."))[1..4].parse().ok()?;
    let hour = match group("half") {
        Some(_) if hour > 12 => return None,
        Some("am") => hour % 12,
        Some(_) => hour % 12 + 12,
        None => hour,
    };

    let is_within_day = hour < 24 && minute < 60 && second < 60;
    let is_end_of_day = [hour, minute, second, millisecond] == [24, 0, 0, 0];
    if !is_within_day && !is_end_of_day {
        return None;
    }
    if !(1..=12).contains(&month) || !(1..=31).contains(&day) {
        return None;
    }

    // The offset is in minutes. An explicit one overrides that of a named zone.
    let zone = group("zone").map_or(Some(0), zone_hours)?;
    let distance = number("hours").unwrap_or(0) * 60 + number("minutes").unwrap_or(0);
    let offset = match group("sign") {
        Some("-") => -distance,
        Some(_) => distance,
        None => zone * 60,
    };

    // `from_components` counts months from 0, and carries minutes that are out of range over to the hours.
    let components = [
        number("year")?,
        month - 1,
        day,
        hour,
        minute - offset,
        second,
        millisecond,
    ];
    Some(from_components(&components.map(f64::from), base))
}

/// The offset of a time zone that V8 knows by name.
fn zone_hours(name: &str) -> Option<i32> {
    match name {
        "gmt" | "ut" | "utc" | "z" => Some(0),
        "edt" => Some(-4),
        "est" | "cdt" => Some(-5),
        "cst" | "mdt" => Some(-6),
        "mst" | "pdt" => Some(-7),
        "pst" => Some(-8),
        _ => None,
    }
}
