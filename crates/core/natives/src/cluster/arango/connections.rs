//! Functions for the current server: connecting, properties and settings.

use std::sync::Arc;
use std::time::Duration;

use agencysh_client::ClientAuth;
use agencysh_client::connection::{Connection, ConnectionError, ConnectionOptions, ServerDetails};
use agencysh_client::http::{Endpoint, TlsOptions};
use agencysh_runtime::argument;
use agencysh_runtime::log::{self, GENERAL_TOPIC, LogLevel};
use agencysh_runtime::prelude::*;
use agencysh_runtime::run_target::{TargetAccess, rules};

use super::error::{to_script_error, to_transport_error};
use crate::connection_settings::{self, settings_error};
use crate::kinds;

/// Timeout for checking a new connection.
const VERIFY_TIMEOUT: Duration = Duration::from_secs(30);
/// Timeout of `arango::is_connected`.
const PROBE_TIMEOUT: Duration = Duration::from_secs(5);
/// The timeout that is used when a script sets a request timeout of 0.
const MAX_TIMEOUT: Duration = Duration::from_secs(86_400);

/// The current connection, unless a deadline has passed.
fn connection(run: &Run) -> Result<Arc<Connection>> {
    run.control.check()?;
    run.target.connections.current(&run.control)
}

/// As [`connection`], for its database and credentials, which are still known after a failed reconnect.
fn last_connection(run: &Run) -> Result<Arc<Connection>> {
    run.control.check()?;
    run.target.connections.last(&run.control)
}

/// Splits a handle into its digits and its database, which may be empty.
fn split_handle(handle: &str) -> (&str, &str) {
    handle.split_once('/').unwrap_or((handle, ""))
}

/// Returns the name, or `argument.invalid` if it is empty. Any further validation is left to the server.
fn check_database_name(name: &str) -> Result<&str> {
    ensure!(!name.is_empty(), "the name of a database must not be empty");
    Ok(name)
}

/// Requests version, role and mode of the current server.
fn details(run: &Run) -> Result<ServerDetails> {
    let connection = connection(run)?;
    let settings = run.target.connections.settings();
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
        server.access.auth = last_connection(run)?.auth().clone();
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
    if !options.is_set("keep_credentials")? || run.target.connections.database().is_none() {
        return Ok(false);
    }
    let current = last_connection(run)?;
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
    let current = last_connection(run)?;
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

/// A connection that `arango::reconnect` has created.
struct NewConnection {
    connection: Arc<Connection>,
    /// Whether it becomes current even if the server does not accept it.
    is_forced: bool,
    /// Whether that is only arangosh's habit, and not what the script has asked for.
    is_for_arangosh: bool,
    warns: bool,
}

impl NewConnection {
    fn create(run: &Run, endpoint: &Dynamic, options: Result<CallOptions>) -> Result<Self> {
        let text = endpoint.clone().into_string();
        let endpoint = &text.map_err(|_| wrong_type("endpoint", "a string", endpoint))?;
        let options = options?;
        let hosts = run.hosts()?;
        run.control.check()?;

        let server = ConnectionOptions {
            hosts,
            ..connection_options(run, endpoint, &options)?
        };
        let address = server.configured_address.clone();
        let connection = Connection::new(server).map_err(|error| {
            to_script_error(error, &address, Some(ErrorCode::BadParameter)).with_context("endpoint", address.clone())
        })?;
        Ok(Self {
            connection: Arc::new(connection),
            is_forced: options.is_set("force")?,
            is_for_arangosh: options.is_set("arangosh_defaults")?,
            warns: options.is_set("warn")?,
        })
    }

    /// Logs in.
    fn verify(&self, run: &Run) -> Result<()> {
        let connection = &self.connection;
        let settings = run.target.connections.settings();
        let Err(error) = connection.details(&connection.database(), VERIFY_TIMEOUT, settings, &run.control) else {
            return Ok(());
        };

        let endpoint = connection.configured_address();
        let mut error = to_script_error(error, endpoint, Some(ErrorCode::BadParameter));
        if error.code() == Some(401) && connection.auth().depends_on_clock() {
            error = error.with_context("likely_reason", connection.auth().rejection_reason());
        }

        // A deadline or an interrupt says nothing about the server.
        if self.warns && error.stop().is_none() {
            let text = format!("cannot connect to '{endpoint}': {}", error.message());
            log::log(run, LogLevel::Warning, GENERAL_TOPIC, &text.into())?;
        }
        Err(error.with_context("endpoint", endpoint.to_owned()))
    }
}

/// Makes a server the current one, if it accepts the login.
fn connect(run: &Run, endpoint: &Dynamic, options: Result<CallOptions>) -> Result<()> {
    let (error, new) = match NewConnection::create(run, endpoint, options) {
        Ok(new) => match new.verify(run) {
            Ok(()) => return rules::move_to(run, new.connection),
            Err(error) => (error, Some(new)),
        },
        // This includes a wrong argument, such as an unset variable.
        Err(error) => (error, None),
    };

    let forced = new.filter(|new| new.is_forced);
    if forced.as_ref().is_none_or(|new| new.is_for_arangosh) {
        let address = endpoint.read_lock::<ImmutableString>().map(|text| text.clone());
        let address = address.and_then(|text| Endpoint::parse(text.trim()).ok());
        rules::after_failed_reconnect(run, address.as_ref());
        if run.target.connections.is_in_doubt() {
            return Err(error);
        }
    }
    if let Some(new) = forced {
        rules::force_move_to(run, new.connection);
    }
    Err(error)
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
        Ok(connection(run)?.configured_address().to_owned())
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
        Ok(last_connection(run)?.database())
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
        last_connection(run)?.set_database(name);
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
        Ok(run.target.connections.last(&run.control)?.user().to_owned())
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
        Ok(!matches!(
            run.target.connections.last(&run.control)?.auth(),
            ClientAuth::None
        ))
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
        let connections = &run.target.connections;
        if !connections.has_server() {
            return Ok(false);
        }

        let settings = connections.settings();
        let connection = connections.current(&run.control)?;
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
        let is_http2 = run.target.connections.has_server() && connection(run)?.endpoint().is_http2();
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
        Ok(run.target.connections.settings().timeout.as_secs_f64())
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
        run.target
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
        run.target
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
        let settings = run.target.connections.settings();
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
        run.target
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
    /// `agency::`, `cluster::` and the manager [may be refused](../../guides/connecting.md#where-a-run-acts).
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
    /// Option `force: boolean = false`: the server becomes the current one even if the call fails. With
    ///   `arangosh_defaults`, that is so only where the previous connection would stay.
    /// Option `warn: boolean = true`: logs a failure.
    /// Errors: all 10: `endpoint.invalid`; `arango.unreachable`, `arango.timeout` and other transport errors;
    /// `arango.refused` with the server's message and its status as `code`; `argument.invalid`. Also
    /// `permission.network` (11); `deadline.script` (36). After a failure without `force` there is no connection,
    /// unless the previous one leads to servers that the run has started, or to a cluster that lists `endpoint`.
    /// arangosh equivalent: `arango.reconnect(endpoint, database, username, password, warn, jwtSecret)`.
    ///
    /// ```rhai
    /// arango::reconnect(arango::endpoint(), #{ username: "root", password: "" });
    /// assert::equal(arango::user(), "root");
    /// ```
    fn reconnect(run: &Run, endpoint: Dynamic, options: Result<CallOptions>) -> Result<bool> {
        connect(run, &endpoint, options).map(|()| true)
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
        let connection = run.target.connections.current(&run.control)?;
        let digits = run.target.connections.handle_of(&connection);
        Ok(format!("{digits}/{}", connection.database()))
    }

    /// Makes an earlier connection current again, with its database and credentials, and without a login.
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
        let (digits, database) = split_handle(handle);
        let Some(connection) = run.target.connections.with_handle(digits) else {
            let message = format!("no connection has the handle '{handle}'");
            let code = ErrorCode::SimpleClientCouldNotConnect;
            return Err(NativeError::arango(kinds::ARANGO_UNKNOWN_HANDLE, code, message));
        };

        if !database.is_empty() {
            connection.set_database(database);
        }
        rules::move_to(run, connection)?;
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
        Ok(run.target.connections.drop_handle(split_handle(handle).0))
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
        run.target.connections.drop_other_handles();
        Ok(())
    }
}
