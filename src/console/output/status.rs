//! The status line: the last line of a terminal, which shows a long wait, or the progress of `test`.
//!
//! One thread draws it on stderr. All other output erases it first, and so does the end of the wait that it shows,
//! because a prompt or another program may write next.

use std::io::{IsTerminal, stderr, stdout};
use std::sync::atomic::{AtomicBool, Ordering};
use std::sync::{LazyLock, Mutex, Once};
use std::time::{Duration, Instant};

use agencysh_control::Waits;
use agencysh_logging::secrets::mask;
use agencysh_natives::escape_control_characters;
use agencysh_os::detached::spawn_detached;
use agencysh_os::lock;
use nix::sys::stat::{SFlag, fstat};
use nix::unistd::{getpgrp, tcgetpgrp};

use super::{is_dumb_terminal, reserve_terminal, write_stderr};

/// Moves the cursor of a terminal to the first column, and erases its line.
const ERASE_LINE: &str = "\r\x1b[K";

/// Width of a terminal that does not report its size.
const DEFAULT_COLUMNS: usize = 80;

const REFRESH_INTERVAL: Duration = Duration::from_millis(100);

/// Returns the line to show, if any, given the description of a long wait.
type Progress = Box<dyn Fn(Option<String>) -> Option<String> + Send>;

struct StatusLine {
    is_drawn: bool,
    /// Takes the place of the waits.
    progress: Option<Progress>,
}

static LINE: Mutex<StatusLine> = Mutex::new(StatusLine {
    is_drawn: false,
    progress: None,
});

static WAITS: Waits = Waits::new(refresh);

/// Starts the thread, which most runs never need.
static THREAD: Once = Once::new();

/// Set while other output has not ended its line, which the status would overwrite.
static IS_LINE_IN_USE: AtomicBool = AtomicBool::new(false);

impl StatusLine {
    fn text(&self) -> Option<String> {
        let wait = WAITS.description(Instant::now());
        match &self.progress {
            Some(progress) => progress(wait),
            None => wait,
        }
    }

    fn draw(&mut self) {
        // A job in the background would overwrite the prompt of its shell.
        let is_in_background = tcgetpgrp(stderr()).is_ok_and(|foreground| foreground != getpgrp());
        if is_in_background || IS_LINE_IN_USE.load(Ordering::SeqCst) {
            return;
        }
        let Some(text) = self.text() else { return };

        let size = terminal_size::terminal_size_of(stderr());
        let width = size.map_or(DEFAULT_COLUMNS, |(width, _)| usize::from(width.0));
        let line = escape_control_characters(mask(&text).lines().next().unwrap_or_default());
        let line: String = line.chars().take(width.saturating_sub(1)).collect();

        // Turn wrapping off: a wrapped line cannot be erased, and truncating is unreliable with wide characters.
        write_stderr(&format!("{ERASE_LINE}\x1b[?7l{line}\x1b[?7h"));
        self.is_drawn = true;
    }

    fn erase(&mut self) {
        if std::mem::take(&mut self.is_drawn) {
            write_stderr(ERASE_LINE);
        }
    }
}

/// Returns whether stderr can show a status line.
fn has_terminal() -> bool {
    stderr().is_terminal() && !is_dumb_terminal()
}

/// Returns whether the output allows a status line. The reader of a pipe, such as `less`, may write to the same
/// terminal at any time.
fn is_available() -> bool {
    has_terminal() && (stdout().is_terminal() || is_stdout_a_file())
}

/// Returns whether nothing that is written to stdout can reach the terminal. That includes `/dev/null`.
fn is_stdout_a_file() -> bool {
    static IS_FILE: LazyLock<bool> = LazyLock::new(|| {
        let kind = fstat(stdout()).map(|status| SFlag::from_bits_truncate(status.st_mode) & SFlag::S_IFMT);
        matches!(kind, Ok(SFlag::S_IFCHR | SFlag::S_IFREG)) && !stdout().is_terminal()
    });
    *IS_FILE
}

/// Returns the list whose waits are shown; `None` if the output allows no status line.
pub(crate) fn waits() -> Option<&'static Waits> {
    if is_available() { Some(&WAITS) } else { None }
}

/// As [`waits`], for the REPL. Its prompt has the terminal, so a reader of stdout can only be one such as `tee`.
pub(crate) fn waits_at_prompt() -> Option<&'static Waits> {
    if has_terminal() { Some(&WAITS) } else { None }
}

/// Starts the thread if necessary, and erases a line that no longer applies.
fn refresh() {
    THREAD.call_once(|| {
        // Without the thread, the run only lacks its status line.
        let _ = spawn_detached("agencysh-status", || {
            loop {
                std::thread::sleep(REFRESH_INTERVAL);
                let _terminal = reserve_terminal();
                lock(&LINE).draw();
            }
        });
    });

    let mut line = lock(&LINE);
    if line.is_drawn && line.text().is_none() {
        line.erase();
    }
}

/// Calls `run`. Meanwhile the line shows the result of `progress`, which gets the description of a long wait.
pub(crate) fn with_progress<T>(
    progress: impl Fn(Option<String>) -> Option<String> + Send + 'static,
    run: impl FnOnce() -> T,
) -> T {
    if !is_available() {
        return run();
    }

    let former = lock(&LINE).progress.replace(Box::new(progress));
    refresh();
    let result = run();
    lock(&LINE).progress = former;
    refresh();
    result
}

/// Calls `prompt`, which uses the terminal itself, without a status line.
pub(crate) fn hidden<T>(prompt: impl FnOnce() -> T) -> T {
    erased_for(b"> ", || ());
    let result = prompt();
    IS_LINE_IN_USE.store(false, Ordering::SeqCst);
    result
}

/// As [`erased_for`], for bytes that go to stdout.
pub(super) fn erased_for_stdout<T>(bytes: &[u8], write: impl FnOnce() -> T) -> T {
    if is_stdout_a_file() {
        write()
    } else {
        erased_for(bytes, write)
    }
}

/// Erases the line, and calls `write` for these bytes before it is drawn again.
pub(super) fn erased_for<T>(bytes: &[u8], write: impl FnOnce() -> T) -> T {
    // Without a terminal, a write may block for good, so it must not hold a lock that other output needs.
    let mut line = if THREAD.is_completed() { Some(lock(&LINE)) } else { None };
    if let Some(line) = &mut line {
        line.erase();
    }
    if let Some(last) = bytes.last() {
        IS_LINE_IN_USE.store(*last != b'\n', Ordering::SeqCst);
    }
    write()
}
