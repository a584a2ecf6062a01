//! `switch`. Cases do not fall through in Rhai, so each case is followed by copies of the cases that it falls into.
//!
//! If all cases are distinct literals and share no variables, the result is Rhai's `switch`, and otherwise a chain of
//! `if … else`. Neither can be left with `break`. A `break` at the end of a case is dropped, and for any other the
//! whole statement is wrapped in a loop that runs once.

use foldhash::HashSet;

use super::Emitter;
use super::jumps::{FrameKind, Jump, Tail};
use crate::rhai::{self, Block, js};
use crate::syntax::{Case, Expr, ExprKind, Stmt, StmtKind, for_each_child};
use crate::types::Kinds;

/// Cases that share their statements.
#[derive(Default)]
struct Branch<'a> {
    tests: Vec<&'a Expr>,
    is_default: bool,
    body: Block,
    falls_through: bool,
}

impl<'a> Emitter<'a> {
    pub(super) fn switch(&mut self, stmt: &'a Stmt, value: &'a Expr, cases: &'a [Case]) {
        let is_loop = cases.iter().any(|case| breaks_early(&case.body));
        let (mut body, frame) = self.in_frame(FrameKind::Switch { is_loop }, Vec::new(), |this, position| {
            let subject = this.value(value);
            let has_variables = this.declare_shared_by_cases(stmt, cases);
            let branches = this.branches(cases, Jump::Break(position));
            if has_literal_cases(&branches) && !has_variables {
                this.literal_switch(value, subject, branches);
            } else {
                this.chain_of_conditions(value, subject, branches);
            }
        });

        if is_loop {
            body.extend(self.block(|this| this.push(rhai::StmtKind::Break)));
            self.push_loop(rhai::StmtKind::Loop { test: None, body }, frame);
        } else if body.len() > 1 {
            // The block keeps the variables that were declared for the `switch` from the code after it.
            self.push(rhai::StmtKind::Block(body));
        } else {
            self.out.block.append(&mut body);
        }
    }

    /// Declares the variables that one case declares and another uses. Returns whether there are any.
    fn declare_shared_by_cases(&mut self, stmt: &Stmt, cases: &[Case]) -> bool {
        let count = self.out.block.len();
        for case in cases {
            for id in self.scopes.declared_in(self.at.function, case.span) {
                let binding = &self.scopes.bindings[id];
                let is_shared = binding
                    .references
                    .iter()
                    .any(|reference| !case.span.contains(reference.at));
                if binding.block == stmt.span && is_shared && !self.plan.is_global(id) && self.out.declared.insert(id) {
                    self.push_let(self.plan.name(id), rhai::Expr::Unit);
                }
            }
        }

        self.out.block.len() > count
    }

    /// Translates the cases. An empty case shares the branch of the next one, and each body is extended by the code
    /// that it falls into. `exit` is the jump that leaves this `switch`.
    fn branches(&mut self, cases: &'a [Case], exit: Jump) -> Vec<Branch<'a>> {
        let mut branches: Vec<Branch<'a>> = Vec::new();
        let mut next = Branch::default();
        for (at, case) in cases.iter().enumerate() {
            next.tests.extend(&case.test);
            next.is_default |= case.test.is_none();
            if case.body.is_empty() && at + 1 < cases.len() {
                continue;
            }

            next.falls_through = !case.body.last().is_some_and(ends_case);
            let tail = if next.falls_through {
                Tail::Nothing
            } else {
                Tail::Before(exit)
            };
            next.body = self.block(|this| match case.body.as_slice() {
                // Keep the braces if the case falls through, so that its variables do not leak into the next case.
                [block] if !next.falls_through || at + 1 == cases.len() => this.body(block, tail),
                body => this.statements(body, tail),
            });
            branches.push(std::mem::take(&mut next));
        }

        // Go backwards from the last case, so that each copied case already includes the cases that it falls into.
        for at in (1..branches.len()).rev() {
            if branches[at - 1].falls_through {
                let following = branches[at].body.clone();
                branches[at - 1].body.extend(following);
            }
        }
        branches
    }

    /// Adds Rhai's own `switch`. `subject` is the translation of `value`.
    fn literal_switch(&mut self, value: &Expr, subject: rhai::Expr, mut branches: Vec<Branch<'a>>) {
        // Rhai's `switch` distinguishes characters from strings, and floats from integers
        let is_plain = self.types.expr(value).is(Kinds::INT | Kinds::STRING);
        let value = if is_plain { subject } else { js("value", [subject]) };

        // Rhai requires the default case to be the last one
        branches.sort_by_key(|branch| branch.is_default);
        let mut cases = Vec::with_capacity(branches.len());
        for branch in branches {
            let tests = if branch.is_default {
                Vec::new()
            } else {
                branch.tests.iter().map(|test| self.value(test)).collect()
            };
            cases.push((tests, branch.body));
        }
        self.push(rhai::StmtKind::Switch { value, cases });
    }

    /// Adds an `if … else if …` that compares `subject`, the translation of `value`, with each case in turn.
    fn chain_of_conditions(&mut self, value: &Expr, subject: rhai::Expr, branches: Vec<Branch<'a>>) {
        let is_fixed = value.is_literal() || self.is_constant_name(value);
        let subject = if is_fixed {
            subject
        } else {
            self.temporary("value", subject)
        };

        let mut otherwise = Vec::new();
        let mut conditions = Vec::new();
        for branch in branches {
            if branch.is_default {
                otherwise.clone_from(&branch.body);
            }
            let tests = branch.tests.iter().map(|test| match value.kind {
                // In `switch (true)`, the cases are conditions already.
                ExprKind::Bool(true) if self.types.expr(test).is(Kinds::BOOL) => self.condition(test),
                _ => self.strict_equality(value, subject.clone(), test),
            });
            if let Some(test) = tests.reduce(|all, test| all.binary("||", test)) {
                conditions.push((test, branch.body));
            }
        }

        // Build the chain from its end: each `if` becomes the `else` of the one before it.
        for (test, then) in conditions.into_iter().rev() {
            otherwise = self.block(|this| this.push(rhai::StmtKind::If { test, then, otherwise }));
        }
        self.out.block.append(&mut otherwise);
    }
}

/// Returns whether all cases are different strings or integers.
fn has_literal_cases(branches: &[Branch<'_>]) -> bool {
    let mut strings = HashSet::default();
    let mut numbers = HashSet::default();
    branches
        .iter()
        .flat_map(|branch| &branch.tests)
        .all(|test| match &test.kind {
            ExprKind::Str(text) => strings.insert(text),
            ExprKind::Number(text) => text.parse::<u32>().is_ok() && numbers.insert(text),
            _ => false,
        })
}

/// Returns whether a statement always jumps away, so that its case cannot fall through.
fn ends_case(stmt: &Stmt) -> bool {
    match &stmt.kind {
        StmtKind::Break(_) | StmtKind::Continue(_) | StmtKind::Return(_) | StmtKind::Throw(_) => true,
        StmtKind::Block(body) => body.last().is_some_and(ends_case),
        StmtKind::If {
            then,
            otherwise: Some(otherwise),
            ..
        } => ends_case(then) && ends_case(otherwise),
        _ => false,
    }
}

/// Returns whether a case has a `break` other than its last statement.
fn breaks_early(body: &[Stmt]) -> bool {
    let Some((last, others)) = body.split_last() else {
        return false;
    };
    if others.iter().any(has_break) {
        return true;
    }
    match &last.kind {
        StmtKind::Break(_) => false,
        StmtKind::Block(body) => breaks_early(body),
        _ => has_break(last),
    }
}

/// Returns whether a statement has a `break` that leaves the `switch` around it.
fn has_break(stmt: &Stmt) -> bool {
    let mut found = matches!(stmt.kind, StmtKind::Break(None));
    if !stmt.is_loop() && !matches!(stmt.kind, StmtKind::Switch { .. }) {
        for_each_child(stmt, &mut |child| found |= has_break(child));
    }
    found
}
