//! Runs a script file, or a script from stdin.
//!
//! Each entry point builds a host, reads the code, runs it, and turns the result into an exit code. They share
//! `read_and_run`, which handles Ctrl-C and `--debug`, and `report_result`. `eval`, `run --watch` and the scripts of a
//! front end are made of the same steps.
//!
//! Dropping a host stops its servers and the processes that its scripts have started. Where the result does not need
//! the host, it is dropped first, so that the error message follows any output of that shutdown.

use std::path::Path;

use agencysh_cluster::BackendKind;
use agencysh_model::words;
use agencysh_runtime::script::read_script_lossy_from;

use crate::console::args::options;
use crate::console::output::{self, final_error};
use crate::console::{CommandResult, ExitCode, GlobalOptions, interrupt, parent, used_seed};
use crate::host::kinds;
use crate::host::{Host, HostError, RunResult, Script, ScriptError, ScriptKind, ScriptOutcome, read_script_from};

pub(crate) const STDIN: &str = "<stdin>";

/// Runs a script file, or stdin for `-`.
pub(crate) fn run_file(options: &GlobalOptions, file: &Path, arguments: &[String]) -> CommandResult {
    if file == Path::new("-") {
        return run_stdin(options, arguments);
    }

    let host = options::build((options.program().file_builder)(options, file)?.leak_data())?;
    let result = run_file_in(options, &host, file, arguments);
    drop(host);

    Ok(report_file_result(options, file, &result))
}

/// Reads a script file, and runs it in a host.
pub(crate) fn run_file_in(options: &GlobalOptions, host: &Host, file: &Path, arguments: &[String]) -> RunResult {
    let run = |text: &str| host.run(Script::of_kind(ScriptKind::File, file, text).arguments(arguments));
    read_and_run(options, host, || read_file(host, file), run)
}

/// As [`report_result`], for a script file.
pub(crate) fn report_file_result(options: &GlobalOptions, file: &Path, result: &RunResult) -> ExitCode {
    match result {
        Err(error) if error.is_missing_script() => report_missing_script(options, file, error),
        Err(error) if error.kind() == kinds::RUN_TEST_FILE => reject_test_file(options, file, error),
        _ => report_result(options, result, |_| ExitCode::OK),
    }
}

/// Reports that a script does not exist, and suggests a command with a similar name.
fn report_missing_script(options: &GlobalOptions, file: &Path, error: &HostError) -> ExitCode {
    let hint = suggest_command(options, file);

    // A word such as `staus` is an unknown command rather than a script.
    if !options.is_javascript(file) && file.extension().is_none() && file.components().count() == 1 {
        let message = format!("there is no command or script '{}'", file.display());
        options.reporter().message(&message, Some(&hint));
        return ExitCode::USAGE;
    }

    options.reporter().without_location(error, Some(&hint));
    ExitCode::of_error(error)
}

pub(crate) fn reject_test_file(options: &GlobalOptions, file: &Path, error: &HostError) -> ExitCode {
    let name = file.to_string_lossy();
    let command = shlex::try_join(["agencysh", "test", &name]).unwrap_or_default();

    options
        .reporter()
        .message(error.message(), Some(&format!("use `{command}`")));
    ExitCode::USAGE
}

/// Returns the Rhai code of a script file. Untranslatable code only gets a note, as the run may never reach it.
pub(crate) fn read_file(host: &Host, file: &Path) -> Result<String, HostError> {
    let text = host.script_text(file)?;

    let translation = host.interpreter.sources.translation(&file.to_string_lossy());
    let count = translation.map_or(0, |script| script.findings().len());
    if count > 0 {
        let places = words::count(count, "place");
        output::note(&format!(
            "note: {places} without translation; see `agencysh port --stdout {}`",
            words::path_word(file)
        ));
    }
    Ok(text)
}

/// Hint for a script that does not exist: the user may have meant a command.
fn suggest_command(options: &GlobalOptions, file: &Path) -> String {
    match (options.program().similar_command)(&file.to_string_lossy()) {
        Some(near) => format!("did you mean the command `{near}`? `agencysh --help` lists all"),
        None => "a script or a command is needed; `agencysh --help` lists the commands".to_owned(),
    }
}

/// Runs a script from stdin.
pub(crate) fn run_stdin(options: &GlobalOptions, arguments: &[String]) -> CommandResult {
    let host = options.script_host()?;
    let kind = kind_of_stdin(options);
    let read = || read_stdin(kind);
    let result = read_and_run(options, &host, read, |text| {
        host.run(Script::of_kind(kind, STDIN, text).arguments(arguments))
    });
    drop(host);

    Ok(report_result(options, &result, |_| ExitCode::OK))
}

/// The language of the script `-`.
pub(crate) fn kind_of_stdin(options: &GlobalOptions) -> ScriptKind {
    if options.is_javascript(Path::new("-")) {
        ScriptKind::JavaScript
    } else {
        ScriptKind::Program
    }
}

/// Reads a script from stdin, and decodes it like a file of its language.
pub(crate) fn read_stdin(kind: ScriptKind) -> Result<String, HostError> {
    let input = std::io::stdin().lock();
    let text = match kind {
        ScriptKind::JavaScript => read_script_lossy_from(input, Path::new(STDIN)),
        _ => read_script_from(input, Path::new(STDIN)),
    };
    Ok(text?)
}

/// Reads a script and runs it.
///
/// These are separate steps because Ctrl-C exits the process during `read`, but only interrupts the script during
/// `run`. With `--debug`, a failure opens the REPL before this function returns.
pub(crate) fn read_and_run(
    options: &GlobalOptions,
    host: &Host,
    read: impl FnOnce() -> Result<String, HostError>,
    run: impl FnOnce(&str) -> RunResult,
) -> RunResult {
    interrupt::on_ctrl_c(host.interrupt_handle());
    // Reading from a pipe may block forever.
    interrupt::exit_on_next();
    let text = read();
    interrupt::reset();

    let result = text.and_then(|text| interrupt::run_script(options, host, || run(&text)));
    let result = after_run(options, host, result);
    if let Err(error) = &result
        && !error.is_reported_by_script()
    {
        host.pause_at(error);
    }
    result
}

/// Returns the final result of a run, which a crashed server fails. Records the use of the seed. Reports
/// unsupported features, and after a failure the texts of `errors::add_note`.
pub(crate) fn after_run(options: &GlobalOptions, host: &Host, result: RunResult) -> RunResult {
    let result = match (result, crash_error(host)) {
        (Ok(_), Some(crash)) => Err(crash),
        (Err(error), Some(crash)) if !error.is_interrupted() => {
            options.reporter().host_error(&crash);
            Err(error)
        }
        (result, _) => result,
    };
    used_seed::record(options, host, result.as_ref().err());
    note_unsupported(options, host);

    if let Err(error) = &result {
        for note in host.take_failure_notes() {
            output::eprintln(&format!("note: {note}"));
        }
        if !error.is_reported_by_script()
            && let Some(text) = options.profile().exception_text(error)
        {
            host.log_error(&text);
        }
    }
    result
}

/// The error for the servers that the run has started as its target, and that have ended unasked.
fn crash_error(host: &Host) -> Option<HostError> {
    let cluster = host.context.target.clusters.current().ok()?.clone();
    if cluster.backend().kind() == BackendKind::Attached {
        return None;
    }

    let crashes = cluster.take_new_crashes();
    let log = crashes.first()?.log.clone();
    let names: Vec<String> = crashes.iter().map(ToString::to_string).collect();
    let message = format!("{}\n{log}", names.join("; "));
    let error = ScriptError::new(kinds::CLUSTER_CRASHED, message.trim_end());
    Some(
        error
            .with_hint("if the script stops it on purpose, call `server.expect_down()` first")
            .into(),
    )
}

/// Reports the unsupported features that the run requested. The script may have caught the error, or never got one.
pub(crate) fn note_unsupported(options: &GlobalOptions, host: &Host) {
    let entries = host.take_unsupported();
    if !entries.is_empty() {
        let advice = match agencysh_client::unsupported::sufficient_backend(entries.iter().map(String::as_str)) {
            Some(backend) => format!("use --{backend}"),
            None => options.connection.advice_for_unsupported(),
        };
        output::note(&format!(
            "note: the emulator does not support {}; {advice}",
            entries.join(", ")
        ));
    }
}

/// As [`report_result`], after printing the value of a script that has not called `exit`.
pub(crate) fn print_result(
    options: &GlobalOptions,
    result: &RunResult,
    of_outcome: impl Fn(&ScriptOutcome) -> ExitCode,
) -> ExitCode {
    if let Err(error) = result
        && let Some(value) = error.value_after_failed_suite()
    {
        options.print(value);
    }
    report_result(options, result, |outcome| {
        if outcome.has_exited {
            return ExitCode::OK;
        }
        match options.print(&outcome.value) {
            ExitCode::OK => of_outcome(outcome),
            failed => failed,
        }
    })
}

/// Reports an error, if any, and returns the exit code.
///
/// `of_outcome` chooses the code for a script that has succeeded. Nothing is printed for a script that has called
/// `exit`, or whose suite has reported its own failure.
pub(crate) fn report_result(
    options: &GlobalOptions,
    result: &RunResult,
    of_outcome: impl Fn(&ScriptOutcome) -> ExitCode,
) -> ExitCode {
    match result {
        Ok(outcome) => of_outcome(outcome),
        Err(error) if error.is_reported_by_script() => {
            if error.exit_code().is_none() {
                final_error::remember(error.message());
            }
            ExitCode::of_failed_script(error)
        }
        Err(error) => {
            options.reporter().host_error(error);
            if options.profile().exception_text(error).is_some() {
                // The log has it already, in arangosh's words.
                final_error::forget();
            }
            parent::report(error);
            options.profile().exit_code(ExitCode::of_failed_script(error))
        }
    }
}
