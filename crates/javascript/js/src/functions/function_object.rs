//! Functions as objects: their source, `name`, `length`, identity and properties.
//!
//! A function remains a function pointer of Rhai, so that all Rhai code can call it. A closure to which `js::function`
//! has given an origin carries that in a [`ClosureIdentity`], as a curried argument. Any other function gets its name
//! and length from its Rhai code, and its file has [`FunctionObjects`]. The object with a function's properties is
//! created only when it is needed.
//!
//! An *origin* describes a function as it was written in JavaScript: its name, its length, its source text, and
//! whether `new` accepts it. A *holder* is the object with the properties of a function pointer.

use std::collections::HashMap;
use std::sync::{Arc, Mutex, OnceLock};

use agencysh_os::lock;
use agencysh_runtime::library::SOURCE_PREFIX;
use agencysh_runtime::link::{LinkedFunction, function_name, written_name};
use rhai::{Dynamic, FnPtr, ImmutableString, Map};

use crate::functions::function::{Function, function_length, get_property};
use crate::loader::modules::FileObjects;
use crate::loader::translation::{FunctionOrigin, function_origin};
use crate::objects::class::Class;
use crate::objects::object::JsObject;
use crate::objects::properties;
use crate::recursion::release;
use crate::values::convert::from_len;
use crate::values::equality::function_key;
use crate::{Call, Result, error};

/// The identity and origin that `js::function` attaches to a closure.
pub(crate) struct ClosureIdentity {
    pub(crate) origin: Arc<FunctionOrigin>,
    pub(crate) object: OnceLock<JsObject>,
    /// The closure drops its identity last, so these references are the ones that free the captured variables.
    captured: Vec<Dynamic>,
}

impl Drop for ClosureIdentity {
    fn drop(&mut self) {
        release(std::mem::take(&mut self.captured));
    }
}

impl ClosureIdentity {
    /// Gives a closure a new identity, which takes the place of its first parameter.
    fn attach(closure: &mut FnPtr, origin: Arc<FunctionOrigin>) {
        let object = OnceLock::new();
        let captured = closure.curry().to_vec();
        closure.add_curry(Dynamic::from(Arc::new(Self {
            origin,
            object,
            captured,
        })));
    }

    /// Returns the identity among the curried arguments of a closure, if it has one.
    pub(crate) fn of(pointer: &FnPtr) -> Option<Arc<Self>> {
        // The identity is the last argument, or the one before if `js::recursive` has added the function's group.
        // The search stops at a shared value: that is a captured variable, which may be locked.
        let mut last = pointer
            .curry()
            .iter()
            .rev()
            .take(2)
            .take_while(|value| !value.is_shared());
        last.find_map(|value| value.read_lock::<Arc<Self>>().map(|identity| Arc::clone(&identity)))
    }
}

/// The objects of a file's functions that have no [`ClosureIdentity`].
#[derive(Default)]
pub(crate) struct FunctionObjects {
    /// Each object keeps its function pointer alive, so the address in its key is not reused.
    objects: Mutex<HashMap<HolderKey, JsObject>>,
    /// The origins that a standalone script has given to its `fn`s, by their names.
    origins: Mutex<HashMap<String, Arc<FunctionOrigin>>>,
}

impl FunctionObjects {
    pub(crate) fn all(&self) -> Vec<JsObject> {
        lock(&self.objects).values().cloned().collect()
    }
}

/// The owned form of `function_key`, which identifies a function pointer.
#[derive(PartialEq, Eq, Hash)]
struct HolderKey {
    name: String,
    address: usize,
}

impl HolderKey {
    fn of(pointer: &FnPtr) -> Self {
        let (name, address) = function_key(pointer);
        Self {
            name: name.to_owned(),
            address,
        }
    }
}

/// Finds the script function behind a pointer, regardless of the number of arguments.
fn first_overload<'a>(ctx: &Call, pointer: &'a FnPtr) -> Option<LinkedFunction<'a>> {
    let argument_count = 0;
    LinkedFunction::find(ctx, pointer, argument_count)
}

/// Reads the map of `js::function`. All keys are optional, and an empty source text means that it is not known.
pub(crate) fn written_origin(map: &Map) -> Arc<FunctionOrigin> {
    let text = |key| map.get(key).map(Dynamic::to_string).unwrap_or_default();
    let source = text("source");
    Arc::new(FunctionOrigin {
        name: text("name"),
        length: map.get("length").and_then(properties::to_index).unwrap_or_default(),
        range: 0..source.len(),
        file_text: source.into(),
        is_constructor: map.contains_key("constructor"),
        has_global_this: map.contains_key("global_this"),
        ..FunctionOrigin::default()
    })
}

/// Connects a closure or a `fn` with its JavaScript.
pub(crate) fn set_origin(ctx: &Call, pointer: &mut FnPtr, origin: Arc<FunctionOrigin>) {
    if pointer.is_anonymous() {
        ClosureIdentity::attach(pointer, origin);
    } else if let Some(linked) = first_overload(ctx, pointer)
        && let Some(objects) = linked.file().extension::<FileObjects>()
    {
        lock(&objects.function_objects.origins).insert(written_name(pointer.fn_name()).to_owned(), origin);
    }
}

/// Returns the origin of a `fn`: from the translation of its file, or else as `set_origin` has recorded it.
fn declared_origin(ctx: &Call, pointer: &FnPtr) -> Option<Arc<FunctionOrigin>> {
    let linked = first_overload(ctx, pointer)?;
    if let Some(index) = linked.original_function() {
        return function_origin(linked.file().translation()?, index);
    }

    let origins = &linked.file().extension::<FileObjects>()?.function_objects.origins;
    lock(origins).get(written_name(pointer.fn_name())).cloned()
}

/// Returns the object with the properties of a function pointer, if it has been created.
pub(crate) fn existing(ctx: &Call, function: &Dynamic) -> Option<JsObject> {
    let pointer = function.read_lock::<FnPtr>()?;
    if let Some(identity) = ClosureIdentity::of(&pointer) {
        return identity.object.get().cloned();
    }

    let linked = first_overload(ctx, &pointer)?;
    let objects = lock(&linked.file().extension::<FileObjects>()?.function_objects.objects);
    objects.get(&HolderKey::of(&pointer)).cloned()
}

/// Creates the holder of a function pointer, and stores it where `existing` finds it.
///
/// Returns `None` for other values, and for a pointer that has neither an identity nor a file to keep the holder.
fn create_holder(ctx: &Call, function: &Dynamic) -> Option<JsObject> {
    let pointer = function.read_lock::<FnPtr>()?.clone();
    let object = Class::object_of_pointer(name(ctx, function), function);
    if let Some(identity) = ClosureIdentity::of(&pointer) {
        return Some(identity.object.get_or_init(|| object).clone());
    }

    let linked = first_overload(ctx, &pointer)?;
    let objects = &linked.file().extension::<FileObjects>()?.function_objects.objects;
    lock(objects).insert(HolderKey::of(&pointer), object.clone());
    Some(object)
}

/// Replaces a function pointer by the object that holds its properties. Returns other values unchanged.
///
/// Scripts must not get that object, because it is not identical to the function.
pub(crate) fn holder(ctx: &Call, value: &Dynamic) -> Dynamic {
    let object = existing(ctx, value).or_else(|| create_holder(ctx, value));
    object.map_or_else(|| value.clone(), Into::into)
}

/// `function[key]` of a function pointer.
pub(crate) fn property(ctx: &Call, function: &Dynamic, key: &str) -> Result {
    match (existing(ctx, function), key) {
        (Some(object), _) => get_property(ctx, &object, key),
        // Each read must give the same prototype, so this is the only property whose reading creates the holder.
        (None, "prototype") => {
            create_holder(ctx, function).map_or(Ok(Dynamic::UNIT), |object| get_property(ctx, &object, key))
        }
        (None, _) => built_in_property(ctx, function, key),
    }
}

/// A property that all functions have, other than `prototype`.
pub(crate) fn built_in_property(ctx: &Call, function: &Dynamic, key: &str) -> Result {
    match key {
        "name" => Ok(name(ctx, function).into()),
        "length" => Ok(function_length(ctx, function).map_or(Dynamic::UNIT, from_len)),
        _ => properties::inherited(ctx, "Function", key),
    }
}

/// The JavaScript that a function or class was translated from.
pub(crate) fn origin(ctx: &Call, function: &Dynamic) -> Option<Arc<FunctionOrigin>> {
    if let Some(pointer) = function.read_lock::<FnPtr>() {
        return match ClosureIdentity::of(&pointer) {
            Some(identity) => Some(Arc::clone(&identity.origin)),
            None => declared_origin(ctx, &pointer),
        };
    }

    match &*JsObject::of(function)?.function()? {
        Function::Class(class) => class.origin.get().cloned().or_else(|| origin(ctx, class.function()?)),
        Function::Variadic { function, .. } => origin(ctx, function),
        _ => None,
    }
}

/// Guesses from its name whether a function is a constructor. `port` writes out the origin where this would be wrong.
pub fn is_constructor_name(name: &str) -> bool {
    name.starts_with(char::is_uppercase)
}

/// Returns false for an arrow function or a method.
///
/// A closure or `fn` without an origin does not say which it was. It counts as a constructor if its name is
/// capitalized, and otherwise the run ends.
pub(crate) fn is_constructor(ctx: &Call, function: &Dynamic) -> Result<bool> {
    if let Some(origin) = origin(ctx, function) {
        return Ok(origin.is_constructor);
    }
    let Some(pointer) = pointer_in(function) else {
        return Ok(true);
    };

    let name = function_name(&pointer);
    if is_constructor_name(name) || is_native(ctx, &pointer.clone().into()) {
        return Ok(true);
    }
    let message = format!(
        "it is not known whether the function '{name}' is a constructor: if so, write js::constructor(\"{name}\", …)"
    );
    Err(error::unsupported(ctx, &message))
}

/// The function pointer that a function is, that it passes its arguments to, or whose properties it holds.
fn pointer_in(function: &Dynamic) -> Option<FnPtr> {
    if let Some(pointer) = function.read_lock::<FnPtr>() {
        return Some(pointer.clone());
    }
    match &*JsObject::of(function)?.function()? {
        Function::Class(class) if class.is_holder => pointer_in(class.function()?),
        Function::Variadic { function, .. } => pointer_in(function),
        _ => None,
    }
}

/// `function.name`: the name in JavaScript if it is known, or else the name in Rhai.
fn name(ctx: &Call, function: &Dynamic) -> ImmutableString {
    if let Some(origin) = origin(ctx, function) {
        return origin.name.as_str().into();
    }
    if let Some(pointer) = function.read_lock::<FnPtr>() {
        return function_name(&pointer).into();
    }

    match JsObject::of(function).and_then(|object| object.function()).as_deref() {
        Some(Function::Bound { function, .. }) if origin(ctx, function).is_some() || !is_native(ctx, function) => {
            format!("bound {}", name(ctx, function)).into()
        }
        other => other.map(Function::name).unwrap_or_default(),
    }
}

/// `String(function)`. It aborts the run for a function in Rhai, unless `js::function` has given it a source.
pub(crate) fn source_text(ctx: &Call, function: &Dynamic) -> Result<ImmutableString> {
    if let Some(origin) = origin(ctx, function).filter(|origin| !origin.text().is_empty()) {
        return Ok(origin.text().into());
    }

    let name = name(ctx, function);
    if is_native(ctx, function) {
        return Ok(format!("function {name}() {{ [native code] }}").into());
    }
    let subject = if name.is_empty() {
        "this function"
    } else {
        name.as_str()
    };
    let message =
        format!("the JavaScript source of {subject} is not known: give the code as a string, not as a function");
    Err(error::unsupported(ctx, &message))
}

/// Returns whether a function is part of the shell or the result of `bind`. JavaScript has no source for these either.
fn is_native(ctx: &Call, function: &Dynamic) -> bool {
    if let Some(pointer) = function.read_lock::<FnPtr>() {
        let linked = first_overload(ctx, &pointer);
        return linked.is_some_and(|linked| linked.file().name().starts_with(SOURCE_PREFIX));
    }

    match JsObject::of(function).and_then(|object| object.function()).as_deref() {
        Some(Function::Class(class)) => class.function().is_some_and(|function| is_native(ctx, function)),
        Some(Function::Variadic { function, .. }) => is_native(ctx, function),
        _ => true,
    }
}
