//! The values that scripts hold: a cluster and its instances.

use std::sync::atomic::{AtomicI64, Ordering};
use std::sync::{Arc, Mutex};
use std::time::Duration;

use serde_json::{Map as JsonMap, Value};

use super::{
    ClusterLauncher, ClusterProvider, ClusterSource, Crash, InstanceAction, InstanceStatus,
};
use crate::prelude::*;
use agencysh_client::http::{AllowedHosts, Endpoint, HttpClient, HttpOptions, Request, Response};
use agencysh_client::{AgencyClient, Deadline};

/// Number of the newest cluster in this process. Names of dumps contain it, so that they are unique.
static LAST_NUMBER: AtomicI64 = AtomicI64::new(0);

/// Handle of a cluster; clones refer to the same one.
#[derive(Clone)]
pub struct Cluster(Arc<ClusterInner>);

struct ClusterInner {
    number: i64,
    provider: Arc<dyn ClusterProvider>,
    /// Servers that the agency client may connect to besides the agents; `None` means all.
    hosts: Option<Arc<AllowedHosts>>,
    /// Created on first use.
    agency: Mutex<Option<AgencyClient>>,
}

impl Cluster {
    /// Creates a handle with the next number, unless the cluster has one.
    pub fn new(provider: Arc<dyn ClusterProvider>) -> Self {
        let next = || LAST_NUMBER.fetch_add(1, Ordering::Relaxed) + 1;
        let number = provider.number().unwrap_or_else(next);
        Self(Arc::new(ClusterInner { number, provider, hosts: None, agency: Mutex::default() }))
    }

    /// The same cluster for a run that may connect to `hosts` only; `None` means all.
    pub fn restrict_hosts(&self, hosts: Option<Arc<AllowedHosts>>) -> Self {
        let (number, provider) = (self.0.number, Arc::clone(&self.0.provider));
        Self(Arc::new(ClusterInner { number, provider, hosts, agency: Mutex::default() }))
    }

    /// The same cluster with an agency client of its own, without restrictions.
    pub fn unrestricted(&self) -> Self {
        self.restrict_hosts(None)
    }

    /// Number among the clusters of this process, from 1.
    pub fn number(&self) -> i64 {
        self.0.number
    }

    /// The backend that runs the servers.
    pub fn provider(&self) -> &dyn ClusterProvider {
        self.0.provider.as_ref()
    }

    /// The client of its agency.
    ///
    /// # Errors
    /// The servers do not start.
    pub fn agency(&self, deadline: &Deadline) -> Result<AgencyClient> {
        let mut agency = lock(&self.0.agency);
        if let Some(client) = &*agency {
            return Ok(client.clone());
        }
        let mut client = self.provider().agency(deadline)?;
        if let Some(hosts) = &self.0.hosts {
            client = client.restrict_hosts(hosts);
        }
        Ok(agency.insert(client).clone())
    }

    /// Stops all servers and closes the connections to them, which the run would keep until its end otherwise.
    ///
    /// # Errors
    /// Those of [`ClusterProvider::shutdown`].
    pub fn shutdown(&self, timeout: Duration, deadline: &Deadline) -> Result<()> {
        self.provider().shutdown(timeout, deadline)?;
        *lock(&self.0.agency) = None;
        Ok(())
    }

    /// All instances, or those with one role.
    ///
    /// # Errors
    /// The servers do not start.
    pub fn instances(&self, role: Option<&str>, deadline: &Deadline) -> Result<Vec<Instance>> {
        self.instances_where(deadline, |instance| role.is_none_or(|role| instance.role == role))
    }

    #[doc(hidden)]
    pub fn instances_where(
        &self,
        deadline: &Deadline,
        filter: impl Fn(&InstanceStatus) -> bool,
    ) -> Result<Vec<Instance>> {
        let instances = self.provider().instances(deadline)?.into_iter().filter(filter);
        Ok(instances.map(|instance| self.instance(instance.name)).collect())
    }

    #[doc(hidden)]
    pub fn instance(&self, name: impl Into<Arc<str>>) -> Instance {
        Instance { cluster: self.clone(), name: name.into() }
    }

    /// Finds an instance by id, name, short name, URL or endpoint.
    ///
    /// # Errors
    /// `cluster.unknown_server`
    pub fn find(&self, identifier: &str, deadline: &Deadline) -> Result<Instance> {
        let instances = self.provider().instances(deadline)?;
        let url = Endpoint::parse(identifier).ok().map(|endpoint| endpoint.url());
        let is_wanted = |instance: &&InstanceStatus| {
            instance.name == identifier
                || instance.id.as_deref() == Some(identifier)
                || url.as_ref() == Some(&instance.url)
        };
        let has_short_name = |instance: &&InstanceStatus| {
            let id = instance.id.as_deref();
            id.and_then(|id| self.short_name(id, deadline)).as_deref() == Some(identifier)
        };
        // short names are read from the agency, so they come last
        let found = instances.iter().find(is_wanted);
        let found = found.or_else(|| instances.iter().find(has_short_name));
        found.map(|instance| self.instance(&*instance.name)).ok_or_else(|| {
            let names: Vec<&str> = instances.iter().map(|instance| &*instance.name).collect();
            let names = names.join(", ");
            let message = format!("unknown server '{identifier}'; the servers are {names}");
            NativeError::arango("cluster.unknown_server", 10, message)
        })
    }

    /// Partitions the network between groups of instances, identified as for [`Self::find`]; those in no group
    /// form one.
    ///
    /// # Errors
    /// Those of [`Self::find`] and [`ClusterProvider::partition`].
    pub fn partition(&self, groups: &[Vec<String>], deadline: &Deadline) -> Result<()> {
        let provider = self.provider();
        if !provider.capabilities().partition {
            return provider.partition(groups, deadline);
        }
        let name = |identifier: &String| Ok(self.find(identifier, deadline)?.name().to_owned());
        let groups = groups.iter().map(|group| group.iter().map(name).collect());
        provider.partition(&groups.collect::<Result<Vec<_>>>()?, deadline)
    }

    /// The short name of a server, such as `DBServer0001`; agents have none.
    #[doc(hidden)]
    pub fn short_name(&self, id: &str, deadline: &Deadline) -> Option<String> {
        if id.starts_with("AGNT-") {
            return None;
        }
        let path = format!("Target/MapUniqueToShortID/{id}/ShortName");
        let name = self.agency(deadline).ok()?.get(&path).ok().flatten()?;
        name.as_str().map(str::to_owned)
    }
}

/// Handles are equal if they refer to the same cluster.
impl PartialEq for Cluster {
    fn eq(&self, other: &Self) -> bool {
        Arc::ptr_eq(&self.0.provider, &other.0.provider)
    }
}

impl std::fmt::Debug for Cluster {
    fn fmt(&self, formatter: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        write!(formatter, "Cluster({}, {})", self.number(), self.provider().backend())
    }
}

/// Handle of one server of a cluster.
#[derive(Clone, Debug, PartialEq)]
pub struct Instance {
    cluster: Cluster,
    name: Arc<str>,
}

impl Instance {
    /// Name in the cluster.
    pub fn name(&self) -> &str {
        &self.name
    }

    /// The cluster it belongs to.
    pub fn cluster(&self) -> &Cluster {
        &self.cluster
    }

    /// Current properties and state.
    ///
    /// # Errors
    /// `cluster.unknown_server` if it is no longer part of the cluster.
    pub fn status(&self, deadline: &Deadline) -> Result<InstanceStatus> {
        let instances = self.cluster.provider().instances(deadline)?;
        instances.into_iter().find(|instance| *instance.name == *self.name).ok_or_else(|| {
            let message = format!("{} is no longer part of the cluster", self.name);
            NativeError::arango("cluster.unknown_server", 10, message)
        })
    }

    /// Changes its state.
    ///
    /// # Errors
    /// It is in the wrong state, or the backend does not support the action.
    pub fn act(&self, action: InstanceAction, deadline: &Deadline) -> Result<()> {
        self.cluster.provider().act(&self.name, action, deadline)
    }

    /// Sends an HTTP request with the cluster's credentials; redirects are not followed.
    ///
    /// # Errors
    /// There is no response.
    pub fn request(
        &self,
        method: &str,
        path: &str,
        body: Option<&Value>,
        timeout: Duration,
        deadline: &Deadline,
    ) -> Result<Response> {
        let access = self.cluster.provider().access()?;
        let failed = |error: &dyn std::error::Error, kind: &str| {
            let message = format!("{}: {}", self.name, with_causes(error));
            NativeError::arango(kind, 2001, message).with_context("instance", self.name.to_string())
        };
        let options = HttpOptions { timeout, tls: access.tls, ..HttpOptions::default() };
        let http = HttpClient::new(options).map_err(|error| failed(&error, error.kind()))?;
        let url = format!("{}/{}", self.status(deadline)?.url, path.trim_start_matches('/'));
        let auth = access.auth.header().map_err(|error| failed(&error, error.kind()))?;
        let mut request = Request::new(method, url).auth(auth).max_redirects(0);
        if let Some(body) = body {
            request = request.header("content-type", "application/json").body(body.to_string());
        }
        http.send(request, deadline).map_err(|error| failed(&error, error.kind()))
    }
}

/// The cluster that a run was started with, and those that its scripts have launched.
#[derive(Default)]
pub struct Clusters {
    current: Option<Cluster>,
    launcher: Option<Arc<dyn ClusterLauncher>>,
    launched: Mutex<Vec<Cluster>>,
}

impl Clusters {
    /// The clusters of a run whose scripts can launch more.
    pub fn new(current: Option<Cluster>, launcher: Arc<dyn ClusterLauncher>) -> Self {
        Self { current, launcher: Some(launcher), launched: Mutex::default() }
    }

    /// The cluster that the run was started with.
    ///
    /// # Errors
    /// `cluster.not_ours`
    pub fn current(&self) -> Result<&Cluster> {
        self.current.as_ref().ok_or_else(|| {
            let message =
                "this run has no cluster: start it with --embedded, --processes or --topology";
            NativeError::arango("cluster.not_ours", 11, message)
        })
    }

    #[doc(hidden)]
    pub fn launch(&self, run: &Run, options: &JsonMap<String, Value>) -> Result<Cluster> {
        let cluster = Cluster::new(self.launcher()?.launch(run, options)?);
        lock(&self.launched).push(cluster.clone());
        Ok(cluster)
    }

    #[doc(hidden)]
    pub fn adopt(&self, run: &Run, source: &ClusterSource) -> Result<Cluster> {
        Ok(Cluster::new(self.launcher()?.adopt(run, source)?))
    }

    /// All clusters that end with the run.
    pub fn started_clusters(&self) -> Vec<Cluster> {
        self.current.iter().cloned().chain(lock(&self.launched).iter().cloned()).collect()
    }

    /// Crashed instances of all clusters that end with the run.
    pub fn crashes(&self) -> Vec<Crash> {
        self.started_clusters().iter().flat_map(|cluster| cluster.provider().crashes()).collect()
    }

    fn launcher(&self) -> Result<&Arc<dyn ClusterLauncher>> {
        self.launcher.as_ref().ok_or_else(|| {
            let message = "this host cannot launch clusters";
            NativeError::arango("cluster.unsupported", 9, message)
        })
    }
}
