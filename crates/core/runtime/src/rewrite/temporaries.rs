//! Lets `values` and `filter` move the elements out of a temporary value, as in `plan().Collections.values()`.
//!
//! A method gets its receiver by reference, and cannot see that nobody else has it, so it has to copy what it returns.
//! This rule inserts a step after the one that makes the value. That step follows the properties up to the method, and
//! wraps what it finds in a `Temporary`, for which the method has an overload. If it meets anything but the expected
//! maps and arrays, it changes nothing, and the chain has its usual result or error.

use std::any::TypeId;
use std::mem::take;

use rhai::{Expr, FnCallExpr, FuncRegistration, Module};

use super::analysis::{Analysis, variable_name};
use super::node;
use super::visit::{self, Part};
use super::write_backs::insert_step;
use crate::dispatch::add_function;
use crate::overrides::bounded_functions::add_reader;
use crate::overrides::callbacks::filter_owned;
use crate::prelude::*;

/// The inserted method. Its argument has the names of the properties and of the method, separated by dots.
const MARK: &str = "temporary__";

/// Ends the argument for `values().filter(…)`. One step serves both, since Rhai scans the whole value for each.
const VALUES_THEN_FILTER: &str = "values, filter";

/// A map or an array that is dropped after the next method.
#[derive(Clone)]
struct Temporary<T>(T);

/// A temporary map whose values are a [`Temporary`], too.
#[derive(Clone)]
struct MapToFilter(Map);

pub(crate) fn register_functions(module: &mut Module) {
    // With a typed parameter, Rhai would hide that the receiver is a captured variable.
    let types = [TypeId::of::<Dynamic>(), TypeId::of::<ImmutableString>()];
    add_function(module, FuncRegistration::new(MARK), types, |_, arguments| {
        let mut value = arguments[0].take();
        mark(&mut value, &arguments[1].take().into_immutable_string()?);
        Ok(value)
    });

    add_reader(module, "values", |map: &mut Temporary<Map>| -> EngineResult<Array> {
        Ok(take(&mut map.0).into_values().collect())
    });
    add_reader(
        module,
        "values",
        |map: &mut MapToFilter| -> EngineResult<Temporary<Array>> {
            Ok(Temporary(take(&mut map.0).into_values().collect()))
        },
    );
    add_reader(
        module,
        "filter",
        |ctx: Call, array: &mut Temporary<Array>, test: FnPtr| filter_owned(&ctx, take(&mut array.0), &test),
    );
}

/// Wraps the receiver of the method at the end of `path`, if that is the built-in one.
fn mark(value: &mut Dynamic, path: &str) {
    // A closure may return a variable that it has captured.
    if value.is_shared() {
        return;
    }

    if let Some((property, rest)) = path.split_once('.') {
        if let Ok(mut map) = value.as_map_mut()
            && let Some(member) = map.get_mut(property)
        {
            mark(member, rest);
        }
    } else if path == "filter" && value.is_array() {
        *value = Dynamic::from(Temporary(value.take().cast::<Array>()));
    } else if path != "filter" && value.as_map_ref().is_ok_and(|map| !map.contains_key("values")) {
        let map = value.take().cast::<Map>();
        *value = if path == VALUES_THEN_FILTER {
            Dynamic::from(MapToFilter(map))
        } else {
            Dynamic::from(Temporary(map))
        };
    }
}

pub(super) fn apply(part: Part<'_>, analysis: &Analysis) {
    let Part::Expression(chain @ (Expr::Dot(..) | Expr::Index(..))) = part else {
        return;
    };

    // The index of the last part that has made a temporary value, and the properties since then.
    let mut source: Option<(usize, String)> = None;
    // For each step to insert: its position, the properties, the methods, and the index of the first method.
    let mut marks: Vec<(usize, String, String, usize)> = Vec::new();
    for (index, part) in visit::chain(chain).into_iter().enumerate() {
        source = match (&*part, source) {
            (root, _) if index == 0 && variable_name(root).is_none() => Some((index, String::new())),
            (Expr::Property(names, _), Some((start, path))) => Some((start, format!("{path}{}.", names.2))),
            (Expr::MethodCall(call, _), source) => {
                if let Some((start, path)) = source
                    && has_overload(call, analysis)
                {
                    match marks.last_mut() {
                        Some((_, _, methods, at))
                            if *at + 1 == index && methods == "values" && call.name == "filter" =>
                        {
                            VALUES_THEN_FILTER.clone_into(methods);
                        }
                        _ => marks.push((start, path, call.name.to_string(), index)),
                    }
                }
                Some((index, String::new()))
            }
            _ => None,
        };
    }

    for (position, path, methods, _) in marks.into_iter().rev() {
        insert_step(chain, position, &format!("{MARK}(\"{path}{methods}\")"));
    }
}

/// Returns whether a call is sure to find an overload for a [`Temporary`].
fn has_overload(call: &FnCallExpr, analysis: &Analysis) -> bool {
    let fits = match (call.name.as_str(), &call.args[..]) {
        ("values", []) => true,
        ("filter", [test]) => visit::closure(node::inner(test)).is_some(),
        _ => false,
    };
    // A later input of a session may define a function of this name.
    fits && !analysis.defines(call) && !analysis.is_session_input
}
