//! The script of `:save`.

use crate::repl::Repl;
use crate::support::{Folder, agencysh_in, assert_contains};

/// Saves a session in another directory than its own. Returns the messages of `:save`, and what the script prints.
fn save_and_run(entries: &[&str]) -> (String, String) {
    let home = Folder::new();
    let elsewhere = Folder::new();
    home.file(".agencyshrc", "let initial = 7;");
    home.file("one.rhai", "/// The number.\nfn n() { 1 }");
    home.file("two.rhai", "fn n() { 2 }");
    home.file("three.js", "function n() { return 3; }\nvar m = 4;");
    let directory = home.path().to_owned();
    let mut repl = Repl::at_home(home, |command| {
        command.current_dir(directory);
    });
    for entry in entries {
        repl.run(entry);
    }
    let path = elsewhere.path_of("saved.rhai");
    let messages = repl.run(&format!(":save {path}"));
    let _home = repl.leave();

    let mut program = std::process::Command::new(env!("CARGO_BIN_EXE_agencysh"));
    let output = program.args(["run", &path]).output().unwrap();
    assert!(
        output.status.success(),
        "{output:?}\n{}",
        std::fs::read_to_string(path).unwrap()
    );
    (
        messages,
        String::from_utf8(output.stdout).unwrap().trim().replace('\n', " "),
    )
}

#[test]
fn a_saved_script_prints_what_its_session_did() {
    for (session, expected) in [
        ("fn f() { 1 }\nfn f(a) { a }\nfn f() { 2 }\nprint(f() + f(1))", "3"),
        (
            "fn f(x) { 6 / x }\n[].pop().nothing()\nlet b = 3 // three\nprint(f(b))",
            "2",
        ),
        (":load one.rhai\n:load two.rhai\nprint(n() + initial)", "9"),
        (
            ":language javascript\nfunction f() { return 1 }\nfunction f() { return 2 }\nx = f()\nprint(x)",
            "2 2",
        ),
    ] {
        assert_eq!(
            save_and_run(&session.lines().collect::<Vec<_>>()).1,
            expected,
            "{session}"
        );
    }
}

#[test]
fn a_saved_script_has_the_last_values_the_commands_and_the_replaced_functions() {
    for (session, expected) in [
        ("20 + 1\nlet n = _ * 2\nswitch n { 1 => 0, _ => _ + n } // why", "21 63"),
        ("let n = 2; if n > 1 { `a${n; 3}` } else { 0 };\n_.len()", "a3 2"),
        (
            "fn f() { 1 } fn g() { f() + 1 }\ng()\nfn f() { 5 }\ng()\nfn f() { 7 }\ng()",
            "2 6 8",
        ),
        (
            "fn f() { 1 }\nlet g = [|| f(), Fn(`f`)]; eval(`f()`)\nfn f() { 2 }\n\
             g[0].call() + g[1].call() + eval(`f()`)",
            "1 6",
        ),
        (
            "fn f(a, b) { return a - b + this; }\n0.f(5, 1)\nfn f(b, a) { a - b }\nfn f(b, a) { a * 2 }\nf(5, 1)",
            "4 2",
        ),
        (
            ":set S/a '{\"b\": -1}'\n:set S/c x\\\\y\n:get S/a/b --json\n_ - 1\n:get S/c",
            "-1 -2 x\\y",
        ),
        (":set S/a 1\n:set S/b 2\n:rm S/a\n:status\n:ls S\n_[0].name", "b"),
        (
            ":language js\n20 + 1\nvar n = 1; _last * 2 // why\n_last / 4",
            "21 42 10.5",
        ),
        (
            ":language js\n5\nfunction prev() { return _last }\na = 1, 6\nprev()",
            "5 6 6",
        ),
        (
            ":language js\nif (1 > 2) 3; else { 4 } // why\nfor (var i of [1, 2]) _last * i\ntry { 5 } finally { 6 }",
            "4 8 5",
        ),
        (":language js\nvar a = 1\nif (a) return;\na + 1", "2"),
        (
            ":language js\nvar f = () => 1\nf()\nfunction f() { return 2 }\nf()",
            "1 2",
        ),
        (":language js\n1\n_.uniq([_last, 1]).length", "1 1"),
        (":language js\nvar n = 2\nglobalThis.n", "2"),
        (
            ":language js\nclass A { m() { return 3 } }\n[new A()].map(a => a.m())[0]",
            "3",
        ),
        (":language js\ntypeof agencyMgr", "object"),
        (":language js\n:load three.js\nn() + m", "7"),
        ("fn f() { 1 }\nf()\nfn f(a) { a }\nf(2)", "1 2"),
        (":language js\n:set a 4\n:get a\n_last / 8", "4 0.5"),
    ] {
        let (messages, printed) = save_and_run(&session.lines().collect::<Vec<_>>());
        assert_eq!(printed, expected, "{session}\n{messages}");
    }
}

#[test]
fn save_names_the_entry_that_a_script_cannot_repeat() {
    for (session, culprit) in [
        (":set a 1\n:cas a 1 2", "`:cas a 1 2` cannot be saved"),
        ("if false || true { return; }", "return; }` cannot be saved"),
        ("max(1, 2)\nfn max(a, b) { 0 }", "it hides a function"),
        ("fn abs(a, b) { 1 }\nabs(-3)\nfn abs(a) { 7 }", "it hides a function"),
        ("fn f() { 1 }\n1.f()\nfn int.f() { 2 }", "it hides a function"),
        ("fn g() { max(1, 2) }\ng()\nfn max(a, b) { 0 }", "it hides a function"),
        (
            "agency::set(`S/password`, 1)\n:ls S\n_.len()",
            "`:ls S` cannot be saved: it has a secret",
        ),
        (
            "let a = 1; throw 2\nlet b = a;",
            "does not run, because of `let b = a;`",
        ),
    ] {
        let folder = Folder::new();
        let mut repl = Repl::start_with(&["--simulated=1"]);
        session.lines().for_each(|entry| drop(repl.run(entry)));
        assert_contains(&repl.run(&format!(":save {}", folder.path_of("a.rhai"))), culprit);
        repl.leave();
        assert_ne!(
            agencysh_in(&folder, &["--simulated=1", "a.rhai"]).code,
            Some(0),
            "{session}"
        );
    }
}

#[test]
fn a_failed_entry_is_left_out_only_if_it_has_done_nothing() {
    const SET_UP: &str = "db::create(`orders`).insert(#{ _key: `a` }); db::create_database(`staging`); 0";

    // The language, the entries of which the last one fails, and whether the script stops there.
    for (language, entries, stops) in [
        ("rhai", "db::collection(`ordres`).count()", false),
        ("rhai", "db::collection(`orders`).insert(#{ _key: `a` })", false),
        ("rhai", "agency::get(`Plan/Version`).nothing();", false),
        ("rhai", "let a = 1; no_such_variable", false),
        ("rhai", ":cas a 1 2", false),
        ("rhai", "db::use_database(`staging`); throw 1", true),
        ("rhai", "[db::use_database(`staging`), 1 / [].len()]", true),
        ("rhai", "[agency::set(`a`, 1), 1 / [].len()]", true),
        ("rhai", "let a = 1;\nif true { a = 2; throw 1 }", true),
        ("rhai", "fn f() { db::collection(`ordres`).count() }\nf()", true),
        ("rhai", "fs::remove(fs::join(fs::temp_dir(), `missing`))", false),
        ("rhai", "[fs::read(`/dev/null`), 1 / [].len()]", false),
        (
            "rhai",
            "[fs::write(fs::join(fs::temp_dir(), `a`), `a`), 1 / [].len()]",
            true,
        ),
        ("rhai", "[cluster::servers(`dbserver`)[0].kill(), 1 / [].len()]", true),
        ("js", "db.ordres.count()", false),
        ("js", "var n = db._query('NO AQL')", false),
        ("js", "db._useDatabase('staging'); db.ordres.count()", true),
        ("js", "db._useDatabase('staging') && db.ordres.count()", true),
        ("js", "db.orders.insert({}).no.member", true),
        ("js", "n = db.ordres.count()", false),
        ("js", "var name = 'b', n = db.ordres.count()", true),
        ("js", "var i = 0\ndb['c' + i++].count()", true),
        ("js", "var a = 1\n[1].forEach(x => { a = 2; throw 1 })", true),
        ("js", "function f() { db.ordres.count() }\nf()", true),
    ] {
        let folder = Folder::new();
        let file = if language == "js" { "a.js" } else { "a.rhai" };
        let mut repl = Repl::start_with(&["--simulated=1,1,1"]);
        let set_up = match language {
            "js" => "db._create('orders').insert({ _key: 'a' }); db._createDatabase('staging'); 0",
            _ => SET_UP,
        };
        repl.run(&format!(":language {language}"));
        repl.run(set_up);
        entries.lines().for_each(|entry| drop(repl.run(entry)));
        repl.run("print(4000 + 711)");
        let messages = repl.run(&format!(":save {}", folder.path_of(file)));
        repl.leave();

        let script = agencysh_in(&folder, &["--simulated=1,1,1", file]);
        assert_eq!(
            messages.contains("so the script throws"),
            stops,
            "{entries}\n{messages}"
        );
        assert_eq!(script.stdout.contains("4711"), !stops, "{entries}\n{}", script.stderr);
        assert_eq!(script.stderr.contains("cannot be saved"), stops, "{entries}");
    }
}

#[test]
fn save_names_the_entries_whose_results_the_script_lacks() {
    let (messages, _) = save_and_run(&["1", ":status", "cluster::leader()"]);
    assert_contains(&messages, "their reports:\r\n  `:status`");
    assert_contains(&messages, "their state:\r\n  `cluster::leader()`");
}

#[test]
fn a_script_in_javascript_keeps_the_meaning_of_each_declaration() {
    let folder = Folder::new();
    let mut repl = Repl::start_with(&["--simulated=1"]);
    for entry in [
        ":language js",
        "function f() { return 1 }",
        "f()",
        "function f() { return 2 }",
        "f() + _last",
    ] {
        repl.run(entry);
    }
    let messages = repl.run(&format!(":save {}", folder.path_of("a.js")));
    assert_contains(&messages, "return 2 }` would mean something else");
    assert_eq!(agencysh_in(&folder, &["--simulated=1", "a.js"]).stdout, "1\n3\n");

    repl.run(":set a 1");
    let refusal = repl.run(&format!(":save {}", folder.path_of("b.js")));
    assert_contains(&refusal, "`:set a 1` is not JavaScript");
    repl.leave();
}

#[test]
fn save_names_the_modules_that_a_script_would_not_get_as_they_were() {
    let home = Folder::new();
    let module = home.file("m.rhai", "fn v() { 1 }");
    home.file("sub/near.js", "exports.a = 4001;");
    home.file("sub/main.js", "var near = require('./near'), own = __filename;");
    let directory = home.path().to_owned();
    let mut repl = Repl::at_home(home, |command| {
        command.current_dir(directory);
    });

    repl.run("import \"m\" as m;");
    assert!(!repl.run(":save here.rhai").contains("uses files in"));
    assert_contains(&repl.run(":save sub/a.rhai"), "as m;` uses files in");
    repl.run("let name = \"m\"; import name as computed;");
    assert_contains(&repl.run(":save sub/b.rhai"), "as computed;` uses files in");

    std::fs::write(module, "fn v() { 4002 }").unwrap();
    assert_contains(&repl.run("m::v()"), "4002");
    repl.run(":language js");
    repl.run(":load sub/main.js");
    assert_contains(&repl.run("near.a"), "4001");
    let messages = repl.run(":save later.rhai");
    assert_contains(&messages, "m.rhai has been reloaded");
    assert_contains(&messages, "main.js` uses __filename");
    assert_contains(&messages, "main.js` uses files in");
    repl.leave();
}

#[test]
fn save_warns_about_a_failed_statement_and_a_secret_from_the_command_line() {
    let folder = Folder::new();
    folder.file("key", "hunter22");
    let mut repl = Repl::start_with(&["--jwt-secret-file", &folder.path_of("key")]);
    for (entry, warning) in [
        ("let a = `hunter22`;", "contains a secret"),
        ("throw 1", "have failed, and are left out"),
    ] {
        let scripts = Folder::new();
        assert!(
            !repl
                .run(&format!(":save {}", scripts.path_of("before")))
                .contains(warning)
        );
        repl.run(entry);
        assert!(
            repl.run(&format!(":save {}", scripts.path_of("after")))
                .contains(warning)
        );
    }
    repl.leave();
}

#[test]
fn a_saved_command_still_refuses_to_lose_data() {
    let folder = Folder::new();
    let file = folder.path_of("a.rhai");
    let mut repl = Repl::start_with(&["--simulated=1"]);
    for entry in [":set a 1", &format!(":save {file}"), "agency::set(`a`, #{ kept: 1 })"] {
        repl.run(entry);
    }
    assert_contains(&repl.run(&format!(":load {file}")), "data would be lost");
    assert_contains(&repl.run(":get a"), "kept");
    repl.leave();
}
