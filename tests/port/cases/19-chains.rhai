// Lists are filtered, mapped and summed up.

const collections = js::list([
    #{ name: "orders", system: false, shards: #{ s1: ["A", "B"], s2: ["B", "C"] } },
    #{ name: "_graphs", system: true, shards: #{ s3: ["A", "C"] } },
    #{ name: "users", system: false, shards: #{ s4: ["C", "A"], s5: ["A", "B"], s6: ["A", "C"] } },
]);

let names = collections.filter(js::function(|function__, c| !js::truthy(c.system), #{ length: 1 }))
    .map(js::function(|function__, c| c.name, #{ length: 1 }));
js::print_line(names);

let shardCount = collections.reduce(
    js::function(|function__, sum, c| sum + js::keys(c.shards).length, #{ length: 2 }),
    0
);
print(shardCount);

let leaders = collections
    .map(js::function(|function__, c| js::values(c.shards), #{ length: 1 }))
    .reduce(js::function(|function__, all, shards| all.concat(shards), #{ length: 2 }), [])
    .map(js::function(|function__, servers| js::property(servers, 0), #{ length: 1 }))
    .reduce(js::function(|function__, counts, server| {
        counts[server] = js::add(js::or(counts[server], 0), 1);
        counts
    }, #{ length: 2, constructor: true }), #{});
js::print_line(leaders);

let busiest = js::entries(leaders)
    .reduce(
        js::function(
            |function__, a, b| if js::greater(js::property(b, 1), js::property(a, 1)) { b } else { a },
            #{ length: 2 }
        )
    );
js::print_line(busiest);

let usage = js::list(["input", "output"]).map(js::function(|function__, a| `<${a}>`, #{ length: 1 }))
    .reduce(js::function(|function__, a, b| `${a} ${b}`, #{ length: 2 }), "copy");
print(usage);

fn shardsOf(server) {
    let result = js::list();
    for collection in global::collections {
        for shard in js::keys(collection.shards) {
            let place = js::property(collection.shards, shard).indexOf(server);
            if place == -1 {
                continue;
            }
            result.push((if place == 0 { "L" } else { "F" }) + shard);
        }
    }
    result.sort()
}

print(shardsOf("A").join(" "));
print(shardsOf("C").filter(js::function(|function__, s| s.startsWith("L"), #{ length: 1 })).length);

let matrix = js::list(["A", "B", "C"])
    .map(
        js::function(
            |function__, from| js::list(["A", "B", "C"])
                .map(
                    js::function(
                        |function__, to| collections.reduce(
                            js::function(
                                |function__, n, c| n
                                    + js::values(c.shards)
                                        .filter(
                                            js::function(
                                                |function__, entry| {
                                                    let list = js::iterate(entry, 2);
                                                    let l = list[0];
                                                    let f = list[1];
                                                    l == from && f == to
                                                },
                                                #{ length: 1 }
                                            )
                                        ).length,
                                #{ length: 2 }
                            ),
                            0
                        ),
                        #{ length: 1 }
                    )
                ),
            #{ length: 1 }
        )
    );
for row in matrix {
    print(row.join(" "));
}

const longest = js::apply(
    js::builtin("Math.max"),
    (),
    js::chain(collections.map(js::function(|function__, c| js::property(c.name, "length"), #{ length: 1 })))
);
for collection2 in collections {
    let name = js::property(collection2, "name");
    let shards = js::property(collection2, "shards");
    print(`${name.padEnd(longest)} ${js::apply_method("*", "repeat", [js::keys(shards).length])}`);
}
js::print_line(collections.map(js::function(|function__, c| c.name, #{ length: 1 })).sort().reverse()[0]);
print(js::list([3, 1, 2]).reduceRight(js::function(|function__, text, n| text + n, #{ length: 2 }), ""));
