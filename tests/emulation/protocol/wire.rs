//! The exact bytes of requests and responses (agency-protocol.md).

use std::io::{BufRead, BufReader, Read, Write};
use std::net::TcpStream;

use serde_json::json;

use crate::protocol::support::{Agency, TIMEOUT, shared, unique, wait_until};

/// A connection without an HTTP library.
struct RawConnection {
    stream: BufReader<TcpStream>,
}

/// Status line, headers and body.
struct RawResponse {
    status: String,
    headers: Vec<String>,
    body: Vec<u8>,
}

impl RawResponse {
    fn text(&self) -> String {
        String::from_utf8(self.body.clone()).unwrap()
    }

    fn json(&self) -> serde_json::Value {
        serde_json::from_slice(&self.body).unwrap_or_else(|error| panic!("{error}: {}", self.text()))
    }

    #[track_caller]
    fn assert_status(&self, status: u16) -> &Self {
        let expected = format!("HTTP/1.1 {status} ");
        assert!(self.status.starts_with(&expected), "{} {}", self.status, self.text());
        self
    }
}

impl RawConnection {
    fn connect(url: &str) -> Self {
        let stream = TcpStream::connect(url.trim_start_matches("http://")).unwrap();
        stream.set_read_timeout(Some(TIMEOUT)).unwrap();
        Self {
            stream: BufReader::new(stream),
        }
    }

    fn write(&mut self, bytes: &[u8]) {
        self.stream.get_mut().write_all(bytes).unwrap();
    }

    fn read_line(&mut self) -> String {
        let mut line = String::new();
        self.stream.read_line(&mut line).unwrap();
        line.trim_end_matches("\r\n").to_owned()
    }

    fn read_head(&mut self) -> RawResponse {
        let status = self.read_line();
        let mut headers = Vec::new();
        loop {
            match self.read_line() {
                line if line.is_empty() => break,
                line => headers.push(line),
            }
        }

        RawResponse {
            status,
            headers,
            body: Vec::new(),
        }
    }

    fn read_response(&mut self) -> RawResponse {
        let mut response = self.read_head();
        let length = response
            .headers
            .iter()
            .find_map(|header| header.strip_prefix("Content-Length: "));
        response.body = vec![0; length.map_or(0, |length| length.parse().unwrap())];
        self.stream.read_exact(&mut response.body).unwrap();
        response
    }

    /// Sends a request with a `Content-Length`.
    fn send(&mut self, line: &str, headers: &[&str], body: &[u8]) -> RawResponse {
        let mut head = format!("{line} HTTP/1.1\r\nHost: x\r\n");
        for header in headers {
            head += &format!("{header}\r\n");
        }
        head += &format!("Content-Length: {}\r\n\r\n", body.len());

        let mut bytes = head.into_bytes();
        bytes.extend_from_slice(body);
        self.write(&bytes);
        self.read_response()
    }
}

const READ: &str = "POST /_api/agency/read";

/// Spec: E2
#[test]
fn head_is_rejected_without_a_body() {
    let mut connection = RawConnection::connect(&shared().leader());
    for path in ["/_api/agency/config", "/_api/agency/read", "/_admin/status", "/nothing"] {
        connection.write(format!("HEAD {path} HTTP/1.1\r\nHost: x\r\n\r\n").as_bytes());
        let head = connection.read_head();
        head.assert_status(if path == "/nothing" { 501 } else { 405 });
        // A body would be read as the start of this response.
        connection.send(READ, &[], b"[[]]").assert_status(200);
    }
}

/// Spec: E2
#[test]
fn unknown_methods_are_rejected_with_an_empty_body() {
    let leader = shared().leader();
    for verb in ["PURGE", "get", "TRACE", "LINK", "M-SEARCH"] {
        for path in ["/_api/agency/config", "/nothing"] {
            let response = RawConnection::connect(&leader).send(&format!("{verb} {path}"), &[], b"");
            response.assert_status(405);
            assert_eq!(response.headers, ["Content-Length: 0"], "{verb}");
        }
    }

    RawConnection::connect(&leader)
        .send("CONNECT x:80", &[], b"")
        .assert_status(405);
}

#[test]
fn options_is_supported_on_any_path() {
    let mut connection = RawConnection::connect(&shared().leader());
    for path in ["/", "/_api/agency/read", "/_api/agency/nothing", "/_db/nowhere/x", "*"] {
        let response = connection.send(&format!("OPTIONS {path}"), &[], b"[");
        response.assert_status(200);
        let allow = response
            .headers
            .iter()
            .find_map(|header| header.strip_prefix("Allow: "))
            .unwrap();
        for method in ["GET", "HEAD", "POST", "PUT", "PATCH", "DELETE", "OPTIONS"] {
            assert!(allow.split(", ").any(|allowed| allowed == method), "{allow}");
        }
        assert!(response.body.is_empty());
    }
}

/// Spec: E3
#[test]
fn database_prefix_is_stripped_before_anything_else() {
    let mut connection = RawConnection::connect(&shared().leader());
    connection
        .send("GET /_db/_system/_api/version", &[], b"")
        .assert_status(200);
    connection
        .send("GET //_db//_system//_api//agency/config/", &[], b"")
        .assert_status(200);

    for (path, shown) in [
        ("/_db/_system", "/"),
        ("/_db/_system/", "/"),
        ("/_db/_system//x//y/", "/x/y/"),
        ("/_db", "/_db"),
    ] {
        let response = connection.send(&format!("GET {path}"), &[], b"");
        assert_eq!(
            response.assert_status(501).json(),
            json!({
                "error": true, "code": 501, "errorNum": 9,
                "errorMessage": format!("'{shown}' not implemented"),
            })
        );
    }

    for path in ["/_db/x/_api/version", "/_db/x", "/_db/System/_api/agency/read"] {
        let response = connection.send(&format!("POST {path}"), &[], b"[[]]");
        assert_eq!(
            response.assert_status(404).json(),
            json!({
                "error": true, "code": 404, "errorNum": 1228,
                "errorMessage": "database not found",
            })
        );
    }
}

/// Spec: E4
#[test]
fn a_redirect_has_exactly_these_headers() {
    let agency = shared();
    wait_until("a redirect to the leader", || {
        let leader = agency.leader();
        let follower = agency.follower();
        let mut connection = RawConnection::connect(&follower);
        let response = connection.send("POST /_db/_system//_api/agency/read/?a=b", &[], b"[[]]");
        let location = format!("Location: {leader}/_api/agency/read/");
        let expected = [
            "Content-Type: application/json; charset=utf-8",
            &location,
            "Content-Length: 0",
        ];

        response.status == "HTTP/1.1 307 Temporary Redirect"
            && response.headers.len() == 3
            && expected
                .iter()
                .all(|header| response.headers.iter().any(|received| received == header))
    });
}

#[test]
fn responses_have_no_other_headers() {
    let mut connection = RawConnection::connect(&shared().leader());
    for (line, body) in [
        (READ, &b"[[]]"[..]),
        (READ, b"["),
        ("GET /_api/version", b""),
        ("GET /_api/agency/nothing", b""),
        ("PATCH /_api/agency/read", b"[]"),
    ] {
        let response = connection.send(line, &["Accept-Encoding: gzip", "Origin: http://localhost"], body);
        let length = format!("Content-Length: {}", response.body.len());
        let media_type = "Content-Type: application/json; charset=utf-8";
        let mut headers: Vec<&str> = response.headers.iter().map(String::as_str).collect();
        headers.sort_unstable();
        assert_eq!(headers, [&length, media_type], "{line}");
    }
}

#[test]
fn chunked_bodies_are_rejected_and_the_connection_stays_open() {
    let mut connection = RawConnection::connect(&shared().leader());
    for path in ["/_api/agency/read", "/_api/agency/write", "/_api/agency/config"] {
        connection.write(
            format!(
                "POST {path} HTTP/1.1\r\nHost: x\r\nTransfer-Encoding: chunked\r\n\r\n\
                 2\r\n[[\r\n2\r\n]]\r\n0\r\n\r\n"
            )
            .as_bytes(),
        );
        let response = connection.read_response();
        assert_eq!(response.assert_status(501).json()["errorNum"], json!(9));
        connection.send(READ, &[], b"[[]]").assert_status(200);
    }
}

#[test]
fn body_above_the_limit_is_413_before_it_is_sent() {
    let leader = shared().leader();
    for deferred in ["", "x-arango-async: store\r\n"] {
        let mut connection = RawConnection::connect(&leader);
        let length = (1_u64 << 30) + 1;
        connection.write(
            format!(
                "{READ} HTTP/1.1\r\nHost: x\r\nExpect: 100-continue\r\n{deferred}\
                 Content-Length: {length}\r\n\r\n"
            )
            .as_bytes(),
        );
        connection.read_response().assert_status(413);
    }
}

#[test]
fn expect_100_continue_is_honoured() {
    let mut connection = RawConnection::connect(&shared().leader());
    connection
        .write(format!("{READ} HTTP/1.1\r\nHost: x\r\nExpect: 100-continue\r\nContent-Length: 4\r\n\r\n").as_bytes());
    assert_eq!(connection.read_line(), "HTTP/1.1 100 Continue");
    assert_eq!(connection.read_line(), "");
    connection.write(b"[[]]");
    assert_eq!(connection.read_response().assert_status(200).text(), "[{}]");
}

#[test]
fn pipelining_is_supported_and_header_names_ignore_case() {
    let mut connection = RawConnection::connect(&shared().leader());
    let request = format!("{READ} HTTP/1.1\r\nhOsT: x\r\ncOnTeNt-LeNgTh: 4\r\n\r\n[[]]");
    connection.write(request.repeat(20).as_bytes());
    for _ in 0..20 {
        assert_eq!(connection.read_response().assert_status(200).text(), "[{}]");
    }
}

#[test]
fn a_half_closed_connection_gets_its_response() {
    let agency = shared();
    for _ in 0..20 {
        let mut connection = RawConnection::connect(&agency.leader());
        let body = json!([[{ unique("half-closed"): 1 }]]).to_string();
        let length = body.len();
        let head = format!("POST /_api/agency/write HTTP/1.1\r\nHost: x\r\nContent-Length: {length}\r\n\r\n");
        connection.write((head + body.as_str()).as_bytes());
        connection.stream.get_ref().shutdown(std::net::Shutdown::Write).unwrap();
        connection.read_response().assert_status(200);
    }
}

#[test]
fn http2_with_prior_knowledge_is_supported() {
    use http_body_util::BodyExt;
    use hyper_util::client::legacy::Client;
    use hyper_util::rt::TokioExecutor;

    let url = format!("{}/_api/agency/read", shared().leader());
    let runtime = tokio::runtime::Runtime::new().unwrap();
    let (version, status, headers, body) = runtime.block_on(async {
        let client = Client::builder(TokioExecutor::new()).http2_only(true).build_http();
        let body = axum::body::Body::from("[[]]");
        let request = ureq::http::Request::post(url).body(body).unwrap();
        let response = client.request(request).await.unwrap();
        let (head, body) = response.into_parts();
        let body = body.collect().await.unwrap().to_bytes();
        (head.version, head.status, head.headers, body)
    });

    assert_eq!(version, ureq::http::Version::HTTP_2);
    assert_eq!(status, 200);
    assert_eq!(headers["content-type"], "application/json; charset=utf-8");
    assert!(!headers.contains_key("date"));
    assert_eq!(&body[..], b"[{}]");
}

#[test]
fn all_compressions_are_supported() {
    use flate2::Compression;
    use flate2::write::{DeflateEncoder, GzEncoder, ZlibEncoder};

    let agency = Agency::start(1);
    let mut connection = RawConnection::connect(&agency.leader());
    let body = json!([[{ unique("compressed"): "x".repeat(10_000) }]]).to_string();
    let mut gzip = GzEncoder::new(Vec::new(), Compression::fast());
    let mut zlib = ZlibEncoder::new(Vec::new(), Compression::fast());
    let mut bare = DeflateEncoder::new(Vec::new(), Compression::fast());
    gzip.write_all(body.as_bytes()).unwrap();
    zlib.write_all(body.as_bytes()).unwrap();
    bare.write_all(body.as_bytes()).unwrap();

    for (encoding, body) in [
        ("GZip", gzip.finish().unwrap()),
        ("deflate", zlib.finish().unwrap()),
        ("deflate", bare.finish().unwrap()),
        ("identity", body.into_bytes()),
    ] {
        let header = format!("Content-Encoding: {encoding}");
        connection
            .send("POST /_api/agency/write", &[&header], &body)
            .assert_status(200);
    }

    for encoding in ["gzip", "deflate"] {
        let header = format!("Content-Encoding: {encoding}");
        connection
            .send("POST /_api/agency/write", &[&header], b"[[{\"a\":1}]]")
            .assert_status(400);
    }
}

/// Spec: V2
#[test]
fn the_dump_content_type_has_no_body_for_an_agent() {
    let mut connection = RawConnection::connect(&shared().leader());
    let dump = ["Content-Type: application/x-arango-dump; charset=utf-8"];
    let response = connection.send("POST /_api/agency/write", &dump, b"[[{\"a\":1}]]");
    let message = json!({ "message": "Expecting array of arrays as body for writes" });
    assert_eq!(response.assert_status(400).json(), message);
}

/// Spec: V2
#[test]
fn responses_are_ascii_with_sorted_keys() {
    let agency = shared();
    let key = unique("v2");
    let tree = json!({ &key: { "ü": "é\u{7f}\u{1f600}\n\u{1}", "b": 1.0, "a": [2.5, 1e300, -0.25] } });
    agency.write(json!([[tree]]));

    let mut connection = RawConnection::connect(&agency.leader());
    let response = connection.send(READ, &[], json!([[&key]]).to_string().as_bytes());
    let expected = format!(
        "[{{\"{key}\":{{\"a\":[2.5,1e+300,-0.25],\"b\":1,\
         \"\\u00FC\":\"\\u00E9\u{7f}\\uD83D\\uDE00\\n\\u0001\"}}}}]"
    );
    assert_eq!(response.assert_status(200).text(), expected);

    let error = connection.send("GET /_api/agency/nothing", &[], b"").text();
    assert_eq!(
        error,
        r#"{"code":404,"error":true,"errorMessage":"not found","errorNum":404}"#
    );
}
