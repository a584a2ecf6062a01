//! `cluster`: the cluster that a run was started with, and clusters that its scripts launch or adopt.
//!
//! * `handles`: the values that scripts hold
//! * `properties`, `methods`, `server`, `shard`: members of these values
//! * `collection_lookup`: finds the shards of a collection by its name
//! * `snapshot`: a cluster as a map
//! * `wait`: the waits of these values
//! * `tools`: ArangoDB's client tools
//!
//! Three further namespaces work with a cluster: [`arango`] sends requests to the current server, `writer` writes
//! documents in the background, and `dump` archives the state of the agents.

mod agent_signs;
pub mod arango;
mod collection_lookup;
pub(crate) mod dump;
mod handles;
pub(crate) mod log_search;
pub mod methods;
pub(crate) mod metrics;
mod properties;
pub mod server;
pub mod shard;
mod snapshot;
mod stall_search;
pub mod tools;
pub(crate) mod wait;
pub(crate) mod writer;

use agencysh_client::http::Endpoint;
use agencysh_cluster::{Action, Cluster, Crash, Exit, Fault, Role, Server, State};
use agencysh_runtime::prelude::*;
use agencysh_runtime::run_target::{ClusterSource, Clusters, is_listed_by_target, rules};
use properties::{crashes_json, exit_json, paths_json, port_of, status_json};
use serde_json::Value;

use crate::cluster_error;
use crate::connection_settings::to_member;

pub(crate) use handles::agent_handles;
pub use handles::{ServerHandle, Shard};

/// Reads an argument that is a `Server` or one of its names, as a string for [`Cluster::find`].
pub(crate) fn identifier(server: &Dynamic) -> Result<String> {
    if let Some(handle) = server.read_lock::<ServerHandle>() {
        // The name alone could also match a server of another cluster.
        let identity = handle.identity()?;
        return Ok(identity.id.unwrap_or(identity.url));
    }

    let name = server.clone().into_string();
    name.map_err(|_| wrong_type("a server", "a Server or one of its names", server))
}

#[natives("cluster")]
pub mod natives {
    /// Starts a cluster, which is stopped at the end of the run unless the script does so before.
    ///
    /// `cluster::launch(options: map) -> Cluster`
    ///
    /// Returns when the agency has a leader and all servers are registered and healthy.
    /// Option `agents: integer = 3`: an odd number.
    /// Option `dbservers: integer = 0`.
    /// Option `coordinators: integer = 0`.
    /// Option `backend: string`: "processes", "embedded" or "simulated"; by default "simulated" in a simulated run,
    ///   else "processes".
    /// Option `arangod: string`: a program to start in place of the emulator, such as a real arangod.
    /// Option `program: string`: the agencysh binary that starts the emulator when this program is not one;
    ///   `AGENCYSH_PROGRAM` by default.
    /// Option `supervision: boolean = true`.
    /// Option `supervision_grace_period: seconds = 10`.
    /// Option `supervision_ok_threshold: seconds`: by default 5, or half of the grace period if that is less.
    /// Option `supervision_frequency: seconds = 1`.
    /// Option `empty_agency: boolean = false`: starts the agency without the tree of a new cluster.
    /// Option `wait_for_sync: boolean = false`.
    /// Option `arguments: map`: additional command-line options by role, such as
    ///   `#{ agent: ["--log.level", "agency=trace"] }`.
    /// Option `jwt_secret: string`: makes the servers require authentication.
    /// Option `jwt_secret_file: string`: a file with that secret.
    /// Option `tls: boolean = false`.
    /// Option `root: string`: the directory for all files; by default a temporary one.
    /// Option `name: string`: a part of the name of that temporary directory.
    /// Option `cleanup: boolean = true`: removes that temporary directory unless a server has crashed.
    /// Option `ports: array`: a range, such as `[20000, 20100]`; any ports by default.
    /// Option `memory: integer`: bytes for all servers together.
    /// Option `output_directory: string = "out"`.
    /// Option `dump_agency_on_error: boolean = true`.
    /// Option `dump_agency_on_shutdown: boolean = true`.
    /// Option `on_crash: string = "report"`: or "deadline".
    /// Errors: `argument.invalid` for an unknown option, `usage.options` for a bad value, `usage.agency_size` (all 10);
    /// `cluster.unsupported` (9) for an option that servers inside this process do not support; `cluster.start`,
    /// `cluster.not_ready`, `cluster.ended_at_start` and others (4); `permission.processes` (11).
    /// arangosh equivalent: `new instanceManager(…).launchInstance()`.
    ///
    /// ```rhai
    /// let cluster = cluster::launch(#{ backend: "embedded", agents: 1, dbservers: 1 });
    /// assert::equal(cluster.backend, "embedded");
    /// assert::equal(cluster.servers("dbserver").len(), 1);
    /// assert(cluster.agency().exists("Plan/Version"));
    /// ```
    fn launch(run: &Run, options: CallOptions) -> Result<Cluster> {
        run.require(Permission::Processes)?;
        run.control.check()?;
        let Value::Object(options) = to_json(&options.into_map().into())? else {
            bail!("options must be a map");
        };

        let cluster = run.target.clusters.launch(run, &options)?;
        // This starts the servers and waits for them.
        cluster.agency().map_err(cluster_error)?;
        Ok(cluster)
    }

    /// Attaches to an existing cluster.
    ///
    /// `cluster::adopt(source: string | map) -> Cluster`
    ///
    /// `source` is the topology file of a `cluster up`, which also lets the script control its servers; or a map with
    /// `agents`, and optionally `dbservers` and `coordinators`: arrays of endpoints, or of maps as in a topology file,
    /// or with one `single` server in their place; or a snapshot (see
    /// `cluster::snapshot`), whose processes can be suspended and stopped. Servers known by endpoint only cannot be
    /// suspended, stopped or started. No request is sent before the cluster is used. Certificates are verified. The
    /// trust settings default to those of the run, and so do the credentials if all servers belong to its target.
    /// The run's CA file replaces one that a topology file or a snapshot names.
    /// The result of `instanceManager.getStructure()` in ArangoDB's test framework also counts as a snapshot.
    /// The cluster of a map has only the servers in it. A map may also have the options of `agency::connect`, such as
    /// `jwt_secret` and `connect_timeout`, except for `endpoints` and `velocypack`. `timeout` defaults to the run's.
    /// Errors: `cluster.topology` and `cluster.no_topology` (10); `argument.type` (10); `permission.processes`
    /// (11); those of `agency::connect`.
    /// arangosh equivalent: `agencyMgr.setFromStructure`, `instanceManager.setFromStructure(structure)`.
    ///
    /// ```rhai
    /// let agent = cluster::find("agent1");
    /// let adopted = cluster::adopt(#{ agents: [agent.endpoint] });
    /// assert::equal(adopted.backend, "attached");
    /// assert(!adopted.capabilities().control);
    /// assert::equal(adopted.agency().leader(), cluster::leader());
    /// ```
    fn adopt(run: &Run, source: Dynamic) -> Result<Cluster> {
        run.require(Permission::Processes)?;
        run.require(Permission::Network)?;

        let source = if source.is_string() {
            let path = source.to_string();
            ClusterSource::File(run.permitted_path(path.as_ref(), FinalSymlink::Follow)?.into())
        } else {
            match crate::to_plain(&source).try_cast::<Map>() {
                Some(map) => {
                    let members = map
                        .iter()
                        .map(|(name, value)| Ok((name.to_string(), to_member(value)?)));
                    ClusterSource::Map(members.collect::<Result<_>>()?)
                }
                None => {
                    let expected = "the name of a topology file, or a map";
                    return Err(wrong_type("source", expected, &source));
                }
            }
        };

        run.target.clusters.adopt(run, &source)
    }

    /// Returns the cluster that this run was started with.
    ///
    /// `cluster::current() -> Cluster`
    ///
    /// Its servers are started on first use. If the run has only the endpoint of an agent or a coordinator, the servers
    /// are the ones that this endpoint lists now: they have ids, health, requests and waits, but cannot be controlled.
    /// A single server is listed alone, with the role "single". If the process was started with a snapshot in
    /// `INSTANCEINFO` that has this endpoint and process ids, the result is that cluster, as from `cluster::adopt`.
    /// Errors: `cluster.not_ours` (11) when the run has neither a cluster nor an agency; those of `agency::config`.
    /// arangosh equivalent: `global.instanceManager`.
    ///
    /// ```rhai
    /// assert::equal(cluster::current(), cluster::leader().cluster);
    /// ```
    fn current(run: &Run) -> Result<Cluster> {
        run.control.check()?;
        rules::check_target(run)?;
        of_target(run)
    }

    /// Like `cluster::current`, also while `arango` is connected to another cluster.
    ///
    /// `cluster::of_target() -> Cluster`
    ///
    /// Internal: `instanceManager` has to know the way back.
    /// Errors: those of `cluster::current`.
    ///
    /// ```rhai
    /// assert::equal(cluster::of_target(), cluster::current());
    /// ```
    fn of_target(run: &Run) -> Result<Cluster> {
        let cluster = Clusters::of_target(run)?;
        cluster
            .backend()
            .start_deferred_members(cluster.control())
            .map_err(cluster_error)?;
        Ok(cluster)
    }

    /// Returns whether the target has a server at the host and port of a URL or an endpoint.
    ///
    /// `cluster::has_address(address: string) -> boolean`
    ///
    /// Internal: arangosh's managers refuse the addresses of other clusters.
    ///
    /// ```rhai
    /// assert(cluster::has_address(cluster::leader().url));
    /// ```
    fn has_address(run: &Run, address: &str) -> Result<bool> {
        Ok(Endpoint::split_url(address).is_ok_and(|(server, _)| is_listed_by_target(run, &server)))
    }
}
