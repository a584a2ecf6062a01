//! Network partitions between agents, with clients on both sides.

use std::time::Duration;

use rand::RngExt;
use serde_json::json;

use crate::faults::clients::{ClientGroup, Clients};
use crate::faults::cluster::ClusterOptions;
use crate::faults::scenario::{Scenario, run};
use crate::wait::wait_for;

/// Starts clients with short timeouts that know only the agents of one side.
fn clients_of(scenario: &mut Scenario, side: &[usize]) -> Clients {
    let endpoints = scenario.cluster.endpoints(side);
    let timeouts = vec![Duration::from_secs(1), Duration::from_millis(600)];
    scenario.start_clients(&ClientGroup { endpoints, timeouts })
}

#[test]
fn a_leader_in_a_minority_partition_acknowledges_no_writes() {
    run(
        &ClusterOptions { agents: 5, has_links: true, ..ClusterOptions::default() },
        |scenario: &mut Scenario| {
            let leader = scenario.cluster.leader();
            let follower = (leader + scenario.random.random_range(1..5)) % 5;
            let minority = [leader, follower];
            let majority: Vec<usize> =
                scenario.cluster.all().into_iter().filter(|n| !minority.contains(n)).collect();
            let mut minority_clients = clients_of(scenario, &minority);
            let mut majority_clients = clients_of(scenario, &majority);
            minority_clients.budget.grant(40);
            majority_clients.budget.grant(60);
            minority_clients.budget.wait_remaining(8);
            scenario.cluster.isolate(&minority);
            let partition_start = scenario.history.now();
            scenario.journal.log(format!("partition {minority:?}"));
            minority_clients.budget.wait_completed();
            minority_clients.budget.grant(4);
            majority_clients.budget.wait_completed();
            let next = scenario.cluster.leader_among(&majority);
            scenario.journal.log(format!("{next} is the leader"));
            majority_clients.budget.grant(100);
            majority_clients.budget.wait_completed();
            minority_clients.budget.wait_completed();
            wait_for("resignation of the old leader", || {
                let config = scenario.cluster.agents[leader].config()?;
                (config["leaderId"] == json!("")).then_some(())
            });
            let result = scenario.acknowledged(partition_start, &minority_clients);
            assert!(result.is_empty(), "acknowledged without a majority: {result:?}");
            scenario.cluster.heal();
            scenario.journal.log("heal");
            minority_clients.budget.grant(50);
            majority_clients.budget.grant(50);
            minority_clients.budget.wait_completed();
            majority_clients.budget.wait_completed();
            minority_clients.stop();
            majority_clients.stop();
            scenario.cluster.wait_in_sync();
        },
    );
}
