//! Network partitions in scripts.

import "agency_manager" as am;
import "assert" as assert;
import "health" as health;
import "testing" as testing;
import "wait" as wait;

testing::skip_without("faults");

fn cluster() {
    #{ agents: 3, dbservers: 2, coordinators: 1 }
}

fn tear_down(name) {
    cluster::current().heal();
    wait::wait_for(health::all_healthy_pred(am::current()), #{ timeout: 60 });
}

fn test_an_isolated_leader_is_replaced_and_becomes_a_follower() {
    let m = am::current();
    let c = m.cluster;
    let old = c.find(c.agency().leader());

    c.partition([[old]]);
    let write = [[#{ "/arango/Test/lost": #{ op: "set", "new": 1 } }]];
    let response = old.request("POST", "/_api/agency/write", #{ json: write });
    assert(response.code != 200);

    wait::wait_for(|| c.agency().leader() != old.id, #{ timeout: 60 });
    c.agency().set("Test/kept", 1);

    c.heal();
    let stored = || json::parse(old.request("GET", "/_api/agency/stores").body).read_db[0].arango.Test;
    wait::wait_for(|| stored.call() == #{ kept: 1 }, #{ timeout: 60 });
    assert::equal(c.agency().get("Test"), #{ kept: 1 });
}

fn test_a_new_partition_replaces_the_previous_one() {
    let m = am::current();
    let c = m.cluster;
    let server = c.find("dbserver1");
    let coordinator = c.find("coordinator1");

    c.partition([[server]]);
    wait::wait_for(health::failed_pred(m, server.id), #{ timeout: 120 });

    c.partition([[coordinator]]);
    wait::wait_for(health::healthy_pred(m, server.id), #{ timeout: 60 });
    wait::wait_for(|| !health::is_healthy(m, coordinator.id), #{ timeout: 120 });
    assert::equal(coordinator.request("GET", "/_api/version").code, 200);
}
