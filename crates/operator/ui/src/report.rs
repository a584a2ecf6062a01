//! An [`Overview`] as the page gets it: a summary for the first screen, and the details on request.

use std::collections::{BTreeSet, HashMap, HashSet};
use std::time::{Duration, SystemTime, UNIX_EPOCH};

use agencysh_doctor::{
    CollectionHealth, DatedFinding, Event, Impact, JobSummary, Overview, ReplicaState, ServerHealth, overview,
};
use agencysh_model::{AdvicePart, AdviceTarget, Agents, Gap, Snapshot, Tree};
use serde::Serialize;

use crate::logs::{LogRow, log_rows};
use crate::path::entry_below;

/// Number of problems in a summary.
const MAX_PROBLEMS: usize = 200;

/// Number of paths of a problem.
const MAX_PATHS: usize = 200;

/// Number of the users' collections, and of system collections, that a summary names for each kind of harm.
const MAX_NAMES: usize = 12;

/// Number of open jobs in a summary.
const MAX_OPEN_JOBS: usize = 3;

/// The data of the first screen. Its size does not grow with the number of collections.
#[derive(Serialize)]
pub(crate) struct ReportSummary<'a> {
    index: Option<u64>,
    is_latest: bool,
    /// When the latest state was read, in milliseconds on the model's clock.
    read_at: Option<u128>,
    /// False if only part of the tree was read. Something without a problem is then not necessarily healthy.
    is_whole: bool,
    /// In Unix seconds.
    time: Option<u64>,
    headline: &'a str,
    impact: Option<Impact>,
    supervision: Option<&'a str>,
    gaps: &'a [Gap],
    /// For the commands that the page composes itself.
    target: &'a AdviceTarget,
    counts: Counts,
    harmed: Vec<HarmGroup<'a>>,
    problems: Vec<ProblemRow<'a>>,
    open_jobs: Vec<JobRow<'a>>,
    servers: &'a [ServerHealth],
    agency: &'a Agents,
}

/// The summary with all problems, collections, replicated logs and jobs.
#[derive(Serialize)]
pub(crate) struct Details<'a> {
    #[serde(flatten)]
    summary: ReportSummary<'a>,
    collections: Vec<CollectionRow<'a>>,
    logs: Vec<LogRow<'a>>,
    jobs: Vec<JobRow<'a>>,
}

#[derive(Serialize)]
struct Counts {
    problems: usize,
    shards: usize,
    healthy_shards: usize,
    logs: usize,
    open_jobs: usize,
    failed_jobs: usize,
}

/// The first collections with one kind of harm, and how many there are in total.
#[derive(Serialize)]
struct HarmGroup<'a> {
    harm: Impact,
    own: Vec<HarmedCollection<'a>>,
    own_count: usize,
    system: Vec<HarmedCollection<'a>>,
    system_count: usize,
}

#[derive(Serialize)]
struct HarmedCollection<'a> {
    name: &'a str,
    shards: usize,
    /// The number of shards that have the same harm as the collection.
    harmed_shards: usize,
}

#[derive(Serialize)]
struct ProblemRow<'a> {
    /// The problem, limited to its first paths.
    #[serde(flatten)]
    problem: DatedFinding,
    path_count: usize,
    /// The next step, with its target.
    advice: Vec<AdvicePart>,
    /// The collections that its texts name.
    collections: BTreeSet<&'a str>,
    /// The ids of the servers that have a part in it.
    servers: BTreeSet<&'a str>,
}

#[derive(Serialize)]
struct JobRow<'a> {
    #[serde(flatten)]
    job: &'a JobSummary,
    /// The next step, with its target.
    advice: Option<Vec<AdvicePart>>,
}

#[derive(Serialize)]
struct CollectionRow<'a> {
    #[serde(flatten)]
    health: &'a CollectionHealth,
    /// The collection that it is distributed like.
    like: Option<String>,
}

/// The diagnosis of a cluster at one moment.
#[derive(Debug)]
pub(crate) struct Report {
    pub(crate) snapshot: Snapshot,
    overview: Overview,
    target: AdviceTarget,
    /// False for a moment that was taken from the log.
    is_latest: bool,
    read_at: Option<Duration>,
}

impl Report {
    /// Diagnoses the newest snapshot with the events up to it.
    pub(crate) fn latest(snapshot: Snapshot, events: &[Event], target: AdviceTarget) -> Self {
        let overview = overview(&snapshot, events);
        Self {
            snapshot,
            overview,
            target,
            is_latest: true,
            read_at: None,
        }
    }

    /// Sets the time on the model's clock at which the snapshot was requested.
    pub(crate) fn read_at(mut self, time: Duration) -> Self {
        self.read_at = Some(time);
        self
    }

    /// Diagnoses a moment that was taken from the log, with the events up to it.
    pub(crate) fn past(snapshot: Snapshot, events: &[Event], target: AdviceTarget) -> Self {
        Self {
            is_latest: false,
            ..Self::latest(snapshot, events, target)
        }
    }

    pub(crate) fn summary(&self) -> ReportSummary<'_> {
        self.summary_with(MAX_PROBLEMS)
    }

    pub(crate) fn details(&self) -> Details<'_> {
        let tree = &self.snapshot.tree;
        let collections = self.overview.collections.iter().map(|health| CollectionRow {
            health,
            like: prototype_name(tree, health),
        });

        Details {
            summary: self.summary_with(usize::MAX),
            collections: collections.collect(),
            logs: log_rows(tree, &self.overview.problems),
            jobs: self.overview.jobs.iter().map(|job| self.job_row(job)).collect(),
        }
    }

    fn job_row<'a>(&self, job: &'a JobSummary) -> JobRow<'a> {
        let advice = job.next_step.as_ref().map(|step| step.parts_for(&self.target));
        JobRow { job, advice }
    }

    fn summary_with(&self, max_problems: usize) -> ReportSummary<'_> {
        let Self {
            snapshot,
            overview,
            target,
            is_latest,
            read_at,
        } = self;
        let shards = || overview.collections.iter().flat_map(|collection| &collection.shards);
        let open_jobs = || overview.jobs.iter().filter(|job| job.waiting.is_some());

        ReportSummary {
            index: snapshot.index,
            is_latest: *is_latest,
            read_at: read_at.map(|time| time.as_millis()),
            is_whole: snapshot.tree.is_whole(),
            time: unix_millis(overview.time).map(|millis| millis / 1000),
            headline: &overview.headline,
            impact: overview.impact,
            supervision: overview.supervision.as_deref(),
            gaps: &snapshot.gaps,
            target,
            counts: Counts {
                problems: overview.problems.len(),
                shards: shards().count(),
                healthy_shards: shards().filter(|shard| shard.harm.is_none()).count(),
                logs: snapshot.tree.logs().count(),
                open_jobs: open_jobs().count(),
                failed_jobs: overview.jobs.iter().filter(|job| job.state == "Failed").count(),
            },
            harmed: harm_groups(&overview.collections),
            problems: problem_rows(overview, target, max_problems),
            open_jobs: open_jobs().take(MAX_OPEN_JOBS).map(|job| self.job_row(job)).collect(),
            servers: &overview.servers,
            agency: &snapshot.agents,
        }
    }
}

/// Milliseconds since 1970.
pub(crate) fn unix_millis(time: Option<SystemTime>) -> Option<u64> {
    time?.duration_since(UNIX_EPOCH).ok()?.as_millis().try_into().ok()
}

/// Groups the collections by their harm, and leaves out the healthy ones.
fn harm_groups(collections: &[CollectionHealth]) -> Vec<HarmGroup<'_>> {
    // The collections are sorted by harm, with user collections first for each harm.
    let groups = collections.chunk_by(|a, b| a.harm == b.harm).filter_map(|group| {
        let (own, system) = group.split_at(group.partition_point(|member| !member.is_system));
        Some(HarmGroup {
            harm: group.first()?.harm?,
            own: first_collections(own),
            own_count: own.len(),
            system: first_collections(system),
            system_count: system.len(),
        })
    });
    groups.collect()
}

fn first_collections(collections: &[CollectionHealth]) -> Vec<HarmedCollection<'_>> {
    let first = collections.iter().take(MAX_NAMES).map(|collection| {
        let harmed = collection.shards.iter().filter(|shard| shard.harm == collection.harm);
        HarmedCollection {
            name: &collection.name,
            shards: collection.shards.len(),
            harmed_shards: harmed.count(),
        }
    });
    first.collect()
}

/// The first `limit` problems, each with the names of the collections that its explanation mentions.
fn problem_rows<'a>(overview: &'a Overview, target: &AdviceTarget, limit: usize) -> Vec<ProblemRow<'a>> {
    let names: HashMap<(&str, &str), &str> = overview
        .collections
        .iter()
        .map(|collection| ((&*collection.database, &*collection.id), &*collection.name))
        .collect();
    let known: HashSet<&str> = names.values().copied().collect();
    let server_ids: HashSet<&str> = overview.servers.iter().map(|server| &*server.id).collect();
    let mut lagging = lagging_servers(overview);

    let rows = overview
        .problems
        .iter()
        .take(limit)
        .enumerate()
        .map(|(position, problem)| {
            // Names with spaces can only be found in the paths, and names in the cause only as separate words.
            let finding = &problem.finding;
            let by_path = finding
                .paths
                .iter()
                .filter_map(|path| names.get(&entry_below(path, "Collections")?).copied())
                .filter(|name| finding.explanation.contains(name));
            let words = finding.explanation.split([' ', ',', ';', ':', '(', ')']);
            let collections = by_path
                .chain(words.filter_map(|word| known.get(word).copied()))
                .collect();

            let servers = finding.possible_servers().filter(|id| server_ids.contains(id));

            let mut problem = problem.clone();
            problem.finding.paths.truncate(MAX_PATHS);
            ProblemRow {
                problem,
                path_count: finding.paths.len(),
                advice: finding.next_step.parts_for(target),
                collections,
                servers: servers.chain(lagging.remove(&position).unwrap_or_default()).collect(),
            }
        });
    rows.collect()
}

/// By the position of a problem, the ids of the servers that cannot stand in for its shards. No text has to name them.
fn lagging_servers(overview: &Overview) -> HashMap<usize, BTreeSet<&str>> {
    let servers = overview.servers.iter();
    let ids: HashMap<&str, &str> = servers.map(|server| (&*server.name, &*server.id)).collect();

    let mut lagging: HashMap<usize, BTreeSet<&str>> = HashMap::new();
    for shard in overview.collections.iter().flat_map(|collection| &collection.shards) {
        if let Some(problem) = shard.problem {
            let replicas = shard
                .replicas
                .iter()
                .filter(|replica| replica.state != ReplicaState::InSync);
            let servers = replicas.filter_map(|replica| ids.get(&*replica.server).copied());
            lagging.entry(problem).or_default().extend(servers);
        }
    }
    lagging
}

/// The full name of the collection that `distributeShardsLike` refers to, if there is one.
fn prototype_name(tree: &Tree, health: &CollectionHealth) -> Option<String> {
    let prototype = tree
        .collection(&health.database, &health.id)?
        .distribute_shards_like()?;
    Some(tree.collection(&health.database, prototype)?.full_name())
}
