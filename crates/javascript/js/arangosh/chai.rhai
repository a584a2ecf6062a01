//! The assertion library `chai`, in its version 3: `expect` and `assert`.
//!
//! ```rhai
//! import "arangosh/chai" as chai;
//! chai::expect([1, 2]).to.have.lengthOf(2);
//! chai::assert.isArray([1, 2]);
//! ```

import "<stdlib>/arangosh/support/expectations" as expectations;

export const assert = js::require("arangosh/chai/assert");
export const Assertion = js::require("arangosh/chai/assertion");

/// Begins a chain of assertions about a value; `message` precedes the text of their errors.
///
/// `chai::expect(value: any, message?: any) -> expectation`
fn expect(value) { expect(value, ()) }
fn expect(value, message) { expectations::about(value, message) }

/// Does nothing, so that a file can enable the `value.should` style without using it. `port` reports each use.
///
/// `chai::should() -> ()`
fn should() {}
