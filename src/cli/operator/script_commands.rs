//! Commands such as `get` and `set`: scripts of the standard library that declare their own options.
//!
//! Such a script has two functions. `command` returns the declaration of its options, from which the clap command is
//! built. `main` gets their values as a map, and its result is the exit code. The commands that are written in Rust
//! share `run_in_host` and `report` with these.

use agencysh_natives::command_line::CommandLine;
use clap::{ArgMatches, Command};
use rhai::{CallFnOptions, Dynamic, Engine, Map, Scope};

use crate::cli::args::shared_options::{CHANGES_AGENCY, READS_AGENCY};
use crate::cli::{CommandResult, ExitCode, GlobalOptions, Reporter, help, interrupt};
use crate::host::{Host, HostError, ScriptError, stdlib};

/// The commands that write to the agency.
const CHANGING_COMMANDS: [&str; 4] = ["cas", "rm", "set", "txn"];

/// Adds all commands, but declares the options only of some, because reading the options compiles the script.
pub(crate) fn add(command: Command, has_options: impl Fn(&str) -> bool) -> Command {
    let commands = stdlib::command_names().into_iter().map(|name| {
        let shared = if CHANGING_COMMANDS.contains(&name) {
            CHANGES_AGENCY
        } else {
            READS_AGENCY
        };
        let command = Command::new(name).add(shared);
        if has_options(name) {
            declaration(name).add_to(command, &format!("agencysh {name}"))
        } else {
            command
        }
    });
    command.subcommands(commands)
}

/// Name and arguments of the selected subcommand, if a script implements it.
pub(crate) fn selected_command(matches: &ArgMatches) -> Option<(&str, &ArgMatches)> {
    matches
        .subcommand()
        .filter(|(name, _)| stdlib::command_source(name).is_some())
}

/// The command line that the script's function `command` declares. `name` must be one of `stdlib::command_names`.
fn declaration(name: &str) -> CommandLine {
    const VALID: &str = "the commands of the standard library declare their options";

    let text = stdlib::command_source(name).unwrap_or_default();
    let mut engine = Engine::new_raw();
    // The host's engine accepts deeper expressions than a new one. A depth of 0 is no limit.
    engine.set_max_expr_depths(0, 0);
    let ast = engine.compile(text).expect(VALID);

    let options = CallFnOptions::new().eval_ast(false);
    let declaration = engine.call_fn_with_options::<Map>(options, &mut Scope::new(), &ast, "command", ());
    CommandLine::from_declaration(&declaration.expect(VALID)).expect(VALID)
}

/// Runs a command; the exit code follows from the value that its `main` returns.
pub(crate) fn run(options: &GlobalOptions, name: &str, matches: &ArgMatches) -> CommandResult {
    let arguments = declaration(name).values(matches);
    run_in_host(options, name, |host| {
        interrupt::run_script(options, host, || call(host, name, arguments))
    })
}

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

/// Returns the arguments and options of a command in the REPL.
pub(crate) fn repl_command(name: &str) -> Command {
    let usage = format!(":{name}");
    let command = Command::new(name.to_owned()).bin_name(&usage).no_binary_name(true);
    declaration(name).add_to(command, &usage)
}

/// Runs a command of the REPL; `words` are its arguments.
pub(crate) fn run_words(host: &Host, reporter: &Reporter, name: &str, words: Vec<String>) -> ExitCode {
    match help::add_repl_page(repl_command(name)).try_get_matches_from(words) {
        Ok(matches) => {
            call(host, name, declaration(name).values(&matches)).unwrap_or_else(|error| report(reporter, &error))
        }
        Err(error) => report_usage(&error),
    }
}

/// Prints the help of a command in the REPL, or an error in its arguments, and returns the exit code.
pub(crate) fn report_usage(error: &clap::Error) -> ExitCode {
    // A closed output is not an error.
    let _ = crate::cli::args::secrets::print_masked(error);
    if error.use_stderr() {
        ExitCode::USAGE
    } else {
        ExitCode::OK
    }
}

/// Calls the function `main` of a command's script.
fn call(host: &Host, name: &str, arguments: Map) -> Result<ExitCode, HostError> {
    let text = stdlib::command_source(name).unwrap_or_default();
    let arguments = vec![Dynamic::from(arguments)];
    host.load(std::path::Path::new(&stdlib::command_source_name(name)), text)?;
    crate::host::call_function(host, "main", arguments, None).map(|outcome| ExitCode::of_integer(&outcome))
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
                error.hint = agencysh_natives::explain::hint_for(&error.kind).map(str::to_owned);
            }
            reporter.command_error(&error);
        }
        None => reporter.host_error(error),
    }
    exit_code
}

/// Returns whether the script itself is wrong, so that the location matters to the reader.
fn is_script_bug(error: &ScriptError) -> bool {
    error.kind.starts_with("script.") || error.kind == "argument.type"
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn every_command_has_a_declaration_and_a_description() {
        let names = stdlib::command_names();
        assert!(names.contains(&"get"), "{names:?}");
        for name in names {
            let line = declaration(name);
            let command = line.add_to(Command::new(name), name);
            assert!(command.get_about().is_some(), "{name}");
            let help = command.clone().render_help().to_string();
            assert!(help.contains("Examples:"), "{name}: {help}");
            command.debug_assert();
        }

        crate::cli::full_command().debug_assert();
    }
}
