//! The language server for Rhai scripts.
//!
//! | Module | Contents |
//! |---|---|
//! | `server`, `protocol`, `transport` | request handling, conversions to the protocol's types, message reading |
//! | `capabilities` | what the server offers |
//! | `workspace` | open documents and their modules |
//! | `types` | evident types and the keys of options, even in unfinished scripts; the REPL uses them, too |
//! | `diagnostics`, `completion`, `hover`, `navigation` | results of requests |
//! | `reference` | documentation of all functions |

mod capabilities;
mod completion;
mod diagnostics;
mod hover;
mod navigation;
mod protocol;
mod reference;
mod server;
mod transport;
mod types;
mod workspace;

use std::path::Path;

use agencysh_lint::Diagnostic;
use agencysh_runtime::library::Catalogue;

pub use server::serve;
pub use types::Inference;

/// Checks scripts and finds their modules for the server.
pub trait ScriptChecker: Send + Sync {
    /// Returns the libraries that scripts can use.
    fn catalogue(&self) -> &'static Catalogue;

    /// Finds mistakes in a script, which need not be saved.
    fn check(&self, path: &Path, text: &str) -> Vec<Diagnostic>;

    /// Returns the name and source text of the module that the script `importer` imports as `path`.
    fn module(&self, importer: &Path, path: &str) -> Option<(String, String)>;
}
