//! The error of `task::all`: that of the first task that has failed, with what the others have left behind.
//!
//! The error is changed inside the wrappers that Rhai has put around it, so that it keeps its location and stack trace.

use agencysh_control::Task;
use agencysh_runtime::convert::string_member;
use agencysh_runtime::failures::{ErrorId, Failures, innermost};
use agencysh_runtime::into_plain;
use agencysh_runtime::prelude::*;
use agencysh_runtime::script::ExitRequest;
use agencysh_runtime::script::interpreter::Interpreter;
use rhai::EvalAltResult;

use crate::errors::caught::CaughtError;
use crate::errors::error_map;
use crate::errors::explain::Explainer;

/// The remedy for a change of a captured variable.
pub const CAPTURE_HINT: &str = "the variables that a task captures are constants: return the value, or share it in a \
    cell, as in `let count = cell::create(0);` and `count.modify(|| this += 1)`";

/// The reports of further tasks are only counted.
const MAX_REPORTS: usize = 10;

/// What has gone wrong in the tasks of one call.
#[derive(Default)]
pub(super) struct TaskFailures {
    /// The first error, and the number of its task.
    first: Option<(usize, Box<EvalAltResult>)>,
    /// The failed cleanups and unknown outcomes that no script has seen.
    reports: Vec<String>,
}

impl TaskFailures {
    pub(super) fn is_empty(&self) -> bool {
        self.first.is_none()
    }

    pub(super) fn set_first(&mut self, task: &Task, error: Box<EvalAltResult>) {
        self.first = Some((task.number(), error));
    }

    pub(super) fn add_report(&mut self, task: &Task, report: &str) {
        self.reports.push(format!("in {task}: {report}"));
    }

    /// Drops an error that is not the first, except for what it says about the state of the cluster.
    pub(super) fn add_later(&mut self, task: &Task, error: Box<EvalAltResult>) {
        let Ok(error) = CaughtError::catch(error.into()) else {
            return;
        };
        if error.kind() == "agency.unknown_outcome" {
            self.add_report(task, &error.message());
        } else if let Some(report) = error.context("cleanup") {
            self.add_report(task, &report);
        }
    }

    /// Fails with the first error, if there is one.
    pub(super) fn throw(self, ctx: &Call, run: &Run) -> Result<()> {
        let exit = run.extension::<ExitRequest>();
        let is_ending = exit.is_set() || run.control.check_run().is_err();
        let report = summarize(self.reports);

        match self.first {
            Some((number, mut error)) if !is_ending && error.unwrap_inner().is_catchable() => {
                let mut map = to_map(ctx, run, &error)?;
                add_context(&mut map, number, report);

                let id = run.extension::<Failures>().identify(run, &mut error);
                let inner = innermost(&mut error);
                *inner = EvalAltResult::ErrorRuntime(ErrorId::attach(Some(id), map), inner.position());
                Err(error.into())
            }
            // No script can see the error, so the report goes to whatever ends the run or the outer task.
            first => {
                if let Some(report) = report {
                    exit.add_failed_cleanup(report);
                }
                first.map_or(Ok(()), |(_, error)| Err(error.into()))
            }
        }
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
