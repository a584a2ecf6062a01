//! Replaces the Rhai functions that use a script callback to compare elements.
//!
//! Rhai's `sort` treats a float result as "equal", and its `dedup` ignores errors in the callback
//! (docs/explanation/dependencies.md). Our `sort` also accepts a function with one parameter, which returns the key to
//! sort by.

use std::cmp::Ordering;

use rhai::{EvalAltResult, Module};

use super::bounded_functions::{add_reader, changing};
use super::callbacks::verdict;
use crate::argument::as_float;
use crate::large_integer::as_integer;
use crate::prelude::*;
use crate::tree::expand_trees;
use crate::type_with_article;

pub(super) fn register(module: &mut Module) {
    for name in ["sort", "sort_by"] {
        changing(name).set_into_module(module, move |ctx: Call, array: &mut Array, by: FnPtr| {
            sorted(&ctx, name, array, &by).map(|sorted| *array = sorted)
        });
    }
    for name in ["order", "order_by"] {
        add_reader(module, name, move |ctx: Call, array: &mut Array, by: FnPtr| {
            sorted(&ctx, name, array, &by)
        });
    }
    changing("dedup").set_into_module(module, dedup);
}

/// Returns the error for a callback of `func` that has returned a value of the wrong type.
pub(super) fn wrong_result(ctx: &Call, func: &str, expected: &str, value: &Dynamic) -> Box<EvalAltResult> {
    let found = type_with_article(value);
    let message = format!("the function passed to '{func}' must return {expected}, not {found}");
    NativeError::wrong_type(message)
        .with_context("func", func)
        .into_engine_error(ctx.call_position())
}

/// Removes elements that `equal` finds equal to the one before.
fn dedup(ctx: Call, array: &mut Array, equal: FnPtr) -> EngineResult<()> {
    let mut kept = Array::new();
    for item in array.iter() {
        if let Some(last) = kept.last() {
            let result = equal.call_raw(&ctx, None, [last.clone(), item.clone()])?;
            if verdict(&ctx, "dedup", &result)? {
                continue;
            }
        }
        kept.push(item.clone());
    }

    *array = kept;
    Ok(())
}

/// Sorts stably by a comparison function, or by the keys that a function with one parameter returns.
fn sorted(ctx: &Call, func: &str, array: &Array, compare: &FnPtr) -> EngineResult<Array> {
    if returns_key(ctx, compare) {
        return sorted_by_key(ctx, func, array, compare);
    }

    // Some comparison functions never return 0, or return only one of -1 and 1. So `a` moves behind `b` if `b` is
    // reported as less, or, where that gives 0, if `a` is reported as greater.
    let compared = |a: &Dynamic, b: &Dynamic| call_comparison(ctx, func, compare, a, b);
    merge_sort(array.clone(), &mut |a, b| match compared(b, a)? {
        Ordering::Equal => Ok(compared(a, b)? == Ordering::Greater),
        order => Ok(order == Ordering::Less),
    })
}

/// Calls the comparison function of a script, and converts the sign of its result.
fn call_comparison(ctx: &Call, func: &str, compare: &FnPtr, a: &Dynamic, b: &Dynamic) -> EngineResult<Ordering> {
    let value = compare.call_raw(ctx, None, [a.clone(), b.clone()])?;
    let expected = "a number (negative, 0 or positive), such as `|a, b| a - b`";
    let order = as_float(&value).and_then(|number| number.partial_cmp(&0.0));
    order.ok_or_else(|| wrong_result(ctx, func, expected, &value))
}

/// Returns whether a function for sorting has one parameter.
fn returns_key(ctx: &Call, function: &FnPtr) -> bool {
    let parameters = function.curry().len() + 1;
    is_defined(ctx, function, parameters) && !is_defined(ctx, function, parameters + 1)
}

fn is_defined(ctx: &Call, function: &FnPtr, parameters: usize) -> bool {
    ctx.iter_namespaces()
        .any(|module| module.get_script_fn(function.fn_name(), parameters).is_some())
}

/// Sorts stably by the results of `key`, which is called once for each element.
fn sorted_by_key(ctx: &Call, func: &str, array: &Array, key: &FnPtr) -> EngineResult<Array> {
    let mut items = Vec::with_capacity(array.len());
    for item in array {
        items.push((expand_trees(key.call_raw(ctx, None, [item.clone()])?), item.clone()));
    }

    let sorted = merge_sort(items, &mut |(a, _), (b, _)| match compare_keys(a, b) {
        Ok(order) => Ok(order == Ordering::Greater),
        Err(types) => {
            let message = format!(
                "the keys for '{func}' must be numbers, strings, booleans or arrays of them, \
                 and of one type, not {types}"
            );
            let error = NativeError::wrong_type(message).with_context("func", func);
            Err(error.into_engine_error(ctx.call_position()))
        }
    })?;
    Ok(sorted.into_iter().map(|(_, item)| item).collect())
}

/// The types of two keys that cannot be compared.
#[derive(Debug, thiserror::Error)]
#[error("{0} and {1}")]
struct IncomparableKeys(&'static str, &'static str);

/// Compares two keys. Arrays are compared lexicographically.
fn compare_keys(a: &Dynamic, b: &Dynamic) -> std::result::Result<Ordering, IncomparableKeys> {
    if let (Some(a), Some(b)) = (as_integer(a), as_integer(b)) {
        return Ok(a.cmp(&b));
    }
    if let (Ok(a), Ok(b)) = (a.as_immutable_string_ref(), b.as_immutable_string_ref()) {
        return Ok(a.as_str().cmp(b.as_str()));
    }

    if let (Ok(a), Ok(b)) = (a.as_array_ref(), b.as_array_ref()) {
        for (a, b) in a.iter().zip(b.iter()) {
            match compare_keys(a, b)? {
                Ordering::Equal => {}
                order => return Ok(order),
            }
        }
        return Ok(a.len().cmp(&b.len()));
    }

    if let (Ok(a), Ok(b)) = (a.as_bool(), b.as_bool()) {
        return Ok(a.cmp(&b));
    }

    let numbers = as_float(a).zip(as_float(b));
    numbers
        .and_then(|(a, b)| a.partial_cmp(&b))
        .ok_or_else(|| IncomparableKeys(type_with_article(a), type_with_article(b)))
}

/// A stable sort. Unlike the standard library's, it allows a comparison to fail or be inconsistent without a panic.
pub fn merge_sort<T>(mut left: Vec<T>, is_after: &mut dyn FnMut(&T, &T) -> EngineResult<bool>) -> EngineResult<Vec<T>> {
    if left.len() < 2 {
        return Ok(left);
    }

    let right = left.split_off(left.len() / 2);
    let mut left = merge_sort(left, is_after)?.into_iter().peekable();
    let mut right = merge_sort(right, is_after)?.into_iter().peekable();
    let mut merged = Vec::with_capacity(left.len() + right.len());
    while let (Some(a), Some(b)) = (left.peek(), right.peek()) {
        merged.extend(if is_after(a, b)? { right.next() } else { left.next() });
    }

    merged.extend(left);
    merged.extend(right);
    Ok(merged)
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::NativeContext;

    fn run(script: &str) -> Result<String, String> {
        let mut engine = rhai::Engine::new();
        crate::register(&mut engine, NativeContext::builder().build());
        engine
            .eval::<Dynamic>(script)
            .map(|value| value.to_string())
            .map_err(|error| error.to_string())
    }

    #[test]
    fn comparisons_return_any_number_and_raise_their_errors() {
        for (script, expected) in [
            ("let l = [2.5, 0.5, 1.25]; l.sort(|a, b| a - b); l", "[0.5, 1.25, 2.5]"),
            ("let l = [3, 1, 2]; l.sort(|a, b| b - a); l", "[3, 2, 1]"),
            ("[31, 12, 32, 11].order(|a, b| a / 10 - b / 10)", "[12, 11, 31, 32]"),
            ("let l = [3, 1, 2, 5, 4]; l.sort(|a, b| 1); l.len", "5"),
            (
                "[[2, 1], [1, 1], [1, 2]].order(|a, b| if a[0] < b[0] { -1 } else { 1 })",
                "[[1, 1], [1, 2], [2, 1]]",
            ),
            ("[2, 3, 1].order(|a, b| if a > b { 1 } else { 0 })", "[1, 2, 3]"),
            ("[2, 3, 1].order(|a, b| if a < b { -1 } else { 0 })", "[1, 2, 3]"),
            ("let l = [2, 3.5, 1]; l.sort(|n| -n); l", "[3.5, 2, 1]"),
            ("[31, 12, 32, 11].order(|n| n / 10)", "[12, 11, 31, 32]"),
            ("[[2], [1, 5], [1], []].order(|e| e)", "[[], [1], [1, 5], [2]]"),
            ("[2, 1].order(|n| [])", "[2, 1]"),
            ("let l = [1, 1, 2, 1]; l.dedup(|a, b| a == b); l", "[1, 2, 1]"),
            (
                "[[\"b\", 1], [\"a\", 1], [\"b\", 2]].order_by(|e| [e[0], -e[1]])",
                r#"[["a", 1], ["b", 2], ["b", 1]]"#,
            ),
        ] {
            assert_eq!(run(script).as_deref(), Ok(expected), "{script}");
        }

        for (script, expected) in [
            ("let l = [2, 1]; l.sort(|a, b| a > b)", "not a boolean"),
            ("let l = [2, 1]; l.sort(|a, b| throw \"broken\")", "broken"),
            ("let l = [2, 1]; l.dedup(|a, b| throw \"broken\")", "broken"),
            ("let l = [2, 1]; l.sort(|a, b| ())", "not ()"),
            ("[2, \"1\"].order(|a| [a])", "not an integer and a string"),
            ("[2, [1]].order(|a| a)", "not an integer and an array"),
            ("[2, ()].order(|a| a)", "not an integer and ()"),
        ] {
            let error = run(script).unwrap_err();
            assert!(error.contains(expected), "{script}: {error}");
        }
    }
}
