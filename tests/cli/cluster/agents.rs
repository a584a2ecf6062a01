//! `cluster` and `arangod`: agents as processes.

use std::io::{BufRead, BufReader, Read};
use std::path::Path;
use std::process::{Command, Stdio};

use nix::sys::signal::{Signal, kill};
use nix::unistd::Pid;
use serde_json::{Value, json};

use crate::running_cluster::RunningCluster;
use crate::server::reserve_ports;
use crate::support::{
    Folder, agencysh, assert_contains, assert_exit, is_running, output_of, pid_of, program, with_enough_time,
};
use crate::wait::wait_until;

/// What `cluster up` writes to stderr if there are only agents.
const UNSUPERVISED: &str = "supervision: off, so no job runs; --server-option agency.supervision=true turns it on\n";

/// Unlike `is_running`, this is true for a zombie as well.
fn process_exists(pid: Pid) -> bool {
    kill(pid, None).is_ok()
}

#[test]
fn a_cluster_serves_an_empty_agency_and_cleans_up() {
    let cluster = RunningCluster::start(&[]);
    assert_eq!(cluster.eval("agency::current().read([\"/\"])"), "{ }\n");
    let agents = cluster.agents();
    assert_eq!(agents.len(), 3);

    for (index, agent) in agents.iter().enumerate() {
        assert_eq!(agent["name"], format!("agent{}", index + 1));
        assert_eq!(agent["role"], "agent");
        assert!(agent["id"].as_str().unwrap().starts_with("AGNT-"), "{agent}");
        assert!(
            agent["endpoint"].as_str().unwrap().starts_with("tcp://127.0.0.1:"),
            "{agent}"
        );
        assert!(Path::new(agent["data"].as_str().unwrap()).is_dir(), "{agent}");
        let log = std::fs::read_to_string(agent["log"].as_str().unwrap()).unwrap();
        assert!(
            log.contains(&format!("agent {} serves", agent["id"].as_str().unwrap())),
            "{log}"
        );
    }

    let status = cluster.control(&["status"]);
    assert_eq!(
        (status.code, status.stdout.lines().count()),
        (Some(0), 3),
        "{}",
        status.stdout
    );

    let pids = [cluster.pid(0), cluster.pid(1), cluster.pid(2)];
    let topology = cluster.topology.clone();
    assert_eq!(cluster.control(&["down"]).code, Some(0));
    assert_eq!(cluster.ended(), (Some(0), UNSUPERVISED.to_owned()));
    assert!(!topology.exists());
    assert!(pids.iter().all(|pid| !process_exists(*pid)));
}

#[test]
fn a_server_option_turns_the_supervision_off_or_on() {
    for (dbservers, supervision) in [("1", false), ("0", true)] {
        let option = format!("--server-option=agency.supervision={supervision}");
        let cluster = RunningCluster::start(&["--agents", "1", "--dbservers", dbservers, &option]);
        let capability = cluster.eval("print(cluster::current().capabilities().supervision)");
        assert_eq!(capability, format!("{supervision}\n"));
    }
}

#[test]
fn sigterm_shuts_down_a_cluster() {
    let cluster = RunningCluster::start(&["--agents", "1"]);
    let agent = cluster.pid(0);
    kill(pid_of(&cluster.process), Signal::SIGTERM).unwrap();
    let topology = cluster.topology.clone();
    assert_eq!(cluster.ended(), (Some(0), UNSUPERVISED.to_owned()));
    assert!(!process_exists(agent) && !topology.exists());
}

#[test]
fn servers_that_know_nothing_of_their_owner_end_when_it_is_killed() {
    // Like a real arangod, these servers do not watch their parent.
    let folder = Folder::new();
    let agencysh = env!("CARGO_BIN_EXE_agencysh");
    let script = format!("#!/bin/sh\nunset AGENCYSH_OWNER_LOCK\nexec '{agencysh}' arangod \"$@\"");
    let arangod = folder.executable("arangod", &script);
    let mut cluster = RunningCluster::start(&["--arangod", &arangod]);
    assert_eq!(cluster.control(&["restart", "agent1"]).code, Some(0));
    assert_eq!(cluster.control(&["suspend", "agent2"]).code, Some(0));
    let agents = [0, 1, 2].map(|index| cluster.pid(index));

    cluster.process.kill().unwrap();
    wait_until("the end of all agents", || !agents.into_iter().any(is_running));
}

#[test]
fn a_read_only_command_controls_no_server() {
    let cluster = RunningCluster::start(&["--agents", "1"]);
    for command in [&["kill", "agent1"][..], &["restart", "agent1"], &["down"]] {
        let mut program = program();
        program.env("AGENCYSH_READ_ONLY", "true").arg("cluster").args(command);
        let result = output_of(program.args(["--topology", cluster.file()]));
        assert_exit(&result, 1, "a read-only run cannot");
    }
    assert_contains(&cluster.control(&["status", "--read-only"]).stdout, "running");
}

#[test]
fn writes_survive_the_kill_of_all_agents() {
    let cluster = RunningCluster::start(&[]);
    assert_eq!(
        cluster.eval("let a = agency::current(); a.set(\"x\", 41); a.increment(\"x\"); ()"),
        ""
    );

    let before: Vec<Value> = cluster.agents();
    assert_eq!(cluster.control(&["kill", "agent1", "agent2", "agent3"]).code, Some(0));
    assert_eq!(
        cluster.control(&["restart", "agent1", "agent2", "agent3"]).code,
        Some(0)
    );
    assert_eq!(cluster.eval("print(agency::current().get(\"x\"))"), "42\n");

    for (old, new) in before.iter().zip(cluster.agents()) {
        assert_eq!((&old["id"], &old["url"]), (&new["id"], &new["url"]));
        assert_ne!(old["pid"], new["pid"]);
    }
}

#[test]
fn a_leader_can_be_suspended_and_resumed() {
    let cluster = RunningCluster::start(&[]);
    cluster.eval("agency::current().set(\"x\", 1); ()");
    let leader = cluster.eval("agency::current().leader().id");
    let leader = leader.trim();
    assert_eq!(cluster.control(&["suspend", leader]).code, Some(0));

    // During a long election, repeated attempts at the suspended agent could use up the timeout below.
    let mut others = cluster.agents();
    others.retain(|agent| agent["id"] != leader);
    wait_until("a new leader", || {
        others.iter().all(|agent| {
            let config = get(agent, "/_api/agency/config").unwrap();
            others.iter().any(|other| other["id"] == config["leaderId"])
        })
    });

    // A request to a suspended agent takes a third of the timeout.
    let timeout = ["--timeout", "12"];
    cluster.eval_with(&timeout, "agency::current().increment(\"x\"); ()");
    let has_changed = format!("print(agency::current().leader() != \"{leader}\")");
    assert_eq!(cluster.eval_with(&timeout, &has_changed), "true\n");

    let rejected = cluster.control(&["suspend", leader]);
    assert_exit(&rejected, 1, "it is suspended");
    assert_eq!(cluster.control(&["resume", leader]).code, Some(0));

    wait_until("all agents with a leader", || {
        cluster.eval("print(agency::current().health().healthy)") == "true\n"
    });
    assert_eq!(cluster.eval("print(agency::current().get(\"x\"))"), "2\n");
}

/// Requests JSON from a server of the topology file.
pub(crate) fn get(server: &Value, path: &str) -> Result<Value, ureq::Error> {
    let url = format!("{}{path}", server["url"].as_str().unwrap());
    let text = ureq::get(url).call()?.body_mut().read_to_string()?;
    Ok(serde_json::from_str(&text).unwrap())
}

/// Sends a request to the first agent; returns status and body.
fn request(cluster: &RunningCluster, method: &str, path: &str, body: &str) -> (u16, String) {
    let url = format!("{}{path}", cluster.agents()[0]["url"].as_str().unwrap());
    let request = ureq::http::Request::builder()
        .method(method)
        .uri(url)
        .body(body)
        .unwrap();
    let mut response = ureq::run(request).unwrap();
    (
        response.status().as_u16(),
        response.body_mut().read_to_string().unwrap(),
    )
}

#[test]
fn log_levels_can_be_changed_at_runtime() {
    let cluster = RunningCluster::start(&["--agents", "1"]);
    let level = |level: &str| {
        let body = format!(r#"{{"agency":"{level}"}}"#);
        let (status, text) = request(&cluster, "PUT", "/_admin/log/level", &body);
        let expected = format!(r#""agency":"{}""#, level.to_uppercase());
        assert!(status == 200 && text.contains(&expected), "{text}");
    };

    level("error");
    level("warning");
    level("debug");

    let log = std::fs::read_to_string(cluster.agents()[0]["log"].as_str().unwrap()).unwrap();
    let changes: Vec<&str> = log.lines().filter(|line| line.contains("levels changed")).collect();
    assert!(changes.len() == 1 && changes[0].contains("debug"), "{log}");
}

#[test]
fn an_agent_process_writes_the_trace_of_raft_to_its_log() {
    let cluster = RunningCluster::start(&["--agents", "1"]);
    let agent = &cluster.agents()[0];
    let log = || std::fs::read_to_string(agent["log"].as_str().unwrap()).unwrap();
    let commit = format!("TRACE {} commits up to entry", &agent["id"].as_str().unwrap()[..13]);

    cluster.eval("agency::current().set(\"x\", 1); ()");
    assert!(!log().contains(&commit), "{}", log());

    assert_eq!(
        request(&cluster, "PUT", "/_admin/log/level", r#"{"agency":"trace"}"#).0,
        200
    );
    cluster.eval("agency::current().set(\"x\", \"hunter2\"); ()");
    assert!(log().contains(&commit) && !log().contains("hunter2"), "{}", log());
}

#[test]
fn an_agent_stopped_by_a_request_has_not_crashed() {
    let cluster = RunningCluster::start(&["--agents", "1"]);
    assert_eq!(
        request(&cluster, "DELETE", "/_admin/shutdown", ""),
        (200, "\"OK\"".to_owned())
    );

    wait_until("exit of the agent", || {
        cluster.control(&["status"]).stdout.contains("agent1       stopped")
    });
    let status = cluster.control(&["status"]);
    assert_eq!(status.code, Some(0));
    assert_contains(&status.stdout, "exit status 0");

    assert_eq!(cluster.control(&["restart", "agent1"]).code, Some(0));
    cluster.control(&["down"]);
    let (code, report) = cluster.ended();
    assert_eq!(code, Some(0));
    assert!(!report.contains("crashed"), "{report}");
}

#[test]
fn an_agent_persists_the_endpoints_of_the_others() {
    let cluster = RunningCluster::start(&[]);
    let agents = cluster.agents();
    let id = agents[1]["id"].as_str().unwrap();
    let url = agents[1]["url"].as_str().unwrap();
    let endpoint = url.replace("http://127.0.0.1", "tcp://localhost");
    let body = serde_json::json!({ id: endpoint }).to_string();

    wait_until("the new endpoint on all agents", || {
        // The request is sent each time, as an agent that is no longer the leader ignores it.
        let leader = cluster.eval("agency::current().leader().id");
        let leader = agents.iter().find(|agent| agent["id"] == leader.trim()).unwrap();
        let to = format!("{}/_api/agency/config", leader["url"].as_str().unwrap());
        let is_accepted = ureq::post(to)
            .send(&*body)
            .is_ok_and(|response| response.status() == 200);
        is_accepted
            && agents.iter().all(|agent| {
                let file = Path::new(agent["data"].as_str().unwrap()).join("pool.json");
                std::fs::read_to_string(file).unwrap().contains(&endpoint)
            })
    });
}

fn whole_tree(cluster: &RunningCluster) -> Value {
    let (status, text) = request(cluster, "POST", "/_api/agency/read", r#"[["/"]]"#);
    assert_eq!(status, 200, "{text}");
    serde_json::from_str::<Value>(&text).unwrap()[0].clone()
}

#[test]
fn an_agency_can_start_with_the_tree_of_a_dump() {
    let folder = Folder::new();
    // The data needs more than one batch.
    let big = "x".repeat(600 << 10);
    let tree = serde_json::json!({ "arango": {
        "Plan": { "Version": 7, "a": big, "b": big, "c": {}, "d": [1, null, 2.5] },
        "Current": { "op": { "op": "delete" } },
    }});
    let plain = folder.file("tree.json", tree.to_string());

    let first = RunningCluster::start(&["--agents", "1", "--from", &plain]);
    assert!(whole_tree(&first) == tree);

    let (_, state) = request(&first, "GET", "/_api/agency/state", "");
    let dump = folder.file("state.json", state);
    let second = RunningCluster::start(&["--agents", "1", "--from", &dump]);
    assert!(whole_tree(&second) == tree);
}

/// The arguments that start one agent in the folder `data` with the tree of the dump `from`.
fn up_from<'a>(topology: &'a str, data: &'a str, from: &'a str) -> Vec<&'a str> {
    let up = ["cluster", "up", "--agents", "1", "--data", data, "--from", from];
    [&["--topology", topology][..], &up].concat()
}

#[test]
fn initial_contents_need_an_empty_agency_and_a_tree() {
    let folder = Folder::new();
    let tree = folder.file("tree.json", r#"{"a":1}"#);
    let data = folder.path_of("kept");
    let topology = folder.path_of("t.json");
    let run = |from: &str| agencysh(&up_from(&topology, &data, from));

    let missing = run("/no/such/dump");
    assert_exit(&missing, 2, "/no/such/dump");
    assert_eq!(run(&folder.file("number", "7")).code, Some(2));
    assert!(!Path::new(&data).exists(), "the data directory exists");

    let other = folder.path_of("other");
    let odd = agencysh(&up_from(
        &topology,
        &other,
        &folder.file("odd.json", r#"{"a":{"b/c":1}}"#),
    ));
    assert_exit(&odd, 1, "rejects the initial content");

    let mut cluster = Command::new(env!("CARGO_BIN_EXE_agencysh"))
        .args(up_from(&topology, &data, &tree))
        .stdout(Stdio::piped())
        .spawn()
        .unwrap();
    let mut ready = String::new();
    BufReader::new(cluster.stdout.as_mut().unwrap())
        .read_line(&mut ready)
        .unwrap();
    kill(pid_of(&cluster), Signal::SIGTERM).unwrap();
    assert!(
        cluster.wait().unwrap().success() && ready.starts_with("ready: "),
        "{ready}"
    );

    let again = run(&tree);
    assert_exit(&again, 1, "already contains an agency");
    assert!(!Path::new(&topology).exists());
}

#[test]
fn invalid_cluster_commands_are_rejected() {
    let cluster = RunningCluster::start(&["--agents", "1"]);
    let unknown = cluster.control(&["kill", "agent9"]);
    assert_eq!(unknown.code, Some(2));
    assert!(unknown.stderr.contains("agent9") && unknown.stderr.contains("agent1"));
    assert_eq!(cluster.control(&["resume", "agent1"]).code, Some(1));

    cluster.control(&["kill", "agent1"]);
    assert_eq!(cluster.control(&["kill", "agent1"]).code, Some(1));
    assert_eq!(agencysh(&["cluster", "status"]).code, Some(2));
    assert_eq!(agencysh(&["cluster", "status", "--topology", "/no/such"]).code, Some(2));

    let by_variable = output_of(
        program()
            .env("AGENCYSH_TOPOLOGY", "/no/such")
            .args(["cluster", "status"]),
    );
    assert_contains(&by_variable.stderr, "'/no/such'");
    assert_eq!(agencysh(&["cluster", "up", "--agents", "2"]).code, Some(2));

    let result = agencysh(&["cluster", "up", "--topology", "/no/such/folder/t.json"]);
    assert_exit(&result, 2, "the directory of the topology file");

    let result = agencysh(&["cluster", "up", "--agents", "1", "--arangod", "/no/such/arangod"]);
    assert_exit(&result, 1, "/no/such/arangod");

    let result = agencysh(&["cluster", "up", "--agents", "1", "--arangod", "/bin/false"]);
    assert_exit(&result, 1, "exit status 1");
}

#[test]
fn requests_need_the_jwt_secret() {
    let folder = Folder::new();
    let secret = folder.file("secret", "s3cret\n");
    let cluster = RunningCluster::start(&["--agents", "1", "--jwt-secret-file", &secret]);
    assert_eq!(cluster.eval("agency::current().set(\"x\", 1); ()"), "");

    let endpoint = cluster.agents()[0]["endpoint"].as_str().unwrap().to_owned();
    let result = agencysh(&["--endpoint", &endpoint, "eval", "agency::current().get(\"x\")"]);
    assert_eq!(result.code, Some(4), "{}", result.stderr);

    let log = std::fs::read_to_string(cluster.agents()[0]["log"].as_str().unwrap()).unwrap();
    assert!(!log.contains("s3cret"));
    if cfg!(target_os = "linux") {
        // The process list shows the arguments.
        let command_line = format!("/proc/{}/cmdline", cluster.agents()[0]["pid"]);
        let shown = std::fs::read_to_string(command_line).unwrap();
        assert!(shown.contains("arangod") && !shown.contains("s3cret"), "{shown}");
    }
}

#[test]
fn agents_sign_with_a_private_key() {
    let folder = Folder::new();
    let secret = folder.file(
        "key.pem",
        include_str!("../../../crates/core/client/src/auth/tests/ec.pem"),
    );
    let cluster = RunningCluster::start(&["--agents", "3", "--jwt-secret-file", &secret]);
    assert_eq!(cluster.eval("agency::current().set(\"x\", 1); ()"), "");

    let endpoint = cluster.agents()[0]["endpoint"].as_str().unwrap().to_owned();
    let public = folder.file(
        "public.pem",
        include_str!("../../../crates/core/client/src/auth/tests/ec-public.pem"),
    );
    let args = [
        "--endpoint",
        &endpoint,
        "--jwt-secret-file",
        &public,
        "eval",
        "agency::current().get(\"x\")",
    ];
    assert_ne!(agencysh(&args).code, Some(0), "a public key was accepted");

    let args = [
        "arangod",
        "--agency.activate",
        "true",
        "--server.jwt-secret-keyfile",
        &public,
    ];
    let result = agencysh(&args);
    assert_exit(&result, 2, "cannot sign");
}

#[test]
fn arangod_rejects_unsupported_roles_and_unknown_options() {
    for (args, part) in [
        (&["--agency.sizes", "3"][..], "--agency.size"),
        (&["--agency.activate", "true", "--agency.size", "2"], "odd"),
        (&["--agency.activate", "false"], "--agency.activate true"),
        (
            &["--agency.activate", "true", "--server.endpoint", "udp://127.0.0.1:1"],
            "udp://",
        ),
        (
            &["--agency.activate", "true", "--server.jwt-secret-keyfile", "/no/such"],
            "/no/such",
        ),
        (
            &["--agency.activate", "true", "--agency.election-timeout-min", "9"],
            "election-timeout",
        ),
        (
            &["--agency.activate", "true", "--ssl.cafile", "x.pem"],
            "client certificates",
        ),
        (&["--agency.activate", "true", "--log.level", "loud"], "loud"),
        (
            &["--agency.activate", "--ssl.require-peer-certificate", "true"],
            "--ssl.require-peer-certificate",
        ),
        (&["--agency.activate", "true", "--log.output", "nowhere"], "nowhere"),
        (
            &["--agency.activate", "true", "--log.file", "/no/such/log"],
            "/no/such/log",
        ),
    ] {
        let result = agencysh(&[&["arangod"], args].concat());
        assert_exit(&result, 2, part);
    }

    let result = agencysh(&["arangod", "--help"]);
    assert_eq!(result.code, Some(0));
    assert!(result.stdout.contains("--agency.endpoint") && !result.stdout.contains("foxx"));
    assert!(
        result.stdout.starts_with("Run one emulated server"),
        "{}",
        result.stdout
    );
}

fn agent_urls(cluster: &RunningCluster) -> Vec<Value> {
    cluster.agents().iter().map(|agent| agent["url"].clone()).collect()
}

#[test]
fn a_restarted_cluster_reuses_its_folder_and_ports() {
    let cluster = RunningCluster::start(&["--port-base", &reserve_ports(3).to_string()]);
    cluster.eval("agency::current().set(\"/kept\", \"here\"); 0");
    let before = agent_urls(&cluster);

    let folder = cluster.down();
    let data = folder.path_of("data");
    for args in [["--agents", "1"], ["--port-base", "1024"]] {
        let result = agencysh(&[&["cluster", "up", "--data", &data], &args[..]].concat());
        assert_exit(&result, 2, "have persisted the ports");
    }

    let cluster = RunningCluster::start_in(folder, &[]);
    assert_eq!(agent_urls(&cluster), before);
    assert_eq!(cluster.eval("agency::current().get(\"/kept\")").trim(), "here");
}

#[test]
fn arangod_prints_its_version_as_json() {
    let result = agencysh(&["arangod", "--version-json"]);
    let version: Value = serde_json::from_str(&result.stdout).unwrap();
    assert_eq!(
        (result.code, &version["server-version"]),
        (Some(0), &version["version"])
    );
}

#[test]
fn a_running_cluster_keeps_its_folder_and_its_topology_file() {
    let cluster = RunningCluster::start(&["--agents", "1"]);
    let data = cluster.data().to_string_lossy().into_owned();
    let other = cluster.data().join("other.json").to_string_lossy().into_owned();
    let result = agencysh(&["cluster", "up", "--data", &data, "--topology", &other]);
    assert_contains(&result.stderr, "is used by a running cluster");

    let result = agencysh(&["cluster", "up", "--topology", cluster.file()]);
    assert_contains(&result.stderr, "belongs to a running cluster");
    assert_contains(&result.stderr, "cluster down --topology /");
    assert_eq!(result.code, Some(1));
    assert_eq!(cluster.control(&["status"]).code, Some(0));
}

#[test]
fn an_upgrade_and_a_check_of_the_version_exit() {
    let agent = ["arangod", "--agency.activate", "--server.authentication", "false"];
    for option in ["--database.auto-upgrade", "--database.check-version"] {
        let endpoint = ["--server.endpoint", "tcp://127.0.0.1:0", option, "true"];
        let result = agencysh(&[&agent[..], &endpoint].concat());
        assert_exit(&result, 0, "the data is up to date");
    }
}

#[test]
fn a_cluster_can_be_stopped_during_startup() {
    let folder = Folder::new();
    // This program never becomes ready.
    let script = "#!/bin/sh\necho server-version: 3.12.0\n[ \"$1\" = --version ] || exec sleep 1000\n";
    let program = folder.executable("arangod", script);
    let data = folder.path().join("data");

    let mut process = Command::new(env!("CARGO_BIN_EXE_agencysh"))
        .args(["cluster", "up", "--agents", "1", "--arangod"])
        .arg(&program)
        .arg("--data")
        .arg(&data)
        .stderr(Stdio::piped())
        .spawn()
        .unwrap();

    wait_until("start of the agent", || data.join("agent1/log").exists());
    kill(pid_of(&process), Signal::SIGTERM).unwrap();

    let mut text = String::new();
    process.stderr.take().unwrap().read_to_string(&mut text).unwrap();
    assert_eq!(process.wait().unwrap().code(), Some(130), "{text}");
    assert!(text.contains("interrupted"), "{text}");
}

#[test]
#[cfg_attr(not(target_os = "linux"), ignore = "needs --daemon")]
fn a_daemon_runs_in_the_background() {
    let folder = Folder::new();
    let file = folder.path_of("pid");
    let agent = ["arangod", "--agency.activate", "--server.authentication", "false"];
    let daemon = [
        "--server.endpoint",
        "tcp://127.0.0.1:0",
        "--daemon",
        "--pid-file",
        &file,
    ];
    let result = agencysh(&[&agent[..], &daemon].concat());
    assert_eq!(result.code, Some(0), "{}", result.stderr);

    let pid = || Some(Pid::from_raw(std::fs::read_to_string(&file).ok()?.trim().parse().ok()?));
    wait_until("the process id", || pid().is_some());
    let pid = pid().unwrap();
    assert!(is_running(pid));

    kill(pid, Signal::SIGTERM).unwrap();
    wait_until("the end of the server", || !is_running(pid));
}

#[test]
#[cfg_attr(not(target_os = "linux"), ignore = "needs --daemon")]
fn a_daemon_logs_why_it_cannot_start() {
    let folder = Folder::new();
    let log = folder.path_of("log");
    let data = folder.file("file", "") + "/data";
    let agent = ["arangod", "--agency.activate", "--server.authentication", "false"];
    let endpoint = ["--server.endpoint", "tcp://127.0.0.1:0", "--daemon", "--log.file", &log];
    let result = agencysh(&[&agent[..], &endpoint, &["--database.directory", &data]].concat());
    assert_eq!(result.code, Some(0), "{}", result.stderr);
    wait_until("the error", || {
        std::fs::read_to_string(&log).is_ok_and(|text| text.contains("cannot use its data"))
    });
}

#[test]
fn a_cluster_with_closed_stdout_shuts_down_and_cleans_up() {
    let folder = Folder::new();
    let topology = folder.path().join("topology.json");
    let data = folder.path().join("data");
    let (reader, writer) = std::io::pipe().unwrap();
    drop(reader);

    let output = Command::new(env!("CARGO_BIN_EXE_agencysh"))
        .args(["cluster", "up", "--agents", "1", "--topology"])
        .arg(&topology)
        .arg("--data")
        .arg(&data)
        .stdout(writer)
        .output()
        .unwrap();

    assert_eq!(output.status.code(), Some(141), "{output:?}");
    assert!(!topology.exists());

    let log = std::fs::read_to_string(data.join("agent1/log")).unwrap();
    assert!(log.contains("shuts down"), "{log}");
}

#[test]
fn a_cluster_exits_with_124_after_its_deadline() {
    let folder = Folder::new();
    let topology = folder.path_of("topology.json");
    let data = folder.path_of("data");
    let args = [
        "cluster",
        "up",
        "--agents",
        "1",
        "--data",
        &data,
        "--topology",
        &topology,
    ];

    // The deadline passes first during startup, and then after it.
    let soon = agencysh(&[&args[..], &["--deadline", "0.001"]].concat());
    assert_eq!((soon.code, &*soon.stdout), (Some(124), ""), "{}", soon.stderr);
    assert_contains(&soon.stderr, "the deadline has passed");

    let later = with_enough_time(
        5.0,
        |limit| agencysh(&[&args[..], &["--deadline", limit][..]].concat()),
        |result| !result.stderr.contains("while the cluster was starting"),
    );
    assert_eq!(later.code, Some(124), "{}", later.stderr);
    assert_eq!(later.stdout, format!("ready: {topology}\n"));
    assert!(!Path::new(&topology).exists());
}

#[cfg(target_os = "linux")]
#[test]
fn an_agent_suspended_by_another_process_is_reported_as_suspended() {
    let cluster = RunningCluster::start(&["--agents", "1"]);
    let state = || {
        let result = cluster.control(&["status"]).stdout;
        result.split_whitespace().nth(1).unwrap_or_default().to_owned()
    };

    kill(cluster.pid(0), Signal::SIGSTOP).unwrap();
    wait_until("it is suspended", || state() == "suspended");
    assert_eq!(cluster.control(&["resume", "agent1"]).code, Some(0));
    assert_eq!(state(), "running");
    assert_eq!(cluster.control(&["suspend", "agent1"]).code, Some(0));
    assert_eq!(state(), "suspended");

    kill(cluster.pid(0), Signal::SIGCONT).unwrap();
    wait_until("the running state", || state() == "running");
}

#[test]
fn an_agent_that_cannot_write_its_log_exits() {
    let cluster = RunningCluster::start(&["--agents", "1"]);
    let agent = cluster.agents()[0].clone();
    let text = |key: &str| agent[key].as_str().unwrap().to_owned();
    std::fs::remove_dir_all(Path::new(&text("data")).join("raft-log")).unwrap();
    let url = text("url") + "/_api/agency/write";
    let body = format!("[[{{\"/large\":\"{}\"}}]]", "x".repeat(1 << 20));

    // The agent fails when the log needs another file.
    wait_until("the exit of the agent", || {
        let _ = ureq::post(&*url).send(&*body);
        cluster.control(&["status"]).code == Some(5)
    });
}

/// After the next start, it could not find the others otherwise.
#[test]
#[cfg_attr(not(target_os = "linux"), ignore = "needs --daemon")]
fn an_agent_that_has_moved_saves_the_new_endpoints() {
    let folder = Folder::new();
    let path = |name: &str| folder.path_of(name);
    let data = path("data");
    let pid_file = path("pid");
    let pool = || std::fs::read_to_string(path("data/pool.json")).unwrap_or_default();
    let agent = [
        "arangod",
        "--agency.activate",
        "--server.authentication",
        "false",
        "--daemon",
    ];
    let files = ["--database.directory", &data, "--pid-file", &pid_file];

    for _ in 0..2 {
        let previous = pool();
        // The agent gets another port each time.
        let endpoint = ["--server.endpoint", &format!("tcp://127.0.0.1:{}", reserve_ports(1))];
        let result = agencysh(&[&agent[..], &files, &endpoint].concat());
        assert_eq!(result.code, Some(0), "{}", result.stderr);
        wait_until("the new endpoint", || pool() != previous);
        let pid = std::fs::read_to_string(&pid_file).unwrap().trim().parse().unwrap();
        kill(Pid::from_raw(pid), Signal::SIGTERM).unwrap();
        wait_until("the end of the agent", || !is_running(Pid::from_raw(pid)));
    }
}

#[test]
fn an_occupied_port_is_reported_with_a_hint() {
    let port = reserve_ports(1).to_string();
    let folder = RunningCluster::start(&["--agents", "1", "--port-base", &port]).down();
    let data = folder.path_of("data");
    let _taken = std::net::TcpListener::bind(format!("127.0.0.1:{port}")).unwrap();

    let result = agencysh(&["cluster", "up", "--agents", "1", "--data", &data]);
    assert_eq!(result.code, Some(1), "{}", result.stderr);

    let message = format!("agent1 cannot listen on 127.0.0.1:{port}");
    assert_contains(&result.stderr, &message);
    assert_contains(&result.stderr, "stop the process that uses the port");
}

#[test]
fn no_agent_starts_if_another_agency_has_the_port_of_a_peer() {
    let folder = Folder::new();
    let base = reserve_ports(3);
    let taken = (base + 2).to_string();
    let _other = RunningCluster::start(&["--agents", "1", "--port-base", &taken]);
    let data = folder.path().join("data");
    let topology = folder.path().join("topology.json");
    let files = [
        "--data",
        data.to_str().unwrap(),
        "--topology",
        topology.to_str().unwrap(),
    ];

    let up = ["cluster", "up", "--port-base", &base.to_string()];
    let result = agencysh(&[&up[..], &files].concat());
    assert_eq!(result.code, Some(1), "{}", result.stderr);

    let message = format!("agent3 cannot listen on 127.0.0.1:{taken}");
    assert_contains(&result.stderr, &message);
    assert!(!data.join("agent1").exists());
}

#[cfg(target_os = "linux")]
#[test]
fn clusters_that_are_shut_down_leave_no_files_open() {
    let script = r#"
        import "wait" as wait;
        let open_files = || fs::list("/proc/self/fd").len();
        let inherited = open_files.call();
        let launch_and_stop = |backend| {
            let c = cluster::launch(#{ backend: backend, agents: 1 });
            c.agency().set("x", 1);
            c.shutdown(#{ dump: false });
        };
        launch_and_stop.call("embedded");
        launch_and_stop.call("processes");
        // Tokio keeps two sockets for signals.
        wait::poll(|| open_files.call() <= inherited + 2, #{ timeout: 60 });
    "#;
    let result = agencysh(&["eval", script]);
    assert_eq!(result.code, Some(0), "{}", result.stderr);
}

/// As by logrotate and ArangoDB's starter.
#[test]
fn log_files_can_be_rotated_with_sighup() {
    let cluster = RunningCluster::start(&["--agents", "1"]);
    let agent = cluster.agents()[0].clone();
    let log = agent["log"].as_str().unwrap();

    std::fs::rename(log, format!("{log}.1")).unwrap();
    kill(cluster.pid(0), Signal::SIGHUP).unwrap();
    let url = format!("{}/_admin/log/level", agent["url"].as_str().unwrap());
    assert_eq!(ureq::put(url).send("{\"agency\": \"debug\"}").unwrap().status(), 200);

    let text = std::fs::read_to_string(log).unwrap();
    assert!(text.contains("log levels changed"), "{text}");
}

#[test]
fn a_data_folder_with_tls_endpoints_requires_tls() {
    for (first, then) in [(&["--tls"][..], &[][..]), (&[], &["--tls"])] {
        let port = reserve_ports(1).to_string();
        let size = ["--agents", "1", "--port-base", &port];
        let folder = RunningCluster::start(&[&size, first].concat()).down();
        let data = folder.path_of("data");
        let args = ["cluster", "up", "--agents", "1", "--data", &data];
        let result = agencysh(&[&args[..], then].concat());

        let expected = if then.is_empty() {
            "start them with TLS, or use another directory; --tls"
        } else {
            "without TLS"
        };
        assert_exit(&result, 2, expected);
        drop(RunningCluster::start_in(folder, &[&["--agents", "1"], first].concat()));
    }
}

/// With an empty secret, any client could sign a token.
#[test]
fn empty_secrets_are_rejected() {
    let folder = Folder::new();
    let empty = folder.file("secrets/empty", " \r\n");
    let secrets = folder.path_of("secrets");
    let topology = json!({
        "version": 1, "agents": [{"id": "A", "endpoint": "tcp://127.0.0.1:1"}],
        "jwt_secret_file": empty,
    });
    let topology = folder.file("topology.json", topology.to_string());
    let native = format!("agency::connect(#{{ endpoints: `tcp://h:1`, jwt_secret_file: `{empty}` }})");
    let agent = [
        "arangod",
        "--agency.activate",
        "true",
        "--server.endpoint",
        "tcp://127.0.0.1:0",
    ];
    let member = [
        "arangod",
        "--cluster.my-role",
        "DBSERVER",
        "--cluster.agency-endpoint",
        "tcp://127.0.0.1:1",
    ];

    for (args, more, part) in [
        (&agent[..], &["--server.jwt-secret-keyfile", &empty][..], &*empty),
        (&agent, &["--server.jwt-secret-folder", &secrets], &secrets),
        (&agent, &["--server.jwt-secret", ""], "secret is empty"),
        (&member, &["--server.jwt-secret-keyfile", &empty], &empty),
        (
            &["cluster", "up", "--agents", "1"],
            &["--jwt-secret-file", &empty],
            &empty,
        ),
        (
            &["--endpoint", "tcp://h:1", "--jwt-secret-file", &empty],
            &["eval", "1"],
            &empty,
        ),
        (&["--topology", &topology], &["eval", "1"], &empty),
        (&["--endpoint", "none", "eval"], &[&native], &empty),
        (
            &["--endpoint", "none", "eval"],
            &["jwt::server_token(`\n`)"],
            "secret is empty",
        ),
    ] {
        let result = agencysh(&[args, more].concat());
        assert!(result.code.is_some_and(|code| code > 0), "{args:?} {more:?}");
        let text = result.stderr;
        assert!(
            text.contains(part) && text.contains("openssl rand"),
            "{args:?} {more:?}: {text}"
        );
    }
}

#[test]
fn an_undo_file_of_a_copy_does_not_apply_to_the_original() {
    let original = RunningCluster::start(&["--agents", "1"]);
    let folder = Folder::new();
    let [dump, undo] = ["dump.zip", "undo.json"].map(|name| folder.path_of(name));
    let run =
        |cluster: &RunningCluster, args: &[&str]| agencysh(&[&["--topology", cluster.file()], args].concat()).code;
    assert_eq!(run(&original, &["set", "Cluster", "of-the-shop"]), Some(0));
    assert_eq!(run(&original, &["dump", "--output", &dump]), Some(0));

    let copy = RunningCluster::start(&["--agents", "1", "--from", &dump]);
    assert_eq!(run(&copy, &["set", "open", "true", "--undo", &undo]), Some(0));
    assert_eq!(run(&original, &["set", "open", "true"]), Some(0));
    assert_eq!(run(&original, &["txn", &undo]), Some(6));
    assert_eq!(run(&copy, &["txn", &undo]), Some(0));
}
