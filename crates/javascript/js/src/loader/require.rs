//! Loads modules for `js::require`, with arangosh's lookup. Unlike imports, they may form cycles.

use std::sync::Arc;

use agencysh_runtime::library;
use agencysh_runtime::link::File;
use agencysh_runtime::prelude::*;
use agencysh_runtime::script::abort;
use agencysh_runtime::script::paths::{has_extension, is_file_path};
use agencysh_runtime::script::resolver::{ModuleSource, Resolver};

use super::kind::check_forwarder;
use super::lookup::{
    Inclusion, MANAGER_MODULES, ResolvedModule, ShellModule, comes_with_arangosh, installation_advice,
};
use super::{FoundModules, caller_of, find, read_permitted, with_lookup, without_eval_suffix};
use crate::kinds;

/// Precedes a name for [`require`] that means ArangoDB's file, although agencysh has a module of that name.
pub const INSTALLED_PREFIX: &str = "installed:";

/// The result of [`require`].
pub enum RequiredModule {
    /// A module in Rhai or JavaScript, which has run or is running.
    Module(Arc<File>),
    /// A name for `js::builtin`.
    Builtin(String),
    /// The functions that the embedding program has added under the required name.
    Native(Arc<rhai::Module>),
    /// A file in JSON.
    Json {
        /// Its canonical path.
        path: String,
        /// Its contents.
        text: String,
    },
}

/// A module that has been found and may be read, but has not been loaded.
enum ModuleLocation {
    Source(ModuleSource),
    Json(ModuleSource),
    Builtin(String),
    Native(Arc<rhai::Module>),
}

/// Returns the module that the calling file requires as `path`, loading it unless it is already loaded or loading.
///
/// # Errors
/// Fails if the module is not found, cannot be read or throws, or if the engine does not belong to a host.
pub fn require(call: &Call, path: &str) -> EngineResult<RequiredModule> {
    let position = call.call_position();
    let at_call = |error: NativeError| error.into_engine_error(position);
    let (resolver, caller) = caller_of(call)?;
    let location = locate(&resolver, caller, path);
    // In arangosh this `require` would succeed, so a `catch` must not hide that agencysh lacks the module.
    if location
        .as_ref()
        .is_err_and(|error| error.kind() == kinds::IMPORT_NOT_FOUND)
        && comes_with_arangosh(path)
    {
        let advice = installation_advice(path, resolver.context.has_startup_directory);
        return Err(abort(
            call,
            kinds::PORT_UNSUPPORTED,
            &format!("the module {path} has no translation; {advice}"),
        ));
    }

    // Nor must it hide that the code of a module has been lost.
    if let Err(error) = &location
        && error.kind() == kinds::SCRIPT_MISSING_PORT
    {
        return Err(abort(call, error.kind(), error.message()));
    }

    let importer = without_eval_suffix(caller);
    match location.map_err(at_call)? {
        ModuleLocation::Source(source) => resolver.linked_file(call, importer, source).map(RequiredModule::Module),
        ModuleLocation::Builtin(name) => Ok(RequiredModule::Builtin(name)),
        ModuleLocation::Native(module) => Ok(RequiredModule::Native(module)),
        ModuleLocation::Json(source) => {
            resolver.record_use(importer, &source);
            let text = read_json(&resolver, &source).map_err(at_call)?;
            Ok(RequiredModule::Json { path: source.id, text })
        }
    }
}

/// Returns the text that a JSON file had when the run first required it.
fn read_json(resolver: &Resolver, source: &ModuleSource) -> Result<String> {
    let found = FoundModules::of(resolver);
    if let Some(text) = lock(&found.json).get(&source.id) {
        return Ok(text.clone());
    }

    let text = read_permitted(&source.path)?;
    lock(&found.json).insert(source.id.clone(), text.clone());
    Ok(text)
}

/// The name of a module and its source text, as `Resolver::read_module` returns them for an import.
type NameAndText = (String, String);

/// Returns the name and source text of the module that `importer` requires as `path`; `None` if it has no code.
///
/// # Errors
/// It is not found, or cannot be read.
pub fn read_required(resolver: &Resolver, importer: &str, path: &str) -> Result<Option<NameAndText>, NativeError> {
    let ModuleLocation::Source(module) = locate(resolver, importer, path)? else {
        return Ok(None);
    };
    let text = resolver.read(&module)?;
    Ok(Some((module.name, text)))
}

/// Finds the module that the source called `importer` requires as `path`, and checks the permission to read it.
///
/// A path with `INSTALLED_PREFIX` can only mean ArangoDB's file. For any other, the modules of the standard library
/// and of the host come first, and arangosh's lookup second.
fn locate(resolver: &Resolver, importer: &str, path: &str) -> Result<ModuleLocation, NativeError> {
    if let Some(name) = path.strip_prefix(INSTALLED_PREFIX) {
        let file = with_lookup(resolver, importer, |lookup| lookup.installed(name));
        let file = file.ok_or_else(|| not_found(resolver, name))?;
        return resolver.permitted_source(&file).map(ModuleLocation::Source);
    }

    if may_require_embedded(resolver, importer, path)
        && let Some(module) = resolver.embedded_module(importer, path.strip_suffix(".js").unwrap_or(path))?
    {
        return Ok(ModuleLocation::Source(module));
    }

    let found = find(resolver, importer, Inclusion::Require, path);
    // An empty path names no module, although the search may have found the `index` of a directory for it.
    if path.is_empty() {
        return Err(not_found(resolver, path));
    }
    match found.ok_or_else(|| not_found(resolver, path))? {
        ResolvedModule::Shell(ShellModule::Builtin(name)) => Ok(ModuleLocation::Builtin(name)),
        ResolvedModule::Shell(ShellModule::Library(path)) => {
            let name = format!("{}{path}", library::SOURCE_PREFIX);
            resolver.locate(importer, &name).map(ModuleLocation::Source)
        }
        ResolvedModule::Host => {
            let module = resolver.search.native_modules.get(path).cloned();
            module
                .map(ModuleLocation::Native)
                .ok_or_else(|| not_found(resolver, path))
        }
        ResolvedModule::File(file) if has_extension(&file, "json") => {
            resolver.permitted_source(&file).map(ModuleLocation::Json)
        }
        ResolvedModule::File(file) => {
            let source = resolver.permitted_source(&file)?;
            // The lookup has replaced a forwarder by its port, unless that is missing.
            if !has_extension(&file, "rhai") && !resolver.is_loaded(&source) {
                check_forwarder(&source.path, &read_permitted(&source.path).unwrap_or_default())?;
            }
            Ok(ModuleLocation::Source(source))
        }
    }
}

/// Returns whether `importer` may get a module of the standard library or of the host for `path`.
///
/// Every script may require the modules of the host and those below `arangosh/`. The rest of the standard library is
/// only for scripts written in Rhai, since JavaScript must not get a module such as `options` in place of its own.
/// Even in Rhai, the name of a `ShellModule` keeps the meaning that it has in arangosh. The manager is left to the
/// lookup as well, so that a port gets the same module as its source.
fn may_require_embedded(resolver: &Resolver, importer: &str, path: &str) -> bool {
    if library::module_name(path).starts_with("arangosh/") || resolver.search.host_modules.contains_key(path) {
        return true;
    }
    let is_written_in_rhai = !resolver.sources.is_translated(importer);
    is_written_in_rhai && ShellModule::named(path).is_none() && !MANAGER_MODULES.contains(&path)
}

fn not_found(resolver: &Resolver, path: &str) -> NativeError {
    let reason = if is_file_path(path) {
        "there is no such file"
    } else if path.starts_with("@arangodb") {
        installation_advice(path, resolver.context.has_startup_directory)
    } else {
        "add its directory to the module path"
    };
    let message = format!("module '{path}' not found: {reason}");
    NativeError::arango(kinds::IMPORT_NOT_FOUND, ErrorCode::ModuleNotFound, message)
        .with_context("module", path.to_owned())
}

/// Returns whether [`require`] can find ArangoDB's file for a module that agencysh also provides.
pub fn is_installed(call: &Call, name: &str) -> bool {
    caller_of(call)
        .is_ok_and(|(resolver, caller)| with_lookup(&resolver, caller, |lookup| lookup.installed(name)).is_some())
}
