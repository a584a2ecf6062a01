let shards = js::list([
    #{ collection: "orders", leader: "B", size: 30 },
    #{ collection: "users", leader: "A", size: 10 },
    #{ collection: "orders", leader: "A", size: 20 },
    #{ collection: "bills", leader: "C", size: 20 },
]);

js::print_line(js::map(shards, "size"), js::map(#{ a: 1, b: 2 }, |value, key| js::add(key, value)));
print(
    js::filter(shards, #{ leader: "A" }).length, js::filter(shards, |s| js::greater(s.size, 15)).length,
    js::reject(shards, #{ leader: "A" }).length
);
js::print_line(js::find(shards, #{ leader: "C" }).collection, js::find_index(shards, |s| js::identical(s.size, 20)));
print(js::some(shards, #{ leader: "Z" }), js::every(shards, |s| js::greater(s.size, 5)));

let sorted = js::sort_by(shards, ["size", "collection"]);
print(sorted.map(|s| js::add(s.size, s.collection)).join(" "));
js::print_line(js::sort_by(shards, |s| js::negate(s.size))[0].leader, shards[0].leader);

const byLeader = js::group_by(shards, "leader");
for leader in js::sort_by(js::keys_of(byLeader)) {
    let own = byLeader[leader];
    print(
        leader + ": " + js::text(js::property(own, "length")) + " shards, " + js::text(js::sum_by(own, "size")) + " MB"
    );
}
js::print_line(js::count_by(shards, "collection"));

let sizes = js::map_values(js::group_by(shards, "collection"), |list| js::sum(js::map(list, "size")));
js::print_line(sizes);
js::print_line(js::max_of(js::values_of(sizes)), js::max_by(shards, "size").leader, js::min_by(shards, "size").leader);
js::print_line(
    js::pick_by(sizes, |size| js::greater(size, 15)),
    js::pick(sizes, ["users"]),
    js::omit(sizes, ["users"])
);

let total = js::reduce(sizes, |sum, size, name| js::add(sum, js::mul(size, name.length)), 0);
js::print_line(total);

let empty = true;
for _element in js::values_of(js::object()) {
    empty = false;
}
js::print_line(empty, js::group_by([], "x"), js::sort_by([3, 1, 2]), js::uniq_by(shards, "leader").length);

const moves = js::list();
js::each(byLeader, |own, leader| {
    js::each(own, |shard| {
        if own.length > 1 && js::less(shard.size, 15) {
            moves.push(js::extend(#{ from: leader, to: "C" }, js::pick(shard, ["collection"])));
            return;
        }
        shard.stays = true;
    });
    ()
});
js::print_line(moves, js::filter(shards, "stays").length);
