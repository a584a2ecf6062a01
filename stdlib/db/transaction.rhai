//! The methods of the result of `db::begin`, a stream transaction. The emulator has no transactions.
//!
//! A transaction is a map with `id` and these methods. After its end, its queries and collections fail with 1650.
//!
//! ```rhai
//! import "db" as db;
//! fn place(order) {
//!     let transaction = db::begin(#{ write: ["orders", "invoices"] });
//!     let placed = transaction.collection("orders").insert(order);
//!     transaction.collection("invoices").insert(#{ order: placed._key });
//!     transaction.commit();
//! }
//! ```

import "db/adapter" as adapter;
import "db/collection" as collections;
import "db/cursor" as cursors;

/// Wraps a transaction handle of `arangosh/db` as a transaction of this module.
///
/// `transaction::of(handle: Object) -> map`
fn of(handle) {
    #{
        id: handle._id,
        _handle: handle,
        _label: `transaction ${handle._id}`,
        _kind: "db/transaction",
        collection: Fn("collection"),
        query: Fn("query"),
        status: Fn("status"),
        commit: Fn("commit"),
        abort: Fn("abort"),
    }
}

/// Returns a collection whose operations belong to the transaction.
///
/// `transaction.collection(name: string) -> map`
fn collection(name) { collections::of(adapter::handle(this._handle, "collection", [name])) }

/// Like `db::query`, in the transaction.
///
/// `transaction.query(text: string, bind_vars?: map, options?: map) -> array`
fn query(text) { this.query(text, #{}, #{}) }
fn query(text, bind_vars) { this.query(text, bind_vars, #{}) }
fn query(text, bind_vars, options) { cursors::open(this._handle, "query", text, take(bind_vars), options).rest() }

/// Requests the status: "running", "committed" or "aborted".
///
/// `transaction.status() -> string`
fn status() { adapter::value(this._handle, "status", []).status }

/// Commits the transaction.
///
/// `transaction.commit() -> ()`
fn commit() { adapter::value(this._handle, "commit", []); () }

/// Aborts the transaction.
///
/// `transaction.abort() -> ()`
fn abort() { adapter::value(this._handle, "abort", []); () }
