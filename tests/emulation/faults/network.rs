//! Requests that are late or lost between the clients and the agents.

use rand::rngs::StdRng;
use rand::{RngExt, SeedableRng};

use crate::faults::clients::ClientGroup;
use crate::faults::cluster::ClusterOptions;
use crate::faults::gateway::Gateway;
use crate::faults::scenario::{LONG_TIMEOUT, Scenario, run};

#[test]
#[ignore = "run by .ci/run: injects faults into processes"]
fn no_write_is_applied_twice_behind_gateways_that_delay_and_lose_requests() {
    run(&ClusterOptions::default(), |scenario: &mut Scenario| {
        let Scenario { cluster, random, .. } = scenario;
        let agents = cluster.agents.iter();
        let gateways: Vec<Gateway> = agents
            .map(|agent| Gateway::start(&agent.address, StdRng::seed_from_u64(random.random())))
            .collect();
        let endpoints = gateways.iter().map(Gateway::endpoint).collect();
        let mut clients = scenario.start_clients(&ClientGroup {
            endpoints,
            timeouts: vec![LONG_TIMEOUT; 5],
        });

        for _ in 0..2 {
            clients.budget.grant(200);
            clients.budget.wait_remaining(scenario.random.random_range(40..120));
            let leader = scenario.cluster.leader();
            scenario.kill(&[leader]);
            scenario.restart(&[leader]);
            clients.budget.wait_completed();
        }

        clients.stop();
        gateways.iter().for_each(Gateway::flush);
    });
}
