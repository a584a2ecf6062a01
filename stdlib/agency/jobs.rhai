//! Starts and finds jobs of the supervision.
//!
//! A server is given as a `Server` or by any of its names. `agencysh doc job` lists the methods of a job.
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

import "agency/job" as job;
import "agency/support/readiness" as readiness;
import "agency/support/requests" as requests;
import "agency/support/store" as store;
import "options" as options;
import "wait" as wait;

/// Starts to move a replica of a shard to another DB-server, and returns the job.
///
/// `jobs::move_shard(shard: Shard, options: map) -> Job`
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
/// `jobs::clean_out(server: Server | string) -> Job`
///
/// Errors: as for `move_shard`.
fn clean_out(server) {
    let cluster = cluster_of(server);
    start(cluster, "cleanOutServer", #{ server: store::dbserver_id(cluster, server) })
}

/// Starts to hand over all shards and logs that a DB-server leads to their followers, and returns the job.
///
/// `jobs::resign_leadership(server: Server | string, options?: map) -> Job`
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
/// `jobs::get(id: string | integer, options?: map) -> Job`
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
    let target = cluster.agency().read_tree(job::STATES.map(|state| `Target/${state}`)).arango?.Target;
    job::STATES.map(|state| target?[state]?.keys() ?? []).flat().map(|id| handle(cluster, id))
}

private fn handle(cluster, id) { new_handle("Job", `job ${id}`, #{ cluster: cluster, id: `${id}` }) }

private fn start(cluster, route, body) {
    handle(cluster, requests::to_coordinator(cluster, "POST", `/_admin/cluster/${route}`, #{ json: body }).id)
}

private fn cluster_of(server) { if type_of(server) == "Server" { server.cluster } else { cluster::current() } }
