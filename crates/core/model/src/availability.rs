//! The rule that says whether a shard or a replicated log can be read and written.
//!
//! [`Shard::outage`] and [`Log::outage`] give the reason why requests fail or wait. Ordinary work, such as a move, goes
//! through some of these states for a moment; `is_in_transition` distinguishes that from an incident. The recordings of
//! real clusters in `tests/recordings/dumps` are the evidence for both the outages and the transitions.
//!
//! Events, findings and `can-restart` all use this rule, so that they cannot disagree.

use std::collections::HashMap;
use std::time::{Duration, SystemTime};

use crate::bootstrap::is_bootstrapped;
use crate::{Job, JobKind, JobState, Log, Role, STATUS_SERVING, STATUS_SHUTDOWN, Server, Shard, Snapshot, Tree, paths};

/// The time that healthy servers get to carry out a step of the supervision. They normally need about a second.
const MAX_TRANSITION_DURATION: Duration = Duration::from_secs(60);

/// The time that a new follower gets to copy its shard.
const MAX_INITIAL_SYNC_DURATION: Duration = Duration::from_secs(600);

/// The time that the first start of a cluster may take.
const MAX_BOOTSTRAP_DURATION: Duration = Duration::from_secs(600);

/// The reason why requests to a shard or log fail or wait. Servers are given by their ids.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum Outage {
    /// The Plan has no server for the shard.
    NoServer,
    /// The Plan has no replicated log for a shard of replication version 2.
    NoLog,
    /// The leader is down.
    LeaderDown(String),
    /// The leader reports an error with this message in place of the shard.
    Error(String),
    /// The term of the log has no leader.
    NoLeader,
    /// The planned leader has not taken over yet, or has resigned.
    NotLeading(String),
    /// Reads work, but fewer replicas are usable than this write concern.
    WriteConcernUnmet(u64),
    /// Reads work, but writes wait for these followers.
    WaitsForFollowers(Vec<String>),
}

impl Outage {
    /// Returns whether only writes are affected.
    pub fn allows_reads(&self) -> bool {
        matches!(self, Self::WriteConcernUnmet(_) | Self::WaitsForFollowers(_))
    }

    fn waiting_for(followers: Vec<&str>) -> Option<Self> {
        if followers.is_empty() {
            return None;
        }
        Some(Self::WaitsForFollowers(
            followers.into_iter().map(str::to_owned).collect(),
        ))
    }
}

impl Server<'_> {
    /// Returns whether the server is known to serve no requests. A server that is only `BAD` may just be slow.
    pub fn is_down(&self) -> bool {
        self.is_failed()
            || self.is_removed(self.role().unwrap_or(Role::DbServer))
            || self.probe_failure().is_some()
            || self.has_shut_down()
    }

    /// Returns whether the server has withdrawn its registration, as it does in an orderly shutdown.
    pub fn has_shut_down(&self) -> bool {
        let registration = self.entry(paths::REGISTERED_SERVERS).unrecorded();
        let tree = registration.tree();
        let is_listed = |role: Role| tree.node("Current").at(role.key()).child(self.id).exists();

        !tree.is_excerpt()
            && !registration.exists()
            && self.entry(paths::KNOWN_SERVERS).exists()
            && !Role::IN_CLUSTER.into_iter().any(is_listed)
    }

    /// Returns whether leaders keep waiting for this server although it is down. They give up on a follower only once
    /// it has lost its registration or is in `Target/FailedServers`, and neither happens if it dies during maintenance.
    pub fn blocks_writes(&self) -> bool {
        // A server that returns from an orderly shutdown registers before its health record changes.
        if self.health().at("SyncStatus").string() == Some(STATUS_SHUTDOWN) && self.probe_failure().is_none() {
            return false;
        }

        let registration = self.entry(paths::REGISTERED_SERVERS);
        // In a tree without the list of failed servers, it proves nothing that this one is not listed.
        let has_list = registration.tree().node(paths::FAILED_SERVERS).unrecorded().exists();
        has_list && self.is_down() && self.is_planned() && registration.exists() && !self.is_listed_as_failed()
    }
}

/// Returns whether a server is known to be down. An excerpt without health records gives no such evidence.
fn is_known_down(tree: &Tree, id: &str) -> bool {
    (!tree.is_excerpt() || tree.node(paths::HEALTH).unrecorded().exists()) && tree.server(id).is_down()
}

fn are_healthy(tree: &Tree, ids: &[&str]) -> bool {
    let mut servers = ids.iter().map(|id| tree.server(id));
    servers.all(|server| server.is_good() && !server.is_down())
}

impl Shard<'_> {
    /// The reason why the shard cannot be read or written at present.
    pub fn outage(&self) -> Option<Outage> {
        self.outage_if(&mut |id| is_known_down(self.tree(), id))
    }

    /// The outage that the shard would have if exactly these servers were down, before any failover.
    pub fn outage_if(&self, is_down: &mut dyn FnMut(&str) -> bool) -> Option<Outage> {
        // The server lists in Plan and Current lag behind the log, and may start with a server that never led.
        if self.is_replicated_by_log() {
            let Some(log) = self.log() else {
                return Some(Outage::NoLog);
            };
            return log.outage_if(is_down).or_else(|| self.reported_error());
        }

        let Some(leader) = self.leader() else {
            return Some(Outage::NoServer);
        };
        if is_down(leader) {
            return Some(Outage::LeaderDown(leader.to_owned()));
        }
        if let Some(error) = self.reported_error() {
            return Some(error);
        }
        if !self.is_led_as_planned() {
            return Some(Outage::NotLeading(leader.to_owned()));
        }

        // A follower that is down stays in the list until a write fails to reach it.
        let (mut down, usable): (Vec<&str>, Vec<&str>) = self.in_sync().into_iter().partition(|id| is_down(id));
        let required = self.collection.write_concern();
        if (usable.len() as u64) < required
            && (self.planned().into_iter().any(is_down) || !self.may_ignore_write_concern())
        {
            return Some(Outage::WriteConcernUnmet(required));
        }

        down.retain(|id| self.tree().server(id).blocks_writes());
        Outage::waiting_for(down)
    }

    fn reported_error(&self) -> Option<Outage> {
        let report = self.current();
        if !report.at("error").is_true() {
            return None;
        }

        let message = report.at("errorMessage").string().unwrap_or("no message");
        Some(Outage::Error(message.to_owned()))
    }

    /// Returns whether the leader has accepted writes with fewer replicas than the write concern, as its failover
    /// candidates show. It may go on doing so if the write concern was raised, but not after the loss of a server.
    pub fn may_ignore_write_concern(&self) -> bool {
        let required = self.collection.write_concern();
        let candidates = self.failover_candidates().len() as u64;
        candidates > 0 && candidates < required && (self.in_sync().len() as u64) < required
    }

    /// Returns whether healthy servers are creating the shard or handing over its leadership, so that an outage will
    /// end in a moment. Coordinators hold requests back meanwhile.
    pub fn is_in_transition(&self, snapshot: &Snapshot) -> bool {
        let tree = self.tree();
        if self.is_replicated_by_log() {
            return match self.log() {
                Some(log) => log.is_in_transition(snapshot),
                None => self.collection.is_group_new(),
            };
        }

        let Some(job) = self.running_job().and_then(|id| Job::find(tree, JobState::Pending, id)) else {
            // After an aborted move, the leader that has resigned takes over again by itself.
            // An underscore before its id marks it as resigned.
            let resigned = self.reported().first().and_then(|entry| entry.strip_prefix('_'));
            return resigned.is_some_and(|id| self.servers.first() == Some(&id)) && self.is_settling(snapshot);
        };

        let age = snapshot.since(tree.node(job.path()).at("timeStarted").time());
        job.kind() == Some(JobKind::MoveShard)
            && age.is_none_or(|age| age <= MAX_TRANSITION_DURATION)
            && snapshot.is_supervised()
            && are_healthy(tree, &self.planned())
    }

    /// Returns whether Current may lag because a job has just changed the shard's planned servers, which are healthy.
    pub fn is_settling(&self, snapshot: &Snapshot) -> bool {
        let end = self.tree().settling_end(self.prototype().name);
        snapshot.until(end).is_some() && are_healthy(self.tree(), &self.planned())
    }
}

/// Maps each shard name to the time until which its servers may still be carrying out a job that has ended.
pub(crate) fn settling_ends(tree: &Tree) -> HashMap<String, SystemTime> {
    let lists = [paths::FINISHED_JOBS, paths::FAILED_JOBS].map(|path| tree.node(path).unrecorded());

    let mut ends = HashMap::new();
    for (_, job) in lists.iter().flat_map(|list| list.children()) {
        // An `addFollower` job ends as soon as the follower is planned.
        let duration = match job.value().and_then(JobKind::of) {
            Some(JobKind::AddFollower) => MAX_INITIAL_SYNC_DURATION,
            _ => MAX_TRANSITION_DURATION,
        };
        let ended = job.at("timeFinished").time().or_else(|| job.at("timeCreated").time());
        if let Some(shard) = job.at("shard").string()
            && let Some(ended) = ended
            && let Some(end) = ended.checked_add(duration)
        {
            let latest = ends.entry(shard.to_owned()).or_insert(end);
            *latest = end.max(*latest);
        }
    }
    ends
}

impl<'a> Log<'a> {
    /// The reason why the log cannot be read or written at present.
    pub fn outage(&self) -> Option<Outage> {
        self.outage_if(&mut |id| is_known_down(self.tree(), id))
    }

    /// The outage that the log would have if exactly these servers were down, before the supervision reacts.
    pub fn outage_if(&self, is_down: &mut dyn FnMut(&str) -> bool) -> Option<Outage> {
        let Some(leader) = self.leader() else {
            return Some(Outage::NoLeader);
        };
        if is_down(leader) {
            return Some(Outage::LeaderDown(leader.to_owned()));
        }
        if self.has_leader_restarted() || !self.is_established() {
            return Some(Outage::NotLeading(leader.to_owned()));
        }

        let (mut down, up): (Vec<&str>, Vec<&str>) = self.participants().into_iter().partition(|id| is_down(id));
        let usable = up.iter().filter(|id| self.flags(id).allowed_in_quorum).count() as u64;
        if let Some(required) = self.effective_write_concern()
            && usable < required
        {
            return Some(Outage::WriteConcernUnmet(required));
        }

        // Even with a quorum, a commit waits for every forced participant.
        down.retain(|id| self.flags(id).forced);
        Outage::waiting_for(down)
    }

    /// The participants that are down.
    pub fn down_participants(&self) -> Vec<&'a str> {
        let mut participants = self.participants();
        participants.retain(|id| is_known_down(self.tree(), id));
        participants
    }

    /// Returns whether healthy participants are carrying out a recent step of the supervision, such as the first term
    /// or the change of the leader in a move.
    pub fn is_in_transition(&self, snapshot: &Snapshot) -> bool {
        let is_recent = match self.current.at("supervision/lastTimeModified").time() {
            None => self.has_pending_request(),
            time => snapshot.since(time).is_none_or(|age| age <= MAX_TRANSITION_DURATION),
        };
        is_recent
            && self.leader().is_some()
            && !self.has_leader_restarted()
            && snapshot.is_supervised()
            && are_healthy(self.tree(), &self.participants())
    }

    /// Returns whether Target has a version that the log has not reached.
    pub fn has_pending_request(&self) -> bool {
        let requested = self.target.at("version").number();
        let reached = self.current.at("supervision/targetVersion").number();
        requested.is_some_and(|requested| reached.is_none_or(|reached| reached < requested))
    }

    /// Returns whether the log is in its first term, and has never reached its Target.
    pub fn is_new(&self) -> bool {
        self.term() == Some(1) && self.has_pending_request() && !self.current.at("supervision/targetVersion").exists()
    }
}

impl Snapshot {
    /// Returns whether the supervision is at work, as far as that is known.
    pub fn is_supervised(&self) -> bool {
        // If nothing is known about the agents, they are assumed to have a leader.
        let has_leader = self.agents.agents.is_empty() || self.agents.leader_id.is_some();
        has_leader
            && !self.agents.is_supervision_disabled()
            && !self.tree.without_recording().maintenance(self.now).is_active()
    }

    /// Returns whether the cluster is in its first start, which ends when a coordinator has created the system
    /// collections. A start that takes too long does not count, so that its blockers are reported.
    pub fn is_starting(&self) -> bool {
        let tree = &self.tree;
        let has_only_initial_data = !tree.is_excerpt()
            && !tree.has(paths::UPGRADE_VERSION)
            && !is_bootstrapped(tree)
            && tree.node("Plan/Databases").keys() == ["_system"]
            && tree.node("Plan/Singles").is_empty()
            && tree.collections().all(|collection| collection.is_system());
        if !has_only_initial_data {
            return false;
        }

        let servers = tree.known_servers();
        let is_overdue = servers.iter().any(|server| {
            let registered = server.entry(paths::REGISTERED_SERVERS).at("timestamp").time();
            server.is_listed_as_failed() || self.since(registered).is_some_and(|age| age > MAX_BOOTSTRAP_DURATION)
        });

        // Without a coordinator, as in some tests, the start is complete once the DB-servers are serving.
        let delays_start = |server: &Server<'_>| {
            server.role() == Some(Role::Coordinator)
                || server.health().at("SyncStatus").string() != Some(STATUS_SERVING)
        };
        !is_overdue && (servers.is_empty() || servers.iter().any(delays_start))
    }
}
