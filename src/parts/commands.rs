//! What the parts add to the program: commands, a front end and a language.
//!
//! The program has every part, so there are no switches here.

use clap::Subcommand;

use super::editor::commands::EditorCommand;
use super::emulation::commands::EmulationCommand;
use super::javascript::commands::JavaScriptCommand;
use super::operator::OperatorCommand;
use super::testing::commands::TestingCommand;
use crate::console::args::front_end::FrontEnd;
use crate::console::language::PromptLanguage;
use crate::console::{CommandResult, GlobalOptions};
use crate::host::debugging::PausedFailures;
use crate::host::target_choice::TargetSetting;

/// The other program whose command line this one takes.
pub(crate) static FRONT_END: &dyn FrontEnd = &super::javascript::commands::arangosh::Arangosh;

/// The language that the prompt has besides Rhai, into which it is translated.
pub(crate) static TRANSLATED_LANGUAGE: &dyn PromptLanguage = &super::javascript::prompt::JavaScript;

#[derive(Debug, Subcommand)]
pub(crate) enum Command {
    #[command(flatten)]
    Testing(TestingCommand),
    #[command(flatten)]
    Editor(EditorCommand),
    #[command(flatten)]
    Operator(OperatorCommand),
    #[command(flatten)]
    Emulation(EmulationCommand),
    #[command(flatten)]
    JavaScript(JavaScriptCommand),
}

impl Command {
    /// Calls its implementation. `name` is its first word on the command line.
    pub(crate) fn run(self, options: &GlobalOptions, name: &str) -> CommandResult {
        match self {
            Self::Testing(command) => command.run(options),
            Self::Editor(command) => command.run(options),
            Self::Operator(command) => command.run(options, name),
            Self::Emulation(command) => Ok(command.run(options)),
            Self::JavaScript(command) => command.run(options),
        }
    }

    /// The failures at which it opens the REPL; `None` if it does not even do so at a breakpoint.
    pub(crate) fn paused_failures(&self) -> Option<PausedFailures> {
        match self {
            Self::Testing(command) => command.paused_failures(),
            _ => None,
        }
    }

    /// If it runs tests, returns those of its own options that name servers.
    pub(crate) fn settings_of_tests(&self) -> Option<Vec<TargetSetting>> {
        match self {
            Self::Testing(TestingCommand::Test(args)) => Some(args.target_settings()),
            _ => None,
        }
    }
}
