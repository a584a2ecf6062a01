//! Replaces Rhai's functions that can run long or create large values in one call.
//!
//! These versions have the same results, but enforce the size limits and the deadline.
//!
//! Without them, the deadline and most sizes would be checked only after a call has returned. So the `check_` functions
//! test the size before or while a value grows, and long loops work in chunks.

use std::any::TypeId;
use std::cmp::Ordering;
use std::fmt::Display;

use agencysh_store::allocation::check_available;
use rhai::{FuncRegistration, ImmutableString as Text, Module, Variant};

use crate::argument::as_float;
use crate::call;
use crate::handle::HandleType;
use crate::kinds;
use crate::prelude::*;

/// Size limit of one value in runs without limits.
const MAX_VALUE_BYTES: usize = 1 << 30;

/// Elements or characters between two deadline checks.
const CHUNK_LENGTH: usize = 1 << 16;

#[derive(Clone, Copy)]
pub(super) enum SortOrder {
    Ascending,
    Descending,
}

/// Returns the `limit.size` error.
pub fn too_large(subject: &str, limit: usize) -> NativeError {
    let message = format!("{subject} would be larger than the limit of {limit}");
    NativeError::plain(kinds::LIMIT_SIZE, message)
}

pub(super) fn check_string(run: &Run, bytes: usize) -> Result<()> {
    let limit = run.limits.string_size.unwrap_or(MAX_VALUE_BYTES);
    if bytes > limit {
        Err(too_large("a string", limit))
    } else {
        check_memory(run, bytes)
    }
}

pub(super) fn check_array(run: &Run, elements: usize) -> Result<()> {
    let limit = run.limits.array_size.unwrap_or(MAX_VALUE_BYTES / size_of::<Dynamic>());
    if elements > limit {
        Err(too_large("an array", limit))
    } else {
        check_memory(run, elements.saturating_mul(size_of::<Dynamic>()))
    }
}

fn check_blob(run: &Run, bytes: usize) -> Result<()> {
    // Rhai applies the limit for arrays to blobs
    match run.limits.array_size {
        Some(limit) if bytes > limit => Err(too_large("an array", limit)),
        _ => check_memory(run, bytes),
    }
}

/// Rejects a single value that would exceed the memory limit. The regular check only runs after the allocation.
fn check_memory(run: &Run, bytes: usize) -> Result<()> {
    let limit = run.limits.memory;
    if limit == 0 || bytes as u64 <= limit {
        return Ok(());
    }
    let message = format!("out of memory: a value would take more than {limit} bytes");
    Err(NativeError::plain(kinds::LIMIT_MEMORY, message))
}

/// Checks that an input which takes `bytes` fits the memory limit, and that the process has room to grow or copy it.
///
/// # Errors
/// `limit.memory`, `limit.address_space`.
pub fn check_room(run: &Run, bytes: usize) -> Result<()> {
    check_memory(run, bytes)?;
    Ok(check_available(bytes.saturating_mul(2))?)
}

/// Checks a requested length for elements of `size` bytes; negative lengths count as 0.
fn checked_length(length: INT, size: usize) -> Result<usize> {
    let max = MAX_VALUE_BYTES / size;
    let checked = usize::try_from(length.max(0)).unwrap_or(usize::MAX);
    ensure!(checked <= max, "the length must be at most {max}, not {length}");
    Ok(checked)
}

/// A function that changes its first argument, and so rejects constants.
pub(super) fn changing(name: &str) -> FuncRegistration {
    FuncRegistration::new(name).with_purity(false)
}

/// Adds a function that takes its first argument by reference, but only reads it. With `set_native_fn`, Rhai would
/// write that argument back.
pub(crate) fn add_reader<A: 'static, const N: usize, const X: bool, R: Variant + Clone>(
    module: &mut Module,
    name: &str,
    function: impl rhai::RhaiNativeFunc<A, N, X, R, true> + Send + Sync + 'static,
) {
    FuncRegistration::new(name)
        .with_purity(true)
        .set_into_module(module, function);
}

/// Overrides the functions of the standard package.
pub(super) fn register(module: &mut Module) {
    module.set_native_fn("blob", |ctx: Call, length: INT| blob(&ctx, length, 0));
    module.set_native_fn("blob", |ctx: Call, length: INT, value: INT| blob(&ctx, length, value));
    changing("pad").set_into_module(module, pad_array);
    changing("pad").set_into_module(module, pad_blob);

    register_text_functions::<Text>(module);
    register_text_functions::<char>(module);
    module.set_native_fn("to_chars", |ctx: Call, text: &str| {
        collect(&ctx, "to_chars", text.chars())
    });
    add_reader(module, "split", |ctx: Call, text: &mut Text| {
        // As in Rhai, splitting an empty string gives one empty part.
        if text.is_empty() {
            return collect(&ctx, "split", std::iter::once(""));
        }
        collect(&ctx, "split", text.split_whitespace())
    });

    for (name, order) in [("sort", SortOrder::Ascending), ("sort_desc", SortOrder::Descending)] {
        changing(name).set_into_module(module, move |ctx: Call, array: &mut Array| {
            call(&ctx, name, |run| sort(run, array, order))
        });
    }

    for (name, order) in [("order", SortOrder::Ascending), ("order_desc", SortOrder::Descending)] {
        add_reader(module, name, move |ctx: Call, array: &mut Array| {
            ordered(&ctx, name, array.clone(), order)
        });
    }
}

/// Registers the functions whose last arguments are strings or characters. The first such argument has the type `T`.
fn register_text_functions<T: Variant + Clone + Display>(module: &mut Module) {
    changing("pad").set_into_module(module, |ctx: Call, text: &mut Text, length: INT, with: T| {
        pad_text(&ctx, text, length, &with.to_string())
    });
    changing("replace").set_into_module(module, |ctx: Call, text: &mut Text, old: T, new: &str| {
        replace(&ctx, text, &old.to_string(), new)
    });
    changing("replace").set_into_module(module, |ctx: Call, text: &mut Text, old: T, new: char| {
        replace(&ctx, text, &old.to_string(), &new.to_string())
    });

    for (name, backwards) in [("split", false), ("split_rev", true)] {
        add_reader(module, name, move |ctx: Call, text: &mut Text, by: T| {
            split(&ctx, text, &by.to_string(), INT::MAX, backwards)
        });
        add_reader(module, name, move |ctx: Call, text: &mut Text, by: T, parts: INT| {
            split(&ctx, text, &by.to_string(), parts, backwards)
        });
    }
}

fn low_byte(value: INT) -> u8 {
    value.to_le_bytes()[0]
}

fn blob(ctx: &Call, length: INT, value: INT) -> EngineResult<Blob> {
    call(ctx, "blob", |run| {
        let length = checked_length(length, size_of::<u8>())?;
        check_blob(run, length)?;
        Ok(vec![low_byte(value); length])
    })
}

/// Calls `grow` with chunk lengths that add up to `missing`, and checks the deadline before each call.
fn in_chunks(run: &Run, missing: usize, mut grow: impl FnMut(usize) -> Result<()>) -> Result<()> {
    for start in (0..missing).step_by(CHUNK_LENGTH) {
        run.control.check()?;
        grow(CHUNK_LENGTH.min(missing - start))?;
    }
    Ok(())
}

fn pad_array(ctx: Call, array: &mut Array, length: INT, item: Dynamic) -> EngineResult<()> {
    call(&ctx, "pad", |run| {
        let length = checked_length(length, size_of::<Dynamic>())?;
        check_array(run, length)?;
        in_chunks(run, length.saturating_sub(array.len()), |chunk| {
            array.resize(array.len() + chunk, item.clone());
            Ok(())
        })
    })
}

fn pad_blob(ctx: Call, blob: &mut Blob, length: INT, value: INT) -> EngineResult<()> {
    call(&ctx, "pad", |run| {
        let length = checked_length(length, size_of::<u8>())?;
        check_blob(run, length)?;
        if length > blob.len() {
            blob.resize(length, low_byte(value));
        }
        Ok(())
    })
}

/// Extends a string to `length` characters by repeating `with`.
fn pad_text(ctx: &Call, text: &mut Text, length: INT, with: &str) -> EngineResult<()> {
    call(ctx, "pad", |run| {
        // One character takes up to four bytes.
        let missing = checked_length(length, 4)?.saturating_sub(text.chars().count());
        let mut characters = with.chars().cycle();
        let text = text.make_mut();
        in_chunks(run, missing, |chunk| {
            text.extend(characters.by_ref().take(chunk));
            check_string(run, text.len())
        })
    })
}

pub(super) fn replace(ctx: &Call, text: &mut Text, old: &str, new: &str) -> EngineResult<()> {
    // As in Rhai, an empty string is left unchanged.
    if text.is_empty() {
        return Ok(());
    }

    call(ctx, "replace", |run| {
        let mut replaced = String::new();
        let mut copied_until = 0;
        for (number, (start, found)) in text.match_indices(old).enumerate() {
            if number.is_multiple_of(CHUNK_LENGTH) {
                run.control.check()?;
            }
            let unchanged = &text[copied_until..start];
            check_string(run, replaced.len() + unchanged.len() + new.len())?;
            replaced.push_str(unchanged);
            replaced.push_str(new);
            copied_until = start + found.len();
        }

        replaced.push_str(&text[copied_until..]);
        *text = replaced.into();
        Ok(())
    })
}

/// Collects the result of the function `func` into an array, within the size limit and the deadline.
pub(super) fn collect<T: Into<Dynamic>>(
    ctx: &Call,
    func: &'static str,
    parts: impl Iterator<Item = T>,
) -> EngineResult<Array> {
    call(ctx, func, |run| {
        let mut array = Array::new();
        for part in parts {
            if array.len().is_multiple_of(CHUNK_LENGTH) {
                run.control.check()?;
            }
            array.push(part.into());
            check_array(run, array.len())?;
        }
        Ok(array)
    })
}

/// Splits a string into at most `parts` parts, of which the last holds the remainder.
fn split(ctx: &Call, text: &str, by: &str, parts: INT, backwards: bool) -> EngineResult<Array> {
    let func = if backwards { "split_rev" } else { "split" };
    // As in Rhai, splitting an empty string gives one empty part.
    let parts = if text.is_empty() {
        1
    } else {
        usize::try_from(parts.max(1)).unwrap_or(usize::MAX)
    };
    if backwards {
        collect(ctx, func, text.rsplitn(parts, by))
    } else {
        collect(ctx, func, text.splitn(parts, by))
    }
}

fn not_sortable(subject: &str) -> NativeError {
    NativeError::wrong_type(format!("{subject} cannot be sorted"))
}

/// Compares two values as floats. The caller has checked that both are numbers.
fn compare_numbers(a: &Dynamic, b: &Dynamic) -> Ordering {
    let [a, b] = [a, b].map(|number| as_float(number).unwrap_or_default());
    a.total_cmp(&b)
}

fn compare_strings(a: &Dynamic, b: &Dynamic) -> Ordering {
    let [a, b] = [a, b].map(|value| value.read_lock::<Text>().map(|text| text.clone()));
    a.cmp(&b)
}

/// Returns the sorted array, for the function `func`.
pub(super) fn ordered(ctx: &Call, func: &'static str, mut array: Array, order: SortOrder) -> EngineResult<Array> {
    call(ctx, func, |run| sort(run, &mut array, order))?;
    Ok(array)
}

/// Sorts an array whose elements have the same type or are numbers.
fn sort(run: &Run, array: &mut Array, order: SortOrder) -> Result<()> {
    let [first, _, ..] = array.as_slice() else {
        return Ok(());
    };

    let has_one_type = array.iter().all(|item| item.type_id() == first.type_id());
    let are_comparable = has_one_type || array.iter().all(|item| item.is_int() || item.is_float());
    if !are_comparable {
        return Err(not_sortable("elements of different types"));
    }

    let compare: fn(&Dynamic, &Dynamic) -> Ordering = match first.type_id() {
        id if !has_one_type || id == TypeId::of::<FLOAT>() => compare_numbers,
        id if id == TypeId::of::<INT>() => |a, b| a.as_int().cmp(&b.as_int()),
        id if id == TypeId::of::<char>() => |a, b| a.as_char().cmp(&b.as_char()),
        id if id == TypeId::of::<bool>() => |a, b| a.as_bool().cmp(&b.as_bool()),
        id if id == TypeId::of::<()>() => return Ok(()),
        id if id == TypeId::of::<Text>() => compare_strings,
        id if let Some(handle) = HandleType::with_id(id) => {
            let property = handle.key_property.unwrap_or("to_string()");
            let message = format!(
                "{} has no order: pass a key, such as |item| item.{property}",
                handle.noun
            );
            return Err(NativeError::wrong_type(message));
        }
        _ => return Err(not_sortable(&format!("elements of type {}", first.type_name()))),
    };
    let compare = |a: &Dynamic, b: &Dynamic| match order {
        SortOrder::Ascending => compare(a, b),
        SortOrder::Descending => compare(b, a),
    };

    sort_in_chunks(run, array, &compare)
}

/// Sorts chunks of doubling length, so that the deadline can be checked in between.
///
/// After the first round, each chunk consists of two sorted halves, which the standard sort only has to merge.
fn sort_in_chunks(run: &Run, array: &mut [Dynamic], compare: &impl Fn(&Dynamic, &Dynamic) -> Ordering) -> Result<()> {
    let mut chunk_length = CHUNK_LENGTH;
    loop {
        for chunk in array.chunks_mut(chunk_length) {
            run.control.check()?;
            chunk.sort_by(compare);
        }
        if chunk_length >= array.len() {
            return Ok(());
        }
        chunk_length *= 2;
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::NativeContext;

    fn run(script: &str) -> Result<Dynamic, Box<rhai::EvalAltResult>> {
        let mut engine = rhai::Engine::new();
        crate::register(&mut engine, NativeContext::builder().build());
        engine.eval(script)
    }

    #[test]
    fn results_within_the_limits_equal_those_of_rhai() {
        let texts = [r#""""#, r#""a""#, r#"" a,ü,,b ""#, r#""aaa""#];
        let parts = [r#""""#, r#"",""#, r#""aa""#, "','", "'ü'"];
        let mut calls = vec!["to_chars()".to_owned(), "split()".to_owned()];
        for part in parts {
            calls.extend(["split", "split_rev"].map(|name| format!("{name}({part})")));
            calls.extend(parts.map(|new| format!("replace({part}, {new})")));
            for count in [-1, 0, 1, 2, 12] {
                calls.extend(["split", "split_rev"].map(|name| format!("{name}({part}, {count})")));
                calls.push(format!("pad({count}, {part})"));
            }
        }

        let on_texts = texts
            .iter()
            .flat_map(|text| calls.iter().map(move |call| (*text, &**call)));

        let arrays = [
            "[]",
            "[3, 1, 2]",
            "[1.5, -2.0]",
            r#"["b", "a"]"#,
            "['b', 'a']",
            "[true, false]",
        ];
        let calls = [
            "sort()",
            "sort_desc()",
            "order()",
            "order_desc()",
            "pad(4, ())",
            "pad(-1, 0)",
        ];
        let on_arrays = arrays.iter().flat_map(|array| calls.map(|call| (*array, call)));

        let on_blobs = [("blob(3, 0x142)", "pad(5, 7)"), ("blob(-1)", "pad(-1, 7)")];

        let mut ours = rhai::Engine::new();
        let bare = rhai::Engine::new();
        crate::register(&mut ours, NativeContext::builder().build());
        for (value, call) in on_texts.chain(on_arrays).chain(on_blobs) {
            let script = format!("let value = {value}; [value.{call}, value].to_debug()");
            let result = |engine: &rhai::Engine| engine.eval::<String>(&script).unwrap();
            assert_eq!(result(&ours), result(&bare), "{script}");
        }
    }

    #[test]
    fn huge_lengths_are_errors() {
        for script in [
            "blob(9223372036854775807)",
            "blob(100000000000, 1)",
            "let a = []; a.pad(4611686018427387904, 1)",
            "let b = blob(); b.pad(4611686018427387904, 1)",
            "let s = \"\"; s.pad(4611686018427387904, 'x')",
            "let s = \"\"; s.pad(4611686018427387904, \"xy\")",
        ] {
            let error = run(script).unwrap_err().to_string();
            assert!(error.contains("the length must be at most"), "{script}: {error}");
        }
    }
}
