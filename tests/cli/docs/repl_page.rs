//! Runs the examples in `docs/guides/repl.md` in a pseudo-terminal.
//!
//! `SNAPSHOTS=overwrite` updates their output; review the changes before you commit them.

use std::path::Path;

use textwrap::{Options, WordSplitter};

use crate::repl::{HAS_READ, READY, Repl};
use crate::snapshot;
use crate::support::Folder;

const CTRL_C: &str = "<Ctrl-C>";

/// Width of the page.
const MAX_COLUMNS: usize = 120;

/// How often the page is typed again if a response came too late.
const MAX_RETRIES: usize = 4;

/// Offset of the code in a line with a prompt.
fn after_prompt(line: &str) -> Option<usize> {
    if !line.starts_with("agencysh") {
        return None;
    }
    Some(line.find("> ").unwrap() + "> ".len())
}

/// Types an entry and returns the output.
pub(super) fn typed(repl: &mut Repl, entry: &str) -> String {
    let keys = entry.replace("<Tab>", "\t").replace('\n', "\r");
    if entry.ends_with("<Tab>") {
        // Ctrl-C is in the same write, because a key that arrives while the line is drawn suppresses its hint.
        repl.press(&format!("{keys}\u{3}"));
        return listed(&repl.expect(READY), entry);
    }

    let shown = match keys.strip_suffix(CTRL_C) {
        Some(keys) => {
            repl.enter(keys);
            let begin = repl.expect("working\r\n");
            repl.press_control('c');
            format!("{begin}working\r\n{}", repl.expect(READY))
        }
        None => repl.run(&keys),
    };

    let output = shown.rsplit_once(HAS_READ).map_or(shown.as_str(), |(_, output)| output);
    plain(output)
}

/// The candidates that Tab lists, or the completed line.
fn listed(shown: &str, entry: &str) -> String {
    // The line is repeated after a control sequence.
    let lines = shown
        .split("\r\n")
        .skip(1)
        .map(|line| line.split(['\r', '\u{1b}']).next().unwrap());
    let list: String = lines
        .filter(|line| !line.trim().is_empty())
        .map(|line| format!("{}\n", line.trim_end()))
        .collect();
    if !list.is_empty() {
        return list;
    }

    let text = plain(shown);
    let before = entry.split("<Tab>").next().unwrap();
    let start = text.rfind(before).unwrap_or_default();
    format!("{}\n", text[start..].lines().next().unwrap_or_default())
}

/// Removes control sequences and carriage returns.
fn plain(shown: &str) -> String {
    let mut parts = shown.split('\u{1b}');
    let first = parts.next().unwrap_or_default().to_owned();
    let text = parts.fold(first, |text, part| {
        let rest = part.trim_start_matches(|c: char| !c.is_ascii_alphabetic());
        text + rest.get(1..).unwrap_or_default()
    });
    text.replace("\r\n", "\n").replace("^C", "").replace('\r', "\n")
}

/// Breaks the lines that are wider than the page between words; their indentation is kept.
fn wrap_long_lines(output: &str) -> String {
    let lines = output.split('\n').map(|line| {
        // Wrapping would remove the spaces at the end of a line.
        if line.trim_end().chars().count() <= MAX_COLUMNS {
            return line.to_owned();
        }

        let indentation = &line[..line.len() - line.trim_start_matches(' ').len()];
        let options = Options::new(MAX_COLUMNS)
            .subsequent_indent(indentation)
            .word_splitter(WordSplitter::NoHyphenation)
            .break_words(false);
        textwrap::fill(line, options)
    });
    lines.collect::<Vec<_>>().join("\n")
}

/// Replaces values that differ between runs: ports, the leader, durations, the column of an interrupt.
fn steady(text: &str) -> String {
    let mut is_interrupt = false;
    let lines = text.lines().map(|line| {
        is_interrupt = line.starts_with("error[run.interrupted]") || is_interrupt && !line.starts_with("```");
        match line.rsplit_once(':') {
            Some((location, _)) if is_interrupt && line.contains("-->") => location,
            _ if is_interrupt && line.ends_with('^') => "^",
            _ => line,
        }
    });

    let text = lines.collect::<Vec<_>>().join("\n");
    let words = text.split_inclusive([' ', '\n']).map(|word| {
        let bare = word.trim_end();
        let end = &word[bare.len()..];
        let is_number = bare.chars().all(|c| c.is_ascii_digit() || c == '.') && bare.contains('.');
        let shown = match bare {
            _ if bare.starts_with("http://127.0.0.1:") => "http://127.0.0.1:PORT",
            _ if bare.starts_with("tcp://127.0.0.1:") => "tcp://127.0.0.1:PORT",
            "agent1" | "agent2" | "agent3" => "agentN",
            "µs" | "ms" | "s" => "UNIT",
            _ if is_number => "NUMBER",
            other => other,
        };
        format!("{shown}{end}")
    });
    words.collect()
}

/// Returns whether the output of an entry depends on a request that the REPL gives up after a fraction of a second.
fn needs_quick_response(entry: &str) -> bool {
    entry == ":target" || entry.starts_with("a.get(") && entry.contains("<Tab>")
}

/// Types all entries of the page. Returns the page with their output, and whether an entry that needs a quick response
/// had another output than before.
fn with_output(page: &str) -> (String, bool) {
    let home = Folder::new();
    let folder = home.path().to_owned();
    let mut repl = Repl::at_home(home, |command| {
        command.current_dir(&folder);
    });

    let mut updated = String::new();
    let mut lines = page.lines().peekable();
    let mut in_session = false;
    let mut was_slow = false;
    while let Some(line) = lines.next() {
        updated.push_str(line);
        updated.push('\n');
        if line.starts_with("```") {
            in_session = line == "```text";
        }
        if !in_session {
            continue;
        }
        let Some(start) = after_prompt(line) else {
            continue;
        };

        let mut entry = line[start..].to_owned();
        while entry.matches('{').count() > entry.matches('}').count() {
            let more = lines.next().unwrap();
            updated.push_str(&format!("{more}\n"));
            entry.push_str(&format!("\n{more}"));
        }

        let output = wrap_long_lines(&typed(&mut repl, &entry));
        updated.push_str(&output);

        // The new output replaces the old one.
        let mut old = Vec::new();
        while let Some(next) = lines.next_if(|next| !next.starts_with("```") && after_prompt(next).is_none()) {
            old.push(next);
        }
        was_slow |= needs_quick_response(&entry) && steady(output.trim_end()) != steady(old.join("\n").trim_end());
    }

    repl.leave();
    (updated, was_slow)
}

#[test]
fn examples_in_the_repl_documentation_have_the_shown_output() {
    let path = Path::new(env!("CARGO_MANIFEST_DIR")).join("docs/guides/repl.md");
    let page = std::fs::read_to_string(&path).unwrap();

    // A single entry cannot be repeated, as later ones count the entries.
    let (mut updated, mut was_slow) = with_output(&page);
    for _ in 0..MAX_RETRIES {
        if was_slow {
            (updated, was_slow) = with_output(&page);
        }
    }

    if snapshot::is_overwriting() {
        std::fs::write(&path, &updated).unwrap();
        return;
    }
    assert_eq!(steady(&updated), steady(&page));
}
