//! Requests to a coordinator of a cluster.
//!
//!     import "agency_manager" as am;
//!     import "coordinator" as coordinator;
//!     print(coordinator::send(am::current(), "GET", "/_admin/cluster/numberOfServers").code);

/// Sends an HTTP request to the first running coordinator that is reachable, and returns the response.
///
/// `coordinator::send(m: map, method: string, path: string, options?: map) -> map`
///
/// `m` is a manager with a cluster. `options` are as for `instance.request`: `json`, `timeout`. Returns `code`, `body`
/// and the other members that `instance.request` returns, whatever the status.
/// Errors: `agency.no_cluster` when `m` has none; `cluster.no_coordinator` when none is running; those of
/// `instance.request` when none is reachable.
/// arangosh equivalent: `arango.POST` and the like, which used the current server of the shell.
///
/// ```rhai
/// import "agency_manager" as am;
/// import "coordinator" as coordinator;
/// let manager = am::current();
/// assert::equal(coordinator::send(manager, "GET", "/_api/version").code, 200);
/// ```
fn send(m, method, path) {
    send(m, method, path, #{})
}

fn send(m, method, path, options) {
    let failure = ();
    for coordinator in running_coordinators(m) {
        try {
            return coordinator.request(method, path, options);
        } catch (error) {
            // only without a connection it is certain that the request was not received
            if errors::normalize(error).kind != "http.unreachable" {
                throw error;
            }
            failure = error;
        }
    }
    throw failure;
}

/// Sends an HTTP request to a coordinator and returns the parsed body; throws unless the status is 2xx.
///
/// `coordinator::result_of(m: map, method: string, path: string, options?: map) -> any`
///
/// Arguments are as for `send`. An empty body is `()`.
/// Errors: as for `send`; `agency.unauthorized` (401), `agency.forbidden` (403), `agency.precondition_failed` (412) and
/// `agency.bad_response` for other statuses, each with `code`, and `body` in the context.
///
/// ```rhai
/// import "agency_manager" as am;
/// import "coordinator" as coordinator;
/// let manager = am::current();
/// assert::equal(coordinator::result_of(manager, "GET", "/_api/version").server, "arango");
/// ```
fn result_of(m, method, path) {
    result_of(m, method, path, #{})
}

fn result_of(m, method, path, options) {
    let response = send(m, method, path, options);
    if response.code < 200 || response.code > 299 {
        throw status_error(response, method, path);
    }
    if response.body == "" { () } else { json::parse(response.body) }
}

/// Returns the error for a response whose status is not 2xx.
///
/// `coordinator::status_error(response: map, method: string, path: string) -> map`
///
/// `response` is the result of `send` for `method` and `path`.
///
/// ```rhai
/// import "coordinator" as coordinator;
/// let error = coordinator::status_error(#{ code: 403, body: "" }, "GET", "/x");
/// assert::equal(error.kind, "agency.forbidden");
/// assert::equal(error.code, 403);
/// ```
fn status_error(response, method, path) {
    let kind = switch response.code {
        401 => "agency.unauthorized",
        403 => "agency.forbidden",
        412 => "agency.precondition_failed",
        _ => "agency.bad_response",
    };
    let message = `${method} ${path} failed with status ${response.code}`;

    let error = errors::of_kind(kind, message, #{ op: method, path: path, body: response.body });
    error.code = response.code;
    error
}

/// Returns the id of a server.
///
/// `coordinator::server_id(m: map, server: string | Instance) -> string`
///
/// `server` is an `Instance`, or an id, short name, name, URL or endpoint. A name that the cluster does not know is
/// returned unchanged.
/// Errors: `argument.type` for any other type.
///
/// ```rhai
/// import "agency_manager" as am;
/// import "coordinator" as coordinator;
/// let manager = am::current();
/// assert::equal(coordinator::server_id(manager, "dbserver1"), cluster::current().find("dbserver1").id);
/// ```
fn server_id(m, server) {
    if type_of(server) == "Instance" {
        return server.id;
    }
    if type_of(server) != "string" || server == "" {
        let message = `a server must be an instance, an id or a name, not ${term::compact(server)}`;
        throw errors::of_kind("argument.type", message);
    }

    if type_of(m) == "map" && m.cluster != () {
        try {
            return m.cluster.find(server).id ?? server;
        } catch (error) {
            if errors::normalize(error).kind != "cluster.unknown_server" {
                throw error;
            }
        }
    }
    server
}

private fn running_coordinators(m) {
    if type_of(m) != "map" || m.cluster == () {
        throw errors::of_kind("agency.no_cluster", "a coordinator is needed, but there is no cluster, only an agency");
    }

    let coordinators = m.cluster.instances("coordinator").filter(|coordinator| coordinator.state == "running");
    if coordinators.is_empty() {
        throw errors::of_kind("cluster.no_coordinator", "no coordinator is running");
    }
    coordinators
}
