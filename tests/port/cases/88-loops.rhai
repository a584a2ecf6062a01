// Each round of a loop has its own variable, except with `var`.

const kept = js::list();
const registry = js::object(#{
    on: js::function(|function__, callback| { global::kept.push(callback); () }, #{ name: "on", length: 1 }),
});
let data = js::parse("{\"object\":{\"a\":1,\"b\":2},\"list\":[\"x\",\"y\"]}");

for i in 0..2 {
    let i = i;
    registry.on(js::function(|function__| i, #{}));
}
let i = 4;
while i > 0 {
    let this_i = i;
    registry.on(js::function(|function__| this_i, #{}));
    i -= 2;
}
for x in js::iterate(js::property(data, "list")) {
    let x = x;
    registry.on(js::function(|function__| x, #{}));
}
for key in js::keys_in(js::property(data, "object")) {
    let key = key;
    registry.on(js::function(|function__| key, #{}));
}
for entry in js::entries(js::property(data, "object")) {
    let key = entry[0];
    let value = entry[1];
    registry.on(js::function(|function__| key + js::text(value), #{}));
}
for entry in js::list([#{ n: 7 }, #{ n: 8 }]) {
    let n = js::property(entry, "n");
    registry.on(js::function(|function__| n, #{}));
}
for entry in js::entries(js::property(data, "object")) {
    let key = entry[0];
    let value = entry[1];
    registry.on(js::function(|function__| js::text(value) + key, #{}));
}
for (x, i) in ["p", "q"] {
    let x = x;
    let i = i;
    registry.on(js::function(|function__| x + i, #{}));
}
js::each(
    js::property(data, "object"),
    js::function(
        |function__, value, key| { registry.on(js::function(|function__| js::add(key, value), #{})); () },
        #{ length: 2 }
    )
);
for x in [1, 2] {
    let x = x;
    js::list([0])
        .map(js::function(|function__, zero| registry.on(js::function(|function__| x + zero, #{})), #{ length: 1 }));
}
let shared_ = ();
shared_ = 0;
while shared_ < 2 {
    registry.on(js::function(|function__| shared_, #{}));
    shared_ += 1;
}
print(global::kept.map(js::function(|function__, callback| js::invoke(callback), #{ length: 1 })).join());

let byName = js::map_of([["a", 1], ["b", 2]]);

fn visit(collection) {
    collection.forEach(js::function(|function__, value| { js::print_line(value); }, #{ length: 1 }));
    collection.forEach(js::function(|function__, value, key| { js::print_line(key); }, #{ length: 2 }));
}

visit(byName);
visit(js::list(["z"]));
for index in js::keys_in(js::property(data, "list")) {
    print(index + 1);
}

fn isSmall(x) {
    js::parse(if x < 2 { "true" } else { "false" })
}

js::each([1, 2, 3], js::function(|function__, x| { print(x); isSmall(x) }, #{ length: 1 }));
