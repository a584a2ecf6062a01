//! An agent's part of an [`EmulatedDisk`](crate::environment::EmulatedDisk).
//!
//! It takes the same jobs as the writer of a data directory. A write is durable once it is confirmed. A write in
//! progress is lost when the agent ends, although the leader may have replicated its entries already.

use std::sync::Arc;

use tokio::sync::{mpsc, watch};

use super::disk::{LogContents, SnapshotDescription, WriteJob};
use super::state_machine::SnapshotTarget;
use super::storage::OpenedStorage;
use super::{CommittedState, CompactionRule, LogId, RaftLog, StateMachine, Vote, node_id};
use crate::environment;

/// Vote, log and snapshot of an agent. Clones share them.
#[derive(Clone, Debug, Default)]
pub(crate) struct AgentDisk(watch::Sender<AgentDiskContents>);

#[derive(Debug, Default)]
struct AgentDiskContents {
    /// True once an agent has opened the disk, which makes the next start a restart.
    is_used: bool,
    vote: Option<Vote>,
    log: LogContents,
    snapshot: Option<(SnapshotDescription, Arc<CommittedState>)>,
}

impl AgentDiskContents {
    fn last_in_snapshot(&self) -> Option<LogId> {
        let (description, _) = self.snapshot.as_ref()?;
        description.meta.last_log_id
    }
}

impl AgentDisk {
    /// Opens the storage of the agent `id`. Must be called from a task of that agent.
    pub(super) fn open(&self, id: &str, rule: CompactionRule) -> OpenedStorage {
        let (writer, jobs) = mpsc::unbounded_channel();
        environment::spawn(self.clone().write_all(jobs));

        let mut restarted = false;
        self.0
            .send_modify(|disk| restarted = std::mem::replace(&mut disk.is_used, true));

        let disk = self.0.borrow();
        let log = RaftLog::on_disk(disk.vote, node_id(id), disk.log.clone(), writer);
        let snapshot = disk.snapshot.clone();
        let snapshot = snapshot.map(|(description, state)| (description, Arc::unwrap_or_clone(state)));
        let machine = StateMachine::on_disk(rule, snapshot, SnapshotTarget::Emulated(self.clone()), &log);
        OpenedStorage {
            log,
            machine,
            restarted,
        }
    }

    /// Keeps a snapshot, unless there is a newer one.
    pub(super) fn store_snapshot(&self, description: SnapshotDescription, state: Arc<CommittedState>) {
        self.0.send_modify(|disk| {
            if disk.last_in_snapshot() <= description.meta.last_log_id {
                disk.snapshot = Some((description, state));
            }
        });
    }

    /// Performs and confirms the jobs one by one, until the log is closed or dropped.
    async fn write_all(self, mut jobs: mpsc::UnboundedReceiver<WriteJob>) {
        while let Some(job) = jobs.recv().await {
            let done = match job {
                WriteJob::Append { entries, done } => {
                    let entries = entries.into_iter().map(|entry| (entry.log_id.index, entry));
                    self.write(|disk| disk.log.entries.extend(entries)).await;
                    done
                }
                WriteJob::Truncate { from, done } => {
                    self.write(|disk| drop(disk.log.entries.split_off(&from))).await;
                    done
                }
                WriteJob::Purge { upto, done } => {
                    // openraft purges while it still installs the snapshot that replaces the entries.
                    let _ = self
                        .0
                        .subscribe()
                        .wait_for(|disk| disk.last_in_snapshot() >= Some(upto))
                        .await;
                    self.write(|disk| disk.log.purge(upto)).await;
                    done
                }
                WriteJob::Vote { vote, done } => {
                    self.write(|disk| disk.vote = Some(vote)).await;
                    done
                }
                WriteJob::Committed(upto) => {
                    // The entries of a snapshot may be committed before the snapshot is stored.
                    if Some(upto) <= self.0.borrow().log.last() {
                        self.0.send_modify(|disk| disk.log.committed = Some(upto));
                    }
                    continue;
                }
                // A purge watches the disk itself, so it needs no notification.
                WriteJob::Snapshot(_) => continue,
                WriteJob::Close(closed) => {
                    // The caller may have stopped waiting.
                    let _ = closed.send(());
                    return;
                }
            };
            done(Ok(()));
        }
    }

    /// Makes a change after the latency of the disk.
    async fn write(&self, change: impl FnOnce(&mut AgentDiskContents)) {
        environment::latency().await;
        self.0.send_modify(change);
    }
}
