//! Authentication of connections, which never ask for a password (A12) (host-natives.md).

use std::sync::atomic::{AtomicUsize, Ordering};
use std::time::{Duration, Instant};

use agencysh::unstable::Target;
use agencysh::{Host, Permissions};
use agencysh_client::auth::verify;
use agencysh_client::http::Endpoint;
use agencysh_client::{ClientAuth, JwtSecret};
use serde_json::json;

use crate::engine::TestEngine;
use crate::natives::arango::{connected_engine, server};
use crate::server::{MockResponse, MockServer, ReceivedRequest, json as respond_json};
use crate::wait::assert_eq_with_doubled_timeout;

/// Starts a server with this response to logins.
fn login_server(status: u16, body: String) -> MockServer {
    MockServer::start(move |request| match request.target.as_str() {
        "/_open/auth" => respond_json(status, &body),
        _ => respond_json(200, "1"),
    })
}

/// The `Authorization` headers of all requests except logins.
fn authorizations(server: &MockServer) -> Vec<String> {
    server
        .requests()
        .into_iter()
        .filter(|request| request.target != "/_open/auth")
        .map(|request| request.header("authorization").unwrap_or("none").to_owned())
        .collect()
}

fn logins(server: &MockServer) -> Vec<ReceivedRequest> {
    server
        .requests()
        .into_iter()
        .filter(|request| request.target == "/_open/auth")
        .collect()
}

#[test]
fn a_user_logs_in_once_for_a_token() {
    let server = login_server(200, json!({"jwt": "a.b.c"}).to_string());
    let engine = TestEngine::new();
    engine.exec(&format!(
        "arango::reconnect(`{}`, #{{ username: `u`, password: `p` }}); arango::get(`/x`); arango::post(`/x`, 1)",
        server.url
    ));
    assert_eq!(authorizations(&server), ["bearer a.b.c"; 3]);

    let logins = logins(&server);
    assert_eq!(logins.len(), 1);
    assert_eq!(
        (logins[0].method.as_str(), logins[0].header("authorization")),
        ("POST", None)
    );
    assert_eq!(logins[0].body, r#"{"username":"u","password":"p"}"#);
}

#[test]
fn a_server_without_tokens_gets_user_and_password() {
    for (status, body) in [(404, "{}"), (501, "{}"), (200, r#"{"jwt":"invalid"}"#)] {
        let server = login_server(status, body.to_owned());
        let engine = connected_engine(&server);
        engine.exec("arango::get(`/x`)");
        assert_eq!(authorizations(&server), ["Basic cm9vdDo="; 2], "{status}");
        assert_eq!(logins(&server).len(), 1);
    }
}

#[test]
fn a_rejected_login_fails_a_reconnect_and_is_the_response_to_a_request() {
    let body = json!({"error": true, "code": 401, "errorNum": 401, "errorMessage": "wrong password"});
    let server = login_server(401, body.to_string());
    let error = TestEngine::new().error(&format!("arango::reconnect(`{}`, #{{ username: `root` }})", server.url));
    assert_eq!((error["error_num"].as_int(), error["code"].as_int()), (Ok(10), Ok(401)));
    assert_eq!(
        (error["kind"].to_string(), error["message"].to_string()),
        ("arango.refused".to_owned(), "wrong password".to_owned())
    );

    let auth = ClientAuth::Basic {
        username: "u".to_owned(),
        password: "p".to_owned(),
    };
    let target = Target::agency(vec![Endpoint::parse(&server.url).unwrap()], auth);
    let host = Host::builder().target(target).build().unwrap();
    let outcome =
        host.eval("let error = assert::throws(|| arango::get(`/x`)); [error.code, error.message, arango::user()]");
    assert_eq!(outcome.unwrap().to_json().unwrap(), json!([401, "wrong password", "u"]));
    assert!(
        authorizations(&server).is_empty(),
        "no request is sent without credentials"
    );
}

#[test]
fn a_login_response_without_a_token_is_an_error() {
    let server = login_server(200, "{}".to_owned());
    let error = TestEngine::new().error(&format!("arango::reconnect(`{}`, #{{ username: `root` }})", server.url));
    assert_eq!(error["kind"].to_string(), "arango.transport");
    assert!(error["message"].to_string().contains("returned no token"), "{error:?}");
}

#[test]
fn a_request_is_repeated_only_once_after_a_401() {
    let server = MockServer::start(|request| match request.target.as_str() {
        "/_open/auth" => respond_json(200, r#"{"jwt":"a.b.c"}"#),
        "/_db/_system/forgotten" => respond_json(401, "{}"),
        _ => respond_json(200, "1"),
    });
    let engine = connected_engine(&server);
    engine.assert_true("arango::response(`GET`, `/forgotten`).code == 401 && arango::get(`/x`) == 1");
    let requests = server.requests();
    let attempts = requests.iter().filter(|request| request.target.ends_with("/forgotten"));
    assert_eq!(attempts.count(), 2);
}

#[test]
fn a_forgotten_session_is_renewed() {
    let starts = AtomicUsize::new(0);
    let server = MockServer::start(move |request| {
        let token = format!("a.b.{}", starts.load(Ordering::SeqCst));
        if request.target == "/_open/auth" {
            return respond_json(200, &json!({ "jwt": token }).to_string());
        }
        if request.header("authorization") != Some(format!("bearer {token}").as_str()) {
            return respond_json(401, "{}");
        }
        if request.target.ends_with("/restart") {
            starts.fetch_add(1, Ordering::SeqCst);
        }
        respond_json(200, if request.body.is_empty() { "1" } else { &request.body })
    });

    connected_engine(&server).assert_true("arango::get(`/restart`) == 1 && arango::post(`/x`, 7) == 7");
    assert_eq!(logins(&server).len(), 2);
}

#[test]
fn the_rejection_of_a_signed_token_names_the_clock() {
    let server = MockServer::start(|_| respond_json(401, "{}"));
    let reconnect = format!(
        "arango::reconnect(`{}`, #{{ jwt_secret: `s3cret`, warn: false }})",
        server.url
    );

    for (auth, code, names_clock) in [
        (
            ClientAuth::secret(JwtSecret::new(b"s3cret").unwrap()),
            "arango::get(`/x`)",
            true,
        ),
        (ClientAuth::token("a.b.c".to_owned()), "arango::get(`/x`)", false),
        (ClientAuth::None, reconnect.as_str(), true),
    ] {
        let target = Target::agency(vec![Endpoint::parse(&server.url).unwrap()], auth);
        let host = Host::builder()
            .target(target)
            .permissions(Permissions::all())
            .build()
            .unwrap();
        let report = host.eval(code).unwrap_err().report();
        assert_eq!(report.contains("clock"), names_clock, "{report}");
    }
}

#[test]
fn a_secret_signs_tokens_of_arangosh() {
    let server = server(|_| respond_json(200, "1"));
    let engine = TestEngine::new();
    engine.exec(&format!(
        "arango::reconnect(`{}`, #{{ jwt_secret: \"s3cret\\n\", username: `u` }}); arango::get(`/x`)",
        server.url
    ));

    let target = Target::agency(
        vec![Endpoint::parse(&server.url).unwrap()],
        ClientAuth::secret(JwtSecret::new(b"s3cret").unwrap()),
    );
    let host = Host::builder().target(target).build().unwrap();
    host.eval("arango::get(`/y`)").unwrap();

    assert!(logins(&server).is_empty());
    assert_eq!(authorizations(&server).len(), 3);

    for authorization in authorizations(&server) {
        let token = authorization.strip_prefix("bearer ").unwrap();
        let claims = verify(token, &[JwtSecret::new(b"s3cret").unwrap()]).unwrap();
        assert_eq!(claims.server_id, "arangosh");
    }

    assert_eq!(engine.eval_string("arango::user()"), "");
    for rejected in ["", &"x".repeat(65)] {
        let code = format!("arango::reconnect(`tcp://h:1`, #{{ jwt_secret: `{rejected}` }})");
        assert_eq!(engine.error_num(&code), 10);
    }
}

#[test]
fn a_token_takes_precedence_over_a_secret_and_headers_over_all() {
    let server = server(|_| respond_json(200, "1"));
    let engine = TestEngine::new();
    engine.exec(&format!(
        "arango::reconnect(`{}`, #{{ jwt_token: `T`, jwt_secret: `s`, username: `u` }});
         arango::get(`/x`, #{{ headers: #{{ Authorization: `own` }} }})",
        server.url
    ));
    assert_eq!(authorizations(&server), ["bearer T", "own"]);
}

/// Spec: A12
#[test]
fn a_missing_password_is_empty() {
    let server = login_server(200, json!({"jwt": "a.b.c"}).to_string());
    connected_engine(&server).exec("arango::get(`/x`)");
    assert_eq!(logins(&server)[0].body, r#"{"username":"root","password":""}"#);
}

#[test]
fn a_hanging_login_ends_at_the_timeout_of_the_request() {
    let server = MockServer::start(|_| MockResponse::Hang);
    let auth = ClientAuth::Basic {
        username: "u".to_owned(),
        password: String::new(),
    };
    let target = Target::agency(vec![Endpoint::parse(&server.url).unwrap()], auth);
    let host = Host::builder().target(target).build().unwrap();

    let attempt = |timeout: Duration| {
        let seconds = timeout.as_secs_f64();
        let begin = Instant::now();
        let outcome = host.eval(&format!(
            "arango::set_timeout({seconds}); assert::throws(|| arango::get(`/x`)).error_num"
        ));
        assert!(begin.elapsed() < Duration::from_secs(30), "{:?}", begin.elapsed());
        outcome.unwrap().to_json().unwrap()
    };
    assert_eq_with_doubled_timeout(200, attempt, json!(408));
}
