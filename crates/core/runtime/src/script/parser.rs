//! Parses scripts, and rejects undeclared names before they run.

use std::sync::{Arc, Mutex};

use rhai::{Engine, Module, ParseError, ParseErrorType, Scope};

use super::engine::{self, ReplInput};
use crate::library::Catalogue;
use crate::rewrite::{MapLiterals, SyntaxTree};
use crate::{NativeContext, lock};

/// An engine that only parses, with Rhai's strict variables.
///
/// The engine that runs scripts cannot have that option: the text of `eval` would see no variables.
pub struct Parser {
    engine: Mutex<Engine>,
    catalogue: &'static Catalogue,
    /// The map literals of the text that is being parsed.
    literals: Arc<Mutex<MapLiterals>>,
}

#[derive(Clone, Copy)]
enum UndeclaredNames {
    Reject,
    Allow,
}

impl Parser {
    pub(super) fn new(context: &NativeContext, repl_input: ReplInput) -> Self {
        let literals = Arc::<Mutex<MapLiterals>>::default();
        let noted = Arc::clone(&literals);
        let engine = engine::for_parsing(context, move |mut token, position| {
            lock(&noted).note(&mut token, position);
            repl_input.token(token, position)
        });

        Self {
            engine: Mutex::new(engine),
            catalogue: context.catalogue,
            literals,
        }
    }

    /// Lets scripts use a module that they do not import.
    pub fn declare_module(&self, name: &str) {
        lock(&self.engine).register_static_module(name, Module::new().into());
    }

    /// Parses a script. An undeclared name is an error, unless `f!(…)` or `eval` may provide it.
    ///
    /// # Errors
    /// The first syntax error or undeclared name.
    pub fn parse(&self, scope: &Scope<'_>, text: &str) -> Result<SyntaxTree, ParseError> {
        let error = match self.compile(scope, text, UndeclaredNames::Reject) {
            Ok(tree) => return Ok(tree),
            Err(error) => error,
        };

        // Rhai has given up at the name, so only a second attempt can show whether the text provides it.
        let module = match error.err_type() {
            ParseErrorType::VariableUndefined(_) => None,
            ParseErrorType::ModuleUndefined(name) => Some(name),
            _ => return Err(error),
        };
        let Ok(tree) = self.compile(scope, text, UndeclaredNames::Allow) else {
            return Err(error);
        };

        // A function can use a module that is imported below it.
        let is_imported = module.is_some_and(|name| tree.analysis.aliases.iter().any(|alias| alias == name));
        if tree.analysis.has_dynamic_names || is_imported {
            Ok(tree)
        } else {
            Err(error)
        }
    }

    fn compile(&self, scope: &Scope<'_>, text: &str, undeclared: UndeclaredNames) -> Result<SyntaxTree, ParseError> {
        let is_strict = matches!(undeclared, UndeclaredNames::Reject);
        let mut engine = lock(&self.engine);
        let ast = engine.set_strict_variables(is_strict).compile_with_scope(scope, text);
        // This comes before the check for an error, so that a failed attempt leaves nothing behind for the next one.
        let literals = std::mem::take(&mut *lock(&self.literals));
        SyntaxTree::new(ast?, literals, self.catalogue)
    }
}
