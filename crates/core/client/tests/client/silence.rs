//! The agency client with an agent that does not respond.

use std::sync::Arc;
use std::sync::atomic::{AtomicUsize, Ordering};
use std::time::Duration;

use agencysh_client::AgencyClient;
use serde_json::json as value;

use crate::agents::{client_with, leader_response};
use crate::server::{MockResponse, MockServer, json};
use crate::wait::wait_until;

const CONFIG: &str = "/_api/agency/config";

fn config_body(id: &str, leader: &str, term: u64) -> serde_json::Value {
    let pool = value!({ "A": "tcp://a.invalid:1", "B": "tcp://b.invalid:1" });
    value!({ "term": term, "leaderId": leader, "configuration": { "id": id, "pool": pool } })
}

fn config(id: &str, leader: &str, term: u64) -> MockResponse {
    json(200, &config_body(id, leader, term).to_string())
}

/// Makes a call while A, the leader of term 5, is silent until B has twice named `leader` in `term`. Returns how many
/// of its requests each agent has got.
fn requests_during(leader: &'static str, term: u64, call: impl FnOnce(&AgencyClient)) -> [usize; 2] {
    let questions = Arc::new(AtomicUsize::new(0));
    let counted = Arc::clone(&questions);
    let other = MockServer::start(move |request| {
        if request.target == CONFIG {
            counted.fetch_add(1, Ordering::Relaxed);
            return config("B", leader, term);
        }
        counted.fetch_add(2, Ordering::Relaxed);
        if request.target.contains("/poll") {
            return json(200, r#"{ "result": { "commitIndex": 7 } }"#);
        }
        leader_response(request)
    });
    let silent = MockServer::start(move |request| {
        if request.target == CONFIG {
            return config("A", "A", 5);
        }
        wait_until("two questions", || questions.load(Ordering::Relaxed) >= 2);
        leader_response(request)
    });

    let client = client_with(&[&silent.url, &other.url], |options| {
        options.fence_writes = true;
        options.timeout = Duration::from_secs(600);
    });
    client.config(None).unwrap();
    call(&client);
    [&silent, &other].map(|agent| {
        agent
            .requests()
            .iter()
            .filter(|request| request.target != CONFIG)
            .count()
    })
}

#[test]
fn a_read_stays_open_unless_a_later_term_has_a_leader() {
    for (leader, term) in [("A", 5), ("B", 4), ("", 9)] {
        let requests = requests_during(leader, term, |client| drop(client.get("x").unwrap()));
        assert_eq!(requests, [1, 0], "{leader} in term {term}");
    }
}

#[test]
fn a_read_and_a_long_poll_go_to_the_leader_of_a_later_term() {
    let [_, reads] = requests_during("B", 6, |client| drop(client.get("x").unwrap()));
    let [_, polls] = requests_during("B", 6, |client| drop(client.poll(8, Duration::from_secs(60)).unwrap()));
    assert_eq!([reads, polls], [1, 1]);
}

#[test]
fn a_write_stays_open_unless_a_term_after_its_fence_has_a_leader() {
    for (leader, term) in [("A", 5), ("B", 5), ("", 9)] {
        let requests = requests_during(leader, term, |client| assert!(client.set("x", value!(1)).is_ok()));
        assert_eq!(requests, [1, 0], "{leader} in term {term}");
    }
}

#[test]
fn a_leader_that_has_lost_its_majority_is_named_only_until_it_has_a_successor() {
    for (silent_seconds, term_of_other, expected) in [(0.1, 6, "A"), (0.9, 5, "A"), (0.9, 6, "B")] {
        let former = MockServer::start(move |_| {
            let mut body = config_body("A", "A", 5);
            body["configuration"]["min ping"] = value!(1);
            body["lastAcked"] = value!({ "A": { "lastAckedTime": 0 }, "B": { "lastAckedTime": silent_seconds } });
            json(200, &body.to_string())
        });
        let other = MockServer::start(move |_| config("B", "B", term_of_other));
        let client = client_with(&[&former.url, &other.url], |_| ());
        assert_eq!(client.leader().unwrap().id, expected);
    }
}
