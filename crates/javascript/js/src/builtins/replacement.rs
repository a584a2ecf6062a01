//! Changes to built-in objects and modules that translated code would not see.
//!
//! The translator turns `Math.floor(x)` into `js::floor(x)`, and `port` turns `db._drop(name)` into `db::_drop(name)`.
//! Neither looks at an object. A script can still get hold of that object and replace the member in ways that no
//! analysis finds, so the object checks each change when it happens, and aborts the run if the change would be ignored.

use rhai::{Dynamic, ImmutableString};

use crate::functions::function::get_property;
use crate::loader::{bound_globals, globals, modules, replacements};
use crate::objects::object::JsObject;
use crate::values::coercion::is_primitive;
use crate::values::equality::same_value_zero;
use crate::{Call, Result, error, run_of};

/// The owner of an object whose members translated code may use directly, without looking at the object.
#[derive(Clone)]
pub(crate) enum ObjectOwner {
    /// The built-in name with this path.
    BuiltIn(ImmutableString),
    /// The file with this name.
    Module(ImmutableString),
    /// The global object.
    Global,
}

/// Aborts the run if the member `name` must not get this `value`, which is `()` for a removal.
///
/// The rule depends on the owner:
///
/// * A built-in may get new members, unless it is a prototype. Its existing members must stay.
/// * The global object may change, as long as each file sees the change.
/// * For a module, the change is passed on to `replacements::replace_member`, unless the member is an alias.
pub(crate) fn check(ctx: &Call, object: &JsObject, name: &ImmutableString, value: &Dynamic) -> Result<()> {
    let Some(owner) = owner_of(object) else {
        return Ok(());
    };
    let is_own = object.own_property(name).is_some();

    // Rhai writes a member back after a change inside of it, so the same value is no replacement.
    let former = match &owner {
        ObjectOwner::Global if globals::PERMANENT_NAMES.contains(&name.as_str()) => get_property(ctx, object, name)?,
        ObjectOwner::Global if globals::is_built_in(name) => return check_built_in_name(ctx, object, name, value),
        ObjectOwner::Global if is_own => return Ok(()),
        ObjectOwner::Module(_) if !is_own => Dynamic::UNIT,
        _ => get_property(ctx, object, name)?,
    };
    if same_value_zero(&former, value) {
        return Ok(());
    }

    let member = match owner {
        ObjectOwner::BuiltIn(path) if is_own || path.ends_with(".prototype") => format!("{path}.{name}"),
        ObjectOwner::BuiltIn(_) => return Ok(()),
        ObjectOwner::Global if globals::PERMANENT_NAMES.contains(&name.as_str()) => name.to_string(),
        ObjectOwner::Global if former.is_unit() => return Ok(()),
        // A name such as `exit` is a member of the module that defines it.
        ObjectOwner::Global => {
            let initial = JsObject::of(&modules::require(ctx, globals::MODULE)?);
            return initial.map_or(Ok(()), |module| check(ctx, &module, name, value));
        }
        // The translator takes `internal.db` for the module of `db`.
        ObjectOwner::Module(_) if is_alias(object, &former) => format!("the member {name} of this module"),
        ObjectOwner::Module(file) => {
            return replacements::replace_member(ctx, &file, name, former, value);
        }
    };
    let message =
        format!("a new value for {member} has no translation: use a variable or function of your own instead");
    Err(error::unsupported(ctx, &message))
}

/// As [`check`], for the removal of a member.
pub(crate) fn check_removal(ctx: &Call, object: &JsObject, name: &str) -> Result<()> {
    check(ctx, object, &name.into(), &Dynamic::UNIT)?;
    if matches!(owner_of(object), Some(ObjectOwner::Global)) {
        globals::forget_original(&*run_of(ctx)?, name);
    }
    Ok(())
}

fn check_built_in_name(ctx: &Call, object: &JsObject, name: &str, value: &Dynamic) -> Result<()> {
    let original = globals::predefined_value(ctx, name)?;
    // The files have been checked for the current value, unless a mock takes the place of a primitive.
    let is_like_current = object
        .own_property(name)
        .is_some_and(|current| !is_primitive(&current) || is_primitive(value));
    if is_same_global(name, &original, value) || (is_like_current && globals::is_replaced(&*run_of(ctx)?, name)) {
        return Ok(());
    }
    bound_globals::check_replacement(ctx, name, value)
}

/// Returns whether a value leaves a global name as it was. underscore is lodash with some other names, so scripts may
/// put either into `_`.
pub(crate) fn is_same_global(name: &str, original: &Dynamic, value: &Dynamic) -> bool {
    same_value_zero(original, value) || (name == "_" && is_lodash(value))
}

/// Aborts the run if the object must not get another prototype.
pub(crate) fn check_prototype(ctx: &Call, object: &JsObject) -> Result<()> {
    let Some(ObjectOwner::BuiltIn(path)) = owner_of(object) else {
        return Ok(());
    };
    let message = format!("a new prototype for {path} has no translation: use an object of your own instead");
    Err(error::unsupported(ctx, &message))
}

fn owner_of(object: &JsObject) -> Option<ObjectOwner> {
    object.with(|content| content.owner.clone())
}

fn is_lodash(value: &Dynamic) -> bool {
    let owner = JsObject::of(value).as_ref().and_then(owner_of);
    matches!(owner, Some(ObjectOwner::BuiltIn(path)) if path == "lodash" || path == "underscore")
}

/// Returns whether the member of one of arangosh's modules is another module or a built-in name.
fn is_alias(module: &JsObject, member: &Dynamic) -> bool {
    module.with(|content| content.module.is_some()) && JsObject::of(member).as_ref().and_then(owner_of).is_some()
}
