//! Reads the leader's tree into the model.
//!
//! A snapshot also needs the time of the cluster, against which the timestamps in the tree are judged.

use std::time::{Duration, SystemTime};

use agencysh_model::{Scope, Snapshot, Tree, paths};
use agencysh_store::{LenientParseError, Value, json};

use super::retry::ApiCall;
use super::status::HEALTH_TIMEOUT;
use super::{AgencyClient, ClientError, Discovery, Result, RetryBudget, WRONG_RESULT_COUNT, finish};
use crate::http::Response;

/// The seconds from 1970 to about the year 8000. A later time could not be written as a timestamp.
const MAX_CLOCK_SECONDS: f64 = 2e11;

impl AgencyClient {
    /// Reads the whole tree of the cluster in one request, without asking the other agents.
    ///
    /// # Errors
    /// As for [`AgencyClient::read`].
    pub fn tree(&self) -> Result<Tree> {
        Ok(Tree::new(self.read_value(&paths::CLUSTER)?))
    }

    /// Returns the result of a rule for the present tree, of which only the parts that the rule looks at are read. The
    /// rule may run several times, see [`Scope::evaluate`].
    ///
    /// # Errors
    /// As for [`AgencyClient::read`].
    pub fn evaluate<T>(&self, rule: impl FnMut(&Tree) -> T) -> Result<T> {
        self.evaluate_from(Scope::default(), rule)
    }

    /// As [`AgencyClient::evaluate`], but reads at least `scope`.
    ///
    /// # Errors
    /// As for [`AgencyClient::read`].
    pub fn evaluate_from<T>(&self, mut scope: Scope, rule: impl FnMut(&Tree) -> T) -> Result<T> {
        scope.evaluate(
            |scope| self.read_value(&self.widened(scope).paths()).map(Tree::new),
            rule,
        )
    }

    /// Returns false if reads are known to be answered from a dump, or by a coordinator, which sends its whole tree.
    pub fn reads_from_agents(&self) -> bool {
        let endpoints = &self.inner.endpoints;
        self.recorded.is_none() && !endpoints.is_coordinator(&endpoints.current())
    }

    /// Adds the whole cluster to a scope if that costs nothing, so that no further request is needed.
    pub(super) fn widened<'a>(&self, scope: &'a mut Scope) -> &'a Scope {
        if !self.reads_from_agents() {
            scope.add(paths::CLUSTER);
        }
        scope
    }

    /// As [`AgencyClient::tree`], with the [time of the cluster](AgencyClient::cluster_time).
    ///
    /// # Errors
    /// As for [`AgencyClient::read`].
    pub fn snapshot_of_tree(&self) -> Result<Snapshot> {
        Ok(Snapshot {
            tree: self.tree()?,
            now: self.cluster_time()?,
            ..Snapshot::default()
        })
    }

    /// Asks the server that has last responded for its time, or returns that of the dump. The times in the agency have
    /// to be compared with this, because our own clock may be wrong. Returns `None` if the server reports none.
    ///
    /// # Errors
    /// The run was stopped.
    pub fn cluster_time(&self) -> Result<Option<SystemTime>> {
        if let Some(recorded) = &self.recorded {
            return Ok(recorded.now);
        }
        // These agents run in our process.
        if self.inner.options.discovery == Discovery::Redirects {
            return Ok(Some(self.control().environment().system_now()));
        }

        let call = ApiCall::get_within("/_admin/time", HEALTH_TIMEOUT);
        let endpoints = &self.inner.endpoints;
        let first = endpoints.current();
        let mut response = finish(self.request_agent(&first, &call));
        // Any agent has the time. But most callers can do without it, so they do not wait for more than two.
        if response.as_ref().is_err_and(ClientError::is_temporary) {
            endpoints.rotate(&first);
            response = finish(self.request_agent(&endpoints.current(), &call));
        }

        let body = match response {
            Ok(response) => response.json().unwrap_or_default(),
            Err(error @ ClientError::Stopped(_)) => return Err(error),
            Err(_) => return Ok(None),
        };
        let seconds = body["time"]
            .as_f64()
            .filter(|seconds| (0.0..MAX_CLOCK_SECONDS).contains(seconds));
        Ok(seconds.map(|seconds| SystemTime::UNIX_EPOCH + Duration::from_secs_f64(seconds)))
    }

    /// The dump from which this client answers reads, if it has no agency.
    pub fn recorded_snapshot(&self) -> Option<&Snapshot> {
        self.recorded.as_deref()
    }

    /// As [`AgencyClient::read`], but returns a value whose copies share their memory.
    ///
    /// # Errors
    /// [`ClientError`].
    pub fn read_value(&self, paths: &[&str]) -> Result<Value> {
        let (value, _) = self.read_sized_value(paths, &self.budget())?;
        Ok(value)
    }

    /// As [`AgencyClient::read_value`], with the size of the response in bytes.
    pub(super) fn read_sized_value(&self, paths: &[&str], budget: &RetryBudget<'_>) -> Result<(Value, usize)> {
        let response = finish(self.send_read(paths, budget))?;
        Ok((self.tree_of(&response)?, response.body.len()))
    }

    /// Parses the response to a read, and learns the addresses in it.
    pub(super) fn tree_of(&self, response: &Response) -> Result<Value> {
        let results = self.parse_value(response)?;
        let Some([tree]) = results.as_array() else {
            return Err(response.rejected_or_invalid(WRONG_RESULT_COUNT));
        };
        self.learn_servers_in(tree);
        Ok(tree.clone())
    }

    /// Parses a body that may be very large, and gives up if the run is stopped meanwhile.
    pub(super) fn parse_value(&self, response: &Response) -> Result<Value> {
        response.check_value_count()?;

        let control = self.control();
        let parsed = json::parse_lenient(&response.body, &control.cancel_check());
        if matches!(parsed, Err(LenientParseError::Cancelled)) {
            control.check()?;
        }
        parsed.map_err(|error| response.rejected_or_invalid(&error.to_string()))
    }
}
