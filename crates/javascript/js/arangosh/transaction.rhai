//! The methods of a stream transaction, which stays bound to the database in which it was obtained.
//!
//! After `commit` or `abort`, its queries and the methods of its collections throw 1650 without a request.
//!
//! ```rhai
//! import "arangosh/db" as db;
//! let begun_elsewhere = db::_createTransaction("4711");
//! assert::equal(begun_elsewhere.collection("orders").name(), "orders");
//! ```

import "<stdlib>/arangosh/support/api" as api;
import "<stdlib>/arangosh/support/queries" as queries;

// A placeholder: each handle has its own value.
export const _id = ();

/// Returns the id.
///
/// `transaction.id() -> string`
fn id() { this._id }

/// Returns false after `commit` or `abort` of this handle.
///
/// `transaction.running() -> boolean`
fn running() { !this._done }

/// Requests `id` and `status`.
///
/// `transaction.status() -> Object`
fn status() { api::send(this, "GET /_api/transaction/{_id}").result }

/// Commits the transaction, and returns `id` and `status`.
///
/// `transaction.commit() -> Object`
fn commit() { mark_ended(this, api::send(this, "PUT /_api/transaction/{_id}").result) }

/// Aborts the transaction, and returns `id` and `status`.
///
/// `transaction.abort() -> Object`
fn abort() { mark_ended(this, api::send(this, "DELETE /_api/transaction/{_id}").result) }

/// Runs a query in the transaction; the arguments are those of `db._query`.
///
/// `transaction.query(query: any, bindVars?: Object, cursorOptions?: Object, options?: Object) -> cursor`
fn query(query, bindVars, cursorOptions, options) {
    let scope = #{ _dbName: this._dbName, _transaction: this };
    queries::execute(scope, queries::body_of(query, bindVars, cursorOptions, options))
}

/// Returns a collection, given by name or handle, whose operations belong to the transaction.
///
/// `transaction.collection(collection: any) -> collection`
///
/// A name refers to the current database. If the transaction is in another one, the operations fail with 1655.
fn collection(collection) {
    let members = if js::is_object(collection) { collection } else { #{ _name: collection } };
    js::assign(api::handle("collection", #{}), members, #{ _transaction: this })
}

/// Appends the text that `print` shows to `context.output`.
///
/// `transaction._PRINT(context: Object) -> ()`
fn _PRINT(context) { context.output += `[ArangoTransaction ${this._id}]`; }

/// Records that the server has committed or aborted the transaction, and passes its `result` on.
private fn mark_ended(transaction, result) {
    transaction._done = true;
    result
}
