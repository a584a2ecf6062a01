//! Pages or truncates output that does not fit on the screen.

use std::io::Write;
use std::process::{Command, Stdio};

use agencysh_model::words;

use crate::console::output;

/// Maximum number of lines if the terminal does not report its height.
const DEFAULT_LINES: usize = 40;

/// Number of lines left for the prompt and earlier output.
const RESERVED_LINES: usize = 4;

/// Maximum length of a line in characters.
const MAX_LINE_CHARS: usize = 2000;

/// With these flags, `less` shows colours, exits on Ctrl-C, and leaves the text on the screen.
const DEFAULT_PAGER: &str = "less -FKRX '-Pspress Space for more, q to quit'";

/// Exit code of `sh` if the program does not exist.
const COMMAND_NOT_FOUND: i32 = 127;

/// Shows `text` in the pager if it is too long for the screen. Returns false if it has shown nothing.
pub(super) fn page_if_long(text: &str, paint: impl Fn(&str) -> String) -> bool {
    // `less` would only complain about a terminal that it knows nothing about.
    let is_known_terminal = height().is_some() && !output::is_dumb_terminal();
    if chosen_pager().is_none() && !is_known_terminal {
        return false;
    }

    let (_, omitted) = truncate(text);
    omitted.is_some() && page(&paint(text))
}

/// Shows `text` in the pager. Returns false if there is no pager.
pub(super) fn page(text: &str) -> bool {
    let pager = chosen_pager().unwrap_or_else(|| DEFAULT_PAGER.to_owned());
    let Ok(mut child) = Command::new("sh")
        .args(["-c", &shell_line(&pager)])
        .stdin(Stdio::piped())
        .spawn()
    else {
        return false;
    };
    if let Some(mut input) = child.stdin.take() {
        // This fails when the user quits the pager early.
        let _ = writeln!(input, "{text}");
    }
    child
        .wait()
        .is_ok_and(|status| status.code() != Some(COMMAND_NOT_FOUND))
}

/// The shell command for a pager. If Ctrl-C ended only the shell, the pager would compete with the prompt for input.
fn shell_line(pager: &str) -> String {
    format!("trap : INT; {pager}")
}

fn chosen_pager() -> Option<String> {
    std::env::var("PAGER").ok().filter(|pager| !pager.trim().is_empty())
}

/// Returns as much of `text` as fits on the screen, and a description of the rest.
pub(super) fn truncate(text: &str) -> (String, Option<String>) {
    truncate_to(text, height().map_or(DEFAULT_LINES, |rows| rows - RESERVED_LINES))
}

/// Keeps the first lines of `text`, and cuts off overlong ones. The description counts the omitted lines if there are
/// any, and otherwise the omitted bytes. It is `None` if the text is complete.
fn truncate_to(text: &str, max_lines: usize) -> (String, Option<String>) {
    let mut lines = Vec::new();
    let mut omitted_bytes = 0;
    for line in text.lines().take(max_lines) {
        match line.char_indices().nth(MAX_LINE_CHARS) {
            Some((end, _)) => {
                omitted_bytes += line.len() - end;
                lines.push(format!("{}…", &line[..end]));
            }
            None => lines.push(line.to_owned()),
        }
    }

    let omitted = match (text.lines().count() - lines.len(), omitted_bytes) {
        (0, 0) => None,
        (0, bytes) => Some(format!("{bytes} more bytes")),
        (count, _) => Some(words::count(count, "more line")),
    };
    (lines.join("\n"), omitted)
}

/// Returns the number of rows of the terminal. Some terminals report 0.
fn height() -> Option<usize> {
    let rows = terminal_size::terminal_size().map(|(_, rows)| usize::from(rows.0));
    rows.filter(|rows| *rows > 2 * RESERVED_LINES)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn long_values_are_truncated_with_a_note() {
        assert_eq!(truncate_to("a\nb", 2), ("a\nb".to_owned(), None));
        assert_eq!(
            truncate_to("a\nb\nc", 1),
            ("a".to_owned(), Some("2 more lines".to_owned()))
        );
        let (line, omitted) = truncate_to(&"x".repeat(MAX_LINE_CHARS + 5), 3);
        assert_eq!(line.chars().count(), MAX_LINE_CHARS + 1);
        assert_eq!(omitted.as_deref(), Some("5 more bytes"));
    }
}
