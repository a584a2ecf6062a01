//! Connects the linter to a host: checks of files, and of a script before it runs.

use std::collections::HashSet;
use std::path::{Path, PathBuf};
use std::sync::{Arc, Mutex};

use agencysh_lint::{BREAKPOINT_KIND, Diagnostic, Linter};
use agencysh_os::lock;
use agencysh_runtime::script::strip_bom_and_shebang;
use agencysh_syntax::tokens::tokenize;
use rhai::Scope;

use crate::host::contributions::Checker;
use crate::host::{Host, HostBuilder, HostError, ScriptError, ScriptKind, WarningSink};

/// Returns whether a script may catch errors, judging only by its tokens.
fn catches_errors(text: &str) -> bool {
    tokenize(text)
        .iter()
        .any(|token| matches!(token.text(text), "try" | "throws"))
}

fn not_started(mut error: ScriptError) -> ScriptError {
    error.message.push_str("; the script was not started");
    error.prevented_start = true;
    error
}

/// The linter, as the checker of all hosts.
pub(in crate::parts) struct Lint;

impl Checker for Lint {
    fn check_before_run(&self, host: &Host, kind: ScriptKind, name: &str, text: &str) -> Result<(), HostError> {
        if kind == ScriptKind::Snippet {
            host.refuse_lost_update_in(vec![(name.to_owned(), text.to_owned())])?;
        } else {
            self.report_warnings(host, name, text)?;
        }
        if !matches!(kind, ScriptKind::Text | ScriptKind::Snippet) {
            host.refuse_certain_error(name, text)?;
        }
        Ok(())
    }

    fn report_warnings(&self, host: &Host, name: &str, text: &str) -> Result<(), HostError> {
        host.refuse_lost_update(name, text)?;
        let Some(sink) = &host.builder.warnings else {
            return Ok(());
        };

        let warnings = host.warnings(name, text, |name, text| sink.mark_reported(name, text))?;
        host.send_warnings(warnings);
        Ok(())
    }

    fn report_imported_warnings(&self, host: &Host, name: &str, text: &str) -> Result<(), HostError> {
        for (name, text) in host.linter().imported_files(name, text) {
            self.report_warnings(host, &name, &text)?;
        }
        Ok(())
    }

    fn report_entry_warnings(
        &self,
        host: &Host,
        name: &str,
        text: &str,
        scope: Arc<Mutex<Scope<'static>>>,
        declarations: String,
    ) -> Result<(), HostError> {
        let name = name.to_owned();
        let text = text.to_owned();
        let warnings = host.run_on_script_stack(move |interpreter| {
            Linter::new(interpreter).entry_warnings(&name, &text, &lock(&scope), &declarations)
        })?;

        let (warnings, errors): (Vec<_>, Vec<_>) = warnings.into_iter().partition(ScriptError::is_warning);
        host.send_warnings(warnings);
        errors
            .into_iter()
            .next()
            .map_or(Ok(()), |error| Err(not_started(error).into()))
    }

    fn has_function(&self, host: &Host, name: &str) -> bool {
        host.linter().has_function(name)
    }
}

impl HostBuilder {
    /// Called with the warnings for each script that is run and for the files that it imports, as [`Host::check_file`]
    /// returns them. Each source text is reported only once.
    pub fn warnings(mut self, sink: impl Fn(&HostError) + Send + Sync + 'static) -> Self {
        self.warnings = Some(WarningSink::new(sink));
        self
    }
}

impl Host {
    /// Compiles a script file and the files that it imports, and returns all errors that are found without running it:
    /// syntax, unknown variables, modules, functions and options.
    ///
    /// # Errors
    /// The file cannot be read.
    pub fn check_file(&self, path: impl AsRef<Path>) -> Result<Vec<HostError>, HostError> {
        let findings = self.check_new_files(path.as_ref(), &mut HashSet::new())?;
        Ok(findings.into_iter().map(HostError::from).collect())
    }

    /// As [`Self::check_file`], but skips the files in `checked`, and adds each newly checked file to that set.
    pub(crate) fn check_new_files(
        &self,
        path: &Path,
        checked: &mut HashSet<PathBuf>,
    ) -> Result<Vec<ScriptError>, HostError> {
        let canonical = |path: &Path| path.canonicalize().unwrap_or_else(|_| path.to_owned());
        let text = self.script_text(path)?;
        if !checked.insert(canonical(path)) {
            return Ok(Vec::new());
        }

        self.follow_link(path);
        let mut findings = self.check_script(path, &text)?;
        for (name, text) in self.linter().imported_files(&path.to_string_lossy(), &text) {
            if !checked.insert(canonical(Path::new(&name))) {
                continue;
            }
            for finding in self.check_script(Path::new(&name), &text)? {
                // The first syntax error of a module is also reported as an error of the importing script.
                let is_known = findings
                    .iter()
                    .any(|known| known.location == finding.location && known.message == finding.message);
                if !is_known {
                    findings.push(finding);
                }
            }
        }

        Ok(findings)
    }

    /// Checks one text, without the files that it imports. Places of JavaScript without a translation come first.
    fn check_script(&self, path: &Path, text: &str) -> Result<Vec<ScriptError>, HostError> {
        let diagnostics = self.diagnostics(path, &strip_bom_and_shebang(text.to_owned()))?;
        let sources = &self.interpreter.sources;
        let translation = sources.translation(&path.to_string_lossy());

        // Warnings are advice for authors of Rhai, except the one about `debugger`.
        let is_translated = translation.is_some();
        let errors = diagnostics.into_iter().map(|diagnostic| diagnostic.error);
        let errors = errors.filter(|error| !is_translated || !error.is_warning() || error.kind == BREAKPOINT_KIND);

        let mut findings = translation.map(|script| script.findings().to_vec()).unwrap_or_default();
        findings.extend(errors.map(|error| sources.with_original_locations(error)));
        Ok(findings)
    }

    /// As [`Self::check_script`], with ranges and fixes, for source code without byte order mark and shebang.
    pub(crate) fn diagnostics(&self, path: &Path, text: &str) -> Result<Vec<Diagnostic>, HostError> {
        let _running = self.lock_run()?;
        self.start_run(Some(path), self.timeout);

        let name = path.to_string_lossy().into_owned();
        let text = text.to_owned();
        self.run_on_script_stack(move |interpreter| Linter::new(interpreter).check(&name, &text))
    }

    pub(crate) fn linter(&self) -> Linter<'_> {
        Linter::new(&self.interpreter)
    }

    /// Fails if the run would stop halfway for a reason that is known now.
    fn refuse_certain_error(&self, name: &str, text: &str) -> Result<(), HostError> {
        let sources = &self.interpreter.sources;
        if sources
            .translation(name)
            .is_some_and(|script| script.findings().is_empty())
        {
            return Ok(());
        }

        let name = name.to_owned();
        let text = text.to_owned();
        let error =
            self.run_on_script_stack(move |interpreter| Linter::new(interpreter).certain_error(&name, &text))?;
        error.map_or(Ok(()), |error| {
            Err(sources.with_original_locations(not_started(error)).into())
        })
    }

    /// Fails if a script, or a file that it imports, has an update of the agency that would destroy its value.
    pub(crate) fn refuse_lost_update(&self, name: &str, text: &str) -> Result<(), HostError> {
        let mut files = vec![(name.to_owned(), text.to_owned())];
        if !self.interpreter.sources.is_translated(name) {
            files.extend(self.linter().imported_files(name, text));
        }
        self.refuse_lost_update_in(files)
    }

    fn refuse_lost_update_in(&self, mut files: Vec<(String, String)>) -> Result<(), HostError> {
        files.retain(|(name, _)| !self.interpreter.sources.is_translated(name));
        let error = self.run_on_script_stack(move |interpreter| {
            let linter = Linter::new(interpreter);
            files.iter().find_map(|(name, text)| linter.lost_update(name, text))
        })?;
        error.map_or(Ok(()), |error| Err(not_started(error).into()))
    }

    fn send_warnings(&self, warnings: Vec<ScriptError>) {
        let Some(sink) = &self.builder.warnings else { return };
        // A breakpoint is intended in a run that may pause at it.
        for warning in warnings.into_iter().filter(|warning| warning.kind != BREAKPOINT_KIND) {
            (sink.report)(&warning.into());
        }
    }

    /// Returns the warnings for a script and its imports. `wanted` selects files by their name and source code.
    pub(crate) fn warnings(
        &self,
        name: &str,
        text: &str,
        wanted: impl Fn(&str, &str) -> bool,
    ) -> Result<Vec<ScriptError>, HostError> {
        // Following the modules of JavaScript would translate those that the run never loads.
        if self.interpreter.sources.is_translated(name) {
            return Ok(Vec::new());
        }

        let mut files = vec![(name.to_owned(), text.to_owned())];
        files.extend(self.linter().imported_files(name, text));
        let has_try_block = files.iter().any(|(_, text)| catches_errors(text));

        files.retain(|(name, text)| !self.interpreter.sources.is_translated(name) && wanted(name, text));
        self.run_on_script_stack(move |interpreter| {
            let linter = Linter::new(interpreter);
            files
                .iter()
                .flat_map(|(name, text)| linter.warnings(name, text, has_try_block))
                .collect()
        })
    }
}
