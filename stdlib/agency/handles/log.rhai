//! The methods of the replicated logs that `agency/logs` returns.
//!
//! A log has the properties `id`, `database` and `cluster`. The agency describes it in three parts: Target is what was
//! requested, Plan what the supervision has decided, and Current what the servers report.
//!
//! A server is given as a `Server` or by any of its names. A timeout has the errors of `wait::poll`, and a dropped
//! log raises `log.not_found`. A change after which the log could not become ready, or only if a FAILED server came
//! back, raises `argument.invalid` before it is written, unless its option `wait` is false. But it waits for a server
//! that is still recorded as FAILED if that answers within a second or sends a new heartbeat. If conflicts with other
//! clients use up its timeout, it raises `agency.conflict`.
//! Option `timeout: seconds`: limits the whole call; by default each request has its own timeout.
//!
//! ```rhai
//! db::create_database("shop", #{ replicationVersion: "2" });
//! db::use_database("shop");
//!
//! let log = logs::create();
//! let index = log.append(#{ coins: 3 });
//! log.set_leader(log.followers()[0]);
//! assert::equal(log.entry(index).coins, 3);
//! ```

import "<stdlib>/agency/support/feasibility" as feasibility;
import "<stdlib>/agency/support/operation" as operation;
import "<stdlib>/agency/support/requests" as requests;
import "<stdlib>/agency/support/specs" as specs;
import "<stdlib>/agency/support/store" as store;
import "<stdlib>/agency/support/terms" as terms;

const READ_OPTIONS = #{ timeout: "seconds" };
const OPERATION_OPTIONS = #{ timeout: #{ type: "seconds", "default": 120 } };
const CHANGE_OPTIONS = OPERATION_OPTIONS + #{ wait: #{ type: "boolean", "default": true } };

/// Returns `target`, `plan` and `current` from a single agency read; a missing part is `()`.
///
/// `log.read(options?: map) -> map`
///
/// arangosh equivalent: `agencyMgr.readReplicatedLogAgency`, `agencyMgr.getReplicatedLogLeaderTarget`.
fn Log.read() { this.read(#{}) }
fn Log.read(options) {
    let options = errors::check_options(options, global::READ_OPTIONS);
    run_read(this, options, |log| store::read_parts(log))
}

/// Returns the number of the planned term.
///
/// `log.term(options?: map) -> integer`
fn Log.term() { this.term(#{}) }
fn Log.term(options) {
    let options = errors::check_options(options, global::READ_OPTIONS);
    run_read(this, options, |log| store::read_part(log, "Plan").currentTerm?.term ?? 0)
}

/// Returns the planned leader. A leader that has just failed is still returned until the failover.
///
/// `log.leader(options?: map) -> Server`
///
/// Errors: `cluster.no_leader` during an election.
/// arangosh equivalent: `agencyMgr.getReplicatedLogLeaderPlan`.
fn Log.leader() { this.leader(#{}) }
fn Log.leader(options) {
    let options = errors::check_options(options, global::READ_OPTIONS);

    find_leader(this, run_read(this, options, |log| {
        let leader = log.cluster.agency().get(`${operation::log_path(log, "Plan")}/currentTerm/leader/serverId`);
        if leader != () {
            return leader;
        }

        // Only the whole parts tell an election from a dropped log.
        let parts = store::read_parts(log);
        if parts.target == () && parts.plan == () {
            store::throw_dropped(log);
        }
        parts.plan?.currentTerm?.leader?.serverId
    }))
}

/// Lists the planned participants other than the leader.
///
/// `log.followers(options?: map) -> array`
fn Log.followers() { this.followers(#{}) }
fn Log.followers(options) {
    let options = errors::check_options(options, global::READ_OPTIONS);

    run_read(this, options, |log| {
        let plan = store::read_part(log, "Plan");
        find_servers(log, specs::participants_of(plan).keys().filter(|id| id != specs::leader_of(plan)))
    })
}

/// Lists the planned participants, including the leader.
///
/// `log.participants(options?: map) -> array`
fn Log.participants() { this.participants(#{}) }
fn Log.participants(options) {
    let options = errors::check_options(options, global::READ_OPTIONS);
    run_read(this, options, |log| find_servers(log, planned_flags(log).keys()))
}

/// Returns the planned flags of a participant: `allowedAsLeader`, `allowedInQuorum` and `forced`.
///
/// `log.flags(server: Server | string, options?: map) -> map`
///
/// Errors: `log.not_a_participant`.
fn Log.flags(server) { this.flags(server, #{}) }
fn Log.flags(server, options) {
    let options = errors::check_options(options, global::READ_OPTIONS);

    run_read(this, options, |log| {
        let participants = planned_flags(log);
        specs::checked_flags(#{}) + participants[participant_id(log, participants, server)]
    })
}

/// Returns why the leader cannot commit, such as "QuorumSizeNotReached"; `()` if it reports no obstacle.
///
/// `log.commit_failure(options?: map) -> string | ()`
fn Log.commit_failure() { this.commit_failure(#{}) }
fn Log.commit_failure(options) {
    let options = errors::check_options(options, global::READ_OPTIONS);
    let reason = run_read(this, options, |log| store::read_part(log, "Current")).leader?.commitStatus?.reason;
    if reason != "NothingToCommit" { reason }
}

/// Appends an entry, and returns its index when it is committed.
///
/// `log.append(payload: any, options?: map) -> integer`
///
/// This waits for a leader, but never sends the entry twice.
/// Option `wait: boolean = true`: otherwise it returns before the entry is committed.
/// Option `timeout: seconds = 120`.
/// Errors: `cluster.no_leader`; `agency.forbidden` for the log of a shard; those of `server.request`.
fn Log.append(payload) { this.append(payload, #{}) }
fn Log.append(payload, options) {
    let options = errors::check_options(options, global::CHANGE_OPTIONS);
    let log = this;

    operation::write_once(`the write to ${log}`, options, || {
        let leader = established_leader(log);
        let path = route(log, `insert?dontWaitForCommit=${!options.wait}`);
        requests::once(leader, "POST", path, #{ json: payload, timeout: options.timeout }).result.index
    })
}

/// Returns the payload of an entry; `()` for those that the log writes itself, such as the first of a term.
///
/// `log.entry(index: integer, options?: map) -> any`
///
/// Errors: `cluster.no_leader`; `agency.bad_response` if there is no such entry; those of `server.request`.
fn Log.entry(index) { this.entry(index, #{}) }
fn Log.entry(index, options) {
    let options = errors::check_options(options, global::READ_OPTIONS);

    run_read(this, options, |log| {
        let server = established_leader(log);
        let fetch = || requests::to_server(server, "GET", route(log, `entry/${index}`), #{});
        requests::idempotent(options, fetch).result?.payload
    })
}

/// Adds a DB-server as a follower.
///
/// `log.add_participant(server: Server | string, options?: map) -> ()`
///
/// The supervision keeps the log of a shard at the replication factor of its collection, so use `jobs::move_shard`
/// there.
/// Option `flags: map`: as for `set_flags`.
/// Options of `bump_term`.
/// Errors: `cluster.unknown_server`; `change.refused` if it has been cleaned out; `log.already_a_participant`.
/// arangosh equivalent: `agencyMgr.replicatedLogUpdateTargetParticipants`.
fn Log.add_participant(server) { this.add_participant(server, #{}) }
fn Log.add_participant(server, options) {
    let options = errors::check_options(options, global::CHANGE_OPTIONS + #{ flags: "map" });
    let requested = specs::checked_flags(options.flags ?? #{});

    change_target(this, options, |log, target, model| {
        target.participants[newcomer_id(log, model, target.participants, server)] = requested;
        target
    })
}

/// Removes a participant. If it is the leader, another one takes over first.
///
/// `log.remove_participant(server: Server | string, options?: map) -> ()`
///
/// Options of `bump_term`.
/// Errors: `log.not_a_participant`.
fn Log.remove_participant(server) { this.remove_participant(server, #{}) }
fn Log.remove_participant(server, options) {
    let options = errors::check_options(options, global::CHANGE_OPTIONS);

    change_target(this, options, |log, target, model| {
        let id = participant_id(log, target.participants, server);
        target.participants.remove(id);
        if target?.leader == id {
            target.remove("leader");
        }
        target
    })
}

/// Changes some flags of a participant, and keeps its other ones.
///
/// `log.set_flags(server: Server | string, changes: map, options?: map) -> ()`
///
/// `allowedAsLeader` lets the participant be elected, and `allowedInQuorum` makes it count towards the write concern.
/// With `forced`, nothing is committed without this participant.
/// Options of `bump_term`.
/// Errors: `log.not_a_participant`; `argument.invalid` for an unknown flag.
fn Log.set_flags(server, changes) { this.set_flags(server, changes, #{}) }
fn Log.set_flags(server, changes, options) {
    let options = errors::check_options(options, global::CHANGE_OPTIONS);
    for flag in specs::checked_flags(changes).keys() {
        operation::reject_unit_option(changes, flag);
    }

    change_target(this, options, |log, target, model| {
        let id = participant_id(log, target.participants, server);
        target.participants[id] = specs::checked_flags(target.participants[id] + changes);
        target
    })
}

/// Makes a participant the leader, now and whenever it comes back from a failure; `()` withdraws this request.
///
/// `log.set_leader(server: Server | string | (), options?: map) -> ()`
///
/// If the participant is down, the request is written, and the call waits for it to come back.
/// Options of `bump_term`.
/// Errors: `log.not_a_participant`.
/// arangosh equivalent: `instanceManager.setLeader`, `unsetLeader`.
fn Log.set_leader(server) { this.set_leader(server, #{}) }
fn Log.set_leader(server, options) {
    let options = errors::check_options(options, global::CHANGE_OPTIONS);

    let log = this;
    let id = ();
    operation::change(`the change of ${log}`, options + #{ cluster: log.cluster }, #{
        reads: target_reads(log),
        decide: |model| {
            let target = operation::log_part(model, log, "Target");
            target.remove("leader");
            if server != () {
                id = participant_id(log, target.participants, server);
                target.leader = id;
            }
            target_transaction(log, model, target, id, options)
        },
        confirm: |model| if options.wait {
            // A log can be ready under another leader, which is enough only if the Target has changed again.
            let limit = #{ label: `${log} to be ready`, since: model, timeout: options.timeout };
            store::wait_for(log, limit, |status, target| {
                let is_pending = id != () && status.leader != id && target?.leader == id;
                status.problem ?? if is_pending { `${server} cannot take over as the leader` } else { true }
            })
        },
    })
}

/// Starts a new term with an election, which the same leader may win.
///
/// `log.bump_term(options?: map) -> ()`
///
/// The term rises by two, because the election has one of its own. A log without a Target keeps its leader, as the
/// supervision would not elect another.
/// ArangoDB's supervision can overwrite a new term while it is working on the log. So if the log is not ready and its
/// leader is not down, this first waits for up to five seconds, or a third of the timeout. If the log is stuck all the
/// same, another call repairs it.
/// Option `wait: boolean = true`: returns when the change has taken effect and the log is ready again. Without it,
///   the change is written at once, even if the log cannot become ready after it.
/// Option `timeout: seconds = 120`.
/// Errors: `log.term_overwritten` as soon as the wait sees an earlier term in the Plan.
/// arangosh equivalent: `agencyMgr.triggerLeaderElection`.
fn Log.bump_term() { this.bump_term(#{}) }
fn Log.bump_term(options) {
    let options = errors::check_options(options, global::CHANGE_OPTIONS);

    let log = this;
    terms::start(log, options, || #{ logs: [log], related: [] })
}

/// Starts one job of the supervision to `add` and `remove` participants and to set the `leader`, and returns it.
///
/// `log.reconfigure(options: map) -> Job`
///
/// Option `add: array = []`: servers.
/// Option `remove: array = []`: servers.
/// Option `leader: Server | string`: it may be in `add`.
/// Option `timeout: seconds = 120`.
/// Errors: `log.already_a_participant`, `log.not_a_participant` and `argument.invalid`, before the job is started.
/// arangosh equivalent: `agencyMgr.createReconfigureJob`.
fn Log.reconfigure(options) {
    // Without its newcomer, a replacement would be a mere removal.
    operation::reject_unit_option(options, "add");
    let options = errors::check_options(options, global::OPERATION_OPTIONS + #{
        add: #{ type: "array", "default": [] },
        remove: #{ type: "array", "default": [] },
        leader: "Server | string",
    });

    let log = this;
    let id = ();
    operation::change(`the start of a job for ${log}`, options + #{ cluster: log.cluster }, #{
        reads: target_reads(log),
        decide: |model| {
            let steps = job_steps(log, model, options);
            id = id ?? store::new_id(log.cluster);
            store::job_transaction(log, id, steps)
        },
        confirm: |model| store::job_handle(log.cluster, id),
    })
}

/// Edits the Target directly, and returns what was written without waiting for its effect.
///
/// `log.update_target(change: function, options?: map) -> map`
///
/// `change` gets the Target and returns the new one. It is called again after a concurrent write. The write concern
/// in force is `config.softWriteConcern` while enough participants are healthy, and at least `config.writeConcern`.
/// Option `timeout: seconds = 120`.
/// Errors: `log.bad_spec` for a result that servers could not read.
/// arangosh equivalent: `agencyMgr.replicatedLogSetTarget`, `agencyMgr.replicatedLogSetTargetParticipantsConfig`.
fn Log.update_target(change) { this.update_target(change, #{}) }
fn Log.update_target(change, options) {
    let options = errors::check_options(options, global::OPERATION_OPTIONS);
    edit_part(this, "Target", change, options)
}

/// Edits the Plan directly, as `update_target` edits the Target.
///
/// `log.update_plan(change: function, options?: map) -> map`
///
/// Servers pick up new participants and flags only if `participantsConfig.generation` increases, and a new leader
/// only in a new term. The supervision reverts what contradicts the Target, unless the log was created `plan_only`.
/// Option `timeout: seconds = 120`.
/// Errors: as for `update_target`.
/// arangosh equivalent: `agencyMgr.replicatedLogSetPlan`, `agencyMgr.replicatedLogSetPlanTerm`,
/// `agencyMgr.replicatedLogSetPlanTermConfig`, `agencyMgr.replicatedLogSetPlanParticipantsConfig`,
/// `agencyMgr.replicatedLogUpdatePlanParticipantsConfigParticipants`.
fn Log.update_plan(change) { this.update_plan(change, #{}) }
fn Log.update_plan(change, options) {
    let options = errors::check_options(options, global::OPERATION_OPTIONS);
    edit_part(this, "Plan", change, options)
}

/// Removes the log from the agency; the servers then delete its entries. A missing log is not an error.
///
/// `log.drop(options?: map) -> ()`
///
/// Option `timeout: seconds = 120`.
/// Errors: `log.unsupported` for the log of a shard.
/// arangosh equivalent: `agencyMgr.replicatedLogDeleteTarget`, `agencyMgr.replicatedLogDeletePlan`.
fn Log.drop() { this.drop(#{}) }
fn Log.drop(options) {
    let options = errors::check_options(options, global::OPERATION_OPTIONS);

    let log = this;
    operation::write_once(`the removal of ${log}`, options, || {
        if !(store::status_of(log)?.shards ?? []).is_empty() {
            throw errors::of_kind("log.unsupported", `${log} replicates a shard; drop the collection instead`);
        }
        store::remove_parts(log, ["Target", "Plan", "Current"])
    })
}

/// Waits until the log has a leader and a quorum, all of its Target is committed, and all healthy followers work.
///
/// `log.wait_until_ready(options?: map) -> ()`
///
/// The leader and a quorum must commit a new term or configuration during the wait, or else send a heartbeat. So for a
/// log that does not change, this takes about a second.
/// Option `timeout: seconds = 120`.
/// arangosh equivalent: `agencyMgr.replicatedLogIsReady`, `agencyMgr.replicatedLogLeaderEstablished`.
fn Log.wait_until_ready() { this.wait_until_ready(#{}) }
fn Log.wait_until_ready(options) {
    let options = errors::check_options(options, global::OPERATION_OPTIONS);
    store::wait_until_ready(this, (), options.timeout)
}

/// Waits until the log is ready under a leader other than `former`, and returns that server.
///
/// `log.wait_for_failover(former: Server | string, options?: map) -> Server`
///
/// The agency does not record previous leaders, so take `former` from `leader()` before the fault.
/// To wait for a leader alone, even one that has no quorum, write `wait::poll(|| log.leader() != former)`.
/// Option `timeout: seconds = 120`.
fn Log.wait_for_failover(former) { this.wait_for_failover(former, #{}) }
fn Log.wait_for_failover(former, options) {
    let options = errors::check_options(options, global::OPERATION_OPTIONS);

    let log = this;
    let successor = ();
    store::wait_for(log, options + #{ label: `a failover of ${log}` }, |status, target| {
        if status.leader == store::dbserver_id(log.cluster, former) {
            return `${former} is still the leader`;
        }
        if status.leader == () {
            return status.problem;
        }
        successor = find_leader(log, status.leader);
        if status.problem == () { true } else { `${successor} is its leader, but ${status.problem}` }
    });
    successor
}

/// Waits until a function returns true for the result of `read`. Otherwise it should return the observed state.
///
/// `log.wait_until(check: function, options?: map) -> ()`
///
/// Option `timeout: seconds = 120`.
fn Log.wait_until(check) { this.wait_until(check, #{}) }
fn Log.wait_until(check, options) {
    let options = errors::check_options(options, global::OPERATION_OPTIONS);

    let log = this;
    wait::poll(|| {
        let state = store::read_parts(log);
        if state.target == () && state.plan == () { store::throw_dropped(log) } else { check.call(state) }
    }, options + #{ label: `a state of ${log}`, agency: log.cluster.agency(), watch: operation::log_paths(log) })
}

/// Returns `action(log)`, which must change nothing: with a `timeout`, it is repeated after temporary errors.
private fn run_read(log, options, action) { operation::read(log, options, || action.call(log)) }

/// Replaces the Target by `edit(log, target, model)`, and with `options.wait` waits until the log is ready.
private fn change_target(log, options, edit) {
    operation::change(`the change of ${log}`, options + #{ cluster: log.cluster }, #{
        reads: target_reads(log),
        decide: |model| {
            let target = edit.call(log, operation::log_part(model, log, "Target"), model);
            target_transaction(log, model, target, (), options)
        },
        confirm: |model| if options.wait { store::wait_until_ready(log, model, options.timeout) },
    })
}

/// Lists the paths that `target_transaction` needs.
private fn target_reads(log) { store::stage_paths(log) + [operation::log_path(log, "Target"), "Target/ToDo"] }

/// Returns the transaction that writes a Target. `leader` is the id of a server that has to take over, or `()`.
///
/// With `options.wait`, it throws if the log could not become ready with this Target and its queued jobs.
private fn target_transaction(log, model, target, leader, options) {
    if options.wait {
        check_target(log, model, after_queued_jobs(log, model, target), leader, options);
    }
    operation::log_transaction(log, "Target", specs::checked(log, "Target", target))
}

/// Throws if a log could not become ready with this Target.
private fn check_target(log, model, target, leader, options) {
    let problem = model.target_problem(log.database, target, leader);
    feasibility::refuse_if(problem, log, target.participants.keys(), model, options);
}

/// Returns a Target as it will be once the supervision has started the jobs that are queued for the log.
private fn after_queued_jobs(log, model, target) {
    let queued = (model.get("Target/ToDo") ?? #{}).values().filter(|job| type_of(job) == "map");
    for job in queued.filter(|job| job?.type == "reconfigureReplicatedLog" && job?.logId == log.id) {
        for step in valid_steps(job) {
            if step.operation == "remove-participant" {
                target.participants.remove(step.participant);
            } else if step.operation == "add-participant" {
                target.participants[step.participant] = #{};
            }
        }
    }
    target
}

/// Lists the well-formed operations of a queued job. One that was written by hand may have others, or none.
private fn valid_steps(job) {
    if type_of(job?.operations) != "array" {
        return [];
    }
    let steps = job.operations.filter(|step| type_of(step) == "map");
    steps.filter(|step| "operation" in step && type_of(step?.participant) == "string")
}

/// Replaces a part by a user's `change(old)`. The result only has to be well-formed, and nothing is awaited.
private fn edit_part(log, part, change, options) {
    store::update_part(log, part, |old| specs::checked(log, part, change.call(old)), options)
}

/// Returns the operations of a job. The supervision accepts any id, so each is checked against those before it.
private fn job_steps(log, model, changes) {
    let target = after_queued_jobs(log, model, operation::log_part(model, log, "Target"));
    let participants = target.participants;
    let operations = [];
    for server in changes.add {
        let id = newcomer_id(log, model, participants, server);
        participants[id] = #{};
        operations.push(#{ operation: "add-participant", participant: id });
    }
    for server in changes.remove {
        let id = participant_id(log, participants, server);
        participants.remove(id);
        operations.push(#{ operation: "remove-participant", participant: id });
    }
    let leader = if changes.leader != () { participant_id(log, participants, changes.leader) };
    if leader != () {
        operations.push(#{ operation: "set-leader", participant: leader });
    }

    check_target(log, model, target + #{ participants: participants }, leader, changes);
    operations
}

private fn status_of(log) { store::status_of(log) ?? store::throw_dropped(log) }

private fn planned_flags(log) { specs::participants_of(store::read_part(log, "Plan")) }

private fn find_servers(log, ids) { ids.map(|id| log.cluster.find(id)) }

private fn find_leader(log, id) {
    if id == () {
        throw errors::of_kind("cluster.no_leader", `${log} has no leader now; wait_until_ready() waits for one`);
    }
    log.cluster.find(id)
}

/// Requests go to the leader itself, because a coordinator may not know of a new log or leader yet.
private fn established_leader(log) {
    let status = status_of(log);
    find_leader(log, if status.readable == true { status.leader })
}

private fn route(log, end) { `/_db/${http::percent_encode(log.database)}/_api/log/${log.id}/${end}` }

/// Returns the id of a server that must be one of `participants`.
private fn participant_id(log, participants, server) {
    let id = log.cluster.find(server).id;
    if id !in participants {
        let names = participants.keys().map(|id| store::server_name(log, id)).join(", ");
        throw errors::of_kind("log.not_a_participant", `${server} is not among the participants of ${log}: ${names}`);
    }
    id
}

/// Returns the id of a DB-server that must not be one of `participants` yet.
private fn newcomer_id(log, model, participants, server) {
    let id = store::dbserver_id(log.cluster, server);
    if id in participants {
        throw errors::of_kind("log.already_a_participant", `${server} is already a participant of ${log}`);
    }

    store::check_planned(model, id);
    store::check_not_cleaned(model, id, server);
    id
}
