//! Declares the arangosh functions that send a single request, and creates the handles that they return.
//!
//! ```rhai
//! import "<stdlib>/arangosh/support/api" as api;
//! let version = api::send(#{ route: "version" }, "GET /_api/{route}", #{ query: #{ details: true } });
//! assert::equal(version.server, "arango");
//! ```

import "<stdlib>/arangosh/support/requests" as requests;
import "<stdlib>/arangosh/support/values" as values;

const VELOCYPACK = "application/x-velocypack";

/// Sends a request to the current server, and returns the body of the response without its member `error`.
///
/// `api::send(target: any, route: string, parts?: map) -> any`
///
/// `route` is a method and a path, such as `GET /_api/view/{_name}`. Each name in braces stands for that member of
/// `target`, a handle or a map. If `target` has `_dbName` or `_transaction`, the request belongs to that database and
/// transaction. The other parts of the request are optional:
///
/// * `query`, a map or an object, and `headers`, a map: their undefined and null members are left out.
/// * `body`: any value. `fields`: a map to use as the body, without its undefined and null members.
/// * `unless`: error numbers for which the result is `()`.
/// * `verbatim`: true if the response is data of the user, in which `error` has no special meaning.
///
/// Errors: an ArangoError with the server's `errorNum`; 1650 if the transaction has ended; those of `requests::raw`.
fn send(target, route) { send(target, route, #{}) }
fn send(target, route, parts) {
    let words = route.split(" ");
    let method = words[0];
    let path_template = words[1];
    let body = if "fields" in parts { values::members(parts.remove("fields")) } else { parts.remove("body") };
    let is_verbatim = parts.remove("verbatim") == true;

    let result = exchange(target, method, path_of(target, path_template), body, take(parts));
    if is_verbatim || js::is_undefined(result) { result } else { requests::check_result(result) }
}

/// The core of `send`, which takes a complete path and returns the body as it is.
///
/// `api::exchange(target: any, method: string, path: string, body: any, parts: map) -> any`
///
/// `parts` may have `query`, `headers` and `unless`.
fn exchange(target, method, path, body, parts) {
    // arangosh's `db` sends its requests through the methods of `arango`.
    if js::is_replaced("arangosh/arango", method) {
        js::unsupported(`arango.${method} is replaced, but db would still use the original: replace a method of db`);
    }

    let ignored_errors = parts.remove("unless") ?? [];
    parts += #{ api: true, database: target?._dbName, transaction: running_transaction_id(target?._transaction) };
    let response = requests::exchange(method, path, body, take(parts));
    if !response.error && "parsed_body" in response {
        js::value(response.parsed_body)
    } else if response?.error_num in ignored_errors {
        ()
    } else {
        unparsed_body_or_throw(requests::result_of(take(response)))
    }
}

/// Creates a handle whose methods are those of a module; it is bound to the current database unless `_dbName` is given.
///
/// `api::handle(kind: string, members: map) -> Object`
fn handle(kind, members) {
    let handle = js::create(js::require("arangosh/" + kind));
    js::assign(handle, #{ _dbName: arango::database() }, members)
}

/// Returns a class for `new` and `instanceof`, whose objects are the handles of a module.
///
/// `api::class_of(name: string, kind: string, create: function) -> function`
///
/// `create` gets the two arguments of `new`, and returns a handle.
fn class_of(name, kind, create) {
    let class = js::constructor(name, |database, data| {
        js::assign(this, create.call(database, data));
    });
    class.prototype = js::require("arangosh/" + kind);
    class
}

/// Creates the ArangoError for a mistake that needs no request; the message is the standard one by default.
///
/// `api::error(number: integer, message?: string, code?: integer) -> Error`
///
/// `code` is 400 by default. In a few places, arangosh repeats the number there.
fn error(number) { error(number, errors::message_of(number)) }
fn error(number, message) { error(number, message, errors::HTTP_BAD_PARAMETER) }
fn error(number, message, code) {
    js::arango_error(#{ error: true, code: code, errorNum: number, errorMessage: message })
}

/// Throws the error of a response, or returns a body that is neither JSON nor VelocyPack.
private fn unparsed_body_or_throw(response) {
    if response.error {
        throw requests::error_of(response);
    }
    // A caller would read missing members from the bytes. Decoding them throws an error that names the reason.
    if response.body != () && response.headers["content-type"] == global::VELOCYPACK {
        js::parse_vpack(response.body);
    }
    requests::body_of(response)
}

/// Replaces each `{name}` in a path by that member of `target`.
private fn path_of(target, template) {
    let pieces = template.split("{");
    let path = pieces.shift();
    for piece in pieces {
        let name_and_rest = piece.split("}");
        path += js::encode_uri_component(target[name_and_rest[0]]) + name_and_rest[1];
    }
    path
}

/// Returns the id to send for a transaction handle, or `()` without one. Throws if the transaction has ended.
private fn running_transaction_id(transaction) {
    if transaction == () {
        return;
    }
    if transaction._done {
        let number = errors::TRANSACTION_INTERNAL;
        throw error(number, `transaction ${transaction._id} has ended`, number);
    }
    js::text(transaction._id)
}
