//! The variables in scope at a point of a query, and their positions in a row.
//!
//! The scope mirrors what the execution will do to each row: FOR and LET append one value, a write appends two, and
//! COLLECT starts a new row. The evaluator indexes rows with these positions, so the two must stay in step.

use std::collections::{BTreeMap, BTreeSet};

use crate::error::{QueryError, Result, unsupported};

#[derive(Default)]
pub(super) struct VariableScope<'a> {
    positions: BTreeMap<&'a str, usize>,
    /// Positions of `OLD` and `NEW`. A declared variable of the same name hides them.
    write_positions: BTreeMap<&'static str, usize>,
    /// The number of values in a row at this point, which is also the position of the next variable.
    row_length: usize,
    /// Whether a FOR has been parsed. It is never reset, because a loop has no closing keyword.
    is_in_loop: bool,
    /// Variables that were declared before the first FOR.
    outer: BTreeSet<&'a str>,
    /// Variables that COLLECT has discarded.
    discarded: BTreeSet<&'a str>,
}

impl<'a> VariableScope<'a> {
    pub(super) fn enter_loop(&mut self) {
        self.is_in_loop = true;
    }

    pub(super) fn is_in_loop(&self) -> bool {
        self.is_in_loop
    }

    pub(super) fn declare(&mut self, name: &'a str) -> Result<()> {
        if self.positions.insert(name, self.row_length).is_some() {
            return Err(QueryError::VariableRedeclared(name.to_owned()));
        }
        if !self.is_in_loop {
            self.outer.insert(name);
        }
        self.row_length += 1;
        Ok(())
    }

    /// Binds `OLD` and `NEW`, as far as the write provides them. Every write appends two values to a row, even if it
    /// has no use for one of them.
    pub(super) fn declare_write_results(&mut self, has_old: bool, has_new: bool) {
        if has_old {
            self.write_positions.insert("OLD", self.row_length);
        }
        if has_new {
            self.write_positions.insert("NEW", self.row_length + 1);
        }
        self.row_length += 2;
    }

    /// Unbinds all variables, as COLLECT does. Their names are kept, so that a later use is not taken for a collection.
    pub(super) fn discard_all(&mut self) {
        self.discarded.extend(std::mem::take(&mut self.positions).into_keys());
        self.write_positions.clear();
        self.row_length = 0;
    }

    /// Returns whether the name means a variable, even one that is not bound here.
    pub(super) fn is_variable(&self, name: &str) -> bool {
        self.positions.contains_key(name) || self.discarded.contains(name) || matches!(name, "OLD" | "NEW")
    }

    pub(super) fn position(&self, name: &str) -> Result<usize> {
        match self.positions.get(name).or_else(|| self.write_positions.get(name)) {
            Some(&position) => Ok(position),
            // COLLECT ends only the scope of the loop, so this may be valid
            None if self.outer.contains(name) => {
                unsupported(format!("the use of the outer variable '{name}' after COLLECT"))
            }
            None => Err(QueryError::UnknownVariable(name.to_owned())),
        }
    }
}
