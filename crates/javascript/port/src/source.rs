//! A JavaScript file: its text with its syntax tree.
//!
//! The early passes rewrite a file by editing its text and parsing it again. An edit keeps the line breaks that it
//! replaces, so that line numbers still refer to the original file.

use tree_sitter::{InputEdit, Point, Tree};

use crate::origins::Origins;
use crate::scopes::{BindingId, Scopes};
use crate::syntax::{Program, Span};
use crate::{Line, TranslateError, parser, wrapper};

pub(crate) struct JsSource {
    pub(crate) text: String,
    pub(crate) program: Program,
    pub(crate) origins: Origins,
    /// The call of the function whose statements have moved to the top level.
    pub(crate) wrapper: Option<Span>,
    line_starts: Vec<usize>,
    /// The parser's own tree, with which an edited text is parsed faster.
    tree: Tree,
}

/// A part of the source, and the JavaScript that replaces it.
pub(crate) type SourceEdit = (Span, String);

/// Returns the text to which the offsets of the translator refer.
pub(crate) fn with_unix_line_ends(text: &str) -> String {
    text.replace("\r\n", "\n")
}

impl JsSource {
    /// Parses a file, after converting its line ends to `\n`.
    pub(crate) fn parse(text: &str) -> Result<Self, TranslateError> {
        Self::parse_again(with_unix_line_ends(text), None)
    }

    /// Parses normalized text. `edited` is the tree of its previous version, if any, whose unchanged parts are reused.
    fn parse_again(text: String, edited: Option<&Tree>) -> Result<Self, TranslateError> {
        let line_ends = text.match_indices('\n').map(|(at, _)| at + 1);
        let line_starts: Vec<usize> = std::iter::once(0).chain(line_ends).collect();

        match parser::parse_script(&text, edited) {
            Ok((mut program, tree)) => {
                let origins = Origins::of(&program, &text);
                let wrapper = wrapper::unwrap(&mut program);
                Ok(Self {
                    text,
                    program,
                    origins,
                    wrapper,
                    line_starts,
                    tree,
                })
            }
            Err(error) => {
                let line = line_starts.partition_point(|start| *start <= error.offset);
                Err(TranslateError::Syntax {
                    line,
                    column: text[line_starts[line - 1]..error.offset].chars().count() + 1,
                    message: error.message,
                })
            }
        }
    }

    /// Returns the file with `edits` applied. The edits must not overlap. All other code stays on its line.
    pub(crate) fn edited(&self, mut edits: Vec<SourceEdit>) -> Result<Self, TranslateError> {
        edits.sort_by_key(|(span, _)| (span.start, span.end));
        let origins = self.origins.edited(&self.text, &edits);

        // Going backwards keeps the positions of the remaining edits valid.
        let mut tree = self.tree.clone();
        edits.iter().rev().for_each(|edit| tree.edit(&self.input_edit(edit)));

        let mut text = String::with_capacity(self.text.len());
        let mut copied = 0;
        for (span, replacement) in edits {
            text.push_str(self.between(copied, span.start));
            // The line breaks of the replaced part stay, so that findings keep their line numbers.
            text.extend(self.of(span).matches('\n'));
            text.push_str(&replacement);
            copied = span.end;
        }

        text.push_str(self.between(copied, self.text.len()));
        Ok(Self {
            origins,
            ..Self::parse_again(text, Some(&tree))?
        })
    }

    /// Describes an edit to the parser.
    fn input_edit(&self, (span, replacement): &SourceEdit) -> InputEdit {
        let point = |offset: usize| {
            let row = self.line_of(offset) - 1;
            Point::new(row, offset - self.line_starts[row])
        };
        let start = point(span.start);
        let old_end = point(span.end);

        let inserted = "\n".repeat(old_end.row - start.row) + replacement.as_str();
        let new_end = match inserted.rsplit_once('\n') {
            Some((_, last)) => Point::new(start.row + inserted.matches('\n').count(), last.len()),
            None => Point::new(start.row, start.column + inserted.len()),
        };
        InputEdit {
            start_byte: span.start,
            old_end_byte: span.end,
            new_end_byte: span.start + inserted.len(),
            start_position: start,
            old_end_position: old_end,
            new_end_position: new_end,
        }
    }

    /// Returns whether a name belongs to the outermost scope of the text as it was written.
    pub(crate) fn is_outermost(&self, scopes: &Scopes<'_>, id: BindingId) -> bool {
        let binding = &scopes.bindings[id];
        scopes.has_file_scope(id) && self.wrapper.is_none_or(|wrapper| !wrapper.contains(binding.at))
    }

    pub(crate) fn of(&self, span: Span) -> &str {
        self.between(span.start, span.end)
    }

    /// Returns the text between two offsets, which is empty if they are not a valid range.
    pub(crate) fn between(&self, start: usize, end: usize) -> &str {
        self.text.get(start..end).unwrap_or_default()
    }

    /// Returns the line that contains `offset`, counted from 1. Its index in `line_starts` is one less.
    pub(crate) fn line_of(&self, offset: usize) -> Line {
        self.line_starts.partition_point(|start| *start <= offset)
    }

    /// Returns the white space at the beginning of the line that contains `offset`.
    pub(crate) fn indentation_at(&self, offset: usize) -> &str {
        let line = self.between(self.line_starts[self.line_of(offset) - 1], offset);
        &line[..line.len() - line.trim_start().len()]
    }

    /// Returns whether there is a line break between two offsets.
    pub(crate) fn breaks(&self, start: usize, end: usize) -> bool {
        self.line_of(start) < self.line_of(end)
    }

    /// Returns whether `offset` is the first non-blank character of a line that follows an empty line.
    pub(crate) fn follows_blank(&self, offset: usize) -> bool {
        let before = self.between(0, offset);
        before[before.trim_end().len()..].matches('\n').count() > 1
    }
}
