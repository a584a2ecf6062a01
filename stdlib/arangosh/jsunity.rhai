//! Runs translated jsunity suites as arangosh does, with a line for each test. `agencysh test` runs the same files,
//! with its own reports.
//!
//! ```rhai
//! import "arangosh/jsunity" as jsunity;
//! fn test_sum() { assert(1 + 1 == 2); }
//! jsunity::run_tests();
//! jsunity::run(|| js::object(#{ testProduct: || js::assert_equal(6, 2 * 3) }));
//! assert(jsunity::done().status);
//! ```

export const jsUnity = js::require("arangosh/js_unity");

const COUNTS = js::object(#{ failed: 0, passed: 0 });

// Names of hooks in test files, and in suites of jsunity.
const HOOKS = #{ set_up: "setUp", set_up_all: "setUpAll", tear_down: "tearDown", tear_down_all: "tearDownAll" };

/// Runs the tests of the script, which are its functions `test_…`, and prints a line for each.
///
/// `jsunity::run_tests() -> ()`
///
/// `set_up_all`, `set_up`, `tear_down` and `tear_down_all` run as in `agencysh test`. A test is printed with its name
/// in arangosh: `testSum` for `test_sum`, or the name in backquotes in the comment of the function. Under
/// `agencysh test`, the tests also run at this place, and not at all if the script does not get here.
/// Errors: none. A test that throws has failed; the reason goes to stderr, and `agencysh run` exits with 1.
fn run_tests() {
    let tests = [];
    let hooks = #{};
    for declared in test::functions() {
        let function = declared.function;
        if declared.name in global::HOOKS {
            let ignores_name = declared.parameters == 0 && !declared.name.ends_with("_all");
            hooks[declared.name] = if ignores_name { |name| function.call() } else { function };
        } else {
            tests.push([if test::is_loading() { declared.name } else { title_of(declared) }, function]);
        }
    }

    run_all("", tests, hooks);
    ()
}

/// Runs a suite of jsunity and prints a line for each test.
///
/// `jsunity::run(suite: function) -> Object`
///
/// `suite` returns an object; its members that begin with `test` are run in their order, inherited ones too. `setUp`
/// runs before and `tearDown` after each test, and both get its name; `setUpAll` and `tearDownAll` run once. As in
/// arangosh, hooks are not inherited. Returns the numbers `total`, `passed` and `failed`, even under `agencysh test`.
/// Errors: those of `suite`. A test that throws has failed; the reason goes to stderr, and `agencysh run` exits with 1.
fn run(suite) {
    let members = js::invoke(suite);

    let tests = [];
    for name in js::keys_in(members).filter(|name| name.starts_with("test")) {
        // Copy the loop variable, or the closures of all iterations would share it.
        let name = name;
        tests.push([name, || js::apply_method(members, name, [])]);
    }

    let hooks = #{};
    for hook in global::HOOKS.keys() {
        let name = global::HOOKS[hook];
        if js::includes(js::keys(members), name) {
            hooks[hook] = if hook.ends_with("_all") {
                || js::apply_method(members, name, [])
            } else {
                |test| js::apply_method(members, name, [test])
            };
        }
    }

    // a closure has only a generated name, which contains `$`, and a bound function has none
    let name = suite.name ?? "";
    run_all(if "$" in name { "" } else { name }, tests, hooks)
}

/// Prints how many tests have passed and failed so far.
///
/// `jsunity::done() -> Object`
///
/// Returns `status`, true when no test has failed.
fn done() {
    let counts = global::COUNTS;
    if !test::is_loading() {
        print(`${counts.passed} passed, ${counts.failed} failed`);
    }
    js::object(#{ status: counts.failed == 0 })
}

/// Runs tests, which are arrays of a name and a function, and returns the test counts.
private fn run_all(name, tests, hooks) {
    let own = if test::is_loading() { test::await_suite(name, tests, hooks) } else { run_and_print(tests, hooks) };

    let counts = global::COUNTS;
    counts.passed += own.passed;
    counts.failed += own.failed;
    js::object(#{ total: own.passed + own.failed, passed: own.passed, failed: own.failed })
}

private fn run_and_print(tests, hooks) {
    let counts = js::object(#{ failed: 0, passed: 0 });
    let result = test::run_suite(tests, hooks, |test| {
        note_failures(test.name, test.failures);
        if test.verdict != "skipped" {
            counts[test.verdict] += 1;
        }
        print(`${test.verdict.to_upper()} ${test.name}`);
    });

    // a failure of `set_up_all` has been counted for each test
    for failure in result.failures.filter(|failure| failure.phase == "tear_down_all" || tests.is_empty()) {
        note_failures(global::HOOKS[failure.phase], [failure]);
        counts.failed += 1;
    }
    counts
}

/// The name of a test in arangosh.
private fn title_of(test) {
    if test.title != () {
        return test.title;
    }

    let words = test.name.split("_");
    let title = words.shift();
    for word in words {
        title += word.sub_string(0, 1).to_upper() + word.sub_string(1);
    }
    title
}

private fn note_failures(name, failures) {
    for failure in failures {
        term::note(`${name}: ${js::text(js::caught(failure.error))}`);
    }
}
