//! `list.for_each(|x| …)`: the parameter is the index, and the element is `this`.

use crate::diagnostic::{Diagnostic, Hint};
use crate::semantic::{Node, NodeKind};

/// Names that show that the author expects the index.
const INDEX_NAMES: &[&str] = &["i", "idx", "index", "j", "position"];

pub(super) fn check(call: Node<'_>) -> Option<Diagnostic> {
    if call.method()? != "for_each" || call.built_in_call().is_none() {
        return None;
    }

    let closure = call.arguments().next()?.closure()?;
    if closure.declared().len() != 1 {
        return None;
    }
    let parameter = closure.declared().next()?;

    let is_intentional = INDEX_NAMES.contains(&parameter.name())
        || parameter.uses().all(is_used_as_index)
        || closure.descendants().any(|node| *node.kind() == NodeKind::This);
    if is_intentional {
        return None;
    }

    let name = parameter.name();
    let message = format!("'{name}' is the index, not the element");
    let hint = Hint::new(format!(
        "the element is `this`; or write a loop: for {name} in list {{ … }}"
    ));
    Some(call.diagnostic("warning.for_each_index", message).with_hint(hint))
}

fn is_used_as_index(usage: Node<'_>) -> bool {
    !usage.is_first_child() && usage.parent().is_some_and(|parent| *parent.kind() == NodeKind::Index)
}

#[cfg(test)]
mod tests {
    use crate::testing::{assert_reported, assert_silent};

    #[test]
    fn an_index_that_is_taken_for_the_element_is_reported() {
        assert_reported(
            "warning.for_each_index",
            &[
                "[5, 6].for_each(|x| print(x));",
                "fn f(servers) { let total = 0; servers.for_each(|server| total += server.shards); total }",
                "let show = |x| print(x); [5].for_each(show);",
            ],
        );
    }

    #[test]
    fn an_index_that_is_intentional_is_not_reported() {
        assert_silent(&[
            "[5].for_each(|| print(this));",
            "[5].for_each(|x| this += x);",
            "[5].for_each(|i| print(i));",
            "let names = [1]; [5].for_each(|n| print(names[n]));",
            "[5].for_each(|unused| print(1));",
            "let tree = #{ for_each: |f| f.call(1) }; tree.for_each(|x| print(x));",
        ]);
    }
}
