//! One connection: sends buffered output in one write, and checks the `RunControl` while it waits.

use std::io::{ErrorKind, Read, Write};
use std::net::TcpStream;
use std::os::fd::AsRawFd;

use agencysh_os::POLL_INTERVAL;
use nix::errno::Errno;
use nix::sys::socket::{MsgFlags, recv};
use ureq::unversioned::transport::{Buffers, LazyBuffers, NextTimeout, Transport};

use super::{HttpError, HttpPhase, UreqResult, current_request};

/// Size of the input buffer, which limits the length of the response's head.
pub(super) const INPUT_BYTES: usize = 128 * 1024;

/// Output from this size on is sent before the end of the request.
pub(super) const OUTPUT_BYTES: usize = 64 * 1024;

/// A connection of the pool.
#[derive(Debug)]
pub(super) struct PollingTransport {
    /// Also holds Unix sockets: the system calls are the same.
    socket: TcpStream,
    buffers: LazyBuffers,
    /// Output that is sent when the response is awaited, so that head and body of a request are one write.
    output: Vec<u8>,
    /// True if a request was sent since the last [`Transport::is_open`].
    used: bool,
}

impl PollingTransport {
    pub(super) fn new(socket: TcpStream) -> std::io::Result<Self> {
        // The timeouts are short, so that the `RunControl` is checked between two system calls.
        socket.set_read_timeout(Some(POLL_INTERVAL))?;
        socket.set_write_timeout(Some(POLL_INTERVAL))?;
        let buffers = LazyBuffers::new(INPUT_BYTES, OUTPUT_BYTES);
        Ok(Self {
            socket,
            buffers,
            output: Vec::new(),
            used: false,
        })
    }

    /// Returns whether the connection is open and has no unread input: one system call.
    fn is_idle(&self) -> bool {
        let flags = MsgFlags::MSG_PEEK | MsgFlags::MSG_DONTWAIT;
        matches!(recv(self.socket.as_raw_fd(), &mut [0], flags), Err(Errno::EAGAIN))
    }

    fn flush_output(&mut self) -> UreqResult<()> {
        self.used = true;
        let output = std::mem::take(&mut self.output);
        let mut rest = &output[..];
        while !rest.is_empty() {
            // With a slow reader, no single write ever times out.
            current_request::remaining(HttpPhase::Write).map_err(to_ureq_error)?;
            match self.socket.write(rest) {
                Ok(0) => return Err(broken(HttpPhase::Write, ErrorKind::WriteZero.into())),
                Ok(written) => rest = &rest[written..],
                Err(error) => ignore_poll_timeout(error, HttpPhase::Write)?,
            }
        }

        Ok(())
    }
}

impl Transport for PollingTransport {
    fn buffers(&mut self) -> &mut dyn Buffers {
        &mut self.buffers
    }

    fn transmit_output(&mut self, amount: usize, _: NextTimeout) -> UreqResult<()> {
        self.output.extend_from_slice(&self.buffers.output()[..amount]);
        if self.output.len() >= OUTPUT_BYTES {
            self.flush_output()?;
        }
        Ok(())
    }

    fn await_input(&mut self, _: NextTimeout) -> UreqResult<bool> {
        // An early response explains a failed write better than the error.
        if !self.output.is_empty()
            && let Err(error) = self.flush_output()
            && self.is_idle()
        {
            return Err(error);
        }

        if self.buffers.input().len() >= INPUT_BYTES {
            return Err(to_ureq_error(HttpError::Protocol {
                endpoint: current_request::endpoint_name(),
                reason: format!("no end of line within {INPUT_BYTES} bytes"),
            }));
        }

        loop {
            // With a slow sender, no single read ever times out.
            current_request::remaining(HttpPhase::Read).map_err(to_ureq_error)?;
            let buffer = self.buffers.input_append_buf();
            match self.socket.read(buffer) {
                Ok(amount) => {
                    if let Some(first) = buffer[..amount].first() {
                        current_request::record_first_byte(*first);
                    }
                    self.buffers.input_appended(amount);
                    return Ok(amount > 0);
                }
                Err(error) => ignore_poll_timeout(error, HttpPhase::Read)?,
            }
        }
    }

    /// ureq calls this twice per request: right after use, when there is nothing to check, and before reuse.
    fn is_open(&mut self) -> bool {
        std::mem::take(&mut self.used) || self.is_idle()
    }
}

/// Returns any error but the timeout of a single read or write.
fn ignore_poll_timeout(error: std::io::Error, phase: HttpPhase) -> UreqResult<()> {
    match error.kind() {
        ErrorKind::WouldBlock | ErrorKind::TimedOut | ErrorKind::Interrupted => Ok(()),
        _ => Err(broken(phase, error)),
    }
}

pub(super) fn broken(phase: HttpPhase, source: std::io::Error) -> ureq::Error {
    to_ureq_error(HttpError::Broken {
        endpoint: current_request::endpoint_name(),
        phase,
        source,
    })
}

pub(super) fn to_ureq_error(error: HttpError) -> ureq::Error {
    ureq::Error::Other(Box::new(error))
}
