//! The part of arangosh's `@arangodb/testutils/test-utils` that works without its test runner, which that module loads.
//!
//! ```rhai
//! import "arangosh/testutils/test_utils" as tu;
//! let options = js::object(#{ agencySize: 1 });
//! tu::CopyIntoObject(options, #{ agencySize: 3 });
//! assert::equal(options.agencySize, 3);
//! ```

import "arangosh/internal" as internal;

/// Copies the members of one object to another.
///
/// `test_utils::CopyIntoObject(target: Object, source: Object) -> ()`
fn CopyIntoObject(target, source) { js::assign(target, source); }

/// Appends the elements of one list to another.
///
/// `test_utils::CopyIntoList(target: List, source: List) -> ()`
fn CopyIntoList(target, source) { js::apply_method(target, "push", source); }

/// Same as `internal::pathForTesting`.
///
/// `test_utils::pathForTesting(path: string, prefix?: string) -> string`
fn pathForTesting(path) { pathForTesting(path, ()) }
fn pathForTesting(path, prefix) { internal::pathForTesting(path, prefix) }
