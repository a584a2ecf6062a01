//! `agencysh test` on running servers: through a topology file, at a coordinator, and at a single server.

use std::sync::atomic::{AtomicBool, Ordering};

use crate::running_cluster::RunningCluster;
use crate::server::{MockServer, closed_port, json, reserve_ports};
use crate::support::{Folder, agencysh, assert_contains, embedded, output_of, program, test};

/// A jsunity suite with one test.
fn suite(body: &str) -> String {
    format!(
        r#"const jsunity = require("jsunity"), IM = global.instanceManager;
        jsunity.run(function Suite() {{ return {{ testIt: function () {{ {body} }} }}; }});
        return jsunity.done();"#
    )
}

/// A single server, or a coordinator whose agent is out of reach. It has leftovers once `/create` was requested.
fn frontend(role: &'static str) -> MockServer {
    let has_leftovers = AtomicBool::new(false);
    let health = serde_json::json!({"Health": {
        "AGNT-1": {"Role": "Agent", "Endpoint": "no..host"},
        "CRDN-1": {"Role": "Coordinator", "Endpoint": closed_port()},
    }});

    MockServer::start(move |request| {
        let path = request.target.trim_start_matches("/_db/_system");
        match path.split('?').next().unwrap() {
            "/_admin/server/role" => json(200, &format!(r#"{{"role": "{role}"}}"#)),
            "/_admin/server/id" => json(200, r#"{"id": "CRDN-1"}"#),
            "/_admin/cluster/health" => json(200, &health.to_string()),
            "/_api/version" => json(200, r#"{"server": "arango", "version": "3.12.5", "details": {}}"#),
            "/_admin/debug/failat" | "/_admin/debug/failat/p" => json(200, "true"),
            "/_api/database/user" => json(200, r#"{"result": ["shop"]}"#),
            "/_db/shop/_api/collection" if has_leftovers.load(Ordering::SeqCst) => {
                json(200, r#"{"result": [{"name": "orders"}]}"#)
            }
            "/_admin/debug/failat/all" if has_leftovers.load(Ordering::SeqCst) => json(200, r#"["p"]"#),
            "/create" => {
                has_leftovers.store(true, Ordering::SeqCst);
                json(200, "{}")
            }
            _ => json(404, r#"{"error": true, "errorNum": 404}"#),
        }
    })
}

#[test]
fn suites_run_at_a_single_server() {
    let folder = Folder::new();
    let server = frontend("SINGLE");
    let body = r#"
        assertFalse(IM.options.cluster);
        assertTrue(IM.options.skipServerJS);
        IM.debugSetFailAt("p", "single");"#;
    let files = ["a-noncluster-fp.js", "b-cluster.js", "c-sjs.js"];
    for file in files {
        folder.file(file, suite(body));
    }

    let result = test(&folder, &[&["--endpoint", &server.url], &files[..]].concat());
    assert_eq!(result.code, Some(0), "{result:?}");
    for part in ["1 passed", "-cluster: it is for a cluster", "-sjs: the servers do not"] {
        assert_contains(&result.stdout, part);
    }
    assert!(
        server
            .requests()
            .iter()
            .any(|request| request.target.ends_with("/failat/p"))
    );
}

#[test]
fn a_file_that_cannot_have_its_options_is_skipped_in_the_reports() {
    let folder = Folder::new();
    let server = frontend("SINGLE");
    folder.file(
        "a.js",
        "const jsunity = require('jsunity');
        if (getOptions === true) return { 'query.tracking': false };
        jsunity.run(() => ({ testIt() {} }));",
    );

    let result = test(&folder, &["--endpoint", &server.url, "--report=junit=junit", "a.js"]);
    assert_eq!(result.code, Some(7), "{result:?}");
    assert_contains(&result.stdout, "no test has run: 1 file skipped");
    let report = folder.read("junit");
    assert_contains(&report, "its getOptions sets query.tracking");
}

#[test]
fn leftovers_are_found_without_an_agency() {
    let folder = Folder::new();
    folder.file("a.js", suite(r#"arango.GET("/create");"#));

    for role in ["SINGLE", "COORDINATOR"] {
        let result = test(&folder, &["--endpoint", &frontend(role).url, "a.js"]);
        assert_contains(&result.stdout, "left behind: the collection shop/orders");
        assert_contains(&result.stdout, "left behind: the failure point p");
    }
}

#[test]
fn suites_at_a_coordinator_can_use_its_agency() {
    let folder = Folder::new();
    let cluster = embedded(1, 1, 1);
    let body = r#"assertEqual(3, IM.arangods.length); IM.agencyMgr.set("seen", 1);"#;
    folder.file("a-cluster.js", suite(body));

    let result = test(
        &folder,
        &["--endpoint", &cluster.frontend().unwrap().url, "a-cluster.js"],
    );
    assert_eq!(result.code, Some(0), "{result:?}");
    assert_eq!(cluster.agency().unwrap().get("seen").unwrap(), Some(1.into()));
}

#[test]
fn a_server_of_a_topology_restarts_with_arguments() {
    let folder = Folder::new();
    let cluster = RunningCluster::start(&["--agents", "1"]);
    let body = r#"
        IM.arangods[0].shutdownArangod(false);
        IM.arangods[0].pid = null;
        IM.arangods[0].restartOneInstance({"log.level": "agency=debug"});
        assertTrue(IM.arangods[0].pid > 0);
        assertEqual("DEBUG", arango.GET("/_admin/log/level").agency);"#;
    folder.file("a.js", suite(body));

    let result = test(&folder, &["--topology", cluster.file(), "a.js"]);
    assert_eq!(result.code, Some(0), "{result:?}");
}

#[test]
fn the_runner_reports_the_faults_of_others_and_leaves_them() {
    let cluster = RunningCluster::start(&["--agents", "1", "--dbservers", "3"]);
    let topology = cluster.file().to_owned();
    // This is what a colleague does while the test runs.
    let colleague = MockServer::start(move |_| {
        let code = r#"let cluster = cluster::current();
            cluster.find("dbserver1").stop();
            cluster.find("dbserver2").suspend();
            cluster.find("dbserver3").fail_at("ofTheColleague");
            cluster.agency().set("Supervision/Maintenance", "2999-01-01T00:00:00Z");"#;
        assert_eq!(agencysh(&["--topology", &topology, "eval", code]).code, Some(0));
        json(200, "{}")
    });
    let folder = Folder::new();
    let script = format!(
        "fn test_a() {{ http::get(`{}`, #{{ timeout: 60 }}); assert(false); }}",
        colleague.url
    );
    folder.file("a_test.rhai", script);

    let result = test(&folder, &["--topology", cluster.file(), "--no-dump"]);
    assert_contains(
        &result.stdout,
        "dbserver1 is still stopped: this run has not caused that",
    );
    cluster.eval(
        r#"let cluster = cluster::current();
        assert::equal(cluster.servers("dbserver").map(|server| server.state()), ["stopped", "suspended", "running"]);
        assert::equal(cluster.find("dbserver3").fail_points(), ["ofTheColleague"]);
        assert(cluster.agency().exists("Supervision/Maintenance"));"#,
    );

    folder.file("a_test.rhai", "fn test_a() { assert(false); }");
    let arguments = ["--topology", cluster.file(), "--read-only", "--marks", "--no-dump"];
    assert_contains(&test(&folder, &arguments).stdout, "the client is read-only");
    cluster.eval(r#"assert(!agency::exists("Testing"))"#);
}

#[test]
fn the_runner_undoes_only_the_maintenance_that_is_still_its_own() {
    const OF_OPERATOR: &str = "2999-01-01T00:00:00Z";
    let cluster = embedded(1, 1, 1);
    let coordinator = cluster.frontend().unwrap().url;
    let agency = cluster.agency().unwrap();
    let server = cluster.find("dbserver1").unwrap().id.unwrap();
    let keys = [
        "Supervision/Maintenance".to_owned(),
        format!("Target/MaintenanceDBServers/{server}"),
    ];

    let client = agency.clone();
    let operator = MockServer::start(move |_| {
        client.set("Supervision/Maintenance", OF_OPERATOR.into()).unwrap();
        json(200, "{}")
    });
    let operator = format!("http::get(`{}`, #{{ timeout: 60 }});", operator.url);
    let by_manager = r#"servers::set_maintenance(true);"#;
    let by_write = r#"agency::set("Supervision/Maintenance", "2998-01-01T00:00:00Z");"#;
    let by_coordinator = r#"arango::put("/_admin/cluster/maintenance/DBServer0001", #{ mode: "maintenance" });
        arango::put("/_admin/cluster/maintenance", 600);"#;

    for (steps, is_left, note) in [
        (
            vec![by_manager],
            false,
            "ended the maintenance in Supervision/Maintenance",
        ),
        (
            vec![by_coordinator],
            false,
            "ended the maintenance in Target/MaintenanceDBServers",
        ),
        (
            vec![&operator],
            true,
            "left another client's change of Supervision/Maintenance alone",
        ),
        (vec![by_coordinator, &operator], true, "left another client's change"),
        (vec![&operator, by_write], true, "restored the maintenance"),
    ] {
        let folder = Folder::new();
        folder.file("a_test.rhai", format!("fn test_a() {{ {} }}", steps.join("\n")));
        let result = test(&folder, &["--endpoint", &coordinator, "--no-dump"]);
        assert_contains(&result.stdout, note);

        let expected = if is_left { Some(OF_OPERATOR.into()) } else { None };
        assert_eq!(
            keys.each_ref().map(|key| agency.get(key).unwrap()),
            [expected, None],
            "{steps:?}"
        );
        agency.remove("Supervision/Maintenance").unwrap();
    }
}

#[test]
fn the_programs_of_a_test_do_not_inherit_an_exported_cluster() {
    let folder = Folder::new();
    let script = r#"fn test_a() {
        let child = process::run("sh", ["-c", "echo $AGENCYSH_ENDPOINT$AGENCYSH_TOPOLOGY"], #{ capture: true });
        assert::equal(child.stdout, "\n");
    }"#;
    folder.file("a_test.rhai", script);

    let variables = [
        ("AGENCYSH_ENDPOINT", "tcp://127.0.0.1:1"),
        ("AGENCYSH_TOPOLOGY", "t.json"),
    ];
    let result = output_of(
        program()
            .current_dir(folder.path())
            .envs(variables)
            .args(["test", "--embedded"]),
    );
    assert_eq!(result.code, Some(0), "{result:?}");
}

#[test]
fn all_files_have_one_cluster_with_the_permissions_of_scripts() {
    let cluster = embedded(1, 1, 1);
    let folder = Folder::new();
    let script = r#"fn test_a() {
        let cluster = cluster::current();
        fs::append("numbers", `${cluster.number} `);
        // The runner has found the agents behind the coordinator, but scripts may not reach them.
        assert(cluster.agency().exists("Plan"));
        assert::throws(|| cluster.agency().set("seen", 1));
    }"#;
    folder.file("a_test.rhai", script);
    folder.file("b_test.rhai", script);

    let result = test(&folder, &["--endpoint", &cluster.frontend().unwrap().url, "--no-net"]);
    assert_eq!(result.code, Some(0), "{result:?}");
    assert_eq!(folder.read("numbers"), "1 1 ");

    let agent = cluster.find("agent1").unwrap().url;
    let code = "agency::current().leader().cluster.number == cluster::current().number";
    assert_eq!(agencysh(&["--endpoint", &agent, "eval", code]).stdout, "true\n");
}

#[test]
fn a_test_fails_if_cluster_up_ends_with_its_servers() {
    // No other test may get the port once the agent has ended.
    let cluster = RunningCluster::start(&["--agents", "1", "--port-base", &reserve_ports(1).to_string()]);
    let folder = Folder::new();
    let script = format!(
        "fn test_a() {{
            let url = cluster::current().find(`agent1`).url;
            process::kill({}, 9);
            wait::poll(|| http::get(url, #{{ arangosh_defaults: true }})?.transport_error == `connect`);
        }}",
        cluster.process.id()
    );
    folder.file("a_test.rhai", script);

    let result = test(&folder, &["--topology", cluster.file(), "--no-dump"]);
    assert_contains(&result.stdout, "agent1 was running and then stopped");
}
