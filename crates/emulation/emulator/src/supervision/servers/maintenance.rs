//! Maintenance mode of the cluster and of DB-servers.

use std::time::{Duration, SystemTime};

use agencysh_model::paths::{CURRENT_SERVER_MAINTENANCE, TARGET_SERVER_MAINTENANCE};
use agencysh_model::timestamp::{parse_timestamp, timestamp};
use agencysh_model::{MAINTENANCE, Transaction, Tree};
use serde_json::json;

use crate::supervision::{Round, RoundResult};

/// Duration of maintenance that was requested with `on`.
const DEFAULT_DURATION: Duration = Duration::from_secs(3600);

/// Maintenance mode of the cluster.
#[derive(Debug, Default)]
pub(crate) struct ClusterMaintenance {
    /// Set once the first round of the leadership has replaced `on` with an end time.
    is_converted: bool,
}

impl ClusterMaintenance {
    /// Returns whether the cluster is in maintenance.
    ///
    /// The first call of a leadership also replaces the value `on`, which has no end, with an end time.
    pub(crate) fn update_and_check(&mut self, round: &mut Round<'_>) -> RoundResult<bool> {
        let tree = round.tree()?;
        let is_first_round = !self.is_converted;
        self.is_converted = true;

        if is_first_round && tree.string(MAINTENANCE) == Some("on") {
            let end = timestamp(round.now + DEFAULT_DURATION);
            round.apply(Transaction::new().set(MAINTENANCE, end).when_equal(MAINTENANCE, "on"))?;
        }
        Ok(round.tree()?.maintenance(Some(round.now)).is_active())
    }
}

fn is_future(timestamp: &str, now: SystemTime) -> bool {
    parse_timestamp(timestamp).is_some_and(|time| time >= now)
}

/// Copies the maintenance of DB-servers from Target to Current, and removes it from Current when it ends.
pub(crate) fn copy_maintenance_to_current(round: &mut Round<'_>) -> RoundResult {
    if let Some(transaction) = copy_transaction(&round.tree()?, round.now) {
        round.apply(transaction)?;
    }
    Ok(())
}

/// The requested end of a server's maintenance, unless it has passed.
fn maintenance_end<'a>(tree: &'a Tree, id: &str, now: SystemTime) -> Option<&'a str> {
    let until = tree.string(&format!("{TARGET_SERVER_MAINTENANCE}/{id}/Until"))?;
    if is_future(until, now) { Some(until) } else { None }
}

/// `None` if Current is up to date.
fn copy_transaction(tree: &Tree, now: SystemTime) -> Option<Transaction> {
    let mut transaction = Transaction::new();
    for (id, _) in tree.children(TARGET_SERVER_MAINTENANCE) {
        let Some(until) = maintenance_end(tree, id, now) else {
            continue;
        };
        let path = format!("{CURRENT_SERVER_MAINTENANCE}/{id}");
        if !tree.has(&path) {
            transaction = transaction.set(path, json!({ "Mode": "maintenance", "Until": until }));
        }
    }

    for (id, _) in tree.children(CURRENT_SERVER_MAINTENANCE) {
        if maintenance_end(tree, id, now).is_none() {
            transaction = transaction.delete(format!("{CURRENT_SERVER_MAINTENANCE}/{id}"));
        }
    }

    if transaction.is_empty() {
        return None;
    }
    Some(transaction)
}

#[cfg(test)]
mod tests {
    use serde_json::Value as Json;

    use super::*;
    use crate::supervision::tests::SimulatedCluster;

    fn at(stamp: &str) -> SystemTime {
        parse_timestamp(stamp).unwrap()
    }

    /// Spec: cluster-model.md §3.5
    #[test]
    fn maintenance_ends_at_its_timestamp_and_is_on_for_other_values() {
        let now = at("2025-01-02T03:04:05Z") + Duration::from_millis(500);
        for (requested, active) in [
            (json!("on"), true),
            (json!("off"), true),
            (json!(true), true),
            (json!({}), true),
            (json!("2025-01-02T03:04:06Z"), true),
            (json!("2025-01-02T03:04:05Z"), false),
            (json!("2025-01-02T03:04:05.500Z"), true),
            (json!("2025-01-02T03:05:04.000Z"), true),
            (json!("a long text that is no stamp"), false),
        ] {
            let tree = Tree::from(json!({"arango": {"Supervision": {"Maintenance": requested}}}));
            assert_eq!(tree.maintenance(Some(now)).is_active(), active, "{requested}");
        }
    }

    /// Spec: cluster-model.md §3.5
    #[test]
    fn maintenance_of_a_db_server_is_copied_while_it_lasts() {
        let now = at("2025-01-02T03:04:05Z");
        let run = |target: Json, current: Json| -> Option<Json> {
            let tree = Tree::from(json!({"arango": {
                "Target": {"MaintenanceDBServers": target},
                "Current": {"MaintenanceDBServers": current}}}));
            copy_transaction(&tree, now).map(|transaction| json!(transaction.operations()))
        };

        let entry = |until: &str| json!({"X": {"Mode": "maintenance", "Until": until}});
        let past = "2025-01-02T03:04:03Z";
        let soon = "2025-01-02T03:04:09Z";
        let path = "/arango/Current/MaintenanceDBServers/X";
        assert_eq!(
            run(entry(soon), json!({})),
            Some(json!({path: {"op": "set", "new": entry(soon)["X"]}}))
        );
        assert_eq!(run(entry(soon), entry(past)), None);
        assert_eq!(run(entry(past), json!({})), None);
        assert_eq!(run(entry(past), entry(past)), Some(json!({path: {"op": "delete"}})));
        assert_eq!(run(json!({}), entry(soon)), Some(json!({path: {"op": "delete"}})));

        for invalid in [json!("x"), json!({"X": 1}), json!({"X": {"Until": 7}}), json!([])] {
            assert_eq!(run(invalid, json!({})), None);
        }
    }

    /// Spec: S31
    #[test]
    fn in_maintenance_the_round_sets_the_mode_alone_and_all_catches_up_later() {
        let mut cluster = SimulatedCluster::with_servers(2, 1);
        cluster.run(3.0);
        cluster.suspend("PRMR-a");
        cluster.agency.set(MAINTENANCE, json!("on"));
        cluster.run(1.0);
        let written = cluster.agency.memory.written.len();
        cluster.run(60.0);
        assert_eq!(cluster.agency.memory.written.len(), written);
        assert_eq!(cluster.mode(), "Maintenance");
        assert_eq!(cluster.status("PRMR-a"), "GOOD");

        cluster.agency.delete(MAINTENANCE);
        cluster.run(3.0);
        assert_eq!((&*cluster.mode(), &*cluster.status("PRMR-a")), ("Normal", "FAILED"));
        assert_eq!(cluster.status("PRMR-b"), "GOOD");
    }

    /// Spec: cluster-model.md §3.5
    #[test]
    fn on_gets_an_end_time_in_the_first_round_of_a_leader() {
        let mut cluster = SimulatedCluster::with_servers(1, 1);
        cluster.agency.set(MAINTENANCE, json!("on"));
        cluster.run(1.0);
        let end = cluster.agency.string(MAINTENANCE).unwrap();
        assert_eq!(end, timestamp(cluster.started + DEFAULT_DURATION));

        cluster.step(10.0, 3650.0);
        assert_eq!(cluster.mode(), "Normal");
        cluster.agency.set(MAINTENANCE, json!("on"));
        cluster.run(1.0);
        assert_eq!(
            (cluster.mode(), cluster.agency.string(MAINTENANCE)),
            ("Maintenance".into(), Some("on".into()))
        );
    }
}
