//! Access to a cluster through forwarded ports, a coordinator, an agency without a leader, or a dump at a given time.

use std::ops::ControlFlow;
use std::sync::Arc;
use std::time::Duration;

use agencysh::Role;
use agencysh_client::http::{Endpoint, HttpClient, HttpOptions, Request};
use agencysh_client::{ClientError, ClientOptions};
use agencysh_cluster::{Cluster, LaunchOptions};
use agencysh_control::RunControl;
use agencysh_dump::source::{Source, SourceError};
use agencysh_in_process::EmulatorSettings;
use agencysh_model::{Revision, Tree};
use flate2::Compression;
use flate2::write::GzEncoder;
use serde_json::{Value, json};

use crate::server::{MockResponse, MockServer, respond};
use crate::support::{Folder, ProgramOutput, agencysh};
use crate::wait::wait_until;

/// The commands that read a whole cluster.
const INSPECTING: [&str; 7] = ["status", "doctor", "servers", "shards", "jobs", "events", "size"];

/// Moves the loopback addresses in a text to one at which no server listens.
fn with_internal_addresses(text: &str) -> String {
    text.replace("127.0.0.1", "127.0.0.2")
}

/// Forwards a port. The addresses in the responses belong to a network in which nothing responds.
fn forward(url: &str) -> MockServer {
    let url = url.to_owned();
    let http = HttpClient::new(HttpOptions::default()).unwrap();

    MockServer::start(move |received| {
        let request = Request::new(&received.method, format!("{url}{}", received.target));
        let request = request.body(received.bytes.clone()).max_redirects(0);
        let Ok(response) = http.send(request, &RunControl::default()) else {
            return MockResponse::Reset;
        };

        let location = with_internal_addresses(response.header("location").unwrap_or_default());
        let body = with_internal_addresses(&String::from_utf8_lossy(&response.body));
        respond(response.status, &[("Location", &location)], &body)
    })
}

fn run(url: &str, words: &str) -> ProgramOutput {
    agencysh(&[vec!["--endpoint", url], words.split(' ').collect()].concat())
}

#[track_caller]
fn assert_output(output: &ProgramOutput, code: i32, stdout: &str, stderr: &str) {
    assert!(
        output.code == Some(code) && output.stdout.contains(stdout) && output.stderr.contains(stderr),
        "expected {code}, {stdout:?} and {stderr:?}: {output:?}"
    );
}

/// A healthy cluster of three agents with the key `Note`; its leader's id, and the URLs of the agents, the leader's
/// first.
fn healthy_cluster() -> (Cluster, String, Vec<String>) {
    // The tests rely on the same leader throughout, so a stall of a busy machine must not cause an election.
    let settings = EmulatorSettings {
        configure_agent: Arc::new(|config| {
            config.min_ping = Duration::from_secs(3);
            config.max_ping = Duration::from_secs(6);
        }),
        ..EmulatorSettings::default()
    };
    let cluster = agencysh_in_process::launch(LaunchOptions::embedded(3, 2, 1), settings).unwrap();
    let client = cluster.agency().unwrap();
    client.set("Note", json!("first")).unwrap();

    let leader = client.leader().unwrap().id;
    let mut agents = cluster.servers_with(Role::Agent).unwrap();
    agents.sort_by_key(|agent| agent.id.as_ref() != Some(&leader));
    let urls: Vec<String> = agents.into_iter().map(|agent| agent.url).collect();

    // A follower learns of a commit only with the leader's next message.
    let http = HttpClient::new(HttpOptions::default()).unwrap();
    let commit_index = |url: &str| {
        let request = Request::new("GET", format!("{url}/_api/agency/config"));
        let response = http.send(request, &RunControl::default()).unwrap();
        serde_json::from_slice::<Value>(&response.body).unwrap()["commitIndex"].as_u64()
    };
    let written = commit_index(&urls[0]);
    wait_until("the followers", || urls.iter().all(|url| commit_index(url) >= written));

    wait_until("a healthy cluster", || run(&urls[0], "doctor").code == Some(0));
    (cluster, leader, urls)
}

#[test]
fn a_forwarded_leader_is_the_way_in() {
    let (_cluster, leader, urls) = healthy_cluster();
    let port = forward(&urls[0]);

    for command in INSPECTING {
        assert_output(&run(&port.url, command), 0, "", "");
    }
    assert_output(&run(&port.url, "status"), 0, "1 of 3 respond; 2 cannot be queried", "");
    assert_output(&run(&port.url, "servers"), 0, "DBServer0002", "");
    assert_output(&run(&port.url, "eval agency::current().leader().id"), 0, &leader, "");
    assert_output(&run(&port.url, "set Note second"), 0, "", "");
    assert_output(
        &run(&port.url, &format!("can-restart {leader}")),
        5,
        "cannot be queried",
        "",
    );

    let folder = Folder::new();
    let dump = folder.path_of("dump.zip");
    assert_output(
        &run(&port.url, &format!("dump --output {dump}")),
        0,
        "",
        "unreachable and missing from the dump",
    );
    assert_output(&agencysh(&["doctor", &dump]), 0, "no problems found", "");
}

#[test]
fn a_forwarded_leader_tells_of_an_agent_that_has_died() {
    let (cluster, _, urls) = healthy_cluster();
    let port = forward(&urls[0]);
    let agents = cluster.servers_with(Role::Agent).unwrap();
    let follower = agents.iter().find(|agent| agent.url == urls[2]).unwrap();

    cluster.kill(&follower.name).unwrap();
    assert_output(&run(&port.url, "set Note second"), 0, "", "");

    let finding = || run(&port.url, "doctor --only agent-unreachable --format json").stdout;
    wait_until("a finding", || finding().contains(follower.id.as_ref().unwrap()));
    assert_eq!(serde_json::from_str::<Vec<Value>>(&finding()).unwrap().len(), 1);
}

#[test]
fn a_forwarded_follower_shows_its_copy_and_names_the_leader() {
    let (_cluster, leader, urls) = healthy_cluster();
    let ports: Vec<MockServer> = urls.iter().map(|url| forward(url)).collect();
    let follower = &ports[1].url;
    let advice = format!("{leader} (tcp://127.0.0.2:");

    for command in INSPECTING {
        assert_output(&run(follower, command), 3, "", &advice);
    }
    assert_output(&run(follower, "doctor"), 3, "no problems found", "may be stale");
    assert_output(&run(follower, "get Note"), 3, "first", &advice);
    assert_output(&run(follower, "set Note second"), 3, "", &advice);

    let folder = Folder::new();
    let dump = folder.path_of("dump.zip");
    assert_output(
        &run(follower, &format!("dump --output {dump}")),
        3,
        "",
        "it is the leader",
    );
    for command in INSPECTING {
        assert_output(&agencysh(&[command, &dump]), 3, "", "may be stale");
    }
    for command in [
        &["get", &dump, "Note"][..],
        &["dump", "log", &dump],
        &["dump", "diff", &dump, &dump],
    ] {
        assert_output(&agencysh(command), 3, "", &advice);
    }
    let script = format!("dump::open({dump:?}).tree().arango.Note");
    assert_output(&agencysh(&["eval", &script]), 0, "first", "may be stale");
    for read in ["taken.log()", "doctor::events(taken)"] {
        let script = format!("let taken = dump::open({dump:?}); {read};");
        assert_output(&agencysh(&["eval", &script]), 0, "", "may be stale");
    }
    // The unknown server ends the command once it has read the dump.
    let copy = agencysh(&["cluster", "up", "--from", &dump, "--rename", "PRMR-none=PRMR-other"]);
    assert_output(&copy, 2, "", "may be stale");
    assert_output(&run(follower, "eval model::read(agency::current())"), 3, "", &advice);

    // With the leader's port among them, the order does not matter.
    let others = format!("--endpoint {} --endpoint {}", ports[2].url, ports[0].url);
    assert_output(&run(follower, &format!("{others} doctor")), 0, "no problems found", "");
    assert_output(&run(follower, &format!("{others} set Note second")), 0, "", "");
    assert_output(
        &run(follower, &format!("{others} can-restart {leader}")),
        0,
        "can restart",
        "",
    );
}

#[test]
fn an_agent_without_its_data_is_reported_in_any_order_of_the_endpoints() {
    let (_cluster, leader, urls) = healthy_cluster();
    let endpoint = with_internal_addresses(&urls[2]).replace("http://", "tcp://");
    let config = json!({"term": 0, "leaderId": "", "commitIndex": 0, "configuration":
        {"id": "AGNT-new", "endpoint": endpoint, "pool": {"AGNT-new": endpoint}, "agency size": 3}});
    let empty = MockServer::start(move |request| match &*request.target {
        "/_api/agency/config" => respond(200, &[], &config.to_string()),
        _ => respond(503, &[], r#"{"message":"No leader"}"#),
    });
    let port = forward(&urls[0]);

    for (first, second) in [(&empty.url, &port.url), (&port.url, &empty.url)] {
        let folder = Folder::new();
        let dump = folder.path_of("dump.zip");
        run(first, &format!("--endpoint {second} dump --output {dump}"));

        for status in [
            run(first, &format!("--endpoint {second} status")),
            agencysh(&["status", &dump]),
        ] {
            assert_output(&status, 5, &leader, "");
            assert_output(&status, 5, "--agency.disaster-recovery-id", "");
        }
    }
}

#[test]
fn without_a_quorum_the_tree_of_a_living_agent_is_shown() {
    let (cluster, _, urls) = healthy_cluster();
    for agent in cluster.servers_with(Role::Agent).unwrap() {
        if agent.url != urls[1] {
            cluster.kill(&agent.name).unwrap();
        }
    }

    let port = forward(&urls[1]);
    wait_until("the loss of the leader", || {
        run(&port.url, "doctor").stderr.contains("no leader")
    });

    for url in [&urls[1], &port.url] {
        let servers = run(url, "servers");
        assert!(
            servers.code != Some(0) && servers.stdout.contains("DBServer0002"),
            "{servers:?}"
        );
        assert_output(&run(url, "doctor"), 5, "agency-without-leader", "no leader");
        assert_output(&run(url, "--timeout 1 get Note"), 3, "first", "may be stale");
    }
    assert!(!run(&port.url, "doctor").stdout.contains("agent-unreachable"));
}

#[test]
fn a_coordinator_is_the_way_in_for_reading() {
    let (cluster, leader, _) = healthy_cluster();
    let port = forward(&cluster.find("coordinator1").unwrap().url);

    for command in INSPECTING {
        assert_output(&run(&port.url, command), 0, "", "");
    }
    for (command, expected) in [
        ("servers --format json", &*leader),
        ("get Note", "first"),
        ("ls Plan", "DBServers/"),
        ("search first", "/arango/Note"),
        ("watch Note --count 1", "first"),
        ("eval agency::current().get(\"Note\")", "first"),
    ] {
        assert_output(&run(&port.url, command), 0, expected, "");
    }
    for change in ["set Note second", "maintenance on --yes"] {
        assert_output(
            &run(&port.url, change),
            1,
            "",
            "a change needs the endpoint of an agent",
        );
    }

    let dbserver = cluster.find("dbserver1").unwrap().url;
    for command in ["status", "events", "get Note"] {
        assert_output(&run(&dbserver, command), 1, "", "is not an agent");
    }
}

#[test]
fn a_coordinator_without_a_leader_is_not_asked_until_the_timeout() {
    let coordinator = MockServer::start(|request| match &*request.target {
        "/_api/agency/config" => respond(404, &[], "{}"),
        _ => respond(503, &[], r#"{"message":"No leader"}"#),
    });
    let options = ClientOptions::default().endpoint(Endpoint::parse(&coordinator.url).unwrap());
    let client = options.build(RunControl::default()).unwrap();

    let error = Source::Live(client.clone()).snapshot().unwrap_err();
    assert!(
        matches!(error, SourceError::Client(ClientError::NoLeader { after, .. }) if after < client.timeout() / 2),
        "{error}"
    );
}

#[test]
fn following_continues_the_history_at_every_kind_of_server() {
    let (cluster, _, urls) = healthy_cluster();
    let agency = cluster.agency().unwrap();
    let coordinator = cluster.find("coordinator1").unwrap().url;

    let servers = [(&urls[0], false), (&urls[1], true), (&coordinator, false)];
    for (round, (url, has_gap)) in servers.into_iter().enumerate() {
        let port = forward(url);
        let options = ClientOptions::default().endpoint(Endpoint::parse(&port.url).unwrap());
        let control = RunControl::after(Some(Duration::from_secs(60)));
        let source = Source::Live(options.build(control).unwrap());

        let mut last = Revision::default();
        let gap = source.history(&mut |revision| last = revision.clone()).unwrap();
        assert_eq!(gap.is_some(), has_gap, "{gap:?}");

        // A follower may still lack the note of the previous round, so each round needs its own.
        let note = format!("round {round}");
        let written = agency.set("Note", json!(note)).unwrap();
        let mut indexes = Vec::new();
        let followed = source.follow(last.clone(), &mut |revision| {
            let Ok(revision) = revision else {
                return ControlFlow::Continue(());
            };
            indexes.push(revision.index);
            if Tree::new(revision.tree.clone()).string("/arango/Note") == Some(&note) {
                return ControlFlow::Break(());
            }
            ControlFlow::Continue(())
        });
        followed.unwrap();
        assert_eq!(indexes, (last.index + 1..=written).collect::<Vec<_>>());
    }
}

/// The state of an agency in which `Note` is 1 at 10:00:01, 2 at 10:00:02, and 3 at 10:00:09.
fn recorded_state() -> Value {
    let entry = |index: u64, second: u64| {
        json!({"_key": index.to_string(), "term": 1, "timestamp": format!("2026-03-01 10:00:0{second}.5"),
            "request": {"/arango/Note": index}})
    };
    json!({"index": 3, "agency": {"arango": {"Note": 3}}, "log": [entry(1, 1), entry(2, 2), entry(3, 9)]})
}

#[test]
fn a_dump_is_read_at_a_moment() {
    let folder = Folder::new();
    let dump = folder.file("dump.json", recorded_state().to_string());
    let eval = |at, code| agencysh(&["eval", "--dump", &dump, "--at", at, code]);

    for (at, note) in [
        ("1", "1\n"),
        ("10:00:02", "2\n"),
        ("5s", "2\n"),
        ("2026-03-01T10:00:09Z", "3\n"),
    ] {
        assert_eq!(agencysh(&["get", &dump, "Note", "--at", at]).stdout, note, "{at}");
        assert_eq!(eval(at, r#"agency::current().get("Note")"#).stdout, note, "{at}");
    }
    assert_output(&eval("1", r#"agency::current().set("Note", 7)"#), 1, "", "is a dump");

    let covered = "covers 2026-03-01T10:00:01Z to 2026-03-01T10:00:09Z";
    for (at, message) in [("10:00:00", covered), ("10:00:10", covered), ("4", "out of range")] {
        assert_output(&agencysh(&["doctor", &dump, "--at", at]), 2, "", message);
    }
    assert_output(
        &agencysh(&["doctor", "--embedded=1", "--at", "1"]),
        2,
        "",
        "an earlier state needs a dump",
    );
}

#[test]
fn a_moment_among_missing_entries_is_rejected() {
    let folder = Folder::new();
    let mut state = recorded_state();
    state["log"].as_array_mut().unwrap().remove(1);
    let dump = folder.file("dump.json", state.to_string());
    let get = |at| agencysh(&["get", &dump, "Note", "--at", at]);

    for at in ["1", "10:00:01"] {
        assert_eq!(get(at).stdout, "1\n", "{at}");
    }
    for at in ["2", "10:00:05", "5s"] {
        for result in [get(at), agencysh(&["doctor", &dump, "--at", at])] {
            assert_ne!(result.code, Some(0), "{at}: {result:?}");
            assert!(result.stderr.contains("1 is followed by 3"), "{at}: {result:?}");
        }
    }
}

#[test]
fn a_dump_without_a_leader_is_read_from_the_newest_log() {
    let folder = Folder::new();
    for index in [2, 3] {
        let config = json!({"leaderId": "", "commitIndex": index, "configuration": {"id": format!("AGNT-{index}")}});
        let state = json!({"index": index, "agency": {"arango": {"Note": 1}}, "log": recorded_state()["log"]});
        folder.file(&format!("agencyConfig_{index}.json"), config.to_string());
        folder.file(&format!("agencyState_{index}.json"), state.to_string());
        folder.file(&format!("agencyPlan_{index}.json"), state["agency"].to_string());
    }
    let dump = folder.path().to_str().unwrap();

    assert_output(&agencysh(&["get", "--dump", dump, "Note"]), 3, "3", "may be stale");
    assert_output(&agencysh(&["get", "--dump", dump, "Note", "--agent", "2"]), 0, "2", "");
    assert_output(
        &agencysh(&["get", "--dump", dump, "Note", "--agent", "9", "--at", "1"]),
        2,
        "",
        "no agent '9'",
    );
    assert_output(&agencysh(&["replay", dump]), 0, "equal", "that of index 1");
    assert_eq!(agencysh(&["replay", dump, "--json"]).stdout, "[]\n");

    folder.file("agencyState_3.json", "{}");
    assert_output(&agencysh(&["get", "--dump", dump, "Note"]), 3, "1", "out of date");
}

#[test]
fn servers_lists_single_servers_and_recognizes_a_health_report() {
    let folder = Folder::new();
    let health = json!({"Health": {"SNGL-a": {"Status": "GOOD"}}});
    let tree = json!({"Plan": {"Singles": {"SNGL-a": "none"}}, "Supervision": health});
    let servers = |content: &Value| agencysh(&["servers", "-r", "single", &folder.file("a.json", content.to_string())]);

    assert_output(&servers(&tree), 0, "SNGL-a", "");
    assert_output(&servers(&health), 2, "", "/_admin/cluster/health");
}

/// A `.tar.gz` as the Kubernetes operator writes it, with a log and these files below its deployments.
fn debug_package(files: &[(&str, &str)]) -> Vec<u8> {
    let mut archive = tar::Builder::new(GzEncoder::new(Vec::new(), Compression::fast()));
    for (name, text) in [("pods/agent-1/logs/server", "a log")].iter().chain(files) {
        let mut header = tar::Header::new_ustar();
        header.set_size(text.len() as u64);
        let path = format!("kubernetes/arango/deployments/{name}");
        archive.append_data(&mut header, path, text.as_bytes()).unwrap();
    }
    archive.into_inner().unwrap().finish().unwrap()
}

#[test]
fn the_debug_package_of_the_operator_is_a_dump() {
    let folder = Folder::new();
    let get = |files: &[(&str, &str)], options: &[&str]| {
        let package = folder.file("out.tar.gz", debug_package(files));
        agencysh(&[&["get", &package, "Note"], options].concat())
    };
    let state = recorded_state().to_string();
    let dump = ("shop/agency/dump.json", &*state);
    let tree = ("shop/agency/state.json", r#"[{"arango": {"Note": 4}}]"#);

    assert_output(&get(&[tree, dump], &["--at", "2"]), 0, "2", "");
    assert_output(&get(&[(dump.0, ""), tree], &[]), 0, "4", "");
    assert_output(
        &get(&[dump, ("blog/agency/dump.json", &state)], &[]),
        2,
        "",
        "2 deployments",
    );
    assert_output(&get(&[], &[]), 2, "", "without agency/dump.json");
    assert_output(&get(&[(dump.0, "<html>")], &[]), 2, "", "begins with HTML");

    // The file name has 2 MiB, so tar stores it in an extension header.
    let mut archive = tar::Builder::new(Vec::new());
    let mut header = tar::Header::new_gnu();
    header.set_size(0);
    archive.append_data(&mut header, "a".repeat(2 << 20), &b""[..]).unwrap();
    let bomb = folder.file("bomb.tar", archive.into_inner().unwrap());
    assert_output(&agencysh(&["status", &bomb]), 2, "", "header is too large");
}
