//! Checks the health of all servers, and removes those that have expired.
//!
//! Servers write heartbeats to the transient tree. The monitor notes by its own clock when it sees a new one, and the
//! time since then makes a server `GOOD`, `BAD` or `FAILED`. A new leader has no such notes, so it first waits for
//! heartbeats. A changed status is persisted along with its effect, such as a `failedServer` job.
//!
//! A server expires after `expired_servers_grace_period` without a heartbeat. It is then removed from the cluster,
//! unless it has shards with replication version 1.

use std::collections::{BTreeMap, BTreeSet};
use std::time::{Duration, SystemTime};

use agencysh_model::timestamp::timestamp_age;
use agencysh_model::{HealthStatus, JobKind, JobState, ServerId, Transaction, Tree, paths};
use agencysh_store::Value;
use serde_json::{Value as Json, json};

use super::health_record::{
    StatusEffect, clamped_status, health_record, is_persisted, is_stored, status_by_age, status_effect,
};
use crate::member::MemberRole;
use crate::supervision::{IdPool, Round, RoundResult};

/// Time at which a new heartbeat was noticed.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
struct Acknowledgement {
    /// Time since this agent became leader. Used to compute a heartbeat's age, because the system clock can jump.
    leadership_age: Duration,
    time: SystemTime,
}

/// The heartbeat that a server had at the last check. Both fields are `None` if it had no valid one.
#[derive(Debug)]
struct LastHeartbeat {
    heartbeat: Option<Value>,
    acknowledged: Option<Acknowledgement>,
}

/// What the heartbeats say about a server in one round.
struct Assessment {
    status: HealthStatus,
    /// When its last heartbeat was noticed.
    acknowledged: Option<SystemTime>,
    /// True if this leader checks the server for the first time. Such a status is not persisted.
    is_first: bool,
}

/// Delay before a new leader first looks for expired servers; capped at `1/12` of `expired_servers_grace_period`.
const FIRST_CHECK_SECONDS: f64 = 300.0;

/// Time between two searches; at most the grace period of expired servers.
const CHECK_INTERVAL_SECONDS: f64 = 3600.0;

const ROLES: [MemberRole; 2] = [MemberRole::DbServer, MemberRole::Coordinator];

/// All servers in the Plan: DB-servers, then coordinators.
fn planned_servers(tree: &Tree) -> impl Iterator<Item = &str> {
    ROLES
        .into_iter()
        .flat_map(move |role| tree.children(&paths::plan_servers(role.agency_list_key())))
        .map(|(id, _)| id)
}

/// The role with which a server is in the Plan.
fn planned_role(tree: &Tree, id: &str) -> Option<MemberRole> {
    ROLES.into_iter().find(|role| tree.has(&role.plan_path(id)))
}

/// Health checks during one leadership.
#[derive(Debug, Default)]
pub(crate) struct HealthMonitor {
    /// The last heartbeat of each server, and when it was noticed.
    heartbeats: BTreeMap<ServerId, LastHeartbeat>,
    /// Age of the leadership at the last search for expired servers.
    last_expiry_check: Option<Duration>,
    /// Set once every planned server has sent this leader a heartbeat, or the wait for heartbeats has timed out.
    is_ready: bool,
    waiting_logged: bool,
    /// Servers whose missing short name or invalid id has been logged.
    logged: BTreeSet<ServerId>,
}

impl HealthMonitor {
    /// Updates the health records of all servers.
    pub(crate) fn check(&mut self, round: &mut Round<'_>, ids: &mut IdPool) -> RoundResult {
        let tree = round.tree()?;
        let transient = round.agency.transient();
        if !self.update_ready(round, &tree, &transient) {
            return Ok(());
        }

        let mut records = Transaction::new();
        let mut persisted = Vec::new();
        for id in planned_servers(&tree) {
            let Some(name) = tree.string(&paths::short_name(id)) else {
                self.log_missing_name_once(id);
                continue;
            };
            let role = MemberRole::from_server_id(id);
            if role.is_none() {
                self.log_unknown_prefix_once(id);
            }

            let heartbeat = heartbeat(&transient, id);
            let before = tree.server(id).status();
            let assessment = self.observe_and_assess(round, id, role, heartbeat, before);
            let status = assessment.status;
            let record = health_record(&tree, id, name, heartbeat, assessment.acknowledged, status, round.now);
            // A busy cluster has many rounds in a second, and the times in a record are whole seconds.
            let path = paths::health(id);
            if !is_stored(&record, transient.get(&path)) {
                records = records.set(&*path, &record);
            }

            if !assessment.is_first && !is_persisted(&record, tree.get(&path)) {
                log_debug!("health has changed server={id:?} status={status:?}");
                let effect = status_effect(&tree, id, role, before, status);
                // Without transactions the record stays outdated, so the next round tries again.
                if let Some(transactions) = health_change(round, ids, &tree, id, &record, effect) {
                    persisted.extend(transactions);
                }
            }
        }

        persisted.extend(self.remove_stale_records(&tree, &transient, &mut records));
        if !records.is_empty() {
            round.agency.write_transient(&records);
        }
        round.apply_all(&persisted)
    }

    fn log_missing_name_once(&mut self, id: &str) {
        if self.logged.insert(id.into()) {
            log_info!("no short name, health is not checked server={id:?}");
        }
    }

    fn log_unknown_prefix_once(&mut self, id: &str) {
        if self.logged.insert(id.into()) {
            log_error!("unknown prefix of the server id server={id:?}");
        }
    }

    /// Notes the heartbeat of a server, and derives its new status. `before` is the persisted status.
    fn observe_and_assess(
        &mut self,
        round: &Round<'_>,
        id: &str,
        role: Option<MemberRole>,
        heartbeat: Option<&Value>,
        before: Option<HealthStatus>,
    ) -> Assessment {
        let now = Acknowledgement {
            leadership_age: round.leadership_age,
            time: round.now,
        };
        let (is_first, last) = self.observe(id, heartbeat, now);

        let age = last.map(|last| now.leadership_age.saturating_sub(last.leadership_age));
        let status = match before {
            // The age of a heartbeat is unknown the first time it is seen, so keep the previous status.
            Some(before) if is_first => before,
            _ => clamped_status(role, before, status_by_age(age, round.settings)),
        };
        Assessment {
            status,
            acknowledged: last.map(|last| last.time),
            is_first,
        }
    }

    /// Returns whether this agent has led for long enough that a missing heartbeat means a failed server.
    fn update_ready(&mut self, round: &Round<'_>, tree: &Tree, transient: &Tree) -> bool {
        if self.is_ready {
            return true;
        }

        self.is_ready = round.leadership_age > agencysh_model::pause_after_election(round.settings.grace_period)
            || planned_servers(tree).all(|id| heartbeat(transient, id).is_some());
        if !self.is_ready && !self.waiting_logged {
            self.waiting_logged = true;
            log_info!("waiting for heartbeats after a leadership change");
        }
        self.is_ready
    }

    /// Removes expired servers from the cluster.
    pub(crate) fn remove_expired(&mut self, round: &mut Round<'_>) -> RoundResult {
        let grace_period = round.settings.expired_servers_grace_period;
        let leadership_age = round.leadership_age;
        let next_check = match self.last_expiry_check {
            None => FIRST_CHECK_SECONDS.min(grace_period / 12.0),
            Some(last) => last.as_secs_f64() + CHECK_INTERVAL_SECONDS.min(grace_period),
        };
        if leadership_age.as_secs_f64() < next_check || !self.is_ready {
            return Ok(());
        }

        self.last_expiry_check = Some(leadership_age);
        let tree = round.tree()?;
        let removals: Vec<_> = planned_servers(&tree)
            .filter(|id| self.is_silent(id, leadership_age, grace_period))
            .filter(|id| has_old_record(&tree, id, round.now, grace_period))
            .filter_map(|id| removal(&tree, id))
            .collect();
        round.apply_all(&removals)
    }

    /// Returns whether this leader has noticed no heartbeat of a server for `seconds`.
    fn is_silent(&self, id: &str, leadership_age: Duration, seconds: f64) -> bool {
        let last = self.heartbeats.get(id).and_then(|seen| seen.acknowledged);
        last.is_none_or(|last| leadership_age.saturating_sub(last.leadership_age).as_secs_f64() >= seconds)
    }

    /// Notes the heartbeat of a server. Returns whether this is the first call for the server, and when its heartbeat
    /// last arrived. Every write counts as a new one, because two heartbeats in the same second have equal values.
    fn observe(
        &mut self,
        id: &str,
        heartbeat: Option<&Value>,
        now: Acknowledgement,
    ) -> (bool, Option<Acknowledgement>) {
        let before = self.heartbeats.get(id);
        let acknowledged = match (heartbeat, before) {
            (None, _) => None,
            (
                Some(new),
                Some(LastHeartbeat {
                    heartbeat: Some(old),
                    acknowledged,
                }),
            ) if new.ptr_eq(old) => *acknowledged,
            (Some(_), _) => Some(now),
        };
        let is_first = before.is_none();
        self.heartbeats.insert(
            id.into(),
            LastHeartbeat {
                heartbeat: heartbeat.cloned(),
                acknowledged,
            },
        );
        (is_first, acknowledged)
    }

    /// Removes the records of servers that are no longer in the Plan. Adds the deletions for the transient tree to
    /// `records`, and returns those for the persisted tree.
    fn remove_stale_records(&mut self, tree: &Tree, transient: &Tree, records: &mut Transaction) -> Vec<Transaction> {
        let is_planned = |id: &str| planned_role(tree, id).is_some();
        self.heartbeats.retain(|id, _| is_planned(id));
        for (id, _) in transient.children(paths::HEALTH).filter(|(id, _)| !is_planned(id)) {
            *records = std::mem::take(records).delete(paths::health(id));
        }

        let stale = tree
            .children(paths::HEALTH)
            .map(|(id, _)| id)
            .filter(|id| !is_planned(id));
        stale.map(stale_record_removal).collect()
    }
}

/// Removes a persisted health record, unless its server is in the Plan again.
fn stale_record_removal(id: &str) -> Transaction {
    let mut transaction = Transaction::new().delete(paths::health(id));
    for role in ROLES {
        transaction = transaction.when_missing(role.plan_path(id));
    }
    transaction
}

/// Builds the transactions that store a changed health record and apply `effect`. Returns `None` if the server is not
/// in the Plan, or if the effect needs a job id and none is left.
fn health_change(
    round: &Round<'_>,
    ids: &mut IdPool,
    tree: &Tree,
    id: &str,
    record: &Json,
    effect: StatusEffect,
) -> Option<Vec<Transaction>> {
    let plan = planned_role(tree, id)?.plan_path(id);
    let mut transaction = Transaction::new().set(paths::health(id), record).when_exists(&*plan);
    match effect {
        StatusEffect::None => {}
        StatusEffect::CreateFailedServerJob => {
            let job = ids.next_id()?;
            log_info!("the server has failed, created a job server={id:?} job={job:?}");
            round.agency.count_failed_server();
            transaction = transaction
                .create_job(JobState::ToDo, job, round.now, failed_server_job(round, id))
                .set(paths::failed_server(id), json!([]))
                .when_missing(paths::failed_server(id))
                .when_equal(paths::health_status(id), HealthStatus::Bad);
        }
        StatusEffect::DeleteFailedServerEntry => {
            transaction = transaction.delete(paths::failed_server(id));
        }
        StatusEffect::EndCoordinatorInstance => {
            // ArangoDB does this in a transaction of its own, before the coordinator is FAILED.
            let mut ending = Transaction::new().increment(paths::CURRENT_VERSION).when_exists(plan);
            if let Some(reboot_id) = tree.number(&paths::reboot_id(id)) {
                ending = ending.increment(paths::reboot_id(id));
                // If the first transaction fails, the next round has to repeat both.
                transaction = transaction.when_equal(paths::reboot_id(id), reboot_id.saturating_add(1));
            }
            if tree.string(paths::FOXXMASTER) == Some(id) {
                ending = ending.set(paths::FOXXMASTER, "").when_equal(paths::FOXXMASTER, id);
            }
            return Some(vec![ending, transaction]);
        }
    }

    Some(vec![transaction])
}

fn failed_server_job(round: &Round<'_>, server: &str) -> Json {
    let mut job = json!({
        "type": JobKind::FailedServer,
        "server": server,
        "failedLeaderAddsFollower": round.settings.failed_leader_adds_follower,
    });
    let not_before = round.timestamp_after(round.settings.delay_failed_follower);
    if !not_before.is_empty() {
        job["notBefore"] = json!(not_before);
    }
    job
}

/// Returns the heartbeat of a server; `None` without a valid one.
fn heartbeat<'a>(transient: &'a Tree, id: &str) -> Option<&'a Value> {
    let heartbeat = transient.get(&paths::heartbeat(id))?;
    match heartbeat.get("time") {
        Some(Value::String(_)) => Some(heartbeat),
        _ => None,
    }
}

/// Returns whether the persisted health record is older than the grace period. A server without one is new.
fn has_old_record(tree: &Tree, id: &str, now: SystemTime, grace_period: f64) -> bool {
    let written = tree.string(&format!("{}/Timestamp", paths::health(id)));
    let age = written.and_then(|written| timestamp_age(written, now));
    age.is_some_and(|age| age.as_secs_f64() >= grace_period)
}

/// Removes a server, unless it holds shards.
fn removal(tree: &Tree, id: &str) -> Option<Transaction> {
    let role = planned_role(tree, id)?;
    if role == MemberRole::DbServer && has_shards(tree, id) {
        return None;
    }

    log_info!("removing a server without a heartbeat for a long time server={id:?}");
    let timestamp = format!("{}/Timestamp", paths::health(id));
    let transaction = Transaction::new()
        .delete_server(id)
        .when_unchanged(timestamp.as_str(), tree.get(&timestamp));

    let databases = tree.children(paths::CURRENT_DATABASES);
    let reports = databases.map(|(database, _)| paths::database_report(database, id));
    let reports = reports.filter(|path| tree.has(path));
    Some(reports.fold(transaction, Transaction::delete))
}

/// Returns whether the Plan has a shard with replication version 1 on a server.
fn has_shards(tree: &Tree, id: &str) -> bool {
    tree.shards()
        .any(|shard| shard.planned().contains(&id) && !shard.collection.has_logs())
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::supervision::tests::SimulatedCluster;

    fn at(seconds: u64) -> Acknowledgement {
        let leadership_age = Duration::from_secs(seconds);
        Acknowledgement {
            leadership_age,
            time: SystemTime::UNIX_EPOCH + leadership_age,
        }
    }

    /// Spec: cluster-model.md §3.1
    #[test]
    fn a_rewritten_heartbeat_is_new_even_with_the_same_timestamp() {
        let beat = || Value::from(json!({"status": "SERVING", "time": "2025-01-02T03:04:05Z"}));
        let mut monitor = HealthMonitor::default();
        let mut observe = |beat: Option<&Value>, seconds| {
            let (is_first, acknowledged) = monitor.observe("PRMR-a", beat, at(seconds));
            (is_first, acknowledged.map(|at| at.leadership_age.as_secs()))
        };
        assert_eq!(observe(None, 1), (true, None));

        let first = beat();
        assert_eq!(observe(Some(&first), 2), (false, Some(2)));
        assert_eq!(observe(Some(&first.clone()), 3), (false, Some(2)));
        assert_eq!(observe(Some(&beat()), 4), (false, Some(4)));
        assert_eq!(observe(None, 5), (false, None));
    }

    #[test]
    fn a_heartbeat_without_a_time_is_ignored() {
        for invalid in [json!("x"), json!({}), json!({"time": 5}), json!([])] {
            let transient = Tree::from(json!({"arango": {"Sync": {"ServerStates": {"PRMR-a": invalid}}}}));
            assert_eq!(heartbeat(&transient, "PRMR-a"), None);
        }
    }

    /// Spec: cluster-model.md §3.6
    #[test]
    fn a_server_is_forgotten_after_an_hour_unless_it_holds_shards() {
        let mut cluster = SimulatedCluster::with_servers(3, 2);
        cluster
            .agency
            .set("/arango/Current/Databases/_system/PRMR-a", json!({"id": "1"}));
        cluster.agency.set(
            "/arango/Plan/Collections/_system/7",
            json!({"id": "7", "replicationFactor": 1, "shards": {"s8": ["PRMR-b"]}}),
        );
        cluster.run(310.0);
        for id in ["PRMR-a", "PRMR-b", "CRDN-a"] {
            cluster.suspend(id);
        }

        cluster.step(100.0, 3000.0);
        assert!(cluster.agency.tree().has("/arango/Plan/DBServers/PRMR-a"));
        cluster.step(100.0, 5000.0);
        let tree = cluster.agency.tree();

        for (id, role) in [("PRMR-a", "DBServers"), ("CRDN-a", "Coordinators")] {
            for path in [
                format!("Supervision/Health/{id}"),
                format!("Plan/{role}/{id}"),
                format!("Current/{role}/{id}"),
                format!("Target/MapUniqueToShortID/{id}"),
                format!("Current/ServersKnown/{id}"),
                format!("Current/ServersRegistered/{id}"),
                format!("Current/Databases/_system/{id}"),
            ] {
                assert!(!tree.has(&format!("/arango/{path}")), "{path}");
            }
        }

        for id in ["PRMR-b", "PRMR-c"] {
            assert!(tree.has(&format!("/arango/Plan/DBServers/{id}")), "{id}");
        }
        assert!(tree.has("/arango/Plan/Coordinators/CRDN-b"));
    }
}
