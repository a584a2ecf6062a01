//! `try`, `catch` and `finally`.
//!
//! Rhai has `try` and `catch`, but no `finally`. A statement with one becomes `js::finally(action, cleanup)`, with two
//! closures. A `return`, `break` or `continue` cannot leave a closure, so the closure returns a note of the jump
//! instead, and the code after the call makes the jump.

use super::Emitter;
use super::jumps::{FrameKind, Tail};
use crate::rhai::{self, js};
use crate::syntax::{Handler, Mode, Pattern, Stmt};

impl<'a> Emitter<'a> {
    /// Translates a `try` statement. As in JavaScript, a jump out of `finally` overrides the outcome of the other
    /// parts.
    pub(super) fn try_statement(&mut self, body: &'a Stmt, handler: Option<&'a Handler>, finalizer: Option<&'a Stmt>) {
        let Some(finalizer) = finalizer else {
            return self.try_catch(body, handler);
        };

        let (mut action, frame) = self.in_frame(FrameKind::Protected, Vec::new(), |this, _| {
            this.try_catch(body, handler);
        });
        let (mut cleanup, cleanup_frame) = self.in_frame(FrameKind::Protected, Vec::new(), |this, _| {
            this.body(finalizer, Tail::Nothing);
        });

        // If a jump leaves one of the closures, the closure returns the jump's note (a string that names its target).
        // It must then return `()` when it ends normally, or its last value could be mistaken for a note.
        let mut jumps = frame.passing;
        let overrides = !cleanup_frame.passing.is_empty();
        if overrides {
            self.end_with_unit(&mut cleanup);
            for jump in cleanup_frame.passing {
                if !jumps.contains(&jump) {
                    jumps.push(jump);
                }
            }
        }
        if !jumps.is_empty() {
            self.end_with_unit(&mut action);
        }

        let function = if overrides { "overriding_finally" } else { "finally" };
        let call = js(
            function,
            [action, cleanup].map(|body| rhai::Expr::closure(Vec::new(), body)),
        );
        if jumps.is_empty() {
            return self.push_effect(call);
        }

        let note = self.temporary("outcome", call);
        self.pass_on(&jumps, &note);
    }

    /// Translates the parts before `finally`. Without a handler, that is just the body.
    fn try_catch(&mut self, body: &'a Stmt, handler: Option<&'a Handler>) {
        let Some(Handler { param, body: catch }) = handler else {
            return self.body(body, Tail::Nothing);
        };

        let was_in_try = std::mem::replace(&mut self.at.is_in_try, true);
        let body = self.block(|this| this.body(body, Tail::Nothing));
        self.at.is_in_try = was_in_try;

        let error = match param {
            Some(Pattern::Name(name)) => self.declared_name(name),
            _ => self.unused_name("error"),
        };
        let handler = self.block(|this| {
            // Call `js::caught` even if the error is unused: it rethrows errors that JavaScript would not have thrown.
            let caught = js("caught", [rhai::Expr::name(&error)]);
            match param.as_ref().filter(|param| this.is_used(param)) {
                Some(param) => this.destructure(param, caught, Mode::Declare),
                None => this.push_effect(caught),
            }
            this.body(catch, Tail::Nothing);
        });
        self.push(rhai::StmtKind::Try { body, error, handler });
    }
}
