//! arangosh's module `@arangodb`.
//!
//! ```rhai
//! import "arangosh/arangodb" as arangodb;
//! assert_eq(arangodb::member("ERROR_ARANGO_CONFLICT"), 1200);
//! ```

export const ArangoError = js::builtin("ArangoError");
export const arango = js::require("arangosh/arango");
export const db = js::require("arangosh/db");
export const errors = js::builtin("errors");
export const isClient = true;
export const isServer = false;
export const print_ = js::builtin("print");

/// Returns the number of an error, such as `ERROR_ARANGO_CONFLICT`.
///
/// `arangodb::member(name: string) -> integer | ()`
fn member(name) { if name.starts_with("ERROR_") { errors::number_of(name) } else { () } }

/// Returns the current time in Unix seconds.
///
/// `arangodb::time() -> number`
fn time() { time::now() }
