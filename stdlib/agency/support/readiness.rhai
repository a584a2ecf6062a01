//! Decides whether a replicated log is ready.
//!
//! A check returns what is missing as a string, or else `()`. So `a ?? b ?? true` is the first problem or true, which
//! is what `wait::poll` expects. A `state` is the result of `log.read`, and servers are ids.

import "agency/support/specs" as specs;
import "agency/support/store" as store;

/// Checks everything that `log.wait_until_ready` promises.
fn problem(log, state) {
    let healthy = healthy_servers(log.cluster);
    let working = specs::participants_of(state.plan).keys().filter(|id| id in healthy);
    let term = state.plan?.currentTerm?.term;

    missing_part(state)
        ?? missing_leader(log, state, healthy)
        ?? unestablished_leader(state, term)
        ?? unplanned_request(log, state, healthy)
        ?? uncommitted_config(state)
        ?? late_participant(log, state, working, term, ["ServiceOperational"])
        ?? stale_shard_of(log, state)
}

/// Checks that the log is in Plan and Current.
fn missing_part(state) {
    if state.plan == () {
        "it is not in the Plan"
    } else if state.current == () {
        "it is not in Current"
    } else if state.plan.currentTerm?.term == () {
        "the Plan has no term"
    }
}

/// Checks that a certain server is the planned leader.
fn other_leader(log, state, id) {
    if specs::leader_of(state.plan) != id {
        `${store::server_name(log, id)} is not the leader${supervision_report(state)}`
    }
}

/// Checks that a leader has committed an entry in `term` or later. Current keeps the report of a former leader.
fn unestablished_leader(state, term) {
    let leader = state.current.leader;
    if !is_at_least(leader?.term, term) || leader.leadershipEstablished != true {
        `no leader is established in term ${term}`
    }
}

/// Checks that servers have reached a term and are in one of the given local states; `()` accepts any term or state.
fn late_participant(log, state, servers, term, local_states) {
    for id in servers {
        let local = state.current.localStatus?[id];
        let problem = if local == () {
            "has not reported yet"
        } else if term != () && !is_at_least(local.term, term) {
            `has not reached term ${term}`
        } else if local_states != () && local.state !in local_states {
            `is ${local.state}, not ${local_states[0]}`
        };
        if problem != () {
            return `${store::server_name(log, id)} ${problem}`;
        }
    }
}

/// Checks that the selected shards list the servers of their logs. A database of `()` means all databases.
///
/// Coordinators go by these lists, which the supervision copies from the logs some rounds later.
fn stale_shard(cluster, database, is_selected) {
    let model = store::plan_model(cluster, database);
    for shard in model.shards().filter(|shard| shard.log != () && is_selected.call(shard)) {
        let plan = model.get(`Plan/ReplicatedLogs/${shard.database}/${shard.log}`);
        let leader = specs::leader_of(plan) ?? shard.leader;

        shard.planned.sort();
        if shard.leader != leader || shard.planned != specs::participants_of(plan).keys() {
            return `shard ${shard.name} does not list the servers of its log yet`;
        }
    }
}

/// Returns `count` healthy DB-servers at random.
fn random_servers(cluster, count) {
    let healthy = healthy_servers(cluster);
    if healthy.len() < count {
        let message = `the log needs ${count} healthy DB-servers, but the cluster has ${healthy.len()}`;
        throw errors::of_kind("cluster.not_enough_servers", message, #{ wanted: count, available: healthy });
    }
    random::shuffle(healthy).extract(0, count)
}

/// Lists the DB-servers that are both running and GOOD. The agency still shows a server as GOOD just after it stops.
fn healthy_servers(cluster) {
    let health = cluster.agency().tree("Supervision/Health");
    let running = cluster.servers("dbserver").filter(|server| server.state() == "running" && server.id != ());
    running.map(|server| server.id).filter(|id| health?[id]?.Status == "GOOD")
}

private fn missing_leader(log, state, healthy) {
    let leader = specs::leader_of(state.plan);
    if leader == () {
        `term ${state.plan.currentTerm.term} has no leader${supervision_report(state)}`
    } else if leader !in healthy {
        `the leader ${store::server_name(log, leader)} is not healthy`
    }
}

/// Checks that the Plan has what the Target requests. Comparing versions is not enough: the supervision confirms the
/// Target's version even while a participant cannot be removed (cluster-model.md §4.7).
private fn unplanned_request(log, state, healthy) {
    if state.target == () {
        return;
    }

    let requested = state.target.participants ?? #{};
    let planned = specs::participants_of(state.plan);
    for id in (requested + planned).keys() {
        let problem = if id !in planned {
            "is not a participant yet"
        } else if id !in requested {
            "is still a participant"
        } else if specs::DEFAULT_FLAGS + planned[id] != specs::DEFAULT_FLAGS + requested[id] {
            "does not have the requested flags yet"
        };
        if problem != () {
            return `${store::server_name(log, id)} ${problem}${supervision_report(state)}`;
        }
    }

    let leader = state.target.leader;
    let can_lead = leader in healthy && leader in planned && planned[leader].allowedAsLeader != false;
    if can_lead { other_leader(log, state, leader) }
}

private fn uncommitted_config(state) {
    let generation = state.plan.participantsConfig.generation;
    if !is_at_least(state.current.leader.committedParticipantsConfig?.generation, generation) {
        `generation ${generation} of the participants is not committed`
    }
}

private fn stale_shard_of(log, state) {
    if state.plan.properties?.implementation?.type == "document" {
        stale_shard(log.cluster, log.database, |shard| shard.log == `${log.id}`)
    }
}

/// Returns the supervision's reasons for not acting, as the end of a message.
private fn supervision_report(state) {
    let reasons = (state.current?.supervision?.StatusReport ?? []).map(|report| report.type);
    if reasons.is_empty() { "" } else { ` (the supervision reports ${reasons.join(", ")})` }
}

private fn is_at_least(number, minimum) { type_of(number) == "i64" && number >= minimum }
