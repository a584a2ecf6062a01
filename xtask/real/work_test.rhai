//! Healthy work. None of it may raise an alarm, neither at its end nor at any index of the agency's log.

import "shop" as shop;
import "truth" as truth;

fn cluster() { shop::layout() + #{ dbservers: 4 } }

fn test_a_new_cluster() {
    shop::wait_until_healthy();
    judge("new-cluster", "A cluster that has just started.");
}

fn test_work_with_replication_1() { work("1"); }

fn test_work_with_replication_2() {
    test::skip_without("replication2");
    work("2");
}

private fn work(version) {
    let database = `shop${version}`;
    shop::open(database, version);
    create_and_drop(database, version);
    change_properties(database);
    move_shards(database);
    judge(`work-with-replication-${version}`, "Things were created, changed, moved and dropped.");
    clean_out(database, version);

    // The next test needs all servers.
    shop::send("DELETE", `/_api/database/${database}`);
    agency::current().set("Target/CleanedServers", []);
}

private fn create_and_drop(database, version) {
    let api = `/_db/${database}/_api`;
    let options = #{ sharding: "single", replicationFactor: 2, replicationVersion: version };
    shop::send("POST", "/_api/database", #{ name: "drafts", options: options });
    shop::create("drafts", "notes", #{});
    shop::send("DELETE", "/_db/drafts/_api/collection/notes");
    shop::send("DELETE", "/_api/database/drafts");

    shop::send("POST", `${api}/index?collection=orders`, #{ type: "persistent", fields: ["number"] });
    let index = shop::send("POST", `${api}/index?collection=items`, #{ type: "geo", fields: ["place"] });
    shop::send("DELETE", `${api}/index/${index.id}`);

    // The emulator has neither graphs nor views, and a request for one would leave the test without a verdict.
    if "agencysh-version" in shop::send("GET", "/_api/version?details=true").details { return; }

    let edges = [#{ collection: "knows", from: ["people"], to: ["people"] }];
    shop::send("POST", `${api}/gharial`, #{ name: "social", edgeDefinitions: edges });

    let links = #{ orders: #{ includeAllFields: true } };
    shop::send("POST", `${api}/view`, #{ name: "search", type: "arangosearch", links: links });
    shop::send("DELETE", `${api}/view/search`);
    shop::send("DELETE", `${api}/gharial/social?dropCollections=true`);
}

private fn change_properties(database) {
    let changes = [#{ replicationFactor: 3 }, #{ writeConcern: 2 }, #{ writeConcern: 1 }, #{ replicationFactor: 2 }];
    for properties in changes {
        shop::send("PUT", `/_db/${database}/_api/collection/orders/properties`, properties);
        if "replicationFactor" in properties { wait_for_replicas(database, properties.replicationFactor); }
    }
}

private fn wait_for_replicas(database, count) {
    let has_count = |collections| {
        let orders = collections.values().find(|collection| collection.name == "orders");
        orders.shards.values().all(|servers| servers.len() == count)
    };
    agency::current().wait_until(`Plan/Collections/${database}`, has_count, #{ timeout: shop::TIMEOUT });
    shop::wait_until_healthy();
}

private fn move_shards(database) {
    let shard = shop::shard(database, "orders");
    shop::change(["shard", "move", shard.name, shard.leader().id, shop::spare_server(shard).id]);
    wait_for_replicas(database, 2);
    shop::change(["shard", "move", shard.name, shard.followers()[0].id, shop::spare_server(shard).id]);
    wait_for_replicas(database, 2);
}

private fn clean_out(database, version) {
    let id = shop::shard(database, "orders").leader().id;
    let result = shop::try_command(["server", "clean-out", id, "--yes"]);
    shop::wait_until_healthy();

    // ArangoDB 3.12.7 may replace a participant of a log by the very server that it is cleaning out. We have to say so.
    let logs = agency::current().get(`Target/ReplicatedLogs/${database}`) ?? #{};
    if logs.values().some(|log| id in log.participants) {
        assert(!shop::inspect(["doctor", "--only", "shard-on-cleaned-server"]).is_empty());
        return;
    }

    assert::equal(result?.exit, 0, result.stderr);
    judge(`clean-out-with-replication-${version}`, "After all other healthy work, a DB-server was cleaned out.");
}

private fn judge(name, about) {
    assert::equal(truth::judge(name, #{ about: about, healthy: true, healthy_log: true }), []);
}
