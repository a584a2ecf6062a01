//! The functions that the embedding program has added under a name, as a module for `require`.
//!
//! They know nothing of JavaScript, so their arguments and results are converted as those of the agency manager are.

use std::collections::BTreeSet;

use rhai::{Caches, Dynamic, EvalContext, Module, Scope};

use crate::functions::function::Function;
use crate::objects::handles::from_rhai;
use crate::objects::object::{JsObject, ObjectKind};
use crate::values::convert::{Undefined, to_manager};
use crate::{Call, Result, error};

/// Returns an object with the functions, constants and sub-modules of the module that Rhai calls `namespace`.
pub(super) fn object_of(ctx: &Call, namespace: &str, module: &Module) -> Result<JsObject> {
    let object = JsObject::new(ObjectKind::Plain);
    // Rhai lists native functions only as signatures.
    let signatures = module.gen_fn_signatures_with_mapper(Into::into);
    let names: BTreeSet<String> = signatures
        .filter_map(|signature| Some(signature.split_once('(')?.0.to_owned()))
        .filter(|name| rhai::is_valid_identifier(name))
        .collect();
    for name in names {
        object.insert(
            name.as_str(),
            Function::OfHost(format!("{namespace}::{name}")).into_value(),
        );
    }

    for (name, value) in module.iter_var() {
        object.insert(name, from_rhai(ctx, value.clone())?);
    }
    for (name, inner) in module.iter_sub_modules() {
        object.insert(name, object_of(ctx, &format!("{namespace}::{name}"), inner)?.into());
    }
    Ok(object)
}

/// Calls the function with a path such as `rig::build`.
pub(crate) fn call(ctx: &Call, path: &str, mut arguments: Vec<Dynamic>) -> Result {
    // JavaScript passes on an argument that it was not given itself as `undefined`.
    while arguments.last().is_some_and(Dynamic::is_unit) {
        arguments.pop();
    }

    let mut scope = Scope::new();
    let mut variables = Vec::new();
    for (argument, number) in arguments.into_iter().zip(1..) {
        let value = to_manager(ctx, argument, &format!("argument {number}"), Undefined::Refused)?;
        variables.push(format!("argument_{number}"));
        scope.push_dynamic(format!("argument_{number}"), value);
    }

    // Only an expression can name a namespace. It runs in the caller's state, which callbacks need.
    let text = format!("{path}({})", variables.join(", "));
    let compiled = ctx.engine().compile_expression_with_scope(&scope, &text);
    let compiled = compiled.map_err(|_| error::type_error(ctx, &format!("{path} has a name that Rhai reserves")))?;
    let expression = rhai::Expr::Stmt(Box::new(rhai::StmtBlock::new(
        compiled.statements().iter().cloned(),
        ctx.call_position(),
        ctx.call_position(),
    )));

    let mut global = ctx.global_runtime_state().clone();
    let mut caches = Caches::new();
    let mut context = EvalContext::new(ctx.engine(), &mut global, &mut caches, &mut scope, None);
    let result = context
        .eval_expression_tree(&(&expression).into())
        .map_err(|mut error| {
            error.set_position(ctx.call_position());
            error
        })?;
    from_rhai(ctx, result)
}
