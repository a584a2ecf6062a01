//! Prepares a file to run as a script: follows a forwarder or a symbolic link, and refuses a test file.

use std::path::{Path, PathBuf};

use agencysh_natives::FinalSymlink;
use agencysh_runtime::script::file_kind::{FileKind, Uncertainty, classify_file, follow_forwarder};
use agencysh_runtime::script::paths::is_javascript;

use super::{Host, HostBuilder, HostError, Script, ScriptError};
use crate::host::kinds;

impl Host {
    /// Returns the script that runs for a file: the port if it is a forwarder, and otherwise the file itself.
    ///
    /// Fails if it is meant for the test runner, since that run would succeed without running any of its tests. A file
    /// that cannot be read is left to the run.
    pub(super) fn script_to_run(&self, script: Script) -> Result<Script, HostError> {
        let path = &script.name;
        let has_misleading_name = self.builder.reads_as_javascript(path) && !is_javascript(path);
        if has_misleading_name || self.context.check_script_path(path).is_err() {
            return Ok(script);
        }

        let (file, classification) =
            follow_forwarder(self.context.catalogue.language(), path).map_err(ScriptError::from)?;
        if classification.needs_runner {
            let message = format!("'{}' is a test file, and `run` does not run its tests", path.display());
            let mut error =
                ScriptError::new(kinds::RUN_TEST_FILE, message).with_hint("pass it to the test runner instead");
            error.prevented_start = true;
            return Err(error.into());
        }
        if file == *path {
            return Ok(script);
        }

        // Nobody has named the port, so it grants no access to the target of a link.
        let permissions = self.context.permissions();
        permissions.pin_found_scripts(std::slice::from_ref(path), std::slice::from_ref(&file));
        Ok(Script {
            name: file,
            text: None,
            ..script
        })
    }

    /// Lets a script that is about to be run or checked find the modules beside its target, if it is a link.
    pub(crate) fn follow_link(&self, script: &Path) {
        let target = self.builder.link_target(script);
        self.interpreter.resolver.set_link_target(script, target.as_deref());
    }
}

impl HostBuilder {
    /// Returns whether a script is JavaScript, by its name or because the command line says so.
    pub(crate) fn reads_as_javascript(&self, path: &Path) -> bool {
        is_javascript(path) || self.javascript_files.iter().any(|file| file == path)
    }

    /// If a Rhai script is a symbolic link, returns its target, beside which its modules and its project may be.
    ///
    /// Tests and JavaScript belong to the place of the link alone. So does a script whose target is beyond the reach
    /// of its file access.
    pub(crate) fn link_target(&self, script: &Path) -> Option<PathBuf> {
        if !script.is_symlink() || self.reads_as_javascript(script) {
            return None;
        }
        let target = script.canonicalize().ok()?;
        self.restrictions().permitted_path(&target, FinalSymlink::Follow).ok()?;

        let file = classify_file(self.contributions.catalogue.language(), script).ok()?;
        let is_script = matches!(
            file.kind,
            FileKind::Script | FileKind::Uncertain(Uncertainty::NoTestName)
        );
        if is_script && !file.needs_runner {
            Some(target)
        } else {
            None
        }
    }
}
