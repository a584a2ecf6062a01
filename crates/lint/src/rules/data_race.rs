//! `map.keys().map(|key| map[key])` fails, because Rhai locks `map` for the whole method chain.

use crate::diagnostic::{Diagnostic, Hint};
use crate::hints::DATA_RACE_HINT;
use crate::semantic::{Node, Variable};

pub(super) fn check(call: Node<'_>) -> Option<Diagnostic> {
    let variable = locked_variable(call)?;

    let message = format!(
        "the closure uses '{}', which is locked during this call",
        variable.name()
    );
    let hint = Hint::new(DATA_RACE_HINT);
    Some(call.diagnostic("warning.data_race", message).with_hint(hint))
}

/// Returns the variable at the start of a method chain, if a closure among the arguments of `call` captures it.
pub(crate) fn locked_variable(call: Node<'_>) -> Option<Variable<'_>> {
    call.method()?;
    let variable = call.root().variable()?;

    let mut closures = call.arguments().filter_map(Node::closure);
    closures
        .any(|closure| variable.uses().any(|place| closure.contains(place)))
        .then_some(variable)
}

#[cfg(test)]
mod tests {
    use crate::testing::{assert_reported, assert_silent};

    #[test]
    fn a_closure_that_captures_the_receiver_is_reported() {
        assert_reported(
            "warning.data_race",
            &[
                "let list = [1]; list.retain(|x| x < list.len());",
                "let m = #{ a: 1 }; print(m.keys().map(|key| m[key]));",
                "let m = #{ list: [1], min: 0 }; let test = |x| x > m.min; m.list.filter(test);",
                r#"let a = agency::current(); a.update("x", |old| a.get("y"));"#,
                "fn f(list) { list.map(|x| list[0]) }",
            ],
        );
    }

    #[test]
    fn other_variables_and_plain_calls_are_not() {
        assert_silent(&[
            "let m = #{ a: 1 }; let keys = m.keys(); print(keys.map(|key| m[key]));",
            "let list = [1]; map(list, |x| list.len());",
            "let list = [[1]]; list.map(|list| list.len());",
            "let list = [1]; list.push(list.len());",
            "let list = [1]; let other = [2]; list.append(other.map(|x| x + 1));",
        ]);
    }
}
