//! An agent's configuration (agency-protocol.md).

use serde_json::{Value, json};

use crate::protocol::support::{Agency, Response, config, send, wait_for, wait_until};

fn sorted_keys(object: &Value) -> Vec<&String> {
    let mut keys: Vec<&String> = object.as_object().unwrap().keys().collect();
    keys.sort();
    keys
}

/// Posts agent ids with their endpoints to the agent at `url`.
fn announce(url: &str, endpoints: Value) -> Response {
    let url = format!("{url}/_api/agency/config");
    send("POST", &url, &[], endpoints.to_string().as_bytes())
}

/// Spec: CF1
#[test]
fn only_the_leader_returns_last_acked() {
    let agency = Agency::simulated(3);
    wait_for("all agents with the same leader", || {
        let leader = agency.leader_id();
        for (url, id) in agency.members() {
            let config = config(&url);
            if config["leaderId"] != json!(leader) {
                return None;
            }

            let acked = config.get("lastAcked").and_then(Value::as_object);
            if id != leader {
                assert!(acked.is_none(), "{config}");
                continue;
            }

            let acked = acked.unwrap();
            assert_eq!(acked.len(), 3);
            for (other, entry) in acked {
                assert!(entry["lastAckedTime"].is_number(), "{entry}");
                assert!(entry["lastAckedIndex"].is_u64(), "{entry}");
                assert_eq!(entry.get("lastAppend").is_some(), *other != leader, "{entry}");
            }
            assert_eq!(acked[&id]["lastAckedTime"], json!(0));
        }

        Some(())
    });
}

/// The recorded exchanges have the other keys and their values.
///
/// Spec: CF2
#[test]
fn the_configuration_describes_its_agent() {
    let agency = Agency::simulated(3);
    let (url, id) = agency.members().remove(0);
    let shown = config(&url);

    let configuration = &shown["configuration"];

    assert_eq!(configuration["id"], json!(id));
    assert_eq!(configuration["startup"], json!("origin"));
    assert_eq!(configuration["timeoutMult"], json!(1));
    let endpoint = url.replace("http://", "tcp://");
    assert_eq!(configuration["endpoint"], json!(endpoint));
    assert_eq!(configuration["pool"][&id], json!(endpoint));
}

/// Spec: CF3
#[test]
fn put_changes_this_agent_only() {
    let agency = Agency::simulated(3);
    let changed = agency.leader();
    let other = agency.follower();
    let before = config(&other);
    let url = format!("{changed}/_api/agency/config");
    let put = |body: Value| send("PUT", &url, &[], body.to_string().as_bytes());

    let shown = put(json!({
        "okThreshold": 2.5,
        "gracePeriod": 20,
        "delayAddFollower": 7,
        "delayFailedFollower": 8,
        "failedLeaderAddsFollower": false,
        "unknown": 1,
    }));
    assert_eq!(shown.status, 200);
    let settings = shown.json()["configuration"].clone();
    assert_eq!(settings["supervision ok threshold"], json!(2.5));
    assert_eq!(settings["supervision grace period"].as_f64(), Some(20.0));
    assert_eq!(settings["supervision delay add follower job time"], json!(7));
    assert_eq!(settings["supervision delay failed follower job time"], json!(8));
    let adds = &settings["supervision FailedLeader job adds a new follower"];
    assert_eq!(adds, &json!(false));
    assert_eq!(settings["version"], before["configuration"]["version"]);

    let ignored = put(json!({ "okThreshold": "3", "delayAddFollower": true }));
    assert_eq!(ignored.json()["configuration"], settings);
    for body in [json!([]), json!(7), json!("x")] {
        assert_eq!(put(body).json()["configuration"], settings);
    }

    put(json!({ "okThreshold": 9, "delayAddFollower": -1 })).assert_error(500, 4);
    assert_eq!(config(&changed)["configuration"], settings);
    send("PUT", &url, &[], b"{").assert_error(500, 4);
    assert_eq!(config(&other)["configuration"], before["configuration"]);
}

/// Spec: CF4
#[test]
fn put_and_post_return_the_same_as_get() {
    let agency = Agency::simulated(3);
    let follower = agency.follower();
    let url = format!("{follower}/_api/agency/config");
    let got = config(&follower);

    let put = send("PUT", &url, &[], b"{}").json();
    assert_eq!(sorted_keys(&put), sorted_keys(&got));
    assert_eq!(put["configuration"], got["configuration"]);

    let announcement = br#"{"AGNT-unknown":"tcp://127.0.0.1:1"}"#;
    let post = send("POST", &url, &[], announcement).json();
    assert_eq!(sorted_keys(&post), sorted_keys(&got));
    assert_eq!(post["configuration"], got["configuration"]);
    assert_eq!(send("PUT", &url, &[], b"").status, 200);

    send("POST", &url, &[], b"").assert_error(500, 4);
    send("POST", &url, &[], b"[]").assert_error(500, 4);
    send("POST", &url, &[], b"{").assert_error(500, 4);
}

/// Returns the same endpoint with another host name.
fn renamed(url: &str) -> String {
    url.replace("http://127.0.0.1", "tcp://localhost")
}

/// On sockets, because a simulation has only one host name.
///
/// Spec: CF4
#[test]
fn an_endpoint_announced_to_the_leader_is_replicated() {
    let agency = Agency::start(3);
    let leader = agency.leader_id();

    for (url, id) in agency.members() {
        let before = agency.commit_index();
        let endpoint = renamed(&url);
        let shown = announce(&agency.leader(), json!({ &id: endpoint }));
        assert_eq!(shown.status, 200);
        assert_eq!(shown.json()["configuration"]["pool"][&id], json!(endpoint));
        assert_eq!(agency.commit_index(), before + 1, "it is appended to the raft log");

        announce(&agency.leader(), json!({ &id: endpoint }));
        assert_eq!(agency.commit_index(), before + 1, "it is already known");

        wait_until("all agents with the new endpoint", || {
            let mut pools = agency
                .members()
                .into_iter()
                .map(|(url, _)| config(&url)["configuration"]["pool"].take());
            pools.all(|pool| pool[&id] == json!(endpoint))
        });
        let own = &config(&url)["configuration"]["endpoint"];
        assert_eq!(own, &json!(endpoint), "also on the agent itself");
    }

    assert!(config(&agency.leader())["configuration"]["version"].as_u64() > Some(1));
    let key = agency.read("/.agency")[".agency"].clone();
    assert_eq!(
        key["agency size"],
        json!(3),
        "the log entry has the whole configuration"
    );

    // Replication and redirects use the new endpoints.
    agency.write(json!([[{ "c4": 1 }]]));
    let location = format!("{}/_api/agency/read", agency.url_of(&leader)).replace("127.0.0.1", "localhost");
    wait_until("a redirect to the new endpoint", || {
        let follower = agency.follower();
        let response = send("POST", &format!("{follower}/_api/agency/read"), &[], b"[[]]");
        response.header("location") == Some(&*location)
    });
}

/// Spec: CF4
#[test]
fn invalid_announcements_change_nothing() {
    let agency = Agency::simulated(3);
    let leader = agency.leader();
    let follower = agency.follower();
    let (_, id) = agency.members().remove(0);
    let before = (config(&leader)["configuration"].clone(), agency.commit_index());

    for endpoint in ["", "h:1", "http://h:1", "tcp://h", "tcp://h:1/x"] {
        announce(&leader, json!({ &id: endpoint })).assert_error(500, 4);
    }

    announce(&leader, json!({ &id: 7 })).assert_error(500, 4);
    assert_eq!(announce(&leader, json!({ "AGNT-unknown": "tcp://h:1" })).status, 200);

    let pool = config(&follower)["configuration"]["pool"].clone();
    let ignored = announce(&follower, json!({ &id: "tcp://h:1" }));
    assert_eq!(ignored.status, 200, "only the leader appends it");
    assert_eq!(ignored.json()["configuration"]["pool"], pool);
    assert_eq!(
        (config(&leader)["configuration"].clone(), agency.commit_index()),
        before
    );
}
