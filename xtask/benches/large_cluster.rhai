// Creates collections, kills a DB-server, and waits until all its shards have other servers.
// Argument: the number of collections. Run it with --simulated=3,5,1.

let count = env::args()[0].parse_int();
let sample = [];
for i in 0..count {
    let collection = db::create(`c${i}`, #{ numberOfShards: 3, replicationFactor: 2 });
    if i % 100 == 0 {
        sample.push(collection.id);
    }
}

let shard = db::collection("c0").shard("key");
let dead = shard.leader();
dead.kill();
shard.wait_for_failover(dead, #{ timeout: 600 });

// The supervision adds and removes followers in batches, so the failover is over when the Plan stays the same.
let agency = agency::current();
loop {
    let version = agency.get("Plan/Version");
    sleep(10);
    if agency.get("Plan/Version") == version {
        break;
    }
}
assert::equal(agency.get("Target/ToDo"), #{});
assert::equal(agency.get("Target/Pending"), #{});

for id in sample {
    for servers in agency.get(`Plan/Collections/_system/${id}/shards`).values() {
        assert(dead.id !in servers, `the dead server still has a shard of collection ${id}`);
    }
}
