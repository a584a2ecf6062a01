// Makes transactions out of what is wrong in a dump. They go to a small stand-in
// for an agency, which looks at the preconditions.

import "./lib/helper" as helper;

const globals = js::globals(["helper", "dump", "info", "lookUp", "httpWrapper", "remove", "dead", "trx"]);

globals.helper = js::require("./lib/helper");

globals.dump = helper::readDump();
globals.info = js::object();
helper::extractCollections(globals.info, globals.dump);

globals.lookUp = js::function(
    |function__, path| js::apply_method(
        js::apply_method(path, "split", ["/"]).filter(js::function(|function__, p| p, #{ length: 1 })),
        "reduce",
        [
            js::function(
                |function__, node, part| if node == () { () } else { js::property(node, part) },
                #{ length: 2 }
            ),
            global::globals.dump,
        ]
    ),
    #{ name: "lookUp", length: 1 }
);

globals.httpWrapper = js::function(|function__, method, url, body| {
    let results = body.map(js::function(|function__, entry| {
        let list = js::iterate(entry, 2);
        let operations = list[0];
        let preconditions = list[1];
        let object = preconditions;
        for path in js::keys_in(object) {
            if !js::in_object(path, js::to_object(object)) {
                continue;
            }
            if !js::is_equal(
                js::invoke(global::globals.lookUp, path),
                js::property(js::property(preconditions, path), "old")
            ) {
                return 0;
            }
        }
        js::each(operations, js::function(|function__, operation, path| {
            let parts = js::split(path, "/").filter(js::function(|function__, p| p, #{ length: 1 }));
            let last = parts.pop();
            let parent = js::invoke(global::globals.lookUp, parts.join("/"));
            if js::property(operation, "op") == "delete" {
                js::delete(parent, last);
                ()
            } else if js::property(operation, "op") == "increment" {
                parent[last] = js::add(js::or(js::property(parent, last), 0), 1);
            } else {
                parent[last] = operation;
            }
        }, #{ length: 2, constructor: true }));
        1
    }, #{ length: 1 }));
    js::object(#{
        code: if js::identical(results.indexOf(0), -1) { 200 } else { 412 },
        method: method,
        results: results,
        url: url,
    })
}, #{ name: "httpWrapper", length: 3, constructor: true });

globals.remove = js::function(|function__, zombie| {
    if js::greater(js::property(zombie.database, "length"), 0) && js::greater(js::property(zombie.cid, "length"), 0) {
        print(`removing ${js::text(js::property(zombie, "database"))}/${js::text(js::property(zombie, "cid"))}`);

        let data = js::object();
        data[`/arango/Plan/Collections/${js::text(js::property(zombie, "database"))}/${js::text(js::property(zombie, "cid"))}`] = #{
            op: "delete",
        };
        data["/arango/Plan/Version"] = #{ op: "increment" };

        let pre = js::object();
        pre[`/arango/Plan/Collections/${js::text(js::property(zombie, "database"))}/${js::text(js::property(zombie, "cid"))}`] = #{
            old: js::property(zombie, "data"),
        };

        let res = js::invoke(global::globals.httpWrapper, "POST", "/_api/agency/write", [[data, pre]]);
        if js::identical(js::property(res.results, 0), 0) {
            print("  not as expected, perhaps it is gone already");
        } else {
            print(`  ${js::text(js::stringify(js::property(res, "results")))} ${js::text(js::property(res, "code"))}`);
        }
    } else {
        print(`broken: ${js::text(js::stringify(zombie))}`);
    }
}, #{ name: "remove", length: 1, constructor: true });

js::print_line(js::property(globals.info.zombies, "length"), js::property(globals.dump.arango.Plan, "Version"));
js::each(js::property(globals.info, "zombies"), globals.remove);
js::each(globals.info.zombies.slice(0, 1), globals.remove);
js::invoke(globals.remove, #{ cid: "", data: #{}, database: "shop" });
js::print_line(
    js::property(globals.dump.arango.Plan, "Version"),
    js::keys_of(js::property(globals.dump.arango.Plan.Collections, "shop"))
);

// a server goes to the bin: copies of what was, without it
globals.dead = "PRMR-4";
globals.trx = js::list(["Current/ServersRegistered", "Supervision/Health"]).map(js::function(|function__, name| {
    let path = `arango/${name}`;
    let before = js::invoke(global::globals.lookUp, path);
    let after = js::extend(#{}, before);
    js::delete(after, global::globals.dead);
    js::list([js::from_entries([[path, after]]), js::from_entries([[path, #{ old: before }]])])
}, #{ length: 1 }));
globals.trx.push([#{ "arango/Plan/Version": #{ op: "increment" } }, #{}]);
js::print_line(
    js::property(js::invoke(globals.httpWrapper, "POST", "/_api/agency/write", globals.trx), "results"),
    js::keys(js::property(globals.dump.arango.Supervision, "Health")).length
);
js::print_line(
    js::property(js::invoke(globals.httpWrapper, "POST", "/_api/agency/write", globals.trx), "results"),
    js::property(globals.dump.arango.Plan, "Version")
);
