//! Lets `in` and `!in` search a map or an array without copying it.
//!
//! Rhai turns `item in container` into `contains(container, item)`. That call copies the container, unless the
//! operator is `in` and the container is a variable that is neither constant nor captured.

use std::sync::OnceLock;

use rhai::{EvalAltResult, EvalContext, Expr, FnCallExpr, OP_CONTAINS, OP_EQUALS, Position};

use super::analysis::{Analysis, variable_name};
use super::member_path::MemberPath;
use super::node::{self, evaluate};
use super::visit::{self, Code, Part};
use crate::prelude::*;

/// Gets the item, the container and the result of a test.
pub(super) type SearchObserver<'a> = &'a dyn Fn(&Dynamic, &Dynamic, &Dynamic);

/// A call of the built-in `contains`.
pub(super) struct Membership {
    call: Expr,
    container: Expr,
    item: Expr,
    /// Whether Rhai evaluates the item before the container.
    is_item_first: bool,
    /// The variable and the keys that lead to the container, if it can be searched in place.
    place: Option<MemberPath>,
}

pub(super) fn apply(code: &mut Code, analysis: &Analysis) {
    code.walk_up(&mut |part| {
        if let Part::Expression(test) = part
            && let Expr::FnCall(call, _) = test
            && analysis.is_built_in(call, OP_CONTAINS, 2)
            && is_in_place(call, analysis)
        {
            replace(test, analysis, |context, test| test.test(context, None));
        }
    });
}

/// Replaces a call of `contains` by a node that passes it to `evaluate`.
pub(super) fn replace(
    test: &mut Expr,
    analysis: &Analysis,
    evaluate: impl Fn(&mut EvalContext, &Membership) -> EngineResult<Dynamic> + Send + Sync + 'static,
) {
    let Expr::FnCall(call, _) = test else { return };
    let is_in_place = is_in_place(call, analysis);
    // The call is taken apart on first use, when all rules have been applied to its arguments.
    let parts = OnceLock::new();
    node::wrap(test, move |context, test| match test {
        Expr::FnCall(call, position) => evaluate(
            context,
            parts.get_or_init(|| Membership::new(call.clone(), *position, is_in_place)),
        ),
        other => node::evaluate(context, other),
    });
}

/// Returns whether the container of `call` is a variable or a member of one, which may be read after the item.
fn is_in_place(call: &mut FnCallExpr, analysis: &Analysis) -> bool {
    let is_item_first = is_item_first(call);
    let [container, item] = &mut call.args[..] else {
        return false;
    };
    let parts = visit::chain(container);
    let has_method = parts.iter().any(|part| matches!(part, Expr::MethodCall(..)));
    if has_method {
        return false;
    }
    let Some(root) = variable_name(parts[0]) else {
        return false;
    };

    // In `list.pop() !in list`, Rhai searches the array as it was before. Any call may lead to a closure.
    let is_changed_by_calls = analysis.has_dynamic_names || analysis.changed_by_closures.contains(&root);
    let may_change = Part::Expression(item).any(|part| {
        let is_call = match &*part {
            Part::Expression(Expr::FnCall(call, _) | Expr::MethodCall(call, _)) => !call.is_operator_call(),
            Part::Expression(Expr::InterpolatedString(..)) => analysis.may_define_to_string(),
            _ => false,
        };
        if is_call && is_changed_by_calls {
            return true;
        }
        analysis.changed_variable(part).is_some_and(|name| name == root)
    });
    is_item_first || !may_change
}

/// Rhai reads a variable that is the first argument of a function after the others. `!in` counts as an operator.
fn is_item_first(call: &FnCallExpr) -> bool {
    !call.is_operator_call() && matches!(call.args.first(), Some(Expr::Variable(..) | Expr::ThisPtr(_)))
}

impl Membership {
    fn new(call: Box<FnCallExpr>, position: Position, is_in_place: bool) -> Self {
        let container = call.args[0].clone();
        let item = call.args[1].clone();
        let place = if is_in_place { MemberPath::of(&container) } else { None };

        Self {
            is_item_first: is_item_first(&call),
            call: Expr::FnCall(call, position),
            container,
            item,
            place,
        }
    }

    /// Evaluates the operands once and in Rhai's order, and returns the result of `contains`.
    pub(super) fn test(
        &self,
        context: &mut EvalContext,
        observer: Option<SearchObserver<'_>>,
    ) -> EngineResult<Dynamic> {
        let Some(place) = &self.place else {
            return self.test_copy(context, &self.container, observer);
        };
        let keys = place.keys(context)?;

        // Strings, trees and all else that cannot be searched in place are left to `contains`. The original call can
        // only be used if it has no keys to evaluate again, and nobody needs to see its operands.
        let is_collection = |value: &Dynamic| value.is_map() || value.is_array();
        if place.read(context, &keys, &is_collection) != Some(true) {
            if keys.is_empty() && observer.is_none() {
                return evaluate(context, &self.call);
            }
            return self.test_copy(context, &self.container_with(keys.into_owned()), observer);
        }

        let item = evaluate(context, &self.item)?.flatten();
        let call = node::call_at(context, OP_CONTAINS, self.call.position());
        let result = place.read(context, &keys, &|container| {
            let result = search(&call, container, &item)?;
            if let Some(observe) = observer {
                observe(&item, container, &result);
            }
            Ok(result)
        });
        // The container could be read before the item was evaluated, so the item must have interfered with it.
        result.unwrap_or_else(|| Err(EvalAltResult::ErrorDataRace(String::new(), place.root.position()).into()))
    }

    /// The slow path: evaluates `container` to a copy, and passes that to `contains`.
    fn test_copy(
        &self,
        context: &mut EvalContext,
        container: &Expr,
        observer: Option<SearchObserver<'_>>,
    ) -> EngineResult<Dynamic> {
        let (item, mut container) = if self.is_item_first {
            (
                evaluate(context, &self.item)?.flatten(),
                evaluate(context, container)?.flatten(),
            )
        } else {
            let container = evaluate(context, container)?.flatten();
            (evaluate(context, &self.item)?.flatten(), container)
        };

        let call = node::call_at(context, OP_CONTAINS, self.call.position());
        let result = call_contains(&call, &mut container, &item)?;
        if let Some(observe) = observer {
            observe(&item, &container, &result);
        }
        Ok(result)
    }

    /// Returns the container with the values of its indexes, which must not be evaluated again.
    fn container_with(&self, keys: Vec<Dynamic>) -> Expr {
        let mut container = self.container.clone();
        for (step, key) in visit::chain(&mut container).into_iter().skip(1).zip(keys) {
            if !matches!(step, Expr::Property(..)) {
                *step = node::constant(step.position(), key);
            }
        }
        container
    }
}

/// Does what `contains` does, which itself would need a mutable reference.
fn search(call: &Call, container: &Dynamic, item: &Dynamic) -> EngineResult<Dynamic> {
    if let Ok(array) = container.as_array_ref() {
        for element in array.iter() {
            if is_equal(call, element, item)? {
                return Ok(Dynamic::TRUE);
            }
        }
        return Ok(Dynamic::FALSE);
    }

    let mut copy = match (container.as_map_ref(), item.as_immutable_string_ref()) {
        (Ok(map), Ok(key)) => return Ok(map.contains_key(key.as_str()).into()),
        // A handle is compared with all keys, but not with the values.
        (Ok(map), Err(_)) => Dynamic::from_map(map.keys().map(|key| (key.clone(), Dynamic::UNIT)).collect()),
        (Err(_), _) => container.clone(),
    };
    call_contains(call, &mut copy, item)
}

fn call_contains(call: &Call, container: &mut Dynamic, item: &Dynamic) -> EngineResult<Dynamic> {
    let is_first_by_reference = true;
    let is_method = false;
    call.call_fn_raw(
        OP_CONTAINS,
        is_first_by_reference,
        is_method,
        &mut [container, &mut item.clone()],
    )
}

/// Applies `==`. Strings and integers are compared directly, which saves looking up the operator.
fn is_equal(call: &Call, element: &Dynamic, item: &Dynamic) -> EngineResult<bool> {
    if let (Ok(element), Ok(item)) = (element.as_immutable_string_ref(), item.as_immutable_string_ref()) {
        return Ok(*element == *item);
    }
    if let (Ok(element), Ok(item)) = (element.as_int(), item.as_int()) {
        return Ok(element == item);
    }

    // As in Rhai, two types without an operator between them are unequal.
    match call.call_native_fn_raw(OP_EQUALS, true, &mut [&mut element.clone(), &mut item.clone()]) {
        Err(error)
            if matches!(*error, EvalAltResult::ErrorFunctionNotFound(..)) && element.type_id() != item.type_id() =>
        {
            Ok(false)
        }
        result => Ok(result?.as_bool() == Ok(true)),
    }
}
