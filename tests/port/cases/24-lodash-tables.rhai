let shards = js::list([
    #{ collection: "orders", leader: "B", size: 30 },
    #{ collection: "users", leader: "A", size: 10 },
    #{ collection: "orders", leader: "A", size: 20 },
    #{ collection: "bills", leader: "C", size: 20 },
]);

js::print_line(
    js::map(shards, "size"),
    js::map(#{ a: 1, b: 2 }, js::function(|function__, value, key| js::add(key, value), #{ length: 2 }))
);
print(
    js::filter(shards, #{ leader: "A" }).length,
    js::filter(shards, js::function(|function__, s| js::greater(js::property(s, "size"), 15), #{ length: 1 })).length,
    js::reject(shards, #{ leader: "A" }).length
);
js::print_line(
    js::property(js::find(shards, #{ leader: "C" }), "collection"),
    js::find_index(shards, js::function(|function__, s| js::identical(js::property(s, "size"), 20), #{ length: 1 }))
);
print(
    js::some(shards, #{ leader: "Z" }),
    js::every(shards, js::function(|function__, s| js::greater(js::property(s, "size"), 5), #{ length: 1 }))
);

let sorted = js::sort_by(shards, ["size", "collection"]);
print(
    sorted.map(
        js::function(|function__, s| js::add(js::property(s, "size"), js::property(s, "collection")), #{ length: 1 })
    ).join(" ")
);
js::print_line(
    js::property(
        js::sort_by(shards, js::function(|function__, s| js::negate(js::property(s, "size")), #{ length: 1 }))[0],
        "leader"
    ),
    js::property(shards[0], "leader")
);

const byLeader = js::group_by(shards, "leader");
for leader in js::sort_by(js::keys_of(byLeader)) {
    let own = byLeader[leader];
    print(
        leader + ": " + js::text(js::property(own, "length")) + " shards, " + js::text(js::sum_by(own, "size")) + " MB"
    );
}
js::print_line(js::count_by(shards, "collection"));

let sizes = js::map_values(
    js::group_by(shards, "collection"),
    js::function(|function__, list| js::sum(js::map(list, "size")), #{ length: 1 })
);
js::print_line(sizes);
js::print_line(
    js::max_of(js::values_of(sizes)),
    js::property(js::max_by(shards, "size"), "leader"),
    js::property(js::min_by(shards, "size"), "leader")
);
js::print_line(
    js::pick_by(sizes, js::function(|function__, size| js::greater(size, 15), #{ length: 1 })),
    js::pick(sizes, ["users"]),
    js::omit(sizes, ["users"])
);

let total = js::reduce(
    sizes,
    js::function(
        |function__, sum, size, name| js::add(sum, js::mul(size, js::property(name, "length"))),
        #{ length: 3 }
    ),
    0
);
js::print_line(total);

let empty = true;
for _element in js::values_of(js::object()) {
    empty = false;
}
js::print_line(
    empty,
    js::group_by([], "x"),
    js::sort_by([3, 1, 2]),
    js::property(js::uniq_by(shards, "leader"), "length")
);

const moves = js::list();
js::each(byLeader, js::function(|function__, own, leader| {
    js::each(own, js::function(|function__, shard| {
        if js::greater(js::property(own, "length"), 1) && js::less(js::property(shard, "size"), 15) {
            moves.push(js::extend(#{ from: leader, to: "C" }, js::pick(shard, ["collection"])));
            return;
        }
        shard.stays = true;
    }, #{ length: 1 }));
    ()
}, #{ length: 2 }));
js::print_line(moves, js::filter(shards, "stays").length);
