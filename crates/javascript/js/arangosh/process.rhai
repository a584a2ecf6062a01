//! arangosh's `process`.
//!
//! ```rhai
//! import "arangosh/process" as node_process;
//! assert::equal(node_process::cwd(), fs::current_dir());
//! ```

import "<stdlib>/arangosh/support/environment" as environment;

export const argv = js::list(["arangosh", env::script()] + env::args());
export const pid = process::id();
export const platform = env::platform();

// As in arangosh, this is the log.
export const stderr = js::object(#{ isTTY: term::is_tty(), write: |text| js::console_error(text) });
export const stdout = js::object(#{ isTTY: term::is_tty(), write: |text| term::write(js::text(text)) });

/// The environment variables; programs that the script starts see its changes.
///
/// `process::get_env() -> Object`
///
/// Unless it is set, `INSTANCEINFO` describes the cluster of the run, as `instanceManager.getStructure()` does.
fn get_env() { environment::variables() }

/// Ends the run.
///
/// `process::exit(code?: integer) -> ()`
fn exit() { exit(()) }
fn exit(code) { process::exit(js::bit_or(code, 0)); }

/// Calls a function at once, as arangosh does: there is no event loop.
///
/// `process::nextTick(action: function) -> ()`
fn nextTick(action) { js::invoke(action); }

/// Returns the working directory.
///
/// `process::cwd() -> string`
fn cwd() { fs::current_dir() }

/// Returns seconds and nanoseconds on a monotonic clock, or the time elapsed since an earlier result.
///
/// `process::hrtime(start?: List) -> List`
fn hrtime() { hrtime(()) }
fn hrtime(start) {
    let earlier = if start == () { 0 } else { start[0] * 1_000_000_000 + start[1] };
    let nanoseconds = (time::monotonic() * 1e9).to_int() - earlier;
    js::list([nanoseconds / 1_000_000_000, nanoseconds % 1_000_000_000])
}
