//! What all commands share, whether they belong to the program, to a part or to the REPL.
//!
//! * `args` reads the options, and configures the host.
//! * `output` prints results and errors, `help` renders the page of a command, and `exit` defines the exit codes.
//! * `interrupt` handles Ctrl-C.
//! * `run` runs a script. `parent` links it to the script that has started it, `watch` notices changes of its files,
//!   and `script_files` finds scripts in directories.
//! * `language` is the interface to a language of the prompt, and `display` has the text for its values.
//! * `program` is what the layers above supply.
//! * `command_runner` runs a command that works on an agency. `keys` has those that are scripts.

pub(crate) mod args;
pub(crate) mod command_runner;
pub(crate) mod display;
pub(crate) mod exit;
pub(crate) mod help;
pub(crate) mod interrupt;
pub(crate) mod keys;
pub(crate) mod language;
pub(crate) mod output;
mod parent;
pub(crate) mod program;
pub(crate) mod prompt_commands;
pub(crate) mod run;
pub(crate) mod script_files;
pub(crate) mod used_seed;
pub(crate) mod watch;

pub(crate) use args::options::GlobalOptions;
pub(crate) use args::seconds::parse_seconds;
pub(crate) use args::usage::UsageError;
pub(crate) use exit::ExitCode;
pub(crate) use output::OutputFormat;
pub(crate) use output::report::Reporter;

/// Result of a command, or the error in its options.
pub(crate) type CommandResult<T = ExitCode> = Result<T, UsageError>;

/// The message and exit code of a failed command.
pub(crate) type CommandFailure = (String, ExitCode);

/// Returns the exit code of a command. If its options were invalid, reports that first.
pub(crate) fn code_or_report(options: &GlobalOptions, result: CommandResult) -> ExitCode {
    result.unwrap_or_else(|error| {
        let message = match &error {
            // The options in this message are advice, and not its cause.
            UsageError::NoAgency { .. } => error.to_string(),
            _ => options.origins.rename_in(&error.to_string()),
        };
        options.reporter().usage_error(&message);
        options.profile().exit_code(ExitCode::USAGE)
    })
}
