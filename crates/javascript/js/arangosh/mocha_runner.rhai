//! arangosh's `@arangodb/mocha-runner`, with which a harness runs specs.
//!
//! ```rhai
//! import "arangosh/mocha_runner" as runner;
//! let file = fs::temp_file();
//! fs::write(file, "describe('a sum', () => it('is computed', () => assertEqual(2, 1 + 1)));");
//! assert(runner::mocha_runner(file, true)["a sum is computed"].status);
//! fs::remove_file(file);
//! ```

import "arangosh/jsunity" as jsunity;
import "arangosh/mocha" as mocha;
import "<stdlib>/arangosh/support/results" as results;

/// Runs specs. Returns their status, or with `details` the result of `jsunity::done`.
///
/// `mocha_runner::mocha_runner(files: string | List, details?: boolean, filter?: string | List) -> any`
///
/// With a filter, only those tests run whose titles contain one of its strings. In the result, the name of a test
/// consists of its titles. A file in Rhai, or one that forwards to its port, runs as with `jsunity::runRhai`.
/// Errors: none. Failures are handled as by `jsunity::runTest`.
fn mocha_runner(files) { mocha_runner(files, false, ()) }
fn mocha_runner(files, details) { mocha_runner(files, details, ()) }
fn mocha_runner(files, details, filter) {
    let paths = js::concat([], files);

    let result = results::of_file(js::join(paths, ", "), filter, || {
        let targets = paths.map(|path| test::classify(path).file);
        let values = run_javascript(targets.filter(|file| !file.ends_with(".rhai")));
        for script in targets.filter(|file| file.ends_with(".rhai")) {
            values.push(jsunity::runRhai(fs::absolute(script)));
        }

        // A file for jsunity may have the name of a spec, and return a failure of its own.
        values.find(|value| js::get(value, "status") == false) ?? results::current().result
    });

    if js::truthy(details) { result } else { result.status }
}

/// Runs specs together, so that the hooks outside of their groups apply to all of them. Returns the files' values.
private fn run_javascript(paths) {
    mocha::reset();
    let values = [];
    for path in paths {
        // Unlike a suite of jsunity, a spec is a module in arangosh.
        let own = js::object(#{ id: path, filename: path, exports: js::object() });
        let text = fs::read(path, #{ lossy: true });
        let spec = js::execute_script("(function (module, exports) {" + text + "\n})", path);
        values.push(js::invoke(spec, own, own.exports));
    }
    mocha::run();
    values
}
