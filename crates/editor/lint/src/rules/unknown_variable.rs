//! `module::NAME` that the module does not export. The parser finds all other unknown variables.

use crate::diagnostic::Diagnostic;
use crate::hints::variables;
use crate::names::KnownNames;
use crate::semantic::{Node, NodeKind};

pub(super) fn check(node: Node<'_>, names: &KnownNames<'_>) -> Option<Diagnostic> {
    let NodeKind::ModuleVariable { module, name } = node.kind() else {
        return None;
    };
    let exports = names.variables_of(module)?;
    if exports.iter().any(|exported| exported == name.as_str()) {
        return None;
    }

    Some(variables::unknown(&format!("{module}::{name}"), node.offset(), names))
}

#[cfg(test)]
mod tests {
    use crate::testing::{assert_fixed, assert_reported, assert_silent};

    #[test]
    fn variables_that_a_module_lacks_are_reported() {
        assert_fixed("script.unknown_variable", "errors::DISABLD", "errors::DISABLED");
        assert_reported(
            "script.unknown_variable",
            &[r#"import "wait" as wait; wait::NOTHING"#, "[1].map(fs::read)"],
        );
    }

    #[test]
    fn constants_of_the_file_are_not_reported() {
        assert_silent(&["const LIMIT = 1; fn f() { global::LIMIT }"]);
    }
}
