//! `jsunity.jsUnity`, from which tests take the assertions.
//!
//! ```rhai
//! import "arangosh/js_unity" as js_unity;
//! js_unity::assertions.assertEqual(2, 1 + 1);
//! ```

export const assertions = js::builtin("assertions");
