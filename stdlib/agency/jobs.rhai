//! Starts and finds jobs of the supervision.
//!
//! A server is given as a `Server` or by any of its names. `agencysh doc job` lists the methods of a job.
//!
//! A job is started exactly once, even during an election, or else the `outcome` of the error is "unchanged" or
//! "unknown". The option `timeout` limits the start, not the job.
//!
//! The rules are those of the commands `shard move`, `server clean-out` and `server resign`. A job that they refuse
//! raises `change.refused`, and one that is open already is returned instead of a second one. Two clients that
//! start the same job at the same moment may both queue it. The supervision then runs one, and checks the other again.
//!
//! Clean-outs and resignations that start in the same round of the supervision can block each other for ever. So while
//! one is in ToDo, the call for another server waits until it has started. In maintenance mode, that call is refused.
//! A call that needs a resigning server as a destination waits until that resignation has finished. A clean-out waits
//! for the end of any such job, since their moves would collide.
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

import "<stdlib>/agency/support/operation" as operation;
import "<stdlib>/agency/support/store" as store;

const START_OPTIONS = #{ timeout: #{ type: "seconds", "default": 120 } };
const READ_OPTIONS = #{ cluster: "Cluster", timeout: "seconds" };

/// Starts moving a replica of a shard `from` one DB-server `to` another, and returns the job.
///
/// `jobs::move_shard(shard: Shard, options: map) -> Job`
///
/// The shards that are distributed like it move, too. If `from` is the leader and `to` a follower, they swap roles.
/// This reads the shard's collection and its prototype, their log and locks, the open jobs and the servers. Unlike the
/// command, it leaves it to the supervision to check the other shards that move, so one of those can delay or fail the
/// job.
/// Option `to: Server | string`: required.
/// Option `from: Server | string`: the leader by default.
/// Option `timeout: seconds = 120`.
/// Errors: `change.refused`; `argument.invalid`; `cluster.unknown_server`; `cluster.unknown_shard`.
fn move_shard(shard, options) {
    let options = errors::check_options(options, global::START_OPTIONS + #{
        to: "Server | string",
        from: "Server | string",
    });

    store::check_shard(shard);
    if options.to == () {
        throw errors::of_kind("argument.invalid", `the option 'to' must say where to move shard ${shard.name}`);
    }

    start(`the move of shard ${shard}`, options, || {
        let cluster = shard.cluster;
        if !cluster.agency().exists(store::shard_path(shard)) {
            throw errors::of_kind("cluster.unknown_shard", `shard ${shard} has been dropped`);
        }
        #{
            cluster: cluster,
            change: #{
                type: "move_shard",
                shard: shard.name,
                database: shard.database,
                collection_id: shard.collection_id,
                from: if options.from != () { store::dbserver_id(cluster, options.from) },
                to: store::dbserver_id(cluster, options.to),
            },
        }
    })
}

/// Starts moving all shards away from a DB-server, which gets no new ones afterwards, and returns the job.
///
/// `jobs::clean_out(server: Server | string, options?: map) -> Job`
///
/// With replication version 2, ArangoDB may finish the job while the server still has logs, which then have to be
/// moved one by one. The agency has no indexes, so this reads the whole tree once.
/// Option `timeout: seconds = 120`: includes the wait for the end of another clean-out or resignation.
/// Errors: `change.refused`; `argument.invalid` unless it is a DB-server; `cluster.unknown_server`; `wait.timeout`,
/// which names the job of another server that is in the way.
fn clean_out(server) { clean_out(server, #{}) }
fn clean_out(server, options) {
    let options = errors::check_options(options, global::START_OPTIONS);
    start_for(server, options, #{ type: "clean_out" })
}

/// Starts handing over all shards and logs that a DB-server leads to their followers, and returns the job.
///
/// `jobs::resign_leadership(server: Server | string, options?: map) -> Job`
///
/// The agency has no indexes, so this reads the whole tree once.
/// Option `undo_moves: boolean = false`: makes the server their leader again after its next restart.
/// Option `timeout: seconds = 120`.
/// Errors: as for `clean_out`.
/// arangosh equivalent: `instanceManager.resignLeaderShip`.
fn resign_leadership(server) { resign_leadership(server, #{}) }
fn resign_leadership(server, options) {
    let options = errors::check_options(options, global::START_OPTIONS + #{
        undo_moves: #{ type: "boolean", "default": false },
    });

    start_for(server, options, #{ type: "resign", undo_moves: options.undo_moves })
}

/// Returns the job with the given id.
///
/// `jobs::get(id: string | integer, options?: map) -> Job`
///
/// Option `cluster: Cluster`: the current one by default.
/// Option `timeout: seconds`: limits the whole call; by default each request has its own timeout.
/// Errors: `jobs.not_found`.
fn get(id) { get(id, #{}) }
fn get(id, options) {
    let options = errors::check_options(options, global::READ_OPTIONS);

    if !store::is_key(id) {
        throw errors::of_kind("jobs.not_found", `'${id}' is not the id of a job; jobs::all() lists them`, #{ id: id });
    }
    operation::read(`job ${id}`, options, || {
        let job = store::job_handle(operation::cluster_in(options), id);
        // This throws if the job does not exist.
        job.read();
        job
    })
}

/// Lists all jobs, or those in one `state`, including those that the supervision has started itself.
///
/// `jobs::all(options?: map) -> array`
///
/// Option `state: string | array`: "ToDo", "Pending", "Finished" or "Failed", or several; all by default.
/// Options of `get`.
/// Errors: `argument.invalid` for another state.
fn all() { all(#{}) }
fn all(options) {
    let options = errors::check_options(options, global::READ_OPTIONS + #{ state: "string | array" });

    let states = [options.state ?? store::JOB_STATES].flat();
    if states.is_empty() || states.some(|state| state !in store::JOB_STATES) {
        throw errors::of_kind("argument.invalid", `state must be among ${store::JOB_STATES}, not ${options.state}`);
    }

    operation::read("the jobs", options, || {
        let cluster = operation::cluster_in(options);
        let target = cluster.agency().read_tree(states.map(|state| `Target/${state}`)).arango?.Target;
        states.map(|state| target?[state]?.keys() ?? []).flat().map(|id| store::job_handle(cluster, id))
    })
}

/// Starts a job, and returns its handle. `describe` returns the `cluster`, and the `change` for `model::apply`, which
/// checks the rules, waits if they say so, writes the job, and repeats all that after a conflict.
///
/// The id is reserved first. In the job's own transaction, it would conflict with every client that takes one.
private fn start(label, options, describe) {
    operation::write_prepared(label, options, describe, |request| {
        let cluster = request.cluster;
        let settings = #{ job_id: store::new_id(cluster), label: "the job to be queued", timeout: options.timeout };
        store::job_handle(cluster, model::apply(cluster.agency(), request.change, settings))
    })
}

/// Starts a job about one DB-server. A name refers to the current cluster, whereas a `Server` knows its own.
private fn start_for(server, options, change) {
    start(`the start of ${change.type} for ${server}`, options, || {
        let cluster = if type_of(server) == "Server" { server.cluster } else { cluster::current() };
        #{ cluster: cluster, change: change + #{ server: store::dbserver_id(cluster, server) } }
    })
}
