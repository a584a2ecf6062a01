//! `value.name` for strings, numbers, booleans and function pointers.
//!
//! Rhai tries an indexer when a type has no getter of that name. These indexers answer as JavaScript does if the code
//! is JavaScript that is run. In a Rhai file they fail as if they did not exist, so that a misspelled name is an error.

use std::any::TypeId;

use agencysh_runtime::link::{calling_file, written_name};
use rhai::{Dynamic, Engine, EvalAltResult, FnPtr, FuncRegistration, Module};

use crate::coercion::type_of;
use crate::collection::target_object;
use crate::properties::{self, INDEX_GETTER, INDEX_SETTER};
use crate::{Call, Result, add_function, function_object, members};

/// Adds the indexers.
pub(crate) fn add_indexers(module: &mut Module) {
    let (function, any) = (TypeId::of::<FnPtr>(), TypeId::of::<Dynamic>());

    // Rhai refuses an indexer for strings or integers. One for all types is tried after all others.
    add_function(module, FuncRegistration::new(INDEX_GETTER), &[any, any], |ctx, args| {
        check_javascript(&ctx, &args[0], &args[1])?;
        members::of_any(&ctx, args[0].clone(), &args[1])
    });
    add_function(
        module,
        FuncRegistration::new(INDEX_SETTER),
        &[function, any, any],
        |ctx, args| {
            check_javascript(&ctx, &args[0], &args[1])?;
            properties::assign(&ctx, &target_object(&ctx, &args[0])?, &args[1], &args[2]).map(Into::into)
        },
    );
}

/// Replaces Rhai's getter for the name of a function pointer, which would hide the indexer.
pub(crate) fn register_name_getter(engine: &mut Engine) {
    engine.register_fn("get$name", |ctx: Call, pointer: &mut FnPtr| -> Result {
        let function = pointer.clone().into();
        if is_javascript(&ctx, &function) {
            return function_object::property(&ctx, &function, "name");
        }
        Ok(written_name(pointer.fn_name()).into())
    });
}

/// Returns whether the calling code is JavaScript, or the value is a function that is known to be an object.
fn is_javascript(ctx: &Call, value: &Dynamic) -> bool {
    calling_file(ctx).is_some_and(|file| file.translation().is_some())
        || function_object::origin(ctx, value).is_some()
        || function_object::existing(ctx, value).is_some()
}

/// Fails with Rhai's error for a missing indexer, unless [`is_javascript`] holds for a primitive or function.
fn check_javascript(ctx: &Call, value: &Dynamic, key: &Dynamic) -> Result<()> {
    if !matches!(type_of(value), "undefined" | "object") && is_javascript(ctx, value) {
        return Ok(());
    }
    let [value, key] = [value, key].map(|part| ctx.engine().map_type_name(part.type_name()));
    Err(EvalAltResult::ErrorIndexingType(format!("{value} [{key}]"), ctx.call_position()).into())
}
