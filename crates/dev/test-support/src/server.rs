//! A mock HTTP server: a closure returns the response to each request.

use std::io::{BufRead, BufReader, Write};
use std::net::{Shutdown, TcpListener, TcpStream};
use std::os::fd::{AsRawFd, IntoRawFd};
use std::sync::{Arc, Mutex};
use std::thread::JoinHandle;
use std::time::Duration;

/// How long [`MockResponse::Hang`] and [`MockResponse::Trickle`] keep a client waiting.
const STALL_DURATION: Duration = Duration::from_secs(60);
const TRICKLE_INTERVAL: Duration = Duration::from_millis(5);
/// Size of a write of [`MockResponse::Endless`].
const ENDLESS_WRITE_BYTES: usize = 64 * 1024;

/// A request that the server has received.
#[derive(Debug, Clone)]
pub struct ReceivedRequest {
    pub method: String,
    pub target: String,
    pub headers: Vec<(String, String)>,
    pub body: String,
    /// The body without conversion to UTF-8.
    pub bytes: Vec<u8>,
    /// Index of the TCP connection.
    pub connection: usize,
}

impl ReceivedRequest {
    pub fn header(&self, name: &str) -> Option<&str> {
        self.headers
            .iter()
            .find(|(key, _)| key == name)
            .map(|(_, value)| value.as_str())
    }
}

/// Reaction of the server to a request.
pub enum MockResponse {
    /// Sends these bytes and keeps the connection.
    Raw(Vec<u8>),
    /// Sends these bytes and closes.
    RawClose(Vec<u8>),
    /// Sends nothing for 60 s.
    Hang,
    /// Sends these bytes and then a space every 5 ms for 60 s.
    Trickle(Vec<u8>),
    /// Sends the first bytes once, then repeats the second ones until the client closes.
    Endless(Vec<u8>, Vec<u8>),
    /// Closes with a TCP reset.
    Reset,
}

/// A response with status, headers and body.
pub fn respond(status: u16, headers: &[(&str, &str)], body: &str) -> MockResponse {
    let mut text = format!("HTTP/1.1 {status} Reason\r\nContent-Length: {}\r\n", body.len());
    for (name, value) in headers {
        text.push_str(&format!("{name}: {value}\r\n"));
    }
    text.push_str("\r\n");
    text.push_str(body);
    MockResponse::Raw(text.into_bytes())
}

/// A response with a JSON body.
pub fn json(status: u16, body: &str) -> MockResponse {
    respond(status, &[("Content-Type", "application/json; charset=utf-8")], body)
}

/// A response with a `Location` header.
pub fn redirect(status: u16, location: &str) -> MockResponse {
    respond(status, &[("Location", location)], "")
}

/// A server on a port of its own, with a thread for each connection. It runs until the test program ends.
pub struct MockServer {
    pub url: String,
    requests: Arc<Mutex<Vec<ReceivedRequest>>>,
    /// Indices of the connections that have ended.
    closed: Arc<Mutex<Vec<usize>>>,
}

impl MockServer {
    pub fn start(handler: impl Fn(&ReceivedRequest) -> MockResponse + Send + Sync + 'static) -> Self {
        Self::start_on("127.0.0.1", handler)
    }

    /// Listens on a free port of this address.
    pub fn start_on(address: &str, handler: impl Fn(&ReceivedRequest) -> MockResponse + Send + Sync + 'static) -> Self {
        let listener = TcpListener::bind((address, 0)).unwrap();
        let url = format!("http://{}", listener.local_addr().unwrap());
        let requests = Arc::new(Mutex::new(Vec::new()));
        let handler = Arc::new(handler);
        let closed = Arc::new(Mutex::new(Vec::new()));
        let log = Arc::clone(&requests);
        let ended = Arc::clone(&closed);

        std::thread::spawn(move || {
            // The threads are joined, because detaching a thread while it ends can crash. See `spawn_detached`.
            let mut threads: Vec<JoinHandle<()>> = Vec::new();
            for (number, stream) in listener.incoming().enumerate() {
                let Ok(stream) = stream else { return };
                let log = Arc::clone(&log);
                let ended = Arc::clone(&ended);
                let handler = Arc::clone(&handler);
                threads.push(std::thread::spawn(move || {
                    serve(stream, number, &log, &*handler);
                    ended.lock().unwrap().push(number);
                }));
                for finished in threads.extract_if(.., |thread| thread.is_finished()) {
                    let _ = finished.join();
                }
            }
        });
        Self { url, requests, closed }
    }

    /// Returns all requests received so far.
    pub fn requests(&self) -> Vec<ReceivedRequest> {
        self.requests.lock().unwrap().clone()
    }

    /// Returns whether the connection of the latest request has ended.
    pub fn has_closed_last_connection(&self) -> bool {
        let last = self.requests().pop();
        last.is_some_and(|request| self.closed.lock().unwrap().contains(&request.connection))
    }
}

/// URL of a port that refuses connections.
pub fn closed_port() -> String {
    format!("http://127.0.0.1:{}", reserve_ports(1))
}

/// Returns the first of `count` consecutive loopback ports that no other test gets, for servers that start later or
/// more than once. The ports refuse connections until a server listens on them.
pub fn reserve_ports(count: u16) -> u16 {
    for _ in 0..1000 {
        let first = reserve_port(0).unwrap();
        let reserve = |offset| reserve_port(first.checked_add(offset)?).ok();
        if (1..count).all(|offset| reserve(offset).is_some()) {
            return first;
        }
    }
    panic!("no {count} consecutive free ports");
}

/// Keeps a socket bound, without listening, until the test program ends.
fn reserve_port(port: u16) -> nix::Result<u16> {
    use nix::fcntl::{FcntlArg, FdFlag, fcntl};
    use nix::sys::socket::{self, AddressFamily, SockFlag, SockType, SockaddrIn, sockopt};

    let socket = socket::socket(AddressFamily::Inet, SockType::Stream, SockFlag::empty(), None)?;
    fcntl(&socket, FcntlArg::F_SETFD(FdFlag::FD_CLOEXEC))?;
    socket::bind(socket.as_raw_fd(), &SockaddrIn::new(127, 0, 0, 1, port))?;
    // Set the option only after the bind, so that the bind succeeds only on an unused port. A server that also sets the
    // option can then listen on it.
    socket::setsockopt(&socket, sockopt::ReuseAddr, &true)?;
    Ok(socket::getsockname::<SockaddrIn>(socket.into_raw_fd())?.port())
}

/// A listener whose backlog is full, so that connection attempts time out.
pub struct FullBacklog {
    /// `host:port`
    pub address: String,
    _sockets: (TcpListener, Vec<TcpStream>),
}

impl FullBacklog {
    pub fn new() -> Self {
        let listener = TcpListener::bind("127.0.0.1:0").unwrap();
        let address = listener.local_addr().unwrap();
        let backlog = nix::sys::socket::Backlog::new(0).unwrap();
        nix::sys::socket::listen(&listener, backlog).unwrap();

        let mut pending = Vec::new();
        while let Ok(stream) = TcpStream::connect_timeout(&address, Duration::from_millis(100)) {
            pending.push(stream);
            assert!(pending.len() < 100, "the backlog is unlimited");
        }

        Self {
            address: address.to_string(),
            _sockets: (listener, pending),
        }
    }
}

/// Responds to the requests of one connection. Errors of writes are ignored: the client is free to hang up.
fn serve(
    stream: TcpStream,
    connection: usize,
    log: &Mutex<Vec<ReceivedRequest>>,
    handler: &dyn Fn(&ReceivedRequest) -> MockResponse,
) {
    let mut reader = BufReader::new(stream.try_clone().unwrap());
    let mut writer = stream;

    while let Some(request) = read_request(&mut reader, connection) {
        log.lock().unwrap().push(request.clone());
        match handler(&request) {
            MockResponse::Raw(bytes) => {
                if writer.write_all(&bytes).is_err() {
                    return;
                }
            }
            MockResponse::RawClose(bytes) => {
                writer.write_all(&bytes).ok();
                writer.shutdown(Shutdown::Both).ok();
                return;
            }
            MockResponse::Hang => std::thread::sleep(STALL_DURATION),
            MockResponse::Trickle(bytes) => {
                writer.write_all(&bytes).ok();
                for _ in 0..STALL_DURATION.as_millis() / TRICKLE_INTERVAL.as_millis() {
                    std::thread::sleep(TRICKLE_INTERVAL);
                    if writer.write_all(b" ").is_err() {
                        return;
                    }
                }
            }
            MockResponse::Endless(head, chunk) => {
                let chunks = chunk.repeat(ENDLESS_WRITE_BYTES.div_ceil(chunk.len()));
                let mut sent = writer.write_all(&head);
                while sent.is_ok() {
                    sent = writer.write_all(&chunks);
                }
                return;
            }
            MockResponse::Reset => {
                // With a linger time of 0, closing the socket sends a reset.
                let linger = nix::libc::linger {
                    l_onoff: 1,
                    l_linger: 0,
                };
                nix::sys::socket::setsockopt(&writer, nix::sys::socket::sockopt::Linger, &linger).unwrap();
                return;
            }
        }
    }
}

/// Reads the next request; `None` at the end of the connection, or if the request is malformed.
pub fn read_request(reader: &mut impl BufRead, connection: usize) -> Option<ReceivedRequest> {
    let mut line = String::new();
    if reader.read_line(&mut line).ok()? == 0 {
        return None;
    }

    let mut parts = line.split_whitespace();
    let method = parts.next()?.to_owned();
    let target = parts.next()?.to_owned();

    let mut headers = Vec::new();
    let mut length = 0;
    loop {
        let mut line = String::new();
        reader.read_line(&mut line).ok()?;
        let line = line.trim_end();
        if line.is_empty() {
            break;
        }
        let (name, value) = line.split_once(':')?;
        let name = name.to_ascii_lowercase();
        let value = value.trim().to_owned();
        if name == "content-length" {
            length = value.parse().ok()?;
        }
        headers.push((name, value));
    }

    let mut body = vec![0; length];
    reader.read_exact(&mut body).ok()?;
    Some(ReceivedRequest {
        method,
        target,
        headers,
        body: String::from_utf8_lossy(&body).into_owned(),
        bytes: body,
        connection,
    })
}
