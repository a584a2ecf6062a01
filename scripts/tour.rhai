#!/usr/bin/env -S agencysh run
//! A tour of the agency and its manager: keys, an election, a replicated log, a failed server, a job and a dump.
//!
//!     agencysh run scripts/tour.rhai
//!
//! An emulated cluster runs in this process; `--simulated=3,3,1` skips its waits. With `--topology FILE`, the tour uses
//! the servers of a `cluster up` instead. It restarts the leading agent, and kills and restarts a DB-server.

// An interrupted tour may have left its keys.
agency::remove("Tour");

heading("Servers");
for server in cluster::servers() {
    print(`  ${server.name}  ${server.endpoint}${if server == cluster::leader() { "  leader" } else { "" }}`);
}

heading("Set, get, remove");
let index = agency::set("Tour/servers/alpha", #{ state: "GOOD", shards: ["s1", "s2"] });
print(`  written at log index ${index}: alpha is ${agency::get("Tour/servers/alpha/state")}`);
agency::remove("Tour/servers/alpha");
assert::equal(agency::get("Tour/servers/alpha"), ());

heading("Increment, compare and swap");
for step in [1, 10, -3] {
    agency::increment("Tour/counter", step);
}
print(`  1 + 10 - 3 = ${agency::get("Tour/counter")}`);
print(`  from 8 to 9: ${agency::cas("Tour/counter", 8, 9)}; once more: ${agency::cas("Tour/counter", 8, 9)}`);

heading("A transaction with a precondition");
let operations = #{ "/arango/Tour/owner": "ann", "/arango/Tour/Version": #{ op: "increment" } };
let preconditions = #{ "/arango/Tour/owner": #{ oldEmpty: true } };
for attempt in ["first", "second"] {
    let response = agency::write([[operations, preconditions]]);
    print(`  ${attempt} attempt applied: ${response.applied}, status ${response.code}`);
}

heading("Watch a path");
agency::set("Tour/light", "red");
let next = #{ red: "green", green: "off" };
let is_off = agency::watch("Tour/light", |light| {
    print(`  the light is ${light}`);
    if light == "off" { return true; }
    // Each change causes the next.
    agency::set("Tour/light", next[light]);
    false
}, #{ timeout: 10 });
assert(is_off, "the light is still on");

heading("An election");
let leader = cluster::leader();
leader.stop();
agency::set("Tour/after", "written after the stop");
print(`  ${leader} has stopped, and ${cluster::leader()} is the new leader`);
assert::equal(agency::get("Tour/counter"), 9);
leader.restart();
cluster::wait_until_healthy();
agency::remove("Tour");

if cluster::servers("dbserver").len() >= 3 && !cluster::servers("coordinator").is_empty() {
    show_log();

    use_new_database("1");
    let orders = db::create("orders", #{ replicationFactor: 2 });
    show_failover(orders);
    show_job(orders.shards()[0]);
    drop_database();
} else {
    heading("Skipped: logs, failovers and jobs need three DB-servers and a coordinator");
}

heading("A dump");
let archive = dump::agency(cluster::current(), #{ output: fs::temp_dir() }).archive;
print(`  ${fs::size(archive)} bytes with the tree and the log of each agent; "agencysh status FILE" reads such a file`);
fs::remove_file(archive);

heading("End of the tour. `agencysh doc` describes all functions.");

fn show_log() {
    heading("A replicated log");
    if arango::get("/_api/version?details=true").details?["replication2-enabled"] != "true" {
        print("  skipped: this arangod is built without replication version 2");
        return;
    }

    use_new_database("2");
    let log = logs::create(#{ writeConcern: 2 });
    let index = log.append(#{ coins: 3 });
    print(`  ${log.leader()} leads ${log.followers().len()} followers, and has committed entry ${index}`);

    heading("A new term");
    let term = log.term();
    log.bump_term();
    print(`  term ${term} -> ${log.term()}; entry ${index} is still ${json::stringify(log.entry(index))}`);

    log.drop();
    drop_database();
}

fn show_failover(orders) {
    heading("A failed server");
    let shard = orders.shards()[0];
    let server = shard.leader();
    let writer = orders.start_writer();
    wait::poll(|| orders.count() >= 5);

    server.kill();
    print(`  ${server} led shard ${shard.name} and was killed; the supervision waits for its grace period`);
    let successor = shard.wait_for_failover(server);
    print(`  ${server} is ${server.health()}, and ${successor} has taken over`);
    server.restart();
    server.cluster.wait_until_healthy();

    let writes = writer.stop();
    assert::equal(writer.anomalies(), []);
    print(`  of ${writes.acknowledged.len()} writes that were acknowledged meanwhile, none is lost`);
}

fn show_job(shard) {
    heading("A job");
    let job = jobs::move_shard(shard, #{ from: shard.leader(), to: shard.followers()[0] });
    job.wait_until_finished();
    print(`  moveShard is ${job.state()}: ${shard.leader()} leads shard ${shard.name}`);
}

/// Creates a database for the tour, with a unique name.
fn use_new_database(replication_version) {
    let name = `tour${agency::unique_id()}`;
    db::create_database(name, #{ replicationVersion: replication_version });
    db::use_database(name);
}

/// Drops the database of `use_new_database`.
fn drop_database() {
    let name = db::name();
    db::use_database("_system");
    db::drop_database(name);
}

fn heading(text) { print("\n" + text); }
