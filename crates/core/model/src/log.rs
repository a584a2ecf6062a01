//! Entries of replicated logs: requested state (Target), planned state (Plan), reported state (Current).
//!
//! Deserialization is strict: an unknown or missing attribute makes an entry unreadable. Unset attributes are omitted
//! when written.
//!
//! The supervision needs this precision, because it writes the entries back. The diagnosis has to read broken entries
//! too, and uses the lenient `Log` instead. `tests/emulation/cluster/restarts.rs` checks that the two agree.

use std::collections::BTreeMap;
use std::sync::Arc;

use agencysh_store::Value;
use serde::{Deserialize, Serialize};

use super::{ServerId, Transaction, paths};

/// Maximum size of an insert request, chosen so that its log entries still fit into one message between servers.
pub const MAX_INSERT_BYTES: usize = 8 << 20;

/// Identifies a replicated log.
#[derive(Clone, Debug, derive_more::Display, PartialEq, Eq, PartialOrd, Ord, Hash, Deserialize, Serialize)]
#[display("{database}/{log}")]
pub struct LogName {
    /// The name of its database.
    pub database: Arc<str>,
    /// The id of the log.
    pub log: u64,
}

impl LogName {
    /// Parses a key of the tree; `None` for other spellings of a number, such as `07`.
    pub fn parse(database: &Arc<str>, id: &str) -> Option<Self> {
        let log = id.parse::<u64>().ok()?;
        if log.to_string() != id || database.is_empty() {
            return None;
        }

        Some(Self {
            database: database.clone(),
            log,
        })
    }

    /// Path in the Target.
    pub fn target(&self) -> String {
        paths::target_log(&self.database, self.log)
    }

    /// Path in the Plan.
    pub fn plan(&self) -> String {
        paths::plan_log(&self.database, self.log)
    }

    /// Path in Current.
    pub fn current(&self) -> String {
        paths::current_log(&self.database, self.log)
    }
}

/// Flags of a participant.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Deserialize, Serialize)]
#[serde(deny_unknown_fields, rename_all = "camelCase", default)]
pub struct ParticipantFlags {
    /// Every commit must include this server.
    pub forced: bool,
    /// The server counts towards the write concern.
    pub allowed_in_quorum: bool,
    /// The server may become the leader.
    pub allowed_as_leader: bool,
}

impl Default for ParticipantFlags {
    fn default() -> Self {
        Self {
            forced: false,
            allowed_in_quorum: true,
            allowed_as_leader: true,
        }
    }
}

/// The participants of a log.
pub type Participants = BTreeMap<ServerId, ParticipantFlags>;

/// The requested state: `Target/ReplicatedLogs/<database>/<id>`.
#[derive(Clone, Debug, PartialEq, Deserialize, Serialize)]
#[serde(deny_unknown_fields, rename_all = "camelCase")]
pub struct LogTarget {
    /// The id of the log.
    pub id: u64,
    /// Version that is reported in Current once the log has converged to it.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub version: Option<u64>,
    /// Requested leader.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub leader: Option<ServerId>,
    /// The owner of the log; for information only.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub owner: Option<String>,
    /// Requested participants.
    #[serde(default)]
    pub participants: Participants,
    /// Requested write concern.
    pub config: LogTargetConfig,
    /// The state machine that uses the log.
    pub properties: LogProperties,
    /// Settings of the supervision for this log.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub supervision: Option<TargetSupervision>,
}

impl LogTarget {
    /// A copy with the next version.
    pub fn with_next_version(&self) -> Self {
        let version = self.version.unwrap_or(1).saturating_add(1);
        Self {
            version: Some(version),
            ..self.clone()
        }
    }

    /// Removes a participant. If it is the requested leader, clears that request too.
    pub fn remove_participant(&mut self, server: &ServerId) {
        self.participants.remove(server);
        self.leader.take_if(|leader| leader == server);
    }
}

impl Transaction {
    /// Deletes everything about a replicated log.
    pub fn delete_log(self, log: &LogName) -> Self {
        self.delete(log.target())
            .delete(log.plan())
            .delete(log.current())
            .increment(paths::TARGET_VERSION)
            .increment(paths::PLAN_VERSION)
            .increment(paths::CURRENT_VERSION)
    }

    /// Changes the Target of a log. Requires that its version has not changed.
    pub fn change_log_target(self, database: &str, before: &LogTarget, after: &LogTarget) -> Self {
        let path = paths::target_log(database, before.id);
        self.when_exists(path.as_str())
            .when_unchanged(format!("{path}/version"), before.version)
            .update(&path, before, after)
    }
}

/// Requested write concern.
#[derive(Clone, Debug, PartialEq, Eq, Deserialize, Serialize)]
#[serde(deny_unknown_fields, rename_all = "camelCase")]
pub struct LogTargetConfig {
    /// Number of participants that must acknowledge a write.
    pub write_concern: u64,
    /// The write concern that applies while enough participants are usable; defaults to `write_concern`.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub soft_write_concern: Option<u64>,
    /// True if a write is acknowledged only once it is on disk.
    pub wait_for_sync: bool,
}

/// The write concern that the supervision plans for a [`LogTargetConfig`] while this many participants are usable.
pub fn effective_write_concern(write_concern: u64, soft_write_concern: Option<u64>, usable: usize) -> u64 {
    write_concern.max(soft_write_concern.unwrap_or(write_concern).min(usable as u64))
}

/// The state machine that uses a log.
#[derive(Clone, Debug, PartialEq, Deserialize, Serialize)]
#[serde(deny_unknown_fields)]
pub struct LogProperties {
    /// Its type and parameters.
    pub implementation: LogImplementation,
}

/// Type and parameters of a log's state machine.
#[derive(Clone, Debug, PartialEq, Deserialize, Serialize)]
#[serde(deny_unknown_fields)]
pub struct LogImplementation {
    /// `document` or `black-hole`.
    #[serde(rename = "type")]
    pub kind: String,
    /// Depends on the type.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub parameters: Option<Value>,
}

impl LogImplementation {
    /// The type that discards its entries.
    pub const BLACK_HOLE: &'static str = "black-hole";

    /// Returns whether clients may insert and release entries; other state machines write their logs themselves.
    pub fn accepts_client_entries(&self) -> bool {
        self.kind == Self::BLACK_HOLE
    }
}

/// Settings of the supervision for one log.
#[derive(Clone, Debug, PartialEq, Eq, Deserialize, Serialize)]
#[serde(deny_unknown_fields, rename_all = "camelCase")]
pub struct TargetSupervision {
    /// Number of actions that are kept in `actions` in Current.
    pub max_actions_trace_length: u64,
}

/// The planned state: `Plan/ReplicatedLogs/<database>/<id>`.
#[derive(Clone, Debug, PartialEq, Deserialize, Serialize)]
#[serde(deny_unknown_fields, rename_all = "camelCase")]
pub struct LogPlan {
    /// The id of the log.
    pub id: u64,
    /// `target` for logs that the supervision created.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub owner: Option<String>,
    /// The current term.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub current_term: Option<LogTerm>,
    /// Participants and write concern.
    pub participants_config: ParticipantsConfig,
    /// The state machine that uses the log.
    pub properties: LogProperties,
}

impl LogPlan {
    /// The number of the current term.
    pub fn term(&self) -> Option<u64> {
        self.current_term.as_ref().map(|term| term.term)
    }

    /// The planned leader.
    pub fn leader(&self) -> Option<&ServerInstance> {
        self.current_term.as_ref()?.leader.as_ref()
    }
}

/// A term of a log.
#[derive(Clone, Debug, PartialEq, Eq, Deserialize, Serialize)]
#[serde(deny_unknown_fields)]
pub struct LogTerm {
    /// The number of the term.
    pub term: u64,
    /// Its leader; `None` until one is elected.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub leader: Option<ServerInstance>,
}

/// One run of a server, from a start to the next restart.
#[derive(Clone, Debug, PartialEq, Eq, Deserialize, Serialize)]
#[serde(deny_unknown_fields, rename_all = "camelCase")]
pub struct ServerInstance {
    /// The server.
    pub server_id: ServerId,
    /// The number that tells this run of the server from its earlier ones.
    pub reboot_id: u64,
}

/// Participants and write concern of a log.
#[derive(Clone, Debug, PartialEq, Eq, Deserialize, Serialize)]
#[serde(deny_unknown_fields)]
pub struct ParticipantsConfig {
    /// Incremented with each change.
    pub generation: u64,
    /// Write concern.
    pub config: LogPlanConfig,
    /// Participants.
    #[serde(default)]
    pub participants: Participants,
}

/// Write concern in force.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Deserialize, Serialize)]
#[serde(deny_unknown_fields, rename_all = "camelCase")]
pub struct LogPlanConfig {
    /// Number of participants that must acknowledge a write.
    pub effective_write_concern: u64,
    /// True if a write is acknowledged only once it is on disk.
    pub wait_for_sync: bool,
}

/// Position in a log, ordered by term, then index.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, PartialOrd, Ord, Hash, Deserialize, Serialize)]
#[serde(deny_unknown_fields)]
pub struct TermIndex {
    /// The term.
    pub term: u64,
    /// The index, counted from 1; 0 before the first entry.
    pub index: u64,
}

/// State of a participant in the current term.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Deserialize, Serialize)]
pub enum ParticipantState {
    /// Leader whose first entry of the term is not committed.
    Unconfigured,
    /// Leader that rebuilds its state machine.
    RecoveryInProgress,
    /// Follower that has not received a commit index.
    Connecting,
    /// Follower that needs entries which the leader has already compacted.
    AcquiringSnapshot,
    /// Ready for service.
    ServiceOperational,
}

/// The reported state: `Current/ReplicatedLogs/<database>/<id>`.
#[derive(Clone, Debug, Default, PartialEq, Deserialize)]
#[serde(deny_unknown_fields, rename_all = "camelCase")]
pub struct LogCurrent {
    /// Latest report of each participant; those of former participants are never deleted.
    #[serde(default)]
    pub local_status: BTreeMap<ServerId, LocalStatus>,
    /// Latest report of the leader.
    pub leader: Option<CurrentLeader>,
    /// Reboot ids of servers that still have all committed entries.
    pub safe_reboot_ids: Option<BTreeMap<ServerId, u64>>,
    /// State written by the supervision.
    pub supervision: Option<CurrentSupervision>,
    /// Latest actions of the supervision, the oldest first.
    pub actions: Option<Value>,
}

/// Report of a participant.
#[derive(Clone, Debug, PartialEq, Eq, Deserialize, Serialize)]
#[serde(deny_unknown_fields, rename_all = "camelCase")]
pub struct LocalStatus {
    /// The term in which the report was made.
    pub term: u64,
    /// The position of the last entry in the participant's copy of the log.
    pub spearhead: TermIndex,
    /// How far the participant has got in taking up its role.
    pub state: ParticipantState,
    /// True if the participant has the snapshot that replaces the compacted entries.
    pub snapshot_available: bool,
    /// The reboot id with which the server was running.
    pub reboot_id: u64,
}

/// Report of the leader.
#[derive(Clone, Debug, PartialEq, Deserialize, Serialize)]
#[serde(deny_unknown_fields, rename_all = "camelCase")]
pub struct CurrentLeader {
    /// The leader.
    pub server_id: ServerId,
    /// The term in which the report was made.
    pub term: u64,
    /// True if an entry of this term is committed.
    pub leadership_established: bool,
    /// The latest committed configuration.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub committed_participants_config: Option<ParticipantsConfig>,
    /// Reason why an old entry is still uncommitted.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub commit_status: Option<Value>,
}

/// State of a log that the supervision writes.
#[derive(Clone, Debug, Default, PartialEq, Deserialize, Serialize)]
#[serde(deny_unknown_fields, rename_all = "camelCase")]
pub struct CurrentSupervision {
    /// Lower bound of the write concern with which all committed entries were written.
    #[serde(default = "default_write_concern")]
    pub assumed_write_concern: u64,
    /// True if all committed entries were written with waitForSync.
    #[serde(default)]
    pub assumed_wait_for_sync: bool,
    /// Version of the Target to which the log has converged.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub target_version: Option<u64>,
    /// Timestamp of the last action.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub last_time_modified: Option<String>,
    /// Reasons why the log has not converged.
    #[serde(rename = "StatusReport", skip_serializing_if = "Option::is_none")]
    pub status_report: Option<Vec<StatusReportEntry>>,
}

fn default_write_concern() -> u64 {
    1
}

/// An element of `StatusReport`.
#[derive(Clone, Debug, PartialEq, Deserialize, Serialize)]
#[serde(deny_unknown_fields)]
pub struct StatusReportEntry {
    /// Name of the reason.
    #[serde(rename = "type")]
    pub kind: String,
    /// `{}` unless the type has details.
    pub detail: Value,
}

#[cfg(test)]
mod tests {
    use agencysh_store::{DeserializeError, from_value};
    use serde_json::json;

    use super::*;

    fn target(json: serde_json::Value) -> Result<LogTarget, DeserializeError> {
        from_value(&Value::from(json))
    }

    /// Spec: S13
    #[test]
    fn a_target_with_an_unknown_or_a_missing_attribute_is_unreadable() {
        let good = json!({
            "id": 1, "participants": {"PRMR-a": {}, "PRMR-b": {"forced": true}},
            "config": {"writeConcern": 2, "waitForSync": false},
            "properties": {"implementation": {"type": "black-hole", "parameters": {}}},
        });
        let read = target(good.clone()).unwrap();
        assert_eq!(read.participants["PRMR-a"], ParticipantFlags::default());
        assert!(read.participants["PRMR-b"].forced && read.participants["PRMR-b"].allowed_in_quorum);

        let mut surplus = good.clone();
        surplus["config"]["replicationFactor"] = json!(3);
        assert!(target(surplus).unwrap_err().to_string().contains("replicationFactor"));

        let mut missing = good;
        missing["config"].as_object_mut().unwrap().remove("waitForSync");
        assert!(target(missing).unwrap_err().to_string().contains("waitForSync"));
    }

    #[test]
    fn unset_members_are_omitted_and_flags_are_complete() {
        let read = target(json!({
            "id": 1, "participants": {"PRMR-a": {}}, "config": {"writeConcern": 1, "waitForSync": true},
            "properties": {"implementation": {"type": "document"}},
        }));
        assert_eq!(
            serde_json::to_value(read.unwrap()).unwrap(),
            json!({
                "id": 1, "config": {"writeConcern": 1, "waitForSync": true},
                "participants": {"PRMR-a":
                    {"forced": false, "allowedInQuorum": true, "allowedAsLeader": true}},
                "properties": {"implementation": {"type": "document"}},
            })
        );
    }
}
