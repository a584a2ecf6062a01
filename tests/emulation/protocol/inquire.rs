//! `/_api/agency/inquire` and client ids (agency-protocol.md).

use serde_json::json;

use crate::protocol::support::{Agency, send, unique};

/// Spec: I1, I2
#[test]
fn known_ids_return_their_index_and_unknown_ids_zero() {
    let agency = Agency::simulated(3);
    let key = unique("i1");
    let id = unique("i1-id");
    let index = agency.write(json!([[{ &key: 1 }, {}, &id]]))[0];
    agency
        .post("inquire", &json!([&id]))
        .assert_json(200, json!({ "results": [index], "inquired": true }));

    let unknown = unique("i1-unknown");
    agency
        .post("inquire", &json!([&unknown]))
        .assert_json(404, json!({ "results": [0], "inquired": true }));
    agency
        .post("inquire", &json!([&id, &unknown]))
        .assert_json(404, json!({ "results": [index, 0], "inquired": true }));
    agency
        .post("inquire", &json!([]))
        .assert_json(200, json!({ "results": [], "inquired": true }));
}

/// Spec: I4
#[test]
fn id_of_a_failed_transaction_is_unknown() {
    let agency = Agency::simulated(3);
    let key = unique("i4");
    let id = unique("i4-id");
    let rejected = agency.post("write", &json!([[{ &key: 1 }, { &key: 7 }, &id]]));
    rejected.assert_json(412, json!({ "results": [0] }));

    let failed = agency.post("write", &json!([[{ &key: { "op": "set" } }, {}, &id]]));
    failed.assert_json(200, json!({ "results": [0] }));
    let inquired = agency.post("inquire", &json!([id]));
    inquired.assert_json(404, json!({ "results": [0], "inquired": true }));
}

/// Spec: I5
#[test]
fn malformed_inquiries_are_rejected() {
    let agency = Agency::simulated(3);
    agency
        .post("inquire", &json!([1]))
        .assert_message(500, "Expecting type String");
    agency
        .post("inquire", &json!({}))
        .assert_message(500, "Expecting Array slice");
    agency
        .post_raw("inquire", "")
        .assert_message(500, "Expecting Array slice");
    agency.post_raw("inquire", "[").assert_error(400, 400);
}

/// Spec: I6
#[test]
fn ids_survive_a_leader_change() {
    let agency = Agency::simulated(3);
    let written = agency.write(json!([[{ "i6": 1 }, {}, "i6-write"]]))[0];
    let transacted = agency
        .post("transact", &json!([[{ "i6": 2 }, {}, "i6-transact"]]))
        .json()[0]
        .as_u64()
        .unwrap();

    let old = agency.leader_id();
    agency.cluster.stop(&old).unwrap();
    let inquired = agency.post("inquire", &json!(["i6-write", "i6-transact"]));
    assert_eq!(inquired.results(), [written, transacted]);
    assert_eq!(inquired.status, 200);
}

/// Spec: I7
#[test]
fn other_modes_include_uncommitted_writes() {
    let agency = Agency::stalled();
    let leader = agency.leader();
    let mode = [("X-ArangoDB-Agency-Mode", "waitForSequenced")];
    let write = format!("{leader}/_api/agency/write");
    let sequenced = send("POST", &write, &mode, br#"[[{"i7":1},{},"i7-id"]]"#);
    let index = sequenced.results()[0];
    assert!(index > 0);

    let inquire = format!("{leader}/_api/agency/inquire");
    send("POST", &inquire, &mode, br#"["i7-id"]"#)
        .assert_json(200, json!({ "results": [index], "inquired": true, "ongoing": true }));

    let healthy = Agency::simulated(3);
    let key = unique("i7");
    let id = unique("i7-id");
    let index = healthy.write(json!([[{ &key: 1 }, {}, &id]]))[0];
    let body = json!([id]).to_string();
    let inquired = healthy.send("POST", "/_api/agency/inquire", &mode, body.as_bytes());
    inquired.assert_json(200, json!({ "results": [index], "inquired": true }));
}

/// Spec: I3, I8
#[test]
fn results_have_the_order_of_the_request_and_the_highest_index_of_each_id() {
    let agency = Agency::simulated(3);
    let key = unique("i8");
    let ids: Vec<String> = (0..4).map(|n| unique(&format!("i8-{n}"))).collect();
    let response = agency.post(
        "write",
        &json!([
            [{ &key: 1 }, {}, &ids[0]],
            [{ &key: 2 }, { &key: 7 }, &ids[1]],
            [{ &key: 3 }, {}, &ids[2]],
            [{ &key: 4 }, {}, &ids[3]],
            [{ &key: 5 }, {}, &ids[3]],
        ]),
    );
    assert_eq!(response.status, 412);

    let indices = response.results();
    let inquired = agency.post("inquire", &json!([&ids[3], &ids[2], &ids[1], &ids[0]]));
    assert_eq!(inquired.status, 404);
    assert_eq!(inquired.results(), [indices[4], indices[2], 0, indices[0]]);
    assert_eq!(agency.read(&key), json!({ &key: 5 }));
}
