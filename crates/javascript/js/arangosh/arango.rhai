//! arangosh's `arango`: the connection to the current server.
//!
//! The functions named after HTTP methods return what the server responds, even if that is an error. A timeout or
//! a closed connection gives a result with `error`, too. They throw an ArangoError only if they cannot connect. A body
//! that is neither a string nor a buffer is sent as JSON.
//!
//! ```rhai
//! import "arangosh/arango" as connection;
//! assert::equal(connection::GET("/_api/version").server, "arango");
//! assert(connection::GET_RAW("/no/such/path").error);
//! ```

import "<stdlib>/arangosh/support/requests" as requests;
import "<stdlib>/arangosh/support/values" as values;

// The transport errors which mean that the response to a request was lost.
const LOST = ["http.broken", "http.closed", "http.timeout", "http.truncated"];

// The secret set by `setJwtSecret`.
const JWT_SECRET = cell::create(());

/// Sends a GET request and returns the parsed body.
///
/// `arango::GET(path: string, headers?: Object) -> any`
fn GET(path) { GET(path, ()) }
fn GET(path, headers) { send_for_body("GET", path, (), headers) }

/// Sends a HEAD request and returns `code` and `error`.
///
/// `arango::HEAD(path: string, headers?: Object) -> Object`
fn HEAD(path) { HEAD(path, ()) }
fn HEAD(path, headers) { send_for_body("HEAD", path, (), headers) }

/// Sends a DELETE request and returns the parsed body.
///
/// `arango::DELETE(path: string, body?: any, headers?: Object) -> any`
fn DELETE(path) { DELETE(path, (), ()) }
fn DELETE(path, body) { DELETE(path, body, ()) }
fn DELETE(path, body, headers) { send_for_body("DELETE", path, body, headers) }

/// Sends an OPTIONS request and returns the parsed body.
///
/// `arango::OPTIONS(path: string, body?: any, headers?: Object) -> any`
fn OPTIONS(path) { OPTIONS(path, (), ()) }
fn OPTIONS(path, body) { OPTIONS(path, body, ()) }
fn OPTIONS(path, body, headers) { send_for_body("OPTIONS", path, body, headers) }

/// Sends a PATCH request and returns the parsed body.
///
/// `arango::PATCH(path: string, body?: any, headers?: Object) -> any`
fn PATCH(path) { PATCH(path, (), ()) }
fn PATCH(path, body) { PATCH(path, body, ()) }
fn PATCH(path, body, headers) { send_for_body("PATCH", path, body, headers) }

/// Sends a POST request and returns the parsed body.
///
/// `arango::POST(path: string, body?: any, headers?: Object) -> any`
fn POST(path) { POST(path, (), ()) }
fn POST(path, body) { POST(path, body, ()) }
fn POST(path, body, headers) { send_for_body("POST", path, body, headers) }

/// Sends a PUT request and returns the parsed body.
///
/// `arango::PUT(path: string, body?: any, headers?: Object) -> any`
fn PUT(path) { PUT(path, (), ()) }
fn PUT(path, body) { PUT(path, body, ()) }
fn PUT(path, body, headers) { send_for_body("PUT", path, body, headers) }

/// Sends a GET request and returns `code`, `error`, `headers`, `body` and `parsedBody`.
///
/// `arango::GET_RAW(path: string, headers?: Object) -> Object`
///
/// A status of 400 or more is also the `errorNum`; the server's own number is in `parsedBody`.
fn GET_RAW(path) { GET_RAW(path, ()) }
fn GET_RAW(path, headers) { send_for_response("GET", path, (), headers) }

/// Sends a HEAD request and returns the response, like `GET_RAW`.
///
/// `arango::HEAD_RAW(path: string, headers?: Object) -> Object`
fn HEAD_RAW(path) { HEAD_RAW(path, ()) }
fn HEAD_RAW(path, headers) { send_for_response("HEAD", path, (), headers) }

/// Sends a DELETE request and returns the response, like `GET_RAW`.
///
/// `arango::DELETE_RAW(path: string, body?: any, headers?: Object) -> Object`
fn DELETE_RAW(path) { DELETE_RAW(path, (), ()) }
fn DELETE_RAW(path, body) { DELETE_RAW(path, body, ()) }
fn DELETE_RAW(path, body, headers) { send_for_response("DELETE", path, body, headers) }

/// Sends an OPTIONS request and returns the response, like `GET_RAW`.
///
/// `arango::OPTIONS_RAW(path: string, body?: any, headers?: Object) -> Object`
fn OPTIONS_RAW(path) { OPTIONS_RAW(path, (), ()) }
fn OPTIONS_RAW(path, body) { OPTIONS_RAW(path, body, ()) }
fn OPTIONS_RAW(path, body, headers) { send_for_response("OPTIONS", path, body, headers) }

/// Sends a PATCH request and returns the response, like `GET_RAW`.
///
/// `arango::PATCH_RAW(path: string, body?: any, headers?: Object) -> Object`
fn PATCH_RAW(path) { PATCH_RAW(path, (), ()) }
fn PATCH_RAW(path, body) { PATCH_RAW(path, body, ()) }
fn PATCH_RAW(path, body, headers) { send_for_response("PATCH", path, body, headers) }

/// Sends a POST request and returns the response, like `GET_RAW`.
///
/// `arango::POST_RAW(path: string, body?: any, headers?: Object) -> Object`
fn POST_RAW(path) { POST_RAW(path, (), ()) }
fn POST_RAW(path, body) { POST_RAW(path, body, ()) }
fn POST_RAW(path, body, headers) { send_for_response("POST", path, body, headers) }

/// Sends a PUT request and returns the response, like `GET_RAW`.
///
/// `arango::PUT_RAW(path: string, body?: any, headers?: Object) -> Object`
fn PUT_RAW(path) { PUT_RAW(path, (), ()) }
fn PUT_RAW(path, body) { PUT_RAW(path, body, ()) }
fn PUT_RAW(path, body, headers) { send_for_response("PUT", path, body, headers) }

/// Sends a POST request with the content of a file, and returns the parsed body.
///
/// `arango::SEND_FILE(path: string, file: string, headers?: Object) -> any`
///
/// Errors: those of `fs::read_blob`.
fn SEND_FILE(path, file) { SEND_FILE(path, file, ()) }
fn SEND_FILE(path, file, headers) { POST(path, fs::read_blob(file), headers) }

/// Sets the secret that `reconnect` uses if it is given none; an empty string clears it.
///
/// `arango::setJwtSecret(secret: string) -> boolean`
fn setJwtSecret(secret) {
    global::JWT_SECRET.set(secret);
    true
}

/// Makes another server the current one. Without a user or secret, it keeps the credentials on one host or target.
///
/// `arango::reconnect(endpoint, database?, user?, password?, warn?: boolean, secret?: string) -> boolean`
///
/// Errors: an ArangoError (10) if the server does not respond or rejects the credentials. It is current even then,
/// unless that leaves a doubt about the cluster; there is no connection in that case.
fn reconnect(endpoint) { reconnect(endpoint, (), (), (), (), ()) }
fn reconnect(endpoint, database) { reconnect(endpoint, database, (), (), (), ()) }
fn reconnect(endpoint, database, user) { reconnect(endpoint, database, user, (), (), ()) }
fn reconnect(endpoint, database, user, password) { reconnect(endpoint, database, user, password, (), ()) }
fn reconnect(endpoint, database, user, password, warn) { reconnect(endpoint, database, user, password, warn, ()) }
fn reconnect(endpoint, database, user, password, warn, secret) {
    let options = #{ database: values::given_or(database, "_system"), warn: js::truthy(warn ?? true) };
    let secret = secret ?? global::JWT_SECRET.get();
    if js::truthy(secret) {
        options.jwt_secret = secret;
    } else if !js::is_nil(user) {
        options += #{ username: user, password: values::given_or(password, "") };
    } else {
        options.keep_credentials = true;
    }

    arango::reconnect(endpoint, options + #{ arangosh_defaults: true, force: true })
}

/// Returns whether the server responds and accepts the credentials.
///
/// `arango::isConnected() -> boolean`
fn isConnected() { arango::is_connected() }

/// Returns the name of the user: `root` without credentials, and empty with a token or a secret.
///
/// `arango::connectedUser() -> string`
fn connectedUser() {
    if requests::if_connected(|| arango::has_credentials()) == true { arango::user() } else { "root" }
}

/// Returns the server's endpoint, with the scheme `tcp` or `ssl` as servers and `instanceManager` have it, or `none`.
///
/// `arango::getEndpoint() -> string`
fn getEndpoint() { js::replace(requests::if_connected(|| arango::endpoint()) ?? "none", js::regex(`^http\+`), "") }

/// Returns the name of the current database.
///
/// `arango::getDatabaseName() -> string`
fn getDatabaseName() { requests::if_connected(|| arango::database()) ?? "_system" }

/// Changes the current database, without a request.
///
/// `arango::setDatabaseName(name: string) -> boolean`
fn setDatabaseName(name) { arango::set_database(name) }

/// Requests the version of the server.
///
/// `arango::getVersion() -> string`
fn getVersion() { arango::version() }

/// Requests the role of the server, such as `COORDINATOR`.
///
/// `arango::getRole() -> string`
fn getRole() { arango::role() }

/// Requests the mode of the server, such as `server`.
///
/// `arango::getMode() -> string`
fn getMode() { arango::mode() }

/// Returns the protocol of the connection, `http` or `http2`.
///
/// `arango::protocol() -> string`
fn protocol() { arango::protocol() }

/// Returns the handle by which `connectHandle` returns to this connection; empty if there is none.
///
/// `arango::getConnectionHandle() -> string`
fn getConnectionHandle() { requests::if_connected(|| arango::handle().split("/")[0]) ?? "" }

/// Makes an earlier connection the current one.
///
/// `arango::connectHandle(handle: string) -> boolean`
///
/// Errors: an ArangoError (2001) for an unknown handle.
fn connectHandle(handle) { arango::use_handle(handle) }

/// Closes a connection, and returns whether there was one with this handle.
///
/// `arango::disconnectHandle(handle: string) -> boolean`
///
/// The current connection stays usable, since scripts continue after releasing the handle of a restarted server.
fn disconnectHandle(handle) { (handle != "" && handle == getConnectionHandle()) || arango::drop_handle(handle) }

/// Closes all connections but the current one.
///
/// `arango::flushConnectionCache() -> ()`
fn flushConnectionCache() { arango::drop_other_handles(); }

/// Returns or sets the timeout of requests.
///
/// `arango::timeout(seconds?: number) -> number | ()`
fn timeout() { timeout(()) }
fn timeout(seconds) { if seconds == () { js::value(arango::timeout()) } else { arango::set_timeout(seconds) } }

/// Sets whether connections use JSON instead of VelocyPack.
///
/// `arango::forceJson(on: boolean) -> ()`
fn forceJson(on) { arango::set_force_json(js::truthy(on)); }

/// Returns whether responses are requested in compressed form, after setting that if `on` is given.
///
/// `arango::compressTransfer(on?: boolean) -> boolean`
fn compressTransfer() { arango::is_compressed() }
fn compressTransfer(on) {
    if on != () {
        arango::set_compress(js::truthy(on));
    }
    compressTransfer()
}

/// Returns the text that `print` shows, which ends with `,connected]` if the server responds.
///
/// `arango::toString() -> string`
fn toString() {
    let state = if isConnected() { `${getVersion()},connected` } else { "unconnected" };
    `[object ArangoConnection:${getEndpoint()},${state}]`
}

/// Sends a request for `GET` and the like, and returns the body. A lost response becomes a result with `error`.
private fn send_for_body(method, path, body, headers) {
    try {
        return requests::body(method, path, body, with_headers(headers));
    } catch (error) {
        return js::assign(lost_response(error), #{ code: errors::HTTP_SERVER_ERROR, errorNum: error.error_num });
    }
}

/// Like `send_for_body`, but returns the whole response, for `GET_RAW` and the like.
private fn send_for_response(method, path, body, headers) {
    try {
        return requests::raw(method, path, body, with_headers(headers));
    } catch (error) {
        return lost_response(error);
    }
}

/// Returns the options of a request with optional headers. arangosh sends any value as its text, even null.
private fn with_headers(headers) {
    if js::is_nil(headers) {
        return #{};
    }
    #{ headers: values::headers(js::map_values(headers, |value| js::text(value))) }
}

/// Returns the result for a timeout or a closed connection, and throws any other error again.
private fn lost_response(error) {
    if type_of(error) != "map" || error?.context?.transport !in global::LOST {
        throw error;
    }
    // arangosh throws if the server is gone. ArangoDB's framework relies on this when it crashes a server.
    if error.context.transport != "http.timeout" && !arango::is_connected() {
        throw error;
    }
    js::object(#{ error: true, errorNum: errors::HTTP_SERVICE_UNAVAILABLE, errorMessage: error.message })
}
