//! Expressions: names, members and optional chains.

use super::Emitter;
use super::conditions::is_nullish;
use super::jumps::FrameKind;
use super::literals::is_sorted;
use crate::numbers;
use crate::rhai::{self, Link, js};
use crate::scopes::{BindingId, Parent, Source};
use crate::syntax::{Expr, ExprKind, Pattern, Span};
use crate::types::{ARRAY, NULL, NULLISH, PRIMITIVE, STRING};

/// Methods that only strings have.
const STRING_METHODS: &str = "charAt charCodeAt endsWith split startsWith substr substring toLowerCase toUpperCase trim";

/// Maximum number of characters of the source in a report.
const MAX_EXCERPT: usize = 60;

impl<'a> Emitter<'a> {
    /// The value of an expression. Array and object literals become those of `js`, which are shared and not copied.
    pub(super) fn value(&mut self, expr: &'a Expr) -> rhai::Expr {
        match &expr.kind {
            ExprKind::Array(_) | ExprKind::Object(_) => self.literal(expr, self.is_plain(expr)),
            _ => self.operand(expr),
        }
    }

    /// As [`Self::value`], for an argument of `js`: it converts Rhai's arrays and maps.
    pub(super) fn operand(&mut self, expr: &'a Expr) -> rhai::Expr {
        if let Some((_, variable)) = self.at.evaluated.iter().find(|(other, _)| std::ptr::eq(*other, expr)) {
            return variable.clone();
        }
        if let Some(path) = self.scopes.path(expr) {
            return self.path_value(&path, expr.span);
        }

        match &expr.kind {
            ExprKind::Name(name) => self.name(expr, name),
            ExprKind::This => match self.this() {
                this if this != rhai::Expr::name("this") && self.needs_copy_of_this(expr) => js("handle", [this]),
                this => this,
            },
            ExprKind::Super => self.unsupported(expr.span, "this use of super", "call a method of the parent class"),
            ExprKind::Undefined => rhai::Expr::Unit,
            ExprKind::Null => rhai::Expr::null(),
            ExprKind::Bool(value) => rhai::Expr::Bool(*value),
            ExprKind::Number(literal) => numbers::rhai(literal).map_or_else(
                || self.unsupported(expr.span, &format!("the number {literal}"), "use one below 2^63, without n"),
                rhai::Expr::Number,
            ),
            ExprKind::Str(text) => rhai::Expr::string(text),
            ExprKind::Template(_) => self.concatenation(expr),
            ExprKind::Regex { pattern, flags } if flags.is_empty() => js("regex", [rhai::Expr::RawStr(pattern.clone())]),
            ExprKind::Regex { pattern, flags } => {
                js("regex", [rhai::Expr::RawStr(pattern.clone()), rhai::Expr::string(flags)])
            }
            ExprKind::Array(_) | ExprKind::Object(_) => self.literal(expr, is_sorted(expr)),
            ExprKind::Function(function) => self.function_value(function),
            ExprKind::Class(class) => self.class(class),
            ExprKind::Unary(operator, value) => self.unary(expr, operator, value),
            ExprKind::Binary(operator, left, right) => self.binary(expr, operator, left, right),
            ExprKind::Conditional(test, then, otherwise) => {
                rhai::Expr::choice(self.condition(test), self.value(then), self.value(otherwise))
            }
            ExprKind::Update { by, prefix, target } => self.count_value(target, *by, *prefix),
            ExprKind::Assign { target, value } => self.assignment_value(target, value),
            ExprKind::Compound { operator, target, value } => {
                self.block_value(|this| this.compound(operator, target, value))
            }
            ExprKind::Member { .. } | ExprKind::Index { .. } | ExprKind::Call { .. } => self.chain(expr),
            ExprKind::New { callee, args } => self.construct(expr, callee, args),
            ExprKind::Spread(value) => self.operand(value),
            ExprKind::Sequence(items) => self.block_value(|this| {
                let Some((last, first)) = items.split_last() else { return rhai::Expr::Unit };
                first.iter().for_each(|item| this.effect(item));
                this.value(last)
            }),
            ExprKind::Unsupported(what) => self.unsupported(expr.span, what, "rewrite it with plain functions"),
        }
    }

    /// A part of the source, for a report.
    pub(super) fn excerpt(&self, span: Span) -> String {
        let text = self.source.of(span);
        let start: String = text.chars().take_while(|letter| !letter.is_control()).take(MAX_EXCERPT).collect();
        if start.len() < text.len() { format!("{start}…") } else { start }
    }

    /// `this`; inside of closures the variable that holds it.
    pub(super) fn this(&mut self) -> rhai::Expr {
        let mut is_inner = false;
        for frame in self.at.frames.iter_mut().rev() {
            match &mut frame.kind {
                FrameKind::Function { is_arrow: false, uses_self } => {
                    *uses_self |= is_inner;
                    return rhai::Expr::name(if is_inner { &self.plan.this_name } else { "this" });
                }
                FrameKind::Function { .. } | FrameKind::Protected => is_inner = true,
                _ => {}
            }
        }
        js("module", []).member("exports")
    }

    fn name(&mut self, expr: &'a Expr, name: &str) -> rhai::Expr {
        let Some(id) = self.scopes.binding_of(expr) else { return self.undeclared(expr, name) };
        let variable = self.variable(id);
        if !self.is_variable(id) || !self.needs_copy(expr, id) {
            return variable;
        }

        // a constant is read without a lock, too, if it is not captured
        if self.plan.constants.contains(&id) {
            return rhai::Expr::name(format!("global::{}", self.plan.name(id)));
        }
        js("handle", [variable])
    }

    /// Returns whether a name is a variable of Rhai here, which closures capture and Rhai locks.
    pub(super) fn is_variable(&self, id: BindingId) -> bool {
        !self.plan.functions.contains_key(&id) && self.variable(id) == rhai::Expr::Name(self.variable_name(id))
    }

    fn undeclared(&mut self, expr: &'a Expr, name: &str) -> rhai::Expr {
        let is_asked_for =
            matches!(self.scopes.parent(expr), Parent::Expr(Expr { kind: ExprKind::Unary("typeof", _), .. }));
        match name {
            "module" => js("module", []),
            "__dirname" => js("script_dir", []),
            "__filename" => js("script_file", []),
            "arguments" if !self.at.frames.is_empty() => rhai::Expr::name(name),
            // with these, ArangoDB's runner asks a file for something else than its tests
            "getOptions" | "runSetup" => rhai::Expr::Bool(false),
            _ if is_asked_for || self.assigned_globals.contains(name) => js("globals", []).member(name),
            _ => self.unsupported(expr.span, &format!("the name {name}"), "nothing declares it; declare or require it"),
        }
    }

    /// A member, an index or a call, which `?.` further left may skip.
    fn chain(&mut self, expr: &'a Expr) -> rhai::Expr {
        let links: Vec<&'a Expr> = std::iter::successors(Some(expr), |link| Some(link.link()?.0)).collect();
        let is_tested = |object: &Expr| self.at.evaluated.iter().any(|(other, _)| std::ptr::eq(*other, object));
        let first_test = links.iter().rev().filter_map(|link| link.link()).find(|(object, optional)| {
            *optional && !is_tested(object) && self.scopes.path(object).is_none()
        });

        // Rhai's `?.` would evaluate the arguments and indexes that it skips
        let is_read = |link: &&Expr| match &link.kind {
            ExprKind::Index { index, .. } => index.is_literal() || index.name().is_some(),
            ExprKind::Call { .. } => link.span.end <= first_test.map_or(0, |(object, _)| object.span.end),
            _ => true,
        };
        match first_test {
            Some((object, _)) if !links.iter().all(is_read) => self.tested_chain(expr, object),
            _ => self.link(expr, first_test.is_some()),
        }
    }

    /// A chain that is `()` if its `object` is missing.
    fn tested_chain(&mut self, chain: &'a Expr, object: &'a Expr) -> rhai::Expr {
        // `a.f?.()` still has to be called as a method
        let is_method = self.scopes.call_of(object).is_some() && object.link().is_some();
        if is_method && !object.is_simple() {
            return self.unsupported(chain.span, "this optional call", "assign its object to a variable first");
        }

        self.block_value(|this| {
            let value = this.value(object);
            let value = if is_method || this.is_constant_name(object) { value } else { this.temporary("value", value) };
            let test = is_nullish(value.clone(), this.types.expr(object));

            this.at.evaluated.push((object, value));
            let rest = this.chain(chain);
            this.at.evaluated.pop();
            rhai::Expr::choice(test, rhai::Expr::Unit, rest)
        })
    }

    /// The last link of a chain. `may_skip`: the chain has a `?.` that Rhai's takes the place of.
    fn link(&mut self, expr: &'a Expr, may_skip: bool) -> rhai::Expr {
        let (object, key, optional) = match &expr.kind {
            ExprKind::Call { callee, args, .. } => return self.call(expr, callee, args),
            ExprKind::Member { object, name, optional } => {
                if let Some(special) = self.special_member(expr, object, name) {
                    return special;
                }
                (object, None, *optional)
            }
            ExprKind::Index { object, index, optional } => (object, Some(&**index), *optional),
            _ => return rhai::Expr::Unit,
        };

        let holder = self.value(object);
        let is_out_of_order = key.is_some_and(|key| self.order_matters(object, key));
        let is_length = matches!(expr.member(), Some((_, "length"))) && self.types.expr(object).is(STRING | ARRAY | NULLISH);
        let key = match (key, expr.member()) {
            (Some(key), _) => self.operand(key),
            (None, member) => rhai::Expr::string(member.map_or("", |(_, name)| name)),
        };

        // Rhai's strings and numbers have no members that are missing
        let needs_js = is_out_of_order || !is_length && self.may_be_primitive(object);
        if needs_js && !may_skip {
            return js("property", [holder, key]);
        }
        let optional = optional && may_skip;
        let holder = if optional && self.types.expr(object).may_be(NULL) { js("defined", [holder]) } else { holder };
        holder.link(Link::to(key), optional)
    }

    fn special_member(&mut self, expr: &'a Expr, object: &'a Expr, name: &str) -> Option<rhai::Expr> {
        if name == "length" && self.is_plain_list(object) {
            return Some(self.value(object).member("len"));
        }
        if let ("length", Some(function)) = (name, self.scopes.function_in(object)) {
            let required = function.params.iter().take_while(|param| !matches!(param, Pattern::Default(..)));
            return Some(rhai::Expr::position(required.count()));
        }

        // iterators are lists: `map.keys().next().value`
        if let ("value", ExprKind::Call { callee, .. }) = (name, &object.kind)
            && let Some((iterator @ Expr { kind: ExprKind::Call { callee, .. }, .. }, "next")) = callee.member()
            && self.is_built_in_method(callee, "entries keys values")
        {
            return Some(self.value(iterator).index(rhai::Expr::integer(0)));
        }
        self.missing_handle_member(expr, object, name)
    }

    /// Returns whether there is a reason to expect a string, a number or a boolean.
    pub(super) fn may_be_primitive(&self, expr: &Expr) -> bool {
        let of = self.types.expr(expr);
        if !of.is_unknown() {
            return of.may_be(PRIMITIVE & !NULLISH);
        }

        let Some(binding) = self.scopes.binding_of(expr).map(|id| &self.scopes.bindings[id]) else { return false };
        let mut members = binding.references.iter().filter_map(|reference| self.scopes.member_of(reference.expr?));
        matches!(binding.sources[0], Source::Caught) && self.scopes.thrown.iter().any(|value| self.may_throw_primitive(value))
            || members.any(|member| self.is_built_in_method(member, STRING_METHODS))
    }

    fn may_throw_primitive(&self, value: &Expr) -> bool {
        let of = self.types.expr(value);
        !of.is_unknown() && of.may_be(PRIMITIVE)
    }
}
