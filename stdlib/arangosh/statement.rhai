//! The methods of the result of `db._createStatement`: a query with its bind parameters and options.
//!
//! ```rhai
//! import "arangosh/db" as db;
//! let statement = db::_createStatement("RETURN @n + 1");
//! statement.bind("n", 2);
//! assert::equal(statement.execute().next(), 3);
//! ```

import "arangosh/support/api" as api;
import "arangosh/support/queries" as queries;

/// Sets one bind parameter, or replaces all of them by the members of an object.
///
/// `statement.bind(name: any, value?: any) -> ()`
fn bind(name, value) {
    this._body.bindVars = if js::is_object(name) {
        name
    } else {
        js::assign(js::object(#{}), this._body.bindVars, js::from_entries([[name, value]]))
    };
}

/// Runs the query in the current database.
///
/// `statement.execute() -> cursor`
fn execute() { queries::execute(#{}, this._body) }

/// Returns `plan` or `plans`, `warnings`, `stats` and `cacheable`; `options` are added to those of the statement.
///
/// `statement.explain(options?: Object) -> Object`
fn explain(options) {
    let options = js::assign(js::object(#{}), this._body.options, options);
    let fields = #{ query: this._body.query, bindVars: this._body.bindVars, options: options };
    js::omit(api::send(#{}, "POST /_api/explain", #{ fields: fields }), ["code"])
}

/// Returns `bindVars`, `collections` and `ast` of the query.
///
/// `statement.parse() -> Object`
fn parse() { js::pick(js::require("arangosh/db")._parse(this._body.query), ["bindVars", "collections", "ast"]) }

/// Returns the text of the query.
///
/// `statement.getQuery() -> string`
fn getQuery() { this._body.query }

/// Returns the bind parameters.
///
/// `statement.getBindVariables() -> Object`
fn getBindVariables() { this._body.bindVars ?? js::object(#{}) }

/// Sets the maximum number of rows in a batch.
///
/// `statement.setBatchSize(rows: integer) -> ()`
fn setBatchSize(rows) { this._body.batchSize = rows; }

/// Sets whether the server counts the rows.
///
/// `statement.setCount(on: boolean) -> ()`
fn setCount(on) { this._body.count = js::truthy(on); }

/// Replaces the options of the query.
///
/// `statement.setOptions(options: Object) -> ()`
fn setOptions(options) { this._body.options = options; }
