//! The error of `task::all`: the first one that a task has raised, with what has gone wrong in the others.
//!
//! The error is changed inside the wrappers that Rhai has put around it, so that it keeps its location and stack trace.

use std::collections::HashMap;

use agencysh_control::{Stop, Task};
use agencysh_runtime::convert::string_member;
use agencysh_runtime::error::at_call;
use agencysh_runtime::failures::{ErrorId, Failures, innermost};
use agencysh_runtime::into_plain;
use agencysh_runtime::prelude::*;
use agencysh_runtime::script::ExitRequest;
use agencysh_runtime::script::interpreter::Interpreter;
use rhai::EvalAltResult;

use super::state::TaskState;
use crate::errors::caught::to_caught_map;
use crate::errors::error_map;
use crate::errors::explain::Explainer;
use crate::kinds;

/// The remedy for a change of a captured variable.
pub const CAPTURE_HINT: &str = "the variables that a task captures are constants: return the value, or share it in a \
    cell, as in `let count = cell::create(0);` and `count.modify(|| this += 1)`";

/// The reports of further tasks are only counted.
const MAX_REPORTS: usize = 10;

/// An error that has ended a task.
pub(super) struct TaskError {
    pub(super) task: Task,
    pub(super) error: Box<EvalAltResult>,
    pub(super) state: TaskState,
}

/// An error that is the task's own, unlike a cancellation, a skip, an `exit` or the end of the run.
struct OwnError {
    /// Orders the errors by the time at which they were raised. A cleanup can delay the end of their tasks.
    id: ErrorId,
    message: String,
    ended: TaskError,
}

/// What has gone wrong in the tasks of one call.
#[derive(Default)]
pub(super) struct TaskFailures {
    own: Vec<OwnError>,
    /// The first of the other errors.
    other: Option<TaskError>,
    /// The failed cleanups and unknown outcomes that no script has seen.
    reports: Vec<(Task, String)>,
}

impl TaskFailures {
    pub(super) fn add_report(&mut self, task: &Task, report: String) {
        self.reports.push((task.clone(), report));
    }

    pub(super) fn add_error(&mut self, run: &Run, mut ended: TaskError) {
        let map = to_caught_map(&ended.error).unwrap_or_default();
        let kind = string_member(&map, "kind");
        let is_stop = |kind: &str| run.control.check_run().is_err_and(|stop| stop.kind() == kind);
        if kind.is_none_or(|kind| kind == kinds::TEST_SKIPPED || is_stop(&kind)) || ended.state.has_exited() {
            self.other.get_or_insert(ended);
            return;
        }

        self.own.push(OwnError {
            id: run.extension::<Failures>().identify(run, &mut ended.error),
            message: string_member(&map, "message").unwrap_or_default(),
            ended,
        });
    }

    /// Fails with the first error, if there is one. All else that has gone wrong is reported with it.
    pub(super) fn throw(mut self, ctx: &Call, run: &Run) -> Result<()> {
        let exit = run.extension::<ExitRequest>();
        let stop = run.control.check_run().err();
        // The end of the run takes the place of any error.
        let is_run_ending = exit.is_set() || stop.as_ref().is_some_and(|stop| *stop != Stop::Cancelled);
        self.own.sort_by_key(|error| error.id);
        let thrown_count = if is_run_ending { 0 } else { 1 };
        let mut report = self.report(thrown_count);

        // A caller that has to end cannot see the report, which goes to whatever ends the run or the outer task.
        if (is_run_ending || stop.is_some())
            && let Some(report) = report.take()
        {
            exit.add_failed_cleanup(report);
        }

        let own = self.own.into_iter().take(thrown_count).next();
        let Some(TaskError { task, mut error, state }) = own.map(|own| own.ended).or(self.other) else {
            return stop.map_or(Ok(()), |stop| Err(stop.into()));
        };
        state.pass_on_failure(run);
        if is_run_ending || !error.unwrap_inner().is_catchable() {
            return Err(at_call(error, ctx).into());
        }

        let mut map = to_map(ctx, run, &error)?;
        // Skipping a test is no failure, so it must not hide one.
        if string_member(&map, "kind").as_deref() == Some(kinds::TEST_SKIPPED)
            && let Some(report) = report
        {
            return Err(NativeError::plain(kinds::CLEANUP_FAILED, &report).with_context("cleanup", report));
        }
        add_context(&mut map, task.number(), report);

        let id = run.extension::<Failures>().identify(run, &mut error);
        let inner = innermost(&mut error);
        *inner = EvalAltResult::ErrorRuntime(ErrorId::attach(Some(id), map), inner.position());
        Err(error.into())
    }

    /// Joins the reports and the errors, except for the first `thrown_count` of these.
    fn report(&self, thrown_count: usize) -> Option<String> {
        // An error can be the unknown outcome or the failed cleanup that its task has reported.
        let mut messages: HashMap<u64, &str> = HashMap::new();
        messages.extend(self.own.iter().map(|own| (own.ended.task.id(), own.message.as_str())));
        let is_new =
            |(task, report): &&(Task, String)| messages.get(&task.id()).is_none_or(|message| !message.contains(report));

        let errors = self.own.iter().skip(thrown_count);
        let errors = errors.map(|own| (&own.ended.task, &own.message));
        let reports = self.reports.iter().filter(is_new).map(|(task, report)| (task, report));
        let parts = reports.chain(errors).map(|(task, text)| format!("in {task}: {text}"));
        summarize(parts.collect())
    }
}

fn summarize(mut reports: Vec<String>) -> Option<String> {
    let omitted = reports.len().saturating_sub(MAX_REPORTS);
    if omitted > 0 {
        reports.truncate(MAX_REPORTS);
        reports.push(format!("and {omitted} more"));
    }
    if reports.is_empty() {
        None
    } else {
        Some(reports.join("; "))
    }
}

/// Returns the error map for an error that can be caught.
fn to_map(ctx: &Call, run: &Run, error: &EvalAltResult) -> Result<Map> {
    let inner = error.unwrap_inner();
    if let EvalAltResult::ErrorRuntime(thrown, _) = inner {
        let of_language = run.catalogue.language().and_then(|language| language.error_map(thrown));
        let thrown = of_language.map_or_else(|| into_plain(thrown.clone()), Dynamic::from);
        // A map with a kind keeps the members that the script has given it.
        return Ok(match thrown.try_cast_result::<Map>() {
            Ok(map) if map.contains_key("kind") && map.get("context").is_none_or(Dynamic::is_map) => {
                let mut complete = error_map(map.clone().into());
                complete.remove("context");
                complete.extend(map);
                complete
            }
            Ok(map) => error_map(map.into()),
            Err(other) => error_map(other),
        });
    }

    // Rhai's own errors have no context, and get their advice only while they are still Rhai's.
    let interpreter = Interpreter::of(run).upgrade().ok_or_else(Run::missing)?;
    let explained = Explainer::new(&interpreter).explain(error, ctx.call_source().unwrap_or_default());
    let mut map = NativeError::without_number(&explained.kind, explained.name, &explained.message).to_map();
    map.insert("context".into(), from_json(explained.context.into()));

    let is_change_of_constant = matches!(
        inner,
        EvalAltResult::ErrorAssignmentToConstant(..) | EvalAltResult::ErrorNonPureMethodCallOnConstant(..)
    );
    if is_change_of_constant {
        map.insert(
            "message".into(),
            format!("{}; {CAPTURE_HINT}", explained.message).into(),
        );
    } else if let Some(hint) = explained.hint {
        map.insert("hint".into(), hint.into());
    }
    Ok(map)
}

fn add_context(error: &mut Map, task: usize, report: Option<String>) {
    let context = error.remove("context").and_then(Dynamic::try_cast::<Map>);
    let mut context = context.unwrap_or_default();
    context.insert("task".into(), INT::try_from(task).unwrap_or(INT::MAX).into());

    if let Some(report) = report {
        for (map, key) in [(&mut *error, "message"), (&mut context, "cleanup")] {
            let text = match string_member(map, key) {
                Some(earlier) => format!("{earlier}; {report}"),
                None => report.clone(),
            };
            map.insert(key.into(), text.into());
        }
    }
    error.insert("context".into(), context.into());
}
