//! Latency of a wait for the leader of a replicated log, compared with the polling of the legacy helpers, and CPU time of a
//! waiting script.
//!
//! `cargo bench --bench waits` prints milliseconds after the commit that ends the wait, and the CPU usage in percent.

#![allow(
    clippy::unwrap_used,
    clippy::print_stdout,
    reason = "a benchmark prints, and fails by panicking"
)]

use std::process::{Command, Stdio};
use std::time::{Duration, Instant};

use agencysh::client::ClientAuth;
use agencysh::cluster::{BackendKind, LaunchOptions};
use agencysh::host::{Host, Target};
use agencysh::http::Endpoint;
use agencysh::{AgencyClient, Cluster};
use rand::RngExt;
use serde_json::{Value, json};

mod common;

/// Number of waits of each kind.
const ELECTIONS: usize = 30;
const TIMEOUT: Duration = Duration::from_secs(60);
/// Duration of the wait whose CPU time is measured.
const IDLE: Duration = Duration::from_secs(10);

const SCRIPT: &str = r#"
import "log_predicates" as log_predicates;
import "log_edits" as log_edits;
import "replicated_log" as replicated_log;
import "wait" as wait;

fn create() {
    replicated_log::create(agency::current(), "d", #{ writeConcern: 2, waitForSync: false }).logId
}

fn elect(id) {
    log_edits::trigger_election(agency::current(), "d", id)
}

fn await_by_poll(id, term) {
    wait::wait_for(log_predicates::established_pred(agency::current(), "d", id, term, []))
}

// the same condition, checked at intervals as in the legacy helpers
fn await_by_schedule(id, term) {
    let established = log_predicates::established_pred(agency::current(), "d", id, term, []);
    wait::wait_for(|| established.check.call())
}
"#;

fn main() {
    let cluster = Cluster::launch(LaunchOptions::new(BackendKind::Embedded, 3, 3, 0)).unwrap();
    let client = cluster.agency().unwrap();
    let database = json!({ "name": "d", "id": "77", "replicationVersion": "2" });
    client.set("Plan/Databases/d", database).unwrap();
    client.increment("Plan/Version", 1).unwrap();
    let [waiting, editing] = [host(&cluster), host(&cluster)];
    let id = editing.call("create", json!([])).unwrap();
    let by_poll = lags(&client, &waiting, &editing, "await_by_poll", &id);
    let by_schedule = lags(&client, &waiting, &editing, "await_by_schedule", &id);
    report("agency poll", &by_poll);
    report("legacy schedule", &by_schedule);
    println!("ratio of the means: {:.1}", mean(&by_schedule) / mean(&by_poll));
    drop((waiting, editing));
    println!(
        "a script that waits for {IDLE:?} during 10 writes per second: {:.2} % CPU",
        cpu_usage(&cluster, &client) * 100.0
    );
}

/// A host with the functions above.
fn host(cluster: &Cluster) -> Host {
    let urls = cluster.agent_urls().unwrap();
    let endpoints = urls.iter().map(|url| Endpoint::parse(url).unwrap()).collect();
    let target = Target::agency(endpoints, ClientAuth::None);
    let host = Host::builder().target(target).build().unwrap();
    host.run_str("waits", SCRIPT, &[] as &[&str]).unwrap();
    host
}

/// Milliseconds between the commit of an established leader and the return of the wait for it, in ascending order.
fn lags(client: &AgencyClient, waiting: &Host, editing: &Host, function: &str, id: &Value) -> Vec<f64> {
    common::sorted(ELECTIONS, |_| {
        let plan = format!("Plan/ReplicatedLogs/d/{id}/currentTerm/term");
        let term = client.get(&plan).unwrap().unwrap().as_u64().unwrap() + 1;
        let current = format!("Current/ReplicatedLogs/d/{id}/leader");
        let established =
            |leader: Option<&Value>| {
                Ok::<_, agencysh::client::ClientError>(leader.is_some_and(|leader| {
                    leader["term"].as_u64() >= Some(term) && leader["leadershipEstablished"] == true
                }))
            };
        std::thread::scope(|scope| {
            let returned = scope.spawn(|| {
                waiting.call(function, json!([id, term])).unwrap();
                Instant::now()
            });
            let committed = scope.spawn(|| {
                client.wait_until(&current, TIMEOUT, established).unwrap();
                Instant::now()
            });
            // random, as the wait may be at any point between two checks
            std::thread::sleep(Duration::from_millis(rand::rng().random_range(700..2700)));
            editing.call("elect", json!([id])).unwrap();
            let (returned, committed) = (returned.join().unwrap(), committed.join().unwrap());
            // 0 when the wait returned first
            returned.saturating_duration_since(committed).as_secs_f64() * 1000.0
        })
    })
}

fn mean(values: &[f64]) -> f64 {
    values.iter().sum::<f64>() / values.len() as f64
}

fn report(name: &str, lags: &[f64]) {
    let (median, max) = (lags[lags.len() / 2], lags[lags.len() - 1]);
    println!(
        "{name}: median {median:.1} ms, mean {:.1} ms, max {max:.1} ms",
        mean(lags)
    );
}

/// CPU time of a waiting process as a fraction of its wall time.
fn cpu_usage(cluster: &Cluster, client: &AgencyClient) -> f64 {
    let script = format!(
        r#"import "wait" as wait;
        let a = agency::current();
        let predicate = #{{ check: || a.get("Waits/never") == 1, agency: a, paths: ["Waits/never"] }};
        try {{ wait::wait_for(predicate, #{{ timeout: {} }}); }} catch (error) {{ if error.kind != "wait.timeout" {{ throw error; }} }}"#,
        IDLE.as_secs()
    );
    let mut command = Command::new(env!("CARGO_BIN_EXE_agencysh"));
    for url in cluster.agent_urls().unwrap() {
        command.args(["--endpoint", &url]);
    }
    let before = children_time();
    let began = Instant::now();
    let mut child = command.args(["eval", &script]).stdout(Stdio::null()).spawn().unwrap();
    while child.try_wait().unwrap().is_none() {
        client.increment("Waits/other", 1).unwrap();
        std::thread::sleep(Duration::from_millis(100));
    }
    assert!(child.wait().unwrap().success());
    (children_time() - before).as_secs_f64() / began.elapsed().as_secs_f64()
}

/// CPU time of all child processes that have exited.
fn children_time() -> Duration {
    let usage = nix::sys::resource::getrusage(nix::sys::resource::UsageWho::RUSAGE_CHILDREN).unwrap();
    [usage.user_time(), usage.system_time()]
        .iter()
        .map(|time| Duration::from_micros(time.tv_sec() as u64 * 1_000_000 + time.tv_usec() as u64))
        .sum()
}
