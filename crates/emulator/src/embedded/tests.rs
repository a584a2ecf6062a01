//! Members of embedded clusters, tested over HTTP and through the agency.

use std::sync::Arc;
use std::time::{Duration, Instant};

use serde_json::{Value, json};

use super::{ClusterConfig, ClusterSize, EmbeddedCluster, ServerState};
use crate::EmulatorError;
use agencysh_client::http::{Endpoint, HttpClient, HttpError, HttpOptions, Request};
use agencysh_client::{AgencyClient, ClientOptions, Deadline};

/// Long enough for all tests here on a busy machine.
const TIMEOUT: Duration = Duration::from_secs(30);

/// A short interval, so that tests see the next heartbeat soon.
const HEARTBEAT: Duration = Duration::from_millis(50);

struct TestCluster {
    cluster: EmbeddedCluster,
    agency: AgencyClient,
}

impl TestCluster {
    fn start(dbservers: usize, coordinators: usize) -> Self {
        let size = ClusterSize { agents: 1, dbservers, coordinators };
        let cluster = EmbeddedCluster::start_configured(
            size,
            ClusterConfig { heartbeat: HEARTBEAT, ..ClusterConfig::default() },
        )
        .unwrap();
        let endpoints = cluster.endpoints();
        let endpoints = endpoints.iter().map(|url| Endpoint::parse(url).unwrap());
        let options = ClientOptions { endpoints: endpoints.collect(), ..ClientOptions::default() };
        let agency = AgencyClient::new(options, Deadline::default()).unwrap();
        Self { cluster, agency }
    }

    fn get(&self, path: &str) -> Value {
        self.agency.get(path).unwrap().unwrap_or_default()
    }

    fn id(&self, name: &str) -> String {
        let servers = self.cluster.servers();
        servers.iter().find(|server| server.name == name).unwrap().id.clone()
    }

    fn url(&self, name: &str) -> String {
        let servers = self.cluster.servers();
        servers.iter().find(|server| server.name == name).unwrap().url.clone()
    }

    fn state(&self, name: &str) -> ServerState {
        let servers = self.cluster.servers();
        servers.iter().find(|server| server.name == name).unwrap().state
    }

    /// The last heartbeat of a member.
    fn heartbeat(&self, id: &str) -> Value {
        let path = format!("/arango/Sync/ServerStates/{id}");
        let read = self.agency.transient(&[json!([path])]).unwrap();
        read[0].pointer(&path).cloned().unwrap_or_default()
    }

    fn reboot_id(&self, id: &str) -> Value {
        self.get(&format!("Current/ServersKnown/{id}/rebootId"))
    }
}

fn send(
    method: &str,
    url: String,
    body: &str,
    timeout: Duration,
) -> Result<(u16, Value), HttpError> {
    let http = HttpClient::new(HttpOptions { timeout, ..HttpOptions::default() })?;
    let response = http.send(Request::new(method, url).body(body), &Deadline::default())?;
    Ok((response.status, serde_json::from_slice(&response.body).unwrap_or_default()))
}

fn get(url: String) -> (u16, Value) {
    send("GET", url, "", TIMEOUT).unwrap()
}

#[track_caller]
fn wait_for(condition: &str, mut holds: impl FnMut() -> bool) {
    let begin = Instant::now();
    while !holds() {
        assert!(begin.elapsed() < TIMEOUT, "timeout: {condition}");
        std::thread::sleep(Duration::from_millis(10));
    }
}

#[test]
fn s1_every_member_of_a_fresh_cluster_is_registered() {
    let test = TestCluster::start(3, 2);
    let servers = test.cluster.servers();
    let names: Vec<&str> = servers.iter().map(|server| server.name.as_str()).collect();
    let expected =
        ["agent1", "dbserver1", "dbserver2", "dbserver3", "coordinator1", "coordinator2"];
    assert_eq!(names, expected);
    let mut short_names = Vec::new();
    for server in servers.iter().filter(|server| server.role != "agent") {
        let id = &server.id;
        let (list, prefix) = match server.role {
            "dbserver" => ("DBServers", "PRMR-"),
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
        wait_for("heartbeat", || test.heartbeat(id)["status"] == "SERVING");
    }
    short_names.sort();
    let all =
        ["Coordinator0001", "Coordinator0002", "DBServer0001", "DBServer0002", "DBServer0003"];
    assert_eq!(short_names, all);
    wait_for("mode", || test.get("Supervision/State/Mode") == "Normal");
    let bootstrap = test.get("Bootstrap");
    assert!(bootstrap.as_str().unwrap().ends_with(": done"), "{bootstrap}");
    assert_eq!(test.get("SystemCollectionsCreated"), json!(true));
    wait_for("Foxxmaster", || {
        let master = test.get("Current/Foxxmaster");
        servers.iter().any(|server| server.role == "coordinator" && master == *server.id)
    });
}

#[test]
fn s2_ids_are_unique_across_clients() {
    let test = TestCluster::start(1, 1);
    let threads: Vec<_> = (0..4)
        .map(|_| {
            let endpoints = test.cluster.endpoints();
            std::thread::spawn(move || {
                let endpoints = endpoints.iter().map(|url| Endpoint::parse(url).unwrap());
                let options =
                    ClientOptions { endpoints: endpoints.collect(), ..ClientOptions::default() };
                let client = AgencyClient::new(options, Deadline::default()).unwrap();
                (0..20).map(|_| client.unique_id(3).unwrap()).collect::<Vec<_>>()
            })
        })
        .collect();
    let mut firsts: Vec<u64> =
        threads.into_iter().flat_map(|thread| thread.join().unwrap()).collect();
    firsts.sort_unstable();
    assert_eq!(firsts.len(), 80);
    assert!(firsts.windows(2).all(|pair| pair[1] >= pair[0] + 3), "{firsts:?}");
}

#[test]
fn s3_a_restarted_member_keeps_its_id_and_has_a_new_reboot_id() {
    let test = TestCluster::start(1, 1);
    for (name, short_name_stays) in [("dbserver1", true), ("coordinator1", false)] {
        let id = test.id(name);
        let short = format!("Target/MapUniqueToShortID/{id}/ShortName");
        let registered = format!("Current/ServersRegistered/{id}");
        let (short_before, url) = (test.get(&short), test.url(name));
        test.agency.set(&format!("{registered}/timestamp"), json!("2000-01-01T00:00:00Z")).unwrap();
        test.cluster.restart(name).unwrap();
        assert_eq!((test.id(name), test.url(name)), (id.clone(), url.clone()));
        assert_eq!(test.reboot_id(&id), json!(2));
        assert!(test.get(&registered)["timestamp"].as_str().unwrap() > "2001");
        assert_eq!(test.get(&short) == short_before, short_name_stays);
        assert_eq!(get(format!("{url}/_admin/status")).1["serverInfo"]["rebootId"], json!(2));
    }
}

#[test]
fn c2_3_a_running_member_adopts_a_larger_reboot_id_and_no_smaller_one() {
    let test = TestCluster::start(1, 0);
    let (id, url) = (test.id("dbserver1"), test.url("dbserver1"));
    let known = || get(format!("{url}/_admin/status")).1["serverInfo"]["rebootId"].clone();
    let path = format!("Current/ServersKnown/{id}/rebootId");
    for (written, adopted) in [(5, 5), (3, 5), (6, 6)] {
        test.agency.set(&path, json!(written)).unwrap();
        wait_for("adopted", || known() == json!(adopted));
    }
    for invalid in [json!("x"), json!({}), json!(-1), json!(null)] {
        test.agency.set(&path, invalid).unwrap();
    }
    test.agency.set("Plan/Version", json!("invalid")).unwrap();
    test.agency.set(&path, json!(9)).unwrap();
    wait_for("adopted", || known() == json!(9));
}

#[test]
fn c2_2_a_clean_shutdown_logs_off_and_a_kill_does_not() {
    let test = TestCluster::start(2, 0);
    let (stopped, killed) = (test.id("dbserver1"), test.id("dbserver2"));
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
        assert_eq!(test.state(name), ServerState::Stopped);
        assert!(send("GET", test.url(name), "", TIMEOUT).is_err(), "it still listens");
        test.cluster.restart(name).unwrap();
    }
    assert_eq!(exists("Current/DBServers"), [true, true]);
    assert_eq!((test.reboot_id(&stopped), test.reboot_id(&killed)), (json!(2), json!(2)));
}

#[test]
fn c2_2_a_member_that_leaves_the_cluster_is_forgotten() {
    let test = TestCluster::start(1, 1);
    let id = test.id("coordinator1");
    let version = test.get("Plan/Version").as_u64();
    let url = format!("{}/_admin/shutdown?remove_from_cluster=1", test.url("coordinator1"));
    assert_eq!(send("DELETE", url, "", TIMEOUT).unwrap(), (200, json!("OK")));
    wait_for("stopped", || test.state("coordinator1") == ServerState::Stopped);
    wait_for("removed", || test.get("Plan/Coordinators") == json!({}));
    assert_eq!(test.get("Current/Coordinators"), json!({}));
    for list in ["Current/ServersKnown", "Current/ServersRegistered"] {
        assert!(test.get(list).get(&id).is_none(), "{list}");
    }
    assert!(test.get("Plan/Version").as_u64() > version);
}

#[test]
fn c2_4_a_paused_member_sends_nothing_and_responds_when_resumed() {
    let test = Arc::new(TestCluster::start(2, 0));
    let (id, other, url) = (test.id("dbserver1"), test.id("dbserver2"), test.url("dbserver1"));
    test.cluster.suspend("dbserver1").unwrap();
    assert_eq!(test.state("dbserver1"), ServerState::Suspended);
    let id_url = format!("{url}/_admin/server/id");
    let result = send("GET", id_url.clone(), "", Duration::from_millis(200));
    assert!(result.is_err(), "{result:?}");
    // one heartbeat may be in flight
    let heartbeat_time = |id: &str| test.heartbeat(id)["time"].clone();
    let (before, other_before) = (heartbeat_time(&id), heartbeat_time(&other));
    wait_for("time passes", || {
        heartbeat_time(&other) != other_before && heartbeat_time(&other) != before
    });
    let silent_since = heartbeat_time(&id);
    let now = heartbeat_time(&other);
    wait_for("time passes", || heartbeat_time(&other) != now);
    assert_eq!(heartbeat_time(&id), silent_since);
    let waiting = std::thread::spawn(move || send("GET", id_url, "", TIMEOUT));
    test.cluster.resume(&id).unwrap();
    assert_eq!(waiting.join().unwrap().unwrap().1["id"], json!(id));
    wait_for("heartbeat", || heartbeat_time(&id) != silent_since);
    assert_eq!(test.reboot_id(&id), json!(1), "it is the same incarnation");
}

#[test]
fn members_have_the_common_endpoints() {
    let test = TestCluster::start(1, 1);
    for (name, role) in [("dbserver1", "PRIMARY"), ("coordinator1", "COORDINATOR")] {
        let (url, id) = (test.url(name), test.id(name));
        let value = |path: &str| {
            let (status, body) = get(format!("{url}{path}"));
            assert_eq!(status, 200, "{path}: {body}");
            body
        };
        assert_eq!(value("/_api/version")["server"], "arango");
        assert_eq!(send("POST", format!("{url}/_api/version"), "", TIMEOUT).unwrap().0, 200);
        assert_eq!(value("/_db/_system/_admin/server/id")["id"], json!(id));
        assert_eq!(value("/_admin/server/role")["role"], role);
        assert_eq!(value("/_admin/server/availability")["mode"], "default");
        let status = value("/_admin/status");
        assert_eq!(status["serverInfo"]["state"], "SERVING");
        assert_eq!(status["serverInfo"]["serverId"], json!(id));
        assert_eq!(value("/_admin/log/level")["agency"], "INFO");
        let change = |body| send("PUT", format!("{url}/_admin/log/level"), body, TIMEOUT).unwrap();
        assert_eq!(change("{\"agency\":\"debug\"}").1["agency"], "DEBUG");
        let reset = send("DELETE", format!("{url}/_admin/log/level"), "", TIMEOUT).unwrap();
        assert_eq!(reset.1["agency"], "INFO");
        for (invalid, expected) in [("[]", 400), ("{\"nothing\":\"info\"}", 400), ("{", 400)] {
            assert_eq!(change(invalid).0, expected, "{invalid}");
        }
        let status =
            |method: &str, path: &str| send(method, format!("{url}{path}"), "", TIMEOUT).unwrap().0;
        assert_eq!(status("POST", "/_admin/server/id"), 405);
        assert_eq!(status("PUT", "/_admin/compact?changeLevel=true"), 200);
        assert_eq!(status("POST", "/_admin/routing/reload"), 200);
        // coordinators return the progress of their shutdown
        let expected = if role == "COORDINATOR" { 200 } else { 405 };
        assert_eq!(status("GET", "/_admin/shutdown"), expected);
        assert_eq!(status("GET", "/_api/nothing"), 501);
    }
    let (url, dbserver) = (test.url("coordinator1"), test.id("dbserver1"));
    let forwarded = |path: &str| get(format!("{url}{path}?serverId={dbserver}"));
    assert_eq!(forwarded("/_admin/server/id").1["id"], json!(dbserver));
    // handled by the coordinator: DB-servers do not have this endpoint
    assert_eq!(forwarded("/_api/collection").0, 200);
}

#[test]
fn a_member_supports_async_jobs() {
    let test = TestCluster::start(0, 1);
    let url = test.url("coordinator1");
    let http = HttpClient::new(HttpOptions::default()).unwrap();
    let send = |method: &str, path: &str, is_async: bool| {
        let mut request = Request::new(method, format!("{url}{path}"));
        if is_async {
            request = request.header("x-arango-async", "store");
        }
        http.send(request, &Deadline::default()).unwrap()
    };
    let accepted = send("GET", "/_admin/server/role", true);
    assert_eq!((accepted.status, accepted.body.len()), (202, 0));
    let id = accepted.header("x-arango-async-id").unwrap();
    wait_for("done", || send("GET", &format!("/_api/job/{id}"), false).status == 200);
    let result = send("PUT", &format!("/_api/job/{id}"), false);
    let body: Value = serde_json::from_slice(&result.body).unwrap();
    assert_eq!((result.status, &body["role"]), (200, &json!("COORDINATOR")));
    assert_eq!(send("PUT", &format!("/_api/job/{id}"), false).status, 404);
}

#[test]
fn web_pages_of_all_origins_may_read_but_not_write() {
    let test = TestCluster::start(0, 1);
    let url = test.url("coordinator1") + "/_api/version";
    let http = HttpClient::new(HttpOptions::default()).unwrap();
    for (method, max_age) in [("OPTIONS", Some("1800")), ("GET", None)] {
        let request = Request::new(method, url.clone()).header("origin", "http://page");
        let response = http.send(request, &Deadline::default()).unwrap();
        assert_eq!(response.header("access-control-allow-origin"), Some("http://page"));
        assert_eq!(response.header("access-control-max-age"), max_age);
        assert_eq!(response.status, 200);
    }

    let shutdown = Request::new("DELETE", test.url("coordinator1") + "/_admin/shutdown");
    let response = http.send(shutdown.header("origin", "http://page"), &Deadline::default());
    assert_eq!(response.unwrap().status, 403);
}

#[test]
fn impossible_actions_are_rejected() {
    let test = TestCluster::start(1, 0);
    let agent = test.cluster.agency().agent_ids()[0].clone();
    let cluster = &test.cluster;
    assert!(matches!(cluster.resume(&agent), Err(EmulatorError::WrongState { .. })));
    assert!(matches!(cluster.restart(&agent), Err(EmulatorError::NotPersistent { .. })));
    assert!(matches!(cluster.suspend("nobody"), Err(EmulatorError::UnknownServer { .. })));
    assert!(matches!(cluster.resume("dbserver1"), Err(EmulatorError::WrongState { .. })));
    cluster.suspend("dbserver1").unwrap();
    assert!(matches!(cluster.suspend("dbserver1"), Err(EmulatorError::WrongState { .. })));
    cluster.kill("dbserver1").unwrap();
    assert!(matches!(cluster.kill("dbserver1"), Err(EmulatorError::WrongState { .. })));
    assert!(matches!(cluster.restart("nobody"), Err(EmulatorError::UnknownServer { .. })));
    let added = test.cluster.add_dbserver().unwrap();
    assert_eq!(test.id("dbserver2"), added);
    assert_eq!(test.get(&format!("Plan/DBServers/{added}")), json!("none"));
    let short = test.get(&format!("Target/MapUniqueToShortID/{added}/ShortName"));
    assert_eq!(short, "DBServer0002");
}

#[test]
fn agents_alone_are_not_supervised() {
    let test = TestCluster::start(0, 0);
    let config = test.agency.config(None).unwrap();
    assert_eq!(config["configuration"]["supervision"], json!(false));
    assert_eq!(test.get("Sync/HeartbeatIntervalMs"), json!(50));
    assert_eq!(test.cluster.servers().len(), 1);
}

/// Three persistent agents, and a client with this timeout.
fn persistent_agents(timeout: Duration) -> TestCluster {
    let size = ClusterSize::agents(3);
    let config = ClusterConfig { persistent_agents: true, ..ClusterConfig::default() };
    let cluster = EmbeddedCluster::start_configured(size, config).unwrap();
    let endpoints = cluster.endpoints();
    let endpoints = endpoints.iter().map(|url| Endpoint::parse(url).unwrap());
    let options =
        ClientOptions { endpoints: endpoints.collect(), timeout, ..ClientOptions::default() };
    let agency = AgencyClient::new(options, Deadline::default()).unwrap();
    TestCluster { cluster, agency }
}

fn leader(test: &TestCluster) -> String {
    let mut leader = None;
    wait_for("a leader", || {
        leader = test.cluster.agency().leader_id();
        leader.is_some()
    });
    leader.unwrap()
}

#[test]
fn a_suspended_leader_is_replaced_and_catches_up_later() {
    // a request to a suspended agent takes a third of this timeout
    let test = persistent_agents(Duration::from_secs(6));
    let old = leader(&test);
    let servers = test.cluster.servers();
    let url = servers.iter().find(|server| server.id == old).unwrap().url.clone();
    test.cluster.suspend(&old).unwrap();
    assert!(matches!(test.cluster.suspend(&old), Err(EmulatorError::WrongState { .. })));
    let short = Duration::from_millis(200);
    assert!(send("GET", format!("{url}/_api/version"), "", short).is_err());
    // the election may take longer than the timeout of the client
    wait_for("a write", || test.agency.set("Test/while_suspended", json!(1)).is_ok());
    wait_for("another leader", || test.agency.leader().is_ok_and(|leader| leader.id != old));
    test.cluster.resume(&old).unwrap();
    wait_for("the old leader has caught up", || {
        let stores = send("GET", format!("{url}/_api/agency/stores"), "", TIMEOUT);
        stores.is_ok_and(|(_, body)| {
            body["read_db"][0]["arango"]["Test"]["while_suspended"] == json!(1)
        })
    });
    // a suspended agent can be killed, too
    test.cluster.suspend(&old).unwrap();
    test.cluster.kill(&old).unwrap();
}

#[test]
fn persistent_agents_restart_with_their_data_and_port() {
    let test = persistent_agents(TIMEOUT);
    test.agency.set("Test/persisted", json!("x")).unwrap();
    let before = test.cluster.servers();
    for name in ["agent1", "agent2", "agent3"] {
        test.cluster.kill(name).unwrap();
        assert_eq!(test.state(name), ServerState::Stopped);
        assert!(matches!(test.cluster.stop(name), Err(EmulatorError::WrongState { .. })));
    }
    for name in ["agent1", "agent2", "agent3"] {
        test.cluster.restart(name).unwrap();
    }
    assert_eq!(test.cluster.servers(), before);
    assert_eq!(test.get("Test/persisted"), "x");
    test.cluster.restart("agent2").unwrap();
    test.agency.set("Test/persisted", json!("y")).unwrap();
}
