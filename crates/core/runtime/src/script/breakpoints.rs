//! `breakpoint()`.
//!
//! A function cannot see the variables of its caller, and a keyword would take the name away from scripts. So each
//! call becomes a node, unless the script has a function of that name.

use std::sync::Arc;

use rhai::{Engine, Expr, Position};

use super::debugger::{self, PauseReason};
use crate::link::Locals;
use crate::prelude::*;
use crate::rewrite::visit::Part;
use crate::rewrite::{BREAKPOINT, SyntaxTree, node};
use crate::source::Sources;

pub(super) fn apply(tree: &mut SyntaxTree) {
    tree.code.walk_up(&mut |part| {
        if let Part::Expression(expression) = part
            && matches!(expression, Expr::FnCall(call, _) if tree.analysis.is_built_in(call, BREAKPOINT, 0))
        {
            node::wrap(expression, |context, call| {
                if let Some(run) = Run::in_tag(context.tag()) {
                    pause(&run, context.source(), call.position(), || Locals::of(context));
                }
                Ok(Dynamic::UNIT)
            });
        }
    });
}

/// Registers the function for the calls that are not rewritten, such as those in `eval`.
pub(super) fn register(engine: &mut Engine, run: &Arc<Run>) {
    let run = Arc::clone(run);
    engine.register_fn(BREAKPOINT, move |call: Call| {
        pause(&run, call.call_source(), call.call_position(), Locals::default);
    });
}

fn pause(run: &Run, source: Option<&str>, position: Position, locals: impl FnOnce() -> Locals) {
    let sources = run.extension::<Sources>();
    let location = source.and_then(|name| sources.location(name, position));
    let location = location.map(|location| sources.original_location(location));
    debugger::pause(run, PauseReason::Breakpoint(location.as_ref()), locals);
}
