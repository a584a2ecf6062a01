//! Access to the elements and members of any value.
//!
//! There are three views of what a value contains:
//!
//! * `iterable`, `iterate` and `elements` follow `for … of`, and fail for a plain object.
//! * `entries_of`, `values_of` and `keys` see the indexes of an array or string, or else the properties of an object.
//! * `own_keys` and `own_entries` follow `Object.keys`: all keys are strings, and an array can have both kinds.
//!
//! `member` reads a single member, also of Rhai's own types. `assign` and `from_entries` build on these functions.

use agencysh_runtime::{ErrorName, NativeError};
use rhai::{Array, Dynamic, EvalAltResult, ImmutableString, Map, Position};

use crate::builtins::buffer::from_byte;
use crate::collections::entries::live_pairs;
use crate::collections::holes::filled;
use crate::collections::iteration::{Iteration, Loop, is_lazy};
use crate::collections::list_iterators::{Remaining, View};
use crate::functions::function::get_property;
use crate::functions::function_object;
use crate::kinds;
use crate::objects::object::{JsObject, ObjectKind, Properties, array_index, new_array, new_object};
use crate::objects::properties;
use crate::text::characters::{Characters, unit_count, whole_unit};
use crate::values::coercion::{primitive_to_string, to_string, type_of};
use crate::values::convert::{from_len, to_js, to_object};
use crate::values::null::is_null;
use crate::{Call, Result, error};

/// The elements of an array, buffer or `Set`, or the `[key, value]` pairs of a `Map`.
pub(crate) fn iterable_elements(object: &JsObject) -> Option<Vec<Dynamic>> {
    object.with(|content| match &content.kind {
        ObjectKind::Array(slots) => Some(slots.iter().cloned().map(filled).collect()),
        ObjectKind::Buffer(bytes) => Some(bytes.iter().copied().map(from_byte).collect()),
        ObjectKind::Set(entries) => Some(entries.keys()),
        ObjectKind::Map(entries) => {
            let pairs = entries.iter().map(|(key, value)| vec![key.clone(), value.clone()]);
            Some(pairs.map(new_array).collect())
        }
        _ => None,
    })
}

/// A hidden property on the result of [`iterable`] that holds the original buffer, `Set` or `Map`.
const ITERATED: &str = "[[Iterated]]";

/// Converts a value to an array for loops, spreading and destructuring. An array is returned as it is.
pub(crate) fn iterable(ctx: &Call, value: Dynamic) -> Result {
    let value = to_js(value);
    match JsObject::of(&value).map(|object| object.class_name()) {
        Some("Array") => Ok(value),
        Some("Buffer" | "Set" | "Map") => {
            let array = JsObject::new(ObjectKind::Array(iterate(ctx, &value)?));
            array.insert_hidden(ITERATED, value);
            Ok(array.into())
        }
        None if value.is_string() => iterate(ctx, &value).map(new_array),
        _ => Err(not_iterable(ctx, &value)),
    }
}

fn not_iterable(ctx: &Call, value: &Dynamic) -> Box<EvalAltResult> {
    let type_name = if is_null(value) { "null" } else { type_of(value) };
    error::type_error(ctx, &format!("{type_name} is not iterable"))
}

/// `[...value]`
pub(crate) fn iterate(ctx: &Call, value: &Dynamic) -> Result<Vec<Dynamic>> {
    let value = &to_js(value.clone());
    if let Some(text) = value.read_lock::<ImmutableString>() {
        return Ok(text.chars().map(|letter| letter.to_string().into()).collect());
    }

    match JsObject::of(value) {
        Some(object) if is_lazy(&object) => Iteration::begin(ctx, value)?.take(ctx, usize::MAX),
        Some(object) if let Some(remaining) = Remaining::of(&object) => remaining.collect(),
        Some(object) if let Some(elements) = iterable_elements(&object) => Ok(elements),
        _ => Err(not_iterable(ctx, value)),
    }
}

pub(crate) type Elements = Box<dyn Iterator<Item = Result> + Send>;

/// The elements of a `for` loop. An array, `Set` or `Map` can change during the loop.
pub(crate) fn elements(value: &Dynamic) -> Elements {
    // Loop over the original rather than the copy that `iterable` has made, so that changes are seen.
    let iterated = JsObject::of(value).and_then(|array| array.own_property(ITERATED));
    let object = JsObject::of(iterated.as_ref().unwrap_or(value));

    if let Some(remaining) = object.as_ref().and_then(Remaining::of) {
        return Box::new(remaining);
    }
    if let Some(array) = object.clone().filter(|object| object.indexed_len().is_some()) {
        return Box::new((0..).map_while(move |index| array.element(index).map(Ok)));
    }
    if let Some(object) = object.filter(|object| matches!(object.class_name(), "Set" | "Map")) {
        let view = if object.class_name() == "Map" {
            View::Entries
        } else {
            View::Keys
        };
        return Box::new(live_pairs(object).map(move |pair| Ok(view.element(pair))));
    }

    if let Some(elements) = Loop::of(value) {
        return Box::new(elements);
    }

    Box::new(std::iter::once(Err(loop_error(value))))
}

/// The error for a `for` loop over a value that `elements` cannot iterate.
fn loop_error(value: &Dynamic) -> Box<EvalAltResult> {
    // JavaScript would run this loop, so no `catch` may get the error.
    if JsObject::of(value).is_some_and(|object| is_lazy(&object)) {
        let message = "a loop over a generator or an iterator needs `for element in js::iterate(value)`";
        return EvalAltResult::ErrorSystem(String::new(), message.into()).into();
    }

    let message = if is_null(value) {
        "null is not iterable"
    } else {
        "an object is not iterable: loop over its keys() or values()"
    };
    let error = NativeError::without_number(kinds::ARGUMENT_TYPE, ErrorName::TypeError, message);
    error.into_engine_error(Position::NONE)
}

/// Keys and values of an array, object or string; keys of arrays and strings are integers.
///
/// The iteration skips elements that are added to or removed from an array while it runs.
pub(crate) fn entries_of<'a>(
    ctx: &'a Call<'a>,
    collection: &Dynamic,
) -> Box<dyn Iterator<Item = Result<(Dynamic, Dynamic)>> + 'a> {
    if let Some(text) = collection.read_lock::<ImmutableString>() {
        let letters = text.chars().enumerate();
        let entries = letters.map(|(at, letter)| Ok((from_len(at), whole_unit(ctx, letter)?)));
        return Box::new(entries.collect::<Vec<Result<_>>>().into_iter());
    }

    let collection = to_js(collection.clone());
    let Some(object) = JsObject::of(&collection) else {
        return Box::new(std::iter::empty());
    };
    if let Some(length) = object.indexed_len() {
        return Box::new((0..length).map_while(move |index| Some(Ok((from_len(index), object.element(index)?)))));
    }

    Box::new(object.own_keys().into_iter().map(move |key| {
        let value = get_property(ctx, &object, &key)?;
        Ok((key.into(), value))
    }))
}

/// The values of an array, object or string; `()` has none.
pub(crate) fn values_of(ctx: &Call, collection: &Dynamic) -> Result<Vec<Dynamic>> {
    entries_of(ctx, collection)
        .map(|entry| entry.map(|(_, value)| value))
        .collect()
}

/// An entry of a collection, and the result of the iteratee for it.
pub(crate) struct IterateeResult {
    pub(crate) key: Dynamic,
    pub(crate) value: Dynamic,
    pub(crate) result: Dynamic,
}

/// Which results of an iteratee select an entry.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Accept {
    Truthy,
    Falsy,
}

/// Concatenates arrays and single values.
pub(crate) fn concat(values: impl IntoIterator<Item = Dynamic>) -> Dynamic {
    let mut elements = Vec::new();
    for value in values.into_iter().map(to_js) {
        match JsObject::of(&value).and_then(|array| array.slots()) {
            Some(more) => elements.extend(more),
            None => elements.push(value),
        }
    }
    new_array(elements)
}

/// The keys of an object, or the indexes of an array or string.
pub(crate) fn keys(value: &Dynamic) -> Vec<Dynamic> {
    let object = to_object(value);
    let length = match value.read_lock::<ImmutableString>() {
        Some(text) => Some(unit_count(&text)),
        None => object.as_ref().and_then(JsObject::indexed_len),
    };
    match (length, object) {
        (Some(length), _) => (0..length).map(from_len).collect(),
        (None, Some(object)) => object.own_keys().into_iter().map(Into::into).collect(),
        (None, None) => Vec::new(),
    }
}

/// The names of the own enumerable properties of any value. An array can have properties besides its indexes.
pub(crate) fn own_keys(value: &Dynamic) -> Vec<ImmutableString> {
    let mut names = dense_keys(value);
    if let Some(array) = JsObject::of(value).filter(JsObject::has_holes) {
        names.retain(|name| properties::has_own(&array, name));
    }
    names
}

/// Like [`own_keys`], but with the indexes of holes, as lodash has them.
pub(crate) fn dense_keys(value: &Dynamic) -> Vec<ImmutableString> {
    let mut names: Vec<_> = keys(value).iter().map(primitive_to_string).collect();
    if let Some(array) = JsObject::of(value).filter(JsObject::is_array) {
        names.extend(array.own_keys());
    }
    names
}

/// The properties of [`own_keys`], with their values.
pub(crate) fn own_entries(ctx: &Call, value: &Dynamic) -> Result<Vec<(ImmutableString, Dynamic)>> {
    let value = to_js(function_object::holder(ctx, value));
    let entries = own_keys(&value).into_iter().map(|key| {
        let member = member(ctx, &value, &key.clone().into())?;
        Ok((key, member))
    });
    entries.collect()
}

/// [`own_entries`] as an array of pairs.
pub(crate) fn own_pairs(ctx: &Call, value: &Dynamic) -> Result {
    let entries = own_entries(ctx, value)?.into_iter();
    let pairs = entries.map(|(key, value)| new_array(vec![key.into(), value]));
    Ok(new_array(pairs.collect()))
}

/// The values of an object, or the elements of an array, string, `Set` or `Map`.
pub(crate) fn values(ctx: &Call, value: &Dynamic) -> Result {
    let elements = JsObject::of(value).and_then(|object| iterable_elements(&object));
    elements.map_or_else(|| values_of(ctx, value), Ok).map(new_array)
}

/// Pairs of a key or index, and its value.
pub(crate) fn entries(ctx: &Call, value: &Dynamic) -> Result {
    let pairs = entries_of(ctx, value).map(|entry| {
        let (key, value) = entry?;
        Ok(new_array(vec![key, value]))
    });
    pairs.collect::<Result<_>>().map(new_array)
}

/// `Object.fromEntries(pairs)`
pub(crate) fn from_entries(ctx: &Call, pairs: &Dynamic) -> Result {
    let mut properties = Properties::default();
    for pair in iterate(ctx, pairs)? {
        let key = to_string(ctx, &member(ctx, &pair, &from_len(0))?)?;
        properties.insert(key, member(ctx, &pair, &from_len(1))?);
    }
    Ok(new_object(properties))
}

/// `Object.assign(target, ...sources)`
pub(crate) fn assign(ctx: &Call, target: Dynamic, sources: &[Dynamic]) -> Result {
    let target = to_js(target);
    let object = target_object(ctx, &target)?;
    for source in sources {
        for (key, value) in own_entries(ctx, source)? {
            // Parsed JSON may have this key, which has to stay data when the object is spread.
            if key == "__proto__" && !object.is_frozen() {
                object.insert(key, value);
            } else {
                properties::set(ctx, &object, &key.into(), value)?;
            }
        }
    }
    Ok(target)
}

/// The object that a function changes; a `TypeError` for other values.
pub(crate) fn target_object(ctx: &Call, target: &Dynamic) -> Result<JsObject> {
    JsObject::of(&function_object::holder(ctx, target))
        .ok_or_else(|| error::type_error(ctx, "the target must be an object"))
}

/// `value[key]` of any value; `()` for missing properties.
pub(crate) fn member(ctx: &Call, value: &Dynamic, key: &Dynamic) -> Result {
    if let Some(text) = value.read_lock::<ImmutableString>() {
        let name = to_string(ctx, key)?;
        return Ok(match array_index(&name) {
            Some(index) => Characters::of(ctx, &text)
                .at(ctx, index as usize)?
                .map_or(Dynamic::UNIT, Into::into),
            None if name == "length" => from_len(Characters::of(ctx, &text).count()),
            None => Dynamic::UNIT,
        });
    }

    // Avoid `to_object` here: it would convert a whole Rhai array or map just to read one element.
    if let Some(elements) = value.read_lock::<Array>()
        && let Some(index) = properties::to_index(key)
    {
        return Ok(to_js(elements.get(index).cloned().unwrap_or_default()));
    }
    if let Some(map) = value.read_lock::<Map>() {
        let name = to_string(ctx, key)?;
        return Ok(to_js(map.get(name.as_str()).cloned().unwrap_or_default()));
    }

    if value.is_fnptr() {
        return function_object::property(ctx, value, &to_string(ctx, key)?);
    }
    match to_object(value) {
        Some(object) => properties::get(ctx, &object, key),
        None if value.is_variant() && !is_null(value) => member_of_rhai_type(ctx, value, key),
        None => Ok(Dynamic::UNIT),
    }
}

/// Reads a member of a value such as a `Server` as Rhai does: with its getter, or else with its indexer.
fn member_of_rhai_type(ctx: &Call, value: &Dynamic, key: &Dynamic) -> Result {
    use rhai::EvalAltResult::{ErrorDotExpr, ErrorFunctionNotFound, ErrorIndexingType};

    // The getters of a JavaScript file take any value and lead here, so they must not be found again.
    let mut global = ctx.global_runtime_state().clone();
    global.lib.clear();
    let outside = Call::from((ctx.engine(), ctx.fn_name(), None, &global, ctx.call_position()));

    // `call` returns `None` if the type has no such function.
    let is_method_call = true;
    let call = |name: &str, args: &mut [&mut Dynamic]| match outside.call_native_fn_raw(name, is_method_call, args) {
        Err(error)
            if matches!(
                *error,
                ErrorFunctionNotFound(..) | ErrorDotExpr(..) | ErrorIndexingType(..)
            ) =>
        {
            None
        }
        result => Some(result),
    };

    let getter = format!("get${}", to_string(ctx, key)?);
    call(&getter, &mut [&mut value.clone()])
        .or_else(|| call(properties::INDEX_GETTER, &mut [&mut value.clone(), &mut key.clone()]))
        .map_or(Ok(Dynamic::UNIT), |member| member.map(to_js))
}
