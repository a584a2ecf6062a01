//! The error that a script did not catch.
//!
//! `ScriptError` holds it as plain data for the host, with its location, stack trace and causes. It can be rendered as
//! a text report or as JSON, and converts from and to `NativeError`, the error of built-in functions.

use std::fmt;

use agencysh_control::Stop;
use agencysh_logging::secrets::{MASK, mask, mask_json, mask_source};
use serde_json::{Map, Value, json};

use crate::failures::{ErrorId, Failures, ForeignError};
use crate::kinds;
use crate::library::SOURCE_PREFIX;
use crate::{ErrorName, NativeContext, NativeError};

/// The kinds of errors about the text of a script. An unknown function or property is not among them, because it may
/// result from the type of a value.
const SOURCE_ERROR_KINDS: &[&str] = &[
    kinds::IMPORT_CYCLE,
    kinds::IMPORT_NOT_FOUND,
    kinds::IMPORT_NOT_NEEDED,
    kinds::PORT_NOT_TRANSLATED,
    kinds::SCRIPT_MISSING,
    kinds::SCRIPT_NOT_UTF8,
    kinds::SCRIPT_SYNTAX,
    kinds::SCRIPT_TOO_LONG,
    kinds::SCRIPT_UNKNOWN_MODULE,
    kinds::SCRIPT_UNKNOWN_VARIABLE,
    kinds::SCRIPT_UNREADABLE,
    kinds::TEST_NO_TESTS,
    kinds::TEST_UNCERTAIN_FILE,
];

/// A position in a script.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Location {
    /// The file, or a name such as `<eval>` or `<stdlib>/db.rhai`.
    pub source: String,
    /// Line number, from 1.
    pub line: usize,
    /// Column in characters, from 1; `None` at the beginning of a line.
    pub column: Option<usize>,
    /// Source text of the line.
    pub text: Option<String>,
}

/// Masks a literal that begins a line, if the earlier lines of `source` show that it is a secret argument.
#[must_use]
pub fn masked_within(mut location: Location, source: &str) -> Location {
    /// A call may have each argument on a line of its own, and a secret as its sixth.
    const EARLIER_LINES: usize = 6;

    let text = location.text.as_deref().unwrap_or_default();
    if !text.trim_start().starts_with(['"', '\'', '`', '#']) {
        return location;
    }

    let count = location.line.saturating_sub(1);
    let lines = source.lines().take(count).skip(count.saturating_sub(EARLIER_LINES));
    let earlier: String = lines.flat_map(|line| [line.trim(), " "]).collect();
    let masked_earlier = mask_source(&earlier);
    location.mask_with(|text| {
        let masked = mask_source(&format!("{earlier}{text}"));
        masked.strip_prefix(&masked_earlier).unwrap_or(text).to_owned()
    });
    location
}

impl Location {
    /// Masks the secrets in the line, and keeps the column at the same token.
    fn mask_with(&mut self, masker: impl Fn(&str) -> String) {
        let Some(text) = &mut self.text else { return };
        let masked = masker(text);
        if masked == *text {
            return;
        }

        // Masking changes lengths, so the new column is the one after the masked text that precedes the token.
        if let Some(column) = self.column {
            let before: String = text.chars().take(column.saturating_sub(1)).collect();
            self.column = Some(masker(&before).chars().count() + 1);
        }
        *text = masked;
    }
}

impl fmt::Display for Location {
    fn fmt(&self, formatter: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(formatter, "{}:{}:{}", self.source, self.line, self.column.unwrap_or(1))
    }
}

/// A stack frame: a call or an import.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Frame {
    /// The called function, such as `check_leader`, or `import of wait`.
    pub function: String,
    /// Location of the call.
    pub location: Option<Location>,
}

impl Frame {
    /// Returns whether the standard library has made this call.
    fn is_in_library(&self) -> bool {
        let location = self.location.as_ref();
        location.is_some_and(|location| location.source.starts_with(SOURCE_PREFIX))
    }

    fn to_json(&self) -> Value {
        let location = self.location.as_ref();
        json!({
            "function": self.function,
            "file": location.map(|location| &location.source),
            "line": location.map(|location| location.line),
            "column": location.and_then(|location| location.column),
        })
    }
}

/// A stack frame in a report. It also represents the calls that it led to inside the standard library.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct FoldedFrame<'a> {
    /// The call.
    pub frame: &'a Frame,
    /// Number of calls that are left out.
    pub folded: usize,
}

impl fmt::Display for FoldedFrame<'_> {
    fn fmt(&self, formatter: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(formatter, "in {}", self.frame.function)?;
        if let Some(location) = &self.frame.location {
            write!(formatter, ", called at {location}")?;
        }
        match self.folded {
            0 => Ok(()),
            1 => formatter.write_str(" (and 1 call in the standard library)"),
            count => write!(formatter, " (and {count} calls in the standard library)"),
        }
    }
}

/// An error that a script did not catch.
///
/// Its [`source`](std::error::Error::source) is the underlying error, such as the system's for `fs.failed`.
#[derive(Debug, Clone, PartialEq, Default)]
pub struct ScriptError {
    /// Stable dotted kind, such as `agency.no_leader` or `script.unknown_variable`.
    pub kind: String,
    /// Message without its causes.
    pub message: String,
    /// The `name` member of the error map in scripts.
    pub name: ErrorName,
    /// The `name` of a thrown error, which in JavaScript may be that of any class.
    pub class: Option<String>,
    /// Underlying error, if known.
    pub cause: Option<Box<Cause>>,
    /// ArangoDB error number.
    pub error_num: Option<i64>,
    /// HTTP status of the response that caused the error.
    pub code: Option<i64>,
    /// Details such as `path` or `endpoint`; or the map that the script threw.
    pub context: Map<String, Value>,
    /// Innermost location in the user's scripts; frames of the standard library are skipped.
    pub location: Option<Location>,
    /// Stack trace, outermost call first.
    pub trace: Vec<Frame>,
    /// Suggested fix.
    pub hint: Option<String>,
    /// Set when a deadline or an interrupt ended the run.
    pub stop: Option<Stop>,
    /// True if a check has found the error, so that the script was not started.
    pub prevented_start: bool,
    /// True if it has ended the run in a way that no `catch` could have prevented. For a stop, see `stop`.
    pub is_abort: bool,
    /// The serial number that the run gave the error. It stays the same if a script catches and rethrows the error.
    pub id: Option<ErrorId>,
    /// The original of `cause`, if that is an error of the embedding program.
    pub(crate) foreign: Option<ForeignError>,
}

impl ScriptError {
    /// Creates an error with a kind and a message.
    pub fn new(kind: impl Into<String>, message: impl Into<String>) -> Self {
        Self {
            kind: kind.into(),
            message: message.into(),
            ..Self::default()
        }
    }

    /// Adds a hint.
    #[must_use]
    pub fn with_hint(mut self, hint: impl Into<String>) -> Self {
        self.hint = Some(hint.into());
        self
    }

    /// Adds one member of `context`.
    #[must_use]
    pub fn with_context(mut self, key: &str, value: impl Into<Value>) -> Self {
        self.context.insert(key.to_owned(), value.into());
        self
    }

    /// Masks passwords, tokens and keys in all parts. The errors that a host returns are masked already.
    #[must_use]
    pub fn without_secrets(mut self) -> Self {
        self.message = mask(&self.message);
        self.hint = self.hint.as_deref().map(mask);
        self.cause = Cause::chain(self.causes().map(mask).collect::<Vec<_>>());
        self.context
            .iter_mut()
            .for_each(|(name, value)| mask_json(name, value, MASK));

        let calls = self.trace.iter_mut().flat_map(|frame| &mut frame.location);
        calls
            .chain(&mut self.location)
            .for_each(|location| location.mask_with(mask_source));
        self
    }

    /// Copies the `id` of `error`, and restores its [source](NativeError::with_source).
    ///
    /// The value that a script throws carries only the id. The underlying Rust error is kept by `run` under that id.
    #[must_use]
    pub fn with_identity_of(mut self, error: &rhai::EvalAltResult, run: &NativeContext) -> Self {
        let failures = run.extension::<Failures>();
        self.id = failures.id_of(error);
        self.foreign = self.id.and_then(|id| failures.foreign(id));
        self
    }

    /// Returns whether this is a warning of a check: the script can be run.
    pub fn is_warning(&self) -> bool {
        self.kind.starts_with("warning.")
    }

    /// Returns whether this is the failure of an assertion.
    pub fn is_assertion(&self) -> bool {
        self.kind.starts_with("assert.")
    }

    /// Returns whether the code could not be found, read or compiled.
    ///
    /// Such an error does not depend on chance, so running the script with another random seed would not help.
    pub fn is_source_error(&self) -> bool {
        self.prevented_start || SOURCE_ERROR_KINDS.contains(&self.kind.as_str())
    }

    /// Messages of the underlying errors, outermost first.
    pub fn causes(&self) -> impl Iterator<Item = &str> {
        let causes = std::iter::successors(self.cause.as_deref(), |cause| cause.cause.as_deref());
        causes.map(|cause| &*cause.message)
    }

    /// Converts the error to a JSON object: `kind`, `name`, `message`, `error_num`, `code` and `context` as in scripts;
    /// `causes`, an array of strings; `file`, `line`, `column` and `source_line` of the location; `trace`, outermost
    /// call first, each with `function`, `file`, `line`, `column`; `hint`; `stop`: `deadline`, `interrupted` or
    /// `limit`. Absent members are null.
    pub fn to_json(&self) -> Value {
        let location = self.location.as_ref();
        json!({
            "kind": self.kind,
            "name": self.name.as_str(),
            "message": self.message,
            "error_num": self.error_num,
            "code": self.code,
            "context": self.context,
            "causes": self.causes().collect::<Vec<_>>(),
            "file": location.map(|location| &location.source),
            "line": location.map(|location| location.line),
            "column": location.and_then(|location| location.column),
            "source_line": location.and_then(|location| location.text.as_ref()),
            "trace": self.trace.iter().map(Frame::to_json).collect::<Vec<_>>(),
            "hint": self.hint,
            "stop": self.stop_name(),
        })
    }

    /// Returns `deadline`, `interrupted` or `limit` if that ended the run.
    ///
    /// The result is also `deadline` if the script's own deadline has passed.
    pub fn stop_name(&self) -> Option<&'static str> {
        match &self.stop {
            Some(Stop::Deadline | Stop::ScriptDeadline { .. }) => Some("deadline"),
            Some(Stop::Interrupted) => Some("interrupted"),
            Some(_) => Some("limit"),
            None if self.kind == kinds::DEADLINE_SCRIPT => Some("deadline"),
            None => None,
        }
    }

    /// Returns the stack trace, innermost call first. Calls that the standard library has made are folded into the
    /// user's call that led to them.
    pub fn folded_trace(&self) -> Vec<FoldedFrame<'_>> {
        let mut calls: Vec<FoldedFrame<'_>> = Vec::new();
        for frame in &self.trace {
            match calls.last_mut() {
                Some(outer) if frame.is_in_library() && !outer.frame.is_in_library() => outer.folded += 1,
                _ => calls.push(FoldedFrame { frame, folded: 0 }),
            }
        }

        calls.reverse();
        calls
    }

    /// Returns the lines that every report has below the source line: the causes, the given lines of the call stack,
    /// and the context.
    pub fn notes(&self, call_stack: Vec<String>) -> Vec<String> {
        let causes = self.causes().map(|cause| format!("caused by: {cause}"));
        causes.chain(call_stack).chain(self.context_lines()).collect()
    }

    /// Returns a `key: value` line for each member of `context` that the message does not already mention.
    fn context_lines(&self) -> Vec<String> {
        self.context
            .iter()
            .filter_map(|(key, value)| self.context_line(key, value))
            .collect()
    }

    fn context_line(&self, key: &str, value: &Value) -> Option<String> {
        // An assertion's message already shows these values, abbreviated to the relevant part.
        let is_compared = self.is_assertion() && ["actual", "expected", "item", "pattern"].contains(&key);
        // `func` names the built-in function that has failed, which the source line usually shows.
        if key == "func" || is_compared {
            return None;
        }

        let value = value.as_str().map_or_else(|| value.to_string(), str::to_owned);
        if self.message.contains(&value) {
            return None;
        }
        Some(format!("{key}: {value}"))
    }

    /// Formats the error on several lines.
    ///
    /// The report has the kind and message, the source line with a caret below the column, the causes, the stack trace,
    /// the context and the hint.
    pub fn report(&self) -> String {
        let mut text = format!("{}: {}", self.kind, self.message);
        if let Some(number) = self.error_num {
            text.push_str(&format!(" (error {number})"));
        }
        if let Some(location) = &self.location {
            text.push_str(&format!("\n  --> {location}"));
            add_source_line(&mut text, location);
        }

        let calls = self.folded_trace().iter().map(ToString::to_string).collect();
        for line in self.notes(calls) {
            text.push_str(&format!("\n  {line}"));
        }
        if let Some(hint) = &self.hint {
            text.push_str(&format!("\n  hint: {hint}"));
        }
        text
    }
}

impl std::error::Error for ScriptError {
    fn source(&self) -> Option<&(dyn std::error::Error + 'static)> {
        match &self.foreign {
            Some(foreign) => Some(&*foreign.0),
            None => Some(self.cause.as_deref()?),
        }
    }
}

impl fmt::Display for ScriptError {
    fn fmt(&self, formatter: &mut fmt::Formatter<'_>) -> fmt::Result {
        match &self.location {
            Some(location) => write!(formatter, "{location}: {}", self.message),
            None => formatter.write_str(&self.message),
        }
    }
}

impl From<NativeError> for ScriptError {
    fn from(error: NativeError) -> Self {
        let mut context = error.context();
        let (message, cause) = split_causes(error.message().to_owned(), &mut context);
        Self {
            kind: error.kind().to_owned(),
            message,
            name: error.name(),
            cause,
            error_num: error.error_num(),
            code: error.code(),
            context,
            stop: error.stop().cloned(),
            foreign: error.foreign(),
            ..Self::default()
        }
    }
}

impl From<ScriptError> for NativeError {
    fn from(error: ScriptError) -> Self {
        if let Some(stop) = error.stop {
            return stop.into();
        }

        // This reverses `split_causes`: scripts get the causes both in the message and in the context.
        let causes: Vec<&str> = error.causes().collect();
        let message = [&[error.message.as_str()], &causes[..]].concat().join(": ");
        let mut native = match error.error_num {
            Some(number) => Self::arango(&error.kind, number, message),
            None => Self::without_number(&error.kind, error.name, message),
        };
        if let Some(code) = error.code {
            native = native.with_code(code);
        }

        let causes: rhai::Array = causes.into_iter().map(Into::into).collect();
        for (key, value) in error.context {
            native = native.with_context(&key, crate::from_json(value));
        }
        if !causes.is_empty() {
            native = native.with_context("causes", causes);
        }
        native.with_foreign(error.foreign)
    }
}

/// Message of an underlying error; [`source`](std::error::Error::source) returns the next one.
#[derive(Debug, Clone, PartialEq, Eq, thiserror::Error)]
#[error("{message}")]
pub struct Cause {
    message: String,
    #[source]
    cause: Option<Box<Cause>>,
}

impl Cause {
    /// Links messages, outermost first; `None` if there are none.
    pub fn chain<I>(messages: I) -> Option<Box<Self>>
    where
        I: IntoIterator<Item = String, IntoIter: DoubleEndedIterator>,
    {
        messages
            .into_iter()
            .rev()
            .fold(None, |cause, message| Some(Box::new(Self { message, cause })))
    }
}

/// Removes `causes` from the error context and from the end of the message.
///
/// Scripts get one message, but reports have a line for each cause.
pub fn split_causes(
    message: String,
    context: &mut serde_json::Map<String, serde_json::Value>,
) -> (String, Option<Box<Cause>>) {
    let Some(serde_json::Value::Array(causes)) = context.remove("causes") else {
        return (message, None);
    };

    let causes: Vec<String> = causes
        .iter()
        .filter_map(|cause| cause.as_str().map(str::to_owned))
        .collect();
    let suffix = format!(": {}", causes.join(": "));
    let message = message.strip_suffix(&suffix).map(str::to_owned).unwrap_or(message);
    (message, Cause::chain(causes))
}

/// Appends the source line, if it is known, with a caret below the column.
fn add_source_line(text: &mut String, location: &Location) {
    let Some(line) = &location.text else { return };
    text.push_str(&format!("\n  | {line}"));
    if let Some(column) = location.column {
        // Tabs stay, so that the caret is below the column however wide they are.
        let before = line.chars().take(column.saturating_sub(1));
        let before: String = before.map(|letter| if letter == '\t' { '\t' } else { ' ' }).collect();
        text.push_str(&format!("\n  | {before}^"));
    }
}
