// Prints the seconds that a question takes on a dump with a number of shards, or on a log with as many kilobytes.
// Needs an agent in a process.

let question = env::args()[0];
let size = parse_int(env::args()[1]);

fn dump_with(shards) {
    let collections = #{};
    for id in 0..shards / 10 {
        let own = (0..10).map(|n| [`s${10 * id + n}`, [`PRMR-${(id + n) % 50}`, `PRMR-${(id + n + 1) % 50}`]]);
        collections[`${id}`] = #{ name: `c${id}`, shards: own.to_map() };
    }
    let file = fs::join(fs::temp_dir(), "dump.json");
    fs::write(file, json::stringify(#{ arango: #{ Plan: #{ Collections: #{ shop: collections } } } }));
    dump::open(file).tree()
}

fn seconds_of(work) {
    let start = time::monotonic();
    work.call();
    time::monotonic() - start
}

if question == "search_logs" {
    let line = |n| `2026-01-01T10:00:00Z [7] INFO [abc12] {cluster} shard s${n} is in sync`.pad_end(99) + "\n";
    let block = (0..1000).map(line).join("");
    let file = cluster::leader().log_file;
    for _block in 0..size / 100 { fs::append(file, block); }
    print(seconds_of(|| assert::equal(cluster::search_logs("shard s7\\d ").lines.len() * 10, size)));
    exit(0);
}

let tree = dump_with(size);
let shards = tree.select("Plan/Collections/*/*/shards/*");
print(seconds_of(switch question {
    "select" => || assert::equal(tree.select("**/shards/*").len(), size),
    "group_by" => || assert::equal(shards.group_by(|shard| shard.value[0]).len(), 50),
    "count_by" => || assert::equal(shards.count_by(|shard| shard.value[0]).len(), 50),
}));
