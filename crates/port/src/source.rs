//! A JavaScript file: its text with its syntax tree.

use crate::origins::Origins;
use crate::scopes::{BindingId, BindingKind, FILE, Scopes};
use crate::syntax::{Program, Span};
use crate::{Line, TranslateError, parser, wrapper};

pub(crate) struct Source {
    pub(crate) text: String,
    pub(crate) program: Program,
    pub(crate) origins: Origins,
    /// Whether the script has to work without its JavaScript, as one that `port` writes or `:save` stores does.
    pub(crate) is_standalone: bool,
    /// The call of the function whose statements have moved to the top level.
    pub(crate) wrapper: Option<Span>,
    line_starts: Vec<usize>,
}

/// A part of the source, and the JavaScript that replaces it.
pub(crate) type Edit = (Span, String);

impl Source {
    pub(crate) fn parse(text: &str) -> Result<Self, TranslateError> {
        let text = text.trim_start_matches('\u{feff}').replace("\r\n", "\n");
        let line_ends = text.match_indices('\n').map(|(at, _)| at + 1);
        let line_starts: Vec<usize> = std::iter::once(0).chain(line_ends).collect();

        match parser::parse(&text) {
            Ok(mut program) => {
                let origins = Origins::of(&mut program, &text);
                let wrapper = wrapper::unwrap(&mut program);
                Ok(Self {
                    text,
                    program,
                    origins,
                    is_standalone: false,
                    wrapper,
                    line_starts,
                })
            }
            Err(error) => Err(TranslateError::Syntax {
                line: line_starts.partition_point(|start| *start <= error.offset),
            }),
        }
    }

    /// Sets [`Self::is_standalone`].
    pub(crate) fn standalone(mut self) -> Self {
        self.is_standalone = true;
        self
    }

    /// Returns the file with `edits` applied. The edits must not overlap. All other code stays on its line.
    pub(crate) fn edited(&self, mut edits: Vec<Edit>) -> Result<Self, TranslateError> {
        edits.sort_by_key(|(span, _)| (span.start, span.end));
        let origins = self.origins.edited(&self.text, &edits);

        let mut text = String::with_capacity(self.text.len());
        let mut copied = 0;
        for (span, replacement) in edits {
            text.push_str(self.between(copied, span.start));
            // the line breaks of the replaced part stay, so that findings keep their line numbers
            text.extend(self.of(span).matches('\n'));
            text.push_str(&replacement);
            copied = span.end;
        }

        text.push_str(self.between(copied, self.text.len()));
        Ok(Self {
            origins,
            is_standalone: self.is_standalone,
            ..Self::parse(&text)?
        })
    }

    /// Returns whether a name belongs to the outermost scope of the text as it was written.
    pub(crate) fn is_outermost(&self, scopes: &Scopes<'_>, id: BindingId) -> bool {
        let binding = &scopes.bindings[id];
        let is_of_file = scopes.is_top_level(id) || binding.function == FILE && binding.kind == BindingKind::Var;
        is_of_file && self.wrapper.is_none_or(|wrapper| !wrapper.contains(binding.at))
    }

    pub(crate) fn of(&self, span: Span) -> &str {
        self.between(span.start, span.end)
    }

    pub(crate) fn between(&self, start: usize, end: usize) -> &str {
        self.text.get(start..end).unwrap_or_default()
    }

    pub(crate) fn line_of(&self, offset: usize) -> Line {
        self.line_starts.partition_point(|start| *start <= offset)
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
