//! What all operations of the manager have in common: one timeout, retries during elections, and a known outcome.

import "options" as options;

export const WAIT_OPTIONS = #{ timeout: 120 };
export const CHANGE_OPTIONS = WAIT_OPTIONS + #{ wait: true };

const OUTCOMES = #{
    unchanged: "has changed nothing",
    unknown: "has an unknown outcome",
    changed: "has begun, and may be incomplete",
};

/// Returns the result of a function that changes nothing. Without a `timeout`, its requests have the client's own.
fn reading(subject, options, action) {
    let timeout = options::checked(options, #{ timeout: () }).timeout;
    if timeout == () { action.call() } else { wait::retry(action, #{ label: `${subject}`, timeout: timeout }) }
}

/// Calls `begin`, passes its result to `finish`, and returns the result of that, all within `options.timeout`.
///
/// `begin` is repeated after temporary errors, so only its last step may change something. `finish` is called once.
/// The errors of `finish` and of the timeout get an `outcome`. `label` is a noun phrase, such as "the change of log 7".
/// With `options.total`, the timeout applies only to `begin`.
fn changing(label, options, begin) { changing(label, options, begin, |result| result) }
fn changing(label, options, begin, finish) {
    let limit = #{ label: label, timeout: options.timeout };
    let has_begun = false;
    let steps = || {
        let result = wait::retry(begin, limit);
        has_begun = true;
        finish.call(result)
    };

    try {
        return wait::retry(steps, limit + #{ attempts: 1, timeout: options.total ?? options.timeout });
    } catch (caught) {
        let error = errors::normalize(caught);
        if !has_begun && error.context.elapsed == () && error.context.outcome == () {
            throw;
        }

        error.context.outcome = if has_begun { "changed" } else { error.context.outcome ?? "unchanged" };
        error.message += `; ${label} ${global::OUTCOMES[error.context.outcome]}`;
        throw error;
    }
}

/// Returns the cluster that options name, or else the current one. Finding that one may take a request.
fn cluster_in(options) { options.cluster ?? cluster::current() }
