//! The table of all operations of the agency manager.

use std::collections::BTreeSet;

use crate::operation::Exemption::{
    Cheap, Elections, Once, OtherCollections, OtherElements, OtherIds, OtherJobs, Ready, SameCall, SameDatabase, Slips,
    StoredType,
};
use crate::operation::{Code, Operation, Subject, row};
use crate::slips::ANY_VALUE;

/// These send no request, or are themselves the faults and the life cycle of a cluster.
#[rustfmt::skip]
const NOT_OPERATIONS: [(&str, &[&str]); 5] = [
    ("agency", &["connect", "current", "endpoints", "with_velocypack"]),
    ("agents", &["credentials_in"]),
    ("cluster", &[
        "adopt", "agency", "capabilities", "check_alive", "current", "cut", "delay", "heal", "launch",
        "lose_responses", "partition", "run_tool", "shutdown", "snapshot", "start_tool", "stop_tool", "wait_tool",
    ]),
    ("nemesis", &["run", "schedule"]),
    ("server", &["expect_down", "kill", "log_tail", "power_off", "resume", "state", "status", "stop", "suspend"]),
];

const RAW: &str = "a raw request reports the first answer";
const PROTOCOL: &str = "the protocol's own calls send what they are given";
const BY_NAME: &str = "it replaces the value that it names";
const OWN_CONDITION: &str = "it waits for the caller's condition";
const ONE_OWNER: &str = "the processes of a cluster have one owner";
const WHOLE: &str = "its subject is the whole cluster";
const ALL_REPLICAS: &str = "only a search finds the shards and logs of a server";
const NEW_ID: &str = "an id is reserved by compare-and-swap";
const WHOLE_LIST: &str = "it requires the list whose element it returns";
const QUEUED_JOBS: &str = "only Target/ToDo as a whole shows that no further job is queued for the log";
const SAME_ROUND: &str = "only Target/ToDo as a whole shows that no other job will lock a server in the same round";
const OPEN_JOBS: &str = "only the open jobs as a whole show that no other server is being vacated";
const NO_OPEN_JOB: &str = "a cluster is healthy only without open jobs";
const CHECKED_AGAIN: &str = "both may queue the job, which the supervision checks again";

const COUNT_PATH: Code = r#""Test/own/count""#;
const LIST_PATH: Code = r#""Test/own/list""#;
const COUNT: Code = r#"agency.get("Test/own/count")"#;
const INCREMENT: Code = r#"[[#{ "Test/own/count": #{ op: "increment" } }]]"#;
const RETIRE_SPARE: [Code; 2] = ["fixture::remove_unused(spare)", "fixture::clean_out_unused(spare)"];

pub(crate) fn operations() -> Vec<Operation> {
    let groups = [
        (Subject::Keys, reads_of_keys()),
        (Subject::Keys, writes_of_keys()),
        (Subject::Keys, transactions()),
        (Subject::Keys, agents()),
        (Subject::Log, reads_of_logs()),
        (Subject::Log, changes_of_logs()),
        (Subject::Shard, shards()),
        (Subject::Job, jobs()),
        (Subject::Servers, servers()),
        (Subject::Servers, procedures()),
    ];

    let mut operations = Vec::new();
    for (subject, rows) in groups {
        for mut operation in rows {
            operation.subject = subject;
            operations.push(operation);
        }
    }
    operations
}

fn reads_of_keys() -> Vec<Operation> {
    vec![
        row("agency::get", &[COUNT_PATH]).compare_result(),
        row("agency::read", &[COUNT_PATH]).compare_result(),
        row("agency::tree", &[COUNT_PATH]).compare_result(),
        row("agency::read_tree", &[COUNT_PATH]).compare_result(),
        row("agency::select", &[r#""Test/own/*""#]).compare_result(),
        row("agency::exists", &[COUNT_PATH]).compare_result(),
        row("agency::inquire", &[r#""id""#]),
        row("agency::preview", &[INCREMENT]).compare_result(),
        row("agency::poll", &["0"]).exempt(Cheap, WHOLE),
        row("agency::always", &[COUNT_PATH, "|value| true", "|| ()"]).exempt(Cheap, WHOLE),
        row("agency::watch", &[COUNT_PATH, "|value| true"]).compare_result(),
        row("agency::wait_until", &[COUNT_PATH, "|value| true"])
            .compare_result()
            .exempt(Ready, OWN_CONDITION),
    ]
}

fn writes_of_keys() -> Vec<Operation> {
    let grows = r#"agency.get("Test/own/list").len()"#;
    let shrinks = r#"-agency.get("Test/own/list").len()"#;
    let push = r#"agency.push("Test/own/list", 9)"#;
    vec![
        row("agency::set", &[COUNT_PATH, "1"])
            .exempt(StoredType, BY_NAME)
            .effect(COUNT)
            .accepts("1", ANY_VALUE),
        row("agency::remove", &[COUNT_PATH])
            .exempt(StoredType, BY_NAME)
            .effect(r#"!agency.exists("Test/own/count")"#),
        row("agency::increment", &[COUNT_PATH, "1"])
            .effect(COUNT)
            .compare_result()
            .accepts("1", &["()"]),
        row("agency::cas", &[COUNT_PATH, "0", "1"])
            .effect(COUNT)
            .compare_result()
            .accepts("1", ANY_VALUE),
        row("agency::update", &[COUNT_PATH, "|count| (count ?? 0) + 1"])
            .exempt(StoredType, BY_NAME)
            .effect(COUNT)
            .compare_result(),
        row(
            "agency::update",
            &[r#""Test/own""#, "|own| #{ count: (own?.count ?? 0) + 1 }"],
        )
        .exempt(StoredType, BY_NAME)
        .exempt(OtherElements, "the list is a part of its value")
        .effect(COUNT),
        row("agency::push", &[LIST_PATH, "4"])
            .effect(grows)
            .accepts("4", ANY_VALUE),
        row("agency::prepend", &[LIST_PATH, "0"])
            .effect(grows)
            .accepts("0", ANY_VALUE),
        row("agency::pop", &[LIST_PATH])
            .exempt(OtherElements, WHOLE_LIST)
            .effect(shrinks)
            .compare_result()
            .rival(push),
        row("agency::shift", &[LIST_PATH])
            .exempt(OtherElements, WHOLE_LIST)
            .effect(shrinks)
            .compare_result()
            .rival(push),
        row("agency::erase", &[LIST_PATH, "2"]).effect(shrinks),
        row("agency::replace", &[LIST_PATH, "1", "2"])
            .effect(r#"agency.get("Test/own/list")[0]"#)
            .accepts("2", ANY_VALUE),
        row("agency::unique_id", &["1"])
            .exempt(OtherIds, NEW_ID)
            .effect(r#"agency.get("Sync/LatestID")"#)
            .accepts("1", &["()"]),
    ]
}

fn transactions() -> Vec<Operation> {
    let batch = "fixture::increments(260)";
    let batches = r#"agency.get("Test/own/count") / 260.0"#;
    let change = r#"#{ "Test/own/count": #{ op: "increment" } }"#;
    let condition = r#"#{ "Test/own/holders": #{} }"#;
    let bump = r#"["Test/own/Version"]"#;
    vec![
        row("agency::write", &[INCREMENT]).effect(COUNT).exempt(Slips, PROTOCOL),
        row("agency::write", &[batch]).effect(batches).exempt(Slips, PROTOCOL),
        row("agency::write", &[batch])
            .on("agency::connect(#{ endpoints: follower.url })")
            .effect(batches)
            .exempt(Slips, PROTOCOL),
        row("agency::transact", &[INCREMENT])
            .effect(COUNT)
            .exempt(Slips, PROTOCOL),
        row("agency::transact", &[batch])
            .effect(batches)
            .exempt(Slips, PROTOCOL),
        row("agency::transient", &[INCREMENT])
            .effect(r#"agency.transient([["Test/own/count"]])[0]?.arango?.Test?.own?.count ?? 0"#)
            .exempt(Elections, "the transient store is lost with its leader")
            .exempt(Slips, PROTOCOL),
        row("agency::request", &[r#""GET""#, r#""/_api/agency/stores""#])
            .exempt(Cheap, WHOLE)
            .exempt(Once, RAW)
            .exempt(Slips, PROTOCOL),
        row("state::update", &[change])
            .option("preconditions", condition)
            .option("bump", bump)
            .effect(COUNT)
            .rival(r#"agency.set("Test/own/holders/rival", true)"#)
            .accepts(change, &["#{}"])
            .accepts(condition, &["#{}"])
            .accepts(bump, &["()", "[]"]),
    ]
}

fn agents() -> Vec<Operation> {
    let agents = &["leader", "follower"];
    let all_serve = "for agent in [leader, follower] { fixture::use_server(agent) }";
    vec![
        row("agency::config", &[]),
        row("agency::config", &["follower"]),
        row("agency::state", &[]).exempt(Cheap, WHOLE),
        row("agency::leader", &[]),
        row("agency::agents", &[]),
        row("agency::health", &[]),
        row("cluster::leader", &[]),
        row("cluster::configure_agents", &["#{ supervision_delay_add_follower: 0 }"]).local(),
        row("cluster::set_log_level", &[r#""agent""#, r#""agency""#, r#""info""#]).local(),
        row("agents::wait_until_ready", &[]).ready_for(all_serve, agents),
        row("agents::elect_new_leader", &[])
            .within(5.0)
            .ready_for(all_serve, agents)
            .deadlines(&[1.0, 2.5])
            .exempt(Elections, "it suspends the leader itself"),
        row("server::wait_until_healthy", &[])
            .on("follower")
            .ready_for("fixture::use_server(follower)", agents),
    ]
}

fn reads_of_logs() -> Vec<Operation> {
    let participants = &["log.leader()", "server"];
    vec![
        row("logs::all", &[]).exempt(SameDatabase, "it lists the logs of its database"),
        row("logs::get", &["log.id"]),
        row("log::read", &[]),
        row("log::term", &[]).compare_result(),
        row("log::leader", &[]).compare_result(),
        row("log::followers", &[]).compare_result(),
        row("log::participants", &[]).compare_result(),
        row("log::flags", &[r#""DBServer0002""#]).compare_result(),
        row("log::commit_failure", &[]),
        row("log::entry", &["1"]).compare_result(),
        row("log::wait_until", &["|state| true"]).exempt(Ready, OWN_CONDITION),
        row("log::wait_until_ready", &[])
            .within(2.0)
            .ready_for("log.append(1)", participants),
        row("log::wait_for_failover", &["spare"])
            .compare_result()
            .within(2.0)
            .ready_for("log.append(1)", participants),
        row("cluster::wait_until_healthy", &[])
            .within(2.0)
            .exempt(OtherJobs, NO_OPEN_JOB)
            .exempt(Cheap, WHOLE)
            .ready_for("log.append(1)", &["log.leader()"]),
    ]
}

fn changes_of_logs() -> Vec<Operation> {
    let [remove_spare, clean_out_spare] = RETIRE_SPARE;
    let remove_server = "log.remove_participant(server)";
    let remove_third = r#"log.remove_participant("dbserver3")"#;
    let longer_trace = "|target| { target.supervision.maxActionsTraceLength += 1; target }";
    let next_generation = "|plan| { plan.participantsConfig.generation += 1; plan }";
    let config = "#{ replicationFactor: 2 }";
    vec![
        row("logs::create", &[config])
            .within(3.0)
            .exempt(OtherIds, NEW_ID)
            .option("servers", "[server, spare]")
            .effect("fixture::targets().len()")
            .rival("fixture::drop_database()")
            .rival(remove_spare)
            .ready_for("result.append(1)", &["server"])
            .accepts(config, &["()", "#{}"])
            .accepts("[server, spare]", &["[]"]),
        row("log::drop", &[]).effect("-fixture::targets().len()"),
        row("log::append", &[r#""coin""#])
            .effect("fixture::coins_in(log)")
            .accepts(r#""coin""#, ANY_VALUE),
        row("log::add_participant", &["spare"])
            .within(3.0)
            .exempt(OtherJobs, QUEUED_JOBS)
            .effect("log.read().target.participants.len()")
            .rival(remove_spare)
            .rival(clean_out_spare),
        row("log::remove_participant", &["server"])
            .within(3.0)
            .exempt(OtherJobs, QUEUED_JOBS)
            .effect("-log.read().target.participants.len()")
            .rival(remove_third),
        row("log::set_flags", &["server", "#{ forced: true }"])
            .within(3.0)
            .exempt(OtherJobs, QUEUED_JOBS)
            .effect("log.read().target.participants[server.id].forced")
            .rival(remove_server)
            .ready_for("log.append(1)", &["log.leader()"]),
        row("log::set_leader", &["server"])
            .within(3.0)
            .exempt(OtherJobs, QUEUED_JOBS)
            .effect("log.read().target?.leader == server.id")
            .rival(r#"log.set_leader("dbserver3")"#)
            .ready_for("log.append(1)", &["log.leader()"])
            .accepts("server", &["()"]),
        row("log::update_target", &[longer_trace]).effect("log.read().target.supervision.maxActionsTraceLength"),
        row("log::update_plan", &[next_generation]).effect("log.read().plan.participantsConfig.generation"),
        row("log::bump_term", &[])
            .within(3.0)
            .before("log.set_leader((), #{ wait: false }); fixture::keep_plan(log)")
            .effect("fixture::elections_in(log)")
            .rival("fixture::write_plan_back()")
            .ensures("!fixture::has_former_term()")
            .ready_for("log.append(1)", &["server"]),
        row("logs::bump_terms", &["[log]"])
            .within(3.0)
            .before("log.set_leader((), #{ wait: false })")
            .effect("fixture::elections_in(log)")
            .ready_for("log.append(1)", &["server"]),
        row("log::reconfigure", &[])
            .exempt(OtherJobs, QUEUED_JOBS)
            .exempt(OtherIds, NEW_ID)
            .option("add", "[spare]")
            .before("servers::set_maintenance(true)")
            .effect("fixture::queued_jobs().len()")
            .rival(remove_spare),
        row("log::reconfigure", &[])
            .exempt(OtherJobs, QUEUED_JOBS)
            .exempt(OtherIds, NEW_ID)
            .option("remove", "[server]")
            .before("servers::set_maintenance(true)")
            .effect("fixture::queued_jobs().len()")
            .rival(r#"log.reconfigure(#{ remove: ["dbserver3"] })"#),
    ]
}

fn shards() -> Vec<Operation> {
    let orders = &[r#""orders""#, r#""shop""#];
    let replicas = &["shard.leader()", "shard.followers()[0]"];
    let classic_replicas = &["classic.leader()", "classic.followers()[0]"];
    vec![
        row("cluster::shard", &["shard.name"]).exempt(Cheap, "only a search finds a shard by its name alone"),
        row("cluster::shards", orders),
        row("cluster::diverged_shards", orders).compare_result(),
        row("shard::leader", &[]),
        row("shard::followers", &[]),
        row("shard::wait_until_in_sync", &[])
            .within(2.0)
            .ready_for("fixture::use_shard(shard)", replicas),
        row("shard::wait_until_in_sync", &[])
            .within(2.0)
            .on("classic")
            .ready_for("fixture::use_shard(classic)", classic_replicas),
        row("shard::wait_for_failover", &["spare"])
            .within(2.0)
            .ready_for("fixture::use_shard(shard)", replicas),
        row("shard::wait_for_failover", &["classic_spare"])
            .within(2.0)
            .on("classic")
            .ready_for("fixture::use_shard(classic)", classic_replicas),
        row("logs::of_shard", &["shard"]),
        row("recovery::logs_of", &[r#""orders""#]),
        row("recovery::recover", &[r#""orders""#])
            .within(3.0)
            .before("fixture::keep_plan(logs::of_shard(shard))")
            .effect("fixture::elections_in(logs::of_shard(shard))")
            .rival("fixture::write_plan_back()")
            .ensures("!fixture::has_former_term()")
            .ready_for("fixture::use_shard(shard)", replicas),
    ]
}

fn jobs() -> Vec<Operation> {
    let queued = "fixture::queued_jobs().len()";
    let another_resigns = "jobs::resign_leadership(shard.leader())";
    let [remove_spare, clean_out_spare] = RETIRE_SPARE;
    vec![
        row("jobs::all", &[]).exempt(Cheap, "it lists the finished jobs"),
        row("jobs::get", &["job.id"]),
        row("job::read", &[]),
        row("job::state", &[]).compare_result(),
        row("job::abort", &[])
            .option("wait", false)
            .effect("job.read()?.abort == true")
            .accepts("false", &["()", "true"]),
        row("job::abort", &[]).before("servers::set_maintenance(false); job.wait_until_finished()"),
        row("job::wait_until_finished", &[])
            .within(2.0)
            .before("servers::set_maintenance(false); job.wait_until_finished()")
            .exempt(Ready, "it reports the end of a job, which may have been long ago"),
        row("jobs::move_shard", &["shard"])
            .exempt(SameCall, CHECKED_AGAIN)
            .exempt(OtherIds, NEW_ID)
            .option("to", "spare")
            .effect(queued)
            .rival(clean_out_spare)
            .rival("fixture::drop_database()"),
        row("jobs::move_shard", &["sibling"])
            .exempt(SameCall, CHECKED_AGAIN)
            .exempt(OtherIds, NEW_ID)
            .option("to", "sibling_spare")
            .effect(queued),
        row("jobs::resign_leadership", &["spare"])
            .exempt(OtherJobs, SAME_ROUND)
            .exempt(OtherIds, NEW_ID)
            .exempt(Cheap, ALL_REPLICAS)
            .effect(queued)
            .rival(remove_spare)
            .rival(another_resigns),
        row("jobs::clean_out", &["spare"])
            .exempt(OtherJobs, OPEN_JOBS)
            .exempt(OtherIds, NEW_ID)
            .exempt(Cheap, ALL_REPLICAS)
            .effect(queued)
            .rival(remove_spare)
            .rival(another_resigns),
    ]
}

fn servers() -> Vec<Operation> {
    let point = r#""SynchronizeShard::disable""#;
    let use_server = "fixture::use_server(server)";
    let use_coordinator = "fixture::use_server(coordinator)";
    vec![
        row("cluster::servers", &[]).local(),
        row("cluster::find", &[r#""DBServer0002""#]),
        row("cluster::search_logs", &[r#""FATAL""#]).local(),
        row("server::health", &[]),
        row("server::metric", &[r#""arangodb_shards_out_of_sync""#]).local(),
        row("server::reboot_id", &[]),
        row("server::request", &[r#""GET""#, r#""/_api/version""#])
            .local()
            .exempt(Once, RAW)
            .exempt(Slips, PROTOCOL),
        row("server::supports_fail_points", &[]).local(),
        row("server::fail_points", &[]).local(),
        row("server::fail_at", &[point])
            .effect("server.fail_points().len()")
            .local(),
        row("server::clear_fail_at", &[point])
            .before(r#"server.fail_at("SynchronizeShard::disable")"#)
            .effect("-server.fail_points().len()")
            .local(),
        row("server::bump_reboot_id", &[]).effect("server.reboot_id()"),
        row("server::wait_until_healthy", &[])
            .within(2.0)
            .ready_for(use_server, &["server"]),
        row("server::wait_until_healthy", &[])
            .within(2.0)
            .on("coordinator")
            .ready_for(use_coordinator, &["coordinator"]),
        row("server::wait_until_failed", &[])
            .within(12.0)
            .before("server.suspend()")
            .exempt(Ready, "it waits for the opposite"),
        row("server::restart", &[])
            .effect("server.reboot_id()")
            .ready_for(use_server, &["server"]),
        row("server::restart", &[])
            .on("coordinator")
            .effect("coordinator.reboot_id()")
            .ready_for(use_coordinator, &["coordinator"]),
        row("server::remove", &[])
            .exempt(
                OtherCollections,
                "only the version of the Plan shows that no new shard is on it",
            )
            .exempt(Cheap, ALL_REPLICAS)
            .on("newest")
            .before("let added = cluster.add_dbserver(); added.kill(); added.wait_until_failed()")
            .effect(r#"-agency.get("Plan/DBServers").len()"#),
    ]
}

fn procedures() -> Vec<Operation> {
    let use_all = "for server in cluster.servers() { fixture::use_server(server) }";
    let use_result = "for server in [result].flat() { fixture::use_server(server) }";
    vec![
        row("cluster::wait_until_healthy", &[])
            .within(2.0)
            .exempt(OtherJobs, NO_OPEN_JOB)
            .exempt(Cheap, WHOLE)
            .ready_for(use_all, &["server", "coordinator", "cluster.leader()"]),
        row("cluster::wait_until_healthy", &[])
            .within(2.0)
            .option("servers", "[server, coordinator]")
            .ready_for("fixture::use_server(coordinator)", &["coordinator"]),
        row("servers::set_maintenance", &["true"])
            .within(2.0)
            .effect(r#"agency.exists("Supervision/Maintenance")"#)
            .rival("servers::set_maintenance(false)"),
        row("servers::rolling_restart", &[])
            .within(15.0)
            .exempt(OtherJobs, NO_OPEN_JOB)
            .exempt(OtherIds, NEW_ID)
            .exempt(Cheap, WHOLE)
            .option("roles", r#"["dbserver"]"#)
            .effect("server.reboot_id()")
            .rival("servers::set_maintenance(true)")
            .ready_for(use_result, &["server"])
            .deadlines(&[3.0, 4.0, 5.0, 8.0, 10.0])
            .exempt(SameCall, ONE_OWNER),
        row("servers::rolling_restart", &[])
            .within(15.0)
            .exempt(OtherJobs, NO_OPEN_JOB)
            .exempt(OtherIds, NEW_ID)
            .exempt(Cheap, WHOLE)
            .option("roles", r#"["agent", "coordinator"]"#)
            .effect("coordinator.reboot_id()")
            .deadlines(&[3.0, 5.0, 8.0])
            .exempt(Elections, "it restarts the leader itself")
            .exempt(SameCall, ONE_OWNER),
        row("servers::revive_all", &[])
            .within(2.0)
            .before("server.suspend()")
            .ready_for(use_result, &["coordinator"])
            .local(),
        row("cluster::add_dbserver", &[])
            .effect("cluster.servers().len()")
            .ready_for(use_result, &["server"]),
    ]
}

#[test]
fn every_public_operation_has_a_row() {
    let mut listed = BTreeSet::from_iter(operations().iter().map(|operation| operation.name.to_owned()));
    for (namespace, functions) in NOT_OPERATIONS {
        listed.extend(functions.iter().map(|function| format!("{namespace}::{function}")));
    }

    // Another test keeps this page equal to the public API.
    let prefixes = ["agency::", "agency/", "cluster::", "server::", "shard::"];
    let public: BTreeSet<String> = include_str!("../../docs/reference/names.md")
        .lines()
        .filter(|name| prefixes.iter().any(|prefix| name.starts_with(prefix)))
        .map(|name| name.rsplit('/').next().unwrap().to_owned())
        .collect();

    let difference = Vec::from_iter(public.symmetric_difference(&listed));
    assert!(
        difference.is_empty(),
        "only in the table or only in the API: {difference:?}"
    );
}

#[test]
fn every_wait_has_a_request_or_says_why_not() {
    for wait in operations()
        .iter()
        .filter(|operation| operation.name.contains("::wait_"))
    {
        assert!(!wait.victims.is_empty() || wait.is_exempt(Ready), "{}", wait.name);
    }
}
