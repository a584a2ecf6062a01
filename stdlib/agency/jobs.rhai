//! Starts and finds jobs of the supervision.
//!
//! A server is given as a `Server` or by any of its names. `agencysh doc job` lists the methods of a job.
//!
//! A job is started exactly once, also during an election, or else the `outcome` of the error is "unchanged" or
//! "unknown". The option `timeout` limits the start, not the job.
//!
//! ```rhai
//! let shard = db::create("orders", #{ replicationFactor: 2 }).shards()[0];
//! let follower = shard.followers()[0];
//!
//! let job = jobs::resign_leadership(shard.leader());
//! job.wait_until_finished();
//! assert::equal(job.state(), "Finished");
//! assert(shard.leader() == follower);
//! ```

import "agency/support/operation" as operation;
import "agency/support/store" as store;

/// Starts to move a replica of a shard `from` one DB-server `to` another, and returns the job.
///
/// `jobs::move_shard(shard: Shard, options: map) -> Job`
///
/// Option `to: Server | string`: required.
/// Option `from: Server | string`: the leader by default.
/// Option `timeout: seconds = 120`.
/// Errors: `argument.invalid` for a move that is impossible; `cluster.unknown_server`; `cluster.unknown_shard`.
fn move_shard(shard, options) {
    store::check_shard(shard);
    if options.to == () {
        throw errors::of_kind("argument.invalid", `the option 'to' must say where to move shard ${shard.name}`);
    }

    operation::changing(`the move of shard ${shard}`, options, || {
        let planned = settled_plan(shard, options.timeout);
        let source = store::dbserver_id(shard.cluster, options.from ?? planned.leader);
        let destination = store::dbserver_id(shard.cluster, options.to);
        check_move(shard, planned, source, destination);

        start(shard.cluster, #{
            type: "moveShard",
            database: shard.database,
            collection: planned.collection_id,
            shard: shard.name,
            fromServer: source,
            toServer: destination,
            isLeader: source == planned.leader,
            remainsFollower: source == planned.leader,
            tryUndo: false,
        })
    })
}

/// Starts to move all shards away from a DB-server, which gets no new ones afterwards, and returns the job.
///
/// `jobs::clean_out(server: Server | string, options?: map) -> Job`
///
/// Option `timeout: seconds = 120`.
/// Errors: `argument.invalid` unless it is a DB-server; `cluster.unknown_server`.
fn clean_out(server, options) { start_for(server, options, #{ type: "cleanOutServer" }) }

/// Starts to hand over all shards and logs that a DB-server leads to their followers, and returns the job.
///
/// `jobs::resign_leadership(server: Server | string, options?: map) -> Job`
///
/// Option `undo_moves: boolean = false`: makes the server their leader again after its next restart.
/// Option `timeout: seconds = 120`.
/// Errors: as for `clean_out`.
/// arangosh equivalent: `instanceManager.resignLeaderShip`.
fn resign_leadership(server, options) {
    start_for(server, options, #{ type: "resignLeadership", undoMoves: options.undo_moves })
}

/// Returns the job with an id.
///
/// `jobs::get(id: string | integer, options?: map) -> Job`
///
/// Option `cluster: Cluster`: the current one by default.
/// Option `timeout: seconds`: limits the whole call; by default each request has its own timeout.
/// Errors: `jobs.not_found`.
fn get(id, options) {
    let job = all(options).find(|job| job.id == `${id}`);
    if job == () {
        throw errors::of_kind("jobs.not_found", `job ${id} does not exist; jobs::all() lists the jobs`, #{ id: id });
    }
    job
}

/// Lists all jobs, or those in one `state`, including those that the supervision has started itself.
///
/// `jobs::all(options?: map) -> array`
///
/// Option `state: string | array`: "ToDo", "Pending", "Finished" or "Failed", or several; all by default.
/// Options of `get`.
/// Errors: `argument.invalid` for another state.
fn all(options) {
    let states = [options.state ?? store::JOB_STATES].flat();
    if states.is_empty() || states.some(|state| state !in store::JOB_STATES) {
        throw errors::of_kind("argument.invalid", `state must be among ${store::JOB_STATES}, not ${options.state}`);
    }

    operation::reading("the jobs", options, || {
        let cluster = operation::cluster_in(options);
        let target = cluster.agency().read_tree(states.map(|state| `Target/${state}`)).arango?.Target;
        states.map(|state| target?[state]?.keys() ?? []).flat().map(|id| store::job_handle(cluster, id))
    })
}

private fn start(cluster, record) {
    store::add_job(cluster, record + #{ creator: "agencysh script", timeCreated: store::timestamp_in(0) })
}

private fn start_for(server, options, record) {
    operation::changing(`the start of ${record.type} for ${server}`, options, || {
        let cluster = if type_of(server) == "Server" { server.cluster } else { cluster::current() };
        start(cluster, record + #{ server: store::dbserver_id(cluster, server) })
    })
}

/// Returns a shard as `model.shards` describes it, once its list of servers has caught up with its log.
private fn settled_plan(shard, timeout) {
    let planned = ();
    wait::poll(|| {
        planned = store::planned_shards(shard.cluster, shard.database).find(|row| row.name == shard.name);
        if planned == () {
            throw errors::of_kind("cluster.unknown_shard", `shard ${shard} has been dropped`);
        }
        !planned.lags_behind_log
    }, #{ label: `shard ${shard} to follow its log`, timeout: timeout });
    planned
}

private fn check_move(shard, planned, source, destination) {
    let replicas = planned.planned.map(|id| store::server_name(shard, id)).join(", ");
    let problem = if planned.prototype != shard.name {
        `it is distributed like shard ${planned.prototype}; move that one`
    } else if source !in planned.planned {
        `'from' must be one of its servers, ${replicas}`
    } else if destination in planned.planned && (source != planned.leader || source == destination) {
        `it is on ${replicas} already; name another server in 'to'`
    };
    if problem != () {
        throw errors::of_kind("argument.invalid", `shard ${shard} cannot move: ${problem}`);
    }
}
