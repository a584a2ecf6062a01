//! Databases, collections, documents and queries of the current server: a coordinator, or a single server.
//!
//! `arango::reconnect` selects another server. Properties and definitions use ArangoDB's names; options use snake_case.
//! An error of the server has the kind `arango.error`, its number as `error_num`, and the HTTP status as `code`. A
//! request waits for up to `arango::timeout()`, even during a failover, and is never repeated. After
//! `arango.timeout`, a change may or may not have been made. ArangoDB chooses the defaults that are not stated.
//!
//! The emulator has no transactions, views, analyzers and tasks, and it neither explains nor tracks queries.
//! Option `timeout: seconds`: for all requests together; by default each has `arango::timeout()`.
//!
//! ```rhai
//! let orders = db::create("orders", #{ numberOfShards: 3, replicationFactor: 2 });
//! orders.insert([#{ coins: 3 }, #{ coins: 8 }]);
//! assert::equal(orders.count(), 2);
//! assert::equal(db::query("FOR order IN orders FILTER order.coins > @least RETURN order.coins", #{ least: 5 }), [8]);
//! ```

import "<stdlib>/db/adapter" as adapter;

/// Returns the name of the current database.
///
/// `db::name() -> string`
fn name() { arango::database() }

/// Changes the current database.
///
/// `db::use_database(database: string, options?: map) -> ()`
///
/// Errors: 1228 if it does not exist; nothing has changed then.
fn use_database(name, options) { send("db", "_useDatabase", [name], options); () }

/// Creates a database; `properties` include `replicationFactor` and `replicationVersion`.
///
/// `db::create_database(name: string, properties?: map, options?: map) -> ()`
fn create_database(name) { create_database(name, #{}) }
fn create_database(name, properties, options) {
    adapter::check_maps("db::create_database(name, properties, options)", properties, options);
    send("db", "_createDatabase", [name, properties], options);
    ()
}

/// Drops a database.
///
/// `db::drop_database(database: string, options?: map) -> ()`
fn drop_database(name, options) { send("db", "_dropDatabase", [name], options); () }

/// Lists the names of the databases.
///
/// `db::databases(options?: map) -> array`
fn databases(options) { send("db", "_databases", [], options) }

/// Returns the properties of the current database.
///
/// `db::properties(options?: map) -> map`
fn properties(options) { send("db", "_properties", [], options) }

/// Creates a collection and returns it; its methods are in `db/collection`.
///
/// `db::create(name: string, properties?: map, options?: map) -> Collection`
///
/// `properties` include `numberOfShards`, `replicationFactor`, and `type`, which is 3 for edges.
/// Option `wait_for_sync_replication: boolean`: true by default.
/// Option `enforce_replication_factor: boolean`: true by default.
/// Options of `collection`.
/// Errors: `argument.invalid` for an option among the properties, or the reverse.
fn create(name) { create(name, #{}, #{}) }
fn create(name, properties, options) {
    adapter::check_maps("db::create(name, properties, options)", properties, options);
    let sent = adapter::options(options);
    sent.remove("database");
    let arguments = [name, properties, properties?.type, sent];
    adapter::collection(in_database(options, |limit| handle("db", "_create", arguments, limit)))
}

/// Returns the collection with a name or an id, in the current database or that of the option `database`.
///
/// `db::collection(collection: string, options?: map) -> Collection`
///
/// Option `database: string`: the current one by default.
/// Options of `databases`.
/// Errors: 1203 if there is none.
fn collection(collection_name, options) {
    in_database(options, |limit| {
        let existing = handle("db", "_collection", [collection_name], limit);
        adapter::collection(existing ?? missing(`collection '${collection_name}'`))
    })
}

/// Lists the names of the collections, including system collections.
///
/// `db::collections(options?: map) -> array`
fn collections(options) { send("db", "_collections", [], options).map(|collection| collection._name) }

/// Drops a collection, in the current database or that of the option `database`; a missing one is no error.
///
/// `db::drop(collection: Collection | string, options?: map) -> ()`
///
/// Options of `collection`.
fn drop(target, options) {
    if type_of(target) == "Collection" {
        return target.drop(options.filter(|name, value| value != ()));
    }

    in_database(options, |limit| send("db", "_drop", [target], limit))
}

/// Returns the document with an id, `NAME/KEY`.
///
/// `db::document(id: string, options?: map) -> map`
///
/// Errors: 1202 if there is none.
fn document(id, options) { send("db", "_document", [id], options) }

/// Runs an AQL query, and returns all rows.
///
/// `db::query(text: string, bind_vars?: map, options?: map) -> array`
///
/// Option `batch_size: integer`.
/// Option `count: boolean`.
/// Option `full_count: boolean`.
/// Option `ttl: seconds`.
/// Option `stream: boolean`.
/// Option `cache: boolean`.
/// Option `max_runtime: seconds`.
/// Option `memory_limit: integer`.
/// Option `optimizer: map`.
/// Option `profile: boolean | integer`.
/// Option `fail_on_warning: boolean`.
/// Option `allow_dirty_reads: boolean`.
/// Options of `databases`.
fn query(text) { query(text, #{}, #{}) }
fn query(text, bind_vars, options) {
    adapter::rows(js::require("arangosh/db"), "_query", text, take(bind_vars), options)
}

/// Like `query`, but returns a cursor, for rows one by one and for statistics; its methods are in `db/cursor`.
///
/// `db::cursor(text: string, bind_vars?: map, options?: map) -> Cursor`
///
/// Options of `query`.
fn cursor(text) { cursor(text, #{}, #{}) }
fn cursor(text, bind_vars, options) {
    adapter::cursor(js::require("arangosh/db"), "_query", text, take(bind_vars), options)
}

/// Returns `plan`, `warnings` and `stats` of a query without running it.
///
/// `db::explain(text: string, bind_vars?: map, options?: map) -> map`
fn explain(text) { explain(text, #{}) }
fn explain(text, bind_vars, options) {
    let statement = handle("db", "_createStatement", [#{ query: text, bindVars: bind_vars }], #{});
    adapter::value(statement, "explain", [], options)
}

/// Checks the syntax of a query, and returns `bindVars`, `collections` and `ast`.
///
/// `db::parse(text: string, options?: map) -> map`
fn parse(text, options) { send("db", "_parse", [text], options) }

/// Lists the running queries.
///
/// `db::running_queries(options?: map) -> array`
fn running_queries(options) { send("aql/queries", "current", [], options) }

/// Lists the slow queries.
///
/// `db::slow_queries(options?: map) -> array`
fn slow_queries(options) { send("aql/queries", "slow", [], options) }

/// Kills a running query.
///
/// `db::kill_query(id: string, options?: map) -> ()`
fn kill_query(id, options) { send("aql/queries", "kill", [id], options); () }

/// Begins a stream transaction; its methods are in `db/transaction`.
///
/// `db::begin(collections: map, options?: map) -> Transaction`
///
/// In `collections`, the members `read`, `write` and `exclusive` are each a name or an array of names.
/// Option `allow_implicit: boolean`.
/// Option `lock_timeout: seconds`.
/// Option `max_transaction_size: integer`.
/// Option `wait_for_sync: boolean`.
/// Options of `databases`.
fn begin(collections, options) {
    let spec = adapter::options(options) + #{ collections: collections };
    let object = handle("db", "_createTransaction", [spec], options);
    new_handle("Transaction", `transaction ${object._id}`, #{ id: object._id, _handle: object })
}

/// Lists `id` and `state` of the stream transactions.
///
/// `db::transactions(options?: map) -> array`
fn transactions(options) { send("db", "_transactions", [], options) }

/// Runs the text of a JavaScript function as a transaction in the server, and returns its result.
///
/// `db::execute_transaction(collections: map, action: string, options?: map) -> any`
///
/// `collections` is as for `begin`.
/// Option `params: any`: the argument of the function.
/// Options of `begin`.
fn execute_transaction(collections, action, options) {
    let spec = adapter::options(options) + #{ collections: collections, action: action };
    send("db", "_executeTransaction", [spec], options)
}

/// Creates a view.
///
/// `db::create_view(name: string, type: string, properties?: map, options?: map) -> ()`
fn create_view(name, type) { create_view(name, type, #{}) }
fn create_view(name, type, properties, options) {
    adapter::check_maps("db::create_view(name, type, properties, options)", properties, options);
    send("db", "_createView", [name, type, properties], options);
    ()
}

/// Lists the names of the views.
///
/// `db::views(options?: map) -> array`
fn views(options) { send("db", "_views", [], options).map(|view| view._name) }

/// Returns the properties of a view, after applying any `changes`.
///
/// `db::view_properties(name: string, changes?: map, options?: map) -> map`
///
/// Errors: 1203 if there is no such view.
fn view_properties(name) { view_properties(name, ()) }
fn view_properties(view_name, changes, options) {
    adapter::check_maps("db::view_properties(name, changes, options)", changes, options);
    adapter::within(options, || {
        let existing = handle("db", "_view", [view_name], #{});
        let view = existing ?? missing(`view '${view_name}'`);
        adapter::value(view, "properties", [changes])
    })
}

/// Drops a view; a missing one is no error.
///
/// `db::drop_view(name: string, options?: map) -> ()`
fn drop_view(name, options) { send("db", "_dropView", [name], options) }

/// Creates an analyzer, and returns its definition.
///
/// `db::create_analyzer(name: string, type: string, properties?: map, features?: array, options?: map) -> map`
fn create_analyzer(name, type) { create_analyzer(name, type, (), ()) }
fn create_analyzer(name, type, properties) { create_analyzer(name, type, properties, ()) }
fn create_analyzer(name, type, properties, features, options) {
    send("analyzers", "save", [name, type, properties, features], options)
}

/// Lists the definitions of the analyzers.
///
/// `db::analyzers(options?: map) -> array`
fn analyzers(options) { send("analyzers", "toArray", [], options).map(|analyzer| analyzer._data) }

/// Drops an analyzer that is not in use.
///
/// `db::drop_analyzer(name: string, options?: map) -> ()`
fn drop_analyzer(name, options) { send("analyzers", "remove", [name], options) }

/// Creates a user.
///
/// `db::create_user(name: string, password: string, options?: map) -> ()`
fn create_user(name, password, options) { send("users", "save", [name, password], options); () }

/// Lists `user`, `active` and `extra` of all users.
///
/// `db::users(options?: map) -> array`
fn users(options) { send("users", "all", [], options) }

/// Sets the access level of a user for a database: "rw", "ro" or "none".
///
/// `db::grant(user: string, database: string, level: string, options?: map) -> ()`
fn grant(user, database, level, options) { send("users", "grantDatabase", [user, database, level], options); () }

/// Removes a user.
///
/// `db::drop_user(name: string, options?: map) -> ()`
fn drop_user(name, options) { send("users", "remove", [name], options) }

/// Registers a task, whose `command` is JavaScript that runs in the server, and returns its description.
///
/// `db::create_task(definition: map, options?: map) -> map`
fn create_task(definition, options) { send("tasks", "register", [definition], options) }

/// Lists the tasks.
///
/// `db::tasks(options?: map) -> array`
fn tasks(options) { send("tasks", "get", [], options) }

/// Removes a task.
///
/// `db::drop_task(id: string, options?: map) -> ()`
fn drop_task(id, options) { send("tasks", "unregister", [id], options); () }

/// Calls a function of a module of `arangosh`, and returns the result as maps and arrays.
private fn send(library, method, arguments, limit) {
    adapter::value(js::require("arangosh/" + library), method, arguments, limit)
}

/// Like `send`, for a result that is an object with methods.
private fn handle(library, method, arguments, limit) {
    adapter::handle(js::require("arangosh/" + library), method, arguments, limit)
}

/// Calls `action` in the database of the options, with the options as the argument.
private fn in_database(options, action) {
    let current = name();
    arango::set_database(options.database ?? current);
    errors::finally(|| action.call(options), || arango::set_database(current))
}

/// Throws the error that the server has for something that does not exist.
private fn missing(description) {
    let message = `there is no ${description} in database '${name()}'`;
    let error = errors::make(errors::ARANGO_DATA_SOURCE_NOT_FOUND, message);
    throw error + #{ kind: "arango.error", code: 404 };
}
