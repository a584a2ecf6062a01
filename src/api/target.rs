//! The servers that the scripts of a host use.

use std::path::{Path, PathBuf};

use agencysh_client::http::{Endpoint, Routing};
use agencysh_client::{ClientAuth, ClientOptions, JwtSecret};

use crate::host::{self, SettingsError};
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
            agency: Box::new(servers.0),
            frontend: host::Frontend::FirstEndpoint,
            topology: None,
        })
    }
}

/// The endpoints of running agents or coordinators, with their credentials. The last credentials that are set apply.
///
/// [`HostBuilder::from_json`](crate::HostBuilder::from_json) has the rarer settings, such as client certificates and
/// topology files.
#[derive(Debug, Clone)]
#[must_use]
pub struct RunningServers(ClientOptions);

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
        Ok(Self(ClientOptions {
            endpoints,
            ..ClientOptions::default()
        }))
    }

    /// Signs requests with the JWT secret in this file, or in the first file of this directory.
    ///
    /// # Errors
    /// The file cannot be read, or the secret is empty or longer than 64 bytes.
    #[expect(clippy::disallowed_methods, reason = "the program names the file")]
    pub fn jwt_secret_file(self, file: impl AsRef<Path>) -> Result<Self, HostError> {
        let secret = JwtSecret::from_path(file.as_ref()).map_err(SettingsError::from)?;
        Ok(Self(self.0.auth(ClientAuth::secret(secret))))
    }

    /// Logs in as a user. Only coordinators and single servers have users.
    pub fn user(self, name: impl Into<String>, password: impl Into<String>) -> Self {
        Self(self.0.auth(ClientAuth::basic(name.into(), password.into())))
    }

    /// Sets whether the client learns the other agents from the given ones, as it does by default. Without discovery,
    /// a redirect to any other address is an error.
    pub fn discovery(mut self, is_enabled: bool) -> Self {
        self.0.discovery = is_enabled.into();
        self
    }

    /// Trusts the certificates in this PEM file.
    pub fn ca_file(mut self, file: impl Into<PathBuf>) -> Self {
        self.0.access.tls.ca_file = Some(file.into());
        self
    }

    /// Reaches the cluster and all other running servers through a proxy, which also resolves their names. `url` is
    /// `http://HOST:PORT` or `socks5://HOST:PORT`, optionally with `USER:PASSWORD@` before the host.
    ///
    /// # Errors
    /// The URL has another form.
    pub fn proxy(mut self, url: &str) -> Result<Self, HostError> {
        let proxy = url.parse().map_err(SettingsError::Proxy)?;
        self.0.access.routing = Routing::new(Some(proxy), self.0.access.routing.connect_to().to_vec());
        Ok(self)
    }

    /// Adds a mapping `HOST:PORT:TO_HOST:TO_PORT`, like curl's `--connect-to`. Connections to the first address go to
    /// the second, and TLS still checks the first name.
    ///
    /// # Errors
    /// The mapping has another form.
    pub fn connect_to(mut self, mapping: &str) -> Result<Self, HostError> {
        let mut mappings = self.0.access.routing.connect_to().to_vec();
        mappings.push(mapping.parse().map_err(SettingsError::ConnectTo)?);
        self.0.access.routing = Routing::new(self.0.access.routing.proxy().cloned(), mappings);
        Ok(self)
    }
}
