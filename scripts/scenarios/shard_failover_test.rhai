// agencysh test scripts/scenarios/shard_failover_test.rhai

fn cluster() { #{ dbservers: 3, coordinators: 1 } }

fn test_documents_survive_the_loss_of_a_leader() {
    let orders = db::create("orders", #{ replicationFactor: 2 });
    orders.insert(#{ _key: "first", coins: 3 });
    let shard = orders.shard("first");
    let leader = shard.leader();

    leader.kill();
    shard.wait_for_failover(leader);

    assert::equal(orders.get("first").coins, 3);
}
