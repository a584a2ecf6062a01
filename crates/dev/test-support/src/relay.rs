//! Forwarded ports and proxies. They run until the test program ends.

use std::io::{self, BufReader, Read, Write};
use std::net::{Ipv4Addr, Shutdown, TcpListener, TcpStream};
use std::sync::{Arc, Mutex};

use crate::server::read_request;

// SOCKS5 is defined in RFC 1928, and its login with a password in RFC 1929.
const SOCKS_VERSION: u8 = 5;
const SOCKS_METHOD_PASSWORD: u8 = 2;
const SOCKS_CONNECT: u8 = 1;
const SOCKS_IPV4: u8 = 1;
const SOCKS_DOMAIN_NAME: u8 = 3;
const SOCKS_LOGIN_ACCEPTED: &[u8] = &[1, 0];
const SOCKS_LOGIN_REJECTED: &[u8] = &[1, 1];

// A reply consists of the version, a status, a reserved byte, and the bound address, which is 0.0.0.0:0 here.
const SOCKS_CONNECTED: &[u8] = &[SOCKS_VERSION, 0, 0, SOCKS_IPV4, 0, 0, 0, 0, 0, 0];
const SOCKS_REFUSED: &[u8] = &[SOCKS_VERSION, 5, 0, SOCKS_IPV4, 0, 0, 0, 0, 0, 0];

const HTTP_CONNECTED: &[u8] = b"HTTP/1.1 200 OK\r\n\r\n";
const HTTP_REFUSED: &[u8] = b"HTTP/1.1 502 Bad Gateway\r\n\r\n";

/// The `HOST:PORT` of a URL.
pub fn address_of(url: &str) -> &str {
    url.split_once("://").map_or(url, |(_, address)| address)
}

/// Calls `serve` for each connection on a thread of its own, and returns the address.
fn listen(serve: impl Fn(TcpStream) -> io::Result<()> + Send + Sync + 'static) -> String {
    let listener = TcpListener::bind("127.0.0.1:0").unwrap();
    let address = listener.local_addr().unwrap().to_string();
    let serve = Arc::new(serve);
    std::thread::spawn(move || {
        // The handles are kept, because detaching a thread while it ends can crash. See `spawn_detached`.
        let mut threads = Vec::new();
        for stream in listener.incoming().flatten() {
            let serve = Arc::clone(&serve);
            threads.push(std::thread::spawn(move || serve(stream)));
        }
    });
    address
}

/// Copies in both directions until one side closes.
fn join(client: &TcpStream, server: &TcpStream) {
    join_recording(client, server, |_| ());
}

/// As [`join`]. `record` gets the client's bytes before the server does.
fn join_recording(client: &TcpStream, server: &TcpStream, record: impl Fn(&[u8]) + Sync) {
    let copy = |mut from: &TcpStream, mut to: &TcpStream, record: &dyn Fn(&[u8])| {
        to.set_nodelay(true).ok();
        let mut buffer = [0; 8192];
        while let Ok(count @ 1..) = from.read(&mut buffer) {
            record(&buffer[..count]);
            if to.write_all(&buffer[..count]).is_err() {
                break;
            }
        }
        to.shutdown(Shutdown::Both).ok();
    };
    std::thread::scope(|scope| {
        let upstream = scope.spawn(|| copy(client, server, &record));
        copy(server, client, &|_| ());
        upstream.join().unwrap();
    });
}

/// A forwarded port, as `kubectl port-forward` or `ssh -L` makes it.
pub struct Relay {
    pub address: String,
    destination: Arc<Mutex<String>>,
    clients: Arc<Mutex<Vec<TcpStream>>>,
    requests: Arc<Mutex<Vec<u8>>>,
}

impl Relay {
    pub fn to(url: &str) -> Self {
        let destination = Arc::new(Mutex::new(address_of(url).to_owned()));
        let clients = Arc::new(Mutex::new(Vec::new()));
        let current = Arc::clone(&destination);
        let open = Arc::clone(&clients);
        let requests = Arc::new(Mutex::new(Vec::new()));
        let recorded = Arc::clone(&requests);
        let address = listen(move |client| {
            let server = TcpStream::connect(&*current.lock().unwrap())?;
            open.lock().unwrap().push(client.try_clone()?);
            join_recording(&client, &server, |bytes| recorded.lock().unwrap().extend(bytes));
            Ok(())
        });
        Self {
            address,
            destination,
            clients,
            requests,
        }
    }

    /// Returns what clients have sent since the last call.
    pub fn take_requests(&self) -> String {
        String::from_utf8_lossy(&std::mem::take(&mut *self.requests.lock().unwrap())).into_owned()
    }

    /// Closes all connections, and forwards new ones to another server.
    pub fn switch_to(&self, url: &str) {
        *self.destination.lock().unwrap() = address_of(url).to_owned();
        for client in self.clients.lock().unwrap().drain(..) {
            client.shutdown(Shutdown::Both).ok();
        }
    }
}

/// A proxy that speaks both HTTP CONNECT and SOCKS5, and requires [`MockProxy::LOGIN`]. It resolves every name to
/// 127.0.0.1.
pub struct MockProxy {
    pub address: String,
    tunnels: Arc<Mutex<Vec<String>>>,
}

impl MockProxy {
    pub const LOGIN: &str = "gate:open-sesame";
    const AUTHORIZATION: &str = "Basic Z2F0ZTpvcGVuLXNlc2FtZQ==";

    pub fn start() -> Self {
        let tunnels = Arc::new(Mutex::new(Vec::new()));
        let log = Arc::clone(&tunnels);
        let address = listen(move |mut client| {
            let mut first = [0];
            client.peek(&mut first)?;
            let is_socks = first == [SOCKS_VERSION];
            let requested = if is_socks {
                socks_request(&mut client)?
            } else {
                connect_request(&mut client)?
            };
            let Some(target) = requested else { return Ok(()) };

            let port: u16 = target.rsplit_once(':').unwrap().1.parse().unwrap();
            log.lock().unwrap().push(target);
            let server = TcpStream::connect(("127.0.0.1", port));
            let reply = match &server {
                Ok(_) if is_socks => SOCKS_CONNECTED,
                Ok(_) => HTTP_CONNECTED,
                Err(_) if is_socks => SOCKS_REFUSED,
                Err(_) => HTTP_REFUSED,
            };
            client.write_all(reply)?;
            join(&client, &server?);
            Ok(())
        });
        Self { address, tunnels }
    }

    /// Its URL with the right credentials.
    pub fn url(&self, scheme: &str) -> String {
        format!("{scheme}://{}@{}", Self::LOGIN, self.address)
    }

    /// The `HOST:PORT` of each tunnel that has been requested.
    pub fn tunnels(&self) -> Vec<String> {
        self.tunnels.lock().unwrap().clone()
    }
}

fn connect_request(client: &mut TcpStream) -> io::Result<Option<String>> {
    let request = read_request(&mut BufReader::new(&*client), 0).ok_or(io::ErrorKind::InvalidData)?;
    if request.method == "CONNECT" && request.header("proxy-authorization") == Some(MockProxy::AUTHORIZATION) {
        return Ok(Some(request.target));
    }
    client.write_all(b"HTTP/1.1 407 Proxy Authentication Required\r\n\r\n")?;
    Ok(None)
}

fn socks_request(client: &mut TcpStream) -> io::Result<Option<String>> {
    let [_version] = read_bytes(client)?;
    let _methods = read_with_length(client)?;
    client.write_all(&[SOCKS_VERSION, SOCKS_METHOD_PASSWORD])?;

    let [_version] = read_bytes(client)?;
    let login = format!("{}:{}", read_with_length(client)?, read_with_length(client)?);
    if login != MockProxy::LOGIN {
        client.write_all(SOCKS_LOGIN_REJECTED)?;
        return Ok(None);
    }
    client.write_all(SOCKS_LOGIN_ACCEPTED)?;

    let host = match read_bytes(client)? {
        [SOCKS_VERSION, SOCKS_CONNECT, 0, SOCKS_IPV4] => Ipv4Addr::from(read_bytes::<4>(client)?).to_string(),
        [SOCKS_VERSION, SOCKS_CONNECT, 0, SOCKS_DOMAIN_NAME] => read_with_length(client)?,
        other => panic!("unexpected request {other:?}"),
    };
    Ok(Some(format!("{host}:{}", u16::from_be_bytes(read_bytes(client)?))))
}

fn read_bytes<const N: usize>(stream: &mut TcpStream) -> io::Result<[u8; N]> {
    let mut bytes = [0; N];
    stream.read_exact(&mut bytes)?;
    Ok(bytes)
}

fn read_with_length(stream: &mut TcpStream) -> io::Result<String> {
    let [length] = read_bytes(stream)?;
    io::read_to_string(stream.take(length.into()))
}
