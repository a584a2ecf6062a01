//! Whether servers can go down together without an outage that outlasts a failover.
//!
//! The answer is found by assuming that the servers are down and collecting *blockers*. The agency has to keep a
//! majority, a coordinator has to remain, and each affected shard group or log needs a leader and enough replicas for
//! its write concern. Anything that makes a failover uncertain, such as a job on the shard, is a blocker too.

use std::collections::{HashMap, HashSet};

use agencysh_model::repair::see_doctor;
use agencysh_model::repair::shard::describe;
use agencysh_model::words::{count, listed, names, word};
use agencysh_model::{Advice, Job, JobKind, JobState, Log, Outage, Role, Shard, ShardGroup, Snapshot, advice};
use serde::Serialize;

use crate::cache::Cached;

/// Jobs that take a replica or a leadership away from a server.
const JOBS_THAT_TAKE_REPLICAS: [JobKind; 4] = [
    JobKind::MoveShard,
    JobKind::RemoveFollower,
    JobKind::CleanOutServer,
    JobKind::ResignLeadership,
];

/// The answer to the question whether servers can restart.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum RestartVerdict {
    /// Every shard and log on these servers keeps its leader or gets a new one, and remains writable.
    Yes,
    /// There would be an outage.
    No(Vec<RestartBlocker>),
    /// There is not enough data for an answer. The message says what is missing.
    Unknown(Advice),
}

/// Something that would not work during a restart.
#[derive(Clone, Debug, PartialEq, Eq, Serialize)]
pub struct RestartBlocker {
    /// The entry in the agency, relative to `/arango` unless it begins with a slash.
    pub path: String,
    /// The consequence of the restart, and its cause.
    pub explanation: Advice,
}

/// Decides whether servers can be down at the same time.
///
/// `restarting` has ids of DB-servers, coordinators and agents.
pub fn can_restart(snapshot: &Snapshot, restarting: &[&str]) -> RestartVerdict {
    let tree = &snapshot.tree;
    let queued: Vec<Job> = Job::all(tree, JobState::ToDo)
        .filter(|job| job.kind().is_some_and(|kind| JOBS_THAT_TAKE_REPLICAS.contains(&kind)))
        .collect();
    let downtime = Downtime::new(snapshot, restarting, &queued);

    let agents = &snapshot.agents.agents;
    // The members are the DB-servers and coordinators among the restarting servers.
    let mut members = restarting.to_vec();
    members.retain(|id| agents.iter().all(|agent| agent.id != *id));

    let mut blockers = Vec::from_iter(downtime.agency_blocker());
    // A blocker in the agency settles the answer, however little is known about the other servers.
    if let Some(reason) = lack_of_data(snapshot, &members) {
        return if blockers.is_empty() {
            RestartVerdict::Unknown(reason)
        } else {
            RestartVerdict::No(blockers)
        };
    }

    if members
        .iter()
        .any(|id| tree.server(id).role() == Some(Role::Coordinator))
    {
        blockers.extend(downtime.coordinator_blocker());
    }

    blockers.extend(downtime.shard_blockers());
    blockers.extend(downtime.log_blockers());

    if blockers.is_empty() {
        RestartVerdict::Yes
    } else {
        RestartVerdict::No(blockers)
    }
}

/// The assumption under which `outage_if` finds only the outages that do not depend on the health of servers.
fn no_server_is_down(_: &str) -> bool {
    false
}

fn lacks_leader(outage: Option<Outage>) -> bool {
    outage.is_some_and(|outage| !outage.allows_reads())
}

fn shard_blocker(group: &ShardGroup<'_>, reason: impl Into<Advice>) -> RestartBlocker {
    RestartBlocker {
        path: group.prototype().plan().short_path(),
        explanation: advice![describe(group), ": ", reason],
    }
}

/// The reason why nothing can be said about DB-servers or coordinators.
fn lack_of_data(snapshot: &Snapshot, members: &[&str]) -> Option<Advice> {
    let tree = &snapshot.tree;
    let missing: Vec<_> = tree
        .missing_parts()
        .iter()
        .filter(|part| !part.starts_with("Sync"))
        .collect();

    if members.is_empty() {
        None
    } else if !missing.is_empty() {
        Some(format!("the tree is missing {}", listed(missing)).into())
    } else if !tree.node("Plan/Singles").is_empty() {
        Some("this is an Active Failover deployment".into())
    } else {
        let mut parts = ["Current/Collections", "Plan/DBServers", "Supervision/Health"].into_iter();
        let unreadable = parts.find(|part| !tree.node(*part).is_object()).map(str::to_owned);
        let unreadable = unreadable.or_else(|| tree.unreadable_shards());
        unreadable.map(|path| advice![format!("{path} is missing or invalid"), see_doctor()])
    }
}

/// The cluster while the servers are down.
struct Downtime<'a> {
    snapshot: &'a Snapshot,
    restarting: &'a [&'a str],
    /// The ids of jobs that the supervision may start at any moment, by the shard or server that they concern.
    queued_jobs: HashMap<&'a str, &'a str>,
    /// The results of `leader_blocker`, by server id.
    leader_blockers: Cached<Option<Advice>>,
}

impl<'a> Downtime<'a> {
    fn new(snapshot: &'a Snapshot, restarting: &'a [&'a str], queued: &'a [Job]) -> Self {
        let mut queued_jobs = HashMap::new();
        for job in queued {
            if let Some(subject) = job.string("shard").or_else(|| job.string("server")) {
                queued_jobs.insert(subject, &*job.id);
            }
        }
        Self {
            snapshot,
            restarting,
            queued_jobs,
            leader_blockers: Cached::default(),
        }
    }

    fn affects(&self, servers: &[&str]) -> bool {
        servers.iter().any(|id| self.restarting.contains(id))
    }

    /// Returns whether a server keeps running.
    fn is_up(&self, id: &str) -> bool {
        !self.restarting.contains(&id)
            && self.snapshot.tree.server(id).is_serving()
            && !self.snapshot.tree.server(id).is_down()
            && self.snapshot.restart_loop(id).is_none()
    }

    /// At most one blocker for each group of shards, as they fail over together.
    fn shard_blockers(&self) -> Vec<RestartBlocker> {
        let failover_blocker = self.failover_blocker();
        let shards = self.snapshot.tree.shards();

        let mut blockers = Vec::new();
        let mut seen = HashSet::new();
        let mut missing_logs = HashMap::new();
        for shard in shards.filter(|shard| self.affects(&shard.planned()) || self.affects(&shard.in_sync())) {
            if shard.collection.has_logs() {
                // `log_blockers` covers these shards, unless their log is missing
                if shard.log().is_none() && !shard.collection.is_building() {
                    let blocker = missing_logs
                        .entry(shard.prototype().name)
                        .or_insert_with(|| shard_blocker(&shard.group(), "its replicated log does not exist"));
                    blockers.push(blocker.clone());
                }
            } else if seen.insert(shard.prototype().name) {
                let group = shard.group();
                let reason = self.reason_for_shards(&group, failover_blocker.as_deref());
                blockers.extend(reason.map(|reason| shard_blocker(&group, reason)));
            }
        }
        blockers
    }

    fn log_blockers(&self) -> Vec<RestartBlocker> {
        let mut blockers = Vec::new();
        for log in self
            .snapshot
            .tree
            .logs()
            .filter(|log| self.affects(&log.participants()))
        {
            if let Some(reason) = self.reason_for_log(&log) {
                blockers.push(RestartBlocker {
                    path: log.plan.short_path(),
                    explanation: format!("replicated log {}/{}: {reason}", log.database, log.id).into(),
                });
            }
        }
        blockers
    }

    fn agency_blocker(&self) -> Option<RestartBlocker> {
        let agents = &self.snapshot.agents;
        let following = agents
            .agents
            .iter()
            .filter(|agent| agent.reachable && agent.leader_id == agents.leader_id);
        let left = following.filter(|agent| !self.restarting.contains(&&*agent.id)).count();
        let total = agents.agents.len();
        let majority = total / 2 + 1;

        let is_affected = agents.agents.iter().any(|agent| self.restarting.contains(&&*agent.id));
        let explanation = if total > 0 && agents.leader_id.is_none() {
            "the agency has no leader: nothing fails over".to_owned()
        } else if is_affected && left < majority {
            format!("{left} of {total} agents would be left, a majority is {majority}: the cluster could not change")
        } else {
            return None;
        };
        Some(RestartBlocker {
            path: "/.agency".to_owned(),
            explanation: explanation.into(),
        })
    }

    fn coordinator_blocker(&self) -> Option<RestartBlocker> {
        let tree = &self.snapshot.tree;
        let is_cut_off = |id: &str| tree.liveness().unreachable.values().any(|from| from.contains(id));
        let has_other = tree
            .planned_servers(Role::Coordinator)
            .any(|other| self.is_up(other.id) && !is_cut_off(other.id));
        if has_other {
            return None;
        }

        let explanation = "no working coordinator would be left: clients could not use the cluster".into();
        Some(RestartBlocker {
            path: "Plan/Coordinators".to_owned(),
            explanation,
        })
    }

    /// The reason why the supervision does nothing at all.
    fn supervision_blocker(&self) -> Option<String> {
        let Snapshot { tree, now, agents, .. } = self.snapshot;
        if agents.is_supervision_disabled() {
            return Some("the supervision is disabled".to_owned());
        }

        let is_stopped = tree
            .node("Supervision/State/Mode")
            .string()
            .is_some_and(|mode| mode != "Normal");
        if !is_stopped && !tree.maintenance(*now).is_active() {
            return None;
        }
        Some("the supervision is in maintenance".to_owned())
    }

    /// The reason why no job can replace a leader.
    fn failover_blocker(&self) -> Option<String> {
        self.supervision_blocker().or_else(|| {
            let job = Job::all_open(&self.snapshot.tree).find(Job::blocks_all_jobs)?;
            Some(format!("the malformed job {} stops all jobs", job.id))
        })
    }

    /// The reason why the failure of a DB-server would start no failover.
    fn leader_blocker(&self, id: &str) -> Option<Advice> {
        let tree = &self.snapshot.tree;
        let server = tree.server(id);
        let name = server.name();
        if server.has_maintenance(self.snapshot.now) {
            Some(advice![
                format!("{name} is in maintenance; first: "),
                Advice::command(format!("server resign {}", word(name)))
            ])
        } else if server.is_listed_as_failed() || !server.is_alive() || !server.is_planned() {
            Some(format!("{name} already counts as failed").into())
        } else if !server.lock().holders().is_empty() {
            Some(format!("{name} is locked by job {}", listed(server.lock().holders())).into())
        } else if !server.entry("Target/MapUniqueToShortID").exists()
            && !tree.node("Target/MapUniqueToShortID").is_empty()
        {
            Some(format!("{name} has no short name, so its failure is not noticed").into())
        } else {
            None
        }
    }

    /// Returns whether a server with all writes could become a leader during the restart.
    fn can_succeed(&self, id: &str) -> bool {
        self.is_up(id)
            && !self.queued_jobs.contains_key(id)
            && !self.snapshot.tree.server(id).has_maintenance(self.snapshot.now)
    }

    /// The first reason why a group of shards would not stay usable. It has to be in order now, keep or replace its
    /// leader, and accept writes afterwards. `failover_blocker` is the same for all groups, so the caller computes it.
    fn reason_for_shards(&self, group: &ShardGroup<'_>, failover_blocker: Option<&str>) -> Option<Advice> {
        if group.visible_shards().next().is_none() {
            return Some("it is being created, which would fail".into());
        }
        if let Some((shard, job)) = group.busy_shard() {
            return Some(
                format!(
                    "job {job} is changing or locking {}, so a failover is not guaranteed",
                    shard.name
                )
                .into(),
            );
        }

        if let Some(reason) = group.visible_shards().find_map(|shard| self.existing_blocker(shard)) {
            return Some(reason.into());
        }

        let leader = group.prototype().leader()?;
        if let Some(other) = group.visible_shards().find(|shard| shard.leader() != Some(leader)) {
            return Some(
                format!(
                    "{} has a different leader from its prototype, and would not fail over",
                    other.name
                )
                .into(),
            );
        }

        if !self.is_up(leader)
            && let Some(reason) = self.takeover_blocker(group, leader, failover_blocker)
        {
            return Some(reason);
        }

        group
            .visible_shards()
            .find_map(|shard| self.write_blocker(shard, self.is_up(leader)))
            .map(Advice::from)
    }

    /// The reason why a shard cannot be relied on even before any server goes down.
    fn existing_blocker(&self, shard: &Shard<'_>) -> Option<String> {
        let name = shard.name;
        if shard.complete_copies().is_empty() {
            return Some(format!("Current does not say who has the data of {name}"));
        }
        if let Some(job) = self.queued_jobs.get(name) {
            return Some(format!(
                "job {job} is about to change {name}, so a failover is not guaranteed"
            ));
        }
        if lacks_leader(shard.outage_if(&mut no_server_is_down)) {
            return Some(format!("{name} has no working leader at present"));
        }
        None
    }

    /// The reason why no follower would take over a group from its `leader`.
    fn takeover_blocker(&self, group: &ShardGroup<'_>, leader: &str, failover_blocker: Option<&str>) -> Option<Advice> {
        if !group.successors().iter().any(|id| self.can_succeed(id)) {
            return Some("no running copy with all writes could take over: reads and writes would fail".into());
        }

        let of_leader = || self.leader_blocker(leader);
        let blocker = if let Some(blocker) = failover_blocker {
            blocker.into()
        } else if let Some(blocker) = self.leader_blockers.get_for(&self.snapshot.tree, leader, of_leader) {
            blocker
        } else if !group.has_failover() {
            "its replicationFactor or prototype allows none".into()
        } else {
            return None;
        };
        Some(advice!["there would be no failover, as ", blocker])
    }

    /// The reason why a shard would not accept writes, although it keeps its leader or gets a new one.
    fn write_blocker(&self, shard: &Shard<'_>, keeps_leader: bool) -> Option<String> {
        // If a follower blocks writes, restarting it is the fix, so only the other servers count here.
        let mut stays_down = |id: &str| !self.restarting.contains(&id) && self.snapshot.tree.server(id).is_down();
        if let Some(Outage::WaitsForFollowers(ids)) = shard.outage_if(&mut stays_down) {
            let followers = names(self.snapshot, ids.iter().map(String::as_str));
            return Some(format!("writes wait for {followers}, whose failover has not begun"));
        }

        // After a failover, the other complete copies are in sync again at once.
        let mut left = shard.complete_copies();
        let in_sync = shard.in_sync();
        left.retain(|id| self.is_up(id) && (!keeps_leader || in_sync.contains(id)));
        let required = shard.collection.write_concern();
        if (left.len() as u64) >= required {
            return None;
        }

        let name = shard.collection.user_facing().full_name();
        let left = count(left.len(), "replica");
        Some(format!(
            "{name} has writeConcern {required}, with {left} left in sync: writes would fail"
        ))
    }

    /// The first reason why a log would not stay usable: it could not commit, has no leader even now, needs a
    /// supervision that is not running, or could not elect a new leader.
    fn reason_for_log(&self, log: &Log<'_>) -> Option<String> {
        let participants = log.participants();
        let quorum = participants
            .iter()
            .filter(|id| self.is_up(id) && log.is_in_sync(id) && log.flags(id).allowed_in_quorum);
        let left = quorum.count() as u64;
        let required = log.write_concern();
        if left < required {
            return Some(format!(
                "writeConcern is {required}, with {} left: writes would fail",
                count(left, "participant")
            ));
        }
        if let Some(forced) = participants.iter().find(|id| log.flags(id).forced && !self.is_up(id)) {
            return Some(format!(
                "each write needs {}: writes would fail",
                names(self.snapshot, [*forced])
            ));
        }
        if lacks_leader(log.outage_if(&mut no_server_is_down)) {
            return Some("it has no working leader at present".to_owned());
        }

        let keeps_leader = log.leader().is_some_and(|leader| self.is_up(leader));
        let needs_supervision =
            !keeps_leader || log.effective_write_concern().is_some_and(|effective| effective > left);
        if let Some(blocker) = self.supervision_blocker()
            && needs_supervision
        {
            return Some(format!(
                "it would get no new leader or lower write concern, as {blocker}"
            ));
        }

        if keeps_leader {
            return None;
        }
        self.election_blocker(log)
    }

    /// The reason why the participants that stay up could not elect a new leader of a log.
    fn election_blocker(&self, log: &Log<'_>) -> Option<String> {
        let votes = log.voters().iter().filter(|id| self.is_up(id)).count() as u64;
        let needed = log.required_votes();
        let can_elect = needed > 0 && votes >= needed;
        if can_elect {
            return None;
        }

        Some(format!(
            "the election of another leader needs {}, and would get {votes}",
            count(needed, "vote")
        ))
    }
}
