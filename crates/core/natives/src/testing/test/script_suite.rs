//! A suite that a script runs itself, without the test runner.
//!
//! `sequence` decides the order of hooks and tests. This module calls them, turns what they throw into failures, and
//! passes the result of each test to the script's callback.
//!
//! A suite is *contained* if the script is a harness that reports the results itself. Its failures then come with a
//! report as text and do not fail the run, and even an error that scripts cannot catch fails only one test.

use std::ops::ControlFlow;

use agencysh_runtime::failures::{ErrorId, Failures, RecordedFailure};
use agencysh_runtime::link::CurrentLine;
use agencysh_runtime::prelude::*;
use agencysh_runtime::script::debugger::pause_at_failure;
use agencysh_runtime::script::{ExitRequest, Location, ScriptError};
use agencysh_runtime::source::Sources;
use rhai::EvalAltResult;

use super::sequence::{self, Suite, TestStep};
use super::{TestRegistry, TestSuite};
use crate::NativeContext;
use crate::errors::error_map;
use crate::kinds;

/// A value that a test or hook has thrown.
#[derive(Clone)]
pub(super) struct PhaseFailure {
    phase: &'static str,
    error: Dynamic,
    /// The error as text, in a contained suite.
    report: Option<String>,
}

/// The outcome of one call of a test or hook. The default stands for a call that was not made.
#[derive(Default)]
struct PhaseOutcome {
    failure: Option<PhaseFailure>,
    seconds: FLOAT,
}

/// The durations of a test and its hooks, in seconds.
#[derive(Default)]
struct TestDurations {
    set_up: FLOAT,
    test: FLOAT,
    tear_down: FLOAT,
}

/// The run of a suite; see `test::run_suite`.
pub(super) struct ScriptSuite<'a, 'c> {
    ctx: &'a Call<'c>,
    run: &'a NativeContext,
    suite: &'a TestSuite,
    report: &'a FnPtr,
    is_contained: bool,
    /// Failures of `set_up_all` and `tear_down_all`.
    failures: Vec<PhaseFailure>,
    set_up_all_seconds: FLOAT,
    tear_down_all_seconds: FLOAT,
    /// The names of the tests that have failed.
    failed: Vec<String>,
    /// The error that ends the script; nothing is called after it.
    fatal: Option<Box<EvalAltResult>>,
}

impl<'a, 'c> ScriptSuite<'a, 'c> {
    /// Returns the result for the script. A failure is also recorded for the run, unless the suite is contained.
    pub(super) fn run(
        ctx: &'a Call<'c>,
        run: &'a NativeContext,
        suite: &'a TestSuite,
        report: &'a FnPtr,
        is_contained: bool,
    ) -> EngineResult<Map> {
        let mut this = Self {
            ctx,
            run,
            suite,
            report,
            is_contained,
            failures: Vec::new(),
            set_up_all_seconds: 0.0,
            tear_down_all_seconds: 0.0,
            failed: Vec::new(),
            fatal: None,
        };

        sequence::run_suite(&mut this, suite.tests.len());
        if let Some(error) = this.fatal {
            return Err(error);
        }

        let result = map_of([
            ("failures", to_array(&this.failures).into()),
            ("set_up_all", this.set_up_all_seconds.into()),
            ("tear_down_all", this.tear_down_all_seconds.into()),
        ]);
        this.failed
            .extend(this.failures.iter().map(|thrown| thrown.phase.to_owned()));
        if !is_contained && !this.failed.is_empty() {
            this.record_failure();
        }
        Ok(result)
    }

    /// Records one failure for the run, which names all tests and hooks that have failed.
    fn record_failure(&self) {
        let message = format!("a suite has failed in {}", self.failed.join(", "));
        let error = NativeError::plain(kinds::TEST_SUITE_FAILED, message).to_map();
        // The call itself is in jsunity.
        let line = self.run.extension::<CurrentLine>().get();
        let failures = self.run.extension::<Failures>();
        failures.record(RecordedFailure {
            error: ErrorId::attach(Some(failures.new_id(self.run)), error),
            position: line.as_ref().map_or(self.ctx.call_position(), |line| line.position),
            source: line.map_or_else(
                || self.ctx.call_source().unwrap_or_default().into(),
                |line| line.source.into(),
            ),
            is_suite: true,
        });
    }

    /// Calls a test or hook, and returns what it has thrown and its duration in seconds.
    ///
    /// An error that has to end the script is not returned, but stored in `fatal`. All later calls then do nothing.
    fn call(&mut self, phase: &'static str, function: &FnPtr, arguments: Vec<Dynamic>) -> PhaseOutcome {
        if self.fatal.is_some() {
            return PhaseOutcome::default();
        }

        let environment = self.run.control.environment();
        let begin = environment.now();
        let result = function.call_within_context::<Dynamic>(self.ctx, arguments);
        let seconds = environment.since(begin).as_secs_f64();
        let Err(error) = result else {
            return PhaseOutcome { failure: None, seconds };
        };

        // The error is handled here, so it must not count a second time as a recorded failure.
        let failures = self.run.extension::<Failures>();
        failures.withdraw(failures.id_of(&error));
        let report = if self.is_contained {
            Some(self.recover_and_describe(&error))
        } else {
            None
        };
        let has_ended = self.run.control.is_stopped() || self.run.extension::<ExitRequest>().is_set();
        let is_recoverable = self.is_contained || error.unwrap_inner().is_catchable();
        if has_ended || !is_recoverable {
            self.fatal = Some(error);
            return PhaseOutcome { failure: None, seconds };
        }

        pause_at_failure(self.run, || {
            self.explain(&error).filter(|error| error.kind != kinds::TEST_SKIPPED)
        });

        let error = match error.unwrap_inner() {
            EvalAltResult::ErrorRuntime(value, _) => value.clone(),
            other => other.to_string().into(),
        };
        PhaseOutcome {
            failure: Some(PhaseFailure { phase, error, report }),
            seconds,
        }
    }

    /// Lets the host add location, stack trace and hint to an error. Returns `None` if it lacks that service.
    fn explain(&self, error: &EvalAltResult) -> Option<ScriptError> {
        let registry = self.run.extension::<TestRegistry>();
        registry
            .services
            .get()?
            .explain(error, self.ctx.call_source().unwrap_or_default())
    }

    /// Returns the report of an error, and lets the run go on if the error has aborted it.
    fn recover_and_describe(&self, error: &EvalAltResult) -> String {
        let explained = match self.run.extension::<ExitRequest>().recover(kinds::PORT_UNSUPPORTED) {
            Some(abort) => Some(self.run.extension::<Sources>().with_original_locations(abort)),
            None => self.explain(error),
        };
        let Some(mut explained) = explained else {
            return agencysh_logging::secrets::mask(&error.to_string());
        };

        if let Some(language) = self.run.catalogue.language() {
            let is_of_runner = |call: &Location| language.is_test_runner(&call.source);
            explained
                .trace
                .retain(|frame| !frame.location.as_ref().is_some_and(is_of_runner));
        }
        explained.without_secrets().report()
    }

    /// Turns a failure that was recorded during a test into a failure of that test.
    fn recover_from_recorded(&self, recorded: RecordedFailure) -> PhaseFailure {
        let report = if self.is_contained {
            Some(self.recover_and_describe(&recorded.thrown()))
        } else {
            None
        };
        PhaseFailure {
            phase: "test",
            error: recorded.error,
            report,
        }
    }

    /// Like `call`, for a hook, which gets the name of `test` if there is one. A missing hook passes in no time.
    fn call_hook(&mut self, hook: &'static str, test: Option<&str>) -> PhaseOutcome {
        let function = self
            .suite
            .hooks
            .get(hook)
            .and_then(|hook| hook.clone().try_cast::<FnPtr>());
        let Some(function) = function else {
            return PhaseOutcome::default();
        };

        let arguments = match test {
            Some(name) => vec![name.to_owned().into()],
            None => Vec::new(),
        };
        self.call(hook, &function, arguments)
    }

    /// Decides the verdict of a test and passes it to the script's callback, whose errors are fatal.
    ///
    /// `test::skip` throws, so a skip arrives as the first of `failures`. Any further failure still fails the test.
    fn report(&mut self, name: &str, mut failures: Vec<PhaseFailure>, durations: TestDurations) {
        if self.fatal.is_some() {
            return;
        }

        let skip_reason = failures.first().and_then(skip_reason);
        if skip_reason.is_some() {
            failures.remove(0);
        }
        let verdict = match (failures.is_empty(), &skip_reason) {
            (false, _) => "failed",
            (true, Some(_)) => "skipped",
            (true, None) => "passed",
        };
        if !failures.is_empty() {
            self.failed.push(name.to_owned());
        }

        let result = map_of([
            ("name", name.to_owned().into()),
            ("verdict", verdict.into()),
            ("failures", to_array(&failures).into()),
            ("skip_reason", skip_reason.unwrap_or_default()),
            ("set_up", durations.set_up.into()),
            ("duration", durations.test.into()),
            ("tear_down", durations.tear_down.into()),
        ]);
        self.fatal = self.report.call_within_context::<Dynamic>(self.ctx, (result,)).err();
    }
}

impl Suite for ScriptSuite<'_, '_> {
    type Failure = PhaseFailure;

    fn set_up_all(&mut self) -> Option<PhaseFailure> {
        let PhaseOutcome { failure, seconds } = self.call_hook("set_up_all", None);
        self.set_up_all_seconds = seconds;
        failure
    }

    fn end_all(&mut self, failure: PhaseFailure) {
        let suite = self.suite;
        for (name, _) in &suite.tests {
            self.report(name, vec![failure.clone()], TestDurations::default());
        }
        if skip_reason(&failure).is_none() {
            self.failures.push(failure);
        }
    }

    fn run_test(&mut self, index: usize) -> ControlFlow<()> {
        let suite = self.suite;
        let run = self.run;
        let (name, function) = &suite.tests[index];
        let mut failures = Vec::new();
        let mut durations = TestDurations::default();
        let record = self.run.extension::<Failures>();
        let mut run_step = |step| {
            let PhaseOutcome { failure, seconds } = match step {
                TestStep::SetUp => self.call_hook("set_up", Some(name)),
                TestStep::Test => self.call("test", function, Vec::new()),
                TestStep::TearDown => self.call_hook("tear_down", Some(name)),
            };
            match step {
                TestStep::SetUp => durations.set_up = seconds,
                TestStep::Test => durations.test = seconds,
                TestStep::TearDown => durations.tear_down = seconds,
            }
            let has_passed = failure.is_none();
            failures.extend(failure);
            has_passed
        };
        let recorded_failures = record.collect_during(|| sequence::run_test(run, &mut run_step));

        // Failures that were recorded without ending their step also fail the test.
        for recorded in recorded_failures {
            failures.push(self.recover_from_recorded(recorded));
        }

        self.report(name, failures, durations);
        if self.fatal.is_some() {
            ControlFlow::Break(())
        } else {
            ControlFlow::Continue(())
        }
    }

    fn tear_down_all(&mut self) {
        let PhaseOutcome { failure, seconds } = self.call_hook("tear_down_all", None);
        self.tear_down_all_seconds = seconds;
        self.failures.extend(failure);
    }
}

/// Returns the reason if the function called `test::skip`. In `tear_down` it is too late to skip, so that fails.
fn skip_reason(thrown: &PhaseFailure) -> Option<Dynamic> {
    let mut error = error_map(thrown.error.clone());
    let is_skip = error
        .get("kind")
        .is_some_and(|kind| kind.to_string() == kinds::TEST_SKIPPED);
    if !is_skip || thrown.phase == "tear_down" {
        return None;
    }
    error.remove("message")
}

fn to_array(failures: &[PhaseFailure]) -> Array {
    failures
        .iter()
        .map(|thrown| {
            map_of([
                ("phase", thrown.phase.into()),
                ("error", thrown.error.clone()),
                ("report", thrown.report.clone().map_or(Dynamic::UNIT, Dynamic::from)),
            ])
            .into()
        })
        .collect()
}
