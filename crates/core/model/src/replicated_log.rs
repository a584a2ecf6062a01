//! Replicated logs: who takes part, who holds the committed entries, who may lead.

use std::borrow::Cow;

use crate::{Node, ParticipantFlags, Shard, Tree, paths};

/// The number of votes that an election needs so that every commit quorum includes at least one voter.
pub fn required_votes(participants: u64, assumed_write_concern: u64) -> u64 {
    (participants + 1).saturating_sub(assumed_write_concern)
}

/// A replicated log in the Plan.
#[derive(Clone, Debug)]
pub struct Log<'a> {
    /// The name of its database.
    pub database: &'a str,
    /// Its key.
    pub id: Cow<'a, str>,
    /// Its requested state.
    pub target: Node<'a>,
    /// Its planned state.
    pub plan: Node<'a>,
    /// Its reported state.
    pub current: Node<'a>,
}

impl Tree {
    /// Finds a replicated log.
    pub fn log<'a>(&'a self, database: &'a str, id: Cow<'a, str>) -> Option<Log<'a>> {
        let target = self.log_entry("Target", database, id.clone());
        let plan = self.log_entry("Plan", database, id.clone());
        let current = self.log_entry("Current", database, id.clone());
        if !plan.is_object() {
            return None;
        }

        Some(Log {
            database,
            id,
            target,
            plan,
            current,
        })
    }

    /// All replicated logs, as a [search](Node::searched).
    pub fn logs(&self) -> impl Iterator<Item = Log<'_>> + use<'_> {
        let databases = self.node(paths::PLAN_LOGS).searched().children();
        databases.flat_map(move |(database, logs)| {
            let plans = logs.children().filter(|(_, plan)| plan.is_object());
            plans.map(move |(id, plan)| Log {
                database,
                id: id.into(),
                target: self.log_entry("Target", database, id.into()),
                plan,
                current: self.log_entry("Current", database, id.into()),
            })
        })
    }

    fn log_entry<'a>(&'a self, section: &'static str, database: &'a str, id: Cow<'a, str>) -> Node<'a> {
        self.node(section).at("ReplicatedLogs").child(database).child(id)
    }
}

impl ParticipantFlags {
    /// Reads the entry of a participant; flags that are missing or invalid have their defaults.
    pub fn read(entry: &Node<'_>) -> Self {
        Self {
            forced: entry.at("forced").is_true(),
            allowed_in_quorum: entry.at("allowedInQuorum").boolean() != Some(false),
            allowed_as_leader: entry.at("allowedAsLeader").boolean() != Some(false),
        }
    }
}

impl<'a> Log<'a> {
    /// The tree that it is in.
    pub fn tree(&self) -> &'a Tree {
        self.plan.tree()
    }

    /// The shards that it replicates: one of each collection in its group. A log that a client has created has none.
    pub fn shards(&self) -> Vec<Shard<'a>> {
        let tree = self.tree();
        let database = self.database;
        let implementation = self.plan.at("properties/implementation");
        if implementation
            .at("type")
            .string()
            .is_some_and(|kind| kind != "document")
        {
            return Vec::new();
        }

        let Ok(log) = self.id.parse::<u64>() else {
            return Vec::new();
        };

        // A log that names its group narrows the search. Otherwise any collection of the database may use it.
        let collections: Vec<_> = match implementation.at("parameters/groupId").number() {
            Some(group) => {
                let group = tree.node(paths::PLAN_GROUPS).child(database).child(group.to_string());
                let members = group.at("collections").keys().into_iter();
                members.filter_map(|id| tree.collection(database, id)).collect()
            }
            None if !tree.uses_replication2(database) => Vec::new(),
            None if tree.covers(paths::PLAN) => tree.collections_of_log(database, log),
            // In a part of the Plan, only a search notes which groups are missing.
            None => tree.collections_of(database).collect(),
        };

        let shards = collections
            .iter()
            .filter_map(|collection| collection.shard(tree.shard_of_log(database, collection.id, log)?));
        shards.collect()
    }

    /// The planned term.
    pub fn term(&self) -> Option<u64> {
        self.plan.at("currentTerm/term").number()
    }

    /// The id of the planned leader; `None` during an election.
    pub fn leader(&self) -> Option<&'a str> {
        self.plan.at("currentTerm/leader/serverId").string()
    }

    /// Returns whether the planned leader has restarted since its election, which ends its term.
    pub fn has_leader_restarted(&self) -> bool {
        let planned = self.plan.at("currentTerm/leader/rebootId").number();
        self.leader()
            .is_some_and(|id| self.tree().server(id).reboot_id() != planned)
    }

    /// Returns whether the planned leader has committed an entry of its term.
    pub fn is_established(&self) -> bool {
        self.leader().is_some()
            && self.current.at("leader/term").number() == self.term()
            && self.current.at("leader/leadershipEstablished").is_true()
    }

    /// The ids of the planned participants.
    pub fn participants(&self) -> Vec<&'a str> {
        self.plan.at("participantsConfig/participants").keys()
    }

    /// The planned flags of a participant.
    pub fn flags(&self, server: &str) -> ParticipantFlags {
        ParticipantFlags::read(&self.plan.at("participantsConfig/participants").child(server))
    }

    /// The number of participants that must acknowledge a write at present.
    pub fn effective_write_concern(&self) -> Option<u64> {
        self.plan.at("participantsConfig/config/effectiveWriteConcern").number()
    }

    /// The number of participants that must acknowledge a write even after failures.
    pub fn write_concern(&self) -> u64 {
        let requested = self.target.at("config/writeConcern").number();
        requested.or_else(|| self.effective_write_concern()).unwrap_or(1)
    }

    /// Returns whether a participant has reported in the planned term that it has the log from the start.
    pub fn is_in_sync(&self, server: &str) -> bool {
        let status = self.current.at("localStatus").child(server);
        status.at("term").number() == self.term() && status.at("snapshotAvailable").is_true()
    }

    /// Returns whether a participant still holds all entries that it has acknowledged: they were written to disk, or it
    /// has not restarted since. The agency does not know who has the very last entry; an election finds that out.
    pub fn has_acknowledged_entries(&self, server: &str) -> bool {
        let safe = self.current.at("safeRebootIds").child(server).number();
        if self.current.at("supervision/assumedWaitForSync").is_true() {
            return true;
        }
        safe.is_some() && safe == self.tree().server(server).reboot_id()
    }

    /// The participants that would vote if a participant's failure caused an election. One of them would be elected.
    pub fn voters(&self) -> Vec<&'a str> {
        let mut voters = self.participants();
        voters.retain(|id| {
            self.tree().server(id).is_alive()
                && self.flags(id).allowed_as_leader
                && self.is_in_sync(id)
                && self.has_acknowledged_entries(id)
        });
        voters
    }

    /// Returns whether an election that began now would get enough votes. If all participants take part, those that
    /// may have lost entries vote, too (cluster-model.md §4.6).
    pub fn can_elect(&self) -> bool {
        let mut voters = self.participants();
        let is_up = |id: &str| !self.tree().server(id).is_down();
        let do_all_attend = voters.iter().all(|id| is_up(id));
        voters.retain(|id| {
            is_up(id) && self.flags(id).allowed_as_leader && (do_all_attend || self.has_acknowledged_entries(id))
        });
        voters.len() as u64 >= self.required_votes()
    }

    /// The number of votes that an election needs.
    pub fn required_votes(&self) -> u64 {
        let assumed = self.current.at("supervision/assumedWriteConcern").number();
        required_votes(self.participants().len() as u64, assumed.unwrap_or(1))
    }
}
