//! Renders the help page of a command, for the command line and for the REPL.

use clap::builder::{Resettable, StyledStr};
use clap::{Arg, ArgAction, Command};

use super::args::shared_options::{NONE, SharedOptions};

/// Width of the help on wide terminals, and in pipes.
pub(crate) const MAX_COLUMNS: usize = 100;

/// The section with the examples of a command; each is what follows `agencysh`.
pub(crate) fn examples(lines: &[&str]) -> String {
    lines.iter().fold("Examples:".to_owned(), |text, line| {
        format!("{text}\n  agencysh {line}")
    })
}

/// Adds the help page to a REPL command. Such a command takes no options for the connection, as the REPL's apply.
pub(crate) fn add_repl_page(command: Command) -> Command {
    with_page(command, "", NONE, &|command, path, _| {
        let footer = "Shared options such as --endpoint are given when the REPL is started.";
        render(command.clone().bin_name(format!(":{path}")), footer)
    })
}

/// Replaces the help of a command and its subcommands. `page` gets each command with its path, such as `shard move`.
/// `parent` is the path of the command above, which is empty at the top level.
pub(crate) fn with_page(
    command: Command,
    parent: &str,
    inherited: SharedOptions,
    page: &dyn Fn(&Command, &str, SharedOptions) -> StyledStr,
) -> Command {
    let path = format!("{parent} {}", command.get_name()).trim_start().to_owned();
    let shared = inherited.of_subcommand(&command);
    let text = page(&command, &path, shared);
    command
        .override_help(text)
        .mut_subcommands(|child| with_page(child, &path, shared, page))
}

/// Renders the whole text of a command in the compact layout of `-h`, followed by `footer`.
pub(crate) fn render(command: Command, footer: &str) -> StyledStr {
    let about = command
        .get_long_about()
        .or(command.get_about())
        .cloned()
        .unwrap_or_default();
    let mut after_help = command
        .get_after_long_help()
        .or(command.get_after_help())
        .cloned()
        .unwrap_or_default();
    if after_help != StyledStr::new() {
        after_help.push_str("\n\n");
    }
    after_help.push_str(footer);

    let mut command = command
        .about(about)
        .after_help(after_help)
        .max_term_width(MAX_COLUMNS)
        .disable_help_subcommand(true)
        .mut_args(|argument| {
            let help = argument.get_long_help().or(argument.get_help()).cloned();
            argument.help(help.unwrap_or_default()).hide_env_values(true)
        });

    if !command.is_disable_help_flag_set() {
        // clap's own flag would claim that `--help` shows more than `-h`.
        let flag = Arg::new("help").short('h').long("help").action(ArgAction::Help);
        let flag = flag
            .help("Print help")
            .help_heading(Resettable::Reset)
            .display_order(usize::MAX);
        command = command.disable_help_flag(true).arg(flag);
    }
    command.render_help()
}
