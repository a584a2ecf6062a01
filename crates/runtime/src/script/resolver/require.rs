//! Loads modules for `js::require`: as `import` does, but with CommonJS's paths, and cycles are allowed.

use std::sync::Arc;

use rhai::NativeCallContext;

use super::{ModuleSource, Resolver};
use crate::link::{self, File};
use crate::{EngineResult, NativeContext, NativeError, lock};

/// Returns the module that the calling file requires as `path`, loading it unless it is already loaded or loading.
///
/// # Errors
/// Fails if the module is not found, cannot be read or throws, or if the engine does not belong to a host.
pub fn require(call: &NativeCallContext, path: &str) -> EngineResult<Arc<File>> {
    let position = call.call_position();
    let at_call = |error: NativeError| error.into_engine_error(position);
    let (Some(resolver), Some(caller)) = (NativeContext::resolver_of(call), link::calling_file(call)) else {
        return Err(at_call(NativeContext::missing()));
    };
    let source = resolver.locate_required(caller.name(), path).map_err(at_call)?;

    // the script is never loaded as a module, not even when only its functions are called, as in tests
    if let Some(script) = resolver.linker.script()
        && source.text.is_none()
        && ModuleSource::file(script.name().into()).id == source.id
    {
        return Ok(script);
    }

    // A file keeps the name under which it was first found.
    let loading = lock(&resolver.loading)
        .iter()
        .find(|loading| loading.id == source.id)
        .cloned();
    let file = match loading {
        Some(loading) => resolver.linker.module(&loading.name),
        None => {
            let exports = resolver.load_once(call.engine(), source, position)?;
            exports.id().and_then(|name| resolver.linker.module(name))
        }
    };
    file.ok_or_else(|| at_call(NativeError::internal("import.cycle", "the module has not begun")))
}

impl Resolver {
    /// Returns the name and source text of the module that `importer` requires as `path`.
    ///
    /// # Errors
    /// It is not found, or cannot be read.
    pub fn read_required(&self, importer: &str, path: &str) -> Result<(String, String), NativeError> {
        let module = self.locate_required(importer, path)?;
        let text = self.read(&module)?;
        Ok((module.name, text))
    }

    fn locate_required(&self, importer: &str, path: &str) -> Result<ModuleSource, NativeError> {
        let error = match self.locate(Some(importer), path.strip_suffix(".js").unwrap_or(path)) {
            Err(error) if is_missing(&error) && !path.is_empty() => error,
            result => return result,
        };

        // A directory resolves to its `index`. If that is missing too, the error names the path as it was written.
        let index = self.locate(Some(importer), &format!("{}/index", path.trim_end_matches('/')));
        index.map_err(|of_index| if is_missing(&of_index) { error } else { of_index })
    }
}

fn is_missing(error: &NativeError) -> bool {
    matches!(error.kind(), "import.not_found" | "import.not_needed")
}
