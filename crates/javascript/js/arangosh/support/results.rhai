//! The results of the running test file, in the shape that ArangoDB's test framework processes.
//!
//! ```rhai
//! import "<stdlib>/arangosh/support/results" as results;
//! let result = results::of_file("shop.js", (), || { throw "closed"; });
//! assert(!result.status && "closed" in result.message);
//! ```

// The result of `current`.
const CURRENT_FILE = cell::create(());

// The framework does not treat these members of a file's result as tests.
const RESERVED_NAMES = [
    "code", "crashed", "duration", "error", "failed", "message", "ok", "skipped", "status", "timeout", "total",
];

/// Returns the state of the running file.
///
/// `results::current() -> Object`
///
/// It has the `path`, if a harness runs the file; the list `filters`; the number of tests that have `passed`; and the
/// `result` so far. `has_begun` says whether a suite has run, and `is_done` whether that result has been reported.
fn current() {
    if global::CURRENT_FILE.get() == () {
        global::CURRENT_FILE.set(new_file((), ()));
    }
    global::CURRENT_FILE.get()
}

/// Forgets results that `jsunity::done` has reported, unless a harness runs the file.
///
/// `results::begin_suite() -> ()`
fn begin_suite() {
    let file = current();
    if file.is_done && file.path == () {
        js::assign(file, new_file((), file.filters));
    }
    file.has_begun = true;
}

/// Converts a filter of the framework, which is a string or a list, to a list. "undefined" means no filter.
///
/// `results::filters(filter: any) -> List`
fn filters(filter) { js::without(js::compact(js::concat([], filter)), "undefined") }

/// Calls a function that runs a test file, and returns its value. After a failure, returns the recorded results.
///
/// `results::of_file(path: string, filter: any, action: function) -> any`
///
/// The file starts without results, and those of the caller are restored afterwards.
/// Errors: none. An error of `action` becomes the `message` of the result.
fn of_file(path, filter, action) {
    let outer = current();
    let file = new_file(path, filter);

    global::CURRENT_FILE.set(file);
    // The file runs as the only test of a contained suite, so that its failure is recorded and does not fail the run.
    let load = || { js::set_member(file, "value", action.call()); };
    test::run_suite([["test_file", load]], #{}, |outcome| {
        for failure in outcome.failures {
            add_failure(path, failure);
        }
    }, #{ contained: true });
    global::CURRENT_FILE.set(outer);

    if file.result.status { file.value } else { file.result }
}

/// Records a test, as `test::run_suite` reports it, and prints its verdict.
///
/// `results::add_test(test: map) -> ()`
fn add_test(test) {
    let entry = #{
        status: test.verdict != "failed",
        duration: milliseconds(test.duration),
        setUpDuration: milliseconds(test.set_up),
        tearDownDuration: milliseconds(test.tear_down),
    };
    if test.verdict == "skipped" {
        entry += #{ skipped: true, message: test.skip_reason };
    } else if !entry.status {
        let name = test.name;
        entry.message = js::join(test.failures.map(|failure| print_failure(name, failure)), "\n");
    }
    print(`${test.verdict.to_upper()} ${test.name}`);

    let result = current().result;
    result[unused_name(result, test.name)] = entry;
    result.duration += entry.setUpDuration + entry.duration + entry.tearDownDuration;
    result.totalSetUp += entry.setUpDuration;
    result.totalTearDown += entry.tearDownDuration;
    add_counts(if test.verdict == "passed" { 1 } else { 0 }, if entry.status { 0 } else { 1 });
}

/// Records a test that does not run.
///
/// `results::add_skipped(name: string, reason: string) -> ()`
fn add_skipped(name, reason) {
    add_test(#{ name: name, verdict: "skipped", skip_reason: reason, duration: 0, set_up: 0, tear_down: 0 });
}

/// Records and prints a failure outside of tests. `place` is the name of a hook or a file.
///
/// `results::add_failure(place: string, failure: map) -> ()`
fn add_failure(place, failure) {
    let result = current().result;
    result.message = (result.message ?? "") + `${place}: ${print_failure(place, failure)}` + "\n";
    add_counts(0, 1);
}

/// Counts tests without recording them.
///
/// `results::add_counts(passed: integer, failed: integer) -> ()`
fn add_counts(passed, failed) {
    let file = current();
    let result = file.result;
    file.passed += passed;
    result.total += passed + failed;
    result.failed += failed;
    result.status = result.failed == 0;
}

private fn new_file(path, filter) {
    let result = #{ status: true, failed: 0, total: 0, duration: 0, totalSetUp: 0, totalTearDown: 0 };
    js::object(#{ path: path, filters: filters(filter), passed: 0, has_begun: false, is_done: false, result: result })
}

/// Returns the key for a test in the result, without the prefix that our mocha adds.
///
/// Two suites of a file may have tests of the same name. The second one then becomes `NAME (2)`.
private fn unused_name(result, name) {
    let first = js::replace(name, js::regex("^test: "), "");
    let name = first;
    let number = 1;
    while js::has_own(result, name) || name in global::RESERVED_NAMES {
        number += 1;
        name = `${first} (${number})`;
    }
    name
}

/// Prints a failure to stderr, and returns its text.
private fn print_failure(name, failure) {
    let text = failure.report ?? js::text(js::caught(failure.error));
    term::note(`${name}: ${text}`);
    text
}

private fn milliseconds(seconds) { js::round(seconds * 1000) }
