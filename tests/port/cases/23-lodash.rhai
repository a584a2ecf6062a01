let plan = js::object(#{
    orders: #{ replicationFactor: 2, shards: ["s1", "s2"] },
    users: #{ replicationFactor: 3, shards: ["s3"] },
});

js::each(plan, js::function(|function__, collection, name| {
    js::print_line(name, js::property(collection.shards, "length"));
}, #{ length: 2, constructor: true }));
for (value, i) in ["a", "b"] {
    print(i, value);
}

// clone copies the outermost level only
let shallow = js::clone(plan);
let deep = js::clone_deep(plan);
shallow.users = js::NULL;
shallow.orders.replicationFactor = 9;
js::print_line(
    plan.users != js::NULL,
    js::property(plan.orders, "replicationFactor"),
    js::property(deep.orders, "replicationFactor")
);

print(
    js::is_equal(#{ a: [1, #{ b: 2 }] }, #{ a: [1, #{ b: 2 }] }),
    js::is_equal([1, 2], [2, 1]),
    js::is_equal("1", 1)
);
print(js::has(plan, "orders"), js::has(plan, "orders.shards"), js::has(plan, "nothing"), js::has((), "x"));
js::print_line(
    js::get(plan, "users.shards[0]"),
    js::get(plan, ["users", "nothing"], "default"),
    js::get(plan, "a.b.c") == ()
);

let options = js::defaults(#{ tries: 5 }, #{ delay: 0.5, tries: 1 });
js::print_line(js::property(options, "tries"), js::property(options, "delay"));
let merged = js::merge(#{ a: #{ x: 1 }, list: [1, 2, 3] }, #{ a: #{ y: 2 }, list: [9] });
js::print_line(merged);
let extended = js::extend(#{ a: #{ x: 1 } }, #{ a: #{ y: 2 } });
js::print_line(extended);

print(js::is_empty(#{}), js::is_empty([0]), js::is_empty(""), js::is_empty(js::NULL), js::size(plan));
js::print_line(
    js::keys_of(plan).length,
    js::values_of(#{ a: 1, b: 2 }),
    js::includes(["x", "y"], "y"),
    js::index_of(["x", "y"], "z")
);
js::print_line(
    js::uniq([2, 1, 2]), js::difference([1, 2, 3], [2], [3]),
    js::without(["a", "b", "a"], "a"), js::intersection([1, 2, 3], [3, 2])
);
js::print_line(
    js::union([1, 2], [2, 3]),
    js::concat([1], 2, [3, 4]),
    js::flatten([[1], [2, [3]]]),
    js::range(4),
    js::range(2, 5)
);
js::print_line(
    js::zip(["a", "b"], [1, 2]),
    js::from_pairs([["a", 1], ["b", 2]]),
    js::zip_with([1, 2], [10, 20], js::function(|function__, a, b| js::add(a, b), #{ length: 2 }))
);
js::print_line(
    js::head([7, 8]),
    js::last([7, 8]),
    js::tail([7, 8, 9]),
    js::take([1, 2, 3], 2),
    js::drop([1, 2, 3], 2)
);
