//! Emulated clusters and replicated logs for tests.

use std::collections::{BTreeMap, BTreeSet};
use std::sync::LazyLock;
use std::sync::atomic::{AtomicU64, Ordering};
use std::time::Duration;

use agencysh::AgencyClient;
use agencysh::client::{ClientOptions, Transaction};
use agencysh::deadline::Deadline;
use agencysh::emulator::{ClusterConfig, ClusterSize, EmbeddedCluster};
use agencysh::http::{Endpoint, HttpClient, HttpOptions, Request};
use serde_json::{Value, json};

pub(crate) use crate::wait::{wait_for, wait_until};

/// Database of all logs.
pub(crate) const DATABASE: &str = "d";

#[derive(Debug)]
pub(crate) struct JsonResponse {
    pub(crate) status: u16,
    pub(crate) body: Value,
}

impl JsonResponse {
    /// Returns `result` in the body of a successful response.
    #[track_caller]
    pub(crate) fn result(&self) -> &Value {
        assert!(self.status < 300, "{self:?}");
        &self.body["result"]
    }

    #[track_caller]
    pub(crate) fn assert_error(&self, status: u16, number: u64) {
        assert_eq!((self.status, &self.body["errorNum"]), (status, &json!(number)), "{self:?}");
    }
}

/// Returns the body of a successful GET.
#[track_caller]
pub(crate) fn get(url: &str) -> Value {
    let http = HttpClient::new(HttpOptions::default()).unwrap();
    let response = http.send(Request::new("GET", url), &Deadline::default()).unwrap();
    serde_json::from_slice(&response.body).unwrap()
}

/// Returns a client of the cluster's agency.
pub(crate) fn client_of(cluster: &EmbeddedCluster) -> AgencyClient {
    let endpoints = cluster.endpoints();
    let endpoints = endpoints.iter().map(|url| Endpoint::parse(url).unwrap()).collect();
    let options = ClientOptions { endpoints, ..ClientOptions::default() };
    AgencyClient::new(options, Deadline::default()).unwrap()
}

/// An emulated cluster with a client of its agency.
pub(crate) struct TestCluster {
    pub(crate) embedded: EmbeddedCluster,
    pub(crate) client: AgencyClient,
    http: HttpClient,
}

/// Timings with which a stopped server soon becomes FAILED. On a busy machine others may be BAD for a moment.
fn short_timings() -> ClusterConfig {
    let mut config =
        ClusterConfig { heartbeat: Duration::from_millis(100), ..ClusterConfig::default() };
    config.supervision.ok_threshold = 1.0;
    config.supervision.grace_period = 2.0;
    config.supervision.frequency = 0.2;
    config.timing.commit_warning_delay = Duration::from_secs(1);
    config.timing.removal_retry_delay = Duration::from_millis(100);
    config.timing.max_removal_attempts = 500;
    config
}

/// Timings with which no server becomes BAD or FAILED after its first heartbeat.
fn healthy_timings() -> ClusterConfig {
    let mut config = short_timings();
    config.supervision.ok_threshold = 600.0;
    config.supervision.grace_period = 1200.0;
    // running servers are never removed
    config.timing.max_removal_attempts = 5;
    config
}

/// Returns the cluster of all tests that neither stop servers nor change their reboot ids.
pub(crate) fn shared() -> &'static TestCluster {
    static SHARED: LazyLock<TestCluster> = LazyLock::new(|| TestCluster::healthy(6, 1));
    &SHARED
}

impl TestCluster {
    /// Starts a cluster with one agent in which stopped servers fail, and waits until all servers are GOOD.
    pub(crate) fn with_members(dbservers: usize, coordinators: usize) -> Self {
        Self::start_configured(ClusterSize { agents: 1, dbservers, coordinators }, short_timings())
    }

    /// As [`Self::start`], with one agent.
    pub(crate) fn healthy(dbservers: usize, coordinators: usize) -> Self {
        Self::start(ClusterSize { agents: 1, dbservers, coordinators })
    }

    /// Starts a cluster in which no server fails, and waits until all servers are GOOD.
    pub(crate) fn start(size: ClusterSize) -> Self {
        Self::start_configured(size, healthy_timings())
    }

    fn start_configured(size: ClusterSize, config: ClusterConfig) -> Self {
        let ClusterSize { dbservers, coordinators, .. } = size;
        let embedded = EmbeddedCluster::start_configured(size, config).unwrap();
        let client = client_of(&embedded);
        let http = HttpClient::new(HttpOptions::default()).unwrap();
        let cluster = Self { embedded, client, http };
        let all = dbservers + coordinators;
        cluster.wait("all servers are GOOD", |tree| {
            let health = tree["Supervision"]["Health"].as_object()?;
            let good = health.values().filter(|record| record["Status"] == "GOOD").count();
            (good == all).then_some(())
        });
        let database = json!({
            "name": DATABASE, "id": "77", "replicationVersion": "2", "replicationFactor": 3,
        });
        cluster.write(Transaction::new(json!({
            format!("/arango/Plan/Databases/{DATABASE}"): { "op": "set", "new": database },
            format!("/arango/Plan/Collections/{DATABASE}"): { "op": "set", "new": {} },
            "/arango/Plan/Version": { "op": "increment" },
        })));
        cluster
    }

    /// Returns the tree below `/arango`.
    pub(crate) fn tree(&self) -> Value {
        self.client.get("/arango").unwrap().unwrap_or_default()
    }

    /// Polls the tree until the closure returns a value.
    #[track_caller]
    pub(crate) fn wait<T>(&self, condition: &str, mut probe: impl FnMut(&Value) -> Option<T>) -> T {
        let mut last = Value::Null;
        let found = std::panic::catch_unwind(std::panic::AssertUnwindSafe(|| {
            wait_for(condition, || {
                last = self.tree();
                let found = probe(&last);
                if found.is_none() {
                    std::thread::sleep(Duration::from_millis(15));
                }
                found
            })
        }));
        found.unwrap_or_else(|_| {
            panic!(
                "timeout: {condition}; last state: {}",
                serde_json::to_string_pretty(&last["Current"]).unwrap()
            )
        })
    }

    /// Checks that the transaction is applied.
    #[track_caller]
    pub(crate) fn write(&self, transaction: Transaction) {
        let outcome = self.client.write(std::slice::from_ref(&transaction)).unwrap();
        assert!(outcome.all_applied(), "{transaction:?}");
    }

    /// Returns the ids of all DB-servers.
    pub(crate) fn dbservers(&self) -> Vec<String> {
        self.members("dbserver")
    }

    pub(crate) fn three_dbservers(&self) -> Vec<String> {
        self.dbservers()[..3].to_vec()
    }

    /// Returns the ids of all coordinators.
    pub(crate) fn coordinators(&self) -> Vec<String> {
        self.members("coordinator")
    }

    fn members(&self, role: &str) -> Vec<String> {
        let servers = self.embedded.servers().into_iter().filter(|server| server.role == role);
        servers.map(|server| server.id).collect()
    }

    pub(crate) fn url(&self, id: &str) -> Option<String> {
        let servers = self.embedded.servers().into_iter();
        servers.filter(|server| server.id == id).map(|server| server.url).next()
    }

    /// Returns the id of the first coordinator.
    pub(crate) fn coordinator(&self) -> String {
        self.coordinators()[0].clone()
    }

    /// Returns the status in `Supervision/Health`.
    pub(crate) fn status(&self, server: &str) -> String {
        let status = self.client.get(&format!("Supervision/Health/{server}/Status")).unwrap();
        status.and_then(|status| status.as_str().map(str::to_owned)).unwrap_or_default()
    }

    #[track_caller]
    pub(crate) fn wait_status(&self, server: &str, status: &str) {
        wait_until(&format!("{server} is {status}"), || self.status(server) == status);
    }

    pub(crate) fn reboot_id(&self, server: &str) -> u64 {
        let path = format!("Current/ServersKnown/{server}/rebootId");
        self.client.get(&path).unwrap().and_then(|id| id.as_u64()).unwrap_or(0)
    }

    /// Sends a request to a server, selected by its id.
    pub(crate) fn send_to(
        &self,
        server: &str,
        method: &str,
        path: &str,
        body: Option<Value>,
    ) -> JsonResponse {
        let url = self.url(server).unwrap_or_else(|| panic!("no server {server}"));
        let mut request = Request::new(method, format!("{url}{path}"));
        request = request.timeout(Duration::from_secs(60));
        if let Some(body) = body {
            request = request.header("content-type", "application/json").body(body.to_string());
        }
        let response = self.http.send(request, &Deadline::default()).unwrap();
        let body = serde_json::from_slice(&response.body).unwrap_or(Value::Null);
        JsonResponse { status: response.status, body }
    }

    pub(crate) fn send_to_coordinator(
        &self,
        method: &str,
        path: &str,
        body: Option<Value>,
    ) -> JsonResponse {
        self.send_to(&self.coordinator(), method, path, body)
    }

    /// Sends a request to the first coordinator; returns `None` after the timeout.
    pub(crate) fn send_to_coordinator_within(
        &self,
        method: &str,
        path: &str,
        body: Value,
        timeout: Duration,
    ) -> Option<JsonResponse> {
        let url = self.url(&self.coordinator())?;
        let request = Request::new(method, format!("{url}{path}")).timeout(timeout);
        let request = request.header("content-type", "application/json").body(body.to_string());
        let response = self.http.send(request, &Deadline::default()).ok()?;
        let body = serde_json::from_slice(&response.body).unwrap_or(Value::Null);
        Some(JsonResponse { status: response.status, body })
    }

    /// Returns a unique number.
    pub(crate) fn unique(&self) -> u64 {
        static COUNT: AtomicU64 = AtomicU64::new(500_000_000);
        COUNT.fetch_add(1, Ordering::Relaxed)
    }

    /// Creates a log with version 1 on these servers, and waits until it is ready.
    pub(crate) fn create_log(
        &self,
        servers: &[String],
        change: impl FnOnce(&mut Value),
    ) -> ReplicatedLog<'_> {
        let log = self.request_log(servers, change);
        log.wait_converged(1);
        log
    }

    /// Writes the target of a log with version 1 on these servers.
    pub(crate) fn request_log(
        &self,
        servers: &[String],
        change: impl FnOnce(&mut Value),
    ) -> ReplicatedLog<'_> {
        let id = self.unique();
        let participants: BTreeMap<_, _> =
            servers.iter().map(|server| (server, json!({}))).collect();
        let mut target = json!({
            "id": id, "version": 1, "participants": participants,
            "config": { "writeConcern": 2, "softWriteConcern": 2, "waitForSync": false },
            "properties": { "implementation": { "type": "black-hole", "parameters": {} } },
            "supervision": { "maxActionsTraceLength": 100 },
        });
        change(&mut target);
        let log = ReplicatedLog { cluster: self, id };
        self.write(Transaction::new(json!({
            log.path("Target"): { "op": "set", "new": target },
            "/arango/Target/Version": { "op": "increment" },
        })));
        log
    }
}

/// A log in Target, Plan and Current.
#[derive(Debug, Clone)]
pub(crate) struct LogState {
    pub(crate) target: Value,
    pub(crate) plan: Value,
    pub(crate) current: Value,
    pub(crate) health: Value,
}

impl LogState {
    pub(crate) fn term(&self) -> u64 {
        self.plan["currentTerm"]["term"].as_u64().unwrap_or(0)
    }

    pub(crate) fn generation(&self) -> u64 {
        self.plan["participantsConfig"]["generation"].as_u64().unwrap_or(0)
    }

    pub(crate) fn leader(&self) -> Option<&str> {
        self.plan["currentTerm"]["leader"]["serverId"].as_str()
    }

    pub(crate) fn participants(&self) -> BTreeSet<String> {
        let participants = self.plan["participantsConfig"]["participants"].as_object();
        participants.into_iter().flatten().map(|(id, _)| id.clone()).collect()
    }

    pub(crate) fn target_participants(&self) -> BTreeSet<String> {
        let participants = self.target["participants"].as_object();
        participants.into_iter().flatten().map(|(id, _)| id.clone()).collect()
    }

    /// Returns true if the leader has committed the generation in Plan.
    pub(crate) fn is_established(&self) -> bool {
        let leader = &self.current["leader"];
        self.leader().is_some()
            && leader["term"] == self.term()
            && leader["serverId"].as_str() == self.leader()
            && leader["leadershipEstablished"] == true
            && leader["committedParticipantsConfig"]["generation"] == self.generation()
    }

    /// Returns true if the participant is operational in the planned term.
    pub(crate) fn is_operational(&self, server: &str) -> bool {
        let status = &self.current["localStatus"][server];
        status["term"] == self.term() && status["state"] == "ServiceOperational"
    }

    pub(crate) fn effective_write_concern(&self) -> u64 {
        self.plan["participantsConfig"]["config"]["effectiveWriteConcern"].as_u64().unwrap_or(0)
    }

    /// Returns the types in the status report.
    pub(crate) fn reports(&self) -> Vec<String> {
        let reports = self.current["supervision"]["StatusReport"].as_array();
        let names = reports.into_iter().flatten().filter_map(|report| report["type"].as_str());
        names.map(str::to_owned).collect()
    }

    /// Returns the types of all actions so far, without the suffix `Action`.
    pub(crate) fn trace(&self) -> Vec<String> {
        let actions = self.current["actions"].as_array();
        let names = actions.into_iter().flatten().filter_map(|one| one["desc"]["type"].as_str());
        names.map(|name| name.trim_end_matches("Action").to_owned()).collect()
    }

    pub(crate) fn commit_status(&self) -> Option<&str> {
        self.current["leader"]["commitStatus"]["reason"].as_str()
    }
}

pub(crate) struct ReplicatedLog<'a> {
    pub(crate) cluster: &'a TestCluster,
    pub(crate) id: u64,
}

impl ReplicatedLog<'_> {
    pub(crate) fn path(&self, part: &str) -> String {
        format!("/arango/{part}/ReplicatedLogs/{DATABASE}/{}", self.id)
    }

    /// Returns the path of the log API.
    pub(crate) fn url(&self, rest: &str) -> String {
        format!("/_db/{DATABASE}/_api/log/{}{rest}", self.id)
    }

    fn of(&self, tree: &Value) -> LogState {
        let id = self.id.to_string();
        let part = |part: &str| tree[part]["ReplicatedLogs"][DATABASE][&id].clone();
        LogState {
            target: part("Target"),
            plan: part("Plan"),
            current: part("Current"),
            health: tree["Supervision"]["Health"].clone(),
        }
    }

    pub(crate) fn state(&self) -> LogState {
        self.of(&self.cluster.tree())
    }

    /// Polls the log until the condition is true.
    #[track_caller]
    pub(crate) fn wait(
        &self,
        condition: &str,
        mut reached: impl FnMut(&LogState) -> bool,
    ) -> LogState {
        let mut last = None;
        let found = std::panic::catch_unwind(std::panic::AssertUnwindSafe(|| {
            wait_for(condition, || {
                let state = self.state();
                let found = reached(&state);
                last = Some(state.clone());
                if !found {
                    std::thread::sleep(Duration::from_millis(15));
                }
                found.then_some(state)
            })
        }));
        found.unwrap_or_else(|_| panic!("timeout: {condition}; last state: {last:#?}"))
    }

    /// Waits until this version of the target is reached.
    #[track_caller]
    pub(crate) fn wait_converged(&self, version: u64) -> LogState {
        self.wait("the target version", |state| {
            state.current["supervision"]["targetVersion"] == version && state.is_established()
        })
    }

    /// Waits until the leader is established and all participants are operational.
    #[track_caller]
    pub(crate) fn wait_established(&self) -> LogState {
        self.wait("operational participants", |state| {
            state.is_established() && state.participants().iter().all(|id| state.is_operational(id))
        })
    }

    /// Changes the target and returns its new version.
    #[track_caller]
    pub(crate) fn edit_target(&self, change: impl Fn(&mut Value)) -> u64 {
        let mut version = 0;
        let edited = self.cluster.client.update(&self.path("Target"), |old| {
            let mut target = old.cloned().unwrap();
            change(&mut target);
            version = target["version"].as_u64().unwrap_or(0) + 1;
            target["version"] = json!(version);
            Ok::<_, agencysh::client::ClientError>(Some(target))
        });
        edited.unwrap();
        version
    }

    /// Changes the target and waits until it is reached.
    #[track_caller]
    pub(crate) fn edit_and_wait(&self, change: impl Fn(&mut Value)) -> LogState {
        let version = self.edit_target(change);
        self.wait_converged(version)
    }

    /// Writes to Plan; paths are relative to the log.
    #[track_caller]
    pub(crate) fn edit_plan(&self, operations: &[(&str, Value)]) {
        let mut all = serde_json::Map::new();
        for (path, operation) in operations {
            all.insert(format!("{}/{path}", self.path("Plan")), operation.clone());
        }
        all.insert("/arango/Plan/Version".to_owned(), json!({ "op": "increment" }));
        self.cluster.write(Transaction::new(Value::Object(all)));
    }

    /// Removes the leader from the current term, as scripts do.
    #[track_caller]
    pub(crate) fn empty_term(&self) {
        self.edit_plan(&[
            ("currentTerm/term", json!({ "op": "increment" })),
            ("currentTerm/leader", json!({ "op": "delete" })),
        ]);
    }

    /// Forbids the election of any participant.
    #[track_caller]
    pub(crate) fn forbid_leaders(&self) {
        self.edit_and_wait(|target| {
            for (_, flags) in target["participants"].as_object_mut().unwrap() {
                flags["allowedAsLeader"] = json!(false);
            }
        });
    }

    /// Allows the election of these servers in Plan, for a log without a leader.
    #[track_caller]
    pub(crate) fn allow_leaders(&self, servers: &[String]) {
        let path = |id: &String| format!("participantsConfig/participants/{id}/allowedAsLeader");
        let paths: Vec<String> = servers.iter().map(path).collect();
        let set = json!({ "op": "set", "new": true });
        let operations: Vec<_> = paths.iter().map(|path| (path.as_str(), set.clone())).collect();
        self.edit_plan(&operations);
    }

    /// Returns a follower according to Plan.
    pub(crate) fn follower(&self) -> String {
        let state = self.state();
        let leader = state.leader().unwrap().to_owned();
        state.participants().into_iter().find(|id| *id != leader).unwrap()
    }

    pub(crate) fn leader(&self) -> String {
        self.state().leader().unwrap().to_owned()
    }

    /// Appends an entry through the coordinator.
    pub(crate) fn insert(&self, value: Value) -> JsonResponse {
        self.cluster.send_to_coordinator("POST", &self.url("/insert"), Some(value))
    }
}

/// Term, generation and number of actions at some time.
pub(crate) struct Baseline {
    term: u64,
    pub(crate) generation: u64,
    actions: usize,
}

impl Baseline {
    pub(crate) fn new(state: &LogState) -> Self {
        Self { term: state.term(), generation: state.generation(), actions: state.trace().len() }
    }

    /// Returns the increments of term and generation, and the new actions.
    pub(crate) fn changes_to(&self, now: &LogState) -> (u64, u64, Vec<String>) {
        let trace = now.trace().split_off(self.actions);
        (now.term() - self.term, now.generation() - self.generation, trace)
    }
}

pub(crate) fn names(names: &[&str]) -> Vec<String> {
    names.iter().map(|&name| name.to_owned()).collect()
}
