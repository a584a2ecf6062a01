//! `target += value` without copying a string.
//!
//! A string can grow in place only if nothing else refers to it, but the target still does while the sum is computed.
//! So the concatenation is deferred until the assignment has released the old value.

use std::any::TypeId;

use agencysh_runtime::DataHandle;
use rhai::{Dynamic, EvalAltResult, FuncRegistration, ImmutableString, Module, RhaiFunc, Shared};

use crate::functions::function_object;
use crate::loader::arangosh_module::ArangoshModule;
use crate::objects::object::JsObject;
use crate::objects::{private_members, properties};
use crate::operators::{add, to_summand};
use crate::text::characters::{self, LONG_TEXT_BYTES};
use crate::values::coercion::to_string;
use crate::{Call, Result, error};

/// The result of `+`. All conversions have been done, so finishing it runs no script and cannot fail.
#[derive(Clone)]
pub(crate) enum Sum {
    /// A sum whose left operand was not a long string, and so was cheap to compute at once.
    Finished(Dynamic),
    /// A long string, and what is yet to be appended to it.
    Deferred { text: ImmutableString, suffix: String },
}

impl Sum {
    /// `left + right`, where `left` may itself be a sum.
    pub(crate) fn of(ctx: &Call, left: Dynamic, right: &Dynamic) -> Result<Self> {
        let left = if left.is::<Self>() {
            left.cast()
        } else {
            Self::Finished(left)
        };
        let (text, mut suffix) = match left {
            Self::Deferred { text, suffix } => (text, suffix),
            Self::Finished(left) if string_bytes(&left) >= LONG_TEXT_BYTES => (to_string(ctx, &left)?, String::new()),
            Self::Finished(left) => {
                let sum = add(ctx, &left, right)?;
                check_length(ctx, string_bytes(&sum))?;
                return Ok(Self::Finished(sum));
            }
        };

        suffix.push_str(&to_string(ctx, &to_summand(ctx, right)?)?);
        check_length(ctx, text.len() + suffix.len())?;
        Ok(Self::Deferred { text, suffix })
    }

    fn finish(self, ctx: &Call) -> Dynamic {
        match self {
            Self::Finished(value) => value,
            Self::Deferred { mut text, suffix } => {
                characters::append(ctx, &mut text, &suffix);
                text.into()
            }
        }
    }

    /// `object[key] = self`
    pub(crate) fn assign_to_member(self, ctx: &Call, object: &Dynamic, key: &Dynamic) -> Result<()> {
        let Some(target) = JsObject::of(object).or_else(|| JsObject::of(&function_object::holder(ctx, object))) else {
            check_not_rhai_data(ctx, object)?;
            return Err(properties::no_properties(ctx, "set", object, &to_string(ctx, key)?));
        };

        // Clearing the member releases its reference to the string, which can then grow in place.
        if matches!(self, Self::Deferred { .. }) && stores_string(&target, key) {
            properties::set(ctx, &target, key, Dynamic::UNIT)?;
        }
        properties::set(ctx, &target, key, self.finish(ctx))
    }
}

/// Returns 0 for a value that is not a string.
fn string_bytes(value: &Dynamic) -> usize {
    value.as_immutable_string_ref().map_or(0, |text| text.len())
}

/// Returns whether a member is a string that can be replaced without running a script, such as a setter.
fn stores_string(object: &JsObject, key: &Dynamic) -> bool {
    let stored = match properties::to_index(key) {
        Some(index) => object
            .element(index)
            .or_else(|| object.own_property(&index.to_string())),
        None => key.as_immutable_string_ref().ok().and_then(|name| {
            object
                .own_property(&name)
                .or_else(|| private_members::stored(object, &name))
        }),
    };
    stored.is_some_and(|value| value.is_string()) && ArangoshModule::of(object).is_none()
}

/// Applies the limit for strings, since the engine does not see those inside of a sum or an object.
fn check_length(ctx: &Call, bytes: usize) -> Result<()> {
    let limit = ctx.engine().max_string_size();
    // Rhai reports 0 if there is no limit.
    if limit > 0 && bytes > limit {
        return Err(EvalAltResult::ErrorDataTooLarge("Length of string".to_owned(), ctx.call_position()).into());
    }
    Ok(())
}

/// Fails for Rhai's containers: a function gets only a copy of them, and their `+=` has another meaning.
pub(crate) fn check_not_rhai_data(ctx: &Call, value: &Dynamic) -> Result<()> {
    if value.is_array() || value.is_map() || value.is_blob() {
        let message = "JavaScript's += cannot change an array or map of Rhai: convert it with js::list or js::object";
        return Err(error::unsupported(ctx, message));
    }
    Ok(())
}

/// Adds `variable += sum`, which replaces the value of the variable with the sum.
pub(crate) fn add_operator(module: &mut Module) {
    fn assign(ctx: Option<Call>, args: &mut [&mut Dynamic]) -> Result {
        let sum = args[1].take().try_cast::<Sum>();
        let (ctx, sum) = ctx.zip(sum).ok_or("+= needs the result of js::appended")?;

        // The variable has to release its reference to the string first, or appending would copy it.
        let variable = &mut *args[0];
        drop(variable.take());
        *variable = sum.finish(&ctx);
        Ok(Dynamic::UNIT)
    }

    // An overload for any target is not enough. Strings and objects already have a `+=` that takes any value, and Rhai
    // would prefer that one.
    for target in [
        TypeId::of::<ImmutableString>(),
        TypeId::of::<DataHandle>(),
        TypeId::of::<Dynamic>(),
    ] {
        let function = RhaiFunc::Method {
            func: Shared::new(assign),
            has_context: true,
            is_pure: false,
            const_compat: false,
            is_volatile: true,
        };
        let registration = FuncRegistration::new("+=").in_global_namespace();
        registration.set_into_module_raw(module, [target, TypeId::of::<Sum>()], function);
    }
}
