//! The backends `simulated` and `embedded`: emulated servers inside this process. They differ in their environment
//! only.
//!
//! `InProcess` is the backend. On first use it starts the agents, then the *members* (DB-servers and coordinators), and
//! last the supervision. From then on, `Running` has a `Slot` for each server, which outlives its restarts.
//!
//! The servers are asynchronous, but a backend is called synchronously. So each change is handed to the
//! `EnvironmentDriver` as a task, and the caller blocks until it is done.

use std::collections::BTreeMap;
use std::sync::{Arc, Mutex, Once, Weak};
use std::time::Duration;

use agencysh_client::http::{Endpoint, LostResponse, to_url};
use agencysh_client::unsupported::UnsupportedRecord;
use agencysh_client::{AgencyClient, ClientOptions, Discovery};
use agencysh_cluster::{
    Action, Backend, BackendKind, Capabilities, ClusterError, Crash, Exit, FIRST_PSEUDO_PID, Fault, LaunchOptions,
    Role, Server, ServerAccess, State, agent_urls, member_problem,
};
use agencysh_control::{RunControl, Stop};
use agencysh_emulator::agent::{AgentConfig, HostLogs, Storage, new_agent_id};
use agencysh_emulator::environment::{Address, EmulatedDisk, Environment, EnvironmentDriver, Simulation};
use agencysh_emulator::in_process::{InProcessServer, ServerConfig, StartError};
use agencysh_emulator::web::UnsupportedRecorder;
use agencysh_emulator::{MemberConfig, MemberRole, MemberTiming};
use agencysh_logging::queue::LogQueue;
use agencysh_model::Candidacy;
use agencysh_model::bootstrap::{BOOTSTRAP_PATHS, is_bootstrapped, system_replication_factor};
use agencysh_os::lock;
use serde_json::{Map, Value};

use crate::Result;

/// Election timeouts: short, but long enough to prevent elections on a busy machine.
const MIN_PING: Duration = Duration::from_millis(400);
const MAX_PING: Duration = Duration::from_millis(1200);

/// Time for the first election, and for the servers to become GOOD.
const READY_TIMEOUT: Duration = Duration::from_secs(60);

const SIGKILL: i32 = 9;

const GRACEFUL_EXIT: Exit = Exit {
    code: Some(0),
    signal: None,
};
/// The exit of a Rust program that has panicked.
const PANIC_EXIT: Exit = Exit {
    code: Some(101),
    signal: None,
};
const SIGKILL_EXIT: Exit = Exit {
    code: None,
    signal: Some(SIGKILL),
};

/// Time for the agents to release their data directories at the end.
const STOP_TIMEOUT: Duration = Duration::from_secs(10);

/// Settings for in-process servers beyond those in [`LaunchOptions`]. They are mostly for testing the emulator.
#[derive(Clone, derive_more::Debug)]
pub struct EmulatorSettings {
    /// Heartbeat interval of DB-servers and coordinators.
    pub heartbeat: Duration,
    /// Their delays and timeouts.
    pub timing: MemberTiming,
    /// Time between two checks whether started servers are ready.
    pub ready_poll_interval: Duration,
    /// Changes the configuration of each agent.
    #[debug(skip)]
    pub configure_agent: Arc<dyn Fn(&mut AgentConfig) + Send + Sync>,
    /// Called before the servers are started.
    #[debug(skip)]
    pub on_start: Option<Arc<dyn Fn() + Send + Sync>>,
}

impl Default for EmulatorSettings {
    fn default() -> Self {
        Self {
            heartbeat: Duration::from_secs(1),
            timing: MemberTiming::default(),
            ready_poll_interval: Duration::from_millis(5),
            configure_agent: Arc::new(|_| {}),
            on_start: None,
        }
    }
}

/// The servers are started on first use, and only once.
enum ClusterPhase {
    New,
    Running(Arc<Running>),
    /// With the last status of the servers.
    Ended(Vec<Server>),
}

/// A server, and the data that is kept across its restarts.
#[derive(Clone)]
struct Slot {
    address: Address,
    config: ServerConfig,
    /// The most recently started instance.
    server: InProcessServer,
    /// A pseudo process id; each start gets a new one.
    pid: i64,
    /// Set when it has been killed.
    signal: Option<i32>,
    /// Set when an action of the cluster ends it.
    is_ended_by_action: bool,
}

impl Slot {
    /// The exit status and the reason, if the server has ended without being stopped or killed by the cluster.
    fn crash(&self) -> Option<(Exit, String)> {
        if let Some(message) = self.server.panic() {
            return Some((PANIC_EXIT, format!("panicked: {message}")));
        }
        if !self.server.has_killed_itself() {
            return None;
        }
        Some((SIGKILL_EXIT, "a client has requested the crash".to_owned()))
    }

    /// As [`Self::crash`], for a graceful end.
    fn shutdown(&self) -> Option<(Exit, String)> {
        if !self.server.has_ended() || self.is_ended_by_action {
            return None;
        }
        Some((GRACEFUL_EXIT, "a client has requested the shutdown".to_owned()))
    }

    /// The state of the server, and its exit status if it has ended.
    fn state(&self) -> (State, Option<Exit>) {
        if let Some((exit, _)) = self.crash() {
            return (State::Crashed, Some(exit));
        }
        if self.server.has_ended() {
            let exit = match self.signal {
                Some(signal) => Exit {
                    code: None,
                    signal: Some(signal),
                },
                None => GRACEFUL_EXIT,
            };
            return (State::Stopped, Some(exit));
        }
        if self.server.is_suspended() {
            return (State::Suspended, None);
        }
        (State::Running, None)
    }

    fn status(&self, (role, number): (Role, usize)) -> Server {
        let (state, exit) = self.state();
        let known = Server::new(format!("{role}{number}"), role, to_url(self.address.endpoint()));
        Server {
            id: Some(self.server.id().to_owned()),
            pid: Some(self.pid),
            state,
            exit,
            ..known
        }
    }
}

/// The servers; they end when this is dropped.
struct Running {
    driver: EnvironmentDriver,
    /// The servers by role and number, such as `(Role::Agent, 1)` for `agent1`.
    slots: Mutex<BTreeMap<(Role, usize), Slot>>,
    /// A `RunControl` without a deadline, which provides the environment for requests.
    unlimited: RunControl,
    /// Ensures that the supervision is started only once.
    supervision: Once,
    ready_poll_interval: Duration,
}

impl Running {
    fn servers(&self) -> Vec<Server> {
        lock(&self.slots).iter().map(|(key, slot)| slot.status(*key)).collect()
    }

    /// Returns the key and a copy of the slot of a server such as `agent1`, so that the caller holds no lock.
    fn slot(&self, name: &str) -> Result<((Role, usize), Slot)> {
        let slots = lock(&self.slots);
        let (key, slot) = slots
            .iter()
            .find(|((role, number), _)| format!("{role}{number}") == name)
            .ok_or_else(|| ClusterError::UnknownServer {
                name: name.to_owned(),
                known: Vec::new(),
            })?;
        Ok((*key, slot.clone()))
    }

    fn server(&self, name: &str) -> Result<InProcessServer> {
        let (_, slot) = self.slot(name)?;
        Ok(slot.server)
    }

    fn agents(&self) -> Vec<InProcessServer> {
        let slots = lock(&self.slots);
        slots
            .iter()
            .filter(|((role, _), _)| *role == Role::Agent)
            .map(|(_, slot)| slot.server.clone())
            .collect()
    }

    fn reserve_address(&self) -> Result<Address> {
        self.driver
            .environment()
            .reserve_address()
            .map_err(ClusterError::Resources)
    }

    /// Runs a task that may wait for other servers, and cancels it at the earliest deadline or timeout of `control`.
    fn run_until_deadline<T: Send + 'static>(
        &self,
        task: impl Future<Output = T> + Send + 'static,
        control: &RunControl,
    ) -> Result<T, Stop> {
        let limit = control.clamp(Duration::MAX);
        let limited = async move { tokio::time::timeout(limit, task).await };
        let result = self.driver.run(limited, control)?;
        result.map_err(|_| control.check().err().unwrap_or(Stop::Timeout))
    }

    /// Starts a server, which replaces an earlier one with its role and number.
    fn start(&self, key: (Role, usize), address: Address, config: ServerConfig, control: &RunControl) -> Result<()> {
        let environment = self.driver.environment().clone();
        let own_address = address.clone();
        let own_config = config.clone();

        // After an interrupt nobody would record the server, so its start is abandoned when this call returns. Nothing
        // is sent on this channel: dropping `_waiting` is the signal.
        let (_waiting, abandoned) = tokio::sync::oneshot::channel::<()>();
        let starting = async move {
            tokio::select! {
                biased;
                _ = abandoned => Err(StartError::Ended),
                started = InProcessServer::start(&environment, &own_address, own_config) => started,
            }
        };
        let started = self.run_until_deadline(starting, control)?;
        let server = started.map_err(|error| ClusterError::Start(error.into()))?;

        let mut slots = lock(&self.slots);
        let next_pid = slots.values().map(|slot| slot.pid + 1).max();
        let slot = Slot {
            address,
            config,
            server,
            pid: next_pid.unwrap_or(FIRST_PSEUDO_PID),
            signal: None,
            is_ended_by_action: false,
        };
        slots.insert(key, slot);
        Ok(())
    }

    /// Records that an action ends a server, and with which signal.
    fn record_end(&self, key: (Role, usize), action: &Action) {
        // No real signal is sent. It is only recorded, so that the exit status looks like that of a process.
        let signal = match action {
            Action::Kill(signal) => Some(*signal),
            Action::PowerOff => Some(SIGKILL),
            Action::Stop | Action::Restart(_) => None,
            Action::Suspend | Action::Resume => return,
        };

        if let Some(slot) = lock(&self.slots).get_mut(&key) {
            slot.signal = signal.or(slot.signal);
            slot.is_ended_by_action = true;
        }
    }

    /// Applies an action to the server `name`. If the wait for a graceful stop is cut short, the server is killed.
    fn apply_until_deadline(
        &self,
        name: &str,
        server: InProcessServer,
        action: &Action,
        control: &RunControl,
    ) -> Result<()> {
        let acted = self.run_until_deadline(apply_action(server, action.clone()), control);
        if acted.is_err() && matches!(action, Action::Stop | Action::Restart(_)) {
            // Otherwise a cleanup would find the server running, although it is about to end.
            let server = self.server(name)?;
            self.driver.run(async move { server.kill().await }, &self.unlimited)?;
        }
        acted?;
        Ok(())
    }

    /// Waits until `problem` returns `None`.
    fn wait_ready(&self, control: &RunControl, problem: impl Fn(&AgencyClient) -> Option<String>) -> Result<()> {
        let urls = agent_urls(&self.servers());
        let endpoints = urls.iter().map(|url| Endpoint::parse(url)).collect::<Result<_, _>>()?;
        let options = ClientOptions {
            endpoints,
            discovery: Discovery::Redirects,
            ..ClientOptions::default()
        };
        let agency = AgencyClient::new(options, control.clone())?;

        let start = control.environment().now();
        let _wait = control.services().begin_wait("the servers to start");
        while let Some(problem) = problem(&agency) {
            control.services().note_seen(|| problem.clone());
            control.sleep(self.ready_poll_interval)?;
            if control.environment().since(start) >= READY_TIMEOUT {
                return Err(ClusterError::NotReady {
                    seconds: READY_TIMEOUT.as_secs(),
                    problem,
                });
            }
        }
        Ok(())
    }
}

impl Drop for Running {
    fn drop(&mut self) {
        let slots = std::mem::take(&mut *lock(&self.slots));
        let end_all = async move {
            // Members need not unregister, because the agency is stopped too.
            for ((role, _), slot) in slots.into_iter().rev() {
                if role == Role::Agent {
                    let _ = tokio::time::timeout(STOP_TIMEOUT, slot.server.stop()).await;
                }
                slot.server.kill().await;
            }
        };
        // A destructor has no caller to report to, and may run in the middle of anything.
        let _pinned = agencysh_os::fiber::pin();
        let _ = self.driver.run(end_all, &self.unlimited);
    }
}

/// The backend for emulated servers inside this process.
pub(crate) struct InProcess {
    options: LaunchOptions,
    settings: EmulatorSettings,
    simulation: Option<Arc<Simulation>>,
    phase: Mutex<ClusterPhase>,
    /// True until the members that [`LaunchOptions::defer_members`] holds back are ready.
    has_deferred_members: Mutex<bool>,
    host_logs: HostLogs,
    /// The servers that have ended without an action of the cluster, in the order in which they were noticed.
    crashes: Mutex<Vec<Crash>>,
    /// The records of unsupported features, by role and number. They outlive the servers.
    unsupported: Mutex<BTreeMap<(Role, usize), UnsupportedRecorder>>,
}

impl InProcess {
    pub(crate) fn new(options: LaunchOptions, settings: EmulatorSettings, simulation: Option<Arc<Simulation>>) -> Self {
        Self {
            has_deferred_members: Mutex::new(options.defer_members),
            options,
            settings,
            simulation,
            phase: Mutex::new(ClusterPhase::New),
            host_logs: HostLogs::default(),
            crashes: Mutex::default(),
            unsupported: Mutex::default(),
        }
    }

    fn unsupported_recorder(&self, key: (Role, usize)) -> UnsupportedRecorder {
        lock(&self.unsupported).entry(key).or_default().clone()
    }

    /// Records the servers that have crashed or were shut down by a request, before a restart or the shutdown
    /// forgets them.
    fn record_crashes(&self) {
        let ClusterPhase::Running(running) = &*lock(&self.phase) else {
            return;
        };
        let mut crashes = lock(&self.crashes);

        for (key, slot) in lock(&running.slots).iter() {
            if let Some((exit, log)) = slot.crash().or_else(|| slot.shutdown())
                && !crashes.iter().any(|crash| crash.pid == slot.pid)
            {
                crashes.push(Crash {
                    server: slot.status(*key).name,
                    pid: slot.pid,
                    exit,
                    log,
                    files: Vec::new(),
                    program: None,
                });
            }
        }
    }

    /// The servers. They are started first if they are not running yet.
    fn ensure_running(&self, control: &RunControl) -> Result<Arc<Running>> {
        let mut phase = lock(&self.phase);
        match &*phase {
            ClusterPhase::Running(running) => Ok(Arc::clone(running)),
            ClusterPhase::Ended(_) => Err(ClusterError::ShutDown),
            ClusterPhase::New => {
                let running = Arc::new(self.start(control)?);
                *phase = ClusterPhase::Running(Arc::clone(&running));
                Ok(running)
            }
        }
    }

    fn start(&self, control: &RunControl) -> Result<Running> {
        control.check()?;
        if let Some(on_start) = &self.settings.on_start {
            on_start();
        }

        let driver = match &self.simulation {
            Some(simulation) => Environment::simulated(Arc::clone(simulation)),
            None => Environment::embedded().map_err(ClusterError::Resources)?,
        };
        let unlimited = RunControl::in_environment(control.environment().clone());
        let running = Running {
            driver,
            slots: Mutex::default(),
            unlimited,
            supervision: Once::new(),
            ready_poll_interval: self.settings.ready_poll_interval,
        };

        self.start_agency(&running, control)?;
        if !self.options.defer_members {
            self.complete_cluster(&running, control)?;
        }
        Ok(running)
    }

    /// Starts the DB-servers, the coordinators and the supervision, and waits until the cluster can be used.
    fn complete_cluster(&self, running: &Running, control: &RunControl) -> Result<()> {
        let members = self.options.members();

        // An earlier attempt may have been interrupted.
        let mut missing = members.clone();
        missing.retain(|member| !lock(&running.slots).contains_key(member));
        self.start_members(running, &missing, control)?;

        // The supervision starts only now, so that its first round finds the heartbeats of all members.
        let supervise = || running.agents().iter().for_each(InProcessServer::supervise);
        running.supervision.call_once(supervise);
        self.wait_good(running, &members, control)?;

        if self.options.dbservers > 0 && self.options.coordinators > 0 {
            running.wait_ready(control, bootstrap_problem)?;
        }
        Ok(())
    }

    /// Returns when the agency has a leader and its initial contents.
    fn start_agency(&self, running: &Running, control: &RunControl) -> Result<()> {
        let count = self.options.agents;
        // This runs as a task, so that the ids follow from the seed of a simulation.
        let ids = running.driver.run(
            async move { (0..count).map(|_| new_agent_id()).collect::<Vec<_>>() },
            control,
        )?;

        let addresses = (0..count)
            .map(|_| running.reserve_address())
            .collect::<Result<Vec<_>>>()?;
        let pool: Vec<_> = ids
            .into_iter()
            .zip(addresses.iter().map(|address| address.endpoint().to_owned()))
            .collect();

        let names = pool
            .iter()
            .zip(1..)
            .map(|((id, _), number)| (id.clone(), format!("{}{number}", Role::Agent)));
        let names: BTreeMap<_, _> = names.collect();

        // The first agent of the pool calls the election, so it starts last; the seed decides which one that is.
        let first = match self.simulation {
            Some(_) => control.environment().random() as usize % count,
            None => 0,
        };
        let mut ordered_pool = pool.clone();
        ordered_pool.rotate_left(first);
        for index in (0..count).rev().map(|position| (position + first) % count) {
            let (id, endpoint) = &pool[index];
            let config = self.agent_config(index + 1, &names, AgentConfig::new(id, endpoint, ordered_pool.clone()));
            running.start((Role::Agent, index + 1), addresses[index].clone(), config, control)?;
        }

        self.initialize_agency(running, control)
    }

    /// Applies this cluster's settings to the configuration of an agent. `names` has the name for each agent's id.
    fn agent_config(&self, number: usize, names: &BTreeMap<String, String>, defaults: AgentConfig) -> ServerConfig {
        let mut config = AgentConfig {
            min_ping: MIN_PING,
            max_ping: MAX_PING,
            wait_for_sync: self.options.wait_for_sync,
            storage: Storage::Emulated(EmulatedDisk::default()),
            supervision: self.options.supervision_config(),
            host_logs: self.host_logs.clone(),
            names: names.clone(),
            unsupported: self.unsupported_recorder((Role::Agent, number)),
            ..defaults
        };

        (self.settings.configure_agent)(&mut config);
        ServerConfig::Agent(config.into())
    }

    /// Waits for the first election, and writes the initial tree unless the agency is to be empty.
    fn initialize_agency(&self, running: &Running, control: &RunControl) -> Result<()> {
        let agents = running.agents();
        let heartbeat = self.settings.heartbeat;
        let has_initial_tree = !self.options.empty_agency;
        let initialize = async move {
            let mut tree = agencysh_emulator::initial_tree();
            tree["Sync"]["HeartbeatIntervalMs"] = u64::try_from(heartbeat.as_millis()).unwrap_or(u64::MAX).into();
            let contents = if has_initial_tree { Some(&tree) } else { None };
            let initializing = InProcessServer::initialize_agency(&agents, contents);
            tokio::time::timeout(READY_TIMEOUT, initializing).await
        };
        running
            .driver
            .run(initialize, control)?
            .map_err(|_| ClusterError::NotReady {
                seconds: READY_TIMEOUT.as_secs(),
                problem: "the agents have elected no leader".to_owned(),
            })
    }

    /// Starts the members one after the other, so that `dbserver2` gets the short name `DBServer0002`.
    fn start_members(&self, running: &Running, members: &[(Role, usize)], control: &RunControl) -> Result<()> {
        let agents = agent_urls(&running.servers());
        for &(role, number) in members {
            let address = running.reserve_address()?;
            let member_role = match role {
                Role::DbServer => MemberRole::DbServer,
                Role::Coordinator => MemberRole::Coordinator,
                Role::Agent | Role::Single => continue,
            };
            let config = MemberConfig {
                storage: Storage::Emulated(EmulatedDisk::default()),
                timing: self.settings.timing,
                unsupported: self.unsupported_recorder((role, number)),
                system_replication_factor: Some(system_replication_factor(self.options.dbservers)),
                // Without a DB-server, a coordinator would never be ready.
                early_connections: self.options.dbservers == 0,
                ..MemberConfig::new(member_role, address.endpoint(), agents.clone())
            };
            running.start((role, number), address, ServerConfig::Member(config.into()), control)?;
        }
        Ok(())
    }

    /// Waits until these members are registered, and also GOOD if the cluster is supervised.
    fn wait_good(&self, running: &Running, members: &[(Role, usize)], control: &RunControl) -> Result<()> {
        for (role, number) in members {
            let name = format!("{role}{number}");
            let server = running.server(&name)?;
            running.wait_ready(control, |agency| {
                let problem = member_problem(agency, *role, server.id(), self.options.supervision)?;
                Some(format!("{name} {problem}"))
            })?;
        }
        Ok(())
    }
}

/// Applies an action to the current instance of a server. For a restart, the caller has to start the next instance.
async fn apply_action(server: InProcessServer, action: Action) {
    match action {
        Action::Suspend => server.suspend(),
        Action::Resume => server.resume(),
        Action::Kill(_) => server.kill().await,
        Action::PowerOff => server.power_off().await,
        Action::Stop | Action::Restart(_) => server.stop().await,
    }
}

/// Reason why the system collections are not ready, or `None`.
fn bootstrap_problem(agency: &AgencyClient) -> Option<String> {
    let tree = match agency.read(&BOOTSTRAP_PATHS) {
        Ok(tree) => tree,
        Err(error) => return Some(error.to_string()),
    };
    if is_bootstrapped(&tree.into()) {
        return None;
    }
    Some("the system collections do not exist".to_owned())
}

impl Backend for InProcess {
    fn kind(&self) -> BackendKind {
        self.options.backend
    }

    fn capabilities(&self) -> Capabilities {
        Capabilities {
            faults: true,
            partitions: true,
            ..Capabilities::of_launch(&self.options)
        }
    }

    fn is_started(&self) -> bool {
        matches!(*lock(&self.phase), ClusterPhase::Running(_))
    }

    fn known_urls(&self) -> Vec<String> {
        match &*lock(&self.phase) {
            ClusterPhase::Running(running) => running.servers().into_iter().map(|server| server.url).collect(),
            ClusterPhase::Ended(servers) => servers.iter().map(|server| server.url.clone()).collect(),
            ClusterPhase::New => Vec::new(),
        }
    }

    fn is_shut_down(&self) -> bool {
        matches!(*lock(&self.phase), ClusterPhase::Ended(_))
    }

    fn options(&self) -> Map<String, Value> {
        self.options.to_map()
    }

    fn access(&self) -> Result<ServerAccess> {
        Ok(ServerAccess::default())
    }

    fn servers(&self, control: &RunControl) -> Result<Vec<Server>> {
        if let ClusterPhase::Ended(servers) = &*lock(&self.phase) {
            return Ok(servers.clone());
        }
        Ok(self.ensure_running(control)?.servers())
    }

    fn start_deferred_members(&self, control: &RunControl) -> Result<()> {
        let mut has_deferred_members = lock(&self.has_deferred_members);
        if *has_deferred_members {
            let running = self.ensure_running(control)?;
            self.complete_cluster(&running, control)?;
            *has_deferred_members = false;
        }
        Ok(())
    }

    fn agent_urls(&self, control: &RunControl) -> Result<Vec<String>> {
        Ok(agent_urls(&self.ensure_running(control)?.servers()))
    }

    fn act(&self, name: &str, action: &Action, control: &RunControl) -> Result<()> {
        let running = self.ensure_running(control)?;
        let (key, slot) = running.slot(name)?;
        let Slot {
            address,
            config,
            server,
            ..
        } = slot;

        if let Action::Restart(arguments) = action
            && !arguments.is_empty()
        {
            let feature = agencysh_client::unsupported::without_backend("a restart with arguments", "processes");
            agencysh_client::unsupported::add(control, feature);
            return Err(ClusterError::Unsupported(
                "servers inside this process have no command line",
            ));
        }

        self.record_crashes();
        running.record_end(key, action);
        running.apply_until_deadline(name, server, action, control)?;

        if matches!(action, Action::Restart(_)) {
            self.record_crashes();
            self.unsupported_recorder(key).deactivate_all();
            running.start(key, address, config, control)?;
            running.server(name)?.supervise();
        }
        Ok(())
    }

    fn inject(&self, fault: &Fault, control: &RunControl) -> Result<()> {
        let running = self.ensure_running(control)?;
        let address = |name: &String| running.slot(name).map(|(_, slot)| slot.address);
        let network = running.driver.environment().network().clone();

        let change: Box<dyn FnOnce() + Send> = match fault {
            Fault::Partition(groups) => {
                let groups = groups.iter().map(|group| group.iter().map(address).collect());
                let groups = groups.collect::<Result<Vec<Vec<_>>>>()?;
                Box::new(move || network.partition(&groups))
            }
            Fault::Cut { from, to } => {
                let from = address(from)?;
                let to = address(to)?;
                Box::new(move || network.cut(&from, &to))
            }
            Fault::Delay { server, delay } => {
                let server = address(server)?;
                let delay = *delay;
                Box::new(move || network.delay(&server, delay))
            }
            Fault::LoseResponses { server, probability } => {
                let server = address(server)?;
                let probability = *probability;
                Box::new(move || network.lose_responses(&server, probability))
            }
            Fault::Heal => Box::new(move || network.heal()),
        };

        // This runs as a task, so that waiting requests resume in a reproducible order.
        Ok(running.driver.run(async { change() }, control)?)
    }

    fn lost_responses(&self) -> Vec<(String, LostResponse)> {
        let ClusterPhase::Running(running) = &*lock(&self.phase) else {
            return Vec::new();
        };
        let network = running.driver.environment().network();

        let mut lost = Vec::new();
        for ((role, number), slot) in lock(&running.slots).iter() {
            let responses = network.lost_responses(&slot.address).into_iter();
            lost.extend(responses.map(|response| (format!("{role}{number}"), response)));
        }
        lost
    }

    fn candidacies(&self) -> Option<Vec<Candidacy>> {
        let ClusterPhase::Running(running) = &*lock(&self.phase) else {
            return None;
        };
        Some(running.driver.environment().candidacies())
    }

    fn add_dbserver(&self, control: &RunControl) -> Result<String> {
        let running = self.ensure_running(control)?;
        let servers = running.servers();
        let number = servers.iter().filter(|server| server.role == Role::DbServer).count() + 1;

        let new = [(Role::DbServer, number)];
        self.start_members(&running, &new, control)?;
        self.wait_good(&running, &new, control)?;
        Ok(format!("{}{number}", Role::DbServer))
    }

    fn add_host_log(&self, log: Weak<LogQueue>) {
        self.host_logs.add(log);
    }

    fn crashes(&self, control: &RunControl) -> Result<Vec<Crash>> {
        let mut exits = self.unexpected_exits(control)?;
        exits.retain(|crash| crash.exit != GRACEFUL_EXIT);
        Ok(exits)
    }

    fn unexpected_exits(&self, _control: &RunControl) -> Result<Vec<Crash>> {
        self.record_crashes();
        Ok(lock(&self.crashes).clone())
    }

    fn unsupported(&self) -> Vec<UnsupportedRecord> {
        lock(&self.unsupported)
            .values()
            .map(UnsupportedRecorder::record)
            .collect()
    }

    fn close(&self) {
        let phase = std::mem::replace(&mut *lock(&self.phase), ClusterPhase::Ended(Vec::new()));
        drop(phase);
    }

    /// Each agent gets [`STOP_TIMEOUT`], whatever the timeout; the other servers are killed at once.
    fn shutdown(&self, _timeout: Duration, control: &RunControl) -> Result<()> {
        self.record_crashes();
        let mut servers = self.servers(control)?;
        for server in &mut servers {
            server.exit.get_or_insert(GRACEFUL_EXIT);
            server.state = State::Stopped;
        }

        // The servers are dropped after the lock is released, as they may need some time to stop.
        let running = std::mem::replace(&mut *lock(&self.phase), ClusterPhase::Ended(servers));
        drop(running);
        Ok(())
    }
}
