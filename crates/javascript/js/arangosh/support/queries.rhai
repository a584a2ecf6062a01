//! Reads the forms in which arangosh takes a query, and starts cursors.
//!
//! ```rhai
//! import "<stdlib>/arangosh/support/queries" as queries;
//! assert::equal(queries::body_of("RETURN 1", (), #{ batchSize: 5 }, ()).batchSize, 5);
//! ```

import "<stdlib>/arangosh/support/api" as api;
import "<stdlib>/arangosh/support/values" as values;

const CURSOR_OPTIONS = ["batchSize", "count", "ttl"];
const BODY_MEMBERS = ["query", "bindVars", "batchSize", "cache", "count", "options", "stream", "ttl"];

/// Returns the body of a request for the arguments of `db._query`.
///
/// `queries::body_of(query: any, bind_vars: any, cursor_options: any, options: any) -> Object`
///
/// If `query` is an object with a member `query`, `bind_vars` is omitted and the later arguments move up by one.
fn body_of(query, bind_vars, cursor_options, options) {
    if js::is_object(query) && !js::is_function(query?.toAQL) {
        return with_options(js::pick(query, global::BODY_MEMBERS), bind_vars, cursor_options);
    }
    with_options(js::object(#{ query: query, bindVars: js::defined(bind_vars) }), cursor_options, options)
}

/// Checks that a result of `body_of` has a query.
///
/// `queries::check_text(body: Object) -> ()`
///
/// Errors: a string, as in arangosh.
fn check_text(body) {
    if js::is_nil(body.query) || body.query == "" {
        throw "a statement needs the text of a query, or an object with 'query'";
    }
}

/// Runs a query in the database and the transaction of a handle.
///
/// `queries::execute(owner: any, body: Object) -> cursor`
fn execute(owner, body) {
    check_text(body);

    let allows_dirty_reads = if js::truthy(js::get(body, "options.allowDirtyReads")) { true } else { () };
    let parts = #{ body: body, headers: #{ "x-arango-allow-dirty-read": allows_dirty_reads } };
    let response = api::send(owner, "POST /_api/cursor", parts);

    let cursor = api::handle("cursor", #{
        data: response,
        _id: response.id,
        _dbName: owner._dbName ?? arango::database(),
        _count: response.count,
        _position: 0,
        _cached: response.cached == true,
        _stream: js::truthy(body.stream) || js::truthy(js::get(body, "options.stream")),
        _retriable: js::truthy(js::get(body, "options.allowRetry")),
    });
    js::cursor(js::assign(cursor, js::pick(response, ["planCacheKey"])))
}

/// Returns the text of an object with the method `toAQL`, and any other query as it is.
///
/// `queries::text_of(query: any) -> any`
fn text_of(query) { if js::is_object(query) && js::is_function(query?.toAQL) { query.toAQL() } else { query } }

/// Completes the body of a query. `cursor_options` become members of the body itself, and `options` go below it.
///
/// A script may pass one object for both, so `cursor_options` also serves as `options` if those are missing.
private fn with_options(body, cursor_options, options) {
    body.query = text_of(body.query);
    // ArangoDB refuses null.
    if js::is_nil(body.bindVars) {
        body = js::omit(body, ["bindVars"]);
    }
    if !js::is_nil(cursor_options) {
        js::assign(body, js::pick(cursor_options, global::CURSOR_OPTIONS));
    }

    let options = values::given_or(options, cursor_options);
    if !js::is_nil(options) {
        js::assign(body, js::pick(options, ["cache"]), #{ options: options });
    }
    body
}
