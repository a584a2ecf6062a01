//! The commands that only read a cluster, one per file. `agencysh_doctor` analyses; the commands read and print.
//!
//! `source` has the arguments that select what they read: agents, a coordinator, or a dump at some moment.

mod can_restart;
mod doctor;
mod events;
mod jobs;
mod layout;
mod servers;
mod shards;
mod size;
mod source;
mod status;

use agencysh_natives::NativeResult;
use clap::Subcommand;

pub(crate) use source::{SourceArgs, report_gaps};

use crate::console::args::source::SourceOptions;

use super::command_context::{CommandContext, usage_error};
use crate::console::ExitCode;
use crate::console::args::shared_options::READS_AGENCY;

#[derive(Clone, Debug, Subcommand)]
pub(crate) enum InspectCommand {
    /// Show whether anything is unavailable, since when, why, and what to do
    ///
    /// The agency cannot record the loss of its own quorum. `status` knows only that the loss happened after the last
    /// event.
    #[command(add = READS_AGENCY)]
    Status(status::StatusArgs),
    /// List agents, DB-servers and coordinators with their health
    #[command(add = READS_AGENCY)]
    Servers(servers::ServersArgs),
    /// List collections and shards with their replicas, the worst first
    #[command(add = READS_AGENCY)]
    Shards(shards::ShardsArgs),
    /// List supervision jobs and why they are waiting
    #[command(add = READS_AGENCY)]
    Jobs(jobs::JobsArgs),
    /// Show what makes an agency large
    #[command(add = READS_AGENCY)]
    Size(size::SizeArgs),
    /// List all problems with their causes, and fix those that can be fixed safely
    ///
    /// Each finding says what does not work, why, and what to do next; `agencysh doc FINDING` explains it. Nothing is
    /// changed without --fix.
    ///
    /// It reads the agency, and not the data. So it misses replicas that are listed as in sync but differ, which
    /// `shards --checksums` finds while there are no writes. It also misses a DB-server that is back under its old id
    /// with an empty data directory, although the followers of its shards then lose their documents too. A server that
    /// keeps restarting is only detected while its restarts are still in the agency's log. In an Active Failover
    /// deployment, only the health of the leader is checked.
    #[command(add = READS_AGENCY)]
    Doctor(doctor::DoctorArgs),
    /// Show what has happened, based on the agency's log
    ///
    /// Covers servers, elections, jobs, leaders, outages, collections, maintenance and locks, with one line per cause.
    #[command(add = READS_AGENCY)]
    Events(events::EventsArgs),
    /// Check whether servers can restart together without an outage
    ///
    /// Asks all servers whether they are alive, and lists the shards and logs that would get no new leader or could not
    /// be written. For agents, it checks whether a majority would remain.
    ///
    /// It cannot tell the maintenance mode of a hot backup from that of an operator.
    #[command(add = READS_AGENCY)]
    CanRestart(can_restart::CanRestartArgs),
}

impl InspectCommand {
    pub(crate) fn execute(&self, context: &CommandContext<'_>) -> NativeResult<ExitCode> {
        match self {
            Self::Status(args) => status::run(context, args),
            Self::Servers(args) => servers::run(context, args),
            Self::Shards(args) => shards::run(context, args),
            Self::Jobs(args) => jobs::run(context, args),
            Self::Size(args) => size::run(context, args),
            Self::Doctor(args) => doctor::run(context, args),
            Self::Events(args) => events::run(context, args),
            Self::CanRestart(args) => can_restart::run(context, args),
        }
    }
}
