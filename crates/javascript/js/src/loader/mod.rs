//! Finds JavaScript, translates it on demand, and runs it.
//!
//! * this file: calls the translator, and runs code that is not a module
//! * [`globals`]: the global object, and `executeScript`, `load` and `eval`
//! * [`modules`]: modules as CommonJS objects
//! * `arangosh_module`: the conventions of the modules in `arangosh/`
//! * `counterparts`: completes our version of a module from ArangoDB's, and the reverse
//! * `native_module`: the functions that the embedding program has added
//! * `require`, [`lookup`]: load modules, and search for their files
//! * `cache`: the modules that a run has found
//! * [`translation`]: a translated script, with its mapping back to the JavaScript
//! * [`own_manager`]: a team's own `agency.js`
//! * `port_header`: whether a ported file or its source has changed
//! * [`kind`]: whether a file is a suite, a spec, a module or a forwarder; [`tokens`], `timing`: how that is read
//! * [`frameworks`]: the use of jsunity and mocha in Rhai
//! * [`stub`]: a file whose translation must not overwrite its port
//! * [`specs`]: the globals of mocha
//! * `replacements`: members of modules that a script has replaced; `bound_globals`: the same for global names

pub(crate) mod arangosh_module;
pub(crate) mod bound_globals;
mod cache;
mod counterparts;
pub mod frameworks;
pub mod globals;
pub mod kind;
pub mod lookup;
pub mod modules;
pub(crate) mod native_module;
pub mod own_manager;
mod port_header;
pub(crate) mod replacements;
mod require;
pub mod specs;
pub mod stub;
mod timing;
pub mod tokens;
pub mod translation;

use std::path::Path;
use std::sync::{Arc, OnceLock};

use agencysh_logging::LogLevel;
use agencysh_runtime::language::missing_translator;
use agencysh_runtime::link::{self, File};
use agencysh_runtime::log::log;
use agencysh_runtime::prelude::*;
use agencysh_runtime::script::paths::has_extension;
use agencysh_runtime::script::resolver::Resolver;

use lookup::{CheckedFiles, Importer, Inclusion, Lookup, ResolvedModule, SourceFiles};
use translation::{Form, TranslatedScript};

use crate::kinds;

pub use cache::FoundModules;
pub use port_header::PortHeader;
pub(crate) use require::{INSTALLED_PREFIX, RequiredModule, is_installed, read_required, require};

/// Translates a script, given its name and its source. It reads no other code, but checks which modules exist.
pub type Translator = fn(&str, &str, &Form, &Lookup<'_>, &Run) -> Result<TranslatedScript>;

#[derive(Default)]
struct HostTranslator(OnceLock<Translator>);

/// Lets a host run JavaScript. The translator comes from outside, because its crate depends on this one.
pub fn set_translator(run: &Run, translator: Translator) {
    run.extension::<HostTranslator>().0.get_or_init(|| translator);
}

/// Separates the file name from a serial number in the name of evaluated code, as in `main.js#eval7`.
const EVAL_SUFFIX: &str = "#eval";

/// Translates and runs source code, and returns its value.
///
/// `name` is used as its file name in errors and for relative paths. If it is missing or names Rhai code, the code is
/// named after the calling file. `prepare` is called with the linked file before that runs.
///
/// # Errors
/// The text is not JavaScript or throws, or the host has no translator.
pub(crate) fn execute(
    call: &Call,
    name: Option<&str>,
    text: &str,
    form: &Form,
    prepare: impl FnOnce(&File),
) -> EngineResult<Dynamic> {
    let (resolver, caller) = caller_of(call)?;
    let file = without_eval_suffix(caller);
    let generated_name = format!("{file}{EVAL_SUFFIX}{}", resolver.linker.next_number());
    let sources = &resolver.sources;
    let is_of_rhai =
        |name: &str| name.ends_with(".rhai") || (sources.text(name).is_some() && !sources.is_translated(name));
    let name = name.filter(|name| !is_of_rhai(name)).unwrap_or(&generated_name);

    let script = translate(&resolver, name, text, form);
    let script = script.map_err(|error| error.into_engine_error(call.call_position()))?;
    resolver.run_text(call, name, &script, prepare)
}

/// Runs a file in JavaScript or Rhai, as `internal.load` does, and returns its value.
///
/// # Errors
/// The file is not found, cannot be read, or throws.
pub(crate) fn load(call: &Call, path: &str) -> EngineResult<Dynamic> {
    let at_call = |error: NativeError| error.into_engine_error(call.call_position());
    let (resolver, caller) = caller_of(call)?;
    let Some(ResolvedModule::File(file)) = find(&resolver, caller, Inclusion::Load, path) else {
        let message = format!("cannot load '{path}': there is no such file");
        return Err(at_call(NativeError::arango(
            kinds::FS_NOT_FOUND,
            ErrorCode::FileNotFound,
            message,
        )));
    };

    let source = resolver.permitted_source(&file).map_err(at_call)?;
    let text = if has_extension(&file, "rhai") {
        resolver.read(&source)
    } else {
        translate_file(&resolver, &source.path, &Form::Script)
    };
    let text = text.map_err(at_call)?;
    resolver.check_loaded_port(&source.path, &text)?;
    resolver.run_text(call, &source.name, &text, |_| ())
}

/// Returns the resolver of the run, and the name of the source in which a call is written. That has to be linked.
fn caller_of<'c>(call: &'c Call) -> EngineResult<(Arc<Resolver>, &'c str)> {
    let found = Run::resolver_of(call).zip(link::calling_file(call).and(call.call_source()));
    found.ok_or_else(|| Run::missing().into_engine_error(call.call_position()))
}

/// Calls `action` with the lookup of modules for the source called `name`.
pub fn with_lookup<T>(resolver: &Resolver, name: &str, action: impl FnOnce(&Lookup<'_>) -> T) -> T {
    let search = resolver.directories();
    let script = resolver.context.invocation().script;
    action(&Lookup {
        search: &search,
        files: &CheckedFiles(|file: &Path| resolver.check_readable(file, script.as_deref())),
        found: &FoundModules::of(resolver),
        folder: &resolver.directory_of(name),
        target_folder: resolver.target_directory_of(name).as_deref(),
        importer: Importer {
            is_rhai: !resolver.sources.is_translated(name),
            is_in_rhai_run: script.as_deref().is_some_and(|script| has_extension(script, "rhai")),
            is_module: is_module(resolver, name),
        },
    })
}

/// Returns whether the source called `name` runs as a module, or is code that a module evaluates.
fn is_module(resolver: &Resolver, name: &str) -> bool {
    resolver.linker.module(without_eval_suffix(name)).is_some()
}

/// Returns the file that a source belongs to: `main.js` for `main.js#eval7`, and for `main.js` itself.
fn without_eval_suffix(name: &str) -> &str {
    name.split_once(EVAL_SUFFIX).map_or(name, |(file, _)| file)
}

/// Returns whether the calling file lacks `module` and `exports`, which arangosh gives only to a required file.
pub(crate) fn lacks_module_variables(call: &Call) -> bool {
    caller_of(call).is_ok_and(|(resolver, caller)| resolver.context.is_arangosh && !is_module(&resolver, caller))
}

/// Looks up a name for the source called `importer`.
///
/// The result of a `require` is kept for the rest of the run. If the host observes imports, it is told which files
/// were candidates, unless the result is one of our modules.
fn find(resolver: &Resolver, importer: &str, inclusion: Inclusion, name: &str) -> Option<ResolvedModule> {
    with_lookup(resolver, importer, |lookup| {
        let found = lookup.find(inclusion, name);
        if let (Inclusion::Require, Some(found)) = (inclusion, &found) {
            lookup.remember(name, found);
        }

        let file = match &found {
            Some(ResolvedModule::File(file)) => Some(file),
            Some(ResolvedModule::Shell(_) | ResolvedModule::Host) => return found,
            None => None,
        };

        if resolver.search.on_import.is_some() {
            resolver.report_search(importer, &lookup.candidates(inclusion, name), file);
        }
        found
    })
}

/// Returns the Rhai code for a file that the run is permitted to read.
pub(crate) fn translate_file(resolver: &Resolver, file: &Path, form: &Form) -> Result<String> {
    let text = read_permitted(file)?;
    // A forwarder only gets here if its port is missing, or if it is checked or included.
    kind::check_forwarder(file, &text)?;
    translate(resolver, &file.to_string_lossy(), &text, form)
}

/// Translates the text that errors call `name`. An unchanged module or loaded file is translated only once.
pub(crate) fn translate(resolver: &Resolver, name: &str, text: &str, form: &Form) -> Result<String> {
    // The script of a run is always translated anew: a module that was missing last time may have been added.
    if !matches!(form, Form::Main | Form::Entry)
        && let Some(known) = resolver.sources.translation(name)
        && let Some(known) = TranslatedScript::of(&*known)
        && known.form == *form
        && known.source == text
    {
        return Ok(known.text.clone());
    }

    let run = &resolver.context;
    let Some(translator) = run.extension::<HostTranslator>().0.get().copied() else {
        return Err(missing_translator(name));
    };
    log(run, LogLevel::Debug, "v8", &format!("translating {name}").into())?;

    let script = with_lookup(resolver, name, |lookup| translator(name, text, form, lookup, run))?;
    let code = script.text.clone();
    resolver.sources.add_translation(name, Arc::new(script));
    Ok(code)
}

/// Reads JavaScript or JSON from a file that has been checked.
fn read_permitted(file: &Path) -> Result<String> {
    CheckedFiles(|_: &Path| Ok(())).read(file).map_err(|reason| {
        let message = format!("cannot read '{}': {reason}", file.display());
        NativeError::plain(kinds::PORT_NOT_TRANSLATED, message)
    })
}
