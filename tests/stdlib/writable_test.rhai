//! Waits, and the checks before a change, agree with the servers on whether a shard or log accepts writes.

fn cluster() { #{ agents: 1, dbservers: 3, coordinators: 1 } }

fn tear_down() { db::use_database("_system"); }

fn test_a_change_after_which_a_log_could_not_commit_or_elect_is_refused() {
    db::create_database("shop", #{ replicationVersion: "2" });
    db::use_database("shop");
    let log = logs::create(#{ writeConcern: 2, softWriteConcern: 3 });

    let error = assert::throws(|| log.set_flags(log.followers()[0], #{ allowedInQuorum: false }), "argument.invalid");
    assert::contains(error.message, "needs 3 participants");

    for follower in log.followers() {
        log.set_flags(follower, #{ allowedAsLeader: false });
    }
    for removal in [|| log.remove_participant(log.leader()), || log.reconfigure(#{ remove: [log.leader()] })] {
        assert::contains(assert::throws(removal, "argument.invalid").message, "no participant is allowedAsLeader");
    }
    log.append(1);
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
