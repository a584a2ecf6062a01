// Reads a dump, finds moves that give each DB-server its share of the shards,
// and writes them into a file for the next task.

import "arangosh/fs" as fs;
import "./lib/helper" as helper;

const info = js::object();
let dump = helper::readDump();
helper::extractServers(info, dump);
helper::extractCollections(info, dump);

const servers = js::keys(info.primaries).filter(|id| js::property(info.primaries[id], "status") == "GOOD").sort();
const load = js::object();
servers.forEach(|id| { load[id] = #{ followers: 0, leaders: 0 }; });

const shards = js::list();
js::each(info.collections, |collection, fullName| {
    js::each(collection.shards, |places, shard| {
        let s = js::object(#{
            collection: js::split(fullName, "/")[1],
            database: collection.database,
            places: js::clone(places),
            shard: shard,
        });
        shards.push(s);
        places.forEach(
            |id, i| {
                let target = load[id];
                let key = if js::identical(i, 0) { "leaders" } else { "followers" };
                target[key] = js::increment(target[key]);
            }
        );
    });
    ()
});

const perfect = js::ceil(js::div(shards.length, servers.length));
print(`${shards.length} shards on ${servers.length} servers, at most ${js::text(perfect)} leaders each`);

fn show() {
    global::servers.forEach(
        |id| {
            print(`  ${js::text(id)} ${js::text(global::load[id].leaders)} + ${js::text(global::load[id].followers)}`);
        }
    );
}

show();

fn moveLeader(shard, from, to) {
    if shard.places.indexOf(to) != -1 {
        return js::object(#{ data: js::NULL, success: false });
    }
    shard.places[0] = to;
    global::load[from].leaders = js::sub(global::load[from].leaders, 1);
    global::load[to].leaders = js::increment(global::load[to].leaders);
    js::object(#{
        data: #{
            collection: shard.collection, database: shard.database, fromServer: from,
            shard: shard.shard, toServer: to,
        },
        success: true,
    })
}

let moves = [];
let changed = true;
while changed {
    changed = false;
    let full = servers.filter(|id| js::greater(load[id].leaders, perfect));
    for from in full {
        let to = js::sort_by(servers, [|id| load[id].leaders, |id| id])[0];
        let candidate = shards.find(|s| js::identical(s.places[0], from) && !s.places.includes(to));
        if candidate == () {
            continue;
        }
        let result = moveLeader(candidate, from, to);
        let data = result.data;
        let success = result.success;
        if js::truthy(success) {
            moves.push(data);
            changed = true;
        }
    }
}

let file = fs::join(js::list([fs::getTempPath(), "plan.json"]));
fs::write(file, js::stringify(moves, js::NULL, 2));
print(`after ${moves.len} moves:`);
show();

let started = 0;
for move in js::values_of(helper::readJsonFile(file, true)) {
    print(
        "move " + js::text(move.database) + "/" + js::text(move.shard) + " from " + js::text(move.fromServer) + " to "
            + js::text(move.toServer)
    );
    started += 1;
}
print(started == moves.len, js::trim(js::split(fs::read(file), "\n")[2]));
