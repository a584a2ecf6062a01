// Both keep the order in which things were added.
const seen = js::set();
for s in ["b", "a", "b", "c", "a"] {
    seen.add(s);
}
js::print_line(seen.size, seen.has("a"), seen.has("z"));
print(js::chain(seen).join(" "), js::list_from(seen).length);
js::print_line(seen.delete("a"), seen.delete("a"), seen.size);
for s in js::iterate(seen) {
    js::print_line(s);
}
seen.forEach(js::function(|function__, s| { print(`each ${js::text(s)}`); }, #{ length: 1 }));

const planned = js::set(["s1", "s2", "s3"]);
const current = js::set(["s2", "s3", "s4"]);
js::print_line(
    js::chain(planned).filter(js::function(|function__, s| !current.has(s), #{ length: 1 })),
    js::chain(current).filter(js::function(|function__, s| !planned.has(s), #{ length: 1 }))
);

fn unique(list) {
    js::chain(js::set(list))
}

js::print_line(unique(js::list([3, 1, 3, 2, 1])));
js::print_line(js::set("hello").size, js::set([1, "1"]).size);

let endpoints = js::map_of();
endpoints.set("PRMR-2", "tcp://b").set("PRMR-1", "tcp://a");
js::print_line(endpoints.size, endpoints.get("PRMR-1"), endpoints.get("PRMR-9") == ());
for endpoint2 in js::iterate(endpoints) {
    let list2 = js::iterate(endpoint2, 2);
    let id = list2[0];
    let endpoint = list2[1];
    print(`${js::text(id)} at ${js::text(endpoint)}`);
}
js::print_line(js::chain(endpoints.keys()), js::list_from(endpoints.values()));
endpoints.forEach(js::function(|function__, endpoint, id| { js::print_line(id, endpoint); }, #{ length: 2 }));

// numbers stay numbers as keys, and objects are themselves
let byPort = js::map_of([[8530, #{ name: "one" }], [8529, #{ name: "two" }]]);
js::print_line(js::property(byPort.get(8530), "name"), byPort.has("8530"));
let owner = js::object(#{ id: 1 });
let marks = js::map_of([[owner, "mine"]]);
js::print_line(marks.get(owner), marks.has(#{ id: 1 }));
js::set_member(byPort.get(8529), "name", "changed");
js::print_line(js::property(byPort.get(8529), "name"));

// lists by role
const byRole = js::map_of();
for entry in js::list([["agent", 1], ["dbserver", 2], ["agent", 3]]) {
    let list2 = js::iterate(entry, 2);
    let role = list2[0];
    let id = list2[1];
    if !byRole.has(role) {
        byRole.set(role, []);
    }
    byRole.get(role).push(id);
}
js::print_line(byRole.get("agent"), byRole.get("dbserver"));
byRole.delete("agent");
byRole.clear();
js::print_line(byRole.size);
js::print_line(js::from_entries(js::map_of([["a", 1], ["b", 2]])));
js::print_line(js::map_of(js::entries(#{ x: 5 })).get("x"));
