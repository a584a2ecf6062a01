//! Callbacks that become the bodies of loops: `list.forEach(x => { … })` and `_.each(list, function (x) { … })`.
//!
//! A loop reads better than a closure, and captures no variables. But its body has no `this`, `arguments` or result of
//! its own, so `loop_of` accepts only the calls in which the difference cannot be observed.

use super::Emitter;
use super::jumps::FrameKind;
use super::loops::Head;
use crate::rhai::js;
use crate::scopes::{FunctionId, Parent};
use crate::syntax::{Body, Expr, ExprKind, Function, Mode, StmtKind};
use crate::types::Kinds;

/// A call that loops over a collection.
pub(super) struct CallbackLoop<'a> {
    collection: &'a Expr,
    callback: &'a Function,
    /// Whether the collection may have holes, which `forEach` skips and a loop does not.
    skips_holes: bool,
}

impl<'a> Emitter<'a> {
    /// Translates a call such as `forEach` to a loop. Returns false if it has to remain a call.
    pub(super) fn callback_loop(&mut self, call: &'a Expr) -> bool {
        let Some(iteration) = self.loop_of(call) else {
            return false;
        };
        let CallbackLoop {
            collection, callback, ..
        } = iteration;

        let entries = match callback.params.as_slice() {
            [entry] => self.entries_head(entry, collection, Mode::Declare),
            _ => None,
        };
        let head = entries.unwrap_or_else(|| self.elements_head(&iteration));

        let outer = std::mem::replace(&mut self.at.function, self.scopes.id_of(callback));
        self.push_for(head, FrameKind::Callback, Vec::new(), |this, tail| {
            match &callback.body {
                Body::Block(body, span) => this.braces(body, *span, tail),
                Body::Expr(value) => this.effect(value),
            }
        });
        self.at.function = outer;
        true
    }

    /// Builds the head of `for (element, index) in list` from the callback's parameters. An unused index is left out.
    fn elements_head(&mut self, iteration: &CallbackLoop<'a>) -> Head {
        let CallbackLoop {
            collection,
            callback,
            skips_holes,
        } = *iteration;
        let list = self.receiver(collection, "forEach");
        let list = if skips_holes && !self.is_plain_list(collection) {
            js("without_holes", [list])
        } else if self.types.expr(collection).is(Kinds::ARRAY) {
            list
        } else {
            // lodash treats a missing collection as an empty one.
            self.call_builtin("lodash.values", [list].into())
        };

        let Some(element) = callback.params.first() else {
            return Head {
                element: self.unused_name("_element"),
                index: None,
                list,
                start: Vec::new(),
            };
        };

        let mut head = self.head(list, element, collection, Mode::Declare);
        if let Some(index) = callback.params.get(1).filter(|index| self.is_used(index)) {
            let (name, start) = self.loop_variable(index, "index", Mode::Declare);
            head.index = Some(name);
            head.start.extend(start);
        }
        head
    }

    /// Returns whether a function is a callback that becomes the body of a loop.
    pub(super) fn is_loop_body(&self, id: FunctionId) -> bool {
        let Some(Parent::Expr(call)) = self.scopes.functions[id].expr.map(|expr| self.scopes.parent(expr)) else {
            return false;
        };
        self.loop_of(call)
            .is_some_and(|iteration| self.scopes.id_of(iteration.callback) == id)
    }

    /// The loop that a call becomes; `None` if it is no iteration, or if a loop might behave differently.
    pub(super) fn loop_of(&self, call: &'a Expr) -> Option<CallbackLoop<'a>> {
        let ExprKind::Call {
            callee,
            args,
            optional: false,
        } = &call.kind
        else {
            return None;
        };
        let (collection, callback, is_lodash) = match (&callee.kind, args.as_slice()) {
            (
                ExprKind::Member {
                    object,
                    name,
                    optional: false,
                },
                [callback],
            ) if name == "forEach" && self.types.has_built_in(object, name) && self.scopes.path(callee).is_none() => {
                (&**object, callback.function()?, false)
            }
            (_, [collection, callback])
                if matches!(
                    self.scopes.builtin(callee).as_deref(),
                    Some("lodash.each" | "lodash.forEach")
                ) =>
            {
                (collection, callback.function()?, true)
            }
            _ => return None,
        };

        let info = self.scopes.info(callback);
        // The second argument of the callback is an index only for arrays. For a `Map` or an object it is a key.
        let is_array = self.types.expr(collection).is(Kinds::ARRAY);
        let max_params = if is_array { 2 } else { 1 };
        let has_plain_signature = callback.params.len() <= max_params
            && callback.unsupported.is_none()
            && callback.rest.is_none()
            && callback.name.is_none();
        let uses_own_this = info.uses_this && !callback.arrow;

        if !self.is_statement(call) {
            return None;
        }
        // Any other value may have no `forEach`, or one of its own.
        if !is_array && !is_lodash {
            return None;
        }
        if !has_plain_signature || info.uses_arguments || uses_own_this {
            return None;
        }
        // lodash stops iterating when the callback returns `false`.
        if is_lodash && info.returns.iter().any(Option::is_some) {
            return None;
        }
        if collection.is_spread() || collection.is_optional_chain() || !self.keeps_elements(collection, callback.span) {
            return None;
        }

        // Without its holes, a list has other indexes.
        let skips_holes = !is_lodash && self.types.expr(collection).may_have_holes;
        if skips_holes && callback.params.get(1).is_some_and(|index| self.is_used(index)) {
            return None;
        }

        Some(CallbackLoop {
            collection,
            callback,
            skips_holes,
        })
    }

    /// Returns whether an expression becomes a statement. That includes the result of a callback that becomes a loop.
    pub(super) fn is_statement(&self, expr: &Expr) -> bool {
        match self.scopes.parent(expr) {
            Parent::Stmt(stmt) => matches!(stmt.kind, StmtKind::Expr(_)),
            Parent::Result(function) => self.is_loop_body(function),
            _ => false,
        }
    }
}
