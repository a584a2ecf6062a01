//! The agency client against agents that hang or send invalid responses (agency-protocol.md §13.2).

mod plaintext;
mod responses;

use std::sync::atomic::{AtomicUsize, Ordering};
use std::time::{Duration, Instant};

use agencysh_client::http::Endpoint;
use agencysh_client::{AgencyClient, ClientError, ClientOptions, Outcome, Transaction};
use agencysh_control::{RunControl, Stop};
use serde_json::{Value, json as value};

use crate::agents::{NO_LEADER, client_with};
use crate::mocks::{LATENCY, MockAgent, Mocks, default_timeout};
use crate::server::{FullBacklog, MockResponse, MockServer, ReceivedRequest, closed_port, json, redirect, respond};
use crate::wait::TIMEOUT;

fn client_within(urls: &[&str], millis: u64) -> AgencyClient {
    client_with(urls, |options| options.timeout = Duration::from_millis(millis))
}

fn client(server: &MockServer) -> AgencyClient {
    client_within(&[&server.url], 60_000)
}

/// Returns the responses in order, then repeats the last one.
fn in_order(responses: Vec<fn() -> MockResponse>) -> impl Fn(&ReceivedRequest) -> MockResponse + Send + Sync {
    let requests = AtomicUsize::new(0);
    move |_| responses[requests.fetch_add(1, Ordering::SeqCst).min(responses.len() - 1)]()
}

/// The last path segment of each request.
fn targets(server: &MockServer) -> Vec<String> {
    let requests = server.requests();
    requests
        .iter()
        .map(|request| request.target.rsplit('/').next().unwrap().to_owned())
        .collect()
}

fn body(request: &ReceivedRequest) -> Value {
    serde_json::from_str(&request.body).unwrap()
}

/// Checks that an operation on sockets ends by its limit of real time, and not after the minute for which agents stall.
#[track_caller]
fn returns_after<T>(limit: Duration, operation: impl FnOnce() -> T) -> T {
    let begin = Instant::now();
    let result = operation();
    assert!(
        (limit..TIMEOUT / 2).contains(&begin.elapsed()),
        "{:?} for {limit:?}",
        begin.elapsed()
    );
    result
}

/// Closes the connection without a response.
fn broken() -> MockResponse {
    MockResponse::RawClose(Vec::new())
}

/// The response to an inquiry about a write that is not in the log.
fn not_applied() -> MockResponse {
    json(404, r#"{"results":[0],"inquired":true}"#)
}

// timeouts

#[test]
fn operations_end_at_their_timeout_whatever_the_agent_does() {
    let stalls: [fn() -> MockResponse; 3] = [|| MockResponse::Hang, || json(503, NO_LEADER), broken];
    for stall in stalls {
        let mocks = Mocks::new();
        let limit = default_timeout();
        let client = mocks.client(&[&mocks.agent(move |_| stall()).url]);

        mocks.takes(limit, || client.get("x").unwrap_err());
        mocks.takes(limit, || client.set("x", value!(1)).unwrap_err());
        mocks.takes(limit, || client.leader().unwrap_err());
        let never = |_: Option<&Value>| Ok::<_, ClientError>(false);
        mocks.takes(limit / 2, || client.wait_until("x", limit / 2, never).unwrap_err());
    }
}

#[test]
fn operations_end_at_their_timeout_while_a_response_trickles_in() {
    for start in ["Content-Length: 100000\r\n\r\n[", "X-Header:", "\r\n["] {
        let server =
            MockServer::start(move |_| MockResponse::Trickle(format!("HTTP/1.1 200 OK\r\n{start}").into_bytes()));
        let client = client_within(&[&server.url], 100);
        let limit = Duration::from_millis(100);

        returns_after(limit, || client.get("x").unwrap_err());
        returns_after(limit, || client.set("x", value!(1)).unwrap_err());
    }
}

#[test]
fn a_deadline_ends_a_read_with_a_slow_response() {
    let server =
        MockServer::start(|_| MockResponse::Trickle(b"HTTP/1.1 200 OK\r\nContent-Length: 100000\r\n\r\n[".to_vec()));
    let options = ClientOptions {
        endpoints: vec![Endpoint::parse(&server.url).unwrap()],
        ..ClientOptions::default()
    };

    let limit = Duration::from_millis(300);
    let error = returns_after(limit, || {
        let control = RunControl::after(Some(limit));
        AgencyClient::new(options, control).unwrap().get("x").unwrap_err()
    });
    assert!(matches!(error, ClientError::Stopped(Stop::Deadline)), "{error:?}");
}

#[test]
fn an_agent_with_a_full_backlog_does_not_delay_the_others() {
    let full = FullBacklog::new();
    let healthy = MockServer::start(|_| json(200, r#"[{"arango":{"x":1}}]"#));

    // Only the limit for connecting to one agent is short.
    let client = client_with(&[&full.address, &healthy.url], |options| {
        options.timeout = 3 * TIMEOUT;
        options.connect_timeout = TIMEOUT;
    });
    let begin = Instant::now();
    assert_eq!(client.get("x").unwrap(), Some(value!(1)));
    assert!(begin.elapsed() < Duration::from_secs(20), "{:?}", begin.elapsed());

    let client = client_with(&[&full.address], |options| {
        options.connect_timeout = Duration::from_millis(300);
    });
    let error = returns_after(Duration::from_millis(300), || client.get("x").unwrap_err());
    assert!(matches!(error, ClientError::Unreachable { .. }), "{error:?}");
}

// redirects

/// Spec: M22
#[test]
fn the_number_of_followed_redirects_is_limited() {
    let mocks = Mocks::new();
    let count = AtomicUsize::new(0);
    let own_url = mocks.next_url();
    let server = mocks.agent(move |request| {
        let host = format!("//host{}.", count.fetch_add(1, Ordering::SeqCst));
        redirect(307, &format!("{}{}", own_url.replace("//", &host), request.target))
    });

    let client = mocks.client(&[&server.url]);
    let error = mocks.takes(default_timeout(), || client.get("x").unwrap_err());
    assert_eq!(error.kind(), "agency.redirect_loop");
    assert_eq!(
        server.request_times()[..9],
        [0, 1, 2, 3, 14, 15, 16, 17, 38],
        "new endpoints do not raise the limit"
    );
    assert!(client.endpoints().len() < 20, "{:?}", client.endpoints());
}

#[test]
fn invalid_redirects_are_skipped_for_the_next_agent() {
    for location in [
        "",
        "garbage",
        "/_api/agency/read",
        "ftp://h/x",
        "http://",
        "http://h:99999/",
    ] {
        let redirecting = MockServer::start(move |_| redirect(307, location));
        let leader = MockServer::start(|_| json(200, r#"[{"arango":{"x":1}}]"#));
        let client = client_within(&[&redirecting.url, &leader.url], 60_000);
        assert_eq!(client.get("x").unwrap(), Some(value!(1)), "{location}");
        assert_eq!(client.endpoints().len(), 2, "{:?}", client.endpoints());
    }
}

#[test]
fn only_status_307_is_followed() {
    let login = MockServer::start(|_| json(200, "[{}]"));
    let login_url = login.url.clone();
    let proxy = MockServer::start(move |_| redirect(302, &login_url));

    let error = client(&proxy).get("x").unwrap_err();
    assert_eq!(error.kind(), "agency.bad_response");
    assert!(
        error.to_string().contains("302") && error.to_string().contains(&login.url),
        "{error}"
    );
    assert!(login.requests().is_empty());
}

#[test]
fn redirects_keep_method_and_body() {
    let leader = MockServer::start(|request| match request.target.rsplit('/').next().unwrap() {
        "write" | "inquire" => json(200, r#"{"results":[7]}"#),
        "transact" => json(200, "[7]"),
        "transient" => json(200, "[true]"),
        "read" => json(200, "[{}]"),
        _ => json(200, r#"{"agency":{}}"#),
    });

    let leader_url = leader.url.clone();
    let follower = MockServer::start(move |request| {
        let path = request.target.split('?').next().unwrap();
        redirect(307, &format!("{leader_url}{path}"))
    });

    let calls: [fn(&AgencyClient); 6] = [
        |client| drop(client.read(&["x"]).unwrap()),
        |client| drop(client.write(&[Transaction::new().operation("/x", value!(1))]).unwrap()),
        |client| drop(client.transact(&[value!([{"/x": 1}])]).unwrap()),
        |client| drop(client.transient(&[value!([{"/x": 1}])]).unwrap()),
        |client| drop(client.inquire(&["id".to_owned()]).unwrap()),
        |client| drop(client.state(None).unwrap()),
    ];
    for call in calls {
        call(&client(&follower));
    }

    let sent = follower.requests();
    let mut received = leader.requests();
    // The inquiry that confirms `transact` goes straight to the leader.
    assert!(received.remove(3).target.ends_with("/inquire"));
    for (first, second) in sent.iter().zip(&received) {
        assert_eq!((&first.method, &first.body), (&second.method, &second.body));
        assert_eq!(first.target, second.target, "the query is appended again");
    }
    assert_eq!(received.len(), 6);
}

// writes

#[test]
fn a_write_with_an_invalid_response_is_inquired() {
    for invalid in [
        "<html>hello</html>",
        "",
        "[1]",
        r#"{"results":[1,2]}"#,
        r#"{"results":[-1]}"#,
    ] {
        let server = MockServer::start(move |request| {
            if request.target.ends_with("/write") {
                respond(200, &[], invalid)
            } else {
                json(200, r#"{"results":[5],"inquired":true}"#)
            }
        });
        assert_eq!(client(&server).set("x", value!(1)).unwrap(), 5, "{invalid}");

        let server = MockServer::start(move |_| respond(200, &[], invalid));
        let error = client(&server).set("x", value!(1)).unwrap_err();
        assert!(matches!(error, ClientError::UnknownOutcome { .. }), "{error:?}");
        assert_eq!(targets(&server), ["write", "inquire"]);
    }
}

#[test]
fn only_writes_are_inquired_when_the_server_does_not_speak_http() {
    let server = MockServer::start(|request| match request.target.rsplit('/').next().unwrap() {
        "inquire" => json(200, r#"{"results":[5],"inquired":true}"#),
        _ => MockResponse::RawClose(b"SSH-2.0-OpenSSH_9.2\r\n\r\n".to_vec()),
    });
    assert_eq!(client(&server).set("x", value!(1)).unwrap(), 5);
    assert_eq!(client(&server).get("x").unwrap_err().kind(), "http.protocol");
}

#[test]
fn a_write_rejected_by_a_tls_server_was_not_applied() {
    // The response is a TLS record with a fatal alert.
    let server = MockServer::start(|_| MockResponse::RawClose(vec![21, 3, 1, 0, 2, 2, 70]));
    for error in [
        client(&server).set("x", value!(1)).unwrap_err(),
        client(&server).get("x").map(|_| ()).unwrap_err(),
    ] {
        assert_eq!(error.kind(), "http.tls_only", "{error:?}");
    }
    assert_eq!(targets(&server), ["write", "read"]);
}

#[test]
fn an_inquiry_follows_redirects_and_waits_for_a_leader() {
    let leader = MockServer::start(|_| json(200, r#"{"results":[42],"inquired":true}"#));
    let leader_url = leader.url.clone();
    let request_count = AtomicUsize::new(0);
    let old = MockServer::start(move |request| match request_count.fetch_add(1, Ordering::SeqCst) {
        0 => broken(),
        1 => json(503, NO_LEADER),
        2 => json(408, ""),
        3 => broken(),
        _ => redirect(307, &format!("{leader_url}{}", request.target)),
    });

    assert_eq!(client(&old).set("x", value!(1)).unwrap(), 42);
    assert_eq!(targets(&old), ["write", "inquire", "inquire", "inquire", "inquire"]);
    assert_eq!(targets(&leader), ["inquire"]);
}

#[test]
fn a_write_that_reached_no_leader_is_not_inquired() {
    let server = MockServer::start(in_order(vec![|| json(503, NO_LEADER), || json(503, NO_LEADER), || {
        json(200, r#"{"results":[7]}"#)
    }]));
    let client = client_within(&[&closed_port(), &server.url], 60_000);
    assert_eq!(client.set("x", value!(1)).unwrap(), 7);
    assert_eq!(targets(&server), ["write", "write", "write"]);
}

#[test]
fn a_partially_applied_write_has_an_unknown_outcome_after_the_timeout() {
    let mocks = Mocks::new();
    let server = mocks.agent(|request| {
        if !request.target.ends_with("/inquire") {
            broken()
        } else if body(request).as_array().unwrap().len() == 2 {
            json(404, r#"{"results":[3,0],"inquired":true}"#)
        } else {
            not_applied()
        }
    });

    let transactions = [
        Transaction::new().operation("/a", value!(1)),
        Transaction::new().operation("/b", value!(2)),
    ];
    let error = mocks.client(&[&server.url]).write(&transactions).unwrap_err();
    let ClientError::UnknownOutcome { client_ids, .. } = &error else {
        panic!("{error:?}")
    };
    assert_eq!(client_ids.len(), 2);
}

/// Spec: I3
#[test]
fn transactions_with_the_same_id_have_an_unknown_outcome() {
    let server = MockServer::start(in_order(vec![
        || json(404, r#"{"results":[0,0],"inquired":true}"#),
        broken,
        || json(200, r#"{"results":[3,3],"inquired":true}"#),
    ]));

    let transactions = ["/a", "/b"].map(|path| Transaction::new().operation(path, value!(1)).with_client_id("same"));
    let error = client(&server).write(&transactions).unwrap_err();
    assert!(matches!(error, ClientError::UnknownOutcome { .. }), "{error:?}");
}

#[test]
fn empty_client_ids_are_replaced() {
    let server = MockServer::start(|request| {
        if request.target.ends_with("/transact") {
            json(200, "[7,7]")
        } else {
            json(200, r#"{"results":[7]}"#)
        }
    });

    let client = client(&server);
    let transaction = Transaction::new().operation("/a", value!(1)).with_client_id("");
    client.write(&[transaction]).unwrap();
    client
        .transact(&[value!([{"/a": 1}, {}, ""]), value!([{"/a": 1}, {}, 7])])
        .unwrap();

    for request in &server.requests()[..2] {
        for element in body(request).as_array().unwrap() {
            assert!(element[2].as_str().is_some_and(|id| id.len() > 30), "{element}");
        }
    }
}

#[test]
fn zeros_in_results_are_outcomes_for_every_status() {
    for (status, outcome) in [
        (200, Outcome::OperationFailed),
        (412, Outcome::PreconditionFailed),
        (403, Outcome::Forbidden),
    ] {
        let server = MockServer::start(move |_| json(status, r#"{"results":[9,0]}"#));
        let transactions = [
            Transaction::new().operation("/a", value!(1)),
            Transaction::new().operation("/b", value!(1)),
        ];
        let response = client(&server).write(&transactions).unwrap();
        assert_eq!(response.outcome(0), Outcome::Applied { index: 9 });
        assert_eq!(response.outcome(1), outcome);
        assert_eq!(server.requests().len(), 1);
    }
}

#[test]
fn an_error_object_is_not_a_result() {
    for status in [200, 403, 412] {
        let server = MockServer::start(move |_| {
            json(
                status,
                r#"{"error":true,"code":412,"errorNum":21004,"errorMessage":"too late"}"#,
            )
        });

        let calls: [fn(&AgencyClient) -> ClientError; 5] = [
            |client| client.set("x", value!(1)).unwrap_err(),
            |client| client.cas("x", None, Some(value!(1))).unwrap_err(),
            |client| client.transact(&[value!([{"/x": 1}])]).unwrap_err(),
            |client| client.transient(&[value!([{"/x": 1}])]).unwrap_err(),
            |client| client.get("x").unwrap_err(),
        ];

        for call in calls {
            let error = call(&client(&server));
            let rejected = matches!(
                error,
                ClientError::Rejected {
                    error_num: Some(21004),
                    ..
                }
            );
            assert!(rejected, "{status}: {error:?}");
        }
    }
}

#[test]
fn a_503_of_a_proxy_is_reported_with_its_body() {
    let mocks = Mocks::new();
    let server = mocks.agent(|_| respond(503, &[], "<html>Bad gateway, try later</html>"));
    let error = mocks.takes(default_timeout(), || mocks.client(&[&server.url]).get("x").unwrap_err());
    assert!(error.to_string().contains("Bad gateway"), "{error}");
}

// transact and transient

#[test]
fn read_only_transacts_and_transients_are_retried_without_inquiry() {
    let calls: [fn(&AgencyClient) -> usize; 2] = [
        |client| client.transact(&[value!(["/a"])]).unwrap().1.len(),
        |client| client.transient(&[value!(["/a"])]).unwrap().len(),
    ];
    for call in calls {
        let server = MockServer::start(in_order(vec![broken, || json(500, ""), || json(200, "[true]")]));
        assert_eq!(call(&client(&server)), 1);
        assert_eq!(server.requests().len(), 3);
        assert!(!targets(&server).contains(&"inquire".to_owned()));
    }
}

#[test]
fn a_response_with_too_few_results_is_invalid() {
    let server = MockServer::start(|_| json(200, "[]"));
    assert_eq!(
        client(&server).transient(&[value!(["/a"])]).unwrap_err().kind(),
        "agency.bad_response"
    );
    assert_eq!(
        client(&server).transact(&[value!(["/a"])]).unwrap_err().kind(),
        "agency.bad_response"
    );
    assert_eq!(client(&server).get("a").unwrap_err().kind(), "agency.bad_response");
}

// values

#[test]
fn deeply_nested_values_are_read_up_to_a_limit() {
    for levels in [127, 128, 150, 196] {
        let deep = format!("{}1{}", "[".repeat(levels), "]".repeat(levels));
        let body = format!(r#"[{{"arango":{{"x":{deep}}}}}]"#);
        let server = MockServer::start(move |_| json(200, &body));
        let mut value = client(&server).get("x").unwrap().unwrap();
        for _ in 0..levels {
            value = value[0].take();
        }
        assert_eq!(value, value!(1));
    }

    let body = format!(r#"[{{"arango":{{"x":{}"#, "[".repeat(5_000_000));
    let server = MockServer::start(move |_| json(200, &body));
    let error = client(&server).get("x").unwrap_err();
    assert!(error.to_string().contains("levels of nesting"), "{error}");
}

#[test]
fn a_large_response_is_read_completely() {
    let text = "x".repeat(30 << 20);
    let body = format!(r#"[{{"arango":{{"x":"{text}"}}}}]"#);
    let server = MockServer::start(move |_| json(200, &body));
    assert_eq!(
        client(&server).get("x").unwrap().unwrap().as_str().unwrap().len(),
        text.len()
    );
}

/// Spec: PC6
#[test]
fn a_swap_of_an_empty_object_requires_an_object() {
    let server = MockServer::start(|_| json(200, r#"{"results":[7]}"#));
    assert!(client(&server).cas("x", Some(value!({})), Some(value!(1))).unwrap());
    let sent = body(&server.requests()[0]);
    assert_eq!(sent[0][1], value!({"/arango/x": {"old": {}, "oldEmpty": false}}));
}

/// Starts an agent that has this JSON text at `Sync/LatestID`, and accepts all writes.
fn agent_with_latest_id(latest: &'static str) -> MockServer {
    MockServer::start(move |request| {
        if request.target.ends_with("/read") {
            json(200, &format!(r#"[{{"arango":{{"Sync":{{"LatestID":{latest}}}}}}}]"#))
        } else {
            json(200, r#"{"results":[7]}"#)
        }
    })
}

/// Spec: M39
#[test]
fn unique_ids_start_at_1_and_need_an_integer() {
    let server = agent_with_latest_id("0");
    assert_eq!(client(&server).unique_id(5).unwrap(), 1);
    assert_eq!(body(&server.requests()[1])[0][0]["/arango/Sync/LatestID"]["new"], 6);

    for invalid in [r#""text""#, "[1]", "{}", "-3", "1.5", "18446744073709551615"] {
        let server = agent_with_latest_id(invalid);
        let error = client(&server).unique_id(5).unwrap_err();
        assert_eq!(error.kind(), "agency.type_error", "{invalid}");
        assert_eq!(server.requests().len(), 1, "nothing is written");
    }
}

// poll and watch

/// A leader that returns the number of reads so far for `/arango/x`, and these responses to polls in order.
fn watched(mocks: &Mocks, polls: Vec<&'static str>) -> MockAgent {
    let reads = AtomicUsize::new(0);
    let request_count = AtomicUsize::new(0);
    mocks.agent(move |request| match request.target.split('?').next().unwrap() {
        "/_api/agency/config" => json(200, r#"{"leaderId":"AGNT-1","commitIndex":10}"#),
        "/_api/agency/read" => {
            let reads = reads.fetch_add(1, Ordering::SeqCst);
            json(200, &format!(r#"[{{"arango":{{"x":{reads}}}}}]"#))
        }
        _ => match polls.get(request_count.fetch_add(1, Ordering::SeqCst)) {
            Some(&"503") => json(
                503,
                r#"{"error":true,"code":503,"errorNum":503,"errorMessage":"No leader"}"#,
            ),
            Some(result) => json(200, &format!(r#"{{"error":false,"code":200,"result":{result}}}"#)),
            None => MockResponse::Hang,
        },
    })
}

/// Waits until `/arango/x` is 1. Returns whether it succeeded, and the polled indexes.
fn waits_for(timeout: Duration, polls: Vec<&'static str>) -> (bool, Vec<u64>) {
    let mocks = Mocks::new();
    let server = watched(&mocks, polls);

    let is_one = |value: Option<&Value>| Ok::<_, ClientError>(value == Some(&value!(1)));
    let succeeded = mocks.client(&[&server.url]).wait_until("x", timeout, is_one);

    let indices = server.requests().into_iter().filter_map(|request| {
        let (_, rest) = request.target.split_once("poll?index=")?;
        rest.split('&').next()?.parse::<u64>().ok()
    });
    (succeeded.is_ok(), indices.collect())
}

#[test]
fn a_key_that_expires_without_a_log_entry_is_noticed() {
    for (version, padding, is_noticed) in [("3.11.8", 0, true), ("3.9.1", 40_000, true), ("3.12.7", 0, false)] {
        let mocks = Mocks::new();
        let clock = mocks.clock.clone();
        let server = mocks.agent(move |request| match request.target.split('?').next().unwrap() {
            "/_api/agency/config" => {
                let config = value!({
                    "leaderId": "AGNT-1", "configuration": {"id": "AGNT-1"}, "commitIndex": 10, "version": version,
                });
                json(200, &config.to_string())
            }
            "/_api/agency/read" => {
                let mut x = value!({"padding": "x".repeat(padding)});
                if clock.elapsed() < Duration::from_secs(12) {
                    x["lease"] = value!(true);
                }
                json(200, &value!([{"arango": {"x": x}}]).to_string())
            }
            _ => json(200, r#"{"result":{"commitIndex":10,"log":[]}}"#),
        });

        let has_expired = |x: Option<&Value>| Ok::<_, ClientError>(x.unwrap().get("lease").is_none());
        let result = mocks
            .client(&[&server.url])
            .wait_until("x", Duration::from_secs(30), has_expired);

        assert_eq!(result.is_ok(), is_noticed, "{version}");
    }
}

#[test]
fn changes_are_noticed_in_all_forms_of_poll_responses() {
    for (description, polls) in [
        (
            "an entry",
            vec![r#"{"commitIndex":11,"firstIndex":11,"log":[{"index":11,"query":{"/arango/x":1}}]}"#],
        ),
        ("a snapshot", vec![r#"{"commitIndex":50,"firstIndex":0,"readDB":{}}"#]),
        (
            "a gap",
            vec![r#"{"commitIndex":13,"firstIndex":13,"log":[{"index":13,"query":{"/y":1}}]}"#],
        ),
        (
            "a hole",
            vec![
                r#"{"commitIndex":13,"firstIndex":11,
                    "log":[{"index":11,"query":{"/y":1}},{"index":13,"query":{"/y":1}}]}"#,
            ],
        ),
        (
            "an entry above",
            vec![r#"{"commitIndex":11,"firstIndex":11,"log":[{"index":11,"query":{"arango/":1}}]}"#],
        ),
        ("an index that went back", vec![r#"{"commitIndex":2,"log":[]}"#]),
        (
            "an index beyond all",
            vec![r#"{"commitIndex":18446744073709551615,"firstIndex":0}"#],
        ),
        (
            "after a resignation",
            vec!["503", r#"{"commitIndex":50,"firstIndex":0,"readDB":{}}"#],
        ),
    ] {
        assert!(waits_for(TIMEOUT, polls).0, "{description}");
    }
}

/// Spec: PL4
#[test]
fn an_empty_poll_response_skips_no_entries() {
    // An agent may return nothing although the entry exists (agency-protocol.md §8.4).
    let (succeeded, indices) = waits_for(
        TIMEOUT,
        vec![
            r#"{"commitIndex":11,"log":[]}"#,
            r#"{"commitIndex":11,"firstIndex":11,"log":[{"index":11,"query":{"/arango/x":1}}]}"#,
        ],
    );
    assert!(succeeded);
    assert_eq!(indices, [11, 11]);

    let polls = vec![
        r#"{"commitIndex":11,"firstIndex":11,"log":[{"index":11,"query":{"/y":1}}]}"#,
        r#"{"commitIndex":11,"log":[]}"#,
    ];
    let (succeeded, indices) = waits_for(Duration::from_secs(2), polls);
    assert!(!succeeded);
    assert_eq!(indices, [11, 12, 12]);
}

#[test]
fn polls_are_delayed_when_the_agent_does_not_block() {
    let polls = vec![r#"{"commitIndex":10,"log":[]}"#; 10_000];
    let (succeeded, indices) = waits_for(Duration::from_millis(600), polls);
    assert!(!succeeded);
    assert_eq!(indices.len(), 6, "with delays of 10, 20, 40, 80 and 160 ms");
}

#[test]
fn a_retried_poll_uses_the_remaining_timeout() {
    let mocks = Mocks::new();
    let clock = mocks.clock.clone();
    let server = mocks.agent(move |_| {
        if clock.elapsed() > LATENCY {
            return json(200, r#"{"result":{"commitIndex":9,"log":[]}}"#);
        }
        clock.advance(Duration::from_secs(12));
        json(503, NO_LEADER)
    });

    mocks.client(&[&server.url]).poll(10, Duration::from_secs(30)).unwrap();
    let requests = server.requests();
    let timeouts: Vec<_> = requests
        .iter()
        .map(|request| request.target.rsplit_once("timeout=").unwrap().1)
        .collect();
    assert_eq!(timeouts, ["30", "17.989"]);
}

#[test]
fn a_wait_without_timeout_checks_once() {
    let mocks = Mocks::new();
    let server = watched(&mocks, Vec::new());
    let is = |expected: usize| move |value: Option<&Value>| Ok::<_, ClientError>(value == Some(&value!(expected)));
    assert!(
        mocks
            .client(&[&server.url])
            .wait_until("x", Duration::ZERO, is(0))
            .is_ok()
    );

    let error = mocks
        .client(&[&server.url])
        .wait_until("x", Duration::ZERO, is(7))
        .unwrap_err();
    assert_eq!(error.kind(), "agency.wait_timeout");
}

// status

#[test]
fn an_agent_with_an_invalid_endpoint_is_unreachable() {
    let server = MockServer::start(|_| {
        json(
            200,
            r#"{"leaderId":"A","commitIndex":1,"term":1,
                "configuration":{"pool":{"A":"tcp://0.0.0.0:1","B":"invalid://"}}}"#,
        )
    });
    let health = client(&server).health().unwrap();
    assert!(!health.healthy && health.agents.iter().all(|agent| !agent.reachable));
}

#[test]
fn a_timeout_without_a_leader_is_reported_as_no_leader() {
    // The timeout interrupts the last attempt, so the agent cannot confirm that there is no leader.
    let mocks = Mocks::new();
    let server = mocks.agent(in_order(vec![|| json(503, NO_LEADER), || MockResponse::Hang]));

    let client = mocks.client(&[&server.url]).with_timeout(Duration::from_secs(1));
    let error = mocks.takes(Duration::from_secs(1), || client.get("x").unwrap_err());
    assert_eq!(error.kind(), "agency.no_leader", "{error}");
}
