//! Health status and health records of servers, and the effects of a changed status.
//!
//! Each record exists twice. The copy in the transient tree follows every change, including the times (`is_stored`).
//! The copy in the persisted tree costs a replicated write, so it is only updated for other changes (`is_persisted`).

use std::time::{Duration, SystemTime};

use agencysh_model::timestamp::{EPOCH, timestamp};
use agencysh_model::tree::child_str;
use agencysh_model::{HealthStatus, SupervisionConfig, Tree, paths};
use agencysh_store::Value;
use serde_json::{Value as Json, json};

use crate::member::MemberRole;

/// Pairs each copied attribute of a health record with its source in `Current/ServersRegistered/<id>`.
const COPIED_ATTRIBUTES: [(&str, &str); 5] = [
    ("Endpoint", "endpoint"),
    ("AdvertisedEndpoint", "advertisedEndpoint"),
    ("Host", "host"),
    ("Version", "versionString"),
    ("Engine", "engine"),
];

/// Returns the content of `Supervision/Health/<id>`. `acknowledged` is the time at which the heartbeat was noticed. For
/// a server that is not registered, the details of the persisted record are kept.
pub(super) fn health_record(
    tree: &Tree,
    id: &str,
    short_name: &str,
    heartbeat: Option<&Value>,
    acknowledged: Option<SystemTime>,
    status: HealthStatus,
    now: SystemTime,
) -> Json {
    let reported = |key: &str| heartbeat?.get(key)?.as_str();
    let mut record = json!({
        "ShortName": short_name,
        "SyncStatus": reported("status").unwrap_or("UNKNOWN"),
        "Status": status,
        "Timestamp": timestamp(now),
        "SyncTime": reported("time").unwrap_or(EPOCH),
        "LastAckedTime": timestamp(acknowledged.unwrap_or(SystemTime::UNIX_EPOCH)),
    });

    let registration = tree.get(&paths::registered_server(id));
    for (recorded, registered) in COPIED_ATTRIBUTES {
        let value = match registration {
            Some(registration) => child_str(registration, registered),
            None => tree.string(&format!("{}/{recorded}", paths::health(id))),
        };
        let value = value.unwrap_or_default();
        // `AdvertisedEndpoint` is the only attribute that is omitted if it is empty.
        if recorded != "AdvertisedEndpoint" || !value.is_empty() {
            record[recorded] = json!(value);
        }
    }

    record
}

/// Returns whether a record, whose attributes are all strings, equals a stored one.
pub(super) fn is_stored(record: &Json, stored: Option<&Value>) -> bool {
    let (Json::Object(record), Some(Value::Object(stored))) = (record, stored) else {
        return false;
    };
    let is_same = |(key, value): (&String, &Json)| stored.get(key).and_then(Value::as_str) == value.as_str();
    record.len() == stored.len() && record.iter().all(is_same)
}

/// Returns whether a record equals the persisted one, ignoring its times and short name.
pub(super) fn is_persisted(record: &Json, persisted: Option<&Value>) -> bool {
    let persisted = |key: &str| persisted?.get(key)?.as_str();
    let mut keys = COPIED_ATTRIBUTES
        .iter()
        .map(|(key, _)| *key)
        .chain(["Status", "SyncStatus"]);
    keys.all(|key| record[key].as_str().unwrap_or_default() == persisted(key).unwrap_or_default())
}

/// Returns the status for the time since the last heartbeat. `age` is `None` if there was no heartbeat.
pub(super) fn status_by_age(age: Option<Duration>, settings: &SupervisionConfig) -> HealthStatus {
    match age.map(|age| age.as_secs_f64()) {
        Some(age) if age <= settings.ok_threshold => HealthStatus::Good,
        Some(age) if age <= settings.grace_period => HealthStatus::Bad,
        _ => HealthStatus::Failed,
    }
}

/// Returns the status to be persisted: a DB-server never changes from `GOOD` to `FAILED` directly. Its failover
/// starts only on the change from `BAD` to `FAILED`.
pub(super) fn clamped_status(
    role: Option<MemberRole>,
    before: Option<HealthStatus>,
    after: HealthStatus,
) -> HealthStatus {
    match (role, before, after) {
        (Some(MemberRole::DbServer), Some(HealthStatus::Good), HealthStatus::Failed) => HealthStatus::Bad,
        _ => after,
    }
}

/// Further effects of a changed status.
#[derive(Clone, Debug, PartialEq)]
pub(super) enum StatusEffect {
    None,
    /// A DB-server has failed: list it as such, and start the failover of its shards.
    CreateFailedServerJob,
    /// A DB-server that is listed as failed has recovered.
    DeleteFailedServerEntry,
    /// A coordinator has failed: increment its reboot id, which orphans its work, and end its role as Foxxmaster.
    EndCoordinatorInstance,
}

/// Returns the effect of a changed status.
pub(super) fn status_effect(
    tree: &Tree,
    id: &str,
    role: Option<MemberRole>,
    before: Option<HealthStatus>,
    after: HealthStatus,
) -> StatusEffect {
    let is_listed = tree.has(&paths::failed_server(id));
    if before == Some(after) {
        return StatusEffect::None;
    }

    match (role, before, after) {
        (Some(MemberRole::DbServer), Some(HealthStatus::Bad), HealthStatus::Failed)
            if !is_listed && !tree.server(id).is_in_maintenance() =>
        {
            StatusEffect::CreateFailedServerJob
        }
        (Some(MemberRole::DbServer), _, HealthStatus::Good) if is_listed => StatusEffect::DeleteFailedServerEntry,
        (Some(MemberRole::Coordinator), Some(_), HealthStatus::Failed) => StatusEffect::EndCoordinatorInstance,
        _ => StatusEffect::None,
    }
}

#[cfg(test)]
mod tests {
    use HealthStatus::{Bad, Failed, Good};

    use super::*;
    use crate::environment;

    fn tree(registered: Json, persisted: Json) -> Tree {
        Tree::from(json!({"arango": {
            "Current": {"ServersRegistered": registered},
            "Supervision": {"Health": {"PRMR-a": persisted}},
        }}))
    }

    /// Spec: cluster-model.md §3.1
    #[test]
    fn a_health_record_combines_heartbeat_and_registration() {
        let tree = tree(
            json!({"PRMR-a": {"endpoint": "tcp://h:1", "advertisedEndpoint": "", "host": "node5",
                "version": 31206, "versionString": "3.12.6", "engine": "rocksdb"}}),
            json!({}),
        );
        let beat = json!({"status": "SERVING", "time": "2025-01-02T03:04:05Z"}).into();
        let at = |seconds| SystemTime::UNIX_EPOCH + Duration::from_secs(seconds);

        let record = health_record(
            &tree,
            "PRMR-a",
            "DBServer0001",
            Some(&beat),
            Some(at(1)),
            HealthStatus::Good,
            at(1_735_787_046),
        );

        assert_eq!(
            record,
            json!({"ShortName": "DBServer0001", "Endpoint": "tcp://h:1", "Host": "node5",
                "SyncStatus": "SERVING", "Status": "GOOD", "Version": "3.12.6",
                "Engine": "rocksdb", "Timestamp": "2025-01-02T03:04:06Z",
                "SyncTime": "2025-01-02T03:04:05Z", "LastAckedTime": "1970-01-01T00:00:01Z"})
        );
    }

    /// Spec: cluster-model.md §3.1
    #[test]
    fn the_persisted_copy_is_rewritten_for_seven_attributes_only() {
        let good = json!({"ShortName": "x", "Endpoint": "e", "Host": "h", "SyncStatus": "UNKNOWN",
            "Status": "FAILED", "Version": "v", "Engine": "r"});
        let matches = |persisted: Json| {
            // If the server is not registered, the details of the persisted record are kept.
            let tree = tree(json!({}), good.clone());
            let now = environment::system_now();
            let record = health_record(&tree, "PRMR-a", "y", None, None, HealthStatus::Failed, now);
            assert_eq!(
                (&record["SyncTime"], &record["LastAckedTime"]),
                (&json!(EPOCH), &json!(EPOCH))
            );
            is_persisted(&record, Some(&persisted.into()))
        };
        assert!(matches(good.clone()));

        for key in [
            "Status",
            "SyncStatus",
            "AdvertisedEndpoint",
            "Version",
            "Engine",
            "Host",
        ] {
            let mut changed = good.clone();
            changed[key] = json!("other");
            assert!(!matches(changed), "{key}");
        }

        for invalid in [json!({}), json!("GOOD"), json!(null)] {
            assert!(!matches(invalid));
        }
    }

    /// Spec: cluster-model.md §3.2
    #[test]
    fn the_raw_status_depends_on_the_age() {
        let settings = SupervisionConfig::default();
        for (age, status) in [
            (0.0, Good),
            (5.0, Good),
            (5.1, Bad),
            (10.0, Bad),
            (10.1, Failed),
            (1e9, Failed),
        ] {
            let age = Some(Duration::from_secs_f64(age));
            assert_eq!(status_by_age(age, &settings), status, "{age:?}");
        }

        assert_eq!(status_by_age(None, &settings), Failed);
        let scaled = SupervisionConfig {
            ok_threshold: 0.2,
            grace_period: 0.4,
            ..SupervisionConfig::default()
        };
        assert_eq!(status_by_age(Some(Duration::from_millis(300)), &scaled), Bad);
    }

    /// Spec: S24
    #[test]
    fn a_good_db_server_becomes_bad_first() {
        let db = Some(MemberRole::DbServer);
        let crdn = Some(MemberRole::Coordinator);
        for (role, before, raw, expected) in [
            (db, Some(Good), Failed, Bad),
            (db, Some(Good), Bad, Bad),
            (db, Some(Bad), Failed, Failed),
            (db, None, Failed, Failed),
            (db, Some(Failed), Bad, Bad),
            (db, Some(Failed), Good, Good),
            (crdn, Some(Good), Failed, Failed),
            (None, Some(Good), Failed, Failed),
        ] {
            assert_eq!(
                clamped_status(role, before, raw),
                expected,
                "{role:?} {before:?} {raw:?}"
            );
        }
    }

    /// Spec: cluster-model.md §3.3
    #[test]
    fn the_effect_of_a_status_change_depends_on_the_role_and_the_previous_status() {
        let db = Some(MemberRole::DbServer);
        let crdn = Some(MemberRole::Coordinator);
        let tree = |listed: bool, in_maintenance: bool| {
            let mut tree = json!({"arango": {"Target": {"FailedServers": {}},
                "Current": {"MaintenanceDBServers": {}}}});
            if listed {
                tree["arango"]["Target"]["FailedServers"]["X"] = json!([]);
            }
            if in_maintenance {
                tree["arango"]["Current"]["MaintenanceDBServers"]["X"] = json!({});
            }
            Tree::from(tree)
        };

        for (role, before, now, listed, in_maintenance, expected) in [
            (db, Some(Bad), Failed, false, false, StatusEffect::CreateFailedServerJob),
            (db, Some(Bad), Failed, true, false, StatusEffect::None),
            (db, Some(Bad), Failed, false, true, StatusEffect::None),
            (db, None, Failed, false, false, StatusEffect::None),
            (db, Some(Good), Bad, false, false, StatusEffect::None),
            (db, Some(Failed), Failed, false, false, StatusEffect::None),
            (db, Some(Failed), Bad, true, false, StatusEffect::None),
            (
                db,
                Some(Failed),
                Good,
                true,
                false,
                StatusEffect::DeleteFailedServerEntry,
            ),
            (db, Some(Bad), Good, true, false, StatusEffect::DeleteFailedServerEntry),
            (db, Some(Bad), Good, false, false, StatusEffect::None),
            (
                crdn,
                Some(Good),
                Failed,
                false,
                false,
                StatusEffect::EndCoordinatorInstance,
            ),
            (
                crdn,
                Some(Bad),
                Failed,
                false,
                false,
                StatusEffect::EndCoordinatorInstance,
            ),
            (crdn, Some(Failed), Failed, false, false, StatusEffect::None),
            (crdn, None, Failed, false, false, StatusEffect::None),
            (None, Some(Bad), Failed, false, false, StatusEffect::None),
        ] {
            let effect = status_effect(&tree(listed, in_maintenance), "X", role, before, now);
            assert_eq!(
                effect, expected,
                "{role:?} {before:?} {now:?} {listed} {in_maintenance}"
            );
        }
    }
}
