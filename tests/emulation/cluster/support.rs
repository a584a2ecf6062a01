//! Simulated clusters and replicated logs for tests.

use std::cell::Cell;
use std::collections::{BTreeMap, BTreeSet};
use std::time::Duration;

use agencysh::Role;
use agencysh_client::http::{HttpError, Request, Response};
use agencysh_client::{AgencyClient, Transaction};
use agencysh_cluster::{Cluster, LaunchOptions};
use agencysh_in_process::EmulatorSettings;
use serde_json::{Value, json};

use crate::simulated::{self, Task, try_wait_for};
pub(crate) use crate::simulated::{wait_for, wait_until};

/// Longer than any server holds a request.
const REQUEST_TIMEOUT: Duration = Duration::from_secs(600);

/// Virtual time between two reads of large parts of the tree, which are expensive.
const TREE_POLL_INTERVAL: Duration = Duration::from_millis(400);

/// Database of all logs.
pub(crate) const DATABASE: &str = "d";

#[derive(Debug)]
pub(crate) struct JsonResponse {
    pub(crate) status: u16,
    pub(crate) body: Value,
}

impl From<Response> for JsonResponse {
    fn from(response: Response) -> Self {
        let body = serde_json::from_slice(&response.body).unwrap_or(Value::Null);
        Self {
            status: response.status,
            body,
        }
    }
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
        assert_eq!(
            (self.status, &self.body["errorNum"]),
            (status, &json!(number)),
            "{self:?}"
        );
    }
}

/// A simulated cluster with a client of its agency.
pub(crate) struct TestCluster {
    pub(crate) control: Cluster,
    pub(crate) client: AgencyClient,
    next_unique: Cell<u64>,
}

impl TestCluster {
    /// Starts a cluster with one agent.
    pub(crate) fn with_members(dbservers: usize, coordinators: usize) -> Self {
        let settings = EmulatorSettings {
            // The servers need a second to become GOOD; frequent checks would be a large part of a short test.
            ready_poll_interval: Duration::from_millis(50),
            ..EmulatorSettings::default()
        };
        Self::start_with(simulated::options(1, dbservers, coordinators), settings)
    }

    /// Starts a cluster with the default timings and with [`DATABASE`].
    pub(crate) fn start(options: LaunchOptions) -> Self {
        Self::start_with(options, EmulatorSettings::default())
    }

    fn start_with(options: LaunchOptions, settings: EmulatorSettings) -> Self {
        let control = simulated::launch(options, settings);
        let client = control.agency().unwrap();
        let cluster = Self {
            control,
            client,
            next_unique: Cell::new(500_000_000),
        };

        let database = json!({
            "name": DATABASE, "id": "77", "replicationVersion": "2", "replicationFactor": 3,
        });
        cluster.write(
            Transaction::new()
                .set(format!("/arango/Plan/Databases/{DATABASE}"), database)
                .set(format!("/arango/Plan/Collections/{DATABASE}"), json!({}))
                .increment("/arango/Plan/Version"),
        );
        cluster
    }

    /// Returns the tree below `/arango`.
    pub(crate) fn tree(&self) -> Value {
        self.client.get("/arango").unwrap().unwrap_or_default()
    }

    /// Polls the tree until the closure returns a value.
    #[track_caller]
    pub(crate) fn wait<T>(&self, condition: &str, mut probe: impl FnMut(&Value) -> Option<T>) -> T {
        let Some(value) = try_wait_for(TREE_POLL_INTERVAL, || probe(&self.tree())) else {
            panic!("timeout: {condition}; last state: {:#}", self.tree()["Current"]);
        };
        value
    }

    /// Polls the tree until the condition is true.
    #[track_caller]
    pub(crate) fn wait_until(&self, condition: &str, mut is_met: impl FnMut(&Value) -> bool) {
        self.wait(condition, |tree| is_met(tree).then_some(()));
    }

    /// Checks that the transaction is applied.
    #[track_caller]
    pub(crate) fn write(&self, transaction: Transaction) {
        let outcome = self.client.write(std::slice::from_ref(&transaction)).unwrap();
        assert!(outcome.all_applied(), "{transaction:?}");
    }

    /// Returns the ids of all DB-servers.
    pub(crate) fn dbservers(&self) -> Vec<String> {
        self.ids(Role::DbServer)
    }

    /// Returns the ids of all coordinators.
    pub(crate) fn coordinators(&self) -> Vec<String> {
        self.ids(Role::Coordinator)
    }

    pub(crate) fn ids(&self, role: Role) -> Vec<String> {
        let servers = self.control.servers_with(role).unwrap();
        servers.into_iter().map(|server| server.id.unwrap()).collect()
    }

    /// Returns the id of the agency's leader; waits for one.
    pub(crate) fn agency_leader(&self) -> String {
        self.client.leader().unwrap().id
    }

    /// Returns the id of the first coordinator.
    pub(crate) fn coordinator(&self) -> String {
        self.coordinators()[0].clone()
    }

    /// Returns the status in `Supervision/Health`.
    pub(crate) fn status(&self, server: &str) -> String {
        let status = self.client.get(&format!("Supervision/Health/{server}/Status")).unwrap();
        status
            .and_then(|status| status.as_str().map(str::to_owned))
            .unwrap_or_default()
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
    pub(crate) fn send_to(&self, server: &str, method: &str, path: &str, body: Option<Value>) -> JsonResponse {
        self.control
            .request(server, method, path, body.as_ref(), REQUEST_TIMEOUT)
            .unwrap()
            .into()
    }

    pub(crate) fn send_to_coordinator(&self, method: &str, path: &str, body: Option<Value>) -> JsonResponse {
        self.send_to(&self.coordinator(), method, path, body)
    }

    /// Sends a request to the first coordinator in the background. The client disconnects after `timeout`.
    pub(crate) fn spawn_request(
        &self,
        method: &str,
        path: &str,
        body: Value,
        timeout: Option<Duration>,
    ) -> Task<Result<JsonResponse, HttpError>> {
        let url = self.control.find(&self.coordinator()).unwrap().url;
        let request = Request::new(method, format!("{url}{path}")).timeout(timeout.unwrap_or(REQUEST_TIMEOUT));
        let request = request
            .header("content-type", "application/json")
            .body(body.to_string());

        let transport = simulated::transport();
        Task::spawn(async move { transport.send(request).await.map(JsonResponse::from) })
    }

    /// Returns a unique number.
    pub(crate) fn unique(&self) -> u64 {
        self.next_unique.replace(self.next_unique.get() + 1)
    }

    /// Creates a log with version 1 on these servers, and waits until it is ready.
    pub(crate) fn create_log(&self, servers: &[String], change: impl FnOnce(&mut Value)) -> ReplicatedLog<'_> {
        let log = self.request_log(servers, change);
        log.wait_converged(1);
        log
    }

    /// Writes the target of a log with version 1 on these servers.
    pub(crate) fn request_log(&self, servers: &[String], change: impl FnOnce(&mut Value)) -> ReplicatedLog<'_> {
        let id = self.unique();
        let participants: BTreeMap<_, _> = servers.iter().map(|server| (server, json!({}))).collect();
        let mut target = json!({
            "id": id, "version": 1, "participants": participants,
            "config": { "writeConcern": 2, "softWriteConcern": 2, "waitForSync": false },
            "properties": { "implementation": { "type": "black-hole", "parameters": {} } },
            "supervision": { "maxActionsTraceLength": 100 },
        });
        change(&mut target);

        let log = ReplicatedLog { cluster: self, id };
        self.write(
            Transaction::new()
                .set(log.path("Target"), target)
                .increment("/arango/Target/Version"),
        );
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
        self.plan["participantsConfig"]["config"]["effectiveWriteConcern"]
            .as_u64()
            .unwrap_or(0)
    }

    /// Returns the types in the status report.
    pub(crate) fn reports(&self) -> Vec<String> {
        let reports = self.current["supervision"]["StatusReport"].as_array();
        let names = reports
            .into_iter()
            .flatten()
            .filter_map(|report| report["type"].as_str());
        names.map(str::to_owned).collect()
    }

    /// Returns the types of all actions so far, without the suffix `Action`.
    pub(crate) fn trace(&self) -> Vec<String> {
        let actions = self.current["actions"].as_array();
        let names = actions
            .into_iter()
            .flatten()
            .filter_map(|action| action["desc"]["type"].as_str());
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

    pub(crate) fn state(&self) -> LogState {
        let [target, plan, current] = ["Target", "Plan", "Current"].map(|part| self.path(part));
        let health = "/arango/Supervision/Health";
        let tree = self.cluster.client.read(&[&target, &plan, &current, health]).unwrap();

        let subtree = |path: &str| tree.pointer(path).cloned().unwrap_or_default();
        LogState {
            target: subtree(&target),
            plan: subtree(&plan),
            current: subtree(&current),
            health: subtree(health),
        }
    }

    /// Polls the log until the condition is true.
    #[track_caller]
    pub(crate) fn wait(&self, condition: &str, mut reached: impl FnMut(&LogState) -> bool) -> LogState {
        let Some(state) = try_wait_for(TREE_POLL_INTERVAL, || Some(self.state()).filter(&mut reached)) else {
            panic!("timeout: {condition}; last state: {:#?}", self.state());
        };
        state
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
            Ok::<_, agencysh_client::ClientError>(Some(target))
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
        let mut absolute = serde_json::Map::new();
        for (path, operation) in operations {
            absolute.insert(format!("{}/{path}", self.path("Plan")), operation.clone());
        }
        absolute.insert("/arango/Plan/Version".to_owned(), json!({ "op": "increment" }));
        self.cluster
            .write(Transaction::from_parts(absolute, serde_json::Map::new()));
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
        let paths: Vec<String> = servers
            .iter()
            .map(|id| format!("participantsConfig/participants/{id}/allowedAsLeader"))
            .collect();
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
        self.cluster
            .send_to_coordinator("POST", &self.url("/insert"), Some(value))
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
        Self {
            term: state.term(),
            generation: state.generation(),
            actions: state.trace().len(),
        }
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
