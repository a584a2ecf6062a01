//! The global functions and constants of arangosh that belong to none of its modules.
//!
//! ```rhai
//! import "arangosh/globals" as globals;
//! assert::equal(globals::VPACK_TO_V8(globals::V8_TO_VPACK([1, "a"])), [1, "a"]);
//! ```

import "arangosh/support/api" as api;
import "arangosh/support/values" as values;

/// Whether the current server can run JavaScript.
///
/// `globals::get_SYS_IS_V8_BUILD() -> boolean`
///
/// In arangosh this is a constant, because it is built together with the server. Here, each use sends a request.
fn get_SYS_IS_V8_BUILD() {
    let details = api::send(#{}, "GET /_api/version?details=true").details;
    (details["v8-version"] ?? "none") != "none"
}

/// Returns a string in Unicode's normalization form C.
///
/// `globals::NORMALIZE_STRING(text: string) -> string`
fn NORMALIZE_STRING(text) { js::apply_method(js::text(text), "normalize", ["NFC"]) }

/// Encodes a value as VelocyPack.
///
/// `globals::V8_TO_VPACK(value: any) -> Buffer`
fn V8_TO_VPACK(value) { js::value(vpack::encode(values::data(value))) }

/// Decodes VelocyPack, such as the `body` of a response.
///
/// `globals::VPACK_TO_V8(bytes: Buffer) -> any`
fn VPACK_TO_V8(bytes) { js::parse_vpack(bytes) }
