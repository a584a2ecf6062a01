//! `let name = text.trim();`: methods that change their receiver return `()`.

use agencysh_natives::handle;

use crate::diagnostic::{Diagnostic, Fix, Hint};
use crate::in_place::{copying_method, returns_unit};
use crate::semantic::{AnalyzedScript, Node};

/// Methods that return a value when called on a `js` list, as they do in JavaScript.
const JAVASCRIPT_METHODS: &[&str] = &["append", "push", "reverse", "sort", "splice"];

pub(super) fn check(call: Node<'_>) -> Option<Diagnostic> {
    let name = call
        .method()
        .filter(|name| returns_unit(name, call.arguments().len()))?;
    let receiver = call.child(0);
    let is_of_rhai = receiver.is_plain(0) || !may_be_of_js(name, call.script);
    if call.built_in_call().is_none() || !is_of_rhai || !call.is_used() {
        return None;
    }
    if !receiver.is_data(0) && has_result_on_handle(name, call) {
        return None;
    }

    let hint = match copying_method(name) {
        Some(copying) => {
            Hint::new(format!("'{copying}' returns a changed copy")).with_fix(Fix::replace(call.range(), copying))
        }
        None => Hint::new("call it in a statement of its own, then use the variable"),
    };
    let message = format!("'{name}' changes the value itself and returns ()");
    Some(call.diagnostic("warning.unit_result", message).with_hint(hint))
}

/// Returns whether a method may be called on a `js` object, which can have any method.
fn may_be_of_js(method: &str, script: &AnalyzedScript<'_>) -> bool {
    JAVASCRIPT_METHODS.contains(&method) || script.uses_js()
}

/// Returns whether some handle has a method of this name that returns a value, as `append` of a log does.
fn has_result_on_handle(name: &str, call: Node<'_>) -> bool {
    let catalogue = call.script.catalogue;
    let handles = handle::types().iter();
    handles
        .filter(|handle| catalogue.has_method(handle, name, call.arguments().len()))
        .flat_map(|handle| catalogue.method_docs(handle))
        .any(|method| method.name == name && method.signature.result.as_deref() != Some("()"))
}

#[cfg(test)]
mod tests {
    use crate::testing::{assert_fixed, assert_reported, assert_silent};

    #[test]
    fn a_used_result_is_reported() {
        assert_fixed(
            "warning.unit_result",
            "fn f(s) { s.trim().len() }",
            "fn f(s) { s.trimmed().len() }",
        );
        assert_fixed(
            "warning.unit_result",
            "for x in [2, 1].sort() {}",
            "for x in [2, 1].order() {}",
        );
        assert_reported(
            "warning.unit_result",
            &[
                r#"print([" a"].map(|s| s.trim()));"#,
                r#"let s = "a"; print(`${s.replace("a", "b")}`);"#,
                "let list = []; let n = if true { list.push(1) } else { 0 };",
                r#"fn clean(s) { s.trim() } let t = clean("a");"#,
            ],
        );
    }

    #[test]
    fn statements_and_other_methods_are_not_reported() {
        assert_silent(&[
            "let list = [[2, 1]]; list[0].sort(); if true { list.push(1) } print(list);",
            "let all = []; [1].for_each(|| all.push(this)); let add = |x| all.push(x); add.call(1);",
            "let list = []; switch 1 { 1 => list.push(1), _ => () } print(list);",
            "let m = #{ trim: || 1 }; print(m.trim());",
            "print(js::value([]).push(1));",
            "fn f(orders) { print(orders.insert(#{}, #{ waitForSync: true })); }",
            "const LOG = cell::create(()); fn f() { let log = global::LOG.get(); print(log.append(#{})); }",
        ]);
    }
}
