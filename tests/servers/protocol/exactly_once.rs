//! F, I: writers that use client ids apply each write exactly once during elections.

use std::sync::atomic::{AtomicBool, AtomicUsize, Ordering};
use std::thread;

use serde_json::{Value, json};

use crate::protocol::support::{Agency, Response, fast_elections, try_send, wait_for, wait_until};

/// Sends a request, usually to the leader. Returns `None` if the outcome is unknown.
fn request(agency: &Agency, endpoint: &str, body: &Value, attempt: &mut usize) -> Option<Response> {
    let urls = agency.agents.endpoints();
    *attempt += 1;
    let url = agency.agents.leader_id().filter(|_| !attempt.is_multiple_of(3));
    let url = url.map_or_else(
        || urls[*attempt % urls.len()].clone(),
        |id| {
            let position = agency.agents.agent_ids().iter().position(|other| *other == id);
            urls[position.unwrap_or(0) % urls.len()].clone()
        },
    );
    let url = format!("{url}/_api/agency/{endpoint}");
    try_send("POST", &url, &[], body.to_string().as_bytes()).ok()
}

/// Increments the key exactly once; retries until it is applied.
fn increment_once(agency: &Agency, key: &str, attempt: &mut usize) {
    let write = json!([[{ key: { "op": "increment" } }, {}, key]]);
    let mut unknown = false;
    wait_for("an applied write", || {
        if unknown {
            let response = request(agency, "inquire", &json!([key]), attempt)?;
            match response.status {
                200 => return Some(()),
                404 => unknown = false,
                _ => return None,
            }
        }
        match request(agency, "write", &write, attempt) {
            Some(response) if response.status == 200 => {
                assert_ne!(response.results(), [0]);
                Some(())
            }
            // rejected before it was applied
            Some(response) if response.status == 307 => None,
            Some(response)
                if response.status == 503 && response.json().get("message").is_some() =>
            {
                None
            }
            _ => {
                unknown = true;
                None
            }
        }
    });
}

#[test]
fn f2_every_write_is_applied_exactly_once_during_leader_changes() {
    const WRITERS: usize = 6;
    let agency = Agency::start_configured(5, fast_elections);
    let (done, stop) = (AtomicUsize::new(0), AtomicBool::new(false));
    let keys: Vec<String> = thread::scope(|scope| {
        let writers: Vec<_> = (0..WRITERS)
            .map(|writer| {
                let (agency, done, stop) = (&agency, &done, &stop);
                scope.spawn(move || {
                    let mut keys = Vec::new();
                    let mut attempt = writer;
                    while !stop.load(Ordering::Relaxed) {
                        let key = format!("once/{writer}-{}", keys.len());
                        increment_once(agency, &key, &mut attempt);
                        keys.push(key);
                        done.fetch_add(1, Ordering::Relaxed);
                    }
                    keys
                })
            })
            .collect();
        for _ in 0..2 {
            let before = done.load(Ordering::Relaxed);
            wait_until("300 more writes", || done.load(Ordering::Relaxed) > before + 300);
            agency.agents.stop_agent(&agency.leader_id()).unwrap();
        }
        let before = done.load(Ordering::Relaxed);
        wait_until("writes", || done.load(Ordering::Relaxed) > before + 300);
        stop.store(true, Ordering::Relaxed);
        writers.into_iter().flat_map(|w| w.join().unwrap()).collect()
    });
    let tree = agency.read("/once")["once"].clone();
    assert_eq!(tree.as_object().map(|o| o.len()), Some(keys.len()));
    for key in keys {
        let name = key.trim_start_matches("once/");
        assert_eq!(tree[name], json!(1), "{key}");
    }
}
