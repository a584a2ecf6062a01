//! Conversions to the structures of the Language Server Protocol.

use std::ops::Range;

use agencysh_syntax::index::ScriptIndex;
use lsp_types::{MarkupContent, MarkupKind, Position, TextEdit, WorkspaceEdit};

/// Converts between offsets in a script and positions of the protocol, whose columns are UTF-16 code units.
pub(crate) trait Positions {
    fn position(&self, offset: usize) -> Position;

    /// Converts a position to an offset. A position past the end of its line or of the text is clamped.
    fn offset(&self, position: Position) -> usize;

    fn lsp_range(&self, range: &Range<usize>) -> lsp_types::Range {
        lsp_types::Range {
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

/// Combines the edits of documents, which are given by their URIs.
pub(crate) fn workspace_edit(edits: Vec<(String, Vec<TextEdit>)>) -> WorkspaceEdit {
    let changes = edits.into_iter().map(|(uri, edits)| (uri.into(), edits));
    WorkspaceEdit {
        changes: Some(changes.collect()),
        ..WorkspaceEdit::default()
    }
}

pub(crate) fn markdown(text: String) -> MarkupContent {
    MarkupContent {
        kind: MarkupKind::Markdown,
        value: text,
    }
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
