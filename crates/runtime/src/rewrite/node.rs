//! Nodes of the syntax tree that run Rust code. They are a custom syntax that scripts cannot write.
//!
//! The trees of the standard library are shared by all hosts, so a node takes its run from the context.

use std::sync::Arc;

use rhai::{CustomExpr, Engine, EvalContext, Expr, Expression, Position, ScriptFuncPayload, Span, Stmt, StmtBlock};

use crate::prelude::*;

const KEY: &str = "node$";

type Evaluate = dyn Fn(&mut EvalContext) -> EngineResult<Dynamic> + Send + Sync;

/// The kind of a node, for code that cannot look into it.
#[derive(Clone, Copy, PartialEq, Eq)]
pub(crate) enum Purpose {
    /// It returns the same value each time, and has no effect.
    Constant,
    /// It tells the linker about the state of its file.
    Link,
    Other,
}

#[derive(Clone)]
struct Node(Purpose, Arc<Evaluate>);

pub(crate) fn register(engine: &mut Engine) {
    let evaluate = |context: &mut EvalContext, _: &[Expression], state: &Dynamic| {
        let node = state.read_lock::<Node>().ok_or("a node has no code")?;
        (node.1)(context)
    };
    engine.register_custom_syntax_with_state_raw(KEY, |_, _, _| Ok(None), false, evaluate);
}

/// Returns an expression that calls `evaluate`.
pub(crate) fn new(
    position: Position,
    evaluate: impl Fn(&mut EvalContext) -> EngineResult<Dynamic> + Send + Sync + 'static,
) -> Expr {
    with_purpose(Purpose::Other, position, evaluate)
}

pub(crate) fn with_purpose(
    purpose: Purpose,
    position: Position,
    evaluate: impl Fn(&mut EvalContext) -> EngineResult<Dynamic> + Send + Sync + 'static,
) -> Expr {
    let custom = CustomExpr {
        inputs: Default::default(),
        tokens: [KEY.into()].into_iter().collect(),
        state: Dynamic::from(Node(purpose, Arc::new(evaluate))),
        scope_may_be_changed: false,
        self_terminated: true,
    };
    Expr::Custom(Box::new(custom), position)
}

/// Returns an expression with this value. Unlike Rhai's constants, it binds no environment to a function pointer.
pub(crate) fn constant(position: Position, value: Dynamic) -> Expr {
    with_purpose(Purpose::Constant, position, move |_| Ok(value.clone()))
}

/// Returns the body of a function that calls `evaluate`. The arguments are the last variables of the scope.
pub(crate) fn body(
    span: Span,
    evaluate: impl Fn(&mut EvalContext) -> EngineResult<Dynamic> + Send + Sync + 'static,
) -> ScriptFuncPayload {
    let statement = Stmt::Expr(Box::new(new(span.start(), evaluate)));
    ScriptFuncPayload::Statements(StmtBlock::new_with_span([statement], span))
}

pub(crate) fn purpose(expression: &Expr) -> Option<Purpose> {
    let Expr::Custom(custom, _) = expression else {
        return None;
    };
    Some(custom.state.read_lock::<Node>()?.0)
}

/// Returns whether an expression is a literal, which may contain closures that capture nothing.
pub(crate) fn is_literal(expression: &Expr) -> bool {
    match expression {
        Expr::Array(elements, _) => elements.iter().all(is_literal),
        Expr::Map(map, _) => map.0.iter().all(|(_, value)| is_literal(value)),
        other => other.is_constant() || purpose(other) == Some(Purpose::Constant),
    }
}

/// Evaluates an expression that a node has replaced.
pub(crate) fn evaluate(context: &mut EvalContext, expression: &Expr) -> EngineResult<Dynamic> {
    context.eval_expression_tree(&Expression::from(expression))
}

/// Returns the context of a call at `position`, through which a node calls functions as a built-in function does.
pub(super) fn call_at<'a>(context: &'a EvalContext, name: &'a str, position: Position) -> Call<'a> {
    Call::new_with_all_fields(context.engine(), name, None, context.global_runtime_state(), position)
}
