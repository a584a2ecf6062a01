//! Writes to stdout and stderr, whose reader may have stopped reading, as a pager does.
//!
//! A blocked `write` cannot be interrupted, and the streams must not be made non-blocking, because other programs share
//! them. So each write first waits until the stream has room, and is small enough to fit.

use std::io::{self, ErrorKind, IsTerminal};
use std::os::fd::AsFd;
use std::time::{Duration, Instant};

use nix::errno::Errno;
use nix::libc::PIPE_BUF;
use nix::poll::{PollFd, PollFlags, poll};

use crate::console::interrupt;

/// The time that a reader gets to make room once the run has to end.
const STALL_TIMEOUT: Duration = Duration::from_millis(500);
/// A terminal may be behind a slow connection, and giving it up would end a REPL session.
const TERMINAL_STALL_TIMEOUT: Duration = Duration::from_secs(10);
const POLL_MILLISECONDS: u8 = 50;

/// Writes all bytes. Fails with [`ErrorKind::TimedOut`] if the stream stays full although the run has to end.
pub(crate) fn write_all(stream: impl AsFd, mut bytes: &[u8]) -> io::Result<()> {
    while !bytes.is_empty() {
        wait_for_room(&stream)?;
        match nix::unistd::write(&stream, &bytes[..bytes.len().min(PIPE_BUF)]) {
            Ok(written) => bytes = &bytes[written..],
            Err(Errno::EINTR | Errno::EAGAIN) => {}
            Err(error) => return Err(error.into()),
        }
    }
    Ok(())
}

/// Waits until a write would not block. The reader may take any time while the run goes on; the stall timeout only
/// begins once a signal has come or the deadline has passed.
fn wait_for_room(stream: &impl AsFd) -> io::Result<()> {
    let mut ending_since = None;
    loop {
        let ready = poll(
            &mut [PollFd::new(stream.as_fd(), PollFlags::POLLOUT)],
            POLL_MILLISECONDS,
        );
        // If the stream has an error, the write reports it.
        let may_be_full = matches!(ready, Ok(0) | Err(Errno::EINTR));
        if !may_be_full {
            return Ok(());
        }
        if interrupt::pending_exit().is_none() {
            continue;
        }

        let timeout = if stream.as_fd().is_terminal() {
            TERMINAL_STALL_TIMEOUT
        } else {
            STALL_TIMEOUT
        };
        let since = ending_since.get_or_insert_with(Instant::now);
        if since.elapsed() >= timeout {
            return Err(ErrorKind::TimedOut.into());
        }
    }
}
