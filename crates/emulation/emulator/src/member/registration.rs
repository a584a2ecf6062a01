//! The server id of a member, persisted in its data directory, and the transactions that register it in the agency and
//! remove it, each with its preconditions.
//!
//! `join` runs the transactions in the order of their step numbers.

use std::fs;
use std::io::{self, ErrorKind};
use std::path::Path;
use std::time::SystemTime;

use agencysh_model::paths::{self, CURRENT_VERSION, PLAN_VERSION, reboot_id};
use agencysh_model::timestamp::timestamp;
use agencysh_model::{ServerId, Transaction, Tree};
use agencysh_os::atomic_file;
use agencysh_os::directory_lock::{DirectoryLock, LOCK_FILE};
use agencysh_os::proc_stat::physical_memory;
use agencysh_store::Value;
use serde::Serialize;
use serde_json::{Value as Json, json};

use super::{MemberConfig, MemberError, MemberRole, Result};
use crate::agent::Storage;
use crate::agent::raft::disk;
use crate::environment;
use crate::web::server_info::version_number;

/// Entry of a member in `Current/ServersRegistered`.
#[derive(Clone, Debug, PartialEq, Eq, Serialize)]
#[serde(rename_all = "camelCase")]
pub(super) struct Registration {
    endpoint: String,
    advertised_endpoint: String,
    #[serde(flatten)]
    host: HostInfo,
    version: u64,
    version_string: String,
    engine: &'static str,
    timestamp: String,
}

impl Registration {
    pub(super) fn new(config: &MemberConfig, host: HostInfo, now: SystemTime) -> Self {
        Self {
            endpoint: config.endpoint.clone(),
            advertised_endpoint: config.advertised_endpoint.clone(),
            host,
            version: version_number(&config.version),
            version_string: config.version.clone(),
            engine: "rocksdb",
            timestamp: timestamp(now),
        }
    }

    /// Returns whether the tree contains exactly this entry.
    pub(super) fn is_registered_in(&self, tree: &Tree, id: &str) -> bool {
        let entry = tree.get(&paths::registered_server(id)).map(Json::from);
        entry.is_some() && entry == serde_json::to_value(self).ok()
    }
}

/// Properties of this machine, as part of the registration.
#[derive(Clone, Debug, PartialEq, Eq, Serialize)]
#[serde(rename_all = "camelCase")]
pub(super) struct HostInfo {
    pub(super) host: String,
    /// Bytes; 0 if unknown.
    pub(super) physical_memory: u64,
    /// Available processors.
    pub(super) number_of_cores: usize,
}

impl HostInfo {
    pub(super) fn read() -> Self {
        // The same seed must give the same tree on every machine.
        if environment::is_simulated() {
            return Self {
                host: "simulated".to_owned(),
                physical_memory: 8 << 30,
                number_of_cores: 4,
            };
        }

        // The host is only informational, and stays empty on systems without `/proc`.
        let name = fs::read_to_string("/proc/sys/kernel/hostname").unwrap_or_default();
        Self {
            host: name.trim().to_owned(),
            physical_memory: physical_memory().unwrap_or(0),
            number_of_cores: std::thread::available_parallelism().map_or(1, usize::from),
        }
    }
}

fn current_path(role: MemberRole, id: &str) -> String {
    paths::current_server(role.agency_list_key(), id)
}

pub(super) fn latest_short_id_path(role: MemberRole) -> String {
    paths::latest_short_id(role.short_name())
}

/// Step 1a: adds a new member to the Plan.
pub(super) fn add_to_plan(role: MemberRole, id: &str) -> Transaction {
    let path = role.plan_path(id);
    Transaction::new()
        .set(&*path, "none")
        .increment(PLAN_VERSION)
        .when_missing(&*path)
}

/// Step 1b: adds a member to Current.
pub(super) fn add_to_current(role: MemberRole, id: &str) -> Transaction {
    let path = current_path(role, id);
    Transaction::new()
        .set(&*path, "none")
        .increment(CURRENT_VERSION)
        .when_missing(&*path)
}

/// Step 1c: assigns the next short id of the role. Returns `None` for a DB-server that already has a short id.
pub(super) fn assign_short_id(tree: &Tree, role: MemberRole, id: &str) -> Option<Transaction> {
    if role == MemberRole::DbServer && has_short_id(tree, id) {
        return None;
    }

    let latest = latest_short_id_path(role);
    let number = tree.number(&latest).unwrap_or(0).saturating_add(1);
    let short = json!({
        "TransactionID": number,
        "ShortName": format!("{}{number:04}", role.short_name()),
    });
    let write = Transaction::new().set(&*latest, number).set(paths::short_id(id), short);
    Some(match tree.get(&latest) {
        None => write.when_missing(latest),
        // An `old` precondition cannot match null or an object, so only the existence is checked.
        Some(Value::Null | Value::Object(_)) => write.when_exists(latest),
        Some(value) => write.when_equal(latest, Json::from(value)),
    })
}

fn has_short_id(tree: &Tree, id: &str) -> bool {
    let path = paths::short_id(id);
    tree.number(&format!("{path}/TransactionID")).is_some() && tree.string(&format!("{path}/ShortName")).is_some()
}

/// Step 2: writes the registration and increments the reboot id. A new member must not have a reboot id yet.
pub(super) fn register(id: &str, registration: &Registration, is_new: bool) -> Transaction {
    let reboot_id = reboot_id(id);
    let write = Transaction::new()
        .set(paths::registered_server(id), registration)
        .increment(&*reboot_id)
        .increment(CURRENT_VERSION);
    if is_new { write.when_missing(reboot_id) } else { write }
}

/// Removes a member from Current, in a way that lets it come back.
pub(super) fn remove_from_current(role: MemberRole, id: &str) -> Transaction {
    Transaction::new()
        .delete(current_path(role, id))
        .delete(paths::registered_server(id))
        .increment(CURRENT_VERSION)
}

/// Removes a member permanently.
pub(super) fn remove_permanently(role: MemberRole, id: &str) -> Transaction {
    remove_from_current(role, id)
        .delete(paths::known_server(id))
        .delete(role.plan_path(id))
        .increment(PLAN_VERSION)
}

/// File in the data directory with the server id.
const ID_FILE: &str = "UUID";

/// A server id and the lock of its data directory.
#[derive(Debug)]
pub(super) struct MemberIdentity {
    pub(super) id: ServerId,
    /// Set when the id was created by this start.
    pub(super) is_new: bool,
    _lock: Option<DirectoryLock>,
}

impl MemberIdentity {
    /// Reads the id from the data directory, or creates and persists one. Without persistence the id is always new.
    pub(super) fn load(storage: &Storage, role: MemberRole) -> Result<Self> {
        match storage {
            Storage::Memory => Ok(Self {
                id: new_id(role),
                is_new: true,
                _lock: None,
            }),
            Storage::Emulated(disk) => {
                let is_new = disk.member_id.get().is_none();
                Ok(Self {
                    id: disk.member_id.get_or_init(|| new_id(role)).clone(),
                    is_new,
                    _lock: None,
                })
            }
            Storage::Disk(directory) => Self::load_from(directory, role),
        }
    }

    /// Locks a data directory and reads or creates the id in it. Fails if the directory belongs to another role.
    fn load_from(directory: &Path, role: MemberRole) -> Result<Self> {
        fs::create_dir_all(directory).map_err(failed("create", directory))?;
        let lock = DirectoryLock::acquire(directory, LOCK_FILE)?;
        if directory.join(disk::IDENTITY_FILE).exists() {
            return Err(MemberError::RoleMismatch {
                directory: directory.to_owned(),
                id: "an agent".to_owned(),
                role,
            });
        }

        let path = directory.join(ID_FILE);
        let stored_id = read_id(&path)?;
        let is_new = stored_id.is_none();
        let id = stored_id.unwrap_or_else(|| new_id(role));
        if is_new {
            atomic_file::write(&path, format!("{id}\n").as_bytes(), 0o600).map_err(failed("write", &path))?;
        }
        if MemberRole::from_server_id(&id) != Some(role) {
            return Err(MemberError::RoleMismatch {
                directory: directory.to_owned(),
                id: id.as_ref().to_owned(),
                role,
            });
        }

        Ok(Self {
            id,
            is_new,
            _lock: Some(lock),
        })
    }
}

fn new_id(role: MemberRole) -> ServerId {
    format!("{}-{}", role.id_prefix(), environment::uuid()).into()
}

/// Converts an error of the operating system, for `map_err`.
fn failed(action: &'static str, path: &Path) -> impl FnOnce(io::Error) -> MemberError {
    let path = path.to_owned();
    move |source| MemberError::Directory { action, path, source }
}

/// Reads the id file; `None` if it does not exist.
fn read_id(path: &Path) -> Result<Option<ServerId>> {
    let text = match fs::read_to_string(path) {
        Ok(text) => text,
        Err(error) if error.kind() == ErrorKind::NotFound => return Ok(None),
        // The file is not UTF-8, which is reported as an invalid id.
        Err(error) if error.kind() == ErrorKind::InvalidData => String::new(),
        Err(error) => return Err(failed("read", path)(error)),
    };

    let id = text.trim();
    if id.is_empty() || !id.chars().all(|c| c.is_ascii_alphanumeric() || c == '-' || c == '_') {
        return Err(MemberError::InvalidId { path: path.to_owned() });
    }
    Ok(Some(id.into()))
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::initial_tree::{initial_tree, write_initial_tree};
    use crate::member::tests::{Agency, config};

    const DB: MemberRole = MemberRole::DbServer;
    const CO: MemberRole = MemberRole::Coordinator;

    fn bootstrapped() -> Agency {
        let mut agency = Agency::default();
        assert!(agency.run(&write_initial_tree(&initial_tree())));
        agency
    }

    fn registration(seconds: u64) -> Registration {
        let host = HostInfo {
            host: "node5".to_owned(),
            physical_memory: 8 << 30,
            number_of_cores: 4,
        };
        let now = SystemTime::UNIX_EPOCH + std::time::Duration::from_secs(seconds);
        let mut config = config(DB);
        config.version = "3.12.6".to_owned();
        Registration::new(&config, host, now)
    }

    /// Spec: cluster-model.md §1.1
    #[test]
    fn the_first_member_writes_the_initial_contents() {
        let mut agency = bootstrapped();
        agency.set("/arango/Plan/Version", json!(7));
        assert!(!agency.run(&write_initial_tree(&initial_tree())));
        assert_eq!(agency.json("/arango/Plan/Version"), json!(7));
    }

    /// Spec: cluster-model.md §2.2
    #[test]
    fn only_the_first_registration_writes_to_the_plan() {
        for (role, list) in [(DB, "DBServers"), (CO, "Coordinators")] {
            let mut agency = bootstrapped();
            assert!(agency.run(&add_to_plan(role, "X")));
            assert_eq!(agency.json(&format!("/arango/Plan/{list}/X")), json!("none"));
            assert_eq!(agency.json("/arango/Plan/Version"), json!(2));
            assert!(!agency.run(&add_to_plan(role, "X")));

            assert!(agency.run(&add_to_current(role, "X")));
            assert!(!agency.run(&add_to_current(role, "X")));
            assert_eq!(agency.json(&format!("/arango/Current/{list}/X")), json!("none"));
            assert_eq!(agency.json("/arango/Plan/Version"), json!(2));
            assert_eq!(agency.json("/arango/Current/Version"), json!(2));
        }
    }

    /// Spec: cluster-model.md §2.2
    #[test]
    fn dbservers_keep_their_number_and_coordinators_take_a_new_one() {
        let mut agency = bootstrapped();
        let mut number = |role, id: &str| {
            let step = assign_short_id(&agency.tree(), role, id);
            assert!(step.as_ref().is_none_or(|step| agency.run(step)));
            let short = agency.json(&format!("/arango/Target/MapUniqueToShortID/{id}"));
            (
                short["ShortName"].as_str().unwrap().to_owned(),
                short["TransactionID"].clone(),
            )
        };

        assert_eq!(number(DB, "PRMR-a"), ("DBServer0001".to_owned(), json!(1)));
        assert_eq!(number(DB, "PRMR-b"), ("DBServer0002".to_owned(), json!(2)));
        assert_eq!(number(DB, "PRMR-a"), ("DBServer0001".to_owned(), json!(1)));
        assert_eq!(number(CO, "CRDN-a"), ("Coordinator0001".to_owned(), json!(1)));
        assert_eq!(number(CO, "CRDN-a"), ("Coordinator0002".to_owned(), json!(2)));
        assert_eq!(agency.json("/arango/Target/LatestDBServerId"), json!(2));
        assert_eq!(agency.json("/arango/Target/LatestCoordinatorId"), json!(2));
    }

    /// Spec: cluster-model.md §2.2
    #[test]
    fn numbers_are_unique_and_counting_restarts_after_an_invalid_value() {
        let mut agency = bootstrapped();
        let winner = assign_short_id(&agency.tree(), DB, "a").unwrap();
        let loser = assign_short_id(&agency.tree(), DB, "b").unwrap();
        assert!(agency.run(&winner) && !agency.run(&loser));
        assert!(agency.run(&assign_short_id(&agency.tree(), DB, "b").unwrap()));

        for invalid in [
            json!("x"),
            json!(null),
            json!({}),
            json!({ "a": 1 }),
            json!([]),
            json!(-1),
        ] {
            agency.set("/arango/Target/LatestDBServerId", invalid.clone());
            agency.set("/arango/Target/MapUniqueToShortID/c", invalid.clone());
            let step = assign_short_id(&agency.tree(), DB, "c").unwrap();
            assert!(agency.run(&step), "{invalid}");
            assert_eq!(agency.json("/arango/Target/LatestDBServerId"), json!(1), "{invalid}");
        }
    }

    /// Spec: cluster-model.md §2.2
    #[test]
    fn a_new_member_must_be_the_first_of_its_id() {
        let mut agency = bootstrapped();
        assert!(agency.run(&register("PRMR-x", &registration(0), true)));
        assert!(!agency.run(&register("PRMR-x", &registration(9), true)));
        assert!(!registration(9).is_registered_in(&agency.tree(), "PRMR-x"));
        assert!(registration(0).is_registered_in(&agency.tree(), "PRMR-x"));
        assert_eq!(
            agency.json("/arango/Current/ServersKnown/PRMR-x"),
            json!({ "rebootId": 1 })
        );
    }

    /// Spec: S3
    #[test]
    fn a_restart_increments_the_reboot_id_and_updates_the_timestamp() {
        let mut agency = bootstrapped();
        assert!(agency.run(&register("PRMR-x", &registration(0), true)));
        assert!(agency.run(&register("PRMR-x", &registration(1_735_787_045), false)));
        assert_eq!(agency.json("/arango/Current/ServersKnown/PRMR-x/rebootId"), json!(2));
        assert_eq!(agency.json("/arango/Current/Version"), json!(3));

        let expected = json!({
            "endpoint": "tcp://127.0.0.1:1", "advertisedEndpoint": "", "host": "node5",
            "physicalMemory": 8_589_934_592_u64, "numberOfCores": 4, "version": 31206,
            "versionString": "3.12.6", "engine": "rocksdb", "timestamp": "2025-01-02T03:04:05Z",
        });
        assert_eq!(agency.json("/arango/Current/ServersRegistered/PRMR-x"), expected);
    }

    /// Spec: cluster-model.md §2.2
    #[test]
    fn a_stopped_member_stays_planned_and_a_removed_one_does_not() {
        let mut agency = bootstrapped();
        let before = agency.json("/arango/Current");
        for step in [
            add_to_plan(DB, "x"),
            add_to_current(DB, "x"),
            register("x", &registration(0), true),
        ] {
            assert!(agency.run(&step));
        }

        assert!(agency.run(&remove_from_current(DB, "x")));
        assert_eq!(agency.json("/arango/Current/DBServers"), json!({}));
        assert_eq!(
            agency.json("/arango/Current/ServersRegistered"),
            before["ServersRegistered"]
        );
        assert_eq!(agency.json("/arango/Plan/DBServers"), json!({ "x": "none" }));
        assert_eq!(agency.json("/arango/Current/ServersKnown/x/rebootId"), json!(1));
        assert_eq!(agency.json("/arango/Current/Version"), json!(4));

        assert!(agency.run(&remove_permanently(DB, "x")));
        assert_eq!(agency.json("/arango/Plan/DBServers"), json!({}));
        assert_eq!(agency.json("/arango/Current/ServersKnown"), json!({}));
        assert_eq!(agency.json("/arango/Plan/Version"), json!(3));
        assert_eq!(agency.json("/arango/Current/Version"), json!(5));
    }

    #[test]
    fn versions_become_numbers() {
        for (text, number) in [
            ("3.12.7", 31207),
            ("3.12.7-1", 31207),
            ("4.0", 40000),
            ("devel", 0),
            ("", 0),
        ] {
            assert_eq!(version_number(text), number, "{text}");
        }
    }

    #[test]
    fn the_memory_is_read_in_bytes() {
        let host = HostInfo::read();
        assert!(host.number_of_cores > 0 && host.physical_memory > 1 << 24);
    }
}

#[cfg(test)]
mod identity_tests {
    use agencysh_os::directory_lock::LockError;

    use super::*;

    /// Spec: cluster-model.md §2.1
    #[test]
    fn an_id_is_made_once_and_kept_in_the_data_directory() {
        let directory = tempfile::tempdir().unwrap();
        let data = directory.path().join("a/b");
        let first = MemberIdentity::load(&Storage::Disk(data.clone()), MemberRole::DbServer).unwrap();
        let uuid = first.id.strip_prefix("PRMR-").unwrap();
        assert_eq!(uuid::Uuid::parse_str(uuid).unwrap().to_string(), uuid);
        assert!(first.is_new);

        let id = first.id.clone();
        drop(first);
        let again = MemberIdentity::load(&Storage::Disk(data.clone()), MemberRole::DbServer).unwrap();
        assert_eq!((again.id, again.is_new), (id, false));
    }

    /// Spec: cluster-model.md §2.1
    #[test]
    fn the_prefix_of_an_id_determines_the_role() {
        let directory = tempfile::tempdir().unwrap();
        fs::write(directory.path().join(ID_FILE), "CRDN-ab12cd34\n").unwrap();
        let identity = MemberIdentity::load(&Storage::Disk(directory.path().into()), MemberRole::Coordinator).unwrap();
        assert_eq!((&*identity.id, identity.is_new), ("CRDN-ab12cd34", false));

        drop(identity);
        let error = MemberIdentity::load(&Storage::Disk(directory.path().into()), MemberRole::DbServer).unwrap_err();
        assert!(matches!(error, MemberError::RoleMismatch { .. }));
        assert!(error.to_string().contains("CRDN-ab12cd34"), "{error}");
    }

    #[test]
    fn an_unusable_data_directory_is_rejected() {
        let directory = tempfile::tempdir().unwrap();
        let path = directory.path();
        let refused = || MemberIdentity::load(&Storage::Disk(path.into()), MemberRole::DbServer).unwrap_err();
        fs::write(path.join(disk::IDENTITY_FILE), "{}").unwrap();
        assert!(matches!(refused(), MemberError::RoleMismatch { .. }));

        fs::remove_file(path.join(disk::IDENTITY_FILE)).unwrap();
        for invalid in [&b""[..], b"  \n", b"PRMR-a/../b", b"\xff\xfe", b"PRMR-a\nPRMR-b"] {
            fs::write(path.join(ID_FILE), invalid).unwrap();
            assert!(matches!(refused(), MemberError::InvalidId { .. }), "{invalid:?}");
        }

        fs::remove_file(path.join(ID_FILE)).unwrap();
        let taken = MemberIdentity::load(&Storage::Disk(path.into()), MemberRole::DbServer).unwrap();
        assert!(matches!(refused(), MemberError::Lock(LockError::InUse { .. })));

        drop(taken);
        assert!(MemberIdentity::load(&Storage::Disk(path.into()), MemberRole::DbServer).is_ok());
    }
}
