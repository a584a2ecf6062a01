//! `list.reduce(|sum, x| sum + x)`: without an initial value, the first `sum` is `()`, not the first element.

use crate::diagnostic::{Diagnostic, Hint};
use crate::semantic::{Node, RhaiType};

pub(super) fn check(call: Node<'_>) -> Option<Diagnostic> {
    let (None, "reduce" | "reduce_rev") = call.built_in_call()? else {
        return None;
    };
    if call.method().is_none() || call.arguments().len() != 1 || !call.child(0).is_plain(0) {
        return None;
    }

    // A closure with a third parameter, the index, can recognize the first call.
    let closure = call.child(1).closure()?;
    if closure.declared().len() > 2 {
        return None;
    }
    let accumulator = closure.declared().next()?;
    if accumulator.uses().any(may_expect_unit) || accumulator.uses().next().is_none() {
        return None;
    }

    let message = format!("'{}' begins as (), not as the first element", accumulator.name());
    let hint = Hint::new("pass an initial value: list.reduce(|sum, x| sum + x, 0)");
    Some(call.diagnostic("warning.reduce_start", message).with_hint(hint))
}

/// Returns whether a use of the accumulator tests for `()`, or passes it to a function that may do so.
fn may_expect_unit(usage: Node<'_>) -> bool {
    let Some(parent) = usage.parent() else { return false };

    parent.operator() == Some("??")
        || parent
            .children()
            .any(|operand| operand.value_type() == Some(RhaiType::Unit))
        || parent.built_in_call() == Some((None, "type_of"))
        || parent.callee().is_some()
}

#[cfg(test)]
mod tests {
    use crate::testing::{assert_reported, assert_silent};

    #[test]
    fn an_accumulator_that_expects_the_first_element_is_reported() {
        assert_reported(
            "warning.reduce_start",
            &[
                "[1, 2].reduce(|a, b| a + b)",
                "fn least(list) { list.reduce_rev(|a, b| if b < a { b } else { a }) } least([1]);",
            ],
        );
    }

    #[test]
    fn initial_values_and_tests_for_unit_are_not_reported() {
        assert_silent(&[
            "[1, 2].reduce(|a, b| a + b, 0)",
            "[1, 2].reduce(|a, b| (a ?? 0) + b)",
            "[1, 2].reduce(|a, b| if a == () { b } else { a + b })",
            "[1, 2].reduce(|a, b, i| if i == 0 { b } else { a + b })",
            "js::value([1, 2]).reduce(|a, b| a + b)",
        ]);
    }
}
