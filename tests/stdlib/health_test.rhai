//! Health of servers: M60, the predicates of D83, names as in D84 (agency-manager.md).

import "agency_agents" as agents;
import "agency_manager" as am;
import "assert" as assert;
import "health" as health;
import "wait" as wait;

fn cluster() {
    #{ agents: 1, dbservers: 2, coordinators: 1 }
}

private fn dbserver(m) {
    let cluster = m.cluster;
    cluster.instances("dbserver")[0]
}

fn test_m60_a_reboot_id_is_counted_up_and_an_unknown_server_gets_none() {
    let m = am::current();
    let server = dbserver(m).id;
    let before = health::reboot_id(m, server);
    assert::equal(health::bump_reboot_id(m, server), before + 1);
    assert::equal(health::reboot_id(m, server), before + 1);

    let error = assert::throws(|| health::bump_reboot_id(m, "PRMR-nobody"), "health.unknown_server");
    assert::equal(error.context.server, "PRMR-nobody");
    assert::is_false(am::has_at(m, "Current/ServersKnown/PRMR-nobody"));
    assert::is_unit(health::reboot_id(m, "PRMR-nobody"));
}

fn test_d82_presence_in_current_is_a_boolean() {
    let m = am::current();
    assert::equal(health::is_in_current(m, dbserver(m).id), true);
    assert::equal(health::is_in_current(m, "PRMR-nobody"), false);
}

fn test_d83_predicates_wait_for_the_reports_of_the_supervision() {
    let m = am::current();
    wait::wait_for(health::all_healthy_pred(m), #{ timeout: 60 });
    let server = dbserver(m);
    assert::is_true(health::is_healthy(m, server.id));
    assert::equal(health::status(m, server.id), "GOOD");

    server.suspend();
    wait::wait_for(health::failed_pred(m, server.id), #{ timeout: 60 });
    assert::is_true(health::is_failed(m, server.id) && !health::is_healthy(m, server.id));
    let error = assert::throws(|| wait::wait_for(health::all_healthy_pred(m), #{ timeout: 0.2 }), "wait.timeout");
    assert::equal(error.context.reason, `${server.id} is FAILED`);

    server.resume();
    wait::wait_for(health::healthy_pred(m, server.id), #{ timeout: 60 });
    wait::wait_for(health::all_healthy_pred(m), #{ timeout: 60 });
}

fn test_d84_a_server_is_found_by_all_its_names() {
    let m = am::current();
    let server = dbserver(m);
    for name in [server.id, server.name, server.short_name, server.url, server.endpoint] {
        assert::equal(health::reboot_id(m, name), health::reboot_id(m, server.id), name);
        assert::is_true(health::is_in_current(m, name), name);
    }

    assert::throws(|| health::status(m, "nobody"), "cluster.unknown_server");
    assert::throws(|| health::status(m, ""), "argument.type");
    assert::throws(|| health::has_status(m, server.id, "FINE"), "argument.invalid");
}

fn test_m15_health_by_id_works_without_a_cluster() {
    let m = am::current();
    let alone = am::connect(agents::agents(m).map(|agent| agent.endpoint));
    let id = dbserver(m).id;
    wait::wait_for(health::healthy_pred(alone, id), #{ timeout: 60 });
    assert::is_true(health::is_healthy(alone, id));
}

fn test_wait_plan_version_waits_for_a_minimum() {
    let m = am::current();
    let version = am::get_at(m, "Plan/Version");
    am::increment_at(m, "Plan/Version");
    assert::is_true(health::wait_plan_version(m, version + 1, #{ timeout: 30 }) > version);
    assert::throws(|| health::wait_plan_version(m, version + 1000000, #{ timeout: 0.2 }), "wait.timeout");
}
