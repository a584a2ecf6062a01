//! The commands that diagnose and change a cluster. They decide in `agencysh_doctor`; here they read, ask and write.
//!
//! * `change`: the protocol of all changes: show, ask, write the undo file, send
//! * `progress`: follows jobs until they end
//! * `doctor`, `can_restart`, `shard`, `server`, `settings`: the commands

mod can_restart;
mod change;
mod doctor;
mod progress;
mod server;
mod settings;
mod shard;

use std::path::Path;
use std::sync::Arc;

use agencysh_doctor::Refusal;
use agencysh_model::Snapshot;
use clap::{Command, FromArgMatches, Subcommand};
use serde_json::Value as Json;

use super::{
    CommandResult, ExitCode, GlobalOptions, OutputFormat, interrupt, output, script_commands,
};
use crate::client::AgencyClient;
use crate::cluster::Role;
use crate::host::Host;
use crate::natives::cluster::Clusters;
use crate::natives::{self, NativeContext, NativeError, NativeResult, escape_control_characters};

/// Width of text on wide terminals, and in pipes.
const MAX_COLUMNS: usize = 100;

#[derive(Clone, Debug, Subcommand)]
pub(super) enum AdminCommand {
    /// Find problems in an agency or a dump, and fix those that can be fixed without a loss of data
    ///
    /// Each finding says what does not work, why, and what to do next; `agencysh doc FINDING` explains it. Entries
    /// with the same cause, such as the shards of a failed server, are one finding.
    Doctor(doctor::DoctorArgs),
    /// Tell whether servers can restart together without an outage
    ///
    /// Asks all servers whether they are alive, and lists the shards and logs that would get no new leader or could not
    /// be written. For agents it tells whether a majority would be left.
    CanRestart(can_restart::CanRestartArgs),
    /// Move shards, balance them, or repair their leader or a follower
    #[command(subcommand)]
    Shard(shard::ShardCommand),
    /// Take a server out of service: for a restart, or for good
    #[command(subcommand)]
    Server(server::ServerCommand),
    /// Change the settings of collections
    #[command(subcommand)]
    Collection(settings::CollectionCommand),
    /// Stop the supervision for a time, or let it continue
    #[command(subcommand)]
    Maintenance(settings::MaintenanceCommand),
}

impl AdminCommand {
    /// The names of all commands.
    pub(super) fn names() -> Vec<String> {
        let commands = Self::augment_subcommands(Command::new(""));
        commands.get_subcommands().map(|command| command.get_name().to_owned()).collect()
    }

    /// The arguments that name servers.
    fn servers_mut(&mut self) -> Vec<&mut String> {
        use server::ServerCommand::{CleanOut, Maintenance, Remove, Resign};
        use shard::ShardCommand::{Failover, Move, Resync};

        match self {
            Self::CanRestart(args) => args.servers.iter_mut().collect(),
            Self::Shard(Move { from, to, .. }) => vec![from, to],
            Self::Server(Resign { server, .. } | Maintenance { server, .. }) => vec![server],
            Self::Shard(Resync { server, .. } | Failover { server, .. })
            | Self::Server(CleanOut { server, .. } | Remove { server, .. }) => {
                server.iter_mut().collect()
            }
            _ => Vec::new(),
        }
    }

    /// Replaces names such as `dbserver1`, which only the run's cluster knows, by those of the agency's tree.
    fn with_names_of_agency(&self, run: &NativeContext) -> Self {
        let mut command = self.clone();
        let clusters = run.extension::<Clusters>();
        let Ok(cluster) = clusters.current() else { return command };

        for name in command.servers_mut() {
            let is_numbered = |role: Role| {
                let number = name.strip_prefix(&role.to_string());
                number
                    .is_some_and(|number| !number.starts_with('0') && number.parse::<u16>().is_ok())
            };
            // anything else is a name of the agency already, or a dump
            if Role::ALL.into_iter().any(is_numbered)
                && let Ok(server) = cluster.find(name)
                && let Some(known) = cluster.short_name(&server).or(server.id)
            {
                *name = known;
            }
        }
        command
    }

    fn execute(&self, session: &AdminSession<'_>) -> NativeResult<ExitCode> {
        match &self.with_names_of_agency(session.run) {
            Self::Doctor(args) => doctor::run(session, args),
            Self::CanRestart(args) => can_restart::run(session, args),
            Self::Shard(command) => shard::run(session, command),
            Self::Server(command) => server::run(session, command),
            Self::Collection(settings::CollectionCommand::Set(args)) => {
                settings::set_collections(session, args)
            }
            Self::Maintenance(command) => settings::maintenance(session, command),
        }
    }
}

/// Runs a command of the command line; `name` is its first word.
pub(super) fn run(options: &GlobalOptions, name: &str, command: &AdminCommand) -> CommandResult {
    script_commands::run_in_host(options, name, |host| {
        interrupt::run_script(host.interrupt_handle(), options.reporter(), || {
            host.run_native(|run| command.execute(&AdminSession { run, format: options.format }))
        })
    })
}

/// Runs a command of the REPL; `words` begin with its name.
pub(super) fn run_words(options: &GlobalOptions, host: &Host, words: Vec<String>) -> ExitCode {
    let root =
        Command::new("").no_binary_name(true).subcommand_required(true).max_term_width(MAX_COLUMNS);
    let matches = AdminCommand::augment_subcommands(root).try_get_matches_from(words);
    match matches.and_then(|matches| AdminCommand::from_arg_matches(&matches)) {
        Ok(command) => {
            let result = host
                .run_native(|run| command.execute(&AdminSession { run, format: options.format }));
            result.unwrap_or_else(|error| script_commands::report(&options.reporter(), &error))
        }
        Err(error) => script_commands::report_usage(&error),
    }
}

/// The agency, the output and the permissions of a command.
struct AdminSession<'a> {
    run: &'a Arc<NativeContext>,
    format: OutputFormat,
}

impl AdminSession<'_> {
    fn client(&self) -> NativeResult<AgencyClient> {
        natives::agency::current_client(self.run)
    }

    /// Reads a dump, or else the agency with its agents.
    fn snapshot(&self, dump: Option<&Path>) -> NativeResult<Snapshot> {
        let Some(path) = dump else { return Ok(self.client()?.snapshot(&[])?) };
        let dump = natives::open_dump(self.run, &path.to_string_lossy());
        dump.and_then(|dump| natives::snapshot_of_dump(self.run, &dump)).map_err(|error| {
            if error.kind().starts_with("dump.") {
                usage_error("dump", error.message())
            } else {
                error
            }
        })
    }

    /// Returns whether the output is for people.
    fn is_text(&self) -> bool {
        matches!(self.format, OutputFormat::Text | OutputFormat::Table)
    }

    /// Prints a line for people. Names in it come from the agency, so that control characters are escaped.
    fn say(&self, line: &str) {
        if self.is_text() {
            self.run.write(&format!("{}\n", escape_control_characters(line)));
        }
    }

    /// Like [`Self::say`], in lines that fit the terminal; those after the first are indented.
    fn say_wrapped(&self, text: &str, indent: usize) {
        // One line of a broken command could be pasted alone, which would run a quoted name.
        if text.contains("agencysh ") && text.contains('\'') {
            return self.say(text);
        }
        for line in wrap(&escape_control_characters(text), indent, columns()) {
            self.say(&line);
        }
    }

    /// Prints the result for programs, if the format asks for it.
    fn emit(&self, value: Json) -> NativeResult<()> {
        match self.format {
            OutputFormat::Json => self.run.write(&format!("{}\n", output::json_text(&value))),
            OutputFormat::Yaml => self.run.write(&natives::to_yaml(&natives::from_json(value))?),
            OutputFormat::Text | OutputFormat::Table => {}
        }
        Ok(())
    }

    /// Prints a line to stderr.
    fn note(&self, line: &str) {
        self.run.note(&escape_control_characters(line));
    }
}

fn columns() -> usize {
    let terminal = terminal_size::terminal_size_of(std::io::stdout());
    terminal.map_or(MAX_COLUMNS, |(width, _)| usize::from(width.0).min(MAX_COLUMNS))
}

/// Breaks text at spaces. The first line keeps its own indentation; a word that is too long has a line of its own.
fn wrap(text: &str, indent: usize, columns: usize) -> Vec<String> {
    let words = text.trim_start_matches(' ');
    let mut lines = Vec::new();
    let (mut line, mut has_word) = (text[..text.len() - words.len()].to_owned(), false);
    for word in words.split(' ') {
        if has_word && line.chars().count() + 1 + word.chars().count() > columns {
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
fn usage_error(subject: &str, message: impl Into<String>) -> NativeError {
    NativeError::without_number(format!("usage.{subject}"), natives::ErrorName::Error, message)
}

fn refusal_error(refusal: Refusal) -> NativeError {
    match refusal {
        Refusal::UnknownName(message) => usage_error("name", message),
        Refusal::WrongState(message) => NativeError::without_number(
            "change.refused",
            natives::ErrorName::Error,
            format!("nothing is changed: {message}"),
        ),
    }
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
}
