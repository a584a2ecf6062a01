//! The commands that change a cluster. `agencysh_model` makes the decisions; this module reads, asks and writes.
//!
//! * `change`: the protocol of all changes: decide, show, ask, wait; `confirmed`: their commit, with the undo file
//! * `progress`: follows jobs until they end
//! * `shard`, `server`, `settings`: the commands

pub(crate) mod change;
mod confirmed;
mod progress;
mod server;
mod settings;
mod shard;

use agencysh_natives::NativeResult;
use clap::Subcommand;

use super::command_context::{CommandContext, usage_error};
use crate::console::ExitCode;
use crate::console::args::shared_options::CHANGES_AGENCY;

#[derive(Clone, Debug, Subcommand)]
pub(crate) enum AdminCommand {
    /// Move shards, balance them, or repair their leader or a follower
    #[command(subcommand, add = CHANGES_AGENCY)]
    #[command(after_help = crate::console::help::examples(&[
        "shard move s1234 DBServer0001 DBServer0003",
        "shard rebalance --dry-run",
    ]))]
    Shard(shard::ShardCommand),
    /// Take a server out of service, for a restart or permanently
    #[command(subcommand, add = CHANGES_AGENCY)]
    #[command(after_help = crate::console::help::examples(&[
        "server resign DBServer0002",
        "server clean-out DBServer0003",
    ]))]
    Server(server::ServerSubcommand),
    /// Change the settings of collections
    #[command(subcommand, add = CHANGES_AGENCY)]
    #[command(after_help = crate::console::help::examples(&["collection set shop --write-concern 2"]))]
    Collection(settings::CollectionCommand),
    /// Pause or resume the supervision
    #[command(subcommand, add = CHANGES_AGENCY)]
    #[command(after_help = crate::console::help::examples(&["maintenance on --for 600", "maintenance off"]))]
    Maintenance(settings::MaintenanceCommand),
}

impl AdminCommand {
    /// The arguments that name servers.
    fn servers_mut(&mut self) -> Vec<&mut String> {
        use server::ServerSubcommand::{CleanOut, Maintenance, Remove, Resign};
        use shard::ShardCommand::{Failover, Move, Resync};

        match self {
            Self::Shard(Move { from, to, .. }) => from.iter_mut().chain(to).collect(),
            Self::Server(Resign { server, .. } | Maintenance { server, .. }) => vec![server],
            Self::Shard(Resync { server, .. } | Failover { server, .. })
            | Self::Server(CleanOut { server, .. } | Remove { server, .. }) => server.iter_mut().collect(),
            _ => Vec::new(),
        }
    }

    pub(crate) fn execute(&self, context: &CommandContext<'_>) -> NativeResult<ExitCode> {
        let mut command = self.clone();
        for name in command.servers_mut() {
            *name = context.agency_name(name);
        }

        match &command {
            Self::Shard(command) => shard::run(context, command),
            Self::Server(command) => server::run(context, command),
            Self::Collection(settings::CollectionCommand::Set(args)) => settings::set_collections(context, args),
            Self::Maintenance(command) => settings::maintenance(context, command),
        }
    }
}
