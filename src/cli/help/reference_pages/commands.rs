//! The page of all commands, from their declarations.

use clap::{Arg, Command};

use super::page::{MarkdownPage, escape_plain, heading_id};
use crate::cli::{full_command, help};
use crate::console::args::shared_options::{NONE, SharedOptions};
use crate::parts::emulation::arangod;

const INTRODUCTION: &str = "\
`agencysh FILE` runs a script, and `agencysh` alone starts the REPL. `agencysh COMMAND --help` shows the section of a
command. A command refuses the [shared options](#shared-options) that have no effect on it. All commands have the same
[exit codes](command_line.md#exit-codes) unless their section says more.";

const SHARED_INTRODUCTION: &str = "\
These may appear before or after the command. Aliases with a dot are arangosh's spellings. See also
[connecting](../guides/connecting.md) and [restrictions](../guides/restrictions.md).";

pub(super) fn page() -> MarkdownPage {
    let mut program = full_command().disable_help_subcommand(true);
    program.build();

    let mut page = MarkdownPage::new("commands.md", "the help of the commands, in src/cli and src/parts");
    page.block("# Commands");
    page.block(INTRODUCTION);
    page.list(help::command_groups().map(|(heading, names)| {
        let links: Vec<String> = names.iter().map(|name| link(name)).collect();
        format!("{heading}: {}", links.join(", "))
    }));

    for (heading, names) in help::command_groups() {
        page.block(&format!("## {heading}"));
        for command in names.iter().filter_map(|name| program.find_subcommand(name)) {
            add_command(&mut page, &program, command, command.get_name(), NONE);
        }
    }

    page.block("## Shared options");
    page.block(SHARED_INTRODUCTION);
    for (heading, options) in by_heading(program.get_arguments()) {
        page.block(&format!("### {heading}"));
        page.list(options.into_iter().map(describe));
    }
    page
}

/// Adds the sections of a command and of its subcommands; `path` is for example `shard move`.
fn add_command(page: &mut MarkdownPage, program: &Command, command: &Command, path: &str, inherited: SharedOptions) {
    page.block(&format!("### {path}"));
    let about = command.get_long_about().or(command.get_about()).unwrap_or_default();
    for paragraph in about.to_string().split("\n\n") {
        page.paragraph(&sentence(paragraph));
    }

    add_usage(page, program, command, path);

    let shared = inherited.of_subcommand(command);
    let options: Vec<Arg> = program.get_arguments().cloned().collect();
    let usual: Vec<Arg> = shared.usual(command, &options).collect();
    if !usual.is_empty() && !command.is_subcommand_required_set() {
        let names = Vec::from_iter(usual.iter().filter_map(Arg::get_long)).join("`, `--");
        page.paragraph(&format!("Usual [shared options](#shared-options): `--{names}`."));
    }

    let children: Vec<(String, &Command)> = command
        .get_subcommands()
        .filter(|child| !child.is_hide_set())
        .map(|child| (format!("{path} {}", child.get_name()), child))
        .collect();
    if !children.is_empty() {
        let links: Vec<String> = children.iter().map(|(path, _)| link(path)).collect();
        page.paragraph(&format!("Commands: {}.", links.join(", ")));
    }

    add_after_help(page, command);
    for (path, child) in children {
        add_command(page, program, child, &path, shared);
    }
}

/// Adds the usage line of a command, and the lists of its own arguments and options.
fn add_usage(page: &mut MarkdownPage, program: &Command, command: &Command, path: &str) {
    // `arangod` has a parser of its own.
    let mut parser = if path == "arangod" {
        arangod::supported_command()
    } else {
        command.clone()
    };
    parser.build();

    // Every command takes some shared options. Adding one of them makes clap print `[OPTIONS]`.
    let color = program.get_arguments().find(|option| option.get_id() == "color");
    let usage = parser.clone().args(color).render_usage().to_string();
    page.code("text", &unindented(usage.trim_start_matches("Usage:")));

    for (heading, arguments) in by_heading(parser.get_arguments()) {
        page.block(&format!("{heading}:"));
        page.list(arguments.into_iter().map(describe));
    }
}

/// Adds what follows the options in the help: examples, exit codes and remarks.
fn add_after_help(page: &mut MarkdownPage, command: &Command) {
    let Some(text) = command.get_after_long_help().or(command.get_after_help()) else {
        return;
    };

    for section in text.to_string().split("\n\n") {
        match section.split_once(":\n") {
            Some((label, lines)) => {
                page.block(&format!("{label}:"));
                let lines: Vec<&str> = lines
                    .lines()
                    .map(|line| line.strip_prefix("  ").unwrap_or(line))
                    .collect();
                page.code(if label == "Examples" { "sh" } else { "text" }, &lines.join("\n"));
            }
            None => page.paragraph(&sentence(section)),
        }
    }
}

/// Groups the visible arguments by their headings, in the order of their declaration.
fn by_heading<'a>(arguments: impl Iterator<Item = &'a Arg>) -> Vec<(&'a str, Vec<&'a Arg>)> {
    let mut groups = vec![("Arguments", Vec::new()), ("Options", Vec::new())];
    for argument in arguments {
        if argument.is_hide_set() || matches!(argument.get_long(), Some("help" | "version")) {
            continue;
        }

        let default = if argument.is_positional() {
            "Arguments"
        } else {
            "Options"
        };
        let heading = argument.get_help_heading().unwrap_or(default);
        match groups.iter_mut().find(|(known, _)| *known == heading) {
            Some((_, members)) => members.push(argument),
            None => groups.push((heading, vec![argument])),
        }
    }

    groups.retain(|(_, members)| !members.is_empty());
    groups
}

/// The list item of an option or a positional argument.
fn describe(argument: &Arg) -> String {
    let short = match argument.get_short() {
        Some(letter) if argument.get_long().is_some() => format!("`-{letter}`, "),
        _ => String::new(),
    };
    let help = argument.get_long_help().or(argument.get_help()).unwrap_or_default();
    let mut text = format!("{short}`{argument}`: {}", sentence(&help.to_string()));

    if argument.get_action().takes_values() {
        let values = argument.get_possible_values();
        let visible = values.iter().filter(|value| !value.is_hide_set());
        text += &labelled_list("Values", visible.map(|value| value.get_name().to_owned()));

        let defaults = argument.get_default_values().iter();
        text += &labelled_list("Default", defaults.map(|value| value.display().to_string()));
    }
    if let Some(variable) = argument.get_env() {
        text += &labelled_list("Environment", [variable.display().to_string()]);
    }
    let aliases = argument.get_all_aliases().unwrap_or_default();
    text += &labelled_list("Alias", aliases.iter().map(|alias| format!("--{alias}")));
    text
}

/// A sentence that lists values as code, with a space before it; empty if there are no values.
fn labelled_list(label: &str, values: impl IntoIterator<Item = String>) -> String {
    let values = Vec::from_iter(values);
    if values.is_empty() {
        return String::new();
    }
    format!(" {label}: `{}`.", values.join("`, `"))
}

/// Converts help text to Markdown, with the period that clap leaves out.
fn sentence(text: &str) -> String {
    escape_plain(text.trim().trim_end_matches('.')) + "."
}

fn unindented(text: &str) -> String {
    text.lines().map(str::trim_start).collect::<Vec<_>>().join("\n")
}

fn link(path: &str) -> String {
    format!("[`{path}`](#{})", heading_id(path))
}
