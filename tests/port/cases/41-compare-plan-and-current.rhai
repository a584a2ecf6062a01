import "./lib/helper" as helper;

const globals = js::globals([
    "readDump", "extractCollections", "dump", "info", "current", "problems", "addProblem", "compare", "compareAll",
    "byName", "weak",
]);

globals.readDump = js::require("./lib/helper").readDump;
globals.extractCollections = js::require("./lib/helper").extractCollections;

globals.dump = js::invoke(globals.readDump);
globals.info = js::object();
js::invoke(globals.extractCollections, globals.info, globals.dump);
globals.current = js::property(globals.dump.arango.Current, "Collections");

globals.problems = js::list();
globals.addProblem = js::function(|function__, name, shard, text, details| {
    global::globals.problems.push(#{ details: details, name: name, shard: shard, text: text });
    ()
}, #{ name: "addProblem", length: 4 });

// compares the followers that are planned with those that are in sync
globals.compare = js::function(|function__, name, shard, planned, real| {
    if real == () {
        return js::invoke(global::globals.addProblem, name, shard, "is not there", []);
    }
    if !js::identical(js::property(real, 0), js::property(planned, 0)) {
        js::invoke(
            global::globals.addProblem,
            name,
            shard,
            "has another leader",
            [js::property(planned, 0), js::property(real, 0)]
        );
    }
    let missing = js::difference(planned, real);
    let extra = js::difference(real, planned);
    if missing.length != 0 {
        js::invoke(global::globals.addProblem, name, shard, "lacks", missing);
    }
    if extra.length != 0 {
        js::invoke(global::globals.addProblem, name, shard, "has too many", extra);
    }
    ()
}, #{ name: "compare", length: 4 });

globals.compareAll = js::function(|function__| {
    global::globals.problems = js::list();
    for entry2 in js::entries(js::property(global::globals.info, "collections")) {
        let name = entry2[0];
        let parts = entry2[1];
        let cid = js::property(parts, "cid");
        let database = js::property(parts, "database");
        let shards = js::property(parts, "shards");
        for entry3 in js::entries(shards) {
            let shard = entry3[0];
            let planned = entry3[1];
            let entry = js::property(
                js::or(js::property(js::or(js::property(global::globals.current, database), #{}), cid), #{}),
                shard
            );
            js::invoke(
                global::globals.compare,
                name,
                shard,
                planned,
                if js::truthy(entry) { js::property(entry, "servers") } else { entry }
            );
        }
    }
    js::property(global::globals.problems, "length")
}, #{ name: "compareAll" });

js::print_line(js::invoke(globals.compareAll));
js::property(globals.current.shop, "10011").s10014.servers.reverse();
js::property(globals.current.shop, "10011").s10012.servers.push("PRMR-4");
js::delete(globals.current, "_system");
js::print_line(js::invoke(globals.compareAll));

js::apply_method(
    globals.problems,
    "sort",
    [
        js::function(
            |function__, a, b| if js::identical(js::property(a, "shard"), js::property(b, "shard")) {
                a.text.localeCompare(js::property(b, "text"))
            } else if js::less(js::property(a, "shard"), js::property(b, "shard")) {
                -1
            } else {
                1
            },
            #{ length: 2 }
        ),
    ]
);
for problem2 in js::iterate(globals.problems) {
    let name = js::property(problem2, "name");
    let shard = js::property(problem2, "shard");
    let text = js::property(problem2, "text");
    let details = js::property(problem2, "details");
    print(
        `${js::text(name)} ${js::text(shard)} ${js::text(text)}${(if js::truthy(js::property(details, "length")) { `: ${js::text(details.join(", "))}` } else { "" })}`
    );
}

globals.byName = js::apply_method(globals.problems, "reduce", [js::function(|function__, groups, problem| {
    js::apply_method(
        if js::truthy(js::property(groups, js::property(problem, "name"))) {
            js::property(groups, js::property(problem, "name"))
        } else {
            js::set_member(groups, js::property(problem, "name"), [])
        },
        "push",
        [js::property(problem, "shard")]
    );
    groups
}, #{ length: 2 }), #{}]);
for name in js::keys(globals.byName).sort() {
    let shards = js::chain(js::set(js::property(globals.byName, name)));
    print(
        name + " " + shards.length + "/"
            + js::keys(js::property(js::property(globals.info.collections, name), "shards")).length
    );
}

globals.weak = js::keys(js::property(globals.info, "collections")).filter(js::function(|function__, name| {
    let collection = js::property(global::globals.info.collections, name);
    let shards = js::property(collection, "shards");
    let writeConcern = js::property(collection, "writeConcern");
    js::values(shards)
        .some(
            js::function(
                |function__, servers| js::at_most(js::property(servers, "length"), writeConcern),
                #{ length: 1 }
            )
        )
}, #{ length: 1 }));
print(`no room for a failure: ${js::text(js::or(globals.weak.join(), "none"))}`);
