// Spread, computed and short members, copies of objects.

const logId = 12;
const database = "shop";
let operation = js::from_entries([
    [`/arango/Target/ReplicatedLogs/${database}/${logId}`, #{ "new": #{ id: logId }, op: "set" }],
    ["/arango/Target/Version", #{ op: "increment" }],
]);
print(js::stringify(operation));

const writeConcern = 2;
const waitForSync = false;
let config = js::object(#{ waitForSync: waitForSync, writeConcern: writeConcern });
print(js::stringify(config));

let defaults = js::object(#{ replicationFactor: 2, shards: 1, writeConcern: 1 });
let merged = js::assign(#{}, defaults, config, #{ shards: 4 });
js::print_line(js::stringify(js::pick(merged, ["replicationFactor", "shards", "waitForSync", "writeConcern"])));
js::print_line(defaults.shards, defaults.writeConcern);

let assigned = js::assign(#{}, defaults, #{ shards: 9 }, (), #{ extra: true });
js::print_line(js::property(assigned, "shards"), js::property(assigned, "extra"), defaults.extra == ());
let same = js::assign(defaults, #{ shards: 2 });
js::print_line(same == defaults, defaults.shards);

let path = js::chain(["arango"], js::split("Plan/Collections", "/"), [database]);
js::print_line(path.join("/"));
let more = js::chain(path, [1, 2]);
js::print_line(more.length, js::apply(js::builtin("Math.max"), (), js::chain([3, 9, 4])));

const byName = js::object();
for name in ["b", "a", "b"] {
    byName[name] = js::add(js::or(byName[name], 0), 1);
}
js::print_line(byName.a, byName.b, byName.c == ());

let prec = js::object();
prec["/arango/Plan/Version"] = #{ old: 5 };
prec[`/arango/${database}`] = #{ oldEmpty: true };
js::print_line(js::keys(prec).length, js::property(prec["/arango/Plan/Version"], "old"));

let strange = js::object(#{
    "a-b": 1,
    "with space": 2,
    "3": "three",
    class: "word",
    "default": "word",
    "match": js::NULL,
    "new": 5,
});
js::print_line(
    js::add(strange["a-b"], strange["with space"]), strange[3], strange["3"],
    strange.class, strange["default"], strange["new"], strange["match"]
);

let tools = js::object(#{
    join: js::function(|function__, a, b| { `${js::text(a)}/${js::text(b)}` }, #{ name: "join", length: 2 }),
    twice: js::function(|function__, x| js::mul(x, 2), #{ name: "twice", length: 1 }),
    nested: #{ list: [#{ deep: "found" }] },
});
js::print_line(
    tools.join("a", "b"),
    tools.twice(4),
    js::property(js::property(tools.nested.list, 0), "deep"),
    js::apply_method(tools, "twice", [5])
);
const name = "join";
js::print_line(js::apply_method(tools, name, ["c", "d"]));
