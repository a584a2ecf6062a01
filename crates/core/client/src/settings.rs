//! The settings with which a user says how to reach running servers, and the rules for them.
//!
//! The command line, `agency::connect`, `cluster::adopt`, the JSON settings of Python and C, and `RunningServers` all
//! fill in [`ConnectionSettings`]. Only [`ConnectionSettings::client_options`] and its parts give them a meaning.

use std::path::PathBuf;
use std::time::Duration;

use serde::de::Error as _;
use serde::{Deserialize, Deserializer};
use serde_json::{Map, Value};

use crate::http::{ConnectToError, HttpError, ProxyUrlError, Routing, TlsOptions};
use crate::kinds;
use crate::{ClientAuth, ClientOptions, CredentialFile, JwtSecret, JwtSecretError, ServerAccess};

type Result<T, E = ConnectionSettingsError> = std::result::Result<T, E>;

/// Credentials, trust settings, route and timeouts, as they were given. No file has been read yet.
#[derive(Clone, Default, Deserialize, derive_more::Debug)]
#[debug("ConnectionSettings(…)")]
#[serde(default, deny_unknown_fields)]
pub struct ConnectionSettings {
    /// The secret that signs tokens. It excludes `jwt_secret_file`, `jwt_token` and `username`, as each of those does.
    #[serde(deserialize_with = "secret")]
    pub jwt_secret: Option<String>,
    /// A file with that secret, or a directory whose first file is used.
    #[serde(deserialize_with = "file")]
    pub jwt_secret_file: Option<CredentialFile>,
    /// A signed token. An empty one stands for no credentials, even if there is a default.
    #[serde(deserialize_with = "secret")]
    pub jwt_token: Option<String>,
    /// A user of a coordinator or a single server.
    pub username: Option<String>,
    /// The password of `username`; empty by default.
    #[serde(deserialize_with = "secret")]
    pub password: Option<String>,
    /// A PEM file with the certificates to trust.
    #[serde(deserialize_with = "file")]
    pub ca_file: Option<CredentialFile>,
    /// A PEM file with the certificate for servers that ask for one.
    #[serde(deserialize_with = "file")]
    pub client_cert: Option<CredentialFile>,
    /// The private key of `client_cert`, unless that file contains it.
    #[serde(deserialize_with = "file")]
    pub client_key: Option<CredentialFile>,
    /// Whether any certificate is accepted.
    pub insecure: Option<bool>,
    /// The URL of a proxy.
    pub proxy: Option<String>,
    /// Mappings of addresses, as for curl's `--connect-to`. In JSON, a single one needs no array.
    #[serde(deserialize_with = "strings")]
    pub connect_to: Vec<String>,
    /// The limit of one operation on the agency, including its retries. In JSON, durations are seconds.
    #[serde(deserialize_with = "seconds")]
    pub timeout: Option<Duration>,
    /// The time until an agent has to accept a connection.
    #[serde(deserialize_with = "seconds")]
    pub connect_timeout: Option<Duration>,
    /// Whether the client learns further servers from the given ones.
    pub discovery: Option<bool>,
    /// Whether the tokens that the secret signs have no end. This is no setting of users, but arangosh's behaviour.
    #[serde(skip)]
    pub omits_expiry: bool,
}

/// Why [`ConnectionSettings`] cannot be used.
#[derive(Debug, thiserror::Error)]
#[allow(missing_docs, reason = "the messages name the fields")]
pub enum ConnectionSettingsError {
    /// A setting has the wrong type, or is out of range.
    #[error("invalid setting '{setting}'")]
    Malformed { setting: String, source: serde_json::Error },
    /// Two settings exclude each other.
    #[error("{0} cannot be used with {1}")]
    Conflict(&'static str, &'static str),
    /// A setting has no effect without another one.
    #[error("{0} needs {1}")]
    Needs(&'static str, &'static str),
    /// A timeout is zero or negative.
    #[error("{0}: expected a number of seconds above 0")]
    NotPositive(&'static str),
    /// The JWT secret is invalid, or cannot be read.
    #[error("cannot use the JWT secret")]
    JwtSecret(#[from] JwtSecretError),
    /// The certificates to trust cannot be read.
    #[error("cannot use ca_file")]
    Authorities(#[source] HttpError),
    /// The client certificate or its key cannot be read.
    #[error("invalid client certificate")]
    ClientCert(#[source] HttpError),
    /// The URL of the proxy is invalid.
    #[error("invalid proxy")]
    Proxy(#[from] ProxyUrlError),
    /// A mapping of addresses is invalid.
    #[error("invalid connect_to")]
    ConnectTo(#[from] ConnectToError),
}

impl ConnectionSettingsError {
    /// Stable dotted name.
    pub fn kind(&self) -> &'static str {
        match self {
            Self::JwtSecret(error) => error.kind(),
            Self::Authorities(error) | Self::ClientCert(error) => error.kind(),
            Self::Malformed { .. } => kinds::ARGUMENT_TYPE,
            _ => kinds::ARGUMENT_INVALID,
        }
    }
}

impl ConnectionSettings {
    /// The names of all settings.
    pub const NAMES: [&str; 14] = [
        "jwt_secret",
        "jwt_secret_file",
        "jwt_token",
        "username",
        "password",
        "ca_file",
        "client_cert",
        "client_key",
        "insecure",
        "proxy",
        "connect_to",
        "timeout",
        "connect_timeout",
        "discovery",
    ];

    /// Removes these settings from an object, which keeps its other members. Null stands for a missing setting.
    ///
    /// # Errors
    /// [`ConnectionSettingsError::Malformed`], [`ConnectionSettingsError::NotPositive`].
    pub fn take_from(members: &mut Map<String, Value>) -> Result<Self> {
        let mut own = Map::new();
        for name in Self::NAMES {
            if let Some(value) = members.shift_remove(name)
                && !value.is_null()
            {
                own.insert(name.to_owned(), value);
            }
        }

        let malformed = |error: serde_path_to_error::Error<_>| ConnectionSettingsError::Malformed {
            setting: error.path().to_string(),
            source: error.into_inner(),
        };
        let settings: Self = serde_path_to_error::deserialize(own).map_err(malformed)?;
        settings.check_timeouts()?;
        Ok(settings)
    }

    fn check_timeouts(&self) -> Result<()> {
        for (setting, timeout) in [("timeout", self.timeout), ("connect_timeout", self.connect_timeout)] {
            if timeout == Some(Duration::ZERO) {
                return Err(ConnectionSettingsError::NotPositive(setting));
            }
        }
        Ok(())
    }

    /// Applies the settings to `defaults`, which also have the endpoints. This reads the files, and sends no request.
    ///
    /// # Errors
    /// Settings contradict each other, a value is invalid, or a file cannot be used.
    pub fn client_options(&self, defaults: ClientOptions) -> Result<ClientOptions> {
        self.check_timeouts()?;
        let tls = self.tls(defaults.access.tls);
        // The configuration is built only to report unusable certificates now, instead of at the first request.
        tls.client_config().map_err(|error| match error {
            HttpError::ClientCert(_) => ConnectionSettingsError::ClientCert(error),
            _ => ConnectionSettingsError::Authorities(error),
        })?;

        let access = ServerAccess {
            auth: self.auth()?.unwrap_or(defaults.access.auth),
            tls,
            routing: self.route()?.unwrap_or(defaults.access.routing),
            known: defaults.access.known,
        };
        Ok(ClientOptions {
            access,
            timeout: self.timeout.unwrap_or(defaults.timeout),
            connect_timeout: self.connect_timeout.unwrap_or(defaults.connect_timeout),
            discovery: self.discovery.map_or(defaults.discovery, Into::into),
            ..defaults
        })
    }

    /// The names of the given settings that each select a kind of credentials.
    fn credential_names(&self) -> impl Iterator<Item = &'static str> {
        let kinds = [
            ("jwt_secret", self.jwt_secret.is_some()),
            ("jwt_secret_file", self.jwt_secret_file.is_some()),
            ("jwt_token", self.jwt_token.is_some()),
            ("username", self.username.is_some()),
        ];
        kinds
            .into_iter()
            .filter(|(_, is_given)| *is_given)
            .map(|(name, _)| name)
    }

    /// Checks that the credentials are complete and of one kind. This reads no file.
    ///
    /// # Errors
    /// [`ConnectionSettingsError::Conflict`], [`ConnectionSettingsError::Needs`].
    pub fn check_credentials(&self) -> Result<()> {
        let mut names = self.credential_names();
        if let (Some(first), Some(second)) = (names.next(), names.next()) {
            return Err(ConnectionSettingsError::Conflict(first, second));
        }
        if self.password.is_some() && self.username.is_none() {
            return Err(ConnectionSettingsError::Needs("password", "username"));
        }
        Ok(())
    }

    /// Returns the credentials, if any are given.
    ///
    /// # Errors
    /// As [`Self::check_credentials`]. Also fails if the secret is invalid or cannot be read.
    pub fn auth(&self) -> Result<Option<ClientAuth>> {
        self.check_credentials()?;

        let signing: fn(JwtSecret) -> ClientAuth = if self.omits_expiry {
            ClientAuth::secret_without_expiry
        } else {
            ClientAuth::secret
        };
        let auth = if let Some(secret) = &self.jwt_secret {
            signing(JwtSecret::new(secret.as_bytes())?)
        } else if let Some(file) = &self.jwt_secret_file {
            signing(JwtSecret::from_path(file.clone())?)
        } else if let Some(username) = &self.username {
            ClientAuth::basic(username.clone(), self.password.clone().unwrap_or_default())
        } else {
            match self.jwt_token.as_deref() {
                None => return Ok(None),
                Some("") => ClientAuth::None,
                Some(token) => ClientAuth::token(token.to_owned()),
            }
        };
        Ok(Some(auth))
    }

    /// Applies the trust settings and the client certificate to `defaults`.
    pub fn tls(&self, defaults: TlsOptions) -> TlsOptions {
        let given = TlsOptions {
            ca_file: self.ca_file.clone(),
            client_cert: self.client_cert.clone(),
            client_key: self.client_key.clone(),
            ..TlsOptions::default()
        };

        given.or(defaults).with_insecure(self.insecure)
    }

    /// Returns the route, if `proxy` or `connect_to` is given.
    ///
    /// # Errors
    /// One of them is invalid.
    pub fn route(&self) -> Result<Option<Routing>> {
        let proxy = self.proxy.as_deref().map(str::parse).transpose()?;
        let mappings: Result<_, _> = self.connect_to.iter().map(|mapping| mapping.parse()).collect();
        Ok(Some(Routing::new(proxy, mappings?)).filter(Routing::is_custom))
    }

    /// Adds the secret and the CA that a topology file names, unless others are given.
    #[must_use]
    pub fn or_files(mut self, jwt_secret_file: Option<PathBuf>, ca_file: Option<PathBuf>) -> Self {
        if self.credential_names().next().is_none() {
            self.jwt_secret_file = jwt_secret_file.map(Into::into);
        }
        self.ca_file = self.ca_file.or(ca_file.map(Into::into));
        self
    }

    /// Names a setting that has an effect only on running servers. The route and `timeout` concern every run.
    pub fn setting_for_running_servers(&self) -> Option<&'static str> {
        let others = [
            ("password", self.password.is_some()),
            ("ca_file", self.ca_file.is_some()),
            ("client_cert", self.client_cert.is_some()),
            ("client_key", self.client_key.is_some()),
            ("insecure", self.insecure == Some(true)),
            ("connect_timeout", self.connect_timeout.is_some()),
            ("discovery", self.discovery.is_some()),
        ];
        let other = others.into_iter().find(|(_, is_given)| *is_given);
        self.credential_names().next().or(other.map(|(name, _)| name))
    }
}

/// The error of serde would show a value of another type.
fn secret<'de, D: Deserializer<'de>>(deserializer: D) -> Result<Option<String>, D::Error> {
    match Value::deserialize(deserializer)? {
        Value::String(secret) => Ok(Some(secret)),
        _ => Err(D::Error::custom("expected a string")),
    }
}

/// A `CredentialFile` itself is serialized with its content.
fn file<'de, D: Deserializer<'de>>(deserializer: D) -> Result<Option<CredentialFile>, D::Error> {
    Ok(Some(PathBuf::deserialize(deserializer)?.into()))
}

fn strings<'de, D: Deserializer<'de>>(deserializer: D) -> Result<Vec<String>, D::Error> {
    match Value::deserialize(deserializer)? {
        Value::String(single) => Ok(vec![single]),
        other => Vec::deserialize(other).map_err(D::Error::custom),
    }
}

/// A negative number becomes zero, which is rejected in the same way.
fn seconds<'de, D: Deserializer<'de>>(deserializer: D) -> Result<Option<Duration>, D::Error> {
    let seconds = f64::deserialize(deserializer)?.max(0.0);
    let duration = Duration::try_from_secs_f64(seconds).map_err(|_| D::Error::custom("these are too many seconds"))?;
    Ok(Some(duration))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn given_timeouts_replace_the_defaults() {
        let timeouts_of = |mut settings: Value| {
            let settings = ConnectionSettings::take_from(settings.as_object_mut().unwrap()).unwrap();
            let options = settings.client_options(ClientOptions::default()).unwrap();
            [options.timeout, options.connect_timeout].map(|timeout| timeout.as_secs_f64())
        };
        assert_eq!(timeouts_of(serde_json::json!({"timeout": 0.5})), [0.5, 5.0]);
        assert_eq!(
            timeouts_of(serde_json::json!({"timeout": null, "connect_timeout": 2})),
            [30.0, 2.0]
        );
    }

    #[test]
    fn an_error_does_not_show_a_secret_of_the_wrong_type() {
        let mut settings = serde_json::json!({"password": 12345678});
        let error = ConnectionSettings::take_from(settings.as_object_mut().unwrap()).unwrap_err();
        assert_eq!(
            agencysh_os::with_causes(&error),
            "invalid setting 'password': expected a string"
        );
    }

    #[test]
    fn each_setting_is_among_the_names() {
        let error = serde_json::from_str::<ConnectionSettings>(r#"{"other": 1}"#).unwrap_err();
        let expected = format!("expected one of `{}` at", ConnectionSettings::NAMES.join("`, `"));
        assert!(error.to_string().contains(&expected), "{error}");
    }
}
