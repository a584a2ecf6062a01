//! Unreadable entries are skipped.

use serde_json::{Value as Json, json};

use super::cluster::{Cluster, members, mutable};
use crate::supervision::tests::logged_lines;

/// A cluster with two converged groups.
fn shop() -> Cluster {
    let mut cluster = Cluster::new(&["a", "b", "c"]);
    for group in [10, 11] {
        let collection = (group + 10).to_string();
        cluster.request_collection(group, &collection, json!({}));
        cluster.request_group(group, 1, &[&collection], mutable(2));
    }
    cluster.settle();
    cluster
}

#[test]
fn an_invalid_group_is_skipped_and_the_others_go_on() {
    let group = "CollectionGroups/shop/10";
    let invalid = [
        (format!("Target/{group}"), json!("x")),
        (format!("Target/{group}/surplus"), json!(1)),
        (format!("Target/{group}/id"), json!(11)),
        (format!("Target/{group}/attributes/mutable"), json!({})),
        (format!("Target/{group}/attributes/immutable/numberOfShards"), json!(-1)),
        (format!("Target/{group}/version"), json!("2")),
        (format!("Plan/{group}"), json!(7)),
        (format!("Plan/{group}/shardSheaves"), json!([{"replicatedLog": -7}])),
        (format!("Plan/{group}/shardSheaves"), json!([1])),
    ];

    for (path, value) in invalid {
        let mut cluster = shop();
        cluster.agency.set(&format!("/arango/{path}"), value);
        let before = cluster.agency.tree();
        cluster.round();
        assert_eq!(
            cluster.agency.tree().get("/arango/Plan"),
            before.get("/arango/Plan"),
            "{path}"
        );

        cluster.request_group(11, 2, &["21"], mutable(3));
        cluster.settle();
        assert_eq!(cluster.target_version(11), json!(2), "{path}");
        assert_ne!(cluster.target_version(10), json!(2), "{path}");
    }
}

#[test]
fn a_group_with_too_many_shards_is_not_created() {
    for shards in [json!(1_000_000), json!(u64::MAX), json!(i64::MAX)] {
        let mut cluster = Cluster::new(&["a"]);
        cluster.request_collection(10, "20", json!({}));
        cluster.request_group(10, 1, &["20"], mutable(1));
        let path = "/arango/Target/CollectionGroups/shop/10/attributes/immutable/numberOfShards";
        cluster.agency.set(path, shards);
        assert_eq!(cluster.round(), 0);

        cluster.agency.set(path, json!(1));
        cluster.settle();
        assert_eq!(cluster.target_version(10), json!(1));
    }
}

#[test]
fn an_invalid_collection_only_keeps_its_group_from_converging() {
    for (path, value) in [
        ("Target/Collections/shop/22", json!([])),
        ("Target/Collections/shop/22", json!({"id": 22})),
        (
            "Target/Collections/shop/22",
            json!({"groupId": 11, "id": "22", "name": "x", "type": 2, "indexes": []}),
        ),
        ("Plan/Collections/shop/22", json!({"id": "22", "shards": 1})),
        (
            "Plan/Collections/shop/22",
            json!({"groupId": 10, "id": "22", "name": "x", "type": 2, "shards": {},
                "shardsR2": ["s1", "a/b", "s3"]}),
        ),
    ] {
        let mut cluster = shop();
        cluster.request_collection(10, "22", json!({}));
        cluster.agency.set(&format!("/arango/{path}"), value.clone());
        cluster.request_group(10, 2, &["20", "22"], mutable(3));
        cluster.settle();

        assert_eq!(cluster.target_version(10), json!(1), "{path}");
        let first = cluster.logs(10)[0];
        assert_eq!(cluster.participants(first).len(), 3);
        assert_eq!(cluster.get(&format!("/arango/{path}")), value);
    }
}

#[test]
fn an_unreadable_log_is_skipped() {
    for (branch, invalid) in [
        ("Target", json!(1)),
        ("Plan", json!(1)),
        ("Target", Json::Null),
        ("Plan", Json::Null),
    ] {
        let mut cluster = shop();
        let log = cluster.logs(10)[0];
        let path = format!("/arango/{branch}/ReplicatedLogs/shop/{log}");
        cluster.agency.set(&path, invalid.clone());
        cluster.request_group(10, 2, &["20"], mutable(3));
        while cluster.round() > 0 {}

        assert_eq!(cluster.get(&path), invalid);
        let other = cluster.logs(10)[1];
        assert_eq!(cluster.participants(other).len(), 3);
    }
}

/// Spec: cluster-model.md §6.4
#[test]
fn a_log_belongs_to_one_group() {
    let mut cluster = shop();
    cluster.request_group(11, 2, &["21"], mutable(3));
    cluster.settle();
    let sheaves = cluster.get("/arango/Plan/CollectionGroups/shop/10/shardSheaves");
    cluster
        .agency
        .set("/arango/Plan/CollectionGroups/shop/11/shardSheaves", sheaves);

    // Otherwise both groups would change the logs forever.
    cluster.settle();
    let logs = cluster.logs(10);
    assert!(logs.iter().all(|log| cluster.participants(*log).len() == 2));

    cluster.agency.delete("/arango/Target/Collections/shop/21");
    cluster.request_group(11, 3, &[], mutable(3));
    cluster.settle();
    assert_eq!(cluster.get("/arango/Plan/CollectionGroups/shop/11"), Json::Null);
    assert!(logs.iter().all(|log| cluster.log(*log).is_object()));
}

#[test]
fn invalid_databases_and_empty_keys_are_ignored() {
    let mut cluster = shop();
    let group = json!({
        "id": 1, "leader": "", "version": 1, "collections": {"": {}},
        "attributes": {"mutable": mutable(1), "immutable": {"numberOfShards": 1}},
    });
    let mut groups = cluster.get("/arango/Target/CollectionGroups");
    groups[""] = json!({"1": group});
    groups["odd"] = json!({"": group, "x": 1, "1": group});
    groups["text"] = json!("x");
    cluster.agency.set("/arango/Target/CollectionGroups/", groups);

    // A collection with an empty id is in Plan and not in Target.
    let path = "/arango/Plan/CollectionGroups/shop/10/collections";
    let mut planned = cluster.get(path);
    planned[""] = json!({});
    cluster.agency.set(path, planned);
    while cluster.round() > 0 {}

    assert_eq!(members(&cluster.get(path)).len(), 2);
    assert_eq!(members(&cluster.get("/arango/Plan/Collections/shop")).len(), 2);
    assert_eq!(cluster.target_version(10), json!(1));
}

#[test]
fn an_unreadable_entry_is_logged_once() {
    let mut cluster = shop();
    let lines = logged_lines("surplus", || {
        cluster
            .agency
            .set("/arango/Target/CollectionGroups/shop/10/surplus", json!(1));
        for leader in ["a", "b", "c"] {
            // Other entries of the group and another group change.
            cluster
                .agency
                .set("/arango/Plan/CollectionGroups/shop/10/leader", json!(leader));
            cluster
                .agency
                .set("/arango/Target/CollectionGroups/shop/11/leader", json!(leader));
            cluster.round();
        }
    });
    assert_eq!(lines, 1);

    let lines = logged_lines("surplus", || {
        cluster.agency.delete("/arango/Target/CollectionGroups/shop/10/surplus");
        cluster.round();
        cluster
            .agency
            .set("/arango/Target/CollectionGroups/shop/10/surplus", json!(1));
        cluster.round();
    });
    assert_eq!(lines, 1, "it was readable in between");
}
