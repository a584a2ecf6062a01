//! Writes in the background, and their outcomes during faults.

fn cluster() { #{ agents: 1, dbservers: 1, coordinators: 1 } }

fn tear_down() { db::drop("orders"); }

fn test_two_writers_report_exactly_the_documents_that_exist() {
    let orders = db::create("orders");
    let first = orders.start_writer();
    let second = orders.start_writer();
    wait::poll(|| orders.count() >= 6);

    let keys = first.stop().acknowledged + second.stop().acknowledged;
    time::sleep(0.3);

    assert::equal(orders.count(), keys.len());
    assert::equal(keys.filter(|key| !orders.exists(key)), []);
    assert::equal(first.stop().errors, #{});
}

fn test_a_write_without_a_response_is_unknown_and_one_without_a_connection_has_failed() {
    let orders = db::create("orders");
    let coordinator = cluster::current().find("coordinator1");
    let writer = orders.start_writer(#{ timeout: 0.5 });

    coordinator.suspend();
    time::sleep(2);
    coordinator.kill();
    time::sleep(2);
    let writes = writer.stop();
    coordinator.restart();
    coordinator.wait_until_healthy();

    assert(writes.unknown.len() > 0);
    assert(writes.failed.len() > 0);
    assert::equal(writes.failed.filter(|key| orders.exists(key)), []);
}

fn test_a_writer_stops_when_no_variable_holds_it() {
    let orders = db::create("orders");
    let writer = orders.start_writer(#{ per_second: 2 });
    writer = ();

    time::sleep(3);
    assert(orders.count() < 6);
}

fn test_a_writer_that_could_not_write_is_refused() {
    let orders = db::create("orders", #{ shardKeys: ["customer"] });

    assert::contains(assert::throws(|| orders.start_writer()).message, "sharded by _key");
    assert::contains(assert::throws(|| writer::start("_system", "orders", #{ per_second: 0 })).message, "per_second");
}
