//! Type coercion: truthiness, `typeof`, conversion to numbers, strings and primitive values.

use agencysh_runtime::handle;
use agencysh_runtime::link::function_name;
use rhai::{Dynamic, FnPtr, INT, ImmutableString};

use crate::builtins::date;
use crate::functions::function::invoke;
use crate::functions::function_object;
use crate::objects::object::{JsObject, ObjectKind};
use crate::recursion::Level;
use crate::values::convert::{from_number, is_function, to_object};
use crate::values::null::{is_nil, is_null};
use crate::values::number::{number_to_string, parse_number};
use crate::{Call, Result, error};

/// Returns whether a value counts as true in a condition.
pub(crate) fn truthy(value: &Dynamic) -> bool {
    if let Ok(flag) = value.as_bool() {
        return flag;
    }
    if let Some(number) = as_number(value) {
        return number != 0.0 && !number.is_nan();
    }
    if let Some(text) = value.read_lock::<ImmutableString>() {
        return !text.is_empty();
    }
    !is_nil(value)
}

/// `typeof value`
pub(crate) fn type_of(value: &Dynamic) -> &'static str {
    if value.is_unit() {
        "undefined"
    } else if value.is_bool() {
        "boolean"
    } else if value.is_int() || value.is_float() {
        "number"
    } else if value.is_string() || value.is_char() {
        "string"
    } else if is_function(value) {
        "function"
    } else {
        "object"
    }
}

/// Returns the value if it is a number, without coercing other types. The inverse of [`from_number`].
pub(crate) fn as_number(value: &Dynamic) -> Option<f64> {
    if let Ok(number) = value.as_int() {
        return Some(number as f64);
    }
    value.as_float().ok()
}

/// Returns the value if it is an integer that JavaScript has exactly. A larger one counts as the nearest float.
pub(crate) fn as_exact_integer(value: &Dynamic) -> Option<rhai::INT> {
    value.as_int().ok().filter(|number| number.unsigned_abs() <= 1 << 53)
}

/// `Number(value)`
pub(crate) fn to_number(ctx: &Call, value: &Dynamic) -> Result<f64> {
    if let Some(number) = as_number(value) {
        return Ok(number);
    }
    if let Ok(flag) = value.as_bool() {
        return Ok(flag.into());
    }
    if value.is_unit() {
        return Ok(f64::NAN);
    }
    if is_null(value) {
        return Ok(0.0);
    }

    match value.read_lock::<ImmutableString>() {
        Some(text) => Ok(parse_number(&text)),
        None if to_object(value).is_some() => to_number(ctx, &to_primitive(ctx, value)?),
        None => Ok(parse_number(&to_string(ctx, value)?)),
    }
}

/// The number without its fraction; NaN becomes 0.
pub(crate) fn to_integer(ctx: &Call, value: &Dynamic) -> Result<INT> {
    Ok(to_number(ctx, value)? as INT)
}

/// Converts a value to a signed 32-bit integer, as the bitwise operators do.
pub(crate) fn to_int32(ctx: &Call, value: &Dynamic) -> Result<i32> {
    // A cast from a float saturates; one between integers wraps around, as JavaScript does.
    let remainder = to_number(ctx, value)? % 2f64.powi(32);
    Ok(remainder as INT as i32)
}

/// Converts a position to an index up to `length`. Negative positions count from the end; `()` gives `default`.
pub(crate) fn relative_index(ctx: &Call, position: &Dynamic, length: usize, default: usize) -> Result<usize> {
    if position.is_unit() {
        return Ok(default);
    }

    let position = to_integer(ctx, position)?;
    let distance = usize::try_from(position.unsigned_abs()).unwrap_or(usize::MAX);
    Ok(if position < 0 {
        length.saturating_sub(distance)
    } else {
        distance.min(length)
    })
}

/// Converts a position to an index up to `length`. Negative positions give 0; `()` gives `default`.
pub(crate) fn clamped_index(ctx: &Call, position: &Dynamic, length: usize, default: usize) -> Result<usize> {
    if position.is_unit() {
        return Ok(default);
    }

    let index = usize::try_from(to_integer(ctx, position)?).unwrap_or_default();
    Ok(index.min(length))
}

/// Converts an object to a number or string, as operators need it; returns other values unchanged.
pub(crate) fn to_primitive(ctx: &Call, value: &Dynamic) -> Result {
    let Some(object) = to_object(value) else {
        let is_primitive = is_nil(value) || value.is_bool() || value.is_string() || as_number(value).is_some();
        return if is_primitive {
            Ok(value.clone())
        } else {
            to_string(ctx, value).map(Into::into)
        };
    };
    if let Some(time) = date::time_of(&object) {
        return Ok(from_number(time));
    }

    // JavaScript tries `valueOf` first and `toString` second. `invoke` only finds methods that the script has defined,
    // so `None` at the end leaves the conversion to the built-in `toString`.
    if let Some(converted) = invoke(ctx, &object, "valueOf", &[])?
        && is_primitive(&converted)
    {
        return Ok(converted);
    }
    match invoke(ctx, &object, "toString", &[])? {
        Some(converted) if is_primitive(&converted) => Ok(converted),
        Some(_) => Err(error::type_error(ctx, NO_PRIMITIVE)),
        None => to_string(ctx, value).map(Into::into),
    }
}

const NO_PRIMITIVE: &str = "Cannot convert object to primitive value";

/// Returns whether a value is neither an object nor a function. `null` is primitive, although its type is "object".
pub(crate) fn is_primitive(value: &Dynamic) -> bool {
    is_null(value) || !matches!(type_of(value), "object" | "function")
}

/// `String(value)`
pub(crate) fn to_string(ctx: &Call, value: &Dynamic) -> Result<ImmutableString> {
    if let Ok(text) = value.as_immutable_string_ref() {
        return Ok(text.clone());
    }
    if let Some(number) = as_exact_integer(value) {
        return Ok(number.to_string().into());
    }
    to_string_within(ctx, value, &mut Vec::new())
}

/// Converts an optional argument to a string. `undefined` gives `default`.
pub(crate) fn to_string_or(ctx: &Call, value: &Dynamic, default: &str) -> Result<ImmutableString> {
    if value.is_unit() {
        return Ok(default.into());
    }
    to_string(ctx, value)
}

/// The general case of `to_string`. It prefers a `toString` that the script has defined, and tries `valueOf` if that
/// returns an object.
///
/// `enclosing` has the arrays that are being joined, to detect cycles.
fn to_string_within(ctx: &Call, value: &Dynamic, enclosing: &mut Vec<JsObject>) -> Result<ImmutableString> {
    let Some(object) = to_object(value).or_else(|| function_object::existing(ctx, value)) else {
        if value.is_fnptr() {
            return function_object::source_text(ctx, value);
        }
        return Ok(primitive_to_string(value));
    };

    if let Some(text) = invoke(ctx, &object, "toString", &[])? {
        if is_primitive(&text) {
            return Ok(primitive_to_string(&text));
        }
        return match invoke(ctx, &object, "valueOf", &[])? {
            Some(converted) if is_primitive(&converted) => Ok(primitive_to_string(&converted)),
            _ => Err(error::type_error(ctx, NO_PRIMITIVE)),
        };
    }

    if object.is_array() {
        return join_within(ctx, &object, ",", enclosing);
    }
    built_in_string(ctx, &object)
}

/// The result of the `toString` that JavaScript gives to an object, even if the script has overridden it.
pub(crate) fn built_in_string(ctx: &Call, object: &JsObject) -> Result<ImmutableString> {
    match object.class_name() {
        "Array" => join(ctx, object, ","),
        "Function" => function_object::source_text(ctx, &object.clone().into()),
        _ => Ok(non_array_to_string(object)),
    }
}

/// Converts a primitive value to a string.
pub(crate) fn primitive_to_string(value: &Dynamic) -> ImmutableString {
    if let Some(text) = value.read_lock::<ImmutableString>() {
        return text.clone();
    }
    if value.is_unit() {
        return "undefined".into();
    }
    if is_null(value) {
        return "null".into();
    }
    if let Some(number) = as_number(value)
        && as_exact_integer(value).is_none()
    {
        return number_to_string(number).into();
    }

    match value.read_lock::<FnPtr>() {
        Some(function) => format!("function {}() {{ … }}", function_name(&function)).into(),
        // Ported code expects an id where Rhai passes a server, for example, and builds agency paths from it.
        None if let Some(key) = handle::key(value) => key.to_string().into(),
        None => handle::label(value).unwrap_or_else(|| value.to_string()).into(),
    }
}

/// Converts an object to a string, provided that it is not an array and has no `toString` of its own.
pub(crate) fn non_array_to_string(object: &JsObject) -> ImmutableString {
    if object.class_name() == "Error" || error::inherits_from_error(object) {
        return error::summary(object);
    }
    object.with(|content| match &content.kind {
        ObjectKind::Buffer(bytes) => String::from_utf8_lossy(bytes).into_owned().into(),
        ObjectKind::Date(time) => date::to_string(*time).into(),
        ObjectKind::Handle(handle) => primitive_to_string(handle),
        ObjectKind::RegExp(regex) => regex.to_string().into(),
        ObjectKind::Function(function) => format!("function {}() {{ … }}", function.name()).into(),
        kind => format!("[object {}]", kind.name()).into(),
    })
}

/// `array.join(separator)`
pub(crate) fn join(ctx: &Call, array: &JsObject, separator: &str) -> Result<ImmutableString> {
    join_within(ctx, array, separator, &mut Vec::new())
}

/// Joins the elements. `null`, `undefined` and cyclic references become empty strings.
fn join_within(
    ctx: &Call,
    array: &JsObject,
    separator: &str,
    enclosing: &mut Vec<JsObject>,
) -> Result<ImmutableString> {
    if enclosing.contains(array) {
        return Ok(ImmutableString::default());
    }
    let _level = Level::enter(ctx)?;

    enclosing.push(array.clone());
    let mut text = String::new();
    for (index, element) in array.elements().unwrap_or_default().iter().enumerate() {
        if index > 0 {
            text.push_str(separator);
        }
        if !is_nil(element) {
            text.push_str(&to_string_within(ctx, element, enclosing)?);
        }
    }

    enclosing.pop();
    Ok(text.into())
}
