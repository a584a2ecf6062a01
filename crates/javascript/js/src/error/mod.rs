//! `Error` objects: created by scripts, thrown by this library, or converted from errors of Rhai.
//!
//! This file creates and converts the errors, and decides which ones a script may catch. `stack` maps the active Rhai
//! calls back to the user's functions and lines, for `error.stack`.

pub(crate) mod stack;

use std::sync::Arc;

use agencysh_macros::natives;
use agencysh_runtime::failures::ErrorId;
use agencysh_runtime::link::{CurrentLine, is_gateway_name};
use agencysh_runtime::script::abort;
use agencysh_runtime::{DataHandle, EngineErrorKind, masked, to_json, to_plain};
use agencysh_store::ErrorCode;
use rhai::{Dynamic, EvalAltResult, ImmutableString, Map};

use crate::collections::collection;
use crate::error::stack::{StackFrame, frames_of};
use crate::functions::function_object;
use crate::kinds;
use crate::objects::class::constructor_of;
use crate::objects::object::{Accessor, JsObject, ObjectKind};
use crate::objects::prototypes::{BuiltinMethod, lacks_method};
use crate::values::coercion::{self, primitive_to_string};
use crate::values::convert::{from_data, to_js};
use crate::{Call, Optional, Result, run_of};

/// Maximum number of frames in the `stack` of an error.
const MAX_STACK_FRAMES: usize = 32;

/// The property by which scripts recognize an `ArangoError`.
const IS_ARANGO_ERROR: &str = "isArangoError";

/// Creates an error with a name such as `TypeError`.
pub(crate) fn create(ctx: &Call, name: &str, message: &str) -> JsObject {
    let error = JsObject::new(ObjectKind::Error);
    initialize(ctx, &error, name, message);
    error
}

/// Sets the properties of an error object.
pub(crate) fn initialize(ctx: &Call, error: &JsObject, name: &str, message: &str) {
    // `super(message)` initializes an error again. Its stack still begins at `new`, not in the constructor.
    let known = text_property(error, "stack");
    let known = known.and_then(|stack| Some(stack[stack.find("\n    at ")?..].to_owned()));

    // A subclass can have a name of its own, as a field or on its prototype.
    if text_property(error, "name").is_none() {
        error.insert("name", name.into());
    }
    error.insert("message", message.into());
    set_stack(error, &known.unwrap_or_else(|| stack_lines(ctx, &current_frames(ctx))));
}

fn current_frames(ctx: &Call) -> Vec<StackFrame> {
    run_of(ctx)
        .map(|run| frames_of(run.extension::<CurrentLine>().sites()))
        .unwrap_or_default()
}

/// Formats frames as V8 does, each after a line break. Rhai code that is not tracked has only the place of the call.
fn stack_lines(ctx: &Call, frames: &[StackFrame]) -> String {
    if frames.is_empty() {
        let file = ctx.call_source().unwrap_or("script");
        let line = ctx.call_position().line().map(|line| format!(":{line}"));
        return format!("\n    at {file}{}", line.unwrap_or_default());
    }

    let lines = frames.iter().take(MAX_STACK_FRAMES).map(|frame| match &frame.function {
        Some(function) if !function.name.is_empty() => format!("\n    at {} ({})", function.name, frame.location()),
        _ => format!("\n    at {}", frame.location()),
    });
    lines.collect()
}

/// Sets `stack` to the name and message of an object, followed by the result of [`stack_lines`].
fn set_stack(error: &JsObject, lines: &str) {
    let name = text_property(error, "name").unwrap_or_else(|| "Error".into());
    let message = text_property(error, "message").unwrap_or_default();
    let separator = if message.is_empty() { "" } else { ": " };
    error.insert("stack", format!("{name}{separator}{message}{lines}").into());
}

/// `options[name]`, or `default` if that is `()`.
fn option_or(ctx: &Call, options: &Dynamic, name: &str, default: Dynamic) -> Result {
    let value = collection::member(ctx, options, &name.into())?;
    Ok(if value.is_unit() { default } else { value })
}

/// Sets the properties of an `ArangoError`, from an object with `errorNum`, `errorMessage` and `code`.
pub(crate) fn initialize_arango_error(ctx: &Call, error: &JsObject, options: &Dynamic) -> Result<()> {
    let message = coercion::to_string(ctx, &option_or(ctx, options, "errorMessage", "".into())?)?;
    initialize(ctx, error, "ArangoError", &message);
    error.insert("error", true.into());

    let internal_error = Dynamic::from_int(ErrorCode::Internal.into());
    error.insert("errorNum", option_or(ctx, options, "errorNum", internal_error)?);
    error.insert("errorMessage", message.into());
    error.insert("code", option_or(ctx, options, "code", Dynamic::UNIT)?);

    error.insert_hidden(IS_ARANGO_ERROR, true.into());
    if coercion::truthy(&option_or(ctx, options, "error", Dynamic::UNIT)?) {
        error.insert("original", to_js(options.clone()));
    }
    Ok(())
}

/// Returns whether an object is an `ArangoError`.
pub(crate) fn is_arango_error(object: &JsObject) -> bool {
    object.class_name() == "Error" && object.property(IS_ARANGO_ERROR).is_some()
}

/// An error that scripts can catch.
pub(crate) fn thrown(ctx: &Call, name: &str, message: &str) -> Box<EvalAltResult> {
    throw(ctx, create(ctx, name, message))
}

/// `throw error`
pub(crate) fn throw(ctx: &Call, error: JsObject) -> Box<EvalAltResult> {
    Box::new(EvalAltResult::ErrorRuntime(error.into(), ctx.call_position()))
}

/// Aborts the run at a JavaScript feature that we lack. The error cannot be caught, because the script's `catch` blocks
/// do not expect it.
pub(crate) fn unsupported(ctx: &Call, message: &str) -> Box<EvalAltResult> {
    abort(ctx, kinds::PORT_UNSUPPORTED, message)
}

pub(crate) fn type_error(ctx: &Call, message: &str) -> Box<EvalAltResult> {
    thrown(ctx, "TypeError", message)
}

pub(crate) fn range_error(ctx: &Call, message: &str) -> Box<EvalAltResult> {
    thrown(ctx, "RangeError", message)
}

/// The message for an `action` such as "read" on a property of a value that has none, in the words of V8.
pub(crate) fn no_property(action: &str, value: &str, key: &str) -> String {
    match action {
        "read" => format!("Cannot read properties of {value} (reading '{key}')"),
        "set" if matches!(value, "null" | "undefined") => format!("Cannot set properties of {value} (setting '{key}')"),
        _ => format!("Cannot {action} property '{key}' of {value}"),
    }
}

/// Returns advice for an error of Rhai that ported code can cause.
///
/// `port` writes short forms such as `value.key`, which fail for some values that JavaScript accepts. The advice names
/// the exact form, here `js::property(value, "key")`.
pub fn exact_form(message: &str) -> Option<String> {
    const TRUTHY: &str = "js::truthy(value) takes any value as a condition, as JavaScript does";
    const INVOKE: &str = "js::invoke(function, …) calls any function with any number of arguments";
    let read = |key: &str| format!("js::property(value, {key}) reads a member of any value, as JavaScript does");

    Some(match EngineErrorKind::of(message) {
        EngineErrorKind::NoGetter { property, .. } => read(&format!("\"{property}\"")),
        EngineErrorKind::NoIndexer(_)
        | EngineErrorKind::WrongType {
            actual: "string",
            expected: "i64",
        } => read("key"),
        EngineErrorKind::WrongType { expected: "bool", .. } | EngineErrorKind::UnknownFunction { name: "!", .. } => {
            TRUTHY.to_owned()
        }
        EngineErrorKind::WrongType { expected: "Fn", .. } => {
            format!("{INVOKE}\njs::apply_method(object, \"call\", [arguments]) calls a method that is named call")
        }
        // Rhai has found no overload for `pointer.call(…)`.
        EngineErrorKind::UnknownFunction { name, .. } if is_gateway_name(name) => INVOKE.to_owned(),
        EngineErrorKind::UnboundThis => {
            let origin = "js::function(|function__| …, #{ global_this: true })";
            format!("in a plain call, {origin} gets the global object as `this`; without that flag it gets ()")
        }
        _ => return None,
    })
}

/// The message of the `TypeError` that JavaScript throws where Rhai has this error; `None` if it throws none.
pub fn type_error_message(message: &str) -> Option<String> {
    match EngineErrorKind::of(message) {
        EngineErrorKind::UnknownFunction { name, receiver } => missing_method_message(name, receiver),
        EngineErrorKind::NoGetter { property, owner: "()" } => Some(no_property("read", "undefined", property)),
        EngineErrorKind::NoSetter { property, owner: "()" } => Some(no_property("set", "undefined", property)),
        // A function can have properties in JavaScript.
        EngineErrorKind::NoSetter { owner: "Fn", .. } => None,
        EngineErrorKind::NoSetter { property, .. } => Some(format!("cannot create property '{property}'")),
        EngineErrorKind::NoIndexer("()") => Some("undefined has no properties".to_owned()),
        EngineErrorKind::NotIterable => Some("the value is not iterable".to_owned()),
        _ => None,
    }
}

/// [`type_error_message`] for a method that Rhai has not found for the type `receiver`.
fn missing_method_message(name: &str, receiver: &str) -> Option<String> {
    // JavaScript's operators accept all types, and its functions take any number of arguments.
    if !rhai::is_valid_identifier(name) || is_gateway_name(name) {
        return None;
    }

    let class = match receiver {
        "()" => return Some(no_property("read", "undefined", name)),
        "&str" | "string" | "char" => Some("String"),
        "i64" | "f64" => Some("Number"),
        "array" => Some("Array"),
        "map" | "bool" => Some("Object"),
        _ => None,
    };
    let exists = class.is_some_and(|class| BuiltinMethod::find(class, name).is_some() || lacks_method(class, name));
    if exists {
        return None;
    }
    Some(format!("{name} is not a function"))
}

/// Returns whether Rhai has raised an error that JavaScript does not have, such as a data race. Of the limits, only
/// the depth of calls counts, since a run can go on after it.
pub(crate) fn is_foreign(error: &EvalAltResult) -> bool {
    match error.unwrap_inner() {
        EvalAltResult::ErrorRuntime(..) | EvalAltResult::ErrorPropertyNotFound(..) => false,
        EvalAltResult::ErrorParsing(..) | EvalAltResult::ErrorStackOverflow(_) => true,
        inner => inner.is_catchable() && type_error_message(&inner.to_string()).is_none(),
    }
}

/// Returns whether JavaScript's `catch` would get an error. An exit, a timeout and a foreign error abort the run.
pub(crate) fn can_catch(error: &EvalAltResult) -> bool {
    error.unwrap_inner().is_catchable() && !is_foreign(error)
}

/// Converts a primitive property to a string without running any script code.
fn text_property(error: &JsObject, name: &str) -> Option<ImmutableString> {
    let value = error.property(name)?;
    if value.is_unit() || value.is::<DataHandle>() || value.is::<Accessor>() {
        return None;
    }
    Some(primitive_to_string(&value))
}

/// The `name` of an error; `None` for other objects.
pub(crate) fn name_of(error: &JsObject) -> Option<ImmutableString> {
    let is_error = error.with(|content| matches!(content.kind, ObjectKind::Error));
    if !is_error {
        return None;
    }
    Some(text_property(error, "name").unwrap_or_else(|| "Error".into()))
}

/// Returns whether an object has an error among its prototypes, as after `Late.prototype = new Error()`.
pub(crate) fn inherits_from_error(object: &JsObject) -> bool {
    object
        .prototype_chain()
        .any(|prototype| prototype.class_name() == "Error")
}

/// `Error.prototype.toString.call(error)`, for any object.
pub(crate) fn summary(error: &JsObject) -> ImmutableString {
    let name = text_property(error, "name").unwrap_or_else(|| "Error".into());
    let message = text_property(error, "message").unwrap_or_default();
    if name == "ArangoError"
        && let Some(number) = text_property(error, "errorNum")
    {
        return format!("{name} {number}: {message}").into();
    }

    if message.is_empty() {
        name
    } else if name.is_empty() {
        message
    } else {
        format!("{name}: {message}").into()
    }
}

/// Converts a thrown object to the error map that the host reports; `None` for other values.
pub fn thrown_to_error_map(value: &Dynamic) -> Option<Map> {
    let object = JsObject::of(value)?;
    if object.is_array() {
        return None;
    }
    let mut properties = to_plain(value).try_cast::<Map>().unwrap_or_default();
    // A report has the context as JSON, so a member that contains a regular expression or a cycle becomes text.
    for member in properties.values_mut() {
        if to_json(member).is_err() {
            *member = masked(member).into();
        }
    }

    let Some(name) = name_of(&object) else {
        return Some(properties);
    };
    properties.insert("name".into(), name.into());

    // The standard members move to the top level. What remains of the properties becomes the context.
    let mut map = Map::new();
    let kind = properties.remove("kind").filter(Dynamic::is_string);
    map.insert("kind".into(), kind.unwrap_or_else(|| kinds::SCRIPT_THROWN.into()));
    map.insert("error_num".into(), properties.remove("errorNum").unwrap_or_default());
    for key in ["name", "message", "code"] {
        map.insert(key.into(), properties.remove(key).unwrap_or_default());
    }

    for redundant in ["errorMessage", "stack", "error", "original"] {
        properties.remove(redundant);
    }
    map.insert("context".into(), properties.into());
    Some(map)
}

/// Returns the `TypeError` message for a Rhai error that a script has caught. Aborts if JavaScript has no such error.
fn caught_engine_message(ctx: &Call, message: &str) -> Result<String> {
    // Rhai wraps an error once for each enclosing call, and the innermost error survives only in the message.
    let innermost = message.lines().next().unwrap_or(message);
    if let Some(converted) = type_error_message(innermost) {
        return Ok(converted);
    }

    let advice = exact_form(innermost)
        .map(|advice| format!("\n{advice}"))
        .unwrap_or_default();
    let message = format!("JavaScript has no such error, so it cannot be caught: {innermost}{advice}");
    Err(unsupported(ctx, &message))
}

/// Returns a member of an error map as a JavaScript value, unless it is missing or `()`.
fn defined_member(map: &Map, key: &str) -> Option<Dynamic> {
    let value = map.get(key)?;
    if value.is_unit() {
        return None;
    }
    Some(from_data(value.clone()))
}

/// Copies the details from the error map of a built-in function to the object that a script catches.
fn copy_details(map: &Map, error: &JsObject) {
    for key in ["code", "kind", "context"] {
        if let Some(value) = defined_member(map, key) {
            error.insert(key, value);
        }
    }
}

#[natives("js")]
pub mod natives {
    /// Creates an error.
    ///
    /// `js::error(message?: any, name?: string) -> Error`
    ///
    /// It has `name`, `message` and `stack`, and is raised with `throw`. A template is read as by `js::text`.
    /// arangosh equivalent: `new Error(message)`, `new TypeError(message)`.
    ///
    /// ```rhai
    /// let error = js::error("no leader");
    /// assert::equal(`${error}`, "Error: no leader");
    /// ```
    fn error(ctx: &Call, message: Optional, name: Optional) -> Result {
        let name = coercion::to_string_or(ctx, &name.unwrap_or_default(), "Error")?;
        let message = coercion::to_string_or(ctx, &message.unwrap_or_default(), "")?;
        Ok(create(ctx, &name, &message).into())
    }

    /// Creates an error with an ArangoDB error number.
    ///
    /// `js::arango_error(options?: any) -> Error`
    ///
    /// Options: `errorNum`, `errorMessage`, `code` (the HTTP status). If `error` is true, as in the response of a
    /// server, the error keeps all options in its member `original`.
    /// arangosh equivalent: `new ArangoError(options)`.
    ///
    /// ```rhai
    /// let error = js::arango_error(#{ errorNum: 1200, errorMessage: "conflict" });
    /// assert::equal(`${error}`, "ArangoError 1200: conflict");
    /// ```
    fn arango_error(ctx: &Call, options: Optional) -> Result {
        let error = JsObject::new(ObjectKind::Error);
        initialize_arango_error(ctx, &error, &options.unwrap_or_default())?;
        Ok(error.into())
    }

    /// Sets the `stack` of an object to its name and message, followed by the unfinished calls.
    ///
    /// `js::capture_stack_trace(object: Object, function?: function) -> ()`
    ///
    /// The innermost call of `function`, if that is JavaScript, is left out together with the calls that it has made.
    /// Errors: `TypeError` if `object` is not an object.
    /// arangosh equivalent: `Error.captureStackTrace(object, function)`.
    ///
    /// ```rhai
    /// let problem = js::object(#{ name: "Timeout", message: "no leader" });
    /// js::capture_stack_trace(problem);
    /// assert(problem.stack.starts_with("Timeout: no leader\n    at "));
    /// ```
    fn capture_stack_trace(ctx: &Call, object: Dynamic, function: Optional) -> Result<()> {
        let object = collection::target_object(ctx, &object)?;
        let frames = current_frames(ctx);

        let origin = function.and_then(|function| function_object::origin(ctx, &constructor_of(function)));
        let innermost_call = frames.iter().position(|frame| match (&frame.function, &origin) {
            (Some(running), Some(origin)) => Arc::ptr_eq(running, origin),
            _ => false,
        });
        let first_shown = innermost_call.map_or(0, |index| index + 1);

        set_stack(&object, &stack_lines(ctx, &frames[first_shown..]));
        object.with(|content| content.hidden.insert("stack".into()));
        Ok(())
    }

    /// Converts a caught error to the object that JavaScript would have caught.
    ///
    /// `js::caught(error: any) -> any`
    ///
    /// Values thrown by scripts are returned unchanged. Errors of Rhai and of built-in functions get `message`, `name`,
    /// `stack` and, if available, `errorNum`, `errorMessage`, `code`, `kind`, `context`.
    /// Errors: `port.unsupported` if Rhai raised an error that JavaScript would not raise, such as a missing member of
    /// a string or number, an overflow or a data race. This ends the run.
    /// arangosh equivalent: `catch (error)`.
    ///
    /// ```rhai
    /// let error = ();
    /// try { ().name } catch (e) { error = js::caught(e); }
    /// assert(js::instance_of(error, "TypeError"));
    /// ```
    fn caught(ctx: &Call, error: Dynamic) -> Result {
        let frames = run_of(ctx)?
            .extension::<CurrentLine>()
            .take_sites_of_error()
            .map(frames_of);
        let id = ErrorId::of(&error);

        // Any value but a map is treated as an empty one, and so needs no conversion.
        let map = error.read_lock::<Map>().map(|map| map.clone()).unwrap_or_default();
        let text = |key: &str| map.get(key).and_then(|text| text.clone().into_string().ok());

        // Rhai's errors have a member `error`; errors from built-in functions have `kind`
        let is_engine_error = text("error").is_some();
        let needs_conversion = is_engine_error || map.contains_key("kind");
        let message = if needs_conversion { text("message") } else { None };
        let Some(message) = message else {
            crate::collections::rhai_collections::remove_advice(&error);
            return Ok(ErrorId::attach(id, to_js(error)));
        };

        let (name, message) = if is_engine_error {
            (Some("TypeError".to_owned()), caught_engine_message(ctx, &message)?)
        } else {
            (text("name"), message)
        };
        let converted = create(ctx, name.as_deref().unwrap_or("Error"), &message);
        if let Some(frames) = frames {
            set_stack(&converted, &stack_lines(ctx, &frames));
        }

        if let Some(number) = defined_member(&map, "error_num") {
            converted.insert("errorNum", number);
            converted.insert("errorMessage", message.into());
        }
        if name.as_deref() == Some("ArangoError") {
            converted.insert("error", true.into());
            converted.insert_hidden(IS_ARANGO_ERROR, true.into());
        }
        if !is_engine_error {
            copy_details(&map, &converted);
        }
        Ok(ErrorId::attach(id, converted))
    }

    /// Ends the run at a construct that could not be translated from JavaScript.
    ///
    /// `js::unsupported(message: any) -> never`
    ///
    /// Under `agencysh test`, it ends only the test, which fails.
    /// Errors: `port.unsupported` always; `catch` does not get it.
    ///
    /// ```rhai
    /// if js::typeof(1) != "number" { js::unsupported("eval"); }
    /// ```
    fn unsupported(ctx: &Call, message: Dynamic) -> Result {
        Err(super::unsupported(ctx, &coercion::to_string(ctx, &message)?))
    }
}
