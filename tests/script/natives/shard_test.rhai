//! Shards and the waits of a cluster, with both replication versions.

fn cluster() {
    #{ agents: 1, dbservers: 4, coordinators: 1 }
}

fn tear_down() {
    let c = cluster::current();
    c.heal();
    for server in c.servers() {
        switch server.state() {
            "stopped" => server.restart(),
            "suspended" => server.resume(),
        }
    }
    c.wait_until_healthy();

    db::use_database("_system");
    if c.agency().exists("Plan/Databases/shop") {
        db::drop_database("shop");
    }
    if "orders" in db::collections() { db::drop("orders"); }
}

fn orders(replicas) { db::create("orders", #{ numberOfShards: 2, replicationFactor: replicas }) }

/// Slower than `orders`, as the system collections of the new database fail over, too.
fn shop_orders(version, replicas) {
    db::create_database("shop", #{ replicationVersion: version });
    db::use_database("shop");
    orders(replicas)
}

fn survive_two_failovers(orders, take_down, bring_back) {
    orders.insert(#{ _key: "first", coins: 3 });
    let shard = orders.shard("first");
    for round in 0..2 {
        let former = shard.leader();
        let followers = shard.followers();
        take_down.call(former);
        let leader = shard.wait_for_failover(former);
        assert(leader in followers && leader == shard.leader());
        assert::equal(orders.get("first").coins, 3);

        bring_back.call(former);
        shard.wait_until_in_sync();
        assert::equal(shard.followers().len(), 2);
    }
}

fn test_failovers_with_replication_version_1() {
    survive_two_failovers(orders(3), |server| server.kill(), |server| server.restart());
}

fn test_failovers_with_replication_version_2() {
    test::skip_without("replication2");
    if cluster::current().capabilities().real_servers {
        // A DB-server of 3.12.7-devel that held a replicated log was seen to crash at its restart.
        survive_two_failovers(shop_orders("2", 3), |server| server.suspend(), |server| server.resume());
    } else {
        survive_two_failovers(shop_orders("2", 3), |server| server.kill(), |server| server.restart());
    }
}

fn test_a_failover_that_is_over_already_counts_once() {
    let shard = orders(2).shard("first");
    let former = shard.leader();
    former.suspend();
    former.wait_until_failed();
    time::sleep(10);

    assert(shard.wait_for_failover(former, #{ timeout: 5 }) != former);
    assert::throws(|| shard.wait_for_failover(shard.leader(), #{ timeout: 5 }), "wait.timeout");
}

fn test_the_state_before_a_fault_ends_no_wait() {
    test::skip_without("faults");
    let c = cluster::current();
    let shard = orders(2).shard("first");
    let follower = shard.followers()[0];

    // The server still runs, and for the next 5 s the agency says that it is GOOD and in sync.
    c.partition([[follower]]);
    for wait in [|limit| shard.wait_until_in_sync(limit), |limit| follower.wait_until_healthy(limit)] {
        let error = assert::throws(|| wait.call(#{ timeout: 2.2 }), "wait.timeout");
        assert(error.context.reason.contains(follower.name), error.message);
    }
    assert::throws(|| c.wait_until_healthy(#{ timeout: 2 }), "wait.timeout");

    shard.wait_until_in_sync();
    assert(shard.followers()[0] != follower);
}

fn test_a_new_replication_factor_is_awaited() {
    let orders = orders(1);
    let shard = orders.shard("first");
    for factor in [3, 2] {
        orders.properties(#{ replicationFactor: factor });
        shard.wait_until_in_sync();
        assert::equal(shard.followers().len(), factor - 1);
    }
}

fn test_a_timeout_says_what_was_awaited_and_what_was_seen() {
    let shard = shop_orders("1", 1).shard("first");
    let leader = shard.leader();
    leader.kill();

    let error = assert::throws(|| shard.wait_for_failover(leader, #{ timeout: 30 }), "wait.timeout");
    assert::equal(error.context.label, `a failover of shard ${shard.name} of shop/orders`);
    // A real server may be shown with its short name, too.
    let name = leader.name + "(/DBServer[0-9]+)?";
    assert::matches(error.context.reason, `^${name} is still the leader; replicas: ${name} .stopped, FAILED.`);
    assert::throws(|| time::with_deadline(1, || shard.wait_for_failover(leader)), "deadline.script");
}

fn test_shards_are_found_until_they_are_dropped() {
    let c = cluster::current();
    let orders = shop_orders("1", 1);
    let shards = c.shards("orders", "shop");
    assert::equal(shards.len(), 2);
    assert(orders.shard("first") in shards && c.shard(shards[1].name) == shards[1]);
    assert::equal([c.shards("orders"), c.diverged_shards("orders")], [shards, []]);
    assert::throws(|| c.shards("orders", "_system"), "cluster.unknown_shard");
    assert::throws(|| c.leader().wait_until_failed(), "usage.role");

    orders.drop();
    assert::throws(|| shards[0].leader(), "cluster.unknown_shard");
    assert::throws(|| shards[0].wait_until_in_sync(), "cluster.unknown_shard");
}

fn test_a_name_leads_to_the_collection_that_has_it_now() {
    let former = db::create("replaced");
    assert::equal(cluster::shards("replaced").len(), 1);

    former.drop();
    assert::throws(|| cluster::shards("replaced"), "cluster.unknown_shard");

    let successor = db::create("replaced", #{ numberOfShards: 2 });
    assert::equal(cluster::shards("replaced").map(|shard| shard.collection_id), [successor.id, successor.id]);
    successor.drop();
}
