//! Finds mistakes in Rhai scripts, and explains the errors of their runs.
//!
//! | Module | Contents |
//! |---|---|
//! | `check`, `recovery` | checks of a whole script, even if it has syntax errors |
//! | `certain` | errors that every run would reach, which are reported before it starts |
//! | `in_place` | the methods of Rhai that change their receiver |
//! | `semantic` | the syntax tree with resolved variables, types and origins of values |
//! | `rules` | a file for each rule |
//! | `names` | what a script can call: its own functions, the host's, and functions from its modules |
//! | `explain`, `hints` | advice for the errors of the engine |
//! | `diagnostic` | findings, with their fixes as data |

mod certain;
mod check;
mod diagnostic;
mod explain;
mod hints;
mod in_place;
pub mod kinds;
mod names;
mod recovery;
mod rules;
mod semantic;
#[cfg(test)]
mod testing;

use std::sync::OnceLock;

use agencysh_runtime::library::Catalogue;
use agencysh_runtime::script::interpreter::Interpreter;
use rhai::{AST, ParseError, Scope};

pub use certain::UNKNOWN_FUNCTION_KIND;
pub use diagnostic::{Diagnostic, Fix, FixEdit};
pub use explain::advise;
pub use rules::breakpoint::BREAKPOINT_KIND;

/// Checks scripts for an interpreter.
pub struct Linter<'a> {
    interpreter: &'a Interpreter,
    /// Collected on first use: most runs never need them.
    host_functions: OnceLock<names::HostFunctions>,
}

impl<'a> Linter<'a> {
    /// Creates a linter that knows the functions and modules of an interpreter.
    pub fn new(interpreter: &'a Interpreter) -> Self {
        Self {
            interpreter,
            host_functions: OnceLock::new(),
        }
    }

    fn catalogue(&self) -> &'static Catalogue {
        self.interpreter.context.catalogue
    }

    /// Parses a script as written, without the statements and functions that are added for a run.
    fn parse(&self, text: &str) -> Result<AST, ParseError> {
        Ok(self
            .interpreter
            .resolver
            .parser
            .parse(&Scope::new(), text)?
            .into_written())
    }
}
