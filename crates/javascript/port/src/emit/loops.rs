//! Loops.
//!
//! `for … of` and `for … in` become Rhai's `for`, and so does a loop that counts up to a fixed bound. Any other `for
//! (init; test; update)` becomes a `while`, with the update at the end of its body and before each `continue`.
//!
//! JavaScript gives each iteration its own `let` variables, while Rhai has one for the whole loop. Where a closure
//! could see the difference, the iteration starts by copying the variable.

use agencysh_js::ITERATOR_KEY;

use super::Emitter;
use super::jumps::{FrameKind, Jump, LoopStep, Tail};
use crate::names::singular;
use crate::operator::{BinaryOp, UnaryOp};
use crate::rhai::{self, Fact, js};
use crate::scopes::{BindingId, BindingKind, Parent};
use crate::syntax::{Expr, ExprKind, Mode, Pattern, Span, Stmt, StmtKind};
use crate::types::Kinds;

/// The head of a Rhai `for … in` loop, and the statements that start each iteration.
pub(super) struct Head {
    pub(super) element: String,
    pub(super) index: Option<String>,
    pub(super) list: rhai::Expr,
    pub(super) start: rhai::Block,
}

/// The parts of a loop of the form `for (let i = from; i < to; i++) body`.
struct CountingLoop<'a> {
    /// The counter `i`.
    id: BindingId,
    from: &'a Expr,
    to: &'a Expr,
    /// Whether the test is `<=` rather than `<`.
    is_inclusive: bool,
    update: &'a Expr,
    body: &'a Stmt,
}

impl<'a> Emitter<'a> {
    pub(super) fn loop_statement(&mut self, stmt: &'a Stmt, labels: Vec<&'a str>) {
        match &stmt.kind {
            StmtKind::While { test, body } => self.while_loop(labels, Some(test), LoopStep::default(), body),
            StmtKind::DoWhile { body, test } => {
                self.rename_hiding_variables(body, test.span);
                let step = LoopStep {
                    condition: Some(test),
                    ..LoopStep::default()
                };
                let (body, frame) = self.in_frame(FrameKind::Loop(step), labels, |this, position| {
                    this.body(body, Tail::Before(Jump::Continue(position)));
                });
                let test = self.condition(test);
                self.push_loop(rhai::StmtKind::DoWhile { body, test }, frame);
            }
            StmtKind::For {
                init,
                test,
                update,
                body,
            } => match self.range_head(stmt) {
                Some(head) => self.for_loop(head, labels, body),
                None => self.three_part_loop(stmt, labels, init.as_deref(), test.as_ref(), update.as_ref(), body),
            },
            StmtKind::ForEach {
                of,
                kind,
                left,
                right,
                body,
            } => {
                let mode = if kind.is_some() { Mode::Declare } else { Mode::Assign };
                let head = if *of {
                    self.for_of_head(left, right, body.span, mode)
                } else {
                    self.for_in_head(left, right, body.span, mode)
                };
                self.for_loop(head, labels, body);
            }
            _ => {}
        }
    }

    /// Builds the head of `for (pattern of iterated)`. What may not be an array is passed through `js::iterate`.
    fn for_of_head(&mut self, pattern: &'a Pattern, iterated: &'a Expr, body: Span, mode: Mode) -> Head {
        if let Some(head) = self.entries_head(pattern, iterated, mode) {
            return head;
        }

        // A generator begins its iterations itself.
        let is_ready = self.types.expr(iterated).is(Kinds::ARRAY) || self.may_yield(body);
        let list = self.value(iterated);
        let has_iterators = self.scopes.has_generators || self.scopes.methods.contains(ITERATOR_KEY);
        let list = if is_ready {
            list
        } else if has_iterators || self.types.expr(iterated).is(Kinds::STRING) {
            js("iterate", [list])
        } else {
            js("iterate", [list]).with_fact(Fact::NoIterator)
        };
        self.head(list, pattern, iterated, mode)
    }

    /// Builds the head of `for (pattern in object)`, which loops over the keys that the object has at the start.
    fn for_in_head(&mut self, pattern: &'a Pattern, object: &'a Expr, body: Span, mode: Mode) -> Head {
        if !self.may_lose_members(object, body) {
            let keys = js("keys_in", [self.operand(object)]);
            return self.head(keys, pattern, object, mode);
        }

        let value = self.value(object);
        let mut holder = self.temporary("object", value);
        let mut head = self.head(js("keys_in", [holder.clone()]), pattern, object, mode);
        if self.types.expr(object).may_be(Kinds::STRING) {
            holder = js("to_object", [holder]);
        }

        // JavaScript skips a key that an earlier iteration has removed.
        let test = js("in_object", [rhai::Expr::name(&head.element), holder]);
        let skip = self.block(|this| this.push_if(test.negated(), |this| this.push(rhai::StmtKind::Continue)));
        head.start.splice(0..0, skip);
        head
    }

    /// Returns whether the body of `for … in` may remove members, which the loop then skips.
    fn may_lose_members(&self, object: &Expr, body: Span) -> bool {
        let removes = self.scopes.written_members.iter().any(|member| self.is_removal(member))
            || self
                .scopes
                .all_calls()
                .filter_map(Expr::link)
                .any(|(callee, _)| matches!(callee.member(), Some((_, "pop" | "shift" | "splice"))));
        removes && !self.keeps_elements(object, body)
    }

    /// Returns whether a write to a member may remove members: `delete a.b`, `a.length = 0`.
    fn is_removal(&self, member: &Expr) -> bool {
        let Parent::Expr(user) = self.scopes.parent(member) else {
            return false;
        };
        matches!(user.kind, ExprKind::Unary(UnaryOp::Delete, _)) || matches!(member.member(), Some((_, "length")))
    }

    fn for_loop(&mut self, head: Head, labels: Vec<&'a str>, body: &'a Stmt) {
        self.push_for(head, FrameKind::Loop(LoopStep::default()), labels, |this, tail| {
            this.body(body, tail)
        });
    }

    /// Adds a Rhai `for` loop, whose body is `head.start` followed by the statements that `write` adds.
    pub(super) fn push_for(
        &mut self,
        head: Head,
        kind: FrameKind<'a>,
        labels: Vec<&'a str>,
        write: impl FnOnce(&mut Self, Tail),
    ) {
        let Head {
            element,
            index,
            list,
            mut start,
        } = head;
        let (body, frame) = self.in_frame(kind, labels, |this, position| {
            this.out.block.append(&mut start);
            write(this, Tail::Before(Jump::Continue(position)));
            if !this.out.block.iter().any(rhai::Stmt::is_code) {
                // Rhai ignores the errors of an iterator if the body of the loop is empty.
                this.push(rhai::StmtKind::Continue);
            }
        });

        self.push_loop(
            rhai::StmtKind::For {
                element,
                index,
                list,
                body,
            },
            frame,
        );
    }

    /// The head of a loop that binds a pattern to each element of a list.
    pub(super) fn head(&mut self, list: rhai::Expr, pattern: &'a Pattern, source: &Expr, mode: Mode) -> Head {
        let (element, start) = self.loop_variable(pattern, &singular(source).unwrap_or("entry".to_owned()), mode);
        Head {
            element,
            index: None,
            list,
            start,
        }
    }

    /// Returns the loop variable for a pattern, and the statements that bind the pattern to its value.
    pub(super) fn loop_variable(&mut self, pattern: &'a Pattern, wanted: &str, mode: Mode) -> (String, rhai::Block) {
        let own = self
            .scopes
            .variable_of(pattern)
            .filter(|id| mode == Mode::Declare && self.is_fresh(*id));
        let name = own
            .map(|id| self.variable_name(id))
            .unwrap_or_else(|| self.unused_name(wanted));

        // All iterations of a Rhai loop share one variable.
        let is_copied = own.is_none_or(|id| self.outlives_iteration(id) || !self.scopes.bindings[id].is_constant());
        let start = self.block(|this| {
            if is_copied {
                this.destructure(pattern, rhai::Expr::name(&name), mode);
            }
        });
        (name, start)
    }

    /// `for (const [key, value] of Object.entries(object))`, whose elements are known to be arrays.
    pub(super) fn entries_head(&mut self, pattern: &'a Pattern, list: &'a Expr, mode: Mode) -> Option<Head> {
        let Pattern::Array { items, rest } = pattern else {
            return None;
        };
        if self.scopes.builtin(list.callee()?)? != "Object.entries" {
            return None;
        }

        let list = self.value(list);
        let element = self.unused_name("entry");
        let start = self.block(|this| this.destructure_list(items, rest.as_deref(), &rhai::Expr::name(&element), mode));
        Some(Head {
            element,
            index: None,
            list,
            start,
        })
    }

    /// Adds `for (init; test; update)` as the initializer followed by a `while` loop.
    fn three_part_loop(
        &mut self,
        stmt: &'a Stmt,
        labels: Vec<&'a str>,
        init: Option<&'a Stmt>,
        test: Option<&'a Expr>,
        update: Option<&'a Expr>,
        body: &'a Stmt,
    ) {
        // Without an initializer the span is empty, and contains no declarations.
        let declared = init.map(|init| init.span).unwrap_or_default();
        let own: Vec<BindingId> = self.scopes.declared_in(self.at.function, declared).collect();
        let copies = own.iter().copied().filter(|id| self.outlives_iteration(*id)).collect();
        if let Some(update) = update {
            self.rename_hiding_variables(body, update.span);
        }

        let step = LoopStep {
            update,
            condition: None,
            copies,
        };
        let mut code = self.block(|this| {
            if let Some(init) = init {
                this.statements(std::slice::from_ref(init), Tail::Nothing);
            }
            this.while_loop(labels, test, step, body);
        });

        if self.shadows_later_use(stmt, &own) {
            self.push(rhai::StmtKind::Block(code))
        } else {
            self.out.block.append(&mut code)
        }
    }

    /// Returns whether the `variables` of the loop `stmt` need a block around them, because they would otherwise shadow
    /// a variable of the same name that is used after the loop.
    fn shadows_later_use(&self, stmt: &Stmt, variables: &[BindingId]) -> bool {
        let mut namesakes = variables
            .iter()
            .flat_map(|id| self.scopes.bindings_named(&self.scopes.bindings[*id].name));
        namesakes.any(|binding| {
            let is_own_var = binding.kind == BindingKind::Var && binding.function == self.at.function;
            let is_in_scope = binding.block.contains(stmt.span.start) || is_own_var;
            binding.block != stmt.span
                && is_in_scope
                && binding.references.iter().any(|reference| reference.at >= stmt.span.end)
        })
    }

    /// Adds a `while`, or a `loop` if the test is missing or `true`. Each iteration ends with `step`.
    fn while_loop(&mut self, labels: Vec<&'a str>, test: Option<&'a Expr>, step: LoopStep<'a>, body: &'a Stmt) {
        let test = test
            .map(|test| self.condition(test))
            .filter(|test| *test != rhai::Expr::Bool(true));
        let (body, frame) = self.in_frame(FrameKind::Loop(step.clone()), labels, |this, position| {
            // In JavaScript, each iteration has its own variables, which closures keep. Emulate this with copies.
            let outer_names = this.at.renamed.clone();
            for id in &step.copies {
                let copy = this.unused_name(&format!("this_{}", this.plan.name(*id)));
                this.push_let(&copy, rhai::Expr::name(this.plan.name(*id)));
                this.at.renamed.insert(*id, copy);
            }

            this.body(body, Tail::Before(Jump::Continue(position)));
            this.end_iteration(&step);
            this.at.renamed = outer_names;
        });
        self.push_loop(rhai::StmtKind::Loop { test, body }, frame);
    }

    /// Adds the update of a `for` loop, which changes the variables themselves and not their copies.
    pub(super) fn end_iteration(&mut self, step: &LoopStep<'a>) {
        let inner_names = self.at.renamed.clone();
        for id in &step.copies {
            // If the body may have assigned to the copy, the next iteration has to start from that value.
            let copy = self.at.renamed.remove(id);
            let is_changed = self
                .writes(*id)
                .any(|write| step.update.is_none_or(|update| !update.span.contains(write.at)));
            if is_changed && let Some(copy) = copy {
                self.push_assign(rhai::Expr::name(self.plan.name(*id)), rhai::Expr::Name(copy));
            }
        }

        if let Some(update) = step.update {
            self.effect(update);
        }
        self.at.renamed = inner_names;
    }

    /// `code` is moved into a loop body. Renames the body's variables that would shadow a variable used by `code`.
    fn rename_hiding_variables(&mut self, body: &Stmt, code: Span) {
        for id in self.scopes.declared_in(self.at.function, body.span) {
            let binding = &self.scopes.bindings[id];
            let mut namesakes = self
                .scopes
                .bindings_named(&binding.name)
                .filter(|namesake| namesake.at != binding.at);
            if namesakes.any(|namesake| namesake.references.iter().any(|reference| code.contains(reference.at))) {
                let name = self.unused_name(&format!("inner_{}", binding.name));
                self.at.renamed.insert(id, name);
            }
        }
    }

    /// Takes a loop apart if it declares a counter, compares it with a bound, and increments it.
    fn counting_loop(&self, stmt: &'a Stmt) -> Option<CountingLoop<'a>> {
        let StmtKind::For {
            init: Some(init),
            test: Some(test),
            update: Some(update),
            body,
        } = &stmt.kind
        else {
            return None;
        };
        let StmtKind::Declare(_, declarators) = &init.kind else {
            return None;
        };
        let [declarator] = declarators.as_slice() else {
            return None;
        };
        let id = self.scopes.variable_of(&declarator.pattern)?;
        let from = declarator.init.as_ref()?;
        let ExprKind::Binary(operator @ (BinaryOp::Lt | BinaryOp::Le), counter, to) = &test.kind else {
            return None;
        };
        let ExprKind::Update { by: 1, target, .. } = &update.kind else {
            return None;
        };
        if self.scopes.binding_of(counter) != Some(id) || self.scopes.binding_of(target) != Some(id) {
            return None;
        }
        Some(CountingLoop {
            id,
            from,
            to,
            is_inclusive: *operator == BinaryOp::Le,
            update,
            body,
        })
    }

    /// `for (let i = from; i < to; i++)` becomes a range, if nothing else changes `i` and `to`.
    fn range_head(&mut self, stmt: &'a Stmt) -> Option<Head> {
        let CountingLoop {
            id,
            from,
            to,
            is_inclusive,
            update,
            body,
        } = self.counting_loop(stmt)?;

        let binding = &self.scopes.bindings[id];
        // The two sources are the declaration and the `++`.
        let is_only_incremented = binding.sources.len() == 2;
        if !is_only_incremented || self.may_yield(body.span) || !self.is_fresh(id) {
            return None;
        }
        // Closures see the final value of a `var`, which is beyond the range.
        if binding.kind == BindingKind::Var && binding.is_captured() {
            return None;
        }

        // A range needs integers. `js::range_end` converts other bounds, but only for `<`.
        let is_whole = self.types.expr(to).is(Kinds::INT);
        let has_usable_bounds = self.types.expr(from).is(Kinds::INT) && (is_whole || !is_inclusive);
        if !has_usable_bounds || !self.is_stable(to, body.span) || !self.is_stable(to, update.span) {
            return None;
        }

        let from = self.operand(from);
        let to = self.operand(to);
        let to = if is_whole { to } else { js("range_end", [to]) };
        let element = self.variable_name(id);
        let start = self.block(|this| {
            if this.outlives_iteration(id) {
                this.push_let(&element, rhai::Expr::name(&element));
            }
        });
        Some(Head {
            element,
            index: None,
            list: from.binary(if is_inclusive { "..=" } else { ".." }, to),
            start,
        })
    }
}
