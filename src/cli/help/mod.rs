//! The documentation that the program prints or generates.
//!
//! This file renders `--help`: the overview, a page for each command, and the topics. A page is rendered from a copy of
//! the command that has only its usual shared options, and replaces clap's own.
//!
//! * `groups` lists the groups of commands and the help topics.
//! * `reference_pages` writes the whole reference as Markdown.
//! * `completions` generates shell completions, the manual page, and definition files for editors.

pub(crate) mod completions;
mod groups;
pub(crate) mod reference_pages;
#[cfg(test)]
mod tests;

use std::ffi::OsString;
use std::fmt::Write;

use agencysh_runtime::nearest;
use clap::builder::{Resettable, StyledStr};
use clap::error::{ContextKind, ContextValue, ErrorKind};
use clap::{Arg, Command};
use groups::{COMMAND_GROUPS, RELATED_WORDS, TOPICS, Topic};

use super::full_command;
use crate::console::args::shared_options::{NONE, SharedOptions};
use crate::console::help::{examples, render, with_page};

const OVERVIEW_USAGE: &str = "agencysh [OPTIONS] COMMAND [ARGUMENTS]...
       agencysh [OPTIONS] [FILE [ARGUMENTS]...]    runs a script; without FILE, starts the REPL";

const OVERVIEW_EXAMPLES: &[&str] = &[
    "run script.rhai    # run a script; on an emulated cluster unless you give --endpoint",
    "port script.js     # translate a script for arangosh into script.rhai",
    "                   # start the REPL",
];

const EMBEDDING_NOTE: &str =
    "agencysh is also a library for harnesses in Rust, C and Python; see \"Embedding\" in its book.";

/// Adds the help pages of all commands, and the topics. This is slow, so call it only when help will be shown.
pub(crate) fn add_pages(program: Command) -> Command {
    let options: Vec<Arg> = program.get_arguments().cloned().collect();
    let page = |command: &Command, path: &str, shared| command_page(command, path, shared, &options);

    let overview = overview(&program);
    // A topic is a hidden command, so that clap's `help NAME` finds it.
    let topics = TOPICS.map(|topic| {
        Command::new(topic.name)
            .hide(true)
            .override_help(topic_page(topic, &options))
    });
    program
        .mut_subcommands(|command| with_page(command, "", NONE, &page))
        .subcommands(topics)
        .override_help(overview)
}

/// The text of `agencysh --help`.
fn overview(program: &Command) -> StyledStr {
    let styles = program.get_styles();
    let header = styles.get_header();
    let literal = styles.get_literal();
    let width = program.get_subcommands().map(|command| command.get_name().len()).max();
    let width = width.unwrap_or_default();

    // Writing to a string does not fail.
    let mut text = StyledStr::new();
    let _ = write!(text, "{}\n\n{EMBEDDING_NOTE}", examples(OVERVIEW_EXAMPLES));
    for group in COMMAND_GROUPS {
        let _ = write!(text, "\n\n{header}{}:{header:#}", group.heading);
        if group.has_summaries {
            for command in group.commands.iter().filter_map(|name| program.find_subcommand(name)) {
                let name = command.get_name();
                let about = command.get_about().unwrap_or_default();
                let _ = write!(text, "\n  {literal}{name:width$}{literal:#}  {about}");
            }
        } else {
            let _ = write!(text, " {literal}{}{literal:#}", group.commands.join(", "));
        }
    }

    let page = Command::new("agencysh")
        .about(program.get_about().cloned().unwrap_or_default())
        .override_usage(OVERVIEW_USAGE)
        .help_template("{about}\n\n{usage-heading} {usage}{after-help}")
        .after_help(text);
    let footer = "`agencysh COMMAND --help` explains a command; `agencysh --version` prints the version.";
    render(page, &format!("{footer}\n{}", topics_line(&TOPICS)))
}

/// The headings of the overview, each with the names of its commands.
pub(crate) fn command_groups() -> impl Iterator<Item = (&'static str, &'static [&'static str])> {
    COMMAND_GROUPS.iter().map(|group| (group.heading, group.commands))
}

/// The text of `agencysh PATH --help`. `options` are all shared options.
fn command_page(command: &Command, path: &str, shared: SharedOptions, options: &[Arg]) -> StyledStr {
    // A command such as `shard` only leads to its subcommands, which show their options.
    let shared = if command.is_subcommand_required_set() {
        NONE
    } else {
        shared
    };
    let usual = shared.usual(command, options).enumerate().map(|(position, option)| {
        option
            .help_heading("Shared options")
            .display_order(position)
            .hide_env(true)
    });
    let page = command.clone().bin_name(format!("agencysh {path}")).args(usual);

    let mut topics = TOPICS.to_vec();
    topics.retain(|topic| options.iter().any(|option| topic.has(option) && shared.takes(option)));
    render(page, &topics_line(&topics))
}

/// The text of `agencysh help TOPIC`.
fn topic_page(topic: &Topic, shared: &[Arg]) -> StyledStr {
    let options = shared.iter().filter(|option| topic.has(option));
    // Unlike the page of a command, a topic shows the aliases.
    let options = options.map(|option| {
        let aliases = option
            .get_all_aliases()
            .unwrap_or_default()
            .into_iter()
            .map(str::to_owned);
        option.clone().alias(Resettable::Reset).visible_aliases(aliases)
    });

    let page = Command::new(topic.name)
        .about(topic.about)
        .disable_help_flag(true)
        .help_template("{about}\n\n{all-args}{after-help}")
        .args(options);
    render(
        page,
        "They may appear before or after the command. Aliases with a dot are arangosh's spellings.",
    )
}

/// The line that names help topics.
fn topics_line(topics: &[&Topic]) -> String {
    let commands: Vec<String> = topics
        .iter()
        .map(|topic| format!("`agencysh help {}`", topic.name))
        .collect();
    format!("More options: {}", commands.join(", "))
}

/// Adds a similar command to the error about `help WORD`, for which clap suggests nothing.
pub(crate) fn with_suggestion(mut error: clap::Error, args: &[OsString]) -> clap::Error {
    if let [.., help, word] = args
        && help == "help"
        && error.kind() == ErrorKind::InvalidSubcommand
        && let Some(command) = similar_command(&word.to_string_lossy())
    {
        error.insert(ContextKind::SuggestedSubcommand, ContextValue::String(command));
    }
    error
}

/// Suggests a command for an unknown word: `status` for `stauts`, `shard rebalance` for `rebalance`.
pub(crate) fn similar_command(word: &str) -> Option<String> {
    let word = word.to_lowercase();
    let program = full_command();
    let names: Vec<&str> = program.get_subcommands().map(Command::get_name).collect();

    let suggestions = suggestions(&program);

    // An exact match wins, then a command with a typo, then any other word with a typo.
    let words = suggestions.iter().map(|suggestion| suggestion.word);
    let best = words
        .clone()
        .find(|known| *known == word)
        .or_else(|| nearest(&word, names.iter().copied()))
        .or_else(|| nearest(&word, words))?;
    let suggestion = suggestions.iter().find(|suggestion| suggestion.word == best)?;
    Some(suggestion.command.clone())
}

/// A word that a user may type, and the command to suggest for it.
struct Suggestion<'a> {
    word: &'a str,
    command: String,
}

/// Lists commands, related words and subcommands, in the order of precedence for a word that occurs twice.
fn suggestions(program: &Command) -> Vec<Suggestion<'_>> {
    let mut all = Vec::new();
    for word in program.get_subcommands().map(Command::get_name) {
        let command = word.to_owned();
        all.push(Suggestion { word, command });
    }
    for (name, words) in RELATED_WORDS.iter() {
        for word in words.iter() {
            let command = (*name).to_owned();
            all.push(Suggestion { word, command });
        }
    }
    for parent in program.get_subcommands() {
        for word in parent.get_subcommands().map(Command::get_name) {
            let command = format!("{} {word}", parent.get_name());
            all.push(Suggestion { word, command });
        }
    }
    all
}
