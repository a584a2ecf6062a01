// Each round of a loop has its own variable, except with `var`.

const kept = js::list();
const registry = js::object(#{ on: |callback| { global::kept.push(callback); () } });
let data = js::parse("{\"object\":{\"a\":1,\"b\":2},\"list\":[\"x\",\"y\"]}");

for i in 0..2 {
    let i = i;
    registry.on(|| i);
}
let i = 4;
while i > 0 {
    let this_i = i;
    registry.on(|| this_i);
    i -= 2;
}
for x in data.list {
    let x = x;
    registry.on(|| x);
}
for key in js::keys_in(data.object) {
    let key = key;
    registry.on(|| key);
}
for entry in js::entries(data.object) {
    let key = entry[0];
    let value = entry[1];
    registry.on(|| key + js::text(value));
}
for entry in js::list([#{ n: 7 }, #{ n: 8 }]) {
    let n = entry.n;
    registry.on(|| n);
}
for entry in js::entries(data.object) {
    let key = entry[0];
    let value = entry[1];
    registry.on(|| js::text(value) + key);
}
for (x, i) in ["p", "q"] {
    let x = x;
    let i = i;
    registry.on(|| x + i);
}
js::each(data.object, |value, key| { registry.on(|| js::add(key, value)); () });
for x in [1, 2] {
    let x = x;
    js::list([0]).map(|zero| registry.on(|| x + zero));
}
let shared_ = ();
shared_ = 0;
while shared_ < 2 {
    registry.on(|| shared_);
    shared_ += 1;
}
print(global::kept.map(|callback| js::invoke(callback)).join());

let byName = js::map_of([["a", 1], ["b", 2]]);

fn visit(collection) {
    collection.forEach(|value| { js::print_line(value); });
    collection.forEach(|value, key| { js::print_line(key); });
}

visit(byName);
visit(js::list(["z"]));
for index in js::keys_in(data.list) {
    print(index + 1);
}

fn isSmall(x) {
    js::parse(if x < 2 { "true" } else { "false" })
}

js::each([1, 2, 3], |x| { print(x); isSmall(x) });
