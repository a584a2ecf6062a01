//! F, I: writers that use client ids apply each write exactly once during elections.

use std::sync::Arc;
use std::sync::atomic::{AtomicBool, AtomicUsize, Ordering};
use std::time::Duration;

use agencysh_client::AsyncTransport;
use agencysh_client::http::Request;
use serde_json::{Value, json};

use crate::protocol::support::{Agency, wait_until};
use crate::simulated::{Task, transport};

/// What the writers and the test share.
#[derive(Default)]
struct Progress {
    writes: AtomicUsize,
    inquiries: AtomicUsize,
    must_stop: AtomicBool,
}

impl Progress {
    fn wait_for_more_writes(&self) {
        let before = self.writes.load(Ordering::Relaxed);
        wait_until("100 more writes", || self.writes.load(Ordering::Relaxed) > before + 100);
    }
}

struct Writer {
    transport: Arc<dyn AsyncTransport>,
    /// The first one is the likely leader.
    urls: Vec<String>,
    progress: Arc<Progress>,
}

impl Writer {
    /// Returns the status and body; `None` without a response. Unless the leader has responded, the next request goes
    /// to another agent.
    async fn post(&mut self, endpoint: &str, body: &Value) -> Option<(u16, Value)> {
        let url = format!("{}/_api/agency/{endpoint}", self.urls[0]);
        let request = Request::new("POST", url)
            .body(body.to_string())
            .timeout(Duration::from_secs(60));
        let response = self.transport.send(request).await.ok();

        let is_from_leader = response
            .as_ref()
            .is_some_and(|response| matches!(response.status, 200 | 404));
        if !is_from_leader {
            self.urls.rotate_left(1);
            self.transport.sleep(Duration::from_millis(50)).await;
        }

        let response = response?;
        Some((
            response.status,
            serde_json::from_slice(&response.body).unwrap_or_default(),
        ))
    }

    /// Asks until a leader tells whether the write with this id has been applied.
    async fn is_applied(&mut self, id: &str) -> bool {
        self.progress.inquiries.fetch_add(1, Ordering::Relaxed);
        loop {
            if let Some((status @ (200 | 404), _)) = self.post("inquire", &json!([id])).await {
                return status == 200;
            }
        }
    }

    /// Increments the key exactly once; retries until it is applied.
    async fn increment_once(&mut self, key: &str) {
        let write = json!([[{ format!("once/{key}"): { "op": "increment" } }, {}, key]]);
        loop {
            match self.post("write", &write).await {
                Some((200, body)) => return assert_ne!(body["results"], json!([0])),
                // The write was rejected before it was applied.
                Some((307, _)) => {}
                Some((503, body)) if body.get("message").is_some() => {}
                _ if self.is_applied(key).await => return,
                _ => {}
            }
        }
    }

    /// Increments one key after the other, and returns them.
    async fn run(mut self, number: usize) -> Vec<String> {
        let mut keys = Vec::new();
        while !self.progress.must_stop.load(Ordering::Relaxed) {
            let key = format!("{number}-{}", keys.len());
            self.increment_once(&key).await;
            keys.push(key);
            self.progress.writes.fetch_add(1, Ordering::Relaxed);
        }
        keys
    }
}

#[test]
fn rf2_every_write_is_applied_exactly_once_during_leader_changes() {
    let agency = Agency::simulated(5);
    let progress = Arc::new(Progress::default());
    let mut writers = Vec::new();
    for number in 0..6 {
        let writer = Writer {
            transport: transport(),
            urls: agency.cluster.agent_urls().unwrap(),
            progress: Arc::clone(&progress),
        };
        writers.push(Task::spawn(writer.run(number)));
    }

    progress.wait_for_more_writes();
    agency.cluster.stop(&agency.leader_id()).unwrap();
    progress.wait_for_more_writes();
    agency.cluster.kill(&agency.leader_id()).unwrap();
    progress.wait_for_more_writes();
    progress.must_stop.store(true, Ordering::Relaxed);

    let expected: Value = writers.into_iter().flat_map(Task::join).map(|key| (key, 1)).collect();
    assert_eq!(agency.read("/once")["once"], expected);
    assert!(
        progress.inquiries.load(Ordering::Relaxed) > 0,
        "no write was interrupted"
    );
}
