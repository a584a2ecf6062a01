//! `Date`: milliseconds since 1970. The local time zone is that of the machine.

use agencysh_macros::natives;
use rhai::Dynamic;
use time::{Date, Month, OffsetDateTime, UtcOffset};

use crate::builtins::date_parser::parse;
use crate::objects::object::{JsObject, ObjectKind};
use crate::objects::prototypes::BuiltinMethod;
use crate::text::locale::check_format;
use crate::values::coercion::{self, to_number};
use crate::values::convert::from_number;
use crate::values::null::null;
use crate::{Call, MethodResult, Rest, Result, arg, error, run_of};

const NANOS_PER_MILLI: i128 = 1_000_000;

/// The greatest distance of a valid date from 1970.
const MAX_MILLIS: f64 = 8.64e15;

const DAY_MILLIS: f64 = 86_400_000.0;
const HOUR_MILLIS: f64 = 3_600_000.0;
const MINUTE_MILLIS: f64 = 60_000.0;
const SECOND_MILLIS: f64 = 1000.0;

// Indexes into the result of `components`.
const YEAR: usize = 0;
const MONTH: usize = 1;
const DAY: usize = 2;
const HOUR: usize = 3;
const MINUTE: usize = 4;
const SECOND: usize = 5;
const MILLISECOND: usize = 6;

/// The calendar repeats after this time, including the days of the week.
const CYCLE_YEARS: f64 = 400.0;
const CYCLE_MILLIS: f64 = 146_097.0 * DAY_MILLIS;

/// The time zone in which the components of a date are meant.
#[derive(Clone, Copy)]
pub(crate) enum DateZone {
    Utc,
    Local,
}

impl DateZone {
    /// The zone of a method such as `getHours` or `toUTCString`.
    fn of_method(name: &str) -> Self {
        if name.contains("UTC") || name.contains("GMT") {
            Self::Utc
        } else {
            Self::Local
        }
    }

    /// The milliseconds by which the clocks of this zone are ahead of UTC at a time.
    fn offset_at(self, time: f64) -> f64 {
        if matches!(self, Self::Utc) {
            return 0.0;
        }

        // The crate `time` has fewer years. No zone changes before 1570, and the rules of the far future repeat.
        let time = if time > CYCLE_MILLIS {
            CYCLE_MILLIS + time % CYCLE_MILLIS
        } else {
            time.max(-CYCLE_MILLIS)
        };
        let moment = OffsetDateTime::from_unix_timestamp((time / SECOND_MILLIS).floor() as i64).ok();
        let offset = moment.and_then(|moment| UtcOffset::local_offset_at(moment).ok());
        f64::from(offset.map_or(0, UtcOffset::whole_seconds)) * SECOND_MILLIS
    }

    /// What the clocks of this zone show at a time.
    fn clock_at(self, time: f64) -> f64 {
        time + self.offset_at(time)
    }

    /// The inverse of [`Self::clock_at`]. For a `clock` that is skipped or repeated, the earlier offset counts.
    fn time_at(self, clock: f64) -> f64 {
        let earlier = clock - self.offset_at(clock - DAY_MILLIS);
        let later = clock - self.offset_at(clock + DAY_MILLIS);
        if self.clock_at(earlier) != clock && self.clock_at(later) == clock {
            later
        } else {
            earlier
        }
    }
}

/// The time of a date; `None` for other objects.
///
/// Throughout this file, a time is a number of milliseconds since 1970, and NaN stands for an invalid date.
pub(crate) fn time_of(object: &JsObject) -> Option<f64> {
    object.with(|content| match content.kind {
        ObjectKind::Date(time) => Some(time),
        _ => None,
    })
}

/// Splits a time into its year and the other calendar fields; `None` for an invalid date.
///
/// The crate `time` ends with the year 9999, but JavaScript's dates reach the year 275760. So the time is shifted by
/// whole cycles into the one that begins in 1970. All fields of the `OffsetDateTime` are right except for its year.
fn to_date_time(time: f64) -> Option<(i32, OffsetDateTime)> {
    if time.is_nan() {
        return None;
    }

    let in_cycle = time.rem_euclid(CYCLE_MILLIS);
    let date_time = OffsetDateTime::from_unix_timestamp_nanos(in_cycle as i128 * NANOS_PER_MILLI).ok()?;
    let skipped_years = (time - in_cycle) / CYCLE_MILLIS * CYCLE_YEARS;
    Some((date_time.year() + skipped_years as i32, date_time))
}

fn from_date_time(date_time: OffsetDateTime) -> f64 {
    date_time.unix_timestamp_nanos().div_euclid(NANOS_PER_MILLI) as f64
}

/// The time in whole milliseconds; NaN if it is out of range.
fn clip(time: f64) -> f64 {
    if time.abs() <= MAX_MILLIS {
        time.trunc()
    } else {
        f64::NAN
    }
}

/// Year, month (from 0), day, hour, minute, second, millisecond, day of the week (from Sunday).
fn components(time: f64, zone: DateZone) -> Option<[f64; 8]> {
    let (year, time) = to_date_time(zone.clock_at(time))?;
    Some([
        f64::from(year),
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
pub(crate) fn from_components(components: &[f64], zone: DateZone) -> f64 {
    let component = |index: usize, default: f64| components.get(index).map_or(default, |number| number.trunc());

    let months = component(YEAR, f64::NAN) * 12.0 + component(MONTH, 0.0);
    let day = start_of_month(months).unwrap_or(f64::NAN) + (component(DAY, 1.0) - 1.0) * DAY_MILLIS;
    let time = component(HOUR, 0.0) * HOUR_MILLIS
        + component(MINUTE, 0.0) * MINUTE_MILLIS
        + component(SECOND, 0.0) * SECOND_MILLIS;
    clip(zone.time_at(day + (time + component(MILLISECOND, 0.0))))
}

/// The time at which a month begins; `months` counts from January of the year 0.
fn start_of_month(months: f64) -> Option<f64> {
    let year = (months / 12.0).floor();
    if !year.is_finite() {
        return None;
    }

    let month = Month::try_from(months.rem_euclid(12.0) as u8 + 1).ok()?;
    let date = Date::from_calendar_date(year.rem_euclid(CYCLE_YEARS) as i32, month, 1).ok()?;
    Some(from_date_time(date.midnight().assume_utc()) + year.div_euclid(CYCLE_YEARS) * CYCLE_MILLIS)
}

pub(crate) fn current_time(ctx: &Call) -> Result<f64> {
    Ok(from_date_time(run_of(ctx)?.control.environment().system_now().into()))
}

/// Converts the arguments of `new Date(year, month, …)` and `Date.UTC(year, month, …)`.
fn from_arguments(ctx: &Call, args: &[Dynamic], zone: DateZone) -> Result<f64> {
    let components = args.iter().map(|argument| to_number(ctx, argument));
    let mut components = components.collect::<Result<Vec<f64>>>()?;
    // Two digits mean the 20th century.
    if let Some(year) = components.first_mut()
        && (0.0..100.0).contains(&*year)
    {
        *year += 1900.0;
    }
    Ok(from_components(&components, zone))
}

/// The time of `new Date(...args)`.
pub(crate) fn construct(ctx: &Call, args: &[Dynamic]) -> Result<f64> {
    match args {
        [] => current_time(ctx),
        [value] => match coercion::to_primitive(ctx, value)? {
            text if text.is_string() => parse(ctx, &coercion::to_string(ctx, &text)?),
            timestamp => to_number(ctx, &timestamp).map(clip),
        },
        _ => from_arguments(ctx, args, DateZone::Local),
    }
}

/// `2024-05-01T10:00:00.000Z`; `None` for an invalid date.
fn to_iso_string(time: f64) -> Option<String> {
    let (year, time) = to_date_time(time)?;
    let (hour, minute, second, millisecond) = time.time().as_hms_milli();
    let month = u8::from(time.month());
    let day = time.day();
    let year = if (0..=9999).contains(&year) {
        format!("{year:04}")
    } else {
        format!("{year:+07}")
    };
    Some(format!(
        "{year}-{month:02}-{day:02}T{hour:02}:{minute:02}:{second:02}.{millisecond:03}Z"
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

/// The offset of local time in whole minutes, positive west of UTC.
fn timezone_offset(time: f64) -> i64 {
    (-DateZone::Local.offset_at(time) / MINUTE_MILLIS) as i64
}

/// `GMT+0200 (GMT+02:00)`. This is V8's form for a zone whose name it does not know, and we know none but UTC.
fn zone_text(time: f64) -> String {
    let offset = timezone_offset(time);
    if offset == 0 {
        return "GMT+0000 (Coordinated Universal Time)".to_owned();
    }

    let sign = if offset < 0 { '+' } else { '-' };
    let hours = offset.abs() / 60;
    let minutes = offset.abs() % 60;
    format!("GMT{sign}{hours:02}{minutes:02} (GMT{sign}{hours:02}:{minutes:02})")
}

/// Formats a date as the method of this name does.
fn format(time: f64, method: &str) -> String {
    let Some((year, date_time)) = to_date_time(DateZone::of_method(method).clock_at(time)) else {
        return "Invalid Date".to_owned();
    };

    let weekday = &date_time.weekday().to_string()[..3];
    let month = &date_time.month().to_string()[..3];
    let (_, month_number, day) = date_time.to_calendar_date();
    // The minus sign counts towards the width.
    let width = if year < 0 { 5 } else { 4 };
    let (hour, minute, second) = date_time.to_hms();

    match method {
        "toDateString" => format!("{weekday} {month} {day:02} {year:0width$}"),
        "toTimeString" => format!("{hour:02}:{minute:02}:{second:02} {}", zone_text(time)),
        "toUTCString" | "toGMTString" => {
            format!("{weekday}, {day:02} {month} {year:0width$} {hour:02}:{minute:02}:{second:02} GMT")
        }
        "toLocaleDateString" => format!("{}/{day}/{year}", u8::from(month_number)),
        "toLocaleTimeString" => {
            let half = if hour < 12 { "AM" } else { "PM" };
            let clock_hour = if matches!(hour, 0 | 12) { 12 } else { hour % 12 };
            format!("{clock_hour}:{minute:02}:{second:02} {half}")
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
    date.with(|content| content.kind = ObjectKind::Date(time));
    from_number(time)
}

/// Calls a method of dates; `None` if there is none of this name.
pub(crate) fn call(ctx: &Call, date: &JsObject, name: &str, args: &[Dynamic]) -> MethodResult {
    let time = time_of(date).unwrap_or(f64::NAN);

    Ok(Some(match name {
        "getTime" | "valueOf" => from_number(time),
        "getTimezoneOffset" if time.is_nan() => from_number(time),
        "getTimezoneOffset" => from_number(timezone_offset(time) as f64),
        "toISOString" => to_iso_string(time)
            .ok_or_else(|| error::range_error(ctx, "Invalid time value"))?
            .into(),
        "toJSON" => to_iso_string(time).map_or_else(null, Into::into),
        "setTime" => set_time(date, clip(to_number(ctx, arg(args, 0))?)),
        _ if BuiltinMethod::find("Date", name).is_none() => return Ok(None),
        _ if name.starts_with("to") && name.ends_with("String") => {
            if name.starts_with("toLocale") {
                check_format(ctx, args)?;
            }
            format(time, name).into()
        }
        _ => return call_accessor(ctx, date, time, name, args),
    }))
}

/// Calls the getter or setter of a component, such as `setHours`, on a date whose current value is `time`.
fn call_accessor(ctx: &Call, date: &JsObject, time: f64, name: &str, args: &[Dynamic]) -> MethodResult {
    let Some(index) = component_index(name) else {
        return Ok(None);
    };
    let zone = DateZone::of_method(name);
    if name.starts_with("get") {
        let component = components(time, zone).map_or(f64::NAN, |components| components[index]);
        return Ok(Some(from_number(component)));
    }

    let new_time = with_components(ctx, time, zone, index, args)?;
    Ok(Some(set_time(date, new_time)))
}

/// Replaces the components from `first` on. A setter also takes the smaller units of the date, or those of the time.
fn with_components(ctx: &Call, time: f64, zone: DateZone, first: usize, args: &[Dynamic]) -> Result<f64> {
    // Only a new year makes an invalid date valid.
    let is_revived = time.is_nan() && first == YEAR;
    let time = if is_revived { zone.time_at(0.0) } else { time };
    let mut components = components(time, zone).unwrap_or([f64::NAN; 8]);

    let last = if first <= DAY { DAY } else { MILLISECOND };
    // The first argument is required. If it is missing, it converts to NaN and makes the date invalid.
    let count = args.len().max(1);
    for (index, component) in components[first..=last].iter_mut().take(count).enumerate() {
        *component = to_number(ctx, arg(args, index))?;
    }
    Ok(from_components(&components, zone))
}

#[natives("js")]
pub mod natives {
    /// Creates a date.
    ///
    /// `js::date(value…: any) -> Date`
    ///
    /// `value` is a number of milliseconds since 1970, a string or another date; by default, the date is the current
    /// time. Several values give the year, month (from 0), day, hour, minute, second and millisecond in local time.
    /// arangosh equivalent: `new Date(value)`.
    ///
    /// ```rhai
    /// assert::equal(js::date("2024-02-28T23:59:30Z").getTime(), 1709164770000);
    /// ```
    fn date(ctx: &Call, args: Rest) -> Result {
        Ok(JsObject::new(ObjectKind::Date(construct(ctx, &args.0)?)).into())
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
        from_arguments(ctx, &args.0, DateZone::Utc).map(from_number)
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
    /// Accepts ISO 8601 and forms such as `2024-5-1 10:00 UTC` and `May 1, 2024`. A date without a time zone is in
    /// local time, except for an ISO date without a time, which is in UTC.
    /// Returns NaN if a component is out of range, or if the text has no digit.
    /// Errors: `port.unsupported` for other text, from which JavaScript may guess a date.
    /// arangosh equivalent: `Date.parse(text)`.
    ///
    /// ```rhai
    /// assert::equal(js::parse_date("1970-01-01T00:00:01Z"), 1000);
    /// ```
    fn parse_date(ctx: &Call, text: Dynamic) -> Result {
        parse(ctx, &coercion::to_string(ctx, &text)?).map(from_number)
    }
}
