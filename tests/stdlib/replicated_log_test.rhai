//! Replicated logs: M15, M40 to M42, M45, M47 and M52 (agency-manager.md).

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
import "testing" as testing;
import "wait" as wait;

testing::skip_without("replication2");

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
