//! arangosh's module `@arangodb/request`: HTTP requests to any URL.
//!
//! ```rhai
//! import "arangosh/request" as request;
//! assert::equal(request::get(base_url + "/json").json.answer, 42);
//! ```

import "<stdlib>/arangosh/support/downloads" as downloads;
import "<stdlib>/arangosh/support/values" as values;

// Options that `internal.download` has under the same names.
const DOWNLOAD_OPTIONS = ["maxRedirects", "returnBodyOnError", "timeout", "verifyCertificates", "verifyDepth"];

const OWN_OPTIONS = [
    "auth", "body", "encoding", "followRedirect", "form", "headers", "json", "method", "qs", "uri", "url",
];

const MAX_REDIRECTS = 10;

export const Response = js::class("IncomingResponse", #{
    "throw": |message| {
        if this.status >= 400 {
            let error = js::error(values::given_or(message, this.message));
            throw js::assign(error, #{ details: this, status: this.status, statusCode: this.status });
        }
    },
});

/// Sends the request that an object describes, or a GET request to a URL.
///
/// `request::request(options: string | Object) -> Object`
///
/// Options: `url` or `uri`, `method`, `headers`, `qs`, `body`, `json` (true sends `body` as JSON; false does not parse
/// the response), `form`, `auth` (`username` and `password`, or `bearer`), `encoding` ("utf-8", or null for bytes),
/// `timeout`, `followRedirect`, `maxRedirects`, `returnBodyOnError`, `verifyCertificates`, `verifyDepth`.
/// Returns `status`, `statusCode`, `message`, `headers`, `body`, `json` and the method `throw`. The status is 500 if
/// the server does not respond.
/// Errors: `argument.invalid` for another option; those of `http::request`.
fn request(options) {
    if type_of(options) == "string" {
        return request(#{ url: options });
    }

    let given = values::options(options, global::OWN_OPTIONS + global::DOWNLOAD_OPTIONS);
    if !(given?.encoding in [(), "utf-8", "utf8"]) {
        throw errors::of_kind("argument.invalid", `the encoding must be "utf-8" or null, not "${given.encoding}"`);
    }

    let content = content_of(given);
    let download = js::assign(js::pick(given, global::DOWNLOAD_OPTIONS), credentials_of(given?.auth), #{
        followRedirects: given?.followRedirect,
        headers: content.headers + values::headers(given?.headers),
        maxRedirects: given.maxRedirects ?? global::MAX_REDIRECTS,
        returnBodyAsBuffer: js::is_null(options?.encoding),
    });
    let native = downloads::native_options(download) + #{ body: content.body };

    response_of(http::request(given["method"] ?? "GET", url_of(given), native), given?.json != false)
}

/// Sends a GET request, like `request`.
///
/// `request::get(url: string | Object, options?: Object) -> Object`
fn get(url) { get(url, ()) }
fn get(url, options) { with_method("GET", url, options) }

/// Sends a HEAD request, like `request`.
///
/// `request::head(url: string | Object, options?: Object) -> Object`
fn head(url) { head(url, ()) }
fn head(url, options) { with_method("HEAD", url, options) }

/// Sends a DELETE request, like `request`.
///
/// `request::delete(url: string | Object, options?: Object) -> Object`
fn delete(url) { delete(url, ()) }
fn delete(url, options) { with_method("DELETE", url, options) }

/// Sends a PATCH request, like `request`.
///
/// `request::patch(url: string | Object, options?: Object) -> Object`
fn patch(url) { patch(url, ()) }
fn patch(url, options) { with_method("PATCH", url, options) }

/// Sends a POST request, like `request`.
///
/// `request::post(url: string | Object, options?: Object) -> Object`
fn post(url) { post(url, ()) }
fn post(url, options) { with_method("POST", url, options) }

/// Sends a PUT request, like `request`.
///
/// `request::put(url: string | Object, options?: Object) -> Object`
fn put(url) { put(url, ()) }
fn put(url, options) { with_method("PUT", url, options) }

private fn with_method(method, url, options) {
    let target = if type_of(url) == "string" { #{ url: url } } else { url };
    request(js::assign(js::object(#{ "method": method }), options, target))
}

/// The URL; `qs` replaces its query.
private fn url_of(options) {
    let url = options.url ?? options?.uri;
    if !js::truthy(url) {
        throw js::error("the request has no URL");
    }

    let query = form_text(options?.qs);
    if query == "" { url } else { `${url.split("?")[0]}?${query}` }
}

/// The body, and the header with its type.
private fn content_of(options) {
    if js::truthy(options?.json) {
        return typed_body("application/json", if "body" in options { js::serialize(options.body) } else { "" });
    }

    let body = js::plain(options?.body);
    switch type_of(body) {
        "string" => typed_body("text/plain; charset=utf-8", body),
        "blob" => typed_body("application/octet-stream", body),
        "()" if "form" in options => typed_body("application/x-www-form-urlencoded", form_text(options.form)),
        // arangosh sends an object only with `json`.
        _ => #{ body: "", headers: #{} },
    }
}

private fn typed_body(type, body) { #{ body: body, headers: #{ "content-type": type } } }

private fn form_text(form) {
    let text = if type_of(form) == "string" { form } else { values::query(form) };
    if text.starts_with("?") { text.sub_string(1) } else { text }
}

private fn credentials_of(auth) {
    let auth = values::options(auth, ["bearer", "jwt", "password", "username"]);
    let token = auth.jwt ?? auth?.bearer;
    if token == () { auth } else { #{ jwt: token } }
}

private fn response_of(received, parses_json) {
    let response = js::assign(js::construct(global::Response), #{
        body: received.body,
        headers: received.headers,
        message: received.message,
        status: received.code,
        statusCode: received.code,
    });

    if parses_json && type_of(received.body) == "string" && received.body != "" {
        response.json = parsed(received.body);
    }
    response
}

/// The value of JSON text; undefined for other text.
private fn parsed(text) {
    try {
        return js::parse(text);
    } catch {
        return;
    }
}
