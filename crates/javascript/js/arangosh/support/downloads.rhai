//! HTTP requests to any URL, for `internal.download` and `@arangodb/request`.
//!
//! ```rhai
//! import "<stdlib>/arangosh/support/downloads" as downloads;
//! assert::equal(downloads::native_options(#{ followRedirects: false }).follow_redirects, false);
//! ```

import "<stdlib>/arangosh/support/values" as values;

// The options of `internal.download` that `http::request` has too, with their names there.
const NATIVE_NAMES = #{
    followRedirects: "follow_redirects",
    headers: "headers",
    jwt: "jwt_token",
    maxRedirects: "max_redirects",
    password: "password",
    returnBodyAsBuffer: "as_blob",
    returnBodyOnError: "body_on_error",
    timeout: "timeout",
    username: "username",
    verifyDepth: "verify_depth",
};

/// Converts the options of `internal.download`, except `method`, to those of `http::request`.
///
/// `downloads::native_options(options: any) -> map`
///
/// Errors: `argument.invalid` for an unknown option, or a value that our HTTP client cannot honour.
fn native_options(options) {
    let others = ["addContentLength", "method", "sslProtocol", "verifyCertificates"];
    let given = values::options(options, global::NATIVE_NAMES.keys() + others);
    given.remove("method");
    if "headers" in given {
        given.headers = values::headers(given.headers);
    }
    renamed(given)
}

/// Like `native_options`, for a map of known options that are not null, whose headers are a result of
/// `values::headers`.
///
/// `downloads::renamed(given: map) -> map`
///
/// Errors: `argument.invalid` for a value that our HTTP client cannot honour.
fn renamed(given) {
    if given.remove("sslProtocol") !in [(), 5, 9] {
        throw errors::of_kind("argument.invalid", "sslProtocol must be 5 or 9, as both TLS 1.2 and 1.3 are accepted");
    }

    // Our HTTP client leaves out the length exactly if the request has a transfer encoding.
    if given.remove("addContentLength") == false && !has_transfer_encoding(given.headers ?? #{}) {
        throw errors::of_kind("argument.invalid", "addContentLength can be false only with a Transfer-Encoding header");
    }

    let native = #{ arangosh_defaults: true };
    let verifies = given.remove("verifyCertificates");
    if !js::is_nil(verifies) {
        native.insecure = !js::truthy(verifies);
    }

    for name in given.keys() {
        native[global::NATIVE_NAMES[name]] = given[name];
    }
    native
}

/// Returns the headers of a response, including the status line, as in arangosh.
///
/// `downloads::headers_of(response: map) -> map`
fn headers_of(response) {
    let status = if response.transport_error == () { #{ "http/1.1": `${response.code} ${response.message}` } };
    response.headers + (status ?? #{})
}

private fn has_transfer_encoding(headers) { js::some(js::keys(headers), |name| name.to_lower() == "transfer-encoding") }
