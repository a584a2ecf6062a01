//! Warnings about changes that have another effect than in JavaScript.

use rhai::{AST, Position};

use super::Warnings;
use crate::check::loops::{loops_over_pairs, unchanged_rounds, values_as_indexes};
use crate::check::lost_changes::{LostChange, Origin, lost_changes};
use crate::check::source_text::{LoopHeader, statement_end};
use crate::error::ScriptError;

/// How to share all arrays and maps of a script.
const DIRECTIVE: &str = "begin the script with \"use js\";";

impl Warnings<'_> {
    /// Changes of copies, constants and loop variables.
    pub(super) fn lost_changes(&mut self, ast: &AST) {
        let mut changes = unchanged_rounds(ast);
        // with the directive, there are no copies
        match self.has_directive {
            true => changes.retain(|change| {
                matches!(change.origin, Origin::Counter(_) | Origin::ChangedLength(_))
            }),
            false => changes.append(&mut lost_changes(ast)),
        }
        for change in changes {
            let position = self.original_position(change.position);
            let has_warning = |one: &ScriptError| {
                one.location.as_ref().map(|location| location.line) == position.line()
            };
            if self.found.iter().any(has_warning) {
                continue;
            }
            let kind = match change.origin {
                Origin::Constant => "constant",
                Origin::Counter(_) | Origin::ChangedLength(_) => "loop_counter",
                _ => "lost_change",
            };
            if let Some((message, hint)) = self.explain_lost_change(&change, position) {
                self.add(kind, position, message, hint);
            }
        }
    }

    /// `for i in list { list[i] }`
    pub(super) fn values_as_indexes(&mut self, ast: &AST) {
        for (position, index, list) in values_as_indexes(ast) {
            let position = self.original_position(position);
            let declared =
                position.line().and_then(|line| self.declared_value("let", &list, line - 1));
            let (message, hint) = match declared.is_some_and(|value| value.starts_with("#{")) {
                true => (
                    format!("'{list}' is a map: a loop needs its keys"),
                    format!("write: for {index} in {list}.keys() {{ … }}"),
                ),
                false => (
                    format!("'{index}' is a value of '{list}', not an index"),
                    format!(
                        "for an array, write: for (x, {index}) in {list} {{ … }}; for a map: for {index} in {list}.keys() {{ … }}"
                    ),
                ),
            };
            self.add("value_as_index", position, message, hint);
        }
    }

    /// `for (key, value) in pairs`
    pub(super) fn destructured_pairs(&mut self, ast: &AST) {
        for (first, second) in loops_over_pairs(ast) {
            let position = self.original_position(second.pos);
            let (first, second) = (first.name, second.name);
            let message = format!("'{first}' is the whole pair, and '{second}' its index");
            let hint = format!(
                "write: for pair in … {{ let {first} = pair[0]; let {second} = pair[1]; … }}"
            );
            self.add("destructuring", position, message, hint);
        }
    }

    /// Returns message and hint.
    fn explain_lost_change(
        &self,
        LostChange { name, origin, .. }: &LostChange,
        position: Position,
    ) -> Option<(String, String)> {
        Some(match origin {
            Origin::Copy(original) => (
                format!("'{name}' is a copy: this does not change {original}"),
                format!("{DIRECTIVE} or change {original} itself"),
            ),
            // a copy that the compiler has inserted
            Origin::Holder(holder) if holder.split(['.', '[']).next() == Some(name) => return None,
            Origin::Holder(holder) => (
                format!("{holder} is a copy of '{name}': this does not change the copy"),
                format!("{DIRECTIVE} or change '{name}' before it is copied"),
            ),
            Origin::Parameter => (
                format!("'{name}' is a copy: this does not change the argument"),
                format!(
                    "{DIRECTIVE} or return '{name}', and assign the result of each call; if a copy is meant: let {name} = js::clone({name});"
                ),
            ),
            Origin::Constant => {
                let value = self.declared_value("const", name, position.line()? - 1);
                let value = value.unwrap_or_else(|| "…".to_owned());
                (
                    format!("'{name}' is a constant, whose parts cannot be changed either"),
                    format!("declare it with let: let {name} = {value};"),
                )
            }
            Origin::LoopVariable(header) => {
                let (_, _, header) = self.code_from(*header)?;
                let list = LoopHeader::of(&header)?.list;
                (
                    format!("'{name}' is a variable of the loop: this does not change {list}"),
                    "change elements by their index: for (x, i) in list { list[i] = …; }"
                        .to_owned(),
                )
            }
            Origin::Counter(header) => (
                format!("the loop sets '{name}' to its next value: this skips none"),
                self.while_loop(*header)?,
            ),
            Origin::ChangedLength(header) => (
                format!("this changes the length of '{name}', which the loop reads only once"),
                self.while_loop(*header)?,
            ),
            Origin::GrowingLoop(header) => (
                format!("the loop goes over a copy of '{name}': it does not visit what is added"),
                self.while_loop(*header)?,
            ),
        })
    }

    /// Returns the code from a position of the engine to the end of the line, with the index of the line and the column from 0.
    pub(super) fn code_from(&self, position: Position) -> Option<(usize, usize, String)> {
        let position = self.original_position(position);
        let column = position.position()? - 1;
        Some((position.line()? - 1, column, self.line(position)?.chars().skip(column).collect()))
    }

    /// Returns the last value of a variable or constant that is declared before the end of a line: `let name = value;`
    fn declared_value(&self, keyword: &str, name: &str, line: usize) -> Option<String> {
        let declaration = format!("{keyword} {name} = ");
        self.lines()[..=line].iter().rev().find_map(|code| {
            let value = &code[code.rfind(&declaration)? + declaration.len()..];
            let end = statement_end(value, 0)?;
            Some(value.chars().take(end).collect::<String>().trim().to_owned())
        })
    }
}
