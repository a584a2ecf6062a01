//! Binds the calls of `js` and the reads of members in JavaScript that is run, once instead of at each evaluation.
//!
//! For `js::f(a, b)`, Rhai searches the imports, and then tries a hash for each combination of the arguments' types.
//! For `x.a[i]`, it collects the steps, resolves a function for each, and looks up the name of each type for an error
//! that rarely comes. Both take longer than the work that they lead to. The nodes of this rule call the same functions.
//!
//! They evaluate operands from left to right, as JavaScript does. Rhai's order differs, so the rule is not for Rhai.

use rhai::{ASTFlags, EvalContext, Expr, FnCallExpr, Position};

use super::MemberAccess;
use crate::DataHandle;
use crate::prelude::*;
use crate::rewrite::node::{self, evaluate};
use crate::rewrite::visit::{self, Part};

/// Applies the rule to an expression and to everything in it.
pub(super) fn apply(expression: &mut Expr, access: MemberAccess) {
    Part::Expression(expression).walk_up(&mut |part| {
        let Part::Expression(expression) = part else { return };
        let position = expression.position();
        let bound = match expression {
            Expr::FnCall(call, _) => bind_call(call, position, access),
            Expr::Dot(..) | Expr::Index(..) => bind_read(expression, access),
            _ => None,
        };
        if let Some(bound) = bound {
            *expression = bound;
        }
    });
}

fn bind_call(call: &mut FnCallExpr, position: Position, access: MemberAccess) -> Option<Expr> {
    if !matches!(&call.namespace.path[..], [root] if root.name == "js") {
        return None;
    }
    let function = (access.function)(&call.name, call.args.len())?;
    let (name, arguments) = (call.name.clone(), std::mem::take(&mut call.args));

    Some(node::new(position, move |context| {
        let mut values = Vec::with_capacity(arguments.len());
        for argument in &arguments {
            values.push(evaluate(context, argument)?.flatten());
        }
        call_at(context, &name, position, |call| function(call, values))
    }))
}

/// Binds a chain that begins with a variable, and that has neither a method nor an optional step.
fn bind_read(chain: &mut Expr, access: MemberAccess) -> Option<Expr> {
    let is_optional = has_optional_step(chain);
    let parts = visit::chain(chain);
    let variable = match &parts[0] {
        Expr::Variable(variable, ..) if variable.2.is_empty() => Some(variable.1.clone()),
        Expr::ThisPtr(_) => None,
        _ => return None,
    };
    if is_optional || parts.iter().any(|part| matches!(part, Expr::MethodCall(..))) {
        return None;
    }

    let (position, chain) = (chain.position(), chain.take());
    Some(node::new(position, move |context| {
        let root = match &variable {
            Some(name) => context.scope().get(name),
            None => context.this_ptr(),
        };
        // Rhai reads its own arrays, maps and strings in place, without a copy.
        if root.is_none_or(|value| value.read_lock::<DataHandle>().is_none()) {
            return evaluate(context, &chain);
        }

        let mut parts = visit::parts_of(&chain);
        let mut value = parts.next().map_or(Ok(Dynamic::UNIT), |root| evaluate(context, root))?;
        for step in parts {
            value = read(context, value, step, access)?;
        }
        Ok(value)
    }))
}

fn has_optional_step(chain: &Expr) -> bool {
    let (Expr::Dot(pair, flags, _) | Expr::Index(pair, flags, _)) = chain else {
        return false;
    };
    flags.contains(ASTFlags::NEGATED) || !flags.contains(ASTFlags::BREAK) && has_optional_step(&pair.rhs)
}

fn read(context: &mut EvalContext, mut value: Dynamic, step: &Expr, access: MemberAccess) -> EngineResult<Dynamic> {
    let key = match step {
        // A value other than an object may have a getter of its own, such as `len` for a string.
        Expr::Property(names, position) if !value.is::<DataHandle>() => {
            let (getter, _) = &names.0;
            let result = context.call_native_fn_raw(getter, true, &mut [&mut value]);
            return result.map_err(|mut error| {
                error.set_position(*position);
                error
            });
        }
        Expr::Property(names, _) => names.2.clone().into(),
        index => evaluate(context, index)?.flatten(),
    };
    call_at(context, "index", step.start_position(), |call| {
        (access.get)(call, &value, &key)
    })
}

/// Runs a built-in function as Rhai does: one level deeper, and with a position for an error that has none.
fn call_at(
    context: &mut EvalContext,
    name: &str,
    position: Position,
    function: impl FnOnce(&Call) -> EngineResult<Dynamic>,
) -> EngineResult<Dynamic> {
    context.global_runtime_state_mut().level += 1;
    let result = function(&node::call_at(context, name, position));
    context.global_runtime_state_mut().level -= 1;

    result.map_err(|mut error| {
        if error.position().is_none() {
            error.set_position(position);
        }
        error
    })
}
