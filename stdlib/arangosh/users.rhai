//! arangosh's module `@arangodb/users`: users and their permissions.
//!
//! All functions send requests to the current server, and throw an ArangoError with the server's `errorNum` if one
//! fails. A level is "rw", "ro" or "none".
//!
//! ```rhai
//! import "arangosh/users" as users;
//! users::save("clerk", "secret");
//! users::grantDatabase("clerk", "_system", "ro");
//! assert_eq(users::permission("clerk", "_system"), "ro");
//! ```

import "arangosh/support/requests" as requests;
import "arangosh/support/values" as values;

/// Creates a user.
///
/// `users::save(user: string, passwd?: string, active?: boolean, extra?: Object) -> Object`
///
/// Errors: 1702 if the user exists.
fn save(user) { save(user, (), (), ()) }
fn save(user, passwd) { save(user, passwd, (), ()) }
fn save(user, passwd, active) { save(user, passwd, active, ()) }
fn save(user, passwd, active, extra) {
    requests::send("POST", "/_api/user", js::object(#{ user: user, passwd: passwd, active: active, extra: extra }))
}

/// Changes the given attributes of a user.
///
/// `users::update(user: string, passwd?: string, active?: boolean, extra?: Object) -> Object`
fn update(user) { update(user, (), (), ()) }
fn update(user, passwd) { update(user, passwd, (), ()) }
fn update(user, passwd, active) { update(user, passwd, active, ()) }
fn update(user, passwd, active, extra) {
    requests::send("PATCH", path_of(user), js::object(#{ passwd: passwd, active: active, extra: extra }))
}

/// Replaces all attributes of a user.
///
/// `users::replace(user: string, passwd?: string, active?: boolean, extra?: Object) -> Object`
fn replace(user) { replace(user, (), (), ()) }
fn replace(user, passwd) { replace(user, passwd, (), ()) }
fn replace(user, passwd, active) { replace(user, passwd, active, ()) }
fn replace(user, passwd, active, extra) {
    requests::send("PUT", path_of(user), js::object(#{ passwd: passwd, active: active, extra: extra }))
}

/// Removes a user.
///
/// `users::remove(user: string) -> ()`
///
/// Errors: 1703 if there is no such user.
fn remove(user) { requests::send("DELETE", path_of(user)); }

/// Returns `user`, `active` and `extra` of a user.
///
/// `users::document(user: string) -> Object`
///
/// Errors: 1703 if there is no such user.
fn document(user) { requests::send("GET", path_of(user)) }

/// Returns whether a user exists.
///
/// `users::exists(user: string) -> boolean`
fn exists(user) { requests::send_unless(errors::USER_NOT_FOUND, "GET", path_of(user)) != () }

/// Lists the users, like `document`.
///
/// `users::all() -> List`
fn all() { requests::send("GET", "/_api/user").result }

/// Returns whether a user exists and has this password.
///
/// `users::isValid(user: string, passwd: string) -> boolean`
fn isValid(user, passwd) {
    requests::send_unless(errors::USER_NOT_FOUND, "POST", path_of(user), #{ passwd: passwd })?.result == true
}

/// Returns the name of the user of the connection.
///
/// `users::currentUser() -> string`
fn currentUser() { arango::user() }

/// Makes the server read its users anew.
///
/// `users::reload() -> ()`
fn reload() { requests::send("POST", "/_admin/auth/reload"); }

/// Returns the level of a user for a database or a collection; without a database, the levels by database.
///
/// `users::permission(user: string, database?: string, collection?: string) -> string | Object`
fn permission(user) { permission(user, (), ()) }
fn permission(user, database) { permission(user, database, ()) }
fn permission(user, database, collection) { requests::send("GET", grant_path(user, database, collection)).result }

/// Returns `permission` and `collections` of a user by database.
///
/// `users::permissionFull(user: string) -> Object`
fn permissionFull(user) { requests::send("GET", grant_path(user, (), ()) + "?full=true").result }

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
    requests::send("PUT", grant_path(user, database, collection), #{ grant: values::given_or(level, "rw") }).result
}

/// Removes the level of a user for a database.
///
/// `users::revokeDatabase(user: string, database: string) -> any`
fn revokeDatabase(user, database) { revokeCollection(user, database, ()) }

/// Removes the level of a user for a collection.
///
/// `users::revokeCollection(user: string, database: string, collection: string) -> any`
fn revokeCollection(user, database, collection) {
    requests::send("DELETE", grant_path(user, database, collection)).result
}

private fn path_of(user) { "/_api/user/" + values::encoded(user) }

private fn grant_path(user, database, collection) {
    let path = path_of(user) + "/database";
    for name in [database, collection] {
        if js::is_nil(name) {
            break;
        }
        path += "/" + values::encoded(name);
    }
    path
}
