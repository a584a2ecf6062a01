//! Findings, with their fixes as data.
//!
//! The engine reports lines and columns, while findings and fixes use byte offsets. `IndexedSource` converts between
//! the two and creates the diagnostics.

use std::collections::HashSet;
use std::ops::Range;

use agencysh_runtime::script::{Location, ScriptError, masked_within};
use agencysh_syntax::index::ScriptIndex;
use rhai::Position;

/// A mistake in a script.
#[derive(Debug, Clone, PartialEq)]
pub struct Diagnostic {
    /// Kind, message, hint and location. For a syntax error of an imported module, the location is in that module.
    pub error: ScriptError,
    /// The byte range in the checked text that the diagnostic refers to.
    pub range: Range<usize>,
    /// A change of the checked text that removes the mistake.
    pub fix: Option<Fix>,
}

/// A change that an editor can apply.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Fix {
    /// The title that the editor shows in its menu.
    pub title: String,
    /// The edits in source order. They do not overlap.
    pub edits: Vec<FixEdit>,
}

/// A replacement of a part of a text.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct FixEdit {
    /// The replaced bytes; empty for an insertion.
    pub range: Range<usize>,
    /// The new text.
    pub text: String,
}

impl Fix {
    pub(crate) fn replace(range: Range<usize>, text: impl Into<String>) -> Self {
        let text = text.into();
        Self {
            title: format!("Replace with `{text}`"),
            edits: vec![FixEdit { range, text }],
        }
    }

    pub(crate) fn insert(offset: usize, text: impl Into<String>) -> Self {
        let text = text.into();
        let title = format!("Add `{}`", text.trim());
        Self {
            title,
            edits: vec![FixEdit {
                range: offset..offset,
                text,
            }],
        }
    }
}

/// Advice for the author of a script, with an automatic fix if there is an unambiguous one.
pub(crate) struct Hint {
    pub(crate) text: String,
    pub(crate) fix: Option<Fix>,
}

impl Hint {
    pub(crate) fn new(text: impl Into<String>) -> Self {
        Self {
            text: text.into(),
            fix: None,
        }
    }

    pub(crate) fn did_you_mean(range: Range<usize>, name: &str) -> Self {
        Self::new(format!("did you mean '{name}'?")).with_fix(Fix::replace(range, name))
    }

    pub(crate) fn with_fix(self, fix: impl Into<Option<Fix>>) -> Self {
        Self {
            fix: fix.into(),
            ..self
        }
    }
}

impl Diagnostic {
    /// Replaces both the hint and the fix. `None` leaves the diagnostic as it is.
    pub(crate) fn with_hint(mut self, hint: impl Into<Option<Hint>>) -> Self {
        if let Some(Hint { text, fix }) = hint.into() {
            self.error.hint = Some(text);
            self.fix = fix;
        }
        self
    }
}

/// The source of a script, with the name that errors use for it.
pub(crate) struct IndexedSource {
    pub(crate) name: String,
    pub(crate) index: ScriptIndex,
    /// Aliases of its imports.
    pub(crate) aliases: HashSet<String>,
}

impl IndexedSource {
    pub(crate) fn new(name: impl Into<String>, text: impl Into<String>) -> Self {
        let index = ScriptIndex::new(text.into());
        let imports = index.declarations.iter().filter(|declaration| declaration.is_import());
        let aliases = imports.map(|import| import.name.clone()).collect();
        Self {
            name: name.into(),
            index,
            aliases,
        }
    }

    /// Converts an engine position to an offset. An unknown position maps to the end of the text.
    pub(crate) fn offset(&self, position: Position) -> usize {
        match position.line() {
            Some(line) => self.index.offset_at(line, position.position().unwrap_or(1)),
            None => self.index.text.len(),
        }
    }

    /// Returns the byte range of the token at an offset. For a name, the range includes its `module::` prefix.
    pub(crate) fn range_at(&self, offset: usize) -> Range<usize> {
        let index = &self.index;
        let mut last = index.token_at(offset);

        // Something is missing after the previous token.
        if last == index.code.len() || offset < index.token_range(last).start {
            last = last.saturating_sub(1);
        }

        // Each level of the prefix is two tokens: a name and `::`.
        let mut first = last;
        while first >= 2 && index.token(first - 1) == "::" {
            first -= 2;
        }
        index.token_range(first).start..index.token_range(last).end
    }

    /// Creates a diagnostic about the token at an offset.
    pub(crate) fn diagnostic(&self, kind: &str, offset: usize, message: impl Into<String>) -> Diagnostic {
        self.locate(ScriptError::new(kind, message), offset)
    }

    /// Turns an error into a diagnostic about the token at an offset. Its location counts lines and characters from 1.
    pub(crate) fn locate(&self, mut error: ScriptError, offset: usize) -> Diagnostic {
        let (line, before) = self.index.line_before(offset);
        let location = Location {
            source: self.name.clone(),
            line: line + 1,
            column: Some(before.chars().count() + 1),
            text: Some(self.index.line(line).1.to_owned()),
        };
        error.location = Some(masked_within(location, &self.index.text));
        Diagnostic {
            error,
            range: self.range_at(offset),
            fix: None,
        }
    }
}
