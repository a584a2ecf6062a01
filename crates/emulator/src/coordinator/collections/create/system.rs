//! The system collections of a database.

use agencysh_model::collection::system_collection_names;
use agencysh_model::{ServerId, Transaction, Tree, paths};

use crate::coordinator::Coordinator;
use crate::coordinator::collections::create_request::{
    CreateCollection, DatabaseDefaults, NewCollection, ReplicationFactor,
};
use crate::coordinator::collections::find::is_name_taken;
use crate::coordinator::collections::replication1;
use crate::coordinator::lookup::{SYSTEM_DATABASE, available_db_servers, database};
use crate::web::ApiResult;

/// Every database has it, on the servers of all its system collections.
pub(crate) const GRAPHS_COLLECTION: &str = "_graphs";
/// The first collections of `_system`. All others are distributed like the first of them.
const SYSTEM_DATABASE_COLLECTIONS: [&str; 4] = ["_users", "_statistics", "_statistics15", "_statisticsRaw"];
/// Used if there are enough DB-servers.
pub(crate) const SYSTEM_REPLICATION_FACTOR: usize = 2;

/// The names of the system collections of `_system`, in the order of their creation.
pub(crate) fn system_database_collections() -> impl Iterator<Item = &'static str> {
    let others = system_collection_names(SYSTEM_DATABASE).filter(|name| !SYSTEM_DATABASE_COLLECTIONS.contains(name));
    SYSTEM_DATABASE_COLLECTIONS.into_iter().chain(others)
}

impl Coordinator {
    /// Creates the system collections of a new database.
    pub(crate) async fn create_system_collections(&self, name: &str) -> ApiResult<()> {
        let tree = self.view().tree();
        let mut defaults = DatabaseDefaults::from_plan(database(&tree, name), &self.policy);
        let requested = self.system_replication_factor.unwrap_or(SYSTEM_REPLICATION_FACTOR);
        let minimum = available_db_servers(&tree).len().min(requested).max(1);
        defaults.replication_factor = ReplicationFactor(defaults.replication_factor.0.max(minimum as u64));

        let mut create = CreateCollection::system(GRAPHS_COLLECTION, defaults)?;
        create.wait_for_sync_replication = self.policy.wait_for_sync_replication;

        let names = system_collection_names(name).collect();
        let collections = self.new_collections(names, defaults).await?;
        self.create_collections(name, create, &collections).await
    }

    /// Returns the transaction that adds the missing system collections of `_system` to the Plan, with a replica on
    /// each of `servers`. The caller has to make sure that the Plan is still that of `tree`.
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
        let entries = replication1::plan_entries(&create, &collections, None, &[servers], first_shard);

        let mut transaction = Transaction::new().increment(paths::PLAN_VERSION);
        for (id, entry) in entries {
            transaction = transaction.set(paths::plan_collection(SYSTEM_DATABASE, id), entry);
        }
        Ok(transaction)
    }

    async fn new_collections(&self, names: Vec<&str>, defaults: DatabaseDefaults) -> ApiResult<Vec<NewCollection>> {
        let mut collections = Vec::new();
        for name in names {
            collections.extend(CreateCollection::system(name, defaults)?.collections(self.unique_id().await?));
        }
        Ok(collections)
    }
}
