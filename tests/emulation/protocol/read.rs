//! Tests of `/_api/agency/read` that need a running agency (agency-protocol.md).

use serde_json::{Value, json};

use crate::protocol::support::{Agency, send, unique};

/// Spec: R10
#[test]
fn a_single_query_that_is_not_an_array() {
    let agency = Agency::simulated(3);
    for body in [json!(["/a"]), json!([{ "a": 1 }]), json!([1])] {
        agency.post("read", &body).assert_json(418, json!([]));
    }
}

/// Spec: R11
#[test]
fn queries_that_are_not_arrays_have_no_results() {
    let agency = Agency::simulated(3);
    agency.post("read", &json!(["/a", "/b"])).assert_json(200, json!([]));
    let mixed = agency.post("read", &json!([["/nothing-here"], "/b"]));
    mixed.assert_json(200, json!([{}]));

    for body in ["[[1]]", "{}", "\"x\"", "7", ""] {
        let response = agency.post_raw("read", body);
        assert_eq!(response.status, 400, "{body}");
        assert!(response.json()["message"].is_string());
    }
}

/// Spec: R14
#[test]
fn uncommitted_writes_are_invisible_and_own_committed_ones_visible() {
    let healthy = Agency::simulated(3);
    let key = unique("r14");
    for n in 0..20 {
        healthy.write(json!([[{ &key: n }]]));
        assert_eq!(healthy.read(&key), json!({ &key: n }));
    }

    let agency = Agency::stalled();
    let leader = agency.leader();
    let mode = [("x-arangodb-agency-mode", "waitForSequenced")];
    let write = format!("{leader}/_api/agency/write");
    let key = unique("r14");
    let body = json!([[{ &key: 1 }]]).to_string();
    let sequenced = send("POST", &write, &mode, body.as_bytes());
    assert!(sequenced.results()[0] > 0);
    assert_eq!(agency.read(&key), json!({}));
    let visible = agency.post("transact", &json!([[&key]]));
    visible.assert_json(200, json!([{ &key: 1 }]));
}

/// Spec: R15
#[test]
fn thousands_of_queries_are_answered_in_order() {
    let agency = Agency::simulated(3);
    let key = unique("r15");
    let tree: Value = (0..100).map(|n| (n.to_string(), n)).collect();
    agency.write(json!([[{ &key: tree }]]));

    let queries: Vec<Value> = (0..5000).map(|n| json!([format!("/{key}/{}", n % 100)])).collect();
    let response = agency.post("read", &json!(queries));
    let results = response.json();
    let results = results.as_array().unwrap();
    assert_eq!(results.len(), 5000);

    for (n, result) in results.iter().enumerate() {
        let n = n % 100;
        assert_eq!(result, &json!({ &key: { n.to_string(): n } }));
    }
}
