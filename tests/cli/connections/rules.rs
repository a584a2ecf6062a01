//! A script's arguments, environment, modules and exit code. `five_rules` has the table of where its requests go.

use crate::support::{Folder, agencysh_in, assert_exit, assert_prints, embedded, output_of, program};

const UNREACHABLE: &str = "tcp://127.0.0.1:1";

#[test]
fn after_the_script_only_our_protective_options_are_refused() {
    let folder = Folder::new();
    folder.file("a.rhai", "print(env::args().len() - 1)");
    folder.file("staging.json", r#"{"agents": [{"endpoint": "tcp://127.0.0.1:2"}]}"#);
    folder.file("staging.conf", "[server]\nendpoint = tcp://127.0.0.1:2\n");
    let run = |args: &[&str]| {
        let mut shell = program();
        shell.current_dir(folder.path()).env("AGENCYSH_ENDPOINT", UNREACHABLE);
        output_of(shell.args(args))
    };

    for argument in [
        "https://127.0.0.1:2",
        "--host=tcp://127.0.0.1:2",
        "staging.json",
        "--endpoints",
        "-endpoint",
        "--define=PORT=2",
        "--configuration=missing.conf",
    ] {
        assert_eq!(run(&["a.rhai", "word", argument]).stdout, "1\n", "{argument}");
    }
    for (argument, advice) in [
        ("--read-only", "`--read-only`"),
        ("--readonly", "`--read-only`"),
        ("--jwtsecretfile=secret", "`--jwt-secret-file "),
        ("--configuration=staging.conf", "`--configuration FILE`"),
    ] {
        assert_exit(&run(&["a.rhai", "word", argument]), 2, advice);
        assert_eq!(run(&["a.rhai", "word", "--", argument]).code, Some(0), "{argument}");
    }

    let execute = |argument| run(&["--javascript.execute-string", "print(1)", "word", argument]);
    assert_eq!(execute("staging.json").stdout, "1\n");
    assert_exit(&execute("--readonly"), 2, "--read-only");
}

#[test]
fn a_child_gets_an_inherited_variable_empty_unless_that_has_chosen_the_target() {
    let folder = Folder::new();
    folder.file("t.json", r#"{"agents": [{"endpoint": "tcp://127.0.0.1:1"}]}"#);
    let echo = "process::run(`sh`, [`-c`, `env | grep -E '^AGENCYSH_(ENDPOINT|TOPOLOGY)' | sort`]); ()";
    let run = |variables: &[(&str, &str)], options: &[&str], code: &str| {
        let mut shell = program();
        shell.current_dir(folder.path()).envs(variables.iter().copied());
        output_of(shell.args(options).args(["eval", &format!("{code} {echo}")])).stdout
    };
    let endpoint = ("AGENCYSH_ENDPOINT", UNREACHABLE);

    assert_eq!(run(&[], &["--embedded=1"], ""), "");
    assert_eq!(run(&[endpoint], &[], ""), format!("AGENCYSH_ENDPOINT={UNREACHABLE}\n"));
    for option in ["--embedded=1", &format!("--endpoint={UNREACHABLE}")] {
        assert_eq!(run(&[endpoint], &[option], ""), "AGENCYSH_ENDPOINT=\n");
    }
    assert_eq!(
        run(&[endpoint, ("AGENCYSH_TOPOLOGY", "t.json")], &[], ""),
        "AGENCYSH_ENDPOINT=\nAGENCYSH_TOPOLOGY=\n"
    );
    assert!(run(&[("AGENCYSH_TOPOLOGY", "t.json")], &[], "").ends_with("/t.json\n"));

    // The script itself still has the variable, and what it sets is passed on.
    let pass_on = "env::set(`AGENCYSH_TOPOLOGY`, env::all().AGENCYSH_ENDPOINT);";
    assert_eq!(
        run(&[endpoint], &["--endpoint=tcp://127.0.0.1:2"], pass_on),
        format!("AGENCYSH_ENDPOINT=\nAGENCYSH_TOPOLOGY={UNREACHABLE}\n")
    );
}

#[test]
fn with_an_empty_variable_a_run_uses_only_the_servers_that_it_is_told() {
    let folder = Folder::new();
    let mut shell = assert_cmd::Command::new(folder.install_program("arangosh"));
    shell.env("HOME", folder.path()).env("AGENCYSH_ENDPOINT", "");
    let result = output_of(shell.args(["--javascript.execute-string", "print(arango.getEndpoint())"]));
    assert_eq!(result.stdout, "none\n");

    let mut shell = program();
    shell.env("AGENCYSH_TOPOLOGY", "").env("AGENCYSH_ENDPOINT", UNREACHABLE);
    let result = output_of(shell.args(["eval", "print(arango::endpoint())"]));
    assert_eq!(result.stdout, format!("http+{UNREACHABLE}\n"));
}

#[test]
fn a_startup_file_that_does_not_run_has_no_say() {
    let folder = Folder::new();
    folder.file(".agencyshrc", "arango::reconnect(`tcp://127.0.0.1:2`);");
    let mut shell = program();
    shell
        .env("HOME", folder.path())
        .write_stdin("print(arango::endpoint())");
    assert_prints(
        &output_of(shell.args(["--endpoint", UNREACHABLE])),
        &format!("http+{UNREACHABLE}\n"),
    );
}

#[test]
fn a_pipe_goes_on_after_a_failed_reconnect_but_has_no_connection() {
    let cluster = embedded(1, 1, 1);
    let target = cluster.find("coordinator1").unwrap().url;
    let folder = Folder::new();
    let arangosh = folder.install_program("arangosh");

    let failing = "arango.reconnect('tpc://127.0.0.1:1', '_system')";
    for (startup, entry, is_connected) in [
        ("", failing, false),
        (failing, "missing()", false),
        // This one fails before the call.
        (
            "",
            "arango.reconnect('tcp://127.0.0.1:1', '_system', 'root', password)",
            true,
        ),
    ] {
        folder.file(".arangosh.rc", startup);
        let mut shell = assert_cmd::Command::new(&arangosh);
        shell.current_dir(folder.path()).env("HOME", folder.path());
        shell.write_stdin(format!("{entry}\nprint(db._databases().length + 1000)\nprint(6 * 7)\n"));

        let result = output_of(shell.args(["--server.endpoint", &target, "--server.password", ""]));
        assert!(result.code == Some(1) && result.stdout.ends_with("42\n"), "{result:?}");
        assert_eq!(result.stdout.contains("1001\n"), is_connected, "{result:?}");
    }
}

#[test]
fn a_script_copies_a_collection_to_another_cluster_with_helper_modules() {
    let clusters = [embedded(1, 1, 1), embedded(1, 1, 1)];
    let [source, destination] = clusters
        .each_ref()
        .map(|cluster| cluster.find("coordinator1").unwrap().url);
    let folder = Folder::new();
    let eval = |url: &str, code: &str| agencysh_in(&folder, &["--endpoint", url, "eval", code]);
    assert_exit(
        &eval(&source, "db::create(`orders`).insert([#{ n: 1 }, #{ n: 2 }]);"),
        0,
        "",
    );

    folder.file("shop.rhai", "export const ORDERS = db::collection(`orders`);");
    folder.file(
        "copy.rhai",
        r#"import "shop" as shop;
        fn copy(to) { db::create(to).insert(shop::ORDERS.find(#{}).map(|order| #{ n: order.n })); }"#,
    );
    folder.file(
        "main.rhai",
        r#"import "shop" as shop; arango::reconnect(env::args()[0]); import "copy" as copy; copy::copy("by_rhai");"#,
    );
    folder.file(
        "rows.js",
        "exports.from = arango.getEndpoint(); exports.all = db.orders.toArray();",
    );
    folder.file(
        "store.js",
        "exports.store = to => db._create(to).insert(require('./rows').all.map(({ n }) => ({ n })));",
    );
    folder.file(
        "main.js",
        "require('./rows'); arango.reconnect(ARGUMENTS[0], '_system'); require('./store').store('by_js');",
    );

    for (script, name) in [("main.rhai", "by_rhai"), ("main.js", "by_js")] {
        assert_exit(
            &agencysh_in(&folder, &["--endpoint", &source, script, &destination]),
            0,
            "",
        );
        assert_prints(&eval(&destination, &format!("db::collection(`{name}`).count()")), "2\n");
        assert_prints(&eval(&source, &format!("`{name}` !in db::collections()")), "true\n");
    }
}

#[test]
fn a_script_that_has_begun_has_exit_code_2_only_by_its_own_choice() {
    for (code, expected) in [
        ("cluster::launch(#{ agents: 2 })", 1),
        ("cluster::leader().remove()", 1),
        ("env::parse(#{ about: `Takes nothing` })", 2),
        ("exit(2)", 2),
    ] {
        let result = output_of(program().args(["--simulated=1", "eval", code, "word"]));
        assert_eq!(result.code, Some(expected), "{code}: {result:?}");
    }
}
