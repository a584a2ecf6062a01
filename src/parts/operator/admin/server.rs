//! `server clean-out`, `server resign`, `server remove` and `server maintenance`.

use std::cell::Cell;
use std::time::Duration;

use agencysh_client::AgencyClient;
use agencysh_model::repair::server::{self, Replicas};
use agencysh_model::repair::{job, maintenance};
use agencysh_model::words::{listed, server_with_state};
use agencysh_model::{Change, Role, Server, Tree, paths};
use agencysh_natives::NativeResult;
use clap::{Subcommand, ValueEnum};
use serde_json::json;

use super::change::{ChangeOptions, ChangeOutcome, after_help};
use super::progress::{self, JobEnd};
use super::settings::wait_for_supervision;
use super::{CommandContext, ExitCode};
use crate::console::parse_seconds;

#[derive(Clone, Debug, Subcommand)]
pub(crate) enum ServerSubcommand {
    /// Move all shards and logs off a DB-server, and wait until that is done; without a server, list candidates
    ///
    /// Ctrl-C only stops the progress display. Run the same command to watch again, or add --abort to stop the job.
    ///
    /// If another clean-out or resignation is queued or running, this first waits until that one has ended, for at most
    /// --timeout seconds.
    #[command(after_help = after_help(&[
        "server clean-out DBServer0003",
        "server clean-out --abort 7012",
    ]))]
    CleanOut {
        /// Id, short name or endpoint of the DB-server
        server: Option<String>,
        /// Abort this clean-out instead
        #[arg(long, value_name = "JOB", conflicts_with = "server")]
        abort: Option<String>,
        #[command(flatten)]
        change: ChangeOptions,
    },
    /// Hand the shards that a DB-server leads over to their followers, for example before a restart, and wait
    ///
    /// The server keeps its data as a follower, and gets the leaderships back after its restart.
    ///
    /// If another clean-out or resignation is queued, this waits until that one has started. If it needs a resigning
    /// server as a destination, it waits until that one has finished.
    #[command(after_help = after_help(&["server resign DBServer0002"]))]
    Resign {
        /// Id, short name or endpoint of the DB-server
        server: String,
        #[command(flatten)]
        change: ChangeOptions,
    },
    /// Remove a FAILED DB-server or coordinator that the Plan no longer uses; without a server, list the FAILED ones
    ///
    /// If a removed server comes back, it registers again.
    #[command(after_help = after_help(&["server remove", "server remove DBServer0003"]))]
    Remove {
        /// Id, short name or endpoint of the server
        server: Option<String>,
        #[command(flatten)]
        change: ChangeOptions,
    },
    /// Turn maintenance on or off for a DB-server; while it is on, the server can be down without a failover
    #[command(after_help = after_help(&[
        "server maintenance DBServer0002 on --for 600",
        "server maintenance DBServer0002 off",
    ]))]
    Maintenance {
        /// Id, short name or endpoint of the DB-server
        server: String,
        /// Whether to begin or end the maintenance
        #[arg(value_enum)]
        mode: Switch,
        /// Duration of the maintenance
        #[arg(long = "for", value_name = "SECONDS", default_value = "3600", value_parser = parse_seconds)]
        duration: Duration,
        #[command(flatten)]
        change: ChangeOptions,
    },
}

#[derive(Clone, Copy, Debug, PartialEq, Eq, ValueEnum)]
pub(crate) enum Switch {
    On,
    Off,
}

pub(super) fn run(context: &CommandContext<'_>, command: &ServerSubcommand) -> NativeResult<ExitCode> {
    match command {
        ServerSubcommand::CleanOut {
            abort: Some(job),
            change,
            ..
        } => abort(context, job, change),
        ServerSubcommand::CleanOut {
            server: Some(name),
            change,
            ..
        } => context.change(
            change,
            |snapshot| server::clean_out(snapshot, name),
            |client| confirm_none_left(context, client, name, Replicas::All),
        ),
        ServerSubcommand::CleanOut { .. } => list(context, "no DB-server can be cleaned out", |server| {
            server.role() == Some(Role::DbServer) && server.is_good() && !server.is_cleaned()
        }),
        ServerSubcommand::Resign { server: name, change } => {
            let undo_moves = true;
            context.change(
                change,
                |snapshot| server::resign(snapshot, name, undo_moves),
                |client| confirm_none_left(context, client, name, Replicas::Leaders),
            )
        }
        ServerSubcommand::Remove {
            server: Some(name),
            change,
        } => context.change(change, |snapshot| server::remove(snapshot, name), |_| Ok(true)),
        ServerSubcommand::Remove { .. } => list(context, "no server is FAILED", |server| server.is_failed()),
        ServerSubcommand::Maintenance {
            server: name,
            mode,
            duration,
            change,
        } => set_maintenance(context, name, *mode, *duration, change),
    }
}

/// Requests the start or the end of a server's maintenance, and waits until the supervision has put it into effect.
fn set_maintenance(
    context: &CommandContext<'_>,
    name: &str,
    mode: Switch,
    duration: Duration,
    options: &ChangeOptions,
) -> NativeResult<ExitCode> {
    // All paths but the first are needed to find the server by its name.
    let watched = [
        paths::CURRENT_SERVER_MAINTENANCE,
        paths::REGISTERED_SERVERS,
        paths::HEALTH,
        paths::SHORT_IDS,
    ];

    // If the supervision itself is in maintenance, it acts only later (the preview says so). Do not wait for it.
    let is_delayed = Cell::new(false);
    context.change(
        options,
        |snapshot| {
            // This read only decides whether to wait, so it must not become a precondition.
            is_delayed.set(snapshot.tree.without_recording().maintenance(snapshot.now).is_active());
            match mode {
                Switch::On => maintenance::start_for_server(snapshot, name, duration),
                Switch::Off => maintenance::stop_for_server(snapshot, name),
            }
        },
        |client| {
            if is_delayed.get() {
                return Ok(true);
            }
            wait_for_supervision(context, client, &watched, |tree| is_in_mode(tree, name, mode))
        },
    )
}

/// Returns whether the maintenance of a server is as requested, or the server is gone.
fn is_in_mode(tree: &Tree, name: &str, mode: Switch) -> bool {
    tree.find_server(name)
        .is_none_or(|server| server.is_in_maintenance() == (mode == Switch::On))
}

/// Returns whether a server has no replicas (or leaderships) left, and lists any that remain.
///
/// A job also counts as finished if it had to leave some shards or logs where they are.
fn confirm_none_left(
    context: &CommandContext<'_>,
    client: &AgencyClient,
    name: &str,
    which: Replicas,
) -> NativeResult<bool> {
    let tree = client.tree()?;
    let Some(server) = tree.find_server(name) else {
        return Ok(true);
    };

    let left = server::replicas_on(&tree, server.id, which);
    if !left.is_empty() {
        let verb = if which == Replicas::Leaders { "leads" } else { "has" };
        context.note(format!(
            "the job has ended, but {} still {verb} {}",
            server.name(),
            listed(&left)
        ));
    }

    Ok(left.is_empty())
}

/// Aborts a job and waits for its end. An aborted job ends as failed, which is success here.
pub(super) fn abort(context: &CommandContext<'_>, id: &str, options: &ChangeOptions) -> NativeResult<ExitCode> {
    let client = context.client_with_quorum()?;
    let change = Change::of(&client.snapshot_of_tree()?, |snapshot| job::abort(snapshot, id))
        .map_err(|refusal| context.refusal_error(&refusal))?;
    let outcome = context.apply(&client, &change, options)?;

    // Even if there was nothing to write, the job may not have ended yet.
    let awaits_end = outcome == ChangeOutcome::Applied || (outcome == ChangeOutcome::Unneeded && !options.dry_run);
    if !awaits_end {
        return Ok(outcome.exit_code());
    }

    match progress::follow(context, &client, id)? {
        JobEnd::Failed(_) => context.report_done(&change),
        JobEnd::Finished => context.say(format!("job {id} has finished before it could be aborted")),
        JobEnd::NotRun => return Ok(ExitCode::FAILED),
    }
    Ok(ExitCode::OK)
}

/// Lists the matching servers, or prints `if_empty`.
fn list(
    context: &CommandContext<'_>,
    if_empty: &str,
    is_listed: impl Fn(&Server<'_>) -> bool,
) -> NativeResult<ExitCode> {
    let snapshot = context.client_with_quorum()?.snapshot_of_tree()?;
    let mut ids = Vec::new();
    for server in snapshot.tree.known_servers().into_iter().filter(is_listed) {
        context.say(format!("{} {}", server.id, server_with_state(&snapshot, server.id)));
        ids.push(server.id);
    }

    if ids.is_empty() {
        context.say(if_empty);
    }
    context.emit(json!(ids))?;
    Ok(ExitCode::OK)
}
