//! Functions and closures.
//!
//! A function becomes a `fn` if the `Plan` says so, and otherwise a closure. Neither has the properties that JavaScript
//! can observe, such as its name, its `length` and its source. These are kept in the function's *origin*, which
//! `js::function` attaches to the value. `FunctionNeeds` records which of them the file seems to use, so that a
//! translation for readers can leave out the others.

use std::sync::Arc;

use agencysh_js::loader::translation::{ADDED_LINE, FunctionOrigin, ORIGIN_PARAMETER};

use super::Emitter;
use super::jumps::{FrameKind, Tail};
use crate::names::singular;
use crate::operator::BinaryOp;
use crate::rhai::{self, Block, Fact, FunctionNeeds, StmtKind, js};
use crate::scopes::{BindingId, Parent};
use crate::syntax::{self, Body, Expr, ExprKind, Function, Key, Mode, Pattern, Property, Span};

/// The built-in functions that turn a function into its source.
const TEXT_FUNCTIONS: &[&str] = &["String", "console.log", "print"];

impl<'a> Emitter<'a> {
    /// A function as a value: a closure.
    ///
    /// A function expression may refer to itself by its own name. It is then wrapped in a block that provides that
    /// name.
    pub(super) fn function_value(&mut self, function: &'a Function) -> rhai::Expr {
        if let Some(construct) = function.unsupported {
            // Abort only when the function is called, so that the other tests in the file can still run.
            let body =
                self.block(|this| this.push_unsupported(function.span, construct, "rewrite it as a plain function"));
            return self.with_origin(function.span, None, rhai::Expr::closure(Vec::new(), body));
        }

        let Some(own) = self.scopes.used_own_name(function) else {
            return self.closure(function, None);
        };
        if let Some(group) = self.plan.groups.get(&own) {
            return self.block_value(|this| {
                this.push_let(group, js("object", []));
                this.add_to_group(group, own, function);
                this.variable(own)
            });
        }

        self.block_value(|this| {
            this.push_let(this.plan.name(own), rhai::Expr::Unit);
            let closure = this.closure(function, None);
            this.push_assign(this.variable(own), closure);
            this.variable(own)
        })
    }

    /// Stores a recursive closure in its `group`, the object through which such closures reach each other.
    pub(super) fn add_to_group(&mut self, group: &str, id: BindingId, function: &'a Function) {
        let closure = self.closure(function, Some(group));
        let name = rhai::Expr::Str(self.variable_name(id));
        self.push_effect(js("set_member", [rhai::Expr::name(group), name, closure]));
    }

    /// Translates a function to a closure. A recursive function gets its `group` as the first parameter.
    fn closure(&mut self, function: &'a Function, group: Option<&str>) -> rhai::Expr {
        let (mut params, body) = self.params_and_body(function);
        // If the function is variadic, its last parameter collects the arguments after the fixed ones.
        let fixed = params.len().saturating_sub(1);
        params.splice(0..0, group.map(str::to_owned));

        let is_short = !self.source.breaks(function.span.start, function.span.end);
        let body = match (&function.body, body.as_slice()) {
            (Body::Expr(_), [only]) if let StmtKind::Value(value) = &only.kind => value.clone(),
            _ => rhai::Expr::Block {
                body,
                is_inline: is_short,
            },
        };
        let closure = rhai::Expr::Closure {
            params,
            body: Box::new(body),
        };
        let closure = self.with_origin(function.span, Some(function), closure);

        let is_variadic = function.rest.is_some() || self.scopes.info(function).uses_arguments;
        if is_variadic {
            js("variadic", [rhai::Expr::position(fixed), closure])
        } else {
            closure
        }
    }

    /// Gives the translation of the function or class at `span` its name, its length and its source.
    pub(super) fn with_origin(&mut self, span: Span, function: Option<&Function>, mut value: rhai::Expr) -> rhai::Expr {
        let Some(mut origin) = self.source.origins.get(span).cloned() else {
            return value;
        };
        origin.has_global_this &= function.is_some_and(|function| self.scopes.info(function).uses_this);
        origin.ignores_this = function.is_some_and(|function| function.arrow && !self.scopes.info(function).uses_this);

        let needs = self.needs_of(origin, function);
        let index = self.out.functions.len();
        self.out.functions.push(Arc::clone(&needs.origin));
        if let rhai::Expr::Closure { params, .. } = &mut value {
            params.insert(0, format!("{ORIGIN_PARAMETER}{index}"));
        }
        js("function", [value, rhai::Expr::position(index)]).with_fact(Fact::Function(needs))
    }

    /// Gives the `pointer` of a `fn` its origin. The table of origins has it under its name.
    pub(super) fn with_declared_origin(&self, id: BindingId, pointer: rhai::Expr) -> rhai::Expr {
        let function = self.scopes.function_of(id);
        let Some(origin) = function.and_then(|function| self.source.origins.get(function.span)) else {
            return pointer;
        };

        let needs = self.needs_of(origin.clone(), function);
        pointer.with_fact(Fact::Pointer(self.plan.name(id).into(), needs))
    }

    /// Finds out which parts of its origin a function needs. `function` is `None` for a class, and for a function
    /// without a translation.
    fn needs_of(&self, origin: FunctionOrigin, function: Option<&Function>) -> FunctionNeeds {
        FunctionNeeds {
            source: self.may_need_source(&origin, function),
            length: function.is_none_or(|function| !self.has_plain_length(&origin, function)),
            this: function.is_some_and(|function| self.may_lack_receiver(function)),
            constructor: function.is_some_and(|function| self.needs_constructor_flag(&origin, function)),
            origin: Arc::new(origin),
        }
    }

    /// Returns whether the runtime can derive the function's `length` from its translation. It counts the parameters up
    /// to the first `let name = name ?? default`.
    fn has_plain_length(&self, origin: &FunctionOrigin, function: &Function) -> bool {
        if self.scopes.info(function).uses_arguments {
            return origin.length == 0;
        }
        match function.params.get(origin.length) {
            Some(Pattern::Default(inner, _)) => matches!(**inner, Pattern::Name(_)),
            _ => true,
        }
    }

    /// Returns whether the runtime has to be told if `new` may be used on a function.
    fn needs_constructor_flag(&self, origin: &FunctionOrigin, function: &Function) -> bool {
        match self.scopes.name_of(function) {
            // `js::constructor` turns any function into a constructor, unless its origin says that it is not one.
            Some(id) if self.becomes_class(id, function) => !origin.is_constructor,
            _ => self.scopes.may_be_constructed(function),
        }
    }

    /// Returns whether a function uses `this`, and the file allows for a call without an object and without `new`.
    fn may_lack_receiver(&self, function: &Function) -> bool {
        let scopes = self.scopes;
        let info = scopes.info(function);
        if info.this_exprs.is_empty() {
            return false;
        }
        if info.this_exprs.iter().any(|this| scopes.is_tested(this)) {
            return true;
        }

        if scopes.name_of(function).is_some_and(|id| scopes.is_class_like(id)) {
            return scopes.uses_of(function).any(|usage| scopes.call_of(usage).is_some());
        }
        !info.expr.is_some_and(|expr| self.is_method(expr))
    }

    /// Returns whether a function is the value of a member, other than `module.exports`.
    fn is_method(&self, function: &Expr) -> bool {
        let user = match self.scopes.parent(function) {
            Parent::Expr(user) => user,
            parent => return matches!(parent, Parent::Other),
        };
        match &user.kind {
            ExprKind::Object(_) => true,
            ExprKind::Assign { target, .. } if let Pattern::Target(member) = &**target => {
                !matches!(member.member(), Some((_, "exports")))
            }
            _ => false,
        }
    }

    /// Returns whether a function seems to be printed or sent to a server. Without its source, the script aborts.
    fn may_need_source(&self, origin: &FunctionOrigin, function: Option<&Function>) -> bool {
        let is_code = |name: &str| ["action", "command"].contains(&name);
        let takes_text = |user: &Expr| match &user.kind {
            ExprKind::Template(_) | ExprKind::Binary(BinaryOp::Add, ..) => true,
            ExprKind::Member { name, .. } => name == "toString",
            ExprKind::Call { callee, .. } => self
                .scopes
                .builtin(callee)
                .is_some_and(|name| TEXT_FUNCTIONS.contains(&name.as_str())),
            ExprKind::Object(properties) => properties.iter().any(
                |property| matches!(property, Property::Value { key: Key::Name(key), .. } if is_code(key.as_str())),
            ),
            _ => false,
        };

        let mut uses = function.into_iter().flat_map(|function| self.scopes.uses_of(function));
        is_code(&origin.name)
            || uses.any(|usage| matches!(self.scopes.parent(usage), Parent::Expr(user) if takes_text(user)))
    }

    /// Emits `fn name(…) { … }`, and an overload for each smaller argument count with which it is called.
    pub(super) fn named_function(&mut self, id: BindingId, function: &'a Function) {
        let was_movable = std::mem::replace(&mut self.at.is_movable, true);
        let (params, body) = self.params_and_body(function);
        self.at.is_movable = was_movable;
        self.out.declared.insert(id);

        let name = self.plan.name(id).to_owned();
        // A function that an edit has put around the file has no source, but its lines belong in a stack.
        let mut origin = self.source.origins.get(function.span).cloned().unwrap_or_default();
        origin.declaration = Some((name.clone(), params.len()));
        self.out.functions.push(origin.into());

        let is_private = self.exports.is_module() && !self.scopes.is_exported(id);
        let title = self.suite.and_then(|suite| suite.functions.get(&name)?.clone());
        self.push(StmtKind::Function {
            is_private,
            title,
            name: name.clone(),
            params: params.clone(),
            body,
        });

        // The highest count is that of the function above.
        for count in self.plan.functions[&id].iter().copied().rev().skip(1) {
            self.push_overload(&name, &params, count, is_private);
        }
    }

    /// Adds an overload that takes the first `count` of `params`, and calls the full function with `()` for the others.
    fn push_overload(&mut self, name: &str, params: &[String], count: usize, is_private: bool) {
        let given: rhai::Items = params[..count].iter().map(rhai::Expr::name).collect();
        let call = rhai::Expr::call(name, given.padded(params.len()));
        self.push(StmtKind::Function {
            is_private,
            title: None,
            name: name.to_owned(),
            params: params[..count].to_vec(),
            body: vec![rhai::Stmt::new(StmtKind::Value(call), ADDED_LINE)],
        });
    }

    /// Translates parameters and body. A variadic function gets a last parameter for the remaining arguments.
    fn params_and_body(&mut self, function: &'a Function) -> (Vec<String>, Block) {
        let outer = std::mem::replace(&mut self.at.function, self.scopes.id_of(function));
        let outer_yields = self.at.yields.take();
        let temporaries = self.at.temporaries.len();

        let mut params = Vec::new();
        let kind = FrameKind::Function {
            is_arrow: function.arrow,
            uses_self: false,
        };
        let (mut body, frame) = self.in_frame(kind, Vec::new(), |this, _| {
            params = this.params(function);
            match &function.body {
                Body::Block(body, span) => this.braces(body, *span, Tail::Function),
                Body::Expr(value) if this.is_result_used(function) || value.is_simple() => {
                    let value = this.value(value);
                    this.push(StmtKind::Value(value));
                }
                Body::Expr(value) => this.effect(value),
            }
        });

        if matches!(frame.kind, FrameKind::Function { uses_self: true, .. }) {
            let declaration = self.block(|this| this.push_let(&this.plan.this_name, rhai::Expr::name("this")));
            body.splice(0..0, declaration);
        }
        if self.is_result_used(function) {
            self.end_with_unit(&mut body);
        }

        self.at.temporaries.truncate(temporaries);
        self.at.function = outer;
        self.at.yields = outer_yields;
        (params, body)
    }

    /// Keeps Rhai from returning the value of the last statement.
    pub(super) fn end_with_unit(&mut self, body: &mut Block) {
        if !rhai::leaks_value(body) {
            return;
        }

        // Descend into blocks and `if`: appending `()` after them would discard the results of other branches.
        match body.iter_mut().rfind(|stmt| stmt.is_code()).map(|last| &mut last.kind) {
            Some(StmtKind::Block(inner)) => self.end_with_unit(inner),
            Some(StmtKind::If { then, otherwise, .. }) if !otherwise.is_empty() => {
                self.end_with_unit(then);
                self.end_with_unit(otherwise);
            }
            _ => body.extend(self.block(|this| this.push(StmtKind::Value(rhai::Expr::Unit)))),
        }
    }

    /// Returns the names of the parameters, and adds the statements for defaults and patterns.
    fn params(&mut self, function: &'a Function) -> Vec<String> {
        // Such a function gets all arguments as one list, from which its parameters are read.
        if self.scopes.info(function).uses_arguments {
            self.bind_params_to_arguments(function);
            return vec!["arguments".to_owned()];
        }

        let patterns: Vec<&'a Pattern> = function.params.iter().chain(function.rest.as_deref()).collect();
        let names: Vec<String> = patterns.iter().map(|param| self.param_name(function, param)).collect();
        for (param, name) in patterns.into_iter().zip(&names) {
            match self.scopes.variable_of(param) {
                Some(id) => {
                    self.out.declared.insert(id);
                }
                None => self.destructure(param, rhai::Expr::name(name), Mode::Declare),
            }
        }
        names
    }

    /// Declares each parameter as a variable that takes its value from the list `arguments`.
    fn bind_params_to_arguments(&mut self, function: &'a Function) {
        let arguments = rhai::Expr::name("arguments");
        for (at, param) in function.params.iter().enumerate() {
            self.destructure(param, arguments.clone().index(rhai::Expr::position(at)), Mode::Declare);
        }
        if let Some(rest) = &function.rest {
            let first = rhai::Expr::position(function.params.len());
            let starts_line = false;
            let others = self.method(arguments, "slice", [first].into(), starts_line);
            self.destructure(rest, others, Mode::Declare);
        }
    }

    /// Chooses the name of a parameter in Rhai. A destructuring pattern has none, so an unused one is made up.
    fn param_name(&mut self, function: &Function, param: &Pattern) -> String {
        match param {
            Pattern::Name(name) => self.declared_name(name),
            Pattern::Default(inner, _) => self.param_name(function, inner),
            Pattern::Array { .. } => self.unused_name("entry"),
            _ => {
                // Name the parameter after the list: in `servers.map(({ id }) => …)` it becomes `server`.
                let call = self.scopes.call_with(self.scopes.id_of(function));
                let method = call.and_then(|(callee, _)| callee.member());
                let element = method.and_then(|(list, _)| singular(list));
                self.unused_name(element.as_deref().unwrap_or("options"))
            }
        }
    }

    /// Returns whether a caller may use the result of a function.
    fn is_result_used(&self, function: &Function) -> bool {
        if let Some((callee, _)) = self.scopes.call_with(self.scopes.id_of(function)) {
            return !self.is_built_in_method(callee, &["forEach"]);
        }

        self.scopes
            .call_exprs(function)
            .is_none_or(|calls| !calls.into_iter().all(|call| self.is_discarded(call)))
    }

    /// Returns whether an expression is a whole statement of the source.
    fn is_discarded(&self, expr: &Expr) -> bool {
        matches!(self.scopes.parent(expr), Parent::Stmt(stmt) if matches!(stmt.kind, syntax::StmtKind::Expr(_)))
    }
}
