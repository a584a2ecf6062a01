//! Calls JavaScript's methods on Rhai's arrays, in the translation of an entry of a session.
//!
//! Without `js::value`, `list.filter(n => n % 2)` would call Rhai's `filter`, which keeps an element only for `true`.

use agencysh_js::builtin;

use super::Emitter;
use crate::rhai::{self, js};
use crate::syntax::{Expr, ExprKind};
use crate::types::Kinds;

/// The methods that pass an array's elements to a callback without changing the array.
const ITERATIONS: [&str; 8] = [
    "every",
    "filter",
    "find",
    "findIndex",
    "forEach",
    "map",
    "reduce",
    "some",
];

impl<'a> Emitter<'a> {
    /// Translates the receiver of a method. In a session, a call such as `cluster.servers()` may return a Rhai array.
    pub(super) fn receiver(&mut self, object: &'a Expr, method: &str) -> rhai::Expr {
        // The conversion makes a copy, so a method that changes a stored array must get the original.
        let can_copy = matches!(object.kind, ExprKind::Call { .. }) || ITERATIONS.contains(&method);
        let may_be_rhai_array = self.scopes.session.is_some()
            && can_copy
            && !self.types.expr(object).is(Kinds::ARRAY | Kinds::STRING)
            && builtin(&format!("Array.prototype.{method}")).is_some();

        let value = self.value(object);
        if may_be_rhai_array { js("value", [value]) } else { value }
    }
}
