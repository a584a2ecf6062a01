//! The position of a call that ends in `Engine::on_missing_function`, as most methods of `js` objects do.
//!
//! Rhai passes no position to that callback, and adds no position to its errors (docs/explanation/dependencies.md).
//! However, the callback also runs after a registered function has failed. So a file gets a function for each method
//! that it calls. That function records the call's position, and then fails as if it were missing.

use std::any::TypeId;
use std::cell::Cell;
use std::collections::HashSet;
use std::sync::OnceLock;

use rhai::{Dynamic, Engine, EvalAltResult, FnNamespace, FuncRegistration, Module, NativeCallContext, Position};

use crate::rewrite::{Signature, Survey};
use crate::source::stdlib::SOURCE_PREFIX;
use crate::{DataHandle, EngineResult, dispatch};

thread_local! {
    static POSITION: Cell<Position> = const { Cell::new(Position::NONE) };
}

/// Returns the position of the call, if known. `Engine::on_missing_function` must call this before anything else.
pub fn take_method_position() -> Position {
    POSITION.replace(Position::NONE)
}

/// Adds the position-recording functions to the files of one engine.
#[derive(Default)]
pub(super) struct MethodPositions {
    /// The engine's functions that take an object. A function of the same name in a file would shadow them.
    registered: OnceLock<HashSet<Signature>>,
}

impl MethodPositions {
    /// Returns a function for each method that the file `source` calls, if it may call one on an object.
    pub(super) fn functions(&self, engine: &Engine, source: &str, survey: &Survey) -> Option<Module> {
        // Error reports never point into the standard library, so it needs no positions.
        if !survey.has_objects || survey.methods.is_empty() || source.starts_with(SOURCE_PREFIX) {
            return None;
        }

        let mut library = Module::new();
        let registered = self.registered.get_or_init(|| registered_methods(engine));
        for (name, arguments) in survey.methods.difference(registered) {
            let mut types = vec![TypeId::of::<Dynamic>(); arguments + 1];
            types[0] = TypeId::of::<DataHandle>();
            dispatch::add_function(
                &mut library,
                FuncRegistration::new(name.as_str()),
                &types,
                note_position,
            );
        }
        Some(library)
    }
}

fn registered_methods(engine: &Engine) -> HashSet<Signature> {
    let receivers = [TypeId::of::<DataHandle>(), TypeId::of::<Dynamic>()];
    let methods = engine.collect_fn_metadata(
        None,
        |function| {
            let metadata = function.metadata;
            let is_global = function.namespace.is_empty() || metadata.namespace == FnNamespace::Global;
            let takes_object = receivers.contains(metadata.param_types.first()?);
            (is_global && takes_object).then(|| (metadata.name.as_str().into(), metadata.num_params - 1))
        },
        true,
    );
    methods.into_iter().collect()
}

/// Records the position of the call, then fails with Rhai's error for a missing function.
fn note_position(call: Option<NativeCallContext>, arguments: &mut [&mut Dynamic]) -> EngineResult<Dynamic> {
    let call = call.ok_or("a method was called without a context")?;
    POSITION.set(call.call_position());

    let types: Vec<&str> = arguments
        .iter()
        .map(|argument| call.engine().map_type_name(argument.type_name()))
        .collect();
    let signature = format!("{} ({})", call.fn_name(), types.join(", "));
    Err(EvalAltResult::ErrorFunctionNotFound(signature, call.call_position()).into())
}
