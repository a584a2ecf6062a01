//! Replaces `map`, `filter` and similar functions of arrays and maps. Ours are faster, and reject a predicate whose
//! result is no boolean, which Rhai takes for `false`.
//!
//! A callback gets the element as `this`, as an argument, or as an argument followed by the index. Rhai tries these
//! forms in turn for every element, and builds an error for each one that does not fit, which takes longer than most
//! closures do. We look up the parameters of a closure once instead.

use std::ops::{Range, RangeInclusive};

use rhai::{EvalAltResult, Module, Position, ScriptFuncDef};

use super::bounded_functions::{add_reader, changing, collect};
use super::sorting::wrong_result;
use super::standard_functions::start_index;
use crate::prelude::*;
use crate::rewrite::lent_parameters::is_lent;
use crate::tree::of_tree;

// The two verdicts of a predicate on an element.
const ACCEPTED: bool = true;
const REJECTED: bool = false;

pub(super) fn register(module: &mut Module) {
    add_reader(module, "map", map);
    add_reader(module, "filter", filter);
    register_for_range::<Range<INT>>(module);
    register_for_range::<RangeInclusive<INT>>(module);
    add_reader(module, "find", find);
    add_reader(module, "find", |ctx: Call, array: &mut Array, test: FnPtr| {
        find(ctx, array, test, 0)
    });
    add_reader(module, "index_of", index_of);
    add_reader(module, "index_of", |ctx: Call, array: &mut Array, test: FnPtr| {
        index_of(ctx, array, test, 0)
    });
    add_reader(module, "some", |ctx: Call, array: &mut Array, test: FnPtr| {
        let first_accepted = position(&ctx, "some", array, &test, ACCEPTED, 0)?;
        Ok(first_accepted.is_some())
    });
    add_reader(module, "all", |ctx: Call, array: &mut Array, test: FnPtr| {
        let first_rejected = position(&ctx, "all", array, &test, REJECTED, 0)?;
        Ok(first_rejected.is_none())
    });
    add_reader(module, "reduce", reduce);
    add_reader(module, "reduce", |ctx: Call, array: &mut Array, reducer: FnPtr| {
        reduce(ctx, array, reducer, Dynamic::UNIT)
    });

    add_reader(module, "filter", |ctx: Call, map: &mut Map, test: FnPtr| {
        let verdicts = verdicts_on_members(&ctx, "filter", map, &test)?;
        let kept = map.iter().zip(verdicts).filter(|(_, is_accepted)| *is_accepted);
        Ok(kept
            .map(|((key, value), _)| (key.clone(), value.clone()))
            .collect::<Map>())
    });
    // `drain` removes what the predicate accepts, and `retain` what it rejects. All verdicts are collected first, so
    // that nothing is removed if the predicate throws.
    for (name, removes) in [("drain", ACCEPTED), ("retain", REJECTED)] {
        changing(name).set_into_module(module, move |ctx: Call, array: &mut Array, test: FnPtr| {
            let test = Callback::new(&ctx, name, &test);
            let verdicts = array
                .iter_mut()
                .enumerate()
                .map(|(index, item)| test.accepts(item, index));
            let verdicts = verdicts.collect::<EngineResult<_>>()?;
            EngineResult::Ok(remove(array, verdicts, removes))
        });
        changing(name).set_into_module(module, move |ctx: Call, map: &mut Map, test: FnPtr| {
            let verdicts = verdicts_on_members(&ctx, name, map, &test)?;
            EngineResult::Ok(remove(map, verdicts, removes))
        });
    }
}

/// Adds `map` and `filter` for a type of range, which is first expanded into an array.
fn register_for_range<R: Iterator<Item = INT> + Clone + Send + Sync + 'static>(module: &mut Module) {
    module.set_native_fn("map", |ctx: Call, range: R, mapper: FnPtr| {
        let mut numbers = collect(&ctx, "map", range)?;
        map(ctx, &mut numbers, mapper)
    });
    module.set_native_fn("filter", |ctx: Call, range: R, test: FnPtr| {
        let mut numbers = collect(&ctx, "filter", range)?;
        filter(ctx, &mut numbers, test)
    });
}

/// Converts the result of a predicate. `()` is false, so that an optional flag can be tested.
pub(super) fn verdict(ctx: &Call, caller: &str, result: &Dynamic) -> EngineResult<bool> {
    let expected = "a boolean (write a comparison, such as `x != 0` or `x != ()`)";
    match result.as_bool() {
        Ok(holds) => Ok(holds),
        Err(_) if result.is_unit() => Ok(false),
        Err(_) => Err(wrong_result(ctx, caller, expected, result)),
    }
}

/// Calls a predicate for each member, in the order of the keys. It gets the key, and the value either as `this` or as
/// its second argument.
fn verdicts_on_members(ctx: &Call, caller: &str, map: &mut Map, test: &FnPtr) -> EngineResult<Vec<bool>> {
    let results = map.iter_mut().map(|(key, value)| {
        let result = test.call_raw_with_extra_args(caller, ctx, Some(value), [key.into()], [], Some(1))?;
        verdict(ctx, caller, &result)
    });
    results.collect()
}

/// Removes and returns the elements or members whose verdict is `removed`.
fn remove<C: Default + IntoIterator + Extend<C::Item>>(all: &mut C, verdicts: Vec<bool>, removed: bool) -> C {
    let mut result = C::default();
    for (item, verdict) in std::mem::take(all).into_iter().zip(verdicts) {
        if verdict == removed {
            result.extend([item]);
        } else {
            all.extend([item]);
        }
    }
    result
}

/// A function that is called for each element. It gets `N` other arguments first, such as the accumulator of `reduce`.
struct Callback<'a, const N: usize> {
    ctx: &'a Call<'a>,
    /// The name of the array function that calls the callback, for stack traces.
    caller: &'static str,
    pointer: &'a FnPtr,
    /// The callback's argument count, if it is a closure from the calling file and has a parameter for the element.
    /// For any other function, Rhai tries the forms in turn.
    arity: Option<usize>,
    /// Whether that closure may get the element itself, and not a copy.
    only_reads: bool,
}

impl<'a, const N: usize> Callback<'a, N> {
    fn new(ctx: &'a Call<'a>, caller: &'static str, pointer: &'a FnPtr) -> Self {
        let closure = Self::find_closure(ctx, pointer);
        let captured = pointer.curry().len();
        Self {
            ctx,
            caller,
            pointer,
            arity: closure.map(|closure| closure.params.len() - captured),
            only_reads: closure.is_some_and(|closure| is_lent(closure, captured + N)),
        }
    }

    fn find_closure(ctx: &'a Call<'a>, pointer: &FnPtr) -> Option<&'a ScriptFuncDef> {
        // The overload of a named function can depend on each element's type.
        if !pointer.is_anonymous() {
            return None;
        }

        let own_file = ctx.iter_namespaces().next()?;
        // After the leading arguments comes the element, and optionally its index.
        [N + 1, N + 2].into_iter().find_map(|arity| {
            let parameters = pointer.curry().len() + arity;
            Some(&**own_file.get_script_fn(pointer.fn_name(), parameters)?)
        })
    }

    /// Calls the function for one element: directly if its arity is known, or else through Rhai's search for the form
    /// that fits. Either way, an error has `caller` in its stack trace.
    fn call(&self, leading: [Dynamic; N], item: &mut Dynamic, index: usize) -> EngineResult<Dynamic> {
        let Self {
            ctx, caller, pointer, ..
        } = *self;
        let index = Dynamic::from_int(INT::try_from(index).unwrap_or(INT::MAX));

        // Cloning a shared value copies nothing. A constant is still copied, because getters may refuse one.
        let lends = self.only_reads && item.is_map() && !item.is_shared() && !item.is_read_only();

        // Rhai reports a data race if a captured variable is locked, as in `list.map(|x| list.len())`. Of an element
        // that is lent, it checks the members that the closure passes on, which saves a search through all of it.
        let is_locked = (!lends && item.is_locked()) || pointer.iter_curry().chain(&leading).any(Dynamic::is_locked);
        let arity = match self.arity {
            Some(arity) if !is_locked => arity,
            _ => return pointer.call_raw_with_extra_args(caller, ctx, Some(item), leading, [index], Some(N)),
        };

        if lends {
            *item = item.take().into_shared();
        }
        let arguments: Array = leading.into_iter().chain([item.clone(), index]).take(arity).collect();
        let result = pointer.call_raw(ctx, None, arguments);
        if lends {
            *item = item.take().flatten();
        }

        result.map_err(|error| {
            let source = ctx.call_source().unwrap_or_default().to_owned();
            EvalAltResult::ErrorInFunctionCall(caller.to_owned(), source, error, Position::NONE).into()
        })
    }
}

impl Callback<'_, 0> {
    /// Calls a predicate.
    fn accepts(&self, item: &mut Dynamic, index: usize) -> EngineResult<bool> {
        verdict(self.ctx, self.caller, &self.call([], item, index)?)
    }
}

/// Returns the key that a function gives each element, as a key of a map.
pub(super) fn keys_of(
    ctx: &Call,
    caller: &'static str,
    array: &mut Array,
    key_of: &FnPtr,
) -> EngineResult<Vec<ImmutableString>> {
    let key_of = Callback::new(ctx, caller, key_of);
    let keys = array.iter_mut().enumerate().map(|(index, item)| {
        let key = key_of.call([], item, index)?.flatten();
        if key.is_unit() {
            Ok("()".into())
        } else if key.is_map() || key.is_array() || key.is_fnptr() || of_tree(&key).is_some() {
            Err(wrong_result(ctx, caller, "a key, such as a string or a number", &key))
        } else {
            key.try_cast_result()
                .or_else(|key| ctx.call_native_fn("to_string", (key,)))
        }
    });
    keys.collect()
}

fn map(ctx: Call, array: &mut Array, convert: FnPtr) -> EngineResult<Array> {
    let convert = Callback::new(&ctx, "map", &convert);
    let items = array.iter_mut().enumerate();
    items.map(|(index, item)| convert.call([], item, index)).collect()
}

fn filter(ctx: Call, array: &mut Array, test: FnPtr) -> EngineResult<Array> {
    let test = Callback::new(&ctx, "filter", &test);
    let mut kept = Array::new();
    for (index, item) in array.iter_mut().enumerate() {
        if test.accepts(item, index)? {
            kept.push(item.clone());
        }
    }
    Ok(kept)
}

/// As `filter`, but moves the elements.
pub(crate) fn filter_owned(ctx: &Call, array: Array, test: &FnPtr) -> EngineResult<Array> {
    let test = Callback::new(ctx, "filter", test);
    let mut kept = Array::new();
    for (index, mut item) in array.into_iter().enumerate() {
        if test.accepts(&mut item, index)? {
            kept.push(item);
        }
    }
    Ok(kept)
}

fn find(ctx: Call, array: &mut Array, test: FnPtr, start: INT) -> EngineResult<Dynamic> {
    let found = position(&ctx, "find", array, &test, ACCEPTED, start)?;
    Ok(found.map_or(Dynamic::UNIT, |index| array[index].clone()))
}

fn index_of(ctx: Call, array: &mut Array, test: FnPtr, start: INT) -> EngineResult<INT> {
    let found = position(&ctx, "index_of", array, &test, ACCEPTED, start)?;
    Ok(found.and_then(|index| index.try_into().ok()).unwrap_or(-1))
}

fn reduce(ctx: Call, array: &mut Array, reducer: FnPtr, initial: Dynamic) -> EngineResult<Dynamic> {
    let reducer = Callback::new(&ctx, "reduce", &reducer);
    let mut items = array.iter_mut().enumerate();
    items.try_fold(initial, |result, (index, item)| reducer.call([result], item, index))
}

/// Returns the index of the first element for which `test` has the `wanted` result. A negative `start` counts from
/// the end.
fn position(
    ctx: &Call,
    caller: &'static str,
    array: &mut Array,
    test: &FnPtr,
    wanted: bool,
    start: INT,
) -> EngineResult<Option<usize>> {
    let test = Callback::new(ctx, caller, test);
    let start = start_index(array, start);
    for (index, item) in array.iter_mut().enumerate().skip(start) {
        if test.accepts(item, index)? == wanted {
            return Ok(Some(index));
        }
    }
    Ok(None)
}

#[cfg(test)]
mod tests {
    use rhai::{Dynamic, Engine};

    const DEFINITIONS: &str = "
        fn odd(x) { x % 2 == 1 }
        fn odd(x, index) { index % 2 == 1 }
        fn abs(x) { `hidden by the native function` }
        let limit = 1;
        let calls = 0;";

    const CALLBACKS: [&str; 18] = [
        "|| this > 1",
        "|| { this += 1; true }",
        "|x| x > 1",
        "|x| { x += 1; x }",
        "|x| this",
        "|x| { calls += 1; x > limit }",
        "|x| list.len() > 0",
        "|x| if x == 2 { throw x } else { x < 0 }",
        "|x| missing(x)",
        "|x| exit(x)",
        "|a, b| b == 1",
        "|a, b, c| [a, b, c, limit]",
        "|a, b, c, d| true",
        "(|a, b| a < b).curry(1)",
        "odd",
        "abs",
        "Fn(`is_even`)",
        "Fn(`max`).curry(2)",
    ];

    #[test]
    fn results_and_errors_are_those_of_rhai() {
        let mut ours = Engine::new();
        let bare = Engine::new();
        let mut module = rhai::Module::new();
        super::register(&mut module);
        ours.register_global_module(module.into());

        let calls = [
            "map(f)",
            "filter(f)",
            "find(f)",
            "index_of(f)",
            "index_of(f, -2)",
            "drain(f)",
            "retain(f)",
            "some(f)",
            "all(f)",
            "reduce(f)",
            "reduce(f, 1)",
        ];
        for list in ["let list = []", "let list = [1, 2, 3]", "const list = [3, 2]"] {
            for (call, callback) in calls.iter().flat_map(|call| CALLBACKS.map(|callback| (call, callback))) {
                let script = format!("{DEFINITIONS} {list}; let f = {callback}; [list.{call}, list, calls]");
                let mut ast = bare.compile(&script).unwrap();
                ast.set_source("script");

                let outcome = |engine: &Engine| format!("{:?}", engine.eval_ast::<Dynamic>(&ast));
                let found = outcome(&ours);
                let mut expected = outcome(&bare);
                if *call == "find(f)" {
                    expected = expected.replace("index_of", "find");
                }
                let is_refused = found.contains("must return a boolean") && expected.starts_with("Ok");
                assert!(is_refused || found == expected, "{script}\n{found}\n{expected}");
            }
        }
    }
}
