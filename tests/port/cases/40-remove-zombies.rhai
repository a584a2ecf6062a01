// Makes transactions out of what is wrong in a dump. They go to a small stand-in
// for an agency, which looks at the preconditions.

import "./lib/helper" as helper;

const dump = helper::readDump();
let info = js::object();
helper::extractCollections(info, dump);

fn lookUp(path) {
    js::split(path, "/").filter(|p| p)
        .reduce(|node, part| if node == () { () } else { node[part] }, global::dump)
}

fn httpWrapper(method, url, body) {
    let results = body.map(|entry| {
        let list = js::iterate(entry, 2);
        let operations = list[0];
        let preconditions = list[1];
        let object = preconditions;
        for path in js::keys_in(object) {
            if !js::in_object(path, js::to_object(object)) {
                continue;
            }
            if !js::is_equal(lookUp(path), js::property(preconditions[path], "old")) {
                return 0;
            }
        }
        js::each(operations, |operation, path| {
            let parts = js::split(path, "/").filter(|p| p);
            let last = parts.pop();
            let parent = lookUp(parts.join("/"));
            if operation.op == "delete" {
                js::delete(parent, last);
                ()
            } else if operation.op == "increment" {
                parent[last] = js::add(js::or(parent[last], 0), 1);
            } else {
                parent[last] = operation;
            }
        });
        1
    });
    js::object(#{
        code: if results.indexOf(0) == -1 { 200 } else { 412 },
        method: method,
        results: results,
        url: url,
    })
}

fn remove(zombie) {
    if zombie.database.length > 0 && zombie.cid.length > 0 {
        print(`removing ${js::text(zombie.database)}/${js::text(zombie.cid)}`);

        let data = js::object();
        data[`/arango/Plan/Collections/${js::text(zombie.database)}/${js::text(zombie.cid)}`] = #{
            op: "delete",
        };
        data["/arango/Plan/Version"] = #{ op: "increment" };

        let pre = js::object();
        pre[`/arango/Plan/Collections/${js::text(zombie.database)}/${js::text(zombie.cid)}`] = #{
            old: zombie.data,
        };

        let res = httpWrapper("POST", "/_api/agency/write", js::list([[data, pre]]));
        if js::identical(res.results[0], 0) {
            print("  not as expected, perhaps it is gone already");
        } else {
            print(`  ${js::text(js::stringify(res.results))} ${js::text(res.code)}`);
        }
    } else {
        print(`broken: ${js::text(js::stringify(zombie))}`);
    }
}

js::print_line(info.zombies.length, dump.arango.Plan.Version);
js::each(info.zombies, remove);
js::each(info.zombies.slice(0, 1), remove);
remove(js::object(#{ cid: "", data: #{}, database: "shop" }));
js::print_line(dump.arango.Plan.Version, js::keys_of(dump.arango.Plan.Collections.shop));

// a server goes to the bin: copies of what was, without it
const dead = "PRMR-4";
let trx = js::list(["Current/ServersRegistered", "Supervision/Health"]).map(|name| {
    let path = `arango/${name}`;
    let before = lookUp(path);
    let after = js::extend(#{}, before);
    js::delete(after, dead);
    js::list([js::from_entries([[path, after]]), js::from_entries([[path, #{ old: before }]])])
});
trx.push([#{ "arango/Plan/Version": #{ op: "increment" } }, #{}]);
js::print_line(
    httpWrapper("POST", "/_api/agency/write", trx).results,
    js::keys(dump.arango.Supervision.Health).length
);
js::print_line(httpWrapper("POST", "/_api/agency/write", trx).results, dump.arango.Plan.Version);
