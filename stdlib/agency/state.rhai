//! Transactions that change the agency's state and increment its versions.
//!
//! Servers read Plan, Current and Target again only when the `Version` there has changed. So a change and its new
//! version belong in one transaction:
//!
//!     state::update(#{ "Plan/Databases/shop/options/writeConcern": 2 }, #{ bump: ["Plan/Version"] });
//!
//! To read or write a single key, use `agency::get` and `agency::set`. Paths mean the same here as they do there.

import "<stdlib>/agency/support/operation" as operation;
import "<stdlib>/agency/support/store" as store;

// The keys of a condition (agency-protocol.md §4.1).
const OPERATORS = [
    "old", "oldNot", "oldEmpty", "isArray", "in", "notin", "intersectionEmpty", "can-read-lock", "can-write-lock",
    "is-read-locked", "is-write-locked",
];

/// Applies changes in one transaction, and returns its log index; throws if one of the `preconditions` fails.
///
/// `state::update(changes: map, options?: map) -> integer`
///
/// `changes` maps paths to values, or to operations such as `#{ op: "delete" }`. Among the `preconditions`, a map is
/// a condition only if it has keys, and all of them are operators of the agency. Any other map is an expected value.
/// A counter other than the `Version` of Plan, Current or Target is read first, to make sure that it is a number.
/// Option `bump: array = []`: the paths of versions to increment.
/// Option `preconditions: map = {}`: maps paths to expected values, or to conditions such as `#{ oldEmpty: true }`.
/// Option `timeout: seconds = 120`.
/// Option `cluster: Cluster`: the current one by default.
/// Errors: `agency.precondition_failed`, whose context lists the failed paths in `failed`; `agency.not_applied` if the
/// agency rejects an operation; `argument.invalid` for a path that `agency::set` would refuse, or that is given twice;
/// `agency.type_error` for a path that points into an array, and for an operator that does not suit its value; those of
/// `agency::write`.
/// arangosh equivalent: `agencyMgr.set(…)` followed by `agencyMgr.increaseVersion(…)`.
///
/// ```rhai
/// state::update(#{ "Shop/owner": "Ada" }, #{ bump: ["Shop/Version"] });
/// assert::equal(agency::get("Shop"), #{ owner: "Ada", Version: 1 });
/// ```
fn update(changes) { update(changes, #{}) }
fn update(changes, options) {
    operation::reject_unit_option(options, "preconditions");
    let options = errors::check_options(options, #{
        bump: #{ type: "array", "default": [] },
        preconditions: #{ type: "map", "default": #{} },
        timeout: #{ type: "seconds", "default": 120 },
        cluster: "Cluster",
    });

    if type_of(changes) != "map" {
        throw errors::of_kind("argument.type", `the changes must be a map, not ${term::compact(changes)}`);
    }
    check_paths(changes.keys() + options.bump);
    check_paths(options.preconditions.keys());

    let conditions = #{};
    for path in options.preconditions.keys() {
        conditions[path] = as_condition(options.preconditions[path]);
    }

    for version in options.bump {
        changes[version] = #{ op: "increment" };
    }

    operation::write_once("the transaction", options, || {
        let agency = options.cluster?.agency() ?? agency::current();
        operation::commit(agency, changes, conditions, "agency.precondition_failed")
    })
}

/// A transaction has one operation and one condition for each path, so a second one would replace the first.
private fn check_paths(list) {
    let seen = #{};
    for path in list {
        if type_of(path) != "string" {
            throw errors::of_kind("argument.type", `a path must be a string, not ${term::compact(path)}`);
        }

        let absolute = model::writable_path(path, "argument.invalid");
        if absolute in seen {
            throw errors::of_kind("argument.invalid", `the path '${path}' is given twice; leave out one of the two`);
        }
        seen[absolute] = true;
    }
}

/// Agents take every map for a condition, and an empty one always holds.
private fn as_condition(given) {
    if type_of(given) != "map" {
        return given;
    }
    let is_condition = !given.is_empty() && given.keys().all(|key| key in global::OPERATORS);
    if is_condition { given } else { store::expecting(given) }
}
