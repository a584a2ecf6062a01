//! Databases, collections, documents and queries of the current server: a coordinator, or a single server.
//!
//! In place of an agent, a coordinator of the run's cluster is used; without one, the error is `arango.no_coordinator`.
//! `arango::reconnect` selects another server. Properties and definitions use ArangoDB's names; options use snake_case.
//! An error of the server has the kind `arango.error`, its number as `error_num`, and the HTTP status as `code`. A
//! request waits for up to `arango::timeout()`, even during a failover, and is never repeated. If the response to a
//! change is lost or late, the error is `arango.unknown_outcome`, and the change may or may not have been made. A query
//! counts as a change if it has a keyword such as `INSERT`. ArangoDB chooses the defaults that are not stated.
//!
//! A collection, cursor or transaction stays with its cluster. It follows a reconnect to another server there, and
//! keeps its connection after one to a server that is not known to belong to that cluster.
//!
//! For the rest of ArangoDB's API, such as views, analyzers and tasks, use `arango::request`. The emulator has no
//! transactions, and does not explain queries.
//! Option `timeout: seconds`: for all requests together; by default each has `arango::timeout()`.
//!
//! ```rhai
//! let orders = db::create("orders", #{ numberOfShards: 3, replicationFactor: 2 });
//! orders.insert([#{ coins: 3 }, #{ coins: 8 }]);
//! assert::equal(orders.count(), 2);
//! assert::equal(db::query("FOR order IN orders FILTER order.coins > @least RETURN order.coins", #{ least: 5 }), [8]);
//! ```

import "<stdlib>/db/support" as support;

const COLLECTION_OPTIONS = support::REQUEST_OPTIONS + #{ database: "string" };
const CREATE_OPTIONS = COLLECTION_OPTIONS + #{
    wait_for_sync_replication: "boolean",
    enforce_replication_factor: "boolean",
};
const ACCESS_KINDS = ["read", "write", "exclusive"];
const TRANSACTION_OPTIONS = support::REQUEST_OPTIONS + #{
    allow_implicit: "boolean",
    lock_timeout: "seconds",
    max_transaction_size: "integer",
    wait_for_sync: "boolean",
};

/// Returns the name of the current database.
///
/// `db::name() -> string`
fn name() { arango::database() }

/// Changes the current database.
///
/// `db::use_database(database: string, options?: map) -> ()`
///
/// Errors: 1228 if it does not exist; the current database is then unchanged.
fn use_database(name) { use_database(name, #{}) }
fn use_database(name, options) {
    let options = errors::check_options(options, support::REQUEST_OPTIONS);
    support::send("GET", "/_api/database/current", (), #{ database: name }, options);
    arango::set_database(name);
    ()
}

/// Creates a database; `properties` include `replicationFactor` and `replicationVersion`.
///
/// `db::create_database(name: string, properties?: map, options?: map) -> ()`
fn create_database(name) { create_database(name, #{}) }
fn create_database(name, properties) { create_database(name, properties, #{}) }
fn create_database(name, properties, options) {
    let options = errors::check_options(options, support::REQUEST_OPTIONS, "other keys belong in the properties");
    let properties = support::plain(take(properties));
    support::check_maps("db::create_database(name, properties, options)", properties, options);
    send("POST", "/_api/database", #{ name: name, options: properties }, options);
    ()
}

/// Drops a database.
///
/// `db::drop_database(database: string, options?: map) -> ()`
fn drop_database(name) { drop_database(name, #{}) }
fn drop_database(name, options) {
    let options = errors::check_options(options, support::REQUEST_OPTIONS);
    send("DELETE", path("database", name), (), options);
    ()
}

/// Lists the names of the databases.
///
/// `db::databases(options?: map) -> array`
fn databases() { databases(#{}) }
fn databases(options) {
    let options = errors::check_options(options, support::REQUEST_OPTIONS);
    support::send("GET", "/_api/database", (), #{ database: "_system" }, options).result
}

/// Returns the properties of the current database.
///
/// `db::properties(options?: map) -> map`
fn properties() { properties(#{}) }
fn properties(options) {
    let options = errors::check_options(options, support::REQUEST_OPTIONS);
    get_body("/_api/database/current", options).result
}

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
fn create(collection_name, properties) { create(collection_name, properties, #{}) }
fn create(collection_name, properties, options) {
    let options = errors::check_options(options, global::CREATE_OPTIONS, "other keys belong in the properties");
    let properties = support::plain(take(properties));

    support::check_maps("db::create(name, properties, options)", properties, options);
    let database = options.database ?? name();
    let query = #{
        waitForSyncReplication: query_flag(options.wait_for_sync_replication),
        enforceReplicationFactor: query_flag(options.enforce_replication_factor),
    };
    let body = (properties ?? #{}) + #{ name: collection_name };
    body.type = switch body?.type {
        () | "document" => support::DOCUMENT_COLLECTION,
        "edge" => support::EDGE_COLLECTION,
        _ => body.type,
    };

    support::with_origin(options, |origin| {
        let created = support::send("POST", "/_api/collection", body, #{ database: database, query: query }, #{});
        support::collection(created, origin, database, ())
    })
}

/// Returns the collection with the given name or id, in the current database or that of the option `database`.
///
/// `db::collection(collection: string, options?: map) -> Collection`
///
/// Option `database: string`: the current one by default.
/// Options of `databases`.
/// Errors: 1203 if there is none.
fn collection(collection_name) { collection(collection_name, #{}) }
fn collection(collection_name, options) {
    let options = errors::check_options(options, global::COLLECTION_OPTIONS);

    let database = options.database ?? name();
    support::check_collection(#{ database: database }, collection_name);
    let parts = #{ database: database, unless: [errors::ARANGO_DATA_SOURCE_NOT_FOUND] };
    let collection_path = path("collection", collection_name);
    support::with_origin(options, |origin| {
        let existing = support::send("GET", collection_path, (), parts, #{});
        if existing == () {
            let message = `there is no collection '${collection_name}' in database '${database}'`;
            throw support::error(errors::ARANGO_DATA_SOURCE_NOT_FOUND, message) + #{ code: 404 };
        }
        support::collection(existing, origin, database, ())
    })
}

/// Lists the names of the collections, including system collections.
///
/// `db::collections(options?: map) -> array`
fn collections() { collections(#{}) }
fn collections(options) {
    let options = errors::check_options(options, support::REQUEST_OPTIONS);
    let names = get_body("/_api/collection", options).result.map(|description| description.name);
    names.sort(|first, second| if first.to_lower() < second.to_lower() { -1 } else { 1 });
    names
}

/// Drops a collection, in the current database or that of the option `database`; a missing one is ignored.
///
/// `db::drop(collection: Collection | string, options?: map) -> ()`
///
/// A `Collection` is dropped in its own cluster and database.
/// Options of `collection`.
fn drop(target) { drop(target, #{}) }
fn drop(target, options) {
    let options = errors::check_options(options, global::COLLECTION_OPTIONS);
    if type_of(target) == "Collection" {
        return target.drop(options.filter(|name, value| value != ()));
    }

    let parts = #{ database: options.database, unless: [errors::ARANGO_DATA_SOURCE_NOT_FOUND] };
    support::send("DELETE", path("collection", target), (), parts, options);
    ()
}

/// Returns the document with the given id: `NAME/KEY`, or a map with `_id`.
///
/// `db::document(selector: string | map, options?: map) -> map`
///
/// Errors: 1202 if there is none.
fn document(selector) { document(selector, #{}) }
fn document(selector, options) {
    let options = errors::check_options(options, support::REQUEST_OPTIONS);
    let selector = support::plain(take(selector));

    let id = if type_of(selector) == "map" { selector?._id } else { selector };
    if type_of(id) != "string" || !id.contains("/") {
        throw support::error(errors::ARANGO_DOCUMENT_HANDLE_BAD);
    }
    support::collection(#{ name: id.split("/")[0] }, (), name(), ()).get(selector, options)
}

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
fn query(text, bind_vars) { query(text, take(bind_vars), #{}) }
fn query(text, bind_vars, options) {
    let options = errors::check_options(options, support::QUERY_OPTIONS, "other keys belong in the bind_vars");
    support::rows(#{}, text, take(bind_vars), options)
}

/// Like `query`, but returns a cursor, for rows one by one and for statistics; its methods are in `db/cursor`.
///
/// `db::cursor(text: string, bind_vars?: map, options?: map) -> Cursor`
///
/// Options of `query`.
fn cursor(text) { cursor(text, #{}, #{}) }
fn cursor(text, bind_vars) { cursor(text, take(bind_vars), #{}) }
fn cursor(text, bind_vars, options) {
    let options = errors::check_options(options, support::QUERY_OPTIONS, "other keys belong in the bind_vars");

    support::with_origin(options, |origin| {
        let batch = support::first_batch(#{}, text, take(bind_vars), options + #{ timeout: () });
        let properties = #{ _origin: origin, _database: name(), _count: batch?.count };
        properties._state = cell::create(#{ batch: take(batch), position: 0 });
        new_handle("Cursor", "cursor", properties)
    })
}

/// Returns `plan`, `warnings` and `stats` of a query without running it.
///
/// `db::explain(text: string, bind_vars?: map, options?: map) -> map`
fn explain(text) { explain(text, #{}) }
fn explain(text, bind_vars) { explain(text, bind_vars, #{}) }
fn explain(text, bind_vars, options) {
    let options = errors::check_options(options, support::REQUEST_OPTIONS, "other keys belong in the bind_vars");
    support::without_status(ask("/_api/explain", #{ query: text, bindVars: bind_vars }, options))
}

/// Checks the syntax of a query, and returns `bindVars`, `collections` and `ast`.
///
/// `db::parse(text: string, options?: map) -> map`
fn parse(text) { parse(text, #{}) }
fn parse(text, options) {
    let options = errors::check_options(options, support::REQUEST_OPTIONS);
    support::without_status(ask("/_api/query", #{ query: text }, options))
}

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
fn begin(collections) { begin(collections, #{}) }
fn begin(collections, options) {
    let options = errors::check_options(options, global::TRANSACTION_OPTIONS);
    let body = transaction_body(collections, options);
    support::with_origin(options, |origin| {
        let id = ask("/_api/transaction/begin", body, #{}).result.id;
        let state = cell::create(#{ has_ended: false });
        new_handle("Transaction", `transaction ${id}`, #{ id: id, _origin: origin, _database: name(), _state: state })
    })
}

/// Lists `id` and `state` of the stream transactions.
///
/// `db::transactions(options?: map) -> array`
fn transactions() { transactions(#{}) }
fn transactions(options) {
    let options = errors::check_options(options, support::REQUEST_OPTIONS);
    get_body("/_api/transaction", options).transactions
}

/// Runs the source code of a JavaScript function as a transaction in the server, and returns its result.
///
/// `db::execute_transaction(collections: map, action: string, options?: map) -> any`
///
/// `collections` is as for `begin`.
/// Option `params: any`: the argument of the function.
/// Options of `begin`.
fn execute_transaction(collections, action) { execute_transaction(collections, action, #{}) }
fn execute_transaction(collections, action, options) {
    let options = errors::check_options(options, global::TRANSACTION_OPTIONS + #{ params: "any" });
    send("POST", "/_api/transaction", transaction_body(collections, options) + #{ action: action }, options)?.result
}

/// Creates a user.
///
/// `db::create_user(name: string, password: string, options?: map) -> ()`
fn create_user(name, password) { create_user(name, password, #{}) }
fn create_user(name, password, options) {
    let options = errors::check_options(options, support::REQUEST_OPTIONS);
    send("POST", "/_api/user", #{ user: name, passwd: password }, options);
    ()
}

/// Lists `user`, `active` and `extra` of all users.
///
/// `db::users(options?: map) -> array`
fn users() { users(#{}) }
fn users(options) {
    let options = errors::check_options(options, support::REQUEST_OPTIONS);
    get_body("/_api/user", options).result
}

/// Sets the access level of a user for a database: "rw", "ro" or "none".
///
/// `db::grant(user: string, database: string, level: string, options?: map) -> ()`
fn grant(user, database, level) { grant(user, database, level, #{}) }
fn grant(user, database, level, options) {
    let options = errors::check_options(options, support::REQUEST_OPTIONS);
    send("PUT", `${path("user", user)}/database/${http::percent_encode(database)}`, #{ grant: level }, options);
    ()
}

/// Removes a user.
///
/// `db::drop_user(name: string, options?: map) -> ()`
fn drop_user(name) { drop_user(name, #{}) }
fn drop_user(name, options) {
    let options = errors::check_options(options, support::REQUEST_OPTIONS);
    send("DELETE", path("user", name), (), options);
    ()
}

/// Sends a request to the current database. `limit` has the caller's options, of which only `timeout` counts.
private fn send(method, path, body, limit) { support::send(method, path, body, #{}, limit) }

/// Posts a request that changes no data.
private fn ask(path, body, limit) { support::send("POST", path, body, support::NO_CHANGE, limit) }

private fn get_body(path, limit) { send("GET", path, (), limit) }

private fn path(api, name) {
    // Without the name, the path would refer to all of them.
    if name == "" {
        throw errors::of_kind("argument.invalid", "the name must not be empty");
    }
    `/_api/${api}/${http::percent_encode(name)}`
}

/// Converts a boolean option to 1 or 0. A missing one stays `()`, so that the server's default applies.
private fn query_flag(option) { if option == () { () } else if option { 1 } else { 0 } }

/// The server takes the collections of each kind of access as an array.
private fn transaction_body(collections, given) {
    let collections = support::plain(take(collections));
    support::check_map(collections, `the collections of a transaction, such as #{ write: "orders" },`);
    for key in collections.keys() {
        // A server would ignore a misplaced option.
        if key !in global::ACCESS_KINDS && key != "allowImplicit" {
            let remedy = "the collections have read, write and exclusive, and options follow in a map of their own";
            throw errors::of_kind("argument.invalid", `'${key}' is no kind of access: ${remedy}`);
        }
    }

    for access in global::ACCESS_KINDS {
        if collections[access] != () && type_of(support::plain(collections[access])) != "array" {
            collections[access] = [collections[access]];
        }
    }
    arango::parameters(given) + #{ collections: collections }
}
