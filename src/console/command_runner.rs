//! Runs a command that works on an agency, and reports its errors. The commands for keys and the operator's share this.

use crate::console::{CommandResult, ExitCode, GlobalOptions, Reporter};
use crate::host::kinds;
use crate::host::{Host, HostError, ScriptError};

/// Runs a command against the agency that the command line selects, and reports any error.
pub(crate) fn run_in_host(
    options: &GlobalOptions,
    name: &str,
    command: impl FnOnce(&Host) -> Result<ExitCode, HostError>,
) -> CommandResult {
    // Commands that read a dump need no agency. So an error in selecting one is kept until the command asks for it.
    let (host, missing) = match options.command_host(name) {
        Ok(host) => (host, None),
        Err(missing) => (options.offline_host()?, Some(missing)),
    };

    options.exclude_dumps(&host);
    match (command(&host), missing) {
        (Err(error), Some(missing)) if error.is_no_target() => Err(missing),
        (result, _) => Ok(result.unwrap_or_else(|error| report(&options.reporter(), &error))),
    }
}

/// Prints the help of a command in the REPL, or an error in its arguments, and returns the exit code.
pub(crate) fn report_usage(error: &clap::Error) -> ExitCode {
    // A closed output is not an error.
    let _ = crate::console::args::secrets::print_masked(error);
    if error.use_stderr() {
        ExitCode::USAGE
    } else {
        ExitCode::OK
    }
}

/// Reports the error of a command, and returns the exit code.
pub(crate) fn report(reporter: &Reporter, error: &HostError) -> ExitCode {
    let exit_code = ExitCode::of_error(error);
    if error.is_reported_by_script() {
        return exit_code;
    }

    match crate::host::script_error(error) {
        Some(error) if is_script_bug(error) => reporter.command_error(error),
        Some(error) => {
            // The user has not written the script, so a position in it would not help.
            let mut error = error.clone();
            error.location = None;
            error.trace.clear();

            // Errors from commands written in Rust have no hint at this point. Add only the authentication hint,
            // because the other hints name script functions.
            if exit_code == ExitCode::UNAUTHORIZED && error.hint.is_none() {
                error.hint = agencysh_natives::errors::explain::hint_for(&error.kind).map(str::to_owned);
            }
            reporter.command_error(&error);
        }
        None => reporter.host_error(error),
    }
    exit_code
}

/// Returns whether the script itself is wrong, so that the location matters to the reader.
fn is_script_bug(error: &ScriptError) -> bool {
    error.kind.starts_with("script.") || error.kind == kinds::ARGUMENT_TYPE
}
