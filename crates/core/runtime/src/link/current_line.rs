//! The line of the user's script that is running, even while it waits deep in the standard library.
//!
//! Rhai has no call stack that a built-in function could read, and tells a script function nothing about its call. So
//! each expression of a statement that calls something is wrapped in a node, which sets the line while it evaluates
//! that expression. Rhai's feature `debugging` has a call stack, but it copies the arguments of every call.
//!
//! A translation is always tracked, including its top level, so that its errors can have a stack trace.

use std::sync::atomic::{AtomicBool, Ordering};
use std::sync::{Arc, Mutex};

use agencysh_os::swap_contents;
use rhai::{
    Dynamic, EvalAltResult, EvalContext, Expr, Expression, ImmutableString, Position, ScriptFuncDef, ScriptFuncPayload,
    Stmt, StmtBlock,
};

use super::FailedLocals;
use super::call_stack::{CallStack, Site, TrackedCode};
use crate::failures::{ErrorId, Failures};
use crate::language::Translation;
use crate::library::SOURCE_PREFIX;
use crate::rewrite::node::Purpose;
use crate::rewrite::visit::{self, Code, Part};
use crate::rewrite::{CLOSURE_PREFIX, node};
use crate::{EngineResult, lock};

/// The kinds of code that are tracked.
#[derive(Clone, Copy, PartialEq, Eq)]
enum Tracked {
    /// An expression that may call something. It is on the call stack while it runs.
    Line,
    /// The block of a `try`. It is never on the call stack, and only records the errors that leave it.
    TryBlock,
    /// The body of a function, which likewise only records errors.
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
}

impl CurrentLine {
    /// Tracks the files that are compiled from now on.
    pub fn enable(&self) {
        self.is_enabled.store(true, Ordering::Relaxed);
    }

    /// As [`Self::enable`], and also for the statements outside functions.
    pub fn enable_with_top_level(&self) {
        self.enable();
        self.includes_top_level.store(true, Ordering::Relaxed);
    }

    /// The innermost line outside the standard library whose call has not returned.
    pub fn get(&self) -> Option<ScriptLine> {
        lock(&self.stack).sites.last().map(|site| ScriptLine {
            source: site.code.source.clone(),
            position: site.position,
        })
    }

    /// The unfinished calls of the tracked files, the outermost first.
    pub fn sites(&self) -> Vec<Site> {
        lock(&self.stack).sites.clone()
    }

    /// For a `catch` block: returns what [`Self::sites`] was when its error was raised, if that is known.
    pub fn take_sites_of_error(&self) -> Option<Vec<Site>> {
        lock(&self.stack).take_failure()
    }

    /// Returns the calls with which a task begins.
    pub(crate) fn inherit(&self) -> Self {
        Self {
            stack: lock(&self.stack).inherit().into(),
            ..Self::default()
        }
    }

    /// Exchanges the calls and the errors with those of a task.
    pub(crate) fn swap(&self, task: &Self) {
        swap_contents(&self.stack, &task.stack);
        swap_contents(&self.failed_locals.errors, &task.failed_locals.errors);
    }

    /// Takes over what is known about the error that has ended a task.
    pub(crate) fn adopt_failure(&self, task: &Self) {
        lock(&self.stack).adopt_failure(&mut lock(&task.stack));
        lock(&self.failed_locals.errors).append(&mut lock(&task.failed_locals.errors));
    }

    /// Evaluates an expression that sets the line, the block of a `try` or the body of a function.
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
        let mut result = self.evaluate_keeping_locals(context, input, kind);
        if !is_block {
            lock(&self.stack).sites.pop();
        }
        // `return`, `break` and `continue` are errors, too.
        if let Err(error) = &mut result
            && !error.is_pseudo_error()
        {
            let id = identify(context, error);
            lock(&self.stack).note_failure(id, error.position(), site, is_block);
        }
        result
    }

    /// Evaluates tracked code. If `failed_locals` is enabled, it gets the variables of code that fails.
    fn evaluate_keeping_locals(
        &self,
        context: &mut EvalContext,
        input: &Expression,
        kind: Tracked,
    ) -> EngineResult<Dynamic> {
        if self.failed_locals.is_enabled() {
            // The variables of a body have to stay until they are copied. The end of the call removes them.
            let rewind_scope = kind != Tracked::FunctionBody;
            #[allow(deprecated, reason = "rhai marks unstable functions as deprecated")]
            let evaluate = |context: &mut EvalContext| context.eval_expression_tree_raw(input, rewind_scope);
            self.failed_locals.observe(context, kind == Tracked::TryBlock, evaluate)
        } else {
            context.eval_expression_tree(input)
        }
    }
}

/// Returns the id of an error that leaves tracked code. An error from a script's `throw` is given its id here.
pub(super) fn identify(context: &EvalContext, error: &mut EvalAltResult) -> Option<ErrorId> {
    let run = crate::NativeContext::in_tag(context.tag())?;
    Some(run.extension::<Failures>().identify(&run, error))
}

/// Makes the nodes of one function, or of the top level of a file.
pub(super) struct Tracker {
    line: Arc<CurrentLine>,
    code: Arc<TrackedCode>,
}

impl Tracker {
    /// Creates the tracker for the top level of a file.
    pub(super) fn new(line: &Arc<CurrentLine>, source: &str, translation: Option<Arc<dyn Translation>>) -> Self {
        Self {
            line: Arc::clone(line),
            code: Arc::new(TrackedCode {
                source: source.into(),
                translation,
                original_function: None,
                is_added: false,
            }),
        }
    }

    /// Returns whether the file is a translation, or the host tracks its Rhai files.
    pub(super) fn is_enabled(&self) -> bool {
        self.code.translation.is_some() || self.line.is_enabled.load(Ordering::Relaxed)
    }

    /// Adds the nodes to the code that is tracked.
    pub(super) fn apply(&self, code: &mut Code) {
        let is_translated = self.code.translation.is_some();
        let is_standard_library = !is_translated && self.code.source.starts_with(SOURCE_PREFIX);
        if !self.is_enabled() || is_standard_library {
            return;
        }

        if is_translated || self.line.includes_top_level.load(Ordering::Relaxed) {
            self.track_statements(&mut code.statements);
        }
        for function in &mut code.functions {
            if let Some(tracker) = self.for_function(function) {
                let mut block = std::mem::take(visit::body_mut(function));
                tracker.track_statements(block.statements_mut());
                function.body = tracker.function_body(block);
            }
        }
    }

    /// Returns the tracker for a function, if it is tracked.
    fn for_function(&self, function: &ScriptFuncDef) -> Option<Self> {
        let translation = self.code.translation.as_ref();
        let original_function = translation.and_then(|script| script.original_function(function));
        let is_added = translation.is_some() && original_function.is_none();

        // A `fn` that the translator has added is an overload that only passes its arguments on.
        if is_added && !function.name.starts_with(CLOSURE_PREFIX) {
            return None;
        }

        let code = TrackedCode {
            original_function,
            is_added,
            ..TrackedCode::clone(&self.code)
        };
        Some(Self {
            line: Arc::clone(&self.line),
            code: Arc::new(code),
        })
    }

    /// Returns whether an expression needs the line, without looking at its children.
    fn may_call(&self, expression: &Expr) -> bool {
        match &self.code.translation {
            Some(translation) => translation.may_call(expression),
            None => matches!(expression, Expr::FnCall(call, _) | Expr::MethodCall(call, _) if !call.is_operator_call()),
        }
    }

    /// Wraps the calling expressions and the `try` blocks in tracking nodes, including those of nested statements.
    fn track_statements(&self, statements: &mut [Stmt]) {
        for statement in statements {
            Part::Statement(statement).children(&mut |child| match child {
                Part::Statement(inner) => self.track_statements(std::slice::from_mut(inner)),
                Part::Expression(expression) => self.track_expression(expression),
                Part::Target(_) => {}
            });
            if let Stmt::TryCatch(flow, _) = statement {
                self.track_try_block(&mut flow.body);
            }
            if self.code.translation.is_some() {
                self.track_member_assignment(statement);
            }
        }
    }

    /// Makes a statement set the line if it assigns to a member, which in a translation may call a setter.
    fn track_member_assignment(&self, statement: &mut Stmt) {
        if let Stmt::Assignment(assignment) = statement
            && let (_, operands) = &mut **assignment
            && let [_, .., member] = &visit::chain(&mut operands.lhs)[..]
        {
            let start = member.start_position();
            let block = Expr::Stmt(Box::new(StmtBlock::new([statement.take()], start, start)));
            *statement = Stmt::Expr(Box::new(self.node(block, start, Tracked::Line)));
        }
    }

    /// Makes an expression that is directly in a statement set the line, if it calls anything.
    fn track_expression(&self, expression: &mut Expr) {
        if let Expr::Stmt(block) = node::unwrapped(expression) {
            return self.track_statements(block.statements_mut());
        }

        let is_call = |part: &mut Part<'_>| matches!(part, Part::Expression(inner) if self.may_call(inner));
        if Part::Expression(expression).any(is_call) {
            let start = node::unwrapped(expression).start_position();
            *expression = self.node(expression.take(), start, Tracked::Line);
        }
    }

    /// Makes the block of a `try` note where it fails, since an expression without a call can fail as well.
    fn track_try_block(&self, block: &mut StmtBlock) {
        let start = block.position();
        let watched = self.node(Expr::Stmt(Box::new(std::mem::take(block))), start, Tracked::TryBlock);
        *block = Stmt::Expr(Box::new(watched)).into();
    }

    /// Returns a body that notes where `block` fails.
    fn function_body(&self, block: StmtBlock) -> ScriptFuncPayload {
        let span = block.span();
        let body = self.node(Expr::Stmt(Box::new(block)), span.start(), Tracked::FunctionBody);
        ScriptFuncPayload::Statements(StmtBlock::new_with_span([Stmt::Expr(Box::new(body))], span))
    }

    /// Returns a node that tracks `code`, which starts at `position`.
    fn node(&self, code: Expr, position: Position, kind: Tracked) -> Expr {
        let line = Arc::clone(&self.line);
        let site = Site {
            code: Arc::clone(&self.code),
            position,
        };
        node::with_purpose(Purpose::Other, code.position(), vec![code], move |context, children| {
            line.evaluate(context, &children[0], &site, kind)
        })
    }
}
