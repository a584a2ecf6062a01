// Fills a new cluster for the features that need servers. It runs after `files.rhai`, in the same directory.

/// Writes copies of a collection straight into the Plan, which is much quicker than creating each.
fn add_copies(collection, count) {
    let template = agency::get(`Plan/Collections/_system/${collection.id}`);
    let servers = cluster::servers("dbserver").map(|server| server.id);
    let first_id = agency::unique_id(2 * count);

    let changes = #{};
    for i in 0..count {
        let id = first_id + 2 * i;
        let own = #{ id: `${id}`, name: `item${i}`, shards: [[`s${id + 1}`, random::sample(servers, 2)]].to_map() };
        changes[`Plan/Collections/_system/${id}`] = template + own;
    }
    state::update(changes, #{ bump: ["Plan/Version"] });
}

let records = json::read("records.json");
agency::set("Bench/small", ["item"]);
agency::set("Bench/large", records);
agency::set("Bench/named", records.map(|record| [record.name, record.rank]).to_map());

let stored = db::create("stored", #{ replicationFactor: 2 });
stored.insert(records);
stored.insert(#{ _key: "one", rank: -1, tags: ["item"] });
db::create("inserted", #{ replicationFactor: 2 });
db::create("moved", #{ replicationFactor: 1 });

db::create_database("logs", #{ replicationVersion: "2" });
db::create("orders", #{ numberOfShards: 8, replicationFactor: 3 }, #{ database: "logs" });
agency::set("Bench/log", logs::create(#{ writeConcern: 2 }, #{ database: "logs" }).id);

add_copies(stored, records.len());
cluster::current().wait_until_healthy(#{ timeout: 900 });
