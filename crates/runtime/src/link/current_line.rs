//! The line of the user's script that is running, even while it waits deep in the standard library.
//!
//! Rhai has no call stack that a built-in function could read, and tells a script function nothing about its call. So
//! each expression of a statement that calls something is wrapped in a custom syntax, which sets the line while it
//! evaluates that expression. Only the parser can make the body of a function. The new body is therefore another
//! custom syntax, which runs the changed copy of the statements.

use std::sync::atomic::{AtomicBool, Ordering};
use std::sync::{Arc, Mutex};

use rhai::{
    AST, ASTNode, CustomExpr, Dynamic, Engine, EvalContext, Expr, Expression, FlowControl, ImmutableString, Module,
    Position, ScriptFuncDef, Shared, Stmt, StmtBlock,
};

use super::number_at;
use crate::script::stdlib::SOURCE_PREFIX;
use crate::{EngineResult, lock};

/// The keyword of a function's new body. It is followed by the index of its statements in [`CurrentLine::bodies`].
const TRACKED_BODY: &str = "agencysh_tracked_body";

/// Key of an expression that sets the line. Scripts cannot write it.
const AT_LINE: &str = "line$";

/// A line of a script or module.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct ScriptLine {
    /// The name of its source.
    pub source: ImmutableString,
    /// The position at which the running expression starts.
    pub position: Position,
}

/// Tracks the line within functions and closures. It costs time, and so is off until [`Self::enable`] is called.
#[derive(Debug, Default)]
pub struct CurrentLine {
    is_enabled: AtomicBool,
    line: Mutex<Option<ScriptLine>>,
    /// The changed statements of each function, as a block.
    bodies: Mutex<Vec<Arc<Expr>>>,
}

impl CurrentLine {
    /// Tracks the files that are compiled from now on.
    pub fn enable(&self) {
        self.is_enabled.store(true, Ordering::Relaxed);
    }

    pub(crate) fn is_enabled(&self) -> bool {
        self.is_enabled.load(Ordering::Relaxed)
    }

    /// The innermost line outside of the standard library whose call has not returned.
    pub fn get(&self) -> Option<ScriptLine> {
        lock(&self.line).clone()
    }

    pub(super) fn register(self: &Arc<Self>, engine: &mut Engine) {
        let tracker = Arc::clone(self);
        let run_body = move |context: &mut EvalContext, numbers: &[Expression]| {
            let body = number_at(numbers, 0).and_then(|number| lock(&tracker.bodies).get(number).cloned());
            let body = body.ok_or_else(|| format!("'{TRACKED_BODY}' is a reserved word"))?;
            context.eval_expression_tree(&Expression::from(&*body))
        };
        engine
            .register_custom_syntax([TRACKED_BODY, "$int$"], false, run_body)
            .expect("the syntax is valid");

        let tracker = Arc::clone(self);
        let at_line = move |context: &mut EvalContext, inputs: &[Expression], state: &Dynamic| {
            let expression = inputs.first().ok_or("a line has no expression")?;
            let line = state.read_lock::<ScriptLine>().map(|line| ScriptLine::clone(&line));

            let outer = std::mem::replace(&mut *lock(&tracker.line), line);
            let result = context.eval_expression_tree(expression);
            *lock(&tracker.line) = outer;
            result
        };
        engine.register_custom_syntax_with_state_raw(AT_LINE, |_, _, _| Ok(None), false, at_line);
    }

    /// Rewrites a function from the file `source` to set the current line. An untracked function stays unchanged.
    pub(super) fn tracked(
        &self,
        engine: &Engine,
        source: &ImmutableString,
        function: &Shared<ScriptFuncDef>,
    ) -> EngineResult<Shared<ScriptFuncDef>> {
        if !self.is_enabled() || source.starts_with(SOURCE_PREFIX) {
            return Ok(Shared::clone(function));
        }

        let start = function.body.start_position();
        let mut block = StmtBlock::new(statements_of(function), start, function.body.end_position());
        track_block(&mut block, source);
        let number = {
            let mut bodies = lock(&self.bodies);
            bodies.push(Arc::new(Expr::Stmt(Box::new(block))));
            bodies.len() - 1
        };

        // The new body begins where the old one did, because that is the position of the function in reports.
        let mut text = String::from("fn f()");
        let column = start.position().unwrap_or(1) - 1;
        match start.line() {
            Some(line @ 2..) => text += &("\n".repeat(line - 1) + " ".repeat(column).as_str()),
            _ => text += &" ".repeat(column.saturating_sub(text.len())),
        }
        let parsed = engine.compile(format!("{text}{{ {TRACKED_BODY} {number} }}"))?;

        let parsed = parsed.iter_fn_def().next().ok_or("a tracked function is missing")?;
        Ok(Shared::new(ScriptFuncDef {
            body: parsed.body.clone(),
            ..ScriptFuncDef::clone(function)
        }))
    }
}

/// Copies the statements of a function, which Rhai only exposes through a tree walk.
fn statements_of(function: &Shared<ScriptFuncDef>) -> Vec<Stmt> {
    let mut module = Module::new();
    module.set_script_fn(Shared::clone(function));

    let mut statements = Vec::new();
    AST::new_from_module(module).walk(&mut |nodes| {
        if let [ASTNode::Stmt(statement)] = nodes {
            statements.push(Stmt::clone(statement));
        }
        true
    });
    statements
}

fn track_block(block: &mut StmtBlock, source: &ImmutableString) {
    for statement in block.statements_mut() {
        track_statement(statement, source);
    }
}

fn track_flow(flow: &mut FlowControl, source: &ImmutableString) {
    track_expression(&mut flow.expr, source);
    track_block(&mut flow.body, source);
    track_block(&mut flow.branch, source);
}

fn track_statement(statement: &mut Stmt, source: &ImmutableString) {
    match statement {
        Stmt::If(flow, ..) | Stmt::While(flow, ..) | Stmt::Do(flow, ..) | Stmt::TryCatch(flow, ..) => {
            track_flow(flow, source);
        }
        Stmt::For(parts, ..) => track_flow(&mut parts.2, source),
        Stmt::Switch(parts, ..) => {
            track_expression(&mut parts.0, source);
            for case in &mut parts.1.expressions {
                track_expression(&mut case.rhs, source);
            }
        }
        Stmt::Block(block) => track_block(block, source),
        Stmt::Var(parts, ..) => track_expression(&mut parts.1, source),
        Stmt::Assignment(parts) => track_expression(&mut parts.1.rhs, source),
        Stmt::Expr(expression) | Stmt::Return(Some(expression), ..) | Stmt::BreakLoop(Some(expression), ..) => {
            track_expression(expression, source);
        }
        Stmt::FnCall(call, position) => {
            let mut expression = Expr::FnCall(call.clone(), *position);
            track_expression(&mut expression, source);
            *statement = Stmt::Expr(Box::new(expression));
        }
        _ => {}
    }
}

fn track_expression(expression: &mut Expr, source: &ImmutableString) {
    if let Expr::Stmt(block) = expression {
        return track_block(block, source);
    }
    if !has_call(expression) {
        return;
    }

    let position = expression.position();
    let line = ScriptLine {
        source: source.clone(),
        position: expression.start_position(),
    };
    let custom = CustomExpr {
        inputs: [std::mem::take(expression)].into_iter().collect(),
        tokens: [AT_LINE.into()].into_iter().collect(),
        state: Dynamic::from(line),
        scope_may_be_changed: false,
        self_terminated: true,
    };
    *expression = Expr::Custom(Box::new(custom), position);
}

/// Returns whether an expression calls anything but operators.
fn has_call(expression: &Expr) -> bool {
    // The walk ends, and returns false, at the first call.
    !expression.walk(&mut Vec::new(), &mut |nodes: &[ASTNode]| match nodes.last() {
        Some(
            ASTNode::Expr(Expr::FnCall(call, _) | Expr::MethodCall(call, _)) | ASTNode::Stmt(Stmt::FnCall(call, _)),
        ) => call.op_token.is_some(),
        _ => true,
    })
}
