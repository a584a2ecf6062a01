//! Shared by the modules that send requests to the agency: its handle, and context for errors.
//!
//!     import "agency_calls" as calls;
//!     calls::with_context("read", "Plan/Version", || calls::agency_of(m, #{}).get("Plan/Version"))

import "wait" as wait;

const CAS_TIMEOUT_SECONDS = 30.0;

/// Returns the agency handle of a manager, with the timeout of the options.
///
/// `agency_calls::agency_of(m: map | Agency, options: map) -> Agency`
///
/// `m` is a manager, which is a map `#{ agency, cluster }`, or an agency. Option: `timeout`, seconds for an operation
/// with all retries.
/// Errors: `argument.type` for any other `m`; `argument.invalid` for an unknown option; `deadline.reached`.
///
/// ```rhai
/// import "agency_calls" as calls;
/// assert::equal(calls::agency_of(#{ agency: agency::current() }, #{ timeout: 5 }).get("Test/none"), ());
/// ```
fn agency_of(m, options) {
    errors::check_options(options, ["timeout"]);

    let agency = switch type_of(m) {
        "Agency" => m,
        "map" => m.agency,
        _ => (),
    };
    if type_of(agency) != "Agency" {
        throw errors::of_kind("argument.type", `the first argument must be a manager or an agency, not ${type_of(m)}`);
    }

    if options.timeout == () { agency } else { agency.with_timeout(wait::clamp(options.timeout)) }
}

/// Returns the cluster of a manager; `()` if it has none.
///
/// `agency_calls::cluster_of(m: map | Agency) -> Cluster | ()`
///
/// arangosh equivalent: `agencyMgr.wholeCluster`.
///
/// ```rhai
/// import "agency_calls" as calls;
/// assert::equal(calls::cluster_of(agency::current()), ());
/// ```
fn cluster_of(m) {
    if type_of(m) == "map" { m.cluster } else { () }
}

/// Calls a function and adds `op` and `key` to the context of its errors.
///
/// `agency_calls::with_context(operation: string, key: string | (), action: function) -> any`
///
/// Existing values of `op` and `key` are kept.
/// Errors: those of `action`, as maps.
///
/// ```rhai
/// import "agency_calls" as calls;
/// try { calls::with_context("read", "a/b", || throw "oops"); }
/// catch (e) { assert::equal([e.context.op, e.context.key], ["read", "a/b"]); }
/// ```
fn with_context(operation, key, action) {
    try {
        return action.call();
    } catch (error) {
        let error = errors::normalize(error);
        error.context.op = error.context.op ?? operation;
        if key != () {
            error.context.key = error.context.key ?? key;
        }
        throw error;
    }
}

/// Repeats a compare-and-swap until it succeeds, for up to 30 seconds.
///
/// `agency_calls::until_applied(key: string, attempt: function) -> any`
///
/// `attempt` returns `()` when another client has changed `key`, otherwise the result.
/// Errors: `agency.cas_exhausted` with `tries` and `elapsed`; those of `attempt`.
///
/// ```rhai
/// import "agency_calls" as calls;
/// let agency = agency::current();
/// agency.set("Test/until_applied", 1);
/// let attempt = || if agency.cas("Test/until_applied", 1, 2) { "applied" } else { () };
/// assert::equal(calls::until_applied("Test/until_applied", attempt), "applied");
/// ```
fn until_applied(key, attempt) {
    let start = time::monotonic();
    let tries = 0;
    loop {
        let result = attempt.call();
        if result != () {
            return result;
        }

        tries += 1;
        let elapsed = time::monotonic() - start;
        if elapsed > global::CAS_TIMEOUT_SECONDS {
            let message = `'${key}' was changed by other clients in each of ${tries} tries`;
            throw errors::of_kind("agency.cas_exhausted", message, #{ key: key, tries: tries, elapsed: elapsed });
        }
        time::sleep(wait::pause_of("retry", tries - 1));
    }
}
