//! Agents suspended with SIGSTOP.

use std::time::Duration;

use rand::RngExt;

use crate::faults::clients::{ClientGroup, Clients};
use crate::faults::cluster::ClusterOptions;
use crate::faults::scenario::{LONG_TIMEOUT, Scenario, run};

/// The leader compacts its log in the meantime, so that the follower needs a snapshot.
#[test]
fn a_resumed_follower_catches_up() {
    let arguments = ["--agency.compaction-step-size", "60", "--agency.compaction-keep-size", "200"];
    run(
        &ClusterOptions { arguments: &arguments, ..ClusterOptions::default() },
        |scenario: &mut Scenario| {
            let mut clients = scenario.clients();
            for _ in 0..2 {
                let leader = scenario.cluster.leader();
                let follower = (leader + scenario.random.random_range(1..3)) % 3;
                scenario.suspend(follower);
                clients.budget.grant(450);
                clients.budget.wait_completed();
                scenario.resume(follower);
                clients.budget.grant(50);
                clients.budget.wait_completed();
                scenario.cluster.wait_in_sync();
            }
            clients.stop();
        },
    );
}

/// Requests time out and clients inquire about their writes, which the leader receives only after its resumption.
#[test]
fn a_briefly_suspended_leader_applies_no_write_twice() {
    let election_timeout = (Duration::from_secs(1), Duration::from_secs(5));
    run(
        &ClusterOptions { election_timeout, ..ClusterOptions::default() },
        |scenario: &mut Scenario| {
            let endpoints = scenario.cluster.endpoints(&scenario.cluster.all());
            // a client uses a third of its timeout per attempt, which is shorter than the suspension
            let mut clients = scenario
                .start_clients(&ClientGroup { endpoints, timeouts: vec![3 * ATTEMPT_TIMEOUT; 8] });
            for _ in 0..2 {
                clients.budget.grant(100);
                clients.budget.wait_remaining(scenario.random.random_range(40..90));
                let leader = scenario.cluster.leader();
                scenario.suspend(leader);
                // shorter than 3 s, the earliest election of another leader
                std::thread::sleep(
                    ATTEMPT_TIMEOUT + Duration::from_millis(scenario.random.random_range(20..900)),
                );
                scenario.resume(leader);
                clients.budget.wait_completed();
            }
            clients.stop();
        },
    );
}

/// Shortest timeout of one attempt of a client.
const ATTEMPT_TIMEOUT: Duration = Duration::from_secs(2);

/// Another agent becomes leader in the meantime. Requests that the old one received before are not applied and return no
/// stale values.
#[test]
fn a_resumed_leader_steps_down() {
    run(&ClusterOptions::default(), |scenario: &mut Scenario| {
        let mut clients = scenario.clients();
        for _ in 0..3 {
            clients.budget.grant(120);
            clients.budget.wait_remaining(scenario.random.random_range(40..100));
            let leader = scenario.cluster.leader();
            scenario.suspend(leader);
            let others: Vec<usize> =
                scenario.cluster.all().into_iter().filter(|other| *other != leader).collect();
            let next = scenario.cluster.leader_among(&others);
            scenario.journal.log(format!("{next} is the leader"));
            clients.budget.wait_remaining(scenario.random.random_range(0..20));
            let mut own_clients = clients_of(scenario, leader);
            scenario.resume(leader);
            clients.budget.wait_completed();
            own_clients.stop();
        }
        clients.stop();
    });
}

/// Starts clients that only know this agent.
fn clients_of(scenario: &mut Scenario, leader: usize) -> Clients {
    let endpoints = scenario.cluster.endpoints(&[leader]);
    let clients =
        scenario.start_clients(&ClientGroup { endpoints, timeouts: vec![LONG_TIMEOUT; 8] });
    clients.budget.grant(16);
    clients.budget.wait_remaining(8);
    clients
}
