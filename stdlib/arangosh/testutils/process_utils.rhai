//! The part of arangosh's `@arangodb/testutils/process-utils` that tests use; the run starts the servers.
//!
//! ```rhai
//! import "arangosh/testutils/process_utils" as pu;
//! let options = pu::makeAuthorizationHeaders(#{ username: "root", password: "" });
//! assert::equal(options.headers.Authorization, "Basic cm9vdDo=");
//! ```

import "arangosh/support/values" as values;

/// Returns `headers` with a superuser's token, or else with `username` and `password` of the options.
///
/// `process_utils::makeAuthorizationHeaders(options: Object, args?: Object, secret?: string) -> Object`
///
/// The token is signed with `secret`, or with the secret that is named in `args`, the command-line options of a server.
fn makeAuthorizationHeaders(options) { makeAuthorizationHeaders(options, (), ()) }
fn makeAuthorizationHeaders(options, args) { makeAuthorizationHeaders(options, args, ()) }
fn makeAuthorizationHeaders(options, args, secret) {
    let secret = if js::truthy(secret) { secret } else { secret_of(values::members(args)) };
    let authorization = if secret == () {
        let user = values::members(options);
        "Basic " + crypto::base64_encode(`${user.username ?? "root"}:${user.password ?? ""}`)
    } else {
        "bearer " + jwt::server_token(secret)
    };
    js::object(#{ headers: #{ Authorization: authorization } })
}

/// Converts an endpoint such as `tcp://127.0.0.1:8529` to a URL.
///
/// `process_utils::endpointToURL(endpoint: string) -> string`
fn endpointToURL(endpoint) { http::endpoint_to_url(endpoint) }

private fn secret_of(args) {
    let folder = args["server.jwt-secret-folder"];
    let file = if folder == () { args["server.jwt-secret-keyfile"] } else { fs::join(folder, fs::list(folder)[0]) };
    if file == () { args["server.jwt-secret"] } else { fs::read(file) }
}
