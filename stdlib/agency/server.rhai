//! The methods of a server for reboot ids, removal and failure points. `agencysh doc server` lists all its methods.

import "agency/support/requests" as requests;
import "options" as options;
import "wait" as wait;

const FAIL_POINTS_PATH = "/_admin/debug/failat";

/// Returns the reboot id of a server, which each start increments; `()` for an unregistered server, such as an agent.
///
/// `server.reboot_id() -> integer | ()`
///
/// Errors: those of `agency.get`.
/// arangosh equivalent: `agencyMgr.getServerRebootId(serverId)`.
///
/// ```rhai
/// assert::equal(cluster::current().find("dbserver1").reboot_id(), 1);
/// ```
fn reboot_id() {
    this.cluster.agency().get(reboot_id_path(this))
}

/// Increments the reboot id of a server, so that the cluster believes that it has restarted. Returns the new id.
///
/// `server.bump_reboot_id() -> integer`
///
/// Errors: `cluster.unknown_server` if it has no reboot id; those of `agency.update`.
/// arangosh equivalent: `agencyMgr.bumpServerRebootId(serverId)`.
///
/// ```rhai
/// assert::equal(cluster::current().find("dbserver1").bump_reboot_id(), 2);
/// ```
fn bump_reboot_id() {
    let server = this;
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
/// `server.remove(options?: map) -> ()`
///
/// It is no error if the server has been removed already. Option: `timeout` (120 s).
/// Errors: `wait.timeout`, after which the coordinator may still complete the removal; `cluster.no_coordinator`;
/// `agency.unauthorized` and `agency.forbidden`; `usage.role` for an agent.
/// arangosh equivalent: `agencyMgr.removeServerFromAgency(serverId)`.
///
/// ```rhai
/// let server = cluster::current().add_dbserver();
/// server.kill();
/// server.remove();
/// assert(server !in cluster::current().servers());
/// ```
fn remove() { this.remove(#{}) }
fn remove(options) {
    let timeout = options::checked(options, #{ timeout: 120 }).timeout;
    let server = this;
    if server.role == "agent" {
        throw errors::of_kind("usage.role", `only DB-servers and coordinators can be removed, not ${server.name}`);
    }

    let deadline = time::monotonic() + timeout;
    wait::poll(|| try_remove(server, deadline), #{ label: `the removal of ${server.name}`, timeout: timeout });
}

/// Returns whether a server supports failure points, which release builds of arangod do not.
///
/// `server.supports_fail_points() -> boolean`
///
/// Errors: those of `server.request`.
/// arangosh equivalent: `instanceManager.debugCanUseFailAt()`.
///
/// ```rhai
/// assert(cluster::current().find("dbserver1").supports_fail_points());
/// ```
fn supports_fail_points() {
    this.request("GET", global::FAIL_POINTS_PATH).body == "true"
}

/// Sets a failure point: the server fails whenever it reaches that point in its code.
///
/// `server.fail_at(point: string) -> ()`
///
/// Errors: `cluster.unsupported` if the server has no failure points; `cluster.refused`.
/// arangosh equivalent: `instanceManager.debugSetFailAt(point, role, url)`.
///
/// ```rhai
/// cluster::current().find("dbserver1").fail_at("LogicalCollection::insert");
/// ```
fn fail_at(point) { fail_point_request(this, "PUT", fail_point_path(point)); () }

/// Clears a failure point of a server, or all of them.
///
/// `server.clear_fail_at(point?: string) -> ()`
///
/// Errors: as for `fail_at`.
/// arangosh equivalent: `instanceManager.debugClearFailAt(point, role, url)`.
///
/// ```rhai
/// cluster::current().find("dbserver1").clear_fail_at("LogicalCollection::insert");
/// ```
fn clear_fail_at() { this.clear_fail_at(()) }
fn clear_fail_at(point) {
    let path = if point == () { global::FAIL_POINTS_PATH } else { fail_point_path(point) };
    fail_point_request(this, "DELETE", path);
    ()
}

/// Lists the failure points that are set on a server.
///
/// `server.fail_points() -> array`
///
/// Errors: as for `fail_at`.
/// arangosh equivalent: `instance.debugGetFailurePoints()`.
///
/// ```rhai
/// cluster::current().find("dbserver1").fail_at("SynchronizeShard::disable");
/// assert::equal(cluster::current().find("dbserver1").fail_points(), ["SynchronizeShard::disable"]);
/// ```
fn fail_points() {
    json::parse(fail_point_request(this, "GET", `${global::FAIL_POINTS_PATH}/all`))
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

private fn fail_point_path(point) {
    // Without a name, the request would apply to all failure points.
    if type_of(point) != "string" || point == "" {
        throw errors::of_kind("argument.invalid", `a failure point needs a name, not ${term::compact(point)}`);
    }
    `${global::FAIL_POINTS_PATH}/${js::encode_uri_component(point)}`
}

/// Sends a request about failure points, and returns the body of the response.
private fn fail_point_request(server, method, path) {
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
