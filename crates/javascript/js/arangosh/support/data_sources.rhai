//! Remembers the handles of collections and views, so that `db.orders === db.orders` holds as in arangosh.
//!
//! `db.NAME`, `db._collection(name)` and `db._view(name)` trust them, as they do in arangosh.
//!
//! ```rhai
//! import "<stdlib>/arangosh/support/data_sources" as data_sources;
//! let orders = data_sources::handle_of("collection", #{ id: "17", name: "orders" });
//! assert(data_sources::find("collection", "orders") == orders);
//! ```

import "<stdlib>/arangosh/support/api" as api;

// The keys are those of `key_of`.
const HANDLES = js::map_of([]);

/// Returns the handle for the server's description: the remembered one if it has the same id, or else a new one.
///
/// `data_sources::handle_of(kind: string, description: any) -> Object`
///
/// `kind` is `collection` or `view`.
fn handle_of(kind, description) {
    let members = #{ _id: description.id, _name: description.name, _status: description?.status };
    members._type = description?.type;

    let known = find(kind, description.name);
    if known != () && known._id == description.id {
        return js::assign(known, members);
    }

    let handle = api::handle(kind, members);
    remember(kind, handle);
    handle
}

/// Returns the handle that is remembered for a name in the current database.
///
/// `data_sources::find(kind: string, name: any) -> Object | ()`
fn find(kind, name) { js::handle(global::HANDLES).get(key_of(kind, #{ _dbName: arango::database(), _name: name })) }

/// Gives a handle another name.
///
/// `data_sources::rename(kind: string, handle: Object, name: string) -> ()`
fn rename(kind, handle, name) {
    forget(kind, handle);
    handle._name = name;
    remember(kind, handle);
}

/// Forgets the handle that has the name of this one.
///
/// `data_sources::forget(kind: string, handle: Object) -> ()`
fn forget(kind, handle) { js::handle(global::HANDLES).delete(key_of(kind, handle)); () }

/// Forgets all handles.
///
/// `data_sources::forget_all() -> ()`
fn forget_all() { js::handle(global::HANDLES).clear(); () }

private fn remember(kind, handle) { js::handle(global::HANDLES).set(key_of(kind, handle), handle); () }

/// Returns the key in `HANDLES`. It includes the connection and the database, since names are unique only there.
private fn key_of(kind, handle) {
    `${arango::handle().split("/")[0]}/${kind}/${handle._dbName}/${handle._name}`
}
