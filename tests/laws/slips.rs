//! Law 4, *a slip destroys nothing*: `()`, an empty value or one of another type never widens a change, and never drops
//! a condition.
//!
//! The test asks for more than that: unless the table says that the value has a meaning, the call changes nothing.
//!
//! The slip may also be that the *stored* value has another type than the caller thinks. The tests for that put one
//! into the agency for the operations on keys, and check the transactions of all operations against one.

use agencysh_model::paths::{CURRENT_VERSION, PLAN_VERSION, TARGET_VERSION, ancestors};
use agencysh_store::store::transaction::apply;
use agencysh_store::{Store, overlap, segments};
use serde_json::{Value, json};

use crate::operation::{Code, Exemption, Operation, Subject};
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

#[test]
fn a_stored_value_of_another_type_is_kept() {
    let law = Law {
        test: "slips::",
        agents: 1,
        sampled_in_full: &[],
        sample_step: 1,
        cases: |_, operation| {
            let is_write = operation.effect.is_some() && !operation.is_exempt(Exemption::Slips);
            if is_write && operation.subject == Subject::Keys {
                vec![()]
            } else {
                Vec::new()
            }
        },
        check: |world, operation, ()| check_stored_values(world, operation),
    };
    law.check_table();
}

fn check_stored_values(world: &mut World, operation: &Operation) {
    let mut values = vec!["[#{ own: 1 }]"];
    if !operation.is_exempt(Exemption::StoredType) {
        values.extend([
            "#{ own: [1] }",
            "#{ own: #{ count: #{ kept: 1 }, list: #{ kept: 1 }, holders: #{} } }",
            "#{ own: #{ count: [1], list: `text`, holders: #{} } }",
        ]);
    }

    let read = |world: &World| agencysh::to_json(&world.other.value(r#"agency.get("Test")"#)).unwrap();
    for value in values {
        world.prepare(operation);
        world.other.run(&format!(r#"agency.set("Test", {value})"#));
        let before = read(world);

        drop(world.caller.eval(&operation.call()));

        assert_eq!(read(world), before);
    }
}

/// Another client may change a type right before the write, so the transaction itself has to refuse it.
#[test]
fn the_stored_types_are_preconditions() {
    let law = Law {
        test: "slips::",
        agents: 1,
        sampled_in_full: &[
            "agency::set",
            "agency::push",
            "state::update",
            "logs::create",
            "jobs::move_shard",
        ],
        sample_step: 3,
        cases: transactions_of,
        check: |_, _, transactions| transactions.iter().for_each(check_transaction),
    };
    law.check_table();
}

/// Returns one case with all transactions that an operation sends, or none if it does not write.
fn transactions_of(world: &mut World, operation: &Operation) -> Vec<Vec<Value>> {
    if operation.effect.is_none() || operation.is_exempt(Exemption::Slips) {
        return Vec::new();
    }

    let mut transactions = Vec::new();
    for request in world.requests_of(operation) {
        if request.is_write && request.path == "/_api/agency/write" {
            transactions.extend(serde_json::from_str::<Vec<Value>>(&request.body).unwrap());
        }
    }
    vec![transactions]
}

fn check_transaction(transaction: &Value) {
    for (path, operation) in transaction[0].as_object().unwrap() {
        for parent in ancestors(path) {
            assert_kept(transaction, parent, &json!(["kept"]));
        }

        let operator = operation["op"].as_str().unwrap_or("set");
        if operator == "increment" {
            assert_kept(transaction, path, &json!(["kept"]));
        }
        // Only its exact value would tell a version from a map, and to require that would break law 6.
        let is_version = [PLAN_VERSION, CURRENT_VERSION, TARGET_VERSION].contains(&path.as_str());
        if !["set", "delete"].contains(&operator) && !is_version {
            assert_kept(transaction, path, &json!({ "kept": 1 }));
        }
    }
}

/// Checks that a transaction keeps a value at `path`, even if its preconditions on all other keys hold.
fn assert_kept(transaction: &Value, path: &str, value: &Value) {
    let mut preconditions = transaction[1].as_object().unwrap().clone();
    preconditions.retain(|other, _| overlap(other, path));

    let keys = Vec::from_iter(segments(path));
    let tree = keys.iter().rfold(value.clone(), |tree, key| json!({ *key: tree }));
    let mut store = Store::from_value(tree.into());
    apply(&mut store, &json!([transaction[0], preconditions]).into());

    assert_eq!(json!(store.get(path)), *value, "{path} is lost by {transaction}");
}

#[test]
fn the_check_of_types_takes_no_read() {
    let mut world = World::start(Subject::Keys, 1, 1);
    for call in [
        r#"agency.set("Test/own/new/key", 1)"#,
        r#"agency.remove("Test/own/count")"#,
        r#"agency.push("Test/own/list", 1)"#,
        r#"agency.push("Test/own/new", 1)"#,
        r#"agency.cas("Test/own/new", (), 1)"#,
        r#"state::update(#{ "Test/own/list": #{ op: "pop" } }, #{ bump: ["Plan/Version"] })"#,
    ] {
        world.needs_reset = true;
        world.prepare(&Operation::default());
        let call = world.call(call, None);
        let paths = Vec::from_iter(call.requests.iter().map(|request| request.path.as_str()));
        assert!(
            call.result.is_ok() && !paths.contains(&"/_api/agency/read"),
            "{paths:?}"
        );
    }
}
