//! A minimal HTTP client. It shares the cores with the servers under load, so it must cost as little as possible.

use std::io::{BufRead, BufReader, Read, Write};
use std::net::{SocketAddr, TcpStream};
use std::time::Duration;

use anyhow::{Result, ensure};
use serde_json::Value;

/// For requests that are expected to succeed.
pub(super) const TIMEOUT: Duration = Duration::from_secs(10);

/// A keep-alive connection.
pub(super) struct Connection {
    stream: BufReader<TcpStream>,
    address: SocketAddr,
}

impl Connection {
    pub(super) fn open(address: SocketAddr, timeout: Duration) -> Result<Self> {
        let stream = TcpStream::connect_timeout(&address, timeout)?;
        stream.set_nodelay(true)?;
        stream.set_read_timeout(Some(timeout))?;
        Ok(Self {
            stream: BufReader::new(stream),
            address,
        })
    }

    /// Returns the body of the response, which must have the status 200 and a `Content-Length`.
    pub(super) fn send(&mut self, method: &str, path: &str, body: &str) -> Result<Vec<u8>> {
        let request = format!(
            "{method} {path} HTTP/1.1\r\nHost: {}\r\n\
             Content-Type: application/json\r\nContent-Length: {}\r\n\r\n{body}",
            self.address,
            body.len()
        );
        self.stream.get_mut().write_all(request.as_bytes())?;

        let mut line = String::new();
        self.stream.read_line(&mut line)?;
        ensure!(
            line.contains(" 200 "),
            "unexpected response to {method} {path}: '{}'",
            line.trim_end()
        );

        let mut length = 0;
        while line != "\r\n" {
            line.clear();
            ensure!(
                self.stream.read_line(&mut line)? > 0,
                "incomplete response to {method} {path}"
            );
            if let Some(value) = line.to_ascii_lowercase().strip_prefix("content-length:") {
                length = value.trim().parse()?;
            }
        }

        let mut content = vec![0; length];
        self.stream.read_exact(&mut content)?;
        Ok(content)
    }
}

/// Sends one request on a new connection, and parses the response.
pub(super) fn json(address: SocketAddr, method: &str, path: &str, body: &str) -> Result<Value> {
    let response = Connection::open(address, TIMEOUT)?.send(method, path, body)?;
    Ok(serde_json::from_slice(&response)?)
}
