//! DB-servers and coordinators as processes.

use std::io::{BufRead, BufReader, Read, Write};
use std::net::TcpStream;
use std::process::{Command, Stdio};

use agencysh_client::ClientOptions;
use agencysh_client::http::Endpoint;
use agencysh_control::RunControl;
use nix::sys::signal::{Signal, kill};
use nix::unistd::Pid;
use serde_json::{Value, json};

use crate::cluster::agents::get;
use crate::running_cluster::RunningCluster;
use crate::server::reserve_ports;
use crate::support::{Background, Folder, agencysh, assert_contains, assert_exit, pid_of};
use crate::wait::{wait_for, wait_until};

fn topology(cluster: &RunningCluster) -> Value {
    serde_json::from_slice(&std::fs::read(cluster.file()).unwrap()).unwrap()
}

/// A server in the topology file.
fn server(cluster: &RunningCluster, name: &str) -> Value {
    let topology = topology(cluster);
    let lists = ["agents", "dbservers", "coordinators"].map(|list| topology[list].clone());
    let mut servers = lists.iter().flat_map(|list| list.as_array().unwrap());
    servers.find(|server| server["name"] == name).unwrap().clone()
}

fn id(cluster: &RunningCluster, name: &str) -> String {
    server(cluster, name)["id"].as_str().unwrap().to_owned()
}

fn pid(server: &Value) -> Pid {
    Pid::from_raw(i32::try_from(server["pid"].as_u64().unwrap()).unwrap())
}

/// The value at an agency path, in a cluster without TLS or a secret.
fn value(cluster: &RunningCluster, path: &str) -> Value {
    let endpoint = Endpoint::parse(cluster.agents()[0]["url"].as_str().unwrap()).unwrap();
    let client = ClientOptions::default().endpoint(endpoint).build(RunControl::default());
    client.unwrap().get(path).unwrap().unwrap_or_default()
}

/// Spec: S1
#[test]
fn all_members_are_registered_and_good_when_the_cluster_is_ready() {
    let cluster = RunningCluster::start(&["--agents", "1", "--dbservers", "2", "--coordinators", "1"]);
    let topology = topology(&cluster);
    for (list, key, prefix) in [
        ("dbservers", "DBServers", "PRMR-"),
        ("coordinators", "Coordinators", "CRDN-"),
    ] {
        for (server, number) in topology[list].as_array().unwrap().iter().zip(1..) {
            let id = server["id"].as_str().unwrap();
            assert!(id.starts_with(prefix), "{id}");
            assert_eq!(server["role"], list.trim_end_matches('s'));
            assert_eq!(server["name"], format!("{}{number}", list.trim_end_matches('s')));
            assert_eq!(get(server, "/_admin/server/id").unwrap()["id"], id);
            assert_eq!(value(&cluster, &format!("Plan/{key}/{id}")), "none");
            assert_eq!(value(&cluster, &format!("Current/{key}/{id}")), "none");
            assert_eq!(value(&cluster, &format!("Current/ServersKnown/{id}/rebootId")), 1);
            let registered = value(&cluster, &format!("Current/ServersRegistered/{id}/endpoint"));
            assert_eq!(registered, server["endpoint"]);
            let short = value(&cluster, &format!("Target/MapUniqueToShortID/{id}/ShortName"));
            let health = value(&cluster, &format!("Supervision/Health/{id}"));
            assert_eq!((&health["Status"], &health["ShortName"]), (&json!("GOOD"), &short));
        }
    }

    assert_eq!(topology["dbservers"].as_array().unwrap().len(), 2);
    assert_eq!(topology["coordinators"].as_array().unwrap().len(), 1);
    assert_eq!(value(&cluster, "Supervision/State/Mode"), "Normal");

    let id = cluster.eval("arango::get(\"/_admin/server/id\").id");
    assert_eq!(id.trim(), topology["coordinators"][0]["id"]);
    let status = cluster.control(&["status"]).stdout;
    assert_eq!(status.lines().count(), 4, "{status}");
    assert!(status.contains("coordinator1 running"), "{status}");
}

#[test]
fn members_use_tls_and_require_the_secret() {
    let folder = Folder::new();
    let secret = folder.file("secret", "s3cret\n");
    let args = ["--agents", "1", "--dbservers", "1", "--coordinators", "1", "--tls"];
    let cluster = RunningCluster::start(&[&args[..], &["--jwt-secret-file", &secret]].concat());
    let url = server(&cluster, "coordinator1")["url"].as_str().unwrap().to_owned();
    assert!(url.starts_with("https://"), "{url}");
    assert_eq!(
        cluster.eval("arango::get(\"/_admin/server/role\").role").trim(),
        "COORDINATOR"
    );
    let registered = cluster.eval(r#"agency::current().get("Current/DBServers").keys()[0]"#);
    assert_eq!(registered.trim(), id(&cluster, "dbserver1"));
}

/// Spec: S3
#[test]
fn members_are_killed_suspended_and_restarted_by_name_or_id() {
    let cluster = RunningCluster::start(&["--agents", "1", "--dbservers", "1", "--coordinators", "1"]);
    let dbserver = id(&cluster, "dbserver1");
    let coordinator = id(&cluster, "coordinator1");
    let reboot_id = |id: &str| value(&cluster, &format!("Current/ServersKnown/{id}/rebootId"));
    let short = |id: &str| value(&cluster, &format!("Target/MapUniqueToShortID/{id}/ShortName"));
    assert_eq!(short(&dbserver), "DBServer0001");

    // The server is shut down cleanly first, and then killed.
    assert_eq!(cluster.control(&["restart", "dbserver1"]).code, Some(0));
    wait_until("the next reboot id", || reboot_id(&dbserver) == 2);
    assert_eq!(short(&dbserver), "DBServer0001");
    assert_eq!(cluster.control(&["kill", &coordinator]).code, Some(0));
    assert_eq!(value(&cluster, &format!("Current/Coordinators/{coordinator}")), "none");
    assert!(get(&server(&cluster, "coordinator1"), "/_api/version").is_err());
    assert_eq!(cluster.control(&["restart", "coordinator1"]).code, Some(0));

    wait_until("the next reboot id", || reboot_id(&coordinator) == 2);
    assert_eq!(short(&coordinator), "Coordinator0002");
    assert_eq!(
        (id(&cluster, "dbserver1"), id(&cluster, "coordinator1")),
        (dbserver.clone(), coordinator)
    );
    assert_eq!(cluster.control(&["suspend", &dbserver]).code, Some(0));
    assert!(cluster.control(&["status"]).stdout.contains("dbserver1    suspended"));
    assert_eq!(cluster.control(&["resume", "dbserver1"]).code, Some(0));

    wait_until("a response of the server", || {
        get(&server(&cluster, "dbserver1"), "/_api/version").is_ok()
    });
    assert_eq!(reboot_id(&dbserver), 2);
}

#[test]
fn all_commands_take_names_and_short_names() {
    let cluster = RunningCluster::start(&["--agents", "1", "--dbservers", "1", "--coordinators", "1"]);
    let run = |words: &str| {
        let words: Vec<&str> = words.split(' ').collect();
        agencysh(&[&["--topology", cluster.file()], &words[..]].concat())
    };

    for (command, state) in [
        ("suspend", "suspended"),
        ("resume", "running"),
        ("pause", "suspended"),
        ("kill", "stopped"),
        ("restart", "running"),
        ("stop", "stopped"),
        ("restart", "running"),
    ] {
        let result = cluster.control(&[command, "DBServer0001"]);
        assert_eq!(result.code, Some(0), "{command}: {result:?}");
        let status = cluster.control(&["status"]).stdout;
        assert!(
            status.contains(&format!("dbserver1    {state} ")),
            "{command}: {status}"
        );
    }

    let shard = cluster.eval("model::read(agency::current()).shards()[0].name");
    let shard = shard.trim();
    for words in [
        "can-restart SERVER".to_owned(),
        "server maintenance SERVER on --dry-run".to_owned(),
        "server resign SERVER --dry-run".to_owned(),
        "server clean-out SERVER --dry-run".to_owned(),
        "server remove SERVER --dry-run".to_owned(),
        format!("shard move {shard} SERVER SERVER --dry-run"),
        format!("shard resync {shard} SERVER --dry-run"),
    ] {
        // Most of the commands are refused, as this is the only DB-server.
        let known = run(&words.replace("SERVER", "dbserver1"));
        let text = format!("{}{}", known.stdout, known.stderr);
        assert!(
            !text.contains("dbserver1") && !text.contains("unknown"),
            "{words}: {known:?}"
        );

        let unknown = run(&words.replace("SERVER", "dbserver9"));
        assert_ne!(unknown.code, Some(0), "{words}: {unknown:?}");
        assert!(unknown.stderr.contains("server 'dbserver9'"), "{words}: {unknown:?}");
    }
}

#[test]
fn a_crash_of_a_member_is_reported_and_a_clean_exit_is_not() {
    let cluster = RunningCluster::start(&["--agents", "1", "--dbservers", "2"]);
    kill(pid(&server(&cluster, "dbserver1")), Signal::SIGKILL).unwrap();
    wait_until("the crash in the status", || {
        cluster.control(&["status"]).code == Some(5)
    });
    let status = cluster.control(&["status"]).stdout;
    assert_contains(&status, "dbserver1    crashed");
    assert_contains(&status, "signal 9 (SIGKILL)");
    let status = cluster.control(&["status", "--json"]);
    let rows: Value = serde_json::from_str(&status.stdout).unwrap();
    assert_eq!((rows[1]["state"].as_str(), status.code), (Some("crashed"), Some(5)));

    let other = id(&cluster, "dbserver2");
    kill(pid(&server(&cluster, "dbserver2")), Signal::SIGTERM).unwrap();
    wait_until("exit of the server", || {
        cluster.control(&["status"]).stdout.contains("dbserver2    stopped")
    });
    assert_eq!(value(&cluster, &format!("Current/DBServers/{other}")), json!(null));
    assert_eq!(
        value(&cluster, &format!("Current/ServersRegistered/{other}")),
        json!(null)
    );
    assert_eq!(value(&cluster, &format!("Plan/DBServers/{other}")), "none");
    assert_eq!(value(&cluster, &format!("Current/ServersKnown/{other}/rebootId")), 1);

    cluster.control(&["restart", "dbserver1"]);
    assert_eq!(cluster.control(&["status"]).code, Some(0));

    cluster.control(&["down"]);
    let (code, report) = cluster.ended();
    assert_eq!(code, Some(0));
    assert!(report.contains("dbserver1") && report.contains("signal 9"), "{report}");
    assert!(
        report.contains("dbserver2") && report.contains("exit status 0"),
        "{report}"
    );
}

#[test]
fn members_join_an_agency_from_a_dump_with_renamed_servers() {
    let folder = Folder::new();
    let dump = json!({ "arango": {
        "Plan": { "Version": 5, "DBServers": { "PRMR-old": "none" }, "Coordinators": {} },
        "Current": { "Version": 5, "Coordinators": {}, "DBServers": {} },
        "Target": { "LatestDBServerId": 4, "leader": "PRMR-old" },
        "Sync": { "HeartbeatIntervalMs": 1000 },
        // `cluster up` does not wait for the servers of the dump then
        "Supervision": { "Health": {}, "Maintenance": "2999-01-01T00:00:00Z" },
    }});
    let dump = folder.file("dump.json", dump.to_string());
    let args = ["--agents", "1", "--dbservers", "1", "--from", &dump];
    let cluster = RunningCluster::start(&[&args[..], &["--rename", "PRMR-old=PRMR-new"]].concat());
    let own = id(&cluster, "dbserver1");
    assert_eq!(
        value(&cluster, "Plan/DBServers"),
        json!({ "PRMR-new": "none", &*own: "none" })
    );
    assert_eq!(value(&cluster, "Target/leader"), "PRMR-new");

    let short = value(&cluster, &format!("Target/MapUniqueToShortID/{own}/ShortName"));
    assert_eq!(short, "DBServer0005");
    for (more, part) in [
        (&["--rename", "PRMR-x=PRMR-y"][..], "does not contain"),
        (&["--rename", "PRMR-x"], "OLD=NEW"),
    ] {
        let result = agencysh(&[&["cluster", "up", "--from", &dump], more].concat());
        assert_exit(&result, 2, part);
    }

    let result = agencysh(&["cluster", "up", "--rename", "a=b"]);
    assert_exit(&result, 2, "--from");
}

/// Spec: DS1
#[test]
fn a_cluster_that_was_killed_during_its_bootstrap_finishes_it_before_it_is_ready() {
    let args = ["--agents", "1", "--dbservers", "2", "--coordinators", "2"];
    let cluster = RunningCluster::start(&args);
    let planned = value(&cluster, "Plan/Collections/_system");
    let reported = value(&cluster, "Current/Collections/_system");
    let factors = planned
        .as_object()
        .unwrap()
        .values()
        .map(|entry| &entry["replicationFactor"]);
    assert_eq!(factors.collect::<Vec<_>>(), [2; 12]);
    assert_eq!(reported.as_object().unwrap().len(), 12);

    // This goes back to the moment after the collections were planned.
    let kill = ["kill", "coordinator1", "coordinator2", "dbserver1", "dbserver2"];
    assert_eq!(cluster.control(&kill).code, Some(0));
    cluster.eval(&format!(
        r#"let agency = agency::current();
        agency.set("Bootstrap", "{}");
        agency.remove("SystemCollectionsCreated");
        agency.set("Current/Collections/_system", #{{}});"#,
        id(&cluster, "coordinator1")
    ));

    let cluster = RunningCluster::start_in(cluster.down(), &args);
    assert_eq!(value(&cluster, "SystemCollectionsCreated"), true);
    assert_eq!(value(&cluster, "Plan/Collections/_system"), planned);
    assert_eq!(value(&cluster, "Current/Collections/_system"), reported);
}

/// Starts a DB-server and a coordinator from a dump with another DB-server and these collections in `_system`.
fn start_from_dump(bootstrap: &str, collections: &Value) -> RunningCluster {
    let dump = json!({ "arango": {
        "Bootstrap": bootstrap,
        "Plan": {
            "Version": 5,
            "DBServers": { "PRMR-old": "none" },
            "Databases": { "_system": { "id": "1", "name": "_system" } },
            "Collections": { "_system": collections },
        },
        "Current": { "Version": 5, "DBServers": { "PRMR-old": "none" } },
        "Sync": { "LatestID": 100 },
        // `cluster up` does not wait for the servers of the dump then
        "Supervision": { "Health": {}, "Maintenance": "2999-01-01T00:00:00Z" },
    }});

    let folder = Folder::new();
    let dump = folder.file("dump.json", dump.to_string());
    let args = [
        "--agents",
        "1",
        "--dbservers",
        "1",
        "--coordinators",
        "1",
        "--from",
        &dump,
    ];
    RunningCluster::start_in(folder, &args)
}

/// Spec: DS1
#[test]
fn a_dump_from_before_the_bootstrap_gets_system_collections_on_running_servers() {
    let cluster = start_from_dump("CRDN-old", &json!({}));

    let shards =
        cluster.eval(r#"json::stringify(arango::get("/_api/collection/_graphs/shards?details=true").shards.values())"#);
    assert_eq!(shards.trim(), json!([[id(&cluster, "dbserver1")]]).to_string());
    assert_eq!(value(&cluster, "SystemCollectionsCreated"), true);
}

/// Spec: DS1
#[test]
fn other_dumps_keep_their_collections() {
    let graphs = json!({ "7": { "id": "7", "name": "_graphs", "shards": { "s8": ["PRMR-old"] } } });
    for (bootstrap, collections) in [("CRDN-old: done", json!({})), ("CRDN-old", graphs)] {
        let cluster = start_from_dump(bootstrap, &collections);

        assert_eq!(value(&cluster, "Plan/Collections/_system"), collections, "{bootstrap}");
        assert_eq!(value(&cluster, "SystemCollectionsCreated"), json!(null), "{bootstrap}");
    }
}

/// A member outside of `cluster up`, killed at the end of the test.
struct Member(Background);

impl Member {
    fn start(args: &[&str]) -> Self {
        Self::start_at("tcp://127.0.0.1:0", args)
    }

    fn start_at(endpoint: &str, args: &[&str]) -> Self {
        let child = Command::new(env!("CARGO_BIN_EXE_agencysh"))
            .args(["arangod", "--server.endpoint", endpoint])
            .args(args)
            .stderr(Stdio::piped())
            .spawn();
        Self(Background(child.unwrap()))
    }

    /// Waits for a log line with this text.
    fn logs(&mut self, part: &str) {
        let mut lines = BufReader::new(self.0.0.stderr.as_mut().unwrap()).lines();
        assert!(
            lines.any(|line| line.unwrap().contains(part)),
            "{part} is not in the log"
        );
    }

    fn terminate(&self) {
        kill(pid_of(&self.0.0), Signal::SIGTERM).unwrap();
    }

    fn ended(mut self) -> (Option<i32>, String) {
        let mut text = String::new();
        self.0.0.stderr.as_mut().unwrap().read_to_string(&mut text).unwrap();
        (self.0.0.wait().unwrap().code(), text)
    }
}

#[test]
fn a_member_waits_for_the_agency_and_does_not_respond_meanwhile() {
    for is_early in [false, true] {
        let address = format!("127.0.0.1:{}", reserve_ports(1));
        let line = format!(
            "--cluster.my-role DBSERVER --cluster.agency-endpoint tcp://127.0.0.1:1 --server.authentication false \
             --server.early-connections {is_early}"
        );
        let mut member = Member::start_at(&format!("tcp://{address}"), &line.split(' ').collect::<Vec<_>>());
        member.logs("waiting for the agency at tcp://127.0.0.1:1");

        let mut stream = TcpStream::connect(&address).unwrap();
        stream.write_all(b"GET /_api/version HTTP/1.1\r\n\r\n").unwrap();
        // Only a timeout can show that there is no response.
        if !is_early {
            stream
                .set_read_timeout(Some(std::time::Duration::from_millis(500)))
                .unwrap();
        }
        assert_eq!(stream.read(&mut [0]).is_ok(), is_early);

        member.terminate();
        assert_eq!(member.ended().0, Some(0));
    }
}

#[test]
fn an_agent_unknown_to_a_complete_agency_keeps_running_alone() {
    let cluster = RunningCluster::start(&["--agents", "1"]);
    let agent = server(&cluster, "agent1")["endpoint"].as_str().unwrap().to_owned();
    let args = ["--agency.activate", "true", "--agency.size", "3", "--agency.endpoint"];
    let with_peer = |endpoint| [&args[..], &[endpoint, "--server.authentication", "false"]].concat();

    let address = format!("127.0.0.1:{}", reserve_ports(1));
    let mut stranger = Member::start_at(&format!("tcp://{address}"), &with_peer(&agent));
    stranger.logs("--agency.disaster-recovery-id");

    let config = get(&json!({ "url": format!("http://{address}") }), "/_api/agency/config").unwrap();
    assert_eq!(config["leaderId"], "");
    assert_eq!(config["configuration"]["agency size"], 3);
    assert_eq!(config["configuration"]["pool"].as_object().unwrap().len(), 1);
    let read = ureq::post(format!("http://{address}/_api/agency/read")).send(r#"[["/"]]"#);
    assert!(matches!(read, Err(ureq::Error::StatusCode(503))), "{read:?}");

    Member::start(&with_peer("tcp://127.0.0.1:1")).logs("1 of 3 are known (http://127.0.0.1:1: Connection refused");
}

#[test]
fn a_member_with_another_secret_is_rejected() {
    let folder = Folder::new();
    let secret = folder.file("secret", "s3cret\n");
    let other = folder.file("other", "other\n");
    let cluster = RunningCluster::start(&["--agents", "1", "--dbservers", "1", "--jwt-secret-file", &secret]);
    let agent = server(&cluster, "agent1");
    let agent = agent["endpoint"].as_str().unwrap();
    let args = ["--cluster.my-role", "COORDINATOR", "--cluster.agency-endpoint", agent];
    let with = |file| [&args[..], &["--server.jwt-secret-keyfile", file]].concat();

    let (code, text) = Member::start(&with(&other)).ended();
    assert_eq!(code, Some(1), "{text}");
    assert!(text.contains("authentication in the agency failed"), "{text}");

    let mut member = Member::start(&with(&secret));
    member.logs("serves at");
    member.terminate();
    assert_eq!(member.ended().0, Some(0));
    assert!(
        get(&server(&cluster, "dbserver1"), "/_admin/server/id").is_err(),
        "the request needs a token"
    );
}

/// Sends the head of a request whose body never arrives. It is written by hand, as clients normalize paths.
fn status_of_raw_request(url: &str, method: &str, path: &str) -> u16 {
    let mut stream = TcpStream::connect(url.trim_start_matches("http://")).unwrap();
    let deferred = "x-arango-async: store\r\nContent-Encoding: gzip";
    let head = format!("{method} {path} HTTP/1.1\r\n{deferred}\r\nContent-Length: 99\r\n\r\n");
    stream.write_all(head.as_bytes()).unwrap();

    let mut line = String::new();
    BufReader::new(stream).read_line(&mut line).unwrap();
    let status = line.split(' ').nth(1).unwrap_or_else(|| panic!("{path}: {line}"));
    status.parse().unwrap()
}

#[test]
fn all_servers_require_a_token() {
    let folder = Folder::new();
    let secret = folder.file("secret", "s3cret\n");
    let args = ["--agents", "1", "--dbservers", "1", "--coordinators", "1"];
    let cluster = RunningCluster::start(&[&args[..], &["--jwt-secret-file", &secret]].concat());

    for name in ["agent1", "dbserver1", "coordinator1"] {
        let url = server(&cluster, name)["url"].as_str().unwrap().to_owned();
        let status = |method: &str, path: &str| status_of_raw_request(&url, method, path);

        for path in [
            "/_api/version",
            "//_api//version",
            "/_api/version/",
            "/_API/version",
            "/%5fapi/version",
            "/%5Fapi/database",
            "/%5fapi/collection",
            "/%5fadmin/cluster/health",
            "/%2f_api/database",
            "/_db/_system/_api/database",
            "/_db/_system/%5fapi/database",
            "/%5fdb/_system/_api/database",
            "/_api/agency/read",
            "/_api/agency/config",
            "/_api/log",
            "/_api/log/internal/append",
            "/_api/job/done",
            "/_admin/status",
            "/_admin/shutdown",
            "/_admin/log/level",
            "/_admin/server/id",
            "/_nothing",
        ] {
            for method in ["GET", "POST", "PUT", "DELETE"] {
                assert_eq!(status(method, path), 401, "{name}: {method} {path}");
            }
        }

        for path in ["/", "/x", "/x/../_api/version", "/./_api/version", "/_admin/aardvark/x"] {
            for method in ["GET", "POST"] {
                assert_eq!(status(method, path), 501, "{name}: {method} {path}");
            }
        }

        assert_eq!(status("GET", "/_admin/server/availability"), 200, "{name}");
        assert_eq!(status("OPTIONS", "/_api/version"), 200, "{name}");
    }
}

#[test]
fn a_member_rejects_the_data_folder_of_another_one() {
    let folder = Folder::new();
    let data = folder.path().to_string_lossy().into_owned();
    folder.file("UUID", "CRDN-1\n");
    let start = |role| {
        let args = [
            "--cluster.my-role",
            role,
            "--cluster.agency-endpoint",
            "tcp://127.0.0.1:1",
        ];
        let more = ["--server.authentication", "false", "--database.directory", &data];
        Member::start(&[&args[..], &more].concat())
    };

    let (code, text) = start("DBSERVER").ended();
    assert_eq!(code, Some(1), "{text}");
    assert!(text.contains("belongs to CRDN-1, which is not a DB-server"), "{text}");

    let mut first = start("COORDINATOR");
    first.logs("waiting for the agency");
    let (code, text) = start("COORDINATOR").ended();
    assert_eq!(code, Some(1), "{text}");
    assert!(text.contains("in use by another server"), "{text}");
}

/// It would still count as GOOD, so that no other server could replace it.
#[test]
fn a_dbserver_that_cannot_write_its_logs_exits() {
    let folder = Folder::new();
    // `exec` keeps the limit and the ignored signal
    let script = format!(
        "#!/bin/sh\ntrap '' XFSZ\ncase \"$*\" in *PRIMARY*) ulimit -f 16;; esac\nexec '{}' arangod \"$@\"\n",
        env!("CARGO_BIN_EXE_agencysh")
    );
    let arangod = folder.executable("arangod", &script);

    let members = ["--agents", "1", "--dbservers", "1", "--coordinators", "1"];
    let cluster = RunningCluster::start(&[&members[..], &["--arangod", &arangod]].concat());
    let coordinator = server(&cluster, "coordinator1")["url"].as_str().unwrap().to_owned();

    let post = |path: &str, body: Value| {
        let request = ureq::post(format!("{coordinator}{path}"));
        // The request runs in the background, as the server may exit before it responds.
        request.header("x-arango-async", "true").send(body.to_string()).unwrap();
    };

    post(
        "/_api/database",
        json!({"name": "d", "options": {"replicationVersion": "2"}}),
    );
    let databases = || get(&server(&cluster, "coordinator1"), "/_api/database").unwrap();
    wait_until("the database", || databases()["result"] == json!(["_system", "d"]));

    let mut number = 0;
    wait_until("the exit of the server", || {
        number += 1;
        post("/_db/d/_api/collection", json!({"name": format!("c{number}")}));
        cluster.control(&["status"]).code == Some(5)
    });
    assert!(cluster.control(&["status"]).stdout.contains("dbserver1    crashed"));
}

#[test]
fn arangod_reports_invalid_member_options() {
    let agency = ["--cluster.agency-endpoint", "tcp://127.0.0.1:1"];
    for (args, part) in [
        (&["--cluster.my-role", "SINGLE"][..], "there is no single server"),
        (&["--cluster.my-role", "BOSS"], "unknown role 'BOSS'"),
        (
            &["--agency.activate", "true", "--cluster.my-role", "DBSERVER"],
            "cannot be used with",
        ),
        (
            &["--cluster.my-role", "DBSERVER", "--cluster.my-address", "here"],
            "'here'",
        ),
    ] {
        let result = agencysh(&[&["arangod"], args, &agency].concat());
        assert_exit(&result, 2, part);
    }

    let result = agencysh(&["arangod", "--cluster.my-role", "DBSERVER"]);
    assert_exit(&result, 2, "--cluster.agency-endpoint");
}

#[test]
fn the_options_of_a_cluster_are_validated() {
    for (args, part) in [
        (&["--dbservers", "101"][..], "0..=100"),
        (&["--coordinators", "-1"], "-1"),
        (&["--port-base", "65534", "--dbservers", "1"], "no ports for 4 servers"),
        (&["--supervision-frequency", "0"], "above 0"),
        (&["--supervision-ok-threshold", "20"], "must be less"),
        (
            &["--jwt-secret-file", "/no/such"],
            "cannot read secrets from '/no/such'",
        ),
    ] {
        let result = agencysh(&[&["cluster", "up"], args].concat());
        assert_exit(&result, 2, part);
    }
}

#[test]
fn an_agent_without_its_data_comes_back_under_its_old_id_at_another_address() {
    let cluster = RunningCluster::start(&["--agents", "3"]);
    cluster.eval("agency::current().set(\"/kept\", 1); 0");
    let leader = cluster.eval("agency::current().leader().id");
    let agents = cluster.agents();
    let is_leader = |agent: &&Value| leader.contains(agent["id"].as_str().unwrap());
    let lost = agents.iter().find(|agent| !is_leader(agent)).unwrap().clone();
    let leader = agents.iter().find(is_leader).unwrap().clone();
    let id = lost["id"].as_str().unwrap();
    assert_eq!(cluster.control(&["kill", id]).code, Some(0));

    let data = Folder::new();
    let args = [
        "--agency.activate",
        "true",
        "--agency.size=3",
        "--server.authentication=false",
        "--agency.election-timeout-max=1.5",
        "--agency.endpoint",
        leader["endpoint"].as_str().unwrap(),
        "--agency.disaster-recovery-id",
        id,
        data.path().to_str().unwrap(),
    ];
    let mut agent = Member::start(&args);
    agent.logs("has caught up after the loss of its data");

    let endpoint = || {
        let config = get(&leader, "/_api/agency/config").unwrap_or_default();
        config["configuration"]["pool"][id].clone()
    };
    let new = wait_for("the new address", || {
        Some(endpoint()).filter(|new| new.is_string() && *new != lost["endpoint"])
    });
    let url = new.as_str().unwrap().replace("tcp://", "http://");
    let tree = cluster.eval(&format!("http::post(\"{url}/_api/agency/store\", `[]`).body"));
    assert!(tree.contains("kept"), "{tree}");

    // The agent moves again, and is killed when it has saved its address but the others do not know it yet.
    drop(agent);
    let others: Vec<_> = agents.iter().filter(|agent| agent["id"] != *id).collect();
    for other in &others {
        assert_eq!(cluster.control(&["kill", other["id"].as_str().unwrap()]).code, Some(0));
    }

    let free = format!("127.0.0.1:{}", reserve_ports(1));
    let second = format!("tcp://{free}");
    let mut agent = Member::start_at(&second, &args);
    agent.logs("serves at");
    let pool = data.path().join("pool.json");
    wait_until("the saved address", || {
        // These messages report moves of another agent, after which the pool is saved.
        for endpoint in ["tcp://127.0.0.1:1", others[0]["endpoint"].as_str().unwrap()] {
            let message = json!({ "id": others[0]["id"], "endpoint": endpoint, "pool": {} });
            ureq::post(format!("http://{free}/_api/agency_priv/gossip"))
                .send(message.to_string())
                .unwrap();
        }
        std::fs::read_to_string(&pool).unwrap().contains(&second)
    });

    drop(agent);
    let _agent = Member::start_at(&second, &args);
    for other in &others {
        assert_eq!(
            cluster.control(&["restart", other["id"].as_str().unwrap()]).code,
            Some(0)
        );
    }
    wait_until("the second address", || endpoint() == *second);
}

/// Spec: DS43
#[test]
fn documents_survive_the_kill_of_all_db_servers() {
    let cluster = RunningCluster::start(&["--agents", "1", "--dbservers", "2", "--coordinators", "1"]);
    cluster.eval(
        r#"arango::post("/_api/database", #{ name: "logs", options: #{ replicationVersion: "2" } });
        for api in ["/_db/_system/_api", "/_db/logs/_api"] {
            arango::post(`${api}/collection`, #{ name: "c", replicationFactor: 2 });
            arango::post(`${api}/document/c`, [#{ _key: "kept", n: 1 }, #{ _key: "removed" }]);
            arango::delete(`${api}/document/c/removed`);
        }"#,
    );

    assert_eq!(cluster.control(&["kill", "dbserver1", "dbserver2"]).code, Some(0));
    assert_eq!(cluster.control(&["restart", "dbserver1", "dbserver2"]).code, Some(0));
    for database in ["_system", "logs"] {
        let query = r#"#{ query: "FOR d IN c RETURN [d._key, d.n]" }"#;
        let read_all = format!(r#"json::stringify(arango::post("/_db/{database}/_api/cursor", {query}).result)"#);
        assert_eq!(cluster.eval(&read_all).trim(), r#"[["kept",1]]"#);
    }
}

#[test]
fn nothing_reaches_the_original_cluster_through_the_copy_of_its_dump() {
    let original = RunningCluster::start(&["--agents", "1", "--dbservers", "1", "--coordinators", "1"]);
    original.eval(r#"db::create("orders");"#);
    let folder = Folder::new();
    let dump = folder.file(
        "dump.json",
        json!({ "arango": value(&original, "/arango") }).to_string(),
    );
    let copy = RunningCluster::start(&["--agents", "1", "--from", &dump]);

    // The mapping stands for a proxy that accepts any name.
    let coordinator = original.eval(r#"print(cluster::current().find("coordinator1").url)"#);
    let mapping = coordinator
        .trim()
        .replace("http://", "--connect-to=127.0.0.1.copy.invalid::");
    let agent = copy.agents()[0]["url"].as_str().unwrap().to_owned();
    for code in [
        r#"db::drop("orders")"#,
        r#"cluster::current().find("coordinator1").request("DELETE", "/_api/collection/orders")"#,
        r#"http::delete(cluster::current().find("coordinator1").url + "/_api/collection/orders")"#,
        r#"arango::reconnect(cluster::current().find("coordinator1").endpoint); db::drop("orders")"#,
    ] {
        let result = agencysh(&["--endpoint", &agent, &mapping, "eval", code]);
        assert_contains(&result.stderr, "this agency is a copy");
    }
    let result = agencysh(&["--topology", copy.file(), "eval", r#"db::drop("orders")"#]);
    assert_contains(&result.stderr, "this agency is a copy");
    assert_eq!(original.eval(r#"print("orders" in db::collections())"#), "true\n");
}

#[test]
fn doctor_judges_the_original_addresses_of_a_copy() {
    let servers = [
        ("PRMR-a", "tcp://[::1]:1"),
        ("PRMR-b", "tcp://db2:1"),
        ("PRMR-c", "tcp://db2:1"),
        ("PRMR-d", "tcp://:1"),
    ];
    let mut tree = json!({ "Plan": { "Version": 1 }, "Current": { "Version": 1 } });
    for (id, endpoint) in servers {
        tree["Plan"]["DBServers"][id] = json!("none");
        tree["Current"]["ServersRegistered"][id] = json!({ "endpoint": endpoint });
        tree["Supervision"]["Health"][id] = json!({ "Endpoint": "unix:///old", "Status": "GOOD" });
    }
    let folder = Folder::new();
    let dump = folder.file("dump.json", json!({ "arango": tree }).to_string());
    let copy = RunningCluster::start(&["--agents", "1", "--from", &dump]);

    let report = agencysh(&["doctor", "--topology", copy.file(), "--json"]).stdout;
    for cause in [
        "tcp://[::1]:1, which works only on its own machine, while another server is at tcp://db2:1",
        "tcp://:1, which names no machine",
        "both have the endpoint tcp://db2:1",
        "unix:///old",
    ] {
        assert_contains(&report, cause);
    }
    assert!(!report.contains("copy.invalid"), "{report}");
}
