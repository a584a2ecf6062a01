//! `breakpoint()`.
//!
//! A function cannot see the variables of its caller, and a keyword would take the name away from scripts. So a text
//! that calls the function is parsed again, with a custom syntax in place of the name in each of those calls.

use std::sync::{Arc, Mutex};

use rhai::{AST, ASTNode, Dynamic, Engine, EvalContext, Expr, Expression, Position, Stmt, Token};

use super::debugger::{self, PauseReason};
use super::sources::Sources;
use crate::link::Locals;
use crate::prelude::Call;
use crate::{NativeContext, lock};

const NAME: &str = "breakpoint";

/// Key of the custom syntax. Scripts cannot write it. The parentheses of the call are its inputs.
pub(crate) const SYNTAX: &str = "breakpoint$";

/// The positions of the calls in the text that is being parsed.
#[derive(Default)]
pub(super) struct Breakpoints(Mutex<Vec<Position>>);

impl Breakpoints {
    /// Calls `parse` for `text`, a second time if there are breakpoints.
    pub(super) fn prepare<E>(&self, text: &str, parse: impl Fn() -> Result<AST, E>) -> Result<AST, E> {
        let ast = parse()?;
        if !text.contains(NAME)
            || ast
                .iter_functions()
                .any(|own| own.name == NAME && own.params.is_empty())
        {
            return Ok(ast);
        }

        *lock(&self.0) = calls(&ast);
        let parsed = parse();
        lock(&self.0).clear();
        parsed
    }

    /// For `Engine::on_parse_token`.
    #[inline]
    pub(super) fn token(&self, token: Token, position: Position) -> Token {
        match token {
            Token::Identifier(name) if *name == NAME && lock(&self.0).contains(&position) => {
                Token::Identifier(Box::new(SYNTAX.into()))
            }
            other => other,
        }
    }
}

fn calls(ast: &AST) -> Vec<Position> {
    let mut positions = Vec::new();
    ast.walk(&mut |nodes| {
        if let Some(ASTNode::Expr(Expr::FnCall(call, position)) | ASTNode::Stmt(Stmt::FnCall(call, position))) =
            nodes.last()
            && call.name == NAME
            && call.args.is_empty()
            && !call.is_qualified()
        {
            positions.push(*position);
        }
        true
    });
    positions
}

/// Registers the syntax, and the function for calls that no parser of ours sees, such as those in `eval`.
pub(super) fn register(engine: &mut Engine, context: &Arc<NativeContext>) {
    let run = Arc::clone(context);
    let evaluate = move |context: &mut EvalContext, inputs: &[Expression], _: &Dynamic| {
        let parentheses = inputs.first().ok_or("a breakpoint has no parentheses")?;
        let source = context.global_runtime_state().source();
        pause(&run, source, parentheses.position(), || Locals::of(context));
        Ok(Dynamic::UNIT)
    };
    engine.register_custom_syntax_with_state_raw(
        SYNTAX,
        |symbols, _, _| {
            // `()` is one token, `( )` are two, and a `!` may precede either.
            let is_open = symbols
                .last()
                .is_some_and(|last| [SYNTAX, "!", "("].contains(&last.as_str()));
            Ok(is_open.then(|| "$token$".into()))
        },
        false,
        evaluate,
    );

    let run = Arc::clone(context);
    engine.register_fn(NAME, move |call: Call| {
        pause(&run, call.call_source(), call.call_position(), Locals::default);
    });
}

fn pause(run: &NativeContext, source: Option<&str>, position: Position, locals: impl FnOnce() -> Locals) {
    let sources = run.extension::<Sources>();
    let location = source.and_then(|name| sources.location(name, position));
    let location = location.map(|location| sources.original_location(location));
    debugger::pause(run, PauseReason::Breakpoint(location.as_ref()), locals);
}
