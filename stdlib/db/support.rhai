//! The shared helpers of `db`: requests with a timeout, options, queries and handles.
//!
//! A *scope* is a map with the `database` and the `transaction` of a request, as `arango::request` takes them, and
//! the `origin` of its handle, if it has one. That keeps the request in the handle's cluster.
//!
//! Rhai copies maps and arrays when it passes them. `take` moves them instead, so it is used for documents and rows.
//!
//! ```rhai
//! import "<stdlib>/db/support" as support;
//! assert::equal(support::without_status(#{ code: 200, count: 3 }), #{ count: 3 });
//! ```

export const DOCUMENT_COLLECTION = 2;
export const EDGE_COLLECTION = 3;

export const CHANGEABLE_PROPERTIES = [
    "cacheEnabled", "computedValues", "minReplicationFactor", "replicationFactor", "schema", "waitForSync",
    "writeConcern",
];

export const FIXED_PROPERTIES = [
    "distributeShardsLike", "globallyUniqueId", "groupId", "isDisjoint", "isSmart", "isSystem", "keyOptions",
    "numberOfShards", "shardKeys", "shardingStrategy", "smartGraphAttribute", "smartJoinAttribute", "syncByRevision",
];

export const REQUEST_OPTIONS = #{ timeout: "seconds" };

// Marks a request that changes no data, whatever its method. Without a response, others have an unknown outcome.
export const NO_CHANGE = #{ changes_nothing: true };

export const QUERY_OPTIONS = REQUEST_OPTIONS + #{
    batch_size: "integer",
    count: "boolean",
    full_count: "boolean",
    ttl: "seconds",
    stream: "boolean",
    cache: "boolean",
    max_runtime: "seconds",
    memory_limit: "integer",
    optimizer: "map",
    profile: "boolean | integer",
    fail_on_warning: "boolean",
    allow_dirty_reads: "boolean",
};

/// Sends a request with the scope and the options in `parts`. Of the caller's options, `limit`, only `timeout` counts.
///
/// `support::send(method: string, path: string, body: any, parts: map, limit: map) -> any`
fn send(method, path, body, parts, limit) {
    let origin = parts.remove("origin");
    if limit.timeout == () {
        return arango::request_to(origin, method, path, take(body), take(parts));
    }
    within(limit, || arango::request_to(origin, method, path, body, parts))
}

/// Calls `action` once, with the `timeout` in `limit` for all its requests together.
///
/// `support::within(limit: map, action: function) -> any`
///
/// Errors: those of `action`.
fn within(limit, action) {
    if limit.timeout == () {
        return action.call();
    }

    // The option may be longer than the timeout of the connection.
    let usual = arango::timeout();
    let attempt = || {
        arango::set_timeout(limit.timeout);
        errors::finally(action, || arango::set_timeout(usual))
    };
    // With a single attempt, this only applies the timeout.
    wait::retry(attempt, #{ timeout: limit.timeout, attempts: 1 })
}

/// Calls `action` with the origin for a new handle, and limits both as `within` does.
///
/// `support::with_origin(limit: map, action: function) -> any`
fn with_origin(limit, action) { within(limit, || action.call(arango::origin())) }

/// Converts a list or object of ported code to an array or map; returns other values as they are.
///
/// `support::plain(value: any) -> any`
///
/// The value will be sent to a server, so only its JSON matters. `js::plain` would not work, because a host may
/// lack that library.
fn plain(value) { if type_of(value) == "Object" { json::parse(json::stringify(value)) } else { take(value) } }

/// Throws `argument.invalid` unless a value is a map. `subject` names it in the message.
///
/// `support::check_map(value: any, subject: string) -> ()`
fn check_map(value, subject) {
    if type_of(value) != "map" {
        throw errors::of_kind("argument.invalid", `${subject} must be a map, not ${term::compact(value)}`);
    }
}

/// Checks that the map for ArangoDB's properties has none of the options of a call, and only ArangoDB's spelling.
///
/// `support::check_maps(usage: string, properties: map | (), given: map) -> ()`
///
/// Errors: `argument.invalid`, which quotes `usage`. A server would ignore a misplaced key.
fn check_maps(usage, properties, given) {
    let option_names = given.keys().map(|name| camel_case(name));
    let invalid = |problem| errors::of_kind("argument.invalid", `${problem} of ${usage}`);

    for key in properties?.keys() ?? [] {
        if camel_case(key) in option_names {
            throw invalid.call(`'${key}' is not a property: it belongs in the options`);
        }
        if key != camel_case(key) {
            throw invalid.call(`'${key}' is not ArangoDB's spelling: write '${camel_case(key)}' in the properties`);
        }
    }
}

/// Returns the handle for the server's description of a collection. `transaction` is a handle, or `()`.
///
/// `support::collection(description: map, origin: any, database: string, transaction: any) -> Collection`
fn collection(description, origin, database, transaction) {
    new_handle("Collection", `collection ${description.name}`, #{
        name: description.name,
        id: description?.id,
        database: database,
        _origin: origin,
        _type: description?.type,
        _transaction: transaction,
    })
}

/// Returns the scope of a transaction.
///
/// `support::scope_of(transaction: Transaction) -> map`
///
/// Errors: 1650 if it has ended.
fn scope_of(transaction) {
    if transaction._state.get().has_ended {
        throw error(errors::TRANSACTION_INTERNAL, `transaction ${transaction.id} has ended`);
    }
    #{ origin: transaction._origin, database: transaction._database, transaction: transaction.id }
}

/// Runs a query, and returns the response with its first batch. The last arguments are those of `db::query`.
///
/// `support::first_batch(scope: map, text: string, bind_vars: map, given: map) -> map`
fn first_batch(scope, text, bind_vars, given) {
    for name in if type_of(bind_vars) in ["map", "Object"] { bind_vars.keys() } else { [] } {
        if name.starts_with("@") {
            check_collection(scope, bind_vars[name]);
        }
    }

    let sent = arango::parameters(given);
    let body = members(sent, ["batchSize", "cache", "count", "ttl"]);
    body += #{ query: text, bindVars: plain(take(bind_vars)) ?? #{}, options: sent };
    if sent?.allowDirtyReads == true {
        scope.headers = #{ "x-arango-allow-dirty-read": true };
    }
    scope.changes_nothing = !may_write(`${body.query}`);
    send("POST", "/_api/cursor", take(body), scope, given)
}

/// Returns whether a query has one of the keywords without which AQL cannot write.
private fn may_write(query) {
    const KEYWORD = "(?i)(^|[^a-z_.@])(insert|remove|replace|update|upsert)\\b";
    // Strings, quoted names and comments.
    const TEXT = #"(?s)"(\\.|[^"\\])*"|'(\\.|[^'\\])*'|`(\\.|[^`\\])*`|´(\\.|[^´\\])*´|//[^\r\n]*|/\*.*?\*/"#;

    regex::is_match(query, KEYWORD) && regex::is_match(regex::replace(query, TEXT, " "), KEYWORD)
}

/// Throws `usage.target` for the handle of a collection outside of `scope`, which may have one of that name too.
///
/// `support::check_collection(scope: map, collection: any) -> ()`
fn check_collection(scope, collection) {
    if type_of(collection) != "Collection" {
        return;
    }
    let is_other_database = collection.database != (scope?.database ?? arango::database());
    if is_other_database || arango::origins_differ(collection._origin, scope?.origin ?? arango::origin()) {
        let problem = `the collection ${collection.name} belongs to another cluster or database than this call`;
        throw errors::of_kind("usage.target", `${problem}; switch to that one, or pass the name`);
    }
}

/// Requests the next batch of a cursor.
///
/// `support::next_batch(scope: map, id: string) -> map`
fn next_batch(scope, id) {
    send("POST", `/_api/cursor/${id}`, (), members(scope, ["origin", "database"]) + global::NO_CHANGE, #{})
}

/// Like `first_batch`, but returns all rows; the timeout covers all batches.
///
/// `support::rows(scope: map, text: string, bind_vars: map, given: map) -> array`
fn rows(scope, text, bind_vars, given) {
    within(given, || {
        let batch = first_batch(scope, text, take(bind_vars), given + #{ timeout: () });
        let rows = batch.remove("result");
        while batch?.hasMore == true {
            batch = next_batch(scope, batch.id);
            rows += batch.remove("result");
        }
        take(rows)
    })
}

/// Returns `query` and `bindVars` for a loop over the documents, each as `doc`, whose attributes have some values.
///
/// `support::by_example(collection: string, attributes: array, values: array) -> map`
///
/// A dotted name refers to a nested attribute.
fn by_example(collection, attributes, values) {
    let text = "FOR doc IN @@collection";
    let bind_vars = #{ "@collection": collection };
    for (attribute, position) in attributes {
        text += " FILTER doc";
        for (name, depth) in attribute.split(".") {
            text += `.@name${position}_${depth}`;
            bind_vars[`name${position}_${depth}`] = name;
        }
        text += ` == @value${position}`;
        bind_vars[`value${position}`] = values[position];
    }
    #{ query: text, bindVars: bind_vars }
}

/// Returns those members of a map that have one of the `names`.
///
/// `support::members(map: map, names: array) -> map`
fn members(map, names) { map.filter(|name, value| name in names) }

/// Returns the body of a response without the members that only repeat its status.
///
/// `support::without_status(body: map) -> map`
fn without_status(body) { body.filter(|name, value| name !in ["code", "error"]) }

/// Returns an error like those of the server, for a mistake that needs no request.
///
/// `support::error(number: integer, message?: string) -> map`
fn error(number) { error(number, errors::message_of(number)) }
fn error(number, message) { errors::make(number, message) + #{ kind: "arango.error", code: 400 } }

/// Converts a name such as `wait_for_sync` to `waitForSync`, by passing it through `arango::parameters` as a key.
///
/// That function leaves out `timeout`, which has no other spelling.
private fn camel_case(name) { arango::parameters([[name, true]].to_map()).keys().get(0) ?? name }
