//! Notifications about changes in the tree.

use std::sync::mpsc::{Receiver, RecvTimeoutError, SyncSender, sync_channel};
use std::time::{Duration, Instant};

use super::{
    AgencyClient, ClientError, IMMEDIATE_RESPONSE_TIME, MAX_POLL_TIMEOUT, Result, may_have_changed,
};
use crate::detached::spawn_detached;
use crate::{Deadline, POLL_INTERVAL, Stop};
use agencysh_agency::absolute_path;

/// Changes within this time are notified together.
const DEBOUNCE_TIME: Duration = Duration::from_millis(10);
/// Delay after a failed request.
const RETRY_DELAY: Duration = Duration::from_millis(50);

/// A subscription to changes; a background thread follows the agency's log until it is dropped.
#[derive(Debug)]
pub struct ChangeSubscription {
    /// Ends the thread.
    thread_deadline: Deadline,
    changed: Receiver<()>,
}

impl AgencyClient {
    /// Subscribes to changes at, above and below the paths; returns without a request to the agency.
    pub fn subscribe(&self, paths: &[&str]) -> ChangeSubscription {
        let thread_deadline = Deadline::default();
        let (sender, changed) = sync_channel(1);
        let client = Self {
            redirect_listener: self.redirect_listener.clone(),
            ..self.with_deadline(thread_deadline.clone())
        };
        let paths: Vec<String> = paths.iter().map(|path| absolute_path(path)).collect();
        let follow = move || {
            let follow = || client.follow_log(&paths, &sender);
            while !matches!(follow(), Err(ClientError::Stopped(_)))
                && client.deadline().sleep(RETRY_DELAY).is_ok()
            {}
        };
        // without the thread there are no notifications, and callers check the tree after their timeout
        let _ = spawn_detached("agencysh-changes", follow);
        ChangeSubscription { thread_deadline, changed }
    }

    /// Sends a notification for each change at, above or below the paths until a request fails.
    fn follow_log(&self, paths: &[String], sender: &SyncSender<()>) -> Result<()> {
        // a notification that has not been received stands for the next one, too
        let notify = || sender.try_send(()).unwrap_or_default();
        let mut next = self.commit_index(&self.budget())?.saturating_add(1);
        notify();
        loop {
            let start = Instant::now();
            let poll = self.poll(next, MAX_POLL_TIMEOUT)?;
            if paths.iter().any(|path| may_have_changed(&poll, next, path)) {
                notify();
            }
            let is_new = poll.commit_index >= next || poll.first_index.is_some();
            if is_new {
                next = poll.commit_index.saturating_add(1);
            }
            if is_new || start.elapsed() < IMMEDIATE_RESPONSE_TIME {
                self.inner.deadline.sleep(DEBOUNCE_TIME)?;
            }
        }
    }
}

impl ChangeSubscription {
    /// Waits up to `timeout` for a change since the last wait, or since the subscription; returns whether there was one.
    ///
    /// The first notification may come without a change: changes before the agency's first response are unknown.
    ///
    /// # Errors
    /// When the run must end; the script's own deadline ends the wait without an error.
    pub fn wait(&self, timeout: Duration, deadline: &Deadline) -> Result<bool, Stop> {
        deadline.check()?;
        let end = Instant::now().checked_add(deadline.clamp(timeout));
        loop {
            let left =
                end.map_or(POLL_INTERVAL, |end| end.saturating_duration_since(Instant::now()));
            match self.changed.recv_timeout(left.min(POLL_INTERVAL)) {
                Ok(()) => return Ok(true),
                Err(RecvTimeoutError::Timeout) => {
                    deadline.check_run()?;
                    if left.is_zero() {
                        return Ok(false);
                    }
                }
                Err(RecvTimeoutError::Disconnected) => {
                    deadline.sleep(left)?;
                    return Ok(false);
                }
            }
        }
    }
}

impl Drop for ChangeSubscription {
    fn drop(&mut self) {
        self.thread_deadline.interrupt();
    }
}
