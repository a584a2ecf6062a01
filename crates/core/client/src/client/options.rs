//! Options of an agency client.

use std::sync::Arc;
use std::time::Duration;

use serde::{Deserialize, Deserializer, Serialize, Serializer};

use super::{AgencyClient, Result};
use crate::auth::{TOKEN_LIFETIME, TokenError, token_problem};
use crate::http::{AllowedHosts, Auth, Endpoint};
use crate::{JwtSecret, ServerAccess, TokenSource};
use agencysh_control::RunControl;
use agencysh_logging::secrets;

/// The `server_id` claim of a client that is no server.
const NO_SERVER_ID: &str = "none";

/// Credentials for the agents.
#[derive(Clone, Default, derive_more::Debug)]
#[allow(missing_docs, reason = "the variants describe their fields")]
pub enum ClientAuth {
    /// No credentials.
    #[default]
    None,
    /// JWTs signed with the agents' secret, renewed before they expire.
    #[debug("Signed(…)")]
    Signed(Arc<TokenSource>),
    /// A signed JWT.
    #[debug("Token(…)")]
    Token(String),
    /// User and password; for coordinators only.
    #[debug("Basic(…)")]
    Basic { username: String, password: String },
}

impl ClientAuth {
    /// JWTs signed with `secret`.
    pub fn secret(secret: JwtSecret) -> Self {
        Self::signed(secret, NO_SERVER_ID, Some(TOKEN_LIFETIME))
    }

    /// As [`Self::secret`], but the tokens have no end, like those of arangosh.
    pub(crate) fn secret_without_expiry(secret: JwtSecret) -> Self {
        Self::signed(secret, NO_SERVER_ID, None)
    }

    fn signed(secret: JwtSecret, server_id: &str, lifetime: Option<Duration>) -> Self {
        let auth = Self::Signed(Arc::new(TokenSource::new(secret, server_id).with_lifetime(lifetime)));
        auth.register_secret();
        auth
    }

    /// A user and a password. The password is masked in all later messages and dumps.
    pub fn basic(username: String, password: String) -> Self {
        secrets::register(&password);
        Self::Basic { username, password }
    }

    /// A signed JWT. It is masked in all later messages and dumps.
    pub fn token(token: String) -> Self {
        secrets::register(&token);
        Self::Token(token)
    }

    /// Makes the current host mask the secret, the token or the password. They may be older than that host.
    pub fn register_secret(&self) {
        match self {
            Self::None => {}
            Self::Signed(source) => secrets::register(str::from_utf8(source.secret().identity()).unwrap_or_default()),
            Self::Token(secret) | Self::Basic { password: secret, .. } => secrets::register(secret),
        }
    }

    /// Sets the `server_id` claim of signed tokens.
    pub fn with_server_id(self, server_id: &str) -> Self {
        match self {
            Self::Signed(source) => Self::signed(source.secret().clone(), server_id, source.lifetime()),
            other => other,
        }
    }

    /// Returns whether these are signed tokens with an end, which a server rejects if its clock is too far ahead.
    pub fn depends_on_clock(&self) -> bool {
        matches!(self, Self::Signed(source) if source.lifetime().is_some())
    }

    /// Likely reason why a server responded with status 401.
    pub fn rejection_reason(&self) -> &'static str {
        match self {
            Self::None => "no token or secret was given",
            Self::Signed(_) if self.depends_on_clock() => {
                "the JWT secret is wrong, or this machine's clock is an hour or more behind"
            }
            Self::Signed(_) => "the JWT secret is wrong",
            Self::Token(token) => match token_problem(token) {
                Some(TokenError::Expired) => "the token has expired",
                Some(_) => "the token is malformed",
                None => "the token is signed with another secret, or is not a superuser's",
            },
            Self::Basic { .. } => {
                "wrong user name or password, or no access to the database _system; agents have no users"
            }
        }
    }

    /// The `Authorization` header for one request.
    pub fn header(&self) -> Result<Option<Auth>> {
        self.register_secret();
        Ok(match self {
            Self::None => None,
            Self::Signed(source) => Some(Auth::Bearer(source.token()?)),
            Self::Token(token) => Some(Auth::Bearer(token.clone())),
            Self::Basic { username, password } => Some(Auth::Basic {
                username: username.clone(),
                password: password.clone(),
            }),
        })
    }
}

/// The form in which a child process gets the credentials.
#[derive(Serialize, Deserialize)]
enum SerializedAuth {
    Secret {
        bytes: Vec<u8>,
        server_id: String,
        lifetime: Option<Duration>,
    },
    Header(Option<Auth>),
}

impl Serialize for ClientAuth {
    fn serialize<S: Serializer>(&self, serializer: S) -> Result<S::Ok, S::Error> {
        let auth = match self {
            Self::Signed(source) => SerializedAuth::Secret {
                bytes: source.secret().source.to_vec(),
                server_id: source.server_id().to_owned(),
                lifetime: source.lifetime(),
            },
            _ => SerializedAuth::Header(self.header().map_err(serde::ser::Error::custom)?),
        };
        auth.serialize(serializer)
    }
}

impl<'de> Deserialize<'de> for ClientAuth {
    fn deserialize<D: Deserializer<'de>>(deserializer: D) -> Result<Self, D::Error> {
        Ok(match SerializedAuth::deserialize(deserializer)? {
            SerializedAuth::Secret {
                bytes,
                server_id,
                lifetime,
            } => {
                let secret = JwtSecret::new(&bytes).map_err(serde::de::Error::custom)?;
                Self::signed(secret, &server_id, lifetime)
            }
            SerializedAuth::Header(None) => Self::None,
            SerializedAuth::Header(Some(Auth::Bearer(token))) => Self::token(token),
            SerializedAuth::Header(Some(Auth::Basic { username, password })) => Self::basic(username, password),
        })
    }
}

/// How a client finds agents besides those that it was given.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize)]
pub enum Discovery {
    /// It does not: a redirect to another address is an error.
    Off,
    /// It follows any redirect and checks no id, as arangod's own client does. This is for the servers of the emulator,
    /// and for clients of agents in the same process.
    Redirects,
    /// It also uses the addresses in redirects and in the agency's pool.
    Full,
}

impl From<bool> for Discovery {
    fn from(is_enabled: bool) -> Self {
        if is_enabled { Self::Full } else { Self::Off }
    }
}

/// Settings of an [`AgencyClient`].
#[derive(Debug, Clone, Serialize, Deserialize)]
pub struct ClientOptions {
    /// Endpoints of the agents; the first is tried first.
    pub endpoints: Vec<Endpoint>,
    /// The credentials, trust settings and route.
    pub access: ServerAccess,
    /// Timeout of one operation, retries included.
    pub timeout: Duration,
    /// Retry time while no endpoint accepts a connection.
    pub connect_timeout: Duration,
    /// How the client finds agents outside `endpoints`.
    pub discovery: Discovery,
    /// True if writes get a precondition on the agency's term, so that they can be sent again after a failover.
    /// Otherwise they are sent unchanged, one that is lost has an unknown outcome, and a refused batch is
    /// taken to have had no effect. Only tests switch this off.
    pub fence_writes: bool,
    /// Servers that may be contacted, even after redirects; `None` means all.
    #[serde(skip)]
    pub hosts: Option<Arc<AllowedHosts>>,
}

impl Default for ClientOptions {
    fn default() -> Self {
        Self {
            endpoints: Vec::new(),
            access: ServerAccess::default(),
            timeout: Duration::from_secs(30),
            connect_timeout: Duration::from_secs(5),
            discovery: Discovery::Full,
            fence_writes: true,
            hosts: None,
        }
    }
}

impl ClientOptions {
    /// Endpoints without TLS that receive credentials; `None` means all. If any endpoint uses TLS, credentials go only
    /// to the configured plaintext endpoints, not to ones learnt from redirects or the agency's pool.
    pub(super) fn plaintext_auth(&self) -> Option<Vec<Endpoint>> {
        let (secure, plain): (Vec<_>, Vec<_>) = self.endpoints.iter().cloned().partition(Endpoint::is_tls);
        if secure.is_empty() { None } else { Some(plain) }
    }

    /// Adds an endpoint.
    pub fn endpoint(mut self, endpoint: Endpoint) -> Self {
        self.endpoints.push(endpoint);
        self
    }

    /// Sets the credentials.
    pub fn auth(mut self, auth: ClientAuth) -> Self {
        self.access.auth = auth;
        self
    }

    /// Creates the client.
    ///
    /// # Errors
    /// As [`AgencyClient::new`].
    pub fn build(self, control: RunControl) -> Result<AgencyClient> {
        AgencyClient::new(self, control)
    }
}

#[cfg(test)]
mod tests {
    use std::time::Duration;

    use super::*;

    #[test]
    fn rejected_tokens_have_a_reason() {
        let secret = JwtSecret::new(b"s").unwrap();
        let token = |lifetime| crate::auth::sign(&secret, "x", lifetime).unwrap();
        for (token, reason) in [
            (token(Duration::ZERO), "expired"),
            (token(Duration::from_secs(60)), "another secret"),
            ("a.b".to_owned(), "malformed"),
        ] {
            let actual = ClientAuth::Token(token).rejection_reason();
            assert!(actual.contains(reason), "{actual}");
        }
    }
}
