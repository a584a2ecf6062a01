//! The line of the user's script that is running, even while it waits deep in the standard library.
//!
//! Rhai has no call stack that a built-in function could read, and tells a script function nothing about its call. So
//! each expression of a statement that calls something is wrapped in a custom syntax, which sets the line while it
//! evaluates that expression. Only the parser can make the body of a function. The new body is therefore another
//! custom syntax, which runs the changed copy of the statements.
//!
//! JavaScript is always tracked, including its top level, because each of its errors has a `stack`.

use std::sync::atomic::{AtomicBool, Ordering};
use std::sync::{Arc, Mutex};

use rhai::{
    AST, ASTNode, CustomExpr, Dynamic, Engine, EvalContext, Expr, Expression, FlowControl, FnCallExpr, ImmutableString,
    Module, Position, ScriptFuncDef, Shared, Stmt, StmtBlock,
};

use super::call_stack::{CallStack, Site, StackFrame, TrackedCode, frames_of};
use super::{CLOSURE_PREFIX, FailedLocals, File, number_at};
use crate::script::stdlib::SOURCE_PREFIX;
use crate::script::translation::TranslatedScript;
use crate::{EngineResult, lock};

/// The keyword of a function's new body. It is followed by the index of its statements in [`CurrentLine::bodies`].
const TRACKED_BODY: &str = "agencysh_tracked_body";

/// Key of an expression that sets the line. Scripts cannot write it.
const AT_LINE: &str = "line$";

/// Key of a block that notes where it fails, since an expression without a call can fail as well.
const WATCHED_BLOCK: &str = "block$";

/// Functions of the library `js` that stand for tests of a value. They neither fail nor run a script.
const VALUE_TESTS: [&str; 4] = ["identical", "is_list", "truthy", "typeof"];

/// The kinds of code that are tracked.
#[derive(Clone, Copy, PartialEq, Eq)]
enum Tracked {
    Line,
    TryBlock,
    FunctionBody,
}

/// A line of a script or module.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct ScriptLine {
    /// The name of its source.
    pub source: ImmutableString,
    /// The position at which the running expression starts.
    pub position: Position,
}

/// Tracks the line within functions and closures. It costs time, and so Rhai files need [`Self::enable`].
#[derive(Debug, Default)]
pub struct CurrentLine {
    is_enabled: AtomicBool,
    includes_top_level: AtomicBool,
    /// The variables of the tracked code that has failed.
    pub failed_locals: FailedLocals,
    stack: Mutex<CallStack>,
    /// The changed statements of each function, as a block, and where it begins.
    bodies: Mutex<Vec<Arc<(Expr, Site)>>>,
}

impl CurrentLine {
    /// Tracks the files that are compiled from now on.
    pub fn enable(&self) {
        self.is_enabled.store(true, Ordering::Relaxed);
    }

    /// As [`Self::enable`], and also for the statements outside of functions.
    pub fn enable_with_top_level(&self) {
        self.enable();
        self.includes_top_level.store(true, Ordering::Relaxed);
    }

    pub(super) fn tracks_top_level_of(&self, source: &str) -> bool {
        self.includes_top_level.load(Ordering::Relaxed) && !source.starts_with(SOURCE_PREFIX)
    }

    pub(crate) fn is_enabled(&self) -> bool {
        self.is_enabled.load(Ordering::Relaxed)
    }

    /// The innermost line outside of the standard library whose call has not returned.
    pub fn get(&self) -> Option<ScriptLine> {
        lock(&self.stack).sites.last().map(|site| ScriptLine {
            source: site.code.source.clone(),
            position: site.position,
        })
    }

    /// The unfinished calls of the tracked files, the innermost first.
    pub fn frames(&self) -> Vec<StackFrame> {
        frames_of(&lock(&self.stack).sites)
    }

    /// For a `catch` block: returns what [`Self::frames`] was when its error was raised, if that is known.
    pub fn take_frames_of_error(&self) -> Option<Vec<StackFrame>> {
        lock(&self.stack).take_failure()
    }

    /// Evaluates an [`AT_LINE`] expression, a [`WATCHED_BLOCK`] or the body of a function.
    fn evaluate(
        &self,
        context: &mut EvalContext,
        input: &Expression,
        site: &Site,
        kind: Tracked,
    ) -> EngineResult<Dynamic> {
        let is_block = kind != Tracked::Line;
        if !is_block {
            lock(&self.stack).sites.push(site.clone());
        }
        let result = if self.failed_locals.is_enabled() {
            // The variables of a body have to stay until they are copied. The end of the call removes them.
            #[allow(deprecated, reason = "rhai marks unstable functions as deprecated")]
            let evaluate =
                |context: &mut EvalContext| context.eval_expression_tree_raw(input, kind != Tracked::FunctionBody);
            self.failed_locals.observe(context, kind == Tracked::TryBlock, evaluate)
        } else {
            context.eval_expression_tree(input)
        };
        if !is_block {
            lock(&self.stack).sites.pop();
        }
        result.inspect_err(|error| lock(&self.stack).note_failure(error, site, is_block))
    }

    pub(super) fn register(self: &Arc<Self>, engine: &mut Engine) {
        let tracker = Arc::clone(self);
        let run_body = move |context: &mut EvalContext, numbers: &[Expression]| {
            let body = number_at(numbers, 0).and_then(|number| lock(&tracker.bodies).get(number).cloned());
            let body = body.ok_or_else(|| format!("'{TRACKED_BODY}' is a reserved word"))?;
            let (block, site) = &*body;
            tracker.evaluate(context, &Expression::from(block), site, Tracked::FunctionBody)
        };
        engine
            .register_custom_syntax([TRACKED_BODY, "$int$"], false, run_body)
            .expect("the syntax is valid");

        for (key, kind) in [(AT_LINE, Tracked::Line), (WATCHED_BLOCK, Tracked::TryBlock)] {
            let tracker = Arc::clone(self);
            let evaluate = move |context: &mut EvalContext, inputs: &[Expression], state: &Dynamic| {
                let (input, site) = inputs
                    .first()
                    .zip(state.read_lock::<Site>())
                    .ok_or("a line has no expression")?;
                tracker.evaluate(context, input, &site, kind)
            };
            engine.register_custom_syntax_with_state_raw(key, |_, _, _| Ok(None), false, evaluate);
        }
    }

    /// Rewrites a function from the file `source` to set the current line. An untracked function stays unchanged.
    pub(super) fn tracked(
        &self,
        engine: &Engine,
        source: &ImmutableString,
        translation: Option<&Arc<TranslatedScript>>,
        function: &Shared<ScriptFuncDef>,
    ) -> EngineResult<Shared<ScriptFuncDef>> {
        let origin = translation.and_then(|script| script.origin_of(function));
        let is_tracked = match translation {
            // A `fn` without an origin is an overload that only passes its arguments on.
            Some(_) => origin.is_some() || function.name.starts_with(CLOSURE_PREFIX),
            None => self.is_enabled() && !source.starts_with(SOURCE_PREFIX),
        };
        if !is_tracked {
            return Ok(Shared::clone(function));
        }

        let code = Arc::new(TrackedCode {
            source: source.clone(),
            translation: translation.cloned(),
            origin: origin.cloned(),
            is_added: translation.is_some() && origin.is_none(),
        });
        let start = function.body.start_position();
        let mut block = StmtBlock::new(statements_of(function), start, function.body.end_position());
        track_block(&mut block, &code);
        let block = Expr::Stmt(Box::new(block));
        let site = Site {
            code,
            position: block.start_position(),
        };
        let number = {
            let mut bodies = lock(&self.bodies);
            bodies.push(Arc::new((block, site)));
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

/// Returns a statement of the top level of `file`, tracked if the file asks for that.
pub(super) fn tracked_top_level(statement: &Stmt, file: &File) -> Stmt {
    let mut statement = statement.clone();
    if file.tracks_top_level {
        let code = TrackedCode {
            source: file.name.clone(),
            translation: file.translation.clone(),
            origin: None,
            is_added: false,
        };
        track_statement(&mut statement, &Arc::new(code));
    }
    statement
}

fn track_block(block: &mut StmtBlock, code: &Arc<TrackedCode>) {
    for statement in block.statements_mut() {
        track_statement(statement, code);
    }
}

fn track_flow(flow: &mut FlowControl, code: &Arc<TrackedCode>) {
    track_expression(&mut flow.expr, code);
    track_block(&mut flow.body, code);
    track_block(&mut flow.branch, code);
}

fn track_statement(statement: &mut Stmt, code: &Arc<TrackedCode>) {
    match statement {
        Stmt::If(flow, ..) | Stmt::While(flow, ..) | Stmt::Do(flow, ..) => track_flow(flow, code),
        Stmt::TryCatch(flow, position) => {
            track_flow(flow, code);
            let body = watched(std::mem::take(&mut flow.body), code);
            flow.body = StmtBlock::new([Stmt::Expr(Box::new(body))], *position, Position::NONE);
        }
        Stmt::For(parts, ..) => track_flow(&mut parts.2, code),
        Stmt::Switch(parts, ..) => {
            track_expression(&mut parts.0, code);
            for case in &mut parts.1.expressions {
                track_expression(&mut case.rhs, code);
            }
        }
        Stmt::Block(block) => track_block(block, code),
        Stmt::Var(parts, ..) => track_expression(&mut parts.1, code),
        Stmt::Assignment(parts) => track_expression(&mut parts.1.rhs, code),
        Stmt::Expr(expression) | Stmt::Return(Some(expression), ..) | Stmt::BreakLoop(Some(expression), ..) => {
            track_expression(expression, code);
        }
        Stmt::FnCall(call, position) => {
            let mut expression = Expr::FnCall(call.clone(), *position);
            track_expression(&mut expression, code);
            *statement = Stmt::Expr(Box::new(expression));
        }
        _ => {}
    }
}

fn track_expression(expression: &mut Expr, code: &Arc<TrackedCode>) {
    if let Expr::Stmt(block) = expression {
        return track_block(block, code);
    }
    if has_call(expression) {
        *expression = wrapped(AT_LINE, std::mem::take(expression), code);
    }
}

fn watched(block: StmtBlock, code: &Arc<TrackedCode>) -> Expr {
    wrapped(WATCHED_BLOCK, Expr::Stmt(Box::new(block)), code)
}

/// Makes an expression the input of the custom syntax `key`.
fn wrapped(key: &str, expression: Expr, code: &Arc<TrackedCode>) -> Expr {
    let position = expression.position();
    let site = Site {
        code: Arc::clone(code),
        position: expression.start_position(),
    };
    let custom = CustomExpr {
        inputs: [expression].into_iter().collect(),
        tokens: [key.into()].into_iter().collect(),
        state: Dynamic::from(site),
        scope_may_be_changed: false,
        self_terminated: true,
    };
    Expr::Custom(Box::new(custom), position)
}

/// Returns whether an expression calls anything but operators and tests of variables.
fn has_call(expression: &Expr) -> bool {
    // The walk ends, and returns false, at the first call.
    !expression.walk(&mut Vec::new(), &mut |nodes: &[ASTNode]| match nodes.last() {
        Some(
            ASTNode::Expr(Expr::FnCall(call, _) | Expr::MethodCall(call, _)) | ASTNode::Stmt(Stmt::FnCall(call, _)),
        ) => call.op_token.is_some() || is_test_of_variables(call),
        _ => true,
    })
}

fn is_test_of_variables(call: &FnCallExpr) -> bool {
    call.is_qualified()
        && call.namespace.root() == "js"
        && VALUE_TESTS.contains(&call.name.as_str())
        && call.args.iter().all(|argument| matches!(argument, Expr::Variable(..)))
}
