//! Nodes of the syntax tree that run Rust code. They are a custom syntax that scripts cannot write.
//!
//! The trees of the standard library are shared by all hosts, so a node takes its run from the context.

use std::any::TypeId;
use std::sync::Arc;

use rhai::{
    CustomExpr, Engine, EvalContext, Expr, Expression, FnCallExpr, FuncRegistration, Module, Position,
    ScriptFuncPayload, Span, Stmt, StmtBlock,
};

use crate::dispatch::changing_method;
use crate::prelude::*;

/// The keyword of the custom syntax. The `$` keeps scripts from writing it.
const KEY: &str = "node$";

/// The function that runs the code of [`replace_method`].
const METHOD: &str = "replaced_method__";

/// The code of a node. It gets the node's children unevaluated.
type Evaluate = dyn Fn(&mut EvalContext, &[Expression]) -> EngineResult<Dynamic> + Send + Sync;

/// The kind of a node, for code that cannot look into it.
#[derive(Clone, Copy, PartialEq, Eq)]
pub(crate) enum Purpose {
    /// It depends on nothing, and has no effect.
    Constant,
    /// It wraps its only child; see [`wrap`].
    Wrapper,
    /// It tells the linker about the state of its file.
    Link,
    Other,
}

#[derive(Clone)]
struct RustNode {
    purpose: Purpose,
    evaluate: Arc<Evaluate>,
}

/// The code of [`replace_method`], which gets the receiver and the argument.
type MethodBody = Arc<dyn Fn(&Call, &mut Dynamic, Dynamic) -> EngineResult<Dynamic> + Send + Sync>;

/// Lets an engine evaluate nodes. All of them share one custom syntax, and each carries its code as its state.
pub(crate) fn register(engine: &mut Engine) {
    let evaluate = |context: &mut EvalContext, children: &[Expression], state: &Dynamic| {
        let node = state.read_lock::<RustNode>().ok_or("a node has no code")?;
        (node.evaluate)(context, children)
    };
    let scope_may_be_changed = false;
    // Nodes are never parsed, so the parsing callback has nothing to do.
    engine.register_custom_syntax_with_state_raw(KEY, |_, _, _| Ok(None), scope_may_be_changed, evaluate);
}

/// Adds the function behind `replace_method`, which turns `receiver.f(argument)` into
/// `receiver.replaced_method__(argument, code)`. It calls `code` with the other two.
pub(crate) fn register_function(module: &mut Module) {
    let types = [
        TypeId::of::<Dynamic>(),
        TypeId::of::<Dynamic>(),
        TypeId::of::<MethodBody>(),
    ];
    let function = changing_method(|call, arguments| match arguments {
        [receiver, argument, method] => method.take().cast::<MethodBody>()(call, receiver, argument.take()),
        _ => Ok(Dynamic::UNIT),
    });
    FuncRegistration::new(METHOD).set_into_module_raw(module, types, function);
}

/// Returns an expression that calls `evaluate`.
pub fn new(
    position: Position,
    evaluate: impl Fn(&mut EvalContext) -> EngineResult<Dynamic> + Send + Sync + 'static,
) -> Expr {
    with_purpose(Purpose::Other, position, Vec::new(), move |context, _| {
        evaluate(context)
    })
}

/// Returns an expression that calls `evaluate` with `children`, to which later rules are still applied.
pub(crate) fn with_purpose(
    purpose: Purpose,
    position: Position,
    children: Vec<Expr>,
    evaluate: impl Fn(&mut EvalContext, &[Expression]) -> EngineResult<Dynamic> + Send + Sync + 'static,
) -> Expr {
    let custom = CustomExpr {
        inputs: children.into_iter().collect(),
        tokens: [KEY.into()].into_iter().collect(),
        state: Dynamic::from(RustNode {
            purpose,
            evaluate: Arc::new(evaluate),
        }),
        scope_may_be_changed: false,
        self_terminated: true,
    };
    Expr::Custom(Box::new(custom), position)
}

/// Replaces an expression by a node that passes it to `evaluate`.
pub fn wrap(
    expression: &mut Expr,
    evaluate: impl Fn(&mut EvalContext, &Expr) -> EngineResult<Dynamic> + Send + Sync + 'static,
) {
    wrap_at(expression.start_position(), expression, evaluate);
}

/// As [`wrap`], with the position at which Rhai reports that the value has the wrong type.
pub(super) fn wrap_at(
    position: Position,
    expression: &mut Expr,
    evaluate: impl Fn(&mut EvalContext, &Expr) -> EngineResult<Dynamic> + Send + Sync + 'static,
) {
    let children = vec![expression.take()];
    *expression = with_purpose(Purpose::Wrapper, position, children, move |context, children| {
        evaluate(context, &children[0])
    });
}

/// Returns an expression as it was before [`wrap`].
pub(crate) fn unwrapped(expression: &mut Expr) -> &mut Expr {
    match (purpose(expression), expression) {
        (Some(Purpose::Wrapper), Expr::Custom(custom, _)) => unwrapped(&mut custom.inputs[0]),
        (_, other) => other,
    }
}

/// As [`unwrapped`], for reading.
pub(super) fn inner(expression: &Expr) -> &Expr {
    match (purpose(expression), expression) {
        (Some(Purpose::Wrapper), Expr::Custom(custom, _)) => inner(&custom.inputs[0]),
        _ => expression,
    }
}

/// Makes a method call with one argument call `method` instead. Unlike a node, that gets its receiver without a copy.
pub(super) fn replace_method(
    call: &mut FnCallExpr,
    method: impl Fn(&Call, &mut Dynamic, Dynamic) -> EngineResult<Dynamic> + Send + Sync + 'static,
) {
    call.args
        .push(constant(Position::NONE, Dynamic::from::<MethodBody>(Arc::new(method))));
    let parsed = parse_method_call(&format!("{METHOD}(argument, code)"));
    call.name = parsed.name;
    call.hashes = parsed.hashes;
}

/// Parses a fixed step such as `name(argument)`. Only Rhai's parser can compute the hashes that find the function.
pub(super) fn parse_method_call(step: &str) -> FnCallExpr {
    if let Ok(ast) = Engine::new_raw().compile_expression(format!("receiver.{step}"))
        && let [Stmt::Expr(chain)] = ast.statements()
        && let Expr::Dot(pair, ..) = &**chain
        && let Expr::MethodCall(call, _) = &pair.rhs
    {
        return (**call).clone();
    }
    unreachable!("'{step}' is not a method call")
}

/// Returns an expression with this value. Unlike Rhai's constants, it binds no environment to a function pointer.
pub(crate) fn constant(position: Position, value: Dynamic) -> Expr {
    with_purpose(Purpose::Constant, position, Vec::new(), move |_, _| Ok(value.clone()))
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
    Some(custom.state.read_lock::<RustNode>()?.purpose)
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
pub fn evaluate(context: &mut EvalContext, expression: &Expr) -> EngineResult<Dynamic> {
    context.eval_expression_tree(&Expression::from(expression))
}

/// An expression that a node evaluates, and to which no further rule is applied.
pub enum Operand {
    /// Another node, which is called directly. Rhai would look up the custom syntax each time.
    Node(Arc<Evaluate>),
    /// Any other expression.
    Expression(Expr),
}

impl Operand {
    /// Takes an expression out of the tree.
    pub fn new(expression: Expr) -> Self {
        if let Expr::Custom(custom, _) = &expression
            && custom.inputs.is_empty()
            && let Some(node) = custom.state.read_lock::<RustNode>()
        {
            return Self::Node(Arc::clone(&node.evaluate));
        }
        Self::Expression(expression)
    }

    /// Returns its value, or the error that it throws.
    pub fn evaluate(&self, context: &mut EvalContext) -> EngineResult<Dynamic> {
        match self {
            Self::Node(node) => {
                let value = node(context, &[])?;
                context.engine().ensure_data_size_within_limits(&value)?;
                Ok(value)
            }
            Self::Expression(expression) => evaluate(context, expression),
        }
    }
}

/// Returns the context of a call at `position`, through which a node calls functions as a built-in function does.
pub fn call_at<'a>(context: &'a EvalContext, name: &'a str, position: Position) -> Call<'a> {
    Call::new_with_all_fields(context.engine(), name, None, context.global_runtime_state(), position)
}
