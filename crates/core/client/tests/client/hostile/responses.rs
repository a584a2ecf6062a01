//! Responses that are endless or too large for memory.

use std::io::Write as _;
use std::marker::PhantomData;
use std::time::Duration;

use agencysh_client::http::{HttpClient, HttpError, HttpOptions, Request};

use super::*;

const MAX_BODY_BYTES: u64 = 1 << 20;

type MakeResponse = Box<dyn Fn() -> MockResponse + Send + Sync>;

fn head(headers: &str) -> Vec<u8> {
    format!("HTTP/1.1 200 OK\r\n{headers}\r\n").into_bytes()
}

/// 8 MiB of zeros, compressed.
fn packed(encoding: &str) -> MockResponse {
    let zeros = vec![0; 8 << 20];
    let level = flate2::Compression::fast();
    let body = if encoding == "gzip" {
        let mut encoder = flate2::write::GzEncoder::new(Vec::new(), level);
        encoder.write_all(&zeros).unwrap();
        encoder.finish().unwrap()
    } else {
        let mut encoder = flate2::write::ZlibEncoder::new(Vec::new(), level);
        encoder.write_all(&zeros).unwrap();
        encoder.finish().unwrap()
    };
    assert!((body.len() as u64) < MAX_BODY_BYTES);

    let headers = format!("Content-Encoding: {encoding}\r\nContent-Length: {}\r\n", body.len());
    MockResponse::Raw([head(&headers), body].concat())
}

/// A response whose body repeats `chunk` forever.
fn endless_body(headers: &str, chunk: &[u8]) -> MakeResponse {
    let head = head(headers);
    let chunk = chunk.to_vec();
    Box::new(move || MockResponse::Endless(head.clone(), chunk.clone()))
}

/// A response that repeats `chunk` forever after its status line.
fn endless_head(chunk: &'static [u8]) -> MakeResponse {
    Box::new(move || MockResponse::Endless(b"HTTP/1.1 200 OK\r\n".to_vec(), chunk.to_vec()))
}

/// A response with a body of three bytes that claims this length.
fn with_length(length: &str) -> MakeResponse {
    let head = head(&format!("Content-Length: {length}\r\n"));
    Box::new(move || MockResponse::RawClose([&head[..], b"[1]"].concat()))
}

#[test]
fn every_response_has_limits_for_memory_and_time() {
    let chunked = "Transfer-Encoding: chunked\r\n";
    let cases: Vec<(&str, &str, MakeResponse)> = vec![
        ("body", "http.too_large", endless_body("", b"a")),
        ("chunks", "http.too_large", endless_body(chunked, b"4\r\naaaa\r\n")),
        ("gzip", "http.too_large", Box::new(|| packed("gzip"))),
        ("deflate", "http.too_large", Box::new(|| packed("deflate"))),
        ("stated length", "http.too_large", with_length("1048577")),
        ("length beyond the body", "http.truncated", with_length("99")),
        ("length of 30 digits", "http.protocol", with_length(&"9".repeat(30))),
        ("negative length", "http.protocol", with_length("-1")),
        ("size of a chunk", "http.protocol", endless_body(chunked, b"1")),
        (
            "trailer line",
            "http.protocol",
            endless_body(&format!("{chunked}\r\n0\r\nX: "), b"a"),
        ),
        (
            "trailers",
            "http.timeout",
            endless_body(&format!("{chunked}\r\n0"), b"X: a\r\n"),
        ),
        ("headers", "http.protocol", endless_head(b"X: a\r\n")),
        ("header line", "http.protocol", endless_head(b"X")),
        (
            "status 100",
            "http.protocol",
            Box::new(|| MockResponse::Endless(Vec::new(), b"HTTP/1.1 100 Continue\r\n\r\n".to_vec())),
        ),
    ];
    let client = HttpClient::new(HttpOptions::default()).unwrap();

    for (what, kind, respond) in cases {
        let server = MockServer::start(move |_| respond());
        let timeout_millis = if kind == "http.timeout" { 200 } else { 30_000 };
        let request = Request::new("GET", &server.url)
            .timeout(Duration::from_millis(timeout_millis))
            .max_body_bytes(MAX_BODY_BYTES);
        let error = client.send(request, &RunControl::default()).unwrap_err();
        assert_eq!(error.kind(), kind, "{what}: {error}");
    }
}

#[test]
fn the_response_to_a_redirected_request_has_the_same_limits() {
    let server = MockServer::start(|_| {
        MockResponse::Endless(b"HTTP/1.1 307 Moved\r\nLocation: /x\r\n\r\n".to_vec(), b"a".to_vec())
    });
    let client = HttpClient::new(HttpOptions::default()).unwrap();
    let request = Request::new("GET", &server.url)
        .max_redirects(3)
        .max_body_bytes(MAX_BODY_BYTES);
    let error = client.send(request, &RunControl::default()).unwrap_err();
    assert!(
        matches!(
            error,
            HttpError::TooLarge {
                limit: MAX_BODY_BYTES,
                ..
            }
        ),
        "{error:?}"
    );
}

#[test]
fn agency_responses_have_a_size_limit() {
    let calls: [fn(&AgencyClient) -> ClientError; 4] = [
        |client| client.get("x").unwrap_err(),
        |client| client.find_into(&["x"], PhantomData::<serde_json::Value>).unwrap_err(),
        |client| client.state(None).unwrap_err(),
        |client| client.health().unwrap_err(),
    ];

    // 256 MiB and one byte
    let large = MockServer::start(|_| MockResponse::RawClose(head("Content-Length: 268435457\r\n")));
    let numbers = format!("[{}0]", "0,".repeat(1 << 24));
    let many = MockServer::start(move |_| json(200, &numbers));

    let cases = calls
        .iter()
        .map(|call| (&large, call))
        .chain(calls[..2].iter().map(|call| (&many, call)));
    for (server, call) in cases {
        // Reading 16 million values takes long on a busy machine.
        let error = call(&client_within(&[&server.url], 100_000));
        assert_eq!(error.kind(), "http.too_large", "{error}");
    }
}

#[test]
fn health_is_not_checked_for_a_pool_with_too_many_agents() {
    let pool: Vec<String> = (0..1000).map(|n| format!(r#""A{n}":"tcp://127.0.0.1:1""#)).collect();
    let config = format!(
        r#"{{"leaderId":"A1","configuration":{{"pool":{{{}}}}}}}"#,
        pool.join(",")
    );
    let server = MockServer::start(move |_| json(200, &config));

    let error = client(&server).health().unwrap_err();
    assert!(error.to_string().contains("the pool has 1000 agents"), "{error}");
}
