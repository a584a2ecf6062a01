//! Builds the Rhai engine with its limits and hooks.

use std::sync::atomic::{AtomicU32, Ordering};
use std::sync::{Arc, Mutex, OnceLock};

use rhai::packages::{Package, StandardPackage};
use rhai::{Engine, LexError, Module, Position, Shared, Token};

use super::breakpoints;
use super::debugger::Debugger;
use super::exit::register_exit;
use super::resolver::{Resolver, ResolverHandle};
use super::runtime_checks::RuntimeChecks;
use crate::link::Linker;
use crate::log::{LogLevels, log_queued_lines};
use crate::rewrite::node;
use crate::{Limits, MAX_CALL_DEPTH, NativeContext, lock};

/// Maximum nesting depth of expressions.
const MAX_EXPRESSION_DEPTH: usize = 256;

/// How far the engine's call depth limit is above ours, so that ours triggers first.
const CALL_DEPTH_MARGIN: usize = 8;

/// Parsed tokens between two deadline checks.
const TOKENS_BETWEEN_CHECKS: u32 = 256;

/// Variable of the last REPL result. Users type `_`, which is not a valid identifier.
pub const LAST_VALUE_VARIABLE: &str = "_last";

/// The REPL input being compiled, if any: in it, `_` means [`LAST_VALUE_VARIABLE`].
#[derive(Debug, Clone, Default)]
pub struct ReplInput(Arc<Mutex<Option<String>>>);

impl ReplInput {
    /// Calls `compile` for REPL input `text`.
    pub fn while_compiling<T>(&self, text: &str, compile: impl FnOnce() -> T) -> T {
        *lock(&self.0) = Some(text.to_owned());
        let compiled = compile();
        *lock(&self.0) = None;
        compiled
    }

    /// Replaces `_` by [`LAST_VALUE_VARIABLE`]. This needs tokens, because Rhai cannot parse `_` as an expression.
    pub(super) fn token(&self, token: Token, position: Position) -> Token {
        if token == Token::Underscore && self.is_last_value(position) {
            return Token::Identifier(Box::new(LAST_VALUE_VARIABLE.into()));
        }
        token
    }

    /// Returns whether the `_` at `position` is the last value.
    fn is_last_value(&self, position: Position) -> bool {
        let text = lock(&self.0);
        let (Some(text), Some(line)) = (&*text, position.line()) else {
            return false;
        };

        // Lines and columns count from 1, so skipping as many characters as the column also skips the `_`.
        let line_start: usize = text.split_inclusive('\n').take(line - 1).map(str::len).sum();
        let mut after = text[line_start..].chars();
        after
            .by_ref()
            .take(position.position().unwrap_or_default())
            .for_each(drop);
        is_last_value_before(after.as_str())
    }
}

/// Returns whether a `_` that this code follows is the last value; before `=>` it is the default case of a `switch`.
pub fn is_last_value_before(code: &str) -> bool {
    !code.trim_start().starts_with("=>")
}

/// Builds an engine that has all the settings that matter for parsing, but no functions.
/// Each token passes through `on_token`.
pub(super) fn for_parsing(
    context: &NativeContext,
    on_token: impl Fn(Token, Position) -> Token + Send + Sync + 'static,
) -> Engine {
    let mut engine = Engine::new_raw();
    apply_limits(&mut engine, &context.limits);
    engine
        .set_max_expr_depths(MAX_EXPRESSION_DEPTH, MAX_EXPRESSION_DEPTH)
        // Interning strings costs more time than it saves.
        .set_max_strings_interned(0)
        // The optimizer gains under 1 %, and would remove comparisons that assertions and `check` have to see.
        .set_optimization_level(rhai::OptimizationLevel::None);

    // The compilation stops at the deadline.
    let control = context.control.clone();
    let tokens = AtomicU32::new(0);
    #[allow(deprecated, reason = "rhai marks unstable functions as deprecated")]
    engine.on_parse_token(move |token, position, _| {
        // Rhai panics if it gets an error in place of the text that follows a `${…}`, so the next token has to do.
        let is_text = matches!(
            token,
            Token::StringConstant(_) | Token::InterpolatedString(_) | Token::LexError(_)
        );
        if is_text {
            return on_token(token, position);
        }

        let number = tokens.fetch_add(1, Ordering::Relaxed);
        let is_due = control.is_stopped() || number.is_multiple_of(TOKENS_BETWEEN_CHECKS);
        if is_due && control.check_run().is_err() {
            // The hook cannot fail, but an invalid token ends the parsing.
            Token::LexError(LexError::Runtime("the run has ended".to_owned()).into())
        } else {
            on_token(token, position)
        }
    });
    engine
}

/// Builds an engine that has the libraries of `context`, and enforces its limits and its deadline.
pub(super) fn build(context: &Arc<NativeContext>, resolver: &Arc<Resolver>) -> Engine {
    let mut engine = for_parsing(context, |token, _| token);
    engine.register_global_module(standard_package());
    engine.set_module_resolver(ResolverHandle(Arc::clone(resolver)));
    context.catalogue.register_prelude(&mut engine);
    register_exit(&mut engine);
    node::register(&mut engine);
    engine.set_fail_on_invalid_map_property(!context.allows_missing_keys);
    breakpoints::register(&mut engine, context);

    if let Some(max) = context.limits.operations {
        context.control.limit_operations(max);
    }
    if context.limits.memory > 0 {
        context.control.limit_memory(context.limits.memory);
    }

    let checks = Arc::new(RuntimeChecks::new(context));
    context
        .extension::<Debugger>()
        .checks
        .get_or_init(|| Arc::clone(&checks));
    register_run_hooks(&mut engine, context, checks, Arc::clone(&resolver.linker));

    let output = Arc::clone(context);
    engine.on_debug(move |text, source, position| {
        let source = source.map_or_else(String::new, |source| format!("{source}:"));
        let line = position.line().unwrap_or_default();
        output.write(&format!("[{source}{line}] {text}\n"));
    });

    crate::register_print(&mut engine, Arc::clone(context));
    crate::register(&mut engine, Arc::clone(context));
    engine
}

/// Applies the limits that the engine checks itself: all but operations and output.
fn apply_limits(engine: &mut Engine, limits: &Limits) {
    // Leave a margin. Our check should trigger first because its error has a trace, but the check runs only when a
    // variable is used.
    let call_depth = limits.call_depth.min(MAX_CALL_DEPTH) + CALL_DEPTH_MARGIN;

    engine
        .set_max_call_levels(call_depth)
        .set_max_string_size(engine_limit(limits.string_size))
        .set_max_array_size(engine_limit(limits.array_size))
        .set_max_map_size(engine_limit(limits.map_size));
}

/// Converts a size limit for the engine, for which 0 means unlimited.
fn engine_limit(limit: Option<usize>) -> usize {
    limit.map_or(0, |max| max.max(1))
}

/// Rhai's standard package, created once for all engines of the process.
fn standard_package() -> Shared<Module> {
    static PACKAGE: OnceLock<Shared<Module>> = OnceLock::new();
    Shared::clone(PACKAGE.get_or_init(|| StandardPackage::new().as_shared_module()))
}

/// Calls `checks` for each operation and each use of a variable, and `linker` for each use of a variable. Queued log
/// lines are also written between operations, because that happens on the script's thread.
fn register_run_hooks(
    engine: &mut Engine,
    context: &Arc<NativeContext>,
    checks: Arc<RuntimeChecks>,
    linker: Arc<Linker>,
) {
    let operations = Arc::clone(&checks);
    let run = Arc::clone(context);
    let log_queue = Arc::clone(run.extension::<LogLevels>().queue());
    engine.on_progress(move |_| {
        if log_queue.has_lines() {
            log_queued_lines(&run);
        }
        operations.on_operation()
    });

    #[allow(deprecated, reason = "rhai marks unstable functions as deprecated")]
    engine.on_var(move |name, index, mut context| {
        checks.on_variable(&context)?;
        Ok(linker.variable(name, index, &mut context))
    });
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn an_interrupt_within_an_interpolated_string_ends_the_parsing() {
        let context = NativeContext::builder().build();
        let control = context.control.clone();
        let engine = for_parsing(&context, move |token, _| {
            if token == Token::RightBrace {
                control.interrupt();
            }
            token
        });

        assert!(engine.compile("`a${1}b`; 2").is_err());
    }
}
