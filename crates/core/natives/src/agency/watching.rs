//! Functions that wait for changes in the agency.

use std::cell::Cell;
use std::ops::ControlFlow;
use std::time::Duration;

use agencysh_client::{AgencyClient, Mirror, PollResult, ValueReader};
use agencysh_runtime::prelude::*;
use agencysh_runtime::tree::{script_value, to_tree};

use super::reading::{is_secret, remember_if_secret};
use super::{During, call_with, to_int};
use crate::system::wait::{Wait, WaitAttempt, condition};

/// An agent responds to a poll only when its timeout is over, and that response needs time, too.
const POLL_RESPONSE_TIME: Duration = Duration::from_secs(1);

#[natives("agency")]
pub mod natives {
    /// Waits for log entries starting at an index; index 0 returns a snapshot of the whole tree.
    ///
    /// `agency.poll(index: integer, options?: map) -> map`
    ///
    /// Returns `commit_index`, `first_index` (`()` if there are no new entries, 0 with a `snapshot`), `snapshot` and
    /// `log` (of `#{ index, operations }`).
    /// Option `timeout: seconds = 60`: the time to wait, at most 60.
    /// Errors: as for `get`.
    /// arangosh equivalent: `/_api/agency/poll`.
    ///
    /// ```rhai
    /// let index = agency::set("Shop/stock", 7);
    /// let response = agency::poll(index, #{ timeout: 5 });
    /// assert::equal(response.log[0].index, index);
    /// ```
    fn poll(agency: &mut AgencyClient, index: INT, options: CallOptions) -> Result<Map> {
        let index = u64::try_from(index).map_err(|_| NativeError::bad_parameter("the index must not be negative"))?;
        let timeout = options.timeout()?.unwrap_or_default();
        let limit = timeout.saturating_add(POLL_RESPONSE_TIME);
        let PollResult {
            commit_index,
            first_index,
            snapshot,
            log,
        } = agency.control().with_timeout(limit, || agency.poll(index, timeout))?;

        // This avoids `json!`, which copies values: a snapshot can be large.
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
    /// `agency.watch(path: string, changed: function, options?: map) -> boolean`
    ///
    /// `changed` receives the value (`()` if there is none) and returns true to end the watch, false or `()` to
    /// continue. Changes in quick succession may be reported as one. Returns whether `changed` ended the watch.
    /// Any error in `changed` stops the watch, including a missing key: use `?.` for a key that may not exist yet.
    /// If contact with the agency is lost meanwhile, the watch logs a warning and keeps trying until its timeout.
    /// A log entry may be downloaded twice, which only costs traffic.
    /// Option `timeout: seconds = 120`.
    /// Errors: `argument.invalid` if `changed` returns anything else; as for `get`; errors of `changed`.
    ///
    /// ```rhai
    /// agency::set("Shop/open", true);
    /// assert(agency::watch("Shop/open", |open| open == true, #{ timeout: 5 }));
    /// ```
    fn watch(ctx: &Call, agency: &mut AgencyClient, path: &str, changed: FnPtr, options: CallOptions) -> Result<bool> {
        agency.watch(path, options.timeout()?.unwrap_or_default(), |value| {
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
    /// `predicate` receives the value (`()` if there is none) and returns a boolean. A large value is downloaded once,
    /// and then kept up to date from the agency's log.
    /// The whole value is converted for each attempt, so give the narrowest path.
    /// Option `timeout: seconds = 120`.
    /// Errors: as for `wait::poll` and `get`; errors of `predicate`.
    /// arangosh equivalent: `waitFor` loops with `sleep`.
    ///
    /// ```rhai
    /// agency::set("Shop/stock", 7);
    /// assert::equal(agency::wait_until("Shop/stock", |stock| stock > 2, #{ timeout: 5 }), 7);
    /// ```
    fn wait_until(
        ctx: &Call,
        run: &Run,
        agency: &mut AgencyClient,
        path: &str,
        predicate: FnPtr,
        options: CallOptions,
    ) -> Result<Dynamic> {
        let mut reader = ValueReader::new(path).during("wait_until", path)?;
        let wait = Wait::new(run, &format!("a value of '{}'", reader.path()), &options)?;

        // The first change that a subscription reports is only its own start.
        let mut changes = agency.subscribe(&[path]);
        let mut has_started = false;
        let is_written = Cell::new(false);
        let pause = |duration| {
            is_written.set(changes.wait(duration)? && std::mem::replace(&mut has_started, true));
            Ok(())
        };

        let mut mirror = Mirror::default();
        let value = wait.until_with(run, pause, || {
            if is_written.take() {
                reader.note_write();
            }
            let stored = reader.read(|scope| mirror.read(agency, scope))?;
            let argument = || match &stored {
                Some(value) => script_value(run, value).inspect(|value| remember_if_secret(path, value)),
                None => Ok(Dynamic::UNIT),
            };
            condition(ctx, run, is_secret(path), || {
                let verdict: Dynamic = predicate.call_within_context(ctx, (argument()?,))?;
                match verdict.as_bool() {
                    Ok(true) => Ok(WaitAttempt::Done(argument()?)),
                    Ok(false) => Ok(WaitAttempt::NotYet(stored.as_ref().map(to_tree).unwrap_or_default())),
                    Err(type_name) => bail!("the predicate must return a boolean, not {type_name}"),
                }
            })
        });
        value.during("wait_until", path)
    }
}
