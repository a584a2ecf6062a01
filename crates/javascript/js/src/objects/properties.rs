//! Property access: what Rhai calls for `object.name`, `object[key]`, `in`, `for`, and operators with objects.
//!
//! The first part of this file registers those functions with the engine. The second part implements them: `get`,
//! `set` and `delete` handle elements and the properties with a special meaning, such as `length` and `__proto__`.
//!
//! Rhai assumes that a getter returns a copy. So after `object.a.b = 1` or `object.a.push(1)`, it assigns the value to
//! `object.a` again. JavaScript has no such *write-back*, so assigning an unchanged value must neither fail nor shadow
//! an inherited property.

use std::any::TypeId;
use std::sync::LazyLock;

use agencysh_runtime::rewrite::is_empty_write_back;
use agencysh_runtime::tree::of_tree;
use agencysh_runtime::{DataHandle, to_plain};
use rhai::{Dynamic, Engine, EvalAltResult, FuncRegistration, INT, ImmutableString, Module, Shared};

use crate::builtins::{self, buffer, replacement};
use crate::collections::holes::hole;
use crate::collections::iteration::PendingLoop;
use crate::collections::{collection, list_iterators, rhai_collections};
use crate::functions::function::{Function, get_property, invoke, set_property};
use crate::functions::{function_members, function_object};
use crate::loader::arangosh_module::has_property;
use crate::objects::class::class_of;
use crate::objects::constructors::{checked_length, too_long};
use crate::objects::object::{JsObject, ObjectKind, array_index};
use crate::objects::prototypes::{BuiltinMethod, lacks_method};
use crate::objects::{handles, inheritance, private_members};
use crate::operators::OPERATORS;
use crate::text::characters::Characters;
use crate::values::coercion::{as_number, primitive_to_string, to_string};
use crate::values::convert::{from_len, to_js};
use crate::values::deep::is_equal;
use crate::values::equality::same_value_zero;
use crate::{Call, MAX_ARRAY_LENGTH, Result, add_function, arg, check_size, error};

/// The engine's name for `object[key] = value`.
///
/// A setter registered in the usual way rejects constants, but JavaScript allows changes to an object in a `const`.
pub(crate) const INDEX_SETTER: &str = "index$set$";

/// The engine's name for `object[key]`.
pub(crate) const INDEX_GETTER: &str = "index$get$";

/// Functions that Rhai calls implicitly: name, number of arguments, action.
type Implicit = (&'static str, usize, fn(&Call, &JsObject, &[Dynamic]) -> Result);

const IMPLICIT: [Implicit; 9] = [
    (INDEX_GETTER, 1, |ctx, object, args| get(ctx, object, &args[0])),
    (INDEX_SETTER, 2, |ctx, object, args| {
        assign(ctx, object, &args[0], &args[1]).map(Into::into)
    }),
    // Rhai defines these for all values, so they have to be overridden for objects.
    ("get$tag", 0, |ctx, object, _| get_property(ctx, object, "tag")),
    ("set$tag", 1, |ctx, object, args| {
        set_property(ctx, object, "tag".into(), to_js(args[0].clone())).map(Into::into)
    }),
    // Lists have these properties of arrays only after a dot, which is not how translated code reads them.
    ("get$is_empty", 0, |ctx, object, _| match object.array_len() {
        Some(length) => Ok((length == 0).into()),
        None => get_property(ctx, object, "is_empty"),
    }),
    ("get$len", 0, |ctx, object, _| {
        get_property(ctx, object, len_key(object))
    }),
    ("contains", 1, |ctx, object, args| contains(ctx, object, &args[0])),
    ("to_string", 0, |ctx, object, _| to_text(ctx, object, "to_string")),
    ("to_debug", 0, |ctx, object, _| to_text(ctx, object, "to_debug")),
];

/// The property that `object.len` stands for.
fn len_key(object: &JsObject) -> &'static str {
    if object.is_array() { "length" } else { "len" }
}

/// Returns whether a method call reaches a function of [`IMPLICIT`].
pub(crate) fn is_implicit(name: &str, arguments: usize) -> bool {
    IMPLICIT
        .iter()
        .any(|(known, count, _)| *known == name && *count == arguments)
}

/// Converts an object to a string, preferring its own method if it has one with the Rhai name `method`.
fn to_text(ctx: &Call, object: &JsObject, method: &str) -> Result {
    let value = object.clone().into();
    match invoke(ctx, object, method, &[])? {
        Some(result) => Ok(result),
        None if method == "to_debug" && rhai_collections::is_collection(&value) => {
            let is_ref_mut = true;
            ctx.call_native_fn_raw(method, is_ref_mut, &mut [&mut to_plain(&value)])
        }
        None => to_string(ctx, &value).map(Into::into),
    }
}

/// Handles an implicit call whose receiver, `args[0]`, is `null`.
fn on_null(ctx: &Call, name: &str, args: &[Dynamic]) -> Result {
    let (action, key) = match name {
        "to_string" | "to_debug" => return Ok("null".into()),
        _ if let Some(key) = name.strip_prefix("get$") => ("read", key.into()),
        _ if let Some(key) = name.strip_prefix("set$") => ("set", key.into()),
        INDEX_SETTER => ("set", to_string(ctx, &args[1])?),
        _ => ("read", to_string(ctx, &args[1])?),
    };
    Err(no_properties(ctx, action, &args[0], &key))
}

/// The error for a property of a value that cannot have it, such as `null`.
pub(crate) fn no_properties(ctx: &Call, action: &str, value: &Dynamic, key: &str) -> Box<EvalAltResult> {
    error::type_error(ctx, &error::no_property(action, &primitive_to_string(value), key))
}

/// Fails for a frozen object, as JavaScript's strict mode does.
pub(crate) fn check_not_frozen(ctx: &Call, object: &JsObject) -> Result<()> {
    if object.is_frozen() {
        return Err(error::type_error(ctx, "a frozen object cannot be changed"));
    }
    Ok(())
}

/// Has to precede each method that changes the elements of a list.
pub(crate) fn prepare_list_change(ctx: &Call, list: &JsObject) -> Result<()> {
    check_not_frozen(ctx, list)?;
    drop(list.with(list_iterators::detach));
    Ok(())
}

/// Returns the implicit functions, the operators and the iterator of objects.
fn module() -> Shared<Module> {
    let object = TypeId::of::<DataHandle>();
    let any = TypeId::of::<Dynamic>();
    let mut module = Module::new();

    for (name, count, action) in IMPLICIT {
        let types = [vec![object], vec![any; count]].concat();
        let registration = FuncRegistration::new(name).in_global_namespace();
        add_function(&mut module, registration, &types, move |ctx, args| {
            match JsObject::of(&args[0]) {
                Some(object) => action(&ctx, &object, &args[1..]),
                None => on_null(&ctx, name, &args),
            }
        });
    }

    for (name, operator) in OPERATORS {
        for types in [[object, any], [any, object], [object, object]] {
            let registration = FuncRegistration::new(name).in_global_namespace();
            add_function(&mut module, registration, &types, move |ctx, args| {
                operator(&ctx, arg(&args, 0), arg(&args, 1))
            });
        }
    }

    add_equality_operators(&mut module);
    crate::operators::append::add_operator(&mut module);
    function_members::add_indexers(&mut module);
    for iterable in [TypeId::of::<DataHandle>(), TypeId::of::<PendingLoop>()] {
        module.set_iter_result(iterable, |value| collection::elements(&value));
    }
    module.into()
}

/// Adds `==` and `!=` for an object and any other value.
fn add_equality_operators(module: &mut Module) {
    let object = TypeId::of::<DataHandle>();
    let any = TypeId::of::<Dynamic>();

    for (name, wants_equal) in [("==", true), ("!=", false)] {
        for types in [[object, object], [object, any], [any, object]] {
            add_function(module, FuncRegistration::new(name), &types, move |ctx, args| {
                Ok((is_equal_in_rhai(&ctx, &args[0], &args[1])? == wants_equal).into())
            });
        }
    }
}

/// Two objects are compared by identity. Rhai's arrays, maps and trees have no identity, so an object is compared with
/// them by its contents. A wrapper is compared as its handle is.
fn is_equal_in_rhai(ctx: &Call, left: &Dynamic, right: &Dynamic) -> Result<bool> {
    let either = |test: fn(&Dynamic) -> bool| test(left) || test(right);
    if left.is::<DataHandle>() && right.is::<DataHandle>() {
        Ok(same_value_zero(left, right))
    } else if either(|value| value.is_array() || value.is_map() || of_tree(value).is_some()) {
        Ok(is_equal(left, right))
    } else if either(|value| handles::handle_in(value).is_some()) {
        let operands = (handles::unwrapped(left.clone()), handles::unwrapped(right.clone()));
        ctx.call_native_fn("==", operands)
    } else {
        Ok(false)
    }
}

/// Lets `engine` read and write properties of objects, compare them, and loop over them.
pub(crate) fn register(engine: &mut Engine) {
    static MODULE: LazyLock<Shared<Module>> = LazyLock::new(module);

    engine
        .register_type_with_name::<DataHandle>("Object")
        .register_get("length", |ctx: Call, text: &mut ImmutableString| {
            Characters::of(&ctx, text).count() as INT
        })
        .register_global_module(Shared::clone(&MODULE));
}

/// Converts a key to an array index.
pub(crate) fn to_index(key: &Dynamic) -> Option<usize> {
    if let Ok(index) = key.as_int() {
        return index.try_into().ok();
    }
    if let Some(text) = key.read_lock::<ImmutableString>() {
        return array_index(&text).and_then(|index| index.try_into().ok());
    }
    let number = as_number(key)?;
    let is_index = number >= 0.0 && number.fract() == 0.0;
    if is_index { Some(number as usize) } else { None }
}

/// `object[key]`; `()` for missing properties.
pub(crate) fn get(ctx: &Call, object: &JsObject, key: &Dynamic) -> Result {
    if let Some(index) = to_index(key)
        && object.indexed_len().is_some()
    {
        return Ok(object.element(index).unwrap_or_default());
    }
    if let Some(key) = private_members::as_key(key) {
        return private_members::get(ctx, &object.clone().into(), &key);
    }
    if key.is::<std::ops::Range<rhai::INT>>() || key.is::<std::ops::RangeInclusive<rhai::INT>>() {
        return Err(rhai_collections::needs_plain(ctx, "a range is not an index"));
    }

    let name = to_string(ctx, key)?;
    let value = get_property(ctx, object, &name)?;
    if value.is_unit()
        && let Some(handle) = handles::handle_of(object)
    {
        // As in Rhai, a member that a handle lacks is an error, which suggests the right one.
        return handles::property(ctx, handle, &name);
    }
    Ok(value)
}

/// Like [`set`], but ignores the write-back of `object.a` that Rhai performs after `object.a.b = 1`.
pub(crate) fn assign(ctx: &Call, object: &JsObject, key: &Dynamic, value: &Dynamic) -> Result<()> {
    if is_empty_write_back(key, value) {
        return Ok(());
    }

    // A write-back would throw for a frozen object, and would turn an inherited member into an own one.
    let may_be_inherited = value.is::<DataHandle>() && object.prototype().is_some();
    if may_be_inherited || object.is_frozen() {
        let known = if object.is_array() {
            Some(get(ctx, object, key)?)
        } else {
            object.property(&to_string(ctx, key)?)
        };
        if known.is_some_and(|known| same_value_zero(&known, value)) {
            return Ok(());
        }
    }

    set(ctx, object, key, value.clone())
}

/// `object[key] = value`; an array grows up to the index.
pub(crate) fn set(ctx: &Call, object: &JsObject, key: &Dynamic, value: Dynamic) -> Result<()> {
    let value = to_js(value);
    if let Some(key) = private_members::as_key(key) {
        return private_members::set(ctx, object, key, value);
    }
    check_not_frozen(ctx, object)?;

    match to_index(key) {
        Some(index) if object.is_array() => set_element(ctx, object, index, value),
        Some(index) if object.class_name() == "Buffer" => set_byte(ctx, object, index, &value),
        _ => set_named(ctx, object, to_string(ctx, key)?, value),
    }
}

/// The part of `set` for all but private members and the elements of arrays and buffers. Some names change more than a
/// property.
fn set_named(ctx: &Call, object: &JsObject, name: ImmutableString, value: Dynamic) -> Result<()> {
    if name == "length" && object.is_array() {
        let length = checked_length(ctx, &value)?;
        object.with_elements(|elements| elements.resize(length, hole()));
        return check_size(ctx, object);
    }

    if name == "__proto__" && object.property(&name).is_none() && !inheritance::is_bare(object) {
        return inheritance::assign_prototype(ctx, object, &value);
    }
    // Rhai writes a property back after a call of one of its methods, so the same value is no error.
    if changes_read_only_property(object, &name, &value) {
        let message = format!("assigning to the read-only property '{name}' has no translation: make it writable");
        return Err(error::unsupported(ctx, &message));
    }

    replacement::check(ctx, object, &name, &value)?;
    if name == "prototype"
        && let Some(class) = class_of(&object.clone().into())
        && let Some(prototype) = JsObject::of(&value)
    {
        class.set_prototype(prototype);
        return Ok(());
    }

    // Scripts fill in an empty `ArangoError`, whose `message` follows its `errorMessage`.
    if name == "errorMessage" && error::is_arango_error(object) {
        object.insert("message", value.clone());
    }

    set_property(ctx, object, name, value)?;
    check_size(ctx, object)
}

fn changes_read_only_property(object: &JsObject, name: &str, value: &Dynamic) -> bool {
    object.with(|content| content.read_only.contains(name))
        && object
            .own_property(name)
            .is_some_and(|known| !same_value_zero(&known, value))
}

fn set_element(ctx: &Call, array: &JsObject, index: usize, value: Dynamic) -> Result<()> {
    if index >= MAX_ARRAY_LENGTH {
        return Err(too_long(ctx));
    }
    drop(array.with(list_iterators::detach));
    array.with_elements(|elements| {
        if index >= elements.len() {
            elements.resize(index + 1, hole());
        }
        elements[index] = value;
    });
    check_size(ctx, array)
}

/// Writes a byte of a buffer. A buffer does not grow, so an index past its end is ignored.
fn set_byte(ctx: &Call, object: &JsObject, index: usize, value: &Dynamic) -> Result<()> {
    let byte = buffer::to_byte(ctx, value)?;
    buffer::with_bytes(object, |bytes| {
        if let Some(place) = bytes.get_mut(index) {
            *place = byte;
        }
    });
    Ok(())
}

/// `delete object[name]`; in an array, that leaves a hole.
pub(crate) fn delete(ctx: &Call, object: &JsObject, name: &str) -> Result<()> {
    check_not_frozen(ctx, object)?;
    replacement::check_removal(ctx, object, name)?;
    object.with(|content| match (&mut content.kind, array_index(name)) {
        (ObjectKind::Array(elements), Some(index)) => {
            if let Some(element) = elements.get_mut(index as usize) {
                *element = hole();
            }
        }
        _ => {
            content.hidden.remove(name);
            content.read_only.remove(name);
            content.properties.remove(name);
        }
    });
    Ok(())
}

/// `Object.hasOwn(object, name)`
pub(crate) fn has_own(object: &JsObject, name: &str) -> bool {
    let has_element = |index: u32| object.present_element(index as usize).is_some();
    let is_of_array =
        object.indexed_len().is_some() && (name == "length" || array_index(name).is_some_and(has_element));
    is_of_array || object.own_property(name).is_some()
}

/// A property that all values of a built-in class have: a method, or the class itself.
pub(crate) fn inherited(ctx: &Call, class: &'static str, name: &str) -> Result {
    if name == "constructor" {
        return builtins::value(ctx, class);
    }
    if lacks_method(class, name) {
        return Ok(Function::Missing(format!("{class}.prototype.{name}")).into_value());
    }
    let method = BuiltinMethod::find(class, name);
    Ok(method
        .map(|method| Function::Method(method).into_value())
        .unwrap_or_default())
}

/// Looks up a built-in property, as opposed to one that the script has assigned.
pub(crate) fn built_in(ctx: &Call, object: &JsObject, name: &str) -> Result {
    if name == "__proto__" && !inheritance::is_bare(object) {
        return inheritance::prototype_of(ctx, &object.clone().into());
    }
    if object.function().is_some() {
        let function = object.clone().into();
        if name == "prototype" && function_object::is_constructor(ctx, &function)? {
            return Ok(class_of(&function).map_or(Dynamic::UNIT, |class| class.prototype().into()));
        }
        return function_object::built_in_property(ctx, &function, name);
    }

    if let Some(handle) = handles::handle_of(object)
        && let Some(member) = handles::member(ctx, handle, name)?
    {
        return Ok(member);
    }

    match computed(object, name) {
        value if value.is_unit() && !inheritance::is_bare(object) => {
            inherited(ctx, inheritance::built_in_class(object), name)
        }
        value => Ok(value),
    }
}

/// A property that is computed from the state of the object.
fn computed(object: &JsObject, name: &str) -> Dynamic {
    object.with(|content| match (&content.kind, name) {
        (ObjectKind::Array(elements), "length") => from_len(elements.len()),
        (ObjectKind::Buffer(bytes), "length") => from_len(bytes.len()),
        (ObjectKind::Set(entries) | ObjectKind::Map(entries), "size") => from_len(entries.len()),
        (ObjectKind::RegExp(regex), "source") => regex.source().into(),
        (ObjectKind::RegExp(regex), "flags") => regex.flags().into(),
        (ObjectKind::RegExp(regex), "dotAll") => regex.has_flag('s').into(),
        (ObjectKind::RegExp(regex), "global") => regex.has_flag('g').into(),
        (ObjectKind::RegExp(regex), "ignoreCase") => regex.has_flag('i').into(),
        (ObjectKind::RegExp(regex), "multiline") => regex.has_flag('m').into(),
        (ObjectKind::RegExp(regex), "sticky") => regex.has_flag('y').into(),
        (ObjectKind::RegExp(regex), "unicode") => regex.has_flag('u').into(),
        (ObjectKind::RegExp(_), "lastIndex") => from_len(0),
        _ => Dynamic::UNIT,
    })
}

/// `value in object`: whether an array has the element, or whether any other object has the property.
fn contains(ctx: &Call, object: &JsObject, value: &Dynamic) -> Result {
    if let Some(result) = invoke(ctx, object, "contains", std::slice::from_ref(value))? {
        return Ok(result);
    }

    let has_identity = !value.is_array() && !value.is_map();
    let value = to_js(value.clone());
    if !object.is_array() {
        return has_property(ctx, object, &to_string(ctx, &value)?).map(Into::into);
    }

    if !has_identity {
        let elements = object.elements().unwrap_or_default();
        return Ok(elements.iter().any(|element| is_equal(element, &value)).into());
    }

    let is_element = object.with_elements(|elements| elements.iter().any(|element| same_value_zero(element, &value)));
    Ok(is_element.into())
}
