//! Findings of `agencysh check` as diagnostics, and their fixes as code actions.

use std::ops::Range;
use std::path::Path;

use agencysh_lint::Diagnostic;
use agencysh_runtime::script::{Location, strip_bom_and_shebang};
use agencysh_syntax::index::ScriptIndex;
use serde_json::{Value, json};

use crate::ScriptHost;
use crate::protocol::{Position, Positions, TextEdit, TextRange, workspace_edit};
use crate::workspace::{Document, uri_of};

/// Values of the protocol's `DiagnosticSeverity`.
const ERROR: u8 = 1;
const WARNING: u8 = 2;

/// Checks a script.
pub(crate) fn diagnostics(host: &dyn ScriptHost, path: &Path, index: &ScriptIndex) -> Vec<Value> {
    check(host, path, index)
        .iter()
        .map(|diagnostic| to_json(path, index, diagnostic))
        .collect()
}

/// Quick fixes for the diagnostics in a range of a document.
pub(crate) fn quick_fixes(host: &dyn ScriptHost, document: &Document, wanted: TextRange) -> Vec<Value> {
    let Document { uri, path, index, .. } = document;
    let (start, end) = (index.offset(wanted.start), index.offset(wanted.end));

    let mut actions = Vec::new();
    for diagnostic in check(host, path, index) {
        let Some(fix) = &diagnostic.fix else { continue };
        if diagnostic.range.end < start || end < diagnostic.range.start {
            continue;
        }

        let edits = fix.edits.iter().map(|edit| TextEdit {
            range: index.lsp_range(&edit.range),
            new_text: edit.text.clone(),
        });
        actions.push(json!({
            "title": fix.title,
            "kind": "quickfix",
            "diagnostics": [to_json(path, index, &diagnostic)],
            "edit": workspace_edit(vec![(uri.clone(), edits.collect())]),
            "isPreferred": true,
        }));
    }
    actions
}

/// Checks the text that the engine would get, and returns ranges in that of the editor.
fn check(host: &dyn ScriptHost, path: &Path, index: &ScriptIndex) -> Vec<Diagnostic> {
    let text = strip_bom_and_shebang(index.text.clone());
    let mut diagnostics = host.check(path, &text);

    // the two texts differ only at their beginning
    let in_editor = |offset: usize| (offset + index.text.len()).saturating_sub(text.len());
    let shift = |range: &mut Range<usize>| *range = in_editor(range.start)..in_editor(range.end);
    for diagnostic in &mut diagnostics {
        shift(&mut diagnostic.range);
        for edit in diagnostic.fix.iter_mut().flat_map(|fix| &mut fix.edits) {
            shift(&mut edit.range);
        }
    }
    diagnostics
}

fn to_json(path: &Path, index: &ScriptIndex, diagnostic: &Diagnostic) -> Value {
    let error = &diagnostic.error;
    let mut message = error.message.clone();
    error.causes().for_each(|cause| message.push_str(&format!(": {cause}")));
    if let Some(hint) = &error.hint {
        message.push_str(&format!("\nhint: {hint}"));
    }

    let mut value = json!({
        "range": index.lsp_range(&diagnostic.range),
        "severity": if error.is_warning() { WARNING } else { ERROR },
        "code": error.kind,
        "source": "agencysh",
        "message": message,
    });

    let in_module = error.location.as_ref().filter(|at| Path::new(&at.source) != path);
    if let Some(location) = in_module.and_then(location_json) {
        value["relatedInformation"] = json!([{ "location": location, "message": "the error is here" }]);
    }
    value
}

fn location_json(location: &Location) -> Option<Value> {
    let before = location
        .text
        .as_ref()?
        .chars()
        .take(location.column.unwrap_or(1).saturating_sub(1));
    let start = Position {
        line: location.line.saturating_sub(1) as u32,
        character: before.map(char::len_utf16).sum::<usize>() as u32,
    };
    let uri = uri_of(Path::new(&location.source))?;
    Some(json!({ "uri": uri, "range": TextRange { start, end: start } }))
}
