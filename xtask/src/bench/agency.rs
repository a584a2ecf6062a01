//! Throughput and failover of three agents, compared with three members of etcd on the same disk.

use std::net::SocketAddr;
use std::sync::OnceLock;
use std::thread;
use std::time::{Duration, Instant};

use anyhow::{Context, Result};

use super::Bench;
use super::http::{self, Connection};
use super::stores::{Agency, Etcd, Operation, Store};
use super::table::{Row, Unit};

const KEYS: usize = 10_000;
const VALUE_BYTES: usize = 120;

/// Short, since a member without a leader may hold a write for seconds, while a new attempt would succeed.
const ATTEMPT_TIMEOUT: Duration = Duration::from_millis(100);
const RETRY_INTERVAL: Duration = Duration::from_millis(1);
const FAILOVER_TIMEOUT: Duration = Duration::from_secs(60);

pub(super) fn throughput(bench: &Bench) -> Result<Vec<Row>> {
    let agency = Agency::start(bench, "throughput", &[])?;
    let etcd = Etcd::start(bench, "throughput-etcd")?;
    let duration = Duration::from_secs_f64(bench.size.load_seconds);

    // The writes come first, so that the reads find values.
    let write = Operation::Write {
        value: &"x".repeat(VALUE_BYTES),
    };
    let loads = [
        ("Agency: writes, 1 client", write, 1),
        ("Agency: writes, 64 clients", write, 64),
        ("Agency: reads, 64 clients", Operation::Read, 64),
    ];

    let mut rows = Vec::new();
    for (task, operation, clients) in loads {
        rows.push(Row::compare(
            task,
            Unit::PerSecond,
            bench.size.rounds,
            || requests_per_second(&agency, operation, clients, duration),
            bench.etcd.name,
            etcd.as_ref()
                .map(|etcd| move || requests_per_second(etcd, operation, clients, duration)),
        )?);
    }
    Ok(rows)
}

fn requests_per_second(store: &impl Store, operation: Operation, clients: usize, duration: Duration) -> Result<f64> {
    let leader = store.leader_address()?;
    let start = Instant::now();

    let completed = thread::scope(|scope| {
        let threads: Vec<_> = (0..clients)
            .map(|client| client * KEYS / clients)
            .map(|first_key| scope.spawn(move || send_until(store, leader, operation, first_key, start + duration)))
            .collect();
        threads
            .into_iter()
            .map(|thread| thread.join().expect("a client does not panic"))
            .sum::<Result<usize>>()
    })?;

    Ok(completed as f64 / start.elapsed().as_secs_f64())
}

/// Sends requests for one key after the other, and returns their number.
fn send_until(
    store: &impl Store,
    address: SocketAddr,
    operation: Operation,
    first_key: usize,
    deadline: Instant,
) -> Result<usize> {
    let mut connection = Connection::open(address, http::TIMEOUT)?;
    let mut completed = 0;

    while Instant::now() < deadline {
        let (path, body) = store.request(operation, &format!("/bench/k{}", (first_key + completed) % KEYS));
        connection.send("POST", path, &body)?;
        completed += 1;
    }
    Ok(completed)
}

pub(super) fn failover(bench: &Bench) -> Result<Vec<Row>> {
    let mut agency = Agency::start(bench, "failover", &[])?;
    let etcd = Etcd::start(bench, "failover-etcd")?;

    let row = Row::compare(
        "Agency: from SIGKILL of the leader to the next write",
        Unit::Seconds,
        bench.size.rounds,
        || failover_seconds(&mut agency),
        bench.etcd.name,
        etcd.map(|mut etcd| move || failover_seconds(&mut etcd)),
    )?;
    Ok(vec![row])
}

/// Kills the leader, returns the time until another member accepts a write, and restarts the former leader.
fn failover_seconds(store: &mut impl Store) -> Result<f64> {
    let leader = store.leader()?;
    let mut survivors = store.addresses().to_vec();
    survivors.remove(leader);
    let (path, body) = store.request(Operation::Write { value: "x" }, "/bench/failover");

    store.kill(leader)?;
    let start = Instant::now();
    let outage = OnceLock::new();
    thread::scope(|scope| {
        for address in &survivors {
            scope.spawn(|| {
                while outage.get().is_none() && start.elapsed() < FAILOVER_TIMEOUT {
                    if attempt(*address, path, &body).is_ok() {
                        outage.get_or_init(|| start.elapsed());
                    }
                    thread::sleep(RETRY_INTERVAL);
                }
            });
        }
    });

    store.restart(leader)?;
    let outage = outage.get().context("no write succeeded after the leader was killed")?;
    Ok(outage.as_secs_f64())
}

fn attempt(address: SocketAddr, path: &str, body: &str) -> Result<Vec<u8>> {
    Connection::open(address, ATTEMPT_TIMEOUT)?.send("POST", path, body)
}
