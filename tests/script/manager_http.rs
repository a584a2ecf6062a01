//! How clients find the leader and handle responses (agency-manager.md, M20 to M39).

use std::sync::atomic::{AtomicBool, AtomicUsize, Ordering};
use std::sync::{Arc, Mutex};
use std::time::Duration;

use agencysh_client::auth::verify;
use agencysh_client::{AgencyRequest, ClientAuth, Discovery, JwtSecret};
use serde_json::{Value, json as value};

use crate::agents::{NO_LEADER, client, client_with, follower_of, leader_response};
use crate::mock_network::{CLOSED_PORT, MockNetwork};
use crate::server::{MockResponse, MockServer, ReceivedRequest, closed_port, json, redirect};
use crate::wait::assert_eq_with_doubled_timeout;

/// Timeout of an operation in virtual time.
const TIMEOUT: Duration = Duration::from_secs(12);

fn body(request: &ReceivedRequest) -> Value {
    serde_json::from_str(&request.body).unwrap()
}

/// Spec: M20
#[test]
fn a_redirect_keeps_method_body_and_token_and_the_leader_is_remembered() {
    let leader = MockServer::start(leader_response);
    let follower = follower_of(&leader);
    let secret = JwtSecret::new(b"s3cret").unwrap();
    let client = client_with(&[&follower.url, &leader.url], |options| {
        options.access.auth = ClientAuth::secret(secret.clone());
        options.discovery = Discovery::Off;
    });

    client.set("x", value!(1)).unwrap();
    client.set("x", value!(2)).unwrap();

    // Each is first asked for its id.
    let at_the_follower = follower.requests().split_off(1);
    let at_the_leader = leader.requests().split_off(1);
    assert_eq!((at_the_follower.len(), at_the_leader.len()), (1, 2));
    assert_eq!(at_the_follower[0].method, "POST");
    assert_eq!(at_the_leader[0].method, "POST");
    assert_eq!(at_the_follower[0].body, at_the_leader[0].body);

    for request in [&at_the_follower[0], &at_the_leader[0]] {
        let token = request
            .header("authorization")
            .unwrap()
            .strip_prefix("bearer ")
            .unwrap();
        assert!(verify(token, std::slice::from_ref(&secret)).is_ok());
    }
}

/// Spec: M21
#[test]
fn a_port_with_a_known_port_as_prefix_is_another_server() {
    let leader = MockServer::start(|_| json(403, "{}"));
    // This is the port of a known endpoint without its last digit.
    let shorter = leader.url[..leader.url.len() - 1].to_owned();
    let redirecting = MockServer::start(move |request| redirect(307, &format!("{shorter}{}", request.target)));
    let client = client_with(&[&redirecting.url, &leader.url], |options| {
        options.discovery = Discovery::Off
    });

    assert_eq!(client.get("x").unwrap_err().kind(), "agency.redirect_unknown");
}

/// Spec: M23
#[test]
fn an_unknown_leader_is_reported_by_url_and_a_missing_one_as_a_bad_response() {
    let unknown_leader = MockServer::start(leader_response);
    let follower = follower_of(&unknown_leader);
    let client = client_with(&[&follower.url], |options| options.discovery = Discovery::Off);
    let error = client.set("x", value!(1)).unwrap_err();
    assert_eq!(error.kind(), "agency.redirect_unknown");
    let text = error.to_string();
    assert!(
        text.contains(&unknown_leader.url) && text.contains(&follower.url),
        "{text}"
    );
    assert!(unknown_leader.requests().is_empty());

    let network = MockNetwork::new();
    let silent = network.serve(|_| crate::server::respond(307, &[], ""));
    let error = network.client(&[&silent.url], TIMEOUT).get("x").unwrap_err();
    assert_eq!(error.kind(), "agency.bad_response");
}

/// Spec: M24
#[test]
fn reads_and_writes_succeed_while_the_first_agent_is_stopped_or_suspended() {
    let network = MockNetwork::new();
    let suspended = network.serve(|_| MockResponse::Hang);
    let leader = network.serve(leader_response);
    let url = leader.url.clone();
    let follower = network.serve(move |request| redirect(307, &format!("{url}{}", request.target)));

    for first in [CLOSED_PORT, &suspended.url] {
        let client = network.client(&[first, &follower.url, &leader.url], TIMEOUT);
        assert_eq!(client.get("x").unwrap(), Some(value!(1)));

        let detours = || suspended.requests().len() + follower.requests().len();
        let before = detours();
        assert_eq!(client.set("x", value!(1)).unwrap(), 7);
        assert_eq!(detours(), before, "the request goes directly to the leader");
    }
}

/// Spec: M27
#[test]
fn a_request_to_one_agent_returns_its_redirect() {
    let leader = MockServer::start(leader_response);
    let follower = follower_of(&leader);
    let client = client(&[&leader.url, &follower.url]);
    let request = AgencyRequest {
        method: "GET",
        target: "/_api/agency/state",
        body: None,
        headers: &[],
    };
    let response = client.send_to_agent(&follower.url, &request).unwrap();
    assert_eq!(response.status, 307);
    assert_eq!(response.endpoint.url(), follower.url);

    let location = response.headers.iter().find(|(name, _)| name == "location").unwrap();
    assert_eq!(location.1, format!("{}/_api/agency/state", leader.url));
    assert!(leader.requests().is_empty());
    assert_eq!(client.send(&request).unwrap().status, 200);
}

/// Spec: M27
#[test]
fn a_request_to_one_agent_is_not_retried() {
    let busy = MockServer::start(|_| json(503, NO_LEADER));
    let request = AgencyRequest {
        method: "GET",
        target: "/_api/agency/config",
        body: None,
        headers: &[],
    };
    let response = client(&[&busy.url]).send_to_agent(&busy.url, &request).unwrap();
    assert_eq!((response.status, busy.requests().len()), (503, 1));

    for (url, kind) in [
        (closed_port(), "agency.unreachable"),
        (MockServer::start(|_| MockResponse::Hang).url, "agency.timeout"),
        (MockServer::start(|_| MockResponse::Reset).url, "agency.reset"),
    ] {
        let attempt = |timeout: Duration| {
            let impatient = client(&[&url]).with_timeout(timeout);
            impatient.send_to_agent(&url, &request).unwrap_err().kind().to_owned()
        };
        assert_eq_with_doubled_timeout(200, attempt, kind.to_owned());
    }
}

/// Spec: M28
#[test]
fn post_needs_a_body_and_get_has_none() {
    let server = MockServer::start(leader_response);
    let client = client(&[&server.url]);
    let send = |method, body| {
        client
            .send(&AgencyRequest {
                method,
                target: "/_api/agency/read",
                body,
                headers: &[],
            })
            .map(|response| response.status)
    };

    assert_eq!(send("POST", None).unwrap_err().kind(), "argument.invalid");
    assert_eq!(send("GET", Some(b"[]")).unwrap_err().kind(), "argument.invalid");
    assert_eq!(send("BREW", None).unwrap_err().kind(), "argument.invalid");
    assert!(server.requests().is_empty());

    assert_eq!(send("POST", Some(br#"[["/"]]"#)).unwrap(), 200);
    assert_eq!(send("GET", None).unwrap(), 200);
    assert_eq!(server.requests()[1].body, "");
}

/// A mock agency with one key, `/arango/Test/counter`, that supports compare and swap.
struct Counter {
    value: Mutex<Option<Value>>,
    applied: Mutex<Vec<String>>,
    writes: AtomicUsize,
    /// Whether the response to the next applied write gets lost.
    loses_response: AtomicBool,
}

impl Counter {
    fn start(initial: Option<Value>, loses_response: bool) -> (Arc<Self>, MockServer) {
        let counter = Arc::new(Self {
            value: Mutex::new(initial),
            applied: Mutex::default(),
            writes: AtomicUsize::new(0),
            loses_response: AtomicBool::new(loses_response),
        });
        let shared = Arc::clone(&counter);
        (counter, MockServer::start(move |request| shared.respond(request)))
    }

    fn respond(&self, request: &ReceivedRequest) -> MockResponse {
        let mut value = self.value.lock().unwrap();
        let mut applied = self.applied.lock().unwrap();
        match request.target.as_str() {
            "/_api/agency/read" => {
                let tree = match &*value {
                    Some(value) => value!([{"arango": {"Test": {"counter": value}}}]),
                    None => value!([{"arango": {}}]),
                };
                json(200, &tree.to_string())
            }
            "/_api/agency/write" => {
                self.writes.fetch_add(1, Ordering::SeqCst);
                let envelope = body(request)[0].clone();
                let condition = &envelope[1]["/arango/Test/counter"];
                let holds = match &*value {
                    Some(value) => condition["old"] == *value,
                    None => condition["oldEmpty"] == true,
                };
                if !holds {
                    return json(412, r#"{"results":[0]}"#);
                }

                *value = Some(envelope[0]["/arango/Test/counter"]["new"].clone());
                applied.push(envelope[2].as_str().unwrap().to_owned());
                if self.loses_response.swap(false, Ordering::SeqCst) {
                    MockResponse::Reset
                } else {
                    json(200, &value!({"results": [applied.len()]}).to_string())
                }
            }
            "/_api/agency/inquire" => {
                let id = body(request)[0].as_str().unwrap().to_owned();
                let index = applied
                    .iter()
                    .position(|known| *known == id)
                    .map_or(0, |position| position + 1);
                let status = if index == 0 { 404 } else { 200 };
                json(status, &value!({"results": [index], "inquired": true}).to_string())
            }
            _ => json(404, "{}"),
        }
    }
}

/// Spec: M36
#[test]
fn increment_starts_at_0_and_needs_an_integer() {
    let (counter, server) = Counter::start(None, false);
    assert_eq!(client(&[&server.url]).increment("Test/counter", 5).unwrap(), 5);
    assert_eq!(*counter.value.lock().unwrap(), Some(value!(5)));

    let sent = server
        .requests()
        .into_iter()
        .find(|request| request.target.ends_with("/write"))
        .unwrap();
    assert_eq!(body(&sent)[0][1]["/arango/Test/counter"], value!({"oldEmpty": true}));

    for invalid in [value!("5"), value!(1.5), value!([5]), value!({}), value!(u64::MAX)] {
        let (counter, server) = Counter::start(Some(invalid.clone()), false);
        let error = client(&[&server.url]).increment("Test/counter", 1).unwrap_err();
        assert_eq!(error.kind(), "agency.type_error", "{invalid}");
        assert_eq!(counter.writes.load(Ordering::SeqCst), 0);
    }
}

/// Spec: M37
#[test]
fn concurrent_additions_are_all_applied_and_return_different_values() {
    let (counter, server) = Counter::start(Some(value!(1000)), false);
    let seen = Mutex::new(Vec::new());
    std::thread::scope(|scope| {
        for _ in 0..20 {
            scope.spawn(|| {
                let client = client(&[&server.url]).with_timeout(Duration::from_secs(60));
                for _ in 0..5 {
                    let new = client.increment("Test/counter", 1).unwrap();
                    seen.lock().unwrap().push(new);
                }
            });
        }
    });
    let mut seen = seen.into_inner().unwrap();
    seen.sort_unstable();
    assert_eq!(seen, (1001..=1100).collect::<Vec<i64>>());
    assert_eq!(*counter.value.lock().unwrap(), Some(value!(1100)));
}

/// Spec: M38
#[test]
fn a_write_with_a_lost_response_is_applied_once() {
    let (counter, server) = Counter::start(Some(value!(3)), true);
    let client = client(&[&server.url]);
    assert_eq!(client.increment("Test/counter", 1).unwrap(), 4);
    assert_eq!(*counter.value.lock().unwrap(), Some(value!(4)));
    assert_eq!(counter.applied.lock().unwrap().len(), 1);

    let targets: Vec<String> = server.requests().into_iter().map(|request| request.target).collect();
    assert_eq!(
        targets,
        ["/_api/agency/read", "/_api/agency/write", "/_api/agency/inquire"]
    );
}

/// Spec: MD48
#[test]
fn additions_with_permanent_conflicts_fail() {
    let network = MockNetwork::new();
    let server = network.serve(|request| {
        if request.target.ends_with("/read") {
            json(200, r#"[{"arango":{"x":9}}]"#)
        } else {
            json(412, r#"{"results":[0]}"#)
        }
    });

    let error = network.client(&[&server.url], TIMEOUT).increment("x", 1).unwrap_err();
    assert_eq!((error.kind(), network.elapsed()), ("agency.cas_exhausted", TIMEOUT));
    assert!(error.to_string().contains("'/arango/x'"), "{error}");

    // Delays grow to at least 125 ms.
    let writes = server
        .requests()
        .iter()
        .filter(|request| request.target.ends_with("/write"))
        .count();
    let max_writes = 38 + usize::try_from(TIMEOUT.as_millis() / 125).unwrap();
    assert!((2..max_writes).contains(&writes), "{writes} writes");
}

/// Spec: M39
#[test]
fn ids_keep_64_bits() {
    let latest = i64::MAX - 100;
    let server = MockServer::start(move |request| {
        if request.target.ends_with("/read") {
            json(200, &value!([{"arango": {"Sync": {"LatestID": latest}}}]).to_string())
        } else {
            json(200, r#"{"results":[7]}"#)
        }
    });
    assert_eq!(
        client(&[&server.url]).unique_id(7).unwrap(),
        u64::try_from(latest).unwrap()
    );
    assert_eq!(
        body(&server.requests()[1])[0][0]["/arango/Sync/LatestID"]["new"],
        latest + 7
    );
}
