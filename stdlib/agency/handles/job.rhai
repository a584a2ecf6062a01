//! The methods of the jobs that `jobs` and `log.reconfigure` return.
//!
//! A job has the properties `id` and `cluster`. It moves from ToDo to Pending, and ends as Finished or Failed.
//!
//! ```rhai
//! let job = jobs::resign_leadership("dbserver1");
//! job.wait_until_finished();
//! assert::equal(job.read().type, "resignLeadership");
//! ```

import "<stdlib>/agency/support/operation" as operation;
import "<stdlib>/agency/support/store" as store;

/// Returns "ToDo", "Pending", "Finished" or "Failed".
///
/// `job.state(options?: map) -> string`
///
/// Errors: as for `read`.
/// Options of `read`.
fn Job.state() { this.state(#{}) }
fn Job.state(options) {
    let options = errors::check_options(options, #{ timeout: "seconds" });
    this.read(options).state
}

/// Returns the job's record in the agency, such as its `type` and the `reason` of a failure, together with its `state`.
///
/// `job.read(options?: map) -> map`
///
/// Option `timeout: seconds`: defaults to the agency client's timeout.
/// Errors: `jobs.not_found` if the job does not exist, for example because the supervision has pruned it.
fn Job.read() { this.read(#{}) }
fn Job.read(options) {
    let options = errors::check_options(options, #{ timeout: "seconds" });

    // One request reads all four places, so that a job cannot be missed while it moves.
    let target = this.cluster.agency().read(paths(this), options).arango?.Target;
    for state in store::JOB_STATES {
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
/// After a clean-out or a resignation, this reads the Plan of the databases with replication version 2.
/// Option `timeout: seconds = 120`.
/// Errors: `jobs.failed` as soon as it fails, with `reason` and the record `job` in the context; those of
/// `wait::poll`.
fn Job.wait_until_finished() { this.wait_until_finished(#{}) }
fn Job.wait_until_finished(options) {
    let options = errors::check_options(options, #{ timeout: #{ type: "seconds", "default": 120 } });
    let job = this;
    let limit = options + #{ label: `${job} to finish` };

    let start = ();
    let is_finished = || {
        let record = job.read();
        switch record.state {
            "Finished" => {
                wait_for_effect(job.cluster, record, limit + (start ?? #{}));
                true
            }
            "Failed" => throw failure(job, record),
            _ => {
                start = start ?? #{ since: read_log_plan(job.cluster, record) };
                `${record?.type} is in ${record.state}`
            }
        }
    };
    wait::poll(is_finished, limit + #{ agency: job.cluster.agency(), watch: paths(job) });
}

/// Asks the supervision to abort a move or a clean-out, which then ends as Failed.
///
/// `job.abort(options?: map) -> ()`
///
/// A job that has ended is unaffected, and one that is nearly done may still finish; check `state()` for the outcome.
/// Option `wait: boolean = true`: returns when the job has ended.
/// Option `timeout: seconds = 120`.
/// Errors: `change.refused` for an open job of another type; those of `agency::write`, `read` and `wait::poll`.
fn Job.abort() { this.abort(#{}) }
fn Job.abort(options) {
    let options = errors::check_options(options, #{
        wait: #{ type: "boolean", "default": true },
        timeout: #{ type: "seconds", "default": 120 },
    });
    let job = this;

    let write = |agency| request_abort(agency, job, options.timeout);
    operation::write_prepared(`the abort of ${job}`, options, || job.cluster.agency(), write, |done| if options.wait {
        let watching = #{ label: `${job} to end`, agency: job.cluster.agency(), watch: paths(job) };
        wait::poll(|| {
            let state = job.state();
            if state in ["Finished", "Failed"] { true } else { state }
        }, watching + #{ timeout: options.timeout });
    })
}

private fn request_abort(agency, job, timeout) {
    try {
        model::apply(agency, #{ type: "abort_job", id: job.id }, #{ timeout: timeout });
    } catch (error) {
        // Only an open job is found. It can end at any moment, so the caller could not avoid this error.
        if errors::normalize(error).kind != "usage.name" {
            throw;
        }
    }
}

private fn paths(job) { store::JOB_STATES.map(|state| `Target/${state}/${job.id}`) }

private fn failure(job, record) {
    let message = `${job} (${record?.type}) failed: ${record.reason ?? "the supervision gave no reason"}`;
    errors::of_kind("jobs.failed", message, #{ id: job.id, job: record, reason: record?.reason })
}

/// Waits until the Plan shows the effect of a finished job. `limit` has the options of `model::wait_for`.
///
/// With replication version 2, arangod can finish a job before a new participant has taken over, and it updates the
/// shards' lists of servers seconds later.
private fn wait_for_effect(cluster, record, limit) {
    if record?.type in ["cleanOutServer", "resignLeadership"] {
        return wait_for_shard_lists(cluster, record.server, limit);
    }

    let log = log_of(cluster, record);
    if log == () {
        return;
    }

    // A log counts as ready while its requested leader is down. The job is not, unless a later change has overruled it.
    let leader = record.operations?.find(|step| step.operation == "set-leader")?.participant;
    model::wait_for(cluster, store::status_paths(log), |model| {
        let status = store::status_in(model, log);
        let requested = model.get(operation::log_path(log, "Target"))?.leader;
        if leader != () && leader != status?.leader && leader == requested {
            return `${store::server_name(log, leader)} is not the leader of ${log}`;
        }
        status?.problem ?? true
    }, limit);
}

/// Returns the log that a job changes, or `()`. The record of an open job may be malformed.
private fn log_of(cluster, record) {
    let id = switch record?.type {
        "reconfigureReplicatedLog" => record?.logId,
        "moveShard" if [record?.database, record?.collection, record?.shard].all(|key| store::is_key(key)) => {
            let place = #{ cluster: cluster, database: record.database, collection_id: record.collection };
            store::planned_shard(place + #{ name: record.shard })?.log
        }
    };
    if store::is_key(id) && store::is_key(record?.database) { store::log_handle(cluster, record.database, id) }
}

/// Returns a model with the term and the configuration of the log that a job changes, or `()` if there is none.
private fn read_log_plan(cluster, record) {
    let log = log_of(cluster, record);
    if log != () { model::read(cluster, store::stage_paths(log)) }
}

/// Waits until each shard that lists the server with this id has the same servers as its log.
private fn wait_for_shard_lists(cluster, id, limit) {
    let databases = (cluster.agency().tree("Plan/Databases") ?? #{}).filter(|name, own| own?.replicationVersion == "2");
    let kinds = ["Databases", "Collections", "CollectionGroups", "ReplicatedLogs"];
    let planned = databases.keys().map(|name| kinds.map(|kind| `Plan/${kind}/${name}`)).flat();
    if planned.is_empty() {
        return;
    }

    model::wait_for(cluster, planned + ["Target/Pending"], |model| {
        let stale = model.shards().find(|shard| shard.lags_behind_log && id in shard.planned);
        if stale == () { true } else { `shard ${stale.name} does not list the servers of its log yet` }
    }, limit + #{ heartbeats: false });
}
