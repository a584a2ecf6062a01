//! Method calls: methods that the script has defined, and those of JavaScript's types.
//!
//! Rhai resolves a method by its name and the types of its arguments, while JavaScript looks it up in the receiver. A
//! call gets from Rhai to that lookup, `find_and_call`, in one of three ways:
//!
//! * The names in the tables below are registered with every engine.
//! * `rules::members` gives a file a function for each method that it mentions, which leads to `call_registered`.
//! * Any other method of an object arrives at the engine's hook for missing functions, which `register` sets.
//!
//! The lookup prefers a method that the script has defined. Next come those of the receiver's built-in class, and last
//! those that all values have.

use std::any::TypeId;
use std::cell::Cell;
use std::sync::LazyLock;

use agencysh_runtime::rewrite::CLOSURE_PREFIX;
use agencysh_runtime::script::ExitRequest;
use agencysh_runtime::{DataHandle, link};
use rhai::{
    Dynamic, Engine, EvalAltResult, FLOAT, FnPtr, FuncRegistration, INT, ImmutableString, Module, Position, Shared,
};

use crate::builtins::{buffer, date};
use crate::collections::iteration::ITERATOR_KEY;
use crate::collections::list_iterators::{self, View};
use crate::collections::{array_like, array_methods, collection, entries, rhai_collections};
use crate::functions::function::{Function, call, invoke};
use crate::functions::{function_object, generator};
use crate::loader::arangosh_module::{ArangoshModule, has_own_property};
use crate::objects::class::class_name;
use crate::objects::object::{JsObject, ObjectKind, new_array, prototypes_of};
use crate::objects::prototypes::{BuiltinMethod, lacks_method};
use crate::objects::{handles, properties};
use crate::recursion::Level;
use crate::text::{regex_methods, string_methods};
use crate::values::coercion::{as_number, built_in_string, to_string};
use crate::values::convert::{from_len, is_function};
use crate::values::null::is_nil;
use crate::values::number;
use crate::{Call, MethodResult, Result, add_function, arg, check_size, error};

/// Method names, grouped by the maximum number of arguments that they take.
type MethodTable = &'static [(usize, &'static [&'static str])];

/// The methods of objects that are also called as functions, or that would be hidden by a function for all values.
const OBJECT_METHODS: MethodTable = &[
    (0, &["is_empty", "keys", "len", "tag", "values"]),
    (1, &["exit", "set_tag", "sleep"]),
];

/// Methods that Rhai's strings lack.
const STRING_METHODS: MethodTable = &[
    (
        0,
        &[
            "toLocaleLowerCase",
            "toLocaleString",
            "toLocaleUpperCase",
            "toLowerCase",
            "toString",
            "toUpperCase",
            "trimEnd",
            "trimLeft",
            "trimRight",
            "trimStart",
            "valueOf",
        ],
    ),
    (
        1,
        &[
            "at",
            "charAt",
            "charCodeAt",
            "codePointAt",
            "hasOwnProperty",
            "matchAll",
            "normalize",
            "repeat",
            "search",
        ],
    ),
    (
        2,
        &[
            "endsWith",
            "includes",
            "indexOf",
            "lastIndexOf",
            "padEnd",
            "padStart",
            "replaceAll",
            "slice",
            "startsWith",
            "substr",
            "substring",
        ],
    ),
    (3, &["localeCompare"]),
    (8, &["concat"]),
];

/// Methods that Rhai's numbers lack.
const NUMBER_METHODS: MethodTable = &[
    (0, &["valueOf"]),
    (
        1,
        &["hasOwnProperty", "toExponential", "toFixed", "toPrecision", "toString"],
    ),
    (2, &["toLocaleString"]),
];

const BOOLEAN_METHODS: MethodTable = &[(0, &["toString", "valueOf"]), (1, &["hasOwnProperty"])];

const FUNCTION_METHODS: MethodTable = &[
    (0, &["toString"]),
    (1, &["hasOwnProperty"]),
    (2, &["apply"]),
    (6, &["bind"]),
];

/// The names in a table, each with its maximum number of arguments.
fn methods_of(table: MethodTable) -> impl Iterator<Item = (&'static str, usize)> {
    table
        .iter()
        .flat_map(|&(count, names)| names.iter().map(move |&name| (name, count)))
}

thread_local! {
    /// Rhai calls its hook for missing functions also after a registered one has failed, which must not run twice.
    static HAS_FAILED: Cell<bool> = const { Cell::new(false) };
}

/// Keeps the hook for missing functions from running a registered method again; see [`HAS_FAILED`].
pub(crate) fn mark_failure() {
    HAS_FAILED.set(true);
}

/// The methods as functions, which all engines share.
static MODULE: LazyLock<Shared<Module>> = LazyLock::new(|| {
    let tables = [
        (TypeId::of::<DataHandle>(), OBJECT_METHODS),
        (TypeId::of::<ImmutableString>(), STRING_METHODS),
        (TypeId::of::<char>(), STRING_METHODS),
        (TypeId::of::<INT>(), NUMBER_METHODS),
        (TypeId::of::<FLOAT>(), NUMBER_METHODS),
        (TypeId::of::<bool>(), BOOLEAN_METHODS),
        (TypeId::of::<FnPtr>(), FUNCTION_METHODS),
    ];

    let mut module = Module::new();
    for (receiver, table) in tables {
        for (name, max) in methods_of(table) {
            for count in 0..=max {
                let types = [vec![receiver], vec![TypeId::of::<Dynamic>(); count]].concat();
                add_function(&mut module, FuncRegistration::new(name), &types, move |ctx, args| {
                    call_method(&ctx, &args[0], name, &args[1..]).inspect_err(|_| mark_failure())
                });
            }
        }
    }
    rhai_collections::register(&mut module);
    module.into()
});

/// Runs a method for which the calling file has a function. The receiver is the first argument.
pub(crate) fn call_registered(ctx: &Call, name: &str, args: &mut [&mut Dynamic]) -> Result {
    let args: Vec<Dynamic> = args.iter_mut().map(|argument| argument.take().flatten()).collect();
    let not_found = || {
        let types = args.iter().map(|value| ctx.engine().map_type_name(value.type_name()));
        let signature = format!("{name} ({})", types.collect::<Vec<_>>().join(", "));
        EvalAltResult::ErrorFunctionNotFound(signature, ctx.call_position()).into()
    };

    let result = find_and_call(ctx, &args[0], name, &args[1..]).and_then(|result| result.ok_or_else(not_found));
    result.inspect_err(|_| mark_failure())
}

/// Lets `engine` call the methods of all values.
///
/// Where the hook for missing functions returns `Ok(None)`, it declines the call, and Rhai reports its own error.
pub(crate) fn register(engine: &mut Engine) {
    engine.register_global_module(Shared::clone(&MODULE));

    #[allow(deprecated, reason = "rhai marks unstable functions as deprecated")]
    engine.on_missing_function(|name, args, is_method, mut context| {
        if HAS_FAILED.replace(false) {
            return Ok(None);
        }
        if let Some(result) = link::call_new_gateway(name, args, is_method, &mut context)? {
            return Ok(Some(result));
        }

        let Some((receiver, args)) = args.split_first() else {
            return Ok(None);
        };
        // For `null`, the engine's own error is better than ours, which would have no position.
        if !is_method || (JsObject::of(receiver).is_none() && !receiver.is_fnptr()) {
            return Ok(None);
        }
        // Rhai's `map` on arrays first tries to call its closure as a method of the element.
        if name.starts_with(CLOSURE_PREFIX) {
            return Ok(None);
        }
        // An implicit function, such as `contains`, is registered for all objects. It only gets here after it has
        // failed, and must not run again.
        if !receiver.is_fnptr() && properties::is_implicit(name, args.len()) {
            return Ok(None);
        }

        let global = context.global_runtime_state();
        let ctx = Call::new_with_all_fields(context.engine(), name, None, global, Position::NONE);
        let args: Vec<Dynamic> = args.iter().map(|argument| argument.flatten_clone()).collect();
        match find_and_call(&ctx, receiver, name, &args) {
            // The run is ending. Let the engine raise its own error: the host uses its position to report our error.
            Err(error) if error.position().is_none() && is_ending(&ctx) => Ok(None),
            result => result,
        }
    });
}

fn is_ending(ctx: &Call) -> bool {
    crate::run_of(ctx).is_ok_and(|run| run.extension::<ExitRequest>().is_set())
}

/// `receiver.name(...args)`; a `TypeError` if there is no such method.
pub(crate) fn call_method(ctx: &Call, receiver: &Dynamic, name: &str, args: &[Dynamic]) -> Result {
    let result = find_and_call(ctx, receiver, name, args)?;
    result.ok_or_else(|| error::type_error(ctx, &format!("{name} is not a function")))
}

/// Calls the method that the script has given to the receiver, else the built-in one.
fn find_and_call(ctx: &Call, receiver: &Dynamic, name: &str, args: &[Dynamic]) -> MethodResult {
    if let Some(object) = JsObject::of(receiver)
        && let Some(result) = invoke(ctx, &object, name, args)?
    {
        return Ok(Some(result));
    }
    if function_object::existing(ctx, receiver).is_some_and(|object| object.property(name).is_some()) {
        let method = function_object::property(ctx, receiver, name)?;
        return call(ctx, &method, Some(&receiver.flatten_clone()), args.to_vec()).map(Some);
    }
    match call_built_in(ctx, receiver, name, args)? {
        None if exists_in_javascript(receiver, name) => Err(error::unsupported(
            ctx,
            &format!("the method {name} has no translation"),
        )),
        result => Ok(result),
    }
}

/// Returns whether JavaScript would find a method that we have not found, such as one inherited from an array.
fn exists_in_javascript(receiver: &Dynamic, name: &str) -> bool {
    crate::is_missing_method(name)
        || lacks_method(class_name(receiver), name)
        || prototypes_of(receiver).any(|ancestor| BuiltinMethod::find(ancestor.class_name(), name).is_some())
}

/// Calls a method of JavaScript's types; `None` if there is none of this name.
pub(crate) fn call_built_in(ctx: &Call, receiver: &Dynamic, name: &str, args: &[Dynamic]) -> MethodResult {
    if name == ITERATOR_KEY {
        return create_iterator(ctx, receiver);
    }
    if let Some(object) = JsObject::of(receiver) {
        return call_on_object(ctx, &object, name, args);
    }
    if is_nil(receiver) {
        return Err(properties::no_properties(ctx, "read", receiver, name));
    }

    let result = if receiver.is_string() || receiver.is_char() {
        string_methods::call(ctx, &to_string(ctx, receiver)?, name, args)?
    } else if let Some(value) = as_number(receiver) {
        number::call(ctx, value, name, args)?
    } else if is_function(receiver) {
        call_on_function(ctx, receiver, name, args)?
    } else {
        None
    };
    if result.is_some() {
        return Ok(result);
    }

    call_on_any_value(ctx, receiver, name, args)
}

/// `receiver[Symbol.iterator]()`. A generator is its own iterator.
fn create_iterator(ctx: &Call, receiver: &Dynamic) -> MethodResult {
    match JsObject::of(receiver) {
        Some(object) if object.class_name() == "Generator" => Ok(Some(object.into())),
        Some(object) if object.property(ITERATOR_KEY).is_some() => Err(error::unsupported(
            ctx,
            "calling an overridden [Symbol.iterator] has no translation",
        )),
        _ => generator::over(ctx, receiver).map(Some),
    }
}

/// The methods that primitives and function pointers inherit from `Object`.
fn call_on_any_value(ctx: &Call, receiver: &Dynamic, name: &str, args: &[Dynamic]) -> MethodResult {
    match name {
        "hasOwnProperty" if let Some(object) = JsObject::of(&function_object::holder(ctx, receiver)) => {
            call_on_any_object(ctx, &object, name, args)
        }
        // Of the other values, only strings have properties of their own.
        "hasOwnProperty" => {
            let property = collection::member(ctx, receiver, arg(args, 0))?;
            Ok(Some((!property.is_unit()).into()))
        }
        "toString" | "toLocaleString" => Ok(Some(to_string(ctx, receiver)?.into())),
        "isPrototypeOf" => Ok(Some(false.into())),
        "valueOf" => Ok(Some(receiver.clone())),
        _ => Ok(None),
    }
}

/// Calls a built-in method of an object: one of its arangosh module, of its class, or of all objects, in that order.
///
/// The checks for frozen objects and for the size limit are made here, for all methods that change their receiver.
fn call_on_object(ctx: &Call, object: &JsObject, name: &str, args: &[Dynamic]) -> MethodResult {
    if let Some(module) = ArangoshModule::of(object)
        && let Some(result) = module.call_undeclared(ctx, object, name, args)?
    {
        return Ok(Some(result));
    }

    // Only select the method here. It locks the object itself, so it must be called after the lock is released.
    type Methods = fn(&Call, &JsObject, &str, &[Dynamic]) -> MethodResult;
    let methods = object.with(|content| -> Methods {
        match &content.kind {
            ObjectKind::Array(_) => array_methods::call,
            ObjectKind::Buffer(_) => buffer::call,
            ObjectKind::Set(_) | ObjectKind::Map(_) => entries::call,
            ObjectKind::Date(_) => date::call,
            ObjectKind::Generator(_) => generator::call,
            ObjectKind::Handle(_) => handles::call_on_wrapper,
            ObjectKind::RegExp(_) => regex_methods::call,
            ObjectKind::Function(_) => {
                |ctx, function, name, args| call_on_function(ctx, &function.clone().into(), name, args)
            }
            ObjectKind::Plain | ObjectKind::Error => |_, _, _, _| Ok(None),
        }
    });

    // `agency.push(…)` does not change its wrapper, which is frozen.
    if array_methods::is_mutating(name) && handles::handle_of(object).is_none() {
        properties::prepare_list_change(ctx, object)?;
    }
    let result = match methods(ctx, object, name, args)? {
        None => call_on_any_object(ctx, object, name, args)?,
        result => result,
    };
    if array_methods::is_mutating(name) {
        check_size(ctx, object)?;
    }
    Ok(result)
}

/// Methods that all objects have.
fn call_on_any_object(ctx: &Call, object: &JsObject, name: &str, args: &[Dynamic]) -> MethodResult {
    let this = object.clone().into();
    let first = arg(args, 0);
    Ok(Some(match name {
        "hasOwnProperty" => has_own_property(ctx, object, &to_string(ctx, first)?)?.into(),
        _ if let Some(view) = View::of_method(name)
            && object.indexed_len().is_some() =>
        {
            list_iterators::of_indexed(view, object)
        }
        "keys" => new_array(collection::keys(&this)),
        "len" => from_len(size(object)),
        "is_empty" => (size(object) == 0).into(),
        "values" => collection::values(ctx, &this)?,
        "entries" => collection::entries(ctx, &this)?,
        "remove" if !object.is_array() => rhai_collections::remove_member(ctx, object, first)?,
        "toString" => built_in_string(ctx, object)?.into(),
        "toLocaleString" if object.is_array() => {
            let elements = object.elements().unwrap_or_default().into_iter();
            let _level = Level::enter(ctx)?;
            let texts = elements.map(|element| {
                if is_nil(&element) {
                    Ok(element)
                } else {
                    call_method(ctx, &element, name, args)
                }
            });
            to_string(ctx, &new_array(texts.collect::<Result<_>>()?))?.into()
        }
        "toLocaleString" => to_string(ctx, &this)?.into(),
        "valueOf" => this,
        "isPrototypeOf" => prototypes_of(first).any(|ancestor| ancestor == *object).into(),
        _ => return Ok(None),
    }))
}

fn size(object: &JsObject) -> usize {
    object.element_count().unwrap_or_else(|| object.own_keys().len())
}

/// Implements `call`, `apply` and `bind`, which all take the function's `this` as their first argument.
fn call_on_function(ctx: &Call, function: &Dynamic, name: &str, args: &[Dynamic]) -> MethodResult {
    let this = arg(args, 0);
    let arguments = args.get(1..).unwrap_or_default().to_vec();
    match name {
        "call" => call(ctx, function, Some(this), arguments).map(Some),
        "apply" => call(ctx, function, Some(this), array_like::arguments(ctx, arg(args, 1))?).map(Some),
        "bind" => {
            let bound = Function::Bound {
                function: function.clone(),
                this: this.clone(),
                arguments,
            };
            Ok(Some(bound.into_value()))
        }
        _ => Ok(None),
    }
}
