//! Commands, history and init file of the REPL in a pseudo-terminal.

use std::os::unix::fs::PermissionsExt;

use crate::repl::{READY, Repl};
use crate::support::{Folder, assert_contains, embedded};

#[test]
fn commands_of_the_program_have_their_help_without_shared_options() {
    let mut repl = Repl::start();
    for name in [":status", ":shard move", ":get"] {
        let shown = repl.run(&format!("{name} --help"));
        assert!(shown.contains(&format!("Usage: {name} ")), "{shown}");
        assert!(
            shown.contains("Examples:") && !shown.contains("--endpoint <URL>"),
            "{shown}"
        );
    }
    repl.leave();
}

#[test]
fn commands_of_the_program_run_in_the_session() {
    let agency = embedded(1, 0, 0);
    let endpoint = &agency.agent_urls().unwrap()[0];
    let mut repl = Repl::start_with(&["--endpoint", "none"]);
    repl.run("let kept = 41");

    // The command does not wait long for a response.
    crate::wait::wait_until("the leader", || {
        repl.run(&format!(":target {endpoint}")).contains("leader:")
    });
    assert!(repl.run("agency::current().set(\"Test/x\", kept + 1)").contains('2'));
    assert!(repl.run(":get Test/x").contains("42\r\n"));
    assert!(repl.run(":set Test/y 'two words'").contains("Test/y is set"));
    assert!(repl.run(":status").contains("leader       AGNT-"));
    assert!(repl.run(":target ftp://x").contains("ftp"));

    repl.leave();
    agency.shutdown().unwrap();
}

#[test]
fn a_coordinator_as_the_target_is_not_reported_as_unresponsive() {
    let cluster = embedded(1, 1, 1);
    let url = cluster.find("coordinator1").unwrap().url;
    let mut repl = Repl::start_with(&["--endpoint", &url]);

    crate::wait::wait_until("the coordinator's response", || {
        repl.run(":target").contains("leader:    unknown")
    });
    repl.leave();
}

#[test]
fn the_rhai_prompt_has_no_variables_of_its_own() {
    let mut repl = Repl::start_with(&["--endpoint", "none"]);
    for (entry, advice) in [
        ("agency.get(`Plan`)", "write agency::get("),
        ("cluster.leader()", "write cluster::leader("),
        ("db.create(\"orders\")", "write db::create("),
        ("arango.get(\"/\")", "write arango::get("),
        ("agencyMgr.getAt(\"Plan\")", ":language javascript"),
        ("db._databases()", "js::require(\"arangosh/db\")._databases()"),
    ] {
        let shown = repl.run(&format!("print(6 * 7); {entry}"));
        assert!(shown.contains(advice) && !shown.contains("42"), "{shown}");
    }

    // These translations would not run.
    repl.run("let list = [1];");
    for entry in [
        "var plan = agencyMgr.getAt('Plan')",
        "var leader = cluster.leader()",
        "var n = list.length",
    ] {
        let shown = repl.run(entry);
        assert!(
            shown.contains(":language javascript") && !shown.contains("rhai> "),
            "{shown}"
        );
    }
    repl.run("1");
    repl.leave();
}

#[test]
fn lines_that_arrive_together_all_run() {
    let mut repl = Repl::start_with(&["--endpoint", "none"]);
    repl.enter("print(40 + 2)\rprint(70 + 7)\rprint(90 + 9)");
    for value in ["42", "77", "99"] {
        repl.expect(&format!("{value}\r\n"));
    }
    repl.leave();
}

#[test]
fn time_type_and_vars_show_values() {
    let mut repl = Repl::start();
    let shown = repl.run(":time time::sleep(0.2); 6 * 7");
    assert!(shown.contains("42\r\n"), "{shown}");

    let took: Vec<&str> = shown.split("took ").nth(1).unwrap().split_whitespace().collect();
    let least = if took[1] == "s" { 0.2 } else { 200.0 };
    assert!(took[0].parse::<f64>().unwrap() >= least, "{shown}");
    assert!(repl.run(":type [1].len() + 0.5").contains("f64\r\n"));

    repl.run("let number = 7; let list = [1, \"x\"]; let agency = agency::current;");
    repl.run("let a = 1; let a = \"shadowed\";");
    let shown = repl.run(":vars");

    for line in [
        "number: i64 = 7\r\n",
        "list: array = [ 1, \"x\" ]\r\n",
        "a: string = \"shadowed\"",
    ] {
        assert!(shown.contains(line), "{line:?}: {shown}");
    }

    repl.leave();
}

#[test]
fn the_habits_of_other_shells_work_or_name_the_command() {
    let mut repl = Repl::start_with(&["--endpoint", "none"]);
    for (entry, expected) in [
        ("help", "Ctrl-C interrupts"),
        ("help nothing_like_it", "unknown name"),
        ("help fs::raed", "did you mean 'fs::read'?"),
        (":time", "missing argument: :time CODE"),
        (":vars x", ":vars takes no argument"),
        ("help()", "Enter code"),
        ("help(\"vpack\")", "vpack::decode("),
        (":language javascript", ""),
        ("db._help();", "_createDatabase("),
        ("db.orders.help()", "ensureIndex("),
        ("show collections", "`db._collections()`"),
        ("use my-Shop", "`db._useDatabase(\"my-Shop\")`"),
        (":language rhai", ""),
        ("status", "`:status`"),
        ("status()", "`:status`"),
        ("ls /Plan", "`:ls`"),
        ("show collections", "`db::collections()`"),
        ("SHOW DATABASES;", "`db::databases()`"),
        ("use my-Shop", "`db::use_database(\"my-Shop\")`"),
        ("size + 1", "declare it first"),
        ("let status = 1000; fn help() { 2 * 1001 }", ""),
        ("status", "1000"),
        ("help()", "2002"),
    ] {
        let shown = repl.run(entry);
        assert!(shown.contains(expected), "{entry}: {shown}");
    }
    repl.enter("quit()");
    assert_eq!(repl.ended().0, 0);
}

#[test]
fn help_explains_a_value_and_its_methods() {
    let mut repl = Repl::start_with(&["--simulated=1,1,1"]);
    repl.run("let leader = cluster::leader(); let m = #{ list: [1.5] }; let vpack = 1; let list = js::value([]);");
    for (entry, expected) in [
        ("help leader", "The properties of a server"),
        ("help leader.susp\t)", "server.suspend("),
        ("help(leader.suspend)", "server.suspend("),
        ("help cluster::leader().resume", "server.resume("),
        ("help m", "has the type map"),
        ("help m.select", "map.select("),
        ("help m.list.push", "array.push("),
        ("help m.list[0]", "to_fixed"),
        ("help list.push", "JavaScript's built-in method"),
        ("help m.nothing", "unknown name"),
        ("help vpack", "has the type integer"),
        (":doc vpack", "vpack::decode("),
    ] {
        let shown = repl.run(entry);
        assert!(shown.contains(expected), "{entry}: {shown}");
    }
    repl.leave();
}

#[test]
fn an_entry_with_a_secret_can_be_recalled_but_is_not_stored() {
    let mut repl = Repl::start();
    repl.run("let password = \"hunter2\"; 1001 * 3");
    assert!(repl.run("\u{1b}[A").contains("3003"));
    repl.run("6 * 7");

    let history = std::fs::read_to_string(repl.leave().path().join(".agencysh_history")).unwrap();
    assert!(history.contains("6 * 7") && !history.contains("hunter2"), "{history}");
}

#[test]
fn entries_can_be_saved_and_loaded() {
    let folder = Folder::new();
    let file = folder.path().join("saved.rhai");
    let path = file.to_str().unwrap();
    let mut repl = Repl::start();
    repl.run("import \"assert\" as assert");
    repl.run("let map = #{ a: 1 }");
    repl.run("throw \"not kept\"");
    repl.run("fn twice(x) { x * 2 } // a comment");
    repl.run("map.a = twice(21)");
    assert!(repl.run(&format!(":save {path}")).contains("saved 4 entries to"));

    assert!(repl.run(&format!(":save {path}")).contains("cannot write"));
    repl.leave();
    let script = std::fs::read_to_string(&file).unwrap();
    assert!(!script.contains("not kept"), "{script}");

    let mut other = Repl::start();
    other.run(&format!(":load {path}"));
    assert_contains(&other.run("assert::equal(map.a, 43)"), "42 is not the expected 43");
    assert!(other.run("twice(500) + map.a").contains("1042"));
    let javascript = folder.file(".arangosh.rc", "var triple = function (n) { return 3 * n; };");
    other.run(":language javascript");
    other.run(&format!(":load {javascript}"));
    assert!(other.run("triple(1111)").contains("3333"));

    let shown = other.run(":load /no/such/file.rhai");
    assert!(shown.contains("script.missing") && !shown.contains("help"), "{shown}");
    other.leave();
}

#[test]
fn long_values_are_paged_or_else_truncated() {
    let mut repl = Repl::at_home(Folder::new(), |command| {
        command.env("PAGER", "sed 's/^/paged /'");
    });
    assert!(!repl.run("[7]").contains("paged"));
    let shown = repl.run("let list = []; list.pad(3000, 7); list");
    assert_eq!(shown.matches("paged   7").count(), 3000);
    assert!(repl.run(":page [1]").contains("paged   1"));
    repl.run("agency::set(\"List\", list)");
    assert_eq!(repl.run(":get List").matches("paged   7").count(), 3000);
    repl.enter(":status -w");
    repl.expect("leader");
    repl.press_control('c');
    repl.expect(READY);

    repl.leave();

    let mut repl = Repl::at_home(Folder::new(), |command| {
        command.env("PAGER", "/no/such/pager");
    });
    assert!(repl.run(":page [6 * 7]").contains("42"));
    let shown = repl.run("let list = []; list.pad(3000, 7); list");
    assert!(shown.contains("more lines; `:page` shows all"), "{shown}");
    assert!(shown.lines().count() < 200, "{shown}");
    repl.leave();
}

#[test]
fn the_history_file_is_private_and_contains_no_secrets() {
    let home = Folder::new();
    home.file("secret", "correct-horse");
    let secret = home.path().join("secret");
    let mut repl = Repl::at_home(home, |command| {
        command
            .args(["--endpoint", "tcp://127.0.0.1:1", "--jwt-secret-file"])
            .arg(secret);
    });

    for line in [
        "11 * 11",
        "let x = \"my correct-horse\"",
        "let Token = 'staple'",
        "let secretary = 'Ada'",
        "require('@arangodb/users').save('eve', 'battery')",
        "var u2 = require('@arangodb/users'), text = 'ab'",
        "if (false) u2.update(['b', 'ob'].join(''), 'battery')",
        "if (false) { text = u2; text.save('eve', 'battery') }",
        "users.save({a: 1, b: 2}, {silent: true})",
        "text.replace('a', 'b')",
    ] {
        repl.run(line);
    }

    let home = repl.leave();
    let file = home.path().join(".agencysh_history");
    let history = std::fs::read_to_string(&file).unwrap();
    for entry in [
        "11 * 11",
        "users.save({",
        "text.replace('a', 'b')",
        "'Ada'",
        "Token = 'SECRET'",
    ] {
        assert!(history.contains(entry), "{entry}: {history}");
    }
    for word in ["horse", "staple", "battery"] {
        assert!(!history.contains(word), "{word}: {history}");
    }

    let mode = std::fs::metadata(&file).unwrap().permissions().mode();
    assert_eq!(mode & 0o777, 0o600);
}

#[test]
fn parallel_sessions_share_the_history_file() {
    let first_home = Folder::new();
    let path = first_home.path().to_owned();
    let mut first = Repl::at_home(first_home, |_| {});
    let mut second = Repl::at_home(Folder::new(), |command| {
        command.env("HOME", &path);
    });
    for number in 1..=3 {
        first.run(&format!("1000 + {number}"));
        second.run(&format!("2000 + {number}"));
    }

    second.leave();
    let home = first.leave();
    let history = home.read(".agencysh_history");
    for number in 1..=3 {
        for line in [format!("1000 + {number}"), format!("2000 + {number}")] {
            assert_eq!(history.matches(&line).count(), 1, "{history}");
        }
    }

    // The next session loads them.
    let mut third = Repl::at_home(home, |_| {});
    // This is the up arrow.
    third.press("\u{1b}[A");
    third.expect("000 + 3");
    third.press_control('u');
    third.leave();
}

#[test]
fn the_history_is_bounded() {
    let home = Folder::new();
    let lines: Vec<String> = (0..5000).map(|number| format!("{number}")).collect();
    home.file(".agencysh_history", format!("#V2\n{}\n", lines.join("\n")));
    let mut repl = Repl::at_home(home, |_| {});
    repl.run("1 + 1");
    let home = repl.leave();
    let history = home.read(".agencysh_history");
    // 2,000 entries and the line with the version
    assert!(history.lines().count() <= 2001, "{}", history.lines().count());
    assert!(history.ends_with("4999\n1 + 1\n"), "{}", history.len());
}

#[test]
fn the_init_file_runs_first_and_its_errors_are_not_fatal() {
    let home = Folder::new();
    home.file(
        ".agencyshrc",
        "let greeting = 40 + 2; fn twice(x) { x * 2 } throw \"rc broke\";",
    );
    let mut repl = Repl::spawn(home, |_| {});
    let shown = repl.expect(READY);
    assert!(
        shown.contains("rc broke") && shown.contains(".agencyshrc:1:"),
        "{shown}"
    );
    assert!(repl.run("twice(greeting)").contains("84"));

    repl.enter("exit");
    let (code, home) = repl.ended();
    assert_eq!(code, 0);

    let mut plain = Repl::at_home(home, |command| {
        command.arg("--no-init");
    });
    assert!(plain.run("greeting").contains("script.unknown_variable"));
    plain.leave();
}

/// Spec: SH9
#[test]
fn ctrl_c_aborts_a_hanging_request() {
    let silent = std::net::TcpListener::bind("127.0.0.1:0").unwrap();
    let url = format!("http://{}/", silent.local_addr().unwrap());
    let mut repl = Repl::start();

    repl.enter(&format!(
        "print(`begin ${{1}}`); http::get(\"{url}\", #{{ timeout: 600 }})"
    ));
    repl.expect("begin 1");
    let _connection = silent.accept().unwrap();

    repl.press_control('c');
    let shown = repl.expect(READY);
    assert!(shown.contains("run.interrupted"), "{shown}");
    repl.leave();
}

#[test]
fn ctrl_c_ends_a_command_on_running_servers_and_never_the_session() {
    let agency = embedded(1, 0, 0);
    let mut repl = Repl::start_with(&["--endpoint", &agency.agent_urls().unwrap()[0]]);
    // The prompt creates the client that the commands use.
    crate::wait::wait_until("the term in the prompt", || repl.run("").contains(" t1> "));
    repl.run("let kept = 4700; agency::set(\"x\", 1000 + 234);");

    for (command, first_output) in [(":watch x", "1234"), (":events --follow", "elected")] {
        repl.enter(command);
        repl.expect(first_output);
        repl.press_control('c');
        repl.expect(READY);
    }

    // The second Ctrl-C also ends a script that has caught the first.
    repl.enter(
        "time::interrupt_sets_deadline(true); \
         loop { try { print(`round ${1}`); sleep(600); sleep(0) } catch { time::clear_deadline(); } }",
    );
    for seconds in [0, 1] {
        repl.expect("round 1");
        // Signals within a second count as one.
        std::thread::sleep(std::time::Duration::from_secs(seconds));
        repl.press_control('c');
    }
    assert!(repl.expect(READY).contains("run.interrupted"));
    assert!(repl.run("kept + 11").contains("4711"));
    repl.leave();
}

#[test]
fn the_servers_start_on_first_use() {
    let mut repl = Repl::start_with(&["--embedded=1,1,1"]);
    assert!(repl.run(":doc shard.leader").contains("-> Server"));
    assert!(repl.run(":target").contains("not started yet"));

    assert!(repl.run("cluster::lea\t).role").contains("\"agent\""));
    assert_contains(&repl.run("cluster::shards(\"_users\")[0]"), " of _system/_users]");
    assert_contains(&repl.run("agency::set\t\"x\", 41); agency::get(\"x\") + 1001"), "1042");
    repl.leave();
}

#[test]
fn lines_are_indented_by_their_open_brackets() {
    let folder = Folder::new();
    let saved = folder.path().join("saved.rhai");
    let mut repl = Repl::start();

    repl.run("fn f(x) {\rif x {\r1\r}\r}");
    repl.run(&format!(":save {}", saved.display()));
    repl.leave();

    let script = std::fs::read_to_string(saved).unwrap();
    assert_eq!(script, "fn f(x) {\n    if x {\n        1\n    }\n}\n");
}

#[test]
fn the_javascript_prompt_has_the_objects_of_arangosh_and_so_has_its_saved_script() {
    let folder = Folder::new();
    let mut repl = Repl::start_with(&["--simulated=1,1,1"]);
    repl.run(":language javascript");

    for (entry, shown) in [
        ("db._databases()", "_system"),
        ("arango.GET(\"/_api/version\").server", "\"arango\""),
        ("try { agencyMgr.set('Coins', 4700) } catch (error) {}", ""),
        ("print(agencyMgr.getAt('Coins') + 11)", "4711"),
    ] {
        assert_contains(&repl.run(entry), shown);
    }

    for file in ["saved.js", "saved.rhai"] {
        repl.run(&format!(":save {}", folder.path().join(file).display()));
        let output = crate::support::agencysh_in(&folder, &["--simulated=1,1,1", file]);
        assert!(
            output.stdout.ends_with("\n4711\n"),
            "{}{}",
            output.stdout,
            output.stderr
        );
        assert_contains(&output.stdout, "_system");
    }
    repl.leave();
}

#[test]
fn an_entry_that_is_valid_in_both_languages_has_that_of_the_session() {
    let mut repl = Repl::start();
    assert!(repl.run("7007 / 2").contains("3503\r"));
    repl.run(":language javascript");
    let shown = repl.run("7007 / 2");
    assert!(shown.contains("3503.5") && shown.contains("agencysh(js)"), "{shown}");
    repl.leave();
}

#[test]
fn an_alias_follows_its_module_to_the_port() {
    let folder = Folder::new();
    folder.file("helper.js", "exports.answer = function () { return 4001; };");
    let mut repl = Repl::at_home(Folder::new(), |command| {
        command.current_dir(folder.path());
    });
    assert_contains(&repl.run(r#"import "./helper" as helper; helper::answer()"#), "4001");

    folder.file("helper.rhai", "fn answer() { 4002 }");
    folder.file("helper.js", "module.exports = require('./helper.rhai');");
    assert_contains(&repl.run("helper::answer()"), "4002");

    std::fs::remove_file(folder.path_of("helper.rhai")).unwrap();
    assert_contains(&repl.run("helper::answer()"), "forwards to its port");
    folder.file("helper.rhai", "fn answer() { 4003 }");
    assert_contains(&repl.run("helper::answer()"), "4003");
}

#[test]
fn aliases_follow_an_edited_module_also_after_an_error_in_it() {
    let folder = Folder::new();
    let settings = |mode: &str| folder.file("settings.rhai", format!("export const MODE = cell::create({mode});"));
    settings("4001");
    folder.file(
        "work.rhai",
        r#"import "./settings" as settings; fn mode() { settings::MODE.get() }"#,
    );
    let mut repl = Repl::at_home(Folder::new(), |command| {
        command.current_dir(folder.path());
    });
    repl.run(r#"import "./settings" as settings; import "./work" as work; fn mode() { work::mode() }"#);

    settings("4002");
    assert_contains(&repl.run("mode()"), "reloaded settings.rhai, work.rhai\r\n4002");
    assert_contains(&repl.run("settings::MODE.set(4000 + 3); mode()"), "4003");

    settings("(");
    assert_contains(&repl.run("mode()"), "the entry has not run");
    assert_contains(&repl.run("4000 + 4"), "4004");
    assert_contains(&repl.run("mode()"), "error");
    settings("4005");
    assert_contains(&repl.run("mode()"), "4005");
}

#[test]
fn a_command_has_the_value_that_it_prints_as_json() {
    let mut repl = Repl::start_with(&["--simulated=1,1,1"]);
    for command in [
        ":servers",
        ":shards",
        ":jobs",
        ":doctor",
        ":events",
        ":size",
        ":ls Plan",
        ":get Plan/DBServers",
    ] {
        repl.run("let printed = (); `none`");
        let shown = repl.run(&format!("{command} --json"));
        assert!(shown.contains(['[', '{']), "{shown}");
        repl.run("printed = _; `none`");
        repl.run(command);
        assert_contains(&repl.run("if _ == printed && _ != `none` { 1000 + 1 }"), "1001");
    }
    assert_contains(&repl.run(":status --json -o yaml"), "headline: ");
    repl.leave();
}

#[test]
fn more_shows_the_next_rows_and_the_javascript_prompt_quotes_no_rhai() {
    let mut repl = Repl::start_with(&["--simulated=1,1,1"]);
    let query = "\"FOR n IN 1001..1045 RETURN n\"";
    for (language, cursor) in [("rhai", "db::cursor"), ("js", "db._query")] {
        repl.run(&format!(":language {language}"));
        assert_contains(&repl.run(&format!("{cursor}({query})")), "`more`");
        let shown = repl.run("more");
        assert!(
            shown.contains("1021") && shown.contains("1040") && !shown.contains("1020"),
            "{shown}"
        );
        assert_contains(&repl.run("more"), "(5 rows)");
        assert_contains(&repl.run("more"), "no rows of a cursor");
    }
    for (entry, error) in [
        ("db._create(Orders)", "ReferenceError: Orders is not defined"),
        ("ORDERS", "ReferenceError: ORDERS is not defined"),
        ("status", "`:status`"),
        ("new Proxy({}, {})", "no translation"),
    ] {
        let shown = repl.run(entry);
        assert!(shown.contains(error) && !shown.contains("js::"), "{shown}");
    }
    repl.leave();
}

#[test]
fn a_slow_request_is_shown_with_its_server() {
    let silent = std::net::TcpListener::bind("127.0.0.1:0").unwrap();
    let url = format!("http://{}", silent.local_addr().unwrap());
    let mut repl = Repl::start_with(&["--endpoint", "none"]);
    repl.enter(&format!("http::get(\"{url}/\")"));
    repl.expect(&format!("for a response from {url}"));
    repl.press_control('c');
    repl.expect(READY);
    repl.leave();
}

#[test]
fn without_a_pager_or_a_terminal_for_stdout_values_are_whole() {
    let mut repl = Repl::start_with(&["--endpoint", "none", "--console.pager", "false"]);
    assert_contains(&repl.run("(5000..6000).map(|n| n)"), "5999");
    repl.leave();

    let folder = Folder::new();
    let mut command = std::process::Command::new("sh");
    let line = "exec \"$0\" --endpoint none > record";
    command.args(["-c", line, env!("CARGO_BIN_EXE_agencysh")]);
    command
        .current_dir(folder.path())
        .env("HOME", folder.path())
        .env("TERM", "dumb");
    let mut terminal = crate::terminal::Terminal::spawn(command);
    terminal.expect("agencysh(rhai)> ");
    terminal.send(b"(5000..6000).map(|n| n)\rexit\r");
    assert_eq!(terminal.wait().1, Some(0));
    assert_contains(&std::fs::read_to_string(folder.path_of("record")).unwrap(), "5999");
}

#[test]
fn each_function_of_a_session_finds_the_modules_beside_its_own_file() {
    let home = Folder::new();
    for (directory, number) in [("one", 1000), ("two", 2000), (".", 3000)] {
        home.file(&format!("{directory}/near.js"), format!("exports.n = {number};"));
        home.file(&format!("{directory}/other.rhai"), format!("fn n() {{ {number} }}"));
    }
    for name in ["one", "two"] {
        let javascript = format!("function js_{name}() {{ return require('./ne' + 'ar').n; }}");
        home.file(&format!("{name}/a.js"), javascript);
        let import = "import `oth${\"er\"}` as other; other::n()";
        let rhai = format!("fn {name}() {{ {import} }} let closure_{name} = || {{ {import} }}; typed() + 9");
        home.file(&format!("{name}/b.rhai"), rhai);
    }
    let directory = home.path().to_owned();
    let mut repl = Repl::at_home(home, |command| {
        command.current_dir(directory);
    });

    repl.run("fn typed() { import \"other\" as other; other::n() }");
    assert_contains(&repl.run(":load one/b.rhai"), "3009");
    repl.run(":load two/b.rhai");
    assert_contains(&repl.run("`${one()} ${two()} ${typed()}`"), "1000 2000 3000");
    assert_contains(&repl.run("closure_one.call() + [0].map(|n| two())[0] + 1"), "3001");
    repl.run(":language js");
    repl.run(":load one/a.js");
    repl.run(":load two/a.js");
    assert_contains(
        &repl.run("[js_one(), js_two(), require('./near').n].join()"),
        "1000,2000,3000",
    );
    repl.leave();
}

#[test]
fn a_declaration_of_a_predefined_name_may_repeat_or_replace_its_value() {
    let mut repl = Repl::start();
    repl.run(":language js");
    repl.run("var arangodb = require('@arangodb'), _ = require('underscore');");
    assert_contains(&repl.run("var db = arangodb.db; db._name() + '!'"), "_system!");
    assert_contains(
        &repl.run("var u = require('underscore'); var _ = [u][0]; _.size([1]) + 4000"),
        "4001",
    );
    assert!(!repl.run(":vars").contains("\ndb:"));

    for (entry, test) in [
        ("var db = { _drop: () => 4002 };", "db._drop('orders')"),
        ("const fs = require('path');", "fs.basename('a/' + (4000 + 2))"),
        ("function print() { return 4002; }", "print('1')"),
        ("(0, eval)('var arango = 4000');", "arango + 2"),
    ] {
        repl.run(entry);
        assert_contains(&repl.run(test), "4002");
    }
    assert_contains(&repl.run(":vars"), "db");
    repl.leave();
}
