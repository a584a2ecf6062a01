// agencysh test scripts/scenarios/server_removal_test.rhai
//
// The leader of a log fails, is replaced, and removed from the cluster.

import "agency_manager" as am;
import "assert" as assert;
import "coordinator" as coordinator;
import "instance_manager" as im;
import "log_edits" as log_edits;
import "log_parts" as parts;
import "log_predicates" as log_predicates;
import "recovery" as recovery;
import "replicated_log" as replicated_log;
import "testing" as testing;
import "wait" as wait;

testing::skip_without("replication2");

fn grace() {
    3.0
}

fn cluster() {
    #{
        agents: 3,
        dbservers: 4,
        coordinators: 1,
        supervision_grace_period: grace(),
        supervision_ok_threshold: 1.5,
        supervision_frequency: 0.2,
    }
}

fn set_up_all() {
    let body = #{ name: "shop", options: #{ replicationVersion: "2" } };
    coordinator::result_of(am::current(), "POST", "/_api/database", #{ json: body, timeout: 60 });
}

fn tear_down_all() {
    coordinator::result_of(am::current(), "DELETE", "/_api/database/shop", #{ timeout: 60 });
}

fn tear_down(name) {
    im::resume_all(am::current().cluster);
}

/// The new value of an operation; one without `op` is the value itself.
fn set_by(operation) {
    if type_of(operation) == "map" && "op" in operation { operation["new"] } else { operation }
}

/// Health states that were written for a server since a log index, without repeats.
fn states_of(m, index, server) {
    let record = `/arango/Supervision/Health/${server}`;
    let states = [];
    for entry in m.agency.poll(index, 1).log {
        let state = set_by(entry.operations[record])?.Status ?? set_by(entry.operations[record + "/Status"]);
        if state != () && (states.is_empty() || states[-1] != state) {
            states.push(state);
        }
    }
    states
}

/// Whether a log entry writes the health or the registration of a server.
fn is_about(entry, server) {
    entry.operations.keys().some(|key| key.contains(`/Health/${server}`) || key.contains(`DBServers/${server}`))
}

fn test_z2_a_failed_server_is_replaced_and_removed() {
    let m = am::current();
    assert::equal(recovery::remove_server(m, "PRMR-nobody"), "already_gone");

    let index = m.agency.increment("Test/mark") + 1;
    let start = time::monotonic();
    let config = #{ writeConcern: 2, softWriteConcern: 2, waitForSync: false };
    // on a busy machine, any server may be BAD for a moment
    let log = replicated_log::create(m, "shop", config, #{ any_health: true });
    let victim = log.leader;
    let spare = parts::able_servers(m, true).find(|server| !(server in log.servers));

    im::suspend_and_wait_failed(m.cluster, victim);
    assert::is_true(time::monotonic() - start >= grace() - 1.5);
    assert::equal(states_of(m, index, victim).extract(-2), ["BAD", "FAILED"]);

    wait::wait_for(log_predicates::leader_plan_changed_pred(m, "shop", log.logId, victim));
    wait::wait_for(log_predicates::established_pred(m, "shop", log.logId, (), []));

    let changes = #{};
    changes[victim] = ();
    changes[spare] = #{};
    log_edits::update_target_participants(m, "shop", log.logId, changes);

    let flags = #{};
    flags[victim] = ();
    flags[spare] = #{ allowedInQuorum: true, allowedAsLeader: true, forced: false };
    wait::wait_for(log_predicates::participants_flags_pred(m, "shop", log.logId, flags));

    let before = am::get_at(m, "Plan/Version");
    let removal = m.agency.increment("Test/mark") + 1;
    assert::equal(recovery::remove_server(m, victim), "removed");
    assert::equal(recovery::remove_server(m, victim), "already_gone");
    for path in ["Supervision/Health", "Plan/DBServers", "Current/DBServers", "Current/ServersKnown"] {
        assert::is_false(am::has_at(m, `${path}/${victim}`), path);
    }
    assert::is_true(am::has_at(m, `Target/RemovedServers/${victim}`));

    let key = `/arango/Target/RemovedServers/${victim}`;
    let removing = m.agency.poll(removal, 1).log.filter(|entry| key in entry.operations);
    assert::equal(removing.len, 1);
    assert::is_false(removing[0].operations.keys().some(|key| key.ends_with("/Version")));

    // the resumed server stays removed: nothing writes entries for it
    m.cluster.find(victim).resume();
    let interval = am::get_at(m, "Sync/HeartbeatIntervalMs") ?? 1000;
    time::sleep(3.0 * interval / 1000.0);
    let later = m.agency.poll(removal + 1, 0.1).log.filter(|entry| entry.index > removing[0].index);
    assert::equal(later.filter(|entry| is_about(entry, victim)), []);
    assert::is_false(am::has_at(m, `Supervision/Health/${victim}`));

    replicated_log::delete_target(m, "shop", log.logId, #{ wait_gone: true });
    assert::equal(m.cluster.instances().filter(|server| server.state == "suspended"), []);
}
