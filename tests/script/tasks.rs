//! Tasks under different seeds, and in runs that end early. `natives/task_test.rhai` has their other rules.

use std::collections::BTreeSet;
use std::sync::{Arc, Mutex, OnceLock};
use std::time::Duration;

use agencysh::{Host, HostBuilder, HostError, InterruptHandle, LaunchOptions, Limits, Stop};
use proptest::prelude::*;
use serde_json::{Value, json};

use crate::wait::TIMEOUT;

fn simulated(seed: u64) -> HostBuilder {
    Host::builder().target(LaunchOptions::simulated(3, 0, 0)).seed(seed)
}

fn eval(builder: HostBuilder, script: &str) -> Value {
    let outcome = builder.build().unwrap().eval(script);
    let outcome = outcome.unwrap_or_else(|error| panic!("{script}\n{}", error.report()));
    outcome.to_json().unwrap()
}

#[test]
fn some_seeds_lose_an_update_without_any_sleep() {
    let script = "agency::set(`n`, 0);
        let client = || agency::set(`n`, agency::get(`n`) + 1);
        task::all([client, client, client]);
        agency::get(`n`)";
    let totals = BTreeSet::from_iter((1..=20).map(|seed| eval(simulated(seed), script).as_i64().unwrap()));
    assert_eq!(totals, BTreeSet::from([1, 2, 3]));
}

/// Each write pushes a number of its own, and each cleanup counts itself.
const PROGRAM_PRELUDE: &str = r#"
    const trace = cell::create([]);
    const last = cell::create(0);
    fn note(what, number) { global::trace.modify(|| this.push([what, number, time::now()])); }
    fn next() { global::last.modify(|| { this += 1; this }) }

    fn write() {
        let number = next();
        note("begun", number);
        try { agency::push("list", number); note("written", number); } catch { note("failed", number); }
    }
    fn guarded(work) {
        let number = next();
        errors::finally(|| { note("entered", number); work.call(); }, || { write(); note("cleaned", number); });
    }
    fn caught(work) { try { work.call(); } catch (error) { note(error.message, 0); } }
    fn agent(index) { cluster::servers("agent")[index] }
"#;

fn statements() -> impl Strategy<Value = String> {
    let simple = prop_oneof![
        6 => Just("write();".to_owned()),
        2 => (0..300).prop_map(|millis| format!("time::sleep({millis} / 1000.0);")),
        1 => Just("note(`random`, random::range(0, 1000));".to_owned()),
        1 => Just("if true { throw `broken`; }".to_owned()),
        1 => (0..3).prop_map(|index| format!("agent({index}).restart();")),
        1 => (0..3).prop_map(|index| format!("cluster::lose_responses(agent({index}), 0.2);")),
    ];
    simple.prop_recursive(4, 40, 4, |inner| {
        let closure = prop::collection::vec(inner, 1..4).prop_map(|body| format!("|| {{ {} }}", body.join(" ")));
        let tasks =
            prop::collection::vec(closure.clone(), 2..4).prop_map(|all| format!("task::all([{}])", all.join(", ")));
        prop_oneof![
            closure.prop_map(|closure| format!("guarded({closure});")),
            tasks.clone().prop_map(|tasks| format!("{tasks};")),
            tasks.prop_map(|tasks| format!("caught(|| {tasks});")),
        ]
    })
}

#[test]
fn random_programs_repeat_write_once_and_clean_up_once() {
    let programs = prop::collection::vec(statements(), 3);
    proptest!(ProptestConfig::with_cases(24), |(seed in 0..1000_u64, bodies in programs)| {
        let tasks = Vec::from_iter(bodies.iter().map(|body| format!("|| guarded(|| {{ write(); {body} }})")));
        let tasks = tasks.join(", ");
        let script = format!(
            "{PROGRAM_PRELUDE} caught(|| task::all([{tasks}])); cluster::heal();
            [trace.get(), agency::get(`list`) ?? []]"
        );
        let result = eval(simulated(seed), &script);
        prop_assert_eq!(&eval(simulated(seed), &script), &result);

        let numbers = |what: &str| {
            let notes = result[0].as_array().unwrap().iter().filter(|note| note[0] == what);
            let mut numbers = Vec::from_iter(notes.map(|note| note[1].as_i64().unwrap()));
            numbers.sort_unstable();
            numbers
        };
        let list: Vec<i64> = serde_json::from_value(result[1].clone()).unwrap();
        let stored = BTreeSet::from_iter(list.iter().copied());
        prop_assert_eq!(stored.len(), list.len(), "a write was doubled");
        prop_assert!(numbers("written").iter().all(|number| stored.contains(number)), "a write was lost");
        prop_assert!(stored.iter().all(|number| numbers("begun").contains(number)));
        prop_assert_eq!(numbers("cleaned"), numbers("entered"));
    });
}

/// Runs `ending` in a task beside two others, one of them nested. Returns the output of their cleanups, and the error.
fn end_beside_cleanups(builder: HostBuilder, ending: &str) -> (String, HostError) {
    let output = Arc::new(Mutex::new(String::new()));
    let interrupts = Arc::new(OnceLock::<InterruptHandle>::new());
    let (printed, handle) = (Arc::clone(&output), Arc::clone(&interrupts));
    let builder = builder.output(move |text| match text.trim() {
        "signal" => handle.get().unwrap().interrupt(),
        text => printed.lock().unwrap().push_str(text),
    });
    let host = builder.build().unwrap();
    interrupts.set(host.interrupt_handle()).unwrap();

    let script = format!(
        "let waiting = cell::create(0);
        let wait = || {{ waiting.modify(|| this += 1); time::sleep(3600); }};
        let guarded = || errors::finally(wait, || {{ time::sleep(0.01); print(`clean`); }});
        let ending = || {{ wait::poll(|| waiting.get() == 2); {ending} }};
        try {{ task::all([guarded, || task::all([guarded]), ending]); }} catch {{ print(`caught`); }}"
    );
    let error = host.eval(&script).unwrap_err();
    let output = output.lock().unwrap().clone();
    (output, error)
}

#[test]
fn whatever_ends_the_run_reaches_all_tasks() {
    for builder in [Host::builder, || simulated(1)] {
        let (output, error) = end_beside_cleanups(builder(), "print(`signal`); time::sleep(3600)");
        assert_eq!(
            (output.as_str(), error.stop()),
            ("cleanclean", Some(&Stop::Interrupted))
        );

        let (output, error) = end_beside_cleanups(builder(), "exit(3)");
        assert_eq!((output.as_str(), error.exit_code()), ("cleanclean", Some(3)));

        let limits = Limits {
            operations: Some(100_000),
            ..Limits::default()
        };
        let (output, error) = end_beside_cleanups(builder().limits(limits), "loop {}");
        assert_eq!((output.as_str(), error.kind()), ("", "limit.operations"));
    }

    let (output, error) = end_beside_cleanups(simulated(1).deadline(Duration::from_secs(600)), "");
    assert_eq!((output.as_str(), error.stop()), ("cleanclean", Some(&Stop::Deadline)));
}

#[test]
fn an_exit_neither_hides_an_error_nor_is_lost_in_the_cleanup_of_another_task() {
    let host = simulated(1).build().unwrap();
    let hidden = "task::all([|| errors::finally(|| exit(0), || time::sleep(3)), || { time::sleep(1); throw `late` }])";
    assert!(host.eval(hidden).unwrap_err().message().contains("in task 2: late"));

    let lost = "let handled = || { try { errors::finally(|| throw `handled`, || time::sleep(3)); } catch {} };
        task::all([handled, || { time::sleep(1); exit(0) }])";
    host.eval(lost).unwrap();
}

#[test]
fn the_deadline_of_the_run_has_the_line_of_the_call() {
    let host = simulated(1).deadline(Duration::from_secs(600)).build().unwrap();
    assert_eq!(
        host.eval("1;\ntask::all([|| time::sleep(999)]);").unwrap_err().line(),
        Some(2)
    );
}

#[test]
fn modules_are_loaded_once_and_each_task_keeps_the_imports_of_its_blocks() {
    let builder = simulated(1)
        .deadline(TIMEOUT)
        .module_source("slow", "time::sleep(1); fn name() { `slow` }")
        .module_source("quick", "fn name() { `quick` }")
        .module_source("later", "fn after(seconds, work) { time::sleep(seconds); work.call() }");
    let script = r#"import "later" as later;
        let slow = || { import "slow" as m; later::after(2, || m::name()) };
        task::all([slow, slow, || { time::sleep(2); import "quick" as m; later::after(3, || m::name()) }])"#;
    assert_eq!(eval(builder, script), json!(["slow", "slow", "quick"]));
}
