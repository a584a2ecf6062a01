//! The methods of a collection that `arangosh/db` returns. Documents and indexes are not supported.
//!
//! A handle has the member `_id`, and stays bound to the database in which it was obtained. Its requests throw an
//! ArangoError with the server's `errorNum` if they fail.
//!
//! ```rhai
//! import "arangosh/db" as db;
//! let orders = db::_create("orders", #{ numberOfShards: 2 });
//! assert_eq(orders.properties().numberOfShards, 2);
//! orders.drop();
//! ```

import "arangosh/support/requests" as requests;
import "arangosh/support/values" as values;

export const isArangoCollection = true;

// Each handle has its own.
export const _id = ();
export const _dbName = ();

const CHANGEABLE_PROPERTIES = [
    "cacheEnabled", "computedValues", "minReplicationFactor", "replicationFactor", "schema", "waitForSync",
    "writeConcern",
];

const FIXED_PROPERTIES = [
    "distributeShardsLike", "globallyUniqueId", "groupId", "isDisjoint", "isSmart", "isSystem", "keyOptions",
    "numberOfShards", "shardKeys", "shardingStrategy", "smartGraphAttribute", "smartJoinAttribute", "syncByRevision",
];

/// Returns the name.
///
/// `collection.name() -> string`
fn name() { this._name }

/// Returns the id in the Plan, which on a coordinator is `_id`.
///
/// `collection.planId() -> string`
fn planId() { send(this, "GET", "/properties").planId ?? this._id }

/// Returns 2 for a document collection, 3 for an edge collection.
///
/// `collection.type() -> integer`
fn type() { this._type }

/// Returns 3, which means loaded.
///
/// `collection.status() -> integer`
fn status() { this._status }

/// Describes the collection.
///
/// `collection.toString() -> string`
fn toString() {
    let kind = if this._type == 3 { "edge" } else { "document" };
    `[ArangoCollection ${this._id}, "${this._name}" (type ${kind}, status loaded)]`
}

/// Returns the properties, after changing some of them.
///
/// `collection.properties(changes?: Object) -> Object`
///
/// As in arangosh, only the properties that can change are sent, so an earlier result may be passed.
fn properties() { this.properties(()) }
fn properties(changes) {
    let all = if !js::is_nil(changes) {
        send(this, "PUT", "/properties", js::pick(changes, global::CHANGEABLE_PROPERTIES))
    } else {
        send(this, "GET", "/properties")
    };
    js::pick(all, global::CHANGEABLE_PROPERTIES + global::FIXED_PROPERTIES)
}

/// Lists the names of the shards, or returns the servers by shard.
///
/// `collection.shards(details?: boolean) -> List | Object`
fn shards() { this.shards(()) }
fn shards(details) { send(this, "GET", `/shards?details=${js::truthy(details)}`).shards }

/// Returns the shard of a document or a key.
///
/// `collection.getResponsibleShard(document: any) -> string`
fn getResponsibleShard(document) {
    let body = if js::typeof(document) == "object" { document } else { #{ _key: js::text(document) } };
    send(this, "PUT", "/responsibleShard", body).shardId
}

/// Returns the number of documents, or the numbers by shard.
///
/// `collection.count(details?: boolean) -> integer | Object`
fn count() { this.count(()) }
fn count(details) { send(this, "GET", `/count?details=${js::truthy(details)}`).count }

/// Makes the server count the documents anew.
///
/// `collection.recalculateCount() -> any`
fn recalculateCount() { send(this, "PUT", "/recalculateCount").result }

/// Returns the statistics of the collection.
///
/// `collection.figures(details?: boolean) -> Object`
fn figures() { this.figures(()) }
fn figures(details) { send(this, "GET", `/figures?details=${js::truthy(details)}`).figures }

/// Returns `checksum` and `revision`.
///
/// `collection.checksum(withRevisions?: boolean, withData?: boolean) -> Object`
fn checksum() { this.checksum((), ()) }
fn checksum(withRevisions) { this.checksum(withRevisions, ()) }
fn checksum(withRevisions, withData) {
    let query = values::query(#{ withRevisions: js::truthy(withRevisions), withData: js::truthy(withData) });
    js::pick(send(this, "GET", "/checksum" + query), ["checksum", "revision"])
}

/// Returns the revision of the collection.
///
/// `collection.revision() -> string`
fn revision() { send(this, "GET", "/revision").revision }

/// Removes all documents; options: `waitForSync`, `compact`.
///
/// `collection.truncate(options?: Object) -> ()`
fn truncate() { this.truncate(()) }
fn truncate(options) {
    send(this, "PUT", "/truncate" + values::query(values::options(options, ["waitForSync", "compact"])));
}

/// Renames the collection.
///
/// `collection.rename(name: string) -> ()`
fn rename(name) {
    send(this, "PUT", "/rename", #{ name: name });
    this._name = name;
}

/// Asks the server to load the collection.
///
/// `collection.load() -> ()`
fn load() { send(this, "PUT", "/load"); }

/// Asks the server to unload the collection.
///
/// `collection.unload() -> ()`
fn unload() { send(this, "PUT", "/unload"); }

/// Asks the server to fill the caches of the indexes.
///
/// `collection.loadIndexesIntoMemory() -> Object`
fn loadIndexesIntoMemory() { js::pick(send(this, "PUT", "/loadIndexesIntoMemory"), ["result"]) }

/// Compacts the data of the collection.
///
/// `collection.compact() -> ()`
fn compact() { send(this, "PUT", "/compact"); }

/// Drops the collection, which may be gone already; a system collection needs the option `isSystem`.
///
/// `collection.drop(options?: Object) -> ()`
fn drop() { this.drop(()) }
fn drop(options) {
    let options = if type_of(options) == "bool" { #{ isSystem: options } } else { options };
    let query = values::query(values::options(options, ["isSystem"]));
    requests::send_unless(errors::ARANGO_DATA_SOURCE_NOT_FOUND, "DELETE", path_of(this) + query);
}

private fn path_of(collection) {
    `${requests::database_path(collection._dbName)}/_api/collection/${values::encoded(collection._name)}`
}

private fn send(collection, method, path) { send(collection, method, path, ()) }
private fn send(collection, method, path, body) { requests::send(method, path_of(collection) + path, body) }
