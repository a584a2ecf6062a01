//! Writes in the background, their outcomes during faults, and the anomalies that a writer finds.

const ALL = ["insert", "update", "remove"];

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
    assert::equal(first.anomalies() + second.anomalies(), []);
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
    let unreadable = assert::throws(|| writer.anomalies());
    coordinator.restart();
    coordinator.wait_until_healthy();

    assert(writes.unknown.len() > 0);
    assert(writes.failed.len() > 0);
    assert::equal(unreadable.kind, "writer.read");
    assert::equal(writer.anomalies(), []);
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

fn test_invalid_operations_are_refused() {
    let orders = db::create("orders");

    assert::contains(assert::throws(|| orders.start_writer(#{ operations: ["upsert"] })).message, "'upsert'");
    assert::contains(assert::throws(|| orders.start_writer(#{ operations: ["update"] })).message, "'insert'");
}

fn test_a_writer_does_not_affect_random_numbers() {
    let orders = db::create("orders");
    random::seed(1);
    let expected = random::digits(20);

    random::seed(1);
    stopped_writer(orders, global::ALL);

    assert::equal(random::digits(20), expected);
}

fn test_a_missing_document_is_lost() {
    let orders = db::create("orders");
    let writer = stopped_writer(orders, ["insert"]);
    let key = writer.stop().acknowledged[0];

    orders.remove(key);

    assert::equal(summary(writer), [`lost insert ${key}`]);
    let history = writer.anomalies()[0].history;
    assert::equal(history.map(|event| event.operation), ["insert", "read"]);
    assert::equal([history[0].outcome, history[1].found], ["acknowledged", "missing"]);
}

fn test_a_missing_update_is_lost_although_another_exists() {
    let orders = db::create("orders");
    let has_two_updates = |document| updates(document).len() > 1;
    let writer = stopped_writer(orders, ["insert", "update"], || orders.all().some(has_two_updates));
    let document = orders.all().find(has_two_updates);

    document.remove(updates(document)[0]);
    orders.replace(document._key, document);

    assert::equal(summary(writer), [`lost update ${document._key}`]);
}

fn test_a_removed_document_that_exists_is_resurrected() {
    let orders = db::create("orders");
    let seen = [];
    let has_removed_one = || {
        let keys = orders.all().map(|document| document._key);
        seen += keys;
        seen.some(|key| key !in keys)
    };
    let writer = stopped_writer(orders, ["insert", "remove"], has_removed_one);
    let key = writer.stop().acknowledged.find(|key| !orders.exists(key));

    orders.insert(#{ _key: key });

    assert::equal(summary(writer), [`resurrected remove ${key}`]);
}

fn test_a_rejected_write_that_exists_is_unexpected() {
    let writer = writer::start("_system", "orders");
    time::sleep(1);
    let key = writer.stop().failed[0];
    assert::equal(assert::throws(|| writer.anomalies()).kind, "writer.read");

    db::create("orders").insert(#{ _key: key });

    assert::equal(summary(writer), [`unexpected insert ${key}`]);
}

fn test_later_writes_do_not_hide_a_loss() {
    let orders = db::create("orders");
    random::seed(1);
    let writer = orders.start_writer(#{ operations: global::ALL, per_second: 100 });
    wait::poll(|| orders.count() >= 10);

    orders.truncate();
    wait::poll(|| orders.count() >= 40);

    // The last event is the final read, so the one before it has noticed the loss while the writer ran.
    let witnesses = writer.anomalies().map(|anomaly| anomaly.history[-2]).filter(|event| "found" in event);
    assert(witnesses.some(|event| event.found == "missing"));
}

fn test_writes_that_take_effect_late_are_no_anomalies() {
    let orders = db::create("orders");
    let leader = orders.shards()[0].leader();
    let writer = orders.start_writer(#{ operations: global::ALL, per_second: 100, timeout: 0.2 });
    wait::poll(|| orders.count() >= 3);

    leader.suspend();
    time::sleep(3);
    leader.resume();
    wait::poll(|| orders.count() >= 30);

    assert(writer.stop().unknown.len() > 0);
    assert::equal(writer.anomalies(), []);
}

fn stopped_writer(orders, operations) { stopped_writer(orders, operations, || true) }

// A writer only inserts until the server has answered, so a test that needs another write has to wait for it.
fn stopped_writer(orders, operations, has_written_enough) {
    let writer = orders.start_writer(#{ operations: operations, per_second: 100 });
    wait::poll(|| orders.count() >= 20);
    wait::poll(has_written_enough);
    assert::equal(writer.anomalies(), []);
    writer
}

fn summary(writer) { writer.anomalies().map(|anomaly| `${anomaly.kind} ${anomaly.operation} ${anomaly.key}`) }

fn updates(document) { document.keys().filter(|name| name.starts_with("update_")) }
