//! Operations on the servers of a cluster that combine methods of `Cluster` and `Instance`, for tests.
//!
//!     import "instance_manager" as im;
//!     let c = cluster::current();
//!     im::suspend_and_wait_failed(c, "dbserver1");
//!     im::resume_and_wait_healthy(c);
//!
//! `c` is a `Cluster`, or a map `#{ agency, cluster }` with one. A server is an `Instance`, or an id, name, short name,
//! URL or endpoint.

import "agency_agents" as agents;
import "agency_keys" as keys;
import "coordinator" as coordinator;
import "jobs" as jobs;
import "options" as options;
import "wait" as wait;

const FAIL_POINTS_PATH = "/_admin/debug/failat";

/// Suspends a DB-server or coordinator, waits until its status is FAILED, and returns it.
///
/// `instance_manager::suspend_and_wait_failed(c: Cluster | map, server: Instance | string, options?: map) -> Instance`
///
/// This takes at least the grace period of the supervision. Option: `timeout` (default 120 s).
/// Errors: `cluster.unknown_server`; `cluster.wrong_state` unless the server is running; `usage.role` for an agent,
/// which has no health status; `wait.timeout`.
/// arangosh equivalent: `instanceManager.stopServerWaitFailed(server)`, which did not wait.
///
/// ```rhai
/// import "instance_manager" as im;
/// let quick_failure = #{ supervision_grace_period: 2, supervision_ok_threshold: 1.5 };
/// let cluster = cluster::launch(#{ backend: "embedded", agents: 1, dbservers: 1 } + quick_failure);
/// let server = im::suspend_and_wait_failed(cluster, "dbserver1");
/// assert::equal(server.state, "suspended");
/// assert::equal(cluster.agency().get(`Supervision/Health/${server.id}/Status`), "FAILED");
/// ```
fn suspend_and_wait_failed(c, server) {
    suspend_and_wait_failed(c, server, #{})
}

fn suspend_and_wait_failed(c, server, options) {
    let timeout = options::checked(options, #{ timeout: 120 }).timeout;
    let cluster = cluster_of(c);
    let instance = instance_of(cluster, server);
    if instance.role == "agent" {
        let message = `${instance.name} is an agent; only DB-servers and coordinators have a health status`;
        throw errors::of_kind("usage.role", message);
    }

    instance.suspend();
    instance.wait_until_failed(#{ timeout: timeout });
    instance
}

/// Resumes a suspended server, or all of them, and waits until they are GOOD; agents only have to respond.
///
/// `instance_manager::resume_and_wait_healthy(c: Cluster | map, server?: Instance | string, options?: map) -> array`
///
/// Without `server`, or with `()`, all suspended servers are resumed. Option: `timeout` (default 120 s for each
/// server). Returns the resumed instances.
/// Errors: `cluster.unknown_server`; `cluster.wrong_state` unless the server is suspended; `wait.timeout`.
/// arangosh equivalent: `instanceManager.continueServerWaitOk(server)`, which did not wait.
///
/// ```rhai
/// import "instance_manager" as im;
/// let cluster = cluster::launch(#{ backend: "embedded", agents: 1, dbservers: 2 });
/// for server in cluster.instances("dbserver") { server.suspend(); }
/// assert::equal(im::resume_and_wait_healthy(cluster).map(|server| server.name), ["dbserver1", "dbserver2"]);
/// assert::equal(im::resume_and_wait_healthy(cluster), []);
/// ```
fn resume_and_wait_healthy(c) {
    resume_and_wait_healthy(c, (), #{})
}

fn resume_and_wait_healthy(c, server) {
    resume_and_wait_healthy(c, server, #{})
}

fn resume_and_wait_healthy(c, server, options) {
    let timeout = options::checked(options, #{ timeout: 120 }).timeout;
    let cluster = cluster_of(c);

    let resumed = if server == () {
        resume_all(cluster)
    } else {
        let instance = instance_of(cluster, server);
        instance.resume();
        [instance]
    };

    for instance in resumed {
        if instance.role == "agent" {
            wait_response(instance, timeout);
        } else {
            instance.wait_until_healthy(#{ timeout: timeout });
        }
    }
    resumed
}

/// Resumes all suspended servers and returns them, without waiting for their health.
///
/// `instance_manager::resume_all(c: Cluster | map) -> array`
///
/// Errors: `cluster.not_ours` when the servers belong to another process.
/// arangosh equivalent: a loop over `instanceManager.arangods`.
///
/// ```rhai
/// import "instance_manager" as im;
/// let cluster = cluster::launch(#{ backend: "embedded", agents: 1, dbservers: 1 });
/// cluster.find("dbserver1").suspend();
/// assert::equal(im::resume_all(cluster).len(), 1);
/// assert::equal(cluster.find("dbserver1").state, "running");
/// ```
fn resume_all(c) {
    let suspended = cluster_of(c).instances().filter(|instance| instance.state == "suspended");
    for instance in suspended {
        instance.resume();
    }
    suspended
}

/// Throws if an instance has crashed; otherwise returns true.
///
/// `instance_manager::check_alive(c: Cluster | map) -> boolean`
///
/// Errors: `cluster.crashed` with `crashes`, the result of `cluster.check_alive()`. The message has the exit status of
/// each process and the end of the first log.
/// arangosh equivalent: `instanceManager.checkInstanceAlive()`.
///
/// ```rhai
/// import "instance_manager" as im;
/// assert(im::check_alive(cluster::current()));
/// ```
fn check_alive(c) {
    let crashes = cluster_of(c).check_alive();
    if crashes.is_empty() {
        return true;
    }

    let descriptions = crashes.map(|crash| `${crash.instance} (process ${crash.pid}) crashed: ${crash.end}`);
    let text = keys::joined(descriptions, "; ");
    if crashes[0].log != "" {
        text += "; the end of its log:\n" + crashes[0].log;
    }
    throw errors::of_kind("cluster.crashed", text, #{ crashes: crashes });
}

/// Waits until all instances are running and all DB-servers and coordinators are GOOD; returns true.
///
/// `instance_manager::check_good(c: Cluster | map, options?: map) -> boolean`
///
/// Option: `timeout` (default 60 s).
/// Errors: `cluster.crashed` as for `check_alive`; `wait.timeout` with the first server that is not GOOD as the reason.
/// arangosh equivalent: `instanceManager.checkClusterAlive()`, `checkHealth`.
///
/// ```rhai
/// import "instance_manager" as im;
/// let cluster = cluster::launch(#{ backend: "embedded", agents: 1, dbservers: 1 });
/// assert(im::check_good(cluster));
/// ```
fn check_good(c) {
    check_good(c, #{})
}

fn check_good(c, options) {
    let timeout = options::checked(options, #{ timeout: 60 }).timeout;
    let cluster = cluster_of(c);
    check_alive(cluster);

    let members = cluster.instances().filter(|instance| instance.role != "agent");
    if members.is_empty() {
        return true;
    }

    let agency = cluster.agency();
    let predicate = #{
        check: || members_good(cluster, agency, members),
        agency: agency,
        paths: ["Supervision/Health"],
        label: "all servers are GOOD",
    };
    wait::wait_for(predicate, #{ timeout: timeout })
}

/// Starts or ends the maintenance mode of the supervision, and returns `on`.
///
/// `instance_manager::set_maintenance(c: Cluster | map, on: boolean) -> boolean`
///
/// The request goes to any running coordinator. The mode ends automatically after an hour.
/// Errors: `cluster.no_coordinator` when none is running; `agency.forbidden` and others when the coordinator rejects
/// the request.
/// arangosh equivalent: PUT `/_admin/cluster/maintenance`.
///
/// ```rhai
/// import "instance_manager" as im;
/// let cluster = cluster::launch(#{ backend: "embedded", agents: 1, coordinators: 1 });
/// im::set_maintenance(cluster, true);
/// assert(cluster.agency().exists("Supervision/Maintenance"));
/// im::set_maintenance(cluster, false);
/// assert(!cluster.agency().exists("Supervision/Maintenance"));
/// ```
fn set_maintenance(c, on) {
    let mode = if on { "on" } else { "off" };
    coordinator::result_of(manager_of(cluster_of(c)), "PUT", "/_admin/cluster/maintenance", #{ json: mode });
    on
}

/// Activates a failure point: servers fail when they reach it in their code.
///
/// `instance_manager::fail_at(c: Cluster | map, point: string, selection?: map) -> array`
///
/// `selection` restricts the servers: `role`, `server`. Returns the names of the instances.
/// Errors: `cluster.nobody_selected` when no running instance is selected; `cluster.unsupported` when servers have no
/// failure points, like release builds of arangod; `cluster.refused`.
/// arangosh equivalent: `instanceManager.debugSetFailAt(point, role, url)`.
///
/// ```rhai
/// import "instance_manager" as im;
/// let cluster = cluster::launch(#{ agents: 1, dbservers: 2 });
/// assert::equal(im::fail_at(cluster, "LogicalCollection::insert", #{ role: "dbserver" }), ["dbserver1", "dbserver2"]);
/// ```
fn fail_at(c, point) {
    fail_at(c, point, #{})
}

fn fail_at(c, point, selection) {
    request_selected(c, selection, "PUT", fail_point_path(point))
}

/// Deactivates a failure point, or all of them.
///
/// `instance_manager::clear_fail_at(c: Cluster | map, point?: string | (), selection?: map) -> array`
///
/// Without `point`, or with `()`, all are deactivated. `selection` is as for `fail_at`. Returns the names of the
/// instances.
/// Errors: as for `fail_at`.
/// arangosh equivalent: `instanceManager.debugClearFailAt(point, role, url)`.
///
/// ```rhai
/// import "instance_manager" as im;
/// let cluster = cluster::launch(#{ agents: 1, dbservers: 1 });
/// im::fail_at(cluster, "LogicalCollection::insert", #{ server: "dbserver1" });
/// im::clear_fail_at(cluster);
/// assert::equal(im::fail_points(cluster, "dbserver1"), []);
/// ```
fn clear_fail_at(c) {
    clear_fail_at(c, (), #{})
}

fn clear_fail_at(c, point) {
    clear_fail_at(c, point, #{})
}

fn clear_fail_at(c, point, selection) {
    let path = if point == () { global::FAIL_POINTS_PATH } else { fail_point_path(point) };
    request_selected(c, selection, "DELETE", path)
}

/// Returns whether a server has failure points; release builds of arangod have none.
///
/// `instance_manager::has_fail_points(c: Cluster | map, server: Instance | string) -> boolean`
///
/// Errors: `cluster.unknown_server`; those of `instance.request`.
/// arangosh equivalent: `instanceManager.debugCanUseFailAt()`.
///
/// ```rhai
/// import "instance_manager" as im;
/// assert(im::has_fail_points(cluster::current(), "agent1"));
/// ```
fn has_fail_points(c, server) {
    let response = instance_of(cluster_of(c), server).request("GET", global::FAIL_POINTS_PATH);
    response.code == 200 && response.body == "true"
}

/// Lists the failure points that are active on a server.
///
/// `instance_manager::fail_points(c: Cluster | map, server: Instance | string) -> array`
///
/// Errors: `cluster.unknown_server`; `cluster.unsupported` and `cluster.refused` as for `fail_at`.
/// arangosh equivalent: `instance.debugGetFailurePoints()`.
///
/// ```rhai
/// import "instance_manager" as im;
/// let cluster = cluster::launch(#{ agents: 1, dbservers: 1 });
/// im::fail_at(cluster, "SynchronizeShard::disable", #{ server: "dbserver1" });
/// assert::equal(im::fail_points(cluster, "dbserver1"), ["SynchronizeShard::disable"]);
/// ```
fn fail_points(c, server) {
    json::parse(debug_request(instance_of(cluster_of(c), server), "GET", global::FAIL_POINTS_PATH + "/all"))
}

/// Waits until the agency is ready, also when DB-servers or coordinators are running.
///
/// `instance_manager::wait_agents(c: Cluster | map, options?: map) -> map`
///
/// `options` are as for `agency_agents::wait_ready`, except `force`. Returns `leader` and `rounds`.
/// Errors: as for `agency_agents::wait_ready`.
/// arangosh equivalent: `agencyMgr.detectAgencyAlive(auth)` after a restart, when it checked nothing.
///
/// ```rhai
/// import "instance_manager" as im;
/// let cluster = cluster::current();
/// assert::equal(im::wait_agents(cluster).leader, cluster.agency().leader());
/// ```
fn wait_agents(c) {
    wait_agents(c, #{})
}

fn wait_agents(c, options) {
    let options = options::checked(options, #{ timeout: 30 });
    options.force = true;
    agents::wait_ready(manager_of(cluster_of(c)), options)
}

/// Restarts all stopped and crashed instances: agents, then DB-servers, then coordinators.
///
/// `instance_manager::restart_ended(c: Cluster | map) -> array`
///
/// Returns the restarted instances when all respond and the agency is ready.
/// Errors: `cluster.not_ours`; those of `instance.restart` and of `agency_agents::wait_ready`.
/// arangosh equivalent: `instanceManager.reStartInstance()`.
///
/// ```rhai
/// import "instance_manager" as im;
/// let cluster = cluster::launch(#{ backend: "embedded", agents: 1, dbservers: 1 });
/// cluster.find("dbserver1").kill();
/// assert::equal(im::restart_ended(cluster).map(|server| server.name), ["dbserver1"]);
/// ```
fn restart_ended(c) {
    let cluster = cluster_of(c);
    let ended = cluster.instances().filter(|instance| instance.state in ["stopped", "crashed"]);

    // the other servers need the agents for their start
    let ended_agents = ended.filter(|instance| instance.role == "agent");
    for instance in ended_agents {
        instance.restart();
    }
    if !ended_agents.is_empty() {
        wait_agents(cluster);
    }

    for instance in ended.filter(|instance| instance.role != "agent") {
        instance.restart();
    }
    ended
}

/// Runs a rolling upgrade of all instances and returns their names in order.
///
/// `instance_manager::upgrade_all(c: Cluster | map, options?: map) -> array`
///
/// Options: `roles` (default ["agent", "dbserver", "coordinator"]), `timeout` (default 120 s for each instance). If a
/// coordinator is running, the supervision is in maintenance mode during the restart, and DB-servers resign their
/// leaderships before. arangod runs with `--database.auto-upgrade true` and is then restarted; servers of the emulator
/// are only restarted. If an instance fails, maintenance mode stays on, so that the supervision moves no shards.
/// Errors: `cluster.upgrade_failed` with the exit status; `wait.timeout`; those of `instance.restart`.
/// arangosh equivalent: `instanceManager.upgradeCycleInstance()`.
///
/// ```rhai
/// import "instance_manager" as im;
/// let cluster = cluster::launch(#{ backend: "embedded", agents: 1, dbservers: 1 });
/// assert::equal(im::upgrade_all(cluster), ["agent1", "dbserver1"]);
/// ```
fn upgrade_all(c) {
    upgrade_all(c, #{})
}

fn upgrade_all(c, options) {
    let options = options::checked(options, #{ roles: ["agent", "dbserver", "coordinator"], timeout: 120 });
    let cluster = cluster_of(c);
    let has_api = cluster.capabilities().coordinator_api;
    let program = cluster.snapshot().options.arangod;

    let upgraded = [];
    for role in options.roles {
        for instance in cluster.instances(role) {
            let maintenance = has_api && role != "coordinator" && has_running_coordinator(cluster);
            if maintenance && role == "dbserver" {
                jobs::resign_leadership(manager_of(cluster), instance.id, #{ timeout: options.timeout });
            }
            if maintenance {
                set_maintenance(cluster, true);
            }

            if program != () {
                upgrade_data(instance, program, options.timeout);
            }

            instance.restart();

            if maintenance {
                set_maintenance(cluster, false);
            }
            if role == "agent" {
                wait_agents(cluster, #{ timeout: options.timeout });
            }
            upgraded.push(instance.name);
        }
    }
    upgraded
}

/// Finds failed assertions and crashes in the logs of all instances.
///
/// `instance_manager::log_asserts(c: Cluster | map, options?: map) -> map`
///
/// Option: `max_size` (default 512000 bytes); of a larger log only the end is read. Returns `asserts`, an array of
/// `#{ instance, line }` for each line with `{crash}`, and `oversized`, the names of the instances with larger logs.
/// Errors: `cluster.no_log`.
/// arangosh equivalent: `instanceManager.aggregateFatalErrors()`, `readAssertLogLines`.
///
/// ```rhai
/// import "instance_manager" as im;
/// assert::equal(im::log_asserts(cluster::current()), #{ asserts: [], oversized: [] });
/// ```
fn log_asserts(c) {
    log_asserts(c, #{})
}

fn log_asserts(c, options) {
    let max_size = options::checked(options, #{ max_size: 512000 }).max_size;

    let asserts = [];
    let oversized = [];
    for instance in cluster_of(c).instances() {
        let text = instance.log_tail(1000000);
        if text.bytes > max_size {
            oversized.push(instance.name);
        }

        let start = text.len - min(text.len, max_size);
        for line in text.sub_string(start).split("\n") {
            if line.contains("{crash}") {
                asserts.push(#{ instance: instance.name, line: line });
            }
        }
    }
    #{ asserts: asserts, oversized: oversized }
}

private fn cluster_of(c) {
    let cluster = if type_of(c) == "map" { c.cluster } else { c };
    if type_of(cluster) != "Cluster" {
        throw errors::of_kind("agency.no_cluster", `the argument must be a Cluster, not ${type_of(cluster)}`);
    }
    cluster
}

private fn manager_of(cluster) {
    #{ agency: cluster.agency(), cluster: cluster }
}

private fn instance_of(cluster, server) {
    if type_of(server) == "Instance" { server } else { cluster.find(server) }
}

/// `true`, or the first of these servers that is not running and GOOD; throws after a crash.
private fn members_good(cluster, agency, members) {
    check_alive(cluster);

    let records = agency.get("Supervision/Health") ?? #{};
    for member in members {
        let status = records[member.id]?.Status;
        if status != "GOOD" || member.state != "running" {
            return `${member.name} is ${member.state}, its health status is ${status ?? "unknown"}`;
        }
    }
    true
}

private fn has_running_coordinator(cluster) {
    cluster.instances("coordinator").some(|server| server.state == "running")
}

private fn wait_response(instance, timeout) {
    let check = || {
        try {
            let code = instance.request("GET", "/_api/version", #{ timeout: 5 }).code;
            return if code == 200 { true } else { `status ${code}` };
        } catch (error) {
            return errors::text(errors::normalize(error));
        }
    };
    wait::wait_for(check, #{ timeout: timeout, label: `response of ${instance.name}` });
}

private fn selected_instances(cluster, selection) {
    let criteria = options::checked(selection, #{ role: (), server: () });
    let instances = if criteria.role == () { cluster.instances() } else { cluster.instances(criteria.role) };
    let name = if criteria.server == () { () } else { instance_of(cluster, criteria.server).name };

    let selected = instances.filter(|instance| instance.state == "running" && name in [(), instance.name]);
    if selected.is_empty() {
        let message = "the selection contains no running instance";
        throw errors::of_kind("cluster.nobody_selected", message, #{ selection: selection });
    }
    selected
}

private fn fail_point_path(point) {
    // without a name, the path would mean all points
    if type_of(point) != "string" || point == "" {
        throw errors::of_kind("argument.invalid", `a failure point needs a name, not ${term::compact(point)}`);
    }
    `${global::FAIL_POINTS_PATH}/${js::encode_uri_component(point)}`
}

/// Sends a request about failure points to the selected servers, and returns their names.
private fn request_selected(c, selection, method, path) {
    selected_instances(cluster_of(c), selection).map(|instance| {
        debug_request(instance, method, path);
        instance.name
    })
}

/// Sends a request about failure points, and returns the body of the response.
private fn debug_request(instance, method, path) {
    let response = instance.request(method, path);
    let context = #{ instance: instance.name, code: response.code };

    if response.code in [404, 405, 501] {
        throw errors::of_kind("cluster.unsupported", `${instance.name} does not support failure points`, context);
    }
    if response.code != 200 {
        let message = `${method} ${path} failed on ${instance.name} with status ${response.code}`;
        throw errors::of_kind("cluster.refused", message, context + #{ body: response.body });
    }
    response.body
}

/// Stops an arangod and runs it with the upgrade option until it exits.
private fn upgrade_data(instance, program, timeout) {
    let arguments = instance.arguments + ["--database.auto-upgrade", "true"];
    instance.stop();

    let status = process::run(program, arguments, #{ timeout: timeout });
    if status.status != "TERMINATED" || status.exit != 0 {
        let message = `the upgrade of ${instance.name} failed: ${term::compact(status)}`;
        throw errors::of_kind("cluster.upgrade_failed", message, #{ instance: instance.name, exit_status: status });
    }
}
