//! Requests to servers that hang return soon after a deadline or an interrupt (host-natives.md, H24).

use std::io::{Read as _, Write as _};
use std::net::{TcpListener, TcpStream};
use std::time::Duration;

use agencysh_control::RunControl;
use agencysh_natives::NativeContext;
use agencysh_test_support::engine::register;
use rhai::{Blob, Engine, EvalAltResult, Map, Scope};

use crate::server::{FullBacklog, MockServer, redirect};
use crate::stop_cause::StopCause;

/// Interval between the bytes of a slow server; longer than any deadline or late interrupt here.
const SLOW: Duration = Duration::from_secs(10);

/// Calls `serve` for each connection, on its own thread. Returns the URL.
pub(super) fn listen(serve: impl Fn(TcpStream) + Send + Clone + 'static) -> String {
    let listener = TcpListener::bind("127.0.0.1:0").unwrap();
    let url = format!("http://{}", listener.local_addr().unwrap());
    std::thread::spawn(move || {
        for stream in listener.incoming().flatten() {
            let serve = serve.clone();
            std::thread::spawn(move || serve(stream));
        }
    });
    url
}

/// A server that sends `head`, then repeats `chunk` at intervals.
pub(super) fn trickle(head: &'static [u8], chunk: &'static [u8], interval: Duration) -> String {
    listen(move |mut stream| {
        let received = stream.read(&mut [0; 4096]);
        if received.is_ok() && stream.write_all(head).is_ok() {
            std::thread::sleep(interval);
            while stream.write_all(chunk).is_ok() {
                std::thread::sleep(interval);
            }
        }
    })
}

/// A server that accepts connections and neither reads nor writes.
fn silent() -> String {
    listen(|stream| {
        std::thread::park();
        drop(stream);
    })
}

/// Runs scripts with one deadline.
struct Caller {
    engine: Engine,
    control: RunControl,
    directory: tempfile::TempDir,
}

impl Caller {
    fn new() -> Self {
        let control = RunControl::default();
        let mut engine = Engine::new();
        register(&mut engine, NativeContext::builder().control(control.clone()));
        Self {
            engine,
            control,
            directory: tempfile::tempdir().unwrap(),
        }
    }

    /// Runs `script`, which blocks, and checks when and how it ends.
    fn assert_stops(&self, cause: StopCause, url: &str, script: &str) {
        let mut scope = Scope::new();
        scope.push("url", url.to_owned());
        scope.push(
            "path",
            self.directory.path().join("file").to_string_lossy().into_owned(),
        );
        if script.contains("body") {
            // This is just more than a socket buffers (4 MiB), as the time to copy the body counts towards the delay.
            scope.push("body", Blob::from(vec![b'x'; 5 << 20]));
        }

        let ast = self.engine.compile_with_scope(&scope, script).unwrap();
        cause.assert_stops(&format!("{script} at {url}"), &self.control, || {
            let outcome = self.engine.eval_ast_with_scope::<Map>(&mut scope, &ast);
            match (cause, outcome) {
                (StopCause::RunDeadline | StopCause::Interrupt, Err(error)) => {
                    assert!(matches!(*error, EvalAltResult::ErrorTerminated(..)), "{error}");
                }
                (StopCause::ScriptDeadline | StopCause::InterruptAsDeadline, Err(error))
                    if error.to_string().contains("deadline.script") => {}
                (_, other) => panic!("{script} by {cause:?}: {other:?}"),
            }
        });
        // A stopped download leaves no file.
        assert_eq!(std::fs::read_dir(self.directory.path()).unwrap().count(), 0, "{script}");
    }

    fn assert_all_stop(&self, url: &str, scripts: &[&str]) {
        for script in scripts {
            for cause in StopCause::ALL {
                self.assert_stops(cause, url, script);
            }
        }
    }
}

const CALLS: &[&str] = &["http::get(url)", "http::download(url, path)"];

/// Spec: H24
#[test]
fn a_request_to_a_server_that_never_responds_can_be_stopped() {
    let calls = [
        "http::get(url)",
        "http::head(url)",
        "http::post(url, `x`, #{ timeout: 20 })",
        "http::download(url, path)",
    ];
    Caller::new().assert_all_stop(&silent(), &calls);
}

/// Spec: H24
#[test]
fn slow_headers_do_not_extend_the_timeout() {
    Caller::new().assert_all_stop(&trickle(b"HTTP/1.1 200 OK\r\nX-A: ", b"x", SLOW), CALLS);
    Caller::new().assert_stops(StopCause::RunDeadline, &trickle(b"H", b"T", SLOW), CALLS[0]);
}

/// Spec: H24
#[test]
fn a_slow_body_does_not_extend_the_timeout() {
    let caller = Caller::new();
    for head in [
        &b"HTTP/1.1 200 OK\r\nContent-Length: 100\r\n\r\nab"[..],
        b"HTTP/1.1 200 OK\r\n\r\nab",
        b"HTTP/1.1 404 Not Found\r\nContent-Length: 100\r\n\r\nab",
        b"HTTP/1.1 200 OK\r\nContent-Encoding: deflate\r\n\r\n\x78\x9c\x4b",
        b"HTTP/1.1 200 OK\r\nContent-Encoding: gzip\r\n\r\n\x1f\x8b\x08\0\0\0\0\0",
        b"HTTP/1.1 307 Temporary Redirect\r\nLocation: /x\r\nContent-Length: 100\r\n\r\n",
    ] {
        caller.assert_all_stop(&trickle(head, b"\0", SLOW), CALLS);
    }

    let chunked = b"HTTP/1.1 200 OK\r\nTransfer-Encoding: chunked\r\n\r\n1\r\na\r\n";
    caller.assert_all_stop(&trickle(chunked, b"1\r\na\r\n", SLOW), CALLS);
}

/// Spec: H24
#[test]
fn endless_headers_and_bodies_can_be_stopped() {
    let caller = Caller::new();
    let short = Duration::from_millis(2);
    for url in [
        trickle(b"HTTP/1.1 200 OK\r\n", b"X-A: b\r\n", short),
        trickle(b"", b"HTTP/1.1 100 Continue\r\n\r\n", short),
        trickle(b"HTTP/1.1 200 OK\r\n\r\n", &[b'x'; 65536], Duration::ZERO),
        trickle(b"HTTP/1.1 200 OK\r\nContent-Length: 99999999\r\n\r\n", b"x", short),
    ] {
        caller.assert_all_stop(&url, CALLS);
    }
}

/// Spec: H24
#[test]
fn a_request_to_a_server_that_stops_reading_a_large_body_can_be_stopped() {
    let calls = ["http::post(url, body)", "http::put(url, body)"];
    Caller::new().assert_all_stop(&silent(), &calls);
}

/// Spec: H24
#[test]
fn an_incomplete_tls_handshake_can_be_stopped() {
    let caller = Caller::new();
    caller.assert_all_stop(&silent().replace("http://", "https://"), CALLS);

    // The server sends the header of a handshake record, whose bytes then arrive slowly.
    let slow = trickle(b"\x16\x03\x03\x40\x00\x02", b"\0", SLOW).replace("http://", "https://");
    caller.assert_all_stop(&slow, &["http::get(url)"]);
}

/// Spec: H24
#[test]
fn endless_redirects_can_be_stopped() {
    let server = MockServer::start(|_| redirect(307, "/again"));
    let calls = ["http::get(url, #{ max_redirects: 1000000 })"];
    Caller::new().assert_all_stop(&server.url, &calls);
}

/// Spec: H24
#[test]
fn a_request_to_a_server_with_a_full_backlog_can_be_stopped() {
    let full = FullBacklog::new();
    Caller::new().assert_all_stop(&format!("http://{}", full.address), CALLS);
}
