//! The verdict of a run.
//!
//! The engine's result alone does not decide whether a run has succeeded. `to_outcome` also considers limits, `exit`,
//! recorded failures, failed cleanups and failed suites.

use std::time::Duration;

use agencysh_control::Stop;
use agencysh_natives::NativeError;
use agencysh_natives::errors::explain::{Explainer, stop_error};
use agencysh_natives::testing::test::TestRegistry;
use agencysh_runtime::failures::Failures;
use rhai::{Dynamic, EvalAltResult};
use serde::de::DeserializeOwned;
use serde_json::Value;

use super::error::RunEnding;
use super::{Host, HostError, ScriptError, script_error};
use crate::host::kinds;

/// The result of a script that has succeeded. Every other ending is a [`HostError`].
#[derive(Debug, Clone)]
pub struct ScriptOutcome {
    /// Value of its last expression; `()` after `exit(0)`.
    pub value: Dynamic,
    /// Whether the script has called `exit(0)`, which also ends a session.
    pub(crate) has_exited: bool,
}

impl ScriptOutcome {
    /// The value as JSON. `()` becomes null, and a blob becomes an array of its bytes.
    ///
    /// # Errors
    /// Functions and custom types have no JSON form.
    pub fn to_json(&self) -> Result<Value, HostError> {
        crate::to_json(&self.value)
    }

    /// The value, converted to a Rust type.
    ///
    /// # Errors
    /// The value has another type, or no JSON form.
    pub fn deserialize<T: DeserializeOwned>(&self) -> Result<T, HostError> {
        from_result(self.to_json()?)
    }
}

/// Result of a run, or the error that ended it.
pub(crate) type RunResult = Result<ScriptOutcome, HostError>;

pub(super) fn from_result<T: DeserializeOwned>(result: Value) -> Result<T, HostError> {
    serde_json::from_value(result)
        .map_err(|error| NativeError::wrong_type(format!("the result has an unexpected type: {error}")).into())
}

impl Host {
    pub(crate) fn explainer(&self) -> Explainer<'_> {
        Explainer::new(&self.interpreter)
    }

    /// Decides the verdict of a run, for the command line and for all bindings.
    pub(super) fn to_outcome(&self, name: &str, result: Result<Dynamic, Box<EvalAltResult>>) -> RunResult {
        let outcome = self.outcome_with_failures(name, result);
        let failed_suite = self.take_failed_suite();

        let outcome = self.check_exit_code(outcome?)?;
        match failed_suite {
            // A script that calls `exit` has looked at the results of its suites, and has decided by itself.
            Some(error) if !outcome.has_exited => Err(error.with_ending(RunEnding::FailedSuite(outcome.value))),
            _ => Ok(outcome),
        }
    }

    pub(super) fn explain_error(&self, error: &EvalAltResult, name: &str) -> HostError {
        self.explainer().explain_run(error, name).into()
    }

    pub(super) fn check_exit_code(&self, outcome: ScriptOutcome) -> RunResult {
        match self.exit.exit_code() {
            None | Some(0) => Ok(outcome),
            Some(code) => Err(HostError::exit(code)),
        }
    }

    /// Removes the failures of the suites that this run has run by itself, and returns the first.
    fn take_failed_suite(&self) -> Option<HostError> {
        // They belong to the test or to the paused script that is still running.
        if self.is_paused() || self.context.extension::<TestRegistry>().name().is_some() {
            return None;
        }

        let failures = self.context.extension::<Failures>().take(|failure| failure.is_suite);
        let first = failures.first()?;
        Some(self.explainer().explain(&first.thrown(), &first.source).into())
    }

    /// Adds recorded failures and failed cleanups to the result of a script. They are errors even after `exit(0)`.
    fn outcome_with_failures(&self, name: &str, result: Result<Dynamic, Box<EvalAltResult>>) -> RunResult {
        let recorded = self
            .context
            .extension::<TestRegistry>()
            .take_failure(&self.context.extension());
        let outcome = match (self.outcome_of_script(name, result), recorded) {
            (Ok(_), Some(failure)) => Err(self.explainer().explain(&failure.thrown(), &failure.source).into()),
            (outcome, _) => outcome,
        };

        match (outcome, self.exit.failed_cleanups()) {
            (Ok(_), Some(failure)) => Err(HostError::from(ScriptError::new(kinds::CLEANUP_FAILED, failure))),
            (Err(error), Some(failure)) if script_error(&error).is_some() => {
                let mut error = error.into_script_error();
                error.message = format!("{}; {failure}", error.message);
                error.context.insert("cleanup".to_owned(), failure.into());
                Err(error.into())
            }
            (outcome, _) => outcome,
        }
    }

    /// Returns the limit or interrupt that fails a script although the engine has not reported it.
    ///
    /// The last statement may have exceeded the output limit, or an added function may have run past the deadline.
    /// After `exit`, only the output limit counts.
    fn unnoticed_stop(&self, result: &Result<Dynamic, Box<EvalAltResult>>) -> Option<Stop> {
        let control = &self.context.control;
        let is_over = control.is_stopped() || control.run_remaining() == Some(Duration::ZERO);
        if !is_over {
            return None;
        }
        if result.is_ok() {
            return control.check_run().err();
        }
        if self.exit.exit_code().is_some()
            && let Err(stop @ Stop::TooMuchOutput { .. }) = control.check_run()
        {
            return Some(stop);
        }
        None
    }

    /// Converts the result of a script, including `exit`.
    pub(super) fn outcome_of_script(&self, name: &str, result: Result<Dynamic, Box<EvalAltResult>>) -> RunResult {
        if let Some(stop) = self.unnoticed_stop(&result) {
            return Err(HostError::from(stop_error(stop)));
        }

        if let Some(mut error) = self.exit.error() {
            // The engine's error has a better location, unless it comes from a `catch` block that was refused.
            let traced = result.err().map(|last| self.explainer().explain_run(&last, name));
            let traced = traced.filter(|traced| traced.kind == error.kind || error.location.is_none());
            if let Some(traced) = traced {
                error.location = traced.location;
                error.trace = traced.trace;
            } else {
                error = self.interpreter.sources.with_original_locations(error);
            }
            error.is_abort = true;
            return Err(HostError::from(error));
        }

        if self.exit.exit_code().is_some() {
            return Ok(ScriptOutcome {
                value: Dynamic::UNIT,
                has_exited: true,
            });
        }

        match result {
            Ok(value) => Ok(ScriptOutcome {
                value: value.flatten(),
                has_exited: false,
            }),
            Err(error) => {
                let mut explained = self.explain_error(&error, name);
                // `eval` lets a script catch a syntax error.
                let inner = error.unwrap_inner();
                explained.error.is_abort = !inner.is_catchable() && !matches!(inner, EvalAltResult::ErrorParsing(..));
                Err(explained)
            }
        }
    }
}
