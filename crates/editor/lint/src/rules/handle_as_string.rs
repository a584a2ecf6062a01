//! `switch server { "dbserver1" => … }`: `==` compares a handle with its names, but it is not a string.

use crate::diagnostic::Diagnostic;
use crate::hints::handles::key_hint;
use crate::semantic::{Node, NodeKind};

/// The keys at the top of a cluster's tree. Below them, servers appear with their ids.
const AGENCY_PATHS: &[&str] = &["/arango/", "Current/", "Plan/", "Supervision/", "Sync/", "Target/"];

pub(super) fn check(value: Node<'_>) -> Option<Diagnostic> {
    let mut parent = value.parent()?;
    // Each `${…}` of a string is a block.
    if *parent.kind() == NodeKind::Block && parent.children().len() == 1 {
        parent = parent.parent().filter(|outer| *outer.kind() == NodeKind::Template)?;
    }

    let problem = match parent.kind() {
        NodeKind::Switch if value.is_first_child() => "matches no case of a switch",
        NodeKind::Index if !value.is_first_child() => "cannot be a key",
        // A shard is converted to its name, which is also its key in the agency.
        _ if is_agency_path(parent) && value.handle_type()?.key_property == Some("id") => {
            "does not become its id in a path"
        }
        _ => return None,
    };

    let handle = value.handle_type()?;
    let diagnostic = value.diagnostic("warning.handle_as_string", format!("{} {problem}", handle.noun));
    Some(diagnostic.with_hint(key_hint(handle)))
}

/// Returns whether a string, which may be joined from parts, begins like a path in the agency.
fn is_agency_path(text: Node<'_>) -> bool {
    match text.kind() {
        NodeKind::String(start) => AGENCY_PATHS.iter().any(|path| start.starts_with(path)),
        kind => {
            (*kind == NodeKind::Template || text.operator() == Some("+"))
                && text.children().next().is_some_and(is_agency_path)
        }
    }
}

#[cfg(test)]
mod tests {
    use crate::testing::{assert_reported, assert_silent};

    #[test]
    fn cases_keys_and_paths_need_the_id() {
        for usage in [
            r#"switch SERVER { "dbserver1" => 1 }"#,
            "let seen = #{}; seen[SERVER] = true;",
            "`Supervision/Health/${SERVER}/Status`",
            r#""Current/" + "ServersKnown/" + SERVER"#,
        ] {
            let script = format!("for server in cluster::current().servers() {{ print(`a/${{server}}`); {usage} }}");
            assert_reported("warning.handle_as_string", &[&script.replace("SERVER", "server")]);
            assert_silent(&[&script.replace("SERVER", "server.id")]);
        }
    }
}
