//! Law 4, *a slip destroys nothing*: `()`, an empty value or one of another type never widens a change, and never drops
//! a condition.
//!
//! The test asks for more than that: unless the table says that the value has a meaning, the call changes nothing.

use crate::operation::{Code, Exemption, Operation};
use crate::runner::Law;
use crate::world::World;

pub(crate) const ANY_VALUE: &[Code] = &["()", r#""""#, "[]", "#{}", "[()]", "true", "-1.5"];

#[test]
fn a_slip_changes_nothing() {
    let law = Law {
        test: "slips::",
        agents: 1,
        sampled_in_full: &[
            "agency::set",
            "agency::remove",
            "agency::cas",
            "state::update",
            "server::clear_fail_at",
            "servers::rolling_restart",
        ],
        sample_step: 4,
        cases,
        check: |world, row, call| check(world, row, call),
    };
    law.check_table();
}

/// Lists the calls that have a slip in one argument or option.
fn cases(_: &mut World, operation: &Operation) -> Vec<String> {
    let mut calls = Vec::new();
    if operation.is_exempt(Exemption::Slips) {
        return calls;
    }

    for (position, argument) in operation.arguments.iter().enumerate() {
        for slip in slips_of(operation, argument) {
            let mut changed = operation.clone();
            changed.arguments[position] = slip;
            calls.push(changed.call());
        }
    }
    for (position, (name, value)) in operation.options.iter().enumerate() {
        for slip in slips_of(operation, value) {
            let mut changed = operation.clone();
            changed.options[position] = (name, slip);
            calls.push(changed.call());
        }
    }
    calls
}

fn slips_of(operation: &Operation, argument: &str) -> Vec<String> {
    let mut slips = Vec::from_iter(ANY_VALUE.iter().map(|&value| value.to_owned()));

    // Rhai writes `()` into a string as nothing, so each key of a path may be missing. If it is the first one, the
    // result is a valid absolute path.
    if let Some(path) = argument.split('"').find(|text| text.starts_with("Test/")) {
        for key in path.split('/').skip(1) {
            slips.push(argument.replace(path, &path.replace(key, "")));
        }
    }

    slips.retain(|slip| slip != argument);
    for (_, values) in operation.accepted.iter().filter(|(original, _)| *original == argument) {
        slips.retain(|slip| !values.contains(&slip.as_str()));
    }
    slips
}

fn check(world: &mut World, operation: &Operation, call: &str) {
    world.prepare(operation);
    let before = (world.summary(), world.measure(operation));

    drop(world.caller.eval(call));

    assert_eq!((world.summary(), world.measure(operation)), before);
    world.needs_reset = operation.before.is_some();
}
