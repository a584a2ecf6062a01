//! The methods of a view that `arangosh/db` returns. It stays bound to the database in which it was obtained.
//!
//! ```rhai
//! import "arangosh/db" as db;
//! fn add_to_search(links) { db::_view("search").properties(#{ links: links }) }
//! ```

import "<stdlib>/arangosh/support/api" as api;
import "<stdlib>/arangosh/support/data_sources" as data_sources;

export const isArangoView = true;

// A placeholder: each handle has its own value.
export const _id = ();
export const _name = ();

/// Returns the name.
///
/// `view.name() -> string`
fn name() { this._name }

/// Returns the type, such as `arangosearch`.
///
/// `view.type() -> string`
fn type() { this._type }

/// Returns the properties, after applying any `changes`; with `partial` false, all other properties are reset.
///
/// `view.properties(changes?: Object, partial?: boolean) -> Object`
fn properties(changes, partial) {
    let method = if js::is_nil(changes) { "GET" } else if partial == false { "PUT" } else { "PATCH" };
    let all = api::send(this, method + " /_api/view/{_name}/properties", #{ body: js::defined(changes) });
    js::omit(all, ["code", "globallyUniqueId", "id", "name", "type"])
}

/// Renames the view.
///
/// `view.rename(name: string) -> ()`
fn rename(name) {
    api::send(this, "PUT /_api/view/{_name}/rename", #{ fields: #{ name: name } });
    data_sources::rename("view", this, name);
}

/// Drops the view if it still exists.
///
/// `view.drop() -> ()`
fn drop() {
    api::send(this, "DELETE /_api/view/{_name}", #{ unless: [errors::ARANGO_DATA_SOURCE_NOT_FOUND] });

    // The handle of `db._dropView` may have an id in place of the name.
    if this._id == () { data_sources::forget_all() } else { data_sources::forget("view", this) }
}

/// Appends the text that `print` shows to `context.output`.
///
/// `view._PRINT(context: Object) -> ()`
fn _PRINT(context) { context.output += `[ArangoView ${this._id}, "${this._name}" (type ${this._type})]`; }
