//! The private members of classes, such as `#password`.
//!
//! A translation reads and writes them like properties, under keys of a reserved form. They are stored apart from the
//! properties, so nothing that lists, prints or compares those can see them.

use rhai::{Dynamic, EvalAltResult, ImmutableString};

use crate::functions::function::call;
use crate::objects::object::{Accessor, JsObject};
use crate::{Call, Result, error};

const KEY_START: &str = "[[private ";
const CLASS_END: &str = "]]";

/// A private method. Unlike a field that holds a function, it cannot be replaced.
#[derive(Clone)]
pub(crate) struct PrivateMethod(pub(crate) Dynamic);

/// Returns the key of a private member, such as `[[private Login]]#password`.
pub fn key(class: &str, name: &str) -> String {
    format!("{KEY_START}{class}{CLASS_END}{name}")
}

/// Returns the name, with its `#`, if a key is that of a private member.
pub fn name_of(key: &str) -> Option<&str> {
    Some(key.strip_prefix(KEY_START)?.split_once(CLASS_END)?.1)
}

/// Returns a value as a string if it is the key of a private member.
pub(crate) fn as_key(value: &Dynamic) -> Option<ImmutableString> {
    let key = value.read_lock::<ImmutableString>()?;
    name_of(&key)?;
    Some(ImmutableString::clone(&key))
}

/// Gives an object a member of its class, which may be private or public.
pub(crate) fn add_member(object: &JsObject, key: ImmutableString, value: Dynamic) {
    if name_of(&key).is_none() {
        return object.insert(key, value);
    }
    object.with(|content| content.private.get_or_insert_default().insert(key, value));
}

/// Returns a private member as it is stored. Private members are not inherited.
pub(crate) fn stored(object: &JsObject, key: &str) -> Option<Dynamic> {
    object.with(|content| content.private.as_ref()?.get(key).cloned())
}

/// `owner.#name`
pub(crate) fn get(ctx: &Call, owner: &Dynamic, key: &str) -> Result {
    let member = JsObject::of(owner).and_then(|object| stored(&object, key));
    let member = member.ok_or_else(|| access_error(ctx, key, "is read from a value that is not of its class"))?;

    if let Some(accessor) = member.clone().try_cast::<Accessor>() {
        let getter = accessor.getter.ok_or_else(|| access_error(ctx, key, "has no getter"))?;
        return call(ctx, &getter, Some(owner), Vec::new());
    }
    Ok(member
        .clone()
        .try_cast::<PrivateMethod>()
        .map_or(member, |method| method.0))
}

/// `object.#name = value`, which also works on a frozen object.
pub(crate) fn set(ctx: &Call, object: &JsObject, key: ImmutableString, value: Dynamic) -> Result<()> {
    let member = stored(object, &key);
    let member = member.ok_or_else(|| access_error(ctx, &key, "is written to an object that is not of its class"))?;
    if member.is::<PrivateMethod>() {
        return Err(access_error(ctx, &key, "is a method, and cannot be replaced"));
    }

    if let Some(accessor) = member.try_cast::<Accessor>() {
        let setter = accessor
            .setter
            .ok_or_else(|| access_error(ctx, &key, "has no setter"))?;
        return call(ctx, &setter, Some(&object.clone().into()), vec![value]).map(drop);
    }
    add_member(object, key, value);
    Ok(())
}

fn access_error(ctx: &Call, key: &str, reason: &str) -> Box<EvalAltResult> {
    let name = name_of(key).unwrap_or(key);
    error::type_error(ctx, &format!("the private member {name} {reason}"))
}
