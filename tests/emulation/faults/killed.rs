//! Agents killed during writes.

use rand::RngExt;

use crate::faults::cluster::ClusterOptions;
use crate::faults::scenario::{Scenario, run};

#[test]
#[ignore = "run by .ci/run: injects faults into processes"]
fn no_acknowledged_write_is_lost_when_all_agents_are_killed_at_once() {
    run(&ClusterOptions::default(), |scenario: &mut Scenario| {
        let mut clients = scenario.clients();
        for _ in 0..4 {
            clients.budget.grant(120);
            clients.budget.wait_remaining(scenario.random.random_range(10..100));

            let mut all = scenario.cluster.all();
            scenario.kill(&all);
            let first = scenario.random.random_range(0..all.len());
            all.rotate_left(first);
            scenario.restart(&all);
            clients.budget.wait_completed();
        }
        clients.stop();
    });
}

/// As in ArangoDB, a restarted agent does not know client ids from before its newest snapshot. So no agent is killed
/// while an uncommitted write may precede a snapshot.
#[test]
#[ignore = "run by .ci/run: injects faults into processes"]
fn killed_agents_restart_from_their_snapshots() {
    let arguments = [
        "--agency.compaction-step-size",
        "100",
        "--agency.compaction-keep-size",
        "50",
    ];

    let options = ClusterOptions {
        arguments: &arguments,
        ..ClusterOptions::default()
    };

    run(&options, |scenario: &mut Scenario| {
        let mut clients = scenario.clients();
        for _ in 0..3 {
            clients.budget.grant(100);
            clients.budget.wait_completed();
            while !between_compactions(scenario) {
                clients.budget.grant(10);
                clients.budget.wait_completed();
            }

            clients.budget.grant(30);
            clients.budget.wait_remaining(scenario.random.random_range(5..25));

            let all = scenario.cluster.all();
            scenario.kill(&all);
            scenario.restart(&all);
            clients.budget.wait_completed();
        }

        clients.stop();
    });
}

/// Returns true if the last compaction is at least 10 entries ago, and the next one at least 45 entries away.
fn between_compactions(scenario: &Scenario) -> bool {
    let leader = scenario.cluster.leader();
    let Some(config) = scenario.cluster.agents[leader].config() else {
        return false;
    };

    let number = |key: &str| config[key].as_u64().unwrap();
    let commit = number("commitIndex");
    commit >= number("lastCompactionAt") + 10 && commit + 45 <= number("nextCompactionAfter")
}
