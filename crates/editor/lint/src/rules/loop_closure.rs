//! `for name in names { checks.push(|| name); }`: all iterations share `name`, so every closure sees its last value.

use crate::diagnostic::{Diagnostic, Fix, Hint};
use crate::semantic::{Node, NodeKind};

/// The methods that store an argument in their receiver. `set` is that of an array, a map or a cell.
const STORING_METHODS: &[&str] = &["append", "fill_with", "insert", "mixin", "pad", "push", "set", "splice"];

/// The built-in functions that keep a closure and call it later.
const KEEPING_FUNCTIONS: &[(&str, &str)] = &[("test", "add_suite"), ("test", "defer")];

pub(super) fn check(closure: Node<'_>) -> Option<Diagnostic> {
    if !matches!(closure.kind(), NodeKind::Function { name: None }) {
        return None;
    }

    let usage = closure
        .descendants()
        .find(|usage| is_shared_loop_variable(*usage, closure))?;
    let variable = usage.variable()?;

    let name = variable.name();
    let copy = format!("let {name} = {name};");
    let body = variable.declaration().child(1);
    // The range of a block is only its opening brace, so the copy becomes the first statement.
    let fix = Fix::insert(body.range().end, format!(" {copy}"));
    let hint = Hint::new(format!(
        "give each iteration its own variable: begin the loop with `{copy}`"
    ))
    .with_fix(fix);

    let message = format!("the closures of all iterations share '{name}', and will see its last value");
    Some(usage.diagnostic("warning.loop_closure", message).with_hint(hint))
}

/// Returns whether `node` names the variable of a loop around `closure`, and the closure outlives its iteration.
fn is_shared_loop_variable(node: Node<'_>, closure: Node<'_>) -> bool {
    let Some(variable) = node.variable() else { return false };
    let for_loop = variable.declaration();
    *for_loop.kind() == NodeKind::For && for_loop.contains(closure) && outlives_iteration(closure, for_loop)
}

/// Returns whether a value is kept by something outside the loop, and the loop then continues.
///
/// The value is followed through literals, sums and local variables, as in
/// `let job = #{ run: || name }; jobs = jobs + [job];`.
fn outlives_iteration(value: Node<'_>, for_loop: Node<'_>) -> bool {
    let Some(parent) = value.parent() else { return false };

    match parent.kind() {
        NodeKind::Array | NodeKind::Map(_) => outlives_iteration(parent, for_loop),
        NodeKind::Operator(name) if name == "+" => outlives_iteration(parent, for_loop),
        NodeKind::Block if parent.children().next_back() == Some(value) => outlives_iteration(parent, for_loop),
        NodeKind::If if !value.is_first_child() => outlives_iteration(parent, for_loop),
        NodeKind::Let => {
            let mut uses = parent.declared().flat_map(|variable| variable.uses());
            uses.any(|usage| outlives_iteration(usage, for_loop))
        }
        NodeKind::Call { .. } => {
            let keeps = |(namespace, name)| {
                KEEPING_FUNCTIONS
                    .iter()
                    .any(|it| Some(it.0) == namespace && it.1 == name)
            };
            parent.built_in_call().is_some_and(keeps) && !is_last_iteration(parent)
        }
        NodeKind::Assignment { .. } | NodeKind::Method(_) if !value.is_first_child() => {
            // An assignment always stores its value, but only a few methods store their argument.
            let stores = parent.method().is_none_or(|name| STORING_METHODS.contains(&name));
            stores && is_outside(parent.child(0).root(), for_loop) && !is_last_iteration(parent)
        }
        _ => false,
    }
}

/// Returns whether the value with which a chain begins lives longer than an iteration.
fn is_outside(root: Node<'_>, for_loop: Node<'_>) -> bool {
    match root.variable() {
        Some(variable) => !for_loop.child(1).contains(variable.declaration()),
        None => matches!(root.kind(), NodeKind::This | NodeKind::ModuleVariable { .. }),
    }
}

/// Returns whether the block of a statement ends by leaving the loop.
fn is_last_iteration(statement: Node<'_>) -> bool {
    let last = statement.parent().and_then(|block| block.children().next_back());
    last.is_some_and(|last| matches!(last.kind(), NodeKind::Break | NodeKind::Return))
}

#[cfg(test)]
mod tests {
    use crate::testing::{assert_fixed, assert_reported, assert_silent};

    #[test]
    fn closures_that_are_kept_are_reported() {
        assert_fixed(
            "warning.loop_closure",
            "let all = []; for name in [1, 2] { all.push(|| name); }",
            "let all = []; for name in [1, 2] { let name = name; all.push(|| name); }",
        );
        assert_reported(
            "warning.loop_closure",
            &[
                "let all = #{}; for (x, i) in [1, 2] { all[`${x}`] = #{ run: || i }; }",
                "let all = []; for x in 0..2 { let f = |y| x + y; all += f; }",
                "let all = []; for x in 0..2 { for y in 0..2 { all.push(|| x); } }",
                "let all = []; for x in 0..2 { all = all + [|| x]; }",
                "let all = []; for x in 0..2 { let own = [|| x] + all; all = own; }",
                "let all = []; for x in 0..2 { all += if x > 0 { [|| x] } else { [] }; }",
                "let last = cell::create(()); for x in 0..2 { last.set(|| x); }",
                "const all = cell::create([]); fn f() { for x in 0..2 { global::all.modify(|| this.push(|| x)); } }",
                "fn f() { for x in 0..2 { test::defer(|| print(x)); } }",
                "for x in 0..2 { test::add_suite(`s${x}`, [[`test_a`, || print(x)]], #{}); }",
            ],
        );
    }

    #[test]
    fn closures_of_one_iteration_are_not_reported() {
        assert_silent(&[
            "let list = [1]; for x in 0..2 { print(list.map(|y| x + y)); }",
            "let all = []; for x in 0..2 { let twice = x * 2; all.push(|| twice); }",
            "for x in 0..2 { let own = []; own.push(|| x); print(own); }",
            "let found = (); for x in 0..2 { if x == 1 { found = || x; break; } }",
            "let others = []; for x in 0..2 { task::all(others + [|| x]); }",
            "fn f() { for x in 0..2 { let x = x; test::defer(|| print(x)); } }",
            "fn f() { for x in 0..2 { if x == 1 { test::defer(|| print(x)); break; } } }",
            "let all = []; all.push(|| { for x in 0..2 { print(x); } });",
        ]);
    }
}
