//! Private endpoints, called by a client outside the pool (agency-protocol.md).

use serde_json::{Value, json};

use crate::protocol::support::{Agency, Response, config, send, unique, wait_until};

/// The id and the endpoint of an agent, which it adds to its responses.
fn identity(url: &str) -> Value {
    let configuration = config(url)["configuration"].take();
    json!({ "id": configuration["id"], "endpoint": configuration["endpoint"] })
}

fn merged(object: &Value, more: Value) -> Value {
    let mut merged = object.clone();
    merged
        .as_object_mut()
        .unwrap()
        .extend(more.as_object().unwrap().clone());
    merged
}

fn call(method: &str, url: &str, route: &str, body: &str) -> Response {
    send(method, &format!("{url}/_api/agency_priv/{route}"), &[], body.as_bytes())
}

#[test]
fn votes_and_entries_of_foreign_agents_are_rejected() {
    let agency = Agency::simulated(3);
    agency.write(json!([[{ unique("private"): 1 }]]));
    let leader = agency.leader();
    let before = config(&leader);

    for (url, _) in agency.members() {
        wait_until("the agent in sync", || {
            config(&url)["commitIndex"] == before["commitIndex"]
        });

        let signed = identity(&url);
        let signed_with = |more| merged(&signed, more);

        let vote = "requestVote?term=99&candidateId=AGNT-x&prevLogIndex=99&prevLogTerm=99";
        let term = config(&url)["term"].clone();
        for method in ["GET", "POST"] {
            let rejected = call(method, &url, vote, "");
            rejected.assert_json(200, signed_with(json!({ "term": term, "voteGranted": false })));
            call(method, &url, "requestVote?term=99", "").assert_json(200, signed.clone());
        }

        let notify = call("POST", &url, "notifyAll?term=99&agencyId=AGNT-x", "");
        notify.assert_json(200, signed_with(json!({ "term": term, "voteGranted": false })));
        call("POST", &url, "notifyAll?term=99", "").assert_error(400, 400);

        let append = "appendEntries?term=99&leaderId=AGNT-x&prevLogIndex=0&prevLogTerm=0\
                      &leaderCommit=9&senderTimeStamp=17";
        let rejected = json!({ "success": false, "term": term, "senderTimeStamp": 17 });
        call("POST", &url, append, "[]").assert_json(200, rejected.clone());
        let entry = r#"[{"index":1,"term":99,"query":{"x":1},"clientId":"","timestamp":0}]"#;
        call("POST", &url, append, entry).assert_json(200, signed_with(rejected));
        call("POST", &url, "appendEntries?term=99", "[]").assert_error(400, 400);

        let pool = config(&url)["configuration"]["pool"].clone();
        let mut gossip = signed.clone();
        gossip["pool"] = json!({});
        let commit_index = config(&url)["commitIndex"].clone();
        call("POST", &url, "gossip", &gossip.to_string())
            .assert_json(200, signed_with(json!({ "pool": pool, "commitIndex": commit_index })));
        gossip["id"] = json!("AGNT-x");
        let refusal = json!({ "error": true, "code": 403, "errorNum": 403, "errorMessage": "agency pool is complete" });
        call("POST", &url, "gossip", &gossip.to_string()).assert_json(500, refusal);
        call("POST", &url, "gossip", "{}").assert_error(400, 400);
        call("GET", &url, "activeAgents", "").assert_json(200, signed_with(json!({ "active": pool })));

        let inform = json!({
            "id": "AGNT-x", "term": 99, "active": ["AGNT-x"], "pool": {},
            "min ping": 1, "max ping": 5, "timeoutMult": 1,
        });
        call("POST", &url, "inform", &inform.to_string()).assert_json(200, signed.clone());
        let mut incomplete = inform;
        incomplete.as_object_mut().unwrap().remove("max ping");
        let rejected = call("POST", &url, "inform", &incomplete.to_string());
        rejected.assert_error(400, 400);
        assert!(rejected.json()["errorMessage"].as_str().unwrap().contains("max ping"));
    }

    let after = config(&leader);
    for key in ["term", "leaderId", "commitIndex"] {
        assert_eq!(after[key], before[key], "{key}");
    }
}

/// Spec: E2
#[test]
fn private_endpoints_reject_wrong_methods() {
    let agency = Agency::simulated(3);
    let leader = agency.leader();
    for route in [
        "appendEntries",
        "notifyAll",
        "gossip",
        "inform",
        "raft-append",
        "raft-vote",
    ] {
        call("GET", &leader, route, "").assert_error(405, 405);
    }

    call("POST", &leader, "activeAgents", "").assert_error(405, 405);
    call("POST", &leader, "gossip/more", "").assert_error(404, 404);
    call("POST", &leader, "", "").assert_error(404, 404);
}

/// Ports are reused, so that messages may reach agents of another agency.
#[test]
fn raft_messages_of_another_agency_are_rejected() {
    let agency = Agency::simulated(1);
    let leader = agency.leader();
    let vote = json!({
        "vote": { "leader_id": { "term": 99, "node_id": 7 }, "committed": true },
        "last_log_id": null,
    });

    for address in [None, Some("0123456789abcdef/0000000000000007")] {
        let headers = address.map(|address| ("x-agency-raft-address", address));
        for (route, body) in [("raft-vote", vote.to_string()), ("raft-snapshot", "\n".into())] {
            let url = format!("{leader}/_api/agency_priv/{route}");
            let headers: Vec<(&str, &str)> = headers.into_iter().collect();
            send("POST", &url, &headers, body.as_bytes()).assert_error(403, 403);
        }
    }

    assert_eq!(config(&leader)["term"], json!(1));
}
