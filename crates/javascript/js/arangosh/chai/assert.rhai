//! `chai.assert`. Each function throws an `AssertionError` of the kind `assert.expect` if it fails.
//!
//! ```rhai
//! import "arangosh/chai/assert" as chai_assert;
//! chai_assert::isObject(#{ shards: 2 }, "the properties");
//! ```

import "<stdlib>/arangosh/support/expectations" as expectations;

/// Asserts a truthy value; this is what a call of `assert` itself does.
///
/// `assert::assert(value: any, message?: any) -> ()`
fn assert(value) { assert(value, ()) }
fn assert(value, message) { verify(value, message, js::truthy(value), "be truthy", []); }

/// Asserts the value `true`.
///
/// `assert::isTrue(value: any, message?: any) -> ()`
fn isTrue(value) { isTrue(value, ()) }
fn isTrue(value, message) { verify(value, message, js::identical(value, true), "be true", []); }

/// Asserts the value `false`.
///
/// `assert::isFalse(value: any, message?: any) -> ()`
fn isFalse(value) { isFalse(value, ()) }
fn isFalse(value, message) { verify(value, message, js::identical(value, false), "be false", []); }

/// Asserts a list.
///
/// `assert::isArray(value: any, message?: any) -> ()`
fn isArray(value) { isArray(value, ()) }
fn isArray(value, message) { verify(value, message, js::is_list(value), "be an array", []); }

/// Asserts an object that is not a list, a function or of another built-in class.
///
/// `assert::isObject(value: any, message?: any) -> ()`
fn isObject(value) { isObject(value, ()) }
fn isObject(value, message) { verify(value, message, js::class_text(value) == "[object Object]", "be an object", []); }

/// Asserts equality by `==`.
///
/// `assert::equal(actual: any, expected: any, message?: any) -> ()`
fn equal(actual, expected) { equal(actual, expected, ()) }
fn equal(actual, expected, message) { verify(actual, message, js::same(actual, expected), "equal", [expected]); }

/// Asserts equality by `===`.
///
/// `assert::strictEqual(actual: any, expected: any, message?: any) -> ()`
fn strictEqual(actual, expected) { strictEqual(actual, expected, ()) }
fn strictEqual(actual, expected, message) {
    verify(actual, message, js::identical(actual, expected), "equal", [expected]);
}

/// Asserts the same contents.
///
/// `assert::deepEqual(actual: any, expected: any, message?: any) -> ()`
fn deepEqual(actual, expected) { deepEqual(actual, expected, ()) }
fn deepEqual(actual, expected, message) {
    verify(actual, message, js::is_equal(actual, expected), "deeply equal", [expected]);
}

private fn verify(subject, message, holds, claim, operands) {
    expectations::verify(expectations::about(subject, message), holds, claim, operands);
}
