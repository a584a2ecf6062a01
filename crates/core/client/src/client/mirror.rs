//! Reads the same paths again and again, without downloading a large value each time.
//!
//! A small value is simply read. A large one is kept, and brought up to date with the entries of the agency's log, as
//! ArangoDB's servers do with their own copies (agency-protocol.md §8.4). Each time, the leader is asked for its commit
//! index, so the copy is as recent as a read would be. After an election, and whenever else the log cannot be applied
//! with certainty, the value is read again.
//!
//! The response to a read does not say at which index it was made, only that this lies between the commit indexes
//! before and after it. The copy may or may not include the entries in between. It does no harm to set or delete a
//! value twice, so these entries are applied if they do nothing else. The whole tree comes from a poll, which has an
//! exact index.
//!
//! A wait that expects several changes within moments keeps a small value too, and pauses with a long poll. The entries
//! then bring each change at once, and cost less than a read for each.
//!
//! Up to ArangoDB 3.11, a key can expire by its `ttl`, which the log need not show. So the values of such an agency are
//! read again every few seconds.

use std::time::{Duration, Instant};

use agencysh_control::Stop;
use agencysh_model::{Scope, Tree, paths};
use agencysh_store::{Object, Store, Value, overlap};

use super::changes::DEBOUNCE_TIME;
use super::watch::{POLL_GRACE, WATCH_GRACE, has_all_entries};
use super::{AgencyClient, ClientError, PollResult, Result, RetryBudget, finish};
use crate::agent_config::{CONFIG_PATH, own_id};

/// Up to this size of its JSON, reading a value costs less than following the writes of all other clients.
const MAX_SMALL_BYTES: usize = 32 << 10;

/// A copy that is further behind than this many entries is read again. A watch may have skipped them all.
const MAX_LAG: u64 = 10_000;

/// How long a value is trusted if its keys may expire.
const EXPIRY_CHECK_INTERVAL: Duration = Duration::from_secs(5);

/// How far an agent has got.
#[derive(Clone, Copy, Debug)]
pub(super) struct LogPosition {
    pub(super) term: u64,
    pub(super) commit_index: u64,
    /// A follower may lag behind.
    pub(super) is_of_leader: bool,
    has_expiring_keys: bool,
}

impl AgencyClient {
    /// Asks the likely leader for its position.
    pub(super) fn log_position(&self, budget: &RetryBudget<'_>) -> Result<LogPosition> {
        let config = finish(self.get_json(CONFIG_PATH, budget))?;
        Ok(LogPosition {
            term: config["term"].as_u64().unwrap_or(0),
            commit_index: config["commitIndex"].as_u64().unwrap_or(0),
            is_of_leader: own_id(&config).is_some_and(|id| config["leaderId"] == *id),
            has_expiring_keys: config["version"].as_str().is_some_and(obeys_ttl),
        })
    }
}

fn obeys_ttl(version: &str) -> bool {
    let minor = version.strip_prefix("3.").and_then(|rest| rest.split('.').next());
    minor.is_some_and(|minor| minor.parse::<u32>().is_ok_and(|minor| minor < 12))
}

/// Reads a part of one agency repeatedly, for a wait.
#[derive(Debug, Default)]
pub struct Mirror {
    /// The scope of the last read.
    scope: Scope,
    is_following: bool,
    is_small: bool,
    copy: Option<LocalCopy>,
    /// Whether [`Self::wait`] has just changed the copy, so that the next read needs no request.
    has_news: bool,
    /// When the value has to be read again, whatever the log says.
    valid_until: Option<Instant>,
}

impl Mirror {
    /// A mirror that keeps a copy of any value, and whose [`Self::wait`] ends with a change of that.
    pub fn following() -> Self {
        Self {
            is_following: true,
            ..Self::default()
        }
    }

    /// Returns the tree with the present values of a scope, as [`AgencyClient::read_value`] would.
    ///
    /// # Errors
    /// As for [`AgencyClient::read`].
    pub fn read(&mut self, client: &AgencyClient, scope: &Scope) -> Result<Tree> {
        self.read_within(client, scope, &client.budget())
    }

    /// As [`AgencyClient::evaluate_from`]. The scope keeps what the rule has needed, for the next call.
    ///
    /// # Errors
    /// As for [`AgencyClient::read`].
    pub fn evaluate<T>(&mut self, client: &AgencyClient, scope: &mut Scope, rule: impl FnMut(&Tree) -> T) -> Result<T> {
        scope.evaluate(|scope| self.read(client, client.widened(scope)), rule)
    }

    /// Pauses for `timeout`, or until the log changes the copy. The next read then returns that, without a request.
    ///
    /// # Errors
    /// The run was stopped, or a deadline has passed.
    pub fn wait(&mut self, client: &AgencyClient, timeout: Duration) -> Result<(), Stop> {
        // A poll that ends without a response must not change the caller's idea of the leader.
        let client = client.with_control(client.control().clone());
        let budget = client.budget_for(timeout);

        while self.is_following
            && let Some(copy) = &mut self.copy
            && !budget.remaining().is_zero()
        {
            let left = budget.remaining();
            let next = copy.min_index.saturating_add(1);
            let Ok(poll) = finish(client.poll_within(&client.budget_for(left + WATCH_GRACE), next, left, WATCH_GRACE))
            else {
                break;
            };

            let former = copy.root.clone();
            if poll.first_index.is_some() && !copy.apply(&client, &self.scope, &poll) {
                self.copy = None;
                if self.is_small {
                    return Ok(());
                }
                // The same can happen to the next copy, so some of the pause stays before a large download.
                return client.control().sleep(budget.remaining() / 10);
            }
            if !copy.root.ptr_eq(&former) {
                self.has_news = true;
                return Ok(());
            }
            // Without a pause, a busy agency would cause one poll for each unrelated write.
            client.control().sleep(DEBOUNCE_TIME.min(budget.remaining()))?;
        }
        client.control().sleep(budget.remaining())
    }

    /// Returns whether the next read will send no request.
    pub fn has_news(&self) -> bool {
        self.has_news
    }

    /// Makes the next read ask the agency, for a caller that needs a tree as recent as something else.
    pub fn forget_news(&mut self) {
        self.has_news = false;
    }

    fn keeps_copy(&self) -> bool {
        self.is_following || !self.is_small
    }

    /// Returns whether a key may have expired since the last download.
    pub(super) fn is_outdated(&self, client: &AgencyClient) -> bool {
        self.valid_until.is_some_and(|end| client.runtime().now() >= end)
    }

    pub(super) fn read_within(
        &mut self,
        client: &AgencyClient,
        scope: &Scope,
        budget: &RetryBudget<'_>,
    ) -> Result<Tree> {
        let is_same = self.scope == *scope;
        if std::mem::take(&mut self.has_news)
            && is_same
            && !self.is_outdated(client)
            && let Some(copy) = &self.copy
        {
            return Ok(Tree::new(copy.root.clone()));
        }

        if is_same && self.copy.is_some() {
            // Unlike the request for its position, a read is refused or redirected by an agent that no longer leads.
            client.read_sized_value(&[paths::CLUSTER_ID], budget)?;
        }
        let position = if (is_same && !self.keeps_copy()) || !client.reads_from_agents() {
            None
        } else {
            if_offered(client.log_position(budget))?
        };

        if is_same
            && !self.is_outdated(client)
            && let Some(position) = position
            && let Some(copy) = &mut self.copy
            && copy.catch_up(client, scope, position, budget)?
        {
            return Ok(Tree::new(copy.root.clone()));
        }
        self.download(client, scope, position, budget)
    }

    /// Reads a scope in full, and keeps a copy if it is large. `before` is a position from before this call.
    pub(super) fn download(
        &mut self,
        client: &AgencyClient,
        scope: &Scope,
        before: Option<LogPosition>,
        budget: &RetryBudget<'_>,
    ) -> Result<Tree> {
        let has_expiring_keys = before.map_or(self.valid_until.is_some(), |position| position.has_expiring_keys);
        *self = Self {
            scope: scope.clone(),
            is_following: self.is_following,
            ..Self::default()
        };
        if has_expiring_keys {
            self.valid_until = Some(client.runtime().now() + EXPIRY_CHECK_INTERVAL);
        }

        if let Some(before) = before
            && scope.covers(paths::ROOT)
            && let Some(poll) = if_offered(poll_now(client, 0, budget))?
            && let Some(snapshot) = poll.snapshot
        {
            let root = select(client, snapshot, scope);
            self.copy = Some(LocalCopy {
                root: root.clone(),
                term: before.term,
                min_index: poll.commit_index,
                max_index: poll.commit_index,
            });
            return Ok(Tree::new(root));
        }

        let (root, bytes) = client.read_sized_value(&scope.paths(), budget)?;
        self.is_small = bytes <= MAX_SMALL_BYTES;
        // The value is good even if the second position cannot be had.
        if self.keeps_copy()
            && let Some(before) = before
            && let Ok(after) = client.log_position(budget)
            && after.is_of_leader
            && after.term == before.term
        {
            self.copy = Some(LocalCopy {
                root: root.clone(),
                term: after.term,
                min_index: before.commit_index,
                max_index: after.commit_index,
            });
        }
        Ok(Tree::new(root))
    }
}

/// The values of a scope at some log index from `min_index` to `max_index`.
#[derive(Debug)]
struct LocalCopy {
    root: Value,
    term: u64,
    min_index: u64,
    max_index: u64,
}

impl LocalCopy {
    /// Brings the copy to `position` or beyond. Returns false if that is not possible.
    fn catch_up(
        &mut self,
        client: &AgencyClient,
        scope: &Scope,
        position: LogPosition,
        budget: &RetryBudget<'_>,
    ) -> Result<bool> {
        if !position.is_of_leader || position.term != self.term || position.commit_index < self.max_index {
            return Ok(false);
        }
        if position.commit_index == self.min_index {
            return Ok(true);
        }
        if position.commit_index.saturating_sub(self.min_index) > MAX_LAG {
            return Ok(false);
        }

        let poll = if_offered(poll_now(client, self.min_index.saturating_add(1), budget))?;
        Ok(poll.is_some_and(|poll| poll.commit_index >= position.commit_index && self.apply(client, scope, &poll)))
    }

    /// Brings the copy to the end of a poll. Returns false if that is not possible.
    fn apply(&mut self, client: &AgencyClient, scope: &Scope, poll: &PollResult<Value>) -> bool {
        if poll.commit_index < self.max_index {
            return false;
        }
        // After a compaction, the agent sends its whole tree instead of the entries.
        let Some(root) = poll.snapshot.clone().or_else(|| self.after(poll, scope)) else {
            return false;
        };

        if !root.ptr_eq(&self.root) {
            self.root = select(client, root, scope);
        }
        self.min_index = poll.commit_index;
        self.max_index = poll.commit_index;
        true
    }

    /// Returns the tree after the entries of a poll; `None` if that is uncertain.
    fn after(&self, poll: &PollResult<Value>, scope: &Scope) -> Option<Value> {
        if !has_all_entries(poll, self.min_index.saturating_add(1)) {
            return None;
        }

        let paths = scope.paths();
        let mut store = Store::from_value(self.root.clone());
        for entry in &poll.log {
            let mut relevant = Object::new();
            for (changed, operation) in entry.operations.as_object()?.iter() {
                if !paths.iter().any(|path| overlap(path, changed)) {
                    continue;
                }
                if entry.index <= self.max_index && !is_idempotent(operation) {
                    return None;
                }
                relevant.insert(changed.clone(), operation.clone());
            }
            store.apply(&relevant).ok()?;
        }
        Some(store.root().clone())
    }
}

fn is_idempotent(operation: &Value) -> bool {
    let operator = operation.get("op");
    operator.is_none_or(|name| matches!(name.as_str(), Some("set" | "delete")))
}

/// Returns what a read of a scope would return for this tree, and learns the addresses in it as a read does.
fn select(client: &AgencyClient, root: Value, scope: &Scope) -> Value {
    let selected = Store::from_value(root).read(&scope.paths());
    client.learn_servers_in(&selected);
    selected
}

/// Polls for entries that are committed already.
pub(super) fn poll_now(client: &AgencyClient, index: u64, budget: &RetryBudget<'_>) -> Result<PollResult<Value>> {
    // The response may be the whole tree, so it gets more time than that to a long poll.
    let slack = POLL_GRACE.max(client.timeout());
    finish(client.poll_within(budget, index, Duration::ZERO, slack))
}

/// Turns a refusal into `None`. A coordinator has no log, and a proxy or a token may allow nothing but reads.
pub(super) fn if_offered<T>(result: Result<T>) -> Result<Option<T>> {
    match result {
        Err(error) if error.is_temporary() || matches!(error, ClientError::Stopped(_)) => Err(error),
        result => Ok(result.ok()),
    }
}
