//! The agency and the cluster that scripts use.

use std::path::PathBuf;
use std::sync::Arc;

use agencysh_client::connection::{ConnectionOptions, SYSTEM_DATABASE, SharedConnectionSettings};
use agencysh_client::http::{Endpoint, Routing};
use agencysh_client::{AgencyClient, ClientAuth, ClientOptions};
use agencysh_cluster::{BackendKind, Cluster, ClusterError, LaunchOptions};
use agencysh_control::{Environment, RunControl};
use agencysh_natives::{NativeContextBuilder, NativeError, cluster_error};
use agencysh_runtime::run_target::{Connections, FoundCluster, RunTarget, TargetAgency, TargetSettings};
use agencysh_store::ErrorCode;

use super::backends::{self, Emulator};
use super::target_settings::SharedTargetSettings;
use super::{HostError, clusters};
use crate::host::kinds;

/// The agency that `agency::current()` returns in scripts.
#[derive(Debug, Clone, Default)]
pub enum Target {
    /// No agency.
    #[default]
    None,
    /// No agency, although one seems to be meant. Its first use is an error with this message.
    Missing(String),
    /// Running servers whose settings cannot be used. The host fails to build with this error.
    Invalid(HostError),
    /// A cluster with any backend, started on first use and stopped with the host.
    Launched(Box<LaunchOptions>),
    /// Running agents.
    Running {
        /// Client options for the agents.
        agency: Box<ClientOptions>,
        /// The server that `arango` uses in scripts.
        frontend: Frontend,
        /// Topology file of their cluster, so that scripts can control it.
        topology: Option<PathBuf>,
        /// Their cluster. It is set by [`Target::opened`].
        cluster: Option<FoundCluster>,
    },
    /// A cluster that the program has launched or [attached](Cluster::attach). Several hosts can share it.
    Shared(Cluster),
}

impl From<LaunchOptions> for Target {
    fn from(options: LaunchOptions) -> Self {
        Self::Launched(Box::new(options))
    }
}

impl Target {
    /// Running agents with these endpoints.
    pub fn agency(endpoints: Vec<Endpoint>, auth: ClientAuth) -> Self {
        let agency = Box::new(ClientOptions {
            endpoints,
            access: auth.into(),
            ..ClientOptions::default()
        });
        Self::Running {
            agency,
            frontend: Frontend::FirstEndpoint,
            topology: None,
            cluster: None,
        }
    }

    /// Returns a target whose clones all have the same cluster, and the same knowledge about its servers. Hosts that
    /// are only built from the same settings share nothing, because they may find different clusters there.
    #[must_use]
    pub fn opened(mut self) -> Self {
        if let Self::Running {
            agency,
            frontend,
            cluster,
            ..
        } = &mut self
            && cluster.is_none()
        {
            *cluster = Some(FoundCluster::default());
            agency.access.known = agency.access.known.fork();
            if let Frontend::Coordinator(endpoint) = frontend {
                agency.access.record_given(std::slice::from_ref(endpoint));
            }
        }
        self
    }

    /// Rejects a target that cannot work, without starting or contacting a server.
    pub(super) fn check(&self) -> Result<(), HostError> {
        match self {
            Self::Invalid(error) => Err(error.clone()),
            Self::Launched(options) => options.check().map_err(HostError::from),
            Self::Shared(cluster) => Ok(cluster.check_owner()?),
            Self::Running { agency, .. } if agency.endpoints.is_empty() => {
                Err(HostError::new(kinds::AGENCY_NO_ENDPOINTS, "the target has no endpoint"))
            }
            _ => Ok(()),
        }
    }

    /// The environment of a host with this target; `seed` is used for a new simulation, unless the target has one.
    pub(super) fn environment(&self, emulator: Option<Emulator>, seed: Option<u64>) -> Result<Environment, HostError> {
        match self {
            Self::Launched(options) => {
                let seeded = LaunchOptions {
                    seed: options.seed.or(seed),
                    ..(**options).clone()
                };
                Ok(backends::environment(emulator, &seeded)?)
            }
            Self::Shared(cluster) => Ok(cluster.control().environment().clone()),
            _ => Ok(Environment::default()),
        }
    }

    /// Makes the current host mask the credentials of this target.
    pub(super) fn register_secrets(&self) {
        match self {
            Self::None | Self::Missing(_) | Self::Invalid(_) => {}
            Self::Launched(options) => {
                agencysh_logging::secrets::register(options.jwt_secret.as_deref().unwrap_or_default())
            }
            Self::Running { agency, .. } => agency.access.auth.register_secret(),
            Self::Shared(cluster) => {
                // An error is reported when a script uses the cluster.
                if let Ok(access) = cluster.backend().access() {
                    access.auth.register_secret();
                }
            }
        }
    }

    /// Returns the target for the run of `context`. It connects on first use.
    pub(super) fn for_run(
        self,
        context: &NativeContextBuilder,
        settings: &SharedTargetSettings,
    ) -> Result<RunTarget, HostError> {
        let no_servers = RunTarget {
            settings: self.client_settings(settings)?,
            clusters: settings.clusters_of_run(None, context),
            connections: Connections::none(settings.connection_settings()),
            ..RunTarget::default()
        };

        let cluster = match self {
            Self::None => return Ok(no_servers),
            Self::Invalid(error) => return Err(error),
            Self::Missing(message) => {
                let connections = Connections::missing(message.clone(), settings.connection_settings());
                let code = ErrorCode::SimpleClientCouldNotConnect;
                let fail = move |_: &_| Err(NativeError::arango(kinds::AGENCY_NO_TARGET, code, message.clone()));
                return Ok(RunTarget {
                    agency: TargetAgency::lazy(Arc::new(fail)),
                    connections,
                    ..no_servers
                });
            }
            Self::Running {
                agency,
                frontend,
                topology,
                cluster,
            } => {
                let found = cluster.unwrap_or_default();
                let attach = |file| clusters::of_topology(file, &agency, &found, settings, &context.control);
                let listed = topology.as_deref().and_then(attach);
                return Ok(RunTarget {
                    clusters: settings.clusters_of_run(listed, context).sharing(found),
                    connections: running_connections(settings, &agency, frontend),
                    agency: running_agency(settings, *agency),
                    ..no_servers
                });
            }
            #[expect(clippy::disallowed_methods, reason = "the options are those of the host")]
            Self::Launched(options) => {
                settings.create_cluster(*options, settings.on_start.clone(), &context.control)?
            }
            Self::Shared(cluster) => {
                let cluster = cluster.with_control(context.control.clone());
                cluster.backend().add_host_log(settings.log_queue.clone());
                cluster
            }
        };

        let first_connection = {
            let cluster = cluster.borrowed();
            move |_: &_| first_server(&cluster).map_err(cluster_error)
        };
        let agency = {
            let cluster = cluster.borrowed();
            move |_: &_| cluster.agency().map_err(cluster_error)
        };
        let database = settings.database.as_deref().unwrap_or(SYSTEM_DATABASE).to_owned();
        Ok(RunTarget {
            agency: TargetAgency::lazy(Arc::new(agency)),
            connections: Connections::lazy(Arc::new(first_connection), database, settings.connection_settings()),
            clusters: settings.clusters_of_run(Some(cluster), context),
            ..no_servers
        })
    }

    /// The client options of running servers. Other targets have the defaults, with the TLS options of the host.
    fn client_settings(&self, settings: &SharedTargetSettings) -> Result<TargetSettings, HostError> {
        let route = self.route(&settings.route)?;
        if let Some(proxy) = route.proxy() {
            proxy.register_secret();
        }

        if let Self::Running { agency, topology, .. } = self {
            return Ok(TargetSettings::new((**agency).clone(), topology.clone(), route));
        }
        let mut options = ClientOptions::default();
        options.access.tls = settings.tls.clone();
        Ok(TargetSettings::new(options, None, route))
    }

    /// The route of a run: that `of_host`, or else the one that was given together with the servers.
    fn route(&self, of_host: &Routing) -> Result<Routing, HostError> {
        let own = match self {
            Self::Running {
                frontend: Frontend::Inherited(_),
                ..
            } => return Ok(of_host.clone()),
            Self::Running { agency, .. } => agency.access.routing.clone(),
            Self::Shared(cluster) if cluster.backend().kind() == BackendKind::Attached => {
                cluster.backend().access()?.routing
            }
            _ => return Ok(of_host.clone()),
        };
        if of_host.is_custom() && *of_host != own {
            let message = "the target would not use `proxy` and `connect_to`: give them where you name its servers";
            return Err(HostError::new(kinds::USAGE_OPTIONS, message));
        }
        Ok(own)
    }
}

/// The first server of `arango` among running servers.
#[derive(Debug, Clone)]
pub enum Frontend {
    /// The first endpoint of the agency client.
    FirstEndpoint,
    /// A coordinator of the agents' cluster.
    Coordinator(Endpoint),
    /// The current connection of the script that has started this process.
    Inherited(Box<ConnectionOptions>),
}

/// Returns the first connection of `arango` to running servers.
fn first_connection(agency: &ClientOptions, frontend: Frontend) -> Option<ConnectionOptions> {
    let endpoint = match frontend {
        Frontend::FirstEndpoint => agency.endpoints.first()?.clone(),
        Frontend::Coordinator(endpoint) => endpoint,
        Frontend::Inherited(mut connection) => {
            connection.access.known = agency.access.known.clone();
            return Some(*connection);
        }
    };
    Some(ConnectionOptions {
        access: agency.access.clone(),
        ..ConnectionOptions::new(endpoint)
    })
}

/// The connections of `arango` for running servers.
fn running_connections(settings: &SharedTargetSettings, options: &ClientOptions, frontend: Frontend) -> Connections {
    let shared = SharedConnectionSettings {
        connect_timeout: options.connect_timeout,
        ..settings.connection_settings()
    };
    let Some(connection) = first_connection(options, frontend) else {
        return Connections::none(shared);
    };

    let connection = settings.with_database(connection);
    let database = connection.database.clone();
    let options = options.clone();
    let connector = move |control: &RunControl| {
        if options.endpoints.len() > 1 {
            checked_client(&options, control)?;
        }
        Ok(connection.clone())
    };
    Connections::lazy(Arc::new(connector), database, shared)
}

/// The agency of running servers.
fn running_agency(settings: &SharedTargetSettings, options: ClientOptions) -> TargetAgency {
    let on_start = settings.on_start.clone();
    TargetAgency::lazy(Arc::new(move |control: &RunControl| {
        if let Some(on_start) = &on_start {
            on_start();
        }
        checked_client(&options, control)
    }))
}

/// A client of running servers, unless their endpoints belong to different clusters.
fn checked_client(options: &ClientOptions, control: &RunControl) -> Result<AgencyClient, NativeError> {
    let client = AgencyClient::new(options.clone(), control.clone())?;
    client.check_endpoints()?;
    Ok(client)
}

/// The connection to the [frontend](Cluster::frontend).
fn first_server(cluster: &Cluster) -> Result<ConnectionOptions, ClusterError> {
    cluster.backend().start_deferred_members(cluster.control())?;
    let server = cluster.frontend()?;
    let endpoint = Endpoint::parse(&server.url)?;
    Ok(ConnectionOptions {
        // The roles of attached servers are only what somebody has written down.
        may_be_agent: !server.role.is_frontend() || cluster.backend().kind() == BackendKind::Attached,
        access: cluster.backend().access()?,
        ..ConnectionOptions::new(endpoint)
    })
}
