//! The names of all commands and script functions, one in each line, so that a new name shows in a diff.

use clap::Command;

use super::page::MarkdownPage;
use crate::cli::full_command;
use crate::parts::doc;

const INTRODUCTION: &str = "\
The [commands](commands.md), and the [functions and methods](functions/README.md) for hand-written scripts.
`agencysh doc NAME` explains a function. Translated scripts also use [`js`](js.md) and the
[modules of arangosh](arangosh.md#modules).";

pub(super) fn page() -> MarkdownPage {
    let mut commands = command_names(&full_command(), "agencysh");
    commands.sort();
    let mut functions: Vec<String> = doc::own_functions().map(|function| function.full_name()).collect();
    functions.sort();

    let mut page = MarkdownPage::new("names.md", "src/cli/help/reference_pages");
    page.block("# All names");
    page.block(INTRODUCTION);
    page.block("## Commands");
    page.code("text", &commands.join("\n"));
    page.block("## Functions and methods");
    page.code("text", &functions.join("\n"));
    page
}

/// The full names of the commands below `parent`, which is called as `path`.
fn command_names(parent: &Command, path: &str) -> Vec<String> {
    let mut names = Vec::new();
    for command in parent.get_subcommands().filter(|command| !command.is_hide_set()) {
        let name = format!("{path} {}", command.get_name());
        names.extend(command_names(command, &name));
        names.push(name);
    }
    names
}
