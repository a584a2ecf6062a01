//! arangosh's `db`: databases, collections and replicated logs. Documents, queries and indexes are not supported.
//!
//! All functions send requests to the current server, and throw an ArangoError with the server's `errorNum` if one
//! fails, or if the server does not respond.
//!
//! ```rhai
//! import "arangosh/db" as db;
//! assert_eq(db::_name(), "_system");
//! assert(db::_version().starts_with("3."));
//! ```

import "arangosh/support/requests" as requests;
import "arangosh/support/values" as values;

export const _connection = js::require("arangosh/arango");

const DOCUMENT_TYPE = 2;
const EDGE_TYPE = 3;

/// Returns the name of the current database.
///
/// `db::_name() -> string`
fn _name() { arango::database() }

/// Changes the current database.
///
/// `db::_useDatabase(name: string) -> boolean`
///
/// Errors: 1228 if it does not exist; nothing has changed then.
fn _useDatabase(name) {
    requests::send("GET", requests::database_path(name) + "/_api/database/current");
    arango::set_database(name)
}

/// Creates a database, and the users that may access it.
///
/// `db::_createDatabase(name: string, options?: Object, users?: List) -> boolean`
fn _createDatabase(name) { _createDatabase(name, (), ()) }
fn _createDatabase(name, options) { _createDatabase(name, options, ()) }
fn _createDatabase(name, options, users) {
    let body = js::object(#{ name: name, options: values::given_or(options, #{}), users: values::given_or(users, []) });
    requests::send("POST", "/_api/database", body).result
}

/// Drops a database.
///
/// `db::_dropDatabase(name: string) -> boolean`
fn _dropDatabase(name) { requests::send("DELETE", "/_api/database/" + values::encoded(name)).result }

/// Lists the names of the databases, whichever is the current one.
///
/// `db::_databases() -> List`
fn _databases() { requests::send("GET", "/_db/_system/_api/database").result }

/// Returns the properties of the current database.
///
/// `db::_properties() -> Object`
fn _properties() { requests::send("GET", "/_api/database/current").result }

/// Returns the id of the current database.
///
/// `db::_id() -> string`
fn _id() { _properties().id }

/// Returns the path of the current database.
///
/// `db::_path() -> string`
fn _path() { _properties().path }

/// Returns whether the current database is `_system`.
///
/// `db::_isSystem() -> boolean`
fn _isSystem() { _properties().isSystem }

/// Returns the version of the server, or an object with all details.
///
/// `db::_version(details?: boolean) -> string | Object`
fn _version() { _version(()) }
fn _version(details) {
    if js::truthy(details) {
        requests::send("GET", "/_api/version?details=true")
    } else {
        requests::send("GET", "/_api/version").version
    }
}

/// Describes the storage engine.
///
/// `db::_engine() -> Object`
fn _engine() { requests::send("GET", "/_api/engine") }

/// Returns the figures of the storage engine.
///
/// `db::_engineStats() -> Object`
fn _engineStats() { requests::send("GET", "/_api/engine/stats") }

/// Describes the licence of the server.
///
/// `db::_getLicense() -> Object`
fn _getLicense() { requests::send("GET", "/_admin/license") }

/// Compacts all data of the server.
///
/// `db::_compact(options?: Object) -> Object`
fn _compact() { _compact(()) }
fn _compact(options) { requests::send("PUT", "/_admin/compact", values::given_or(options, #{})) }

/// Makes sure that later calls see the server's current state; they always do, since nothing is cached.
///
/// `db::_flushCache() -> ()`
fn _flushCache() { () }

/// Creates a collection.
///
/// `db::_create(name: string, properties?: Object, type?: any, options?: Object) -> collection`
///
/// `type` is 2, 3, "document" or "edge", or is left out. Options: `waitForSyncReplication`, `enforceReplicationFactor`.
fn _create(name) { _create(name, (), (), ()) }
fn _create(name, properties) { _create(name, properties, (), ()) }
fn _create(name, properties, type) { _create(name, properties, type, ()) }
fn _create(name, properties, type, options) {
    if !js::is_nil(type) && js::typeof(type) == "object" {
        return _create(name, properties, (), type);
    }

    let body = js::assign(js::object(#{ name: name }), properties, #{ name: name });
    if !js::is_nil(type) {
        body.type = type_number(type);
    }

    let flags = values::options(options, ["waitForSyncReplication", "enforceReplicationFactor"]);
    for flag in flags.keys() {
        flags[flag] = if js::truthy(flags[flag]) { 1 } else { 0 };
    }
    collection_handle(requests::send("POST", "/_api/collection" + values::query(flags), body))
}

/// Creates a document collection.
///
/// `db::_createDocumentCollection(name: string, properties?: Object) -> collection`
fn _createDocumentCollection(name) { _createDocumentCollection(name, ()) }
fn _createDocumentCollection(name, properties) { _create(name, properties, global::DOCUMENT_TYPE) }

/// Creates an edge collection.
///
/// `db::_createEdgeCollection(name: string, properties?: Object) -> collection`
fn _createEdgeCollection(name) { _createEdgeCollection(name, ()) }
fn _createEdgeCollection(name, properties) { _create(name, properties, global::EDGE_TYPE) }

/// Returns the collection with a name or an id; null if there is none.
///
/// `db::_collection(name: string) -> collection`
fn _collection(name) { member(name) ?? js::NULL }

/// Returns the collection `db.NAME`; undefined if there is none.
///
/// `db::member(name: string) -> collection`
fn member(name) {
    let path = "/_api/collection/" + values::encoded(name);
    let found = requests::send_unless(errors::ARANGO_DATA_SOURCE_NOT_FOUND, "GET", path);
    if found == () { () } else { collection_handle(found) }
}

/// Lists the collections of the current database, sorted by name.
///
/// `db::_collections() -> [collection]`
fn _collections() {
    let sorted = js::sort_by(requests::send("GET", "/_api/collection").result, |found| found.name.to_lower());
    js::map(sorted, |found| collection_handle(found))
}

/// Drops a collection, given by name, id or handle; a missing one is no error.
///
/// `db::_drop(collection: any, options?: Object) -> ()`
fn _drop(collection) { _drop(collection, ()) }
fn _drop(collection, options) { js::apply_method(handle_for(collection), "drop", [options]); }

/// Removes all documents of a collection, given by name, id or handle.
///
/// `db::_truncate(collection: any) -> ()`
fn _truncate(collection) { js::apply_method(handle_for(collection), "truncate", []); }

/// Returns the replicated log with an id; null if there is none.
///
/// `db::_replicatedLog(id: any) -> replicated_log`
fn _replicatedLog(id) {
    let found = requests::send_unless(errors::ARANGO_DATA_SOURCE_NOT_FOUND, "GET", "/_api/log/" + values::encoded(id));
    if found == () { js::NULL } else { log_handle(id) }
}

/// Creates a replicated log.
///
/// `db::_createReplicatedLog(spec: Object) -> replicated_log`
fn _createReplicatedLog(spec) { log_handle(requests::send("POST", "/_api/log", spec).result.id) }

private fn type_number(type) {
    switch js::text(type) {
        "2" | "document" => global::DOCUMENT_TYPE,
        "3" | "edge" => global::EDGE_TYPE,
        _ => throw errors::make(errors::ARANGO_COLLECTION_TYPE_INVALID, `invalid collection type '${js::text(type)}'`),
    }
}

/// A handle stays bound to the database that is current now.
private fn collection_handle(found) {
    let members = #{ _dbName: _name(), _id: found.id, _name: found.name, _status: found.status, _type: found.type };
    js::assign(js::create(js::require("arangosh/collection")), members)
}

/// A handle for a collection that need not exist.
private fn handle_for(collection) {
    if js::typeof(collection) == "object" { collection } else { collection_handle(#{ name: collection }) }
}

private fn log_handle(id) {
    js::assign(js::create(js::require("arangosh/replicated_log")), #{ _dbName: _name(), _id: id })
}
