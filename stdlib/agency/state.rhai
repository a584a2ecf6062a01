//! Transactions that change the agency's state and raise its versions.
//!
//! Servers read Plan, Current and Target again only when the `Version` there has changed. So a change and its new
//! version belong in one transaction:
//!
//!     import "agency/state" as state;
//!     state::update(#{ "Plan/Databases/shop/options/writeConcern": 2 }, #{ bump: ["Plan/Version"] });
//!
//! To read or write a single key, use the methods of `agency::current()`. Paths mean the same here as they do there.

import "options" as options;

/// Applies changes in one transaction, and returns its log index.
///
/// `state::update(changes: map, options?: map) -> integer`
///
/// `changes` maps paths to values, or to operations such as `#{ op: "delete" }`.
/// Options: `bump`, an array of the paths of versions to increment; `preconditions`, which maps paths to expected
/// values, or to conditions such as `#{ oldEmpty: true }`; `cluster` (the current one).
/// Errors: `agency.precondition_failed`, whose context lists the failed paths in `failed`, and those of `try_update`.
/// arangosh equivalent: `agencyMgr.set(…)` followed by `agencyMgr.increaseVersion(…)`.
///
/// ```rhai
/// import "agency/state" as state;
/// state::update(#{ "Shop/owner": "Ada" }, #{ bump: ["Shop/Version"] });
/// assert::equal(agency::current().get("Shop"), #{ owner: "Ada", Version: 1 });
/// ```
fn update(changes) { update(changes, #{}) }
fn update(changes, options) {
    let outcome = try_update(changes, options);
    if outcome.applied {
        return outcome.index;
    }

    let paths = if outcome.failed.is_empty() { "a value that has changed since" } else { outcome.failed.join(", ") };
    let context = error_context(changes) + #{ failed: outcome.failed };
    throw errors::of_kind("agency.precondition_failed", `precondition failed for ${paths}`, context);
}

/// Like `update`, but a failed precondition is a result instead of an error.
///
/// `state::try_update(changes: map, options?: map) -> map`
///
/// Returns `applied`, `index` (the log index, or `()`) and `failed`, the absolute paths of the failed preconditions.
/// `failed` is empty if another client has restored the expected values in the meantime.
/// Errors: `agency.not_applied` if the agency rejects an operation; those of `agency.write`.
///
/// ```rhai
/// import "agency/state" as state;
/// let if_vacant = #{ preconditions: #{ "Shop/owner": #{ oldEmpty: true } } };
/// assert(state::try_update(#{ "Shop/owner": "Ada" }, if_vacant).applied);
/// assert::equal(state::try_update(#{ "Shop/owner": "Bob" }, if_vacant).failed, ["/arango/Shop/owner"]);
/// ```
fn try_update(changes) { try_update(changes, #{}) }
fn try_update(changes, options) {
    let options = options::checked(options, #{ bump: [], preconditions: #{}, cluster: () });
    let agency = options.cluster?.agency() ?? agency::current();

    let operations = changes;
    for version in options.bump {
        operations[version] = #{ op: "increment" };
    }
    let transaction = [operations, options.preconditions];

    let response = agency.write([transaction]);
    if response.applied {
        return #{ applied: true, index: response.results[0], failed: [] };
    }
    if response.code != 412 {
        let context = error_context(changes);
        let message = `the agency did not apply the change of ${context.key} (status ${response.code})`;
        throw errors::of_kind("agency.not_applied", message, context);
    }

    // The response does not say which preconditions have failed, so evaluate them on the current tree.
    #{ applied: false, index: (), failed: agency.preview([transaction]).failed.to_array() }
}

private fn error_context(changes) {
    #{ op: "update", key: changes.keys().join(", ") }
}
