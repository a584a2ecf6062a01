//! Topology files and snapshots whose ports and process ids belong to others by now.

use serde_json::{Value, json};

use crate::running_cluster::RunningCluster;
use crate::server::{self, MockServer};
use crate::support::{Folder, agencysh, assert_contains, assert_exit, assert_prints};

const SMALL_CLUSTER: [&str; 6] = ["--agents", "1", "--dbservers", "1", "--coordinators", "1"];

/// The topology of an earlier cluster that had the same ports.
fn earlier_topology(cluster: &RunningCluster) -> Value {
    let mut topology: Value = serde_json::from_slice(&std::fs::read(cluster.file()).unwrap()).unwrap();
    for list in ["agents", "dbservers", "coordinators"] {
        for server in topology[list].as_array_mut().unwrap() {
            server["id"] = format!("{}-earlier", server["id"].as_str().unwrap()).into();
        }
    }
    topology["control"] = Value::Null;
    topology
}

#[test]
fn a_stale_topology_does_not_reach_the_cluster_that_has_its_ports() {
    let cluster = RunningCluster::start(&SMALL_CLUSTER);
    let folder = Folder::new();
    let mut topology = earlier_topology(&cluster);
    let stale = folder.file("stale.json", topology.to_string());

    let set = agencysh(&["--topology", &stale, "set", "Stale", "1"]);
    assert_contains(&set.stderr, "a different agency");

    let write = r#"`[[{"/arango/Stale": 1}]]`"#;
    let create = "`/_api/database`, #{ name: `stale` }";
    for (code, kind) in [
        ("agency::set(`Stale`, 1)".to_owned(), "agency.other_agency"),
        (
            format!("http::post(cluster::find(`agent1`).url + `/_api/agency/write`, {write})"),
            "a different agency",
        ),
        (
            "agency::connect(#{ endpoints: cluster::find(`agent1`).url }).set(`Stale`, 1)".to_owned(),
            "other_agency",
        ),
        (format!("arango::post({create})"), "http.wrong_server"),
        (
            "cluster::find(`dbserver1`).request(`DELETE`, `/_admin/shutdown`)".to_owned(),
            "-earlier",
        ),
    ] {
        assert_contains(&agencysh(&["--topology", &stale, "eval", &code]).stderr, kind);
    }

    // The cluster is refused even if it is the target, because the script has asked for the other one.
    for call in [
        "agency().set(`Stale`, 1)",
        "find(`agent1`).request(`POST`, `/_api/agency/write`)",
    ] {
        let code = format!("cluster::adopt(`{stale}`).{call}");
        assert_contains(
            &agencysh(&["--topology", cluster.file(), "eval", &code]).stderr,
            "a different agency",
        );
    }
    let code = "let snapshot = cluster::snapshot();
        snapshot.arangods[0].id = `AGNT-earlier`;
        cluster::adopt(snapshot).agency().set(`Stale`, 1)";
    assert_contains(
        &agencysh(&["--topology", cluster.file(), "eval", code]).stderr,
        "a different agency",
    );

    // The port of an agent may have gone to a coordinator.
    topology["agents"][0]["endpoint"] = topology["coordinators"][0]["endpoint"].clone();
    topology["agents"][0]["url"] = topology["coordinators"][0]["url"].clone();
    topology["coordinators"] = json!([]);
    let stale = folder.file("agents.json", topology.to_string());
    for code in [
        format!("arango::post({create})"),
        "print(agency::get(`Plan/Version`))".to_owned(),
    ] {
        let result = agencysh(&["--topology", &stale, "eval", &code]);
        assert_ne!(result.code, Some(0), "{code}: {}", result.stdout);
    }

    let changes = "print([agency::exists(`Stale`), agency::exists(`Plan/Databases/stale`)])";
    assert_eq!(cluster.eval(changes), "[ false, false ]\n");
}

#[test]
fn the_check_of_a_topology_admits_any_user_and_reports_a_wrong_secret() {
    let folder = Folder::new();
    let secret = folder.file("secret", "s3cret");
    let cluster = RunningCluster::start(&[&SMALL_CLUSTER[..], &["--jwt-secret-file", &secret]].concat());
    cluster.eval("arango::post(`/_api/database`, #{ name: `shop`, users: [#{ username: `ann`, passwd: `pw` }] }); ()");

    let as_ann = ["--username=ann", "--server.password=pw", "--database=shop"];
    let code = "print(arango::get(`/_api/database/current`).result.name)";
    assert_eq!(cluster.eval_with(&as_ann, code), "shop\n");

    let wrong = folder.file("wrong", "another secret");
    let result = agencysh(&["--topology", cluster.file(), "--jwt-secret-file", &wrong, "eval", code]);
    assert_exit(&result, 4, "not authorized");
}

#[test]
fn the_topology_of_a_single_server_needs_its_cluster_up() {
    let successor = MockServer::start(|_| server::json(200, "{}"));
    let folder = Folder::new();
    let single = json!({
        "name": "single1", "id": "", "role": "single", "pid": 0, "url": successor.url, "endpoint": successor.url,
        "data": "", "log": "",
    });
    let topology = json!({ "agents": [], "single": single, "control": folder.path_of("control") });
    let stale = folder.file("stale.json", topology.to_string());

    let as_target = agencysh(&["--topology", &stale, "eval", "arango::version()"]);
    assert_contains(&as_target.stderr, "no `cluster up` runs");
    let adopted = agencysh(&["--endpoint=none", "eval", &format!("cluster::adopt(`{stale}`)")]);
    assert_contains(&adopted.stderr, "no `cluster up` runs");
    assert!(successor.requests().is_empty());
}

#[test]
fn a_cluster_does_not_control_the_one_that_has_replaced_its_topology_file() {
    let [first, second] = [(); 2].map(|()| RunningCluster::start(&["--agents", "1"]));
    let folder = Folder::new();
    let shared = folder.file("t.json", std::fs::read_to_string(first.file()).unwrap());

    let code = format!(
        "let agent = cluster::find(`agent1`);
         fs::write(`{shared}`, fs::read(`{}`));
         print(assert::throws(|| agent.kill()).kind)",
        second.file()
    );
    assert_prints(&agencysh(&["--topology", &shared, "eval", &code]), "cluster.not_ours\n");
    assert_eq!(second.eval("print(cluster::find(`agent1`).state())"), "running\n");
}

#[test]
#[cfg(target_os = "linux")]
fn a_snapshot_sends_no_signal_to_another_process_with_its_pid() {
    let [first, second] = [(); 2].map(|()| RunningCluster::start(&["--agents", "1"]));

    let code = format!(
        "let snapshot = cluster::snapshot();
         print(cluster::adopt(snapshot).find(`agent1`).state());
         snapshot.arangods[0].pid = {};
         print(assert::throws(|| cluster::adopt(snapshot).find(`agent1`).kill()).kind)",
        second.pid(0)
    );
    assert_eq!(first.eval(&code), "running\ncluster.not_ours\n");
    assert_eq!(second.eval("print(cluster::find(`agent1`).state())"), "running\n");
}

#[test]
#[cfg(target_os = "linux")]
fn no_cluster_starts_on_the_port_of_a_stopped_agent_of_another() {
    let cluster = RunningCluster::start(&SMALL_CLUSTER);
    let url = earlier_topology(&cluster)["agents"][0]["url"].clone();
    let port = url.as_str().unwrap().rsplit(':').next().unwrap();
    assert_eq!(cluster.control(&["stop", "agent1"]).code, Some(0));

    let topology = Folder::new();
    let file = topology.path_of("t.json");
    let result = agencysh(&[
        "cluster",
        "up",
        "--agents",
        "1",
        "--port-base",
        port,
        "--topology",
        &file,
    ]);
    assert_contains(&result.stderr, "cannot listen");
}

#[test]
fn a_control_socket_is_not_used_for_the_servers_of_another_cluster() {
    let cluster = RunningCluster::start(&SMALL_CLUSTER);
    let own: Value = serde_json::from_slice(&std::fs::read(cluster.file()).unwrap()).unwrap();
    let mut mixed = earlier_topology(&cluster);
    mixed["control"] = own["control"].clone();
    let mut with_other_address = own;
    with_other_address["dbservers"][0]["url"] = json!("http://127.0.0.1:1");

    let folder = Folder::new();
    for topology in [mixed, with_other_address] {
        let file = folder.file("mixed.json", topology.to_string());
        let result = agencysh(&["cluster", "kill", "dbserver1", "--topology", &file]);
        assert_contains(&result.stderr, "does not belong");
    }
    assert!(!cluster.control(&["status"]).stdout.contains("stopped"));
}

#[test]
fn only_the_state_of_a_known_server_needs_its_owner() {
    let cluster = RunningCluster::start(&SMALL_CLUSTER);
    let folder = Folder::new();
    let file = folder.file("copy.json", std::fs::read_to_string(cluster.file()).unwrap());

    let code = format!(
        "let server = cluster::find(`dbserver1`);
         let shard = db::create(`orders`).shard(`key`);
         fs::remove_file(`{file}`);
         print([server.health(), server.role, shard.leader().id == server.id].join(` `));
         print(assert::throws(|| server.state()).kind)"
    );
    assert_prints(
        &agencysh(&["--topology", &file, "eval", &code]),
        "GOOD dbserver true\ncluster.no_topology\n",
    );
}
