//! Transactions that change the agency's state and increment its versions.
//!
//! Servers read Plan, Current and Target again only when the `Version` there has changed. So a change and its new
//! version belong in one transaction:
//!
//!     state::update(#{ "Plan/Databases/shop/options/writeConcern": 2 }, #{ bump: ["Plan/Version"] });
//!
//! To read or write a single key, use the methods of `agency::current()`. Paths mean the same here as they do there.

import "<stdlib>/agency/support/operation" as operation;
import "<stdlib>/agency/support/store" as store;

/// Applies changes in one transaction, and returns its log index; throws if one of the `preconditions` fails.
///
/// `state::update(changes: map, options?: map) -> integer`
///
/// `changes` maps paths to values, or to operations such as `#{ op: "delete" }`.
/// Option `bump: array = []`: the paths of versions to increment.
/// Option `preconditions: map = {}`: maps paths to expected values, or to conditions such as `#{ oldEmpty: true }`.
/// Option `timeout: seconds = 120`.
/// Option `cluster: Cluster`: the current one by default.
/// Errors: `agency.precondition_failed`, whose context lists the failed paths in `failed`; `agency.not_applied` if the
/// agency rejects an operation; those of `agency.write`.
/// arangosh equivalent: `agencyMgr.set(…)` followed by `agencyMgr.increaseVersion(…)`.
///
/// ```rhai
/// state::update(#{ "Shop/owner": "Ada" }, #{ bump: ["Shop/Version"] });
/// assert::equal(agency::current().get("Shop"), #{ owner: "Ada", Version: 1 });
/// ```
fn update(changes) { update(changes, #{}) }
fn update(changes, options) {
    let options = errors::check_options(options, #{
        bump: #{ type: "array", "default": [] },
        preconditions: #{ type: "map", "default": #{} },
        timeout: #{ type: "seconds", "default": 120 },
        cluster: "Cluster",
    });

    operation::write_once("the transaction", options, || {
        store::commit(options.cluster?.agency() ?? agency::current(), changes, options.bump, options.preconditions)
    })
}
