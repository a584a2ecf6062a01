//! Parameters, `test::defer` and `test::expect_failure`.

use crate::support::{Folder, assert_contains, test};

/// Runs a test file on one agent. Returns the exit code, the output, and each verdict with the name of its test.
fn run(script: &str, options: &[&str]) -> (Option<i32>, String, Vec<String>) {
    let folder = Folder::new();
    let script = format!("fn cluster() {{ #{{ agents: 1, dbservers: 1 }} }}\n{script}");
    folder.file("a_test.rhai", &script);
    let result = test(&folder, options);

    let verdict_in = |line: &str| {
        let (verdict, name) = line.split_once(" a_test.rhai::")?;
        let name = name.split([' ', ':']).next()?;
        (!line.starts_with(' ')).then(|| format!("{} {name}", verdict.trim()))
    };
    let verdicts = result.stdout.lines().filter_map(verdict_in).collect();
    (result.code, format!("{}{}", result.stdout, result.stderr), verdicts)
}

const CASES: &str = r#"
    fn cases() { #{ test_n: [1, 10, "1"], test_pair: [["a-b", [2]], [(), 2.5]] } }
    fn set_up(name) { agency::set("name", name); }
    fn test_n(n) { assert(agency::get("name").starts_with(`test_n[${n}`)); }
    fn test_plain() {}
    fn test_pair(first, second) { assert(first == () || second == [2]); }
"#;

#[test]
fn each_case_is_a_test_with_the_hooks_of_its_file() {
    let (code, output, verdicts) = run(CASES, &[]);
    assert_eq!(code, Some(0), "{output}");
    let names = "n[1] n[10] n[1-3] plain pair[a-b-[2]] pair[null-2.5]".split(' ');
    assert_eq!(
        verdicts,
        names.map(|name| format!("ok test_{name}")).collect::<Vec<_>>()
    );
}

#[test]
fn a_name_selects_one_case_or_all_of_a_function() {
    for (arguments, count) in [
        (&["a_test.rhai::test_n[1]"][..], 1),
        (&["a_test.rhai::test_n"], 3),
        (&["--filter", "a_test.rhai::test_n[1]"], 1),
        (&["--filter", "a_test.rhai::test_n"], 3),
        (&["--filter", "test_n[1]"], 1),
        (&["--filter", "*2.5]"], 1),
    ] {
        let (code, output, verdicts) = run(CASES, arguments);
        assert_eq!((code, verdicts.len()), (Some(0), count), "{arguments:?}: {output}");
    }
}

#[test]
fn a_test_without_usable_cases_fails_its_file() {
    for (cases, problem) in [
        ("[1]", "must return a map"),
        ("#{}", "at least one value for test_n"),
        ("#{ test_n: [] }", "at least one value for test_n"),
        ("#{ test_m: [[1, 2]] }", "did you mean 'test_n'"),
        (
            "#{ test_n: [[1, 2], 3] }",
            "case 2 of test_n must be an array of 2 values",
        ),
        ("#{ test_n: [[1, || 2]] }", "must be plain data"),
        ("#{ test_n: [[1, [cell::create(2)]]] }", "must be plain data"),
    ] {
        let (code, output, _) = run(&format!("fn cases() {{ {cases} }} fn test_n(a, b) {{}}"), &[]);
        assert_ne!(code, Some(0), "{output}");
        assert_contains(&output, problem);
    }

    let (code, output, _) = run("fn cases() { throw 1; } fn test_a() {}", &[]);
    assert_eq!(code, Some(0), "{output}");
}

#[test]
fn deferred_functions_run_in_reverse_order_between_the_dump_and_tear_down() {
    let script = r#"
        fn step(name) { agency::push("steps", name); }
        fn set_up() { test::defer(|| step("of set_up")); }
        fn tear_down() { step("tear_down"); assert::throws(|| test::defer(|| 1), "test.not_running"); }
        fn test_a() {
            for name in ["first", "second"] { let own = name; test::defer(|| step(own)); }
            test::defer(|| { throw "in a cleanup"; });
        }
        fn test_b() { test::defer(|| step("after a failure")); agency::set("mark", 1); throw 1; }
        fn test_c() { test::defer(|| step("after a skip")); test::skip("why"); }
        fn test_d() {
            let end = ["of set_up", "tear_down"];
            let expected = ["second", "first"] + end + ["after a failure"] + end + ["after a skip"] + end;
            assert::equal(agency::get("steps"), expected);
        }
    "#;
    let (_, output, verdicts) = run(script, &[]);
    assert_eq!(
        verdicts,
        ["FAILED test_a", "FAILED test_b", "skipped test_c", "ok test_d"],
        "{output}"
    );
    assert_contains(&output, "in defer:");
    assert_contains(&output, "/arango/mark");
    assert!(!output.contains("/arango/steps"), "{output}");
    assert!(!output.contains("called at a_test.rhai:1:"), "{output}");
}

#[test]
fn only_a_failure_of_the_code_under_test_is_expected() {
    let script = r#"
        fn set_up(name) { if name != "test_earlier" && name != "test_next" { test::expect_failure("bug 7"); } }
        fn test_assertion() { cluster::find("dbserver1").kill(); assert(false); }
        fn test_next() { assert::equal(cluster::find("dbserver1").state(), "running"); }
        fn test_thrown() { throw "no"; }
        fn test_soft() { test::note_failure("no"); }
        fn test_timeout() { sleep(1000); }
        fn test_skipped() { test::skip("why"); }
        fn test_passes() {}
        fn test_misspelt() { agency::get("Plan").no_such_key; }
        fn test_option() { agency::get("Plan", #{ timeot: 1 }); }
        fn test_cleanup() { test::defer(|| { throw 2; }); throw 1; }
        fn test_earlier() { test::note_failure("no"); test::expect_failure("bug 7"); throw 1; }
        fn test_other_error() { assert::throws(|| { throw 1; }, "wait.timeout"); }
        fn test_in_throws() { assert::throws(|| agency::get("Plan", #{ timeot: 1 })); }
        fn test_in_named() { assert::throws(|| cluster::find("nobody"), "wait.timeout"); }
        fn test_in_finally() { errors::finally(|| assert(false), || #{}.no_such_key); }
    "#;
    let (_, output, verdicts) = run(script, &["--no-dump"]);
    let expected = "skipped test_assertion,ok test_next,skipped test_thrown,skipped test_soft,skipped test_timeout,\
                    skipped test_skipped,FAILED test_passes,FAILED test_misspelt,FAILED test_option,\
                    FAILED test_cleanup,FAILED test_earlier,skipped test_other_error,FAILED test_in_throws,\
                    FAILED test_in_named,FAILED test_in_finally";
    assert_eq!(verdicts.join(","), expected, "{output}");
    assert_contains(&output, "test_assertion: bug 7");
    assert_contains(&output, "test_passes has passed, but is expected to fail: bug 7");
}

#[test]
fn one_failing_seed_is_enough() {
    let seeds = ["--seed", "1", "--seeds", "6"];
    let failing_with =
        |seed| format!("fn test_a() {{ test::expect_failure(`bug`); assert(random::current_seed() != {seed}); }}");
    for seed in [1, 4, 6] {
        let (code, output, verdicts) = run(&failing_with(seed), &seeds);
        assert_eq!(
            (code, verdicts),
            (Some(0), vec!["skipped test_a".to_owned(); 6]),
            "{output}"
        );
    }

    let (code, output, _) = run(&failing_with(7), &seeds);
    assert_eq!(code, Some(1), "{output}");
    assert_contains(&output, "test_a has passed with all 6 seeds");

    // Each of these cases exists with one seed only.
    let script =
        "fn cases() { #{ test_a: [random::current_seed()] } } fn test_a(seed) { test::expect_failure(`bug`); }";
    assert_eq!(run(script, &seeds).0, Some(1));
}

#[test]
fn a_case_that_is_named_after_its_seed_can_be_selected() {
    let folder = Folder::new();
    let script = "fn cases() { #{ test_a: [random::current_seed()] } } fn test_a(seed) { assert(seed != 2); }";
    folder.file("a_test.rhai", script);
    let by_name = ["a_test.rhai::test_a[2]", "--seed", "1", "--seeds", "2"];
    for options in [&by_name[..], &["--failed"]] {
        let result = test(&folder, options);
        assert_eq!(result.code, Some(1), "{}{}", result.stdout, result.stderr);
        assert_contains(&result.stdout, "test_a[2]");
    }
}

#[test]
fn healing_keeps_the_partition_of_a_hook() {
    let script = r#"
        fn set_up_all() { cluster::partition([["dbserver1"]]); }
        fn test_idle() { assert(false); }
        fn test_heals() { cluster::heal(); assert(false); }
        fn test_kills() { cluster::find("dbserver1").kill(); assert(false); }
        fn test_next() { cluster::find("dbserver1").wait_until_failed(); }
    "#;
    let (_, output, verdicts) = run(script, &["--no-dump"]);
    assert_eq!(verdicts.last().unwrap(), "ok test_next", "{output}");
    assert_eq!(output.matches("restored the earlier faults").count(), 2, "{output}");
}

#[test]
fn the_advice_names_the_backend_that_is_enough() {
    let (_, output, _) = run(r#"fn test_a() { process::start_script("a_test.rhai"); }"#, &[]);
    assert_contains(&output, "run these tests with --backend embedded");
    assert!(!output.contains("arangod"), "{output}");
}
