//! Jobs of the supervision: creation, state, and waits for their end.
//!
//!     import "agency_manager" as am;
//!     import "jobs" as jobs;
//!     let m = am::current();
//!     let job = jobs::create_reconfigure(m, "shop", 4711, [jobs::op_set_leader("PRMR-a")]);
//!     jobs::wait_job(m, job);
//!
//! `m` is as in `agency_manager`. A job is given by its id, a log by the name of its database and its id.

import "agency_manager" as am;
import "coordinator" as coordinator;
import "log_parts" as parts;
import "options" as options;
import "wait" as wait;

/// Returns the operation that makes a server the requested leader of a log.
///
/// `jobs::op_set_leader(server: string) -> map`
///
/// `server` is an id.
/// arangosh equivalent: `{operation: "set-leader", participant: server}`.
///
/// ```rhai
/// import "jobs" as jobs;
/// assert::equal(jobs::op_set_leader("PRMR-a"), #{ operation: "set-leader", participant: "PRMR-a" });
/// ```
fn op_set_leader(server) {
    #{ operation: "set-leader", participant: server }
}

/// Returns the operation that adds a server to the participants of a log.
///
/// `jobs::op_add_participant(server: string) -> map`
///
/// `server` is an id.
/// arangosh equivalent: `{operation: "add-participant", participant: server}`.
///
/// ```rhai
/// import "jobs" as jobs;
/// assert::equal(jobs::op_add_participant("PRMR-a"), #{ operation: "add-participant", participant: "PRMR-a" });
/// ```
fn op_add_participant(server) {
    #{ operation: "add-participant", participant: server }
}

/// Returns the operation that removes a server from the participants of a log.
///
/// `jobs::op_remove_participant(server: string) -> map`
///
/// `server` is an id.
/// arangosh equivalent: `{operation: "remove-participant", participant: server}`.
///
/// ```rhai
/// import "jobs" as jobs;
/// assert::equal(jobs::op_remove_participant("PRMR-a"), #{ operation: "remove-participant", participant: "PRMR-a" });
/// ```
fn op_remove_participant(server) {
    #{ operation: "remove-participant", participant: server }
}

/// Creates a job that changes leader and participants of a replicated log, and returns its id.
///
/// `jobs::create_reconfigure(m: map, database: string, id: integer, operations: array) -> integer`
///
/// `operations` are results of the functions above; they run in this order.
/// Errors: `argument.invalid` for an `id` that is not an integer, and for an invalid operation; as for `agency.write`.
/// arangosh equivalent: `agencyMgr.createReconfigureJob(database, logId, operations)`.
///
/// ```rhai
/// import "jobs" as jobs;
/// import "replicated_log" as replicated_log;
/// let agency = agency::current();
/// arango::post("/_api/database", #{ name: "shop", options: #{ replicationVersion: "2" } });
/// let log = replicated_log::create(agency, "shop", #{ writeConcern: 2, waitForSync: false });
/// let job = jobs::create_reconfigure(agency, "shop", log.logId, [jobs::op_set_leader(log.followers[0])]);
/// jobs::wait_job(agency, job);
/// assert::equal(replicated_log::leader_in_plan(agency, "shop", log.logId).leader, log.followers[0]);
/// ```
fn create_reconfigure(m, database, id, operations) {
    if type_of(id) != "i64" {
        throw errors::of_kind("argument.invalid", `the id of a log must be an integer, not ${term::compact(id)}`);
    }
    if type_of(database) != "string" || database == "" {
        throw errors::of_kind("argument.invalid", `a database name must be a string, not ${term::compact(database)}`);
    }
    if type_of(operations) != "array" || operations.is_empty() {
        let message = `operations must be an array that is not empty, not ${term::compact(operations)}`;
        throw errors::of_kind("argument.invalid", message);
    }
    for operation in operations {
        check_operation(operation);
    }

    let job = am::next_id(m);
    let key = `Target/ToDo/${job}`;
    let record = #{
        "type": "reconfigureReplicatedLog",
        database: database,
        logId: id,
        jobId: job.to_string(),
        operations: operations,
    };
    am::update(m, parts::setting(key, record), #{ preconditions: parts::only_if(key, #{ oldEmpty: true }) });
    job
}

/// Returns state and record of a job, read in one request.
///
/// `jobs::job_status(m: map, job: integer | string) -> map`
///
/// Returns `state` ("ToDo", "Pending", "Finished", "Failed", or `()` if the job does not exist) and `job`, its record.
/// Errors: as for `agency.read`.
///
/// ```rhai
/// import "jobs" as jobs;
/// import "replicated_log" as replicated_log;
/// let agency = agency::current();
/// arango::post("/_api/database", #{ name: "shop", options: #{ replicationVersion: "2" } });
/// let log = replicated_log::create(agency, "shop", #{ writeConcern: 2, waitForSync: false });
/// let job = jobs::create_reconfigure(agency, "shop", log.logId, [jobs::op_set_leader(log.followers[0])]);
/// assert::equal(jobs::job_status(agency, job).state, "ToDo");
/// ```
fn job_status(m, job) {
    let records = parts::values(m, job_keys(job));
    for (state, index) in job_states() {
        if records[index] != () {
            return #{ state: state, job: records[index] };
        }
    }
    #{ state: (), job: () }
}

/// Returns a predicate for `wait::wait_for`: the job is in a state.
///
/// `jobs::in_state_pred(m: map, job: integer | string, state: string) -> map`
///
/// `state` is "ToDo", "Pending", "Finished" or "Failed".
/// Errors: `argument.invalid` for any other state.
///
/// ```rhai
/// import "jobs" as jobs;
/// import "replicated_log" as replicated_log;
/// import "wait" as wait;
/// let agency = agency::current();
/// arango::post("/_api/database", #{ name: "shop", options: #{ replicationVersion: "2" } });
/// let log = replicated_log::create(agency, "shop", #{ writeConcern: 2, waitForSync: false });
/// let job = jobs::create_reconfigure(agency, "shop", log.logId, [jobs::op_set_leader(log.followers[0])]);
/// wait::wait_for(jobs::in_state_pred(agency, job, "Finished"));
/// ```
fn in_state_pred(m, job, state) {
    if !(state in job_states()) {
        let message = `a job state must be ToDo, Pending, Finished or Failed, not ${term::compact(state)}`;
        throw errors::of_kind("argument.invalid", message);
    }

    let check = || {
        let actual = job_status(m, job).state;
        let description = if actual == () { "does not exist" } else { "is " + actual };
        if actual == state { true } else { `job ${job} ${description}, expected ${state}` }
    };
    wait::predicate(`job ${job} is ${state}`, m, job_keys(job), check)
}

/// Waits until a job is finished, and returns its record.
///
/// `jobs::wait_job(m: map, job: integer | string, options?: map) -> map`
///
/// Options: `timeout` (default 120 s), `label`.
/// Errors: `jobs.failed` as soon as the job fails, with `job` and `reason` in the context; `jobs.not_found`;
/// `wait.timeout`.
///
/// ```rhai
/// import "jobs" as jobs;
/// import "replicated_log" as replicated_log;
/// let agency = agency::current();
/// arango::post("/_api/database", #{ name: "shop", options: #{ replicationVersion: "2" } });
/// let log = replicated_log::create(agency, "shop", #{ writeConcern: 2, waitForSync: false });
/// let job = jobs::create_reconfigure(agency, "shop", log.logId, [jobs::op_set_leader(log.followers[0])]);
/// jobs::wait_job(agency, job, #{ timeout: 60 });
/// assert::equal(jobs::job_status(agency, job).state, "Finished");
/// ```
fn wait_job(m, job) {
    wait_job(m, job, #{})
}

fn wait_job(m, job, options) {
    let options = options::checked(options, #{ timeout: 120, label: () });
    let predicate = #{
        check: || check_finished(m, job),
        agency: m,
        paths: job_keys(job),
        label: options.label ?? `job ${job}`,
    };

    wait::wait_for(predicate, #{ timeout: options.timeout });
    job_status(m, job).job
}

/// Reads all jobs in one request.
///
/// `jobs::supervision_state(m: map) -> map`
///
/// Returns `ToDo`, `Pending`, `Finished` and `Failed`, each a map of jobs by id.
/// Errors: as for `agency.read`.
///
/// ```rhai
/// import "jobs" as jobs;
/// let state = jobs::supervision_state(agency::current());
/// print(`${state.Pending.len()} jobs are pending, ${state.Failed.len()} have failed`);
/// ```
fn supervision_state(m) {
    let records = parts::values(m, job_states().map(|state| `Target/${state}`));
    let jobs = #{};
    for (state, index) in job_states() {
        jobs[state] = records[index] ?? #{};
    }
    jobs
}

/// Makes a DB-server resign from all leaderships, waits until it has, and returns the id of the job.
///
/// `jobs::resign_leadership(m: map, server: string, options?: map) -> string`
///
/// `m` is a manager with a cluster; `server` is an id, short name, name, URL or endpoint. Options: `undo_moves`
/// (default false; true returns the leaderships after a restart of the server), `timeout` (default 120 s), `label`.
/// Errors: `agency.no_cluster`; `cluster.no_coordinator`; `jobs.failed`; `wait.timeout`; those of
/// `coordinator::result_of`.
/// arangosh equivalent: `instanceManager.resignLeaderShip(dbServer)`.
///
/// ```rhai
/// import "agency_manager" as am;
/// import "jobs" as jobs;
/// let manager = am::current();
/// let job = jobs::resign_leadership(manager, "dbserver1");
/// assert::equal(jobs::job_status(manager, job).state, "Finished");
/// ```
fn resign_leadership(m, server) {
    resign_leadership(m, server, #{})
}

fn resign_leadership(m, server, options) {
    let options = options::checked(options, #{ undo_moves: false, timeout: 120, label: () });
    let start = time::monotonic();

    let body = #{ server: coordinator::server_id(m, server), undoMoves: options.undo_moves };
    let request = #{ json: body, timeout: options.timeout };
    let job = coordinator::result_of(m, "POST", "/_admin/cluster/resignLeadership", request).id;

    let remaining = options.timeout - (time::monotonic() - start);
    wait_job(m, job, #{ timeout: max(remaining, 1.0), label: options.label ?? `resignation of ${server}` });
    job
}

/// `true` for a finished job, else its state as the reason for "not yet"; throws if it can no longer finish.
private fn check_finished(m, job) {
    let status = job_status(m, job);
    switch status.state {
        "Finished" => true,
        "Failed" => throw failure_of(job, status.job),
        () => throw errors::of_kind("jobs.not_found", `job ${job} does not exist`, #{ id: job }),
        _ => `job ${job} is ${status.state}`,
    }
}

private fn failure_of(job, record) {
    let reason = record?.reason;
    let suffix = if reason == () { "" } else { ": " + reason };
    errors::of_kind("jobs.failed", `job ${job} failed${suffix}`, #{ id: job, job: record, reason: reason })
}

private fn job_states() {
    ["ToDo", "Pending", "Finished", "Failed"]
}

/// The keys at which a job can be, in the order of `job_states`.
private fn job_keys(job) {
    let id = `${job}`;
    if !(type_of(job) in ["i64", "string"]) || id == "" || id.contains("/") {
        let message = `the id of a job must be an integer or a string without '/', not ${term::compact(job)}`;
        throw errors::of_kind("argument.invalid", message);
    }
    job_states().map(|state| `Target/${state}/${id}`)
}

private fn check_operation(operation) {
    let kinds = ["set-leader", "add-participant", "remove-participant"];
    if type_of(operation) != "map" || !(operation.operation in kinds) || type_of(operation.participant) != "string" {
        let hint = "use set-leader, add-participant or remove-participant with a participant";
        throw errors::of_kind("argument.invalid", `invalid operation ${term::compact(operation)}: ${hint}`);
    }
}
