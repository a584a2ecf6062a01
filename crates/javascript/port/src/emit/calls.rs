//! Calls of functions and methods.
//!
//! JavaScript accepts any number of arguments, and evaluates the callee before them. Rhai selects a function by the
//! number of its arguments, and may evaluate them first. A call therefore becomes a plain Rhai call only where that
//! makes no difference. The others go through the library `js`: `js::invoke` for a function, `js::apply_method` for a
//! method, and `js::apply` for a function with an explicit `this` and a list of arguments.

use agencysh_js::{builtin, is_missing_method};

use super::Emitter;
use crate::interface::ModuleMember;
use crate::names::is_member_name;
use crate::paths::Path;
use crate::requires::Required;
use crate::rhai::{self, Fact, Items, Link, js};
use crate::scopes::{BindingId, ValueSource};
use crate::syntax::{Expr, ExprKind, Span};
use crate::types::Kinds;

/// Maximum number of arguments that functions of `js` pass on one by one.
pub(super) const MAX_ARGUMENTS: usize = 12;

/// Methods that mean something else in Rhai, and methods that can be called on any function.
const INDIRECT_METHODS: &[&str] = &["apply", "bind", "replace", "replaceAll", "split", "trim"];

/// Returns whether arguments have to be passed as a list.
pub(super) fn needs_list(args: &[Expr]) -> bool {
    args.len() > MAX_ARGUMENTS || args.iter().any(Expr::is_spread)
}

/// Calls a method through the library `js`, with a list of arguments.
pub(super) fn apply_method(receiver: rhai::Expr, name: &str, list: rhai::Expr) -> rhai::Expr {
    js("apply_method", [receiver, rhai::Expr::string(name), list])
}

impl<'a> Emitter<'a> {
    /// Translates the expression `call`, which is `callee(args)`. The special cases come first, and the first that fits
    /// wins.
    pub(super) fn call(&mut self, call: &'a Expr, callee: &'a Expr, args: &'a [Expr]) -> rhai::Expr {
        if let (ExprKind::Intrinsic(intrinsic), [argument]) = (&callee.kind, args) {
            return self.intrinsic(*intrinsic, call, argument);
        }

        if self.must_read_method_first(call, callee, args)
            && let Some(receiver) = self.receiver_of(callee)
        {
            return self.call_of_property(call, receiver, callee, args);
        }
        if let Some(path) = self.scopes.path(callee) {
            return self.path_call(&path, call, args);
        }

        if let Some(rejected) = self.reject_surplus_arguments(call, callee, args) {
            return rejected;
        }
        if let Some(name) = self.scopes.session_function(callee)
            && !needs_list(args)
        {
            return rhai::Expr::call(name, self.arguments(call, args));
        }

        match &callee.kind {
            ExprKind::Super => self.super_call(call, "constructor", args),
            ExprKind::Member { object, name, .. } => self.method_call(call, object, name, args),
            ExprKind::Index { object, index, .. } if !self.types.expr(index).is(Kinds::INT) => js(
                "apply_method",
                [self.value(object), self.operand(index), self.argument_list(call, args)],
            ),
            _ => {
                if let Some(id) = self.scopes.binding_of(callee)
                    && let Some(direct) = self.direct_call(call, id, args)
                {
                    return direct;
                }
                let function = self.value(callee);
                self.invoke(function, call, args)
            }
        }
    }

    /// Returns whether a method has to be read as a property before the arguments are evaluated.
    fn must_read_method_first(&self, call: &'a Expr, callee: &'a Expr, args: &[Expr]) -> bool {
        self.evaluated(callee).is_some()
            || self.is_accessor(callee)
            || callee.is_private_member()
            || (args.is_empty() && self.may_lack_iterator(callee))
            || self.is_replaced_by_arguments(call, callee)
    }

    /// Reports a call with more arguments than a module's function takes, through a variable that starts out as it.
    fn reject_surplus_arguments(&mut self, call: &'a Expr, callee: &'a Expr, args: &[Expr]) -> Option<rhai::Expr> {
        let path = self.scopes.initial_path(self.scopes.binding_of(callee)?)?;
        self.reject_arguments(&path, call, args)
    }

    /// Returns whether a callee such as `a.values` may be that of a plain object, which has this method only in Rhai.
    fn may_lack_iterator(&self, callee: &Expr) -> bool {
        let Some((object, "entries" | "keys" | "values")) = callee.member() else {
            return false;
        };
        self.scopes.session.is_none()
            && self.scopes.path(object).is_none()
            && self.types.expr(object).may_be(Kinds::OBJECT)
    }

    /// Returns whether the arguments of a call may replace the method being called, as in `a.f(a.f = g)`.
    fn is_replaced_by_arguments(&self, call: &Expr, callee: &Expr) -> bool {
        let Some((_, method)) = callee.member() else {
            return false;
        };
        self.scopes
            .written_in(parentheses(call))
            .filter_map(Expr::member)
            .any(|(_, written)| written == method)
    }

    /// Translates a method call in which the method must be looked up before the arguments are evaluated.
    fn call_of_property(
        &mut self,
        call: &'a Expr,
        receiver: &'a Expr,
        method: &'a Expr,
        args: &'a [Expr],
    ) -> rhai::Expr {
        let outer_evaluated_count = self.at.evaluated.len();
        let value = self.block_value(|this| {
            let receiver = this.evaluate(receiver);
            let method = this
                .evaluated(method)
                .cloned()
                .unwrap_or_else(|| js("property", [receiver.clone(), this.key(method)]));
            js("apply", [method, receiver, this.argument_list(call, args)])
        });

        self.at.evaluated.truncate(outer_evaluated_count);
        value
    }

    /// Emits a call that works for any function, by adapting the arguments to the function's parameters.
    pub(super) fn invoke(&mut self, function: rhai::Expr, call: &'a Expr, args: &'a [Expr]) -> rhai::Expr {
        if needs_list(args) {
            return js("apply", [function, rhai::Expr::Unit, self.argument_list(call, args)]);
        }
        js("invoke", self.operands(call, args).after([function]))
    }

    /// Translates a call of the variable `id`, if its function is known and has a parameter for each argument.
    ///
    /// A `fn` is called by name and a closure with `.call(…)`. A function of another module still goes through
    /// `js::invoke`, with a note that the arguments fit.
    fn direct_call(&mut self, call: &'a Expr, id: BindingId, args: &'a [Expr]) -> Option<rhai::Expr> {
        if self.fits_required_function(id, args) {
            let args = self.arguments(call, args).after([self.variable(id)]);
            return Some(js("invoke", args).with_fact(Fact::FitsParameters));
        }

        let function = self.scopes.function_of(id)?;
        if args.iter().any(Expr::is_spread) {
            return None;
        }

        if let Some(counts) = self.plan.functions.get(&id) {
            if !counts.contains(&args.len()) {
                return None;
            }
            return Some(rhai::Expr::call(self.plan.name(id), self.arguments(call, args)));
        }

        let params = function.params.len();
        if !self.scopes.is_called_plainly(id) || args.len() > params {
            return None;
        }
        let closure = self.variable(id);
        Some(closure.method("call", self.arguments(call, args).padded(params)))
    }

    /// Returns whether the variable `id` is a function of another module that can take these arguments as they are.
    fn fits_required_function(&self, id: BindingId, args: &'a [Expr]) -> bool {
        // Rhai's `a.call(f)` would call `f` if `a` turned out to be an object.
        self.declared_counts(id)
            .is_some_and(|counts| counts.contains(&args.len()))
            && !needs_list(args)
            && args
                .first()
                .is_none_or(|first| !self.types.expr(first).may_be(Kinds::FUNCTION))
    }

    /// Returns the parameter counts of a constant such as `const { wait } = require("./helper")`, where the module is
    /// known although it is not imported.
    fn declared_counts(&self, id: BindingId) -> Option<&'a [usize]> {
        let scopes = self.scopes;
        let (module, name) = match (&scopes.bindings[id].sources[..], scopes.part_keys.get(&id)) {
            ([ValueSource::Value(member)], _) => member.member()?,
            ([ValueSource::Part(module)], Some(keys)) if keys.len() == 1 => (*module, keys[0].as_str()),
            _ => return None,
        };

        // The file assigns to a member of this name, and so may replace the function.
        if scopes.written_names.contains(name) {
            return None;
        }

        let call = scopes
            .binding_of(module)
            .and_then(|id| scopes.value_of(id))
            .unwrap_or(module);
        match scopes.requires.get(&call.span)? {
            Required::Object(_, Some(interface))
                if let ModuleMember::Function(function) = interface.members.get(name)? =>
            {
                Some(&function.counts)
            }
            _ => None,
        }
    }

    /// Translates the arguments for a script function, which may keep or modify them.
    pub(super) fn arguments(&mut self, call: &Expr, args: &'a [Expr]) -> Items {
        self.items(
            parentheses(call),
            args.iter().map(|arg| (arg.span, arg)),
            |this, arg| (None, this.value(arg)),
        )
    }

    /// Translates the arguments for a function of `js`, which converts Rhai's arrays and maps itself.
    pub(super) fn operands(&mut self, call: &Expr, args: &'a [Expr]) -> Items {
        self.items(
            parentheses(call),
            args.iter().map(|arg| (arg.span, arg)),
            |this, arg| (None, this.operand(arg)),
        )
    }

    /// All arguments as one list.
    pub(super) fn argument_list(&mut self, call: &Expr, args: &'a [Expr]) -> rhai::Expr {
        if args.iter().any(Expr::is_spread) {
            return self.spread_list(&args.iter().map(Some).collect::<Vec<_>>());
        }
        rhai::Expr::Array(self.operands(call, args))
    }

    /// Translates `object.name(args)`: to a method call of Rhai where that is safe, and otherwise through `js`.
    fn method_call(&mut self, call: &'a Expr, object: &'a Expr, name: &str, args: &'a [Expr]) -> rhai::Expr {
        if let Some(special) = self.special_method(call, object, name, args) {
            return special;
        }

        let receiver = self.receiver(object, name);
        if self.is_plain_list(object) {
            return self.plain_method(receiver, call, name, args);
        }

        if self.would_reorder(object, args) || needs_list(args) || self.rhai_method_differs(object, name, args) {
            return apply_method(receiver, name, self.argument_list(call, args));
        }

        let args = self.operands(call, args);
        let is_string = self.types.expr(object).is(Kinds::STRING) || self.types.has_built_in(object, name);
        match (name, args.len()) {
            ("split", 1 | 2) | ("trim", 0) | ("replace", 2) if is_string => js(name, args.after([receiver])),
            ("match", 1) if is_string => js("matches", args.after([receiver])),
            _ => {
                let starts_line = self.source.breaks(object.span.end, parentheses(call).start);
                self.method(receiver, name, args, starts_line)
            }
        }
    }

    /// Returns whether it matters that Rhai evaluates all arguments in a method chain before the chain's first object.
    fn would_reorder(&self, object: &Expr, args: &[Expr]) -> bool {
        let may_throw_first = self.at.is_in_try && object.link().is_some() && self.scopes.path(object).is_none();
        args.iter()
            .any(|arg| self.order_matters(object, arg) || (may_throw_first && self.has_effects(arg)))
    }

    /// Returns whether a plain Rhai call of this method might not behave like the JavaScript call.
    fn rhai_method_differs(&self, object: &Expr, name: &str, args: &[Expr]) -> bool {
        // Rhai's `repeat` accepts a negative count.
        if name == "repeat" && args.iter().any(|count| !matches!(count.kind, ExprKind::Number(_))) {
            return true;
        }
        if is_missing_method(name) && !self.scopes.methods.contains(name) {
            return true;
        }

        // Rhai has methods for strings and numbers that JavaScript lacks.
        let is_standard = ["Number", "String"]
            .iter()
            .any(|class| builtin(&format!("{class}.prototype.{name}")).is_some());
        !is_standard && self.types.expr(object).is(Kinds::BOOL | Kinds::NUMBER | Kinds::STRING)
    }

    /// Emits `receiver.name(args)`, or an indirect call if Rhai would resolve the name to a different function.
    pub(super) fn method(&self, receiver: rhai::Expr, name: &str, args: Items, starts_line: bool) -> rhai::Expr {
        // Rhai's `take()` would clear the variable if the object had no such method.
        let is_indirect = INDIRECT_METHODS.contains(&name) || (name, args.len()) == ("take", 0);
        if !is_member_name(name) || is_indirect || self.plan.has_function(name, Some(args.len())) {
            return apply_method(receiver, name, rhai::Expr::Array(args));
        }

        let link = Link::Method {
            name: name.to_owned(),
            args,
            starts_line,
        };
        let is_optional = false;
        receiver.link(link, is_optional)
    }

    /// Translates a method call on a Rhai array. The `plain` module lists the supported methods.
    fn plain_method(&mut self, list: rhai::Expr, call: &Expr, name: &str, args: &'a [Expr]) -> rhai::Expr {
        let args = self.arguments(call, args);
        match name {
            "join" if args.len() == 0 => list.method(name, [rhai::Expr::string(",")]),
            "includes" => list.method("contains", args),
            "indexOf" => list.method("index_of", args),
            _ => list.method(name, args),
        }
    }

    /// The translation of a method call that does not follow the general rule, or that has to be reported.
    fn special_method(&mut self, call: &'a Expr, object: &'a Expr, name: &str, args: &'a [Expr]) -> Option<rhai::Expr> {
        if matches!(object.kind, ExprKind::Super) {
            return Some(self.super_call(call, name, args));
        }

        // In `[].slice.call(arguments)`, the method has to be taken from the prototype.
        if let Some((owner, method)) = object.member()
            && matches!(owner.kind, ExprKind::Array(_))
            && matches!(name, "apply" | "call")
        {
            let path = Path::Builtin("Array.prototype".to_owned()).member(method)?;
            let method = self.path_value(&path, object.span);
            return Some(apply_method(method, name, self.argument_list(call, args)));
        }

        if let ("call", Some((this, rest))) = (name, args.split_first())
            && !needs_list(args)
            && !self.scopes.methods.contains(name)
            && self.types.expr(object).is(Kinds::FUNCTION)
        {
            let first = [self.operand(this), self.value(object)];
            return Some(js("call_on", self.operands(call, rest).after(first)));
        }

        if is_missing_method(name) && self.types.has_built_in(object, name) {
            return Some(self.unsupported(call.span, &format!("the method {name}"), "rewrite it with a loop"));
        }
        self.check_handle_call(call, object, name, args.len())
    }
}

/// The part of a call after its callee.
fn parentheses(call: &Expr) -> Span {
    match &call.kind {
        ExprKind::Call { callee, .. } | ExprKind::New { callee, .. } => Span {
            start: callee.span.end,
            end: call.span.end,
        },
        _ => call.span,
    }
}
