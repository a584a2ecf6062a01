//! `jsunity.jsUnity`, from which tests take the assertions.
//!
//! ```rhai
//! import "<stdlib>/arangosh/js_unity" as js_unity;
//! js_unity::assertions.assertEqual(2, 1 + 1);
//! ```

export const assertions = js::builtin("assertions");

/// Makes the assertions members of an object; by default global variables.
///
/// `js_unity::attachAssertions(scope?: Object) -> ()`
fn attachAssertions() { attachAssertions(js::globals()) }
fn attachAssertions(scope) { js::assign(scope, js::builtin("assertions")); }
