//! arangosh's module `@arangodb/test-helper-common`: finds the servers of the run, and reads their metrics.
//!
//! It has only a part of the original, which wins if it is on the module path. The suites of replication 2 need ours,
//! because the original lacks `agency` and `uniqid`.
//! A role is "agent", "dbserver", "coordinator" or "single".
//!
//! ```rhai
//! import "arangosh/test_helper_common" as helper;
//! let agent = helper::getAgents()[0];
//! assert::equal(helper::getEndpointById(agent.id), agent.endpoint);
//! ```

import "arangosh/arango" as connection;
import "arangosh/internal" as internal;
import "<stdlib>/arangosh/support/build" as build;
import "<stdlib>/arangosh/support/fail_points" as fail_points;
import "<stdlib>/arangosh/support/logs" as logs;
import "<stdlib>/arangosh/support/requests" as requests;
import "<stdlib>/arangosh/support/servers" as servers;
import "<stdlib>/arangosh/support/values" as values;

export const agency = js::require("arangosh/test_helper_agency");

// The members of a suite that are not tests.
const SUITE_HOOKS = ["internal", "setUp", "setUpAll", "tearDown", "tearDownAll"];

const RECONNECT_PAUSES_SECONDS = [0.2, 0.4, 0.8, 1.6, 3.2];

/// Lists the servers with a role.
///
/// `test_helper_common::getServersByType(role: string) -> [server]`
fn getServersByType(role) { servers::with_role(role.to_lower()) }

/// Lists the servers with a role.
///
/// `test_helper_common::getServers(role: string) -> [server]`
///
/// Errors: an Error if there is none.
fn getServers(role) {
    let matching = getServersByType(role);
    if js::is_empty(matching) {
        throw js::error(`the cluster has no server with the role '${role}'`);
    }
    matching
}

/// Lists the agents, like `getServers`.
///
/// `test_helper_common::getAgents() -> [server]`
fn getAgents() { getServers("agent") }

/// Lists the DB-servers, like `getServers`.
///
/// `test_helper_common::getDBServers() -> [server]`
fn getDBServers() { getServers("dbserver") }

/// Lists the coordinators, like `getServers`.
///
/// `test_helper_common::getCoordinators() -> [server]`
fn getCoordinators() { getServers("coordinator") }

/// Lists the DB-servers.
///
/// `test_helper_common::getCtrlDBServers() -> [server]`
fn getCtrlDBServers() { getServersByType("dbserver") }

/// Returns the server with an id; undefined if there is none.
///
/// `test_helper_common::getServerById(id: string) -> server`
fn getServerById(id) { js::find(servers::with_role(), |server| server.id == id) }

/// Returns the URL of the server with an id or a short name.
///
/// `test_helper_common::getUrlById(id: string) -> string`
///
/// Errors: `cluster.unknown_server`.
fn getUrlById(id) { servers::instance_of(id).url }

/// Returns the endpoint of the server with an id or a short name.
///
/// `test_helper_common::getEndpointById(id: string) -> string`
///
/// Errors: `cluster.unknown_server`.
fn getEndpointById(id) { servers::instance_of(id).endpoint }

/// Lists the URLs of the servers with a role, like `getServers`.
///
/// `test_helper_common::getEndpoints(role: string) -> List`
fn getEndpoints(role) { js::map(getServers(role), "url") }

/// Lists the URLs of the DB-servers.
///
/// `test_helper_common::getDBServerEndpoints() -> List`
fn getDBServerEndpoints() { getEndpoints("dbserver") }

/// Lists the URLs of the coordinators.
///
/// `test_helper_common::getCoordinatorEndpoints() -> List`
fn getCoordinatorEndpoints() { getEndpoints("coordinator") }

/// Returns a number that is new in the cluster.
///
/// `test_helper_common::uniqid() -> integer`
fn uniqid() { servers::agency().unique_id() }

/// Returns whether `globals::ARANGODB_CLIENT_VERSION` reports a property, such as "asan" or "failure-tests".
///
/// `test_helper_common::versionHas(name: string) -> boolean`
fn versionHas(name) { build::details()?[name] == "true" }

/// Same as `internal::isEnterprise`.
///
/// `test_helper_common::isEnterprise() -> boolean`
fn isEnterprise() { internal::isEnterprise() }

/// Copies the members of a suite to another one, and appends a suffix to the names of all but the hooks.
///
/// `test_helper_common::deriveTestSuite(from: Object, to: Object, suffix: string, skip?: List) -> ()`
///
/// Errors: an Error for a name that `to` has already.
fn deriveTestSuite(from, to, suffix) { deriveTestSuite(from, to, suffix, ()) }
fn deriveTestSuite(from, to, suffix, skip) {
    for name in js::difference(js::keys(from), values::given_or(skip, [])) {
        let derived = if name in global::SUITE_HOOKS { name } else { name + suffix };
        if js::has(to, [derived]) {
            throw js::error(`the suite already has a member '${derived}'`);
        }
        to[derived] = from[name];
    }
}

/// Lists the planned servers of the first shard of a collection, leader first.
///
/// `test_helper_common::findCollectionServers(database: string, name: string, version?: string) -> List`
///
/// For replication version "2" they are the participants of the shard's log.
fn findCollectionServers(database, name) { findCollectionServers(database, name, ()) }
fn findCollectionServers(database, name, version) {
    let path = `${requests::database_path(database)}/_api/collection/${values::encoded(name)}/shards?details=true`;
    let shards = requests::send("GET", path).shards;
    let shard = js::keys(shards)[0];
    if js::text(version) != "2" {
        return shards[shard];
    }

    let id = logs::of_collection(database, name).shardsToLogs[shard];
    let plan = servers::agency().get(`Plan/ReplicatedLogs/${database}/${id}`);
    let leader = plan.currentTerm?.leader?.serverId;
    js::sort_by(plan.participantsConfig.participants.keys(), |server| if server == leader { 0 } else { 1 })
}

/// Waits until each shard of a collection has all its planned followers, and at least the given number of them.
///
/// `test_helper_common::waitForShardsInSync(name: string, seconds?: number, followers?: integer) -> ()`
///
/// Errors: `wait.timeout`, after 300 seconds by default.
fn waitForShardsInSync(name) { waitForShardsInSync(name, (), ()) }
fn waitForShardsInSync(name, seconds) { waitForShardsInSync(name, seconds, ()) }
fn waitForShardsInSync(name, seconds, followers) {
    let check = || {
        let shards = requests::send("GET", "/_admin/cluster/shardDistribution").results[name];
        js::every(js::keys(shards.Plan), |shard| {
            let in_sync = js::size(shards.Current[shard]?.followers);
            in_sync == js::size(shards.Plan[shard].followers) && in_sync >= values::given_or(followers, 0)
        })
    };

    wait::poll(check, #{ timeout: values::given_or(seconds, 300), label: `the shards of ${name} to be in sync` });
}

/// Requests the metrics of a server, and returns the response like `arango.GET_RAW`.
///
/// `test_helper_common::getRawMetric(endpoint: string, query?: string) -> Object`
fn getRawMetric(endpoint) { getRawMetric(endpoint, ()) }
fn getRawMetric(endpoint, query) {
    requests::on_server(endpoint, || connection::GET_RAW("/_admin/metrics" + values::given_or(query, "")))
}

/// Returns the metrics of a server as text.
///
/// `test_helper_common::getAllMetric(endpoint: string, query?: string) -> string`
///
/// Errors: an ArangoError if the request fails.
fn getAllMetric(endpoint) { getAllMetric(endpoint, ()) }
fn getAllMetric(endpoint, query) { requests::checked(getRawMetric(endpoint, query)).body }

/// Returns the sum of a server's metric samples whose names begin with `name`.
///
/// `test_helper_common::getMetric(endpoint: string, name: string) -> number`
///
/// Errors: an Error if there is none.
fn getMetric(endpoint, name) { sum_of_samples([getAllMetric(endpoint)], name) }

/// Like `getMetric`, for the current server.
///
/// `test_helper_common::getMetricSingle(name: string) -> number`
fn getMetricSingle(name) { sum_of_samples([requests::send("GET", "/_admin/metrics")], name) }

/// Lists the metrics of the "dbservers" (default), the "coordinators" or "all" of them, as text.
///
/// `test_helper_common::getAllMetricsFromEndpoints(roles?: string) -> List`
fn getAllMetricsFromEndpoints() { getAllMetricsFromEndpoints(()) }
fn getAllMetricsFromEndpoints(roles) {
    if !servers::matching("single", ()).is_empty() {
        return js::map(getEndpoints("single"), |url| getAllMetric(url));
    }

    let urls = switch values::given_or(roles, "") {
        "" | "dbservers" => getDBServerEndpoints(),
        "coordinators" => getCoordinatorEndpoints(),
        "all" => js::concat(getDBServerEndpoints(), getCoordinatorEndpoints()),
        _ => throw js::error(`roles must be "dbservers", "coordinators" or "all", not "${roles}"`),
    };
    js::map(urls, |url| getAllMetric(url))
}

/// Sums a metric over the servers of `getAllMetricsFromEndpoints`. A list of names gives a list of sums.
///
/// `test_helper_common::getCompleteMetricsValues(names: any, roles?: string) -> any`
fn getCompleteMetricsValues(names) { getCompleteMetricsValues(names, ()) }
fn getCompleteMetricsValues(names, roles) {
    let texts = getAllMetricsFromEndpoints(roles);
    if js::is_list(names) { js::map(names, |name| sum_of_samples(texts, name)) } else { sum_of_samples(texts, names) }
}

/// Writes a message to the log of the current server; the response is not checked.
///
/// `test_helper_common::logServer(message: string, level?: string, id?: string, topic?: string) -> any`
fn logServer(message) { logServer(message, (), (), ()) }
fn logServer(message, level) { logServer(message, level, (), ()) }
fn logServer(message, level, id) { logServer(message, level, id, ()) }
fn logServer(message, level, id, topic) {
    let entry = #{ message: message, level: level ?? "info", ID: id ?? "aaaaa", topic: topic ?? "general" };
    connection::POST_RAW("/_admin/log", [entry])
}

/// Like `arango.reconnect`, with up to six tries.
///
/// `test_helper_common::reconnectRetry(endpoint: string, database?, user?, password?) -> boolean`
fn reconnectRetry(endpoint) { reconnectRetry(endpoint, (), (), ()) }
fn reconnectRetry(endpoint, database) { reconnectRetry(endpoint, database, (), ()) }
fn reconnectRetry(endpoint, database, user) { reconnectRetry(endpoint, database, user, ()) }
fn reconnectRetry(endpoint, database, user, password) {
    for pause in global::RECONNECT_PAUSES_SECONDS {
        try {
            return connection::reconnect(endpoint, database, user, password, false);
        } catch (caught) {
            let error = errors::normalize(caught);
            let is_busy = error.code != () && (error.code == 408 || error.code >= 500);
            if !is_busy && error.kind !in ["arango.unreachable", "arango.timeout"] { throw error; }
        }
        time::sleep(pause);
    }
    connection::reconnect(endpoint, database, user, password, false)
}

/// Returns whether a server has failure points.
///
/// `test_helper_common::debugCanUseFailAt(server: string) -> boolean`
fn debugCanUseFailAt(server) { servers::instance_of(server).supports_fail_points() }

/// Sets a failure point on a server.
///
/// `test_helper_common::debugSetFailAt(server: string, point: string) -> boolean`
///
/// Errors: `cluster.unsupported` for a server without failure points.
fn debugSetFailAt(server, point) {
    fail_points::set_on(point, (), server);
    true
}

/// Removes a failure point from a server.
///
/// `test_helper_common::debugRemoveFailAt(server: string, point: string) -> boolean`
fn debugRemoveFailAt(server, point) {
    fail_points::clear_on(point, (), server);
    true
}

/// Removes all failure points from a server.
///
/// `test_helper_common::debugClearFailAt(server: string) -> boolean`
fn debugClearFailAt(server) { debugRemoveFailAt(server, ()) }

/// Removes the failure points of all servers but the agents.
///
/// `test_helper_common::clearAllFailurePoints() -> ()`
fn clearAllFailurePoints() {
    for instance in non_agents() {
        fail_points::clear_on((), (), instance);
    }
}

/// Returns whether two values have the same contents; numbers are compared to ten decimal places.
///
/// `test_helper_common::isEqual(a: any, b: any) -> boolean`
fn isEqual(a, b) {
    if js::is_number(a) && js::is_number(b) {
        return a.toFixed(10) == b.toFixed(10);
    }
    if !js::is_object(a) || !js::is_object(b) {
        return js::identical(a, b);
    }

    js::is_list(a) == js::is_list(b)
        && js::size(js::keys(a)) == js::size(js::keys(b))
        && js::every(js::keys(a), |key| isEqual(js::property(a, key), js::property(b, key)))
}

/// Converts an endpoint such as `tcp://127.0.0.1:8529` to a URL.
///
/// `test_helper_common::endpointToURL(endpoint: string) -> string`
fn endpointToURL(endpoint) { http::endpoint_to_url(endpoint) }

/// Like `internal.executeExternalAndWait`; a report of the program's sanitizers fails the running test.
///
/// `test_helper_common::executeExternalAndWaitWithSanitizer(program, words: List, name?, options?) -> Object`
fn executeExternalAndWaitWithSanitizer(program, words) { executeExternalAndWaitWithSanitizer(program, words, (), ()) }
fn executeExternalAndWaitWithSanitizer(program, words, name) {
    executeExternalAndWaitWithSanitizer(program, words, name, ())
}
fn executeExternalAndWaitWithSanitizer(program, words, name, options) {
    let folder = fs::temp_file();
    fs::create_dir(folder);

    let variables = ["ASAN", "LSAN", "UBSAN", "TSAN"].map(|sanitizer| {
        let variable = sanitizer + "_OPTIONS";
        `${variable}=${env::get(variable, "")}:log_path="${folder}/report"`
    });

    let status = internal::executeExternalAndWait(program, words, false, (), variables);
    let reports = fs::list(folder).map(|file| fs::read(folder + "/" + file));
    fs::remove_dir_all(folder);

    for report in reports {
        // Notices, such as the suppressions that were used, are not errors.
        if report.contains("SUMMARY: ") || report.contains("runtime error: ") {
            assert::soft(|| assert::fail(`a sanitizer of ${program} reports:` + "\n" + report));
        }
    }
    status
}

private fn sum_of_samples(texts, name) {
    let samples = [];
    for text in texts {
        // A real server returns thousands of lines, too many for a script to examine one by one.
        samples += ("\n" + text).split("\n" + name).extract(1).map(|rest| name + rest.split("\n", 2)[0]);
    }
    if samples.is_empty() {
        // This makes an emulated server record the metric as unsupported. arangod ignores the parameter.
        connection::GET_RAW(`/_admin/metrics?missing=${values::encoded(name)}`);
        throw js::error(`there is no metric '${name}'`);
    }

    // The value follows the labels, or the name if there are none.
    js::sum(samples.map(|line| js::parse_float(js::replace(line, js::regex(`^(.*\}|\S+)`), ""))))
}

private fn non_agents() { servers::matching((), ()).filter(|instance| instance.role != "agent") }
