//! A simulated cluster under random faults of all kinds, while clients write to the agency, to replicated logs and to
//! collections.
//!
//! A seed determines the shape of the cluster, the faults and the schedule. `cargo test` tries the first few; for more:
//!
//! ```sh
//! AGENCYSH_TEST_RUNS=10000 cargo test --release --test emulation soak::nothing
//! ```
//!
//! * `faults.rhai`: the faults and the writers of documents, both from the standard library
//! * `workload`: the clients of the agency and of the logs, which run beside them
//! * `invariants`: what must hold after each entry of the agency's log, and at the end

mod invariants;
mod workload;

use std::collections::BTreeSet;
use std::ops::Range;
use std::sync::{Arc, LazyLock, Mutex};
use std::time::Duration;

use agencysh::unstable::launch_cluster;
use agencysh::{Host, HostError, Permissions};
use agencysh_cluster::{Cluster, LaunchOptions};
use agencysh_emulator::agent::CompactionRule;
use agencysh_in_process::EmulatorSettings;
use agencysh_test_support::parallel::check_all;
use rand::RngExt;
use serde_json::Value;
use workload::Workload;

use super::seeds;

const FAULTS_SCRIPT: &str = concat!(env!("CARGO_MANIFEST_DIR"), "/tests/emulation/faults/soak/faults.rhai");

const COMPARE_REPLICAS: &str = r#"
    for database in ["_system", "d"] {
        db::use_database(database);
        assert::equal(db::collection("c").diverged_shards(), []);
    }
"#;

/// Seeds that `cargo test` tries. `.ci/run` tries three more.
const DEFAULT_ROUNDS: u64 = 2;

/// Runs one seed. Returns the final state of the first agent, or the violations with the faults that led to them.
fn run(seed: u64) -> Result<Value, String> {
    let mut random = seeds::rng(seed, 0);
    let agents = if random.random_bool(0.25) { 5 } else { 3 };
    let options = LaunchOptions {
        seed: Some(seed),
        supervision_grace_period: Some(3.0),
        supervision_ok_threshold: Some(1.5),
        ..LaunchOptions::simulated(agents, 4, 1)
    };
    let mut settings = EmulatorSettings::default();
    if random.random_bool(0.3) {
        // Agents that were away need a snapshot.
        settings.configure_agent = Arc::new(|agent| agent.compaction = CompactionRule { step: 40, keep: 60 });
    }
    let cluster = agencysh_in_process::launch(options, settings).map_err(|error| error.to_string())?;

    let journal = Arc::new(Mutex::new(Vec::new()));
    let logged = Arc::clone(&journal);
    let host = Host::builder()
        .permissions(Permissions::all())
        .target(cluster.clone())
        .log_sink(move |record| logged.lock().unwrap().push(record.line()))
        .build()
        .unwrap();

    check(&cluster, &host, seed).map_err(|violations| format!("{violations}\n\n{}", journal.lock().unwrap().join("\n")))
}

/// As [`run`], but the tests share one run of the first seed.
fn shared_run(seed: u64) -> Result<Value, String> {
    static FIRST: LazyLock<Result<Value, String>> = LazyLock::new(|| run(agencysh_test_setup::seed()));
    if seed == agencysh_test_setup::seed() {
        FIRST.clone()
    } else {
        run(seed)
    }
}

/// Runs the faults beside the clients. Returns the final state of the first agent, or the violations.
fn check(cluster: &Cluster, host: &Host, seed: u64) -> Result<Value, String> {
    let describe = |error: HostError| error.to_string();

    let workload = Workload::start(cluster, seed);
    let has_lost_data = host.run_file(FAULTS_SCRIPT).map_err(describe)?.deserialize().unwrap();
    workload.stop(cluster);

    let mut violations = Vec::from_iter(invariants::wait_recovered(cluster));
    // Followers learn of the last commit.
    cluster.control().sleep(Duration::from_secs(1)).unwrap();
    let mut states = invariants::states(cluster);
    violations.extend(invariants::violations(cluster, &states, &workload, has_lost_data));
    violations.extend(host.eval(COMPARE_REPLICAS).err().map(describe));
    let crashes = cluster.crashes().unwrap();
    violations.extend(crashes.iter().map(|crash| format!("{crash}: {}", crash.log)));

    if !violations.is_empty() {
        return Err(violations.join("\n"));
    }
    Ok(states.swap_remove(0))
}

#[test]
fn nothing_acknowledged_is_lost_and_the_cluster_recovers() {
    check_seeds(agencysh_test_setup::seeds(DEFAULT_ROUNDS));
}

#[test]
#[ignore = "run by .ci/run: tries more seeds"]
fn three_more_seeds_lose_nothing_either() {
    let next = agencysh_test_setup::seeds(DEFAULT_ROUNDS).end;
    check_seeds(next..next + 3);
}

fn check_seeds(seeds: Range<u64>) {
    let seeds: Vec<u64> = seeds.collect();
    check_all(2, &seeds, |&seed| {
        let hint = format!("AGENCYSH_TEST_SEED={seed} AGENCYSH_TEST_RUNS=1 repeats this in soak::nothing");
        shared_run(seed)
            .map(drop)
            .map_err(|violations| format!("{violations}\n\n{hint}"))
    });
}

#[test]
fn a_seed_determines_every_entry_of_the_log() {
    for seed in agencysh_test_setup::seeds(1) {
        let first = shared_run(seed).unwrap();
        let second = run(seed).unwrap();
        let [first_log, second_log] = [&first, &second].map(|state| state["log"].as_array().unwrap());

        // The logs are compared entry by entry first, so that a failure shows the first difference.
        for (first_entry, second_entry) in first_log.iter().zip(second_log) {
            assert_eq!(first_entry, second_entry, "seed {seed}");
        }
        assert!(first == second, "seed {seed}");
    }
}

/// The names of the first leader of an agency, and of its successor after it is killed.
fn leader_and_successor(seed: u64) -> (String, String) {
    let cluster = launch_cluster(LaunchOptions::simulated(3, 0, 0).with_seed(seed)).unwrap();
    let agency = cluster.agency().unwrap();
    let first = cluster.find(&agency.leader().unwrap().id).unwrap().name;

    cluster.kill(&first).unwrap();
    (first, cluster.find(&agency.leader().unwrap().id).unwrap().name)
}

#[test]
fn other_seeds_give_other_leaders() {
    let mut seeds = 0..40;
    let mut pairs = BTreeSet::new();

    // These are all ordered pairs of three agents.
    while pairs.len() < 6 {
        let seed = seeds.next().unwrap_or_else(|| panic!("only {pairs:?}"));
        pairs.insert(leader_and_successor(seed));
    }
}
