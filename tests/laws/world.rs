//! A simulated cluster with two clients. One calls the operations, through the gate. The other prepares and observes
//! the cluster, and acts as the second client.

use std::sync::Arc;
use std::time::Duration;

use agencysh::rhai::{Dynamic, Map, Scope};
use agencysh::{Host, HostError, Permissions};
use agencysh_client::simulation;
use agencysh_cluster::{
    Action, Backend, Capabilities, Cluster, ClusterError, LaunchOptions, Role, Server, ServerAccess,
};
use agencysh_control::RunControl;
use agencysh_in_process::EmulatorSettings;
use serde_json::Value;

use crate::gate::{Gate, Interception, ListedRequest};
use crate::operation::{Operation, Subject};

#[derive(Clone)]
pub(crate) struct Client {
    host: Arc<Host>,
    pub(crate) variables: Map,
}

impl Client {
    fn new(cluster: Cluster, seed: u64) -> Self {
        Self::with_permissions(cluster, seed, Permissions::all())
    }

    pub(crate) fn with_permissions(cluster: Cluster, seed: u64, permissions: Permissions) -> Self {
        let builder = Host::builder()
            .permissions(permissions)
            .module_folder(concat!(env!("CARGO_MANIFEST_DIR"), "/tests/laws"))
            .log_sink(|_| ())
            .target(cluster)
            .seed(seed);
        Self {
            host: Arc::new(builder.build().unwrap()),
            variables: Map::new(),
        }
    }

    pub(crate) fn eval(&self, code: &str) -> Result<Dynamic, HostError> {
        let mut scope = Scope::new();
        for (name, value) in &self.variables {
            scope.push_dynamic(name.as_str(), value.clone());
        }
        let code = format!("import \"fixture\" as fixture; {code}");
        Ok(agencysh::unstable::eval_with(&self.host, &code, scope, None)?.value)
    }

    /// Evaluates code that has to succeed.
    pub(crate) fn value(&self, code: &str) -> Dynamic {
        self.eval(code)
            .unwrap_or_else(|error| panic!("{code}: {}", error.report()))
    }

    /// As [`Self::value`], for statements.
    pub(crate) fn run(&self, code: &str) {
        drop(self.value(code));
    }

    pub(crate) fn find_handles(&mut self, subject: Subject) {
        self.variables = self.value(&format!("fixture::handles(\"{subject:?}\")")).cast();
    }
}

/// A call that has ended.
pub(crate) struct Call {
    pub(crate) result: Result<Dynamic, HostError>,
    pub(crate) requests: Vec<ListedRequest>,
    pub(crate) duration: Duration,
}

pub(crate) struct World {
    pub(crate) subject: Subject,
    pub(crate) cluster: Cluster,
    pub(crate) caller: Client,
    pub(crate) other: Client,
    /// Whether the subject has to be reset before the next call. That takes longer than most calls.
    pub(crate) needs_reset: bool,
    /// Counts the calls that have ended before the request that was to be intercepted, as a wait may.
    pub(crate) missed: usize,
    pub(crate) gate: Arc<Gate>,
}

impl World {
    pub(crate) fn start(subject: Subject, agents: usize, seed: u64) -> Self {
        Self::start_with(subject, agents, seed, |_| ())
    }

    pub(crate) fn start_with(
        subject: Subject,
        agents: usize,
        seed: u64,
        configure: impl FnOnce(&mut EmulatorSettings),
    ) -> Self {
        let mut options = match subject {
            Subject::Keys => LaunchOptions::simulated(3, 0, 0),
            Subject::Servers => LaunchOptions::simulated(agents, 2, 1),
            Subject::Log | Subject::Shard | Subject::Job => LaunchOptions::simulated(agents, 4, 1),
        };
        // With this, agents work in chunks of 25 transactions instead of 250.
        options.wait_for_sync = true;
        let mut settings = EmulatorSettings {
            ready_poll_interval: Duration::from_millis(100),
            ..EmulatorSettings::default()
        };
        configure(&mut settings);
        let cluster = agencysh_in_process::launch(options.with_seed(seed), settings).unwrap();

        let gate = Arc::new(Gate::new(Arc::clone(simulation::network(cluster.control()).unwrap())));
        let control = RunControl::in_environment(simulation::environment(gate.clone()));
        let remote = Cluster::new(
            Arc::new(Remote {
                cluster: cluster.clone(),
                way_in: Role::Agent,
            }),
            control,
        );
        Self {
            subject,
            caller: Client::new(remote, seed),
            other: Client::new(cluster.clone(), seed),
            cluster,
            needs_reset: true,
            missed: 0,
            gate,
        }
    }

    /// Replaces the caller by one that reads the agency through a coordinator.
    pub(crate) fn hide_agents(&mut self) {
        let remote = Remote {
            cluster: self.cluster.clone(),
            way_in: Role::Coordinator,
        };
        self.caller = Client::new(Cluster::new(Arc::new(remote), self.cluster.control().clone()), 1);
    }

    /// Brings the subject into the state in which an operation is called.
    pub(crate) fn prepare(&mut self, operation: &Operation) {
        if self.needs_reset {
            self.other.run(&format!("fixture::reset(\"{:?}\")", self.subject));
        }
        self.other.find_handles(self.subject);
        if let Some(before) = operation.before {
            self.other.run(before);
            self.other.find_handles(self.subject);
        }
        self.caller.find_handles(self.subject);
        self.needs_reset = operation.effect.is_some() || operation.before.is_some();
    }

    pub(crate) fn call(&mut self, code: &str, interception: Option<Interception>) -> Call {
        let clock = self.cluster.control().environment();
        let start = clock.now();
        let intercepted = interception.as_ref().map(|interception| interception.number);
        let (result, requests) = self.gate.observe(interception, || self.caller.eval(code));
        if intercepted.is_some_and(|number| number >= requests.len()) {
            self.missed += 1;
        }
        Call {
            result,
            requests,
            duration: clock.since(start),
        }
    }

    /// Lists the requests of an operation that nothing disturbs.
    pub(crate) fn requests_of(&mut self, operation: &Operation) -> Vec<ListedRequest> {
        self.prepare(operation);
        let call = self.call(&operation.call(), None);
        if let Err(error) = call.result {
            panic!("it fails without any fault: {}", error.report());
        }
        call.requests
    }

    /// Measures the effect of an operation. Returns `None` if it has none, or if its subject is gone.
    pub(crate) fn measure(&self, operation: &Operation) -> Option<f64> {
        let value = agencysh::to_json(&self.other.eval(operation.effect?).ok()?).unwrap();
        value.as_f64().or(value.as_bool().map(f64::from))
    }

    /// Returns how often an operation has taken effect since it was measured as `before`.
    pub(crate) fn times_applied(&self, operation: &Operation, before: Option<f64>) -> Option<f64> {
        Some(self.measure(operation)? - before?)
    }

    pub(crate) fn summary(&self) -> Value {
        agencysh::to_json(&self.other.value(&format!("fixture::summary(\"{:?}\")", self.subject))).unwrap()
    }
}

/// Presents the simulated servers as those of another process. A client then sends all the requests that it can omit
/// for servers of its own process, such as those for their ids and their time.
struct Remote {
    cluster: Cluster,
    /// The servers at which the client reads the agency.
    way_in: Role,
}

impl Backend for Remote {
    fn capabilities(&self) -> Capabilities {
        self.cluster.backend().capabilities()
    }

    fn access(&self) -> Result<ServerAccess, ClusterError> {
        self.cluster.backend().access()
    }

    fn servers(&self, control: &RunControl) -> Result<Vec<Server>, ClusterError> {
        self.cluster.backend().servers(control)
    }

    fn agent_urls(&self, _: &RunControl) -> Result<Vec<String>, ClusterError> {
        Ok(self
            .cluster
            .servers_with(self.way_in)?
            .into_iter()
            .map(|server| server.url)
            .collect())
    }

    fn act(&self, server: &str, action: &Action, control: &RunControl) -> Result<(), ClusterError> {
        self.cluster.backend().act(server, action, control)
    }

    fn add_dbserver(&self, control: &RunControl) -> Result<String, ClusterError> {
        self.cluster.backend().add_dbserver(control)
    }

    fn shutdown(&self, timeout: Duration, control: &RunControl) -> Result<(), ClusterError> {
        self.cluster.backend().shutdown(timeout, control)
    }
}
