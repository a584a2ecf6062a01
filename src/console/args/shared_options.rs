//! The options that commands share, and which of them each command takes.
//!
//! A command declares them with `#[command(add = …)]`, so that clap refuses the others. They may also appear before the
//! command, and are then moved behind it. Environment variables and configuration files serve many commands, so a
//! command skips the settings that do not concern it.
//!
//! The file begins with sets of option names, from which the declarations (`SharedOptions`) are composed. Then
//! `SelectedCommand` finds the command in a command line and does the moving:
//!
//! ```text
//! agencysh --insecure shard --json move s1   =>   agencysh shard move --insecure --json s1
//! ```

use std::collections::VecDeque;

use clap::builder::{CommandExt, Resettable};
use clap::error::{ContextKind, ContextValue, ErrorKind};
use clap::{Arg, Command};

use super::argv::RewrittenArgs;
use super::tokens::{ArgToken, takes_next_word};

/// The long names of options that belong together.
type OptionSet = &'static [&'static str];

/// Every command takes these: each can print an error, and none keeps a history.
const ALWAYS: OptionSet = &["color", "no-history"];

pub(crate) const RUNNING_SERVERS: OptionSet = &["endpoint", "topology"];
pub(crate) const OWN_SERVERS: OptionSet = &["embedded", "simulated", "processes"];
const SECRET: OptionSet = &["jwt-secret-file"];
const USER: OptionSet = &["username", "password-file"];
const OTHER_CREDENTIALS: OptionSet = &["jwt-token", "server.password"];
const TLS: OptionSet = &["ca-file", "client-cert", "client-key", "insecure"];
const ROUTING: OptionSet = &["proxy", "connect-to"];
const TIMEOUTS: OptionSet = &["timeout", "connect-timeout"];
const DEADLINE: OptionSet = &["deadline"];
const NETWORK: OptionSet = &["no-net", "net"];
const PERMISSIONS: OptionSet = &[
    "read-only",
    "no-exec",
    "no-local-exec",
    "no-port-test",
    "fs-root",
    "env",
];
const LIMITS: OptionSet = &[
    "max-operations",
    "max-string",
    "max-array",
    "max-map",
    "max-call-depth",
    "max-output",
    "max-memory",
];
const MODULES: OptionSet = &["module-path"];
const LOG_LEVEL: OptionSet = &["log-level"];
const LOG_OUTPUT: OptionSet = &["log-output", "log-json"];
const FORMAT: OptionSet = &["format", "json"];

const CLIENT: &[OptionSet] = &[
    RUNNING_SERVERS,
    SECRET,
    USER,
    OTHER_CREDENTIALS,
    TLS,
    ROUTING,
    TIMEOUTS,
    &["no-discovery", "inherit-target"],
    DEADLINE,
    LOG_LEVEL,
];
const HOST: &[OptionSet] = &[OWN_SERVERS, &["arangod", "seed", "temp-dir"]];
const RESTRICTIONS: &[OptionSet] = &[NETWORK, PERMISSIONS, LIMITS];
const SCRIPTS: &[OptionSet] = &[MODULES, &["database", "force-json", "no-warnings"]];

/// The options that restrict a run or choose its target. A script must not receive one of them by mistake.
const PROTECTIVE: &[&[OptionSet]] = &[
    &[RUNNING_SERVERS, OWN_SERVERS, SECRET, USER, OTHER_CREDENTIALS, TLS],
    &[ROUTING, DEADLINE, &["arangod", "database", "no-discovery"]],
    RESTRICTIONS,
];

/// The shared options of a command. A subcommand that declares none inherits them from its parent.
#[derive(Debug, Clone, Copy)]
pub(crate) struct SharedOptions {
    /// The options that its help shows.
    usual: &'static [OptionSet],
    /// The other options that it accepts. The help topics explain them.
    rare: &'static [&'static [OptionSet]],
    /// The restrictions that it would break. They are refused even if they come from the environment or a file.
    pub(crate) unenforceable: OptionSet,
}

impl SharedOptions {
    const fn new(usual: &'static [OptionSet], rare: &'static [&'static [OptionSet]]) -> Self {
        Self {
            usual,
            rare,
            unenforceable: &[],
        }
    }

    /// Declares the restrictions that the command would break, as `fmt` does `--fs-root` by writing files.
    const fn breaking(self, unenforceable: OptionSet) -> Self {
        Self { unenforceable, ..self }
    }

    /// Returns the declaration of a command whose parent has this one.
    pub(crate) fn of_subcommand(self, command: &Command) -> Self {
        command.get::<Self>().copied().unwrap_or(self)
    }

    /// Returns the shared options that the help of a command shows, in its order.
    pub(crate) fn usual<'a>(self, command: &'a Command, options: &'a [Arg]) -> impl Iterator<Item = Arg> + 'a {
        let names = self.usual.iter().copied().flatten();
        let usual = names.filter_map(|name| options.iter().find(|option| option.get_long() == Some(name)));
        usual
            .filter(|option| !option.is_hide_set())
            .map(|option| for_command(option, command))
    }

    pub(crate) fn takes(self, option: &Arg) -> bool {
        let mut sets = self.rare.iter().copied().flatten().chain(self.usual).chain([&ALWAYS]);
        sets.any(|set| option.get_long().is_some_and(|name| set.contains(&name)))
    }

    /// Adds the shared options that a command takes.
    fn add_to(self, command: Command, options: &[Arg]) -> Command {
        let taken = options.iter().filter(|option| self.takes(option));
        let taken: Vec<Arg> = taken.map(|option| for_command(option, &command)).collect();
        command.args(taken)
    }
}

impl CommandExt for SharedOptions {}

// The declarations. In each, the first list has the options that the help shows, and the second the rare ones.
pub(crate) const NONE: SharedOptions = SharedOptions::new(&[], &[]);
pub(crate) const WRITES_FILES: SharedOptions = NONE.breaking(&["fs-root"]);

pub(crate) const RUN: SharedOptions = SharedOptions::new(
    &[
        RUNNING_SERVERS,
        SECRET,
        USER,
        OWN_SERVERS,
        &["seed"],
        MODULES,
        DEADLINE,
        LOG_LEVEL,
    ],
    &[CLIENT, HOST, RESTRICTIONS, SCRIPTS, &[LOG_OUTPUT, FORMAT]],
);
pub(crate) const REPL: SharedOptions = SharedOptions::new(
    &[
        RUNNING_SERVERS,
        SECRET,
        USER,
        OWN_SERVERS,
        MODULES,
        &["no-init", "no-history", "prompt"],
    ],
    RUN.rare,
);
pub(crate) const EVAL: SharedOptions = SharedOptions::new(
    &[
        RUNNING_SERVERS,
        SECRET,
        USER,
        OWN_SERVERS,
        &["seed"],
        MODULES,
        DEADLINE,
        LOG_LEVEL,
        FORMAT,
    ],
    RUN.rare,
);
pub(crate) const TEST: SharedOptions = SharedOptions::new(
    &[&["seed"], RUNNING_SERVERS, DEADLINE],
    &[CLIENT, HOST, RESTRICTIONS, SCRIPTS],
);
pub(crate) const CHECK: SharedOptions = SharedOptions::new(&[MODULES, FORMAT], &[RESTRICTIONS, &[DEADLINE]]);
pub(crate) const PORT: SharedOptions = SharedOptions::new(&[MODULES, FORMAT], &[RESTRICTIONS]);
pub(crate) const LSP: SharedOptions = SharedOptions::new(&[MODULES], &[RESTRICTIONS]);

/// A command that only reads also works through a coordinator, which has users.
pub(crate) const READS_AGENCY: SharedOptions = SharedOptions::new(
    &[RUNNING_SERVERS, SECRET, USER, FORMAT],
    &[CLIENT, HOST, RESTRICTIONS, &[LOG_OUTPUT]],
);
pub(crate) const CHANGES_AGENCY: SharedOptions =
    SharedOptions::new(&[RUNNING_SERVERS, SECRET, FORMAT], READS_AGENCY.rare);
pub(crate) const UI: SharedOptions = SharedOptions::new(&[RUNNING_SERVERS, SECRET, USER, DEADLINE], READS_AGENCY.rare);

/// `dump` connects to all agents that the first one names.
pub(crate) const TAKES_DUMP: SharedOptions =
    SharedOptions::new(UI.usual, &[CLIENT, &[LOG_OUTPUT, PERMISSIONS]]).breaking(NETWORK);
pub(crate) const READS_DUMP: SharedOptions = SharedOptions::new(&[FORMAT], &[&[&["read-only", "max-memory"]]]);

pub(crate) const CLUSTER_UP: SharedOptions =
    SharedOptions::new(&[&["topology"], SECRET, DEADLINE], &[&[&["max-memory"]]]).breaking(&["no-exec", "fs-root"]);
pub(crate) const CLUSTER_STATUS: SharedOptions =
    SharedOptions::new(&[&["topology"], FORMAT], &[&[&["timeout", "read-only"]]]);
pub(crate) const SIGNALS_SERVERS: SharedOptions =
    SharedOptions::new(&[&["topology"]], &[&[&["timeout", "read-only"]]]).breaking(&["no-exec"]);

/// Copies a shared option, without its short name if the command has that already, as `dump` has `-o`.
fn for_command(option: &Arg, command: &Command) -> Arg {
    if command.get_arguments().any(|own| own.get_short() == option.get_short()) {
        return option.clone().short(Resettable::Reset);
    }
    option.clone()
}

/// Returns whether an option restricts a run or chooses its target.
pub(crate) fn is_protective(option: &Arg) -> bool {
    let mut sets = PROTECTIVE.iter().copied().flatten();
    sets.any(|set| option.get_long().is_some_and(|name| set.contains(&name)))
}

/// Adds their shared options to all commands, for completions and the manual page.
pub(crate) fn add_to_all(program: Command) -> Command {
    fn add(command: Command, inherited: SharedOptions, options: &[Arg]) -> Command {
        let shared = inherited.of_subcommand(&command);
        let command = command.mut_subcommands(|child| add(child, shared, options));
        if command.is_subcommand_required_set() {
            command
        } else {
            shared.add_to(command, options)
        }
    }

    let options: Vec<Arg> = program.get_arguments().cloned().collect();
    program.mut_subcommands(|command| add(command, NONE, &options))
}

/// A shared option that appears where a command or subcommand may still follow.
struct LeadingOption<'a> {
    option: &'a Arg,
    token: ArgToken,
    /// The number of command words before it, such as 1 in `shard --insecure move`.
    depth: usize,
}

/// A command line, divided at its innermost command.
struct SplitCommandLine<'a> {
    /// The program's name, and the unknown options before the command.
    args: Vec<ArgToken>,
    options: Vec<LeadingOption<'a>>,
    /// The words that lead to `command`, such as `shard` and `move`.
    path: Vec<String>,
    command: &'a Command,
    shared: SharedOptions,
    /// The tokens after the command.
    rest: VecDeque<ArgToken>,
}

impl<'a> SplitCommandLine<'a> {
    /// Descends to the innermost command, and sets aside the shared options on the way. Unknown options and those
    /// without their value stay where they are, for clap to handle.
    fn new(program: &'a Command, rewritten: &RewrittenArgs) -> Self {
        let mut rest = VecDeque::from(rewritten.args.clone());
        let mut args = Vec::from_iter(rest.pop_front());
        let mut command = program;
        let mut shared = NONE;
        let mut path = Vec::new();
        let mut options = Vec::new();

        while command.has_subcommands()
            && let Some(mut token) = rest.front().cloned()
        {
            if path.is_empty() && token.option == "-o" {
                // The command may have another `-o`.
                token = token.replaced("--format", token.value.as_deref());
            }

            if let Some(inner) = command.find_subcommand(&token.words[0]) {
                command = inner;
                shared = shared.of_subcommand(inner);
                path.push(inner.get_name().to_owned());
            } else if let Some(option) = token.declared_in(program) {
                let lacks_value = token.value.is_none() && takes_next_word(option);
                let belongs_to_command = !path.is_empty() && token.declared_in(command).is_some();
                if lacks_value || belongs_to_command {
                    break;
                }
                options.push(LeadingOption {
                    option,
                    token,
                    depth: path.len(),
                });
            } else if path.is_empty() && token.is_option() {
                args.push(token);
            } else {
                break;
            }
            rest.pop_front();
        }

        Self {
            args,
            options,
            path,
            command,
            shared,
            rest,
        }
    }

    fn asks_for_help(&self) -> bool {
        let Self { command, rest, .. } = self;
        // A word such as `-path` may be a value, so the `h` in it does not count.
        let has_help_option = rest.iter().any(|token| token.is("--help") || token.is("-h"));
        let has_help_command = command.has_subcommands() && rest.front().is_some_and(|token| token.is("help"));
        has_help_option || has_help_command
    }

    /// Returns whether an option that follows `depth` command words is given again after a further one.
    fn is_repeated(&self, option: &Arg, depth: usize) -> bool {
        let recurs_after_command = depth < self.path.len() && self.rest.iter().any(|other| other.names(option));
        let recurs_within_command = self
            .options
            .iter()
            .any(|other| other.option == option && other.depth > depth);
        recurs_after_command || recurs_within_command
    }

    /// Decides whether an option stays before the command, where the program accepts all shared options. Otherwise it
    /// moves behind the command, and is checked against that command's declaration.
    ///
    /// # Errors
    /// A repeatable option appears on both sides of the command.
    fn stays_in_front(&self, leading: &LeadingOption<'_>, rewritten: &RewrittenArgs) -> Result<bool, String> {
        let option = leading.option;
        let is_repeated = self.is_repeated(option, leading.depth);
        let is_list = matches!(option.get_action(), clap::ArgAction::Append);
        if is_repeated && is_list && !rewritten.is_configured(option) {
            let name = option.get_long().unwrap_or_default();
            return Err(format!(
                "--{name} appears both before and after the command; give all its values in one place"
            ));
        }

        if self.shared.takes(option) {
            // An option before the command is a default for the same one behind it.
            Ok(is_repeated)
        } else {
            // A typed option moves so that clap refuses it, but a configuration file serves other commands too.
            Ok(rewritten.is_configured(option))
        }
    }
}

/// The command that a command line selects.
pub(crate) struct SelectedCommand {
    /// Its words, such as `shard` and `move`. There are none for the REPL, or for scripts in arangosh's options.
    pub(crate) path: Vec<String>,
    pub(crate) shared: SharedOptions,
    /// Whether it only leads to subcommands, as `shard` does.
    pub(crate) is_incomplete: bool,
    /// The command line, with the shared options behind the command.
    pub(crate) args: Vec<ArgToken>,
}

impl SelectedCommand {
    /// Finds the command in a command line.
    ///
    /// # Errors
    /// A repeatable option appears on both sides of the command.
    pub(crate) fn find(program: &Command, rewritten: &RewrittenArgs) -> Result<Self, String> {
        let line = SplitCommandLine::new(program, rewritten);
        let is_incomplete = line.command.is_subcommand_required_set();
        // `arangod` refuses all options before its name with a message of its own.
        let checks_options = !is_incomplete && !line.asks_for_help() && line.path != ["arangod"];

        let mut args = line.args.clone();
        let mut moved = Vec::new();
        for option in &line.options {
            if checks_options && !line.stays_in_front(option, rewritten)? {
                moved.push(option.token.clone());
            } else {
                args.push(option.token.clone());
            }
        }

        args.extend(line.path.iter().map(ArgToken::new).chain(moved).chain(line.rest));
        args.extend_from_slice(&rewritten.tail);
        Ok(Self {
            path: line.path,
            shared: line.shared,
            is_incomplete,
            args,
        })
    }

    /// Adds its shared options to this command of the program.
    pub(crate) fn add_options(&self, program: Command) -> Command {
        fn descend(command: Command, path: &[String], change: &dyn Fn(Command) -> Command) -> Command {
            match path.split_first() {
                Some((name, inner)) => command.mut_subcommand(name, |child| descend(child, inner, change)),
                None => change(command),
            }
        }

        if self.path.is_empty() {
            return program;
        }
        // clap passes the values of global options up to the program, whose matches have all shared options.
        let options: Vec<Arg> = program
            .get_arguments()
            .map(|option| option.clone().global(true))
            .collect();

        // A command that takes no endpoint does what `--endpoint none` asks for.
        let endpoint = options.iter().find(|option| option.get_id() == "endpoint");
        let no_endpoint = endpoint.filter(|option| !self.shared.takes(option) && self.gives_only(option, "none"));
        descend(program, &self.path, &|command| {
            self.shared.add_to(command, &options).args(no_endpoint)
        })
    }

    /// Returns whether the command line has an option, and with no other value than this one.
    fn gives_only(&self, option: &Arg, value: &str) -> bool {
        let mut given = self.args.iter().filter(|token| token.names(option)).peekable();
        given.peek().is_some() && given.all(|token| token.value.as_deref() == Some(value))
    }

    /// Explains an error about a shared option that the command does not take. clap would call it unknown.
    pub(crate) fn explain(&self, error: clap::Error, program: &Command) -> clap::Error {
        let Some(ContextValue::String(word)) = error.get(ContextKind::InvalidArg) else {
            return error;
        };
        let option = ArgToken::new(word).declared_in(program);
        let name = option
            .filter(|option| !self.shared.takes(option))
            .and_then(Arg::get_long);
        let (ErrorKind::UnknownArgument, Some(name)) = (error.kind(), name) else {
            return error;
        };

        let path = self.path.join(" ");
        let remedy = match (path.as_str(), name) {
            ("test", "format" | "json") => "use --report",
            ("test", "log-output" | "log-json") => "the log is part of a test's output, so use --show-output",
            // Without it, the command would act on the cluster of a variable.
            (_, "endpoint") if path.starts_with("cluster ") => "name the cluster with --topology FILE",
            _ => "leave it out",
        };
        let message = if self.shared.unenforceable.contains(&name) {
            self.refusal(&format!("--{name}"))
        } else {
            let typed = ArgToken::new(word).option;
            format!("{typed} has no effect on `{path}`; {remedy}, or see `agencysh {path} --help`")
        };
        clap::Error::raw(ErrorKind::UnknownArgument, format!("{message}\n"))
    }

    /// The message about a restriction that the command would break; `source` is an option or a variable.
    pub(crate) fn refusal(&self, source: &str) -> String {
        format!(
            "`{}` cannot enforce {source}; run it without this restriction",
            self.path.join(" ")
        )
    }
}

#[cfg(test)]
mod tests {
    use clap::CommandFactory;

    use super::*;
    use crate::cli::{Cli, base_command, full_command};
    use crate::console::args::{restrictions, tokens};
    use crate::parts::commands::FRONT_END;

    #[test]
    fn options_are_moved_behind_the_command() {
        for (line, expected) in [
            (
                "a --endpoint x shard --insecure move s1",
                "a shard move --endpoint x --insecure s1",
            ),
            ("a --seed 1 eval --seed 2 x", "a --seed 1 eval --seed 2 x"),
            ("a --seed 1 eval x -- --seed 2", "a eval --seed 1 x -- --seed 2"),
            ("a shard --endpoint", "a shard --endpoint"),
            ("a --seed 1 fmt --help", "a --seed 1 fmt --help"),
            ("a -ojson fmt", "a fmt --format=json"),
            ("a -o json dump -o x", "a dump --format json -o x"),
            ("a --endpoint status eval 1", "a eval --endpoint status 1"),
            ("a --seed 1 x.rhai y --seed 2", "a run --seed 1 x.rhai y --seed 2"),
        ] {
            let program = base_command();
            let rewritten = FRONT_END.rewrite(&tokens::of_line(line), &program).unwrap();
            let args = SelectedCommand::find(&program, &rewritten).unwrap().args;
            assert_eq!(tokens::words(&args).join(" ".as_ref()), expected);
        }
    }

    #[test]
    fn scripts_take_every_option_but_those_of_the_repl() {
        let program = Cli::command();
        let others = program.get_arguments().filter(|option| !EVAL.takes(option));
        assert_eq!(Vec::from_iter(others.filter_map(Arg::get_long)), ["no-init", "prompt"]);
    }

    #[test]
    fn commands_declare_only_options_that_exist() {
        let program = full_command();
        let known = Vec::from_iter(program.get_arguments().filter_map(Arg::get_long));
        let mut commands = vec![&program];
        while let Some(command) = commands.pop() {
            commands.extend(command.get_subcommands());
            let shared = NONE.of_subcommand(command);
            let sets = shared.rare.iter().copied().flatten().chain(shared.usual);
            for name in sets.copied().flatten().chain(shared.unenforceable) {
                assert!(known.contains(name), "`{command}` declares --{name}");
            }
        }
    }

    #[test]
    fn every_restriction_is_protective() {
        for option in Cli::command().get_arguments() {
            let is_restriction = option.get_help_heading() == Some(restrictions::HELP_HEADING);
            assert!(!is_restriction || is_protective(option), "{option}");
        }
    }
}
