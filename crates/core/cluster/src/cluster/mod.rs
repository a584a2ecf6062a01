//! The handle of a cluster.
//!
//! `Cluster` does the work that is the same for all backends. It resolves the various names of a server to the one that
//! the `Backend` knows, checks that an action or fault is possible before passing it on, and provides clients with the
//! right credentials. The ways to create a cluster, to probe its servers and to dump it are in other modules.

use std::collections::{BTreeMap, BTreeSet};
use std::sync::atomic::{AtomicI64, Ordering};
use std::sync::{Arc, Mutex, MutexGuard, Weak};
use std::time::{Duration, SystemTime};

use agencysh_client::http::{AllowedHosts, Endpoint, HttpClient, Request, RequestOutcome, Response};
use agencysh_client::{AgencyClient, ClientOptions};
use agencysh_control::{RunControl, RunGuard, RunLock};
use agencysh_model::{Role as MemberRole, Tree, copy, is_host_or_pod, paths};
use agencysh_os::{OwnerProcess, POLL_INTERVAL, lock};
use serde_json::Value;

use crate::backend::no_faults;
use crate::expectations::Expectations;
use crate::{Action, Backend, BackendKind, ClusterError, Crash, Fault, Result, Role, Server, State};

/// Number of the newest cluster in this process. Names of dumps contain it, so that they are unique.
static LAST_NUMBER: AtomicI64 = AtomicI64::new(0);

/// Time between the request to stop and SIGKILL in [`Cluster::shutdown`].
const SHUTDOWN_TIMEOUT: Duration = Duration::from_secs(10);

/// Timeout of a read from the agency whose result is not essential.
const LOOKUP_TIMEOUT: Duration = Duration::from_secs(2);

/// A cluster that is simulated, runs in this process or in child processes, or was started elsewhere. Clones refer to
/// the same cluster, and servers that it has started stop when the last clone is dropped.
///
/// A server is given by any of its names, see [`Cluster::find`]. [`Cluster::control`] limits all waits. A cluster
/// belongs to the process that created it: in a forked child every method that returns a `Result` fails with
/// [`ClusterError::Forked`], and dropping the cluster has no effect.
///
/// ```
/// # use agencysh_cluster::LaunchOptions;
/// let options = LaunchOptions::simulated(3, 0, 0).with_seed(42);
/// let cluster = agencysh_in_process::launch(options, Default::default())?;
/// let agency = cluster.agency()?;
/// agency.set("Plan/Version", 1.into())?;
///
/// cluster.kill(&agency.leader()?.id)?;
/// assert_eq!(agency.get("Plan/Version")?, Some(1.into()));
/// # Ok::<(), Box<dyn std::error::Error>>(())
/// ```
#[derive(Clone, derive_more::Debug)]
#[debug("Cluster({number}, {})", backend.kind())]
pub struct Cluster {
    backend: Arc<dyn Backend>,
    ownership: Weak<Ownership>,
    /// Set if this handle keeps the servers running.
    share: Option<Arc<Ownership>>,
    number: i64,
    owner: Arc<Owner>,
    control: RunControl,
    /// Timeout of one operation on the agency; defaults to the client's timeout.
    operation_timeout: Option<Duration>,
    /// Servers that the agency client may connect to besides those of the cluster; `None` means all.
    hosts: Option<Arc<AllowedHosts>>,
    /// See [`Self::with_read_only`].
    is_read_only: bool,
    /// Created on first use.
    agency: Arc<Mutex<Option<AgencyClient>>>,
    /// The short names that have been read so far, by server id. They outlast the removal of a server.
    short_names: Arc<Mutex<BTreeMap<String, String>>>,
    expectations: Arc<Mutex<Expectations>>,
    /// Held during each change of its servers.
    turn: Arc<RunLock>,
}

/// Stops the servers when the last handle that owns them is gone.
///
/// Counting the references to the backend would not do: scripts have handles too, and a closure that refers to itself
/// is never dropped.
struct Ownership {
    backend: Weak<dyn Backend>,
    process: OwnerProcess,
}

impl Drop for Ownership {
    fn drop(&mut self) {
        if self.process.is_current()
            && let Some(backend) = self.backend.upgrade()
        {
            backend.close();
        }
    }
}

/// The process that has created a cluster. All handles share it, since each question about it is a system call.
struct Owner {
    process: OwnerProcess,
    backend: Arc<dyn Backend>,
}

impl Drop for Owner {
    fn drop(&mut self) {
        if !self.process.is_current() {
            // The servers belong to the parent process, so a reference is leaked to keep them from being stopped.
            std::mem::forget(Arc::clone(&self.backend));
        }
    }
}

/// Handles are equal if they refer to the same cluster.
impl PartialEq for Cluster {
    fn eq(&self, other: &Self) -> bool {
        Arc::ptr_eq(&self.backend, &other.backend)
    }
}

impl Cluster {
    /// A cluster with the next number, whose servers `backend` runs.
    pub fn new(backend: Arc<dyn Backend>, control: RunControl) -> Self {
        Self::numbered(backend, control, LAST_NUMBER.fetch_add(1, Ordering::Relaxed) + 1)
    }

    pub(crate) fn numbered(backend: Arc<dyn Backend>, control: RunControl, number: i64) -> Self {
        let ownership = Arc::new(Ownership {
            backend: Arc::downgrade(&backend),
            process: OwnerProcess::default(),
        });
        let owner = Arc::new(Owner {
            process: OwnerProcess::default(),
            backend: Arc::clone(&backend),
        });
        Self {
            backend,
            ownership: Arc::downgrade(&ownership),
            share: Some(ownership),
            number,
            owner,
            control,
            operation_timeout: None,
            hosts: None,
            is_read_only: false,
            agency: Arc::default(),
            short_names: Arc::default(),
            expectations: Arc::default(),
            turn: Arc::default(),
        }
    }

    /// A handle that does not keep the servers running, for scripts.
    #[must_use]
    pub fn borrowed(&self) -> Self {
        let mut handle = self.clone();
        handle.share = None;
        handle
    }

    /// A handle that keeps the servers running, even if this one is [borrowed](Self::borrowed).
    #[must_use]
    pub fn owning(&self) -> Self {
        let mut handle = self.clone();
        handle.share = self.ownership.upgrade();
        handle
    }

    /// The same cluster with another `RunControl`, which must have the same environment as [`Self::control`]. The new
    /// handle has its own agency client.
    #[must_use]
    pub fn with_control(&self, control: RunControl) -> Self {
        let mut handle = self.clone();
        handle.control = control;
        handle.agency = Arc::default();
        handle
    }

    /// Lets its agency client connect only to its own servers and to `hosts`; `None` means all.
    #[must_use]
    pub fn restrict_hosts(mut self, hosts: Option<Arc<AllowedHosts>>) -> Self {
        self.hosts = hosts;
        // The client is created again, with the new setting.
        self.agency = Arc::default();
        self
    }

    /// Sets whether this handle is read-only. It then sends only requests that change nothing, and so do its agency
    /// client and the handles that are made from it. It also refuses all actions on attached servers. Those that this
    /// process has started can still be stopped and restarted.
    #[must_use]
    pub fn with_read_only(mut self, is_read_only: bool) -> Self {
        self.is_read_only = is_read_only;
        self.agency = Arc::default();
        self
    }

    /// Fails if the handle is read-only. `action` completes "cannot …".
    ///
    /// # Errors
    /// [`ClusterError::ReadOnly`].
    pub fn check_writable(&self, action: &str) -> Result<()> {
        if self.is_read_only {
            return Err(ClusterError::ReadOnly(action.to_owned()));
        }
        Ok(())
    }

    /// Returns whether this handle may disturb the processes of the servers.
    pub(crate) fn may_control(&self) -> bool {
        !self.is_read_only || self.backend.kind() != BackendKind::Attached
    }

    /// Fails if this handle must not disturb the processes of the servers. `action` is a verb, such as "stop".
    ///
    /// # Errors
    /// [`ClusterError::ReadOnly`].
    pub fn check_control(&self, action: &str) -> Result<()> {
        if !self.may_control() {
            return Err(ClusterError::ReadOnly(format!(
                "{action} servers that it has not started"
            )));
        }
        Ok(())
    }

    /// Limits each operation of its agency client, retries included; `None` is the client's default.
    #[must_use]
    pub fn with_operation_timeout(mut self, timeout: Option<Duration>) -> Self {
        self.operation_timeout = timeout;
        self.agency = Arc::default();
        self
    }

    /// Controls all waits of this handle and its clients. [`RunControl::sleep`] lets the time of a simulation pass.
    pub fn control(&self) -> &RunControl {
        &self.control
    }

    /// Number among the clusters of this process, from 1.
    pub fn number(&self) -> i64 {
        self.number
    }

    /// Returns the backend that runs the servers, so that callers can query its kind and capabilities.
    pub fn backend(&self) -> &dyn Backend {
        &*self.backend
    }

    /// What is expected of the servers. No request may be sent while this is held.
    pub(crate) fn expectations(&self) -> MutexGuard<'_, Expectations> {
        lock(&self.expectations)
    }

    /// The seed of a simulated cluster.
    pub fn seed(&self) -> Option<u64> {
        if self.backend.kind() != BackendKind::Simulated {
            return None;
        }
        Some(self.control.environment().simulation()?.seed())
    }

    /// Fails in a forked child.
    ///
    /// # Errors
    /// [`ClusterError::Forked`].
    pub fn check_owner(&self) -> Result<()> {
        Ok(self.owner.process.check()?)
    }

    /// Client of its agency; always the same one.
    ///
    /// # Errors
    /// As [`Self::agent_urls`]. Also fails if a URL is invalid, or the credentials or TLS settings cannot be used.
    pub fn agency(&self) -> Result<AgencyClient> {
        self.check_owner()?;
        if self.backend.is_single() {
            return Err(ClusterError::Unsupported(
                "a single server has no agency: use a cluster",
            ));
        }
        self.client()
    }

    /// As [`Self::agency`], but also for a single server.
    fn client(&self) -> Result<AgencyClient> {
        let mut agency = lock(&self.agency);
        if let Some(client) = &*agency {
            return Ok(client.clone());
        }

        let given = match &self.hosts {
            Some(hosts) => self.backend.given_agency_within(hosts),
            None => self.backend.given_agency().cloned(),
        };
        let mut client = match given {
            Some(given) => {
                let timeout = self.operation_timeout.unwrap_or(given.timeout());
                given.lend_to(self.control.clone()).with_timeout(timeout)
            }
            None => self.new_agency_client()?,
        };
        let urls = self.backend.known_urls();
        client = client.with_own_servers(urls.iter().filter_map(|url| Endpoint::parse(url).ok()).collect());
        if let Some(hosts) = &self.hosts {
            client = client.restrict_hosts(hosts);
        }
        if self.is_read_only {
            client = client.read_only();
        }
        Ok(agency.insert(client).clone())
    }

    /// Creates a client for all agents.
    fn new_agency_client(&self) -> Result<AgencyClient> {
        let urls = self.agent_urls()?;
        let endpoints = urls.iter().map(|url| Endpoint::parse(url)).collect::<Result<_, _>>()?;
        let defaults = self.backend.client_options()?;
        let options = ClientOptions {
            endpoints,
            timeout: self.operation_timeout.unwrap_or(defaults.timeout),
            ..defaults
        };
        Ok(AgencyClient::new(options, self.control.clone())?)
    }

    /// The URLs of all agents, whatever their states.
    ///
    /// # Errors
    /// [`ClusterError::Forked`], the servers do not start, their owner does not respond, or the deadline passes.
    pub fn agent_urls(&self) -> Result<Vec<String>> {
        self.check_owner()?;
        self.backend.agent_urls(&self.control)
    }

    /// All servers: agents, DB-servers and coordinators, each in start order. For the states of attached servers, use
    /// [`Self::observed_servers`].
    ///
    /// # Errors
    /// [`ClusterError::Forked`], the servers do not start, their owner or agency does not respond, or the deadline
    /// passes. The cluster of a harness returns its last list while the agency is unusable because listed servers are
    /// down.
    pub fn servers(&self) -> Result<Vec<Server>> {
        self.check_owner()?;
        // A test that has taken the quorum away still needs the servers, to bring them back.
        if let Some(last) = self.backend.last_list()
            && self.is_agency_down(&last)?
        {
            return Ok(last);
        }
        match self.backend.given_agency() {
            Some(_) => self.backend.servers_through(&self.client()?),
            None => self.backend.servers(&self.control),
        }
    }

    /// The agents. Unlike [`Self::servers`], this needs no quorum.
    ///
    /// # Errors
    /// [`ClusterError::Forked`], the servers do not start, neither their owner nor any agent responds, or the deadline
    /// passes.
    pub fn agents(&self) -> Result<Vec<Server>> {
        let mut servers = match self.backend.given_agency() {
            Some(_) => self.backend.agents_through(&self.agency()?)?,
            None => self.servers()?,
        };
        servers.retain(|server| server.role == Role::Agent);
        Ok(servers)
    }

    /// The servers with one role, in start order.
    ///
    /// # Errors
    /// As [`Self::servers`].
    pub fn servers_with(&self, role: Role) -> Result<Vec<Server>> {
        self.check_owner()?;
        // A test needs the agents during an election too. If its harness has listed them all, they cannot change.
        if role == Role::Agent
            && let Some(mut agents) = self.backend.last_list()
        {
            agents.retain(|server| server.role == Role::Agent);
            if agents.iter().all(Server::is_of_harness) {
                return Ok(agents);
            }
        }
        Ok(self
            .servers()?
            .into_iter()
            .filter(|server| server.role == role)
            .collect())
    }

    /// The server that clients talk to: the first coordinator or the single server, or else the first agent.
    ///
    /// # Errors
    /// As [`Self::servers`]. Also fails if there are no servers.
    pub fn frontend(&self) -> Result<Server> {
        let mut servers = self.servers()?;
        if self.backend.given_agency().is_some() {
            let client = self.client()?;
            let is_usable = |address| client.may_use(&address) && client.http().check_host(&address).is_ok();
            servers.retain(|server| server.role == Role::Agent || Endpoint::parse(&server.url).is_ok_and(is_usable));
        }
        if let Some(index) = servers.iter().position(|server| server.role.is_frontend()) {
            return Ok(servers.swap_remove(index));
        }
        let first_agent = servers.into_iter().next();
        first_agent.ok_or(ClusterError::Unsupported("the cluster has no servers"))
    }

    /// Omits the servers that are down and were removed from the Plan. If the agency does not respond, it omits none.
    pub fn without_removed(&self, mut servers: Vec<Server>) -> Vec<Server> {
        let is_down = |server: &Server| {
            let expected = self.expectations().state_of(server);
            let was_taken_down = server.state == State::Unknown && expected.is_some_and(State::is_down);
            server.role != Role::Agent && (was_taken_down || !server.state.is_alive())
        };
        if servers.iter().any(is_down)
            && let Some(tree) = self.look_up(&[paths::PLAN_DB_SERVERS, paths::PLAN_COORDINATORS])
        {
            let planned = MemberRole::IN_CLUSTER
                .into_iter()
                .flat_map(|role| tree.planned_servers(role));
            let ids: Vec<&str> = planned.map(|server| server.id).collect();
            servers.retain(|server| !is_down(server) || server.id.as_deref().is_none_or(|id| ids.contains(&id)));
        }
        servers
    }

    /// Omits the servers that the tree names although they belong to another cluster: those of the dump from which the
    /// agency was started, and all members of an agency that is [standalone](AgencyClient::is_standalone). A test
    /// runner must neither watch nor clean up such servers.
    ///
    /// # Errors
    /// The agency has never said whether it has members.
    pub fn without_foreign(&self, mut servers: Vec<Server>) -> Result<Vec<Server>> {
        servers.retain(|server| !copy::is_moved(&server.url));

        let is_member = |server: &Server| matches!(server.role, Role::DbServer | Role::Coordinator);
        if servers.iter().any(is_member) && self.backend.has_foreign_members(&self.control)? {
            servers.retain(|server| !is_member(server));
        }
        Ok(servers)
    }

    /// The [labels](Server::label) of servers. Falls back to their names if the agency does not respond.
    pub fn labels(&self, servers: &[Server]) -> Vec<String> {
        // Skip the agency lookup for in-process servers. They register in start order, so their short names have the
        // same numbers as their names. The lookup would also advance simulated time.
        let has_members = servers.iter().any(|server| server.role != Role::Agent);
        let may_differ = has_members && !self.backend.kind().is_in_process();
        let tree = if may_differ {
            self.look_up(&[paths::SHORT_IDS])
        } else {
            None
        };

        servers
            .iter()
            .map(|server| match (&tree, &server.id) {
                (Some(tree), Some(id)) => server.label(tree.server(id).short_name()),
                _ => server.label(None),
            })
            .collect()
    }

    /// Reads paths that the caller can do without. Gives up after a short timeout, and returns `None` on any error.
    pub(crate) fn look_up(&self, paths: &[&str]) -> Option<Tree> {
        let agency = self.agency().ok()?.with_timeout(LOOKUP_TIMEOUT);
        agency.read_value(paths).ok().map(Tree::new)
    }

    /// Finds a server by its name (`dbserver1`), id (`PRMR-…`), short name (`DBServer0001`), URL or endpoint, or by a
    /// host or pod on which no other server runs. The case of names does not matter.
    ///
    /// # Errors
    /// [`ClusterError::UnknownServer`] if no server matches, and [`ClusterError::AmbiguousServer`] if several run on
    /// that host or pod. Also fails if the servers do not start, or the agency does not respond to the lookup of a
    /// short name.
    pub fn find(&self, name: &str) -> Result<Server> {
        self.check_owner()?;
        if let Some(server) = self.backend.cached_server(name) {
            return Ok(server);
        }

        let mut servers = self.servers()?;
        let mut position = servers.iter().position(|server| is_listed_name(server, name));

        // Short names are tried last, because they cost a request to the agency.
        if position.is_none() && is_short_name(name) && servers.iter().any(|server| server.role != Role::Agent) {
            let names = self.agency()?.get(paths::SHORT_IDS)?.unwrap_or_default();
            position = servers
                .iter()
                .position(|server| short_name(&names, server).is_some_and(|short| short.eq_ignore_ascii_case(name)));
        }

        if let Some(index) = position {
            return Ok(servers.swap_remove(index));
        }

        only_server_on(name, servers)
    }

    /// As [`Self::find`], for a caller that needs only the name, role and id. These do not change, so the owner of the
    /// servers is not asked again. All other properties of the result may be outdated.
    ///
    /// # Errors
    /// As [`Self::find`].
    pub fn identify(&self, name: &str) -> Result<Server> {
        let is_wanted = |server: &&Server| server.id.as_deref().is_some_and(|id| id == name || server.name == name);
        if let Some(report) = self.backend.last_report()
            && let Some(server) = report.iter().find(is_wanted)
        {
            self.check_owner()?;
            return Ok(server.clone());
        }
        self.find(name)
    }

    /// Returns whether `name` is one of the names by which [`Self::find`] finds a server.
    ///
    /// # Errors
    /// As [`Self::short_name`] for a short name, and as [`Self::servers`] for a host.
    pub fn is_name_of(&self, server: &Server, name: &str) -> Result<bool> {
        if is_listed_name(server, name) {
            return Ok(true);
        }
        if is_short_name(name) {
            // A short name of another role can be ruled out without a request to the agency.
            if !name.to_ascii_lowercase().starts_with(&server.role.to_string()) {
                return Ok(false);
            }
            let short_name = self.short_name(server)?;
            return Ok(short_name.is_some_and(|short| short.eq_ignore_ascii_case(name)));
        }

        // A host or pod identifies a server only if no other server runs there.
        if !runs_on(server, name) {
            return Ok(false);
        }
        let servers_on_host = self.servers()?.iter().filter(|other| runs_on(other, name)).count();
        Ok(servers_on_host == 1)
    }

    /// The short name of a server, such as `DBServer0001`; `None` unless it is a registered DB-server or coordinator.
    ///
    /// # Errors
    /// The agency does not respond. It is not asked for the name of a DB-server that has been read before.
    pub fn short_name(&self, server: &Server) -> Result<Option<String>> {
        if !matches!(server.role, Role::DbServer | Role::Coordinator) {
            return Ok(None);
        }
        let Some(id) = &server.id else {
            return Ok(None);
        };

        // A real coordinator takes a new short name at each start.
        if server.role == Role::Coordinator || !lock(&self.short_names).contains_key(id) {
            let names = self.agency()?.get(paths::SHORT_IDS)?.unwrap_or_default();
            let entries = names.as_object().into_iter().flatten();
            let names = entries.filter_map(|(id, entry)| Some((id.clone(), entry["ShortName"].as_str()?.to_owned())));
            lock(&self.short_names).extend(names);
        }
        Ok(lock(&self.short_names).get(id).cloned())
    }

    /// Waits until no other thread changes the servers. An action of a harness may call its cluster again.
    fn take_turn(&self) -> Result<Option<RunGuard<'_>>> {
        self.check_owner()?;
        if self.turn.is_held_by_this_thread() {
            return Ok(None);
        }
        loop {
            if let Some(turn) = self.turn.try_lock_for(POLL_INTERVAL) {
                return Ok(Some(turn));
            }
            self.control.check()?;
        }
    }

    /// Changes the state of a server, and waits until that is done. Changes from several threads take turns.
    ///
    /// # Errors
    /// There is no such server, it is in the wrong state, the backend cannot do this, the handle is
    /// [read-only](Self::with_read_only), or the server does not start again.
    pub fn act(&self, server: &str, action: &Action) -> Result<()> {
        self.check_control(action.name())?;
        let _turn = self.take_turn()?;
        let server = self.find(server)?;
        if *action == Action::PowerOff && !self.backend.capabilities().faults {
            return Err(no_faults());
        }
        self.backend.check_action(action)?;

        // A suspended server would not answer, and a restart is possible in any state.
        let brings_back = matches!(action, Action::Resume | Action::Restart(_));
        let state = if brings_back {
            server.state
        } else {
            self.observe(server.clone())?.state
        };
        action.check(&server.name, state)?;

        let _wait = self
            .control
            .begin_wait(format_args!("{} to {}", server.name, action.name()));
        self.act_watched(&server, action)
    }

    /// Suspends a server, as SIGSTOP does a process: it sends nothing, and requests wait.
    ///
    /// # Errors
    /// As [`Self::act`].
    pub fn suspend(&self, server: &str) -> Result<()> {
        self.act(server, &Action::Suspend)
    }

    /// Resumes a suspended server.
    ///
    /// # Errors
    /// As [`Self::act`].
    pub fn resume(&self, server: &str) -> Result<()> {
        self.act(server, &Action::Resume)
    }

    /// Kills a server with SIGKILL.
    ///
    /// # Errors
    /// As [`Self::act`].
    pub fn kill(&self, server: &str) -> Result<()> {
        self.act(server, &Action::KILL)
    }

    /// Kills a server, which loses the data that it has not synced to its disk.
    ///
    /// # Errors
    /// As [`Self::act`].
    pub fn power_off(&self, server: &str) -> Result<()> {
        self.act(server, &Action::PowerOff)
    }

    /// Stops a server gracefully.
    ///
    /// # Errors
    /// As [`Self::act`].
    pub fn stop(&self, server: &str) -> Result<()> {
        self.act(server, &Action::Stop)
    }

    /// Restarts a server with the same id, endpoint and data; a running server is stopped first.
    ///
    /// # Errors
    /// As [`Self::act`].
    pub fn restart(&self, server: &str) -> Result<()> {
        self.act(server, &Action::Restart(Vec::new()))
    }

    /// Injects a network fault. Partitions and cuts apply between servers, so this process still reaches all of them.
    ///
    /// ```
    /// # use agencysh_cluster::{Fault, LaunchOptions};
    /// let options = LaunchOptions::simulated(3, 0, 0).with_seed(42);
    /// let cluster = agencysh_in_process::launch(options, Default::default())?;
    /// let agency = cluster.agency()?;
    /// let isolated = agency.leader()?.id;
    ///
    /// cluster.inject(Fault::Partition(vec![vec![isolated.clone()]]))?;
    /// cluster.control().sleep(std::time::Duration::from_secs(5))?;
    /// assert_ne!(agency.leader()?.id, isolated);
    /// cluster.heal()?;
    /// # Ok::<(), Box<dyn std::error::Error>>(())
    /// ```
    ///
    /// # Errors
    /// Fails if the servers are not in this process, if a server is unknown or named twice, or if a probability is not
    /// between 0 and 1.
    pub fn inject(&self, mut fault: Fault) -> Result<()> {
        self.check_owner()?;
        if !self.backend.capabilities().faults {
            return if matches!(fault, Fault::Heal) {
                Ok(())
            } else {
                Err(no_faults())
            };
        }

        if let Fault::LoseResponses { probability, .. } = &fault
            && !(0.0..=1.0).contains(probability)
        {
            let message = format!("a probability must be between 0 and 1, not {probability}");
            return Err(ClusterError::InvalidArgument(message));
        }

        self.resolve_names(&mut fault)?;
        self.backend.inject(&fault, &self.control)
    }

    /// Replaces each name in a fault by the one that the backend knows. Fails if two refer to the same server.
    fn resolve_names(&self, fault: &mut Fault) -> Result<()> {
        let mut named = Vec::new();
        for server in crate::servers_in(fault) {
            *server = self.find(server)?.name;
            if named.contains(server) {
                return Err(ClusterError::InvalidArgument(format!("'{server}' is named twice")));
            }
            named.push(server.clone());
        }
        Ok(())
    }

    /// Separates groups of servers from each other and from the rest; short for [`Fault::Partition`].
    ///
    /// # Errors
    /// As [`Self::inject`].
    pub fn partition<G: AsRef<[S]>, S: AsRef<str>>(&self, groups: &[G]) -> Result<()> {
        let groups = groups
            .iter()
            .map(|group| group.as_ref().iter().map(|name| name.as_ref().to_owned()).collect())
            .collect();
        self.inject(Fault::Partition(groups))
    }

    /// Ends all network faults. Does nothing if the backend cannot have any.
    ///
    /// # Errors
    /// Can fail only for in-process servers: if they fail to start or have been shut down.
    pub fn heal(&self) -> Result<()> {
        self.inject(Fault::Heal)
    }

    /// Starts another DB-server and returns it once it is GOOD.
    ///
    /// # Errors
    /// It does not start, or the backend cannot do this.
    pub fn add_dbserver(&self) -> Result<Server> {
        let _turn = self.take_turn()?;
        let _wait = self.control.begin_wait("a DB-server to start");
        self.find(&self.backend.add_dbserver(&self.control)?)
    }

    /// Sends an HTTP request to a server, with the cluster's credentials; redirects are not followed.
    ///
    /// # Errors
    /// There is no such server, or no response.
    pub fn request(
        &self,
        server: &str,
        method: &str,
        path: &str,
        body: Option<&Value>,
        timeout: Duration,
    ) -> Result<Response> {
        let mut request = Request::new(method, path).timeout(timeout);
        if let Some(body) = body {
            request = request
                .header("content-type", "application/json")
                .body(body.to_string());
        }
        self.send(server, request)
    }

    /// As [`Self::request`], with any headers and body. The `url` of the request is a path on the server.
    ///
    /// # Errors
    /// There is no such server, or no response.
    pub fn send(&self, server: &str, request: Request) -> Result<Response> {
        self.send_to(&self.find(server)?, request)
    }

    /// Sends a request to a server that has been looked up already. Adds the cluster's credentials, unless the request
    /// has an `authorization` header.
    ///
    /// A discovered address may lead to another server from here, so the client is told which server to expect.
    pub(crate) fn send_to(&self, server: &Server, mut request: Request) -> Result<Response> {
        request.url = format!("/{}", request.url.trim_start_matches('/'));
        if !request.is_read_only() {
            self.check_writable(&format!("send {} {}", request.method, request.url))?;
        }

        let access = self.backend.access()?;
        request.url.insert_str(0, &server.url);
        if !request.has_header("authorization") {
            request.auth = access.auth.header()?;
        }

        let http = match self.backend.given_agency() {
            Some(agency) => {
                // A coordinator endpoint that the user has given may be a load balancer, so its id is not checked.
                // Neither is that of a harness's server, which may not show it to a user.
                if let Some(identity) = server.identity()
                    && !server.is_of_harness()
                    && let Ok(endpoint) = Endpoint::parse(&server.url)
                    && (server.role != Role::Coordinator || !access.known.is_given(&endpoint))
                {
                    request.recipient = agency.recipient(&endpoint, identity);
                }
                Ok(self.client()?.http().clone())
            }
            // The id is requested once on each connection, so that has to be kept.
            None if Endpoint::parse(&server.url).is_ok_and(|address| access.known.recipient_at(&address).is_some()) => {
                Ok(self.client()?.http().clone())
            }
            None => HttpClient::new(access.http_options()),
        };
        let after_stop = self.observe_request(&request);
        let response = http.and_then(|http| http.send(request, &self.control));
        if let Some(after_stop) = after_stop {
            after_stop(RequestOutcome::of(&response));
        }
        response.map_err(|source| ClusterError::Request {
            server: server.name.clone(),
            source,
        })
    }

    /// Heals the network, and returns whether another run can use the cluster. That requires all servers to be running.
    /// A simulated cluster is never reused, because a seed only determines a run from the start of the simulation.
    pub fn prepare_reuse(&self) -> bool {
        if !self.backend.is_started() || self.seed().is_some() {
            return false;
        }

        // A fault that remains would disturb the next run.
        if self.heal().is_err() {
            return false;
        }

        self.servers()
            .is_ok_and(|servers| servers.iter().all(|server| server.state == State::Running))
    }

    /// Servers that have crashed so far.
    ///
    /// # Errors
    /// [`ClusterError::Forked`] in a forked child. Also fails if the owning `cluster up` process does not respond.
    pub fn crashes(&self) -> Result<Vec<Crash>> {
        self.check_owner()?;
        self.backend.crashes(&self.control)
    }

    /// The unsupported features, such as `POST /_api/view`, that clients have requested from the servers since `start`.
    /// Also lists the options and failure points that are still set but have no effect.
    ///
    /// Sends no request. The result is empty for real ArangoDB servers, and for servers known only by their endpoints.
    pub fn unsupported_since(&self, start: SystemTime) -> BTreeSet<String> {
        let mut entries = BTreeSet::new();
        if !self.owner.process.is_current() {
            return entries;
        }

        for record in self.backend.unsupported() {
            entries.extend(record.asked_since(start));
            if !self.backend.is_shut_down() {
                entries.extend(record.active);
            }
        }
        entries
    }

    /// Fails if this handle must not shut the cluster down. Changes nothing.
    ///
    /// # Errors
    /// The servers belong to somebody else, who does not allow it, or the handle is read-only.
    pub fn check_shutdown_allowed(&self) -> Result<()> {
        self.check_control("shut down")?;
        self.backend.check_shutdown_allowed()
    }

    /// Stops all servers gracefully, even if other handles use the cluster; those still running after `timeout` are
    /// killed. Does nothing after the first call.
    ///
    /// # Errors
    /// [`ClusterError::Forked`] in a forked child. Also fails if this process is not allowed to stop the cluster, or if
    /// the `cluster up` process that owns it has exited or does not respond before the deadline.
    pub fn shutdown_within(&self, timeout: Duration) -> Result<()> {
        self.check_owner()?;
        self.check_shutdown_allowed()?;
        self.backend.shutdown(timeout, &self.control)?;

        // This closes the connections, which would otherwise stay open until the run ends.
        *lock(&self.agency) = None;
        Ok(())
    }

    /// Calls [`Self::shutdown_within`] with a timeout of ten seconds.
    ///
    /// # Errors
    /// As [`Self::shutdown_within`].
    pub fn shutdown(&self) -> Result<()> {
        self.shutdown_within(SHUTDOWN_TIMEOUT)
    }
}

/// Returns whether a name has the form of `DBServer0001` or `Coordinator0001`.
fn is_short_name(name: &str) -> bool {
    let name = name.to_ascii_lowercase();
    let number = name
        .strip_prefix("dbserver")
        .or_else(|| name.strip_prefix("coordinator"));
    number.is_some_and(|number| number.len() >= 4 && number.bytes().all(|byte| byte.is_ascii_digit()))
}

/// Returns whether `name` is the name, id, URL or endpoint of a server.
fn is_listed_name(server: &Server, name: &str) -> bool {
    server.name.eq_ignore_ascii_case(name)
        || server.id.as_deref() == Some(name)
        || Endpoint::parse(name).is_ok_and(|endpoint| endpoint.url() == server.url)
}

/// Returns the server on the host or pod `name`. Fails unless there is exactly one.
fn only_server_on(name: &str, servers: Vec<Server>) -> Result<Server> {
    let (mut on_host, others): (Vec<_>, Vec<_>) = servers.into_iter().partition(|server| runs_on(server, name));
    match on_host.len() {
        0 => Err(ClusterError::UnknownServer {
            name: name.to_owned(),
            known: others.into_iter().map(|server| server.name).collect(),
        }),
        1 => Ok(on_host.remove(0)),
        _ => Err(ClusterError::AmbiguousServer {
            name: name.to_owned(),
            servers: on_host.into_iter().map(|server| server.name).collect(),
        }),
    }
}

/// Returns whether a server runs on this host or Kubernetes pod. Without an id, only its host can match.
fn runs_on(server: &Server, host_or_pod: &str) -> bool {
    is_host_or_pod(host_or_pod, server.id.as_deref().unwrap_or_default(), &server.endpoint)
}

/// Looks a server up in the value of [`paths::SHORT_IDS`].
fn short_name<'a>(names: &'a Value, server: &Server) -> Option<&'a str> {
    names[server.id.as_deref()?]["ShortName"].as_str()
}
