//! Template strings and concatenation.
//!
//! Both are flattened to a list of pieces, which is then written in the form that reads best: as one Rhai template
//! string, or as a chain of `+` that keeps the line breaks of the source. A value that Rhai would format differently
//! from JavaScript is wrapped in `js::text`.

use super::Emitter;
use crate::operator::BinaryOp;
use crate::rhai::{self, is_verbatim, js};
use crate::syntax::{Expr, ExprKind, Part};
use crate::types::Kinds;

/// Maximum source length of a concatenation that becomes a template string; template strings cannot be wrapped.
const MAX_TEMPLATE_BYTES: usize = 70;

/// An operand of a concatenation, or a text or value of a template string.
struct Piece {
    value: rhai::Expr,
    /// Whether the value is certainly a string, not merely something that Rhai formats as JavaScript does.
    is_string: bool,
    starts_line: bool,
    /// Its length in the source.
    bytes: usize,
}

impl<'a> Emitter<'a> {
    /// A template string, or a chain of `+` with strings.
    pub(super) fn concatenation(&mut self, expr: &'a Expr) -> rhai::Expr {
        let mut pieces = Vec::new();
        let starts_line = false;
        self.add_pieces(expr, starts_line, &mut pieces);

        if self.fits_template(expr, &pieces) {
            return rhai::Expr::Template(merge_literals(pieces));
        }

        let mut pieces = group_into_templates(pieces).into_iter();
        // The chain has to start with a string, or its first `+` could add two numbers.
        let first = match pieces.next() {
            Some(Piece {
                value, is_string: true, ..
            }) => value,
            Some(Piece { value, .. }) => rhai::Expr::Template(vec![value]),
            None => rhai::Expr::string(""),
        };
        pieces.fold(first, |left, Piece { value, starts_line, .. }| rhai::Expr::Binary {
            operator: "+",
            left: Box::new(left),
            right: Box::new(value),
            starts_line,
        })
    }

    /// Returns whether the pieces of an expression are written as one template string, and not with `+`.
    fn fits_template(&self, expr: &Expr, pieces: &[Piece]) -> bool {
        let is_template = matches!(expr.kind, ExprKind::Template(_));
        let has_lines = self.source.breaks(expr.span.start, expr.span.end);
        let is_short = !has_lines && expr.span.end - expr.span.start <= MAX_TEMPLATE_BYTES;
        if !is_template && !is_short {
            return false;
        }

        // A line break that the source writes as `\n` must stay escaped.
        let may_break = is_template && has_lines;
        let texts: Vec<&str> = pieces.iter().filter_map(|piece| literal_text(&piece.value)).collect();
        let texts_fit = texts
            .iter()
            .all(|text| is_verbatim(text) && (may_break || !text.contains('\n')));

        let has_values = texts.len() < pieces.len();
        let is_useful = if is_template {
            has_values || has_lines
        } else {
            has_values && !texts.is_empty()
        };
        texts_fit && is_useful
    }

    /// Flattens `expr` and appends it to `pieces`. `starts_line` says whether a line break precedes it in the source.
    fn add_pieces(&mut self, expr: &'a Expr, starts_line: bool, pieces: &mut Vec<Piece>) {
        match &expr.kind {
            ExprKind::Binary(BinaryOp::Add, left, right) if self.types.expr(expr).is(Kinds::STRING) => {
                // In a concatenation that spans several lines, a template string is kept as one piece.
                let is_one_line = !self.source.breaks(expr.span.start, expr.span.end);
                let breaks = self.source.breaks(left.span.end, right.span.start);
                for (side, starts_line) in [(left, starts_line), (right, breaks)] {
                    if is_one_line || !matches!(side.kind, ExprKind::Template(_)) {
                        self.add_pieces(side, starts_line, pieces);
                    } else {
                        pieces.push(self.piece(side, starts_line));
                    }
                }
            }
            ExprKind::Template(parts) => {
                for part in parts {
                    pieces.push(match part {
                        Part::Str(text) => Piece {
                            value: rhai::Expr::string(text),
                            is_string: true,
                            starts_line: false,
                            bytes: text.len(),
                        },
                        Part::Value(value) => self.piece(value, false),
                    });
                }
            }
            _ => pieces.push(self.piece(expr, starts_line)),
        }
    }

    fn piece(&mut self, expr: &'a Expr, starts_line: bool) -> Piece {
        let value_type = self.types.expr(expr);
        Piece {
            value: self.text(expr),
            // What is not plain text has been converted by `js::text`.
            is_string: value_type.is(Kinds::STRING) || !value_type.is_plain_text(),
            starts_line,
            bytes: expr.span.end - expr.span.start,
        }
    }

    /// A value that is appended to a string.
    pub(super) fn text(&mut self, expr: &'a Expr) -> rhai::Expr {
        let value = self.operand(expr);
        if self.types.expr(expr).is_plain_text() {
            value
        } else {
            js("text", [value])
        }
    }
}

/// Turns the neighbours on a line into template strings, as long as these stay short.
fn group_into_templates(pieces: Vec<Piece>) -> Vec<Piece> {
    let can_join = |piece: &Piece| match &piece.value {
        rhai::Expr::Str(text) => is_verbatim(text) && !text.contains('\n'),
        value => !matches!(value, rhai::Expr::Template(_)),
    };

    let mut groups: Vec<Vec<Piece>> = Vec::new();
    for piece in pieces {
        let has_room =
            |group: &[Piece]| group.iter().map(|own| own.bytes).sum::<usize>() + piece.bytes <= MAX_TEMPLATE_BYTES;
        match groups.last_mut() {
            Some(group) if !piece.starts_line && can_join(&piece) && can_join(&group[0]) && has_room(group) => {
                group.push(piece);
            }
            _ => groups.push(vec![piece]),
        }
    }

    let mut joined = Vec::new();
    for group in groups {
        if group.len() == 1 || group.iter().all(|piece| literal_text(&piece.value).is_some()) {
            joined.extend(group);
        } else {
            joined.push(Piece {
                is_string: true,
                starts_line: group[0].starts_line,
                // The length is only needed for grouping, which is done.
                bytes: 0,
                value: rhai::Expr::Template(merge_literals(group)),
            });
        }
    }
    joined
}

fn literal_text(value: &rhai::Expr) -> Option<&str> {
    match value {
        rhai::Expr::Str(text) => Some(text),
        _ => None,
    }
}

/// Returns the values of the pieces, with adjacent literals merged.
fn merge_literals(pieces: Vec<Piece>) -> Vec<rhai::Expr> {
    let mut values: Vec<rhai::Expr> = Vec::new();
    for piece in pieces {
        match (values.last_mut(), piece.value) {
            (Some(rhai::Expr::Str(last)), rhai::Expr::Str(text)) => last.push_str(&text),
            (_, value) => values.push(value),
        }
    }
    values
}
