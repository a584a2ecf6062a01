//! Databases, collections, documents and queries of the current server: a coordinator, or a single server.
//!
//! `arango::reconnect` selects another server. Properties and definitions use ArangoDB's names; options use snake_case.
//! An error of the server has the kind `arango.error`, its number as `error_num`, and the HTTP status as `code`. A
//! request waits for up to `arango::timeout()`, even during a failover, and is never repeated.
//!
//! The emulator has no transactions, views, analyzers and tasks, and it neither explains nor tracks queries.
//!
//! ```rhai
//! import "db" as db;
//! let orders = db::create("orders", #{ numberOfShards: 3, replicationFactor: 2 });
//! orders.insert([#{ coins: 3 }, #{ coins: 8 }]);
//! assert::equal(orders.count(), 2);
//! assert::equal(db::query("FOR order IN orders FILTER order.coins > @least RETURN order.coins", #{ least: 5 }), [8]);
//! ```

import "db/adapter" as adapter;

const TRANSACTION_OPTIONS = ["allow_implicit", "lock_timeout", "max_transaction_size", "wait_for_sync"];

/// Returns the name of the current database.
///
/// `db::name() -> string`
fn name() { arango::database() }

/// Changes the current database.
///
/// `db::use_database(database: string) -> ()`
///
/// Errors: 1228 if it does not exist; nothing has changed then.
fn use_database(name) { send("db", "_useDatabase", [name]); () }

/// Creates a database; `properties` include `replicationFactor` and `replicationVersion`.
///
/// `db::create_database(name: string, properties?: map) -> ()`
fn create_database(name) { create_database(name, #{}) }
fn create_database(name, properties) { send("db", "_createDatabase", [name, properties]); () }

/// Drops a database.
///
/// `db::drop_database(database: string) -> ()`
fn drop_database(name) { send("db", "_dropDatabase", [name]); () }

/// Lists the names of the databases.
///
/// `db::databases() -> array`
fn databases() { send("db", "_databases", []) }

/// Returns the properties of the current database.
///
/// `db::properties() -> map`
fn properties() { send("db", "_properties", []) }

/// Creates a collection and returns it; its methods are in `db/collection`.
///
/// `db::create(name: string, properties?: map, options?: map) -> Collection`
///
/// `properties` include `numberOfShards`, `replicationFactor`, and `type`, which is 3 for edges.
/// Options: `wait_for_sync_replication`, `enforce_replication_factor`; both are true by default.
fn create(name) { create(name, #{}, #{}) }
fn create(name, properties) { create(name, properties, #{}) }
fn create(name, properties, options) {
    let options = adapter::options(options, ["enforce_replication_factor", "wait_for_sync_replication"]);
    adapter::collection(handle("db", "_create", [name, properties, properties?.type, options]))
}

/// Returns the collection with a name or an id.
///
/// `db::collection(collection: string) -> Collection`
///
/// Errors: 1203 if there is none.
fn collection(name) {
    let existing = handle("db", "_collection", [name]);
    adapter::collection(existing ?? missing(errors::ARANGO_DATA_SOURCE_NOT_FOUND, `collection '${name}'`))
}

/// Lists the names of the collections, including system collections.
///
/// `db::collections() -> array`
fn collections() { send("db", "_collections", []).map(|collection| collection._name) }

/// Drops a collection; a missing one is no error.
///
/// `db::drop(collection: Collection | string) -> ()`
fn drop(collection) {
    if type_of(collection) == "Collection" { collection.drop() } else { send("db", "_drop", [collection]) }
}

/// Returns the document with an id, `NAME/KEY`.
///
/// `db::document(id: string) -> map`
///
/// Errors: 1202 if there is none.
fn document(id) { send("db", "_document", [id]) }

/// Runs an AQL query, and returns all rows.
///
/// `db::query(text: string, bind_vars?: map, options?: map) -> array`
///
/// Options: `batch_size`, `count`, `ttl`, `full_count`, `stream`, `cache`, `max_runtime`, `memory_limit`, `optimizer`,
/// `profile`, `fail_on_warning`, `allow_dirty_reads`.
fn query(text) { query(text, #{}, #{}) }
fn query(text, bind_vars) { query(text, bind_vars, #{}) }
fn query(text, bind_vars, options) { cursor(text, take(bind_vars), options).rest() }

/// Like `query`, but returns a cursor, for rows one by one and for statistics; its methods are in `db/cursor`.
///
/// `db::cursor(text: string, bind_vars?: map, options?: map) -> Cursor`
fn cursor(text) { cursor(text, #{}, #{}) }
fn cursor(text, bind_vars) { cursor(text, bind_vars, #{}) }
fn cursor(text, bind_vars, options) {
    adapter::cursor(js::require("arangosh/db"), "_query", text, take(bind_vars), options)
}

/// Returns `plan`, `warnings` and `stats` of a query without running it.
///
/// `db::explain(text: string, bind_vars?: map) -> map`
fn explain(text) { explain(text, #{}) }
fn explain(text, bind_vars) {
    adapter::value(handle("db", "_createStatement", [#{ query: text, bindVars: bind_vars }]), "explain", [])
}

/// Checks the syntax of a query, and returns `bindVars`, `collections` and `ast`.
///
/// `db::parse(text: string) -> map`
fn parse(text) { send("db", "_parse", [text]) }

/// Lists the running queries.
///
/// `db::running_queries() -> array`
fn running_queries() { send("aql/queries", "current", []) }

/// Lists the slow queries.
///
/// `db::slow_queries() -> array`
fn slow_queries() { send("aql/queries", "slow", []) }

/// Kills a running query.
///
/// `db::kill_query(id: string) -> ()`
fn kill_query(id) { send("aql/queries", "kill", [id]); () }

/// Begins a stream transaction; its methods are in `db/transaction`.
///
/// `db::begin(collections: map, options?: map) -> Transaction`
///
/// In `collections`, the members `read`, `write` and `exclusive` are each a name or an array of names.
/// Options: `allow_implicit`, `lock_timeout`, `max_transaction_size`, `wait_for_sync`.
fn begin(collections) { begin(collections, #{}) }
fn begin(collections, options) {
    let spec = adapter::options(options, global::TRANSACTION_OPTIONS) + #{ collections: collections };
    let object = handle("db", "_createTransaction", [spec]);
    new_handle("Transaction", `transaction ${object._id}`, #{ id: object._id, _handle: object })
}

/// Lists `id` and `state` of the stream transactions.
///
/// `db::transactions() -> array`
fn transactions() { send("db", "_transactions", []) }

/// Runs the text of a JavaScript function as a transaction in the server, and returns its result.
///
/// `db::execute_transaction(collections: map, action: string, options?: map) -> any`
///
/// The other arguments are as for `begin`; the option `params` is the argument of the function.
fn execute_transaction(collections, action) { execute_transaction(collections, action, #{}) }
fn execute_transaction(collections, action, options) {
    let options = adapter::options(options, global::TRANSACTION_OPTIONS + ["params"]);
    send("db", "_executeTransaction", [options + #{ collections: collections, action: action }])
}

/// Creates a view.
///
/// `db::create_view(name: string, type: string, properties?: map) -> ()`
fn create_view(name, type) { create_view(name, type, #{}) }
fn create_view(name, type, properties) { send("db", "_createView", [name, type, properties]); () }

/// Lists the names of the views.
///
/// `db::views() -> array`
fn views() { send("db", "_views", []).map(|view| view._name) }

/// Returns the properties of a view, after applying any `changes`.
///
/// `db::view_properties(name: string, changes?: map) -> map`
///
/// Errors: 1203 if there is no such view.
fn view_properties(name) { view_properties(name, ()) }
fn view_properties(name, changes) {
    let view = handle("db", "_view", [name]) ?? missing(errors::ARANGO_DATA_SOURCE_NOT_FOUND, `view '${name}'`);
    adapter::value(view, "properties", [changes])
}

/// Drops a view; a missing one is no error.
///
/// `db::drop_view(name: string) -> ()`
fn drop_view(name) { send("db", "_dropView", [name]) }

/// Creates an analyzer, and returns its definition.
///
/// `db::create_analyzer(name: string, type: string, properties?: map, features?: array) -> map`
fn create_analyzer(name, type) { create_analyzer(name, type, (), ()) }
fn create_analyzer(name, type, properties) { create_analyzer(name, type, properties, ()) }
fn create_analyzer(name, type, properties, features) { send("analyzers", "save", [name, type, properties, features]) }

/// Lists the definitions of the analyzers.
///
/// `db::analyzers() -> array`
fn analyzers() { send("analyzers", "toArray", []).map(|analyzer| analyzer._data) }

/// Drops an analyzer that is not in use.
///
/// `db::drop_analyzer(name: string) -> ()`
fn drop_analyzer(name) { send("analyzers", "remove", [name]) }

/// Creates a user.
///
/// `db::create_user(name: string, password: string) -> ()`
fn create_user(name, password) { send("users", "save", [name, password]); () }

/// Lists `user`, `active` and `extra` of all users.
///
/// `db::users() -> array`
fn users() { send("users", "all", []) }

/// Sets the access level of a user for a database: "rw", "ro" or "none".
///
/// `db::grant(user: string, database: string, level: string) -> ()`
fn grant(user, database, level) { send("users", "grantDatabase", [user, database, level]); () }

/// Removes a user.
///
/// `db::drop_user(name: string) -> ()`
fn drop_user(name) { send("users", "remove", [name]) }

/// Registers a task, whose `command` is JavaScript that runs in the server, and returns its description.
///
/// `db::create_task(definition: map) -> map`
fn create_task(definition) { send("tasks", "register", [definition]) }

/// Lists the tasks.
///
/// `db::tasks() -> array`
fn tasks() { send("tasks", "get", []) }

/// Removes a task.
///
/// `db::drop_task(id: string) -> ()`
fn drop_task(id) { send("tasks", "unregister", [id]); () }

/// Calls a function of a module of `arangosh`, and returns the result as maps and arrays.
private fn send(library, method, arguments) { adapter::value(js::require("arangosh/" + library), method, arguments) }

/// Like `send`, for a result that is an object with methods.
private fn handle(library, method, arguments) { adapter::handle(js::require("arangosh/" + library), method, arguments) }

/// Throws the error that the server has for something that does not exist.
private fn missing(number, description) {
    let error = errors::make(number, `there is no ${description} in database '${name()}'`);
    throw error + #{ kind: "arango.error", code: 404 };
}
