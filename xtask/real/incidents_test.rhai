//! Incidents. `status`, `shards` and `can-restart` have to name exactly the collections that fail.

import "shop" as shop;
import "truth" as truth;

fn cluster() { shop::layout() }

fn set_up_all() { shop::open("shop", "1"); }

fn tear_down() { shop::recover(); }

fn test_a_rolling_restart() {
    shop::change(["maintenance", "on"]);
    for server in cluster::current().servers() {
        server.stop();
        server.restart();
    }
    shop::recover();

    judge_healthy("all-restarted", "All servers were restarted, one after the other, during a maintenance.");
}

fn test_a_failover() {
    let server = shop::shard("shop", "orders").leader();
    assert::equal(lose(server, "leader-lost", "A DB-server was killed, and followers have taken over."), []);
}

fn test_the_loss_of_an_only_copy_and_of_a_write_concern() {
    shop::create("shop", "carts", #{ replicationFactor: 1 });
    shop::create("shop", "ledger", #{ replicationFactor: 3, writeConcern: 3 });

    let about = "A DB-server was killed. It had the only copy of shop/carts, and shop/ledger needs all replicas.";
    assert::equal(lose(shop::shard("shop", "carts").leader(), "replicas-lost", about), ["shop/carts", "shop/ledger"]);

    shop::recover();
    judge_healthy("recovered", "The server of replicas-lost is back.");
    for name in ["carts", "ledger"] { shop::send("DELETE", `/_db/shop/_api/collection/${name}`); }
}

fn test_a_death_during_the_maintenance_of_the_cluster() {
    shop::change(["maintenance", "on"]);
    shop::shard("shop", "orders").leader().kill();

    let about = "A DB-server that leads shards was killed while the supervision is in maintenance.";
    let facts = #{ about: about, healthy: false, agency_cannot_know: true };
    assert("shop/orders" in truth::judge("killed-during-maintenance", facts));
}

fn test_read_only_mode() {
    shop::send("PUT", "/_admin/server/mode", #{ mode: "readonly" });
    let failing = truth::judge("read-only", #{ about: "The cluster is in read-only mode.", healthy: false });
    assert::equal(failing, truth::collections());

    shop::change(["doctor", "--fix", "cluster-read-only"]);
    judge_healthy("writable-again", "The fix has ended the read-only mode.");
}

fn test_the_loss_of_the_quorum() {
    let collections = truth::collections();
    let leader = cluster::current().leader();
    cluster::current().servers("agent").find(|agent| agent.name != leader.name).kill();
    leader.kill();

    let about = "The leader of the agency and another agent were killed.";
    assert::equal(truth::judge("quorum-lost", #{ about: about, healthy: false }, collections), []);
}

/// Kills a DB-server, and judges the cluster after the failover. Returns the collections that fail.
private fn lose(server, name, about) {
    let expected = truth::forecast(server);
    server.kill();
    server.wait_until_failed();
    shop::wait_for_failover(server);

    let failing = truth::judge(name, #{ about: about, healthy: false });
    assert::equal(expected, failing, "the forecast of can-restart");
    failing
}

private fn judge_healthy(name, about) { assert::equal(truth::judge(name, #{ about: about, healthy: true }), []); }
