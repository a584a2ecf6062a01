// Counts shards whose servers in Current differ from those in Plan. Argument: a file with an agency's tree.
let tree = json::read_tree(env::args()[0]).arango;
let plan = tree.Plan.Collections;
let current = tree.Current.Collections;

let differing = [];
for database in plan.keys() {
    let collections = plan[database];
    let reported = current[database];
    for id in collections.keys() {
        let shards = collections[id].shards;
        let reported_shards = reported[id];
        for shard in shards.keys() {
            if shards[shard] != reported_shards[shard].servers {
                differing.push(`${database}/${id}/${shard}`);
            }
        }
    }
}
print(differing.len());
