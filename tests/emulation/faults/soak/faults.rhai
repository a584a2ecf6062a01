//! Writes to a collection of each replication version, under random faults of all kinds that overlap.

let writers = [];
for database in ["_system", "d"] {
    let factor = random::range(if database == "d" { 2 } else { 1 }, 3);
    let write_concern = if database == "d" { 2 } else { random::range(1, min(factor, 2)) };

    // The writes are synced, so that no fault may lose one.
    db::use_database(database);
    let properties = #{ numberOfShards: 2, waitForSync: true, replicationFactor: factor, writeConcern: write_concern };
    writers.push(db::create("c", properties).start_writer(#{ operations: ["insert", "update", "remove"] }));
}

let faults = [
    "kill", "stop", "restart", "suspend", "power_off", "election", "move_shard",
    "partition", "cut", "delay", "lose_responses",
];
let schedule = nemesis::schedule(#{ count: random::range(3, 8), faults: faults, max_active: 5, max_seconds: 6 });
nemesis::run(schedule);

for writer in writers {
    assert(writer.stop().acknowledged.len() > 0);
    assert::equal(writer.anomalies(), []);
}

// The result says whether data that was not synced may be lost.
schedule.some(|step| step.fault == "power_off" && step.server.starts_with("dbserver"))
