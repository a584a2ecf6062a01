//! The function `print`.

use std::any::TypeId;
use std::sync::{Arc, LazyLock};

use rhai::{Dynamic, Engine, FLOAT, FuncRegistration, INT, ImmutableString, Module, Shared};

use crate::dispatch::add_function;
use crate::printing::format_printed;
use crate::{NativeContext, call};

/// Maximum number of arguments of `print`.
pub const MAX_PRINT_ARGUMENTS: usize = 8;

/// Gives an engine our `print`, which writes to the output of `context`.
pub fn register_print(engine: &mut Engine, context: Arc<NativeContext>) {
    static PRINT: LazyLock<Shared<Module>> = LazyLock::new(|| print_module().into());
    engine.register_global_module(Shared::clone(&PRINT));
    engine.on_print(move |line| context.write(&format!("{line}\n")));
}

/// Returns `print` as arangosh has it: with several arguments, and with JSON for arrays and maps.
fn print_module() -> Module {
    let any = TypeId::of::<Dynamic>();
    let overloaded = [
        // Rhai has its own overloads for these types, and only an overload for the exact type overrides one.
        TypeId::of::<()>(),
        TypeId::of::<bool>(),
        TypeId::of::<char>(),
        TypeId::of::<INT>(),
        TypeId::of::<FLOAT>(),
        TypeId::of::<ImmutableString>(),
        TypeId::of::<rhai::Array>(),
        TypeId::of::<rhai::Blob>(),
        TypeId::of::<rhai::Map>(),
        TypeId::of::<rhai::FnPtr>(),
    ];
    let signatures = overloaded
        .into_iter()
        .map(|type_id| vec![type_id])
        .chain((0..=MAX_PRINT_ARGUMENTS).map(|arity| vec![any; arity]));

    let mut module = Module::new();
    for types in signatures {
        add_function(&mut module, FuncRegistration::new("print"), types, |ctx, values| {
            call(&ctx, "print", |run| Ok(format_printed(run, values)?.into()))
        });
    }
    module
}
