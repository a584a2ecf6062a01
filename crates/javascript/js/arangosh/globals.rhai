//! The global functions and constants of arangosh that belong to none of its modules.
//!
//! ```rhai
//! import "arangosh/globals" as globals;
//! assert::equal(globals::VPACK_TO_V8(globals::V8_TO_VPACK([1, "a"])), [1, "a"]);
//! ```

import "<stdlib>/arangosh/support/build" as build;
import "<stdlib>/arangosh/support/values" as values;

/// Returns the version of the build, or with `details` its properties as strings, such as `failure-tests`.
///
/// `globals::ARANGODB_CLIENT_VERSION(details?: boolean) -> string | Object`
///
/// This describes the current server, or else the `arangod` beside the shell, or else a Community Edition without V8.
/// If the shell's file is named `arangosh`, that `arangod` comes first, because the two are built together.
/// Errors: an Error if `arangod --version` fails.
fn ARANGODB_CLIENT_VERSION() { ARANGODB_CLIENT_VERSION(()) }
fn ARANGODB_CLIENT_VERSION(details) {
    let facts = build::details();
    if js::truthy(details) { js::object(facts) } else { facts["server-version"] }
}

/// Whether the server of the build that `ARANGODB_CLIENT_VERSION` describes can run JavaScript.
///
/// `globals::get_SYS_IS_V8_BUILD() -> boolean`
fn get_SYS_IS_V8_BUILD() { build::details()["v8-version"] != "none" }

/// The directory of the shell.
///
/// `globals::get_ARANGOSH_PATH() -> string`
fn get_ARANGOSH_PATH() { fs::join(env::program(), "..") }

/// Ends the run.
///
/// `globals::exit(code?: integer) -> ()`
fn exit() { process::exit(0); }
fn exit(code) { process::exit(js::bit_or(code, 0)); }

/// Same as `exit`.
///
/// `globals::quit(code?: integer) -> ()`
fn quit() { quit(()) }
fn quit(code) { process::exit(js::bit_or(code, 0)); }

/// Makes `print` format values on several lines; no confirmation is printed.
///
/// `globals::start_pretty_print(silent?: boolean) -> ()`
fn start_pretty_print() { start_pretty_print(()) }
fn start_pretty_print(silent) { term::set_pretty(true); }

/// Makes `print` format values on one line; no confirmation is printed.
///
/// `globals::stop_pretty_print(silent?: boolean) -> ()`
fn stop_pretty_print() { stop_pretty_print(()) }
fn stop_pretty_print(silent) { term::set_pretty(false); }

/// Enables colours; there is only one scheme, and no confirmation is printed.
///
/// `globals::start_color_print(scheme?: string, silent?: boolean) -> ()`
fn start_color_print() { start_color_print((), ()) }
fn start_color_print(scheme) { start_color_print(scheme, ()) }
fn start_color_print(scheme, silent) { term::set_color(true); }

/// Disables colours.
///
/// `globals::stop_color_print() -> ()`
fn stop_color_print() { term::set_color(false); }

/// Returns a string in Unicode's normalization form C.
///
/// `globals::NORMALIZE_STRING(text: string) -> string`
fn NORMALIZE_STRING(text) { js::apply_method(js::text(text), "normalize", ["NFC"]) }

/// Encodes a value as VelocyPack.
///
/// `globals::V8_TO_VPACK(value: any) -> Buffer`
fn V8_TO_VPACK(value) { js::value(vpack::encode(values::ordered(value))) }

/// Decodes VelocyPack, such as the `body` of a response.
///
/// `globals::VPACK_TO_V8(bytes: Buffer) -> any`
fn VPACK_TO_V8(bytes) { js::parse_vpack(bytes) }

/// Writes a formatted string, without a newline.
///
/// `globals::printf(rest: List) -> ()`
fn printf(rest) { term::write(js::sprintf(rest)); }
