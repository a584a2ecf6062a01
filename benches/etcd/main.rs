//! The agency of `cluster up` compared with etcd: three processes each, on the same disk.
//!
//! `cargo bench --bench etcd [-- SECONDS [ROUNDS [FAILOVERS]]]`, or `scripts/bench/agency_vs_etcd`.
//! Both get the same load: keep-alive connections that write values of 120 bytes to 10 000 keys, or read one. They take
//! turns; medians and ratios are printed. Then their leaders are killed, in turns. Skipped where etcd is not installed
//! (Debian: `apt-get install etcd-server`).

#![allow(clippy::print_stdout, reason = "a benchmark prints its figures")]
#![allow(clippy::unwrap_used, reason = "a benchmark fails by panicking")]

#[path = "../common/mod.rs"]
mod common;
mod connection;
mod failover;
mod load;
mod polls;
mod servers;

use std::time::Duration;

use common::median;
use failover::failover;
use load::{AGENCY_READ, AGENCY_WRITE, ETCD_READ, ETCD_WRITE, Request, requests_per_second};
use polls::poll_latencies;
use servers::{Agency, Etcd, Servers};

fn main() {
    let mut numbers = std::env::args()
        .skip(1)
        .filter_map(|argument| argument.parse::<usize>().ok());
    let duration = Duration::from_secs(numbers.next().unwrap_or(3) as u64);
    let rounds = numbers.next().unwrap_or(5);
    let failovers = numbers.next().unwrap_or(10);
    let Some(mut etcd) = Etcd::start() else {
        println!("skipped: etcd is not installed (Debian: apt-get install etcd-server)");
        return;
    };
    let mut agency = Agency::start();
    let term = agency.term();
    throughput(&agency, &etcd, duration, rounds);

    let mut latencies = poll_latencies(&agency.leader_address(), 64, 25);
    let (median_latency, max) = (median(&mut latencies), latencies.last().unwrap_or(&0.0));
    println!(
        "\nthe last of 64 polls returns {:.1} ms after the write (median), {:.1} ms (max)",
        median_latency * 1e3,
        max * 1e3
    );
    println!("elections of the agency under this load: {}", agency.term() - term);
    let megabytes = |servers: &dyn Servers| {
        let peaks = servers.peak_memory().into_iter();
        peaks
            .map(|bytes| format!("{} MB", bytes / 1_000_000))
            .collect::<Vec<_>>()
            .join(", ")
    };
    println!("peak memory: agents {}; etcd {}", megabytes(&agency), megabytes(&etcd));

    if failovers > 0 {
        let (ours, theirs) = medians(
            failovers,
            || failover(&mut agency).as_secs_f64(),
            || failover(&mut etcd).as_secs_f64(),
        );
        println!("\nSIGKILL of the leader to the next write, median of {failovers}:");
        println!("agency {ours:.2} s, etcd {theirs:.2} s, ratio {:.2}", ours / theirs);
    }
}

/// Medians of two measurements that take turns.
fn medians(rounds: usize, mut first: impl FnMut() -> f64, mut second: impl FnMut() -> f64) -> (f64, f64) {
    let (mut left, mut right): (Vec<f64>, Vec<f64>) = (0..rounds).map(|_| (first(), second())).unzip();
    (median(&mut left), median(&mut right))
}

fn throughput(agency: &Agency, etcd: &Etcd, duration: Duration, rounds: usize) {
    let rows: [(&str, usize, Request, Request); 4] = [
        ("writes", 64, AGENCY_WRITE, ETCD_WRITE),
        ("writes", 1, AGENCY_WRITE, ETCD_WRITE),
        ("reads, linearizable in etcd", 64, AGENCY_READ, ETCD_READ),
        ("reads, linearizable in etcd", 1, AGENCY_READ, ETCD_READ),
    ];
    let (agency, etcd) = (agency.leader_address(), etcd.leader_address());
    println!(
        "{:<30}{:>8}{:>12}{:>12}{:>8}",
        "per second", "clients", "agency", "etcd", "ratio"
    );
    for (name, clients, to_agency, to_etcd) in rows {
        let (ours, theirs) = medians(
            rounds,
            || requests_per_second(&agency, to_agency, clients, duration),
            || requests_per_second(&etcd, to_etcd, clients, duration),
        );
        println!("{name:<30}{clients:>8}{ours:>12.0}{theirs:>12.0}{:>8.2}", ours / theirs);
    }
}
