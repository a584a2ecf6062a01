//! HTTP/2 by hyper, on the same connections as HTTP/1.1.
//!
//! There is no asynchronous runtime. The thread that sends a request polls hyper, which reads and writes two buffers in
//! memory. When hyper has to wait, the thread blocks on the transport, which watches timeouts and interrupts.

use std::collections::VecDeque;
use std::future::poll_fn;
use std::io::{self, ErrorKind, Read, Write};
use std::pin::{Pin, pin};
use std::sync::atomic::{AtomicBool, Ordering};
use std::sync::{Arc, Mutex, PoisonError};
use std::task::{Context, Poll, Wake, Waker};

use agencysh_os::lock;
use http_body_util::Full;
use hyper::body::{Body, Buf, Bytes, Incoming};
use hyper::client::conn::http2::{Builder, SendRequest};
use ureq::http;
use ureq::unversioned::transport::{Transport, TransportAdapter};

use super::buffers::INPUT_BYTES;
use super::transport::adapter;
use super::{HttpError, UreqResult, current_request, to_ureq_error};

/// How much the server may send before it waits for us.
const WINDOW_BYTES: u32 = 4 << 20;

/// One connection, which carries one request at a time.
#[derive(Clone)]
pub(super) struct Http2Connection {
    /// This is `None` during a request, and after the connection has ended.
    session: Arc<Mutex<Option<Session>>>,
}

impl Http2Connection {
    pub(super) fn new(transport: Box<dyn Transport>) -> UreqResult<Self> {
        let session = Session::open(transport)?;
        Ok(Self {
            session: Arc::new(Mutex::new(Some(session))),
        })
    }

    /// Returns whether a connection that has been used can carry another request.
    pub(super) fn is_reusable(&self) -> bool {
        lock(&self.session).as_mut().is_some_and(Session::is_open)
    }

    /// Sends a request. The body of the response is not read yet.
    pub(super) fn send(&self, request: http::Request<Vec<u8>>) -> UreqResult<http::Response<ureq::Body>> {
        let mut session = lock(&self.session).take().ok_or(ureq::Error::ConnectionFailed)?;
        let response = session.sender.send_request(request.map(Full::from));
        let response = session.driver.run(response)?;
        Ok(response.map(|body| {
            ureq::Body::builder().reader(BodyReader {
                has_length: body.size_hint().exact().is_some(),
                body,
                chunk: Bytes::new(),
                session: Mutex::new(Some(session)),
                connection: self.clone(),
            })
        }))
    }

    fn put_back(&self, mut session: Session) {
        if session.is_open() {
            *lock(&self.session) = Some(session);
        }
    }
}

/// An open connection. A request takes it out of its `Http2Connection`, and it is put back only once the response has
/// been read to its end. A request that fails or is abandoned thus closes the connection.
struct Session {
    sender: SendRequest<Full<Bytes>>,
    driver: SessionDriver,
}

impl Session {
    fn open(transport: Box<dyn Transport>) -> UreqResult<Self> {
        let mut driver = SessionDriver {
            transport: adapter(transport),
            shared: HyperIo::default(),
        };
        let handshake = Builder::new(driver.shared.clone())
            .initial_stream_window_size(WINDOW_BYTES)
            .initial_connection_window_size(WINDOW_BYTES)
            .max_header_list_size(INPUT_BYTES as u32)
            .handshake(driver.shared.clone());
        let (sender, task) = driver.run(handshake)?;

        // An error of the connection also reaches its request.
        hyper::rt::Executor::execute(&driver.shared, async move { drop(task.await) });
        Ok(Self { sender, driver })
    }

    fn is_open(&mut self) -> bool {
        !self.sender.is_closed() && self.driver.transport.get_mut().is_open()
    }
}

/// Polls the tasks of one connection, and moves their bytes.
struct SessionDriver {
    transport: TransportAdapter,
    shared: HyperIo,
}

impl SessionDriver {
    /// Blocks until an operation of hyper is complete.
    fn run<T>(&mut self, operation: impl Future<Output = hyper::Result<T>>) -> UreqResult<T> {
        let mut operation = pin!(operation);
        let waker = Waker::from(Arc::clone(&self.shared.state));
        let mut context = Context::from_waker(&waker);
        loop {
            self.shared.state.is_woken.store(false, Ordering::Relaxed);
            self.shared.state.poll_tasks(&mut context);

            if let Poll::Ready(result) = operation.as_mut().poll(&mut context) {
                return result.map_err(|error| self.convert_error(&error));
            }
            // Blocking on the socket is safe only when no task can go on without input.
            if !self.shared.state.is_woken.load(Ordering::Relaxed) {
                self.exchange_bytes()?;
            }
        }
    }

    /// Sends what hyper has written, and waits for input.
    fn exchange_bytes(&mut self) -> io::Result<()> {
        let shared = &self.shared.state;
        if shared.has_ended.load(Ordering::Relaxed) {
            return Err(ErrorKind::UnexpectedEof.into());
        }
        self.transport.write_all(&std::mem::take(&mut *lock(&shared.output)))?;

        let mut buffer = [0; 16 * 1024];
        let length = self.transport.read(&mut buffer)?;
        lock(&shared.input).extend(&buffer[..length]);
        shared.has_ended.store(length == 0, Ordering::Relaxed);
        Ok(())
    }

    /// Converts an error of hyper. What happened on the transport explains it better, and so takes precedence.
    fn convert_error(&self, error: &hyper::Error) -> ureq::Error {
        let endpoint = current_request::endpoint_name();
        if current_request::is_tls_only() {
            return to_ureq_error(HttpError::TlsOnly { endpoint });
        }
        if self.shared.state.has_ended.load(Ordering::Relaxed) {
            return io::Error::from(ErrorKind::UnexpectedEof).into();
        }

        let cause = std::error::Error::source(error).unwrap_or(error);
        let reason = format!("HTTP/2: {cause}");
        to_ureq_error(HttpError::Protocol { endpoint, reason })
    }
}

impl Drop for SessionDriver {
    fn drop(&mut self) {
        // The tasks refer to the state that holds them, so this cycle has to be broken or it would leak. They are
        // dropped after the lock has been released.
        let tasks = std::mem::take(&mut *lock(&self.shared.state.tasks));
        drop(tasks);
    }
}

/// The socket, the executor and the waker that hyper sees.
#[derive(Clone, Default)]
struct HyperIo {
    state: Arc<HyperIoState>,
}

#[derive(Default)]
struct HyperIoState {
    input: Mutex<VecDeque<u8>>,
    output: Mutex<Vec<u8>>,
    /// Whether the server has closed the connection.
    has_ended: AtomicBool,
    tasks: Mutex<Vec<Pin<Box<dyn Future<Output = ()> + Send>>>>,
    /// Whether a task can go on without further input.
    is_woken: AtomicBool,
}

impl HyperIoState {
    /// Polls each background task of hyper once, and drops those that have finished.
    fn poll_tasks(&self, context: &mut Context<'_>) {
        // The tasks are polled outside the lock, because one of them may spawn another.
        let mut tasks = std::mem::take(&mut *lock(&self.tasks));
        tasks.retain_mut(|task| task.as_mut().poll(context).is_pending());
        lock(&self.tasks).append(&mut tasks);
    }
}

impl Wake for HyperIoState {
    fn wake(self: Arc<Self>) {
        self.is_woken.store(true, Ordering::Relaxed);
    }
}

impl<F: Future<Output = ()> + Send + 'static> hyper::rt::Executor<F> for HyperIo {
    fn execute(&self, task: F) {
        lock(&self.state.tasks).push(Box::pin(task));
        self.state.wake_by_ref();
    }
}

impl hyper::rt::Read for HyperIo {
    /// Needs no waker, because the driver polls all tasks after each input.
    fn poll_read(
        self: Pin<&mut Self>,
        _: &mut Context<'_>,
        mut buffer: hyper::rt::ReadBufCursor<'_>,
    ) -> Poll<io::Result<()>> {
        let mut input = lock(&self.state.input);
        if input.is_empty() && !self.state.has_ended.load(Ordering::Relaxed) {
            return Poll::Pending;
        }

        let length = input.len().min(buffer.remaining());
        buffer.put_slice(&input.make_contiguous()[..length]);
        input.drain(..length);
        Poll::Ready(Ok(()))
    }
}

impl hyper::rt::Write for HyperIo {
    fn poll_write(self: Pin<&mut Self>, _: &mut Context<'_>, bytes: &[u8]) -> Poll<io::Result<usize>> {
        Poll::Ready(lock(&self.state.output).write(bytes))
    }

    fn poll_flush(self: Pin<&mut Self>, _: &mut Context<'_>) -> Poll<io::Result<()>> {
        Poll::Ready(Ok(()))
    }

    fn poll_shutdown(self: Pin<&mut Self>, _: &mut Context<'_>) -> Poll<io::Result<()>> {
        Poll::Ready(Ok(()))
    }
}

/// Reads the body of a response. At its end, the session goes back to its connection.
struct BodyReader {
    body: Incoming,
    /// Whether the response has announced its length.
    has_length: bool,
    /// The unread part of the last data frame.
    chunk: Bytes,
    /// The mutex is there only because ureq requires `Sync`.
    session: Mutex<Option<Session>>,
    connection: Http2Connection,
}

impl Read for BodyReader {
    fn read(&mut self, buffer: &mut [u8]) -> io::Result<usize> {
        let held = self.session.get_mut().unwrap_or_else(PoisonError::into_inner);
        while self.chunk.is_empty()
            && let Some(session) = held.as_mut()
        {
            let frame = poll_fn(|context| Pin::new(&mut self.body).poll_frame(context).map(Option::transpose));
            match session.driver.run(frame).map_err(ureq::Error::into_io)? {
                // A frame without data, such as trailers, leaves the chunk empty and is thus skipped.
                Some(frame) => self.chunk = frame.into_data().unwrap_or_default(),
                // hyper takes a reset without an error for an end. Only a length could show that nothing is missing.
                None if !self.has_length && !self.body.is_end_stream() => return Err(ErrorKind::UnexpectedEof.into()),
                None => {
                    if let Some(session) = held.take() {
                        self.connection.put_back(session);
                    }
                }
            }
        }
        (&mut self.chunk).reader().read(buffer)
    }
}
