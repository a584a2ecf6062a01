//! `lag == 0;` and `agency.cas(…);`: the result of a check is never used.

use crate::diagnostic::{Diagnostic, Hint};
use crate::semantic::{Node, NodeKind, RhaiType};

/// Reports a comparison that is a statement of its own, such as `lag == 0;`.
pub(super) fn comparison(node: Node<'_>) -> Option<Diagnostic> {
    let operator @ ("==" | "!=" | "<" | "<=" | ">" | ">=") = node.operator()? else {
        return None;
    };
    if !node.is_dropped() {
        return None;
    }

    let hint = Hint::new("check it with `assert(…)`, or write `let _ignored = …;` if you do not need it");
    let message = format!("the result of '{operator}' is not used, so it checks nothing");
    Some(node.diagnostic("warning.dropped_comparison", message).with_hint(hint))
}

/// Reports a write with a precondition whose result is dropped, so that nobody notices if it was not applied.
pub(super) fn conditional_write(call: Node<'_>) -> Option<Diagnostic> {
    let name = call.method()?;
    if !is_built_in_method(call) {
        return None;
    }

    let is_conditional = match name {
        "cas" => true,
        "write" | "transact" => call.arguments().flat_map(elements).any(has_precondition),
        _ => false,
    };

    // A test fails if it returns `false`, so the runner checks the result of `cas`, but not that of the others.
    let is_dropped = call.is_dropped() || (name != "cas" && ends_test(call));

    if !is_conditional || !is_dropped {
        return None;
    }

    let hint = Hint::new("check the result, or write `let _ignored = …;` if either outcome is right");
    let message = format!("'{name}' reports a failed precondition only in its result, which is not used");
    Some(call.diagnostic("warning.dropped_result", message).with_hint(hint))
}

/// Reports a `watch` that waits for a condition, if the script continues in the same way after a timeout.
pub(super) fn watch(call: Node<'_>) -> Option<Diagnostic> {
    let is_watch = call.method() == Some("watch") && is_built_in_method(call);
    if !is_watch || !is_ignored(call) || ends_test(call) {
        return None;
    }
    let callback = call.arguments().nth(1)?;
    if !is_condition(callback) {
        return None;
    }

    let hint = Hint::new("use wait_until, which throws at its timeout, or check the result");
    let message = "'watch' reports a timeout only in its result, which is not used";
    Some(call.diagnostic("warning.dropped_result", message).with_hint(hint))
}

/// Reports `wait::retry(|| a == b);`, which returns at once even if the condition is false.
pub(super) fn retried_condition(call: Node<'_>) -> Option<Diagnostic> {
    let is_retry =
        matches!(call.kind(), NodeKind::Call { module: Some(module), name } if module == "wait" && name == "retry");
    if !is_retry || !is_ignored(call) || !call.arguments().next().is_some_and(is_condition) {
        return None;
    }

    let hint = Hint::new("wait::poll calls a function until it returns true");
    let message = "wait::retry repeats a function only after an error, so it does not wait for this condition";
    Some(call.diagnostic("warning.retried_condition", message).with_hint(hint))
}

/// Reports `errors::make(…);` and `errors::of_kind(…);` without `throw`.
pub(super) fn error(call: Node<'_>) -> Option<Diagnostic> {
    let is_error = matches!(call.built_in_call(), Some((Some("errors"), "make" | "of_kind")));
    if !is_error || !is_ignored(call) {
        return None;
    }

    let diagnostic = call.diagnostic("warning.dropped_error", "this error is created but never thrown");
    Some(diagnostic.with_hint(Hint::new("write `throw` before it")))
}

/// Returns whether a method is not one of the script's functions. Those never hide the method of a handle.
fn is_built_in_method(call: Node<'_>) -> bool {
    call.built_in_call().is_some() || call.documented_callee().is_some()
}

/// Returns whether an argument is a closure that evaluates a condition.
fn is_condition(argument: Node<'_>) -> bool {
    let results = argument.closure().map(Node::results).unwrap_or_default();
    // A closure that only ends in `true` or `false` decides nothing.
    if let [only] = &results[..]
        && matches!(only.kind(), NodeKind::Literal(_))
    {
        return false;
    }

    if results.iter().copied().any(is_boolean) {
        return true;
    }

    // The closure may leave the test to a function of the script.
    let helpers = results.iter().filter_map(|result| result.callee());
    helpers.flat_map(Node::results).any(is_boolean)
}

fn is_boolean(value: Node<'_>) -> bool {
    match value.built_in_call() {
        Some((None, "all" | "contains" | "exists" | "is_empty" | "some")) => true,
        _ => value.value_type() == Some(RhaiType::Bool),
    }
}

/// Returns whether a value is dropped, or ends a test, or ends a script that is not just an expression.
fn is_ignored(node: Node<'_>) -> bool {
    if node.is_dropped() || ends_test(node) {
        return true;
    }

    let ends_in_statement = node.script.source.index.text.trim_end().ends_with([';', '}']);
    node.function().is_none() && !node.is_used() && ends_in_statement
}

/// Returns whether a node is a result of a `test_` function, which goes to the test runner.
fn ends_test(node: Node<'_>) -> bool {
    node.function().is_some_and(|test| {
        matches!(test.kind(), NodeKind::Function { name: Some(name) } if name.starts_with("test_"))
            && test.results().contains(&node)
    })
}

/// Returns the elements of an array literal, which may be the only value of a variable.
fn elements(node: Node<'_>) -> Vec<Node<'_>> {
    let value = node
        .variable()
        .and_then(|variable| variable.only_value())
        .unwrap_or(node);
    match value.kind() {
        NodeKind::Array => value.children().collect(),
        _ => Vec::new(),
    }
}

/// Returns whether a transaction, written `[operations, precondition]`, has a precondition other than `#{}`.
fn has_precondition(transaction: Node<'_>) -> bool {
    let precondition = elements(transaction).into_iter().nth(1);
    precondition.is_some_and(|map| *map.kind() != NodeKind::Map(Vec::new()))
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
                r#"fn cas(a) { a } agency::cas("k", 1, 2); cas(1)"#,
                "fn f(a) { a.write([[#{ k: 1 }, #{ k: 0 }]]); 1 }",
                "fn test_a(a) { a.write([[#{ k: 1 }, #{ k: 0 }]]); }",
                "fn f(a, old) { let change = [#{ k: 1 }, old]; a.transact([change]); 1 }",
                r#"fn f(a) { a.watch("Job", |state| state == "done"); 1 }"#,
                r#"fn is_done(state) { state == 1 } agency::current().watch("Job", |state| is_done(state));"#,
                r#"fn f(a) { a.watch("Job", |state| { if state == 1 { return true; } print(state); }); 1 }"#,
            ],
        );
        assert_reported(
            "warning.retried_condition",
            &[
                "fn f(a) { wait::retry(|| a.get(`x`) == 1); 1 }",
                "fn test_a(a) { wait::retry(|| a.exists(`x`)); }",
            ],
        );
        assert_reported(
            "warning.dropped_error",
            &[
                "fn test_a(x) { if x { errors::of_kind(`a.b`, `c`); } }",
                "if true { errors::make(10, `c`) }",
            ],
        );
    }

    #[test]
    fn used_values_and_unconditional_writes_are_not_reported() {
        assert_silent(&[
            "fn f(x) { x == 3; } fn g(x) { if x { x != 1 } else { false } }",
            "fn f(x) { let _ignored = x == 3; while x < 3 { x += 1; } do { x += 1; } until x > 5; }",
            r#"fn f(a) { let _ignored = a.cas("k", 1, 2); if a.cas("k", 1, 2) { print(1); } 1 }"#,
            r#"fn f(a) { a.watch("x", |x| print(x)); a.watch("x", |x| { print(x); false }); 1 }"#,
            "fn f(a) { let is_one = wait::retry(|| a.get(`x`) == 1); wait::retry(|| a.get(`x`)); is_one }",
            "fn made() { errors::of_kind(`a.b`, `c`) } fn f() { throw errors::make(10, `c`); }",
            r#"fn f(a) { a.write([[#{ k: 1 }], [#{ k: 1 }, #{}, "id"]]); 1 }"#,
        ]);
    }
}
