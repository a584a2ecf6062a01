//! Sessions that move from one cluster to another.

use agencysh_cluster::{Action, Cluster};

use crate::repl::{READY, Repl};
use crate::support::{Folder, assert_contains, embedded, output_of};

const REFUSAL: &str = "is not known to belong to the target";

fn url(cluster: &Cluster, server: &str) -> String {
    cluster.find(server).unwrap().url
}

/// The same address, but not as the cluster lists it.
fn alias(cluster: &Cluster, server: &str) -> String {
    url(cluster, server).replace("127.0.0.1", "localhost")
}

fn has_mark(cluster: &Cluster) -> bool {
    cluster.agency().unwrap().get("Mark").unwrap().is_some()
}

#[test]
fn a_reconnect_to_another_cluster_blocks_the_target_until_it_is_switched() {
    let [first, second] = [embedded(1, 1, 1), embedded(1, 1, 1)];
    let mut repl = Repl::start_with(&["--endpoint", &url(&first, "agent1"), "--prompt", "at %E %n> "]);
    repl.run("let kept = agency::current();");
    let elsewhere = url(&second, "coordinator1");

    let entry = format!("arango::reconnect(`{elsewhere}`); agency::set(`Mark`, 1)");
    assert_contains(&repl.run(&entry), "error[usage.target]");
    repl.expect(&format!("at {} > ", elsewhere.trim_start_matches("http://")));
    for entry in [
        ":set Mark 1",
        ":maintenance on --yes",
        ":status",
        "cluster::agency().set(`Mark`, 1)",
        "let file = fs::temp_file(); fs::write(file, `agency::set(\"Mark\", 1)`); process::start_script(file)",
    ] {
        assert_contains(&repl.run(entry), REFUSAL);
    }
    assert_contains(&repl.run("kept.exists(`Plan`)"), "true");
    repl.run(":language javascript");
    assert_contains(&repl.run("agencyMgr.set('Mark', 1)"), REFUSAL);

    repl.run(&format!(":target {}", url(&second, "agent1")));
    repl.run("agencyMgr.set('Mark', 1)");
    assert_eq!([has_mark(&first), has_mark(&second)], [false, true]);

    let entry = format!("arango.reconnect('{}', '_system')", url(&first, "coordinator1"));
    assert_contains(&repl.run(&entry), REFUSAL);
    repl.leave();
}

#[test]
fn a_reconnect_within_the_target_blocks_nothing() {
    let cluster = embedded(1, 1, 2);
    let mut repl = Repl::start_with(&["--endpoint", &url(&cluster, "coordinator1")]);
    for server in ["coordinator2", "dbserver1", "agent1"] {
        repl.run(&format!("arango::reconnect(`{}`)", alias(&cluster, server)));
        assert_contains(&repl.run("cluster::servers().len() + 1000"), "1004");
    }
    repl.leave();
}

#[test]
fn a_collection_follows_a_reconnect_after_the_loss_of_its_coordinator() {
    let cluster = embedded(1, 1, 2);
    let mut repl = Repl::start_with(&["--endpoint", &url(&cluster, "coordinator1")]);
    repl.run("let orders = db::create(`orders`);");

    cluster.act("coordinator1", &Action::Kill(9)).unwrap();
    repl.run(&format!("arango::reconnect(`{}`)", alias(&cluster, "coordinator2")));
    assert_contains(&repl.run("orders.count() + 1000 + 1"), "1001");
    repl.leave();
}

#[test]
fn a_collection_does_not_follow_to_a_cluster_that_merely_lists_its_address() {
    let [first, second] = [embedded(1, 1, 1), embedded(1, 1, 1)];
    let mut repl = Repl::start_with(&["--endpoint", &url(&first, "coordinator1")]);
    repl.run("let orders = db::create(`orders`);");

    // Behind a tunnel, a cluster lists addresses that mean something else here.
    let endpoint = first.find("coordinator1").unwrap().endpoint;
    let agency = second.agency().unwrap();
    let registration = serde_json::json!({ "endpoint": endpoint });
    agency.set("Current/ServersRegistered/CRDN-far", registration).unwrap();
    agency.set("Plan/Coordinators/CRDN-far", "none".into()).unwrap();
    repl.run(&format!("arango::reconnect(`{}`)", url(&second, "coordinator1")));

    assert_contains(&repl.run("orders.count() + 1000 + 1"), "1001");
    repl.leave();
}

#[test]
fn a_failed_entry_discards_the_waiting_lines() {
    let mut repl = Repl::start_with(&["--endpoint", "none"]);
    repl.run("let ran = 1000;");
    for (language, entry) in [
        ("rhai", ":target ftp://x"),
        ("rhai", ":traget ftp://x"),
        ("rhai", "arango::reconnect(`ftp://x`);"),
        ("rhai", "arango.reconnect('ftp://x');"),
        ("javascript", "db._useDatabase('shpo');"),
        ("javascript", "arango.reconnect(STAGING, '_system');"),
        (
            "javascript",
            "\u{1b}[200~arango.reconnect('ftp://x', '_system');\nran = 2000;\u{1b}[201~",
        ),
    ] {
        repl.run(&format!(":language {language}"));
        // The editor reads only the first of these lines ahead.
        repl.press(&format!("{entry}\r{}", "ran = 2000;\r".repeat(200)));
        repl.expect("are discarded");
        repl.expect(READY);
        assert_contains(&repl.run("ran + 1"), "1001");
    }
    repl.leave();
}

#[test]
fn a_failed_target_ends_a_piped_session() {
    let input = "print(1)\n:target ftp://x\nprint(2)\n";
    let folder = Folder::new();
    let mut arangosh = assert_cmd::Command::new(folder.install_program("arangosh"));
    arangosh.env("HOME", folder.path()).current_dir(folder.path());
    let result = output_of(arangosh.arg("--server.endpoint=none").write_stdin(input));
    assert_eq!((result.code, result.stdout.as_str()), (Some(1), "1\n"));
}

#[test]
fn functions_and_plain_data_come_along_to_a_new_target_and_no_code_runs() {
    let [first, second] = [embedded(1, 1, 1), embedded(1, 1, 1)];
    let folder = Folder::new();
    folder.file("mark.rhai", "agency::set(`Mark`, 1); fn count() { 1 }");
    let mut repl = Repl::at_home(Folder::new(), |command| {
        command.current_dir(folder.path());
        command.args(["--endpoint", &url(&first, "agent1")]);
    });
    for entry in [
        r#"import "./mark" as mark; let of_module = || mark::count(); let home = arango::handle();"#,
        "const BASE = 1000; fn total() { global::BASE + db::collections().filter(|name| name == `orders`).len() }",
        "let tree = agency::read_tree(`Plan`); let list = [1, #{ a: 2.5 }]; let length = || list.len();",
        "let orders = db::create(`orders`); let nested = #{ all: [orders] }; let counter = || orders.count();",
        "const HIDDEN = agency::current(); let shadowed = 1;",
        "let HIDDEN = 1; let shadowed = cell::create(1);",
        "let child = process::start(`sleep`, [`600`]).pid; env::set(`SHOP`, `north`);",
    ] {
        assert!(!repl.run(entry).contains("error"), "{entry}");
    }

    let shown = repl.run(&format!(":target {}", url(&second, "agent1")));
    assert_contains(&shown, "plain data: HIDDEN, counter, nested, orders, shadowed\r\n");
    assert_contains(&shown, "imports are dropped: mark\r\n");
    assert_eq!([has_mark(&first), has_mark(&second)], [true, false]);

    for (entry, expected) in [
        ("total() + 5000", "6000"),
        ("list.push(3); length.call() + 1000", "1003"),
        ("tree.arango.Plan.Version > 0", "true"),
        ("process::status(child).status", "RUNNING"),
        ("env::get(`SHOP`)", "north"),
        ("shadowed", "unknown variable"),
        ("of_module.call()", "script.unknown_module"),
        ("arango::use_handle(home)", "arango.unknown_handle"),
    ] {
        assert_contains(&repl.run(entry), expected);
    }

    // Ctrl-C reaches the new host.
    repl.enter("print(`be` + `gun`); sleep(600)");
    repl.expect("begun");
    repl.press_control('c');
    repl.expect("interrupted");
    repl.leave();
}

#[test]
fn functions_and_objects_of_javascript_come_along_unless_they_hold_more() {
    let [first, second] = [embedded(1, 1, 1), embedded(1, 1, 1)];
    let mut repl = Repl::start_with(&["--endpoint", &url(&first, "coordinator1")]);
    repl.run(":language javascript");
    for entry in [
        "var base = 1000, data = { list: [null, new Map([[1, 2]])], size() { return this.list.length + base; } };",
        "data.self = data; const add = (step => number => number + step)(5); var fs = require('fs');",
        "function count() { return db.orders.count() + base; }",
        "class Point { constructor() { this.x = 1; } get next() { return this.x + base; } }; var point = new Point();",
        "var orders = db._create('orders'), server = instanceManager.arangods[0], set = new Set([orders]);",
        "var counter = (own => () => own.count())(orders), bound = orders.count.bind(orders);",
        "function cached() {} cached.value = orders; orders.insert({}); agencyMgr.getAt('Plan/Version');",
    ] {
        assert!(!repl.run(entry).contains("error"), "{entry}");
    }

    let shown = repl.run(&format!(":target {}", url(&second, "coordinator1")));
    assert_contains(&shown, "plain data: bound, cached, counter, orders, server, set\r\n");
    repl.run("db._create('orders'); agencyMgr.set('Mark', 1);");
    assert_eq!([has_mark(&first), has_mark(&second)], [false, true]);

    let entry = "[count(), data.self.size(), add(1), point.next, point instanceof Point, typeof orders].join('-')";
    assert_contains(&repl.run(entry), "1000-1002-6-1001-true-undefined");

    repl.run(&format!(":target {}", url(&first, "coordinator1")));
    assert_contains(&repl.run("count() + 2000"), "3001");
    repl.leave();
}

#[test]
fn the_servers_of_a_session_outlast_its_first_target() {
    let other = embedded(1, 0, 0);
    let mut repl = Repl::start_with(&["--embedded=1"]);
    repl.run("agency::set(`Mark`, 1000); let own = cluster::leader().url;");
    repl.run(&format!(":target {}", url(&other, "agent1")));

    assert_contains(
        &repl.run("agency::connect(#{ endpoints: own }).get(`Mark`) + 1"),
        "1001",
    );
    assert_contains(&repl.run("env::options().endpoint"), &url(&other, "agent1"));
    assert!(!has_mark(&other));
    repl.leave();
}
