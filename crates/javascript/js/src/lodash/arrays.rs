//! lodash's functions for arrays.

use agencysh_macros::natives;
use rhai::Dynamic;

use super::arguments::{array_elements, list_elements, list_length};
use crate::collections::entries::Entries;
use crate::collections::holes::with_holes_filled;
use crate::collections::{array_methods, collection};
use crate::functions::function::call;
use crate::lodash::iteratee::Iteratee;
use crate::objects::methods::call_method;
use crate::objects::object::{JsObject, ObjectKind, new_array};
use crate::objects::properties;
use crate::values::coercion::{relative_index, to_number, truthy};
use crate::values::convert::{from_len, from_number, is_function, to_js};
use crate::values::equality::same_value_zero;
use crate::values::null::is_nil;
use crate::{Call, MAX_ARRAY_LENGTH, Optional, Rest, Result, arg, error};

/// The numbers of `_.range(start, end, step)`, of which only `end` is required.
pub(super) fn range(ctx: &Call, args: &[Dynamic]) -> Result<Vec<Dynamic>> {
    let first = range_argument(ctx, arg(args, 0))?.unwrap_or_default();
    let (start, end) = match range_argument(ctx, arg(args, 1))? {
        Some(end) => (first, end),
        // A single bound is the end.
        None => (0.0, first),
    };
    let step = range_argument(ctx, arg(args, 2))?.unwrap_or(if end < start { -1.0 } else { 1.0 });

    // As in lodash, a step of 0 repeats `start` once for each unit of the distance.
    let divisor = if step == 0.0 { 1.0 } else { step };
    let length = ((end - start) / divisor).ceil().max(0.0);
    let length = properties::to_index(&length.into()).filter(|length| *length <= MAX_ARRAY_LENGTH);
    let Some(length) = length else {
        return Err(error::unsupported(ctx, "the range is too long"));
    };

    // The steps are added up, so that fractions have the same rounding errors as in lodash.
    let numbers = std::iter::successors(Some(start), |number| Some(number + step));
    Ok(numbers.take(length).map(from_number).collect())
}

/// Converts a bound or step to a finite number; `None` for `undefined`.
fn range_argument(ctx: &Call, value: &Dynamic) -> Result<Option<f64>> {
    if value.is_unit() {
        return Ok(None);
    }
    let number = to_number(ctx, value)?.clamp(f64::MIN, f64::MAX);
    Ok(Some(if number.is_nan() { 0.0 } else { number }))
}

/// Calls a method that changes an array in place.
fn change_array(ctx: &Call, list: Dynamic, method: &str, args: &[Dynamic]) -> Result {
    let list = to_js(list);
    if JsObject::of(&list).and_then(|list| list.indexed_len()).is_none() {
        let message = format!("_.{method} is only supported for arrays; convert the value with Array.from");
        return Err(error::unsupported(ctx, &message));
    }
    call_method(ctx, &list, method, args)
}

/// The elements of an operand of a set operation, for which a string is empty.
fn set_elements(ctx: &Call, list: &Dynamic) -> Result<Vec<Dynamic>> {
    Ok(array_elements(ctx, list)?.unwrap_or_default())
}

/// Removes duplicates, keeping the first element for each key that the iteratee returns.
fn distinct(ctx: &Call, elements: Vec<Dynamic>, by: &Dynamic) -> Result {
    let by = Iteratee::new(by);
    // This serves as a set with JavaScript's equality, so its values are not used.
    let mut known = Entries::default();
    let mut distinct = Vec::new();
    for element in elements {
        let key = by.of(ctx, &element)?;
        if !known.contains(&key) {
            known.insert(key, Dynamic::UNIT);
            distinct.push(element);
        }
    }
    Ok(new_array(distinct))
}

/// Concatenates the elements of several lists.
fn values_of_all(ctx: &Call, lists: &[Dynamic]) -> Result<Vec<Dynamic>> {
    let mut elements = Vec::new();
    for list in lists {
        elements.extend(set_elements(ctx, list)?);
    }
    Ok(elements)
}

/// Whether [`select`] keeps the elements that are in the other list, or those that are not.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
enum Keep {
    Common,
    Distinct,
}

/// Filters a list by membership in `others`.
fn select(ctx: &Call, list: &Dynamic, others: Vec<Dynamic>, keep: Keep) -> Result {
    let others: Entries = others.into_iter().map(|other| (to_js(other), Dynamic::UNIT)).collect();
    let mut elements = set_elements(ctx, list)?;
    elements.retain(|element| match keep {
        Keep::Common => others.contains(element),
        Keep::Distinct => !others.contains(element),
    });
    Ok(new_array(elements))
}

/// Returns whether any of the elements equals `value` according to the comparator `is_equal`.
fn contains_with(ctx: &Call, elements: &[Dynamic], value: &Dynamic, is_equal: &Dynamic) -> Result<bool> {
    for element in elements {
        if truthy(&call(ctx, is_equal, None, vec![value.clone(), element.clone()])?) {
            return Ok(true);
        }
    }
    Ok(false)
}

/// Lists of the first elements, the second elements, and so on.
///
/// Shorter lists are padded with `undefined`. Strings, and values that are not lists, are skipped.
fn zip(ctx: &Call, lists: &[Dynamic]) -> Result<Vec<Vec<Dynamic>>> {
    let lists = lists
        .iter()
        .filter_map(|list| array_elements(ctx, list).transpose())
        .collect::<Result<Vec<_>>>()?;
    let length = lists.iter().map(Vec::len).max().unwrap_or_default();

    let mut rows = Vec::new();
    for index in 0..length {
        rows.push(lists.iter().map(|list| arg(list, index).clone()).collect());
    }
    Ok(rows)
}

#[natives("js")]
pub mod natives {
    /// Returns the distinct elements of a list.
    ///
    /// `js::uniq(list: any) -> List`
    ///
    /// arangosh equivalent: `_.uniq(list)`.
    ///
    /// ```rhai
    /// assert::equal(js::uniq([2, 1, 2]), [2, 1]);
    /// ```
    fn uniq(ctx: &Call, list: Dynamic) -> Result {
        distinct(ctx, list_elements(ctx, &list)?, &Dynamic::UNIT)
    }

    /// Returns the first element for each result of an iteratee.
    ///
    /// `js::uniq_by(list: any, iteratee?: any) -> List`
    ///
    /// `iteratee` as for `js::map`.
    /// arangosh equivalent: `_.uniqBy(list, iteratee)`.
    ///
    /// ```rhai
    /// assert::equal(js::uniq_by([1, 2, 3], |n| n % 2), [1, 2]);
    /// ```
    fn uniq_by(ctx: &Call, list: Dynamic, iteratee: Optional) -> Result {
        distinct(ctx, list_elements(ctx, &list)?, &iteratee.unwrap_or_default())
    }

    /// Returns the distinct elements of several lists.
    ///
    /// `js::union(list…: any) -> List`
    ///
    /// arangosh equivalent: `_.union(list, ...others)`.
    ///
    /// ```rhai
    /// assert::equal(js::union([1, 2], [2, 3]), [1, 2, 3]);
    /// ```
    fn union(ctx: &Call, lists: Rest) -> Result {
        distinct(ctx, values_of_all(ctx, &lists.0)?, &Dynamic::UNIT)
    }

    /// Returns the elements that are in none of the other lists.
    ///
    /// `js::difference(list: any, other…: any) -> List`
    ///
    /// arangosh equivalent: `_.difference(list, ...others)`.
    ///
    /// ```rhai
    /// assert::equal(js::difference([1, 2, 3], [2], [3]), [1]);
    /// ```
    fn difference(ctx: &Call, list: Dynamic, others: Rest) -> Result {
        select(ctx, &list, values_of_all(ctx, &others.0)?, Keep::Distinct)
    }

    /// Returns the elements that are equal to none of the values.
    ///
    /// `js::without(list: any, value…: any) -> List`
    ///
    /// arangosh equivalent: `_.without(list, ...values)`.
    ///
    /// ```rhai
    /// assert::equal(js::without(["a", "b", "a"], "a"), ["b"]);
    /// ```
    fn without(ctx: &Call, list: Dynamic, values: Rest) -> Result {
        select(ctx, &list, values.0, Keep::Distinct)
    }

    /// Returns the distinct elements that are in all lists.
    ///
    /// `js::intersection(list…: any) -> List`
    ///
    /// arangosh equivalent: `_.intersection(...lists)`.
    ///
    /// ```rhai
    /// assert::equal(js::intersection([1, 2, 3], [3, 2]), [2, 3]);
    /// ```
    fn intersection(ctx: &Call, lists: Rest) -> Result {
        let mut common = distinct(ctx, set_elements(ctx, arg(&lists.0, 0))?, &Dynamic::UNIT)?;
        for other in lists.0.iter().skip(1) {
            common = select(ctx, &common, set_elements(ctx, other)?, Keep::Common)?;
        }
        Ok(common)
    }

    /// Returns the distinct elements that are in all lists, using a function to compare them.
    ///
    /// `js::intersection_with(list…: any) -> List`
    ///
    /// The last argument is the function, which returns whether two elements are equal; without it, this is
    /// `js::intersection`.
    /// arangosh equivalent: `_.intersectionWith(...lists, isEqual)`.
    ///
    /// ```rhai
    /// assert::equal(js::intersection_with([[1], [2]], [[2]], js::builtin("lodash.isEqual")), [[2]]);
    /// ```
    fn intersection_with(ctx: &Call, mut lists: Rest) -> Result {
        let Some(is_equal) = lists.0.pop_if(|last| is_function(last)) else {
            return intersection(ctx, lists);
        };
        let others = lists.0.iter().skip(1).map(|list| set_elements(ctx, list));
        let others = others.collect::<Result<Vec<_>>>()?;

        let mut common = Vec::new();
        'elements: for element in set_elements(ctx, arg(&lists.0, 0))? {
            for other in &others {
                if !contains_with(ctx, other, &element, &is_equal)? {
                    continue 'elements;
                }
            }
            if !contains_with(ctx, &common, &element, &is_equal)? {
                common.push(element);
            }
        }
        Ok(new_array(common))
    }

    /// Concatenates lists and single values to a new list.
    ///
    /// `js::concat(value…: any) -> List`
    ///
    /// arangosh equivalent: `_.concat(list, ...others)`.
    ///
    /// ```rhai
    /// assert::equal(js::concat([1], 2, [3, 4]).len, 4);
    /// ```
    fn concat(values: Rest) -> Dynamic {
        with_holes_filled(collection::concat(values.0))
    }

    /// Concatenates the lists in a list.
    ///
    /// `js::flatten(list: any) -> List`
    ///
    /// arangosh equivalent: `_.flatten(list)`.
    ///
    /// ```rhai
    /// assert::equal(js::flatten([[1], [2, 3]]).len, 3);
    /// ```
    fn flatten(ctx: &Call, list: Dynamic) -> Result {
        Ok(with_holes_filled(collection::concat(list_elements(ctx, &list)?)))
    }

    /// Concatenates the lists in a list, at any depth.
    ///
    /// `js::flatten_deep(list: any) -> List`
    ///
    /// arangosh equivalent: `_.flattenDeep(list)`.
    ///
    /// ```rhai
    /// assert::equal(js::flatten_deep([[1], [2, [3]]]).len, 3);
    /// ```
    fn flatten_deep(ctx: &Call, list: Dynamic) -> Result {
        let list = JsObject::new(ObjectKind::Array(list_elements(ctx, &list)?));
        array_methods::flatten(ctx, &list, f64::INFINITY, JsObject::elements).map(new_array)
    }

    /// Returns lists of the first elements of all lists, of the second ones, and so on.
    ///
    /// `js::zip(list…: any) -> List`
    ///
    /// arangosh equivalent: `_.zip(list, ...others)`.
    ///
    /// ```rhai
    /// assert::equal(js::zip(["a", "b"], [1, 2])[1], ["b", 2]);
    /// ```
    fn zip(ctx: &Call, lists: Rest) -> Result {
        let rows = super::zip(ctx, &lists.0)?;
        Ok(new_array(rows.into_iter().map(new_array).collect()))
    }

    /// Combines the first elements of all lists with a function, then the second ones, and so on.
    ///
    /// `js::zip_with(list…: any) -> List`
    ///
    /// The last argument is the function; without it, this is `js::zip`.
    /// arangosh equivalent: `_.zipWith(...lists, combine)`.
    ///
    /// ```rhai
    /// assert::equal(js::zip_with([1, 2], [10, 20], |a, b| a + b), [11, 22]);
    /// ```
    fn zip_with(ctx: &Call, mut lists: Rest) -> Result {
        let Some(combine) = lists.0.pop_if(|last| is_function(last)) else {
            return zip(ctx, lists);
        };
        let rows = super::zip(ctx, &lists.0)?.into_iter();
        rows.map(|row| call(ctx, &combine, None, row))
            .collect::<Result<_>>()
            .map(new_array)
    }

    /// Returns numbers in equal steps from `start` up to, but not including, `end`.
    ///
    /// `js::range(start?: number, end: number, step?: number) -> List`
    ///
    /// Errors: `port.unsupported` for more than 67108864 numbers.
    /// arangosh equivalent: `_.range(start, end, step)`.
    ///
    /// ```rhai
    /// assert::equal(js::range(3), [0, 1, 2]);
    /// assert::equal(js::range(2, 8, 3), [2, 5]);
    /// ```
    fn range(ctx: &Call, start: Dynamic, end: Optional, step: Optional) -> Result {
        let args: Vec<Dynamic> = [Some(start), end, step].into_iter().flatten().collect();
        super::range(ctx, &args).map(new_array)
    }

    /// Returns the elements that are truthy.
    ///
    /// `js::compact(list: any) -> List`
    ///
    /// arangosh equivalent: `_.compact(list)`.
    ///
    /// ```rhai
    /// assert::equal(js::compact([0, 1, "", "a", ()]), [1, "a"]);
    /// ```
    fn compact(ctx: &Call, list: Dynamic) -> Result {
        Ok(new_array(
            list_elements(ctx, &list)?.into_iter().filter(truthy).collect(),
        ))
    }

    /// Returns the index of a value in a list, or -1.
    ///
    /// `js::index_of(list: any, value: any, start?: number) -> integer`
    ///
    /// arangosh equivalent: `_.indexOf(list, value, start)`.
    ///
    /// ```rhai
    /// assert::equal(js::index_of(["a", "b"], "b"), 1);
    /// ```
    fn index_of(ctx: &Call, list: Dynamic, value: Dynamic, start: Optional) -> Result {
        let list = to_js(list);
        let value = to_js(value);
        let length = list_length(ctx, &list)?.unwrap_or_default();

        for index in relative_index(ctx, &start.unwrap_or_default(), length, 0)?..length {
            if same_value_zero(&collection::member(ctx, &list, &from_len(index))?, &value) {
                return Ok(from_len(index));
            }
        }
        Ok(Dynamic::NEGATIVE_ONE)
    }

    /// Replaces the elements of a list by a value, and returns the list.
    ///
    /// `js::fill(list: any, value: any, start?: number, end?: number) -> List`
    ///
    /// arangosh equivalent: `_.fill(list, value, start, end)`.
    ///
    /// ```rhai
    /// assert::equal(js::fill([1, 2, 3], 0, 1), [1, 0, 0]);
    /// ```
    fn fill(ctx: &Call, list: Dynamic, value: Dynamic, start: Optional, end: Optional) -> Result {
        if list_length(ctx, &list)?.unwrap_or_default() == 0 {
            return Ok(new_array(Vec::new()));
        }
        let args = [value, start.unwrap_or_default(), end.unwrap_or_default()];
        change_array(ctx, list, "fill", &args)
    }

    /// Joins the elements of a list to a string.
    ///
    /// `js::join(list: any, separator?: any) -> string`
    ///
    /// `separator` is a comma by default.
    /// arangosh equivalent: `_.join(list, separator)`.
    ///
    /// ```rhai
    /// assert::equal(js::join([1, 2], "-"), "1-2");
    /// ```
    fn join(ctx: &Call, list: Dynamic, separator: Optional) -> Result {
        let array = new_array(list_elements(ctx, &list)?);
        call_method(ctx, &array, "join", &[separator.unwrap_or_default()])
    }

    /// Reverses a list in place and returns it.
    ///
    /// `js::reverse(list: any) -> List`
    ///
    /// arangosh equivalent: `_.reverse(list)`.
    ///
    /// ```rhai
    /// assert::equal(js::reverse([1, 2]), [2, 1]);
    /// ```
    fn reverse(ctx: &Call, list: Dynamic) -> Result {
        if is_nil(&list) {
            return Ok(list);
        }
        change_array(ctx, list, "reverse", &[])
    }
}
