//! The cluster that translated scripts see, and the handles of its servers.
//!
//! ```rhai
//! import "arangosh/support/servers" as servers;
//! assert(servers::with_role("agent")[0].isAgent());
//! ```

import "arangosh/support/requests" as requests;

// Scripts store members of their own in a handle, so there is only one for each server.
const HANDLES = js::object();

// The `cluster` of a run that has only the endpoint of a coordinator.
const ADOPTED = js::object();

/// Returns the cluster of the run; for a run with only an endpoint, the cluster behind that.
///
/// `servers::current() -> Cluster`
///
/// Errors: `cluster.start`; those of the server at the endpoint.
fn current() {
    let adopted = global::ADOPTED;
    if js::is_empty(adopted) {
        try {
            return cluster::current();
        } catch (error) {
            if errors::normalize(error).kind != "cluster.not_ours" { throw; }
        }
        adopted.cluster = adopt();
    }
    adopted.cluster
}

/// Returns the agency of that cluster.
///
/// `servers::agency() -> Agency`
fn agency() { cluster::agency(current()) }

/// Lists the servers with a role, or all: agents, DB-servers, coordinators.
///
/// `servers::with_role(role?: string) -> [server]`
fn with_role() { with_role(()) }
fn with_role(role) {
    let instances = all_instances().filter(|instance| role == () || instance.role == role);
    js::list(instances.map(|instance| handle_of(instance)))
}

/// Finds the instance for a handle, an id, a name, a short name, a URL or an endpoint.
///
/// `servers::instance_of(server: any) -> Server`
///
/// Errors: `cluster.unknown_server`.
fn instance_of(server) { current().find(if type_of(server) == "string" { server } else { server.name }) }

/// Finds the instance that `arango` is connected to.
///
/// `servers::current_instance() -> Server`
///
/// Errors: `cluster.unknown_server`.
fn current_instance() { current().find(http::endpoint_to_url(arango::endpoint())) }

/// Lists the instances that match a role and a server, both optional.
///
/// `servers::matching(role: any, server: any) -> array`
///
/// Errors: `cluster.unknown_server`.
fn matching(role, server) {
    let instances = if js::truthy(server) { [instance_of(server)] } else { all_instances() };
    instances.filter(|instance| !js::truthy(role) || instance.role == role)
}

/// Finds the instance with a process id, which is a stand-in for servers inside this process.
///
/// `servers::instance_with_pid(pid: integer) -> Server | ()`
fn instance_with_pid(pid) {
    // a script that signals a process of its own must not start the run's servers
    if js::is_empty(global::HANDLES) {
        return;
    }
    all_instances().find(|instance| instance.pid == pid)
}

/// Returns the handle of an instance.
///
/// `servers::handle_of(instance: Server) -> server`
fn handle_of(instance) {
    let handles = global::HANDLES;
    let key = `${instance.cluster.number}/${instance.name}`;
    if !(key in handles) {
        let status = instance.status();
        handles[key] = js::assign(js::create(js::require("arangosh/server")), #{
            endpoint: status.endpoint,
            id: status.id,
            instanceRole: status.role,
            name: status.name,
            port: status.port,
            url: status.url,
        });
    }
    handles[key]
}

/// Lists the servers that clients talk to: the coordinators, or the agents if there are none.
///
/// `servers::frontends() -> [server]`
fn frontends() {
    let coordinators = with_role("coordinator");
    if js::is_empty(coordinators) { with_role("agent") } else { coordinators }
}

/// Returns the options of arangosh's test runner that describe the cluster.
///
/// `servers::options() -> Object`
fn options() {
    let cluster = current();
    js::object(#{
        agencySize: matching("agent", ()).len(),
        cluster: true,
        coordinators: matching("coordinator", ()).len(),
        dbServers: matching("dbserver", ()).len(),
        isInstrumented: false,
        skipServerJS: !cluster.capabilities().real_servers,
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

/// Adopts the cluster of the coordinator that the run is connected to.
private fn adopt() {
    let members = #{ agents: [], dbservers: [], coordinators: [] };
    let health = js::plain(requests::send("GET", "/_admin/cluster/health").Health);

    for id in health.keys() {
        let group = switch id.split("-")[0] {
            "AGNT" => "agents",
            "CRDN" => "coordinators",
            _ => "dbservers",
        };
        members[group].push(#{ endpoint: health[id].Endpoint, id: id });
    }

    cluster::adopt(members)
}

/// Lists all servers. Unlike `cluster.servers`, arangosh keeps those that have been removed from the agency.
private fn all_instances() {
    let cluster = current();
    cluster::snapshot(cluster).arangods.map(|server| cluster::find(cluster, server.name))
}
