//! The requests on which `db` and the modules of `arangosh` are built.

use std::cell::RefCell;

use agencysh_client::connection::{RequestBody, ResponseContent, ServerRequest, ServerResponse, with_database};
use agencysh_runtime::convert::{AsJson, OrderedJson};
use agencysh_runtime::into_plain;
use agencysh_runtime::prelude::*;

use super::requests::{FailedRequest, convert_response, request_body, send, to_map, to_value};
use crate::system::http::{HTTP_METHODS, percent_encoded};

const MAX_KEY_BYTES: usize = 254;

/// Sends a request, and fails if there is no response.
fn exchange(run: &Run, method: &str, path: &str, body: &Dynamic, options: &CallOptions) -> Result<ServerResponse> {
    let Some(method) = HTTP_METHODS.into_iter().find(|known| *known == method) else {
        bail!(
            "'{method}' is not an HTTP method; use one of {}",
            HTTP_METHODS.join(", ")
        );
    };

    let mut path = match options.string("database")? {
        Some(database) => with_database(&database, path),
        None => path.to_owned(),
    };
    for (name, value) in string_pairs(options, "query")? {
        let separator = if path.contains('?') { '&' } else { '?' };
        path += &format!("{separator}{}={}", percent_encoded(&name), percent_encoded(&value));
    }

    let mut request = ServerRequest::new(method, &path).body(json_body(body)?);
    if let Some(id) = options.string("transaction")? {
        request = request.header("x-arango-trx-id", id);
    }
    for (name, value) in string_pairs(options, "headers")? {
        request = request.header(&name, value);
    }
    send(run, request, options.is_set("avoid_agents")?)?.map_err(FailedRequest::into_error)
}

/// Returns the members of an option as strings, without those that are `()` or null.
fn string_pairs(options: &CallOptions, option: &str) -> Result<Vec<(String, String)>> {
    let Some(given) = options.value(option)? else {
        return Ok(Vec::new());
    };

    let mut pairs = Vec::new();
    let members = into_plain(given.clone());
    ensure!(
        members.is_map() || members.is_unit(),
        "the option '{option}' must be a map"
    );
    for (name, value) in members.try_cast::<Map>().unwrap_or_default() {
        let value = into_plain(value);
        ensure!(
            !value.is_map() && !value.is_array(),
            "'{name}' must be a string, a number or a boolean"
        );
        if !value.is_unit() {
            pairs.push((name.into(), value.to_string()));
        }
    }
    Ok(pairs)
}

/// Like `request_body`, but serializes a value as JSON even if the connection would send VelocyPack.
fn json_body(body: &Dynamic) -> Result<RequestBody> {
    if body.is_unit() || body.is_string() || body.is_blob() {
        return request_body(body);
    }

    // serde passes on only a message, so the error for a value without a JSON form is kept here.
    let not_json = RefCell::new(None);
    let text = serde_json::to_string(&AsJson::new(body, &not_json)).unwrap_or_default();
    match not_json.into_inner() {
        Some(error) => Err(error),
        None => Ok(RequestBody::Text(text)),
    }
}

/// Returns the parsed body of a response if there is one, and otherwise its text or bytes.
fn body_of(response: ServerResponse) -> Dynamic {
    match (response.parsed, response.content) {
        (Some(parsed), _) => to_value(parsed),
        (None, ResponseContent::Text(text)) => text.into(),
        (None, ResponseContent::Bytes(bytes)) => Dynamic::from_blob(bytes),
        (None, ResponseContent::Empty) => Dynamic::UNIT,
    }
}

fn camel_case(name: &str) -> String {
    let mut words = name.split('_');
    let mut joined = words.next().unwrap_or_default().to_owned();
    for mut letters in words.map(str::chars) {
        joined.extend(letters.next().map(|first| first.to_ascii_uppercase()));
        joined.extend(letters);
    }
    joined
}

/// Fails for a redirect or a web page in place of a response of ArangoDB's API.
fn reject_diversion(response: &ServerResponse) -> Result<()> {
    let Some(message) = response.diversion() else {
        return Ok(());
    };
    Err(NativeError::arango("arango.bad_response", ErrorCode::Internal, message).with_code(response.status.into()))
}

#[natives("arango")]
pub mod natives {
    /// Sends a request to the current server, and returns the body of a successful response.
    ///
    /// `arango::request(method: string, path: string, body: any, options?: map) -> any`
    ///
    /// A `body` that is a string or a blob is sent as it is, and any other value but `()` as JSON. In the result, a
    /// number without a fraction is an integer. Without credentials, the user is `root` with an empty password. The
    /// request is never retried.
    /// Option `database: string`: the current one by default.
    /// Option `transaction: string`: the id of a stream transaction.
    /// Option `query: any`: a map of parameters; those that are `()` are left out.
    /// Option `headers: any`: a map, as for `query`.
    /// Option `avoid_agents: boolean = false`: if the current server says that it is an agent, a coordinator of the
    ///   run's cluster gets the request. Without one, this raises `arango.no_coordinator`. `db` sets this option.
    /// Option `unless: array`: the error numbers for which the result is `()`.
    /// Errors: `arango.error` with the server's number and status; `arango.timeout`, `arango.unreachable` and other
    /// transport errors, whose `context.transport` is a kind such as `http.closed`; `arango.bad_response` for a
    /// redirect or a web page; those of `arango::get`.
    /// arangosh equivalent: `arangosh.checkRequestResult(arango.POST(path, body))`.
    ///
    /// ```rhai
    /// let query = #{ query: #{ details: true } };
    /// assert::equal(arango::request("GET", "/_api/version", (), query).server, "arango");
    /// assert::equal(arango::request("GET", "/_api/collection/orders", (), #{ unless: [1203] }), ());
    /// ```
    fn request(run: &Run, method: &str, path: &str, body: Dynamic, options: CallOptions) -> Result<Dynamic> {
        let response = exchange(run, method, path, &body, &options)?;
        reject_diversion(&response)?;
        if !response.is_error() {
            return convert_response(run, response, body_of);
        }

        let number = response.error_num();
        let unless = options.value("unless")?.and_then(|numbers| numbers.as_array_ref().ok());
        if unless.is_some_and(|numbers| numbers.iter().any(|known| known.as_int() == Ok(number))) {
            return Ok(Dynamic::UNIT);
        }
        Err(NativeError::arango("arango.error", number, response.error_message()).with_code(response.status.into()))
    }

    /// Like `arango::request`, but returns the complete response of any status, for the modules of `arangosh`.
    ///
    /// `arango::request_raw(method: string, path: string, body: any, options?: map) -> map`
    ///
    /// The result is that of `arango::get_raw`, but `parsed_body` is still to be converted by `js::value`. A map would
    /// have lost the order of its members.
    /// A redirect or a web page is an error only if `/_api/version` has one too, as behind a gateway's sign-in page.
    /// Option `api: boolean = false`: the path belongs to ArangoDB's API, so that either is always an error.
    /// Options of `request` except `unless`.
    /// Errors: those of `arango::request`, apart from `arango.error`.
    ///
    /// ```rhai
    /// assert::equal(arango::request_raw("GET", "/_api/collection/orders", ()).error_num, 1203);
    /// ```
    fn request_raw(run: &Run, method: &str, path: &str, body: Dynamic, options: CallOptions) -> Result<Map> {
        let response = exchange(run, method, path, &body, &options)?;
        // A server has redirects and pages of its own. Only a gateway diverts the request for the version, too.
        if options.is_set("api")? {
            reject_diversion(&response)?;
        } else if response.diversion().is_some() {
            reject_diversion(&exchange(run, "GET", "/_api/version", &Dynamic::UNIT, &options)?)?;
        }
        Ok(to_map(response, |parsed| Dynamic::from(OrderedJson(parsed.into()))))
    }

    /// Returns the key in `KEY` or `NAME/KEY`, percent-encoded for the path of a request.
    ///
    /// `arango::document_key(collection: string, id: any) -> string`
    ///
    /// A key has 1 to 254 ASCII letters, digits and characters of `_-:.@()+,=;$!*'%`.
    /// Errors: `arango.error` with 1205 for any other value, and with 1213 if `NAME` is not `collection`.
    ///
    /// ```rhai
    /// assert::equal(arango::document_key("orders", "orders/no:17"), "no%3A17");
    /// ```
    fn document_key(collection: &str, id: Dynamic) -> Result<String> {
        // A value of another type becomes the empty string, which is rejected below.
        let id = id.into_immutable_string().unwrap_or_default();
        let (name, key) = id.split_once('/').unwrap_or((collection, &id));

        let is_allowed = |byte: u8| byte.is_ascii_alphanumeric() || b"_-:.@()+,=;$!*'%".contains(&byte);
        let bad_request = |code: ErrorCode| NativeError::arango("arango.error", code, code.message()).with_code(400);
        if key.is_empty() || key.len() > MAX_KEY_BYTES || !key.bytes().all(is_allowed) {
            return Err(bad_request(ErrorCode::ArangoDocumentHandleBad));
        }
        if name != collection {
            return Err(bad_request(ErrorCode::ArangoCrossCollectionRequest));
        }
        Ok(percent_encoded(key))
    }

    /// Converts the keys of a map to ArangoDB's spelling: `returnNew` for `return_new`.
    ///
    /// `arango::parameters(given: map) -> map`
    ///
    /// Members that are `()` are left out, and so is `timeout`, which is not meant for the server.
    ///
    /// ```rhai
    /// assert::equal(arango::parameters(#{ return_new: true, silent: (), timeout: 5 }), #{ returnNew: true });
    /// ```
    fn parameters(given: Map) -> Result<Map> {
        let sent = given
            .into_iter()
            .filter(|(name, value)| !value.is_unit() && name != "timeout");
        Ok(sent.map(|(name, value)| (camel_case(&name).into(), value)).collect())
    }
}
