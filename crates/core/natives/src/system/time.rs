//! `time`: clocks, timestamps, pauses and deadlines.

use std::sync::OnceLock;
use std::time::{Instant, SystemTime};

use ::time::format_description::well_known::Rfc3339;
use ::time::macros::format_description;
use ::time::{OffsetDateTime, UtcOffset};
use agencysh_control::Stop;
use agencysh_runtime::argument::{duration, number, seconds as in_seconds};
use agencysh_runtime::prelude::*;
use rhai::EvalAltResult;

use crate::kinds;

/// The instant from which `monotonic` counts.
#[derive(Default)]
struct MonotonicStart(OnceLock<Instant>);

/// Parses RFC 3339, and the shorter forms of ISO 8601 that other programs write.
fn parse_timestamp(text: &str) -> std::result::Result<OffsetDateTime, ::time::error::Parse> {
    let (date, time) = text.split_once(['T', 't', ' ']).unwrap_or((text, "00:00Z"));
    let (time, zone) = time.split_at(time.find(['Z', 'z', '+', '-']).unwrap_or(time.len()));

    // RFC 3339 requires the seconds, and a zone of the form `+hh:mm`
    let seconds = if time.len() == "hh:mm".len() { ":00" } else { "" };
    let zone = match zone.split_at_checked("+hh".len()) {
        Some((hours, "")) => format!("{hours}:00"),
        Some((hours, minutes)) if !minutes.starts_with(':') => format!("{hours}:{minutes}"),
        _ => zone.to_owned(),
    };
    OffsetDateTime::parse(&format!("{date}T{time}{seconds}{zone}"), &Rfc3339)
}

/// Converts Unix seconds; the current time by default.
#[allow(
    clippy::cast_possible_truncation,
    reason = "values out of range are rejected by the conversion"
)]
fn date_time(run: &Run, timestamp: Option<Dynamic>) -> Result<OffsetDateTime> {
    let Some(timestamp) = timestamp else {
        return Ok(run.control.environment().system_now().into());
    };

    let seconds = number(&timestamp, "timestamp")?;
    if !seconds.is_finite() {
        return Err(out_of_range(seconds));
    }

    // Round to whole microseconds, which is the precision of a float for current timestamps.
    let micros = (seconds * 1e6).round() as i128;
    OffsetDateTime::from_unix_timestamp_nanos(micros.saturating_mul(1000)).map_err(|_| out_of_range(seconds))
}

fn out_of_range(seconds: FLOAT) -> NativeError {
    NativeError::bad_parameter(format!(
        "timestamp {seconds} is outside the years -9999 to 9999; timestamps are in seconds"
    ))
}

/// Calls a function of the script; fails if a deadline has passed when it returns.
fn call_within_deadline(ctx: &Call, run: &Run, action: &FnPtr) -> EngineResult<Dynamic> {
    let value = action.call_within_context(ctx, ())?;

    // A pause ends at the deadline without an error.
    run.control
        .check()
        .map_err(|stop| NativeError::from(stop).into_engine_error(ctx.call_position()))?;
    Ok(value)
}

fn map_format_error(text: Result<String, ::time::error::Format>) -> Result<String> {
    text.map_err(|error| NativeError::internal(kinds::TIME_UNPRINTABLE, error.to_string()))
}

#[natives("time")]
pub(crate) mod natives {
    /// Returns the current time in Unix seconds, with microseconds.
    ///
    /// `time::now() -> float`
    ///
    /// arangosh equivalent: `SYS_TIME`, `internal.time()`.
    ///
    /// ```rhai
    /// let expires = time::now() + 3600;
    /// print(`valid until ${time::iso8601(expires)}`);
    /// ```
    fn now(run: &Run) -> Result<FLOAT> {
        let now = run.control.environment().system_now();
        let since_epoch = now.duration_since(SystemTime::UNIX_EPOCH).unwrap_or_default();
        Ok(since_epoch.as_secs_f64())
    }

    /// Returns the seconds on a clock that never goes back.
    ///
    /// `time::monotonic() -> float`
    ///
    /// The start is arbitrary; only differences have a meaning.
    ///
    /// ```rhai
    /// let start = time::monotonic();
    /// agency::get("Plan");
    /// print(`the read took ${time::monotonic() - start} s`);
    /// ```
    fn monotonic(run: &Run) -> Result<FLOAT> {
        let now = run.control.environment().now();
        let start = *run.extension::<MonotonicStart>().0.get_or_init(|| now);
        Ok(now.saturating_duration_since(start).as_secs_f64())
    }

    /// Pauses the script, at most until a deadline.
    ///
    /// `time::sleep(seconds: integer | float) -> ()`
    ///
    /// Fractions of `seconds` count; a negative number returns at once. When the script's deadline ends the pause, the
    /// next checked call throws.
    /// Errors: `deadline.script` (number 36) when the script's deadline had passed before; the run's own deadline ends
    /// the script.
    /// arangosh equivalent: `SYS_SLEEP`, `SYS_WAIT`, `internal.sleep(seconds)`, `internal.wait(seconds)`.
    ///
    /// ```rhai
    /// // 20 milliseconds
    /// time::sleep(0.02);
    /// ```
    fn sleep(run: &Run, seconds: Dynamic) -> Result<()> {
        Ok(run.control.sleep(in_seconds(&seconds, "seconds")?)?)
    }

    /// Formats a timestamp as ISO 8601 in UTC, with milliseconds.
    ///
    /// `time::iso8601(timestamp?: integer | float) -> string`
    ///
    /// `timestamp` is in Unix seconds, now by default.
    /// Errors: `argument.invalid` for a timestamp outside the years -9999 to 9999; `argument.type` for anything but a
    /// number.
    /// arangosh equivalent: `new Date().toISOString()`.
    ///
    /// ```rhai
    /// assert::equal(time::iso8601(0), "1970-01-01T00:00:00.000Z");
    /// ```
    fn iso8601(run: &Run, timestamp: Option<Dynamic>) -> Result<String> {
        let moment = date_time(run, timestamp)?;
        let format = format_description!("[year]-[month]-[day]T[hour]:[minute]:[second].[subsecond digits:3]Z");
        map_format_error(moment.format(&format))
    }

    /// Parses an ISO 8601 timestamp and returns Unix seconds.
    ///
    /// `time::parse_iso8601(text: string) -> float`
    ///
    /// `text` has a time zone, such as `2024-01-02T03:04:05.678Z`, `...+01:00` or `...+0100`; the seconds are optional.
    /// A date alone means midnight in UTC.
    /// Errors: `time.malformed` (SyntaxError).
    /// arangosh equivalent: `Date.parse(text)`.
    ///
    /// ```rhai
    /// assert::equal(time::parse_iso8601("1970-01-01T00:00:01.500Z"), 1.5);
    /// assert::equal(time::parse_iso8601("1970-01-02"), 86400.0);
    /// ```
    fn parse_iso8601(text: &str) -> Result<FLOAT> {
        let text = text.trim();
        let moment = parse_timestamp(text).map_err(|error| {
            let message = format!("invalid ISO 8601 timestamp '{text}': {error}");
            NativeError::without_number(kinds::TIME_MALFORMED, ErrorName::SyntaxError, message)
        })?;

        #[allow(
            clippy::cast_precision_loss,
            reason = "microseconds of current timestamps fit a float"
        )]
        Ok((moment.unix_timestamp_nanos() / 1000) as FLOAT / 1e6)
    }

    /// Formats a timestamp in the local time zone, with whole seconds and the offset from UTC.
    ///
    /// `time::local(timestamp?: integer | float) -> string`
    ///
    /// `timestamp` is in Unix seconds, now by default.
    /// Errors: `argument.invalid` for a timestamp outside the years -9999 to 9999; `argument.type` for anything but a
    /// number.
    /// arangosh equivalent: `Date()`.
    ///
    /// ```rhai
    /// print(`started on ${time::local()}`);
    /// ```
    fn local(run: &Run, timestamp: Option<Dynamic>) -> Result<String> {
        let moment = date_time(run, timestamp)?;
        let format = format_description!(
            "[weekday repr:short] [month repr:short] [day] [year] [hour]:[minute]:[second] \
             GMT[offset_hour sign:mandatory][offset_minute]"
        );

        let offset = UtcOffset::local_offset_at(moment).unwrap_or(UtcOffset::UTC);
        let local = moment.checked_to_offset(offset).unwrap_or(moment);
        map_format_error(local.format(&format))
    }

    /// Sets the script's deadline, in seconds from now.
    ///
    /// `time::set_deadline(seconds: integer | float) -> boolean`
    ///
    /// 0 or less clears it. Returns whether the previous deadline had passed. After the deadline every checked call
    /// throws `deadline.script` (number 36), which `try` can catch.
    /// Errors: `argument.type` for anything but a number.
    /// arangosh equivalent: `SYS_COMMUNICATE_SLEEP_DEADLINE`, `internal.SetGlobalExecutionDeadlineTo(seconds)`.
    ///
    /// ```rhai
    /// time::set_deadline(60);
    /// agency::get("Plan");
    /// time::clear_deadline();
    /// ```
    fn set_deadline(run: &Run, seconds: Dynamic) -> Result<bool> {
        let seconds = number(&seconds, "seconds")?;
        let timeout = if seconds > 0.0 { Some(duration(seconds)) } else { None };
        Ok(run.control.set_script_timeout(timeout))
    }

    /// Clears the script's deadline.
    ///
    /// `time::clear_deadline() -> boolean`
    ///
    /// Returns whether it had passed.
    /// arangosh equivalent: `internal.SetGlobalExecutionDeadlineTo(0)`.
    ///
    /// ```rhai
    /// time::set_deadline(60);
    /// assert::equal(time::clear_deadline(), false);
    /// ```
    fn clear_deadline(run: &Run) -> Result<bool> {
        Ok(run.control.set_script_timeout(None))
    }

    /// Calls a function with a deadline of its own, then restores the script's deadline.
    ///
    /// `time::with_deadline(seconds: integer | float, action: function) -> any`
    ///
    /// `seconds` count from now; an earlier deadline stays in force. `action` takes no arguments.
    /// Errors: `argument.invalid` (number 10) unless `seconds` is more than 0; those of `action`, such as
    /// `deadline.script` (36) after the deadline.
    /// arangosh equivalent: `internal.SetGlobalExecutionDeadlineTo(seconds)` before and after the call.
    ///
    /// ```rhai
    /// let plan = time::with_deadline(5, || agency::get("Plan"));
    /// assert::equal(plan.Databases.keys(), ["_system"]);
    /// ```
    fn with_deadline(ctx: &Call, run: &Run, seconds: Dynamic, action: FnPtr) -> Result<Dynamic> {
        let seconds = number(&seconds, "seconds")?;
        ensure!(seconds > 0.0, "seconds must be more than 0");

        let result = run
            .control
            .with_script_timeout(duration(seconds), || call_within_deadline(ctx, run, &action));
        result.map_err(|error| match &*error {
            // A loop that uses no variables is stopped with an error that `try` cannot catch.
            EvalAltResult::ErrorTerminated(token, _) => match token.clone().try_cast::<Stop>() {
                Some(stop @ Stop::ScriptDeadline { .. }) => stop.into(),
                _ => error.into(),
            },
            _ => error.into(),
        })
    }

    /// Returns the seconds until the earlier of the script's and the run's deadline.
    ///
    /// `time::deadline_remaining() -> float | ()`
    ///
    /// Never negative; `()` without a deadline. All waits and requests automatically cap their timeouts at this value.
    /// arangosh equivalent: `correctTimeoutToExecutionDeadline`.
    ///
    /// ```rhai
    /// assert::equal(time::deadline_remaining(), ());
    /// time::set_deadline(60);
    /// print(`${time::deadline_remaining()} s are left`);
    /// ```
    fn deadline_remaining(run: &Run) -> Result<Dynamic> {
        let remaining = run.control.remaining();
        Ok(remaining.map_or(Dynamic::UNIT, |remaining| remaining.as_secs_f64().into()))
    }

    /// Returns whether a deadline has passed.
    ///
    /// `time::deadline_reached() -> boolean`
    ///
    /// ```rhai
    /// time::set_deadline(60);
    /// assert::equal(time::deadline_reached(), false);
    /// ```
    fn deadline_reached(run: &Run) -> Result<bool> {
        Ok(run.control.remaining().is_some_and(|remaining| remaining.is_zero()))
    }

    /// Returns the reason for the deadline, as errors report it.
    ///
    /// `time::deadline_reason() -> string`
    ///
    /// It stays when the deadline is cleared, until another one is set.
    /// arangosh equivalent: `SYS_GET_DEADLINE_STRING`, `internal.getDeadlineReasonString()`.
    ///
    /// ```rhai
    /// if time::deadline_reached() {
    ///     print(`giving up: ${time::deadline_reason()}`);
    /// }
    /// ```
    fn deadline_reason(run: &Run) -> Result<String> {
        Ok(run.control.reason())
    }

    /// Makes Ctrl-C (SIGINT) expire the script's deadline instead of aborting the script, so that it can clean up.
    ///
    /// `time::interrupt_sets_deadline(enabled: boolean) -> ()`
    ///
    /// In effect until the run ends or, in the REPL, until the current entry ends. A second Ctrl-C ends the program in
    /// any case. After an interrupt the next checked call throws `deadline.script` (number 36).
    /// arangosh equivalent: `SYS_INTERRUPT_TO_DEADLINE`, `internal.SetSignalToImmediateDeadline()`.
    ///
    /// ```rhai
    /// time::interrupt_sets_deadline(true);
    /// ```
    fn interrupt_sets_deadline(run: &Run, enabled: bool) -> Result<()> {
        run.control.set_interrupt_expires_script(enabled);
        Ok(())
    }
}
