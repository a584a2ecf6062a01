//! The command `arangod`, as the help shows it.

use clap::Subcommand;

use super::arangod;
use crate::console::help::examples;
use crate::console::{ExitCode, GlobalOptions};

#[derive(Debug, Subcommand)]
pub(crate) enum EmulationCommand {
    /// Run one emulated server, with arangod's options
    ///
    /// `agencysh arangod --help` lists them.
    #[command(disable_help_flag = true, after_help = examples(arangod::EXAMPLES))]
    Arangod,
}

impl EmulationCommand {
    /// Fails: a valid command line goes to [`arangod::run`] before it is parsed.
    pub(crate) fn run(self, options: &GlobalOptions) -> ExitCode {
        let message = "`arangod` must come first on the command line, before all options";
        options.fail(message, ExitCode::USAGE)
    }
}
