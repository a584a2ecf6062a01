//! Handles, bodies and logins, without a server.

use std::sync::Arc;
use std::time::Duration;

use serde_json::json;

use super::connection::{Connection, ConnectionOptions};
use super::credentials::LoginCache;
use super::message::{RequestBody, ResponseContent, ServerRequest, ServerResponse};
use super::settings::SharedConnectionSettings;
use crate::auth::{JwtSecret, sign};
use crate::client::ClientAuth;
use crate::http::{Auth, Endpoint, Response};

fn user(name: &str, password: &str) -> ClientAuth {
    ClientAuth::Basic {
        username: name.to_owned(),
        password: password.to_owned(),
    }
}

fn secret(text: &str) -> ClientAuth {
    ClientAuth::secret(JwtSecret::new(text.as_bytes()).unwrap())
}

fn connect(endpoint: &str, auth: ClientAuth) -> Arc<Connection> {
    let options = ConnectionOptions {
        access: auth.into(),
        ..ConnectionOptions::parse(endpoint).unwrap()
    };
    Arc::new(Connection::new(options).unwrap())
}

fn response(status: u16, media_type: &str, body: &[u8]) -> Response {
    Response {
        status,
        message: "Words".to_owned(),
        headers: vec![("content-type".to_owned(), media_type.to_owned())],
        body: body.to_vec(),
        url: String::new(),
        endpoint: Endpoint::parse("h").unwrap(),
    }
}

/// Spec: A7
#[test]
fn a_handle_identifies_server_and_credentials_in_any_spelling() {
    let handle = |endpoint, auth| connect(endpoint, auth).handle(1);
    let mine = handle("tcp://h:1", user("root", "pw"));
    assert_eq!(mine.len(), 32);
    assert_eq!(mine, handle("HTTP://H:1/", user("root", "pw")));

    let others = [
        ("tcp://h:2", user("root", "pw")),
        ("ssl://h:1", user("root", "pw")),
        ("tcp://h:1", user("rootp", "w")),
        ("tcp://h:1", ClientAuth::None),
        ("tcp://h:1", ClientAuth::Token("pw".to_owned())),
        ("tcp://h:1", secret("pw")),
        ("tcp://h:1", secret("other")),
    ];
    let mut seen = vec![mine];
    for (endpoint, auth) in others {
        let handle = handle(endpoint, auth.clone());
        assert!(!seen.contains(&handle), "{endpoint} {auth:?}");
        seen.push(handle);
    }

    let same = connect("tcp://h:1", user("root", "pw"));
    assert_ne!(same.handle(1), same.handle(2), "the salt differs");
}

#[test]
fn headers_of_the_caller_win_in_any_case() {
    let request = ServerRequest::new("POST", "/")
        .header("Content-Type", "text/x")
        .header("ACCEPT", "a/b")
        .header("accept", "c/d")
        .body(RequestBody::Text("x".to_owned()));
    let (headers, _) = request.encode(SharedConnectionSettings::default());
    let expected = [
        ("content-type", "text/x"),
        ("accept", "c/d"),
        ("accept-encoding", "identity"),
    ];
    let expected = expected.map(|(name, value)| (name.to_owned(), value.to_owned()));
    assert_eq!(headers, expected);
}

/// Spec: A1
#[test]
fn bodies_are_parsed_by_content_type() {
    let packed = agencysh_store::vpack::encode(&json!([1]).into());
    let text = |text: &str| ResponseContent::Text(text.to_owned());
    for (media_type, body, value, content) in [
        (
            "application/json; charset=utf-8",
            b"[1]".as_slice(),
            Some(json!([1])),
            text("[1]"),
        ),
        ("application/problem+json", b"1", Some(json!(1)), text("1")),
        (
            "application/x-velocypack",
            &packed,
            Some(json!([1])),
            ResponseContent::Bytes(packed.clone()),
        ),
        (
            "application/json",
            br#"{"a":1,"a":2}"#,
            Some(json!({"a": 2})),
            text(r#"{"a":1,"a":2}"#),
        ),
        (
            "application/x-velocypack",
            b"\x14\x09Aa1Aa2\x02",
            Some(json!({"a": 2})),
            ResponseContent::Bytes(b"\x14\x09Aa1Aa2\x02".to_vec()),
        ),
        ("application/x-velocypack", b"\0", None, ResponseContent::Empty),
        (
            "application/x-velocypack",
            b"12",
            None,
            ResponseContent::Bytes(b"12".to_vec()),
        ),
        (
            "application/x-velocypack",
            b"\xf312345678",
            None,
            ResponseContent::Bytes(b"\xf312345678".to_vec()),
        ),
        ("text/html", b"<p>", None, text("<p>")),
        ("image/png", b"1", None, ResponseContent::Bytes(b"1".to_vec())),
        ("", b"1", None, ResponseContent::Bytes(b"1".to_vec())),
        ("application/json", b"", None, ResponseContent::Empty),
    ] {
        let parsed = ServerResponse::new(response(200, media_type, body)).unwrap();
        assert_eq!((parsed.parsed, parsed.content), (value, content), "{media_type}");
    }
}

#[test]
fn a_body_that_is_not_of_its_media_type_is_an_error() {
    let deep = "[".repeat(1_000_000);
    for (media_type, body) in [
        ("application/json", b"[1".as_slice()),
        ("application/json", deep.as_bytes()),
        ("application/x-velocypack", b"\x13\x04"),
    ] {
        let error = ServerResponse::new(response(200, media_type, body)).unwrap_err();
        assert_eq!(error.kind(), "arango.bad_response", "{error}");
    }
}

#[test]
fn a_token_of_a_login_is_reused_until_shortly_before_it_expires() {
    let user = user("root", "pw").header().unwrap().unwrap();
    let endpoint = Endpoint::parse("h").unwrap();
    let login = LoginCache::default();
    let store_login = |status, body: &str| {
        let parsed = ServerResponse::new(response(status, "application/json", body.as_bytes())).unwrap();
        login.store_login(&parsed, &user, &endpoint)
    };

    assert_eq!(login.current(), None);
    assert!(!store_login(401, "{}").unwrap());
    assert_eq!(login.current(), None);

    for (seconds, is_reused) in [(600, true), (200, false)] {
        let secret = JwtSecret::new(b"k").unwrap();
        let token = sign(&secret, "x", Duration::from_secs(seconds)).unwrap();
        assert!(store_login(200, &json!({ "jwt": token }).to_string()).unwrap());
        let expected = if is_reused { Some(Auth::Bearer(token)) } else { None };
        assert_eq!(login.current(), expected);
    }

    assert!(store_login(200, "{}").is_err(), "no token");
    for status in [404, 501] {
        assert!(store_login(status, "").unwrap());
        assert_eq!(login.current().as_ref(), Some(&user));
        login.forget();
        assert_eq!(login.current(), None);
    }
}

#[test]
fn the_error_about_an_endpoint_does_not_show_its_password() {
    for text in [
        "ftp://root:hunter2@h",
        "http://root:12/hunter2@h:0",
        "root:hunter2@0.0.0.0:1",
    ] {
        let error = ConnectionOptions::parse(text).unwrap_err().to_string();
        assert!(error.contains("SECRET@") && !error.contains("hunter2"), "{error}");
    }
}

#[test]
fn a_body_is_compressed_from_the_threshold_on_if_that_makes_it_smaller() {
    for (text, threshold, is_compressed) in [
        ("a".repeat(100), 100, true),
        ("a".repeat(100), 101, false),
        ("a".repeat(100), 0, false),
        ("ab".to_owned(), 1, false),
    ] {
        let settings = SharedConnectionSettings {
            compress_from_bytes: threshold,
            ..SharedConnectionSettings::default()
        };
        let (headers, body) = ServerRequest::new("POST", "/")
            .body(RequestBody::Text(text.clone()))
            .encode(settings);

        assert_eq!(
            headers.iter().any(|(name, _)| name == "content-encoding"),
            is_compressed
        );
        let inflated = std::io::read_to_string(flate2::read::ZlibDecoder::new(&body[..]));
        let expected = if is_compressed { Some(text) } else { None };
        assert_eq!(inflated.ok(), expected);
    }
}

#[test]
fn a_login_is_never_compressed() {
    let settings = SharedConnectionSettings {
        compress_from_bytes: 1,
        ..SharedConnectionSettings::default()
    };
    let text = "a".repeat(100);
    for path in ["/_open/auth", "/_db/shop/_open/auth"] {
        let request = ServerRequest::new("POST", path).body(RequestBody::Text(text.clone()));
        assert_eq!(request.encode(settings).1, text.as_bytes(), "{path}");
    }
}
