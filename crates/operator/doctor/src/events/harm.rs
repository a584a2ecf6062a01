//! Outages and degraded states of shards and replicated logs.
//!
//! Outages are decided by the same model rule as in [`diagnose`](crate::diagnose). A diagnosis has to estimate
//! whether an outage is about to end, whereas here the log shows it.

use std::collections::HashMap;

use agencysh_model::words::listed;
use agencysh_model::{Log, Outage, Shard, Tree};

use super::EventKind;
use super::occurrence::{Affected, Occurrence};
use crate::Severity;
use crate::checks::{NO_ACCESS, NO_WRITES};

/// The worst problem of a shard or log. Servers are given by their ids.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(super) enum Harm {
    Outage(Outage),
    /// The leader is down, and no other server is planned.
    OnlyCopyLost(String),
    /// These followers are down.
    FollowersLost(Vec<String>),
    /// These followers are running, but not in sync.
    FollowersBehind(Vec<String>),
    /// All planned replicas are in sync, but they are fewer than the replication factor.
    TooFewReplicas,
}

impl Harm {
    /// The harm of a shard, or `None` if it is healthy. With replication version 2, this is the harm of its log, unless
    /// the shard itself reports an error.
    pub(super) fn of_shard(shard: &Shard<'_>, servers: &mut LostServers) -> Option<Self> {
        let planned = shard.planned();
        let outage = shard.outage_if(&mut |id| servers.contains(shard.tree(), id));
        if shard.is_replicated_by_log() && !matches!(outage, Some(Outage::Error(_))) {
            return match shard.log() {
                Some(log) => Self::of_log(&log, servers),
                None if shard.collection.is_group_new() => None,
                None => outage.map(Self::Outage),
            };
        }

        match outage {
            Some(Outage::LeaderDown(leader)) if planned.iter().all(|id| *id == leader) => {
                return Some(Self::OnlyCopyLost(leader));
            }
            Some(outage) => return Some(Self::Outage(outage)),
            None => {}
        }

        let lost = servers.among(shard.tree(), &planned);
        let mut in_sync = shard.in_sync();
        in_sync.retain(|id| !lost.contains(id));

        // The additional follower of a move is no harm while it catches up.
        let factor = shard.collection.replication_factor().filter(|factor| *factor > 0);
        let (ready, behind): (Vec<&str>, Vec<&str>) = planned.iter().partition(|id| in_sync.contains(id));
        // Without a factor, as in a satellite collection, all planned replicas are required.
        if ready.len() as u64 >= factor.unwrap_or(planned.len() as u64) {
            return None;
        }
        Self::of_followers(&lost, &behind).or(Some(Self::TooFewReplicas))
    }

    /// The harm of a log, or `None` if it is healthy. A new log counts as healthy unless a participant is down.
    pub(super) fn of_log(log: &Log<'_>, servers: &mut LostServers) -> Option<Self> {
        let participants = log.participants();
        let lost = servers.among(log.tree(), &participants);
        if lost.is_empty() && log.is_new() {
            return None;
        }
        if let Some(outage) = log.outage_if(&mut |id| lost.contains(&id)) {
            return Some(Self::Outage(outage));
        }

        let behind: Vec<&str> = participants.into_iter().filter(|id| !log.is_in_sync(id)).collect();
        Self::of_followers(&lost, &behind)
    }

    fn of_followers(lost: &[&str], behind: &[&str]) -> Option<Self> {
        let owned = |ids: &[&str]| ids.iter().map(|id| (*id).to_owned()).collect();
        match (lost, behind) {
            ([], []) => None,
            ([], _) => Some(Self::FollowersBehind(owned(behind))),
            _ => Some(Self::FollowersLost(owned(lost))),
        }
    }

    /// Returns whether requests of clients fail.
    pub(super) fn is_outage(&self) -> bool {
        matches!(self, Self::Outage(_) | Self::OnlyCopyLost(_))
    }

    /// Returns whether ordinary work, such as a move, goes through this state for a moment.
    pub(super) fn may_be_transient(&self) -> bool {
        matches!(
            self,
            Self::Outage(Outage::NoLeader | Outage::NotLeading(_) | Outage::WriteConcernUnmet(_))
                | Self::FollowersBehind(_)
                | Self::TooFewReplicas
        )
    }

    /// The servers that cause it.
    pub(super) fn servers(&self) -> &[String] {
        match self {
            Self::OnlyCopyLost(id) | Self::Outage(Outage::LeaderDown(id) | Outage::NotLeading(id)) => {
                std::slice::from_ref(id)
            }
            Self::FollowersLost(ids) | Self::FollowersBehind(ids) | Self::Outage(Outage::WaitsForFollowers(ids)) => ids,
            _ => &[],
        }
    }

    /// The occurrence that reports the start of this harm. `name` returns the short name of a server.
    pub(super) fn occurrence(&self, affected: Affected, name: impl Fn(&str) -> String) -> Occurrence {
        let servers = listed(self.servers().iter().map(|id| name(id)));
        let end = match self {
            Self::Outage(outage) => describe(outage, &servers),
            Self::OnlyCopyLost(_) => format!(" {NO_ACCESS}: the only copy is on {servers}"),
            Self::FollowersLost(_) => format!(" lost the follower on {servers}"),
            Self::FollowersBehind(_) => format!(" fell out of sync on {servers}"),
            Self::TooFewReplicas => " fell short of the replicationFactor".to_owned(),
        };

        let (kind, severity) = if self.is_outage() {
            (EventKind::Unavailable, Severity::Error)
        } else {
            (EventKind::Degraded, Severity::Warning)
        };
        Occurrence::new(kind, severity, "")
            .of(affected, end)
            .servers(self.servers())
    }
}

/// The end of the sentence that describes an outage caused by these servers.
fn describe(outage: &Outage, servers: &str) -> String {
    let consequence = if outage.allows_reads() { NO_WRITES } else { NO_ACCESS };
    let cause = match outage {
        Outage::NoServer => "no server is planned".to_owned(),
        Outage::NoLog => "the replicated log does not exist".to_owned(),
        Outage::LeaderDown(_) => format!("the leader {servers} is gone"),
        Outage::Error(message) => format!("the leader reports an error: {message}"),
        Outage::NoLeader => "no leader is elected".to_owned(),
        Outage::NotLeading(_) => format!("{servers} is not leading as planned"),
        Outage::WriteConcernUnmet(required) => format!("too few replicas are in sync for writeConcern {required}"),
        Outage::WaitsForFollowers(_) => format!("writes wait for {servers}"),
    };
    format!(" {consequence}: {cause}")
}

/// Caches which servers are down, because this is looked up for each replica of each changed shard.
///
/// The cache outlives a tree, so its owner has to replace it whenever a server goes down or comes back.
#[derive(Debug, Default)]
pub(super) struct LostServers(HashMap<String, bool>);

impl LostServers {
    fn contains(&mut self, tree: &Tree, id: &str) -> bool {
        if let Some(&is_down) = self.0.get(id) {
            return is_down;
        }

        let is_down = tree.server(id).is_down();
        self.0.insert(id.to_owned(), is_down);
        is_down
    }

    fn among<'a>(&mut self, tree: &Tree, ids: &[&'a str]) -> Vec<&'a str> {
        ids.iter().copied().filter(|id| self.contains(tree, id)).collect()
    }
}
