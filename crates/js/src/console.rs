//! `print` and `console`.

use std::collections::HashMap;
use std::sync::atomic::{AtomicUsize, Ordering};
use std::sync::{Arc, Mutex};

use agencysh_macros::natives;
use agencysh_runtime::log::{GENERAL_TOPIC, LogLevel, LogLevels, log};
use agencysh_runtime::{OutputSink, lock};
use rhai::{Dynamic, ImmutableString};

use crate::coercion::{to_number, to_string, truthy};
use crate::number::{number_to_string, parse_float, parse_int};
use crate::printing::{PrintStyle, printed};
use crate::{Call, Optional, Rest, Result, date, error, json, run_of};

fn words(ctx: &Call, values: &[Dynamic], style: PrintStyle) -> Result<Vec<String>> {
    values.iter().map(|value| printed(ctx, value, style)).collect()
}

/// Formats a value for a placeholder such as `%d`. Returns `None` if `letter` is not a known placeholder.
fn placeholder(ctx: &Call, letter: char, value: &Dynamic, style: PrintStyle) -> Result<Option<String>> {
    Ok(Some(match letter {
        's' | 'o' | 'O' => printed(ctx, value, style)?,
        'd' => number_to_string(to_number(ctx, value)?),
        'i' => number_to_string(parse_int(&to_string(ctx, value)?, 0.0)),
        'f' => number_to_string(parse_float(&to_string(ctx, value)?)),
        'j' => to_string(ctx, &json::stringify(ctx, value, &Dynamic::UNIT, Dynamic::UNIT)?)?.into(),
        _ => return Ok(None),
    }))
}

/// The line for the arguments of `console.log`. If there are several, the first one can have placeholders.
fn format(ctx: &Call, values: &[Dynamic], style: PrintStyle) -> Result<String> {
    let (template, mut values) = match values {
        [template, values @ ..] if template.is_string() && !values.is_empty() => (to_string(ctx, template)?, values),
        _ => return Ok(words(ctx, values, style)?.join(" ")),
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

    Ok([vec![line], words(ctx, values, style)?].concat().join(" "))
}

fn write_line(ctx: &Call, line: &str) -> Result<()> {
    run_of(ctx)?.write(&format!("{line}\n"));
    Ok(())
}

fn write_log(ctx: &Call, level: LogLevel, topic: &str, values: &[Dynamic]) -> Result<()> {
    let logged = log(
        &*run_of(ctx)?,
        level,
        topic,
        &format(ctx, values, PrintStyle::Log)?.into(),
    );
    logged.map_err(|problem| problem.into_engine_error(ctx.call_position()))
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
        write_line(ctx, &words(ctx, &values.0, PrintStyle::Print)?.join(" "))
    }

    /// Prints values on one line; the first one can have placeholders for the others.
    ///
    /// `js::console_log(value…: any) -> ()`
    ///
    /// `%s`, `%o` and `%O` are a value as it is printed, `%d` a number, `%i` an integer, `%f` a float, `%j` JSON, and
    /// `%%` a percent sign.
    /// arangosh equivalent: `console.log(format, value)`, `console.info(format, value)`.
    ///
    /// ```rhai
    /// assert::equal(term::capture(|| js::console_log("%s leads %d", "A", 4, "shards")), "A leads 4 shards\n");
    /// ```
    fn console_log(ctx: &Call, values: Rest) -> Result<()> {
        let depth = run_of(ctx)?.extension::<Groups>().0.load(Ordering::Relaxed);
        let indent = "  ".repeat(depth);
        let text = format(ctx, &values.0, PrintStyle::Console)?;
        write_line(ctx, &format!("{indent}{}", text.replace('\n', &format!("\n{indent}"))))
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

    /// Returns the line that `js::console_log` would print, without its end.
    ///
    /// `js::sprintf(values: List) -> string`
    ///
    /// arangosh equivalent: `internal.sprintf(format, value)`.
    ///
    /// ```rhai
    /// assert::equal(js::sprintf(["%s leads %d", "A", 4]), "A leads 4");
    /// ```
    fn sprintf(ctx: &Call, values: Dynamic) -> Result<String> {
        format(ctx, &crate::collection::iterate(ctx, &values)?, PrintStyle::Console)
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
        write_log(ctx, LogLevel::Error, GENERAL_TOPIC, &[message.as_str().into()])?;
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
        write_log(ctx, LogLevel::Fatal, GENERAL_TOPIC, &values.0)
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
        write_log(ctx, LogLevel::Error, GENERAL_TOPIC, &values.0)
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
        write_log(ctx, LogLevel::Warning, GENERAL_TOPIC, &values.0)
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
        write_log(ctx, LogLevel::Debug, GENERAL_TOPIC, &values.0)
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
        write_log(ctx, LogLevel::Trace, GENERAL_TOPIC, &values.0)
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
        write_log(ctx, level.parse().unwrap_or(LogLevel::Info), topic, &values.0)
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
        let (label, now) = (label_of(ctx, label)?, date::current_time(ctx)?);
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
            return write_log(ctx, LogLevel::Warning, GENERAL_TOPIC, &[message.into()]);
        };
        write_line(ctx, &format!("{label}: {}ms", date::current_time(ctx)? - start))
    }
}
