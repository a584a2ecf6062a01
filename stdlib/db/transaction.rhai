//! The methods of the result of `db::begin`, a stream transaction. The emulator has no transactions.
//!
//! A transaction has the property `id`. After its end, its queries and collections fail with 1650.
//! Option `timeout: seconds`: for all requests together; by default each has `arango::timeout()`.
//!
//! ```rhai
//! fn place(order) {
//!     let transaction = db::begin(#{ write: ["orders", "invoices"] });
//!     let placed = transaction.collection("orders").insert(order);
//!     transaction.collection("invoices").insert(#{ order: placed._key });
//!     transaction.commit();
//! }
//! ```

import "<stdlib>/db/adapter" as adapter;

/// Returns a collection whose operations belong to the transaction.
///
/// `transaction.collection(name: string, options?: map) -> Collection`
fn collection(name, options) { adapter::collection(adapter::handle(this._handle, "collection", [name], options)) }

/// Like `db::query`, in the transaction.
///
/// `transaction.query(text: string, bind_vars?: map, options?: map) -> array`
///
/// Options of `db::query`.
fn query(text) { this.query(text, #{}, #{}) }
fn query(text, bind_vars, options) { adapter::rows(this._handle, "query", text, take(bind_vars), options) }

/// Requests the status: "running", "committed" or "aborted".
///
/// `transaction.status(options?: map) -> string`
fn status(options) { adapter::value(this._handle, "status", [], options).status }

/// Commits the transaction.
///
/// `transaction.commit(options?: map) -> ()`
fn commit(options) { adapter::value(this._handle, "commit", [], options); () }

/// Aborts the transaction.
///
/// `transaction.abort(options?: map) -> ()`
fn abort(options) { adapter::value(this._handle, "abort", [], options); () }
