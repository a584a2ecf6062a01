//! Recovery of collections, and removal of failed servers.
//!
//!     import "agency_manager" as am;
//!     import "recovery" as recovery;
//!     recovery::recover_collection(am::current(), "shop", "orders");
//!
//! `m` is as in `agency_manager`. A collection is given by the name of its database and its id or name.

import "agency_manager" as am;
import "coordinator" as coordinator;
import "log_edits" as log_edits;
import "log_parts" as parts;
import "log_predicates" as predicates;
import "options" as options;
import "wait" as wait;

/// Returns the number of a shard, which is the id of its log in clusters where both are the same.
///
/// `recovery::log_id_of_shard(shard: string) -> integer`
///
/// `shard` is for example "s4711".
/// Errors: `recovery.bad_shard_id` unless it is an `s` and digits.
/// arangosh equivalent: `agencyMgr.shardIdToLogId(shard)`.
///
/// ```rhai
/// import "recovery" as recovery;
/// assert::equal(recovery::log_id_of_shard("s4711"), 4711);
/// ```
fn log_id_of_shard(shard) {
    if type_of(shard) != "string" || !test::is_found(shard, "^s[0-9]{1,18}$") {
        let message = `a shard id must be s and a number, not ${term::compact(shard)}`;
        throw errors::of_kind("recovery.bad_shard_id", message, #{ shard: shard });
    }
    parse_int(shard.sub_string(1))
}

/// Returns the log ids of a collection by shard.
///
/// `recovery::shards_to_logs(m: map, database: string, collection: string) -> map`
///
/// Errors: `recovery.collection_not_found`, `recovery.group_not_found`, `recovery.mapping_incomplete`,
/// `recovery.bad_shard_id`; as for `agency.read`.
/// arangosh equivalent: `agencyMgr.getShardsToLogsMapping(database, collectionId)`.
///
/// ```rhai
/// import "recovery" as recovery;
/// let agency = agency::current();
/// agency.set("Plan/Collections/shop/20", #{ name: "c", shards: #{ s21: [], s22: [] } });
/// assert::equal(recovery::shards_to_logs(agency, "shop", "c"), #{ s21: 21, s22: 22 });
/// ```
fn shards_to_logs(m, database, collection) {
    shards_and_logs(m, database, collection).shards_to_logs
}

/// Returns shards and logs of a collection, in the order of its shards.
///
/// `recovery::shards_and_logs(m: map, database: string, collection: string) -> map`
///
/// Returns `shards`, `logs` (ids) and `shards_to_logs` (log ids by shard).
/// Errors: as for `shards_to_logs`.
/// arangosh equivalent: `agencyMgr.getCollectionShardsAndLogs(db, collection)`.
///
/// ```rhai
/// import "recovery" as recovery;
/// let agency = agency::current();
/// let sheaves = [#{ replicatedLog: 31 }, #{ replicatedLog: 30 }];
/// agency.set("Plan/CollectionGroups/shop/19", #{ id: 19, shardSheaves: sheaves });
/// agency.set("Plan/Collections/shop/20", #{ name: "c", groupId: 19, shardsR2: ["s21", "s22"] });
/// assert::equal(recovery::shards_and_logs(agency, "shop", "c").logs, [31, 30]);
/// ```
fn shards_and_logs(m, database, collection) {
    let plan = plan_of(m, database);
    let record = find_collection(plan, database, collection);
    let shards = shards_of(record);
    let logs = logs_of(plan, database, record);

    let by_shard = #{};
    for (shard, index) in shards {
        by_shard[shard] = logs[index];
    }
    #{ shards: shards, shards_to_logs: by_shard, logs: logs }
}

/// Triggers a leader election for all logs of a collection, and waits until each has a leader in a later term.
///
/// `recovery::recover_collection(m: map, database: string, collection: string, options?: map) -> map`
///
/// Requested leaders in Target are unset first, so that they are not simply elected again. For a smart edge collection,
/// its local part is used. Options: `timeout` (default 120 s for all logs together), `label`. Returns a map from log
/// ids to `old_term`, `new_term` and `leader`.
/// Errors: `recovery.not_replicated_by_logs` in a database with replication version 1, and those of `shards_to_logs`,
/// before anything is written; `log.not_found`; `wait.timeout`.
/// arangosh equivalent: `agencyMgr.bumpTermOfLogsAndWaitForConfirmation(dbn, col)`.
///
/// ```rhai
/// import "db" as db;
/// import "recovery" as recovery;
/// arango::post("/_api/database", #{ name: "shop", options: #{ replicationVersion: "2" } });
/// arango::set_database("shop");
/// db::create("orders", #{ replicationFactor: 3 });
/// for log in recovery::recover_collection(agency::current(), "shop", "orders").values() {
///     print(`${log.leader} leads in term ${log.new_term}`);
/// }
/// ```
fn recover_collection(m, database, collection) {
    recover_collection(m, database, collection, #{})
}

fn recover_collection(m, database, collection, options) {
    let options = options::checked(options, #{ timeout: 120, label: () });
    let start = time::monotonic();

    let plan = plan_of(m, database);
    let record = find_collection(plan, database, collection);
    if plan.database.replicationVersion != "2" {
        let version = plan.database.replicationVersion ?? "1";
        throw errors::of_kind(
            "recovery.not_replicated_by_logs",
            `the shards of ${database}/${collection} have no logs: the database has replication version ${version}`,
            #{ database: database, collection: collection },
        );
    }

    // a smart edge collection has no shards of its own
    if record.isSmart == true && shards_of(record).is_empty() {
        record = find_collection(plan, database, `_local_${record.name}`);
    }

    let logs = logs_of(plan, database, record);
    let terms = planned_terms(m, database, logs);
    unset_leaders(m, database, logs);
    for id in logs {
        log_edits::trigger_election(m, database, id);
    }

    let recovered = #{};
    for (id, index) in logs {
        let established = predicates::established_pred(m, database, id, terms[index] + 1, []);
        let remaining = options.timeout - (time::monotonic() - start);
        wait::wait_for(established, #{ timeout: max(remaining, 0.001), label: options.label });

        let leader = am::get_at(m, `${parts::keys(database, id)[2]}/leader`);
        recovered[id.to_string()] = #{ old_term: terms[index], new_term: leader.term, leader: leader.serverId };
    }
    recovered
}

/// Removes a failed server from the cluster, with a request to a coordinator.
///
/// `recovery::remove_server(m: map, server: string, options?: map) -> string`
///
/// `m` is a manager with a cluster; `server` is an id, short name, name, URL or endpoint. Options: `timeout` (default
/// 120 s), `label`. Retries while the server is in use or not yet FAILED. Returns "removed", or "already_gone" if the
/// server is unknown.
/// Errors: `agency.no_cluster`; `cluster.no_coordinator`; `agency.precondition_failed` when the server is still in use
/// after the timeout; `recovery.removal_pending` when no coordinator has responded, so that the removal may still
/// happen; without retries `agency.unauthorized`, `agency.forbidden`, `agency.bad_response` and, for errors of the
/// coordinator, `recovery.removal_failed`.
/// arangosh equivalent: `agencyMgr.removeServerFromAgency(serverId)`.
///
/// ```rhai
/// import "agency_manager" as am;
/// import "recovery" as recovery;
/// let manager = am::current();
/// let dbserver = cluster::current().find("dbserver3");
/// dbserver.kill();
/// assert::equal(recovery::remove_server(manager, dbserver.id), "removed");
/// ```
fn remove_server(m, server) {
    remove_server(m, server, #{})
}

fn remove_server(m, server, options) {
    let options = options::checked(options, #{ timeout: 120, label: () });
    let id = coordinator::server_id(m, server);
    let end = time::monotonic() + options.timeout;

    wait::retry(|| request_removal(m, id, end), #{
        policy: "removal",
        timeout: options.timeout,
        label: options.label ?? `removal of ${server}`,
        kinds: ["agency.precondition_failed", "recovery.removal_pending"],
    })
}

/// Requests a leader of a log in Target, with a request to a coordinator.
///
/// `recovery::set_leader(m: map, database: string, id: integer, server: string) -> map`
///
/// `m` is a manager with a cluster; `server` is an id, short name, name, URL or endpoint, and a participant of the log.
/// Errors: `agency.no_cluster`; `agency.precondition_failed` when the server is not a participant; those of
/// `coordinator::result_of`.
/// arangosh equivalent: `setLeader(database, logId, newLeader)` of the helpers for replicated logs.
///
/// ```rhai
/// import "agency_manager" as am;
/// import "recovery" as recovery;
/// import "replicated_log" as replicated_log;
/// let manager = am::current();
/// arango::post("/_api/database", #{ name: "shop", options: #{ replicationVersion: "2" } });
/// let log = replicated_log::create(manager, "shop", #{ writeConcern: 2, waitForSync: false });
/// recovery::set_leader(manager, "shop", log.logId, log.followers[0]);
/// assert::equal(replicated_log::leader_in_target(manager, "shop", log.logId), log.followers[0]);
/// ```
fn set_leader(m, database, id, server) {
    let path = `${leader_path(database, id)}/${coordinator::server_id(m, server)}`;
    coordinator::result_of(m, "POST", path, #{ json: #{} }).result
}

/// Removes the requested leader of a log from Target, with a request to a coordinator.
///
/// `recovery::unset_leader(m: map, database: string, id: integer) -> map`
///
/// `m` is a manager with a cluster.
/// Errors: as for `set_leader`.
/// arangosh equivalent: `unsetLeader(database, logId)` of the helpers for replicated logs.
///
/// ```rhai
/// import "agency_manager" as am;
/// import "recovery" as recovery;
/// import "replicated_log" as replicated_log;
/// let manager = am::current();
/// arango::post("/_api/database", #{ name: "shop", options: #{ replicationVersion: "2" } });
/// let log = replicated_log::create(manager, "shop", #{ writeConcern: 2, waitForSync: false });
/// recovery::set_leader(manager, "shop", log.logId, log.leader);
/// recovery::unset_leader(manager, "shop", log.logId);
/// assert::equal(replicated_log::leader_in_target(manager, "shop", log.logId), ());
/// ```
fn unset_leader(m, database, id) {
    coordinator::result_of(m, "DELETE", leader_path(database, id)).result
}

private fn leader_path(database, id) {
    // throws for an invalid id
    parts::keys(database, id);
    `/_db/${database}/_api/log/${id}/leader`
}

/// Sends one removal request, with a timeout of at least 1 s.
private fn request_removal(m, id, end) {
    let path = "/_admin/cluster/removeServer";
    let response = ();
    try {
        response = coordinator::send(m, "POST", path, #{ json: id, timeout: max(end - time::monotonic(), 1.0) });
    } catch (error) {
        if errors::normalize(error).kind in ["http.timeout", "http.closed"] {
            let message = `no coordinator has responded yet to the removal of ${id}`;
            throw errors::of_kind("recovery.removal_pending", message, #{ server: id });
        }
        throw error;
    }

    if response.code in [200, 404] {
        return if response.code == 200 { "removed" } else { "already_gone" };
    }

    let error = coordinator::status_error(response, "POST", path);
    // a kind without retries; a coordinator may recover from 503
    if response.code >= 500 && response.code != 503 {
        error.kind = "recovery.removal_failed";
    }
    error.context.server = id;
    throw error;
}

/// Database, collections and collection groups in Plan, read in one request.
private fn plan_of(m, database) {
    let keys = ["Databases", "Collections", "CollectionGroups"].map(|part| `Plan/${part}/${database}`);
    let stored = parts::values(m, keys);
    #{ database: stored[0] ?? #{}, collections: stored[1] ?? #{}, groups: stored[2] ?? #{} }
}

private fn find_collection(plan, database, collection) {
    let text = `${collection}`;
    let record = plan.collections[text] ?? plan.collections.values().find(|record| record.name == text);
    if record == () {
        let message = `there is no collection ${text} in database ${database}`;
        throw errors::of_kind("recovery.collection_not_found", message, #{ database: database, collection: text });
    }
    record
}

/// The shards of a collection, in order.
private fn shards_of(collection) {
    if collection.groupId != () {
        return collection.shardsR2 ?? [];
    }

    let shards = (collection.shards ?? #{}).keys();
    // by number: as keys of a map, s100 comes before s21
    shards.sort(|a, b| log_id_of_shard(a) - log_id_of_shard(b));
    shards
}

/// The log ids of a collection, in the order of its shards.
private fn logs_of(plan, database, collection) {
    let shards = shards_of(collection);
    if collection.groupId == () {
        return shards.map(|shard| log_id_of_shard(shard));
    }

    let group = plan.groups[`${collection.groupId}`];
    if group == () {
        let message = `group ${collection.groupId} of collection ${database}/${collection.name} is not in Plan`;
        throw errors::of_kind("recovery.group_not_found", message, #{ database: database, group: collection.groupId });
    }

    let logs = (group.shardSheaves ?? []).map(|sheaf| sheaf.replicatedLog);
    if logs.len != shards.len || logs.some(|log| type_of(log) != "i64") {
        throw errors::of_kind(
            "recovery.mapping_incomplete",
            `collection ${database}/${collection.name} has ${shards.len} shards, `
                + `but its group ${collection.groupId} has ${logs.len} logs`,
            #{ database: database, collection: collection.name, shards: shards, logs: logs },
        );
    }
    logs
}

private fn planned_terms(m, database, logs) {
    let plans = parts::values(m, logs.map(|id| parts::keys(database, id)[1]));
    for (plan, index) in plans {
        if plan == () {
            throw parts::not_found(database, logs[index], `log ${database}/${logs[index]} has no plan`, "plan");
        }
    }
    plans.map(|plan| plan.currentTerm?.term ?? 0)
}

/// Removes the requested leaders of all logs from Target, in one transaction.
private fn unset_leaders(m, database, logs) {
    let operations = #{};
    let preconditions = #{};
    for id in logs {
        let key = parts::keys(database, id)[0];
        operations[`${key}/leader`] = #{ op: "delete" };
        preconditions[key] = #{ oldEmpty: false };
    }

    if !am::try_update(m, operations, #{ bump: ["Target/Version"], preconditions: preconditions }).applied {
        let context = #{ database: database, logs: logs, missing: "target" };
        throw errors::of_kind("log.not_found", `a log of ${database} has no target`, context);
    }
}
