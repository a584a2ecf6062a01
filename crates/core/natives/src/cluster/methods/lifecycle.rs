//! The methods that extend a cluster, check its health, and shut it down.

use crate::activity::{Activity, ClusterChange};
use agencysh_runtime::json_path::value_at;
use agencysh_runtime::prelude::*;
use serde_json::{Map as JsonMap, json};

use super::{require_control, running_servers, send};
use crate::cluster::wait::wait_for;
use crate::cluster::{Cluster, Role, ServerHandle, crashes_json, exit_json, identifier, paths_json};
use crate::{cluster::dump, cluster_error};

/// Dumps the agency and returns the archive, or `()` if no dump was taken. A failed dump must not prevent the shutdown,
/// so its error is returned as a value.
fn dump_agency(cluster: &Cluster, run: &Run) -> Dynamic {
    let dump = dump::before_shutdown(run, cluster);
    let archive = dump.and_then(|dump| value_at(&dump, &"archive".into()));
    archive.unwrap_or_else(|error| error.to_map().into())
}

/// Switches the supervision to maintenance mode; returns false when no coordinator did so.
fn enable_maintenance(cluster: &Cluster, run: &Run) -> Result<bool> {
    for coordinator in running_servers(cluster, Some(Role::Coordinator))? {
        let path = "/_admin/cluster/maintenance";
        if send(&coordinator, "PUT", path, Some(&json!("on")), run).is_ok() {
            return Ok(true);
        }
        run.control.check()?;
    }
    Ok(false)
}

/// Builds the result of `cluster::shutdown`. A shutdown is clean if no server has crashed, had to be killed, or has
/// left a crash file.
fn shutdown_report(cluster: &Cluster, maintenance: bool, dump: Dynamic) -> Result<Dynamic> {
    let backend = cluster.backend();
    // Listing the servers of an unused cluster would start them.
    let servers = if backend.is_started() || backend.is_shut_down() {
        cluster.servers().map_err(cluster_error)?
    } else {
        Vec::new()
    };

    let mut exits = JsonMap::new();
    let mut killed = Vec::new();
    let mut crash_files = Vec::new();
    for server in servers {
        if server.was_killed {
            killed.push(server.name.clone());
        }
        crash_files.extend(server.crash_files);
        exits.insert(server.name, server.exit.map(exit_json).into());
    }

    let crashes = cluster.crashes().map_err(cluster_error)?;
    let is_clean = crashes.is_empty() && killed.is_empty() && crash_files.is_empty();
    let mut report = from_json(json!({
        "clean": is_clean,
        "crash_files": paths_json(crash_files),
        "crashes": crashes_json(crashes),
        "exits": exits,
        "killed": killed,
        "maintenance": maintenance,
    }));
    if let Ok(mut report) = report.as_map_mut() {
        report.insert("dump".into(), dump);
    }
    Ok(report)
}

/// Option `timeout: seconds`: limits the whole call; by default each request has its own timeout.
#[natives("cluster")]
pub mod natives {
    /// Waits until a cluster has recovered: servers are healthy, shards in sync, logs ready, and no job is open.
    ///
    /// `cluster.wait_until_healthy(options?: map) -> ()`
    ///
    /// All agents, and the DB-servers and coordinators in the Plan, must be healthy as for `server.wait_until_healthy`,
    /// so restart or resume them first. Logs without a Target are left out, as the supervision does not recover them.
    /// Option `servers: array`: waits only for the health of these servers, and for nothing else.
    /// Option `timeout: seconds = 120`.
    /// Errors: as for `wait::poll`.
    ///
    /// ```rhai
    /// cluster::find("dbserver1").restart();
    /// cluster::wait_until_healthy();
    /// ```
    fn wait_until_healthy(run: &Run, cluster: &mut Cluster, options: CallOptions) -> Result<()> {
        if let Some(servers) = options.value("servers")? {
            let servers = servers
                .clone()
                .into_array()
                .map_err(|_| wrong_type("option 'servers'", "an array", servers))?;
            return options.within_timeout(&run.control, || {
                let servers = servers
                    .iter()
                    .map(|server| ServerHandle::find(cluster, &identifier(server)?));
                crate::cluster::server::wait_for_health(run, &servers.collect::<Result<Vec<_>>>()?, &options)
            });
        }

        wait_for(run, cluster, "the cluster to be healthy", &options, |seen| {
            seen.check_cluster()
        })
    }

    /// Starts another DB-server, and returns it once it is GOOD.
    ///
    /// `cluster.add_dbserver(options?: map) -> Server`
    ///
    /// Errors: `cluster.not_ours` (11) when another process has started the cluster; `cluster.start` (4).
    ///
    /// ```rhai
    /// assert::equal(cluster::add_dbserver().name, "dbserver2");
    /// ```
    fn add_dbserver(run: &Run, cluster: &mut Cluster, options: CallOptions) -> Result<ServerHandle> {
        options.within_timeout(&run.control, || {
            require_control(run, cluster)?;
            let server =
                Activity::change(run, ClusterChange::ServerAdded, || cluster.add_dbserver()).map_err(cluster_error)?;
            Ok(ServerHandle::new(cluster, &server))
        })
    }

    /// Lists the crashed servers of a cluster.
    ///
    /// `cluster.check_alive() -> array`
    ///
    /// Each element is a map of `server`, `pid`, `exit` or `signal`, `end` (the same in words), `log` (the last log
    /// lines) and `files` (core files and sanitizer reports). A crash is detected within 0.1 s. Servers of a harness or
    /// behind an endpoint are asked instead. Those that do not respond are listed with `server` and `end`, unless they
    /// were stopped or suspended through this cluster.
    /// Errors: `cluster.nobody_there` if the `cluster up` of an adopted cluster has ended or does not respond.
    /// arangosh equivalent: `global.instanceManager.checkInstanceAlive()`.
    ///
    /// ```rhai
    /// cluster::find("dbserver1").kill();
    /// assert::equal(cluster::check_alive(), []);
    /// ```
    fn check_alive(cluster: &mut Cluster) -> Result<Dynamic> {
        let mut crashes = crashes_json(cluster.crashes().map_err(cluster_error)?);
        for server in cluster.missing_servers().map_err(cluster_error)? {
            let end = format!("it is {}", server.state);
            crashes.push(json!({ "server": server.name, "end": end, "pid": null, "log": null, "files": [] }));
        }
        Ok(from_json(crashes.into()))
    }

    /// Stops all servers of a cluster.
    ///
    /// `cluster.shutdown(options?: map) -> map`
    ///
    /// Coordinators are stopped first, then DB-servers, then agents, each in reverse start order.
    /// Returns `clean` (no crash, no killed server, no crash files), `crash_files` (core files and sanitizer reports,
    /// moved to the output directory), `exits` (the `exit_status` by name), `killed` (names of the servers that had to
    /// be killed), `crashes` (as `check_alive` returns them), `dump` (the archive, `()`, or the error of a failed dump)
    /// and `maintenance` (whether it was switched on). Clusters that are not shut down end with the run.
    /// Option `maintenance: boolean = true`: a coordinator switches the supervision to maintenance mode first.
    /// Option `dump: boolean = true`: dumps the agency, unless the cluster was launched with dumps disabled.
    /// Option `timeout: seconds = 666`: the remaining servers are killed after this time.
    /// Errors: `cluster.not_ours` (11) for a cluster that this run does not control.
    /// arangosh equivalent: `global.instanceManager.shutdownInstance()`.
    ///
    /// ```rhai
    /// let cluster = cluster::launch(#{ backend: "embedded", agents: 1 });
    /// assert::equal(cluster.servers().len(), 1);
    /// assert(cluster.shutdown(#{ dump: false }).clean);
    /// assert::equal(cluster.servers()[0].state(), "stopped");
    /// ```
    fn shutdown(run: &Run, cluster: &mut Cluster, options: CallOptions) -> Result<Dynamic> {
        require_control(run, cluster)?;
        let with_dump = options.is_set("dump")?;
        let wants_maintenance = options.is_set("maintenance")?;
        let timeout = options.duration("timeout")?.unwrap_or_default();

        cluster.check_shutdown_allowed().map_err(cluster_error)?;
        let backend = cluster.backend();

        // Enable maintenance before the first server stops, or the supervision would start failovers.
        let is_in_maintenance = if backend.is_started() && wants_maintenance && backend.capabilities().control {
            enable_maintenance(cluster, run)?
        } else {
            false
        };
        let dump = if with_dump && backend.is_started() {
            dump_agency(cluster, run)
        } else {
            Dynamic::UNIT
        };

        run.control.check_run()?;
        cluster
            .shutdown_within(run.control.clamp(timeout))
            .map_err(cluster_error)?;
        shutdown_report(cluster, is_in_maintenance, dump)
    }
}
