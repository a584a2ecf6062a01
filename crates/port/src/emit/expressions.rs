//! Expressions: names, members and optional chains.

use super::Emitter;
use super::calls::MAX_ARGUMENTS;
use super::conditions::is_nullish;
use super::effects::is_listed;
use super::jumps::FrameKind;
use super::literals::is_sorted;
use crate::numbers;
use crate::paths::Path;
use crate::rhai::{self, Items, Link, js};
use crate::scopes::{BindingId, BindingKind, Parent, Source};
use crate::syntax::{Expr, ExprKind, Pattern, Span};
use crate::types::{ARRAY, BOOL, FUNCTION, NULLISH, OBJECT, PRIMITIVE, STRING, UNDEFINED};

/// Methods that only strings have.
const STRING_METHODS: &str =
    "charAt charCodeAt endsWith split startsWith substr substring toLowerCase toUpperCase trim";

/// Properties that Rhai gives to strings, numbers or `()`.
const RHAI_PROPERTIES: &str = "bits bytes ceiling chars floor fraction int is_anonymous is_empty is_even is_finite \
    is_infinite is_nan is_odd is_zero len round tag";

/// Maximum number of characters of the source in a report.
const MAX_EXCERPT: usize = 60;

impl<'a> Emitter<'a> {
    /// The value of an expression. Array and object literals become those of `js`, which are shared and not copied.
    pub(super) fn value(&mut self, expr: &'a Expr) -> rhai::Expr {
        match &expr.kind {
            ExprKind::Array(_) | ExprKind::Object(_) if self.evaluated(expr).is_none() => {
                self.literal(expr, self.is_plain(expr))
            }
            _ => self.operand(expr),
        }
    }

    /// As [`Self::value`], for an argument of `js`: it converts Rhai's arrays and maps.
    pub(super) fn operand(&mut self, expr: &'a Expr) -> rhai::Expr {
        if let Some(variable) = self.evaluated(expr) {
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
                || {
                    self.unsupported(
                        expr.span,
                        &format!("the number {literal}"),
                        "use one below 2^63, without n",
                    )
                },
                rhai::Expr::Number,
            ),
            ExprKind::Str(text) => rhai::Expr::string(text),
            ExprKind::Template(_) => self.concatenation(expr),
            ExprKind::Regex { pattern, flags } if flags.is_empty() => {
                js("regex", [rhai::Expr::RawStr(pattern.clone())])
            }
            ExprKind::Regex { pattern, flags } => js(
                "regex",
                [rhai::Expr::RawStr(pattern.clone()), rhai::Expr::string(flags)],
            ),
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
            ExprKind::Compound {
                operator,
                target,
                value,
            } => self.block_value(|this| this.compound(operator, target, value)),
            ExprKind::Member { .. } | ExprKind::Index { .. } | ExprKind::Call { .. } => self.chain(expr),
            ExprKind::New { callee, args } => self.construct(expr, callee, args),
            ExprKind::Spread(value) => self.operand(value),
            ExprKind::Sequence(items) => self.block_value(|this| {
                let Some((last, first)) = items.split_last() else {
                    return rhai::Expr::Unit;
                };
                first.iter().for_each(|item| this.effect(item));
                this.value(last)
            }),
            ExprKind::Unsupported(what) => self.unsupported(expr.span, what, "rewrite it with plain functions"),
        }
    }

    /// A part of the source, for a report.
    pub(super) fn excerpt(&self, span: Span) -> String {
        let text = self.source.of(span);
        let start: String = text
            .chars()
            .take_while(|letter| !letter.is_control())
            .take(MAX_EXCERPT)
            .collect();
        if start.len() < text.len() {
            format!("{start}…")
        } else {
            start
        }
    }

    /// `this`; inside of closures the variable that holds it.
    pub(super) fn this(&mut self) -> rhai::Expr {
        let mut is_inner = false;
        for frame in self.at.frames.iter_mut().rev() {
            match &mut frame.kind {
                FrameKind::Function {
                    is_arrow: false,
                    uses_self,
                } => {
                    *uses_self |= is_inner;
                    return rhai::Expr::name(if is_inner { &self.plan.this_name } else { "this" });
                }
                FrameKind::Function { .. } | FrameKind::Protected => is_inner = true,
                _ => {}
            }
        }

        js("current_module", []).member("exports")
    }

    fn name(&mut self, expr: &'a Expr, name: &str) -> rhai::Expr {
        let Some(id) = self.scopes.binding_of(expr) else {
            return self.undeclared(expr, name);
        };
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
        let is_asked_for = matches!(
            self.scopes.parent(expr),
            Parent::Expr(Expr {
                kind: ExprKind::Unary("typeof", _),
                ..
            })
        );

        match name {
            "module" => js("current_module", []),
            "__dirname" => js("script_dir", []),
            "__filename" => js("script_file", []),
            "arguments" if !self.at.frames.is_empty() => rhai::Expr::name(name),
            // with these, ArangoDB's runner asks a file for something else than its tests
            "getOptions" | "runSetup" => rhai::Expr::Bool(false),
            _ if is_asked_for || self.assigned_globals.contains(name) => js("globals", []).member(name),
            _ => self.unsupported(
                expr.span,
                &format!("the name {name}"),
                "nothing declares it; declare or require it",
            ),
        }
    }

    /// A member, an index or a call, which `?.` further left may skip.
    fn chain(&mut self, expr: &'a Expr) -> rhai::Expr {
        let mut links: Vec<&'a Expr> = std::iter::successors(Some(expr), |link| Some(link.link()?.0)).collect();
        links.reverse();
        let is_test = |link: &&Expr| {
            link.link().is_some_and(|(object, optional)| {
                optional
                    && self.evaluated(object).is_none()
                    && matches!(self.scopes.path(object), None | Some(Path::Member(..)))
            })
        };
        let Some(first_test) = links.iter().position(is_test) else {
            return self.link(expr);
        };
        let (object, skipped) = (links[first_test - 1], &links[first_test..]);

        // the keys of `a?.b?.[c]` can be evaluated even if they are not needed
        let is_optional_read = |link: &&Expr| match &link.kind {
            ExprKind::Member { optional, .. } => *optional,
            ExprKind::Index { index, optional, .. } => *optional && self.is_fixed(index),
            _ => false,
        };
        if skipped.len() > MAX_ARGUMENTS || !skipped.iter().all(is_optional_read) {
            return self.tested_chain(expr, object);
        }

        let holder = self.value(object);
        if skipped.len() == 1 && self.types.expr(object).is(ARRAY | OBJECT | UNDEFINED) {
            return holder.link(Link::to(self.key(expr)), true);
        }
        js(
            "optional",
            skipped
                .iter()
                .map(|link| self.key(link))
                .collect::<Items>()
                .after([holder]),
        )
    }

    /// A chain that is `()` if its `object` is missing.
    fn tested_chain(&mut self, chain: &'a Expr, object: &'a Expr) -> rhai::Expr {
        let outer = self.at.evaluated.len();
        let value = self.block_value(|this| {
            // `a.f?.()` still gets `a` as its `this`
            let value = match this.receiver_of(object) {
                Some(receiver) => {
                    let method = js("property", [this.evaluate(receiver), this.key(object)]);
                    let method = this.temporary("method", method);
                    this.at.evaluated.push((object, method.clone()));
                    method
                }
                None => this.evaluate(object),
            };
            rhai::Expr::choice(
                is_nullish(value, this.types.expr(object)),
                rhai::Expr::Unit,
                this.chain(chain),
            )
        });

        self.at.evaluated.truncate(outer);
        value
    }

    /// `a` of the callee `a.f`.
    pub(super) fn receiver_of(&self, callee: &'a Expr) -> Option<&'a Expr> {
        let (ExprKind::Member { object, .. } | ExprKind::Index { object, .. }) = &callee.kind else {
            return None;
        };
        self.scopes.call_of(callee).map(|_| &**object)
    }

    /// Evaluates an expression now, and lets all that follows use that value.
    pub(super) fn evaluate(&mut self, expr: &'a Expr) -> rhai::Expr {
        let is_known = self.evaluated(expr).is_some() || self.is_constant_name(expr);
        let value = self.value(expr);
        let value = if is_known {
            value
        } else {
            self.temporary("value", value)
        };
        self.at.evaluated.push((expr, value.clone()));
        value
    }

    pub(super) fn evaluated(&self, expr: &Expr) -> Option<&rhai::Expr> {
        self.at
            .evaluated
            .iter()
            .find(|(other, _)| std::ptr::eq(*other, expr))
            .map(|(_, value)| value)
    }

    /// `b` of `a.b` and `a[b]`.
    pub(super) fn key(&mut self, member: &'a Expr) -> rhai::Expr {
        match &member.kind {
            ExprKind::Index { index, .. } => self.operand(index),
            _ => rhai::Expr::string(member.member().map_or("", |(_, name)| name)),
        }
    }

    /// The last link of a chain.
    fn link(&mut self, expr: &'a Expr) -> rhai::Expr {
        let (object, has_odd_key, optional) = match &expr.kind {
            ExprKind::Call { callee, args, .. } => return self.call(expr, callee, args),
            ExprKind::Member { object, name, optional } => {
                if let Some(special) = self.special_member(expr, object, name) {
                    return special;
                }
                (object, false, *optional)
            }
            ExprKind::Index {
                object,
                index,
                optional,
            } => {
                let is_converted = self.types.expr(index).is(ARRAY | BOOL | FUNCTION | NULLISH | OBJECT);
                (object, is_converted || self.order_matters(object, index), *optional)
            }
            _ => return rhai::Expr::Unit,
        };

        // Rhai's strings and numbers have no members that are missing; `?.` says that the author expects anything
        let is_length =
            matches!(expr.member(), Some((_, "length"))) && self.types.expr(object).is(STRING | ARRAY | NULLISH);
        let is_rhai_property = expr.member().is_some_and(|(_, name)| is_listed(RHAI_PROPERTIES, name));
        let may_differ =
            optional || self.may_be_primitive(object) || is_rhai_property && !self.types.expr(object).is(OBJECT);
        let needs_js = has_odd_key || may_differ && !is_length;

        let (holder, key) = (self.value(object), self.key(expr));
        if needs_js {
            js("property", [holder, key])
        } else {
            holder.index(key)
        }
    }

    fn special_member(&mut self, expr: &'a Expr, object: &'a Expr, name: &str) -> Option<rhai::Expr> {
        if name == "length" && self.is_plain_list(object) {
            return Some(self.value(object).member("len"));
        }

        if let ("length", Some(function)) = (name, self.scopes.function_in(object)) {
            let required = function
                .params
                .iter()
                .take_while(|param| !matches!(param, Pattern::Default(..)));
            return Some(rhai::Expr::position(required.count()));
        }

        // iterators are lists: `map.keys().next().value`
        if let ("value", ExprKind::Call { callee, .. }) = (name, &object.kind)
            && let Some((
                iterator @ Expr {
                    kind: ExprKind::Call { callee, .. },
                    ..
                },
                "next",
            )) = callee.member()
            && self.is_built_in_method(callee, "entries keys values")
        {
            return Some(self.value(iterator).index(rhai::Expr::integer(0)));
        }

        self.missing_handle_member(expr, object, name)
    }

    /// Returns whether there is a reason to expect a string, a number, a boolean or a function: no object of `js`.
    pub(super) fn may_be_primitive(&self, expr: &Expr) -> bool {
        let of = self.types.expr(expr);
        if !of.is_unknown() {
            return of.may_be(PRIMITIVE & !NULLISH | FUNCTION) && !self.is_class(expr);
        }

        let Some(binding) = self.scopes.binding_of(expr).map(|id| &self.scopes.bindings[id]) else {
            return false;
        };
        let mut members = binding
            .references
            .iter()
            .filter_map(|reference| self.scopes.member_of(reference.expr?));

        matches!(binding.sources[0], Source::Caught)
            && self.scopes.thrown.iter().any(|value| self.may_throw_primitive(value))
            || members.any(|member| self.is_built_in_method(member, STRING_METHODS))
    }

    fn is_class(&self, expr: &Expr) -> bool {
        let is_class =
            |id: BindingId| self.scopes.bindings[id].kind == BindingKind::Class || self.scopes.is_class_like(id);
        self.scopes.binding_of(expr).is_some_and(is_class)
    }

    fn may_throw_primitive(&self, value: &Expr) -> bool {
        let of = self.types.expr(value);
        !of.is_unknown() && of.may_be(PRIMITIVE)
    }
}
