//! The servers that the scripts of a host use.

use std::path::{Path, PathBuf};
use std::time::Duration;

use agencysh_client::ConnectionSettings;
use agencysh_client::http::Endpoint;

use crate::host::{self, HostSettings, SettingsError};
use crate::{Cluster, HostError};

/// The servers behind `agency::current()`, `cluster::current()` and `arango` in scripts. The default has none.
///
/// Three types convert to it. The servers of `LaunchOptions` start on first use and stop with the host. A [`Cluster`]
/// may be shared by several hosts. [`RunningServers`] belong to someone else.
///
/// ```
/// use agencysh::{Host, LaunchOptions, Permissions};
///
/// let builder = Host::builder().permissions(Permissions::all());
/// let host = builder.target(LaunchOptions::simulated(3, 2, 1)).seed(7).build()?;
/// let status = host.eval(r#"
///     let server = cluster::find("dbserver1");
///     server.kill();
///     time::sleep(60);
///     agency::get(`Supervision/Health/${server.id}/Status`)
/// "#)?;
/// assert_eq!(status.to_json()?, "FAILED");
/// # Ok::<(), agencysh::HostError>(())
/// ```
#[derive(Debug, Clone, Default)]
pub struct Target(pub(crate) host::Target);

impl From<crate::LaunchOptions> for Target {
    fn from(options: crate::LaunchOptions) -> Self {
        Self(options.0.into())
    }
}

impl From<Cluster> for Target {
    fn from(cluster: Cluster) -> Self {
        Self(host::Target::Shared(cluster.0))
    }
}

impl From<RunningServers> for Target {
    fn from(servers: RunningServers) -> Self {
        Self(
            servers
                .0
                .target()
                .unwrap_or_else(|error| host::Target::Invalid(error.into())),
        )
    }
}

/// The endpoints of running agents or coordinators, with their credentials. The last credentials that are set apply.
///
/// Building a host or attaching a cluster fails if a file of certificates cannot be used, or a timeout is zero.
#[derive(Clone, derive_more::Debug)]
#[debug("RunningServers({:?}, {:?})", _0.endpoints, _0.topology)]
#[must_use]
pub struct RunningServers(pub(crate) HostSettings);

impl RunningServers {
    /// Takes endpoints such as `tcp://127.0.0.1:8531`. The servers are not contacted yet.
    ///
    /// # Errors
    /// An endpoint is invalid.
    pub fn new(endpoints: impl IntoIterator<Item = impl AsRef<str>>) -> Result<Self, HostError> {
        let urls = endpoints
            .into_iter()
            .map(|text| Ok(Endpoint::parse(text.as_ref())?.to_string()));
        let urls = urls
            .collect::<Result<_, _>>()
            .map_err(|source| SettingsError::Endpoint {
                setting: "endpoints",
                source,
            })?;
        Ok(Self(HostSettings {
            endpoints: Some(urls),
            ..HostSettings::default()
        }))
    }

    /// Takes the agents, the secret and the CA from a topology file, as `agencysh cluster up` writes it.
    ///
    /// # Errors
    /// The file, or one that it names, is missing or invalid.
    pub fn from_topology(file: impl Into<PathBuf>) -> Result<Self, HostError> {
        let settings = HostSettings {
            topology: Some(file.into()),
            ..HostSettings::default()
        };
        settings.target()?;
        Ok(Self(settings))
    }

    /// Replaces the credentials with those of `given`.
    fn credentials(mut self, given: ConnectionSettings) -> Self {
        let own = &mut self.0.connection;
        own.jwt_secret = given.jwt_secret;
        own.jwt_secret_file = given.jwt_secret_file;
        own.jwt_token = given.jwt_token;
        own.username = given.username;
        own.password = given.password;
        self
    }

    /// Fails if the credentials or the route are invalid.
    fn checked(self) -> Result<Self, HostError> {
        self.0.connection.auth().map_err(SettingsError::from)?;
        self.0.connection.route().map_err(SettingsError::from)?;
        Ok(self)
    }

    /// Signs requests with this JWT secret.
    ///
    /// # Errors
    /// The secret is empty or longer than 64 bytes.
    pub fn jwt_secret(self, secret: &str) -> Result<Self, HostError> {
        let given = ConnectionSettings {
            jwt_secret: Some(secret.to_owned()),
            ..ConnectionSettings::default()
        };
        self.credentials(given).checked()
    }

    /// Sends this signed JWT with each request. An empty one stands for no credentials.
    pub fn jwt_token(self, token: impl Into<String>) -> Self {
        self.credentials(ConnectionSettings {
            jwt_token: Some(token.into()),
            ..ConnectionSettings::default()
        })
    }

    /// Signs requests with the JWT secret in this file, or in the first file of this directory.
    ///
    /// # Errors
    /// The file cannot be read, or the secret is empty or longer than 64 bytes.
    pub fn jwt_secret_file(self, file: impl AsRef<Path>) -> Result<Self, HostError> {
        let given = ConnectionSettings {
            jwt_secret_file: Some(file.as_ref().into()),
            ..ConnectionSettings::default()
        };
        self.credentials(given).checked()
    }

    /// Logs in as a user. Only coordinators and single servers have users.
    pub fn user(self, name: impl Into<String>, password: impl Into<String>) -> Self {
        self.credentials(ConnectionSettings {
            username: Some(name.into()),
            password: Some(password.into()),
            ..ConnectionSettings::default()
        })
    }

    /// Sets whether the client learns the other agents from the given ones, as it does by default. Without discovery,
    /// a redirect to any other address is an error.
    pub fn discovery(mut self, is_enabled: bool) -> Self {
        self.0.connection.discovery = Some(is_enabled);
        self
    }

    /// Trusts the certificates in this PEM file.
    pub fn ca_file(mut self, file: impl Into<PathBuf>) -> Self {
        self.0.connection.ca_file = Some(file.into().into());
        self
    }

    /// Shows this certificate to servers that ask for one. Both files are PEM, and may be the same.
    pub fn client_cert(mut self, certificate: impl Into<PathBuf>, key: impl Into<PathBuf>) -> Self {
        self.0.connection.client_cert = Some(certificate.into().into());
        self.0.connection.client_key = Some(key.into().into());
        self
    }

    /// Sets whether any certificate of a server is accepted. By default, certificates are verified.
    pub fn insecure(mut self, is_insecure: bool) -> Self {
        self.0.connection.insecure = Some(is_insecure);
        self
    }

    /// Limits each operation on the agency, including its retries. The default is 30 seconds.
    pub fn timeout(mut self, timeout: Duration) -> Self {
        self.0.connection.timeout = Some(timeout);
        self
    }

    /// Limits the time until an agent accepts a connection. The default is 5 seconds.
    pub fn connect_timeout(mut self, timeout: Duration) -> Self {
        self.0.connection.connect_timeout = Some(timeout);
        self
    }

    /// Reaches the cluster and all other running servers through a proxy, which also resolves their names. `url` is
    /// `http://HOST:PORT` or `socks5://HOST:PORT`, optionally with `USER:PASSWORD@` before the host.
    ///
    /// # Errors
    /// The URL has another form.
    pub fn proxy(mut self, url: &str) -> Result<Self, HostError> {
        self.0.connection.proxy = Some(url.to_owned());
        self.checked()
    }

    /// Adds a mapping `HOST:PORT:TO_HOST:TO_PORT`, like curl's `--connect-to`. Connections to the first address go to
    /// the second, and TLS still checks the first name.
    ///
    /// # Errors
    /// The mapping has another form.
    pub fn connect_to(mut self, mapping: &str) -> Result<Self, HostError> {
        self.0.connection.connect_to.push(mapping.to_owned());
        self.checked()
    }
}
