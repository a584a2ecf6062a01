//! Gives each operation of the agency manager one timeout, retries after temporary errors, and a known outcome.
//!
//! An operation is a public function such as `logs::create`. It passes its body to `read`, `write_once` or `run_steps`,
//! together with its checked `options` and a `label`: a noun phrase for error messages, such as "the change of log 7".
//!
//! An operation that changes something has two phases. The first is repeated after temporary errors, such as those
//! during an election of the agency. The second runs only once. If the operation fails, `error.context.outcome` tells
//! the caller whether the change has been made: it is "unchanged", "changed" or "unknown".
//!
//! The functions from `cluster_in` on are steps that several operations share.

// For each outcome, the words that follow the label in the error message.
const OUTCOME_PHRASES = #{
    unchanged: "has changed nothing",
    unknown: "has an unknown outcome",
    changed: "was written, but its effect was not seen",
};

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

/// Makes a single change with `write`, and passes its result to `confirm`, which may wait for the change to take
/// effect. Returns the result of `confirm`. Both together are limited by `options.timeout`.
///
/// `write` is retried, so only its last step may change something. An error of `confirm` has the outcome "changed".
fn write_once(label, options, write) { write_once(label, options, write, |result| result) }
fn write_once(label, options, write, confirm) { run_phases(label, options, write, confirm, "changed") }

/// Runs a procedure of several changes. `prepare` is retried, and must not change anything. Its result is passed to
/// `steps`, whose result is returned. `steps` may fail between any two changes, so its errors have the outcome
/// "unknown".
///
/// `options.timeout` limits the whole call, or only `prepare` if there is an `options.total_timeout`.
fn run_steps(label, options, prepare, steps) { run_phases(label, options, prepare, steps, "unknown") }

/// Retries `first_phase` until it succeeds, and calls `second_phase` once with its result. Adds the outcome to errors.
private fn run_phases(label, options, first_phase, second_phase, second_phase_outcome) {
    let retry_options = #{ label: label, timeout: options.timeout };
    let total_timeout = options.total_timeout ?? options.timeout;

    // The closure shares this variable with the `catch` block, which needs to know where the error has occurred.
    let phase = "first";
    let both_phases = || {
        let result = wait::retry(first_phase, retry_options);
        phase = "second";
        second_phase.call(result)
    };

    try {
        // With a single attempt, `retry` repeats nothing, and only puts both phases under one timeout.
        return wait::retry(both_phases, #{ label: label, timeout: total_timeout, attempts: 1 });
    } catch (caught) {
        let error = errors::normalize(caught);
        let outcome = if phase == "first" { first_phase_outcome(error) } else { second_phase_outcome };
        if outcome == () {
            throw;
        }

        error.context.outcome = outcome;
        error.message += `; ${label} ${global::OUTCOME_PHRASES[outcome]}`;
        throw error;
    }
}

/// Returns the outcome of an error in the first phase, or `()` if the error needs none, like an invalid argument.
private fn first_phase_outcome(error) {
    // A write whose response was lost has set the outcome itself.
    if error.context.outcome != () {
        return error.context.outcome;
    }

    let has_timed_out = error.context.elapsed != ();
    if has_timed_out { "unchanged" } else { () }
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
        throw errors::of_kind("cluster.not_ours", `this run cannot ${missing} these servers: it needs ${needs}`);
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
        work.call();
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
