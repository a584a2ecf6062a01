//! Law 3, *ready means usable*: after a wait or a start has returned, its subject serves a request.

use crate::operation::{Code, Operation, Subject};
use crate::runner::Law;
use crate::world::World;

const FAULTS: [Code; 3] = ["victim.kill()", "victim.suspend()", "cluster.partition([[victim]])"];

/// Long enough for a failover.
const WAIT_SECONDS: u64 = 20;
/// Too short for a failover.
const REQUEST_SECONDS: u64 = 4;

#[derive(Debug)]
struct Case {
    victim: Code,
    fault: Code,
}

#[test]
fn what_is_ready_is_usable() {
    let law = Law {
        test: "ready::",
        agents: 3,
        sampled_in_full: &["agents::wait_until_ready"],
        sample_step: 20,
        cases,
        check,
    };
    law.check_table();
}

fn cases(_: &mut World, operation: &Operation) -> Vec<Case> {
    let victims = operation.victims.iter();
    victims
        .flat_map(|victim| FAULTS.map(|fault| Case { victim, fault }))
        .collect()
}

fn check(world: &mut World, operation: &Operation, Case { victim, fault }: &Case) {
    world.prepare(operation);
    world.needs_reset = true;
    world.other.run(&format!("let victim = {victim}; {fault}"));

    // Not every subject can recover while the fault lasts, but each has to once it has ended.
    let result = world
        .caller
        .eval(&operation.call_within(WAIT_SECONDS))
        .unwrap_or_else(|error| {
            assert!(!error.kind().starts_with("script."), "{}", error.report());
            world.other.run("fixture::end_faults()");
            world.caller.value(&operation.call())
        });

    world.caller.variables.insert("result".into(), result);
    world.caller.run(&format!(
        "time::with_deadline({REQUEST_SECONDS}, || {{ {} }})",
        operation.request
    ));
    world.other.run("fixture::end_faults(); cluster.wait_until_healthy()");
}

#[test]
fn a_log_recovers_from_each_fault_of_its_leader_also_without_an_agent() {
    let mut world = World::start(Subject::Log, 1, 1);
    world.hide_agents();
    for fault in FAULTS {
        world.other.run(r#"fixture::reset("Log")"#);
        let find_log = r#"let log = logs::get(fixture::targets()[0].id, #{ database: "shop" });"#;
        world.other.run(&format!(
            "{find_log} let cluster = log.cluster; let victim = log.leader(); {fault}"
        ));
        world.caller.run(&format!(
            "{find_log} log.wait_until_ready(); log.append(1, #{{ timeout: 2 }})"
        ));
    }
}
