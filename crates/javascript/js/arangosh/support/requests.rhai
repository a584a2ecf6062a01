//! Requests to the current server, with the results and errors of arangosh.
//!
//! A response passes through three forms, and a caller stops at the one that it needs:
//!
//! 1. `exchange` returns the Rhai map of `arango::request_raw`, with names such as `parsed_body`.
//! 2. `raw` converts that to the object that arangosh's `arango.GET_RAW` returns, with names such as `parsedBody`.
//! 3. `send` returns only the body, and throws an ArangoError if the request has failed.
//!
//! ```rhai
//! import "<stdlib>/arangosh/support/requests" as requests;
//! assert::equal(requests::send("GET", "/_api/version").server, "arango");
//! ```

import "<stdlib>/arangosh/support/values" as values;

// The values of `content-type` from which arangosh strips parameters such as `; charset=utf-8`.
const KNOWN_MEDIA_TYPES = [
    "application/json",
    "application/x-arango-batchpart",
    "application/x-arango-dump",
    "application/x-velocypack",
    "text/html",
    "text/plain",
];

/// Sends a request and returns `code`, `error`, `headers`, `body` and `parsedBody`, whatever the status.
///
/// `requests::raw(method: string, path: string, body: any, parts: map) -> Object`
///
/// A body that is neither a string nor a buffer is sent as JSON, unless `content-type` says VelocyPack. The response is
/// VelocyPack unless JSON is forced. A status of 400 or more is also the `errorNum`.
/// `parts` has the options of `arango::request_raw`.
/// Errors: `arango.unreachable`, `arango.timeout` and other transport errors.
fn raw(method, path, body, parts) { result_of(exchange(method, path, body, parts)) }

/// Returns `body_of(raw(…))`, but builds the rest of the response only if the body cannot be parsed.
///
/// `requests::body(method: string, path: string, body: any, parts: map) -> any`
fn body(method, path, body, parts) {
    let response = exchange(method, path, take(body), parts);
    if "parsed_body" in response { js::value(response.parsed_body) } else { body_of(result_of(take(response))) }
}

/// Encodes a body as `raw` does, and calls `arango::request_raw` with the options in `parts`.
///
/// `requests::exchange(method: string, path: string, body: any, parts: map) -> map`
fn exchange(method, path, body, parts) {
    let encoded = if body == () { () } else { encoded_body(body, parts.headers?["content-type"]) };

    // Rhai copies arguments. `take` moves them instead, which matters for a large body.
    arango::request_raw(method, path, take(encoded), take(parts))
}

/// Converts a result of `exchange` to one of `raw`.
///
/// `requests::result_of(response: map) -> Object`
fn result_of(response) {
    // arangosh's connection reports the media types that it knows without their parameters.
    let media_type = response.headers["content-type"]?.split(";")?[0];
    if media_type in global::KNOWN_MEDIA_TYPES {
        response.headers["content-type"] = media_type;
    }

    // arangosh reports the status line as if it were a header.
    response.headers["http/1.1"] = `${response.code} ${response.message}`;
    let result = js::object(#{ code: response.code, error: response.error, headers: response.headers });
    if response.error {
        result.errorNum = response.code;
        result.errorMessage = response.headers["http/1.1"];
    }
    if "body" in response {
        result.body = response.body;
    }
    if "parsed_body" in response {
        result.parsedBody = response.parsed_body;
    }
    result
}

/// Returns the body of a result of `raw`, parsed if possible; the status if there is no body.
///
/// `requests::body_of(response: Object) -> any`
fn body_of(response) { response.parsedBody ?? response.body ?? js::omit(response, ["headers"]) }

/// Throws if a result reports an error, and otherwise deletes its member `error` and returns it.
///
/// `requests::check_result(result: any) -> any`
///
/// This is arangosh's `checkRequestResult`. It accepts a result of `raw` as well as a parsed body.
/// Errors: an ArangoError if `error` is true, or if there is no result.
fn check_result(result) {
    if js::is_nil(result) {
        let message = "the request has no result";
        throw js::arango_error(#{ error: true, code: 500, errorNum: errors::INTERNAL, errorMessage: message });
    }

    let result = js::value(result);
    if js::typeof(result) != "object" || js::is_list(result) {
        return result;
    }
    if js::truthy(result.error) {
        throw error_of(result);
    }

    js::delete(result, "error");
    result
}

/// Returns the ArangoError for a result whose member `error` is true.
///
/// `requests::error_of(result: Object) -> Error`
fn error_of(result) {
    // The body has the server's own error number, whereas a result of `raw` only repeats the HTTP status there.
    if js::truthy(js::get(result, "parsedBody.errorNum")) {
        return js::arango_error(result.parsedBody);
    }

    // The body from a proxy has neither number nor status, but it may have a message.
    let message = js::get(result, "parsedBody.message", result.errorMessage);
    js::arango_error(js::assign(js::clone(result), #{ errorMessage: message }))
}

/// Sends a request and returns the body of a successful response.
///
/// `requests::send(method: string, path: string, body?: any) -> any`
///
/// Errors: an ArangoError with the server's `errorNum`; those of `raw`.
fn send(method, path) { send(method, path, ()) }
fn send(method, path, body) { successful_body(raw(method, path, body, #{ api: true })) }

/// Returns the prefix of paths in a database.
///
/// `requests::database_path(database: string) -> string`
fn database_path(database) { "/_db/" + values::encoded(database) }

/// Calls a function that needs a current server, and returns `()` if there is none.
///
/// `requests::if_connected(action: function) -> any`
fn if_connected(action) {
    try {
        return action.call();
    } catch (error) {
        if error.kind != "arango.no_connection" {
            throw error;
        }
    }
}

/// Returns the string or blob to send. Strings and bytes count as encoded already, so a string is not quoted.
private fn encoded_body(body, media_type) {
    if type_of(body) in ["string", "blob"] {
        body
    } else if js::instance_of(body, "Buffer") {
        js::plain(body)
    } else if media_type == "application/x-velocypack" {
        vpack::encode(values::ordered(body))
    } else {
        js::serialize(body)
    }
}

/// Returns the body of a result of `raw`. Throws if either the HTTP status or the body reports an error.
private fn successful_body(response) {
    if response.error {
        throw error_of(response);
    }
    check_result(body_of(response))
}
