// Reads a dump, finds moves that give each DB-server its share of the shards,
// and writes them into a file for the next task.

import "arangosh/fs" as fs;
import "./lib/helper" as helper;

const globals = js::globals([
    "helper", "info", "dump", "servers", "load", "shards", "perfect", "show", "moveLeader", "moves", "changed", "file",
    "started",
]);

globals.helper = js::require("./lib/helper");

globals.info = js::object();
globals.dump = helper::readDump();
helper::extractServers(globals.info, globals.dump);
helper::extractCollections(globals.info, globals.dump);

globals.servers = js::keys(js::property(globals.info, "primaries"))
    .filter(
        js::function(
            |function__, id| js::property(js::property(global::globals.info.primaries, id), "status") == "GOOD",
            #{ length: 1 }
        )
    ).sort();
globals.load = js::object();
globals.servers.forEach(
    js::function(|function__, id| { global::globals.load[id] = #{ followers: 0, leaders: 0 }; }, #{ length: 1 })
);

globals.shards = js::list();
js::each(js::property(globals.info, "collections"), js::function(|function__, collection, fullName| {
    js::each(js::property(collection, "shards"), js::function(|function__, places, shard| {
        let s = js::object(#{
            collection: js::split(fullName, "/")[1],
            database: js::property(collection, "database"),
            places: js::clone(places),
            shard: shard,
        });
        global::globals.shards.push(s);
        places.forEach(
            js::function(
                |function__, id, i| {
                    let target = global::globals.load[id];
                    let key = if js::identical(i, 0) { "leaders" } else { "followers" };
                    target[key] = js::increment(target[key]);
                },
                #{ length: 2 }
            )
        );
        ()
    }, #{ length: 2, constructor: true }));
    ()
}, #{ length: 2, constructor: true }));

globals.perfect = js::ceil(js::div(js::property(globals.shards, "length"), js::property(globals.servers, "length")));
print(
    `${js::text(js::property(globals.shards, "length"))} shards on ${js::text(js::property(globals.servers, "length"))} servers, at most ${js::text(globals.perfect)} leaders each`
);

globals.show = js::function(
    |function__| js::apply_method(
        global::globals.servers,
        "forEach",
        [
            js::function(
                |function__, id| print(
                    `  ${js::text(id)} ${js::text(js::property(js::property(global::globals.load, id), "leaders"))} + ${js::text(js::property(js::property(global::globals.load, id), "followers"))}`
                ),
                #{ length: 1 }
            ),
        ]
    ),
    #{ name: "show" }
);
js::invoke(globals.show);

globals.moveLeader = js::function(|function__, shard, from, to| {
    if !js::identical(shard.places.indexOf(to), -1) {
        return js::object(#{ data: js::NULL, success: false });
    }
    shard.places[0] = to;
    global::globals.load[from].leaders = js::sub(global::globals.load[from].leaders, 1);
    global::globals.load[to].leaders = js::increment(global::globals.load[to].leaders);
    js::object(#{
        data: #{
            collection: js::property(shard, "collection"), database: js::property(shard, "database"), fromServer: from,
            shard: js::property(shard, "shard"), toServer: to,
        },
        success: true,
    })
}, #{ name: "moveLeader", length: 3, constructor: true });

globals.moves = js::list();
globals.changed = true;
while js::truthy(globals.changed) {
    globals.changed = false;
    let full = globals.servers.filter(
        js::function(
            |function__, id| js::greater(
                js::property(js::property(global::globals.load, id), "leaders"),
                global::globals.perfect
            ),
            #{ length: 1 }
        )
    );
    for from in js::iterate(full) {
        let from = from;
        let to = js::sort_by(
            globals.servers,
            [
                js::function(
                    |function__, id| js::property(js::property(global::globals.load, id), "leaders"),
                    #{ length: 1 }
                ),
                js::function(|function__, id| id, #{ length: 1 }),
            ]
        )[0];
        let candidate = js::apply_method(
            globals.shards,
            "find",
            [
                js::function(
                    |function__, s| js::identical(js::property(s.places, 0), from)
                        && !js::truthy(s.places.includes(to)),
                    #{ length: 1 }
                ),
            ]
        );
        if candidate == () {
            continue;
        }
        let result = js::invoke(globals.moveLeader, candidate, from, to);
        let data = js::property(result, "data");
        let success = js::property(result, "success");
        if js::truthy(success) {
            globals.moves.push(data);
            globals.changed = true;
        }
    }
}

globals.file = fs::join(js::list([fs::getTempPath(), "plan.json"]));
fs::write(globals.file, js::stringify(globals.moves, js::NULL, 2));
print(`after ${js::text(js::property(globals.moves, "length"))} moves:`);
js::invoke(globals.show);

globals.started = 0;
for move in js::values_of(helper::readJsonFile(globals.file, true)) {
    print(
        "move " + js::text(js::property(move, "database")) + "/" + js::text(js::property(move, "shard")) + " from "
            + js::text(js::property(move, "fromServer")) + " to " + js::text(js::property(move, "toServer"))
    );
    globals.started = js::increment(globals.started);
}
print(
    js::identical(globals.started, js::property(globals.moves, "length")),
    js::trim(js::split(fs::read(globals.file), "\n")[2])
);
