//! Keeps the functions of a file from hiding the methods of handles.
//!
//! Rhai prefers a script's function to a built-in one, so with `fn health()` in the file, `server.health()` would call
//! that. But it prefers a method for one type to both. The file therefore gets a `fn Server.health()`, which calls the
//! built-in function.

use rhai::{AST, Dynamic, EvalContext, FnAccess, ImmutableString, Module, ScriptFuncDef, Shared, Span};

use super::file::{take_argument, with_body};
use crate::EngineResult;
use crate::handle::HandleType;
use crate::library::Catalogue;
use crate::rewrite::node;

/// Returns the functions of a file that would hide a method, each with the type that has the method.
pub(super) fn find<'a>(
    catalogue: &Catalogue,
    ast: &'a AST,
) -> impl Iterator<Item = (&'static HandleType, &'a Shared<ScriptFuncDef>)> {
    HandleType::all()
        .flat_map(|handle| ast.iter_fn_def().map(move |function| (handle, function)))
        .filter(|(handle, function)| {
            function.this_type.is_none() && catalogue.has_method(handle, &function.name, function.params.len())
        })
        .filter(|(handle, function)| !defines_method(ast, handle, function))
}

/// Returns whether a file has its own method for a type, with the name and the number of parameters of `function`.
fn defines_method(ast: &AST, handle: &HandleType, function: &ScriptFuncDef) -> bool {
    ast.iter_fn_def().any(|method| {
        method.this_type.as_deref() == Some(handle.name)
            && method.name == function.name
            && method.params.len() == function.params.len()
    })
}

/// Returns the library of a file with a method for each one that a function of the file would hide.
pub(super) fn restore(catalogue: &Catalogue, ast: &AST, mut library: Shared<Module>) -> Shared<Module> {
    for (handle, function) in find(catalogue, ast) {
        let name = function.name.clone();
        let parameters = function.params.clone();
        let body = node::body(Span::NONE, move |context| call_built_in(context, &name, &parameters));
        Shared::make_mut(&mut library).set_script_fn(ScriptFuncDef {
            access: FnAccess::Private,
            this_type: Some(handle.name.into()),
            ..with_body(function, body)
        });
    }
    library
}

/// Executes the body of an added method.
fn call_built_in(context: &mut EvalContext, name: &str, parameters: &[ImmutableString]) -> EngineResult<Dynamic> {
    let mut values = Vec::from_iter(context.this_ptr().map(Dynamic::flatten_clone));
    values.extend(parameters.iter().map(|name| take_argument(context.scope_mut(), name)));

    let mut arguments: Vec<&mut Dynamic> = values.iter_mut().collect();
    let is_receiver_by_reference = true;
    context.call_native_fn_raw(name, is_receiver_by_reference, &mut arguments)
}
