//! Law 6, *a healthy cluster is not kept waiting*: the work of others on other collections, logs and jobs never makes
//! an operation start over, and a call returns soon after its result is true.
//!
//! This law has one case for each row, so `cargo test` checks all of them.

use std::sync::Arc;
use std::sync::atomic::{AtomicUsize, Ordering};

use agencysh::Permissions;

use crate::gate::{Exchange, Interception};
use crate::once::outcome;
use crate::operation::{Exemption, Operation, Subject, row};
use crate::runner::Law;
use crate::world::{Call, Client, World};

/// The simulated time of a call that waits for nothing.
const DEFAULT_SECONDS: f64 = 1.0;

/// The kinds of work of the other client, as `fixture::work` names them.
const WORK: [(Exemption, &str); 4] = [
    (Exemption::OtherCollections, "collections"),
    (Exemption::OtherJobs, "jobs"),
    (Exemption::OtherIds, "ids"),
    (Exemption::OtherElements, "elements"),
];

#[test]
fn a_healthy_cluster_is_not_kept_waiting() {
    let law = Law {
        test: "progress::",
        agents: 3,
        sampled_in_full: &[],
        sample_step: 1,
        cases,
        check,
    };
    law.check_table();
}

fn cases(_: &mut World, operation: &Operation) -> Vec<Vec<&'static str>> {
    let work = WORK.into_iter().filter(|(part, _)| !operation.is_exempt(*part));
    vec![work.map(|(_, name)| name).collect()]
}

fn check(world: &mut World, operation: &Operation, work: &Vec<&'static str>) {
    world.prepare(operation);
    world.gate.conflicts.store(0, Ordering::Relaxed);
    let call = call_beside(world, &operation.call(), &format!("fixture::work({work:?})"));
    world.other.run("fixture::end_work()");

    assert_within(&call, operation.max_seconds.unwrap_or(DEFAULT_SECONDS));
    // A write also fails its precondition if the agency has a new leader.
    if !operation.is_exempt(Exemption::Elections) {
        assert_eq!(world.gate.conflicts.load(Ordering::Relaxed), 0, "it has started over");
    }
}

/// Runs a call while the other client does some `work` before each of its requests.
fn call_beside(world: &mut World, code: &str, work: &str) -> Call {
    let other = world.other.clone();
    let work = work.to_owned();
    *world.gate.before_each.lock().unwrap() = Some(Arc::new(move || other.run(&work)));
    let call = world.call(code, None);
    *world.gate.before_each.lock().unwrap() = None;
    call
}

#[track_caller]
fn assert_within(call: &Call, seconds: f64) {
    if let Err(error) = &call.result {
        panic!("{}", error.report());
    }
    assert!(
        call.duration.as_secs_f64() <= seconds,
        "it has taken {:?}",
        call.duration
    );
}

fn prepared(subject: Subject, agents: usize) -> World {
    let mut world = World::start(subject, agents, agencysh_test_setup::seed());
    world.prepare(&row("", &[]));
    world
}

#[test]
fn many_subjects_share_one_wait() {
    let mut world = prepared(Subject::Shard, 1);
    world
        .other
        .run("db::create(`wide`, #{ numberOfShards: 32, replicationFactor: 3 })");
    let work = "fixture::work([`collections`])";
    assert_within(&call_beside(&mut world, "recovery::recover(`wide`)", work), 5.0);
    assert_within(&call_beside(&mut world, "cluster.wait_until_healthy()", work), 2.0);

    world
        .other
        .run("for server in cluster.servers(`dbserver`) { server.suspend(); }");
    assert_within(&call_beside(&mut world, "servers::revive_all()", work), 2.0);
}

#[test]
fn a_change_that_a_quorum_has_committed_needs_no_heartbeats() {
    let mut world = prepared(Subject::Log, 3);
    for change in [
        "logs::create()",
        "logs::create(#{}, #{ plan_only: true })",
        "log.bump_term()",
        "log.set_flags(log.followers()[0], #{ forced: true })",
        "log.set_leader(log.followers()[0])",
        "log.add_participant(spare)",
    ] {
        // Two heartbeats of a server are a second apart, and the first pause for them is half of that.
        assert_within(&world.call(change, None), 0.49);
    }

    // The supervision looks for new jobs once a second.
    let job = "log.reconfigure(#{ leader: log.followers()[0] }).wait_until_finished()";
    assert_within(&world.call(job, None), 1.49);
}

#[test]
fn a_shard_can_move_as_soon_as_its_servers_have_changed() {
    let world = prepared(Subject::Shard, 1);
    world.caller.run(
        "for round in 0..4 {
            logs::of_shard(shard).set_leader(shard.followers()[0]);
            jobs::move_shard(shard, #{ to: shard.followers()[0] }).wait_until_finished();
            let follower = shard.followers()[0];
            jobs::move_shard(shard, #{ from: follower, to: spare }).wait_until_finished();
            jobs::move_shard(shard, #{ from: spare, to: follower }).wait_until_finished();
        }",
    );
}

#[test]
fn a_call_that_changes_nothing_still_needs_heartbeats() {
    let world = prepared(Subject::Log, 1);
    world.caller.run("log.set_leader(log.leader())");
    // Unlike a suspension, this is not known to the caller.
    world.other.run("cluster.partition([[log.leader()]])");
    for call in [
        "log.set_leader(log.leader(), #{ timeout: 1 })",
        "log.wait_until_ready(#{ timeout: 1 })",
    ] {
        world.caller.run(&format!("assert::throws(|| {call}, `wait.timeout`)"));
    }
}

#[test]
fn a_job_starts_while_an_application_creates_collections_in_its_database() {
    let mut world = prepared(Subject::Shard, 1);
    world.gate.conflicts.store(0, Ordering::Relaxed);
    for start in [
        "jobs::move_shard(shard, #{ to: spare })",
        "jobs::resign_leadership(shard.leader())",
    ] {
        let call = call_beside(&mut world, start, "db::create(`c${random::alphanumeric(9)}`)");
        world.caller.variables.insert("job".into(), call.result.unwrap());
        world.caller.run("job.wait_until_finished()");
    }
    assert_eq!(world.gate.conflicts.load(Ordering::Relaxed), 0);
}

#[test]
fn a_clean_out_reads_only_the_queue_again_if_other_kinds_of_job_have_changed_it() {
    let mut world = prepared(Subject::Job, 1);
    let clean_out = row("jobs::clean_out", &["spare"]).effect("0");
    let undisturbed = world.requests_of(&clean_out);

    world.prepare(&clean_out);
    let other = world.other.clone();
    let interception = Interception {
        number: undisturbed.iter().rposition(|request| request.is_write).unwrap(),
        handle: Box::new(move |exchange: Exchange| {
            other.run("fixture::work([`jobs`])");
            exchange.send()
        }),
    };
    let call = world.call(&clean_out.call(), Some(interception));
    assert_within(&call, DEFAULT_SECONDS);

    // A new decision would ask for the time again.
    let responses = world.gate.take_responses();
    let times = responses.iter().filter(|((path, _), _)| path == "/_admin/time");
    assert_eq!(times.map(|(_, sizes)| sizes.len()).sum::<usize>(), 1);
    assert_eq!(call.requests.iter().filter(|request| request.is_write).count(), 3);
}

#[test]
fn a_timeout_by_conflicts_names_the_path() {
    let mut world = prepared(Subject::Log, 1);
    let toggle = "state::update(#{ \"Supervision/Maintenance\": `2001-01-01T00:00:00Z${time::now()}` })";
    for (code, work, path) in [
        (
            "log.set_leader(server, #{ timeout: 9 })",
            "fixture::work([`jobs`])",
            "Target/ToDo",
        ),
        (
            "logs::create(#{}, #{ timeout: 9 })",
            "fixture::work([`ids`])",
            "Sync/LatestID",
        ),
        (
            "servers::set_maintenance(true, #{ timeout: 9 })",
            toggle,
            "Supervision/Maintenance",
        ),
    ] {
        let error = call_beside(&mut world, code, work).result.unwrap_err();
        assert!(error.message().contains(path), "{}", error.report());
        assert!(
            matches!(outcome(&error), Some("unchanged" | "unknown")),
            "{}",
            error.report()
        );
    }
}

#[test]
fn reads_and_waits_leave_a_suspended_leader_soon_after_the_election() {
    let mut world = prepared(Subject::Keys, 3);
    for code in [
        "agency.get(`Test`)",
        "assert(cluster.leader() != leader)",
        "follower.wait_until_healthy()",
    ] {
        world.other.run("fixture::end_faults(); agents::wait_until_ready()");
        world.prepare(&row("", &[]));
        world.other.run("leader.suspend()");
        // An election takes up to 2 s.
        assert_within(&world.call(code, None), 4.0);
    }
}

/// The former leader still holds the first attempt when it resumes: during the inquiry, or after the call.
#[test]
fn a_write_leaves_a_suspended_leader_soon_after_the_election_and_is_applied_once() {
    let mut world = prepared(Subject::Keys, 3);
    for (code, expected) in [
        ("agency.increment(`Test/own/count`)", 1),
        ("agency.write(fixture::increments(3))", 3),
        ("agency.transact(fixture::increments(1))", 1),
    ] {
        for number in 3..=8 {
            world.needs_reset = true;
            world.prepare(&row("", &[]));
            world.other.run("leader.suspend()");
            let other = world.other.clone();
            let handle = Box::new(move |exchange: Exchange| {
                other.run("leader.resume()");
                exchange.send()
            });
            assert_within(&world.call(code, Some(Interception { number, handle })), 4.0);

            world.other.run("fixture::end_faults(); agents::wait_until_ready()");
            let count = world.other.value("agency.get(`Test/own/count`)").as_int();
            assert_eq!(count, Ok(expected), "{code}, resumed before request {number}");
        }
    }
}

#[test]
fn a_wait_for_agents_commits_one_entry_and_leaves_the_tree_as_it_is() {
    prepared(Subject::Keys, 3).caller.run(
        "let tree = agency.read(`/`);
        let index = agency.config().commitIndex;
        agents::wait_until_ready();
        js::require(`arangosh/agency_mgr`).detectAgencyAlive();
        assert::equal([agency.read(`/`), agency.config().commitIndex], [tree, index + 1]);",
    );
}

#[test]
fn a_wait_that_may_not_write_takes_the_agreement_of_the_agents() {
    let mut world = prepared(Subject::Keys, 3);
    world.caller = Client::with_permissions(world.cluster.clone(), 1, Permissions::all().read_only());
    let commit_index = |world: &World| world.other.value("agency.config().commitIndex").as_int();

    let before = commit_index(&world);
    assert_within(&world.call("agents::wait_until_ready()", None), 1.0);
    assert_eq!(commit_index(&world), before);

    world.other.run("follower.suspend()");
    let call = world.call("agents::wait_until_ready(#{ timeout: 9 })", None);
    let name = world.other.value("follower.name").to_string();
    assert!(call.result.unwrap_err().message().contains(&name));
}

#[test]
fn a_read_that_is_lost_on_its_way_to_a_confirmed_leader_is_sent_again_near_its_timeout() {
    let mut world = prepared(Subject::Keys, 3);
    let silent = world.other.value("follower.suspend(); follower.url").to_string();
    *world.gate.diversion.lock().unwrap() = Some(silent.parse().unwrap());

    let call = world.call("agency.get(`Test`, #{ timeout: 100 })", None);
    assert_within(&call, 92.0);
    assert!(call.duration.as_secs() >= 89, "{:?}", call.duration);
}

#[test]
fn a_single_silent_agent_gets_a_read_twice() {
    let mut world = prepared(Subject::Servers, 1);
    world.other.run("cluster.leader().suspend()");
    let requests = Arc::new(AtomicUsize::new(0));
    let counted = Arc::clone(&requests);
    *world.gate.before_each.lock().unwrap() = Some(Arc::new(move || {
        counted.fetch_add(1, Ordering::Relaxed);
    }));

    assert!(world.call("agency.get(`Test`, #{ timeout: 30 })", None).result.is_err());
    assert_eq!(requests.load(Ordering::Relaxed), 2);
}
