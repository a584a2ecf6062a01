//! The agency client with redirects, elections, timeouts and lost responses.

use std::sync::atomic::{AtomicBool, AtomicUsize, Ordering};
use std::sync::{Arc, Mutex};
use std::time::Duration;

use agencysh_client::{ClientError, ClientOptions, Discovery};
use agencysh_control::Stop;
use serde_json::json as value;

use crate::agents::{NO_LEADER, client, follower_of, leader_response};
use crate::mocks::{CLOSED_PORT, LATENCY, Mocks, default_timeout};
use crate::server::{MockResponse, MockServer, ReceivedRequest, json, redirect, respond};

fn id_of(request: &ReceivedRequest) -> String {
    let body: serde_json::Value = serde_json::from_str(&request.body).unwrap();
    body[0][2].as_str().unwrap().to_owned()
}

fn targets(requests: &[ReceivedRequest]) -> Vec<String> {
    requests.iter().map(|request| request.target.clone()).collect()
}

#[test]
fn a_redirect_is_followed_and_the_leader_is_remembered() {
    let leader = MockServer::start(leader_response);
    let follower = follower_of(&leader);
    let client = client(&[&follower.url]);

    assert_eq!(client.set("x", value!(1)).unwrap(), 7);
    assert_eq!(client.get("x").unwrap(), Some(value!(1)));
    assert_eq!(
        follower.requests().len(),
        1,
        "the second request goes directly to the leader"
    );

    let requests = leader.requests();
    assert_eq!(
        (requests[0].method.as_str(), requests[0].target.as_str()),
        ("POST", "/_api/agency/write")
    );
    assert_eq!(requests[0].body, follower.requests()[0].body);
}

#[test]
fn a_redirected_poll_keeps_its_parameters() {
    let mocks = Mocks::new();
    let leader = mocks.agent(|_| {
        json(
            200,
            r#"{"error":false,"code":200,
                "result":{"commitIndex":9,"firstIndex":9,"log":[{"index":9,"query":{"/a":1}}]}}"#,
        )
    });

    let leader_url = leader.url.clone();
    let follower = mocks.agent(move |_| redirect(307, &format!("{leader_url}/_api/agency/poll")));

    let poll = mocks.client(&[&follower.url]).poll(9, Duration::from_secs(30)).unwrap();
    assert_eq!(
        (poll.commit_index, poll.first_index, poll.log[0].index),
        (9, Some(9), 9)
    );
    assert_eq!(leader.requests()[0].target, "/_api/agency/poll?index=9&timeout=29.999");
}

/// Spec: M25
#[test]
fn a_write_is_retried_until_there_is_a_leader() {
    let mocks = Mocks::new();
    let request_count = AtomicUsize::new(0);
    let server = mocks.agent(move |request| match request_count.fetch_add(1, Ordering::SeqCst) {
        0..7 => json(503, NO_LEADER),
        _ => leader_response(request),
    });
    assert_eq!(mocks.client(&[&server.url]).set("x", value!(1)).unwrap(), 7);

    // Each attempt takes 1 ms; the delays double from 10 ms to 500 ms.
    assert_eq!(server.request_times(), [0, 11, 32, 73, 154, 315, 636, 1137]);
    let targets = targets(&server.requests());
    assert!(
        targets.iter().all(|target| target == "/_api/agency/write"),
        "nothing to inquire: {targets:?}"
    );
}

/// Spec: M25
#[test]
fn no_leader_before_the_timeout_is_an_error_with_the_endpoints() {
    let mocks = Mocks::new();
    let server = mocks.agent(|_| json(503, NO_LEADER));
    let error = mocks.read_error_at_timeout(&[&server.url], "agency.no_leader");
    assert!(error.to_string().contains(&server.url), "{error}");
}

#[test]
fn an_error_has_the_message_of_the_server() {
    for (status, body) in [
        (503, r#"{"error":true,"errorNum":503,"errorMessage":"in maintenance"}"#),
        (401, r#"{"message":"in maintenance"}"#),
        (404, "in maintenance"),
    ] {
        let mocks = Mocks::new();
        let server = mocks.agent(move |_| json(status, body));
        let error = mocks.client(&[&server.url]).get("x").unwrap_err();
        assert!(error.to_string().contains("in maintenance"), "{error}");
    }
}

#[test]
fn the_paths_of_endpoints_and_redirects_precede_each_request() {
    let proxy = MockServer::start(|request| match request.target.strip_prefix("/agent1") {
        Some(path) => redirect(307, &format!("http://{}/agent2{path}", request.header("host").unwrap())),
        None => json(200, "[{}]"),
    });
    let client = client(&[&format!("{}/agent1", proxy.url)]);

    client.get("x").unwrap();
    client.get("x").unwrap();
    let expected = [1, 2, 2].map(|number| format!("/agent{number}/_api/agency/read"));
    assert_eq!(targets(&proxy.requests()), expected);
}

#[test]
fn an_unreachable_leader_is_reported_as_such() {
    let mocks = Mocks::new();
    let follower = mocks.agent(|request| redirect(307, &format!("{CLOSED_PORT}{}", request.target)));
    let error = mocks.read_error_at_timeout(&[&follower.url], "agency.no_leader");
    let source = std::error::Error::source(&error).unwrap().to_string();
    assert!(source.contains("mock.invalid:1"), "{source}");
}

#[test]
fn repeated_redirects_to_an_unreachable_leader_are_no_loop() {
    // The number of attempts, which depends on the timeout, must not decide the error.
    for seconds in 1..=8 {
        let mocks = Mocks::new();
        let follower = mocks.agent(|request| redirect(307, &format!("{CLOSED_PORT}{}", request.target)));
        let options = ClientOptions {
            timeout: Duration::from_secs(seconds),
            discovery: Discovery::Redirects,
            ..ClientOptions::default()
        };
        let error = mocks.client_with(&[&follower.url], options).get("x").unwrap_err();
        assert_eq!(error.kind(), "agency.no_leader", "after {seconds} s");
    }
}

/// Spec: MD30
#[test]
fn an_unreachable_agency_is_reported_after_the_connect_timeout() {
    let mocks = Mocks::new();

    // The first attempt after 5 s is the last one.
    let error = mocks.takes(Duration::from_millis(5146), || {
        mocks.client(&[CLOSED_PORT]).get("x").unwrap_err()
    });
    assert!(matches!(error, ClientError::Unreachable { .. }), "{error:?}");
}

/// The first request takes longer than `connect_timeout`.
#[test]
fn an_agent_that_crashes_after_a_slow_response_is_skipped() {
    let mocks = Mocks::new();
    let clock = mocks.clock.clone();
    let has_crashed = AtomicBool::new(false);
    let crashing = mocks.agent(move |request| {
        if has_crashed.swap(true, Ordering::SeqCst) {
            return None;
        }
        clock.advance(Duration::from_secs(6));
        Some(leader_response(request))
    });
    let healthy = mocks.agent(leader_response);

    assert_eq!(
        mocks.client(&[&crashing.url, &healthy.url]).increment("x", 1).unwrap(),
        2
    );
    assert_eq!(
        (crashing.request_times(), healthy.request_times()),
        (vec![0], vec![6012])
    );
}

#[test]
fn a_write_with_a_lost_response_is_inquired_and_not_repeated() {
    let written = Arc::new(Mutex::new(String::new()));
    let server = MockServer::start(move |request| match request.target.as_str() {
        "/_api/agency/write" => {
            *written.lock().unwrap() = id_of(request);
            MockResponse::RawClose(Vec::new())
        }
        _ => {
            assert_eq!(request.body, format!("[\"{}\"]", written.lock().unwrap()));
            json(200, r#"{"results":[42],"inquired":true}"#)
        }
    });
    assert_eq!(client(&[&server.url]).set("x", value!(1)).unwrap(), 42);

    let targets = targets(&server.requests());
    assert_eq!(targets, ["/_api/agency/write", "/_api/agency/inquire"]);
}

/// A resumed agent may handle the inquiry before the write.
#[test]
fn a_write_is_inquired_twice_after_a_timeout() {
    let mocks = Mocks::new();
    let inquiries = AtomicUsize::new(0);
    let server = mocks.agent(move |request| match request.target.as_str() {
        "/_api/agency/write" => MockResponse::Hang,
        _ => match inquiries.fetch_add(1, Ordering::SeqCst) {
            0 => json(404, r#"{"results":[0],"inquired":true}"#),
            _ => json(200, r#"{"results":[42],"inquired":true}"#),
        },
    });

    assert_eq!(mocks.client(&[&server.url]).set("x", value!(1)).unwrap(), 42);
    let targets = targets(&server.requests());
    assert_eq!(
        targets,
        ["/_api/agency/write", "/_api/agency/inquire", "/_api/agency/inquire"]
    );
    assert_eq!(
        server.request_times(),
        [0, 10_000, 10_011],
        "an attempt has a third of the timeout"
    );
}

#[test]
fn a_write_has_an_unknown_outcome_when_the_inquiry_fails() {
    let mocks = Mocks::new();
    let server = mocks.agent(|request| match request.target.as_str() {
        "/_api/agency/write" => MockResponse::RawClose(Vec::new()),
        _ => json(503, NO_LEADER),
    });

    let error = mocks.takes(default_timeout(), || {
        mocks.client(&[&server.url]).set("x", value!(1)).unwrap_err()
    });
    let ClientError::UnknownOutcome { client_ids, .. } = &error else {
        panic!("{error:?}")
    };
    assert_eq!(*client_ids, [id_of(&server.requests()[0])]);
}

#[test]
fn a_failed_operation_is_an_error() {
    let server = MockServer::start(|_| json(200, r#"{"results":[0]}"#));
    let client = client(&[&server.url]);

    assert!(matches!(
        client.set("x", value!(1)),
        Err(ClientError::OperationFailed { .. })
    ));
}

#[test]
fn an_html_response_is_reported_immediately() {
    let mocks = Mocks::new();
    let server = mocks.agent(|_| respond(200, &[("Content-Type", "text/html")], "<html>welcome</html>"));
    let error = mocks.takes(LATENCY, || mocks.client(&[&server.url]).get("x").unwrap_err());
    assert!(matches!(error, ClientError::InvalidResponse { .. }), "{error:?}");
    assert!(error.to_string().contains("<html>welcome"), "{error}");
}

/// Spec: MD30
#[test]
fn a_hanging_agency_is_reported_after_the_timeout() {
    let mocks = Mocks::new();
    let server = mocks.agent(|_| MockResponse::Hang);
    mocks.read_error_at_timeout(&[&server.url], "agency.timeout");
}

#[test]
fn a_read_with_a_truncated_response_is_retried() {
    let is_first = AtomicBool::new(true);
    let server = MockServer::start(move |request| {
        if is_first.swap(false, Ordering::SeqCst) {
            MockResponse::RawClose(b"HTTP/1.1 200 OK\r\nContent-Length: 50\r\n\r\n[{".to_vec())
        } else {
            leader_response(request)
        }
    });
    assert_eq!(client(&[&server.url]).get("x").unwrap(), Some(value!(1)));
}

/// Spec: MD30
#[test]
fn closed_connections_are_reported_after_the_timeout() {
    let mocks = Mocks::new();
    let server = mocks.agent(|_| MockResponse::RawClose(Vec::new()));
    let error = mocks.read_error_at_timeout(&[&server.url], "agency.reset");
    let source = std::error::Error::source(&error).unwrap().to_string();
    assert!(source.contains("without a response"), "{source}");
}

#[test]
fn a_hanging_and_an_unreachable_agent_are_a_timeout() {
    let mocks = Mocks::new();
    let silent = mocks.agent(|_| MockResponse::Hang);
    mocks.read_error_at_timeout(&[CLOSED_PORT, &silent.url], "agency.timeout");
}

/// Spec: M39
#[test]
fn rejections_are_not_retried() {
    for (status, kind) in [
        (401, "agency.unauthorized"),
        (404, "agency.not_an_agent"),
        (501, "agency.not_an_agent"),
        (400, "agency.bad_request"),
        (403, "agency.forbidden"),
        (418, "agency.bad_request"),
    ] {
        let server = MockServer::start(move |_| json(status, r#"{"message":"no"}"#));
        assert_eq!(client(&[&server.url]).get("x").unwrap_err().kind(), kind);

        // A server that is not an agent is also asked whether it is a coordinator, so only the reads are counted.
        let reads = server.requests().into_iter().filter(|request| request.method == "POST");
        assert_eq!(reads.count(), 1);
    }
}

#[test]
fn an_interrupt_ends_the_wait_for_a_leader() {
    let mocks = Mocks::new();
    let client = mocks.client(&[&mocks.next_url()]);
    let control = client.control().clone();
    let server = mocks.agent(move |_| {
        control.interrupt();
        json(503, NO_LEADER)
    });

    let error = client.get("x").unwrap_err();

    assert!(matches!(error, ClientError::Stopped(Stop::Interrupted)), "{error:?}");
    assert_eq!(server.requests().len(), 1);
}

/// Spec: R3, R4
#[test]
fn a_missing_path_is_none_even_if_a_prefix_exists() {
    let server = MockServer::start(|_| json(200, r#"[{"arango":{"x":{}}}]"#));
    let client = client(&[&server.url]);
    assert_eq!(client.get("x/y").unwrap(), None);
    assert_eq!(client.get("x").unwrap(), Some(value!({})));
    assert_eq!(server.requests()[0].body, r#"[["/arango/x/y"]]"#);
}

#[test]
fn a_subscription_asks_again_for_entries_that_a_poll_has_left_out() {
    let mocks = Mocks::new();
    let polls = AtomicUsize::new(0);
    let server = mocks.agent(move |request| {
        if request.target.ends_with("/config") {
            json(200, r#"{"commitIndex":4}"#)
        } else if request.target.contains("index=5") && polls.fetch_add(1, Ordering::SeqCst) > 0 {
            json(
                200,
                r#"{"result":{"commitIndex":5,"firstIndex":5,"log":[{"index":5,"query":{"/a":1}}]}}"#,
            )
        } else {
            json(200, r#"{"result":{"commitIndex":5,"log":[]}}"#)
        }
    });

    let mut changes = mocks.client(&[&server.url]).subscribe(&["/a"]);
    assert!(
        changes.wait(default_timeout()).unwrap(),
        "the first wait returns at once"
    );
    assert!(changes.wait(default_timeout()).unwrap());
}

#[test]
fn without_an_answer_it_is_unknown_whether_an_agency_is_standalone() {
    let mocks = Mocks::new();
    let is_standalone = |url: &str| mocks.client(&[url]).is_standalone();
    // An agent without a supervision, which reads the heartbeats from this second on.
    let agent_with_leader_from = |second: u64| {
        let clock = mocks.clock.clone();
        let elected = clock.elapsed() + Duration::from_secs(second);
        mocks.agent(move |request| {
            if request.target.ends_with("/config") {
                json(200, r#"{"configuration":{"supervision":false}}"#)
            } else if clock.elapsed() < elected {
                json(503, NO_LEADER)
            } else {
                json(200, "[{}]")
            }
        })
    };

    assert!(is_standalone(&agent_with_leader_from(4).url).unwrap());
    assert_eq!(
        is_standalone(&agent_with_leader_from(60).url).unwrap_err().kind(),
        "agency.no_leader"
    );
    assert_eq!(is_standalone(CLOSED_PORT).unwrap_err().kind(), "agency.unreachable");
}
