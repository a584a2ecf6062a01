//! `lag == 0;` and `agency.cas(…);`: a value that says whether something holds, and that nobody looks at.

use crate::diagnostic::{Diagnostic, Hint};
use crate::semantic::{Kind, Node};

pub(super) fn comparison(node: Node<'_>) -> Option<Diagnostic> {
    let operator @ ("==" | "!=" | "<" | "<=" | ">" | ">=") = node.operator()? else {
        return None;
    };
    node.is_dropped().then(|| {
        let hint = Hint::new("check it with `assert(…)`, or write `let _ignored = …;` if you do not need it");
        let message = format!("the result of '{operator}' is not used, so it checks nothing");
        node.diagnostic("warning.dropped_comparison", message).with_hint(hint)
    })
}

pub(super) fn conditional_write(call: Node<'_>) -> Option<Diagnostic> {
    let name = match call.kind() {
        Kind::Method(name) if !call.script.may_define(name) => name,
        Kind::Call {
            module: Some(module),
            name,
        } if module == "agency" => name,
        _ => return None,
    };
    let is_conditional = match name.as_str() {
        "cas" => true,
        "write" | "transact" => call.arguments().flat_map(elements).any(has_precondition),
        _ => false,
    };

    // The runner looks only for `false` as the value of a test.
    let ends_test = |test: Node<'_>| {
        matches!(test.kind(), Kind::Function { name: Some(name) } if name.starts_with("test_"))
            && test.results().contains(&call)
    };
    let is_dropped = call.is_dropped() || name != "cas" && call.function().is_some_and(ends_test);

    (is_conditional && is_dropped).then(|| {
        let hint = Hint::new("check the result, or write `let _ignored = …;` if either outcome is right");
        let message = format!("'{name}' reports a failed precondition only in its result, which is not used");
        call.diagnostic("warning.dropped_result", message).with_hint(hint)
    })
}

/// Returns the elements of an array literal, which may be the only value of a variable.
fn elements(node: Node<'_>) -> Vec<Node<'_>> {
    let value = node
        .variable()
        .and_then(|variable| variable.only_value())
        .unwrap_or(node);
    value.children().filter(|_| *value.kind() == Kind::Array).collect()
}

fn has_precondition(transaction: Node<'_>) -> bool {
    let precondition = elements(transaction).into_iter().nth(1);
    precondition.is_some_and(|map| *map.kind() != Kind::Map(Vec::new()))
}

#[cfg(test)]
mod tests {
    use crate::testing::{assert_reported, assert_silent};

    #[test]
    fn dropped_values_are_reported() {
        assert_reported(
            "warning.dropped_comparison",
            &[
                "fn f(x) { x == 3; x }",
                "fn f(x) { for y in x { y < 3 } }",
                "fn f(x) { if x { x != 1 } 2 }",
            ],
        );
        assert_reported(
            "warning.dropped_result",
            &[
                r#"fn f(a) { a.cas("k", 1, 2); 1 }"#,
                "fn f(a) { a.write([[#{ k: 1 }, #{ k: 0 }]]); 1 }",
                "fn test_a(a) { a.write([[#{ k: 1 }, #{ k: 0 }]]); }",
                "fn f(a, old) { let change = [#{ k: 1 }, old]; a.transact([change]); 1 }",
            ],
        );
    }

    #[test]
    fn used_values_and_unconditional_writes_are_not() {
        assert_silent(&[
            "fn f(x) { x == 3; } fn g(x) { if x { x != 1 } else { false } }",
            "fn f(x) { let _ignored = x == 3; while x < 3 { x += 1; } do { x += 1; } until x > 5; }",
            r#"fn f(a) { let _ignored = a.cas("k", 1, 2); if a.cas("k", 1, 2) { print(1); } 1 }"#,
            r#"fn f(a) { a.write([[#{ k: 1 }], [#{ k: 1 }, #{}, "id"]]); 1 }"#,
        ]);
    }
}
