//! Incidents. `status`, `shards` and `can-restart` have to name exactly the collections that fail.
//!
//! The tests of an *outcome* compare jobs, Plan and Current with a recording. `.ci/run` runs them in a simulation.

import "outcome" as outcome;
import "shop" as shop;
import "truth" as truth;

fn cluster() { shop::layout() }

fn set_up_all() { shop::open("shop", "1"); }

fn tear_down() { shop::recover(); }

fn test_the_outcome_of_a_death() {
    // Only `pairs` has a spare server, and only `written` gets a write while the server is down.
    let factors = #{ singles: 1, pairs: 2, triples: 3, written: 3 };
    for name in factors.keys() { shop::create("shop", name, #{ numberOfShards: 3, replicationFactor: factors[name] }); }
    shop::wait_until_healthy();

    let server = cluster::current().find("dbserver1");
    let written = outcome::watch("written", server, "follower");
    let shards = [outcome::watch("singles", server, "leader"), written];
    for name in ["pairs", "triples"] {
        for role in ["leader", "follower"] { shards.push(outcome::watch(name, server, role)); }
    }
    let incident = outcome::begin(server, shards);
    let document = shop::documents("new").find(|document| {
        shop::send("PUT", "/_db/shop/_api/collection/written/responsibleShard", document).shardId == written.id
    });

    server.kill();
    shop::send("POST", shop::documents_path("shop/written"), document);
    let status = agency::current().get(`Supervision/Health/${server.id}/Status`);
    let lines = [`killed: the first write without the follower returns when X is ${status}`];
    server.wait_until_failed();
    lines += outcome::settled(incident, "killed");

    shop::recover();
    lines += outcome::settled(incident, "returned");
    for name in factors.keys() { shop::send("DELETE", `/_db/shop/_api/collection/${name}`); }
    outcome::compare("death", lines);
}

fn test_the_outcome_of_a_resignation() {
    let server = shop::shard("shop", "routes").leader();
    let incident = outcome::begin(server, [outcome::watch("routes", server, "leader")]);

    let job = shop::send("POST", "/_admin/cluster/resignLeadership", #{ server: server.id, undoMoves: true }).id;
    agency::current().wait_until(`Target/Finished/${job}`, |entry| entry != (), #{ timeout: shop::TIMEOUT });
    let lines = outcome::settled(incident, "resigned");

    // Without the maintenance, it would depend on the speed of the restart whether the server fails.
    shop::send("PUT", "/_admin/cluster/maintenance", "on");
    server.stop();
    server.restart();
    shop::recover();
    outcome::compare("resignation", lines + outcome::settled(incident, "restarted"));
}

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
    // The servers take a moment to notice the change in the agency.
    wait::poll(|| truth::probe(failing).working == failing, #{ label: "writes to succeed", timeout: 30 });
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
    wait_until_no_restart_loop();
    let expected = truth::forecast(server);
    server.kill();
    server.wait_until_failed();
    shop::wait_for_failover(server);

    let failing = truth::judge(name, #{ about: about, healthy: false });
    assert::equal(expected, failing, "the forecast of can-restart");
    failing
}

private fn judge_healthy(name, about) {
    wait_until_no_restart_loop();
    assert::equal(truth::judge(name, #{ about: about, healthy: true }), []);
}

/// Together, these tests may restart a server so often that the diagnosis reports it, for up to four minutes.
private fn wait_until_no_restart_loop() {
    let options = #{ label: "the end of server-restarting", timeout: 300, backoff: #{ initial: 5, max: 5 } };
    wait::poll(|| shop::inspect(["doctor"]).all(|finding| finding.id != "server-restarting"), options);
}
