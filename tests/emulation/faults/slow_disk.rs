//! Agents with slow disks.

use crate::faults::cluster::ClusterOptions;
use crate::faults::disk;
use crate::faults::scenario::{Scenario, run};
use crate::wait::wait_until;

#[test]
#[ignore = "run by .ci/run: injects faults into processes"]
fn writes_are_not_acknowledged_before_a_majority_has_persisted_them() {
    run(&ClusterOptions::default(), |scenario: &mut Scenario| {
        let mut clients = scenario.clients();
        clients.budget.grant(50);
        clients.budget.wait_completed();

        let leader = scenario.cluster.leader();
        let pids = [1, 2].map(|n| scenario.cluster.agents[(leader + n) % 3].pid());
        scenario
            .journal
            .log(format!("the disks of all agents but {leader} are blocked"));

        disk::with_blocked_writer(pids[0], || {
            disk::with_blocked_writer(pids[1], || {
                let before = scenario.history.now();
                clients.budget.grant(60);
                wait_until("completed writes", || scenario.completed_writes(before) >= 4);
                let writes = scenario.acknowledged(before, &clients);
                assert!(writes.is_empty(), "acknowledged without a majority: {writes:?}");
            });
        });

        scenario.journal.log("no disk is blocked");
        clients.budget.wait_completed();
        clients.stop();
    });
}
