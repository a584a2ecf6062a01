//! Fixes of `doctor`. After each of them, the finding is gone and all documents can be read and written.

import "shop" as shop;
import "truth" as truth;

fn cluster() { shop::layout() + #{ agents: 1 } }

fn set_up_all() { shop::open("shop", "1"); }

fn tear_down() { shop::recover(); }

fn test_a_server_that_died_in_its_maintenance() {
    let server = shop::shard("shop", "routes").followers()[0];
    shop::change(["server", "maintenance", server.id, "on"]);
    server.kill();
    server.wait_until_failed();

    let about = "A DB-server was killed in its own maintenance. It leads some shards, and follows that of shop/routes.";
    assert("shop/routes" in truth::judge("killed-in-server-maintenance", #{ about: about, healthy: false }));

    shop::change(["server", "maintenance", server.id, "off"]);
    shop::change(["doctor", "--fix", "failover-not-started"]);
    shop::wait_for_failover(server);
    assert_all_collections_work();
}

fn test_a_forgotten_maintenance_of_a_server() {
    shop::change(["server", "maintenance", "DBServer0001", "on"]);
    fix("server-maintenance");
}

fn test_an_abandoned_clean_out() {
    damage("Target/ToBeCleanedServers", [shop::shard("shop", "routes").leader().id]);
    fix("server-cleanout-abandoned");
}

fn test_the_remains_of_a_server() {
    damage("Target/CleanedServers", ["PRMR-gone"]);
    fix("server-leftover");
}

fn test_the_lock_of_a_hot_backup() {
    // The supervision would remove an expired lock by itself.
    damage("Target/HotBackup/Create", "2099-01-01T00:00:00Z");
    fix("hot-backup-lock");
}

fn test_a_database_without_collections() {
    let entry = agency::current().get("Plan/Databases/shop") + #{ name: "skeleton", id: "77" };
    damage("Plan/Databases/skeleton", entry);
    fix("database-without-collections");
}

fn test_a_missing_prototype() {
    damage(`Plan/Collections/shop/${routes().id}/distributeShardsLike`, "78");
    fix("distribute-shards-like-mismatch");
}

fn test_a_broken_edge_index() {
    let indexes = routes().indexes;
    damage(`Plan/Collections/shop/${routes().id}/indexes`, [indexes[0], indexes[1] + #{ fields: ["_from", "_to"] }]);
    fix("edge-index-broken");
    assert::equal(routes().indexes.map(|index| index.name), indexes.map(|index| index.name));
}

fn test_a_counter_of_ids_that_was_set_back() {
    damage("Target/LatestDBServerId", 1);
    fix("short-id-above-latest");
}

private fn routes() { agency::current().get("Plan/Collections/shop").values().find(|entry| entry.name == "routes") }

/// Changes a key by hand, so that the servers notice it.
private fn damage(path, value) {
    agency::current().set(path, value);
    agency::current().increment("Plan/Version");
}

private fn fix(finding) {
    assert(is_found(finding));
    shop::change(["doctor", "--fix", finding]);
    shop::wait_until_healthy();
    assert_all_collections_work();
    wait::poll(|| !is_found(finding), #{ label: `the end of ${finding}` });
}

private fn is_found(finding) { !shop::inspect(["doctor", "--only", finding]).is_empty() }

private fn assert_all_collections_work() {
    let collections = ["shop/items", "shop/orders", "shop/routes"];
    assert::equal(truth::probe(collections).working, collections);
}
