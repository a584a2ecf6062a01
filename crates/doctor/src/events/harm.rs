//! Outages and degraded states of shards and replicated logs.
//!
//! These are the states for which [`diagnose`](crate::diagnose) has findings, from the same rules of the model. Unlike
//! it, they also hold while a job changes the shard: clients notice an outage whatever its reason.

use std::collections::HashMap;

use agencysh_model::{Log, Shard, Tree};

use super::EventKind;
use super::occurrence::{Affected, Occurrence};
use crate::Severity;
use crate::checks::NO_ACCESS;
use crate::words::{listed, plain};

/// The worst problem of a shard or log. Servers are given by their ids.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(super) enum Harm {
    NoServer,
    OnlyCopyLost(String),
    LeaderLost(String),
    /// With the message of the leader.
    Error(String),
    /// The planned leader, if there is one, does not lead yet or any more.
    NoLeader(Option<String>),
    /// With the write concern.
    WriteConcernUnmet(u64),
    FollowersLost(Vec<String>),
    FollowersBehind(Vec<String>),
    TooFewReplicas,
}

impl Harm {
    pub(super) fn of_shard(shard: &Shard<'_>, servers: &mut LostServers) -> Option<Self> {
        let planned = shard.planned();
        let lost = servers.among(shard.tree(), &planned);
        let Some(&leader) = planned.first() else {
            return Some(Self::NoServer);
        };
        if lost.contains(&leader) && planned.iter().all(|id| *id == leader) {
            return Some(Self::OnlyCopyLost(leader.to_owned()));
        }
        if lost.contains(&leader) {
            return Some(Self::LeaderLost(leader.to_owned()));
        }

        let report = shard.current();
        if report.at("error").is_true() {
            return Some(Self::Error(plain(report.at("errorMessage").value())));
        }
        if !shard.is_led_as_planned() {
            return Some(Self::NoLeader(Some(leader.to_owned())));
        }

        // A lost follower stays in the list until the next write fails to reach it.
        let mut in_sync = shard.in_sync();
        in_sync.retain(|id| !servers.contains(shard.tree(), id));
        let write_concern = shard.collection.write_concern();
        if (in_sync.len() as u64) < write_concern {
            return Some(Self::WriteConcernUnmet(write_concern));
        }

        // The additional follower of a move is no harm while it catches up.
        let factor = shard.collection.replication_factor().filter(|factor| *factor > 0);
        let (ready, behind): (Vec<&str>, Vec<&str>) = planned.iter().partition(|id| in_sync.contains(id));
        if ready.len() as u64 >= factor.unwrap_or(planned.len() as u64) {
            return None;
        }
        Self::of_followers(&lost, &behind).or(Some(Self::TooFewReplicas))
    }

    pub(super) fn of_log(log: &Log<'_>, servers: &mut LostServers) -> Option<Self> {
        let participants = log.participants();
        let lost = servers.among(log.tree(), &participants);
        let Some(leader) = log.leader() else {
            return Some(Self::NoLeader(None));
        };
        if lost.contains(&leader) {
            return Some(Self::LeaderLost(leader.to_owned()));
        }
        if !log.is_established() || log.has_leader_restarted() {
            return Some(Self::NoLeader(Some(leader.to_owned())));
        }

        let usable = participants
            .iter()
            .filter(|id| !lost.contains(id) && log.flags(id).allowed_in_quorum)
            .count() as u64;
        if let Some(required) = log.effective_write_concern().filter(|required| usable < *required) {
            return Some(Self::WriteConcernUnmet(required));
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
        !matches!(
            self,
            Self::FollowersLost(_) | Self::FollowersBehind(_) | Self::TooFewReplicas
        )
    }

    /// Returns whether ordinary work, such as a move, goes through this state for a moment.
    pub(super) fn may_pass(&self) -> bool {
        matches!(
            self,
            Self::NoLeader(_) | Self::WriteConcernUnmet(_) | Self::FollowersBehind(_) | Self::TooFewReplicas
        )
    }

    /// The servers that cause it.
    pub(super) fn servers(&self) -> &[String] {
        match self {
            Self::OnlyCopyLost(id) | Self::LeaderLost(id) => std::slice::from_ref(id),
            Self::NoLeader(leader) => leader.as_slice(),
            Self::FollowersLost(ids) | Self::FollowersBehind(ids) => ids,
            _ => &[],
        }
    }

    /// Its beginning; `name` gives the short name of a server.
    pub(super) fn occurrence(&self, affected: Affected, name: impl Fn(&str) -> String) -> Occurrence {
        let servers = listed(self.servers().iter().map(|id| name(id)));
        let end = match self {
            Self::NoServer => format!(" {NO_ACCESS}: no server is planned"),
            Self::OnlyCopyLost(_) => format!(" {NO_ACCESS}: the only copy is on {servers}"),
            Self::LeaderLost(_) => format!(" {NO_ACCESS}: the leader {servers} is gone"),
            Self::Error(message) => format!(" {NO_ACCESS}: the leader reports an error: {message}"),
            Self::NoLeader(None) => format!(" {NO_ACCESS}: no leader is elected"),
            Self::NoLeader(Some(_)) => format!(" {NO_ACCESS}: {servers} is not leading as planned"),
            Self::WriteConcernUnmet(required) => {
                format!(" cannot be written: too few replicas are in sync for writeConcern {required}")
            }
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

/// Remembers which servers are lost, as that is asked for each replica of each changed shard.
#[derive(Debug, Default)]
pub(super) struct LostServers(HashMap<String, bool>);

impl LostServers {
    fn contains(&mut self, tree: &Tree, id: &str) -> bool {
        let known = self.0.get(id).copied();
        known.unwrap_or_else(|| *self.0.entry(id.to_owned()).or_insert(tree.server(id).is_lost()))
    }

    fn among<'a>(&mut self, tree: &Tree, ids: &[&'a str]) -> Vec<&'a str> {
        ids.iter().copied().filter(|id| self.contains(tree, id)).collect()
    }
}
