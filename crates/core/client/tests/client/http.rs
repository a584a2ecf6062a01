//! `HttpClient` against correct and faulty servers.

use std::time::{Duration, Instant};

use agencysh_client::http::{Auth, HttpClient, HttpError, HttpOptions, HttpPhase, Request, Response};
use agencysh_control::RunControl;

use crate::server::{MockResponse, MockServer, closed_port, json, redirect, respond};
use crate::wait::{TIMEOUT, wait_until, with_doubled_timeout};

fn client() -> HttpClient {
    HttpClient::new(HttpOptions {
        timeout: TIMEOUT,
        ..HttpOptions::default()
    })
    .unwrap()
}

fn send(request: Request) -> Result<Response, HttpError> {
    client().send(request, &RunControl::default())
}

/// For requests that are expected to time out.
const SHORT_TIMEOUT: Duration = Duration::from_millis(300);

fn is_read_timeout(error: &HttpError) -> bool {
    matches!(
        error,
        HttpError::Timeout {
            phase: HttpPhase::Read,
            ..
        }
    )
}

/// Spec: H4
#[test]
fn a_closed_port_is_unreachable_and_the_request_was_not_sent() {
    let error = send(Request::new("GET", closed_port())).unwrap_err();
    let HttpError::Unreachable { source, .. } = &error else {
        panic!("{error:?}")
    };
    assert_eq!(source.raw_os_error(), Some(nix::errno::Errno::ECONNREFUSED as i32));
    assert!(!error.may_have_arrived());
    assert_eq!(error.kind(), "http.unreachable");
}

/// Spec: H5
#[test]
fn a_server_that_never_responds_is_a_timeout() {
    let server = MockServer::start(|_| MockResponse::Hang);
    let attempt = |timeout: Duration| {
        let begin = Instant::now();
        let error = send(Request::new("POST", &server.url).timeout(timeout).body("x")).unwrap_err();
        let elapsed = begin.elapsed();
        assert!(
            elapsed >= timeout && elapsed < timeout + Duration::from_secs(10),
            "{elapsed:?}"
        );
        error
    };

    let error = with_doubled_timeout(SHORT_TIMEOUT.as_millis() as u64, attempt, is_read_timeout);
    assert!(is_read_timeout(&error), "{error:?}");
    assert!(error.may_have_arrived());
}

/// Spec: H7
#[test]
fn a_partial_response_is_truncated() {
    for bytes in [
        "HTTP/1.1 200 OK\r\nContent-Le",
        "HTTP/1.1 200 OK\r\nContent-Length: 100\r\n\r\nhalf",
    ] {
        let server = MockServer::start(move |_| MockResponse::RawClose(bytes.as_bytes().to_vec()));
        let error = send(Request::new("GET", &server.url)).unwrap_err();
        assert!(matches!(error, HttpError::Truncated { .. }), "{error:?}");
        assert!(error.to_string().contains("before the end of its response"), "{error}");
    }
}

/// Spec: H11
#[test]
fn redirects_drop_headers_but_not_credentials() {
    let server = MockServer::start(|request| match request.target.as_str() {
        "/a" => redirect(307, "/b"),
        _ => json(200, "{}"),
    });
    let request = Request::new("POST", format!("{}/a", server.url))
        .header("X-Own", "1")
        .header("Content-Type", "text/x")
        .body("data")
        .auth(Some(Auth::Bearer("T".to_owned())))
        .max_redirects(5);

    send(request).unwrap();
    let requests = server.requests();
    assert_eq!(requests[0].header("x-own"), Some("1"));
    assert_eq!(requests[1].header("x-own"), None);
    assert_eq!(requests[1].header("content-type"), Some("text/x"));
    assert_eq!(requests[1].header("authorization"), Some("bearer T"));
}

/// Spec: H20
#[test]
fn other_schemes_and_wildcard_addresses_are_bad_urls() {
    for url in ["ftp://x", "http://0.0.0.0:1/", "http://", "http://h:99999/"] {
        assert!(
            matches!(send(Request::new("GET", url)), Err(HttpError::BadUrl { .. })),
            "{url}"
        );
    }
}

/// Spec: H25
#[test]
fn a_body_above_the_limit_is_too_large() {
    let server = MockServer::start(|_| respond(200, &[], "0123456789"));
    let error = send(Request::new("GET", &server.url).max_body_bytes(5)).unwrap_err();
    assert!(matches!(error, HttpError::TooLarge { limit: 5, .. }), "{error:?}");
}

#[test]
fn a_response_that_is_not_http_is_a_protocol_error() {
    let server = MockServer::start(|_| MockResponse::RawClose(b"SSH-2.0-OpenSSH_9.9\r\n".to_vec()));
    let error = send(Request::new("GET", &server.url)).unwrap_err();
    assert!(matches!(error, HttpError::Protocol { .. }), "{error:?}");
}

#[test]
fn connections_are_reused_until_the_server_closes_them() {
    let server = MockServer::start(|request| match request.target.as_str() {
        "/last" => MockResponse::RawClose(b"HTTP/1.1 200 OK\r\nContent-Length: 0\r\n\r\n".to_vec()),
        _ => json(200, "{}"),
    });
    let client = client();
    let get = |path: &str| {
        let request = Request::new("GET", format!("{}{path}", server.url));
        client.send(request, &RunControl::default()).unwrap();
    };
    for path in ["/", "/", "/last"] {
        get(path);
    }

    wait_until("the server closes the connection", || {
        server.has_closed_last_connection()
    });
    get("/");
    let connections: Vec<_> = server.requests().iter().map(|request| request.connection).collect();
    assert_eq!(connections, [0, 0, 0, 1]);
}

#[test]
fn a_large_body_is_sent_and_received_completely() {
    let server = MockServer::start(|request| respond(200, &[], &request.body));
    let body = "0123456789".repeat(300_000);
    let response = send(Request::new("POST", &server.url).body(body.clone())).unwrap();
    assert!(response.body == body.as_bytes());
}

#[test]
fn unix_sockets_are_supported() {
    use std::io::{Read as _, Write as _};

    let directory = tempfile::tempdir().unwrap();
    let path = directory.path().join("agent.sock");
    let listener = std::os::unix::net::UnixListener::bind(&path).unwrap();

    std::thread::spawn(move || {
        let (mut stream, _) = listener.accept().unwrap();
        let mut buffer = [0; 4096];
        let amount = stream.read(&mut buffer).unwrap();
        assert!(buffer[..amount].starts_with(b"GET /x HTTP/1.1\r\n"));
        stream
            .write_all(b"HTTP/1.1 200 OK\r\nContent-Length: 2\r\n\r\nhi")
            .unwrap();
    });

    let endpoint = agencysh_client::http::Endpoint::parse(&format!("unix://{}", path.display())).unwrap();
    let response = send(Request::new("GET", format!("{}/x", endpoint.url()))).unwrap();
    assert_eq!(response.body, b"hi");
}
