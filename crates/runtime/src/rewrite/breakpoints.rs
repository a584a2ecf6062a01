//! `breakpoint()`.
//!
//! A function cannot see the variables of its caller, and a keyword would take the name away from scripts. So each
//! call becomes a node, unless the script has a function of that name.

use std::sync::Arc;

use rhai::{Engine, Expr, Position};

use super::node;
use crate::link::Locals;
use crate::prelude::*;
use crate::script::debugger::{self, PauseReason};
use crate::source::Sources;

pub(super) const NAME: &str = "breakpoint";

pub(super) fn node(position: Position) -> Expr {
    node::new(position, move |context| {
        if let Some(run) = Run::in_tag(context.tag()) {
            pause(&run, context.source(), position, || Locals::of(context));
        }
        Ok(Dynamic::UNIT)
    })
}

/// Registers the function for the calls that are not rewritten, such as those in `eval`.
pub(crate) fn register(engine: &mut Engine, run: &Arc<Run>) {
    let run = Arc::clone(run);
    engine.register_fn(NAME, move |call: Call| {
        pause(&run, call.call_source(), call.call_position(), Locals::default);
    });
}

fn pause(run: &Run, source: Option<&str>, position: Position, locals: impl FnOnce() -> Locals) {
    let sources = run.extension::<Sources>();
    let location = source.and_then(|name| sources.location(name, position));
    let location = location.map(|location| sources.original_location(location));
    debugger::pause(run, PauseReason::Breakpoint(location.as_ref()), locals);
}
