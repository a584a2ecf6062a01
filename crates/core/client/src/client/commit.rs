//! Commits a change that the model has decided on, for commands and scripts alike.

use agencysh_model::{Change, Tree, paths};

use super::error::bad_argument;
use super::{AgencyClient, CheckedWrite, ClientError};

/// Why an attempt to send a [`Change`] has failed.
#[derive(Debug)]
pub enum CommitFailure {
    /// The list of jobs at this absolute path has changed since it was read. The decision may still hold, so a retry
    /// sends the same change again.
    QueueChanged(String),
    /// Another client has queued a job that concerns the change.
    Overtaken,
    /// The basis of the decision has changed at these absolute paths.
    Outdated(Vec<String>),
    /// A request has failed, as in [`AgencyClient::write_checked`]. The change may have been made.
    Error(ClientError),
}

impl From<ClientError> for CommitFailure {
    fn from(error: ClientError) -> Self {
        Self::Error(error)
    }
}

/// The caller's side of [`AgencyClient::commit`].
pub trait ChangeDecider {
    /// The error that ends the commit.
    type Error;

    /// Reads the cluster, and returns the change to send. `None` ends the commit.
    ///
    /// # Errors
    /// Any error ends the commit.
    fn decide(&mut self) -> Result<Option<Change>, Self::Error>;

    /// Returns whether a failed attempt is followed by another one, after any pause that this needs.
    ///
    /// # Errors
    /// Any error ends the commit.
    fn retry(&mut self, change: &Change, failure: CommitFailure) -> Result<bool, Self::Error>;
}

impl AgencyClient {
    /// Sends the change on which `decider` decides. As long as that wants to retry, the change is decided again, or
    /// sent again if the decision may still hold. Returns the change once it has been made, or had nothing to write,
    /// and `None` if `decider` has given up.
    ///
    /// # Errors
    /// Those of `decider`, which gets the errors of requests first.
    pub fn commit<D: ChangeDecider>(&self, decider: &mut D) -> Result<Option<Change>, D::Error> {
        'decisions: while let Some(change) = decider.decide()? {
            while let Err(failure) = self.send_change(&change) {
                let may_still_hold = matches!(failure, CommitFailure::QueueChanged(_));
                if !decider.retry(&change, failure)? {
                    return Ok(None);
                }
                if !may_still_hold {
                    continue 'decisions;
                }
            }
            return Ok(Some(change));
        }
        Ok(None)
    }

    /// Makes one attempt to write a change. The [lists of jobs that it requires](Change::required_job_lists) are read
    /// last, since reading a large tree or asking a user takes longer than those of a busy cluster stay the same.
    fn send_change(&self, change: &Change) -> Result<(), CommitFailure> {
        let lists = change.required_job_lists();
        let transaction = if !lists.is_empty() {
            let wanted: Vec<&str> = lists.iter().map(String::as_str).chain([paths::SERVER_LOCKS]).collect();
            let queue = Tree::new(self.read_value(&wanted)?);
            change.transaction_for_queue(&queue).ok_or(CommitFailure::Overtaken)?
        } else if let Some(transaction) = change.transaction() {
            transaction
        } else {
            return Ok(());
        };

        match self.write_checked(&transaction) {
            Ok(CheckedWrite::Applied { .. }) => Ok(()),
            Ok(CheckedWrite::PreconditionFailed { paths: failed }) => {
                if let Some(list) = lists.into_iter().find(|list| failed.contains(list)) {
                    return Err(CommitFailure::QueueChanged(list));
                }
                Err(CommitFailure::Outdated(failed))
            }
            Err(ClientError::Forbidden { .. } | ClientError::OperationFailed { .. }) => {
                Err(bad_argument("the agency has rejected the transaction").into())
            }
            Err(error) => Err(error.into()),
        }
    }
}
