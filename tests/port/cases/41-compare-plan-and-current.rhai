import "./lib/helper" as helper;

// The variables that functions share.
const state = js::object(#{ problems: () });

let dump = helper::readDump();
const info = js::object();
helper::extractCollections(info, dump);
const current = dump.arango.Current.Collections;

state.problems = js::list();

fn addProblem(name, shard, text, details) {
    global::state.problems.push(#{ details: details, name: name, shard: shard, text: text });
    ()
}

// compares the followers that are planned with those that are in sync
fn compare(name, shard, planned, real) {
    if real == () {
        return addProblem(name, shard, "is not there", js::list());
    }
    if !js::identical(real[0], js::property(planned, 0)) {
        addProblem(name, shard, "has another leader", js::list([js::property(planned, 0), real[0]]));
    }
    let missing = js::difference(planned, real);
    let extra = js::difference(real, planned);
    if missing.length != 0 {
        addProblem(name, shard, "lacks", missing);
    }
    if extra.length != 0 {
        addProblem(name, shard, "has too many", extra);
    }
}

fn compareAll() {
    global::state.problems = js::list();
    for entry2 in js::entries(global::info.collections) {
        let name = entry2[0];
        let parts = entry2[1];
        let cid = parts.cid;
        let database = parts.database;
        let shards = parts.shards;
        for entry3 in js::entries(shards) {
            let shard = entry3[0];
            let planned = entry3[1];
            let entry = js::or(js::or(global::current[database], #{})[cid], #{})[shard];
            compare(name, shard, planned, if js::truthy(entry) { js::property(entry, "servers") } else { entry });
        }
    }
    global::state.problems.length
}

print(compareAll());
current.shop["10011"].s10014.servers.reverse();
current.shop["10011"].s10012.servers.push("PRMR-4");
js::delete(current, "_system");
print(compareAll());

state.problems.sort(
    |a, b| if js::identical(a.shard, b.shard) {
        a.text.localeCompare(b.text)
    } else if js::less(a.shard, b.shard) {
        -1
    } else {
        1
    }
);
for problem2 in state.problems {
    let name = problem2.name;
    let shard = problem2.shard;
    let text = problem2.text;
    let details = problem2.details;
    print(
        `${js::text(name)} ${js::text(shard)} ${js::text(text)}${(if details.length != 0 { `: ${details.join(", ")}` } else { "" })}`
    );
}

const byName = state.problems.reduce(|groups, problem| {
    js::apply_method(
        if js::truthy(groups[problem.name]) { groups[problem.name] } else { js::set_member(groups, problem.name, []) },
        "push",
        [problem.shard]
    );
    groups
}, #{});
for name in js::keys(byName).sort() {
    let shards = js::chain(js::set(byName[name]));
    print(name + " " + shards.length + "/" + js::keys(js::property(info.collections[name], "shards")).length);
}

let weak = js::keys(info.collections).filter(|name| {
    let parts = js::to_object(info.collections[name]);
    let shards = parts.shards;
    let writeConcern = parts.writeConcern;
    js::values(shards).some(|servers| js::at_most(js::property(servers, "length"), writeConcern))
});
print(`no room for a failure: ${js::or(weak.join(), "none")}`);
