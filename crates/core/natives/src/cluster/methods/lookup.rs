//! The methods that find the agency, the servers and the shards of a cluster.

use agencysh_client::AgencyClient;
use agencysh_runtime::prelude::*;
use serde_json::json;

use super::require_control;
use crate::cluster::collection_lookup::shards_of;
use crate::cluster::shard::{keep_diverged, shard_handle, unknown_shard};
use crate::cluster::{Action, Cluster, ServerHandle, Shard, identifier, snapshot};
use crate::cluster_error;
use crate::system::wait::within_timeout;

/// Option `timeout: seconds`: limits the whole call; by default each request has its own timeout.
#[natives("cluster")]
pub mod natives {
    /// Returns the agency client of a cluster, whose servers are started on first use.
    ///
    /// `cluster.agency() -> Agency`
    ///
    /// Errors: `cluster.start` (4) and others when the cluster does not start.
    /// arangosh equivalent: `global.instanceManager.agencyMgr`.
    ///
    /// ```rhai
    /// let agency = cluster::agency();
    /// assert::equal(agency.get("Plan/DBServers").len(), 1);
    /// ```
    fn agency(cluster: &mut Cluster) -> Result<AgencyClient> {
        cluster.agency().map_err(cluster_error)
    }

    /// Lists the servers of a cluster, or those with one role.
    ///
    /// `cluster.servers(role?: string, options?: map) -> array`
    ///
    /// `role` is `agent`, `dbserver`, `coordinator` or `single`. The servers are sorted by role, in that order, then by
    /// start order. A `Server` has the properties `name` (such as `dbserver1`), `role`, `id` (such as `PRMR-…`; `()`
    /// until it is known), `short_name` (such as `DBServer0001`; `()` for agents), `url`, `endpoint`, `port`,
    /// `data_dir`, `log_file` and `cluster`. It equals each of its names. A server that is down and has been removed
    /// from the agency is omitted. While the agency is unusable because servers that a harness has listed are down,
    /// the last list applies.
    /// Errors: `argument.invalid` (10) for another role; `cluster.start` (4) and others when the cluster does not
    /// start; those of `agency::read` for the servers of a harness or behind an endpoint.
    /// arangosh equivalent: `agencyMgr.getDbServers`, `global.instanceManager.arangods`.
    ///
    /// ```rhai
    /// assert::equal(cluster::servers().len(), 5);
    /// assert::equal(cluster::servers("agent").map(|agent| agent.name), ["agent1", "agent2", "agent3"]);
    /// ```
    fn servers(run: &Run, cluster: &mut Cluster, role: Option<&str>, options: CallOptions) -> Result<Array> {
        options.within_timeout(&run.control, || {
            let servers = match role {
                Some(role) => cluster
                    .servers_with(role.parse().map_err(cluster_error)?)
                    .map_err(cluster_error)?,
                None => cluster.servers().map_err(cluster_error)?,
            };
            Ok(cluster
                .without_removed(servers)
                .iter()
                .map(|server| Dynamic::from(ServerHandle::new(cluster, server)))
                .collect())
        })
    }

    /// Finds a server of a cluster by any of its names.
    ///
    /// `cluster.find(server: Server | string, options?: map) -> Server`
    ///
    /// `server` is a `Server`, a name, a short name, an id, a URL or an endpoint, or the name of a host or a Kubernetes
    /// pod on which no other server runs.
    /// Errors: `cluster.unknown_server` (10).
    /// arangosh equivalent: a loop over `global.instanceManager.arangods`.
    ///
    /// ```rhai
    /// let dbserver = cluster::find("dbserver1");
    /// assert::equal(cluster::find(dbserver.id).name, "dbserver1");
    /// assert::equal(cluster::find("DBServer0001").name, "dbserver1");
    /// ```
    fn find(run: &Run, cluster: &mut Cluster, server: Dynamic, options: CallOptions) -> Result<ServerHandle> {
        options.within_timeout(&run.control, || ServerHandle::find(cluster, &identifier(&server)?))
    }

    /// Returns the agent that leads the agency; waits for an election.
    ///
    /// `cluster.leader(options?: map) -> Server`
    ///
    /// Errors: those of `agency::leader`.
    ///
    /// ```rhai
    /// let former = cluster::leader();
    /// former.kill();
    /// assert(cluster::leader() != former);
    /// ```
    fn leader(cluster: &mut Cluster, options: CallOptions) -> Result<ServerHandle> {
        within_timeout(&cluster.agency().map_err(cluster_error)?, &options, |agency| {
            let leader = agency.leader()?;
            ServerHandle::find(cluster, &leader.id).or_else(|_| ServerHandle::find(cluster, &leader.endpoint))
        })
    }

    /// Lists the shards of a collection, in the order of their numbers.
    ///
    /// `cluster.shards(collection: string, database?: string, options?: map) -> array`
    ///
    /// `database` defaults to the current one, unless the name has it, as in "shop/orders".
    /// A `Shard` has the properties `name`, `collection`, `collection_id`,
    /// `database`, `log_id` (`()` with replication version 1) and `cluster`, and the methods in `agencysh doc shard`,
    /// which read the agency at each call. A coordinator is asked for the id of the collection. If none names it
    /// promptly, all collections of the database are read.
    /// Errors: `cluster.unknown_shard` (1203) when there is no such collection; those of `agency::read`.
    ///
    /// ```rhai
    /// db::create("orders", #{ numberOfShards: 2 });
    /// let leaders = cluster::shards("orders").map(|shard| shard.leader().name);
    /// assert::equal(leaders, ["dbserver1", "dbserver1"]);
    /// assert::equal(cluster::shards("_system/orders"), cluster::shards("orders"));
    /// ```
    fn shards(
        run: &Run,
        cluster: &mut Cluster,
        collection: &str,
        database: Option<&str>,
        options: CallOptions,
    ) -> Result<Array> {
        within_timeout(&cluster.agency().map_err(cluster_error)?, &options, |agency| {
            let shards = shards_of(run, cluster, agency, collection, database)?;
            Ok(shards.into_iter().map(Dynamic::from).collect())
        })
    }

    /// Lists the shards of a collection with a follower that counts as in sync, but whose documents differ.
    ///
    /// `cluster.diverged_shards(collection: string, database?: string, options?: map) -> array`
    ///
    /// Each is a `Shard`. The DB-servers are asked for checksums of all keys, revisions and contents. Followers that
    /// are not in sync are left out. A difference is reported once it has been stable for 3 s with no write in flight.
    /// Option `timeout: seconds`: without it, an inconclusive comparison is retried for 15 s.
    /// Errors: `cluster.not_compared` (4) if a shard keeps changing or has no leader, or if a server does not
    /// answer; those of `cluster::shards`.
    ///
    /// ```rhai
    /// db::create("orders").insert(#{ coins: 3 });
    /// assert::equal(cluster::diverged_shards("orders"), []);
    /// ```
    fn diverged_shards(
        run: &Run,
        cluster: &mut Cluster,
        collection: &str,
        database: Option<&str>,
        options: CallOptions,
    ) -> Result<Array> {
        within_timeout(&cluster.agency().map_err(cluster_error)?, &options, |agency| {
            let shards = shards_of(run, cluster, agency, collection, database)?;
            Ok(keep_diverged(agency, shards)?.into_iter().map(Dynamic::from).collect())
        })
    }

    /// Finds a shard by its name, such as `s1234`.
    ///
    /// `cluster.shard(name: string, options?: map) -> Shard`
    ///
    /// `collection.shard(key)` of the module `db` returns the shard of a document. Prefer that or `shards` on a large
    /// cluster, since this function searches the whole tree.
    /// Errors: `cluster.unknown_shard` (1203); those of `agency::read`.
    ///
    /// ```rhai
    /// let name = db::create("orders").shard_of("first");
    /// assert::equal(cluster::shard(name).collection, "orders");
    /// ```
    fn shard(cluster: &mut Cluster, name: &str, options: CallOptions) -> Result<Shard> {
        within_timeout(&cluster.agency().map_err(cluster_error)?, &options, |agency| {
            let tree = agency.tree()?;
            let planned = tree.find_shard(name).ok_or_else(|| {
                unknown_shard(format!(
                    "there is no shard '{name}'; shards(COLLECTION) lists those of a collection"
                ))
            })?;
            Ok(shard_handle(cluster, &planned.collection, name, planned.log_id()))
        })
    }

    /// Returns which features a cluster supports.
    ///
    /// `cluster.capabilities() -> map`
    ///
    /// The keys are `real_servers`, `collections` (they store documents), `coordinator_api`, `supervision`, `signals`
    /// (servers are processes), `control` (`actions` is not empty), `partitions` (`partition` and `heal`) and `faults`
    /// (also `cut`, `delay`, `lose_responses` and `power_off`); each value is a boolean, or `()` if attached servers do
    /// not report it. `actions` lists what this run can do to servers, out of "kill", "stop", "restart", "suspend" and
    /// "resume".
    ///
    /// ```rhai
    /// let can = cluster::capabilities();
    /// assert(can.control && can.coordinator_api && can.collections);
    /// ```
    fn capabilities(run: &Run, cluster: &mut Cluster) -> Result<Dynamic> {
        let mut capabilities = cluster.capabilities();
        let may_control = require_control(run, cluster).is_ok();
        capabilities.control &= may_control;
        capabilities.partitions &= may_control;

        let actions = Action::BASIC
            .into_iter()
            .filter(|action| capabilities.control && cluster.backend().check_action(action).is_ok());
        let mut map = json!(capabilities);
        map["actions"] = actions.map(|action| action.name()).collect();
        Ok(from_json(map))
    }

    /// Returns a cluster as a plain map, from which `cluster::adopt` restores it, even in another process.
    ///
    /// `cluster.snapshot(options?: map) -> map`
    ///
    /// The keys are those of arangosh's instance manager, and `version` and `instanceCount`; `arangods` lists the
    /// servers. A cluster with another route than the run's also has `connect_to`, and `proxy` without its login.
    /// Option `secrets: boolean = false`: includes secrets, which are masked otherwise.
    /// Errors: `cluster.start` (4) and others when the cluster does not start.
    /// arangosh equivalent: `instanceManager.getStructure()`, `instance.getStructure()`, `agencyMgr.getStructure()`.
    ///
    /// ```rhai
    /// let taken = cluster::snapshot();
    /// assert::equal(taken.agencyConfig.agencySize, 3);
    /// let roles = taken.arangods.map(|server| server.instanceRole);
    /// assert::equal(roles.filter(|role| role != "agent"), ["dbserver", "coordinator"]);
    /// let again = cluster::adopt(taken);
    /// assert::equal(again.snapshot().arangods, taken.arangods);
    /// ```
    fn snapshot(run: &Run, cluster: &mut Cluster, options: CallOptions) -> Result<Dynamic> {
        let with_secrets = options.is_set("secrets")?;
        Ok(from_json(snapshot::snapshot(run, cluster, with_secrets)?))
    }
}
