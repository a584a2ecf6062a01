//! Logs, jobs and collections in states that a running cluster leaves at once, or never has (agency-manager.md).

import "<stdlib>/agency/support/specs" as specs;
import "arangosh/agency_mgr" as agencyMgr;

const LED_BY_A = #{ term: 2, leader: #{ serverId: "A", rebootId: 1 } };
const WORKING = #{ term: 2, state: "ServiceOperational" };

/// Nothing else may read these entries: a single one can keep real DB-servers and coordinators from loading the Plan.
fn cluster() { #{ agents: 1, supervision: false } }

fn set_up() {
    let config = #{ effectiveWriteConcern: 2, waitForSync: false };
    put("Plan/Databases/shop", #{ name: "shop", replicationVersion: "2" });
    put("Plan/ReplicatedLogs/shop/7", #{
        id: 7,
        currentTerm: global::LED_BY_A,
        participantsConfig: #{ generation: 1, config: config, participants: specs::participants(["A", "B"]) },
        properties: #{ implementation: #{ type: "black-hole" } },
    });
}

fn tear_down() {
    for part in ["Target", "Plan", "Current"] {
        for section in ["Databases", "Collections", "CollectionGroups", "ReplicatedLogs"] {
            agency::current().remove(`${part}/${section}/shop`);
        }
    }
}

fn put(path, value) { agency::current().set(path, value); }

fn report(path, value) { put(`Current/ReplicatedLogs/shop/7/${path}`, value); }

fn plan_term(term) { put("Plan/ReplicatedLogs/shop/7/currentTerm", term); }

/// Plans a collection with the shard s9, whose log is 7.
fn plan_collection(name, servers) {
    put("Plan/CollectionGroups/shop/6", #{ id: 6, shardSheaves: [#{ replicatedLog: 7 }] });
    put("Plan/Collections/shop/8", #{ name: name, groupId: 6, shardsR2: ["s9"], shards: #{ s9: servers } });
}

fn the_log() { logs::get(7, #{ database: "shop" }) }

fn assert_missing(check, reason) { assert::equal(check.call().message, `log shop/7: ${reason}`); }

/// Spec: M43, M46, MD65
fn test_the_first_missing_thing_is_reported() {
    let is_ready = agencyMgr::replicatedLogIsReady("shop", 7, 2, ["A"], "A");
    assert_missing(is_ready, "it is not in Current");

    for step in [
        ["localStatus", #{}, "A has not reported yet"],
        ["localStatus/A", #{ state: "Connecting" }, "A has not reached term 2"],
        ["localStatus/A/term", "2", "A has not reached term 2"],
        ["localStatus/A/term", 2, "A is Connecting, not ServiceOperational"],
        ["localStatus/A", global::WORKING, "A is not the leader in Current"],
        ["leader", #{ serverId: "A", term: 2 }, "no leader is established in term 2"],
    ] {
        report(step[0], step[1]);
        assert_missing(is_ready, step[2]);
    }

    report("leader/leadershipEstablished", true);
    assert::equal(is_ready.call(), true);
}

/// Spec: M43
fn test_a_timeout_says_what_was_awaited_and_seen() {
    let error = assert::throws(|| the_log().wait_until_ready(#{ timeout: 0.2 }), "wait.timeout");
    assert::matches(error.message, "log shop/7 to be ready.*the leader A is not healthy");
}

/// Spec: M44, MD64
fn test_participants_only_connect_during_an_election() {
    let is_ready = agencyMgr::replicatedLogIsReady("shop", 7, 2, ["A"]);
    report("localStatus/A", #{ term: 2, state: "Connecting" });

    plan_term(#{ term: 2 });
    assert::equal(is_ready.call(), true);
    plan_term(#{});
    assert_missing(is_ready, "the Plan has no term");
}

/// Spec: M45
fn test_a_check_follows_the_planned_term() {
    let is_established = agencyMgr::replicatedLogLeaderEstablished("shop", 7, (), []);
    report("leader", #{ serverId: "A", term: 2, leadershipEstablished: true });
    assert::equal(is_established.call(), true);

    plan_term(global::LED_BY_A + #{ term: 3 });
    assert_missing(is_established, "no leader is established in term 3");
}

/// Spec: M48, MD61
fn test_an_edit_is_repeated_after_a_concurrent_one() {
    let plan = the_log().update_plan(|plan| {
        if plan.participantsConfig.generation == 1 {
            agencyMgr::replicatedLogUpdatePlanParticipantsConfigParticipants("shop", 7, #{ C: #{} });
        }
        plan.participantsConfig.generation += 1;
        plan
    });

    assert::equal(plan.participantsConfig.generation, 3);
    assert::equal(the_log().read().plan.participantsConfig.participants.keys(), ["A", "B", "C"]);
}

/// Spec: M49, M50, M51
fn test_an_election_begins_with_a_term_without_a_leader() {
    put("Target/ReplicatedLogs/shop/7", #{ id: 7 });
    put("Plan/Version", 1);
    let log = the_log();

    log.bump_term(#{ wait: false });

    assert::equal([log.read().plan.currentTerm, log.read().current], [#{ term: 3 }, ()]);
    assert::equal(agency::current().get("Plan/Version"), 2);
    assert::throws(|| log.leader(), "cluster.no_leader");
}

/// Spec: MD70, MD71, MD75
fn test_nothing_is_written_that_servers_cannot_read() {
    let log = the_log();
    let before = log.read();

    for change in [#{ id: 8 }, #{ properties: () }, #{ currentTerm: 3 }, #{ currentTerm: #{ term: 3, leader: "A" } }] {
        assert::throws(|| log.update_plan(|plan| plan + change), "log.bad_spec");
    }
    assert::throws(|| log.update_plan(|plan| ()), "log.bad_spec");
    assert::throws(|| log.update_target(|target| target), "log.not_found");
    assert::throws(|| agencyMgr::replicatedLogSetPlanTerm("shop", 7, "3"), "log.bad_spec");
    assert::throws(|| agencyMgr::triggerLeaderElection("shop", "seven"), "usage.log_id");
    assert::throws(|| agencyMgr::createTermSpecification(1, ["A"], "A"), "cluster.unknown_server");

    assert::equal(log.read(), before);
}

/// Spec: M66
fn test_a_failed_job_ends_the_wait() {
    put("Target/Failed/1", #{ type: "moveShard", reason: "no space" });
    let error = assert::throws(|| jobs::get(1).wait_until_finished(), "jobs.failed");
    assert::equal(error.message, "job 1 (moveShard) failed: no space");
    assert::throws(|| jobs::get(99), "jobs.not_found");
}

/// Spec: M66
fn test_a_finished_job_is_awaited_until_the_shard_follows_its_log() {
    put("Target/Finished/2", #{ type: "resignLeadership", server: "B" });
    plan_collection("orders", ["B", "A"]);
    let error = assert::throws(|| jobs::get(2).wait_until_finished(#{ timeout: 0.2 }), "wait.timeout");
    assert::equal(error.context.reason, "shard s9 does not list the servers of its log yet");

    plan_collection("orders", ["A", "B"]);
    jobs::get(2).wait_until_finished();
}

/// Spec: MD88
fn test_a_smart_edge_collection_has_the_logs_of_its_local_part() {
    put("Plan/Collections/shop/5", #{ name: "edges", isSmart: true, numberOfShards: 0, shards: #{} });
    plan_collection("_local_edges", ["A", "B"]);
    assert::equal(recovery::logs_of("edges", #{ database: "shop" }), [the_log()]);
}

/// Spec: M62, MD90
fn test_a_collection_of_replication_version_1_has_no_logs() {
    put("Plan/Databases/shop/replicationVersion", "1");
    put("Plan/Collections/shop/20", #{ name: "orders", shards: #{ s21: [], s100: [] } });

    assert::throws(|| recovery::recover("orders", #{ database: "shop" }), "log.unsupported");
    assert::equal(js::plain(agencyMgr::getShardsToLogsMapping("shop", "20")), #{ s21: 21, s100: 100 });
}
