//! Sequential specification of a key for the linearizability checker.

use std::cell::Cell;

use todc_utils::Specification;

use crate::faults::history::{Content, Event, Operation, Outcome};

thread_local! {
    /// The checker has no limit and no state of its caller. Without steps, each operation is invalid, so it gives up.
    static STEPS_LEFT: Cell<u64> = const { Cell::new(0) };
}

/// Runs a check that tries at most `steps` operations. Also returns whether it has used them up.
pub fn with_step_limit<T>(steps: u64, check: impl FnOnce() -> T) -> (T, bool) {
    STEPS_LEFT.set(steps);
    (check(), STEPS_LEFT.get() == 0)
}

pub struct KeyModel;

impl Specification for KeyModel {
    type State = Content;
    type Operation = Event;

    fn init() -> Content {
        Content::Missing
    }

    /// An operation with unknown outcome is always valid. If it was never applied, the checker can put it last.
    fn apply(event: &Event, before: &Content) -> (bool, Content) {
        let Some(steps) = STEPS_LEFT.get().checked_sub(1) else {
            return (false, before.clone());
        };
        STEPS_LEFT.set(steps);

        let after = after(&event.operation, before);
        match &event.outcome {
            Outcome::Unknown => (true, after.unwrap_or_else(|| before.clone())),
            Outcome::PreconditionFailed => (after.is_none(), before.clone()),
            Outcome::Applied(value) => match after {
                Some(after) if value.as_ref().is_none_or(|value| *value == after) => (true, after),
                _ => (false, before.clone()),
            },
            Outcome::NotApplied => (false, before.clone()),
        }
    }
}

/// Returns the value after an operation, or nothing if its precondition fails.
fn after(operation: &Operation, before: &Content) -> Option<Content> {
    match operation {
        Operation::Increment => match before {
            Content::Number(number) => Some(Content::Number(number + 1)),
            _ => Some(Content::Number(1)),
        },
        Operation::Set(new) => Some(Content::Number(*new)),
        Operation::Swap { old, new } if old == before => Some(Content::Number(*new)),
        Operation::Swap { .. } => None,
        Operation::Push(element) => {
            let mut list = match before {
                Content::List(list) => list.clone(),
                _ => Vec::new(),
            };
            list.push(*element);
            Some(Content::List(list))
        }
        Operation::Read => Some(before.clone()),
    }
}
