//! Servers that are suspended, monitored and restarted: M24, M61 and related functions (agency-manager.md).

import "agency_manager" as am;
import "assert" as assert;
import "instance_manager" as im;
import "wait" as wait;

fn cluster() {
    #{ agents: 3, dbservers: 3, coordinators: 1 }
}

fn tear_down(name) {
    let c = cluster::current();
    im::resume_and_wait_healthy(c);
    im::restart_ended(c);
    im::check_good(c);
}

fn status(c, server) {
    c.agency().get(`Supervision/Health/${server.id}/Status`)
}

fn test_m61_suspends_and_waits_however_a_server_is_called() {
    // one agent, as every election suspends the health checks for several grace periods
    let c = cluster::launch(#{ agents: 1, dbservers: 2 });
    let server = c.find("dbserver2");

    for name in [server.id, server.short_name, server.url, server.endpoint, server] {
        let begin = time::monotonic();
        let suspended = im::suspend_and_wait_failed(c, name);
        assert::equal(suspended.name, "dbserver2");
        assert::equal(status(c, server), "FAILED");
        // the grace period, give or take a heartbeat and the rounds of the supervision
        let elapsed = time::monotonic() - begin;
        let tolerance = if c.backend == "simulated" { 0.0 } else { 4.0 };
        assert::is_true(elapsed >= 9.0 - tolerance && elapsed <= 13.0 + tolerance, `after ${elapsed} s`);

        im::resume_and_wait_healthy(c, name);
        assert::equal(status(c, server), "GOOD");
    }
    c.shutdown(#{ dump: false });
}

fn test_m61_without_a_server_all_that_are_suspended_go_on() {
    let m = am::current();
    let c = m.cluster;
    im::suspend_and_wait_failed(m, "dbserver1");
    c.find("dbserver3").suspend();
    c.find("agent2").suspend();

    let resumed = im::resume_and_wait_healthy(m);
    assert::equal(resumed.map(|instance| instance.name), ["agent2", "dbserver1", "dbserver3"]);
    assert::equal(status(c, c.find("dbserver1")), "GOOD");
    assert::equal(status(c, c.find("dbserver3")), "GOOD");
    assert::equal(im::resume_all(c), []);
}

fn test_m61_invalid_arguments_are_rejected() {
    let c = cluster::current();
    assert::throws(|| im::suspend_and_wait_failed(c, "dbserver9"), "cluster.unknown_server");
    assert::throws(|| im::suspend_and_wait_failed(c, "agent1"), "usage.role");
    assert::throws(|| im::resume_and_wait_healthy(c, "dbserver1"), "cluster.wrong_state");
    assert::throws(|| im::suspend_and_wait_failed(c, "dbserver1", #{ tiemout: 1 }), "argument.invalid");
    assert::throws(|| im::check_good(()), "agency.no_cluster");
}

fn test_m24_the_agency_works_while_its_leader_is_suspended() {
    let c = cluster::current();
    let leader = c.find(c.agency().leader());
    leader.suspend();

    let agency = c.agency();
    agency.set("Test/m24", 1);
    assert::equal(agency.get("Test/m24"), 1);
    assert::not_equal(agency.leader(), leader.id);

    leader.resume();
    im::wait_agents(c, #{ timeout: 60 });
}

fn test_restarted_agents_have_their_data() {
    let c = cluster::current();
    c.agency().set("Test/kept", [1, 2]);
    for agent in c.instances("agent") {
        agent.kill();
    }

    assert::equal(im::restart_ended(c).map(|instance| instance.name), ["agent1", "agent2", "agent3"]);
    assert::equal(c.agency().get("Test/kept"), [1, 2]);
}

fn test_check_good_waits_for_a_server_that_is_bad() {
    let c = cluster::current();
    c.find("dbserver1").suspend();
    let error = assert::throws(|| im::check_good(c, #{ timeout: 1 }), "wait.timeout");
    assert::is_true(error.context.reason.contains("dbserver1 is suspended"));

    c.find("dbserver1").resume();
    assert::is_true(im::check_good(c));
}

fn test_maintenance_is_turned_on_and_off_by_any_coordinator() {
    let c = cluster::current();
    im::set_maintenance(c, true);
    assert::is_true(c.agency().exists("Supervision/Maintenance"));

    im::set_maintenance(c, false);
    assert::is_false(c.agency().exists("Supervision/Maintenance"));

    c.find("coordinator1").stop();
    assert::throws(|| im::set_maintenance(c, true), "cluster.no_coordinator");
}

fn test_upgrades_go_from_server_to_server() {
    let c = cluster::current();
    let before = c.instances("coordinator")[0].pid;
    assert::equal(im::upgrade_all(c, #{ roles: ["coordinator"] }), ["coordinator1"]);
    assert::not_equal(c.instances("coordinator")[0].pid, before);
}
