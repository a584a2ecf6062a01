//! Responses that are endless or too large for memory.

use std::io::Write as _;
use std::marker::PhantomData;
use std::time::Duration;

use agencysh::http::{HttpClient, HttpError, HttpOptions, Request};

use super::*;

const LIMIT: u64 = 1 << 20;

type MakeReply = Box<dyn Fn() -> MockResponse + Send + Sync>;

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
    assert!((body.len() as u64) < LIMIT);
    let headers = format!("Content-Encoding: {encoding}\r\nContent-Length: {}\r\n", body.len());
    MockResponse::Raw([head(&headers), body].concat())
}

#[test]
fn every_response_has_limits_for_memory_and_time() {
    let endless = |headers: &str, chunk: &[u8]| {
        let (head, chunk) = (head(headers), chunk.to_vec());
        move || MockResponse::Endless(head.clone(), chunk.clone())
    };
    let raw = |headers: &str| {
        let head = head(headers);
        move || MockResponse::RawClose([&head[..], b"[1]"].concat())
    };
    let chunked = "Transfer-Encoding: chunked\r\n";
    let headers = |chunk: &'static [u8]| move || MockResponse::Endless(b"HTTP/1.1 200 OK\r\n".to_vec(), chunk.to_vec());
    let cases: Vec<(&str, &str, MakeReply)> = vec![
        ("body", "http.too_large", Box::new(endless("", b"a"))),
        ("chunks", "http.too_large", Box::new(endless(chunked, b"4\r\naaaa\r\n"))),
        ("gzip", "http.too_large", Box::new(|| packed("gzip"))),
        ("deflate", "http.too_large", Box::new(|| packed("deflate"))),
        (
            "stated length",
            "http.too_large",
            Box::new(raw("Content-Length: 1048577\r\n")),
        ),
        (
            "length beyond the body",
            "http.truncated",
            Box::new(raw("Content-Length: 99\r\n")),
        ),
        (
            "length of 30 digits",
            "http.protocol",
            Box::new(raw(&format!("Content-Length: {}\r\n", "9".repeat(30)))),
        ),
        (
            "negative length",
            "http.protocol",
            Box::new(raw("Content-Length: -1\r\n")),
        ),
        ("size of a chunk", "http.protocol", Box::new(endless(chunked, b"1"))),
        (
            "trailer line",
            "http.protocol",
            Box::new(endless(&format!("{chunked}\r\n0\r\nX: "), b"a")),
        ),
        (
            "trailers",
            "http.timeout",
            Box::new(endless(&format!("{chunked}\r\n0"), b"X: a\r\n")),
        ),
        ("headers", "http.protocol", Box::new(headers(b"X: a\r\n"))),
        ("header line", "http.protocol", Box::new(headers(b"X"))),
        (
            "status 100",
            "http.protocol",
            Box::new(|| MockResponse::Endless(Vec::new(), b"HTTP/1.1 100 Continue\r\n\r\n".to_vec())),
        ),
    ];
    let client = HttpClient::new(HttpOptions::default()).unwrap();

    for (what, kind, respond) in cases {
        let server = MockServer::start(move |_| respond());
        let timeout = if kind == "http.timeout" { 200 } else { 30_000 };
        let request = Request::new("GET", &server.url)
            .timeout(Duration::from_millis(timeout))
            .max_body_bytes(LIMIT);
        let error = client.send(request, &Deadline::default()).unwrap_err();
        assert_eq!(error.kind(), kind, "{what}: {error}");
    }
}

#[test]
fn the_response_to_a_redirected_request_has_the_same_limits() {
    let server = MockServer::start(|_| {
        MockResponse::Endless(b"HTTP/1.1 307 Moved\r\nLocation: /x\r\n\r\n".to_vec(), b"a".to_vec())
    });
    let client = HttpClient::new(HttpOptions::default()).unwrap();
    let request = Request::new("GET", &server.url).max_redirects(3).max_body_bytes(LIMIT);
    let error = client.send(request, &Deadline::default()).unwrap_err();
    assert!(matches!(error, HttpError::TooLarge { limit: LIMIT, .. }), "{error:?}");
}

#[test]
fn agency_responses_have_a_size_limit() {
    let calls: [fn(&AgencyClient) -> ClientError; 4] = [
        |one| one.get("x").unwrap_err(),
        |one| one.read_into(&["x"], PhantomData::<serde_json::Value>).unwrap_err(),
        |one| one.state(None).unwrap_err(),
        |one| one.health().unwrap_err(),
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
        // reading 16 million values takes long on a busy machine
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
