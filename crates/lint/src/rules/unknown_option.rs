//! Finds keys in an option map that the built-in function does not declare.

use agencysh_natives::reference::reference;
use agencysh_runtime::nearest;

use crate::diagnostic::{Diagnostic, Hint};
use crate::semantic::{Kind, Node};

pub(super) fn check(map: Node<'_>) -> Vec<Diagnostic> {
    let (Kind::Map(keys), Some(call)) = (map.kind(), map.parent()) else {
        return Vec::new();
    };
    let Some((Some(namespace), name)) = call.built_in_call() else {
        return Vec::new();
    };

    let doc = reference()
        .iter()
        .find(|doc| doc.name == name && doc.namespace == namespace);
    let known = match doc.and_then(|doc| doc.options) {
        Some(options) if call.arguments().nth(options.argument) == Some(map) => options.keys(),
        _ => return Vec::new(),
    };

    let function = format!("{namespace}::{name}");
    let source = map.script.source;
    let mut diagnostics = Vec::new();
    for (key, position) in keys.iter().filter(|(key, _)| !known.contains(&key.as_str())) {
        let message = format!("'{function}' has no option '{key}'");
        let diagnostic = source.diagnostic("script.unknown_option", source.offset(*position), message);
        let hint = match nearest(key, &known) {
            Some(near) => Hint::did_you_mean(diagnostic.range.clone(), near),
            None => Hint::new(format!("see `agencysh doc {function}`")),
        };
        diagnostics.push(diagnostic.with_hint(hint));
    }
    diagnostics
}

#[cfg(test)]
mod tests {
    use crate::testing::{assert_fixed, assert_silent};

    #[test]
    fn a_misspelled_option_is_fixed() {
        assert_fixed(
            "script.unknown_option",
            r#"http::get("u", #{ timout: 1 });"#,
            r#"http::get("u", #{ timeout: 1 });"#,
        );
    }

    #[test]
    fn other_maps_are_not_options() {
        assert_silent(&[
            r#"http::get("u", #{ headers: #{ timout: "1" } });"#,
            "json::stringify(#{ timout: 1 });",
        ]);
    }
}
