//! How arangosh's helpers for replicated logs differ from `agency/handles/log`. They accept any string as a
//! server id and wait for fewer conditions. For a shard without a log, they use the number of the shard as the log id.
//!
//! ```rhai
//! import "<stdlib>/arangosh/support/logs" as logs;
//! assert::equal(logs::at("shop", "7").id, 7);
//! ```

import "<stdlib>/agency/support/requests" as requests;
import "<stdlib>/agency/support/operation" as operation;
import "<stdlib>/agency/support/specs" as specs;
import "<stdlib>/agency/support/store" as store;
import "<stdlib>/arangosh/support/servers" as servers;

/// Returns the handle of a log whose id is a number or a string of digits.
fn at(database, id) {
    let number = js::number(id);
    if type_of(number) != "i64" {
        throw errors::of_kind("usage.log_id", `the id of a log must be an integer, not ${term::compact(id)}`);
    }
    if type_of(database) != "string" || database == "" || "/" in database {
        throw errors::of_kind("argument.invalid", `${term::compact(database)} is not the name of a database`);
    }
    store::log_handle(cluster::current(), database, number)
}

/// Returns the ids of the given number of random DB-servers, 3 if the number is `()`.
fn pick(count) { store::random_servers(store::eligible_servers(cluster::current()), count ?? 3) }

/// Creates a log in Target, and waits for its leader and for a report of each server in `awaited`.
fn create(database, config, participants, state_type, awaited) {
    let log = at(database, cluster::agency().unique_id());
    store::set_part(log, "Target", specs::target(log, config, participants, (), state_type ?? "black-hole"));
    wait_and_summarize(log, participants, || not_established(log, (), awaited))
}

/// Creates a log in the Plan, with the first participant as its leader, and waits until all of them work.
fn create_in_plan(database, config, participants) {
    let log = at(database, cluster::agency().unique_id());
    store::set_part(log, "Plan", specs::plan(log, config, participants, participants[0], "black-hole"));

    let summary = wait_and_summarize(log, participants, || not_ready(log, 1, participants, participants[0]));
    summary + #{ remaining: store::eligible_servers(log.cluster).filter(|id| id !in participants) }
}

/// Returns why the participants do not work in a term under `leader`, or `()` if they do. `leader` may be `()`.
fn not_ready(log, term, participants, leader) {
    let state = store::read_parts(log);
    let is_election = specs::leader_of(state.plan) == ();
    let local_states = if is_election { ["Connecting", "ServiceOperational"] } else { ["ServiceOperational"] };

    let problem = missing_part(state)
        ?? late_participant(log, state, participants, term, local_states);
    if problem != () || leader == () {
        return problem;
    }
    if state.current.leader?.serverId != leader {
        return `${leader} is not the leader in Current`;
    }
    unestablished_leader(state, term)
}

/// Returns why no leader is established in a term, or `()` if one is. A term of `()` means the planned term.
fn not_established(log, term, participants) {
    let state = store::read_parts(log);
    missing_part(state)
        ?? late_participant(log, state, participants, term, ())
        ?? if term == () && specs::leader_of(state.plan) == () { "the planned term has no leader" }
        ?? unestablished_leader(state, term ?? state.plan.currentTerm.term)
}

/// Creates or replaces the Target or the Plan.
fn set_part(log, part, spec) {
    specs::check_id(log, part, spec);
    store::set_part(log, part, spec);
}

/// Replaces attributes of the Plan. The new attributes must have an integer at the path `counter`.
fn set_in_plan(log, attributes, counter) {
    specs::check_types(log, "Plan", attributes, [[counter, "i64"]].to_map());
    store::update_part(log, "Plan", |plan| plan + attributes);
    ()
}

/// Returns the participants after changes, which map a server to its flags, or to `()` to remove it.
fn merged(participants, changes) {
    let merged = ((participants ?? #{}) + changes).filter(|id, flags| flags != ());
    for flags in changes.values() {
        specs::checked_flags(flags ?? #{});
    }
    merged
}

/// Asks a coordinator to change the leader in Target; `suffix` is the end of the route.
fn request_leader(log, method, suffix) {
    let path = `/_db/${log.database}/_api/log/${log.id}/leader${suffix}`;
    js::value(requests::to_coordinator(log.cluster, method, path, #{ json: #{} })?.result)
}

/// Returns the `shards` of the collection with the given name or id, and the ids of their logs as `shardsToLogs`.
fn of_collection(database, collection) {
    let name = cluster::agency().get(`Plan/Collections/${database}/${collection}/name`) ?? `${collection}`;
    let shards = [];
    try {
        shards = cluster::shards(name, database);
    } catch (error) {
        if errors::normalize(error).kind != "cluster.unknown_shard" {
            throw;
        }
        throw errors::of_kind("recovery.collection_not_found", `database ${database} has no collection ${collection}`);
    }

    // The name of a shard is `s` followed by its number.
    let logs = shards.map(|shard| [shard.name, shard.log_id ?? parse_int(shard.name.sub_string(1))]).to_map();
    #{ shards: shards.map(|shard| shard.name), shardsToLogs: logs }
}

/// Waits until a function, such as `not_established`, finds no problem.
fn wait_for_leader(log, problem) {
    let polling = #{ label: `${log} to have a leader`, agency: cluster::agency(), watch: operation::log_paths(log) };
    wait::poll(|| problem.call() ?? true, polling);
}

/// Waits until the function `problem` returns `()`, and describes the log as `createReplicatedLog` does.
private fn wait_and_summarize(log, participants, problem) {
    wait_for_leader(log, problem);

    let plan = store::read_part(log, "Plan");
    let leader = specs::leader_of(plan);
    let followers = participants.filter(|id| id != leader);
    #{ logId: log.id, servers: participants, leader: leader, term: plan.currentTerm.term, followers: followers }
}

/// Returns what the log still lacks in Plan or Current, or `()` if nothing.
///
/// The checks below also return a reason or `()`, so that a chain of `??` yields the first problem.
private fn missing_part(state) {
    if state.plan == () {
        "it is not in the Plan"
    } else if state.current == () {
        "it is not in Current"
    } else if state.plan.currentTerm?.term == () {
        "the Plan has no term"
    }
}

/// Checks that a leader has committed an entry in `term` or later. Current keeps the report of a former leader.
private fn unestablished_leader(state, term) {
    let leader = state.current?.leader;
    if !is_at_least(leader?.term, term) || leader?.leadershipEstablished != true {
        `no leader is established in term ${term}`
    }
}

/// Checks that servers have reached a term and are in one of the given local states; `()` accepts any term or state.
private fn late_participant(log, state, servers, term, local_states) {
    for id in servers {
        let local = state.current.localStatus?[id];
        let problem = if local == () {
            "has not reported yet"
        } else if term != () && !is_at_least(local?.term, term) {
            `has not reached term ${term}`
        } else if local_states != () && local?.state !in local_states {
            `is ${local?.state}, not ${local_states[0]}`
        };
        if problem != () {
            return `${store::server_name(log, id)} ${problem}`;
        }
    }
}

private fn is_at_least(number, minimum) { type_of(number) == "i64" && number >= minimum }
