//! Reports of databases and collections.

use agencysh_model::{LogName, Transaction, Tree};
use agencysh_store::Store;
use agencysh_store::store::transaction;
use serde_json::{Value as Json, json};

use super::{InSyncServers, ReportTracker};

/// An agency that receives reports.
struct Agency(Store);

impl Agency {
    fn new(plan: Json) -> Self {
        let tree = json!({"arango": {"Plan": plan, "Current": {"Version": 1}}});
        Self(Store::from_value(tree.into()))
    }

    fn tree(&self) -> Tree {
        Tree::new(self.0.root().clone())
    }

    fn run(&mut self, transaction: &Transaction) -> bool {
        let outcome = transaction::apply(&mut self.0, &transaction.to_value());
        matches!(outcome, transaction::TransactionOutcome::Applied { .. })
    }

    fn set(&mut self, path: &str, value: Json) {
        assert!(self.run(&Transaction::new().set(path, value)));
    }

    fn delete(&mut self, path: &str) {
        assert!(self.run(&Transaction::new().delete(path)));
    }

    fn json(&self, path: &str) -> Json {
        self.tree().get(path).map(Json::from).unwrap_or_default()
    }

    /// The due reports of a server; `led` has id, term and in-sync servers of the logs whose leader it is.
    fn due(&self, me: &str, led: &[(u64, u64, &[&str])]) -> Vec<Transaction> {
        let mut reports = ReportTracker::new(me.into());
        reports.mark_changes(&Tree::default(), &self.tree());
        let led = |name: &LogName| -> Option<InSyncServers> {
            let (_, term, servers) = led.iter().find(|(log, ..)| *log == name.log)?;
            Some((*term, servers.iter().map(|server| (*server).into()).collect()))
        };
        let reports = reports.pending_reports(&self.tree(), led).into_iter();
        reports.map(|(_, transaction)| transaction).collect()
    }

    /// Applies the due reports of a server. Returns how many succeeded.
    fn report(&mut self, me: &str, led: &[(u64, u64, &[&str])]) -> usize {
        let due = self.due(me, led);
        due.iter().filter(|transaction| self.run(transaction)).count()
    }
}

const CURRENT: &str = "/arango/Current";

/// Spec: cluster-model.md §6.1
#[test]
fn databases_are_reported_and_removed() {
    let shop = json!({"id": "7", "name": "shop", "replicationVersion": "2", "isBuilding": true});
    let mut agency = Agency::new(json!({"Databases": {"shop": shop}}));
    assert_eq!((agency.report("a", &[]), agency.report("a", &[])), (1, 0));
    assert_eq!(
        agency.json("/arango/Current/Databases/shop/a"),
        json!({"error": false, "errorNum": 0, "errorMessage": "", "id": "7", "name": "shop"})
    );
    assert_eq!(
        (agency.report("b", &[]), agency.json("/arango/Current/Version")),
        (1, json!(3))
    );

    for key in ["Collections", "ReplicatedLogs", "CollectionGroups"] {
        agency.set(&format!("{CURRENT}/{key}/shop/1"), json!({}));
    }
    assert_eq!(agency.report("a", &[]), 0);

    agency.delete("/arango/Plan/Databases/shop");
    assert!(agency.report("a", &[]) > 0);
    assert_eq!(
        agency.json("/arango/Current/Databases/shop").as_object().unwrap().len(),
        1
    );
    assert!(agency.report("b", &[]) > 0);

    for key in ["Databases", "Collections", "ReplicatedLogs", "CollectionGroups"] {
        assert_eq!(agency.json(&format!("{CURRENT}/{key}")), json!({}), "{key}");
    }
    assert_eq!(agency.report("a", &[]) + agency.report("b", &[]), 0);
}

/// Spec: cluster-model.md §6.1
#[test]
fn a_late_report_does_not_resurrect_a_database() {
    let mut agency = Agency::new(json!({"Databases": {"shop": {"id": "7"}}}));
    let late = agency.due("a", &[]);
    agency.delete("/arango/Plan/Databases/shop");
    assert!(late.iter().all(|transaction| !agency.run(transaction)));

    agency.set("/arango/Plan/Databases/shop", json!({"id": "8"}));
    assert!(
        late.iter().all(|transaction| !agency.run(transaction)),
        "another one of that name"
    );
}

/// A database with collection 2000, which has shards in the logs 21 and 22.
fn replicated() -> Agency {
    Agency::new(json!({
        "Databases": {"shop": {"id": "7", "replicationVersion": "2"}},
        "Collections": {"shop": {"2000": {"groupId": 1999, "id": "2000",
            "indexes": [{"id": "0", "type": "primary"}, {"id": "5", "isBuilding": true}],
            "shardsR2": ["s1", "s2"], "shards": {"s1": ["a", "b"]}}}},
        "CollectionGroups": {"shop": {"1999": {"collections": {"2000": {}},
            "shardSheaves": [{"replicatedLog": 21}, {"replicatedLog": 22}]}}},
        "ReplicatedLogs": {"shop": {"21": {"currentTerm": {"term": 3}},
            "22": {"currentTerm": {"term": 1}}}},
    }))
}

/// Spec: cluster-model.md §6.5
#[test]
fn the_leader_of_a_log_writes_the_shards_that_are_on_it() {
    let mut agency = replicated();
    assert_eq!(agency.report("a", &[]), 1, "the database");
    assert_eq!(agency.report("a", &[(21, 3, &["a", "b"])]), 1);
    assert_eq!(agency.report("b", &[(22, 1, &["b"])]), 2);
    assert_eq!(
        agency.json("/arango/Current/Collections/shop/2000"),
        json!({
            "s1": {"error": false, "errorNum": 0, "errorMessage": "", "servers": ["a", "b"],
                "failoverCandidates": ["a", "b"],
                "indexes": [{"id": "0", "type": "primary", "objectId": "10"}, {"id": "5", "objectId": "15"}]},
            "s2": {"error": false, "errorNum": 0, "errorMessage": "", "servers": ["b"],
                "failoverCandidates": ["b"],
                "indexes": [{"id": "0", "type": "primary", "objectId": "10"}, {"id": "5", "objectId": "15"}]},
        })
    );
    assert_eq!(
        agency.report("a", &[(21, 3, &["a", "b"])]),
        0,
        "nothing is written twice"
    );
    assert_eq!(agency.report("a", &[(21, 3, &["a", "b", "c"])]), 1);
}

/// Spec: cluster-model.md §6.5
#[test]
fn a_shard_is_written_only_in_the_planned_term_and_with_the_shards_that_were_seen() {
    let mut agency = replicated();
    agency.report("a", &[]);
    assert_eq!(agency.report("a", &[(21, 2, &["a", "b"])]), 0);

    let shards = "/arango/Plan/Collections/shop/2000/shards";
    for (shard, log, term) in [("s1", 21, 3), ("s2", 22, 1)] {
        let late = agency.due("a", &[(log, term, &["a", "b"])]);
        agency.set(&format!("{shards}/{shard}"), json!(["c", "a"]));
        assert!(late.iter().all(|transaction| !agency.run(transaction)), "{shard}");
    }
}

/// Spec: cluster-model.md §6.3
#[test]
fn a_shard_of_a_collection_without_a_group_is_on_the_log_of_its_number() {
    let mut agency = Agency::new(json!({
        "Databases": {"shop": {"id": "7", "replicationVersion": "2"}},
        "Collections": {"shop": {"2000": {"indexes": [], "shards": {"s21": ["a"], "x": []}}}},
        "ReplicatedLogs": {"shop": {"21": {"currentTerm": {"term": 1}}}},
    }));
    assert_eq!(agency.report("a", &[(21, 1, &["a"])]), 2);
    assert_eq!(
        agency.json("/arango/Current/Collections/shop/2000/s21/servers"),
        json!(["a"])
    );
}

/// Spec: cluster-model.md §6.5
#[test]
fn a_dropped_collection_is_removed_from_current_by_its_servers() {
    let mut agency = replicated();
    agency.report("a", &[(21, 3, &["a", "b"])]);
    agency.report("z", &[]);
    agency.delete("/arango/Plan/Collections/shop/2000");
    assert_eq!(agency.report("z", &[]), 0, "z had no shard");

    let first = agency.due("a", &[]);
    let second = agency.due("a", &[]);
    assert_eq!(agency.report("b", &[]), 2, "the database and the collection");
    assert_eq!(agency.json("/arango/Current/Collections/shop"), json!({}));
    assert!(first.iter().chain(&second).all(|late| !agency.run(late)));
}

#[test]
fn a_report_is_not_repeated_before_it_is_visible() {
    let agency = replicated();
    let mut reports = ReportTracker::new("a".into());
    let tree = agency.tree();
    let led = |_: &LogName| Some((3, vec!["a".into()]));
    reports.mark_changes(&Tree::default(), &tree);

    let due = reports.pending_reports(&tree, led);
    assert_eq!(due.len(), 3);
    reports.refresh(&tree);
    assert!(reports.pending_reports(&tree, led).is_empty());

    // It is checked again, whether or not it was applied: its content may have changed in the meantime.
    reports.report_completed(&due[0].0);
    assert_eq!(reports.pending_reports(&tree, led).len(), 1);
}

/// Spec: cluster-model.md §6.5
#[test]
fn collections_that_are_gone_take_no_room() {
    let mut agency = replicated();
    let mut reports = ReportTracker::new("a".into());
    reports.refresh(&agency.tree());
    reports.pending_reports(&agency.tree(), |_| None);
    assert_eq!(reports.by_log.len(), 2);

    agency.delete("/arango/Plan/Collections/shop/2000");
    reports.refresh(&agency.tree());
    reports.pending_reports(&agency.tree(), |_| None);
    assert!(reports.by_log.is_empty());
}
