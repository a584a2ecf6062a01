//! What a release has stored opens, whole, in every later one.
//!
//! Each directory that is named after a revision has the files that `pin.sh` has made from `sources` with the program
//! of that release, as far as their format or content was new. They are never changed or made again.

#![allow(clippy::unwrap_used, reason = "a test fails by panicking")]
#![allow(clippy::disallowed_methods, reason = "tests prepare files")]

use std::fs::{self, File};

use agencysh_test_support::program::{Folder, agencysh, assert_contains, test};
use agencysh_test_support::running_cluster::RunningCluster;
use flate2::read::GzDecoder;
use serde_json::{Value, json};

const ROOT: &str = concat!(env!("CARGO_MANIFEST_DIR"), "/tests/released");

/// The lists of servers in a topology file.
const ROLES: [&str; 3] = ["agents", "dbservers", "coordinators"];

fn released(name: &str) -> String {
    format!("{ROOT}/3069aa6c/{name}")
}

fn read_json(path: &str) -> Value {
    serde_json::from_slice(&fs::read(path).unwrap()).unwrap()
}

/// Runs agencysh, which has to succeed, and returns its stdout.
#[track_caller]
fn stdout(args: &[&str]) -> String {
    let result = agencysh(args);
    assert_eq!(result.code, Some(0), "{result:?}");
    result.stdout
}

#[track_caller]
fn eval(topology: &str, code: &str) -> Value {
    let code = format!("print(json::stringify({{ {code} }}))");
    serde_json::from_str(&stdout(&["--topology", topology, "eval", &code])).unwrap()
}

/// The key `Shop`, as `fill.rhai` and `pin.sh` have left it.
fn shop() -> Value {
    json!({"name": "Café \"Ada\"", "open": true, "prices": [1, 2.5, null], "serial": u64::MAX, "visits": 150})
}

/// Starts the servers of the released data directory.
fn start_cluster() -> RunningCluster {
    let folder = Folder::new();
    let archive = GzDecoder::new(File::open(released("data.tar.gz")).unwrap());
    tar::Archive::new(archive).unpack(folder.path()).unwrap();

    // The saved port may be taken by now, so the agent gets a free one.
    let ports = folder.path_of("data/ports.json");
    assert_eq!(serde_json::from_value::<Vec<u16>>(read_json(&ports)).unwrap().len(), 1);
    fs::remove_file(ports).unwrap();
    RunningCluster::start_in(folder, &["--agents", "1", "--dbservers", "2", "--coordinators", "1"])
}

fn servers_of(topology: &str) -> Vec<Value> {
    let topology = read_json(topology);
    let lists = ROLES.iter().map(|role| topology[role].as_array().unwrap().clone());
    lists.flatten().collect()
}

/// Copies a released file, with the ports, the process ids and the control socket that its servers have now.
fn with_current_processes(name: &str, cluster: &RunningCluster, folder: &Folder) -> String {
    let socket_of = |topology: &str| read_json(topology)["control"].to_string();
    let text = fs::read_to_string(released(name)).unwrap();
    let mut text = text.replace(&socket_of(&released("topology.json")), &socket_of(cluster.file()));

    let current = servers_of(cluster.file());
    for (before, now) in servers_of(&released("topology.json")).iter().zip(&current) {
        let [old_port, new_port] = [before, now].map(|server| server["url"].as_str().unwrap().rsplit(':').next());
        // The mark keeps a new number from being replaced again.
        text = text
            .replace(
                &format!(":{}\"", old_port.unwrap()),
                &format!(":\0{}\"", new_port.unwrap()),
            )
            .replace(
                &format!("\"pid\": {},", before["pid"]),
                &format!("\"pid\": \0{},", now["pid"]),
            );
    }
    folder.file(name, text.replace('\0', ""))
}

/// The name, role and id of each server of the release.
fn released_servers() -> Value {
    let servers = servers_of(&released("topology.json"));
    let rows = servers.iter().map(|it| json!([it["name"], it["role"], it["id"]]));
    rows.collect()
}

const LIST_SERVERS: &str = "servers().map(|server| [server.name, server.role, server.id])";

#[test]
fn a_data_directory_has_its_servers_keys_and_documents() {
    let cluster = start_cluster();
    let topology = cluster.file();
    assert_eq!(eval(topology, &format!("cluster::{LIST_SERVERS}")), released_servers());
    assert_eq!(eval(topology, r#"agency::get("Shop")"#), shop());

    for database in ["shop1", "shop2"] {
        let query = r#"db::query("FOR o IN orders SORT o._key RETURN [o._key, o.coins, o.paid]")"#;
        let orders = eval(topology, &format!("db::use_database({database:?}); {query}"));
        assert_eq!(orders, json!([["a", 3, true], ["b", 8, null]]), "{database}");
    }
}

#[test]
fn a_topology_file_leads_to_its_servers() {
    let cluster = start_cluster();
    let folder = Folder::new();
    let topology = with_current_processes("topology.json", &cluster, &folder);

    assert_eq!(eval(&topology, &format!("cluster::{LIST_SERVERS}")), released_servers());
    assert_eq!(eval(&topology, r#"agency::get("Shop")"#), shop());
}

#[test]
fn a_snapshot_is_adopted_with_its_servers() {
    let cluster = start_cluster();
    let folder = Folder::new();
    let snapshot = with_current_processes("snapshot.json", &cluster, &folder);

    let adopted = format!("cluster::adopt(json::parse(fs::read({snapshot:?})))");
    let servers = eval(cluster.file(), &format!("{adopted}.{LIST_SERVERS}"));
    assert_eq!(servers, released_servers());
    assert_eq!(
        eval(cluster.file(), &format!(r#"{adopted}.agency().get("Shop")"#)),
        shop()
    );
}

#[test]
fn undo_files_restore_their_keys_once() {
    let cluster = start_cluster();
    for (file, path, value) in [
        ("undo_rm.json", "Shop/note", json!("keep")),
        ("undo_repair.json", "Supervision/Shards/s17", json!(9001)),
    ] {
        let undo = ["--topology", cluster.file(), "txn", &released(file)];
        stdout(&undo);
        assert_eq!(eval(cluster.file(), &format!("agency::get({path:?})")), value);
        assert_eq!(agencysh(&undo).code, Some(6));
    }
}

#[test]
fn a_dump_has_its_tree_log_and_manifest() {
    let dump = released("dump.zip");
    let tree: Value = serde_json::from_str(&stdout(&["get", "--dump", &dump, "Shop"])).unwrap();
    assert_eq!(tree, shop());
    assert_eq!(stdout(&["get", "--dump", &dump, "Shop/note", "--at", "290"]), "keep\n");
    assert_eq!(
        stdout(&["replay", &dump]),
        "equal: 193 entries applied, up to index 293\n"
    );

    let agents = stdout(&["dump", "agents", &dump]);
    assert_contains(&agents, "the release");
    assert_contains(&agents, released_servers()[0][2].as_str().unwrap());
    assert_eq!(stdout(&["doctor", &dump]), "no problems found\n");
}

/// Runs the last of these ports of a release, which is a suite of two tests, beside their sources.
#[track_caller]
fn assert_ports_pass(release: &str, names: &[&str]) {
    let folder = Folder::new();
    let mut port = String::new();
    for name in names {
        let source = fs::read(format!("{ROOT}/sources/{name}.js")).unwrap();
        folder.file(&format!("{name}.js"), source);
        port = format!("{name}.rhai");
        folder.file(&port, fs::read(format!("{ROOT}/{release}/{port}")).unwrap());
    }

    let result = test(&folder, &[&port]);
    assert_eq!(result.code, Some(0), "{result:?}");
    assert_contains(&result.stdout, "2 passed");
}

#[test]
fn ported_files_pass_their_tests_beside_their_sources() {
    assert_ports_pass("3069aa6c", &["stock", "stock_suite"]);
    assert_ports_pass("35ede517", &["hoisting_suite"]);
}
