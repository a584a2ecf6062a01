//! Method calls: methods that the script has defined, and those of JavaScript's types.

use std::any::TypeId;
use std::collections::{HashMap, HashSet};
use std::sync::{Arc, LazyLock, Mutex};

use rhai::{Array, Dynamic, Engine, FuncRegistration, Module, Position, Shared};

use super::coercion::{as_number, to_string};
use super::convert::{elements_of, from_len, is_function, to_js};
use super::directive::{
    ScriptsWithDirective, Usage, call_rhai_method, has_directive, means_rhai_method,
    usage_of_caller,
};
use super::function::{Function, call, invoke};
use super::object::{JsObject, Kind, array_index};
use super::operators::OPERATORS;
use super::properties::to_index;
use super::{
    Call, MethodResult, NativeContext, Result, add_function, arg, array_methods, check_size,
    collection, date, entries, error, number, regex_methods, run_of, string_methods,
};
use crate::lock;

/// Methods of objects that are registered as functions, which makes calls faster and gives errors a position; by maximum number of arguments.
///
/// All others are found when the engine reports a missing function. `tag`, `set_tag` and `take` are here because Rhai has them for all values.
const REGISTERED_METHODS: [&str; 5] = [
    "clear entries getTime is_empty keys len pop reverse shift tag take toISOString toString values",
    "all append at delete every exec filter find findIndex flat flatMap forEach get has hasOwnProperty join lastIndexOf map remove set_tag some sort test",
    "add includes indexOf index_of reduce reduceRight set slice unshift",
    "fill",
    "concat push splice",
];

/// Maximum number of arguments by name.
static METHODS: LazyLock<HashMap<&str, usize>> = LazyLock::new(|| {
    let methods = REGISTERED_METHODS.iter().enumerate();
    methods.flat_map(|(count, names)| names.split(' ').map(move |name| (name, count))).collect()
});

/// Returns the methods as functions of objects.
fn module() -> Shared<Module> {
    let mut module = Module::new();
    for (&name, &max) in &*METHODS {
        for count in 0..=max {
            let mut types = vec![TypeId::of::<Dynamic>(); count + 1];
            types[0] = TypeId::of::<JsObject>();
            add_function(&mut module, FuncRegistration::new(name), &types, move |ctx, mut args| {
                let (receiver, args) = args.split_at_mut(1);
                call_method(&ctx, &mut receiver[0], name, args)
            });
        }
    }
    module.into()
}

/// Methods that Rhai's arrays and maps lack.
const ARRAY_METHODS: &str = "at concat entries every fill findIndex findLast findLastIndex flat flatMap forEach hasOwnProperty includes indexOf join lastIndexOf \
    reduceRight slice toString unshift";

/// Methods that Rhai's strings lack.
const STRING_METHODS: &str = "at charAt charCodeAt codePointAt concat endsWith includes indexOf lastIndexOf localeCompare matchAll padEnd padStart repeat \
    replaceAll search slice startsWith substr substring toLowerCase toString toUpperCase trimEnd trimStart valueOf";

fn contains(names: &str, name: &str) -> bool {
    names.split_ascii_whitespace().any(|one| one == name)
}

/// Names of the scripts of a run that have objects. If there are any, arrays, strings and numbers have the methods of JavaScript.
#[derive(Default)]
struct ScriptsWithObjects(Mutex<HashSet<String>>);

/// Functions that make shared lists and objects, or calculate as JavaScript does: those of translated scripts.
const OBJECT_FUNCTIONS: &str = "add apply apply_method arango_error bind call_on call_super caught chain class \
    class_text construct construct_with constructor create div handle invoke less list list_from list_of mul object \
    rem same sub variadic";

/// Functions whose values have methods of their own, but need no other rules of JavaScript.
const METHOD_FUNCTIONS: &str = "date error map_of matches parse set split";

/// Returns whether a script calls one of some functions of the library.
fn calls(script: &str, names: &str) -> bool {
    let is_end = |letter: char| !letter.is_alphanumeric() && letter != '_';
    let is_named = |call: &str| contains(names, call.split(is_end).next().unwrap_or_default());
    // most scripts have no such call, and `contains` is several times as fast as `split`
    script.contains("js::") && script.split("js::").skip(1).any(is_named)
}

/// Returns whether a script makes objects of the library, such as dates, which have methods of their own.
pub fn makes_objects(script: &str) -> bool {
    let uses_regex = || [".exec(", ".test("].iter().any(|method| script.contains(method));
    calls(script, METHOD_FUNCTIONS)
        || calls(script, OBJECT_FUNCTIONS)
        || calls(script, "regex") && uses_regex()
}

/// Returns whether a script works with objects of the library as JavaScript does, so that its operators and methods are those of JavaScript.
pub fn has_objects(script: &str) -> bool {
    has_directive(script) || calls(script, OBJECT_FUNCTIONS)
}

/// Enables the methods if the script called `name` has objects. In other scripts, `agencysh check` and the engine report them.
/// `has_directive` makes its arrays and maps objects, too.
pub fn enable_methods(engine: &Engine, name: &str, script: &str, has_directive: bool) {
    if let Some(run) = engine.default_tag().read_lock::<Arc<NativeContext>>() {
        run.extension::<ScriptsWithDirective>().set(name, has_directive);
        let scripts = run.extension::<ScriptsWithObjects>();
        match has_directive || calls(script, OBJECT_FUNCTIONS) {
            true => lock(&scripts.0).insert(name.to_owned()),
            false => lock(&scripts.0).remove(name),
        };
    }
}

/// Returns whether the script that calls a function has objects.
pub(super) fn caller_has_objects(ctx: &Call) -> bool {
    let scripts = NativeContext::of(ctx).map(|run| run.extension::<ScriptsWithObjects>());
    scripts.is_ok_and(|scripts| lock(&scripts.0).contains(ctx.call_source().unwrap_or_default()))
}

/// Returns whether arrays, maps, strings or numbers have a method of this name in JavaScript.
pub fn is_method_name(name: &str) -> bool {
    METHODS.contains_key(name)
        || [ARRAY_METHODS, STRING_METHODS, number::METHODS]
            .iter()
            .any(|names| contains(names, name))
}

/// Returns whether a function is a method of objects.
pub fn is_method(info: &rhai::FuncInfo<'_>) -> bool {
    info.metadata.param_types.first() == Some(&TypeId::of::<JsObject>())
}

/// Lets `engine` call the methods of objects.
pub(super) fn register_functions(engine: &mut Engine) {
    engine.register_global_module(module());
}

/// Lets `engine` fall back on JavaScript's methods and operators for other values.
#[allow(deprecated, reason = "rhai marks unstable functions as deprecated")]
pub(super) fn set_callbacks(engine: &mut Engine) {
    engine.on_missing_function(|name, args, is_method, context| {
        let global = context.global_runtime_state();
        let ctx = Call::new_with_all_fields(context.engine(), name, None, global, Position::NONE);
        let is_enabled = || -> Result<bool> {
            Ok(!lock(&run_of(&ctx)?.extension::<ScriptsWithObjects>().0).is_empty())
        };
        // in JavaScript, `() < 1` is false, and "5" - "3" is 2
        if let ([a, b], false) = (&*args, is_method)
            && (name.starts_with(['<', '>']) || name == "-" && a.is_string() && b.is_string())
            && let Some((_, compare)) = OPERATORS.iter().find(|(operator, _)| *operator == name)
        {
            // a module has operators of its own
            let scripts = run_of(&ctx)?.extension::<ScriptsWithObjects>();
            let is_enabled = lock(&scripts.0).contains(global.source().unwrap_or_default());
            return if is_enabled { compare(&ctx, a, b).map(Some) } else { Ok(None) };
        }
        let Some((receiver, args)) = args.split_first_mut() else { return Ok(None) };
        if !is_method
            || !has_method(receiver, name, args.len())
            || !receiver.is::<JsObject>() && !is_enabled()?
        {
            return Ok(None);
        }
        let args: Vec<Dynamic> = args.iter().map(|argument| argument.flatten_clone()).collect();
        find_and_call(&ctx, receiver, name, &args)
    });
}

/// Returns whether a failed call may be one of a method that the engine does not know.
///
/// The engine also asks after an error of a function that it knows, which must not be called again.
fn has_method(receiver: &Dynamic, name: &str, arguments: usize) -> bool {
    if receiver.is::<JsObject>() {
        return METHODS.get(name).is_none_or(|max| arguments > *max);
    }
    if receiver.is_array() || receiver.is_map() {
        return contains(ARRAY_METHODS, name) || name == "push" && arguments > 1;
    }
    if receiver.is_string() || receiver.is_char() {
        return contains(STRING_METHODS, name);
    }
    (receiver.is_int() || receiver.is_float()) && contains(number::METHODS, name)
        || receiver.is_fnptr() && matches!(name, "apply" | "bind")
        || receiver.is_bool() && name == "toString"
}

/// `receiver.name(...args)`; a `TypeError` if there is no such method.
pub(super) fn call_method(
    ctx: &Call,
    receiver: &mut Dynamic,
    name: &str,
    args: &[Dynamic],
) -> Result {
    let result = find_and_call(ctx, receiver, name, args)?;
    result.ok_or_else(|| error::type_error(ctx, &format!("{name} is not a function")))
}

fn find_and_call(ctx: &Call, receiver: &mut Dynamic, name: &str, args: &[Dynamic]) -> MethodResult {
    if let Some(object) = JsObject::of(receiver)
        && let Some(result) = invoke(ctx, &object, name, args)?
    {
        return Ok(Some(result));
    }
    call_built_in(ctx, receiver, name, args)
}

/// Calls a method of JavaScript's types; `None` if there is none of this name.
pub(super) fn call_built_in(
    ctx: &Call,
    receiver: &mut Dynamic,
    name: &str,
    args: &[Dynamic],
) -> MethodResult {
    if let Some(object) = JsObject::of(receiver) {
        return call_on_object(ctx, &object, name, args);
    }
    if receiver.is_array() || receiver.is_map() {
        let Some(object) = JsObject::of(&to_js(receiver.flatten_clone())) else { return Ok(None) };
        let result = call_on_object(ctx, &object, name, args)?;
        if array_methods::is_mutating(name)
            && let Some(mut array) = receiver.write_lock::<Array>()
        {
            *array = object.elements().unwrap_or_default();
        }
        return Ok(result);
    }
    if receiver.is_string() || receiver.is_char() {
        return string_methods::call(ctx, &to_string(ctx, receiver)?, name, args);
    }
    if let Some(value) = as_number(receiver) {
        return number::call(ctx, value, name, args);
    }
    if is_function(receiver) {
        return call_on_function(ctx, receiver, name, args);
    }
    Ok((name == "toString" && receiver.is_bool()).then(|| receiver.to_string().into()))
}

fn call_on_object(ctx: &Call, object: &JsObject, name: &str, args: &[Dynamic]) -> MethodResult {
    if means_rhai_method(ctx, name, args)
        && let Some(result) = call_rhai_method(ctx, object, name, args)?
    {
        return Ok(Some(result));
    }
    type Methods = fn(&Call, &JsObject, &str, &[Dynamic]) -> MethodResult;
    let methods = object.with(|content| -> Methods {
        match &content.kind {
            Kind::Array(_) => array_methods::call,
            Kind::Set(_) | Kind::Map(_) => entries::call,
            Kind::Date(_) => date::call,
            Kind::RegExp(_) => regex_methods::call,
            Kind::Function(_) => |ctx, function, name, args| {
                call_on_function(ctx, &function.clone().into(), name, args)
            },
            Kind::Plain | Kind::Error => |_, _, _, _| Ok(None),
        }
    });
    let mut result = match methods(ctx, object, name, args)? {
        None => call_on_any_object(ctx, object, name, args)?,
        result => result,
    };
    if result.is_none() && usage_of_caller(ctx) == Usage::Shared {
        result = call_rhai_method(ctx, object, name, args)?;
    }
    if array_methods::is_mutating(name) {
        check_size(ctx, object)?;
    }
    Ok(result)
}

/// Methods that all objects have.
fn call_on_any_object(ctx: &Call, object: &JsObject, name: &str, args: &[Dynamic]) -> MethodResult {
    let (this, first) = (Dynamic::from(object.clone()), arg(args, 0));
    Ok(Some(match name {
        "hasOwnProperty" => match to_index(first).filter(|_| object.is_array()) {
            Some(index) => object.element(index).is_some().into(),
            None => object.own_property(&to_string(ctx, first)?).is_some().into(),
        },
        "keys" => collection::keys(&this),
        "len" => from_len(size(object)),
        "is_empty" => (size(object) == 0).into(),
        "values" => collection::values(ctx, &this)?,
        "entries" => collection::entries(ctx, &this)?,
        "remove" => {
            delete(object, &to_string(ctx, first)?);
            true.into()
        }
        "toString" | "toLocaleString" => to_string(ctx, &this)?.into(),
        "valueOf" => this,
        "isPrototypeOf" => {
            let other = JsObject::of(first);
            other.is_some_and(|other| other.prototype_chain().any(|one| one == *object)).into()
        }
        _ => return Ok(None),
    }))
}

/// The number of elements or properties.
fn size(object: &JsObject) -> usize {
    let elements = object.with(|content| match &content.kind {
        Kind::Array(elements) => Some(elements.len()),
        Kind::Set(entries) | Kind::Map(entries) => Some(entries.len()),
        _ => None,
    });
    elements.unwrap_or_else(|| object.own_keys().len())
}

/// `delete object[name]`; in an array, the element becomes `()`.
fn delete(object: &JsObject, name: &str) {
    object.with(|content| match (&mut content.kind, array_index(name)) {
        (Kind::Array(elements), Some(index)) => {
            if let Some(element) = elements.get_mut(index as usize) {
                *element = Dynamic::UNIT;
            }
        }
        _ => drop(content.properties.remove(name)),
    });
}

fn call_on_function(ctx: &Call, function: &Dynamic, name: &str, args: &[Dynamic]) -> MethodResult {
    let (this, arguments) = (arg(args, 0), args.get(1..).unwrap_or_default().to_vec());
    match name {
        "call" => call(ctx, function, Some(this), arguments).map(Some),
        "apply" => call(ctx, function, Some(this), elements_of(arg(args, 1))).map(Some),
        "bind" => {
            let (function, this) = (function.clone(), this.clone());
            Ok(Some(Function::Bound { function, this, arguments }.into_value()))
        }
        _ => Ok(None),
    }
}
