//! The cluster that translated scripts see, and the handles of its servers.
//!
//! ```rhai
//! import "<stdlib>/arangosh/support/servers" as servers;
//! assert(servers::with_role("agent")[0].isAgent());
//! ```

import "<stdlib>/arangosh/support/requests" as requests;
import "<stdlib>/arangosh/support/values" as values;

// In this file, an *instance* is our own `Server`, and a *handle* is the object of `arangosh/server` for it.
// Scripts store members of their own in a handle, so there is only one for each server.
const HANDLES = js::object();

// The instance of each handle, by `identity_of`. Scripts can change the members of a handle.
const INSTANCES = cell::create(#{});

// The `details` of the servers' version by the number of their cluster. They are requested once.
const BUILDS = cell::create(#{});

// The members of the managers that name servers.
const SERVER_MEMBERS = ["agencyEndpoint", "agencyInstances", "arangods", "endpoint", "endpoints", "url", "urls"];

/// Returns a value for a member of a manager, unless it names a server of another cluster than the target.
///
/// `servers::checked_member(manager: string, name: string, value: any) -> any`
///
/// Errors: `cluster.unknown_server`.
fn checked_member(manager, name, value) {
    if name !in global::SERVER_MEMBERS {
        return value;
    }
    for server in js::list().concat(value) {
        if js::truthy(server) && !has_own_addresses(server) {
            check_known(`${manager}.${name}`, server);
        }
    }
    value
}

/// Returns whether a server has addresses, and only those of the target.
private fn has_own_addresses(server) {
    let addresses = if type_of(server) == "string" { server.split(",") } else { [server?.url, server?.endpoint] };
    let given = addresses.filter(|address| js::truthy(address));
    !given.is_empty() && given.all(|address| cluster::has_address(`${address}`))
}

private fn check_known(member, server) {
    try {
        instance_in(cluster::of_target(), server);
    } catch (error) {
        if errors::normalize(error).kind != "cluster.unknown_server" { throw; }
        let problem = `${member} names a server outside the run's cluster, on which alone the managers act`;
        throw errors::of_kind("cluster.unknown_server", `${problem}: ${errors::normalize(error).message}`);
    }
}

/// Returns `global.instanceManager`: that of the test framework, or else ours.
///
/// `servers::manager() -> Object`
fn manager() {
    // In a child shell of the framework, its own helper creates the manager.
    if !js::globals().hasOwnProperty("instanceManager") {
        let helper = js::require("@arangodb/test-helper");
        if "getInstanceInfo" in js::keys(helper) {
            return helper.getInstanceInfo();
        }
    }
    js::globals().instanceManager
}

/// Lists the servers with a role, or all: agents, DB-servers, coordinators.
///
/// `servers::with_role(role?: string) -> [server]`
fn with_role() { with_role(()) }
fn with_role(role) {
    let instances = all_instances().filter(|instance| role == () || instance.role == role);
    js::list(instances.map(|instance| handle_of(instance)))
}

/// Finds the instance for a handle, a structure, an id, a name, a short name, a URL or an endpoint.
///
/// `servers::instance_of(server: any) -> Server`
///
/// A handle or a `Server` stays with its cluster. Anything else has to belong to that of the run.
/// Errors: `cluster.unknown_server`.
fn instance_of(server) { known_instance(server) ?? instance_in(cluster::current(), server) }

/// Like `instance_of`, but the server has to belong to the given cluster.
///
/// `servers::instance_in(owner: Cluster, server: any) -> Server`
///
/// Errors: `cluster.unknown_server`.
fn instance_in(owner, server) {
    if type_of(server) == "string" {
        return owner.find(server);
    }
    let known = known_instance(server);
    if known?.cluster?.number == owner.number {
        return known;
    }

    // All clusters use the same names, and a copy of a cluster even has the same ids.
    let addresses = [server?.url, server?.endpoint].filter(|address| js::truthy(address));
    let instance = owner.find(addresses.get(0) ?? server?.id ?? server.name);
    let has_other_id = js::truthy(server?.id) && instance.id != () && instance.id != server.id;
    if has_other_id || addresses.some(|address| owner.find(address) != instance) {
        throw errors::of_kind("cluster.unknown_server", `the cluster has no server '${identity_of(server)}'`);
    }
    instance
}

private fn known_instance(server) {
    if type_of(server) == "Server" { server } else { global::INSTANCES.get().get(identity_of(server)) }
}

private fn identity_of(server) {
    if type_of(server) == "string" {
        return server;
    }
    `${server?.name} ${server?.id} ${server?.url} ${server?.endpoint}`
}

/// Finds the instance that `arango` is connected to.
///
/// `servers::current_instance() -> Server`
///
/// Errors: `cluster.unknown_server`.
fn current_instance() { cluster::find(http::endpoint_to_url(arango::endpoint())) }

/// Lists the instances that match a role and a server, both optional.
///
/// `servers::matching(role: any, server: any) -> array`
///
/// Errors: `cluster.unknown_server`.
fn matching(role, server) {
    let instances = if js::truthy(server) { [instance_of(server)] } else { instances_in(cluster::current()) };
    instances.filter(|instance| !js::truthy(role) || instance.role == role)
}

/// Finds the instance with the given process id. Servers inside this process have stand-in ids.
///
/// `servers::instance_with_pid(pid: integer) -> Server | ()`
fn instance_with_pid(pid) {
    // A script that signals a process of its own must not start the run's servers.
    if js::is_empty(global::HANDLES) {
        return;
    }
    instances_in(cluster::current()).find(|instance| instance.status().pid == pid)
}

/// Returns the handle of an instance.
///
/// `servers::handle_of(instance: Server) -> server`
fn handle_of(instance) {
    let handles = global::HANDLES;
    let key = `${instance.cluster.number}/${instance.name}`;
    if key !in handles {
        let status = instance.status();
        let members = js::object(#{
            endpoint: status.endpoint,
            id: status.id,
            instanceRole: status.role,
            name: status.name,
            port: status.port,
            url: status.url,
        });
        handles[key] = js::set_prototype(members, js::require("arangosh/server"));
        let instances = global::INSTANCES;
        let identity = identity_of(handles[key]);
        instances.modify(|| { this[identity] = instance; });
    }
    handles[key]
}

/// Lists the servers that clients talk to: the coordinators or the single server, or else the agents.
///
/// `servers::frontends() -> [server]`
fn frontends() {
    let frontends = js::filter(with_role(), |server| server.isFrontend());
    if js::is_empty(frontends) { with_role("agent") } else { frontends }
}

/// Returns the endpoint of the first of the `frontends`, also while `arango` has to find its way back to them.
///
/// `servers::first_endpoint() -> string`
fn first_endpoint() {
    let instances = instances_in(cluster::of_target());
    let frontend = instances.find(|instance| instance.role in ["coordinator", "single"]);
    handle_of(frontend ?? instances[0]).endpoint
}

/// Returns the options of arangosh's test runner that describe the cluster.
///
/// `servers::options() -> Object`
fn options() {
    let build = build_details();
    let instances = all_instances();
    let count = |role| instances.filter(|instance| instance.role == role).len();
    js::object(#{
        agencySize: count.call("agent"),
        cluster: count.call("single") == 0,
        coordinators: count.call("coordinator"),
        dbServers: count.call("dbserver"),
        isInstrumented: "true" in [build?.asan, build?.tsan, build?.coverage],
        skipServerJS: (build["v8-version"] ?? "none") in ["none", ""],
    })
}

/// Describes the cluster as plain data, without secrets.
///
/// `servers::structure() -> Object`
fn structure() {
    let frontends = frontends();
    js::object(#{
        arangods: js::map(with_role(), |server| server.getStructure()),
        endpoint: frontends[0].endpoint,
        endpoints: js::map(frontends, "endpoint"),
        options: options(),
        rootDir: fs::temp_dir(),
        url: frontends[0].url,
        urls: js::map(frontends, "url"),
    })
}

/// Returns the build details that the servers report.
private fn build_details() {
    let builds = global::BUILDS;
    let key = `${cluster::current().number}`;
    if key !in builds.get() {
        // A test may have stopped the frontend, and the others may be unreachable.
        let running = instances_in(cluster::current()).filter(|instance| may_respond(instance));
        let instance = running.find(|instance| instance.role == "coordinator") ?? running.get(0);
        if instance == () {
            return #{};
        }
        let details = json::parse(instance.request("GET", "/_api/version?details=true").body).details ?? #{};
        builds.modify(|| { this[key] = details; });
    }
    builds.get()[key]
}

/// Lists all servers. Unlike `cluster::servers`, arangosh keeps those that have been removed from the agency.
private fn all_instances() { instances_in(cluster::current()) }

private fn instances_in(owner) { owner.snapshot().arangods.map(|server| owner.find(server.name)) }

/// Like `requests::raw`, but repeats a refused request as the superuser, to whom arangod reserves some routes.
///
/// `servers::privileged_request(method: string, path: string, body: any) -> Object`
fn privileged_request(method, path, body) {
    let response = requests::raw(method, path, body, #{ api: true });
    if response.code != 403 {
        return response;
    }

    let options = if body == () { #{} } else { #{ json: values::data(body) } };
    let repeated = ();
    try {
        repeated = current_instance().request(method, path, options);
    } catch (error) {
        // The run does not know this server as a part of its cluster, so there is no superuser for it.
        if !errors::normalize(error).kind.starts_with("cluster.") { throw; }
    }
    if repeated == () || repeated.code in [401, 403] {
        return response;
    }

    let parsed = js::parse(repeated.body);
    let result = #{ code: repeated.code, error: repeated.code >= 400, parsedBody: parsed };
    js::assign(js::pick(parsed, ["errorNum", "errorMessage"]), result)
}

/// Returns the value of a metric of an instance, summed over its labels.
///
/// `servers::metric(instance: Server, name: string) -> number`
///
/// Errors: `argument.invalid` if the server has no such metric.
fn metric(instance, name) { js::value(instance.metric(name, #{}, #{ sum: true })) }

/// Returns whether a server might respond to a request.
fn may_respond(instance) { instance.state() in ["running", "unknown"] }
