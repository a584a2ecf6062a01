//! Functions that wait for changes in the agency.

use std::ops::ControlFlow;
use std::sync::{Arc, Mutex};

use agencysh_client::client::ChangeSubscription;
use agencysh_client::{AgencyClient, PollResult};
use agencysh_runtime::argument::seconds;
use agencysh_runtime::prelude::*;

use super::{During, call_with, strings, to_int};
use crate::cluster::DEFAULT_WAIT_TIMEOUT;

#[natives("agency")]
pub mod natives {
    /// A subscription to changes of the tree.
    pub type Changes = Arc<Mutex<ChangeSubscription>>;

    /// Waits for log entries from an index on; index 0 returns a snapshot of the whole tree.
    ///
    /// `agency.poll(index: integer, timeout: integer | float) -> map`
    ///
    /// `timeout` is in seconds, at most 60 and limited by the deadline. Returns `commit_index`, `first_index` (`()` if
    /// there are no new entries, 0 with a `snapshot`), `snapshot` and `log` (of `#{ index, operations }`).
    /// Errors: as for `get`.
    /// arangosh equivalent: `/_api/agency/poll`.
    ///
    /// ```rhai
    /// let agency = agency::current();
    /// let index = agency.set("Shop/stock", 7);
    /// let response = agency.poll(index, 5);
    /// assert::equal(response.log[0].index, index);
    /// ```
    fn poll(agency: &mut AgencyClient, index: INT, timeout: Dynamic) -> Result<Map> {
        let index = u64::try_from(index).map_err(|_| NativeError::bad_parameter("the index must not be negative"))?;
        let PollResult {
            commit_index,
            first_index,
            snapshot,
            log,
        } = agency.poll(index, seconds(&timeout, "the timeout")?)?;

        // not `json!`, which copies values: a snapshot can be large
        let log = log.into_iter().map(|entry| {
            let operations = from_json(entry.operations);
            Dynamic::from(map_of([
                ("index", to_int(entry.index).into()),
                ("operations", operations),
            ]))
        });

        Ok(map_of([
            ("commit_index", to_int(commit_index).into()),
            (
                "first_index",
                first_index.map_or(Dynamic::UNIT, |index| to_int(index).into()),
            ),
            ("snapshot", snapshot.map_or(Dynamic::UNIT, from_json)),
            ("log", log.collect::<Array>().into()),
        ]))
    }

    /// Calls a function with the value at a path, now and after each change.
    ///
    /// `agency.watch(path: string, changed: function, timeout: integer | float) -> boolean`
    ///
    /// `changed` receives the value (`()` if there is none) and returns true to end the watch, false or `()` to
    /// continue. Changes in quick succession may be reported as one. `timeout` is in seconds. Returns whether `changed`
    /// ended the watch.
    /// Errors: `argument.invalid` if `changed` returns anything else; as for `get`; errors of `changed`.
    ///
    /// ```rhai
    /// let agency = agency::current();
    /// agency.set("Shop/open", true);
    /// assert(agency.watch("Shop/open", |open| open == true, 5));
    /// ```
    fn watch(ctx: &Call, agency: &mut AgencyClient, path: &str, changed: FnPtr, timeout: Dynamic) -> Result<bool> {
        agency.watch(path, seconds(&timeout, "the timeout")?, |value| {
            let result = call_with(ctx, &changed, value)?;
            match result.as_bool() {
                Ok(true) => Ok(ControlFlow::Break(())),
                Err(type_name) if !result.is_unit() => {
                    let message = format!("the callback must return a boolean or (), not {type_name}");
                    Err(NativeError::bad_parameter(message))
                }
                _ => Ok(ControlFlow::Continue(())),
            }
        })
    }

    /// Waits until a predicate holds for the value at a path and returns that value.
    ///
    /// `agency.wait_until(path: string, predicate: function, options?: map) -> any`
    ///
    /// `predicate` receives the value (`()` if there is none) and returns a boolean. Option: `timeout` (120 s).
    /// Errors: `agency.wait_timeout` (408); as for `get`; errors of `predicate`.
    /// arangosh equivalent: `waitFor` loops with `sleep`.
    ///
    /// ```rhai
    /// let agency = agency::current();
    /// agency.set("Shop/stock", 7);
    /// assert::equal(agency.wait_until("Shop/stock", |stock| stock > 2, #{ timeout: 5 }), 7);
    /// ```
    #[options("timeout")]
    fn wait_until(
        ctx: &Call,
        agency: &mut AgencyClient,
        path: &str,
        predicate: FnPtr,
        options: CallOptions,
    ) -> Result<Dynamic> {
        let timeout = options.duration("timeout")?.unwrap_or(DEFAULT_WAIT_TIMEOUT);
        let value = agency.wait_until(path, timeout, |value| {
            call_with(ctx, &predicate, value)?.as_bool().map_err(|type_name| {
                let message = format!("the predicate must return a boolean, not {type_name}");
                NativeError::bad_parameter(message)
            })
        });
        Ok(value.during("wait_until", path)?.map_or(Dynamic::UNIT, from_json))
    }

    /// Subscribes to changes at, above and below the given paths, until the returned value is dropped.
    ///
    /// `agency.changes(paths: string | array) -> Changes`
    ///
    /// Errors: `argument.invalid` (10) without a path.
    ///
    /// ```rhai
    /// let agency = agency::current();
    /// let changes = agency.changes(["Shop"]);
    /// agency.set("Shop/stock", 7);
    /// assert(changes.wait(5));
    /// ```
    fn changes(agency: &mut AgencyClient, paths: Dynamic) -> Result<Changes> {
        let paths = strings(&paths, "each path")?;
        ensure!(!paths.is_empty(), "there must be at least one path");
        let paths: Vec<&str> = paths.iter().map(ImmutableString::as_str).collect();
        Ok(Arc::new(Mutex::new(agency.subscribe(&paths))))
    }

    /// Waits for a change since the last wait, or since the subscription; returns whether there was one.
    ///
    /// `changes.wait(timeout: integer | float) -> boolean`
    ///
    /// `timeout` is in seconds, limited by the deadline. The first wait may return true without a change, as earlier
    /// changes are unknown.
    /// Errors: `deadline.script` (36) when the script's deadline had already passed.
    ///
    /// ```rhai
    /// let changes = agency::current().changes("Shop");
    /// // the first call returns at once; later ones wait for a change
    /// assert(changes.wait(5));
    /// assert::equal(changes.wait(0.05), false);
    /// ```
    fn wait(changes: &mut Changes, timeout: Dynamic) -> Result<bool> {
        let timeout = seconds(&timeout, "the timeout")?;
        Ok(lock(changes).wait(timeout)?)
    }
}
