//! Integers that ArangoDB can store, but that do not fit into Rhai's `i64`.

use std::cmp::Ordering;

use rhai::Module;

use crate::prelude::*;

/// An integer from 2^63 to 2^64 - 1. Scripts can print, compare and store it; to calculate, they call `to_float()`.
///
/// A float in its place would be rounded, so that reading an object and writing it back would change the object.
#[derive(Clone, Copy)]
pub struct LargeInteger(pub u64);

impl LargeInteger {
    /// Returns the large integer in a script value, or `None` for other values.
    pub fn of(value: &Dynamic) -> Option<Self> {
        value.read_lock::<Self>().map(|number| *number)
    }

    /// Returns the nearest float.
    pub fn to_float(self) -> FLOAT {
        self.0 as FLOAT
    }
}

/// Converts an unsigned integer to a script value without rounding it.
pub(crate) fn from_unsigned(number: u64) -> Dynamic {
    INT::try_from(number).map_or_else(|_| Dynamic::from(LargeInteger(number)), Dynamic::from)
}

/// Returns the value of an ordinary or a large integer.
pub(crate) fn as_integer(value: &Dynamic) -> Option<i128> {
    let ordinary = value.as_int().ok().map(i128::from);
    ordinary.or_else(|| Some(LargeInteger::of(value)?.0.into()))
}

pub(crate) fn register(module: &mut Module) {
    module.set_custom_type::<LargeInteger>("LargeInteger");
    module.set_native_fn("to_float", |number: LargeInteger| Ok(number.to_float()));
    for name in ["to_string", "to_debug"] {
        module.set_native_fn(name, |number: LargeInteger| Ok(number.0.to_string()));
    }

    add_comparison(module, "==", Ordering::is_eq);
    add_comparison(module, "!=", Ordering::is_ne);
    add_comparison(module, "<", Ordering::is_lt);
    add_comparison(module, "<=", Ordering::is_le);
    add_comparison(module, ">", Ordering::is_gt);
    add_comparison(module, ">=", Ordering::is_ge);
}

/// Adds an operator for all kinds of numbers. Without it, Rhai would say that `large > 0` is false.
fn add_comparison(module: &mut Module, operator: &'static str, holds: fn(Ordering) -> bool) {
    // NaN has no order: it is unequal to everything, and all other comparisons with it are false.
    let floats = move |a: FLOAT, b: FLOAT| a.partial_cmp(&b).map_or(operator == "!=", holds);

    module.set_native_fn(operator, move |a: LargeInteger, b: LargeInteger| {
        Ok(holds(a.0.cmp(&b.0)))
    });
    // Every large integer exceeds every ordinary one.
    module.set_native_fn(operator, move |_: LargeInteger, _: INT| Ok(holds(Ordering::Greater)));
    module.set_native_fn(operator, move |_: INT, _: LargeInteger| Ok(holds(Ordering::Less)));
    module.set_native_fn(operator, move |a: LargeInteger, b: FLOAT| Ok(floats(a.to_float(), b)));
    module.set_native_fn(operator, move |a: FLOAT, b: LargeInteger| Ok(floats(a, b.to_float())));
}
