//! The methods of a server for reboot ids, removal and failure points. `agencysh doc server` lists all its methods.
//! Option `timeout: seconds`: limits the whole call; by default each request has its own timeout.
//!
//! ```rhai
//! let server = cluster::add_dbserver();
//! assert::equal(server.bump_reboot_id(), 2);
//! server.fail_at("SynchronizeShard::disable");
//! assert::equal(server.fail_points(), ["SynchronizeShard::disable"]);
//!
//! server.kill();
//! server.remove();
//! assert(server !in cluster::servers());
//! ```

import "<stdlib>/agency/support/operation" as operation;
import "<stdlib>/agency/support/requests" as requests;

const FAIL_POINTS_PATH = "/_admin/debug/failat";

const REQUEST_OPTIONS = #{ timeout: "seconds" };
const CHANGE_OPTIONS = #{ timeout: #{ type: "seconds", "default": 120 } };

/// Returns the reboot id of a server, which each start increments; `()` for an unregistered server, such as an agent.
///
/// `server.reboot_id(options?: map) -> integer | ()`
///
/// Errors: those of `agency::get`.
/// arangosh equivalent: `agencyMgr.getServerRebootId(serverId)`.
fn Server.reboot_id() { this.reboot_id(#{}) }
fn Server.reboot_id(options) {
    let options = errors::check_options(options, global::REQUEST_OPTIONS);
    this.cluster.agency().get(reboot_id_path(this), options)
}

/// Increments the reboot id of a server, so that the cluster believes that it has restarted. Returns the new id.
///
/// `server.bump_reboot_id(options?: map) -> integer`
///
/// Option `timeout: seconds = 120`.
/// Errors: `cluster.unknown_server` if it has no reboot id; those of `agency::update`.
/// arangosh equivalent: `agencyMgr.bumpServerRebootId(serverId)`.
fn Server.bump_reboot_id() { this.bump_reboot_id(#{}) }
fn Server.bump_reboot_id(options) {
    let options = errors::check_options(options, global::CHANGE_OPTIONS);

    let server = this;
    let next = |id| {
        if id == () {
            throw errors::of_kind("cluster.unknown_server", `${server.name} is not registered in Current/ServersKnown`);
        }
        id + 1
    };
    let agency = server.cluster.agency();
    let write = || agency.update(reboot_id_path(server), next);
    operation::write_once(`the new reboot id of ${server}`, options, write)
}

/// Removes a server from the cluster as soon as it is down and FAILED, and no shard or log needs it.
///
/// `server.remove(options?: map) -> ()`
///
/// The same rule applies as for the `server remove` command. It is not an error if the server has been removed already.
/// The agency has no indexes, so this reads the whole tree once.
/// Option `timeout: seconds = 120`.
/// Errors: those of `wait::poll`, which name the obstacle; those of `agency::write`; `usage.role` for an agent.
/// arangosh equivalent: `agencyMgr.removeServerFromAgency(serverId)`.
fn Server.remove() { this.remove(#{}) }
fn Server.remove(options) {
    let options = errors::check_options(options, global::CHANGE_OPTIONS);

    let server = this;
    if server.role == "agent" {
        throw errors::of_kind("usage.role", `only DB-servers and coordinators can be removed, not ${server.name}`);
    }

    let write = |agency| remove_when_possible(agency, server, options);
    operation::write_prepared(`the removal of ${server}`, options, || server.cluster.agency(), write)
}

/// Returns whether a server supports failure points, which release builds of arangod do not.
///
/// `server.supports_fail_points(options?: map) -> boolean`
///
/// Errors: those of `server.request`.
/// arangosh equivalent: `instanceManager.debugCanUseFailAt()`.
fn Server.supports_fail_points() { this.supports_fail_points(#{}) }
fn Server.supports_fail_points(options) {
    let options = errors::check_options(options, global::REQUEST_OPTIONS);
    let server = this;
    requests::idempotent(options, || server.request("GET", global::FAIL_POINTS_PATH, options)).body == "true"
}

/// Sets a failure point: the server fails whenever it reaches that point in its code.
///
/// `server.fail_at(point: string, options?: map) -> ()`
///
/// Errors: `cluster.unsupported` if the server has no failure points; `cluster.refused`.
/// arangosh equivalent: `instanceManager.debugSetFailAt(point, role, url)`.
fn Server.fail_at(point) { this.fail_at(point, #{}) }
fn Server.fail_at(point, options) {
    let options = errors::check_options(options, global::REQUEST_OPTIONS);
    fail_point_request(this, "PUT", fail_point_path(point), options);
    ()
}

/// Clears a failure point of a server, or all of them.
///
/// `server.clear_fail_at(point?: string, options?: map) -> ()`
///
/// Errors: as for `fail_at`.
/// arangosh equivalent: `instanceManager.debugClearFailAt(point, role, url)`.
fn Server.clear_fail_at() { this.clear_fail_at(#{}) }
fn Server.clear_fail_at(point) {
    if type_of(point) != "map" {
        return this.clear_fail_at(point, #{});
    }
    let options = errors::check_options(point, global::REQUEST_OPTIONS);
    fail_point_request(this, "DELETE", global::FAIL_POINTS_PATH, options);
    ()
}
fn Server.clear_fail_at(point, options) {
    let options = errors::check_options(options, global::REQUEST_OPTIONS);
    fail_point_request(this, "DELETE", fail_point_path(point), options);
    ()
}

/// Lists the failure points that are set on a server.
///
/// `server.fail_points(options?: map) -> array`
///
/// Errors: as for `fail_at`.
/// arangosh equivalent: `instance.debugGetFailurePoints()`.
fn Server.fail_points() { this.fail_points(#{}) }
fn Server.fail_points(options) {
    let options = errors::check_options(options, global::REQUEST_OPTIONS);
    json::parse(fail_point_request(this, "GET", `${global::FAIL_POINTS_PATH}/all`, options))
}

private fn reboot_id_path(server) { `Current/ServersKnown/${server.id}/rebootId` }

private fn remove_when_possible(agency, server, options) {
    let change = #{ type: "remove_server", server: server.id };
    let waiting = #{ wait: true, label: `${server} to become removable` };
    try {
        model::apply(agency, change, options + waiting);
    } catch (error) {
        // An unknown server has been removed already.
        if errors::normalize(error).kind != "usage.name" {
            throw;
        }
    }
}

private fn fail_point_path(point) {
    // Without a name, the request would apply to all failure points.
    if type_of(point) != "string" || point == "" {
        throw errors::of_kind("argument.invalid", `a failure point needs a name, not ${term::compact(point)}`);
    }
    `${global::FAIL_POINTS_PATH}/${http::percent_encode(point)}`
}

/// Sends a request about failure points, and returns the body of the response.
private fn fail_point_request(server, method, path, options) {
    let response = requests::idempotent(options, || server.request(method, path, options));
    let context = #{ server: server.name, code: response.code, body: response.body };

    if response.code in [404, 405, 501] {
        throw errors::of_kind("cluster.unsupported", `${server.name} does not support failure points`, context);
    }
    // A web page comes from a gateway, for example for signing in.
    if response.code != 200 || "html" in (response.headers["content-type"] ?? "") {
        let message = `${method} ${path} failed on ${server.name} with status ${response.code}`;
        throw errors::of_kind("cluster.refused", message, context);
    }
    response.body
}
