//! The no-op implementation of the module `js`, for builds without the feature `javascript`.

use rhai::{Dynamic, Engine, Map};

/// An engine has one hook for missing functions, which the linker otherwise shares with JavaScript's methods.
pub(crate) fn register_in(engine: &mut Engine, _: &crate::NativeContext) {
    #[allow(deprecated, reason = "rhai marks unstable functions as deprecated")]
    engine.on_missing_function(|name, args, is_method, mut context| {
        agencysh_runtime::link::call_new_gateway(name, args, is_method, &mut context)
    });
}

pub(crate) fn thrown_to_error_map(_: &Dynamic) -> Option<Map> {
    None
}

pub(crate) fn type_error_message(_: &str) -> Option<String> {
    None
}

pub(crate) fn exact_form(_: &str) -> Option<String> {
    None
}

/// The objects that a host frees at its end, of which there are none.
#[derive(Debug, Default)]
pub struct ObjectRegistry;

impl ObjectRegistry {
    /// Calls `run`.
    pub fn register_during<T>(self, run: impl FnOnce() -> T) -> (Self, T) {
        (self, run())
    }

    /// Has nothing to take over.
    pub fn merge(&mut self, _: Self) {}
}
