//! The pass that adapts the syntax tree of a source before it runs.
//!
//! | Module | Rule |
//! |---|---|
//! | `lent_parameters` | a callback that only reads members of an element gets no copy of it |
//! | `missing_keys` | `??`, `?.` and `== ()` allow a key to be missing, and `+=` does not |
//! | `key_advice` | the error of a missing key proposes a similar one |
//! | `caught_errors` | a caught error of the engine has the members of all errors |
//! | `membership` | `in` and `!in` do not copy their container |
//! | `appended_lists` | `+=` takes a tree or a handle that is a list as it takes an array |
//! | `switch_subjects` | `switch` matches a tree as it does a map or an array, and refuses a handle |
//! | `assertions` | an assertion or a wait knows the values that it has compared |
//! | `ordering` | ordering values of different types is an error |
//! | `secrets` | an assertion knows that an operand has a secret's name in it |
//! | `receivers` | a closure can use the variable with which its chain begins |
//! | `write_backs` | reading an element of a tree, a handle or a string does not assign `()` to it |
//! | `temporaries` | `values` and `filter` do not copy the elements of a temporary value |
//!
//! `visit` knows the shape of the tree, `analysis` collects facts about the whole source, and `node` makes the
//! replacements. A node keeps the expressions that it evaluates as its children, so later rules still reach them. To
//! add a rule, write a file like `caught_errors`, and apply it in `SyntaxTree::rewrite`. The linker, the debugger
//! and a [language](crate::language) have rules of their own.
//!
//! Throughout these modules, a *chain* is a value followed by properties, indexes or method calls, such as
//! `a.b[c].d()`. `a` is its *root*, and the others are its *steps*. A *node* is an expression that runs Rust code.

mod analysis;
mod appended_lists;
mod assertions;
mod caught_errors;
mod key_advice;
pub(crate) mod lent_parameters;
mod map_literals;
mod member_path;
mod membership;
pub mod missing_keys;
pub mod node;
mod ordering;
mod receivers;
mod secrets;
mod switch_subjects;
pub(crate) mod temporaries;
pub mod visit;
pub(crate) mod write_backs;

use std::collections::HashMap;

use rhai::{AST, Expr, ImmutableString, Module, ParseError, Shared, Stmt};

use crate::library::Catalogue;

use visit::{Code, Part};

pub(crate) use analysis::BREAKPOINT;
pub use analysis::{Analysis, NameAndArity, Names};
pub use assertions::{FailedComparison, Operands, differ_only_in_form};
pub use map_literals::{MAX_POSITION, MapLiterals};
pub use ordering::CONVERSION;
pub(crate) use secrets::SecretAssertion;
pub use secrets::is_assertion_secret;
pub use write_backs::is_empty_write_back;

/// Prefix of the engine's names for closures.
pub const CLOSURE_PREFIX: &str = "anon$";

/// A parsed source.
pub struct SyntaxTree {
    /// Its statements and functions.
    pub code: Code,
    /// The constructs that occur in it.
    pub analysis: Analysis,
    /// Its map literals as they are written.
    pub literals: MapLiterals,
    /// Built-in functions that a rule has made for this source alone.
    pub native_functions: Module,
    /// See [`Self::name_closures`].
    pub(crate) closure_names: Option<HashMap<ImmutableString, String>>,
}

/// The kinds of texts for which the rules differ.
#[derive(Clone, Copy, PartialEq, Eq)]
pub(crate) enum TextKind {
    /// The user's Rhai.
    Script,
    /// The user's Rhai in a host of the test runner.
    Test,
    /// A module or a command of the standard library.
    Library,
    /// A translation from another language.
    Translated,
}

impl SyntaxTree {
    pub(crate) fn new(ast: AST, literals: MapLiterals, catalogue: &'static Catalogue) -> Result<Self, ParseError> {
        let statements = ast.statements().to_vec();
        let functions: Vec<_> = ast.iter_fn_def().cloned().collect();
        // Without the other references, the functions need not be copied.
        drop(ast);
        let functions = functions.into_iter().map(Shared::unwrap_or_clone).collect();

        let mut code = Code { statements, functions };
        literals.remove_numbers(&mut code)?;
        literals.restore_optional_indexes(&mut code);
        let analysis = Analysis::of(&mut code, catalogue);
        Ok(Self {
            code,
            analysis,
            literals,
            native_functions: Module::new(),
            closure_names: None,
        })
    }

    /// Names each closure after the variable or key that it initializes. Only the first call counts.
    ///
    /// `unwrap` gets each such name with its value, and returns the name and the expression that they stand for.
    pub fn name_closures(&mut self, unwrap: for<'a> fn(&'a str, &'a Expr) -> (&'a str, &'a Expr)) {
        if self.closure_names.is_some() {
            return;
        }

        let mut names = HashMap::new();
        let mut add = |name: &str, value: &Expr| {
            let (name, value) = unwrap(name, value);
            if let Some((closure, _)) = visit::closure(value) {
                names.insert(closure, name.to_owned());
            }
        };
        self.code.walk_up(&mut |part| match part {
            Part::Statement(Stmt::Var(declaration, ..)) => add(&declaration.0.name, &declaration.1),
            Part::Statement(Stmt::Assignment(sides)) if let Expr::Variable(variable, ..) = &sides.1.lhs => {
                add(&variable.1, &sides.1.rhs);
            }
            Part::Expression(Expr::Map(map, _)) => {
                for (key, value) in &map.0 {
                    add(&key.name, value);
                }
            }
            _ => {}
        });
        self.closure_names = Some(names);
    }

    /// Returns the tree for a reader, such as `check`: no rule is applied, and map literals have all their members.
    pub fn into_written(mut self) -> AST {
        for statement in self.code.outermost_statements() {
            Part::Statement(statement).walk(&mut |part| {
                if let Part::Expression(literal) = part {
                    self.literals.restore(literal);
                }
            });
        }
        self.into_parts().0
    }

    /// Applies the rules. Those that look for an operator come before those that replace it.
    pub(crate) fn rewrite(&mut self, kind: TextKind) {
        let Self { code, analysis, .. } = self;
        // Another language has its own rule for missing keys.
        if kind != TextKind::Translated {
            lent_parameters::apply(code, analysis);
            code.walk_up(&mut missing_keys::apply);
        }
        code.walk_up(&mut caught_errors::apply);
        membership::apply(code, analysis);
        if matches!(kind, TextKind::Script | TextKind::Test) {
            assertions::apply(code, analysis, kind == TextKind::Test);
        }
        if kind != TextKind::Library {
            secrets::apply(code, analysis);
        }
        if kind != TextKind::Translated {
            code.walk_up(&mut |part| ordering::apply(part, kind == TextKind::Test));
        }
        receivers::apply(code, analysis);
        if matches!(kind, TextKind::Script | TextKind::Test) {
            code.walk_up(&mut key_advice::apply);
        }
        if kind != TextKind::Translated {
            code.walk_up(&mut appended_lists::apply);
            code.walk_up(&mut switch_subjects::apply);
            code.walk_up(&mut |part| write_backs::apply(part, analysis.catalogue));
            code.walk_up(&mut |part| temporaries::apply(part, analysis));
        }
    }

    pub(crate) fn into_parts(self) -> (AST, Analysis) {
        let mut functions = Module::from(self.code.functions.into_iter().map(Shared::new));
        functions.combine(self.native_functions);
        (AST::new(self.code.statements, functions), self.analysis)
    }
}
