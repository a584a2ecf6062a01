//! Logs and collections whose entries in Plan are missing or incomplete: M43 to M46, M49 to M51, M62, M88, D88
//! (agency-manager.md).

import "agency_manager" as am;
import "assert" as assert;
import "log_edits" as log_edits;
import "log_predicates" as log_predicates;
import "recovery" as recovery;
import "replicated_log" as replicated_log;
import "testing" as testing;
import "wait" as wait;

/// Nothing else may read these entries: a single one can keep real DB-servers and coordinators from loading the Plan.
fn cluster() {
    #{ agents: 1, supervision: false }
}

/// Log entries of the agency since `index` that write `key`.
fn entries(m, index, key) {
    m.agency.poll(index, 1).log.filter(|entry| `/arango/${key}` in entry.operations)
}

/// Writes to the agency and returns the next log index.
fn next_index(m) {
    m.agency.increment("Test/mark") + 1
}

/// Writes Plan and Current of a log in the database `nowhere`.
fn set_log(m, id, plan, current) {
    m.agency.set(`Plan/ReplicatedLogs/nowhere/${id}`, plan);
    m.agency.set(`Current/ReplicatedLogs/nowhere/${id}`, current);
}

fn local(term, state) {
    #{ term: term, state: state, snapshotAvailable: true }
}

fn test_m43_ready_pred_returns_the_first_missing_part() {
    let m = am::current();
    let ready = log_predicates::ready_pred(m, "nowhere", 43, 2, ["A", "B"], "A");
    let check = |expected| assert::equal(ready.check.call(), expected);
    check.call("log nowhere/43: not in Plan");

    let term = #{ term: 2, leader: #{ serverId: "A", rebootId: 1 } };
    m.agency.set("Plan/ReplicatedLogs/nowhere/43", #{ id: 43, currentTerm: term });
    check.call("log nowhere/43: not in Current");

    set_log(m, 43, #{ id: 43 }, #{});
    check.call("log nowhere/43: no term in Plan");

    set_log(m, 43, #{ id: 43, currentTerm: term }, #{ localStatus: #{ A: local(2, "ServiceOperational") } });
    check.call("log nowhere/43: B has no local status");
    let both = |of_b| #{ localStatus: #{ A: local(2, "ServiceOperational"), B: of_b } };

    set_log(m, 43, #{ id: 43, currentTerm: term }, both.call(local(1, "ServiceOperational")));
    check.call("log nowhere/43: the term of B is 1, expected 2");
    set_log(m, 43, #{ id: 43, currentTerm: term }, both.call(local(2, "Connecting")));
    check.call("log nowhere/43: B is Connecting, expected ServiceOperational");

    let current = both.call(local(2, "ServiceOperational"));
    set_log(m, 43, #{ id: 43, currentTerm: term }, current);
    check.call("log nowhere/43: no leader in Current");

    current.leader = #{ serverId: "B", term: 2, leadershipEstablished: true };
    set_log(m, 43, #{ id: 43, currentTerm: term }, current);
    check.call("log nowhere/43: the leader in Current is B, expected A");

    current.leader = #{ serverId: "A", term: 1, leadershipEstablished: true };
    set_log(m, 43, #{ id: 43, currentTerm: term }, current);
    check.call("log nowhere/43: the term of leader A is 1, expected 2");

    current.leader = #{ serverId: "A", term: 2, leadershipEstablished: false };
    set_log(m, 43, #{ id: 43, currentTerm: term }, current);
    check.call("log nowhere/43: leader A is not established in term 2");

    current.leader.leadershipEstablished = true;
    set_log(m, 43, #{ id: 43, currentTerm: term }, current);
    check.call(true);
}

fn test_m43_a_failed_wait_contains_the_reason() {
    let m = am::current();
    let never = log_predicates::established_pred(m, "nowhere", 4711, (), []);
    let error = assert::throws(|| wait::wait_for(never, #{ timeout: 0.2 }), "wait.timeout");
    assert::equal(error.context.reason, "log nowhere/4711: not in Plan");
    assert::equal(error.context.label, "log nowhere/4711 has an established leader");
}

fn test_m44_ready_pred_expects_connecting_without_leader() {
    let m = am::current();
    let ready = log_predicates::ready_pred(m, "nowhere", 44, 1, ["A"]);
    let check = |expected| assert::equal(ready.check.call(), expected);

    set_log(m, 44, #{ id: 44, currentTerm: #{ term: 1 } }, #{ localStatus: #{ A: local(1, "Connecting") } });
    check.call(true);
    set_log(m, 44, #{ id: 44, currentTerm: #{ term: 1 } }, #{ localStatus: #{ A: local(1, "AcquiringSnapshot") } });
    check.call("log nowhere/44: A is AcquiringSnapshot, expected Connecting");

    let led = #{ term: 1, leader: #{ serverId: "A", rebootId: 1 } };
    set_log(m, 44, #{ id: 44, currentTerm: led }, #{ localStatus: #{ A: local(1, "Connecting") } });
    check.call("log nowhere/44: A is Connecting, expected ServiceOperational");

    set_log(m, 44, #{ id: 44, currentTerm: #{} }, #{ localStatus: #{ A: local(1, "ServiceOperational") } });
    check.call("log nowhere/44: no term in Plan");
}

fn test_m45_established_pred_follows_a_term_that_moves() {
    let m = am::current();
    let established = log_predicates::established_pred(m, "nowhere", 45, (), []);
    let plan = |term| #{ id: 45, currentTerm: #{ term: term, leader: #{ serverId: "A", rebootId: 1 } } };
    let current = |term| #{ leader: #{ serverId: "A", term: term, leadershipEstablished: true } };

    set_log(m, 45, plan.call(1), current.call(1));
    assert::equal(established.check.call(), true);
    set_log(m, 45, plan.call(2), current.call(1));
    assert::equal(established.check.call(), "log nowhere/45: the term of leader A is 1, expected 2");
    set_log(m, 45, plan.call(2), current.call(2));
    assert::equal(established.check.call(), true);

    let fixed = log_predicates::established_pred(m, "nowhere", 45, 3, []);
    assert::equal(fixed.check.call(), "log nowhere/45: the term of leader A is 2, expected 3");
}

fn test_m46_a_status_without_term_acknowledges_nothing() {
    let m = am::current();
    let term = #{ term: 1, leader: #{ serverId: "A", rebootId: 1 } };
    let silent = #{ state: "ServiceOperational", snapshotAvailable: true };
    set_log(m, 46, #{ id: 46, currentTerm: term }, #{ localStatus: #{ A: silent } });
    for predicate in [
        log_predicates::ready_pred(m, "nowhere", 46, 1, ["A"]),
        log_predicates::established_pred(m, "nowhere", 46, 1, ["A"]),
    ] {
        assert::equal(predicate.check.call(), "log nowhere/46: the term of A is none, expected 1");
    }

    let leader = #{ serverId: "A", leadershipEstablished: true };
    set_log(m, 46, #{ id: 46, currentTerm: term }, #{ leader: leader });
    let established = log_predicates::established_pred(m, "nowhere", 46, (), []);
    assert::equal(established.check.call(), "log nowhere/46: the term of leader A is none, expected 1");
}

fn test_m49_an_election_is_triggered_in_one_transaction() {
    let m = am::current();
    let term = #{ term: 4, leader: #{ serverId: "A", rebootId: 1 } };
    m.agency.set("Plan/ReplicatedLogs/nowhere/49", #{ id: 49, currentTerm: term });

    let index = next_index(m);
    assert::equal(log_edits::trigger_election(m, "nowhere", 49), 5);

    let key = "Plan/ReplicatedLogs/nowhere/49/currentTerm";
    let written = entries(m, index, `${key}/term`);
    assert::equal(written.len, 1);
    let changed_keys = [`/arango/${key}/leader`, `/arango/${key}/term`, "/arango/Plan/Version"];
    assert::equal(written[0].operations.keys(), changed_keys);
    assert::equal(m.agency.get(key), #{ term: 5 });
}

fn test_m49_nothing_is_written_for_a_missing_log() {
    let m = am::current();
    let index = next_index(m);

    for action in [
        || log_edits::trigger_election(m, "nowhere", 4949),
        || log_edits::set_plan_term(m, "nowhere", 4949, 3),
        || log_edits::set_plan_term_spec(m, "nowhere", 4949, #{ term: 3 }),
        || log_edits::set_plan_participants_config(m, "nowhere", 4949, #{ generation: 1, participants: #{} }),
        || log_edits::set_target_participants(m, "nowhere", 4949, #{}),
        || log_edits::update_target_participants(m, "nowhere", 4949, #{ A: #{} }),
        || log_edits::update_plan_participants(m, "nowhere", 4949, #{ A: #{} }),
    ] {
        let error = assert::throws(action, "log.not_found");
        assert::equal(error.context.log_id, 4949);
    }

    let written = m.agency.poll(index, 0.1).log;
    let touched = written.filter(|entry| entry.operations.keys().some(|key| key.contains("/4949")));
    assert::equal(touched, []);
}

fn test_m50_members_of_missing_parts_are_unit() {
    let m = am::current();
    m.agency.set("Plan/ReplicatedLogs/nowhere/50", #{ id: 50 });
    let log = replicated_log::read_log(m, "nowhere", 50);
    assert::equal(log, #{ target: (), plan: #{ id: 50 }, current: () });
}

fn test_m51_the_leader_of_the_plan_may_be_missing_in_three_ways() {
    let m = am::current();
    let cases = [[(), "plan"], [#{ id: 51 }, "term"], [#{ id: 51, currentTerm: #{ term: 1 } }, "leader"]];
    for example in cases {
        if example[0] != () {
            m.agency.set("Plan/ReplicatedLogs/nowhere/51", example[0]);
        }
        assert::equal(replicated_log::try_leader_in_plan(m, "nowhere", 51), ());
        let error = assert::throws(|| replicated_log::leader_in_plan(m, "nowhere", 51), "log.not_found");
        assert::equal(error.context.missing, example[1]);
    }

    let term = #{ term: 3, leader: #{ serverId: "A", rebootId: 2 } };
    m.agency.set("Plan/ReplicatedLogs/nowhere/51", #{ id: 51, currentTerm: term });
    let expected = #{ leader: "A", term: 3, rebootId: 2 };
    assert::equal(replicated_log::leader_in_plan(m, "nowhere", 51), expected);
    assert::equal(replicated_log::try_leader_in_plan(m, "nowhere", 51), expected);
    assert::throws(|| replicated_log::leader_in_target(m, "nowhere", 51), "log.not_found");
}

fn test_m62_shards_of_plain_collections_have_logs_of_their_number() {
    let m = am::current();
    m.agency.set("Plan/Collections/nowhere/20", #{ name: "c", shards: #{ s100: [], s21: [] } });
    assert::equal(recovery::shards_to_logs(m, "nowhere", "20"), #{ s21: 21, s100: 100 });
    assert::equal(recovery::shards_and_logs(m, "nowhere", "c").logs, [21, 100]);
}

fn test_m62_missing_parts_are_reported() {
    let m = am::current();
    assert::throws(|| recovery::shards_to_logs(m, "nowhere", "21"), "recovery.collection_not_found");

    m.agency.set("Plan/Collections/nowhere/22", #{ name: "d", groupId: 19, shardsR2: ["s1", "s2"] });
    assert::throws(|| recovery::shards_to_logs(m, "nowhere", "d"), "recovery.group_not_found");
    for sheaves in [
        [#{ replicatedLog: 30 }],
        [#{ replicatedLog: 30 }, #{}],
        [#{ replicatedLog: 30 }, #{ replicatedLog: "31" }],
    ] {
        m.agency.set("Plan/CollectionGroups/nowhere/19", #{ id: 19, shardSheaves: sheaves });
        assert::throws(|| recovery::shards_to_logs(m, "nowhere", "d"), "recovery.mapping_incomplete");
    }

    m.agency.set("Plan/Collections/nowhere/23", #{ name: "e", shards: #{ t1: [] } });
    assert::throws(|| recovery::shards_to_logs(m, "nowhere", "e"), "recovery.bad_shard_id");
    for shard in ["", "s", "4711", "s1a", "s-1", "x1", 5] {
        assert::throws(|| recovery::log_id_of_shard(shard), "recovery.bad_shard_id");
    }

    m.agency.remove("Plan/Collections/nowhere");
    m.agency.remove("Plan/CollectionGroups/nowhere");
}

fn test_d88_the_local_part_of_a_smart_edge_collection_is_looked_for_in_its_database() {
    let m = am::current();
    m.agency.set("Plan/CollectionGroups/smart/50", #{ id: 50, shardSheaves: [#{ replicatedLog: 52 }] });
    m.agency.set("Plan/Databases/smart", #{ id: "49", name: "smart", replicationVersion: "2" });
    m.agency.set("Plan/Collections/smart/51", #{
        id: "51", name: "edges", "type": 3, isSmart: true, numberOfShards: 0, shards: #{},
    });

    let error = assert::throws(|| recovery::recover_collection(m, "smart", "edges"), "recovery.collection_not_found");
    assert::equal(error.context.collection, "_local_edges");

    for part in ["Databases", "Collections", "CollectionGroups"] {
        m.agency.remove(`Plan/${part}/smart`);
    }
}

fn test_m88_leftovers_of_a_suite_are_counted() {
    let m = am::current();
    let a = m.agency;
    a.set("Target/ReplicatedLogs/shop/1", #{ id: 1 });
    let suite = #{ test_a: || {
        a.set("Target/ReplicatedLogs/shop/2", #{ id: 2 });
        a.set("Plan/Databases/shop", #{ name: "shop" });
        a.set("Plan/Collections/shop/9", #{ name: "orders" });
    } };

    let result = testing::run_suite("x", suite, #{ checks: testing::isolation_checks(), m: m, note: false });
    for path in ["Target/ReplicatedLogs/shop", "Plan/Databases/shop", "Plan/Collections/shop"] {
        a.remove(path);
    }

    assert::equal(result.messages, [
        "agency: left behind: the replicated log shop/2",
        "collections: left behind: the collection shop/orders",
        "databases: left behind: the database shop",
    ]);
    assert::equal([result.status, result.failed], [false, 3]);
}
