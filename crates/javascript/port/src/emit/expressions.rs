//! Expressions: names, members and optional chains.
//!
//! `value` and `operand` are the entry points for all expressions, and pass the other kinds on to their modules.
//!
//! A *chain* is an expression such as `a.b[c](d)`, and each member access, index or call in it is a *link*. Rhai's own
//! `a.b` behaves like JavaScript's for objects of the library `js`, but not for strings and numbers. Much of this
//! module decides where it is safe, and where `js::property` is needed.

use agencysh_js::builtin;
use agencysh_js::loader::globals::{MISSING_GLOBALS, may_be_predefined};
use agencysh_js::loader::specs;
use agencysh_js::loader::translation::Form;

use super::Emitter;
use super::calls::MAX_ARGUMENTS;
use super::conditions::is_nullish;
use super::jumps::FrameKind;
use crate::names::is_member_name;
use crate::numbers;
use crate::operator::UnaryOp;
use crate::origins::required_parameters;
use crate::paths::Path;
use crate::rhai::{self, Fact, Items, Link, js};
use crate::scopes::{BindingId, BindingKind, Parent, ValueSource};
use crate::suites::PHASE_NAMES;
use crate::syntax::{Expr, ExprKind, Span};
use crate::types::Kinds;

/// Methods that only strings have.
const STRING_METHODS: &[&str] = &[
    "charAt",
    "charCodeAt",
    "endsWith",
    "split",
    "startsWith",
    "substr",
    "substring",
    "toLowerCase",
    "toUpperCase",
    "trim",
];

/// Properties that Rhai gives to strings, numbers or `()`.
const RHAI_PROPERTIES: &[&str] = &[
    "bits",
    "bytes",
    "ceiling",
    "chars",
    "floor",
    "fraction",
    "int",
    "is_anonymous",
    "is_empty",
    "is_even",
    "is_finite",
    "is_infinite",
    "is_nan",
    "is_odd",
    "is_zero",
    "len",
    "round",
    "tag",
];

/// Maximum number of characters of the source in a report.
const MAX_EXCERPT_CHARS: usize = 60;

impl<'a> Emitter<'a> {
    /// Translates an expression as a value. Array and object literals become `js` objects: shared, not copied.
    pub(super) fn value(&mut self, expr: &'a Expr) -> rhai::Expr {
        crate::cancel::check();
        match &expr.kind {
            ExprKind::Array(_) | ExprKind::Object(_) if self.evaluated(expr).is_none() => {
                self.literal(expr, self.is_plain(expr))
            }
            _ => self.operand(expr),
        }
    }

    /// Like [`Self::value`], but for an argument of a `js` function, which converts Rhai's arrays and maps itself.
    pub(super) fn operand(&mut self, expr: &'a Expr) -> rhai::Expr {
        if let Some(variable) = self.evaluated(expr) {
            return variable.clone();
        }
        if let Some(path) = self.scopes.path(expr) {
            let stop = self.changed_prototype(expr, &path);
            return stop.unwrap_or_else(|| self.path_value(&path, expr.span));
        }

        match &expr.kind {
            ExprKind::Name(name) => self.block_value(|this| {
                this.check_shell_name(expr);
                this.name(expr, name)
            }),
            ExprKind::This => match self.this() {
                this if this != rhai::Expr::name("this") && self.needs_copy_of_this(expr) => js("handle", [this]),
                this => this,
            },
            ExprKind::Super => self.unsupported(expr.span, "this use of super", "call a method of the parent class"),
            ExprKind::Undefined | ExprKind::Intrinsic(_) => rhai::Expr::Unit,
            ExprKind::Null => rhai::Expr::null(),
            ExprKind::Bool(value) => rhai::Expr::Bool(*value),
            ExprKind::Number(literal) => match numbers::rhai(literal) {
                Some(number) => rhai::Expr::Number(number),
                None => self.unsupported(
                    expr.span,
                    &format!("the number {literal}"),
                    "use one below 2^63, without n",
                ),
            },
            ExprKind::Str(text) => rhai::Expr::string(text),
            ExprKind::Template(_) => self.concatenation(expr),
            ExprKind::Regex { pattern, flags } if flags.is_empty() => {
                js("regex", [rhai::Expr::RawStr(pattern.clone())])
            }
            ExprKind::Regex { pattern, flags } => js(
                "regex",
                [rhai::Expr::RawStr(pattern.clone()), rhai::Expr::string(flags)],
            ),
            ExprKind::Array(_) | ExprKind::Object(_) => self.literal(expr, !self.needs_order(expr)),
            ExprKind::Function(function) => self.function_value(function),
            ExprKind::Class(class) => self.class(class),
            ExprKind::Unary(operator, value) => self.unary(expr, *operator, value),
            ExprKind::Binary(operator, left, right) => self.binary(expr, *operator, left, right),
            ExprKind::Conditional(test, then, otherwise) => {
                rhai::Expr::choice(self.condition(test), self.value(then), self.value(otherwise))
            }
            ExprKind::Update { by, prefix, target } => self.count_value(target, *by, *prefix),
            ExprKind::Assign { target, value } => self.assignment_value(target, value),
            ExprKind::Compound {
                operator,
                target,
                value,
            } => self.block_value(|this| this.compound(*operator, target, value)),
            ExprKind::Member { .. } | ExprKind::Index { .. } | ExprKind::Call { .. } => self.chain(expr),
            ExprKind::New { callee, args } => self.construct(expr, callee, args),
            ExprKind::Spread(value) => self.operand(value),
            ExprKind::Sequence(items) => self.sequence_value(items),
            ExprKind::Unsupported(construct) => {
                self.unsupported(expr.span, construct, "rewrite it with plain functions")
            }
        }
    }

    /// Translates `a, b, c` to a block that runs `a` and `b`, and has the value of `c`.
    fn sequence_value(&mut self, items: &'a [Expr]) -> rhai::Expr {
        self.block_value(|this| {
            let Some((last, first)) = items.split_last() else {
                return rhai::Expr::Unit;
            };
            for item in first {
                this.effect(item);
            }
            this.value(last)
        })
    }

    /// A part of the source, for a report.
    pub(super) fn excerpt(&self, span: Span) -> String {
        let text = self.source.of(span);
        let start: String = text
            .chars()
            .take_while(|letter| !letter.is_control())
            .take(MAX_EXCERPT_CHARS)
            .collect();
        if start.len() < text.len() {
            format!("{start}…")
        } else {
            start
        }
    }

    /// Translates `this`. Inside a closure, it becomes the variable that holds the outer `this`.
    ///
    /// In that case, this also marks the frame of the enclosing function, so that it declares the variable.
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

        match self.form {
            Form::Script | Form::GlobalEval => js("globals", []),
            Form::LocalEval(_) => self.unsupported(
                Span::default(),
                "this in the text of eval",
                "put it into a variable first",
            ),
            _ => js("module_variable", [rhai::Expr::string("exports")]).binary("??", js("globals", [])),
        }
    }

    /// Translates the read of a name. A variable is copied first if Rhai would lock it or read it too late; see
    /// `captures`.
    fn name(&mut self, expr: &'a Expr, name: &str) -> rhai::Expr {
        let Some(id) = self.scopes.binding_of(expr) else {
            return self.undeclared(expr, name);
        };
        if let Some(throw) = self.early_use_error(id, expr.span.start) {
            return self.block_value(|this| {
                this.push(throw);
                rhai::Expr::Unit
            });
        }

        let variable = self.variable(id);
        if !self.is_variable(id) || !self.needs_copy(expr, id) {
            return variable;
        }

        // A constant is read without a lock, too, if it is not captured.
        if self.plan.constants.contains(&id) {
            return rhai::Expr::name(format!("global::{}", self.plan.name(id)));
        }
        js("handle", [variable])
    }

    /// Returns whether a name becomes a Rhai variable, which closures capture and Rhai locks.
    pub(super) fn is_variable(&self, id: BindingId) -> bool {
        !self.plan.functions.contains_key(&id) && self.variable(id) == rhai::Expr::Name(self.variable_name(id))
    }

    /// Translates a name that the file does not declare.
    ///
    /// Unless it has a special meaning, it is looked up among the globals at run time. It is also reported as a likely
    /// mistake, except if it is a known global, unseen code may define it, or a `try` may be probing for it.
    fn undeclared(&mut self, expr: &'a Expr, name: &str) -> rhai::Expr {
        // `typeof name` is how JavaScript tests for a name that may not exist
        let is_typeof_operand = matches!(
            self.scopes.parent(expr),
            Parent::Expr(user) if matches!(user.kind, ExprKind::Unary(UnaryOp::Typeof, _))
        );

        let is_known = self.scopes.known_globals.contains(name) || Path::is_predefined(name);

        if self.scopes.session_function(expr).is_some() {
            return rhai::Expr::call("Fn", [rhai::Expr::string(name)]);
        }
        if is_typeof_operand && let Some(value) = super::modules::optional_variable_of_file(name) {
            return value;
        }
        if let Some(value) = super::modules::variable_of_file(name) {
            return value;
        }

        if name == "arguments" {
            if !self.at.frames.is_empty() {
                return rhai::Expr::name(name);
            }
            if matches!(self.form, Form::LocalEval(_)) {
                return self.unsupported(
                    expr.span,
                    "arguments in the text of eval",
                    "put it into a variable first",
                );
            }
        }
        if PHASE_NAMES.contains(&name) && !is_known {
            return rhai::Expr::call("test::in_phase", [rhai::Expr::string(name)]);
        }
        if is_typeof_operand {
            return js("globals", []).member(name);
        }
        if MISSING_GLOBALS.contains(&name) && !is_known {
            let advice = "it is built into JavaScript; rewrite the code without it";
            return self.unsupported(expr.span, &format!("the name {name}"), advice);
        }

        let may_be_probe = self.at.is_in_try && !may_be_predefined(name);
        if !is_known && !may_be_probe && !self.scopes.may_run_unseen_code {
            self.report_undeclared(expr.span, name);
        }
        js("global_variable", [rhai::Expr::string(name)])
    }

    fn report_undeclared(&mut self, span: Span, name: &str) {
        self.out.undeclared_names.push(name.to_owned());
        let advice = if specs::GLOBALS.contains(&name) {
            specs::ADVICE
        } else {
            "nothing declares it; declare or require it"
        };
        self.report(span, &format!("the name {name}"), advice);
    }

    /// Translates a member access, index or call, which an earlier `?.` in the chain may skip.
    ///
    /// If all links from the first `?.` on are optional reads, the result is Rhai's `?.` or one call of `js::optional`.
    /// Any other chain needs an explicit test.
    fn chain(&mut self, expr: &'a Expr) -> rhai::Expr {
        let mut links: Vec<&'a Expr> =
            std::iter::successors(Some(expr), |link| link.link().map(|(object, _)| object)).collect();
        links.reverse();
        let Some(first_test) = links.iter().position(|link| self.needs_nullish_test(link)) else {
            return self.link(expr);
        };
        // The first element is the start of the chain, which has no `?.`, so `first_test` is at least 1.
        let object = links[first_test - 1];
        let skipped = &links[first_test..];

        if skipped.len() > MAX_ARGUMENTS || !skipped.iter().all(|link| self.is_optional_read(link)) {
            return self.tested_chain(expr, object);
        }

        let holder = self.value(object);
        let is_object_or_undefined = self
            .types
            .expr(object)
            .is(Kinds::ARRAY | Kinds::OBJECT | Kinds::UNDEFINED);
        if skipped.len() == 1 && is_object_or_undefined {
            // Rhai's `?.` tests only for `()`, which is enough where `null` cannot occur.
            let is_optional = true;
            return holder.link(Link::to(self.key(expr)), is_optional);
        }

        let keys: Items = skipped.iter().map(|link| self.key(link)).collect();
        js("optional", keys.after([holder]))
    }

    /// Returns whether a link has `?.`, and its object may be missing and has not been tested yet.
    fn needs_nullish_test(&self, link: &Expr) -> bool {
        let Some((object, true)) = link.link() else {
            return false;
        };
        self.evaluated(object).is_none() && matches!(self.scopes.path(object), None | Some(Path::Member(..)))
    }

    /// Returns whether a link is `?.b` or `?.[c]`, with a key that can be evaluated even if it is not needed.
    fn is_optional_read(&self, link: &Expr) -> bool {
        match &link.kind {
            ExprKind::Member { optional, .. } => *optional,
            ExprKind::Index { index, optional, .. } => *optional && self.is_fixed(index),
            _ => false,
        }
    }

    /// Translates a chain that evaluates to `()` if `object` is `null` or `undefined`.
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

    /// Returns `a` for the callee `a.f`.
    pub(super) fn receiver_of(&self, callee: &'a Expr) -> Option<&'a Expr> {
        let (ExprKind::Member { object, .. } | ExprKind::Index { object, .. }) = &callee.kind else {
            return None;
        };
        self.scopes.call_of(callee).map(|_| &**object)
    }

    /// Evaluates an expression into a temporary, which later translations of that expression then use.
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

    /// The variable that holds the value of an expression, after [`Self::evaluate`].
    pub(super) fn evaluated(&self, expr: &Expr) -> Option<&rhai::Expr> {
        self.at
            .evaluated
            .iter()
            .find(|(known, _)| std::ptr::eq(*known, expr))
            .map(|(_, value)| value)
    }

    /// Translates the key `b` in `a.b` or `a[b]`.
    pub(super) fn key(&mut self, member: &'a Expr) -> rhai::Expr {
        match &member.kind {
            ExprKind::Index { index, .. } => self.operand(index),
            _ => rhai::Expr::string(member.member().map_or("", |(_, name)| name)),
        }
    }

    /// Translates the last link of a chain, after any `?.` has been dealt with.
    fn link(&mut self, expr: &'a Expr) -> rhai::Expr {
        match &expr.kind {
            ExprKind::Call { callee, args, .. } => self.call(expr, callee, args),
            ExprKind::Member { object, name, optional } => {
                if let Some(special) = self.special_member(expr, object, name) {
                    return special;
                }
                let key_needs_library = expr.is_private_member();
                self.read_member(expr, object, key_needs_library, *optional)
            }
            ExprKind::Index {
                object,
                index,
                optional,
            } => {
                // JavaScript converts a key of these types to a string.
                let converted = Kinds::ARRAY | Kinds::BOOL | Kinds::FUNCTION | Kinds::NULLISH | Kinds::OBJECT;
                let is_converted = self.types.expr(index).is(converted);
                let key_needs_library = is_converted || self.order_matters(object, index);
                self.read_member(expr, object, key_needs_library, *optional)
            }
            _ => rhai::Expr::Unit,
        }
    }

    /// Translates `expr`, a member of `object`: with Rhai's own access where that is safe, or else with `js::property`.
    fn read_member(&mut self, expr: &'a Expr, object: &'a Expr, key_needs_library: bool, optional: bool) -> rhai::Expr {
        // In Rhai, a missing member of a string or number is an error. A `?.` suggests that any type may occur.
        let is_length = matches!(expr.member(), Some((_, "length")))
            && self
                .types
                .expr(object)
                .is(Kinds::STRING | Kinds::ARRAY | Kinds::NULLISH);
        let is_rhai_property = expr.member().is_some_and(|(_, name)| RHAI_PROPERTIES.contains(&name));
        let may_differ = optional
            || self.may_be_primitive(object)
            || (is_rhai_property && !self.types.expr(object).is(Kinds::OBJECT));

        let holder = self.value(object);
        let key = self.key(expr);
        if key_needs_library || (may_differ && !is_length) {
            return js("property", [holder, key]);
        }
        if !self.types.expr(object).is_unknown() || self.is_in_target(expr) {
            return holder.index(key);
        }

        if self.expects_object(expr) {
            self.member_of_object(holder, key)
        } else {
            js("property", [holder, key])
        }
    }

    /// Returns whether Rhai's own access can read a member of a value of unknown type. It must fail for a string or a
    /// number that lacks the member, and the source must not allow for one, as `doc._key ? doc._key : doc` does.
    fn expects_object(&self, member: &Expr) -> bool {
        let is_of_this = member
            .link()
            .is_some_and(|(object, _)| matches!(object.kind, ExprKind::This));
        if !is_of_this && self.scopes.is_tested(member) {
            return false;
        }

        match (&member.kind, member.member()) {
            (_, Some((_, name))) => is_plain_member(name),
            // Indexing a string or a number with a string fails in Rhai. Any other key yields a character or a bit,
            // so the access only fails if another member access follows.
            (ExprKind::Index { index, .. }, _) if self.types.expr(index).is(Kinds::STRING) => true,
            _ => match self.scopes.member_of(member) {
                Some(next) if next.is_optional_chain() || self.scopes.call_of(next).is_some() => false,
                Some(next) => self.expects_object(next),
                None => false,
            },
        }
    }

    /// Reads a member of a value that is expected to be an object, but not known to be one.
    pub(super) fn member_of_object(&self, object: rhai::Expr, key: rhai::Expr) -> rhai::Expr {
        match &key {
            // When a JavaScript file runs, each such name has a getter that accepts a receiver of any type.
            rhai::Expr::Str(name) if is_member_name(name) => object.index(key),
            _ => js("property", [object, key]).with_fact(Fact::ExpectsObject),
        }
    }

    /// Returns whether a member is assigned to, or begins a chain that is.
    fn is_in_target(&self, member: &Expr) -> bool {
        match self.scopes.parent(member) {
            Parent::Expr(user) if self.starts_link(member) => self.is_in_target(user),
            _ => self.scopes.is_written(member),
        }
    }

    /// Translates or reports the members that do not follow the general rule; `None` for all others.
    fn special_member(&mut self, expr: &'a Expr, object: &'a Expr, name: &str) -> Option<rhai::Expr> {
        if name == "length" && self.is_plain_list(object) {
            return Some(self.value(object).member("len"));
        }

        if let ("length", Some(function)) = (name, self.scopes.function_in(object)) {
            return Some(rhai::Expr::position(required_parameters(function)));
        }

        // Iterators are lists, which matters for `map.keys().next().value`.
        if let ("value", ExprKind::Call { callee, .. }) = (name, &object.kind)
            && let Some((iterator, "next")) = callee.member()
            && let ExprKind::Call { callee, .. } = &iterator.kind
            && self.is_built_in_method(callee, &["entries", "keys", "values"])
        {
            return Some(self.value(iterator).index(rhai::Expr::integer(0)));
        }

        self.missing_handle_member(expr, object, name)
    }

    /// Returns whether a value is likely to be a string, number, boolean or function rather than a `js` object.
    ///
    /// For a variable of unknown type, this is a guess: the file uses a string method on it, or it is the parameter of
    /// a `catch` in a file that throws primitives.
    pub(super) fn may_be_primitive(&self, expr: &Expr) -> bool {
        let value_type = self.types.expr(expr);
        if !value_type.is_unknown() {
            return value_type.may_be((Kinds::PRIMITIVE - Kinds::NULLISH) | Kinds::FUNCTION) && !self.is_class(expr);
        }

        let Some(binding) = self.scopes.binding_of(expr).map(|id| &self.scopes.bindings[id]) else {
            return false;
        };
        let mut members = binding.uses().filter_map(|name| self.scopes.member_of(name));

        let may_catch_primitive = matches!(binding.sources[0], ValueSource::Caught)
            && self.scopes.thrown.iter().any(|value| self.may_throw_primitive(value));
        may_catch_primitive || members.any(|member| self.is_built_in_method(member, STRING_METHODS))
    }

    fn is_class(&self, expr: &Expr) -> bool {
        self.scopes
            .binding_of(expr)
            .is_some_and(|id| self.scopes.bindings[id].kind == BindingKind::Class || self.scopes.is_class_like(id))
    }

    fn may_throw_primitive(&self, value: &Expr) -> bool {
        let value_type = self.types.expr(value);
        !value_type.is_unknown() && value_type.may_be(Kinds::PRIMITIVE)
    }
}

/// Returns whether `value.name` in Rhai either means what it does in JavaScript or fails, whatever the value.
pub(super) fn is_plain_member(name: &str) -> bool {
    let mut classes = ["Number", "String"].into_iter();
    let is_of_primitives = ["__proto__", "constructor"].contains(&name)
        || classes.any(|class| builtin(&format!("{class}.prototype.{name}")).is_some());
    !is_of_primitives && !RHAI_PROPERTIES.contains(&name)
}
