//! Registers functions of the standard library as built-in functions, which load their module on the first call.

use std::any::TypeId;
use std::sync::Arc;

use rhai::{FuncRegistration, Module};

use crate::dispatch::add_function;
use crate::library;
use crate::link::{File, LinkedFunction};
use crate::prelude::*;

/// Adds the public `functions` of the library module `path`. With a `receiver`, they become methods of that type.
pub(crate) fn add_library_functions(
    module: &mut Module,
    path: &'static str,
    functions: &[(&'static str, usize)],
    receiver: Option<TypeId>,
) {
    for &(name, parameters) in functions {
        let any = std::iter::repeat_n(TypeId::of::<Dynamic>(), parameters);
        let types: Vec<TypeId> = receiver.into_iter().chain(any).collect();

        add_function(module, FuncRegistration::new(name), types, move |call, arguments| {
            let missing = || format!("the module '{path}' has no function '{name}'");
            let file = load(&call, path)?.ok_or_else(missing)?;
            let pointer = file.pointer_to(name).ok_or_else(missing)?;
            let function = LinkedFunction::in_file(&call, file, &pointer, parameters).ok_or_else(missing)?;

            // Rhai passes a pure function copies of all its arguments, even the first.
            let mut values = arguments.iter_mut().map(|argument| argument.take());
            let mut this = if receiver.is_some() {
                values.next().unwrap_or_default()
            } else {
                Dynamic::UNIT
            };
            function.call(&call, Some(&mut this), values)
        });
    }
}

/// Returns a module of the standard library, which is loaded first if necessary.
fn load(call: &Call, path: &str) -> EngineResult<Option<Arc<File>>> {
    let position = call.call_position();
    let resolver = Run::resolver_of(call).ok_or_else(|| Run::missing().into_engine_error(position))?;
    let name = library::source_name(path);
    if !lock(&resolver.loaded).contains_key(&name) {
        resolver.exports(call.engine(), &name, &name, position)?;
    }
    Ok(resolver.linker.module(&name))
}
