//! DB-servers follow the Plan.

use std::time::Duration;

use agencysh_model::{Transaction, Tree, paths};
use serde_json::{Value as Json, json};
use tokio::time::Instant;

use super::{ABC, DATABASE, DbServerCluster, current, is_operational, plan};
use crate::dbserver::LogStore;
use crate::environment::simulate;
use crate::member::MemberTiming;

/// Returns whether log 1 is operational, and reboot id 2 of `server` is reported and safe.
fn is_safe_after_reboot(tree: &Tree, server: &str) -> bool {
    let current = current(tree, 1);
    current["safeRebootIds"][server] == 2
        && current["localStatus"][server]["rebootId"] == 2
        && is_operational(tree, 1, 1, 1, &ABC)
}

/// The Plan of a log of which PRMR-a is the leader.
fn plan_with_write_concern(id: u64, term: u64, generation: u64, write_concern: u64) -> Json {
    let mut plan = plan(id, term, Some(("PRMR-a", 1)), generation, &ABC);
    plan["participantsConfig"]["config"]["effectiveWriteConcern"] = json!(write_concern);
    plan
}

#[test]
fn s10_a_log_that_only_the_plan_has_is_led_and_forgotten() {
    simulate(async |environment| {
        let cluster = DbServerCluster::start(environment, &ABC).await;
        cluster.plan(1, plan(1, 1, Some(("PRMR-b", 1)), 1, &ABC)).await;
        let tree = cluster.wait_until_operational(1, 1, 1, &ABC).await;
        let current = current(&tree, 1);
        assert_eq!(current["leader"]["serverId"], "PRMR-b");
        assert_eq!(current["safeRebootIds"], json!({"PRMR-a": 1, "PRMR-b": 1, "PRMR-c": 1}));
        assert!(current.get("supervision").is_none());

        let flags = &current["leader"]["committedParticipantsConfig"]["participants"]["PRMR-a"];
        assert_eq!(
            *flags,
            json!({"forced": false, "allowedInQuorum": true, "allowedAsLeader": true})
        );

        // A new generation, then a term with another leader.
        cluster.plan(1, plan(1, 1, Some(("PRMR-b", 1)), 2, &ABC)).await;
        cluster.wait_until_operational(1, 1, 2, &ABC).await;
        cluster.plan(1, plan(1, 5, Some(("PRMR-c", 1)), 2, &ABC)).await;
        cluster.wait_until_operational(1, 5, 2, &ABC).await;

        let path = paths::plan_log(DATABASE, "1");
        cluster
            .write(Transaction::new().delete(path).increment(paths::PLAN_VERSION))
            .await;
        for server in ABC {
            cluster.wait_until_dropped(server, 1).await;
        }
        assert_eq!(super::current(&cluster.tree().await, 1)["leader"]["term"], 5);
    });
}

#[test]
fn s10_a_log_without_a_leader_stays_connecting_until_it_gets_one_in_another_term() {
    simulate(async |environment| {
        let cluster = DbServerCluster::start(environment, &ABC).await;
        cluster.plan(1, plan(1, 1, None, 1, &ABC)).await;
        cluster
            .wait_until("confirmation", |tree| {
                let current = current(tree, 1);
                ABC.iter()
                    .all(|id| current["localStatus"][*id]["state"] == "Connecting")
            })
            .await;
        assert!(current(&cluster.tree().await, 1).get("leader").is_none());

        cluster.plan(1, plan(1, 2, Some(("PRMR-a", 1)), 1, &ABC)).await;
        cluster.wait_until_operational(1, 2, 1, &ABC).await;
    });
}

#[test]
fn s22_a_follower_that_restarts_becomes_safe_again() {
    simulate(async |environment| {
        let mut cluster = DbServerCluster::start(environment, &ABC).await;
        cluster.plan(1, plan(1, 1, Some(("PRMR-a", 1)), 1, &ABC)).await;
        cluster.wait_until_operational(1, 1, 1, &ABC).await;

        cluster.kill("PRMR-c").await;
        cluster.launch("PRMR-c").await;
        let tree = cluster
            .wait_until("safety", |tree| is_safe_after_reboot(tree, "PRMR-c"))
            .await;
        assert_eq!(
            current(&tree, 1)["leader"]["committedParticipantsConfig"]["generation"],
            1
        );

        // The supervision may increment the reboot id of a running server.
        let bump = Transaction::new().increment(paths::reboot_id("PRMR-b"));
        cluster.write(bump).await;
        cluster
            .wait_until("the new reboot id", |tree| is_safe_after_reboot(tree, "PRMR-b"))
            .await;
    });
}

#[test]
fn s24_a_suspended_server_sends_nothing_until_it_is_resumed() {
    simulate(async |environment| {
        let cluster = DbServerCluster::start(environment, &ABC).await;
        cluster.plan(1, plan(1, 1, Some(("PRMR-a", 1)), 1, &ABC)).await;
        cluster.wait_until_operational(1, 1, 1, &ABC).await;

        cluster.suspend("PRMR-c");
        let mut forced = plan(1, 1, Some(("PRMR-a", 1)), 2, &ABC);
        forced["participantsConfig"]["participants"]["PRMR-c"]["forced"] = json!(true);
        cluster.plan(1, forced).await;
        let status = json!({"reason": "ForcedParticipantNotInQuorum", "who": "PRMR-c"});
        let tree = cluster
            .wait_until("the reason", |tree| {
                current(tree, 1)["leader"]["commitStatus"] == status
            })
            .await;
        assert!(is_operational(&tree, 1, 1, 1, &ABC), "generation 2 is not committed");

        cluster.resume("PRMR-c");
        cluster
            .wait_until("generation 2", |tree| {
                is_operational(tree, 1, 1, 2, &ABC) && current(tree, 1)["leader"].get("commitStatus").is_none()
            })
            .await;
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

#[test]
fn c5_1_absurd_numbers_are_numbers_like_others() {
    simulate(async |environment| {
        const MAX: u64 = u64::MAX;

        let cluster = DbServerCluster::start(environment, &ABC).await;
        cluster.plan(MAX, plan_with_write_concern(MAX, MAX, MAX, 3)).await;
        cluster.plan(1, plan_with_write_concern(1, 0, 0, 0)).await;
        cluster.plan(2, plan_with_write_concern(2, 1, 1, MAX)).await;
        cluster.wait_until_operational(MAX, MAX, MAX, &ABC).await;
        cluster.wait_until_operational(1, 0, 0, &ABC).await;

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
