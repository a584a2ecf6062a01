//! The identity of errors, and the record of the failures after which a run has continued.
//!
//! Each error gets a number, which is the tag of the thrown value. So it stays the same error if a script catches it,
//! changes its message and throws it again. Rhai's own errors have no value to carry a number, so the run keeps theirs
//! by the place at which they were raised.
//!
//! The numbers also order errors against requests that the emulator does not support. A test that fails after such a
//! request is "unsupported", since the failure may be a consequence. But a cleanup may send one while an earlier error
//! is still on its way up, and that error is a real failure. So the order is noted when an error is raised.

use std::collections::BTreeMap;
use std::error::Error;
use std::sync::atomic::{AtomicUsize, Ordering};
use std::sync::{Arc, Mutex, OnceLock};

use rhai::{EvalAltResult, Position};

use crate::prelude::*;

/// A script may catch any number of errors, so only the latest of the embedding program's are kept.
const MAX_FOREIGN_ERRORS: usize = 16;

/// The number of an error in its run. A later error has a higher one.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
pub struct ErrorId(i32);

impl ErrorId {
    /// Returns the number of a thrown or caught value.
    pub fn of(value: &Dynamic) -> Option<Self> {
        // Rhai's default tag is 0, so numbers start at 1.
        let tag = value.tag();
        if tag > 0 { Some(Self(tag)) } else { None }
    }

    /// Tags `value` with `id`, so that it counts as the same error. `None` clears the tag.
    pub fn attach(id: Option<Self>, value: impl Into<Dynamic>) -> Dynamic {
        let mut value = value.into();
        value.set_tag(id.map_or(0, |id| id.0));
        value
    }
}

/// An error of the embedding program. It is equal only to its clones.
#[derive(Debug, Clone)]
pub(crate) struct ForeignError(pub(crate) Arc<dyn Error + Send + Sync>);

impl PartialEq for ForeignError {
    fn eq(&self, other: &Self) -> bool {
        Arc::ptr_eq(&self.0, &other.0)
    }
}

/// A failure that counts although the script has gone on.
#[derive(Debug, Clone)]
pub struct RecordedFailure {
    /// The error map, with its [`ErrorId`].
    pub error: Dynamic,
    /// The name of the script in which it was recorded.
    pub source: String,
    /// The position in that script.
    pub position: Position,
    /// True for the summary of a suite that the script has run, and whose failures it has reported itself.
    pub is_suite: bool,
}

impl RecordedFailure {
    /// Returns the error as if it had been thrown at its position.
    pub fn thrown(&self) -> EvalAltResult {
        EvalAltResult::ErrorRuntime(self.error.clone(), self.position)
    }
}

/// The errors and the recorded failures of a run.
#[derive(Default)]
pub struct Failures {
    numbers: Mutex<Numbers>,
    /// Tells whether the emulator has supported all requests of the current test so far.
    is_all_supported: OnceLock<fn(&Run) -> bool>,
    recorded: Mutex<Vec<RecordedFailure>>,
    /// The number of conditions of waits that are being evaluated.
    conditions: AtomicUsize,
}

#[derive(Default)]
struct Numbers {
    /// The number of the most recent error; 0 before the first.
    latest: i32,
    /// The most recent error that was raised while all requests of its test were still supported.
    latest_before_unsupported: Option<ErrorId>,
    /// The numbers of Rhai's own errors, by [`place`].
    of_engine: BTreeMap<Option<Position>, ErrorId>,
    foreign: BTreeMap<ErrorId, ForeignError>,
}

/// Returns the position that identifies one of Rhai's own errors.
///
/// An error that cannot be caught has none, because Rhai overwrites its position in each caller. It needs none either,
/// since a run has at most one such error.
fn place(error: &EvalAltResult) -> Option<Position> {
    if error.is_catchable() {
        Some(error.position())
    } else {
        None
    }
}

/// Returns the original error inside the wrappers that Rhai adds for each function and module that it leaves.
pub fn innermost(error: &mut EvalAltResult) -> &mut EvalAltResult {
    match error {
        EvalAltResult::ErrorInFunctionCall(_, _, inner, _) | EvalAltResult::ErrorInModule(_, inner, _) => {
            innermost(inner)
        }
        other => other,
    }
}

impl Failures {
    /// Returns the number for an error that is raised now.
    pub fn new_id(&self, run: &Run) -> ErrorId {
        let is_all_supported = self.is_all_supported.get().is_some_and(|check| check(run));
        let mut numbers = lock(&self.numbers);
        numbers.latest = numbers.latest.checked_add(1).unwrap_or(1);
        let id = ErrorId(numbers.latest);
        if is_all_supported {
            numbers.latest_before_unsupported = Some(id);
        }
        id
    }

    /// Returns the number of an error, if it has one already.
    pub fn id_of(&self, error: &EvalAltResult) -> Option<ErrorId> {
        match error.unwrap_inner() {
            EvalAltResult::ErrorRuntime(thrown, _) => ErrorId::of(thrown),
            other => lock(&self.numbers).of_engine.get(&place(other)).copied(),
        }
    }

    /// Returns the number of an error, and gives it one if it has none.
    pub fn identify(&self, run: &Run, error: &mut EvalAltResult) -> ErrorId {
        self.id_of(error).unwrap_or_else(|| {
            let id = self.new_id(run);
            self.set_id(error, id);
            id
        })
    }

    /// Assigns a number to an error, replacing any that it had.
    pub fn set_id(&self, error: &mut EvalAltResult, id: ErrorId) {
        match innermost(error) {
            EvalAltResult::ErrorRuntime(thrown, _) => *thrown = ErrorId::attach(Some(id), thrown.take()),
            other => {
                lock(&self.numbers).of_engine.insert(place(other), id);
            }
        }
    }

    /// Begins a test or a hook, so that one of Rhai's errors gets a new number even at a place that has failed before.
    /// Only the `is_all_supported` of the first call is kept.
    pub fn observe(&self, is_all_supported: fn(&Run) -> bool) {
        self.is_all_supported.get_or_init(|| is_all_supported);
        lock(&self.numbers).of_engine.clear();
    }

    /// Returns whether an error was raised before the first unsupported request of its test.
    pub fn precedes_unsupported(&self, id: ErrorId) -> bool {
        let latest = lock(&self.numbers).latest_before_unsupported;
        latest.is_some_and(|latest| id <= latest)
    }

    /// Stores the cause of the error `id`, which a script's error map cannot hold. The oldest cause may be evicted.
    pub(crate) fn keep_foreign(&self, id: ErrorId, error: ForeignError) {
        let foreign = &mut lock(&self.numbers).foreign;
        foreign.insert(id, error);
        if foreign.len() > MAX_FOREIGN_ERRORS {
            foreign.pop_first();
        }
    }

    pub(crate) fn foreign(&self, id: ErrorId) -> Option<ForeignError> {
        lock(&self.numbers).foreign.get(&id).cloned()
    }

    /// Records a failure. It replaces an earlier record of the same error.
    pub fn record(&self, failure: RecordedFailure) {
        self.withdraw(ErrorId::of(&failure.error));
        lock(&self.recorded).push(failure);
    }

    /// Records an error that is about to be thrown, so that it counts even if the script catches it.
    pub fn record_even_if_caught(
        &self,
        run: &Run,
        error: NativeError,
        source: Option<&str>,
        position: Position,
    ) -> NativeError {
        let id = Some(self.new_id(run));
        let mut map = error.to_map();
        let hint = format!(
            "catching this error does not undo it; if it is expected, use `assert::throws(action, \"{}\")`",
            error.kind()
        );
        map.insert("hint".into(), hint.into());
        self.record(RecordedFailure {
            error: ErrorId::attach(id, map),
            source: source.unwrap_or_default().to_owned(),
            position,
            is_suite: false,
        });
        error.with_id(id)
    }

    /// Removes the record of an error that was expected, or that is reported anyway.
    pub fn withdraw(&self, id: Option<ErrorId>) {
        if id.is_some() {
            lock(&self.recorded).retain(|failure| ErrorId::of(&failure.error) != id);
        }
    }

    /// Returns the number of recorded failures.
    pub fn count(&self) -> usize {
        lock(&self.recorded).len()
    }

    /// Returns the first recorded failure that is `wanted`.
    pub fn find(&self, wanted: impl Fn(&RecordedFailure) -> bool) -> Option<RecordedFailure> {
        lock(&self.recorded).iter().find(|failure| wanted(failure)).cloned()
    }

    /// Removes and returns the recorded failures that are `wanted`.
    pub fn take(&self, wanted: impl Fn(&RecordedFailure) -> bool) -> Vec<RecordedFailure> {
        lock(&self.recorded).extract_if(.., |failure| wanted(failure)).collect()
    }

    /// Calls `work`, and returns the failures that it has recorded instead of keeping them.
    pub fn collect_during(&self, work: impl FnOnce()) -> Vec<RecordedFailure> {
        let outer = self.take(|_| true);
        work();
        std::mem::replace(&mut *lock(&self.recorded), outer)
    }

    /// Evaluates the condition of a wait, which may compare values that do not exist yet.
    pub fn in_condition<T>(&self, evaluate: impl FnOnce() -> T) -> T {
        /// Restores the counter even if a function of the embedding program panics, since the host stays usable.
        struct Leave<'a>(&'a AtomicUsize);
        impl Drop for Leave<'_> {
            fn drop(&mut self) {
                self.0.fetch_sub(1, Ordering::Relaxed);
            }
        }

        self.conditions.fetch_add(1, Ordering::Relaxed);
        let _leave = Leave(&self.conditions);
        evaluate()
    }

    pub(crate) fn is_in_condition(&self) -> bool {
        self.conditions() > 0
    }

    pub(crate) fn conditions(&self) -> usize {
        self.conditions.load(Ordering::Relaxed)
    }

    pub(crate) fn replace_conditions(&self, count: usize) -> usize {
        self.conditions.swap(count, Ordering::Relaxed)
    }
}
