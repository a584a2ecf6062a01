//! One connection: sends buffered output in one write, and checks the `RunControl` while it waits.
//!
//! A blocking read or write would not notice that the run was interrupted. So the socket has a short timeout, and each
//! call is repeated for as long as `current_request::remaining` succeeds. That function enforces the real time limits,
//! which is why the timeouts that ureq passes in are ignored. In a task, the wait takes place before the call instead.

use std::io::{ErrorKind, Read, Write};
use std::net::TcpStream;
use std::os::fd::{AsFd, AsRawFd};

use agencysh_os::POLL_INTERVAL;
use agencysh_os::fiber::{self, Clock};
use nix::errno::Errno;
use nix::poll::{PollFd, PollFlags};
use nix::sys::socket::{MsgFlags, recv};
use ureq::unversioned::transport::{Buffers, NextTimeout, Transport, TransportAdapter, time};

use super::buffers::{ConnectionBuffers, INPUT_BYTES, OUTPUT_BYTES};
use super::{HttpError, HttpPhase, UreqResult, current_request};

/// A connection of the pool.
#[derive(Debug)]
pub(super) struct PollingTransport {
    /// Also holds Unix sockets: the system calls are the same.
    socket: TcpStream,
    buffers: ConnectionBuffers,
    /// Output that is sent when the response is awaited, so that head and body of a small request are one write.
    output: Vec<u8>,
    /// True if a request was sent since the last [`Transport::is_open`].
    used: bool,
}

impl PollingTransport {
    pub(super) fn new(socket: TcpStream) -> std::io::Result<Self> {
        // The timeouts are short, so that the `RunControl` is checked between two system calls.
        socket.set_read_timeout(Some(POLL_INTERVAL))?;
        socket.set_write_timeout(Some(POLL_INTERVAL))?;
        Ok(Self {
            socket,
            buffers: ConnectionBuffers::new(),
            output: Vec::new(),
            used: false,
        })
    }

    /// The socket without our buffers, for the handshake with a proxy.
    pub(super) fn handshake_stream(&mut self) -> HandshakeStream<'_> {
        HandshakeStream(&self.socket)
    }

    /// Returns whether the connection is open and has no unread input: one system call.
    fn is_idle(&self) -> bool {
        let flags = MsgFlags::MSG_PEEK | MsgFlags::MSG_DONTWAIT;
        matches!(recv(self.socket.as_raw_fd(), &mut [0], flags), Err(Errno::EAGAIN))
    }

    /// Sends all buffered output. The buffer is empty afterwards, even if a write has failed.
    fn flush_output(&mut self) -> UreqResult<()> {
        self.used = true;
        let output = std::mem::take(&mut self.output);
        let mut rest = &output[..];
        while !rest.is_empty() {
            // With a slow reader, no single write ever times out.
            current_request::remaining(HttpPhase::Write).map_err(to_ureq_error)?;
            match write(&self.socket, rest) {
                Ok(0) => return Err(broken(HttpPhase::Write, ErrorKind::WriteZero.into())),
                Ok(written) => {
                    let received = None;
                    current_request::record_progress(received);
                    rest = &rest[written..];
                }
                Err(error) if is_poll_timeout(&error) => {}
                Err(error) => return Err(broken(HttpPhase::Write, error)),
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
        // A server may respond and close the connection before it has read the whole request. That response explains
        // the failed write better than the error does, so the error is returned only if there is nothing to read.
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
            match read(&self.socket, buffer) {
                Ok(amount) => {
                    current_request::record_progress(buffer[..amount].first().copied());
                    self.buffers.input_appended(amount);
                    return Ok(amount > 0);
                }
                Err(error) if is_poll_timeout(&error) => {}
                Err(error) => return Err(broken(HttpPhase::Read, error)),
            }
        }
    }

    /// ureq calls this twice per request: right after use, when there is nothing to check, and before reuse.
    fn is_open(&mut self) -> bool {
        let was_just_used = std::mem::take(&mut self.used);
        was_just_used || self.is_idle()
    }
}

/// A socket whose reads and writes count as a part of connecting.
pub(super) struct HandshakeStream<'a>(&'a TcpStream);

impl Read for HandshakeStream<'_> {
    fn read(&mut self, buffer: &mut [u8]) -> std::io::Result<usize> {
        while_connecting(|| read(self.0, buffer))
    }
}

impl Write for HandshakeStream<'_> {
    fn write(&mut self, bytes: &[u8]) -> std::io::Result<usize> {
        while_connecting(|| write(self.0, bytes))
    }

    fn flush(&mut self) -> std::io::Result<()> {
        Ok(())
    }
}

/// Reads from a socket. A task lets the others run until there is input.
fn read(mut socket: &TcpStream, buffer: &mut [u8]) -> std::io::Result<usize> {
    if fiber::can_switch(Clock::Real) && !is_ready(socket, PollFlags::POLLIN)? {
        return Err(ErrorKind::WouldBlock.into());
    }
    socket.read(buffer)
}

/// Writes to a socket. A task lets the others run while there is no room.
fn write(mut socket: &TcpStream, bytes: &[u8]) -> std::io::Result<usize> {
    if !fiber::can_switch(Clock::Real) {
        return socket.write(bytes);
    }

    socket.set_nonblocking(true)?;
    let written = socket.write(bytes);
    socket.set_nonblocking(false)?;
    if written.as_ref().is_err_and(is_poll_timeout) {
        is_ready(socket, PollFlags::POLLOUT)?;
    }
    written
}

fn is_ready(socket: &TcpStream, events: PollFlags) -> std::io::Result<bool> {
    Ok(fiber::poll(&mut [PollFd::new(socket.as_fd(), events)], POLL_INTERVAL)?)
}

/// Repeats a read or write until it completes, the time for connecting is over, or the run is stopped.
fn while_connecting(mut transfer: impl FnMut() -> std::io::Result<usize>) -> std::io::Result<usize> {
    loop {
        current_request::remaining(HttpPhase::Connect).map_err(std::io::Error::other)?;
        match transfer() {
            Err(error) if is_poll_timeout(&error) => {}
            result => return result,
        }
    }
}

/// Gives a transport the traits `Read` and `Write`.
pub(super) fn adapter<T: Transport>(transport: T) -> TransportAdapter<T> {
    TransportAdapter::new(transport, std::sync::Arc::new(time::Instant::now))
}

/// Returns whether only a single read or write has timed out, and not the request.
fn is_poll_timeout(error: &std::io::Error) -> bool {
    matches!(
        error.kind(),
        ErrorKind::WouldBlock | ErrorKind::TimedOut | ErrorKind::Interrupted
    )
}

/// Returns the error for an established connection that has failed during the current request.
pub(super) fn broken(phase: HttpPhase, source: std::io::Error) -> ureq::Error {
    to_ureq_error(HttpError::Broken {
        endpoint: current_request::endpoint_name(),
        phase,
        source,
    })
}

/// Wraps one of our errors, so that it can pass through ureq.
pub(super) fn to_ureq_error(error: HttpError) -> ureq::Error {
    ureq::Error::Other(Box::new(error))
}
