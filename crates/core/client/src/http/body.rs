//! Receives the body of a response: decompresses it, checks its length, and copies it to a sink.

use std::io::{Read, Write};

use ureq::http::{self, HeaderValue, header};

use super::error::error_from_ureq;
use super::{Endpoint, HttpError, HttpPhase, Request, Response, Result, current_request};

/// Size of the buffer that copies response bodies.
const CHUNK_BYTES: usize = 8 * 1024;

/// Returns the writer for the body of a response with this status; `None` discards it.
pub(super) type SinkForStatus<'f, 's> = dyn FnMut(u16) -> Option<&'s mut dyn Write> + 'f;

/// A sink in memory. Where a `Vec` would abort the process for lack of memory, it returns an error.
#[derive(Default)]
pub(super) struct BodyBuffer(pub(super) Vec<u8>);

impl Write for BodyBuffer {
    fn write(&mut self, bytes: &[u8]) -> std::io::Result<usize> {
        self.0.try_reserve(bytes.len())?;
        self.0.extend_from_slice(bytes);
        Ok(bytes.len())
    }

    fn flush(&mut self) -> std::io::Result<()> {
        Ok(())
    }
}

/// Moves the body of a response to its sink.
pub(super) fn move_body(mut response: Response, sink: &mut SinkForStatus<'_, '_>) -> Result<Response> {
    let body = std::mem::take(&mut response.body);
    if let Some(sink) = sink(response.status) {
        sink.write_all(&body).map_err(|source| HttpError::Sink {
            endpoint: response.endpoint.to_string(),
            source,
        })?;
    }
    Ok(response)
}

/// Receives a response and writes its decompressed body to `sink`. Both versions of the protocol end here.
pub(super) fn receive(
    response: http::Response<ureq::Body>,
    request: &Request,
    endpoint: Endpoint,
    sink: Option<&mut dyn Write>,
) -> Result<Response> {
    let url = request.url.clone();
    let limit = request.max_body_bytes;
    let (parts, mut body) = response.into_parts();
    let length = announced_length(&request.method, &parts);
    if length.is_some_and(|length| length > limit) {
        return Err(HttpError::TooLarge {
            endpoint: current_request::endpoint_name(),
            limit,
        });
    }

    let mut raw = CompleteBody {
        body: body.with_config().limit(limit).reader(),
        missing: length.unwrap_or(0),
    };
    let encoding = parts.headers.get(header::CONTENT_ENCODING).map(HeaderValue::as_bytes);
    let mut decoded = decoder(encoding, &mut raw).map_err(|error| error_from_ureq(error.into(), &url))?;
    copy_body(&mut decoded, sink.unwrap_or(&mut std::io::sink()), limit, &url)?;

    // A decoder stops at the end of its data, where it has not yet seen whether the body ends as it should.
    drop(decoded);
    std::io::copy(&mut raw, &mut std::io::sink()).map_err(|error| error_from_ureq(error.into(), &url))?;

    let headers = parts
        .headers
        .iter()
        .map(|(name, value)| (name.to_string(), String::from_utf8_lossy(value.as_bytes()).into_owned()))
        .collect();
    Ok(Response {
        status: parts.status.as_u16(),
        message: parts.status.canonical_reason().unwrap_or_default().to_owned(),
        headers,
        body: Vec::new(),
        url,
        endpoint,
    })
}

/// The length of the body according to the headers; `None` if they do not announce one (RFC 9112 §6.3).
fn announced_length(method: &str, response: &http::response::Parts) -> Option<u64> {
    // These responses have the headers of a body that is not sent.
    if method == "HEAD" || matches!(response.status.as_u16(), 204 | 304) {
        return Some(0);
    }
    if response.headers.contains_key(header::TRANSFER_ENCODING) {
        return None;
    }
    let length = response.headers.get(header::CONTENT_LENGTH)?;
    length.to_str().ok()?.parse().ok()
}

/// Fails if a body ends before its announced length.
struct CompleteBody<R> {
    body: R,
    /// The announced bytes that have not been read yet; 0 if no length was announced.
    missing: u64,
}

impl<R: Read> Read for CompleteBody<R> {
    fn read(&mut self, buffer: &mut [u8]) -> std::io::Result<usize> {
        let amount = self.body.read(buffer)?;
        if amount == 0 && self.missing > 0 && !buffer.is_empty() {
            return Err(std::io::ErrorKind::UnexpectedEof.into());
        }
        self.missing = self.missing.saturating_sub(amount as u64);
        Ok(amount)
    }
}

/// Copies a decompressed body to `sink`. Fails once it exceeds `limit` bytes, or the request's time is up.
fn copy_body(reader: &mut dyn Read, sink: &mut dyn Write, limit: u64, url: &str) -> Result<()> {
    let mut remaining = limit;
    let mut buffer = [0; CHUNK_BYTES];
    loop {
        let amount = match reader.read(&mut buffer) {
            Ok(0) => return Ok(()),
            Ok(amount) => amount,
            Err(error) if error.kind() == std::io::ErrorKind::Interrupted => continue,
            Err(error) => return Err(error_from_ureq(error.into(), url)),
        };

        // A small compressed body can expand to a large one.
        remaining = remaining
            .checked_sub(amount as u64)
            .ok_or_else(|| HttpError::TooLarge {
                endpoint: current_request::endpoint_name(),
                limit,
            })?;
        sink.write_all(&buffer[..amount]).map_err(|source| HttpError::Sink {
            endpoint: current_request::endpoint_name(),
            source,
        })?;

        // Decompression can go on without a read from the socket, which would check the `RunControl`.
        current_request::remaining(HttpPhase::Read)?;
    }
}

/// Decodes `gzip`, or `deflate`: with a zlib header, as in the standard, or without, as some servers send it.
/// An empty body, and one in any other encoding, stays as it is.
fn decoder<'r>(encoding: Option<&[u8]>, mut compressed: impl Read + 'r) -> std::io::Result<Box<dyn Read + 'r>> {
    let Some(encoding @ (b"deflate" | b"gzip")) = encoding else {
        return Ok(Box::new(compressed));
    };

    let mut head = Vec::with_capacity(2);
    compressed.by_ref().take(2).read_to_end(&mut head)?;

    // RFC 1950: compression method 8, and the two bytes together are a multiple of 31
    let has_zlib_header = matches!(head[..], [method, flags]
        if method & 0x0f == 8 && u16::from_be_bytes([method, flags]).is_multiple_of(31));

    let whole = std::io::Cursor::new(head.clone()).chain(compressed);
    if head.is_empty() {
        Ok(Box::new(whole))
    } else if encoding == b"gzip" {
        Ok(Box::new(flate2::read::MultiGzDecoder::new(whole)))
    } else if has_zlib_header {
        Ok(Box::new(flate2::read::ZlibDecoder::new(whole)))
    } else {
        Ok(Box::new(flate2::read::DeflateDecoder::new(whole)))
    }
}
