//! `arango::request` and `arango::response`, on which the verbs, `db` and the modules of `arangosh` are built.

use std::cell::RefCell;
use std::sync::Arc;

use agencysh_client::connection::{RequestBody, ResponseContent, ServerRequest, ServerResponse, with_database};
use agencysh_runtime::convert::{AsJson, OrderedJson, from_vpack};
use agencysh_runtime::prelude::*;
use agencysh_runtime::{Destination, into_plain};
use agencysh_store::json::MAX_EXACT_INTEGER;
use agencysh_store::vpack::{self, Document};
use serde_json::Value;

use super::data_server;
use super::error::{to_script_error, to_write_error};
use super::origin::Origin;
use crate::LIBRARY;
use crate::kinds;
use crate::system::http::{HTTP_METHODS, percent_encoded};

const MAX_KEY_BYTES: usize = 254;

/// The server that gets a request.
enum Recipient {
    Current,
    /// The one that [`data_server`] chooses.
    DataServer,
    /// The one that a handle of `db` uses.
    Of(Origin),
}

impl Recipient {
    fn from_options(options: &CallOptions) -> Result<Self> {
        Ok(if options.is_set("avoid_agents")? {
            Self::DataServer
        } else {
            Self::Current
        })
    }
}

/// Whether the caller has declared a request to be a write.
#[derive(Clone, Copy, PartialEq)]
enum Effect {
    /// It changes data, so its outcome is unknown if the response is lost.
    Write,
    Unstated,
}

/// Sends a request to the server that its options select, and fails if there is no response.
fn exchange(run: &Run, method: &str, path: &str, body: &Dynamic, options: &CallOptions) -> Result<ServerResponse> {
    let request = build_request(method, path, body, options)?;
    send(run, request, &Recipient::from_options(options)?, Effect::Unstated)
}

fn build_request(method: &str, path: &str, body: &Dynamic, options: &CallOptions) -> Result<ServerRequest> {
    let Some(method) = HTTP_METHODS.into_iter().find(|known| *known == method) else {
        bail!(
            "'{method}' is not an HTTP method; use one of {}",
            HTTP_METHODS.join(", ")
        );
    };

    reject_options_as_body(method, body, options)?;

    let mut path = match options.string("database")? {
        Some(database) => with_database(&database, path),
        None => path.to_owned(),
    };
    for (name, value) in string_pairs(options, "query")? {
        let separator = if path.contains('?') { '&' } else { '?' };
        path += &format!("{separator}{}={}", percent_encoded(&name), percent_encoded(&value));
    }

    let mut request = ServerRequest::new(method, &path).body(request_body(body)?);
    if let Some(id) = options.string("transaction")? {
        request = request.header("x-arango-trx-id", id);
    }
    for (name, value) in string_pairs(options, "headers")? {
        request = request.header(&name, value);
    }
    Ok(request)
}

fn send(run: &Run, mut request: ServerRequest, recipient: &Recipient, effect: Effect) -> Result<ServerResponse> {
    let head = request.head();
    run.check_request(&head, Destination::PathOnServer)?;
    run.control.check()?;
    let connection = match recipient {
        Recipient::Current => run.target.connections.current(&run.control)?,
        Recipient::DataServer => data_server::connection(run)?,
        Recipient::Of(origin) => {
            let connection = origin.connection(run)?;
            request = request.for_cluster_of(origin.agents());
            connection
        }
    };

    let sent = connection.send(request, run.target.connections.settings(), &run.control);
    sent.map_err(|error| {
        data_server::forget_coordinator(run);
        match effect {
            Effect::Write => to_write_error(error, &head.url),
            Effect::Unstated => to_script_error(error, &head.url, None),
        }
    })
}

/// Returns the body of a successful response, or `()` for an error in the option `unless`.
fn checked_body(run: &Run, response: ServerResponse, options: &CallOptions) -> Result<Dynamic> {
    reject_diversion(&response)?;
    if !response.is_error() {
        return convert_response(run, response, body_of);
    }

    let number = response.error_num();
    let unless = options.value("unless")?.and_then(|numbers| numbers.as_array_ref().ok());
    if unless.is_some_and(|numbers| numbers.iter().any(|known| known.as_int() == Ok(number))) {
        return Ok(Dynamic::UNIT);
    }
    Err(NativeError::arango(kinds::ARANGO_ERROR, number, response.error_message()).with_code(response.status.into()))
}

/// Converts a large response on a thread that can be abandoned, since the deadline may pass meanwhile.
fn convert_response<T: Send + 'static>(
    run: &Run,
    response: ServerResponse,
    convert: fn(ServerResponse) -> T,
) -> Result<T> {
    if response.is_large() {
        return Ok(run.control.run_detached(move || convert(response))?);
    }
    Ok(convert(response))
}

/// Converts a parsed body for a script.
fn to_value(mut parsed: Value) -> Dynamic {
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

/// Returns a body in VelocyPack that the connection could not parse, because it has more than JSON can hold.
fn unparsed_vpack(response: &ServerResponse) -> Option<&[u8]> {
    match &response.content {
        ResponseContent::Bytes(bytes) if response.parsed.is_none() && response.is_velocypack() => {
            Some(bytes.as_slice())
        }
        _ => None,
    }
}

/// Parses a body that has binary data.
fn binary_document(response: &ServerResponse) -> Option<Document> {
    vpack::decode_document(unparsed_vpack(response)?).ok()
}

/// Fails for a body in VelocyPack that has no script value, for callers that cannot do anything with its bytes.
fn reject_unreadable(response: &ServerResponse) -> Result<()> {
    let Some(Err(error)) = unparsed_vpack(response).map(vpack::decode_document) else {
        return Ok(());
    };
    let message = format!("the VelocyPack of the response cannot be converted: {error}");
    Err(NativeError::arango(kinds::ARANGO_BAD_RESPONSE, ErrorCode::Internal, message).with_code(response.status.into()))
}

/// Who gets a parsed body.
#[derive(Clone, Copy)]
enum Reader {
    Rhai,
    /// `js::value`, which converts the body itself.
    JavaScript,
}

/// Takes the parsed body out of a response, if it has one.
fn take_parsed(response: &mut ServerResponse, reader: Reader) -> Option<Dynamic> {
    Some(match (response.parsed.take(), reader) {
        (Some(json), Reader::Rhai) => to_value(json),
        (Some(json), Reader::JavaScript) => Dynamic::from(OrderedJson(json.into())),
        (None, Reader::Rhai) => from_vpack(binary_document(response)?, to_value),
        (None, Reader::JavaScript) => Dynamic::from(Arc::new(binary_document(response)?)),
    })
}

/// Builds the result of `arango::response`.
fn to_map(mut response: ServerResponse, reader: Reader) -> Map {
    let mut map = map_of([
        ("code", INT::from(response.status).into()),
        ("error", response.is_error().into()),
    ]);
    if response.is_error() {
        map.insert("error_num".into(), response.error_num().into());
        map.insert("error_message".into(), response.error_message().to_owned().into());
    }

    if let Some(parsed) = take_parsed(&mut response, reader) {
        map.insert("parsed_body".into(), parsed);
    }
    map.insert("message".into(), response.reason.into());
    map.insert("headers".into(), headers_map(response.headers));

    match response.content {
        ResponseContent::Text(text) => map.insert("body".into(), text.into()),
        ResponseContent::Bytes(bytes) => map.insert("body".into(), Dynamic::from_blob(bytes)),
        ResponseContent::Empty => None,
    };
    map
}

/// Fails for `arango::put(path, #{ database: "shop" })` and the like, which would lose their options silently.
fn reject_options_as_body(method: &str, body: &Dynamic, options: &CallOptions) -> Result<()> {
    // These rarely have a body, so one name of an option in it is enough.
    if ["DELETE", "GET", "HEAD"].contains(&method)
        && let Ok(members) = body.as_map_ref()
    {
        let declared = LIBRARY.options("arango::request");
        ensure!(
            !declared.iter().any(|option| members.contains_key(option.name)),
            "these options are in the place of the body: pass () before them, or send such a body as a string"
        );
    }

    let Some(misplaced) = options.misplaced_in(body) else {
        return Ok(());
    };
    // `#{ query: "RETURN 1" }` is a body.
    ensure!(
        string_pairs(&misplaced, "query").is_err() || string_pairs(&misplaced, "headers").is_err(),
        "these options are in the place of the body: write `path, (), options` for a request without a body, \
         or `path, body, #{{}}` to send them as the body"
    );
    Ok(())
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

/// Strings and blobs are sent as they are, and other values as JSON.
fn request_body(body: &Dynamic) -> Result<RequestBody> {
    if body.is_unit() {
        return Ok(RequestBody::None);
    }
    if let Ok(text) = body.as_immutable_string_ref() {
        return Ok(RequestBody::Text(text.to_string()));
    }
    if let Ok(bytes) = body.as_blob_ref() {
        return Ok(RequestBody::Bytes(bytes.clone()));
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
fn body_of(mut response: ServerResponse) -> Dynamic {
    let parsed = take_parsed(&mut response, Reader::Rhai);
    match (parsed, response.content) {
        (Some(parsed), _) => parsed,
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
    Err(NativeError::arango(kinds::ARANGO_BAD_RESPONSE, ErrorCode::Internal, message).with_code(response.status.into()))
}

#[natives("arango")]
pub mod natives {
    /// Sends a request to the current server, and returns the body of a successful response.
    ///
    /// `arango::request(method: string, path: string, body?: any, options?: map) -> any`
    ///
    /// `path` is relative to the current database unless it begins with `/_db/`. A `body` that is a string or a blob is
    /// sent as it is, and any other value but `()` as JSON. The result is the parsed value for JSON and VelocyPack,
    /// `()` for an empty body, and else a string or a blob. A number without a fraction is an integer. Without
    /// credentials, the user is `root` with an empty password. The request is repeated only if the server has forgotten
    /// the session of a user with a password: once, after a new login.
    /// Binary data within VelocyPack is a blob.
    /// A body that could be the options, such as `#{ database: "shop" }`, is refused unless options follow it.
    /// Option `database: string`: the current one by default.
    /// Option `transaction: string`: the id of a stream transaction.
    /// Option `query: any`: a map of parameters; those that are `()` are left out.
    /// Option `headers: any`: a map, as for `query`.
    /// Option `avoid_agents: boolean = false`: if the current server says that it is an agent, a coordinator of the
    ///   run's cluster gets the request. Without one, this raises `arango.no_coordinator`. `db` sets this option.
    /// Option `unless: array`: the error numbers for which the result is `()`.
    /// Errors: `arango.error` with the server's number, for a status from 400 on; `arango.timeout` (408),
    /// `arango.unreachable` (2001) and other transport errors, whose `context.transport` is a kind such as
    /// `http.closed`; `arango.bad_response` for a redirect, a web page, or invalid JSON or VelocyPack;
    /// `arango.no_connection` (2001); `argument.invalid` (10) for a body without a JSON form; `http.bad_request` and
    /// `http.bad_url` for invalid headers and paths.
    /// arangosh equivalent: `arangosh.checkRequestResult(arango.POST(path, body))`.
    ///
    /// ```rhai
    /// let query = #{ query: #{ details: true } };
    /// assert::equal(arango::request("GET", "/_api/version", (), query).server, "arango");
    /// assert::equal(arango::request("GET", "/_api/collection/orders", (), #{ unless: [1203] }), ());
    /// ```
    fn request(run: &Run, method: &str, path: &str, body: Option<Dynamic>, options: CallOptions) -> Result<Dynamic> {
        let response = exchange(run, method, path, &body.unwrap_or_default(), &options)?;
        checked_body(run, response, &options)
    }

    /// Like `arango::request`, in the cluster that a result of `arango::origin` stands for.
    ///
    /// `arango::request_to(origin: any, method: string, path: string, body: any, options?: map) -> any`
    ///
    /// Internal: `db` sends its requests with it.
    /// With `()` as `origin`, this is `arango::request` with the option `avoid_agents`.
    /// Options of `request` except `avoid_agents`.
    /// Option `changes_nothing: boolean = false`: as is assumed for `GET` and `HEAD`.
    /// Errors: as for `arango::request`; `arango.unknown_outcome` if the response to a change is lost.
    ///
    /// ```rhai
    /// assert::equal(arango::request_to(arango::origin(), "GET", "/_api/version", ()).server, "arango");
    /// ```
    fn request_to(
        run: &Run,
        origin: Dynamic,
        method: &str,
        path: &str,
        body: Dynamic,
        options: CallOptions,
    ) -> Result<Dynamic> {
        let recipient = if origin.is_unit() {
            Recipient::DataServer
        } else {
            Recipient::Of(Origin::from_argument(&origin)?)
        };
        let changes_nothing = matches!(method, "GET" | "HEAD") || options.is_set("changes_nothing")?;
        let effect = if changes_nothing {
            Effect::Unstated
        } else {
            Effect::Write
        };
        let response = send(run, build_request(method, path, &body, &options)?, &recipient, effect)?;
        reject_unreadable(&response)?;
        checked_body(run, response, &options)
    }

    /// Sends a request to the current server, and returns the complete response, whatever its status.
    ///
    /// `arango::response(method: string, path: string, body?: any, options?: map) -> map`
    ///
    /// The arguments are those of `arango::request`. Returns `code`, `error` (true from 400 on), `message` (the reason
    /// phrase) and `headers` in lower case. Unless the body is empty, there is `body` as it was sent, and `parsed_body`
    /// for JSON and VelocyPack. An error also has `error_num` and `error_message`, from the body or else from the
    /// status line. A redirect is not followed.
    /// Options of `request` except `unless`.
    /// Errors: those of `arango::request`, apart from those for a status or a web page.
    /// arangosh equivalent: `arango.GET_RAW`, `arango.HEAD`, `arango.HEAD_RAW`, `arango.POST_RAW`, `arango.PUT_RAW`,
    /// `arango.PATCH_RAW`, `arango.DELETE_RAW`, `arango.OPTIONS_RAW`.
    ///
    /// ```rhai
    /// let response = arango::response("GET", "/_api/collection/orders");
    /// assert::equal([response.code, response.error_num], [404, 1203]);
    /// assert::equal(arango::response("GET", "/_api/version").parsed_body.server, "arango");
    /// ```
    fn response(run: &Run, method: &str, path: &str, body: Option<Dynamic>, options: CallOptions) -> Result<Map> {
        let response = exchange(run, method, path, &body.unwrap_or_default(), &options)?;
        convert_response(run, response, |response| to_map(response, Reader::Rhai))
    }

    /// Like `arango::response`, for the modules of `arangosh`.
    ///
    /// `arango::request_raw(method: string, path: string, body: any, options?: map) -> map`
    ///
    /// Internal: arangosh's modules send their requests with it.
    /// `parsed_body` is still to be converted by `js::value`. A map would have lost the order of its members.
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
        Ok(to_map(response, Reader::JavaScript))
    }

    /// Returns the key in `KEY` or `NAME/KEY`, percent-encoded for the path of a request.
    ///
    /// `arango::document_key(collection: string, id: any) -> string`
    ///
    /// Internal: `db` builds its paths with it.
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
        let bad_request =
            |code: ErrorCode| NativeError::arango(kinds::ARANGO_ERROR, code, code.message()).with_code(400);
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
    /// Internal: `db` passes its options on with it.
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
