//! Sends a change that the model has decided on, for commands and scripts alike.

use agencysh_model::{Change, Tree, paths};

use super::error::bad_argument;
use super::{AgencyClient, CheckedWrite, ClientError, Result};

/// The result of one attempt to send a [`Change`].
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum CommitResult {
    /// The change has been made, or there was nothing to write.
    Applied,
    /// The list of jobs at this absolute path has changed since it was read. The decision may still hold, so the change
    /// can be sent again.
    QueueChanged(String),
    /// Another client has queued a job that concerns the change, so it has to be decided again.
    Overtaken,
    /// The basis of the decision has changed at these absolute paths.
    Outdated(Vec<String>),
}

impl AgencyClient {
    /// Makes one attempt to write a change. The [lists of jobs that it requires](Change::required_job_lists) are read
    /// last, since reading a large tree or asking a user takes longer than those of a busy cluster stay the same.
    ///
    /// # Errors
    /// As for [`AgencyClient::write_checked`].
    pub fn commit(&self, change: &Change) -> Result<CommitResult> {
        let lists = change.required_job_lists();
        let transaction = if !lists.is_empty() {
            let wanted: Vec<&str> = lists.iter().map(String::as_str).chain([paths::SERVER_LOCKS]).collect();
            let queue = Tree::new(self.read_value(&wanted)?);
            let Some(transaction) = change.transaction_for_queue(&queue) else {
                return Ok(CommitResult::Overtaken);
            };
            transaction
        } else if let Some(transaction) = change.transaction() {
            transaction
        } else {
            return Ok(CommitResult::Applied);
        };

        match self.write_checked(&transaction) {
            Ok(CheckedWrite::Applied { .. }) => Ok(CommitResult::Applied),
            Ok(CheckedWrite::PreconditionFailed { paths: failed }) => {
                if let Some(list) = lists.into_iter().find(|list| failed.contains(list)) {
                    return Ok(CommitResult::QueueChanged(list));
                }
                Ok(CommitResult::Outdated(failed))
            }
            Err(ClientError::Forbidden { .. } | ClientError::OperationFailed { .. }) => {
                Err(bad_argument("the agency has rejected the transaction"))
            }
            Err(error) => Err(error),
        }
    }
}
