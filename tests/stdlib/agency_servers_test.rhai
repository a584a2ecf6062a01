//! Reboot ids, maintenance mode and restarts (agency-manager.md).

import "agency/servers" as servers;

fn cluster() { #{ agents: 1, dbservers: 2, coordinators: 1 } }

private fn is_in_maintenance() { agency::current().exists("Supervision/Maintenance") }

fn test_md84_a_server_is_found_by_all_its_names() {
    let server = cluster::current().find("dbserver1");
    for name in [server.id, server.name, server.short_name, server.url, server.endpoint] {
        assert::equal(servers::reboot_id(name), servers::reboot_id(server), name);
    }
    assert::throws(|| servers::remove("DBServer0099"), "cluster.unknown_server");
    assert::throws(|| servers::remove("agent1"), "usage.role");
}

fn test_m61_suspended_and_stopped_servers_are_revived() {
    let dbserver = cluster::current().find("dbserver1");
    let coordinator = cluster::current().find("coordinator1");
    coordinator.stop();
    dbserver.suspend();
    dbserver.wait_until_failed();
    assert::throws(|| servers::set_maintenance(true), "cluster.no_coordinator");

    assert::equal(servers::revive_all(), [dbserver, coordinator]);
    assert::equal([dbserver.health(), coordinator.health()], ["GOOD", "GOOD"]);
}

fn test_m68_a_rolling_restart_leaves_maintenance_mode_as_it_was() {
    for on in [true, false] {
        let reboot_id = servers::reboot_id("dbserver2");
        servers::set_maintenance(on);

        assert::equal(servers::rolling_restart(#{ roles: ["dbserver"] }), cluster::current().servers("dbserver"));
        assert(servers::reboot_id("dbserver2") > reboot_id);
        assert::equal(is_in_maintenance(), on);
    }
}

fn test_m68_a_failed_restart_ends_maintenance_mode() {
    // Servers that are known only by their endpoints cannot be restarted.
    let endpoints = |role| cluster::current().servers(role).map(|server| server.endpoint);
    let foreign = cluster::adopt(#{ agents: endpoints.call("agent"), coordinators: endpoints.call("coordinator") });

    assert::throws(|| servers::rolling_restart(#{ cluster: foreign }), "cluster.not_ours");
    assert(!is_in_maintenance());
}

fn test_m60_only_an_existing_reboot_id_is_incremented() {
    let before = servers::reboot_id("dbserver1");
    assert::equal(servers::bump_reboot_id("dbserver1"), before + 1);

    assert::throws(|| servers::bump_reboot_id("agent1"), "cluster.unknown_server");
    assert::equal(servers::reboot_id("agent1"), ());
}
