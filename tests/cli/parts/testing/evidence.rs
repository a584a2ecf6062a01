//! No test passes because a key is missing or a value is of another type, or because an error was caught.

use crate::support::{AGENT, Folder, agencysh_in, assert_contains, test};

const VALUES: &str = r#"let health = #{ Status: "FAILED", term: "7" }; let all = [health]; let none = health?.none;"#;

/// Runs each body as a test. `Some` has a part of its failure; `None` means that it passes.
fn assert_verdicts(cases: &[(&str, Option<&str>)]) {
    let folder = Folder::new();
    let tests = cases.iter().enumerate();
    let tests = tests.map(|(number, (body, _))| format!("fn test_{number}_() {{ {VALUES}\n{body};\n() }}\n"));
    folder.file("a_test.rhai", format!("{AGENT}\n{}", String::from_iter(tests)));
    let result = test(&folder, &["--no-dump", "--report", "jsonl"]);
    assert!(!result.stdout.contains("warning."), "{result:?}");

    for (number, (body, failure)) in cases.iter().enumerate() {
        let name = format!("\"test_{number}_\"");
        let line = result.stdout.lines().rfind(|line| line.contains(&name)).unwrap();
        let verdict = if failure.is_some() { "failed" } else { "passed" };
        let is_right = line.contains(&format!("\"verdict\":\"{verdict}\"")) && line.contains(failure.unwrap_or(""));
        assert!(is_right, "{body}\n{line}");
    }
}

#[test]
fn a_missing_key_fails_a_test_wherever_it_is_read() {
    let near = Some(r#"has no key \"status\"; did you mean \"Status\"?"#);
    assert_verdicts(&[
        (r#"assert(health.status != "FAILED")"#, near),
        (r#"let is_up = all[0].status != "FAILED"; assert(is_up)"#, near),
        (r#"assert::soft(|| all.all(|one| one.status != "FAILED"))"#, near),
        (
            r#"let tree = json::tree(health.to_json()); assert::equal(tree.status, none)"#,
            near,
        ),
        (
            "assert::equal(json::tree(health.to_json()).status, none)",
            Some("script.unknown_key"),
        ),
        (r#"wait::poll(|| health.status != "FAILED", #{ timeout: 3 })"#, near),
        (
            r#"agency::current().wait_until("x", |x| health.status == 1, #{ timeout: 3 })"#,
            near,
        ),
        ("wait::retry(|| { health.status; })", Some("script.unknown_key")),
        ("assert::throws(|| health.status)", Some("a mistake in the test")),
        (r#"assert::throws(|| health.status, "script.unknown_key")"#, None),
        (
            "assert::equal(health.status, ()); assert(() == health.status); assert::equal(none, none)",
            None,
        ),
        (
            "let tries = 0; wait::poll(|| { tries += 1; if tries == 3 { health.up = true; } health.up })",
            None,
        ),
        (
            r#"assert(!agency::current().watch("x", |x| health.status == 1, #{ timeout: 3 }))"#,
            near,
        ),
    ]);
}

#[test]
fn a_wait_fails_with_the_missing_key_of_its_last_attempt() {
    let cases = [
        ("wait::poll(|| health.up, limit)", "script.unknown_key"),
        ("wait::poll(|| health.up, #{ attempts: 2 })", "script.unknown_key"),
        (
            "{ let pause = 0; wait::poll(|| { sleep(pause); pause = 9; health.up }, #{ timeout: 3 }) }",
            "script.unknown_key",
        ),
        ("wait::poll(|| all.some(|one| one.up), limit)", "script.unknown_key"),
        ("wait::poll(|| wait::poll(|| health.up), limit)", "script.unknown_key"),
        ("wait::retry(|| wait::poll(|| health.up), limit)", "script.unknown_key"),
        (
            "time::with_deadline(3, || wait::poll(|| health.up))",
            "script.unknown_key",
        ),
        (
            "agency::current().wait_until(`x`, |x| health.up, limit)",
            "script.unknown_key",
        ),
        // Only the first attempt reads the key.
        ("wait::poll(|| all.pop() != () && health.up, limit)", "wait.timeout"),
    ];
    let bodies =
        cases.map(|(wait, kind)| format!("let limit = #{{ timeout: 3 }}; assert::throws(|| {wait}, {kind:?})"));
    assert_verdicts(&bodies.each_ref().map(|body| (body.as_str(), None)));
}

#[test]
fn the_callback_of_a_watch_is_not_a_condition() {
    assert_verdicts(&[
        (
            "let a = agency::current(); assert(a.watch(`x`, |x| { a.set(`x`, 1); x == 1 || health.up }))",
            Some("script.unknown_key"),
        ),
        (
            "assert(!agency::current().watch(`y`, |y| health.term > 5, #{ timeout: 3 }))",
            Some("script.unlike_values"),
        ),
        (
            "assert(!agency::current().watch(`y`, |y| y?.up, #{ timeout: 3 }))",
            None,
        ),
    ]);
}

#[test]
fn an_assertion_does_not_rest_on_a_number_and_its_digits() {
    let digits = Some("only because a number differs from the string of its digits");
    assert_verdicts(&[
        ("assert(health.term != 7)", digits),
        ("assert(!([7, 1] == [health.term, 1]))", digits),
        ("assert(7 !in [health.term, 1])", digits),
        (
            "assert(#{ id: 7.0, up: true } != #{ id: health.term, up: true })",
            digits,
        ),
        ("let ids = [7]; assert(!(health?.term in ids))", digits),
        ("assert(!health.values().contains(7))", digits),
        (r#"assert(!json::tree("[7]").contains(health.term))"#, digits),
        ("assert(!all.some(|one| one.term == 7))", digits),
        (
            r#"assert(!health.values().contains("GOOD") && !health.Status.contains("x"))"#,
            None,
        ),
        (
            "let own = #{ contains: |x| x == 7 }; assert(!own.contains(7))",
            Some("is false"),
        ),
        (
            "let keys = [0, 1]; assert(![[1], [1]][keys.shift()].contains(keys.shift()))",
            Some("is false"),
        ),
        (
            "assert(health.term != 8); assert(2.5 != 2); assert(7 !in []); assert(7 !in [none, 1])",
            None,
        ),
        (
            r#"assert(health.term != 7 || health.term == "7"); assert(none != "FAILED")"#,
            None,
        ),
        (r#"assert(cluster::current().leader() != "dbserver9")"#, None),
    ]);
}

#[test]
fn a_test_orders_only_alike_values_unless_it_waits() {
    assert_verdicts(&[
        ("if health.length > 0 { throw 1; }", Some("did you mean len()?")),
        ("if health?.lag > 0 { throw 1; }", Some("compares () with an integer")),
        ("try { print(health.term < 9); } catch {}", Some("script.unlike_values")),
        ("print(wait::retry(|| none >= none))", Some("script.unlike_values")),
        (
            "wait::retry(|| assert(!(health.term > 5)), #{ kinds: [`assert.is_true`] })",
            Some("script.unlike_values"),
        ),
        (
            "let tries = 0; wait::poll(|| { tries += 1; [none].some(|x| x > 1) || tries > 2 })",
            None,
        ),
        (r#"assert::throws(|| none < 1, "script.unlike_values")"#, None),
    ]);
}

#[test]
fn a_predicate_returns_a_boolean_or_nothing() {
    let refused = Some("must return a boolean");
    assert_verdicts(&[
        ("all.some(|one| one.term)", refused),
        ("all.retain(|one| 1)", refused),
        ("health.filter(|key, value| value)", refused),
        ("assert::soft(|| all.is_empty())", Some("returned false")),
        ("assert::equal(all.filter(|one| one?.flag), [])", None),
        (
            r#"assert::equal(health.drain(|key| key == "term").keys() + health.keys(), ["term", "Status"])"#,
            None,
        ),
    ]);
}

#[test]
fn a_caught_mistake_or_failure_counts_unless_its_kind_is_named() {
    let mistake = Some("a mistake in the test");
    assert_verdicts(&[
        ("assert::throws(|| none.a.b)", mistake),
        (
            "assert::throws(|| { try { none.a.b } catch (error) { throw error; } })",
            mistake,
        ),
        (
            r#"assert::throws(|| agency::current().sett(1), "script.unknown_function")"#,
            None,
        ),
        ("assert::throws(|| assert(all.is_empty()))", mistake),
        (r#"assert::throws(|| agency::current().get("a", health))"#, mistake),
        (r#"try { assert::fail("no"); } catch {}"#, Some("assert.fail")),
        (
            "test::run_suite([[`test_inner`, || throw 1]], #{}, |result| ())",
            Some("test.suite_failed"),
        ),
        (
            r#"assert::throws(|| parse_int("x")); assert::throws(|| assert::fail("no"), "assert.fail")"#,
            None,
        ),
        (
            r#"wait::retry(|| if all.pop() != () { assert::fail("not yet") }, #{ kinds: ["assert.fail"] })"#,
            None,
        ),
    ]);
}

#[test]
fn run_has_the_same_rules_but_can_catch_an_unlike_ordering() {
    let folder = Folder::new();
    for (line, code) in [
        ("assert(health.term != 7)", 1),
        (r#"try { assert::fail("no"); } catch {}"#, 1),
        ("print(health.term > 0)", 1),
        ("try { print(health.term > 0); } catch {}", 0),
    ] {
        folder.file("a.rhai", format!("{VALUES} {line}"));
        let result = agencysh_in(&folder, &["run", "a.rhai"]);
        assert_eq!(result.code, Some(code), "{result:?}");
    }
}

#[test]
fn a_warning_fails_its_file_after_the_tests_unless_a_comment_allows_it() {
    let folder = Folder::new();
    folder.file(
        "a_test.rhai",
        format!("{AGENT} import \"half\" as half; fn test_a() {{ half::of(); }}"),
    );

    for (comment, code) in [("", 1), ("// warning.integer_division", 0)] {
        folder.file("half.rhai", format!("fn of() {{ 7 / 2 }} {comment}"));
        let result = test(&folder, &["--no-dump", "--report", "junit"]);
        assert_eq!(result.code, Some(code), "{result:?}");
        assert_contains(&result.stdout, "test_a");
        assert_eq!(
            result.stdout.contains("warning.integer_division"),
            code == 1,
            "{result:?}"
        );
        assert_eq!(agencysh_in(&folder, &["check"]).code, Some(code));
    }
}

#[test]
fn failed_repeats_the_seeds_that_have_failed() {
    let folder = Folder::new();
    let script = "fn test_a() { fs::append(`seeds`, `${random::current_seed()} `); random::current_seed() % 2 == 0 }";
    folder.file("a_test.rhai", format!("{AGENT}{script}"));

    test(&folder, &["--no-dump", "--jobs", "1", "--seed", "11", "--seeds", "3"]);
    assert_eq!(test(&folder, &["--no-dump", "--jobs", "1", "--failed"]).code, Some(1));
    assert_eq!(folder.read("seeds"), "11 12 13 11 13 ");
}
