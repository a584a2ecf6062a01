//! `shards`: collections and shards with their replicas, the worst first.
//!
//! The data is the `Overview` of `agencysh_doctor`. There, the `problem` of a collection or shard is an index into
//! `Overview::problems`, and its `harm` is the impact of that problem. Both are ordered with the worst first. The text
//! shows the problems as footnotes of the table, numbered from 1.

use std::collections::{BTreeMap, BTreeSet, HashMap};

use agencysh_doctor::{
    CollectionHealth, Impact, Overview, ReplicaHealth, ReplicaState, ShardHealth, overview_without_jobs,
};
use agencysh_model::words::{count, listed, word};
use agencysh_model::{Advice, Comparison, Role, Snapshot, advice};
use agencysh_natives::{NativeResult, source_error};
use clap::{Args, ValueEnum};
use serde::Serialize;
use serde_json::{Value as Json, json};

use super::{CommandContext, ExitCode, SourceArgs, usage_error};
use crate::host::kinds;

const AFTER_HELP: &str = "Examples:
  agencysh shards --endpoint http://127.0.0.1:8531
  agencysh shards --collection shop/orders
  agencysh shards --collection shop/ --checksums
  agencysh shards dump.zip --by server

Exit codes:
    0  no selected collection has a problem
    2  the dump cannot be read, or a name is unknown
    3  no server can be reached, the leader's tree cannot be read, or replicas cannot be compared
    5  a selected collection has a problem, replicas differ, or the dump has only a part of the tree";

/// Number of rows in the text, unless `--limit` is given.
const DEFAULT_LIMIT: usize = 40;

#[derive(Clone, Debug, Args)]
#[command(after_help = AFTER_HELP)]
pub(crate) struct ShardsArgs {
    #[command(flatten)]
    source: SourceArgs,
    /// Only this collection: shop/orders, orders in any database, or shop/ for a whole database
    #[arg(long, value_name = "NAME")]
    collection: Option<String>,
    /// Only shards with a replica on this DB-server
    #[arg(long)]
    server: Option<String>,
    /// What to group the rows by [default: shard with --collection or --server, else collection]
    #[arg(long, value_enum, value_name = "ROW")]
    by: Option<Grouping>,
    /// Compare the replicas that are in sync; the DB-servers read all documents of the selected shards for this
    #[arg(long, conflicts_with = "by")]
    checksums: bool,
    /// Also list the system collections that are healthy
    #[arg(long)]
    system: bool,
    /// Maximum number of rows [default: 40 for text output, otherwise all]
    #[arg(long, value_name = "NUMBER")]
    limit: Option<usize>,
}

impl ShardsArgs {
    fn grouping(&self) -> Grouping {
        let is_filtered = self.collection.is_some() || self.server.is_some();
        match self.by {
            Some(grouping) => grouping,
            None if is_filtered || self.checksums => Grouping::Shard,
            None => Grouping::Collection,
        }
    }

    /// The text leaves out healthy system collections, unless they are asked for or count towards a server's totals.
    fn hides_healthy_system_collections(&self) -> bool {
        let names_collection = self.collection.as_ref().is_some_and(|name| !name.ends_with('/'));
        !self.system && !names_collection && self.grouping() != Grouping::Server
    }
}

#[derive(Clone, Copy, Debug, PartialEq, Eq, ValueEnum)]
enum Grouping {
    Collection,
    Shard,
    Server,
}

/// The result of `--checksums` for a shard, the worst first.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Serialize)]
#[serde(rename_all = "lowercase")]
enum ChecksumVerdict {
    Diverged,
    Unknown,
    /// No follower is in sync, so there is nothing to compare.
    Single,
    Equal,
}

fn verdict(comparison: &Comparison) -> ChecksumVerdict {
    if !comparison.diverged.is_empty() {
        ChecksumVerdict::Diverged
    } else if comparison.blocker.is_some() {
        ChecksumVerdict::Unknown
    } else if comparison.replicas.len() == 1 {
        ChecksumVerdict::Single
    } else {
        ChecksumVerdict::Equal
    }
}

pub(super) fn run(context: &CommandContext<'_>, args: &ShardsArgs) -> NativeResult<ExitCode> {
    if args.checksums && args.source.dump().is_some() {
        let message = "--checksums needs a running cluster, because a dump has no documents; use --endpoint";
        return Err(usage_error(kinds::USAGE_DUMP, message));
    }

    let snapshot = context.source(&args.source)?.checked_snapshot().map_err(source_error)?;
    let mut overview = overview_without_jobs(&snapshot, &[]);
    select(context, &snapshot, &mut overview, args)?;

    let mut comparisons = BTreeMap::new();
    if args.checksums {
        let shards = overview.collections.iter().flat_map(|collection| &collection.shards);
        let names: Vec<&str> = shards.map(|shard| shard.name.as_str()).collect();
        comparisons = context.client()?.compare_replicas(&names, None)?;
    }

    let is_healthy =
        snapshot.tree.is_whole() && overview.collections.iter().all(|collection| collection.harm.is_none());
    show(context, args, &snapshot, overview, &comparisons)?;
    context.note_stale_health(&snapshot);
    if !snapshot.tree.is_whole() {
        context.note(advice![
            "only a part of the tree was read; `",
            Advice::inspection("doctor --only tree-incomplete"),
            "` says which"
        ]);
    }

    let code = if is_healthy {
        code_of_comparisons(&comparisons)
    } else {
        ExitCode::FINDINGS
    };
    Ok(context.report_gaps(&snapshot.gaps, code))
}

/// Prints the selected collections, followed by the results of `--checksums`.
fn show(
    context: &CommandContext<'_>,
    args: &ShardsArgs,
    snapshot: &Snapshot,
    mut overview: Overview,
    comparisons: &BTreeMap<String, Comparison>,
) -> NativeResult<()> {
    context.keep_result(|context| show(context, args, snapshot, overview.clone(), comparisons))?;

    let selected = overview.collections.len();
    if context.is_text() && args.hides_healthy_system_collections() {
        overview
            .collections
            .retain(|collection| !collection.is_system || needs_attention(collection, comparisons));
    }

    let is_whole = snapshot.tree.is_whole();
    let default_limit = if context.is_text() { DEFAULT_LIMIT } else { usize::MAX };
    let limit = args.limit.unwrap_or(default_limit);
    let is_verified = snapshot.tree.liveness().unverified.is_empty();
    let unharmed = if is_whole && is_verified { "ok" } else { "unknown" };
    let listing = Listing {
        context,
        overview: &overview,
        comparisons,
        unharmed,
        limit,
    };

    if selected == 0 && context.is_text() {
        context.say("no shards");
    } else {
        match args.grouping() {
            Grouping::Collection => listing.show_by_collection()?,
            Grouping::Shard => listing.show_by_shard()?,
            Grouping::Server => listing.show_by_server()?,
        }
    }
    if selected > overview.collections.len() {
        let folded = count(selected - overview.collections.len(), "system collection");
        context.say(format!("not listed: {folded} without problems; --system shows them"));
    }

    listing.explain_comparisons();
    Ok(())
}

/// Returns whether a collection is harmed, or has replicas that differ or could not be compared.
fn needs_attention(collection: &CollectionHealth, comparisons: &BTreeMap<String, Comparison>) -> bool {
    let mut compared = collection
        .shards
        .iter()
        .filter_map(|shard| comparisons.get(&shard.name));
    collection.harm.is_some()
        || compared.any(|shard| matches!(verdict(shard), ChecksumVerdict::Diverged | ChecksumVerdict::Unknown))
}

/// The exit code for the worst result of `--checksums`.
fn code_of_comparisons(comparisons: &BTreeMap<String, Comparison>) -> ExitCode {
    match comparisons.values().map(verdict).min() {
        Some(ChecksumVerdict::Diverged) => ExitCode::FINDINGS,
        Some(ChecksumVerdict::Unknown) => ExitCode::UNREACHABLE,
        _ => ExitCode::OK,
    }
}

/// Keeps the collections and shards that the arguments ask for.
fn select(
    context: &CommandContext<'_>,
    snapshot: &Snapshot,
    overview: &mut Overview,
    args: &ShardsArgs,
) -> NativeResult<()> {
    let collections = &mut overview.collections;
    if let Some(name) = &args.collection {
        collections.retain(|collection| {
            collection.name == *name
                || name.strip_suffix('/') == Some(&collection.database)
                || collection
                    .name
                    .split_once('/')
                    .is_some_and(|(_, short_name)| short_name == name)
        });
        if collections.is_empty() {
            let message = context.text_of(advice![
                format!("unknown collection '{name}'; `"),
                Advice::inspection("shards --system"),
                "` lists them"
            ]);
            return Err(usage_error(kinds::USAGE_NAME, message));
        }
    }

    let Some(name) = &args.server else { return Ok(()) };
    let server = context.named_server(snapshot, name, Some(Role::DbServer))?.name();
    keep_shards_on_server(overview, server);
    Ok(())
}

/// Keeps the shards with a replica on `server`, and rates each collection by the shards that remain.
fn keep_shards_on_server(overview: &mut Overview, server: &str) {
    let collections = &mut overview.collections;
    for collection in collections.iter_mut() {
        let is_problem_of_shard = collection
            .shards
            .iter()
            .any(|shard| shard.problem == collection.problem);
        collection
            .shards
            .retain(|shard| shard.replicas.iter().any(|replica| replica.server == server));
        // The shard with the worst problem may just have been filtered out.
        if is_problem_of_shard {
            collection.problem = collection.shards.iter().filter_map(|shard| shard.problem).min();
            collection.harm = collection.problem.map(|index| overview.problems[index].finding.impact);
        }
    }
    collections.retain(|collection| !collection.shards.is_empty());

    // Restore the order: the worst harm first, and the unharmed collections last.
    collections.sort_by_key(|collection| (collection.harm.is_none(), collection.harm));
}

/// Prints the selected collections of an overview.
struct Listing<'a> {
    context: &'a CommandContext<'a>,
    overview: &'a Overview,
    /// The results of `--checksums`, by the name of the shard.
    comparisons: &'a BTreeMap<String, Comparison>,
    /// The state to show for a collection or shard that has no finding.
    unharmed: &'static str,
    limit: usize,
}

impl Listing<'_> {
    fn show_by_collection(&self) -> NativeResult<()> {
        let all = &self.overview.collections;
        let shown = &all[..all.len().min(self.limit)];
        if !self.context.is_text() {
            let records = shown.iter().map(|collection| self.collection_record(collection));
            return self.context.emit(records.collect());
        }

        let columns = [
            "collection",
            "state",
            "shards",
            "harmed",
            "replication_factor",
            "write_concern",
        ];
        let rows = shown.iter().map(|collection| self.collection_row(collection)).collect();
        self.say_rows(&columns, rows, all.iter().map(|collection| collection.problem))
    }

    fn collection_record(&self, collection: &CollectionHealth) -> Json {
        let mut record = self.with_cause(json!(collection), collection.problem);
        let shards = collection.shards.iter();
        record["shards"] = shards
            .map(|shard| self.with_cause(json!(shard), shard.problem))
            .collect();
        record
    }

    fn collection_row(&self, collection: &CollectionHealth) -> Json {
        let harmed = collection.shards.iter().filter(|shard| shard.harm.is_some()).count();
        let harmed = if harmed > 0 { Some(harmed) } else { None };
        let replication_factor = match collection.replication_factor {
            Some(0) => json!("satellite"),
            factor => json!(factor),
        };
        json!({
            "collection": collection.name, "state": self.state(collection.harm, collection.problem),
            "shards": collection.shards.len(), "harmed": harmed,
            "replication_factor": replication_factor, "write_concern": collection.write_concern,
        })
    }

    fn show_by_shard(&self) -> NativeResult<()> {
        let collections = self.overview.collections.iter();
        let shards = collections.flat_map(|collection| collection.shards.iter().map(move |shard| (collection, shard)));
        let mut all: Vec<_> = shards.collect();
        // Diverged shards come first, then the harmed ones by their harm. In these keys, false sorts before true.
        all.sort_by_key(|(_, shard)| {
            (
                self.verdict(shard) != Some(ChecksumVerdict::Diverged),
                shard.harm.is_none(),
                shard.harm,
                self.verdict(shard),
            )
        });

        let shown = all.iter().take(self.limit);
        if !self.context.is_text() {
            let records = shown.map(|(collection, shard)| self.shard_record(collection, shard));
            return self.context.emit(records.collect());
        }

        let rows = shown
            .map(|(collection, shard)| self.shard_row(collection, shard))
            .collect();

        let columns = [
            "collection",
            "shard",
            "state",
            "checksums",
            "leader",
            "followers",
            "job",
        ];
        self.say_rows(&columns, rows, all.iter().map(|(_, shard)| shard.problem))
    }

    fn shard_record(&self, collection: &CollectionHealth, shard: &ShardHealth) -> Json {
        let mut record = self.with_cause(json!(shard), shard.problem);
        record["collection"] = json!(collection.name);
        if let Some(comparison) = self.comparisons.get(&shard.name) {
            record["checksums"] = json!({
                "verdict": verdict(comparison), "replicas": comparison.replicas, "diverged": comparison.diverged,
                "reason": comparison.blocker,
            });
        }
        record
    }

    fn verdict(&self, shard: &ShardHealth) -> Option<ChecksumVerdict> {
        self.comparisons.get(&shard.name).map(verdict)
    }

    /// Prints the followers that differ, and why shards were not compared.
    fn explain_comparisons(&self) {
        let mut blockers: BTreeMap<&str, Vec<&str>> = BTreeMap::new();
        for (shard, comparison) in self.comparisons {
            for (leader, follower) in comparison.diverged.iter().filter_map(|id| comparison.difference(id)) {
                self.context.say(format!(
                    "{shard} has diverged: {} ({}) differs from the leader {} ({})",
                    follower.server,
                    count(follower.count, "document"),
                    leader.server,
                    count(leader.count, "document"),
                ));
                let command = Advice::command(format!("shard resync {} {}", word(shard), word(&follower.server)));
                self.context
                    .say(advice!["  if the leader has the better copy: ", command]);
            }
            if let Some(blocker) = &comparison.blocker {
                blockers.entry(blocker).or_default().push(shard);
            }
        }

        for (blocker, shards) in blockers {
            self.context
                .note(format!("cannot compare {}: {blocker}", listed(shards)));
        }
    }

    fn shard_row(&self, collection: &CollectionHealth, shard: &ShardHealth) -> Json {
        let mut replicas = shard.replicas.iter().map(describe);
        let leader = if shard.has_leader { replicas.next() } else { None };
        let followers: Vec<String> = replicas.collect();
        json!({
            "collection": collection.name, "shard": shard.name, "state": self.state(shard.harm, shard.problem),
            "leader": leader, "followers": followers.join(", "), "job": shard.job, "checksums": self.verdict(shard),
        })
    }

    fn show_by_server(&self) -> NativeResult<()> {
        let loads = server_loads(self.overview);
        let rows: Vec<Json> = loads.iter().take(self.limit).map(|load| json!(load)).collect();
        if !self.context.is_text() {
            return self.context.emit(Json::Array(rows));
        }

        let columns = [
            "server",
            "status",
            "leaders",
            "followers",
            "not_in_sync",
            "unavailable",
            "degraded",
        ];
        let no_problems = loads.iter().map(|_| None);
        self.say_rows(&columns, rows, no_problems)
    }

    /// Such as `degraded [2]`, with the number of the problem below the table.
    fn state(&self, harm: Option<Impact>, problem: Option<usize>) -> String {
        match harm.zip(problem) {
            Some((harm, index)) => format!("{} [{}]", harm.label(), index + 1),
            None => self.unharmed.to_owned(),
        }
    }

    /// Replaces the index of a problem with its id and cause, since the index is meaningless without the overview.
    fn with_cause(&self, mut record: Json, problem: Option<usize>) -> Json {
        let finding = problem.map(|index| &self.overview.problems[index].finding);
        record["problem"] = json!(finding.map(|finding| finding.id));
        record["cause"] = json!(finding.map(|finding| &finding.cause));
        record
    }

    /// Prints the rows, a note on omitted ones, and the problems. `problems` covers every row, shown or not.
    fn say_rows(
        &self,
        columns: &[&str],
        rows: Vec<Json>,
        problems: impl Iterator<Item = Option<usize>>,
    ) -> NativeResult<()> {
        let problems: Vec<_> = problems.collect();
        let (shown, omitted) = problems.split_at(rows.len());
        if !rows.is_empty() {
            self.context.say_table(columns, rows)?;
        }

        if !omitted.is_empty() {
            let more = omitted.len();
            let harmed = omitted.iter().flatten().count();
            let harmed = if harmed > 0 {
                format!(", {harmed} of them harmed")
            } else {
                String::new()
            };
            self.context
                .say(format!("and {more} more{harmed}; --limit {} shows all", problems.len()));
        }

        let numbers: BTreeSet<usize> = shown.iter().flatten().copied().collect();
        if !numbers.is_empty() {
            self.context.say("");
        }
        for index in numbers {
            let label = format!("[{}] ", index + 1);
            let finding = &self.overview.problems[index].finding;
            self.context
                .say_wrapped(format!("{label}{}", finding.cause), label.len());
        }
        Ok(())
    }
}

/// The selected replicas on a DB-server.
#[derive(Default, Serialize)]
struct ServerReplicas<'a> {
    server: &'a str,
    status: &'a str,
    leaders: usize,
    followers: usize,
    not_in_sync: usize,
    unavailable: usize,
    degraded: usize,
}

impl<'a> ServerReplicas<'a> {
    fn new(server: &'a str, status: &'a str) -> Self {
        Self {
            server,
            status,
            ..Self::default()
        }
    }
}

/// The replicas on each DB-server, the worst server first.
fn server_loads(overview: &Overview) -> Vec<ServerReplicas<'_>> {
    let mut loads: HashMap<&str, ServerReplicas<'_>> = overview
        .servers
        .iter()
        .filter(|server| server.role == Some(Role::DbServer))
        .map(|server| (&*server.name, ServerReplicas::new(&server.name, &server.status)))
        .collect();

    for shard in overview.collections.iter().flat_map(|collection| &collection.shards) {
        for (position, ReplicaHealth { server, state }) in shard.replicas.iter().enumerate() {
            let load = loads
                .entry(server)
                .or_insert_with(|| ServerReplicas::new(server, "removed"));
            let is_leader = shard.has_leader && position == 0;
            if is_leader {
                load.leaders += 1;
            } else {
                load.followers += 1;
            }
            if matches!(state, ReplicaState::Behind | ReplicaState::Lost) {
                load.not_in_sync += 1;
            }
            match shard.harm {
                Some(Impact::Unavailable) => load.unavailable += 1,
                // Every milder impact counts as degraded.
                Some(impact) if impact > Impact::Unavailable => load.degraded += 1,
                _ => {}
            }
        }
    }

    let mut loads: Vec<_> = loads.into_values().collect();
    // False sorts first: servers with unavailable shards, then those that are not GOOD, then those that are behind.
    loads.sort_by_key(|load| {
        (
            load.unavailable == 0,
            load.status == "GOOD",
            load.not_in_sync == 0,
            load.server,
        )
    });
    loads
}

fn describe(replica: &ReplicaHealth) -> String {
    match replica.state {
        ReplicaState::InSync | ReplicaState::Unknown => replica.server.clone(),
        ReplicaState::Behind => format!("{} (not in sync)", replica.server),
        ReplicaState::Lost => format!("{} (lost)", replica.server),
    }
}
