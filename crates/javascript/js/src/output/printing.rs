//! The form in which `print` and `console` show functions, errors, and objects that describe themselves.

use std::cell::OnceCell;

use agencysh_runtime::printing::format_printed_with;
use rhai::{Dynamic, ImmutableString};

use crate::functions::function::{get_property, invoke};
use crate::functions::function_object;
use crate::loader::arangosh_module::ArangoshModule;
use crate::objects::object::{JsObject, ObjectKind};
use crate::values::coercion::{as_exact_integer, primitive_to_string, to_string};
use crate::values::convert::{is_function, printable, to_js};
use crate::{Call, Result, error, run_of};

/// The function that prints a value, which determines its format.
#[derive(Clone, Copy, PartialEq)]
pub(crate) enum PrintStyle {
    /// `print` lets every object describe itself.
    Print,
    /// `console` shows the members of a script's objects, whatever methods they have.
    Console,
    /// As `Console`, for a line of the log, which must not show a secret.
    Log,
    /// `sprintf` converts as `String(value)` does.
    Text,
}

/// Formats one argument of `print` or `console.log`.
pub(crate) fn printed(ctx: &Call, value: &Dynamic, style: PrintStyle) -> Result<String> {
    if style == PrintStyle::Text {
        return Ok(to_string(ctx, value)?.into());
    }

    // The formatter's callback cannot fail, but a script's `_PRINT` or `toString` can. So the first error is kept here
    // until the formatter returns, and no further script code runs after it.
    let failure = OnceCell::new();
    let custom = |part: &Dynamic, depth: usize| {
        if failure.get().is_some() {
            return None;
        }
        custom_text(ctx, part, depth, style).unwrap_or_else(|problem| {
            failure.get_or_init(|| problem);
            None
        })
    };

    let text = format_printed_with(
        &*run_of(ctx)?,
        &[&mut printable(to_js(value.clone()))],
        &custom,
        style == PrintStyle::Log,
    );
    match failure.into_inner() {
        Some(problem) => Err(problem),
        None => text.map_err(|problem| problem.into_engine_error(ctx.call_position())),
    }
}

/// Returns the text for a part of a printed value, or `None` to leave that part to the runtime's formatter.
///
/// `depth` is 0 for the argument itself. There a function is shown with its whole source, while `print` abbreviates
/// one that is nested in a list or an object.
fn custom_text(ctx: &Call, value: &Dynamic, depth: usize, style: PrintStyle) -> Result<Option<ImmutableString>> {
    if is_function(value) {
        return Ok(match function_object::origin(ctx, value) {
            Some(origin) if origin.text().is_empty() && depth > 0 => Some("[Function]".into()),
            Some(origin) if depth > 0 && style == PrintStyle::Print => Some(abbreviated(origin.text()).into()),
            Some(_) => Some(function_object::source_text(ctx, value)?),
            None if value.is_fnptr() => Some(primitive_to_string(value)),
            None => None,
        });
    }

    match JsObject::of(value) {
        // JavaScript would have rounded an integer of this size to a float.
        None if value.is_int() && as_exact_integer(value).is_none() => to_string(ctx, value).map(Some),
        Some(object) if style == PrintStyle::Print || ArangoshModule::of(&object).is_some() => own_text(ctx, &object),
        _ => Ok(None),
    }
}

/// The text that an object has for itself: what its `_PRINT` appends to `context.output`, or else its `toString()`.
fn own_text(ctx: &Call, object: &JsObject) -> Result<Option<ImmutableString>> {
    let has_method = |name: &str| object.property(name).is_some_and(|method| is_function(&method));

    if has_method("_PRINT") {
        let context = JsObject::new(ObjectKind::Plain);
        context.insert("output", "".into());
        invoke(ctx, object, "_PRINT", &[context.clone().into()])?;
        return to_string(ctx, &get_property(ctx, &context, "output")?).map(Some);
    }
    if error::is_arango_error(object) {
        return Ok(Some(format!("[{}]", to_string(ctx, &object.clone().into())?).into()));
    }
    if object.is_array() || !has_method("toString") {
        return Ok(None);
    }

    match to_string(ctx, &object.clone().into()) {
        // As in arangosh, an object whose `toString` throws is shown with its members.
        Err(problem) if error::can_catch(&problem) => Ok(None),
        // This is what an object inherits from `Object.prototype`.
        Ok(text) if text == "[object Object]" => Ok(None),
        text => text.map(Some),
    }
}

/// The short form of a function inside of a list or an object.
///
/// `function stop() {…}` becomes `[Function "stop" ...]`, and `(a, b) => a + b` becomes `(a, b) { ... }`.
fn abbreviated(source: &str) -> String {
    let line = source.lines().next().unwrap_or_default();
    let head = line.split_inclusive(')').next().unwrap_or_default();
    let Some(signature) = head.strip_prefix("function") else {
        return format!("{} {{ ... }}", head.trim_start_matches(|letter| letter != '('));
    };

    // arangosh drops the last two characters, which leaves just the name if there are no parameters.
    let mut letters = signature.chars();
    letters.nth_back(1);
    format!("[Function \"{}\" ...]", letters.as_str().trim())
}
