// Two names for one object: a change through one is seen through the other.

let info = js::object(#{ jobs: #{}, names: [] });

let names = info.names;
names.push("a");
names.push("b");
js::print_line(js::property(info.names, "length"));

let database = js::property(info.jobs, "shop");
if database == () {
    database = js::set_member(info.jobs, "shop", #{ finished: 0, pending: 0 });
}
database.pending = js::add(database.pending, 1);
database.pending = js::add(database.pending, 1);
database.finished = js::increment(database.finished);
js::print_line(js::property(info.jobs, "shop"));

let servers = js::list([#{ id: "A", shards: 0 }, #{ id: "B", shards: 0 }]);
const byId = js::object();
for s in servers {
    byId[s.id] = s;
}
byId.B.shards = 7;
js::print_line(servers[1].shards);

for server in servers {
    server.shards = js::add(server.shards, 1);
}
js::print_line(servers.map(js::function(|function__, s| s.shards, #{ length: 1 })));

let first = servers.find(js::function(|function__, s| s.id == "A", #{ length: 1 }));
first.leader = true;
print(servers.filter(js::function(|function__, s| s.leader, #{ length: 1 })).length);

// a copy of the list still has the same objects
let copy = servers.slice();
copy.pop();
copy[0].shards = 100;
js::print_line(servers.length, servers[0].shards);

// numbers and texts are copied
let a = 5;
let b = a;
b += 1;
print(a, b);

// the same, or only equal?
let x = js::object(#{ n: 1 });
let y = js::object(#{ n: 1 });
let z = x;
print(x == y, x == z, js::list([1]) == js::list([1]), js::stringify(x) == js::stringify(y));
print(servers.indexOf(first), servers.indexOf(#{ id: "A" }), servers.includes(byId.B));

// one list in two places
let followers = js::list(["C"]);
let shards = js::object(#{ s1: followers, s2: followers });
shards.s1.push("D");
js::print_line(shards.s2, followers.length);
shards.s1 = ["E"];
js::print_line(js::property(shards.s2, "length"), shards.s1);

// a chain of names down a tree
const tree = js::object();

fn put(path, value) {
    let node = global::tree;
    let parts = js::split(path, "/");
    let last = parts.pop();
    parts.forEach(js::function(|function__, part| {
        if !js::truthy(js::property(node, part)) {
            node[part] = #{};
        }
        node = js::property(node, part);
    }, #{ length: 1 }));
    node[last] = value;
}

put("Plan/DBServers/A", "none");
put("Plan/Version", 3);
put("Current/Version", 2);
js::print_line(js::stringify(tree.Plan), js::keys(tree).length);

// things that know each other
const cluster = js::object(#{ members: [], name: "one" });
for id in ["a", "b"] {
    cluster.members.push(#{ cluster: cluster, id: id });
}
let member = js::iterate(cluster.members, 2)[1];
member.cluster.name = "two";
js::print_line(
    cluster.name,
    js::property(js::property(member.cluster.members, 0), "id"),
    js::identical(js::property(member.cluster.members, 1), member)
);
