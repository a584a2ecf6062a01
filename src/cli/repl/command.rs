//! Commands of the REPL, such as `:load`.

use std::fs::File;
use std::io::{self, Write};
use std::path::{Path, PathBuf};

use agencysh_runtime::nearest;

use super::in_home;
use super::tokens::{TokenKind, tokenize};
use crate::cli::output;
use crate::cli::session::SessionCommand;
use crate::host::stdlib;

/// Name, argument and description for `:help`.
const COMMANDS: &[(&str, &str, &str)] = &[
    (
        ":doc",
        "[NAME]",
        "the reference of a function or namespace, as `agencysh doc` shows it",
    ),
    (":help", "", "this list"),
    (":load", "FILE", "runs a script as if it had been typed"),
    (":page", "[CODE]", "shows the last value, or that of CODE, in $PAGER"),
    (":save", "FILE", "writes all entries without an error into a new script"),
    (
        ":target",
        "[URL]",
        "endpoints and leader of the agency; with URL, connects to another one",
    ),
    (":time", "CODE", "runs CODE and shows how long it took"),
    (":type", "CODE", "the type of the value of CODE"),
    (":vars", "", "the variables and their values"),
];

/// A command and its argument, which may be empty.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(super) struct ReplCommand<'a> {
    pub(super) name: &'a str,
    pub(super) argument: &'a str,
}

impl<'a> ReplCommand<'a> {
    /// Parses an entry; returns `None` for code.
    pub(super) fn parse(text: &'a str) -> Option<Self> {
        let text = text.trim();
        let (name, argument) = text.split_once(char::is_whitespace).unwrap_or((text, ""));
        let argument = argument.trim();
        let is_command = match name {
            "exit" | "quit" | "clear" => argument.is_empty(),
            _ => name == "help" || name.starts_with(':'),
        };
        is_command.then_some(Self { name, argument })
    }

    pub(super) fn is_exit(&self) -> bool {
        ["exit", "quit"].contains(&self.name)
    }

    /// The code in the argument.
    pub(super) fn code(&self) -> Option<&'a str> {
        [":page", ":time", ":type"]
            .contains(&self.name)
            .then_some(self.argument)
    }

    /// Name of the required argument, if it is missing.
    pub(super) fn missing_argument(&self) -> Option<&'static str> {
        let (_, argument, _) = COMMANDS.iter().find(|(name, ..)| *name == self.name)?;
        let is_required = !argument.is_empty() && !argument.starts_with('[');
        (is_required && self.argument.is_empty()).then_some(*argument)
    }
}

/// The text of `:help`.
pub(super) fn help_text() -> String {
    let line = |(name, argument, description): &(&str, &str, &str)| {
        format!("  {:<15} {description}\n", format!("{name} {argument}"))
    };
    let commands = program_commands();
    let own: String = COMMANDS.iter().map(line).collect();
    format!(
        "{own}Commands of the program; `:NAME --help` explains one:\n  {}\n",
        commands.join(" ")
    )
}

/// Names of the commands of the program that work in the REPL, with the colon.
pub(super) fn program_commands() -> Vec<String> {
    let scripts = stdlib::command_names().into_iter().map(str::to_owned);
    let mut names: Vec<String> = scripts
        .chain(SessionCommand::names())
        .map(|name| format!(":{name}"))
        .collect();
    names.sort();
    names
}

/// Names of all commands, with the colon.
fn names() -> Vec<String> {
    COMMANDS
        .iter()
        .map(|(name, ..)| (*name).to_owned())
        .chain(program_commands())
        .collect()
}

/// The most similar command.
pub(super) fn nearest_command(name: &str) -> Option<String> {
    let names = names();
    nearest(name, names.iter().map(String::as_str)).map(str::to_owned)
}

pub(super) fn matching(prefix: &str) -> Vec<String> {
    names().into_iter().filter(|name| name.starts_with(prefix)).collect()
}

/// The unfinished file name after `:load` and `:save`.
pub(super) fn file_argument(before: &str) -> Option<&str> {
    argument(before, &[":load", ":save"])
}

/// The unfinished name after `help` and `:doc`.
pub(super) fn help_argument(before: &str) -> Option<&str> {
    argument(before, &["help", ":doc", ":help"])
}

fn argument<'a>(before: &'a str, commands: &[&str]) -> Option<&'a str> {
    let (name, rest) = before.trim_start().split_once(' ')?;
    commands.contains(&name).then(|| rest.trim_start())
}

/// Writes the entries into a new script; fails if the file exists.
pub(super) fn save_entries(entries: &[String], path: &Path) -> io::Result<()> {
    File::create_new(path)?.write_all(script(entries).as_bytes())?;
    output::eprintln(&format!("saved {} entries to '{}'", entries.len(), path.display()));

    let count = entries.iter().filter(|entry| uses_last_value(entry)).count();
    if count > 0 {
        output::eprintln(&format!("{count} of them use `_`, which does not exist in scripts"));
    }
    Ok(())
}

fn script(entries: &[String]) -> String {
    let mut script = String::new();
    for entry in entries {
        script.push_str(entry);
        if !entry.ends_with(';') {
            // a semicolon in a comment has no effect
            let comment = tokenize(entry)
                .last()
                .is_some_and(|last| last.kind == TokenKind::Comment);
            script.push_str(if comment { "\n;" } else { ";" });
        }
        script.push('\n');
    }

    script
}

/// Expands a leading `~/` and removes the backslashes that completion puts before spaces.
pub(super) fn expand_path(text: &str) -> PathBuf {
    let path = text.replace("\\ ", " ");
    path.strip_prefix("~/").and_then(in_home).unwrap_or_else(|| path.into())
}

/// Returns whether code uses `_` or `_last`, the value of the previous entry.
fn uses_last_value(code: &str) -> bool {
    let tokens = tokenize(code);
    tokens.iter().any(|token| match (token.kind, token.text(code)) {
        (TokenKind::Word, "_last") => true,
        // `_ =>` is the default case of a switch
        (TokenKind::Word, "_") => !code[token.end..].trim_start().starts_with("=>"),
        _ => false,
    })
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn commands_are_distinguished_from_code() {
        for (text, command, missing) in [
            ("exit", Some(("exit", "")), None),
            ("exit(5)", None, None),
            ("exit 5", None, None),
            ("help http::get", Some(("help", "http::get")), None),
            (":time  1 + 1", Some((":time", "1 + 1")), None),
            (":time", Some((":time", "")), Some("CODE")),
            (":page", Some((":page", "")), None),
            (":get a b", Some((":get", "a b")), None),
            (":tmie 1", Some((":tmie", "1")), None),
            ("let x = 1", None, None),
        ] {
            let found = ReplCommand::parse(text);
            assert_eq!(found.map(|one| (one.name, one.argument)), command, "{text}");
            assert_eq!(found.and_then(|one| one.missing_argument()), missing, "{text}");
        }
    }

    #[test]
    fn a_near_miss_is_named() {
        assert_eq!(nearest_command(":tmie").as_deref(), Some(":time"));
        assert_eq!(nearest_command(":staus").as_deref(), Some(":status"));
        assert_eq!(nearest_command(":something"), None);
    }
}

#[cfg(test)]
mod save_tests {
    use super::*;

    #[test]
    fn entries_that_use_the_last_value_are_known() {
        for (code, uses) in [
            ("_ + 1", true),
            ("f(_last)", true),
            ("`${_}`", true),
            ("switch x { _ => 1 }", false),
            ("\"_\" + a_b", false),
        ] {
            assert_eq!(uses_last_value(code), uses, "{code}");
        }
    }
}
