//! Replicated logs in the agency: creation, removal, and their values in Target, Plan and Current.
//!
//!     import "agency_manager" as am;
//!     import "replicated_log" as replicated_log;
//!     let m = am::current();
//!     let log = replicated_log::create(m, "shop", #{ writeConcern: 2, waitForSync: false });
//!     print(log.leader);
//!
//! Target has what is requested, Plan what is decided, and Current what is reported.
//!
//! Predicates for waits are in `log_predicates`, changes of Target and Plan in `log_edits`. `m` is as in
//! `agency_manager`. A log is given by the name of its database and its id.

import "agency_manager" as am;
import "log_parts" as parts;
import "log_predicates" as predicates;
import "options" as options;
import "wait" as wait;

// The parts of a log, as indexes of the result of `log_parts::keys`.
const TARGET = 0;
const PLAN = 1;
const CURRENT = 2;

/// Reads Target, Plan and Current of a log in one request.
///
/// `replicated_log::read_log(m: map, database: string, id: integer) -> map`
///
/// Returns `target`, `plan` and `current`; a missing one is `()`.
/// Errors: `usage.log_id` when `id` is not an integer; as for `agency.read`.
/// arangosh equivalent: `agencyMgr.readReplicatedLogAgency(database, logId)`, which sent three requests.
///
/// ```rhai
/// import "replicated_log" as replicated_log;
/// let agency = agency::current();
/// arango::post("/_api/database", #{ name: "shop", options: #{ replicationVersion: "2" } });
/// let log = replicated_log::create(agency, "shop", #{ writeConcern: 2, waitForSync: false });
/// let state = replicated_log::read_log(agency, "shop", log.logId);
/// assert::equal(state.target.config.writeConcern, 2);
/// assert::equal(state.plan.currentTerm.term, log.term);
/// ```
fn read_log(m, database, id) {
    let stored = parts::values(m, parts::keys(database, id));
    #{ target: stored[global::TARGET], plan: stored[global::PLAN], current: stored[global::CURRENT] }
}

/// Returns the leader of a log according to Plan.
///
/// `replicated_log::leader_in_plan(m: map, database: string, id: integer) -> map`
///
/// Returns `leader`, `term` and `rebootId`.
/// Errors: `log.not_found` when Plan, its term or the leader is missing; `context.missing` is "plan", "term" or
/// "leader".
/// arangosh equivalent: `agencyMgr.getReplicatedLogLeaderPlan(database, logId)`.
///
/// ```rhai
/// import "replicated_log" as replicated_log;
/// let agency = agency::current();
/// arango::post("/_api/database", #{ name: "shop", options: #{ replicationVersion: "2" } });
/// let log = replicated_log::create(agency, "shop", #{ writeConcern: 2, waitForSync: false });
/// assert::equal(replicated_log::leader_in_plan(agency, "shop", log.logId).leader, log.leader);
/// ```
fn leader_in_plan(m, database, id) {
    let leader = planned_leader(m, database, id);
    if "missing" in leader {
        let text = if leader.missing == "plan" { "no plan" } else { `no ${leader.missing} in its plan` };
        throw parts::not_found(database, id, `log ${database}/${id} has ${text}`, leader.missing);
    }
    leader
}

/// Returns the leader of a log according to Plan; `()` if Plan, its term or the leader is missing.
///
/// `replicated_log::try_leader_in_plan(m: map, database: string, id: integer) -> map | ()`
///
/// Otherwise, the result is as for `leader_in_plan`.
/// Errors: as for `read_log`.
/// arangosh equivalent: `agencyMgr.getReplicatedLogLeaderPlan(database, logId, true)`, which returned an error.
///
/// ```rhai
/// import "replicated_log" as replicated_log;
/// let agency = agency::current();
/// arango::post("/_api/database", #{ name: "shop", options: #{ replicationVersion: "2" } });
/// let log = replicated_log::create(agency, "shop", #{ writeConcern: 2, waitForSync: false });
/// assert::equal(replicated_log::try_leader_in_plan(agency, "shop", log.logId).leader, log.leader);
/// assert::equal(replicated_log::try_leader_in_plan(agency, "shop", 4711), ());
/// ```
fn try_leader_in_plan(m, database, id) {
    let leader = planned_leader(m, database, id);
    if "missing" in leader { () } else { leader }
}

/// Returns the leader that the Target of a log requests; `()` if it requests none.
///
/// `replicated_log::leader_in_target(m: map, database: string, id: integer) -> string | ()`
///
/// Errors: `log.not_found` when there is no Target; as for `read_log`.
/// arangosh equivalent: `agencyMgr.getReplicatedLogLeaderTarget(database, logId)`.
///
/// ```rhai
/// import "replicated_log" as replicated_log;
/// let agency = agency::current();
/// arango::post("/_api/database", #{ name: "shop", options: #{ replicationVersion: "2" } });
/// let log = replicated_log::create(agency, "shop", #{ writeConcern: 2, waitForSync: false });
/// agency.set(`Target/ReplicatedLogs/shop/${log.logId}/leader`, log.leader);
/// assert::equal(replicated_log::leader_in_target(agency, "shop", log.logId), log.leader);
/// ```
fn leader_in_target(m, database, id) {
    let target = am::get_at(m, parts::keys(database, id)[global::TARGET]);
    if target == () {
        throw parts::not_found(database, id, `log ${database}/${id} has no target`, "target");
    }
    target.leader
}

/// Creates a log in Target, and waits until it has a leader.
///
/// `replicated_log::create(m: map, database: string, config: map, options?: map) -> map`
///
/// `config` has `writeConcern`, `waitForSync` and optionally `softWriteConcern`. Options: `replication_factor` (default
/// 3), `servers` (default: random healthy ones), `any_health` (default false), `state_type` (default "black-hole"),
/// `wait` ("all", the default, for the leader and all servers; "leader"; "none"), `cleanup` (default false; removes the
/// log after a timeout), `timeout` (default 120 s), `label`. Returns `logId`, `servers`, `leader`, `term` and
/// `followers`; without waiting, `leader` and `term` are `()`.
/// Errors: `cluster.not_enough_servers`, `log.bad_spec` and `argument.invalid`, before anything is written;
/// `wait.timeout` with `context.log_id`.
/// arangosh equivalent: `agencyMgr.createReplicatedLog`, `createReplicatedLogInTarget` (`wait: "leader"`),
/// `createReplicatedLogWithState` (`state_type`).
///
/// ```rhai
/// import "replicated_log" as replicated_log;
/// let agency = agency::current();
/// arango::post("/_api/database", #{ name: "shop", options: #{ replicationVersion: "2" } });
/// let log = replicated_log::create(agency, "shop", #{ writeConcern: 2, waitForSync: false });
/// print(`${log.leader} leads log ${log.logId} in term ${log.term}`);
/// assert::equal(log.followers.len(), 2);
/// ```
fn create(m, database, config) {
    create(m, database, config, #{})
}

fn create(m, database, config, options) {
    let options = options::checked(options, #{
        replication_factor: 3, servers: (), any_health: false, state_type: "black-hole", wait: "all",
        cleanup: false, timeout: 120, label: (),
    });
    if !(options.wait in ["all", "leader", "none"]) {
        let message = `wait must be "all", "leader" or "none", not ${term::compact(options.wait)}`;
        throw errors::of_kind("argument.invalid", message);
    }
    parts::check_config(config, "writeConcern");

    let servers = options.servers ?? random_servers(m, options.replication_factor, options.any_health).chosen;
    check_servers(servers);

    let id = am::next_id(m);
    create_part(m, database, id, global::TARGET, #{
        id: id,
        config: config,
        participants: parts::participants_for(servers),
        supervision: #{ maxActionsTraceLength: 20 },
        properties: #{ implementation: #{ "type": options.state_type, parameters: #{} } },
    });

    if options.wait == "none" {
        return #{ logId: id, servers: servers, leader: (), term: (), followers: servers };
    }
    let participants = if options.wait == "all" { servers } else { [] };
    let established = predicates::established_pred(m, database, id, (), participants);
    summary(id, servers, wait_for_new(m, database, id, established, options))
}

/// Creates a log in Plan only, so that the supervision does not change it, and waits until all servers are ready.
///
/// `replicated_log::create_plan_only(m: map, database: string, config: map, options?: map | integer) -> map`
///
/// `config` has `effectiveWriteConcern` and `waitForSync`. `options` is a replication factor, or a map:
/// `replication_factor` (default 3), `any_health` (default false), `cleanup` (default false), `timeout` (default 120
/// s), `label`. Returns `logId`, `servers`, `leader`, `term` (1), `followers` and `remaining`, the servers that are not
/// participants.
/// Errors: `cluster.not_enough_servers`, `health.unknown_server`, `log.bad_spec` and `argument.invalid`, before
/// anything is written; `wait.timeout` with `context.log_id`.
/// arangosh equivalent: `agencyMgr.createReplicatedLogPlanOnly(database, targetConfig, replicationFactor)`.
///
/// ```rhai
/// import "replicated_log" as replicated_log;
/// arango::post("/_api/database", #{ name: "shop", options: #{ replicationVersion: "2" } });
/// let config = #{ effectiveWriteConcern: 2, waitForSync: false };
/// let log = replicated_log::create_plan_only(agency::current(), "shop", config, 3);
/// assert::equal(log.term, 1);
/// ```
fn create_plan_only(m, database, config) {
    create_plan_only(m, database, config, #{})
}

fn create_plan_only(m, database, config, options) {
    let options = if type_of(options) == "i64" { #{ replication_factor: options } } else { options };
    let options = options::checked(options, #{
        replication_factor: 3, any_health: false, cleanup: false, timeout: 120, label: (),
    });
    parts::check_config(config, "effectiveWriteConcern");

    let servers = random_servers(m, options.replication_factor, options.any_health);
    let leader = servers.chosen[0];
    let term = parts::term_spec(m, 1, servers.chosen, leader);

    let id = am::next_id(m);
    create_part(m, database, id, global::PLAN, #{
        id: id,
        currentTerm: term,
        participantsConfig: parts::participants_config(1, config, servers.chosen),
        properties: #{ implementation: #{ "type": "black-hole", parameters: #{} } },
    });

    wait_for_new(m, database, id, predicates::ready_pred(m, database, id, 1, servers.chosen, leader), options);
    let log = summary(id, servers.chosen, #{ leader: leader, term: 1 });
    log.remaining = servers.remaining;
    log
}

/// Removes the Target of a log, so that the supervision removes the log.
///
/// `replicated_log::delete_target(m: map, database: string, id: integer, options?: map) -> ()`
///
/// A missing Target is no error. Options: `wait_gone` (default false; waits until Plan and Current are removed as
/// well), `timeout` (default 120 s), `label`.
/// Errors: `wait.timeout`; `argument.invalid` for an unknown option; as for `agency.write`.
/// arangosh equivalent: `agencyMgr.replicatedLogDeleteTarget(database, logId)`.
///
/// ```rhai
/// import "replicated_log" as replicated_log;
/// let agency = agency::current();
/// arango::post("/_api/database", #{ name: "shop", options: #{ replicationVersion: "2" } });
/// let log = replicated_log::create(agency, "shop", #{ writeConcern: 2, waitForSync: false });
/// replicated_log::delete_target(agency, "shop", log.logId, #{ wait_gone: true });
/// assert::equal(agency.exists(`Plan/ReplicatedLogs/shop/${log.logId}`), false);
/// ```
fn delete_target(m, database, id) {
    delete_target(m, database, id, #{})
}

fn delete_target(m, database, id, options) {
    delete_part(m, database, id, global::TARGET, options);
}

/// Removes the Plan of a log that has no Target.
///
/// `replicated_log::delete_plan(m: map, database: string, id: integer, options?: map) -> ()`
///
/// Options are as for `delete_target`. Servers then remove their data, but their reports remain in Current, so
/// `wait_gone` works only after these have been removed.
/// Errors: as for `delete_target`.
/// arangosh equivalent: `agencyMgr.replicatedLogDeletePlan(database, logId)`.
///
/// ```rhai
/// import "replicated_log" as replicated_log;
/// let agency = agency::current();
/// arango::post("/_api/database", #{ name: "shop", options: #{ replicationVersion: "2" } });
/// let log = replicated_log::create_plan_only(agency, "shop", #{ effectiveWriteConcern: 2, waitForSync: false });
/// replicated_log::delete_plan(agency, "shop", log.logId);
/// assert::equal(agency.exists(`Plan/ReplicatedLogs/shop/${log.logId}`), false);
/// ```
fn delete_plan(m, database, id) {
    delete_plan(m, database, id, #{})
}

fn delete_plan(m, database, id, options) {
    delete_part(m, database, id, global::PLAN, options);
}

/// `part` is `TARGET` or `PLAN`, here and below.
private fn version_key(part) {
    ["Target/Version", "Plan/Version"][part]
}

private fn create_part(m, database, id, part, value) {
    let key = parts::keys(database, id)[part];
    let is_new = parts::only_if(key, #{ oldEmpty: true });
    am::update(m, parts::setting(key, value), #{ bump: [version_key(part)], preconditions: is_new });
}

private fn delete_part(m, database, id, part, options) {
    let options = options::checked(options, #{ wait_gone: false, timeout: 120, label: () });
    am::update(m, deletions([parts::keys(database, id)[part]]), #{ bump: [version_key(part)] });
    if options.wait_gone {
        wait::wait_for(predicates::gone_pred(m, database, id), #{ label: options.label, timeout: options.timeout });
    }
}

private fn deletions(keys) {
    let operations = #{};
    for key in keys {
        operations[key] = #{ op: "delete" };
    }
    operations
}

/// Leader, term and reboot id in Plan, or `missing`: "plan", "term" or "leader".
private fn planned_leader(m, database, id) {
    let plan = am::get_at(m, parts::keys(database, id)[global::PLAN]);
    let term = plan?.currentTerm;
    if term?.leader?.serverId == () || term.term == () {
        return #{ missing: if plan == () { "plan" } else if term?.term == () { "term" } else { "leader" } };
    }
    #{ leader: term.leader.serverId, term: term.term, rebootId: term.leader.rebootId }
}

private fn summary(id, servers, leader) {
    #{
        logId: id,
        servers: servers,
        leader: leader.leader,
        term: leader.term,
        followers: servers.filter(|server| server != leader.leader),
    }
}

/// Waits for a new log and returns its leader; errors have the id of the log.
private fn wait_for_new(m, database, id, predicate, options) {
    try {
        wait::wait_for(predicate, #{ label: options.label, timeout: options.timeout });
        return leader_in_plan(m, database, id);
    } catch (caught) {
        let error = errors::normalize(caught);
        error.context.log_id = id;
        if options.cleanup {
            try {
                clean_up(m, database, id);
            } catch (cleanup_error) {
                error.context.cleanup_failed = errors::text(cleanup_error);
            }
        }
        throw error;
    }
}

/// Removes a log that was not created completely. After the removal of Target, the supervision removes Plan and
/// Current, but not a Current without Plan.
private fn clean_up(m, database, id) {
    let keys = parts::keys(database, id);
    let target = keys[global::TARGET];
    let plan = keys[global::PLAN];
    let current = keys[global::CURRENT];

    let no_plan = parts::only_if(plan, #{ oldEmpty: true });
    if am::try_update(m, deletions([target, current]), #{ bump: ["Target/Version"], preconditions: no_plan }).applied {
        return;
    }

    if am::has_at(m, target) {
        delete_target(m, database, id);
    } else {
        am::update(m, deletions([plan, current]), #{ bump: ["Plan/Version"] });
    }
}

private fn check_servers(servers) {
    let distinct = #{};
    if type_of(servers) == "array" {
        for server in servers.filter(|server| type_of(server) == "string") {
            distinct[server] = true;
        }
    }

    if distinct.is_empty() || distinct.len() != servers.len() {
        let message = `servers must be an array of distinct ids, not ${term::compact(servers)}`;
        throw errors::of_kind("argument.invalid", message);
    }
}

/// `count` random DB-servers as `chosen`, and the others as `remaining`.
private fn random_servers(m, count, any_health) {
    if type_of(count) != "i64" || count < 1 {
        let message = `a replication factor must be an integer of at least 1, not ${term::compact(count)}`;
        throw errors::of_kind("argument.invalid", message);
    }

    let available = parts::able_servers(m, any_health);
    if available.len < count {
        let criterion = if any_health { "registered" } else { "running and healthy" };
        throw errors::of_kind(
            "cluster.not_enough_servers",
            `${count} DB-servers are needed, but only ${available.len} are ${criterion}`,
            #{ wanted: count, available: available },
        );
    }

    let shuffled = random::shuffle(available);
    #{ chosen: shuffled.extract(0, count), remaining: shuffled.extract(count) }
}
