//! Starts and finds jobs of the supervision, and waits for their end.
//!
//! A job has the properties `id` and `cluster`. It moves from ToDo to Pending, and ends as Finished or Failed. A server
//! is given as a `Server` or by any of its names. `log.reconfigure` returns a job, too.
//!
//! ```rhai
//! import "agency/jobs" as jobs;
//! import "db" as db;
//! let shard = db::create("orders", #{ replicationFactor: 2 }).shards()[0];
//! let follower = shard.followers()[0];
//!
//! let job = jobs::resign_leadership(shard.leader());
//! job.wait_until_finished();
//! assert::equal(job.state(), "Finished");
//! assert(shard.leader() == follower);
//! ```

import "agency/support/readiness" as readiness;
import "agency/support/requests" as requests;
import "agency/support/store" as store;
import "options" as options;
import "wait" as wait;

const STATES = ["ToDo", "Pending", "Finished", "Failed"];

/// Starts to move a replica of a shard to another DB-server, and returns the job.
///
/// `jobs::move_shard(shard: Shard, options: map) -> job`
///
/// Options: `to`, which is required; `from`, the leader by default.
/// Errors: `argument.invalid`; `cluster.unknown_server`; `cluster.no_coordinator`; a refusal by the coordinator.
fn move_shard(shard, options) {
    store::check_shard(shard);
    let options = options::checked(options, #{ from: (), to: () });
    if options.to == () {
        throw errors::of_kind("argument.invalid", `the option 'to' must say where to move shard ${shard.name}`);
    }

    // The coordinator looks for `from` in the shard's server list, which lags behind changes of the log.
    let cluster = shard.cluster;
    let is_listed = || readiness::stale_shard(cluster, shard.database, |planned| planned.name == shard.name) ?? true;
    wait::poll(is_listed, #{ label: `shard ${shard.name} to follow its log` });

    // The coordinator would accept a move from a server to itself, and that job would never end.
    let source = store::dbserver_id(cluster, options.from ?? shard.leader());
    let destination = store::dbserver_id(cluster, options.to);
    if source == destination {
        let message = `shard ${shard.name} cannot move from ${source} to itself; name another server in 'to'`;
        throw errors::of_kind("argument.invalid", message);
    }

    start(cluster, "moveShard", #{
        database: shard.database,
        collection: shard.collection,
        shard: shard.name,
        fromServer: source,
        toServer: destination,
    })
}

/// Starts to move all shards away from a DB-server, which gets no new ones afterwards, and returns the job.
///
/// `jobs::clean_out(server: Server | string) -> job`
///
/// Errors: as for `move_shard`.
fn clean_out(server) {
    let cluster = cluster_of(server);
    start(cluster, "cleanOutServer", #{ server: store::dbserver_id(cluster, server) })
}

/// Starts to hand over all shards and logs that a DB-server leads to their followers, and returns the job.
///
/// `jobs::resign_leadership(server: Server | string, options?: map) -> job`
///
/// With the option `undo_moves`, the server becomes their leader again after its next restart.
/// Errors: as for `move_shard`.
/// arangosh equivalent: `instanceManager.resignLeaderShip`.
fn resign_leadership(server) { resign_leadership(server, #{}) }
fn resign_leadership(server, options) {
    let options = options::checked(options, #{ undo_moves: false });
    let cluster = cluster_of(server);
    start(cluster, "resignLeadership", #{ server: store::dbserver_id(cluster, server), undoMoves: options.undo_moves })
}

/// Returns the job with an id.
///
/// `jobs::get(id: string | integer, options?: map) -> job`
///
/// Option: `cluster`.
/// Errors: `jobs.not_found`.
fn get(id) { get(id, #{}) }
fn get(id, options) {
    let options = options::checked(options, #{ cluster: () });
    let job = handle(options.cluster ?? cluster::current(), id);
    // This throws if there is no such job.
    job.read();
    job
}

/// Lists the jobs in all states, including those that the supervision has started itself.
///
/// `jobs::all(options?: map) -> array`
///
/// Option: `cluster`.
fn all() { all(#{}) }
fn all(options) {
    let cluster = options::checked(options, #{ cluster: () }).cluster ?? cluster::current();
    let target = cluster.agency().read_tree(global::STATES.map(|state| `Target/${state}`)).arango?.Target;
    global::STATES.map(|state| target?[state]?.keys() ?? []).flat().map(|id| handle(cluster, id))
}

/// Returns "ToDo", "Pending", "Finished" or "Failed".
///
/// `job.state() -> string`
///
/// Errors: as for `read`.
fn state() { this.read().state }

/// Returns the job's record in the agency, such as its `type` and the `reason` of a failure, together with its `state`.
///
/// `job.read() -> map`
///
/// Errors: `jobs.not_found` if the job does not exist, for example because the supervision has deleted it as old.
fn read() {
    // One request reads all four places, so that a job cannot be missed while it moves.
    let target = this.cluster.agency().read(paths(this)).arango?.Target;
    for state in global::STATES {
        let record = target?[state]?[this.id];
        if record != () {
            return record + #{ state: state };
        }
    }
    throw errors::of_kind("jobs.not_found", `${this} does not exist; jobs::all() lists the jobs`, #{ id: this.id });
}

/// Waits until the job has finished, and the Plan shows its result.
///
/// `job.wait_until_finished(options?: map) -> ()`
///
/// Option: `timeout` (120 s).
/// Errors: `jobs.failed` as soon as it fails, with `reason` and the record `job` in the context; `wait.timeout`.
fn wait_until_finished() { this.wait_until_finished(#{}) }
fn wait_until_finished(options) {
    let options = options::checked(options, #{ timeout: 120 });
    let job = this;

    let is_finished = || {
        let record = job.read();
        switch record.state {
            "Finished" => outstanding_effect(job.cluster, record) ?? true,
            "Failed" => throw failure(job, record),
            _ => `${record.type} is in ${record.state}`,
        }
    };
    let agency = job.cluster.agency();
    wait::poll(is_finished, options + #{ label: `${job} to finish`, agency: agency, watch: paths(job) });
}

private fn handle(cluster, id) {
    #{
        _label: `job ${id}`,
        _kind: "agency/jobs",
        id: `${id}`,
        cluster: cluster,
        state: Fn("state"),
        read: Fn("read"),
        wait_until_finished: Fn("wait_until_finished"),
    }
}

private fn start(cluster, route, body) {
    handle(cluster, requests::to_coordinator(cluster, "POST", `/_admin/cluster/${route}`, #{ json: body }).id)
}

private fn cluster_of(server) { if type_of(server) == "Server" { server.cluster } else { cluster::current() } }

private fn paths(job) { global::STATES.map(|state| `Target/${state}/${job.id}`) }

private fn failure(job, record) {
    let message = `${job} (${record.type}) failed: ${record.reason ?? "the supervision gave no reason"}`;
    errors::of_kind("jobs.failed", message, #{ id: job.id, job: record, reason: record.reason })
}

/// Returns which effect of a finished job is still missing, or `()` if none is.
///
/// With replication version 2, arangod can finish a job before a new participant has taken over, and it updates the
/// shards' lists of servers seconds later.
private fn outstanding_effect(cluster, record) {
    if record.type in ["cleanOutServer", "resignLeadership"] {
        return readiness::stale_shard(cluster, (), |shard| record.server in shard.planned);
    }

    let id = switch record.type {
        "reconfigureReplicatedLog" => record.logId,
        "moveShard" => store::log_id_of_shard(cluster, record.database, record.shard),
    };
    if id == () {
        return;
    }

    let log = store::address(cluster, record.database, id);
    let state = store::read_parts(log);
    if state.target != () { readiness::problem(log, state) }
}
