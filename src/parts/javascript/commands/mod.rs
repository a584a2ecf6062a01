//! The command `port`, and arangosh's command line.

pub(crate) mod arangosh;
mod port;

use clap::Subcommand;

use crate::console::args::shared_options;
use crate::console::help::examples;
use crate::console::{CommandResult, GlobalOptions};

#[derive(Debug, Subcommand)]
pub(crate) enum JavaScriptCommand {
    /// Translate arangosh JavaScript into Rhai
    ///
    /// Writes `FILE.rhai` beside each file, and lists what could not be translated. Other modules stay JavaScript. Run
    /// it again to update the translations that you have not edited.
    ///
    /// A file that is ported without the `.js` file that it passes to `load` keeps loading the JavaScript, even if you
    /// have edited the translation. Port the two together.
    #[command(after_help = examples(&["port tests/", "port --stdout failover.js"]))]
    #[command(add = shared_options::PORT)]
    Port(port::PortOptions),
}

impl JavaScriptCommand {
    pub(crate) fn run(self, options: &GlobalOptions) -> CommandResult {
        match self {
            Self::Port(args) => port::run(options, &args),
        }
    }
}
