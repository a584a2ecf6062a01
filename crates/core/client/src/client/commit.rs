//! Sends a change that the model has decided on, for commands and scripts alike.

use agencysh_model::{Change, Tree, paths};

use super::error::bad_argument;
use super::{AgencyClient, Outcome, Result};

/// The result of one attempt to send a [`Change`].
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum CommitResult {
    /// The change has been made, or there was nothing to write.
    Applied,
    /// `Target/ToDo` has changed since it was read. The decision may still hold, so the change can be sent again.
    QueueChanged,
    /// Another client has queued a job that concerns the change, so it has to be decided again.
    Overtaken,
    /// The basis of the decision has changed at these absolute paths. The list is empty if they are not known.
    Outdated(Vec<String>),
}

impl AgencyClient {
    /// Makes one attempt to write a change. If it [depends on the queue](Change::depends_on_queue) of jobs, that is
    /// read last, since reading a large tree or asking a user takes longer than the queue of a busy cluster stays the
    /// same.
    ///
    /// # Errors
    /// As for [`AgencyClient::write`].
    pub fn commit(&self, change: &Change) -> Result<CommitResult> {
        let transaction = if change.depends_on_queue() {
            let queue = Tree::new(self.read_value(&[paths::TODO_JOBS, paths::SERVER_LOCKS])?);
            let Some(transaction) = change.transaction_for_queue(&queue) else {
                return Ok(CommitResult::Overtaken);
            };
            transaction
        } else if let Some(transaction) = change.transaction() {
            transaction
        } else {
            return Ok(CommitResult::Applied);
        };

        let transactions = [transaction];
        match self.write(&transactions)?.outcome(0) {
            Outcome::Applied { .. } => return Ok(CommitResult::Applied),
            Outcome::PreconditionFailed => {}
            Outcome::Forbidden | Outcome::OperationFailed => {
                return Err(bad_argument("the agency has rejected the transaction"));
            }
        }

        // The response does not say which preconditions have failed. Without a preview, only those paths are unknown.
        let Ok(preview) = self.preview(&transactions) else {
            return Ok(CommitResult::Outdated(Vec::new()));
        };
        // If none fails now, a job has come and gone.
        let failed = preview.failed;
        if change.depends_on_queue() && (failed.is_empty() || failed.iter().any(|path| path == paths::TODO_JOBS)) {
            return Ok(CommitResult::QueueChanged);
        }
        Ok(CommitResult::Outdated(failed))
    }
}
