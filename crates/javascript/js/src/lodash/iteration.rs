//! lodash's functions that call an iteratee for each entry of a collection.

use agencysh_macros::natives;
use rhai::{Dynamic, ImmutableString};

use super::arguments::{Traversal, collection_values, list_length};
use crate::collections::collection::{self, Accept, IterateeResult};
use crate::collections::holes::with_holes_filled;
use crate::functions::function::call;
use crate::lodash::iteratee::Iteratee;
use crate::objects::object::new_array;
use crate::text::characters::Characters;
use crate::values::coercion::{relative_index, to_integer, to_string, truthy};
use crate::values::convert::{elements_of, from_index, from_len, to_js, to_object};
use crate::values::equality::same_value_zero;
use crate::{Call, Optional, Result, error};

/// Yields the entries for which the iteratee `by` returns a truthy or a falsy result, whichever `accept` asks for.
///
/// The iteratee runs only as far as the iterator is advanced. Its errors are passed on.
fn accepted(
    ctx: &Call,
    entries: Traversal,
    by: &Dynamic,
    accept: Accept,
) -> impl Iterator<Item = Result<IterateeResult>> {
    let wants_truthy = accept == Accept::Truthy;
    entries.visit(ctx, by).filter(move |visited| match visited {
        Ok(visited) => truthy(&visited.result) == wants_truthy,
        Err(_) => true,
    })
}

/// The values whose result is accepted, as a list.
fn select(ctx: &Call, collection: Dynamic, by: &Dynamic, accept: Accept) -> Result {
    accepted(ctx, Traversal::of_collection(ctx, collection)?, by, accept)
        .map(|visited| Ok(visited?.value))
        .collect::<Result<_>>()
        .map(new_array)
}

/// The first entry whose result is accepted.
pub(super) fn find_entry(
    ctx: &Call,
    entries: Traversal,
    by: &Dynamic,
    accept: Accept,
) -> Result<Option<IterateeResult>> {
    accepted(ctx, entries, by, accept).next().transpose()
}

/// Calls `action` for each entry until it returns false, and returns the collection.
fn visit_until_false(ctx: &Call, entries: Traversal, action: &Dynamic) -> Result {
    let collection = entries.collection.clone();
    for visited in entries.visit(ctx, action) {
        if visited?.result.as_bool() == Ok(false) {
            break;
        }
    }
    Ok(collection)
}

/// Returns the first of `indexes` whose element satisfies the iteratee.
fn find_among(ctx: &Call, list: &Dynamic, by: Optional, indexes: impl Iterator<Item = usize>) -> Result<Option<usize>> {
    let by = Iteratee::new(&by.unwrap_or_default());
    for index in indexes {
        let key = from_len(index);
        if truthy(&by.apply(ctx, &collection::member(ctx, list, &key)?, &key, list)?) {
            return Ok(Some(index));
        }
    }
    Ok(None)
}

/// The position at which a search begins. underscore takes the `this` of the predicate in that place.
fn search_start(ctx: &Call, start: Optional) -> Result {
    let start = start.unwrap_or_default();
    if to_object(&start).is_some() {
        return Err(error::unsupported(
            ctx,
            "a context for the predicate has no translation: bind the function",
        ));
    }
    Ok(start)
}

#[natives("js")]
pub mod natives {
    /// Calls a function for each element or property, until it returns false.
    ///
    /// `js::each(collection: any, action: function) -> any`
    ///
    /// The function is called with value, key and collection. Returns the collection.
    /// arangosh equivalent: `_.each(collection, action)`, `_.forEach(collection, action)`.
    ///
    /// ```rhai
    /// let names = js::list();
    /// js::each(#{ a: 1, b: 2 }, |value, name| { names.push(name); });
    /// assert::equal(names.join(), "a,b");
    /// ```
    fn each(ctx: &Call, collection: Dynamic, action: Dynamic) -> Result {
        visit_until_false(ctx, Traversal::of_collection(ctx, collection)?, &action)
    }

    /// Returns the results of an iteratee for each element or property.
    ///
    /// `js::map(collection: any, iteratee: any) -> List`
    ///
    /// An iteratee is a function, which is called with value, key and collection; or the path of a property, such as
    /// `a.b[0]`.
    /// arangosh equivalent: `_.map(collection, iteratee)`.
    ///
    /// ```rhai
    /// assert::equal(js::map([#{ id: 1 }, #{ id: 2 }], "id"), [1, 2]);
    /// ```
    fn map(ctx: &Call, collection: Dynamic, iteratee: Dynamic) -> Result {
        let visits = Traversal::of_collection(ctx, collection)?.visit(ctx, &iteratee);
        let results = visits.map(|visited| Ok(visited?.result));
        results.collect::<Result<_>>().map(new_array)
    }

    /// Returns the results of an iteratee for each element, flattened by one level.
    ///
    /// `js::flat_map(collection: any, iteratee?: any) -> List`
    ///
    /// `iteratee` as for `js::map`.
    /// arangosh equivalent: `_.flatMap(collection, iteratee)`.
    ///
    /// ```rhai
    /// assert::equal(js::flat_map([1, 2], |n| [n, n]), [1, 1, 2, 2]);
    /// ```
    fn flat_map(ctx: &Call, collection: Dynamic, iteratee: Optional) -> Result {
        let results = map(ctx, collection, iteratee.unwrap_or_default())?;
        Ok(with_holes_filled(collection::concat(elements_of(&results))))
    }

    /// Returns the elements that fulfil a predicate.
    ///
    /// `js::filter(collection: any, predicate: any) -> List`
    ///
    /// A predicate is an iteratee as for `js::map` whose result is truthy; an object, whose properties the element must
    /// have; or a list of path and value. A list inside such an object matches if all its elements occur, in any order.
    /// arangosh equivalent: `_.filter(collection, predicate)`.
    ///
    /// ```rhai
    /// let servers = [#{ id: "A", role: "agent" }, #{ id: "B", role: "dbserver" }];
    /// assert::equal(js::filter(servers, #{ role: "agent" })[0].id, "A");
    /// ```
    fn filter(ctx: &Call, collection: Dynamic, predicate: Dynamic) -> Result {
        select(ctx, collection, &predicate, Accept::Truthy)
    }

    /// Returns the elements that do not fulfil a predicate.
    ///
    /// `js::reject(collection: any, predicate: any) -> List`
    ///
    /// `predicate` as for `js::filter`.
    /// arangosh equivalent: `_.reject(collection, predicate)`.
    ///
    /// ```rhai
    /// assert::equal(js::reject([1, 2, 3], |n| n == 2), [1, 3]);
    /// ```
    fn reject(ctx: &Call, collection: Dynamic, predicate: Dynamic) -> Result {
        select(ctx, collection, &predicate, Accept::Falsy)
    }

    /// Splits a collection into the elements that fulfil a predicate, and the others.
    ///
    /// `js::partition(collection: any, predicate: any) -> List`
    ///
    /// `predicate` as for `js::filter`.
    /// arangosh equivalent: `_.partition(collection, predicate)`.
    ///
    /// ```rhai
    /// assert::equal(js::partition([1, 2, 3], |n| n > 1)[0], [2, 3]);
    /// ```
    fn partition(ctx: &Call, collection: Dynamic, predicate: Dynamic) -> Result {
        let mut accepted = Vec::new();
        let mut rejected = Vec::new();
        let predicate = Iteratee::new(&predicate);
        for value in collection_values(ctx, &collection)? {
            if truthy(&predicate.of(ctx, &value)?) {
                accepted.push(value);
            } else {
                rejected.push(value);
            }
        }
        Ok(new_array(vec![new_array(accepted), new_array(rejected)]))
    }

    /// Returns the first element that fulfils a predicate, or `()`.
    ///
    /// `js::find(collection: any, predicate: any, start?: number) -> any`
    ///
    /// `predicate` as for `js::filter`.
    /// arangosh equivalent: `_.find(collection, predicate, start)`.
    ///
    /// ```rhai
    /// assert::equal(js::find([1, 2, 3], |n| n > 1), 2);
    /// ```
    fn find(ctx: &Call, collection: Dynamic, predicate: Dynamic, start: Optional) -> Result {
        let mut entries = Traversal::of_collection(ctx, collection)?;
        let start = relative_index(ctx, &search_start(ctx, start)?, entries.keys.len(), 0)?;
        entries.keys = Box::new(entries.keys.skip(start));

        let entry = find_entry(ctx, entries, &predicate, Accept::Truthy)?;
        Ok(entry.map(|entry| entry.value).unwrap_or_default())
    }

    /// Returns the index of the first element that fulfils a predicate, or -1.
    ///
    /// `js::find_index(list: any, predicate?: any, start?: number) -> integer`
    ///
    /// `predicate` as for `js::some`.
    /// arangosh equivalent: `_.findIndex(list, predicate, start)`.
    ///
    /// ```rhai
    /// assert::equal(js::find_index([1, 2, 3], |n| n > 1), 1);
    /// ```
    fn find_index(ctx: &Call, list: Dynamic, predicate: Optional, start: Optional) -> Result {
        let list = to_js(list);
        let length = list_length(ctx, &list)?.unwrap_or_default();
        let start = relative_index(ctx, &search_start(ctx, start)?, length, 0)?;
        find_among(ctx, &list, predicate, start..length).map(from_index)
    }

    /// Returns the index of the last element that fulfils a predicate, or -1.
    ///
    /// `js::find_last_index(list: any, predicate?: any, start?: number) -> integer`
    ///
    /// `predicate` as for `js::some`.
    /// arangosh equivalent: `_.findLastIndex(list, predicate, start)`.
    ///
    /// ```rhai
    /// assert::equal(js::find_last_index([1, 2, 3], |n| n < 3), 1);
    /// ```
    fn find_last_index(ctx: &Call, list: Dynamic, predicate: Optional, start: Optional) -> Result {
        let list = to_js(list);
        let length = list_length(ctx, &list)?.unwrap_or_default();
        let start = relative_index(ctx, &search_start(ctx, start)?, length, length)?;
        // The search goes backwards, and includes the element at `start`.
        let end = length.min(start + 1);
        find_among(ctx, &list, predicate, (0..end).rev()).map(from_index)
    }

    /// Returns the key of the first property that fulfils a predicate, or `()`.
    ///
    /// `js::find_key(object: any, predicate: any) -> any`
    ///
    /// `predicate` as for `js::filter`.
    /// arangosh equivalent: `_.findKey(object, predicate)`.
    ///
    /// ```rhai
    /// assert::equal(js::find_key(#{ a: 1, b: 2 }, |n| n > 1), "b");
    /// ```
    fn find_key(ctx: &Call, object: Dynamic, predicate: Dynamic) -> Result {
        let entry = find_entry(ctx, Traversal::of_object(object), &predicate, Accept::Truthy)?;
        Ok(entry.map(|entry| entry.key).unwrap_or_default())
    }

    /// Returns whether any element fulfils a predicate.
    ///
    /// `js::some(collection: any, predicate?: any) -> boolean`
    ///
    /// `predicate` as for `js::filter`; by default the element itself must be truthy.
    /// arangosh equivalent: `_.some(collection, predicate)`.
    ///
    /// ```rhai
    /// assert(js::some([1, 2, 3], |n| n > 2));
    /// ```
    fn some(ctx: &Call, collection: Dynamic, predicate: Optional) -> Result<bool> {
        let entries = Traversal::of_collection(ctx, collection)?;
        Ok(find_entry(ctx, entries, &predicate.unwrap_or_default(), Accept::Truthy)?.is_some())
    }

    /// Returns whether all elements fulfil a predicate.
    ///
    /// `js::every(collection: any, predicate?: any) -> boolean`
    ///
    /// `predicate` as for `js::some`.
    /// arangosh equivalent: `_.every(collection, predicate)`.
    ///
    /// ```rhai
    /// assert(!js::every([1, 2, 3], |n| n > 2));
    /// ```
    fn every(ctx: &Call, collection: Dynamic, predicate: Optional) -> Result<bool> {
        let entries = Traversal::of_collection(ctx, collection)?;
        Ok(find_entry(ctx, entries, &predicate.unwrap_or_default(), Accept::Falsy)?.is_none())
    }

    /// Combines all elements into one value.
    ///
    /// `js::reduce(collection: any, combine: function, start?: any) -> any`
    ///
    /// `combine` is called with the result so far, value, key and collection. `start` is the first element by default.
    /// arangosh equivalent: `_.reduce(collection, combine, start)`.
    ///
    /// ```rhai
    /// assert::equal(js::reduce(#{ a: 1, b: 2 }, |sum, value| sum + value, 10), 13);
    /// ```
    fn reduce(ctx: &Call, collection: Dynamic, combine: Dynamic, start: Optional) -> Result {
        let Traversal { collection, keys } = Traversal::of_collection(ctx, collection)?;
        let mut result = start.map(to_js);
        for key in keys {
            let value = collection::member(ctx, &collection, &key)?;
            result = Some(match result {
                Some(result) => call(ctx, &combine, None, vec![result, value, key, collection.clone()])?,
                None => value,
            });
        }
        Ok(result.unwrap_or_default())
    }

    /// Returns whether a value is an element of a list, the value of a property, or part of a string.
    ///
    /// `js::includes(collection: any, value: any, start?: number) -> boolean`
    ///
    /// arangosh equivalent: `_.includes(collection, value, start)`.
    ///
    /// ```rhai
    /// assert(js::includes(["a", "b"], "b"));
    /// ```
    fn includes(ctx: &Call, collection: Dynamic, value: Dynamic, start: Optional) -> Result<bool> {
        let start = start.unwrap_or_default();
        if let Some(text) = collection.read_lock::<ImmutableString>() {
            let characters = Characters::of(ctx, &text);
            let start = characters.offset(relative_index(ctx, &start, characters.count(), 0)?);
            return Ok(text[start..].contains(to_string(ctx, &value)?.as_str()));
        }

        let values = collection_values(ctx, &collection)?;
        let start = relative_index(ctx, &start, values.len(), 0)?;
        Ok(values[start..].iter().any(|element| same_value_zero(element, &value)))
    }

    /// Calls a function a number of times and returns its results.
    ///
    /// `js::times(count: number, action: function) -> List`
    ///
    /// The function is called with the index.
    /// arangosh equivalent: `_.times(count, action)`.
    ///
    /// ```rhai
    /// assert::equal(js::times(3, |n| n * 2), [0, 2, 4]);
    /// ```
    fn times(ctx: &Call, count: Dynamic, action: Dynamic) -> Result {
        let count = to_integer(ctx, &count)?.max(0);
        let indexes = crate::lodash::arrays::range(ctx, &[count.into()])?;
        let action = Iteratee::new(&action);
        let results = indexes.iter().map(|index| action.of(ctx, index));
        results.collect::<Result<_>>().map(new_array)
    }

    /// Calls a function for each own property, until it returns false.
    ///
    /// `js::for_own(object: any, action: function) -> any`
    ///
    /// Unlike `js::each`, it passes all keys as strings, and gives no meaning to `length`. Returns the object.
    /// arangosh equivalent: `_.forOwn(object, action)`.
    ///
    /// ```rhai
    /// let names = js::list();
    /// js::for_own(#{ length: 1, width: 2 }, |value, name| { names.push(name); });
    /// assert::equal(names.join(), "length,width");
    /// ```
    fn for_own(ctx: &Call, object: Dynamic, action: Dynamic) -> Result {
        visit_until_false(ctx, Traversal::of_object(object), &action)
    }
}
