//! Calls to functions that do not exist, or that do not take this number of arguments.

use std::collections::BTreeSet;

use agencysh_natives::handle::HandleType;

use crate::diagnostic::Diagnostic;
use crate::hints::functions::{self, FailedCall};
use crate::kinds;
use crate::names::KnownNames;
use crate::semantic::{Node, NodeKind};

/// Checks the name and the number of arguments of a call. The types of the arguments are left to the run.
pub(crate) fn check(call: Node<'_>, names: &KnownNames<'_>) -> Option<Diagnostic> {
    let is_method = call.method().is_some();
    if is_method && let Some(handle) = call.child(0).handle_type() {
        return check_method(call, handle, names);
    }

    let name = match call.kind() {
        NodeKind::Method(name) | NodeKind::Call { module: None, name } => name.to_string(),
        // Functions of unknown modules may come from an import with a computed path.
        NodeKind::Call {
            module: Some(module),
            name,
        } if names.has_module(module) => {
            format!("{module}::{name}")
        }
        _ => return None,
    };

    let arguments = call.arguments().len();
    let accepted: BTreeSet<usize> = names.arities(&name, is_method)?;
    if accepted.contains(&arguments) {
        return None;
    }
    if is_method && !has_only_known_methods(call, &name, names) {
        return None;
    }

    let message = if accepted.is_empty() {
        format!("no function '{name}'")
    } else {
        wrong_count(&name, arguments, &accepted)
    };
    let failed = FailedCall {
        name: &name,
        offset: call.offset(),
        is_method,
        arguments,
        types: &[],
    };
    let hint = functions::hint(&failed, names);
    Some(call.diagnostic(kinds::SCRIPT_UNKNOWN_FUNCTION, message).with_hint(hint))
}

/// Checks a method call on a handle. Besides its own methods, a handle has the functions of the script, those of the
/// engine that accept it, and the methods that an import defines for its type.
fn check_method(call: Node<'_>, handle: &HandleType, names: &KnownNames<'_>) -> Option<Diagnostic> {
    let name = call.method()?;
    let arguments = call.arguments().len();
    // Rhai's keywords, such as `type_of`, have no known arities.
    let is_method = true;
    names.arities(name, is_method)?;
    let is_scripted = names
        .scripted(name)
        .iter()
        .any(|parameters| parameters.len() == arguments);
    let catalogue = names.catalogue();
    if catalogue.has_method(handle, name, arguments)
        || is_scripted
        || names.linter.has_method(handle.id, name, arguments)
    {
        return None;
    }
    if names.imports_method(handle.name, name) {
        return None;
    }

    let overloads = catalogue.methods(handle).filter(|(method, _)| *method == name);
    let accepted: BTreeSet<usize> = overloads.map(|(_, count)| count).collect();
    let message = if accepted.is_empty() {
        format!("{} has no method '{name}'", handle.noun)
    } else {
        wrong_count(name, arguments, &accepted)
    };
    let failed = FailedCall {
        name,
        offset: call.offset(),
        is_method,
        arguments,
        types: &[handle.name],
    };
    let hint = functions::hint(&failed, names);
    Some(call.diagnostic(kinds::SCRIPT_UNKNOWN_FUNCTION, message).with_hint(hint))
}

fn wrong_count(name: &str, arguments: usize, accepted: &BTreeSet<usize>) -> String {
    let accepted: Vec<String> = accepted.iter().map(ToString::to_string).collect();
    let plural = if arguments == 1 { "" } else { "s" };
    format!(
        "'{name}' is called with {arguments} argument{plural}, but takes {}",
        accepted.join(" or ")
    )
}

/// Returns whether the receiver is neither an object of `js`, nor a map that has a closure of this name.
fn has_only_known_methods(call: Node<'_>, name: &str, names: &KnownNames<'_>) -> bool {
    !call.script.may_have_key(name) && !names.is_in_module(name) && call.child(0).is_plain(0)
}

#[cfg(test)]
mod tests {
    use crate::testing::{assert_fixed, assert_reported, assert_silent};

    const KIND: &str = "script.unknown_function";

    #[test]
    fn unknown_names_and_wrong_numbers_of_arguments_are_reported() {
        assert_reported(
            KIND,
            &[
                "fn f() { nothing_like_it(1) }",
                "fn f(a) {} f();",
                "fs::read();",
                r#"agency::current().set("x");"#,
                r#"fn shout(s) { s } "x".shout();"#,
                r#"fn f(text) { text.no_such_method() } f("a");"#,
                r#"import "wait" as wait; wait::poll();"#,
                "let f = |x| x; fn g() { f(1) }",
            ],
        );
    }

    #[test]
    fn near_misses_and_calls_of_closures_are_fixed() {
        assert_fixed(KIND, r#"fs::raed("é");"#, r#"fs::read("é");"#);
        assert_fixed(KIND, "let f = |x| x; f(1);", "let f = |x| x; f.call(1);");
        assert_fixed(KIND, "fn run(action) { action() }", "fn run(action) { action.call() }");
        assert_fixed(
            KIND,
            "[[1]].map(|list| list.every(|x| x > 0));",
            "[[1]].map(|list| list.all(|x| x > 0));",
        );
        assert_fixed(KIND, "[1].isEmpty();", "[1].is_empty();");
    }

    #[test]
    fn methods_that_may_exist_are_not_reported() {
        assert_silent(&[
            "let m = #{ act: |x| x }; m.act(1); m.other = || 1; m.other(); m[\"third\"] = || 1; m.third();",
            "fn f(handler) { handler.on_done(1) }",
            "js::value([1]).anyMethod();",
            "fn close(cursor) { if cursor != () { cursor.dispose(); } } fn close() { close(()) }",
            "let tree = json::tree(\"[]\"); tree.len(); tree.to_array(); tree[0].to_map().keys();",
            "fn int.twice() { this * 2 } 4.twice();",
            "let path = \"wait\"; import path as other; other::anything();",
            "1 in [1]; 1 !in [1]; Fn(\"f\").curry(1).call(); print(); \"use js\";",
        ]);
    }

    #[test]
    fn a_handle_has_only_its_own_methods() {
        assert_reported(
            "script.unknown_function",
            &[
                "let log = logs::create(); log.wait_untl_ready()",
                "logs::create().append()",
                "logs::create().kill()",
                r#"db::create("orders").len()"#,
                "cluster::current().leader().id()",
            ],
        );
        assert_silent(&[
            "cluster::current().leader().reboot_id()",
            "logs::create().to_string()",
            "fn describe() { this.id } logs::create().describe()",
        ]);
    }
}
