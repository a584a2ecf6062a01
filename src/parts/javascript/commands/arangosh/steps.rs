//! Runs what a command line for arangosh names: its `--javascript.*` options, or JavaScript from stdin.

use std::path::{Path, PathBuf};

use agencysh_cluster::BackendKind;

use crate::console::args::options;
use crate::console::display::print_handles;
use crate::console::run::{self, STDIN, print_result, read_and_run, read_stdin, report_result};
use crate::console::{CommandResult, ExitCode, GlobalOptions, OutputFormat, code_or_report, output};
use crate::host::{Host, HostBuilder, ReplSession, RunResult, Script, ScriptKind, ScriptOutcome, Target};
use crate::parts::editor::commands::check;
use crate::parts::javascript::prompt::JavaScript;
use crate::parts::testing::commands::script_hosts::file_builder;

/// A script given by an option of arangosh.
#[derive(Debug, Clone, PartialEq, Eq)]
pub(super) enum ScriptAction {
    RunFile(PathBuf),
    RunCode(String),
    CheckFile(PathBuf),
    RunTests(String),
}

impl ScriptAction {
    pub(super) fn file(&self) -> Option<&Path> {
        match self {
            Self::RunFile(file) | Self::CheckFile(file) => Some(file),
            Self::RunCode(_) | Self::RunTests(_) => None,
        }
    }
}

/// The scripts of a command line, and what else they need of it.
pub(super) struct Steps {
    pub(super) actions: Vec<ScriptAction>,
    pub(super) arguments: Vec<String>,
    /// The patterns that select among the tests of `--javascript.unit-tests`.
    pub(super) test_filters: Vec<String>,
    /// Whether the program has arangosh's name.
    pub(super) is_arangosh: bool,
}

impl Steps {
    /// Runs scripts in order, until one fails. Test files run last and together, because they have one result.
    pub(super) fn run(&self, options: &GlobalOptions) -> ExitCode {
        let steps = &self.actions;
        let arguments = &self.arguments;

        if steps.iter().any(|step| matches!(step, ScriptAction::RunTests(_)))
            && let Err(refusal) = options.connection.refuse_variable_for_tests()
        {
            return code_or_report(options, Err(refusal));
        }
        pin_scripts(options, steps);

        let is_javascript = |step: &ScriptAction| match step {
            ScriptAction::RunFile(file) => options.is_javascript(file),
            other => matches!(other, ScriptAction::RunCode(_)),
        };
        if self.is_arangosh && steps.len() > 1 && steps.iter().all(is_javascript) {
            return code_or_report(options, self.run_together(options));
        }

        let mut hosts = ScriptHosts {
            earlier: Vec::new(),
            remaining: steps
                .iter()
                .filter(|step| !matches!(step, ScriptAction::CheckFile(_)))
                .count(),
            has_run: false,
        };
        let mut test_files = Vec::new();
        for step in steps {
            if output::failure().is_some() {
                break;
            }
            let result = match step {
                ScriptAction::RunFile(file) => self.run_file(options, &mut hosts, file),
                ScriptAction::RunCode(code) => self.run_javascript(options, &mut hosts, code),
                ScriptAction::CheckFile(file) => check::run(options, std::slice::from_ref(file)),
                ScriptAction::RunTests(file) => {
                    test_files.push(file.as_str());
                    continue;
                }
            };
            let code = hosts.code_or_report(options, result);
            if code != ExitCode::OK {
                return code;
            }
        }

        // All test files are one script.
        hosts.remaining = 1;
        let result = run_unit_tests(options, &mut hosts, &test_files, &self.test_filters, arguments);
        hosts.code_or_report(options, result)
    }

    /// Runs the file of `--javascript.execute`.
    fn run_file(&self, options: &GlobalOptions, hosts: &mut ScriptHosts, file: &Path) -> CommandResult {
        if file == Path::new("-") {
            let kind = run::kind_of_stdin(options);
            let result = hosts.run(options.script_builder()?, |host| {
                let run = |text: &str| host.run(Script::of_kind(kind, STDIN, text).arguments(&self.arguments));
                read_and_run(options, host, || read_stdin(kind), run)
            })?;
            return Ok(report_result(options, &result, |_| ExitCode::OK));
        }

        let run = |host: &Host| run::run_file_in(options, host, file, &self.arguments);
        let is_first = !hosts.has_run;
        let result = hosts.run(file_builder(options, file)?, run)?;
        Ok(if is_first {
            run::report_file_result(options, file, &result)
        } else {
            report_result(options, &result, |_| ExitCode::OK)
        })
    }

    /// Runs the code of `--javascript.execute-string`, whose value is the exit code.
    fn run_javascript(&self, options: &GlobalOptions, hosts: &mut ScriptHosts, code: &str) -> CommandResult {
        let result = hosts.run_code(options, code, &self.arguments)?;
        Ok(report_result(options, &result, |outcome| self.code_of_value(outcome)))
    }

    /// Runs JavaScript files and source strings in one global scope, until one of them fails or exits.
    fn run_together(&self, options: &GlobalOptions) -> CommandResult {
        let steps = &self.actions;
        let arguments = &self.arguments;
        let host = match steps.iter().find_map(ScriptAction::file) {
            Some(file) => options::build(file_builder(options, file)?)?,
            None => options.script_host()?,
        };
        for step in steps {
            if output::failure().is_some() {
                break;
            }
            let name = step.file().map_or("<eval>".into(), Path::to_string_lossy);
            let read = || match step {
                ScriptAction::RunCode(code) => Ok(code.clone()),
                _ => host.source_text(Path::new(&*name)),
            };
            let result = read_and_run(options, &host, read, |text| {
                let entry = agencysh_port::global_entry(&name, text);
                host.run(Script::of_kind(ScriptKind::Snippet, "<arangosh>", &entry).arguments(arguments))
            });

            let code = report_result(options, &result, |outcome| match step.file() {
                Some(_) => ExitCode::OK,
                None => self.code_of_value(outcome),
            });
            if code != ExitCode::OK || result.is_ok_and(|outcome| outcome.has_exited) {
                return Ok(code);
            }
        }
        Ok(ExitCode::OK)
    }

    /// Returns the code for the value of `--javascript.execute-string`. In arangosh, only a number can fail.
    fn code_of_value(&self, outcome: &ScriptOutcome) -> ExitCode {
        if !self.is_arangosh {
            return ExitCode::of_integer(outcome);
        }
        match agencysh_runtime::argument::as_float(&outcome.value) {
            Some(number) if number.trunc() != 0.0 => ExitCode::FAILED,
            _ => ExitCode::OK,
        }
    }
}

/// Gives each script a host of its own, which goes on with the servers and the connection of the previous one.
struct ScriptHosts {
    /// They own the servers that have been started.
    earlier: Vec<Host>,
    /// The number of scripts that have not run yet.
    remaining: usize,
    has_run: bool,
}

impl ScriptHosts {
    /// As [`code_or_report`]. The code for an invalid command line would say that nothing has run.
    fn code_or_report(&self, options: &GlobalOptions, result: CommandResult) -> ExitCode {
        let is_too_late = self.has_run && result.is_err();
        let code = code_or_report(options, result);
        if is_too_late { ExitCode::FAILED } else { code }
    }

    fn run(&mut self, mut builder: HostBuilder, run: impl FnOnce(&Host) -> RunResult) -> CommandResult<RunResult> {
        let previous = self.earlier.last();
        if let Some(previous) = previous {
            // A topology file may name another cluster by now.
            builder.target = match previous.context.target.clusters.current() {
                Ok(own) if own.backend().kind() != BackendKind::Attached => Target::Shared(own.clone()),
                _ => previous.builder.target.clone(),
            };
        }
        let host = options::build(builder.leak_data())?;
        if let Some(previous) = previous.map(|host| &host.context.target) {
            host.context.target.connections.resume(&previous.connections);
            host.context.target.clusters.inherit(&previous.clusters);
        }

        self.has_run = true;
        let result = run(&host);
        self.earlier.push(host);
        self.remaining -= 1;
        // The message of an error follows any output of the shutdown.
        if self.remaining == 0 || result.is_err() {
            while self.earlier.pop().is_some() {}
        }
        Ok(result)
    }

    fn run_code(&mut self, options: &GlobalOptions, code: &str, arguments: &[String]) -> CommandResult<RunResult> {
        self.run(options.script_builder()?, |host| {
            let run =
                |code: &str| host.run(Script::of_kind(ScriptKind::JavaScript, "<eval>", code).arguments(arguments));
            read_and_run(options, host, || Ok(code.to_owned()), run)
        })
    }
}

/// Pins the scripts, so that one cannot replace a later one with a link. Invalid permissions are ignored here, because
/// the first step reports them.
fn pin_scripts(options: &GlobalOptions, steps: &[ScriptAction]) {
    for step in steps {
        if let Some(file) = step.file()
            && let Ok(permissions) = options.permissions()
        {
            permissions.pin_script(file);
        }
    }
}

/// Runs JavaScript from stdin, and prints the value of its last statement.
pub(super) fn run_javascript_from_stdin(options: &GlobalOptions) -> CommandResult {
    let mut builder = options.script_builder()?.leak_data();
    builder.keeps_objects = matches!(options.format, OutputFormat::Text);
    let host = options::build(builder)?;

    let run = |text: &str| {
        host.run(Script::of_kind(
            ScriptKind::JavaScript,
            STDIN,
            without_exit_command(text),
        ))
    };
    let result = read_and_run(options, &host, || read_stdin(ScriptKind::JavaScript), run);
    // The objects in a value are valid only as long as the host.
    let mut session = ReplSession::new(host);
    let result = result.and_then(|outcome| print_handles(&mut session, &JavaScript, outcome));

    Ok(print_result(options, &result, |_| ExitCode::OK))
}

/// Removes a last line `exit` or `quit`, which is a command of arangosh and not JavaScript.
fn without_exit_command(text: &str) -> &str {
    let (code, last_line) = text.trim_end().rsplit_once('\n').unwrap_or(("", text));
    match last_line.trim().trim_end_matches(';') {
        "exit" | "quit" => code,
        _ => text,
    }
}

/// Runs the files of `--javascript.unit-tests`, if there are any.
fn run_unit_tests(
    options: &GlobalOptions,
    hosts: &mut ScriptHosts,
    files: &[&str],
    filters: &[String],
    arguments: &[String],
) -> CommandResult {
    if files.is_empty() {
        return Ok(ExitCode::OK);
    }

    let files = serde_json::json!(files);
    let filters = serde_json::json!(filters);
    let code = format!("require('arangosh/unit_tests').run({files}, {filters}).status ? 0 : 1");
    let result = hosts.run_code(options, &code, arguments)?;

    // Even `exit(0)` is a failure here, because it ends the run before the verdict of the tests is known.
    let has_exited = match &result {
        Ok(outcome) => outcome.has_exited,
        Err(error) => error.exit_code().is_some(),
    };
    if has_exited {
        output::eprintln("error: a test file has called exit; end it with \"return jsunity.done();\" instead");
        return Ok(ExitCode::FAILED);
    }
    Ok(report_result(options, &result, |outcome| {
        let code = ExitCode::of_integer(outcome);
        if code != ExitCode::OK {
            output::final_error::remember("a suite of --javascript.unit-tests has failed");
        }
        code
    }))
}
