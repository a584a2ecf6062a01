//! Tests of the groups and the examples against the declared commands; `tests/cli/docs/help.rs` tests the output.

use std::ffi::OsString;

use super::*;
use crate::console::args::shared_options::SelectedCommand;
use crate::console::args::tokens;
use crate::console::help::MAX_COLUMNS;
use crate::parts::commands::FRONT_END;

const SHELL_OPERATORS: [&str; 6] = ["|", "&", "&&", ">", "<", "<<<"];

/// All commands and subcommands, with their paths.
fn commands() -> Vec<(String, Command)> {
    let mut all = Vec::new();
    for command in full_command().get_subcommands() {
        let name = command.get_name();
        all.push((name.to_owned(), command.clone()));
        for child in command.get_subcommands() {
            all.push((format!("{name} {}", child.get_name()), child.clone()));
        }
    }
    all
}

/// The command lines in the examples of a help page, without what the shell would interpret.
fn command_lines(text: &str) -> Vec<Vec<String>> {
    let (_, section) = text.split_once("Examples:\n").unwrap_or_default();
    let mut all = Vec::new();
    for line in section.lines().take_while(|line| !line.is_empty()) {
        assert!(
            line.chars().count() <= MAX_COLUMNS,
            "wrapping would break this example: {line}"
        );

        let words = shlex::split(line).unwrap_or_else(|| panic!("a quote is not closed: {line}"));
        let words = words.into_iter().skip_while(|word| word != "agencysh");
        let words: Vec<String> = words
            .take_while(|word| !SHELL_OPERATORS.contains(&word.as_str()))
            .collect();
        assert!(!words.is_empty(), "no command: {line}");
        all.push(words);
    }

    all
}

/// Parses a command line, and returns the path of its command.
fn parse(words: &[String], program: &Command) -> String {
    let args: Vec<OsString> = words.iter().map(OsString::from).collect();
    if words[1] == "arangod" {
        // `arangod` has its own parser, whose tests read these examples.
        return "arangod".to_owned();
    }

    let command = SelectedCommand::find(
        program,
        &FRONT_END
            .rewrite(&tokens::tokenize(args, program, FRONT_END), program)
            .unwrap(),
    )
    .unwrap();
    let matches = command
        .add_options(program.clone())
        .try_get_matches_from(tokens::words(&command.args));
    matches.unwrap_or_else(|error| panic!("{words:?}: {error}"));
    command.path.join(" ")
}

#[test]
fn every_command_is_in_exactly_one_group() {
    let program = full_command();
    let mut declared: Vec<&str> = program.get_subcommands().map(Command::get_name).collect();
    let mut grouped: Vec<&str> = COMMAND_GROUPS
        .iter()
        .flat_map(|group| group.commands)
        .copied()
        .collect();

    declared.sort_unstable();
    grouped.sort_unstable();
    assert_eq!(grouped, declared);
}

#[test]
fn topics_and_related_words_hide_no_command() {
    let program = full_command();
    for topic in TOPICS {
        assert!(program.find_subcommand(topic.name).is_none(), "{}", topic.name);
    }

    for (name, words) in RELATED_WORDS {
        assert!(program.find_subcommand(name).is_some(), "{name}");
        assert!(
            words.iter().all(|word| program.find_subcommand(word).is_none()),
            "{name}"
        );
    }
}

#[test]
fn every_command_has_examples_that_parse() {
    let program = full_command();
    for (path, command) in commands() {
        let text = command.get_after_help().map(ToString::to_string).unwrap_or_default();
        let used: Vec<String> = command_lines(&text)
            .iter()
            .map(|words| parse(words, &program))
            .collect();
        assert!(
            used.iter().any(|used| used.starts_with(&path)),
            "no example of `{path}`"
        );
    }

    for words in command_lines(&examples(OVERVIEW_EXAMPLES)) {
        // The example of the REPL has no command. An unknown command would parse as the name of a script.
        if let Some(command) = words.get(1) {
            assert_eq!(&parse(&words, &program), command);
        }
    }
}

#[test]
fn a_word_leads_to_a_similar_command() {
    for (word, command) in [
        ("stauts", Some("status")),
        ("Eval", Some("eval")),
        ("health", Some("servers")),
        ("helath", Some("servers")),
        ("rebalance", Some("shard rebalance")),
        ("cleanout", Some("server clean-out")),
        ("log", Some("events")),
        ("frobnicate", None),
    ] {
        assert_eq!(similar_command(word).as_deref(), command, "{word}");
    }
}
