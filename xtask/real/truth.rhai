//! Finds out which collections work by reading and writing them, and compares the diagnosis with that.

import "shop" as shop;

// Seconds after which a read or a write counts as failed.
const PROBE_TIMEOUT = 8;

// The number of times that the cluster may change while it is being judged.
const MAX_CHANGES = 5;

/// The names of the user's collections, such as `shop/orders`, as the coordinator knows them.
fn collections() {
    let names = [];
    for database in shop::send("GET", "/_api/database").result {
        for collection in shop::send("GET", `/_db/${database}/_api/collection?excludeSystem=true`).result {
            names.push(`${database}/${collection.name}`);
        }
    }
    names.order()
}

/// Reads and writes documents on all shards. Returns the collections that are `unreadable`, `unwritable` and `working`.
fn probe(collections) {
    // All requests run at once, as some may hang. New keys keep a write from waiting for the locks of an earlier one.
    let reads = collections.map(|name| start("PUT", shop::documents_path(name) + "?onlyget=true", ""));
    let writes = collections.map(|name| start("POST", shop::documents_path(name), `${time::now()}-`));
    let deadline = time::now() + global::PROBE_TIMEOUT;

    let truth = #{ unreadable: [], unwritable: [], working: [] };
    for (name, index) in collections {
        let is_readable = succeeds(reads[index], deadline);
        let is_writable = succeeds(writes[index], deadline);
        if !is_readable { truth.unreadable.push(name); }
        if !is_writable { truth.unwritable.push(name); }
        if is_readable && is_writable { truth.working.push(name); }
    }
    truth
}

/// Starts a request for documents in the background of the coordinator, and returns the id of that job.
private fn start(method, path, key_prefix) {
    let options = #{ json: shop::documents(key_prefix), headers: #{ "x-arango-async": "store" } };
    let response = http::request(method, shop::coordinator().url + path, options);
    assert::equal(response.code, 202, response.body);
    response.headers["x-arango-async-id"]
}

/// Returns whether a job succeeds for all of its documents before the deadline.
private fn succeeds(job, deadline) {
    loop {
        let response = shop::coordinator().request("PUT", `/_api/job/${job}`);
        if response.code != 204 {
            return response.code < 300 && json::parse(response.body).all(|document| document?.error != true);
        }
        if time::now() > deadline { return false; }
        time::sleep(0.2);
    }
}

/// Compares `status` and `shards` with what works, records the state as `name`, and returns the collections that fail.
///
/// `facts` go into the truth file: `about`, `healthy`, and the optional ones of `tests/recordings/dumps/README.md`.
fn judge(name, facts) { judge(name, facts, collections()) }

fn judge(name, facts, collections) {
    // A probe can change the state: a leader notices the loss of a follower only when it writes. So the verdict has to
    // lie between two probes that agree.
    let before = probe(collections);
    for attempt in 0..=global::MAX_CHANGES {
        let status = shop::inspect(["status"]);
        let rows = shop::inspect(["shards"]).filter(|row| !row.is_system);
        let archive = take_dump();
        let truth = probe(collections);
        if truth != before {
            before = truth;
            continue;
        }

        let path = fs::join(env::get("AGENCYSH_TEST_DUMPS"), name);
        fs::copy_file(archive, `${path}.zip`);
        fs::write(`${path}.truth.json`, json::stringify(facts + truth, 2) + "\n");
        print(`${name}: ${status.headline}`);

        let failing = collections.filter(|name| name !in truth.working);
        assert::equal(rows.map(|row| row.name).order(), collections);
        assert::equal(rows.filter(|row| row.harm == "unavailable").map(|row| row.name).order(), failing);
        assert::equal(status.impact == "unavailable", !failing.is_empty(), status.headline);
        assert::equal(truth.working.filter(|name| !failing.is_empty() && name in status.headline), []);
        assert::equal(status.healthy, facts.healthy, status.headline);
        return failing;
    }
    throw `the cluster does not settle; the last probe found ${before}`;
}

/// Returns the collections that `can-restart` expects to fail without a server.
fn forecast(server) {
    let verdict = shop::inspect(["can-restart", server.id]);
    assert::equal(verdict.unknown, ());

    let names = [];
    for loss in verdict.losses {
        // The path is Plan/Collections/DATABASE/ID/shards/SHARD.
        let keys = loss.path.split("/");
        names.push(`${keys[2]}/${agency::current().get(keys.extract(0, 4).join("/")).name}`);
    }
    collections().filter(|name| name in names)
}

/// Dumps the agency without the id of this machine, which the servers register.
private fn take_dump() {
    let host = shop::send("GET", "/_api/version?details=true").details?.host;
    dump::agency(cluster::current(), #{ output: fs::temp_dir(), secrets: if host == () { [] } else { [host] } }).archive
}
