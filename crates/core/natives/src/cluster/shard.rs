//! Methods of `Shard`. They read the agency at each call.

use agencysh_client::AgencyClient;
use agencysh_model::{Collection, Scope, Shard as PlannedShard, Tree, paths};
use agencysh_runtime::prelude::*;

use super::collection_lookup::collection_scope;
use super::wait::{CheckResult, Observation, wait_for};
use super::{Cluster, Role, ServerHandle, Shard, identifier};
use crate::cluster_error;
use crate::kinds;
use crate::system::wait::within_timeout;

/// The error for a shard or a collection that is not in the Plan.
pub(super) fn unknown_shard(message: String) -> NativeError {
    NativeError::arango(
        kinds::CLUSTER_UNKNOWN_SHARD,
        ErrorCode::ArangoDataSourceNotFound,
        message,
    )
}

/// Creates the `Shard` of a script.
pub(super) fn shard_handle(cluster: &Cluster, collection: &Collection<'_>, name: &str, log_id: Option<u64>) -> Shard {
    Shard {
        cluster: cluster.clone(),
        name: name.to_owned(),
        database: collection.database.to_owned(),
        collection: collection.name().unwrap_or(collection.id).to_owned(),
        collection_id: collection.id.to_owned(),
        log_id,
        group_id: collection.plan.at("groupId").number(),
    }
}

/// Returns those shards of one collection whose replicas differ. Fails if that is unknown for any shard, as the list
/// may be incomplete.
pub(super) fn keep_diverged(agency: &AgencyClient, shards: Vec<Shard>) -> Result<Vec<Shard>> {
    let Some(first) = shards.first() else {
        return Ok(shards);
    };
    let names: Vec<&str> = shards.iter().map(|shard| shard.name.as_str()).collect();
    let comparisons = agency.compare_replicas(&names, Some((&first.database, &first.collection_id)))?;
    let (others, diverged): (Vec<_>, Vec<_>) = shards
        .into_iter()
        .partition(|shard| comparisons[&shard.name].diverged.is_empty());

    for shard in others {
        if let Some(blocker) = &comparisons[&shard.name].blocker {
            let mut parts = vec![format!("cannot compare the replicas of {shard}: {blocker}")];
            parts.extend(diverged.iter().map(|shard| format!("{shard} has diverged")));
            return Err(NativeError::arango(
                kinds::CLUSTER_NOT_COMPARED,
                ErrorCode::Internal,
                parts.join("; "),
            ));
        }
    }
    Ok(diverged)
}

fn find_planned<'a>(shard: &'a Shard, tree: &'a Tree) -> Result<PlannedShard<'a>> {
    let collection = tree.collection(&shard.database, &shard.collection_id);
    let planned = collection.and_then(|collection| collection.shard(&shard.name));
    planned.ok_or_else(|| unknown_shard(format!("{shard} has been dropped")))
}

/// The paths that name the planned servers of a shard. The handle has their ids, so one request reads them all.
fn planned_scope(shard: &Shard) -> Scope {
    let (database, id) = (&shard.database, &shard.collection_id);
    let Some(log_id) = shard.log_id else {
        let servers = format!("{}/shards/{}", paths::plan_collection(database, id), shard.name);
        return Scope::of([servers, paths::replication_version(database)]);
    };

    let mut scope = collection_scope(database, id, shard.group_id);
    scope.add([paths::plan_log(database, log_id)]);
    scope
}

/// Returns the result of a rule for the present state of a shard.
fn evaluate<T>(agency: &AgencyClient, shard: &Shard, rule: impl Fn(&PlannedShard<'_>) -> T) -> Result<T> {
    agency.evaluate_from(planned_scope(shard), |tree| Ok(rule(&find_planned(shard, tree)?)))?
}

/// Waits until `check` has a result for a shard. A timeout also shows the state of the replicas.
fn wait_for_shard<T>(
    run: &Run,
    shard: &Shard,
    goal: &str,
    options: &CallOptions,
    check: impl Fn(&Observation<'_>, &PlannedShard<'_>) -> CheckResult<T>,
) -> Result<T> {
    wait_for(run, &shard.cluster, goal, options, |seen| {
        match find_planned(shard, &seen.tree) {
            Ok(planned) => check(seen, &planned)
                .map(Ok)
                .map_err(|missing| format!("{missing}; {}", seen.describe_shard(&planned))),
            // A dropped shard does not come back. `Err` would mean "not yet", so the error becomes the wait's result.
            Err(dropped) => Ok(Err(dropped)),
        }
    })?
}

/// Option `timeout: seconds`: limits the whole call; by default each request has its own timeout.
#[natives("shard")]
pub mod natives {
    /// Returns the server that leads a shard now, according to the Plan.
    ///
    /// `shard.leader(options?: map) -> Server`
    ///
    /// A server that has just failed is the leader until the failover, see `shard.wait_for_failover`.
    /// Errors: `cluster.unknown_shard` (1203) when the collection has been dropped; `cluster.no_leader` (4) during an
    /// election with replication version 2; those of `agency::read`.
    ///
    /// ```rhai
    /// let shard = db::create("orders").shard("first");
    /// assert::equal(shard.leader().role, "dbserver");
    /// ```
    fn leader(shard: &mut Shard, options: CallOptions) -> Result<ServerHandle> {
        within_timeout(&shard.cluster.agency().map_err(cluster_error)?, &options, |agency| {
            let Some(id) = evaluate(agency, shard, |planned| planned.intended_leader().map(str::to_owned))? else {
                let message = format!("{shard} has no leader now; wait_for_failover(former) returns the next one");
                return Err(NativeError::arango(
                    kinds::CLUSTER_NO_LEADER,
                    ErrorCode::Internal,
                    message,
                ));
            };

            ServerHandle::find(&shard.cluster, &id)
        })
    }

    /// Lists the servers that follow a shard now, according to the Plan; they need not be in sync.
    ///
    /// `shard.followers(options?: map) -> array`
    ///
    /// Each is a `Server`.
    /// Errors: `cluster.unknown_shard` (1203) when the collection has been dropped; those of `agency::read`.
    ///
    /// ```rhai
    /// let shard = db::create("orders", #{ replicationFactor: 3 }).shard("first");
    /// assert::equal(shard.followers().len(), 2);
    /// ```
    fn followers(shard: &mut Shard, options: CallOptions) -> Result<Array> {
        within_timeout(&shard.cluster.agency().map_err(cluster_error)?, &options, |agency| {
            let followers = evaluate(agency, shard, |planned| {
                let mut ids = planned.intended_replicas();
                ids.retain(|id| Some(*id) != planned.intended_leader());
                Vec::from_iter(ids.into_iter().map(str::to_owned))
            })?;
            let servers = followers
                .iter()
                .map(|id| ServerHandle::find(&shard.cluster, id).map(Dynamic::from));
            servers.collect()
        })
    }

    /// Waits until a server other than `former` leads a shard and accepts writes, and returns it.
    ///
    /// `shard.wait_for_failover(former: Server | string, options?: map) -> Server`
    ///
    /// The agency does not record previous leaders, so take `former` from `leader()` before the fault.
    /// It does not matter how long ago the fault was. The new leader must be healthy, as for
    /// `server.wait_until_healthy`. If the write concern needs a new follower, this also waits until that has copied
    /// the shard. The example shows how to wait for a leader alone.
    /// Option `timeout: seconds = 120`.
    /// Errors: as for `wait::poll`; `cluster.unknown_shard` (1203).
    ///
    /// ```rhai
    /// let shard = db::create("orders", #{ replicationFactor: 2 }).shard("first");
    /// let follower = shard.followers()[0];
    /// let leader = shard.leader();
    /// leader.kill();
    /// wait::poll(|| shard.leader() != leader); // It may not accept writes yet.
    /// assert(shard.wait_for_failover(leader) == follower);
    /// ```
    fn wait_for_failover(run: &Run, shard: &mut Shard, former: Dynamic, options: CallOptions) -> Result<ServerHandle> {
        let former = options.within_timeout(&run.control, || {
            shard.cluster.find(&identifier(&former)?).map_err(cluster_error)
        })?;
        ensure!(
            former.role == Role::DbServer,
            "{} is not a DB-server, so it has not led {shard}",
            former.name
        );

        let goal = format!("a failover of {shard}");
        let id = wait_for_shard(run, shard, &goal, &options, |seen, planned| {
            if let Some(former) = former.id.as_deref().filter(|id| planned.intended_leader() == Some(id)) {
                return Err(format!("{} is still the leader", seen.name(former)));
            }
            seen.check_leader(planned).map(str::to_owned)
        })?;

        ServerHandle::find(&shard.cluster, &id)
    }

    /// Waits until a shard has a leader and all its replicas, and these are healthy and in sync.
    ///
    /// `shard.wait_until_in_sync(options?: map) -> ()`
    ///
    /// Each server must be healthy as for `server.wait_until_healthy`, so that after a fault this waits until the
    /// server is back or has been replaced. No job may be changing the shard.
    /// Each call waits for new heartbeats, so for many shards, call `cluster::wait_until_healthy` once.
    /// Option `timeout: seconds = 120`.
    /// Errors: as for `shard.wait_for_failover`.
    ///
    /// ```rhai
    /// let shard = db::create("orders", #{ replicationFactor: 2 }).shard("first");
    /// let lost = shard.followers()[0];
    /// lost.kill();
    /// shard.wait_until_in_sync();
    /// assert(shard.followers()[0] != lost);
    /// ```
    fn wait_until_in_sync(run: &Run, shard: &mut Shard, options: CallOptions) -> Result<()> {
        let goal = format!("{shard} to be in sync");
        wait_for_shard(run, shard, &goal, &options, |seen, planned| seen.check_in_sync(planned))
    }
}
