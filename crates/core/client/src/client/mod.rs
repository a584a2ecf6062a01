//! The agency client: blocking, usable without Rhai.
//!
//! [`AgencyClient`] remembers the likely leader, follows redirects, retries idempotent requests with one backoff
//! policy, and inquires about the outcome of a write whose response was lost (agency-protocol.md §13).
//!
//! * `request`: any request to the leader or to one agent
//! * `retry`: sends a request with retries, using the timeout and backoff of one operation
//! * `response`: classifies responses
//! * `velocypack`: converts requests and responses, if the client speaks VelocyPack
//! * `endpoints`: known agents, the likely leader first; `discovery`: learns further ones
//! * `selection`: chooses the endpoint of each attempt, and decides when to give up
//! * `silence`: leaves an agent that does not respond, once another one leads
//! * `write`: transactions with client ids; `once`: applies each at most once, even after a lost response
//! * `operations`: a method for each everyday operation; `checked_write`: keeps it from destroying an array or a map
//! * `kept_types`: keeps an update from changing the type of an array or a map
//! * `paths`: checks the paths that users give, and finds the elements of arrays
//! * `deserialize`: reads of large values into the caller's type
//! * `watch`: poll, watch, wait
//! * `changes`: subscription to changes; `mirror`: keeps a large value up to date from the log
//! * `asynchronous`: the same client for asynchronous programs; `blocking`: runs its operations without a runtime
//! * `preview`: the effect of transactions, without writing them
//! * `snapshot`: reads the leader's tree, or what a rule needs of it, into the model
//! * `commit`: sends a change that the model has decided on
//! * `liveness`: finds dead servers before the supervision does
//! * `terms`: asks the participants of logs that lag for their own term
//! * `replicas`: compares the checksums of the replicas of shards
//! * `route`: what can be read through a forwarded port or a coordinator
//! * `members`: lists the servers of the cluster, and decides which of them may be used
//! * `status`: configuration, state and health of the agents
//!
//! Most files add methods to the one type [`AgencyClient`], and so call each other. Start with `operations`.

mod asynchronous;
mod blocking;
mod changes;
mod checked_write;
mod commit;
mod committed;
mod deserialize;
mod discovery;
mod endpoints;
mod error;
mod kept_types;
mod liveness;
mod members;
mod mirror;
mod once;
mod one_cluster;
mod operations;
mod options;
mod paths;
mod preview;
mod replicas;
mod request;
mod response;
mod retry;
mod route;
mod selection;
mod silence;
mod snapshot;
mod status;
mod terms;
mod velocypack;
mod watch;
mod write;

use std::sync::{Arc, Mutex};
use std::time::Duration;

use agencysh_model::Snapshot;
use agencysh_os::OwnerProcess;

use crate::http::{AllowedHosts, Endpoint, HttpClient, HttpOptions, KnownServers};
use crate::{Agent, AsyncTransport};
use agencysh_control::RunControl;
use asynchronous::Runtime;
pub use blocking::finish;
use endpoints::Endpoints;
use operations::WRONG_RESULT_COUNT;
pub use paths::{ValueReader, possible_array};
use response::classify;
use retry::RetryBudget;
use watch::{MAX_POLL_TIMEOUT, may_have_changed};

pub use asynchronous::AsyncAgencyClient;
pub use changes::ChangeSubscription;
pub use checked_write::{CheckedWrite, is_type_check};
pub use commit::{ChangeDecider, CommitFailure};
pub use error::ClientError;
pub use members::{Member, ServerList};
pub use mirror::Mirror;
pub use options::{ClientAuth, ClientOptions, Discovery};
pub use preview::{Preview, PreviewStep};
pub use request::{AgencyRequest, is_read_only_request};
pub(crate) use response::excerpt;
pub use response::{MAX_RESPONSE_DEPTH, truncated};
pub use route::{Route, agents_of_pool};
pub use status::{AgentHealth, Health};
pub use watch::{PollEntry, PollResult, READ_INTERVAL, json_excerpt};
pub use write::{Outcome, WriteOutcome};

pub use agencysh_model::Transaction;

/// Result of this module's functions, by default with [`ClientError`].
type Result<T, E = ClientError> = std::result::Result<T, E>;

/// A client of one agency; clones share connections and the likely leader.
#[derive(Clone, derive_more::Debug)]
#[debug("AgencyClient({})", self.endpoints().join(", "))]
pub struct AgencyClient {
    http: HttpClient,
    /// Replaces `http` and the `RunControl` in an [`AsyncAgencyClient`].
    transport: Option<Arc<dyn AsyncTransport>>,
    inner: Arc<ClientInner>,
    read_only: bool,
    uses_velocypack: bool,
    /// Overrides [`ClientOptions::timeout`].
    timeout: Option<Duration>,
    /// The agent that last responded as the leader; only the log uses it.
    last_leader: Arc<Mutex<Option<Endpoint>>>,
    /// Answers all reads instead of a server.
    recorded: Option<Arc<Snapshot>>,
    /// See [`Self::with_own_servers`].
    own_servers: Arc<[Endpoint]>,
}

/// State that the clones of a client share.
struct ClientInner {
    options: ClientOptions,
    endpoints: Arc<Endpoints>,
    /// The last known term and log index, which keep a write from applying twice. This is set by the first write.
    fence: Mutex<Option<once::Fence>>,
    control: RunControl,
    /// A forked child must not use the connections.
    owner: OwnerProcess,
}

impl AgencyClient {
    /// Creates a client whose calls also end when `control` stops; connects on first use.
    ///
    /// # Errors
    /// [`ClientError::NoEndpoints`] if no endpoint is given, and [`ClientError::Http`] if TLS cannot be set up.
    pub fn new(options: ClientOptions, control: RunControl) -> Result<Self> {
        if options.endpoints.is_empty() {
            return Err(ClientError::NoEndpoints);
        }

        let http = HttpClient::new(HttpOptions {
            timeout: options.timeout,
            hosts: options.hosts.clone(),
            plaintext_auth: options.plaintext_auth(),
            ..options.access.http_options()
        })?;

        options.access.record_given(&options.endpoints);

        let endpoints = Arc::new(Endpoints::new(options.endpoints.clone()));
        let inner = ClientInner {
            options,
            endpoints,
            fence: Mutex::default(),
            control,
            owner: OwnerProcess::default(),
        };

        Ok(Self {
            http,
            transport: None,
            inner: Arc::new(inner),
            read_only: false,
            uses_velocypack: false,
            timeout: None,
            last_leader: Arc::default(),
            recorded: None,
            own_servers: Arc::default(),
        })
    }

    /// A client that answers reads from a snapshot, such as one from a dump, and rejects all other requests.
    ///
    /// # Errors
    /// As [`AgencyClient::new`].
    pub fn of_snapshot(snapshot: Snapshot, control: RunControl) -> Result<Self> {
        // Nothing is sent there; the domain is reserved for names that do not exist.
        let endpoint = Endpoint::parse("http://dump.invalid:8531").map_err(error::bad_argument)?;
        let client = ClientOptions::default().endpoint(endpoint).build(control)?;
        Ok(Self {
            recorded: Some(Arc::new(snapshot)),
            ..client
        })
    }

    /// Sets whether requests and responses are VelocyPack instead of JSON, the default. The results are the same; the
    /// bodies of [`AgencyClient::send`] remain JSON for its caller.
    #[must_use]
    pub fn with_velocypack(mut self, on: bool) -> Self {
        self.uses_velocypack = on;
        self
    }

    /// Rejects all writes from now on.
    pub fn read_only(mut self) -> Self {
        self.read_only = true;
        self
    }

    /// Names the servers of the client's cluster, which no later [`Self::restrict_hosts`] excludes.
    #[must_use]
    pub fn with_own_servers(mut self, servers: Vec<Endpoint>) -> Self {
        self.own_servers = servers.into();
        self
    }

    /// Allows connections only to the client's own endpoints and servers, to the others that the user has given, and to
    /// `hosts`, even after redirects. It replaces an earlier call. Hosts in the client's options take precedence.
    pub fn restrict_hosts(mut self, hosts: &AllowedHosts) -> Self {
        if self.inner.options.hosts.is_none() {
            let hosts = hosts
                .with_endpoints(&self.inner.options.endpoints)
                .with_endpoints(&self.own_servers)
                .with_endpoints(&self.known_servers().given());
            self.http = self.http.restrict_hosts(hosts);
        }
        self
    }

    /// Fails if the client is read-only. Each write does this by itself.
    ///
    /// # Errors
    /// [`ClientError::ReadOnly`].
    pub fn check_writable(&self) -> Result<()> {
        if self.read_only {
            Err(ClientError::ReadOnly)
        } else {
            Ok(())
        }
    }

    /// URLs of the configured endpoints and of those that discovery has verified, the likely leader first.
    pub fn endpoints(&self) -> Vec<String> {
        self.inner.endpoints.all().iter().map(Endpoint::url).collect()
    }

    /// Position in the configured endpoint list.
    pub fn endpoint_index(&self, endpoint: &str) -> Option<usize> {
        let endpoint = Endpoint::parse(endpoint).ok()?;
        self.inner
            .options
            .endpoints
            .iter()
            .position(|configured| *configured == endpoint)
    }

    /// A read-only client for quick status checks. It ignores this client's deadline, and limits each operation to
    /// `timeout`.
    pub fn probe(&self, timeout: Duration) -> Self {
        let options = ClientOptions {
            timeout,
            connect_timeout: timeout,
            ..self.inner.options.clone()
        };
        Self {
            read_only: true,
            timeout: None,
            ..self.with_options(
                options,
                self.inner.endpoints.fork().into(),
                self.control().independent(),
            )
        }
    }

    /// The same client with another `RunControl`. It shares the connections.
    #[must_use]
    pub fn with_control(&self, control: RunControl) -> Self {
        self.with_options(self.inner.options.clone(), self.inner.endpoints.fork().into(), control)
    }

    /// As [`Self::with_control`], but the two clients also share the likely leader.
    #[must_use]
    pub fn lend_to(&self, control: RunControl) -> Self {
        self.with_options(self.inner.options.clone(), Arc::clone(&self.inner.endpoints), control)
    }

    /// A client of the same cluster at other endpoints, such as the agents that a coordinator has named.
    ///
    /// # Errors
    /// [`ClientError::NoEndpoints`].
    pub fn with_agents(&self, agents: Vec<Endpoint>) -> Result<Self> {
        if agents.is_empty() {
            return Err(ClientError::NoEndpoints);
        }
        let options = ClientOptions {
            endpoints: agents.clone(),
            ..self.inner.options.clone()
        };
        Ok(self.with_options(options, Endpoints::new(agents).into(), self.control().clone()))
    }

    /// Creates a client that uses the same connections as this one.
    fn with_options(&self, options: ClientOptions, endpoints: Arc<Endpoints>, control: RunControl) -> Self {
        Self {
            inner: Arc::new(ClientInner {
                options,
                endpoints,
                fence: Mutex::default(),
                control,
                owner: self.inner.owner,
            }),
            ..self.clone()
        }
    }

    /// Limits each operation, retries included.
    pub fn with_timeout(mut self, timeout: Duration) -> Self {
        self.timeout = Some(timeout);
        self
    }

    /// Limit of one operation, retries included.
    pub fn timeout(&self) -> Duration {
        self.timeout.unwrap_or(self.inner.options.timeout)
    }

    fn budget(&self) -> RetryBudget<'_> {
        self.budget_for(self.timeout())
    }

    fn budget_for(&self, timeout: Duration) -> RetryBudget<'_> {
        RetryBudget::new(self.runtime(), timeout)
    }

    fn runtime(&self) -> Runtime<'_> {
        match self.transport.as_deref() {
            Some(transport) => Runtime::Async(transport),
            None => Runtime::Blocking(self.control()),
        }
    }

    /// The HTTP client, with its connections and TLS settings.
    pub fn http(&self) -> &HttpClient {
        &self.http
    }

    /// The credentials that are sent with each request.
    pub fn auth(&self) -> &ClientAuth {
        &self.inner.options.access.auth
    }

    /// The options with which the client was created.
    pub fn options(&self) -> &ClientOptions {
        &self.inner.options
    }

    /// The addresses and ids of the servers of its cluster.
    pub fn known_servers(&self) -> &KnownServers {
        &self.inner.options.access.known
    }

    /// The `RunControl` that can stop all calls of this client.
    pub fn control(&self) -> &RunControl {
        &self.inner.control
    }
}
