//! `http`: requests to any server. A request that gets no response throws.
//!
//! This file has the functions. `request` sends the requests, and `velocypack` converts VelocyPack responses.

mod request;
pub(crate) mod response;
pub(crate) mod transport;
mod velocypack;

use std::io::Write;

use agencysh_client::http::HttpError;
use agencysh_runtime::prelude::*;
use request::{failure, prepare_request};

use crate::system::fs::{StagedFile, cannot_write, exists, resolve};
use crate::system::http::response::response_map;

pub(crate) use request::{DEFAULT_TIMEOUT, HTTP_METHODS, new_request, percent_encoded, set_body};

const DOWNLOADING: &str = "downloading to";

#[natives("http")]
pub(crate) mod natives {
    /// Sends an HTTP request and returns the response, whatever its status.
    ///
    /// `http::request(method: string, url: string, options?: map) -> map`
    ///
    /// `url` may contain credentials for Basic authentication, or be a path on the current server of `arango`.
    /// A server of the run's target gets the target's trust settings. It also gets its credentials, unless the call has
    /// its own or an empty `jwt_token`. Other servers are verified against the system's CAs. Unless the run has a
    /// proxy, the proxy environment variables apply to them. After a redirect, credentials go only to the same host or
    /// to the target, and of the call's `headers` only `Content-Type` is sent again. So pass a token as `jwt_token`,
    /// not as an `Authorization` header. Returns `code`, `message`, `headers`, `url` and `body` (at most 1 GiB;
    /// VelocyPack is converted to JSON).
    /// Option `json: any`: the body, as JSON.
    /// Option `body: string | blob`.
    /// Option `headers: map`.
    /// Option `query: map`.
    /// Option `timeout: seconds = 10`: capped by the deadline.
    /// Option `connect_timeout: seconds`.
    /// Option `direct: boolean = false`: uses no proxy and no mapped address. If the run has either, the call gets none
    ///   of the target's settings.
    /// Option `follow_redirects: boolean = true`.
    /// Option `max_redirects: integer = 5`.
    /// Option `body_on_error: boolean = true`.
    /// Option `as_blob: boolean = false`.
    /// Option `user_agent: string`.
    /// Options of `agency::connect` except `endpoints`, `timeout`, `connect_timeout`, `discovery`, `velocypack`,
    ///   `proxy` and `connect_to`.
    /// Option `verify_depth: integer`: the maximum number of intermediate CAs; 6 by default.
    /// Option `min_tls: string = "1.2"`: the only value.
    /// Option `arangosh_defaults: boolean = false`: sends only the call's own credentials, and ignores the proxy
    ///   variables. If there is no response, the result has the `code` 500 and a `transport_error`.
    /// Errors: `http.unreachable`, `http.resolve`, `http.tls`, `http.closed` (2001), `http.timeout` (408) and other
    /// kinds of `http` if there is no complete response;
    /// `http.bad_url` (SyntaxError); `argument.invalid`, `argument.type` and `http.bad_request` (number 10);
    /// `http.ca_file` and `http.client_cert` (10); `http.too_many_redirects` and `http.bad_redirect` (4);
    /// `arango.no_connection` (2001) for a path in a run without a current server; `deadline.script` (36);
    /// `permission.network` (11).
    /// arangosh equivalent: `SYS_DOWNLOAD`, `internal.download(url, body, options)`, `require("@arangodb/request")`.
    ///
    /// ```rhai
    /// let response = http::request("POST", base_url + "/echo", #{ json: #{ coins: 3 }, query: #{ shop: "north" } });
    /// assert::equal(response.code, 200);
    /// assert::equal(json::parse(response.body).query, "shop=north");
    /// ```
    fn request(run: &Run, method: &str, url: &str, options: CallOptions) -> Result<Map> {
        request::request(run, method, url, None, &options)
    }

    /// Sends a GET request.
    ///
    /// `http::get(url: string, options?: map) -> map`
    ///
    /// The result is as for `http::request`.
    /// Options of `request`.
    /// Errors: as for `http::request`.
    /// arangosh equivalent: `request.get(url, options)`.
    ///
    /// ```rhai
    /// let response = http::get(base_url + "/json");
    /// assert::equal(json::parse(response.body), #{ answer: 42 });
    /// // a status of 400 or more is returned, not thrown
    /// assert::equal(http::get(base_url + "/status/404").code, 404);
    /// ```
    fn get(run: &Run, url: &str, options: CallOptions) -> Result<Map> {
        request::request(run, "GET", url, None, &options)
    }

    /// Sends a HEAD request.
    ///
    /// `http::head(url: string, options?: map) -> map`
    ///
    /// The result is as for `http::request`.
    /// Options of `request`.
    /// Errors: as for `http::request`.
    /// arangosh equivalent: `request.head(url, options)`.
    ///
    /// ```rhai
    /// assert::equal(http::head(base_url + "/json").headers["content-type"], "application/json");
    /// ```
    fn head(run: &Run, url: &str, options: CallOptions) -> Result<Map> {
        request::request(run, "HEAD", url, None, &options)
    }

    /// Sends a DELETE request.
    ///
    /// `http::delete(url: string, options?: map) -> map`
    ///
    /// The result is as for `http::request`.
    /// Options of `request`.
    /// Errors: as for `http::request`.
    /// arangosh equivalent: `request.delete(url, options)`.
    ///
    /// ```rhai
    /// assert::equal(http::delete(base_url + "/echo").code, 200);
    /// ```
    fn delete(run: &Run, url: &str, options: CallOptions) -> Result<Map> {
        request::request(run, "DELETE", url, None, &options)
    }

    /// Sends a POST request.
    ///
    /// `http::post(url: string, body: string | blob, options?: map) -> map`
    ///
    /// `body` is sent as it is. The result is as for `http::request`.
    /// Options of `request`.
    /// Errors: as for `http::request`.
    /// arangosh equivalent: `request.post(url, options)`.
    ///
    /// ```rhai
    /// let token = jwt::server_token("secret");
    /// assert::equal(http::post(base_url + "/echo", `{"coins": 3}`, #{ jwt_token: token }).code, 200);
    /// ```
    fn post(run: &Run, url: &str, body: Dynamic, options: CallOptions) -> Result<Map> {
        request::request(run, "POST", url, Some(&body), &options)
    }

    /// Sends a PUT request.
    ///
    /// `http::put(url: string, body: string | blob, options?: map) -> map`
    ///
    /// `body` is sent as it is. The result is as for `http::request`.
    /// Options of `request`.
    /// Errors: as for `http::request`.
    /// arangosh equivalent: `request.put(url, options)`.
    ///
    /// ```rhai
    /// assert::equal(http::put(base_url + "/echo", `{"coins": 3}`).code, 200);
    /// assert::equal(http::put(base_url + "/echo", "", #{ json: #{ coins: 3 } }).code, 200);
    /// ```
    fn put(run: &Run, url: &str, body: Dynamic, options: CallOptions) -> Result<Map> {
        request::request(run, "PUT", url, Some(&body), &options)
    }

    /// Sends a PATCH request.
    ///
    /// `http::patch(url: string, body: string | blob, options?: map) -> map`
    ///
    /// `body` is sent as it is. The result is as for `http::request`.
    /// Options of `request`.
    /// Errors: as for `http::request`.
    /// arangosh equivalent: `request.patch(url, options)`.
    ///
    /// ```rhai
    /// assert::equal(http::patch(base_url + "/echo", `{"paid": true}`).code, 200);
    /// ```
    fn patch(run: &Run, url: &str, body: Dynamic, options: CallOptions) -> Result<Map> {
        request::request(run, "PATCH", url, Some(&body), &options)
    }

    /// Downloads a URL to a file, which appears only when it is complete.
    ///
    /// `http::download(url: string, path: string, options?: map) -> map`
    ///
    /// Returns what `http::request` does, without `body`.
    /// Options of `request` except `body`, `json`, `as_blob` and `body_on_error`.
    /// Option `body_on_error: boolean = false`: creates the file for an unsuccessful response, too.
    /// Option `overwrite: boolean = false`.
    /// Errors: `fs.exists` (number 16) before the request is sent; `fs.cannot_write` (15); `argument.invalid` (10) for
    /// an empty path; `permission.files` (11); and those of `http::request`.
    /// arangosh equivalent: `SYS_DOWNLOAD` with an output file.
    ///
    /// ```rhai
    /// let path = fs::temp_dir() + "/answer.json";
    /// assert::equal(http::download(base_url + "/json", path).code, 200);
    /// assert::equal(json::parse(fs::read(path)).answer, 42);
    /// ```
    fn download(run: &Run, url: &str, path: &str, options: CallOptions) -> Result<Map> {
        run.require(Permission::Network)?;
        ensure!(!path.is_empty(), "the path of the file must not be empty");
        let target = &resolve(run, path)?;
        let (request, client) = prepare_request(run, "GET", url, &options)?;

        let overwrite = options.is_set("overwrite")?;
        if !overwrite && target.symlink_metadata().is_ok() {
            return Err(exists(DOWNLOADING, target));
        }

        let mut staged = StagedFile::create_for(target).map_err(cannot_write(DOWNLOADING, target))?;
        let keep_errors = options.is_set("body_on_error")?;
        let mut keep_file = false;
        let url = request.url.clone();

        // The callback sees the status before the body is read, and decides whether the body goes to the file.
        let sent = client.send_to(request, &run.control, |status| {
            keep_file = keep_errors || (200..300).contains(&status);
            if !keep_file {
                return None;
            }
            Some(staged.file() as &mut dyn Write)
        });
        let sent = sent.and_then(|response| {
            if keep_file {
                velocypack::file_to_json(&response, staged.file(), &run.control)?;
            }
            Ok(response)
        });

        let response = match sent {
            Err(HttpError::Sink { source, .. }) => {
                return Err(cannot_write(DOWNLOADING, target)(source));
            }
            Err(error) => return failure(run, error, &url, &options),
            Ok(response) => response,
        };

        if keep_file {
            staged.persist_unless_exists(overwrite, DOWNLOADING)?;
        }
        Ok(response_map(response))
    }

    /// Converts an ArangoDB endpoint to an HTTP URL.
    ///
    /// `http::endpoint_to_url(endpoint: string) -> string`
    ///
    /// `endpoint` is a string such as `tcp://127.0.0.1:8529`; `ssl` becomes `https`, any other scheme `http`.
    /// arangosh equivalent: `SYS_ENDPOINT_TO_URL`, `internal.endpointToURL(endpoint)`.
    ///
    /// ```rhai
    /// assert::equal(http::endpoint_to_url("tcp://127.0.0.1:8529"), "http://127.0.0.1:8529");
    /// assert::equal(http::endpoint_to_url("ssl://db:1"), "https://db:1");
    /// ```
    pub fn endpoint_to_url(endpoint: &str) -> String {
        let (scheme, rest) = endpoint.split_once("://").unwrap_or(("", endpoint));
        match scheme.to_ascii_lowercase().as_str() {
            "ssl" | "https" | "http+ssl" => format!("https://{rest}"),
            _ => format!("http://{rest}"),
        }
    }

    /// Percent-encodes a value for use as a path segment or query parameter.
    ///
    /// `http::percent_encode(value: any) -> string`
    ///
    /// Only letters, digits and `-._~` stay as they are (RFC 3986). A handle is encoded as its name or id.
    /// Errors: `argument.invalid` unless the value is a string, a number or such a handle.
    /// arangosh equivalent: `encodeURIComponent(value)`.
    ///
    /// ```rhai
    /// assert::equal(http::percent_encode("shop/a b"), "shop%2Fa%20b");
    /// ```
    fn percent_encode(value: Dynamic) -> Result<String> {
        let value = agencysh_runtime::handle::key(&value).unwrap_or(value);
        ensure!(
            value.is_string() || value.is_int() || value.is_float(),
            "a name in a URL must be a string or a number, not {}",
            agencysh_runtime::argument::type_with_article(&value)
        );
        Ok(percent_encoded(&value.to_string()))
    }
}
