//! Procedures for all servers of a cluster: maintenance mode and restarts.
//!
//! Whatever concerns one server is its method; `agencysh doc server` lists those.

import "agency/agents" as agents;
import "agency/jobs" as jobs;
import "agency/support/requests" as requests;
import "options" as options;

const ROLES_IN_START_ORDER = ["agent", "dbserver", "coordinator"];

// A coordinator responds only when the supervision has changed its mode, which takes a while after an election.
const MAINTENANCE_TIMEOUT_SECONDS = 120;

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
/// assert(cluster::current().find("coordinator1").reboot_id() > 1);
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
        let down = cluster.servers(role).filter(|server| server.state() != "running");
        for server in down {
            if server.state() == "suspended" { server.resume() } else { server.restart() }
        }
        for server in down {
            server.wait_until_healthy(#{ timeout: options.timeout });
        }
        revived += down;
    }
    revived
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
    let arguments = server.status().arguments + ["--database.auto-upgrade", "true"];
    let status = process::run(arangod, arguments, #{ timeout: timeout });
    if status.status != "TERMINATED" || status.exit != 0 {
        let message = `the upgrade of ${server.name} failed: ${term::compact(status)}`;
        throw errors::of_kind("cluster.upgrade_failed", message, #{ server: server.name, exit_status: status });
    }
}
