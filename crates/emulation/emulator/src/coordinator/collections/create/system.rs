//! The system collections of a database.

use agencysh_model::bootstrap::{GRAPHS_COLLECTION, SYSTEM_REPLICATION_FACTOR};
use agencysh_model::collection::system_collection_names;
use agencysh_model::{ServerId, Transaction, Tree, paths};
use serde_json::{Value as Json, json};

use crate::coordinator::Coordinator;
use crate::coordinator::collections::create_request::{
    CreateCollection, DatabaseDefaults, NewCollection, ReplicationFactor,
};
use crate::coordinator::collections::find::is_name_taken;
use crate::coordinator::collections::{index_definition, replication1};
use crate::coordinator::http_json::{JsonBody, object};
use crate::coordinator::lookup::{SYSTEM_DATABASE, available_db_servers, database};
use crate::web::ApiResult;

/// The first collections of `_system`. All others are distributed like the first of them.
const SYSTEM_DATABASE_COLLECTIONS: [&str; 4] = ["_users", "_statistics", "_statistics15", "_statisticsRaw"];

/// The names of the system collections of `_system`, in the order of their creation.
pub(crate) fn system_database_collections() -> impl Iterator<Item = &'static str> {
    let others = system_collection_names(SYSTEM_DATABASE).filter(|name| !SYSTEM_DATABASE_COLLECTIONS.contains(name));
    SYSTEM_DATABASE_COLLECTIONS.into_iter().chain(others)
}

/// The first id after the primary and edge indexes. The bootstrap uses up such low ids, so no later index gets one.
const FIRST_INDEX_ID: u64 = 3;

/// The secondary indexes of a system collection.
fn secondary_indexes(collection: &str) -> ApiResult<Vec<Json>> {
    let unique = |field| json!({ "type": "hash", "fields": [field], "unique": true, "sparse": true });
    let sorted = |fields: &[&str]| json!({ "type": "skiplist", "fields": fields });
    let definitions = match collection {
        "_users" => vec![unique("user")],
        "_apps" => vec![unique("mount")],
        "_statistics" | "_statistics15" | "_statisticsRaw" => vec![sorted(&["time"])],
        "_jobs" => vec![
            sorted(&["queue", "status", "delayUntil"]),
            sorted(&["status", "queue", "delayUntil"]),
        ],
        _ => Vec::new(),
    };

    let indexes = definitions
        .into_iter()
        .zip(FIRST_INDEX_ID..)
        .map(|(mut definition, id)| {
            definition["estimates"] = json!(false);
            index_definition::parse(&JsonBody(object(definition)), id)
        });
    indexes.collect()
}

impl Coordinator {
    /// Creates the system collections of a new database.
    pub(crate) async fn create_system_collections(&self, name: &str) -> ApiResult<()> {
        let tree = self.view().tree();
        let mut defaults = DatabaseDefaults::from_plan(database(&tree, name), &self.policy);
        // The database's factor is raised to that for system collections, as far as there are DB-servers for it.
        let requested = self.system_replication_factor.unwrap_or(SYSTEM_REPLICATION_FACTOR);
        let minimum = available_db_servers(&tree).len().min(requested).max(1);
        defaults.replication_factor = ReplicationFactor(defaults.replication_factor.0.max(minimum as u64));

        // All system collections have the same sharding and replication, so one request describes them all.
        let mut create = CreateCollection::system(GRAPHS_COLLECTION, defaults)?;
        create.wait_for_sync_replication = self.policy.wait_for_sync_replication;

        let names = system_collection_names(name).collect();
        let collections = self.new_collections(names, defaults).await?;
        self.create_collections(name, create, &collections).await
    }

    /// Returns the transaction that adds the missing system collections of `_system` to the Plan, with a replica on
    /// each of `servers`. The caller has to make sure that the Plan has not changed since `tree`.
    pub(crate) async fn plan_system_database(&self, tree: &Tree, servers: Vec<ServerId>) -> ApiResult<Transaction> {
        let replication_factor = ReplicationFactor(servers.len() as u64);
        let defaults = DatabaseDefaults {
            replication_factor,
            write_concern: 1,
            one_shard: false,
        };
        let create = CreateCollection::system(GRAPHS_COLLECTION, defaults)?;

        let missing = system_database_collections().filter(|name| !is_name_taken(tree, SYSTEM_DATABASE, name));
        let collections = self.new_collections(missing.collect(), defaults).await?;
        let first_shard = self.unique_ids(collections.len() as u64).await?;
        let distribute_like = None;
        let entries = replication1::plan_entries(&create, &collections, distribute_like, &[servers], first_shard);

        let mut transaction = Transaction::new().increment(paths::PLAN_VERSION);
        for (id, entry) in entries {
            transaction = transaction.set(paths::plan_collection(SYSTEM_DATABASE, id), entry);
        }
        Ok(transaction)
    }

    /// Allocates an id for each of these system collections, and builds its entry with its secondary indexes.
    async fn new_collections(&self, names: Vec<&str>, defaults: DatabaseDefaults) -> ApiResult<Vec<NewCollection>> {
        let mut collections = Vec::new();
        for name in names {
            collections.extend(CreateCollection::system(name, defaults)?.collections(self.unique_id().await?));
        }

        for collection in &mut collections {
            if let Some(Json::Array(indexes)) = collection.entry.get_mut("indexes") {
                indexes.extend(secondary_indexes(&collection.name)?);
            }
        }
        Ok(collections)
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_names_of_users_have_a_unique_index() {
        let expected = json!({
            "id": "3", "name": "idx_3", "type": "hash", "fields": ["user"], "unique": true, "sparse": true,
            "cacheEnabled": false, "deduplicate": true, "estimates": false, "inBackground": false,
        });
        assert_eq!(secondary_indexes("_users").unwrap(), [expected]);
    }
}
