//! Classes, `super` and `new`.
//!
//! A class becomes the call `js::class(name, parent, #{ … })`, whose map has an entry for each member. `super` is
//! translated by naming the parent class again, so that has to be a simple expression that is still visible there.

use agencysh_js::{Builtin, builtin};

use super::Emitter;
use super::calls::needs_list;
use super::literals::{has_kind_prefix, member_key, ordered_map};
use crate::rhai::{self, Items, js};
use crate::syntax::{Class, Expr, ExprKind, Key, Member, MemberKind};

impl<'a> Emitter<'a> {
    /// `class A extends B { … }`
    pub(super) fn class(&mut self, class: &'a Class) -> rhai::Expr {
        if self.is_used_by_static_field(class) {
            return self.unsupported(
                class.span,
                "a static field that uses its class",
                "assign it after the class",
            );
        }

        let name = rhai::Expr::string(self.source.origins.get(class.span).map_or("", |origin| &origin.name));
        let parent = class.parent.as_deref().map(|parent| self.class_value(parent));

        let outer = std::mem::replace(&mut self.at.parent_class, class.parent.as_deref());
        let members = class.members.iter().map(|member| (member.span, member));
        let body = ordered_map(self.items(class.span, members, Self::class_member));
        self.at.parent_class = outer;

        let args = match parent {
            Some(parent) => Items::from([name, parent, body]),
            None => Items::from([name, body]),
        };
        self.with_origin(class.span, None, js("class", args))
    }

    /// Returns whether a static field needs the class, which here exists only after all of them have been evaluated.
    fn is_used_by_static_field(&self, class: &Class) -> bool {
        let id = class
            .name
            .as_ref()
            .and_then(|name| self.scopes.binding_at(name.span.start));
        let references = id.iter().flat_map(|id| &self.scopes.bindings[*id].references);
        let names = references
            .filter(|usage| usage.function == self.at.function)
            .map(|usage| usage.at);

        // An arrow function in a static field has the class as its `this`, too.
        let this_uses = self.scopes.this_uses.iter().filter(|(inner, _)| {
            let mut functions = self.scopes.functions_between(*inner, self.at.function);
            functions.all(|id| self.scopes.is_arrow(id))
        });

        let mut offsets = names.chain(this_uses.map(|(_, at)| *at));
        offsets.any(|at| class.members.iter().any(|member| member.span.contains(at)))
    }

    /// Translates a member to its key and value in the map for `js::class`.
    ///
    /// An unsupported member gets an entry too, whose value aborts the script. Its line stands in for a computed name.
    fn class_member(&mut self, member: &'a Member) -> (Option<String>, rhai::Expr) {
        let Key::Name(name) = &member.key else {
            let stop = self.unsupported(member.span, "a member with a computed name", "give it a name");
            return (Some(format!("line {}", self.source.line_of(member.span.start))), stop);
        };

        if has_kind_prefix(name) {
            let stop = self.unsupported(member.span, &format!("a class member named '{name}'"), "rename it");
            return (Some(name.clone()), stop);
        }
        if name == "constructor" && self.lacks_super_call(member) {
            let construct = "a constructor of a subclass without super()";
            let body = self.block(|this| this.push_unsupported(member.span, construct, "call super() first"));
            return (Some(name.clone()), rhai::Expr::closure(Vec::new(), body));
        }

        let is_initializer =
            member.kind == MemberKind::Field && member.value.as_ref().is_some_and(|value| !value.is_literal());
        // `js::class` reads the kind of a member from the prefix of its key
        let prefix = match (member.is_static, is_initializer) {
            (true, _) => "static ",
            (false, true) => "field ",
            (false, false) => "",
        };

        let value = member
            .value
            .as_ref()
            .map_or(rhai::Expr::Unit, |value| self.operand(value));
        (Some(format!("{prefix}{}", member_key(name, member.kind))), value)
    }

    /// Returns whether the constructor of a subclass neither calls `super` nor returns another object.
    fn lacks_super_call(&self, constructor: &Member) -> bool {
        let function = constructor.value.as_ref().and_then(Expr::function);
        let mut callees = self.scopes.calls_in(constructor.span).filter_map(Expr::callee);

        self.at.parent_class.is_some()
            && !constructor.is_static
            && function.is_some_and(|function| self.scopes.info(function).returns.is_empty())
            && !callees.any(|callee| matches!(callee.kind, ExprKind::Super))
    }

    /// Translates a reference to a class. Built-in classes are passed by name.
    pub(super) fn class_value(&mut self, class: &'a Expr) -> rhai::Expr {
        match self.scopes.builtin(class) {
            Some(name) if !name.contains('.') && !matches!(builtin(&name), Some(Builtin::Value)) => {
                rhai::Expr::Str(name)
            }
            _ => self.operand(class),
        }
    }

    /// `super(…)` and `super.name(…)`
    pub(super) fn super_call(&mut self, call: &'a Expr, name: &str, args: &'a [Expr]) -> rhai::Expr {
        let Some(parent) = self
            .at
            .parent_class
            .filter(|parent| parent.is_simple() && !self.is_hidden_at(parent, call.span.start))
        else {
            return self.unsupported(
                call.span,
                "super",
                "give the parent class a name that no variable hides here",
            );
        };

        let first = [self.class_value(parent), rhai::Expr::string(name), self.this()];
        if needs_list(args) {
            return js(
                "apply_super",
                Items::from([self.argument_list(call, args)]).after(first),
            );
        }

        js("call_super", self.operands(call, args).after(first))
    }

    /// Returns whether the variable at the start of an expression is shadowed at `offset` by a later declaration.
    fn is_hidden_at(&self, expr: &Expr, offset: usize) -> bool {
        let Some(name) = expr.root().and_then(Expr::name) else {
            return false;
        };

        let mut namesakes = self.scopes.bindings_named(name);
        namesakes.any(|namesake| namesake.block.start > expr.span.start && namesake.block.contains(offset))
    }

    /// `new Class(…)`
    pub(super) fn construct(&mut self, expr: &'a Expr, callee: &'a Expr, args: &'a [Expr]) -> rhai::Expr {
        if let Some(class) = self.scopes.builtin(callee)
            && !args.iter().any(Expr::is_spread)
        {
            return self.construct_builtin(expr, &class, args);
        }

        let class = self.value(callee);
        if needs_list(args) {
            return js("construct_with", [class, self.argument_list(expr, args)]);
        }
        js("construct", self.operands(expr, args).after([class]))
    }

    /// Translates `new Class(…)` for a built-in class. Common classes have a function of their own, such as `js::date`.
    pub(super) fn construct_builtin(&mut self, expr: &'a Expr, class: &str, args: &'a [Expr]) -> rhai::Expr {
        let mut operands = self.operands(expr, args);
        let (function, max_arguments) = match (class, args.len()) {
            ("Error", _) => ("error", 1),
            ("ArangoError", 1) => ("arango_error", 1),
            (_, 0 | 1) if class.ends_with("Error") && class != "ArangoError" => {
                // The class is the second argument of `js::error`, so a missing message becomes `()`.
                operands.items.resize(1, rhai::Expr::Unit.into());
                operands.items.push(rhai::Expr::string(class).into());
                ("error", 1)
            }
            ("Date", _) => ("date", 7),
            ("Set", _) => ("set", 1),
            ("Map", _) => ("map_of", 1),
            ("RegExp", 1 | 2) => ("regex", 2),
            ("Object", 0) => ("object", 0),
            ("Array", _) => return self.call_builtin(class, operands),
            _ => return construct_by_name(class, operands),
        };

        if args.len() > max_arguments {
            // JavaScript evaluates surplus arguments, and ignores them
            return construct_by_name(class, operands);
        }
        js(function, operands)
    }
}

/// `new Class(…)` for any built-in class, with any number of arguments.
fn construct_by_name(class: &str, args: Items) -> rhai::Expr {
    js("construct", args.after([js("builtin", [rhai::Expr::string(class)])]))
}
