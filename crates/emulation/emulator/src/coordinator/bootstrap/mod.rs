//! Bootstrap of a new cluster: the system collections of `_system`, and the keys that announce them
//! (cluster-model.md §1.1).
//!
//! It consists of two transactions: the first plans all collections, the second marks the bootstrap as done once
//! Current has them. Every coordinator attempts both, and preconditions let only one of them succeed. No coordinator
//! owns the work, so the collections are not marked with `isBuilding`, and a crash leaves nothing to clean up or to
//! take over.

use std::time::Duration;

use agencysh_model::bootstrap::{
    GRAPHS_COLLECTION, SYSTEM_REPLICATION_FACTOR, is_bootstrapped, system_collections_leader, system_replication_factor,
};
use agencysh_model::{BOOTSTRAP_DONE_SUFFIX, STATUS_SERVING, ServerId, Transaction, Tree, paths};
use rand::seq::SliceRandom;
use tokio::time::Instant;

use super::Coordinator;
use super::collections::{Creation, all_collections, creation_state, is_name_taken, system_database_collections};
use super::lookup::{SYSTEM_DATABASE, available_db_servers, database};
use crate::environment;
use crate::web::ApiResult;
use crate::web::server_info::version_number;

/// If no replication factor is configured, how long to wait for a second DB-server before using just one.
const SECOND_DB_SERVER_TIMEOUT: Duration = Duration::from_secs(5);

impl Coordinator {
    /// Returns when this coordinator or another one has bootstrapped the cluster. The bootstrap needs as many
    /// DB-servers as `replication_factor`. `version` is this server's version.
    pub(crate) async fn bootstrap(&self, replication_factor: Option<usize>, version: &str) {
        let mut placement = SystemPlacement {
            replication_factor,
            first_server_seen: None,
        };
        loop {
            // The index is read before the tree, so that a change between the two ends the wait below.
            let index = self.view().index();
            let tree = self.view().tree();
            if is_bootstrapped(&tree) {
                return;
            }

            if let Err(error) = self.advance_bootstrap(&tree, &mut placement, version).await {
                log_warn!("a step of the bootstrap failed and will be retried error={error}");
            }
            self.wait_for_newer_tree(index).await;
        }
    }

    /// Writes the next transaction, if it is due. A failed precondition only means that the local tree is outdated.
    async fn advance_bootstrap(&self, tree: &Tree, placement: &mut SystemPlacement, version: &str) -> ApiResult<()> {
        let transaction = if !can_create_collections(tree) {
            done_transaction(tree, &self.id, version)
        } else if !is_name_taken(tree, SYSTEM_DATABASE, GRAPHS_COLLECTION) {
            let serving = self.serving_db_servers(tree).await?;
            let Some(servers) = placement.choose(serving, Instant::now()) else {
                return Ok(());
            };
            self.plan_system_database(tree, servers)
                .await?
                .set(paths::BOOTSTRAP, &*self.id)
        } else if are_reported(tree) {
            done_transaction(tree, &self.id, version).set(paths::SYSTEM_COLLECTIONS_CREATED, true)
        } else {
            return Ok(());
        };

        let transaction = transaction
            .when_unchanged(paths::PLAN_VERSION, tree.get(paths::PLAN_VERSION))
            .when_unchanged(paths::BOOTSTRAP, tree.get(paths::BOOTSTRAP));
        self.write(transaction).await.map(drop)
    }

    /// The available DB-servers that are sending heartbeats. The tree cannot tell us that: servers from a dump look
    /// healthy for almost a minute, and new ones have no health record yet.
    async fn serving_db_servers(&self, tree: &Tree) -> ApiResult<Vec<ServerId>> {
        let mut servers = available_db_servers(tree);
        if !servers.is_empty() {
            let heartbeats = self.backend.heartbeats().await?;
            servers.retain(|id| heartbeats[&**id]["status"] == STATUS_SERVING);
        }
        Ok(servers)
    }
}

/// Chooses the DB-servers of the system collections while servers are still starting.
struct SystemPlacement {
    replication_factor: Option<usize>,
    first_server_seen: Option<Instant>,
}

impl SystemPlacement {
    /// Returns the servers, the leader first; `None` while there are too few.
    fn choose(&mut self, mut serving: Vec<ServerId>, now: Instant) -> Option<Vec<ServerId>> {
        if serving.is_empty() {
            return None;
        }

        let waited = now - *self.first_server_seen.get_or_insert(now);
        let replicas = match self.replication_factor {
            Some(factor) => factor.max(1),
            None if waited < SECOND_DB_SERVER_TIMEOUT => SYSTEM_REPLICATION_FACTOR,
            None => system_replication_factor(serving.len()),
        };

        serving.shuffle(&mut environment::rng());
        serving.get(..replicas).map(<[ServerId]>::to_vec)
    }
}

/// Returns false for some incomplete or edited dumps. Such clusters still have to start, without system collections.
fn can_create_collections(tree: &Tree) -> bool {
    database(tree, SYSTEM_DATABASE).is_some()
        && !tree.uses_replication2(SYSTEM_DATABASE)
        && tree.number(paths::LATEST_ID).is_some()
        && tree.number(paths::PLAN_VERSION).is_some()
}

/// Returns whether Current has all shards of the planned system collections, in sync and without an error.
fn are_reported(tree: &Tree) -> bool {
    let mut collections = all_collections(tree, SYSTEM_DATABASE);
    collections.retain(|collection| system_database_collections().any(|name| name == collection.name));

    let ids: Vec<&str> = collections.iter().map(|collection| &*collection.id).collect();
    // A `_graphs` collection that a client is still creating does not count.
    system_collections_leader(tree).is_some() && matches!(creation_state(tree, SYSTEM_DATABASE, &ids), Creation::InSync)
}

/// Marks the bootstrap as done, and records the version without its patch level.
fn done_transaction(tree: &Tree, id: &str, version: &str) -> Transaction {
    let done = Transaction::new().set(paths::BOOTSTRAP, format!("{id}{BOOTSTRAP_DONE_SUFFIX}"));
    // The last two digits are the patch level: 3.12.6 is 31206.
    let number = version_number(version) / 100 * 100;
    match tree.number(paths::UPGRADE_VERSION) {
        Some(newer) if newer >= number => done,
        _ => done.set(paths::UPGRADE_VERSION, number),
    }
}

#[cfg(test)]
mod tests;
