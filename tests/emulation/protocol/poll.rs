//! `/_api/agency/poll` (agency-protocol.md).

use std::time::Duration;

use serde_json::{Value, json};

use crate::protocol::support::{Agency, Response, assert_leadership_timeout, send};
use crate::simulated::{responds_after, sleep, timed};

fn poll(agency: &Agency, parameters: &str) -> Response {
    agency.get(&format!("/_api/agency/poll{parameters}"))
}

/// Starts a poll as a job of the leader, and returns the URL of that job.
fn start_poll(leader: &str, parameters: &str) -> String {
    let accepted = send(
        "GET",
        &format!("{leader}/_api/agency/poll{parameters}"),
        &[("x-arango-async", "store")],
        b"",
    );
    assert_eq!(accepted.status, 202);
    format!("{leader}/_api/job/{}", accepted.header("x-arango-async-id").unwrap())
}

fn is_pending(job: &str) -> bool {
    send("GET", job, &[], b"").status == 204
}

/// Returns the indexes of the entries in the response to a poll from `first`.
#[track_caller]
fn entries(response: &Response, first: u64) -> Vec<u64> {
    assert_eq!(response.status, 200);
    let body = response.json();
    assert_eq!(body["error"], json!(false));
    assert_eq!(body["code"], json!(200));

    let result = &body["result"];
    assert_eq!(result["firstIndex"], json!(first), "{body}");
    let log = result["log"].as_array().unwrap();
    let indices: Vec<u64> = log.iter().map(|entry| entry["index"].as_u64().unwrap()).collect();
    assert_eq!(indices.last(), result["commitIndex"].as_u64().as_ref());
    indices
}

/// Spec: PL1
#[test]
fn index_zero_gives_the_snapshot() {
    let agency = Agency::simulated(1);
    let index = agency.write(json!([[{ "l1": 1 }]]))[0];
    for parameters in ["", "?index=0", "?index=nonsense", "?index=-3", "?timeout=1"] {
        let body = poll(&agency, parameters).json();
        assert_eq!(body.as_object().map(|object| object.len()), Some(1), "{body}");
        let result = &body["result"];
        assert_eq!(result["commitIndex"], json!(index));
        assert_eq!(result["firstIndex"], json!(0));
        assert_eq!(result["readDB"]["l1"], json!(1));
        assert!(result["readDB"][".agency"].is_object());
    }
}

/// Spec: PL2
#[test]
fn entries_are_consecutive() {
    let agency = Agency::simulated(1);
    for n in 0..10 {
        agency.write(json!([[{ "l2": n }, {}, "l2-id"]]));
    }

    let commit = agency.commit_index();
    for first in 1..=commit {
        let response = poll(&agency, &format!("?index={first}"));
        let expected: Vec<u64> = (first..=commit).collect();
        assert_eq!(entries(&response, first), expected);
    }

    let log = poll(&agency, "?index=1").json()["result"]["log"].clone();
    assert!(log[0]["query"][".agency"].is_object());
    assert_eq!(log[1], json!({ "index": 2, "query": { "l2": 0 } }));
}

/// Spec: PL4
#[test]
fn an_empty_response_comes_after_the_timeout() {
    let agency = Agency::simulated(1);
    let commit = agency.commit_index();
    for (timeout, millis) in [("0", 0), ("0.3", 300), ("-1", 0), ("45", 45_000), ("", 60_000)] {
        let parameters = format!("?index={}&timeout={timeout}", commit + 1);
        let response = responds_after(Duration::from_millis(millis), || poll(&agency, &parameters));

        let result = json!({ "commitIndex": commit, "log": [] });
        response.assert_json(200, json!({ "error": false, "code": 200, "result": result }));
    }
}

/// Spec: PL5
#[test]
fn compacted_index_gives_the_snapshot() {
    let agency = Agency::simulated_with(1, |config| {
        config.compaction.step = 10;
        config.compaction.keep = 5;
    });
    while agency.commit_index() < 23 {
        agency.write(json!([[{ "l5": { "op": "increment" } }]]));
    }

    // The newest snapshot is at 20, so that 15 is the first retained entry.
    let old = poll(&agency, "?index=14").json();
    assert_eq!(old["result"]["firstIndex"], json!(0));
    assert!(old["result"]["readDB"].is_object());
    assert!(old.get("code").is_none());

    let expected: Vec<u64> = (15..=23).collect();
    assert_eq!(entries(&poll(&agency, "?index=15"), 15), expected);
}

/// Spec: PL6
#[test]
fn polled_entries_reproduce_the_tree() {
    let agency = Agency::simulated(3);
    let bodies = [
        json!([[{ "/l6/a": 1, "/l6/b/c": [1, { "x": null }] }]]),
        json!([[{ "/l6/a": { "op": "increment", "step": 41 } }], [{ "/l6/q": { "op": "push", "new": 1 } }]]),
        json!([[{ "/l6/b": { "op": "delete" } }]]),
        json!([[{ "/l6/q": { "op": "push", "new": "ü" } }, { "/l6/a": 42 }]]),
        json!([[{ "/l6/d": 2.5, "/l6/e": 1e300, "/l6/f": 9007199254740993_i64 }]]),
    ];
    for body in bodies {
        agency.write(body);
    }

    let log = poll(&agency, "?index=1").json()["result"]["log"].clone();
    let mirror = Agency::simulated(1);
    for entry in log.as_array().unwrap() {
        let query = &entry["query"];
        if query.get(".agency").is_none() {
            mirror.write(json!([[query]]));
        }
    }

    assert_eq!(mirror.read("/l6"), agency.read("/l6"));
    assert_eq!(agency.read("/l6")["l6"]["q"], json!([1, "ü"]));
}

/// Spec: PL7
#[test]
fn a_resignation_ends_pending_polls() {
    let agency = Agency::simulated(3);
    let url = agency.leader();
    agency.stop_all_but(&url);

    let poll = format!("{url}/_api/agency/poll?index=999999&timeout=60");
    let (response, elapsed) = timed(|| send("GET", &poll, &[], b""));
    assert_leadership_timeout(elapsed);
    response.assert_error(503, 503);
    assert_eq!(response.json()["errorMessage"], json!("No leader"));
}

/// On sockets, because this is about the order of threads.
///
/// Spec: PL8
#[test]
fn an_async_poll_is_finished_when_the_write_returns() {
    let agency = Agency::start(3);
    let leader = agency.leader();
    for round in 0..100 {
        let next = agency.commit_index() + 1;
        let job = start_poll(&leader, &format!("?index={next}&timeout=60"));
        let chunk: Vec<Value> = (0..5).map(|n| json!([{ "l8": n }])).collect();
        let written = agency.write(json!(chunk));
        let response = send("PUT", &job, &[], b"");
        assert_eq!(response.status, 200, "round {round}");
        assert_eq!(entries(&response, next), written);
    }
}

/// Spec: PL9
#[test]
fn polling_changes_nothing() {
    let agency = Agency::simulated(1);
    let index = agency.write(json!([[{ "l9": 1 }]]))[0];
    let first = poll(&agency, &format!("?index={index}"));
    assert_eq!(entries(&first, index), [index]);
    for _ in 0..5 {
        let again = responds_after(Duration::ZERO, || poll(&agency, &format!("?index={index}")));
        assert_eq!(again.json(), first.json());
    }
}

/// Spec: PL3
#[test]
fn several_polls_each_get_their_own_entries() {
    let agency = Agency::simulated(3);
    let leader = agency.leader();
    let next = agency.commit_index() + 1;
    let deferred: Vec<(u64, String)> = (next..next + 4)
        .map(|index| (index, start_poll(&leader, &format!("?index={index}&timeout=60"))))
        .collect();

    sleep(Duration::from_secs(10));
    assert!(deferred.iter().all(|(_, job)| is_pending(job)));

    let written = agency.write(json!([[{ "l3": 1 }], [{ "l3": 2 }], [{ "l3": 3 }]]));
    assert_eq!(written, [next, next + 1, next + 2], "there are no other writers");

    for (index, job) in &deferred[..3] {
        let response = send("PUT", job, &[], b"");
        let expected: Vec<u64> = (*index..=next + 2).collect();
        assert_eq!(entries(&response, *index), expected);
    }

    let (_, beyond) = &deferred[3];
    assert!(is_pending(beyond), "it still waits for a later commit");
    agency.write(json!([[{ "l3": 4 }]]));
    assert_eq!(entries(&send("PUT", beyond, &[], b""), next + 3), [next + 3]);
}

/// Spec: PL4
#[test]
fn invalid_parameters_count_as_defaults() {
    let agency = Agency::simulated(1);
    let leader = agency.leader();
    for index in ["", "x", "-1", "1.5", "99999999999999999999", "%20", "0x1"] {
        let response = poll(&agency, &format!("?index={index}&timeout=0"));
        assert_eq!(response.json()["result"]["firstIndex"], json!(0), "{index}");
    }

    for timeout in ["", "x", "nan", "inf", "1e400", "%"] {
        let next = agency.commit_index() + 1;
        let job = start_poll(&leader, &format!("?index={next}&timeout={timeout}"));
        assert!(is_pending(&job), "{timeout}");
        agency.write(json!([[{ "l4": 1 }]]));
        assert_eq!(entries(&send("PUT", &job, &[], b""), next), [next]);
    }
}
