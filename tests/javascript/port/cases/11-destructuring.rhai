let server = js::object(#{ id: "PRMR-1", endpoint: "tcp://127.0.0.1:8530", status: "GOOD", shards: [3, 4, 5] });

let id = server.id;
let status = server.status;
let address = server.endpoint;
let shortName = js::property(server, "shortName") ?? "none";
let list2 = js::list(server.shards);
let firstShard = list2[0];
let otherShards = list2.slice(1);
js::print_line(id, status, address, shortName);
js::print_line(firstShard, otherShards);

let list2 = js::split(js::replace(address, "tcp://", ""), ":");
let host = list2[0];
let port = list2[1];
js::print_line(host, port);
let list2 = js::list(["a", "b", "c", "d"]);
let second = list2[1];
let fourth = list2[3];
js::print_line(second, fourth);

let low = 9;
let high = 2;
if js::greater(low, high) {
    let list2 = js::list([high, low]);
    low = list2[0];
    high = list2[1];
}
js::print_line(low, high);

// in parameters
fn show(options) {
    let id = options.id;
    let status = options.status;
    js::text(`${id}=${status}`)
}

print(show(server));

fn place(options, entry) {
    let id = options.id;
    let parts = js::property(options, "position") ?? js::object(#{ row: 0, column: 0 });
    let row = parts.row;
    let column = parts.column;
    let list = js::iterate(entry, 2);
    let a = list[0];
    let b = list[1] ?? "b";
    js::list([id, row, column, a, b]).join()
}

print(place(js::object(#{ id: 1, position: #{ row: 2, column: 3 } }), js::list(["a"])));
print(place(js::object(#{ id: 1 }), js::list(["x", "y"])));

// in loops and callbacks
let counts = js::object(#{ orders: 3, users: 1 });
for entry in js::entries(counts) {
    let name = entry[0];
    let count = entry[1];
    js::print_line(name, count);
}
let moves = js::list([#{ from: "a", to: "b" }, #{ from: "b", to: "c" }]);
for move in moves {
    let from = move.from;
    let to = move.to;
    print(js::text(`${from} -> ${to}`));
}
js::print_line(
    js::entries(counts)
        .map(
            |entry| {
                let list = js::iterate(entry, 2);
                let name = list[0];
                let count = list[1];
                `${name.toUpperCase()}${js::text(count)}`
            }
        )
);

// functions that give several results
fn findServer(name) {
    let found = name == "one";
    js::object(#{ found: found, name: name })
}

let result = findServer("one");
let found = result.found;
let given = result.name;
js::print_line(found, given);

fn minMax(list) {
    js::list([
        js::apply(js::builtin("Math.min"), (), js::chain(list)),
        js::apply(js::builtin("Math.max"), (), js::chain(list)),
    ])
}

let list2 = minMax(js::list([4, 1, 8]));
let min = list2[0];
let max = list2[1];
js::print_line(min, max);

let dropped = server.status;
let shards = server.shards;
let rest = js::rest(server, ["status", "shards"]);
js::print_line(js::keys(rest).sort().join(), dropped, shards.length);
let x = ();
let y = ();
let parts = js::object(#{ x: 1 });
x = parts.x;
y = js::property(parts, "y") ?? 5;
js::print_line(x, y);
let deep = js::property(js::property(js::object(), "a") ?? js::object(), "b") ?? "deep";
js::print_line(deep);
