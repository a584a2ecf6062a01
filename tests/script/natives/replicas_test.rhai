//! The comparison of replicas.

fn cluster() {
    #{ agents: 1, dbservers: 3, coordinators: 1 }
}

fn tear_down() {
    cluster::current().heal();
    servers::revive_all();
    cluster::current().wait_until_healthy();
    db::use_database("_system");
    if "shop" in db::databases() { db::drop_database("shop"); }
    if "orders" in db::collections() { db::drop("orders"); }
}

fn create_orders(version) {
    // A new database is slow, because of its system collections.
    if version != "1" {
        db::create_database("shop", #{ replicationVersion: version });
        db::use_database("shop");
    }
    let orders = db::create("orders", #{ numberOfShards: 2, replicationFactor: 3, writeConcern: 2 });
    orders.insert(#{ _key: "first" });
    orders
}

fn assert_not_compared(orders, reason) {
    let error = assert::throws(|| orders.diverged_shards(#{ timeout: 6 }), "cluster.not_compared");
    assert(reason in error.message, error.message);
}

fn test_a_missed_update_is_found_although_the_counts_are_equal() {
    test::skip_without("failure_points");
    let orders = create_orders("1");
    let shard = orders.shard("first");
    assert::equal(orders.diverged_shards(), []);

    shard.leader().fail_at("replicateOperations::skip");
    orders.update("first", #{ paid: true });
    shard.leader().clear_fail_at();
    assert::equal(orders.diverged_shards(), [shard]);

    let writer = orders.start_writer();
    assert_not_compared(orders, "kept changing");
    writer.stop();
    assert::equal(orders.diverged_shards(), [shard]);
}

fn test_writes_and_a_change_of_the_leader_cause_no_alarm() {
    let orders = create_orders("1");
    let writer = orders.start_writer();
    let job = jobs::resign_leadership(orders.shard("first").leader());
    wait::poll(|| {
        assert::equal(orders.diverged_shards(), []);
        job.state() == "Finished"
    });
    writer.stop();
}

fn hold_up_a_write(orders) {
    let shard = orders.shard("first");
    cluster::current().cut(shard.leader(), shard.followers()[0]);
    assert::throws(|| orders.remove("first", #{ timeout: 1 }));
}

fn test_a_write_that_is_held_up_is_no_divergence() {
    test::skip_without("faults");
    let orders = create_orders("1");
    hold_up_a_write(orders);
    assert_not_compared(orders, "in flight");
}

fn test_the_replicas_of_a_log_are_compared() {
    test::skip_without("replication2");
    assert::equal(create_orders("2").diverged_shards(), []);
}

fn test_an_uncommitted_entry_of_a_log_is_no_divergence() {
    test::skip_without("faults");
    let orders = create_orders("2");
    hold_up_a_write(orders);
    assert::equal(orders.diverged_shards(), []);
}

fn test_a_server_that_does_not_answer_is_named() {
    let orders = create_orders("1");
    orders.shard("first").followers()[0].suspend();
    assert_not_compared(orders, "does not answer");
}

fn test_a_follower_that_is_not_in_sync_is_left_out() {
    test::skip_without("failure_points");
    let orders = create_orders("1");
    let follower = orders.shard("first").followers()[0];
    follower.fail_at("SynchronizeShard::disable");
    follower.fail_at("LogicalCollection::remove");
    orders.remove("first");

    assert::equal(orders.diverged_shards(), []);
    follower.clear_fail_at();
}
