//! The no-op implementation of the module `js`, for builds without the feature `javascript`.

use std::path::Path;

use agencysh_runtime::script::paths::has_extension;
use agencysh_runtime::script::resolver::Resolver;
use agencysh_runtime::{NativeError, NativeResult};
use agencysh_syntax::file_kind::{FileKind, Origin};
use rhai::{Dynamic, Engine, Map};

/// Returns whether a file is JavaScript by its name, so that it is refused instead of being read as Rhai.
pub fn is_javascript(file: &Path) -> bool {
    has_extension(file, "js")
}

/// Fails, and names the missing feature.
pub fn translate_script(resolver: &Resolver, file: &Path) -> NativeResult<String> {
    translate_entry(resolver, &file.to_string_lossy(), "")
}

/// Fails, and names the missing feature.
pub fn translate_entry(_: &Resolver, name: &str, _: &str) -> NativeResult<String> {
    let message =
        format!("cannot run '{name}': agencysh was built without JavaScript; enable its Cargo feature `javascript`");
    Err(NativeError::plain("port.not_translated", message))
}

/// Finds no code, since there is no `js::require`.
pub fn read_required(_: &Resolver, _: &str, _: &str) -> NativeResult<Option<(String, String)>> {
    Ok(None)
}

/// An engine has one hook for missing functions, which the linker otherwise shares with JavaScript's methods.
pub(crate) fn register_in(engine: &mut Engine, _: &crate::NativeContext) {
    #[allow(deprecated, reason = "rhai marks unstable functions as deprecated")]
    engine.on_missing_function(|name, args, is_method, mut context| {
        agencysh_runtime::link::call_new_gateway(name, args, is_method, &mut context)
    });
}

/// Converts nothing, since no script can throw a JavaScript object.
pub(crate) fn thrown_to_error_map(_: &Dynamic) -> Option<Map> {
    None
}

/// Finds no message, since no error of Rhai stands for a `TypeError` of JavaScript.
pub(crate) fn type_error_message(_: &str) -> Option<String> {
    None
}

/// Takes all JavaScript for scripts, which are refused when they are to run.
#[expect(clippy::unnecessary_wraps, reason = "it can fail with the feature")]
pub(crate) fn kind_of(_: &Path, _: &str) -> NativeResult<FileKind> {
    Ok(FileKind::Script)
}

/// Finds none, since a ported file could not run.
pub(crate) fn origin_of(_: &Path, _: &str, _: impl Fn(&Path) -> Option<String>) -> Origin {
    Origin::Independent
}

/// Gives no hint, since the hints are about translated scripts.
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
