//! `collection set`, `maintenance on` and `maintenance off`.

use std::time::Duration;

use agencysh_client::AgencyClient;
use agencysh_model::repair::collection::{self, Settings};
use agencysh_model::repair::{maintenance, see_doctor};
use agencysh_model::{Tree, advice, paths};
use agencysh_natives::NativeResult;
use clap::{ArgGroup, Args, Subcommand};

use super::change::{ChangeOptions, after_help};
use super::progress::has_supervision;
use super::{CommandContext, ExitCode};
use crate::console::parse_seconds;

#[derive(Clone, Debug, Subcommand)]
pub(crate) enum CollectionCommand {
    /// Change the write concern, waitForSync or a missing sharding strategy of collections
    ///
    /// Give at least one of the three settings. With replication version 2, the change applies to whole collection
    /// groups, and so to all collections in them.
    #[command(after_help = after_help(&[
        "collection set shop --write-concern 2",
        "collection set shop --collection orders --wait-for-sync true",
    ]))]
    Set(SetArgs),
}

#[derive(Clone, Debug, Args)]
#[command(override_usage = "agencysh collection set [OPTIONS] <DATABASE>")]
#[command(group = ArgGroup::new("settings").required(true).multiple(true))]
pub(crate) struct SetArgs {
    /// The database of the collections
    #[arg(value_name = "DATABASE")]
    database_name: String,
    /// Only this collection; otherwise the write concern also becomes the default of the database
    #[arg(long, value_name = "NAME")]
    collection: Vec<String>,
    /// The number of replicas that must be in sync for a write
    #[arg(long, value_name = "NUMBER", group = "settings")]
    write_concern: Option<u64>,
    /// Whether a write waits for the disk; a system collection is changed only if you name it
    #[arg(long, value_name = "BOOLEAN", group = "settings")]
    wait_for_sync: Option<bool>,
    /// Sharding strategy for collections that have none; use `hash` for those created since version 3.4
    #[arg(long, value_name = "NAME", group = "settings")]
    sharding_strategy: Option<String>,
    #[command(flatten)]
    change: ChangeOptions,
}

#[derive(Clone, Debug, Subcommand)]
pub(crate) enum MaintenanceCommand {
    /// Stop the supervision: no health is monitored, nothing fails over, and no job runs
    #[command(after_help = after_help(&["maintenance on --for 600"]))]
    On {
        /// Duration of the maintenance
        #[arg(long = "for", value_name = "SECONDS", default_value = "3600", value_parser = parse_seconds)]
        duration: Duration,
        #[command(flatten)]
        change: ChangeOptions,
    },
    /// Resume the supervision, and remove the hot backup lock if it has expired
    #[command(after_help = after_help(&["maintenance off"]))]
    Off {
        /// Remove the hot backup lock even if it has not expired
        #[arg(long)]
        force: bool,
        #[command(flatten)]
        change: ChangeOptions,
    },
}

pub(super) fn set_collections(context: &CommandContext<'_>, args: &SetArgs) -> NativeResult<ExitCode> {
    let settings = Settings {
        collections: args.collection.clone(),
        write_concern: args.write_concern,
        wait_for_sync: args.wait_for_sync,
        sharding_strategy: args.sharding_strategy.clone(),
    };
    context.change(
        &args.change,
        |snapshot| collection::set(snapshot, &args.database_name, &settings),
        |_| Ok(true),
    )
}

pub(super) fn maintenance(context: &CommandContext<'_>, command: &MaintenanceCommand) -> NativeResult<ExitCode> {
    match command {
        MaintenanceCommand::On { duration, change } => context.change(
            change,
            |snapshot| maintenance::start(snapshot, *duration),
            |client| wait_for_mode(context, client, "Maintenance"),
        ),
        MaintenanceCommand::Off { force, change } => context.change(
            change,
            |snapshot| maintenance::stop(snapshot, *force),
            |client| wait_for_mode(context, client, "Normal"),
        ),
    }
}

fn wait_for_mode(context: &CommandContext<'_>, client: &AgencyClient, mode: &str) -> NativeResult<bool> {
    wait_for_supervision(context, client, &[paths::SUPERVISION_STATE], |tree| {
        tree.string(paths::SUPERVISION_MODE) == Some(mode)
    })
}

/// Waits until the supervision has acted on a request, for at most the timeout of an operation; returns whether it has.
///
/// `is_in_effect` sees a tree with only `paths`. Without a supervision nothing would ever act, so the written request
/// counts as success.
pub(super) fn wait_for_supervision(
    context: &CommandContext<'_>,
    client: &AgencyClient,
    paths: &[&str],
    is_in_effect: impl Fn(&Tree) -> bool,
) -> NativeResult<bool> {
    if !has_supervision(client)? {
        return Ok(true);
    }

    let mut changes = client.subscribe(paths);
    let environment = client.control().environment();
    let start = environment.now();
    while !is_in_effect(&Tree::from(client.read(paths)?)) {
        let Some(remaining) = client.timeout().checked_sub(environment.since(start)) else {
            context.note(advice![
                "the request is written, but the supervision has not acted on it",
                see_doctor()
            ]);
            return Ok(false);
        };
        changes.wait(remaining)?;
    }

    Ok(true)
}
