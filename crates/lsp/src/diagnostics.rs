//! Findings of `agencysh check` as diagnostics, and quick fixes from their hints.

use std::ops::Range;
use std::path::Path;

use agencysh_script::ScriptError;
use serde::Serialize;
use serde_json::{Value, json};

use crate::ScriptHost;
use crate::index::{DeclarationKind, ScriptIndex};
use crate::protocol::{TextEdit, TextRange, workspace_edit};
use crate::workspace::{Document, location, uri_of};

/// Values of the protocol's `DiagnosticSeverity`.
const ERROR: u8 = 1;
const WARNING: u8 = 2;

#[derive(Serialize)]
#[serde(rename_all = "camelCase")]
pub(crate) struct Diagnostic {
    range: TextRange,
    severity: u8,
    code: String,
    source: &'static str,
    message: String,
    #[serde(skip_serializing_if = "Option::is_none")]
    related_information: Option<Value>,
}

/// A replacement of a part of a script.
struct Fix {
    title: String,
    range: Range<usize>,
    text: String,
}

/// Checks a script.
pub(crate) fn diagnostics(
    host: &dyn ScriptHost,
    path: &Path,
    index: &ScriptIndex,
) -> Vec<Diagnostic> {
    let errors = host.check(path, &index.text);
    errors.iter().map(|error| diagnostic(host, path, index, error)).collect()
}

fn diagnostic(
    host: &dyn ScriptHost,
    path: &Path,
    index: &ScriptIndex,
    error: &ScriptError,
) -> Diagnostic {
    let mut message = error.message.clone();
    error.causes().for_each(|cause| message.push_str(&format!(": {cause}")));
    if let Some(hint) = &error.hint {
        message.push_str(&format!("\nhint: {hint}"));
    }
    let mut diagnostic = Diagnostic {
        range: index.lsp_range(&range(path, index, error)),
        severity: if error.is_warning() { WARNING } else { ERROR },
        code: error.kind.clone(),
        source: "agencysh",
        message,
        related_information: None,
    };
    // an error in an imported module is shown at the import
    if let Some(at) = &error.location
        && Path::new(&at.source) != path
    {
        let import = index.declarations.iter().find(|one| match &one.kind {
            DeclarationKind::Import { path: module } => {
                host.module(path, module).is_some_and(|(name, _)| name == at.source)
            }
            _ => false,
        });
        diagnostic.range = index.lsp_range(&import.map_or(0..0, |one| one.full_range.clone()));
        let line = ScriptIndex::new(format!(
            "{}{}",
            "\n".repeat(at.line.saturating_sub(1)),
            at.text.as_deref().unwrap_or_default()
        ));
        diagnostic.related_information = uri_of(Path::new(&at.source)).map(|uri| {
            let location = location(&uri, &line, &column_range(&line, at.line, at.column));
            json!([{ "location": location, "message": "the error is here" }])
        });
    }
    diagnostic
}

/// The code that an error is about: the name in its message, or else the token at its position.
fn range(path: &Path, index: &ScriptIndex, error: &ScriptError) -> Range<usize> {
    let Some(at) = error.location.as_ref().filter(|at| Path::new(&at.source) == path) else {
        return 0..0;
    };
    named_range(index, error).unwrap_or_else(|| column_range(index, at.line, at.column))
}

/// The token at a line and column, both from 1; the whole line without a column.
fn column_range(index: &ScriptIndex, line: usize, column: Option<usize>) -> Range<usize> {
    let (start, text) = index.line(line.saturating_sub(1));
    let Some(column) = column else {
        let blank = text.len() - text.trim_start().len();
        return start + blank..start + text.trim_end().len().max(blank);
    };
    let offset = text.char_indices().nth(column - 1).map_or(text.len(), |(at, _)| at);
    let offset = start + offset;
    let next = index.code.partition_point(|token| token.end <= offset);
    let token = index.code.get(next).filter(|token| token.start <= offset);
    // something is missing after the previous token
    let token = token.or_else(|| index.code.get(next.checked_sub(1)?));
    token.map_or(offset..offset, |token| token.start..token.end)
}

/// The name in quotes of the message that is nearest to the position of the error in its line.
fn named_range(index: &ScriptIndex, error: &ScriptError) -> Option<Range<usize>> {
    let at = error.location.as_ref()?;
    let (start, line) = index.line(at.line.saturating_sub(1));
    let column = at.column.unwrap_or(1) - 1;
    let is_part = |letter: char| letter.is_alphanumeric() || letter == '_';
    let names = error.message.split('\'').skip(1).step_by(2).filter(|name| !name.is_empty());
    let found = names.flat_map(|name| {
        let uses = line.match_indices(name).map(move |(found, _)| found..found + name.len());
        uses.filter(|found| {
            !line[..found.start].ends_with(is_part) && !line[found.end..].starts_with(is_part)
        })
    });
    let found = found.min_by_key(|found| line[..found.start].chars().count().abs_diff(column))?;
    Some(start + found.start..start + found.end)
}

/// Quick fixes for the errors in a range of a document.
pub(crate) fn quick_fixes(
    host: &dyn ScriptHost,
    document: &Document,
    wanted: TextRange,
) -> Vec<Value> {
    let Document { uri, path, index, .. } = document;
    let errors = host.check(path, &index.text);
    let mut actions = Vec::new();
    for error in &errors {
        let diagnostic = diagnostic(host, path, index, error);
        if diagnostic.range.end < wanted.start || wanted.end < diagnostic.range.start {
            continue;
        }
        let Some(fix) = fix(index, error) else { continue };
        let mut fixed = index.text.clone();
        fixed.replace_range(fix.range.clone(), &fix.text);
        // a hint may be an example rather than the replacement
        let remaining = host.check(path, &fixed);
        if remaining.len() >= errors.len() {
            continue;
        }
        let edit = TextEdit { range: index.lsp_range(&fix.range), new_text: fix.text };
        actions.push(json!({
            "title": fix.title,
            "kind": "quickfix",
            "diagnostics": [diagnostic],
            "edit": workspace_edit(vec![(uri.clone(), vec![edit])]),
            "isPreferred": true,
        }));
    }
    actions
}

/// Converts a hint to a replacement.
fn fix(index: &ScriptIndex, error: &ScriptError) -> Option<Fix> {
    let hint = error.hint.as_deref()?;
    let at = error.location.as_ref()?;
    let similar = hint.strip_prefix("did you mean '").and_then(|rest| rest.strip_suffix("'?"));
    let constant = || Some(hint.split_once("functions see constants of the file as ")?.1);
    if let Some(name) = similar.or_else(constant) {
        let range = named_range(index, error)?;
        return Some(Fix { title: format!("Replace with '{name}'"), range, text: name.to_owned() });
    }
    if let Some(import) = hint.strip_prefix("import it first: ") {
        let first = index.code.first().map_or(0, |token| token.start);
        let text = format!("{import}\n");
        return Some(Fix { title: format!("Add `{import}`"), range: first..first, text });
    }
    let corrected = hint.strip_prefix("write: ")?;
    let title = format!("Write `{corrected}`");
    let (start, line) = index.line(at.line.saturating_sub(1));
    if error.kind == "warning.integer_division" {
        let division = corrected.replacen(".0 /", " /", 1);
        let found = line.match_indices(&division).map(|(found, _)| start + found).next()?;
        let range = found..found + division.len();
        return Some(Fix { title, range, text: corrected.to_owned() });
    }
    // these lines replace a whole loop, or have a remark
    if corrected.starts_with("for ") != line.trim_start().starts_with("for ")
        || corrected.contains(" (of a ")
    {
        return None;
    }
    let blank = line.len() - line.trim_start().len();
    let range = start + blank..start + line.trim_end().len().max(blank);
    Some(Fix { title, range, text: corrected.to_owned() })
}
