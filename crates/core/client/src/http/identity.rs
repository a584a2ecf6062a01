//! Decides whether the server at an address is the one that a request is meant for.
//!
//! A cluster lists the addresses that its servers use among themselves. Behind a tunnel, or after a restart, another
//! cluster may listen there. So on each connection to such a *learnt* address, the first request asks the server for
//! its id. The addresses that the user has *given* are trusted, except that an agency client stays with the agency that
//! it first reached. The addresses in a topology file are both: they may be used like given ones, but the file may be
//! stale. [`HttpClient`](super::HttpClient) requests the id, and [`KnownServers`] checks the response.
//!
//! An agency is recognized by its *pool*, the list of members that each agent reports. Members can be replaced, so two
//! pools count as the same agency if they share at least one id.
//!
//! A copy of an agency's tree lists the servers of the original, with their true ids. So a server at a learnt address
//! also has to name one of the pool's agents as its own.

use std::collections::{HashMap, HashSet};
use std::sync::{Arc, Mutex};

use agencysh_os::lock;
use serde::{Deserialize, Serialize};

use super::record::decode;
use super::{Auth, Endpoint, HttpError, Request, Response, Result, TlsOptions};
use crate::agent_config::{Agent, CONFIG_PATH, MAX_AGENTS, has_complete_pool, own_id, parse_agents};
use crate::temporary::is_temporary_status;
use crate::{ClientAuth, ClusterMembers, Membership, ServerIdentity, membership};

const STATUS_PATH: &str = "/_admin/status";

/// Limits the memory that a server can use up by naming ever new addresses.
const MAX_LEARNT_ADDRESSES: usize = 10_000;

/// Maximum length of a server's id in an error message.
const MAX_QUOTED_ID_CHARS: usize = 80;

/// The server that a request is meant for.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize, derive_more::Display)]
pub enum Identity {
    /// Any member of the agency that [`KnownServers`] has.
    #[display("a member of this agency")]
    AnyAgent,
    /// The agent with this id.
    Agent(String),
    /// The DB-server or coordinator with one of these ids. A new server may have the address of one that has failed.
    #[display("{}", _0.join(" or "))]
    Server(Vec<String>),
    /// Any server that does not show other agents than these. A load balancer has several behind one address.
    #[display("a server of this cluster")]
    WithAgents {
        /// The agents of the cluster.
        agents: Vec<Endpoint>,
        /// The start of the request's path, such as `/_db/shop`. A user may have no other database.
        database_prefix: String,
    },
}

/// An endpoint, and the server that is expected there.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Recipient {
    /// The endpoint, with its prefix.
    pub endpoint: Endpoint,
    /// The expected server.
    pub identity: Identity,
}

impl Recipient {
    /// The URL at which the server shows its id.
    pub(super) fn identity_url(&self) -> String {
        match &self.identity {
            Identity::AnyAgent | Identity::Agent(_) => self.endpoint.url() + CONFIG_PATH,
            Identity::Server(_) => self.endpoint.url() + STATUS_PATH,
            Identity::WithAgents { database_prefix, .. } => self.endpoint.url() + database_prefix + STATUS_PATH,
        }
    }

    /// Returns whether a request is itself the one that asks for the id.
    pub(super) fn is_identity_request(&self, request: &Request) -> bool {
        request.method == "GET" && request.url == self.identity_url()
    }
}

/// A server's response to the request for its id.
#[derive(Debug, Clone)]
pub(super) struct ShownIdentity {
    /// Behind a reverse proxy, one connection may lead to several servers, which the prefix in this URL tells apart.
    identity_url: String,
    status: u16,
    id: Option<String>,
    /// The members of its agency, if it is an agent that knows them all.
    pool: Vec<Agent>,
    /// Whether it is an agent that has not joined an agency, for example because it has lost its data.
    has_incomplete_pool: bool,
    /// What a DB-server or coordinator says of itself and its agents.
    server: ServerIdentity,
}

impl ShownIdentity {
    /// Extracts id and pool from a response. They stay empty if it is an error or cannot be decoded.
    pub(super) fn new(recipient: &Recipient, answer: &Response) -> Self {
        let mut shown = Self {
            identity_url: recipient.identity_url(),
            status: answer.status,
            id: None,
            pool: Vec::new(),
            has_incomplete_pool: false,
            server: ServerIdentity::at(recipient.endpoint.clone()),
        };
        if answer.status != 200 {
            return shown;
        }

        let body = decode(&answer.body).unwrap_or_default();
        if let Identity::Server(_) | Identity::WithAgents { .. } = recipient.identity {
            shown.server = ServerIdentity::of_status(recipient.endpoint.clone(), &body);
            shown.id = shown.server.id().map(str::to_owned);
            return shown;
        }

        shown.id = own_id(&body).map(str::to_owned);
        shown.has_incomplete_pool = !has_complete_pool(&body);
        let pool = parse_agents(&body);
        let is_in_own_pool = shown
            .id
            .as_ref()
            .is_none_or(|id| pool.iter().any(|member| member.id == *id));
        if is_in_own_pool && !shown.has_incomplete_pool && pool.len() <= MAX_AGENTS {
            shown.pool = pool;
        }
        shown
    }

    /// Returns whether the server would give the same answer for as long as the connection lasts.
    pub(super) fn is_lasting(&self) -> bool {
        !self.has_incomplete_pool && !is_temporary_status(self.status)
    }
}

/// The known servers of one cluster. Clones share it, so all clients of a target learn from each other.
#[derive(Debug, Clone, Default, Serialize, Deserialize)]
pub struct KnownServers(Arc<Mutex<Knowledge>>);

impl KnownServers {
    /// Returns a copy that learns on its own.
    #[must_use]
    pub fn fork(&self) -> Self {
        Self(Arc::new(Mutex::new(lock(&self.0).clone())))
    }

    /// Records endpoints that the user has given. One that has been learnt stays so, even if a script passes it on.
    pub(crate) fn add_given(&self, endpoints: &[Endpoint]) {
        let mut known = lock(&self.0);
        for endpoint in endpoints {
            if !known.learnt.contains_key(endpoint) {
                known.given.insert(endpoint.clone());
            }
        }
    }

    /// Records an agent that a file lists with its id. Only its agency will be accepted.
    pub fn expect_agent(&self, id: &str, address: &Endpoint) {
        let mut known = lock(&self.0);
        known.expect(address, Identity::AnyAgent);
        known.pool.push(Agent {
            id: id.to_owned(),
            endpoint: address.url(),
            is_leader: false,
        });
    }

    /// Records a DB-server or coordinator that a file lists with its id.
    pub fn expect_server(&self, id: &str, address: &Endpoint) {
        lock(&self.0).expect(address, Identity::Server(vec![id.to_owned()]));
    }

    /// Sets the credentials for requesting a server's id if a request's own do not suffice. The first call wins.
    pub(crate) fn set_credentials(&self, auth: &ClientAuth, tls: &TlsOptions) {
        lock(&self.0)
            .credentials
            .get_or_insert_with(|| (auth.clone(), tls.clone()));
    }

    /// Records an address that the cluster has named for a DB-server or coordinator. Ignores an invalid one.
    pub fn learn_server(&self, id: &str, address: &str) {
        let Ok(address) = Endpoint::parse(address) else { return };
        let mut known = lock(&self.0);
        match known.learnt.get_mut(&address) {
            Some(Identity::Server(ids)) if ids.iter().any(|known| known == id) => {}
            Some(Identity::Server(ids)) => ids.push(id.to_owned()),
            _ => known.learn(&address, Identity::Server(vec![id.to_owned()])),
        }
    }

    /// Records the members of the agency, unless they belong to another agency than the known one.
    pub fn learn_pool(&self, members: &[Agent]) {
        let mut known = lock(&self.0);
        if !known.pool.is_empty() && !known.shares_an_id(members) {
            return;
        }

        // Each list replaces the last, so that all agents can be replaced one after another.
        known.pool = members.to_vec();
        for member in members {
            if let Ok(address) = Endpoint::parse(&member.endpoint) {
                known.learn(&address, Identity::AnyAgent);
            }
        }
    }

    /// Records that a coordinator has sent the tree of the cluster `id`. Returns whether that is still the same
    /// cluster.
    pub(crate) fn accept_coordinator(&self, endpoint: &Endpoint, id: &str) -> bool {
        let mut known = lock(&self.0);
        if known.agent_endpoints.contains(endpoint) {
            return false;
        }
        known.coordinator_endpoints.insert(endpoint.clone());
        known.cluster_id.get_or_insert_with(|| id.to_owned()) == id
    }

    /// Forgets all that the cluster has said, so that the given endpoints may lead to another agency. Returns false and
    /// keeps everything if a file has named the servers to expect.
    pub(crate) fn forget_agency(&self) -> bool {
        let mut known = lock(&self.0);
        if known.given.iter().any(|endpoint| known.learnt.contains_key(endpoint)) {
            return false;
        }

        *known = Knowledge {
            given: std::mem::take(&mut known.given),
            credentials: known.credentials.take(),
            ..Knowledge::default()
        };
        true
    }

    /// Returns whether the user has given this endpoint.
    pub fn is_given(&self, endpoint: &Endpoint) -> bool {
        lock(&self.0).given.contains(endpoint)
    }

    /// Returns whether a file lists this endpoint with the id of its server.
    pub(super) fn is_listed_in_file(&self, endpoint: &Endpoint) -> bool {
        let known = lock(&self.0);
        known.given.contains(endpoint) && known.learnt.contains_key(endpoint)
    }

    /// The endpoints that the user has given.
    pub fn given(&self) -> Vec<Endpoint> {
        lock(&self.0).given.iter().cloned().collect()
    }

    /// The addresses that the cluster has named.
    pub fn learnt(&self) -> Vec<Endpoint> {
        lock(&self.0).learnt.keys().cloned().collect()
    }

    /// Returns whether a URL begins with the path prefix of a given endpoint, but may lead out of it.
    pub(super) fn leaves_prefix(&self, url: &str) -> bool {
        let known = lock(&self.0);
        let begins_below = known.given.iter().any(|endpoint| {
            let has_prefix = matches!(endpoint, Endpoint::Tcp { prefix, .. } if !prefix.is_empty());
            has_prefix && url.starts_with(&(endpoint.url() + "/"))
        });
        begins_below && !known.given.iter().any(|endpoint| endpoint.serves(url))
    }

    /// Returns whether a given or learnt address has the same host as `endpoint`.
    pub(crate) fn has_host_of(&self, endpoint: &Endpoint) -> bool {
        let known = lock(&self.0);
        let mut addresses = known.given.iter().chain(known.learnt.keys());
        addresses.any(|address| address.has_same_host(endpoint))
    }

    /// The server that has to be at an address, if that is a learnt one.
    pub fn recipient_at(&self, address: &Endpoint) -> Option<Recipient> {
        let identity = lock(&self.0).learnt.get(address)?.clone();
        Some(Recipient {
            endpoint: address.clone(),
            identity,
        })
    }

    /// The members of the agency; none until it has been reached.
    pub(crate) fn pool(&self) -> Vec<Agent> {
        lock(&self.0).pool.clone()
    }

    pub(crate) fn has_pool(&self) -> bool {
        !lock(&self.0).pool.is_empty()
    }

    /// The target's credentials, unless a client with the settings `tls` would trust a server that the target does not.
    pub(super) fn credentials(&self, endpoint: &Endpoint, tls: &TlsOptions) -> Option<Auth> {
        let known = lock(&self.0);
        let (auth, required) = known.credentials.as_ref()?;

        // With TLS, the certificate must be checked as the target would check it. Without TLS, the user must have given
        // this very endpoint, or none with TLS.
        let is_protected = if endpoint.is_tls() {
            required.insecure || (!tls.accepts_any_at(endpoint) && tls.ca_file == required.ca_file)
        } else {
            known.given.contains(endpoint) || !known.given.iter().any(Endpoint::is_tls)
        };
        if is_protected { auth.header().ok()? } else { None }
    }

    /// Returns whether a server that has shown this identity may get the request.
    pub(super) fn admits(&self, recipient: &Recipient, shown: &ShownIdentity, request: &Request) -> bool {
        if shown.identity_url != recipient.identity_url() {
            return false;
        }
        match &recipient.identity {
            Identity::Agent(id) => shown.id.as_ref() == Some(id),
            Identity::Server(ids) => {
                shown.id.as_ref().is_some_and(|id| ids.contains(id)) && !self.has_other_agency(recipient, shown)
            }
            Identity::WithAgents { agents, .. } => {
                membership(&shown.server, &ClusterMembers::with_agents_at(agents.clone())) != Membership::Foreign
            }
            Identity::AnyAgent => self.admits_as_agent(recipient, shown, request),
        }
    }

    /// Returns whether a server that the agency has listed works with none of its agents. A server adopts the
    /// addresses of the pool as soon as it has reached its agency, under whatever name.
    fn has_other_agency(&self, recipient: &Recipient, shown: &ShownIdentity) -> bool {
        let known = lock(&self.0);
        let agents = known.pool.iter().flat_map(|agent| Endpoint::parse(&agent.endpoint));
        !known.given.contains(&recipient.endpoint)
            && membership(&shown.server, &ClusterMembers::with_agents_at(agents)) == Membership::Foreign
    }

    /// Returns whether a server may get a request that is meant for any member of the agency.
    fn admits_as_agent(&self, recipient: &Recipient, shown: &ShownIdentity, request: &Request) -> bool {
        let known = lock(&self.0);
        let is_member = known.pool.iter().any(|member| shown.id.as_ref() == Some(&member.id));
        // Without a pool, there is no id to expect. A reverse proxy may withhold it, for example.
        if is_member || known.shares_an_id(&shown.pool) || known.pool.is_empty() {
            return true;
        }
        // A stranger is refused at a learnt address, and a member of another agency at any address.
        if !known.given.contains(&recipient.endpoint) || !shown.pool.is_empty() {
            return false;
        }

        // This given server belongs to no agency that we can see. An agent that has lost its data may still be
        // inspected. A coordinator may get requests other than the agency's, unless a file lists an agent there.
        if shown.has_incomplete_pool {
            request.method == "GET"
        } else {
            !request.url.contains("/_api/agency/") && !known.learnt.contains_key(&recipient.endpoint)
        }
    }

    /// Learns from a new answer, and fails unless the server may get the request.
    pub(super) fn verify_identity(
        &self,
        recipient: &Recipient,
        shown: &ShownIdentity,
        answer: &Response,
        request: &Request,
    ) -> Result<()> {
        let endpoint = recipient.endpoint.url();
        if recipient.identity == Identity::AnyAgent && !shown.pool.is_empty() {
            if self.is_given(&recipient.endpoint) && !lock(&self.0).accept_agent(&recipient.endpoint, &shown.pool) {
                return Err(HttpError::OtherAgency { endpoint });
            }
            self.learn_pool(&shown.pool);
        }
        if self.admits(recipient, shown, request) {
            return Ok(());
        }

        if let Identity::WithAgents { .. } = recipient.identity {
            return Err(HttpError::OtherAgency { endpoint });
        }

        // A caller that requests the id itself may see any response that cannot be mistaken for the expected server's.
        if recipient.is_identity_request(request) && (shown.status != 200 || shown.has_incomplete_pool) {
            return Ok(());
        }

        let expected = recipient.identity.to_string();
        Err(match &shown.id {
            Some(id) => HttpError::WrongServer {
                endpoint,
                expected,
                found: crate::truncated(id, MAX_QUOTED_ID_CHARS),
                has_other_agency: matches!(&recipient.identity, Identity::Server(ids) if ids.contains(id)),
            },
            None => HttpError::Unidentified {
                endpoint,
                expected,
                answer: Box::new(answer.clone()),
            },
        })
    }
}

/// The state that the clones of a `KnownServers` share.
#[derive(Debug, Clone, Default, Serialize, Deserialize)]
struct Knowledge {
    given: HashSet<Endpoint>,
    learnt: HashMap<Endpoint, Identity>,
    /// The members of the agency, as they were last listed. Empty until it has been reached.
    pool: Vec<Agent>,
    /// The id of the cluster, once its tree has been read through a coordinator.
    cluster_id: Option<String>,
    /// The given endpoints at which an agent has responded, and those at which a coordinator has. Pool and cluster id
    /// cannot be compared with each other, so an endpoint that changes from one to the other counts as another agency.
    agent_endpoints: HashSet<Endpoint>,
    coordinator_endpoints: HashSet<Endpoint>,
    /// The credentials of the target, and the trust settings with which they may be sent.
    #[serde(skip)]
    credentials: Option<(ClientAuth, TlsOptions)>,
}

impl Knowledge {
    /// Records that an agent has responded at a given endpoint. Returns whether that is still the same agency.
    fn accept_agent(&mut self, endpoint: &Endpoint, pool: &[Agent]) -> bool {
        let is_first = self.pool.is_empty() && !self.coordinator_endpoints.contains(endpoint);
        if !is_first && !self.shares_an_id(pool) {
            return false;
        }
        self.agent_endpoints.insert(endpoint.clone());
        true
    }

    fn expect(&mut self, address: &Endpoint, identity: Identity) {
        self.given.insert(address.clone());
        self.learnt.insert(address.clone(), identity);
    }

    /// Records which server is expected at an address. Given addresses are trusted, and so are never recorded.
    fn learn(&mut self, address: &Endpoint, identity: Identity) {
        if !self.given.contains(address) && self.learnt.len() < MAX_LEARNT_ADDRESSES {
            self.learnt.insert(address.clone(), identity);
        }
    }

    fn shares_an_id(&self, members: &[Agent]) -> bool {
        members
            .iter()
            .any(|member| self.pool.iter().any(|known| known.id == member.id))
    }
}
