//! Access of a member to the agency: batched writes, and a connection that retries until the agency responds.

use std::sync::Arc;
use std::time::{Duration, Instant};

use tokio::sync::oneshot::error::RecvError;
use tokio::sync::{Semaphore, mpsc, oneshot};

use super::suspend::Suspension;
use super::{MemberConfig, MemberError, Result};
use crate::tasks::boxed;
use agencysh_client::detached::spawn_detached;
use agencysh_client::http::{Endpoint, TlsOptions};
use agencysh_client::{
    AgencyClient, ClientAuth, ClientError, ClientOptions, Deadline, Outcome,
    Transaction as ClientTransaction,
};
use agencysh_model::{Transaction, Tree};

const MAX_TRANSACTIONS_PER_REQUEST: usize = 200;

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

type WriteResult = Result<Outcome, AgencyError>;

struct Write {
    transaction: ClientTransaction,
    result: oneshot::Sender<WriteResult>,
}

/// Client for the agency that batches concurrent writes into one request; clones share the queue.
#[derive(Clone, Debug)]
pub(crate) struct MemberAgency {
    pub(super) client: AgencyClient,
    writes: mpsc::UnboundedSender<Write>,
    /// Admits one blocking call at a time.
    calls: Arc<Semaphore>,
}

impl MemberAgency {
    /// Starts to send writes; they wait while the member is suspended.
    pub(crate) fn start(client: AgencyClient, suspension: Suspension) -> Self {
        let (writes, queue) = mpsc::unbounded_channel();
        tokio::spawn(boxed(write_all(client.clone(), queue, suspension)));
        Self { client, writes, calls: Arc::new(Semaphore::new(1)) }
    }

    /// Runs a transaction.
    pub(crate) async fn write(&self, transaction: Transaction) -> WriteResult {
        let (result, receiver) = oneshot::channel();
        let transaction = ClientTransaction::from(transaction);
        self.writes.send(Write { transaction, result }).map_err(|_| AgencyError::ShuttingDown)?;
        receiver.await.unwrap_or(Err(AgencyError::ShuttingDown))
    }

    /// Runs a blocking call of the client.
    pub(crate) async fn with_client<T: Send + 'static>(
        &self,
        call: impl FnOnce(&AgencyClient) -> Result<T, ClientError> + Send + 'static,
    ) -> Result<T, AgencyError> {
        let client = self.client.clone();
        let permit = self.calls.clone().acquire_owned().await;
        let call = move || {
            let _permit = permit;
            call(&client)
        };
        match run_on_own_thread(call).await {
            Ok(outcome) => outcome.map_err(|error| AgencyError::Client(Arc::new(error))),
            Err(_) => Err(AgencyError::ShuttingDown),
        }
    }
}

/// Sends queued transactions in batches, one request at a time.
async fn write_all(
    client: AgencyClient,
    mut queue: mpsc::UnboundedReceiver<Write>,
    suspension: Suspension,
) {
    let mut batch = Vec::new();
    while queue.recv_many(&mut batch, MAX_TRANSACTIONS_PER_REQUEST).await > 0 {
        suspension.wait_resumed().await;
        let (transactions, senders): (Vec<_>, Vec<_>) =
            batch.drain(..).map(|write| (write.transaction, write.result)).unzip();
        let client = client.clone();
        let outcomes = run_on_own_thread(move || write_batch(&client, transactions)).await;
        for (sender, outcome) in senders.into_iter().zip(outcomes.into_iter().flatten()) {
            // the caller may have given up
            let _ = sender.send(outcome);
        }
    }
}

fn write_batch(client: &AgencyClient, transactions: Vec<ClientTransaction>) -> Vec<WriteResult> {
    match client.write(&transactions) {
        Ok(outcome) => (0..transactions.len()).map(|at| Ok(outcome.outcome(at))).collect(),
        // one invalid transaction must not fail the whole batch
        Err(ClientError::Rejected { .. }) if transactions.len() > 1 => {
            transactions.into_iter().flat_map(|one| write_batch(client, vec![one])).collect()
        }
        Err(error) => {
            let error = Arc::new(error);
            transactions.iter().map(|_| Err(AgencyError::Client(Arc::clone(&error)))).collect()
        }
    }
}

/// Runs a blocking call on its own thread. Not on tokio's blocking threads: long polls would occupy them, and
/// a runtime waits for their end. Fails if the call panics.
pub(super) async fn run_on_own_thread<T: Send + 'static>(
    call: impl FnOnce() -> T + Send + 'static,
) -> Result<T, RecvError> {
    let (sender, outcome) = oneshot::channel();
    // without a thread, the sender is dropped
    let _ = spawn_detached("agency-request", move || drop(sender.send(call())));
    outcome.await
}

/// Timeout of one operation, including retries.
const OPERATION_TIMEOUT: Duration = Duration::from_secs(15);
const RETRY_DELAY: Duration = Duration::from_millis(200);
/// Minimum time between two warnings that the agency does not respond.
const WARNING_INTERVAL: Duration = Duration::from_secs(10);

/// Waits for an agent that responds, and takes the endpoints of the others from it.
pub(super) async fn connect(config: &MemberConfig, deadline: &Deadline) -> Result<AgencyClient> {
    let endpoints = config.agency.iter().map(|text| {
        Endpoint::parse(text)
            .map_err(|source| MemberError::AgencyEndpoint { endpoint: text.clone(), source })
    });
    let mut endpoints = endpoints.collect::<Result<Vec<_>, _>>()?;
    if endpoints.is_empty() {
        return Err(MemberError::NoAgency);
    }
    let first = client(config, endpoints.clone(), deadline)?;
    let mut backoff = ErrorBackoff::new(&config.agency.join(", "));
    let agents = loop {
        let client = first.clone();
        match run_on_own_thread(move || client.agents()).await {
            Ok(Ok(agents)) => break agents,
            Ok(Err(error)) => backoff.wait(AgencyError::Client(Arc::new(error))).await?,
            Err(_) => return Err(MemberError::ShuttingDown),
        }
    };
    endpoints.extend(agents.iter().filter_map(|agent| Endpoint::parse(&agent.endpoint).ok()));
    client(config, endpoints, deadline)
}

fn client(
    config: &MemberConfig,
    endpoints: Vec<Endpoint>,
    deadline: &Deadline,
) -> Result<AgencyClient> {
    let auth = match &config.authentication {
        Some(authentication) => ClientAuth::Signed(authentication.own_tokens()),
        None => ClientAuth::None,
    };
    // like arangod, servers of a cluster do not verify each other's certificates
    let tls = TlsOptions { insecure: true, ca_file: None };
    let (timeout, reachability) = (OPERATION_TIMEOUT, config.link.reachability());
    let defaults = ClientOptions::default();
    let options = ClientOptions { endpoints, auth, timeout, tls, reachability, ..defaults };
    AgencyClient::new(options, deadline.clone()).map_err(|e| MemberError::Rejected(Arc::new(e)))
}

/// Waits after transient errors, and logs a warning now and then.
pub(super) struct ErrorBackoff {
    agency: String,
    last_warning: Option<Instant>,
}

impl ErrorBackoff {
    pub(super) fn new(agency: &str) -> Self {
        Self { agency: agency.to_owned(), last_warning: None }
    }

    /// Returns after a delay if the error is transient, otherwise fails.
    pub(super) async fn wait(&mut self, error: AgencyError) -> Result<()> {
        let error = match error {
            AgencyError::Client(error) => error,
            AgencyError::ShuttingDown => return Err(MemberError::ShuttingDown),
        };
        match &*error {
            ClientError::Stopped(_) => return Err(MemberError::ShuttingDown),
            ClientError::Unauthorized { .. } | ClientError::Token(_) => {
                return Err(MemberError::Rejected(error));
            }
            _ => {}
        }
        if self.last_warning.is_none_or(|at| at.elapsed() > WARNING_INTERVAL) {
            self.last_warning = Some(Instant::now());
            let error: &dyn std::error::Error = &*error;
            tracing::warn!(error, "waiting for the agency at {}", self.agency);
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
        Self { agency, backoff: ErrorBackoff::new(&endpoints) }
    }

    /// Runs an idempotent transaction. Returns its log index, or `None` if a precondition failed.
    pub(super) async fn write(&mut self, transaction: &Transaction) -> Result<Option<u64>> {
        loop {
            match self.write_once(transaction).await? {
                Some(Outcome::Applied { index }) => return Ok(Some(index)),
                Some(_) => return Ok(None),
                None => {}
            }
        }
    }

    /// Runs a transaction once. Returns `None` if the outcome is unknown.
    pub(super) async fn write_once(
        &mut self,
        transaction: &Transaction,
    ) -> Result<Option<Outcome>> {
        match self.agency.write(transaction.clone()).await {
            Ok(outcome) => Ok(Some(outcome)),
            Err(error) => self.backoff.wait(error).await.map(|()| None),
        }
    }

    /// Reads these paths.
    pub(super) async fn read<const N: usize>(&mut self, paths: [String; N]) -> Result<Tree> {
        loop {
            let requested = paths.clone();
            let read = self
                .agency
                .with_client(move |client| client.read(&requested.each_ref().map(String::as_str)));
            match read.await {
                Ok(tree) => return Ok(Tree::from(tree)),
                Err(error) => self.backoff.wait(error).await?,
            }
        }
    }
}
