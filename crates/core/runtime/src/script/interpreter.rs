//! Compiles scripts.

use std::sync::{Arc, OnceLock, Weak};

use rhai::{AST, ASTFlags, Engine, EvalAltResult, Expr, FnAccess, ParseError, Position, Scope, Stmt};

use super::engine::{self, ReplInput};
use super::resolver::{ModuleSearch, Resolver};
use crate::NativeContext;
use crate::link::SourceRole;
use crate::rewrite::node::{self, Purpose};
use crate::source::Sources;

/// Result of a compilation.
pub type CompileResult = Result<AST, Box<EvalAltResult>>;

/// Engine, context and sources of a host; shared with the thread that runs its scripts.
pub struct Interpreter {
    /// The engine, with all built-in functions.
    pub engine: Engine,
    /// The context of its built-in functions.
    pub context: Arc<NativeContext>,
    /// The REPL input that is being compiled.
    pub repl_input: ReplInput,
    /// The source text of everything compiled so far.
    pub sources: Arc<Sources>,
    /// Resolves imports.
    pub resolver: Arc<Resolver>,
}

/// Leads from a context back to the interpreter that owns it.
#[derive(Default)]
struct ContextOwner(OnceLock<Weak<Interpreter>>);

impl Interpreter {
    /// Creates the engine for the runs of `context`.
    pub fn new(context: Arc<NativeContext>, search: ModuleSearch) -> Self {
        let repl_input = ReplInput::default();
        let resolver = Arc::new(Resolver::new(search, Arc::clone(&context), repl_input.clone()));
        context.resolver.get_or_init(|| Arc::downgrade(&resolver));
        context.linker.get_or_init(|| Arc::downgrade(&resolver.linker));
        let engine = engine::build(&context, &resolver);

        // The sources live in the context, because `errors::text` looks up locations in them.
        Self {
            engine,
            sources: context.extension(),
            context,
            repl_input,
            resolver,
        }
    }

    /// Shares the finished interpreter, so that [`Self::of`] finds it.
    pub fn into_shared(self) -> Arc<Self> {
        let shared = Arc::new(self);
        let owner = shared.context.extension::<ContextOwner>();
        owner.0.get_or_init(|| Arc::downgrade(&shared));
        shared
    }

    /// The interpreter of a context, for code to which Rhai passes no engine, such as the iterator of a `for` loop.
    pub fn of(context: &NativeContext) -> Weak<Self> {
        context.extension::<ContextOwner>().0.get().cloned().unwrap_or_default()
    }

    /// Compiles a script and stores its source and functions for error reports.
    pub fn compile(&self, scope: &Scope<'_>, name: &str, text: &str) -> CompileResult {
        let script = self
            .resolver
            .compile(&self.engine, scope, name, text, SourceRole::Script)?;
        if !script.needs_linking {
            return Ok(script.ast);
        }
        self.resolver.linker.link_script(&script.ast)
    }

    /// Compiles the next input of a session. It has to be linked together with the `earlier` functions.
    pub fn compile_input(&self, scope: &Scope<'_>, name: &str, text: &str, earlier: &AST) -> CompileResult {
        let role = SourceRole::Input(earlier.shared_lib());
        Ok(self.resolver.compile(&self.engine, scope, name, text, role)?.ast)
    }

    /// Parses the next input of a session.
    ///
    /// # Errors
    /// The first syntax error.
    pub fn parse_input(&self, scope: &Scope<'_>, text: &str) -> Result<(), ParseError> {
        self.resolver.parser.parse(scope, text).map(drop)
    }
}

/// Reduces a script to its functions, top-level imports and constants.
///
/// Its functions can then be called without running it.
///
/// `scope` has the variables from the script's last run. A constant missing from `scope` is kept if it is a literal.
pub fn without_top_level_code(ast: &AST, scope: &Scope<'_>) -> AST {
    let kept = ast
        .statements()
        .iter()
        .filter_map(|statement| kept_statement(statement, scope));
    let mut callable = AST::new(kept, Arc::clone(ast.shared_lib()));
    // Files are imported relative to the script.
    if let Some(name) = ast.source() {
        callable.set_source(name);
    }
    callable
}

/// Returns the form in which [`without_top_level_code`] keeps a statement, or `None` if it is dropped.
fn kept_statement(statement: &Stmt, scope: &Scope<'_>) -> Option<Stmt> {
    match statement {
        // Computed paths may depend on variables.
        Stmt::Import(import, _) if matches!(import.0, Expr::StringConstant(..)) && !import.1.name.is_empty() => {
            Some(statement.clone())
        }
        Stmt::Var(variable, flags, position) if flags.intersects(ASTFlags::CONSTANT) => {
            let (name, value, index) = &**variable;
            let value = match scope.get(&name.name) {
                Some(value) => node::constant(*position, value.clone()),
                None if node::is_literal(value) => value.clone(),
                None => return None,
            };
            Some(Stmt::Var(Box::new((name.clone(), value, *index)), *flags, *position))
        }
        Stmt::Share(_) => Some(statement.clone()),
        // The linker's statements set up the state in which the functions run.
        Stmt::Expr(expression) if node::purpose(expression) == Some(Purpose::Link) => Some(statement.clone()),
        _ => None,
    }
}

/// Returns the position, name and number of parameters of each public function, in their order and without closures.
pub fn public_functions(ast: &AST) -> Vec<(Position, String, usize)> {
    let all = ast.shared_lib().iter_script_fn_info();
    // Rhai names closures `anon$…`
    let public = all.filter(|(_, access, name, ..)| *access == FnAccess::Public && !name.contains('$'));
    let mut functions: Vec<_> = public
        .map(|(_, _, name, parameters, definition)| (definition.body.start_position(), name.to_owned(), parameters))
        .collect();
    functions.sort_by_key(|(start, ..)| (start.line(), start.position()));
    functions
}
