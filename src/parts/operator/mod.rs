//! The operator's tools: the commands that inspect, change and dump a cluster. Their checks and the web page are in
//! `crates/operator`.
//!
//! * `inspect` reads a cluster, and `admin` changes it. Both get their cluster from `command_context`.
//! * `dump` takes and shows dumps, `replay` verifies their logs, and `ui` serves a web page.
//! * `findings` adds the findings of `doctor` to the reference.

mod admin;
pub(crate) mod command_context;
mod dump;
mod findings;
pub(crate) mod inspect;
mod replay;
mod ui;

use clap::Subcommand;

use crate::console::args::shared_options;
use crate::console::help::examples;
use crate::console::{CommandResult, GlobalOptions};

pub(crate) use agencysh_doctor::finding_ids;
pub(crate) use findings::finding_text;

#[derive(Debug, Subcommand)]
pub(crate) enum OperatorCommand {
    /// Write the state of all agents into one archive, or inspect such a dump
    ///
    /// Secrets are masked. The exit code is 0 if any agent returned data, 3 if none did, 4 if authentication failed,
    /// 124 after the deadline.
    #[command(after_help = examples(&[
        "dump --endpoint http://127.0.0.1:8531 --output before.zip",
        "dump log before.zip Plan/Version",
        "dump diff before.zip after.zip",
    ]))]
    #[command(add = shared_options::TAKES_DUMP)]
    Dump(dump::DumpArgs),
    /// Apply the log in a dump again, and compare the result with the recorded tree
    ///
    /// The exit code is 0 if they are equal, 5 if they differ, 2 if the dump cannot be read.
    #[command(after_help = examples(&[
        "replay dump.zip",
        "replay dump.zip --agent agent2",
    ]))]
    #[command(add = shared_options::READS_DUMP)]
    Replay(replay::ReplayArgs),
    /// Show a cluster or a dump as a web page
    ///
    /// The page shows problems, events, shards, jobs, the tree and its history. The command prints the address of the
    /// page and serves it until Ctrl-C.
    #[command(after_help = examples(&[
        "ui --endpoint http://127.0.0.1:8531",
        "ui dump.zip --html report.html",
        "ui before.zip after.zip",
    ]))]
    #[command(add = shared_options::UI)]
    Ui(ui::UiArgs),
    #[command(flatten)]
    Agency(command_context::AgencyCommand),
}

impl OperatorCommand {
    /// `name` is its first word on the command line.
    pub(crate) fn run(self, options: &GlobalOptions, name: &str) -> CommandResult {
        match self {
            Self::Dump(args) => dump::run(options, &args),
            Self::Replay(args) => Ok(replay::run(options, &args)),
            Self::Ui(args) => ui::run(options, &args),
            Self::Agency(command) => command_context::run(options, name, &command),
        }
    }
}
