//! Start, writes and reads of an embedded agency with three agents, in memory and on disk.
//!
//! `cargo bench --bench agency` prints the time until the agency has a leader and its initial contents, and requests per
//! second of clients that each send one request at a time over their own connection. `cargo bench --bench agency restart`
//! prints the time of a restart with a long log.

#![allow(
    clippy::unwrap_used,
    clippy::print_stdout,
    reason = "a benchmark prints, and fails by panicking"
)]

use std::io::{BufRead, BufReader, Read, Write};
use std::net::TcpStream;
use std::path::Path;
use std::sync::Arc;
use std::thread;
use std::time::{Duration, Instant};

use agencysh::Cluster;
use agencysh::cluster::{BackendKind, EmulatorSettings, LaunchOptions};
use agencysh::emulator::agent::{AgentConfig, Storage};

mod common;

const AGENTS: usize = 3;
const STARTS: usize = 15;
const PERIOD: Duration = Duration::from_secs(3);

fn main() {
    if std::env::args().any(|a| a == "restart") {
        restart();
        return;
    }
    start();
    let agency = Cluster::embedded(AGENTS).unwrap();
    for clients in [1, 64] {
        writes("in memory", &agency, clients);
    }
    for clients in [1, 64] {
        requests("reads", &leader(&agency), clients, |_, _| {
            ("read", r#"[["/arango/Plan/Version"]]"#.to_owned())
        });
    }
    drop(agency);
    let directory = tempfile::tempdir().unwrap();
    let agency = start_on_disk(directory.path());
    for clients in [1, 64] {
        writes("on disk", &agency, clients);
    }
}

/// Starts agents whose data directories are below `directory`.
fn start_on_disk(directory: &Path) -> Cluster {
    let directory = directory.to_owned();
    let configure_agent = Arc::new(move |config: &mut AgentConfig| {
        config.storage = Storage::Disk(directory.join(&config.id));
    });
    let options = LaunchOptions {
        wait_for_sync: true,
        ..LaunchOptions::new(BackendKind::Embedded, AGENTS, 0, 0)
    };
    Cluster::launch_with(
        options,
        EmulatorSettings {
            configure_agent,
            ..EmulatorSettings::default()
        },
    )
    .unwrap()
}

/// Address of the leader.
fn leader(agency: &Cluster) -> String {
    let leader = agency.agency().unwrap().leader().unwrap();
    agency
        .find(&leader.id)
        .unwrap()
        .url
        .trim_start_matches("http://")
        .to_owned()
}

fn writes(storage: &str, agency: &Cluster, clients: usize) {
    requests(&format!("writes {storage}"), &leader(agency), clients, |client, n| {
        (
            "write",
            format!(r#"[[{{"/bench/{client}":{n}}},{{}},"bench-{client}-{n}"]]"#),
        )
    });
}

/// Restarts agents whose logs have 50 000 entries of 4 KB.
fn restart() {
    const REQUESTS: usize = 500;
    const TRANSACTIONS: usize = 100;
    let directory = tempfile::tempdir().unwrap();
    let agency = start_on_disk(directory.path());
    let text = "x".repeat(4000);
    let filling = Instant::now();
    let mut stream = BufReader::new(TcpStream::connect(leader(&agency)).unwrap());
    for request in 0..REQUESTS {
        let transactions: Vec<String> = (0..TRANSACTIONS)
            .map(|n| {
                let key = (request * TRANSACTIONS + n) % 1000;
                format!(r#"[{{"/bench/{key}":"{text}"}},{{}},"bench-{request}-{n}"]"#)
            })
            .collect();
        exchange(&mut stream, "write", &format!("[{}]", transactions.join(",")));
    }
    println!("{} entries written in {:?}", REQUESTS * TRANSACTIONS, filling.elapsed());

    let (agents, client) = (agency.servers().unwrap(), agency.agency().unwrap());
    for _ in 0..3 {
        agents.iter().for_each(|agent| agency.stop(&agent.name).unwrap());
        let begin = Instant::now();
        agents.iter().for_each(|agent| agency.restart(&agent.name).unwrap());
        client.get("Plan/Version").unwrap();
        println!(
            "{AGENTS} agents of {} bytes have a leader again after {:?}",
            size(directory.path()),
            begin.elapsed()
        );
    }
}

/// Bytes on disk.
fn size(directory: &Path) -> u64 {
    let entries = std::fs::read_dir(directory).unwrap();
    entries
        .map(|entry| {
            let entry = entry.unwrap();
            let metadata = entry.metadata().unwrap();
            if metadata.is_dir() {
                size(&entry.path())
            } else {
                metadata.len()
            }
        })
        .sum()
}

fn start() {
    let times = common::sorted(STARTS, |_| common::seconds(|| Cluster::embedded(AGENTS).unwrap()));
    println!(
        "start of {AGENTS} agents: median {:.3} s, min {:.3} s, max {:.3} s",
        times[STARTS / 2],
        times[0],
        times[STARTS - 1]
    );
}

fn requests(
    name: &str,
    address: &str,
    clients: usize,
    request: impl Fn(usize, usize) -> (&'static str, String) + Sync,
) {
    let begin = Instant::now();
    let mut latencies: Vec<Duration> = thread::scope(|scope| {
        let request = &request;
        let clients: Vec<_> = (0..clients)
            .map(|client| scope.spawn(move || run(address, begin, |n| request(client, n))))
            .collect();
        clients.into_iter().flat_map(|c| c.join().unwrap()).collect()
    });
    let seconds = begin.elapsed().as_secs_f64();
    latencies.sort();
    let quantile = |q: f64| latencies[((latencies.len() - 1) as f64 * q) as usize];
    println!(
        "{name} with {clients} clients: {:.0}/s, median {:?}, 99th percentile {:?}",
        latencies.len() as f64 / seconds,
        quantile(0.5),
        quantile(0.99)
    );
}

/// Sends requests one after the other for `PERIOD`; returns their latencies.
fn run(address: &str, begin: Instant, request: impl Fn(usize) -> (&'static str, String)) -> Vec<Duration> {
    let stream = TcpStream::connect(address).unwrap();
    stream.set_nodelay(true).unwrap();
    let mut stream = BufReader::new(stream);
    let mut latencies = Vec::new();
    while begin.elapsed() < PERIOD {
        let (endpoint, body) = request(latencies.len());
        let sent = Instant::now();
        exchange(&mut stream, endpoint, &body);
        latencies.push(sent.elapsed());
    }
    latencies
}

fn exchange(stream: &mut BufReader<TcpStream>, endpoint: &str, body: &str) {
    let request = format!(
        "POST /_api/agency/{endpoint} HTTP/1.1\r\nHost: x\r\nContent-Length: {}\r\n\r\n{body}",
        body.len()
    );
    stream.get_mut().write_all(request.as_bytes()).unwrap();
    let mut line = String::new();
    stream.read_line(&mut line).unwrap();
    assert!(line.starts_with("HTTP/1.1 200"), "{line}");
    let mut length = 0;
    while line != "\r\n" {
        line.clear();
        stream.read_line(&mut line).unwrap();
        if let Some(value) = line.to_ascii_lowercase().strip_prefix("content-length: ") {
            length = value.trim().parse().unwrap();
        }
    }
    stream.read_exact(&mut vec![0; length]).unwrap();
}
