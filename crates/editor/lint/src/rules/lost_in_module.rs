//! `checks::inspect(problems)`, where the module's function only changes its copy of the argument.
//!
//! `lost_change` cannot report that in the module, because another caller may pass a shared value. So the call is
//! reported, if its argument is certainly copied. So is `problems::all().push(x)`, if that returns the value of a cell.

use std::collections::BTreeMap;

use super::lost_change::{changes_copy, is_never_read};
use super::lost_in_cell::{CELL_RESULT_HINT, change_of_result, is_reading_modify, may_have_effect};
use crate::Linter;
use crate::diagnostic::{Diagnostic, Hint, IndexedSource};
use crate::semantic::{AnalyzedScript, Node, NodeKind};

pub(super) fn check(script: &AnalyzedScript<'_>, linter: &Linter<'_>) -> Vec<Diagnostic> {
    let mut calls: BTreeMap<&str, Vec<(&str, Node<'_>)>> = BTreeMap::new();
    for call in script.nodes() {
        if let NodeKind::Call {
            module: Some(alias),
            name,
        } = call.kind()
            && let Some(path) = script.source.index.import_path(alias)
        {
            calls.entry(path).or_default().push((name, call));
        }
    }

    let mut diagnostics = Vec::new();
    for (path, calls) in calls {
        let resolver = &linter.interpreter.resolver;
        // This leaves out the standard library, which has no path, and JavaScript.
        if let Ok(file) = resolver.locate(&script.source.name, path)
            && file.path.extension().is_some_and(|extension| extension == "rhai")
            && let Ok(text) = resolver.read(&file)
            && let Ok(ast) = linter.parse(&text)
        {
            let source = IndexedSource::new(&file.name, &text);
            let module = AnalyzedScript::new(linter.catalogue(), &source, &ast);
            diagnostics.extend(
                calls
                    .into_iter()
                    .filter_map(|(name, call)| check_call(name, call, &module)),
            );
        }
    }
    diagnostics
}

fn check_call(name: &str, call: Node<'_>, module: &AnalyzedScript<'_>) -> Option<Diagnostic> {
    let mut overloads = module.functions_named(name);
    let function = overloads.find(|function| function.declared().len() == call.arguments().len())?;

    if let Some(change) = change_of_result(call)
        && function
            .result_from_cell()
            .is_some_and(|result| changes_copy(result, change))
    {
        let message = format!("'{name}' returns a copy of the value in a cell, so this change is lost");
        let hint = Hint::new("give the module a function that changes its cell with modify");
        return Some(change.node.diagnostic("warning.lost_change", message).with_hint(hint));
    }

    let effects: Vec<_> = function.descendants().filter(|node| may_have_effect(*node)).collect();
    if call.is_dropped() && matches!(effects[..], [only] if is_reading_modify(only)) {
        let message = format!("'{name}' does not change its cell, and its result is not used");
        return Some(
            call.diagnostic("warning.lost_change", message)
                .with_hint(Hint::new(CELL_RESULT_HINT)),
        );
    }

    for (parameter, argument) in function.declared().zip(call.arguments()) {
        let is_replaced = parameter.changes().any(|change| change.depth == 0);
        let mut lost = parameter.changes().filter(|change| is_never_read(parameter, *change));
        if let Some(original) = argument.holder()
            && !is_replaced
            && lost.any(|change| changes_copy(argument, change))
        {
            let message = format!("'{name}' changes only its copy of '{original}'");
            let hint = format!(
                "let it return '{}' and assign the result; or pass a cell::create(…), and use its modify",
                parameter.name()
            );
            return Some(
                call.diagnostic("warning.lost_change", message)
                    .with_hint(Hint::new(hint)),
            );
        }
    }
    None
}
