//! Data directory of an agent.
//!
//! ```text
//! DIRECTORY/
//!   LOCK                       locked while an agent uses the directory
//!   agent.json                 format version and the agent's id
//!   vote.json                  openraft's vote
//!   raft-log/newest            number of the newest segment
//!   raft-log/N.segment         openraft's log in segments, which are log files of `wal`
//!   snapshots/INDEX.snapshot   the newest snapshot and the one before it
//! ```
//!
//! Writes are durable when openraft is notified. The next start repairs the effects of a crash; with any
//! other damage the agent does not start.
//!
//! Recovery reads all segments and the newest snapshot. If that snapshot is corrupt, the agent logs an error and
//! recovers from the previous one and the log, or from the log alone if it was never purged. This fails if the leader
//! sent the snapshot, or if `--agency.compaction-keep-size` retains fewer entries than lie between two snapshots.

mod files;
mod record;
mod recovery;
mod segments;
mod snapshots;
#[cfg(test)]
mod tests;
mod writer;

use std::path::Path;
use std::sync::Arc;

use agencysh_os::directory_lock::{DirectoryLock, LOCK_FILE};
use serde::{Deserialize, Serialize};

use super::state_machine::SnapshotTarget;
use super::storage::OpenedStorage;
use super::{CompactionRule, LogId, RaftLog, StateMachine, Vote, node_id};
use crate::environment;
use crate::wal::{self, DataDirectoryError, FORMAT_VERSION, Result};

pub(super) use recovery::LogContents;
pub(super) use snapshots::{SnapshotDescription, SnapshotFiles};
pub(super) use writer::{WriteCallback, WriteJob};

use segments::{SEGMENT_BYTES, SegmentFiles};
use writer::RaftLogWriter;

/// Exists only in data directories of agents.
pub(crate) const IDENTITY_FILE: &str = "agent.json";

// The other files and subdirectories of a data directory.
const VOTE_FILE: &str = "vote.json";
const LOG_FOLDER: &str = "raft-log";
const SNAPSHOT_FOLDER: &str = "snapshots";

/// The contents of `agent.json`.
#[derive(Debug, Default, Serialize, Deserialize)]
#[serde(default)]
struct AgentIdentity {
    format: u64,
    id: String,
    /// True if all other files have been created.
    complete: bool,
}

/// The id of the agent that a data directory belongs to. A new or empty directory gets a new agent.
///
/// # Errors
/// The directory cannot be used.
pub fn agent_id(directory: &Path) -> Result<String> {
    agent_id_or_create(directory, &new_agent_id())
}

/// A random id for a new agent.
pub fn new_agent_id() -> String {
    format!("AGNT-{}", environment::uuid())
}

/// As [`agent_id`], but a new agent gets the id `new_id`.
pub(crate) fn agent_id_or_create(directory: &Path, new_id: &str) -> Result<String> {
    wal::create_directory(directory)?;
    if let Some(identity) = read_identity(directory)? {
        return Ok(identity.id);
    }
    let _lock = DirectoryLock::acquire(directory, LOCK_FILE)?;
    Ok(create_identity(directory, new_id)?.id)
}

/// Returns `None` if there is no identity file, and fails if the directory has another format version.
fn read_identity(directory: &Path) -> Result<Option<AgentIdentity>> {
    let path = directory.join(IDENTITY_FILE);
    match files::read_checksummed(&path)? {
        Some(AgentIdentity { format: found, .. }) if found != FORMAT_VERSION => Err(DataDirectoryError::Format {
            path,
            found,
            known: FORMAT_VERSION,
        }),
        identity => Ok(identity),
    }
}

/// Writes the identity file of a new agent, marked as incomplete. The caller holds the directory's lock.
fn create_identity(directory: &Path, id: &str) -> Result<AgentIdentity> {
    let path = directory.join(IDENTITY_FILE);
    // Data without an identity file must not be mistaken for a new agent's data.
    if [VOTE_FILE, LOG_FOLDER, SNAPSHOT_FOLDER]
        .iter()
        .any(|name| directory.join(name).exists())
    {
        return Err(DataDirectoryError::Missing { path });
    }

    let identity = AgentIdentity {
        format: FORMAT_VERSION,
        id: id.to_owned(),
        complete: false,
    };
    files::write_checksummed(&path, &identity)?;
    Ok(identity)
}

/// Opens the data directory of the agent `id`, which is created if necessary. Without `sync`, log entries
/// survive a crash of the process, but not of the machine.
pub(super) fn open(directory: &Path, id: &str, rule: CompactionRule, sync: bool) -> Result<OpenedStorage> {
    wal::create_directory(directory)?;
    let lock = Arc::new(DirectoryLock::acquire(directory, LOCK_FILE)?);
    let mut identity = match read_identity(directory)? {
        Some(identity) => identity,
        None => create_identity(directory, id)?,
    };
    let path = directory.join(IDENTITY_FILE);
    if identity.id != id {
        return Err(DataDirectoryError::OtherAgent {
            path,
            found: identity.id,
            expected: id.to_owned(),
        });
    }

    let vote_path = directory.join(VOTE_FILE);
    let log_path = directory.join(LOG_FOLDER);
    let snapshots_path = directory.join(SNAPSHOT_FOLDER);
    let restarted = identity.complete;
    if !restarted {
        // Nothing has been acknowledged yet, so the first start can be repeated after a crash.
        SegmentFiles::create(&log_path, SEGMENT_BYTES)?;
        files::write_checksummed(&vote_path, &None::<Vote>)?;
        wal::create_directory(&snapshots_path)?;
        identity.complete = true;
        files::write_checksummed(&path, &identity)?;
    }

    if let Some(missing) = [&log_path, &snapshots_path].into_iter().find(|path| !path.is_dir()) {
        return Err(DataDirectoryError::Missing { path: missing.clone() });
    }

    let vote: Option<Vote> = files::read_required(&vote_path)?;
    let (segments, log) = recovery::open(&log_path, SEGMENT_BYTES, sync)?;
    let snapshots = SnapshotFiles::new(&snapshots_path, lock.clone())?;
    let snapshot = snapshots.read(log.purged)?;
    let in_snapshot = snapshot
        .as_ref()
        .and_then(|(description, _)| description.meta.last_log_id);

    check_consistency(directory, vote, &log, in_snapshot)?;

    let writer = RaftLogWriter {
        segments,
        vote_path,
        last: log.last().map(|log_id| log_id.index),
        snapshot: in_snapshot.map(|log_id| log_id.index),
    };
    let writer = writer::start(writer, lock).map_err(wal::io_error("write", directory))?;

    let log = RaftLog::on_disk(vote, node_id(id), log, writer);
    let machine = StateMachine::on_disk(rule, snapshot, SnapshotTarget::Files(snapshots), &log);
    Ok(OpenedStorage {
        log,
        machine,
        restarted,
    })
}

/// Checks that the vote, the log and the snapshot fit together, which reveals a file that is lost or outdated.
/// `in_snapshot` is the last entry that the snapshot covers.
fn check_consistency(
    directory: &Path,
    vote: Option<Vote>,
    log: &LogContents,
    in_snapshot: Option<LogId>,
) -> Result<()> {
    // Purged entries must be covered by a snapshot. `None` compares as less than any entry.
    if log.purged > in_snapshot {
        return Err(DataDirectoryError::Missing {
            path: directory.join(SNAPSHOT_FOLDER).join("*.snapshot"),
        });
    }

    // The vote is saved before any entry of its term.
    let newest_term = log.last().max(in_snapshot).map_or(0, |log_id| log_id.leader_id.term);
    if vote.map_or(0, |vote| vote.leader_id.term) < newest_term {
        let reason = format!("the log has entries of term {newest_term}");
        return Err(files::damaged(&directory.join(VOTE_FILE), reason));
    }
    Ok(())
}
