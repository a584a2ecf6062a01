// Lists are filtered, mapped and summed up.

const collections = js::list([
    #{ name: "orders", system: false, shards: #{ s1: ["A", "B"], s2: ["B", "C"] } },
    #{ name: "_graphs", system: true, shards: #{ s3: ["A", "C"] } },
    #{ name: "users", system: false, shards: #{ s4: ["C", "A"], s5: ["A", "B"], s6: ["A", "C"] } },
]);

let names = collections.filter(|c| !js::truthy(c.system)).map(|c| c.name);
js::print_line(names);

let shardCount = collections.reduce(|sum, c| sum + js::keys(c.shards).length, 0);
print(shardCount);

let leaders = collections
    .map(|c| js::values(c.shards))
    .reduce(|all, shards| all.concat(shards), [])
    .map(|servers| servers[0])
    .reduce(|counts, server| {
        counts[server] = js::add(js::or(counts[server], 0), 1);
        counts
    }, #{});
js::print_line(leaders);

let busiest = js::entries(leaders).reduce(|a, b| if js::greater(b[1], a[1]) { b } else { a });
js::print_line(busiest);

let usage = js::list(["input", "output"]).map(|a| `<${a}>`).reduce(|a, b| `${a} ${b}`, "copy");
print(usage);

fn shardsOf(server) {
    let result = js::list();
    for collection in global::collections {
        for shard in js::keys(collection.shards) {
            let place = collection.shards[shard].indexOf(server);
            if place == -1 {
                continue;
            }
            result.push((if place == 0 { "L" } else { "F" }) + shard);
        }
    }
    result.sort()
}

print(shardsOf("A").join(" "));
print(shardsOf("C").filter(|s| s.startsWith("L")).length);

let matrix = js::list(["A", "B", "C"])
    .map(
        |from| js::list(["A", "B", "C"])
            .map(
                |to| collections.reduce(
                    |n, c| n
                        + js::values(c.shards)
                            .filter(
                                |entry| {
                                    let list = js::iterate(entry, 2);
                                    let l = list[0];
                                    let f = list[1];
                                    l == from && f == to
                                }
                            ).length,
                    0
                )
            )
    );
for row in matrix {
    print(row.join(" "));
}

const longest = js::apply(js::builtin("Math.max"), (), js::chain(collections.map(|c| c.name.length)));
for collection2 in collections {
    let name = collection2.name;
    let shards = collection2.shards;
    print(`${name.padEnd(longest)} ${js::apply_method("*", "repeat", [js::keys(shards).length])}`);
}
js::print_line(collections.map(|c| c.name).sort().reverse()[0]);
print(js::list([3, 1, 2]).reduceRight(|text, n| text + n, ""));
