//! The REPL for users of arangosh: JavaScript, and handles for parts of the cluster.

use crate::repl::{HAS_READ, READY, Repl};
use crate::support::{Folder, assert_contains};

/// Enters each line, and checks that its output contains a text.
#[track_caller]
pub(crate) fn check(repl: &mut Repl, lines: &[(&str, &str)]) {
    for (line, expected) in lines {
        let shown = repl.run(line);
        let output = shown.rsplit_once(HAS_READ).map_or(&*shown, |(_, output)| output);
        assert!(output.replace("\r\n", "\n").contains(expected), "{line}: {output}");
    }
}

/// The right arrow key, which inserts the suggested translation.
const ACCEPT: &str = "\u{1b}[C";

#[test]
fn javascript_at_the_rhai_prompt_runs_nothing() {
    let folder = Folder::new();
    let file = folder.path().join("notes.rc");
    std::fs::write(&file, "plan.a = 'changed'").unwrap();

    let mut repl = Repl::start_with(&["--endpoint", "none"]);
    repl.run("let plan = #{ a: 4001 };");
    for entry in [
        "plan.a = 'changed';",
        ":time plan.a++",
        "plan.a = 1; new Proxy({}, {})",
        "\u{1b}[200~plan.a = 1;\nvar b = plan;\u{1b}[201~",
        &format!(":load {}", file.display()),
    ] {
        check(&mut repl, &[(entry, "switch with `:language javascript`")]);
        // An empty line, as in pasted text, must not run the suggestion.
        check(&mut repl, &[("", ""), ("`${type_of(plan)} ${plan.a}`", "map 4001")]);
    }
}

#[test]
fn the_suggested_translation_uses_the_variables_of_the_session() {
    let folder = Folder::new();
    let saved = folder.path().join("saved.rhai");
    let mut repl = Repl::start_with(&["--endpoint", "none"]);
    repl.run("let base = 1000; fn half(x) { x / 2 } let list = [3, 10, 5]; fn pair() { [7, 8] }");
    for (entry, translation, output) in [
        ("var point = {x: base + 7}; point.x", "let point = ", "1007\n"),
        (
            "function shifted(n) {\rreturn base + half(n)\r}",
            "let shifted = |n| {\n",
            "",
        ),
        ("var base = 2000", "base = 2000;\n", ""),
        ("shifted(6)", "", "2003\n"),
        ("function Point(x) { this.x = x }", "let Point = ", ""),
        ("new Point(4004).x", "", "4004\n"),
        ("list.filter(n => n % 2).join()", "", "\"3,5\"\n"),
        ("pair().filter(n => n % 2).join()", "", "\"7\"\n"),
        ("var stored = pair(); stored.filter(n => n % 2).join()", "", "\"7\"\n"),
        ("pair().forEach(n => print(n * 1001))", "", "7007\n8008\n"),
        ("require('fs').exists('/no/such/file') || 4006", "", "4006\n"),
    ] {
        check(&mut repl, &[(entry, &format!("rhai> {translation}")), (ACCEPT, output)]);
    }

    check(
        &mut repl,
        &[
            ("list[0] = 'ann'", "only a copy of: list\n"),
            (ACCEPT, ""),
            ("`${type_of(list)} ${list[0]}`", "\"array ann\"\n"),
            ("fs::SEPARATOR", "\"/\"\n"),
            (
                "new Proxy({}, {})",
                "help: it is built into JavaScript; rewrite the code without it",
            ),
            ("var _ = require('lodash')", "help: Rhai does not accept this name"),
            ("bsae", "unknown variable 'bsae'"),
            (&format!(":save {}", saved.display()), "saved"),
            ("base", "2000\n"),
            ("_ === 2000 ? 4007 : 0", "rhai> "),
            (ACCEPT, "4007\n"),
        ],
    );

    let mut other = Repl::start_with(&["--endpoint", "none"]);
    check(
        &mut other,
        &[
            (&format!(":load {}", saved.display()), ""),
            ("shifted.call(8)", "2004\n"),
        ],
    );
}

#[test]
fn pasted_lines_each_show_their_value_until_one_fails() {
    let mut repl = Repl::start_with(&["--endpoint", "none"]);
    repl.run(":language js");
    repl.run("var count = 4000");
    let paste = "arangosh> [1,\n........> 2].join('-')\narangosh> 7 / 2\narangosh> null.x;\narangosh> count += 1;";
    repl.enter(&format!("\u{1b}[200~{paste}\u{1b}[201~"));

    for output in ["\"1-2\"\r\n", "3.5\r\n", "of null (reading 'x')", READY] {
        repl.expect(output);
    }
    check(&mut repl, &[("count + 2", "4002\n")]);

    repl.run(":language rhai");
    repl.enter("\u{1b}[200~4000 + 1;\n4000 + 2;\u{1b}[201~");
    repl.expect("4001\r\n4002\r\n");
}

#[test]
fn a_return_skips_the_remaining_pasted_lines() {
    let mut repl = Repl::start_with(&["--endpoint", "none"]);
    repl.run("let count = 4000");
    repl.run("\u{1b}[200~count += 1;\nif count > 0 { return; };\ncount += 1;\u{1b}[201~");
    check(&mut repl, &[("count", "4001\n")]);
}

#[test]
fn cursors_show_their_rows_without_moving() {
    let mut repl = Repl::start_with(&["--simulated=1,1,1"]);
    repl.run("let db = js::require(\"arangosh/db\");");
    check(
        &mut repl,
        &[
            (
                "db._query(\"FOR n IN 1..2 RETURN {n}\")",
                "{ \"n\" : 1 }\n{ \"n\" : 2 }\n(2 rows)\n",
            ),
            (
                "db._query(\"FOR n IN 1..99 RETURN n\")",
                "\n20\n(20 of 99 rows): `more` shows the next ones, and `_last.toArray()`",
            ),
            ("_.toArray().length", "99\n"),
            (
                "db::cursor(\"FOR n IN 1..9 RETURN n\", #{}, #{ batch_size: 2 })",
                "(2 of more than 2 rows): `more` shows the next ones, and `_last.rest()`",
            ),
            (
                "db._query(\"RETURN 1 / 0\")",
                "null\nwarning: division by zero\n(1 row)\n",
            ),
            ("db._explain(\"RETURN 1\")", "use --processes=1,1,1 --arangod PROGRAM"),
            ("db._create(\"orders\").all()", "(0 rows)\n"),
            ("db.orders.document(\"x\")", "1 | db.orders.document(\"x\")"),
        ],
    );
}

#[test]
fn handles_show_their_state_and_lists_of_them_are_tables() {
    let mut repl = Repl::start_with(&["--simulated=1,2,1", "--seed", "1"]);
    repl.run("let db = js::require(\"arangosh/db\");");
    let shown = repl.run("db._collections()");
    assert!(shown.contains("_users") && !shown.contains("--arangod"), "{shown}");
    check(
        &mut repl,
        &[
            ("import \"agency/jobs\" as jobs; import \"agency/logs\" as logs;", ""),
            (
                "db._create(\"orders\", #{ replicationFactor: 2 })",
                "[collection orders] type: document, shards: 1, replicas: 2, documents: 0\n",
            ),
            (
                "[db::collection(\"orders\")]",
                "NAME    TYPE      SHARDS  REPLICAS  DOCUMENTS\norders  document  ",
            ),
            (
                "#{ a: db.orders, b: db::collection(\"orders\") }",
                "[collection orders], \n  \"b\" : [collection orders]",
            ),
            (
                "let shard = cluster::shards(\"orders\")[0]; shard",
                "/orders] state: in sync, leader: dbserver",
            ),
            (
                "cluster::servers(\"coordinator\")",
                "coordinator1  running  GOOD    Coordinator0001  tcp://",
            ),
            (
                "jobs::resign_leadership(shard.leader())",
                "] state: ToDo, type: resignLeadership, server: dbserver",
            ),
            (
                "_.wait_until_finished(); db._createDatabase(\"ledger\", #{ replicationVersion: \"2\" })",
                "true",
            ),
            ("db._useDatabase(\"ledger\")", "true"),
            (
                "logs::create(#{ replicationFactor: 2 })",
                "] state: ready, term: 1, leader: dbserver",
            ),
            ("shard.leader().suspend(); [shard]", " is suspended  dbserver"),
            (
                "db._useDatabase(\"_system\"); db.orders",
                "[collection orders] type: document, note: no response\n",
            ),
        ],
    );
    assert_contains(&repl.run(":vars"), "db: Object = [module arangosh/db]");
}

#[test]
fn a_switch_of_the_language_names_the_variables_that_it_converts() {
    let mut repl = Repl::start_with(&["--endpoint", "none"]);
    repl.run("let half = 2.0; const LIMIT = 7; let list = [1]; fn limit() { global::LIMIT }");
    repl.run("let count = 4000; let raise = || count += 1;");
    check(
        &mut repl,
        &[
            (
                ":language javascript",
                "converted half from f64 to i64, list from array to Object\n",
            ),
            ("var match = list.push(2002)", ""),
            (":language rhai", "not available in this language: match\n"),
            ("list[1] + limit()", "2009\n"),
            ("raise.call(); count", "4001\n"),
            ("LIMIT = 8", "constant"),
        ],
    );
}

#[test]
fn an_entry_gets_the_warnings_of_a_script() {
    let mut repl = Repl::start_with(&["--simulated=1,0,0"]);
    repl.run(r#"let all = [#{ n: 1 }]; agency::set("P", #{ A: 1 });"#);
    for (entry, is_lost) in [
        (r#"agency::update("P", |p| { p.remove("A"); })"#, true),
        ("for one in all { one.n = 2; }", true),
        ("let copy = all; copy.push(1);", false),
    ] {
        assert_eq!(repl.run(entry).contains(".lost_change]"), is_lost, "{entry}");
    }
}

#[test]
fn a_pipe_goes_on_only_after_an_error_that_a_script_could_catch() {
    let folder = Folder::new();
    let arangosh = folder.install_program("arangosh");
    for (entry, goes_on) in [
        ("throw new Error('no');", true),
        ("missing();", true),
        ("var x = ;", true),
        ("new Proxy({}, {});", false),
        ("try { eval('new Proxy({}, {})'); } catch (error) {}", false),
    ] {
        let mut command = assert_cmd::Command::new(&arangosh);
        command.env("HOME", folder.path()).args(["--server.endpoint", "none"]);
        let result = crate::support::output_of(command.write_stdin(format!("{entry}\nprint(6 * 7);\n")));
        assert_eq!(result.code, Some(1), "{entry}: {result:?}");
        assert_eq!(
            result.stdout.lines().any(|line| line == "42"),
            goes_on,
            "{entry}: {result:?}"
        );
    }
}
