//! Effects and refusals of the repairs.

use std::convert::Infallible;
use std::time::Duration;

use agencysh_model::repair::collection::Settings;
use agencysh_model::repair::{Decision, collection, job, maintenance, rebalance, server, shard};
use agencysh_model::{Change, Refusal, Scope, Snapshot, Step, Tree};
use agencysh_store::Store;
use serde_json::{Value as Json, json};

use super::{FUTURE, PAST, TestCluster, ids};
use crate::fix;

/// Applies a repair, and returns its change.
#[track_caller]
fn repair(cluster: &mut TestCluster, decide: impl FnOnce(&Snapshot) -> Decision) -> Change {
    let change = Change::of(&cluster.snapshot(), decide).unwrap();
    assert!(cluster.apply(&change.transaction().unwrap()));
    change
}

#[track_caller]
fn assert_refused(cluster: &TestCluster, decide: impl FnOnce(&Snapshot) -> Decision, reason: &str) {
    let refusal = Change::of(&cluster.snapshot(), decide).unwrap_err().to_string();
    assert!(refusal.contains(reason), "{refusal}");
}

/// The collections 10 and 20 on A, B and C.
fn group() -> TestCluster {
    let mut cluster = TestCluster::new();
    cluster.collection(10, "ABC").clone_of_10(20, "ABC");
    cluster
}

#[test]
fn a_write_never_brings_back_its_parent() {
    let mut cluster = group();
    let add = |snapshot: &Snapshot| {
        Ok(Step::replacement(
            &snapshot.tree.node("Plan/Collections/d/10/schema/level"),
            1,
        ))
    };

    let change = Change::of(&cluster.snapshot(), add).unwrap();
    assert!(
        !cluster
            .set("Plan/Collections/d/10", Json::Null)
            .apply(&change.transaction().unwrap())
    );
}

#[test]
fn a_failover_takes_the_follower_with_all_writes_and_cannot_be_undone() {
    let mut cluster = group();
    assert_refused(
        &cluster,
        |snapshot| shard::failover(snapshot, "s11", None),
        "the leader of s11 is DBServer0001 (GOOD)",
    );
    cluster.health("A", "FAILED").report(20, "A", "AC");
    assert_refused(
        &cluster,
        |snapshot| shard::failover(snapshot, "s11", Some("PRMR-B")),
        "DBServer0002 lacks writes that DBServer0003",
    );

    let change = repair(&mut cluster, |snapshot| shard::failover(snapshot, "s11", None));
    assert_eq!([cluster.planned(10), cluster.planned(20)], ["CBA", "CBA"]);
    assert!(change.steps()[0].warnings.is_empty() && change.undo().is_err());
    assert_eq!(*cluster.get("Plan/Version"), 2);
}

#[test]
fn a_failover_that_may_lose_writes_needs_a_name_and_warns() {
    let mut cluster = group();
    cluster.health("A", "FAILED").report(20, "A", "A");
    assert_refused(
        &cluster,
        |snapshot| shard::failover(snapshot, "s11", None),
        "name the one to promote",
    );
    let to_b = |snapshot: &Snapshot| shard::failover(snapshot, "s11", Some("PRMR-B"));
    assert_refused(
        cluster.clone().clone_of_10(30, "AC"),
        to_b,
        "DBServer0002 has no copy of s31",
    );
    let chained = json!({"Plan/Collections/d/30/distributeShardsLike": "20"});
    assert_refused(
        cluster.clone().collection(30, "ABC").with(chained),
        to_b,
        "has a prototype itself",
    );

    let change = repair(&mut cluster, |snapshot| {
        shard::failover(snapshot, "s11", Some("DBServer0002"))
    });
    assert!(
        change.steps()[0].warnings[0]
            .without_target()
            .starts_with("DATA MAY BE LOST: DBServer0002 is not known to have all writes of s21")
    );
}

#[test]
fn a_fix_promotes_only_a_good_follower_with_all_writes() {
    let leader_after = |status_of_b: &str, candidates: &str| {
        let mut cluster = TestCluster::new();
        cluster
            .collection(10, "XBC")
            .report(10, "X", candidates)
            .health("B", status_of_b);
        let transaction = fix(&cluster.snapshot(), &["shard-on-unknown-server"]).transaction();
        assert!(transaction.is_none_or(|transaction| cluster.apply(&transaction)));
        cluster.planned(10)
    };
    assert_eq!(leader_after("GOOD", "XBC"), "BC");
    assert_eq!(leader_after("FAILED", "XBC"), "CB");
    assert_eq!(leader_after("FAILED", "XB"), "XBC");
}

#[test]
fn a_resync_takes_only_a_follower_that_has_no_complete_copy() {
    let resync = |snapshot: &Snapshot| shard::resync(snapshot, "s11", "PRMR-C", &agencysh_model::Comparison::default());
    let mut cluster = group();
    assert_refused(cluster.report(10, "AB", "ABC"), resync, "holds every write of s11");
    assert_refused(
        cluster.report(10, "AB", "AB"),
        resync,
        "would also lose its complete copy of s21",
    );
    cluster.report(20, "AB", "AB");
    assert_refused(
        cluster.clone().health("A", "BAD"),
        resync,
        "the leader of s11 is DBServer0001 (BAD for 4 min)",
    );
    assert_refused(
        cluster.clone().set("Supervision/Shards/s21", json!("7")),
        resync,
        "stale lock",
    );
    assert_refused(
        cluster.clone().set("Target/Pending/7/shard", json!("s11")),
        resync,
        "job 7 is working on s11",
    );

    let change = repair(&mut cluster, resync);
    assert_eq!([cluster.planned(10), cluster.planned(20)], ["AB", "AB"]);
    assert!(cluster.apply(&change.undo().unwrap()));
    assert_eq!((&*cluster.planned(20), cluster.get("Plan/Version")), ("ABC", &json!(3)));
}

#[test]
fn a_move_is_a_job_for_the_prototype_and_is_resumed_rather_than_repeated() {
    let to_d = |snapshot: &Snapshot| shard::move_replica(snapshot, "s21", "PRMR-A", "PRMR-D");
    let mut cluster = group();
    assert_refused(
        cluster
            .clone()
            .set("Target/MaintenanceDBServers/PRMR-D/Until", json!(FUTURE)),
        to_d,
        "in maintenance",
    );
    assert_refused(
        cluster.clone().set("Target/CleanedServers", json!(ids("D"))),
        to_d,
        "cleaned out",
    );
    assert_refused(
        cluster.clone().report(20, "ABC", "ABCD"),
        to_d,
        "still a failover candidate",
    );
    assert_refused(
        &cluster,
        |snapshot| shard::move_replica(snapshot, "s11", "PRMR-B", "PRMR-C"),
        "already has a replica of s11",
    );

    repair(&mut cluster, to_d);
    let created = cluster.get("Target/ToDo/10000");
    assert_eq!((&created["shard"], &created["isLeader"]), (&json!("s11"), &json!(true)));
    assert_eq!(*cluster.get("Sync/LatestID"), 10_001);

    let again = Change::of(&cluster.snapshot(), to_d).unwrap();
    assert_eq!(
        (again.transaction(), again.steps()[0].job.as_deref()),
        (None, Some("10000"))
    );
    repair(&mut cluster, |snapshot| job::abort(snapshot, "10000"));
    assert_eq!(*cluster.get("Target/ToDo/10000/abort"), true);
}

#[test]
fn a_move_checks_those_shards_of_its_group_that_were_read() {
    let mut cluster = group();
    cluster.report(20, "ABC", "ABCD");
    let store = Store::from_value(cluster.snapshot().tree.root().clone());
    let is_allowed = |mut scope: Scope, collection: &'static str, name: &'static str| {
        let read = |scope: &mut Scope| Ok::<_, Infallible>(Tree::new(store.read(&scope.paths())));
        let Ok(is_allowed) = scope.evaluate(read, |tree| {
            let snapshot = Snapshot {
                tree: tree.clone(),
                ..cluster.snapshot()
            };
            let shard = tree.collection("d", collection).and_then(|found| found.shard(name));
            shard.is_some_and(|shard| shard::move_replica_of(&snapshot, shard, "PRMR-A", "PRMR-D").is_ok())
        });
        is_allowed
    };

    assert!(is_allowed(Scope::servers(), "10", "s11"));
    assert!(!is_allowed(Scope::servers(), "20", "s21"));
    assert!(!is_allowed(Scope::whole(), "10", "s11"));
}

#[test]
fn a_rebalancing_leaves_out_what_cannot_move_and_counts_moves_under_way() {
    let mut cluster = TestCluster::new();
    for id in (10..26).step_by(2) {
        cluster.collection(id, "A");
    }
    cluster.with(
        json!({"Plan/Collections/d/10/isBuilding": true, "Supervision/Shards/s13": "7",
        "Current/Collections/d/14": null, "Current/MaintenanceDBServers/PRMR-D": {}}),
    );
    let moves = rebalance::plan(&cluster.snapshot(), 100).moves;
    let planned: Vec<_> = moves
        .iter()
        .map(|shard_move| (&*shard_move.shard, &*shard_move.to))
        .collect();
    assert_eq!(
        planned,
        [
            ("s17", "PRMR-B"),
            ("s19", "PRMR-C"),
            ("s21", "PRMR-B"),
            ("s23", "PRMR-C")
        ]
    );

    repair(&mut cluster, |snapshot| {
        shard::move_replica(snapshot, "s17", "PRMR-A", "PRMR-B")
    });
    let resumed = rebalance::plan(&cluster.snapshot(), 100);
    assert_eq!((resumed.running, resumed.moves.len()), (vec!["10000".to_owned()], 3));
}

#[test]
fn a_server_is_cleaned_out_only_if_the_others_can_take_its_shards() {
    let clean_out = |snapshot: &Snapshot| server::clean_out(snapshot, "PRMR-A");
    assert_refused(
        group().health("D", "BAD"),
        clean_out,
        "replicationFactor 3, but 2 usable DB-servers would remain",
    );
    assert_refused(group().health("A", "FAILED"), clean_out, "not a running DB-server");
    assert_refused(
        &group(),
        |snapshot| server::clean_out(snapshot, "CRDN-1"),
        "unknown DB-server 'CRDN-1'",
    );
    assert_eq!(repair(&mut group(), clean_out).steps()[0].job.as_deref(), Some("10000"));

    let resignation = repair(group().collection(30, "A"), |snapshot| {
        server::resign(snapshot, "PRMR-A", true)
    });
    assert_eq!(
        resignation.steps()[0].warnings,
        ["it stays the leader of s31 of d/c30: no follower can take over".into()]
    );
}

#[test]
fn a_job_for_a_server_waits_for_another_one_and_requires_the_queue() {
    let resign_b = |snapshot: &Snapshot| server::resign(snapshot, "PRMR-B", true);
    let awaited = |cluster: &TestCluster, decide: &dyn Fn(&Snapshot) -> Decision| match decide(&cluster.snapshot()) {
        Err(Refusal::NotYet { until, .. }) => until,
        other => panic!("{other:?}"),
    };
    let mut cluster = group();
    let early = Change::of(&cluster.snapshot(), resign_b).unwrap();

    // A move changes the queue, but does not matter.
    cluster.set("Target/ToDo/5", json!({"type": "moveShard", "jobId": "5"}));
    assert!(!cluster.clone().apply(&early.transaction().unwrap()));
    let renewed = early.transaction_for_queue(&cluster.snapshot().tree);
    assert!(cluster.clone().apply(&renewed.unwrap()));

    // The same job of another client has been queued and started meanwhile.
    let overtaken = cluster
        .clone()
        .set("Supervision/DBServers/PRMR-B", json!("6"))
        .snapshot();
    assert_eq!(early.transaction_for_queue(&overtaken.tree), None);

    let resignation = json!({"type": "resignLeadership", "jobId": "7", "server": "PRMR-A"});
    cluster.set("Target/ToDo/7", resignation.clone());
    assert_eq!(early.transaction_for_queue(&cluster.snapshot().tree), None);
    assert_eq!(
        awaited(&cluster, &resign_b),
        "job 7 (resignLeadership of DBServer0001) has started"
    );
    assert_refused(
        cluster.clone().set("Supervision/Maintenance", json!(FUTURE)),
        resign_b,
        "is in maintenance",
    );

    // Once it runs, its moves share the locks of other servers, and its own server takes no shards.
    cluster.with(
        json!({"Target/ToDo/7": null, "Target/Pending/7": resignation, "Target/Pending/7-0": {},
        "Target/ToBeCleanedServers": ids("A"), "Supervision/DBServers": {"PRMR-A": "7", "PRMR-B": ["7-0"]}}),
    );
    let clean_out_b = |snapshot: &Snapshot| server::clean_out(snapshot, "PRMR-B");
    assert_eq!(
        awaited(&cluster, &clean_out_b),
        "job 7 (resignLeadership of DBServer0001) has finished"
    );
    // The end of that job would not help here.
    assert_refused(cluster.clone().health("C", "FAILED"), clean_out_b, "add one first");
    assert_refused(
        cluster.clone().set("Target/Pending/7-0", Json::Null),
        resign_b,
        "locked by job 7-0",
    );
    repair(&mut cluster, resign_b);
}

#[test]
fn a_clean_out_waits_for_the_end_of_any_job_that_vacates_a_server_and_requires_the_open_jobs() {
    let clean_out_b = |snapshot: &Snapshot| server::clean_out(snapshot, "PRMR-B");
    let resign_b = |snapshot: &Snapshot| server::resign(snapshot, "PRMR-B", true);
    let early = Change::of(&group().snapshot(), clean_out_b).unwrap();
    let resignation = Change::of(&group().snapshot(), resign_b).unwrap();

    for kind in ["cleanOutServer", "resignLeadership"] {
        for state in ["ToDo", "Pending"] {
            let mut cluster = group();
            let renewed = early.transaction_for_queue(&cluster.snapshot().tree).unwrap();
            let other = json!({"type": kind, "jobId": "7", "server": "PRMR-A"});
            cluster.set(&format!("Target/{state}/7"), other);

            let awaited = format!("waiting until job 7 ({kind} of DBServer0001) has finished");
            assert_refused(&cluster, clean_out_b, &awaited);
            assert_eq!(early.transaction_for_queue(&cluster.snapshot().tree), None);
            assert!(!cluster.apply(&early.transaction().unwrap()));
            assert!(!cluster.apply(&renewed));
            assert_eq!(cluster.apply(&resignation.transaction().unwrap()), state == "Pending");
        }
    }

    // A running move does not matter.
    let mut cluster = group();
    cluster.set("Target/Pending/5", json!({"type": "moveShard", "jobId": "5"}));
    let renewed = early.transaction_for_queue(&cluster.snapshot().tree);
    assert!(cluster.apply(&renewed.unwrap()));
}

#[test]
fn a_refused_removal_lists_the_moves_that_take_the_server_out_of_its_logs() {
    let remove = |snapshot: &Snapshot| server::remove(snapshot, "PRMR-C");
    let mut cluster = group();
    cluster.replication2().health("C", "FAILED");
    assert_refused(&cluster, remove, "agencysh shard move s52 ");
    assert_refused(cluster.health("D", "FAILED"), remove, "add a DB-server");
}

#[test]
fn a_server_is_removed_with_all_its_entries_when_nothing_is_planned_on_it() {
    let remove = |snapshot: &Snapshot| server::remove(snapshot, "PRMR-D");
    let mut cluster = group();
    assert_refused(&cluster, remove, "is not FAILED");
    cluster
        .health("D", "FAILED")
        .with(json!({"Target/FailedServers/PRMR-D": [], "Target/CleanedServers": ids("D")}));
    assert_refused(cluster.clone().collection(30, "AD"), remove, "such as s31 of d/c30");
    assert_refused(cluster.clone().report(10, "D", "D"), remove, "such as s11");
    assert_refused(
        cluster
            .clone()
            .set("Plan/Collections/d/10/shards/s11", json!(["PRMR-D", 1])),
        remove,
        "invalid",
    );

    let change = Change::of(&cluster.snapshot(), remove).unwrap();
    let planned_meanwhile = json!({"Plan/Collections/d/10/shards/s11": ids("ABD"), "Plan/Version": 2});
    assert!(
        !cluster
            .clone()
            .with(planned_meanwhile)
            .apply(&change.transaction().unwrap())
    );

    repair(&mut cluster, remove);
    assert!(
        !cluster
            .set("Target/RemovedServers/PRMR-D", Json::Null)
            .tree
            .to_string()
            .contains("PRMR-D")
    );
    assert_eq!([cluster.get("Plan/Version"), cluster.get("Current/Version")], [2, 2]);
}

#[test]
fn settings_go_to_the_collections_that_they_suit_and_to_the_database() {
    let mut cluster = group();
    cluster
        .system_collections()
        .replication2()
        .set("Plan/Collections/d/20/minReplicationFactor", json!(1));
    let settings = Settings {
        write_concern: Some(3),
        wait_for_sync: Some(true),
        ..Settings::default()
    };

    let change = repair(&mut cluster, |snapshot| collection::set(snapshot, "d", &settings));
    let paths = [
        "Databases/d/writeConcern",
        "Collections/d/20/minReplicationFactor",
        "Collections/d/100/writeConcern",
    ];
    assert_eq!(paths.map(|path| cluster.get(&format!("Plan/{path}"))), [3, 3, 1]);
    assert_eq!(
        [10, 100].map(|id| cluster.get(&format!("Plan/Collections/d/{id}/waitForSync"))),
        [true, false]
    );
    assert!(
        change.steps()[0].warnings[0]
            .without_target()
            .contains("only after its restart")
    );
    assert!(change.steps()[0].warnings[1].without_target().contains("d/_graphs"));

    repair(&mut cluster, |snapshot| collection::set(snapshot, "r", &settings));
    let group = cluster.get("Target/CollectionGroups/r/50");
    assert!(group["attributes"]["mutable"]["writeConcern"] == 3 && group["version"].as_u64() > Some(1));

    let too_high = Settings {
        write_concern: Some(4),
        ..Settings::default()
    };
    assert_refused(
        &cluster,
        |snapshot| collection::set(snapshot, "d", &too_high),
        "higher than the replicationFactor",
    );
    let misspelt = Settings {
        collections: vec!["c11".to_owned()],
        ..settings
    };
    assert_refused(
        &cluster,
        |snapshot| collection::set(snapshot, "d", &misspelt),
        "no collection 'c11'",
    );
}

#[test]
fn the_maintenance_of_a_running_hot_backup_is_not_touched() {
    let hour = Duration::from_secs(3600);
    let mut cluster = group();
    repair(&mut cluster, |snapshot| maintenance::start(snapshot, hour));
    assert_eq!(cluster.get("Supervision/Maintenance"), "2025-01-01T13:00:00Z");

    cluster.set("Target/HotBackup/Create", json!(FUTURE));
    assert_refused(
        &cluster,
        |snapshot| maintenance::stop(snapshot, false),
        "a hot backup holds its lock",
    );
    assert_refused(
        &cluster,
        |snapshot| maintenance::start(snapshot, hour),
        "a hot backup is running",
    );

    repair(cluster.set("Target/HotBackup/Create", json!(PAST)), |snapshot| {
        maintenance::stop(snapshot, false)
    });
    assert!(cluster.get("Supervision/Maintenance").is_null() && cluster.get("Target/HotBackup/Create").is_null());
}

#[test]
fn settings_can_be_undone_after_the_cluster_has_acted_on_them() {
    let settings = Settings {
        write_concern: Some(3),
        ..Settings::default()
    };
    for database in ["d", "r"] {
        let mut cluster = group();
        let change = repair(cluster.replication2(), |snapshot| {
            collection::set(snapshot, database, &settings)
        });

        cluster.collection(30, "A").report(10, "AB", "AB");
        cluster.with(json!({"Plan/Version": 9, "Plan/CollectionGroups/r/50/attributes/mutable/writeConcern": 3}));
        assert!(cluster.apply(&change.undo().unwrap()), "{database}");
    }
}

#[test]
fn a_sharding_strategy_goes_only_to_collections_of_its_kind() {
    let paths = [10, 20].map(|id| format!("Plan/Collections/d/{id}/shardingStrategy"));
    for (strategy, expected) in [("hash", [true, false]), ("enterprise-smart-edge-compat", [false, true])] {
        let mut cluster = group();
        cluster.with(json!({&paths[0]: null, &paths[1]: null,
            "Plan/Collections/d/20/isSmart": true, "Plan/Collections/d/20/type": 3}));
        let settings = Settings {
            sharding_strategy: Some(strategy.to_owned()),
            ..Settings::default()
        };
        let set = |snapshot: &Snapshot| collection::set(snapshot, "d", &settings);

        repair(&mut cluster, set);
        assert_eq!(paths.each_ref().map(|path| cluster.get(path) == strategy), expected);
        assert_refused(&cluster, set, "does not suit");
    }
}

#[test]
fn a_server_that_has_failed_in_its_maintenance_needs_a_job_for_its_failover() {
    let start = |cluster: &TestCluster| fix(&cluster.snapshot(), &["failover-not-started"]).transaction();
    let mut cluster = group();
    cluster.set("Supervision/Health/PRMR-A/Status", json!("FAILED"));
    assert!(start(cluster.set("Target/MaintenanceDBServers/PRMR-A/Until", json!(FUTURE))).is_none());

    let change = repair(&mut cluster, |snapshot| {
        maintenance::stop_for_server(snapshot, "PRMR-A")
    });
    assert!(
        change.steps()[0].warnings[0]
            .without_target()
            .contains("will not start a failover")
    );

    let transaction = start(&cluster).unwrap();
    assert!(!cluster.clone().health("A", "GOOD").apply(&transaction));
    assert!(cluster.apply(&transaction));
    assert_eq!(cluster.get("Target/ToDo/10000/type"), "failedServer");
    assert_eq!(*cluster.get("Target/FailedServers/PRMR-A"), json!([]));
}

#[test]
fn a_rebalancing_evens_out_the_leaders() {
    let mut cluster = TestCluster::new();
    for id in [10, 20, 30, 40] {
        cluster.collection(id, "ABCD");
    }
    let moves = rebalance::plan(&cluster.snapshot(), 100).moves;
    assert_eq!(moves.iter().map(|planned| &*planned.to).collect::<Vec<_>>(), ids("BCD"));

    for planned in &moves {
        repair(&mut cluster, |snapshot| {
            shard::move_replica(snapshot, &planned.shard, &planned.from, &planned.to)
        });
    }
    assert_eq!(rebalance::plan(&cluster.snapshot(), 100).moves, []);
}

#[test]
fn a_rebalancing_evens_out_each_collection_before_the_totals() {
    // The servers of the shards of collection 100, and of collections with one shard; then where the moves go.
    for (wide, singles, expected) in [
        ("AABB", "CCDD", "ABCD"),
        ("AAAABBBB", "", "CCDD"),
        ("ABCD", "AAAA", "BCD"),
        ("AABCD", "AB", "C"),
    ] {
        let mut cluster = TestCluster::new();
        cluster.collection(100, "A");
        for (number, id) in (101..).zip(ids(wide)) {
            cluster.set(&format!("Plan/Collections/d/100/shards/s{number}"), json!([id]));
            cluster.set(
                &format!("Current/Collections/d/100/s{number}"),
                json!({"servers": [id]}),
            );
        }
        for (id, server) in (200..).step_by(2).zip(singles.chars()) {
            cluster.collection(id, &server.to_string());
        }

        let moves = rebalance::plan(&cluster.snapshot(), 100).moves;
        let mut destinations = Vec::from_iter(moves.iter().map(|planned| planned.to.clone()));
        destinations.sort();
        assert_eq!(destinations, ids(expected), "{wide} {singles}");

        let mut places = ids(wide);
        for planned in moves.iter().filter(|planned| planned.shard.starts_with("s1")) {
            places[planned.shard[1..].parse::<usize>().unwrap() - 101].clone_from(&planned.to);
        }
        let parts = ids("ABCD").into_iter();
        let parts = Vec::from_iter(parts.map(|id| places.iter().filter(|place| **place == id).count()));
        assert!(
            parts.iter().max().unwrap() - parts.iter().min().unwrap() <= 1,
            "{parts:?}"
        );
    }
}

#[test]
fn a_rebalancing_takes_the_first_suitable_shard_for_each_route() {
    let mut cluster = TestCluster::new();
    let placements = ["AB", "AB", "BA", "A", "AC", "BC", "ABC"].into_iter().cycle();
    for (id, servers) in (100..140).step_by(2).zip(placements) {
        cluster.collection(id, servers);
    }
    for id in [114, 128] {
        cluster.set(&format!("Plan/Collections/d/{id}/distributeShardsLike"), json!("100"));
    }

    let moves = rebalance::plan(&cluster.snapshot(), 100).moves.into_iter();
    let moves: Vec<String> = moves
        .map(|planned| [planned.shard, planned.from, planned.to].concat())
        .collect();
    assert_eq!(
        moves.join(" ").replace("PRMR-", ""),
        "s105AD s119AD s133AD s101BD s103AD s107AD s117AC s113BD s121AC s109AC s123AC s127AC s137AC"
    );
}
