//! Cleans up what coordinators were creating when they failed: databases, collections, indexes, revisions of analyzers.
//!
//! An entry under construction names its coordinator and that coordinator's reboot id. Once that instance is gone, the
//! entry is removed. An index that all shards have is completed, whatever has become of its coordinator.

use agencysh_model::collection::{has_index, index_id, indexes, is_true};
use agencysh_model::paths::PLAN_ANALYZERS;
use agencysh_model::{ServerId, Transaction, Tree, paths};
use agencysh_store::{Value, from_value};
use serde::Deserialize;
use serde_json::json;

use super::{Round, RoundResult, Worklist};

/// Attributes that an entry has only while it is under construction.
const BUILDING_ATTRIBUTES: [&str; 3] = ["isBuilding", "coordinator", "coordinatorRebootId"];

/// The coordinator that creates something.
#[derive(Debug, PartialEq, Deserialize)]
#[serde(rename_all = "camelCase")]
struct BuildingCoordinator {
    coordinator: ServerId,
    coordinator_reboot_id: u64,
}

/// Completes or removes everything whose coordinator is gone.
pub(super) fn clean_up_orphaned_builds(round: &mut Round<'_>, worklist: &mut Worklist) -> RoundResult {
    let tree = round.tree()?;
    let mut transactions = Vec::new();
    for (database, plan) in tree.children(paths::PLAN_DATABASES) {
        if let Some(coordinator) = lost_coordinator(&tree, plan) {
            let removal = Transaction::new().delete_database(database);
            transactions.push(coordinator.when_building(removal, &paths::plan_database(database)));
        }
    }

    for (database, plan) in tree.children(PLAN_ANALYZERS) {
        transactions.extend(repair_analyzers(&tree, database, plan));
    }

    // A collection stays on the list while it or one of its indexes is under construction.
    worklist.update(&tree, &[paths::PLAN_COLLECTIONS], &[]);
    worklist.retain(|database, id| {
        let plan = tree.get(&paths::plan_collection(database, id));
        // Skip members of a group: if one were removed, the group supervision would plan it again.
        let Some(plan) = plan.filter(|plan| plan.get("groupId").is_none()) else {
            return false;
        };

        transactions.extend(clean_up_collection(&tree, database, id, plan));
        is_true(plan, "isBuilding") || indexes(plan).iter().any(|index| is_true(index, "isBuilding"))
    });

    if transactions.is_empty() {
        return Ok(());
    }

    log_debug!("cleaning up after a failed coordinator transactions={transactions:?}");
    round.apply_all(&transactions)
}

/// Returns the coordinator that was creating something, if it is gone.
fn lost_coordinator(tree: &Tree, object: &Value) -> Option<BuildingCoordinator> {
    if !is_true(object, "isBuilding") {
        return None;
    }
    let coordinator: BuildingCoordinator = from_value(object).ok()?;
    if !coordinator.is_gone(tree) {
        return None;
    }
    Some(coordinator)
}

impl BuildingCoordinator {
    /// Returns whether the coordinator has failed, restarted or left the cluster.
    fn is_gone(&self, tree: &Tree) -> bool {
        tree.number(&paths::reboot_id(&self.coordinator)) != Some(self.coordinator_reboot_id)
            || tree.server(&self.coordinator).is_failed()
    }

    /// Requires that the entry at a path is still under construction by this coordinator.
    fn when_building(&self, transaction: Transaction, path: &str) -> Transaction {
        transaction
            .when_equal(format!("{path}/isBuilding"), true)
            .when_equal(format!("{path}/coordinator"), &self.coordinator)
            .when_equal(format!("{path}/coordinatorRebootId"), self.coordinator_reboot_id)
    }
}

/// Resets the analyzers to their last complete revision.
fn repair_analyzers(tree: &Tree, database: &str, plan: &Value) -> Option<Transaction> {
    plan.get("coordinator")?;
    let path = format!("{PLAN_ANALYZERS}/{database}");
    let revision = tree.number(&format!("{path}/revision"))?;
    let building_revision = tree.number(&format!("{path}/buildingRevision"))?;
    let coordinator: BuildingCoordinator = from_value(plan).ok()?;
    if building_revision == revision || !coordinator.is_gone(tree) {
        return None;
    }

    let repaired = json!({ "revision": revision, "buildingRevision": revision });
    let transaction = Transaction::new().set(path.as_str(), repaired);
    Some(transaction.increment(paths::PLAN_VERSION).when_equal(path, plan))
}

/// Removes an orphaned collection, or completes its built indexes and removes its orphaned ones.
fn clean_up_collection(tree: &Tree, database: &str, id: &str, plan: &Value) -> Option<Transaction> {
    let path = paths::plan_collection(database, id);
    if let Some(coordinator) = lost_coordinator(tree, plan) {
        let transaction = Transaction::new().delete(path.as_str()).increment(paths::PLAN_VERSION);
        return Some(coordinator.when_building(transaction, &path));
    }

    let old = indexes(plan);
    let is_built = |index: &Value| {
        is_true(index, "isBuilding")
            && index_id(index).is_some_and(|index| all_shards_have_index(tree, database, id, index))
    };
    let needs_change = |index: &Value| is_built(index) || lost_coordinator(tree, index).is_some();
    if !old.iter().any(needs_change) {
        return None;
    }

    let mut new = Vec::new();
    for index in old {
        if is_built(index) {
            let mut completed = index.clone();
            for attribute in BUILDING_ATTRIBUTES {
                completed.ensure_object().remove(attribute);
            }
            new.push(completed);
        } else if lost_coordinator(tree, index).is_none() {
            new.push(index.clone());
        }
    }

    let path = format!("{path}/indexes");
    let transaction = Transaction::new().set(path.as_str(), new);
    Some(transaction.increment(paths::PLAN_VERSION).when_equal(path, old))
}

fn all_shards_have_index(tree: &Tree, database: &str, collection: &str, index: &str) -> bool {
    let planned_shards = format!("{}/shards", paths::plan_collection(database, collection));
    let current = paths::current_collection(database, collection);
    tree.children(&planned_shards).all(|(shard, _)| {
        let report = tree.get(&format!("{current}/{shard}"));
        report.is_some_and(|report| has_index(report, index))
    })
}

#[cfg(test)]
mod tests {
    use serde_json::{Value as Json, json};

    use super::*;
    use crate::supervision::tests::TestAgency;

    /// An agency with a healthy coordinator whose reboot id is 3.
    fn agency() -> TestAgency {
        let mut agency = TestAgency::bootstrapped();
        agency.set("/arango/Current/ServersKnown/CRDN-a", json!({"rebootId": 3}));
        agency.set("/arango/Supervision/Health/CRDN-a", json!({"Status": "GOOD"}));
        agency
    }

    fn supervised(agency: &mut TestAgency) -> Worklist {
        let mut worklist = Worklist::default();
        run_stage(agency, &mut worklist);
        worklist
    }

    fn run_stage(agency: &mut TestAgency, worklist: &mut Worklist) {
        agency.stage(|round| clean_up_orphaned_builds(round, worklist)).unwrap();
    }

    /// Adds the attributes of an entry under construction.
    fn building(mut object: Json, reboot_id: u64) -> Json {
        let attributes = json!({
            "isBuilding": true, "coordinator": "CRDN-a", "coordinatorRebootId": reboot_id,
        });
        object
            .as_object_mut()
            .unwrap()
            .extend(attributes.as_object().unwrap().clone());
        object
    }

    fn version(agency: &TestAgency) -> u64 {
        agency.tree().number(paths::PLAN_VERSION).unwrap()
    }

    /// Spec: cluster-model.md §6.1
    #[test]
    fn an_unfinished_database_is_removed_once_its_coordinator_is_gone() {
        let database = |reboot_id| building(json!({"id": "7", "name": "shop"}), reboot_id);
        for (name, reboot_id, status, removed) in [
            ("is running", 3, "GOOD", false),
            ("is slow", 3, "BAD", false),
            ("has failed", 3, "FAILED", true),
            ("was restarted", 2, "GOOD", true),
        ] {
            let mut agency = agency();
            agency.set("/arango/Supervision/Health/CRDN-a/Status", json!(status));
            agency.set("/arango/Plan/Databases/shop", database(reboot_id));
            for part in ["Plan/Collections", "Plan/Analyzers", "Target/CollectionGroups"] {
                agency.set(&format!("/arango/{part}/shop"), json!({"x": {}}));
            }

            let before = version(&agency);
            supervised(&mut agency);
            for part in [
                "Plan/Databases",
                "Plan/Collections",
                "Plan/Analyzers",
                "Target/CollectionGroups",
            ] {
                let exists = agency.get(&format!("/arango/{part}/shop")).is_some();
                assert_eq!(exists, !removed, "{name}: {part}");
            }

            assert_eq!(version(&agency), before + u64::from(removed), "{name}");
            assert!(agency.get("/arango/Plan/Databases/_system").is_some());
        }

        let mut agency = agency();
        agency.set("/arango/Plan/Databases/shop", database(3));
        agency.delete("/arango/Current/ServersKnown/CRDN-a");
        supervised(&mut agency);
        assert_eq!(
            agency.get("/arango/Plan/Databases/shop"),
            None,
            "the coordinator was removed"
        );
    }

    #[test]
    fn an_orphaned_collection_is_removed() {
        let mut agency = agency();
        let path = "/arango/Plan/Collections/_system/9";
        agency.set(path, building(json!({"id": "9", "shards": {"s1": ["PRMR-a"]}}), 3));
        agency.set("/arango/Plan/Collections/_system/10", json!({"id": "10"}));
        let mut worklist = supervised(&mut agency);
        assert!(agency.get(path).is_some());

        agency.set("/arango/Current/ServersKnown/CRDN-a/rebootId", json!(4));
        run_stage(&mut agency, &mut worklist);
        assert_eq!(agency.get(path), None);
        assert!(agency.get("/arango/Plan/Collections/_system/10").is_some());

        let before = version(&agency);
        run_stage(&mut agency, &mut worklist);
        assert_eq!(version(&agency), before);
    }

    /// Spec: cluster-model.md §6.4
    #[test]
    fn indexes_of_collections_in_groups_are_left_to_the_group() {
        let mut agency = agency();
        let path = "/arango/Plan/Collections/shop/9";
        let index = building(json!({"id": "7", "type": "persistent"}), 2);
        let collection = json!({"groupId": 8, "id": "9", "shards": {"s1": ["PRMR-a"]}});
        for mut plan in [building(collection.clone(), 2), collection] {
            plan["indexes"] = json!([index]);
            agency.set(path, plan.clone());
            supervised(&mut agency);
            assert_eq!(agency.get(path), Some(plan));
        }
    }

    #[test]
    fn an_orphaned_index_is_completed_if_all_shards_have_it_and_removed_otherwise() {
        let index = |id: &str| json!({"id": id, "type": "persistent", "fields": ["a"]});
        for (on_s1, on_s2, is_complete) in [
            (json!([index("7")]), json!([index("7")]), true),
            (json!([index("7")]), json!([index("8")]), false),
            (json!([index("7")]), json!([{"id": "7", "error": true}]), false),
        ] {
            let mut agency = agency();
            let path = "/arango/Plan/Collections/_system/9";
            agency.set(
                path,
                json!({
                    "id": "9", "shards": {"s1": ["PRMR-a"], "s2": ["PRMR-b"]},
                    "indexes": [index("0"), building(index("7"), 2), building(index("8"), 3)],
                }),
            );
            agency.set(
                "/arango/Current/Collections/_system/9",
                json!({
                    "s1": {"indexes": on_s1, "servers": ["PRMR-a"]}, "s2": {"indexes": on_s2},
                }),
            );

            supervised(&mut agency);

            let mut expected = vec![index("0"), building(index("8"), 3)];
            if is_complete {
                expected.insert(1, index("7"));
            }
            assert_eq!(agency.get(&format!("{path}/indexes")), Some(json!(expected)));
        }
    }

    #[test]
    fn the_index_of_a_running_coordinator_is_completed_once_all_shards_have_it() {
        let mut agency = agency();
        let path = "/arango/Plan/Collections/_system/9";
        let index = json!({"id": "7"});
        agency.set(
            path,
            json!({"shards": {"s1": ["PRMR-a"]}, "indexes": [building(index.clone(), 3)]}),
        );
        let mut worklist = supervised(&mut agency);

        agency.set("/arango/Current/Collections/_system/9/s1/indexes", json!([index]));
        run_stage(&mut agency, &mut worklist);
        assert_eq!(agency.get(&format!("{path}/indexes")), Some(json!([index])));
    }

    #[test]
    fn an_orphaned_revision_of_analyzers_is_reset() {
        let path = "/arango/Plan/Analyzers/shop";
        let analyzers = |building: u64, reboot_id: u64| {
            json!({
                "revision": 4, "buildingRevision": building, "coordinator": "CRDN-a",
                "coordinatorRebootId": reboot_id,
            })
        };

        for (before, after) in [
            (analyzers(5, 2), json!({"revision": 4, "buildingRevision": 4})),
            (analyzers(5, 3), analyzers(5, 3)),
            (analyzers(4, 2), analyzers(4, 2)),
            (
                json!({"revision": 4, "buildingRevision": 5}),
                json!({"revision": 4, "buildingRevision": 5}),
            ),
            (json!("invalid"), json!("invalid")),
        ] {
            let mut agency = agency();
            agency.set(path, before);
            supervised(&mut agency);
            assert_eq!(agency.get(path), Some(after));
        }
    }

    #[test]
    fn invalid_entries_are_ignored() {
        let mut agency = agency();
        let invalid = json!({
            "": building(json!({}), 2), "a": 1,
            "b": {"": building(json!({}), 2), "c": [], "d": {"indexes": 7},
            "e": {"isBuilding": true}, "f": {"isBuilding": true, "coordinator": 1}},
        });
        for part in ["Databases", "Analyzers", "Collections"] {
            agency.set(&format!("/arango/Plan/{part}"), invalid.clone());
        }

        supervised(&mut agency);
        for part in ["Databases", "Analyzers", "Collections"] {
            assert_eq!(agency.get(&format!("/arango/Plan/{part}")), Some(invalid.clone()));
        }
    }

    /// Spec: cluster-model.md §6.1
    #[test]
    fn the_creating_coordinator_is_read_from_the_entry_of_a_database() {
        let read = |value: &Value| from_value::<BuildingCoordinator>(value).ok();
        let mut json = json!({
            "id": "1000213", "name": "shop", "isBuilding": true, "coordinator": "CRDN-a",
            "coordinatorRebootId": 7, "replicationFactor": "satellite",
        });
        let coordinator = BuildingCoordinator {
            coordinator: "CRDN-a".into(),
            coordinator_reboot_id: 7,
        };
        assert_eq!(read(&json.clone().into()), Some(coordinator));

        for invalid in [json!(null), json!("7"), json!(-7), json!({})] {
            json["coordinatorRebootId"] = invalid;
            assert_eq!(read(&json.clone().into()), None, "{json}");
        }
        assert_eq!(read(&json!("x").into()), None);
    }
}
