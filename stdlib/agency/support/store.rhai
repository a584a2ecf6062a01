//! Reads and writes the agency keys that describe replicated logs.
//!
//! A `part` is "Target", "Plan" or "Current". Each write raises the version of its part in the same transaction, which
//! makes the servers read it.

import "agency/state" as state;
import "wait" as wait;

/// Returns the handle of a log, whether it exists or not.
fn log_handle(cluster, database, id) {
    new_handle("Log", `log ${database}/${id}`, #{ cluster: cluster, database: database, id: id })
}

/// Lists the paths of the three parts.
fn paths(log) { ["Target", "Plan", "Current"].map(|part| path(log, part)) }

/// Reads `target`, `plan` and `current` in one request; a missing one is `()`.
fn read_parts(log) {
    let root = log.cluster.agency().read(paths(log)).arango;
    let id = `${log.id}`;
    #{
        target: root?.Target?.ReplicatedLogs?[log.database]?[id],
        plan: root?.Plan?.ReplicatedLogs?[log.database]?[id],
        current: root?.Current?.ReplicatedLogs?[log.database]?[id],
    }
}

/// Reads a part that must exist.
fn read_part(log, part) {
    let value = log.cluster.agency().get(path(log, part));
    if value == () {
        let cause = if part == "Target" { "exists only in the Plan" } else { "is not ready yet" };
        let message = `${log} has no ${part}: it has been dropped, or ${cause}`;
        throw errors::of_kind("log.not_found", message, #{ database: log.database, log_id: log.id });
    }
    value
}

/// Creates or replaces a part.
fn set_part(log, part, value) { state::update(assignment(log, part, value), bumping(log, [part])); () }

/// Replaces a part with the result of calling `change` on it, and returns the new value. No concurrent write is lost.
fn update_part(log, part, change) {
    let value = ();
    let compare_and_swap = || {
        let old = read_part(log, part);
        value = change.call(old);

        let options = bumping(log, [part]) + #{ preconditions: #{} };
        options.preconditions[path(log, part)] = #{ old: old };
        if state::try_update(assignment(log, part, value), options).applied { true } else { "another write came first" }
    };

    wait::poll(compare_and_swap, #{ label: `a change of the ${part} of ${log}`, timeout: 30 });
    value
}

/// Removes parts in one transaction.
fn remove_parts(log, parts) {
    let operations = #{};
    for part in parts {
        operations[path(log, part)] = #{ op: "delete" };
    }
    state::update(operations, bumping(log, parts));
    ()
}

/// Writes a job that reconfigures a log, and returns its id.
fn add_job(log, operations) {
    if type_of(operations) != "array" || operations.is_empty() {
        throw errors::of_kind("argument.invalid", `a job needs at least one change of ${log}`);
    }

    let agency = log.cluster.agency();
    let id = agency.unique_id();
    agency.set(`Target/ToDo/${id}`, #{
        type: "reconfigureReplicatedLog",
        jobId: `${id}`,
        database: log.database,
        logId: log.id,
        operations: operations,
    });
    id
}

/// Lists the ids of the logs that are in Target or Plan, in ascending order.
fn log_ids(cluster, database) {
    let logs = ["Target", "Plan"].map(|part| cluster.agency().tree(`${part}/ReplicatedLogs/${database}`) ?? #{});
    let ids = logs.map(|by_id| by_id.keys()).flat().map(|id| parse_int(id));
    ids.sort();
    ids.dedup();
    ids
}

/// Reads the shards and logs in the Plan of one database, or of all databases if it is `()`, as a `Model`.
fn plan_model(cluster, database) {
    let sections = ["Databases", "Collections", "CollectionGroups", "ReplicatedLogs"];
    let suffix = if database == () { "" } else { `/${database}` };
    model::read(cluster.agency(), sections.map(|section| `Plan/${section}${suffix}`))
}

/// Returns the id of the log that replicates the named shard, or `()`.
fn log_id_of_shard(cluster, database, name) {
    let id = plan_model(cluster, database).shards().find(|shard| shard.name == name)?.log;
    if id != () { parse_int(id) }
}

/// Lists the shards that a log replicates, as `model.shards` describes them.
fn shards_of(log) { plan_model(log.cluster, log.database).shards().filter(|shard| shard.log == `${log.id}`) }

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

private fn path(log, part) { `${part}/ReplicatedLogs/${log.database}/${log.id}` }

private fn assignment(log, part, value) {
    let operations = #{};
    operations[path(log, part)] = #{ op: "set", "new": value };
    operations
}

private fn bumping(log, parts) { #{ cluster: log.cluster, bump: parts.map(|part| `${part}/Version`) } }
