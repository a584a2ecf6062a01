//! Recovery of collections and removal of servers: M62 to M64 (agency-manager.md).

import "agency_manager" as am;
import "assert" as assert;
import "coordinator" as coordinator;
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
    for database in [
        #{ name: "shop", options: #{ replicationVersion: "2" } },
        #{ name: "old", options: #{ replicationVersion: "1" } },
    ] {
        coordinator::result_of(am::current(), "POST", "/_api/database", #{ json: database, timeout: 60 });
    }
}

fn tear_down_all() {
    for database in ["shop", "old"] {
        coordinator::result_of(am::current(), "DELETE", `/_api/database/${database}`, #{ timeout: 60 });
    }
}

fn collection(database, name, shards) {
    let body = #{ name: name, numberOfShards: shards, replicationFactor: 3, writeConcern: 2 };
    coordinator::result_of(am::current(), "POST", `/_db/${database}/_api/collection`, #{ json: body, timeout: 60 })
}

fn test_m62_shards_of_a_group_have_the_logs_at_their_places() {
    let m = am::current();
    let made = collection("shop", "orders", 3);
    let entry = am::get_at(m, `Plan/Collections/shop/${made.id}`);
    let group = am::get_at(m, `Plan/CollectionGroups/shop/${entry.groupId}`);

    let logs = recovery::shards_to_logs(m, "shop", made.id);
    assert::equal(logs.len(), 3);
    for i in 0..3 {
        let log = logs[entry.shardsR2[i]];
        assert::equal(log, group.shardSheaves[i].replicatedLog);
        assert::equal(type_of(log), "i64");
    }

    let all = recovery::shards_and_logs(m, "shop", "orders");
    assert::equal(all.shards, entry.shardsR2);
    assert::equal(all.shards_to_logs, logs);
    assert::equal(all.logs, group.shardSheaves.map(|sheaf| sheaf.replicatedLog));
}

fn test_m63_target_leaders_are_removed_before_the_first_election() {
    let m = am::current();
    collection("shop", "parts", 4);
    let logs = recovery::shards_and_logs(m, "shop", "parts").logs;
    let before = logs.map(|id| replicated_log::leader_in_plan(m, "shop", id).term);
    let index = m.agency.increment("Test/mark") + 1;

    let recovered = recovery::recover_collection(m, "shop", "parts");

    let entries = m.agency.poll(index, 1).log;
    let unset = entries.filter(|entry| entry.operations.keys().some(|key| {
        key.starts_with("/arango/Target/ReplicatedLogs/shop/") && key.ends_with("/leader")
    }));
    let elections = entries.filter(|entry| entry.operations.keys().some(|key| key.ends_with("/currentTerm/leader")));
    assert::equal(unset.len, 1);
    assert::equal(elections.len, 4);
    assert::is_true(unset[0].index < elections[0].index);
    assert::equal(unset[0].operations.len(), 5);

    assert::equal(recovered.len(), 4);
    for i in 0..4 {
        let result = recovered[logs[i].to_string()];
        assert::equal(result.old_term, before[i]);
        assert::is_true(result.new_term > result.old_term);
        let leader = replicated_log::leader_in_plan(m, "shop", logs[i]);
        assert::is_true(leader.term >= result.new_term);
        assert::equal(replicated_log::leader_in_target(m, "shop", logs[i]), ());
    }
}

fn test_d90_collections_without_logs_are_rejected() {
    let m = am::current();
    collection("old", "orders", 2);
    let index = m.agency.increment("Test/mark") + 1;

    let error = assert::throws(|| recovery::recover_collection(m, "old", "orders"), "recovery.not_replicated_by_logs");
    assert::equal(error.context.collection, "orders");

    let entries = m.agency.poll(index, 0.1).log;
    let touched = entries.filter(|entry| entry.operations.keys().some(|key| key.contains("/ReplicatedLogs/old")));
    assert::equal(touched, []);
}

fn test_d92_leaders_are_set_and_unset_through_a_coordinator() {
    let m = am::current();
    let log = replicated_log::create(m, "shop", #{ writeConcern: 2, waitForSync: false });
    let next = log.followers[0];

    assert::equal(recovery::set_leader(m, "shop", log.logId, m.cluster.find(next).short_name), #{});
    wait::wait_for(log_predicates::leader_plan_is_pred(m, "shop", log.logId, next));
    assert::equal(replicated_log::leader_in_target(m, "shop", log.logId), next);

    assert::equal(recovery::unset_leader(m, "shop", log.logId), #{});
    wait::wait_for(log_predicates::leader_target_is_pred(m, "shop", log.logId, ()));

    assert::throws(|| recovery::set_leader(m, "shop", log.logId, "PRMR-nobody"), "agency.precondition_failed");
    replicated_log::delete_target(m, "shop", log.logId, #{ wait_gone: true });
}

fn test_m64_a_server_that_the_agency_does_not_know_is_gone() {
    let m = am::current();
    assert::equal(recovery::remove_server(m, "PRMR-nobody"), "already_gone");
}
