//! Reads the leader's tree into the model.

use agencysh_model::{Snapshot, Tree, paths};
use agencysh_store::{LenientParseError, Value, json};

use super::{AgencyClient, Result, WRONG_RESULT_COUNT, finish};
use crate::http::Response;

/// The paths that make up the tree of a cluster.
const CLUSTER_PATHS: [&str; 3] = [paths::ROOT, paths::LICENCE_EXPIRY, paths::REPLICATION_STATE];

impl AgencyClient {
    /// Reads the whole tree of the cluster in one request, without asking the other agents.
    ///
    /// # Errors
    /// As for [`AgencyClient::read`].
    pub fn snapshot_of_tree(&self) -> Result<Snapshot> {
        let tree = Tree::new(self.read_value(&CLUSTER_PATHS)?);
        Ok(Snapshot {
            tree,
            now: Some(self.control().environment().system_now()),
            ..Snapshot::default()
        })
    }

    /// The dump from which this client answers reads, if it has no agency.
    pub fn recorded_snapshot(&self) -> Option<&Snapshot> {
        self.recorded.as_deref()
    }

    /// As [`AgencyClient::read`], but returns a value whose copies share their memory.
    ///
    /// # Errors
    /// [`ClientError`](super::ClientError).
    pub fn read_value(&self, paths: &[&str]) -> Result<Value> {
        let response = finish(self.send_read(paths, &self.budget()))?;
        match self.parse_value(&response)?.as_array() {
            Some([tree]) => Ok(tree.clone()),
            _ => Err(response.rejected_or_invalid(WRONG_RESULT_COUNT)),
        }
    }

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
