// agencysh test scripts/scenarios/leader_recovery_test.rhai

test::skip_without("replication2");

fn cluster() { #{ dbservers: 3, coordinators: 1 } }

fn set_up_all() {
    db::create_database("shop", #{ replicationVersion: "2" });
    db::use_database("shop");
}

fn tear_down_all() {
    db::use_database("_system");
    db::drop_database("shop");
}

fn test_documents_survive_the_recovery_of_all_leaders() {
    let orders = db::create("orders", #{ numberOfShards: 2, replicationFactor: 3, writeConcern: 2 });
    orders.insert(#{ _key: "first", coins: 3 });
    let log = recovery::logs_of(orders)[0];
    let term = log.term();

    recovery::recover(orders);

    assert(log.term() > term);
    assert::equal(orders.get("first").coins, 3);
}
