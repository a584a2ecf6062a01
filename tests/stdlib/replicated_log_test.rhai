//! Replicated logs: M15, M40 to M47 and M49 to M52 (agency-manager.md).

import "agency_agents" as agents;
import "agency_manager" as am;
import "assert" as assert;
import "coordinator" as coordinator;
import "instance_manager" as im;
import "jobs" as jobs;
import "log_edits" as log_edits;
import "log_parts" as parts;
import "log_predicates" as log_predicates;
import "recovery" as recovery;
import "replicated_log" as replicated_log;
import "wait" as wait;

fn cluster() {
    #{ agents: 1, dbservers: 4, coordinators: 1 }
}

fn set_up_all() {
    let body = #{ name: "shop", options: #{ replicationVersion: "2" } };
    coordinator::result_of(am::current(), "POST", "/_api/database", #{ json: body, timeout: 60 });
}

fn tear_down_all() {
    coordinator::result_of(am::current(), "DELETE", "/_api/database/shop", #{ timeout: 60 });
}

fn config() {
    #{ writeConcern: 2, softWriteConcern: 2, waitForSync: false }
}

/// Log entries of the agency since `index` that write `key`.
fn entries(m, index, key) {
    m.agency.poll(index, 1).log.filter(|entry| `/arango/${key}` in entry.operations)
}

/// Writes to the agency and returns the next log index.
fn next_index(m) {
    m.agency.increment("Test/mark") + 1
}

/// Writes Plan and Current of a log in a database that neither servers nor the supervision use.
fn set_log(m, id, plan, current) {
    m.agency.set(`Plan/ReplicatedLogs/nowhere/${id}`, plan);
    m.agency.set(`Current/ReplicatedLogs/nowhere/${id}`, current);
}

fn local(term, state) {
    #{ term: term, state: state, snapshotAvailable: true }
}

fn test_m40_participants_have_all_three_flags() {
    let flags = #{ allowedInQuorum: true, allowedAsLeader: true, forced: false };
    assert::equal(parts::participants_for(["a"]), #{ a: flags });
    assert::equal(parts::participants_for(["a", "b"], #{ forced: true }).b.forced, true);
    assert::throws(|| parts::participants_for(["a"], #{ force: true }), "argument.invalid");
}

fn test_m41_create_writes_target_and_version_in_one_transaction() {
    let m = am::current();
    let index = next_index(m);
    let log = replicated_log::create(m, "shop", config(), #{ wait: "none" });

    let key = `Target/ReplicatedLogs/shop/${log.logId}`;
    let written = entries(m, index, key);
    assert::equal(written.len, 1);
    assert::equal(written[0].operations["/arango/Target/Version"], #{ op: "increment" });

    let target = written[0].operations[`/arango/${key}`]["new"];
    assert::equal(target, #{
        id: log.logId,
        config: config(),
        participants: parts::participants_for(log.servers),
        supervision: #{ maxActionsTraceLength: 20 },
        properties: #{ implementation: #{ "type": "black-hole", parameters: #{} } },
    });
    assert::equal(type_of(target.id), "i64");

    replicated_log::delete_target(m, "shop", log.logId, #{ wait_gone: true });
}

fn test_m42_create_returns_servers_leader_and_followers() {
    let m = am::current();
    for how in ["leader", "all"] {
        let log = replicated_log::create(m, "shop", config(), #{ wait: how });
        assert::equal(log.keys(), ["followers", "leader", "logId", "servers", "term"]);
        assert::equal(log.servers.len, 3);
        assert::is_true(log.leader in log.servers);
        let leader = log.leader;
        assert::equal(log.followers, log.servers.filter(|server| server != leader));
        assert::equal(replicated_log::leader_in_plan(m, "shop", log.logId).leader, log.leader);
        replicated_log::delete_target(m, "shop", log.logId, #{ wait_gone: true });
    }
}

fn test_m42_create_plan_only_returns_the_remaining_servers() {
    let m = am::current();
    let plan_config = #{ effectiveWriteConcern: 2, waitForSync: false };
    let log = replicated_log::create_plan_only(m, "shop", plan_config);
    assert::equal(log.servers.len, 3);
    assert::equal(log.term, 1);
    assert::equal(log.leader, log.servers[0]);

    let all = log.servers + log.remaining;
    all.sort();
    assert::equal(all, am::unwrap_at("Plan/DBServers", am::get_tree(m, "Plan/DBServers")).keys());

    let current = replicated_log::read_log(m, "shop", log.logId).current;
    for server in log.servers {
        assert::equal(current.localStatus[server].state, "ServiceOperational");
    }
    assert::equal(replicated_log::create_plan_only(m, "shop", plan_config, 2).servers.len, 2);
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

fn test_m45_established_pred_waits_through_an_election() {
    let m = am::current();
    let log = replicated_log::create(m, "shop", config());
    let established = log_predicates::established_pred(m, "shop", log.logId, (), log.servers);
    for round in 0..2 {
        let term = log_edits::trigger_election(m, "shop", log.logId);
        wait::wait_for(established);
        assert::is_true(replicated_log::leader_in_plan(m, "shop", log.logId).term >= term);
    }
    replicated_log::delete_target(m, "shop", log.logId, #{ wait_gone: true });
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

fn test_m47_participants_of_the_target_are_merged() {
    let m = am::current();
    let log = replicated_log::create(m, "shop", config());
    let spare = parts::able_servers(m).find(|server| !(server in log.servers));
    let leaving = log.followers[0];

    let index = next_index(m);
    let changes = #{};
    changes[leaving] = ();
    changes[spare] = #{ allowedAsLeader: false };
    log_edits::update_target_participants(m, "shop", log.logId, changes);

    let participants = replicated_log::read_log(m, "shop", log.logId).target.participants;
    let expected = parts::participants_for(log.servers.filter(|server| server != leaving));
    expected[spare] = #{ allowedAsLeader: false };
    assert::equal(participants, expected);

    let written = entries(m, index, `Target/ReplicatedLogs/shop/${log.logId}/participants`);
    assert::equal(written.len, 1);
    assert::equal(written[0].operations["/arango/Target/Version"], #{ op: "increment" });

    let flags = #{};
    flags[leaving] = ();
    flags[spare] = #{ allowedAsLeader: false, allowedInQuorum: true };
    wait::wait_for(log_predicates::participants_flags_pred(m, "shop", log.logId, flags));
    replicated_log::delete_target(m, "shop", log.logId, #{ wait_gone: true });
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

fn test_m52_too_few_servers_mean_that_nothing_is_written() {
    let m = am::current();
    let index = next_index(m);
    let plan_config = #{ effectiveWriteConcern: 2, waitForSync: false };

    for action in [
        || replicated_log::create(m, "shop", config(), #{ replication_factor: 5 }),
        || replicated_log::create_plan_only(m, "shop", plan_config, 5),
    ] {
        let error = assert::throws(action, "cluster.not_enough_servers");
        assert::equal(error.context.wanted, 5);
        assert::equal(error.context.available.len, 4);
    }

    let suspended = m.cluster.find("dbserver1");
    suspended.suspend();
    let on_all = #{ replication_factor: 4 };
    let error = assert::throws(|| replicated_log::create(m, "shop", config(), on_all), "cluster.not_enough_servers");
    suspended.resume();
    assert::is_false(suspended.id in error.context.available);

    let made = m.agency.poll(index, 0.1).log.filter(|entry| {
        entry.operations.keys().some(|key| key.starts_with("/arango/Target/ReplicatedLogs"))
    });
    assert::equal(made, []);
}

fn test_d70_the_leader_of_a_term_is_a_known_server() {
    let m = am::current();
    assert::throws(|| parts::term_spec(m, 1, ["PRMR-nobody"], "PRMR-nobody"), "health.unknown_server");
    assert::throws(|| parts::term_spec(m, 1, ["A"], "B"), "log.bad_spec");
}

fn test_d75_ids_of_logs_are_integers() {
    let m = am::current();
    assert::throws(|| replicated_log::read_log(m, "shop", "7"), "usage.log_id");
}

fn test_d76_a_log_that_does_not_come_up_is_removed() {
    let m = am::current();
    let options = #{ servers: ["PRMR-nobody"], cleanup: true, timeout: 0.5 };
    let error = assert::throws(|| replicated_log::create(m, "shop", config(), options), "wait.timeout");
    let id = error.context.log_id;
    assert::equal(type_of(id), "i64");
    wait::wait_for(log_predicates::gone_pred(m, "shop", id));
}

fn test_d76_nothing_is_written_when_an_option_is_wrong() {
    let m = am::current();
    let before = m.agency.get("Target/Version");
    for wrong in [
        #{ timeout: "1" }, #{ timeout: 0 }, #{ cleanup: "yes" }, #{ wait: "some" }, #{ replication_factor: "3" },
        #{ servers: "A" }, #{ servers: [] }, #{ servers: ["A", "A"] }, #{ servers: [1] }, #{ state_type: 5 },
    ] {
        assert::throws(|| replicated_log::create(m, "shop", config(), wrong), "argument.invalid");
    }
    assert::throws(|| replicated_log::create(m, "", config()), "argument.invalid");
    assert::equal(m.agency.get("Target/Version"), before);
}

fn test_m15_logs_are_made_and_watched_without_a_cluster() {
    let m = am::current();
    let alone = am::connect(agents::agents(m).map(|agent| agent.endpoint));
    let log = replicated_log::create(alone, "shop", config());
    let registered = m.agency.get("Plan/DBServers").keys();
    assert::is_true(log.servers.all(|server| server in registered));
    wait::wait_for(log_predicates::replicated_pred(alone, "shop", log.logId));

    let planned = replicated_log::create_plan_only(alone, "shop", #{ effectiveWriteConcern: 2, waitForSync: false });
    assert::equal(planned.remaining.len(), 1);

    for action in [
        || recovery::remove_server(alone, log.leader),
        || recovery::set_leader(alone, "shop", log.logId, log.leader),
        || recovery::unset_leader(alone, "shop", log.logId),
        || jobs::resign_leadership(alone, log.leader),
        || coordinator::send(alone, "GET", "/_api/version"),
        || im::suspend_and_wait_failed(alone, log.leader),
        || im::resume_and_wait_healthy(alone),
        || agents::has_more_running(alone),
    ] {
        assert::throws(action, "agency.no_cluster");
    }

    replicated_log::delete_target(alone, "shop", log.logId, #{ wait_gone: true });
}
