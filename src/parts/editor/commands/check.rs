//! `check`: finds errors in scripts and in the files that they import, without running them.

use std::collections::HashSet;
use std::path::{Path, PathBuf};

use agencysh_natives::from_json;
use agencysh_runtime::script::paths::is_javascript;
use agencysh_runtime::script::walk::LinkedFolders;

use crate::console::output::option_hints;
use crate::console::script_files::files_below;
use crate::console::{CommandResult, ExitCode, GlobalOptions, OutputFormat, UsageError};
use crate::host::ScriptError;
use crate::parts::testing::commands::project_hosts::ProjectHosts;
use crate::parts::testing::find_tests;

/// Reports the findings in all files and directories. `--format` prints the findings of readable files as data.
pub(crate) fn run(options: &GlobalOptions, paths: &[PathBuf]) -> CommandResult {
    let files = files_to_check(options, paths)?;
    let hosts = ProjectHosts::new(options.target_builder()?);
    let reporter = options.reporter();
    let mut code = ExitCode::OK;
    let mut rows = Vec::new();

    // Files may import the same modules.
    let mut checked = HashSet::new();
    let mut reported = HashSet::new();
    for file in &files {
        let findings = match hosts.host_for(file)?.check_new_files(file, &mut checked) {
            Ok(findings) => findings,
            Err(error) => {
                reporter.host_error(&error);
                code = ExitCode::of_error(&error);
                continue;
            }
        };

        for finding in &findings {
            if !reported.insert(reporter.render(finding)) {
                continue;
            }
            match options.format {
                OutputFormat::Text => reporter.script_error(finding),
                _ => rows.push(finding_json(finding)),
            }
            if fails_check(options, finding) {
                code = ExitCode::FAILED;
            }
        }
    }

    if options.format != OutputFormat::Text {
        options.print(&from_json(rows.into()));
    }
    Ok(code)
}

/// Returns whether a finding makes the command fail. All findings do, except warnings about JavaScript.
fn fails_check(options: &GlobalOptions, finding: &ScriptError) -> bool {
    match &finding.location {
        Some(location) if finding.is_warning() => !options.is_javascript(Path::new(&location.source)),
        _ => true,
    }
}

/// The named files, plus the scripts and JavaScript suites below the named directories or the working directory.
fn files_to_check(options: &GlobalOptions, paths: &[PathBuf]) -> CommandResult<Vec<PathBuf>> {
    let working_directory = [PathBuf::from(".")];
    let paths = if paths.is_empty() { &working_directory } else { paths };

    let mut files = Vec::new();
    for path in paths {
        if !path.is_dir() {
            files.push(path.clone());
            continue;
        }

        let name = path.display();
        let mut scripts = files_below(path, "rhai", LinkedFolders::Follow)
            .map_err(|error| UsageError::Other(format!("cannot read '{name}': {error}")))?;
        // Definition files for editors are not scripts.
        scripts.retain(|file| !file.to_string_lossy().ends_with(".d.rhai"));
        let suites = find_tests(std::slice::from_ref(path), &options.offline_builder()?).map_err(UsageError::of)?;
        scripts.extend(suites.files.into_iter().filter(|suite| is_javascript(suite)));
        if scripts.is_empty() {
            return Err(UsageError::Other(format!(
                "there are no scripts in '{name}'; name files, or a directory with files *.rhai"
            )));
        }

        files.extend(
            scripts
                .iter()
                .map(|file| file.strip_prefix(".").unwrap_or(file).to_owned()),
        );
    }

    options.permissions()?.pin_found_scripts(paths, &files);
    Ok(files)
}

fn finding_json(finding: &ScriptError) -> serde_json::Value {
    let location = finding.location.as_ref();
    serde_json::json!({
        "severity": if finding.is_warning() { "warning" } else { "error" },
        "file": location.map(|location| &location.source),
        "line": location.map(|location| location.line),
        "column": location.and_then(|location| location.column),
        "kind": finding.kind,
        "message": finding.message,
        "hint": option_hints::full_hint(finding),
    })
}
