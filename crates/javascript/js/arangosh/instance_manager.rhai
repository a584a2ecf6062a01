//! `global.instanceManager` of arangosh's test runner: the cluster of the run, whether embedded, launched or attached.
//!
//! A server is given as its handle, id, short name, URL or endpoint. An unsupported operation throws
//! `cluster.not_ours` or `cluster.unsupported`.
//!
//! ```rhai
//! import "arangosh/instance_manager" as instanceManager;
//! let agents = instanceManager::get_arangods().filter(|server| server.isAgent());
//! assert::equal(js::size(agents), instanceManager::get_options().agencySize);
//! ```

import "<stdlib>/arangosh/support/fail_points" as fail_points;
import "<stdlib>/arangosh/support/logs" as logs;
import "<stdlib>/arangosh/support/requests" as requests;
import "<stdlib>/arangosh/support/servers" as servers;

export const agencyMgr = js::require("arangosh/agency_mgr");

// `handle` and `database` of the connection that `rememberConnection` has saved.
const REMEMBERED = cell::create(());

/// The servers: agents, DB-servers, coordinators; or the single server.
///
/// `instance_manager::get_arangods() -> [server]`
fn get_arangods() { js::freeze(servers::with_role()) }

/// The URL of the first coordinator or the single server, or else of the first agent.
///
/// `instance_manager::get_url() -> string`
fn get_url() { servers::frontends()[0].url }

/// The URLs of the coordinators or the single server, or else of the agents.
///
/// `instance_manager::get_urls() -> List`
fn get_urls() { js::freeze(js::map(servers::frontends(), "url")) }

/// The endpoint of the server that `url` refers to.
///
/// `instance_manager::get_endpoint() -> string`
fn get_endpoint() { servers::first_endpoint() }

/// The endpoints of the servers that `urls` refers to.
///
/// `instance_manager::get_endpoints() -> List`
fn get_endpoints() { js::freeze(js::map(servers::frontends(), "endpoint")) }

/// The options `cluster`, `agencySize`, `dbServers`, `coordinators`, `isInstrumented` and `skipServerJS`.
///
/// `instance_manager::get_options() -> Object`
fn get_options() { servers::options() }

/// A directory in which tests may write.
///
/// `instance_manager::get_rootDir() -> string`
fn get_rootDir() { fs::temp_dir() }

/// Refuses the servers of another cluster as the value of a member, since the managers act only on the target.
///
/// `instance_manager::assigned(name: string, value: any) -> any`
fn assigned(name, value) {
    // `reconnect` honours this one.
    if name == "endpoint" { value } else { servers::checked_member("instanceManager", name, value) }
}

/// Describes the cluster as plain data, without secrets.
///
/// `instance_manager::getStructure() -> Object`
fn getStructure() { servers::structure() }

/// Returns the servers that have a role, such as "dbserver".
///
/// `instance_manager::getInstancesRole(role: string) -> [server]`
fn getInstancesRole(role) { servers::with_role(role) }

/// Returns the value of a metric of the server that `arango` is connected to, summed over its labels.
///
/// `instance_manager::getMetric(name: string) -> number`
///
/// Errors: `argument.invalid` if the server has no such metric.
fn getMetric(name) { servers::metric(servers::current_instance(), name) }

/// Returns the URLs of the servers by role.
///
/// `instance_manager::getTypeToUrlsMap() -> Map`
fn getTypeToUrlsMap() {
    let by_role = js::group_by(servers::with_role(), "instanceRole");
    js::map_of(js::entries(js::map_values(by_role, |group| js::map(group, "url"))))
}

/// Returns `endpoint`.
///
/// `instance_manager::findEndpoint() -> string`
fn findEndpoint() { js::require("arangosh/instance_manager").endpoint }

/// Makes the server at `endpoint` the current one, in the database `_system`, with the credentials of the target.
///
/// `instance_manager::reconnect() -> boolean`
fn reconnect() { arango::reconnect(findEndpoint()) }

/// Saves the current connection and database, and changes to the database `_system`.
///
/// `instance_manager::rememberConnection() -> ()`
fn rememberConnection() {
    global::REMEMBERED.set(arango::handle());
    arango::set_database("_system");
}

/// Returns to what `rememberConnection` has saved, or else does what `reconnect` does.
///
/// `instance_manager::reconnectMe() -> boolean`
fn reconnectMe() {
    let remembered = global::REMEMBERED.get();
    if remembered == () {
        return reconnect();
    }
    arango::use_handle(remembered)
}

/// Suspends a server and waits until its health status is FAILED.
///
/// `instance_manager::stopServerWaitFailed(server: any) -> ()`
///
/// Errors: `wait.timeout`.
fn stopServerWaitFailed(server) {
    let server = servers::instance_of(server);
    if server.role == "agent" {
        throw errors::of_kind("usage.role", `${server.name} is an agent, which has no health status`);
    }
    server.suspend();
    server.wait_until_failed();
}

/// Resumes a server, or all suspended ones, and waits until the health status is GOOD. The server may be running.
///
/// `instance_manager::continueServerWaitOk(server?: any) -> ()`
///
/// Errors: `wait.timeout`.
fn continueServerWaitOk() { continueServerWaitOk(()) }
fn continueServerWaitOk(server) {
    let suspended = if js::is_nil(server) {
        cluster::current().servers().filter(|server| server.state() in ["suspended", "unreachable"])
    } else {
        [servers::instance_of(server)].filter(|server| server.state() != "running")
    };

    for server in suspended {
        server.resume();
    }
    for server in suspended {
        // An agent only has to respond, as the others may still be suspended. A single server has no health status.
        if server.role in ["agent", "single"] {
            wait::retry(|| server.request("GET", "/_api/version"));
        } else {
            server.wait_until_healthy();
        }
        fail_points::clear_postponed(server);
    }
}

/// Returns whether no server has ended.
///
/// `instance_manager::checkInstanceAlive() -> boolean`
fn checkInstanceAlive() { js::every(servers::with_role(), |server| server.isRunning()) }

/// Waits until all DB-servers and coordinators run and are GOOD.
///
/// `instance_manager::checkClusterAlive() -> boolean`
///
/// Errors: `cluster.crashed`; `wait.timeout`.
fn checkClusterAlive() {
    wait::poll(|| check_statuses(cluster::current()), #{ label: "all servers to be GOOD", timeout: 60 });
    true
}

/// Stops all servers, and returns whether none has crashed or had to be killed.
///
/// `instance_manager::shutdownInstance() -> boolean`
fn shutdownInstance() { cluster::current().shutdown(#{ dump: false }).clean }

/// Returns `status` true: servers without JavaScript have no garbage to collect.
///
/// `instance_manager::waitOnServerForGC(rest: List) -> Object`
fn waitOnServerForGC(rest) { js::object(#{ status: true }) }

/// Requests that a server become the leader of a replicated log.
///
/// `instance_manager::setLeader(database: string, logId: any, server: string) -> Object`
fn setLeader(database, logId, server) { logs::request_leader(logs::at(database, logId), "POST", `/${server}`) }

/// Removes the requested leader of a replicated log.
///
/// `instance_manager::unsetLeader(database: string, logId: any) -> Object`
fn unsetLeader(database, logId) { logs::request_leader(logs::at(database, logId), "DELETE", "") }

/// Makes a DB-server resign from all leaderships, and waits until it has.
///
/// `instance_manager::resignLeaderShip(server: any) -> ()`
///
/// Errors: `jobs.failed`; `wait.timeout`.
fn resignLeaderShip(server) { jobs::resign_leadership(servers::instance_of(server)).wait_until_finished(); }

/// Moves a replica of a shard, and waits until it has moved. Returns true.
///
/// `instance_manager::moveShard(db: string, name: any, shard: string, from: any, to: any, seconds?: any) -> any`
///
/// `name` is the name or the id of the collection. With negative `seconds`, this returns the id of the job at once.
/// Errors: `cluster.unknown_shard`; `change.refused`; `jobs.failed`; `wait.timeout`.
fn moveShard(db, name, shard, from, to) { moveShard(db, name, shard, from, to, ()) }
fn moveShard(db, name, shard, from, to, seconds) {
    let owner = cluster::current();
    let ends = #{ from: servers::instance_in(owner, from), to: servers::instance_in(owner, to) };

    let collection = `${name}`;
    if regex::is_match(collection, "^[0-9]+$") {
        collection = agency::get(`Plan/Collections/${db}/${collection}/name`) ?? collection;
    }
    let moved = cluster::shards(collection, db).find(|candidate| candidate.name == shard);
    if moved == () {
        throw errors::of_kind("cluster.unknown_shard", `${db}/${name} has no shard ${shard}`);
    }

    let job = jobs::move_shard(moved, ends);
    if seconds != () && seconds < 0 {
        return job.id;
    }
    job.wait_until_finished(#{ timeout: seconds });
    true
}

/// Waits until a job of the supervision has ended, and returns whether its state is `state`, "Finished" by default.
///
/// `instance_manager::waitForAgencyJob(id: string, tenths?: number, label?: string, state?: string) -> boolean`
///
/// `tenths` is the timeout in tenths of a second, 1200 by default, and `label` names the wait.
/// Errors: `jobs.not_found`; `wait.timeout`.
fn waitForAgencyJob(id) { waitForAgencyJob(id, ()) }
fn waitForAgencyJob(id, tenths) { waitForAgencyJob(id, tenths, ()) }
fn waitForAgencyJob(id, tenths, label) { waitForAgencyJob(id, tenths, label, ()) }
fn waitForAgencyJob(id, tenths, label, state) {
    let job = jobs::get(id);
    let expected = state ?? "Finished";
    let limit = #{ timeout: (tenths ?? 1200) / 10.0, label: label ?? `${job} to be ${expected}` };
    wait::poll(|| job.state() in [expected, "Finished", "Failed"], limit);
    job.state() == expected
}

/// Returns whether the current server has failure points.
///
/// `instance_manager::debugCanUseFailAt() -> boolean`
fn debugCanUseFailAt() { requests::raw("GET", "/_admin/debug/failat", (), #{ api: true }).parsedBody == true }

/// Sets a failure point on all running servers, or those that match.
///
/// `instance_manager::debugSetFailAt(point: string, role?: string, server?: any) -> ()`
///
/// Errors: `cluster.nobody_selected`; `cluster.unsupported` for servers without failure points.
fn debugSetFailAt(point) { debugSetFailAt(point, (), ()) }
fn debugSetFailAt(point, role) { debugSetFailAt(point, role, ()) }
fn debugSetFailAt(point, role, server) { fail_points::set_on(point, role, server); }

/// Removes a failure point from all servers, or those that match. On a suspended server, this happens when it resumes.
///
/// `instance_manager::debugRemoveFailAt(point: string, role?: string, server?: any) -> ()`
fn debugRemoveFailAt(point) { debugRemoveFailAt(point, (), ()) }
fn debugRemoveFailAt(point, role) { debugRemoveFailAt(point, role, ()) }
fn debugRemoveFailAt(point, role, server) { fail_points::clear_on(point, role, server); }

/// Like `debugRemoveFailAt`, but removes all failure points if none is named.
///
/// `instance_manager::debugClearFailAt(point?: string, role?: string, server?: any) -> ()`
fn debugClearFailAt() { debugClearFailAt((), (), ()) }
fn debugClearFailAt(point) { debugClearFailAt(point, (), ()) }
fn debugClearFailAt(point, role) { debugClearFailAt(point, role, ()) }
fn debugClearFailAt(point, role, server) { fail_points::clear_on(point, role, server); }

/// Resets the race control of all running servers, or those that match; the responses are not checked.
///
/// `instance_manager::debugResetRaceControl(role?: string, server?: any) -> ()`
fn debugResetRaceControl() { debugResetRaceControl((), ()) }
fn debugResetRaceControl(role) { debugResetRaceControl(role, ()) }
fn debugResetRaceControl(role, server) {
    for instance in servers::matching(role, server).filter(|instance| servers::may_respond(instance)) {
        instance.request("DELETE", "/_admin/debug/raceControl");
    }
}

/// Ends all servers at once, as a crash would, and waits until they have ended.
///
/// `instance_manager::debugTerminate() -> ()`
fn debugTerminate() {
    for instance in servers::matching((), ()) {
        // `server.debugTerminate()` would call this very function.
        js::apply_method(servers::handle_of(instance), "debugTerminate", []);
    }
}

/// Returns `true`, or the first server that is not running and GOOD; throws after a crash.
private fn check_statuses(cluster) {
    // Without a process, nothing shows that a server has crashed. It may be restarting.
    let crashes = cluster.check_alive().filter(|crash| crash.pid != ());
    if !crashes.is_empty() {
        let reports = crashes.map(|crash| `${crash.server} (process ${crash.pid}) crashed: ${crash.end}`);
        throw errors::of_kind("cluster.crashed", reports.join("; ") + "\n" + crashes[0].log, #{ crashes: crashes });
    }

    for server in cluster.servers("dbserver") + cluster.servers("coordinator") {
        let health = server.health();
        if !servers::may_respond(server) || health != "GOOD" {
            return `${server.name} is ${server.state()}, its health status is ${health ?? "unknown"}`;
        }
    }
    true
}
