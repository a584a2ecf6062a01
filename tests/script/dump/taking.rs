//! Creating dumps.

use std::time::{Duration, Instant};

use agencysh::Stop;
use agencysh::unstable::launch_cluster;
use agencysh_client::{ClientAuth, JwtSecret};
use agencysh_cluster::LaunchOptions;
use agencysh_dump::{
    AgentProcessState, CompletedDump, DumpDestination, DumpFormat, DumpOptions, DumpTarget, discover_agents,
    dump_agency,
};
use serde_json::Value;

use crate::dump::support::{agent, client, files, mock_agent, options, take};
use crate::files::file_names;
use crate::mock_network::MockNetwork;
use crate::server::{MockResponse, MockServer, closed_port, json, redirect, respond};
use crate::wait::with_doubled_timeout;

const FORMATS: [DumpFormat; 3] = [DumpFormat::Zip, DumpFormat::Gzip, DumpFormat::Folder];

fn parse(text: &str) -> Value {
    serde_json::from_str(text).unwrap()
}

/// The kinds of the errors in an agent's entry of the manifest.
fn error_kinds(agent: &Value) -> Vec<&str> {
    let errors = agent["errors"].as_array().unwrap();
    errors.iter().map(|error| error["kind"].as_str().unwrap()).collect()
}

/// Spec: MD101
#[test]
fn a_dump_has_the_tree_of_each_agent_and_a_manifest() {
    let cluster = launch_cluster(LaunchOptions::simulated(3, 0, 0).with_seed(1)).unwrap();
    let client = cluster.agency().unwrap();
    client.set("Test/dump", 17.into()).unwrap();
    // Followers apply the write after the next heartbeat.
    cluster.control().sleep(Duration::from_secs(2)).unwrap();

    let leader = client.leader().unwrap().id;
    let agents = discover_agents(&client, Duration::MAX);
    assert_eq!(agents.len(), 3);

    let folder = tempfile::tempdir().unwrap();
    for format in FORMATS {
        let options = DumpOptions {
            format,
            ..options(folder.path())
        };
        let taken = take(&client, &agents, &options).unwrap();
        assert_eq!(taken.responding_agents, 3);

        let files = files(&taken.archive, format);
        let expected = ["agencyConfig", "agencyPlan", "agencyState"];
        let expected = expected
            .iter()
            .flat_map(|what| (1..=3).map(move |n| format!("{what}_agent{n}.json")));
        let expected: Vec<String> = expected.chain(["manifest.json".to_owned()]).collect();
        assert_eq!(files.keys().cloned().collect::<Vec<_>>(), expected);

        let manifest = parse(&files["manifest.json"]);
        for agent in manifest["agents"].as_array().unwrap() {
            let is_leader = agent["id"] == leader.as_str();
            assert_eq!(agent["leader"], is_leader);
            assert_eq!(agent["plan_source"], if is_leader { "read" } else { "stores" });
            assert_eq!(agent["errors"], serde_json::json!([]));

            let name = agent["name"].as_str().unwrap();
            let plan = parse(&files[&format!("agencyPlan_{name}.json")]);
            assert_eq!(plan[0]["arango"]["Test"]["dump"] == 17, is_leader);
            let config = parse(&files[&format!("agencyConfig_{name}.json")]);
            assert_eq!(config["configuration"]["id"], agent["id"]);
            assert!(parse(&files[&format!("agencyState_{name}.json")])["log"].is_array());
        }
    }

    assert_eq!(
        file_names(folder.path()),
        ["agencydump_1", "agencydump_1.json.gz", "agencydump_1.zip"]
    );
}

/// Spec: M71
#[test]
fn failing_agents_do_not_affect_the_files_of_others() {
    let good = mock_agent(
        r#"{"leaderId":"A","configuration":{"id":"A"}}"#,
        r#"{"log":[]}"#,
        r#"{"a":1}"#,
    );
    let html = MockServer::start(|_| respond(200, &[], "<html>busy</html>"));
    let rejecting = MockServer::start(|_| json(503, r#"{"error":true,"code":503}"#));
    let cutting = MockServer::start(|_| {
        MockResponse::RawClose(b"HTTP/1.1 200 OK\r\nContent-Length: 100\r\n\r\n{\"a\":".to_vec())
    });

    let client = client(&good.url, ClientAuth::None);
    let mut dead = agent("dead", Some(5), "http://127.0.0.1:1");
    dead.state = AgentProcessState::Dead {
        end: "signal 9".to_owned(),
    };
    let agents = [
        agent("gone", Some(1), &closed_port()),
        agent("html", Some(2), &html.url),
        agent("rejecting", Some(3), &rejecting.url),
        agent("cutting", Some(4), &cutting.url),
        dead,
        agent("good", Some(6), &good.url),
    ];
    let folder = tempfile::tempdir().unwrap();

    for format in FORMATS {
        let options = DumpOptions {
            format,
            reason: "why not".to_owned(),
            ..options(folder.path())
        };
        let taken = take(&client, &agents, &options).unwrap();
        assert_eq!(taken.responding_agents, 3, "{:?}", taken.manifest);

        let files = files(&taken.archive, format);
        let mut names: Vec<&str> = files.keys().map(|name| &**name).collect();
        names.sort_unstable();
        assert_eq!(
            names,
            [
                "agencyConfig_2.txt",
                "agencyConfig_3.error.json",
                "agencyConfig_6.json",
                "agencyPlan_2.txt",
                "agencyPlan_3.error.json",
                "agencyPlan_6.json",
                "agencyState_2.txt",
                "agencyState_3.error.json",
                "agencyState_6.json",
                "manifest.json",
            ]
        );
        assert_eq!(files["agencyState_2.txt"], "<html>busy</html>");

        let rejected = parse(&files["agencyState_3.error.json"]);
        assert_eq!(
            (&rejected["status"], &rejected["body"]["code"]),
            (&503.into(), &503.into())
        );
        assert!(rejected["headers"]["content-type"].is_string());

        let manifest = parse(&files["manifest.json"]);
        assert_eq!(manifest["reason"], "why not");
        let agents = manifest["agents"].as_array().unwrap();
        assert_eq!(error_kinds(&agents[0]), ["http.unreachable"; 3]);
        assert_eq!(error_kinds(&agents[1]), ["agency.bad_answer"; 3]);
        assert_eq!(error_kinds(&agents[2]), ["agency.refused"; 3]);
        assert_eq!(error_kinds(&agents[3]), ["http.truncated"; 3]);
        assert_eq!(
            (&agents[4]["state"], &agents[4]["exit"]),
            (&"dead".into(), &"signal 9".into())
        );
        assert!(agents[5]["errors"].as_array().unwrap().is_empty());
    }
}

#[test]
fn a_configuration_that_cannot_be_parsed_is_one_error_of_the_dump() {
    let large = format!(r#"{{"text":"{}"}}"#, "a".repeat(1 << 20));
    let deep = ["[".repeat(200), "]".repeat(200)].concat();
    for (config, reason) in [("{", "not JSON"), (&deep, "recursion limit"), (&large, "larger than")] {
        let server = mock_agent(config, "{}", "{}");
        let client = client(&server.url, ClientAuth::None);
        let folder = tempfile::tempdir().unwrap();

        let taken = take(&client, &[agent("a", None, &server.url)], &options(folder.path())).unwrap();
        let record = &taken.manifest.agents[0];
        assert_eq!((record.files.len(), record.errors.len()), (3, 1), "{record:?}");
        let error = &record.errors[0];
        assert_eq!((&*error.file, &*error.kind), ("agencyConfig_a", "agency.bad_answer"));
        assert!(error.message.contains(reason), "{error:?}");
    }
}

/// Starts an agent that claims to be the leader, but redirects reads.
fn deposed_leader(stores_status: u16) -> MockServer {
    MockServer::start(move |request| match &*request.target {
        "/_api/agency/config" => json(200, r#"{"leaderId":"A","configuration":{"id":"A"}}"#),
        "/_api/agency/read" => redirect(307, "http://127.0.0.1:1/"),
        _ => json(stores_status, r#"{"read_db":[{"a":1}]}"#),
    })
}

#[test]
fn an_agent_that_loses_leadership_is_dumped_from_its_store() {
    let losing = deposed_leader(200);
    let failing = deposed_leader(500);
    let client = client(&losing.url, ClientAuth::None);
    let agents = [agent("losing", None, &losing.url), agent("failing", None, &failing.url)];
    let folder = tempfile::tempdir().unwrap();

    let taken = take(&client, &agents, &options(folder.path())).unwrap();
    let files = files(&taken.archive, DumpFormat::Zip);
    assert_eq!(files["agencyPlan_losing.json"], r#"[{"a":1}]"#);

    let [losing, failing] = &taken.manifest.agents[..] else {
        panic!("two agents")
    };
    assert_eq!(
        (losing.plan_source.as_deref(), losing.errors.len()),
        (Some("stores"), 0)
    );

    let statuses: Vec<_> = failing.errors.iter().map(|error| error.status).collect();
    assert_eq!(statuses, [Some(500), Some(500), Some(307)]);
    assert_eq!(parse(&files["agencyPlan_failing.error.json"])["status"], 307);
}

/// Spec: MD105
#[test]
fn a_suspended_agent_gets_no_request_but_is_in_the_manifest() {
    let silent = MockServer::start(|_| MockResponse::Hang);
    let mut suspended = agent("agent1", Some(7), &silent.url);
    suspended.state = AgentProcessState::Suspended;
    let folder = tempfile::tempdir().unwrap();
    let client = client(&silent.url, ClientAuth::None);

    let taken = take(&client, &[suspended], &options(folder.path())).unwrap();
    assert!(silent.requests().is_empty());

    let record = &taken.manifest.agents[0];
    assert_eq!(record.state, "suspended");
    assert!(record.skipped.as_ref().unwrap().contains("suspended"));
    assert!(record.files.is_empty() && record.errors.is_empty());
}

/// Spec: M70
#[test]
fn a_dump_never_replaces_another_one() {
    let agent_server = mock_agent("{}", r#"{"log":[]}"#, "{}");
    let client = client(&agent_server.url, ClientAuth::None);
    let agents = [agent("a", None, &agent_server.url)];

    for format in FORMATS {
        let folder = tempfile::tempdir().unwrap();
        let options = DumpOptions {
            format,
            ..options(folder.path())
        };
        let taken: Vec<_> = std::thread::scope(|scope| {
            let threads: Vec<_> = (0..4)
                .map(|_| scope.spawn(|| take(&client, &agents, &options).unwrap()))
                .collect();
            threads.into_iter().map(|thread| thread.join().unwrap()).collect()
        });

        let suffix = format.file_suffix();
        let expected = ["agencydump_1", "agencydump_1_1", "agencydump_1_2", "agencydump_1_3"];
        let expected: Vec<String> = expected.iter().map(|name| format!("{name}{suffix}")).collect();
        assert_eq!(file_names(folder.path()), expected);

        for taken in taken {
            assert_eq!(files(&taken.archive, format).len(), 4);
        }
    }
}

/// Spec: M70
#[test]
fn an_existing_file_is_not_overwritten() {
    let folder = tempfile::tempdir().unwrap();
    let path = folder.path().join("mine.zip");
    std::fs::write(&path, "mine").unwrap();
    let silent = MockServer::start(|_| MockResponse::Hang);
    let client = client(&silent.url, ClientAuth::None);

    let options = DumpOptions::new(DumpDestination::Exactly(path.clone()));
    let error = take(&client, &[agent("a", None, &silent.url)], &options).unwrap_err();
    assert_eq!(error.kind(), "dump.failed");
    assert_eq!(std::fs::read_to_string(&path).unwrap(), "mine");
    assert!(silent.requests().is_empty());
    assert_eq!(file_names(folder.path()), ["mine.zip"]);
}

/// Spec: M13
#[test]
fn a_dump_has_no_secrets_of_the_run() {
    let secret = "sesame/open\"now";
    let auth = ClientAuth::secret(JwtSecret::new(secret.as_bytes()).unwrap());

    // This server returns the headers of the request.
    let echoing = MockServer::start(move |request| {
        let token = request.header("authorization").unwrap().to_owned();
        let body = serde_json::json!({
            "token_of_request": token, "key": secret, "jwt-secret": "other", "list": [token],
        });
        match &*request.target {
            "/_api/agency/state" => respond(200, &[], &format!("no JSON: {secret} {token}")),
            "/_api/agency/config" => respond(401, &[("x-echo", &token)], &body.to_string()),
            _ => json(200, &serde_json::json!({ "read_db": [body] }).to_string()),
        }
    });

    let folder = tempfile::tempdir().unwrap();
    let client = client(&echoing.url, auth);
    for format in FORMATS {
        let options = DumpOptions {
            format,
            ..options(folder.path())
        };
        let taken = take(&client, &[agent("a", None, &echoing.url)], &options).unwrap();
        let files = files(&taken.archive, format);
        let token = echoing.requests()[0].header("authorization").unwrap()["bearer ".len()..].to_owned();
        assert_eq!(files.len(), 4);

        for (name, text) in &files {
            assert!(!text.contains(&token), "{name}");
            assert!(!text.contains("sesame"), "{name}: {text}");
        }

        assert_eq!(files["agencyState_a.txt"], "no JSON: *** bearer ***");
        let plan = parse(&files["agencyPlan_a.json"]);
        assert_eq!(plan[0]["key"], "***");
        assert_eq!(plan[0]["jwt-secret"], "***");
    }
}

/// Spec: M27
#[test]
fn a_redirect_is_a_response() {
    let other = mock_agent("{}", "{}", "{}");
    let location = format!("{}/_api/agency/state", other.url);
    let redirecting = MockServer::start(move |_| redirect(307, &location));
    let folder = tempfile::tempdir().unwrap();
    let client = client(&redirecting.url, ClientAuth::None);

    let taken = take(&client, &[agent("a", None, &redirecting.url)], &options(folder.path())).unwrap();
    assert!(other.requests().is_empty());
    let files = files(&taken.archive, DumpFormat::Zip);
    assert_eq!(parse(&files["agencyState_a.error.json"])["status"], 307);
}

/// Whether all requests to the first two agents have timed out, and the third agent is complete.
fn only_the_last_agent_responded(dump: &CompletedDump) -> bool {
    let records = &dump.manifest.agents;
    let timed_out = records[..2].iter().all(|record| {
        let mut kinds = record.errors.iter().map(|error| &*error.kind);
        record.errors.len() == 3 && kinds.all(|kind| matches!(kind, "dump.timeout" | "http.timeout"))
    });
    timed_out && records[2].files.len() == 3
}

/// Spec: M72
#[test]
fn unresponsive_agents_are_limited_by_the_total_timeout() {
    let silent = MockServer::start(|_| MockResponse::Hang);
    let trickling =
        MockServer::start(|_| MockResponse::Trickle(b"HTTP/1.1 200 OK\r\nContent-Length: 1000000\r\n\r\n".to_vec()));
    let good = mock_agent("{}", "{}", "{}");
    let agents = [
        agent("silent", None, &silent.url),
        agent("trickling", None, &trickling.url),
        agent("good", None, &good.url),
    ];
    let folder = tempfile::tempdir().unwrap();
    let client = client(&good.url, ClientAuth::None);

    let attempt = |total_timeout: Duration| {
        let begin = Instant::now();
        let options = DumpOptions {
            total_timeout,
            ..options(folder.path())
        };
        let taken = take(&client, &agents, &options).unwrap();
        assert!(begin.elapsed() < Duration::from_secs(15), "{:?}", begin.elapsed());
        taken
    };

    let taken = with_doubled_timeout(400, attempt, only_the_last_agent_responded);
    assert!(only_the_last_agent_responded(&taken), "{:?}", taken.manifest);
}

#[test]
fn each_request_has_its_own_timeout() {
    let network = MockNetwork::new();
    let silent = network.serve(|request| match &*request.target {
        "/_api/agency/state" => MockResponse::Hang,
        _ => json(200, "{\"read_db\": [{}]}"),
    });
    let folder = tempfile::tempdir().unwrap();
    let client = network.client(&[&silent.url], Duration::from_secs(60));
    let request_timeout = Duration::from_secs(3);
    let options = DumpOptions {
        request_timeout,
        ..options(folder.path())
    };

    let taken = take(&client, &[agent("a", None, &silent.url)], &options).unwrap();
    assert_eq!(network.elapsed(), request_timeout);
    let record = &taken.manifest.agents[0];
    assert_eq!(record.files.len(), 2, "{record:?}");
    assert_eq!(record.errors[0].kind, "http.timeout");
    assert_eq!(record.errors[0].file, "agencyState_a");
}

#[test]
fn a_cancelled_dump_leaves_no_files() {
    let silent = MockServer::start(|_| MockResponse::Hang);
    let folder = tempfile::tempdir().unwrap();
    let client = client(&silent.url, ClientAuth::None);

    for format in FORMATS {
        let options = DumpOptions {
            format,
            ..options(folder.path())
        };
        let agents = [agent("a", None, &silent.url)];
        let before = silent.requests().len();
        let interrupt_after_request = || {
            if silent.requests().len() > before {
                Err(Stop::Interrupted)
            } else {
                Ok(())
            }
        };

        let result = dump_agency(&client, &agents, &options, &interrupt_after_request, &mut |_| {});
        let error = result.unwrap_err();
        assert!(
            matches!(error, agencysh_dump::DumpError::Stopped(Stop::Interrupted)),
            "{error:?}"
        );
    }

    assert!(file_names(folder.path()).is_empty());
}

/// Spec: MD104
#[test]
fn files_of_agents_with_similar_names_do_not_collide() {
    let server = mock_agent("{}", "{}", "{}");
    let agents: Vec<DumpTarget> = ["a/b", "a b", "a_b"].map(|name| agent(name, None, &server.url)).into();
    let folder = tempfile::tempdir().unwrap();

    let taken = take(&client(&server.url, ClientAuth::None), &agents, &options(folder.path())).unwrap();
    assert_eq!(files(&taken.archive, DumpFormat::Zip).len(), 10);
}

#[test]
fn an_unwritable_folder_is_reported() {
    let folder = tempfile::tempdir().unwrap();
    let file = folder.path().join("file");
    std::fs::write(&file, "").unwrap();
    let server = mock_agent("{}", "{}", "{}");
    let client = client(&server.url, ClientAuth::None);

    let error = take(&client, &[agent("a", None, &server.url)], &options(&file)).unwrap_err();
    assert_eq!(error.kind(), "dump.failed");
    assert!(error.to_string().contains("file"), "{error}");
}
