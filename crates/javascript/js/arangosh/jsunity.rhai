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

import "<stdlib>/arangosh/support/results" as results;
import "<stdlib>/arangosh/support/servers" as servers;

export const jsUnity = js::require("<stdlib>/arangosh/js_unity");

// Names of hooks in test files, and in suites of jsunity.
const HOOKS = #{ set_up: "setUp", set_up_all: "setUpAll", tear_down: "tearDown", tear_down_all: "tearDownAll" };

/// Runs the tests of the script, which are its functions `test_…`, and prints a line for each.
///
/// `jsunity::run_tests() -> ()`
///
/// `set_up_all`, `set_up`, `tear_down` and `tear_down_all` run as in `agencysh test`. A test is printed with its name
/// in arangosh: `testSum` for `test_sum`, or the name in backquotes in the comment of the function. Under
/// `agencysh test`, the tests also run at this point, and not at all if the script does not get here.
/// Errors: none. A test that throws has failed; the reason goes to stderr, and `agencysh run` exits with 1.
fn run_tests() {
    let tests = [];
    let hooks = #{};
    for declared in test::functions() {
        let function = declared.function;
        if declared.name in global::HOOKS {
            // `set_up` and `tear_down` are called with the name of the test, but need not declare that parameter.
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

    // A closure has only a generated name, which contains `$`, and a bound function has none.
    let name = js::property(suite, "name") ?? "";
    run_all(if "$" in name { "" } else { name }, tests, hooks)
}

/// Prints how many tests have passed and failed, and returns their results.
///
/// `jsunity::done(suite_name?: string) -> Object`
///
/// The result has `status` (true if nothing has failed), `total`, `failed`, `duration`, and a `message` after a failure
/// outside of tests. Each test is a member with `status`, `duration`, `setUpDuration`, `tearDownDuration`, and the
/// `message` of its failure; `agencysh test` keeps these for its own reports. Durations are in milliseconds.
/// The next suite begins a new result, except in a file of `runTest`, which has one result.
fn done(suite_name) { js::assign(done(), #{ suiteName: suite_name }) }
fn done() {
    let file = results::current();
    let result = file.result;
    if !test::is_loading() {
        print(`${file.passed} passed, ${result.failed} failed`);
    }
    file.is_done = true;
    result
}

/// Like `done`, but also writes the result to `testresult.json` in the directory for temporary files.
///
/// `jsunity::writeDone(suite_name?: string) -> Object`
///
/// Errors: those of `fs::write`.
fn writeDone() { writeDone(()) }
fn writeDone(suite_name) {
    let result = done(suite_name);
    fs::write(`${fs::temp_dir()}/testresult.json`, js::stringify(result));
    result
}

/// Selects the tests that later suites run.
///
/// `jsunity::setTestFilter(filter?: string | List) -> ()`
///
/// A pattern is `TEST` or `SUITE::TEST`, and may contain `*`, `?`, `[a-c]`, `[!a-c]` and `{a,b}`. It must match the
/// whole name.
fn setTestFilter() { setTestFilter(()) }
fn setTestFilter(filter) { js::set_member(results::current(), "filters", results::filters(filter)); }

/// Runs a test file for a harness. Returns its status, or with `details` its value, which is that of `done`.
///
/// `jsunity::runTest(path: string, details?: boolean, filter?: string | List) -> any`
///
/// `filter` is as for `setTestFilter`. If the name contains `test-module-`, the file's export `run` is called. A file
/// `*.rhai` runs as with `runRhai`, and so does the port to which a file forwards. Failures do not change the exit
/// code, and untranslated code fails only its test. A spec goes to `mocha_runner`.
/// Errors: none. If the file throws, the result has failed and has a `message`.
fn runTest(path) { runTest(path, false, ()) }
fn runTest(path, details) { runTest(path, details, ()) }
fn runTest(path, details, filter) {
    if is_spec_in_javascript(path) {
        return js::invoke(js::require("arangosh/mocha_runner"), path, details, filter);
    }

    let result = results::of_file(path, filter, || {
        let file = test::classify(path).file;
        // A test module is required, which follows the forwarding by itself.
        let is_rhai = file.ends_with(".rhai") && (file == path || !is_test_module(path));
        if is_rhai { run_rhai_file(file) } else { run_javascript_file(path) }
    });
    if details == true { result } else { js::get(result, "status", false) }
}

/// Runs a Rhai test file on the servers of `instanceManager`, and returns the result of `done`.
///
/// `jsunity::runRhai(path: string) -> Object`
///
/// `path` is relative to the running test file. A ported file, or one that calls `run_tests` or `run` itself,
/// runs in this shell, and so shares its `instanceManager`. Any other file runs as with `test::run_file`, and sees the
/// servers as `cluster::current()`; of the filter's special characters, it accepts only `*` and `?`. `agencysh test`
/// skips the calling file, because it runs Rhai files itself. arangosh lacks this function.
/// Errors: those of `test::run_file` and `cluster::adopt`; `usage.target` after a reconnect to another cluster; an
/// `Error` if a test fails outside of `runTest`.
fn runRhai(path) {
    if test::is_loading() {
        test::skip(`this file runs '${path}' for another harness; give that file to the test runner`);
    }

    let caller = results::current().path;
    let folder = fs::dir_name(caller ?? env::script());
    let result = run_rhai_file(if path.starts_with("/") { path } else { fs::join([folder, path]) });

    // Without a harness, the exit code has to show the failure.
    if caller == () && js::get(result, "status") != true {
        throw js::error(`tests of ${path} have failed`);
    }
    result
}

/// An error is left to the run of the file, where it becomes the result.
private fn is_spec_in_javascript(path) {
    try {
        let classified = test::classify(path);
        return classified.runs_as_spec && !classified.file.ends_with(".rhai");
    } catch {}
    false
}

private fn is_test_module(path) { "test-module-" in path.split("/")[-1] }

/// Runs a test file as the body of a function, since it ends with `return jsunity.done()`, and returns its value.
///
/// The file sees the variables `getOptions` and `runSetup`. Both are false, which tells it to run its tests.
private fn run_javascript_file(path) {
    let body = if is_test_module(path) {
        `return require(${js::stringify(fs::absolute(path))}).run({ getOptions, runSetup });`
    } else {
        fs::read(path, #{ lossy: true })
    };

    // The file starts on the first line, so that errors have its line numbers.
    js::invoke(js::execute_script("(function (getOptions, runSetup) {" + body + "\n})", path), false, false)
}

/// Runs a Rhai test file with the current filters, records its results as those of a suite, and returns `done()`.
private fn run_rhai_file(path) {
    let classified = test::classify(path);
    if !classified.runs_itself {
        return run_isolated(path);
    }

    if classified.runs_as_spec {
        js::require("arangosh/mocha").reset();
    }
    // A ported suite needs the globals and modules of the harness, as its source did.
    let value = js::load(fs::absolute(path));

    // Unlike JavaScript, a file in Rhai need not return its result. One that has run no suite has none.
    let file = results::current();
    if value != () || !file.has_begun {
        return value;
    }
    if file.is_done { file.result } else { done() }
}

/// Gives a file to our own test runner, in which it shares only the servers with the harness.
private fn run_isolated(path) {
    let patterns = js::plain(results::current().filters);
    for pattern in patterns {
        if js::regex(`[\[{,]`).test(pattern) {
            throw js::error(`the filter '${pattern}' cannot select Rhai tests; use only * and ?, or several filters`);
        }
    }
    let options = #{ filters: patterns.map(|pattern| "*::" + pattern.split("::")[-1]) };

    // A harness in this process assigns a manager of its own for each suite.
    let manager = js::globals().instanceManager;
    if !js::is_nil(manager) && !js::identical(manager, js::require("arangosh/instance_manager")) {
        options.cluster = cluster::adopt(json::parse(js::stringify(js::apply_method(manager, "getStructure", []))));
    }

    let file = test::run_file(path, options);
    results::begin_suite();
    for test in file.tests {
        results::add_test(test);
    }
    for failure in file.failures {
        results::add_failure(failure.phase, failure);
    }
    if file.tests.is_empty() && file.skip_reason != () {
        results::add_skipped(path, file.skip_reason);
    }
    done()
}

/// Runs those tests of a suite that the filters select, and returns their counts. A test is `[name, function]`.
///
/// While `agencysh test` loads the file, the suite is handed to that runner, which reports the tests itself. Otherwise
/// it runs here, unless the filters have left no test: then its hooks do not run either.
private fn run_all(name, tests, hooks) {
    results::begin_suite();
    let file = results::current();
    let before = #{ passed: file.passed, failed: file.result.failed };
    let selected = tests.filter(|test| is_selected(name, test[0]));

    if test::is_loading() {
        let counts = test::await_suite(name, selected, hooks);
        results::add_counts(counts.passed, counts.failed);
    } else if !selected.is_empty() || js::is_empty(file.filters) {
        run_and_record(selected, hooks);
    }

    let passed = file.passed - before.passed;
    let failed = file.result.failed - before.failed;
    js::object(#{ total: passed + failed, passed: passed, failed: failed })
}

/// Runs tests with their hooks, and adds each outcome to the results of the file.
private fn run_and_record(tests, hooks) {
    // The log of a job that CI has killed must show which test hung.
    if env::options()?["as-arangosh"] == true {
        let set_up = hooks?.set_up;
        hooks.set_up = |name| {
            print(`${js::date().toISOString()} [ RUN        ] ${name}`);
            if set_up != () {
                set_up.call(name);
            }
        };
    }

    let options = #{ contained: results::current().path != () };
    let result = test::run_suite(tests, hooks, |test| results::add_test(test), options);

    // A failure of `set_up_all` has been counted for each test.
    for failure in result.failures.filter(|failure| failure.phase == "tear_down_all" || tests.is_empty()) {
        results::add_failure(global::HOOKS[failure.phase], failure);
    }
}

private fn is_selected(suite, test) {
    let patterns = results::current().filters;
    // mocha has selected its tests already, by their titles.
    js::is_empty(patterns) || test.starts_with("test: ") || js::some(patterns, |pattern| {
        matches_glob(pattern, if "::" in pattern { `${suite}::${test}` } else { test })
    })
}

/// Returns whether a pattern of `setTestFilter` matches a whole name.
///
/// The pattern is converted to a regular expression. Character classes stay, the operators are translated, and all
/// other punctuation is escaped: `test{A,B}*` becomes `test(A|B).*`.
private fn matches_glob(pattern, name) {
    let operators = #{ "*": ".*", "?": ".", "{": "(", ",": "|", "}": ")" };
    let source = js::replace(pattern, js::regex(`[^\w\[\]-]`, "g"), |sign| operators.get(sign) ?? "\\" + sign);
    // The sign that negates a class has just been escaped, too. `replace` changes the string in place.
    source.replace("[\\!", "[^");
    source.replace("[\\^", "[^");
    pattern == name || js::regex(`^(${source})$`).test(name)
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
