//! A connection to one ArangoDB server, with its options and errors.
//!
//! A `Connection` is not a socket: its HTTP client opens and pools those. It adds the database to each path and the
//! credentials to each request. With a user and a password, it logs in first and reuses the resulting token.

use std::sync::{Arc, Mutex};
use std::time::Duration;

use agencysh_os::lock;
use md5::{Digest, Md5};
use percent_encoding::{AsciiSet, NON_ALPHANUMERIC, utf8_percent_encode};
use serde_json::json;

use super::Result;
use super::credentials::{LOGIN_PATH, LoginCache};
use super::message::{LARGE_BODY_BYTES, RequestBody, ServerDetails, ServerRequest, ServerResponse};
use super::settings::SharedConnectionSettings;
use crate::http::{
    AllowedHosts, Auth, Endpoint, EndpointError, HttpClient, HttpError, HttpOptions, Identity, Recipient, Request,
    TlsOptions,
};
use crate::{ClientAuth, ClientError, ServerAccess};
use agencysh_control::RunControl;

use crate::kinds;

/// `server_id` claim of signed tokens.
const SERVER_ID: &str = "arangosh";

/// Default database.
pub const SYSTEM_DATABASE: &str = "_system";

const VERSION_PATH: &str = "/_api/version?details=true";
/// Path prefix before the name of a database.
const DATABASE_PREFIX: &str = "/_db/";

/// Percent-encodes all but letters, digits, `-` and `_`.
pub const PATH_SEGMENT: &AsciiSet = &NON_ALPHANUMERIC.remove(b'-').remove(b'_');

/// One server, one database and one set of credentials; connects on first use.
#[derive(derive_more::Debug)]
#[debug("Connection({})", self.endpoint())]
pub struct Connection {
    pub(super) options: ConnectionOptions,
    database: Mutex<String>,
    credentials: LoginCache,
    /// The client that has the connection's TLS options and permitted hosts.
    pub http: HttpClient,
}

impl Connection {
    /// Creates a connection without a request.
    ///
    /// # Errors
    /// [`ConnectionError::Http`] when TLS cannot be set up.
    pub fn new(mut options: ConnectionOptions) -> Result<Self> {
        let http = HttpClient::new(HttpOptions {
            hosts: options.hosts.clone(),
            ..options.access.http_options()
        })?;
        let database = Mutex::new(options.database.clone());
        options.access.auth = options.access.auth.with_server_id(SERVER_ID);
        Ok(Self {
            options,
            database,
            credentials: LoginCache::default(),
            http,
        })
    }

    /// Endpoint as given, without user and password.
    pub fn configured_address(&self) -> &str {
        &self.options.configured_address
    }

    /// The parsed endpoint.
    pub fn endpoint(&self) -> &Endpoint {
        &self.options.endpoint
    }

    /// See [`ConnectionOptions::may_be_agent`].
    pub fn may_be_agent(&self) -> bool {
        self.options.may_be_agent
    }

    /// The certificates that the connection trusts and presents.
    pub fn tls(&self) -> &TlsOptions {
        &self.options.access.tls
    }

    /// The options for another connection like this one, with the current database.
    pub fn to_options(&self) -> ConnectionOptions {
        ConnectionOptions {
            database: self.database(),
            ..self.options.clone()
        }
    }

    /// The credentials as given.
    pub fn auth(&self) -> &ClientAuth {
        &self.options.access.auth
    }

    /// User name; empty for tokens and without credentials.
    pub fn user(&self) -> &str {
        match &self.options.access.auth {
            ClientAuth::Basic { username, .. } => username,
            _ => "",
        }
    }

    /// Returns its handle: the MD5 of server and credentials, in hex. The `salt` prevents guessing passwords from it.
    pub fn handle(&self, salt: u128) -> String {
        let credentials = match self.auth() {
            ClientAuth::None => Vec::new(),
            ClientAuth::Signed(source) => vec!["secret".as_bytes(), source.secret().identity()],
            ClientAuth::Token(token) => vec!["token".as_bytes(), token.as_bytes()],
            ClientAuth::Basic { username, password } => {
                vec!["user".as_bytes(), username.as_bytes(), password.as_bytes()]
            }
        };

        let identity = (salt.to_le_bytes(), self.endpoint().to_string(), credentials);
        // This never fails, because the parts are strings and bytes.
        hex::encode(Md5::digest(serde_json::to_vec(&identity).unwrap_or_default()))
    }

    /// Database of paths without `/_db/`.
    pub fn database(&self) -> String {
        lock(&self.database).clone()
    }

    /// Changes the database.
    pub fn set_database(&self, name: &str) {
        name.clone_into(&mut lock(&self.database));
    }

    /// Sends a request and returns the response, whatever its status.
    ///
    /// If the request needs a login that fails, this is the response to the login. If the server rejects the token of
    /// an earlier login, the request is repeated once after a new one. There are no other retries, because a request
    /// that was sent may have been executed. Instead, a pooled socket is checked right before use, and replaced if the
    /// server has closed it.
    ///
    /// # Errors
    /// [`ConnectionError`].
    pub fn send(
        &self,
        request: ServerRequest,
        settings: SharedConnectionSettings,
        control: &RunControl,
    ) -> Result<ServerResponse> {
        control.check().map_err(HttpError::Stopped)?;
        let start = control.environment().now();
        let remaining = || settings.timeout.saturating_sub(control.environment().since(start));
        let path = self.full_path(&request.path);
        let given = self.auth().header().map_err(ConnectionError::Credentials)?;

        // A header set by the caller replaces the connection's credentials.
        if request.headers.iter().any(|(name, _)| name == "authorization") {
            let no_auth = None;
            return self.exchange(request, &path, no_auth, remaining(), settings, control);
        }

        // The server may have forgotten an earlier session, as it does when it restarts with a new secret.
        let mut rejection = None;
        if let Some(session @ Auth::Bearer(_)) = self.credentials.current() {
            let response = self.exchange(request.clone(), &path, Some(session), remaining(), settings, control)?;
            if response.status != 401 {
                return Ok(response);
            }
            self.credentials.forget();
            rejection = Some(response);
        }

        if let Some(user @ Auth::Basic { username, password }) = &given
            && self.credentials.current().is_none()
        {
            let body = json!({ "username": username, "password": password });
            let login = ServerRequest::new("POST", LOGIN_PATH).body(RequestBody::Text(body.to_string()));
            let no_auth = None;
            let response = self.exchange(login, LOGIN_PATH, no_auth, remaining(), settings, control)?;
            let is_logged_in = self.credentials.store_login(&response, user, self.endpoint())?;
            if !is_logged_in {
                // If the password is no longer valid either, the response to the request itself says more.
                return Ok(match rejection {
                    Some(rejection) if response.status == 401 => rejection,
                    _ => response,
                });
            }
        }

        let auth = Some(self.auth_to_send(given));
        let response = self.exchange(request, &path, auth, remaining(), settings, control)?;
        // The next request logs in again, instead of being sent twice.
        if response.status == 401 {
            self.credentials.forget();
        }
        Ok(response)
    }

    /// Chooses the credentials of a request. The token from a login replaces a password, unless it has expired already.
    fn auth_to_send(&self, given: Option<Auth>) -> Auth {
        match given {
            None => Auth::default_user(),
            Some(user @ Auth::Basic { .. }) => self.credentials.current().unwrap_or(user),
            Some(token @ Auth::Bearer(_)) => token,
        }
    }

    /// Requests version and role of the server in this database.
    ///
    /// # Errors
    /// Fails if the request does. A response with an error status is [`ConnectionError::Rejected`].
    pub fn details(
        &self,
        database: &str,
        timeout: Duration,
        settings: SharedConnectionSettings,
        control: &RunControl,
    ) -> Result<ServerDetails> {
        let settings = SharedConnectionSettings {
            timeout: timeout.min(settings.timeout),
            ..settings
        };
        let path = with_database(database, VERSION_PATH);
        let response = self.send(ServerRequest::new("GET", path), settings, control)?;
        if let Some(text) = response.diversion() {
            let status = response.status;
            return Err(ConnectionError::Rejected { status, text });
        }
        if response.status != 200 {
            return Err(ConnectionError::Rejected {
                status: response.status,
                text: response.error_message().to_owned(),
            });
        }
        Ok(ServerDetails::from(&response))
    }

    /// Adds the connection's database to a path that names no database.
    fn full_path(&self, path: &str) -> String {
        let slash = if path.starts_with('/') { "" } else { "/" };
        let path = format!("{slash}{path}");
        if path.starts_with(DATABASE_PREFIX) {
            path
        } else {
            with_database(&self.database(), &path)
        }
    }

    /// Encodes a request, sends it with exactly these credentials, and parses the response. It goes to `path`, which
    /// unlike the request's own path has to be complete.
    fn exchange(
        &self,
        mut request: ServerRequest,
        path: &str,
        auth: Option<Auth>,
        timeout: Duration,
        settings: SharedConnectionSettings,
        control: &RunControl,
    ) -> Result<ServerResponse> {
        let method = request.method;
        let agents = std::mem::take(&mut request.agents);
        let (headers, body) = request.encode(settings);
        let mut request = Request::to(&self.options.endpoint, method, path)
            .body(body)
            .auth(auth)
            .timeout(timeout)
            .connect_timeout(settings.connect_timeout);
        request.headers = headers;

        // A server whose id is known has to show that instead.
        let endpoint = &self.options.endpoint;
        if !agents.is_empty() && self.options.access.known.recipient_at(endpoint).is_none() {
            let database_prefix = path.split('/').take(3).collect::<Vec<_>>().join("/");
            request.recipient = Some(Recipient {
                endpoint: endpoint.clone(),
                identity: Identity::WithAgents {
                    agents,
                    database_prefix,
                },
            });
        }

        let response = self.http.send(request, control)?;

        // Parsing a large body may outlast the deadline, so it runs on a thread that can be abandoned.
        if response.body.len() < LARGE_BODY_BYTES {
            return ServerResponse::new(response);
        }
        control
            .run_detached(|| ServerResponse::new(response))
            .map_err(HttpError::Stopped)?
    }
}

/// Prefixes a path with `/_db/` and the name of a database.
pub fn with_database(database: &str, path: &str) -> String {
    format!("{DATABASE_PREFIX}{}{path}", utf8_percent_encode(database, PATH_SEGMENT))
}

/// Error of a request, or of the check of a new connection.
///
/// A response with an error status is not an error, except during that check.
#[derive(Debug, thiserror::Error)]
#[allow(missing_docs, reason = "the messages name the fields")]
pub enum ConnectionError {
    /// No response.
    #[error(transparent)]
    Http(#[from] HttpError),
    /// A token cannot be signed.
    #[error("cannot create the credentials")]
    Credentials(#[source] ClientError),
    /// The server has refused the request for its version, with which a new connection is checked.
    #[error("{text}")]
    Rejected { status: u16, text: String },
    /// The body of a response is not what its media type says.
    #[error("the response of '{url}' (status {status}) cannot be parsed as {media_type}: {reason}")]
    InvalidBody {
        url: String,
        status: u16,
        media_type: String,
        reason: String,
    },
}

impl ConnectionError {
    /// Stable dotted name.
    pub fn kind(&self) -> &'static str {
        match self {
            Self::Http(_) => kinds::ARANGO_UNREACHABLE,
            Self::Credentials(_) => kinds::ARANGO_CREDENTIALS,
            Self::InvalidBody { .. } => kinds::ARANGO_BAD_RESPONSE,
            Self::Rejected { .. } => kinds::ARANGO_REFUSED,
        }
    }
}

/// Options of a [`Connection`](super::Connection).
#[derive(Debug, Clone, serde::Serialize, serde::Deserialize)]
pub struct ConnectionOptions {
    /// Endpoint as given, without user and password.
    pub configured_address: String,
    /// The parsed endpoint.
    pub endpoint: Endpoint,
    /// Database of paths without `/_db/`.
    pub database: String,
    /// False if the server is known to be a coordinator or a single server.
    pub may_be_agent: bool,
    /// The credentials, trust settings and route.
    pub access: ServerAccess,
    /// Servers that may be contacted, even after redirects; `None` means all.
    #[serde(skip)]
    pub hosts: Option<Arc<AllowedHosts>>,
}

impl ConnectionOptions {
    /// Creates the options for the database `_system`, without credentials.
    pub fn new(endpoint: Endpoint) -> Self {
        Self {
            configured_address: endpoint.to_string(),
            endpoint,
            database: SYSTEM_DATABASE.to_owned(),
            may_be_agent: true,
            access: ServerAccess::default(),
            hosts: None,
        }
    }

    /// Parses an endpoint.
    ///
    /// # Errors
    /// [`EndpointError`].
    pub fn parse(configured_address: &str) -> Result<Self, EndpointError> {
        let configured_address = configured_address.trim();
        let options = Self::new(Endpoint::parse(configured_address)?);
        // The part before an @ may be a password, and the address is shown.
        if configured_address.contains('@') {
            return Ok(options);
        }
        Ok(Self {
            configured_address: configured_address.to_owned(),
            ..options
        })
    }
}
