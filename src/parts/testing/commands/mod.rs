//! The commands `test` and `init`.

mod init;
pub(crate) mod project_hosts;
pub(crate) mod script_hosts;
mod test;

use clap::Subcommand;

use crate::console::args::shared_options;
use crate::console::help::examples;
use crate::console::{CommandResult, GlobalOptions};
use crate::host::debugging::PausedFailures;

#[derive(Debug, Subcommand)]
pub(crate) enum TestingCommand {
    /// Run the tests in Rhai scripts and in jsunity suites
    ///
    /// The exit code is 0 if all passed, 1 if something failed, 7 if there was no test.
    #[command(after_help = examples(&[
        "test --report junit=out/junit.xml         # all tests below this directory",
        "test failover_test.rhai::test_leader      # one test, named as in the report",
        "test --filter leader --seeds 100          # tests with this word, with 100 seeds each",
    ]))]
    #[command(add = shared_options::TEST)]
    Test(Box<test::TestArgs>),
    /// Create a test project with a first test, agencysh.toml and a CI file
    ///
    /// Existing files are not changed.
    #[command(after_help = examples(&["init", "init cluster-tests"]))]
    #[command(add = shared_options::WRITES_FILES)]
    Init(init::InitArgs),
}

impl TestingCommand {
    pub(crate) fn run(self, options: &GlobalOptions) -> CommandResult {
        match self {
            Self::Test(args) => test::run(options, &args),
            Self::Init(args) => Ok(init::run(options, &args)),
        }
    }

    /// The failures at which it opens the REPL; `None` if it does not even do so at a breakpoint.
    pub(crate) fn paused_failures(&self) -> Option<PausedFailures> {
        match self {
            Self::Test(test) if test.debug => Some(PausedFailures::OfTests),
            Self::Test(test) if !test.list => Some(PausedFailures::None),
            _ => None,
        }
    }
}
