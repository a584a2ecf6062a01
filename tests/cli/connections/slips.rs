//! A slip in the choice of a cluster is refused, so that the run does not fall back to its target.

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
fn a_misspelt_option_after_the_script_does_not_leave_the_choice_to_a_variable() {
    let run = |args: &[&str]| output_of(program().env("AGENCYSH_ENDPOINT", UNREACHABLE).args(args));

    for option in [
        "--endpiont",
        "-endpoint",
        "—endpoint=x",
        "--Topology",
        "--server-endpoint",
        "--readonly",
        "--defnie",
        "--endpoint URL",
    ] {
        assert_exit(
            &run(&["eval", "1", "word", option]),
            2,
            "before the script if you mean that",
        );
    }
    for args in [
        &[
            "eval",
            "1",
            "word",
            "--entry-point",
            "endpoint",
            "--format",
            "--databases",
        ][..],
        &["eval", "1", "--", "--endpoints"],
        &["--endpoint", UNREACHABLE, "eval", "1", "word", "--endpoints"],
    ] {
        assert_eq!(run(args).stdout, "1\n", "{args:?}");
    }
}

#[test]
fn a_misspelt_definition_does_not_leave_the_choice_to_a_variable() {
    let folder = Folder::new();
    let file = folder.file("a.conf", "[server]\nendpoint = @ENDPOINT@\n");
    let run = |name: &str| {
        let args = ["-c", &file, "--define", &format!("{name}={UNREACHABLE}"), "eval", "1"];
        output_of(program().env("ENDPOINT", "tcp://127.0.0.1:2").args(args))
    };

    for name in ["ENDPIONT", "endpoint", "endpiont"] {
        assert_exit(&run(name), 2, "did you mean ENDPOINT?");
    }
    for name in ["ENDPOINT", "COLOR"] {
        assert_prints(&run(name), "1\n");
    }
}

#[test]
fn the_managers_notice_an_edited_list_of_addresses() {
    let cluster = embedded(1, 1, 1);
    let target = cluster.find("coordinator1").unwrap().url;
    let folder = Folder::new();
    let run = |code: &str| {
        let code = format!("const {{ agencyMgr }} = instanceManager; {code}; agencyMgr.set('Mark', 1);");
        folder.file("a.js", code);
        agencysh_in(&folder, &["--endpoint", &target, "a.js"])
    };

    for edit in [
        "agencyMgr.urls[0] = 'http://127.0.0.1:1'",
        "const all = agencyMgr.endpoints; agencyMgr.endpoints; all.unshift('tcp://127.0.0.1:1')",
        "const all = agencyMgr.urls; all.pop(); agencyMgr.urls; all.push('http://127.0.0.1:1')",
        "agencyMgr.agencyInstances[0] = { url: 'http://127.0.0.1:1' }",
        "instanceManager.arangods[0] = { url: 'http://127.0.0.1:1' }",
        "instanceManager.urls.fill('http://127.0.0.1:1')",
    ] {
        assert_contains(&run(edit).stderr, "names a server outside");
    }
    for structure in ["'{}'", "{ agencySize: 1, url: '' }", "undefined"] {
        let result = run(&format!("agencyMgr.setFromStructure({structure})"));
        assert_contains(&result.stderr, "needs a result of getStructure");
    }
    assert_eq!(cluster.agency().unwrap().get("Mark").unwrap(), None);

    let repaired = "const all = agencyMgr.urls; all.push('http://127.0.0.1:1'); all.pop(); all.reverse()";
    assert_exit(&run(repaired), 0, "");
}

#[test]
fn a_pipe_is_refused_however_the_startup_file_reconnects() {
    let folder = Folder::new();
    folder.file("moving.rhai", "arango::reconnect(`tcp://127.0.0.1:2`);");
    folder.file(
        "tools.rhai",
        "fn visit() { arango::reconnect(`tcp://127.0.0.1:2`); } fn help() {}",
    );
    folder.file("outer.rhai", r#"import "tools" as tools;"#);
    folder.file("leaving.js", "arango.reconnect('tcp://127.0.0.1:2', '_system');");
    let run = |code: &str| {
        folder.file(".agencyshrc", code);
        output_of(
            program()
                .env("HOME", folder.path())
                .args(["--endpoint", UNREACHABLE, "repl"]),
        )
    };

    for code in [
        r#"import "moving" as moving;"#,
        r#"js::require("./leaving.js");"#,
        r#"import "outer" as outer; outer::tools::visit();"#,
        r#"import "tools" as tools; tools::visit();"#,
        r#"import "tools" as tools; fn start() { tools::visit() } Fn("start").call();"#,
    ] {
        assert_exit(&run(code), 2, "runs only on a terminal");
    }
    assert_prints(&run(r#"import "tools" as tools; tools::help();"#), "");
    assert_prints(
        &run(r#"import "tools" as tools; let visit = #{ reconnect: false };"#),
        "",
    );
}
