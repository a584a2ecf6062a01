//! `term`: formatted output, colours, terminal input.

use std::fmt::Display;
use std::io::{self, IsTerminal, Stdin};
use std::os::fd::AsFd;
use std::sync::{Arc, Mutex};
use std::time::Duration;

use agencysh_os::text::{TextError, decode_document, decode_stdin};
use agencysh_os::{POLL_INTERVAL, fiber};
use agencysh_runtime::check_room;
use agencysh_runtime::prelude::*;
use agencysh_runtime::printing::{escape_control_characters, escape_within_lines, format_value};
use agencysh_store::allocation::OutOfMemory;
use nix::errno::Errno;
use nix::poll::{PollFd, PollFlags};
use nix::sys::termios::{LocalFlags, SetArg, Termios, tcgetattr, tcsetattr};

use crate::kinds;
use crate::system::fs::reading::MAX_FILE_BYTES;

/// In the order of their ANSI codes, from [`FIRST_COLOR_CODE`] on.
const COLORS: &[&str] = &["black", "red", "green", "yellow", "blue", "magenta", "cyan", "white"];
const FIRST_COLOR_CODE: usize = 30;

/// Maximum size of the result of `poll_input`.
const MAX_POLLED_BYTES: usize = 1023;

/// Maximum size of a line. Lines are read bytewise, so more would take minutes.
const MAX_LINE_BYTES: usize = 16 << 20;

/// Bytes that `read_to_end` asks for at a time: the capacity of a pipe.
const BLOCK_BYTES: usize = 64 << 10;

fn unreadable(reason: impl Display) -> NativeError {
    let message = format!("cannot read the standard input: {reason}");
    NativeError::arango(kinds::TERM_UNREADABLE, ErrorCode::SysError, message)
}

fn invalid_input(problem: TextError) -> NativeError {
    NativeError::plain(kinds::TERM_INVALID_TEXT, format!("the standard input is {problem}"))
}

fn color_code(name: &str) -> Option<usize> {
    let index = COLORS.iter().position(|known| *known == name)?;
    Some(FIRST_COLOR_CODE + index)
}

/// Returns whether input or end of file is available within `timeout`.
fn is_ready(input: &Stdin, timeout: Duration) -> Result<bool> {
    // Another task could take a part of the line.
    let _pinned = fiber::pin();
    let mut watched = [PollFd::new(input.as_fd(), PollFlags::POLLIN)];
    fiber::poll(&mut watched, timeout).map_err(unreadable)
}

/// Waits for input until the deadline of the run, and returns the number of bytes that it has read: 0 at the end.
fn read_input(run: &Run, buffer: &mut [u8]) -> Result<usize> {
    let input = io::stdin();
    loop {
        run.control.check()?;
        if !is_ready(&input, POLL_INTERVAL)? {
            continue;
        }
        match nix::unistd::read(&input, buffer) {
            Err(Errno::EINTR | Errno::EAGAIN) => {}
            read => return read.map_err(unreadable),
        }
    }
}

/// Reads a line from the standard input until the deadline of the run; `None` at the end of the input.
///
/// # Errors
/// `term.unreadable` if the input cannot be read, and `term.invalid_text`. Also fails if the deadline passes.
pub fn next_line(run: &Run) -> Result<Option<String>> {
    let _typing = run.control.services().hide_waits();
    let mut line = String::new();
    // An invalid line is read to its end, or its rest would pass for the next line.
    let mut validity = Ok(());
    while !line.ends_with('\n') {
        if line.len() > MAX_LINE_BYTES {
            return Err(unreadable(format!("a line has more than {MAX_LINE_BYTES} bytes")));
        }

        // Read byte by byte without a buffer, so that the input after the line is left for the next reader.
        let mut byte = [0];
        let count = read_input(run, &mut byte)?;
        validity = validity.and(decode_stdin(&byte[..count], &mut line));
        if count == 0 {
            break;
        }
    }

    validity.map_err(invalid_input)?;
    if line.is_empty() {
        return Ok(None);
    }
    Ok(Some(without_line_end(line)))
}

/// Reads the standard input to its end, in blocks.
fn remaining_bytes(run: &Run) -> Result<Vec<u8>> {
    let _typing = run.control.services().hide_waits();
    let mut bytes = Vec::new();
    let mut block = vec![0; BLOCK_BYTES];
    loop {
        let count = read_input(run, &mut block)?;
        if count == 0 {
            check_room(run, bytes.len())?;
            return Ok(bytes);
        }
        if (bytes.len() + count) as u64 > MAX_FILE_BYTES {
            return Err(unreadable(format!("it has more than {MAX_FILE_BYTES} bytes")));
        }
        bytes.try_reserve(count).map_err(|_| OutOfMemory)?;
        bytes.extend_from_slice(&block[..count]);
    }
}

fn without_line_end(mut text: String) -> String {
    for end in ['\n', '\r'] {
        if text.ends_with(end) {
            text.pop();
        }
    }
    text
}

/// Disables the echo of the terminal until dropped.
///
/// `term::read_password` cannot use `rpassword`, which blocks until the line is complete: neither the deadline nor an
/// interrupt from another thread would end the wait.
struct EchoOff {
    before: Termios,
}

impl EchoOff {
    fn begin() -> Option<Self> {
        let input = io::stdin();
        if !input.is_terminal() {
            return None;
        }

        let before = tcgetattr(&input).ok()?;
        let mut silent = before.clone();
        silent.local_flags.remove(LocalFlags::ECHO);
        tcsetattr(&input, SetArg::TCSANOW, &silent).ok()?;
        Some(Self { before })
    }
}

impl Drop for EchoOff {
    fn drop(&mut self) {
        // This fails only when the terminal is gone.
        let _ = tcsetattr(io::stdin(), SetArg::TCSANOW, &self.before);
    }
}

#[natives("term")]
pub(crate) mod natives {
    /// Writes a string to the output, without a newline.
    ///
    /// `term::write(text: string) -> ()`
    ///
    /// arangosh equivalent: `SYS_OUTPUT`, `internal.output(text)`.
    ///
    /// ```rhai
    /// term::write("waiting for a leader ... ");
    /// agency::leader();
    /// term::write("done\n");
    /// ```
    fn write(run: &Run, text: &str) -> Result<()> {
        run.write(text);
        Ok(())
    }

    /// Writes a line to the standard error, separately from the output.
    ///
    /// `term::note(text: string) -> ()`
    ///
    /// arangosh equivalent: `internal.printErr(text)`, `console.error(text)`.
    ///
    /// ```rhai
    /// term::note("no jobs are pending");
    /// ```
    fn note(run: &Run, text: &str) -> Result<()> {
        run.note(text);
        Ok(())
    }

    /// Escapes line breaks and other control characters, so that data cannot inject a line or control the terminal.
    ///
    /// `term::escape(text: string, keep_lines?: boolean) -> string`
    ///
    /// The escape sequences are those of JSON, so JSON keeps its meaning. With `keep_lines`, line feeds and tabs stay.
    ///
    /// ```rhai
    /// assert::equal(term::escape("a\nb\x1b[2J"), "a\\nb\\u001b[2J");
    /// assert::equal(term::escape("a\nb\r", true), "a\nb\\r");
    /// ```
    fn escape(text: &str, keep_lines: Option<bool>) -> Result<String> {
        if keep_lines.unwrap_or_default() {
            return Ok(escape_within_lines(text));
        }
        Ok(escape_control_characters(text))
    }

    /// Formats an array of maps as a table.
    ///
    /// `term::table(rows: array, columns?: array) -> string`
    ///
    /// `columns` are the members to show, in this order; by default those of the first row. Returns one line for the
    /// header and one per row, without a newline at the end. Values other than strings are written as `term::compact`
    /// does.
    /// Errors: `argument.type` (number 10) when a row is not a map.
    ///
    /// ```rhai
    /// let rows = [#{ name: "orders", shards: 3 }, #{ name: "invoices", shards: 12 }];
    /// print(term::table(rows, ["name", "shards"]));
    /// ```
    fn table(rows: Array, columns: Option<Array>) -> Result<String> {
        let columns = columns.map(|columns| columns.iter().map(ToString::to_string).collect());
        crate::table(&rows, columns)
    }

    /// Formats a value on several lines, indented by two spaces per level.
    ///
    /// `term::pretty(value: any) -> string`
    ///
    /// arangosh equivalent: `internal.inspect(value)`.
    ///
    /// ```rhai
    /// assert::equal(term::pretty([1]), "[ \n  1 \n]");
    /// ```
    fn pretty(run: &Run, value: Ordered) -> Result<String> {
        let is_pretty = true;
        format_value(run, &value.0, is_pretty)
    }

    /// Formats a value on one line.
    ///
    /// `term::compact(value: any) -> string`
    ///
    /// arangosh equivalent: `internal.inspect(value, {prettyPrint: false})`.
    ///
    /// ```rhai
    /// assert::equal(term::compact(#{ a: 1, b: [1, "x"] }), `{ "a" : 1, "b" : [ 1, "x" ] }`);
    /// ```
    fn compact(run: &Run, value: Ordered) -> Result<String> {
        let is_pretty = false;
        format_value(run, &value.0, is_pretty)
    }

    /// Returns the escape sequence of a colour.
    ///
    /// `term::color(name: string) -> string`
    ///
    /// `name` is `red`, `green`, `yellow`, `blue`, `magenta`, `cyan`, `white` or `black`, each also with the prefix
    /// `bold_`; or `bright`, `blink`, `reset`. Returns `""` unless colours are enabled.
    /// Errors: `argument.invalid` for another name.
    /// arangosh equivalent: `COLORS`, `internal.COLORS.COLOR_RED`.
    ///
    /// ```rhai
    /// print(term::color("red") + "FAILED" + term::color("reset"));
    /// ```
    fn color(run: &Run, name: &str) -> Result<String> {
        let code = match name {
            "reset" => "0".to_owned(),
            "bright" => "1".to_owned(),
            "blink" => "5".to_owned(),
            name => match (name.strip_prefix("bold_").and_then(color_code), color_code(name)) {
                (Some(number), _) => format!("1;{number}"),
                (_, Some(number)) => number.to_string(),
                _ => bail!("unknown colour '{name}'"),
            },
        };

        let enabled = *lock(&run.color);
        Ok(if enabled {
            format!("\x1b[{code}m")
        } else {
            String::new()
        })
    }

    /// Returns whether the standard output is a terminal.
    ///
    /// `term::is_tty() -> boolean`
    ///
    /// arangosh equivalent: `SYS_IS_A_TTY`, `internal.isATTy()`.
    ///
    /// ```rhai
    /// term::set_color(term::is_tty());
    /// ```
    fn is_tty() -> Result<bool> {
        Ok(std::io::stdout().is_terminal())
    }

    /// Returns the number of rows and columns of the terminal.
    ///
    /// `term::size() -> array`
    ///
    /// 24 and 80 without a terminal.
    /// arangosh equivalent: `SYS_TERMINAL_SIZE`, `internal.terminalSize()`.
    ///
    /// ```rhai
    /// let columns = term::size()[1];
    /// print(`the terminal has ${columns} columns`);
    /// ```
    fn size() -> Result<Array> {
        let size = terminal_size::terminal_size();
        let (columns, rows) = size.map_or((80, 24), |(width, height)| (width.0, height.0));
        Ok(vec![INT::from(rows).into(), INT::from(columns).into()])
    }

    /// Reads a line from the standard input, without its newline.
    ///
    /// `term::read_line(prompt?: string) -> string | ()`
    ///
    /// `prompt` is written to the output first. Returns `()` at the end of the input. The input is decoded as by
    /// `fs::read`, and what follows the line stays unread.
    /// Errors: `term.invalid_text`; `deadline.script` (number 36); `term.unreadable` (number 2); `permission.files`
    /// (number 11).
    /// arangosh equivalent: `SYS_GETLINE`, `console.getline()`.
    ///
    /// ```rhai
    /// fn confirm(question) {
    ///     term::read_line(`${question} [y/N] `) == "y"
    /// }
    /// ```
    fn read_line(run: &Run, prompt: Option<&str>) -> Result<Dynamic> {
        run.require(Permission::Files)?;
        run.write(prompt.unwrap_or_default());
        Ok(next_line(run)?.map_or(Dynamic::UNIT, Into::into))
    }

    /// Reads the whole standard input, at most 1073741824 bytes.
    ///
    /// `term::read_to_end() -> string`
    ///
    /// The lines are separated by line feeds, and the last one has none.
    /// Internal: the commands for keys use it.
    /// Errors: those of `term::read_line`.
    ///
    /// ```rhai
    /// fn piped_value() {
    ///     json::parse(term::read_to_end())
    /// }
    /// ```
    fn read_to_end(run: &Run) -> Result<String> {
        run.require(Permission::Files)?;
        let text = decode_document(remaining_bytes(run)?).map_err(invalid_input)?;
        Ok(without_line_end(text.replace("\r\n", "\n")))
    }

    /// Reads a line from the standard input without echoing it.
    ///
    /// `term::read_password(prompt: string) -> string`
    ///
    /// `prompt` is written to the output first. Returns `""` at the end of the input.
    /// Errors: `term.invalid_text`; `deadline.script` (number 36); `term.unreadable` (number 2); `permission.files`
    /// (number 11).
    ///
    /// ```rhai
    /// fn log_in(endpoint, user) {
    ///     arango::reconnect(endpoint, #{ username: user, password: term::read_password("password: ") })
    /// }
    /// ```
    fn read_password(run: &Run, prompt: &str) -> Result<String> {
        run.require(Permission::Files)?;
        run.write(prompt);
        let _echo_off = EchoOff::begin();
        let password = next_line(run)?.unwrap_or_default();
        // The newline that the user typed was not echoed.
        run.write("\n");
        agencysh_logging::secrets::remember(&password);
        Ok(password)
    }

    /// Returns available input without waiting.
    ///
    /// `term::poll_input() -> string`
    ///
    /// At most 1023 bytes; `""` when there is none.
    /// Errors: `term.invalid_text`; `term.unreadable` (number 2); `permission.files` (number 11).
    /// arangosh equivalent: `SYS_POLLSTDIN`, `internal.pollStdin()`, which returned 0 without input.
    ///
    /// ```rhai
    /// fn wants_to_quit() {
    ///     "q" in term::poll_input()
    /// }
    /// ```
    fn poll_input(run: &Run) -> Result<String> {
        run.require(Permission::Files)?;
        let input = io::stdin();
        if !is_ready(&input, Duration::ZERO)? {
            return Ok(String::new());
        }

        let mut bytes = [0; MAX_POLLED_BYTES];
        let count = nix::unistd::read(&input, &mut bytes).map_err(unreadable)?;
        let mut text = String::new();
        decode_stdin(&bytes[..count], &mut text).map_err(invalid_input)?;
        Ok(text)
    }

    /// Sets whether `print` formats values on several lines.
    ///
    /// `term::set_pretty(enabled: boolean) -> ()`
    ///
    /// arangosh equivalent: `start_pretty_print()`, `stop_pretty_print()`.
    ///
    /// ```rhai
    /// term::set_pretty(true);
    /// assert::equal(term::capture(|| print([1])), "[ \n  1 \n]\n");
    /// ```
    fn set_pretty(run: &Run, enabled: bool) -> Result<()> {
        *lock(&run.pretty) = enabled;
        Ok(())
    }

    /// Enables or disables colours.
    ///
    /// `term::set_color(enabled: boolean) -> ()`
    ///
    /// arangosh equivalent: `start_color_print()`, `stop_color_print()`.
    ///
    /// ```rhai
    /// term::set_color(false);
    /// assert::equal(term::color("red"), "");
    /// ```
    fn set_color(run: &Run, enabled: bool) -> Result<()> {
        *lock(&run.color) = enabled;
        Ok(())
    }

    /// Calls a function and returns its output.
    ///
    /// `term::capture(f: function) -> string`
    ///
    /// The output is restored even after an error.
    /// Errors: those of `f`.
    /// arangosh equivalent: `internal.startCaptureMode()`, `internal.stopCaptureMode()`.
    ///
    /// ```rhai
    /// assert::equal(term::capture(|| print("a", 1)), "a 1\n");
    /// ```
    fn capture(ctx: &Call, run: &Run, f: FnPtr) -> Result<String> {
        let text = Arc::new(Mutex::new(String::new()));
        let collect = Arc::clone(&text);
        let before = run.replace_output(Arc::new(move |part: &str| lock(&collect).push_str(part)));
        let outcome = f.call_within_context::<Dynamic>(ctx, ());
        run.replace_output(before);

        // An error is raised only now that the output is restored. The function's value is not needed.
        drop(outcome?);
        let text = lock(&text).clone();
        Ok(text)
    }
}
