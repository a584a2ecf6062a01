//! Reads the descriptions of transactions, and begins stream transactions.
//!
//! ```rhai
//! import "<stdlib>/arangosh/support/transactions" as transactions;
//! assert::equal(transactions::body_of(#{ collections: #{ write: "orders" } }).collections.write[0], "orders");
//! ```

import "<stdlib>/arangosh/support/api" as api;

/// Returns a copy of a description in which the collections are lists of names.
///
/// `transactions::body_of(spec: Object) -> Object`
///
/// Errors: 10 without `collections`.
fn body_of(spec) {
    if !js::is_object(spec) || !js::is_object(spec?.collections) {
        throw api::error(errors::BAD_PARAMETER, "a transaction needs an object with 'collections'");
    }

    let collections = js::clone(spec.collections);
    for access in ["read", "write", "exclusive"] {
        if js::truthy(collections[access]) {
            collections[access] = js::map(js::concat(collections[access]), |collection| name_of(collection));
        }
    }
    js::assign(js::clone(spec), #{ collections: collections })
}

/// Begins a transaction from a description. Given the id or handle of an existing transaction, returns a handle for it.
///
/// `transactions::open(spec: any) -> transaction`
///
/// Errors: 10 without `collections`, or with an `action`.
fn open(spec) {
    let id = if js::is_object(spec) { spec?._id } else if js::typeof(spec) in ["number", "string"] { spec };
    api::handle("transaction", #{ _id: js::text(id ?? begin(body_of(spec))), _done: false })
}

private fn begin(body) {
    if !js::is_nil(body.action) {
        throw api::error(errors::BAD_PARAMETER, "a stream transaction has no 'action'");
    }

    let headers = #{ "x-arango-allow-dirty-read": body.allowDirtyReads };
    let parts = #{ body: js::omit(body, ["allowDirtyReads"]), headers: headers };
    api::send(#{}, "POST /_api/transaction/begin", parts).result.id
}

private fn name_of(collection) { if js::is_object(collection) { collection._name ?? collection } else { collection } }
