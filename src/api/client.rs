//! The agency, for programs that use it without a script.
//!
//! Each operation holds a guard, `_secrets`, until it returns. Masking uses the credentials that the current thread has
//! entered, and the caller's thread has not entered those of this client.

use std::ops::ControlFlow;
use std::time::Duration;

use agencysh_client::{Agent, ClientError, Outcome};
use serde_json::Value;

use crate::{HostError, InterruptHandle};

/// A client of an agency. [`Host::agency`](crate::Host::agency) and [`Cluster::agency`](crate::Cluster::agency) return
/// one. Clones share their connections, and may be used by several threads.
///
/// A path that does not begin with `/` is below `/arango`, as in scripts. The client follows redirects, and retries
/// during an election until its [timeout](Self::with_timeout). It never applies a write twice: if it cannot find out
/// whether a write was applied, the error has the kind `agency.unknown_outcome`. Other common kinds are
/// `agency.unreachable`, `agency.no_leader`, `agency.timeout` and `agency.unauthorized`.
///
/// A read finds an element of an array by its index, as in `Shop/queue/0`. The key `*` or `**` is `argument.invalid`.
/// A write fails with `agency.type_error` if its path points into an array, or if its value has the wrong type, as a
/// map has for [`Self::push`]. Only [`Self::write`] and [`Self::transact`] send whatever they are given.
#[derive(Debug, Clone)]
pub struct AgencyClient(pub(crate) agencysh_client::AgencyClient);

impl AgencyClient {
    /// Wraps a client, and makes its calls fail when the calling thread's `CancelToken` is cancelled.
    pub(crate) fn new(client: agencysh_client::AgencyClient) -> Self {
        client.control().obey_cancellation(agencysh_control::OnCancel::FailCall);
        Self(client)
    }

    /// Returns the value at a path, or `None` if the key does not exist.
    pub fn get(&self, path: &str) -> Result<Option<Value>, HostError> {
        let _secrets = self.0.control().services().credentials().enter();
        Ok(self.0.get(path)?)
    }

    /// Returns whether a key exists, even with the value null.
    pub fn exists(&self, path: &str) -> Result<bool, HostError> {
        let _secrets = self.0.control().services().credentials().enter();
        Ok(self.0.exists(path)?)
    }

    /// Reads several paths at one moment, and returns one tree that begins at the root of the agency.
    pub fn read(&self, paths: &[&str]) -> Result<Value, HostError> {
        let _secrets = self.0.control().services().credentials().enter();
        Ok(self.0.find(paths)?)
    }

    /// Appends to the array at a path, and returns the log index of the write.
    pub fn push(&self, path: &str, value: Value) -> Result<u64, HostError> {
        let _secrets = self.0.control().services().credentials().enter();
        Ok(self.0.push(path, value)?)
    }

    /// Replaces the value at a path, and returns the log index of the write.
    pub fn set(&self, path: &str, value: Value) -> Result<u64, HostError> {
        let _secrets = self.0.control().services().credentials().enter();
        Ok(self.0.set(path, value)?)
    }

    /// Deletes the value at a path if there is one, and returns the log index of the write.
    pub fn remove(&self, path: &str) -> Result<u64, HostError> {
        let _secrets = self.0.control().services().credentials().enter();
        Ok(self.0.remove(path)?)
    }

    /// Adds `step` to the integer at a path, and returns the new value. A missing key and null count as 0.
    pub fn increment(&self, path: &str, step: i64) -> Result<i64, HostError> {
        let _secrets = self.0.control().services().credentials().enter();
        Ok(self.0.increment(path, step)?)
    }

    /// Replaces `old` with `new`, and returns false if the key has another value. `None` stands for a missing key.
    pub fn cas(&self, path: &str, old: Option<Value>, new: Option<Value>) -> Result<bool, HostError> {
        let _secrets = self.0.control().services().credentials().enter();
        Ok(self.0.cas(path, old, new)?)
    }

    /// Sets a key to the result of `change`, which is called again if another client writes in between. Nothing is
    /// written if it returns `None`. Returns the value afterwards. It is an `agency.type_error` to turn an array or a
    /// map into a value of another type, also as a member of the value.
    pub fn update(
        &self,
        path: &str,
        mut change: impl FnMut(Option<&Value>) -> Option<Value>,
    ) -> Result<Option<Value>, HostError> {
        let _secrets = self.0.control().services().credentials().enter();
        self.0.update(path, |old| Ok(change(old)))
    }

    /// Applies a transaction in the agency's own form, `[operations, preconditions]`, of which the preconditions are
    /// optional. Returns its log index, or `None` if a precondition has failed.
    pub fn write(&self, transaction: &Value) -> Result<Option<u64>, HostError> {
        let _secrets = self.0.control().services().credentials().enter();
        let parsed = agencysh_client::AgencyClient::parse_transaction(transaction)?;
        let paths = || Vec::from_iter(parsed.operations().keys().map(String::as_str)).join(", ");
        match self.0.write(std::slice::from_ref(&parsed))?.outcome(0) {
            Outcome::Applied { index } => Ok(Some(index)),
            Outcome::PreconditionFailed => Ok(None),
            Outcome::Forbidden => Err(ClientError::Forbidden { path: paths() }.into()),
            Outcome::OperationFailed => Err(ClientError::OperationFailed { path: paths() }.into()),
        }
    }

    /// Runs transactions, as for [`Self::write`], and lists of paths, as for [`Self::read`], in order and in one
    /// request. Returns the tree of each read and the log index of each write, or `None` for a rejected write.
    pub fn transact(&self, items: &[Value]) -> Result<Vec<Option<Value>>, HostError> {
        let _secrets = self.0.control().services().credentials().enter();
        let parsed = items
            .iter()
            .map(agencysh_client::AgencyClient::parse_transact_request_item);
        let items = parsed.collect::<Result<Vec<_>, _>>()?;
        let (_, results) = self.0.transact(&items)?;

        let outcomes = results.into_iter().zip(&items).map(|(result, item)| {
            // A write begins with the object of its operations, and a read with a path. The result of a write is a
            // positive log index only if it was applied.
            let is_write = item[0].is_object();
            let is_rejected = is_write && result.as_u64().is_none_or(|index| index == 0);
            if is_rejected { None } else { Some(result) }
        });
        Ok(outcomes.collect())
    }

    /// Calls `changed` with the value at a path, and then with each new one; quick changes may count as one. Returns
    /// true when it breaks, and false when the timeout has passed.
    pub fn watch(
        &self,
        path: &str,
        timeout: Duration,
        mut changed: impl FnMut(Option<&Value>) -> ControlFlow<()>,
    ) -> Result<bool, HostError> {
        let _secrets = self.0.control().services().credentials().enter();
        self.0.watch(path, timeout, |value| Ok(changed(value)))
    }

    /// Waits until `predicate` accepts the value at a path, and returns that value. It is an error if the timeout
    /// passes first.
    pub fn wait_until(
        &self,
        path: &str,
        timeout: Duration,
        mut predicate: impl FnMut(Option<&Value>) -> bool,
    ) -> Result<Option<Value>, HostError> {
        let _secrets = self.0.control().services().credentials().enter();
        self.0.wait_until(path, timeout, |value| Ok(predicate(value)))
    }

    /// Returns the leader, and waits for one during an election.
    pub fn leader(&self) -> Result<Agent, HostError> {
        let _secrets = self.0.control().services().credentials().enter();
        Ok(self.0.leader()?)
    }

    /// Returns all agents, as the leader knows them.
    pub fn agents(&self) -> Result<Vec<Agent>, HostError> {
        let _secrets = self.0.control().services().credentials().enter();
        Ok(self.0.agents()?)
    }

    /// Returns a client with another timeout for each operation, including its retries. The default is 30 seconds.
    #[must_use]
    pub fn with_timeout(&self, timeout: Duration) -> Self {
        Self(self.0.clone().with_timeout(timeout))
    }

    /// Returns a client whose operations all fail once `timeout` has passed from now. It has its own interrupt handle.
    /// An earlier deadline of this client still applies.
    ///
    /// ```
    /// use std::time::Duration;
    ///
    /// let cluster = agencysh::Cluster::launch(agencysh::LaunchOptions::simulated(1, 0, 0).with_seed(7))?;
    /// let outer = cluster.agency()?.with_deadline(Duration::from_secs(5));
    /// let inner = outer.with_deadline(Duration::from_secs(60));
    /// cluster.sleep(Duration::from_secs(6))?;
    /// assert!(inner.leader().unwrap_err().is_deadline());
    /// # Ok::<(), agencysh::HostError>(())
    /// ```
    #[must_use]
    pub fn with_deadline(&self, timeout: Duration) -> Self {
        let control = self.0.control();
        Self::new(self.0.with_control(control.independent_after(control.clamp(timeout))))
    }

    /// Returns a handle that ends the current and all later operations of this client and its clones.
    pub fn interrupt_handle(&self) -> InterruptHandle {
        InterruptHandle::new(self.0.control().clone())
    }
}
