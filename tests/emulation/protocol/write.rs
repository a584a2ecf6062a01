//! Tests of `/_api/agency/write` that need a running agency (agency-protocol.md).

use std::io::Write;
use std::time::Duration;

use serde_json::{Value, json};

use crate::protocol::support::{Agency, send, shared, unique, wait_until};
use crate::simulated::responds_after;

/// Spec: W2
#[test]
fn results_strictly_increase() {
    let agency = Agency::simulated(3);
    let key = unique("w2");
    let mut last = 0;
    for _ in 0..10 {
        let body = json!([[{ &key: 1 }], [{ &key: 2 }], [{ &key: 3 }, {}]]);
        for index in agency.write(body) {
            assert!(index > last);
            last = index;
        }
    }
}

/// Spec: W3
#[test]
fn body_must_be_a_non_empty_array() {
    let agency = Agency::simulated(3);
    for endpoint in ["write", "transact", "transient"] {
        for body in ["{}", "\"x\"", "7", "null", ""] {
            agency
                .post_raw(endpoint, body)
                .assert_message(400, "Expecting array of arrays as body for writes");
        }
        agency.post_raw(endpoint, "[]").assert_message(400, "Empty request");
    }
}

/// Spec: W4
#[test]
fn transactions_must_be_arrays() {
    let agency = Agency::simulated(3);
    let syntax = "Transaction syntax is [{<operations>}, {<preconditions>}, \"clientId\"]";
    let key = unique("w4");
    for body in [json!([{ &key: 1 }]), json!([[{ &key: 1 }], { &key: 1 }])] {
        agency.post("write", &body).assert_message(400, syntax);
    }
    assert_eq!(agency.read(&key), json!({}));
}

/// Spec: W6
#[test]
fn operations_must_not_be_empty() {
    let agency = Agency::simulated(3);
    for body in [json!([[{}]]), json!([[{}, {}]])] {
        agency.post("write", &body).assert_message(400, "Index out of bounds");
    }

    let key = unique("w6");
    let rejected = agency.post("write", &json!([[{}, { &key: "no" }]]));
    rejected.assert_json(412, json!({ "results": [0] }));
}

/// Spec: W7
#[test]
fn mixed_success_is_412_and_commits_the_rest() {
    let agency = Agency::simulated(3);
    let a = unique("w7-a");
    let b = unique("w7-b");
    let response = agency.post(
        "write",
        &json!([[{ &a: 1 }], [{ &b: 1 }, { &a: 7 }], [{ &a: { "op": "set" } }], [{ &a: 2 }]]),
    );
    assert_eq!(response.status, 412);

    let results = response.results();
    assert!(results[0] > 0 && results[3] > results[0]);
    assert_eq!(results[1..3], [0, 0]);
    assert_eq!(agency.read(&a), json!({ &a: 2 }));
    assert_eq!(agency.read(&b), json!({}));
}

/// Spec: W10
#[test]
fn structural_error_ends_the_chunk_unless_it_is_last() {
    let agency = Agency::simulated_with(1, |config| config.wait_for_sync = true);
    let last = agency.post("write", &json!([[{ "a": 1 }], [{ "b": 1 }, null]]));
    assert_eq!(last.status, 200);
    assert_eq!(last.results()[1], 0);
    assert_eq!(agency.read("/"), json!({ "a": 1 }));

    let before = agency.commit_index();
    let earlier = agency.post("write", &json!([[{ "c": 1 }], [{ "b": 1 }, null], [{ "d": 1 }]]));
    earlier.assert_message(400, "Invalid transaction syntax");
    assert_eq!(agency.read("/"), json!({ "a": 1 }));
    assert_eq!(agency.commit_index(), before);

    // The rejected write is not in the speculative state either.
    let lingering = agency.post("write", &json!([[{ "e": 1 }, { "c": { "oldEmpty": true } }]]));
    assert_eq!(lingering.status, 200);

    // Earlier chunks stay applied; each has 25 transactions with `wait_for_sync`.
    let mut transactions: Vec<Value> = (0..60).map(|n| json!([{ format!("f/{n}"): n }])).collect();
    transactions[55] = json!([{ "g": 1 }, 7]);
    let response = agency.post("write", &json!(transactions));
    response.assert_message(400, "Invalid transaction syntax");
    agency.write(json!([[{ "h": 1 }]]));
    let kept = agency.read("/f")["f"].as_object().unwrap().len();
    assert_eq!(kept, 50);
}

/// Spec: W11
#[test]
fn the_agency_key_is_forbidden() {
    let agency = Agency::simulated(3);
    let key = unique("w11");
    let mixed = agency.post("write", &json!([[{ &key: 1 }], [{ &key: 2, "/.agency": 1 }]]));
    assert_eq!(mixed.status, 403);
    assert_eq!(mixed.results()[1], 0);
    assert_eq!(agency.read(&key), json!({ &key: 1 }));
}

/// Spec: W12
#[test]
fn the_mode_header_decides_what_a_write_waits_for() {
    let agency = Agency::stalled();
    let write = format!("{}/_api/agency/write", agency.leader());
    let key = unique("w12");
    let body = json!([[{ &key: 1 }], [{ &key: 1 }, { &key: 7 }], [{ "/.agency": 1 }]]).to_string();
    let send_as = |name: &str, mode: &str| {
        responds_after(Duration::ZERO, || {
            send("POST", &write, &[(name, mode)], body.as_bytes())
        })
    };

    send_as("X-ArangoDB-Agency-Mode", "noWait").assert_json(200, json!({}));
    let sequenced = send_as("x-arangodb-agency-mode", "waitForSequenced");
    assert_eq!(sequenced.status, 403);
    assert!(sequenced.results()[0] > 0);
    assert_eq!(sequenced.results()[1..], [0, 0]);
    let anything = send_as("X-ARANGODB-AGENCY-MODE", "NOWAIT");
    assert_eq!(anything.status, 403);

    let healthy = Agency::simulated(3);
    let key = unique("w12");
    let body = json!([[{ &key: 1 }]]).to_string();
    let mode = [("x-arangodb-agency-mode", "waitForCommitted")];
    let waited = healthy.send("POST", "/_api/agency/write", &mode, body.as_bytes());
    assert_eq!(waited.status, 200);
    assert_eq!(healthy.read(&key), json!({ &key: 1 }));
}

/// A precondition may fail because of a write that is never committed.
///
/// Spec: PC17
#[test]
fn a_failed_precondition_waits_for_the_commit_it_depends_on() {
    let agency = Agency::stalled();
    let url = agency.leader();
    let post = |endpoint: &str, mode: &str, body: &Value| {
        let url = format!("{url}/_api/agency/{endpoint}");
        let mode = [("x-arangodb-agency-mode", mode)];
        send("POST", &url, &mode, body.to_string().as_bytes())
    };

    let rejected = json!([[{ "p17": 2 }, { "p17": { "oldEmpty": true } }]]);
    let failed = json!([[{ "p17": { "op": "set" } }]]);
    let committed = post("write", "waitForCommitted", &json!([[{ "p17": 2 }, { "p17": 7 }]]));
    committed.assert_json(412, json!({ "results": [0] }));

    assert!(post("write", "waitForSequenced", &json!([[{ "p17": 1 }]])).results()[0] > 0);
    for body in [&rejected, &failed] {
        post("write", "waitForCommitted", body).assert_error(408, 408);
        // `transact` ignores that its wait has failed.
        assert_eq!(post("transact", "waitForCommitted", body).status, 412);
    }
    post("write", "waitForSequenced", &rejected).assert_json(412, json!({ "results": [0] }));
}

/// Spec: W13
#[test]
fn a_write_without_a_commit_is_408() {
    let agency = Agency::stalled();
    let write = format!("{}/_api/agency/write", agency.leader());

    let response = responds_after(Duration::from_secs(10), || {
        send("POST", &write, &[], br#"[[{"w13":1}]]"#)
    });
    response.assert_error(408, 408);
    assert_eq!(response.json()["errorMessage"], json!("request timeout"));
}

/// Spec: W14
#[test]
fn twenty_thousand_transactions_in_one_request_are_applied_in_order() {
    let agency = Agency::simulated(3);
    let key = unique("w14");
    let transactions: Vec<Value> = (0..20_000)
        .map(|n| {
            let counter = format!("{key}/counter");
            let condition = if n == 0 { json!({ "oldEmpty": true }) } else { json!(n) };
            json!([{ &counter: { "op": "increment" } }, { &counter: condition }])
        })
        .collect();
    let results = agency.write(json!(transactions));
    assert_eq!(results.len(), 20_000);
    assert!(results.windows(2).all(|pair| pair[0] < pair[1]));
    assert_eq!(agency.read(&key), json!({ &key: { "counter": 20_000 } }));
}

/// Sends a write, and closes the connection without reading the response.
fn send_and_leave(url: &str, body: &str) {
    let mut stream = std::net::TcpStream::connect(url.trim_start_matches("http://")).unwrap();
    let length = body.len();
    let head = format!("POST /_api/agency/write HTTP/1.1\r\nHost: x\r\nContent-Length: {length}\r\n\r\n");
    stream.write_all((head + body).as_bytes()).unwrap();
}

/// Spec: W14
#[test]
fn a_request_is_completed_after_its_client_has_disconnected() {
    let agency = shared();

    let key = unique("w14");
    let transactions: Vec<Value> = (0..10_000).map(|_| json!([{ &key: { "op": "increment" } }])).collect();
    let body = json!(transactions).to_string();
    let leader = agency.leader();

    send_and_leave(&leader, &body);
    wait_until("all increments", || agency.read(&key) == json!({ &key: 10_000 }));

    for _ in 0..50 {
        send_and_leave(&leader, &json!([[{ &key: { "op": "increment" } }]]).to_string());
    }
    wait_until("the small requests", || agency.read(&key) == json!({ &key: 10_050 }));
}
