//! Functions that create objects, lists, sets, maps and regular expressions.

use std::sync::Arc;

use agencysh_macros::natives;
use rhai::{Array, Dynamic, EvalAltResult, Map};

use crate::collections::holes::{hole, is_hole};
use crate::collections::iteration::{self, Iteration, Loop};
use crate::collections::list_iterators::Remaining;
use crate::collections::{array_like, collection, entries};
use crate::functions::function::call;
use crate::objects::object::{JsObject, ObjectKind, Properties, define, new_array, new_object};
use crate::objects::properties;
use crate::rules::written_key;
use crate::text::regex::RegExp;
use crate::values::coercion::{to_number, to_string_or};
use crate::values::convert::{from_len, to_js};
use crate::{Call, MAX_ARRAY_LENGTH, Optional, Rest, Result, check_size, error};

/// Converts the length of a new array or buffer. A length that only JavaScript allows aborts the run.
pub(crate) fn checked_length(ctx: &Call, length: &Dynamic) -> Result<usize> {
    match properties::to_index(&to_number(ctx, length)?.into()) {
        Some(length @ ..=MAX_ARRAY_LENGTH) => Ok(length),
        // JavaScript allows any length that fits in 32 bits.
        Some(length) if u32::try_from(length).is_ok() => Err(too_long(ctx)),
        _ => Err(error::range_error(ctx, "Invalid array length")),
    }
}

pub(crate) fn too_long(ctx: &Call) -> Box<EvalAltResult> {
    let message = format!("an array cannot have over {MAX_ARRAY_LENGTH} elements: use a Map for large indexes");
    error::unsupported(ctx, &message)
}

/// The elements of `new Array(length)`.
pub(crate) fn array_of_length(ctx: &Call, length: &Dynamic) -> Result<Vec<Dynamic>> {
    let length = checked_length(ctx, length)?;
    // The elements are wrapped in an object only for the check against the limits of the run.
    let array = JsObject::new(ObjectKind::Array(vec![hole(); length]));
    check_size(ctx, &array)?;
    Ok(array.with_elements(std::mem::take))
}

/// `new RegExp(source, flags)`
pub(crate) fn new_regex(ctx: &Call, source: &Dynamic, flags: &Dynamic) -> Result<Arc<RegExp>> {
    let original = RegExp::of(source);
    let flags = to_string_or(ctx, flags, original.as_deref().map_or("", RegExp::flags))?;
    match original {
        Some(original) => RegExp::compile(ctx, original.source(), &flags),
        None => RegExp::compile(ctx, &to_string_or(ctx, source, "")?, &flags),
    }
}

/// Like [`to_js`], for a value that may be a literal whose keys the parser has numbered.
fn from_literal(value: Dynamic) -> Dynamic {
    let value = value.flatten();
    if value.is_array() {
        return new_array(value.cast::<Array>().into_iter().map(from_literal).collect());
    }
    if !value.is_map() {
        return to_js(value);
    }

    let mut properties = Properties::default();
    for (key, member) in value.cast::<Map>() {
        define(&mut properties, written_key(&key).into(), from_literal(member));
    }
    new_object(properties)
}

#[natives("js")]
pub mod natives {
    /// Creates an object that is shared by all variables that hold it.
    ///
    /// `js::object(properties?: map) -> Object`
    ///
    /// Arrays and maps inside become lists and objects. Literals that are written directly in the call keep the order
    /// of their keys, except in a text for Rhai's `eval`. The keys of any other map are sorted.
    /// Functions with keys such as `"get name"` and `"set name"` are accessors.
    /// Properties are read and written as in maps; `object.name(…)` calls a function with the object as `this`.
    /// arangosh equivalent: `{ … }`.
    ///
    /// ```rhai
    /// let account = js::object(#{ entries: [], add: |n| { this.entries.push(n); } });
    /// account.add(5);
    /// assert::equal(account.entries[0], 5);
    /// ```
    fn object(properties: Optional) -> Dynamic {
        properties.map_or_else(|| new_object(Properties::default()), from_literal)
    }

    /// Creates a list that is shared by all variables that hold it.
    ///
    /// `js::list(elements?: any) -> List`
    ///
    /// `elements` is an iterable value: an array, a list, a string, a `Set`, a `Map` or a cursor.
    /// Errors: `TypeError` for other values.
    /// arangosh equivalent: `[ … ]`.
    ///
    /// ```rhai
    /// let list = js::list([1, 2]);
    /// assert::equal(list.push(3), 3);
    /// assert::equal(js::list("abc").join("-"), "a-b-c");
    /// ```
    fn list(ctx: &Call, elements: Optional) -> Result {
        match elements {
            Some(array) if array.is_array() => Ok(from_literal(array)),
            Some(elements) => collection::iterate(ctx, &elements).map(new_array),
            None => Ok(new_array(Vec::new())),
        }
    }

    /// Creates a list from the elements of a value, optionally mapping them with a function.
    ///
    /// `js::list_from(elements: any, callback?: function) -> List`
    ///
    /// `elements` as for `js::list`, or an object with `length`. The function is called with element and index.
    /// Errors: `TypeError` for `js::NULL` and `()`; `port.unsupported` for a type that JavaScript does not have.
    /// arangosh equivalent: `Array.from(elements, callback)`.
    ///
    /// ```rhai
    /// assert::equal(js::list_from("ab", |letter, index| letter + index).join(), "a0,b1");
    /// assert::equal(js::list_from(#{ length: 2 }, |value, index| index), [0, 1]);
    /// ```
    fn list_from(ctx: &Call, elements: Dynamic, callback: Optional) -> Result {
        let source = to_js(elements);
        let Some(callback) = callback.filter(|callback| !callback.is_unit()) else {
            return array_like::collect(ctx, &source).map(new_array);
        };
        array_like::callback(ctx, "Array.from", std::slice::from_ref(&callback))?;

        // A generator or cursor is read one element at a time, in turn with the calls of the callback.
        let elements = if JsObject::of(&source).is_some_and(|object| iteration::is_lazy(&object)) {
            Loop::pending(ctx, &source)?
        } else {
            new_array(array_like::collect(ctx, &source)?)
        };
        let elements = collection::elements(&elements).enumerate();
        let results = elements.map(|(index, element)| call(ctx, &callback, None, vec![element?, from_len(index)]));
        results.collect::<Result<_>>().map(new_array)
    }

    /// Creates a list of the arguments.
    ///
    /// `js::list_with(element…: any) -> List`
    ///
    /// arangosh equivalent: `Array.of(element)`.
    ///
    /// ```rhai
    /// assert::equal(js::list_with(3), [3]);
    /// ```
    fn list_with(elements: Rest) -> Dynamic {
        to_js(elements.0.into())
    }

    /// Creates a list of the given length that has only holes.
    ///
    /// `js::list_of(length: number) -> List`
    ///
    /// Errors: `RangeError` for an invalid length; `port.unsupported` for more than 67108864.
    /// arangosh equivalent: `new Array(length)`.
    ///
    /// ```rhai
    /// assert::equal(js::list_of(3).fill("x").join(""), "xxx");
    /// ```
    fn list_of(ctx: &Call, length: Dynamic) -> Result {
        array_of_length(ctx, &length).map(new_array)
    }

    /// Returns the placeholder for a missing element in the array that is passed to `js::list` or `js::chain`.
    ///
    /// `js::hole() -> ()`
    ///
    /// A hole reads as `()`, but is not among the keys of its list, and methods such as `forEach` skip it.
    /// arangosh equivalent: the gap in `[1, , 3]`.
    ///
    /// ```rhai
    /// assert::equal(js::keys(js::list([1, js::hole(), 3])), ["0", "2"]);
    /// ```
    fn hole() -> Dynamic {
        super::hole()
    }

    /// Returns the elements of a list that are not holes. A list without holes is returned unchanged.
    ///
    /// `js::without_holes(list: any) -> any`
    ///
    /// arangosh equivalent: the elements that `list.forEach` visits.
    ///
    /// ```rhai
    /// assert::equal(js::without_holes(js::list([1, js::hole(), ()])), [1, ()]);
    /// ```
    fn without_holes(list: Dynamic) -> Dynamic {
        match JsObject::of(&list)
            .filter(JsObject::has_holes)
            .and_then(|list| list.slots())
        {
            Some(slots) => new_array(slots.into_iter().filter(|slot| !is_hole(slot)).collect()),
            None => list,
        }
    }

    /// Returns the elements of a string, `Set` or `Map` as a list; a list is returned unchanged.
    ///
    /// `js::iterate(value: any, count?: integer) -> any`
    ///
    /// For a cursor, a generator, an iterator or an object with `[Symbol.iterator]`, the result is a list of its next
    /// `count` elements. Without `count`, it is a value for one `for` loop, which reads an element in each round.
    /// A `for` loop over the result also gets the elements that are added to the value meanwhile.
    /// Errors: `TypeError` for other values.
    /// arangosh equivalent: `for (element of value)`, `[a, b] = value`.
    ///
    /// ```rhai
    /// assert::equal(js::iterate("ab"), ["a", "b"]);
    /// assert::equal(js::iterate(js::map_of([["a", 1]]))[0][1], 1);
    /// ```
    fn iterate(ctx: &Call, value: Dynamic, count: Optional) -> Result {
        let object = JsObject::of(&value);
        let count = count.as_ref().and_then(properties::to_index);
        if let Some(count) = count
            && let Some(remaining) = object.as_ref().and_then(Remaining::of)
        {
            return remaining.take(count).collect::<Result<_>>().map(new_array);
        }

        if !object.is_some_and(|object| iteration::is_lazy(&object)) {
            return collection::iterable(ctx, value);
        }
        match count {
            Some(count) => Iteration::begin(ctx, &value)?.take(ctx, count).map(new_array),
            None => Loop::pending(ctx, &value),
        }
    }

    /// Makes an object with the methods `hasNext` and `next` iterable, and returns it.
    ///
    /// `js::cursor(object: Object) -> Object`
    ///
    /// A `for` loop reads one row in each round, so the cursor keeps the other rows after a `break`.
    /// Errors: `TypeError` if `object` is not an object.
    ///
    /// ```rhai
    /// let queue = js::object(#{ jobs: [1, 2], hasNext: || this.jobs.length > 0, next: || this.jobs.shift() });
    /// assert::equal(js::list(js::cursor(queue)), [1, 2]);
    /// ```
    fn cursor(ctx: &Call, object: Dynamic) -> Result {
        let object = collection::target_object(ctx, &object)?;
        iteration::make_cursor(ctx, &object)?;
        Ok(object.into())
    }

    /// Creates a list of the elements of several iterable values.
    ///
    /// `js::chain(elements…: any) -> List`
    ///
    /// Errors: `TypeError` for a value that is not iterable.
    /// arangosh equivalent: `[...a, ...b]`.
    ///
    /// ```rhai
    /// assert::equal(js::chain([1], js::set([2, 3])).len, 3);
    /// ```
    fn chain(ctx: &Call, parts: Rest) -> Result {
        // An array is a part of the literal, and keeps its holes. Those of a list that is spread become `()`.
        let parts = parts.0.into_iter().map(|part| {
            if part.is_array() {
                Ok(part.cast::<Array>().into_iter().map(to_js).collect())
            } else {
                collection::iterate(ctx, &part)
            }
        });
        Ok(new_array(parts.collect::<Result<Vec<_>>>()?.concat()))
    }

    /// Creates a `Set`: distinct values in insertion order.
    ///
    /// `js::set(elements?: any) -> Set`
    ///
    /// It has `add`, `has`, `delete`, `clear`, `forEach` and `size`, and is iterable.
    /// arangosh equivalent: `new Set(elements)`.
    ///
    /// ```rhai
    /// let set = js::set([1, 2, 1]);
    /// assert::equal(set.size, 2);
    /// assert(set.has(2));
    /// assert(!set.has("2"));
    /// ```
    fn set(ctx: &Call, elements: Optional) -> Result {
        entries::create(ctx, ObjectKind::Set, &elements.unwrap_or_default()).map(Into::into)
    }

    /// Creates a `Map`: values with keys of any type, in insertion order.
    ///
    /// `js::map_of(pairs?: any) -> Map`
    ///
    /// It has `get`, `set`, `has`, `delete`, `clear`, `forEach`, `keys`, `values`, `entries` and `size`, and is
    /// iterable.
    /// arangosh equivalent: `new Map(pairs)`.
    ///
    /// ```rhai
    /// let ports = js::map_of([[8530, "a"]]);
    /// assert::equal(ports.set(8531, "b").get(8530), "a");
    /// ```
    fn map_of(ctx: &Call, pairs: Optional) -> Result {
        entries::create(ctx, ObjectKind::Map, &pairs.unwrap_or_default()).map(Into::into)
    }

    /// Creates a regular expression in the syntax of JavaScript.
    ///
    /// `js::regex(source: any, flags?: string) -> RegExp`
    ///
    /// It has `test`, `exec`, `source`, `flags` and `lastIndex`. Flags: "g", "i", "m", "s", "u", "y".
    /// Errors: `SyntaxError` for an invalid pattern.
    /// arangosh equivalent: `/source/flags`, `new RegExp(source, flags)`.
    ///
    /// ```rhai
    /// assert(js::regex("^s\\d+$", "i").test("S100"));
    /// ```
    fn regex(ctx: &Call, source: Dynamic, flags: Optional) -> Result {
        let regex = new_regex(ctx, &source, &flags.unwrap_or_default())?;
        Ok(JsObject::new(ObjectKind::RegExp(regex)).into())
    }
}
