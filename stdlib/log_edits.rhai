//! Changes of Target and Plan of a replicated log.
//! Each change is one transaction, which also increments `Target/Version` or `Plan/Version`.
//!
//!     import "agency_manager" as am;
//!     import "log_edits" as log_edits;
//!     log_edits::update_target_participants(am::current(), "shop", 4711, #{ "PRMR-a": () });
//!
//! `m` is as in `agency_manager`. A log is given by the name of its database and its id.

import "agency_calls" as calls;
import "agency_manager" as am;
import "log_parts" as parts;

// The parts of a log, as indexes of the result of `log_parts::keys`.
const TARGET = 0;
const PLAN = 1;

/// Replaces the Target of a log.
///
/// `log_edits::set_target(m: map, database: string, id: integer, spec: map) -> ()`
///
/// `spec` must have the `id` of the log.
/// Errors: `log.bad_spec` when `spec` is not a map or has another id; `usage.log_id`; as for `agency.write`.
/// arangosh equivalent: `agencyMgr.replicatedLogSetTarget(database, logId, spec)`.
///
/// ```rhai
/// import "log_edits" as log_edits;
/// let agency = agency::current();
/// log_edits::set_target(agency, "shop", 7, #{ id: 7, participants: #{} });
/// assert::equal(agency.get("Target/ReplicatedLogs/shop/7/id"), 7);
/// ```
fn set_target(m, database, id, spec) {
    set_part(m, database, id, global::TARGET, spec);
}

/// Replaces the Plan of a log.
///
/// `log_edits::set_plan(m: map, database: string, id: integer, spec: map) -> ()`
///
/// `spec` must have the `id` of the log.
/// Errors: as for `set_target`.
/// arangosh equivalent: `agencyMgr.replicatedLogSetPlan(database, logId, spec)`.
///
/// ```rhai
/// import "log_edits" as log_edits;
/// let agency = agency::current();
/// log_edits::set_plan(agency, "shop", 7, #{ id: 7, currentTerm: #{ term: 1 } });
/// assert::equal(agency.get("Plan/ReplicatedLogs/shop/7/currentTerm/term"), 1);
/// ```
fn set_plan(m, database, id, spec) {
    set_part(m, database, id, global::PLAN, spec);
}

/// Replaces the participants in the Target of a log.
///
/// `log_edits::set_target_participants(m: map, database: string, id: integer, participants: map) -> ()`
///
/// `participants` is a map from ids to flags.
/// Errors: `argument.invalid` for an unknown flag; `log.not_found` when there is no Target; as for `agency.write`.
/// arangosh equivalent: `agencyMgr.replicatedLogSetTargetParticipantsConfig(database, logId, participants)`.
///
/// ```rhai
/// import "log_edits" as log_edits;
/// let agency = agency::current();
/// agency.set("Target/ReplicatedLogs/shop/7", #{ id: 7 });
/// log_edits::set_target_participants(agency, "shop", 7, #{ "PRMR-a": #{} });
/// assert::equal(agency.get("Target/ReplicatedLogs/shop/7/participants").keys(), ["PRMR-a"]);
/// ```
fn set_target_participants(m, database, id, participants) {
    parts::check_flags(participants);
    set_member(m, database, id, global::TARGET, "participants", participants);
}

/// Replaces the configuration of the participants in the Plan of a log.
///
/// `log_edits::set_plan_participants_config(m: map, database: string, id: integer, config: map) -> ()`
///
/// `config` is a result of `log_parts::participants_config`.
/// Errors: `log.bad_spec` for a value that servers cannot read; `log.not_found` when there is no Plan; as for
/// `agency.write`.
/// arangosh equivalent: `agencyMgr.replicatedLogSetPlanParticipantsConfig(database, logId, config)`.
///
/// ```rhai
/// import "log_edits" as log_edits;
/// let agency = agency::current();
/// agency.set("Plan/ReplicatedLogs/shop/7", #{ id: 7 });
/// log_edits::set_plan_participants_config(agency, "shop", 7, #{ generation: 2, participants: #{} });
/// assert::equal(agency.get("Plan/ReplicatedLogs/shop/7/participantsConfig/generation"), 2);
/// ```
fn set_plan_participants_config(m, database, id, config) {
    check_integer(database, id, config, "generation");
    parts::check_flags(config.participants ?? #{});
    set_member(m, database, id, global::PLAN, "participantsConfig", config);
}

/// Sets the number of the current term in the Plan of a log.
///
/// `log_edits::set_plan_term(m: map, database: string, id: integer, number: integer) -> ()`
///
/// Errors: `log.bad_spec` unless `number` is an integer; `log.not_found` when there is no Plan; as for `agency.write`.
/// arangosh equivalent: `agencyMgr.replicatedLogSetPlanTerm(database, logId, term)`.
///
/// ```rhai
/// import "log_edits" as log_edits;
/// let agency = agency::current();
/// agency.set("Plan/ReplicatedLogs/shop/7", #{ id: 7, currentTerm: #{ term: 1 } });
/// log_edits::set_plan_term(agency, "shop", 7, 5);
/// assert::equal(agency.get("Plan/ReplicatedLogs/shop/7/currentTerm"), #{ term: 5 });
/// ```
fn set_plan_term(m, database, id, number) {
    check_integer(database, id, #{ term: number }, "term");
    set_member(m, database, id, global::PLAN, "currentTerm/term", number);
}

/// Replaces the current term in the Plan of a log.
///
/// `log_edits::set_plan_term_spec(m: map, database: string, id: integer, spec: map) -> ()`
///
/// `spec` is a result of `log_parts::term_spec`.
/// Errors: `log.bad_spec` for a value that servers cannot read; `log.not_found` when there is no Plan; as for
/// `agency.write`.
/// arangosh equivalent: `agencyMgr.replicatedLogSetPlanTermConfig(database, logId, spec)`.
///
/// ```rhai
/// import "log_edits" as log_edits;
/// let agency = agency::current();
/// agency.set("Plan/ReplicatedLogs/shop/7", #{ id: 7 });
/// log_edits::set_plan_term_spec(agency, "shop", 7, #{ term: 2 });
/// assert::equal(agency.get("Plan/ReplicatedLogs/shop/7/currentTerm/term"), 2);
/// ```
fn set_plan_term_spec(m, database, id, spec) {
    check_integer(database, id, spec, "term");
    set_member(m, database, id, global::PLAN, "currentTerm", spec);
}

/// Adds, changes and removes participants in the Target of a log.
///
/// `log_edits::update_target_participants(m: map, database: string, id: integer, changes: map) -> ()`
///
/// `changes` is a map from ids to flags, or to `()` for participants to remove; others are unchanged. Concurrent
/// changes by other clients are preserved.
/// Errors: `log.not_found` when there is no Target; `agency.cas_exhausted` after 30 seconds of conflicts with other
/// clients.
/// arangosh equivalent: `agencyMgr.replicatedLogUpdateTargetParticipants(database, logId, changes)`.
///
/// ```rhai
/// import "log_edits" as log_edits;
/// let agency = agency::current();
/// agency.set("Target/ReplicatedLogs/shop/7", #{ id: 7, participants: #{ "PRMR-a": #{}, "PRMR-b": #{} } });
/// log_edits::update_target_participants(agency, "shop", 7, #{ "PRMR-a": (), "PRMR-c": #{ forced: true } });
/// assert::equal(agency.get("Target/ReplicatedLogs/shop/7/participants").keys(), ["PRMR-b", "PRMR-c"]);
/// ```
fn update_target_participants(m, database, id, changes) {
    let change = |old| merge(old ?? #{}, changes);
    let operations = |participants| parts::setting("participants", participants);
    compare_and_swap(m, database, id, global::TARGET, "participants", change, operations);
}

/// Adds, changes and removes participants in the Plan of a log, and returns the new generation.
///
/// `log_edits::update_plan_participants(m: map, database: string, id: integer, changes: map) -> integer`
///
/// `changes` are as for `update_target_participants`.
/// Errors: `log.not_found` when there is no Plan; `agency.cas_exhausted` after 30 seconds of conflicts with other
/// clients.
/// arangosh equivalent: `agencyMgr.replicatedLogUpdatePlanParticipantsConfigParticipants(database, logId, changes)`.
///
/// ```rhai
/// import "log_edits" as log_edits;
/// let agency = agency::current();
/// agency.set("Plan/ReplicatedLogs/shop/7", #{ id: 7, participantsConfig: #{ generation: 4, participants: #{} } });
/// assert::equal(log_edits::update_plan_participants(agency, "shop", 7, #{ "PRMR-a": #{} }), 5);
/// ```
fn update_plan_participants(m, database, id, changes) {
    let change = |old| next_config(old, changes);
    let operations = |config| parts::setting("participantsConfig", config);
    compare_and_swap(m, database, id, global::PLAN, "participantsConfig", change, operations).generation
}

/// Starts a term without a leader, so that the supervision runs an election; returns the new term.
///
/// `log_edits::trigger_election(m: map, database: string, id: integer) -> integer`
///
/// Errors: `log.not_found` when there is no Plan; `agency.cas_exhausted` after 30 seconds of conflicts with other
/// clients.
/// arangosh equivalent: `agencyMgr.triggerLeaderElection(database, logId)`.
///
/// ```rhai
/// import "log_edits" as log_edits;
/// let agency = agency::current();
/// let term = #{ term: 3, leader: #{ serverId: "PRMR-a", rebootId: 1 } };
/// agency.set("Plan/ReplicatedLogs/shop/7", #{ id: 7, currentTerm: term });
/// assert::equal(log_edits::trigger_election(agency, "shop", 7), 4);
/// assert::equal(agency.get("Plan/ReplicatedLogs/shop/7/currentTerm"), #{ term: 4 });
/// ```
fn trigger_election(m, database, id) {
    let operations = |term| #{ "currentTerm/term": #{ op: "increment" }, "currentTerm/leader": #{ op: "delete" } };
    compare_and_swap(m, database, id, global::PLAN, "currentTerm/term", |old| (old ?? 0) + 1, operations)
}

/// `part` is `TARGET` or `PLAN`, here and below.
private fn version_key(part) {
    ["Target/Version", "Plan/Version"][part]
}

private fn set_part(m, database, id, part, spec) {
    if type_of(spec) != "map" || spec.id != id {
        let given = if type_of(spec) == "map" { `one with id ${term::compact(spec.id)}` } else { term::compact(spec) };
        let message = `log ${database}/${id} needs a map with its id, not ${given}`;
        throw errors::of_kind("log.bad_spec", message, #{ database: database, log_id: id });
    }
    am::update(m, parts::setting(parts::keys(database, id)[part], spec), #{ bump: [version_key(part)] });
}

private fn set_member(m, database, id, part, member, value) {
    let key = parts::keys(database, id)[part];
    let outcome = am::try_update(m, parts::setting(`${key}/${member}`, value), #{
        bump: [version_key(part)],
        // otherwise the write would create a log that has only this member
        preconditions: parts::only_if(key, #{ oldEmpty: false }),
    });
    if !outcome.applied {
        throw missing_part(database, id, part);
    }
}

/// Servers cannot read a Plan in which this member is not an integer.
private fn check_integer(database, id, value, member) {
    if type_of(value) != "map" || type_of(value[member]) != "i64" {
        let expected = `a map with ${member}, an integer`;
        let message = `the Plan of log ${database}/${id} needs ${expected}, not ${term::compact(value)}`;
        throw errors::of_kind("log.bad_spec", message, #{ database: database, log_id: id });
    }
}

private fn missing_part(database, id, part) {
    let name = ["target", "plan"][part];
    parts::not_found(database, id, `log ${database}/${id} has no ${name}`, name)
}

/// The next generation of a configuration of participants.
private fn next_config(old, changes) {
    let config = old ?? #{ generation: 0, participants: #{} };
    config.participants = merge(config.participants ?? #{}, changes);
    config.generation = (config.generation ?? 0) + 1;
    config
}

private fn merge(participants, changes) {
    parts::check_flags(changes);

    for server in changes.keys() {
        if changes[server] == () {
            participants.remove(server);
        } else {
            participants[server] = changes[server];
        }
    }
    participants
}

/// Computes a new value from that of a member, writes it, and returns it.
///
/// Tries again if another client has changed the member meanwhile. `operations` returns the operations for the new
/// value, with keys relative to the part.
private fn compare_and_swap(m, database, id, part, member, change, operations) {
    let key = parts::keys(database, id)[part];
    let member_key = `${key}/${member}`;

    calls::until_applied(key, || {
        let stored = parts::values(m, [key, member_key]);
        if stored[0] == () {
            throw missing_part(database, id, part);
        }

        let old = stored[1];
        let preconditions = parts::only_if(key, #{ oldEmpty: false });
        preconditions[member_key] = if old == () { #{ oldEmpty: true } } else { #{ old: old } };

        let value = change.call(old);
        let relative = operations.call(value);
        let absolute = #{};
        for name in relative.keys() {
            absolute[`${key}/${name}`] = relative[name];
        }

        let outcome = am::try_update(m, absolute, #{ bump: [version_key(part)], preconditions: preconditions });
        if outcome.applied { value } else { () }
    })
}
