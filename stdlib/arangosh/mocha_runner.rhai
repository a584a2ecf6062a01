//! arangosh's `@arangodb/mocha-runner`, with which a harness runs specs.
//!
//! ```rhai
//! import "arangosh/mocha_runner" as runner;
//! let file = fs::temp_file();
//! fs::write(file, "describe('a sum', () => it('is computed', () => assertEqual(2, 1 + 1)));");
//! assert(runner::mocha_runner(file, true)["a sum is computed"].status);
//! fs::remove_file(file);
//! ```

import "arangosh/mocha" as mocha;
import "<stdlib>/arangosh/support/results" as results;

/// Runs specs. Returns their status, or with `details` the result of `jsunity::done`.
///
/// `mocha_runner::mocha_runner(files: string | List, details?: boolean, filter?: string | List) -> any`
///
/// `filter` is as for `mocha::run`. In the result, the name of a test consists of its titles.
/// Errors: none. Failures are handled as by `jsunity::runTest`.
fn mocha_runner(files) { mocha_runner(files, false, ()) }
fn mocha_runner(files, details) { mocha_runner(files, details, ()) }
fn mocha_runner(files, details, filter) {
    let paths = js::concat([], files);

    // An earlier file may have assigned to an undeclared variable such as `before`.
    js::assign(js::globals(), mocha::globals());
    let result = results::of_file(js::join(paths, ", "), (), || {
        for path in paths {
            // Unlike a suite of jsunity, a spec is a module in arangosh.
            let own = js::object(#{ id: path, filename: path, exports: js::object() });
            let text = fs::read(path, #{ lossy: true });
            let spec = js::execute_script("(function (module, exports) {" + text + "\n})", path);
            js::invoke(spec, own, own.exports);
        }
        mocha::run(filter)
    });
    mocha::reset();

    if js::truthy(details) { result } else { result.status }
}
