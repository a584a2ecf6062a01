//! `search_logs` on servers inside this process.

fn cluster() { #{ agents: 3, dbservers: 1, coordinators: 1 } }

private fn servers_with(pattern) { cluster::search_logs(pattern).lines.count_by(|line| line.server) }

fn test_each_server_has_its_own_log_also_from_before_a_restart() {
    let before = servers_with("serves at");
    assert::equal(before.keys(), cluster::servers().map(|server| server.name).order());

    cluster::find("dbserver1").restart();
    assert::equal(servers_with("serves at"), before + #{ dbserver1: before.dbserver1 + 1 });
    assert::contains(servers_with("is the leader").keys(), cluster::leader().name);
}

fn test_the_result_names_the_servers_whose_log_it_has_not_seen_in_full() {
    assert::equal(cluster::search_logs("no such line"), #{ lines: [], unasked: [], partial: [] });

    let coordinator = cluster::find("coordinator1");
    for round in 0..2048 {
        coordinator.request("PUT", "/_admin/log/level", #{ json: #{ agency: "info" } });
    }
    cluster::find("dbserver1").kill();
    let found = cluster::search_logs("no such line");
    cluster::find("dbserver1").restart();
    assert::equal(found, #{ lines: [], unasked: ["dbserver1"], partial: ["coordinator1"] });
}
