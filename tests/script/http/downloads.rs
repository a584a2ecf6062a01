//! Downloads are written completely or not at all (host-natives.md, H22).

use std::io::{Read, Write};
use std::path::Path;

use rhai::Map;

use super::{eval_response, raised, run};
use crate::files::file_names;
use crate::server::{MockResponse, MockServer, respond};

/// Returns a call of `http::download` to a file in `directory`.
fn download(directory: &Path, name: &str, options: &str) -> String {
    format!(
        "http::download(url, `{}`, #{{ {options} }})",
        directory.join(name).display()
    )
}

/// Spec: H22
#[test]
fn a_failed_download_keeps_the_existing_file() {
    let responses = [
        &b"HTTP/1.1 200 OK\r\nContent-Length: 100\r\n\r\npart"[..],
        b"HTTP/1.1 200 OK\r\nTransfer-Encoding: chunked\r\n\r\n4\r\npart\r\n",
        b"HTTP/1.1 200 OK\r\nContent-Length: 1",
        b"",
    ];
    for bytes in responses {
        let server = MockServer::start(move |_| MockResponse::RawClose(bytes.to_vec()));
        let directory = tempfile::tempdir().unwrap();
        std::fs::write(directory.path().join("old"), "old").unwrap();
        for name in ["old", "new"] {
            let kind = super::raised_kind(&server.url, &download(directory.path(), name, "overwrite: true"));
            assert_eq!(
                kind,
                if bytes.is_empty() {
                    "http.closed"
                } else {
                    "http.truncated"
                }
            );
        }
        assert_eq!(file_names(directory.path()), ["old"]);
        assert_eq!(std::fs::read(directory.path().join("old")).unwrap(), b"old");
    }
}

/// Spec: H22
#[test]
fn directories_and_links_count_as_existing_files() {
    let server = MockServer::start(|_| respond(200, &[], "content"));
    let directory = tempfile::tempdir().unwrap();
    std::fs::create_dir(directory.path().join("directory")).unwrap();
    std::os::unix::fs::symlink("nowhere", directory.path().join("link")).unwrap();

    for name in ["directory", "link"] {
        assert_eq!(
            raised(&server.url, &download(directory.path(), name, "")).0,
            16,
            "{name}"
        );
    }

    let onto_directory = download(directory.path(), "directory", "overwrite: true");
    assert_eq!(raised(&server.url, &onto_directory).0, 15);
    assert!(server.requests().is_empty(), "no request without a writable file");
    assert_eq!(file_names(directory.path()), ["directory", "link"]);
}

/// Spec: H22
#[test]
fn a_file_created_during_the_download_is_not_replaced() {
    let directory = tempfile::tempdir().unwrap();
    let path = directory.path().join("file");
    let same_path = path.clone();
    let server = MockServer::start(move |_| {
        std::fs::write(&same_path, "theirs").unwrap();
        respond(200, &[], "ours")
    });

    assert_eq!(raised(&server.url, &download(directory.path(), "file", "")).0, 16);
    assert_eq!(std::fs::read(&path).unwrap(), b"theirs");

    let response: Map = eval_response(&server.url, &download(directory.path(), "file", "overwrite: true"));
    assert_eq!(response["code"].as_int(), Ok(200));
    assert_eq!(std::fs::read(&path).unwrap(), b"ours");
    assert_eq!(file_names(directory.path()), ["file"]);
}

/// Spec: H22
#[test]
fn a_replaced_file_keeps_its_mode_and_a_link_its_target() {
    use std::os::unix::fs::PermissionsExt as _;

    let server = MockServer::start(|_| respond(200, &[], "new"));
    let directory = tempfile::tempdir().unwrap();
    let path = directory.path().join("file");
    std::fs::write(&path, "old").unwrap();
    std::fs::set_permissions(&path, std::fs::Permissions::from_mode(0o600)).unwrap();
    std::os::unix::fs::symlink("file", directory.path().join("link")).unwrap();

    let _ = run(&server.url, &download(directory.path(), "link", "overwrite: true"));
    assert!(directory.path().join("link").is_symlink());
    assert_eq!(std::fs::read(&path).unwrap(), b"new");
    assert_eq!(std::fs::metadata(&path).unwrap().permissions().mode() & 0o777, 0o600);
}

/// Spec: H22
#[test]
fn the_body_of_an_error_is_stored_on_request() {
    let server = MockServer::start(|_| respond(503, &[], "why"));
    let directory = tempfile::tempdir().unwrap();
    let response = eval_response(&server.url, &download(directory.path(), "file", "body_on_error: true"));
    assert_eq!(response["code"].as_int(), Ok(503));
    assert_eq!(std::fs::read(directory.path().join("file")).unwrap(), b"why");
}

/// Spec: H22
#[test]
fn large_bodies_are_identical_with_every_framing() {
    // The bytes come from a multiplicative hash, so that misplaced parts of the body do not look alike.
    let body: Vec<u8> = (0..3_000_000_u32)
        .map(|n| (n.wrapping_mul(2_654_435_761) >> 24) as u8)
        .collect();
    let sent = body.clone();
    let server = MockServer::start(move |request| {
        let mut bytes = Vec::new();
        match request.target.as_str() {
            "/length" => {
                let head = format!("HTTP/1.1 200 OK\r\nContent-Length: {}\r\n\r\n", sent.len());
                bytes.extend(head.as_bytes());
                bytes.extend(&sent);
            }
            "/close" => {
                bytes.extend(b"HTTP/1.1 200 OK\r\n\r\n");
                bytes.extend(&sent);
            }
            _ => {
                bytes.extend(b"HTTP/1.1 200 OK\r\nTransfer-Encoding: chunked\r\n\r\n");
                for chunk in sent.chunks(70_000) {
                    bytes.extend(format!("{:x}\r\n", chunk.len()).as_bytes());
                    bytes.extend(chunk);
                    bytes.extend(b"\r\n");
                }
                bytes.extend(b"0\r\n\r\n");
            }
        }

        MockResponse::RawClose(bytes)
    });

    let directory = tempfile::tempdir().unwrap();
    for framing in ["length", "close", "chunked"] {
        let call = download(directory.path(), framing, "").replace("url,", &format!("url + `/{framing}`,"));
        assert_eq!(eval_response(&server.url, &call)["code"].as_int(), Ok(200));
        assert!(
            std::fs::read(directory.path().join(framing)).unwrap() == body,
            "{framing}"
        );
    }
}

/// A server of HTTP/2 that responds with status 200, these further headers in HPACK, four bytes, and a reset.
fn resetting_server(headers: &'static [u8]) -> String {
    let frame = |kind: u8, flags: u8, stream: u8, payload: &[u8]| {
        [&[0, 0, payload.len() as u8, kind, flags, 0, 0, 0, stream], payload].concat()
    };
    let url = super::hanging::listen(move |mut socket| {
        socket.read_exact(&mut [0; 24]).unwrap();
        socket.write_all(&frame(4, 0, 0, b"")).unwrap();

        let mut head = [0; 9];
        while socket.read_exact(&mut head).is_ok() {
            let length = usize::from(u16::from_be_bytes([head[1], head[2]]));
            socket.read_exact(&mut vec![0; length]).unwrap();
            if head[3] == 1 {
                let status = frame(1, 4, head[8], &[b"\x88", headers].concat());
                let response = [status, frame(0, 0, head[8], b"part"), frame(3, 0, head[8], &[0; 4])];
                socket.write_all(&response.concat()).unwrap();
            }
        }
    });
    url.replace("http:", "h2:")
}

/// Spec: H22
#[test]
fn a_part_of_a_body_is_no_download_over_http2() {
    for length in [&b"\x0f\x0d\x03100"[..], b""] {
        let directory = tempfile::tempdir().unwrap();
        let kind = super::raised_kind(&resetting_server(length), &download(directory.path(), "file", ""));
        assert_eq!(kind, "http.truncated");
        assert!(file_names(directory.path()).is_empty());
    }
}

#[test]
fn a_response_without_a_body_is_not_decompressed() {
    for (method, status) in [("HEAD", 200), ("GET", 304), ("GET", 204)] {
        let head = format!("HTTP/1.1 {status} X\r\nContent-Encoding: gzip\r\nContent-Length: 25\r\n\r\n");
        let server = MockServer::start(move |_| MockResponse::Raw(head.clone().into_bytes()));
        let response = eval_response(&server.url, &format!("http::request(`{method}`, url)"));
        assert_eq!(response["code"].as_int(), Ok(status), "{response:?}");
    }
}
