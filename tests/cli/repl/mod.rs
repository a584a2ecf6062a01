//! The REPL in a pseudo-terminal.

pub(crate) mod arangosh;
mod commands;
mod debugging;
mod editing;
mod pasting;
mod saving;
mod targets;

use std::process::Command;

use crate::support::Folder;
use crate::terminal::Terminal;

/// Sent to the terminal when the REPL begins to read a line: bracketed paste on.
pub(crate) const READY: &str = "\u{1b}[?2004h";

/// Sent to the terminal when the REPL has read a line: bracketed paste off.
pub(crate) const HAS_READ: &str = "\u{1b}[?2004l\r\n";

pub(crate) struct Repl {
    terminal: Terminal,
    home: Folder,
}

impl Repl {
    pub(crate) fn start() -> Self {
        Self::start_with(&[])
    }

    pub(crate) fn start_with(arguments: &[&str]) -> Self {
        let home = Folder::new();
        Self::at_home(home, |command| {
            command.args(arguments);
        })
    }

    /// Starts in an existing home folder; `configure` adds arguments and variables.
    pub(crate) fn at_home(home: Folder, configure: impl FnOnce(&mut Command)) -> Self {
        let mut repl = Self::spawn(home, configure);
        repl.expect(READY);
        repl
    }

    /// As `at_home`, without waiting for the first prompt.
    pub(crate) fn spawn(home: Folder, configure: impl FnOnce(&mut Command)) -> Self {
        let mut command = Terminal::program();
        command.env("HOME", home.path()).env("NO_COLOR", "1");
        configure(&mut command);
        Self {
            terminal: Terminal::spawn(command),
            home,
        }
    }

    /// Presses keys, without Enter.
    pub(crate) fn press(&mut self, keys: &str) {
        self.terminal.send(keys.as_bytes());
    }

    pub(crate) fn press_control(&mut self, letter: char) {
        self.terminal.send_control(letter);
    }

    /// Types a line and Enter.
    pub(crate) fn enter(&mut self, line: &str) {
        self.terminal.send(format!("{line}\r").as_bytes());
    }

    /// Enters a line, waits for the next prompt and returns the output.
    pub(crate) fn run(&mut self, line: &str) -> String {
        self.enter(line);
        self.expect(READY)
    }

    pub(crate) fn expect(&mut self, text: &str) -> String {
        self.terminal.expect(text)
    }

    /// Ends the session, and returns the home folder.
    pub(crate) fn leave(mut self) -> Folder {
        self.enter("exit");
        self.ended().1
    }

    /// Waits for the end of the program; returns its exit code and the home folder.
    pub(crate) fn ended(mut self) -> (i32, Folder) {
        (self.terminal.wait().1.unwrap(), self.home)
    }
}

/// Spec: SH9
#[test]
fn values_are_printed_and_the_last_one_is_stored() {
    let mut repl = Repl::start();
    assert!(repl.run("6 * 7").contains("42"));
    assert!(repl.run("_last + 58").contains("100"));
    assert!(repl.run("_ * 3").contains("300"));
    assert!(repl.run("js::value([_ * 2])").contains("600"));
    assert!(repl.run("_[0] / 2").contains("300"));
    assert!(repl.run("switch _ { 300 => `is ${_}`, _ => 0 }").contains("\"is 300\""));
    repl.enter("exit");
    assert_eq!(repl.ended().0, 0);
}

/// Spec: SH9
#[test]
fn incomplete_input_continues_on_the_next_line() {
    let mut repl = Repl::start();
    repl.enter("fn twice(x) {");
    repl.enter("x * 2");
    repl.run("}");
    repl.enter("let text = `a");
    repl.run("b`;");
    assert!(repl.run("twice(1000 + text.len())").contains("2006"));
    repl.enter("exit(5)");
    assert_eq!(repl.ended().0, 5);
}

/// Spec: SH9
#[test]
fn ctrl_c_stops_a_loop_and_a_sleep() {
    let mut repl = Repl::start();
    for code in ["print(`begin ${1}`); loop {}", "print(`begin ${1}`); time::sleep(600)"] {
        repl.enter(code);
        repl.expect("begin 1");
        repl.press_control('c');
        assert!(repl.expect(READY).contains("run.interrupted"));
    }
    assert!(repl.run("40 + 2").contains("42"));
    repl.leave();
}

/// Spec: SH9
#[test]
fn the_exit_status_is_that_of_the_last_command() {
    for (lines, expected) in [
        (["1 + 1", "throw 1"], 1),
        (["throw 1", "1 + 1"], 0),
        (["throw 1", ":vars"], 0),
        (["1 + 1", ":nonsense"], 1),
    ] {
        let mut repl = Repl::start();
        for line in lines {
            repl.run(line);
        }
        repl.enter("exit");
        assert_eq!(repl.ended().0, expected, "{lines:?}");
    }
    for line in ["exit(7)", "try { exit(7) } catch {}", "fn leave() { exit(7) } leave()"] {
        let mut repl = Repl::start();
        repl.enter(line);
        assert_eq!(repl.ended().0, 7, "{line}");
    }
}

#[test]
fn the_command_repl_starts_it_with_the_options_on_either_side() {
    let mut repl = Repl::start_with(&["--simulated=1", "repl", "--prompt=own> "]);
    assert!(repl.run("cluster::current().backend").contains("simulated"));
    repl.expect("own> ");
}

#[test]
fn the_history_file_can_be_switched_off() {
    let mut repl = Repl::at_home(Folder::new(), |command| {
        command.args(["--endpoint", "none", "--console.history", "false"]);
    });
    repl.run("11 * 11");
    repl.enter("exit");

    let (_, home) = repl.ended();
    assert!(!home.path().join(".agencysh_history").exists());
}

#[test]
fn invalid_utf8_does_not_end_the_session() {
    let mut repl = Repl::start();
    repl.terminal.send(b"\xff\xfe");
    repl.expect("is not UTF-8");
    repl.expect(READY);
    repl.run("");
    assert!(repl.run("6 * 7").contains("42"));
    repl.enter("exit");
    assert_eq!(repl.ended().0, 0);
}
