//! Law 5, *a small question is cheap*: what an operation reads does not depend on other collections, logs or jobs.

use std::sync::Arc;

use agencysh_client::{AgencyClient, Mirror};
use agencysh_emulator::agent::{AgentConfig, CompactionRule};
use agencysh_model::{Scope, Tree};

use crate::gate::Interception;
use crate::operation::{Exemption, Operation, Subject, row};
use crate::runner::Law;
use crate::world::World;

/// The size of each unrelated collection, log and job.
const BALLAST_BYTES: usize = 40_000;

/// The size of the value that a wait must not read twice.
const LARGE_BYTES: usize = 400_000;

#[test]
fn a_small_question_is_cheap() {
    let law = Law {
        test: "cheap::",
        agents: 1,
        sampled_in_full: &[
            "cluster::shards",
            "jobs::move_shard",
            "log::bump_term",
            "server::wait_until_failed",
            "servers::set_maintenance",
            "shard::leader",
        ],
        sample_step: 9,
        cases,
        check,
    };
    law.check_table();
}

/// The only case of a row lists the databases that get ballast.
fn cases(_: &mut World, operation: &Operation) -> Vec<Vec<&'static str>> {
    if operation.is_exempt(Exemption::Cheap) {
        Vec::new()
    } else if operation.is_exempt(Exemption::SameDatabase) {
        vec![vec!["_system"]]
    } else {
        vec![vec!["_system", "shop"]]
    }
}

fn check(world: &mut World, operation: &Operation, databases: &Vec<&'static str>) {
    world.prepare(operation);
    let without = received(world, operation);

    world.prepare(operation);
    world
        .other
        .run(&format!("fixture::add_ballast({databases:?}, {BALLAST_BYTES})"));
    world.caller.find_handles(world.subject);
    let with = received(world, operation);
    world.other.run(&format!("fixture::remove_ballast({databases:?})"));

    assert!(
        with < without + BALLAST_BYTES / 2,
        "it receives {with} bytes instead of {without}"
    );
}

/// The number of polls of a wait varies, so a read that is repeated counts once, with its largest response.
fn received(world: &mut World, operation: &Operation) -> usize {
    let call = world.call(&operation.call(), None);
    if let Err(error) = call.result {
        panic!("{}", error.report());
    }
    world
        .gate
        .take_responses()
        .values()
        .filter_map(|sizes| sizes.iter().max())
        .sum()
}

/// Returns how often the last call has downloaded the large value.
fn downloads(world: &World) -> usize {
    let sizes = world.gate.take_responses().into_values().flatten();
    sizes.filter(|size| *size >= LARGE_BYTES).count()
}

#[test]
fn a_wait_reads_a_large_subject_once() {
    let mut world = World::start(Subject::Shard, 1, 1);
    world.prepare(&row("", &[]));
    world.other.run(&format!(
        "agency.set(`Large`, #{{ text: `x`.repeat({LARGE_BYTES}), count: 0 }})"
    ));

    let counts_up = |limit| format!("|large| {{ agency::current().increment(`Large/count`); large.count >= {limit} }}");
    for wait in [
        format!("agency.wait_until(`Large`, {})", counts_up(5)),
        format!("assert(agency.watch(`Large`, {}))", counts_up(10)),
        "server.restart(); cluster.wait_until_healthy()".to_owned(),
        "let lost = shard.leader(); lost.kill(); assert::throws(|| lost.remove(#{ timeout: 15 }), `wait.timeout`)"
            .to_owned(),
    ] {
        drop(world.call(&wait, None).result.unwrap());
        assert_eq!(downloads(&world), 1, "{wait}");
    }
}

#[test]
fn a_collection_is_found_without_a_coordinator() {
    let mut world = World::start(Subject::Shard, 1, 1);
    world.prepare(&row("", &[]));
    world.other.run("cluster.partition([[`coordinator1`]])");

    // The coordinator does not learn of the new name.
    world
        .other
        .run("agency.set(`Plan/Collections/_system/${classic.collection_id}/name`, `renamed`)");
    world
        .caller
        .run("assert::throws(|| cluster.shards(`classic`, `_system`), `cluster.unknown_shard`)");
    world
        .caller
        .run("assert::equal(cluster.shards(`renamed`, `_system`)[0], classic)");

    world.other.run("cluster.find(`coordinator1`).suspend()");
    world
        .caller
        .run("assert::equal(cluster.shards(`orders`, `shop`, #{ timeout: 0.5 })[0], shard)");
}

/// Each event happens before each request of a mirror: around the first read, and while it catches up.
#[test]
fn a_mirror_equals_a_read_after_any_write_election_or_compaction() {
    let compact = Arc::new(|config: &mut AgentConfig| config.compaction = CompactionRule { step: 10, keep: 10 });
    let mut world = World::start_with(Subject::Keys, 3, 1, |settings| settings.configure_agent = compact);
    world.prepare(&row("", &[]));
    let agency: AgencyClient = world.caller.value("agency").cast();
    let reset =
        format!("agency.set(`Test`, #{{ own: #{{ text: `x`.repeat({BALLAST_BYTES}), list: [1] }}, other: 1 }})");
    let push = "agency.push(`Test/own/list`, 2)";

    for scope in [Scope::of(["Test/own"]), Scope::whole()] {
        for event in [
            push,
            &reset,
            "agency.set(`Test/own/a/b`, 1); agency.remove(`Test/own/a/b`); agency.set(`Test/own/.hidden`, 1)",
            "agency.remove(`Test`)",
            "agents::elect_new_leader(); agency.push(`Test/own/list`, 3)",
            "cluster.partition([[cluster.leader()]]); time::sleep(8); agency.push(`Test/own/list`, 4)",
            "for i in 0..40 { agency.push(`Test/own/list`, i); } time::sleep(2)",
        ] {
            for number in 0..4 {
                world.other.run("cluster.heal(); agents::wait_until_ready()");
                world.other.run(&reset);
                let other = world.other.clone();
                let code = event.to_owned();
                let interception = Interception {
                    number,
                    handle: Box::new(move |exchange| {
                        other.run(&code);
                        exchange.send()
                    }),
                };

                let mut mirror = Mirror::default();
                world.gate.observe(Some(interception), || {
                    mirror.read(&agency, &scope).unwrap();
                    world.other.run(push);
                    mirror.read(&agency, &scope).unwrap();
                });
                let mirrored = mirror.read(&agency, &scope).unwrap();
                let read = Tree::new(agency.read_value(&scope.paths()).unwrap());
                assert!(mirrored == read, "{scope:?}, before request {number}: {event}");
            }
        }
    }
}
