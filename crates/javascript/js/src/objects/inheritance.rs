//! The prototype of a value, and the objects that `Object(value)` wraps around primitive values.

use rhai::Dynamic;

use crate::collections::collection::{member, own_entries};
use crate::functions::function_object::holder;
use crate::objects::class::class_name;
use crate::objects::object::{JsObject, ObjectKind};
use crate::objects::properties;
use crate::values::coercion::is_primitive;
use crate::values::convert::{to_js, to_object};
use crate::values::null::{is_null, null};
use crate::{Call, Result, builtins, error};

/// The hidden property in which a wrapper keeps its value.
const PRIMITIVE: &str = "[[PrimitiveValue]]";

/// `Object(value)` for a value other than `null` and `undefined`.
pub(crate) fn wrap(ctx: &Call, value: Dynamic) -> Result {
    let value = to_js(value);
    if !is_primitive(&value) {
        return Ok(value);
    }

    let wrapper = JsObject::with_properties(ObjectKind::Plain, own_entries(ctx, &value)?.into_iter().collect());
    set_prototype(ctx, &wrapper, &prototype_of(ctx, &value)?)?;
    if value.is_string() {
        wrapper.insert_hidden("length", member(ctx, &value, &"length".into())?);
    }
    wrapper.insert_hidden(PRIMITIVE, value);
    Ok(wrapper.into())
}

/// The inverse of [`wrap`]. Returns other values unchanged.
pub(crate) fn unwrapped(value: Dynamic) -> Dynamic {
    JsObject::of(&value)
        .and_then(|wrapper| wrapper.own_property(PRIMITIVE))
        .unwrap_or(value)
}

/// The built-in class that has created an object, such as `TypeError`.
pub(crate) fn built_in_class(object: &JsObject) -> &'static str {
    let of_error = error::name_of(object).and_then(|name| builtins::error_class(&name));
    of_error.unwrap_or_else(|| object.class_name())
}

/// Returns whether an object lacks even the members of `Object.prototype`, as after `Object.create(null)`.
pub(crate) fn is_bare(object: &JsObject) -> bool {
    let root = object.prototype_chain().last();
    root.as_ref()
        .unwrap_or(object)
        .with(|content| content.has_null_prototype)
}

/// `Object.getPrototypeOf(value)` for a value other than `null` and `undefined`.
pub(crate) fn prototype_of(ctx: &Call, value: &Dynamic) -> Result {
    let class = match JsObject::of(value) {
        Some(object) if let Some(prototype) = object.prototype() => return Ok(prototype.into()),
        Some(object) if is_bare(&object) => return Ok(null()),
        Some(object) => built_in_class(&object),
        None => class_name(value),
    };

    let prototype = builtins::value(ctx, &format!("{class}.prototype"))?;
    // `Object.prototype` ends the chain.
    Ok(if JsObject::of(&prototype) == JsObject::of(value) {
        null()
    } else {
        prototype
    })
}

/// `Object.setPrototypeOf(object, prototype)`
pub(crate) fn set_prototype(ctx: &Call, object: &JsObject, prototype: &Dynamic) -> Result<()> {
    let parent = checked_prototype(ctx, prototype)?;
    properties::check_not_frozen(ctx, object)?;
    crate::builtins::replacement::check_prototype(ctx, object)?;

    let mut ancestors = std::iter::successors(parent.clone(), JsObject::prototype);
    if ancestors.any(|ancestor| ancestor == *object) {
        return Err(error::type_error(ctx, "an object cannot inherit from itself"));
    }

    // Return the old prototype from the closure, so that it is dropped after the lock is released.
    object.with(|content| {
        content.has_null_prototype = parent.is_none();
        std::mem::replace(&mut content.prototype, parent)
    });
    Ok(())
}

/// The object that is given as a prototype; `None` for `null`.
pub(crate) fn checked_prototype(ctx: &Call, prototype: &Dynamic) -> Result<Option<JsObject>> {
    match to_object(&holder(ctx, prototype)) {
        None if !is_null(prototype) => Err(error::type_error(ctx, "a prototype must be an object or null")),
        object => Ok(object),
    }
}

/// `object.__proto__ = value`, which ignores primitive values.
pub(crate) fn assign_prototype(ctx: &Call, object: &JsObject, value: &Dynamic) -> Result<()> {
    // Rhai writes the prototype back after `object.__proto__.f()`.
    let current = prototype_of(ctx, &object.clone().into())?;
    let is_ignored = is_primitive(value) && !is_null(value);
    if is_ignored || JsObject::of(&current) == JsObject::of(value) {
        return Ok(());
    }
    set_prototype(ctx, object, value)
}
