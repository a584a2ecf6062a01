//! Procedures for all servers of a cluster: maintenance mode and restarts.
//!
//! Operations on a single server are methods of `Server`; `agencysh doc server` lists them.

import "<stdlib>/agency/support/operation" as operation;
import "<stdlib>/agency/support/store" as store;

const ROLES_IN_START_ORDER = ["agent", "dbserver", "coordinator"];
const MAINTENANCE = "Supervision/Maintenance";
const MAINTENANCE_SECONDS = 3600;
// The agency records only when a maintenance ends, and not who has started it. So a restart ends the mode only if that
// time is still the one that it has written. The duration is odd, so that nobody else arrives at the same second.
const OWN_MAINTENANCE_SECONDS = 3467;
const ROLLING_RESTART_SECONDS = 3600;
// Without a timeout, a switch of maintenance mode may take as long as any other wait.
const SWITCH_SECONDS = 120;

/// Switches maintenance mode on or off. While it is on, the supervision neither fails servers over nor runs jobs.
///
/// `servers::set_maintenance(on: boolean, options?: map) -> ()`
///
/// The mode expires after an hour. As with the command `maintenance`, it cannot change during a hot backup.
/// Option `force: boolean = false`: ends the mode and removes the lock of a hot backup, which may then be inconsistent.
/// Option `wait: boolean = true`: returns when the supervision has changed its mode.
/// Options of `revive_all`.
/// Errors: `change.refused`; those of `agency::write` and `wait::poll`.
/// arangosh equivalent: PUT `/_admin/cluster/maintenance`.
///
/// ```rhai
/// servers::set_maintenance(true);
/// cluster::find("dbserver1").restart();
/// servers::set_maintenance(false);
/// ```
fn set_maintenance(on) { set_maintenance(on, #{}) }
fn set_maintenance(on, options) {
    let options = errors::check_options(options, #{
        force: #{ type: "boolean", "default": false },
        wait: #{ type: "boolean", "default": true },
        timeout: #{ type: "seconds", "default": 120 },
        cluster: "Cluster",
    });

    if type_of(on) != "bool" {
        throw errors::of_kind("argument.type", `set_maintenance takes true or false, not ${term::compact(on)}`);
    }

    let start = #{ type: "maintenance_on", seconds: global::MAINTENANCE_SECONDS };
    let change = if on { start } else { #{ type: "maintenance_off", force: options.force } };
    switch_maintenance(change, on, options)
}

/// Restarts all servers, or those with some `roles`, one by one, and lets the cluster recover after each. Returns them.
///
/// `servers::rolling_restart(options?: map) -> array`
///
/// A DB-server first resigns its leaderships if another one can take them, and maintenance mode is on while it is down.
/// Both steps are skipped if the mode is already on. Even if the call fails or is interrupted, it starts a server that
/// it has stopped, and ends the mode unless another client has set it meanwhile.
/// It reads the whole tree. Maintenance mode has no owner, so the call recognizes its own by the second in which it
/// ends, and cannot keep another client from ending it early. It cannot tell the maintenance mode of a hot backup from
/// that of an operator.
/// Option `roles: array = ["agent", "dbserver", "coordinator"]`.
/// Option `upgrade: boolean = false`: runs a real arangod with `--database.auto-upgrade` before it starts again.
/// Option `timeout: seconds`: without it, each wait may take 120 s, and the whole call an hour.
/// Option `cluster: Cluster`: the current one by default.
/// Errors: `cluster.not_ours`, before anything is changed; `cluster.upgrade_failed`; `change.refused` if the
/// maintenance of another client holds up a resignation; those of `server.restart` and `job.wait_until_finished`.
/// arangosh equivalent: `instanceManager.upgradeCycleInstance()`.
///
/// ```rhai
/// servers::rolling_restart(#{ roles: ["coordinator"] });
/// assert(cluster::find("coordinator1").reboot_id() > 1);
/// ```
fn rolling_restart() { rolling_restart(#{}) }
fn rolling_restart(options) {
    operation::reject_unit_option(options, "roles");
    let options = errors::check_options(options, #{
        roles: #{ type: "array", "default": global::ROLES_IN_START_ORDER },
        upgrade: #{ type: "boolean", "default": false },
        timeout: "seconds",
        cluster: "Cluster",
    });

    let limit = #{ timeout: options.timeout };

    let check = || {
        let cluster = operation::controlled_cluster_in(options, ["restart"]);
        let may_need_upgrade = options.upgrade && cluster.capabilities().real_servers != false;
        if may_need_upgrade && cluster.snapshot().options.arangod == () {
            throw errors::of_kind("cluster.not_ours", "only the harness that started these servers can upgrade them");
        }

        let servers = options.roles.map(|role| cluster.servers(`${role}`)).flat();
        cluster.wait_until_healthy(limit);
        servers
    };

    let timeouts = limit + #{ total_timeout: options.timeout ?? global::ROLLING_RESTART_SECONDS };
    operation::run_steps("the rolling restart", timeouts, check, |servers| {
        for server in servers {
            restart_without_failover(server, options.upgrade, limit);
            server.cluster.wait_until_healthy(limit);
        }
        servers
    })
}

/// Resumes all suspended servers and restarts all that have exited. Returns them once they are healthy.
///
/// `servers::revive_all(options?: map) -> array`
///
/// Option `timeout: seconds = 120`.
/// Option `cluster: Cluster`: the current one by default.
/// Errors: those of `wait::poll`, `server.resume` and `server.restart`.
/// arangosh equivalent: `instanceManager.reStartInstance()`, `instanceManager.continueServerWaitOk()`.
///
/// ```rhai
/// let server = cluster::find("dbserver1");
/// server.kill();
/// assert::equal(servers::revive_all(), [server]);
/// ```
fn revive_all() { revive_all(#{}) }
fn revive_all(options) {
    let options = errors::check_options(options, #{
        timeout: #{ type: "seconds", "default": 120 },
        cluster: "Cluster",
    });

    let check = || {
        let states = operation::cluster_in(options).servers().map(|server| server.state());
        let down = states.filter(|state| state != "running");
        let actions = down.map(|state| if state in ["suspended", "unreachable"] { "resume" } else { "restart" });
        operation::controlled_cluster_in(options, actions)
    };

    // No other server starts without the agency. The wait comes last, as a user needs a coordinator for it.
    operation::run_steps("the revival", options, check, |cluster| {
        let agents = revive(cluster, ["agent"]);
        let revived = agents + revive(cluster, ["dbserver", "coordinator", "single"]);
        cluster.wait_until_healthy(#{ servers: revived, timeout: options.timeout });
        revived
    })
}

/// Brings back the servers with these roles that are down, and returns them.
private fn revive(cluster, roles) {
    let down = roles.map(|role| cluster.servers(role)).flat().filter(|server| server.state() != "running");
    for server in down {
        operation::bring_back(server, server.state());
    }
    down
}

/// Restarts one server so that the supervision does not replace it. `limit` is a map with the `timeout` of each wait.
///
/// A DB-server is down only in maintenance mode, and resigns before that, because the supervision runs no jobs in that
/// mode. If the mode is on already, it is left as it is. Other servers hold no shards, and need neither step: a new
/// leader of the agency waits for heartbeats before it fails anyone over.
private fn restart_without_failover(server, upgrade, limit) {
    let cluster = server.cluster;
    let location = limit + #{ cluster: cluster };
    let restart = || {
        if upgrade {
            upgrade_data(server);
        }
        server.restart();
        if server.role == "agent" {
            agents::wait_until_ready(location);
        }
    };
    let start_again = || if server.state() in ["stopped", "unreachable"] { server.restart() };
    let down = #{ left_behind: `${server} may still be down; servers::revive_all() starts it` };

    let is_in_maintenance = || model::read(cluster, [global::MAINTENANCE]).is_in_maintenance();
    if server.role != "dbserver" || wait::retry(is_in_maintenance, limit) {
        return errors::finally(restart, start_again, down);
    }

    let eligible = wait::retry(|| store::eligible_servers(cluster), limit);
    if server.id in eligible && eligible.len() > 1 {
        resign(server, limit);
    }

    // Turning maintenance mode off is the more urgent cleanup.
    errors::finally(|| during_maintenance(location, restart), start_again, down);
}

/// Lets a DB-server resign. Throws as soon as another client starts a maintenance, during which no job runs.
private fn resign(server, limit) {
    let job = jobs::resign_leadership(server, limit);
    wait::poll(|| {
        let state = job.state();
        if state in ["Finished", "Failed"] {
            return true;
        }
        if model::read(server.cluster, [global::MAINTENANCE]).is_in_maintenance() {
            let problem = `another client has started a maintenance, so ${server} cannot resign in ${job}`;
            throw errors::of_kind("change.refused", `${problem}; try again when that has ended`);
        }
        state
    }, limit + #{ label: `${job} to finish` });
    job.wait_until_finished(limit);
}

/// Applies a `change` that switches maintenance mode `on` or off. `options` has `wait`, `cluster` and `timeout`.
private fn switch_maintenance(change, on, options) {
    let prepare = || {
        let cluster = operation::cluster_in(options);
        #{ cluster: cluster, agency: cluster.agency() }
    };
    let write = |target| {
        model::apply(target.agency, change, #{ timeout: options.timeout ?? global::SWITCH_SECONDS });
        target.cluster
    };

    operation::write_prepared("the switch of maintenance mode", options, prepare, write, |cluster| {
        if options.wait && cluster.capabilities().supervision != false {
            wait_for_mode(cluster.agency(), on, options.timeout);
        }
    })
}

/// Waits until the supervision has followed a switch of maintenance mode, or another client has switched it back.
private fn wait_for_mode(agency, on, timeout) {
    let wanted = if on { "Maintenance" } else { "Normal" };
    let paths = [global::MAINTENANCE, "Supervision/State/Mode"];
    wait::poll(|| {
        let supervision = agency.read(paths)?.arango?.Supervision ?? #{};
        let mode = supervision?.State?.Mode ?? wanted;
        let is_overruled = ("Maintenance" in supervision) != on;
        if mode == wanted || is_overruled { true } else { mode }
    }, #{ label: `the supervision to be in the mode ${wanted}`, agency: agency, watch: paths, timeout: timeout });
}

/// Calls `action` in maintenance mode. If this has started the mode, it ends it, even after an error. `location` has
/// `cluster` and `timeout`.
private fn during_maintenance(location, action) {
    let read_time = || model::read(location.cluster, [global::MAINTENANCE]).time();
    let now = wait::retry(read_time, #{ timeout: location.timeout });
    if now == () {
        throw errors::of_kind("change.refused", "a maintenance needs the cluster's time, which is unknown; try again");
    }
    let own = #{ "until": now.to_int() + global::OWN_MAINTENANCE_SECONDS };

    let work = || {
        switch_maintenance(own + #{ type: "own_maintenance_on" }, true, location + #{ wait: true });
        action.call();
    };
    let end = || switch_maintenance(own + #{ type: "own_maintenance_off" }, false, location + #{ wait: false });
    errors::finally(work, end, #{
        left_behind: "maintenance mode may prevent failovers for an hour; servers::set_maintenance(false) ends it",
    });
}

/// Stops a real arangod and lets it upgrade its data. The emulator's servers have nothing to upgrade.
private fn upgrade_data(server) {
    let arangod = server.cluster.snapshot().options?.arangod;
    if arangod == () {
        return;
    }

    server.stop();
    let arguments = server.status().arguments + ["--database.auto-upgrade", "true"];
    let status = process::run(arangod, arguments);
    if status.status != "TERMINATED" || status.exit != 0 {
        let message = `the upgrade of ${server.name} failed: ${term::compact(status)}`;
        throw errors::of_kind("cluster.upgrade_failed", message, #{ server: server.name, exit_status: status });
    }
}
