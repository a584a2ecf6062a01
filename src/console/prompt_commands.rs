//! At the prompt, each command of the program has its own `--format`, and a value.

use clap::{Arg, ArgAction, ArgMatches, Command, value_parser};
use rhai::Dynamic;

use super::{ExitCode, OutputFormat};

/// How a command has ended.
pub(crate) struct CommandOutcome {
    pub(crate) code: ExitCode,
    /// The result that `--json` prints, or `()`.
    pub(crate) value: Dynamic,
}

impl From<ExitCode> for CommandOutcome {
    fn from(code: ExitCode) -> Self {
        let value = Dynamic::UNIT;
        Self { code, value }
    }
}

/// Adds `--format` and `--json` to a command and its subcommands.
pub(crate) fn with_format_options(command: Command) -> Command {
    let format = Arg::new("format").short('o').long("format").value_name("FORMAT");
    let format = format
        .value_parser(value_parser!(OutputFormat))
        .hide_possible_values(true);
    let json = Arg::new("json").long("json").action(ArgAction::SetTrue);
    let options = [
        format.help("Output format: text, table, json or yaml"),
        json.help("Short for --format json"),
    ];
    // The help of a subcommand is written before it would inherit them.
    let command = command.mut_subcommands(with_format_options);
    command.args(options.map(|option| option.global(true).overrides_with_all(["format", "json"])))
}

/// The format that these options select; by default that of the session.
pub(crate) fn format_of(matches: &ArgMatches, of_session: OutputFormat) -> OutputFormat {
    if matches.get_flag("json") {
        return OutputFormat::Json;
    }
    matches.get_one("format").copied().unwrap_or(of_session)
}
