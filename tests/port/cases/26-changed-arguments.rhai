// What a function does to the object it was given, the caller sees.

fn addServer(info, server) {
    if !js::truthy(js::property(info.servers, server.role)) {
        info.servers[server.role] = [];
    }
    js::property(info.servers, server.role).push(server.id);
    info.count = js::increment(info.count);
    server.known = true;
}

let info = js::object(#{ count: 0, servers: #{} });
let one = js::object(#{ id: "PRMR-1", role: "dbserver" });
addServer(info, one);
addServer(info, js::object(#{ id: "PRMR-2", role: "dbserver" }));
addServer(info, js::object(#{ id: "AGNT-1", role: "agent" }));
js::print_line(info.count, js::property(info.servers, "dbserver"), one.known);

fn fillDefaults(options) {
    for name in ["agents", "dbservers"] {
        if options[name] == () {
            options[name] = 3;
        }
    }
}

let options = js::object(#{ agents: 1 });
fillDefaults(options);
js::print_line(options.agents, options.dbservers);

// but a new value for the parameter itself stays inside
fn replaceList(list) {
    list.push("inside");
    list = js::list(["new"]);
    list.push("lost");
    list
}

let given = js::list(["outside"]);
js::print_line(replaceList(given), given);

fn removeFirst(list) {
    list.shift()
}

let args = js::list(["task", "a", "b"]);
let task = removeFirst(args);
js::print_line(task, args);

// changes from a function in a function, in a loop
fn collect(tree, result, depth) {
    for name in js::keys(tree).sort() {
        result.names.push(js::apply_method("  ", "repeat", [depth]) + name);
        result.deepest = js::max(result.deepest, depth);
        if js::typeof(js::property(tree, name)) == "object" {
            collect(js::property(tree, name), result, depth + 1);
        }
    }
}

let result = js::object(#{ deepest: 0, names: [] });
collect(js::object(#{ Plan: #{ Collections: #{ shop: 1 }, Version: 2 }, Current: #{ Version: 1 } }), result, 0);
print(result.names.join("\n"));
js::print_line(result.deepest);

fn sortShards(collection) {
    collection.shards.sort();
    js::delete(collection, "temporary");
    js::assign(collection, #{ checked: true });
}

let collection = js::object(#{ shards: ["s2", "s1"], temporary: 1 });
sortShards(collection);
js::print_line(collection);

let matrix = js::list([[0, 0], [0, 0]]);

fn set(m, row, column, value) {
    m[row][column] = value;
}

set(matrix, 1, 0, 5);
js::print_line(matrix);
