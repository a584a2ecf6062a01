//! The structures of the Language Server Protocol that several requests use; other results are written as JSON.
//!
//! The crate `lsp-types` has the whole protocol, and takes longer to build than this crate and the translator together.

use std::ops::Range;

use agencysh_syntax::index::ScriptIndex;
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

/// Converts between offsets in a script and positions of the protocol.
pub(crate) trait Positions {
    fn position(&self, offset: usize) -> Position;

    /// Returns the end of the line or text for a position behind it.
    fn offset(&self, position: Position) -> usize;

    fn lsp_range(&self, range: &Range<usize>) -> TextRange {
        TextRange {
            start: self.position(range.start),
            end: self.position(range.end),
        }
    }
}

impl Positions for ScriptIndex {
    fn position(&self, offset: usize) -> Position {
        let (line, before) = self.line_before(offset);
        Position {
            line: line as u32,
            character: before.encode_utf16().count() as u32,
        }
    }

    fn offset(&self, position: Position) -> usize {
        let (mut offset, line) = self.line(position.line as usize);
        let mut column = 0;
        for letter in line.chars() {
            if column >= position.character as usize {
                break;
            }
            column += letter.len_utf16();
            offset += letter.len_utf8();
        }
        offset
    }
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

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn positions_count_utf16_units() {
        let index = ScriptIndex::new("a\r\n𝄞é = 1;\n".to_owned());
        assert_eq!(index.position(9), Position { line: 1, character: 3 });
        assert_eq!(index.offset(Position { line: 1, character: 3 }), 9);
        assert_eq!(index.offset(Position { line: 0, character: 99 }), 1);
        assert_eq!(index.offset(Position { line: 99, character: 0 }), index.text.len());
    }
}
