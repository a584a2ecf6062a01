//! Reads and writes the agency keys that describe replicated logs and jobs.
//!
//! A `part` is "Target", "Plan" or "Current". Each write increments the version of its part in the same transaction,
//! which makes the servers read it.

import "<stdlib>/agency/support/operation" as operation;

export const JOB_STATES = ["ToDo", "Pending", "Finished", "Failed"];

/// Returns the handle of a job, whether it exists or not.
fn job_handle(cluster, id) { new_handle("Job", `job ${id}`, #{ cluster: cluster, id: `${id}` }) }

/// Returns the handle of a log, whether it exists or not.
fn log_handle(cluster, database, id) {
    new_handle("Log", `log ${database}/${id}`, #{ cluster: cluster, database: database, id: id })
}

/// Reads `target`, `plan` and `current` in one request; a missing one is `()`.
fn read_parts(log) {
    let root = log.cluster.agency().read(operation::log_paths(log))?.arango;
    let id = `${log.id}`;
    #{
        target: root?.Target?.ReplicatedLogs?[log.database]?[id],
        plan: root?.Plan?.ReplicatedLogs?[log.database]?[id],
        current: root?.Current?.ReplicatedLogs?[log.database]?[id],
    }
}

/// Reads a part that must exist.
fn read_part(log, part) {
    operation::existing_part(log, part, log.cluster.agency().get(operation::log_path(log, part)))
}

/// Returns the `problem`, `leader` and so on that `model.logs` gives for a log, or `()` if it has been dropped.
fn status_of(log) { status_in(model::read(log.cluster, status_paths(log)), log) }

/// Returns the entry of a database in the Plan, or `()`.
fn planned_database(model, name) { model.get(`Plan/Databases/${name}`) }

/// Lists the paths that say whether a log exists. The model adds what else its status depends on.
fn status_paths(log) { operation::log_paths(log) + [`Plan/Databases/${log.database}`] }

/// Lists the paths of the planned term and configuration of a log.
fn stage_paths(log) { ["currentTerm", "participantsConfig"].map(|key| `${operation::log_path(log, "Plan")}/${key}`) }

/// Like `status_of`, for a model that has been read already.
fn status_in(model, log) {
    if planned_database(model, log.database) != () {
        // Only this log has been read. If the model does not list it, it is either new and only in Target, or gone.
        let unplanned = #{ problem: "it is not in the Plan", leader: (), term: (), readable: false, shards: [] };
        model.logs().get(0) ?? if model.get(operation::log_path(log, "Target")) != () { unplanned }
    }
}

/// Waits until `check(status, target)` returns true. Any other result describes the obstacle, for a timeout's message.
/// `options` has those of `model::wait_for`.
///
/// `status` is the log's entry in `model.logs()`. It has a `problem` until the participants, flags, leader and write
/// concern of the Target are committed, and a quorum is alive; see `crates/core/model/src/readiness.rs`.
fn wait_for(log, options, check) {
    model::wait_for(log.cluster, status_paths(log), |seen| {
        let status = status_in(seen, log) ?? throw_dropped(log);
        check.call(status, seen.get(operation::log_path(log, "Target")))
    }, options)
}

/// Waits until a log is ready. `since` is the model from before a change of this call, or `()`.
fn wait_until_ready(log, since, timeout) {
    let options = #{ label: `${log} to be ready`, since: since, timeout: timeout };
    wait_for(log, options, |status, target| status.problem ?? true)
}

/// Throws the error for a log that no longer exists.
fn throw_dropped(log) {
    throw errors::of_kind("log.not_found", `${log} has been dropped`, #{ database: log.database, log_id: log.id });
}

/// Returns the precondition that a key has this value, or with `()` that it is missing.
///
/// Agents take a missing key for an empty map, so a value also requires that the key exists.
fn expecting(value) { if value == () { #{ oldEmpty: true } } else { #{ old: value, oldEmpty: false } } }

/// Creates or replaces a part, whatever it was before.
fn set_part(log, part, value) { write(log, operation::log_transaction(log, part, value), #{}) }

/// Removes parts in one transaction.
fn remove_parts(log, parts) {
    write(log, parts.reduce(|all, part| all + operation::log_transaction(log, part, ()), #{}), #{})
}

/// Replaces a part with the result of calling `change` on it, and returns the new value. No concurrent write is lost.
///
/// Unlike `operation::change`, this reads nothing but the part.
fn update_part(log, part, change) { update_part(log, part, change, #{ timeout: () }) }
fn update_part(log, part, change, options) {
    operation::write_once(`the change of ${log}`, options, || {
        let old = read_part(log, part);
        let value = change.call(old);
        let unchanged = [[operation::log_path(log, part), expecting(old)]].to_map();
        write(log, operation::log_transaction(log, part, value), unchanged);
        value
    })
}

/// Sends a transaction to the agency of a log.
fn write(log, transaction, preconditions) {
    operation::commit(log.cluster.agency(), transaction, preconditions, operation::CONFLICT);
    ()
}

/// Reserves an id. An id that is reserved and never used does no harm, so this is repeated after any lost response.
fn new_id(cluster) {
    let kinds = ["agency.unknown_outcome", "agency.cas_exhausted"];
    wait::retry(|| cluster.agency().unique_id(), #{ label: "a new id", kinds: kinds })
}

/// Returns the transaction that queues a job with this id for a log. A coordinator could queue it, too, but only the
/// agency client can tell whether a write without a response was applied.
fn job_transaction(log, id, operations) {
    if type_of(operations) != "array" || operations.is_empty() {
        throw errors::of_kind("argument.invalid", `a job needs at least one change of ${log}`);
    }
    let record = #{ type: "reconfigureReplicatedLog", database: log.database, logId: log.id, operations: operations };
    [[`Target/ToDo/${id}`, #{ op: "set", "new": record + #{ jobId: `${id}` } }]].to_map()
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
fn eligible_servers(cluster) {
    model::read(cluster, ["Plan/DBServers"]).servers().filter(|server| server.accepts_shards).map(|server| server.id)
}

/// Throws unless the DB-server with this id is still part of the cluster.
fn check_planned(model, id) {
    if model.get(`Plan/DBServers/${id}`) == () {
        throw errors::of_kind("cluster.unknown_server", `${id} has been removed from the cluster; choose another`);
    }
}

/// Throws if the DB-server with this id is being cleaned out, or has been.
fn check_not_cleaned(model, id, name) {
    if is_cleaned(model, id) {
        throw errors::of_kind("change.refused", `${name} is giving up its replicas, or has done so; choose another`);
    }
}

private fn is_cleaned(model, id) {
    ["CleanedServers", "ToBeCleanedServers"].some(|list| id in (model.get(`Target/${list}`) ?? []))
}

/// Makes the state of a chosen server a precondition. If the model is older than that state, the choice is made again.
///
/// This leaves out the server's lock, which every job that moves another shard to it changes.
fn require_eligible(model, id) {
    let health = `Supervision/Health/${id}/Status`;
    if model.get(health) != "GOOD" || is_cleaned(model, id) || model.get(`Current/MaintenanceDBServers/${id}`) != () {
        throw errors::of_kind(operation::CONFLICT, `the state of ${id} has just changed`);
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
