//! Reboot ids, maintenance mode and restarts (agency-manager.md).

fn cluster() { #{ agents: 1, dbservers: 2, coordinators: 1 } }

private fn is_in_maintenance() { agency::current().exists("Supervision/Maintenance") }

/// Spec: MD84
fn test_a_server_is_found_by_all_its_names() {
    let server = cluster::current().find("dbserver1");
    for name in [server.id, server.name, server.short_name, server.url, server.endpoint] {
        assert::equal(cluster::current().find(name).reboot_id(), server.reboot_id(), name);
    }
    assert::throws(|| cluster::current().find("DBServer0099").remove(), "cluster.unknown_server");
    assert::throws(|| cluster::current().find("agent1").remove(), "usage.role");
}

/// Spec: M64
fn test_a_removal_waits_for_the_failure_and_can_be_repeated() {
    let server = cluster::current().add_dbserver();
    server.kill();
    server.remove();
    assert(!agency::current().exists(`Plan/DBServers/${server.id}`));
    server.remove();
}

/// Spec: M61
fn test_suspended_and_stopped_servers_are_revived() {
    let dbserver = cluster::current().find("dbserver1");
    let coordinator = cluster::current().find("coordinator1");
    coordinator.stop();
    dbserver.suspend();
    dbserver.wait_until_failed();

    assert::equal(servers::revive_all(), [dbserver, coordinator]);
    assert::equal([dbserver.health(), coordinator.health()], ["GOOD", "GOOD"]);
}

/// Spec: M68
fn test_a_rolling_restart_leaves_maintenance_mode_as_it_was() {
    for on in [true, false] {
        let reboot_id = cluster::current().find("dbserver2").reboot_id();
        servers::set_maintenance(on);

        assert::equal(servers::rolling_restart(#{ roles: ["dbserver"] }), cluster::current().servers("dbserver"));
        assert(cluster::current().find("dbserver2").reboot_id() > reboot_id);
        assert::equal(is_in_maintenance(), on);
    }
}

/// Spec: M68
fn test_agents_are_restarted_without_maintenance_mode_or_failovers() {
    let start = agency::set("Test/start", true);

    servers::rolling_restart(#{ roles: ["agent"] });

    let written = agency::poll(start).log.map(|entry| entry.operations.keys()).flat();
    assert::equal(written.filter(|path| "Supervision/Maintenance" in path || "Target/ToDo" in path), []);
}

/// Spec: M68
fn test_a_restart_that_cannot_work_is_refused() {
    // Servers that are known only by their endpoints cannot be restarted.
    let endpoints = |role| cluster::current().servers(role).map(|server| server.endpoint);
    let foreign = cluster::adopt(#{ agents: endpoints.call("agent"), coordinators: endpoints.call("coordinator") });

    assert::throws(|| servers::rolling_restart(#{ cluster: foreign }), "cluster.not_ours");
    assert::throws(|| agents::elect_new_leader(#{ cluster: foreign }), "cluster.not_ours");
    assert(!is_in_maintenance());
}

fn test_a_job_is_the_same_through_each_handle_of_its_cluster() {
    let adopted = cluster::adopt(#{ agents: [cluster::current().leader().endpoint] });
    let job = jobs::resign_leadership("dbserver1");
    job.wait_until_finished();
    assert::equal(jobs::get(job.id, #{ cluster: adopted }), job);
}

/// Spec: M60
fn test_only_an_existing_reboot_id_is_incremented() {
    let before = cluster::current().find("dbserver1").reboot_id();
    assert::equal(cluster::current().find("dbserver1").bump_reboot_id(), before + 1);

    assert::throws(|| cluster::current().find("agent1").bump_reboot_id(), "cluster.unknown_server");
    assert::equal(cluster::current().find("agent1").reboot_id(), ());
}

fn test_a_number_that_is_not_a_signal_kills_nothing() {
    let server = cluster::current().find("dbserver1");
    for number in [0, -9, 999, 4294967305] {
        assert::throws(|| server.kill(number), "argument.invalid");
    }
    assert::equal(server.state(), "running");
}
