//! Waits, and the checks before a change, agree with the servers on whether a shard or log accepts writes.

fn cluster() { #{ agents: 1, dbservers: 3, coordinators: 1 } }

fn tear_down() { db::use_database("_system"); }

private fn assert_refused(change, cause) {
    assert::contains(assert::throws(change, "argument.invalid").message, cause);
}

fn test_a_change_after_which_a_log_could_not_commit_or_elect_is_refused() {
    db::create_database("shop", #{ replicationVersion: "2" });
    db::use_database("shop");
    let log = logs::create(#{ writeConcern: 2, softWriteConcern: 3 });

    assert_refused(|| log.set_flags(log.followers()[0], #{ allowedInQuorum: false }), "needs 3 participants");
    assert_refused(|| log.remove_participant(log.followers()[0]), "softWriteConcern needs 3");
    log.update_target(|target| { target.config.softWriteConcern = 2; target });

    for follower in log.followers() {
        log.set_flags(follower, #{ allowedAsLeader: false });
    }
    for removal in [|| log.remove_participant(log.leader()), || log.reconfigure(#{ remove: [log.leader()] })] {
        assert_refused(removal, "no healthy participant is allowedAsLeader");
    }
    log.append(1);
    db::use_database("_system");
    db::drop_database("shop");
}

fn test_a_change_that_needs_a_failed_server_is_refused() {
    db::create_database("shop", #{ replicationVersion: "2" });
    db::use_database("shop");
    let soft = logs::create(#{ writeConcern: 2, softWriteConcern: 3 }, #{ leader: "dbserver1" });
    let log = logs::create(#{ writeConcern: 1 }, #{ leader: "dbserver1" });
    let planned = logs::create(#{}, #{ leader: "dbserver3", plan_only: true });
    log.set_flags("dbserver2", #{ allowedAsLeader: false });

    // A server that is known to be down does not raise the write concern, even before it is FAILED.
    let victim = log.cluster.find("dbserver3");
    victim.kill();
    soft.set_flags(victim, #{ allowedInQuorum: false });
    victim.wait_until_failed();

    assert_refused(|| log.set_flags(victim, #{ forced: true }), `FAILED: ${victim.short_name}`);
    assert_refused(|| log.remove_participant("dbserver1"), "allowedAsLeader");
    assert_refused(|| planned.bump_term(), "is FAILED");
    log.append(1);

    servers::revive_all();
    db::use_database("_system");
    db::drop_database("shop");
}

fn test_a_failover_lasts_until_the_write_concern_is_met() {
    let orders = db::create("orders", #{ replicationFactor: 2, writeConcern: 2 });
    let shard = orders.shards()[0];
    let leader = shard.leader();
    let follower = shard.followers()[0];
    let spare = shard.cluster.servers("dbserver").find(|server| server !in [leader, follower]);
    if !spare.supports_fail_points() {
        test::skip("the servers have no failure points");
    }

    spare.fail_at("SynchronizeShard::disable");
    leader.kill();
    wait::poll(|| shard.leader() != leader);
    let error = assert::throws(|| shard.wait_for_failover(leader, #{ timeout: 8 }), "wait.timeout");
    assert::matches(error.message, `${follower.name}.* is its leader, but a write needs 2 .* it lacks .*${spare.name}`);

    spare.clear_fail_at();
    shard.wait_for_failover(leader);
    orders.insert(#{});
    orders.drop();
    servers::revive_all();
}
