//! Jobs: `Target/ToDo`, `Target/Pending`, `Target/Finished` and `Target/Failed`.

use std::fmt;
use std::time::SystemTime;

use agencysh_store::{DeserializeError, Value, from_value};
use serde::{Deserialize, Serialize, Serializer};
use serde_json::{Map, Value as Json, json};

use super::collection::is_true;
use super::timestamp::timestamp;
use super::{Transaction, Tree, child_str, paths};

/// The state of a job, named like its key below `Target`.
#[derive(Clone, Copy, Debug, derive_more::Display, PartialEq, Eq)]
pub enum JobState {
    /// Not started.
    ToDo,
    /// Running.
    Pending,
    /// Succeeded.
    Finished,
    /// Failed or aborted.
    Failed,
}

impl JobState {
    /// All states, in the order of a job's life.
    pub const ALL: [Self; 4] = [Self::ToDo, Self::Pending, Self::Finished, Self::Failed];

    /// The states of jobs that have not ended.
    pub const OPEN: [Self; 2] = [Self::ToDo, Self::Pending];

    /// Path of all jobs in this state.
    pub fn path(self) -> String {
        paths::jobs(self)
    }
}

/// The `type` of a job.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum JobKind {
    /// Moves a replica of a shard, or its leadership, to another server.
    MoveShard,
    /// Moves all shards off a DB-server.
    CleanOutServer,
    /// Gives the leaderships of a DB-server to followers.
    ResignLeadership,
    /// Creates the failovers for the shards of a failed DB-server.
    FailedServer,
    /// Replaces the failed leader of a shard.
    FailedLeader,
    /// Replaces a failed follower of a shard.
    FailedFollower,
    /// Adds a follower to a shard.
    AddFollower,
    /// Removes a follower from a shard.
    RemoveFollower,
    /// Changes the participants or the leader of a replicated log.
    ReconfigureReplicatedLog,
}

impl JobKind {
    const ALL: [Self; 9] = [
        Self::MoveShard,
        Self::CleanOutServer,
        Self::ResignLeadership,
        Self::FailedServer,
        Self::FailedLeader,
        Self::FailedFollower,
        Self::AddFollower,
        Self::RemoveFollower,
        Self::ReconfigureReplicatedLog,
    ];

    /// Reads the type of a job's entry; `None` if it is missing or unknown. A newer ArangoDB may add types.
    pub fn of(entry: &Value) -> Option<Self> {
        let name = child_str(entry, "type")?;
        Self::ALL.into_iter().find(|kind| kind.name() == name)
    }

    /// The name in the agency.
    pub fn name(self) -> &'static str {
        match self {
            Self::MoveShard => "moveShard",
            Self::CleanOutServer => "cleanOutServer",
            Self::ResignLeadership => "resignLeadership",
            Self::FailedServer => "failedServer",
            Self::FailedLeader => "failedLeader",
            Self::FailedFollower => "failedFollower",
            Self::AddFollower => "addFollower",
            Self::RemoveFollower => "removeFollower",
            Self::ReconfigureReplicatedLog => "reconfigureReplicatedLog",
        }
    }

    /// Returns whether a client may request the abort of such a job.
    pub fn is_cancellable(self) -> bool {
        matches!(self, Self::MoveShard | Self::CleanOutServer)
    }

    /// Returns whether such a job locks a running server, and keeps it locked while its sub-jobs move shards to others.
    ///
    /// The supervision starts all jobs of a round from one snapshot. So two such jobs may each choose the other's
    /// server as a destination, and then wait for each other's lock for ever.
    pub fn vacates_server(self) -> bool {
        matches!(self, Self::CleanOutServer | Self::ResignLeadership)
    }

    /// The states in which a job that [vacates a server](Self::vacates_server) delays the queuing of one of this type.
    ///
    /// A clean-out also waits for running jobs. It takes no account of their moves, so it may choose the same
    /// destination for a shard, or take their destination away, and one of the two then fails.
    pub(crate) fn blocking_states(self) -> &'static [JobState] {
        match self {
            Self::CleanOutServer => &JobState::OPEN,
            Self::ResignLeadership => &[JobState::ToDo],
            _ => &[],
        }
    }
}

impl fmt::Display for JobKind {
    fn fmt(&self, formatter: &mut fmt::Formatter<'_>) -> fmt::Result {
        formatter.pad(self.name())
    }
}

impl Serialize for JobKind {
    fn serialize<S: Serializer>(&self, serializer: S) -> Result<S::Ok, S::Error> {
        serializer.serialize_str(self.name())
    }
}

/// A job; its attributes depend on its type.
#[derive(Clone, Debug)]
pub struct Job {
    /// The job's id, which is its key in the agency.
    pub id: String,
    /// The state.
    pub state: JobState,
    attributes: Value,
}

impl Job {
    /// Reads an entry, which [`Self::check`] may find invalid.
    pub fn read(state: JobState, id: &str, entry: &Value) -> Self {
        Self {
            id: id.to_owned(),
            state,
            attributes: entry.clone(),
        }
    }

    /// Finds a job in the state `ToDo` or `Pending`.
    pub fn find_open(tree: &Tree, id: &str) -> Option<Self> {
        JobState::OPEN.into_iter().find_map(|state| Self::find(tree, state, id))
    }

    /// Finds a job in a state.
    pub fn find(tree: &Tree, state: JobState, id: &str) -> Option<Self> {
        Some(Self::read(state, id, tree.node(state.path()).child(id).value()?))
    }

    /// All jobs in a state.
    pub fn all(tree: &Tree, state: JobState) -> impl Iterator<Item = Self> + use<'_> {
        let jobs = tree.node(state.path()).children();
        jobs.filter_map(move |(id, entry)| Some(Self::read(state, id, entry.unrecorded().value()?)))
    }

    /// All jobs in the states `ToDo` and `Pending`.
    pub fn all_open(tree: &Tree) -> impl Iterator<Item = Self> + use<'_> {
        JobState::OPEN.into_iter().flat_map(|state| Self::all(tree, state))
    }

    /// Finds a job for which a new one of this type [has to wait](JobKind::blocking_states).
    pub(crate) fn blocking(tree: &Tree, kind: JobKind) -> Option<Self> {
        let mut jobs = kind.blocking_states().iter().flat_map(|state| Self::all(tree, *state));
        jobs.find(|job| job.kind().is_some_and(JobKind::vacates_server))
    }

    /// Returns the path of the job's entry in the agency.
    pub fn path(&self) -> String {
        paths::job(self.state, &self.id)
    }

    /// The id of the job that has created this one, such as `12` for `12-0`.
    pub fn parent(&self) -> Option<&str> {
        let (parent, suffix) = self.id.rsplit_once('-')?;
        if suffix.parse::<u64>().is_err() {
            return None;
        }
        Some(parent)
    }

    /// Returns an attribute.
    pub fn get(&self, key: &str) -> Option<&Value> {
        self.attributes.get(key)
    }

    /// Returns whether the job is unreadable for the supervision, which then runs no jobs at all.
    pub fn blocks_all_jobs(&self) -> bool {
        self.string("type").is_none() || self.string("jobId").is_none()
    }

    /// Checks the attributes that every job has.
    ///
    /// # Errors
    /// One is missing or invalid.
    pub fn check(&self) -> Result<(), &'static str> {
        if self.type_name().is_empty() {
            Err("the job has no type")
        } else if self.string("jobId") != Some(&self.id) {
            Err("the jobId is not the key of the job")
        } else {
            Ok(())
        }
    }

    /// The type; `None` if it is missing or unknown.
    pub fn kind(&self) -> Option<JobKind> {
        JobKind::of(&self.attributes)
    }

    /// The type as it is written, for messages; empty if the job is invalid.
    pub fn type_name(&self) -> &str {
        self.string("type").unwrap_or_default()
    }

    /// Deserializes the parameters of the job's type.
    ///
    /// # Errors
    /// A required parameter is missing or invalid; the message names it.
    pub fn parameters<'de, T: Deserialize<'de>>(&'de self) -> Result<T, DeserializeError> {
        from_value(&self.attributes)
    }

    /// Returns a string attribute.
    pub fn string(&self, key: &str) -> Option<&str> {
        child_str(&self.attributes, key)
    }

    /// Returns whether a client requested to abort the job.
    pub fn abort_requested(&self) -> bool {
        is_true(&self.attributes, "abort")
    }

    /// Moves the job to another state and adds attributes. Requires that it was neither moved nor aborted meanwhile.
    fn move_to(&self, state: JobState, added: Json) -> Transaction {
        let mut job = match Json::from(&self.attributes) {
            Json::Object(job) => job,
            // An entry that is no object is wrapped, so that it can take the added attributes.
            invalid => Map::from_iter([("entry".to_owned(), invalid)]),
        };
        if state == JobState::Failed {
            // The request has been carried out.
            job.shift_remove("abort");
        }
        job.extend(added.as_object().cloned().unwrap_or_default());

        let path = paths::job(self.state, &self.id);
        let abort = format!("{path}/abort");
        let moved = Transaction::new()
            .delete(path.as_str())
            .set_job(state, &self.id, job.into())
            .when_exists(path);
        // A concurrent request to abort must not get lost, unless it is known already or the job fails anyway.
        if self.abort_requested() || state == JobState::Failed {
            moved
        } else {
            moved.when(abort, json!({ "oldNot": true }))
        }
    }

    /// Moves the job to `Pending`.
    pub fn start(&self, now: SystemTime, mut added: Json) -> Transaction {
        added["timeStarted"] = json!(timestamp(now));
        self.move_to(JobState::Pending, added)
    }

    /// Moves the job to `Finished` or `Failed`.
    pub fn end(&self, state: JobState, now: SystemTime, reason: Option<&str>) -> Transaction {
        let mut added = json!({ "timeFinished": timestamp(now) });
        if let Some(reason) = reason {
            added["reason"] = json!(reason);
        }
        self.move_to(state, added)
    }
}

impl Transaction {
    /// Creates a supervision job. Requires that its id is unused: scripts choose ids freely.
    pub fn create_job(mut self, state: JobState, id: u64, now: SystemTime, mut job: Json) -> Self {
        let id = id.to_string();
        job["jobId"] = json!(id);
        job["creator"] = json!("supervision");
        job["timeCreated"] = json!(timestamp(now));

        for any_state in JobState::ALL {
            self = self.when_missing(paths::job(any_state, &id));
        }
        self.set_job(state, &id, job)
    }

    /// Writes a job as ArangoDB's supervision does: as a plain value, which is how readers of the log get it.
    pub fn set_job(self, state: JobState, id: &str, job: Json) -> Self {
        let path = paths::job(state, id);
        // The agency would mistake a value with one of these attributes for an operation.
        if job.get("op").is_some() || job.get("new").is_some() {
            return self.set(path, job);
        }
        self.operation(path, job)
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    /// Spec: cluster-model.md §7.1
    #[test]
    fn a_job_has_a_type_and_its_key_as_id() {
        const ID_MISMATCH: Result<(), &str> = Err("the jobId is not the key of the job");
        let read = |entry: Json| Job::read(JobState::ToDo, "7", &entry.into()).check();
        assert_eq!(read(json!({"type": "x", "jobId": "7"})), Ok(()));
        assert_eq!(read(json!({"jobId": "7"})), Err("the job has no type"));
        assert_eq!(read(json!({"type": 7, "jobId": "7"})), Err("the job has no type"));
        assert_eq!(read(json!({"type": "x", "jobId": "8"})), ID_MISMATCH);
        assert_eq!(read(json!({"type": "x", "jobId": 7})), ID_MISMATCH);
        assert_eq!(read(json!([1])), Err("the job has no type"));
    }

    #[test]
    fn an_unknown_type_keeps_its_name() {
        let read = |entry: Json| Job::read(JobState::ToDo, "7", &entry.into());
        for kind in JobKind::ALL {
            assert_eq!(read(json!({"type": kind})).kind(), Some(kind));
        }

        let unknown = read(json!({"type": "splitShard"}));
        assert_eq!((unknown.kind(), unknown.type_name()), (None, "splitShard"));
    }

    /// Spec: cluster-model.md §7.1
    #[test]
    fn a_job_moves_unchanged_except_for_added_keys() {
        let entry = json!({"type": "x", "jobId": "7", "more": {"a": []}});
        let job = Job::read(JobState::ToDo, "7", &entry.into());
        let started = job.start(SystemTime::UNIX_EPOCH, json!({"expectedVersion": 2}));
        let pending = &started.operations()["/arango/Target/Pending/7"];
        assert_eq!(
            *pending,
            json!({"type": "x", "jobId": "7", "more": {"a": []}, "expectedVersion": 2,
                "timeStarted": "1970-01-01T00:00:00Z"})
        );
        assert_eq!(started.operations()["/arango/Target/ToDo/7"], json!({"op": "delete"}));
    }
}
