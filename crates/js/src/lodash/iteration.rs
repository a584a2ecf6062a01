//! lodash's functions that call an iteratee for each entry of a collection.

use agencysh_macros::natives;
use rhai::{Dynamic, ImmutableString};

use crate::characters::{byte_offset, char_count};
use crate::coercion::{relative_index, to_integer, to_string, truthy};
use crate::collection::{self, Accept, Direction, IterateeResult, find, values_of, visit};
use crate::convert::{elements_of, from_index, from_len, to_js};
use crate::equality::same_value_zero;
use crate::iteratee::Iteratee;
use crate::object::new_array;
use crate::properties::to_index;
use crate::{Call, Optional, Result};

/// The values whose result is accepted, as a list.
fn select(ctx: &Call, collection: &Dynamic, by: &Dynamic, accept: Accept) -> Result {
    let by = Iteratee::new(by);
    let selected = collection::filter(ctx, collection, &by, accept);
    selected
        .map(|visited| Ok(visited?.value))
        .collect::<Result<_>>()
        .map(new_array)
}

/// The first entry for which the iteratee is truthy.
fn find_entry(ctx: &Call, collection: &Dynamic, by: &Dynamic) -> Result<Option<IterateeResult>> {
    find(ctx, collection, &Iteratee::new(by), Accept::Truthy)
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

/// The length of a list or string; 0 for other values.
fn length_of(ctx: &Call, list: &Dynamic) -> Result<usize> {
    Ok(to_index(&collection::member(ctx, list, &"length".into())?).unwrap_or_default())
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
        let collection = to_js(collection);
        for visited in visit(ctx, &collection, &Iteratee::new(&action)) {
            if visited?.result.as_bool() == Ok(false) {
                break;
            }
        }
        Ok(collection)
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
        collection::map(ctx, &collection, &Iteratee::new(&iteratee))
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
        Ok(collection::concat(elements_of(&results)))
    }

    /// Returns the elements that fulfil a predicate.
    ///
    /// `js::filter(collection: any, predicate: any) -> List`
    ///
    /// A predicate is an iteratee as for `js::map` whose result is truthy; an object, whose properties the element must
    /// have; or a list of path and value.
    /// arangosh equivalent: `_.filter(collection, predicate)`.
    ///
    /// ```rhai
    /// let servers = [#{ id: "A", role: "agent" }, #{ id: "B", role: "dbserver" }];
    /// assert::equal(js::filter(servers, #{ role: "agent" })[0].id, "A");
    /// ```
    fn filter(ctx: &Call, collection: Dynamic, predicate: Dynamic) -> Result {
        select(ctx, &collection, &predicate, Accept::Truthy)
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
        select(ctx, &collection, &predicate, Accept::Falsy)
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
        let (mut accepted, mut rejected) = (Vec::new(), Vec::new());
        for visited in visit(ctx, &collection, &Iteratee::new(&predicate)) {
            let IterateeResult { value, result, .. } = visited?;
            if truthy(&result) {
                accepted.push(value);
            } else {
                rejected.push(value);
            }
        }
        Ok(new_array(vec![new_array(accepted), new_array(rejected)]))
    }

    /// Returns the first element that fulfils a predicate, or `()`.
    ///
    /// `js::find(collection: any, predicate: any) -> any`
    ///
    /// `predicate` as for `js::filter`.
    /// arangosh equivalent: `_.find(collection, predicate)`.
    ///
    /// ```rhai
    /// assert::equal(js::find([1, 2, 3], |n| n > 1), 2);
    /// ```
    fn find(ctx: &Call, collection: Dynamic, predicate: Dynamic) -> Result {
        let entry = find_entry(ctx, &collection, &predicate)?;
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
        let length = length_of(ctx, &list)?;
        let start = relative_index(ctx, &start.unwrap_or_default(), length, 0)?;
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
        let length = length_of(ctx, &list)?;
        let start = relative_index(ctx, &start.unwrap_or_default(), length, length)?;
        find_among(ctx, &list, predicate, (0..length.min(start + 1)).rev()).map(from_index)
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
        let entry = find_entry(ctx, &object, &predicate)?;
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
        Ok(find_entry(ctx, &collection, &predicate.unwrap_or_default())?.is_some())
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
        let predicate = Iteratee::new(&predicate.unwrap_or_default());
        Ok(super::find(ctx, &collection, &predicate, Accept::Falsy)?.is_none())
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
        let start = start.map(to_js);
        let result = collection::reduce(ctx, &collection, &combine, start, Direction::Forward)?;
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
            let start = byte_offset(&text, relative_index(ctx, &start, char_count(&text), 0)?);
            return Ok(text[start..].contains(to_string(ctx, &value)?.as_str()));
        }

        let values = values_of(ctx, &collection)?;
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
}
