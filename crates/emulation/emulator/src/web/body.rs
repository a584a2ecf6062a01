//! Reading and parsing of request bodies.
//!
//! The size is limited by `http_body_util::Limited`. tower-http's limit layer does not fit: it responds at once and in
//! plain text, whereas arangod reports an unknown path first and sends errors as objects. tower-http's decompression
//! does not fit either: it knows only one of the two formats called `deflate`, and would occupy the worker threads.

use std::io::{Cursor, Read};

use agencysh_store::{Value, json, vpack};
use axum::body::{Body, Bytes};
use axum::http::{HeaderMap, HeaderValue, Request, header};
use flate2::read::{DeflateDecoder, MultiGzDecoder, ZlibDecoder};
use http_body_util::{BodyExt, LengthLimitError, Limited};
use tokio::sync::Semaphore;

use super::{ApiError, ApiResult, BodyError, BodyFormat, auth};
use crate::tasks::run_blocking;

/// Limit for the body of a login, the only one that is read without a token.
const MAX_LOGIN_BYTES: usize = 8 << 10;

/// Limits the login bodies that this process receives at a time. Further logins fail with 503.
static LOGINS: Semaphore = Semaphore::const_new(1024);

/// Larger bodies are decoded on a blocking thread, so that heartbeats are not delayed.
const MAX_INLINE_DECODE_BYTES: usize = 256 << 10;

/// Reads a body and undoes its content encoding. `limit` applies before and after decompression.
///
/// A body of the type `application/x-arango-dump` is received, but counts as empty.
pub(crate) async fn read(headers: &HeaderMap, body: Body, limit: usize) -> ApiResult<Bytes> {
    let bytes = receive(headers, body, limit).await?;
    let bytes = match decoder_for(headers, &bytes)? {
        Some(decoder) => {
            // A small input can decompress to a huge output, so always use a blocking thread.
            let task = run_blocking(move || decompress(limit, decoder));
            task.await.unwrap_or(Err(ApiError::ShuttingDown))?
        }
        None => bytes,
    };

    let media_type = headers.get(header::CONTENT_TYPE).map(HeaderValue::as_bytes);
    if media_type.is_some_and(|media_type| media_type.starts_with(b"application/x-arango-dump")) {
        return Ok(Bytes::new());
    }
    Ok(bytes)
}

/// The decoder for the content encoding of a body; `None` without one, or if it is unknown.
fn decoder_for(headers: &HeaderMap, bytes: &Bytes) -> ApiResult<Option<Box<dyn Read + Send>>> {
    let encoding = headers
        .get(header::CONTENT_ENCODING)
        .map(|encoding| encoding.as_bytes().to_ascii_lowercase());
    let compressed = Cursor::new(bytes.clone());

    match encoding.as_deref() {
        Some(b"gzip") => Ok(Some(Box::new(MultiGzDecoder::new(compressed)))),
        Some(b"deflate") if has_zlib_header(bytes) => Ok(Some(Box::new(ZlibDecoder::new(compressed)))),
        Some(b"deflate") => Ok(Some(Box::new(DeflateDecoder::new(compressed)))),
        Some(b"x-arango-lz4") => Err(ApiError::UnsupportedEncoding {
            encoding: "content encoding x-arango-lz4",
        }),
        _ => Ok(None),
    }
}

/// Drops the body of an unauthenticated request, unless the request is a login. A login body must be small, and is
/// never decompressed.
pub(super) async fn limit_public_request(request: Request<Body>, has_users: bool) -> ApiResult<Request<Body>> {
    let (mut head, body) = request.into_parts();
    let body = if has_users && auth::is_login(&head) {
        let _login = LOGINS.try_acquire().map_err(|_| ApiError::QueueFull)?;
        receive(&head.headers, body, MAX_LOGIN_BYTES).await?
    } else {
        Bytes::new()
    };

    // These headers describe the body as it was sent.
    for name in [
        header::CONTENT_ENCODING,
        header::CONTENT_LENGTH,
        header::TRANSFER_ENCODING,
    ] {
        head.headers.remove(name);
    }

    Ok(Request::from_parts(head, Body::from(body)))
}

/// Receives a body of at most `limit` bytes without decoding it.
pub(crate) async fn receive(headers: &HeaderMap, body: Body, limit: usize) -> ApiResult<Bytes> {
    if is_chunked(headers) {
        discard(body, limit).await;
        return Err(ApiError::UnsupportedEncoding {
            encoding: "chunked transfer encoding",
        });
    }

    // The body is rejected unread, so that a client with `Expect: 100-continue` does not send it.
    if content_length(headers).is_some_and(|length| length > limit as u64) {
        return Err(ApiError::BodyTooLarge);
    }

    match Limited::new(body, limit).collect().await {
        Ok(body) => Ok(body.to_bytes()),
        Err(error) if error.is::<LengthLimitError>() => Err(ApiError::BodyTooLarge),
        Err(error) if BodyError::is_timeout(&*error) => Err(ApiError::BodyTimeout),
        Err(_) => Err(ApiError::BodyUnreadable),
    }
}

pub(super) fn is_chunked(headers: &HeaderMap) -> bool {
    let mut encodings = headers.get_all(header::TRANSFER_ENCODING).iter();
    encodings.any(|encoding| encoding.as_bytes().to_ascii_lowercase().ends_with(b"chunked"))
}

fn content_length(headers: &HeaderMap) -> Option<u64> {
    headers.get(header::CONTENT_LENGTH)?.to_str().ok()?.parse().ok()
}

/// Reads and drops a body of at most `limit` bytes, so that the connection can be used again.
async fn discard(mut body: Body, limit: usize) {
    let mut remaining = limit;
    while let Some(Ok(frame)) = body.frame().await {
        let length = frame.data_ref().map_or(0, Bytes::len);
        let Some(rest) = remaining.checked_sub(length) else {
            return;
        };
        remaining = rest;
    }
}

/// Distinguishes the zlib format (RFC 1950) from bare deflate (RFC 1951), which some clients send
/// under the same name.
fn has_zlib_header(bytes: &[u8]) -> bool {
    let [method, flags, ..] = bytes else { return false };
    // Compression method 8 is deflate, and the two bytes are a multiple of 31.
    method & 0x0f == 8 && u16::from_be_bytes([*method, *flags]).is_multiple_of(31)
}

fn decompress(limit: usize, decoder: impl Read) -> ApiResult<Bytes> {
    let mut bytes = Vec::new();
    // Read one extra byte to detect that the limit is exceeded.
    let mut decoder = decoder.take((limit as u64).saturating_add(1));
    decoder.read_to_end(&mut bytes).map_err(|_| ApiError::BodyUnreadable)?;
    if bytes.len() > limit {
        return Err(ApiError::BodyTooLarge);
    }
    Ok(bytes.into())
}

/// Runs a decoder, on a blocking thread if the body is large. Fails if the decoder panics or the
/// runtime shuts down.
pub(crate) async fn decode<T: Send + 'static>(
    bytes: Bytes,
    decoder: impl FnOnce(&[u8]) -> T + Send + 'static,
) -> ApiResult<T> {
    if bytes.len() < MAX_INLINE_DECODE_BYTES {
        return Ok(decoder(&bytes));
    }
    run_blocking(move || decoder(&bytes))
        .await
        .map_err(|_| ApiError::ShuttingDown)
}

/// A body that cannot be parsed as its content type. The routes differ in how they report it.
#[derive(Debug, thiserror::Error)]
pub(crate) enum MalformedBody {
    #[error(transparent)]
    Json(serde_json::Error),
    #[error(transparent)]
    VelocyPack(vpack::VpackError),
}

/// Parses a body in the format of its content type; `None` if it is empty.
///
/// The outer error is a failure of the server, as for `decode`. The inner one is the client's fault.
pub(crate) async fn parse(headers: &HeaderMap, body: Bytes) -> ApiResult<Result<Option<Value>, MalformedBody>> {
    let format = BodyFormat::named(headers.get(header::CONTENT_TYPE));
    decode(body, move |bytes| parse_as(format, bytes)).await
}

fn parse_as(format: BodyFormat, bytes: &[u8]) -> Result<Option<Value>, MalformedBody> {
    if bytes.is_empty() {
        return Ok(None);
    }
    match format {
        // Values take many times the memory of their text. The decoder of VelocyPack has the same limit.
        BodyFormat::Json if json::has_too_many_values(bytes) => {
            let message = format!("more than {} values", json::MAX_VALUES);
            Err(MalformedBody::Json(serde::de::Error::custom(message)))
        }
        BodyFormat::Json => json::parse(bytes).map(Some).map_err(MalformedBody::Json),
        BodyFormat::VelocyPack => vpack::decode(bytes).map(Some).map_err(MalformedBody::VelocyPack),
    }
}

#[cfg(test)]
mod tests {
    use std::io::Write;

    use flate2::Compression;
    use flate2::write::GzEncoder;

    use super::*;

    #[test]
    fn the_values_of_a_json_body_are_limited() {
        // The values are counted before they are parsed, so their separators are enough.
        let body = format!("[{}]", ",".repeat(json::MAX_VALUES));
        let error = parse_as(BodyFormat::Json, body.as_bytes()).unwrap_err();
        assert_eq!(error.to_string(), "more than 16777216 values");
    }

    #[test]
    fn decompressed_bodies_are_limited() {
        let mut bomb = GzEncoder::new(Vec::new(), Compression::best());
        bomb.write_all(&vec![0; 1 << 20]).unwrap();
        let bomb = bomb.finish().unwrap();

        let decompressed = |limit| decompress(limit, MultiGzDecoder::new(&bomb[..]));
        assert_eq!(decompressed((1 << 20) - 1), Err(ApiError::BodyTooLarge));
        assert_eq!(decompressed(1 << 20).map(|b| b.len()), Ok(1 << 20));

        let cut_off = decompress(1 << 20, MultiGzDecoder::new(&bomb[..bomb.len() / 2]));
        assert_eq!(cut_off, Err(ApiError::BodyUnreadable));
    }
}
