//! Comments, blank lines and line breaks.
//!
//! All comments become line comments. Block comments nest in Rhai, so a copied one might end in a different place.
//!
//! Comments are not attached to the syntax tree. They are a list in source order, and to *take* one moves a cursor past
//! it, so that none is written twice.

use super::Emitter;
use crate::rhai::{self, Item, Items, StmtKind};
use crate::syntax::{self, Comment, Span};

/// A comment that begins with one of these names is an instruction to that linter.
const LINTERS: &[&str] = &["jshint", "jslint", "eslint"];

/// Prefixes of the block comments that declare names for linters.
const LINTER_DIRECTIVES: &[&str] = &["global ", "globals ", "exported "];

impl<'a> Emitter<'a> {
    /// Takes the next comment if it satisfies `predicate`.
    fn take_comment(&mut self, predicate: impl Fn(&Comment) -> bool) -> Option<&'a Comment> {
        let comment = self
            .source
            .program
            .comments
            .get(self.out.taken_comments)
            .filter(|comment| predicate(comment))?;
        self.out.taken_comments += 1;
        Some(comment)
    }

    /// Adds the comments that begin before `offset`, with the blank lines before them.
    pub(super) fn comments_before(&mut self, offset: usize) {
        while let Some(comment) = self.take_comment(|comment| comment.span.start < offset) {
            self.blank_before(comment.span.start);
            for text in lines_of(comment) {
                self.push(StmtKind::Comment(text));
            }
        }
    }

    /// Adds the file's header comments: those before the code, except any that describe the first statement.
    pub(super) fn heading(&mut self) {
        // "use strict" does not count as code.
        let mut statements = self.source.program.body.iter();
        let first = statements.find(|stmt| !matches!(&stmt.kind, syntax::StmtKind::Expr(expr) if expr.is_literal()));
        let is_function = first.is_some_and(|first| matches!(first.kind, syntax::StmtKind::Function(_)));
        let code_start = first.map_or(self.source.text.len(), |first| first.span.start);

        let comments = self.source.program.comments.iter().map(|comment| comment.span.start);
        let starts = comments.take_while(|start| *start < code_start).chain([code_start]);
        let last_paragraph = starts.filter(|start| self.source.follows_blank(*start)).last();

        let header_end = match last_paragraph {
            // Whatever follows the last blank line belongs to the first statement.
            Some(start) => start,
            // Without a blank line, comments above a function describe it, so there is no header.
            None if is_function => 0,
            None => code_start,
        };
        self.comments_before(header_end);
        self.push(StmtKind::Blank);
    }

    pub(super) fn blank_before(&mut self, offset: usize) {
        if self.source.follows_blank(offset) {
            self.push(StmtKind::Blank);
        }
    }

    /// Takes a short trailing comment from the line on which the code ends. `end` is the offset of that end.
    pub(super) fn comment_after(&mut self, end: usize) -> Option<String> {
        let source = self.source;
        let comment = self.take_comment(|comment| {
            comment.span.start >= end
                && !source.breaks(end, comment.span.end)
                && source
                    .between(end, comment.span.start)
                    .chars()
                    .all(|letter| matches!(letter, ' ' | '\t' | ',' | ';'))
        })?;
        lines_of(comment).pop()
    }

    /// Translates arguments, elements or members, keeping the source layout. `within` starts before the bracket.
    ///
    /// `write` translates one part to its key, if it has one, and its value. Comments are attached only to a list that
    /// is broken into lines, since a line comment would swallow the rest of a one-line list.
    pub(super) fn items<T>(
        &mut self,
        within: Span,
        parts: impl IntoIterator<Item = (Span, T)>,
        mut write: impl FnMut(&mut Self, T) -> (Option<String>, rhai::Expr),
    ) -> Items {
        let mut items = Items::default();
        let mut end = within.start;
        for (span, part) in parts {
            let mut starts_line = None;
            let mut comments_before = Vec::new();
            if self.source.breaks(end, span.start) {
                starts_line = Some(self.source.line_of(span.start));
                comments_before = self.comment_lines(span.start);
            }
            // The first piece is the rest of the previous part's line, which is not a blank line even if it is empty.
            let mut lines = self.source.between(end, span.start).split_inclusive('\n').skip(1);
            let follows_blank = lines.any(|line| line.ends_with('\n') && line.trim().is_empty());

            let (key, value) = write(self, part);
            let is_broken = starts_line.is_some() || items.items.iter().any(|item| item.starts_line.is_some());
            let comment_after = if is_broken { self.comment_after(span.end) } else { None };
            items.items.push(Item {
                key,
                value,
                starts_line,
                follows_blank,
                comments_before,
                comment_after,
            });
            end = span.end;
        }

        if items.items.iter().any(|item| item.starts_line.is_some()) {
            items.last_comments = self.comment_lines(within.end);
        }
        items
    }

    /// Takes the comments that begin before `offset`, as lines.
    pub(super) fn comment_lines(&mut self, offset: usize) -> Vec<String> {
        let mut lines = Vec::new();
        while let Some(comment) = self.take_comment(|comment| comment.span.start < offset) {
            lines.extend(lines_of(comment));
        }
        lines
    }
}

/// The lines of a comment without its delimiters; none for instructions to linters.
fn lines_of(comment: &Comment) -> Vec<String> {
    let words = comment.text.trim_start_matches(['/', '*', '!']).trim_start();
    let is_block = comment.text.starts_with("/*");
    let names_linter = LINTERS.iter().any(|linter| words.starts_with(linter));
    let is_directive = is_block && LINTER_DIRECTIVES.iter().any(|directive| words.starts_with(directive));
    if names_linter || is_directive {
        return Vec::new();
    }

    // Both kinds of comment begin with a delimiter of two characters.
    let text = comment.text.get(2..).unwrap_or_default();
    if !is_block {
        return text.split('\r').map(str::to_owned).collect();
    }

    let lines = text.strip_suffix("*/").unwrap_or(text).split(['\n', '\r']);
    let lines: Vec<String> = lines.map(without_star).collect();

    // Leave out the empty lines at both ends.
    let start = lines.iter().position(|line| !line.is_empty()).unwrap_or(lines.len());
    let end = lines
        .iter()
        .rposition(|line| !line.is_empty())
        .map_or(start, |last| last + 1);
    lines[start..end].to_vec()
}

/// Strips the leading star from a line of a block comment, keeping the indentation after it.
fn without_star(line: &str) -> String {
    let line = line.trim();
    match line.strip_prefix('*') {
        Some(rest) => rest.to_owned(),
        None if line.is_empty() => String::new(),
        None => format!(" {line}"),
    }
}
