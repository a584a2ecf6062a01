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

// The instance of each handle, by `identity_of`. With it, a handle stays with its cluster if the target changes.
const INSTANCES = cell::create(#{});

// The `details` of the servers' version by the number of their cluster. They are requested once.
const BUILDS = cell::create(#{});

// The members of the managers that name servers.
const SERVER_MEMBERS = ["agencyEndpoint", "agencyInstances", "arangods", "endpoint", "endpoints", "url", "urls"];

// The values assigned to those members, by names such as `agencyMgr.urls`. A list may change after its assignment.
const ASSIGNED = js::object();

// The handles of the agents by the number of their cluster. Scripts can change their addresses.
const AGENTS = js::object();

// The lists of servers that scripts have got from the managers and may edit, by cluster number and then by member.
const LISTS = js::object();

// The keys are the numbers of clusters, each with a server that has been found in it.
const VERIFIED = js::object();

/// Records an assignment to a member of a manager for `managed_cluster`, and returns the value.
///
/// `servers::record_assignment(manager: string, name: string, value: any) -> any`
fn record_assignment(manager, name, value) {
    if name in global::SERVER_MEMBERS {
        js::set_member(global::ASSIGNED, `${manager}.${name}`, value);
    }
    value
}

/// Records an assignment to a member of a handle, after which `managed_cluster` checks the agents. Returns the value.
///
/// `servers::record_change_of_handle(name: string, value: any) -> any`
fn record_change_of_handle(name, value) {
    record_assignment("server", name, ());
    value
}

/// Returns the value of a member that lists servers. An edit of it lasts, and `managed_cluster` checks it.
///
/// `servers::member_list(member: string, present: List) -> List`
fn member_list(member, present) {
    let number = `${cluster::current().number}`;
    let lists = js::get(global::LISTS, number) ?? js::object();
    js::set_member(global::LISTS, number, lists);

    if !js::is_equal(js::get(lists, member)?.original, present) {
        js::set_member(lists, member, js::object(#{ original: present, value: js::list().concat(present) }));
    }
    js::get(lists, member).value
}

/// Returns the run's cluster, on which the managers act, unless a script has given them servers of another one.
///
/// `servers::managed_cluster() -> Cluster`
///
/// Errors: `cluster.unknown_server`.
fn managed_cluster() { checked_cluster(cluster::current()) }

private fn checked_cluster(current) {
    for entry in js::entries(js::get(global::LISTS, `${current.number}`) ?? js::object()) {
        if !js::is_equal(entry[1].value, entry[1].original) {
            check_member(current, entry[0], entry[1].value);
        }
    }
    if js::is_empty(global::ASSIGNED) {
        return current;
    }

    for entry in js::entries(global::ASSIGNED) {
        check_member(current, entry[0], entry[1]);
    }
    check_member(current, "agencyMgr.agencyInstances", js::get(global::AGENTS, `${current.number}`));
    current
}

/// Throws unless the value of a member, a server or a list of them, belongs to a cluster.
private fn check_member(current, member, value) {
    for server in js::list().concat(value) {
        if !js::truthy(server) {
            continue;
        }
        let key = `${current.number} ${identity_of(server)}`;
        if key in global::VERIFIED {
            continue;
        }

        try {
            instance_in(current, server);
        } catch (error) {
            if errors::normalize(error).kind != "cluster.unknown_server" { throw; }
            if has_addresses_in(current, server) { continue; }
            let problem = `${member} names a server outside the run's cluster, on which alone the managers act`;
            throw errors::of_kind("cluster.unknown_server", `${problem}: ${errors::normalize(error).message}`);
        }
        js::set_member(global::VERIFIED, key, true);
    }
}

/// Returns whether a server has only addresses of a cluster, whatever their schemes, paths and names for loopback.
private fn has_addresses_in(owner, server) {
    let addresses = if type_of(server) == "string" { server.split(",") } else { [server?.url, server?.endpoint] };
    let given = addresses.filter(|address| js::truthy(address)).map(|address| authority_of(address));
    let own = instances_in(owner).map(|instance| authority_of(instance.url));
    !given.is_empty() && given.all(|authority| authority in own)
}

private fn authority_of(address) {
    let authority = `${address}`.split("://")[-1].split("/")[0];
    if authority.starts_with("localhost:") { "127.0.0.1:" + authority.split(":")[1] } else { authority }
}

/// Returns the agency of `managed_cluster`.
///
/// `servers::agency() -> Agency`
fn agency() { managed_cluster().agency() }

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
fn instance_of(server) { known_instance(server) ?? instance_in(managed_cluster(), server) }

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
    let instances = if js::truthy(server) { [instance_of(server)] } else { instances_in(managed_cluster()) };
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

        if status.role == "agent" {
            let number = `${instance.cluster.number}`;
            let agents = js::get(global::AGENTS, number) ?? js::list();
            js::set_member(global::AGENTS, number, agents.concat(handles[key]));
        }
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
    let instances = instances_in(checked_cluster(cluster::of_target()));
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
private fn all_instances() { instances_in(managed_cluster()) }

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

/// Throws `usage.target` if `arango` has left the run's cluster, on which the function `name` acts.
///
/// `servers::require_own_cluster(name: string) -> ()`
fn require_own_cluster(name) {
    let is_elsewhere = false;
    // A connection whose cluster cannot be found, such as one to a server that is down, is no evidence of another.
    try { is_elsewhere = arango::cluster_of(arango::origin()) != cluster::current(); } catch {}
    if is_elsewhere {
        let problem = `${name} acts on the run's cluster, but arango is connected to another one`;
        throw errors::of_kind("usage.target", `${problem}; make that the target, or reconnect`);
    }
}
