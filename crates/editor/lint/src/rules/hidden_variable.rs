//! `fn total() { … } let total = 2; || total`: a closure does not capture a variable that has the name of a function.

use crate::diagnostic::{Diagnostic, Hint};
use crate::semantic::{Node, NodeKind};

pub(super) fn check(usage: Node<'_>) -> Option<Diagnostic> {
    let variable = usage.variable()?;
    let closure = usage.function()?;
    if *closure.kind() != (NodeKind::Function { name: None }) || closure.contains(variable.declaration()) {
        return None;
    }

    // The parser only knows the functions whose definitions end before this point.
    let name = variable.name();
    let mut functions = usage.script.functions_named(name);
    if !functions.any(|function| function.offset() < usage.offset() && !function.contains(usage)) {
        return None;
    }

    let message = format!("in this closure, '{name}' means the function, not the variable");
    let hint = Hint::new("rename the variable");
    Some(usage.diagnostic("warning.hidden_variable", message).with_hint(hint))
}

#[cfg(test)]
mod tests {
    use crate::testing::{assert_reported, assert_silent};

    #[test]
    fn a_captured_variable_with_the_name_of_an_earlier_function_is_reported() {
        assert_reported(
            "warning.hidden_variable",
            &[
                "fn total() { 1 } let total = 2; [1].map(|x| x + total);",
                "fn a() { 1 } fn b(a) { || a }",
            ],
        );
    }

    #[test]
    fn other_variables_of_that_name_are_not_reported() {
        assert_silent(&[
            "fn total() { 1 } let total = 2; print(total);",
            "fn total() { 1 } print([1].map(|total| total + 1));",
            "let total = 2; print([1].map(|x| x + total)); fn total() { 1 }",
            "fn total(list) { let total = 0; list.map(|x| x + total) }",
        ]);
    }
}
