//! Calls into a script that waits in a built-in function.

use rhai::{Dynamic, Engine, FnPtr, GlobalRuntimeState, NativeCallContext, Position};

use crate::EngineResult;

/// The functions, imports and constants that a script had when it called a built-in function.
#[derive(Debug, Clone)]
pub struct CallState(GlobalRuntimeState);

impl CallState {
    /// Copies the state of the script that has made this call.
    pub fn of(call: &NativeCallContext) -> Self {
        Self(call.global_runtime_state().clone())
    }

    /// The name of that script; empty if it has none.
    pub fn source(&self) -> &str {
        self.0.source().unwrap_or_default()
    }

    /// Calls a function as if the built-in function did so, and returns its value or its error.
    pub fn call(&self, engine: &Engine, function: &FnPtr, arguments: Vec<Dynamic>) -> EngineResult<Dynamic> {
        let call = NativeCallContext::new_with_all_fields(engine, "", None, &self.0, Position::NONE);
        function.call_within_context(&call, arguments)
    }
}
