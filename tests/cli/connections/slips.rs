//! A slip in the choice of a cluster is refused, so that the run does not fall back to its target.

use agencysh::{Host, Permissions, RunningServers};
use agencysh_test_support::relay::Relay;

use crate::support::{Folder, agencysh_in, assert_contains, assert_exit, assert_prints, embedded, output_of, program};

const UNREACHABLE: &str = "tcp://127.0.0.1:1";

#[test]
fn an_option_that_chooses_the_cluster_cannot_be_unit() {
    for call in [
        "servers::set_maintenance(true, #{ cluster: #{}.get(`staging`) })",
        "agents::elect_new_leader(#{ cluster: () })",
        "logs::create(#{}, #{ cluster: () })",
    ] {
        let result = output_of(program().args(["--simulated=1,1,1", "eval", call]));
        assert_contains(&result.stderr, "is (); give it a value, or leave it out");
    }
}

#[test]
fn a_repeat_command_has_the_route_of_a_variable() {
    let folder = Folder::new();
    let script = folder.file("a.rhai", "throw random::int32();");
    let route = "127.0.0.1:1:127.0.0.1:2";
    let result = output_of(
        program()
            .env("AGENCYSH_CONNECT_TO", route)
            .args(["--endpoint", UNREACHABLE, &script]),
    );
    assert_contains(&result.stderr, &format!("--connect-to {route}"));
}

#[test]
fn a_topology_file_with_one_edited_address_is_refused() {
    let folder = Folder::new();
    let agent = format!(r#"{{ "endpoint": "{UNREACHABLE}", "url": "http://127.0.0.1:2" }}"#);
    let file = folder.file("t.json", format!(r#"{{ "agents": [{agent}] }}"#));
    let result = output_of(program().args(["set", "Mark", "1", "--topology", &file]));
    assert_contains(&result.stderr, "of a server differ");
}

#[test]
fn a_collection_does_not_follow_a_forwarded_port_to_another_cluster() {
    let [first, second] = [embedded(1, 1, 2), embedded(1, 1, 1)];
    let [own, elsewhere] = [&first, &second].map(|cluster| cluster.find("coordinator1").unwrap().url);
    let sibling = first.find("coordinator2").unwrap().url;
    assert_exit(
        &output_of(program().args(["--endpoint", &elsewhere, "eval", "db::create(`orders`);"])),
        0,
        "",
    );

    let relay = Relay::to(&own);
    let url = format!("http://{}", relay.address);
    let mut port = rhai::Module::new();
    port.set_native_fn("forward_to", move |url: &str| {
        relay.switch_to(url);
        Ok(())
    });
    let builder = Host::builder().target(RunningServers::new([&url]).unwrap());
    let host = builder
        .permissions(Permissions::all())
        .module("port", port)
        .build()
        .unwrap();

    let code = format!(
        "let orders = db::create(`orders`);
        port::forward_to(`{sibling}`);
        orders.insert(#{{}});
        port::forward_to(`{elsewhere}`);
        assert::throws(|| orders.insert(#{{}}), `agency.other_agency`);
        arango::reconnect(`{url}`);
        assert::throws(|| orders.insert(#{{}}), `agency.other_agency`);
        db::collection(`orders`).count()"
    );
    assert_eq!(host.eval_as::<i64>(&code).unwrap(), 0);
}

#[test]
fn the_instance_manager_knows_the_way_back() {
    let [first, second] = [embedded(1, 1, 1), embedded(1, 1, 1)];
    let [target, elsewhere] = [&first, &second].map(|cluster| cluster.find("coordinator1").unwrap().url);
    let folder = Folder::new();

    for way_back in [
        "instanceManager.reconnect()",
        "arango.reconnect(instanceManager.endpoint, '_system')",
    ] {
        let visit = format!("arango.reconnect('{elsewhere}', '_system'); {way_back};");
        folder.file("a.js", format!("{visit} print(instanceManager.url);"));
        assert_prints(
            &agencysh_in(&folder, &["--endpoint", &target, "a.js"]),
            &format!("{target}\n"),
        );
    }
}

#[test]
fn no_option_of_arangosh_swallows_the_target() {
    for option in ["--temp.path", "--log.prefix", "--javascript.module-directory"] {
        for swallowed in ["--topology=t.json", "--read-only", "--configuration=none"] {
            let result = output_of(program().args([option, swallowed, "eval", "1"]));
            assert_exit(&result, 2, "its value is missing");
        }
    }
}

#[test]
fn the_last_endpoint_in_the_spelling_of_arangosh_counts() {
    let args = [
        "--server.endpoint",
        UNREACHABLE,
        "--server.endpoint=tcp://127.0.0.1:2",
        "eval",
        "arango::endpoint()",
    ];
    assert_contains(&output_of(program().args(args)).stdout, "127.0.0.1:2");
}

#[test]
fn advice_names_a_topology_file_for_any_directory() {
    let cluster = embedded(1, 1, 1);
    let url = cluster.find("agent1").unwrap().url;
    let folder = Folder::new();
    folder.file("t.json", format!(r#"{{ "agents": [{{ "endpoint": "{url}" }}] }}"#));

    let result = agencysh_in(&folder, &["maintenance", "on", "--yes", "--topology", "t.json"]);
    assert_exit(&result, 0, "");
    assert_contains(
        &agencysh_in(&folder, &["doctor", "--topology", "t.json"]).stdout,
        "/t.json",
    );
}

#[test]
fn no_advice_drops_the_only_mention_of_a_cluster() {
    let result = output_of(program().args(["cluster", "down", "--endpoint", UNREACHABLE]));
    assert_exit(&result, 2, "name the cluster with --topology FILE");
}

#[test]
fn a_client_tool_is_not_sent_past_its_configuration_file() {
    for (args, expected) in [
        (
            "[`-c`, `staging.conf`]",
            "would not use an endpoint in its configuration file",
        ),
        (
            "[`--configuration=staging.conf`]",
            "would not use an endpoint in its configuration file",
        ),
        ("[`-c`, `none`]", "neither beside arangod"),
        (
            "[`-c`, `a.conf`], #{ server: `coordinator1` }",
            "neither beside arangod",
        ),
    ] {
        let code = format!("cluster::run_tool(`./none/arangorestore`, {args})");
        assert_contains(
            &output_of(program().args(["--embedded=1,1,1", "eval", &code])).stderr,
            expected,
        );
    }
}

#[test]
fn a_map_in_place_of_an_endpoint_is_not_quoted() {
    let cluster = embedded(1, 1, 1);
    let folder = Folder::new();
    let code = "fn test_a() { arango::reconnect(#{ password: env::get(`WORD`) }); } fn test_b() { db::collections(); }";
    let file = folder.file("a_test.rhai", code);
    let args = [
        "--endpoint",
        &cluster.find("coordinator1").unwrap().url,
        "test",
        "--no-dump",
        &file,
    ];

    let result = output_of(program().current_dir(folder.path()).env("WORD", "s3same").args(args));
    assert!(
        result.stdout.contains("the last reconnect failed") && !result.stdout.contains("s3same"),
        "{result:?}"
    );
}

#[test]
fn a_snapshot_keeps_the_route_of_its_cluster() {
    let clusters = [embedded(1, 0, 0), embedded(1, 0, 0)];
    let [named, reached] = clusters.each_ref().map(|cluster| cluster.find("agent1").unwrap().url);
    let route = format!("{named}:{reached}").replace("http://", "");

    let code = format!(
        "let routed = cluster::adopt(#{{ agents: [`{named}`], connect_to: [`{route}`] }});
        cluster::adopt(routed.snapshot()).agency().set(`Mark`, 1);"
    );
    assert_exit(&output_of(program().args(["--endpoint", "none", "eval", &code])), 0, "");
    let marks = clusters.map(|cluster| cluster.agency().unwrap().get("Mark").unwrap());
    assert_eq!(marks, [None, Some(1.into())]);
}

#[test]
fn a_failover_keeps_the_user_of_a_script() {
    let cluster = embedded(1, 1, 2);
    let [first, second] = ["coordinator1", "coordinator2"].map(|name| cluster.find(name).unwrap().url);
    let folder = Folder::new();
    let code = format!(
        "require('@arangodb/users').save('clerk', 'secret');
        require('@arangodb/users').grantDatabase('clerk', '_system');
        arango.reconnect('{first}', '_system', 'clerk', 'secret');
        try {{ arango.reconnect('{UNREACHABLE}', '_system', undefined, undefined, false); }} catch (error) {{}}
        arango.reconnect('{second}', '_system');
        print(arango.connectedUser());"
    );
    folder.file("a.js", code);
    assert_prints(&agencysh_in(&folder, &["--endpoint", &first, "a.js"]), "clerk\n");
}

#[test]
fn a_failed_reconnect_within_a_visited_cluster_leaves_no_doubt() {
    let cluster = embedded(1, 1, 2);
    let [first, second] = ["coordinator1", "coordinator2"].map(|name| cluster.find(name).unwrap().url);
    let code = format!(
        "arango::reconnect(`{first}`);
        assert::throws(|| arango::reconnect(`{second}`, #{{ database: `missing`, warn: false }}));
        db::create(`orders`).count()"
    );
    assert_prints(&output_of(program().args(["--endpoint", "none", "eval", &code])), "0\n");
}

#[test]
fn the_manager_does_not_take_the_login_for_a_visit_to_the_target() {
    let clusters = [embedded(1, 1, 1), embedded(1, 1, 1)];
    let [target, visited] = clusters
        .each_ref()
        .map(|cluster| cluster.find("coordinator1").unwrap().url);
    let folder = Folder::new();
    let code = format!(
        "arango.reconnect('{visited}', '_system');
        require('@arangodb/users').save('clerk', 'secret');
        require('@arangodb/users').grantDatabase('clerk', '_system');
        arango.reconnect('{visited}', '_system', 'clerk', 'secret');
        instanceManager.reconnect();
        print(arango.connectedUser());"
    );
    folder.file("a.js", code);
    assert_prints(&agencysh_in(&folder, &["--endpoint", &target, "a.js"]), "root\n");
}

#[test]
fn an_edit_that_the_managers_cannot_honour_is_refused_where_it_is_made() {
    let cluster = embedded(1, 1, 1);
    let target = cluster.find("coordinator1").unwrap().url;
    let folder = Folder::new();
    let run = |code: &str| {
        let code = format!("const {{ agencyMgr }} = instanceManager; {code}; print('edited');");
        folder.file("a.js", code);
        agencysh_in(&folder, &["--endpoint", &target, "a.js"])
    };

    for (edit, problem) in [
        ("agencyMgr.urls[0] = 'http://127.0.0.1:1'", "frozen"),
        ("instanceManager.arangods.push({ url: 'http://127.0.0.1:1' })", "frozen"),
        ("agencyMgr.endpoints = ['tcp://127.0.0.1:1']", "names a server outside"),
        ("instanceManager.url = 'http://127.0.0.1:1'", "names a server outside"),
        (
            "agencyMgr.agencyInstances[0].url = 'http://127.0.0.1:1'",
            "names a server outside",
        ),
        (
            "agencyMgr.setFromStructure({ urls: ['http://127.0.0.1:1'] })",
            "names a server outside",
        ),
        (
            "agencyMgr.setFromStructure({ agencySize: 1 })",
            "needs a result of getStructure",
        ),
    ] {
        let result = run(edit);
        assert_exit(&result, 1, problem);
        assert_eq!(result.stdout, "", "{edit}");
    }

    let alias = target.replace("127.0.0.1", "localhost");
    for edit in [
        &format!("instanceManager.url = '{alias}/_db/_system'"),
        "agencyMgr.urls = agencyMgr.urls.slice().reverse()",
        "agencyMgr.setFromStructure(agencyMgr.getStructure())",
    ] {
        assert_prints(&run(edit), "edited\n");
    }
}

#[test]
fn an_endpoint_without_its_port_is_refused() {
    let result = output_of(program().args(["--endpoint", "tcp://127.0.0.1:", "eval", "1"]));
    assert_exit(&result, 2, "has no valid host and port");
}
