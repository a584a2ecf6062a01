//! Interprets the arguments of an agencysh command such as `:shard move`, based on the command's definition.

use clap::parser::ValueSource;
use clap::{Arg, Command, Subcommand};

use super::lookup::NameKind;
use crate::console::keys;
use crate::console::prompt_commands::with_format_options;
use crate::parts::operator::command_context::AgencyCommand;
use crate::parts::operator::inspect::InspectCommand;

/// The kind of argument that is expected at the cursor.
#[derive(Debug, PartialEq, Eq)]
pub(super) enum ExpectedArgument {
    /// One of these subcommands, options or values.
    Words(Vec<String>),
    Names(NameKind),
    File,
}

/// Returns what may follow the command and its finished arguments, together with the unfinished last word. Returns
/// `None` if `before` does not start with an agencysh command.
pub(super) fn expected(before: &str) -> Option<(ExpectedArgument, &str)> {
    let (complete, word) = before.strip_prefix(':')?.rsplit_once(' ')?;
    let mut words = complete.split_whitespace();
    let mut command = definition(words.next()?)?;

    // Walk the finished words, to find the innermost subcommand and the number of positional arguments so far.
    let mut position = 0;
    // The option that takes the next word as its value.
    let mut option = None;
    for word in words {
        if option.take().is_some() {
            continue;
        }
        if let Some(subcommand) = command.find_subcommand(word) {
            command = subcommand.clone();
        } else if word.starts_with('-') {
            option = find_option(&command, word).filter(|option| option.get_action().takes_values());
        } else {
            position += 1;
        }
    }

    if word.starts_with("--")
        && let Some((name, value)) = word.split_once('=')
    {
        return Some((values(&find_option(&command, name)?, value), value));
    }
    let expected = match option {
        Some(option) => values(&option, word),
        None if word.starts_with('-') => options(&command),
        None if command.has_subcommands() => {
            let subcommands = command.get_subcommands().map(Command::get_name);
            ExpectedArgument::Words(subcommands.map(str::to_owned).collect())
        }
        None => positional(&command, position).map_or_else(|| options(&command), |argument| values(argument, word)),
    };
    Some((expected, word))
}

/// Returns whether a command prints a report and ends. Others stream their output or ask, so they cannot be paged.
pub(super) fn is_report(name: &str, words: &[String]) -> bool {
    let is_reading = InspectCommand::has_subcommand(name) || ["get", "ls", "search"].contains(&name);
    if !is_reading {
        return false;
    }
    let Some(command) = definition(name) else { return false };
    let Ok(matches) = command.no_binary_name(true).try_get_matches_from(words) else {
        return false;
    };

    let mut ids = matches.ids().map(clap::Id::as_str);
    let streams_or_asks = ids.any(|id| {
        ["fix", "follow", "watch"].contains(&id) && matches.value_source(id) == Some(ValueSource::CommandLine)
    });
    !streams_or_asks
}

/// Returns whether a command that is no report only waits for changes.
pub(super) fn only_follows(name: &str, words: &[String]) -> bool {
    let has = |word: &str| words.iter().any(|given| given == word);
    (InspectCommand::has_subcommand(name) && !has("--fix")) || (name == "watch" && !has("--"))
}

fn definition(name: &str) -> Option<Command> {
    if keys::source(name).is_some() {
        return Some(keys::repl_command(name));
    }
    AgencyCommand::all()
        .find_subcommand(name)
        .cloned()
        .map(with_format_options)
}

/// Finds the option for `--name` or `-n`. `word` must begin with a dash.
fn find_option(command: &Command, word: &str) -> Option<Arg> {
    let is_named = |option: &&Arg| match word.strip_prefix("--") {
        Some(long) => option.get_long() == Some(long),
        None => option.get_short().is_some_and(|short| word[1..] == short.to_string()),
    };
    command.get_arguments().find(is_named).cloned()
}

fn options(command: &Command) -> ExpectedArgument {
    let visible = command.get_arguments().filter(|option| !option.is_hide_set());
    let names = visible.filter_map(Arg::get_long).chain(["help"]);
    ExpectedArgument::Words(names.map(|name| format!("--{name}")).collect())
}

/// Returns the argument at a position. The last one may be repeatable.
fn positional(command: &Command, position: usize) -> Option<&Arg> {
    let is_repeatable = |last: &&Arg| matches!(last.get_action(), clap::ArgAction::Append);
    let last = command.get_positionals().last().filter(is_repeatable);
    command.get_positionals().nth(position).or(last)
}

/// Infers what an argument takes from its long name or its placeholder, such as `--server` or `FILE`. If neither tells,
/// the candidates are the values that clap allows.
fn values(argument: &Arg, typed: &str) -> ExpectedArgument {
    let placeholder = argument.get_value_names().and_then(<[_]>::first);
    let placeholder = placeholder.map(|name| name.to_lowercase()).unwrap_or_default();
    if ["file", "dump"].contains(&placeholder.as_str()) {
        return ExpectedArgument::File;
    }

    match NameKind::of_parameter(argument.get_long().unwrap_or(&placeholder), typed) {
        // Commands read the agency, and have no current database.
        Some(NameKind::Collections) => ExpectedArgument::Names(NameKind::PlannedCollections),
        Some(kind) => ExpectedArgument::Names(kind),
        None => {
            let values = argument.get_possible_values();
            ExpectedArgument::Words(values.iter().map(|value| value.get_name().to_owned()).collect())
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_definition_of_a_command_says_what_comes_next() {
        for (line, kind) in [
            (":get Plan/Da", NameKind::Keys("Plan/".into())),
            (":get a b ", NameKind::Keys(String::new())),
            (":shard move ", NameKind::Shards),
            (":shard move s1 --yes DBServer0001 DB", NameKind::Servers),
            (":can-restart DBServer0001 ", NameKind::Servers),
            (":events --server=", NameKind::Servers),
            (":shards --by server --collection ", NameKind::PlannedCollections),
            (":collection set ", NameKind::Databases),
        ] {
            assert_eq!(expected(line).unwrap().0, ExpectedArgument::Names(kind), "{line}");
        }

        for (line, word) in [
            (":server ", "resign"),
            (":server maintenance DBServer0001 ", "off"),
            (":shards --by ", "shard"),
            (":events --f", "--follow"),
            (":set a 1 ", "--dry-run"),
        ] {
            let (ExpectedArgument::Words(words), _) = expected(line).unwrap() else {
                panic!("{line}");
            };
            assert!(words.contains(&word.to_owned()), "{line}: {words:?}");
        }

        assert_eq!(expected(":status du"), Some((ExpectedArgument::File, "du")));
        assert_eq!(expected(":time db."), None);
    }
}
