//! arangosh's module `@arangodb/aql/queries`: running and slow queries. The emulator does not track queries.
//!
//! `scope` is true or `{all: true}` for the queries of all databases, in place of those of the current one.
//!
//! ```rhai
//! import "arangosh/aql/queries" as queries;
//! fn kill_all() { queries::current().forEach(|query| queries::kill(query.id)) }
//! ```

import "<stdlib>/arangosh/support/api" as api;

/// Lists the running queries.
///
/// `queries::current(scope?: any) -> List`
fn current() { current(()) }
fn current(scope) { api::send(#{}, "GET /_api/query/current", parts_for(scope)) }

/// Lists the slow queries.
///
/// `queries::slow(scope?: any) -> List`
fn slow() { slow(()) }
fn slow(scope) { api::send(#{}, "GET /_api/query/slow", parts_for(scope)) }

/// Empties the list of slow queries.
///
/// `queries::clearSlow(scope?: any) -> Object`
fn clearSlow() { clearSlow(()) }
fn clearSlow(scope) { api::send(#{}, "DELETE /_api/query/slow", parts_for(scope)) }

/// Kills a query, given by its id or by an object with `id` and perhaps `all`.
///
/// `queries::kill(query: any) -> Object`
fn kill(query) {
    let id = if js::is_object(query) { query.id } else { query };
    api::send(#{ id: id }, "DELETE /_api/query/{id}", parts_for(query))
}

/// Returns the query tracking settings, after applying any `changes`.
///
/// `queries::properties(changes?: Object) -> Object`
fn properties() { properties(()) }
fn properties(changes) {
    let method = if js::is_nil(changes) { "GET" } else { "PUT" };
    api::send(#{}, method + " /_api/query/properties", #{ body: js::defined(changes) })
}

private fn parts_for(scope) {
    let is_all = if js::is_object(scope) { js::truthy(scope?.all) } else { scope == true };
    if is_all { #{ query: #{ all: true } } } else { #{} }
}
