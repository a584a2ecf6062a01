//! Binds the calls of `js` and the accesses to members in JavaScript that is run, once instead of at each evaluation.
//!
//! For `js::f(a, b)`, Rhai searches the imports, and then tries a hash for each combination of the arguments' types.
//! For `x.a[i]`, it collects the steps, resolves a function for each, and looks up the name of each type for an error
//! that rarely comes. Both take longer than the work that they lead to. The nodes of this rule call the same functions.
//!
//! They evaluate operands from left to right, as JavaScript does. Rhai's order differs, so the rule is not for Rhai.

use agencysh_runtime::DataHandle;
use agencysh_runtime::error::at_call;
use agencysh_runtime::prelude::*;
use agencysh_runtime::rewrite::missing_keys::evaluate_allowing_keys;
use agencysh_runtime::rewrite::node::{self, Operand, evaluate};
use agencysh_runtime::rewrite::visit::{self, ChainStep};
use rhai::{EvalAltResult, EvalContext, Expr, FnCallExpr, Position, Stmt, StmtBlock};

use super::members;
use crate::error::type_error;
use crate::functions::native::bind;

/// Replaces a call of `js` or a read of a member with a *node*, an expression that runs a Rust closure.
pub(super) fn bind_expression(expression: &mut Expr) {
    let position = expression.position();
    let bound = match expression {
        Expr::FnCall(call, _) => bind_call(call, position),
        Expr::Dot(..) | Expr::Index(..) => bind_read(expression),
        _ => None,
    };
    if let Some(bound) = bound {
        *expression = bound;
    }
}

pub(super) fn bind_statement(statement: &mut Stmt) {
    if let Some(bound) = bind_assignment(statement) {
        *statement = Stmt::Expr(Box::new(bound));
    }
}

/// Binds `js::f(…)`, and moves the arguments out of `call`. Returns `None` for any other call, which stays as it is.
fn bind_call(call: &mut FnCallExpr, position: Position) -> Option<Expr> {
    if !matches!(&call.namespace.path[..], [root] if root.name == "js") {
        return None;
    }
    let function = bind(&call.name, call.args.len())?;
    let name = call.name.clone();
    let arguments = Vec::from_iter(call.args.drain(..).map(Operand::new));

    Some(node::new(position, move |context| {
        let mut values = Vec::with_capacity(arguments.len());
        for argument in &arguments {
            values.push(argument.evaluate(context)?.flatten());
        }
        call_at(context, &name, position, |call| function(call, values))
    }))
}

/// A chain that begins with a variable or `this`, and that has neither a method nor an optional step.
///
/// In `x.a[i]`, the root is `x`, and the steps are the property `a` and the index `i`.
struct Chain {
    root: Expr,
    steps: Vec<Expr>,
}

impl Chain {
    fn of(chain: &mut Expr) -> Option<Self> {
        let is_optional = visit::steps(chain).iter().any(ChainStep::is_optional);
        let parts = visit::chain(chain);
        let has_variable = match &parts[0] {
            Expr::Variable(variable, ..) => {
                let namespace = &variable.2;
                namespace.is_empty()
            }
            root => matches!(root, Expr::ThisPtr(_)),
        };
        if !has_variable || is_optional || parts.iter().any(|part| matches!(part, Expr::MethodCall(..))) {
            return None;
        }

        let mut parts = parts.into_iter().map(|part| part.clone());
        Some(Self {
            root: parts.next()?,
            steps: parts.collect(),
        })
    }

    /// Returns whether the root currently holds an object or `null`.
    ///
    /// Any other root is left to Rhai, which uses its arrays, maps and strings in place, without a copy.
    fn begins_with_object(&self, context: &EvalContext) -> bool {
        let root = match &self.root {
            Expr::Variable(variable, ..) => {
                let name = &variable.1;
                context.scope().get(name)
            }
            _ => context.this_ptr(),
        };
        root.is_some_and(|value| value.read_lock::<DataHandle>().is_some())
    }

    fn follow(&self, context: &mut EvalContext) -> EngineResult<Dynamic> {
        let mut value = evaluate(context, &self.root)?;
        for step in &self.steps {
            value = read(context, value, step)?;
        }
        Ok(value)
    }
}

/// Binds a read such as `x.a[i]`. The type of `x` is only known at run time, so the node keeps the original expression.
fn bind_read(expression: &mut Expr) -> Option<Expr> {
    let chain = Chain::of(expression)?;
    let original = expression.take();
    Some(node::new(original.position(), move |context| {
        if chain.begins_with_object(context) {
            chain.follow(context)
        } else {
            evaluate_allowing_keys(context, &original)
        }
    }))
}

/// Binds `a.b[c] = value`, after which Rhai would also write `a.b` back to `a`. As in Rhai, the value comes first.
fn bind_assignment(statement: &mut Stmt) -> Option<Expr> {
    let Stmt::Assignment(parts) = statement else {
        return None;
    };
    let (operator, sides) = &mut **parts;
    if operator.is_op_assignment() {
        return None;
    }
    let mut chain = Chain::of(&mut sides.lhs)?;
    let last = chain.steps.pop()?;
    let value = sides.rhs.clone();
    // The three arguments are the object, the key and the value.
    let set_member = bind("set_member", 3)?;

    let position = last.start_position();
    let original = Expr::Stmt(Box::new(StmtBlock::new([statement.take()], position, position)));
    Some(node::new(position, move |context| {
        if !chain.begins_with_object(context) {
            let result = evaluate(context, &original);
            // The value reads its own missing keys as `undefined`, so this key is on the way to the target.
            if let Err(error) = &result
                && let EvalAltResult::ErrorPropertyNotFound(..) = **error
            {
                let call = node::call_at(context, "set_member", position);
                return Err(type_error(&call, "Cannot set properties of undefined"));
            }
            return result;
        }
        let value = evaluate(context, &value)?.flatten();
        let arguments = vec![chain.follow(context)?.flatten(), key(context, &last)?, value];
        call_at(context, "set_member", position, |call| set_member(call, arguments)).map(|_| Dynamic::UNIT)
    }))
}

/// Evaluates the key of a step: the name in `.name`, or the value of the expression in `[index]`.
fn key(context: &mut EvalContext, step: &Expr) -> EngineResult<Dynamic> {
    match step {
        Expr::Property(names, _) => {
            let (_getter, _setter, name) = &**names;
            Ok(name.clone().into())
        }
        index => evaluate(context, index).map(Dynamic::flatten),
    }
}

/// Reads the member of `value` that one step of a chain names.
fn read(context: &mut EvalContext, mut value: Dynamic, step: &Expr) -> EngineResult<Dynamic> {
    let key = match step {
        // A value other than an object may have a getter of its own, such as `len` for a string.
        Expr::Property(names, position) if !value.is::<DataHandle>() => {
            let (getter, _) = &names.0;
            let is_ref_mut = true;
            let result = context.call_native_fn_raw(getter, is_ref_mut, &mut [&mut value]);
            return result.map_err(|mut error| {
                error.set_position(*position);
                error
            });
        }
        _ => key(context, step)?,
    };
    call_at(context, "index", step.start_position(), |call| {
        members::get(call, &value, &key)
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
    let call = node::call_at(context, name, position);
    let result = function(&call).map_err(|error| at_call(error, &call));
    context.global_runtime_state_mut().level -= 1;

    result
}
