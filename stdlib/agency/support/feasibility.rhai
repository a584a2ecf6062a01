//! Refuses a change after which a replicated log could not become ready, so that nobody waits for it in vain.
//!
//! The obstacle is often a participant that is FAILED. But the supervision needs about a second to notice that a server
//! is back, so a record that says FAILED is not enough to refuse.

import "<stdlib>/agency/support/operation" as operation;
import "<stdlib>/agency/support/specs" as specs;
import "<stdlib>/agency/support/store" as store;

// The time that a server has to answer, and the time in which one that runs sends a new heartbeat.
const ANSWER_SECONDS = 1;
const HEARTBEAT_SECONDS = 2;

const HEARTBEAT_PAUSE_SECONDS = 0.25;

/// Throws if the `model` has found a `problem` with a change of a log that has these `participants`, given by their
/// ids. `options` has the `timeout`.
fn refuse_if(problem, log, participants, model, options) {
    if problem != () {
        retry_if_back(log.cluster, participants, model, options);
        throw errors::of_kind("argument.invalid", `${log} would not become ready: ${problem}`);
    }
}

/// Throws if FAILED servers could keep a new log from becoming ready. `log` has its `database`, its `config`, and the
/// ids of its `servers` and of its `leader`, which may be `()`. `options` are those of `logs::create`.
fn check_creation(cluster, log, model, options) {
    let failed = log.servers.filter(|id| is_failed(model, id));
    if failed.is_empty() {
        return;
    }

    // Servers that were chosen at random are healthy, so there another leader also restores the write concern.
    let target = #{ config: log.config, participants: specs::participants(log.servers) };
    let problem = if !options.servers.is_empty() { model.target_problem(log.database, target, ()) };
    if problem != () {
        retry_if_back(cluster, failed, model, options);
        throw errors::of_kind("argument.invalid", `the log would not become ready: ${problem}`);
    }

    // The supervision chooses the first leader by the log's id, even a FAILED one, and the next term then gets none.
    let failed_leaders = failed.filter(|id| log.leader == () || id == log.leader);
    if !failed_leaders.is_empty() {
        retry_if_back(cluster, failed_leaders, model, options);
        let verb = if log.leader == () { "may be chosen as" } else { "cannot be" };
        let cause = `${cluster.find(failed_leaders[0])} is FAILED, and ${verb} the first leader of the log`;
        throw errors::of_kind("argument.invalid", `${cause}; ${leader_advice(cluster, log.servers, options)}`);
    }
}

/// Proposes a healthy leader for a new log on the servers with these `ids`.
private fn leader_advice(cluster, ids, options) {
    let healthy = store::eligible_servers(cluster).find(|id| options.servers.is_empty() || id in ids);
    if healthy == () {
        return "call wait_until_healthy() first";
    }
    `name a healthy one with the option leader: "${cluster.find(healthy).name}"`
}

/// If one of the DB-servers with these `ids` is only still recorded as FAILED in the `model`, this waits for its new
/// record, and then throws a conflict, so that the change is decided again.
fn retry_if_back(cluster, ids, model, options) {
    let failed = ids.filter(|id| is_failed(model, id));
    // During maintenance, the supervision leaves the records as they are.
    if failed.is_empty() || model::read(cluster, ["Supervision/Maintenance"]).is_in_maintenance() {
        return;
    }

    for server in cluster.servers("dbserver").filter(|server| server.id in failed) {
        if wait_for_return(server, options) {
            throw errors::of_kind(operation::CONFLICT, `the state of ${server} has just changed`);
        }
    }
}

private fn is_failed(model, id) { model.get(`Supervision/Health/${id}/Status`) == "FAILED" }

/// Waits as long as a server is FAILED although it is alive. Returns whether it is no longer FAILED.
private fn wait_for_return(server, options) {
    let is_settled = || {
        if server.health() == "FAILED" && is_alive(server) { "it is alive, but still recorded as FAILED" } else { true }
    };
    wait::poll(is_settled, #{ label: `${server} to be GOOD again`, timeout: options.timeout });
    server.health() != "FAILED"
}

/// Returns whether a server answers, or sends a new heartbeat. Only the agency may be able to reach it.
private fn is_alive(server) {
    let end = time::monotonic() + global::HEARTBEAT_SECONDS;
    let first = last_heartbeat(server);
    if server.state() in ["stopped", "crashed", "suspended"] {
        return false;
    }
    try {
        server.request("GET", "/_api/version", #{ timeout: global::ANSWER_SECONDS });
        return true;
    } catch {}

    while last_heartbeat(server) == first {
        if time::monotonic() >= end {
            return false;
        }
        time::sleep(global::HEARTBEAT_PAUSE_SECONDS);
    }
    true
}

private fn last_heartbeat(server) {
    let read = server.cluster.agency().transient([[`Sync/ServerStates/${server.id}/time`]]);
    read[0]?.arango?.Sync?.ServerStates?[server.id]?.time
}
