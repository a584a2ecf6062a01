//! The line of the user's script that is running, even while it waits deep in the standard library.
//!
//! Rhai has no call stack that a built-in function could read, and tells a script function nothing about its call. So
//! each expression of a statement that calls something is wrapped in a node, which sets the line while it evaluates
//! that expression. Rhai's feature `debugging` has a call stack, but it copies the arguments of every call.
//!
//! JavaScript is always tracked, including its top level, because each of its errors has a `stack`.

use std::sync::atomic::{AtomicBool, Ordering};
use std::sync::{Arc, Mutex};

use rhai::{
    Dynamic, EvalAltResult, EvalContext, Expr, Expression, FnCallExpr, ImmutableString, Position, ScriptFuncDef,
    ScriptFuncPayload, Stmt, StmtBlock,
};

use super::call_stack::{CallStack, Site, StackFrame, TrackedCode, frames_of};
use super::{FailedLocals, MemberAccess, early_binding};
use crate::failures::{ErrorId, Failures};
use crate::rewrite::visit::{self, Code, Part};
use crate::rewrite::{CLOSURE_PREFIX, node};
use crate::source::stdlib::SOURCE_PREFIX;
use crate::source::translation::TranslatedScript;
use crate::{EngineResult, lock};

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
        let mut result = if self.failed_locals.is_enabled() {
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
        // `return`, `break` and `continue` are errors, too.
        if let Err(error) = &mut result
            && !error.is_pseudo_error()
        {
            let id = identify(context, error);
            lock(&self.stack).note_failure(id, error.position(), site, is_block);
        }
        result
    }
}

/// Returns the number of an error that leaves tracked code. That is where a `throw` of the script gets its number.
pub(super) fn identify(context: &EvalContext, error: &mut EvalAltResult) -> Option<ErrorId> {
    let run = crate::NativeContext::in_tag(context.tag())?;
    Some(run.extension::<Failures>().identify(&run, error))
}

/// Makes the nodes of one function, or of the top level of a file.
pub(super) struct Tracker {
    line: Arc<CurrentLine>,
    code: Arc<TrackedCode>,
    /// Set for JavaScript. Tracking hides an expression from later rules, so [`early_binding`] has to happen here.
    access: Option<MemberAccess>,
}

impl Tracker {
    /// Creates the tracker for the top level of a file.
    pub(super) fn new(
        line: &Arc<CurrentLine>,
        source: &str,
        translation: Option<Arc<TranslatedScript>>,
        access: Option<MemberAccess>,
    ) -> Self {
        Self {
            access: access.filter(|_| translation.is_some()),
            line: Arc::clone(line),
            code: Arc::new(TrackedCode {
                source: source.into(),
                translation,
                origin: None,
                is_added: false,
            }),
        }
    }

    /// Returns whether the file is JavaScript, or the host tracks its Rhai files.
    pub(super) fn is_enabled(&self) -> bool {
        self.code.translation.is_some() || self.line.is_enabled.load(Ordering::Relaxed)
    }

    /// Adds the nodes to the code that is tracked.
    pub(super) fn apply(&self, code: &mut Code) {
        let is_javascript = self.code.translation.is_some();
        if !self.is_enabled() || !is_javascript && self.code.source.starts_with(SOURCE_PREFIX) {
            return;
        }

        if is_javascript || self.line.includes_top_level.load(Ordering::Relaxed) {
            self.statements(&mut code.statements);
        }
        for function in &mut code.functions {
            if let Some(tracker) = self.function(function) {
                let mut block = std::mem::take(visit::body(function));
                tracker.statements(block.statements_mut());
                function.body = tracker.function_body(block);
            }
        }
    }

    /// Returns the tracker for a function, if it is tracked.
    fn function(&self, function: &ScriptFuncDef) -> Option<Self> {
        let translation = self.code.translation.as_ref();
        let origin = translation.and_then(|script| script.origin_of(function));
        let is_added = translation.is_some() && origin.is_none();

        // A `fn` that the translator has added is an overload that only passes its arguments on.
        if is_added && !function.name.starts_with(CLOSURE_PREFIX) {
            return None;
        }

        let code = TrackedCode {
            origin: origin.cloned(),
            is_added,
            ..TrackedCode::clone(&self.code)
        };
        Some(Self {
            line: Arc::clone(&self.line),
            code: Arc::new(code),
            access: self.access,
        })
    }

    /// Returns whether a call needs the line, as all do but operators and tests of variables.
    fn is_tracked_call(call: &FnCallExpr) -> bool {
        let is_test_of_variables = call.is_qualified()
            && call.namespace.root() == "js"
            && VALUE_TESTS.contains(&call.name.as_str())
            && call.args.iter().all(|argument| matches!(argument, Expr::Variable(..)));
        !call.is_operator_call() && !is_test_of_variables
    }

    fn statements(&self, statements: &mut [Stmt]) {
        for statement in statements {
            Part::Statement(statement).children(&mut |child| match child {
                Part::Statement(inner) => self.statements(std::slice::from_mut(inner)),
                Part::Expression(expression) => self.line(expression),
                Part::Target(_) => {}
            });
            if let Stmt::TryCatch(flow, _) = statement {
                self.watch(&mut flow.body);
            }
            if let Some(bound) = self
                .access
                .and_then(|access| early_binding::bind_assignment(statement, access))
            {
                let start = bound.position();
                *statement = Stmt::Expr(Box::new(node::new(start, self.evaluator(bound, start, Tracked::Line))));
            }
        }
    }

    /// Makes an expression that is directly in a statement set the line, if it calls anything.
    fn line(&self, expression: &mut Expr) {
        if let Expr::Stmt(block) = node::unwrapped(expression) {
            return self.statements(block.statements_mut());
        }

        let has_call = Part::Expression(expression).any(|part| match part {
            Part::Expression(Expr::FnCall(call, _) | Expr::MethodCall(call, _)) => Self::is_tracked_call(call),
            // In JavaScript, this calls a getter, which may throw.
            Part::Expression(Expr::Property(..)) => self.code.translation.is_some(),
            _ => false,
        });
        let (position, start) = (expression.position(), expression.start_position());
        if let Some(access) = self.access {
            early_binding::apply(expression, access);
        }
        if has_call {
            *expression = node::new(position, self.evaluator(expression.take(), start, Tracked::Line));
        }
    }

    /// Makes the block of a `try` note where it fails, since an expression without a call can fail as well.
    fn watch(&self, block: &mut StmtBlock) {
        let (start, inner) = (block.position(), Expr::Stmt(Box::new(std::mem::take(block))));
        let watched = node::new(start, self.evaluator(inner, start, Tracked::TryBlock));
        *block = Stmt::Expr(Box::new(watched)).into();
    }

    /// Returns a body that notes where `block` fails.
    fn function_body(&self, block: StmtBlock) -> ScriptFuncPayload {
        let (span, inner) = (block.span(), Expr::Stmt(Box::new(block)));
        node::body(span, self.evaluator(inner, span.start(), Tracked::FunctionBody))
    }

    fn evaluator(
        &self,
        code: Expr,
        position: Position,
        kind: Tracked,
    ) -> impl Fn(&mut EvalContext) -> EngineResult<Dynamic> + use<> {
        let line = Arc::clone(&self.line);
        let site = Site {
            code: Arc::clone(&self.code),
            position,
        };
        move |context| line.evaluate(context, &Expression::from(&code), &site, kind)
    }
}
