//! The methods of arrays.
//!
//! `call` looks a method up in four places: `call_in_place`, `call_read_only`, `call_with_callback`, and finally
//! Rhai's methods in `rhai_collections`.
//!
//! `with_elements` locks the array, so no script code may run inside it. Even converting an argument to a number can
//! run such code and change the array. So the methods convert first, and do not rely on the length from before.

use std::ops::{Range, RangeInclusive};

use agencysh_runtime::merge_sort;
use rhai::{Dynamic, INT};

use crate::collections::collection::concat;
use crate::collections::holes::{filled, is_hole};
use crate::collections::list_iterators::Remaining;
use crate::collections::{array_like, rhai_collections};
use crate::functions::function::call as call_function;
use crate::objects::object::{JsObject, ObjectKind, new_array};
use crate::recursion::Level;
use crate::values::coercion::{clamped_index, join, relative_index, to_integer, to_number, to_string, to_string_or};
use crate::values::convert::{from_index, from_len, to_js};
use crate::values::equality::{is_strictly_equal, same_value_zero};
use crate::{Call, MethodResult, Result, arg, error};

pub(crate) fn is_mutating(name: &str) -> bool {
    matches!(
        name,
        "fill" | "pop" | "push" | "reverse" | "shift" | "sort" | "splice" | "unshift"
    )
}

/// Converts a position to the index of an element; negative ones count from the end. `None` if it is out of range.
fn element_index(ctx: &Call, position: &Dynamic, length: usize) -> Result<Option<usize>> {
    let position = to_integer(ctx, position)?;
    let origin = if position < 0 { length as INT } else { 0 };
    Ok(usize::try_from(origin + position).ok().filter(|index| *index < length))
}

/// The index before which `lastIndexOf` searches.
pub(crate) fn search_end(ctx: &Call, position: Option<&Dynamic>, length: usize) -> Result<usize> {
    if length == 0 {
        return Ok(0);
    }
    let Some(position) = position else {
        return Ok(length);
    };
    let position = to_integer(ctx, position)?;
    let origin = if position < 0 { length as INT } else { 0 };
    Ok(usize::try_from(origin + position).map_or(0, |last| length.min(last + 1)))
}

/// Calls a method of arrays; `None` if there is none of this name.
pub(crate) fn call(ctx: &Call, array: &JsObject, name: &str, args: &[Dynamic]) -> MethodResult {
    match call_in_place(ctx, array, name, args)? {
        Some(result) => Ok(Some(result)),
        None => call_read_only(ctx, array, name, args),
    }
}

/// The methods that change the array. Returns `None` for any other name.
fn call_in_place(ctx: &Call, array: &JsObject, name: &str, args: &[Dynamic]) -> MethodResult {
    let first = arg(args, 0);
    let length = || array.array_len().unwrap_or_default();
    let new_elements = || args.iter().cloned().map(to_js).collect::<Vec<_>>();

    Ok(Some(match name {
        "push" => {
            let new = new_elements();
            from_len(array.with_elements(|elements| {
                elements.extend(new);
                elements.len()
            }))
        }
        "unshift" => from_len(array.with_elements(|elements| {
            elements.splice(0..0, new_elements());
            elements.len()
        })),
        "pop" => array.with_elements(Vec::pop).map(filled).unwrap_or_default(),
        "shift" => shift(array),
        "next" if let Some(remaining) = Remaining::of(array) => remaining.step()?,
        "splice" if first.is::<Range<INT>>() || first.is::<RangeInclusive<INT>>() => {
            return Err(rhai_collections::needs_plain(ctx, "splice with a range is not defined"));
        }
        "splice" => splice(ctx, array, length(), args)?,
        "fill" => fill(ctx, array, length(), args)?,
        "reverse" => {
            array.with_elements(|elements| elements.reverse());
            array.clone().into()
        }
        "sort" => {
            if !first.is_unit() {
                array_like::callback(ctx, name, args)?;
            }
            let sorted = sort(ctx, array.slots().unwrap_or_default(), first)?;
            array.with_elements(|elements| *elements = sorted);
            array.clone().into()
        }
        _ => return Ok(None),
    }))
}

/// The methods that leave the array unchanged. Other names are passed on to `call_with_callback`.
fn call_read_only(ctx: &Call, array: &JsObject, name: &str, args: &[Dynamic]) -> MethodResult {
    let first = arg(args, 0);
    let second = arg(args, 1);
    let length = array.array_len().unwrap_or_default();

    Ok(Some(match name {
        "slice" => {
            let start = relative_index(ctx, first, length, 0)?;
            let end = relative_index(ctx, second, length, length)?;
            let part = array.with_elements(|elements| elements.get(start..end).map(<[_]>::to_vec));
            new_array(part.unwrap_or_default())
        }
        "concat" => {
            let this: Dynamic = array.clone().into();
            concat([this].into_iter().chain(args.iter().cloned()))
        }
        "join" => join(ctx, array, &to_string_or(ctx, first, ",")?)?.into(),
        "indexOf" => {
            let start = relative_index(ctx, second, length, 0)?;
            from_index(position(array, first, start, is_identical_element))
        }
        "includes" => {
            let start = relative_index(ctx, second, length, 0)?;
            position(array, first, start, same_value_zero).is_some().into()
        }
        "lastIndexOf" => {
            let end = search_end(ctx, args.get(1), length)?;
            from_index(array.with_elements(|elements| {
                let mut searched = elements.iter().take(end);
                searched.rposition(|element| is_identical_element(element, first))
            }))
        }
        "toReversed" => call_on_copy(ctx, array, "reverse", args)?,
        "toSorted" => call_on_copy(ctx, array, "sort", args)?,
        "toSpliced" => call_on_copy(ctx, array, "splice", args)?,
        "with" => copy_with_element(ctx, array, first, second)?,
        "at" => element_index(ctx, first, length)?
            .and_then(|index| array.element(index))
            .unwrap_or_default(),
        "flat" => {
            let depth = if first.is_unit() { 1.0 } else { to_number(ctx, first)? };
            new_array(flatten(ctx, array, depth, JsObject::slots)?)
        }
        _ => return call_with_callback(ctx, array, name, args),
    }))
}

/// Removes and returns the first element, or `()` if there is none.
fn shift(array: &JsObject) -> Dynamic {
    array.with_elements(|elements| {
        if elements.is_empty() {
            Dynamic::UNIT
        } else {
            filled(elements.remove(0))
        }
    })
}

/// `array.fill(value, start, end)`
fn fill(ctx: &Call, array: &JsObject, length: usize, args: &[Dynamic]) -> Result {
    let start = relative_index(ctx, arg(args, 1), length, 0)?;
    let end = relative_index(ctx, arg(args, 2), length, length)?;
    let value = to_js(arg(args, 0).clone());
    array.with_elements(|elements| {
        for element in elements.iter_mut().take(end).skip(start) {
            *element = value.clone();
        }
    });
    Ok(array.clone().into())
}

/// `array.with(position, value)`
fn copy_with_element(ctx: &Call, array: &JsObject, position: &Dynamic, value: &Dynamic) -> Result {
    let mut elements = array.elements().unwrap_or_default();
    let Some(index) = element_index(ctx, position, elements.len())? else {
        return Err(error::range_error(ctx, "invalid index"));
    };
    elements[index] = to_js(value.clone());
    Ok(new_array(elements))
}

/// `array.splice(start, count, ...inserted)`. Returns the removed elements; without `count`, all from `start` on.
fn splice(ctx: &Call, array: &JsObject, length: usize, args: &[Dynamic]) -> Result {
    let start = relative_index(ctx, arg(args, 0), length, 0)?;
    let count = match args {
        [] => 0,
        [_start] => length,
        [_start, count, ..] => clamped_index(ctx, count, length, 0)?,
    };

    Ok(new_array(array.with_elements(|elements| {
        // Converting the arguments may have run script code that shortened the array.
        let start = start.min(elements.len());
        let end = elements.len().min(start + count);
        let inserted = args.iter().skip(2).cloned().map(to_js);
        elements.splice(start..end, inserted).collect()
    })))
}

/// Calls a mutating method on a copy of an array, and returns the copy.
fn call_on_copy(ctx: &Call, array: &JsObject, method: &str, args: &[Dynamic]) -> Result {
    let copy = JsObject::new(ObjectKind::Array(array.elements().unwrap_or_default()));
    call(ctx, &copy, method, args)?;
    Ok(copy.into())
}

/// The test of `indexOf` and `lastIndexOf`, which do not find a hole.
fn is_identical_element(slot: &Dynamic, wanted: &Dynamic) -> bool {
    is_strictly_equal(slot, wanted) && !is_hole(slot)
}

/// The index of the first element from `start` on that is equal to `wanted`.
fn position(
    array: &JsObject,
    wanted: &Dynamic,
    start: usize,
    is_equal: fn(&Dynamic, &Dynamic) -> bool,
) -> Option<usize> {
    array.with_elements(|elements| {
        let offset = elements
            .iter()
            .skip(start)
            .position(|element| is_equal(element, wanted))?;
        Some(start + offset)
    })
}

/// Replaces nested arrays by their elements, down to `depth` levels. That is a float because it may be `Infinity`.
/// `read` returns the elements of each array.
pub(crate) fn flatten(
    ctx: &Call,
    array: &JsObject,
    depth: f64,
    read: fn(&JsObject) -> Option<Vec<Dynamic>>,
) -> Result<Vec<Dynamic>> {
    let _level = Level::enter(ctx)?;
    let mut flat = Vec::new();
    let slots = read(array).unwrap_or_default();
    for element in slots.into_iter().filter(|slot| !is_hole(slot)) {
        let inner = JsObject::of(&element);
        match inner.filter(|inner| depth >= 1.0 && inner.is_array()) {
            Some(inner) => flat.extend(flatten(ctx, &inner, depth - 1.0, read)?),
            None => flat.push(element),
        }
    }

    Ok(flat)
}

/// The methods that call a function for each element.
fn call_with_callback(ctx: &Call, array: &JsObject, name: &str, args: &[Dynamic]) -> MethodResult {
    let this: &Dynamic = &array.clone().into();
    let length = array.array_len().unwrap_or_default();
    let read = |index| Ok(array.present_element(index));
    let visitor = || array_like::ElementVisitor::new(ctx, this, name, args, length, &read);

    Ok(Some(match name {
        "flatMap" => {
            let callback = array_like::callback(ctx, name, args)?;
            let mut results = Vec::new();
            for index in 0..length {
                let Some(element) = array.present_element(index) else {
                    continue;
                };
                let arguments = vec![element, from_len(index), this.clone()];
                let result = call_function(ctx, callback, args.get(1), arguments)?;
                // Flatten each result immediately, since the next call of the callback may modify it.
                let result = JsObject::new(ObjectKind::Array(vec![to_js(result)]));
                results.extend(flatten(ctx, &result, 1.0, JsObject::slots)?);
            }
            new_array(results)
        }
        "every" => visitor()?.every()?,
        "filter" => visitor()?.filter()?,
        "forEach" => visitor()?.for_each()?,
        "map" => visitor()?.map()?,
        "some" => visitor()?.some()?,
        "find" | "findIndex" | "findLast" | "findLastIndex" => array_like::find(ctx, this, name, args)?,
        "reduce" | "reduceRight" => {
            array_like::callback(ctx, name, args)?;
            let args: Vec<Dynamic> = args.iter().cloned().map(to_js).collect();
            array_like::reduce(ctx, this, name, &args, length, &read)?
        }
        _ => return rhai_collections::call_on_list(ctx, array, name, args),
    }))
}

/// Sorts stably by a comparison function, or as strings; `()` and then the holes come last.
fn sort(ctx: &Call, elements: Vec<Dynamic>, order: &Dynamic) -> Result<Vec<Dynamic>> {
    let (mut missing, elements): (Vec<_>, Vec<_>) = elements.into_iter().partition(Dynamic::is_unit);
    missing.sort_by_key(is_hole);

    let mut sorted: Vec<Dynamic> = if order.is_unit() {
        let keyed = elements
            .into_iter()
            .map(|element| Ok((to_string(ctx, &element)?, element)));
        let mut keyed = keyed.collect::<Result<Vec<_>>>()?;
        keyed.sort_by(|(a, _), (b, _)| a.as_str().cmp(b.as_str()));
        keyed.into_iter().map(|(_, element)| element).collect()
    } else {
        merge_sort(elements, &mut |a, b| {
            // V8 passes the elements in this order, which matters if the function returns a boolean.
            let result = call_function(ctx, order, None, vec![b.clone(), a.clone()])?;
            Ok(to_number(ctx, &result)? < 0.0)
        })?
    };

    sorted.extend(missing);
    Ok(sorted)
}
