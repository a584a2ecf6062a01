//! Runs the files of the option `--javascript.unit-tests`.
//!
//! ```rhai
//! import "arangosh/unit_tests" as unit_tests;
//! let file = fs::temp_file();
//! fs::write(file, "jsunity.run(() => ({ testSum() { assertEqual(2, 1 + 1); } })); return jsunity.done();");
//! assert(unit_tests::run([file], [])[file].testSum.status);
//! fs::remove_file(file);
//! ```

import "arangosh/jsunity" as jsunity;

/// Runs suites of jsunity, specs of mocha and Rhai test files.
///
/// `unit_tests::run(files: List, filters: List) -> Object`
///
/// Returns `status`, the `total` of files, the number of `failed` tests, the `duration` in milliseconds, and under
/// each path the result of `jsunity::done`. If the variable `INSTANCEINFO` has a `rootDir`, this is also written to
/// `testresult.json` in that directory.
/// Errors: those of `json::parse` for that variable, and of `fs::write`.
fn run(files, filters) {
    let path = result_file();

    // A file may end the process. The harness must then find a failure, and not the results of an earlier run.
    let message = "the shell ended before all test files had finished";
    write_summary(path, #{ status: false, failed: 1, message: message });

    let summary = js::object(#{ status: true, total: 0, failed: 0, duration: 0 });
    for file in files {
        let result = run_file(file, filters);
        summary[file] = result;
        summary.status = summary.status && result.status == true;
        summary.total += 1;
        summary.failed += result.failed ?? 0;
        summary.duration += result.duration ?? 0;
    }

    write_summary(path, summary);
    summary
}

/// Returns the path at which the harness expects the summary; `()` if `INSTANCEINFO` names no directory.
private fn result_file() {
    let description = env::all().get("INSTANCEINFO") ?? "";
    if description == "" {
        return;
    }

    let folder = json::parse(description).get("rootDir") ?? return;
    `${folder}/testresult.json`
}

private fn write_summary(path, summary) {
    if path != () {
        fs::write(path, js::stringify(summary));
    }
}

/// Runs a file, and returns its detailed results.
private fn run_file(file, filters) {
    let result = jsunity::runTest(file, true, filters);
    if js::is_object(result) {
        return result;
    }

    let message = `${file} has returned no result; end it with "return jsunity.done();"`;
    term::note(message);
    js::object(#{ status: false, failed: 1, message: message })
}
