//! arangosh's module `@arangodb/request`: HTTP requests to any URL.
//!
//! ```rhai
//! import "arangosh/request" as request;
//! assert::equal(request::get(base_url + "/json").json.answer, 42);
//! ```

import "<stdlib>/arangosh/support/downloads" as downloads;
import "<stdlib>/arangosh/support/values" as values;

// Options that `internal.download` has under the same names.
const DOWNLOAD_OPTIONS = [
    "addContentLength", "maxRedirects", "returnBodyOnError", "sslProtocol", "timeout", "verifyCertificates",
    "verifyDepth",
];

const MAX_REDIRECTS = 10;

// In arangosh, the member `request` is the module itself, so scripts also write `request.request.get(…)`.
for method in ["delete", "get", "head", "patch", "post", "put"] {
    js::set_member(Fn("request"), method, Fn(method));
}

export const Response = js::class("IncomingResponse", #{
    "throw": |message| {
        if (this.status ?? 0) >= 400 {
            let error = js::error(values::given_or(message, this.message));
            throw js::assign(error, #{ details: this, status: this.status, statusCode: this.status });
        }
    },
});

/// Sends the request that an object describes, or a GET request to a URL.
///
/// `request::request(options: string | Object) -> Object`
///
/// Options: `url` or `uri`, `method`, `headers`, `qs`, `form`, `useQuerystring`, `body`, `json` (true sends `body` as
/// JSON; false does not parse the response), `auth` (`username` and `password`, or `bearer`), `encoding` (null for
/// bytes), `followRedirect`, `maxRedirects`, `returnBodyOnError`, `timeout`, `sslProtocol`, `verifyCertificates` and
/// `verifyDepth`. As in arangosh, unknown ones are ignored.
/// Returns `status`, `statusCode`, `message`, `headers`, `body`, `rawBody`, `json` and the method `throw`. The status
/// is 500 if the server does not respond.
/// Errors: `argument.invalid` for `addContentLength: false` without `Transfer-Encoding`; those of `http::request`.
fn request(options) {
    if type_of(options) == "string" {
        return request(#{ url: options });
    }

    let given = values::members(options);
    if "formData" in given || "multipart" in given {
        throw js::error("multipart encoding is not supported");
    }

    let content = content_of(given);
    let download = if "auth" in given { credentials_of(given.auth) } else { #{} };
    for name in global::DOWNLOAD_OPTIONS {
        if name in given { download[name] = given[name]; }
    }
    if "followRedirect" in given { download.followRedirects = given.followRedirect; }
    download.headers = content.headers + values::headers(given?.headers);

    let defaults = #{ as_blob: true, body: content.body, max_redirects: global::MAX_REDIRECTS };
    let native = defaults + downloads::renamed(download);

    response_of(http::request(given["method"] ?? "GET", url_of(given), native), options)
}

/// Sends a GET request, like `request`.
///
/// `request::get(url: string | Object, options?: Object) -> Object`
fn get(url) { get(url, ()) }
fn get(url, options) { send_with_method("GET", url, options) }

/// Sends a HEAD request, like `request`.
///
/// `request::head(url: string | Object, options?: Object) -> Object`
fn head(url) { head(url, ()) }
fn head(url, options) { send_with_method("HEAD", url, options) }

/// Sends a DELETE request, like `request`.
///
/// `request::delete(url: string | Object, options?: Object) -> Object`
fn delete(url) { delete(url, ()) }
fn delete(url, options) { send_with_method("DELETE", url, options) }

/// Sends a PATCH request, like `request`.
///
/// `request::patch(url: string | Object, options?: Object) -> Object`
fn patch(url) { patch(url, ()) }
fn patch(url, options) { send_with_method("PATCH", url, options) }

/// Sends a POST request, like `request`.
///
/// `request::post(url: string | Object, options?: Object) -> Object`
fn post(url) { post(url, ()) }
fn post(url, options) { send_with_method("POST", url, options) }

/// Sends a PUT request, like `request`.
///
/// `request::put(url: string | Object, options?: Object) -> Object`
fn put(url) { put(url, ()) }
fn put(url, options) { send_with_method("PUT", url, options) }

/// Calls `request` with a default method. `url` is a string, or an object whose members override `options`.
private fn send_with_method(method, url, options) {
    let target = if type_of(url) == "string" { #{ url: url } } else { url };
    request(js::assign(js::object(#{ "method": method }), options, target))
}

/// The URL; `qs` replaces its query.
private fn url_of(options) {
    let url = options.url ?? options?.uri;
    if !js::truthy(url) {
        throw js::error("the request has no URL");
    }

    let query = if "qs" in options { form_text(options.qs, options) } else { "" };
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
        "()" if "form" in options => typed_body("application/x-www-form-urlencoded", form_text(options.form, options)),
        // arangosh sends an object only with `json`.
        _ => #{ body: "", headers: #{} },
    }
}

private fn typed_body(type, body) { #{ body: body, headers: #{ "content-type": type } } }

/// Encodes the option `qs` or `form` as `a=1&b=2`. A string counts as encoded already.
private fn form_text(form, options) {
    if type_of(form) == "string" {
        return if form.starts_with("?") { form.sub_string(1) } else { form };
    }

    let pairs = [];
    for name in js::keys(form ?? #{}) {
        pairs += pairs_of(name, form[name], js::truthy(options?.useQuerystring));
    }
    pairs.join("&")
}

/// Returns the encoded `name=value` pairs for one member of a form.
///
/// By default, nesting shows in the names, as in `a[0][b]=1`, and undefined is left out. The flat form of the option
/// `useQuerystring` repeats the name for a list, as in `a=1&a=2`, and gives an object an empty value.
private fn pairs_of(name, value, is_flat) {
    if js::instance_of(value, "Date") && !is_flat {
        return pairs_of(name, value.toISOString(), is_flat);
    }

    if js::instance_of(value, "Buffer") && !is_flat {
        return pairs_of(name, value.toString(), is_flat);
    }

    let pairs = [];
    if js::is_list(value) || js::is_object(value) && !is_flat {
        for entry in js::entries(value) {
            pairs += pairs_of(if is_flat { name } else { `${name}[${entry[0]}]` }, entry[1], is_flat);
        }
    } else if is_flat || !js::is_undefined(value) {
        let text = if js::is_nil(value) || js::is_object(value) { "" } else { js::text(value) };
        pairs.push(`${http::percent_encode(name)}=${http::percent_encode(text)}`);
    }
    pairs
}

/// Converts the option `auth` to options of `internal.download`. A token takes precedence over a password.
private fn credentials_of(auth) {
    let auth = values::options(auth, ["bearer", "jwt", "password", "username"]);
    let token = auth.jwt ?? auth?.bearer;
    if token == () { auth } else { #{ jwt: token } }
}

/// Converts a result of `http::request` to a `Response`. The body stays a buffer only if `encoding` is null.
private fn response_of(received, options) {
    let bytes = js::value(received?.body);
    let response = js::assign(js::construct(global::Response), #{
        body: bytes,
        rawBody: bytes,
        headers: downloads::headers_of(received),
        message: received.message,
        status: received.code,
        statusCode: received.code,
    });

    if bytes != () && !js::is_null(options?.encoding) {
        response.body = bytes.toString(options?.encoding);
        if options?.json != false {
            response.json = try_parse_json(response.body);
        }
    }
    response
}

/// The value of JSON text; undefined for other text.
private fn try_parse_json(text) {
    try {
        return js::parse(text);
    } catch {
        return;
    }
}
