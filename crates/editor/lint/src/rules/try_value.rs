//! `fn port(text) { try { parse_int(text) } catch { 8529 } }`: Rhai drops the value of a `catch` block.

use crate::diagnostic::{Diagnostic, Fix, Hint};
use crate::in_place::returns_unit;
use crate::semantic::{Node, NodeKind, RhaiType};

/// Maximum number of calls through which a result is traced. The limit also stops recursion.
const MAX_CALLS: usize = 3;

/// Functions without a namespace that are called only for their effect.
const WITHOUT_RESULT: &[&str] = &["assert", "debug", "exit", "for_each", "print", "sleep"];

pub(super) fn check(statement: Node<'_>) -> Option<Diagnostic> {
    if *statement.kind() != NodeKind::Try {
        return None;
    }

    // These are the expressions in which the `catch` block may end.
    let tails = statement.child(1).tails();
    let value = tails
        .into_iter()
        .find(|tail| is_value(*tail) || is_fallback_call(*tail, statement))?;

    let ends_function = statement
        .function()
        .is_some_and(|function| function.results().contains(&statement));
    let hint = if ends_function {
        Hint::new("write `return` before it").with_fix(return_before(value))
    } else {
        Hint::new("assign it to a variable that is declared before `try`, or use `errors::attempt`")
    };
    let message = "the value of a 'catch' block is dropped: 'try' gives ()";
    Some(value.diagnostic("warning.try_value", message).with_hint(hint))
}

/// Returns whether a call is meant to give a `try` its value; other calls may be there for their effect.
fn is_fallback_call(call: Node<'_>, statement: Node<'_>) -> bool {
    let tried = statement.child(0).tails();
    let is_recursive = call.callee().is_some() && call.callee() == statement.function();
    let is_retry = is_recursive || tried.iter().any(|first| calls_same_closure(*first, call));
    let may_have_value = |tail: Node<'_>| gives_value(tail, MAX_CALLS) != Some(false);
    (is_retry || gives_value(call, MAX_CALLS) == Some(true))
        && statement.is_used()
        && tried.into_iter().any(may_have_value)
}

/// Returns whether both nodes are `action.call(…)` for the same variable.
fn calls_same_closure(first: Node<'_>, second: Node<'_>) -> bool {
    let calls_variable = |call: Node<'_>| call.method() == Some("call") && call.child(0).variable().is_some();
    calls_variable(first) && calls_variable(second) && first.child(0).variable() == second.child(0).variable()
}

/// Returns whether a node can have another value than `()`; `None` if that is unknown. It looks into at most `calls`
/// functions of the script.
fn gives_value(node: Node<'_>, calls: usize) -> Option<bool> {
    if let Some(function) = node.callee() {
        return any_gives_value(function.results(), calls.checked_sub(1)?);
    }
    if let Some(function) = node.documented_callee() {
        return Some(!matches!(function.signature.result.as_deref()?, "()" | "never"));
    }
    if is_value(node) {
        return Some(true);
    }

    match (node.kind(), node.built_in_call()) {
        (NodeKind::Try, _) => any_gives_value(node.child(0).tails(), calls),
        (_, Some((None, name))) if WITHOUT_RESULT.contains(&name) => Some(false),
        // A value of `js`, or a handle, may have any method.
        (NodeKind::Method(name), Some(_)) if name != "call" && node.child(0).is_data(0) => {
            Some(!returns_unit(name, node.arguments().len()) && name != "set")
        }
        (NodeKind::Call { .. } | NodeKind::Method(_) | NodeKind::Operator(_), _) => None,
        (NodeKind::Switch | NodeKind::Loop | NodeKind::This | NodeKind::Other, _) => None,
        _ => Some(false),
    }
}

fn any_gives_value(nodes: Vec<Node<'_>>, calls: usize) -> Option<bool> {
    let answers = Vec::from_iter(nodes.into_iter().map(|node| gives_value(node, calls)));
    if answers.contains(&Some(true)) {
        Some(true)
    } else if answers.contains(&None) {
        None
    } else {
        Some(false)
    }
}

/// Returns whether a node is evaluated only for its value, not for a side effect.
fn is_value(node: Node<'_>) -> bool {
    match node.kind() {
        NodeKind::Literal(RhaiType::Unit) => false,
        NodeKind::Variable(_) | NodeKind::ModuleVariable { .. } | NodeKind::Member(_) | NodeKind::Index => true,
        // `done || retry()`
        NodeKind::Operator(name) if ["&&", "||", "??"].contains(&name.as_str()) => node.children().all(is_value),
        NodeKind::Operator(_) => true,
        _ => node.value_type().is_some(),
    }
}

/// Returns the fix that puts `return` before an expression. The position of `a + b` is that of its operator, so the
/// start has to be found among its parts.
fn return_before(value: Node<'_>) -> Option<Fix> {
    let start = value
        .descendants()
        .chain([value])
        .map(|part| part.range().start)
        .min()?;

    // Do not insert `return` inside parentheses. They have no node in the tree, so check the preceding token.
    let index = &value.script.source.index;
    let before = index.token(index.token_at(start).checked_sub(1)?);
    if !matches!(before, "{" | ";" | "}") {
        return None;
    }
    Some(Fix::insert(start, "return "))
}

#[cfg(test)]
mod tests {
    use crate::testing::{assert_fixed, assert_reported, assert_silent};

    #[test]
    fn a_value_in_catch_is_reported() {
        assert_fixed(
            "warning.try_value",
            "fn f(x) { try { parse_int(x) } catch (e) { print(e); e.code + 1 } }",
            "fn f(x) { try { parse_int(x) } catch (e) { print(e); return e.code + 1 } }",
        );
        assert_reported(
            "warning.try_value",
            &[
                "let ok = { try { sleep(1); true } catch { false } };",
                "fn f() { try { 1 } catch (e) { if e == 1 { throw e; } else { [] } } }",
                "fn fallback() { 1 } fn f() { try { 2 } catch { fallback() } } print(f());",
                "fn f(n) { try { sleep(n); n } catch { f(n + 1) } } print(f(0));",
                "fn f(action) { try { action.call() } catch { f(action) } } print(f(|| 1));",
                "fn f(action) { try { action.call() } catch { sleep(1); action.call() } } print(f(|| 1));",
                "fn f() { try { json::read(`a`) } catch { json::read(`b`) } } print(f());",
                "fn other() { agency::get(`b`) } fn f() { try { agency::get(`a`) } catch { other() } } print(f());",
                "fn f() { let spare = [1]; try { json::read(`a`) } catch { spare.pop() } } print(f());",
            ],
        );
    }

    #[test]
    fn statements_in_catch_are_not_reported() {
        assert_silent(&[
            "fn f(x) { try { parse_int(x) } catch { return 0; } }",
            "fn f(x) { try { parse_int(x) } catch (e) { print(e) } } print(f(1));",
            "fn f(x) { try { parse_int(x) } catch { () } }",
            "fn fail() { throw 1; } fn f() { try { 2 } catch { fail() } } print(f());",
            "fn f(n) { try { sleep(n); n } catch { f(n + 1) } } f(0); print(1);",
            "fn f(n) { try { sleep(n); } catch { f(n + 1) } } print(f(0));",
            "fn f() { try { json::read(`a`) } catch (e) { errors::add_note(e.message) } } print(f());",
            "fn f(helper) { try { json::read(`a`) } catch (e) { helper.log(e) } } print(f(#{ log: |e| 0 }));",
            "let x = 0; try { x = 1; } catch { x = 2; }",
        ]);
    }
}
