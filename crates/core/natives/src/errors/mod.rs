//! `errors`: error maps and ArangoDB's error numbers.
//!
//! `caught` turns the errors of callbacks into such maps, and [`explain`] reports the error that has ended a run.

pub(crate) mod attempt;
pub(crate) mod caught;
pub(crate) mod comparison;
pub mod explain;
pub mod unused_function;

use std::collections::VecDeque;
use std::sync::Mutex;

use agencysh_runtime::convert::{int_member, string_member};
use agencysh_runtime::error::{format_error, is_error_map};
use agencysh_runtime::failures::{ErrorId, Failures};
use agencysh_runtime::masked;
use agencysh_runtime::prelude::*;
use agencysh_runtime::script::ExitRequest;
use agencysh_runtime::source::Sources;
use agencysh_runtime::tree::expand_trees;
use agencysh_runtime::{EngineError, NativeContext};
use rhai::Module;

use crate::errors::caught::CaughtError;
use crate::kinds;

/// Number of notes that a run keeps. The oldest ones are dropped.
const MAX_NOTES: usize = 100;

/// The notes from `errors::add_note`, which are shown if the script or test fails.
#[derive(Debug, Default)]
pub struct FailureNotes(Mutex<VecDeque<String>>);

impl FailureNotes {
    /// Adds a note. If there are too many, the oldest is dropped.
    pub(crate) fn add(run: &NativeContext, text: &str) {
        let notes = run.extension::<Self>();
        let mut notes = lock(&notes.0);
        if notes.len() == MAX_NOTES {
            notes.pop_front();
        }
        notes.push_back(crate::escape_within_lines(text));
    }

    /// Returns the notes since the last call, the oldest first.
    pub fn take(run: &NativeContext) -> Vec<String> {
        let notes = run.extension::<Self>();
        lock(&notes.0).drain(..).collect()
    }
}

/// Defines a constant for each error, such as `errors::FAILED`.
pub(super) fn define_constants(module: &mut Module) {
    for &error in ErrorCode::ALL {
        module.set_var(error.name(), INT::from(error));
    }
}

fn with_context(error: &NativeError, context: Option<Map>) -> Map {
    let mut map = error.to_map();
    map.insert("context".into(), context.unwrap_or_default().into());
    map
}

/// Returns the error of `errors::finally` after its cleanup has failed. An error of the action takes precedence.
///
/// The failed cleanup must not go unnoticed, so a report on it is added to the error that the script gets. If the run
/// is ending, or that error cannot be caught, the error stays as it is and the report goes to the `ExitRequest`.
/// `left_behind` is the script's description of what remains if the cleanup fails.
fn failed_cleanup(
    run: &Run,
    action_error: Option<NativeError>,
    cleanup_error: NativeError,
    left_behind: Option<String>,
) -> NativeError {
    let cleanup_error = CaughtError::catch(cleanup_error);
    let cause = cleanup_error
        .as_ref()
        .map_or("it was stopped".to_owned(), CaughtError::message);
    let report = match &left_behind {
        Some(left_behind) => format!("the cleanup failed ({cause}), so {left_behind}"),
        None => format!("the cleanup failed ({cause})"),
    };

    let exit = run.extension::<ExitRequest>();
    let is_ending = exit.is_set() || run.control.check_run().is_err();
    // Skipping a test is no failure, so it must not hide this one.
    let action_error = match action_error.map(CaughtError::catch) {
        Some(Ok(error)) if error.kind() == kinds::TEST_SKIPPED => None,
        other => other,
    };

    // In these patterns, `Ok` is an error that a script can catch, and `Err` is one that it cannot.
    let (error, message) = match (action_error, cleanup_error) {
        (Some(Ok(error)), _) if !is_ending => (error.to_native(), format!("{}; {report}", error.message())),
        (None, Ok(error)) if !is_ending && left_behind.is_some() => (error.to_native(), report.clone()),
        (None, Ok(error)) if !is_ending => return error.into(),
        (action_error, cleanup_error) => {
            // A cleanup that calls `exit` has not failed.
            if cleanup_error.is_ok() || run.control.check_run().is_err() {
                exit.add_failed_cleanup(report);
            }
            return match action_error.unwrap_or(cleanup_error) {
                Ok(caught) => caught.into(),
                Err(uncatchable) => uncatchable,
            };
        }
    };
    error.with_message(message).with_context("cleanup", report)
}

/// Converts any caught value to an error map.
///
/// An error map is returned as it is, and a string becomes the message. Anything else is kept in the context of a new
/// error: as `engine` if it looks like one of Rhai's own errors, and as `value` otherwise. A map that a script has made
/// up also supplies its `kind`, `name` and `message`, if it has them.
pub(crate) fn error_map(error: Dynamic) -> Map {
    let error = expand_trees(error);
    if let Some(text) = error.read_lock::<ImmutableString>() {
        return NativeError::plain(kinds::SCRIPT_THROWN, text.as_str()).to_map();
    }

    let Some(map) = error.read_lock::<Map>().map(|map| map.clone()) else {
        return NativeError::plain(kinds::SCRIPT_THROWN, masked(&error))
            .with_context("value", error.clone())
            .to_map();
    };
    let is_of_engine = map.get("error").is_some_and(Dynamic::is_string);
    if is_error_map(&map) && !is_of_engine {
        return map;
    }

    let message = string_member(&map, "message");
    // This is the map that `catch` produces for one of Rhai's own errors.
    if map.contains_key("error") && map.contains_key("message") {
        let engine_error = EngineError::from_caught(&error);
        let kind = engine_error
            .as_ref()
            .map_or(kinds::SCRIPT_THROWN, |error| EngineError::kind_of(&error.message));
        let message = engine_error.map(|error| error.message).or(message);
        return NativeError::plain(kind, message.unwrap_or_default())
            .with_context("engine", map)
            .to_map();
    }

    let kind = string_member(&map, "kind");
    let kind = kind.unwrap_or_else(|| kinds::SCRIPT_THROWN.to_owned());
    let name = map.get("name").filter(|name| name.is_string()).cloned();
    let message = message.unwrap_or_else(|| masked(&error));
    let mut normalized = NativeError::plain(kind, message).with_context("value", map).to_map();
    if let Some(name) = name {
        normalized.insert("name".into(), name);
    }
    normalized
}

#[natives("errors")]
pub(super) mod natives {
    /// Converts any caught value to an error map.
    ///
    /// `errors::normalize(error: any) -> map`
    ///
    /// Returns `kind`, `name`, `error_num`, `code`, `message` and `context`. A map keeps its `kind`, `name` and
    /// `message`.
    /// arangosh equivalent: `e instanceof ArangoError` and similar checks.
    ///
    /// ```rhai
    /// let error = errors::normalize("the shop is closed");
    /// assert::equal(error.message, "the shop is closed");
    /// ```
    fn normalize(error: Dynamic) -> Dynamic {
        ErrorId::attach(ErrorId::of(&error), error_map(error))
    }

    /// Returns whether a caught value is an ArangoError.
    ///
    /// `errors::is_error(error: any, number?: integer) -> boolean`
    ///
    /// With `number`, only if it has this ArangoDB error number.
    /// arangosh equivalent: `e instanceof ArangoError && e.errorNum === number`.
    ///
    /// ```rhai
    /// let settings = #{};
    /// try {
    ///     settings = json::read("/etc/shop/settings.json");
    /// } catch (error) {
    ///     if !errors::is_error(error, errors::number_of("FILE_NOT_FOUND")) { throw error; }
    /// }
    /// ```
    fn is_error(error: Dynamic, number: Option<INT>) -> Result<bool> {
        let Some(map) = error.read_lock::<Map>() else {
            return Ok(false);
        };

        let name = string_member(&map, "name");
        let error_num = int_member(&map, "error_num");
        let is_arango_error = name.as_deref() == Some("ArangoError") && error_num.is_some();
        Ok(is_arango_error && (number.is_none() || error_num == number))
    }

    /// Creates an error with an ArangoDB error number, to throw or to return.
    ///
    /// `errors::make(number: integer, message: string, context?: map) -> map`
    ///
    /// `context` holds further details.
    /// arangosh equivalent: `new ArangoError({errorNum, errorMessage})`, `JS_ArangoError`.
    ///
    /// ```rhai
    /// let error = errors::make(10, "the port must be a number");
    /// assert::equal(error.error_num, 10);
    /// ```
    fn make(number: INT, message: &str, context: Option<Map>) -> Result<Map> {
        let kind = ErrorCode::from_number(number).map_or("error", |error| error.name());
        let kind = format!("script.{}", kind.to_lowercase());
        Ok(with_context(&NativeError::arango(kind, number, message), context))
    }

    /// Creates an error with a custom kind and no ArangoDB error number, to throw or to return.
    ///
    /// `errors::of_kind(kind: string, message: string, context?: map) -> map`
    ///
    /// `kind` is a stable dotted name such as `wait.timeout`, `message` one phrase; `context` holds further details.
    ///
    /// ```rhai
    /// let error = errors::of_kind("shop.closed", "the shop is closed", #{ opens_at: 9 });
    /// assert::equal(error.kind, "shop.closed");
    /// assert::equal(error.context.opens_at, 9);
    /// ```
    fn of_kind(kind: &str, message: &str, context: Option<Map>) -> Result<Map> {
        Ok(with_context(&NativeError::plain(kind, message), context))
    }

    /// Adds a note that is printed only if the current test or script fails.
    ///
    /// `errors::add_note(text: string) -> ()`
    ///
    /// The text may have several lines. Only the latest 100 notes are kept.
    ///
    /// ```rhai
    /// let shards = random::range(1, 9);
    /// errors::add_note(`the collection had ${shards} shards`);
    /// ```
    fn add_note(run: &Run, text: &str) -> Result<()> {
        FailureNotes::add(run, text);
        Ok(())
    }

    /// Calls a function, and returns its result or its error as a value, which `try` cannot.
    ///
    /// `errors::attempt(action: function) -> map`
    ///
    /// Returns `ok`, `value` and `error`. The error is as from `errors::normalize`, and the member that does not apply
    /// is `()`.
    /// Errors: those that `assert::throws` does not accept either: a failed assertion, a skip, and a mistake in the
    /// script, such as an unknown function, option or key.
    ///
    /// ```rhai
    /// let read = errors::attempt(|| fs::read("/no/such/file"));
    /// assert::equal([read.ok, read.error.kind], [false, "fs.not_found"]);
    /// assert::equal(errors::attempt(|| parse_int("8531")).value ?? 8529, 8531);
    /// ```
    fn attempt(ctx: &Call, action: FnPtr) -> Result<Map> {
        attempt::outcome_of(ctx, &action)
    }

    /// Calls `action` and returns its result, and calls `cleanup` whether or not the action succeeds.
    ///
    /// `errors::finally(action: function, cleanup: function, options?: map) -> any`
    ///
    /// Unlike a `catch` block, the cleanup also runs after a timeout, a deadline, a signal and `exit`. It then has
    /// 5 s to finish. All cleanups after the same deadline share those 5 s, and a second signal ends them. No cleanup
    /// runs after the script has been aborted by an operation, output or memory limit.
    /// Option `left_behind: string`: a clause for the error of a failed cleanup: what remains, and how to undo it.
    /// Errors: that of `action`, or else that of `cleanup`. If both fail, the message and `cleanup` in the context also
    /// report the second error. A cleanup that fails after `exit` makes the run fail with `cleanup.failed`.
    /// `test.unused_predicate` if `cleanup` returns a function, which has then not run.
    ///
    /// ```rhai
    /// let file = fs::join(fs::temp_dir(), "shop.lock");
    /// fs::write(file, "Ada");
    /// let owner = errors::finally(|| fs::read(file), || fs::remove_file(file), #{
    ///     left_behind: `the shop is still locked; remove ${file}`,
    /// });
    /// assert::equal(owner, "Ada");
    /// assert(!fs::exists(file));
    /// ```
    fn finally(ctx: &Call, run: &Run, action: FnPtr, cleanup: FnPtr, options: CallOptions) -> Result<Dynamic> {
        let left_behind = options.string("left_behind")?;
        let mut result = action.call_within_context::<Dynamic>(ctx, ());
        if let Err(error) = &mut result {
            // Its number shows that it came before the errors that other tasks raise during the cleanup.
            run.extension::<Failures>().identify(run, error);
        }

        let clean_up = || run.control.clean_up(|| cleanup.call_within_context::<Dynamic>(ctx, ()));
        let exit = run.extension::<ExitRequest>();
        let cleaned = exit.postponed(result.is_err(), clean_up);

        let result = result.map_err(NativeError::from);
        let cleaned = cleaned.map_err(NativeError::from);
        match cleaned.and_then(|value| unused_function::checked("the cleanup", value)) {
            Ok(_) => result,
            Err(error) => Err(failed_cleanup(run, result.err(), error, left_behind)),
        }
    }

    /// Checks the options that a function has been given, and returns them with their defaults.
    ///
    /// `errors::check_options(options: map, declared: map | array, hint?: string) -> map`
    ///
    /// `declared` maps each option to its type, or to a map of `type` and `"default"`. An array of names declares
    /// options of any type. The types are "any", "array", "blob", "boolean", "function", "integer", "map", "number",
    /// "seconds", "string", those of handles, such as "Server", and unions, such as "Server | string".
    /// The result has every declared option. One that is missing or `()` gets its default, or else `()`. Only
    /// a "Cluster" cannot be given as `()`, since a slip would then choose the target.
    /// `hint` is appended to the message about an unknown option.
    /// Errors: `argument.invalid` (number 10) for an unknown option, with the nearest known one, and for a malformed
    /// declaration; `argument.type` (10).
    ///
    /// ```rhai
    /// let declared = #{ label: "string", timeout: #{ type: "seconds", "default": 120 } };
    /// assert::equal(errors::check_options(#{ label: "restart" }, declared), #{ label: "restart", timeout: 120 });
    /// let error = assert::throws(|| errors::check_options(#{ timout: 5 }, declared), "argument.invalid");
    /// assert("did you mean 'timeout'?" in error.message);
    /// ```
    fn check_options(options: Dynamic, declared: Dynamic, hint: Option<&str>) -> Result<Map> {
        let declared = match declared.try_cast_result::<Array>() {
            Ok(names) => names
                .iter()
                .map(|name| (name.to_string().into(), "any".into()))
                .collect(),
            Err(other) => other
                .try_cast::<Map>()
                .ok_or_else(|| NativeError::wrong_type("the declared options must be a map or an array"))?,
        };
        agencysh_runtime::options::check_options(expand_trees(options), declared, hint)
    }

    /// Formats an error as one line.
    ///
    /// `errors::text(error: any) -> string`
    ///
    /// Returns `<name> <number>: <message>`, or `<name>: <message>` for an error without number. Errors of Rhai itself,
    /// such as an unknown property, are followed by their location.
    /// arangosh equivalent: `String(error)`.
    ///
    /// ```rhai
    /// assert::equal(errors::text(errors::make(10, "bad port")), "ArangoError 10: bad port");
    /// ```
    fn text(run: &Run, error: Dynamic) -> Result<String> {
        let location = EngineError::from_caught(&error).and_then(|error| {
            let position = error.position();
            let sources = run.extension::<Sources>();
            Some(sources.original_location(sources.location(&error.source?, position)?))
        });

        let text = format_error(&error_map(error));
        Ok(match location {
            Some(location) => format!("{text} ({location})"),
            None => text,
        })
    }

    /// Returns the standard message of an ArangoDB error number.
    ///
    /// `errors::message_of(number: integer) -> string | ()`
    ///
    /// `()` for an unknown number.
    /// arangosh equivalent: `internal.errors`.
    ///
    /// ```rhai
    /// assert::equal(errors::message_of(36), "disabled");
    /// ```
    fn message_of(number: INT) -> Result<Dynamic> {
        Ok(ErrorCode::from_number(number).map_or(Dynamic::UNIT, |error| error.message().into()))
    }

    /// Returns the number of an ArangoDB error name.
    ///
    /// `errors::number_of(name: string) -> integer | ()`
    ///
    /// `name` is accepted with or without `ERROR_`; `()` for an unknown name.
    /// arangosh equivalent: `internal.errors.ERROR_NAME.code`.
    ///
    /// ```rhai
    /// assert::equal(errors::number_of("HTTP_PRECONDITION_FAILED"), 412);
    /// ```
    fn number_of(name: &str) -> Result<Dynamic> {
        Ok(ErrorCode::from_name(name).map_or(Dynamic::UNIT, |error| INT::from(error).into()))
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn every_error_is_a_constant() {
        let mut module = Module::new();
        define_constants(&mut module);
        for &error in ErrorCode::ALL {
            let value = module.get_var_value::<INT>(error.name());
            assert_eq!(value, Some(INT::from(error)), "{}", error.name());
        }
        assert_eq!(module.iter_var().count(), ErrorCode::ALL.len());
    }
}
