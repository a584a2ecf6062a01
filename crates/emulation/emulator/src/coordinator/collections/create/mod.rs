//! Creates collections: `POST /_api/collection`.
//!
//! This file handles the requests of clients; `system` creates the system collections of a database.
//!
//! With replication version 1, the coordinator places the shards and writes the Plan itself. With version 2, it writes
//! to Target and leaves both to the supervision. Either way, it then waits until the shards appear in Current.
//!
//! One request can create several collections, as a smart edge collection has three hidden ones. A *prototype* is the
//! collection that `distributeShardsLike` names.

pub(super) mod system;

use std::sync::Arc;

use agencysh_model::bootstrap::GRAPHS_COLLECTION;
use agencysh_model::{ServerId, Tree, paths};
use agencysh_store::ErrorCode;
use rand::seq::SliceRandom;

use super::create_request::{
    CreateCollection, DatabaseDefaults, NewCollection, ReplicationFactor, inherit, invalid_definition,
};
use super::find::{Creation, PlannedCollection, creation_state, find_collection, is_name_taken, properties};
use super::{replication1, replication2};
use crate::coordinator::Coordinator;
use crate::coordinator::http_json::{JsonBody, object, ok, read_json};
use crate::coordinator::lookup::{available_db_servers, check_server_count, database};
use crate::environment;
use crate::web::{ApiError, ApiRequest, ApiResult};

/// Ids that are reserved for the shards of a collection, unless it needs more.
const MIN_RESERVED_SHARD_IDS: u64 = 1000;

impl Coordinator {
    /// `POST /_api/collection`.
    pub(super) async fn create_collection(self: Arc<Self>, request: ApiRequest) -> ApiResult {
        let mut body = JsonBody(object(read_json(&request).await?.unwrap_or_default()));
        let tree = self.view().tree();
        let defaults = DatabaseDefaults::from_plan(database(&tree, &request.database), &self.policy);

        apply_prototype(&mut body, &tree, &request.database, defaults)?;

        let mut create = CreateCollection::parse(&body, defaults, &self.policy)?;
        create.enforce_replication_factor = request.flag("enforceReplicationFactor", true);
        create.wait_for_sync_replication = request.flag("waitForSyncReplication", create.wait_for_sync_replication);

        if create.enforce_replication_factor && create.distribute_shards_like.is_none() {
            create.replication_factor.check_limits(&self.policy)?;
        }

        // The number of collections does not depend on their ids, so any id will do for counting them.
        let count = create.collections(0).len() as u64;
        let collections = create.collections(self.unique_ids(count).await?);
        self.create_collections(&request.database, create, &collections).await?;

        let tree = self.view().tree();
        // There is at least one collection, and the last one has the requested name.
        let visible = collections.last().map(|collection| &*collection.id).unwrap_or_default();
        ok(properties(&tree, &find_collection(&tree, &request.database, visible)?).into())
    }

    async fn create_collections(
        &self,
        database: &str,
        create: CreateCollection,
        collections: &[NewCollection],
    ) -> ApiResult<()> {
        if self.view().tree().uses_replication2(database) {
            self.create_with_replication2(database, &create, collections).await
        } else {
            self.create_with_replication1(database, &create, collections).await
        }
    }

    /// Writes collections to Target and waits until the supervision has created them.
    async fn create_with_replication2(
        &self,
        database: &str,
        create: &CreateCollection,
        collections: &[NewCollection],
    ) -> ApiResult<()> {
        let new_group = self.unique_id().await?;
        let (group, version) = self
            .read_and_write(|tree| {
                check_names(tree, database, collections)?;
                let Some(like) = prototype(tree, database, create.distribute_shards_like.as_deref())? else {
                    // This only checks that there are enough servers; the supervision chooses among them.
                    candidate_servers(tree, create)?;
                    let transaction = replication2::create_group(database, new_group, create, collections);
                    let first_version = 1;
                    return Ok((transaction, (new_group, first_version)));
                };

                let group = like.group(tree).ok_or_else(|| invalid_prototype(&like.name))?;
                let (transaction, version) = group.add(collections);
                Ok((transaction, (group.id, version)))
            })
            .await?;

        let message = "timeout: the supervision has not created the collection";
        self.wait_until(message, |tree| {
            replication2::has_reached_version(tree, database, group, version)
                && collections
                    .iter()
                    .all(|new| find_collection(tree, database, &new.id).is_ok())
        })
        .await?;

        self.wait_for_shards(database, create, collections).await
    }

    /// Waits until the DB-servers have reported the shards of new collections.
    async fn wait_for_shards(
        &self,
        database: &str,
        create: &CreateCollection,
        collections: &[NewCollection],
    ) -> ApiResult<()> {
        let ids: Vec<&str> = collections.iter().map(|collection| &*collection.id).collect();
        let message = "timeout: the DB-servers have not created all shards";
        self.wait_for_result(message, |tree| match creation_state(tree, database, &ids) {
            Creation::Pending => None,
            Creation::Reported if create.wait_for_sync_replication => None,
            Creation::Reported | Creation::InSync => Some(Ok(())),
            Creation::Failed(error) => Some(Err(error)),
        })
        .await
    }

    /// Writes collections to the Plan, waits until the DB-servers have created the shards, and marks
    /// the collections as complete. Removes them after a failure.
    async fn create_with_replication1(
        &self,
        database: &str,
        create: &CreateCollection,
        collections: &[NewCollection],
    ) -> ApiResult<()> {
        // Reserve the ids up front: the transaction is built synchronously, and possibly several times.
        let like = prototype(&self.view().tree(), database, create.distribute_shards_like.as_deref())?;
        let shards = like.map_or(create.number_of_shards, |like| like.shards().len() as u64);
        let reserved_per_collection = shards.max(MIN_RESERVED_SHARD_IDS);
        let first_shard = self
            .unique_ids(reserved_per_collection * collections.len() as u64)
            .await?;

        let building = self.building_attributes();
        let prepare = |tree: &Tree| {
            check_names(tree, database, collections)?;
            let like = prototype(tree, database, create.distribute_shards_like.as_deref())?;

            let shard_servers = place_shards(tree, create, like.as_ref())?;
            if shard_servers.len() as u64 > reserved_per_collection {
                return Err(ApiError::internal(
                    "the collection in distributeShardsLike was replaced",
                ));
            }

            let like_id = like.as_ref().map(|like| &*like.id);
            let entries = replication1::plan_entries(create, collections, like_id, &shard_servers, first_shard);
            let version = tree.get(paths::PLAN_VERSION).ok_or(ApiError::LeadershipLost)?;
            let transaction = replication1::begin_creation(database, &entries, &building, version);
            Ok((transaction, entries))
        };
        let entries = self.read_and_write(prepare).await?;

        if let Err(error) = self.wait_for_shards(database, create, collections).await {
            let ids = collections.iter().map(|collection| &collection.id);
            self.write(replication1::remove_from_plan(database, ids)).await?;
            return Err(error);
        }

        if self.write(replication1::finish_creation(database, &entries)).await? {
            Ok(())
        } else {
            Err(ApiError::internal("the collection was dropped during its creation"))
        }
    }
}

/// Completes a definition with the properties of its prototype, if it names one or its database imposes one.
fn apply_prototype(body: &mut JsonBody, tree: &Tree, database: &str, defaults: DatabaseDefaults) -> ApiResult<()> {
    // In a one-shard database, all collections are on the servers of the system collections.
    if defaults.one_shard
        && ReplicationFactor::requested(body)? != Some(ReplicationFactor::SATELLITE)
        && let Ok(graphs) = find_collection(tree, database, GRAPHS_COLLECTION)
    {
        let like = graphs.distribute_shards_like(tree).unwrap_or(graphs.id);
        body.0.insert("distributeShardsLike".to_owned(), like.into());
    }
    if let Some(like) = prototype(tree, database, body.string("distributeShardsLike")?)? {
        inherit(body, &JsonBody(properties(tree, &like)), defaults.one_shard)?;
    }
    Ok(())
}

fn check_names(tree: &Tree, database: &str, collections: &[NewCollection]) -> ApiResult<()> {
    for collection in collections {
        if is_name_taken(tree, database, &collection.name) {
            let message = format!("duplicate name: collection '{}' exists", collection.name);
            return Err(ApiError::new(ErrorCode::ArangoDuplicateName, message));
        }
    }
    Ok(())
}

/// Chooses the servers of each new shard. With a prototype, they are those of its shards.
fn place_shards(
    tree: &Tree,
    create: &CreateCollection,
    prototype: Option<&PlannedCollection>,
) -> ApiResult<Vec<Vec<ServerId>>> {
    if let Some(prototype) = prototype {
        return Ok(prototype.shards().into_iter().map(|shard| shard.servers).collect());
    }
    let servers = candidate_servers(tree, create)?;
    Ok(replication1::distribute_shards(
        create.number_of_shards,
        create.replication_factor,
        &servers,
    ))
}

/// Returns the available DB-servers in random order, except those in `avoidServers`. Fails if there are too few.
fn candidate_servers(tree: &Tree, create: &CreateCollection) -> ApiResult<Vec<ServerId>> {
    let mut servers = available_db_servers(tree);
    servers.retain(|id| !create.avoid_servers.iter().any(|avoided| **avoided == **id));

    let is_satellite = create.replication_factor == ReplicationFactor::SATELLITE;
    let required = if create.enforce_replication_factor && !is_satellite {
        create.replication_factor.0
    } else {
        1
    };
    check_server_count(required, servers.len())?;

    servers.shuffle(&mut environment::rng());
    Ok(servers)
}

fn invalid_prototype(name: &str) -> ApiError {
    ApiError::with_detail(ErrorCode::ClusterUnknownDistributeshardslike, name)
}

/// Resolves `distributeShardsLike` to the collection that determines the distribution of shards.
fn prototype(tree: &Tree, database: &str, name: Option<&str>) -> ApiResult<Option<PlannedCollection>> {
    let Some(name) = name.filter(|name| !name.is_empty()) else {
        return Ok(None);
    };

    let find = |name: &str| find_collection(tree, database, name).map_err(|_| invalid_prototype(name));
    let like = find(name)?;

    if let Some(id) = like.distribute_shards_like(tree) {
        let detail = format!(
            "'{name}' is itself distributed like '{}'; name that one",
            find(&id)?.name
        );
        return Err(invalid_definition(
            ErrorCode::ClusterChainOfDistributeshardslike,
            &detail,
        ));
    }

    // The named collection may have its shards in hidden collections.
    let shadow = like.shadow_collections().first().map(|&id| id.to_owned());
    match shadow {
        Some(id) => find(&id).map(Some),
        None => Ok(Some(like)),
    }
}

#[cfg(test)]
mod tests;
