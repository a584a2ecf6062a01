//! arangosh's module `@arangodb/users`: users and their permissions.
//!
//! All functions send requests to the current server, and throw an ArangoError with the server's `errorNum` if one
//! fails. A level is "rw", "ro" or "none".
//!
//! ```rhai
//! import "arangosh/users" as users;
//! users::save("clerk", "secret");
//! users::grantDatabase("clerk", "_system", "ro");
//! assert::equal(users::permission("clerk", "_system"), "ro");
//! ```

import "<stdlib>/arangosh/support/api" as api;
import "<stdlib>/arangosh/support/values" as values;

const MAY_BE_MISSING = #{ unless: [errors::USER_NOT_FOUND] };

/// Creates a user.
///
/// `users::save(user: string, passwd?: string, active?: boolean, extra?: Object) -> Object`
///
/// Errors: 1702 if the user exists.
fn save(user) { save(user, (), (), ()) }
fn save(user, passwd) { save(user, passwd, (), ()) }
fn save(user, passwd, active) { save(user, passwd, active, ()) }
fn save(user, passwd, active, extra) {
    api::send(#{}, "POST /_api/user", #{ fields: #{ user: user, passwd: passwd, active: active, extra: extra } })
}

/// Changes the given attributes of a user.
///
/// `users::update(user: string, passwd?: string, active?: boolean, extra?: Object) -> Object`
fn update(user) { update(user, (), (), ()) }
fn update(user, passwd) { update(user, passwd, (), ()) }
fn update(user, passwd, active) { update(user, passwd, active, ()) }
fn update(user, passwd, active, extra) {
    send(user, "PATCH", #{ fields: #{ passwd: passwd, active: active, extra: extra } })
}

/// Replaces all attributes of a user.
///
/// `users::replace(user: string, passwd?: string, active?: boolean, extra?: Object) -> Object`
fn replace(user) { replace(user, (), (), ()) }
fn replace(user, passwd) { replace(user, passwd, (), ()) }
fn replace(user, passwd, active) { replace(user, passwd, active, ()) }
fn replace(user, passwd, active, extra) {
    send(user, "PUT", #{ fields: #{ passwd: passwd, active: active, extra: extra } })
}

/// Removes a user.
///
/// `users::remove(user: string) -> ()`
///
/// Errors: 1703 if there is no such user.
fn remove(user) { send(user, "DELETE", #{}); () }

/// Returns `user`, `active` and `extra` of a user.
///
/// `users::document(user: string) -> Object`
///
/// Errors: 1703 if there is no such user.
fn document(user) { send(user, "GET", #{}) }

/// Returns whether a user exists.
///
/// `users::exists(user: string) -> boolean`
fn exists(user) { send(user, "GET", global::MAY_BE_MISSING) != () }

/// Lists the users, like `document`.
///
/// `users::all() -> List`
fn all() { api::send(#{}, "GET /_api/user").result }

/// Returns whether a user exists and has this password.
///
/// `users::isValid(user: string, passwd: string) -> boolean`
fn isValid(user, passwd) {
    send(user, "POST", global::MAY_BE_MISSING + #{ fields: #{ passwd: passwd } })?.result == true
}

/// Returns the name of the user of the connection.
///
/// `users::currentUser() -> string`
fn currentUser() { arango::user() }

/// Makes the server reload its users.
///
/// `users::reload() -> ()`
fn reload() { api::send(#{}, "POST /_admin/auth/reload"); () }

/// Returns the level of a user for a database or a collection; without a database, the levels by database.
///
/// `users::permission(user: string, database?: string, collection?: string) -> string | Object`
fn permission(user) { permission(user, (), ()) }
fn permission(user, database) { permission(user, database, ()) }
fn permission(user, database, collection) { send_grant("GET", user, database, collection, #{}) }

/// Returns `permission` and `collections` of a user by database.
///
/// `users::permissionFull(user: string) -> Object`
fn permissionFull(user) { send_grant("GET", user, (), (), #{ query: #{ full: true } }) }

/// Sets the level of a user for a database, "rw" by default.
///
/// `users::grantDatabase(user: string, database: string, level?: string) -> any`
fn grantDatabase(user, database) { grantDatabase(user, database, ()) }
fn grantDatabase(user, database, level) { grantCollection(user, database, (), level) }

/// Sets the level of a user for a collection, "rw" by default.
///
/// `users::grantCollection(user: string, database: string, collection: string, level?: string) -> any`
fn grantCollection(user, database, collection) { grantCollection(user, database, collection, ()) }
fn grantCollection(user, database, collection, level) {
    send_grant("PUT", user, database, collection, #{ fields: #{ grant: values::given_or(level, "rw") } })
}

/// Removes the level of a user for a database.
///
/// `users::revokeDatabase(user: string, database: string) -> any`
fn revokeDatabase(user, database) { revokeCollection(user, database, ()) }

/// Removes the level of a user for a collection.
///
/// `users::revokeCollection(user: string, database: string, collection: string) -> any`
fn revokeCollection(user, database, collection) { send_grant("DELETE", user, database, collection, #{}) }

private fn send(user, method, parts) { api::send(#{ user: user }, method + " /_api/user/{user}", parts) }

/// Sends a request about the level of a user for a collection, a database or, if both are missing, all databases.
private fn send_grant(method, user, database, collection, parts) {
    let path = if js::is_nil(database) { "" } else if js::is_nil(collection) { "/{db}" } else { "/{db}/{collection}" };
    let target = #{ user: user, db: database, collection: collection };
    api::send(target, method + " /_api/user/{user}/database" + path, parts).result
}
