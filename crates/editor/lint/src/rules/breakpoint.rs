//! `breakpoint()`, or JavaScript's `debugger`, that was left in a script.

use crate::diagnostic::{Diagnostic, Hint};
use crate::semantic::Node;

/// The kind of the warning, which is the only one that also applies to JavaScript.
pub const BREAKPOINT_KIND: &str = "warning.breakpoint";

pub(crate) fn check(call: Node<'_>) -> Option<Diagnostic> {
    if call.built_in_call()? != (None, "breakpoint") || call.method().is_some() {
        return None;
    }

    let hint = Hint::new("a run in a terminal pauses here; remove it when you have finished debugging");
    Some(
        call.diagnostic(BREAKPOINT_KIND, "a breakpoint was left in")
            .with_hint(hint),
    )
}
