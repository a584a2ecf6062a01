//! ArangoDB's real client tools. The stub in tests/cli/cluster/installations has to behave as they do here.

fn cluster() { #{ agents: 1, dbservers: 1, coordinators: 1 } }

fn test_documents_pass_through_import_dump_restore_and_export() {
    let servers = cluster::current();
    let folder = fs::temp_file();
    fs::create_dir(folder);
    fs::write(`${folder}/in.jsonl`, `{"_key": "first"}` + "\n");

    let orders = db::create("orders");
    servers.run_tool("arangoimport", ["--collection", "orders", "--file", `${folder}/in.jsonl`]);
    servers.run_tool("arangodump", ["--output-directory", `${folder}/dump`]);
    orders.truncate();
    servers.run_tool("arangorestore", ["--input-directory", `${folder}/dump`]);
    servers.run_tool("arangoexport", ["--collection", "orders", "--output-directory", `${folder}/out`]);
    assert("orders/first" in fs::read(`${folder}/out/orders.jsonl`));

    orders.drop();
    fs::remove_dir_all(folder);
}

fn test_a_failed_tool_gives_its_reason() {
    let restore = || cluster::current().run_tool("arangorestore", ["--input-directory", "nowhere"]);
    assert("nowhere" in assert::throws(restore, "cluster.tool_failed").message);
}

fn test_a_load_stops_without_being_killed() {
    assert(cluster::current().stop_tool(start_load(600)).signal != process::SIGKILL);
    db::collection("load").drop();
}

fn test_a_load_fails_if_its_server_dies() {
    let servers = cluster::current();
    let load = start_load(10);
    servers.find("coordinator1").kill();
    assert::throws(|| servers.wait_tool(load), "cluster.tool_failed");

    servers.find("coordinator1").restart();
    db::collection("load").drop();
}

private fn start_load(seconds) {
    let arguments = ["--test-case", "document", "--collection", "load", "--duration", seconds];
    let load = cluster::current().start_tool("arangobench", arguments);
    wait::poll(|| arango::get("/_api/collection/load/count").count > 0);
    load
}
