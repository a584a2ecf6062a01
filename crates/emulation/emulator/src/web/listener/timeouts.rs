//! Timeouts for clients that send request headers or bodies, or receive responses, too slowly.
//!
//! `LimitedBody` watches the body of one request. `TimeoutStream` wraps the socket, and watches request headers and
//! responses. It does not parse HTTP: it knows that headers are complete when the connection's request count rises.
//!
//! tower-http's timeouts serve a different purpose. They see neither request headers nor the socket, and limit the
//! pause between two parts of a body, or its total time. Here the limit is a minimum rate; see [`StallTimeout`].

use std::io;
use std::os::fd::AsRawFd;
use std::pin::Pin;
use std::sync::Arc;
use std::task::{Context, Poll, ready};
use std::time::Duration;

use axum::body::Bytes;
use hyper::body::{Body, Frame, Incoming, SizeHint};
use nix::sys::socket::{Shutdown, shutdown};
use tokio::io::{AsyncRead, AsyncWrite, ReadBuf};
use tokio::net::TcpStream;
use tokio::time::{Instant, Sleep, sleep, sleep_until};
use tokio_rustls::server::TlsStream;

use crate::web::{ServerLimits, TrackedConnection};

/// First bytes of an HTTP/2 connection.
const HTTP2_PREFACE: &[u8] = b"PRI ";

/// Time for reading further data after the response to a request whose body was not read. Without that,
/// the operating system would reset the connection, and the client might lose the response.
const LINGER_TIMEOUT: Duration = Duration::from_secs(2);

/// Reason why a body is incomplete.
#[derive(Debug, thiserror::Error)]
pub(crate) enum BodyError {
    #[error("timeout while reading the request body")]
    Timeout,
    #[error("the connection failed while reading the request body")]
    Connection(#[source] hyper::Error),
}

impl BodyError {
    /// Returns whether an error was caused by [`BodyError::Timeout`].
    pub(crate) fn is_timeout(error: &(dyn std::error::Error + 'static)) -> bool {
        std::iter::successors(Some(error), |error| error.source())
            .any(|error| matches!(error.downcast_ref(), Some(Self::Timeout)))
    }
}

/// A request body that fails when the client sends it too slowly.
pub(super) struct LimitedBody {
    body: Incoming,
    timeout: StallTimeout,
    /// Set until the body is complete.
    connection: Option<Arc<TrackedConnection>>,
}

impl LimitedBody {
    pub(super) fn new(body: Incoming, connection: &Arc<TrackedConnection>, limits: &ServerLimits) -> Self {
        let connection = if body.is_end_stream() {
            None
        } else {
            connection.begin_body();
            Some(Arc::clone(connection))
        };
        Self {
            body,
            timeout: StallTimeout::new(limits),
            connection,
        }
    }

    /// Tells the connection how the body has ended. Only the first call counts, so `drop` cannot undo a completion.
    fn end(&mut self, is_complete: bool) {
        if let Some(connection) = self.connection.take() {
            connection.end_body(is_complete);
        }
    }
}

impl Drop for LimitedBody {
    fn drop(&mut self) {
        let is_complete = false;
        self.end(is_complete);
    }
}

impl Body for LimitedBody {
    type Data = Bytes;
    type Error = BodyError;

    fn poll_frame(self: Pin<&mut Self>, context: &mut Context<'_>) -> Poll<Option<Result<Frame<Bytes>, BodyError>>> {
        let this = self.get_mut();
        let Poll::Ready(frame) = Pin::new(&mut this.body).poll_frame(context) else {
            ready!(this.timeout.poll_expired(context));
            return Poll::Ready(Some(Err(BodyError::Timeout)));
        };

        if let Some(Ok(frame)) = &frame {
            this.timeout.record_transfer(frame.data_ref().map_or(0, Bytes::len));
        }

        let is_complete = match &frame {
            None => true,
            Some(Ok(_)) => this.body.is_end_stream(),
            Some(Err(_)) => false,
        };
        if is_complete {
            this.end(is_complete);
        }

        Poll::Ready(frame.map(|frame| frame.map_err(BodyError::Connection)))
    }

    fn is_end_stream(&self) -> bool {
        self.body.is_end_stream()
    }

    fn size_hint(&self) -> SizeHint {
        self.body.size_hint()
    }
}

/// A time budget: waiting uses it up, and each transferred byte extends it. A limit on the time between two bytes would
/// not work: a client that sends one byte per second would never reach it, and never finish.
#[derive(Debug)]
pub(super) struct StallTimeout {
    /// The initial budget, and its upper limit: a fast start does not earn a longer stall.
    max: Duration,
    bytes_per_second: u32,
    remaining: Duration,
    waiting_since: Option<Instant>,
    timer: Option<Pin<Box<Sleep>>>,
}

impl StallTimeout {
    pub(super) fn new(limits: &ServerLimits) -> Self {
        Self {
            max: limits.stall_timeout,
            bytes_per_second: limits.min_bytes_per_second.max(1),
            remaining: limits.stall_timeout,
            waiting_since: None,
            timer: None,
        }
    }

    /// Starts to wait, unless it waits already, and returns the deadline for the next byte.
    fn deadline(&mut self, now: Instant) -> Instant {
        *self.waiting_since.get_or_insert(now) + self.remaining
    }

    /// Ends a wait: subtracts its duration from the budget, and adds the time that `bytes` may take.
    fn record_transfer_at(&mut self, bytes: usize, now: Instant) {
        let waited = self.waiting_since.take().map_or(Duration::ZERO, |since| now - since);
        let bytes = u32::try_from(bytes).unwrap_or(u32::MAX);
        let gained = Duration::from_secs(1) * bytes / self.bytes_per_second;
        self.remaining = (self.remaining.saturating_sub(waited) + gained).min(self.max);
        self.timer = None;
    }

    /// Extends the timeout after a transfer.
    pub(super) fn record_transfer(&mut self, bytes: usize) {
        self.record_transfer_at(bytes, Instant::now());
    }

    /// Called while no byte can be transferred; ready after the deadline.
    pub(super) fn poll_expired(&mut self, context: &mut Context<'_>) -> Poll<()> {
        let deadline = self.deadline(Instant::now());
        self.timer
            .get_or_insert_with(|| Box::pin(sleep_until(deadline)))
            .as_mut()
            .poll(context)
    }
}

/// A TCP connection, with or without TLS.
pub(super) trait ClientStream: AsyncRead + AsyncWrite + Unpin + Send + 'static {
    fn tcp(&self) -> &TcpStream;
}

impl ClientStream for TcpStream {
    fn tcp(&self) -> &TcpStream {
        self
    }
}

impl ClientStream for TlsStream<TcpStream> {
    fn tcp(&self) -> &TcpStream {
        self.get_ref().0
    }
}

/// Runs while the headers of a request are incomplete.
struct HeadTimer {
    /// The request count of the connection when the timer started. A higher count means that the headers are complete.
    requests_before: u64,
    expiry: Pin<Box<Sleep>>,
}

/// Fails when the client sends request headers or receives a response too slowly. Between two requests there is no
/// timeout. (hyper's own header timeout starts at the end of the previous request, and so would end idle connections.)
pub(super) struct TimeoutStream<S: ClientStream> {
    stream: S,
    connection: Arc<TrackedConnection>,
    head_timeout: Duration,
    head_timer: Option<HeadTimer>,
    /// First bytes received, at most as many as [`HTTP2_PREFACE`] has.
    preface: Vec<u8>,
    write_timeout: StallTimeout,
    /// Runs after the last response while the client still sends.
    linger_timer: Option<Pin<Box<Sleep>>>,
}

impl<S: ClientStream> TimeoutStream<S> {
    pub(super) fn new(stream: S, connection: Arc<TrackedConnection>, limits: &ServerLimits) -> Self {
        Self {
            stream,
            connection,
            head_timeout: limits.head_timeout,
            head_timer: None,
            preface: Vec::with_capacity(HTTP2_PREFACE.len()),
            write_timeout: StallTimeout::new(limits),
            linger_timer: None,
        }
    }

    /// Starts the header timeout at the first bytes of a request.
    fn start_head_timer(&mut self, bytes: &[u8]) {
        let requests = self.connection.request_count();
        if bytes.is_empty() || self.connection.has_active_request() {
            return;
        }

        let missing = HTTP2_PREFACE.len() - self.preface.len();
        self.preface.extend(bytes.iter().take(missing));

        let has_timer = self
            .head_timer
            .as_ref()
            .is_some_and(|timer| timer.requests_before == requests);
        // Later HTTP/2 frames may belong to no request.
        let is_established_http2 = self.preface == HTTP2_PREFACE && requests > 0;
        if !has_timer && !is_established_http2 {
            self.head_timer = Some(HeadTimer {
                requests_before: requests,
                expiry: Box::pin(sleep(self.head_timeout)),
            });
        }
    }

    /// Returns whether the header timeout has expired. While it runs, the task is woken at its end.
    fn poll_head_overdue(&mut self, context: &mut Context<'_>) -> bool {
        let requests = self.connection.request_count();
        match &mut self.head_timer {
            Some(timer) if timer.requests_before == requests => timer.expiry.as_mut().poll(context).is_ready(),
            // A request has begun since, so its headers were complete.
            _ => {
                self.head_timer = None;
                false
            }
        }
    }

    /// Applies the write timeout to the result of a write.
    fn apply_write_timeout(
        &mut self,
        context: &mut Context<'_>,
        written: Poll<io::Result<usize>>,
    ) -> Poll<io::Result<usize>> {
        if let Poll::Ready(Ok(bytes)) = written {
            self.write_timeout.record_transfer(bytes);
        }
        if written.is_ready() {
            return written;
        }

        ready!(self.write_timeout.poll_expired(context));
        // This drops unsent data, which the operating system would keep.
        let _ = self.stream.tcp().set_zero_linger();
        Poll::Ready(Err(timeout("timeout while sending the response")))
    }

    /// Reads and drops further data until the client closes its side or the timeout expires.
    fn poll_linger(&mut self, context: &mut Context<'_>) -> Poll<()> {
        let timer = self.linger_timer.get_or_insert_with(|| Box::pin(sleep(LINGER_TIMEOUT)));
        if timer.as_mut().poll(context).is_ready() {
            return Poll::Ready(());
        }

        let tcp = self.stream.tcp();
        let mut dropped = [0; 16 << 10];
        while ready!(tcp.poll_read_ready(context)).is_ok() {
            match tcp.try_read(&mut dropped) {
                Ok(1..) => {}
                Err(error) if error.kind() == io::ErrorKind::WouldBlock => {}
                Ok(0) | Err(_) => break,
            }
        }

        Poll::Ready(())
    }
}

/// Ends the connection, even if a forked child has a copy of the socket.
impl<S: ClientStream> Drop for TimeoutStream<S> {
    fn drop(&mut self) {
        let _ = shutdown(self.stream.tcp().as_raw_fd(), Shutdown::Write);
    }
}

fn timeout(message: &'static str) -> io::Error {
    io::Error::new(io::ErrorKind::TimedOut, message)
}

impl<S: ClientStream> AsyncRead for TimeoutStream<S> {
    fn poll_read(self: Pin<&mut Self>, context: &mut Context<'_>, buffer: &mut ReadBuf<'_>) -> Poll<io::Result<()>> {
        let this = self.get_mut();
        let before = buffer.filled().len();
        if Pin::new(&mut this.stream).poll_read(context, buffer)?.is_ready() {
            this.start_head_timer(buffer.filled().get(before..).unwrap_or_default());
            return Poll::Ready(Ok(()));
        }
        if this.poll_head_overdue(context) {
            return Poll::Ready(Err(timeout("timeout while reading request headers")));
        }
        Poll::Pending
    }
}

impl<S: ClientStream> AsyncWrite for TimeoutStream<S> {
    fn poll_write(self: Pin<&mut Self>, context: &mut Context<'_>, bytes: &[u8]) -> Poll<io::Result<usize>> {
        let this = self.get_mut();
        let written = Pin::new(&mut this.stream).poll_write(context, bytes);
        this.apply_write_timeout(context, written)
    }

    fn poll_write_vectored(
        self: Pin<&mut Self>,
        context: &mut Context<'_>,
        bytes: &[io::IoSlice<'_>],
    ) -> Poll<io::Result<usize>> {
        let this = self.get_mut();
        let written = Pin::new(&mut this.stream).poll_write_vectored(context, bytes);
        this.apply_write_timeout(context, written)
    }

    fn is_write_vectored(&self) -> bool {
        self.stream.is_write_vectored()
    }

    fn poll_flush(self: Pin<&mut Self>, context: &mut Context<'_>) -> Poll<io::Result<()>> {
        Pin::new(&mut self.get_mut().stream).poll_flush(context)
    }

    fn poll_shutdown(self: Pin<&mut Self>, context: &mut Context<'_>) -> Poll<io::Result<()>> {
        let this = self.get_mut();
        ready!(Pin::new(&mut this.stream).poll_shutdown(context))?;
        if this.connection.has_unread_body() && this.preface != HTTP2_PREFACE {
            ready!(this.poll_linger(context));
        }
        Poll::Ready(Ok(()))
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    const SECOND: Duration = Duration::from_secs(1);

    fn timeout() -> StallTimeout {
        StallTimeout::new(&ServerLimits {
            stall_timeout: 30 * SECOND,
            min_bytes_per_second: 1000,
            ..ServerLimits::default()
        })
    }

    /// Seconds until the timeout of a client that transfers `bytes` once a second.
    fn expires_after(bytes: usize) -> Option<u32> {
        let mut timeout = timeout();
        let begin = Instant::now();
        (0..10_000).find(|second| {
            let deadline = timeout.deadline(begin + *second * SECOND);
            timeout.record_transfer_at(bytes, begin + (*second + 1) * SECOND);
            deadline < begin + (*second + 1) * SECOND
        })
    }

    #[test]
    fn one_byte_a_second_ends_in_a_timeout() {
        assert_eq!(expires_after(1), Some(30));
        assert_eq!(expires_after(500), Some(59));
    }

    #[test]
    fn a_slow_but_steady_client_has_no_timeout() {
        assert_eq!(expires_after(1000), None);
        assert_eq!(expires_after(1 << 40), None);
    }

    #[test]
    fn earlier_transfers_do_not_extend_the_timeout_beyond_its_maximum() {
        let mut timeout = timeout();
        let now = Instant::now();
        timeout.record_transfer_at(1 << 30, now);
        assert_eq!(timeout.deadline(now), now + 30 * SECOND);
    }
}
