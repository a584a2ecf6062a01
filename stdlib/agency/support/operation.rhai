//! Gives each operation of the agency manager one timeout, retries after temporary errors, and a known outcome.
//!
//! An operation is a public function such as `logs::create`. It passes its body to one of these functions, together
//! with its checked `options` and a `label`: a noun phrase for error messages, such as "the change of log 7".
//!
//! * `read` changes nothing.
//! * `change` is the usual change: it looks at the model, returns a transaction, and waits for the effect.
//! * `write_once` is for a change that sends its own request, and `write_prepared` for one that also repeats it.
//! * `run_steps` is for a procedure of several changes.
//!
//! If a change fails, `error.context.outcome` tells the caller whether it has been made: it is "unchanged", "changed"
//! or "unknown". The functions from `commit` on are steps that several operations share.

// For each outcome, the words that follow the label in the error message.
const OUTCOME_PHRASES = #{
    unchanged: "has changed nothing",
    unknown: "has an unknown outcome",
    changed: "was written, but its effect was not seen",
};

// The kind of the error for a write whose basis another client has changed.
export const CONFLICT = "agency.conflict";

// The pause in `work_until`. It lets the clock of a simulation advance even if the work takes no time.
const WORK_PAUSE_SECONDS = 0.05;

/// Returns the result of `query`, which must not change anything, and retries it for up to `options.timeout`.
///
/// Without that option, `query` is called once, and each of its requests has the timeout of the client.
fn read(label, options, query) {
    let timeout = options.timeout;
    if timeout == () {
        return query.call();
    }
    wait::retry(query, #{ label: `${label}`, timeout: timeout })
}

/// Changes the agency of `options.cluster` in one transaction. `options.timeout` limits all three `steps`:
///
/// * `reads` lists the paths to read into a model. That also gets the servers' health, reboot ids, locks and
///   maintenance, and the lists of those that are planned, failed or cleaned out.
/// * `decide(model)` makes its checks, and returns the transaction: a map from paths to operations. All that it has
///   asked the model becomes a precondition. If another client has changed any of that, it is called again.
/// * `confirm(model)` is called after the write with the model that has decided it, and may wait for its effect. Its
///   result is returned.
fn change(label, options, steps) {
    let write = || {
        let cluster = cluster_in(options);
        let model = model::read(cluster, steps.reads);
        let transaction = steps.decide.call(model);
        commit(cluster.agency(), transaction, model.preconditions(), global::CONFLICT);
        model
    };
    write_once(label, options, write, steps.confirm)
}

/// Makes a single change with `write`, and passes its result to `confirm`, which may wait for the change to take
/// effect. Returns the result of `confirm`. Both together are limited by `options.timeout`.
///
/// `write` is retried, so only its last step may change something. An error of `confirm` has the outcome "changed".
fn write_once(label, options, write) { write_once(label, options, write, |result| result) }
fn write_once(label, options, write, confirm) {
    run(label, options, || retry(label, options, write), confirm, "changed")
}

/// Like `write_once`, for a `write` that has its own loop of retries, such as `model::apply`, and so is called once. It
/// gets the result of `prepare`, which is retried and must not change anything.
fn write_prepared(label, options, prepare, write) { write_prepared(label, options, prepare, write, |result| result) }
fn write_prepared(label, options, prepare, write, confirm) {
    run(label, options, || write.call(retry(label, options, prepare)), confirm, "changed")
}

/// Runs a procedure of several changes. `prepare` is retried, and must not change anything. Its result is passed to
/// `steps`, whose result is returned. `steps` may fail between any two changes, so its errors have the outcome
/// "unknown".
///
/// `options.timeout` limits the whole call, or only `prepare` if there is an `options.total_timeout`.
fn run_steps(label, options, prepare, steps) {
    run(label, options, || retry(label, options, prepare), steps, "unknown")
}

/// Repeats `attempt` after conflicts and temporary errors, such as those during an election of the agency.
private fn retry(label, options, attempt) {
    wait::retry(attempt, #{ label: label, timeout: options.timeout, kinds: [global::CONFLICT] })
}

/// Owns the timeout and the outcome of every change.
///
/// `finish` is called with the result of `begin`. An error of `finish` has `later_outcome`.
private fn run(label, options, begin, finish, later_outcome) {
    let has_succeeded = false;
    try {
        return with_timeout(label, options.total_timeout ?? options.timeout, || {
            let result = begin.call();
            has_succeeded = true;
            finish.call(result)
        });
    } catch (caught) {
        let error = errors::normalize(caught);
        let outcome = if has_succeeded { later_outcome } else { outcome_of_attempt(error) };
        if outcome == () {
            throw;
        }

        error.context.outcome = outcome;
        error.message += `; ${label} ${global::OUTCOME_PHRASES[outcome]}`;
        throw error;
    }
}

/// Returns the outcome of an attempt that has failed, or `()` if the error needs none, like an invalid argument.
private fn outcome_of_attempt(error) {
    // A write whose response was lost has set the outcome itself.
    if error.context.outcome != () {
        return error.context.outcome;
    }

    let has_timed_out = error.context.elapsed != ();
    if has_timed_out { "unchanged" } else { () }
}

/// Calls `action` once, with one timeout for all its requests and waits, and returns its result.
fn with_timeout(label, timeout, action) { wait::retry(action, #{ label: label, timeout: timeout, attempts: 1 }) }

/// Sends one transaction, and returns its log index. If a precondition fails, the error has the kind `failure`.
fn commit(agency, transaction, preconditions, failure) {
    let context = #{ op: "update", key: transaction.keys().join(", ") };
    let result = ();
    try {
        result = model::commit(agency, [transaction, preconditions]);
    } catch (error) {
        if error.kind !in ["agency.forbidden", "agency.operation_failed"] {
            throw;
        }
        throw errors::of_kind("agency.not_applied", error.message, context);
    }
    if "index" in result {
        return result.index;
    }

    context.failed = result.failed;
    let paths = if context.failed.is_empty() { "a malformed condition" } else { context.failed.join(", ") };
    let cause = if failure == global::CONFLICT { "conflict with another client at" } else { "precondition failed for" };
    throw errors::of_kind(failure, `${cause} ${paths}`, context);
}

/// Returns the path of a part of a log: its "Target", "Plan" or "Current".
fn log_path(log, part) { `${part}/ReplicatedLogs/${log.database}/${log.id}` }

/// Lists the paths of the three parts of a log.
fn log_paths(log) { ["Target", "Plan", "Current"].map(|part| log_path(log, part)) }

/// Returns the transaction that replaces a part of a log; `()` removes it. The new version makes servers read it.
fn log_transaction(log, part, value) {
    let transaction = #{};
    transaction[log_path(log, part)] = if value == () { #{ op: "delete" } } else { #{ op: "set", "new": value } };
    transaction[`${part}/Version`] = #{ op: "increment" };
    transaction
}

/// Returns a part of a log from a model, as a map that can be changed.
fn log_part(model, log, part) { existing_part(log, part, model.get(log_path(log, part))).to_map() }

/// Returns the `value` that has been read for a part of a log. Throws if there is none.
fn existing_part(log, part, value) {
    if value == () {
        let cause = if part == "Target" { "exists only in the Plan" } else { "is not ready yet" };
        let message = `${log} has no ${part}: it has been dropped, or ${cause}`;
        throw errors::of_kind("log.not_found", message, #{ database: log.database, log_id: log.id });
    }
    value
}

/// Returns the cluster given in the options, or else the current one. Finding that one may take a request.
fn cluster_in(options) { options.cluster ?? cluster::current() }

/// Like `cluster_in`, but throws unless this run can perform `actions`, such as "restart", on the cluster's servers.
fn controlled_cluster_in(options, actions) {
    let cluster = cluster_in(options);
    let supported = cluster.capabilities().actions;
    let missing = actions.find(|action| action !in supported);
    if missing != () {
        let needs = `their topology file and the permission to start programs, or a harness that has '${missing}'`;
        let message = `this run cannot ${missing} these servers: it must not be read-only, and needs ${needs}`;
        throw errors::of_kind("cluster.not_ours", message);
    }
    cluster
}

/// Throws if the option `name` is present with the value `()`. The `options` need not have been checked yet.
///
/// Usually `()` selects the default. This is for options whose default widens a change, such as the roles to restart,
/// where a value that is `()` by mistake would do harm.
fn reject_unit_option(options, name) {
    if type_of(options) == "map" && name in options && options[name] == () {
        throw errors::of_kind("argument.type", `the option '${name}' is (); give it a value, or leave it out`);
    }
}

/// Calls `work`, the workload that a user wants to run during a fault, until `is_done` returns true, and at least once.
///
/// Returns at once if `work` is `()`. Every error of `work` is passed on.
fn work_until(work, is_done) {
    if work == () {
        return;
    }

    loop {
        if type_of(work.call()) == "Fn" {
            let message = "the work returned a function, which nothing has called; pass that function itself";
            throw errors::of_kind("test.unused_predicate", message, #{ mistake: true });
        }
        time::sleep(global::WORK_PAUSE_SECONDS);
        if is_done.call() {
            break;
        }
    }
}

/// Resumes or restarts a server, depending on `state`, the result of `server.state()`. A running server is left alone.
///
/// Errors: those of `server.resume` and `server.restart`.
fn bring_back(server, state) {
    switch state {
        "suspended" => server.resume(),
        "stopped" | "crashed" => server.restart(),
        "unreachable" => resume_or_restart(server),
    }
}

/// Brings back a server that does not respond, and so may be suspended, dead or only slow.
private fn resume_or_restart(server) {
    // The harness that owns the server may refuse to resume it if it is not suspended.
    try { server.resume(); } catch {}

    try {
        server.request("GET", "/_api/version");
    } catch {
        server.restart();
    }
}
