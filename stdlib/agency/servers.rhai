//! Procedures for servers: reboot ids, removal, maintenance mode, restarts and failure points.
//!
//! Operations that take a single step, such as `health`, `suspend` and `wait_until_failed`, are methods of the server:
//!
//!     import "agency/servers" as servers;
//!     let server = cluster::current().find("dbserver3");
//!     server.kill();
//!     server.wait_until_failed();
//!     servers::remove(server);
//!
//! In place of a `Server`, each function takes any of its names in the current cluster. An unknown name is the error
//! `cluster.unknown_server`.

import "agency/agents" as agents;
import "agency/jobs" as jobs;
import "agency/support/requests" as requests;
import "options" as options;
import "wait" as wait;

const ROLES_IN_START_ORDER = ["agent", "dbserver", "coordinator"];
const FAIL_POINTS_PATH = "/_admin/debug/failat";

// A coordinator responds only when the supervision has changed its mode, which takes a while after an election.
const MAINTENANCE_TIMEOUT_SECONDS = 120;

/// Returns the reboot id of a server, which each start increments; `()` for an unregistered server, such as an agent.
///
/// `servers::reboot_id(server: Server | string) -> integer | ()`
///
/// Errors: those of `agency.get`.
/// arangosh equivalent: `agencyMgr.getServerRebootId(serverId)`.
///
/// ```rhai
/// import "agency/servers" as servers;
/// assert::equal(servers::reboot_id("dbserver1"), 1);
/// ```
fn reboot_id(server) {
    let server = resolve(server);
    server.cluster.agency().get(reboot_id_path(server))
}

/// Increments the reboot id of a server, so that the cluster believes that it has restarted. Returns the new id.
///
/// `servers::bump_reboot_id(server: Server | string) -> integer`
///
/// Errors: `cluster.unknown_server` if it has no reboot id; those of `agency.update`.
/// arangosh equivalent: `agencyMgr.bumpServerRebootId(serverId)`.
///
/// ```rhai
/// import "agency/servers" as servers;
/// assert::equal(servers::bump_reboot_id("dbserver1"), 2);
/// ```
fn bump_reboot_id(server) {
    let server = resolve(server);
    let agency = server.cluster.agency();

    agency.update(reboot_id_path(server), |id| {
        if id == () {
            throw errors::of_kind("cluster.unknown_server", `${server.name} is not registered in Current/ServersKnown`);
        }
        id + 1
    })
}

/// Removes a server from the cluster as soon as it is down and FAILED, and no shard or log needs it.
///
/// `servers::remove(server: Server | string, options?: map) -> ()`
///
/// It is no error if the server has been removed already. Option: `timeout` (120 s).
/// Errors: `wait.timeout`, after which the coordinator may still complete the removal; `cluster.no_coordinator`;
/// `agency.unauthorized` and `agency.forbidden`; `usage.role` for an agent.
/// arangosh equivalent: `agencyMgr.removeServerFromAgency(serverId)`.
///
/// ```rhai
/// import "agency/servers" as servers;
/// let server = cluster::current().add_dbserver();
/// server.kill();
/// servers::remove(server);
/// assert(server !in cluster::current().servers());
/// ```
fn remove(server) { remove(server, #{}) }
fn remove(server, options) {
    let timeout = options::checked(options, #{ timeout: 120 }).timeout;
    let server = resolve(server);
    if server.role == "agent" {
        throw errors::of_kind("usage.role", `only DB-servers and coordinators can be removed, not ${server.name}`);
    }

    let deadline = time::monotonic() + timeout;
    wait::poll(|| try_remove(server, deadline), #{ label: `the removal of ${server.name}`, timeout: timeout });
}

/// Switches maintenance mode on or off. While it is on, the supervision neither fails servers over nor runs jobs.
///
/// `servers::set_maintenance(on: boolean, options?: map) -> ()`
///
/// The mode ends by itself after an hour. Option: `cluster` (the current one).
/// Errors: `cluster.no_coordinator`; `agency.unauthorized` and `agency.forbidden`.
/// arangosh equivalent: PUT `/_admin/cluster/maintenance`.
///
/// ```rhai
/// import "agency/servers" as servers;
/// servers::set_maintenance(true);
/// cluster::current().find("dbserver1").restart();
/// servers::set_maintenance(false);
/// ```
fn set_maintenance(on) { set_maintenance(on, #{}) }
fn set_maintenance(on, options) {
    let cluster = options::checked(options, #{ cluster: () }).cluster ?? cluster::current();
    let request = #{ json: if on { "on" } else { "off" }, timeout: global::MAINTENANCE_TIMEOUT_SECONDS };
    requests::to_coordinator(cluster, "PUT", "/_admin/cluster/maintenance", request);
    ()
}

/// Restarts the servers of a healthy cluster one by one, and lets the cluster recover after each. Returns them.
///
/// `servers::rolling_restart(options?: map) -> array`
///
/// A DB-server resigns its leaderships first, and maintenance mode is on while an agent or a DB-server is down. Both
/// steps are left out if there is no coordinator, or if the mode is on already. Afterwards the mode is what it was
/// before, even if a restart fails.
/// Options: `roles` (`["agent", "dbserver", "coordinator"]`); `upgrade` (false), to run a real arangod with
/// `--database.auto-upgrade` before it starts again; `timeout` (120 s for each step); `cluster` (the current one).
/// Errors: `wait.timeout`; `cluster.upgrade_failed`; those of `server.restart` and `job.wait_until_finished`.
/// arangosh equivalent: `instanceManager.upgradeCycleInstance()`.
///
/// ```rhai
/// import "agency/servers" as servers;
/// servers::rolling_restart(#{ roles: ["coordinator"] });
/// assert(servers::reboot_id("coordinator1") > 1);
/// ```
fn rolling_restart() { rolling_restart(#{}) }
fn rolling_restart(options) {
    let defaults = #{ roles: global::ROLES_IN_START_ORDER, upgrade: false, timeout: 120, cluster: () };
    let options = options::checked(options, defaults);
    let cluster = options.cluster ?? cluster::current();
    let limit = #{ timeout: options.timeout };

    let servers = [];
    for role in options.roles {
        servers += cluster.servers(role);
    }

    cluster.wait_until_healthy(limit);
    for server in servers {
        if server.role == "coordinator" || !can_enter_maintenance(cluster) {
            restart_one(server, options);
        } else {
            if server.role == "dbserver" {
                jobs::resign_leadership(server).wait_until_finished(limit);
            }
            during_maintenance(cluster, || restart_one(server, options));
        }
        cluster.wait_until_healthy(limit);
    }
    servers
}

/// Resumes all suspended servers and restarts all that have ended. Returns them once they are healthy.
///
/// `servers::revive_all(options?: map) -> array`
///
/// Options: `timeout` (120 s for each server); `cluster` (the current one).
/// Errors: `wait.timeout`; those of `server.resume` and `server.restart`.
/// arangosh equivalent: `instanceManager.reStartInstance()`, `instanceManager.continueServerWaitOk()`.
///
/// ```rhai
/// import "agency/servers" as servers;
/// let server = cluster::current().find("dbserver1");
/// server.kill();
/// assert::equal(servers::revive_all(), [server]);
/// ```
fn revive_all() { revive_all(#{}) }
fn revive_all(options) {
    let options = options::checked(options, #{ timeout: 120, cluster: () });
    let cluster = options.cluster ?? cluster::current();

    // Role by role, because no agent is healthy without a quorum, and no other server starts without the agency.
    let revived = [];
    for role in global::ROLES_IN_START_ORDER {
        let down = cluster.servers(role).filter(|server| server.state != "running");
        for server in down {
            if server.state == "suspended" { server.resume() } else { server.restart() }
        }
        for server in down {
            server.wait_until_healthy(#{ timeout: options.timeout });
        }
        revived += down;
    }
    revived
}

/// Returns whether a server supports failure points, which release builds of arangod do not.
///
/// `servers::has_fail_points(server: Server | string) -> boolean`
///
/// Errors: those of `server.request`.
/// arangosh equivalent: `instanceManager.debugCanUseFailAt()`.
///
/// ```rhai
/// import "agency/servers" as servers;
/// assert(servers::has_fail_points("dbserver1"));
/// ```
fn has_fail_points(server) {
    resolve(server).request("GET", global::FAIL_POINTS_PATH).body == "true"
}

/// Sets a failure point: the server fails whenever it reaches that point in its code.
///
/// `servers::fail_at(server: Server | string, point: string) -> ()`
///
/// Errors: `cluster.unsupported` if the server has no failure points; `cluster.refused`.
/// arangosh equivalent: `instanceManager.debugSetFailAt(point, role, url)`.
///
/// ```rhai
/// import "agency/servers" as servers;
/// servers::fail_at("dbserver1", "LogicalCollection::insert");
/// ```
fn fail_at(server, point) { fail_point_request(server, "PUT", fail_point_path(point)); () }

/// Clears a failure point of a server, or all of them.
///
/// `servers::clear_fail_at(server: Server | string, point?: string) -> ()`
///
/// Errors: as for `fail_at`.
/// arangosh equivalent: `instanceManager.debugClearFailAt(point, role, url)`.
///
/// ```rhai
/// import "agency/servers" as servers;
/// servers::clear_fail_at("dbserver1", "LogicalCollection::insert");
/// ```
fn clear_fail_at(server) { clear_fail_at(server, ()) }
fn clear_fail_at(server, point) {
    let path = if point == () { global::FAIL_POINTS_PATH } else { fail_point_path(point) };
    fail_point_request(server, "DELETE", path);
    ()
}

/// Lists the failure points that are set on a server.
///
/// `servers::fail_points(server: Server | string) -> array`
///
/// Errors: as for `fail_at`.
/// arangosh equivalent: `instance.debugGetFailurePoints()`.
///
/// ```rhai
/// import "agency/servers" as servers;
/// servers::fail_at("dbserver1", "SynchronizeShard::disable");
/// assert::equal(servers::fail_points("dbserver1"), ["SynchronizeShard::disable"]);
/// ```
fn fail_points(server) {
    json::parse(fail_point_request(server, "GET", `${global::FAIL_POINTS_PATH}/all`))
}

/// A `Server` knows its cluster, which need not be the current one.
private fn resolve(server) {
    if type_of(server) == "Server" { server } else { cluster::current().find(server) }
}

private fn reboot_id_path(server) {
    `Current/ServersKnown/${server.id}/rebootId`
}

/// Returns `true` if the server is gone, or else the coordinator's objection.
private fn try_remove(server, deadline) {
    // The coordinator itself tries for up to a minute before it responds, so it gets all the time that is left.
    let request = #{ json: server.id, timeout: max(deadline - time::monotonic(), 1.0) };
    try {
        requests::to_coordinator(server.cluster, "POST", "/_admin/cluster/removeServer", request);
        return true;
    } catch (error) {
        switch errors::normalize(error).code {
            404 => return true,
            412 => return error.message,
            _ => throw error,
        }
    }
}

private fn can_enter_maintenance(cluster) {
    !cluster.servers("coordinator").is_empty() && !cluster.agency().exists("Supervision/Maintenance")
}

/// Calls a function in maintenance mode, and ends the mode even if the function throws.
private fn during_maintenance(cluster, action) {
    try {
        set_maintenance(true, #{ cluster: cluster });
        action.call();
    } catch (error) {
        // The first error is the cause, and a second one must not hide it.
        try {
            set_maintenance(false, #{ cluster: cluster });
        } catch (second_error) {
            log::warn(`maintenance mode may still be on: ${errors::text(second_error)}`);
        }
        throw error;
    }
    set_maintenance(false, #{ cluster: cluster });
}

private fn restart_one(server, options) {
    if options.upgrade {
        upgrade_data(server, options.timeout);
    }
    server.restart();
    if server.role == "agent" {
        agents::wait_until_ready(#{ cluster: server.cluster, timeout: options.timeout });
    }
}

/// Stops a real arangod and lets it upgrade its data. The emulator's servers have nothing to upgrade.
private fn upgrade_data(server, timeout) {
    let arangod = server.cluster.snapshot().options.arangod;
    if arangod == () {
        return;
    }

    server.stop();
    let status = process::run(arangod, server.arguments + ["--database.auto-upgrade", "true"], #{ timeout: timeout });
    if status.status != "TERMINATED" || status.exit != 0 {
        let message = `the upgrade of ${server.name} failed: ${term::compact(status)}`;
        throw errors::of_kind("cluster.upgrade_failed", message, #{ server: server.name, exit_status: status });
    }
}

private fn fail_point_path(point) {
    // Without a name, the request would apply to all failure points.
    if type_of(point) != "string" || point == "" {
        throw errors::of_kind("argument.invalid", `a failure point needs a name, not ${term::compact(point)}`);
    }
    `${global::FAIL_POINTS_PATH}/${js::encode_uri_component(point)}`
}

/// Sends a request about failure points, and returns the body of the response.
private fn fail_point_request(server, method, path) {
    let server = resolve(server);
    let response = server.request(method, path);
    let context = #{ server: server.name, code: response.code, body: response.body };

    if response.code in [404, 405, 501] {
        throw errors::of_kind("cluster.unsupported", `${server.name} does not support failure points`, context);
    }
    if response.code != 200 {
        let message = `${method} ${path} failed on ${server.name} with status ${response.code}`;
        throw errors::of_kind("cluster.refused", message, context);
    }
    response.body
}
