//! The ports of arangosh's `SYS_*` and `FS_*` functions: files, the network, processes, time, randomness and
//! cryptography. `command_line` is the part of `env` that parses the arguments of a script.
//!
//! The doc comment of each function names its equivalent in arangosh, so a search for `SYS_DOWNLOAD` finds its port.

pub mod command_line;
pub(crate) mod crypto;
pub mod env;
pub mod fs;
pub(crate) mod http;
pub(crate) mod jwt;
pub mod log;
pub(crate) mod net;
pub(crate) mod process;
pub(crate) mod random;
pub(crate) mod term;
pub(crate) mod time;
pub mod wait;

use std::time::Duration;

use nix::errno::Errno;
use nix::poll::{PollFd, PollTimeout, poll};

/// Waits until one of `files` is ready. Returns false when the timeout passes or a signal arrives first.
fn poll_files(files: &mut [PollFd<'_>], timeout: Duration) -> nix::Result<bool> {
    let timeout = PollTimeout::try_from(timeout).unwrap_or(PollTimeout::ZERO);
    match poll(files, timeout) {
        Err(Errno::EINTR) => Ok(false),
        polled => polled.map(|ready| ready > 0),
    }
}
