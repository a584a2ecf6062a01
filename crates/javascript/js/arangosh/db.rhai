//! arangosh's `db`: databases, collections, documents, queries, transactions, views and replicated logs.
//!
//! All functions send requests to the current server, and throw an ArangoError with the server's `errorNum` if one
//! fails, or if the server does not respond.
//!
//! ```rhai
//! import "arangosh/db" as db;
//! assert::equal(db::_name(), "_system");
//! assert(db::_version().starts_with("3."));
//! ```

import "<stdlib>/arangosh/support/api" as api;
import "<stdlib>/arangosh/support/data_sources" as data_sources;
import "<stdlib>/arangosh/support/documents" as documents;
import "<stdlib>/arangosh/support/queries" as queries;
import "<stdlib>/arangosh/support/requests" as requests;
import "<stdlib>/arangosh/support/transactions" as transactions;
import "<stdlib>/arangosh/support/values" as values;

export const _connection = js::require("arangosh/arango");

const DOCUMENT_TYPE = 2;
const EDGE_TYPE = 3;

const CREATE_OPTIONS = ["waitForSyncReplication", "enforceReplicationFactor"];

const MAY_BE_MISSING = #{ unless: [errors::ARANGO_DATA_SOURCE_NOT_FOUND] };

// The names of the databases that a server has confirmed.
const CONFIRMED = js::set();

/// Returns the name of the current database. The first call for each database asks the server.
///
/// `db::_name() -> string`
fn _name() {
    let name = arango::database();
    if !js::handle(global::CONFIRMED).has(name) {
        // After a failed reconnect, the next one needs this name.
        requests::if_connected(|| _useDatabase(name));
    }
    name
}

/// Returns `[object ArangoDatabase "NAME"]`, which is also what `print` shows. It asks the server as `_name` does.
///
/// `db::toString() -> string`
fn toString() { `[object ArangoDatabase "${requests::if_connected(|| _name()) ?? "_system"}"]` }

/// Changes the current database.
///
/// `db::_useDatabase(database: string) -> boolean`
///
/// Errors: 1228 if it does not exist; the current database is then unchanged.
fn _useDatabase(name) {
    api::send(#{ _dbName: js::text(name) }, "GET /_api/database/current");
    js::handle(global::CONFIRMED).add(name);
    if name != arango::database() {
        _flushCache();
    }
    arango::set_database(name)
}

/// Creates a database, and the users that may access it.
///
/// `db::_createDatabase(name: string, options?: Object, users?: List) -> boolean`
fn _createDatabase(name) { _createDatabase(name, (), ()) }
fn _createDatabase(name, options) { _createDatabase(name, options, ()) }
fn _createDatabase(name, options, users) {
    api::send(#{}, "POST /_api/database", #{ fields: #{ name: name, options: options, users: users } }).result
}

/// Drops a database.
///
/// `db::_dropDatabase(database: string) -> boolean`
fn _dropDatabase(name) {
    _flushCache();
    api::send(#{ name: name }, "DELETE /_api/database/{name}").result
}

/// Lists the names of the databases, regardless of which one is current.
///
/// `db::_databases() -> List`
fn _databases() { api::send(#{ _dbName: "_system" }, "GET /_api/database").result }

/// Returns the properties of the current database.
///
/// `db::_properties() -> Object`
fn _properties() { api::send(#{}, "GET /_api/database/current").result }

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

/// Prints the names of the methods of `db`.
///
/// `db::_help() -> ()`
fn _help() {
    print("`agencysh doc arangosh/db` describes these methods:");
    for name in js::keys(js::require("arangosh/db")) {
        print(`  ${name}`);
    }
}

/// Returns the version of the server, or an object with all details.
///
/// `db::_version(details?: boolean) -> string | Object`
fn _version() { _version(()) }
fn _version(details) {
    if js::truthy(details) {
        api::send(#{}, "GET /_api/version?details=true")
    } else {
        api::send(#{}, "GET /_api/version").version
    }
}

/// Describes the storage engine.
///
/// `db::_engine() -> Object`
fn _engine() { api::send(#{}, "GET /_api/engine") }

/// Returns the figures of the storage engine.
///
/// `db::_engineStats() -> Object`
fn _engineStats() { api::send(#{}, "GET /_api/engine/stats") }

/// Lists the endpoints on which the server listens.
///
/// `db::_endpoints() -> List`
fn _endpoints() { api::send(#{}, "GET /_api/endpoint") }

/// Describes the licence of the server.
///
/// `db::_getLicense() -> Object`
fn _getLicense() { api::send(#{}, "GET /_admin/license") }

/// Sets the licence of an Enterprise Edition. With `force`, it may expire sooner than the current one.
///
/// `db::_setLicense(license: string, force?: boolean) -> Object`
fn _setLicense(license) { _setLicense(license, false) }
fn _setLicense(license, force) {
    let parts = #{ query: #{ force: js::truthy(force) }, body: js::stringify(license) };
    api::send(#{}, "PUT /_admin/license", parts).result
}

/// Compacts all data of the server.
///
/// `db::_compact(options?: Object) -> Object`
fn _compact() { _compact(()) }
fn _compact(options) { api::send(#{}, "PUT /_admin/compact", #{ body: values::given_or(options, #{}) }) }

/// Makes later calls return new handles for collections and views.
///
/// `db::_flushCache() -> ()`
fn _flushCache() { data_sources::forget_all() }

/// Creates a collection.
///
/// `db::_create(name: string, properties?: Object, type?: any, options?: Object) -> collection`
///
/// `type` is 2, 3, "document" or "edge", or is left out. Options: `waitForSyncReplication`, `enforceReplicationFactor`.
fn _create(name) { _create(name, (), (), ()) }
fn _create(name, properties) { _create(name, properties, (), ()) }
fn _create(name, properties, type) { _create(name, properties, type, ()) }
fn _create(name, properties, type, options) {
    // In `_create(name, properties, options)`, the options take the place of the type.
    if !js::is_nil(type) && js::typeof(type) == "object" {
        return _create(name, properties, (), js::pick(type, global::CREATE_OPTIONS));
    }

    // The server decides what is valid, so it also gets properties that are not an object.
    let identity = #{ name: js::text(name), type: type_number(type) };
    let is_valid = js::is_nil(properties) || js::is_object(properties) && !js::is_list(properties);
    let body = if is_valid { js::assign(js::object(), properties, identity) } else { js::serialize(properties) };

    let flags = values::options(options, global::CREATE_OPTIONS);
    for flag in flags.keys() {
        flags[flag] = if js::truthy(flags[flag]) { 1 } else { 0 };
    }
    data_sources::handle_of("collection", api::send(#{}, "POST /_api/collection", #{ query: flags, body: body }))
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

/// Returns the collection with the given name or id; null if there is none. A name is remembered as for `member`.
///
/// `db::_collection(collection: string) -> collection`
fn _collection(name) { data_source("collection", name_of(name)) }

/// Returns the collection or view `db.NAME`; undefined if there is none. A collection is remembered until this script
/// drops it, changes the database or calls `_flushCache`.
///
/// `db::member(name: string) -> collection`
fn member(name) { js::defined(_collection(name)) ?? js::defined(_view(name)) }

/// Lists the collections of the current database, sorted by name.
///
/// `db::_collections() -> [collection]`
fn _collections() {
    let descriptions = api::send(#{}, "GET /_api/collection").result;
    js::map(sorted_by_name(descriptions), |description| data_sources::handle_of("collection", description))
}

/// Drops a collection, given by name, id or handle; a missing one is ignored.
///
/// `db::_drop(collection: any, options?: Object) -> ()`
fn _drop(collection) { _drop(collection, ()) }
fn _drop(collection, options) { js::apply_method(handle_for(collection), "drop", [options]) }

/// Removes all documents of a collection, given by name, id or handle.
///
/// `db::_truncate(collection: any) -> ()`
fn _truncate(collection) { js::apply_method(handle_for(collection), "truncate", []) }

/// Returns the document with the given id: `NAME/KEY`, or an object with `_id`.
///
/// `db::_document(id: any) -> Object`
fn _document(id) { collection_of(id).document(id) }

/// Returns whether there is a document with the given id.
///
/// `db::_exists(id: any) -> boolean`
fn _exists(id) {
    let missing = [errors::ARANGO_DOCUMENT_NOT_FOUND, errors::ARANGO_DATA_SOURCE_NOT_FOUND];
    documents::read(collection_of(id), id, (), missing) != ()
}

/// Replaces the document with the given id; the other arguments are those of a collection's `replace`.
///
/// `db::_replace(id: any, rest: List) -> Object`
fn _replace(id, rest) { change_document("replace", id, rest) }

/// Updates the document with the given id; the other arguments are those of a collection's `update`.
///
/// `db::_update(id: any, rest: List) -> Object`
fn _update(id, rest) { change_document("update", id, rest) }

/// Removes the document with the given id; the other arguments are those of a collection's `remove`.
///
/// `db::_remove(id: any, rest: List) -> Object`
fn _remove(id, rest) { change_document("remove", id, rest) }

/// Describes an index, given as `NAME/ID` or as an object with such an `id`.
///
/// `db::_index(index: any) -> Object`
fn _index(index) { collection_of_index(index).index(index) }

/// Drops an index, given as for `_index`.
///
/// `db::_dropIndex(index: any) -> boolean`
fn _dropIndex(index) { collection_of_index(index).dropIndex(index) }

/// Runs a query.
///
/// `db::_query(query: any, bindVars?: Object, cursorOptions?: Object, options?: Object) -> cursor`
///
/// `cursorOptions` are `count`, `batchSize` and `ttl`. Without `options`, that object may hold query options too. An
/// object with `query` and `bindVars`, such as a result of `aql`, takes the place of the first two arguments.
fn _query(query) { _query(query, (), (), ()) }
fn _query(query, bindVars) { _query(query, bindVars, (), ()) }
fn _query(query, bindVars, cursorOptions) { _query(query, bindVars, cursorOptions, ()) }
fn _query(query, bindVars, cursorOptions, options) {
    queries::execute(#{}, queries::body_of(query, bindVars, cursorOptions, options))
}

/// Returns a statement for the text of a query, or for an object with `query`; it sends no request.
///
/// `db::_createStatement(query: any, bindVars?: any, options?: any) -> statement`
///
/// As in arangosh, further arguments are ignored: bind parameters and options have to be members of the object.
/// Errors: a string, as in arangosh, if there is no query.
fn _createStatement(query, bindVars, options) { _createStatement(query) }
fn _createStatement(query, bindVars) { _createStatement(query) }
fn _createStatement(query) {
    let body = queries::body_of(query, (), (), ());
    queries::check_text(body);

    let statement = api::handle("statement", #{
        _query: body.query,
        _bindVars: if js::is_object(body.bindVars) { body.bindVars } else { #{} },
        _batchSize: js::NULL,
        _doCount: js::truthy(body.count),
        _stream: body.stream ?? false,
    });
    js::apply_method(statement, "setBatchSize", [body.batchSize]);
    statement._cache = if js::is_undefined(body.cache) { () } else { js::truthy(body.cache) };
    statement._options = if js::is_object(body.options) { body.options } else { () };
    statement._ttl = body.ttl;
    statement
}

/// Prints the plan of a query, if ArangoDB's module `@arangodb/aql/explainer` is on the module path.
///
/// `db::_explain(query: any, bindVars?: Object, options?: Object) -> ()`
///
/// Errors: those of the server; otherwise `port.unsupported` without that module.
fn _explain(query) { _explain(query, (), ()) }
fn _explain(query, bindVars) { _explain(query, bindVars, ()) }
fn _explain(query, bindVars, options) {
    let body = queries::body_of(query, bindVars, options, ());
    if explainer() != () {
        return explainer().explain(body);
    }

    // An invalid query still has to throw the server's error.
    _createStatement(body).explain();
    js::unsupported("the text of db._explain is not provided; db._createStatement(query).explain() returns the plan");
}

/// Runs a query and prints its profile, if ArangoDB's module `@arangodb/aql/explainer` is on the module path.
///
/// `db::_profileQuery(query: any, bindVars?: Object, options?: Object) -> ()`
///
/// Errors: those of the query; otherwise `port.unsupported` without that module.
fn _profileQuery(query) { _profileQuery(query, (), ()) }
fn _profileQuery(query, bindVars) { _profileQuery(query, bindVars, ()) }
fn _profileQuery(query, bindVars, options) {
    let body = queries::body_of(query, bindVars, options, ());
    body.options = js::assign(js::object(), body.options, #{ profile: 2 });
    if explainer() != () {
        return explainer().profileQuery(body);
    }

    // The query still runs, so that its own error comes first.
    queries::execute(#{}, body).dispose();
    js::unsupported("the text of db._profileQuery is not provided; use db._query with {profile: 2}, and getExtra()");
}

/// The module with which arangosh prints plans, or `()` if the user has none.
private fn explainer() {
    let name = "@arangodb/aql/explainer";
    try {
        return js::require(name);
    } catch (error) {
        if js::caught(error).kind != "import.not_found" {
            throw error;
        }
    }
}

/// Checks the syntax of a query, and returns `bindVars`, `collections` and `ast`.
///
/// `db::_parse(query: any) -> Object`
fn _parse(query) {
    api::send(#{}, "POST /_api/query", #{ body: js::pick(queries::body_of(query, (), (), ()), ["query"]) })
}

/// Begins a stream transaction on `spec.collections`; for an id, returns a handle without a request.
///
/// `db::_createTransaction(spec: any) -> transaction`
fn _createTransaction(spec) { transactions::open(spec) }

/// Lists `id` and `state` of the stream transactions.
///
/// `db::_transactions() -> List`
fn _transactions() { api::send(#{}, "GET /_api/transaction").transactions }

/// Runs `spec.action`, a JavaScript function or its text, as a transaction in the server, and returns its result.
///
/// `db::_executeTransaction(spec: Object) -> any`
///
/// If `action` is written as a function in the call, `agencysh port` keeps its source text.
/// Errors: 10 without `collections` or `action`; `port.unsupported` if `action` is a Rhai function.
fn _executeTransaction(spec) {
    let body = transactions::body_of(spec);
    if js::is_function(body.action) {
        body.action = js::text(body.action);
    }
    if !js::is_string(body.action) || body.action == "" {
        throw api::error(errors::BAD_PARAMETER, "a transaction needs an 'action'");
    }
    api::send(#{}, "POST /_api/transaction", #{ body: body }).result
}

/// Creates a view.
///
/// `db::_createView(name: string, type: string, properties?: Object) -> view`
fn _createView(name, type) { _createView(name, type, ()) }
fn _createView(name, type, properties) {
    let body = js::assign(js::object(#{}), properties, #{ name: name, type: type });
    data_sources::handle_of("view", api::send(#{}, "POST /_api/view", #{ body: body }))
}

/// Returns the view with the given name or id; null if there is none.
///
/// `db::_view(name: string) -> view`
fn _view(name) { data_source("view", name) }

/// Lists the views of the current database, sorted by name.
///
/// `db::_views() -> [view]`
fn _views() {
    let descriptions = api::send(#{}, "GET /_api/view").result;
    js::map(sorted_by_name(descriptions), |description| data_sources::handle_of("view", description))
}

/// Drops a view, given by name, id or handle; a missing one is ignored.
///
/// `db::_dropView(view: any) -> ()`
fn _dropView(view) { js::apply_method(api::handle("view", #{ _name: name_of(view) }), "drop", []) }

/// Returns the replicated log with the given id; null if there is none.
///
/// `db::_replicatedLog(id: any) -> replicated_log`
fn _replicatedLog(id) {
    let status = api::send(#{ id: id }, "GET /_api/log/{id}", global::MAY_BE_MISSING);
    if status == () { js::NULL } else { log_handle(id) }
}

/// Creates a replicated log.
///
/// `db::_createReplicatedLog(spec: Object) -> replicated_log`
fn _createReplicatedLog(spec) { log_handle(api::send(#{}, "POST /_api/log", #{ body: spec }).result.id) }

/// Converts the `type` of `_create` for the server. A number is passed on, and any word but "edge" means documents.
private fn type_number(type) {
    if type == "edge" {
        global::EDGE_TYPE
    } else if js::is_nil(type) || js::is_nan(js::number(type)) {
        global::DOCUMENT_TYPE
    } else {
        type
    }
}

private fn name_of(source) { if js::is_object(source) { source._name } else { source } }

/// Returns the remembered handle of a collection or view, or else asks the server; null if there is none.
private fn data_source(kind, name) {
    let known = data_sources::find(kind, name);
    if known != () {
        return known;
    }

    let description = description_of(kind, name);
    if description == () { js::NULL } else { data_sources::handle_of(kind, description) }
}

/// Asks the server for a collection or view; `()` if there is none.
private fn description_of(kind, name) {
    // Without a name, the route would be the one that lists them all.
    if name != "" {
        api::send(#{ kind: kind, name: name }, "GET /_api/{kind}/{name}", global::MAY_BE_MISSING)
    }
}

private fn sorted_by_name(sources) { js::sort_by(sources, |source| source.name.to_lower()) }

/// A handle for a collection that need not exist.
private fn handle_for(collection) {
    if js::is_object(collection) {
        return collection;
    }
    data_sources::find("collection", collection) ?? api::handle("collection", #{ _name: collection })
}

private fn collection_of(id) { handle_for(documents::collection_name(id)) }

/// Calls the method "replace", "update" or "remove" on the collection that `id` names. A list of ids is refused.
private fn change_document(method, id, arguments) {
    if js::is_list(id) {
        let is_removal = method == "remove";
        let number = if is_removal { errors::ARANGO_DOCUMENT_HANDLE_BAD } else { errors::ARANGO_DOCUMENT_TYPE_INVALID };
        throw api::error(number, errors::message_of(number), number);
    }

    // Unlike the methods of a collection, these functions ignore a `_rev` in the data.
    let collection = js::assign(js::create(collection_of(id)), #{ _ignoresRevisionInData: method != "remove" });
    js::apply_method(collection, method, js::chain([id], arguments))
}

private fn collection_of_index(index) {
    let id = js::text(if js::is_object(index) { index?.id } else { index });
    if !id.contains("/") {
        throw api::error(errors::ARANGO_INDEX_HANDLE_BAD);
    }
    handle_for(id.split("/")[0])
}

private fn log_handle(id) { api::handle("replicated_log", #{ _id: id }) }
