// agencysh test scripts/scenarios/leader_recovery_test.rhai
//
// All logs of a collection get a new leader term, without loss of documents.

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
    #{ agents: 3, dbservers: 3, coordinators: 1, supervision_frequency: 0.5 }
}

fn set_up_all() {
    let m = am::current();
    make_database(m, "shop", "2");
    make_database(m, "old", "1");
}

fn tear_down_all() {
    for database in ["shop", "old"] {
        coordinator::result_of(am::current(), "DELETE", `/_api/database/${database}`, #{ timeout: 60 });
    }
}

fn set_up(name) {
    testing::mark_begin(am::current(), name);
}

fn tear_down(name) {
    let m = am::current();
    testing::mark_end(m, name);

    let mark = am::get_at(m, `Testing/${name}`);
    assert::is_true(mark.End >= mark.Begin);
    am::remove_at(m, `Testing/${name}`);
}

fn make_database(m, name, version) {
    let body = #{ name: name, options: #{ replicationVersion: version } };
    coordinator::result_of(m, "POST", "/_api/database", #{ json: body, timeout: 60 });
}

fn make_collection(m, database, name) {
    let body = #{ name: name, numberOfShards: 4, replicationFactor: 3, writeConcern: 2 };
    coordinator::result_of(m, "POST", `/_db/${database}/_api/collection`, #{ json: body, timeout: 60 });
}

/// Only real servers store documents.
fn insert_documents(m, first, count) {
    if !m.cluster.capabilities().collections {
        return;
    }

    let documents = [];
    for n in first..first + count {
        documents.push(#{ "_key": `k${n}`, n: n });
    }

    let options = #{ json: documents, timeout: 60 };
    let results = coordinator::result_of(m, "POST", "/_db/shop/_api/document/orders", options);
    assert::is_true(results.all(|result| result.error != true));
}

fn check_documents(m, count) {
    if m.cluster.capabilities().collections {
        let body = #{ query: "FOR o IN orders COLLECT WITH COUNT INTO n RETURN n" };
        let response = coordinator::result_of(m, "POST", "/_db/shop/_api/cursor", #{ json: body, timeout: 60 });
        assert::equal(response.result, [count]);
    }
}

/// Terms of logs: in Plan, and reported by the leader in Current. One read for each log.
fn terms(m, logs) {
    logs.map(|id| {
        let log = replicated_log::read_log(m, "shop", id);
        #{ planned: log.plan.currentTerm.term, reported: log.current.leader.term }
    })
}

fn check_recovered(m, logs, before, version, recovered) {
    let after = terms(m, logs);
    assert::equal(recovered.len(), logs.len());

    for i in 0..logs.len {
        let id = logs[i];
        assert::equal(type_of(id), "i64");
        assert::equal(replicated_log::leader_in_target(m, "shop", id), ());
        assert::is_true(after[i].planned > before[i].planned);
        assert::is_true(after[i].reported > before[i].reported);

        let result = recovered[id.to_string()];
        assert::equal(result.old_term, before[i].planned);
        assert::is_true(result.new_term > result.old_term);
        assert::equal(type_of(result.leader), "string");
        wait::wait_for(log_predicates::established_pred(m, "shop", id, result.new_term, []));
    }

    assert::is_true(am::get_at(m, "Plan/Version") >= version + logs.len());
}

fn test_z1_leaders_of_a_collection_recover() {
    let m = am::current();
    make_collection(m, "shop", "orders");
    insert_documents(m, 0, 100);
    let logs = recovery::shards_and_logs(m, "shop", "orders").logs;
    assert::equal(logs.len(), 4);

    // a second run increases the terms again
    for round in 1..=2 {
        let before = terms(m, logs);
        let version = am::get_at(m, "Plan/Version");
        let recovered = recovery::recover_collection(m, "shop", "orders");
        check_recovered(m, logs, before, version, recovered);
        insert_documents(m, round * 100, 100);
        check_documents(m, (round + 1) * 100);
    }
}

fn test_z1_a_collection_without_logs_is_rejected_before_any_write() {
    let m = am::current();
    make_collection(m, "old", "orders");
    let index = m.agency.increment("Test/mark") + 1;

    assert::throws(|| recovery::recover_collection(m, "old", "orders"), "recovery.not_replicated_by_logs");
    let changes = m.agency.poll(index, 0.2).log;
    assert::equal(changes.filter(|entry| entry.operations.keys().some(|key| key.contains("/ReplicatedLogs/old/"))), []);
}
