//! Waits for any condition. Servers, shards, logs and jobs have methods for the usual ones: `wait_until_…`.
//!
//!     import "wait" as wait;
//!     wait::poll(|| agency::current().exists("Shop/open"), #{ label: "the shop to open" });

import "options" as options;

const MIN_PAUSE_SECONDS = 0.1;
const MAX_PAUSE_SECONDS = 1.0;

const TEMPORARY_ERRORS = [
    "agency.no_leader", "agency.unreachable", "agency.timeout", "agency.reset",
    "http.unreachable", "http.timeout", "http.closed", "http.truncated", "http.broken",
];

/// Calls a function until it returns `true`.
///
/// `wait::poll(check: function, options?: map) -> ()`
///
/// Until then, `check` returns what it sees instead, such as a value or a sentence; a timeout reports the last of
/// these. A temporary error, such as a missing leader or an unreachable server, also means "not yet".
/// Options: `timeout` (120 s); `label`, which completes "waiting for …" in errors; `watch`, an array of paths at which
/// a change triggers the next try at once; `agency`, the agency in which to watch them (the current one).
/// Errors: `wait.timeout` and `deadline.reached`, with `label`, `elapsed` and `reason` (what was seen last); those of
/// `check` that are not temporary.
/// arangosh equivalent: `agencyMgr.waitFor(check, maxTries, onError)`.
///
/// ```rhai
/// import "wait" as wait;
/// let agency = agency::current();
/// agency.set("Shop/stock", 7);
/// wait::poll(|| {
///     let stock = agency.get("Shop/stock");
///     if stock >= 5 { true } else { `only ${stock} in stock` }
/// }, #{ label: "a delivery", timeout: 30 });
/// ```
fn poll(check) { poll(check, #{}) }
fn poll(check, options) {
    expect_function(check);
    let options = options::checked(options, #{ timeout: 120, label: "the condition", watch: [], agency: () });
    let pause = pause_function(options);
    let start = time::monotonic();
    let seen = "nothing";

    // If the running test times out, it reports the note that this variable holds.
    let note = test::note_wait(options.label, ());

    while !time::deadline_reached() {
        seen = observe(check);
        if seen == true {
            return;
        }
        note = test::note_wait(options.label, seen);

        let elapsed = time::monotonic() - start;
        if elapsed >= options.timeout {
            throw wait_error("wait.timeout", "timeout", options.label, elapsed, seen);
        }

        // A pause throws if the deadline passed during the check. The error below is more informative.
        try {
            pause.call(pause_seconds(elapsed, options.timeout));
        } catch {
            if !time::deadline_reached() { throw; }
        }
    }

    throw wait_error("deadline.reached", time::deadline_reason(), options.label, time::monotonic() - start, seen);
}

/// Calls a function again for as long as it throws temporary errors, and returns its result.
///
/// `wait::retry(action: function, options?: map) -> any`
///
/// A request that has timed out may still have had its effect, so `action` must be safe to repeat. The options are
/// those of `poll`, and `kinds`, an array of further kinds of errors that count as temporary.
/// Errors: as for `poll`.
///
/// ```rhai
/// import "wait" as wait;
/// let agent = cluster::current().find("agent1");
/// let response = wait::retry(|| agent.request("GET", "/_api/version"));
/// assert::equal(response.code, 200);
/// ```
fn retry(action) { retry(action, #{}) }
fn retry(action, options) {
    expect_function(action);
    let kinds = options.remove("kinds") ?? [];
    let result = ();

    poll(|| {
        try {
            result = action.call();
            return true;
        } catch (error) {
            if errors::normalize(error).kind !in kinds { throw; }
            return errors::text(error);
        }
    }, options);

    result
}

private fn expect_function(value) {
    if type_of(value) != "Fn" {
        let message = `a wait needs a function, not ${term::compact(value)}; write || before the expression`;
        throw errors::of_kind("argument.type", message);
    }
}

/// Returns the result of `check`, or the text of its error if that error should not end the wait.
private fn observe(check) {
    try {
        return check.call();
    } catch (caught) {
        let error = errors::normalize(caught);
        if is_temporary(error) || error.kind == "deadline.script" {
            return `${error.kind}: ${error.message}`;
        }
        throw;
    }
}

private fn is_temporary(error) {
    // Never retry these: the first could apply a write twice, and the second has already been retried.
    if error.kind in ["agency.unknown_outcome", "agency.redirect_loop"] {
        return false;
    }

    let is_response = error.kind.split(".")[0] in ["agency", "arango", "http"] && error.code != ();
    error.kind in global::TEMPORARY_ERRORS || (is_response && (error.code == 408 || error.code >= 500))
}

/// Returns a function that pauses for some seconds, or until one of the watched paths changes.
private fn pause_function(options) {
    if options.watch.is_empty() {
        return |seconds| time::sleep(seconds);
    }

    let agency = options.agency ?? agency::current();
    let changes = agency.changes(options.watch);
    |seconds| changes.wait(seconds)
}

/// A tenth of the time waited so far, so that a short wait ends promptly and a long one sends few requests.
private fn pause_seconds(elapsed, timeout) {
    let seconds = min(elapsed / 10.0, timeout - elapsed);
    seconds.max(global::MIN_PAUSE_SECONDS).min(global::MAX_PAUSE_SECONDS)
}

private fn wait_error(kind, cause, label, elapsed, seen) {
    let seconds = (elapsed * 10.0).round() / 10.0;
    let shown = if type_of(seen) == "string" { seen } else { term::compact(seen) };
    let message = `${cause} after ${seconds} s of waiting for ${label}; last seen: ${shown}`;
    errors::of_kind(kind, message, #{ label: label, elapsed: elapsed, reason: seen })
}
