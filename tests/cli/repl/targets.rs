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
    repl.run(&format!(":target {}", url(&second, "agent1")));
    repl.run(&format!(
        "agency::set(`Current/ServersRegistered/CRDN-far`, #{{ endpoint: `{endpoint}` }});"
    ));
    repl.run("agency::set(`Plan/Coordinators/CRDN-far`, `none`); cluster::servers();");
    repl.run(&format!("arango::reconnect(`{}`)", url(&second, "coordinator1")));

    assert_contains(&repl.run("orders.count() + 1000 + 1"), "1001");
    repl.leave();
}

#[test]
fn collections_and_servers_stay_with_the_former_target() {
    let [first, second] = [embedded(1, 1, 1), embedded(1, 1, 1)];
    let mut repl = Repl::start_with(&["--endpoint", &url(&first, "agent1")]);
    repl.run("let orders = db::create(`orders`); orders.insert(#{});");

    let shown = repl.run(&format!(":target {}", url(&second, "agent1")));
    assert_contains(&shown, "still use the former cluster: orders\r\n");
    repl.run("let others = db::create(`orders`); others.insert(#{}); orders.truncate();");
    assert_contains(&repl.run("`counts ${orders.count()} ${others.count()}`"), "counts 0 1");
    assert_contains(&repl.run("orders.shards()[0].leader().url"), &url(&first, "dbserver1"));

    repl.run(":language javascript");
    repl.run("var server = instanceManager.arangods[1], following = [db, arango, agencyMgr]");
    repl.run("server");
    let shown = repl.run(&format!(":target {}", url(&first, "agent1")));
    assert_contains(&shown, "former cluster: _last, others, server\r\n");
    assert_contains(
        &repl.run("server"),
        url(&second, "dbserver1").trim_start_matches("http://"),
    );
    repl.leave();
}

#[test]
fn objects_of_arangosh_do_not_follow_to_a_new_target() {
    let [first, second] = [embedded(1, 1, 1), embedded(1, 1, 1)];
    let mut repl = Repl::start_with(&["--endpoint", &url(&first, "coordinator1")]);
    repl.run(":language javascript");
    repl.run("var former = db._create('orders'), index = former.ensureIndex({ type: 'persistent', fields: ['a'] });");

    repl.run("var statement = db._createStatement('FOR order IN orders REMOVE order IN orders');");
    repl.run("arango.reconnect(arango.getEndpoint(), '_system');");
    assert_contains(&repl.run("former.count() + 3000 + 1"), "3001");

    repl.run(&format!(":target {}", url(&second, "coordinator1")));
    repl.run("db._create('orders').insert({});");
    for entry in [
        "former.truncate()",
        "former.drop()",
        "former.dropIndex(index)",
        "statement.execute()",
        "db._query(aql`FOR d IN ${former} REMOVE d IN ${former}`)",
    ] {
        assert_contains(&repl.run(entry), "belongs to a former target");
    }
    assert_contains(&repl.run("db.orders.count() + 1000"), "1001");

    repl.run(&format!(":target {}", url(&first, "coordinator1")));
    assert_contains(&repl.run("db.orders.count() + 2000 + 1"), "2001");
    assert_contains(
        &repl.run(&format!(
            ":target {}",
            concat!(env!("CARGO_MANIFEST_DIR"), "/Cargo.toml")
        )),
        "needs a URL",
    );
    repl.leave();
}

#[test]
fn only_a_new_target_names_the_variables_that_stay_behind() {
    let [first, second] = [embedded(1, 1, 1), embedded(1, 1, 1)];
    let mut repl = Repl::start_with(&["--endpoint", &url(&first, "agent1")]);
    let reconnect = |cluster| format!("arango::reconnect(`{}`);", url(cluster, "coordinator1"));
    repl.run("let a = agency::current(); let old = db::create(`orders`); let w = old.start_writer();");

    let shown = repl.run(&format!("{} let fresh = db::create(`orders`);", reconnect(&second)));
    assert!(!shown.contains("former cluster"), "{shown}");
    repl.run(&reconnect(&first));

    repl.run("old");
    let shown = repl.run(&format!(":target {}", url(&second, "agent1")));
    assert_contains(&shown, "former cluster: _last, a, old, w\r\n");
    repl.leave();
}

#[test]
fn a_new_target_unloads_the_modules() {
    let [first, second] = [embedded(1, 1, 1), embedded(1, 1, 1)];
    let folder = Folder::new();
    folder.file(
        "kept.rhai",
        "const A = agency::current(); fn mark() { global::A.set(`Mark`, 1) }",
    );
    folder.file("outer.rhai", r#"import "./kept" as kept; fn mark() { kept::mark() }"#);
    folder.file(
        "plain.rhai",
        "export const COUNT = cell::create(0); fn orders() { db::create(`orders`) }",
    );
    folder.file(
        "shop.js",
        "module.exports = { orders: require('./plain.rhai').orders() };",
    );
    folder.file(
        "wipe.js",
        "var all = require('./shop').orders; exports.wipe = () => all.truncate();",
    );
    let mut repl = Repl::at_home(Folder::new(), |command| {
        command.current_dir(folder.path());
        command.args(["--endpoint", &url(&first, "agent1")]);
    });
    repl.run(r#"import "./outer" as outer; import "./plain" as plain; plain::COUNT.set(1000);"#);
    repl.run(r#"let wiper = js::require("./wipe");"#);

    let shown = repl.run(&format!(":target {}", url(&second, "agent1")));
    assert_contains(&shown, "former cluster: wiper\r\n");
    assert_contains(
        &shown,
        "`require`: kept.rhai, outer.rhai, plain.rhai, shop.js, wipe.js\r\n",
    );
    assert_contains(&repl.run("outer::mark()"), "error");

    repl.run(r#"import "./outer" as outer; outer::mark();"#);
    assert_eq!([has_mark(&first), has_mark(&second)], [false, true]);
    repl.run(r#"wiper = js::require("./wipe");"#);
    assert_contains(&repl.run("db::collection(`orders`).count() + 1000 + 1"), "1001");

    // A reconnect leaves them alone.
    repl.run(&format!("arango::reconnect(`{}`)", url(&first, "coordinator1")));
    assert_contains(&repl.run("outer::mark(); 1000 + 2"), "1002");
    assert!(!has_mark(&first));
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
fn a_shadowed_constant_that_stays_behind_is_named() {
    let [first, second] = [embedded(1, 0, 0), embedded(1, 0, 0)];
    let mut repl = Repl::start_with(&["--endpoint", &url(&first, "agent1")]);
    repl.run("const A = agency::current(); const B = agency::current();");
    repl.run("let A = 1;");

    let shown = repl.run(&format!(":target {}", url(&second, "agent1")));
    assert_contains(&shown, "former cluster: B, global::A\r\n");
    repl.leave();
}

#[test]
fn what_javascript_keeps_is_named_at_the_rhai_prompt() {
    let [first, second] = [embedded(1, 0, 0), embedded(1, 0, 0)];
    let folder = Folder::new();
    let script = folder.file("keep.js", "global.kept = instanceManager.arangods[0]; 0");
    let mut repl = Repl::start_with(&["--endpoint", &url(&first, "agent1")]);
    repl.run(&format!(":load {script}"));

    assert_contains(&repl.run(&format!(":target {}", url(&second, "agent1"))), " kept\r\n");
    repl.leave();
}

#[test]
fn a_manager_that_may_remember_its_leader_keeps_the_target() {
    let [first, second] = [embedded(1, 0, 0), embedded(1, 0, 0)];
    let folder = Folder::new();
    folder.file("@arangodb/testutils/agency.js", "exports.agencyMgr = {};");
    let mut repl = Repl::start_with(&[
        "--module-path",
        &folder.path_of(""),
        "--endpoint",
        &url(&first, "agent1"),
    ]);
    repl.run(":language javascript");
    repl.run("agencyMgr.leader = agencyMgr.urls[0]");

    assert_contains(
        &repl.run(&format!(":target {}", url(&second, "agent1"))),
        "start another session",
    );
    repl.leave();
}

#[test]
fn handles_of_connections_do_not_lead_back_unnoticed() {
    let [first, second] = [embedded(1, 0, 0), embedded(1, 0, 0)];
    let mut repl = Repl::start_with(&["--endpoint", &url(&first, "agent1")]);
    repl.run("let home = arango::handle();");

    let elsewhere = url(&second, "agent1");
    repl.run(&format!(
        "arango::reconnect(`{elsewhere}`); arango::drop_handle(arango::handle())"
    ));
    assert_contains(&repl.run(":set Mark 1"), REFUSAL);

    repl.run(&format!(":target {elsewhere}"));
    assert_contains(&repl.run("arango::use_handle(home)"), "arango.unknown_handle");
    assert!(!has_mark(&first));
    repl.leave();
}

#[test]
fn an_edited_module_does_not_run_again_on_another_cluster() {
    let [first, second] = [embedded(1, 0, 0), embedded(1, 0, 0)];
    let folder = Folder::new();
    let module = folder.file("mark.rhai", "agency::set(`Mark`, 1);");
    let mut repl = Repl::start_with(&["--endpoint", &url(&first, "agent1")]);
    repl.run(&format!("import {module:?} as mark;"));
    repl.run(&format!(":target {}", url(&second, "agent1")));

    folder.file("mark.rhai", "agency::set(`Mark`, 1); // edited");
    assert_contains(&repl.run("1 + 1"), "the next `require` or `import` reloads");
    assert_eq!([has_mark(&first), has_mark(&second)], [true, false]);

    // What is imported for the new cluster is reloaded as usual.
    repl.run(&format!("import {module:?} as mark;"));
    repl.run("arango::reconnect(arango::endpoint())");
    folder.file("mark.rhai", "agency::set(`Mark`, 1); // edited again");
    assert_contains(&repl.run("1 + 1"), "note: reloaded");
    repl.leave();
}
