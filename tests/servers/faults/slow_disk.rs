//! Agents with slow disks.

use std::time::Duration;

use rand::RngExt;

use crate::faults::cluster::ClusterOptions;
use crate::faults::disk;
use crate::faults::scenario::{Scenario, run};
use crate::wait::wait_until;

/// Blocks writes of the leader and of a follower in turns.
#[test]
fn no_acknowledged_write_is_lost_with_slow_disks() {
    run(&ClusterOptions::default(), |scenario: &mut Scenario| {
        let mut clients = scenario.clients();
        for turn in 0..18 {
            let leader = scenario.cluster.leader();
            let slow = (leader + turn % 2) % 3;
            let pid = scenario.cluster.agents[slow].pid();
            let duration = Duration::from_millis(scenario.random.random_range(10..250));
            scenario.journal.log(format!("the disk of {slow} is blocked for {duration:?}"));
            clients.budget.grant(30);
            if !disk::with_blocked_writer(pid, || std::thread::sleep(duration)) {
                break;
            }
            clients.budget.wait_completed();
        }
        clients.stop();
    });
}

#[test]
fn writes_are_not_acknowledged_before_a_majority_has_persisted_them() {
    run(&ClusterOptions::default(), |scenario: &mut Scenario| {
        let mut clients = scenario.clients();
        clients.budget.grant(50);
        clients.budget.wait_completed();
        let leader = scenario.cluster.leader();
        let pids = [1, 2].map(|n| scenario.cluster.agents[(leader + n) % 3].pid());
        scenario.journal.log(format!("the disks of all agents but {leader} are blocked"));
        disk::with_blocked_writer(pids[0], || {
            disk::with_blocked_writer(pids[1], || {
                let before = scenario.history.now();
                clients.budget.grant(60);
                wait_until("completed writes", || scenario.completed_writes(before) >= 4);
                let result = scenario.acknowledged(before, &clients);
                assert!(result.is_empty(), "acknowledged without a majority: {result:?}");
            });
        });
        scenario.journal.log("no disk is blocked");
        clients.budget.wait_completed();
        clients.stop();
    });
}
