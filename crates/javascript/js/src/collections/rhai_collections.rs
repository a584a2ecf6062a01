//! The operators and functions of Rhai's arrays and maps, applied to lists and objects.
//!
//! Translated code adds with `js::add`, so `+` and `+=` can mean what they mean in Rhai. A method call looks the same
//! in both languages, however, and a ported `object.filter(…)` has to throw as it does in JavaScript. So lists and
//! objects have only a few of Rhai's methods. The others throw JavaScript's `TypeError`, with advice for those who have
//! written the call by hand.

use std::any::TypeId;

use agencysh_runtime::dispatch::changing_method;
use agencysh_runtime::tree::open_tree;
use agencysh_runtime::{DataHandle, dispatch};
use rhai::{Array, Dynamic, EvalAltResult, FuncRegistration, INT, Map, Module};

use crate::collections::collection;
use crate::collections::holes::filled;
use crate::functions::function::{get_property, invoke};
use crate::objects::class::class_name;
use crate::objects::methods::{call_registered, mark_failure};
use crate::objects::object::JsObject;
use crate::objects::properties;
use crate::values::coercion::to_string;
use crate::values::convert::to_js;
use crate::{Call, MethodResult, Result, check_size, error, operators};

/// The methods of arrays and maps, each with its maximum number of arguments. Those that all objects have, such as
/// `len`, are left out. A test compares the table with the functions of the engine.
const METHODS: &[(&str, usize)] = &[
    ("all", 1),
    ("append", 1),
    ("chop", 1),
    ("clear", 0),
    ("count_by", 1),
    ("dedup", 1),
    ("drain", 2),
    ("extract", 2),
    ("fill_with", 1),
    ("filter", 1),
    ("find", 2),
    ("find_map", 2),
    ("flat", 1),
    ("for_each", 1),
    ("get", 1),
    ("group_by", 1),
    ("index_of", 2),
    ("insert", 2),
    ("join", 1),
    ("map", 1),
    ("max", 0),
    ("min", 0),
    ("mixin", 1),
    ("order", 1),
    ("order_by", 1),
    ("order_desc", 0),
    ("pad", 2),
    ("pop", 0),
    ("push", 1),
    ("reduce", 2),
    ("reduce_rev", 2),
    ("remove", 1),
    ("retain", 2),
    ("reverse", 0),
    ("reversed", 0),
    ("select", 1),
    ("set", 2),
    ("shift", 0),
    ("some", 1),
    ("sort", 1),
    ("sort_by", 1),
    ("sort_desc", 0),
    ("splice", 3),
    ("split", 1),
    ("sum", 0),
    ("to_json", 0),
    ("to_map", 0),
    ("truncate", 1),
    ("zip", 2),
];

/// The end of the message for an operation that only arrays and maps have.
const ADVICE: &str = "\nnote: for a list or object of js, js::plain(value) returns a copy that is an array or map";

/// Returns whether this module registers a method, so that its error has advice about Rhai.
pub(crate) fn has_advice(name: &str) -> bool {
    METHODS.iter().any(|(known, _)| *known == name)
}

/// A `TypeError` whose message shows the conversion.
pub(crate) fn needs_plain(ctx: &Call, problem: &str) -> Box<EvalAltResult> {
    let error = error::create(ctx, "TypeError", problem);
    error.insert("message", format!("{problem}{ADVICE}").into());
    error::throw(ctx, error)
}

/// Gives an error of [`needs_plain`] the message that it has in JavaScript, for a translated `catch`.
pub(crate) fn remove_advice(error: &Dynamic) {
    if let Some(error) = JsObject::of(error)
        && let Some(Ok(message)) = error.own_property("message").map(Dynamic::into_immutable_string)
        && let Some(problem) = message.strip_suffix(ADVICE)
    {
        error.insert("message", problem.into());
    }
}

/// Returns whether a value is a list or an ordinary object, as opposed to a date or `null`, for example.
pub(crate) fn is_collection(value: &Dynamic) -> bool {
    JsObject::of(value).is_some() && matches!(class_name(value), "Array" | "Object")
}

/// Converts the top level of a list, object or tree to an array or map. The values in it stay shared.
fn open(ctx: &Call, value: &Dynamic) -> Result {
    if !is_collection(value) {
        return Ok(open_tree(value.flatten_clone()));
    }
    if let Some(elements) = JsObject::of(value).and_then(|list| list.elements()) {
        return Ok(Dynamic::from_array(elements));
    }

    let members = collection::own_entries(ctx, value)?.into_iter();
    Ok(Dynamic::from_map(
        members.map(|(key, value)| (key.as_str().into(), value)).collect(),
    ))
}

/// `left + right`, where at least one of them is a value of `js`.
///
/// Two lists or two objects are combined by Rhai's `+`. With a string, or without a collection, JavaScript's applies.
pub(crate) fn add(ctx: &Call, left: &Dynamic, right: &Dynamic) -> Result {
    if left.is_string() || right.is_string() {
        return operators::add(ctx, left, right);
    }

    let mut left = open(ctx, left)?;
    let mut right = open(ctx, right)?;
    let has_collection = [&left, &right].iter().any(|side| side.is_array() || side.is_map());
    if !has_collection {
        return operators::add(ctx, &left, &right);
    }
    if left.type_name() != right.type_name() {
        return Err(needs_plain(ctx, "+ with a value of another type is not defined"));
    }
    let is_method_call = false;
    ctx.call_native_fn_raw("+", is_method_call, &mut [&mut left, &mut right])
}

/// `target += value`. It changes a list or object in place, so all variables that share it see the change.
fn add_assign(ctx: &Call, target: &mut Dynamic, value: Dynamic) -> Result<()> {
    if !is_collection(target) {
        *target = add(ctx, target, &value)?;
        return Ok(());
    }

    let object = collection::target_object(ctx, target)?;
    let value = to_js(value);
    if object.is_array() {
        let elements = JsObject::of(&value).and_then(|list| list.elements());
        extend(ctx, &object, elements.unwrap_or_else(|| vec![value]))
    } else if is_collection(&value) && class_name(&value) == "Object" {
        collection::assign(ctx, object.into(), &[value]).map(drop)
    } else {
        Err(needs_plain(ctx, "+= with a value of another type is not defined"))
    }
}

fn extend(ctx: &Call, list: &JsObject, more: Vec<Dynamic>) -> Result<()> {
    properties::prepare_list_change(ctx, list)?;
    list.with_elements(|elements| elements.extend(more));
    check_size(ctx, list)
}

/// Calls one of the methods of Rhai that lists have; `None` if there is none for this name and these arguments.
pub(crate) fn call_on_list(ctx: &Call, list: &JsObject, name: &str, args: &[Dynamic]) -> MethodResult {
    Ok(Some(match (name, args) {
        ("append", [more]) => extend(ctx, list, collection::iterate(ctx, more)?)?.into(),
        ("clear", []) => {
            properties::prepare_list_change(ctx, list)?;
            list.with_elements(Vec::clear);
            Dynamic::UNIT
        }
        ("remove", [position]) if let Ok(position) = position.as_int() => {
            properties::prepare_list_change(ctx, list)?;
            list.with_elements(|elements| remove_element(elements, position))
        }
        ("all", [_]) | ("index_of", [_] | [_, _]) => {
            let mut values = vec![Dynamic::from_array(list.elements().unwrap_or_default())];
            values.extend_from_slice(args);
            let is_method_call = true;
            ctx.call_native_fn_raw(name, is_method_call, &mut values.iter_mut().collect::<Vec<_>>())?
        }
        _ => return Ok(None),
    }))
}

/// Returns the removed element, or `()`. A negative position counts from the end.
fn remove_element(elements: &mut Vec<Dynamic>, position: INT) -> Dynamic {
    let origin = if position < 0 { elements.len() as INT } else { 0 };
    match usize::try_from(origin + position) {
        Ok(index) if index < elements.len() => filled(elements.remove(index)),
        _ => Dynamic::UNIT,
    }
}

/// `object.remove(key)`: returns the removed value, or `()`.
pub(crate) fn remove_member(ctx: &Call, object: &JsObject, key: &Dynamic) -> Result {
    let name = to_string(ctx, key)?;
    if !properties::has_own(object, &name) {
        return Ok(Dynamic::UNIT);
    }

    let value = get_property(ctx, object, &name)?;
    properties::delete(ctx, object, &name)?;
    Ok(value)
}

/// Rhai's `take` for any value, which must not hide a method of that name.
fn take(ctx: &Call, value: &mut Dynamic) -> Result {
    if let Some(object) = JsObject::of(value)
        && let Some(result) = invoke(ctx, &object, "take", &[]).inspect_err(|_| mark_failure())?
    {
        return Ok(result);
    }
    Ok(if value.is_read_only() {
        value.clone()
    } else {
        value.take()
    })
}

/// Calls a method of [`METHODS`]. The receiver is the first argument.
fn call_with_advice(ctx: &Call, name: &str, args: &mut [&mut Dynamic]) -> Result {
    let receiver = args[0].clone();
    call_registered(ctx, name, args).map_err(|error| match &*error {
        // The error starts with the name of the missing function, which may also be one that a callback has called.
        EvalAltResult::ErrorFunctionNotFound(call, _)
            if call.split(' ').next() == Some(name) && is_collection(&receiver) =>
        {
            needs_plain(ctx, &format!("{name} is not a function"))
        }
        _ => error,
    })
}

/// Adds the methods, `+=`, and the functions that take a list or object besides an array or map.
pub(crate) fn register(module: &mut Module) {
    let object = TypeId::of::<DataHandle>();
    let any = TypeId::of::<Dynamic>();
    let array = TypeId::of::<Array>();
    let map = TypeId::of::<Map>();

    for &(name, max) in METHODS {
        for count in 0..=max {
            let types = [vec![object], vec![any; count]].concat();
            dispatch::add_function(module, FuncRegistration::new(name), types, move |ctx, args| {
                call_with_advice(&ctx, name, args)
            });
        }
    }

    add_mutator(module, "take", &[object], |ctx, args| take(ctx, args[0]));
    add_mutator(module, "+=", &[object, any], |ctx, args| {
        let value = args[1].take();
        add_assign(ctx, args[0], value).map(Into::into)
    });

    let with_second_collection: [(&str, &[TypeId]); 7] = [
        ("+=", &[map, object]),
        ("append", &[array, object]),
        ("fill_with", &[map, object]),
        ("mixin", &[map, object]),
        ("splice", &[array, any, object]),
        ("splice", &[array, any, any, object]),
        ("zip", &[array, object, any]),
    ];
    for (name, types) in with_second_collection {
        add_mutator(module, name, types, move |ctx, args| {
            call_with_plain_arguments(ctx, name, args)
        });
    }
}

/// Calls Rhai's method of an array or map, after converting the lists and objects that follow the receiver in `args`.
fn call_with_plain_arguments(ctx: &Call, name: &str, args: &mut [&mut Dynamic]) -> Result {
    for argument in &mut args[1..] {
        **argument = open(ctx, argument)?;
        // With `null` or a date, the call below would come back here.
        if argument.is::<DataHandle>() {
            let message = format!("{name} cannot take this value of js: convert it with js::plain(value)");
            return Err(error::type_error(ctx, &message));
        }
    }
    let is_method_call = true;
    ctx.call_native_fn_raw(name, is_method_call, args)
}

/// Adds a function that gets its first argument by reference, even if that is a constant.
fn add_mutator(
    module: &mut Module,
    name: &str,
    types: &[TypeId],
    run: impl Fn(&Call, &mut [&mut Dynamic]) -> Result + Send + Sync + 'static,
) {
    FuncRegistration::new(name).set_into_module_raw(module, types, changing_method(run));
}
