//! arangosh's module `@arangodb/cluster-info`: what the current coordinator knows about Plan and Current.
//!
//! Release builds of arangod allow these requests to the superuser only. If the server refuses the user, the request is
//! repeated with the credentials of the cluster. A request that fails throws an ArangoError.
//!
//! ```rhai
//! import "arangosh/cluster_info" as CI;
//! assert(CI::flush());
//! assert(CI::getMaxReplicationFactor() >= CI::getMinReplicationFactor());
//! ```

import "<stdlib>/arangosh/support/requests" as requests;
import "<stdlib>/arangosh/support/servers" as servers;
import "<stdlib>/arangosh/support/values" as values;

/// Makes the coordinator read Plan and Current again.
///
/// `cluster_info::flush() -> boolean`
fn flush() { send("PUT", ["flush"], ()).OK }

/// Returns the planned properties of a collection, with the servers of its `shards`.
///
/// `cluster_info::getCollectionInfo(database: string, name: string) -> Object`
fn getCollectionInfo(database, name) { get(["get_collection_info", database, name]) }

/// Returns what Current has about a shard, such as the `servers` that are in sync.
///
/// `cluster_info::getCollectionInfoCurrent(database: string, name: string, shard: string) -> Object`
fn getCollectionInfoCurrent(database, name, shard) { get(["get_collection_info_current", database, name, shard]) }

/// Returns the leaders of shards, by shard.
///
/// `cluster_info::getResponsibleServers(shards: List) -> Object`
fn getResponsibleServers(shards) { send("POST", ["get_responsible_servers"], shards) }

/// Returns the `shardId` for a document, or a part of one, in a collection of the current database.
///
/// `cluster_info::getResponsibleShard(name: string, document: Object, isComplete: boolean) -> Object`
fn getResponsibleShard(name, document, isComplete) {
    send("POST", ["get_responsible_shard", arango::database(), name, js::truthy(isComplete)], document)
}

/// Returns the planned revision of the analyzers of a database.
///
/// `cluster_info::getAnalyzersRevision(database: string) -> Object`
fn getAnalyzersRevision(database) { get(["get_analyzers_revision", database]) }

/// Waits until the coordinator has the given version of the Plan.
///
/// `cluster_info::waitForPlanVersion(version: integer) -> any`
fn waitForPlanVersion(version) { get(["wait_for_plan_version", version]) }

/// Returns the maximum number of shards of a collection.
///
/// `cluster_info::getMaxNumberOfShards() -> integer`
fn getMaxNumberOfShards() { get(["get_max_number_of_shards"]).maxNumberOfShards }

/// Returns the maximum replication factor.
///
/// `cluster_info::getMaxReplicationFactor() -> integer`
fn getMaxReplicationFactor() {
    // The server spells the member with a small f.
    get(["get_max_replication_factor"]).maxReplicationfactor
}

/// Returns the minimum replication factor.
///
/// `cluster_info::getMinReplicationFactor() -> integer`
fn getMinReplicationFactor() { get(["get_min_replication_factor"]).minReplicationfactor }

private fn get(segments) { send("GET", segments, ()) }

/// Returns the body unchanged, because `error` in the response about a shard describes the shard, not the request.
private fn send(method, segments, body) {
    let path = "/_api/cluster/cluster-info/" + segments.map(|segment| values::encoded(segment)).join("/");
    requests::check_result(servers::privileged_request(method, path, body)).parsedBody
}
