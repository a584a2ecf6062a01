//! `f.name` for a function pointer that is known to be an object.
//!
//! Rhai tries an indexer when a type has no getter of that name. For a function in plain Rhai, these indexers fail as
//! if they did not exist, so that a misspelled name is an error.

use std::any::TypeId;

use rhai::{Dynamic, EvalAltResult, FnPtr, FuncRegistration, Module};

use crate::add_function;
use crate::collections::collection::target_object;
use crate::functions::function_object;
use crate::objects::members;
use crate::objects::properties::{self, INDEX_GETTER, INDEX_SETTER};

/// Adds the indexers, and the getter of the name that the function has in JavaScript.
pub(crate) fn add_indexers(module: &mut Module) {
    let function = TypeId::of::<FnPtr>();
    let any = TypeId::of::<Dynamic>();

    add_function(module, FuncRegistration::new("get$name"), &[function], |ctx, args| {
        function_object::property(&ctx, &args[0], "name")
    });
    add_function(
        module,
        FuncRegistration::new(INDEX_GETTER),
        &[function, any],
        |ctx, args| {
            let is_object = function_object::origin(&ctx, &args[0]).is_some()
                || function_object::existing(&ctx, &args[0]).is_some();
            if is_object || matches!(args[1].to_string().as_str(), "length" | "prototype") {
                return members::of_any(&ctx, args[0].clone(), &args[1]);
            }
            Err(EvalAltResult::ErrorIndexingType("Fn".to_owned(), ctx.call_position()).into())
        },
    );
    add_function(
        module,
        FuncRegistration::new(INDEX_SETTER),
        &[function, any, any],
        |ctx, args| properties::assign(&ctx, &target_object(&ctx, &args[0])?, &args[1], &args[2]).map(Into::into),
    );
}
