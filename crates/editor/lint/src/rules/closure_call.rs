//! `let max = |a, b| …; max(1, 2)` calls the built-in function: a call never looks at variables.

use agencysh_syntax::index::NameTarget;

use crate::Linter;
use crate::diagnostic::Diagnostic;
use crate::hints::functions::call_of_variable;
use crate::semantic::Node;

pub(super) fn check(call: Node<'_>, linter: &Linter<'_>) -> Option<Diagnostic> {
    if call.method().is_some() {
        return None;
    }
    let (None, name) = call.built_in_call()? else {
        return None;
    };

    let index = &call.script.source.index;
    let NameTarget::Local(declaration) = index.name_at(call.offset())?.target else {
        return None;
    };
    if !index.holds_closure(&index.declarations[declaration]) {
        return None;
    }

    // With a different number of arguments the call is an error, which `unknown_function` reports.
    if !linter.host_functions().get(name)?.contains(&call.arguments().len()) {
        return None;
    }

    let message = format!("this calls the built-in function '{name}', not the closure in the variable");
    let hint = call_of_variable(name, call.range());
    Some(call.diagnostic("warning.closure_call", message).with_hint(hint))
}

#[cfg(test)]
mod tests {
    use crate::testing::{assert_fixed, assert_silent};

    #[test]
    fn a_closure_with_the_name_of_a_built_in_function_is_not_called() {
        assert_fixed(
            "warning.closure_call",
            "let max = |a, b| a; max(1, 2);",
            "let max = |a, b| a; max.call(1, 2);",
        );
    }

    #[test]
    fn other_variables_and_the_closure_itself_may_have_such_a_name() {
        assert_silent(&[
            "let max = 1; max(max, 2);",
            "let max = |a| max(a, 0); max.call(1);",
            "let len = || 1; [1].len();",
        ]);
    }
}
