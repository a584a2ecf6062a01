//! `let agency = agency::connect(…); agency::set(…)`: the namespace means the run's target, and not the variable.

use crate::diagnostic::{Diagnostic, Hint};
use crate::semantic::{Node, NodeKind, Variable};

/// The functions that return a handle of something else than the run's target.
const CONNECTING: &[(&str, &str)] = &[("agency", "connect"), ("cluster", "adopt"), ("cluster", "launch")];

pub(super) fn check(call: Node<'_>) -> Option<Diagnostic> {
    // A short form is lowered to a method of `current()`, which has the same position.
    let function = call.method()?;
    let receiver = call.child(0);
    let (Some(namespace), "current") = receiver.built_in_call()? else {
        return None;
    };
    if receiver.offset() != call.offset() {
        return None;
    }

    let is_namesake = |statement: &Node<'_>| {
        *statement.kind() == NodeKind::Let
            && call.is_after(*statement)
            && statement.declared().any(|variable| variable.name() == namespace)
    };
    // A function with a name sees no variable of its file.
    let mut blocks = call
        .ancestors()
        .take_while(|node| !matches!(node.kind(), NodeKind::Function { name: Some(_) }));
    let declaration = blocks.find_map(|block| block.children().rfind(is_namesake))?;
    if !declaration.declared().next()?.only_value().is_some_and(is_connecting) {
        return None;
    }

    let message = format!("{namespace}::{function} acts on the run's target, not on the variable '{namespace}'");
    let hint = Hint::new(format!(
        "for the variable, write {namespace}.{function}(…); otherwise rename it"
    ));
    Some(call.diagnostic("warning.other_cluster", message).with_hint(hint))
}

fn is_connecting(value: Node<'_>) -> bool {
    if value.method() == Some("agency") {
        let cluster = value.child(0);
        return is_connecting(cluster.variable().and_then(Variable::only_value).unwrap_or(cluster));
    }
    matches!(value.built_in_call(), Some((Some(namespace), function)) if CONNECTING.contains(&(namespace, function)))
}

#[cfg(test)]
mod tests {
    use crate::testing::{assert_reported, assert_silent};

    #[test]
    fn a_namespace_after_a_handle_of_its_name_is_reported() {
        assert_reported(
            "warning.other_cluster",
            &[
                r#"let agency = agency::connect(#{ endpoints: [] }); agency::set("a", 1);"#,
                r#"let other = cluster::adopt("a.json"); let agency = other.agency(); agency::set("a", 1);"#,
                r#"let cluster = cluster::adopt("a.json"); for n in 0..2 { cluster::leader().kill(); }"#,
            ],
        );
    }

    #[test]
    fn other_names_and_earlier_calls_are_not_reported() {
        assert_silent(&[
            r#"let other = agency::connect(#{ endpoints: [] }); agency::set("a", other.get("a"));"#,
            r#"let agency = agency::connect(#{ endpoints: agency::get("a") }); agency.set("a", 1);"#,
            r#"let agency = agency::connect(#{ endpoints: [] }); agency = agency::current(); agency::set("a", 1);"#,
            r#"let agency = agency::current(); agency::set("a", agency.get("b"));"#,
            r#"let cluster = cluster::adopt("a.json"); fn f() { cluster::leader() }"#,
        ]);
    }
}
