//! Completion, hints and prompt of the REPL in a pseudo-terminal.

use std::net::TcpListener;
use std::time::{Duration, Instant};

use crate::repl::{READY, Repl};
use crate::support::{Folder, assert_contains, embedded};
use crate::wait::wait_until;

/// Enters a line until its output contains a text: completion gives up on an agency that does not respond at once.
#[track_caller]
fn wait_for_completion(repl: &mut Repl, line: &str, output: &str) {
    wait_until(line, || repl.run(line).contains(output));
}

#[test]
fn tab_completes_variables_functions_imports_and_keys_along_a_path() {
    let mut repl = Repl::start();
    repl.run("let settings = #{ alpha: #{ beta: 1000 }, \"two words\": #{ gamma: 2000 } };");
    assert!(repl.run("sett\t.al\t.be\t + 1").contains("1001"));
    assert!(repl.run("settings[\"two words\"].ga\t + 1").contains("2001"));
    assert!(repl.run("settings[\"tw\t\"][\"\t\"] + 2").contains("2002"));
    assert!(repl.run("type_of(rand\tflo\t))").contains("f64"));
    repl.run("fn tripled(x) { x * 3 }");
    assert!(repl.run("trip\t1001)").contains("3003"));
    repl.run("import \"agency/agen\t\" as members;");
    assert!(repl.run("membe\tcred\t[])").contains("root"));
    assert!(repl.run("\"abc\".starts_w\t\"ab\")").contains("true"));
    repl.leave();
}

#[test]
fn tab_offers_only_the_language_of_the_session_and_no_internal_functions() {
    let mut repl = Repl::start_with(&["--endpoint", "none"]);
    // The comment keeps the completed text from running, and the entry is shown as it was submitted.
    let mut completes = |language: &str, typed: &str, completed: &str| {
        repl.run(&format!(":language {language}"));
        repl.run(&format!("{typed}\t\x01//")).contains(completed)
    };

    for (typed, completed) in [
        ("recov", "recovery::"),
        ("agency::wait_u", "wait_until("),
        ("\"a\".to_up", "to_upper("),
    ] {
        assert!(completes("rhai", typed, completed), "{typed}");
        assert!(!completes("javascript", typed, completed), "{typed}");
    }
    for (typed, completed) in [
        ("agencyM", "agencyMgr"),
        ("db._query('RETURN 1').toAr", "toArray("),
        ("functi", "function"),
        ("arango.getEndp", "getEndpoint("),
    ] {
        assert!(completes("javascript", typed, completed), "{typed}");
        assert!(!completes("rhai", typed, completed), "{typed}");
    }
    assert!(!completes("rhai", "arango::request_r", "request_raw"));
    repl.leave();
}

#[test]
fn tab_completes_files_help_topics_constants_and_commands() {
    let folder = Folder::new();
    let file = folder.file("a_script.rhai", "let loaded = 40 + 2;");
    let begin = file.strip_suffix("ript.rhai").unwrap();
    let home = Folder::new();
    home.file("two words.rhai", "let spaced = 50 + 2;");
    let mut repl = Repl::at_home(home, |_| {});
    repl.run(":load ~/two\t");
    assert!(repl.run("spaced").contains("52"));

    repl.run(&format!(":lo\t {begin}\t"));
    assert!(repl.run("loaded").contains("42"));
    assert!(repl.run(&format!("fs::si\t\"{begin}\t\")")).contains("20"));
    assert!(repl.run("help vpa\t").contains("vpack::decode("));
    assert!(repl.run("fs::SEP\t.len() + 1000").contains("1001"));
    repl.leave();
}

#[test]
fn tab_completes_methods_and_live_paths_of_the_agency() {
    let mut repl = Repl::start();
    repl.run("let a = agency::current(); a.set(\"Plan/Deep/Value\", 40 + 2); ()");
    wait_for_completion(&mut repl, "a.get(\"Plan/De\tVal\t\")", "42\r\n");
    wait_for_completion(&mut repl, "agency::get(\"Plan/De\tVal\t\")", "42\r\n");
    repl.run(":language javascript");
    wait_for_completion(&mut repl, "agencyMgr.getAt(\"Plan/De\tVal\t\")", "42\r\n");
    wait_for_completion(&mut repl, "a.ge\t\"Plan/De\tVal\t\")", "42\r\n");
    repl.run(":language rhai");
    wait_for_completion(&mut repl, "agency::current().exi\t\"/arango/Plan/Dee\tVa\t\")", "true");
    repl.run("a.set(\"Quotes/Quo\\\"ted/In\", 50 + 2); ()");
    wait_for_completion(&mut repl, "a.get(\"Quotes/Quo\tIn\t\")", "52\r\n");

    // A new key appears when the cache has expired.
    repl.run("a.set(\"Plan/Deep/Velvet\", 1); ()");
    wait_until("the new path", || {
        let shown = repl.run("a.get(\"Plan/Deep/Ve\t\") ?? 0");
        shown.contains("1\r\n")
    });
    repl.leave();
}

#[test]
fn tab_completes_the_names_that_the_cluster_has() {
    let mut repl = Repl::start_with(&["--embedded=1,1,1"]);
    repl.run("let db = js::require(\"arangosh/db\");");
    repl.run("db._createDatabase(\"shop\"); let orders = db._create(\"orders\"); orders.insert([#{}, #{}]); ()");

    assert!(repl.run("orders.cou\t) + 1000").contains("1002"));
    wait_for_completion(&mut repl, "db.ord\t.cou\t) + 1000", "1002");
    wait_for_completion(&mut repl, "cluster::find(\"DBS\t\").role", "\"dbserver\"");
    wait_for_completion(&mut repl, ":get Plan/Dat\tsh\tname", "shop\r\n");
    wait_for_completion(&mut repl, ":shards --coll\t ord\t", "_system/orders");
    wait_for_completion(&mut repl, "db._useDatabase(\"sh\t\")", "true");
    repl.expect("agencysh(rhai) embedded@shop");
    repl.leave();
}

#[test]
fn tab_completes_the_manager_and_all_members_of_a_handle() {
    let mut repl = Repl::start_with(&["--simulated=1,1,1"]);
    repl.run("let server = cluster::find(\"dbserver1\");");

    assert!(repl.run("server.rebo\t) + 1000").contains("1001"));
    assert!(repl.run("server.short_\t").contains("DBServer0001"));
    assert!(repl.run("jobs::al\t).len() + 1000 * 2").contains("2000"));
    repl.leave();
}

#[test]
fn tab_completes_results_options_and_topics_without_running_anything() {
    let mut repl = Repl::start_with(&["--endpoint", "none"]);
    repl.run("import \"agency/logs\" as mine; let rows = [#{ amount: 1 }];");
    for (typed, completed) in [
        ("cluster::leader().susp", "suspend("),
        ("cluster::leader().short_", "short_name"),
        ("cluster::servers()[0].short_", "short_name"),
        ("agency::leader().cluster.capa", "capabilities("),
        ("mine::create().leader().cluster.capa", "capabilities("),
        ("agency::get(\"x\", #{ timeo", "timeout: "),
        ("fs::read(\"x\").starts_", "starts_with("),
        ("rows[0].am", "amount"),
        ("http::get(\"x\", #{ timeo", "timeout: "),
        ("logs::create(#{ writeC", "writeConcern: "),
        ("logs::create(#{}, #{ servers: [1, 2], s", "state_type: "),
        ("logs::get(1).bump_term(#{ w", "wait: "),
        ("db::collection(\"a\").insert(#{}, #{ return_n", "return_new: "),
        ("db::query(\"\", #{}, #{ batch", "batch_size: "),
        ("help logs::cr", "logs::create"),
        ("help server.susp", "server.suspend"),
        ("help SYS_DOWNL", "SYS_DOWNLOAD"),
    ] {
        repl.press(&format!("{typed}\t"));
        repl.press_control('c');
        let shown = repl.expect(READY);
        assert!(shown.contains(completed), "{typed}: {shown:?}");
    }
    repl.leave();
}

#[test]
fn a_failed_lookup_keeps_the_names_and_takes_little_simulated_time() {
    let mut repl = Repl::start_with(&["--simulated=1,1,1"]);
    repl.run("let db = js::require(\"arangosh/db\");");
    repl.run("db._create(\"orders\")");
    wait_for_completion(&mut repl, "db.ord\t", "[collection orders]");

    repl.run("cluster::find(\"coordinator1\").suspend(); let start = time::monotonic();");
    repl.press("db.ord\t");
    repl.expect("orders");
    repl.press_control('u');
    assert!(repl.run("time::monotonic() - start < 2").contains("true"));
    repl.leave();
}

#[test]
fn tab_inserts_nothing_after_db_while_the_collections_are_late() {
    let silent = TcpListener::bind("127.0.0.1:0").unwrap();
    let mut repl = Repl::start_with(&["--endpoint", &format!("tcp://{}", silent.local_addr().unwrap())]);
    repl.run(":language javascript");
    repl.press("db.\t");
    assert!(!repl.expect("…").contains("db._"));
}

/// Spec: SH10
#[test]
fn tab_starts_no_agency_and_sends_no_request_without_a_path() {
    let mut repl = Repl::start();
    repl.press("agency::current().get(\"Pl\t");
    repl.press_control('u');
    assert!(repl.run(":target").contains("not started yet"));
    repl.leave();
}

#[test]
fn tab_connects_to_existing_targets() {
    let agency = embedded(1, 0, 0);
    let url = agency.agent_urls().unwrap().remove(0);
    let mut repl = Repl::start_with(&["--endpoint", &url]);

    // The REPL has no connection yet.
    repl.run("agency::connect(#{ endpoints: env::options().endpoint }).set(\"Plan/Sub/Leaf\", 40 + 2); ()");
    wait_for_completion(&mut repl, "agency::current().get(\"Plan/Su\tL\t\")", "42\r\n");
    let address = url.trim_start_matches("http://");
    wait_until("the leader in the prompt", || {
        repl.run("").contains(&format!("agencysh(rhai) {address}@_system t"))
    });
    repl.leave();
}

#[test]
fn an_unresponsive_target_delays_tab_only_briefly() {
    // The system accepts connections, but nothing responds.
    let silent = TcpListener::bind("127.0.0.1:0").unwrap();
    let endpoint = format!("tcp://{}", silent.local_addr().unwrap());

    for endpoint in [endpoint.as_str(), "tcp://127.0.0.1:1"] {
        let mut repl = Repl::start_with(&["--endpoint", endpoint]);
        let begin = Instant::now();
        repl.press("agency::current().get(\"Pl\t\t\t");
        repl.press_control('u');
        let shown = repl.run("6 * 7");
        assert!(shown.contains("42") && !shown.contains("error"), "{shown}");
        assert!(begin.elapsed() < Duration::from_secs(10), "{:?}", begin.elapsed());
        assert!(repl.run(":target").contains("no response"));
        repl.leave();
    }
}

#[test]
fn parameters_are_shown_after_the_cursor() {
    let mut repl = Repl::start();
    repl.press("fs::read(");
    repl.expect("path: string");
    repl.press_control('u');
    repl.press("agency::current().cas(");
    repl.expect("path: string, old: any, new_value: any");
    repl.press_control('u');

    // Strings and agencies have a function of the same name.
    let shown = repl.run("let text = \"a\"; text.replace(\"a\", \"b\"); text");
    assert!(shown.contains("\"b\"") && !shown.contains("path: string"), "{shown}");

    repl.run("fn area(width, height) { width * height }");
    repl.press("area(4,");
    repl.expect(" height)");
    repl.press(" 250)\r");
    repl.expect("1000\r\n");
    repl.leave();
}

#[test]
fn input_and_output_are_coloured() {
    let mut repl = Repl::at_home(Folder::new(), |command| {
        command.env_remove("NO_COLOR");
    });
    repl.press("let text = \"abc\"; time::now() + 5; ");
    for colored in ["\u{1b}[1;33mlet", "\u{1b}[35m\"abc\"", "\u{1b}[36mtime", "\u{1b}[32m5"] {
        repl.expect(colored);
    }

    repl.press("#{ key: [-1, \"x\", true, ()] }\r");
    repl.expect("\u{1b}[1;34m\"key\"");

    // The prompt is green after success and red after an error.
    repl.expect("\u{1b}[1;32magencysh(rhai) embedded@_system> ");
    repl.press("throw 1\r");
    repl.expect("\u{1b}[1;31magencysh(rhai) embedded@_system> ");
    repl.enter("exit");
    assert_eq!(repl.ended().0, 1);
}

/// Spec: T4
#[test]
fn no_color_and_dumb_terminals_disable_colors() {
    let mut repl = Repl::start();
    let shown = repl.run("let a = #{ b: \"text\" }; a");

    // The editor moves the cursor; color sequences end in `m`.
    let colors = shown.split("\u{1b}[").skip(1).filter(|rest| {
        rest.trim_start_matches(|c: char| c.is_ascii_digit() || c == ';')
            .starts_with('m')
    });
    assert_eq!(colors.count(), 0, "{shown:?}");
    repl.leave();

    let mut dumb = Repl::spawn(Folder::new(), |command| {
        command.env("TERM", "dumb").env_remove("NO_COLOR");
    });
    dumb.expect("agencysh(rhai) embedded@_system> ");
    dumb.enter("[6 * 7]");
    let shown = dumb.expect("agencysh(rhai) embedded@_system> ");
    assert!(shown.contains("42") && !shown.contains('\u{1b}'), "{shown:?}");

    dumb.enter("exit(3)");
    assert_eq!(dumb.ended().0, 3);
}

#[test]
fn the_prompt_shows_leader_and_term() {
    let mut repl = Repl::start();
    repl.run("let a = agency::current(); a.leader(); ()");
    wait_until("the leader in the prompt", || {
        let prompt = repl.run("");
        let mut words = prompt.split_whitespace();
        let has_term = words.any(|word| word.starts_with('t') && word.ends_with('>'));
        prompt.contains("agencysh(rhai) embedded@_system agent") && has_term
    });

    repl.run("let leader = a.leader();");
    repl.run("for s in cluster::current().servers(`agent`) { if s.id != leader { s.stop(); } }");
    wait_until("no leader in the prompt", || {
        repl.run("").contains("agencysh(rhai) embedded@_system no leader> ")
    });
    repl.leave();
}

#[test]
fn the_prompt_can_be_configured() {
    let mut repl = Repl::at_home(Folder::new(), |command| {
        command.args(["--endpoint", "tcp://127.0.0.1:1", "--username", "eve"]);
        command.args(["--server.password", ""]);
        command.env("AGENCYSH_PROMPT", "%u@%E/%d %e 100%% %x [%a] ");
    });
    assert_contains(&repl.run("1"), "eve@127.0.0.1:1/_system tcp://127.0.0.1:1 100% %x [");
    repl.leave();
}

#[test]
fn ctrl_c_clears_the_line() {
    let mut repl = Repl::start();
    repl.press("throw \"never run");
    repl.expect("never run");
    repl.press_control('c');
    repl.expect(READY);
    assert!(repl.run("6 * 7").contains("42"));
    repl.press_control('d');
    assert_eq!(repl.ended().0, 0);
}
