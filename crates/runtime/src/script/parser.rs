//! Parses scripts, and rejects undeclared names before they run.

use std::sync::{Mutex, MutexGuard};

use rhai::{AST, Engine, Module, ParseError, ParseErrorType, Scope};

use crate::link::Usage;
use crate::lock;

/// An engine that only parses, with Rhai's strict variables.
///
/// The engine that runs scripts cannot have that option: the text of `eval` would see no variables.
pub struct Parser(Mutex<Engine>);

impl Parser {
    pub(super) fn new(mut engine: Engine) -> Self {
        engine.set_strict_variables(true);
        Self(Mutex::new(engine))
    }

    /// Lets scripts use a module that they do not import.
    pub fn declare_module(&self, name: &str) {
        lock(&self.0).register_static_module(name, Module::new().into());
    }

    /// Parses a script. An undeclared name is an error, unless `f!(…)` or `eval` may provide it.
    ///
    /// # Errors
    /// The first syntax error or undeclared name.
    pub fn parse(&self, scope: &Scope<'_>, text: &str) -> Result<AST, ParseError> {
        let engine = lock(&self.0);
        let error = match engine.compile_with_scope(scope, text) {
            Ok(ast) => return Ok(ast),
            Err(error) => error,
        };

        let module = match error.err_type() {
            ParseErrorType::VariableUndefined(_) => None,
            ParseErrorType::ModuleUndefined(name) => Some(name),
            _ => return Err(error),
        };
        let Ok(ast) = parse_leniently(engine, text) else {
            return Err(error);
        };

        // a function can use a module that is imported below it
        let usage = Usage::of(&ast);
        let is_imported = module.is_some_and(|name| usage.aliases.iter().any(|alias| alias == name));
        if usage.has_dynamic_names || is_imported {
            Ok(ast)
        } else {
            Err(error)
        }
    }
}

/// Parses without the check for undeclared names.
fn parse_leniently(mut engine: MutexGuard<'_, Engine>, text: &str) -> Result<AST, ParseError> {
    let parsed = engine.set_strict_variables(false).compile(text);
    engine.set_strict_variables(true);
    parsed
}
