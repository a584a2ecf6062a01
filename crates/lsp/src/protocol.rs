//! The structures of the Language Server Protocol that several requests use; other results are written as JSON.
//!
//! The crate `lsp-types` has the whole protocol, and takes longer to build than this crate and the translator together.

use serde::{Deserialize, Serialize};
use serde_json::{Value, json};

/// A line and a column in UTF-16 code units, both from 0.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
pub(crate) struct Position {
    pub(crate) line: u32,
    pub(crate) character: u32,
}

/// A range of a document, without its end.
#[derive(Debug, Clone, Copy, Default, Serialize, Deserialize)]
pub(crate) struct TextRange {
    pub(crate) start: Position,
    pub(crate) end: Position,
}

#[derive(Debug, Serialize)]
pub(crate) struct Location {
    pub(crate) uri: String,
    pub(crate) range: TextRange,
}

#[derive(Debug, Serialize)]
#[serde(rename_all = "camelCase")]
pub(crate) struct TextEdit {
    pub(crate) range: TextRange,
    pub(crate) new_text: String,
}

/// A `WorkspaceEdit`: changes by the URI of their document.
pub(crate) fn workspace_edit(edits: Vec<(String, Vec<TextEdit>)>) -> Value {
    let changes: Value = edits.into_iter().map(|(uri, edits)| (uri, json!(edits))).collect();
    json!({ "changes": changes })
}

/// A `MarkupContent` in Markdown.
pub(crate) fn markdown(text: &str) -> Value {
    json!({ "kind": "markdown", "value": text })
}
