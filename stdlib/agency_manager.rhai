//! Reads and writes of the agency. For the agents as servers see `agency_agents`.
//!
//!     import "agency_manager" as am;
//!     let m = am::current();
//!     am::set_at(m, "Test/x", 1);
//!
//! The first argument `m` is a manager, which is a map `#{ agency, cluster }`, or an agency. Keys are relative to
//! `/arango`: `a/b`, `/a/b/` and `/arango/a/b` are the same. The last argument `options` may have `timeout`, seconds
//! for the operation with all retries.

import "agency_agents" as agents;
import "agency_calls" as calls;
import "agency_keys" as keys;

/// Returns a manager with the agency of this run, and with its cluster if it has one.
///
/// `agency_manager::current() -> map`
///
/// Errors: `agency.no_target` (number 2001) when the run has no agency.
/// arangosh equivalent: `new agencyMgr(options, wholeCluster)`.
///
/// ```rhai
/// import "agency_manager" as am;
/// let manager = am::current();
/// assert::equal(am::get_at(manager, "Plan/Databases/_system/name"), "_system");
/// ```
fn current() {
    let m = #{ agency: agency::current(), cluster: () };
    try {
        m.cluster = cluster::current();
    } catch (error) {
        // only the endpoints of the agents are known
        if errors::normalize(error).kind != "cluster.not_ours" {
            throw error;
        }
    }
    m
}

/// Returns a manager for a cluster.
///
/// `agency_manager::of_cluster(cluster: Cluster) -> map`
///
/// `cluster` is a handle such as `cluster::launch` returns.
/// Errors: `agency.no_cluster` for any other value.
/// arangosh equivalent: `new agencyMgr(options, wholeCluster)`.
///
/// ```rhai
/// import "agency_manager" as am;
/// let manager = am::of_cluster(cluster::current());
/// assert(am::has_at(manager, "Plan/Version"));
/// ```
fn of_cluster(cluster) {
    if type_of(cluster) != "Cluster" {
        throw errors::of_kind("agency.no_cluster", `the argument must be a Cluster, not ${type_of(cluster)}`);
    }
    #{ agency: cluster.agency(), cluster: cluster }
}

/// Connects to a running agency; the manager has no cluster.
///
/// `agency_manager::connect(endpoints: string | array, options?: map) -> map`
///
/// `endpoints` are those of all agents. `options` are as for `agency::connect`, but a leader that is not in `endpoints`
/// is an error unless `learn_leaders` is true.
/// Errors: as for `agency::connect`.
/// arangosh equivalent: `new agencyMgr(options, null)`.
///
/// ```rhai
/// import "agency_manager" as am;
/// let manager = am::connect(agency::current().endpoints(), #{ timeout: 5 });
/// assert(am::has_at(manager, "Plan/Version"));
/// ```
fn connect(endpoints) {
    connect(endpoints, #{})
}

fn connect(endpoints, options) {
    options.endpoints = endpoints;
    options.learn_leaders = options.learn_leaders ?? false;
    #{ agency: agency::connect(options), cluster: () }
}

/// Finds the credentials for requests to a server in its configuration.
///
/// `agency_manager::credentials_of(server: map) -> map`
///
/// `server` may have `restart_arguments` and `arguments` (arrays of command-line arguments), `jwt_secret`,
/// `jwt_secret_file` (a file or a directory), `username` (default "root") and `password` (default ""). The first one in
/// this order wins; a key file in the arguments comes after `jwt_secret`. Returns options for `connect`: `jwt_secret`,
/// `jwt_secret_file`, or `username` and `password`.
/// Errors: `argument.invalid` for an unknown member.
/// arangosh equivalent: the headers in `agencyMgr.getAnyAgent`.
///
/// ```rhai
/// import "agency_manager" as am;
/// let server = #{ arguments: ["--server.jwt-secret", "s3cret"], jwt_secret: "other" };
/// assert::equal(am::credentials_of(server), #{ jwt_secret: "s3cret" });
/// assert::equal(am::credentials_of(#{}), #{ username: "root", password: "" });
/// ```
fn credentials_of(server) {
    let known = ["restart_arguments", "arguments", "jwt_secret", "jwt_secret_file", "username", "password"];
    errors::check_options(server, known);
    let arguments = [server.restart_arguments ?? [], server.arguments ?? []];

    let secret = argument_value(arguments, ["--server.jwt-secret"]) ?? server.jwt_secret;
    if secret != () {
        return #{ jwt_secret: secret };
    }

    let file_options = ["--server.jwt-secret-keyfile", "--server.jwt-secret-folder"];
    let file = argument_value(arguments, file_options) ?? server.jwt_secret_file;
    if file != () {
        return #{ jwt_secret_file: file };
    }

    #{ username: server.username ?? "root", password: server.password ?? "" }
}

/// Returns what another process needs to connect to the agency.
///
/// `agency_manager::snapshot(m: map | Agency, options?: map) -> map`
///
/// Option: `secrets` (default false) includes the secrets of a cluster, which are masked otherwise. For a cluster,
/// returns the same as `cluster.snapshot`; for an agency alone `version`, `agencySize`, `agencyInstances` (their
/// number), `agentsLaunched`, `agencyEndpoint`, `urls`, `endpoints`.
/// Errors: as for `get_at`.
/// arangosh equivalent: `agencyMgr.getStructure()`.
///
/// ```rhai
/// import "agency_manager" as am;
/// let taken = am::snapshot(agency::current());
/// assert::equal(taken.agencySize, taken.urls.len());
/// ```
fn snapshot(m) {
    snapshot(m, #{})
}

fn snapshot(m, options) {
    errors::check_options(options, ["secrets"]);
    let cluster = calls::cluster_of(m);
    if cluster != () {
        // a function of this module hides methods of its name
        return cluster::snapshot(cluster, options);
    }

    let members = agents::agents(m);
    let endpoints = members.map(|agent| agent.endpoint);
    let urls = calls::agency_of(m, #{}).endpoints();
    urls.sort();

    #{
        version: 2,
        agencySize: members.len(),
        agencyInstances: members.len(),
        agentsLaunched: members.len(),
        agencyEndpoint: if endpoints.is_empty() { "" } else { endpoints[0] },
        urls: urls,
        endpoints: endpoints,
    }
}

/// Returns a manager for the agency or cluster of a snapshot, without sending any request.
///
/// `agency_manager::restore(snapshot: map, options?: map) -> map`
///
/// `snapshot` is the result of `snapshot`. For an agency alone, `options` are as for `connect`.
/// Errors: `argument.invalid` when it is not a snapshot; as for `connect` and `cluster::adopt`.
/// arangosh equivalent: `agencyMgr.setFromStructure(struct)`.
///
/// ```rhai
/// import "agency_manager" as am;
/// let taken = am::snapshot(agency::current());
/// assert::equal(am::snapshot(am::restore(taken)), taken);
/// ```
fn restore(taken) {
    restore(taken, #{})
}

fn restore(taken, options) {
    if "arangods" in taken {
        return of_cluster(cluster::adopt(taken));
    }

    if type_of(taken.endpoints) != "array" || taken.endpoints.is_empty() {
        throw errors::of_kind("argument.invalid", "not a snapshot of an agency: it has no endpoints");
    }
    connect(taken.endpoints, options)
}

/// Returns the value at a key; `fallback` if the key does not exist.
///
/// `agency_manager::get_at(m: map | Agency, key: string, fallback?: any) -> any`
///
/// The default of `fallback` is `()`. Options are the fourth argument.
/// Errors: `agency.no_leader`, `agency.timeout`, `agency.unreachable`, `agency.unauthorized`, with `op` and `key` in
/// the context.
/// arangosh equivalent: `agencyMgr.getAt(key)`.
///
/// ```rhai
/// import "agency_manager" as am;
/// let manager = am::current();
/// am::set_at(manager, "Shop/stock", 7);
/// assert::equal(am::get_at(manager, "Shop/stock"), 7);
/// assert::equal(am::get_at(manager, "Shop/owner", "nobody"), "nobody");
/// ```
fn get_at(m, key) {
    get_at(m, key, (), #{})
}

fn get_at(m, key, fallback) {
    get_at(m, key, fallback, #{})
}

fn get_at(m, key, fallback, options) {
    let agency = calls::agency_of(m, options);
    let key = keys::normal(key);

    calls::with_context("read", key, || {
        let value = agency.get(key);
        // `()` is also the value null, which the fallback must not replace
        if value == () && fallback != () && !agency.exists(key) { fallback } else { value }
    })
}

/// Reads a key and returns the tree from the root to it.
///
/// `agency_manager::get_tree(m: map | Agency, key: string, options?: map) -> map`
///
/// If the key does not exist, the tree has the existing part of its path.
/// Errors: as for `get_at`.
/// arangosh equivalent: `agencyMgr.get(key)`, `agencyMgr.getFromPlan(key)`.
///
/// ```rhai
/// import "agency_manager" as am;
/// let manager = am::current();
/// am::set_at(manager, "Shop/stock", 7);
/// assert::equal(am::get_tree(manager, "Shop/stock"), #{ arango: #{ Shop: #{ stock: 7 } } });
/// ```
fn get_tree(m, key) {
    get_tree(m, key, #{})
}

fn get_tree(m, key, options) {
    read(m, [key], options)
}

/// Reads several keys in one request and returns them as one consistent tree.
///
/// `agency_manager::read(m: map | Agency, keys: string | array, options?: map) -> map`
///
/// Errors: as for `get_at`.
/// arangosh equivalent: `agencyMgr.call("read", [[...]])`.
///
/// ```rhai
/// import "agency_manager" as am;
/// let manager = am::current();
/// am::set_at(manager, "Shop", #{ open: true, stock: 7, owner: "Ada" });
/// let tree = am::read(manager, ["Shop/open", "Shop/stock"]);
/// assert::equal(am::unwrap_at("Shop", tree), #{ open: true, stock: 7 });
/// ```
fn read(m, keys) {
    read(m, keys, #{})
}

fn read(m, keys, options) {
    let agency = calls::agency_of(m, options);
    let keys = if type_of(keys) == "array" { keys } else { [keys] };
    let keys = keys.map(|key| keys::normal(key));
    calls::with_context("read", keys::joined(keys), || agency.read(keys))
}

/// Returns true if a key exists, also if its value is `()`.
///
/// `agency_manager::has_at(m: map | Agency, key: string, options?: map) -> boolean`
///
/// Errors: as for `get_at`.
///
/// ```rhai
/// import "agency_manager" as am;
/// let manager = am::current();
/// assert(am::has_at(manager, "Plan/Databases/_system"));
/// assert::equal(am::has_at(manager, "Plan/Databases/shop"), false);
/// ```
fn has_at(m, key) {
    has_at(m, key, #{})
}

fn has_at(m, key, options) {
    let agency = calls::agency_of(m, options);
    let key = keys::normal(key);
    calls::with_context("read", key, || agency.exists(key))
}

/// Returns the value at a key of a tree; `()` if it does not exist.
///
/// `agency_manager::unwrap_at(key: string, tree: any) -> any`
///
/// `tree` is the result of `read` or `get_tree`.
/// arangosh equivalent: `agencyMgr.unWrapQueriedItem(key, tree)`.
///
/// ```rhai
/// import "agency_manager" as am;
/// assert::equal(am::unwrap_at("a/b", #{ arango: #{ a: #{ b: 1 } } }), 1);
/// assert::equal(am::unwrap_at("a/b/c", #{ arango: #{ a: #{ b: 1 } } }), ());
/// ```
fn unwrap_at(key, tree) {
    let node = tree;
    for segment in keys::segments("arango/" + keys::normal(key)) {
        if type_of(node) != "map" || !node.contains(segment) {
            return ();
        }
        node = node[segment];
    }
    node
}

/// Sets the value at a key and returns the log index.
///
/// `agency_manager::set_at(m: map | Agency, key: string, value: any, options?: map) -> integer`
///
/// `value` can be anything that has a JSON form.
/// Errors: `agency.not_applied`, `agency.forbidden`, `agency.unknown_outcome`, and as for `get_at`.
/// arangosh equivalent: `agencyMgr.set(key, value)`.
///
/// ```rhai
/// import "agency_manager" as am;
/// let manager = am::current();
/// am::set_at(manager, "Shop/stock", 7);
/// assert::equal(am::get_at(manager, "Shop/stock"), 7);
/// ```
fn set_at(m, key, value) {
    set_at(m, key, value, #{})
}

fn set_at(m, key, value, options) {
    write_operation(m, "set", key, #{ "op": "set", "new": value }, options)
}

/// Removes a key, if it exists, and returns the log index.
///
/// `agency_manager::remove_at(m: map | Agency, key: string, options?: map) -> integer`
///
/// Errors: as for `set_at`.
/// arangosh equivalent: `agencyMgr.remove(key)`.
///
/// ```rhai
/// import "agency_manager" as am;
/// let manager = am::current();
/// am::set_at(manager, "Shop/stock", 7);
/// am::remove_at(manager, "Shop/stock");
/// assert::equal(am::has_at(manager, "Shop/stock"), false);
/// ```
fn remove_at(m, key) {
    remove_at(m, key, #{})
}

fn remove_at(m, key, options) {
    write_operation(m, "remove", key, #{ "op": "delete" }, options)
}

/// Adds `step` to the number at a key, such as a version, and returns the log index.
///
/// `agency_manager::increment_at(m: map | Agency, key: string, step?: integer, options?: map) -> integer`
///
/// The default of `step` is 1. A missing key or a value that is not a number counts as 0.
/// Errors: as for `set_at`.
/// arangosh equivalent: `agencyMgr.increaseVersion(key)`.
///
/// ```rhai
/// import "agency_manager" as am;
/// let manager = am::current();
/// let before = am::get_at(manager, "Plan/Version");
/// am::increment_at(manager, "Plan/Version");
/// assert::equal(am::get_at(manager, "Plan/Version"), before + 1);
/// ```
fn increment_at(m, key) {
    write_operation(m, "increment", key, #{ "op": "increment" }, #{})
}

fn increment_at(m, key, step) {
    increment_at(m, key, step, #{})
}

fn increment_at(m, key, step, options) {
    write_operation(m, "increment", key, #{ "op": "increment", step: step }, options)
}

/// Sends transactions and throws unless all were applied.
///
/// `agency_manager::write(m: map | Agency, envelope: array, options?: map) -> map`
///
/// `envelope` is an array of `[operations, preconditions?, client id?]`. Returns `results`, an array of log indexes.
/// Errors: `agency.precondition_failed` or `agency.not_applied` with `results` in the context; as for `set_at`.
/// arangosh equivalent: `agencyMgr.write(envelope)`.
///
/// ```rhai
/// import "agency_manager" as am;
/// let manager = am::current();
/// am::write(manager, [[#{ "Shop/owner": "Ada" }, #{ "Shop/owner": #{ oldEmpty: true } }]]);
/// assert::equal(am::get_at(manager, "Shop/owner"), "Ada");
/// ```
fn write(m, envelope) {
    write(m, envelope, #{})
}

fn write(m, envelope, options) {
    send_write(m, keys::normal_envelope(envelope), options)
}

/// Runs reads and writes in one request and returns an array with a result for each item.
///
/// `agency_manager::transact(m: map | Agency, envelope: array, options?: map) -> array`
///
/// `envelope` is an array of arrays of keys (reads) or of transactions as for `write`. The result of a read is a tree;
/// that of a transaction a log index, 0 if it was not applied, or the values because of which a precondition failed.
/// Errors: as for `set_at`, except for transactions that were not applied.
/// arangosh equivalent: `agencyMgr.transact(envelope)`.
///
/// ```rhai
/// import "agency_manager" as am;
/// let results = am::transact(am::current(), [[#{ "Test/transact": 1 }], ["Test/transact"]]);
/// assert(results[0] > 0);
/// assert::equal(am::unwrap_at("Test/transact", results[1]), 1);
/// ```
fn transact(m, envelope) {
    transact(m, envelope, #{})
}

fn transact(m, envelope, options) {
    let agency = calls::agency_of(m, options);
    let envelope = keys::normal_envelope(envelope);
    calls::with_context("transact", keys::names(envelope), || agency.transact(envelope)).results
}

/// Sends a body to an agency operation and returns the body of the response.
///
/// `agency_manager::post_op(m: map | Agency, op: string, body: any, options?: map) -> any`
///
/// `op` is `read`, `write`, `transact`, `inquire`, `transient` or another name below `/_api/agency`. Keys in `body` are
/// as the agency expects them: `/arango/…`.
/// Errors: `argument.invalid` without a body; `agency.precondition_failed`, `agency.bad_request`, `agency.forbidden`,
/// and as for `set_at`.
/// arangosh equivalent: `agencyMgr.call(op, body)`, `agencyMgr.postAgency(op, body)`.
///
/// ```rhai
/// import "agency_manager" as am;
/// let manager = am::current();
/// am::set_at(manager, "Test/post_op", 1);
/// assert::equal(am::post_op(manager, "read", [["/arango/Test/post_op"]])[0].arango.Test.post_op, 1);
/// ```
fn post_op(m, op, body) {
    post_op(m, op, body, #{})
}

fn post_op(m, op, body, options) {
    if body == () {
        throw errors::of_kind("argument.invalid", `'${op}' needs a body; [["/"]] reads the whole tree`);
    }
    if op == "write" {
        return send_write(m, keys::absolute_envelope(body), options);
    }

    // The response to a raw `transact` would not show that its writes are committed.
    let response = if op == "transact" {
        let outcome = calls::agency_of(m, options).transact(keys::absolute_envelope(body));
        #{ code: outcome.code, body: outcome.results }
    } else {
        agents::request(m, "/_api/agency/" + op, "POST", body, options)
    };
    check_status(response, op);
    response.body
}

/// Runs one transaction and throws unless it was applied.
///
/// `agency_manager::update(m: map | Agency, operations: map, options?: map) -> map`
///
/// `operations` is a map from keys to `#{ "op": …, … }` or to plain values. Options: `preconditions` (a map from keys
/// to conditions), `bump` (keys of versions to increment in the same transaction), `timeout`. Returns `index`, the log
/// index.
/// Errors: `agency.precondition_failed`, `agency.not_applied`, and as for `set_at`.
/// arangosh equivalent: `agencyMgr.set(…)` followed by `agencyMgr.increaseVersion(…)`.
///
/// ```rhai
/// import "agency_manager" as am;
/// let manager = am::current();
/// let before = am::get_at(manager, "Plan/Version");
/// let options = #{ bump: ["Plan/Version"], preconditions: #{ "Test/update": #{ oldEmpty: true } } };
/// am::update(manager, #{ "Test/update": 5 }, options);
/// assert::equal(am::get_at(manager, "Plan/Version"), before + 1);
/// ```
fn update(m, operations) {
    update(m, operations, #{})
}

fn update(m, operations, options) {
    let outcome = try_update(m, operations, options);
    if !outcome.applied {
        let context = #{ op: "update", key: keys::joined(operations.keys()), failed: outcome.failed };
        let message = `precondition failed: ${keys::joined(outcome.failed)}`;
        throw errors::of_kind("agency.precondition_failed", message, context);
    }
    #{ index: outcome.index }
}

/// Runs one transaction; a failed precondition is a result, not an error.
///
/// `agency_manager::try_update(m: map | Agency, operations: map, options?: map) -> map`
///
/// Arguments are as for `update`. Returns `applied`, `index` (the log index, or `()`) and `failed` (the keys of the
/// failed preconditions).
/// Errors: `agency.not_applied`, and as for `set_at`.
///
/// ```rhai
/// import "agency_manager" as am;
/// let manager = am::current();
/// am::set_at(manager, "Test/try_update", 1);
/// let outcome = am::try_update(manager, #{ "Test/try_update": 2 }, #{ preconditions: #{ "Test/try_update": 5 } });
/// assert::equal(outcome, #{ applied: false, index: (), failed: ["Test/try_update"] });
/// ```
fn try_update(m, operations) {
    try_update(m, operations, #{})
}

fn try_update(m, operations, options) {
    errors::check_options(options, ["preconditions", "bump", "timeout"]);

    let changes = keys::normal_members(operations);
    for version in options.bump ?? [] {
        changes[keys::writable(version)] = #{ "op": "increment" };
    }
    let preconditions = keys::normal_members(options.preconditions ?? #{});

    let agency = calls::agency_of(m, #{ timeout: options.timeout });
    let keys = keys::joined(operations.keys());
    let response = calls::with_context("update", keys, || agency.write([[changes, preconditions]]));
    if response.applied {
        return #{ applied: true, index: response.results[0], failed: [] };
    }

    if response.code != 412 {
        check_applied(response, "update", keys);
    }
    #{ applied: false, index: (), failed: failed_preconditions(agency, preconditions) }
}

/// Atomically adds `delta` to the 64-bit integer at a key and returns the old value.
///
/// `agency_manager::cas_add(m: map | Agency, key: string, delta: integer, options?: map) -> integer`
///
/// A missing key counts as 0.
/// Errors: `agency.type_error` if the value is not an integer; `agency.cas_exhausted` with `tries` and `last`; as for
/// `set_at`.
/// arangosh equivalent: `agencyMgr.casValue(key, delta)`.
///
/// ```rhai
/// import "agency_manager" as am;
/// let manager = am::current();
/// assert::equal(am::cas_add(manager, "Test/cas_add", 5), 0);
/// assert::equal(am::cas_add(manager, "Test/cas_add", 1), 5);
/// ```
fn cas_add(m, key, delta) {
    cas_add(m, key, delta, #{})
}

fn cas_add(m, key, delta, options) {
    let agency = calls::agency_of(m, options);
    let key = keys::writable(key);
    if type_of(delta) != "i64" {
        throw errors::of_kind("argument.type", `the delta must be an integer, not ${type_of(delta)}`);
    }
    calls::with_context("cas_add", key, || agency.cas_add(key, delta))
}

/// Reserves `count` ids that are unique in the cluster and returns the first one, which is never 0.
///
/// `agency_manager::unique_id(m: map | Agency, count: integer, options?: map) -> integer`
///
/// Errors: `argument.invalid` when `count` is less than 1; as for `cas_add`.
/// arangosh equivalent: `agencyMgr.uniqId(count)`.
///
/// ```rhai
/// import "agency_manager" as am;
/// let manager = am::current();
/// let first = am::unique_id(manager, 10);
/// assert(am::next_id(manager) >= first + 10);
/// ```
fn unique_id(m, count) {
    unique_id(m, count, #{})
}

fn unique_id(m, count, options) {
    let agency = calls::agency_of(m, options);
    calls::with_context("unique_id", "Sync/LatestID", || agency.unique_id(count))
}

/// Returns an id that is unique in the cluster.
///
/// `agency_manager::next_id(m: map | Agency) -> integer`
///
/// Errors: as for `cas_add`.
/// arangosh equivalent: `agencyMgr.nextUniqueLogId()`.
///
/// ```rhai
/// import "agency_manager" as am;
/// let manager = am::current();
/// let log_id = am::next_id(manager);
/// assert(am::next_id(manager) > log_id);
/// ```
fn next_id(m) {
    unique_id(m, 1)
}

/// The last value of an option in the first command line that has one of these options.
private fn argument_value(command_lines, options) {
    for arguments in command_lines {
        for name in options {
            let value = ();

            for (argument, index) in arguments {
                if argument == name && index + 1 < arguments.len() {
                    value = arguments[index + 1];
                } else if argument.starts_with(name + "=") {
                    value = argument.sub_string(name.len() + 1);
                }
            }
            if value != () {
                return value;
            }
        }
    }
}

/// Writes one operation and returns the log index.
private fn write_operation(m, name, key, operation, options) {
    let agency = calls::agency_of(m, options);
    let key = keys::writable(key);
    let operations = #{};
    operations[key] = operation;

    let response = calls::with_context(name, key, || agency.write([[operations]]));
    check_applied(response, name, key);
    response.results[0]
}

private fn send_write(m, envelope, options) {
    let agency = calls::agency_of(m, options);
    let keys = keys::names(envelope);
    let response = calls::with_context("write", keys, || agency.write(envelope));
    check_applied(response, "write", keys);
    #{ results: response.results }
}

/// Throws unless all transactions of a response to a write were applied.
private fn check_applied(response, name, key) {
    if response.applied {
        return;
    }

    let context = #{ op: name, key: key, results: response.results };
    let error = switch response.code {
        412 => errors::of_kind("agency.precondition_failed", `precondition failed for '${key}'`, context),
        403 => errors::of_kind("agency.forbidden", `'${key}' is reserved for the agency`, context),
        _ => errors::of_kind("agency.not_applied", `the agency did not apply the operation on '${key}'`, context),
    };
    error.code = response.code;
    throw error;
}

/// Throws unless the status of a response is 2xx.
private fn check_status(response, op) {
    if response.code >= 200 && response.code < 300 {
        return;
    }

    let kind = switch response.code {
        412 => "agency.precondition_failed",
        401 => "agency.unauthorized",
        403 => "agency.forbidden",
        408 => "agency.timeout",
        400..500 => "agency.bad_request",
        _ => "agency.bad_response",
    };
    let message = `'${op}' failed with status ${response.code}: ${term::compact(response.body)}`;

    let error = errors::of_kind(kind, message, #{ op: op, agent: response.endpoint, body: response.body });
    error.code = response.code;
    if type_of(response.body) == "map" && type_of(response.body.errorNum) == "i64" {
        error.error_num = response.body.errorNum;
    }
    throw error;
}

/// Keys of the preconditions that fail now; all keys if none does any more.
private fn failed_preconditions(agency, preconditions) {
    let keys = preconditions.keys();
    if keys.len() < 2 {
        return keys;
    }

    // the response to a write does not say which precondition has failed
    let tree = agency.read(keys);
    let failed = keys.filter(|key| {
        let condition = preconditions[key];
        let exists = agency.exists(key);
        let value = unwrap_at(key, tree);

        if type_of(condition) != "map" {
            return value != condition;
        }
        (("old" in condition) && value != condition.old)
            || (("oldEmpty" in condition) && condition.oldEmpty == exists)
    });
    if failed.is_empty() { keys } else { failed }
}
