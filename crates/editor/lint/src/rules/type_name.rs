//! `type_of(x) == "number"` is always false.

use crate::diagnostic::{Diagnostic, Fix, Hint};
use crate::semantic::{Node, NodeKind};

/// The results of JavaScript's `typeof`, each with the corresponding Rhai type names.
const TYPE_NAMES: &[(&str, &[&str])] = &[
    ("boolean", &["bool"]),
    ("function", &["Fn"]),
    ("null", &["()"]),
    ("number", &["i64", "f64"]),
    ("object", &["map", "array"]),
    ("undefined", &["()"]),
];

pub(super) fn check(comparison: Node<'_>) -> Option<Diagnostic> {
    let ("==" | "!=", call, literal) = comparison.binary()? else {
        return None;
    };
    let ((None, "type_of"), NodeKind::String(name)) = (call.built_in_call()?, literal.kind()) else {
        return None;
    };
    let (_, rhai_names) = TYPE_NAMES.iter().find(|(javascript, _)| name == javascript)?;

    let rhai_names: Vec<String> = rhai_names.iter().map(|name| format!("\"{name}\"")).collect();
    let fix = if rhai_names.len() == 1 {
        Some(Fix::replace(literal.range(), &rhai_names[0]))
    } else {
        None
    };
    let hint = Hint::new(format!("it returns {}", rhai_names.join(" or "))).with_fix(fix);
    let message = format!("'type_of' never returns \"{name}\"");
    Some(literal.diagnostic("warning.type_name", message).with_hint(hint))
}

#[cfg(test)]
mod tests {
    use crate::testing::{assert_fixed, assert_reported, assert_silent};

    #[test]
    fn names_of_javascript_are_reported() {
        assert_fixed(
            "warning.type_name",
            r#"type_of(1) == "boolean""#,
            r#"type_of(1) == "bool""#,
        );
        assert_reported("warning.type_name", &[r#"fn f(x) { x.type_of() != "number" }"#]);
    }

    #[test]
    fn names_of_rhai_and_other_strings_are_not_reported() {
        assert_silent(&[r#"type_of(1) == "i64""#, r#"fn f(x) { x.kind == "number" }"#]);
    }
}
