//! The rows of the decision table, except those that change logs.

use std::collections::{BTreeMap, BTreeSet};

use agencysh_model::Transaction;
use agencysh_model::collection::CollectionEntry;
use serde_json::{Value as Json, json};

use super::cluster::mutable;
use super::sample::{ABC, GROUP, converged, decided, edit, seeded};
use crate::supervision::groups::action::GroupAction;

/// Spec: cluster-model.md §6.4
#[test]
fn a_converged_group_is_not_changed() {
    assert_eq!(decided(&[], &ABC), None);
    assert_eq!(decided(&[], &["a", "!b", "c", "d"]), None, "a failed participant stays");
}

/// Row 1 of the decision table.
///
/// Spec: cluster-model.md §6.4
#[test]
fn a_group_without_collections_is_removed() {
    let empty = json!({});
    let requested = ("Target/CollectionGroups/shop/19/collections", empty.clone());
    let planned = ("Plan/CollectionGroups/shop/19/collections", empty);
    let unplanned = ("Plan/CollectionGroups/shop/19", Json::Null);

    for (name, edits, logs) in [
        ("planned", vec![requested.clone(), planned.clone()], Some(vec![1, 2])),
        ("not planned", vec![requested.clone(), unplanned], Some(vec![])),
        ("collections in Plan", vec![requested], None),
        ("collections in Target", vec![planned], None),
    ] {
        match (decided(&edits, &ABC), logs) {
            (Some(GroupAction::RemoveGroup { logs }), Some(expected)) => assert_eq!(logs, expected),
            (Some(GroupAction::RemoveGroup { .. }), None) | (_, Some(_)) => panic!("{name}"),
            _ => {}
        }
    }
}

/// Row 2 of the decision table.
///
/// Spec: cluster-model.md §6.4
#[test]
fn a_new_group_gets_logs_and_shards_spread_evenly() {
    for (names, replication_factor, shards, replicas) in [
        (&["a", "b", "c"][..], 2, 6, 2),
        (&["a", "b", "c", "!d"], 2, 3, 2),
        (&["a", "b", "!c"], 3, 4, 2),
        (&["a"], 3, 2, 1),
        (&["a", "b", "!c"], 0, 3, 3),
        (&["a", "b", "c"], 1, 3, 1),
        (&["a", "b", "c", "d"], 2, 4, 2),
    ] {
        let mut tree = converged();
        edit(&mut tree, &format!("Plan/{GROUP}"), Json::Null);
        let attributes = "Target/CollectionGroups/shop/19/attributes";
        edit(&mut tree, &format!("{attributes}/mutable"), mutable(replication_factor));
        edit(
            &mut tree,
            &format!("{attributes}/immutable/numberOfShards"),
            json!(shards),
        );

        let Some(GroupAction::CreateGroup {
            plan,
            logs,
            collections,
        }) = seeded(&tree, names, 5)
        else {
            panic!("{names:?}");
        };

        let shards = usize::try_from(shards).unwrap();
        assert_eq!((logs.len(), plan.shard_sheaves.len()), (shards, shards));
        let mut leader_counts = BTreeMap::new();
        let mut participant_counts = BTreeMap::new();

        for log in &logs {
            assert_eq!((log.version, log.participants.len()), (Some(1), replicas), "{names:?}");
            let leader = log.leader.clone().unwrap();
            assert!(log.participants.contains_key(&leader));
            *leader_counts.entry(leader).or_insert(0_usize) += 1;
            for server in log.participants.keys() {
                assert!(replication_factor == 0 || !names.contains(&&*format!("!{server}")));
                *participant_counts.entry(server.clone()).or_insert(0_usize) += 1;
            }
        }

        for counts in [leader_counts, participant_counts] {
            let even = counts.values().max().unwrap() - counts.values().min().unwrap() <= 1;
            assert!(even, "{names:?}: {counts:?}");
        }

        let mut ids: BTreeSet<u64> = logs.iter().map(|log| log.id).collect();
        for (id, collection) in &collections {
            let order = collection.shard_order.as_ref().unwrap();
            assert_eq!(order.len(), shards, "{id}");
            for (shard, log) in order.iter().zip(&logs) {
                let servers = &collection.shards.as_ref().unwrap()[shard];
                assert_eq!(servers.first(), log.leader.as_ref());
                assert!(servers[1..].is_sorted());
                assert!(servers.iter().all(|server| log.participants.contains_key(server)));
                ids.insert(shard.strip_prefix('s').unwrap().parse().unwrap());
            }
        }

        assert_eq!(ids.len(), 3 * shards, "no number is used twice");
        let described = serde_json::to_value(&logs[1]).unwrap();
        assert_eq!(
            described["properties"],
            json!({"implementation": {"type": "document", "parameters": {
                "databaseName": "shop", "groupId": 19, "shardSheafIndex": 1,
            }}})
        );
    }
}

/// Row 2 of the decision table.
///
/// Spec: cluster-model.md §6.4
#[test]
fn nothing_is_created_without_a_healthy_server() {
    let unplanned = [("Plan/CollectionGroups/shop/19", Json::Null)];
    assert_eq!(decided(&unplanned, &["!a", "!b"]), None);
    assert_eq!(decided(&unplanned, &[]), None);
}

/// Row 3 of the decision table.
///
/// Spec: cluster-model.md §6.4
#[test]
fn attributes_are_copied_before_anything_is_done_about_logs() {
    let attributes = "Target/CollectionGroups/shop/19/attributes";
    let edits = [(&*format!("{attributes}/mutable/writeConcern"), json!(2))];
    let Some(GroupAction::SetAttributes(attributes)) = decided(&edits, &ABC) else {
        panic!()
    };
    assert_eq!((attributes.write_concern, attributes.replication_factor), (2, 2));
}

/// Row 8 of the decision table.
///
/// Spec: cluster-model.md §6.4
#[test]
fn collections_are_added_and_dropped() {
    let new = [
        ("Target/CollectionGroups/shop/19/collections/22", json!({})),
        (
            "Target/Collections/shop/22",
            json!({"groupId": 19, "id": "22", "name": "d", "type": 2}),
        ),
    ];
    let Some(GroupAction::AddCollection { id, collection }) = decided(&new, &ABC) else {
        panic!()
    };
    assert_eq!(&*id, "22");

    let collection = serde_json::to_value(collection).unwrap();
    assert_eq!(
        (&collection["shardsR2"], &collection["shards"]),
        (
            &json!(["s1000", "s1001"]),
            &json!({"s1000": ["a", "b"], "s1001": ["b", "c"]})
        )
    );

    let gone = ("Target/CollectionGroups/shop/19/collections/21", Json::Null);
    for (edits, is_reported) in [
        (vec![gone.clone()], true),
        (vec![gone.clone(), ("Target/Collections/shop/21", Json::Null)], true),
        (vec![gone, ("Current/Collections/shop/21", Json::Null)], false),
    ] {
        let id = "21".into();
        assert_eq!(
            decided(&edits, &ABC),
            Some(GroupAction::DropCollection { id, is_reported })
        );
    }

    // A collection whose entry in the Plan was lost is created again.
    let lost = decided(&[("Plan/Collections/shop/21", Json::Null)], &ABC);
    assert!(matches!(lost, Some(GroupAction::AddCollection { .. })));
}

/// Row 9 of the decision table.
///
/// Spec: cluster-model.md §6.4
#[test]
fn properties_that_can_be_changed_are_copied() {
    let target = "Target/Collections/shop/20";
    for (property, value, copied) in [
        ("schema", json!({"rule": {}}), true),
        ("cacheEnabled", json!(true), true),
        ("computedValues", json!([]), true),
        ("shardKeys", json!(["x"]), false),
        ("name", json!("x"), false),
    ] {
        let action = decided(&[(&format!("{target}/{property}"), value.clone())], &ABC);
        if !copied {
            assert_eq!(action, None, "{property}");
            continue;
        }

        let Some(GroupAction::ChangeCollections(changes)) = action else {
            panic!("{property}")
        };
        let expected = json!({(format!("/{property}")): {"op": "set", "new": value}});
        assert_eq!((changes.len(), changed_attributes(&changes["20"])), (1, expected));
    }

    let removed = decided(&[(&format!("{target}/schema"), Json::Null)], &ABC);
    let Some(GroupAction::ChangeCollections(changes)) = removed else {
        panic!()
    };
    assert_eq!(changed_attributes(&changes["20"]), json!({"/schema": {"op": "delete"}}));
}

/// Returns the operations that change a collection.
fn changed_attributes([before, after]: &[CollectionEntry; 2]) -> Json {
    json!(Transaction::new().update("", before, after).operations())
}

/// Row 9 of the decision table.
///
/// Spec: cluster-model.md §6.4
#[test]
fn a_new_index_is_being_built_until_all_shards_have_it() {
    let requested = ("Target/Collections/shop/20/indexes", json!([{"id": "0"}, {"id": "7"}]));
    let building = json!([{"id": "0"}, {"id": "7", "isBuilding": true}]);
    let planned = ("Plan/Collections/shop/20/indexes", building.clone());
    let first_shard = "Current/Collections/shop/20/s1/indexes";
    let second_shard = "Current/Collections/shop/20/s2/indexes";
    let first_built = (first_shard, json!([{"id": "0"}, {"id": "7"}]));
    let second_built = (second_shard, json!([{"id": "7"}]));
    let failed = (second_shard, json!([{"id": "7", "error": true}]));
    let complete = json!([{"id": "0"}, {"id": "7"}]);
    let dropped = ("Target/Collections/shop/20/indexes", json!([{"id": "0"}]));

    for (name, edits, expected) in [
        ("new", vec![requested.clone()], Some(building)),
        (
            "half built",
            vec![requested.clone(), planned.clone(), first_built.clone()],
            None,
        ),
        (
            "failed",
            vec![requested.clone(), planned.clone(), first_built.clone(), failed],
            None,
        ),
        (
            "built",
            vec![requested.clone(), planned.clone(), first_built, second_built],
            Some(complete),
        ),
        ("dropped", vec![dropped, planned], Some(json!([{"id": "0"}]))),
        (
            "marked in Target",
            vec![(
                "Target/Collections/shop/20/indexes",
                json!([{"id": "0", "isBuilding": true}]),
            )],
            None,
        ),
    ] {
        let indexes = match decided(&edits, &ABC) {
            Some(GroupAction::ChangeCollections(changes)) => Some(changes["20"][1].indexes.clone()),
            None => None,
            other => panic!("{name}: {other:?}"),
        };
        assert_eq!(
            indexes.map(|indexes| serde_json::to_value(indexes).unwrap()),
            expected,
            "{name}"
        );
    }
}

/// An edit that makes a server the leader of log 1.
fn led_by(server: &str) -> (&'static str, Json) {
    let term = json!({"term": 2, "leader": {"serverId": server, "rebootId": 1}});
    ("Plan/ReplicatedLogs/shop/1/currentTerm", term)
}

/// Row 10 of the decision table.
///
/// Spec: cluster-model.md §6.4
#[test]
fn shards_are_where_their_logs_are_the_leader_first_and_the_others_in_order() {
    let log = "Plan/ReplicatedLogs/shop/1";
    let all = (
        "Plan/ReplicatedLogs/shop/1/participantsConfig/participants",
        json!({"d": {}, "a": {}, "b": {}}),
    );

    for (edits, expected) in [
        (vec![led_by("b")], json!(["b", "a"])),
        (vec![all.clone()], json!(["a", "b", "d"])),
        (vec![all.clone(), led_by("d")], json!(["d", "a", "b"])),
        (
            vec![all, (&*format!("{log}/currentTerm"), json!({"term": 2}))],
            json!(["a", "b", "d"]),
        ),
    ] {
        let Some(GroupAction::ChangeCollections(changes)) = decided(&edits, &ABC) else {
            panic!("{edits:?}")
        };
        let shards = changes.iter().map(|(id, [_, after])| (id, &after.shards));
        let shards = json!(shards.collect::<BTreeMap<_, _>>());
        let unchanged = json!(["b", "c"]);
        assert_eq!(
            shards,
            json!({"20": {"s1": expected, "s2": unchanged}, "21": {"s3": expected, "s4": unchanged}})
        );
    }

    assert_eq!(
        decided(&[(log, Json::Null)], &ABC),
        None,
        "what is not planned stays as it was"
    );
}

/// Row 11 of the decision table.
///
/// Spec: cluster-model.md §6.4
#[test]
fn a_version_is_reached_once_all_logs_and_shards_are_there() {
    let requested = ("Target/CollectionGroups/shop/19/version", json!(2));
    let converged = Some(GroupAction::Converge { version: 2 });

    for (name, edits, expected) in [
        ("all is well", vec![], converged.clone()),
        (
            "no version",
            vec![("Target/CollectionGroups/shop/19/version", Json::Null)],
            None,
        ),
        (
            "a version that is reached",
            vec![("Target/CollectionGroups/shop/19/version", json!(1))],
            None,
        ),
        (
            "a log is behind",
            vec![("Target/ReplicatedLogs/shop/2/version", json!(2))],
            None,
        ),
        (
            "a log has reached nothing",
            vec![("Current/ReplicatedLogs/shop/2", Json::Null)],
            None,
        ),
        (
            "a log is missing",
            vec![("Target/ReplicatedLogs/shop/2", Json::Null)],
            None,
        ),
        (
            "a shard is missing",
            vec![("Current/Collections/shop/21/s4", Json::Null)],
            None,
        ),
        (
            "a collection is missing",
            vec![("Target/Collections/shop/21", Json::Null)],
            None,
        ),
        (
            "nothing was reached before",
            vec![("Current/CollectionGroups/shop/19", Json::Null)],
            converged,
        ),
    ] {
        let edits: Vec<_> = [requested.clone()].into_iter().chain(edits).collect();
        assert_eq!(decided(&edits, &ABC), expected, "{name}");
    }
}
