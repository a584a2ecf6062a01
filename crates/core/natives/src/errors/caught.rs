//! Lets a built-in function examine the error of a callback, as a script does with `catch`.

use agencysh_runtime::convert::int_member;
use agencysh_runtime::failures::ErrorId;
use agencysh_runtime::prelude::*;
use agencysh_runtime::{into_plain, missing_key};
use rhai::EvalAltResult;

use crate::errors::error_map;

/// An error together with its error map. Converted back, it still has its location and stack trace.
pub(crate) struct CaughtError {
    original: NativeError,
    map: Map,
}

/// Returns the error map for an error of a script; `None` if it cannot be caught.
pub(crate) fn to_caught_map(error: &EvalAltResult) -> Option<Map> {
    match error.unwrap_inner() {
        EvalAltResult::ErrorRuntime(thrown, _) => Some(error_map(into_plain(thrown.clone()))),
        EvalAltResult::ErrorPropertyNotFound(key, _) => Some(missing_key::error(key).to_map()),
        other if other.is_catchable() => {
            let message = other.to_string();
            Some(NativeError::plain(agencysh_runtime::EngineError::kind_of(&message), message).to_map())
        }
        _ => None,
    }
}

impl CaughtError {
    /// Builds the map for an error, whether a script has thrown it, Rhai has raised it, or it comes straight from Rust.
    ///
    /// Fails with `error` itself if it aborts the run, so that no script could catch it.
    pub(crate) fn catch(error: NativeError) -> Result<Self> {
        let map = match error.script_error().map(to_caught_map) {
            Some(Some(map)) => map,
            Some(None) => return Err(error),
            None if error.stop().is_some_and(|stop| stop.ends_run()) => return Err(error),
            None => error.to_map(),
        };
        Ok(Self { original: error, map })
    }

    /// The number of the error, if a script has thrown it or passed it on.
    pub(crate) fn id(&self) -> Option<ErrorId> {
        match self.original.script_error()?.unwrap_inner() {
            EvalAltResult::ErrorRuntime(thrown, _) => ErrorId::of(thrown),
            _ => None,
        }
    }

    pub(crate) fn kind(&self) -> String {
        self.text("kind")
    }

    pub(crate) fn message(&self) -> String {
        self.text("message")
    }

    /// The HTTP status of the response that caused the error.
    pub(crate) fn status(&self) -> Option<u16> {
        int_member(&self.map, "code")?.try_into().ok()
    }

    /// A member of the context, as text.
    pub(crate) fn context(&self, key: &str) -> Option<String> {
        Some(self.map.get("context")?.read_lock::<Map>()?.get(key)?.to_string())
    }

    /// Returns a copy that can be changed. It has no location.
    pub(crate) fn to_native(&self) -> NativeError {
        let name = ErrorName::parse(&self.text("name")).unwrap_or_default();
        let mut error = match int_member(&self.map, "error_num") {
            Some(number) => NativeError::arango(self.kind(), number, self.message()),
            None => NativeError::without_number(self.kind(), name, self.message()),
        };
        if let Some(code) = int_member(&self.map, "code") {
            error = error.with_code(code);
        }

        let context = self.map.get("context").cloned().and_then(Dynamic::try_cast::<Map>);
        // `causes` is left out: it repeats the end of the message, which the caller may replace.
        for (key, value) in context.into_iter().flatten().filter(|(key, _)| key != "causes") {
            error = error.with_context(&key, value);
        }
        error.with_id(self.id())
    }

    /// A member of the error map as text; empty if it is missing.
    fn text(&self, key: &str) -> String {
        self.map.get(key).map(Dynamic::to_string).unwrap_or_default()
    }
}

impl From<CaughtError> for NativeError {
    fn from(error: CaughtError) -> Self {
        error.original
    }
}
