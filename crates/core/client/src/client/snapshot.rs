//! Reads the leader's tree into the model.
//!
//! A snapshot also needs the time of the cluster, against which the timestamps in the tree are judged.

use std::time::{Duration, SystemTime};

use agencysh_model::{Snapshot, Tree, paths};
use agencysh_store::{LenientParseError, Value, json};

use super::retry::ApiCall;
use super::status::HEALTH_TIMEOUT;
use super::{AgencyClient, ClientError, Discovery, Result, WRONG_RESULT_COUNT, finish};
use crate::http::Response;

/// The paths that make up the tree of a cluster.
const CLUSTER_PATHS: [&str; 3] = [paths::ROOT, paths::LICENCE_EXPIRY, paths::REPLICATION_STATE];

/// The seconds from 1970 to about the year 8000. A later time could not be written as a timestamp.
const MAX_CLOCK_SECONDS: f64 = 2e11;

impl AgencyClient {
    /// Reads the whole tree of the cluster in one request, without asking the other agents.
    ///
    /// # Errors
    /// As for [`AgencyClient::read`].
    pub fn tree(&self) -> Result<Tree> {
        Ok(Tree::new(self.read_value(&CLUSTER_PATHS)?))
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
        let response = finish(self.send_read(paths, &self.budget()))?;
        match self.parse_value(&response)?.as_array() {
            Some([tree]) => Ok(tree.clone()),
            _ => Err(response.rejected_or_invalid(WRONG_RESULT_COUNT)),
        }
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
