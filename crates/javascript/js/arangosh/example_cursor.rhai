//! The methods of the result of a collection's `all` and `byExample`: a cursor whose query runs on first use.
//!
//! ```rhai
//! import "arangosh/db" as db;
//! let orders = db::_create("orders");
//! orders.insert([#{ paid: true }, #{ paid: true }, #{ paid: false }]);
//! assert::equal(orders.byExample(#{ paid: true }).skip(1).toArray().len, 1);
//! ```

import "<stdlib>/arangosh/support/api" as api;
import "<stdlib>/arangosh/support/documents" as documents;
import "<stdlib>/arangosh/support/queries" as queries;

// AQL has no offset without a count; this is the largest integer of JavaScript.
const NO_LIMIT = 9007199254740991;

/// Returns a cursor over the first documents of this one.
///
/// `example_cursor.limit(count: integer) -> example_cursor`
fn limit(count) { copy_with_range(this, this._skip, min(require_count(count), this._limit ?? global::NO_LIMIT)) }

/// Returns a cursor without the first documents of this one.
///
/// `example_cursor.skip(count: integer) -> example_cursor`
fn skip(count) {
    let count = require_count(count ?? 0);
    copy_with_range(this, this._skip + count, if this._limit == () { () } else { max(this._limit - count, 0) })
}

/// Returns the documents that have not been read yet.
///
/// `example_cursor.toArray() -> List`
fn toArray() { forward(this, "toArray") }

/// Returns whether there is another document.
///
/// `example_cursor.hasNext() -> boolean`
fn hasNext() { forward(this, "hasNext") }

/// Returns the next document.
///
/// `example_cursor.next() -> Object`
fn next() { forward(this, "next") }

/// Returns the number of documents.
///
/// `example_cursor.count() -> integer`
fn count() { forward(this, "count") }

/// Runs the query now instead of on first use. The size of the batches is left to the server.
///
/// `example_cursor.execute(batchSize?: integer) -> ()`
fn execute(batchSize) { forward(this, "hasNext"); () }

/// Deletes the cursor in the server, if there is one.
///
/// `example_cursor.dispose() -> ()`
fn dispose() {
    if this._cursor != () {
        forward(this, "dispose")
    }
}

/// Appends the text that `print` shows to `context.output`.
///
/// `example_cursor._PRINT(context: Object) -> ()`
fn _PRINT(context) {
    let kind = if js::is_empty(this._example) { "All" } else { "ByExample" };
    let skip = if this._skip == 0 { "" } else { `.skip(${this._skip})` };
    let limit = if this._limit == () { "" } else { `.limit(${this._limit})` };
    context.output += `SimpleQuery${kind}(${this._collection._name})${skip}${limit}`;
}

private fn require_count(count) {
    if !js::is_integer(count) || count < 0 {
        throw api::error(errors::BAD_PARAMETER, "limit and skip must be non-negative integers");
    }
    count
}

/// Returns a cursor for the same example whose query has not run yet. A `limit` of `()` means none.
private fn copy_with_range(cursor, skip, limit) {
    let members = #{ _collection: cursor._collection, _example: cursor._example, _skip: skip, _limit: limit };
    js::cursor(api::handle("example_cursor", members))
}

/// Calls a method of the underlying cursor; the first call runs the query.
private fn forward(cursor, method) {
    if cursor._cursor == () {
        let is_whole = cursor._skip == 0 && cursor._limit == ();
        let range = if is_whole { "" } else { `LIMIT ${cursor._skip}, ${cursor._limit ?? global::NO_LIMIT} ` };
        let body = documents::example_query(cursor._collection, cursor._example, range + "RETURN doc", #{});
        cursor._cursor = queries::execute(cursor._collection, js::assign(body, #{ count: true }));
    }
    js::apply_method(cursor._cursor, method, [])
}
