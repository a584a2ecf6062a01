//! Network partitions in scripts.

import "assert" as assert;

test::skip_without("faults");

fn cluster() {
    #{ agents: 3, dbservers: 2, coordinators: 1 }
}

fn tear_down(name) {
    cluster::current().heal();
    cluster::current().wait_until_healthy();
}

fn test_an_isolated_leader_is_replaced_and_becomes_a_follower() {
    let c = cluster::current();
    let old = c.find(c.agency().leader());

    c.partition([[old]]);
    let write = [[#{ "/arango/Test/lost": #{ op: "set", "new": 1 } }]];
    let response = old.request("POST", "/_api/agency/write", #{ json: write });
    assert(response.code != 200);

    wait::poll(|| c.agency().leader() != old.id, #{ timeout: 60 });
    c.agency().set("Test/kept", 1);

    c.heal();
    let stored = || json::parse(old.request("POST", "/_api/agency/store", #{ json: [] }).body).arango.Test;
    wait::poll(|| stored.call() == #{ kept: 1 }, #{ timeout: 60 });
    assert::equal(c.agency().get("Test"), #{ kept: 1 });
}

fn test_a_new_partition_replaces_the_previous_one() {
    let c = cluster::current();
    let server = c.find("dbserver1");
    let coordinator = c.find("coordinator1");

    c.partition([[server]]);
    server.wait_until_failed();

    c.partition([[coordinator]]);
    server.wait_until_healthy();
    wait::poll(|| coordinator.health() != "GOOD", #{ timeout: 120 });
    assert::equal(coordinator.request("GET", "/_api/version").code, 200);
}
