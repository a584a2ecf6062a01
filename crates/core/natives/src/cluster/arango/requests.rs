//! Functions named after HTTP methods.

use agencysh_client::connection::{ConnectionError, RequestBody, ResponseContent, ServerRequest, ServerResponse};
use agencysh_runtime::Destination;
use agencysh_runtime::prelude::*;
use agencysh_store::json::MAX_EXACT_INTEGER;
use serde_json::Value;

use super::error::{specific_kind_of, to_error};
use super::{ArangoTarget, data_server, to_number_and_message};
use crate::system::fs;

type Headers = Option<Map>;

/// The `code` in the result of a request that got no response, and so has no HTTP status.
const NO_STATUS: INT = 0;

/// Sends a request and returns the body of the response, or a map with the status if the body is empty.
fn body_of(run: &Run, method: &'static str, path: &str, body: Dynamic, headers: Headers) -> Result<Dynamic> {
    let mut response = response_of(run, method, path, body, headers)?;
    if let Some(body) = response.remove("parsed_body").or_else(|| response.remove("body")) {
        return Ok(body);
    }

    response.remove("headers");
    response.remove("message");
    // Unlike their `_raw` variants, these functions report a missing response as 500.
    if response["code"].as_int() == Ok(NO_STATUS) {
        response.insert("code".into(), Dynamic::from_int(500));
    }
    Ok(response.into())
}

/// Sends a request and returns the complete response.
fn response_of(run: &Run, method: &'static str, path: &str, body: Dynamic, headers: Headers) -> Result<Map> {
    let mut request = ServerRequest::new(method, path).body(request_body(&body)?);
    for (name, value) in headers.unwrap_or_default() {
        request = request.header(&name, value.to_string());
    }

    match send(run, request, false)? {
        Ok(response) => convert_response(run, response, |response| to_map(response, to_value)),
        Err(failure) => Ok(failure.result),
    }
}

/// A request without a response.
pub(super) struct FailedRequest {
    /// The map that a script gets instead of a response.
    pub(super) result: Map,
    /// The kind of the HTTP client's error, which distinguishes a refused connection from a lost one.
    pub(super) cause: &'static str,
}

impl FailedRequest {
    pub(super) fn into_error(self) -> NativeError {
        to_error(&self.result).with_context("transport", self.cause)
    }
}

/// Sends a request to the current server, or with `avoids_agents` to the one that [`data_server`] chooses.
///
/// The inner error is a transport failure, which the caller may return to the script as a value. The outer error is
/// always thrown: the request is invalid or not permitted, there is no current server, or the run has to end.
pub(super) fn send(
    run: &Run,
    request: ServerRequest,
    avoids_agents: bool,
) -> Result<std::result::Result<ServerResponse, FailedRequest>> {
    let head = request.head();
    run.check_request(&head, Destination::PathOnServer)?;
    run.control.check()?;
    let target = run.extension::<ArangoTarget>();
    let connection = if avoids_agents {
        data_server::connection(run)?
    } else {
        target.current(&run.control)?
    };

    match connection.send(request, target.connections.settings(), &run.control) {
        Ok(response) => Ok(Ok(response)),
        Err(error) => {
            data_server::forget_coordinator(run);
            Ok(Err(to_failed_request(error, &head.url)?))
        }
    }
}

/// Describes a transport failure in the shape of a response. Any other error is passed on.
pub(super) fn to_failed_request(error: ConnectionError, path: &str) -> Result<FailedRequest> {
    let kind = specific_kind_of(&error);
    let cause = match &error {
        ConnectionError::Http(error) => error.kind(),
        other => other.kind(),
    };
    let (error_num, message) = to_number_and_message(error, path)?;
    let mut map = error_map(NO_STATUS, error_num, &message);
    if let Some(kind) = kind {
        map.insert("error_kind".into(), kind.into());
    }
    map.insert("headers".into(), Map::new().into());
    Ok(FailedRequest { result: map, cause })
}

/// Converts a large response on a thread that can be abandoned, since the deadline may pass meanwhile.
pub(super) fn convert_response<T: Send + 'static>(
    run: &Run,
    response: ServerResponse,
    convert: fn(ServerResponse) -> T,
) -> Result<T> {
    if response.is_large() {
        return Ok(run.control.run_detached(move || convert(response))?);
    }
    Ok(convert(response))
}

/// Strings and blobs are sent as they are. For other values, the connection chooses between JSON and VelocyPack.
pub(super) fn request_body(value: &Dynamic) -> Result<RequestBody> {
    Ok(if value.is_unit() {
        RequestBody::None
    } else if let Some(text) = value.read_lock::<ImmutableString>() {
        RequestBody::Text(text.to_string())
    } else if let Some(blob) = value.read_lock::<Blob>() {
        RequestBody::Bytes(blob.clone())
    } else {
        RequestBody::Value(to_json(value)?)
    })
}

/// Converts a parsed body for a script.
pub(super) fn to_value(mut parsed: Value) -> Dynamic {
    make_integers(&mut parsed);
    from_json(parsed)
}

/// Turns whole floats into integers, at any depth.
///
/// AQL computes with floats, but a script needs an integer to index an array, for example.
fn make_integers(value: &mut Value) {
    match value {
        Value::Array(elements) => elements.iter_mut().for_each(make_integers),
        Value::Object(members) => members.values_mut().for_each(make_integers),
        Value::Number(number) if number.is_f64() => {
            let float = number.as_f64().unwrap_or(f64::NAN);
            if float.fract() == 0.0 && float.abs() <= MAX_EXACT_INTEGER {
                *value = Value::from(float as INT);
            }
        }
        _ => {}
    }
}

/// Builds the result of a `_raw` function. `convert` produces its member `parsed_body`.
pub(super) fn to_map(response: ServerResponse, convert: fn(Value) -> Dynamic) -> Map {
    let mut map = status(&response);
    map.insert("message".into(), response.reason.into());
    map.insert("headers".into(), headers_map(response.headers));
    if let Some(parsed) = response.parsed {
        map.insert("parsed_body".into(), convert(parsed));
    }

    match response.content {
        ResponseContent::Text(text) => map.insert("body".into(), text.into()),
        ResponseContent::Bytes(bytes) => map.insert("body".into(), Dynamic::from_blob(bytes)),
        ResponseContent::Empty => None,
    };
    map
}

/// The members of a result that say whether the request has succeeded.
fn status(response: &ServerResponse) -> Map {
    let code = INT::from(response.status);
    if response.is_error() {
        error_map(code, response.error_num(), response.error_message())
    } else {
        map_of([("code", code.into()), ("error", false.into())])
    }
}

fn error_map(code: INT, error_num: INT, message: &str) -> Map {
    map_of([
        ("code", code.into()),
        ("error", true.into()),
        ("error_num", error_num.into()),
        ("error_message", message.to_owned().into()),
    ])
}

#[natives("arango")]
pub mod natives {
    /// Sends a GET request to the current server and returns the body of the response.
    ///
    /// `arango::get(path: string, headers?: map) -> any`
    ///
    /// `path` is relative to the current database unless it begins with `/_db/`. The result is the parsed value for
    /// JSON and VelocyPack, else a string or blob, whatever the status. For an empty body it is a map with `code` and
    /// `error`. When the request fails it is a map with `code` 500, `error` true, `error_message` and `error_num`: 408
    /// timeout, 2001 not connected or closed, 2002 not written, 2003 not read, 2000 other. If TLS fails, it also has
    /// `error_kind`, such as `http.tls`. The default user and whole numbers are as for `arango::request`.
    /// Here, in the other requests and in arangosh's `db`, only a status from 400 on counts as an error.
    /// Errors: `arango.no_connection` (2001); `deadline.script` (36); `argument.invalid` (10) for a body without a JSON
    /// form; `http.bad_request`, `http.bad_url` for invalid headers and paths; `arango.bad_response` (600) for a
    /// response whose JSON or VelocyPack is invalid.
    /// arangosh equivalent: `arango.GET`.
    ///
    /// ```rhai
    /// assert::equal(arango::get("/_api/version").server, "arango");
    /// // an error is returned, not thrown
    /// assert::equal(arango::get("/_api/collection/orders").code, 404);
    /// ```
    fn get(run: &Run, path: &str, headers: Headers) -> Result<Dynamic> {
        body_of(run, "GET", path, Dynamic::UNIT, headers)
    }

    /// Sends a HEAD request to the current server and returns the status, like `arango::get`.
    ///
    /// `arango::head(path: string, headers?: map) -> any`
    ///
    /// Errors: as for `arango::get`.
    /// arangosh equivalent: `arango.HEAD`.
    ///
    /// ```rhai
    /// arango::post("/_api/collection", #{ name: "orders" });
    /// assert::equal(arango::head("/_api/document/orders/17").code, 404);
    /// ```
    fn head(run: &Run, path: &str, headers: Headers) -> Result<Dynamic> {
        body_of(run, "HEAD", path, Dynamic::UNIT, headers)
    }

    /// Sends a DELETE request to the current server and returns the body of the response.
    ///
    /// `arango::delete(path: string, body?: any, headers?: map) -> any`
    ///
    /// Arguments are those of `arango::post`.
    /// Errors: as for `arango::get`.
    /// arangosh equivalent: `arango.DELETE`.
    ///
    /// ```rhai
    /// arango::post("/_api/collection", #{ name: "orders" });
    /// assert::equal(arango::delete("/_api/collection/orders").code, 200);
    /// ```
    fn delete(run: &Run, path: &str, body: Option<Dynamic>, headers: Headers) -> Result<Dynamic> {
        body_of(run, "DELETE", path, body.unwrap_or_default(), headers)
    }

    /// Sends a POST request to the current server and returns the body of the response, like `arango::get`.
    ///
    /// `arango::post(path: string, body: any, headers?: map) -> any`
    ///
    /// `body`: a string is sent as it is, as JSON unless a header states another type; a blob as it is; `()` as an
    /// empty body; any other value as VelocyPack, or as JSON after `arango::set_force_json(true)`. The request is never
    /// retried.
    /// Errors: as for `arango::get`.
    /// arangosh equivalent: `arango.POST`.
    ///
    /// ```rhai
    /// arango::post("/_api/collection", #{ name: "orders" });
    /// assert::equal(arango::post("/_api/document/orders", #{ _key: "17", coins: 3 })._id, "orders/17");
    /// ```
    fn post(run: &Run, path: &str, body: Dynamic, headers: Headers) -> Result<Dynamic> {
        body_of(run, "POST", path, body, headers)
    }

    /// Sends a PUT request to the current server and returns the body of the response.
    ///
    /// `arango::put(path: string, body: any, headers?: map) -> any`
    ///
    /// Arguments are those of `arango::post`.
    /// Errors: as for `arango::get`.
    /// arangosh equivalent: `arango.PUT`.
    ///
    /// ```rhai
    /// arango::post("/_api/collection", #{ name: "orders" });
    /// assert::equal(arango::put("/_api/collection/orders/properties", #{ waitForSync: true }).waitForSync, true);
    /// ```
    fn put(run: &Run, path: &str, body: Dynamic, headers: Headers) -> Result<Dynamic> {
        body_of(run, "PUT", path, body, headers)
    }

    /// Sends a PATCH request to the current server and returns the body of the response.
    ///
    /// `arango::patch(path: string, body: any, headers?: map) -> any`
    ///
    /// Arguments are those of `arango::post`.
    /// Errors: as for `arango::get`.
    /// arangosh equivalent: `arango.PATCH`.
    ///
    /// ```rhai
    /// arango::post("/_api/collection", #{ name: "orders" });
    /// arango::post("/_api/document/orders", #{ _key: "17", coins: 3 });
    /// arango::patch("/_api/document/orders/17", #{ paid: true });
    /// assert::equal(arango::get("/_api/document/orders/17").paid, true);
    /// ```
    fn patch(run: &Run, path: &str, body: Dynamic, headers: Headers) -> Result<Dynamic> {
        body_of(run, "PATCH", path, body, headers)
    }

    /// Sends an OPTIONS request to the current server and returns the body of the response.
    ///
    /// `arango::options(path: string, body: any, headers?: map) -> any`
    ///
    /// Arguments are those of `arango::post`.
    /// Errors: as for `arango::get`.
    /// arangosh equivalent: `arango.OPTIONS`.
    ///
    /// ```rhai
    /// print(arango::options("/_api/version", ()));
    /// ```
    fn options(run: &Run, path: &str, body: Dynamic, headers: Headers) -> Result<Dynamic> {
        body_of(run, "OPTIONS", path, body, headers)
    }

    /// Sends a GET request to the current server and returns the complete response.
    ///
    /// `arango::get_raw(path: string, headers?: map) -> map`
    ///
    /// Arguments are those of `arango::get`. Returns `code` (0 without a response), `error` (true for 400 and above),
    /// `message` (the reason phrase), `headers` in lower case, `parsed_body` for JSON and VelocyPack, `body` as it was
    /// sent, and for errors `error_num` and `error_message`, from the body or else from the status line.
    /// Errors: as for `arango::get`.
    /// arangosh equivalent: `arango.GET_RAW`.
    ///
    /// ```rhai
    /// let response = arango::get_raw("/_api/version");
    /// assert::equal(response.code, 200);
    /// assert::equal(response.parsed_body.server, "arango");
    /// ```
    fn get_raw(run: &Run, path: &str, headers: Headers) -> Result<Map> {
        response_of(run, "GET", path, Dynamic::UNIT, headers)
    }

    /// Sends a HEAD request to the current server and returns the complete response, like `arango::get_raw`.
    ///
    /// `arango::head_raw(path: string, headers?: map) -> map`
    ///
    /// Errors: as for `arango::get`.
    /// arangosh equivalent: `arango.HEAD_RAW`.
    ///
    /// ```rhai
    /// arango::post("/_api/collection", #{ name: "orders" });
    /// arango::post("/_api/document/orders", #{ _key: "17", coins: 3 });
    /// assert::equal(arango::head_raw("/_api/document/orders/17").code, 200);
    /// ```
    fn head_raw(run: &Run, path: &str, headers: Headers) -> Result<Map> {
        response_of(run, "HEAD", path, Dynamic::UNIT, headers)
    }

    /// Sends a DELETE request to the current server and returns the complete response, like `arango::get_raw`.
    ///
    /// `arango::delete_raw(path: string, body?: any, headers?: map) -> map`
    ///
    /// Arguments are those of `arango::post`.
    /// Errors: as for `arango::get`.
    /// arangosh equivalent: `arango.DELETE_RAW`.
    ///
    /// ```rhai
    /// arango::post("/_api/collection", #{ name: "orders" });
    /// assert::equal(arango::delete_raw("/_api/collection/orders").code, 200);
    /// ```
    fn delete_raw(run: &Run, path: &str, body: Option<Dynamic>, headers: Headers) -> Result<Map> {
        response_of(run, "DELETE", path, body.unwrap_or_default(), headers)
    }

    /// Sends a POST request to the current server and returns the complete response, like `arango::get_raw`.
    ///
    /// `arango::post_raw(path: string, body: any, headers?: map) -> map`
    ///
    /// Arguments are those of `arango::post`.
    /// Errors: as for `arango::get`.
    /// arangosh equivalent: `arango.POST_RAW`.
    ///
    /// ```rhai
    /// assert::equal(arango::post_raw("/_api/collection", `{"name": "orders"}`).code, 200);
    /// ```
    fn post_raw(run: &Run, path: &str, body: Dynamic, headers: Headers) -> Result<Map> {
        response_of(run, "POST", path, body, headers)
    }

    /// Sends a PUT request to the current server and returns the complete response, like `arango::get_raw`.
    ///
    /// `arango::put_raw(path: string, body: any, headers?: map) -> map`
    ///
    /// Arguments are those of `arango::post`.
    /// Errors: as for `arango::get`.
    /// arangosh equivalent: `arango.PUT_RAW`.
    ///
    /// ```rhai
    /// arango::post("/_api/collection", #{ name: "orders" });
    /// assert::equal(arango::put_raw("/_api/collection/orders/properties", #{ waitForSync: true }).code, 200);
    /// ```
    fn put_raw(run: &Run, path: &str, body: Dynamic, headers: Headers) -> Result<Map> {
        response_of(run, "PUT", path, body, headers)
    }

    /// Sends a PATCH request to the current server and returns the complete response, like `arango::get_raw`.
    ///
    /// `arango::patch_raw(path: string, body: any, headers?: map) -> map`
    ///
    /// Arguments are those of `arango::post`.
    /// Errors: as for `arango::get`.
    /// arangosh equivalent: `arango.PATCH_RAW`.
    ///
    /// ```rhai
    /// arango::post("/_api/collection", #{ name: "orders" });
    /// arango::post("/_api/document/orders", #{ _key: "17", coins: 3 });
    /// let headers = #{ "if-match": "an-old-revision" };
    /// assert::equal(arango::patch_raw("/_api/document/orders/17", #{ paid: true }, headers).code, 412);
    /// ```
    fn patch_raw(run: &Run, path: &str, body: Dynamic, headers: Headers) -> Result<Map> {
        response_of(run, "PATCH", path, body, headers)
    }

    /// Sends an OPTIONS request to the current server and returns the complete response, like `arango::get_raw`.
    ///
    /// `arango::options_raw(path: string, body: any, headers?: map) -> map`
    ///
    /// Arguments are those of `arango::post`.
    /// Errors: as for `arango::get`.
    /// arangosh equivalent: `arango.OPTIONS_RAW`.
    ///
    /// ```rhai
    /// print(arango::options_raw("/_api/version", ()).headers);
    /// ```
    fn options_raw(run: &Run, path: &str, body: Dynamic, headers: Headers) -> Result<Map> {
        response_of(run, "OPTIONS", path, body, headers)
    }

    /// Sends a POST request with the content of a file and returns the body of the response.
    ///
    /// `arango::send_file(path: string, file: string, headers?: map) -> any`
    ///
    /// `path` and `headers` are those of `arango::get`. No content type is sent unless `headers` has one.
    /// Errors: those of `fs::read_blob` and `arango::get`, including `permission.files` (error number 11).
    /// arangosh equivalent: `arango.SEND_FILE`.
    ///
    /// ```rhai
    /// let path = fs::temp_dir() + "/collection.json";
    /// fs::write(path, `{"name": "orders"}`);
    /// assert::equal(arango::send_file("/_api/collection", path).name, "orders");
    /// ```
    fn send_file(run: &Run, path: &str, file: &str, headers: Option<Map>) -> Result<Dynamic> {
        run.control.check()?;
        let body = Dynamic::from_blob(fs::read_blob(run, file)?);
        post(run, path, body, headers)
    }
}
