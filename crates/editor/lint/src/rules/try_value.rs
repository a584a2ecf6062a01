//! `fn port(text) { try { parse_int(text) } catch { 8529 } }`: Rhai drops the value of a `catch` block.

use crate::diagnostic::{Diagnostic, Fix, Hint};
use crate::semantic::{Node, NodeKind, RhaiType};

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
        Hint::new("assign it to a variable that is declared before `try`, or return it")
    };
    let message = "the value of a 'catch' block is dropped: 'try' gives ()";
    Some(value.diagnostic("warning.try_value", message).with_hint(hint))
}

/// Returns whether a call is meant to give a `try` its value; other calls may be there for their effect.
fn is_fallback_call(call: Node<'_>, statement: Node<'_>) -> bool {
    statement.is_used()
        && call
            .callee()
            .is_some_and(|function| function.results().into_iter().any(is_value))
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
            "let x = 0; try { x = 1; } catch { x = 2; }",
        ]);
    }
}
