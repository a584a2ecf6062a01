//! DB-servers follow the Plan.

use std::time::Duration;

use agencysh_model::{LogName, Transaction, Tree, paths};
use serde_json::{Value as Json, json};
use tokio::time::Instant;

use super::{ABC, DATABASE, DbServerCluster, current, plan};
use crate::dbserver::LogStore;
use crate::environment::{Environment, simulate};
use crate::member::MemberTiming;

/// The Plan of a log of which PRMR-a is the leader.
fn plan_with_write_concern(id: u64, term: u64, generation: u64, write_concern: u64) -> Json {
    let mut plan = plan(id, term, Some(("PRMR-a", 1)), generation, &ABC);
    plan["participantsConfig"]["config"]["effectiveWriteConcern"] = json!(write_concern);
    plan
}

/// Starts servers that have been in the terms 1 and 2 of log 1, and then writes the Plan of term 1 back.
async fn cluster_ahead_of_its_plan(environment: Environment, store_of_b: LogStore) -> DbServerCluster {
    let mut cluster = DbServerCluster::start(environment, &[]).await;
    cluster.stores.insert("PRMR-b".into(), store_of_b);
    for id in ABC {
        cluster.launch(id).await;
    }

    for term in [1, 2] {
        cluster.plan(1, plan(1, term, Some(("PRMR-a", 1)), 1, &ABC)).await;
        cluster.wait_until_operational(1, term, 1, &ABC).await;
    }
    cluster.plan(1, plan(1, 1, Some(("PRMR-a", 1)), 1, &ABC)).await;

    // A server that runs a later log has seen that Plan.
    cluster.plan(2, plan(2, 1, Some(("PRMR-a", 1)), 1, &ABC)).await;
    cluster.wait_until_operational(2, 1, 1, &ABC).await;
    cluster
}

async fn local_status(cluster: &DbServerCluster, server: &str) -> Json {
    let (_, mut body) = cluster.get(server, "/_api/log/1/local-status").await;
    body["result"].take()
}

/// Spec: cluster-model.md §5.1
#[test]
fn a_participant_keeps_its_later_term_even_across_a_restart() {
    simulate(async |environment| {
        let directory = tempfile::tempdir().unwrap();
        let open = || LogStore::on_disk(directory.path()).unwrap();
        let mut cluster = cluster_ahead_of_its_plan(environment, open()).await;
        for id in ABC {
            assert_eq!(local_status(&cluster, id).await["term"], 2, "{id}");
        }

        cluster.kill("PRMR-b").await;
        cluster.stores.remove("PRMR-b");
        cluster.stores.insert("PRMR-b".into(), open());
        cluster.launch("PRMR-b").await;
        let has_restarted = |tree: &Tree, id: u64| current(tree, id)["localStatus"]["PRMR-b"]["rebootId"] == 2;
        cluster.wait_until("a report", |tree| has_restarted(tree, 2)).await;
        let status = local_status(&cluster, "PRMR-b").await;
        assert_eq!((&status["term"], status.get("leader")), (&json!(2), None));

        // It learns who leads its term when the Plan has reached that again.
        cluster.plan(1, plan(1, 2, Some(("PRMR-a", 1)), 1, &ABC)).await;
        cluster.wait_until("a report", |tree| has_restarted(tree, 1)).await;
        cluster.wait_until_operational(1, 2, 1, &ABC).await;
    });
}

/// Spec: cluster-model.md §5.1
#[test]
fn a_log_that_is_created_again_begins_with_its_own_term() {
    simulate(async |environment| {
        let mut cluster = cluster_ahead_of_its_plan(environment, LogStore::default()).await;
        cluster.kill("PRMR-b").await;

        // To a server that misses the moment without the log, only Current changes.
        let dropped = Transaction::new().delete(paths::current_log(DATABASE, 1_u64));
        cluster.write(dropped).await;
        cluster.launch("PRMR-b").await;

        cluster.wait_until_operational(1, 1, 1, &ABC).await;
        let name = LogName {
            database: DATABASE.into(),
            log: 1,
        };
        assert_eq!(cluster.stores["PRMR-b"].get(&name).unwrap().term(), 1);
    });
}

#[test]
fn a_restarted_server_reports_the_spearheads_of_its_stored_logs() {
    simulate(async |environment| {
        let directory = tempfile::tempdir().unwrap();
        let mut cluster = DbServerCluster::start(environment, &[]).await;
        cluster
            .stores
            .insert("PRMR-a".into(), LogStore::on_disk(directory.path()).unwrap());
        for id in ABC {
            cluster.launch(id).await;
        }

        cluster.plan(1, plan(1, 1, Some(("PRMR-b", 1)), 1, &ABC)).await;
        cluster.plan(2, plan(2, 1, Some(("PRMR-b", 1)), 1, &ABC)).await;
        cluster.wait_until_operational(1, 1, 1, &ABC).await;
        cluster.wait_until_operational(2, 1, 1, &ABC).await;

        for id in ABC {
            cluster.kill(id).await;
        }

        // Deletes one log, and starts a term without a leader for the other one.
        let gone = Transaction::new().delete(paths::plan_log(DATABASE, "2"));
        cluster.write(gone).await;
        cluster.plan(1, plan(1, 2, None, 1, &ABC)).await;
        cluster.stores.remove("PRMR-a");
        cluster
            .stores
            .insert("PRMR-a".into(), LogStore::on_disk(directory.path()).unwrap());
        assert_eq!(cluster.stores["PRMR-a"].names().len(), 2);

        cluster.launch("PRMR-a").await;
        let tree = cluster
            .wait_until("a report", |tree| {
                current(tree, 1)["localStatus"]["PRMR-a"]["term"] == 2
            })
            .await;
        assert_eq!(
            current(&tree, 1)["localStatus"]["PRMR-a"],
            json!({"term": 2, "spearhead": {"term": 1, "index": 1}, "state": "Connecting",
            "snapshotAvailable": true, "rebootId": 2})
        );
        assert_eq!(cluster.stores["PRMR-a"].names().len(), 1);
    });
}

#[test]
fn invalid_values_in_the_tree_do_not_affect_other_logs() {
    simulate(async |environment| {
        let cluster = DbServerCluster::start(environment, &ABC).await;
        let mut surplus = plan(4, 1, Some(("PRMR-a", 1)), 1, &ABC);
        surplus["surplus"] = json!(1);
        let logs = json!({
            "1": 7, "2": {}, "x": plan(1, 1, None, 1, &ABC), "3": plan(9, 1, None, 1, &ABC),
            "4": surplus, "5": [], "-1": null,
            "6": {"id": 6, "currentTerm": {"term": -1}}, "18446744073709551615":
                plan(u64::MAX, u64::MAX, Some(("PRMR-a", 1)), u64::MAX, &ABC),
        });
        let collections = json!({
            DATABASE: {"1": 1, "2": {"shards": 1, "groupId": 3, "shardsR2": [1, "s2", {}]}},
            "text": "x",
        });
        let groups = json!({DATABASE: {"3": {"shardSheaves": [{"replicatedLog": 6}, {"replicatedLog": "x"}, 1]}}});
        let current_logs = json!({DATABASE: {"7": {"localStatus": 1, "leader": "x", "safeRebootIds": [1]}, "y": 1}});

        let write = Transaction::new()
            .set(format!("/arango/Plan/ReplicatedLogs/{DATABASE}"), logs)
            .set("/arango/Plan/ReplicatedLogs/other", json!([1]))
            .set(
                "/arango/Plan/Databases/garbage",
                json!({"id": {}, "replicationVersion": 2}),
            )
            .set("/arango/Plan/Databases/text", "x")
            .set("/arango/Plan/Collections", collections)
            .set("/arango/Plan/CollectionGroups", groups)
            .set("/arango/Current/ReplicatedLogs", current_logs)
            .set("/arango/Current/ServersKnown/PRMR-z", "x")
            .set("/arango/Current/Databases", json!({DATABASE: 1, "gone": "x"}));
        cluster.write(write).await;

        cluster.plan(7, plan(7, 1, Some(("PRMR-a", 1)), 1, &ABC)).await;
        cluster.wait_until_operational(7, 1, 1, &ABC).await;
    });
}

/// Spec: cluster-model.md §5.1
#[test]
fn extreme_ids_terms_and_write_concerns_are_handled_normally() {
    simulate(async |environment| {
        const MAX: u64 = u64::MAX;

        let cluster = DbServerCluster::start(environment, &ABC).await;
        cluster.plan(MAX, plan_with_write_concern(MAX, MAX, MAX, 3)).await;
        cluster.plan(1, plan_with_write_concern(1, 0, 0, 0)).await;
        cluster.plan(2, plan_with_write_concern(2, 1, 1, MAX)).await;
        cluster.wait_until_operational(MAX, MAX, MAX, &ABC).await;
        cluster.wait_until_operational(1, 0, 0, &ABC).await;

        // The reason is reported after 20 s, and reading the tree all that time is expensive.
        tokio::time::sleep(Duration::from_secs(20)).await;
        let reason = json!({"reason": "FewerParticipantsThanWriteConcern",
            "effectiveWriteConcern": MAX, "numParticipants": 3});
        let is_reported = |tree: &Tree| current(tree, 2)["leader"]["commitStatus"] == reason;
        cluster.wait_until("the reason", is_reported).await;

        cluster.plan(3, plan(3, 1, Some(("PRMR-b", 1)), 1, &[])).await;
        cluster.plan(3, plan(3, 1, Some(("PRMR-b", 1)), 1, &ABC)).await;
        cluster.wait_until_operational(3, 1, 1, &ABC).await;

        // No report is repeated: after the last one, the version stays for several refreshes.
        tokio::time::sleep(Duration::from_secs(1)).await;
        let before = cluster.tree().await.number(paths::CURRENT_VERSION);
        tokio::time::sleep(MemberTiming::default().refresh_interval * 6).await;
        assert_eq!(cluster.tree().await.number(paths::CURRENT_VERSION), before);
    });
}

#[test]
fn an_unresponsive_server_does_not_delay_others() {
    simulate(async |environment| {
        let cluster = DbServerCluster::start(environment, &ABC).await;
        cluster.suspend("PRMR-c");

        let begun = Instant::now();
        for id in 1..=20 {
            cluster.plan(id, plan(id, 1, Some(("PRMR-a", 1)), 1, &ABC)).await;
        }
        for id in 1..=20 {
            cluster.wait_until_operational(id, 1, 1, &ABC[..2]).await;
        }
        // Only message latencies have passed, not a timeout.
        assert!(begun.elapsed() < Duration::from_millis(500), "{:?}", begun.elapsed());

        cluster.resume("PRMR-c");
        for id in 1..=20 {
            cluster.wait_until_operational(id, 1, 1, &ABC).await;
        }
    });
}
