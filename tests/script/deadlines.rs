//! Blocking built-in functions return at the deadline of the run and at an interrupt.

use std::net::TcpListener;
use std::sync::{Arc, OnceLock};

use agencysh::{Host, HostBuilder, InterruptHandle, Permissions, Stop};

use crate::server::{FullBacklog, MockResponse, MockServer, json};
use crate::stop_cause::{Interrupter, STOP_AFTER, assert_ends_soon};
use crate::wait::TIMEOUT;

/// Builds a host that is interrupted in whatever its script does after a `print`.
pub(crate) fn interrupted_after_output(builder: HostBuilder) -> Host {
    let interrupter = Arc::new(Interrupter::default());
    let handle = Arc::new(OnceLock::<InterruptHandle>::new());
    let shared = Arc::clone(&handle);

    let builder = builder.while_waiting(Arc::clone(&interrupter).hook()).output(move |_| {
        let handle = Arc::clone(&shared);
        interrupter.arm(move || handle.get().unwrap().interrupt());
    });
    let host = builder.build().unwrap();
    handle.set(host.interrupt_handle()).unwrap();
    host
}

/// Checks that both the deadline and an interrupt end `call` in time, even though the script catches errors.
#[track_caller]
fn assert_stops(prepare: &str, call: &str) {
    let script = format!("{prepare} print(1); loop {{ try {{ {call} }} catch {{}} }}");
    let builder = || Host::builder().permissions(Permissions::all());

    for (host, stop) in [
        (builder().deadline(STOP_AFTER).build().unwrap(), Stop::Deadline),
        (interrupted_after_output(builder().deadline(TIMEOUT)), Stop::Interrupted),
    ] {
        assert_ends_soon(call, || {
            let error = host.eval(&script).unwrap_err();
            assert_eq!(error.stop(), Some(&stop), "{call}: {error}");
        });
    }
}

/// Returns a statement that defines `agency` as a client of this endpoint.
fn connect(endpoint: &str) -> String {
    format!("let agency = agency::connect(#{{ endpoints: `{endpoint}` }});")
}

/// Spec: H24
#[test]
fn a_call_to_an_agent_that_never_responds_can_be_stopped() {
    let silent = TcpListener::bind("127.0.0.1:0").unwrap();
    let address = silent.local_addr().unwrap().to_string();
    for call in ["read(`/`)", "set(`x`, 1)", "health()", "poll(0)"] {
        assert_stops(&connect(&address), &format!("agency.{call}"));
    }
}

/// Spec: H24
#[test]
fn a_call_to_a_server_that_sends_a_byte_at_a_time_can_be_stopped() {
    for head in [
        "HTTP/1.1 200 OK\r\nX: ",
        "HTTP/1.1 200 OK\r\nContent-Length: 99999\r\n\r\n",
    ] {
        let server = MockServer::start(move |_| MockResponse::Trickle(head.as_bytes().to_vec()));
        assert_stops(&connect(&server.url), "agency.read(`/`)");
    }
}

/// Spec: H24
#[test]
fn a_call_to_a_server_that_accepts_no_connection_can_be_stopped() {
    let full = FullBacklog::new();
    let address = &full.address;
    assert_stops("", &format!("net::can_connect(`{address}`, 20)"));
    assert_stops(&connect(address), "agency.read(`/`)");
}

/// Spec: D4
#[test]
fn a_call_to_agents_without_a_leader_can_be_stopped() {
    let server = MockServer::start(|_| json(503, r#"{"message":"No leader"}"#));
    for call in [
        "set(\"x\", 1)",
        "wait_until(\"x\", |v| false, #{ timeout: 20 })",
        "watch(\"x\", |v| true, 20)",
    ] {
        assert_stops(&connect(&server.url), &format!("agency.{call}"));
    }
}

#[test]
fn infinite_loops_can_be_stopped() {
    for empty in [
        "loop {}",
        "while y {}",
        "do {} while y;",
        "while m.a { y; }",
        "loop { y; }",
    ] {
        assert_stops("let y = true; let m = #{ a: true };", empty);
    }

    assert_stops("", "crypto::pbkdf2(\"s\", \"p\", 1000000000, 20)");
    assert_stops(
        "let a = []; a.pad(1000, 1);",
        "a.filter(|x| { for i in 0..100000 {} true })",
    );
}

/// The engine checks the deadline only between operations of the script.
#[test]
fn slow_calls_in_a_loop_can_be_stopped() {
    for (prepare, call) in [
        ("let b = blob(200000);", "crypto::md5(b)"),
        ("let t = \"\"; t.pad(100000, \"a,\");", "t.split(\",\")"),
        ("let m = #{ a: [] }; m.a.pad(5000, 1);", "m.to_json()"),
    ] {
        assert_stops(prepare, call);
    }
}

#[test]
fn calls_with_large_values_can_be_stopped() {
    let large = "let b = blob(20000000);";
    for call in [
        "crypto::sha512(b)",
        "crypto::hmac(\"k\", b)",
        "crypto::hmac(b, \"m\")",
        "crypto::hex_encode(b)",
        "crypto::base64_encode(b)",
    ] {
        assert_stops(large, call);
    }
}
