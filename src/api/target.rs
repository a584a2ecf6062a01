//! The servers that the scripts of a host use.

use std::path::{Path, PathBuf};
use std::time::Duration;

use agencysh_client::http::{Endpoint, Routing};
use agencysh_client::{ClientAuth, ClientOptions, JwtSecret};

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
///     let server = cluster::current().find("dbserver1");
///     server.kill();
///     time::sleep(60);
///     agency::current().get(`Supervision/Health/${server.id}/Status`)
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
        Self(host::Target::Running {
            agency: Box::new(servers.options),
            frontend: servers.frontend,
            topology: servers.topology,
        })
    }
}

/// The endpoints of running agents or coordinators, with their credentials. The last credentials that are set apply.
#[derive(Debug, Clone)]
#[must_use]
pub struct RunningServers {
    pub(crate) options: ClientOptions,
    /// ArangoDB's client tools need the secret as a file.
    pub(crate) jwt_secret_file: Option<PathBuf>,
    frontend: host::Frontend,
    topology: Option<PathBuf>,
}

impl RunningServers {
    /// Takes endpoints such as `tcp://127.0.0.1:8531`. The servers are not contacted yet.
    ///
    /// # Errors
    /// An endpoint is invalid.
    pub fn new(endpoints: impl IntoIterator<Item = impl AsRef<str>>) -> Result<Self, HostError> {
        let endpoints = endpoints.into_iter().map(|text| Endpoint::parse(text.as_ref()));
        let endpoints = endpoints
            .collect::<Result<_, _>>()
            .map_err(|source| SettingsError::Endpoint {
                setting: "endpoints",
                source,
            })?;
        Ok(Self {
            options: ClientOptions {
                endpoints,
                ..ClientOptions::default()
            },
            jwt_secret_file: None,
            frontend: host::Frontend::FirstEndpoint,
            topology: None,
        })
    }

    /// Takes the agents, the secret and the CA from a topology file, as `agencysh cluster up` writes it.
    ///
    /// # Errors
    /// The file, or one that it names, is missing or invalid.
    pub fn from_topology(file: impl Into<PathBuf>) -> Result<Self, HostError> {
        Self::from_settings(HostSettings {
            topology: Some(file.into()),
            ..HostSettings::default()
        })
    }

    pub(crate) fn from_settings(settings: HostSettings) -> Result<Self, HostError> {
        let host::Target::Running {
            agency,
            frontend,
            topology,
        } = settings.target()?
        else {
            let message = "no servers are named: give `agents`, `coordinators`, `single`, `endpoints` or `topology`";
            return Err(HostError::new("usage.options", message));
        };
        Ok(Self {
            options: *agency,
            jwt_secret_file: settings.jwt_secret_file.map(|file| file.to_path_buf()),
            frontend,
            topology,
        })
    }

    fn auth(mut self, auth: ClientAuth) -> Self {
        self.options.access.auth = auth;
        self.jwt_secret_file = None;
        self
    }

    /// Signs requests with this JWT secret.
    ///
    /// # Errors
    /// The secret is empty or longer than 64 bytes.
    pub fn jwt_secret(self, secret: &str) -> Result<Self, HostError> {
        let secret = JwtSecret::new(secret.as_bytes()).map_err(SettingsError::from)?;
        Ok(self.auth(ClientAuth::secret(secret)))
    }

    /// Sends this signed JWT with each request.
    pub fn jwt_token(self, token: impl Into<String>) -> Self {
        self.auth(ClientAuth::token(token.into()))
    }

    /// Signs requests with the JWT secret in this file, or in the first file of this directory.
    ///
    /// # Errors
    /// The file cannot be read, or the secret is empty or longer than 64 bytes.
    #[expect(clippy::disallowed_methods, reason = "the program names the file")]
    pub fn jwt_secret_file(self, file: impl AsRef<Path>) -> Result<Self, HostError> {
        let secret = JwtSecret::from_path(file.as_ref()).map_err(SettingsError::from)?;
        Ok(Self {
            jwt_secret_file: Some(file.as_ref().to_owned()),
            ..self.auth(ClientAuth::secret(secret))
        })
    }

    /// Logs in as a user. Only coordinators and single servers have users.
    pub fn user(self, name: impl Into<String>, password: impl Into<String>) -> Self {
        self.auth(ClientAuth::basic(name.into(), password.into()))
    }

    /// Sets whether the client learns the other agents from the given ones, as it does by default. Without discovery,
    /// a redirect to any other address is an error.
    pub fn discovery(mut self, is_enabled: bool) -> Self {
        self.options.discovery = is_enabled.into();
        self
    }

    /// Trusts the certificates in this PEM file.
    pub fn ca_file(mut self, file: impl Into<PathBuf>) -> Self {
        self.options.access.tls.ca_file = Some(file.into().into());
        self
    }

    /// Shows this certificate to servers that ask for one. Both files are PEM, and may be the same.
    pub fn client_cert(mut self, certificate: impl Into<PathBuf>, key: impl Into<PathBuf>) -> Self {
        self.options.access.tls.client_cert = Some(certificate.into().into());
        self.options.access.tls.client_key = Some(key.into().into());
        self
    }

    /// Sets whether any certificate of a server is accepted. By default, certificates are verified.
    pub fn insecure(mut self, is_insecure: bool) -> Self {
        self.options.access.tls.insecure = is_insecure;
        self
    }

    /// Limits each operation on the agency, including its retries. The default is 30 seconds.
    pub fn timeout(mut self, timeout: Duration) -> Self {
        self.options.timeout = timeout;
        self
    }

    /// Limits the time until an agent accepts a connection. The default is 5 seconds.
    pub fn connect_timeout(mut self, timeout: Duration) -> Self {
        self.options.connect_timeout = timeout;
        self
    }

    /// Reaches the cluster and all other running servers through a proxy, which also resolves their names. `url` is
    /// `http://HOST:PORT` or `socks5://HOST:PORT`, optionally with `USER:PASSWORD@` before the host.
    ///
    /// # Errors
    /// The URL has another form.
    pub fn proxy(mut self, url: &str) -> Result<Self, HostError> {
        let proxy = url.parse().map_err(SettingsError::Proxy)?;
        self.options.access.routing = Routing::new(Some(proxy), self.options.access.routing.connect_to().to_vec());
        Ok(self)
    }

    /// Adds a mapping `HOST:PORT:TO_HOST:TO_PORT`, like curl's `--connect-to`. Connections to the first address go to
    /// the second, and TLS still checks the first name.
    ///
    /// # Errors
    /// The mapping has another form.
    pub fn connect_to(mut self, mapping: &str) -> Result<Self, HostError> {
        let mut mappings = self.options.access.routing.connect_to().to_vec();
        mappings.push(mapping.parse().map_err(SettingsError::ConnectTo)?);
        self.options.access.routing = Routing::new(self.options.access.routing.proxy().cloned(), mappings);
        Ok(self)
    }
}
