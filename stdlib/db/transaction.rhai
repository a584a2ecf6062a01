//! The methods of the result of `db::begin`, a stream transaction. The emulator has no transactions.
//!
//! A transaction has the property `id`. After a commit or abort, its queries and collections fail with 1650.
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

import "<stdlib>/db/support" as support;

/// Returns a collection whose operations belong to the transaction.
///
/// `transaction.collection(collection: Collection | string, options?: map) -> Collection`
///
/// Errors: `argument.invalid` for a collection of another database or cluster.
fn Transaction.collection(collection) { this.collection(collection, #{}) }
fn Transaction.collection(collection, options) {
    errors::check_options(options, support::REQUEST_OPTIONS);
    if type_of(collection) != "Collection" {
        return support::collection(#{ name: collection }, this._origin, this._database, this);
    }

    let description = #{ name: collection.name, id: collection.id, type: collection._type };
    let own = support::collection(description, this._origin, this._database, this);
    if own != collection {
        let problem = "belongs to another database or cluster than the transaction";
        throw errors::of_kind("argument.invalid", `the collection '${collection.name}' ${problem}`);
    }
    own
}

/// Like `db::query`, in the transaction.
///
/// `transaction.query(text: string, bind_vars?: map, options?: map) -> array`
///
/// Options of `db::query`.
fn Transaction.query(text) { this.query(text, #{}, #{}) }
fn Transaction.query(text, bind_vars) { this.query(text, take(bind_vars), #{}) }
fn Transaction.query(text, bind_vars, options) {
    let options = errors::check_options(options, support::QUERY_OPTIONS, "other keys belong in the bind_vars");
    support::rows(support::scope_of(this), text, take(bind_vars), options)
}

/// Requests the status: "running", "committed" or "aborted".
///
/// `transaction.status(options?: map) -> string`
fn Transaction.status() { this.status(#{}) }
fn Transaction.status(options) {
    let options = errors::check_options(options, support::REQUEST_OPTIONS);
    send(this, "GET", options).result.status
}

/// Commits the transaction.
///
/// `transaction.commit(options?: map) -> ()`
fn Transaction.commit() { this.commit(#{}) }
fn Transaction.commit(options) {
    let options = errors::check_options(options, support::REQUEST_OPTIONS);
    end(this, "PUT", options)
}

/// Aborts the transaction.
///
/// `transaction.abort(options?: map) -> ()`
fn Transaction.abort() { this.abort(#{}) }
fn Transaction.abort(options) {
    let options = errors::check_options(options, support::REQUEST_OPTIONS);
    end(this, "DELETE", options)
}

private fn send(transaction, method, limit) {
    let scope = #{ origin: transaction._origin, database: transaction._database };
    // Only a commit changes data.
    scope.changes_nothing = method != "PUT";
    support::send(method, `/_api/transaction/${transaction.id}`, (), scope, limit)
}

private fn end(transaction, method, limit) {
    send(transaction, method, limit);
    transaction._state.modify(|| { this.has_ended = true; });
}
