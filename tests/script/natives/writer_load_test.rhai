//! A writer's load goes on while a server hangs.

fn cluster() { #{ agents: 1, dbservers: 1, coordinators: 2 } }

fn tear_down() { db::drop("orders"); }

fn test_the_other_coordinator_gets_writes_while_requests_to_the_first_hang() {
    let orders = db::create("orders");
    let writer = orders.start_writer(#{ operations: ["insert", "update", "remove"], timeout: 2 });
    let coordinator = cluster::current().find("coordinator1");

    coordinator.suspend();
    time::sleep(3);
    let writes = writer.stop();
    coordinator.resume();

    assert(writes.unknown.len() > 2, "several requests were in flight");
    assert(writes.acknowledged.len() > 2);
    assert::equal(writer.anomalies(), []);
}
