//! Finds an error that a run is certain to reach, so that the run need not start and stop halfway.
//!
//! A false alarm would reject a working script, so the search is conservative. It looks only at the top level, skips
//! whatever is conditional or inside `try`, and stops at the first point where the script may end.

use std::collections::{BTreeSet, HashSet};

use agencysh_runtime::script::ScriptError;

use crate::diagnostic::{Diagnostic, IndexedSource};
use crate::kinds;
use crate::names::KnownNames;
use crate::semantic::{AnalyzedScript, Node, NodeKind};
use crate::{Linter, rules};

/// The kind of the warning about an unknown function that a run may reach.
pub const UNKNOWN_FUNCTION_KIND: &str = "warning.unknown_function";

impl Linter<'_> {
    /// Returns the first error of `check`, or the first untranslated construct, that the top level of a script reaches
    /// unconditionally, with no `return` or exit before it.
    pub fn certain_error(&self, name: &str, text: &str) -> Option<ScriptError> {
        let ast = self.parse(text).ok()?;
        let source = IndexedSource::new(name, text);
        let script = AnalyzedScript::new(self.catalogue(), &source, &ast);
        let (reached, end) = reached_nodes(&script);

        let narrow = self.knowing_names_in(&reached);
        let names = KnownNames::new(&narrow, &source);
        let is_rhai = !self.interpreter.sources.is_translated(name);
        let error_at = |node: Node<'_>, names: &KnownNames<'_>| match untranslated_error(node) {
            None if is_rhai => rules::unknown_name(node, names).next(),
            error => error,
        };

        let diagnostic = match reached.iter().find(|node| error_at(**node, &names).is_some()) {
            Some(node) => {
                // The run will not start, so it is worth repeating the check with all names for a better hint.
                let all_names = KnownNames::new(self, &source);
                error_at(*node, &all_names).map(|first| with_other_errors(first, &script, &all_names))
            }
            None => self.late_import_error(&script, &names, end),
        };
        diagnostic.map(|diagnostic| diagnostic.error)
    }

    /// Warns about the unknown functions that [`Self::certain_error`] leaves out, because a run need not reach them. It
    /// may do so only after hours.
    pub(crate) fn uncertain_calls(&self, script: &AnalyzedScript<'_>) -> Vec<Diagnostic> {
        let (reached, _end) = reached_nodes(script);
        let certain: HashSet<usize> = reached.into_iter().map(Node::offset).collect();
        let mut calls: Vec<_> = script.nodes().filter(|node| called_name(*node).is_some()).collect();
        calls.retain(|call| !certain.contains(&call.offset()) && !call.is_expected_to_fail());
        // A script that asks whether functions exist knows that some may not.
        if calls.is_empty() || script.source.index.has_tokens(&["is_def_fn"]) {
            return Vec::new();
        }

        let narrow = self.knowing_names_in(&calls);
        let names = KnownNames::new(&narrow, script.source);
        calls.retain(|call| rules::unknown_function::check(*call, &names).is_some());
        if calls.is_empty() {
            return Vec::new();
        }

        let all_names = KnownNames::new(self, script.source);
        let mut warnings = Vec::new();
        for mut warning in calls
            .into_iter()
            .filter_map(|call| rules::unknown_function::check(call, &all_names))
        {
            warning.error.kind = UNKNOWN_FUNCTION_KIND.to_owned();
            warnings.push(warning);
        }
        warnings.dedup_by(|next, first| next.error.message == first.error.message);
        warnings
    }

    /// Listing all functions of the host would take longer than many scripts run, and only a hint needs them.
    fn knowing_names_in(&self, nodes: &[Node<'_>]) -> Self {
        let mut used_names = BTreeSet::new();
        for node in nodes {
            used_names.extend(called_name(*node));
            used_names.extend(module_name(*node));
        }
        self.knowing_only(used_names)
    }

    /// Returns the error of a top-level import between the first call and the offset `end`.
    ///
    /// An import before the first call needs no check: if it fails, the run has not done anything yet.
    fn late_import_error(&self, script: &AnalyzedScript<'_>, names: &KnownNames<'_>, end: usize) -> Option<Diagnostic> {
        let index = &script.source.index;
        let calls = script
            .nodes()
            .filter(|node| called_name(*node).is_some() && node.function().is_none());
        let first_call = calls.map(Node::offset).min()?;
        let late: Vec<usize> = index
            .imports()
            .map(|(_, offset)| offset)
            .filter(|offset| (first_call..end).contains(offset) && !index.is_nested(*offset))
            .collect();

        // A script may write the module before it imports it.
        if late.is_empty() || may_write_files(script) {
            return None;
        }
        let mut errors = self.import_errors(names).into_iter();
        errors.find(|error| late.iter().any(|offset| error.range.contains(offset)))
    }
}

fn may_write_files(script: &AnalyzedScript<'_>) -> bool {
    let index = &script.source.index;
    ["fs", "process"].iter().any(|module| index.has_tokens(&[module, "::"]))
}

/// Adds the other unknown names of a script to the hint for the `first`, so that one run shows them all.
pub(crate) fn with_other_errors(
    mut first: Diagnostic,
    script: &AnalyzedScript<'_>,
    names: &KnownNames<'_>,
) -> Diagnostic {
    const MAX_OTHERS: usize = 8;

    if names.linter.interpreter.sources.is_translated(&script.source.name) {
        return first;
    }
    let errors = script.nodes().flat_map(|node| rules::unknown_name(node, names));
    // Each name is reported once, however often the script uses it.
    let mut seen = HashSet::from([script.source.index.text.get(first.range.clone())]);
    let others = errors
        .filter(|other| seen.insert(script.source.index.text.get(other.range.clone())))
        .take(MAX_OTHERS);

    let mut lines = Vec::from_iter(first.error.hint.take());
    for Diagnostic { error, .. } in others {
        let number = error.location.map_or(0, |location| location.line);
        let mut line = format!("also in line {number}: {}", error.message);
        if let Some(hint) = error.hint {
            line.push_str("; ");
            line.push_str(hint.lines().next().unwrap_or_default());
        }
        lines.push(line);
    }

    if !lines.is_empty() {
        first.error.hint = Some(lines.join("\n"));
    }
    first
}

/// Returns the nodes that every run evaluates unless it fails, and the offset at which a run may first end.
///
/// The offset is `usize::MAX` if nothing can end the script early.
fn reached_nodes<'a>(script: &'a AnalyzedScript<'a>) -> (Vec<Node<'a>>, usize) {
    let functions_may_exit = script.nodes().any(|node| is_exit(node) && node.function().is_some());

    let mut reached = Vec::new();
    for node in script.nodes().filter(|node| node.function().is_none()) {
        let ends_script = is_exit(node) || *node.kind() == NodeKind::Return;
        let may_end = ends_script || (functions_may_exit && may_call_script(node));
        // Code in a string may declare any name.
        if may_end || called_name(node) == Some("eval") {
            return (reached, node.offset());
        }
        if std::iter::once(node).chain(node.ancestors()).all(runs_with_parent) {
            reached.push(node);
        }
    }
    (reached, usize::MAX)
}

/// Returns whether a node is evaluated whenever its parent is, and the parent does not catch its errors. This holds for
/// the condition of an `if`, for example, but not for its branches.
fn runs_with_parent(node: Node<'_>) -> bool {
    let Some(parent) = node.parent() else { return true };
    match parent.kind() {
        NodeKind::If | NodeKind::Switch | NodeKind::For => node.is_first_child(),
        NodeKind::Operator(name) if ["&&", "||", "??"].contains(&name.as_str()) => node.is_first_child(),
        NodeKind::Case | NodeKind::Loop | NodeKind::Try | NodeKind::Other => false,
        _ => true,
    }
}

fn called_name(node: Node<'_>) -> Option<&str> {
    match node.kind() {
        NodeKind::Call { name, .. } | NodeKind::Method(name) => Some(name),
        _ => None,
    }
}

fn module_name(node: Node<'_>) -> Option<&str> {
    match node.kind() {
        NodeKind::Call {
            module: Some(module), ..
        }
        | NodeKind::ModuleVariable { module, .. } => Some(module),
        _ => None,
    }
}

/// Returns whether a node names a function that exits the script. Translated code also has such names in strings.
fn is_exit(node: Node<'_>) -> bool {
    let name = match node.kind() {
        NodeKind::Member(name) | NodeKind::String(name) => Some(name.as_str()),
        _ => called_name(node),
    };
    matches!(name, Some("exit" | "exit_" | "quit" | "skip" | "skip_without"))
}

/// Returns whether a node may lead into a function of the script. A closure counts as soon as it is created, and so
/// does a string with the name of a function, as in `Fn("name")`.
fn may_call_script(node: Node<'_>) -> bool {
    match node.kind() {
        NodeKind::Function { name } => name.is_none(),
        NodeKind::Call { name, .. } | NodeKind::Method(name) | NodeKind::String(name) => {
            node.script.functions_named(name).next().is_some()
        }
        _ => false,
    }
}

/// Reports `js::unsupported("…")`, which the translator writes in place of JavaScript that it cannot translate.
fn untranslated_error(call: Node<'_>) -> Option<Diagnostic> {
    let NodeKind::Call {
        module: Some(module),
        name,
    } = call.kind()
    else {
        return None;
    };
    let NodeKind::String(message) = call.children().next()?.kind() else {
        return None;
    };
    if module != "js" || name != "unsupported" {
        return None;
    }
    Some(call.diagnostic(kinds::PORT_UNSUPPORTED, message.to_string()))
}

#[cfg(test)]
mod tests {
    use crate::Linter;
    use crate::testing::interpreter;

    #[test]
    fn only_an_error_that_every_run_reaches_is_certain() {
        let interpreter = interpreter();
        for (text, kind) in [
            (r#"print([js::unsupported("x")]);"#, Some("port.unsupported")),
            ("if fs::raed(1) {}", Some("script.unknown_function")),
            (
                "fn end() { exit(1) } let n = errors::NOTHING;",
                Some("script.unknown_variable"),
            ),
            (r#"import "./none" as none;"#, Some("import.not_found")),
            (
                "if false { nothing() } for n in [] { nothing() } true || nothing(); 1 ?? nothing();",
                None,
            ),
            ("try { nothing() } catch {} let f = || nothing();", None),
            ("if true { return; } nothing();", None),
            ("fn end() { exit(1) } end(); nothing();", None),
        ] {
            let error = Linter::new(&interpreter).certain_error("a.rhai", &format!("print(1); {text}"));
            assert_eq!(error.map(|error| error.kind).as_deref(), kind, "{text}");
        }
    }
}
