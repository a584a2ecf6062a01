//! Rhai scripts in editors: a language server and a formatter.
//!
//! | Module | Contents |
//! |---|---|
//! | `server`, `protocol`, `transport` | requests of the protocol, its structures and its transport |
//! | `workspace` | open documents and their modules |
//! | `index`, `types` | declarations, names and evident types, also of unfinished scripts |
//! | `diagnostics`, `completion`, `hover`, `navigation` | results of requests |
//! | `reference` | documentation of all functions |
//! | `format` | the formatter |

mod completion;
mod diagnostics;
mod format;
mod hover;
mod index;
mod navigation;
mod protocol;
mod reference;
mod server;
mod transport;
mod types;
mod workspace;

use std::path::Path;

use agencysh_script::ScriptError;

pub use format::{FormatError, format};
pub use server::serve;

/// Checks scripts and finds their modules for the server.
pub trait ScriptHost: Send + Sync {
    /// Finds mistakes in a script, which need not be saved.
    fn check(&self, path: &Path, text: &str) -> Vec<ScriptError>;

    /// Returns name and source text of the module that the script `importer` imports as `path`.
    fn module(&self, importer: &Path, path: &str) -> Option<(String, String)>;
}
