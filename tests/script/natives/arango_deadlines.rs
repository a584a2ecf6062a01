//! The `arango` functions check the deadline, and their blocked requests can be stopped (host-natives.md).

use agencysh_control::RunControl;
use rhai::EvalAltResult;

use crate::engine::TestEngine;
use crate::natives::arango::{api_requests, connected_engine, server};
use crate::server::{MockResponse, MockServer, json as respond_json};
use crate::stop_cause::StopCause;

/// Spec: D4
#[test]
fn arango_functions_raise_36_after_the_deadline_except_for_cleanup() {
    let server = server(|_| respond_json(200, "1"));
    let engine = connected_engine(&server);
    engine.exec("let h = arango::handle(); time::set_deadline(0.01); try { sleep(60); } catch {}");

    for checked in [
        "get(`/x`)",
        "delete(`/x`)",
        "post(`/x`, 1)",
        "put(`/x`, 1)",
        "patch(`/x`, 1)",
        "options(`/x`, 1)",
        "response(`GET`, `/x`)",
        "response(`HEAD`, `/x`)",
        "response(`DELETE`, `/x`)",
        "response(`POST`, `/x`, 1)",
        "response(`PUT`, `/x`, 1)",
        "response(`PATCH`, `/x`, 1)",
        "response(`OPTIONS`, `/x`, 1)",
        "send_file(`/x`, `/etc/hostname`)",
        &format!("reconnect(`{}`)", server.url),
        "timeout()",
        "set_timeout(1)",
        "is_connected()",
        "endpoint()",
        "version()",
        "role()",
        "mode()",
        "database()",
        "set_database(`x`)",
        "set_force_json(true)",
    ] {
        let error = engine.error(&format!("arango::{checked}"));
        assert_eq!(error["error_num"].as_int(), Ok(36), "{checked}: {error:?}");
        assert_eq!(error["kind"].to_string(), "deadline.script");
    }

    assert!(api_requests(&server).is_empty());
    engine.assert_true(
        "let h = arango::handle(); arango::set_compress(false);
         arango::user() == `root` && arango::use_handle(h) && arango::drop_handle(h)",
    );
}

/// Checks that `cause` ends `script`, which blocks, in an engine that is connected to `current`.
fn assert_stops(script: &str, current: &MockServer, cause: StopCause) {
    let control = RunControl::default();
    let engine = TestEngine::with(|builder| builder.control(control.clone()));
    engine.exec(&format!("arango::reconnect(`{}`, #{{ jwt_token: `T` }})", current.url));

    cause.assert_stops(script, &control, || {
        let outcome = engine.try_eval(script).map(drop);
        if cause != StopCause::ScriptDeadline {
            let error = outcome.expect_err(script);
            assert!(
                matches!(*error, EvalAltResult::ErrorTerminated(..)),
                "{script} {cause:?}"
            );
        }
    });
}

/// Spec: D4
#[test]
fn blocked_requests_end_at_a_deadline_or_an_interrupt() {
    let login = MockServer::start(|_| MockResponse::Hang);
    let version = MockServer::start(|request| match request.target.as_str() {
        "/_open/auth" => respond_json(404, ""),
        _ => MockResponse::Hang,
    });

    // This takes much longer to parse than to send.
    let large = format!("[{}0]", "0,".repeat(2_000_000));
    let current = server(move |request| match request.target.as_str() {
        "/_db/_system/trickle" => MockResponse::Trickle(b"HTTP/1.1 200 OK\r\nContent-Length: 99999\r\n\r\n".to_vec()),
        "/_db/_system/head" => MockResponse::Trickle(b"HTTP/1.1 200 OK\r\nX-A: ".to_vec()),
        "/_db/_system/large" => respond_json(200, &large),
        _ => MockResponse::Hang,
    });

    let reconnect = |server: &MockServer| format!("try {{ arango::reconnect(`{}`) }} catch {{ }}", server.url);
    let scripts = [
        "arango::get(`/x`)".to_owned(),
        "arango::response(`POST`, `/trickle`, 1)".to_owned(),
        "arango::response(`GET`, `/head`)".to_owned(),
        "arango::get(`/large`)".to_owned(),
        "http::get(`/x`)".to_owned(),
        reconnect(&login),
        reconnect(&version),
        reconnect(&login).replace("http:", "h2:"),
    ];

    for script in &scripts {
        for cause in [StopCause::RunDeadline, StopCause::ScriptDeadline, StopCause::Interrupt] {
            assert_stops(script, &current, cause);
        }
    }
}
