//! `/_api/agency/transact` (agency-protocol.md).

use serde_json::json;

use crate::protocol::support::{Agency, unique};

/// Spec: TX1, TX2
#[test]
fn mixed_items_run_in_order_and_reads_see_preceding_writes() {
    let agency = Agency::simulated(3);
    let key = unique("t1");
    let response = agency.post(
        "transact",
        &json!([
            [{ &key: { "op": "set", "new": 6 } }],
            [&key],
            [7],
            [{ &key: { "op": "increment" } }, {}, unique("t1-id")],
            ["/nothing-here"],
        ]),
    );
    assert_eq!(response.status, 200);

    let results = response.json();
    let results = results.as_array().unwrap();
    assert_eq!(results.len(), 4, "an item that is neither has no result");

    let first = results[0].as_u64().unwrap();
    let second = results[2].as_u64().unwrap();
    assert!(0 < first && first < second);
    assert_eq!(results[1], json!({ &key: 6 }));
    assert_eq!(results[3], json!({}));
    assert_eq!(agency.read(&key), json!({ &key: 7 }));
}

/// Spec: TX3
#[test]
fn a_failed_precondition_returns_the_current_values() {
    let agency = Agency::simulated(3);
    let key = unique("t3-a");
    let other = unique("t3-b");
    agency.write(json!([[{ &key: 6 }]]));
    let response = agency.post(
        "transact",
        &json!([
            [{ &key: { "op": "increment" } }],
            [&key],
            [{ &other: 1 }, { &key: 99, &other: 1, "/": { "oldEmpty": false } }],
            [{ &key: { "op": "set" } }, {}],
            [{ &other: 2 }],
        ]),
    );
    assert_eq!(response.status, 412);

    let results = response.json();
    assert_eq!(results[1], json!({ &key: 7 }));
    assert_eq!(results[2], json!({ &key: 7 }), "all failing paths and no others");
    assert_eq!(results[3], json!({}), "a failed operation");
    assert!(results[4].as_u64().unwrap() > 0, "later items are still applied");
    assert_eq!(agency.read(&other), json!({ &other: 2 }));
}

/// Spec: TX4
#[test]
fn malformed_items_are_rejected() {
    let agency = Agency::simulated(3);
    let key = unique("t4");
    let cases = [
        (json!([7]), "Expecting type Array"),
        (json!([{ &key: 1 }]), "Expecting type Array"),
        (json!([[]]), "Index out of bounds"),
        (json!([[&key, 7]]), "Expecting type String"),
        (json!([[{ &key: 1 }, 7]]), "Expecting Object slice"),
        (json!([[{ &key: 1 }, null]]), "Expecting Object slice"),
    ];
    for (body, message) in cases {
        agency.post("transact", &body).assert_message(400, message);
        agency.post("transient", &body).assert_message(400, message);
    }

    assert_eq!(agency.post("transact", &json!([[{}]])).status, 400);
    let surplus = agency.post("transact", &json!([[{ &key: 1 }, {}, "id", 0]]));
    assert_eq!(surplus.status, 400);
    agency
        .post("transact", &json!({}))
        .assert_message(400, "Expecting array of arrays as body for writes");
    agency.post("transact", &json!([])).assert_message(400, "Empty request");
    assert_eq!(agency.read(&key), json!({}));

    let forbidden = agency.post("transact", &json!([[{ &key: 1 }], [{ "/.agency": 1 }]]));
    forbidden.assert_error(403, 403);
    assert_eq!(agency.read(&key), json!({}));

    // A third element that is not a string is ignored; earlier items stay applied.
    let response = agency.post("transact", &json!([[{ &key: 1 }, {}, 7], []]));
    assert_eq!(response.status, 400);
    assert_eq!(agency.post("transact", &json!([[&key]])).json(), json!([{ &key: 1 }]));
}
