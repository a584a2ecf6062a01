//! The commands `check` and `lsp`.

pub(crate) mod check;
mod lsp;

use std::path::PathBuf;

use clap::Subcommand;

use crate::console::args::shared_options;
use crate::console::help::examples;
use crate::console::{CommandResult, GlobalOptions};

#[derive(Debug, Subcommand)]
pub(crate) enum EditorCommand {
    /// Find mistakes in scripts without running them
    ///
    /// It does not report on imported modules that stay JavaScript, so check those by their own names.
    #[command(after_help = examples(&["check", "check first.rhai", "check --json tests"]))]
    #[command(add = shared_options::CHECK)]
    Check {
        /// Scripts, or directories of scripts [default: the working directory]
        paths: Vec<PathBuf>,
    },
    /// Run the language server (LSP) for an editor, over stdin and stdout
    #[command(after_help = examples(&["lsp --module-path lib"]))]
    #[command(add = shared_options::LSP)]
    Lsp,
}

impl EditorCommand {
    pub(crate) fn run(self, options: &GlobalOptions) -> CommandResult {
        match self {
            Self::Check { paths } => check::run(options, &paths),
            Self::Lsp => lsp::run(options),
        }
    }
}
