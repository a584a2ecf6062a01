//! Shared parts of the commands that inspect and change a cluster: their agency, their output, and how they are run.
//!
//! The commands need [`CommandContext`], and [`AgencyCommand`] lists them for both the command line and the REPL: so
//! this file and `inspect` and `admin` use each other.

use std::sync::Arc;

use agencysh_client::AgencyClient;
use agencysh_cluster::Role;
use agencysh_natives::cluster::Clusters;
use agencysh_natives::{self as natives, NativeContext, NativeError, NativeResult, escape_control_characters};
use clap::{Command, FromArgMatches, Subcommand};
use serde_json::Value as Json;

use super::admin::AdminCommand;
use super::inspect::InspectCommand;
use crate::cli::command_runner;
use crate::cli::{CommandResult, ExitCode, GlobalOptions, OutputFormat, help, interrupt, output};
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

    fn execute(&self, host: &Host, format: OutputFormat) -> Result<ExitCode, HostError> {
        host.run_native(|run| match self {
            Self::Inspect(command) => command.execute(&CommandContext { run, format }),
            Self::Admin(command) => command.execute(&CommandContext { run, format }),
        })
    }
}

/// Runs a command of the command line; `name` is its first word.
pub(crate) fn run(options: &GlobalOptions, name: &str, command: &AgencyCommand) -> CommandResult {
    command_runner::run_in_host(options, name, |host| {
        interrupt::run_script(options, host, || command.execute(host, options.format))
    })
}

/// Runs a command of the REPL; `words` start with its name.
pub(crate) fn run_words(options: &GlobalOptions, host: &Host, words: Vec<String>) -> ExitCode {
    let root = AgencyCommand::all().mut_subcommands(help::add_repl_page);
    let matches = root.try_get_matches_from(words);

    match matches.and_then(|matches| AgencyCommand::from_arg_matches(&matches)) {
        Ok(command) => {
            let result = command.execute(host, options.format);
            result.unwrap_or_else(|error| command_runner::report(&options.reporter(), &error))
        }
        Err(error) => command_runner::report_usage(&error),
    }
}

/// The agency, the output and the permissions of a command.
pub(crate) struct CommandContext<'a> {
    pub(crate) run: &'a Arc<NativeContext>,
    pub(crate) format: OutputFormat,
}

impl CommandContext<'_> {
    pub(crate) fn client(&self) -> NativeResult<AgencyClient> {
        natives::agency::current_client(self.run)
    }

    /// Maps a name such as `dbserver1`, which only the run's cluster knows, to the server's name in the agency.
    pub(crate) fn agency_name(&self, name: &str) -> String {
        // Anything else is already a name in the agency, or is a dump.
        if Role::ALL.into_iter().any(|role| is_numbered(name, role))
            && let Ok(cluster) = self.run.extension::<Clusters>().current()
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
    pub(crate) fn say(&self, line: &str) {
        if self.is_text() {
            self.run.write(&format!("{}\n", escape_control_characters(line)));
        }
    }

    /// Like [`Self::say`], but wraps the text to fit the terminal. Continuation lines are indented.
    pub(crate) fn say_wrapped(&self, text: &str, indent: usize) {
        // Never wrap a command with quotes: if one line were pasted alone, the shell could run a quoted name.
        if text.contains("agencysh ") && text.contains('\'') {
            return self.say(text);
        }
        for line in wrap(&escape_control_characters(text), indent, output::columns()) {
            self.say(&line);
        }
    }

    /// Prints the machine-readable result, if the format asks for it.
    pub(crate) fn emit(&self, value: Json) -> NativeResult<()> {
        match self.format {
            OutputFormat::Json => self.run.write(&format!("{}\n", output::json_text(&value))),
            OutputFormat::Yaml => self.run.write(&natives::to_yaml(&natives::from_json(value))?),
            OutputFormat::Text | OutputFormat::Table => {}
        }
        Ok(())
    }

    /// Prints a line to stderr.
    pub(crate) fn note(&self, line: &str) {
        self.run.note(&escape_control_characters(line));
    }
}

/// Returns whether a name is a role with a number, such as `dbserver1`, unlike the short name `DBServer0001`.
fn is_numbered(name: &str, role: Role) -> bool {
    let number = name.strip_prefix(&role.to_string());
    number.is_some_and(|number| !number.starts_with('0') && number.parse::<u16>().is_ok())
}

/// Breaks text at spaces. The first line keeps its own indentation; a word that is too long has a line of its own.
///
/// A command moves to the next line as a whole, but is still broken if it does not fit there. `textwrap` has no such
/// rule. As one of its words, a command could not be broken at all, nor could a sentence that only mentions agencysh.
pub(crate) fn wrap(text: &str, indent: usize, columns: usize) -> Vec<String> {
    let words = text.trim_start_matches(' ');
    let mut lines = Vec::new();
    let mut line = text[..text.len() - words.len()].to_owned();
    let mut has_word = false;

    // `rest` is the text from the current word on, and `unit` the part of it that has to fit on the line.
    let mut rest = words;
    for word in words.split(' ') {
        // A command that does not fit begins a new line, so that it can be pasted.
        let unit = if word == "agencysh" {
            rest.split(';').next().unwrap_or(word)
        } else {
            word
        };
        rest = rest.get(word.len() + " ".len()..).unwrap_or_default();

        if has_word && line.chars().count() + 1 + unit.chars().count() > columns {
            lines.push(std::mem::replace(&mut line, " ".repeat(indent)));
        } else if has_word {
            line.push(' ');
        }
        line.push_str(word);
        has_word = true;
    }

    lines.push(line);
    lines
}

/// An error in the arguments, with exit code 2.
pub(crate) fn usage_error(subject: &str, message: impl Into<String>) -> NativeError {
    NativeError::without_number(format!("usage.{subject}"), natives::ErrorName::Error, message)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn text_is_broken_at_spaces_only() {
        assert_eq!(
            wrap("  a: bb ccc unbreakable d", 5, 11),
            ["  a: bb ccc", "     unbreakable", "     d"]
        );
    }

    #[test]
    fn a_command_stays_on_one_line() {
        assert_eq!(
            wrap("or else: agencysh rm a; wait", 2, 20),
            ["or else:", "  agencysh rm a;", "  wait"]
        );
    }
}
