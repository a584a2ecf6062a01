//! Which servers a run uses. Python and pytest have tests for the same table of settings.

use agencysh::HostBuilder;
use agencysh_cluster::Cluster;
use serde_json::Value;

use crate::server::{MockServer, json};
use crate::support::{Folder, agencysh_in, assert_contains, assert_exit, assert_prints, embedded, output_of, program};

#[test]
fn explicit_settings_give_the_same_target_in_each_front_end() {
    let folder = Folder::new();
    let table: Value =
        serde_json::from_str(&include_str!("targets.json").replace("FILE", &folder.path_of("t.json"))).unwrap();
    folder.file("t.json", table["topology"].to_string());
    let probe = table["probe"].as_str().unwrap();

    for row in table["rows"].as_array().unwrap() {
        let options = Vec::from_iter(row["options"].as_str().unwrap().split(' '));
        let of_program = agencysh_in(&folder, &[&options[..], &["eval", probe]].concat());
        // The C library passes its settings to this function.
        let of_library = HostBuilder::from_json(&row["settings"]);

        match row["target"].as_str() {
            Some(target) => {
                assert_prints(&of_program, &format!("{target}\n"));
                assert_eq!(
                    of_library.unwrap().build().unwrap().eval_as::<String>(probe).unwrap(),
                    target
                );
            }
            None => {
                assert_exit(&of_program, 2, "cannot be");
                assert!(of_library.is_err(), "{row}");
            }
        }
    }
}

#[test]
fn a_run_that_was_meant_for_running_servers_fails_at_its_first_use_of_one() {
    let folder = Folder::new();
    let file = folder.file("a.conf", "[server]\nusername = root\n");
    for first_use in [
        "agency::current()",
        "cluster::current()",
        "db::collections()",
        "http::get(`/`)",
    ] {
        let code = format!("print(1); {first_use}");
        for (command, cause) in [
            (
                program().arg("--server.database=shop"),
                "--server.database needs an endpoint",
            ),
            (program().args(["-c", &file]), "--server.username needs an endpoint"),
            (
                program().env("AGENCYSH_ENDPOINT", ""),
                "AGENCYSH_ENDPOINT is set but empty",
            ),
            (
                program().env("AGENCYSH_TOPOLOGY", ""),
                "AGENCYSH_TOPOLOGY is set but empty",
            ),
        ] {
            let result = output_of(command.args(["eval", &code]));
            assert_exit(&result, 1, cause);
            assert_eq!(result.stdout, "1\n");
        }
    }
}

#[test]
fn two_variables_choose_no_servers() {
    let folder = Folder::new();
    let run = |args: &[&str]| {
        let mut command = program();
        command.env("AGENCYSH_ENDPOINT", "http://127.0.0.1:1");
        output_of(command.env("AGENCYSH_TOPOLOGY", folder.path_of("t.json")).args(args))
    };

    let conflict = "AGENCYSH_ENDPOINT cannot be used with AGENCYSH_TOPOLOGY";
    for args in [
        &["set", "Shop/open", "true"][..],
        &["status"],
        &["cluster", "kill", "agent1"],
        &["eval", r#"agency::remove("Shop")"#],
    ] {
        let result = run(args);
        assert!(result.code != Some(0) && result.stderr.contains(conflict), "{result:?}");
    }
    assert_prints(&run(&["eval", "6 * 7"]), "42\n");
    assert_prints(&run(&["--embedded=1", "eval", r#"!agency::exists("Shop")"#]), "true\n");
}

#[test]
fn the_endpoint_of_a_configuration_file_is_never_passed_over() {
    let folder = Folder::new();
    let file = folder.file("a.conf", "[server]\nendpoint = tcp://127.0.0.1:1\n");
    let run = |args: &[&str]| output_of(program().env("AGENCYSH_TOPOLOGY", folder.path_of("t.json")).args(args));

    let result = run(&["-c", &file, "cluster", "suspend", "agent1"]);
    assert_exit(&result, 2, "--topology FILE is needed");

    let result = run(&["eval", "1", "-c", &file]);
    assert_exit(&result, 2, "put `-c FILE` before the script");
    let result = run(&["run", "-", "--config", &file]);
    assert_exit(&result, 2, "put `--config FILE` before the script");

    assert_exit(
        &run(&["eval", "1", &format!("-c{file}")]),
        2,
        "put `-c FILE` before the script",
    );
    assert_contains(
        &run(&["-c", &file, "eval", "1"]).stderr,
        "not the servers in the environment",
    );

    let own = folder.file("own.conf", "[shop]\nopen = true\n");
    assert_prints(&run(&["--embedded", "eval", "env::args().len()", "-c", &own]), "2\n");
}

#[test]
fn a_repeat_command_names_the_target_of_a_configuration_file() {
    let folder = Folder::new();
    let cluster = embedded(1, 0, 0);
    let url = cluster.find("agent1").unwrap().url;
    folder.file("a.conf", "[server]\nendpoint = @URL@\ndatabase = _system\n");
    folder.file("a_test.rhai", "fn test_it() { throw random::float() }");
    folder.file("a.rhai", "throw random::float()");
    let run = |args: &[&str]| {
        let mut command = program();
        command.current_dir(folder.path()).env_remove("AGENCYSH_SEED");
        output_of(command.env("URL", &url).args(["-c", "a.conf"]).args(args))
    };

    let target = format!("--endpoint {url} --database _system -c a.conf");
    assert_contains(&run(&["test", "--no-dump", "a_test.rhai"]).stdout, &target);
    assert_contains(&run(&["a.rhai"]).stderr, &target);

    let outranked = run(&["test", "--no-dump", "--backend", "simulated", "a_test.rhai"]);
    assert_contains(&outranked.stdout, "agencysh --database _system -c a.conf");
}

#[test]
fn a_suite_does_not_run_on_the_servers_of_a_variable() {
    let folder = Folder::new();
    let suite = "const jsunity = require('jsunity');
        jsunity.run(function () { return { testIt() { print('has run'); } }; });
        return jsunity.done();";
    let suite = folder.file("suite.js", suite);
    let run = |args: &[&str]| output_of(program().env("AGENCYSH_ENDPOINT", "http://127.0.0.1:1").args(args));

    for start in ["run", "--javascript.execute", "--javascript.unit-tests"] {
        let result = run(&[start, &suite]);
        assert_exit(&result, 2, "tests do not run on the servers of AGENCYSH_ENDPOINT");
        assert_eq!(result.stdout, "");
    }
    assert!(run(&["--simulated=1", "run", &suite]).stdout.contains("has run"));
}

#[test]
fn the_default_configuration_of_arangosh_does_not_outrank_a_variable() {
    let folder = Folder::new();
    let arangosh = folder.install_program("arangosh");
    folder.file("arangosh.conf", "[server]\nendpoint = tcp://127.0.0.1:1\n");
    folder.file("a_test.rhai", "fn test_it() { agency::set(`Mark`, 1) }");
    let run = |args: &[&str]| {
        let mut command = assert_cmd::Command::new(&arangosh);
        command.current_dir(folder.path()).env("HOME", folder.path());
        output_of(command.env("AGENCYSH_ENDPOINT", "tcp://127.0.0.1:2").args(args))
    };

    let result = run(&["eval", "agency::set(`Mark`, 1)"]);
    assert_exit(&result, 1, "'arangosh.conf' cannot be used with AGENCYSH_ENDPOINT");
    assert_contains(&run(&["test", "a_test.rhai"]).stdout, "1 passed");
    let result = run(&["-c", "arangosh.conf", "eval", "arango::endpoint()"]);
    assert_contains(&result.stdout, "127.0.0.1:1");
}

#[test]
fn endpoints_of_two_clusters_are_refused() {
    let folder = Folder::new();
    let [first, second] = [embedded(1, 1, 1), embedded(1, 1, 1)];
    let run = |servers: [(&Cluster, &str); 2], code: &str| {
        let [a, b] = servers.map(|(cluster, name)| cluster.find(name).unwrap().url);
        let endpoints = ["http://127.0.0.1:1", &a, &b].map(|url| format!("--endpoint={url}"));
        let args = [&endpoints[1], &endpoints[0], &endpoints[2], "eval", code];
        agencysh_in(&folder, &args)
    };

    for [a, b] in [
        ["agent1", "agent1"],
        ["agent1", "coordinator1"],
        ["coordinator1", "coordinator1"],
        ["agent1", "dbserver1"],
        ["dbserver1", "coordinator1"],
        ["dbserver1", "dbserver1"],
    ] {
        for code in ["cluster::agency().set(`Mark`, 1)", "arango::version()"] {
            assert_contains(
                &run([(&first, a), (&second, b)], code).stderr,
                "belong to different clusters",
            );
        }
    }
    let locked = MockServer::start(|_| json(401, "{}"));
    let open = first.find("agent1").unwrap().url;
    for [a, b] in [[&open, &locked.url], [&locked.url, &open]] {
        let args = ["--endpoint", a, "--endpoint", b, "set", "Mark", "1"];
        assert_contains(&agencysh_in(&folder, &args).stderr, "belong to different clusters");
    }
    // An agent rejects every user.
    let coordinator = first.find("coordinator1").unwrap().url;
    let args = [
        "--jwt-token=t",
        "--endpoint",
        &coordinator,
        "--endpoint",
        &locked.url,
        "get",
        "Plan/Version",
    ];
    assert_exit(&agencysh_in(&folder, &args), 0, "");
    assert_eq!(first.agency().unwrap().get("Mark").unwrap(), None);
    for other in ["coordinator1", "dbserver1"] {
        let result = run([(&first, "agent1"), (&first, other)], "agency::exists(`Plan`)");
        assert_prints(&result, "true\n");
    }
}

#[test]
fn a_second_client_does_not_get_a_topology_file_that_has_been_replaced() {
    let folder = Folder::new();
    let [first, second] = [embedded(1, 1, 1), embedded(1, 1, 1)];
    for (name, cluster) in [("first.json", &first), ("second.json", &second)] {
        let servers = |name, role| {
            let server = cluster.find(name).unwrap();
            serde_json::json!([{
                "name": name, "role": role, "id": server.id, "endpoint": server.endpoint, "url": server.url,
                "pid": 0, "data": "", "log": "",
            }])
        };
        let topology = serde_json::json!({
            "agents": servers("agent1", "agent"),
            "dbservers": [],
            "coordinators": servers("coordinator1", "coordinator"),
        });
        folder.file(name, topology.to_string());
    }
    folder.file(
        "child.rhai",
        "fs::write(`seen`, cluster::servers(`coordinator`)[0].url);",
    );

    let code = "fs::write(`first.json`, fs::read(`second.json`));
        process::wait_for_script(process::start_script(`child.rhai`).pid);
        fs::read(`seen`)";
    let mut command = program();
    command.current_dir(folder.path());
    let result = output_of(command.args(["--topology=first.json", "eval", code]));
    assert_contains(&result.stdout, &first.find("coordinator1").unwrap().url);
}

#[test]
fn no_request_follows_a_copied_tree_to_the_original_cluster() {
    let [original, copy] = [embedded(1, 1, 1), embedded(1, 0, 0)];
    let [original, copy] = [&original, &copy].map(|cluster| cluster.find("agent1").unwrap().url);
    let run = |url: &str, code: &str| output_of(program().args(["--endpoint", url, "eval", code]));

    let code = format!(
        "let original = agency::connect(#{{ endpoints: `{original}` }});
        for key in [`Plan`, `Current`, `Supervision`, `Target`] {{ agency::set(key, original.get(key)); }}
        db::create(`orders`);"
    );
    assert_contains(&run(&copy, &code).stderr, "works with another agency");
    for code in [
        "cluster::find(`coordinator1`).request(`POST`, `/_api/collection`, #{ json: #{ name: `orders` } })",
        "arango::reconnect(cluster::find(`coordinator1`).endpoint); db::create(`orders`)",
        "cluster::find(`dbserver1`).request(`GET`, `/_api/version`)",
    ] {
        assert_contains(&run(&copy, code).stderr, "works with another agency");
    }

    // The original can still be reached through its own snapshot.
    for (url, expected) in [(&copy, "works with another agency"), (&original, "200")] {
        let snapshot = run(
            &url.replace("127.0.0.1", "localhost"),
            "print(json::stringify(cluster::snapshot()))",
        )
        .stdout;
        let code =
            "cluster::adopt(json::parse(env::args()[0])).find(`coordinator1`).request(`GET`, `/_api/version`).code";
        let result = output_of(program().args(["--endpoint=none", "eval", code, &snapshot]));
        assert_contains(&[result.stdout, result.stderr].concat(), expected);
    }
    assert_contains(&run(&original, "`orders` in db::collections()").stdout, "false");
}

#[test]
fn a_server_of_the_target_that_is_down_blocks_nothing() {
    let cluster = embedded(1, 1, 2);
    let [target, stopped] = ["agent1", "coordinator2"].map(|name| cluster.find(name).unwrap().url);
    cluster.kill("coordinator2").unwrap();

    for url in [stopped.replace("127.0.0.1", "localhost"), stopped] {
        let code =
            format!("try {{ arango::reconnect(`{url}`, #{{ force: true }}); }} catch {{}} agency::exists(`Plan`)");
        assert_prints(
            &output_of(program().args(["--endpoint", &target, "eval", &code])),
            "true\n",
        );
    }
}

#[test]
fn a_second_client_cannot_be_given_another_target() {
    let folder = Folder::new();
    folder.file("child.rhai", "print(env::args())");
    let start = |setup: &str, options: &str| {
        let code = format!("{setup} process::wait_for_script(process::start_script(`child.rhai`, {options}).pid);");
        agencysh_in(&folder, &["--embedded=1", "eval", &code])
    };

    let variable = "env::set(`AGENCYSH_ENDPOINT`, `127.0.0.1:1`);";
    assert_exit(&start(variable, "#{}"), 0, "");
    assert_exit(
        &start("", "#{ args: [`a`, `--topology=a.json`] }"),
        1,
        "--topology after the script",
    );
    assert_contains(
        &start("", "#{ args: [`--`, `--topology`] }").stdout,
        r#"[ "--topology" ]"#,
    );
}

#[test]
fn the_copy_of_a_running_cluster_does_not_start() {
    let code = "let launch = |root| cluster::launch(#{ agents: 1, dbservers: 1, root: root });
        let original = launch.call(`original`);
        fs::create_dir(`copy`);
        process::run(`cp`, [`-r`, `original/agent1`, `copy`]);
        for attempt in 0..2 { assert::contains(assert::throws(|| launch.call(`copy`)).message, `is a copy of`); }";
    assert_exit(&agencysh_in(&Folder::new(), &["--endpoint=none", "eval", code]), 0, "");
}

#[test]
fn the_command_that_repeats_a_run_has_the_target_of_a_variable() {
    let folder = Folder::new();
    let script = folder.file("a.rhai", "throw random::int32();");
    let result = output_of(program().env("AGENCYSH_ENDPOINT", "tcp://127.0.0.1:1").arg(&script));
    assert_contains(&result.stderr, "--endpoint tcp://127.0.0.1:1");

    let result = output_of(program().args(["--server.endpoint", "@NOT_SET@", "eval", "1"]));
    assert_contains(&result.stderr, "'@NOT_SET@'");
}

#[test]
fn a_failover_and_a_move_to_a_launched_cluster_outlast_their_tests() {
    let cluster = embedded(1, 1, 2);
    let [first, second] = ["coordinator1", "coordinator2"].map(|name| cluster.find(name).unwrap().url);
    let folder = Folder::new();
    let in_rhai = format!(
        "fn test_leave() {{ arango::reconnect(cluster::launch(#{{ backend: `embedded`, agents: 1 }}).leader().url); }}
        fn test_stay() {{ assert::equal(arango::role(), `AGENT`); }}
        fn tear_down(name) {{ if name == `test_stay` {{ arango::reconnect(`{first}`); }} }}
        fn test_use() {{ db::collections(); }}"
    );
    folder.file("a_test.rhai", in_rhai);
    assert_exit(
        &agencysh_in(&folder, &["--endpoint", &first, "test", "a_test.rhai"]),
        0,
        "",
    );

    // Nobody responds at the target any more.
    cluster.kill("coordinator1").unwrap();
    let in_javascript = format!(
        "try {{ arango.reconnect('{first}', '_system'); }} catch (error) {{}}
        require('jsunity').run(() => ({{
            testFailover() {{ arango.reconnect('{second}', '_system'); }},
            testUse() {{ db._collections(); }},
        }}));
        return require('jsunity').done();"
    );
    folder.file("a.js", in_javascript);
    assert_exit(
        &agencysh_in(&folder, &["--endpoint", &first, "--timeout=1", "run", "a.js"]),
        0,
        "",
    );
}

#[test]
fn a_clone_with_the_same_ids_is_another_cluster() {
    let code = "let launch = |root| cluster::launch(#{ agents: 1, dbservers: 1, coordinators: 1, root: root });
        let original = launch.call(`original`);
        arango::reconnect(original.find(`coordinator1`).url);
        db::create(`orders`).insert(#{});
        original.shutdown();
        process::run(`cp`, [`-r`, `original`, `clone`]);
        fs::remove_file(`clone/ports.json`);

        let urls = [`clone`, `original`].map(|root| launch.call(root).find(`coordinator1`).url);
        urls = urls.map(|url| `http://localhost:${url.split(`:`)[2]}`);
        arango::reconnect(urls[0]);
        let of_clone = db::collection(`orders`);
        arango::reconnect(urls[1]);
        of_clone.truncate();
        db::collection(`orders`).count()";
    assert_prints(&agencysh_in(&Folder::new(), &["--endpoint=none", "eval", code]), "1\n");
}

#[test]
fn a_missing_password_does_not_swallow_the_target() {
    for option in [
        "--endpoint=none",
        "--read-only",
        "--configuration=none",
        "-c=Cargo.toml",
    ] {
        let result = output_of(program().args(["--server.password", option, "eval", "1"]));
        assert_exit(&result, 2, "the password is missing");
    }
    let result = output_of(program().args(["--server.password", "-open", "--endpoint=none", "eval", "1"]));
    assert_prints(&result, "1\n");
}

#[test]
fn the_endpoint_of_a_file_replaces_the_one_that_it_includes() {
    let [first, second] = [embedded(1, 0, 0), embedded(1, 0, 0)];
    let [included, own] = [&first, &second].map(|cluster| cluster.find("agent1").unwrap().url);
    let folder = Folder::new();
    folder.file("base.conf", format!("[server]\nendpoint = {included}\n"));
    folder.file("own.conf", format!("@include base.conf\n[server]\nendpoint = {own}\n"));

    assert_prints(
        &agencysh_in(
            &folder,
            &["-c", "own.conf", "eval", "let index = agency::set(`Mark`, 1);"],
        ),
        "",
    );
    let marks = [first, second].map(|cluster| cluster.agency().unwrap().get("Mark").unwrap().is_some());
    assert_eq!(marks, [false, true]);
}

#[test]
fn a_query_refuses_the_collection_of_another_cluster() {
    let [first, second] = [embedded(1, 1, 1), embedded(1, 1, 1)];
    let [target, elsewhere] = [&first, &second].map(|cluster| cluster.find("coordinator1").unwrap().url);
    let code = format!(
        "let count = |collection| db::query(`FOR order IN @@c RETURN 1`, #{{ \"@c\": collection }}).len();
        let former = db::create(`orders`);
        assert::equal(count.call(former), 0);
        arango::reconnect(`{elsewhere}`);
        assert::equal(count.call(db::create(`orders`)), 0);
        count.call(former)"
    );
    let result = output_of(program().args(["--endpoint", &target, "eval", &code]));
    assert_exit(&result, 1, "the collection orders belongs to another cluster");

    let code = "let former = db::create(`items`);
        db::create_database(`shop`);
        db::use_database(`shop`);
        db::create(`items`);
        db::query(`FOR item IN @@c REMOVE item IN @@c`, js::object(#{ \"@c\": former }))";
    let result = output_of(program().args(["--endpoint", &target, "eval", code]));
    assert_exit(
        &result,
        1,
        "the collection items belongs to another cluster or database",
    );
}

#[test]
fn a_name_of_another_cluster_is_not_passed_over() {
    let [first, second] = [embedded(1, 1, 1), embedded(1, 1, 1)];
    let [target, elsewhere] = [&first, &second].map(|cluster| cluster.find("coordinator1").unwrap().url);
    let folder = Folder::new();
    let run = |args: &[&str]| agencysh_in(&folder, &[&["--endpoint", &target], args].concat());

    let code = format!("let former = db::create(`orders`); arango::reconnect(`{elsewhere}`); db::collection(former)");
    assert_exit(&run(&["eval", &code]), 1, "belongs to another cluster");

    assert_exit(
        &run(&["eval", "1", "word", "--dump", "d.zip"]),
        2,
        "put `--dump FILE` before the code",
    );
}

#[test]
fn no_kind_of_file_reaches_the_target_after_a_reconnect() {
    let [first, second] = [embedded(1, 1, 1), embedded(1, 1, 1)];
    let [target, elsewhere] = [&first, &second].map(|cluster| cluster.find("coordinator1").unwrap().url);
    let folder = Folder::new();
    let write = format!("arango.reconnect('{elsewhere}', '_system'); instanceManager.agencyMgr.set('Mark', 1);");
    folder.file("deploy-spec.js", &write);
    folder.file(
        "fix.js",
        format!("if (ARGUMENTS[0]) require('jsunity').run(() => ({{ testA() {{}} }})); {write}"),
    );
    let in_rhai = format!("fn test_write() {{ arango::reconnect(`{elsewhere}`); agency::set(`Mark`, 1); }}");
    folder.file("a_test.rhai", in_rhai);

    for arguments in [
        &["deploy-spec.js"][..],
        &["fix.js"],
        &["test", "fix.js"],
        &["--javascript.unit-tests", "fix.js"],
        &["test", "a_test.rhai"],
    ] {
        let result = agencysh_in(&folder, &[&["--endpoint", &target], arguments].concat());
        assert_contains(
            &[result.stdout, result.stderr].concat(),
            "is not known to belong to the target",
        );
    }
    assert_eq!(first.agency().unwrap().get("Mark").unwrap(), None);

    // The runner itself still finds the target.
    let look = format!("arango::reconnect(`{elsewhere}`); db::collections();");
    let code = format!("{look} fn test_look() {{ {look} }} fn test_again() {{}}");
    folder.file("b_test.rhai", code);
    assert_exit(
        &agencysh_in(&folder, &["--endpoint", &target, "test", "b_test.rhai"]),
        0,
        "",
    );
}

#[test]
fn a_reconnect_is_not_lost_with_its_host() {
    let [first, second] = [embedded(1, 1, 1), embedded(1, 1, 1)];
    let [target, elsewhere] = [&first, &second].map(|cluster| cluster.find("coordinator1").unwrap().url);
    let folder = Folder::new();
    let reconnect = format!("arango::reconnect(`{elsewhere}`);");
    let run = |start: String| {
        folder.file("a_test.rhai", start + "fn test_write() { db::create(`orders`); }");
        agencysh_in(
            &folder,
            &["--endpoint", &target, "test", "--test-timeout=3", "a_test.rhai"],
        )
        .stdout
    };

    let shown = run(format!("fn test_hang() {{ {reconnect} sleep(600); }}"));
    assert_contains(&shown, "not connected: an earlier test has ended without a connection");
    let own = target.replace("127.0.0.1", "localhost");
    let shown = run(format!("fn test_hang() {{ arango::reconnect(`{own}`); sleep(600); }}"));
    assert_contains(&shown, "1 passed, 1 failed");
}

#[test]
fn a_missing_definition_does_not_swallow_the_target() {
    let result = output_of(program().args(["--define", "--endpoint=none", "eval", "1"]));
    assert_exit(&result, 2, "expected NAME=VALUE");
}

#[test]
fn the_scripts_of_one_command_line_share_their_connection() {
    let [first, second] = [embedded(1, 1, 1), embedded(1, 1, 1)];
    let [target, elsewhere] = [&first, &second].map(|cluster| cluster.find("coordinator1").unwrap().url);
    let folder = Folder::new();
    let switch = "db._createDatabase('shop'); db._useDatabase('shop'); db._create('orders');";
    folder.file(
        "move.js",
        format!("arango.reconnect('{elsewhere}', '_system'); {switch}"),
    );
    folder.file("stay.js", switch);
    folder.file(
        "look.rhai",
        "print(arango::database(), db::collection(`orders`).count());",
    );
    folder.file("mark.rhai", "cluster::agency().set(`Mark`, 1);");
    let run = |target: &str, files: &[&str]| {
        let scripts = files.iter().flat_map(|file| ["--javascript.execute", file]);
        agencysh_in(&folder, &Vec::from_iter([target].into_iter().chain(scripts)))
    };

    assert_prints(&run("--simulated=1,1,1", &["stay.js", "look.rhai"]), "shop 0\n");

    let result = run(&format!("--endpoint={target}"), &["move.js", "look.rhai", "mark.rhai"]);
    assert_eq!(result.stdout, "shop 0\n");
    assert_exit(&result, 1, "is not known to belong to the target");
}

#[test]
fn a_later_script_has_the_target_of_the_first_and_not_exit_code_2() {
    let clusters = [embedded(1, 0, 0), embedded(1, 0, 0)];
    let folder = Folder::new();
    for (name, cluster) in ["t.json", "other.json"].into_iter().zip(&clusters) {
        let url = cluster.find("agent1").unwrap().url;
        folder.file(name, format!(r#"{{ "agents": [{{ "endpoint": "{url}" }}] }}"#));
    }
    folder.file("replace.rhai", "fs::write(`t.json`, fs::read(`other.json`));");
    folder.file("mark.rhai", "agency::set(`Mark`, 1);");
    folder.file("a_test.rhai", "fn test_a() {}");

    let scripts = ["replace.rhai", "mark.rhai", "a_test.rhai"].map(|file| ["--javascript.execute", file]);
    let result = agencysh_in(&folder, &[&["--topology=t.json"][..], &scripts.concat()].concat());
    assert_exit(&result, 1, "a_test.rhai");
    let marks = clusters.map(|cluster| cluster.agency().unwrap().get("Mark").unwrap().is_some());
    assert_eq!(marks, [true, false]);
}

#[test]
fn a_collection_does_not_follow_to_an_agent_of_its_cluster() {
    let cluster = embedded(1, 1, 1);
    let [coordinator, agent] = ["coordinator1", "agent1"].map(|name| cluster.find(name).unwrap().url);
    let code = format!(
        "arango::reconnect(`{coordinator}`); let orders = db::create(`orders`); arango::reconnect(`{agent}`);
        orders.count()"
    );
    assert_prints(&output_of(program().args(["--endpoint=none", "eval", &code])), "0\n");
}
