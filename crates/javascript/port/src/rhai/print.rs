//! Prints the tree. Keeps the line breaks of the original, and also breaks lines that would be too long.
//!
//! To learn whether something fits, it is printed with a *probe*: a printer that breaks only where it must, and stops
//! at the end of its first line.
//!
//! A probe runs the same methods as the real printer, and stops by returning `ProbeStop` through them. That is the only
//! reason why they return a `Result`.

use agencysh_syntax::tokens::string_literal;

use super::text::{comment, is_verbatim, raw};
use super::{Block, Expr, Item, Items, Link, Stmt, StmtKind};
use crate::Line;
use crate::names::is_member_name;

const MAX_WIDTH: usize = 120;
const INDENT: &str = "    ";

/// Columns that are kept free after a statement for its closing characters.
const STATEMENT_END_COLUMNS: usize = 2;

// Precedences, with Rhai's numbers. Closures, blocks and `if` extend as far as they can.
const OPEN: u8 = 0;
const PREFIX: u8 = 220;
const ATOM: u8 = 255;

/// Returns the text of a script, and the JavaScript line number for each of its lines.
pub(crate) fn print(script: &[Stmt], has_shebang: bool, breaks_long_lines: bool) -> (String, Vec<Line>) {
    let mut printer = ScriptPrinter {
        line: 1,
        breaks_long_lines,
        ..ScriptPrinter::default()
    };
    if has_shebang {
        printer.text.push_str("#!/usr/bin/env agencysh\n");
        printer.lines.push(1);
    }

    // Only a probe can return `ProbeStop`, so there is no error to handle.
    let _ = printer.statements(script);
    (printer.text, printer.lines)
}

#[derive(Default)]
struct ScriptPrinter {
    text: String,
    /// The JavaScript line number for each output line so far.
    lines: Vec<Line>,
    /// The JavaScript line of the code that is being printed.
    line: Line,
    column: usize,
    /// The level of indentation.
    depth: usize,
    /// Columns for the brackets and the semicolon that will follow on this line.
    reserved: usize,
    breaks_long_lines: bool,
    is_probe: bool,
    /// Set inside of template strings, which are never broken.
    is_flat: bool,
    /// The address of the items at whose opening bracket a probe assumes a line break.
    break_at: Option<usize>,
}

/// Why a probe has stopped.
enum ProbeStop {
    EndOfLine,
    TooLong,
}

type PrintResult = Result<(), ProbeStop>;

impl ScriptPrinter {
    /// Appends text without line breaks, and indents it if it is the first on its line.
    fn write(&mut self, text: &str) -> PrintResult {
        // Without indentation, writing an empty string would record the start of this line twice.
        if text.is_empty() && self.depth == 0 {
            return Ok(());
        }
        if self.lines.is_empty() || self.text.ends_with('\n') {
            self.begin_line(self.depth);
        }
        self.text.push_str(text);
        self.column += text.chars().count();
        if self.is_probe && self.column > MAX_WIDTH {
            Err(ProbeStop::TooLong)
        } else {
            Ok(())
        }
    }

    fn begin_line(&mut self, depth: usize) {
        self.lines.push(self.line);
        self.text.push_str(&INDENT.repeat(depth));
        self.column += depth * INDENT.len();
    }

    fn end_line(&mut self) -> PrintResult {
        if self.is_probe {
            return Err(ProbeStop::EndOfLine);
        }
        // An empty line has not been recorded by `begin_line`.
        if self.text.ends_with('\n') {
            self.lines.push(self.line);
        }
        self.text.push('\n');
        self.column = 0;
        Ok(())
    }

    /// Returns whether the first line that `print` writes fits the width. A probe starts no further ones.
    fn fits(&self, print: impl FnOnce(&mut Self) -> PrintResult) -> bool {
        if !self.breaks_long_lines || self.is_flat {
            return true;
        }

        let column = self.column.max(self.depth * INDENT.len());
        let mut probe = Self {
            column,
            is_probe: true,
            // The probe continues the current line. This dummy entry keeps `write` from beginning a new one.
            lines: vec![0],
            ..Self::default()
        };

        match print(&mut probe) {
            Ok(()) => probe.column + self.reserved <= MAX_WIDTH,
            Err(stop) => matches!(stop, ProbeStop::EndOfLine),
        }
    }

    /// Runs `print` indented by `levels` more, keeping `reserved` columns free at the end of its last line.
    fn nested(&mut self, levels: usize, reserved: usize, print: impl FnOnce(&mut Self) -> PrintResult) -> PrintResult {
        let outer_depth = self.depth;
        let outer_reserved = self.reserved;
        self.depth += levels;
        self.reserved = reserved;

        let printed = print(self);

        self.depth = outer_depth;
        self.reserved = outer_reserved;
        printed
    }

    /// Prints each statement on its own line. Blank lines are merged, and dropped at both ends of the block.
    fn statements(&mut self, block: &[Stmt]) -> PrintResult {
        let mut previous: Option<&Stmt> = None;
        let mut follows_blank = false;
        for stmt in block {
            if stmt.kind == StmtKind::Blank {
                follows_blank = true;
                continue;
            }
            if previous.is_some_and(|previous| follows_blank || needs_blank(previous, stmt)) {
                self.end_line()?;
            }
            previous = Some(stmt);
            follows_blank = false;

            self.line = stmt.line;
            self.nested(0, STATEMENT_END_COLUMNS, |this| this.statement(&stmt.kind))?;
            self.trailing_comment(stmt.comment.as_deref())?;
            self.end_line()?;
        }

        Ok(())
    }

    /// A comment after code; on the next line if it is too long.
    fn trailing_comment(&mut self, text: Option<&str>) -> PrintResult {
        let Some(text) = text.map(comment) else { return Ok(()) };
        if self.column + 1 + text.chars().count() > MAX_WIDTH {
            self.end_line()?;
            return self.write(&text);
        }
        self.write(&format!(" {text}"))
    }

    fn statement(&mut self, kind: &StmtKind) -> PrintResult {
        match kind {
            StmtKind::Blank => Ok(()),
            StmtKind::Comment(text) => self.write(&comment(text)),
            StmtKind::Import { path, alias } => self.write(&format!("import {} as {alias};", string_literal(path))),
            StmtKind::Export { local, name } => self.write(&format!("export {local} as {name};")),
            StmtKind::Declare { keywords, name, value } => {
                self.expr_with_semicolon(&format!("{keywords} {name} = "), value)
            }
            StmtKind::Function {
                is_private,
                title,
                name,
                params,
                body,
            } => {
                if let Some(title) = title {
                    self.write(&format!("/// `{title}`"))?;
                    self.end_line()?;
                }
                self.write(if *is_private { "private fn " } else { "fn " })?;
                self.write(name)?;
                self.items("(", &params.iter().map(Expr::name).collect(), ")")?;
                self.block(" ", body)
            }
            StmtKind::Assign {
                target,
                operator,
                value,
            } => {
                self.expr(target, OPEN)?;
                self.expr_with_semicolon(&format!(" {operator} "), value)
            }
            StmtKind::Effect { expr, .. } => self.expr_with_semicolon("", expr),
            StmtKind::Value(value) => self.expr(value, OPEN),
            StmtKind::Return(Some(value)) => self.expr_with_semicolon("return ", value),
            StmtKind::Return(None) => self.write("return;"),
            StmtKind::Throw(value) => self.expr_with_semicolon("throw ", value),
            StmtKind::Break => self.write("break;"),
            StmtKind::Continue => self.write("continue;"),
            StmtKind::Block(body) => self.block("", body),
            StmtKind::If { test, then, otherwise } => self.if_statement(test, then, otherwise),
            StmtKind::Loop { test: None, body } => self.block("loop ", body),
            StmtKind::Loop { test: Some(test), body } => {
                self.head("while ", test)?;
                self.block(" ", body)
            }
            StmtKind::DoWhile { body, test } => {
                self.block("do ", body)?;
                self.head(" while ", test)?;
                self.write(";")
            }
            StmtKind::For {
                element,
                index,
                list,
                body,
            } => {
                let variables = index
                    .as_ref()
                    .map_or(element.clone(), |index| format!("({element}, {index})"));
                self.head(&format!("for {variables} in "), list)?;
                self.block(" ", body)
            }
            StmtKind::Switch { value, cases } => self.switch(value, cases),
            StmtKind::Try { body, error, handler } => {
                self.block("try ", body)?;
                self.block(&format!(" catch ({error}) "), handler)
            }
        }
    }

    fn expr_with_semicolon(&mut self, before: &str, value: &Expr) -> PrintResult {
        self.write(before)?;
        self.expr(value, OPEN)?;
        self.write(";")
    }

    /// Prints a keyword and the expression before a block. The expression gets parentheses if one of its braces could
    /// be mistaken for the start of the block.
    fn head(&mut self, keyword: &str, value: &Expr) -> PrintResult {
        self.write(keyword)?;
        self.expr(value, OPEN + 1)
    }

    fn block(&mut self, before: &str, body: &[Stmt]) -> PrintResult {
        self.write(before)?;
        if body.iter().all(|stmt| stmt.kind == StmtKind::Blank) {
            return self.write("{}");
        }
        self.write("{")?;
        self.end_line()?;

        let line = self.line;
        self.nested(1, 0, |this| this.statements(body))?;
        self.line = line;
        self.write("}")
    }

    fn if_statement(&mut self, test: &Expr, then: &[Stmt], otherwise: &[Stmt]) -> PrintResult {
        self.head("if ", test)?;
        self.block(" ", then)?;

        match otherwise {
            [] => Ok(()),
            [
                Stmt {
                    kind: kind @ StmtKind::If { .. },
                    line,
                    comment: None,
                },
            ] => {
                // The line of `} else if` belongs to the inner condition.
                self.line = *line;
                self.lines.pop();
                self.lines.push(*line);
                self.write(" else ")?;
                self.statement(kind)
            }
            _ => self.block(" else ", otherwise),
        }
    }

    fn switch(&mut self, value: &Expr, cases: &[(Vec<Expr>, Block)]) -> PrintResult {
        self.head("switch ", value)?;
        self.write(" {")?;
        self.end_line()?;

        for (values, body) in cases {
            self.nested(1, 0, |this| {
                if values.is_empty() {
                    this.write("_")?;
                }
                for (at, value) in values.iter().enumerate() {
                    this.write(if at == 0 { "" } else { " | " })?;
                    this.expr(value, OPEN)?;
                }
                this.block(" => ", body)?;
                this.end_line()
            })?;
        }

        self.write("}")
    }

    /// An expression, in parentheses if its precedence is below `minimum`.
    fn expr(&mut self, expr: &Expr, minimum: u8) -> PrintResult {
        crate::cancel::check();
        if precedence(expr) < minimum {
            return self.parenthesized(expr);
        }

        match expr {
            Expr::Unit => self.write("()"),
            Expr::Bool(value) => self.write(&value.to_string()),
            Expr::Number(text) | Expr::Name(text) => self.write(text),
            Expr::Str(text) => self.write(&string_literal(text)),
            Expr::RawStr(text) => self.write(&raw(text)),
            Expr::Template(parts) => self.template(parts),
            Expr::Array(items) => self.items("[", items, "]"),
            Expr::Map(items) => self.items("#{", items, "}"),
            Expr::Closure { params, body } => {
                self.write(&format!("|{}| ", params.join(", ")))?;
                self.expr(body, OPEN)
            }
            Expr::Call { function, args } => {
                self.write(function)?;
                self.items("(", args, ")")
            }
            Expr::Annotated(call, _) => self.expr(call, minimum),
            Expr::Link { .. } => self.chain(expr, self.depth),
            Expr::Unary(operator, value) => {
                self.write(operator)?;
                // Rhai reads `-0x…` as a decimal number
                if matches!(&**value, Expr::Number(text) if text.contains(['x', 'o', 'b'])) {
                    return self.parenthesized(value);
                }
                self.expr(value, PREFIX + 1)
            }
            Expr::Binary {
                operator,
                left,
                right,
                starts_line,
            } => {
                self.expr(left, operand_minimum(operator, left, precedence(expr)))?;
                // Operators group to the left, so a right operand of the same precedence needs parentheses.
                let right_minimum = operand_minimum(operator, right, precedence(expr) + 1);
                self.right_operand(operator, right, right_minimum, *starts_line)
            }
            Expr::If { .. } => self.choice(expr, self.fits(|probe| probe.choice(expr, true))),
            Expr::Block { body, is_inline: true } if self.fits_inline(body) => self.inline_block(body),
            Expr::Block { body, .. } => self.block("", body),
        }
    }

    /// Returns whether a block has only simple statements, which fit on the current line.
    fn fits_inline(&self, body: &[Stmt]) -> bool {
        body.iter().all(is_one_liner) && self.fits(|probe| probe.inline_block(body))
    }

    fn parenthesized(&mut self, expr: &Expr) -> PrintResult {
        self.write("(")?;
        self.nested(0, self.reserved + 1, |this| this.expr(expr, OPEN))?;
        self.write(")")
    }

    /// Prints an operator and its right operand, on a new line if the original has one or if they do not fit. A range
    /// is never broken.
    fn right_operand(&mut self, operator: &str, right: &Expr, minimum: u8, starts_line: bool) -> PrintResult {
        if operator.starts_with("..") {
            self.write(operator)?;
            return self.expr(right, minimum);
        }

        if (self.is_flat || !starts_line) && self.fits(|probe| probe.operation(" ", operator, right, minimum)) {
            return self.operation(" ", operator, right, minimum);
        }

        self.end_line()?;
        self.nested(1, self.reserved, |this| this.operation("", operator, right, minimum))
    }

    /// An operator and its right operand.
    fn operation(&mut self, space: &str, operator: &str, right: &Expr, minimum: u8) -> PrintResult {
        self.write(&format!("{space}{operator} "))?;
        self.expr(right, minimum)
    }

    /// Members and methods. Once a method begins a line, the rest of the chain is indented.
    fn chain(&mut self, expr: &Expr, depth: usize) -> PrintResult {
        let printed = self.links(expr, depth);
        self.depth = depth;
        printed
    }

    /// Prints a chain from its first object on. It may leave `self.depth` raised, which `chain` undoes.
    fn links(&mut self, expr: &Expr, depth: usize) -> PrintResult {
        let Expr::Link { object, link, optional } = expr else {
            // Rhai would read the dot after a number as a decimal point.
            return if matches!(expr, Expr::Number(_)) {
                self.parenthesized(expr)
            } else {
                self.expr(expr, ATOM)
            };
        };
        self.links(object, depth)?;

        let mark = if *optional { "?" } else { "" };
        match link {
            Link::Member(name) => self.write(&format!("{mark}.{name}")),
            Link::Index(key) => {
                self.write(&format!("{mark}["))?;
                self.expr(key, OPEN)?;
                self.write("]")
            }
            Link::Method {
                name,
                args,
                starts_line,
            } => {
                let follows_call = !object.is_place();
                let keeps_break = !self.is_flat && *starts_line;
                if keeps_break || (follows_call && !self.fits(|probe| probe.method(mark, name, args))) {
                    self.end_line()?;
                    self.depth = depth + 1;
                }
                self.method(mark, name, args)
            }
        }
    }

    fn method(&mut self, mark: &str, name: &str, args: &Items) -> PrintResult {
        self.write(&format!("{mark}.{name}"))?;
        self.items("(", args, ")")
    }

    /// `if … else if … else …` as a value.
    fn choice(&mut self, expr: &Expr, is_inline: bool) -> PrintResult {
        let Expr::If { test, then, otherwise } = expr else {
            return self.branch(expr, is_inline);
        };
        self.head("if ", test)?;
        self.write(" ")?;
        self.branch(then, is_inline)?;
        self.write(" else ")?;
        self.choice(otherwise, is_inline)
    }

    fn branch(&mut self, value: &Expr, is_inline: bool) -> PrintResult {
        if matches!(value, Expr::Block { .. }) {
            return self.expr(value, OPEN);
        }
        if is_inline {
            self.write("{ ")?;
            self.expr(value, OPEN)?;
            return self.write(" }");
        }

        self.write("{")?;
        self.end_line()?;
        self.nested(1, 0, |this| this.expr(value, OPEN))?;
        self.end_line()?;
        self.write("}")
    }

    fn inline_block(&mut self, body: &[Stmt]) -> PrintResult {
        if body.is_empty() {
            return self.write("{}");
        }
        self.write("{")?;
        for stmt in body {
            self.write(" ")?;
            self.statement(&stmt.kind)?;
        }
        self.write(" }")
    }

    fn template(&mut self, parts: &[Expr]) -> PrintResult {
        self.write("`")?;
        for (at, part) in parts.iter().enumerate() {
            match part {
                Expr::Str(text) if is_verbatim(text) => {
                    // Rhai ignores a line break right after the first back-quote
                    if at == 0 && text.starts_with('\n') {
                        self.end_line()?;
                    }
                    self.verbatim(text)?;
                }
                _ => {
                    self.verbatim("${")?;
                    let was_flat = std::mem::replace(&mut self.is_flat, true);
                    self.expr(part, OPEN + 1)?;
                    self.is_flat = was_flat;
                    self.write("}")?;
                }
            }
        }

        self.verbatim("`")
    }

    /// Text whose lines must not be indented.
    fn verbatim(&mut self, text: &str) -> PrintResult {
        for (at, line) in text.split('\n').enumerate() {
            if at > 0 {
                self.end_line()?;
            }
            if !line.is_empty() {
                let depth = std::mem::take(&mut self.depth);
                self.write(line)?;
                self.depth = depth;
            }
        }
        Ok(())
    }

    /// Prints a list in brackets. It is broken if it is too long, or if the original has line breaks or comments in it.
    fn items(&mut self, open: &str, items: &Items, close: &str) -> PrintResult {
        self.write(open)?;
        if self.break_at == Some(address(items)) {
            return self.end_line();
        }

        let has_layout = !items.last_comments.is_empty() || items.items.iter().any(has_layout);
        if !has_layout && self.fits_on_one_line(items, close) {
            self.items_on_one_line(items, close)
        } else {
            self.items_on_several_lines(items, has_layout, close)
        }
    }

    fn fits_on_one_line(&self, items: &Items, close: &str) -> bool {
        if items.items.is_empty() || self.fits(|probe| probe.items_on_one_line(items, close)) {
            return true;
        }

        // `f(a, #{` can stay together if only the map is broken
        let Some(inner) = last_bracket(items) else { return false };
        self.fits(|probe| {
            probe.break_at = Some(address(inner));
            probe.items_on_one_line(items, close)
        })
    }

    fn items_on_one_line(&mut self, items: &Items, close: &str) -> PrintResult {
        let padding = if close == "}" && !items.items.is_empty() {
            " "
        } else {
            ""
        };

        for (at, item) in items.items.iter().enumerate() {
            self.write(if at == 0 { padding } else { ", " })?;
            let reserved = self.reserved + close.len() + padding.len();
            self.nested(0, reserved, |this| this.item(item))?;
        }

        self.write(padding)?;
        self.write(close)
    }

    /// Prints items over several lines. With `has_layout`, the line breaks follow the original.
    fn items_on_several_lines(&mut self, items: &Items, has_layout: bool, close: &str) -> PrintResult {
        // Short values fill their lines, while other items get one line each.
        let is_data = items
            .items
            .iter()
            .all(|item| item.key.is_none() && is_short(&item.value));
        let shares_lines = has_layout || is_data;

        let line = self.line;
        // Indent by one level, and keep one column free for the comma.
        self.nested(1, 1, |this| {
            let mut is_line_full = true;
            for (at, item) in items.items.iter().enumerate() {
                let needs_line = is_line_full || !shares_lines || item.starts_line.is_some();
                if needs_line || !this.fits(|probe| probe.item_after_space(item)) {
                    let keeps_blank = item.follows_blank && at > 0;
                    this.item_on_new_line(item, keeps_blank)?;
                } else {
                    this.item_after_space(item)?;
                }

                // Rhai allows no comma after the last argument
                let is_last_argument = close == ")" && at + 1 == items.len();
                this.write(if is_last_argument { "" } else { "," })?;
                this.trailing_comment(item.comment_after.as_deref())?;
                is_line_full = item.comment_after.is_some();
            }

            this.end_line()?;
            this.comment_lines(&items.last_comments)
        })?;
        self.line = line;
        self.write(close)
    }

    /// Ends the line, and prints an item below its comments. With `keeps_blank`, a blank line comes first.
    fn item_on_new_line(&mut self, item: &Item, keeps_blank: bool) -> PrintResult {
        self.line = item.starts_line.unwrap_or(self.line);
        self.end_line()?;
        if keeps_blank {
            self.end_line()?;
        }
        self.comment_lines(&item.comments_before)?;
        self.item(item)
    }

    fn comment_lines(&mut self, lines: &[String]) -> PrintResult {
        for text in lines {
            self.write(&comment(text))?;
            self.end_line()?;
        }
        Ok(())
    }

    fn item_after_space(&mut self, item: &Item) -> PrintResult {
        self.write(" ")?;
        self.item(item)
    }

    fn item(&mut self, item: &Item) -> PrintResult {
        if let Some(key) = &item.key {
            let key = if is_member_name(key) {
                key.clone()
            } else {
                string_literal(key)
            };
            self.write(&format!("{key}: "))?;
        }
        self.expr(&item.value, OPEN)
    }
}

fn precedence(expr: &Expr) -> u8 {
    match expr {
        Expr::Closure { .. } | Expr::If { .. } | Expr::Block { .. } => OPEN,
        Expr::Unary(..) => PREFIX,
        Expr::Number(text) if text.starts_with('-') => PREFIX,
        Expr::Binary { operator, .. } => match *operator {
            "||" => 30,
            "&&" => 60,
            "==" | "!=" => 90,
            "<" | ">" | "<=" | ">=" => 130,
            "??" => 135,
            ".." | "..=" => 140,
            "+" | "-" => 150,
            "**" => 190,
            // `*`, `/` and `%`
            _ => 180,
        },
        _ => ATOM,
    }
}

/// Returns the precedence below which an operand gets parentheses. That is the one `required` by the grammar, except
/// in `(a && b) || c`, which reads better with its parentheses.
fn operand_minimum(operator: &str, operand: &Expr, required: u8) -> u8 {
    let is_and_within_or = operator == "||" && matches!(operand, Expr::Binary { operator: "&&", .. });
    if is_and_within_or { ATOM } else { required }
}

/// Returns whether a blank line is needed. Functions and groups of imports are set off from other code.
fn needs_blank(previous: &Stmt, next: &Stmt) -> bool {
    match (&previous.kind, &next.kind) {
        (StmtKind::Comment(_), _) | (StmtKind::Import { .. }, StmtKind::Import { .. } | StmtKind::Comment(_)) => false,
        (StmtKind::Function { .. } | StmtKind::Import { .. }, _) | (_, StmtKind::Function { .. }) => true,
        _ => false,
    }
}

fn is_one_liner(stmt: &Stmt) -> bool {
    use StmtKind::{Assign, Declare, Effect, Value};
    stmt.comment.is_none() && matches!(stmt.kind, Assign { .. } | Declare { .. } | Effect { .. } | Value(_))
}

fn has_layout(item: &Item) -> bool {
    item.starts_line.is_some() || item.comment_after.is_some()
}

fn is_short(value: &Expr) -> bool {
    matches!(
        value,
        Expr::Unit | Expr::Bool(_) | Expr::Number(_) | Expr::Str(_) | Expr::Name(_)
    )
}

/// Returns the innermost array or map at the end of `items`, if breaking it leaves the other items on one line.
fn last_bracket(items: &Items) -> Option<&Items> {
    let (last, others) = items.items.split_last()?;
    if last.key.is_some() || !others.iter().all(|item| is_short(&item.value)) {
        return None;
    }
    match &last.value {
        Expr::Array(inner) | Expr::Map(inner) if !inner.items.is_empty() => Some(last_bracket(inner).unwrap_or(inner)),
        Expr::Call { args, .. } => last_bracket(args),
        _ => None,
    }
}

/// Identifies items in the tree, since equal ones may occur in several places.
fn address(items: &Items) -> usize {
    std::ptr::from_ref(items).addr()
}
