//! Servers inside this process: their life cycle, and faults, which have the same effects in a simulation and on
//! loopback.

use std::sync::{Arc, mpsc};
use std::time::Duration;

use agencysh::unstable::launch_cluster;
use agencysh::{Fault, Role, State};
use agencysh_client::AgencyClient;
use agencysh_client::http::{HttpClient, HttpError, HttpOptions, Request, Response};
use agencysh_cluster::{BackendKind, Cluster, ClusterError, LaunchOptions};
use agencysh_emulator::agent::{AgentConfig, CompactionRule};
use agencysh_emulator::environment::Simulation;
use agencysh_in_process::EmulatorSettings;
use serde_json::{Value, json};

use crate::wait::TIMEOUT;

const SEED: u64 = 40;
const POLL_INTERVAL: Duration = Duration::from_millis(10);

/// How long a test watches for something that must not happen.
const SILENCE: Duration = Duration::from_millis(200);

/// Time after which an emulated disk has written the data that nobody has synced.
const WRITE_BACK_DELAY: Duration = Duration::from_secs(5);

const AGENTS: [&str; 3] = ["agent1", "agent2", "agent3"];

/// Makes two tests of a function that takes a backend.
macro_rules! on_both_backends {
    ($test:ident) => {
        mod $test {
            #[test]
            fn simulated() {
                super::$test(super::BackendKind::Simulated);
            }

            #[test]
            fn embedded() {
                super::$test(super::BackendKind::Embedded);
            }
        }
    };
}

struct TestCluster {
    cluster: Cluster,
    agency: AgencyClient,
}

impl TestCluster {
    /// A simulated cluster with one agent.
    fn simulated(dbservers: usize, coordinators: usize) -> Self {
        Self::start(BackendKind::Simulated, 1, dbservers, coordinators)
    }

    fn start(backend: BackendKind, agents: usize, dbservers: usize, coordinators: usize) -> Self {
        Self::launch(
            LaunchOptions::new(backend, agents, dbservers, coordinators),
            EmulatorSettings::default(),
        )
    }

    fn launch(options: LaunchOptions, settings: EmulatorSettings) -> Self {
        let seed = match options.backend {
            BackendKind::Simulated => Some(SEED),
            _ => None,
        };
        let cluster = agencysh_in_process::launch(LaunchOptions { seed, ..options }, settings).unwrap();
        Self {
            agency: cluster.agency().unwrap(),
            cluster,
        }
    }

    fn get(&self, path: &str) -> Value {
        self.agency.get(path).unwrap().unwrap_or_default()
    }

    fn id(&self, name: &str) -> String {
        self.cluster.find(name).unwrap().id.unwrap()
    }

    fn url(&self, name: &str) -> String {
        self.cluster.find(name).unwrap().url
    }

    fn state(&self, name: &str) -> State {
        self.cluster.find(name).unwrap().state
    }

    /// The last heartbeat of a member.
    fn heartbeat(&self, id: &str) -> Value {
        let path = format!("/arango/Sync/ServerStates/{id}");
        let read = self.agency.transient(&[json!([path])]).unwrap();
        read[0].pointer(&path).cloned().unwrap_or_default()
    }

    /// Returns whether a member has sent a heartbeat since the last call.
    fn take_heartbeat(&self, id: &str) -> bool {
        let has_sent = !self.heartbeat(id).is_null();
        if has_sent {
            let path = format!("/arango/Sync/ServerStates/{id}");
            self.agency.transient(&[json!([{ path: {"op": "delete"} }])]).unwrap();
        }
        has_sent
    }

    fn reboot_id(&self, id: &str) -> Value {
        self.get(&format!("Current/ServersKnown/{id}/rebootId"))
    }

    fn sleep(&self, duration: Duration) {
        self.cluster.control().sleep(duration).unwrap();
    }

    /// Time that `work` takes on the clock of the cluster.
    fn measure(&self, work: impl FnOnce()) -> Duration {
        let environment = self.cluster.control().environment();
        let start = environment.now();
        work();
        environment.since(start)
    }

    #[track_caller]
    fn wait_for<T>(&self, condition: &str, mut poll: impl FnMut() -> Option<T>) -> T {
        let environment = self.cluster.control().environment();
        let start = environment.now();
        loop {
            if let Some(value) = poll() {
                return value;
            }
            assert!(environment.since(start) < TIMEOUT, "timeout: {condition}");
            self.sleep(POLL_INTERVAL);
        }
    }

    #[track_caller]
    fn wait_until(&self, condition: &str, mut holds: impl FnMut() -> bool) {
        self.wait_for(condition, || holds().then_some(()));
    }

    fn request(&self, server: &str, method: &str, path: &str, body: &str) -> Request {
        Request::new(method, self.url(server) + path)
            .body(body)
            .timeout(TIMEOUT)
    }

    /// Returns the status and body of the response.
    #[track_caller]
    fn send(&self, server: &str, method: &str, path: &str, body: &str) -> (u16, Value) {
        let request = self.request(server, method, path, body);
        let response = http().send(request, self.cluster.control()).unwrap();
        (
            response.status,
            serde_json::from_slice(&response.body).unwrap_or_default(),
        )
    }

    /// The body of a successful GET.
    #[track_caller]
    fn fetch(&self, server: &str, path: &str) -> Value {
        let (status, body) = self.send(server, "GET", path, "");
        assert_eq!(status, 200, "{path}: {body}");
        body
    }

    /// Sends a request beside the test.
    fn send_in_background(&self, request: Request) -> mpsc::Receiver<Result<Response, HttpError>> {
        let (sender, result) = mpsc::channel();
        let control = self.cluster.control().clone();
        if let Some(simulation) = Simulation::of(&control) {
            let transport = simulation.transport();
            simulation.spawn(async move { drop(sender.send(transport.send(request).await)) });
        } else {
            std::thread::spawn(move || drop(sender.send(http().send(request, &control))));
        }
        result
    }

    /// Waits for the response to a request of [`Self::send_in_background`].
    #[track_caller]
    fn response(&self, waiting: &mpsc::Receiver<Result<Response, HttpError>>) -> Response {
        self.wait_for("the response", || waiting.try_recv().ok()).unwrap()
    }

    fn cut(&self, from: &str, to: &str) {
        let fault = Fault::Cut {
            from: from.into(),
            to: to.into(),
        };
        self.cluster.inject(fault).unwrap();
    }

    fn lose_responses(&self, server: &str, probability: f64) {
        let fault = Fault::LoseResponses {
            server: server.into(),
            probability,
        };
        self.cluster.inject(fault).unwrap();
    }

    /// The name of the agency's leader.
    fn leader(&self) -> String {
        let leader = self.wait_for("a leader", || self.agency.leader().ok());
        self.cluster.find(&leader.id).unwrap().name
    }

    /// `/arango/Test` in the own tree of an agent.
    fn stored_by(&self, agent: &str) -> Value {
        self.send(agent, "POST", "/_api/agency/store", "[]").1["arango"]["Test"].clone()
    }

    /// Sets `/arango/Test` as soon as an agent other than `absent` is the leader.
    fn write_without(&self, absent: &str, value: &str) {
        let write = json!([[{"/arango/Test": value}]]);
        let is_applied = |agent: &&str| {
            let response = self
                .cluster
                .request(agent, "POST", "/_api/agency/write", Some(&write), TIMEOUT);
            response.unwrap().status == 200
        };
        self.wait_until("another leader", || {
            AGENTS.iter().filter(|agent| **agent != absent).any(is_applied)
        });
    }

    /// Creates a replicated log of the database `d` with `dbserver1` as its only participant.
    fn create_log(&self, id: u64, wait_for_sync: bool) {
        let database = json!({"name": "d", "id": "77", "replicationVersion": "2"});
        self.agency.set("Plan/Databases/d", database).unwrap();
        self.agency.increment("Plan/Version", 1).unwrap();

        let target = json!({
            "id": id, "version": 1, "participants": {self.id("dbserver1"): {}},
            "config": {"writeConcern": 1, "softWriteConcern": 1, "waitForSync": wait_for_sync},
            "properties": {"implementation": {"type": "black-hole", "parameters": {}}},
        });
        self.agency
            .set(&format!("Target/ReplicatedLogs/d/{id}"), target)
            .unwrap();
        self.wait_for_leadership(id);
    }

    /// Waits until the running instance of `dbserver1` leads a log.
    fn wait_for_leadership(&self, log: u64) {
        let path = format!("/_db/d/_api/log/{log}/local-status");
        self.wait_until("leadership", || {
            self.send("dbserver1", "GET", &path, "").1["result"]["leadershipEstablished"] == true
        });
    }

    /// Appends a text to a log, and waits for its commit.
    #[track_caller]
    fn insert(&self, log: u64, text: &str) {
        let path = format!("/_db/d/_api/log/{log}/insert");
        let (status, body) = self.send("dbserver1", "POST", &path, &json!(text).to_string());
        assert_eq!(status, 201, "{body}");
    }

    /// The texts in a log of `dbserver1`.
    fn texts(&self, log: u64) -> Vec<String> {
        let head = self.fetch("dbserver1", &format!("/_db/d/_api/log/{log}/head?limit=100"));
        let entries = head["result"].as_array().unwrap().iter();
        entries
            .filter_map(|entry| Some(entry["payload"].as_str()?.to_owned()))
            .collect()
    }
}

fn http() -> HttpClient {
    HttpClient::new(HttpOptions::default()).unwrap()
}

/// Spec: S1
#[test]
fn every_member_of_a_fresh_cluster_is_registered() {
    let test = TestCluster::simulated(3, 2);
    let servers = test.cluster.servers().unwrap();
    let names: Vec<&str> = servers.iter().map(|server| server.name.as_str()).collect();
    let expected = [
        "agent1",
        "dbserver1",
        "dbserver2",
        "dbserver3",
        "coordinator1",
        "coordinator2",
    ];
    assert_eq!(names, expected);

    let mut short_names = Vec::new();
    for server in servers.iter().filter(|server| server.role != Role::Agent) {
        let id = server.id.as_ref().unwrap();
        let (list, prefix) = match server.role {
            Role::DbServer => ("DBServers", "PRMR-"),
            _ => ("Coordinators", "CRDN-"),
        };
        assert!(id.starts_with(prefix), "{id}");
        assert_eq!(test.get(&format!("Plan/{list}/{id}")), json!("none"));
        assert_eq!(test.get(&format!("Current/{list}/{id}")), json!("none"));
        assert_eq!(test.reboot_id(id), json!(1));
        let registered = test.get(&format!("Current/ServersRegistered/{id}"));
        assert_eq!(registered["endpoint"], server.url.replace("http://", "tcp://"));
        assert_eq!(registered["versionString"], "3.12.7");
        let short = test.get(&format!("Target/MapUniqueToShortID/{id}/ShortName"));
        short_names.push(short.as_str().unwrap().to_owned());
        assert_eq!(test.heartbeat(id)["status"], "SERVING");
    }

    short_names.sort();
    let all = [
        "Coordinator0001",
        "Coordinator0002",
        "DBServer0001",
        "DBServer0002",
        "DBServer0003",
    ];
    assert_eq!(short_names, all);

    test.wait_until("mode", || test.get("Supervision/State/Mode") == "Normal");
    let bootstrap = test.get("Bootstrap");
    assert!(bootstrap.as_str().unwrap().ends_with(": done"), "{bootstrap}");
    assert_eq!(test.get("SystemCollectionsCreated"), json!(true));

    test.wait_until("Foxxmaster", || {
        let master = test.get("Current/Foxxmaster");
        servers
            .iter()
            .any(|server| server.role == Role::Coordinator && master.as_str() == server.id.as_deref())
    });
}

/// Spec: S3
#[test]
fn a_restarted_member_keeps_its_id_and_has_a_new_reboot_id() {
    let test = TestCluster::simulated(1, 1);
    for (name, short_name_stays) in [("dbserver1", true), ("coordinator1", false)] {
        let id = test.id(name);
        let short = format!("Target/MapUniqueToShortID/{id}/ShortName");
        let registered = format!("Current/ServersRegistered/{id}");
        let short_before = test.get(&short);
        let url = test.url(name);
        test.agency
            .set(&format!("{registered}/timestamp"), json!("2000-01-01T00:00:00Z"))
            .unwrap();

        test.cluster.restart(name).unwrap();
        assert_eq!((test.id(name), test.url(name)), (id.clone(), url.clone()));
        assert_eq!(test.reboot_id(&id), json!(2));
        assert!(test.get(&registered)["timestamp"].as_str().unwrap() > "2001");
        assert_eq!(test.get(&short) == short_before, short_name_stays);
        assert_eq!(test.fetch(name, "/_admin/status")["serverInfo"]["rebootId"], json!(2));
    }
}

/// Spec: cluster-model.md §2.3
#[test]
fn a_running_member_adopts_a_larger_reboot_id_and_no_smaller_one() {
    let test = TestCluster::simulated(1, 0);
    let name = "dbserver1";
    let id = test.id("dbserver1");
    let known = || test.fetch(name, "/_admin/status")["serverInfo"]["rebootId"].clone();
    let path = format!("Current/ServersKnown/{id}/rebootId");
    for (written, adopted) in [(5, 5), (3, 5), (6, 6)] {
        test.agency.set(&path, json!(written)).unwrap();
        test.wait_until("adopted", || known() == json!(adopted));
    }

    for invalid in [json!("x"), json!({}), json!(-1), json!(null)] {
        test.agency.set(&path, invalid).unwrap();
    }

    test.agency.set("Plan/Version", json!("invalid")).unwrap();
    test.agency.set(&path, json!(9)).unwrap();
    test.wait_until("adopted", || known() == json!(9));
}

on_both_backends!(a_clean_shutdown_logs_off_and_a_kill_does_not);
/// See cluster-model.md §2.2.
fn a_clean_shutdown_logs_off_and_a_kill_does_not(backend: BackendKind) {
    let test = TestCluster::start(backend, 1, 2, 0);
    let stopped = test.id("dbserver1");
    let killed = test.id("dbserver2");
    let version = test.get("Current/Version");
    test.cluster.stop(&stopped).unwrap();
    test.cluster.kill(&killed).unwrap();

    let exists = |list: &str| {
        let list = test.get(list);
        [&stopped, &killed].map(|id| !list[id.as_str()].is_null())
    };
    assert_eq!(exists("Current/DBServers"), [false, true]);
    assert_eq!(exists("Current/ServersRegistered"), [false, true]);
    assert_eq!(exists("Plan/DBServers"), [true, true]);
    assert_eq!(exists("Current/ServersKnown"), [true, true]);
    assert_eq!(exists("Target/MapUniqueToShortID"), [true, true]);
    assert!(test.get("Current/Version").as_u64() > version.as_u64());
    assert_eq!(test.heartbeat(&stopped)["status"], "SHUTDOWN");

    for name in ["dbserver1", "dbserver2"] {
        assert_eq!(test.state(name), State::Stopped);
        assert!(
            test.cluster.request(name, "GET", "/", None, TIMEOUT).is_err(),
            "it still listens"
        );
        test.cluster.restart(name).unwrap();
    }

    assert_eq!(exists("Current/DBServers"), [true, true]);
    assert_eq!(
        (test.reboot_id(&stopped), test.reboot_id(&killed)),
        (json!(2), json!(2))
    );
}

/// Spec: cluster-model.md §2.2
#[test]
fn a_member_that_leaves_the_cluster_is_forgotten() {
    let test = TestCluster::simulated(1, 1);
    let id = test.id("coordinator1");
    let version = test.get("Plan/Version").as_u64();
    let path = "/_admin/shutdown?remove_from_cluster=1";
    assert_eq!(test.send("coordinator1", "DELETE", path, ""), (200, json!("OK")));

    test.wait_until("stopped", || test.state("coordinator1") == State::Stopped);
    assert_eq!(test.get("Plan/Coordinators"), json!({}));
    assert_eq!(test.get("Current/Coordinators"), json!({}));

    for list in ["Current/ServersKnown", "Current/ServersRegistered"] {
        assert!(test.get(list).get(&id).is_none(), "{list}");
    }
    assert!(test.get("Plan/Version").as_u64() > version);
}

#[test]
fn members_have_the_common_endpoints() {
    let test = TestCluster::simulated(1, 1);
    for (name, role) in [("dbserver1", "PRIMARY"), ("coordinator1", "COORDINATOR")] {
        let id = test.id(name);
        let value = |path: &str| test.fetch(name, path);
        assert_eq!(value("/_api/version")["server"], "arango");
        assert_eq!(test.send(name, "POST", "/_api/version", "").0, 200);
        assert_eq!(value("/_db/_system/_admin/server/id")["id"], json!(id));
        assert_eq!(value("/_admin/server/role")["role"], role);
        assert_eq!(value("/_admin/server/availability")["mode"], "default");

        let status = value("/_admin/status");
        assert_eq!(status["serverInfo"]["state"], "SERVING");
        assert_eq!(status["serverInfo"]["serverId"], json!(id));
        assert_eq!(value("/_admin/log/level")["agency"], "INFO");

        let change = |body| test.send(name, "PUT", "/_admin/log/level", body);
        assert_eq!(change("{\"agency\":\"debug\"}").1["agency"], "DEBUG");
        let reset = test.send(name, "DELETE", "/_admin/log/level", "");
        assert_eq!(reset.1["agency"], "INFO");

        for (invalid, expected) in [("[]", 400), ("{\"nothing\":\"info\"}", 400), ("{", 400)] {
            assert_eq!(change(invalid).0, expected, "{invalid}");
        }

        let status = |method: &str, path: &str| test.send(name, method, path, "").0;
        assert_eq!(status("POST", "/_admin/server/id"), 405);
        assert_eq!(status("PUT", "/_admin/compact?changeLevel=true"), 200);
        assert_eq!(status("POST", "/_admin/routing/reload"), 200);

        // Coordinators return the progress of their shutdown.
        let expected = if role == "COORDINATOR" { 200 } else { 405 };
        assert_eq!(status("GET", "/_admin/shutdown"), expected);
        assert_eq!(status("GET", "/_api/nothing"), 501);
    }

    let dbserver = test.id("dbserver1");
    let forwarded = |path: &str| test.send("coordinator1", "GET", &format!("{path}?serverId={dbserver}"), "");
    assert_eq!(forwarded("/_admin/server/id").1["id"], json!(dbserver));

    // The coordinator handles this itself, as DB-servers do not have this endpoint.
    assert_eq!(forwarded("/_api/collection").0, 200);
}

#[test]
fn a_member_supports_async_jobs() {
    let test = TestCluster::simulated(0, 1);
    let url = test.url("coordinator1");
    let http = http();
    let send = |method: &str, path: &str, is_async: bool| {
        let mut request = Request::new(method, format!("{url}{path}"));
        if is_async {
            request = request.header("x-arango-async", "store");
        }
        http.send(request, test.cluster.control()).unwrap()
    };

    let accepted = send("GET", "/_admin/server/role", true);
    assert_eq!((accepted.status, accepted.body.len()), (202, 0));
    let id = accepted.header("x-arango-async-id").unwrap();
    test.wait_until("done", || send("GET", &format!("/_api/job/{id}"), false).status == 200);
    let result = send("PUT", &format!("/_api/job/{id}"), false);
    let body: Value = serde_json::from_slice(&result.body).unwrap();
    assert_eq!((result.status, &body["role"]), (200, &json!("COORDINATOR")));
    assert_eq!(send("PUT", &format!("/_api/job/{id}"), false).status, 404);
}

#[test]
fn web_pages_of_all_origins_may_read_but_not_write() {
    let test = TestCluster::simulated(0, 1);
    let url = test.url("coordinator1") + "/_api/version";
    let http = http();
    for (method, max_age) in [("OPTIONS", Some("1800")), ("GET", None)] {
        let request = Request::new(method, url.clone()).header("origin", "http://page");
        let response = http.send(request, test.cluster.control()).unwrap();
        assert_eq!(response.header("access-control-allow-origin"), Some("http://page"));
        assert_eq!(response.header("access-control-max-age"), max_age);
        assert_eq!(response.status, 200);
    }

    let shutdown = Request::new("DELETE", test.url("coordinator1") + "/_admin/shutdown");
    let response = http.send(shutdown.header("origin", "http://page"), test.cluster.control());
    assert_eq!(response.unwrap().status, 403);
}

/// On loopback, where the clients are threads that compete.
///
/// Spec: S2
#[test]
fn ids_are_unique_across_clients() {
    let test = TestCluster::start(BackendKind::Embedded, 1, 1, 1);
    let control = test.cluster.control();
    let drawn = control.environment().map_concurrently(0..4, |_| {
        let client = test.cluster.with_control(control.clone()).agency().unwrap();
        (0..20).map(|_| client.unique_id(3).unwrap()).collect::<Vec<_>>()
    });

    let mut firsts = drawn.concat();
    firsts.sort_unstable();
    assert_eq!(firsts.len(), 80);
    assert!(firsts.windows(2).all(|pair| pair[1] >= pair[0] + 3), "{firsts:?}");
}

#[test]
fn impossible_actions_are_rejected() {
    let test = TestCluster::simulated(1, 0);
    let cluster = &test.cluster;
    assert!(matches!(
        cluster.suspend("nobody"),
        Err(ClusterError::UnknownServer { .. })
    ));
    assert!(matches!(
        cluster.restart("nobody"),
        Err(ClusterError::UnknownServer { .. })
    ));

    for name in ["dbserver1", "agent1"] {
        assert!(matches!(cluster.resume(name), Err(ClusterError::WrongState { .. })));
        cluster.suspend(name).unwrap();
        assert!(matches!(cluster.suspend(name), Err(ClusterError::WrongState { .. })));
        cluster.kill(name).unwrap();
        for action in [Cluster::kill, Cluster::power_off, Cluster::stop, Cluster::suspend] {
            assert!(matches!(action(cluster, name), Err(ClusterError::WrongState { .. })));
        }
    }
}

#[test]
fn an_added_dbserver_has_the_next_names_and_is_good() {
    let test = TestCluster::simulated(1, 0);
    let added = test.cluster.add_dbserver().unwrap().id.unwrap();
    assert_eq!(test.id("dbserver2"), added);
    assert_eq!(test.get(&format!("Plan/DBServers/{added}")), "none");
    assert_eq!(
        test.get(&format!("Target/MapUniqueToShortID/{added}/ShortName")),
        "DBServer0002"
    );
    assert_eq!(test.get(&format!("Supervision/Health/{added}/Status")), "GOOD");
}

#[test]
fn agents_alone_are_not_supervised() {
    let settings = EmulatorSettings {
        heartbeat: Duration::from_millis(50),
        ..EmulatorSettings::default()
    };
    let test = TestCluster::launch(LaunchOptions::simulated(1, 0, 0), settings);
    let config = test.agency.config(None).unwrap();
    assert_eq!(config["configuration"]["supervision"], json!(false));
    assert_eq!(test.get("Sync/HeartbeatIntervalMs"), json!(50));
    assert_eq!(test.cluster.servers().unwrap().len(), 1);
}

on_both_backends!(servers_are_good_when_the_cluster_is_handed_over);
fn servers_are_good_when_the_cluster_is_handed_over(backend: BackendKind) {
    let test = TestCluster::start(backend, 3, 3, 2);
    let health = test.get("Supervision/Health");
    for server in test.cluster.servers().unwrap() {
        assert_eq!(server.state, State::Running, "{}", server.name);
        if server.role != Role::Agent {
            assert_eq!(health[server.id.unwrap()]["Status"], "GOOD", "{}", server.name);
        }
    }
}

on_both_backends!(a_server_is_found_by_each_of_its_names);
fn a_server_is_found_by_each_of_its_names(backend: BackendKind) {
    let test = TestCluster::start(backend, 1, 1, 1);
    let short_names = [None, Some("DBServer0001"), Some("Coordinator0001")];
    for (server, short_name) in test.cluster.servers().unwrap().into_iter().zip(short_names) {
        assert_eq!(test.cluster.short_name(&server).unwrap().as_deref(), short_name);

        let id = server.id.as_deref().unwrap();
        let upper_case = server.name.to_uppercase();
        for name in [&*server.name, &upper_case, id, &server.endpoint, &server.url]
            .into_iter()
            .chain(short_name)
        {
            assert_eq!(test.cluster.find(name).unwrap(), server, "{name}");
        }
    }

    for name in ["dbserver2", "DBServer0002", "PRMR-", "tcp://127.0.0.1:1", ""] {
        assert!(
            matches!(test.cluster.find(name), Err(ClusterError::UnknownServer { .. })),
            "{name}"
        );
    }
}

on_both_backends!(a_suspended_member_sends_nothing_and_responds_when_resumed);
/// See cluster-model.md §2.4.
fn a_suspended_member_sends_nothing_and_responds_when_resumed(backend: BackendKind) {
    let settings = EmulatorSettings {
        heartbeat: Duration::from_millis(50),
        ..EmulatorSettings::default()
    };
    let options = LaunchOptions {
        supervision: false,
        ..LaunchOptions::new(backend, 1, 2, 0)
    };
    let test = TestCluster::launch(options, settings);
    let id = test.id("dbserver1");
    let other = test.id("dbserver2");

    test.cluster.suspend("dbserver1").unwrap();
    assert_eq!(test.state("dbserver1"), State::Suspended);
    let waiting = test.send_in_background(test.request("dbserver1", "GET", "/_admin/server/id", ""));

    test.take_heartbeat(&id);
    let mut heartbeats = 0;
    for _ in 0..6 {
        test.wait_until("a heartbeat of the other one", || test.take_heartbeat(&other));
        heartbeats += usize::from(test.take_heartbeat(&id));
    }
    assert!(heartbeats <= 1, "{heartbeats}: only one may have been on its way");
    assert!(waiting.try_recv().is_err());

    test.cluster.resume(&id).unwrap();
    let response = test.response(&waiting);
    assert_eq!(
        serde_json::from_slice::<Value>(&response.body).unwrap()["id"],
        json!(id)
    );
    test.wait_until("a heartbeat", || test.take_heartbeat(&id));
    assert_eq!(test.reboot_id(&id), json!(1), "it is the same incarnation");
}

on_both_backends!(a_suspended_leader_is_replaced_and_catches_up_later);
fn a_suspended_leader_is_replaced_and_catches_up_later(backend: BackendKind) {
    let test = TestCluster::start(backend, 3, 0, 0);
    let old = test.leader();

    test.cluster.suspend(&old).unwrap();
    let waiting = test.send_in_background(test.request(&old, "GET", "/_api/version", ""));
    test.write_without(&old, "during the suspension");
    assert!(waiting.try_recv().is_err());

    test.cluster.resume(&old).unwrap();
    assert_eq!(test.response(&waiting).status, 200);
    test.wait_until("it has caught up", || test.stored_by(&old) == "during the suspension");

    // A suspended agent can be killed, too.
    test.cluster.suspend(&old).unwrap();
    test.cluster.kill(&old).unwrap();
    assert_eq!(test.state(&old), State::Stopped);
}

on_both_backends!(killed_agents_restart_with_their_data_ids_and_ports);
fn killed_agents_restart_with_their_data_ids_and_ports(backend: BackendKind) {
    let test = TestCluster::start(backend, 3, 0, 0);
    let identities = || AGENTS.map(|name| (test.id(name), test.url(name), test.state(name)));
    let before = identities();
    test.agency.set("Test", json!("x")).unwrap();

    for name in AGENTS {
        test.cluster.kill(name).unwrap();
        assert_eq!(test.state(name), State::Stopped);
    }
    for name in AGENTS {
        test.cluster.restart(name).unwrap();
    }
    assert_eq!(identities(), before);
    assert_eq!(test.get("Test"), "x");

    test.cluster.restart("agent2").unwrap();
    test.agency.set("Test", json!("y")).unwrap();
    test.wait_until("it has caught up", || test.stored_by("agent2") == "y");
}

on_both_backends!(killed_agents_keep_their_own_and_received_snapshots);
fn killed_agents_keep_their_own_and_received_snapshots(backend: BackendKind) {
    let configure_agent = Arc::new(|config: &mut AgentConfig| config.compaction = CompactionRule { step: 10, keep: 5 });
    let settings = EmulatorSettings {
        configure_agent,
        ..EmulatorSettings::default()
    };
    let test = TestCluster::launch(LaunchOptions::new(backend, 3, 0, 0), settings);
    let leader = test.leader();
    let follower = AGENTS.into_iter().find(|name| *name != leader).unwrap();

    // The follower misses entries that the others drop.
    test.cluster.kill(follower).unwrap();
    let first = test.agency.push("Test", json!(0)).unwrap();
    for number in 1..64 {
        test.agency.push("Test", json!(number)).unwrap();
    }
    test.wait_until("a compaction", || {
        test.fetch(&leader, "/_api/agency/config")["lastCompactionAt"].as_u64() > Some(first + 20)
    });

    let expected = Value::from_iter(0..64);
    test.cluster.restart(follower).unwrap();
    test.wait_until("it has caught up", || test.stored_by(follower) == expected);

    // When it is alone, it has nothing but its disk.
    for name in AGENTS {
        test.cluster.kill(name).unwrap();
    }
    test.cluster.restart(follower).unwrap();
    test.wait_until("its snapshot", || {
        test.stored_by(follower).as_array().is_some_and(|all| all.len() > 20)
    });

    for name in AGENTS.into_iter().filter(|name| *name != follower) {
        test.cluster.restart(name).unwrap();
    }
    assert_eq!(test.get("Test"), expected);
    for name in AGENTS {
        test.wait_until("all entries, each once", || test.stored_by(name) == expected);
    }
}

const SYNCED_LOG: u64 = 1;
const UNSYNCED_LOG: u64 = 2;

/// A DB-server with one log that waits for the disk, and one that does not.
fn with_logs(backend: BackendKind) -> TestCluster {
    let options = LaunchOptions {
        supervision_frequency: Some(0.1),
        ..LaunchOptions::new(backend, 1, 1, 0)
    };
    let test = TestCluster::launch(options, EmulatorSettings::default());
    test.create_log(SYNCED_LOG, true);
    test.create_log(UNSYNCED_LOG, false);
    test
}

/// Restarts the DB-server of [`with_logs`], and returns the texts of both logs.
fn texts_after_restart(test: &TestCluster) -> [Vec<String>; 2] {
    test.cluster.restart("dbserver1").unwrap();
    [SYNCED_LOG, UNSYNCED_LOG].map(|log| {
        test.wait_for_leadership(log);
        test.texts(log)
    })
}

on_both_backends!(a_kill_keeps_all_entries_of_replicated_logs);
fn a_kill_keeps_all_entries_of_replicated_logs(backend: BackendKind) {
    let test = with_logs(backend);
    test.insert(SYNCED_LOG, "synced");
    test.insert(UNSYNCED_LOG, "cached");

    test.cluster.kill("dbserver1").unwrap();
    assert_eq!(texts_after_restart(&test), [["synced"], ["cached"]]);
}

on_both_backends!(a_power_failure_loses_the_entries_without_wait_for_sync);
fn a_power_failure_loses_the_entries_without_wait_for_sync(backend: BackendKind) {
    let test = with_logs(backend);
    test.insert(SYNCED_LOG, "synced");
    let age = test.measure(|| {
        test.insert(UNSYNCED_LOG, "cached");
        test.cluster.power_off("dbserver1").unwrap();
    });

    let [synced, unsynced] = texts_after_restart(&test);
    assert_eq!(synced, ["synced"]);
    assert!(unsynced.is_empty() || age >= WRITE_BACK_DELAY, "{unsynced:?}");
}

#[test]
fn a_power_failure_keeps_the_entries_that_have_been_written_back() {
    let test = with_logs(BackendKind::Simulated);
    test.insert(UNSYNCED_LOG, "old");
    test.sleep(Duration::from_secs(1));
    test.insert(UNSYNCED_LOG, "recent");
    test.sleep(WRITE_BACK_DELAY - Duration::from_secs(1));

    test.cluster.power_off("dbserver1").unwrap();
    assert_eq!(texts_after_restart(&test)[1], ["old"]);
}

on_both_backends!(an_isolated_leader_is_replaced_and_catches_up_after_the_partition);
fn an_isolated_leader_is_replaced_and_catches_up_after_the_partition(backend: BackendKind) {
    let test = TestCluster::start(backend, 3, 0, 0);
    let old = test.leader();

    test.cluster.partition(&[[&old]]).unwrap();
    test.write_without(&old, "during the partition");
    // Clients still reach it.
    let id = test.id(&old);
    test.wait_until("it has resigned", || {
        test.fetch(&old, "/_api/agency/config")["leaderId"] != id
    });
    assert_eq!(test.stored_by(&old), Value::Null);

    test.cluster.heal().unwrap();
    test.wait_until("it has caught up", || test.stored_by(&old) == "during the partition");
    assert_eq!(test.get("Test"), "during the partition");
}

on_both_backends!(a_cut_stops_one_direction_only);
fn a_cut_stops_one_direction_only(backend: BackendKind) {
    let test = TestCluster::start(backend, 1, 1, 1);
    test.create_log(1, false);
    let insert = |text: &str| {
        let request = test.request(
            "coordinator1",
            "POST",
            "/_db/d/_api/log/1/insert",
            &json!(text).to_string(),
        );
        test.send_in_background(request)
    };

    // The coordinator's request waits.
    test.cut("coordinator1", "dbserver1");
    let waiting = insert("late");
    test.sleep(SILENCE);
    assert!(waiting.try_recv().is_err() && test.texts(1).is_empty());
    test.cluster.heal().unwrap();
    assert_eq!(test.response(&waiting).status, 201);

    // Its request arrives, but the response does not.
    test.cut("dbserver1", "coordinator1");
    let waiting = insert("unconfirmed");
    test.wait_until("the entry", || test.texts(1) == ["late", "unconfirmed"]);
    test.sleep(SILENCE);
    assert!(waiting.try_recv().is_err());
    test.cluster.heal().unwrap();
    test.response(&waiting);
    assert_eq!(test.texts(1), ["late", "unconfirmed"]);
}

on_both_backends!(a_delay_applies_to_the_requests_and_responses_of_one_server);
fn a_delay_applies_to_the_requests_and_responses_of_one_server(backend: BackendKind) {
    const DELAY: Duration = Duration::from_millis(150);
    let test = TestCluster::start(backend, 1, 1, 1);
    let assert_delays = |server: &str, path: &str, delays: u32| {
        let time = test.measure(|| drop(test.fetch(server, path)));
        assert!(time >= DELAY * delays, "{server} {path}: {time:?}");
        // Only a simulation has an upper bound.
        assert!(
            backend == BackendKind::Embedded || time < DELAY * delays + Duration::from_millis(20),
            "{server} {path}: {time:?}"
        );
    };
    let forwarded = format!("/_admin/server/id?serverId={}", test.id("dbserver1"));

    test.cluster
        .inject(Fault::Delay {
            server: "coordinator1".into(),
            delay: DELAY,
        })
        .unwrap();
    assert_delays("coordinator1", "/_api/version", 1);
    assert_delays("coordinator1", &forwarded, 2);
    assert_delays("dbserver1", "/_api/version", 0);

    test.cluster.heal().unwrap();
    assert_delays("coordinator1", &forwarded, 0);
}

on_both_backends!(a_write_whose_response_is_lost_is_applied_exactly_once);
fn a_write_whose_response_is_lost_is_applied_exactly_once(backend: BackendKind) {
    let test = TestCluster::start(backend, 1, 0, 0);
    test.lose_responses("agent1", 1.0);
    let increment = json!([[{"/arango/Test": {"op": "increment"}}]]);
    let result = test
        .cluster
        .request("agent1", "POST", "/_api/agency/write", Some(&increment), TIMEOUT);
    assert!(matches!(result, Err(ClusterError::Request { .. })), "{result:?}");
    test.cluster.heal().unwrap();
    assert_eq!(test.get("Test"), 1);

    // The client finds out what has happened.
    test.lose_responses("agent1", 0.25);
    for _ in 0..20 {
        test.agency.increment("Test", 1).unwrap();
    }
    test.cluster.heal().unwrap();
    assert_eq!(test.get("Test"), 21);
}

#[test]
fn an_interrupted_restart_leaves_no_server_behind() {
    let cluster = launch_cluster(LaunchOptions::simulated(1, 1, 0).with_seed(SEED)).unwrap();
    let url = cluster.find("dbserver1").unwrap().url;
    cluster.kill("dbserver1").unwrap();
    cluster.suspend("agent1").unwrap();

    let impatient = cluster.with_control(cluster.control().independent_after(Duration::from_secs(1)));
    impatient.restart("dbserver1").unwrap_err();
    cluster.resume("agent1").unwrap();
    cluster.control().sleep(Duration::from_secs(30)).unwrap();

    let request = Request::new("GET", format!("{url}/_api/version"));
    let response = http().send(request, cluster.control());
    assert!(matches!(response, Err(HttpError::Unreachable { .. })), "{response:?}");
    cluster.restart("dbserver1").unwrap();
}
