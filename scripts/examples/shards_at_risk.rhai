// agencysh run --embedded=1,1,1 scripts/examples/shards_at_risk.rhai
//
// Lists the shards that would be unavailable if their leader failed now. With a file as argument it reads that dump.

let arguments = env::args();
if arguments.is_empty() && !env::options()["has-target"] {
    throw "name a dump, or the cluster with --endpoint or --topology";
}
let cluster = model::read(if arguments.is_empty() { agency::current() } else { dump::open(arguments[0]) });

let names = cluster.servers().map(|server| [server.id, server.short_name ?? server.id]).to_map();

let at_risk = cluster.shards().filter(|shard| shard.successors.is_empty() && !shard.building);
let rows = at_risk.map(|shard| #{
    collection: `${shard.database}/${shard.collection}`,
    shard: shard.name,
    leader: names.get(shard.leader ?? ""),
    replicas: shard.planned.len,
    complete: shard.complete_copies.len,
});

let columns = ["collection", "shard", "leader", "replicas", "complete"];
print(if rows.is_empty() { "every shard can fail over" } else { term::table(rows, columns) });
