//! What holds for all handles, whether their methods are written in Rust or in Rhai. This file imports nothing.

fn cluster() { #{ agents: 1, dbservers: 3, coordinators: 1 } }

fn set_up_all() {
    db::create_database("shop");
    db::use_database("shop");
}

fn tear_down() {
    if "orders" in db::collections() { db::drop("orders"); }
}

fn tear_down_all() {
    db::use_database("_system");
    db::drop_database("shop");
}

// These have the names and the numbers of parameters of methods.
fn health() { "of the script" }
fn count() { "of the script" }
fn shards(collection) { cluster::current().shards(collection, "shop") }
fn servers(role) { cluster::current().servers(role) }

fn reboot_id() { "of the script" }
fn Server.reboot_id() { "of the type" }

fn test_a_method_for_the_type_replaces_the_built_in_one() {
    assert::equal(servers("dbserver")[0].reboot_id(), "of the type");
}

fn test_a_function_does_not_hide_a_method() {
    assert::equal(servers("dbserver")[0].health(), "GOOD");
    assert::equal(db::create("orders").count(), 0);
    assert::equal([health(), #{}.count()], ["of the script", "of the script"]);
    assert::equal([Fn("health").call(), ["agent"].map(servers)[0].len()], ["of the script", 1]);
    assert::throws(|| servers("janitor"), "argument.invalid");
}

fn test_a_handle_is_not_a_map() {
    const ORDERS = db::create("orders");
    let job = jobs::resign_leadership("dbserver3");
    job.wait_until_finished();
    let handles = #{
        Agency: agency::current(),
        Cluster: cluster::current(),
        Collection: ORDERS,
        Cursor: db::cursor("RETURN 1"),
        Job: job,
        Server: servers("agent")[0],
        Shard: ORDERS.shards()[0],
        Writer: ORDERS.start_writer(),
    };

    for type in handles.keys() {
        let handle = handles[type];
        assert::equal(type_of(handle), type);
        assert::equal(handles.values().filter(|other| other == handle).len(), 1, type);
        assert::throws(|| handle.len(), "script.unknown_function");
        assert::throws(|| handle.id = 1, "script.failed");
        assert::contains(assert::throws(|| handle.colour).message, "has no property 'colour'");
    }
    assert::contains(assert::throws(|| handles.Job.state).message, "write state()");
    assert::contains(assert::throws(|| handles.Job.type).message, "read().type");
    assert::contains(assert::throws(|| handles.Server.state).message, "write state()");
    assert::contains(assert::throws(|| handles.Server.pid).message, "status().pid");
}

fn test_a_server_equals_each_of_its_names() {
    let all = servers("dbserver");
    let server = all[1];

    for name in [server.name, server.id, server.short_name, server.url, server.endpoint] {
        assert(server == name && name == server && !(server != name) && !(name != server), name);
        assert(all[0] != name && name != all[0], name);
        assert(server in [name] && name in all && all[0] !in [name], name);
        assert::equal([all.index_of(name), ["other", name].index_of(server)], [1, 1]);
        assert::equal(#{ servers: [server] }, #{ servers: [name] });

        let map = #{};
        map[name] = [name];
        let tree = json::tree(json::stringify(map));
        assert(server in map && server in tree && server in tree[name], name);
        assert::contains(map, server);
        assert::throws(|| assert::contains(map, all[0]), "assert.contains");
        assert(all[0] !in map && all[0] !in tree, name);
    }
}

fn test_an_agency_returns_servers() {
    let agent = servers("agent")[0];

    for agency in [agency::current(), agency::connect(#{ endpoints: [agent.endpoint] })] {
        assert::equal([type_of(agency.leader()), agency.leader().cluster], ["Server", cluster::current()]);
        assert::equal(agency.agents(), [agent]);
        assert::equal(agency.config("agent1").configuration.id, agent);
    }
}

fn test_a_comparison_that_needs_the_agency_fails_without_it() {
    let other = cluster::launch(#{ agents: 1, dbservers: 1 });
    let server = other.find("dbserver1");
    other.agency().leader().kill();

    assert(server == server.id && server != "dbserver2" && server != servers("dbserver")[0]);
    assert::throws(|| time::with_deadline(0.2, || server == "DBServer0001"));
    assert::throws(|| time::with_deadline(0.2, || server in ["DBServer0001"]));
}

fn test_a_handle_stands_for_its_name_or_id() {
    let orders = db::create("orders");
    let shard = shards("orders")[0];

    assert(shard == shard.name && shard.name == shard && shard != "s0");
    assert(shard in orders.count(true));
    assert(js::identical(shard, shard.name) && js::text(orders) == "orders");
    assert::equal(#{ collection: orders }.to_json(), `{"collection":"orders"}`);
    assert(orders in db::collections() && orders == db::collection("orders"));
    assert::equal(json::stringify([shard, shard.leader()]), json::stringify([shard.name, shard.leader().id]));
}

fn test_an_import_hides_a_module_that_needs_none() {
    assert::equal(eval("db::name()"), "shop");

    import "db" as jobs;
    assert::equal(jobs::name(), "shop");
}
