//! lodash's functions that return elements and parts of an array by their position.

use agencysh_macros::natives;
use rhai::{Dynamic, INT};

use super::arguments::{Traversal, list_elements};
use super::iteration::find_entry;
use crate::collections::collection::{Accept, member};
use crate::objects::object::new_array;
use crate::objects::properties::to_index;
use crate::values::coercion::{clamped_index, to_integer};
use crate::{Call, Optional, Result};

/// The number of elements that `take`, `drop`, `chunk` and the like use if the script gives none.
const DEFAULT_COUNT: usize = 1;

/// Returns one element without copying the list. A negative index counts from the end.
fn element(ctx: &Call, list: &Dynamic, index: INT) -> Result {
    // A value without a length counts as an empty list.
    let length = member(ctx, list, &"length".into())?.as_int().unwrap_or_default();
    let index = if index < 0 { index.saturating_add(length) } else { index };
    if (0..length).contains(&index) {
        member(ctx, list, &index.into())
    } else {
        Ok(Dynamic::UNIT)
    }
}

/// Splits a list into its leading elements and its last `count` elements.
fn split_right(ctx: &Call, list: &Dynamic, count: Optional) -> Result<(Vec<Dynamic>, Vec<Dynamic>)> {
    let mut elements = list_elements(ctx, list)?;
    let count = clamped_index(ctx, &count.unwrap_or_default(), elements.len(), DEFAULT_COUNT)?;
    let last = elements.split_off(elements.len().saturating_sub(count));
    Ok((elements, last))
}

#[natives("js")]
pub mod natives {
    /// Returns the first element, or `()`.
    ///
    /// `js::head(list: any) -> any`
    ///
    /// arangosh equivalent: `_.head(list)`, `_.first(list)`.
    ///
    /// ```rhai
    /// assert::equal(js::head([7, 8]), 7);
    /// ```
    fn head(ctx: &Call, list: Dynamic) -> Result {
        element(ctx, &list, 0)
    }

    /// Returns the last element, or `()`.
    ///
    /// `js::last(list: any) -> any`
    ///
    /// arangosh equivalent: `_.last(list)`.
    ///
    /// ```rhai
    /// assert::equal(js::last([7, 8]), 8);
    /// ```
    fn last(ctx: &Call, list: Dynamic) -> Result {
        element(ctx, &list, -1)
    }

    /// Returns the element at an index, or `()`.
    ///
    /// `js::nth(list: any, index?: number) -> any`
    ///
    /// A negative index counts from the end.
    /// arangosh equivalent: `_.nth(list, index)`.
    ///
    /// ```rhai
    /// assert::equal(js::nth([7, 8, 9], -2), 8);
    /// ```
    fn nth(ctx: &Call, list: Dynamic, index: Optional) -> Result {
        element(ctx, &list, to_integer(ctx, &index.unwrap_or_default())?)
    }

    /// Returns all elements except the first.
    ///
    /// `js::tail(list: any) -> List`
    ///
    /// arangosh equivalent: `_.tail(list)`.
    ///
    /// ```rhai
    /// assert::equal(js::tail([7, 8, 9]), [8, 9]);
    /// ```
    fn tail(ctx: &Call, list: Dynamic) -> Result {
        Ok(new_array(list_elements(ctx, &list)?.into_iter().skip(1).collect()))
    }

    /// Returns all elements except the last.
    ///
    /// `js::initial(list: any) -> List`
    ///
    /// arangosh equivalent: `_.initial(list)`.
    ///
    /// ```rhai
    /// assert::equal(js::initial([7, 8, 9]), [7, 8]);
    /// ```
    fn initial(ctx: &Call, list: Dynamic) -> Result {
        drop_right(ctx, list, None)
    }

    /// Returns the first elements.
    ///
    /// `js::take(list: any, count?: number) -> List`
    ///
    /// `count` is 1 by default.
    /// arangosh equivalent: `_.take(list, count)`.
    ///
    /// ```rhai
    /// assert::equal(js::take([1, 2, 3], 2), [1, 2]);
    /// ```
    fn take(ctx: &Call, list: Dynamic, count: Optional) -> Result {
        let mut elements = list_elements(ctx, &list)?;
        let count = clamped_index(ctx, &count.unwrap_or_default(), elements.len(), DEFAULT_COUNT)?;
        elements.truncate(count);
        Ok(new_array(elements))
    }

    /// Returns the last elements.
    ///
    /// `js::take_right(list: any, count?: number) -> List`
    ///
    /// `count` is 1 by default.
    /// arangosh equivalent: `_.takeRight(list, count)`.
    ///
    /// ```rhai
    /// assert::equal(js::take_right([1, 2, 3], 2), [2, 3]);
    /// ```
    fn take_right(ctx: &Call, list: Dynamic, count: Optional) -> Result {
        let (_, trailing) = split_right(ctx, &list, count)?;
        Ok(new_array(trailing))
    }

    /// Returns the elements before the first one that does not fulfil a predicate.
    ///
    /// `js::take_while(list: any, predicate?: any) -> List`
    ///
    /// `predicate` as for `js::some`.
    /// arangosh equivalent: `_.takeWhile(list, predicate)`.
    ///
    /// ```rhai
    /// assert::equal(js::take_while([1, 2, 3, 1], |n| n < 3), [1, 2]);
    /// ```
    fn take_while(ctx: &Call, list: Dynamic, predicate: Optional) -> Result {
        let mut elements = list_elements(ctx, &list)?;
        if elements.is_empty() {
            return Ok(new_array(elements));
        }

        let entries = Traversal::of_collection(ctx, list)?;
        let end = find_entry(ctx, entries, &predicate.unwrap_or_default(), Accept::Falsy)?;
        if let Some(index) = end.and_then(|end| to_index(&end.key)) {
            elements.truncate(index);
        }
        Ok(new_array(elements))
    }

    /// Returns all elements except the first `count`.
    ///
    /// `js::drop(list: any, count?: number) -> List`
    ///
    /// `count` is 1 by default.
    /// arangosh equivalent: `_.drop(list, count)`.
    ///
    /// ```rhai
    /// assert::equal(js::drop([1, 2, 3], 2), [3]);
    /// ```
    fn drop(ctx: &Call, list: Dynamic, count: Optional) -> Result {
        let elements = list_elements(ctx, &list)?;
        let count = clamped_index(ctx, &count.unwrap_or_default(), elements.len(), DEFAULT_COUNT)?;
        Ok(new_array(elements.into_iter().skip(count).collect()))
    }

    /// Returns all elements except the last `count`.
    ///
    /// `js::drop_right(list: any, count?: number) -> List`
    ///
    /// `count` is 1 by default.
    /// arangosh equivalent: `_.dropRight(list, count)`.
    ///
    /// ```rhai
    /// assert::equal(js::drop_right([1, 2, 3], 2), [1]);
    /// ```
    fn drop_right(ctx: &Call, list: Dynamic, count: Optional) -> Result {
        let (leading, _) = split_right(ctx, &list, count)?;
        Ok(new_array(leading))
    }

    /// Splits a list into lists of the same length.
    ///
    /// `js::chunk(list: any, size?: number) -> List`
    ///
    /// `size` is 1 by default. The last list can be shorter.
    /// arangosh equivalent: `_.chunk(list, size)`.
    ///
    /// ```rhai
    /// assert::equal(js::chunk([1, 2, 3], 2)[0], [1, 2]);
    /// ```
    fn chunk(ctx: &Call, list: Dynamic, size: Optional) -> Result {
        let elements = list_elements(ctx, &list)?;
        let size = clamped_index(ctx, &size.unwrap_or_default(), elements.len().max(1), DEFAULT_COUNT)?;
        if size == 0 {
            return Ok(new_array(Vec::new()));
        }

        let chunks = elements.chunks(size);
        Ok(new_array(chunks.map(|chunk| new_array(chunk.to_vec())).collect()))
    }
}
