//! Predicates about replicated logs for `wait::wait_for`. Each one is a map whose function `check` reads the log in one
//! request and returns `true`, or a string with the reason for "not yet".
//!
//!     import "agency_manager" as am;
//!     import "wait" as wait;
//!     import "log_predicates" as log_predicates;
//!     let m = am::current();
//!     wait::wait_for(log_predicates::established_pred(m, "shop", 4711, (), []));
//!
//! `m` is as in `agency_manager`. A log is given by the name of its database and its id.

import "log_parts" as parts;
import "wait" as wait;

/// Returns a predicate: all participants are ready in a term, and optionally `leader` is established.
///
/// `log_predicates::ready_pred(m: map, database: string, id: integer, term: integer, participants: array,
/// leader?: string) -> map`
///
/// `participants` are ids of servers; all must have reached `term`.
/// Errors: `usage.log_id`; `check` throws those of `agency.read`.
/// arangosh equivalent: `agencyMgr.replicatedLogIsReady(database, logId, term, participants, leader)`.
///
/// ```rhai
/// import "log_predicates" as log_predicates;
/// import "replicated_log" as replicated_log;
/// import "wait" as wait;
/// let agency = agency::current();
/// arango::post("/_api/database", #{ name: "shop", options: #{ replicationVersion: "2" } });
/// let log = replicated_log::create(agency, "shop", #{ writeConcern: 2, waitForSync: false });
/// wait::wait_for(log_predicates::ready_pred(agency, "shop", log.logId, log.term, log.servers, log.leader));
/// ```
fn ready_pred(m, database, id, term, participants) {
    ready_pred(m, database, id, term, participants, ())
}

fn ready_pred(m, database, id, term, participants, leader) {
    log_predicate(m, database, id, "is ready", |log| {
        let problem = missing_part(log) ?? missing_term(log);
        if problem != () {
            return problem;
        }

        let has_leader = log.plan.currentTerm.leader != ();
        let states = if has_leader { ["ServiceOperational"] } else { ["Connecting", "ServiceOperational"] };
        let problem = participants_problem(log.current, participants, term, states);
        if problem != () || leader == () {
            return problem;
        }

        leader_problem(log.current, leader, term)
    })
}

/// Returns a predicate: the leader is established, and all `participants` have acknowledged the term.
///
/// `log_predicates::established_pred(m: map, database: string, id: integer, term: integer | (),
/// participants: array) -> map`
///
/// `term` is the minimum term; `()` means the one in Plan at the time of each check.
/// Errors: as for `ready_pred`.
/// arangosh equivalent: `agencyMgr.replicatedLogLeaderEstablished(database, logId, term, participants)`.
///
/// ```rhai
/// import "log_predicates" as log_predicates;
/// import "replicated_log" as replicated_log;
/// import "wait" as wait;
/// let agency = agency::current();
/// arango::post("/_api/database", #{ name: "shop", options: #{ replicationVersion: "2" } });
/// let log = replicated_log::create(agency, "shop", #{ writeConcern: 2, waitForSync: false });
/// wait::wait_for(log_predicates::established_pred(agency, "shop", log.logId, log.term, log.servers));
/// ```
fn established_pred(m, database, id, term, participants) {
    log_predicate(m, database, id, "has an established leader", |log| {
        let problem = missing_part(log) ?? participants_problem(log.current, participants, term, ());
        if problem != () {
            return problem;
        }

        let planned = log.plan.currentTerm;
        if term == () && planned?.term == () {
            return "no term in Plan";
        }
        if term == () && planned.leader == () {
            return `term ${planned.term} in Plan has no leader`;
        }

        leader_problem(log.current, (), term ?? planned.term)
    })
}

/// Returns a predicate: the log is removed from Target, Plan and Current.
///
/// `log_predicates::gone_pred(m: map, database: string, id: integer) -> map`
///
/// Errors: as for `ready_pred`.
///
/// ```rhai
/// import "log_predicates" as log_predicates;
/// import "replicated_log" as replicated_log;
/// import "wait" as wait;
/// let agency = agency::current();
/// arango::post("/_api/database", #{ name: "shop", options: #{ replicationVersion: "2" } });
/// let log = replicated_log::create(agency, "shop", #{ writeConcern: 2, waitForSync: false });
/// replicated_log::delete_target(agency, "shop", log.logId);
/// wait::wait_for(log_predicates::gone_pred(agency, "shop", log.logId));
/// ```
fn gone_pred(m, database, id) {
    log_predicate(m, database, id, "is removed", |log| {
        if log.target != () {
            "still in Target"
        } else if log.plan != () {
            "still in Plan"
        } else if log.current != () {
            "still in Current"
        }
    })
}

/// Returns a predicate: the committed configuration has certain participants and flags.
///
/// `log_predicates::participants_flags_pred(m: map, database: string, id: integer, flags: map,
/// generation?: integer) -> map`
///
/// `flags` is a map from ids to the expected flags, or to `()` for servers that must not be participants; other flags
/// and servers can have any value. `generation` is the minimum generation of the configuration.
/// Errors: as for `ready_pred`.
///
/// ```rhai
/// import "log_edits" as log_edits;
/// import "log_predicates" as log_predicates;
/// import "replicated_log" as replicated_log;
/// import "wait" as wait;
/// let agency = agency::current();
/// arango::post("/_api/database", #{ name: "shop", options: #{ replicationVersion: "2" } });
/// let log = replicated_log::create(agency, "shop", #{ writeConcern: 2, waitForSync: false });
/// let flags = #{};
/// flags[log.followers[0]] = #{ allowedAsLeader: false };
/// log_edits::update_target_participants(agency, "shop", log.logId, flags);
/// wait::wait_for(log_predicates::participants_flags_pred(agency, "shop", log.logId, flags));
/// ```
fn participants_flags_pred(m, database, id, flags) {
    participants_flags_pred(m, database, id, flags, ())
}

fn participants_flags_pred(m, database, id, flags, generation) {
    parts::check_flags(flags);
    log_predicate(m, database, id, "has the expected participants", |log| {
        let committed = log.current?.leader?.committedParticipantsConfig;
        if committed == () {
            return "no committed configuration";
        }
        if generation != () && !is_at_least(committed.generation, generation) {
            return `the committed generation is ${shown(committed.generation)}, expected ${generation}`;
        }

        for server in flags.keys() {
            let problem = flags_problem(committed.participants ?? #{}, server, flags[server]);
            if problem != () {
                return problem;
            }
        }
    })
}

/// Returns a predicate: the log has reached at least a version of its Target.
///
/// `log_predicates::target_version_pred(m: map, database: string, id: integer, version: integer) -> map`
///
/// Errors: as for `ready_pred`.
///
/// ```rhai
/// import "log_predicates" as log_predicates;
/// import "replicated_log" as replicated_log;
/// import "wait" as wait;
/// let agency = agency::current();
/// arango::post("/_api/database", #{ name: "shop", options: #{ replicationVersion: "2" } });
/// let log = replicated_log::create(agency, "shop", #{ writeConcern: 2, waitForSync: false });
/// agency.set(`Target/ReplicatedLogs/shop/${log.logId}/version`, 2);
/// wait::wait_for(log_predicates::target_version_pred(agency, "shop", log.logId, 2));
/// ```
fn target_version_pred(m, database, id, version) {
    log_predicate(m, database, id, `reaches version ${version} of its Target`, |log| {
        let reached = log.current?.supervision?.targetVersion;
        if !is_at_least(reached, version) {
            `the reached version of Target is ${shown(reached)}, expected ${version}`
        }
    })
}

/// Returns a predicate: Target has a certain leader.
///
/// `log_predicates::leader_target_is_pred(m: map, database: string, id: integer, server: string | ()) -> map`
///
/// `server` is an id, or `()` for no leader.
/// Errors: as for `ready_pred`.
///
/// ```rhai
/// import "log_predicates" as log_predicates;
/// import "replicated_log" as replicated_log;
/// import "wait" as wait;
/// let agency = agency::current();
/// arango::post("/_api/database", #{ name: "shop", options: #{ replicationVersion: "2" } });
/// let log = replicated_log::create(agency, "shop", #{ writeConcern: 2, waitForSync: false });
/// agency.set(`Target/ReplicatedLogs/shop/${log.logId}/leader`, log.followers[0]);
/// wait::wait_for(log_predicates::leader_target_is_pred(agency, "shop", log.logId, log.followers[0]));
/// ```
fn leader_target_is_pred(m, database, id, server) {
    log_predicate(m, database, id, `has leader ${shown(server)} in Target`, |log| {
        if log.target == () { "not in Target" } else { mismatch("the leader in Target", log.target.leader, server) }
    })
}

/// Returns a predicate: Plan has a certain leader.
///
/// `log_predicates::leader_plan_is_pred(m: map, database: string, id: integer, server: string) -> map`
///
/// `server` is an id.
/// Errors: as for `ready_pred`.
///
/// ```rhai
/// import "log_predicates" as log_predicates;
/// import "replicated_log" as replicated_log;
/// import "wait" as wait;
/// let agency = agency::current();
/// arango::post("/_api/database", #{ name: "shop", options: #{ replicationVersion: "2" } });
/// let log = replicated_log::create(agency, "shop", #{ writeConcern: 2, waitForSync: false });
/// agency.set(`Target/ReplicatedLogs/shop/${log.logId}/leader`, log.followers[0]);
/// wait::wait_for(log_predicates::leader_plan_is_pred(agency, "shop", log.logId, log.followers[0]));
/// ```
fn leader_plan_is_pred(m, database, id, server) {
    log_predicate(m, database, id, `has leader ${server} in Plan`, |log| {
        mismatch("the leader in Plan", log.plan?.currentTerm?.leader?.serverId, server)
    })
}

/// Returns a predicate: Plan has a leader other than `old`.
///
/// `log_predicates::leader_plan_changed_pred(m: map, database: string, id: integer, old: string) -> map`
///
/// `old` is an id.
/// Errors: as for `ready_pred`.
///
/// ```rhai
/// import "log_predicates" as log_predicates;
/// import "replicated_log" as replicated_log;
/// import "wait" as wait;
/// let agency = agency::current();
/// arango::post("/_api/database", #{ name: "shop", options: #{ replicationVersion: "2" } });
/// let log = replicated_log::create(agency, "shop", #{ writeConcern: 2, waitForSync: false });
/// cluster::current().find(log.leader).kill();
/// wait::wait_for(log_predicates::leader_plan_changed_pred(agency, "shop", log.logId, log.leader));
/// ```
fn leader_plan_changed_pred(m, database, id, old) {
    log_predicate(m, database, id, `has a leader other than ${old} in Plan`, |log| {
        let leader = log.plan?.currentTerm?.leader?.serverId;
        if leader == () {
            "no leader in Plan"
        } else if leader == old {
            `the leader in Plan is still ${old}`
        }
    })
}

/// Returns a predicate: the leader reports a certain reason why it cannot commit.
///
/// `log_predicates::commit_fail_pred(m: map, database: string, id: integer, reason: string | ()) -> map`
///
/// `reason` is for example "QuorumSizeNotReached", or `()` for no reason.
/// Errors: as for `ready_pred`.
///
/// ```rhai
/// import "log_predicates" as log_predicates;
/// import "replicated_log" as replicated_log;
/// import "wait" as wait;
/// let agency = agency::current();
/// arango::post("/_api/database", #{ name: "shop", options: #{ replicationVersion: "2" } });
/// let log = replicated_log::create(agency, "shop", #{ writeConcern: 2, waitForSync: false });
/// // nothing keeps the leader from committing
/// wait::wait_for(log_predicates::commit_fail_pred(agency, "shop", log.logId, ()));
/// ```
fn commit_fail_pred(m, database, id, reason) {
    log_predicate(m, database, id, `has commit failure ${shown(reason)}`, |log| {
        let leader = log.current?.leader;
        if leader == () {
            return "no leader in Current";
        }
        mismatch("the commit failure", leader.commitStatus?.reason, reason)
    })
}

/// Returns a predicate: at least a generation of the participants is committed.
///
/// `log_predicates::generation_pred(m: map, database: string, id: integer, generation: integer) -> map`
///
/// Errors: as for `ready_pred`.
///
/// ```rhai
/// import "log_predicates" as log_predicates;
/// import "replicated_log" as replicated_log;
/// import "wait" as wait;
/// let agency = agency::current();
/// arango::post("/_api/database", #{ name: "shop", options: #{ replicationVersion: "2" } });
/// let log = replicated_log::create(agency, "shop", #{ writeConcern: 2, waitForSync: false });
/// wait::wait_for(log_predicates::generation_pred(agency, "shop", log.logId, 1));
/// ```
fn generation_pred(m, database, id, generation) {
    participants_flags_pred(m, database, id, #{}, generation)
}

/// Returns a predicate: the planned configuration is committed, and all participants have caught up.
///
/// `log_predicates::replicated_pred(m: map, database: string, id: integer) -> map`
///
/// Each participant must have a snapshot, and be operational in the planned term.
/// Errors: as for `ready_pred`.
///
/// ```rhai
/// import "log_predicates" as log_predicates;
/// import "replicated_log" as replicated_log;
/// import "wait" as wait;
/// let agency = agency::current();
/// arango::post("/_api/database", #{ name: "shop", options: #{ replicationVersion: "2" } });
/// let log = replicated_log::create(agency, "shop", #{ writeConcern: 2, waitForSync: false });
/// wait::wait_for(log_predicates::replicated_pred(agency, "shop", log.logId));
/// ```
fn replicated_pred(m, database, id) {
    log_predicate(m, database, id, "is replicated", |log| {
        let problem = operational_problem(log);
        if problem != () {
            return problem;
        }

        let planned = log.plan.participantsConfig;
        let committed = log.current.leader?.committedParticipantsConfig?.generation;
        if committed != planned.generation {
            return `the committed generation is ${shown(committed)}, expected ${planned.generation}`;
        }

        for server in planned.participants.keys() {
            if log.current.localStatus[server].snapshotAvailable != true {
                return `${server} has no snapshot`;
            }
        }
    })
}

/// Returns a predicate: all planned participants are operational in the planned term.
///
/// `log_predicates::operational_pred(m: map, database: string, id: integer) -> map`
///
/// Errors: as for `ready_pred`.
///
/// ```rhai
/// import "log_predicates" as log_predicates;
/// import "replicated_log" as replicated_log;
/// import "wait" as wait;
/// let agency = agency::current();
/// arango::post("/_api/database", #{ name: "shop", options: #{ replicationVersion: "2" } });
/// let log = replicated_log::create(agency, "shop", #{ writeConcern: 2, waitForSync: false });
/// wait::wait_for(log_predicates::operational_pred(agency, "shop", log.logId));
/// ```
fn operational_pred(m, database, id) {
    log_predicate(m, database, id, "is operational", |log| operational_problem(log))
}

// The functions below return a problem as a string, or `()`.

private fn missing_part(log) {
    if log.plan == () { "not in Plan" } else if log.current == () { "not in Current" } else { () }
}

private fn missing_term(log) {
    if log.plan.currentTerm?.term == () { "no term in Plan" } else { () }
}

private fn operational_problem(log) {
    let problem = missing_part(log) ?? missing_term(log);
    if problem != () {
        return problem;
    }

    let participants = log.plan.participantsConfig?.participants ?? #{};
    if participants.is_empty() {
        return "no participants in Plan";
    }
    participants_problem(log.current, participants.keys(), log.plan.currentTerm.term, ["ServiceOperational"])
}

/// Checks that participants have acknowledged a term, and are in one of several states; `()` allows any term or state.
private fn participants_problem(current, participants, term, states) {
    for server in participants {
        let local = current.localStatus?[server];
        if local == () {
            return `${server} has no local status`;
        }
        if term != () && !is_at_least(local.term, term) {
            return `the term of ${server} is ${shown(local.term)}, expected ${term}`;
        }
        if states != () && !(local.state in states) {
            return `${server} is ${shown(local.state)}, expected ${states[0]}`;
        }
    }
}

/// Checks that the leader in Current is established in a term, and is `server` unless that is `()`.
private fn leader_problem(current, server, term) {
    let leader = current.leader;
    if leader == () {
        return "no leader in Current";
    }
    if server != () && leader.serverId != server {
        return mismatch("the leader in Current", leader.serverId, server);
    }
    if !is_at_least(leader.term, term) {
        return `the term of leader ${leader.serverId} is ${shown(leader.term)}, expected ${term}`;
    }
    if leader.leadershipEstablished != true {
        return `leader ${leader.serverId} is not established in term ${leader.term}`;
    }
}

private fn flags_problem(participants, server, expected) {
    let flags = participants[server];
    if expected == () {
        return if flags == () { () } else { `${server} is still a participant` };
    }
    if flags == () {
        return `${server} is not a participant`;
    }

    let flags = parts::default_flags() + flags;
    for flag in expected.keys() {
        if flags[flag] != expected[flag] {
            return mismatch(`${flag} of ${server}`, flags[flag], expected[flag]);
        }
    }
}

private fn mismatch(name, actual, expected) {
    if actual == expected { () } else { `${name} is ${shown(actual)}, expected ${shown(expected)}` }
}

private fn is_at_least(number, minimum) {
    type_of(number) == "i64" && number >= minimum
}

private fn shown(value) {
    switch type_of(value) {
        "string" => value,
        "()" => "none",
        _ => term::compact(value),
    }
}

/// A predicate whose `problem_of` gets Target, Plan and Current of a log, and returns a problem or `()`.
private fn log_predicate(m, database, id, label, problem_of) {
    let keys = parts::keys(database, id);
    let check = || {
        let stored = parts::values(m, keys);
        let problem = problem_of.call(#{ target: stored[0], plan: stored[1], current: stored[2] });
        if problem == () { true } else { `log ${database}/${id}: ${problem}` }
    };
    wait::predicate(`log ${database}/${id} ${label}`, m, keys, check)
}
