//! The methods of the result of `db._createStatement`: a query with its bind parameters and options.
//!
//! ```rhai
//! import "arangosh/db" as db;
//! let statement = db::_createStatement("RETURN @n + 1");
//! statement.bind("n", 2);
//! assert::equal(statement.execute().next(), 3);
//! ```

import "<stdlib>/arangosh/support/api" as api;
import "<stdlib>/arangosh/support/queries" as queries;

// A placeholder: each handle has its own value.
export const _batchSize = ();
export const _bindVars = ();
export const _cache = ();
export const _doCount = ();
export const _options = ();
export const _query = ();
export const _stream = ();
export const _ttl = ();

/// Sets one bind parameter, or replaces all of them by the members of an object.
///
/// `statement.bind(name: any, value?: any) -> ()`
///
/// Errors: throws a string, as arangosh does, unless `name` is a string or an integer, or an object passed alone.
fn bind(name, value) {
    if js::is_object(name) && js::is_undefined(value) {
        this._bindVars = name;
    } else if js::is_string(name) || js::is_integer(name) {
        this._bindVars[js::text(name)] = value;
    } else {
        throw "bind needs the name of a parameter and its value, or one object with all parameters";
    }
}

/// Runs the query in the current database.
///
/// `statement.execute() -> cursor`
fn execute() {
    queries::execute(#{}, js::object(#{
        query: this._query,
        bindVars: this._bindVars,
        batchSize: js::defined(this._batchSize),
        cache: this._cache,
        count: this._doCount,
        options: js::defined(this._options),
        stream: this._stream,
        ttl: this._ttl,
    }))
}

/// Returns `plan` or `plans`, `warnings`, `stats` and `cacheable`; `options` are added to those of the statement.
///
/// `statement.explain(options?: Object) -> Object`
fn explain(options) {
    let options = js::assign(js::object(#{}), this._options, options);
    let fields = #{ query: this._query, bindVars: this._bindVars, options: options };
    js::omit(api::send(#{}, "POST /_api/explain", #{ fields: fields }), ["code"])
}

/// Returns `bindVars`, `collections` and `ast` of the query.
///
/// `statement.parse() -> Object`
fn parse() { js::pick(js::require("arangosh/db")._parse(this._query), ["bindVars", "collections", "ast"]) }

/// Returns the text of the query.
///
/// `statement.getQuery() -> string`
fn getQuery() { this._query }

/// Replaces the text of the query.
///
/// `statement.setQuery(query: any) -> ()`
fn setQuery(query) { this._query = queries::text_of(query); }

/// Returns the bind parameters.
///
/// `statement.getBindVariables() -> Object`
fn getBindVariables() { this._bindVars }

/// Returns the maximum number of rows in a batch; null if the server decides.
///
/// `statement.getBatchSize() -> any`
fn getBatchSize() { this._batchSize }

/// Sets the maximum number of rows in a batch; as in arangosh, anything but a positive number is ignored.
///
/// `statement.setBatchSize(rows: integer) -> ()`
fn setBatchSize(rows) {
    let rows = js::parse_int(rows);
    if rows > 0 {
        this._batchSize = rows;
    }
}

/// Returns whether the cache of query results is used; undefined if the server decides.
///
/// `statement.getCache() -> boolean | ()`
fn getCache() { this._cache }

/// Sets whether the cache of query results is used.
///
/// `statement.setCache(on: boolean) -> ()`
fn setCache(on) { this._cache = js::truthy(on); }

/// Returns whether the server counts the rows.
///
/// `statement.getCount() -> boolean`
fn getCount() { this._doCount }

/// Sets whether the server counts the rows.
///
/// `statement.setCount(on: boolean) -> ()`
fn setCount(on) { this._doCount = js::truthy(on); }

/// Returns the options of the query; undefined if it has none.
///
/// `statement.getOptions() -> any`
fn getOptions() { this._options }

/// Replaces the options of the query.
///
/// `statement.setOptions(options: Object) -> ()`
fn setOptions(options) { this._options = options; }

/// Returns the text that `print` shows.
///
/// `statement.toString() -> string`
fn toString() { "[object ArangoStatement]" }
