//! Health and registration of servers, according to the agency.
//!
//!     import "health" as health;
//!     wait::wait_for(health::failed_pred(m, "dbserver1"));
//!
//! `m` is as in `agency_manager`. A server is given by its id; with a cluster also by name, short name, URL or
//! endpoint.

import "agency_calls" as calls;
import "agency_keys" as keys;
import "agency_manager" as am;
import "wait" as wait;

/// Returns the reboot id of a server, which each start increments; `()` if the server has never registered.
///
/// `health::reboot_id(m: map | Agency, server: string) -> integer | ()`
///
/// Errors: as for `agency_manager::get_at`.
/// arangosh equivalent: `agencyMgr.getServerRebootId(serverId)`.
///
/// ```rhai
/// import "health" as health;
/// let dbserver = cluster::current().find("dbserver1");
/// dbserver.restart();
/// assert::equal(health::reboot_id(agency::current(), dbserver.id), 2);
/// ```
fn reboot_id(m, server) {
    am::get_at(m, reboot_id_key(id_of(m, server)))
}

/// Increments the reboot id of a server, as a restart does, and returns the new one.
///
/// `health::bump_reboot_id(m: map | Agency, server: string) -> integer`
///
/// Errors: `health.unknown_server` if it has no reboot id; as for `agency_manager::update`.
/// arangosh equivalent: `agencyMgr.bumpServerRebootId(serverId)`.
///
/// ```rhai
/// import "health" as health;
/// let dbserver = cluster::current().find("dbserver1");
/// assert::equal(health::bump_reboot_id(agency::current(), dbserver.id), 2);
/// ```
fn bump_reboot_id(m, server) {
    let key = reboot_id_key(id_of(m, server));
    let operations = #{};
    operations[key] = #{ "op": "increment" };

    calls::until_applied(key, || {
        let old = am::get_at(m, key);
        if type_of(old) != "i64" {
            let message = `server '${server}' is not in Current/ServersKnown`;
            throw errors::of_kind("health.unknown_server", message, #{ server: server });
        }

        let preconditions = #{};
        preconditions[key] = #{ old: old };
        if am::try_update(m, operations, #{ preconditions: preconditions }).applied { old + 1 } else { () }
    })
}

/// Returns true if a DB-server is registered in Current.
///
/// `health::is_in_current(m: map | Agency, server: string) -> boolean`
///
/// Errors: as for `agency_manager::get_at`.
/// arangosh equivalent: `agencyMgr.isDBServerInCurrent(serverId)`.
///
/// ```rhai
/// import "health" as health;
/// let dbserver = cluster::current().find("dbserver1");
/// assert(health::is_in_current(agency::current(), dbserver.id));
/// ```
fn is_in_current(m, server) {
    am::has_at(m, "Current/DBServers/" + id_of(m, server))
}

/// Returns the status of a server: "GOOD", "BAD" or "FAILED"; `()` if it has no health record.
///
/// `health::status(m: map | Agency, server: string) -> string | ()`
///
/// Errors: as for `agency_manager::get_at`.
///
/// ```rhai
/// import "health" as health;
/// let dbserver = cluster::current().find("dbserver1");
/// assert::equal(health::status(agency::current(), dbserver.id), "GOOD");
/// ```
fn status(m, server) {
    am::get_at(m, status_key(id_of(m, server)))
}

/// Returns true if a server has this status: "GOOD", "BAD" or "FAILED".
///
/// `health::has_status(m: map | Agency, server: string, status: string) -> boolean`
///
/// Errors: `argument.invalid` for any other status; as for `agency_manager::get_at`.
/// arangosh equivalent: `agencyMgr.checkServerHealth(serverId, value)`.
///
/// ```rhai
/// import "health" as health;
/// let dbserver = cluster::current().find("dbserver1");
/// assert(health::has_status(agency::current(), dbserver.id, "GOOD"));
/// ```
fn has_status(m, server, status) {
    if !(status in ["GOOD", "BAD", "FAILED"]) {
        throw errors::of_kind("argument.invalid", `a status must be GOOD, BAD or FAILED, not ${term::compact(status)}`);
    }
    status(m, server) == status
}

/// Returns true if a server is GOOD.
///
/// `health::is_healthy(m: map | Agency, server: string) -> boolean`
///
/// To wait for it, use `healthy_pred`.
/// Errors: as for `agency_manager::get_at`.
/// arangosh equivalent: `agencyMgr.serverHealthy(serverId)`.
///
/// ```rhai
/// import "health" as health;
/// let dbserver = cluster::current().find("dbserver1");
/// assert(health::is_healthy(agency::current(), dbserver.id));
/// ```
fn is_healthy(m, server) {
    has_status(m, server, "GOOD")
}

/// Returns true if a server is FAILED.
///
/// `health::is_failed(m: map | Agency, server: string) -> boolean`
///
/// To wait for it, use `failed_pred`.
/// Errors: as for `agency_manager::get_at`.
/// arangosh equivalent: `agencyMgr.serverFailed(serverId)`.
///
/// ```rhai
/// import "health" as health;
/// let dbserver = cluster::current().find("dbserver1");
/// dbserver.kill();
/// dbserver.wait_until_failed();
/// assert(health::is_failed(agency::current(), dbserver.id));
/// ```
fn is_failed(m, server) {
    has_status(m, server, "FAILED")
}

/// Returns a predicate for `wait::wait_for`: the server is GOOD.
///
/// `health::healthy_pred(m: map | Agency, server: string) -> map`
///
/// Errors: as for `agency_manager::get_at`.
/// arangosh equivalent: the predicate `serverHealthy(serverId)`.
///
/// ```rhai
/// import "health" as health;
/// import "wait" as wait;
/// let dbserver = cluster::current().find("dbserver1");
/// dbserver.restart();
/// wait::wait_for(health::healthy_pred(agency::current(), dbserver.id));
/// ```
fn healthy_pred(m, server) {
    status_pred(m, server, "GOOD")
}

/// Returns a predicate for `wait::wait_for`: the server is FAILED.
///
/// `health::failed_pred(m: map | Agency, server: string) -> map`
///
/// Errors: as for `agency_manager::get_at`.
/// arangosh equivalent: the predicate `serverFailed(serverId)`.
///
/// ```rhai
/// import "health" as health;
/// import "wait" as wait;
/// let dbserver = cluster::current().find("dbserver1");
/// dbserver.kill();
/// wait::wait_for(health::failed_pred(agency::current(), dbserver.id));
/// ```
fn failed_pred(m, server) {
    status_pred(m, server, "FAILED")
}

/// Returns a predicate for `wait::wait_for`: there are health records, and all are GOOD.
///
/// `health::all_healthy_pred(m: map | Agency) -> map`
///
/// With a cluster, each of its DB-servers and coordinators must have a record.
/// Errors: as for `agency_manager::get_at`.
/// arangosh equivalent: the predicate `allServersHealthy()`.
///
/// ```rhai
/// import "health" as health;
/// import "wait" as wait;
/// wait::wait_for(health::all_healthy_pred(agency::current()), #{ timeout: 30 });
/// ```
fn all_healthy_pred(m) {
    wait::predicate("all servers are GOOD", calls::agency_of(m, #{}), ["Supervision/Health"], || all_healthy(m))
}

/// Waits until `Plan/Version` is at least `version`, and returns it.
///
/// `health::wait_plan_version(m: map | Agency, version: integer, options?: map) -> integer`
///
/// `options` are as for `wait::wait_for`.
/// Errors: as for `wait::wait_for`.
///
/// ```rhai
/// import "health" as health;
/// let agency = agency::current();
/// let version = agency.get("Plan/Version");
/// agency.increment("Plan/Version");
/// assert::equal(health::wait_plan_version(agency, version + 1), version + 1);
/// ```
fn wait_plan_version(m, version) {
    wait_plan_version(m, version, #{})
}

fn wait_plan_version(m, version, options) {
    if type_of(version) != "i64" {
        throw errors::of_kind("argument.invalid", `a version must be an integer, not ${term::compact(version)}`);
    }

    let predicate = #{
        check: || {
            let actual = am::get_at(m, "Plan/Version");
            let is_reached = type_of(actual) == "i64" && actual >= version;
            if is_reached { true } else { `Plan/Version is ${term::compact(actual)}, expected ${version}` }
        },
        agency: calls::agency_of(m, #{}),
        paths: ["Plan/Version"],
        label: `Plan/Version ${version}`,
    };

    wait::wait_for(predicate, options);
    am::get_at(m, "Plan/Version")
}

private fn status_pred(m, server, expected) {
    let id = id_of(m, server);
    let key = status_key(id);
    let check = || {
        let actual = am::get_at(m, key);
        if actual == expected {
            true
        } else if actual == () {
            `${id} has no health record`
        } else {
            `${id} is ${actual}, expected ${expected}`
        }
    };
    wait::predicate(`${server} is ${expected}`, calls::agency_of(m, #{}), [key], check)
}

/// `true`, or the servers that are not GOOD.
private fn all_healthy(m) {
    let records = am::get_at(m, "Supervision/Health", #{});
    let cluster = calls::cluster_of(m);
    let servers = if cluster == () { [] } else { cluster.instances() };

    let problems = [];
    for server in servers {
        let needs_record = server.role in ["dbserver", "coordinator"] && server.id != () && server.state != "stopped";
        if needs_record && !(server.id in records) {
            problems.push(`${server.name} has no health record`);
        }
    }

    for id in records.keys() {
        if records[id].Status != "GOOD" {
            problems.push(`${id} is ${records[id].Status ?? "without a status"}`);
        }
    }

    if !problems.is_empty() {
        keys::joined(problems)
    } else if records.is_empty() {
        "there are no health records"
    } else {
        true
    }
}

private fn status_key(id) {
    `Supervision/Health/${id}/Status`
}

private fn reboot_id_key(id) {
    `Current/ServersKnown/${id}/rebootId`
}

private fn id_of(m, server) {
    if type_of(server) == "Instance" {
        return server.id;
    }
    if type_of(server) != "string" || server == "" {
        let message = `a server must be an instance, an id or a name, not ${term::compact(server)}`;
        throw errors::of_kind("argument.type", message);
    }

    let cluster = calls::cluster_of(m);
    // an id is not looked up, as the agency may know servers that the cluster does not
    let is_id = server.starts_with("PRMR-") || server.starts_with("CRDN-");
    if cluster == () || is_id { server } else { cluster.find(server).id }
}
