//! `shard move`, `shard rebalance`, `shard resync` and `shard failover`.
//!
//! All but `rebalance` are one transaction, and go through `CommandContext::change`. A rebalancing asks once for its
//! whole plan, and `MoveQueue` then creates the jobs a few at a time.

use std::collections::VecDeque;
use std::num::NonZeroUsize;
use std::path::PathBuf;
use std::time::Duration;

use agencysh_client::{AgencyClient, ChangeDecider, CommitFailure, Mirror};
use agencysh_model::repair::rebalance::{self, Move, Rebalancing};
use agencysh_model::repair::shard;
use agencysh_model::words::{count, names, server_with_state};
use agencysh_model::{Advice, Change, Comparison, Scope, Shard, Snapshot, advice, paths};
use agencysh_natives::{NativeError, NativeResult, source_error};
use clap::{Args, Subcommand};
use serde_json::json;

use super::change::{ChangeOptions, MAX_ATTEMPTS, after_help};
use super::progress::{JobEnd, JobWatch, has_supervision, job_end, note_if_stopped};
use super::{CommandContext, ExitCode, usage_error};
use crate::host::kinds;

/// Time to wait for the replacement of a diverged follower, and the pause between two checks.
const REPLACEMENT_TIMEOUT: Duration = Duration::from_secs(120);
const POLL_INTERVAL: Duration = Duration::from_secs(1);

#[derive(Clone, Debug, Subcommand)]
pub(crate) enum ShardCommand {
    /// Move a replica of a shard to another DB-server, and wait until that is done
    ///
    /// Shards that are distributed like this one move with it. If FROM is the leader and TO is a follower, the two swap
    /// roles.
    #[command(after_help = after_help(&["shard move s1234 DBServer0001 DBServer0003", "shard move --abort 7012"]))]
    Move {
        /// A shard, such as s1234
        #[arg(required_unless_present = "abort", requires = "to")]
        shard: Option<String>,
        /// The DB-server that has the replica
        from: Option<String>,
        /// The DB-server to move it to
        to: Option<String>,
        /// Abort this move instead; the shard stays where it was
        #[arg(long, value_name = "JOB", conflicts_with = "shard")]
        abort: Option<String>,
        #[command(flatten)]
        change: ChangeOptions,
    },
    /// Move replicas and leaderships until all DB-servers have about the same number of each collection
    ///
    /// The totals are evened out next, but only by moves that make no collection less even.
    ///
    /// Skips servers in maintenance, and shards that are being created or changed, are not in sync, or have replicated
    /// logs. After Ctrl-C, moves that have started still finish; run the same command to resume.
    #[command(after_help = after_help(&[
        "shard rebalance --dry-run",
        "shard rebalance --max 20 --yes",
    ]))]
    Rebalance(RebalanceArgs),
    /// Replace a follower that stays out of sync; without arguments, list such followers
    ///
    /// Removes the follower from the shard and from the shards that are distributed like it. The supervision then adds
    /// a follower, on the same or another server, which copies the shards from scratch.
    ///
    /// A follower that counts as in sync is accepted if its documents differ from the leader's, which
    /// `shards --checksums` shows. THE FOLLOWER MAY HOLD THE BETTER COPY; the preview shows both document counts.
    #[command(after_help = after_help(&["shard resync", "shard resync s1234 DBServer0002"]))]
    Resync {
        /// A shard, such as s1234
        #[arg(requires = "server")]
        shard: Option<String>,
        /// The follower
        server: Option<String>,
        #[command(flatten)]
        change: ChangeOptions,
    },
    /// Make a follower the leader of a shard whose leader is lost; without arguments, list such shards
    ///
    /// Shards that are distributed like this one get the same leader. WRITES THAT THE FOLLOWER LACKS ARE LOST; the
    /// preview says whether it may lack any. The command refuses a follower if another one has more writes.
    #[command(after_help = after_help(&[
        "shard failover",
        "shard failover s1234 DBServer0002 --dry-run",
    ]))]
    Failover {
        /// A shard, such as s1234
        shard: Option<String>,
        /// The new leader [default: a follower that has all writes]
        server: Option<String>,
        #[command(flatten)]
        change: ChangeOptions,
    },
}

#[derive(Clone, Debug, Args)]
pub(crate) struct RebalanceArgs {
    /// Only show the moves for this dump
    #[arg(short, long, value_name = "FILE", conflicts_with = "yes")]
    dump: Option<PathBuf>,
    /// Maximum number of moves
    #[arg(long, value_name = "NUMBER", default_value = "100")]
    max: NonZeroUsize,
    /// Number of moves at a time
    #[arg(long, value_name = "NUMBER", default_value = "5")]
    parallel: NonZeroUsize,
    #[command(flatten)]
    change: ChangeOptions,
}

pub(super) fn run(context: &CommandContext<'_>, command: &ShardCommand) -> NativeResult<ExitCode> {
    match command {
        ShardCommand::Move {
            abort: Some(job),
            change,
            ..
        } => super::server::abort(context, job, change),
        ShardCommand::Move {
            shard,
            from,
            to,
            change,
            ..
        } => {
            // Without --abort, all three are required.
            let [shard, from, to] = [shard, from, to].map(|name| name.as_deref().unwrap_or_default());
            context.change(
                change,
                |snapshot| shard::move_replica(snapshot, shard, from, to),
                nothing_to_confirm,
            )
        }
        ShardCommand::Rebalance(args) => run_rebalance(context, args),
        ShardCommand::Resync {
            shard: Some(shard),
            server: Some(server),
            change,
        } => run_resync(context, shard, server, change),
        ShardCommand::Resync { .. } => list(context, "no follower lacks writes", describe_stale_followers),
        ShardCommand::Failover {
            shard: Some(shard),
            server,
            change,
        } => context.change(
            change,
            |snapshot| shard::failover(snapshot, shard, server.as_deref()),
            nothing_to_confirm,
        ),
        ShardCommand::Failover { .. } => list(context, "no shard has lost its leader", describe_lost_leader),
    }
}

/// The last step of a change that is done as soon as it has been applied and its job, if any, has finished.
fn nothing_to_confirm(_: &AgencyClient) -> NativeResult<bool> {
    Ok(true)
}

/// Replaces a follower of the shard `name`.
///
/// A follower that counts as in sync may only be replaced if its documents differ from the leader's. Only in that case
/// are the replicas compared, once for the decision and once more after the replacement.
fn run_resync(
    context: &CommandContext<'_>,
    name: &str,
    server: &str,
    options: &ChangeOptions,
) -> NativeResult<ExitCode> {
    let client = context.client_with_quorum()?;
    let tree = client.tree()?;
    let id = tree.find_server(server).map_or(server, |server| server.id);
    let in_sync = tree.find_shard(name).map(|shard| shard.in_sync()).unwrap_or_default();
    // The first server in that list is the leader.
    let is_follower_in_sync = in_sync.iter().skip(1).any(|follower| *follower == id);
    let comparison = if is_follower_in_sync {
        compare(&client, name)?
    } else {
        Comparison::default()
    };

    context.change(
        options,
        |snapshot| shard::resync(snapshot, name, server, &comparison),
        |client| match comparison.difference(id) {
            Some(_) => check_replacement(context, client, name, id),
            None => Ok(true),
        },
    )
}

fn compare(client: &AgencyClient, shard: &str) -> NativeResult<Comparison> {
    Ok(client
        .compare_replicas(&[shard], None)?
        .remove(shard)
        .unwrap_or_default())
}

/// Waits until a shard is in sync again, and compares its replicas. Returns false if that is not possible, or if the
/// `removed` follower is back and still differs.
fn check_replacement(
    context: &CommandContext<'_>,
    client: &AgencyClient,
    name: &str,
    removed: &str,
) -> NativeResult<bool> {
    let checksums = Advice::command("shards --checksums");
    context.note("waiting for a new follower; Ctrl-C ends only the wait");
    let mut mirror = Mirror::default();
    let is_in_sync = client
        .control()
        .poll(POLL_INTERVAL, REPLACEMENT_TIMEOUT, || -> NativeResult<_> {
            let tree = mirror.read(client, &Scope::whole())?;
            if tree
                .find_shard(name)
                .is_none_or(|shard| shard.problem(str::to_owned).is_none())
            {
                return Ok(Some(true));
            }
            // In maintenance mode, the supervision adds no follower.
            let is_in_maintenance = tree.maintenance(client.cluster_time()?).is_active();
            Ok(if is_in_maintenance { Some(false) } else { None })
        })?;
    if is_in_sync != Some(true) {
        context.note(advice![
            "no new follower is in sync yet; check later with `",
            checksums,
            "`"
        ]);
        return Ok(false);
    }

    let comparison = compare(client, name)?;
    let verdict = if !comparison.diverged.is_empty() {
        advice![format!("a follower of {name} still differs; see `"), checksums, "`"]
    } else if let Some(blocker) = &comparison.blocker {
        format!("the replicas of {name} were not compared again: {blocker}").into()
    } else {
        format!("the replicas of {name} are equal now").into()
    };
    context.note(verdict);
    Ok(comparison.blocker.is_none() && comparison.diverged.iter().all(|id| id != removed))
}

fn describe_stale_followers(snapshot: &Snapshot, shard: &Shard<'_>) -> Option<String> {
    let stale = shard::stale_followers(shard);
    if stale.is_empty() {
        return None;
    }
    Some(format!("not in sync: {}", names(snapshot, stale)))
}

fn describe_lost_leader(snapshot: &Snapshot, shard: &Shard<'_>) -> Option<String> {
    let leader = shard.leader()?;
    if !shard::needs_failover(shard) {
        return None;
    }

    let followers = names(snapshot, shard.planned().into_iter().skip(1));
    let complete = names(snapshot, shard.complete_copies().into_iter().filter(|id| *id != leader));
    Some(format!(
        "leader {}; followers: {followers}; with all writes: {complete}",
        server_with_state(snapshot, leader)
    ))
}

/// Lists the shards for which `describe` returns a description, or prints `if_empty`.
fn list(
    context: &CommandContext<'_>,
    if_empty: &str,
    describe: impl Fn(&Snapshot, &Shard<'_>) -> Option<String>,
) -> NativeResult<ExitCode> {
    let snapshot = context.client_with_quorum()?.snapshot_of_tree()?;
    let mut rows = Vec::new();
    for shard in snapshot.tree.shards() {
        let Some(state) = describe(&snapshot, &shard) else {
            continue;
        };
        let collection = shard.collection.full_name();
        context.say(format!("{} of {collection}: {state}", shard.name));
        rows.push(json!({
            "shard": shard.name, "collection": collection, "planned": shard.planned(),
            "complete_copies": shard.complete_copies(),
        }));
    }

    if rows.is_empty() {
        context.say(if_empty);
    }
    context.emit(rows.into())?;
    Ok(ExitCode::OK)
}

/// Plans moves, asks, and carries them out. It also waits for the moves of an earlier run, which is how an interrupted
/// rebalancing resumes.
fn run_rebalance(context: &CommandContext<'_>, args: &RebalanceArgs) -> NativeResult<ExitCode> {
    let snapshot = match &args.dump {
        Some(dump) => context.open(Some(dump), None)?.snapshot().map_err(source_error)?,
        None => context.client_with_quorum()?.snapshot_of_tree()?,
    };
    if !snapshot.tree.is_whole() {
        return Err(usage_error(
            kinds::USAGE_DUMP,
            context.text_of(advice![
                "the dump has only a part of the tree; `",
                Advice::inspection("doctor"),
                "` says which"
            ]),
        ));
    }

    let plan = rebalance::plan(&snapshot, args.max.get());
    show_plan(context, &snapshot, &plan, &args.change)?;
    if plan.moves.is_empty() {
        context.say("no move that is possible now improves the balance");
    } else if args.dump.is_none() {
        context.say("this cannot be undone: the supervision starts each job at once");
        if let Some(outcome) = context.ask(&args.change)? {
            return Ok(outcome.exit_code());
        }
    }
    let has_work = !plan.moves.is_empty() || !plan.running.is_empty();
    if args.dump.is_some() || args.change.dry_run || !has_work {
        return Ok(context.report_gaps(&snapshot.gaps, ExitCode::OK));
    }

    carry_out_plan(context, &snapshot, plan, args.parallel)
}

/// Runs the moves that the user has agreed to, and says whether another rebalancing would help.
fn carry_out_plan(
    context: &CommandContext<'_>,
    snapshot: &Snapshot,
    plan: Rebalancing,
    parallel: NonZeroUsize,
) -> NativeResult<ExitCode> {
    let Rebalancing { running, moves, .. } = plan;
    let client = context.client_with_quorum()?;
    let cluster_id = snapshot.tree.string(paths::CLUSTER_ID).map(str::to_owned);
    let mut queue = MoveQueue {
        context,
        client: &client,
        cluster_id,
        waiting: moves.into(),
        running,
        moved: 0,
        failed: 0,
    };
    let code = note_if_stopped(context, queue.carry_out(parallel.get()))?;

    // A new replica can take over a leadership only once its move has ended.
    if code == ExitCode::OK && !rebalance::plan(&client.snapshot_of_tree()?, 1).moves.is_empty() {
        context.note("further moves can improve the balance now: run the command again");
    }
    Ok(code)
}

/// Prints the number of replicas on each server, and the moves that would even them out.
fn show_plan(
    context: &CommandContext<'_>,
    snapshot: &Snapshot,
    plan: &Rebalancing,
    options: &ChangeOptions,
) -> NativeResult<()> {
    for (id, number) in &plan.replicas {
        context.say(format!(
            "{} has {}",
            names(snapshot, [&**id]),
            count(*number, "replica")
        ));
    }
    if !plan.running.is_empty() {
        context.say(format!(
            "under way since an earlier run, and counted as done: {}",
            count(plan.running.len(), "move")
        ));
    }
    for planned in &plan.moves {
        context.say(options.announce(&planned.action));
    }
    context.emit(json!({ "replicas": plan.replicas, "running": plan.running, "moves": plan.moves }))
}

/// The moves of a rebalancing. Each is checked again when its turn comes, as a separate change.
struct MoveQueue<'a> {
    context: &'a CommandContext<'a>,
    client: &'a AgencyClient,
    /// The cluster that the user has agreed to change.
    cluster_id: Option<String>,
    waiting: VecDeque<Move>,
    /// The ids of the jobs that have not ended.
    running: Vec<String>,
    moved: usize,
    failed: usize,
}

impl MoveQueue<'_> {
    /// Keeps up to `parallel` jobs running until all moves have ended, and prints the totals.
    fn carry_out(&mut self, parallel: usize) -> NativeResult<ExitCode> {
        if !has_supervision(self.client)? {
            self.context
                .note("nothing is moved: the supervision of this agency is disabled");
            return Ok(ExitCode::FAILED);
        }

        let mut watch = JobWatch::new(self.client);
        while !self.waiting.is_empty() || !self.running.is_empty() {
            let free = parallel.saturating_sub(self.running.len()).min(self.waiting.len());
            let batch: Vec<Move> = self.waiting.drain(..free).collect();
            if !batch.is_empty() {
                self.start(&batch)?;
            }
            // A job that has ended makes room for the next move, so there is no reason to wait then.
            let has_any_ended = self.collect_ended(&mut watch)?;
            if !has_any_ended && !self.running.is_empty() {
                watch.wait()?;
            }
        }

        let done = count(self.moved, "move");
        if self.failed == 0 {
            self.context.say(format!("{done} done"));
            Ok(ExitCode::OK)
        } else {
            self.context.say(format!("{done} done, {} not", self.failed));
            Ok(ExitCode::FAILED)
        }
    }

    /// Creates the jobs for a batch in one transaction. Moves that are no longer allowed count as failed.
    fn start(&mut self, moves: &[Move]) -> NativeResult<()> {
        let mut batch = Batch {
            queue: self,
            moves,
            attempts: 0,
            refusals: Vec::new(),
        };
        let Some(change) = self.client.commit(&mut batch)? else {
            let left_out = count(moves.len(), "move");
            self.context
                .note(format!("{left_out} left out: the cluster keeps changing"));
            self.failed += moves.len();
            return Ok(());
        };

        let refusals = batch.refusals;
        self.running
            .extend(change.steps().iter().filter_map(|step| step.job.clone()));
        self.failed += refusals.len();
        for refusal in &refusals {
            self.context.note(refusal);
        }
        Ok(())
    }

    /// Counts the jobs that have ended; returns whether there are any.
    fn collect_ended(&mut self, watch: &mut JobWatch<'_>) -> NativeResult<bool> {
        let jobs = watch.read()?;
        let before = self.running.len();
        for id in std::mem::take(&mut self.running) {
            match job_end(&jobs, &id) {
                None | Some(JobEnd::NotRun) => self.running.push(id),
                Some(JobEnd::Finished) => self.moved += 1,
                Some(JobEnd::Failed(reason)) => {
                    self.context.note(format!("job {id} has failed: {reason}"));
                    self.failed += 1;
                }
            }
        }

        let running = self.running.len();
        let waiting = self.waiting.len();
        if running < before {
            self.context.note(format!(
                "{} moved, {} failed, {running} running, {waiting} waiting",
                self.moved, self.failed
            ));
        }
        Ok(running < before)
    }
}

/// The moves that start together. If a precondition fails, they are decided again on a new snapshot. They are given up
/// after `MAX_ATTEMPTS`, or if the endpoints now lead to another cluster.
struct Batch<'a> {
    queue: &'a MoveQueue<'a>,
    moves: &'a [Move],
    attempts: usize,
    /// Why the latest decision has left moves out.
    refusals: Vec<Advice>,
}

impl ChangeDecider for Batch<'_> {
    type Error = NativeError;

    fn decide(&mut self) -> NativeResult<Option<Change>> {
        let snapshot = self.queue.client.snapshot_of_tree()?;
        if snapshot.tree.string(paths::CLUSTER_ID) != self.queue.cluster_id.as_deref() {
            return Ok(None);
        }

        let mut change = Change::new(&snapshot);
        self.refusals.clear();
        for Move { shard, from, to, .. } in self.moves {
            if let Err(refusal) = change.add(|snapshot| shard::move_replica(snapshot, shard, from, to)) {
                self.refusals
                    .push(advice![format!("{shard} is not moved: "), refusal.advice()]);
            }
        }
        Ok(Some(change))
    }

    fn retry(&mut self, _: &Change, failure: CommitFailure) -> NativeResult<bool> {
        if let CommitFailure::Error(error) = failure {
            return Err(error.into());
        }
        self.attempts += 1;
        Ok(self.attempts < MAX_ATTEMPTS)
    }
}
