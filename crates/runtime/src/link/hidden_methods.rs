//! Keeps the functions of a file from hiding the methods of handles.
//!
//! Rhai prefers a script's function to a built-in one, so with `fn health()` in the file, `server.health()` would call
//! that. But it prefers a method for one type to both. The file therefore gets a `fn Server.health()`, which calls the
//! built-in function.

use rhai::{AST, Dynamic, Engine, EvalContext, Expression, Module, ScriptFuncDef, Shared};

use super::file::take_argument;
use crate::EngineResult;
use crate::handle::HandleType;
use crate::script::stdlib::SOURCE_PREFIX;

/// The keyword in the body of such a method.
const BUILT_IN: &str = "built_in__method";

pub(super) fn register(engine: &mut Engine) {
    engine
        .register_custom_syntax([BUILT_IN, "$string$"], false, call_built_in)
        .expect("the syntax is valid");
}

/// Returns the functions of a file that would hide a method, each with the type that has the method.
pub(super) fn find(ast: &AST) -> impl Iterator<Item = (&'static HandleType, &Shared<ScriptFuncDef>)> {
    // The functions in the module of a handle are its methods.
    let module = ast
        .source()
        .and_then(|name| name.strip_prefix(SOURCE_PREFIX)?.strip_suffix(".rhai"));
    let handles = HandleType::all().filter(move |handle| module.is_none() || handle.module != module);

    handles
        .flat_map(|handle| ast.iter_fn_def().map(move |function| (handle, function)))
        .filter(|(handle, function)| {
            function.this_type.is_none() && handle.accepts(&function.name, function.params.len())
        })
}

/// Returns the library of a file with a method for each one that a function of the file would hide.
pub(super) fn restore(engine: &Engine, ast: &AST, mut library: Shared<Module>) -> EngineResult<Shared<Module>> {
    for (handle, function) in find(ast) {
        let (receiver, name) = (handle.name, &function.name);
        let parameters: Vec<String> = (0..function.params.len()).map(parameter_name).collect();
        let parameters = parameters.join(", ");

        let text = format!("private fn {receiver}.{name}({parameters}) {{ {BUILT_IN} \"{name}\" }}");
        for method in engine.compile(text)?.iter_fn_def() {
            Shared::make_mut(&mut library).set_script_fn(Shared::clone(method));
        }
    }
    Ok(library)
}

fn parameter_name(index: usize) -> String {
    format!("argument{index}")
}

/// Executes the body of an added method, whose scope has only its arguments. `inputs` has its name.
fn call_built_in(context: &mut EvalContext, inputs: &[Expression]) -> EngineResult<Dynamic> {
    let name = inputs.first().and_then(Expression::get_string_value);
    let (Some(name), Some(receiver)) = (name, context.this_ptr()) else {
        return Err(format!("'{BUILT_IN}' is a reserved word").into());
    };

    let mut values = vec![receiver.flatten_clone()];
    for index in 0..context.scope().len() {
        values.push(take_argument(context.scope_mut(), &parameter_name(index)));
    }
    let mut arguments: Vec<&mut Dynamic> = values.iter_mut().collect();
    context.call_native_fn_raw(name, true, &mut arguments)
}
