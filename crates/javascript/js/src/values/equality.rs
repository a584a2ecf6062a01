//! Comparisons of two values.

use std::cmp::Ordering;

use agencysh_runtime::{DataHandle, handle};
use rhai::{Dynamic, FnPtr, ImmutableString};

use crate::objects::handles::handle_in;
use crate::values::coercion::{as_number, is_primitive, to_number, to_primitive, type_of};
use crate::values::null::is_nil;
use crate::{Call, Result};

/// Strict equality, `a === b`: objects are equal only to themselves.
pub(crate) fn is_strictly_equal(a: &Dynamic, b: &Dynamic) -> bool {
    if let (Some(a), Some(b)) = (as_number(a), as_number(b)) {
        return a == b;
    }
    if let (Some(a), Some(b)) = (a.read_lock::<ImmutableString>(), b.read_lock::<ImmutableString>()) {
        return *a == *b;
    }
    if let (Some(a), Some(b)) = (DataHandle::of(a), DataHandle::of(b)) {
        return a == b;
    }
    if let (Some(a), Some(b)) = (a.read_lock::<FnPtr>(), b.read_lock::<FnPtr>()) {
        return is_same_function(&a, &b);
    }
    if let (Ok(a), Ok(b)) = (a.as_bool(), b.as_bool()) {
        return a == b;
    }
    // A character of Rhai equals the string that consists of it.
    if is_text(a) && is_text(b) {
        return a.to_string() == b.to_string();
    }

    // A handle, such as a server, is compared by its id or name.
    let key_of = |value| handle::key(value).or_else(|| handle::key(&handle_in(value)?));
    if let Some(key) = key_of(a) {
        return is_strictly_equal(&key, b);
    }
    if let Some(key) = key_of(b) {
        return is_strictly_equal(a, &key);
    }
    a.is_unit() && b.is_unit()
}

/// Returns whether two pointers are the same function.
///
/// The key of a closure is unique, so its captured variables are not compared. All pointers to a `fn` have the same
/// key, and can only differ in their curried arguments.
fn is_same_function(a: &FnPtr, b: &FnPtr) -> bool {
    if function_key(a) != function_key(b) || a.curry().len() != b.curry().len() {
        return false;
    }
    let mut arguments = a.iter_curry().zip(b.iter_curry());
    a.is_anonymous() || arguments.all(|(a, b)| is_strictly_equal(a, b))
}

fn is_text(value: &Dynamic) -> bool {
    value.is_string() || value.is_char()
}

/// SameValueZero, the equality of `includes`, `Set` and `Map`: like strict equality, but NaN is equal to itself.
pub(crate) fn same_value_zero(a: &Dynamic, b: &Dynamic) -> bool {
    is_strictly_equal(a, b) || (is_nan(a) && is_nan(b))
}

pub(crate) fn is_nan(value: &Dynamic) -> bool {
    value.as_float().is_ok_and(f64::is_nan)
}

/// Returns a key that identifies a function pointer for as long as it exists. Each evaluation of a closure has a
/// name at an address of its own, while all pointers to a `fn` are the same function.
pub(crate) fn function_key(function: &FnPtr) -> (&str, usize) {
    let name = function.fn_name();
    if function.is_anonymous() {
        (name, name.as_ptr().addr())
    } else {
        (name, 0)
    }
}

/// Loose equality, `a == b`, which converts values of different types.
pub(crate) fn is_loosely_equal(ctx: &Call, a: &Dynamic, b: &Dynamic) -> Result<bool> {
    if is_nil(a) || is_nil(b) {
        return Ok(is_nil(a) && is_nil(b));
    }
    if type_of(a) == type_of(b) {
        return Ok(is_strictly_equal(a, b));
    }

    match (is_primitive(a), is_primitive(b)) {
        (false, false) => Ok(false),
        (false, true) => is_loosely_equal(ctx, &to_primitive(ctx, a)?, b),
        (true, false) => is_loosely_equal(ctx, a, &to_primitive(ctx, b)?),
        (true, true) => Ok(to_number(ctx, a)? == to_number(ctx, b)?),
    }
}

/// The order of two values for `<` and `>`; `None` if one is NaN.
pub(crate) fn compare(ctx: &Call, a: &Dynamic, b: &Dynamic) -> Result<Option<Ordering>> {
    if let (Some(a), Some(b)) = (as_number(a), as_number(b)) {
        return Ok(a.partial_cmp(&b));
    }

    let a = to_primitive(ctx, a)?;
    let b = to_primitive(ctx, b)?;
    if let (Some(a), Some(b)) = (a.read_lock::<ImmutableString>(), b.read_lock::<ImmutableString>()) {
        return Ok(Some(a.as_str().cmp(b.as_str())));
    }
    Ok(to_number(ctx, &a)?.partial_cmp(&to_number(ctx, &b)?))
}
