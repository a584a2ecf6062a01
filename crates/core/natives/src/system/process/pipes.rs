//! The pipes between a script and its children.

use std::io::{ErrorKind, PipeReader, PipeWriter, Read, Write};
use std::os::fd::AsFd;

use agencysh_os::{POLL_INTERVAL, fiber};
use agencysh_runtime::argument::bytes;
use agencysh_runtime::prelude::*;
use nix::poll::{PollFd, PollFlags};

use super::{Children, with_pid};
use crate::kinds;

/// As in arangosh's `readPipe`.
const DEFAULT_READ_BYTES: INT = 1023;
const MAX_READ_BYTES: INT = 64 << 20;

/// Length of the longest character in UTF-8.
const MAX_CHARACTER_BYTES: usize = 4;

/// The largest capacity of a pipe on Linux.
pub(super) const MAX_PIPE_CAPACITY: usize = 1 << 20;

/// Our end of a child's output.
#[derive(Debug)]
pub(super) struct OutputPipe {
    /// Non-blocking; `None` after the end of the output.
    pub(super) pipe: Option<PipeReader>,
    /// Read, but not yet returned to the script.
    pub(super) bytes: Vec<u8>,
}

impl OutputPipe {
    /// Buffers the remaining output of a child that has ended and closes the pipe.
    pub(super) fn drain(&mut self) {
        let Some(pipe) = &self.pipe else { return };
        let has_ended = read_available(pipe, &mut self.bytes, MAX_PIPE_CAPACITY);
        // The child's own children may still write to the pipe.
        if has_ended {
            self.pipe = None;
        }
    }

    /// Takes `max` bytes, and up to three more to complete a character. Returns `None` while fewer are buffered
    /// and the output has not ended.
    fn take(&mut self, max: usize) -> Option<String> {
        let length = match self.bytes.get(..max) {
            Some(first) => max + missing_utf8_bytes(first),
            None => max,
        };
        if self.bytes.len() < length && self.pipe.is_some() {
            return None;
        }

        let rest = self.bytes.split_off(length.min(self.bytes.len()));
        let bytes = std::mem::replace(&mut self.bytes, rest);
        Some(String::from_utf8_lossy(&bytes).into_owned())
    }

    /// Reads the available bytes. If there are none, returns a copy of the pipe, on which to wait without the lock.
    fn fill(&mut self, max: usize) -> Option<std::io::Result<PipeReader>> {
        let pipe = self.pipe.as_ref()?;
        let before = self.bytes.len();
        // More bytes may be needed to complete the last character.
        let wanted = (max + MAX_CHARACTER_BYTES)
            .saturating_sub(before)
            .max(MAX_CHARACTER_BYTES);
        if read_available(pipe, &mut self.bytes, wanted) {
            self.pipe = None;
        } else if self.bytes.len() == before {
            return Some(pipe.try_clone());
        }
        None
    }
}

/// Reads what a pipe holds, at most `max` bytes. Returns whether it has ended.
pub(super) fn read_available(pipe: &PipeReader, bytes: &mut Vec<u8>, max: usize) -> bool {
    match pipe.take(max as u64).read_to_end(bytes) {
        // An empty pipe that is still open gives `WouldBlock`, so a short read without an error is the end.
        Ok(count) => count < max,
        Err(error) => error.kind() != ErrorKind::WouldBlock,
    }
}

/// Number of bytes that the last character of `text` lacks.
fn missing_utf8_bytes(text: &[u8]) -> usize {
    for (index, byte) in text.iter().rev().take(MAX_CHARACTER_BYTES).enumerate() {
        // The first byte of a character states its length; 0x80 to 0xbf are continuation bytes.
        let length = match byte {
            0x80..=0xbf => continue,
            0xc0..=0xdf => 2,
            0xe0..=0xef => 3,
            0xf0..=0xf7 => 4,
            _ => 1,
        };
        return usize::saturating_sub(length, index + 1);
    }
    0
}

/// Waits until a pipe is ready, at most [`POLL_INTERVAL`].
fn poll_pipe(pipe: &impl AsFd, events: PollFlags) {
    // The next read or write shows the result.
    let _ = fiber::poll(&mut [PollFd::new(pipe.as_fd(), events)], POLL_INTERVAL);
}

fn no_pipe(pid: INT) -> NativeError {
    let message = format!("there is no such pipe of a process {pid} that this run has started");
    NativeError::arango(kinds::PROCESS_NO_PIPE, ErrorCode::ArangoDataSourceNotFound, message).with_context("pid", pid)
}

/// Writes what fits into a non-blocking pipe and returns the number of bytes; `None` without a reader.
pub(super) fn write_available(mut pipe: &PipeWriter, bytes: &[u8]) -> Option<usize> {
    match pipe.write(bytes) {
        Ok(count) => Some(count),
        Err(error) if matches!(error.kind(), ErrorKind::WouldBlock | ErrorKind::Interrupted) => Some(0),
        // EPIPE is the only other error of a write to an open pipe
        Err(_) => None,
    }
}

#[natives("process")]
pub(crate) mod natives {
    /// Reads output of a child process.
    ///
    /// `process::read_pipe(pid: integer, max?: integer) -> string`
    ///
    /// The child must have been started with `stdout` or `stderr` "pipe". Waits until `max` bytes (1023 by default, at
    /// most 64 MiB) are available or the output ends; at the end it returns the remaining bytes, and later calls return
    /// an empty string. Characters are never split, and invalid UTF-8 is replaced.
    /// Errors: `process.no_pipe` (1203); `argument.invalid` (10); `deadline.script` (36), after which the next call
    /// continues; `permission.processes` (11).
    /// arangosh equivalent: `SYS_READPIPE`, `fs.readPipe(pid)`.
    ///
    /// ```rhai
    /// let child = process::start("echo", ["hello"], #{ stdout: "pipe" });
    /// assert::equal(process::read_pipe(child.pid), "hello\n");
    /// // the end of the output
    /// assert::equal(process::read_pipe(child.pid), "");
    /// ```
    fn read_pipe(run: &Run, pid: INT, max: Option<INT>) -> Result<String> {
        run.require(Permission::Processes)?;
        run.control.check().map_err(with_pid(pid))?;
        let max = integer_in_range(max.unwrap_or(DEFAULT_READ_BYTES), 1, MAX_READ_BYTES, "max")?;
        let children = run.extension::<Children>();
        let output = children.with_child(pid, |child| child.output.clone()).flatten();
        let output = output.ok_or_else(|| no_pipe(pid))?;

        loop {
            if let Some(text) = lock(&output).take(max) {
                return Ok(text);
            }
            children.check_wait(&run.control, pid).map_err(with_pid(pid))?;
            let empty_pipe = lock(&output).fill(max);
            match empty_pipe {
                Some(Ok(pipe)) => poll_pipe(&pipe, PollFlags::POLLIN),
                Some(Err(_)) => fiber::sleep(POLL_INTERVAL),
                None => {}
            }
        }
    }

    /// Writes to the stdin of a child process.
    ///
    /// `process::write_pipe(pid: integer, text: string | blob) -> boolean`
    ///
    /// The child must have been started with `stdin` "pipe". Waits until everything is written; returns false when the
    /// child no longer reads.
    /// Errors: `process.no_pipe` (1203); `deadline.script` (36), after which a part may have been written;
    /// `argument.type` (10); `permission.processes` (11).
    /// arangosh equivalent: `SYS_WRITEPIPE`, `fs.writePipe(pid, text)`.
    ///
    /// ```rhai
    /// let child = process::start("cat", [], #{ stdin: "pipe", stdout: "pipe" });
    /// assert(process::write_pipe(child.pid, "hello"));
    /// process::close_pipe(child.pid, "write");
    /// assert::equal(process::read_pipe(child.pid), "hello");
    /// ```
    fn write_pipe(run: &Run, pid: INT, text: Dynamic) -> Result<bool> {
        run.require(Permission::Processes)?;
        run.control.check().map_err(with_pid(pid))?;
        let bytes = bytes(&text, "text")?;

        let children = run.extension::<Children>();
        let stdin = match children.with_child(pid, |child| (child.stdin.clone(), child.state.has_ended())) {
            Some((Some(stdin), _)) => stdin,
            // The pipe was closed when the child ended.
            Some((None, true)) => return Ok(false),
            _ => return Err(no_pipe(pid)),
        };

        let mut remaining = bytes.as_slice();
        while !remaining.is_empty() {
            children.check_wait(&run.control, pid).map_err(with_pid(pid))?;
            match write_available(&stdin, remaining) {
                Some(0) => poll_pipe(&*stdin, PollFlags::POLLOUT),
                Some(count) => remaining = &remaining[count..],
                None => return Ok(false),
            }
        }

        Ok(true)
    }

    /// Closes the pipe to or from a child process.
    ///
    /// `process::close_pipe(pid: integer, side: string) -> ()`
    ///
    /// `side` is "write" for the child's stdin, which then reaches EOF, or "read" for its output. It is not an error if
    /// the pipe is already closed.
    /// Errors: `process.no_pipe` (1203) for an unknown child; `argument.invalid` (10) for another side;
    /// `permission.processes` (11).
    /// arangosh equivalent: `SYS_CLOSEPIPE`, `fs.closePipe(pid, read)`.
    ///
    /// ```rhai
    /// let child = process::start("cat", [], #{ stdin: "pipe" });
    /// process::close_pipe(child.pid, "write");
    /// assert::equal(process::status(child.pid, #{ wait: true }).exit, 0);
    /// ```
    fn close_pipe(run: &Run, pid: INT, side: &str) -> Result<()> {
        run.require(Permission::Processes)?;
        let children = run.extension::<Children>();
        let closed = match side {
            "read" => children.with_child(pid, |child| child.output = None),
            "write" => children.with_child(pid, |child| child.stdin = None),
            _ => bail!("the side must be \"read\" or \"write\", not \"{side}\""),
        };
        closed.ok_or_else(|| no_pipe(pid))
    }
}

#[cfg(test)]
mod tests {
    use super::missing_utf8_bytes;

    #[test]
    fn a_cut_character_lacks_bytes() {
        for (text, missing) in [
            (&b"abc"[..], 0),
            ("ü".as_bytes(), 0),
            (&"ü".as_bytes()[..1], 1),
            (&"a€".as_bytes()[..2], 2),
            (&"a€".as_bytes()[..3], 1),
            (&"😀".as_bytes()[..1], 3),
            (b"\x80\x80\x80\x80\x80", 0),
            (b"", 0),
        ] {
            assert_eq!(missing_utf8_bytes(text), missing, "{text:?}");
        }
    }
}
