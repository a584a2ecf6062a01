//! Persistent or volatile storage of an agent.

use std::path::PathBuf;

use super::{CompactionRule, RaftLog, StateMachine, disk};
use crate::environment::EmulatedDisk;
use crate::wal::DataDirectoryError;

/// The place where a server keeps its data.
#[derive(Clone, Debug, Default)]
pub enum Storage {
    /// In memory: an agent must not be restarted with the same id, as it has lost its vote.
    #[default]
    Memory,
    /// In this directory, which is created if necessary.
    Disk(PathBuf),
    /// In memory that outlives the server.
    Emulated(EmulatedDisk),
}

/// The storage of a starting agent.
#[derive(Debug)]
pub struct OpenedStorage {
    /// The Raft log.
    pub log: RaftLog,
    /// The committed state at the newest snapshot.
    pub machine: StateMachine,
    /// True if the directory was in use before.
    pub restarted: bool,
}

impl Storage {
    /// Opens the storage of the agent `id`. Blocks for a directory; for an emulated disk it starts a task.
    ///
    /// # Errors
    /// The directory is in use, damaged or belongs to another agent.
    pub fn open(&self, id: &str, rule: CompactionRule, sync: bool) -> Result<OpenedStorage, DataDirectoryError> {
        match self {
            Self::Memory => Ok(OpenedStorage {
                log: RaftLog::default(),
                machine: StateMachine::new(rule),
                restarted: false,
            }),
            Self::Emulated(disk) => Ok(disk.agent.open(id, rule)),
            Self::Disk(directory) => disk::open(directory, id, rule, sync),
        }
    }
}
