//! Suites as maps of functions: their results and reports. Tests use them through `testing`.

import "agency_keys" as keys;
import "agency_manager" as am;

/// Runs a suite. Like `testing::run_suite`, but all options are required.
///
/// `suites::run(name: string, suite: map, options: map) -> map`
///
/// Errors: as for `testing::run_suite`.
/// arangosh equivalent: `jsunity.run(suite)`.
///
/// ```rhai
/// import "suites" as suites;
/// let options = #{ order: [], suffix: "", filter: "", checks: [], m: (), note: false };
/// assert(suites::run("sums", #{ test_one: || 1 }, options).status);
/// ```
fn run(name, suite, options) {
    let tests = tests_of(suite, options);
    let start = time::monotonic();
    let before = existing_things(options);

    let hooks = #{};
    for member in suite.keys().filter(|member| !member.starts_with("test_")) {
        hooks[member] = suite[member];
    }

    let results = #{};
    let ended = test::run_suite(tests.map(|test| [test + options.suffix, suite[test]]), hooks, |test| {
        let order = results.len();
        results[test.name] = #{
            status: test.verdict != "failed", order: order, messages: messages_of(test.failures),
            duration: test.duration, set_up: test.set_up, tear_down: test.tear_down,
        };
    });

    let messages = messages_of(ended.failures) + left_behind(options, before);
    let failed_tests = results.values().filter(|test| !test.status).len();
    // a failed `set_up_all` counts only if there are no tests, as each of them has failed by it
    let is_counted = !tests.is_empty() && ended.failures.some(|failure| failure.phase == "set_up_all");
    let other_failures = messages.len() - if is_counted { 1 } else { 0 };

    let result = #{
        name: name,
        messages: messages,
        tests: results,
        set_up_all: ended.set_up_all,
        tear_down_all: ended.tear_down_all,
        total: tests.len(),
        failed: failed_tests + other_failures,
        status: failed_tests + other_failures == 0,
        duration: time::monotonic() - start,
    };
    if options.note {
        note_failures(result);
    }
    result
}

/// The names of the tests to run, in order.
private fn tests_of(suite, options) {
    let hooks = ["set_up_all", "set_up", "tear_down", "tear_down_all"];
    let names = suite.keys().filter(|member| member.starts_with("test_"));
    let unknown = suite.keys().find(|member| !(member in names) && !(member in hooks));
    if unknown != () {
        let message = `unknown member '${unknown}' of a suite; it can have test_…, ${keys::joined(hooks)}`;
        throw errors::of_kind("argument.invalid", message);
    }

    let order = options.order;
    let missing = order.find(|name| !(name in names));
    if missing != () {
        throw errors::of_kind("argument.invalid", `'${missing}' in the order is not a test of the suite`);
    }

    let ordered = order + names.filter(|name| !(name in order));
    let filter = options.filter;
    ordered.filter(|name| filter == "" || test::is_found(name, filter))
}

private fn messages_of(failures) {
    failures.map(|failure| `${failure.phase}: ${message_of(failure.error)}`)
}

/// The message of an error; any other value that was thrown as JSON.
private fn message_of(error) {
    if type_of(error) == "string" {
        return error;
    }
    if type_of(error) == "map" && "message" in error {
        return error.message;
    }
    try {
        return json::stringify(error);
    } catch {
        return term::compact(error);
    }
}

private fn note_failures(result) {
    for name in result.tests.keys() {
        for message in result.tests[name].messages {
            test::note_failure(`${result.name}::${name}: ${message}`);
        }
    }
    for message in result.messages {
        test::note_failure(`${result.name}: ${message}`);
    }
}

/// The results of all checks, by name.
private fn existing_things(options) {
    let things = #{};
    for check in options.checks {
        things[check.name] = check.look.call(options.m);
    }
    things
}

/// A message for each check that finds something that did not exist `before`.
private fn left_behind(options, before) {
    let after = existing_things(options);
    let messages = [];
    for name in after.keys() {
        let known = before[name];
        let left = after[name].filter(|thing| !(thing in known));
        if !left.is_empty() {
            messages.push(`${name}: left behind: ${keys::joined(left)}`);
        }
    }
    messages
}

/// Returns the names of the entries at a key, each after `prefix`.
///
/// `suites::keys_at(m: map | Agency, key: string, prefix: string) -> array`
///
/// Errors: those of `agency_manager::get_at`.
///
/// ```rhai
/// import "suites" as suites;
/// agency::current().set("Testing/a", 1);
/// assert::equal(suites::keys_at(agency::current(), "Testing", "the key "), ["the key a"]);
/// ```
fn keys_at(m, key, prefix) {
    let value = am::get_at(m, key, #{});
    if type_of(value) == "map" { value.keys().map(|name| prefix + name) } else { [] }
}

/// Describes all queued and running jobs, and all replicated logs.
///
/// `suites::jobs_and_logs(m: map | Agency) -> array`
///
/// Errors: those of `agency_manager::get_at`.
///
/// ```rhai
/// import "suites" as suites;
/// agency::current().set("Target/ReplicatedLogs/shop/5", #{ id: 5 });
/// assert::equal(suites::jobs_and_logs(agency::current()), ["the replicated log shop/5"]);
/// ```
fn jobs_and_logs(m) {
    let descriptions = [];
    for state in ["ToDo", "Pending"] {
        for job in keys_at(m, `Target/${state}`, "") {
            descriptions.push(`the job ${job} in ${state}`);
        }
    }
    for database in keys_at(m, "Target/ReplicatedLogs", "") {
        descriptions += keys_at(m, `Target/ReplicatedLogs/${database}`, `the replicated log ${database}/`);
    }
    descriptions
}

/// Describes all collections except system collections.
///
/// `suites::collections(m: map | Agency) -> array`
///
/// Errors: those of `agency_manager::get_at`.
/// arangosh equivalent: the SUT checker `collections`.
///
/// ```rhai
/// import "suites" as suites;
/// agency::current().set("Plan/Collections/shop/7", #{ name: "orders" });
/// assert("the collection shop/orders" in suites::collections(agency::current()));
/// ```
fn collections(m) {
    let descriptions = [];
    for database in keys_at(m, "Plan/Collections", "") {
        let collections = am::get_at(m, `Plan/Collections/${database}`, #{});
        for id in collections.keys() {
            let name = collections[id].name ?? id;
            if !name.starts_with("_") {
                descriptions.push(`the collection ${database}/${name}`);
            }
        }
    }
    descriptions
}

/// Describes all servers with a health status other than GOOD.
///
/// `suites::servers_not_good(m: map | Agency) -> array`
///
/// Errors: those of `agency_manager::get_at`.
///
/// ```rhai
/// import "suites" as suites;
/// agency::current().set("Supervision/Health", #{ "PRMR-1": #{ Status: "BAD" }, "PRMR-2": #{ Status: "GOOD" } });
/// assert::equal(suites::servers_not_good(agency::current()), ["the server PRMR-1, which is BAD"]);
/// ```
fn servers_not_good(m) {
    let descriptions = [];
    let health = am::get_at(m, "Supervision/Health", #{});
    for id in health.keys() {
        let status = health[id].Status ?? "GOOD";
        if status != "GOOD" {
            descriptions.push(`the server ${health[id].ShortName ?? id}, which is ${status}`);
        }
    }
    descriptions
}

/// Writes the result files of suites. Like `testing::report`, but all options are required.
///
/// `suites::report(results: array, options: map) -> map`
///
/// Errors: as for `testing::report`.
///
/// ```rhai
/// import "suites" as suites;
/// let directory = fs::temp_dir();
/// let tree = suites::report([], #{ directory: directory, suite: "logs" });
/// assert(!tree.status && tree.crashed);
/// assert::equal(fs::read(directory + "/UNITTEST_RESULT_EXECUTIVE_SUMMARY.json"), "false\n");
/// ```
fn report(results, options) {
    let is_complete = !results.is_empty();
    let suite = #{ failed: 0, shutdown: true, startupTime: 0.0, testDuration: 0.0, shutdownTime: 0.0 };
    let failures = if is_complete { "" } else { "incomplete test run\n" };

    for result in results {
        suite.failed += result.failed;
        suite.testDuration += result.duration;
        suite[result.name] = result_tree(result);
        failures += failure_text(options.suite, result);
    }

    suite.status = is_complete && suite.failed == 0;
    let tree = #{ status: suite.status, crashed: !is_complete };
    tree[options.suite] = suite;

    let directory = options.directory;
    fs::create_dir_all(directory);
    if is_complete {
        write_report_file(directory, "UNITTEST_RESULT.json", json::stringify(tree, 2) + "\n");
    }
    write_report_file(directory, "UNITTEST_RESULT_EXECUTIVE_SUMMARY.json", `${suite.status}` + "\n");
    write_report_file(directory, "UNITTEST_RESULT_CRASHED.json", `${!is_complete}` + "\n");
    write_report_file(directory, "testfailures.txt", failures);
    tree
}

/// The result of a suite as `UNITTEST_RESULT.json` has it.
private fn result_tree(result) {
    let tree = #{
        status: result.status,
        failed: result.failed,
        total: result.total,
        duration: milliseconds(result.duration),
        suiteName: result.name,
        totalSetUp: 0,
        totalTearDown: 0,
        setUpAllDuration: #{},
        teardownAllDuration: #{},
    };

    tree.setUpAllDuration[result.name] = milliseconds(result.set_up_all);
    tree.teardownAllDuration[result.name] = milliseconds(result.tear_down_all);
    if !result.messages.is_empty() {
        tree.message = keys::joined(result.messages, "\n");
    }

    for name in result.tests.keys() {
        let test = result.tests[name];
        let entry = #{
            status: test.status,
            duration: milliseconds(test.duration),
            setUpDuration: milliseconds(test.set_up),
            tearDownDuration: milliseconds(test.tear_down),
        };
        if !test.status {
            entry.message = keys::joined(test.messages, "\n");
        }

        tree.totalSetUp += entry.setUpDuration;
        tree.totalTearDown += entry.tearDownDuration;
        tree[name] = entry;
    }
    tree
}

/// The lines of `testfailures.txt` for the result of a suite.
private fn failure_text(suite, result) {
    if result.status {
        return "";
    }

    let text = `* ${suite}: ${result.name}` + "\n";
    for name in result.tests.keys() {
        if !result.tests[name].status {
            text += `  - "${name}" failed: ${keys::joined(result.tests[name].messages, "\n")}` + "\n";
        }
    }
    for message in result.messages {
        text += `  - ${message}` + "\n";
    }
    text
}

private fn milliseconds(seconds) {
    (seconds * 1000.0).to_int()
}

/// Replaces a file in one step. A link in its place is removed, so that nothing is written outside of the directory.
private fn write_report_file(directory, name, text) {
    let path = fs::join(directory, name);
    if fs::is_symlink(path) { fs::remove_file(path); }
    fs::write(path, text, #{ atomic: true, "sync": true });
}
