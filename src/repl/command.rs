//! Commands of the REPL, such as `:load`.

use std::path::PathBuf;

use agencysh_runtime::nearest;

use super::in_home;
use crate::console::keys;
use crate::parts::operator::command_context::AgencyCommand;

/// The operation that a REPL command selects.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(super) enum ReplAction {
    Clear,
    Continue,
    Doc,
    Exit,
    /// `help`
    Help,
    /// `:help`
    ListCommands,
    Language,
    Load,
    Page,
    Save,
    Target,
    Time,
    Type,
    Vars,
    /// Any other name with a colon: an agencysh command, or a typo.
    Other,
}

impl ReplAction {
    /// Returns `None` if the name is not a command, in which case the entry is code.
    fn of_name(name: &str) -> Option<Self> {
        match name {
            "clear" => Some(Self::Clear),
            "exit" | "quit" | "quit()" => Some(Self::Exit),
            "help" => Some(Self::Help),
            _ if name.starts_with(':') => Some(find_spec(name).map_or(Self::Other, |spec| spec.action)),
            _ => None,
        }
    }
}

/// A command of the REPL itself, as `:help` lists it.
struct CommandSpec {
    name: &'static str,
    action: ReplAction,
    /// The placeholder of the argument. It is in brackets if the argument is optional, and empty if there is none.
    argument: &'static str,
    description: &'static str,
}

const COMMANDS: &[CommandSpec] = &[
    CommandSpec {
        name: ":continue",
        action: ReplAction::Continue,
        argument: "",
        description: "resumes a script that is paused at a breakpoint or a failure",
    },
    CommandSpec {
        name: ":doc",
        action: ReplAction::Doc,
        argument: "[NAME]",
        description: "the reference of a function or namespace, as `agencysh doc` shows it",
    },
    CommandSpec {
        name: ":help",
        action: ReplAction::ListCommands,
        argument: "",
        description: "this list",
    },
    CommandSpec {
        name: ":language",
        action: ReplAction::Language,
        argument: "NAME",
        description: "switches the session to rhai or to javascript",
    },
    CommandSpec {
        name: ":load",
        action: ReplAction::Load,
        argument: "FILE",
        description: "runs a script as if it had been typed",
    },
    CommandSpec {
        name: ":page",
        action: ReplAction::Page,
        argument: "[CODE]",
        description: "shows the last value, or that of CODE, in $PAGER",
    },
    CommandSpec {
        name: ":save",
        action: ReplAction::Save,
        argument: "FILE",
        description: "saves all successful entries as a new script",
    },
    CommandSpec {
        name: ":target",
        action: ReplAction::Target,
        argument: "[URL]",
        description: "endpoints and leader of the agency; with URL, connects to another one",
    },
    CommandSpec {
        name: ":time",
        action: ReplAction::Time,
        argument: "CODE",
        description: "runs CODE and shows how long it took",
    },
    CommandSpec {
        name: ":type",
        action: ReplAction::Type,
        argument: "CODE",
        description: "the type of the value of CODE",
    },
    CommandSpec {
        name: ":vars",
        action: ReplAction::Vars,
        argument: "",
        description: "the variables and their values",
    },
];

fn find_spec(name: &str) -> Option<&'static CommandSpec> {
    COMMANDS.iter().find(|spec| spec.name == name)
}

/// A command and its argument, which may be empty.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(super) struct ReplCommand<'a> {
    pub(super) action: ReplAction,
    pub(super) name: &'a str,
    pub(super) argument: &'a str,
}

impl<'a> ReplCommand<'a> {
    /// Parses an entry; returns `None` for code.
    pub(super) fn parse(text: &'a str) -> Option<Self> {
        let text = text.trim();
        let (name, argument) = text.split_once(char::is_whitespace).unwrap_or((text, ""));
        let argument = argument.trim();

        let action = ReplAction::of_name(name)?;
        // `exit (5)` is a call
        let is_code = matches!(action, ReplAction::Exit | ReplAction::Clear) && !argument.is_empty();
        if is_code {
            return None;
        }
        Some(Self { action, name, argument })
    }

    pub(super) fn is_exit(&self) -> bool {
        self.action == ReplAction::Exit
    }

    /// The code in the argument.
    pub(super) fn code(&self) -> Option<&'a str> {
        match self.action {
            ReplAction::Page | ReplAction::Time | ReplAction::Type => Some(self.argument),
            _ => None,
        }
    }

    /// Name of the required argument, if it is missing.
    pub(super) fn missing_argument(&self) -> Option<&'static str> {
        let argument = find_spec(self.name)?.argument;
        let is_required = !argument.is_empty() && !argument.starts_with('[');
        if is_required && self.argument.is_empty() {
            Some(argument)
        } else {
            None
        }
    }
}

/// The text of `:help`.
pub(super) fn help_text() -> String {
    let commands = program_commands();
    let own: String = COMMANDS
        .iter()
        .map(|spec| {
            let usage = format!("{} {}", spec.name, spec.argument);
            format!("  {usage:<15} {}\n", spec.description)
        })
        .collect();
    format!(
        "{own}Commands of the program; `:NAME --help` explains one:\n  {}\n",
        commands.join(" ")
    )
}

/// Names of the agencysh commands that work in the REPL, with the colon.
pub(super) fn program_commands() -> Vec<String> {
    let scripts = keys::names().map(str::to_owned);
    let mut names: Vec<String> = scripts
        .chain(AgencyCommand::names())
        .map(|name| format!(":{name}"))
        .collect();
    names.sort();
    names
}

fn names() -> Vec<String> {
    COMMANDS
        .iter()
        .map(|spec| spec.name.to_owned())
        .chain(program_commands())
        .collect()
}

/// The most similar command.
pub(super) fn nearest_command(name: &str) -> Option<String> {
    let names = names();
    nearest(name, names.iter().map(String::as_str)).map(str::to_owned)
}

/// Returns the command that code such as `status`, `status()` or `ls Plan` would be with a colon.
pub(super) fn with_colon(code: &str) -> Option<String> {
    let mut words = code.trim().trim_end_matches(';').split_whitespace();
    let name = format!(":{}", words.next()?.split('(').next()?);

    // In `size + 1`, a variable is meant. But in `ls /`, the slash is a path.
    let is_operand = words
        .next()
        .is_some_and(|next| next != "/" && !next.contains(char::is_alphanumeric));
    if is_operand || !names().contains(&name) {
        return None;
    }
    Some(name)
}

/// Returns the code for a command of other database shells, such as `show collections` or `use shop`.
pub(super) fn equivalent_code(entry: &str, is_javascript: bool) -> Option<String> {
    let (verb, argument) = entry.trim().trim_end_matches(';').split_once(' ')?;
    let name = argument.trim_matches([' ', '"', '\'', '`']);

    // Two names in a row are code in neither language, but `use -1` may be.
    let is_name = name
        .chars()
        .all(|letter| letter.is_alphanumeric() || matches!(letter, '_' | '-'));
    if !is_name || name.is_empty() || name.starts_with('-') {
        return None;
    }

    let (rhai, javascript, argument) = match (verb.to_lowercase().as_str(), name.to_lowercase().as_str()) {
        ("show", "collections" | "tables") => ("db::collections", "db._collections", String::new()),
        ("show", "databases" | "dbs") => ("db::databases", "db._databases", String::new()),
        ("use", _) => ("db::use_database", "db._useDatabase", format!("{name:?}")),
        _ => return None,
    };
    let function = if is_javascript { javascript } else { rhai };
    Some(format!("{function}({argument})"))
}

/// The commands that start with a prefix.
pub(super) fn matching(prefix: &str) -> Vec<String> {
    names().into_iter().filter(|name| name.starts_with(prefix)).collect()
}

/// The unfinished file name after `:load` and `:save`.
pub(super) fn file_argument(before: &str) -> Option<&str> {
    argument(before, &[ReplAction::Load, ReplAction::Save])
}

/// The unfinished name after `help` and `:doc`.
pub(super) fn help_argument(before: &str) -> Option<&str> {
    let of_call = before
        .strip_prefix("help(")
        .map(|rest| rest.trim_start_matches(['"', '\'']));
    of_call.or_else(|| argument(before, &[ReplAction::Help, ReplAction::Doc, ReplAction::ListCommands]))
}

/// Returns the argument typed so far, if the text `before` the cursor is a command with one of these actions.
fn argument<'a>(before: &'a str, actions: &[ReplAction]) -> Option<&'a str> {
    let (name, rest) = before.trim_start().split_once(' ')?;
    if !actions.contains(&ReplAction::of_name(name)?) {
        return None;
    }
    Some(rest.trim_start())
}

/// Expands a leading `~/` and removes the backslashes that completion puts before spaces.
pub(super) fn expand_path(text: &str) -> PathBuf {
    let path = text.replace("\\ ", " ");
    path.strip_prefix("~/").and_then(in_home).unwrap_or_else(|| path.into())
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
            let parsed = ReplCommand::parse(text);
            assert_eq!(parsed.map(|parsed| (parsed.name, parsed.argument)), command, "{text}");
            assert_eq!(parsed.and_then(|parsed| parsed.missing_argument()), missing, "{text}");
        }
    }

    #[test]
    fn a_misspelt_command_gets_a_suggestion() {
        assert_eq!(nearest_command(":tmie").as_deref(), Some(":time"));
        assert_eq!(nearest_command(":staus").as_deref(), Some(":status"));
        assert_eq!(nearest_command(":something"), None);
    }
}
