//! arangosh's module `@arangodb`.
//!
//! ```rhai
//! import "arangosh/arangodb" as arangodb;
//! assert::equal(arangodb::member("ERROR_ARANGO_CONFLICT"), 1200);
//! ```

import "<stdlib>/arangosh/support/api" as api;

export const ArangoError = js::builtin("ArangoError");
export const ArangoView = api::class_of("ArangoView", "view", |db, name| db._view(name));
export const aql = js::require("arangosh/aql");
export const arango = js::require("arangosh/arango");
export const db = js::require("arangosh/db");
export const errors = js::builtin("errors");
export const isClient = true;
export const isServer = false;
export const print_ = js::builtin("print");

/// Returns the number of an error, such as `ERROR_ARANGO_CONFLICT`.
///
/// `arangodb::member(name: string) -> integer | ()`
fn member(name) { if name.starts_with("ERROR_") { errors::number_of(name) } else { () } }

/// The class of collections.
///
/// `arangodb::get_ArangoCollection() -> function`
fn get_ArangoCollection() { js::require("arangosh/arango_collection").ArangoCollection }

/// The class of statements.
///
/// `arangodb::get_ArangoStatement() -> function`
fn get_ArangoStatement() { js::require("arangosh/arango_statement").ArangoStatement }

/// Runs the query that `aql` makes of a template.
///
/// `arangodb::query(strings: List | Object, rest: List) -> cursor | function`
///
/// Without a template, returns a tag that passes these arguments to `db._query` as its options.
fn query(strings, rest) {
    if js::is_list(strings) {
        return run_template(strings, rest, []);
    }

    let options = js::chain([strings], rest);
    js::variadic(1, |template, values| run_template(template, values, options))
}

private fn run_template(strings, values, options) {
    let statement = js::apply(global::aql, (), js::chain([strings], values));
    js::apply_method(global::db, "_query", js::chain([statement], options))
}

/// Returns the version of the current server without a suffix such as `-devel`.
///
/// `arangodb::plainServerVersion() -> string`
fn plainServerVersion() { arango::version().split("-")[0] }

/// Returns the current time in Unix seconds.
///
/// `arangodb::time() -> number`
fn time() { time::now() }
