//! Registers functions of the standard library as built-in functions, which load their module on the first call.

use std::any::TypeId;
use std::sync::{Arc, LazyLock};

use rhai::{Engine, FuncRegistration, Module, Shared};

use crate::dispatch::add_function;
use crate::link::{File, LinkedFunction};
use crate::prelude::*;
use crate::source::stdlib;

/// Makes the modules of [`stdlib::PRELUDE`] namespaces of an engine. An import with the same alias hides one.
pub(crate) fn register_prelude(engine: &mut Engine) {
    static MODULES: LazyLock<Vec<(&str, Shared<Module>)>> = LazyLock::new(|| {
        let modules = stdlib::PRELUDE.map(|(name, path)| {
            let mut module = Module::new();
            add_library_functions(&mut module, path, None);
            module.build_index();
            (name, module.into())
        });
        modules.into()
    });

    for (name, module) in MODULES.iter() {
        engine.register_static_module(name, Shared::clone(module));
    }
}

/// Adds the public functions of the library module `path`. With a `receiver`, they become methods of that type.
pub fn add_library_functions(module: &mut Module, path: &'static str, receiver: Option<TypeId>) {
    for (name, parameters) in stdlib::public_functions(path) {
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
    let name = format!("{}{path}.rhai", stdlib::SOURCE_PREFIX);
    if !lock(&resolver.loaded).contains_key(&name) {
        resolver.exports(call.engine(), &name, &name, position)?;
    }
    Ok(resolver.linker.module(&name))
}
