//! Runs all replicated logs of a DB-server in one task.
//!
//! The task follows the Plan, exchanges messages with other servers, and stores changes before it
//! sends any message, report or reply that depends on them. Other tasks send it commands.
//!
//! * `documents`: the shards of a log
//! * `peers`: requests to other servers
//! * `plan`: starts, configures and drops logs as planned
//! * `reports`: reports to Current
//! * `running_log`: a running log

mod documents;
mod peers;
mod plan;
mod reports;
mod running_log;

use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;

use agencysh_model::{LogName, ServerId, Tree};
use tokio::sync::{mpsc, oneshot};
use tokio::task::JoinSet;
use tokio::time::Instant;

use self::peers::PeerQueue;
use self::running_log::{LogResult, RunningLog};
use super::log::message::{AppendEntries, AppendResponse, AppendResult};
use super::reports::ReportTracker;
use super::store::{LogStore, ReplicatedLogRecord, StoreError};
use crate::member::{Member, MemberTiming};

pub(super) use peers::{AppendBatch, BatchResponse};
pub(crate) use running_log::{CommitReceiver, ReplicatedLogError};

/// Maximum number of commands that are executed before their changes are stored.
const MAX_COMMANDS: usize = 1000;

/// Runs in the task of the engine.
type EngineCommand = Box<dyn FnOnce(&mut LogEngine) + Send>;

pub(super) struct LogEngine {
    member: Arc<Member>,
    store: LogStore,
    timing: MemberTiming,
    commands: mpsc::UnboundedReceiver<EngineCommand>,
    logs: BTreeMap<LogName, RunningLog>,
    /// The agency's tree at the last check.
    tree: Tree,
    /// A log index that `tree` has reached.
    tree_index: u64,
    /// The reboot id with which this server's participants run; 0 until the first tree has been adopted.
    reboot_id: u64,
    /// The reboot ids of all servers according to `tree`.
    reboot_ids: BTreeMap<ServerId, u64>,
    /// Logs that may have changed since the last check.
    dirty: BTreeSet<LogName>,
    /// Replicated logs whose Plan is invalid. The error is reported only once.
    invalid_plans: BTreeSet<LogName>,
    peers: BTreeMap<ServerId, PeerQueue>,
    /// Requests to other servers and to the agency. Each returns a command that handles the result.
    tasks: JoinSet<EngineCommand>,
    reports: ReportTracker,
    /// Records to store, and whether they must be synced to disk.
    records: Vec<ReplicatedLogRecord>,
    sync: bool,
    /// Called after the records are stored.
    replies: Vec<Box<dyn FnOnce() + Send>>,
}

impl LogEngine {
    pub(super) fn new(member: Arc<Member>, store: LogStore, timing: MemberTiming) -> (LogEngineHandle, Self) {
        let (sender, commands) = mpsc::unbounded_channel();
        let engine = Self {
            reports: ReportTracker::new(member.id.clone()),
            member,
            store,
            timing,
            commands,
            logs: BTreeMap::new(),
            tree: Tree::default(),
            tree_index: 0,
            reboot_id: 0,
            reboot_ids: BTreeMap::new(),
            dirty: BTreeSet::new(),
            invalid_plans: BTreeSet::new(),
            peers: BTreeMap::new(),
            tasks: JoinSet::new(),
            records: Vec::new(),
            sync: false,
            replies: Vec::new(),
        };
        (LogEngineHandle { commands: sender }, engine)
    }

    /// Runs until the store fails.
    ///
    /// Each round waits for work, adopts the latest tree, executes the commands, and then stores and publishes the
    /// changes of the logs in `dirty`. So all commands of a round share one write to the store.
    pub(super) async fn run(mut self) -> Result<(), StoreError> {
        let mut changes = self.member.view.changes();
        // The tree has to be read once even if it never changes.
        changes.mark_changed();
        let mut next_refresh = Instant::now() + self.timing.refresh_interval;

        loop {
            let mut commands = Vec::new();
            let mut tree_changed = false;
            let wake_up = self.next_wake_up(next_refresh);
            tokio::select! {
                biased;
                _ = self.commands.recv_many(&mut commands, MAX_COMMANDS) => {}
                _ = changes.changed() => tree_changed = true,
                Some(Ok(command)) = self.tasks.join_next() => commands.push(command),
                () = tokio::time::sleep_until(wake_up) => {}
            }

            while let Some(Ok(command)) = self.tasks.try_join_next() {
                commands.push(command);
            }

            let now = Instant::now();
            if now >= next_refresh {
                next_refresh = now + self.timing.refresh_interval;
                self.mark_all_for_refresh();
                tree_changed = true;
            }

            // Read the tree after collecting the completed tasks, so that it includes their reports.
            if tree_changed || changes.has_changed().unwrap_or(false) {
                changes.borrow_and_update();
                self.apply_tree_changes(now);
            }

            for command in commands {
                command(&mut self);
            }

            self.mark_due_logs(now);
            self.store_and_publish(now).await?;
        }
    }

    /// The time at which there is work even without a command or a new tree.
    fn next_wake_up(&self, next_refresh: Instant) -> Instant {
        if !self.dirty.is_empty() {
            return Instant::now();
        }
        let checks = self.logs.values().filter_map(|running| running.next_check);
        checks.fold(next_refresh, Instant::min)
    }

    /// Has all logs and reports checked in this round, whether or not a change was noticed.
    fn mark_all_for_refresh(&mut self) {
        self.dirty.extend(self.logs.keys().cloned());
        self.reports.refresh(&self.tree);
    }

    /// Adds the logs whose next check is due to `dirty`.
    fn mark_due_logs(&mut self, now: Instant) {
        let due = self
            .logs
            .iter()
            .filter(|(_, log)| log.next_check.is_some_and(|time| time <= now));
        self.dirty.extend(due.map(|(name, _)| name.clone()));
    }

    /// Passes a leader's request to a log. If the log does not run here, or still has to report a new reboot id, the
    /// request is rejected, and the leader retries it later.
    fn append(&mut self, name: &LogName, message: &AppendEntries) -> AppendResponse {
        match self.logs.get_mut(name) {
            Some(running) if !running.is_reboot_unreported => {
                self.dirty.insert(name.clone());
                running.participant.append(message)
            }
            _ => AppendResponse {
                term: message.term,
                sequence: message.sequence,
                result: AppendResult::NotFollowing,
                snapshot_available: false,
                commit_index: 0,
            },
        }
    }

    /// Stores all changes, then sends replies, reports and messages.
    async fn store_and_publish(&mut self, now: Instant) -> Result<(), StoreError> {
        let dirty = std::mem::take(&mut self.dirty);
        for name in &dirty {
            self.record_changes(name);
        }

        let records = std::mem::take(&mut self.records);
        self.store.write(records, std::mem::take(&mut self.sync)).await?;
        for reply in self.replies.drain(..) {
            reply();
        }

        for name in dirty {
            self.publish_log(name, now);
        }

        self.send_batches(now);
        self.report_databases_and_shards();
        Ok(())
    }

    /// Adds the changes of a log to the records to store.
    fn record_changes(&mut self, name: &LogName) {
        let Some(running) = self.logs.get_mut(name) else { return };
        let (changes, sync) = running.participant.take_changes();
        self.sync |= sync;
        if !changes.is_empty() {
            self.records.push(ReplicatedLogRecord {
                log: name.clone(),
                changes: Some(changes),
            });
        }
    }

    /// Reports the state of a log, notifies clients, and schedules messages and the next check.
    fn publish_log(&mut self, name: LogName, now: Instant) {
        self.report_log(&name, now);
        let Some(running) = self.logs.get_mut(&name) else {
            return;
        };

        running.notify_committed();
        if running.participant.start_state_machine() {
            self.dirty.insert(name.clone());
        }

        for follower in running.participant.followers_due(now) {
            self.peers
                .entry(follower)
                .or_default()
                .pending_logs
                .insert(name.clone());
        }

        let in_sync = running.participant.in_sync();
        if in_sync != running.in_sync {
            running.in_sync = in_sync;
            self.reports.mark_log(&name);
        }
        running.next_check = running.participant.next_deadline(self.timing.commit_warning_delay, now);
    }
}

/// Sends commands to a [`LogEngine`].
#[derive(Clone, Debug)]
pub(crate) struct LogEngineHandle {
    commands: mpsc::UnboundedSender<EngineCommand>,
}

impl LogEngineHandle {
    /// Runs a closure in the engine. Returns its result once everything that the result depends on is stored.
    async fn run<T: Send + 'static>(&self, run: impl FnOnce(&mut LogEngine) -> T + Send + 'static) -> LogResult<T> {
        let (reply, response) = oneshot::channel();
        let command: EngineCommand = Box::new(move |engine| {
            let result = run(engine);
            // The caller may have stopped waiting.
            engine.replies.push(Box::new(move || drop(reply.send(result))));
        });
        self.commands
            .send(command)
            .map_err(|_| ReplicatedLogError::ShuttingDown)?;
        response.await.map_err(|_| ReplicatedLogError::ShuttingDown)
    }

    /// Handles requests from another server.
    pub(crate) async fn append(&self, batch: AppendBatch) -> LogResult<Vec<AppendResponse>> {
        self.run(move |engine| {
            batch
                .messages
                .iter()
                .map(|message| engine.append(&message.log, &message.append))
                .collect()
        })
        .await
    }

    /// Runs a closure with a log.
    pub(crate) async fn with_log<T: Send + 'static>(
        &self,
        name: LogName,
        run: impl FnOnce(&mut RunningLog) -> LogResult<T> + Send + 'static,
    ) -> LogResult<T> {
        let result = self.run(move |engine| {
            let log = engine.logs.get_mut(&name).ok_or(ReplicatedLogError::NotFound);
            let result = log.and_then(run);
            engine.dirty.insert(name);
            result
        });
        result.await?
    }

    /// Runs a closure with each log of a database.
    pub(crate) async fn with_all_logs<T: Send + 'static>(
        &self,
        database: String,
        read: impl Fn(&RunningLog) -> T + Send + 'static,
    ) -> LogResult<Vec<(u64, T)>> {
        let result = self.run(move |engine| {
            let logs = engine.logs.iter().filter(|(name, _)| *name.database == *database);
            logs.map(|(name, log)| (name.log, read(log))).collect()
        });
        result.await
    }
}

#[cfg(test)]
mod tests {
    use super::running_log::tests::leading_log;
    use super::*;
    use crate::dbserver::log::message::{EntryContent, MetaPayload};
    use crate::environment;

    /// An engine without an agency, with a log of which it is the leader.
    fn engine() -> (LogEngineHandle, LogEngine, LogName) {
        let member = Arc::new(Member::without_agency("PRMR-a"));
        let timing = MemberTiming::default();
        let (handle, mut engine) = LogEngine::new(member, LogStore::default(), timing);
        let name = LogName {
            database: "d".into(),
            log: 4,
        };
        engine.logs.insert(name.clone(), leading_log());
        (handle, engine, name)
    }

    /// Spec: cluster-model.md §4.12
    #[tokio::test(start_paused = true)]
    async fn nothing_is_acknowledged_before_it_is_stored() {
        let (handle, mut engine, log) = engine();
        let now = Instant::now();
        let inserting = {
            let handle = handle.clone();
            let log = log.clone();
            let ping = MetaPayload::Ping {
                message: None,
                time: String::new(),
            };
            let contents = vec![EntryContent::Meta(ping)];
            environment::spawn(async move {
                let inserted = handle.with_log(log, |running| running.insert(contents, false));
                inserted.await.unwrap().0
            })
        };

        let last = |running: &RunningLog| running.participant.persisted.last().index;
        let reading = {
            let handle = handle.clone();
            let log = log.clone();
            environment::spawn(async move { handle.with_log(log, move |running| Ok(last(running))).await.unwrap() })
        };
        let all = environment::spawn(async move { handle.with_all_logs("d".to_owned(), last).await.unwrap() });
        for _ in 0..3 {
            let command = engine.commands.recv().await.unwrap();
            command(&mut engine);
        }

        for _ in 0..10 {
            tokio::task::yield_now().await;
        }

        assert_eq!((inserting.is_finished(), reading.is_finished()), (false, false));
        assert!(!all.is_finished());
        assert_eq!(engine.store.get(&log), None);

        engine.store_and_publish(now).await.unwrap();
        assert_eq!(engine.store.get(&log).unwrap().last().index, 2);
        assert_eq!(inserting.await.unwrap(), [2]);
        assert_eq!((reading.await.unwrap(), all.await.unwrap()), (2, vec![(4, 2)]));
    }
}
