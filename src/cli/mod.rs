//! The command line of agencysh: parses it, and calls a command.
//!
//! This file lists the commands of the host. `eval`, `watch`, `fmt`, `cluster` and `help` contain those that only the
//! command line has. The commands of the optional parts are in `crate::parts`, and what all share in `crate::console`.

mod cluster;
mod eval;
mod fmt;
mod help;
mod watch;

use std::ffi::OsString;
use std::io::ErrorKind;
use std::path::PathBuf;

use clap::{CommandFactory, FromArgMatches, Parser, Subcommand};

use crate::console::args::front_end::Profile;
use crate::console::args::options::GlobalArgs;
use crate::console::args::shared_options::SelectedCommand;
use crate::console::args::{self, option_checks, secrets, shared_options, tokens};
use crate::console::help::{MAX_COLUMNS, examples};
use crate::console::program::Program;
use crate::console::{CommandResult, ExitCode, GlobalOptions, code_or_report, keys, output, run, used_seed};
use crate::host::debugging::PausedFailures;
use crate::parts::commands::FRONT_END;
use crate::parts::doc;
use crate::parts::emulation::arangod;
use crate::{parts, repl};
use help::{completions, reference_pages};

/// The version. Package builds add the commit through this variable. Other builds leave it unset to avoid rebuilds.
const VERSION: &str = match option_env!("AGENCYSH_VERSION") {
    Some(version) => version,
    None => env!("CARGO_PKG_VERSION"),
};

pub(crate) static PROGRAM: Program = Program {
    contributions: &parts::CONTRIBUTIONS,
    file_builder: parts::testing::commands::script_hosts::file_builder,
    similar_command: help::similar_command,
};

/// Runs scripts for ArangoDB's agency in Rhai, and ports them from arangosh's JavaScript.
///
/// `agencysh FILE` runs a script, `agencysh` alone starts the REPL.
#[derive(Debug, Parser)]
#[command(name = "agencysh", version = VERSION, max_term_width = MAX_COLUMNS)]
pub(crate) struct Cli {
    #[command(flatten)]
    options: GlobalArgs,
    #[command(flatten)]
    repl: repl::ReplArgs,
}

#[derive(Debug, Subcommand)]
enum Command {
    /// Run a script; `FILE` is short for `run FILE`
    ///
    /// --deadline applies to the translation of a JavaScript file, and then again to the run.
    #[command(after_help = examples(&[
        "run first.rhai                                    # against a cluster in this process",
        "run --endpoint http://127.0.0.1:8531 first.rhai   # against a running agency",
        "run --simulated=3,4,1 --seed 7 logs.rhai          # with DB-servers, in simulated time",
        "run --watch first.rhai",
    ]))]
    #[command(add = shared_options::RUN)]
    Run {
        /// Run again after each change of the script or a module that it imports, until Ctrl-C
        #[arg(long)]
        watch: bool,
        /// Open the REPL at a failure that the script does not catch
        #[arg(long, conflicts_with = "watch")]
        debug: bool,
        /// The script, in Rhai or in arangosh's JavaScript, or `-` for stdin
        file: PathBuf,
        /// Arguments of the script: everything after FILE, also --help; put `--` before an option such as --endpoint
        #[arg(trailing_var_arg = true, allow_hyphen_values = true)]
        arguments: Vec<String>,
    },
    /// Start the REPL, as `agencysh` alone does
    ///
    /// Without a terminal, it runs the standard input as a script.
    #[command(after_help = examples(&["repl", "repl --endpoint http://127.0.0.1:8531"]))]
    #[command(add = shared_options::REPL)]
    Repl,
    /// Run code and print its value; `-e CODE` for short
    ///
    /// The exit code is 1 for false and errors, 0 for all other values.
    #[command(after_help = examples(&[
        "eval '1 + 2'",
        "eval --endpoint http://127.0.0.1:8531 'agency::leader()'",
        "eval --json 'agency::get(\"Plan\")'",
        "eval --dump dump.zip --at 15:09:23 'agency::get(\"Target/ToDo\")'",
    ]))]
    #[command(add = shared_options::EVAL)]
    Eval {
        /// Use an integer result as the exit code: its low byte, or 1 for a multiple of 256
        #[arg(long)]
        exit_code: bool,
        #[command(flatten)]
        source: args::source::SourceOptions,
        /// Rhai code
        code: String,
        /// Arguments of the script
        #[arg(trailing_var_arg = true, allow_hyphen_values = true)]
        arguments: Vec<String>,
    },
    /// Format the indentation and spacing of scripts, keeping line breaks and comments
    ///
    /// Without files, formats stdin to stdout.
    #[command(after_help = examples(&["fmt first.rhai", "fmt --check scripts tests", "fmt --diff ."]))]
    #[command(add = shared_options::WRITES_FILES)]
    Fmt(fmt::FmtArgs),
    #[command(flatten)]
    Part(parts::commands::Command),
    /// Start a cluster of processes; kill, suspend and restart its servers
    #[command(subcommand)]
    #[command(after_help = examples(&[
        "cluster up --dbservers 3 --coordinators 1 --topology t.json &",
        "cluster kill dbserver1 --topology t.json",
        "cluster down --topology t.json",
    ]))]
    #[command(add = shared_options::SIGNALS_SERVERS)]
    Cluster(cluster::ClusterCommand),
    /// Show the reference: built-in functions, the standard library, doctor's findings
    #[command(after_help = examples(&[
        "doc                   # the namespaces and modules",
        "doc agency::cas",
        "doc SYS_DOWNLOAD      # what replaces a function of arangosh",
        "doc lock-stale        # a finding of doctor",
    ]))]
    Doc {
        /// A function, a namespace, a name in arangosh such as SYS_DOWNLOAD, a finding of doctor, or `findings`
        name: Option<String>,
        /// Write the whole reference, with the commands, as Markdown pages into this directory
        #[arg(long, value_name = "DIR", conflicts_with = "name")]
        markdown: Option<PathBuf>,
        /// Print the source of a command or module of the standard library
        #[arg(long, requires = "name", conflicts_with = "markdown")]
        source: bool,
    },
    /// Write `.d.rhai` definition files for editors
    #[command(after_help = examples(&["definitions .rhai/definitions"]))]
    #[command(add = shared_options::WRITES_FILES)]
    Definitions {
        /// Directory for the files; created if missing
        dir: PathBuf,
    },
    /// Print the manual page, in the format of `man`
    #[command(after_help = examples(&["man | man -l -"]))]
    #[command(add = shared_options::WRITES_FILES)]
    Man,
    /// Print the completion script for a shell
    #[command(after_help = examples(&[
        "completions bash > ~/.local/share/bash-completion/completions/agencysh",
    ]))]
    Completions {
        /// The shell
        shell: clap_complete::Shell,
    },
}

/// Runs the program `agencysh`, and returns its exit code; `argv` starts with the program's name.
///
/// Unlike the rest of the library, it prints, handles signals and may end the process.
pub fn run_command_line(argv: impl IntoIterator<Item = OsString>) -> u8 {
    agencysh_logging::credentials::Credentials::share_in_process();

    agencysh_os::open_files::allow_raising();
    let argv: Vec<OsString> = argv.into_iter().collect();
    if argv.get(1).is_some_and(|arg| arg == "arangod") {
        // Some of arangod's options are spelled like ours.
        return arangod::run(argv[2..].to_vec()).0;
    }
    if argv.get(1..).is_some_and(|args| args == ["help", "arangod"]) {
        return arangod::run(vec!["--help".into()]).0;
    }

    let code = parse_and_run(&argv).unwrap_or_else(|error| print_clap_error(&error, FRONT_END.profile(&argv)));
    output::failure().unwrap_or(code).0
}

/// Parses the command line and runs it. As usual with clap, the help and the version are errors, too.
fn parse_and_run(argv: &[OsString]) -> clap::error::Result<ExitCode> {
    let program = base_command();
    let tokens = tokens::tokenize(argv.to_vec(), &program, FRONT_END);
    // Declaring the options of a script command compiles its script, so that is only done where it may be needed.
    let wants_help = tokens.iter().any(|token| token.is("help") || token.is_help_option());
    let is_mentioned = |name: &str| wants_help || tokens.iter().any(|token| token.is(name));
    let mut program = keys::add(program, is_mentioned);

    let rewritten = FRONT_END
        .rewrite(&tokens, &program)
        .map_err(|problem| program.error(problem.kind(), problem))?;
    let command = SelectedCommand::find(&program, &rewritten)
        .map_err(|problem| program.error(clap::error::ErrorKind::ArgumentConflict, problem))?;
    if wants_help || command.is_incomplete {
        program = help::add_pages(program);
    }

    program = without_empty_variables(program).mut_args(|option| rewritten.allow_repetition(option));
    program = command.add_options(program);
    let words = tokens::words(&command.args);
    let matches = program
        .try_get_matches_from_mut(&words)
        .map_err(|error| command.explain(help::with_suggestion(error, &words), &program))
        .map_err(|error| rewritten.origins.rename_in_error(error))?;

    let Cli { options, repl } = Cli::from_arg_matches(&matches)?;
    let is_own_command = matches.subcommand().is_some() && keys::selected_command(&matches).is_none();
    let selected = if is_own_command {
        Some(Command::from_arg_matches(&matches)?)
    } else {
        None
    };
    let of_tests = match &selected {
        Some(Command::Part(command)) => command.settings_of_tests(),
        _ => None,
    };
    let line = option_checks::ParsedCommandLine {
        program: &program,
        front_end: FRONT_END,
        tokens: &tokens,
        rewritten: &rewritten,
        command: &command,
        matches: &matches,
    };
    let options = GlobalOptions::new(options, &PROGRAM, &line, of_tests);
    if let Err(error) = line.check() {
        // This message spells the options as they were typed.
        options.reporter().usage_error(&error.to_string());
        return Ok(options.profile().exit_code(ExitCode::USAGE));
    }

    let log_outputs = options.log_output.clone();
    let log_json = options.log_json;
    let code = run_parsed(options, &repl, &matches, selected);
    if code != ExitCode::OK {
        output::final_error::write_to_files(&log_outputs, log_json);
    }
    Ok(code)
}

/// Runs what a valid command line asks for. After a failure that depends on the seed, says how to repeat it.
fn run_parsed(
    options: GlobalOptions,
    repl: &repl::ReplArgs,
    matches: &clap::ArgMatches,
    selected: Option<Command>,
) -> ExitCode {
    if options.front_end.checks_configuration {
        let checked = options.builder().and_then(|_| options.connection.target());
        return code_or_report(&options, checked.map(|_| ExitCode::OK));
    }

    if let Some((name, arguments)) = keys::selected_command(matches) {
        return code_or_report(&options, keys::run(&options, name, arguments));
    }

    // The name is empty for the REPL, for stdin and for the scripts of the front end.
    let name = matches.subcommand_name().unwrap_or_default();
    used_seed::reset(&options);
    let mut tokens = options.tokens.clone();
    let has_seed = options.connection.seed.is_some();
    let target = options.connection.configured_target();

    // Only the script knows which of its arguments are secrets.
    let mut has_script_arguments = false;
    if let Some(Command::Run { file, arguments, .. }) = &selected {
        let script = tokens
            .iter()
            .skip(1)
            .position(|token| token.words == [file.as_os_str()]);
        tokens.truncate(script.map_or(1, |position| position + 2));
        has_script_arguments = !arguments.is_empty();
    }

    let code = match options.front_end.scripts.clone() {
        Some(scripts) => (scripts.run)(&repl::pause::enable(options, PausedFailures::None)),
        None => dispatch(options, repl, name, selected),
    };
    // `test` reports the seed of each file itself.
    if let Some(seed) = used_seed::get()
        && name != "test"
        && output::failure().is_none()
        && ![ExitCode::OK, ExitCode::USAGE].contains(&code)
    {
        let arguments = [target, secrets::masked_arguments(&tokens)].concat();
        output::note(&seed_note(name, seed, has_seed, &arguments));
        if has_script_arguments && !has_seed {
            output::note(
                "note: add the script's arguments to that command; they are not shown, as they may be secrets",
            );
        }
    }
    code
}

/// Says how to repeat a failed command. `has_seed` is true if an option or the environment has set the seed.
/// `arguments` begin with the options that stand for the target of a configuration file.
fn seed_note(command: &str, seed: u64, has_seed: bool, arguments: &[String]) -> String {
    // The arguments of other commands, such as `eval`, may be whole scripts.
    if command != "run" || has_seed {
        return format!("note: the same command with `--seed {seed}` generates the same random numbers");
    }

    // The option comes first, because the words after the file belong to the script.
    let arguments = shlex::try_join(arguments.iter().map(String::as_str)).unwrap_or_default();
    format!("note: to repeat with the same seed: agencysh --seed {seed} {arguments}")
}

/// Prints an error of the command line, the help or the version, and returns the exit code.
fn print_clap_error(error: &clap::Error, profile: &dyn Profile) -> ExitCode {
    let code = if error.use_stderr() {
        profile.usage_code(error.kind())
    } else {
        ExitCode::OK
    };
    match secrets::print_masked(error) {
        // The user asked for the help, and it could not be written.
        Err(lost) if code == ExitCode::OK && lost.kind() != ErrorKind::BrokenPipe => ExitCode::FAILED,
        _ => code,
    }
}

/// The command line without the commands for keys.
pub(crate) fn base_command() -> clap::Command {
    // clap would replace the program's description by the doc comment of a flattened enum.
    let root = Cli::command();
    let about = root.get_about().cloned().unwrap_or_default();
    let long_about = root.get_long_about().cloned().unwrap_or_default();
    Command::augment_subcommands(root).about(about).long_about(long_about)
}

/// The command line with all commands. They do not have their shared options yet.
pub(crate) fn full_command() -> clap::Command {
    keys::add(base_command(), |_| true)
}

/// Treats empty environment variables as unset.
fn without_empty_variables(command: clap::Command) -> clap::Command {
    command.mut_args(|argument| {
        let variable = argument.get_env().and_then(std::env::var_os);
        if variable.is_some_and(|value| value.is_empty()) {
            argument.env(clap::builder::Resettable::Reset)
        } else {
            argument
        }
    })
}

/// Runs a command, which is `repl` by default.
fn dispatch(options: GlobalOptions, repl: &repl::ReplArgs, name: &str, command: Option<Command>) -> ExitCode {
    let options = match command.as_ref().and_then(paused_failures) {
        Some(failures) => repl::pause::enable(options, failures),
        None => options.into(),
    };

    let result = run_command(&options, repl, name, command.unwrap_or(Command::Repl));
    code_or_report(&options, result)
}

/// Starts the REPL on a terminal, and otherwise runs stdin, in the language that the command line was written for.
fn run_input(options: &GlobalOptions, args: &repl::ReplArgs) -> CommandResult {
    if output::is_interactive() {
        return repl::run(options, args);
    }
    if let Some(language) = options.profile().language() {
        return repl::run_piped(options, args, language);
    }

    match options.front_end.run_stdin {
        Some(run_stdin) => run_stdin(options),
        None => run::run_stdin(options, &[]),
    }
}

/// Calls the implementation of a command. `name` is its name on the command line.
fn run_command(options: &GlobalOptions, repl: &repl::ReplArgs, name: &str, command: Command) -> CommandResult {
    match command {
        Command::Run {
            watch: true,
            file,
            arguments,
            ..
        } => watch::watch_file(options, &file, &arguments),
        Command::Run { file, arguments, .. } => run::run_file(options, &file, &arguments),
        Command::Eval {
            exit_code,
            source,
            code,
            arguments,
        } => {
            let of_outcome = if exit_code {
                ExitCode::of_integer
            } else {
                ExitCode::of_value
            };
            eval::eval(options, &source, &code, &arguments, of_outcome)
        }
        Command::Repl => run_input(options, repl),
        Command::Fmt(fmt) => Ok(fmt::run(options, &fmt)),
        Command::Part(command) => command.run(options, name),
        Command::Cluster(command) => Ok(cluster::run(options, &command)),
        Command::Doc {
            markdown: Some(folder), ..
        } => Ok(reference_pages::write(options, &folder)),
        Command::Doc {
            name: Some(name),
            source: true,
            ..
        } => Ok(doc::print_source(&name)),
        Command::Doc { name, .. } => Ok(doc::print(name.as_deref(), "agencysh doc")),
        Command::Definitions { dir } => Ok(completions::write_definitions(options, &dir)),
        Command::Completions { shell } => Ok(completions::print(Some(shell))),
        Command::Man => Ok(completions::print(None)),
    }
}

/// The failures at which a command opens the REPL; `None` if it does not even do so at a breakpoint.
fn paused_failures(command: &Command) -> Option<PausedFailures> {
    match command {
        Command::Run { debug: true, .. } => Some(PausedFailures::OfScripts),
        Command::Run { .. } | Command::Eval { .. } => Some(PausedFailures::None),
        Command::Part(command) => command.paused_failures(),
        _ => None,
    }
}
