//! F: network partitions between agents.

use std::io::copy;
use std::net::{Shutdown, TcpListener, TcpStream};
use std::sync::atomic::{AtomicBool, Ordering};
use std::sync::{Arc, Mutex};
use std::thread;
use std::time::Duration;

use agencysh::emulator::agent::{self, AgentConfig, AgentGuard, CompactionRule, RaftRole};
use serde_json::{Value, json};
use tokio::runtime::Runtime;

use crate::protocol::support::{Response, config, send, wait_for, wait_until};

/// A TCP proxy to one agent.
struct Link {
    address: String,
    is_partitioned: Arc<AtomicBool>,
    streams: Arc<Mutex<Vec<TcpStream>>>,
}

impl Link {
    /// Forwards connections; while the link is partitioned it accepts them and drops all data.
    fn start(target: String) -> Self {
        let listener = TcpListener::bind("127.0.0.1:0").unwrap();
        let address = listener.local_addr().unwrap().to_string();
        let is_partitioned = Arc::new(AtomicBool::new(false));
        let streams: Arc<Mutex<Vec<TcpStream>>> = Arc::default();
        let (partitioned, open) = (is_partitioned.clone(), streams.clone());
        thread::spawn(move || {
            for incoming in listener.incoming() {
                let Ok(incoming) = incoming else { return };
                let Ok(outgoing) = TcpStream::connect(&target) else { continue };
                let mut all = open.lock().unwrap();
                if !partitioned.load(Ordering::SeqCst) {
                    forward(&incoming, &outgoing);
                    forward(&outgoing, &incoming);
                }
                all.extend([incoming, outgoing]);
            }
        });
        Self { address, is_partitioned, streams }
    }

    fn set_partitioned(&self, partitioned: bool) {
        self.is_partitioned.store(partitioned, Ordering::SeqCst);
        let mut streams = self.streams.lock().unwrap();
        for stream in streams.drain(..) {
            let _ = stream.shutdown(Shutdown::Both);
        }
    }
}

fn forward(from: &TcpStream, to: &TcpStream) {
    let (mut from, mut to) = (from.try_clone().unwrap(), to.try_clone().unwrap());
    thread::spawn(move || {
        let _ = copy(&mut from, &mut to);
        let _ = to.shutdown(Shutdown::Both);
    });
}

/// Three agents, each of which can be isolated.
struct Cluster {
    runtime: Runtime,
    agents: Vec<AgentGuard>,
    links: Vec<Link>,
}

impl Cluster {
    fn new(configure: impl Fn(&mut AgentConfig)) -> Self {
        let runtime = Runtime::new().unwrap();
        let bind = || runtime.block_on(tokio::net::TcpListener::bind("127.0.0.1:0")).unwrap();
        let listeners: Vec<_> = (0..3).map(|_| bind()).collect();
        let links: Vec<Link> =
            listeners.iter().map(|l| Link::start(l.local_addr().unwrap().to_string())).collect();
        let pool: Vec<(String, String)> = links
            .iter()
            .map(|link| (format!("AGNT-{}", link.address), format!("tcp://{}", link.address)))
            .collect();
        let mut agents = Vec::new();
        for (listener, (id, endpoint)) in listeners.into_iter().zip(&pool) {
            let mut config = AgentConfig::new(id, endpoint, pool.clone());
            config.min_ping = Duration::from_millis(200);
            config.max_ping = Duration::from_millis(600);
            configure(&mut config);
            agents.push(runtime.block_on(agent::start(listener, config)).unwrap());
        }
        Self { runtime, agents, links }
    }

    fn leader(&self) -> usize {
        wait_for("a leader", || {
            let is_leader = |a: &AgentGuard| matches!(a.role(), RaftRole::Leader { .. });
            self.agents.iter().position(is_leader)
        })
    }

    fn post(&self, agent: usize, endpoint: &str, body: &Value) -> Response {
        let url = format!("{}/_api/agency/{endpoint}", self.agents[agent].url());
        send("POST", &url, &[], body.to_string().as_bytes())
    }

    /// Sends the transaction to the leader until it is applied, or its precondition shows that it was.
    fn write(&self, transaction: &Value) {
        wait_until("a successful write", || {
            let response = self.post(self.leader(), "write", &json!([transaction]));
            matches!(response.status, 200 | 412)
        });
    }

    fn commit_index(&self, agent: usize) -> u64 {
        config(self.agents[agent].url())["commitIndex"].as_u64().unwrap()
    }

    fn tree(&self, agent: usize) -> Value {
        let url = format!("{}/_api/agency/stores", self.agents[agent].url());
        send("GET", &url, &[], b"").json()["read_db"].clone()
    }

    fn stop(self) {
        for agent in self.agents {
            self.runtime.block_on(agent.shutdown());
        }
    }
}

/// With entries, or with a snapshot after a compaction of the log.
#[test]
fn f2_a_follower_catches_up_after_a_partition() {
    for rule in [CompactionRule::default(), CompactionRule { step: 10, keep: 20 }] {
        let cluster = Cluster::new(|c| c.compaction = rule);
        let leader = cluster.leader();
        cluster.write(&json!([{ "before": 1 }]));
        let isolated = (leader + 1) % 3;
        cluster.links[isolated].set_partitioned(true);
        for n in 0..100 {
            let key = format!("meanwhile/{n}");
            let operations = json!({ &key: n, "counter": { "op": "increment" } });
            cluster.write(&json!([operations, { &key: { "oldEmpty": true } }]));
        }
        let missed = cluster.commit_index(cluster.leader());
        assert!(cluster.commit_index(isolated) < missed);
        cluster.links[isolated].set_partitioned(false);
        cluster.write(&json!([{ "after": 1 }]));
        wait_until("all agents in sync", || {
            let leader = cluster.leader();
            let commit = cluster.commit_index(leader);
            let same = commit > missed && (0..3).all(|n| cluster.commit_index(n) == commit);
            same && (0..3).all(|n| cluster.tree(n) == cluster.tree(leader))
        });
        assert_eq!(cluster.tree(isolated)[0]["meanwhile"].as_object().map(|o| o.len()), Some(100));
        assert_eq!(cluster.tree(isolated)[0]["counter"], json!(100));
        cluster.stop();
    }
}

/// The pending write gets a 503; its outcome can be inquired later.
#[test]
fn w13_a_leader_without_followers_stops_waiting_for_a_commit() {
    // long enough for the write to be accepted first
    let cluster = Cluster::new(|c| c.max_ping = Duration::from_secs(3));
    let leader = cluster.leader();
    cluster.write(&json!([{ "before": 1 }]));
    for (n, link) in cluster.links.iter().enumerate() {
        link.set_partitioned(n != leader);
    }
    let write = json!([[{ "stuck": { "op": "increment" } }, {}, "stuck-id"]]);
    let lost = cluster.post(leader, "write", &write);
    lost.assert_error(503, 503);
    assert_eq!(lost.json()["errorMessage"], json!("service unavailable"));
    cluster.post(leader, "write", &write).assert_message(503, "No leader");
    for link in &cluster.links {
        link.set_partitioned(false);
    }
    cluster.write(&json!([{ "after": 1 }]));
    let (inquiry, read) = wait_for("responses of the same leader", || {
        let leader = cluster.leader();
        let inquiry = cluster.post(leader, "inquire", &json!(["stuck-id"]));
        let read = cluster.post(leader, "read", &json!([["/"]]));
        let both = matches!(inquiry.status, 200 | 404) && read.status == 200;
        both.then(|| (inquiry, read.json()[0].clone()))
    });
    let applied = inquiry.results()[0] > 0;
    assert_eq!(read.get("stuck").is_some(), applied, "{read}");
    assert_eq!(read["before"], json!(1));
    assert_eq!(read["after"], json!(1));
    cluster.stop();
}

/// A message that takes longer than openraft's timeout is not restarted while the log grows.
#[test]
fn f2_large_values_reach_a_follower_while_the_log_grows() {
    let cluster = Cluster::new(|_| {});
    let leader = cluster.leader();
    cluster.write(&json!([{ "before": 1 }]));
    let isolated = (leader + 1) % 3;
    cluster.links[isolated].set_partitioned(true);
    let text = "x".repeat(200_000);
    for n in 0..40 {
        cluster.write(&json!([{ format!("big/{n}"): text }]));
    }
    cluster.links[isolated].set_partitioned(false);
    let missed = cluster.commit_index(cluster.leader());
    let mut n = 0;
    wait_until("the follower in sync", || {
        cluster.write(&json!([{ format!("meanwhile/{n}"): "y".repeat(10_000) }]));
        n += 1;
        cluster.commit_index(isolated) >= missed
    });
    assert_eq!(cluster.tree(isolated)[0]["big"]["39"], json!(text));
    cluster.stop();
}
