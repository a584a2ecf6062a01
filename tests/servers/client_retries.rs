//! The agency client with redirects, elections, timeouts and lost responses.

use std::io::{Read, Write};
use std::sync::atomic::{AtomicUsize, Ordering};
use std::sync::{Arc, Mutex};
use std::time::{Duration, Instant};

use crate::agents::{
    NO_LEADER, client, client_with, follower_of, leader_response, read_error_at_timeout,
};
use crate::server::{
    MockResponse, MockServer, ReceivedRequest, closed_port, json, redirect, respond,
};
use crate::wait::with_doubled_timeout;
use agencysh::auth::{JwtSecret, verify};
use agencysh::client::{ClientAuth, ClientError, Outcome, Transaction};
use agencysh::deadline::Stop;
use serde_json::json as value;

fn id_of(request: &ReceivedRequest) -> String {
    let body: serde_json::Value = serde_json::from_str(&request.body).unwrap();
    body[0][2].as_str().unwrap().to_owned()
}

#[test]
fn a_redirect_is_followed_and_the_leader_is_remembered() {
    let leader = MockServer::start(leader_response);
    let follower = follower_of(&leader);
    let client = client(&[&follower.url]);
    assert_eq!(client.set("x", value!(1)).unwrap(), 7);
    assert_eq!(client.get("x").unwrap(), Some(value!(1)));
    assert_eq!(follower.requests().len(), 1, "the second request goes directly to the leader");
    let requests = leader.requests();
    assert_eq!(
        (requests[0].method.as_str(), requests[0].target.as_str()),
        ("POST", "/_api/agency/write")
    );
    assert_eq!(requests[0].body, follower.requests()[0].body);
}

#[test]
fn a_redirected_poll_keeps_its_parameters() {
    let leader = MockServer::start(|_| {
        json(
            200,
            r#"{"error":false,"code":200,"result":{"commitIndex":9,"firstIndex":9,"log":[{"index":9,"query":{"/a":1}}]}}"#,
        )
    });
    let to = leader.url.clone();
    let follower = MockServer::start(move |_| redirect(307, &format!("{to}/_api/agency/poll")));
    let poll = client(&[&follower.url]).poll(9, Duration::from_secs(30)).unwrap();
    assert_eq!((poll.commit_index, poll.first_index, poll.log[0].index), (9, Some(9), 9));
    let target = leader.requests()[0].target.clone();
    let left = target.strip_prefix("/_api/agency/poll?index=9&timeout=").unwrap();
    assert!((20.0..=30.0).contains(&left.parse::<f64>().unwrap()), "{target}");
}

#[test]
fn a_write_is_retried_until_there_is_a_leader() {
    let request_count = AtomicUsize::new(0);
    let server =
        MockServer::start(move |request| match request_count.fetch_add(1, Ordering::SeqCst) {
            0..3 => json(503, NO_LEADER),
            _ => leader_response(request),
        });
    assert_eq!(client(&[&server.url]).set("x", value!(1)).unwrap(), 7);
    let targets: Vec<_> = server.requests().iter().map(|request| request.target.clone()).collect();
    assert!(
        targets.iter().all(|target| target == "/_api/agency/write"),
        "nothing to inquire: {targets:?}"
    );
}

#[test]
fn no_leader_before_the_timeout_is_an_error_with_the_endpoints() {
    let server = MockServer::start(|_| json(503, NO_LEADER));
    let begin = Instant::now();
    let error = read_error_at_timeout(&[&server.url], "agency.no_leader");
    assert!(error.to_string().contains(&server.url), "{error}");
    assert!(begin.elapsed() < Duration::from_secs(10));
}

#[test]
fn an_unreachable_leader_is_reported_as_such() {
    let leader = closed_port();
    let location = leader.clone();
    let follower =
        MockServer::start(move |request| redirect(307, &format!("{location}{}", request.target)));
    let error = read_error_at_timeout(&[&follower.url], "agency.no_leader");
    let source = std::error::Error::source(&error).unwrap().to_string();
    assert!(source.contains(leader.rsplit(':').next().unwrap()), "{source}");
}

#[test]
fn unreachable_agents_are_skipped() {
    let server = MockServer::start(leader_response);
    let client = client(&[&closed_port(), &server.url]);
    assert_eq!(client.set("x", value!(1)).unwrap(), 7);
    assert_eq!(server.requests().len(), 1);
}

#[test]
fn an_unreachable_agency_is_reported_after_the_connect_timeout() {
    let client = client_with(&[&closed_port()], |options| {
        options.connect_timeout = Duration::from_millis(200);
    });
    let begin = Instant::now();
    assert!(matches!(client.get("x"), Err(ClientError::Unreachable { .. })));
    assert!(begin.elapsed() < Duration::from_secs(10));
}

/// The first request takes longer than `connect_timeout`.
#[test]
fn an_agent_that_crashes_after_a_slow_response_is_skipped() {
    let attempt = |connect_timeout: Duration| {
        let listener = std::net::TcpListener::bind("127.0.0.1:0").unwrap();
        let going = format!("http://{}", listener.local_addr().unwrap());
        let server = std::thread::spawn(move || {
            let (mut stream, _) = listener.accept().unwrap();
            drop(listener);
            let mut request = [0; 4096];
            let _ = stream.read(&mut request).unwrap();
            std::thread::sleep(2 * connect_timeout);
            let body = r#"[{"arango":{"x":1}}]"#;
            let head = "HTTP/1.1 200 OK\r\nContent-Type: application/json\r\nConnection: close";
            write!(stream, "{head}\r\nContent-Length: {}\r\n\r\n{body}", body.len()).unwrap();
        });
        let staying = MockServer::start(leader_response);
        let client = client_with(&[&going, &staying.url], |options| {
            options.connect_timeout = connect_timeout;
        });
        (client.cas_add("x", 1), server)
    };
    let (sum, server) = with_doubled_timeout(100, attempt, |(sum, _)| sum.is_ok());
    assert_eq!(sum.unwrap(), 1);
    server.join().unwrap();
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
    let targets: Vec<_> = server.requests().iter().map(|request| request.target.clone()).collect();
    assert_eq!(targets, ["/_api/agency/write", "/_api/agency/inquire"]);
}

/// A resumed agent may handle the inquiry before the write.
#[test]
fn a_write_is_inquired_twice_after_a_timeout() {
    let attempt = |timeout: Duration| {
        let inquiries = AtomicUsize::new(0);
        let server = MockServer::start(move |request| match request.target.as_str() {
            "/_api/agency/write" => MockResponse::Hang,
            _ => match inquiries.fetch_add(1, Ordering::SeqCst) {
                0 => json(404, r#"{"results":[0],"inquired":true}"#),
                _ => json(200, r#"{"results":[42],"inquired":true}"#),
            },
        });
        let result = client(&[&server.url]).with_timeout(timeout).set("x", value!(1));
        (result, server.requests())
    };
    // an inquiry that times out is repeated
    let (result, requests) = with_doubled_timeout(5000, attempt, |(result, requests)| {
        result.is_ok() && requests.len() <= 3
    });
    assert_eq!(result.unwrap(), 42);
    let targets: Vec<_> = requests.iter().map(|request| request.target.clone()).collect();
    assert_eq!(targets, ["/_api/agency/write", "/_api/agency/inquire", "/_api/agency/inquire"]);
}

#[test]
fn a_write_has_an_unknown_outcome_when_the_inquiry_fails() {
    let attempt = |timeout: Duration| {
        let server = MockServer::start(|request| match request.target.as_str() {
            "/_api/agency/write" => MockResponse::RawClose(Vec::new()),
            _ => json(503, NO_LEADER),
        });
        let error = client(&[&server.url]).with_timeout(timeout).set("x", value!(1)).unwrap_err();
        (error, server.requests())
    };
    let (error, requests) = with_doubled_timeout(300, attempt, |(_, requests)| requests.len() > 1);
    let ClientError::UnknownOutcome { client_ids, .. } = &error else { panic!("{error:?}") };
    assert_eq!(*client_ids, [id_of(&requests[0])]);
}

#[test]
fn a_failed_precondition_is_an_outcome_and_a_failed_operation_an_error() {
    let server = MockServer::start(|request| match id_of(request).as_str() {
        "p" => json(412, r#"{"results":[0]}"#),
        _ => json(200, r#"{"results":[0]}"#),
    });
    let client = client(&[&server.url]);
    let transaction =
        Transaction { client_id: Some("p".to_owned()), ..Transaction::single("/a", value!(1)) };
    assert_eq!(client.write(&[transaction]).unwrap().outcome(0), Outcome::PreconditionFailed);
    assert!(matches!(client.set("x", value!(1)), Err(ClientError::OperationFailed { .. })));
}

#[test]
fn a_412_with_an_error_object_is_not_a_failed_precondition() {
    let server = MockServer::start(|_| {
        json(
            412,
            r#"{"error":true,"code":412,"errorNum":21004,"errorMessage":"queue time violated"}"#,
        )
    });
    let error = client(&[&server.url]).cas("x", None, value!(1)).unwrap_err();
    assert!(matches!(error, ClientError::Rejected { error_num: Some(21004), .. }), "{error:?}");
}

#[test]
fn an_html_response_is_reported_immediately() {
    let server = MockServer::start(|_| {
        respond(200, &[("Content-Type", "text/html")], "<html>welcome</html>")
    });
    let begin = Instant::now();
    let error = client(&[&server.url]).get("x").unwrap_err();
    assert!(matches!(error, ClientError::InvalidResponse { .. }), "{error:?}");
    assert!(error.to_string().contains("<html>welcome"), "{error}");
    assert!(begin.elapsed() < Duration::from_secs(10));
}

#[test]
fn a_hanging_agency_is_reported_after_the_timeout() {
    let server = MockServer::start(|_| MockResponse::Hang);
    let begin = Instant::now();
    read_error_at_timeout(&[&server.url], "agency.timeout");
    assert!(begin.elapsed() < Duration::from_secs(10));
}

#[test]
fn a_truncated_response_is_reported_after_the_timeout() {
    let server = MockServer::start(|_| {
        MockResponse::RawClose(b"HTTP/1.1 200 OK\r\nContent-Length: 50\r\n\r\n[{".to_vec())
    });
    let error = read_error_at_timeout(&[&server.url], "agency.reset");
    let source = std::error::Error::source(&error).unwrap().to_string();
    assert!(source.contains("before the end of its response"), "{source}");
}

#[test]
fn a_hanging_and_an_unreachable_agent_are_a_timeout() {
    let silent = MockServer::start(|_| MockResponse::Hang);
    read_error_at_timeout(&[&closed_port(), &silent.url], "agency.timeout");
}

#[test]
fn a_redirect_loop_is_reported_after_the_timeout() {
    let own = Arc::new(Mutex::new(String::new()));
    let to = Arc::clone(&own);
    let server = MockServer::start(move |request| {
        redirect(307, &format!("{}{}", to.lock().unwrap(), request.target))
    });
    own.lock().unwrap().clone_from(&server.url);
    let begin = Instant::now();
    read_error_at_timeout(&[&server.url], "agency.redirect_loop");
    let rate = server.requests().len() as f64 / begin.elapsed().as_secs_f64();
    assert!(rate < 150.0, "there is a delay between rounds: {rate} requests per second");
}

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
        assert_eq!(server.requests().len(), 1);
    }
}

#[test]
fn a1_requests_carry_a_token_signed_with_the_secret() {
    let server = MockServer::start(leader_response);
    let secret = JwtSecret::new(b"s3cret").unwrap();
    let signing = ClientAuth::secret(secret.clone());
    client_with(&[&server.url], |options| options.auth = signing).get("x").unwrap();
    let header = server.requests()[0].header("authorization").unwrap().to_owned();
    assert!(verify(header.strip_prefix("bearer ").unwrap(), &[secret]).is_ok());
}

#[test]
fn an_interrupt_ends_the_wait_for_a_leader() {
    let server = MockServer::start(|_| json(503, NO_LEADER));
    let client = client(&[&server.url]);
    let deadline = client.deadline().clone();
    let begin = Instant::now();
    let error = std::thread::scope(|scope| {
        scope.spawn(|| {
            while server.requests().is_empty() {
                std::thread::yield_now();
            }
            deadline.interrupt();
        });
        client.get("x").unwrap_err()
    });
    assert!(matches!(error, ClientError::Stopped(Stop::Interrupted)), "{error:?}");
    assert!(begin.elapsed() < Duration::from_secs(10));
}

#[test]
fn r3_r4_a_missing_path_is_none_even_if_a_prefix_exists() {
    let server = MockServer::start(|_| json(200, r#"[{"arango":{"x":{}}}]"#));
    let client = client(&[&server.url]);
    assert_eq!(client.get("x/y").unwrap(), None);
    assert_eq!(client.get("x").unwrap(), Some(value!({})));
    assert_eq!(server.requests()[0].body, r#"[["/arango/x/y"]]"#);
}
