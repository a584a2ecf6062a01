//! `fn add(list) { list.push(1); }`: parameters, loop variables and variables initialized from others hold copies.
//!
//! If nothing reads the copy after the change, the author presumably meant to change the original.

use crate::diagnostic::{Diagnostic, Hint};
use crate::semantic::{Mutation, Node, NodeKind, RhaiType, Variable};

pub(super) fn check(usage: Node<'_>) -> Option<Diagnostic> {
    let variable = usage.variable()?;
    let change = usage.change()?;
    let (original, hint) = describe_original(variable, change)?;
    if !is_lost(variable, change) && !skips_iteration(variable, change) {
        return None;
    }

    // Only the first of several lost changes is reported.
    let is_repetition = variable
        .changes()
        .any(|earlier| change.node.is_after(earlier.node) && is_lost(variable, earlier));
    // An importer may read the variable.
    let index = &usage.script.source.index;
    let is_exported = index.exported_variables().any(|name| name == variable.name());
    if is_repetition || is_exported {
        return None;
    }

    let message = format!("'{}' is a copy: this does not change {original}", variable.name());
    Some(
        usage
            .diagnostic("warning.lost_change", message)
            .with_hint(Hint::new(hint)),
    )
}

/// Describes the value that a variable is a copy of, and how to change the original instead.
fn describe_original(variable: Variable<'_>, change: Mutation<'_>) -> Option<(String, String)> {
    let name = variable.name();
    let declaration = variable.declaration();

    Some(match declaration.kind() {
        NodeKind::For if is_counter(variable) => (
            "the next round".to_owned(),
            "a `while` loop has a counter that can be changed".to_owned(),
        ),
        NodeKind::For => (
            "the element".to_owned(),
            format!("change elements by their index: for ({name}, i) in list {{ list[i] = …; }}"),
        ),
        NodeKind::Function { name: None } => (
            "the argument".to_owned(),
            format!("end the closure with '{name}', so that its caller gets the changed copy"),
        ),
        NodeKind::Function { .. } => (
            "the argument".to_owned(),
            format!("return '{name}' and assign the result; or change `this` in a method"),
        ),
        // Assigning to the whole variable is not an attempt to change the original.
        NodeKind::Let if change.depth > 0 => {
            let value = declaration.child(0);
            if !matches!(
                value.kind(),
                NodeKind::Variable(_) | NodeKind::Member(_) | NodeKind::Index
            ) {
                return None;
            }
            let original = value.root().variable()?.name();
            (
                format!("'{original}'"),
                format!("change '{original}' itself, or store the copy in it afterwards"),
            )
        }
        _ => return None,
    })
}

/// Returns whether a variable is the `i` of `for (x, i) in list` or of `for i in 0..n`.
fn is_counter(variable: Variable<'_>) -> bool {
    let declaration = variable.declaration();
    *declaration.kind() == NodeKind::For
        && (variable.position() > 0 || declaration.child(0).value_type() == Some(RhaiType::Range))
}

/// Detects `if args[i] == "--name" { i += 1; … }`, which tries to skip the next iteration of a `for` loop.
fn skips_iteration(variable: Variable<'_>, change: Mutation<'_>) -> bool {
    let is_step = matches!(change.node.binary(), Some(("+" | "-", _, step)) if *step.kind() == NodeKind::Integer(1));
    let mut inside_loop = change
        .node
        .ancestors()
        .take_while(|node| *node != variable.declaration());
    is_counter(variable) && is_step && inside_loop.any(|node| matches!(node.kind(), NodeKind::If | NodeKind::Switch))
}

/// Returns whether nothing can read a variable after a change.
fn is_lost(variable: Variable<'_>, change: Mutation<'_>) -> bool {
    let declaration = variable.declaration();
    // These are the nodes around the change that the variable outlives.
    let enclosing_nodes = || change.node.ancestors().take_while(|node| !node.contains(declaration));

    // A closure keeps the variables that it captures for its next call.
    let is_captured = enclosing_nodes().any(|node| matches!(node.kind(), NodeKind::Function { .. }));
    if is_captured || is_read(change) {
        return false;
    }

    // Loops and closures may run after the change although they are written before it.
    let outermost_loop = enclosing_nodes()
        .filter(|node| matches!(node.kind(), NodeKind::For | NodeKind::Loop))
        .last();
    let may_follow = |usage: Node<'_>| {
        usage.is_after(change.node)
            || usage.function() != change.node.function()
            || outermost_loop.is_some_and(|repeated| repeated.contains(usage))
    };
    let mut reads = variable
        .uses()
        .filter(|usage| !change.node.contains(*usage) && usage.change().is_none_or(is_read));

    if reads.any(may_follow) {
        return false;
    }

    // An object of `js` is shared, so a change to it is not lost. What matters is the container that is changed,
    // which is one level above the change: `a.b` in `a.b.c = 1`.
    let container_depth = change.depth.saturating_sub(1);
    change.node.child(0).root().is_plain(container_depth)
}

/// Returns whether a change also reads the variable, as `let last = list.pop();` does.
fn is_read(change: Mutation<'_>) -> bool {
    change.node.method().is_some() && change.node.is_used()
}

#[cfg(test)]
mod tests {
    use crate::testing::{assert_reported, assert_silent};

    #[test]
    fn changes_that_nothing_reads_are_reported() {
        assert_reported(
            "warning.lost_change",
            &[
                "fn add(list, x) { list.push(x); } let all = []; add(all, 1);",
                "fn set(m) { m.a = 1; m.b.c += 1; } set(#{});",
                "let bump = |m| { m.n = m.n + 1; }; bump.call(#{ n: 1 });",
                "let servers = [#{ n: 1 }]; for server in servers { if server.n > 0 { server.n = 0; } }",
                r#"for server in agency::current().get("x").values() { server.remove("a"); }"#,
                "for x in [1, 2] { x *= 2; }",
                r#"agency::current().update("Shop", |shop| { shop.coins = 5; });"#,
                r#"print(["a"].reduce(|counts, key| { counts[key] = 1; }, #{}));"#,
                "print([#{ n: 1 }].map(|server| { server.n = 0; }));",
                "for i in 0..9 { if i == 1 { i += 1; print(i); } }",
                "let a = [1]; let b = a; b.push(2); print(a);",
                r#"let plan = json::parse("{}"); let shards = plan.shards; shards.s1 = []; print(plan);"#,
            ],
        );
    }

    #[test]
    fn copies_that_are_used_are_not_reported() {
        assert_silent(&[
            "fn plus(list, x) { list.push(x); list } plus([], 1);",
            "fn last(list) { list.pop() } print(last([1]));",
            "fn f(m) { for key in [1] { print(m); m.a = key; } } f(#{});",
            "fn f(m) { let show = || print(m); m.a = 1; show.call(); } f(#{});",
            "fn counter(m) { || { m.n += 1; m.n } } counter(#{ n: 0 });",
            "let a = [1]; let b = a; b.push(2); print(a, b);",
            "let a = #{ b: [] }; let b = a.b; b.push(2); a.b = b;",
            "let a = [1]; export let b = a; b.push(2);",
            "let a = []; a.push(1);",
            "for i in 0..9 { i += 1; print(i); }",
            "fn add(x) { this.push(x); } let a = []; a.add(1);",
        ]);
    }

    #[test]
    fn values_that_may_be_shared_are_not_reported() {
        assert_silent(&[
            "fn add(list, x) { list.push(x); }",
            "fn add(list, x) { list.push(x); } add(js::value([]), 1);",
            "let all = []; all.push(js::value(#{})); for object in all { object.a = 1; }",
            "let a = #{ b: js::value([]) }; let b = a.b; b.push(1);",
        ]);
    }
}
