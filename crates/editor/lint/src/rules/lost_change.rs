//! `fn add(list) { list.push(1); }`: parameters, loop variables and variables initialized from others hold copies.
//!
//! If nothing reads the copy after the change, the author presumably meant to change the original.

use agencysh_natives::handle;

use crate::diagnostic::{Diagnostic, Hint};
use crate::kinds;
use crate::semantic::{Mutation, Node, NodeKind, RhaiType, Variable};

pub(super) const CELL_HINT: &str =
    "change `this` itself, as in modify(|| this.push(x)) or modify(|| this[i].n = 1), or store the copy with set";

pub(crate) const WARNING_KIND: &str = "warning.lost_change";

pub(crate) fn check(node: Node<'_>) -> Option<Diagnostic> {
    changed_copy(node).or_else(|| stored_removal(node))
}

/// Reports `|jobs| (jobs ?? #{}).remove(id)` and the like for `update`, which would store the job in place of the jobs.
fn stored_removal(call: Node<'_>) -> Option<Diagnostic> {
    let name = call.method().filter(|name| ["pop", "remove", "shift"].contains(name))?;
    let function = call.function()?;
    let receiver = call.child(0);
    let is_stored = call.built_in_call().is_some()
        && is_parameter_of(function, receiver)
        && function.results().contains(&call)
        && is_update_callback(function);
    if !is_stored || changed_copy(receiver).is_some() {
        return None;
    }

    let message = format!("'update' would store what '{name}' has taken out, and not what is left");
    let hint = Hint::new("change a variable in a statement of its own, and end the function with that variable");
    Some(call.diagnostic(kinds::SCRIPT_LOST_CHANGE, message).with_hint(hint))
}

/// Returns whether a value is the parameter of a function, or a copy of it, perhaps with a default.
fn is_parameter_of(function: Node<'_>, value: Node<'_>) -> bool {
    if value.operator() == Some("??") {
        return is_parameter_of(function, value.child(0));
    }
    value.variable().is_some_and(|variable| match variable.initial_value() {
        Some(initial) => is_parameter_of(function, initial),
        None => variable.declaration() == function,
    })
}

/// Returns whether a function or closure is passed to the agency's `update`, itself or by its name.
fn is_update_callback(function: Node<'_>) -> bool {
    let script = function.script;
    let is_named = |argument: Node<'_>| {
        let name = script.source.index.text.get(argument.range()).unwrap_or_default();
        *argument.kind() == NodeKind::Other && script.functions_named(name).any(|named| named == function)
    };
    let mut callbacks = script
        .nodes()
        .filter(|call| is_update(*call))
        .filter_map(|call| call.arguments().nth(1));
    callbacks.any(|callback| callback.closure() == Some(function) || is_named(callback))
}

fn is_update(call: Node<'_>) -> bool {
    call.method() == Some("update") && call.built_in_call().is_some()
}

fn changed_copy(usage: Node<'_>) -> Option<Diagnostic> {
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
    if is_repetition {
        return None;
    }

    let name = variable.name();
    let diagnostic = if is_stored_value(variable) {
        let message = format!("'{name}' is a copy: 'update' stores what the closure returns, and not this change");
        usage.diagnostic(kinds::SCRIPT_LOST_CHANGE, message)
    } else {
        usage.diagnostic(
            WARNING_KIND,
            format!("'{name}' is a copy: this does not change {original}"),
        )
    };
    Some(diagnostic.with_hint(Hint::new(hint)))
}

/// Returns whether a variable is the parameter of a closure that is passed to the agency's `update`.
fn is_stored_value(variable: Variable<'_>) -> bool {
    let closure = variable.declaration();
    *closure.kind() == (NodeKind::Function { name: None }) && closure.parent().is_some_and(is_update)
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
        NodeKind::Let if declaration.child(0).comes_from_cell() => ("its cell".to_owned(), CELL_HINT.to_owned()),
        // Assigning to the whole variable is not an attempt to change the original.
        NodeKind::Let if change.depth > 0 => {
            let original = copied_from(declaration.child(0)).or_else(|| stored_in(variable, change))?;
            (
                format!("'{original}'"),
                format!("change '{original}' itself, or store the copy in it afterwards"),
            )
        }
        _ => return None,
    })
}

/// Returns the variable of which a value is a copy, in whole or in part.
fn copied_from(value: Node<'_>) -> Option<&str> {
    match value.kind() {
        NodeKind::Method(name) if name == "find" || name == "get" => value.holder(),
        NodeKind::Method(_) => None,
        _ if value.is_plain_copy() => value.child(0).holder(),
        _ => value.holder(),
    }
}

/// Returns the variable in which a copy was stored before the change, such as `all` after `all.push(one)`.
fn stored_in<'a>(variable: Variable<'a>, change: Mutation<'a>) -> Option<&'a str> {
    // Nobody means to empty the copy that they have just stored.
    if change.node.method() == Some("clear") {
        return None;
    }
    let mut earlier = variable.uses().filter(|usage| change.node.is_after(*usage));
    earlier.find_map(|usage| {
        let user = usage
            .ancestors()
            .find(|node| !matches!(node.kind(), NodeKind::Array | NodeKind::Map(_)))?;
        // In another branch, the copy may not have been stored.
        if !user.parent()?.contains(change.node) {
            return None;
        }

        // `backup = plan` is meant to be a copy, unlike a value that becomes a part of another one.
        let target = user.child(0);
        let container = match user.kind() {
            NodeKind::Let if target != usage => user.declared().next()?.name(),
            NodeKind::Assignment { operator: None } if target.variable().is_none() => target.holder()?,
            NodeKind::Method(name) if name == "insert" || name == "push" => target.holder()?,
            _ => return None,
        };
        Some(container).filter(|container| *container != variable.name())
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

fn is_lost(variable: Variable<'_>, change: Mutation<'_>) -> bool {
    is_never_read(variable, change) && changes_copy(change.node.child(0).root(), change)
}

/// Returns whether nothing can read a variable after a change.
pub(super) fn is_never_read(variable: Variable<'_>, change: Mutation<'_>) -> bool {
    let script = change.node.script;
    let is_exported = script
        .source
        .index
        .exported_variables()
        .any(|name| name == variable.name());
    // An importer, or a later entry of the REPL, may read it.
    if variable.is_top_level() && (is_exported || script.is_entry) {
        return false;
    }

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

    // `state.count` does not read a change of `state.keys`.
    let changed_key = first_key(change.node.child(0).root());
    let overlaps = |usage: Node<'_>| changed_key.zip(first_key(usage)).is_none_or(|(a, b)| a == b);
    !reads.any(|usage| may_follow(usage) && overlaps(usage))
}

/// Returns the `key` of `variable.key`.
fn first_key(usage: Node<'_>) -> Option<&str> {
    match usage.parent()?.kind() {
        NodeKind::Member(key) => Some(key.as_str()),
        _ => None,
    }
}

/// Returns whether a change of a variable that holds `value` certainly reaches nothing that is shared.
pub(super) fn changes_copy(value: Node<'_>, change: Mutation<'_>) -> bool {
    // The changed container is one level above the change: `a.b` in `a.b.c = 1`.
    let container_depth = change.depth.saturating_sub(1);
    // `remove` is also a method of the agency, for example.
    let may_be_of_handle = change.node.method().is_some_and(|method| {
        let catalogue = change.node.script.catalogue;
        let count = change.node.arguments().len();
        handle::types()
            .iter()
            .any(|handle| catalogue.has_method(handle, method, count))
    });
    if may_be_of_handle {
        value.is_data(container_depth)
    } else {
        value.is_plain(container_depth)
    }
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
                "fn f(c) { let state = c.get(); state.keys.push(1); print(state.count); }",
                "const s = cell::create(#{ a: [#{}] }); fn f() { for x in global::s.get().a { x.n = 1; } }",
                "let all = []; let one = #{}; all.push(one); one.n = 1; print(all);",
                "let one = []; let all = #{ a: one }; one.push(1); print(all);",
                "let all = [#{ n: 1 }]; let one = all.find(|x| x.n == 1); one.n = 2;",
                "fn f(object) { let copy = js::plain(object); copy.n = 1; }",
                "fn f(object) { js::plain(object).push(1); }",
                "let m = #{ a: #{} }; for k in m.keys() { m[k] = #{ k: k, b: () }; } for x in m.values() { x.n = 1; }",
                "let m = #{ a: #{ n: 0 } }; for k in m.keys() { m[k].n += k; } for x in m.values() { x.n = 1; }",
                "const s = cell::create(#{ a: [] }); fn f() { let list = global::s.get().a; list.push(1); }",
                r#"print(["a"].reduce(|counts, key| { counts[key] = 1; }, #{}));"#,
                "print([#{ n: 1 }].map(|server| { server.n = 0; }));",
                "for i in 0..9 { if i == 1 { i += 1; print(i); } }",
                "let a = [1]; let b = a; b.push(2); print(a);",
                r#"let plan = json::parse("{}"); let shards = plan.shards; shards.s1 = []; print(plan);"#,
            ],
        );
    }

    #[test]
    fn a_lost_change_in_an_update_is_an_error() {
        assert_reported(
            "script.lost_change",
            &[
                r#"agency::current().update("Shop", |shop| { shop.coins = 5; });"#,
                r#"agency::update("Jobs", |jobs| jobs.remove("7"));"#,
                r#"let take = |jobs| jobs.remove("7"); agency::update("Jobs", take);"#,
                r#"agency::update("Jobs", |jobs| (jobs ?? #{}).remove("7"));"#,
                r#"agency::update("Jobs", |old| { let jobs = old ?? #{}; jobs.remove("7") });"#,
                r#"fn finish(jobs) { jobs.remove("7") } agency::update("Jobs", finish);"#,
                r#"fn take(agency) { agency.update("Queue", |queue| queue.shift(), #{ timeout: 5 }) }"#,
            ],
        );
        assert_reported(
            "warning.lost_change",
            &[r#"agency::update("Jobs", |jobs| { for job in jobs.values() { job.n = 1; } jobs });"#],
        );
        assert_silent(&[
            r#"agency::update("Jobs", |jobs| { jobs.remove("7"); jobs });"#,
            r#"let names = ["a"]; agency::update("Owner", |owner| names.pop());"#,
            r#"agency::update("Job", |job| job.remove("next")); // warning.lost_change: it replaces the job"#,
        ]);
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
            "let all = []; let row = [1]; all.push(row); row.clear(); print(all);",
            "let before = []; let a = []; before = a; a.push(1); print(before);",
            "const s = cell::create(()); fn f() { global::s.set(js::list()); let a = global::s.get(); a.push(1); }",
            "for i in 0..9 { i += 1; print(i); }",
            "fn add(x) { this.push(x); } let a = []; a.add(1);",
        ]);
    }

    #[test]
    fn values_that_may_be_shared_are_not_reported() {
        assert_silent(&[
            "fn add(list, x) { list.push(x); }",
            "const s = cell::create(#{ a: [] }); fn f() { let same = global::s; same.set(1); }",
            "fn add(state) { state.modify(|| this.a.push(1)); } add(cell::create(#{ a: [] }));",
            "fn clear(store) { store.remove(`a`); } clear(agency::current());",
            "fn add(list, x) { list.push(x); } add(js::value([]), 1);",
            "let all = []; all.push(js::value(#{})); for object in all { object.a = 1; }",
            "let a = #{ b: js::value([]) }; let b = a.b; b.push(1);",
        ]);
    }
}
