//! Which logs a round checks.

use std::collections::BTreeSet;

use agencysh_model::{Transaction, Tree, paths};
use serde_json::{Value as Json, json};

use super::cluster::{Cluster, DATABASE, target};
use crate::supervision::round::{AgencyAccess, HealthMap, Round, RoundResult};
use crate::supervision::tests::{DbServers, TestAgency, logged_lines};

fn numbered(id: u64, participants: &[&str]) -> Json {
    let mut target = target(participants);
    target["id"] = json!(id);
    target
}

/// Three converged logs on five servers.
fn three_logs() -> Cluster {
    let mut cluster = Cluster::new(&["a", "b", "c", "d", "e"]);
    for (id, participants) in [(1, ["a", "b", "c"]), (2, ["b", "c", "d"]), (3, ["c", "d", "e"])] {
        let path = paths::target_log(DATABASE, id);
        cluster.agency.set(&path, numbered(id, &participants));
    }
    cluster.settle();
    cluster
}

/// Returns the logs that the next round checks.
fn due(cluster: &mut Cluster) -> Vec<String> {
    let tree = cluster.agency.tree();
    let health = HealthMap::read(&tree);
    let due = cluster.logs.logs_to_check(&tree, &health);
    due.iter().map(|key| key.log.to_string()).collect()
}

#[test]
fn a_round_checks_only_logs_that_have_changed() {
    let mut cluster = three_logs();
    assert!(due(&mut cluster).is_empty());
    for (tree, path) in [
        ("Target", "2/version"),
        ("Plan", "2/owner"),
        ("Current", "2/localStatus/b/term"),
        ("Target", "4/id"),
    ] {
        let id = path.split('/').next().unwrap();
        cluster
            .agency
            .set(&format!("/arango/{tree}/ReplicatedLogs/{DATABASE}/{path}"), json!(9));
        assert_eq!(due(&mut cluster), [id], "{tree} {path}");
        cluster.round();
    }

    cluster
        .agency
        .delete(&format!("/arango/Target/ReplicatedLogs/{DATABASE}"));
    assert_eq!(due(&mut cluster), ["1", "2", "3", "4"]);
}

#[test]
fn a_round_checks_the_logs_of_servers_whose_health_has_changed() {
    let mut cluster = three_logs();
    cluster.status("a", "BAD");
    assert!(due(&mut cluster).is_empty(), "bad is good enough");

    cluster.status("a", "FAILED");
    assert_eq!(due(&mut cluster), ["1"]);

    cluster.round();
    cluster.reboot("d");
    assert_eq!(due(&mut cluster), ["2", "3"]);

    cluster.settle();
    // A deleted log has no servers.
    cluster.agency.delete(&paths::target_log(DATABASE, "3"));
    cluster.settle();
    cluster.reboot("e");
    assert!(due(&mut cluster).is_empty());

    cluster.reboot("d");
    assert_eq!(due(&mut cluster), ["2"]);

    // The requested leader counts, too.
    cluster
        .agency
        .set(&format!("{}/leader", paths::target_log(DATABASE, "2")), json!("e"));
    cluster.settle();
    cluster.reboot("e");
    assert_eq!(due(&mut cluster), ["2"]);
}

/// An agency in which a script writes just before the supervision.
struct Contested<'a> {
    agency: &'a mut dyn AgencyAccess,
    script: Transaction,
}

impl AgencyAccess for Contested<'_> {
    fn tree(&self) -> RoundResult<Tree> {
        self.agency.tree()
    }

    fn transient(&self) -> Tree {
        self.agency.transient()
    }

    fn write(&mut self, transactions: &[Transaction]) -> RoundResult<Vec<bool>> {
        assert_eq!(self.agency.write(std::slice::from_ref(&self.script))?, [true]);
        self.agency.write(transactions)
    }

    fn write_transient(&mut self, transaction: &Transaction) -> bool {
        self.agency.write_transient(transaction)
    }
}

/// Runs a round after which the writes of the supervision fail; returns the expected tree.
fn contested(cluster: &mut Cluster, script: Transaction) -> Tree {
    let Cluster { agency, logs, .. } = cluster;
    let mut expected = TestAgency::bootstrapped();
    expected.set("/arango", agency.get("/arango").unwrap());
    expected.apply(script.clone());

    agency.stage(|round| {
        let mut contested = Contested {
            agency: &mut *round.agency,
            script,
        };
        let mut round = Round {
            agency: &mut contested,
            now: round.now,
            leadership_age: round.leadership_age,
            settings: round.settings,
            random: &mut *round.random,
        };
        logs.supervise(&mut round).unwrap();
    });
    expected.tree()
}

#[test]
fn an_outdated_decision_changes_nothing_and_is_repeated() {
    let at = |tree: &str, below: &str| format!("/arango/{tree}/ReplicatedLogs/{DATABASE}/1{below}");
    let other_term = json!({"term": 9, "leader": {"serverId": "b", "rebootId": 1}});
    for script in [
        Transaction::new().delete(at("Target", "")),
        Transaction::new().set(at("Plan", "/currentTerm"), other_term),
        Transaction::new().increment(at("Plan", "/participantsConfig/generation")),
        Transaction::new().set(at("Current", "/supervision/assumedWriteConcern"), 1),
        Transaction::new().delete(at("Plan", "")),
    ] {
        let mut cluster = three_logs();
        cluster.set("Target", "config/waitForSync", json!(true));
        let expected = contested(&mut cluster, script.clone());
        assert_eq!(cluster.agency.tree(), expected, "{script:?}");
        assert_eq!(due(&mut cluster), ["1"], "{script:?}");
    }

    // A log does not replace one that was created meanwhile.
    let mut cluster = three_logs();
    let plan = cluster.get("Plan", "");
    cluster.delete("Plan", "");
    let expected = contested(&mut cluster, Transaction::new().set(at("Plan", ""), plan));
    assert_eq!(cluster.agency.tree(), expected);

    // A log is not removed if its Target was created again.
    let target = cluster.get("Target", "");
    cluster.delete("Target", "");
    let expected = contested(&mut cluster, Transaction::new().set(at("Target", ""), target));
    assert_eq!(cluster.agency.tree(), expected);
}

/// An agency in which all writes fail.
struct Refusing<'a>(&'a mut dyn AgencyAccess);

impl AgencyAccess for Refusing<'_> {
    fn tree(&self) -> RoundResult<Tree> {
        self.0.tree()
    }

    fn transient(&self) -> Tree {
        self.0.transient()
    }

    fn write(&mut self, transactions: &[Transaction]) -> RoundResult<Vec<bool>> {
        Ok(vec![false; transactions.len()])
    }

    fn write_transient(&mut self, transaction: &Transaction) -> bool {
        self.0.write_transient(transaction)
    }
}

#[test]
fn a_log_is_checked_again_after_a_failed_write() {
    let mut cluster = three_logs();
    for id in ["1", "3"] {
        let path = format!("{}/config/waitForSync", paths::target_log(DATABASE, id));
        cluster.agency.set(&path, json!(true));
    }

    let Cluster { agency, logs, .. } = &mut cluster;
    agency.stage(|round| {
        let mut refusing = Refusing(&mut *round.agency);
        let mut round = Round {
            agency: &mut refusing,
            now: round.now,
            leadership_age: round.leadership_age,
            settings: round.settings,
            random: &mut *round.random,
        };
        logs.supervise(&mut round).unwrap();
    });
    assert_eq!(due(&mut cluster), ["1", "3"]);
}

/// Returns the number of errors about skipped logs.
fn errors(run: impl FnOnce()) -> usize {
    logged_lines("skipping a replicated log", run)
}

/// Returns the number of errors after an attribute was set in the Target.
fn errors_after_setting(cluster: &mut Cluster, path: &str, value: Json) -> usize {
    errors(|| {
        cluster.set("Target", path, value);
        cluster.settle();
    })
}

/// Spec: S13
#[test]
fn an_invalid_log_is_reported_once_and_skipped() {
    let mut cluster = Cluster::with_log(&["a", "b", "c"], target(&["a", "b", "c"]));
    let other = paths::target_log(DATABASE, "2");
    cluster.set("Target", "config/replicationFactor", json!(3));
    cluster.delete("Target", "participants/c");
    let before = (cluster.get("Plan", ""), cluster.get("Current", ""));

    let logged = errors(|| {
        cluster.agency.set(&other, numbered(2, &["a", "b", "c"]));
        cluster.settle();
        cluster.round();
    });
    assert_eq!(logged, 1);
    assert_eq!((cluster.get("Plan", ""), cluster.get("Current", "")), before);

    let reached = format!("{}/leader/leadershipEstablished", paths::current_log(DATABASE, "2"));
    assert_eq!(cluster.agency.get(&reached), Some(json!(true)));

    // The same error is logged once.
    assert_eq!(errors_after_setting(&mut cluster, "version", json!(2)), 0);
    assert_eq!(errors_after_setting(&mut cluster, "config", json!(2)), 1);

    cluster.set_target(target(&["a", "b"]));
    cluster.settle();
    assert_eq!(cluster.participants(), ["a", "b"]);
}

/// Runs some rounds after a value was written into a cluster with a converged log. None may panic.
fn run_after_setting(path: &str, value: &Json) {
    let mut cluster = Cluster::with_log(&["a", "b", "c"], target(&["a", "b", "c"]));
    cluster.agency.set(path, value.clone());
    for _ in 0..4 {
        cluster.round();
    }
}

#[test]
fn invalid_entries_are_ignored() {
    for invalid in [
        json!(1),
        json!("x"),
        json!([1]),
        json!({}),
        json!({"term": {}}),
        json!(null),
    ] {
        for tree in ["Target", "Plan", "Current"] {
            for path in ["", "/shop", "/shop/1", "/shop/x", "/shop/01", "/shop/1/participants"] {
                run_after_setting(&format!("/arango/{tree}/ReplicatedLogs{path}"), &invalid);
            }
        }

        for path in [
            "Plan/DBServers",
            "Current/ServersKnown/a",
            "Supervision/Health/a",
            "Plan",
        ] {
            run_after_setting(&format!("/arango/{path}"), &invalid);
        }
    }
}

#[test]
fn a_target_with_the_id_of_another_log_is_skipped() {
    let mut cluster = Cluster::new(&["a", "b", "c"]);
    cluster.set_target(numbered(2, &["a", "b", "c"]));
    assert_eq!(errors(|| cluster.settle()), 1);
    assert_eq!(cluster.get("Plan", ""), json!(null));
}

/// Spec: S11
#[test]
fn only_logs_that_were_made_from_a_target_are_removed_without_one() {
    let mut cluster = Cluster::with_log(&["a", "b", "c"], target(&["a", "b", "c"]));
    let planned = cluster.get("Plan", "");
    let mut foreign = planned.clone();
    foreign.as_object_mut().unwrap().remove("owner");
    let logs = format!("/arango/Plan/ReplicatedLogs/{DATABASE}");

    // An empty key and unusual forms of numbers are no log ids.
    let strange = [
        ("5", json!({"owner": "target"})),
        ("05", planned.clone()),
        ("x", planned),
    ];
    for (id, plan) in &strange {
        cluster.agency.set(&format!("{logs}/{id}"), plan.clone());
    }

    let mut all = cluster.agency.get(&logs).unwrap();
    all[""] = json!({"owner": "target"});
    all["6"] = foreign;
    cluster.agency.set(&logs, all);
    cluster.settle();

    let left = cluster.agency.get(&logs).unwrap();
    let left: BTreeSet<_> = left.as_object().unwrap().keys().map(String::as_str).collect();
    assert_eq!(left, BTreeSet::from(["", "05", "1", "6", "x"]));
}

#[test]
fn the_supervisor_includes_logs_in_its_rounds() {
    let mut agency = TestAgency::bootstrapped();
    let mut servers = DbServers::register(&mut agency, &["a", "b", "c"]);
    agency.set(&paths::target_log(DATABASE, "1"), target(&["a", "b", "c"]));
    for _ in 0..6 {
        agency.round();
        servers.maintain(&mut agency);
    }
    let established = format!("{}/leader/leadershipEstablished", paths::current_log(DATABASE, "1"));
    assert_eq!(agency.get(&established), Some(json!(true)));
}
