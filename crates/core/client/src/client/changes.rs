//! Waits for changes in the tree.
//!
//! A subscription long-polls the agency's log and looks at the paths that new entries write to. It says only that
//! something may have changed; the caller reads the tree to find out what.

use std::time::Duration;

use agencysh_store::absolute_path;

use super::watch::WATCH_GRACE;
use super::{AgencyClient, ClientError, MAX_POLL_TIMEOUT, Result, finish, may_have_changed};
use agencysh_control::Stop;

/// Changes within this time are reported together.
pub(super) const DEBOUNCE_TIME: Duration = Duration::from_millis(10);

/// A subscription to changes: a position in the agency's log, from which each wait continues.
#[derive(Debug)]
pub struct ChangeSubscription {
    client: AgencyClient,
    paths: Vec<String>,
    /// Index of the first entry that has not been seen; `None` before the agency's first response.
    next: Option<u64>,
}

impl AgencyClient {
    /// Subscribes to changes at, above and below the paths; returns without a request to the agency.
    pub fn subscribe(&self, paths: &[&str]) -> ChangeSubscription {
        let paths = paths.iter().map(|path| absolute_path(path)).collect();

        // A poll that ends without a response must not change this client's idea of the leader.
        let client = self.with_control(self.control().clone());
        ChangeSubscription {
            client,
            paths,
            next: None,
        }
    }
}

impl ChangeSubscription {
    /// Waits up to `timeout` for a change since the last wait; returns whether there was one. No change is reported
    /// while the agency does not respond.
    ///
    /// The first wait that gets a response returns true, because earlier changes are unknown.
    ///
    /// # Errors
    /// The run was stopped. The script's own deadline ends the wait without an error.
    pub fn wait(&mut self, timeout: Duration) -> Result<bool, Stop> {
        // The client is cloned so that its `RunControl` can be borrowed while `poll` changes `self`.
        let client = self.client.clone();
        let control = client.control();
        control.check()?;

        let budget = client.budget_for(control.clamp(timeout));
        loop {
            let has_time = match self.poll(budget.remaining()) {
                Ok(true) => return Ok(true),
                Ok(false) => {
                    // Without a pause, a busy agency would cause one poll for each unrelated write.
                    let pause = DEBOUNCE_TIME.min(budget.remaining());
                    control.sleep(pause).map(|()| !budget.remaining().is_zero())
                }
                Err(ClientError::Stopped(stop)) => Err(stop),
                Err(_) => finish(budget.backoff()),
            };

            match has_time {
                Ok(true) => continue,
                Err(stop) if stop.ends_run() => return Err(stop),
                // Either `timeout` or the script's own deadline has passed.
                Ok(false) | Err(_) => return Ok(false),
            }
        }
    }

    /// Waits up to `wait` for new entries of the log; returns whether one of them may concern the paths.
    fn poll(&mut self, wait: Duration) -> Result<bool> {
        let wait = wait.min(MAX_POLL_TIMEOUT);
        let limit = wait + WATCH_GRACE;
        let Some(next) = self.next else {
            let index = self.client.log_position(&self.client.budget_for(limit))?.commit_index;
            self.next = Some(index.saturating_add(1));
            return Ok(true);
        };

        let poll = finish(
            self.client
                .poll_within(&self.client.budget_for(limit), next, wait, WATCH_GRACE),
        )?;
        // An agent may report a higher commit index without the entries; the next poll asks for them again.
        if poll.first_index.is_some() {
            self.next = Some(poll.commit_index.saturating_add(1));
        }

        Ok(self.paths.iter().any(|path| may_have_changed(&poll, next, path)))
    }
}
