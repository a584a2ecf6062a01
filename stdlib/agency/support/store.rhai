//! Reads and writes the agency keys that describe replicated logs and jobs.
//!
//! A `part` is "Target", "Plan" or "Current". Each write increments the version of its part in the same transaction,
//! which makes the servers read it.

export const JOB_STATES = ["ToDo", "Pending", "Finished", "Failed"];

/// Returns the handle of a job, whether it exists or not.
fn job_handle(cluster, id) { new_handle("Job", `job ${id}`, #{ cluster: cluster, id: `${id}` }) }

/// Returns the handle of a log, whether it exists or not.
fn log_handle(cluster, database, id) {
    new_handle("Log", `log ${database}/${id}`, #{ cluster: cluster, database: database, id: id })
}

/// Returns the path of a part.
fn path(log, part) { `${part}/ReplicatedLogs/${log.database}/${log.id}` }

/// Lists the paths of the three parts.
fn paths(log) { ["Target", "Plan", "Current"].map(|part| path(log, part)) }

/// Reads `target`, `plan` and `current` in one request; a missing one is `()`.
fn read_parts(log) {
    let root = log.cluster.agency().read(paths(log))?.arango;
    let id = `${log.id}`;
    #{
        target: root?.Target?.ReplicatedLogs?[log.database]?[id],
        plan: root?.Plan?.ReplicatedLogs?[log.database]?[id],
        current: root?.Current?.ReplicatedLogs?[log.database]?[id],
    }
}

/// Reads a part that must exist.
fn read_part(log, part) { existing_part(log, part, log.cluster.agency().get(path(log, part))) }

/// Like `read_part`, for a model that has been read already.
fn part_in(model, log, part) { existing_part(log, part, model.get(path(log, part))).to_map() }

private fn existing_part(log, part, value) {
    if value == () {
        let cause = if part == "Target" { "exists only in the Plan" } else { "is not ready yet" };
        let message = `${log} has no ${part}: it has been dropped, or ${cause}`;
        throw errors::of_kind("log.not_found", message, #{ database: log.database, log_id: log.id });
    }
    value
}

/// Returns the `problem`, `leader` and so on that `model.logs` gives for a log, or `()` if it has been dropped.
fn status_of(log) { status_in(model::read(log.cluster, status_paths(log)), log) }

/// Returns the entry of a database in the Plan, or `()`.
fn planned_database(model, name) { model.get(`Plan/Databases/${name}`) }

/// Lists the paths that say whether a log exists. The model adds what else its status depends on.
fn status_paths(log) { paths(log) + [`Plan/Databases/${log.database}`] }

/// Like `status_of`, for a model that has been read already.
fn status_in(model, log) {
    if planned_database(model, log.database) != () {
        // Only this log has been read. If the model does not list it, it is either new and only in Target, or gone.
        let unplanned = #{ problem: "it is not in the Plan", leader: (), term: (), readable: false, shards: [] };
        model.logs().get(0) ?? if model.get(path(log, "Target")) != () { unplanned }
    }
}

/// Returns the precondition that a key has this value, or with `()` that it is missing.
///
/// Agents take a missing key for an empty map, so a value also requires that the key exists.
fn expecting(value) { if value == () { #{ oldEmpty: true } } else { #{ old: value, oldEmpty: false } } }

/// Sends one transaction that also increments `versions`, and returns its log index. It throws as `state::update` does.
fn commit(agency, changes, versions, preconditions) {
    let context = #{ op: "update", key: changes.keys().join(", ") };
    for version in versions {
        changes[version] = #{ op: "increment" };
    }

    let response = agency.write([[changes, preconditions]]);
    if response.applied {
        return response.results[0];
    }
    if response.code != 412 {
        let message = `the agency did not apply the change of ${context.key} (status ${response.code})`;
        throw errors::of_kind("agency.not_applied", message, context);
    }

    // The response does not say which preconditions have failed, so evaluate them on the current tree.
    context.failed = agency.preview([[changes, preconditions]]).failed.to_array();
    let paths = if context.failed.is_empty() { "a value that has changed since" } else { context.failed.join(", ") };
    throw errors::of_kind("agency.precondition_failed", `precondition failed for ${paths}`, context);
}

/// Reads the `checked` paths and the state of the servers at once, and returns `write(model, preconditions)`.
///
/// `write` makes its checks on the model, and sends one transaction with the preconditions, which require all that was
/// read. If another client has changed any of that, it is called again with a new model.
fn decide(cluster, checked, options, write) {
    wait::retry(|| {
        let model = model::read(cluster, checked);
        let required = model.paths();
        let preconditions = required.map(|key| [key, expecting(model.get(key))]).to_map();
        write.call(model, preconditions)
    }, #{ label: "a write without a conflict", kinds: ["agency.precondition_failed"], timeout: options.timeout })
}

/// Creates or replaces a part.
fn set_part(log, part, value) { set_part(log, part, value, #{}) }
fn set_part(log, part, value, preconditions) { write_parts(log, [part], #{ op: "set", "new": value }, preconditions) }

/// Removes parts in one transaction.
fn remove_parts(log, parts) { write_parts(log, parts, #{ op: "delete" }, #{}) }

/// Replaces a part with the result of calling `change` on it, and returns the new value. No concurrent write is lost.
fn update_part(log, part, change) {
    wait::retry(|| {
        let old = read_part(log, part);
        let value = change.call(old);
        set_part(log, part, value, [[path(log, part), expecting(old)]].to_map());
        value
    }, #{ label: `a write to the ${part} of ${log}`, kinds: ["agency.precondition_failed"] })
}

/// Reserves an id. An id that is reserved and never used does no harm, so this is repeated after any lost response.
fn new_id(cluster) {
    wait::retry(|| cluster.agency().unique_id(), #{ label: "a new id", kinds: ["agency.unknown_outcome"] })
}

/// Writes a job that reconfigures a log, and returns it. A coordinator could do that, too, but only the agency client
/// can tell whether a write without a response was applied.
fn add_log_job(log, operations, preconditions) {
    if type_of(operations) != "array" || operations.is_empty() {
        throw errors::of_kind("argument.invalid", `a job needs at least one change of ${log}`);
    }
    let record = #{ type: "reconfigureReplicatedLog", database: log.database, logId: log.id, operations: operations };
    let job = job_handle(log.cluster, new_id(log.cluster));
    let changes = [[`Target/ToDo/${job.id}`, #{ op: "set", "new": record + #{ jobId: job.id } }]].to_map();
    commit(log.cluster.agency(), changes, [], preconditions);
    job
}

/// Lists the ids of the logs that are in Target or Plan, in ascending order.
fn log_ids(cluster, database) {
    let logs = ["Target", "Plan"].map(|part| cluster.agency().tree(`${part}/ReplicatedLogs/${database}`) ?? #{});
    let ids = logs.map(|by_id| by_id.keys()).flat().map(|id| parse_int(id));
    ids.sort();
    ids.dedup();
    ids
}

/// Returns whether a value can be a key in a path.
fn is_key(value) { `${value}` != "" && "/" !in `${value}` }

/// Returns the path of a shard in the Plan.
fn shard_path(shard) { `Plan/Collections/${shard.database}/${shard.collection_id}/shards/${shard.name}` }

/// Returns a shard as `model.shards` describes it, or `()` if it has been dropped.
fn planned_shard(shard) { model::read(shard.cluster, [shard_path(shard)]).shards().get(0) }

/// Lists the ids of the DB-servers that may get new shards and logs.
fn eligible_servers(cluster) { eligible_in(model::read(cluster, ["Plan/DBServers"])) }

/// Like `eligible_servers`, for a model that has been read already.
fn eligible_in(model) { model.servers().filter(|server| server.accepts_shards).map(|server| server.id) }

/// Throws unless the DB-server with this id is still part of the cluster.
fn check_planned(model, id) {
    if model.get(`Plan/DBServers/${id}`) == () {
        throw errors::of_kind("cluster.unknown_server", `${id} has been removed from the cluster; choose another`);
    }
}

/// Throws if an election would leave a log with this status without a leader.
fn check_election(log, status) {
    if status?.leader != () && !status.can_elect {
        let problem = `an election needs ${status.required_votes} healthy participants that are allowedAsLeader`;
        throw errors::of_kind("argument.invalid", `${log} would not be ready again: ${problem}`);
    }
}

/// Returns `count` of the `ids` of the eligible servers at random.
fn random_servers(ids, count) {
    if ids.len() < count {
        let message = `the log needs ${count} DB-servers, but only ${ids.len()} are healthy and accept new replicas`;
        throw errors::of_kind("cluster.not_enough_servers", message, #{ wanted: count, available: ids });
    }
    random::shuffle(ids).extract(0, count)
}

/// Throws unless an argument is a `Shard`.
fn check_shard(shard) {
    if type_of(shard) != "Shard" {
        let remedy = "get one from collection.shards() or cluster.shard(name)";
        throw errors::of_kind("argument.type", `expected a Shard, not a ${type_of(shard)}; ${remedy}`);
    }
}

/// Returns the id of a DB-server that is given as a `Server` or by any of its names.
fn dbserver_id(cluster, server) {
    let server = cluster.find(server);
    if server.role != "dbserver" {
        throw errors::of_kind("argument.invalid", `${server} is not a DB-server, so it cannot hold shards or logs`);
    }
    server.id
}

/// Returns the name of a participant for a message, or its id if it has left the cluster.
fn server_name(log, id) { `${log.cluster.servers("dbserver").find(|server| server.id == id) ?? id}` }

/// Applies the same operation to each of the parts, and increments their versions, in one transaction.
private fn write_parts(log, parts, operation, preconditions) {
    let changes = parts.map(|part| [path(log, part), operation]).to_map();
    commit(log.cluster.agency(), changes, parts.map(|part| `${part}/Version`), preconditions);
    ()
}
