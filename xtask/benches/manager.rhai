// Times the operations of the agency manager on a new cluster, and again after the cluster has grown.
// Argument: the number of collections to add. Prints a line of JSON for each operation: its name, and both times.

/// The median duration of an action, in seconds.
fn median_seconds(repetitions, action) {
    let durations = [];
    for i in 0..repetitions {
        let started = timestamp();
        action.call();
        durations.push(started.elapsed);
    }
    durations.sort();
    durations[repetitions / 2]
}

fn create_log() {
    logs::create(#{ writeConcern: 2 }, #{ database: "logs" })
}

/// Returns the name and the duration of each operation.
fn measure(shard, log) {
    let agency = agency::current();
    let server = shard.leader();
    [
        ["`agency.set`", median_seconds(301, || agency.set("Bench/value", 1))],
        ["`agency.get`", median_seconds(301, || agency.get("Bench/value"))],
        ["`server.health`", median_seconds(101, || server.health())],
        ["`shard.leader`", median_seconds(101, || shard.leader())],
        ["`log.leader`", median_seconds(101, || log.leader())],
        ["`recovery::logs_of`", median_seconds(21, || recovery::logs_of("orders", #{ database: "logs" }))],
        ["`logs::create`", median_seconds(9, || create_log())],
        ["`log.bump_term`", median_seconds(9, || log.bump_term())],
        ["`agency.tree(\"Plan\")`", median_seconds(9, || agency.tree("Plan"))],
        ["`agency.get(\"Plan\")`", median_seconds(9, || agency.get("Plan"))],
    ]
}

/// Writes copies of a collection straight into the Plan, which is much quicker than creating each.
fn add_copies(collection, count) {
    let agency = agency::current();
    let template = agency.get(`Plan/Collections/_system/${collection.id}`);
    let servers = template.shards.values()[0];
    let first_id = agency.unique_id(2 * count);

    let changes = #{};
    for i in 0..count {
        let id = first_id + 2 * i;
        let own = #{ id: `${id}`, name: `c${i}`, shards: [[`s${id + 1}`, servers]].to_map() };
        changes[`Plan/Collections/_system/${id}`] = template + own;
    }
    state::update(changes, #{ bump: ["Plan/Version"] });
}

let count = env::args()[0].parse_int();
let first = db::create("first", #{ replicationFactor: 2 });
let shard = first.shards()[0];
db::create_database("logs", #{ replicationVersion: "2" });
db::use_database("logs");
db::create("orders", #{ numberOfShards: 8, replicationFactor: 3 });
let log = create_log();

let small = measure(shard, log);
add_copies(first, count);
cluster::current().wait_until_healthy(#{ timeout: 900 });
let large = measure(shard, log);

for (row, index) in small {
    print(json::stringify([row[0], row[1], large[index][1]]));
}
