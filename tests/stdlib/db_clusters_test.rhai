//! The handles of `db` stay with their cluster.

fn cluster() {
    #{ agents: 1, dbservers: 1, coordinators: 2 }
}

fn set_up() {
    arango::reconnect(cluster::find("coordinator1").endpoint);
    db::create("orders").insert(#{ _key: "own" });
}

fn tear_down() {
    arango::reconnect(cluster::find("coordinator2").endpoint);
    db::drop("orders");
}

/// Launches a cluster that has a collection of the same name, and connects to it.
fn enter_other_cluster() {
    let other = cluster::launch(#{ backend: cluster::current().backend, agents: 1, dbservers: 1, coordinators: 1 });
    arango::reconnect(other.find("coordinator1").endpoint);
    db::create("orders").insert(#{ _key: "other" });
    other
}

fn test_handles_stay_behind_after_a_reconnect_to_another_cluster() {
    let orders = db::collection("orders");
    let cursor = db::cursor("FOR n IN 1..3 RETURN n", #{}, #{ batch_size: 1 });
    let other = enter_other_cluster();
    let others = db::collection("orders");

    assert::equal(cursor.rest(), [1, 2, 3]);
    assert::equal(orders.all().map(|order| order._key), ["own"]);
    assert(orders != others);
    assert::equal([orders.shards()[0].cluster, orders.shard("own").cluster], [cluster::current(), cluster::current()]);
    assert::equal([others.shards()[0].cluster, others.shard("other").cluster], [other, other]);

    let writer = orders.start_writer();
    wait::poll(|| orders.count() > 1);
    writer.stop();
    orders.truncate();
    db::drop(orders);
    assert::equal(others.all().map(|order| order._key), ["other"]);

    arango::reconnect(cluster::find("coordinator1").endpoint);
    assert::equal(others.count(), 1);
}

fn test_a_collection_keeps_the_last_connection_to_its_cluster() {
    let orders = db::collection("orders");
    let first = cluster::find("coordinator1");
    first.stop();
    arango::reconnect(cluster::find("coordinator2").endpoint);
    enter_other_cluster();

    assert(orders.exists("own"));
    first.restart();
}

fn test_a_collection_follows_a_reconnect_within_a_launched_cluster() {
    let other = cluster::launch(#{ backend: cluster::current().backend, agents: 1, dbservers: 1, coordinators: 2 });
    arango::reconnect(other.find("coordinator1").endpoint);
    let stock = db::create("stock");
    other.find("coordinator1").stop();
    arango::reconnect(other.find("coordinator2").endpoint);

    assert::equal(stock.count(), 0);
    assert::equal(stock, db::collection("stock"));
}
