//! Shared parts of the commands that inspect and change a cluster: their agency, their output, and how they are run.
//!
//! The commands need [`CommandContext`], and [`AgencyCommand`] lists them for both the command line and the REPL: so
//! this file and `inspect` and `admin` use each other.

use std::path::Path;
use std::sync::{Arc, Mutex, OnceLock};

use agencysh_client::AgencyClient;
use agencysh_cluster::Role;
use agencysh_dump::source::{Moment, Source};
use agencysh_model::{Advice, AdvicePart, AdviceTarget, Refusal};
use agencysh_natives::{self as natives, NativeContext, NativeError, NativeResult, escape_control_characters};
use agencysh_os::lock;
use clap::{Command, FromArgMatches, Subcommand};
use serde_json::Value as Json;

use super::admin::AdminCommand;
use super::inspect::InspectCommand;
use crate::console::prompt_commands::{CommandOutcome, format_of, with_format_options};
use crate::console::{CommandResult, ExitCode, GlobalOptions, OutputFormat, command_runner, help, interrupt, output};
use crate::host::{Host, HostError};

/// The commands that run in a [`CommandContext`], on the command line and in the REPL.
#[derive(Clone, Debug, Subcommand)]
pub(crate) enum AgencyCommand {
    #[command(flatten)]
    Inspect(InspectCommand),
    #[command(flatten)]
    Admin(AdminCommand),
}

impl AgencyCommand {
    /// Returns all commands as subcommands of one unnamed command.
    pub(crate) fn all() -> Command {
        Self::augment_subcommands(Command::new("").no_binary_name(true).subcommand_required(true))
    }

    /// The names of all commands.
    pub(crate) fn names() -> Vec<String> {
        Self::all()
            .get_subcommands()
            .map(|command| command.get_name().to_owned())
            .collect()
    }

    fn execute(&self, host: &Host, format: OutputFormat, kept: Option<&KeptValue>) -> Result<ExitCode, HostError> {
        host.run_native(|run| {
            let context = CommandContext {
                kept,
                ..CommandContext::new(run, format)
            };
            match self {
                Self::Inspect(command) => command.execute(&context),
                Self::Admin(command) => command.execute(&context),
            }
        })
    }
}

/// Runs a command of the command line; `name` is its first word.
pub(crate) fn run(options: &GlobalOptions, name: &str, command: &AgencyCommand) -> CommandResult {
    command_runner::run_in_host(options, name, |host| {
        interrupt::run_script(options, host, || command.execute(host, options.format, None))
    })
}

/// Runs a command of the REPL; `words` start with its name.
pub(crate) fn run_words(options: &GlobalOptions, host: &Host, words: Vec<String>) -> CommandOutcome {
    let root = AgencyCommand::all().mut_subcommands(|command| help::add_repl_page(with_format_options(command)));
    let matches = root.try_get_matches_from(words);
    let (command, matches) = match matches.and_then(|matches| Ok((AgencyCommand::from_arg_matches(&matches)?, matches)))
    {
        Ok(parsed) => parsed,
        Err(error) => return command_runner::report_usage(&error).into(),
    };

    let format = matches.subcommand().map(|(_, own)| format_of(own, options.format));
    let kept = KeptValue::default();
    let result = command.execute(host, format.unwrap_or(options.format), Some(&kept));
    let value = natives::from_json(lock(&kept).take());
    let code = result.unwrap_or_else(|error| command_runner::report(&options.reporter(), &error));
    CommandOutcome { code, value }
}

/// The latest result of a command at the prompt.
type KeptValue = Mutex<Json>;

/// The agency, the output and the permissions of a command.
pub(crate) struct CommandContext<'a> {
    pub(crate) run: &'a Arc<NativeContext>,
    pub(crate) format: OutputFormat,
    /// The target of advice, once the command has opened a dump.
    dump: OnceLock<AdviceTarget>,
    kept: Option<&'a KeptValue>,
    /// Whether its result is only kept, and not printed.
    is_silent: bool,
}

impl<'a> CommandContext<'a> {
    pub(crate) fn new(run: &'a Arc<NativeContext>, format: OutputFormat) -> Self {
        Self {
            run,
            format,
            dump: OnceLock::new(),
            kept: None,
            is_silent: false,
        }
    }

    /// Calls `report` for its machine-readable result, if the command prints text and that result is needed as well.
    pub(crate) fn keep_result(&self, report: impl FnOnce(&Self) -> NativeResult<()>) -> NativeResult<()> {
        if self.kept.is_none() || !self.is_text() {
            return Ok(());
        }
        report(&Self {
            dump: self.dump.clone(),
            kept: self.kept,
            is_silent: true,
            ..Self::new(self.run, OutputFormat::Json)
        })
    }

    /// Opens a dump, or else the running cluster.
    pub(crate) fn open(&self, dump: Option<&Path>, at: Option<Moment>) -> NativeResult<Source> {
        let source = natives::open_source(self.run, dump.map(Path::to_string_lossy).as_deref(), at)?;
        if let Some(file) = dump {
            self.dump.get_or_init(|| natives::dump_advice_target(file, at));
        }
        Ok(source)
    }

    /// What the command examines, as the target of the commands that it recommends.
    pub(crate) fn advice_target(&self) -> AdviceTarget {
        if let Some(dump) = self.dump.get() {
            return dump.clone();
        }
        match self.client() {
            Ok(client) => natives::advice_target(self.run, &client),
            Err(_) => AdviceTarget::placeholder(),
        }
    }

    /// The text of a message, whose commands end with their target.
    pub(crate) fn text_of(&self, message: impl Into<Advice>) -> String {
        let message = message.into();
        message.text_for(&self.target_for(&message))
    }

    /// Most lines have no command, and need no look at the target.
    fn target_for(&self, message: &Advice) -> AdviceTarget {
        if message.has_commands() {
            self.advice_target()
        } else {
            AdviceTarget::default()
        }
    }

    pub(crate) fn refusal_error(&self, refusal: &Refusal) -> NativeError {
        natives::refusal_error(refusal, &self.advice_target())
    }

    pub(crate) fn client(&self) -> NativeResult<AgencyClient> {
        agencysh_runtime::run_target::current_client(self.run)
    }

    /// Maps a name such as `dbserver1`, which only the run's cluster knows, to the server's name in the agency.
    pub(crate) fn agency_name(&self, name: &str) -> String {
        // Anything else is already a name in the agency, or is a dump.
        if Role::ALL.into_iter().any(|role| is_numbered(name, role))
            && let Ok(cluster) = self.run.target.clusters.current()
            && let Ok(server) = cluster.find(name)
            && let Some(known) = cluster.short_name(&server).ok().flatten().or(server.id)
        {
            return known;
        }
        name.to_owned()
    }

    /// Returns whether the output is human-readable text.
    pub(crate) fn is_text(&self) -> bool {
        matches!(self.format, OutputFormat::Text | OutputFormat::Table)
    }

    /// Prints a line of human-readable output. Control characters are escaped, because names come from the agency.
    pub(crate) fn say(&self, line: impl Into<Advice>) {
        if self.is_text() {
            self.run
                .write(&format!("{}\n", escape_control_characters(&self.text_of(line))));
        }
    }

    /// Like [`Self::say`], but wraps the text to fit the terminal. Continuation lines are indented.
    pub(crate) fn say_wrapped(&self, message: impl Into<Advice>, indent: usize) {
        let message = message.into();
        for line in wrap(
            &message.parts_for(&self.target_for(&message)),
            indent,
            output::columns(),
        ) {
            self.say(line);
        }
    }

    /// Prints the machine-readable result, if the format asks for it. At the prompt, it is also kept.
    pub(crate) fn emit(&self, value: Json) -> NativeResult<()> {
        if let Some(kept) = self.kept {
            lock(kept).clone_from(&value);
        }
        match self.format {
            _ if self.is_silent => {}
            OutputFormat::Json => self.run.write(&format!("{}\n", output::json_text(&value))),
            OutputFormat::Yaml => self.run.write(&natives::to_yaml(&natives::from_json(value))?),
            OutputFormat::Text | OutputFormat::Table => {}
        }
        Ok(())
    }

    /// Prints a line to stderr.
    pub(crate) fn note(&self, line: impl Into<Advice>) {
        self.run.note(&escape_control_characters(&self.text_of(line)));
    }
}

/// Returns whether a name is a role with a number, such as `dbserver1`, unlike the short name `DBServer0001`.
fn is_numbered(name: &str, role: Role) -> bool {
    let number = name.strip_prefix(&role.to_string());
    number.is_some_and(|number| !number.starts_with('0') && number.parse::<u16>().is_ok())
}

/// Breaks text at spaces. The first line keeps its own indentation; a word that is too long has a line of its own.
///
/// A command is never broken: pasted alone, its first line would run without the target.
fn wrap(parts: &[AdvicePart], indent: usize, columns: usize) -> Vec<String> {
    let mut words = words_of(parts).into_iter();
    let mut lines = Vec::new();
    let mut line = words.next().unwrap_or_default();
    for word in words {
        // After a label alone, a new line would gain no room.
        let width = line.chars().count();
        if width > indent && width + 1 + word.chars().count() > columns {
            lines.push(std::mem::replace(&mut line, " ".repeat(indent)));
        } else {
            line.push(' ');
        }
        line.push_str(&word);
    }

    lines.push(line);
    lines
}

/// Splits a message at the spaces of its prose, with control characters escaped.
fn words_of(parts: &[AdvicePart]) -> Vec<String> {
    let mut words = Vec::new();
    let mut word = String::new();
    for part in parts {
        match part {
            AdvicePart::Command(command) => word += &escape_control_characters(command),
            AdvicePart::Text(text) => {
                for letter in escape_control_characters(text).chars() {
                    if letter == ' ' {
                        words.push(std::mem::take(&mut word));
                    } else {
                        word.push(letter);
                    }
                }
            }
        }
    }

    words.push(word);
    words
}

/// An error in the arguments, with exit code 2.
pub(crate) fn usage_error(kind: &str, message: impl Into<String>) -> NativeError {
    NativeError::without_number(kind, natives::ErrorName::Error, message)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn text_is_broken_at_spaces_only() {
        assert_eq!(
            wrap(&[AdvicePart::Text("  a: bb ccc unbreakable d".to_owned())], 5, 11),
            ["  a: bb ccc", "     unbreakable", "     d"]
        );
    }

    #[test]
    fn a_command_stays_on_one_line() {
        let advice = agencysh_model::advice!["or else: ", Advice::command("rm a"), "; wait"];
        assert_eq!(
            wrap(&advice.parts_for(&AdviceTarget::placeholder()), 2, 20),
            ["or else:", "  agencysh rm a --endpoint URL;", "  wait"]
        );
    }
}
