//! Builds and sends the requests of `http`, and converts the responses.
//!
//! A script may request any URL, but the credentials and trust settings that the user has configured are meant
//! for the *target*: the deployment that the run works on. So the client is chosen by the URL, and `CallSettings`
//! chooses again after each redirect.

use std::sync::atomic::{AtomicBool, Ordering};
use std::sync::{Arc, Mutex};
use std::time::Duration;

use agencysh_client::http::{
    AllowedHosts, Auth, Endpoint, EndpointError, HttpClient, HttpError, HttpOptions, Redirect, Request, Routing,
    TlsOptions,
};
use agencysh_client::{ConnectionSettings, ServerAccess, is_read_only_request};
use agencysh_runtime::Destination;
use agencysh_runtime::argument::bytes;
use agencysh_runtime::prelude::*;
use percent_encoding::{AsciiSet, NON_ALPHANUMERIC, percent_decode_str, utf8_percent_encode};

use super::velocypack;
use crate::connection_settings::{self, settings_error};
use crate::kinds;
use crate::system::http::response::{lossy_string, response_map};
use crate::system::http::transport::TransportError;
use agencysh_runtime::run_target::TargetAccess;

pub(crate) const DEFAULT_TIMEOUT: Duration = Duration::from_secs(10);
pub(crate) const HTTP_METHODS: [&str; 7] = ["DELETE", "GET", "HEAD", "OPTIONS", "PATCH", "POST", "PUT"];
/// Unreserved characters of RFC 3986 are not encoded in queries.
const QUERY_ENCODE_SET: &AsciiSet = &NON_ALPHANUMERIC.remove(b'-').remove(b'.').remove(b'_').remove(b'~');

/// HTTP clients of a run, one for each combination of TLS options and route.
#[derive(Debug, Default)]
struct HttpClients(Mutex<Vec<CachedClient>>);

#[derive(Debug)]
struct CachedClient {
    tls: TlsOptions,
    routing: Routing,
    client: HttpClient,
}

/// Chooses the client for the URL of a call, and again for each redirect, which may leave the target or enter it.
struct CallSettings {
    clients: Arc<HttpClients>,
    hosts: Option<Arc<AllowedHosts>>,
    target: TargetAccess,
    first_url: String,
    /// The trust settings in the options of the call.
    tls: TlsOptions,
    insecure: Option<bool>,
    /// Whether the call brings credentials, in its options, its URL or a header.
    has_own_credentials: bool,
    /// Whether to act like arangosh: add no credentials of the target, and ignore the proxy variables.
    has_arangosh_defaults: bool,
    /// Whether the call ignores the route of the run, and the proxy variables.
    is_direct: bool,
    may_write: bool,
    /// Set once a redirect has led to a server that gets no credentials. It must not choose where they go next.
    has_dropped_credentials: AtomicBool,
}

impl CallSettings {
    /// Returns the credentials and trust settings that the run has for a server, and the route of this call to it.
    fn defaults_for(&self, target: &TargetAccess, url: &str) -> ServerAccess {
        let mut access = target.access_to(&[url]);
        if self.is_direct && access.routing.is_custom() {
            // Without the route, an address of the target may lead to any other server.
            return ServerAccess::default();
        }
        if !self.is_direct && !target.is_known(url) {
            access.routing.allows_forwarding = true;
            // arangosh ignores the variables.
            access.routing.uses_variables = !self.has_arangosh_defaults;
        }
        access
    }

    /// Applies the options of the call to the defaults for a server.
    fn access(&self, mut access: ServerAccess) -> ServerAccess {
        access.tls = self.tls.clone().or(access.tls).with_insecure(self.insecure);
        access
    }

    /// Returns the run's client for the TLS options and the route of `access`, and creates it on first use.
    fn client(&self, access: ServerAccess) -> std::result::Result<HttpClient, HttpError> {
        let mut clients = lock(&self.clients.0);
        for CachedClient { tls, routing, client } in &*clients {
            if *tls == access.tls && *routing == access.routing {
                return Ok(client.with_known_servers(access.known));
            }
        }

        let client = HttpClient::new(HttpOptions {
            timeout: DEFAULT_TIMEOUT,
            hosts: self.hosts.clone(),
            ..access.http_options()
        })?;
        clients.push(CachedClient {
            tls: access.tls,
            routing: access.routing,
            client: client.clone(),
        });
        Ok(client)
    }

    /// Chooses the client for a redirect to `url`, and decides whether the request keeps its credentials.
    ///
    /// Credentials follow a redirect to any server of the target. Unless they are the target's, they may also go to the
    /// first host. The same holds for a client certificate.
    fn redirect(&self, url: &str) -> std::result::Result<Redirect, HttpError> {
        // Such a run follows only the redirects of reads, and a few paths change something even then.
        if !self.may_write && !is_read_only_request("GET", url) {
            return Err(HttpError::BadRedirect {
                url: self.first_url.clone(),
            });
        }

        let mut target = self.target.clone();
        let began_at_target = target.contains(&[&self.first_url]);
        // A follower redirects to its leader, which may not be known yet.
        let is_first_host = is_same_host(&self.first_url, url);
        let is_for_agent = url.contains("/_api/agency/");
        let may_be_leader = began_at_target || (is_for_agent && self.has_own_credentials && !is_first_host);
        if may_be_leader && !target.contains(&[url]) {
            target.add_agents();
        }

        let uses_target_credentials = began_at_target && !self.has_own_credentials;
        let is_trusted = target.contains(&[url]) || (is_first_host && !uses_target_credentials);
        if !is_trusted {
            self.has_dropped_credentials.store(true, Ordering::Relaxed);
        }
        let keeps_credentials = !self.has_dropped_credentials.load(Ordering::Relaxed);

        let mut defaults = self.defaults_for(&target, url);
        // The leader is in the network of its follower, even if the pool cannot be read.
        if began_at_target && is_for_agent {
            defaults.routing.uses_variables = false;
            defaults.routing.allows_forwarding = false;
        }
        // Another server must not be able to make us act on the target with its client certificate.
        if !began_at_target && target.contains(&[url]) {
            defaults.tls = defaults.tls.without_client_cert();
        }
        let mut access = self.access(defaults);
        if !keeps_credentials {
            access.tls = access.tls.without_client_cert();
        }
        Ok(Redirect {
            client: self.client(access)?,
            keeps_credentials,
        })
    }
}

/// Creates a request with the option `headers`.
pub(crate) fn new_request(method: &str, url: &str, options: &CallOptions) -> Result<Request> {
    let method = method.to_ascii_uppercase();
    ensure!(
        HTTP_METHODS.contains(&method.as_str()),
        "unknown method '{method}': use {}",
        HTTP_METHODS.join(", ")
    );

    let mut request = Request::new(method, url);
    for (name, value) in options.map("headers")?.into_iter().flatten() {
        request.headers.push((name.to_string(), value.to_string()));
    }
    Ok(request)
}

/// Builds a request without body, and the client that sends it.
///
/// Credentials in the options take precedence over those in the URL. Those of the target are used only if the call has
/// neither, nor an `authorization` header.
pub(super) fn prepare_request(
    run: &Run,
    method: &str,
    url: &str,
    options: &CallOptions,
) -> Result<(Request, HttpClient)> {
    run.require(Permission::Network)?;
    let (url, user) = parse_url(run, url)?;
    let mut request = new_request(method, &url, options)?;
    apply_request_options(run, &mut request, options)?;

    let target = TargetAccess::for_urls(run, &[&url])?;
    let current = run.target.connections.existing();
    let is_known = target.is_known(&url) || current.is_some_and(|server| server.endpoint().serves(&url));
    run.check_request(
        &request,
        if is_known {
            Destination::KnownServer
        } else {
            Destination::Unknown
        },
    )?;

    let given = connection_settings::of_requests(run, options)?;
    let credentials = given.auth().map_err(settings_error)?;
    let has_own_credentials = credentials.is_some() || user.is_some() || request.has_header("authorization");
    request.auth = match credentials {
        Some(credentials) => credentials.header()?,
        None => user,
    };

    let settings = CallSettings {
        clients: run.extension(),
        hosts: run.hosts()?,
        target,
        first_url: url,
        tls: tls_options(&given, options)?,
        insecure: given.insecure,
        has_own_credentials,
        has_arangosh_defaults: options.is_set("arangosh_defaults")?,
        is_direct: options.is_set("direct")?,
        may_write: run.require(Permission::AgencyWrites).is_ok(),
        has_dropped_credentials: AtomicBool::new(false),
    };
    let access = settings.access(settings.defaults_for(&settings.target, &settings.first_url));
    if !has_own_credentials && !settings.has_arangosh_defaults {
        request.auth = access.auth.header()?;
    }

    let client = settings
        .client(access)
        .map_err(|error| NativeError::arango(error.kind(), ErrorCode::BadParameter, with_causes(&error)))?;
    request.on_redirect = Some(Arc::new(move |url| settings.redirect(url)));
    Ok((request, client))
}

/// Applies the options for the query, the timeouts, redirects and the user agent.
fn apply_request_options(run: &Run, request: &mut Request, options: &CallOptions) -> Result<()> {
    append_query(&mut request.url, options.map("query")?);

    request.connect_timeout = options.duration("connect_timeout")?;
    request.timeout = options.duration("timeout")?;
    let max_redirects = u32::try_from(options.int("max_redirects")?.unwrap_or_default())
        .map_err(|_| NativeError::bad_parameter("option 'max_redirects' must not be negative"))?;
    let follow = options.is_set("follow_redirects")? && run.may_follow_redirects(&request.method);
    request.max_redirects = if follow { max_redirects } else { 0 };

    if let Some(agent) = options.string("user_agent")? {
        request
            .headers
            .retain(|(name, _)| !name.eq_ignore_ascii_case("user-agent"));
        request.headers.push(("user-agent".to_owned(), agent));
    }
    Ok(())
}

/// Returns whether two URLs name the same host, whatever their ports. An invalid URL matches nothing.
fn is_same_host(first: &str, second: &str) -> bool {
    match [first, second].map(|url| Endpoint::split_url(url).map(|(endpoint, _)| endpoint)) {
        [Ok(first), Ok(second)] => first.has_same_host(&second),
        _ => false,
    }
}

/// Reads the TLS options; `min_tls` has only one valid value.
fn tls_options(given: &ConnectionSettings, options: &CallOptions) -> Result<TlsOptions> {
    ensure!(
        options.int("verify_depth")?.is_none_or(|depth| depth >= 1),
        "option 'verify_depth' must be at least 1"
    );
    ensure!(
        options.string("min_tls")?.is_none_or(|version| version == "1.2"),
        "option 'min_tls' must be \"1.2\": TLS 1.2 and 1.3 are supported"
    );

    let mut tls = given.tls(TlsOptions::default());
    tls.verify_depth = options.int("verify_depth")?.and_then(|depth| depth.try_into().ok());
    Ok(tls)
}

fn bad_url(url: &str, reason: &str) -> NativeError {
    NativeError::without_number(kinds::HTTP_BAD_URL, ErrorName::SyntaxError, format!("'{url}' {reason}"))
        .with_context("url", url.to_owned())
}

/// Validates a URL and splits off its credentials. A path such as `/_api/version` refers to the current server.
fn parse_url(run: &Run, url: &str) -> Result<(String, Option<Auth>)> {
    if url.starts_with('/') {
        let current = run.target.connections.current(&run.control)?;
        return Ok((format!("{}{url}", current.endpoint().url()), None));
    }

    let (scheme, rest) = url
        .split_once("://")
        .ok_or_else(|| bad_url(url, "is not a URL: it must begin with http:// or https://"))?;
    let scheme = match scheme.to_ascii_lowercase().as_str() {
        "http" => "http",
        "https" => "https",
        "h2" => "h2",
        "h2s" => "h2s",
        _ => {
            return Err(bad_url(
                url,
                "is not an HTTP URL; `http::endpoint_to_url` converts an endpoint",
            ));
        }
    };

    let (user, rest) = split_credentials(rest);
    let without_credentials = format!("{scheme}://{rest}");
    match Endpoint::split_url(&without_credentials) {
        Ok(_) => Ok((without_credentials, user)),
        Err(error @ EndpointError::AnyAddress { .. }) => Err(NativeError::bad_parameter(error.to_string())),
        Err(error) => Err(bad_url(url, &format!("cannot be requested: {error}"))),
    }
}

/// Splits `user:password@` from a URL without scheme.
fn split_credentials(rest: &str) -> (Option<Auth>, String) {
    let end = rest.find(['/', '?', '#']).unwrap_or(rest.len());
    let (authority, path) = rest.split_at(end);
    let Some((user, host)) = authority.rsplit_once('@') else {
        return (None, rest.to_owned());
    };

    let (username, password) = user.split_once(':').unwrap_or((user, ""));
    let auth = Auth::Basic {
        username: percent_decoded(username),
        password: percent_decoded(password),
    };
    (Some(auth), format!("{host}{path}"))
}

fn percent_decoded(text: &str) -> String {
    percent_decode_str(text).decode_utf8_lossy().into_owned()
}

pub(crate) fn percent_encoded(text: &str) -> String {
    utf8_percent_encode(text, QUERY_ENCODE_SET).to_string()
}

fn append_query(url: &mut String, query: Option<Map>) {
    let Some(query) = query.filter(|query| !query.is_empty()) else {
        return;
    };

    let pairs: Vec<String> = query
        .iter()
        .map(|(name, value)| format!("{}={}", percent_encoded(name), percent_encoded(&value.to_string())))
        .collect();

    // The query comes before the fragment.
    let fragment = url.find('#').map(|at| url.split_off(at)).unwrap_or_default();
    url.push(if url.contains('?') { '&' } else { '?' });
    url.push_str(&pairs.join("&"));
    url.push_str(&fragment);
}

/// Sets the body from the argument, the option `body` or the option `json`. Only one of the three may have content.
pub(crate) fn set_body(request: &mut Request, body: Option<&Dynamic>, options: &CallOptions) -> Result<()> {
    // JavaScript's libraries take the options in this place, or a value to send as JSON.
    if let Some(body) = body
        && !body.is_string()
        && !body.is_blob()
    {
        let error = wrong_type("the body", "a string or a blob", body);
        let function = format!("http::{}", request.method.to_ascii_lowercase());
        return Err(NativeError::wrong_type(format!(
            "{}; write {function}(url, body, options), or {function}(url, \"\", #{{ json: value }}) to send JSON",
            error.message()
        )));
    }

    for body in body.into_iter().chain(options.value("body")?) {
        let content = bytes(body, "the body").map_err(|error| {
            NativeError::wrong_type(format!("{}; the option 'json' sends any value", error.message()))
        })?;
        if !content.is_empty() {
            ensure!(request.body.is_empty(), "the body is given twice");
            request.body = content;
        }
    }

    if let Some(json) = options.value("json")? {
        ensure!(request.body.is_empty(), "give either a body or option 'json', not both");
        let text = serde_json::to_vec(&to_json(json)?);
        request.body = text.map_err(|error| NativeError::bad_parameter(error.to_string()))?;
        if !request.has_header("content-type") {
            request
                .headers
                .push(("content-type".to_owned(), "application/json".to_owned()));
        }
    }

    ensure!(
        request.body.is_empty() || !matches!(request.method.as_str(), "GET" | "HEAD"),
        "a {} request has no body",
        request.method
    );
    Ok(())
}

/// Body of `http::request` and of the functions named after methods.
pub(super) fn request(
    run: &Run,
    method: &str,
    url: &str,
    body: Option<&Dynamic>,
    options: &CallOptions,
) -> Result<Map> {
    let (mut request, client) = prepare_request(run, method, url, options)?;
    set_body(&mut request, body, options)?;

    let body_on_error = options.is_set("body_on_error")?;
    let as_blob = options.is_set("as_blob")?;
    let url = request.url.clone();

    let sent = client.send(request, &run.control).and_then(|mut response| {
        let body = std::mem::take(&mut response.body);
        if !body_on_error && !(200..300).contains(&response.status) {
            return Ok((response, Dynamic::UNIT));
        }
        let body = velocypack::to_json(&response, body, &run.control)?;
        let body = if as_blob {
            Dynamic::from_blob(body)
        } else {
            lossy_string(body).into()
        };
        Ok((response, body))
    });

    let (mut map, body) = match sent {
        Ok((response, body)) => (response_map(response), body),
        Err(error) => (failure(run, error, &url, options)?, Dynamic::UNIT),
    };
    map.insert("body".into(), body);
    Ok(map)
}

/// Raises the error of a request that got no response. With `arangosh_defaults`, returns the response that arangosh
/// makes up instead.
pub(super) fn failure(run: &Run, error: HttpError, url: &str, options: &CallOptions) -> Result<Map> {
    let kind = error.kind();
    let message = with_causes(&error);
    let failure = TransportError::from_http(error, url)?;

    if options.is_set("arangosh_defaults")? {
        return Ok(map_of([
            ("code", failure.code.into()),
            ("message", failure.message.into()),
            ("headers", Map::new().into()),
            ("url", url.into()),
            ("transport_error", failure.kind.into()),
        ]));
    }

    // A request that the script's deadline has cut short looks like any other timeout.
    run.control.check()?;
    Err(NativeError::arango(kind, failure.error_num, message).with_context("url", url.to_owned()))
}
