//! Findings of `agencysh check` as diagnostics, and their fixes as code actions.

use std::ops::Range;
use std::path::Path;

use agencysh_lint::Diagnostic;
use agencysh_runtime::script::{Location, strip_bom_and_shebang};
use agencysh_syntax::index::ScriptIndex;
use lsp_types::{CodeAction, CodeActionKind, DiagnosticRelatedInformation, DiagnosticSeverity, Position, TextEdit};

use crate::ScriptChecker;
use crate::protocol::{Positions, workspace_edit};
use crate::workspace::{Document, uri_of};

pub(crate) fn diagnostics(host: &dyn ScriptChecker, path: &Path, index: &ScriptIndex) -> Vec<lsp_types::Diagnostic> {
    check(host, path, index)
        .iter()
        .map(|diagnostic| lsp_diagnostic(path, index, diagnostic))
        .collect()
}

/// Quick fixes for the diagnostics in a range of a document.
pub(crate) fn quick_fixes(host: &dyn ScriptChecker, document: &Document, wanted: lsp_types::Range) -> Vec<CodeAction> {
    let Document { uri, path, index, .. } = document;
    let start = index.offset(wanted.start);
    let end = index.offset(wanted.end);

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
        actions.push(CodeAction {
            title: fix.title.clone(),
            kind: Some(CodeActionKind::QuickFix),
            diagnostics: Some(vec![lsp_diagnostic(path, index, &diagnostic)]),
            edit: Some(workspace_edit(vec![(uri.clone(), edits.collect())])),
            is_preferred: Some(true),
            ..CodeAction::default()
        });
    }
    actions
}

/// Checks the text as the engine would see it, and maps the ranges back to the text in the editor.
fn check(host: &dyn ScriptChecker, path: &Path, index: &ScriptIndex) -> Vec<Diagnostic> {
    let text = strip_bom_and_shebang(index.text.clone());
    let mut diagnostics = host.check(path, &text);

    // The two texts differ only at the start, so distances from the end are the same in both.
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

/// Converts a finding. An error inside an imported module is shown at the import, with a link to its real location.
fn lsp_diagnostic(path: &Path, index: &ScriptIndex, diagnostic: &Diagnostic) -> lsp_types::Diagnostic {
    let error = &diagnostic.error;
    let mut message = error.message.clone();
    for cause in error.causes() {
        message.push_str(&format!(": {cause}"));
    }
    if let Some(hint) = &error.hint {
        message.push_str(&format!("\nhint: {hint}"));
    }

    let severity = if error.is_warning() {
        DiagnosticSeverity::Warning
    } else {
        DiagnosticSeverity::Error
    };
    let in_module = error
        .location
        .as_ref()
        .filter(|location| Path::new(&location.source) != path);
    let related = in_module
        .and_then(lsp_location)
        .map(|location| DiagnosticRelatedInformation {
            location,
            message: "the error is here".to_owned(),
        });

    lsp_types::Diagnostic {
        range: index.lsp_range(&diagnostic.range),
        severity: Some(severity),
        code: Some(error.kind.clone().into()),
        source: Some("agencysh".to_owned()),
        message: message.into(),
        related_information: related.map(|related| vec![related]),
        ..lsp_types::Diagnostic::default()
    }
}

/// Converts a location, which counts lines and characters from 1, to the protocol's lines and UTF-16 units from 0.
fn lsp_location(location: &Location) -> Option<lsp_types::Location> {
    let before = location
        .text
        .as_ref()?
        .chars()
        .take(location.column.unwrap_or(1).saturating_sub(1));
    let start = Position {
        line: location.line.saturating_sub(1) as u32,
        character: before.map(char::len_utf16).sum::<usize>() as u32,
    };

    Some(lsp_types::Location {
        uri: uri_of(Path::new(&location.source))?.into(),
        range: lsp_types::Range { start, end: start },
    })
}
