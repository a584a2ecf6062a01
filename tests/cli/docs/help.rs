//! `--help`, the help topics, the manual page and the completions.

use crate::support::{agencysh, assert_exit, output_of, program};

const MAX_LINES: usize = 60;
const MAX_COLUMNS: usize = 100;

/// The help that a command line prints into a pipe.
fn help(args: &[&str]) -> String {
    let result = output_of(program().args(args));
    assert_eq!((result.code, result.stderr.as_str()), (Some(0), ""), "{args:?}");
    result.stdout
}

/// The commands below a heading of the overview.
fn group<'a>(overview: &'a str, heading: &str) -> Vec<&'a str> {
    let (_, rest) = overview.split_once(&format!("\n{heading}:\n")).unwrap();
    let lines = rest.lines().take_while(|line| !line.is_empty());
    lines.map(|line| line.split_whitespace().next().unwrap()).collect()
}

/// The long options that a help explains.
fn options(help: &str) -> Vec<&str> {
    let lines = help
        .lines()
        .filter(|line| line.starts_with("  -") || line.starts_with("      --"));
    let words = lines.filter_map(|line| line.split_whitespace().find(|word| word.starts_with("--")));
    words.map(|word| word.split(['[', '=']).next().unwrap()).collect()
}

fn assert_fits(help: &str) {
    assert!(
        help.lines().count() <= MAX_LINES,
        "{} lines:\n{help}",
        help.lines().count()
    );
    assert!(help.lines().all(|line| line.chars().count() <= MAX_COLUMNS), "{help}");
    assert!(!help.contains('\x1b'), "{help}");
}

#[test]
fn the_overview_has_a_line_for_each_command_in_its_group() {
    let overview = help(&["--help"]);

    assert_fits(&overview);
    assert!(overview.starts_with("Runs scripts for ArangoDB's agency"), "{overview}");
    assert_eq!(help(&["-h"]), overview);
    assert_eq!(help(&["help"]), overview);
    for (heading, commands) in [
        (
            "Scripts, servers and keys",
            "run repl eval doc fmt cluster get ls search watch set rm cas txn",
        ),
        ("JavaScript, testing and emulation", "port test init arangod"),
        (
            "Inspect a cluster",
            "status doctor servers shards jobs events size can-restart ui dump replay",
        ),
        ("Change a cluster", "shard server collection maintenance"),
        ("Check scripts", "check"),
    ] {
        assert_eq!(group(&overview, heading).join(" "), commands);
    }
}

#[test]
fn the_overview_begins_with_scripts_the_repl_and_embedding() {
    let overview = help(&["--help"]);
    let (introduction, _) = overview.split_once("\nScripts, servers and keys:\n").unwrap();

    for text in ["agencysh run ", "agencysh port ", "# start the REPL", "a library"] {
        assert!(introduction.contains(text), "{text}: {introduction}");
    }
}

#[test]
fn the_help_of_each_inspecting_command_fits_a_screen() {
    for name in group(&help(&["--help"]), "Inspect a cluster") {
        let text = help(&[name, "--help"]);

        assert_fits(&text);
        assert!(
            text.contains("\nExamples:\n") && text.contains("`agencysh help options`"),
            "{text}"
        );
    }
}

#[test]
fn the_short_option_shows_the_same_page_even_if_combined() {
    let page = help(&["status", "--help"]);
    assert_eq!(help(&["status", "-h"]), page);
    assert_eq!(help(&["status", "-wh"]), page);
}

#[test]
fn the_help_of_test_fits_a_screen() {
    assert_fits(&help(&["test", "--help"]));
}

#[test]
fn a_command_shows_the_options_that_it_uses() {
    assert_eq!(options(&help(&["fmt", "--help"])), ["--check", "--diff", "--help"]);
    assert!(options(&help(&["help", "arangod"])).contains(&"--agency.size"));

    for (command, used, unused) in [
        (&["status"][..], "--endpoint", "--module-path"),
        (&["run"], "--module-path", "--format"),
        (&["get"], "--format", "--simulated"),
        (&["shard", "move"], "--jwt-secret-file", "--username"),
        (&["dump"], "--endpoint", "--format"),
        (&["dump", "log"], "--format", "--endpoint"),
        (&["cluster", "kill"], "--topology", "--endpoint"),
    ] {
        let text = help(&[command, &["--help"]].concat());

        assert!(
            options(&text).contains(&used) && !options(&text).contains(&unused),
            "{text}"
        );
        assert_eq!(help(&[&["help"], command].concat()), text);
    }
}

#[test]
fn topics_have_the_other_options_and_no_values_of_variables() {
    let connection = output_of(program().env("AGENCYSH_USERNAME", "alice").args(["help", "connection"]));
    let text = connection.stdout;

    assert!(
        options(&text).contains(&"--ca-file") && !options(&text).contains(&"--read-only"),
        "{text}"
    );
    assert!(
        text.contains("--server.endpoint") && text.contains("AGENCYSH_USERNAME"),
        "{text}"
    );
    assert!(!text.contains("alice"), "{text}");
    assert!(options(&help(&["help", "restrictions"])).contains(&"--read-only"));
    assert!(help(&["status", "--help"]).contains("`agencysh help connection`"));
    assert!(!help(&["fmt", "--help"]).contains("`agencysh help connection`"));
}

#[test]
fn the_manual_page_and_the_completions_are_complete() {
    let manual = help(&["man"]).replace("\\-", "-");
    let completions = help(&["completions", "bash"]);

    let all = help(&["help", "options"]);
    assert!(
        options(&all).contains(&"--prompt") && options(&all).contains(&"--log-json"),
        "{all}"
    );
    for option in options(&all) {
        assert!(manual.contains(option) && completions.contains(option), "{option}");
    }
    for name in group(&help(&["--help"]), "Inspect a cluster") {
        assert!(manual.contains(&format!("agencysh-{name}(1)")), "{name}");
    }
}

#[test]
fn an_unknown_command_is_reported_as_one() {
    for (args, hint) in [
        (&["health"][..], "did you mean the command `servers`?"),
        (
            &["health", "--endpoint", "tcp://127.0.0.1:1"],
            "did you mean the command `servers`?",
        ),
        (&["frobnicate"], "`agencysh --help` lists the commands"),
    ] {
        let result = agencysh(args);

        assert_eq!((result.code, result.stdout.as_str()), (Some(2), ""), "{args:?}");
        let problem = format!("there is no command or script '{}'", args[0]);
        assert!(
            result.stderr.contains(&problem) && result.stderr.contains(hint),
            "{result:?}"
        );
    }

    let result = agencysh(&["help", "health"]);
    assert_exit(&result, 2, "'servers'");
}
