//! `print` and `console`.

use std::collections::HashMap;
use std::sync::atomic::{AtomicUsize, Ordering};
use std::sync::{Arc, Mutex};

use agencysh_logging::secrets::{MASK, mask, mask_json};
use agencysh_macros::natives;
use agencysh_runtime::log::{GENERAL_TOPIC, LogLevel, LogLevels, log};
use agencysh_runtime::{OutputSink, lock};
use rhai::{Dynamic, ImmutableString};

use crate::builtins::{date, json};
use crate::output::printing::{PrintStyle, printed};
use crate::values::coercion::{as_number, to_string, truthy};
use crate::values::number::number_to_string;
use crate::{Call, Optional, Rest, Result, error, run_of};

fn format_each(ctx: &Call, values: &[Dynamic], style: PrintStyle) -> Result<Vec<String>> {
    values.iter().map(|value| printed(ctx, value, style)).collect()
}

/// Formats a value for `%j`. In the log, its members are masked by their names.
fn json_text(ctx: &Call, value: &Dynamic, style: PrintStyle) -> Result<String> {
    let text = to_string(ctx, &json::stringify(ctx, value, &Dynamic::UNIT, Dynamic::UNIT)?)?;
    if style == PrintStyle::Log
        && let Ok(original) = serde_json::from_str::<serde_json::Value>(&text)
    {
        let mut masked = original.clone();
        mask_json("", &mut masked, MASK);
        // JavaScript writes some numbers differently, so its text stays if it can.
        if masked != original {
            return Ok(masked.to_string());
        }
    }
    Ok(text.into())
}

/// Formats a value for a placeholder such as `%d`. Returns `None` if `letter` is not a known placeholder.
fn placeholder(ctx: &Call, letter: char, value: &Dynamic, style: PrintStyle) -> Result<Option<String>> {
    let number = as_number(value).unwrap_or(f64::NAN);
    Ok(Some(match letter {
        's' | 'o' | 'O' => printed(ctx, value, style)?,
        'd' | 'i' => number_to_string(number.trunc()),
        'f' => format!("{number:.6}"),
        'j' => json_text(ctx, value, style)?,
        _ => return Ok(None),
    }))
}

/// The line for the arguments of `console.log`. The first one can have placeholders.
///
/// Each placeholder consumes one value, and the remaining values are appended with spaces. A placeholder that is
/// unknown, or for which no value is left, stays as it is written.
fn format(ctx: &Call, values: &[Dynamic], style: PrintStyle) -> Result<String> {
    let (template, mut values) = match values {
        [template, values @ ..] if template.is_string() => (to_string(ctx, template)?, values),
        _ => return Ok(format_each(ctx, values, style)?.join(" ")),
    };

    let mut line = String::new();
    let mut letters = template.chars().peekable();
    while let Some(letter) = letters.next() {
        // `%%` is one percent sign
        if letter != '%' || letters.next_if_eq(&'%').is_some() {
            line.push(letter);
        } else if let (Some(kind), [value, rest @ ..]) = (letters.peek(), values)
            && let Some(text) = placeholder(ctx, *kind, value, style)?
        {
            line.push_str(&text);
            letters.next();
            values = rest;
        } else {
            line.push('%');
        }
    }

    Ok([vec![line], format_each(ctx, values, style)?].concat().join(" "))
}

fn write_line(ctx: &Call, line: &str) -> Result<()> {
    run_of(ctx)?.write(&format!("{line}\n"));
    Ok(())
}

/// Formats a message at a level. It is masked unless it goes to the output, which is the script's data.
fn message(ctx: &Call, level: LogLevel, values: &[Dynamic]) -> Result<String> {
    let style = if is_output(ctx, level)? {
        PrintStyle::Console
    } else {
        PrintStyle::Log
    };
    format(ctx, values, style)
}

/// Returns whether messages of this level go to the script's output instead of the log.
///
/// Only those of `console.log` and its level do. Under the name arangosh, the program logs these too.
fn is_output(ctx: &Call, level: LogLevel) -> Result<bool> {
    Ok(level == LogLevel::Info && !run_of(ctx)?.is_arangosh)
}

/// Writes a message of `console`, indented by the open groups.
fn write_message(ctx: &Call, level: LogLevel, text: &str) -> Result<()> {
    let indent = "  ".repeat(run_of(ctx)?.extension::<Groups>().0.load(Ordering::Relaxed));
    let text = format!("{indent}{}", text.replace('\n', &format!("\n{indent}")));
    if is_output(ctx, level)? {
        write_line(ctx, &text)
    } else {
        write_log(ctx, level, GENERAL_TOPIC, text)
    }
}

fn write_values(ctx: &Call, level: LogLevel, values: &[Dynamic]) -> Result<()> {
    write_message(ctx, level, &message(ctx, level, values)?)
}

/// Formats the values, and writes each line of the result as a message of its own.
fn write_lines(ctx: &Call, level: LogLevel, values: &[Dynamic]) -> Result<()> {
    let text = message(ctx, level, values)?;
    // A private key has several lines, and is only recognized as a whole.
    let text = if is_output(ctx, level)? { text } else { mask(&text) };
    text.split('\n').try_for_each(|line| write_message(ctx, level, line))
}

fn write_log(ctx: &Call, level: LogLevel, topic: &str, text: String) -> Result<()> {
    log(&*run_of(ctx)?, level, topic, &text.into()).map_err(|problem| problem.into_engine_error(ctx.call_position()))
}

/// The start times of `console.time` by label, in milliseconds since 1970.
#[derive(Default)]
struct Timers(Mutex<HashMap<ImmutableString, f64>>);

/// The number of open groups of `console.group`.
#[derive(Default)]
struct Groups(AtomicUsize);

/// The state of `js::start_capture`.
#[derive(Default)]
struct Capture {
    /// The output to return to; `None` unless a capture is under way.
    original: Mutex<Option<OutputSink>>,
    text: Arc<Mutex<String>>,
}

fn label_of(ctx: &Call, label: Optional) -> Result<ImmutableString> {
    label.map_or_else(|| Ok("default".into()), |label| to_string(ctx, &label))
}

#[natives("js")]
pub mod natives {
    /// Prints values on one line, with numbers and `undefined` as in JavaScript.
    ///
    /// `js::print_line(value…: any) -> ()`
    ///
    /// An object with a method `_PRINT(context)` is shown as the text that this appends to `context.output`, and one
    /// with a `toString` of its own as the result of that.
    /// arangosh equivalent: `print(value)`.
    ///
    /// ```rhai
    /// assert::equal(term::capture(|| js::print_line(4.0, "a", (), js::NULL)), "4 a undefined null\n");
    /// ```
    fn print_line(ctx: &Call, values: Rest) -> Result<()> {
        write_line(ctx, &format_each(ctx, &values.0, PrintStyle::Print)?.join(" "))
    }

    /// Prints values on one line; the first one can have placeholders for the others.
    ///
    /// `js::console_log(value…: any) -> ()`
    ///
    /// `%s`, `%o` and `%O` are a value as it is printed, `%d` and `%i` an integer, `%f` six decimals, `%j` JSON, and
    /// `%%` a percent sign. If the program is named arangosh, the line goes to the log, at the level `info`.
    /// arangosh equivalent: `console.log(format, value)`, `console.info(format, value)`.
    ///
    /// ```rhai
    /// assert::equal(term::capture(|| js::console_log("%s leads %d", "A", 4, "shards")), "A leads 4 shards\n");
    /// ```
    fn console_log(ctx: &Call, values: Rest) -> Result<()> {
        write_values(ctx, LogLevel::Info, &values.0)
    }

    /// Like `js::console_log`, and indents the following lines until `js::console_group_end`.
    ///
    /// `js::console_group(value…: any) -> ()`
    ///
    /// arangosh equivalent: `console.group(format, value)`, `console.groupCollapsed(format, value)`.
    ///
    /// ```rhai
    /// let lines = term::capture(|| { js::console_group("a"); js::console_log("b"); js::console_group_end(); });
    /// assert::equal(lines, "a\n  b\n");
    /// ```
    fn console_group(ctx: &Call, values: Rest) -> Result<()> {
        console_log(ctx, values)?;
        run_of(ctx)?.extension::<Groups>().0.fetch_add(1, Ordering::Relaxed);
        Ok(())
    }

    /// Ends the innermost group of `js::console_group`, if there is one.
    ///
    /// `js::console_group_end() -> ()`
    ///
    /// arangosh equivalent: `console.groupEnd()`.
    ///
    /// ```rhai
    /// assert::equal(term::capture(|| { js::console_group_end(); js::console_log("a"); }), "a\n");
    /// ```
    fn console_group_end(ctx: &Call) -> Result<()> {
        let depth = &run_of(ctx)?.extension::<Groups>().0;
        depth.store(depth.load(Ordering::Relaxed).saturating_sub(1), Ordering::Relaxed);
        Ok(())
    }

    /// Fills placeholders as `js::console_log` does, but converts objects as `js::text` does.
    ///
    /// `js::sprintf(values: List) -> string`
    ///
    /// arangosh equivalent: `internal.sprintf(format, value)`.
    ///
    /// ```rhai
    /// assert::equal(js::sprintf(["%s leads %d", "A", 4]), "A leads 4");
    /// ```
    fn sprintf(ctx: &Call, values: Dynamic) -> Result<String> {
        format(
            ctx,
            &crate::collections::collection::iterate(ctx, &values)?,
            PrintStyle::Text,
        )
    }

    /// Collects the output from now on instead of writing it, and returns whether it was being collected already.
    ///
    /// `js::start_capture() -> boolean`
    ///
    /// Text that has been collected so far is discarded. Scripts in Rhai use `term::capture`.
    ///
    /// ```rhai
    /// js::start_capture();
    /// print("a");
    /// assert::equal(js::stop_capture(), "a\n");
    /// ```
    fn start_capture(ctx: &Call) -> Result<bool> {
        let run = run_of(ctx)?;
        let capture = run.extension::<Capture>();
        lock(&capture.text).clear();

        let mut original = lock(&capture.original);
        if original.is_some() {
            return Ok(true);
        }
        let text = Arc::clone(&capture.text);
        *original = Some(run.replace_output(Arc::new(move |part: &str| lock(&text).push_str(part))));
        Ok(false)
    }

    /// Writes the output again, and returns what has been collected since `js::start_capture`.
    ///
    /// `js::stop_capture() -> string`
    ///
    /// ```rhai
    /// js::start_capture();
    /// print("a");
    /// assert::equal(js::stop_capture(), "a\n");
    /// ```
    fn stop_capture(ctx: &Call) -> Result<String> {
        let run = run_of(ctx)?;
        let capture = run.extension::<Capture>();
        if let Some(original) = lock(&capture.original).take() {
            run.replace_output(original);
        }
        Ok(std::mem::take(&mut *lock(&capture.text)))
    }

    /// Reads a line from the standard input, as `term::read_line` does.
    ///
    /// `js::console_getline() -> string | ()`
    ///
    /// Errors: those of `term::read_line`.
    /// arangosh equivalent: `console.getline()`.
    ///
    /// ```rhai
    /// fn is_confirmed() { js::console_getline() == "y" }
    /// ```
    fn console_getline(ctx: &Call) -> Result {
        // The crate that has the namespace `term` depends on this one, so the call goes through the engine.
        ctx.engine().eval_expression("term::read_line()")
    }

    /// Logs values at the level `error` and throws, unless a condition is truthy.
    ///
    /// `js::console_assert(condition: any, value…: any) -> ()`
    ///
    /// The values are formatted as by `js::console_log`.
    /// Errors: an AssertionError with that text.
    /// arangosh equivalent: `console.assert(condition, format, value)`.
    ///
    /// ```rhai
    /// let agents = 3;
    /// js::console_assert(agents % 2 == 1, "%d agents can have a tie", agents);
    /// ```
    fn console_assert(ctx: &Call, condition: Dynamic, values: Rest) -> Result<()> {
        if truthy(&condition) {
            return Ok(());
        }

        let mut message = format(ctx, &values.0, PrintStyle::Log)?;
        if message.is_empty() {
            message.push_str("the assertion has failed");
        }
        write_message(ctx, LogLevel::Error, &message)?;
        Err(error::thrown(ctx, "AssertionError", &message))
    }

    /// Logs values at the level `fatal`; the script continues.
    ///
    /// `js::console_fatal(value…: any) -> ()`
    ///
    /// They are formatted as by `js::console_log`.
    /// arangosh equivalent: `console.fatal(format, value)`.
    ///
    /// ```rhai
    /// js::console_fatal("%d servers are left", 0);
    /// ```
    fn console_fatal(ctx: &Call, values: Rest) -> Result<()> {
        write_values(ctx, LogLevel::Fatal, &values.0)
    }

    /// Logs values at the level `error`.
    ///
    /// `js::console_error(value…: any) -> ()`
    ///
    /// They are formatted as by `js::console_log`.
    /// arangosh equivalent: `console.error(format, value)`.
    ///
    /// ```rhai
    /// js::console_error("%d servers are left", 2);
    /// ```
    fn console_error(ctx: &Call, values: Rest) -> Result<()> {
        write_values(ctx, LogLevel::Error, &values.0)
    }

    /// Logs values at the level `warning`.
    ///
    /// `js::console_warn(value…: any) -> ()`
    ///
    /// They are formatted as by `js::console_log`.
    /// arangosh equivalent: `console.warn(format, value)`.
    ///
    /// ```rhai
    /// js::console_warn("%d servers are left", 2);
    /// ```
    fn console_warn(ctx: &Call, values: Rest) -> Result<()> {
        write_values(ctx, LogLevel::Warning, &values.0)
    }

    /// Logs values at the level `debug`.
    ///
    /// `js::console_debug(value…: any) -> ()`
    ///
    /// They are formatted as by `js::console_log`.
    /// arangosh equivalent: `console.debug(format, value)`.
    ///
    /// ```rhai
    /// js::console_debug("%d servers are left", 2);
    /// ```
    fn console_debug(ctx: &Call, values: Rest) -> Result<()> {
        write_values(ctx, LogLevel::Debug, &values.0)
    }

    /// Logs values at the level `trace`.
    ///
    /// `js::console_trace(value…: any) -> ()`
    ///
    /// They are formatted as by `js::console_log`.
    /// arangosh equivalent: `console.trace(format, value)`.
    ///
    /// ```rhai
    /// js::console_trace("%d servers are left", 2);
    /// ```
    fn console_trace(ctx: &Call, values: Rest) -> Result<()> {
        write_values(ctx, LogLevel::Trace, &values.0)
    }

    /// Like `js::console_error`, but each line of the text is a message of its own.
    ///
    /// `js::console_error_lines(value…: any) -> ()`
    ///
    /// arangosh equivalent: `console.errorLines(format, value)`.
    ///
    /// ```rhai
    /// js::console_error_lines("%d servers are left:\nA\nB", 2);
    /// ```
    fn console_error_lines(ctx: &Call, values: Rest) -> Result<()> {
        write_lines(ctx, LogLevel::Error, &values.0)
    }

    /// Like `js::console_warn`, but each line of the text is a message of its own.
    ///
    /// `js::console_warn_lines(value…: any) -> ()`
    ///
    /// arangosh equivalent: `console.warnLines(format, value)`.
    ///
    /// ```rhai
    /// js::console_warn_lines("%d servers are left:\nA\nB", 2);
    /// ```
    fn console_warn_lines(ctx: &Call, values: Rest) -> Result<()> {
        write_lines(ctx, LogLevel::Warning, &values.0)
    }

    /// Like `js::console_log`, but each line of the text is a message of its own.
    ///
    /// `js::console_log_lines(value…: any) -> ()`
    ///
    /// arangosh equivalent: `console.infoLines(format, value)`.
    ///
    /// ```rhai
    /// js::console_log_lines("%d servers are left:\nA\nB", 2);
    /// ```
    fn console_log_lines(ctx: &Call, values: Rest) -> Result<()> {
        write_lines(ctx, LogLevel::Info, &values.0)
    }

    /// Logs values with a topic and a level.
    ///
    /// `js::console_topic(topic: any, value…: any) -> ()`
    ///
    /// `topic` is `name=level`, or just a name, which implies `info`. An unknown topic becomes `general`, and an
    /// unknown level becomes `info`.
    /// The values are formatted as by `js::console_log`.
    /// arangosh equivalent: `console.topic("agency=info", value)`.
    ///
    /// ```rhai
    /// js::console_topic("agency=debug", "term:", 3);
    /// ```
    fn console_topic(ctx: &Call, topic: Dynamic, values: Rest) -> Result<()> {
        let setting = to_string(ctx, &topic)?;
        let (topic, level) = setting.split_once('=').unwrap_or((&setting, ""));
        let is_known = run_of(ctx)?
            .extension::<LogLevels>()
            .all()
            .contains_key(&topic.to_ascii_lowercase());
        let topic = if is_known { topic } else { GENERAL_TOPIC };
        write_log(
            ctx,
            level.parse().unwrap_or(LogLevel::Info),
            topic,
            format(ctx, &values.0, PrintStyle::Log)?,
        )
    }

    /// Starts a timer for `js::console_time_end`.
    ///
    /// `js::console_time(label?: any) -> ()`
    ///
    /// arangosh equivalent: `console.time(label)`.
    ///
    /// ```rhai
    /// js::console_time("failover");
    /// ```
    fn console_time(ctx: &Call, label: Optional) -> Result<()> {
        let label = label_of(ctx, label)?;
        let now = date::current_time(ctx)?;
        lock(&run_of(ctx)?.extension::<Timers>().0).insert(label, now);
        Ok(())
    }

    /// Ends a timer, and prints its label and the milliseconds since its start.
    ///
    /// `js::console_time_end(label?: any) -> ()`
    ///
    /// Logs a warning if there is no such timer.
    /// arangosh equivalent: `console.timeEnd(label)`.
    ///
    /// ```rhai
    /// js::console_time("failover");
    /// assert(term::capture(|| js::console_time_end("failover")).starts_with("failover: "));
    /// ```
    fn console_time_end(ctx: &Call, label: Optional) -> Result<()> {
        let label = label_of(ctx, label)?;
        let start = lock(&run_of(ctx)?.extension::<Timers>().0).remove(&label);
        let Some(start) = start else {
            let message = format!("there is no timer '{label}'");
            return write_message(ctx, LogLevel::Warning, &message);
        };
        write_message(
            ctx,
            LogLevel::Info,
            &format!("{label}: {}ms", date::current_time(ctx)? - start),
        )
    }
}
