//! Executes a documentation page from top to bottom: saves its files, runs its commands, and checks their results.
//!
//! There is no hidden markup, so the test does exactly what a reader would do:
//!
//! * **Commands.** In a `sh` block each line is a command. In a `console` block a command begins with `$ `, and the
//!   lines below it are its whole output, stdout and stderr together; `…` stands for any text. A `\` continues a line.
//! * **Exit codes.** A command must exit with 0, unless its comment has `exit code N`: `agencysh status # exit code 5`.
//! * **Files.** A block is written to a file if the paragraph before it has the word "save" and ends with the path and
//!   a colon: ``Save this as `tests/a_test.rhai`:``. A `diff` block changes the file that ends its paragraph in this
//!   way. In it, a removed line with `…` stands for any lines.
//! * **State.** `export NAME=VALUE`, `unset NAME` and `cd DIR`, each as a command of its own, last until the page ends.
//!   The notes that say which target is used are not compared.
//! * **Background.** After a command that ends in `&`, the test waits for the output that the page shows. In a `sh`
//!   block it waits for a line `ready: …`. Anything still running at the end of the page is stopped.
//! * **Commands that cannot run** say why in a comment that starts with `# needs`, such as `# needs a real arangod`.
//!   After a command, the comment skips that command. On a line of its own, it skips the rest of the block.
//!
//! All other blocks, such as `text`, are ignored.

use std::collections::BTreeMap;
use std::ffi::{OsStr, OsString};
use std::path::{Path, PathBuf};
use std::process::{Child, Command, Stdio};
use std::time::{Duration, Instant};

use nix::sys::signal::{Signal, kill};
use tempfile::NamedTempFile;

use crate::markdown::{CodeBlock, code_blocks};
use crate::program::{Folder, binary, pid_of};

/// Enough for a command that starts a cluster and waits for a failover, on a busy machine.
const COMMAND_TIMEOUT: Duration = Duration::from_secs(180);

const POLL_INTERVAL: Duration = Duration::from_millis(20);

/// Follows a page in a directory, with these variables in the environment.
pub fn run_page(page: &str, folder: &Folder, variables: &[(&str, &str)]) {
    let mut terminal = ShellState::new(folder.path(), variables);

    for block in code_blocks(page) {
        match (block.language.as_str(), block.path()) {
            ("diff", Some(path)) => apply_diff(&terminal.folder.join(path), &block.code),
            (_, Some(path)) if block.is_to_be_saved() => save(&terminal.folder.join(path), &block.code),
            ("sh" | "console", _) => {
                for step in block.steps() {
                    terminal.run(&step);
                }
            }
            _ => {}
        }
    }

    assert!(terminal.commands_run > 0, "the page has no command that can run");
}

impl CodeBlock {
    /// The path at the end of the introduction.
    fn path(&self) -> Option<&str> {
        let (_, path) = self.introduction.strip_suffix("`:")?.rsplit_once('`')?;
        Some(path)
    }

    fn is_to_be_saved(&self) -> bool {
        let mut words = self.introduction.split(|letter: char| !letter.is_ascii_alphabetic());
        words.any(|word| word.eq_ignore_ascii_case("save"))
    }

    /// The commands of a `sh` or `console` block that can run.
    fn steps(&self) -> Vec<ShellStep> {
        let has_output = self.language == "console";
        let mut steps: Vec<ShellStep> = Vec::new();

        let mut lines = self.code.lines().take_while(|line| !line.starts_with("# needs"));
        while let Some(line) = lines.next() {
            if has_output && !line.starts_with("$ ") {
                let output = steps.last_mut().unwrap().output.get_or_insert_default();
                output.push_str(line);
                output.push('\n');
            } else if !line.is_empty() && !line.starts_with('#') {
                let mut line = line.trim_start_matches("$ ").to_owned();
                while line.ends_with('\\') {
                    line.push('\n');
                    line.push_str(lines.next().unwrap());
                }

                let (command, comment) = line.split_once(" # ").unwrap_or((&line, ""));
                steps.push(ShellStep {
                    command: command.trim_end().to_owned(),
                    comment: comment.to_owned(),
                    output: if has_output { Some(String::new()) } else { None },
                });
            }
        }

        steps.retain(|step| !step.comment.starts_with("needs"));
        steps
    }
}

struct ShellStep {
    command: String,
    comment: String,
    /// `None` in a `sh` block, whose output is not compared.
    output: Option<String>,
}

impl ShellStep {
    fn exit_code(&self) -> i32 {
        let Some((_, rest)) = self.comment.split_once("exit code ") else {
            return 0;
        };
        let digits: String = rest.chars().take_while(char::is_ascii_digit).collect();
        digits.parse().unwrap_or(0)
    }
}

fn save(path: &Path, contents: &str) {
    std::fs::create_dir_all(path.parent().unwrap()).unwrap();
    std::fs::write(path, contents).unwrap();
}

/// Returns the old or the new text of a diff: all lines but those with `omitted_sign`, without their first column.
fn diff_side(diff: &str, omitted_sign: char) -> String {
    let mut text = String::new();
    for line in diff.lines() {
        if !line.starts_with(omitted_sign) {
            text.push_str(line.get(1..).unwrap_or_default());
            text.push('\n');
        }
    }
    text
}

fn apply_diff(path: &Path, diff: &str) {
    let old = diff_side(diff, '+');
    let new = diff_side(diff, '-');

    let text = std::fs::read_to_string(path).unwrap();
    // A line with an ellipsis stands for all lines up to the first occurrence of those after it.
    let (first, last) = old.split_once('…').unwrap_or((&old, ""));
    let first = first.trim_end_matches(' ');
    assert_eq!(text.matches(first).count(), 1, "occurrences of\n{first}in\n{text}");

    let (before, rest) = text.split_once(first).unwrap();
    let (_, after) = rest.split_once(last).unwrap();
    std::fs::write(path, [before, &new, after].concat()).unwrap();
}

/// The state that a shell keeps from one command to the next.
struct ShellState {
    folder: PathBuf,
    variables: BTreeMap<OsString, OsString>,
    background: Vec<RunningCommand>,
    commands_run: usize,
}

impl ShellState {
    fn new(folder: &Path, variables: &[(&str, &str)]) -> Self {
        let given = variables.iter().map(|&(name, value)| (name.into(), value.into()));
        Self {
            folder: folder.to_owned(),
            variables: std::env::vars_os().chain(given).collect(),
            background: Vec::new(),
            commands_run: 0,
        }
    }

    fn run(&mut self, step: &ShellStep) {
        self.commands_run += 1;

        match step.command.split_once(' ') {
            Some(("cd", folder)) => self.folder.push(folder),
            Some(("export", assignment)) => {
                let (name, value) = assignment.split_once('=').unwrap();
                self.variables.insert(name.into(), value.into());
            }
            Some(("unset", name)) => {
                self.variables.remove(OsStr::new(name));
            }
            _ if step.command.ends_with('&') => self.run_in_background(step),
            _ => self.run_in_foreground(step),
        }
    }

    fn run_in_foreground(&self, step: &ShellStep) {
        let command = &step.command;
        let mut process = self.start(command);
        process.wait_for_exit_or(|_| false);

        let output = process.output();
        let code = process.child.wait().unwrap().code();
        assert_eq!(code, Some(step.exit_code()), "exit code of {command}\n{output}");
        if let Some(shown) = &step.output {
            assert!(matches_page(&output, shown), "{command}\n{output}\nexpected:\n{shown}");
        }
    }

    fn run_in_background(&mut self, step: &ShellStep) {
        let command = step.command.trim_end_matches('&');
        let shown = step.output.as_deref().unwrap_or("…ready: …");

        // With `exec`, the signal at the end of the page reaches the command instead of the shell.
        let mut process = self.start(&format!("exec {command}"));
        process.wait_for_exit_or(|output| matches_page(output, shown));

        let output = process.output();
        assert!(matches_page(&output, shown), "{command}\n{output}\nexpected:\n{shown}");
        self.background.push(process);
    }

    fn start(&self, command: &str) -> RunningCommand {
        // Unlike a pipe, a file needs no reader while a command runs in the background.
        let log = NamedTempFile::new().unwrap();
        let child = Command::new("sh")
            .args(["-c", command])
            .current_dir(&self.folder)
            .env_clear()
            .envs(&self.variables)
            .env("PATH", search_path())
            .stdin(Stdio::null())
            .stdout(log.as_file().try_clone().unwrap())
            .stderr(log.as_file().try_clone().unwrap())
            .spawn()
            .unwrap();

        RunningCommand {
            command: command.to_owned(),
            child,
            log,
        }
    }
}

/// Compares an output with the page, apart from spaces at the ends of lines and the note about the environment.
fn matches_page(output: &str, shown: &str) -> bool {
    matches_pattern(normalize(output).trim_end(), normalize(shown).trim_end())
}

fn normalize(text: &str) -> String {
    const IGNORED_NOTES: [&str; 2] = ["note: using AGENCYSH_", "note: no --endpoint or --topology"];

    let mut normalized = String::new();
    for line in text.lines() {
        if !IGNORED_NOTES.iter().any(|note| line.starts_with(note)) {
            normalized.push_str(line.trim_end());
            normalized.push('\n');
        }
    }
    normalized
}

/// Returns whether `output` matches `pattern`, in which `…` matches any text.
fn matches_pattern(output: &str, pattern: &str) -> bool {
    let parts: Vec<&str> = pattern.split('…').collect();
    let [first, middle @ .., last] = parts.as_slice() else {
        return output == pattern;
    };

    let Some(mut rest) = output.strip_prefix(*first) else {
        return false;
    };
    for part in middle {
        let Some((_, after)) = rest.split_once(*part) else {
            return false;
        };
        rest = after;
    }
    rest.ends_with(*last)
}

/// The `PATH`, preceded by the directory of the binary under test.
fn search_path() -> OsString {
    let program_folder = binary().parent().unwrap().to_owned();
    let inherited = std::env::var_os("PATH").unwrap_or_default();
    std::env::join_paths(std::iter::once(program_folder).chain(std::env::split_paths(&inherited))).unwrap()
}

/// A command that has been started; dropping it stops it.
struct RunningCommand {
    command: String,
    child: Child,
    log: NamedTempFile,
}

impl RunningCommand {
    /// Stdout and stderr so far.
    fn output(&self) -> String {
        String::from_utf8_lossy(&std::fs::read(self.log.path()).unwrap()).into_owned()
    }

    fn wait_for_exit_or(&mut self, is_enough: impl Fn(&str) -> bool) {
        let deadline = Instant::now() + COMMAND_TIMEOUT;
        while self.child.try_wait().unwrap().is_none() && !is_enough(&self.output()) {
            let in_time = Instant::now() < deadline;
            assert!(in_time, "timeout of {}\n{}", self.command, self.output());
            std::thread::sleep(POLL_INTERVAL);
        }
    }
}

impl Drop for RunningCommand {
    fn drop(&mut self) {
        // SIGTERM lets `cluster up` stop its servers and remove their data
        if matches!(self.child.try_wait(), Ok(None)) {
            let _ = kill(pid_of(&self.child), Signal::SIGTERM);
            let _ = self.child.wait();
        }
    }
}
