//! Loads modules for `js::require`, with arangosh's lookup. Unlike imports, they may form cycles.

use std::sync::Arc;

use agencysh_store::ErrorCode;
use rhai::NativeCallContext;

use super::javascript::{caller_of, read_permitted};
use super::{ModuleSource, Resolver};
use crate::link::File;
use crate::script::abort;
use crate::script::lookup::{
    Found, INSTALLATION_ADVICE, Inclusion, ShellModule, comes_with_arangosh, has_extension, is_file_path,
};
use crate::source::stdlib;
use crate::source::translation::Form;
use crate::{EngineResult, NativeError, lock};

/// Precedes a name for [`require`] that means ArangoDB's file, although we have a module of that name.
pub const INSTALLED_PREFIX: &str = "installed:";

/// What [`require`] has found.
pub enum Required {
    /// A module in Rhai or JavaScript, which has run or is running.
    Module(Arc<File>),
    /// A name for `js::builtin`.
    Builtin(String),
    /// A file in JSON.
    Json {
        /// Its canonical path.
        path: String,
        /// Its contents.
        text: String,
    },
}

enum Location {
    Source(ModuleSource),
    Json(ModuleSource),
    Builtin(String),
}

/// Returns the module that the calling file requires as `path`, loading it unless it is already loaded or loading.
///
/// # Errors
/// Fails if the module is not found, cannot be read or throws, or if the engine does not belong to a host.
pub fn require(call: &NativeCallContext, path: &str) -> EngineResult<Required> {
    let position = call.call_position();
    let at_call = |error: NativeError| error.into_engine_error(position);
    let (resolver, caller) = caller_of(call)?;
    let location = resolver.locate_required(caller.name(), path);
    if location.as_ref().is_err_and(|error| error.kind() == "import.not_found") && comes_with_arangosh(path) {
        return Err(abort(
            call,
            "port.unsupported",
            &format!("the module {path} has no translation; {INSTALLATION_ADVICE}"),
        ));
    }

    let source = match location.map_err(at_call)? {
        Location::Source(source) => source,
        Location::Builtin(name) => return Ok(Required::Builtin(name)),
        Location::Json(source) => {
            let text = read_permitted(&source.path).map_err(at_call)?;
            return Ok(Required::Json { path: source.id, text });
        }
    };

    // The script is never loaded as a module, not even when only its functions are called, as in tests.
    if let Some(script) = resolver.linker.script()
        && source.text.is_none()
        && ModuleSource::file(script.name().into()).id == source.id
    {
        return Ok(Required::Module(script));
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
    file.map(Required::Module)
        .ok_or_else(|| at_call(NativeError::internal("import.cycle", "the module has not begun")))
}

impl Resolver {
    /// Returns the name and source text of the module that `importer` requires as `path`; `None` if it has no code.
    ///
    /// # Errors
    /// It is not found, or cannot be read.
    pub fn read_required(&self, importer: &str, path: &str) -> Result<Option<(String, String)>, NativeError> {
        let Location::Source(module) = self.locate_required(importer, path)? else {
            return Ok(None);
        };
        let text = self.read(&module, &Form::Module)?;
        Ok(Some((module.name, text)))
    }

    fn locate_required(&self, importer: &str, path: &str) -> Result<Location, NativeError> {
        if let Some(name) = path.strip_prefix(INSTALLED_PREFIX) {
            let file = self.with_lookup(importer, |lookup| lookup.installed(name));
            let file = file.ok_or_else(|| not_found(name))?;
            return self.permitted_source(&file).map(Location::Source);
        }

        // JavaScript must not get a module such as `options` from the standard library in place of its own.
        let is_ours = stdlib::module_name(path).starts_with("arangosh/") || self.search.host_modules.contains_key(path);
        let is_of_rhai = !self.sources.is_translated(importer) && ShellModule::named(path).is_none();
        if (is_ours || is_of_rhai)
            && let Some(module) = self.embedded_module(importer, path.strip_suffix(".js").unwrap_or(path))?
        {
            return Ok(Location::Source(module));
        }

        let found = self.find(importer, Inclusion::Require, path);
        match found.filter(|_| !path.is_empty()).ok_or_else(|| not_found(path))? {
            Found::Shell(ShellModule::Builtin(name)) => Ok(Location::Builtin(name)),
            Found::Shell(ShellModule::Library(path)) => {
                let name = format!("{}{path}", stdlib::SOURCE_PREFIX);
                self.locate(importer, &name).map(Location::Source)
            }
            Found::File(file) if has_extension(&file, "json") => self.permitted_source(&file).map(Location::Json),
            Found::File(file) => self.permitted_source(&file).map(Location::Source),
        }
    }
}

fn not_found(path: &str) -> NativeError {
    let reason = if is_file_path(path) {
        "there is no such file"
    } else if path.starts_with("@arangodb") {
        INSTALLATION_ADVICE
    } else {
        "add its directory to the module path"
    };
    let message = format!("module '{path}' not found: {reason}");
    NativeError::arango("import.not_found", ErrorCode::ModuleNotFound, message).with_context("module", path.to_owned())
}

/// Returns whether [`require`] can find ArangoDB's file for a module that is ours.
pub fn is_installed(call: &NativeCallContext, name: &str) -> bool {
    caller_of(call).is_ok_and(|(resolver, caller)| {
        resolver
            .with_lookup(caller.name(), |lookup| lookup.installed(name))
            .is_some()
    })
}
