//! Errors of built-in functions, and their conversion to the error map of scripts.

use std::sync::Arc;
use std::sync::atomic::{AtomicBool, Ordering};

use agencysh_client::is_temporary;
use agencysh_control::{RunControl, Stop, is_work_cancelled};
use agencysh_store::ErrorCode;
use agencysh_store::allocation::OutOfMemory;
use rhai::{Dynamic, EvalAltResult, Map, Position};

use super::NativeContext;
use super::failures::{ErrorId, Failures, ForeignError};
use super::prelude::{Call, map_of};
use super::script::TimeoutTrace;
use crate::kinds;

/// The `name` of an error map.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq)]
pub enum ErrorName {
    /// An error with an ArangoDB error number.
    ArangoError,
    /// A value of the wrong type.
    TypeError,
    /// A string that cannot be parsed.
    SyntaxError,
    /// Any other error without a number.
    #[default]
    Error,
}

impl ErrorName {
    /// Parses the `name` member of an error map.
    pub fn parse(text: &str) -> Option<Self> {
        [Self::ArangoError, Self::TypeError, Self::SyntaxError, Self::Error]
            .into_iter()
            .find(|name| name.as_str() == text)
    }

    /// The `name` member of the error map.
    pub fn as_str(self) -> &'static str {
        match self {
            Self::ArangoError => "ArangoError",
            Self::TypeError => "TypeError",
            Self::SyntaxError => "SyntaxError",
            Self::Error => "Error",
        }
    }
}

/// An error of a built-in function.
///
/// Boxed, to keep the results of all functions small.
#[derive(Debug, thiserror::Error)]
#[error("{}", .0.message)]
pub struct NativeError(Box<ErrorFields>);

#[derive(Debug, Default)]
struct ErrorFields {
    kind: String,
    name: ErrorName,
    error_num: Option<i64>,
    code: Option<i64>,
    message: String,
    context: Map,
    /// The deadline, limit or interrupt that caused the error.
    stop: Option<Stop>,
    /// The error of the embedding program that caused this one.
    foreign: Option<ForeignError>,
    /// If this is `None`, the error gets a new id when it leaves its built-in function.
    id: Option<ErrorId>,
    /// An error raised by a script callback of a built-in function. It is passed on unchanged.
    script_error: Option<Box<EvalAltResult>>,
}

/// Result of a built-in function.
pub type NativeResult<T> = Result<T, NativeError>;

impl NativeError {
    /// Creates an `ArangoError` with a stable dotted kind, and an [`ErrorCode`] or the number that a server or a script
    /// has given.
    pub fn arango(kind: impl Into<String>, error_num: impl Into<i64>, message: impl Into<String>) -> Self {
        Self(Box::new(ErrorFields {
            kind: kind.into(),
            name: ErrorName::ArangoError,
            error_num: Some(error_num.into()),
            message: message.into(),
            ..ErrorFields::default()
        }))
    }

    /// Creates an `Error`, which has no number.
    pub fn plain(kind: impl Into<String>, message: impl Into<String>) -> Self {
        Self::without_number(kind, ErrorName::Error, message)
    }

    /// Creates an error without a number: `TypeError`, `SyntaxError` or `Error`.
    pub fn without_number(kind: impl Into<String>, name: ErrorName, message: impl Into<String>) -> Self {
        Self(Box::new(ErrorFields {
            kind: kind.into(),
            name,
            message: message.into(),
            ..ErrorFields::default()
        }))
    }

    /// Creates an `argument.invalid` error (number 10).
    pub fn bad_parameter(message: impl Into<String>) -> Self {
        Self::arango(kinds::ARGUMENT_INVALID, ErrorCode::BadParameter, message)
    }

    /// Creates an `argument.type` error (number 10).
    pub fn wrong_type(message: impl Into<String>) -> Self {
        Self::arango(kinds::ARGUMENT_TYPE, ErrorCode::BadParameter, message)
    }

    /// Creates an internal error (number 4).
    pub fn internal(kind: impl Into<String>, message: impl Into<String>) -> Self {
        Self::arango(kind, ErrorCode::Internal, message)
    }

    /// Sets the HTTP status of the response that caused the error.
    pub fn with_code(mut self, code: i64) -> Self {
        self.0.code = Some(code);
        self
    }

    /// Adds a member to `context`.
    pub fn with_context(mut self, key: &str, value: impl Into<Dynamic>) -> Self {
        self.0.context.insert(key.into(), value.into());
        self
    }

    /// Attaches the error of the embedding program that has caused this one, so that the program gets it back.
    pub fn with_source(mut self, source: Box<dyn std::error::Error + Send + Sync>) -> Self {
        let causes = std::iter::once(source.to_string()).chain(crate::causes(&*source));
        let causes: rhai::Array = causes.map(Dynamic::from).collect();
        self.0.foreign = Some(ForeignError(source.into()));
        self.with_context("causes", causes)
    }

    pub(crate) fn with_foreign(mut self, foreign: Option<ForeignError>) -> Self {
        self.0.foreign = foreign;
        self
    }

    pub(crate) fn foreign(&self) -> Option<ForeignError> {
        self.0.foreign.clone()
    }

    /// Sets the id, so that this counts as the same error as an earlier one.
    pub fn with_id(mut self, id: Option<ErrorId>) -> Self {
        self.0.id = id;
        self
    }

    /// Replaces the message.
    pub fn with_message(mut self, message: impl Into<String>) -> Self {
        self.0.message = message.into();
        self
    }

    /// Stable dotted kind.
    pub fn kind(&self) -> &str {
        &self.0.kind
    }

    /// The `name` member of the error map.
    pub fn name(&self) -> ErrorName {
        self.0.name
    }

    /// ArangoDB error number.
    pub fn error_num(&self) -> Option<i64> {
        self.0.error_num
    }

    /// The message.
    pub fn message(&self) -> &str {
        &self.0.message
    }

    /// HTTP status of the response that caused the error.
    pub fn code(&self) -> Option<i64> {
        self.0.code
    }

    /// Set when a deadline, a limit or an interrupt caused the error.
    pub fn stop(&self) -> Option<&Stop> {
        self.0.stop.as_ref()
    }

    /// Set when a callback of the script has raised the error.
    pub fn script_error(&self) -> Option<&EvalAltResult> {
        self.0.script_error.as_deref()
    }

    /// Returns `context` as JSON, without members that JSON cannot represent.
    pub fn context(&self) -> serde_json::Map<String, serde_json::Value> {
        let members = self.0.context.iter();
        let known = members.filter_map(|(key, value)| Some((key, super::to_json(value).ok()?)));
        known.map(|(key, value)| (key.to_string(), value)).collect()
    }

    /// Converts the error to the error map of scripts.
    pub fn to_map(&self) -> Map {
        map_of([
            ("kind", self.0.kind.clone().into()),
            ("name", self.0.name.as_str().into()),
            ("error_num", self.0.error_num.map_or(Dynamic::UNIT, Dynamic::from)),
            ("code", self.0.code.map_or(Dynamic::UNIT, Dynamic::from)),
            ("message", self.0.message.clone().into()),
            ("context", self.0.context.clone().into()),
        ])
    }

    /// Converts the error to an engine error with the position of the call.
    ///
    /// The run's deadline, limits and interrupts become `ErrorTerminated`, which `try` does not catch.
    pub fn into_engine_error(self, position: Position) -> Box<EvalAltResult> {
        if let Some(error) = self.0.script_error {
            return error;
        }
        match self.0.stop {
            Some(stop) if stop.ends_run() => Box::new(EvalAltResult::ErrorTerminated(Dynamic::from(stop), position)),
            _ => Box::new(EvalAltResult::ErrorRuntime(
                ErrorId::attach(self.0.id, self.to_map()),
                position,
            )),
        }
    }
}

impl From<Stop> for NativeError {
    fn from(stop: Stop) -> Self {
        // A timeout is an ordinary failure of one operation.
        if stop == Stop::Timeout {
            return Self::plain(stop.kind(), stop.to_string());
        }

        let mut error = Self::arango(stop.kind(), ErrorCode::Disabled, stop.to_string());
        error.0.stop = Some(stop);
        error
    }
}

impl From<OutOfMemory> for NativeError {
    fn from(error: OutOfMemory) -> Self {
        Self::plain(kinds::LIMIT_ADDRESS_SPACE, error.to_string())
    }
}

impl From<Box<EvalAltResult>> for NativeError {
    fn from(error: Box<EvalAltResult>) -> Self {
        let mut native = Self::plain(kinds::SCRIPT_ERROR, error.to_string());
        native.0.script_error = Some(error);
        native
    }
}

/// Does for one call from the embedding program's own engine what a host does for a whole run.
struct ForeignCall<'a> {
    context: &'a NativeContext,
    /// While this lives, the credentials of the run are masked in messages.
    _secrets: agencysh_logging::credentials::EnteredCredentials,
}

/// Set if a cancel token may have stopped the run of a foreign engine.
#[derive(Default)]
struct WasCancelled(AtomicBool);

impl<'a> ForeignCall<'a> {
    #[cold]
    fn begin(context: &'a NativeContext) -> Self {
        // We do not see where the engine's scripts begin. But a call without the cancelled token is part of another
        // one.
        if !is_work_cancelled() && context.extension::<WasCancelled>().0.swap(false, Ordering::Relaxed) {
            context.control.start_run(None);
        }
        Self {
            context,
            _secrets: context.control.services().credentials().enter(),
        }
    }
}

impl Drop for ForeignCall<'_> {
    fn drop(&mut self) {
        if is_work_cancelled() {
            self.context
                .extension::<WasCancelled>()
                .0
                .store(true, Ordering::Relaxed);
        }
    }
}

/// Runs the body of the built-in function `func`, and adds position and `context.func` to its error.
///
/// # Errors
/// The error of `body`.
#[inline]
pub fn call<T>(
    call: &Call,
    func: &'static str,
    body: impl FnOnce(&NativeContext) -> NativeResult<T>,
) -> Result<T, Box<EvalAltResult>> {
    let tag = call.tag().and_then(|tag| tag.read_lock::<Arc<NativeContext>>());
    let result = match &tag {
        Some(context) => {
            let mut _call = None;
            if context.serves_foreign_engine.load(Ordering::Relaxed) {
                _call = Some(ForeignCall::begin(context));
            }
            body(context)
        }
        None => Err(NativeContext::missing()),
    };
    match result {
        Ok(value) => Ok(value),
        Err(error) => Err(raise_from_call(error, call, func)),
    }
}

/// Gives an error the call's position if the error has none. Rhai omits the position for functions in a namespace.
#[cold]
pub fn at_call(mut error: Box<EvalAltResult>, call: &Call) -> Box<EvalAltResult> {
    if error.position().is_none() {
        error.set_position(call.call_position());
    }
    error
}

/// Adds position, function name and id to an error. It is a separate, cold function to keep successful calls fast.
#[cold]
fn raise_from_call(mut error: NativeError, call: &Call, func: &str) -> Box<EvalAltResult> {
    if let Ok(run) = NativeContext::of(call) {
        let failures = run.extension::<Failures>();
        let id = error.0.id.unwrap_or_else(|| failures.new_id(&run));
        if let Some(foreign) = error.foreign() {
            failures.keep_foreign(id, foreign);
        }
        error = attribute_to_deadline(with_lack_of_files(error), &run.control).with_id(Some(id));
    }

    // A timeout that is traced is replaced with the error that collects the stack trace on its way up.
    if let Some(stop) = &error.0.stop
        && let Ok(run) = NativeContext::of(call)
        && let trace = run.extension::<TimeoutTrace>()
        && trace.traces(stop)
    {
        trace.record(&run, call, func);
        return TimeoutTrace::error(call.call_position());
    }

    error.with_context("func", func).into_engine_error(call.call_position())
}

fn is_unanswered(error: &NativeError) -> bool {
    is_temporary(error.kind(), None) || error.kind().ends_with(".unknown_outcome")
}

/// Adds to an error about servers that do not respond that the process has run out of files, if it has.
fn with_lack_of_files(error: NativeError) -> NativeError {
    if (is_unanswered(&error) || error.kind() == kinds::CLUSTER_NOT_READY)
        && let Some(shortage) = agencysh_os::open_files::recent_shortage()
    {
        let message = format!("{}; {shortage}", error.message());
        return error.with_message(message);
    }
    error
}

/// Gives an error the kind of the script's deadline if that deadline has cut a request short. The request itself can
/// only tell that it got no response in time.
fn attribute_to_deadline(error: NativeError, control: &RunControl) -> NativeError {
    if !is_unanswered(&error) || control.script_overdue().is_none() {
        return error;
    }

    let reason = control.reason();
    let message = format!("{reason}: {}", error.message());
    let mut attributed = NativeError::from(Stop::ScriptDeadline { reason }).with_message(message);
    attributed.0.context = error.0.context;
    attributed
}

/// Returns whether a map is the error map of a built-in function.
pub fn is_error_map(map: &Map) -> bool {
    ["kind", "name", "error_num", "message", "context"]
        .iter()
        .all(|key| map.contains_key(*key))
}

/// Formats an error map as `ArangoError 10: message`.
pub fn format_error(error: &Map) -> String {
    // Rhai formats `()` as an empty string, so that stands for both a missing member and one without a value.
    let part = |key: &str| error.get(key).map(Dynamic::to_string).unwrap_or_default();
    let number = part("error_num");
    if number.is_empty() {
        format!("{}: {}", part("name"), part("message"))
    } else {
        format!("{} {number}: {}", part("name"), part("message"))
    }
}
