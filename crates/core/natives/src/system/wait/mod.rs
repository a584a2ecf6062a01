//! `wait`: waits for any condition, and retries any action.
//!
//! Servers, shards, logs and jobs have methods for the usual conditions. They all use the loop in `attempts`.

mod attempts;

use agencysh_client::AgencyClient;
use agencysh_control::Backoff;
use agencysh_runtime::masked;
use agencysh_runtime::prelude::*;
use agencysh_runtime::run_target::current_client;

use crate::LIBRARY;

pub(crate) use attempts::{Attempts, Wait, WaitAttempt, condition, is_over, without_values};

/// Returns `policy` with the changes in a map, whose keys are the options of `wait::set_backoff`.
///
/// # Errors
/// `argument.invalid` or `argument.type` for an unknown key or an invalid value.
pub fn changed_backoff(policy: Backoff, changes: Map) -> Result<Backoff> {
    let changes = CallOptions::new(changes, LIBRARY.options("wait::set_backoff"))?;
    let initial = changes.duration("initial")?;
    let max = changes.duration("max")?;

    // A bound that is not given yields to the one that is.
    let initial = initial.unwrap_or_else(|| policy.initial.min(max.unwrap_or(policy.max)));
    let max = max.unwrap_or_else(|| policy.max.max(initial));
    let factor = changes.number("factor")?.unwrap_or(policy.factor);
    ensure!(
        !initial.is_zero() && initial <= max,
        "'initial' and 'max' of a backoff must be greater than 0, and 'initial' at most 'max'"
    );
    ensure!(factor >= 1.0, "'factor' of a backoff must be at least 1, not {factor}");

    Ok(Backoff {
        initial,
        factor,
        max,
        jitter: changes.bool("jitter")?.unwrap_or(policy.jitter),
    })
}

/// Creates the wait that the options of `wait::poll` describe.
fn wait_with(ctx: &Call, run: &Run, default_label: &str, options: &CallOptions) -> Result<Wait> {
    let label = options.string("label")?;
    let mut wait = Wait::new(run, label.as_deref().unwrap_or(default_label), options)?;
    wait.kinds = options.strings("kinds")?.unwrap_or_default();
    if let Some(attempts) = options.int("attempts")? {
        wait.max_attempts = integer_in_range(attempts, 1, u32::MAX.into(), "attempts")?;
    }
    if let Some(changes) = options.map("backoff")? {
        wait.backoff = changed_backoff(wait.backoff, changes)?;
    }

    if let Some(paths) = options.strings("watch")? {
        let agency = match options.value("agency")? {
            Some(agency) => {
                let client = agency.clone().try_cast::<AgencyClient>();
                client.ok_or_else(|| wrong_type("option 'agency'", "an Agency", agency))?
            }
            None => current_client(Run::of(ctx)?.as_ref())?,
        };
        for path in &paths {
            AgencyClient::literal_path(path)?;
        }
        wait.changes = Some(agency.subscribe(&paths.iter().map(String::as_str).collect::<Vec<_>>()));
    }
    Ok(wait)
}

fn expect_function(value: &Dynamic) -> Result<FnPtr> {
    value.clone().try_cast().ok_or_else(|| {
        let found = masked(value);
        NativeError::wrong_type(format!(
            "a wait needs a function, not {found}; write || before the expression"
        ))
    })
}

/// Runs an operation within the option `timeout`, which may also be longer than the client's own.
pub fn within_timeout<T>(
    agency: &AgencyClient,
    options: &CallOptions,
    operation: impl FnOnce(&AgencyClient) -> Result<T>,
) -> Result<T> {
    let timeout = options.timeout()?.unwrap_or(agency.timeout());
    options.within_timeout(agency.control(), || operation(&agency.clone().with_timeout(timeout)))
}

#[natives("wait")]
pub mod natives {
    /// Calls a function until it returns `true`, for up to `timeout` seconds.
    ///
    /// `wait::poll(check: function, options?: map) -> ()`
    ///
    /// If `check` ends in a comparison, a timeout shows both operands. Otherwise it should return the observed state
    /// until then, such as a value or a description. A temporary error, such as a missing leader, an unreachable server
    /// or status 503, also means "not yet", and so does a missing key, or a member of `()`. If a call reads something
    /// under the name of a secret, such as `password`, all its values are masked.
    /// Option `timeout: seconds = 120`: it also limits the requests and pauses of the function.
    /// Option `label: string`: completes "waiting for …" in errors.
    /// Option `attempts: integer`: the maximum number of calls; no limit by default.
    /// Option `backoff: map`: options as for `wait::set_backoff`.
    /// Option `kinds: array`: further kinds of errors that count as temporary.
    /// Option `watch: array`: paths at which a change ends the pause.
    /// Option `agency: Agency`: in which to watch them; the current one by default.
    /// Errors: `wait.timeout`, or the kind of the temporary error that has lasted until the timeout, or
    /// `deadline.script`, each with `label`, `elapsed` and `reason` (what was seen last) in its context. If the last
    /// call has read a missing key or a member of `()`, the wait fails with that error instead. Other errors of `check`
    /// are passed on at once, and so is any error in the last of `attempts`.
    /// arangosh equivalent: `agencyMgr.waitFor(check, maxTries, onError)`.
    ///
    /// ```rhai
    /// agency::set("Shop/stock", 7);
    /// wait::poll(|| {
    ///     let stock = agency::get("Shop/stock");
    ///     if stock >= 5 { true } else { `only ${stock} in stock` }
    /// }, #{ label: "a delivery", timeout: 30 });
    /// ```
    fn poll(ctx: &Call, run: &Run, check: Dynamic, options: CallOptions) -> Result<()> {
        let check = expect_function(&check)?;
        wait_with(ctx, run, "the condition", &options)?.until(run, || {
            let is_secret = false;
            condition(ctx, run, is_secret, || {
                let seen: Dynamic = check.call_within_context(ctx, ())?;
                if seen.as_bool() == Ok(true) {
                    return Ok(WaitAttempt::Done(()));
                }
                Ok(WaitAttempt::NotYet(seen))
            })
        })
    }

    /// Calls a function again while it throws temporary errors or those in `kinds`, and returns its result.
    ///
    /// `wait::retry(action: function, options?: map) -> any`
    ///
    /// A request that has timed out may still have had its effect, so `action` must be safe to repeat. With a single
    /// attempt, this gives several steps one timeout. A missing key is not a temporary error.
    /// Options of `poll`.
    /// Errors: as for `wait::poll`.
    ///
    /// ```rhai
    /// let agent = cluster::find("agent1");
    /// let response = wait::retry(|| agent.request("GET", "/_api/version"), #{ attempts: 5 });
    /// assert::equal(response.code, 200);
    /// ```
    fn retry(ctx: &Call, run: &Run, action: Dynamic, options: CallOptions) -> Result<Dynamic> {
        let action = expect_function(&action)?;
        let wait = wait_with(ctx, run, "an attempt to succeed", &options)?;
        wait.until(run, || Ok(WaitAttempt::Done(action.call_within_context(ctx, ())?)))
    }

    /// Sets `initial`, `factor`, `max` and `jitter` for the pauses of all retries and waits; returns the former policy.
    ///
    /// `wait::set_backoff(options: map) -> map`
    ///
    /// An option that is not given stays as it is.
    /// Option `initial: seconds`: the first pause; 0.01 when a run starts.
    /// Option `factor: number`: the multiplier for each subsequent pause; 2 when a run starts.
    /// Option `max: seconds`: the longest pause; 0.5 when a run starts.
    /// Option `jitter: boolean`: shortens each pause at random by up to half, reproducibly in a seeded
    ///   simulation; true when a run starts.
    /// Errors: `argument.invalid` (10) unless 0 < `initial` ≤ `max` and `factor` ≥ 1.
    ///
    /// ```rhai
    /// let former = wait::set_backoff(#{ initial: 0.1, max: 2 });
    /// assert::equal(wait::set_backoff(former).max, 2.0);
    /// ```
    fn set_backoff(run: &Run, options: CallOptions) -> Result<Map> {
        let former = run.control.services().backoff();
        run.control
            .services()
            .set_backoff(changed_backoff(former, options.into_map())?);
        Ok(map_of([
            ("initial", former.initial.as_secs_f64().into()),
            ("factor", former.factor.into()),
            ("max", former.max.as_secs_f64().into()),
            ("jitter", former.jitter.into()),
        ]))
    }
}
