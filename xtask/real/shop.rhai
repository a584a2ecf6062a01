//! The cluster of the play, its data, and the ways to talk to it.

// The number of documents that a collection starts with. That is enough for each shard to get some.
export const DOCUMENTS = 30;

// Seconds for a request or a command that has to succeed. A server may be an unoptimized build on a busy machine.
export const TIMEOUT = 240;

/// The servers. The grace period is long enough that none of them counts as failed merely because it is slow.
fn layout() {
    #{ agents: 3, dbservers: 3, coordinators: 1, supervision_grace_period: 15, supervision_ok_threshold: 10 }
}

fn coordinator() { cluster::current().find("coordinator1") }

/// Sends a request to the coordinator, and returns the body of the response, even if it is an error.
fn try_send(method, path, body) {
    let options = #{ timeout: global::TIMEOUT };
    if body != () { options.json = body; }
    json::parse(coordinator().request(method, path, options).body)
}

/// Sends a request that has to succeed.
fn send(method, path) { send(method, path, ()) }

fn send(method, path, body) {
    let result = try_send(method, path, body);
    if type_of(result) == "map" && result?.error == true { throw `${method} ${path}: ${result.errorMessage}`; }
    result
}

/// Runs agencysh on the cluster, and returns `exit`, `stdout` and `stderr`.
fn try_command(arguments) {
    let endpoints = cluster::current().servers("agent").map(|agent| `--endpoint=${agent.url}`);
    // Commands that change the cluster leave their undo files in the working directory.
    let options = #{ capture: true, timeout: global::TIMEOUT, cwd: fs::temp_dir() };
    process::run(env::get("AGENCYSH_PROGRAM"), endpoints + arguments, options)
}

/// Runs a command that changes the cluster, and has to succeed.
fn change(arguments) {
    let result = try_command(arguments + ["--yes"]);
    assert::equal(result?.exit, 0, `${arguments.join(" ")}: ${result.stdout}${result.stderr}`);
}

/// Runs a command that inspects the cluster, and returns its parsed output.
fn inspect(arguments) {
    let result = try_command(arguments + ["--json"]);
    assert(result.stdout != "", `${arguments.join(" ")}: ${result.stderr}`);
    json::parse(result.stdout)
}

/// Documents whose keys begin with `prefix`. They are valid edges, too.
fn documents(prefix) {
    let documents = [];
    for number in 0..global::DOCUMENTS {
        documents.push(#{ _key: `${prefix}${number}`, _from: "orders/1", _to: "orders/2", number: number });
    }
    documents
}

/// The path of the documents of a collection such as `shop/orders`.
fn documents_path(collection) {
    let names = collection.split("/");
    `/_db/${names[0]}/_api/document/${names[1]}`
}

/// Inserts the documents that the probes read.
fn fill(collection) { send("POST", documents_path(collection), documents("")); }

/// Creates a collection with documents.
fn create(database, name, properties) {
    send("POST", `/_db/${database}/_api/collection`, properties + #{ name: name });
    fill(`${database}/${name}`);
}

/// Creates a database whose collections survive the loss of one DB-server.
fn open(database, replication_version) {
    let options = #{ replicationFactor: 2, replicationVersion: replication_version };
    send("POST", "/_api/database", #{ name: database, options: options });

    create(database, "orders", #{ numberOfShards: 3 });
    create(database, "items", #{ distributeShardsLike: "orders" });
    create(database, "routes", #{ type: 3 });
}

/// The first shard of a collection.
fn shard(database, collection) { cluster::current().shards(collection, database)[0] }

/// A DB-server without a replica of the shard.
fn spare_server(shard) {
    let used = ([shard.leader()] + shard.followers()).map(|server| server.id);
    cluster::current().servers("dbserver").find(|server| server.id !in used)
}

/// Waits until a failed server leads none of the shards with two replicas.
fn wait_for_failover(server) {
    let id = server.id;
    let is_replaced = |collections| {
        let replicated = collections.values().filter(|collection| collection?.replicationFactor == 2);
        replicated.all(|collection| collection.shards.values().all(|servers| servers[0] != id))
    };
    for database in ["_system", "shop"] {
        agency::current().wait_until(`Plan/Collections/${database}`, is_replaced, #{ timeout: global::TIMEOUT });
    }
}

fn wait_until_healthy() { cluster::current().wait_until_healthy(#{ timeout: global::TIMEOUT }); }

/// Brings back all servers, and waits until the cluster has recovered.
fn recover() {
    for server in cluster::current().servers() {
        switch server.state() {
            "running" => (),
            "suspended" => server.resume(),
            _ => server.restart(),
        }
    }
    agency::current().remove("Supervision/Maintenance");
    wait_until_healthy();
}
