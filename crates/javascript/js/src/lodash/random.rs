//! lodash's functions that choose at random. They use the generator of the run, so a seed repeats their results.

use agencysh_macros::natives;
use agencysh_runtime::random::with_generator;
use rand::RngExt;
use rand::rngs::StdRng;
use rand::seq::SliceRandom;
use rhai::Dynamic;

use crate::collections::collection::values_of;
use crate::objects::object::{JsObject, ObjectKind, new_array};
use crate::values::coercion::{clamped_index, to_number, truthy};
use crate::values::convert::from_number;
use crate::{Call, Optional, Result, run_of};

fn draw<T>(ctx: &Call, choose: impl FnOnce(&mut StdRng) -> T) -> Result<T> {
    let drawn = with_generator(&*run_of(ctx)?, choose);
    drawn.map_err(|problem| problem.into_engine_error(ctx.call_position()))
}

fn shuffled(ctx: &Call, collection: &Dynamic) -> Result<Vec<Dynamic>> {
    let mut values = values_of(ctx, collection)?;
    draw(ctx, |generator| values.shuffle(generator))?;
    Ok(values)
}

#[natives("js")]
pub mod natives {
    /// Returns a random number between two bounds, which are included.
    ///
    /// `js::random_between(lower?: number, upper?: number, floating?: boolean) -> number`
    ///
    /// The bounds are 0 and 1 by default; if only one is given, it is the upper bound. The result has a fraction if
    /// either bound has a fraction, or if the last argument is true.
    /// arangosh equivalent: `_.random(lower, upper, floating)`.
    ///
    /// ```rhai
    /// assert(js::random_between(1, 3) in [1, 2, 3]);
    /// ```
    fn random_between(ctx: &Call, lower: Optional, upper: Optional, floating: Optional) -> Result {
        // The `floating` flag may be passed in place of a bound, as in `_.random(5, true)`.
        let given = [lower, upper, floating]
            .into_iter()
            .flatten()
            .filter(|value| !value.is_unit());
        let (flags, bounds): (Vec<_>, Vec<_>) = given.partition(Dynamic::is_bool);
        let (a, b) = match bounds.as_slice() {
            [] => (0.0, 1.0),
            [upper] => (0.0, to_number(ctx, upper)?),
            [lower, upper, ..] => (to_number(ctx, lower)?, to_number(ctx, upper)?),
        };

        let lower = a.min(b);
        let width = (a - b).abs();
        let is_floating = flags.iter().any(truthy) || a.fract() != 0.0 || b.fract() != 0.0;
        let share: f64 = draw(ctx, StdRng::random)?;
        let offset = if is_floating {
            share * width
        } else {
            // The range is wider by one, since the upper bound is included.
            (share * (width + 1.0)).floor()
        };
        Ok(from_number(lower + offset))
    }

    /// Returns a random element, or `()`.
    ///
    /// `js::sample(collection: any) -> any`
    ///
    /// arangosh equivalent: `_.sample(collection)`.
    ///
    /// ```rhai
    /// assert(js::sample(["a", "b"]) in ["a", "b"]);
    /// ```
    fn sample(ctx: &Call, collection: Dynamic) -> Result {
        let array = match JsObject::of(&collection).filter(JsObject::is_array) {
            Some(array) => array,
            None => JsObject::new(ObjectKind::Array(values_of(ctx, &collection)?)),
        };
        let length = array.array_len().unwrap_or_default();
        // An empty range would panic.
        let index = draw(ctx, |generator| generator.random_range(0..length.max(1)))?;
        Ok(array.element(index).unwrap_or_default())
    }

    /// Returns random elements, each at most once.
    ///
    /// `js::sample_size(collection: any, count?: number) -> List`
    ///
    /// `count` is 1 by default.
    /// arangosh equivalent: `_.sampleSize(collection, count)`.
    ///
    /// ```rhai
    /// assert::equal(js::uniq(js::sample_size([1, 2, 3], 2)).len, 2);
    /// ```
    fn sample_size(ctx: &Call, collection: Dynamic, count: Optional) -> Result {
        let mut values = shuffled(ctx, &collection)?;
        values.truncate(clamped_index(ctx, &count.unwrap_or_default(), values.len(), 1)?);
        Ok(new_array(values))
    }

    /// Returns the elements in a random order.
    ///
    /// `js::shuffle(collection: any) -> List`
    ///
    /// arangosh equivalent: `_.shuffle(collection)`.
    ///
    /// ```rhai
    /// assert::equal(js::shuffle([1, 2, 3]).sort(), [1, 2, 3]);
    /// ```
    fn shuffle(ctx: &Call, collection: Dynamic) -> Result {
        shuffled(ctx, &collection).map(new_array)
    }
}
