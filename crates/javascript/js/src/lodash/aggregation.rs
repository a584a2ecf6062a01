//! lodash's functions that group, sort, count and add elements.

use std::cmp::Ordering;

use agencysh_macros::natives;
use agencysh_runtime::merge_sort;
use rhai::Dynamic;

use super::arguments::{collection_values, list_elements, list_length};
use crate::collections::collection::{concat, own_keys};
use crate::lodash::iteratee::{Iteratee, SortRank, order, rank};
use crate::objects::object::{JsObject, Properties, new_array, new_object};
use crate::operators::add;
use crate::values::coercion::to_string;
use crate::values::convert::{elements_of, from_len, to_object};
use crate::{Call, Optional, Rest, Result, error};

/// Converts a list of iteratees, or a single one, to a vector.
fn iteratees(by: &Dynamic) -> Vec<Iteratee> {
    match to_object(by).and_then(|list| list.elements()) {
        Some(none) if none.is_empty() => vec![Iteratee::Identity],
        Some(several) => several.iter().map(sort_criterion).collect(),
        None => vec![Iteratee::new(by)],
    }
}

/// Among the iteratees for sorting, a list is a path, and not a pair of path and value.
fn sort_criterion(by: &Dynamic) -> Iteratee {
    match to_object(by).and_then(|list| list.elements()).as_deref() {
        Some([path]) => Iteratee::Property(path.clone()),
        Some(_) => Iteratee::Property(by.clone()),
        None => Iteratee::new(by),
    }
}

fn is_descending(order: Dynamic) -> bool {
    order.into_immutable_string().is_ok_and(|order| order == "desc")
}

/// Sorts stably by several iteratees; `orders` has "desc" for those in descending order.
fn sort(ctx: &Call, collection: &Dynamic, by: &Dynamic, orders: &Dynamic) -> Result {
    let by = iteratees(by);
    let orders = if orders.is_string() {
        vec![orders.clone()]
    } else {
        elements_of(orders)
    };
    let descending: Vec<bool> = orders.into_iter().map(is_descending).collect();

    let mut keyed = Vec::new();
    for value in collection_values(ctx, collection)? {
        let keys = by.iter().map(|by| by.of(ctx, &value)).collect::<Result<Vec<_>>>()?;
        keyed.push((keys, value));
    }

    let sorted = merge_sort(keyed, &mut |(a, _), (b, _)| sorts_after(ctx, a, b, &descending))?;
    Ok(new_array(sorted.into_iter().map(|(_, value)| value).collect()))
}

/// Returns whether the element with `a_keys` belongs after the one with `b_keys`.
///
/// The first pair of keys that differ decides. A key without an entry in `descending` is in ascending order.
fn sorts_after(ctx: &Call, a_keys: &[Dynamic], b_keys: &[Dynamic], descending: &[bool]) -> Result<bool> {
    for (index, (a, b)) in a_keys.iter().zip(b_keys).enumerate() {
        let ordering = order(ctx, a, b)?;
        if ordering.is_ne() {
            let is_reversed = descending.get(index).copied().unwrap_or(false);
            return Ok(if is_reversed {
                ordering.is_lt()
            } else {
                ordering.is_gt()
            });
        }
    }
    Ok(false)
}

/// Groups the values by the result of the iteratee.
fn group(ctx: &Call, collection: &Dynamic, by: &Dynamic) -> Result<Properties> {
    let by = Iteratee::new(by);
    let mut groups = Properties::default();
    for value in collection_values(ctx, collection)? {
        let key = to_string(ctx, &by.of(ctx, &value)?)?;
        match groups.get(key.as_str()).and_then(JsObject::of) {
            Some(group) => group.with_elements(|elements| elements.push(value)),
            None => groups.insert(key, new_array(vec![value])),
        }
    }
    Ok(groups)
}

/// The greatest or least element by the result of the iteratee; `null`, `undefined` and NaN are ignored.
fn extreme(ctx: &Call, collection: &Dynamic, by: &Dynamic, wanted: Ordering) -> Result {
    // This function serves both libraries: underscore would search the values, and lodash would find nothing.
    if list_length(ctx, collection)?.is_none() && !own_keys(collection).is_empty() {
        let message = "the maximum or minimum of an object is not supported; pass a list of its values";
        return Err(error::unsupported(ctx, message));
    }

    let by = Iteratee::new(by);
    let mut best: Option<(Dynamic, Dynamic)> = None;
    for value in collection_values(ctx, collection)? {
        let key = by.of(ctx, &value)?;
        if rank(&key) != SortRank::Comparable {
            continue;
        }

        let is_better = match &best {
            Some((known, _)) => order(ctx, &key, known)? == wanted,
            None => true,
        };
        if is_better {
            best = Some((key, value));
        }
    }

    Ok(best.map(|(_, value)| value).unwrap_or_default())
}

/// The sum of the results of the iteratee; `()` is ignored.
fn total(ctx: &Call, list: &Dynamic, by: &Dynamic) -> Result {
    let elements = list_elements(ctx, list)?;
    if elements.is_empty() {
        return Ok(Dynamic::ZERO);
    }

    let by = Iteratee::new(by);
    let mut sum = None;
    for value in elements {
        let term = by.of(ctx, &value)?;
        if term.is_unit() {
            continue;
        }
        sum = match sum {
            Some(sum) => Some(add(ctx, &sum, &term)?),
            None => Some(term),
        };
    }

    Ok(sum.unwrap_or_default())
}

#[natives("js")]
pub mod natives {
    /// Returns the elements sorted by an iteratee.
    ///
    /// `js::sort_by(collection: any, iteratee…: any) -> List`
    ///
    /// `iteratee` is a function, the path of a property, or a list of them; by default the element itself. `()` comes
    /// last.
    /// arangosh equivalent: `_.sortBy(collection, iteratee)`.
    ///
    /// ```rhai
    /// let sorted = js::sort_by([#{ id: "b", n: 1 }, #{ id: "a", n: 1 }], ["n", "id"]);
    /// assert::equal(sorted[0].id, "a");
    /// ```
    fn sort_by(ctx: &Call, collection: Dynamic, iteratees: Rest) -> Result {
        sort(ctx, &collection, &concat(iteratees.0), &Dynamic::UNIT)
    }

    /// Returns the elements sorted by several iteratees, each in ascending or descending order.
    ///
    /// `js::order_by(collection: any, iteratees?: any, orders?: any) -> List`
    ///
    /// `iteratees` as for `js::sort_by`; `orders` has "asc" or "desc" for each iteratee.
    /// arangosh equivalent: `_.orderBy(collection, iteratees, orders)`.
    ///
    /// ```rhai
    /// assert::equal(js::order_by([#{ n: 1 }, #{ n: 2 }], ["n"], ["desc"])[0].n, 2);
    /// ```
    fn order_by(ctx: &Call, collection: Dynamic, by: Optional, orders: Optional) -> Result {
        sort(ctx, &collection, &by.unwrap_or_default(), &orders.unwrap_or_default())
    }

    /// Groups the elements by the result of an iteratee.
    ///
    /// `js::group_by(collection: any, iteratee?: any) -> Object`
    ///
    /// `iteratee` as for `js::map`.
    /// arangosh equivalent: `_.groupBy(collection, iteratee)`.
    ///
    /// ```rhai
    /// assert::equal(js::group_by([1, 2, 3], |n| n % 2)["1"], [1, 3]);
    /// ```
    fn group_by(ctx: &Call, collection: Dynamic, iteratee: Optional) -> Result {
        group(ctx, &collection, &iteratee.unwrap_or_default()).map(new_object)
    }

    /// Counts the elements by the result of an iteratee.
    ///
    /// `js::count_by(collection: any, iteratee?: any) -> Object`
    ///
    /// `iteratee` as for `js::map`.
    /// arangosh equivalent: `_.countBy(collection, iteratee)`.
    ///
    /// ```rhai
    /// assert::equal(js::count_by([1, 2, 3], |n| n % 2)["1"], 2);
    /// ```
    fn count_by(ctx: &Call, collection: Dynamic, iteratee: Optional) -> Result {
        let groups = group(ctx, &collection, &iteratee.unwrap_or_default())?.into_entries();
        let counts = groups.map(|(key, group)| (key, from_len(elements_of(&group).len())));
        Ok(new_object(counts.collect()))
    }

    /// Returns an object that holds each element under the key that an iteratee returns for it.
    ///
    /// `js::key_by(collection: any, iteratee: any) -> Object`
    ///
    /// `iteratee` as for `js::map`. If several elements have the same key, the last one is used.
    /// arangosh equivalent: `_.keyBy(collection, iteratee)`.
    ///
    /// ```rhai
    /// assert::equal(js::key_by([#{ id: "a", n: 1 }], "id").a.n, 1);
    /// ```
    fn key_by(ctx: &Call, collection: Dynamic, iteratee: Dynamic) -> Result {
        let iteratee = Iteratee::new(&iteratee);
        let mut properties = Properties::default();
        for value in collection_values(ctx, &collection)? {
            properties.insert(to_string(ctx, &iteratee.of(ctx, &value)?)?, value);
        }
        Ok(new_object(properties))
    }

    /// Adds all elements.
    ///
    /// `js::sum(list: any) -> number`
    ///
    /// `()` is ignored, but a sum of nothing but `()` is `()`.
    /// arangosh equivalent: `_.sum(list)`.
    ///
    /// ```rhai
    /// assert::equal(js::sum([1, 2, 3]), 6);
    /// ```
    fn sum(ctx: &Call, list: Dynamic) -> Result {
        total(ctx, &list, &Dynamic::UNIT)
    }

    /// Adds the results of an iteratee for all elements.
    ///
    /// `js::sum_by(list: any, iteratee?: any) -> number`
    ///
    /// `iteratee` as for `js::map`. `()` is ignored, but a sum of nothing but `()` is `()`.
    /// arangosh equivalent: `_.sumBy(list, iteratee)`.
    ///
    /// ```rhai
    /// assert::equal(js::sum_by([#{ size: 1 }, #{ size: 2 }], "size"), 3);
    /// ```
    fn sum_by(ctx: &Call, list: Dynamic, iteratee: Optional) -> Result {
        total(ctx, &list, &iteratee.unwrap_or_default())
    }

    /// Returns the greatest element of a list, or `()`.
    ///
    /// `js::max_of(list: any) -> any`
    ///
    /// arangosh equivalent: `_.max(list)`.
    ///
    /// ```rhai
    /// assert::equal(js::max_of([3, 9, 4]), 9);
    /// ```
    fn max_of(ctx: &Call, list: Dynamic) -> Result {
        extreme(ctx, &list, &Dynamic::UNIT, Ordering::Greater)
    }

    /// Returns the least element of a list, or `()`.
    ///
    /// `js::min_of(list: any) -> any`
    ///
    /// arangosh equivalent: `_.min(list)`.
    ///
    /// ```rhai
    /// assert::equal(js::min_of([3, 9, 4]), 3);
    /// ```
    fn min_of(ctx: &Call, list: Dynamic) -> Result {
        extreme(ctx, &list, &Dynamic::UNIT, Ordering::Less)
    }

    /// Returns the element for which an iteratee returns the greatest value, or `()`.
    ///
    /// `js::max_by(list: any, iteratee: any) -> any`
    ///
    /// `iteratee` as for `js::map`.
    /// arangosh equivalent: `_.maxBy(list, iteratee)`.
    ///
    /// ```rhai
    /// assert::equal(js::max_by([#{ size: 2 }, #{ size: 1 }], "size").size, 2);
    /// ```
    fn max_by(ctx: &Call, list: Dynamic, iteratee: Dynamic) -> Result {
        extreme(ctx, &list, &iteratee, Ordering::Greater)
    }

    /// Returns the element for which an iteratee returns the least value, or `()`.
    ///
    /// `js::min_by(list: any, iteratee: any) -> any`
    ///
    /// `iteratee` as for `js::map`.
    /// arangosh equivalent: `_.minBy(list, iteratee)`.
    ///
    /// ```rhai
    /// assert::equal(js::min_by([#{ size: 2 }, #{ size: 1 }], "size").size, 1);
    /// ```
    fn min_by(ctx: &Call, list: Dynamic, iteratee: Dynamic) -> Result {
        extreme(ctx, &list, &iteratee, Ordering::Less)
    }
}
