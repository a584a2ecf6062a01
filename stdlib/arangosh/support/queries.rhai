//! Reads the forms in which arangosh takes a query, and starts cursors.
//!
//! ```rhai
//! import "arangosh/support/queries" as queries;
//! assert::equal(queries::body_of("RETURN 1", (), #{ batchSize: 5 }, ()).batchSize, 5);
//! ```

import "arangosh/support/api" as api;
import "arangosh/support/values" as values;

const CURSOR_OPTIONS = ["batchSize", "count", "ttl"];
const BODY_MEMBERS = ["query", "bindVars", "batchSize", "cache", "count", "options", "stream", "ttl"];

/// Returns the body of a request for the arguments of `db._query`.
///
/// `queries::body_of(query: any, bind_vars: any, cursor_options: any, options: any) -> Object`
///
/// If `query` is an object with `query`, the other arguments move up by one.
fn body_of(query, bind_vars, cursor_options, options) {
    if js::is_object(query) && !js::is_function(query.toAQL) {
        return with_options(js::pick(query, global::BODY_MEMBERS), bind_vars, cursor_options);
    }
    with_options(js::object(#{ query: query, bindVars: js::defined(bind_vars) }), cursor_options, options)
}

/// Runs a query in the database and the transaction of a handle.
///
/// `queries::execute(owner: any, body: Object) -> cursor`
fn execute(owner, body) {
    let allows_dirty_reads = if js::truthy(js::get(body, "options.allowDirtyReads")) { true } else { () };
    let parts = #{ body: body, headers: #{ "x-arango-allow-dirty-read": allows_dirty_reads } };
    let response = api::send(owner, "POST /_api/cursor", parts);

    let members = #{ _id: response.id, _count: response.count, _response: response, _position: 0 };
    api::handle("cursor", members + #{ _dbName: owner._dbName ?? arango::database() })
}

private fn with_options(body, cursor_options, options) {
    if js::is_object(body.query) && js::is_function(body.query.toAQL) {
        body.query = body.query.toAQL();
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
