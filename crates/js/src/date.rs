//! `Date`: milliseconds since 1970. The local time zone is UTC; years have four digits.

use agencysh_macros::natives;
use rhai::Dynamic;
use time::format_description::well_known::Rfc3339;
use time::{Date, Month, OffsetDateTime};

use crate::coercion::{self, to_number};
use crate::convert::from_number;
use crate::locale::check_format;
use crate::null::null;
use crate::object::{JsObject, Kind};
use crate::prototypes::Method;
use crate::{Call, MethodResult, Rest, Result, arg, error, run_of};

const NANOS_PER_MILLI: i128 = 1_000_000;

/// The time of a date; `None` for other objects.
pub(crate) fn time_of(object: &JsObject) -> Option<f64> {
    object.with(|content| match content.kind {
        Kind::Date(time) => Some(time),
        _ => None,
    })
}

fn to_date_time(time: f64) -> Option<OffsetDateTime> {
    if time.is_nan() {
        return None;
    }
    OffsetDateTime::from_unix_timestamp_nanos(i128::from(time as i64) * NANOS_PER_MILLI).ok()
}

fn from_date_time(date_time: OffsetDateTime) -> f64 {
    date_time.unix_timestamp_nanos().div_euclid(NANOS_PER_MILLI) as f64
}

/// The time in whole milliseconds; NaN if it is out of range.
fn clip(time: f64) -> f64 {
    if to_date_time(time).is_some() {
        time.trunc()
    } else {
        f64::NAN
    }
}

/// Year, month (from 0), day, hour, minute, second, millisecond, day of the week (from Sunday).
fn components(time: f64) -> Option<[f64; 8]> {
    let time = to_date_time(time)?;
    Some([
        f64::from(time.year()),
        f64::from(u8::from(time.month())) - 1.0,
        f64::from(time.day()),
        f64::from(time.hour()),
        f64::from(time.minute()),
        f64::from(time.second()),
        f64::from(time.millisecond()),
        f64::from(time.weekday().number_days_from_sunday()),
    ])
}

/// The inverse of [`components`]. Values out of range carry over, so January 32 is February 1.
fn from_components(components: &[f64]) -> f64 {
    let component = |index: usize, default: f64| components.get(index).map_or(default, |number| number.trunc());

    let months = component(0, 1970.0) * 12.0 + component(1, 0.0);
    let hours = (component(2, 1.0) - 1.0) * 24.0 + component(3, 0.0);
    let seconds = (hours * 60.0 + component(4, 0.0)) * 60.0 + component(5, 0.0);
    clip(start_of_month(months).unwrap_or(f64::NAN) + seconds * 1000.0 + component(6, 0.0))
}

/// The time at which a month begins; `months` counts from January of the year 0.
fn start_of_month(months: f64) -> Option<f64> {
    let year = (months / 12.0).floor();
    if year.is_nan() {
        return None;
    }

    let month = Month::try_from((months - year * 12.0) as u8 + 1).ok()?;
    let date = Date::from_calendar_date(year as i32, month, 1).ok()?;
    Some(from_date_time(date.midnight().assume_utc()))
}

pub(crate) fn current_time(ctx: &Call) -> Result<f64> {
    Ok(from_date_time(run_of(ctx)?.control.environment().system_now().into()))
}

/// Converts the arguments of `new Date(year, month, …)` and `Date.UTC(year, month, …)`.
fn from_arguments(ctx: &Call, args: &[Dynamic]) -> Result<f64> {
    let components = args.iter().map(|argument| to_number(ctx, argument));
    let mut components = components.collect::<Result<Vec<f64>>>()?;
    // two digits mean the 20th century
    if let Some(year) = components.first_mut().filter(|year| (0.0..100.0).contains(*year)) {
        *year += 1900.0;
    }
    Ok(from_components(&components))
}

/// The time of `new Date(...args)`.
pub(crate) fn construct(ctx: &Call, args: &[Dynamic]) -> Result<f64> {
    match args {
        [] => current_time(ctx),
        [value] if value.is_string() => Ok(parse(&coercion::to_string(ctx, value)?)),
        // a timestamp, or another date
        [value] => to_number(ctx, value).map(clip),
        _ => from_arguments(ctx, args),
    }
}

/// `2024-05-01T10:00:00.000Z`; `None` for an invalid date.
fn to_iso_string(time: f64) -> Option<String> {
    let time = to_date_time(time)?;
    let (hour, minute, second, millisecond) = time.time().as_hms_milli();
    Some(format!(
        "{}T{hour:02}:{minute:02}:{second:02}.{millisecond:03}Z",
        time.date()
    ))
}

/// The ISO string of an object that is a valid date.
pub(crate) fn iso_string(object: &JsObject) -> Option<String> {
    time_of(object).and_then(to_iso_string)
}

/// `Wed May 01 2024 10:00:00 GMT+0000 (Coordinated Universal Time)`
pub(crate) fn to_string(time: f64) -> String {
    format(time, "toString")
}

/// Formats a date as the method of this name does.
fn format(time: f64, method: &str) -> String {
    let Some(date_time) = to_date_time(time) else {
        return "Invalid Date".to_owned();
    };

    let (weekday, month) = (date_time.weekday().to_string(), date_time.month().to_string());
    let (weekday, month) = (&weekday[..3], &month[..3]);
    let (year, month_number, day) = date_time.to_calendar_date();
    let (hour, minute, second) = date_time.to_hms();

    match method {
        "toDateString" => format!("{weekday} {month} {day:02} {year:04}"),
        "toTimeString" => {
            format!("{hour:02}:{minute:02}:{second:02} GMT+0000 (Coordinated Universal Time)")
        }
        "toUTCString" | "toGMTString" => {
            format!("{weekday}, {day:02} {month} {year:04} {hour:02}:{minute:02}:{second:02} GMT")
        }
        "toLocaleDateString" => format!("{}/{day}/{year}", u8::from(month_number)),
        "toLocaleTimeString" => {
            let half = if hour < 12 { "AM" } else { "PM" };
            format!("{}:{minute:02}:{second:02} {half}", (hour + 11) % 12 + 1)
        }
        "toLocaleString" => [format(time, "toLocaleDateString"), format(time, "toLocaleTimeString")].join(", "),
        _ => [format(time, "toDateString"), format(time, "toTimeString")].join(" "),
    }
}

/// The index in [`components`] that a getter or setter refers to, such as `getUTCHours`.
fn component_index(method: &str) -> Option<usize> {
    let names = [
        "FullYear",
        "Month",
        "Date",
        "Hours",
        "Minutes",
        "Seconds",
        "Milliseconds",
        "Day",
    ];
    // Skip the `get` or `set` prefix.
    let name = method.get(3..)?;
    let name = name.strip_prefix("UTC").unwrap_or(name);
    names.iter().position(|known| *known == name)
}

/// Changes a date, and returns the new time as its setters do.
fn set_time(date: &JsObject, time: f64) -> Dynamic {
    date.with(|content| content.kind = Kind::Date(time));
    from_number(time)
}

/// Calls a method of dates; `None` if there is none of this name.
pub(crate) fn call(ctx: &Call, date: &JsObject, name: &str, args: &[Dynamic]) -> MethodResult {
    let time = time_of(date).unwrap_or(f64::NAN);

    Ok(Some(match name {
        "getTime" | "valueOf" => from_number(time),
        "getTimezoneOffset" => from_number(0.0),
        "toISOString" => to_iso_string(time)
            .ok_or_else(|| error::range_error(ctx, "invalid time value"))?
            .into(),
        "toJSON" => to_iso_string(time).map_or_else(null, Into::into),
        "setTime" => set_time(date, clip(to_number(ctx, arg(args, 0))?)),
        _ if Method::find("Date", name).is_none() => return Ok(None),
        _ if name.starts_with("to") && name.ends_with("String") => {
            if name.starts_with("toLocale") {
                check_format(ctx, args)?;
            }
            format(time, name).into()
        }
        _ => {
            let Some(index) = component_index(name) else {
                return Ok(None);
            };
            let Some(mut components) = components(time) else {
                return Ok(Some(f64::NAN.into()));
            };
            if name.starts_with("get") {
                return Ok(Some(from_number(components[index])));
            }

            // a setter also takes the smaller units, as in `setHours(h, m, s)`; the day of the week cannot be set
            for (component, argument) in components[..7].iter_mut().skip(index).zip(args) {
                *component = to_number(ctx, argument)?;
            }
            set_time(date, from_components(&components[..7]))
        }
    }))
}

/// `Date.parse(text)`: parses ISO 8601, the format of HTTP headers, and dates such as `May 1, 2024 10:00`.
///
/// Returns NaN for other strings.
fn parse(text: &str) -> f64 {
    let text = text.trim();
    parse_iso(text)
        .or_else(|| parse_words(text))
        .map_or(f64::NAN, from_date_time)
}

/// `2024`, `2024-05`, `2024-05-01`, or a date with a time, with or without offset.
fn parse_iso(text: &str) -> Option<OffsetDateTime> {
    // RFC 3339 needs all parts, so those that are missing are filled in
    let (date, time) = text.split_once(['T', 't', ' ']).unwrap_or((text, "00:00"));
    let rest_of_date = "0000-01-01".get(date.len()..).filter(|_| date.len() >= 4)?;

    let (time, offset) = time.split_at(time.find(['Z', 'z', '+', '-']).unwrap_or(time.len()));
    let seconds = if time.len() == 5 { ":00" } else { "" };
    let offset = match offset {
        "" => "Z".to_owned(),
        _ if offset.len() == 5 => format!("{}:{}", offset.get(..3)?, offset.get(3..)?),
        _ => offset.to_owned(),
    };

    OffsetDateTime::parse(&format!("{date}{rest_of_date}T{time}{seconds}{offset}"), &Rfc3339).ok()
}

const MONTHS: &str = "janfebmaraprmayjunjulaugsepoctnovdec";

/// The number, from 1, of the month that has the same first three letters as `word`.
fn month_number(word: &str) -> Option<u32> {
    let letters = word.get(..3)?.to_lowercase();
    let offset = MONTHS.find(&letters).filter(|offset| offset.is_multiple_of(3))?;
    u32::try_from(offset / 3 + 1).ok()
}

/// `May 1, 2024 10:00`, `1 May 2024`, `Wed, 01 May 2024 10:00:00 GMT`, `5/1/2024`
fn parse_words(text: &str) -> Option<OffsetDateTime> {
    let mut numbers = Vec::new();
    let mut month = None;
    let mut time = "00:00";
    let mut offset = "";

    // the name of the time zone in parentheses repeats the offset
    let text = text.split(" (").next()?;
    for word in text.split([' ', ',', '/']).filter(|word| !word.is_empty()) {
        let zone = ["GMT", "UTC", ""].iter().find_map(|zone| word.strip_prefix(zone));
        let zone = zone.filter(|zone| zone.is_empty() || zone.starts_with(['+', '-']));

        if word.contains(':') {
            time = word;
        } else if let Some(zone) = zone {
            offset = zone;
        } else if let Ok(number) = word.parse::<u32>() {
            numbers.push(number);
        } else if let Some(number) = month_number(word) {
            month = Some(number);
        } else if !numbers.is_empty() {
            // only words before the date, such as the day of the week, are ignored
            return None;
        }
    }

    let (year, month, day) = match (month, numbers.as_slice()) {
        (Some(month), [day, year]) => (*year, month, *day),
        (None, [year, month, day]) if *year > 31 => (*year, *month, *day),
        (None, [month, day, year]) => (*year, *month, *day),
        _ => return None,
    };
    parse_iso(&format!("{year:04}-{month:02}-{day:02}T{time}{offset}"))
}

#[natives("js")]
pub mod natives {
    /// Creates a date.
    ///
    /// `js::date(value…: any) -> Date`
    ///
    /// `value` is a number of milliseconds since 1970, a string or another date; by default, the date is the current
    /// time. Several values give the year, month (from 0), day, hour, minute, second and millisecond. Times are in UTC.
    /// arangosh equivalent: `new Date(value)`.
    ///
    /// ```rhai
    /// assert::equal(js::date("2024-02-28T23:59:30Z").getTime(), 1709164770000);
    /// ```
    fn date(ctx: &Call, args: Rest) -> Result {
        Ok(JsObject::new(Kind::Date(construct(ctx, &args.0)?)).into())
    }

    /// Converts components of a date to milliseconds since 1970.
    ///
    /// `js::date_utc(year: any, month…: any) -> number`
    ///
    /// `month` counts from 0; day, hour, minute, second and millisecond can follow.
    /// arangosh equivalent: `Date.UTC(year, month)`.
    ///
    /// ```rhai
    /// assert::equal(js::date_utc(1970, 0, 2), 86400000);
    /// ```
    fn date_utc(ctx: &Call, args: Rest) -> Result {
        from_arguments(ctx, &args.0).map(from_number)
    }

    /// Returns the current time in milliseconds since 1970.
    ///
    /// `js::now() -> integer`
    ///
    /// arangosh equivalent: `Date.now()`.
    ///
    /// ```rhai
    /// assert(js::now() > 1600000000000);
    /// ```
    fn now(ctx: &Call) -> Result {
        current_time(ctx).map(from_number)
    }

    /// Parses a date and returns it in milliseconds since 1970.
    ///
    /// `js::parse_date(text: any) -> number`
    ///
    /// Accepts ISO 8601 and the format of HTTP headers; other strings return NaN. Dates without a time zone are in UTC.
    /// arangosh equivalent: `Date.parse(text)`.
    ///
    /// ```rhai
    /// assert::equal(js::parse_date("1970-01-01T00:00:01Z"), 1000);
    /// ```
    fn parse_date(ctx: &Call, text: Dynamic) -> Result {
        Ok(from_number(parse(&coercion::to_string(ctx, &text)?)))
    }
}
