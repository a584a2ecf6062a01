//! Waits and retries with a timeout and an explanation of what was missing.
//!
//!     import "wait" as wait;
//!     wait::wait_for(|| agency::current().get("Test/ready") == true, #{ label: "the test is ready" });
//!
//! A predicate is a function that returns `true`, or `false`, a string or a map as the reason for "not yet"; or a map
//! `#{ check, agency, paths, label }` of such a function and of the paths on which it depends, so that a change there
//! triggers the next try.

import "agency_keys" as keys;
import "options" as options;

const MAX_REASONS = 100;

/// Waits until a predicate returns `true`.
///
/// `wait::wait_for(predicate: function | map, options?: map) -> boolean`
///
/// `predicate` is a function, or a map of `check` (the function), `agency`, `paths` (a change below one of them
/// triggers the next try) and `label`. Errors that may be temporary, such as a missing leader or a timeout, count as
/// "not yet".
/// Options: `max_tries` (default 240), `timeout` (default 120 s), `policy` (default "poll"), `label` (for messages),
/// `log_every` (default 10 tries), `on_timeout` (a function of the last reason; its result replaces the error unless it
/// is `()`), `args` (for the predicate), `watch` (paths) and `agency`. The first try is immediate; the pauses are 0.1,
/// 0.1, 0.2, 0.2, 0.2, 0.3, and then 0.5 s.
/// Errors: `wait.timeout` with `label`, `tries`, `elapsed`, `reason`, `reasons` (each with `first_after`, `times`);
/// `wait.bad_predicate`; `deadline.reached`; errors of the predicate.
/// arangosh equivalent: `waitFor(check, maxTries, onError)`.
///
/// ```rhai
/// import "wait" as wait;
/// let agency = agency::current();
/// agency.set("Shop/open", true);
/// let is_open = || if agency.get("Shop/open") == true { true } else { "the shop is still closed" };
/// wait::wait_for(is_open, #{ timeout: 5, watch: ["Shop/open"] });
/// ```
fn wait_for(predicate) {
    wait_for(predicate, #{})
}

fn wait_for(predicate, options) {
    let options = options::checked(options, #{
        max_tries: 240, timeout: 120, policy: "poll", label: (), log_every: 10, on_timeout: (),
        args: [], watch: (), agency: (),
    });
    if options.on_timeout != () && type_of(options.on_timeout) != "Fn" {
        throw errors::of_kind("argument.invalid", `on_timeout must be a function, not ${shown(options.on_timeout)}`);
    }
    let condition = condition_of(predicate, options);
    let timeout = options.timeout.to_float();
    check_max_tries(options.max_tries);
    // throws for an unknown policy
    pause_of(options.policy, 0);

    let progress = new_progress(condition.label);
    // a test that times out reports the wait for as long as this variable holds it
    let waiting = test::note_wait(`${condition.label}`, ());
    let changes = ();
    // tries after a pause; those that a change triggered do not count towards `max_tries`
    let rounds = 0;
    let triggered = false;

    loop {
        check_deadline(progress);
        let result = evaluate(condition.check, options.args);
        progress.tries += 1;
        if result.done {
            return true;
        }

        waiting = test::note_wait(`${condition.label}`, result.reason);
        progress.last_error = result.error;
        let elapsed = time::monotonic() - progress.start;
        progress.reasons = with_reason(progress.reasons, result.reason, elapsed);

        if !triggered {
            rounds += 1;
            if options.log_every > 0 && rounds % options.log_every == 0 {
                let effort = `${progress.tries} tries and ${rounded(elapsed)} s`;
                log::info(`${condition.label}: not yet after ${effort}: ${shown(result.reason)}`);
            }
        }

        if rounds >= options.max_tries || elapsed >= timeout {
            break;
        }

        let pause = min(pause_of(options.policy, rounds - 1), timeout - elapsed);
        try {
            if changes == () && condition.paths != () {
                changes = condition.agency.changes(condition.paths);
            }
            if changes == () {
                time::sleep(pause);
            } else {
                triggered = changes.wait(pause);
            }
        } catch {
            // the deadline may have passed before the pause
            check_deadline(progress);
            throw;
        }
    }

    check_deadline(progress);
    let context = error_context(progress);
    let replacement = if options.on_timeout == () { () } else { options.on_timeout.call(context.reason) };
    if replacement == () {
        let message = `${condition.label}: timeout after ${effort_of(context)}; ${history(context.reasons)}`;
        throw errors::of_kind("wait.timeout", message, context);
    }
    replacement
}

/// Returns a predicate for `wait_for`. A test that builds one and never tries it fails, as it has checked nothing.
///
/// `wait::predicate(label: string, agency: map | Agency, paths: array, check: function) -> map`
///
/// `check` has no parameters; a change below one of `paths` triggers its next try.
/// Errors: none.
///
/// ```rhai
/// import "wait" as wait;
/// let agency = agency::current();
/// let is_open = wait::predicate("the shop is open", agency, ["Shop/open"], || agency.get("Shop/open") == true);
/// agency.set("Shop/open", true);
/// wait::wait_for(is_open);
/// ```
fn predicate(label, agency, paths, check) {
    test::note_predicate(label, false);
    let noted_check = || {
        test::note_predicate(label, true);
        check.call()
    };
    #{ check: noted_check, agency: agency, paths: paths, label: label }
}

/// Calls a function until it succeeds or throws an error that is not temporary, and returns its result.
///
/// `wait::retry(action: function, options?: map) -> any`
///
/// Options: `timeout` (default 30 s), `policy` (default "retry"), `max_tries`, `label`, `kinds` (additional error kinds
/// to retry).
/// Errors: the last error of `action`, with `tries` and `elapsed` in its context; `deadline.reached`.
///
/// ```rhai
/// import "wait" as wait;
/// let databases = wait::retry(|| agency::current().get("Plan/Databases"), #{ timeout: 5 });
/// assert::equal(databases.keys(), ["_system"]);
/// ```
fn retry(action) {
    retry(action, #{})
}

fn retry(action, options) {
    let options = options::checked(options, #{ max_tries: (), timeout: 30, policy: "retry", label: (), kinds: [] });
    let timeout = options.timeout.to_float();
    // throws for an unknown policy
    pause_of(options.policy, 0);
    if options.max_tries != () { check_max_tries(options.max_tries); }

    let progress = new_progress(options.label ?? "the retried call");
    // a test that times out reports the wait for as long as this variable holds it
    let waiting = test::note_wait(`${progress.label}`, ());

    loop {
        check_deadline(progress);
        let failure = ();
        let result = ();
        try {
            result = action.call();
        } catch (error) {
            failure = errors::normalize(error);
        }
        if failure == () {
            return result;
        }

        progress.tries += 1;
        let elapsed = time::monotonic() - progress.start;
        failure.context.tries = progress.tries;
        failure.context.elapsed = elapsed;
        if options.label != () {
            failure.context.label = options.label;
        }
        waiting = test::note_wait(`${progress.label}`, failure.message);
        progress.last_error = failure;

        if failure.kind == "deadline.script" {
            check_deadline(progress);
        }
        let is_temporary = is_transient(failure) || failure.kind in options.kinds;
        if !is_temporary || elapsed >= timeout || (options.max_tries != () && progress.tries >= options.max_tries) {
            throw failure;
        }

        try {
            time::sleep(min(pause_of(options.policy, progress.tries - 1), timeout - elapsed));
        } catch {
            // the deadline may have passed before the pause
            check_deadline(progress);
            throw;
        }
    }
}

/// Returns the pauses of a policy: "poll", "retry", "startup" or "removal".
///
/// `wait::policy(name: string) -> map`
///
/// Returns `pauses` (seconds, in order), `growth` (factor for each pause after the last one), `cap` (maximum in
/// seconds) and `jitter` (maximum random deviation, as a fraction of the pause).
/// Errors: `argument.invalid` for any other name.
///
/// ```rhai
/// import "wait" as wait;
/// assert::equal(wait::policy("startup").pauses, [0.5]);
/// ```
fn policy(name) {
    switch name {
        "poll" => #{ pauses: [0.1, 0.1, 0.2, 0.2, 0.2, 0.3, 0.5], growth: 1.0, cap: 0.5, jitter: 0.0 },
        "retry" => #{ pauses: [0.01], growth: 2.0, cap: 2.0, jitter: 0.2 },
        "startup" => #{ pauses: [0.5], growth: 1.0, cap: 0.5, jitter: 0.0 },
        "removal" => #{ pauses: [0.2], growth: 2.0, cap: 5.0, jitter: 0.2 },
        _ => throw errors::of_kind(
            "argument.invalid",
            `unknown policy ${shown(name)}; use poll, retry, startup or removal`,
        ),
    }
}

/// Returns the length of a pause in seconds.
///
/// `wait::pause_of(policy: string, round: integer) -> float`
///
/// `round` is the number of pauses before this one.
/// Errors: as for `policy`.
///
/// ```rhai
/// import "wait" as wait;
/// assert::equal([0, 5, 100].map(|round| wait::pause_of("poll", round)), [0.1, 0.3, 0.5]);
/// ```
fn pause_of(policy_name, round) {
    let policy = policy(policy_name);
    let last = policy.pauses.len() - 1;

    let pause = if round <= last {
        policy.pauses[round]
    } else {
        // the exponent is limited, as the cap is reached long before
        min(policy.pauses[last] * policy.growth ** min(round - last, 60), policy.cap)
    };

    if policy.jitter > 0.0 {
        pause *= 1.0 + policy.jitter * (2.0 * random::float() - 1.0);
    }
    pause
}

/// Returns the seconds until the nearest deadline; `()` without a deadline.
///
/// `wait::remaining() -> float | ()`
///
/// ```rhai
/// import "wait" as wait;
/// assert::equal(wait::remaining(), ());
/// wait::with_deadline(5, || print(`${wait::remaining()} s are left`));
/// ```
fn remaining() {
    time::deadline_remaining()
}

/// Limits a timeout to the time that is left until the nearest deadline.
///
/// `wait::clamp(seconds: integer | float) -> float`
///
/// Errors: `argument.type` unless `seconds` is a number; `deadline.reached` when no time is left.
///
/// ```rhai
/// import "wait" as wait;
/// let timeout = wait::with_deadline(5, || wait::clamp(60));
/// assert(timeout <= 5.0);
/// ```
fn clamp(seconds) {
    if type_of(seconds) != "i64" && type_of(seconds) != "f64" {
        throw errors::of_kind("argument.type", `seconds must be a number, not ${type_of(seconds)}`);
    }

    check_deadline(new_progress("a call"));
    let left = remaining();
    if left == () { seconds.to_float() } else { min(seconds.to_float(), left) }
}

/// Calls a function with a deadline, `seconds` from now, and returns its result.
///
/// `wait::with_deadline(seconds: integer | float, action: function) -> any`
///
/// An earlier deadline stays in force; the previous one is restored afterwards.
/// Errors: `argument.invalid` unless `seconds` is greater than 0; errors of `action`, such as `deadline.script` or
/// `deadline.reached` after the deadline.
///
/// ```rhai
/// import "wait" as wait;
/// let databases = wait::with_deadline(5, || agency::current().get("Plan/Databases"));
/// assert::equal(databases.keys(), ["_system"]);
/// ```
fn with_deadline(seconds, action) {
    time::with_deadline(seconds, action)
}

/// Returns true if an error may be temporary: no leader, no response, or a server error.
///
/// `wait::is_transient(error: any) -> boolean`
///
/// ```rhai
/// import "wait" as wait;
/// assert(wait::is_transient(errors::of_kind("agency.no_leader", "no leader")));
/// assert(!wait::is_transient("oops"));
/// ```
fn is_transient(error) {
    let error = errors::normalize(error);
    if error.kind in [
        "agency.no_leader", "agency.unreachable", "agency.timeout", "agency.reset",
        "http.unreachable", "http.timeout", "http.closed", "http.truncated", "http.broken",
    ] {
        return true;
    }

    let is_agency_or_http = error.kind.starts_with("agency.")
        || error.kind.starts_with("http.")
        || error.kind.starts_with("arango.");
    let permanent = ["agency.unknown_outcome", "agency.redirect_loop"];
    is_agency_or_http && !(error.kind in permanent) && error.code != () && (error.code == 408 || error.code >= 500)
}

/// The state of a wait that begins now.
private fn new_progress(label) {
    #{ label: label, tries: 0, start: time::monotonic(), reasons: [], last_error: () }
}

/// The predicate as a map `#{ check, agency, paths, label }`; options take precedence.
private fn condition_of(predicate, options) {
    let condition = #{ check: predicate, agency: options.agency, paths: options.watch, label: options.label };
    if type_of(predicate) == "map" {
        errors::check_options(predicate, ["check", "agency", "paths", "label"]);
        condition.check = predicate.check;
        condition.agency = condition.agency ?? predicate.agency;
        condition.paths = condition.paths ?? predicate.paths;
        condition.label = condition.label ?? predicate.label;
    }

    if type_of(condition.check) != "Fn" {
        throw errors::of_kind("wait.bad_predicate", `a predicate must be a function, not ${shown(condition.check)}`);
    }

    if type_of(condition.agency) == "map" {
        condition.agency = condition.agency.agency;
    }
    if condition.paths != () && condition.agency == () {
        condition.agency = agency::current();
    }
    condition.label = condition.label ?? "the predicate";
    condition
}

/// Calls a predicate; returns `done`, and unless it is, `reason` and perhaps `error`.
private fn evaluate(check, args) {
    let value = ();
    try {
        value = call_with(check, args);
    } catch (caught) {
        let error = errors::normalize(caught);
        if error.kind == "deadline.script" {
            return #{ done: false, reason: error.message, error: error };
        }
        if !is_transient(error) {
            throw;
        }
        return #{ done: false, reason: `${error.kind}: ${error.message}`, error: error };
    }

    switch type_of(value) {
        "bool" if value => #{ done: true },
        "bool" => #{ done: false, reason: "predicate is false", error: () },
        "string" | "map" => #{ done: false, reason: value, error: () },
        _ => throw errors::of_kind(
            "wait.bad_predicate",
            `a predicate must return true, or false, a string or a map for "not yet", `
                + `but this one returned ${shown(value)}`,
            #{ value: value },
        ),
    }
}

private fn call_with(function, args) {
    switch args.len() {
        0 => function.call(),
        1 => function.call(args[0]),
        2 => function.call(args[0], args[1]),
        3 => function.call(args[0], args[1], args[2]),
        4 => function.call(args[0], args[1], args[2], args[3]),
        _ => throw errors::of_kind("argument.invalid", "a predicate takes at most 4 arguments"),
    }
}

/// Adds a reason to the distinct reasons, which are in the order of their first occurrence.
private fn with_reason(reasons, reason, elapsed) {
    let index = reasons.index_of(|known| known.reason == reason);
    if index >= 0 {
        reasons[index].times += 1;
        reasons[index].last_after = elapsed;
        return reasons;
    }

    // at the limit, the newest reason replaces the one before it
    if reasons.len() == global::MAX_REASONS { reasons.pop(); }
    reasons.push(#{ reason: reason, first_after: elapsed, last_after: elapsed, times: 1 });
    reasons
}

private fn last_reason(reasons) {
    let latest = reasons.reduce(|last, entry| {
        if last == () || entry.last_after >= last.last_after { entry } else { last }
    });
    latest?.reason
}

private fn error_context(progress) {
    let context = #{
        label: progress.label,
        tries: progress.tries,
        elapsed: time::monotonic() - progress.start,
        reason: last_reason(progress.reasons),
        reasons: progress.reasons,
    };
    if progress.last_error != () {
        context.cause = progress.last_error;
    }
    context
}

/// Throws when the deadline of the script has passed; that of the run terminates the script by itself.
private fn check_deadline(progress) {
    if !time::deadline_reached() {
        return;
    }

    let context = error_context(progress);
    let reasons = if context.reasons.is_empty() { "" } else { "; " + history(context.reasons) };
    throw errors::of_kind(
        "deadline.reached",
        `${time::deadline_reason()} while waiting for ${context.label}, after ${effort_of(context)}${reasons}`,
        context,
    );
}

/// Duration and tries of a wait, for the message of its error.
private fn effort_of(context) {
    `${rounded(context.elapsed)} s and ${context.tries} tries`
}

/// All reasons in one line, the last one first.
private fn history(reasons) {
    let last = last_reason(reasons);
    let earlier = reasons
        .filter(|entry| entry.reason != last)
        .map(|entry| `${shown(entry.reason)} (from ${rounded(entry.first_after)} s on, ${entry.times} times)`);
    `last reason: ${shown(last)}${if earlier.is_empty() { "" } else { "; before that: " + keys::joined(earlier) }}`
}

private fn check_max_tries(tries) {
    if type_of(tries) != "i64" || tries < 1 {
        throw errors::of_kind("argument.invalid", `max_tries must be an integer of at least 1, not ${shown(tries)}`);
    }
}

private fn shown(value) {
    if type_of(value) == "string" { value } else { term::compact(value) }
}

private fn rounded(seconds) {
    (seconds * 1000.0).round() / 1000.0
}
