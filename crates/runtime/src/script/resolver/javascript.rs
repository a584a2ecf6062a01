//! Translates JavaScript when its text becomes known, and runs the texts that are not modules.

use std::path::{Path, PathBuf};
use std::sync::Arc;

use agencysh_logging::LogLevel;
use agencysh_os::atomic_file::parent_folder;
use rhai::{EvalAltResult, NativeCallContext, Scope};

use super::{ModuleSource, Resolver};
use crate::link::{self, File, Role};
use crate::prelude::*;
use crate::script::lookup::{
    CheckedFiles, Files, Found, Importer, Inclusion, Lookup, Search, absolute_file, shortest_path,
};
use crate::source::translation::{Form, TranslatedScript};

/// Stands between a file and a number in the name of a text that the file evaluates, as in `main.js#eval7`.
const EVAL_SUFFIX: &str = "#eval";

/// Translates and runs a text, and returns its value. `name` stands for its file in errors and relative paths.
/// Without one, or if it is that of Rhai code, the text is named after the calling file.
/// `prepare` gets the linked text before it runs.
///
/// # Errors
/// The text is not JavaScript or throws, or the host has no translator.
pub fn execute(
    call: &Call,
    name: Option<&str>,
    text: &str,
    form: &Form,
    prepare: impl FnOnce(&File),
) -> EngineResult<Dynamic> {
    let (resolver, caller) = caller_of(call)?;
    let file = caller.name().split(EVAL_SUFFIX).next().unwrap_or_default();
    let after_caller = format!("{file}{EVAL_SUFFIX}{}", resolver.linker.next_number());
    let sources = &resolver.sources;
    let is_of_rhai =
        |name: &str| name.ends_with(".rhai") || sources.text(name).is_some() && !sources.is_translated(name);
    let name = name.filter(|name| !is_of_rhai(name)).unwrap_or(&after_caller);

    let script = resolver.translate(name, text, form);
    let script = script.map_err(|error| error.into_engine_error(call.call_position()))?;
    resolver.run_text(call, name, &script.text, prepare)
}

/// Runs a file in JavaScript or Rhai, as `internal.load` does, and returns its value.
///
/// # Errors
/// The file is not found, cannot be read, or throws.
pub fn load(call: &Call, path: &str) -> EngineResult<Dynamic> {
    let at_call = |error: NativeError| error.into_engine_error(call.call_position());
    let (resolver, caller) = caller_of(call)?;
    let Some(Found::File(file)) = resolver.find(caller.name(), Inclusion::Load, path) else {
        let message = format!("cannot load '{path}': there is no such file");
        return Err(at_call(NativeError::arango(
            "fs.not_found",
            ErrorCode::FileNotFound,
            message,
        )));
    };

    let source = resolver.permitted_source(&file).map_err(at_call)?;
    let text = resolver.read(&source, &Form::Script).map_err(at_call)?;
    resolver.run_text(call, &source.name, &text, |_| ())
}

/// Returns the resolver of the run, and the file in which a call is written.
pub(super) fn caller_of(call: &NativeCallContext) -> EngineResult<(Arc<Resolver>, Arc<File>)> {
    let found = Run::resolver_of(call).zip(link::calling_file(call));
    found.ok_or_else(|| Run::missing().into_engine_error(call.call_position()))
}

impl Resolver {
    /// Returns where JavaScript finds its modules.
    pub fn javascript_search(&self) -> Search {
        let working_dir = self.search.working_dir.as_deref().unwrap_or(Path::new("."));
        let folders = self.search.folders.iter();
        Search {
            module_path: folders.filter_map(|folder| folder.canonicalize().ok()).collect(),
            working_dir: working_dir.canonicalize().unwrap_or_else(|_| "/".into()),
        }
    }

    /// Calls `action` with the lookup of modules for the source called `name`.
    pub fn with_lookup<T>(&self, name: &str, action: impl FnOnce(&Lookup<'_>) -> T) -> T {
        let search = self.javascript_search();
        let script = self.context.invocation().script;
        // A name in angle brackets is not a file.
        let folder: PathBuf = if name.starts_with('<') {
            search.working_dir.clone()
        } else {
            parent_folder(&absolute_file(Path::new(name))).to_owned()
        };

        let file = name.split(EVAL_SUFFIX).next().unwrap_or_default();
        action(&Lookup {
            search: &search,
            files: &CheckedFiles(|file: &Path| self.check_readable(file, script.as_deref())),
            folder: &folder,
            importer: Importer {
                is_rhai: !self.sources.is_translated(name),
                is_module: self.linker.module(file).is_some(),
            },
        })
    }

    /// Looks up a name for the source called `importer`. The hook learns of the result, and of the files that would
    /// be found in its place if they existed.
    pub(super) fn find(&self, importer: &str, inclusion: Inclusion, name: &str) -> Option<Found> {
        self.with_lookup(importer, |lookup| {
            let found = lookup.find(inclusion, name);
            let file = match &found {
                Some(Found::File(file)) => Some(file),
                Some(Found::Shell(_)) => return found,
                None => None,
            };

            if let Some(hook) = &self.search.on_import {
                let candidates = lookup.candidates(inclusion, name);
                let preferred = candidates.iter().take_while(|candidate| Some(*candidate) != file);
                for watched in preferred.chain(file) {
                    hook(Path::new(importer), &shortest_path(watched));
                }
            }
            found
        })
    }

    /// Translates a file that the caller has found to be permitted.
    ///
    /// # Errors
    /// The file cannot be read; those of [`Self::translate`].
    pub fn translate_file(&self, file: &Path, form: &Form) -> Result<Arc<TranslatedScript>> {
        self.translate(&file.to_string_lossy(), &read_permitted(file)?, form)
    }

    /// Translates the text that errors call `name`. An unchanged module or loaded file is translated only once.
    ///
    /// # Errors
    /// The text is not JavaScript, or the host has no translator.
    pub fn translate(&self, name: &str, text: &str, form: &Form) -> Result<Arc<TranslatedScript>> {
        // When a script is run again, a module that was missing may have been added.
        let known = self
            .sources
            .translation(name)
            .filter(|_| !matches!(form, Form::Main | Form::Entry));
        if let Some(known) = known.filter(|known| known.form == *form && known.source == text) {
            return Ok(known);
        }

        let Some(translator) = self.search.translator else {
            let message = format!(
                "cannot run '{name}': agencysh was built without JavaScript; enable its Cargo feature `javascript`"
            );
            return Err(NativeError::plain("port.not_translated", message));
        };
        crate::log::log(
            &self.context,
            LogLevel::Debug,
            "v8",
            &format!("translating {name}").into(),
        )?;
        let script = Arc::new(self.with_lookup(name, |lookup| {
            translator(name, text, form, lookup, &self.context.control)
        })?);
        self.sources.add_translation(name, Arc::clone(&script));
        Ok(script)
    }

    /// Checks that the run may read a file that has been found.
    pub(super) fn permitted_source(&self, file: &Path) -> Result<ModuleSource> {
        self.check_readable(file, self.context.invocation().script.as_deref())?;
        Ok(ModuleSource::file(shortest_path(file)))
    }

    fn run_text(&self, call: &Call, name: &str, text: &str, prepare: impl FnOnce(&File)) -> EngineResult<Dynamic> {
        self.compile(call.engine(), &Scope::new(), (name, text), Role::Text)
            .map_err(Into::into)
            .and_then(|text| self.linker.run_text(call, &text.ast, prepare))
            .map_err(|error| EvalAltResult::ErrorInModule(name.to_owned(), error, call.call_position()).into())
    }
}

/// Reads JavaScript or JSON from a file that has been checked.
pub(super) fn read_permitted(file: &Path) -> Result<String> {
    CheckedFiles(|_: &Path| Ok(())).read(file).map_err(|reason| {
        let message = format!("cannot read '{}': {reason}", file.display());
        NativeError::plain("port.not_translated", message)
    })
}
