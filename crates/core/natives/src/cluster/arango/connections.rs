//! Functions for the current server: connecting, properties and settings.

use std::sync::Arc;
use std::time::Duration;

use agencysh_client::ClientAuth;
use agencysh_client::connection::{Connection, ConnectionError, ConnectionOptions, ServerDetails};
use agencysh_client::http::{Endpoint, TlsOptions};
use agencysh_runtime::argument;
use agencysh_runtime::log::{self, GENERAL_TOPIC, LogLevel};
use agencysh_runtime::prelude::*;

use super::error::{to_script_error, to_transport_error};
use super::{ArangoTarget, TargetGuard, excursion};
use crate::cluster::connection_settings::{self, settings_error};
use crate::cluster::target::TargetAccess;

/// Timeout of `arango::is_connected`.
const PROBE_TIMEOUT: Duration = Duration::from_secs(5);
/// The timeout that is used when a script sets a request timeout of 0.
const MAX_TIMEOUT: Duration = Duration::from_secs(86_400);

fn target(run: &Run) -> Arc<ArangoTarget> {
    run.extension()
}

/// The current connection, unless a deadline has passed.
fn connection(run: &Run) -> Result<Arc<Connection>> {
    run.control.check()?;
    target(run).current(&run.control)
}

/// Returns the name, or `argument.invalid` if it is empty. Any further validation is left to the server.
fn check_database_name(name: &str) -> Result<&str> {
    ensure!(!name.is_empty(), "the name of a database must not be empty");
    Ok(name)
}

/// Requests version, role and mode of the current server.
fn details(run: &Run) -> Result<ServerDetails> {
    let connection = connection(run)?;
    let settings = target(run).connections.settings();
    let database = connection.database();
    let details = connection.details(&database, settings.timeout, settings, &run.control);
    details.map_err(|error| to_script_error(error, connection.configured_address(), None))
}

/// Determines the address, credentials, trust settings and database for `arango::reconnect`.
fn connection_options(run: &Run, endpoint: &str, options: &CallOptions) -> Result<ConnectionOptions> {
    let mut server = ConnectionOptions::parse(endpoint).map_err(|error| {
        NativeError::arango(error.kind(), ErrorCode::BadParameter, error.to_string())
            .with_context("endpoint", endpoint.to_owned())
    })?;

    // This comes first, since it may learn that the server belongs to the target.
    let keeps_credentials = keeps_credentials(run, &server.endpoint, options)?;
    let urls = [server.endpoint.url()];
    server.access = TargetAccess::for_urls(run, &urls)?.access_to(&urls);
    let settings = connection_settings::of_requests(run, options)?;
    if keeps_credentials {
        server.access.auth = connection(run)?.auth().clone();
    } else if let Some(auth) = settings.auth().map_err(settings_error)? {
        server.access.auth = auth;
    }
    if keeps_credentials {
        server.access.tls = kept_tls(run, &server.endpoint, server.access.tls, options)?;
    }
    server.access.tls = settings.tls(server.access.tls);

    if let Some(name) = options.string("database")? {
        server.database = check_database_name(&name)?.to_owned();
    }
    Ok(server)
}

/// Returns whether `arango::reconnect` logs in at `endpoint` with the credentials of the current connection.
fn keeps_credentials(run: &Run, endpoint: &Endpoint, options: &CallOptions) -> Result<bool> {
    if !options.is_set("keep_credentials")? || !target(run).has_server() {
        return Ok(false);
    }
    let current = connection(run)?;
    let is_local = current.endpoint().is_loopback() && endpoint.is_loopback();
    if !options.is_set("arangosh_defaults")? || is_local || current.endpoint().has_same_host(endpoint) {
        return Ok(true);
    }

    // A script for arangosh has merely left out the user, which is no wish to show a password to a stranger. On the way
    // back from one, the target gets its own credentials.
    Ok(TargetAccess::lists(run, endpoint)? && TargetAccess::lists(run, current.endpoint())?)
}

/// The trust settings and the client certificate for credentials that are kept, unless options name others.
///
/// The credentials must not silently lose protection: if the current server was verified, so is the new one.
fn kept_tls(run: &Run, endpoint: &Endpoint, mut defaults: TlsOptions, options: &CallOptions) -> Result<TlsOptions> {
    let current = connection(run)?;
    if current.endpoint() == endpoint {
        return Ok(current.tls().clone());
    }

    let is_verified = current.endpoint().is_tls() && !current.tls().accepts_any_at(current.endpoint());
    ensure!(
        !is_verified || endpoint.is_tls() || matches!(current.auth(), ClientAuth::None),
        "the credentials of a verified server are not sent without TLS; use ssl://, or pass credentials"
    );
    defaults.trusts_loopback &= !is_verified;

    // A script that keeps the credentials expects another server of the same cluster.
    if defaults.ca_file.is_none() {
        defaults.ca_file.clone_from(&current.tls().ca_file);
    }
    // arangosh has no client certificates, so a script for it has not asked to pass one on.
    if current.tls().client_cert.is_some() && !options.is_set("arangosh_defaults")? {
        defaults.client_cert.clone_from(&current.tls().client_cert);
        defaults.client_key.clone_from(&current.tls().client_key);
    }
    Ok(defaults)
}

/// Makes a server the current one, if it accepts the login.
fn connect(run: &Run, endpoint: &Dynamic, options: Result<CallOptions>) -> Result<()> {
    let target = target(run);
    let text = endpoint.clone().into_string();
    let endpoint = &text.map_err(|_| wrong_type("endpoint", "a string", endpoint))?;
    let options = options?;

    let hosts = run.hosts()?;
    let warn = options.is_set("warn")?;
    run.control.check()?;

    let mut server = connection_options(run, endpoint, &options)?;
    server.hosts = hosts;

    let endpoint = server.configured_address.clone();
    let auth = server.access.auth.clone();
    // Switching before the first request keeps the new server current even if that request fails.
    if options.is_set("force")? {
        target.select(server.clone())?;
        target.mark_reconnected();
    }
    if let Err(error) = target.connections.reconnect(server, &run.control) {
        let mut error = to_script_error(error, &endpoint, Some(ErrorCode::BadParameter));
        if error.code() == Some(401) && auth.depends_on_clock() {
            error = error.with_context("likely_reason", auth.rejection_reason());
        }

        // A deadline or an interrupt says nothing about the server.
        if warn && error.stop().is_none() {
            let text = format!("cannot connect to '{endpoint}': {}", error.message());
            log::log(run, LogLevel::Warning, GENERAL_TOPIC, &text.into())?;
        }
        return Err(error.with_context("endpoint", endpoint));
    }

    target.mark_reconnected();
    Ok(())
}

#[natives("arango")]
pub mod natives {
    /// Returns the endpoint of the current server, spelled as it was given.
    ///
    /// `arango::endpoint() -> string`
    ///
    /// Errors: `arango.no_connection` (2001); `deadline.script` (36).
    /// arangosh equivalent: `arango.getEndpoint()`.
    ///
    /// ```rhai
    /// print(`connected to ${arango::endpoint()}`);
    /// ```
    fn endpoint(run: &Run) -> Result<String> {
        run.control.check()?;
        Ok(target(run).usable(&run.control)?.configured_address().to_owned())
    }

    /// Returns the name of the current database.
    ///
    /// `arango::database() -> string`
    ///
    /// Errors: `arango.no_connection` (2001); `deadline.script` (36).
    /// arangosh equivalent: `arango.getDatabaseName()`.
    ///
    /// ```rhai
    /// assert::equal(arango::database(), "_system");
    /// ```
    fn database(run: &Run) -> Result<String> {
        Ok(connection(run)?.database())
    }

    /// Sets the current database of the current connection.
    ///
    /// `arango::set_database(name: string) -> boolean`
    ///
    /// No request is sent: a missing database is noticed by the next request.
    /// Errors: `argument.invalid` (10) for an empty name; `arango.no_connection` (2001); `deadline.script` (36).
    /// arangosh equivalent: `arango.setDatabaseName(name)`.
    ///
    /// ```rhai
    /// arango::post("/_api/database", #{ name: "shop" });
    /// arango::set_database("shop");
    /// assert::equal(arango::get("/_api/database/current").result.name, "shop");
    /// ```
    fn set_database(run: &Run, name: &str) -> Result<bool> {
        let name = check_database_name(name)?;
        connection(run)?.set_database(name);
        Ok(true)
    }

    /// Returns the user name of the current connection; empty with tokens, secrets, or no credentials.
    ///
    /// `arango::user() -> string`
    ///
    /// Errors: `arango.no_connection` (2001).
    /// arangosh equivalent: `arango.connectedUser()`.
    ///
    /// ```rhai
    /// assert::equal(arango::user(), "");
    /// ```
    fn user(run: &Run) -> Result<String> {
        Ok(target(run).current(&run.control)?.user().to_owned())
    }

    /// Returns whether the current connection has a user, a token or a secret.
    ///
    /// `arango::has_credentials() -> boolean`
    ///
    /// Internal: arangosh's `arango` uses it.
    /// Errors: `arango.no_connection` (2001).
    ///
    /// ```rhai
    /// arango::reconnect(arango::endpoint(), #{ username: "root" });
    /// assert(arango::has_credentials());
    /// ```
    fn has_credentials(run: &Run) -> Result<bool> {
        Ok(!matches!(target(run).current(&run.control)?.auth(), ClientAuth::None))
    }

    /// Checks whether the current server responds within 5 seconds and accepts the credentials.
    ///
    /// `arango::is_connected() -> boolean`
    ///
    /// Returns false when there is no current server.
    /// Errors: `deadline.script` (36).
    /// arangosh equivalent: `arango.isConnected()`.
    ///
    /// ```rhai
    /// assert(arango::is_connected());
    /// ```
    fn is_connected(run: &Run) -> Result<bool> {
        run.control.check()?;
        let target = target(run);
        if !target.has_server() {
            return Ok(false);
        }

        let settings = target.connections.settings();
        let connection = target.current(&run.control)?;
        let database = connection.database();
        match connection.details(&database, PROBE_TIMEOUT, settings, &run.control) {
            Ok(_) => Ok(true),
            Err(ConnectionError::Rejected { .. }) => Ok(false),
            // A transport error means "not connected"; the end of the run is still raised.
            Err(ConnectionError::Http(error)) => to_transport_error(error, "/", None).map(|_| false),
            Err(error) => Err(to_script_error(error, "/", None)),
        }
    }

    /// Requests the version of the current server.
    ///
    /// `arango::version() -> string`
    ///
    /// Errors: `arango.no_connection`, `arango.unreachable` (2001), `arango.timeout` (408) and other transport errors;
    /// `arango.refused` with the server's status as number and `code`; `deadline.script` (36).
    /// arangosh equivalent: `arango.getVersion()`.
    ///
    /// ```rhai
    /// print(`ArangoDB ${arango::version()}`);
    /// ```
    fn version(run: &Run) -> Result<String> {
        Ok(details(run)?.version)
    }

    /// Requests the role of the current server, such as `AGENT`; empty if it reports none.
    ///
    /// `arango::role() -> string`
    ///
    /// Errors: as for `arango::version`.
    /// arangosh equivalent: `arango.getRole()`.
    ///
    /// ```rhai
    /// assert::equal(arango::role(), "COORDINATOR");
    /// ```
    fn role(run: &Run) -> Result<String> {
        Ok(details(run)?.role)
    }

    /// Requests the mode of the current server, such as `server`; empty if it reports none.
    ///
    /// `arango::mode() -> string`
    ///
    /// Errors: as for `arango::version`.
    /// arangosh equivalent: `arango.getMode()`.
    ///
    /// ```rhai
    /// assert::equal(arango::mode(), "server");
    /// ```
    fn mode(run: &Run) -> Result<String> {
        Ok(details(run)?.mode)
    }

    /// Returns the protocol of the current connection, with or without TLS: `http`, or `http2` for an endpoint `h2://`.
    ///
    /// `arango::protocol() -> string`
    ///
    /// arangosh equivalent: `arango.protocol()`.
    ///
    /// ```rhai
    /// assert::equal(arango::protocol(), "http");
    /// ```
    fn protocol(run: &Run) -> Result<String> {
        let is_http2 = target(run).has_server() && connection(run)?.endpoint().is_http2();
        Ok(if is_http2 { "http2" } else { "http" }.to_owned())
    }

    /// Returns the request timeout in seconds, which includes authentication.
    ///
    /// `arango::timeout() -> float`
    ///
    /// It is 1200 unless changed by `--timeout` or `arango::set_timeout`.
    /// Errors: `deadline.script` (36).
    /// arangosh equivalent: `arango.timeout()`.
    ///
    /// ```rhai
    /// let before = arango::timeout();
    /// arango::set_timeout(5);
    /// arango::get("/_api/version");
    /// arango::set_timeout(before);
    /// ```
    fn timeout(run: &Run) -> Result<FLOAT> {
        run.control.check()?;
        Ok(target(run).connections.settings().timeout.as_secs_f64())
    }

    /// Sets the request timeout of all connections of the run.
    ///
    /// `arango::set_timeout(seconds: number) -> ()`
    ///
    /// 0 means one day. The deadline still applies.
    /// Errors: `argument.invalid` (10) for a negative number; `deadline.script` (36).
    /// arangosh equivalent: `arango.timeout(seconds)`.
    ///
    /// ```rhai
    /// arango::set_timeout(2.5);
    /// assert::equal(arango::timeout(), 2.5);
    /// ```
    fn set_timeout(run: &Run, seconds: Dynamic) -> Result<()> {
        run.control.check()?;
        let seconds = argument::number(&seconds, "seconds")?;
        ensure!(seconds >= 0.0, "seconds must not be negative");

        let timeout = if seconds == 0.0 {
            MAX_TIMEOUT
        } else {
            argument::duration(seconds)
        };
        target(run)
            .connections
            .change_settings(|settings| settings.timeout = timeout);
        Ok(())
    }

    /// Sets whether all connections of the run request responses in JSON instead of VelocyPack.
    ///
    /// `arango::set_force_json(on: boolean) -> ()`
    ///
    /// Errors: `deadline.script` (36).
    /// arangosh equivalent: `arango.forceJson(on)`.
    ///
    /// ```rhai
    /// arango::set_force_json(true);
    /// assert::equal(json::parse(arango::response("GET", "/_api/version").body).server, "arango");
    /// ```
    fn set_force_json(run: &Run, on: bool) -> Result<()> {
        run.control.check()?;
        target(run)
            .connections
            .change_settings(|settings| settings.force_json = on);
        Ok(())
    }

    /// Returns whether the connections of the run compress requests, or request compressed responses.
    ///
    /// `arango::is_compressed() -> boolean`
    ///
    /// arangosh equivalent: `arango.compressTransfer()`.
    ///
    /// ```rhai
    /// assert(!arango::is_compressed());
    /// ```
    fn is_compressed(run: &Run) -> Result<bool> {
        let settings = target(run).connections.settings();
        Ok(settings.compress.unwrap_or(settings.compress_from_bytes > 0))
    }

    /// Sets whether all connections of the run request compressed responses; off by default.
    ///
    /// `arango::set_compress(on: boolean) -> ()`
    ///
    /// Responses are decompressed before scripts see them. False also suspends `--compress-request-threshold`.
    /// arangosh equivalent: `arango.compressTransfer(on)`.
    ///
    /// ```rhai
    /// arango::set_compress(true);
    /// assert::equal(arango::get("/_api/version").server, "arango");
    /// ```
    fn set_compress(run: &Run, on: bool) -> Result<()> {
        target(run)
            .connections
            .change_settings(|settings| settings.compress = Some(on));
        Ok(())
    }

    /// Connects to another server and makes it the current one; the previous connection stays available by its handle.
    ///
    /// `arango::reconnect(endpoint: string, options?: map) -> boolean`
    ///
    /// `endpoint` is for example `tcp://127.0.0.1:8529`. `jwt_token` has priority over `jwt_secret`, and both over a
    /// user name. With a user name one token is requested at `/_open/auth`; servers without tokens get Basic
    /// authentication. There is never a prompt on the terminal. The server must respond to `/_api/version`, within 30
    /// seconds. Each call logs in again. A server of the run's target gets the target's credentials and trust settings,
    /// unless options replace them. Any other server gets neither. While the current server belongs to another cluster,
    /// `agency::`, `cluster::` and the manager [may be refused](../../guides/connecting.md#two-clusters-in-one-script).
    /// Option `database: string`: "_system" by default.
    /// Option `jwt_token: string`.
    /// Option `jwt_secret: string`: signs tokens for the user `arangosh`.
    /// Option `username: string`.
    /// Option `password: string`: empty by default.
    /// Option `keep_credentials: boolean = false`: the credentials of the current connection, if there is one, have
    ///   priority over all others.
    /// Options of `agency::connect` only `jwt_secret_file`, `ca_file`, `insecure`, `client_cert` and `client_key`.
    /// Option `arangosh_defaults: boolean = false`: `keep_credentials` applies only to the same host and to servers of
    ///   the target, and passes on no client certificate.
    /// Option `force: boolean = false`: the server becomes the current one even if the call fails.
    /// Option `warn: boolean = true`: logs a failure.
    /// Errors: all 10: `endpoint.invalid`; `arango.unreachable`, `arango.timeout` and other transport errors;
    /// `arango.refused` with the server's message and its status as `code`; `argument.invalid`. Also
    /// `permission.network` (11); `deadline.script` (36). The previous connection stays current without `force`.
    /// But if that leads to running servers, and `endpoint` may belong to another cluster, it is refused until the next
    /// reconnect (`usage.target`), and so is the target.
    /// arangosh equivalent: `arango.reconnect(endpoint, database, username, password, warn, jwtSecret)`.
    ///
    /// ```rhai
    /// arango::reconnect(arango::endpoint(), #{ username: "root", password: "" });
    /// assert::equal(arango::user(), "root");
    /// ```
    fn reconnect(run: &Run, endpoint: Dynamic, options: Result<CallOptions>) -> Result<bool> {
        let before = target(run).selection_number();
        let result = connect(run, &endpoint, options);
        // This includes a wrong argument, such as an unset variable.
        if result.is_err() && target(run).selection_number() == before {
            excursion::record_failed_reconnect(run, endpoint.into_string().ok().as_deref());
        }
        result.map(|()| true)
    }

    /// Returns the handle of the current connection, by which it can be made current again.
    ///
    /// `arango::handle() -> string`
    ///
    /// It consists of 32 hexadecimal digits for the server and the credentials, a slash, and the current database.
    /// Within a run, handles are equal if these three are.
    /// Errors: `arango.no_connection` (2001).
    /// arangosh equivalent: `arango.getConnectionHandle()`.
    ///
    /// ```rhai
    /// let original = arango::handle();
    /// arango::post("/_api/user", #{ user: "clerk", passwd: "secret" });
    /// arango::put("/_api/user/clerk/database/_system", #{ grant: "ro" });
    /// arango::reconnect(arango::endpoint(), #{ username: "clerk", password: "secret" });
    /// assert::equal(arango::handle() == original, false);
    /// arango::use_handle(original);
    /// ```
    fn handle(run: &Run) -> Result<String> {
        let target = target(run);
        let connection = target.usable(&run.control)?;
        Ok(format!(
            "{}/{}",
            target.connections.handle_of(&connection),
            connection.database()
        ))
    }

    /// Makes an earlier connection current again, with its database and credentials; no request is sent.
    ///
    /// `arango::use_handle(handle: string) -> boolean`
    ///
    /// Given only the digits of a handle, it keeps the last database of that connection, as arangosh does.
    /// Errors: `arango.unknown_handle` (2001).
    /// arangosh equivalent: `arango.connectHandle(handle)`.
    ///
    /// ```rhai
    /// let original = arango::handle();
    /// arango::post("/_api/user", #{ user: "clerk", passwd: "secret" });
    /// arango::put("/_api/user/clerk/database/_system", #{ grant: "ro" });
    /// arango::reconnect(arango::endpoint(), #{ username: "clerk", password: "secret" });
    /// assert(arango::use_handle(original));
    /// ```
    fn use_handle(run: &Run, handle: &str) -> Result<bool> {
        let target = target(run);
        if !target.connections.use_handle(handle) {
            let message = format!("no connection has the handle '{handle}'");
            let code = ErrorCode::SimpleClientCouldNotConnect;
            return Err(NativeError::arango("arango.unknown_handle", code, message));
        }

        target.mark_reconnected();
        Ok(true)
    }

    /// Closes a connection; returns whether there was one with this handle.
    ///
    /// `arango::drop_handle(handle: string) -> boolean`
    ///
    /// If it was the current connection, there is no current one afterwards. Its handles for all databases expire.
    /// arangosh equivalent: `arango.disconnectHandle(handle)`.
    ///
    /// ```rhai
    /// assert(arango::drop_handle(arango::handle()));
    /// assert::equal(arango::is_connected(), false);
    /// ```
    fn drop_handle(run: &Run, handle: &str) -> Result<bool> {
        // The guard cannot examine a connection once it is closed. Its refusal concerns later calls.
        drop(TargetGuard::check(run));
        Ok(target(run).connections.drop_handle(handle))
    }

    /// Closes all connections but the current one, so that their handles expire.
    ///
    /// `arango::drop_other_handles() -> ()`
    ///
    /// arangosh equivalent: `arango.flushConnectionCache()`.
    ///
    /// ```rhai
    /// let coordinator = arango::handle();
    /// arango::reconnect(cluster::find("dbserver1").endpoint);
    /// arango::drop_other_handles();
    /// assert::throws(|| arango::use_handle(coordinator), "arango.unknown_handle");
    /// assert(arango::is_connected());
    /// ```
    fn drop_other_handles(run: &Run) -> Result<()> {
        target(run).connections.drop_other_handles();
        Ok(())
    }
}
