//! `lsp`: the language server.

use std::io::{BufReader, stdin, stdout};
use std::path::Path;
use std::sync::Arc;

use agencysh_lint::Diagnostic;
use agencysh_lsp::ScriptChecker;
use agencysh_runtime::library::Catalogue;

use crate::console::{CommandResult, ExitCode, GlobalOptions};
use crate::host::ScriptError;
use crate::host::kinds;
use crate::parts::CATALOGUE;
use crate::parts::testing::commands::project_hosts::ProjectHosts;

/// Serves an editor until it exits.
pub(crate) fn run(options: &GlobalOptions) -> CommandResult {
    let host = Arc::new(EditorHost(ProjectHosts::new(options.offline_builder()?)));
    Ok(if agencysh_lsp::serve(host, BufReader::new(stdin()), stdout()) {
        ExitCode::OK
    } else {
        ExitCode::FAILED
    })
}

/// Checks each open file with the settings of its project. Invalid settings are reported at the start of the file.
struct EditorHost(ProjectHosts);

impl ScriptChecker for EditorHost {
    fn catalogue(&self) -> &'static Catalogue {
        &CATALOGUE
    }

    fn check(&self, path: &Path, text: &str) -> Vec<Diagnostic> {
        match self.0.host_for(path) {
            Ok(host) => host.diagnostics(path, text).unwrap_or_default(),
            Err(problem) => {
                let error = ScriptError::new(kinds::USAGE_PROJECT, problem.to_string());
                vec![Diagnostic {
                    error,
                    range: 0..0,
                    fix: None,
                }]
            }
        }
    }

    fn module(&self, importer: &Path, path: &str) -> Option<(String, String)> {
        self.0.host_for(importer).ok()?.module_text(importer, path)
    }
}
