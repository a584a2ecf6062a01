//! The command line of agencysh: options, commands and their output.

mod admin;
mod arangod;
mod argv;
mod cluster;
mod completions;
mod config_file;
mod connection;
mod doc;
mod dump;
mod exit;
mod fmt;
mod interrupt;
mod lsp;
mod options;
mod output;
mod port;
mod project;
mod reference_page;
mod repl;
mod replay;
mod report;
mod restrictions;
mod run;
mod script_commands;
mod test;
mod ui;
mod watch;

use std::ffi::OsString;
use std::io::ErrorKind;
use std::path::PathBuf;

use clap::{ArgMatches, CommandFactory, FromArgMatches, Parser, Subcommand};

use argv::ScriptAction;
use exit::ExitCode;
use options::{GlobalOptions, OutputFormat, parse_seconds};
use report::Reporter;

/// Result of a command, or the message about an error in its options.
type CommandResult<T = ExitCode> = Result<T, String>;

/// The message and exit code of a failed command.
type Failure = (String, ExitCode);

/// Version and, when built from a git checkout, the commit.
const VERSION: &str = env!("AGENCYSH_VERSION");

/// Runs Rhai scripts against ArangoDB's agency, or against an embedded one.
///
/// `agencysh FILE` runs a script, `agencysh` alone starts the REPL.
#[derive(Debug, Parser)]
#[command(name = "agencysh", version = VERSION, max_term_width = 100)]
struct Cli {
    #[command(flatten)]
    options: GlobalOptions,
    #[command(flatten)]
    repl: repl::ReplArgs,
}

#[derive(Debug, Subcommand)]
enum Command {
    /// Run a script; `FILE` is short for `run FILE`
    Run {
        /// Run again after each change of the script or a module that it imports, until Ctrl-C
        #[arg(long)]
        watch: bool,
        /// The script, in Rhai or in arangosh's JavaScript, or `-` for stdin
        file: PathBuf,
        /// Arguments of the script: everything after FILE
        #[arg(trailing_var_arg = true, allow_hyphen_values = true)]
        arguments: Vec<String>,
    },
    /// Run code and print its value; `-e CODE` for short
    ///
    /// The exit code is 1 for false and errors, 0 for all other values.
    Eval {
        /// Exit with the value if it is an integer: with its low byte, or 1 for a multiple of 256
        #[arg(long)]
        exit_code: bool,
        /// Rhai code
        code: String,
        /// Arguments of the script
        #[arg(trailing_var_arg = true, allow_hyphen_values = true)]
        arguments: Vec<String>,
    },
    /// Run the tests in test scripts, `*_test.rhai`, and in suites of jsunity
    ///
    /// The exit code is 0 if all passed, 1 if something failed, 7 if there was no test.
    Test(Box<test::TestArgs>),
    /// Find mistakes in scripts without running them
    Check {
        /// The scripts
        #[arg(required = true)]
        files: Vec<PathBuf>,
    },
    /// Format scripts: indentation and spacing; line breaks and comments stay
    ///
    /// Without files, formats stdin to stdout.
    Fmt(fmt::FmtArgs),
    /// Serve an editor that speaks the Language Server Protocol, over stdin and stdout
    Lsp,
    /// Write the state of all agents into one archive, without secrets, or show the contents of such a dump
    ///
    /// The exit code is 0 if any agent returned data, 3 if none did, 4 if authentication failed, 124 after the deadline.
    Dump(dump::DumpArgs),
    /// Apply the log in an agency dump again and compare the result with the recorded tree
    ///
    /// The exit code is 0 if they are equal, 5 if they differ, 2 if the dump cannot be read.
    Replay(replay::ReplayArgs),
    /// Show an agency or a dump as a web page: problems, servers, shards, the tree and its history
    ///
    /// Prints the address of the page and serves it until Ctrl-C.
    Ui(ui::UiArgs),
    #[command(flatten)]
    Admin(admin::AdminCommand),
    /// Servers as processes: start, watch, kill, pause, resume, restart
    #[command(subcommand)]
    Cluster(cluster::ClusterCommand),
    /// Run one server of a cluster, with arangod's options: see `agencysh arangod --help`
    #[command(disable_help_flag = true)]
    Arangod,
    /// Translate arangosh JavaScript into Rhai
    ///
    /// Writes `FILE.rhai` beside each file, also for the modules that it requires, and lists what could not be translated.
    Port(port::PortOptions),
    /// Show the reference of the built-in functions, the standard library and doctor's findings
    Doc {
        /// A function, a namespace, a name in arangosh such as SYS_DOWNLOAD, a finding of doctor, or `findings`
        name: Option<String>,
        /// Print everything as one Markdown page
        #[arg(long, conflicts_with = "name")]
        markdown: bool,
        /// Print the source of a command or module of the standard library
        #[arg(long, requires = "name", conflicts_with = "markdown")]
        source: bool,
    },
    /// Write `.d.rhai` definition files for editors
    Definitions {
        /// Folder for the files; created if missing
        dir: PathBuf,
    },
    /// Print the manual page, in the format of `man`
    #[command(hide = true)]
    Man,
    /// Print the completion script for a shell
    Completions {
        /// The shell
        shell: clap_complete::Shell,
    },
}

/// Runs the command line; `argv` begins with the program's name.
pub fn run(argv: impl IntoIterator<Item = OsString>) -> std::process::ExitCode {
    exit_code(argv).into()
}

/// Like [`run()`], for callers that end the process themselves.
pub fn exit_code(argv: impl IntoIterator<Item = OsString>) -> u8 {
    let argv: Vec<OsString> = argv.into_iter().collect();
    if argv.get(1).is_some_and(|arg| arg == "arangod") {
        // some of arangod's options are spelled like ours
        return arangod::run(argv[2..].to_vec()).0;
    }
    let command = script_commands::add_mentioned_commands(base_command(), &argv);
    let mut command = without_empty_variables(options::add_format_shortcuts(command));
    let rewritten = argv::rewrite(argv, &command).map_err(|problem| {
        clap::Error::raw(
            clap::error::ErrorKind::InvalidValue,
            format!("--configuration: {problem}"),
        )
    });
    let result = rewritten.and_then(|rewritten| {
        let argv::RewrittenArgs { args, steps, script_args, has_arangosh_options } = rewritten;
        let matches = parse(&mut command, &args)?;
        if let Some((name, arguments)) = script_commands::selected_command(&matches) {
            let mut options = GlobalOptions::from_arg_matches(&matches)?.with_shortcuts(&matches);
            options.connection.has_arangosh_options = has_arangosh_options;
            return Ok(usage_error(&options, script_commands::run(&options, name, arguments)));
        }
        let mut cli = Cli::from_arg_matches(&matches)?;
        cli.options = cli.options.with_shortcuts(&matches);
        cli.options.connection.has_arangosh_options = has_arangosh_options;
        let selected = matches.subcommand().map(|_| Command::from_arg_matches(&matches));
        let name = matches.subcommand_name().unwrap_or_default();
        // the report of tests has the seed of each file
        let seed = cli.options.connection.simulation_seed().filter(|_| name != "test");

        let code = if steps.is_empty() {
            dispatch(cli, name, selected.transpose()?)
        } else {
            run_steps(&cli.options, &steps, &script_args)
        };
        if let Some(seed) = seed.filter(|_| ![ExitCode::OK, ExitCode::USAGE].contains(&code)) {
            output::eprintln(&format!(
                "note: the same command with `--seed {seed}` repeats this simulation"
            ));
        }
        Ok(code)
    });
    let code = result.unwrap_or_else(|error| {
        let error = error.format(&mut command);
        let code = ExitCode(u8::try_from(error.exit_code()).unwrap_or(ExitCode::USAGE.0));
        match error.print() {
            // requested help that could not be written
            Err(lost) if code == ExitCode::OK && lost.kind() != ErrorKind::BrokenPipe => {
                ExitCode::FAILED
            }
            _ => code,
        }
    });
    code.0
}

/// Parses with only the commands that `args` mention, as clap copies the shared options into each command: a tenth of the start-up time.
/// Help and errors come from the whole of `command`.
fn parse(command: &mut clap::Command, args: &[OsString]) -> clap::error::Result<ArgMatches> {
    let is_mentioned = |one: &&clap::Command| {
        let mut names = one.get_all_aliases().chain([one.get_name()]);
        names.any(|name| args.iter().any(|arg| arg == name))
    };
    let mentioned = command.get_subcommands().filter(is_mentioned).cloned();
    let root = without_empty_variables(options::add_format_shortcuts(root_command()));
    let matches = root.subcommands(mentioned).try_get_matches_from(args);
    matches.or_else(|_| command.try_get_matches_from_mut(args))
}

/// The command line without the commands of the standard library.
fn base_command() -> clap::Command {
    Command::augment_subcommands(root_command())
}

/// The command line without commands.
fn root_command() -> clap::Command {
    Cli::command().mut_args(|argument| {
        let is_global = argument.get_help_heading() != Some(repl::HELP_HEADING);
        argument.global(is_global)
    })
}

/// The command line with all commands.
fn full_command() -> clap::Command {
    options::add_format_shortcuts(script_commands::add_all(base_command()))
}

/// Treats empty environment variables as unset.
fn without_empty_variables(command: clap::Command) -> clap::Command {
    command.mut_args(|argument| {
        let variable = argument.get_env().and_then(std::env::var_os);
        match variable.is_some_and(|value| value.is_empty()) {
            true => argument.env(clap::builder::Resettable::Reset),
            false => argument,
        }
    })
}

/// Runs scripts in order, until one fails.
fn run_steps(options: &GlobalOptions, steps: &[ScriptAction], arguments: &[String]) -> ExitCode {
    for step in steps {
        let result = match step {
            ScriptAction::RunFile(file) => run::run_file(options, file, arguments),
            ScriptAction::RunCode(code) => run::run_code(options, code, arguments)
                .map(|result| run::exit_code(options, &result, ExitCode::of_integer)),
            ScriptAction::CheckFile(file) => run::check(options, std::slice::from_ref(file)),
        };
        match usage_error(options, result) {
            ExitCode::OK => {}
            failed => return failed,
        }
    }
    ExitCode::OK
}

fn dispatch(cli: Cli, name: &str, command: Option<Command>) -> ExitCode {
    let Cli { options, repl } = cli;
    let result = match command {
        Some(Command::Run { watch: true, file, arguments }) => {
            run::watch_file(&options, &file, &arguments)
        }
        Some(Command::Run { file, arguments, .. }) => run::run_file(&options, &file, &arguments),
        Some(Command::Eval { exit_code, code, arguments }) => {
            let of_outcome = if exit_code { ExitCode::of_integer } else { ExitCode::of_value };
            run::eval(&options, &code, &arguments, of_outcome)
        }
        Some(Command::Test(test)) => test::run(&options, &test),
        Some(Command::Check { files }) => run::check(&options, &files),
        Some(Command::Fmt(fmt)) => Ok(fmt::run(&options, &fmt)),
        Some(Command::Lsp) => lsp::run(&options),
        Some(Command::Port(port)) => port::run(&options, &port),
        Some(Command::Dump(dump)) => dump::run(&options, &dump),
        Some(Command::Replay(replay)) => Ok(replay::run(&options, &replay)),
        Some(Command::Ui(ui)) => ui::run(&options, &ui),
        Some(Command::Admin(command)) => admin::run(&options, name, &command),
        Some(Command::Cluster(command)) => Ok(cluster::run(&options, &command)),
        Some(Command::Arangod) => {
            let message = "`arangod` comes first on the command line, before all options";
            Ok(options.fail(message, ExitCode::USAGE))
        }
        Some(Command::Doc { markdown: true, .. }) => {
            output::write(&reference_page::render());
            Ok(ExitCode::OK)
        }
        Some(Command::Doc { name: Some(name), source: true, .. }) => Ok(doc::print_source(&name)),
        Some(Command::Doc { name, .. }) => Ok(doc::print(name.as_deref(), "agencysh doc")),
        Some(Command::Definitions { dir }) => Ok(completions::write_definitions(&options, &dir)),
        Some(Command::Completions { shell }) => Ok(completions::print(Some(shell))),
        Some(Command::Man) => Ok(completions::print(None)),
        None if output::is_interactive() => repl::run(&options, &repl),
        None => run::run_stdin(&options, &[]),
    };
    usage_error(&options, result)
}

/// Reports an invalid option and returns the exit code.
fn usage_error(options: &GlobalOptions, result: CommandResult) -> ExitCode {
    result.unwrap_or_else(|error| {
        options.reporter().usage_error(&error);
        ExitCode::USAGE
    })
}
