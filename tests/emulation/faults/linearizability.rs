//! Checks that a history is linearizable: one order of the operations explains all results.

use std::collections::BTreeMap;
use std::fmt::Write;

use todc_utils::{Action, History as Actions, WGLChecker};

use crate::faults::history::{Event, Key, Outcome};
use crate::faults::model::{KeyModel, with_step_limit};

/// Operations that the search may try for one key. Each can take a few hundred bytes.
const MAX_STEPS: u64 = 500_000;

/// Returns the keys whose history is not linearizable. Each key can be checked on its own.
pub fn violations(events: &[Event]) -> Vec<String> {
    let mut keys: BTreeMap<Key, Vec<&Event>> = BTreeMap::new();
    for event in events.iter().filter(|event| has_effect(event)) {
        keys.entry(event.key).or_default().push(event);
    }

    keys.into_iter()
        .filter_map(|(key, events)| violation(key, &events, MAX_STEPS))
        .collect()
}

fn violation(key: Key, events: &[&Event], max_steps: u64) -> Option<String> {
    let (is_linearizable, is_exhausted) = with_step_limit(max_steps, || is_linearizable(events));
    if is_linearizable {
        return None;
    }

    let problem = if is_exhausted {
        "has too many possible orders"
    } else {
        "is not linearizable"
    };
    Some(describe(key, problem, events))
}

/// Writes that were not applied have no effect on the history.
fn has_effect(event: &Event) -> bool {
    !matches!(event.outcome, Outcome::NotApplied)
}

/// The checker needs complete histories. So an operation with unknown outcome ends after all others:
/// it was applied at any time since it began, or never.
fn is_linearizable(events: &[&Event]) -> bool {
    let mut actions = Vec::new();
    for (process, event) in events.iter().enumerate() {
        let end = match event.outcome {
            Outcome::Unknown => u64::MAX,
            _ => event.end,
        };
        actions.push((event.begin, (process, Action::Call((*event).clone()))));
        actions.push((end, (process, Action::Response((*event).clone()))));
    }

    actions.sort_by_key(|(time, _)| *time);
    let actions = actions.into_iter().map(|(_, action)| action).collect();
    WGLChecker::<KeyModel>::is_linearizable(Actions::from_actions(actions))
}

fn describe(key: Key, problem: &str, events: &[&Event]) -> String {
    let mut text = format!("the history of {key:?} {problem}:\n");
    for event in events {
        let _ = writeln!(text, "  {event}");
    }
    text
}

mod tests {
    use super::*;
    use crate::faults::history::{Content, KeyKind, Operation};

    const KEY: Key = Key {
        kind: KeyKind::Counter,
        number: 0,
    };

    fn event(operation: Operation, outcome: Outcome, begin: u64, end: u64) -> Event {
        Event {
            client: 0,
            key: KEY,
            operation,
            outcome,
            id: None,
            index: None,
            begin,
            end,
        }
    }

    fn read(number: u64, begin: u64, end: u64) -> Event {
        let value = if number == 0 {
            Content::Missing
        } else {
            Content::Number(number)
        };
        event(Operation::Read, Outcome::Applied(Some(value)), begin, end)
    }

    fn is_linearizable_history(events: &[Event]) -> bool {
        violations(events).is_empty()
    }

    #[test]
    fn lost_and_duplicate_increments_are_found() {
        let once = event(Operation::Increment, Outcome::Applied(None), 0, 1);
        assert!(is_linearizable_history(&[once.clone(), read(1, 2, 3)]));
        assert!(!is_linearizable_history(&[once.clone(), read(0, 2, 3)]));
        assert!(!is_linearizable_history(&[once, read(2, 2, 3)]));
    }

    #[test]
    fn an_increment_with_unknown_outcome_is_applied_at_most_once() {
        let unknown = event(Operation::Increment, Outcome::Unknown, 0, 1);
        assert!(is_linearizable_history(&[unknown.clone(), read(0, 2, 3)]));
        assert!(is_linearizable_history(&[
            unknown.clone(),
            read(0, 2, 3),
            read(1, 4, 5)
        ]));
        assert!(!is_linearizable_history(&[
            unknown.clone(),
            read(1, 2, 3),
            read(0, 4, 5)
        ]));
        assert!(!is_linearizable_history(&[unknown, read(2, 2, 3)]));
    }

    /// Any subset of the unknown writes could explain the read, and none does.
    #[test]
    fn the_search_is_bounded() {
        let mut events: Vec<Event> = (1..=40)
            .map(|n| event(Operation::Set(n), Outcome::Unknown, n, n))
            .collect();
        events.push(read(99, 50, 51));
        let problem = violation(KEY, &Vec::from_iter(&events), 1000).unwrap();
        assert!(problem.contains("has too many possible orders"));
    }

    #[test]
    fn writes_that_were_not_applied_have_no_effect() {
        let not_applied = event(Operation::Increment, Outcome::NotApplied, 0, 1);
        assert!(is_linearizable_history(&[not_applied.clone(), read(0, 2, 3)]));
        assert!(!is_linearizable_history(&[not_applied, read(1, 2, 3)]));
    }

    #[test]
    fn a_swap_fails_only_if_the_value_differs() {
        let set = event(Operation::Set(7), Outcome::Applied(None), 0, 1);
        let swap = |outcome| {
            let old = Content::Number(7);
            event(Operation::Swap { old, new: 8 }, outcome, 2, 3)
        };
        assert!(is_linearizable_history(&[
            set.clone(),
            swap(Outcome::Applied(None)),
            read(8, 4, 5)
        ]));
        assert!(!is_linearizable_history(&[
            set.clone(),
            swap(Outcome::PreconditionFailed)
        ]));

        let set_before = event(Operation::Set(9), Outcome::Applied(None), 0, 3);
        assert!(is_linearizable_history(&[
            set,
            set_before,
            swap(Outcome::PreconditionFailed)
        ]));
    }
}
