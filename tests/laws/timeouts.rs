//! Every operation ends by its timeout, and cleans up after a deadline.

use crate::once::{check_report, outcome};
use crate::operation::{Operation, Subject};
use crate::runner::Law;
use crate::world::World;

#[test]
fn without_a_quorum_an_operation_ends_by_its_timeout() {
    let law = Law {
        test: "without_a_quorum",
        agents: 1,
        sampled_in_full: &[],
        sample_step: 2,
        cases: |_, _| vec![2],
        check: check_timeout,
    };
    law.check_table();
}

fn check_timeout(world: &mut World, operation: &Operation, &timeout: &u64) {
    world.prepare(operation);
    world
        .other
        .run(r#"for agent in cluster.servers("agent") { agent.suspend(); }"#);
    let call = world.call(&operation.call_within(timeout), None);
    world
        .other
        .run(r#"for agent in cluster.servers("agent") { if agent.state() != "running" { agent.resume(); } }"#);

    // An agent responds to a poll only when its timeout is over, so the client has to wait longer than that.
    let allowed = if operation.name == "agency::poll" { 1.5 } else { 0.5 };
    let overrun = call.duration.as_secs_f64() - timeout as f64;
    assert!(overrun < allowed, "it has taken {:?}", call.duration);

    let Err(error) = call.result else {
        return assert!(operation.is_local, "it has succeeded");
    };
    let is_timeout = ["timeout", "no_leader", "unknown_outcome"]
        .iter()
        .any(|kind| error.kind().ends_with(kind));
    assert!(
        is_timeout && overrun > -0.01,
        "after {:?}: {}",
        call.duration,
        error.report()
    );
}

#[test]
fn under_a_deadline_an_operation_restores_what_it_has_switched_off() {
    let law = Law {
        test: "under_a_deadline",
        agents: 3,
        sampled_in_full: &["servers::rolling_restart"],
        sample_step: 30,
        cases: |_, operation| [&[0.002, 0.3], operation.deadlines].concat(),
        check: check_deadline,
    };
    law.check_table();
}

fn check_deadline(world: &mut World, operation: &Operation, seconds: &f64) {
    world.prepare(operation);
    let before = world.measure(operation);
    let error = world
        .caller
        .eval(&format!("time::with_deadline({seconds:?}, || {})", operation.call()))
        .err();

    // A server whose start is interrupted may have registered already, and the cleanup then starts it a second time.
    let is_unknown = error.as_ref().and_then(outcome) == Some("unknown");
    if !(is_unknown && operation.name == "servers::rolling_restart") {
        check_report(world, operation, before, error.as_ref());
    }
    if let Some(error) = error {
        let is_clean = error.kind() == "deadline.script" && !error.context().contains_key("cleanup");
        assert!(is_clean, "{}", error.report());
    }

    let was_all_on = operation.before.is_none() && operation.subject != Subject::Job;
    if was_all_on && !["servers::set_maintenance", "server::restart"].contains(&operation.name) {
        world.other.run(r#"assert(!agency.exists("Supervision/Maintenance"))"#);
        world
            .other
            .run(r#"assert(cluster.servers().all(|server| server.state() == "running"))"#);
    }
}

#[test]
fn after_the_loss_of_the_quorum_the_error_has_the_outcome_and_the_cause() {
    let mut world = World::start(Subject::Log, 3, 1);
    world.prepare(&Operation::default());
    world.other.run(
        r#"let leader = cluster.leader();
        for agent in cluster.servers("agent").filter(|agent| agent != leader) {
            agent.kill();
        }

        // The leader still accepts this write, and the client inquires about it for as long as it may.
        let start = time::monotonic();
        assert::throws(|| state::update(#{ "Test/count": 1 }, #{ timeout: 50 }), "agency.unknown_outcome");
        assert::equal((time::monotonic() - start).round(), 50);

        for round in 0..5 {
            let error = assert::throws(|| log.bump_term(#{ timeout: 2 }), "agency.no_leader");
            assert::equal(error.context.outcome, "unchanged");
        }"#,
    );
}
