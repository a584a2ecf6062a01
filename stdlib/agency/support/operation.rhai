//! What all operations of the manager have in common: one timeout, retries during elections, and a known outcome.

const WORK_PAUSE_SECONDS = 0.05;
// For each `outcome` of a failed operation, the words that follow its label in the error message.
const OUTCOMES = #{
    unchanged: "has changed nothing",
    unknown: "has an unknown outcome",
    changed: "was written, but its effect was not seen",
};

/// Returns the result of a function that changes nothing. Without a `timeout`, its requests have the client's own.
fn read(subject, options, action) {
    let timeout = options.timeout;
    if timeout == () { action.call() } else { wait::retry(action, #{ label: `${subject}`, timeout: timeout }) }
}

/// Calls `write`, passes its result to `finish`, and returns the result of that, all within `options.timeout`.
///
/// `write` is repeated after temporary errors, so only its last step may change something. `finish` is called once.
/// The errors of `finish` and of the timeout get an `outcome`. `label` is a noun phrase, such as "the change of log 7".
fn write_once(label, options, write) { write_once(label, options, write, |result| result) }
fn write_once(label, options, write, finish) { run(label, options, write, finish, "changed") }

/// Like `write_once`, but `check` changes nothing, and `steps` may fail at any point.
///
/// With `options.total`, that limits the whole call, and the timeout only `check`.
fn run_steps(label, options, check, steps) { run(label, options, check, steps, "unknown") }

/// Calls `work` at least once, and then repeatedly until `is_over` returns true. Does nothing if `work` is `()`.
///
/// Every error of `work` is passed on. The pause lets a simulation advance even if `work` takes no time.
fn keep_busy(work, is_over) {
    if work == () {
        return;
    }

    loop {
        work.call();
        time::sleep(global::WORK_PAUSE_SECONDS);
        if is_over.call() {
            break;
        }
    }
}

/// Throws if an option is given as `()`. That usually selects the default, which here would widen a change.
fn refuse_unit(given, name) {
    if type_of(given) == "map" && name in given && given[name] == () {
        throw errors::of_kind("argument.type", `the option '${name}' is (); give it a value, or leave it out`);
    }
}

/// Returns the cluster given in the options, or else the current one. Finding that one may take a request.
fn cluster_in(options) { options.cluster ?? cluster::current() }

/// Like `cluster_in`, but throws unless this run can perform `actions`, such as "restart", on its servers.
fn controlled_cluster_in(options, actions) {
    let cluster = cluster_in(options);
    let possible = cluster.capabilities().actions;
    let missing = actions.find(|action| action !in possible);
    if missing != () {
        let needs = `their topology file and the permission to start programs, or a harness that has '${missing}'`;
        throw errors::of_kind("cluster.not_ours", `this run cannot ${missing} these servers: it needs ${needs}`);
    }
    cluster
}

/// Retries `begin` until it succeeds, calls `finish` once with its result, and tells in errors what has been changed.
///
/// Once `begin` has succeeded, any error has the outcome `outcome_after_begin`. Before that, nothing has changed,
/// unless the error has an outcome of its own, as after a write whose response was lost.
private fn run(label, options, begin, finish, outcome_after_begin) {
    let limit = #{ label: label, timeout: options.timeout };
    let has_begun = false;
    let steps = || {
        let result = wait::retry(begin, limit);
        has_begun = true;
        finish.call(result)
    };

    try {
        // With a single attempt, this only puts both phases under one timeout.
        return wait::retry(steps, limit + #{ attempts: 1, timeout: options.total ?? options.timeout });
    } catch (caught) {
        let error = errors::normalize(caught);
        // An error of `begin` itself, such as an invalid argument, needs no remark about the outcome.
        let has_timed_out = error.context.elapsed != ();
        if !has_begun && !has_timed_out && error.context.outcome == () {
            throw;
        }

        error.context.outcome = if has_begun { outcome_after_begin } else { error.context.outcome ?? "unchanged" };
        error.message += `; ${label} ${global::OUTCOMES[error.context.outcome]}`;
        throw error;
    }
}

/// Resumes or restarts a server that has this state.
///
/// Errors: those of `server.resume` and `server.restart`.
fn bring_back(server, state) {
    switch state {
        "suspended" => server.resume(),
        "stopped" | "crashed" => server.restart(),
        // Such a server may be suspended, dead or only slow. Its owner may refuse to resume it in the last two cases.
        "unreachable" => try {
            try { server.resume(); } catch {}
            server.request("GET", "/_api/version");
        } catch {
            server.restart();
        },
    }
}
