//! The report of a failed test numbers its tasks, and names a lost update.

use crate::support::{Folder, assert_contains, test};

const LOCK: &str = include_str!("../../../../scripts/scenarios/lock_test.rhai");

/// Returns the report of a test file that has to fail.
fn report(script: &str, options: &[&str]) -> String {
    let folder = Folder::new();
    folder.file("race_test.rhai", script);
    let result = test(&folder, &[&["--no-dump"], options].concat());
    assert_eq!(result.code, Some(1), "{result:?}");
    format!("{}{}", result.stdout, result.stderr)
}

/// A test that fails after task 1 has set `n` to 1 between the two statements of task 2.
fn interleaved(first: &str, second: &str) -> String {
    format!(
        "fn cluster() {{ #{{ agents: 1 }} }}
        fn test_race() {{ agency::set(`n`, 0); let step = cell::create(0); task::all([
            || {{ wait::poll(|| step.get() == 1); agency::set(`n`, 1); step.set(2); }},
            || {{ {first}; step.set(1); wait::poll(|| step.get() == 2);
                {second}; }},
        ]); throw `failed`; }}"
    )
}

#[test]
fn a_lost_update_is_named_with_its_three_lines() {
    for backend in ["simulated", "embedded"] {
        let script = interleaved("let n = agency::get(`n`)", "agency::set(`n`, n + 5)");
        let report = report(&script, &["--backend", backend]);
        assert_contains(
            &report,
            "task 2 read n = 0 (race_test.rhai:4); task 1 changed it to 1 (:3); \
             task 2 overwrote that without a precondition (:5). Use agency::update.",
        );
        assert_contains(&report, "task 2: changes /arango/n from 1 to 5 (race_test.rhai:5)");
    }
}

#[test]
fn other_reads_and_waits_do_not_hide_a_lost_update() {
    for (first, second) in [
        (
            "agency::get(`n`)",
            "agency::watch(`other`, |value| false, #{ timeout: 1 }); agency::set(`n`, 5)",
        ),
        (
            "agency::get(`n`); agency::get(`m`)",
            r#"agency::write([[#{ "/arango": #{ n: 5 } }]])"#,
        ),
        ("agency::get(`n`)", "task::all([|| agency::set(`n`, 5)])"),
    ] {
        let script = interleaved(first, second);
        assert_contains(
            &report(&script, &[]),
            "task 2 read n = 0 (race_test.rhai:4); task 1 changed it to 1",
        );
    }
}

#[test]
fn a_write_that_loses_nothing_unseen_is_no_race() {
    for (first, second) in [
        ("agency::get(`n`)", "agency::set(`n`, agency::get(`n`) + 5)"),
        ("agency::get(`n`)", "agency::cas(`n`, 1, 5)"),
        ("agency::get(`n`)", "agency::increment(`n`)"),
        ("agency::get(`n`)", "agency::set(`other`, 5)"),
        ("agency::get(`other`)", "agency::set(`n`, 5)"),
    ] {
        let report = report(&interleaved(first, second), &[]);
        assert!(!report.contains("precondition ("), "{first}; {second}\n{report}");
    }
}

#[test]
fn a_lock_without_its_precondition_is_found_within_twenty_seeds() {
    let faulty = LOCK.replace(
        r#"agency::cas("Build/lock", (), name)"#,
        r#"!agency::exists("Build/lock") && agency::set("Build/lock", name) > 0"#,
    );
    let report = report(&faulty, &["--seed", "1", "--seeds", "20"]);
    assert_contains(&report, "the predicate fails for '/arango/Build/builders'");
    assert_contains(&report, "read Build/lock = () (race_test.rhai:8)");
}

#[test]
fn a_push_that_breaks_an_invariant_is_named() {
    let script = "fn cluster() { #{ agents: 1 } }
        fn enter(name) { if !agency::exists(`owners`) { time::sleep(1); agency::push(`owners`, name); } }
        fn test_race() {
            agency::always(`owners`, |all| (all ?? []).len() < 2, || task::all([|| enter(`a`), || enter(`b`)]));
        }";
    assert_contains(&report(script, &[]), "added its own change without a precondition (:2)");
}

#[test]
fn a_deferred_function_that_only_returns_its_work_fails_its_test() {
    let script = "fn cluster() { #{ agents: 1 } }
        fn test_false() { test::defer(|| false); }
        fn test_function() { test::defer(|| || agency::remove(`n`)); }";
    let report = report(script, &[]);
    assert_contains(&report, "a deferred function returned a function");
    assert_contains(&report, "1 passed, 1 failed");
}

#[test]
fn a_hook_that_only_returns_its_work_fails() {
    let script = "fn cluster() { #{ agents: 1 } } fn set_up() { || agency::remove(`n`) } fn test_a() {}";
    assert_contains(&report(script, &[]), "set_up returned a function");
}
