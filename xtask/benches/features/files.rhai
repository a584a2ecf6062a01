// Writes the inputs of the features into the working directory. Argument: the size, a multiple of 20.
//
// `--seed` decides names, values and the placement of shards, but no count, so that the results can be checked.

const TIME = "2026-01-01T12:00:00Z";

fn write_records(size) {
    let records = [];
    let transaction = #{};
    for i in 0..size {
        let tags = [random::digits(4), random::digits(8)];
        records.push(#{ name: `item${i}`, rank: random::range(0, 1000000), weight: random::float(), tags: tags });
        transaction[`/arango/Bench/written/k${i}`] = #{ op: "set", "new": "item" };
    }

    fs::write("records.json", json::stringify(records));
    fs::write("transaction.json", json::stringify([[transaction, #{ "/arango/Bench/small": #{ old: ["item"] } }]]));

    let text = "";
    for i in 0..size { text += `item${i} ${random::digits(90)}` + "\n"; }
    fs::write("text.txt", text);
}

/// The messages of an editor that opens a script, and asks for its outline.
fn editor_session(script) {
    let document = #{ uri: "untitled:script.rhai" };
    let opened = document + #{ languageId: "rhai", version: 1, text: script };
    let session = "";
    for message in [
        #{ id: 1, method: "initialize", params: #{ capabilities: #{} } },
        #{ method: "initialized", params: #{} },
        #{ method: "textDocument/didOpen", params: #{ textDocument: opened } },
        #{ id: 2, method: "textDocument/documentSymbol", params: #{ textDocument: document } },
        #{ id: 3, method: "shutdown" },
        #{ method: "exit" },
    ] {
        let body = json::stringify(message + #{ jsonrpc: "2.0" });
        session += "Content-Length: " + body.len() + "\r\n\r\n" + body;
    }
    session
}

fn write_scripts(size) {
    let script = "";
    let source = "";
    let tests = "";
    for i in 0..size / 10 {
        let factor = random::range(2, 1000);
        script += `fn item${i}(list){list.filter(|x|x>${i}).map(|x|x*${factor})}` + "\n";
        source += `function item${i}(list) { return list.filter(x => x > ${i}).map(x => x * ${factor}); }` + "\n";
        source += `print(item${i}([1, 2]));` + "\n";
        tests += `fn test_${i}() { assert::equal(${factor} * ${i}, ${factor * i}); }` + "\n";
    }

    fs::write("script.rhai", script);
    fs::write("mistake.rhai", script + "print(missing);\n");
    fs::write("editor.txt", editor_session(script));
    fs::write("source.js", source);
    fs::write("sums_test.rhai", tests);
}

/// The tree of a healthy cluster without databases.
fn new_tree(server_count) {
    let tree = #{
        Plan: #{ Version: 1, Collections: #{}, Databases: #{}, DBServers: #{}, Coordinators: #{} },
        Current: #{ Version: 1, Collections: #{}, Databases: #{}, ServersKnown: #{}, ServersRegistered: #{} },
        Supervision: #{ Health: #{}, Shards: #{}, DBServers: #{}, State: #{ Mode: "Normal", Timestamp: global::TIME } },
        Target: #{ ToDo: #{}, Pending: #{}, Finished: #{}, Failed: #{}, FailedServers: #{}, MapUniqueToShortID: #{} },
        Sync: #{ LatestID: 1000000000, UserVersion: 1 },
    };
    tree += #{ InitDone: true, Cluster: "bench", ClusterUpgradeVersion: 31200, Agency: #{ Definition: 1 } };
    tree.Target += #{ Version: 1, CleanedServers: [], ToBeCleanedServers: [] };

    for number in 0..=server_count {
        let id = `PRMR-${random::digits(12)}`;
        let name = "DBServer" + `${10000 + number}`.sub_string(1);
        if number == 0 {
            id = `CRDN-${random::digits(12)}`;
            name = "Coordinator0001";
            tree.Plan.Coordinators[id] = "none";
        } else {
            tree.Plan.DBServers[id] = "none";
        }

        let endpoint = `tcp://server${number}.invalid:8530`;
        tree.Current.ServersKnown[id] = #{ rebootId: 1 };
        tree.Current.ServersRegistered[id] = #{ endpoint: endpoint };
        tree.Target.MapUniqueToShortID[id] = #{ ShortName: name };
        tree.Supervision.Health[id] = #{
            Endpoint: endpoint, ShortName: name, Status: "GOOD", SyncStatus: "SERVING", Version: "3.12.7",
            Timestamp: global::TIME, SyncTime: global::TIME, LastAckedTime: global::TIME,
        };
    }
    tree.Current += #{ DBServers: tree.Plan.DBServers, Coordinators: tree.Plan.Coordinators };
    tree
}

/// Adds a collection with three shards to the tree in `this`, and returns a job that moves one of them.
fn add_collection(database, number, servers) {
    let id = 100000 + 4 * number;
    let planned = #{ id: `${id}`, name: `item${number}`, type: 2, shardingStrategy: "hash", shardKeys: ["_key"] };
    planned += #{ numberOfShards: 3, replicationFactor: 2, writeConcern: 1, shards: #{} };
    planned.indexes = [#{ id: "0", name: "primary", type: "primary", fields: ["_key"], unique: true, sparse: false }];
    let current = #{};

    let chosen = random::sample(servers, 3);
    for i in 0..3 {
        let replicas = [chosen[i], chosen[(i + 1) % 3]];
        planned.shards[`s${id + 1 + i}`] = replicas;
        current[`s${id + 1 + i}`] = #{
            error: false, errorNum: 0, servers: replicas, failoverCandidates: replicas, indexes: planned.indexes,
        };
    }
    this.Plan.Collections[database][`${id}`] = planned;
    this.Current.Collections[database][`${id}`] = current;

    #{
        type: "moveShard", creator: "rebalance", database: database, collection: `${id}`, shard: `s${id + 1}`,
        fromServer: chosen[1], toServer: chosen[2], isLeader: false, timeCreated: global::TIME,
    }
}

/// Returns the changes, by path, that a rebalancing makes for one collection: two jobs and, for some, a lock.
fn job_changes(number, job, parent) {
    let id = `${1000 + 2 * number}`;
    let changes = [[["Target", "Finished", `${1001 + 2 * number}`], job + #{ jobId: `${1001 + 2 * number}` }]];
    job.jobId = id;

    switch number % 4 {
        0 => {
            changes.push([["Target", "Pending", id], job + #{ timeStarted: global::TIME }]);
            changes.push([["Supervision", "Shards", job.shard], id]);
        }
        1 => {
            job += #{ jobId: `${parent}-${number}`, parentJob: parent, creator: parent };
            changes.push([["Target", "ToDo", job.jobId], job]);
        }
        _ => changes.push([["Target", "ToDo", id], job]),
    }
    changes
}

/// Writes a cluster before and during a rebalancing, and the agency's log between the two.
fn write_dumps(size) {
    let tree = new_tree(3 + size / 100);
    let servers = tree.Plan.DBServers.keys();
    let databases = [];
    for i in 0..size / 20 {
        let name = if i == 0 { "_system" } else { `db${i}` };
        databases.push(name);
        tree.Plan.Databases[name] = #{ id: `${i + 1}`, name: name, replicationVersion: "1" };
        tree.Plan.Collections[name] = #{};
        tree.Current.Collections[name] = #{};
    }

    let parent = #{ type: "cleanOutServer", jobId: "1", creator: "operator", server: servers[0] };
    let changes = [
        [["Target", "Pending", "1"], parent + #{ timeCreated: global::TIME }],
        [["Supervision", "DBServers", servers[0]], "1"],
        // `doctor` has to find this lock of a job that does not exist.
        [["Supervision", "Shards", "s100002"], "2"],
    ];
    for number in 0..size {
        let job = tree.add_collection(databases[number % databases.len()], number, servers);
        changes += job_changes(number, job, "1");
    }
    fs::write("before.json", json::stringify(#{ arango: tree }));

    let entry = #{ term: 1, clientId: "", epoch_millis: time::parse_iso8601(global::TIME).to_int() * 1000 };
    let entries = [entry + #{ index: 1, query: #{ "/arango": #{ op: "set", "new": tree } } }];
    for change in changes {
        let path = change[0];
        tree[path[0]][path[1]][path[2]] = change[1];

        let query = [[`/arango/${path[0]}/${path[1]}/${path[2]}`, #{ op: "set", "new": change[1] }]].to_map();
        entries.push(entry + #{ index: entries.len() + 1, query: query });
    }
    fs::write("tree.json", json::stringify(#{ arango: tree }));
    let recorded = #{ index: entries.len(), term: 1, agency: #{ arango: tree }, log: entries };
    fs::write("state.json", json::stringify(recorded));
}

let size = env::args()[0].parse_int();
write_records(size);
write_scripts(size);
write_dumps(size);
