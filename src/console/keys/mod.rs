//! The commands for keys, such as `get` and `set`. Each is a script in `commands/`; start with `get.rhai`.
//!
//! Such a script has two functions. `command` returns the declaration of its options, from which the clap command is
//! built. `main` gets their values as a map, and its result is the exit code.

use std::path::Path;

use agencysh_natives::system::command_line::CommandLine;
use agencysh_runtime::library::{self, Library, rhai_modules};
use clap::{ArgMatches, Command, ValueEnum};
use rhai::{CallFnOptions, Dynamic, Engine, Map, Scope};

use crate::console::args::shared_options::{CHANGES_AGENCY, READS_AGENCY};
use crate::console::command_runner::{report, report_usage, run_in_host};
use crate::console::prompt_commands::{CommandOutcome, format_of, with_format_options};
use crate::console::{CommandResult, ExitCode, GlobalOptions, OutputFormat, help, interrupt};
use crate::host::{Host, HostError, ReplSession};

/// The scripts of the commands, and the modules that they share.
pub(crate) static LIBRARY: Library = Library {
    modules: rhai_modules!("src/console/keys"),
    internal: &["commands", "output", "paths", "transactions"],
    ..Library::EMPTY
};

/// The directory of the commands in [`LIBRARY`].
const COMMANDS: &str = "commands/";

/// The commands that write to the agency.
const CHANGING_COMMANDS: [&str; 4] = ["cas", "rm", "set", "txn"];

/// Returns the names of all commands, sorted.
pub(crate) fn names() -> impl Iterator<Item = &'static str> {
    let modules = LIBRARY.modules.iter();
    modules.filter_map(|module| module.name.strip_prefix(COMMANDS))
}

/// Returns the script of the command `name`.
pub(crate) fn source(name: &str) -> Option<&'static str> {
    Some(LIBRARY.module(&format!("{COMMANDS}{name}"))?.text)
}

/// Adds all commands, but declares the options only of some, because reading the options compiles the script.
pub(crate) fn add(command: Command, has_options: impl Fn(&str) -> bool) -> Command {
    let commands = names().map(|name| {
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
    matches.subcommand().filter(|(name, _)| source(name).is_some())
}

/// The command line that the script's function `command` declares. `name` must be one of the [`names`].
fn declaration(name: &str) -> CommandLine {
    const VALID: &str = "the commands declare their options";

    let text = source(name).unwrap_or_default();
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

/// Returns the arguments and options of a command in the REPL.
pub(crate) fn repl_command(name: &str) -> Command {
    let usage = format!(":{name}");
    let command = Command::new(name.to_owned()).bin_name(&usage).no_binary_name(true);
    with_format_options(declaration(name).add_to(command, &usage))
}

/// Runs a command of the REPL; `words` are its arguments.
pub(crate) fn run_words(
    options: &GlobalOptions,
    session: &mut ReplSession,
    name: &str,
    words: Vec<String>,
) -> CommandOutcome {
    match help::add_repl_page(repl_command(name)).try_get_matches_from(words) {
        Ok(matches) => {
            let format = format_of(&matches, options.format);
            let result = call_at_prompt(session, name, declaration(name).values(&matches), format);
            result.unwrap_or_else(|error| report(&options.reporter(), &error).into())
        }
        Err(error) => report_usage(&error).into(),
    }
}

fn call_at_prompt(
    session: &mut ReplSession,
    name: &str,
    arguments: Map,
    format: OutputFormat,
) -> Result<CommandOutcome, HostError> {
    // The block keeps the import out of the session.
    let in_output = |call: &str| format!("{{ import \"<stdlib>/output\" as output; output::{call} }}");
    let format = format.to_possible_value().unwrap_or_default();
    session.eval_aside(&in_output(&format!("begin_at_prompt({:?})", format.get_name())))?;

    let code = call(session.host(), name, arguments)?;
    // After Ctrl-C or the deadline, no more code runs.
    let value = session
        .eval_aside(&in_output("kept_value()"))
        .map(|outcome| outcome.value);
    Ok(CommandOutcome {
        code,
        value: value.unwrap_or_default(),
    })
}

/// Calls the function `main` of a command's script.
fn call(host: &Host, name: &str, arguments: Map) -> Result<ExitCode, HostError> {
    let text = source(name).unwrap_or_default();
    let arguments = vec![Dynamic::from(arguments)];
    host.load(Path::new(&library::source_name(&format!("{COMMANDS}{name}"))), text)?;
    crate::host::call_function(host, "main", arguments, None).map(|outcome| ExitCode::of_integer(&outcome))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn every_command_has_a_declaration_and_a_description() {
        let names: Vec<&str> = names().collect();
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
