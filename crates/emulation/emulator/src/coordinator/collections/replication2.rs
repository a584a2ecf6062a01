//! Collections with replication version 2: the Target entries for collections, their names and their groups.
//!
//! A *group* holds collections whose shards are on the same servers, and the attributes that they share. Its *leader*
//! is the collection that the others are distributed like. Each change increments the group's version in Target, and
//! the supervision reports in Current which version it has carried out.

use agencysh_model::{Transaction, Tree, paths};
use agencysh_store::{Value, from_value};
use serde_json::{Map, Value as Json, json};

use super::create_request::{CreateCollection, NewCollection};
use super::find::PlannedCollection;

/// Returns whether the supervision has reached a version of a group's Target.
pub(super) fn has_reached_version(tree: &Tree, database: &str, group: u64, version: u64) -> bool {
    tree.target_version(&paths::current_group(database, group))
        .is_some_and(|reached| reached >= version)
}

/// Adds collections and their names to Target.
fn add_collections(
    mut transaction: Transaction,
    database: &str,
    group: u64,
    collections: &[NewCollection],
) -> Transaction {
    for collection in collections {
        let mut entry = collection.entry.clone();
        entry.insert("groupId".to_owned(), json!(group));
        // Unlike with replication version 1, `schema` is omitted if there is no schema.
        entry.retain(|name, value| name != "schema" || !value.is_null());

        let path = paths::target_collection(database, &collection.id);
        let name = paths::target_name(database, &collection.name);
        transaction = transaction
            .set(&*path, entry)
            .set(&*name, json!({}))
            .when_missing(path)
            .when_missing(name);
    }
    transaction.when_exists(paths::plan_database(database))
}

/// Creates a group with collections; the first one is its leader.
pub(super) fn create_group(
    database: &str,
    group: u64,
    request: &CreateCollection,
    collections: &[NewCollection],
) -> Transaction {
    let members: Map<String, Json> = collections
        .iter()
        .map(|collection| (collection.id.clone(), json!({})))
        .collect();
    let mut target = json!({
        "id": group,
        "leader": collections.first().map(|collection| &*collection.id).unwrap_or_default(),
        "version": 1,
        "collections": members,
        "attributes": {
            "mutable": {
                "writeConcern": request.write_concern,
                "replicationFactor": request.replication_factor.0,
                "waitForSync": request.wait_for_sync,
            },
            "immutable": { "numberOfShards": request.number_of_shards },
        },
    });
    if !request.avoid_servers.is_empty() {
        target["avoidServers"] = json!(request.avoid_servers);
    }

    let path = paths::target_group(database, group);
    let transaction = Transaction::new().set(&*path, target).when_missing(path);
    add_collections(transaction, database, group, collections)
}

/// A collection group with its entry in Target.
#[derive(Clone, Copy, Debug)]
pub(super) struct TargetGroup<'a> {
    pub(super) database: &'a str,
    pub(super) id: u64,
    pub(super) target: &'a Value,
}

impl TargetGroup<'_> {
    fn path(&self) -> String {
        paths::target_group(self.database, self.id)
    }

    /// Increments the version of the Target, provided that nobody else has changed the version. Returns the new
    /// version.
    fn increment_version(&self) -> (Transaction, u64) {
        let version = self
            .target
            .get("version")
            .and_then(|value| from_value::<u64>(value).ok());
        let next = version.unwrap_or(0).saturating_add(1);

        let key = format!("{}/version", self.path());
        let transaction = Transaction::new().set(&*key, next);
        match version {
            Some(version) => (transaction.when_equal(key, version), next),
            None => (transaction.when_missing(key), next),
        }
    }

    /// Adds new collections. Returns the new version.
    pub(super) fn add(&self, collections: &[NewCollection]) -> (Transaction, u64) {
        let (mut transaction, version) = self.increment_version();
        for collection in collections {
            let member = format!("{}/collections/{}", self.path(), collection.id);
            transaction = transaction.set(member, json!({}));
        }

        let transaction = add_collections(transaction, self.database, self.id, collections);
        (transaction, version)
    }

    /// Removes collections from the group, and their entries in Target.
    pub(super) fn remove(&self, collections: &[PlannedCollection]) -> Transaction {
        let (mut transaction, _) = self.increment_version();
        for collection in collections {
            let entry = paths::target_collection(self.database, &collection.id);
            transaction = transaction
                .delete(&*entry)
                .delete(paths::target_name(self.database, &collection.name))
                .delete(format!("{}/collections/{}", self.path(), collection.id))
                .when_exists(entry);
        }
        transaction
    }

    /// Changes mutable attributes, and properties of these collections. Returns the new version.
    pub(super) fn update(
        &self,
        attributes: &[(&str, Json)],
        properties: &[(&str, Json)],
        collections: &[&str],
    ) -> (Transaction, u64) {
        let (mut transaction, version) = self.increment_version();
        for (name, value) in attributes {
            let path = format!("{}/attributes/mutable/{name}", self.path());
            transaction = transaction.set(path, value);
        }

        for id in collections {
            let entry = paths::target_collection(self.database, id);
            for (name, value) in properties {
                transaction = transaction.set(format!("{entry}/{name}"), value);
            }
            transaction = transaction.when_exists(entry);
        }

        (transaction, version)
    }
}
