//! Finds keys in an option map that the function or method does not declare.

use agencysh_runtime::nearest;

use crate::diagnostic::{Diagnostic, Hint};
use crate::kinds;
use crate::names::KnownNames;
use crate::semantic::{Node, NodeKind};

/// Checks a map literal that is passed directly to a documented function, in a position where that takes options.
pub(super) fn check(map: Node<'_>, names: &KnownNames<'_>) -> Vec<Diagnostic> {
    let (NodeKind::Map(keys), Some(call)) = (map.kind(), map.parent()) else {
        return Vec::new();
    };
    let Some(argument_index) = call.arguments().position(|argument| argument == map) else {
        return Vec::new();
    };
    // Translations pass each object literal to `js`, which has no options, and whose reference takes long to read.
    if matches!(call.built_in_call(), Some((Some("js"), _))) {
        return Vec::new();
    }
    let Some(doc) = call.documented_callee() else {
        return Vec::new();
    };
    let options = call.script.catalogue.options_at(doc, argument_index);
    let known: Vec<&str> = options.iter().map(|option| option.name).collect();
    if known.is_empty() || is_imported_method(call, names) {
        return Vec::new();
    }

    let function = &doc.signature.callee;
    let takes_properties = doc
        .signature
        .parameters
        .iter()
        .any(|parameter| parameter.name == "properties");
    let source = map.script.source;
    let mut diagnostics = Vec::new();
    for (key, position) in keys.iter().filter(|(key, _)| !known.contains(&key.as_str())) {
        let message = format!("'{function}' has no option '{key}'");
        let diagnostic = source.diagnostic(kinds::SCRIPT_UNKNOWN_OPTION, source.offset(*position), message);
        let hint = match nearest(key, &known) {
            Some(near) => Hint::did_you_mean(diagnostic.range.clone(), near),
            None if takes_properties => Hint::new("ArangoDB's own properties belong in the map before the options"),
            None => Hint::new(format!("see `agencysh doc {function}`")),
        };
        diagnostics.push(diagnostic.with_hint(hint));
    }
    diagnostics
}

/// Returns whether an import replaces the method of a handle. Its options may then differ from those in the reference.
fn is_imported_method(call: Node<'_>, names: &KnownNames<'_>) -> bool {
    let Some(method) = call.method() else { return false };
    let handle = call.child(0).handle_type();
    handle.is_some_and(|handle| names.imports_method(handle.name, method))
}

#[cfg(test)]
mod tests {
    use crate::testing::{assert_fixed, assert_reported, assert_silent};

    #[test]
    fn a_misspelled_option_is_fixed() {
        assert_fixed(
            "script.unknown_option",
            r#"http::get("u", #{ timout: 1 });"#,
            r#"http::get("u", #{ timeout: 1 });"#,
        );
    }

    #[test]
    fn the_standard_library_and_methods_have_options_too() {
        assert_reported(
            "script.unknown_option",
            &[
                "servers::rolling_restart(#{ rols: [] });",
                r#"import "agency/jobs" as j; j::all(#{ stat: "ToDo" });"#,
                r#"db::query("RETURN 1", #{}, #{ batchSize: 1 });"#,
                r#"let agency = agency::current(); agency.increment("a", #{ timout: 1 });"#,
                r#"db::create("c").insert(#{}, #{ returnNew: true });"#,
                "for log in logs::all() { log.bump_term(#{ wiat: false }); }",
            ],
        );
    }

    #[test]
    fn other_maps_are_not_options() {
        assert_silent(&[
            r#"http::get("u", #{ headers: #{ timout: "1" } });"#,
            r#"db::create("c", #{ numberOfShards: 1 }).insert(#{ timout: 1 });"#,
            r#"agency::current().set("a", #{ timout: 1 });"#,
            "json::stringify(#{ timout: 1 });",
        ]);
    }
}
