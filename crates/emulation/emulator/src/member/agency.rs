//! A member's access to the agency: batched writes, and a connection that retries until the agency responds.

use std::sync::Arc;
use std::time::Duration;

use agencysh_client::http::Endpoint;
use agencysh_client::{AsyncAgencyClient, ClientError, ClientOptions, Discovery, Outcome};
use agencysh_model::{Transaction, Tree};
use tokio::sync::{mpsc, oneshot};
use tokio::time::Instant;

use super::{MemberConfig, MemberError, PeerClient, Result};
use crate::environment;

const MAX_TRANSACTIONS_PER_REQUEST: usize = 200;
/// Timeout of one operation, including retries.
const OPERATION_TIMEOUT: Duration = Duration::from_secs(15);
const RETRY_DELAY: Duration = Duration::from_millis(200);
/// Minimum time between two warnings that the agency does not respond.
const WARNING_INTERVAL: Duration = Duration::from_secs(10);

/// Errors of requests to the agency.
#[derive(Clone, Debug, thiserror::Error)]
pub(crate) enum AgencyError {
    /// The client reported an error.
    #[error("the request to the agency failed")]
    Client(#[from] Arc<ClientError>),
    /// The member is shutting down.
    #[error("the member is shutting down")]
    ShuttingDown,
}

impl From<ClientError> for AgencyError {
    fn from(error: ClientError) -> Self {
        Self::Client(Arc::new(error))
    }
}

type WriteResult = Result<Outcome, AgencyError>;

/// A queued transaction, and the channel for its result.
struct QueuedWrite {
    transaction: Transaction,
    result: oneshot::Sender<WriteResult>,
}

/// Client for the agency that batches concurrent writes into one request; clones share the queue.
#[derive(Clone, Debug)]
pub(crate) struct MemberAgency {
    /// For everything but writes.
    pub(crate) client: AsyncAgencyClient,
    writes: mpsc::UnboundedSender<QueuedWrite>,
}

impl MemberAgency {
    /// Starts to send writes.
    pub(crate) fn start(client: AsyncAgencyClient) -> Self {
        let (writes, queue) = mpsc::unbounded_channel();
        environment::spawn(write_all(client.clone(), queue));
        Self { client, writes }
    }

    /// Runs a transaction.
    pub(crate) async fn write(&self, transaction: Transaction) -> WriteResult {
        let (result, receiver) = oneshot::channel();
        self.writes
            .send(QueuedWrite { transaction, result })
            .map_err(|_| AgencyError::ShuttingDown)?;
        receiver.await.unwrap_or(Err(AgencyError::ShuttingDown))
    }
}

/// Sends queued transactions in batches, one request at a time.
async fn write_all(client: AsyncAgencyClient, mut queue: mpsc::UnboundedReceiver<QueuedWrite>) {
    let mut batch = Vec::new();
    while queue.recv_many(&mut batch, MAX_TRANSACTIONS_PER_REQUEST).await > 0 {
        let (transactions, senders): (Vec<_>, Vec<_>) =
            batch.drain(..).map(|write| (write.transaction, write.result)).unzip();
        for (sender, outcome) in senders.into_iter().zip(write_batch(&client, &transactions).await) {
            // The caller may have given up.
            let _ = sender.send(outcome);
        }
    }
}

/// Returns a result for each transaction, in order. If the agency rejects the request as a whole, the transactions are
/// sent again one by one.
async fn write_batch(client: &AsyncAgencyClient, transactions: &[Transaction]) -> Vec<WriteResult> {
    match client.write(transactions).await {
        Ok(outcome) => (0..transactions.len())
            .map(|position| Ok(outcome.outcome(position)))
            .collect(),
        // One invalid transaction must not fail the whole batch.
        Err(ClientError::Rejected { .. }) if transactions.len() > 1 => {
            let mut results = Vec::new();
            for single in transactions.chunks(1) {
                let written = client.write(single).await;
                results.push(written.map(|outcome| outcome.outcome(0)).map_err(Into::into));
            }
            results
        }
        Err(error) => vec![Err(error.into()); transactions.len()],
    }
}

/// Waits for an agent that responds, and takes the endpoints of the others from it.
pub(crate) async fn connect(config: &MemberConfig) -> Result<AsyncAgencyClient> {
    let endpoints = config.agency.iter().map(|text| {
        Endpoint::parse_or_loopback(text).map_err(|source| MemberError::AgencyEndpoint {
            endpoint: text.clone(),
            source,
        })
    });
    let mut endpoints = endpoints.collect::<Result<Vec<_>, _>>()?;
    if endpoints.is_empty() {
        return Err(MemberError::NoAgency);
    }

    let transport = Arc::new(PeerClient::new(config.authentication.as_ref()));
    let first = new_client(endpoints.clone(), &transport)?;
    let mut backoff = ErrorBackoff::new(&config.agency.join(", "));
    let agents = loop {
        match first.agents().await {
            Ok(agents) => break agents,
            Err(error) => backoff.wait(error.into()).await?,
        }
    };

    endpoints.extend(
        agents
            .iter()
            .filter_map(|agent| Endpoint::parse_or_loopback(&agent.endpoint).ok()),
    );
    new_client(endpoints, &transport)
}

fn new_client(endpoints: Vec<Endpoint>, transport: &Arc<PeerClient>) -> Result<AsyncAgencyClient> {
    let options = ClientOptions {
        endpoints,
        timeout: OPERATION_TIMEOUT,
        discovery: Discovery::Redirects,
        ..ClientOptions::default()
    };
    AsyncAgencyClient::new(options, transport.clone()).map_err(|error| MemberError::Rejected(Arc::new(error)))
}

/// Waits after transient errors, and logs a warning now and then.
pub(super) struct ErrorBackoff {
    agency: String,
    last_warning: Option<Instant>,
}

impl ErrorBackoff {
    pub(super) fn new(agency: &str) -> Self {
        Self {
            agency: agency.to_owned(),
            last_warning: None,
        }
    }

    /// Returns after a delay if the error is transient, otherwise fails.
    pub(super) async fn wait(&mut self, error: AgencyError) -> Result<()> {
        let error = match error {
            AgencyError::Client(error) => error,
            AgencyError::ShuttingDown => return Err(MemberError::ShuttingDown),
        };
        if matches!(*error, ClientError::Unauthorized { .. }) {
            return Err(MemberError::Rejected(error));
        }

        if self.last_warning.is_none_or(|at| at.elapsed() > WARNING_INTERVAL) {
            self.last_warning = Some(Instant::now());
            let error: &dyn std::error::Error = &*error;
            log_warn!("waiting for the agency at {} error={error:?}", self.agency);
        }
        tokio::time::sleep(RETRY_DELAY).await;
        Ok(())
    }
}

/// Reads and writes that are retried until the agency responds.
pub(super) struct RetryingAgency<'a> {
    agency: &'a MemberAgency,
    backoff: ErrorBackoff,
}

impl<'a> RetryingAgency<'a> {
    pub(super) fn new(agency: &'a MemberAgency) -> Self {
        let endpoints = agency.client.endpoints().join(", ");
        Self {
            agency,
            backoff: ErrorBackoff::new(&endpoints),
        }
    }

    /// Runs an idempotent transaction. Returns its log index, or `None` if a precondition failed.
    pub(super) async fn write(&mut self, transaction: &Transaction) -> Result<Option<u64>> {
        loop {
            match self.write_once(transaction).await? {
                Some(Outcome::Applied { index }) => return Ok(Some(index)),
                Some(_) => return Ok(None),
                // The outcome is unknown, but the transaction is safe to repeat.
                None => {}
            }
        }
    }

    /// Runs a transaction once. Returns `None` if the outcome is unknown.
    pub(super) async fn write_once(&mut self, transaction: &Transaction) -> Result<Option<Outcome>> {
        match self.agency.write(transaction.clone()).await {
            Ok(outcome) => Ok(Some(outcome)),
            Err(error) => {
                self.backoff.wait(error).await?;
                Ok(None)
            }
        }
    }

    /// Reads these paths.
    pub(super) async fn read<const N: usize>(&mut self, paths: [String; N]) -> Result<Tree> {
        loop {
            match self.agency.client.read(&paths.each_ref().map(String::as_str)).await {
                Ok(tree) => return Ok(Tree::from(tree)),
                Err(error) => self.backoff.wait(error.into()).await?,
            }
        }
    }
}
