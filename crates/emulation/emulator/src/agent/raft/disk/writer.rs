//! The thread that writes openraft's log. Combines waiting jobs into one frame.
//!
//! A frame is a group of records that is written and synced at once. The jobs that arrive during one write thus share
//! the next sync, and their callbacks are called after it.
//!
//! With `wait_for_sync: false`, frames are not synced, but votes and snapshots still are. openraft purges entries while
//! a snapshot is still being installed, so the writer holds back the purge, and the entries that build on the snapshot,
//! until the snapshot is on disk.

use std::collections::VecDeque;
use std::path::PathBuf;
use std::sync::Arc;
use std::{io, thread};

use agencysh_os::directory_lock::DirectoryLock;
use tokio::sync::mpsc::{UnboundedReceiver, UnboundedSender, unbounded_channel};
use tokio::sync::oneshot;

use super::record::RaftLogRecord;
use super::{SegmentFiles, files};
use crate::STACK_BYTES;
use crate::agent::raft::{Entry, LogId, Vote};
use crate::wal::{Result, WalFrame};

/// Once a frame reaches this size, it is written before more jobs are added.
const FRAME_FLUSH_BYTES: usize = 4 << 20;

/// Called when a job is durable or has failed.
pub(crate) type WriteCallback = Box<dyn FnOnce(io::Result<()>) + Send>;

pub(crate) enum WriteJob {
    /// Appends entries to the log.
    Append { entries: Vec<Entry>, done: WriteCallback },
    /// Removes the entries from an index on.
    Truncate { from: u64, done: WriteCallback },
    /// Removes the entries up to this one.
    Purge { upto: LogId, done: WriteCallback },
    /// Persists a vote.
    Vote { vote: Vote, done: WriteCallback },
    /// A commit position. It can wait for the next frame, because it can be recomputed if it is lost.
    Committed(LogId),
    /// A snapshot with the log up to this index is durable.
    Snapshot(u64),
    /// Completes earlier jobs, releases the directory and ends the thread.
    Close(oneshot::Sender<()>),
}

/// The opened log.
pub(super) struct RaftLogWriter {
    pub(super) segments: SegmentFiles,
    pub(super) vote_path: PathBuf,
    /// Last index in the log, including the pending frame.
    pub(super) last: Option<u64>,
    /// Last index in a durable snapshot.
    pub(super) snapshot: Option<u64>,
}

impl RaftLogWriter {
    /// Writes the records of a frame, and only then removes the segments that its purge makes obsolete.
    fn persist(&mut self, frame: &mut PendingFrame) -> Result<()> {
        self.segments.write(&mut frame.records, frame.highest)?;
        let base = &mut self.segments.base;
        base.committed = frame.committed.or(base.committed);
        if let Some(upto) = frame.purge {
            self.segments.remove_purged(upto)?;
        }
        Ok(())
    }
}

/// Starts the thread. It ends with [`WriteJob::Close`], or when all senders are dropped.
pub(super) fn start(writer: RaftLogWriter, lock: Arc<DirectoryLock>) -> io::Result<UnboundedSender<WriteJob>> {
    let (sender, jobs) = unbounded_channel();
    let builder = thread::Builder::new()
        .name("raft-log".to_owned())
        .stack_size(STACK_BYTES);
    builder.spawn(move || {
        let mut thread = WriterThread::new(writer, jobs);
        let closed = thread.run();

        // Release the directory before the waiting caller continues.
        drop(thread);
        drop(lock);
        if let Some(closed) = closed {
            // The caller may have stopped waiting.
            let _ = closed.send(());
        }
    })?;
    Ok(sender)
}

/// A frame that is not written yet.
#[derive(Default)]
struct PendingFrame {
    records: WalFrame,
    /// Highest index of its entries.
    highest: Option<u64>,
    /// The purge among its records. Segments are removed only after it has been written.
    purge: Option<LogId>,
    /// The commit position among its records.
    committed: Option<LogId>,
    completions: Vec<WriteCallback>,
}

struct WriterThread {
    writer: RaftLogWriter,
    jobs: UnboundedReceiver<WriteJob>,
    /// Jobs that arrived during the wait for a snapshot.
    postponed: VecDeque<WriteJob>,
    /// A purge whose entries are not in a durable snapshot yet.
    requested_purge: Option<LogId>,
    /// The commit position, if it is not in the log yet.
    committed: Option<LogId>,
    frame: PendingFrame,
    /// Set after an error. Nothing is written any more, as the contents of the disk are unknown.
    has_failed: bool,
}

impl WriterThread {
    fn new(writer: RaftLogWriter, jobs: UnboundedReceiver<WriteJob>) -> Self {
        Self {
            writer,
            jobs,
            postponed: VecDeque::new(),
            requested_purge: None,
            committed: None,
            frame: PendingFrame::default(),
            has_failed: false,
        }
    }

    /// Runs until the log is closed, and returns the sender on which to confirm the close.
    fn run(&mut self) -> Option<oneshot::Sender<()>> {
        let mut closed = None;
        while closed.is_none()
            && let Some(first) = self.wait_for_job()
        {
            closed = self.fill_frame(first);
            self.write_frame();
        }

        self.add_committed();
        self.write_frame();
        closed
    }

    /// Processes `job` and those behind it, until none is waiting or the frame is full. Also stops at a `Close`, and
    /// returns its sender.
    fn fill_frame(&mut self, mut job: WriteJob) -> Option<oneshot::Sender<()>> {
        loop {
            if let WriteJob::Close(sender) = job {
                return Some(sender);
            }
            self.process(job);
            if self.frame.records.length() >= FRAME_FLUSH_BYTES as u64 {
                return None;
            }
            job = self.try_next_job()?;
        }
    }

    fn wait_for_job(&mut self) -> Option<WriteJob> {
        self.postponed.pop_front().or_else(|| self.jobs.blocking_recv())
    }

    fn try_next_job(&mut self) -> Option<WriteJob> {
        self.postponed.pop_front().or_else(|| self.jobs.try_recv().ok())
    }

    /// Adds the records of a job to the pending frame. Only a vote is written at once, since it has its own file.
    fn process(&mut self, job: WriteJob) {
        match job {
            WriteJob::Append { entries, done } => {
                if let Some(first) = entries.first() {
                    self.wait_for_snapshot_before(first.log_id.index);
                }
                let last = entries.last().map(|entry| entry.log_id.index);
                if self.try_add_records(entries.into_iter().map(RaftLogRecord::Entry), Some(done)) {
                    self.frame.highest = self.frame.highest.max(last);
                    self.writer.last = self.writer.last.max(last);
                }
            }
            WriteJob::Truncate { from, done } => {
                if self.try_add_records([RaftLogRecord::Truncate(from)], Some(done)) {
                    self.writer.last = from.checked_sub(1);
                }
            }
            WriteJob::Purge { upto, done } => {
                self.requested_purge = self.requested_purge.max(Some(upto));
                self.purge_if_covered_by_snapshot();
                self.frame.completions.push(done);
            }
            WriteJob::Vote { vote, done } => {
                // The vote for a term precedes its entries.
                self.write_frame();
                done(self.try_write(|writer| files::write_checksummed(&writer.vote_path, &Some(vote))));
            }
            WriteJob::Committed(upto) => self.committed = self.committed.max(Some(upto)),
            WriteJob::Snapshot(index) => {
                self.writer.snapshot = self.writer.snapshot.max(Some(index));
                self.purge_if_covered_by_snapshot();
            }
            // This is handled by `run`.
            WriteJob::Close(_) => {}
        }
    }

    /// Entries that follow an installed snapshot may arrive before the snapshot is on disk, but are useless without it.
    ///
    /// So this blocks while a purge is held back and an entry at `first` would leave a gap in the log. The purge closes
    /// that gap once the snapshot is reported as durable. All other jobs are postponed, in their order.
    fn wait_for_snapshot_before(&mut self, first: u64) {
        let mut later = VecDeque::new();
        while !self.has_failed && self.requested_purge.is_some() && self.next_index() < first {
            match self.jobs.blocking_recv() {
                Some(job @ WriteJob::Snapshot(_)) => self.process(job),
                Some(job) => {
                    // No snapshot follows a `Close`.
                    self.has_failed = matches!(job, WriteJob::Close(_));
                    later.push_back(job);
                }
                None => self.has_failed = true,
            }
        }

        self.postponed.append(&mut later);
    }

    fn next_index(&self) -> u64 {
        self.writer.last.map_or(0, |last| last + 1)
    }

    /// Purges only entries that a durable snapshot covers, because the installation of a snapshot may still fail.
    fn purge_if_covered_by_snapshot(&mut self) {
        let Some(upto) = self.requested_purge else { return };
        if self.writer.snapshot.is_none_or(|covered| covered < upto.index) {
            return;
        }

        self.requested_purge = None;
        if self.try_add_records([RaftLogRecord::Purge(upto)], None) {
            self.frame.purge = self.frame.purge.max(Some(upto));
            self.writer.last = self.writer.last.max(Some(upto.index));
        }
    }

    /// Adds the commit position to the frame once the log reaches it. Recovery rejects a position beyond the log.
    fn add_committed(&mut self) {
        // The entries of a snapshot may be committed before the snapshot is on disk.
        if let Some(committed) = self.committed
            && self.writer.last.is_some_and(|last| committed.index <= last)
            && self.try_add_records([RaftLogRecord::Committed(committed)], None)
        {
            self.committed = None;
            self.frame.committed = Some(committed);
        }
    }

    /// Adds all records to the frame, or none of them if there is an error. Returns whether they were added.
    fn try_add_records(
        &mut self,
        records: impl IntoIterator<Item = RaftLogRecord>,
        done: Option<WriteCallback>,
    ) -> bool {
        if let Err(error) = self.frame.records.add(records) {
            if let Some(done) = done {
                done(Err(error));
            }
            return false;
        }

        self.frame.completions.extend(done);
        true
    }

    /// Writes the frame and calls its completions.
    fn write_frame(&mut self) {
        // The commit position alone is not worth a write.
        if self.frame.records.has_records() {
            self.add_committed();
        }

        let mut frame = std::mem::take(&mut self.frame);
        let result = if frame.records.has_records() {
            self.try_write(|writer| writer.persist(&mut frame))
        } else if self.has_failed {
            Err(earlier_failure())
        } else {
            Ok(())
        };

        for done in frame.completions.drain(..) {
            done(match &result {
                Ok(()) => Ok(()),
                // `io::Error` cannot be cloned
                Err(error) => Err(io::Error::new(error.kind(), error.to_string())),
            });
        }

        // The next frame reuses the memory.
        frame.records.clear(2 * FRAME_FLUSH_BYTES);
        self.frame.records = frame.records;
    }

    /// Runs a write unless an earlier one has failed.
    fn try_write(&mut self, write: impl FnOnce(&mut RaftLogWriter) -> Result<()>) -> io::Result<()> {
        if self.has_failed {
            return Err(earlier_failure());
        }
        write(&mut self.writer).map_err(|error| {
            self.has_failed = true;
            io::Error::other(error)
        })
    }
}

fn earlier_failure() -> io::Error {
    io::Error::other("the raft log is closed, or an earlier write failed")
}
