//! `/_api/agency/transient` (agency-protocol.md).

use serde_json::json;

use crate::protocol::support::{Agency, unique};

/// Spec: TN1
#[test]
fn writes_return_booleans_and_reads_objects_with_status_200() {
    let agency = Agency::simulated(3);
    let key = unique("n1");
    let response = agency.post(
        "transient",
        &json!([
            [{ format!("/{key}/x"): { "op": "set", "new": 1 } }],
            [{ format!("/{key}/x"): 2 }, { format!("/{key}/x"): 9 }],
            [format!("/{key}")],
            [{ format!("/{key}/x"): { "op": "set" } }],
        ]),
    );
    response.assert_json(200, json!([true, false, { &key: { "x": 1 } }, false]));
}

/// Spec: TN2
#[test]
fn transient_writes_are_not_logged_and_invisible_to_read() {
    let agency = Agency::simulated(1);
    let before = agency.commit_index();
    agency
        .post("transient", &json!([[{ "/n2": 1 }, {}, "n2-id"]]))
        .assert_json(200, json!([true]));

    assert_eq!(agency.read("/n2"), json!({}));
    assert_eq!(agency.commit_index(), before);
    assert_eq!(agency.post("inquire", &json!(["n2-id"])).results(), [0]);
    let stores = agency.get("/_api/agency/stores").json();
    assert_eq!(stores["transient"], json!([{ "n2": 1 }]));
}

/// Spec: TN3
#[test]
fn the_transient_store_is_empty_after_a_leader_change() {
    let agency = Agency::simulated(3);
    agency
        .post("transient", &json!([[{ "/n3": 1 }]]))
        .assert_json(200, json!([true]));

    let old = agency.leader_id();
    agency.cluster.stop(&old).unwrap();
    agency.post("transient", &json!([["/"]])).assert_json(200, json!([{}]));
    assert_ne!(agency.leader_id(), old);
}
