#!/usr/bin/env -S agencysh run
//! A tour of the agency: an example of each operation.
//!
//!     agencysh run scripts/tour.rhai
//!
//! Three embedded agents run in this process and communicate over loopback. With `--topology FILE`, the tour uses the
//! three agents of a `cluster up` instead; it stops and restarts their leader.

import "assert" as assert;

let agency = agency::current();
// an interrupted tour may have left its keys
agency.remove("Tour");

heading("Leader");
let leader = agency.leader();
for agent in agency.agents() {
    print(`  ${agent.id}  ${agent.endpoint}${if agent.id == leader { "  leader" } else { "" }}`);
}
assert::equal(agency.agents().len(), 3);

heading("Set, get, remove");
let index = agency.set("Tour/servers/alpha", #{ state: "GOOD", shards: ["s1", "s2"] });
print(`  written at log index ${index}`);
print(`  alpha is ${agency.get("Tour/servers/alpha/state")}`);
print(`  a missing path is (): ${agency.get("Tour/servers/beta") == ()}`);
agency.remove("Tour/servers/alpha");
assert::is_false(agency.exists("Tour/servers/alpha"));

heading("Increment");
for step in [1, 10, -3] {
    agency.increment("Tour/counter", step);
}
print(`  1 + 10 - 3 = ${agency.get("Tour/counter")}`);
assert::equal(agency.get("Tour/counter"), 8);

heading("Compare and swap under contention");
let clients = ["ann", "bob", "cem"].map(|name| #{ name: name, done: 0, conflicts: 0 });

agency.set("Tour/tickets", 0);
while clients.some(|client| client.done < 5) {
    // all clients read before the first one writes, so that one of them gets a ticket in each round
    let values = clients.map(|client| agency::current().get("Tour/tickets"));
    for i in random::shuffle([0, 1, 2]) {
        if clients[i].done == 5 { continue; }
        if agency.cas("Tour/tickets", values[i], values[i] + 1) {
            clients[i].done += 1;
        } else {
            clients[i].conflicts += 1;
        }
    }
}

for client in clients {
    print(`  ${client.name}: 5 tickets, ${client.conflicts} conflicts`);
}
assert::equal(agency.get("Tour/tickets"), 15);

heading("Read, modify, write");
let tickets = agency.update("Tour/tickets", |count| count * 2);
print(`  doubled to ${tickets}`);

heading("Several reads and writes in one request");
let response = agency.transact([
    [#{ "/arango/Tour/counter": #{ op: "increment" } }],
    ["/arango/Tour/counter", "/arango/Tour/tickets"],
]);
print(`  ${json::stringify(response.results[1])}`);
assert::equal(response.results[1].arango.Tour.counter, 9);

heading("A failed precondition is a result, not an error");
let response = agency.write([[
    #{ "/arango/Tour/leader": "bob" },
    #{ "/arango/Tour/leader": #{ oldEmpty: false } },
]]);
print(`  applied: ${response.applied}, status ${response.code}`);
assert::equal(response.code, 412);

heading("Poll the log");
let index = agency.set("Tour/news", "hello");
let news = agency.poll(index, 10);
for entry in news.log {
    print(`  ${entry.index}: ${json::stringify(entry.operations)}`);
}
assert::equal(news.log[0].index, index);

heading("Watch a path");
agency.set("Tour/light", "red");
let next = #{ red: "green", green: "yellow", yellow: "off" };
let completed = agency.watch("Tour/light", |light| {
    print(`  the light is ${light}`);
    if light == "off" { return true; }
    // each change causes the next
    agency::current().set("Tour/light", next[light]);
    false
}, 10);
assert::is_true(completed);

heading("Unique ids");
let first = agency.unique_id(100);
let second = agency.unique_id();
print(`  reserved ${first} to ${first + 99}, the next one is ${second}`);
assert::is_true(second >= first + 100);

heading("Change Plan and its version in one transaction");
// the tour has a Plan of its own, because the servers of a cluster would act on the real one
agency.set("Tour/Plan/Version", 1);
let version = agency.get("Tour/Plan/Version");
let response = agency.write([[
    #{
        "/arango/Tour/Plan/Databases/tour": #{ name: "tour", id: `${second}` },
        "/arango/Tour/Plan/Version": #{ op: "increment" },
    },
    #{ "/arango/Tour/Plan/Databases/tour": #{ oldEmpty: true }, "/arango/Tour/Plan/Version": version },
]]);
assert::is_true(response.applied);
print(`  Plan/Version ${version} -> ${agency.get("Tour/Plan/Version")}`);

heading("Stop the leader");
let index = agency.set("Tour/before", "written before the stop");
let leader = agency.leader();
let begin = time::monotonic();
cluster::current().find(leader).stop();
agency.set("Tour/after", "written after the stop");
print(`  ${leader} stopped; the next write succeeded after ${((time::monotonic() - begin) * 1000.0).to_int()} ms`);
print(`  ${agency.leader()} is the new leader`);
assert::not_equal(agency.leader(), leader);
assert::equal(agency.get("Tour/before"), "written before the stop");
assert::equal(agency.get("Tour/counter"), 9);

cluster::current().find(leader).restart();
agency.remove("Tour");
print();
print("End of the tour. `agencysh doc agency` describes all functions.");

/// Prints a heading.
fn heading(text) {
    print();
    print(text);
}
