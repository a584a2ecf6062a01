//! Commands and scripts ask running servers for their state and their time.

use std::time::{Duration, SystemTime};

use agencysh_client::http::Request;
use serde_json::Value;

use crate::running_cluster::RunningCluster;
use crate::server::{MockServer, json};
use crate::support::{Folder, agencysh, agencysh_in, assert_contains, assert_exit, assert_prints, embedded};
use crate::wait::wait_until;

#[test]
fn the_clock_of_the_cluster_decides_whether_a_lock_has_expired() {
    let cluster = embedded(1, 1, 1);
    let cluster_time = SystemTime::now() - Duration::from_secs(900);
    let end = agencysh_model::timestamp::timestamp(cluster_time + Duration::from_secs(600));
    cluster
        .agency()
        .unwrap()
        .set("Target/HotBackup/Create", end.into())
        .unwrap();

    // This relay makes the cluster's clock seem to be behind ours.
    let agent = cluster.clone();
    let relay = MockServer::start(move |request| {
        if request.target == "/_admin/time" {
            let seconds = cluster_time.duration_since(SystemTime::UNIX_EPOCH).unwrap().as_secs();
            return json(200, &format!(r#"{{"time": {seconds}}}"#));
        }
        let response = agent
            .send(
                "agent1",
                Request::new(&request.method, &request.target).body(&*request.bytes),
            )
            .unwrap();
        json(response.status, &String::from_utf8_lossy(&response.body))
    });
    let url = cluster.find("agent1").unwrap().url;
    let mapping = format!("{url}:{}", relay.url).replace("http://", "");
    let folder = Folder::new();
    let run = |arguments: &[&str]| {
        agencysh_in(
            &folder,
            &[&["--endpoint", &url, "--connect-to", &mapping], arguments].concat(),
        )
    };

    assert_exit(&run(&["maintenance", "off", "--yes"]), 1, "a hot backup holds its lock");
    assert_exit(
        &run(&["eval", "servers::set_maintenance(false)"]),
        1,
        "a hot backup holds its lock",
    );
    assert_contains(&run(&["doctor", "--json"]).stdout, "ahead of that of the cluster");

    run(&["dump", "--output", "dump.zip"]);
    let status = agencysh_in(&folder, &["status", "dump.zip"]).stdout;
    assert_contains(&status, &agencysh_model::timestamp::timestamp(cluster_time)[11..19]);
    cluster.shutdown().unwrap();
}

#[test]
fn a_change_does_not_wait_for_an_agency_without_a_quorum() {
    let cluster = embedded(3, 0, 0);
    cluster.kill("agent2").unwrap();
    cluster.kill("agent3").unwrap();
    let endpoint = cluster.find("agent1").unwrap().url;
    crate::wait::wait_until("the end of the lease", || {
        cluster
            .agency()
            .unwrap()
            .with_timeout(Duration::from_millis(200))
            .get("x")
            .is_err()
    });

    let result = agencysh(&["maintenance", "on", "--yes", "--timeout=3600", "--endpoint", &endpoint]);
    assert_exit(&result, 3, "no quorum and no leader: 2 of 3 agents do not respond");
}

#[test]
fn a_dead_server_behind_an_endpoint_is_not_running() {
    let cluster = embedded(1, 1, 1);
    cluster.kill("dbserver1").unwrap();

    let script = "print(cluster::current().find(`dbserver1`).state()); cluster::current().check_alive()[0].server";
    for name in ["agent1", "coordinator1"] {
        let result = agencysh(&["--endpoint", &cluster.find(name).unwrap().url, "eval", script]);
        assert_prints(&result, "unreachable\ndbserver1\n");
    }
}

#[test]
fn real_servers_are_upgraded_through_their_topology() {
    let folder = Folder::new();
    let script = format!(
        "#!/bin/sh\ncase \"$*\" in *auto-upgrade*) echo \"$*\" > {}; exit;; esac\nexec {} arangod \"$@\"\n",
        folder.path_of("upgraded"),
        env!("CARGO_BIN_EXE_agencysh")
    );
    let cluster = RunningCluster::start(&["--agents=1", "--arangod", &folder.executable("arangod", &script)]);

    let code = "servers::rolling_restart(#{ upgrade: true }); cluster::current().capabilities().real_servers";
    assert_eq!(cluster.eval(code), "true\n");
    assert_contains(&folder.read("upgraded"), "--database.directory");
}

#[test]
fn a_script_gets_the_findings_of_the_command() {
    let cluster = RunningCluster::start(&["--agents", "3", "--dbservers", "2", "--coordinators", "1"]);
    cluster.eval(
        r#"servers::set_maintenance(true);
        cluster::find("dbserver1").kill();
        cluster::servers("agent").find(|agent| agent != cluster::leader()).kill();"#,
    );
    let folder = Folder::new();
    let dump = folder.path_of("dump.zip");
    agencysh(&["dump", "--topology", cluster.file(), "--output", &dump]);

    // The sentences contain durations, which differ from run to run.
    let findings = |args: &[&str]| {
        let result = agencysh(&[args, &["--json"]].concat());
        let findings: Vec<Value> = serde_json::from_str(&result.stdout).unwrap_or_else(|_| panic!("{result:?}"));
        Vec::from_iter(
            findings
                .iter()
                .map(|one| format!("{} {} {}", one["id"], one["impact"], one["paths"])),
        )
    };
    let agree = |target: [&str; 2], source: &str| {
        let script = format!("doctor::findings(model::read({source}))");
        let of_command = findings(&[&["doctor"], &target[..]].concat());
        let has = |id| of_command.iter().any(|finding| finding.contains(id));
        has("agent-unreachable") && has("PRMR-") && of_command == findings(&[&["eval", &script], &target[..]].concat())
    };

    // On a busy machine, the cluster may change between two runs.
    for source in ["agency::current()", "cluster::current()"] {
        wait_until(source, || agree(["--topology", cluster.file()], source));
    }
    assert!(agree(["--dump", &dump], "agency::current()"));
    assert!(agree(["--dump", &dump], &format!("dump::open({dump:?})")));
}
