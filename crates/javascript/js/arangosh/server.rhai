//! The methods of a server in `instanceManager.arangods`.
//!
//! A handle also has the members `id`, `name`, `instanceRole`, `url`, `endpoint` and `port`. An unsupported operation
//! throws `cluster.not_ours` or `cluster.unsupported`.
//!
//! ```rhai
//! import "arangosh/instance_manager" as instanceManager;
//! let agent = instanceManager::get_arangods()[0];
//! assert(agent.isAgent() && agent.isRunning());
//! ```

import "<stdlib>/arangosh/support/fail_points" as fail_points;
import "<stdlib>/arangosh/support/servers" as servers;
import "<stdlib>/arangosh/support/values" as values;

// A placeholder: each handle has its own value.
export const endpoint = ();
export const id = ();
export const instanceRole = ();
export const name = ();
export const port = ();
export const url = ();

const DESCRIBED_MEMBERS = [
    "name", "instanceRole", "id", "shortName", "url", "endpoint", "port", "pid", "suspended", "exitStatus",
];

/// Refuses an address of another cluster, since the methods and the managers would not use it.
///
/// `server::assigned(name: string, value: any) -> any`
fn assigned(name, value) { servers::checked_member("server", name, value) }

/// The name in the cluster, such as `DBServer0001`; undefined for agents.
///
/// `server.get_shortName() -> string | ()`
fn get_shortName() { servers::instance_of(this).short_name }

/// The process id, or a stand-in that `internal.suspendExternal` accepts; null once the server has ended.
///
/// `server.get_pid() -> integer`
fn get_pid() {
    let instance = servers::instance_of(this);
    if is_running(instance) { values::or_null(instance.status().pid) } else { js::NULL }
}

/// Whether the server is suspended.
///
/// `server.get_suspended() -> boolean`
fn get_suspended() { servers::instance_of(this).state() in ["suspended", "unreachable"] }

/// `status`, and `exit` or `signal`; null while the server runs.
///
/// `server.get_exitStatus() -> Object`
fn get_exitStatus() {
    let instance = servers::instance_of(this);
    if is_running(instance) {
        return js::NULL;
    }

    let end = instance.status().exit_status ?? #{};
    js::object(end + #{ status: if "signal" in end { "ABORTED" } else { "TERMINATED" } })
}

/// The command-line options, by name without dashes.
///
/// `server.get_args() -> Object`
fn get_args() { js::value(process::parse_argv(split_options(servers::instance_of(this).status().arguments))) }

/// The directory of the server's data; null if it has none.
///
/// `server.get_dataDir() -> string`
fn get_dataDir() { values::or_null(servers::instance_of(this).data_dir) }

/// The log file; null if the server has none.
///
/// `server.get_logFile() -> string`
fn get_logFile() { values::or_null(servers::instance_of(this).log_file) }

/// Describes the server as plain data.
///
/// `server.getStructure() -> Object`
fn getStructure() {
    let structure = js::object();
    for name in global::DESCRIBED_MEMBERS {
        structure[name] = this[name];
    }
    structure
}

/// Returns whether the server has a role, such as "dbserver".
///
/// `server.isRole(role: string) -> boolean`
fn isRole(role) { this.instanceRole == role }

/// Returns whether the server is an agent.
///
/// `server.isAgent() -> boolean`
fn isAgent() { this.instanceRole == "agent" }

/// Returns whether the server is a coordinator or a single server.
///
/// `server.isFrontend() -> boolean`
fn isFrontend() { this.instanceRole in ["coordinator", "single"] }

/// Returns whether the server matches `role` and `server` (an id, short name, URL or endpoint); both are optional.
///
/// `server.matches(role?: string, server?: string) -> boolean`
fn matches() { this.matches((), ()) }
fn matches(role) { this.matches(role, ()) }
fn matches(role, server) {
    (!js::truthy(role) || this.instanceRole == role)
        && (!js::truthy(server) || server in [this.id, this.url, this.endpoint, this.shortName])
}

/// Returns whether the server has not ended.
///
/// `server.isRunning() -> boolean`
fn isRunning() { is_running(servers::instance_of(this)) }

/// Same as `isRunning`.
///
/// `server.checkArangoAlive() -> boolean`
fn checkArangoAlive() { is_running(servers::instance_of(this)) }

/// Suspends the server unless it is suspended, without waiting for its health status.
///
/// `server.suspend() -> boolean`
fn suspend() {
    let instance = servers::instance_of(this);
    if instance.state() != "suspended" {
        instance.suspend();
    }
    true
}

/// Resumes the server unless it is running, without waiting for its health status.
///
/// `server.resume() -> boolean`
fn resume() {
    let instance = servers::instance_of(this);
    if instance.state() != "running" {
        instance.resume();
        fail_points::clear_postponed(instance);
    }
    true
}

/// Stops the server, or kills it, and waits until it has ended.
///
/// `server.shutdownArangod(force?: boolean) -> ()`
fn shutdownArangod() { this.shutdownArangod(()) }
fn shutdownArangod(force) {
    let instance = servers::instance_of(this);
    if is_running(instance) {
        if js::truthy(force) { instance.kill() } else { instance.stop() }
    }
}

/// Waits until the server has ended; kills it and returns false if that takes too long.
///
/// `server.waitForInstanceShutdown(seconds: number) -> boolean`
fn waitForInstanceShutdown(seconds) {
    let instance = servers::instance_of(this);
    let deadline = time::monotonic() + seconds;
    while is_running(instance) {
        if time::monotonic() >= deadline {
            instance.kill();
            return false;
        }
        time::sleep(0.1);
    }
    true
}

/// Starts the server again with its data and further options, and waits until it responds.
///
/// `server.restartOneInstance(moreArgs?: Object, instanceJson?: any) -> ()`
///
/// The options also apply to later restarts. `instanceJson` is ignored: the server keeps its `INSTANCEINFO`.
fn restartOneInstance() { this.restartOneInstance(()) }
fn restartOneInstance(moreArgs) { this.restartOneInstance(moreArgs, ()) }
fn restartOneInstance(moreArgs, instanceJson) {
    servers::instance_of(this).restart(process::to_argv(values::data(moreArgs) ?? #{}));

    // Tests set these to null before a restart, which would hide the state of the new process.
    js::delete(this, "pid");
    js::delete(this, "exitStatus");
}

/// Same as `restartOneInstance`.
///
/// `server.launchInstance(moreArgs?: Object) -> ()`
fn launchInstance() { this.restartOneInstance(()) }
fn launchInstance(moreArgs) { this.restartOneInstance(moreArgs) }

/// Makes the server the current one of `arango`, in the database `_system`.
///
/// `server.connect() -> boolean`
fn connect() { arango::reconnect(this.endpoint, #{ keep_credentials: true, arangosh_defaults: true }) }

/// Calls a function while `arango` is connected to the server, and returns its result.
///
/// `server.toThisInstance(action: function) -> any`
///
/// The connection and the database are restored afterwards, even if the function throws.
fn toThisInstance(action) {
    let endpoint = arango::endpoint();
    let options = #{ database: arango::database(), keep_credentials: true, arangosh_defaults: true };

    // The function may drop the handle of the former connection, so this connects again.
    let restore = || arango::reconnect(endpoint, options);
    this.connect();
    errors::finally(|| js::invoke(action), restore)
}

/// Returns the value of a metric, summed over its labels.
///
/// `server.getMetric(name: string) -> number`
///
/// Errors: `argument.invalid` if the server has no such metric.
fn getMetric(name) { servers::metric(servers::instance_of(this), name) }

/// Sets a failure point.
///
/// `server.debugSetFailAt(point: string) -> boolean`
///
/// Errors: `cluster.unsupported` for a server without failure points.
fn debugSetFailAt(point) {
    fail_points::set_on(point, (), this);
    true
}

/// Removes a failure point, or all of them.
///
/// `server.debugClearFailAt(point?: string) -> boolean`
fn debugClearFailAt() { this.debugClearFailAt(()) }
fn debugClearFailAt(point) {
    fail_points::clear_on(point, (), this);
    true
}

/// Lists the failure points that are set; none for a server without failure points.
///
/// `server.debugGetFailurePoints() -> List`
fn debugGetFailurePoints() { fail_points::list_on(this) }

/// Ends the server at once, as a crash would, unless it has ended.
///
/// `server.debugTerminate() -> ()`
fn debugTerminate() {
    let instance = servers::instance_of(this);
    if is_running(instance) {
        fail_points::crash(instance);
    }
}

private fn is_running(instance) { instance.state() !in ["stopped", "crashed"] }

/// Splits each `--name=value` into two words.
private fn split_options(words) {
    let separate = [];
    for word in words {
        separate += if word.starts_with("--") { word.split("=", 2) } else { [word] };
    }
    separate
}
