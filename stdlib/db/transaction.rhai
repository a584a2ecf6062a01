//! The methods of the result of `db::begin`, a stream transaction. The emulator has no transactions.
//!
//! A transaction has the property `id`. After its end, its queries and collections fail with 1650.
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

/// Returns a collection whose operations belong to the transaction.
///
/// `transaction.collection(name: string) -> Collection`
fn collection(name) { adapter::collection(adapter::handle(this._handle, "collection", [name])) }

/// Like `db::query`, in the transaction.
///
/// `transaction.query(text: string, bind_vars?: map, options?: map) -> array`
fn query(text) { this.query(text, #{}, #{}) }
fn query(text, bind_vars) { this.query(text, bind_vars, #{}) }
fn query(text, bind_vars, options) { adapter::cursor(this._handle, "query", text, take(bind_vars), options).rest() }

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
