//! The command lines for arangod and the client tools, checked by strict stubs of ArangoDB installations.

use std::io::{BufRead, BufReader, Write};
use std::os::unix::fs::symlink;
use std::process::{Command, Stdio};

use nix::unistd::Pid;

use crate::support::{Folder, ProgramOutput, agencysh_in, assert_contains, is_running, output_of, program};
use crate::wait::wait_until;

const ARANGOD_STUB: &str = include_str!("installations/arangod_stub.sh");
const TOOL_STUB: &str = include_str!("installations/client_tool_stub.sh");
const AGENCYSH: &str = env!("CARGO_BIN_EXE_agencysh");

/// Version and layout of an installation; paths are relative to the test's folder.
#[derive(Clone, Copy)]
struct Stub {
    version: &'static str,
    v8: &'static str,
    arangod: &'static str,
    js: &'static str,
    enterprise_js: Option<&'static str>,
    data: &'static str,
}

const PACKAGE: Stub = Stub {
    version: "3.11.14",
    v8: "7.9.317",
    arangod: "top/usr/sbin/arangod",
    js: "top/usr/share/arangodb3/js",
    enterprise_js: None,
    data: "top/usr/share/arangodb3",
};

const BUILD: Stub = Stub {
    version: "3.12.5-devel",
    v8: "12.1.165",
    arangod: "sources/build/bin/arangod",
    js: "sources/js",
    enterprise_js: Some("sources/enterprise/js"),
    data: "sources/build/bin",
};

fn executable(folder: &Folder, name: &str, script: &str) -> String {
    folder.executable(name, &format!("#!/bin/sh\n{script}"))
}

fn install_tool(folder: &Folder, name: &str) {
    executable(folder, name, &format!("agencysh='{AGENCYSH}'\n{TOOL_STUB}"));
}

impl Stub {
    fn install(self) -> Folder {
        let folder = Folder::new();
        folder.file(&format!("{}/icudtl.dat", self.data), "");
        folder.file(&format!("{}/tzdata/europe", self.data), "");
        if self.v8 != "none" {
            for js in self.enterprise_js.into_iter().chain([self.js]) {
                folder.file(&format!("{js}/server/initialize.js"), "");
            }
        }

        let absolute = |path: &str| folder.path().join(path).display().to_string();
        let license = if self.enterprise_js.is_some() {
            "enterprise"
        } else {
            "community"
        };
        let known = concat!(
            env!("CARGO_MANIFEST_DIR"),
            "/src/parts/emulation/arangod/known_options.txt"
        );
        let variables = [
            ("version", self.version),
            ("v8", self.v8),
            ("license", license),
            ("js", &absolute(self.js)),
            ("modules", &self.enterprise_js.map(absolute).unwrap_or_default()),
            ("data", &absolute(self.data)),
            ("known", known),
            ("agencysh", AGENCYSH),
        ];
        let variables = variables.map(|(name, value)| format!("{name}='{value}'\n")).concat();
        executable(&folder, self.arangod, &(variables + ARANGOD_STUB));
        folder
    }
}

/// Runs `code` with a cluster `c` of one server for each role.
fn with_cluster(folder: &Folder, options: &str, code: &str) -> ProgramOutput {
    let script = format!("let c = cluster::launch(#{{ agents: 1, dbservers: 1, coordinators: 1, {options} }}); {code}");
    let mut command = program();
    command.current_dir(folder.path());
    output_of(command.args(["--endpoint", "none", "eval", &script]))
}

#[track_caller]
fn assert_succeeds(result: &ProgramOutput) {
    assert_eq!(result.code, Some(0), "{}{}", result.stdout, result.stderr);
}

#[track_caller]
fn assert_fails(result: &ProgramOutput, part: &str) {
    assert!(
        result.code != Some(0) && result.stderr.contains(part),
        "{}",
        result.stderr
    );
}

#[track_caller]
fn assert_starts(folder: &Folder, arangod: &str) {
    let code = r#"print(c.find("coordinator1").state())"#;
    let result = with_cluster(folder, &format!("tls: true, arangod: {arangod:?}"), code);
    assert_succeeds(&result);
    assert_eq!(result.stdout, "running\n");
}

#[test]
fn a_package_of_3_11_starts_through_a_link() {
    let folder = PACKAGE.install();
    symlink(PACKAGE.arangod, folder.path().join("link")).unwrap();
    assert_starts(&folder, "./link");
}

#[test]
fn a_tar_archive_of_3_12_starts_through_its_script() {
    let stub = Stub {
        version: "3.12.4-3",
        ..PACKAGE
    };
    let folder = stub.install();
    executable(&folder, "top/bin/arangod", r#"exec "${0%/*}/../usr/sbin/arangod" "$@""#);
    assert_starts(&folder, "top/bin/arangod");
}

#[test]
fn an_enterprise_build_tree_starts() {
    assert_starts(&BUILD.install(), BUILD.arangod);
}

#[test]
fn a_build_without_v8_starts() {
    assert_starts(&Stub { v8: "none", ..BUILD }.install(), BUILD.arangod);
}

#[test]
fn a_package_of_4_starts() {
    let stub = Stub {
        version: "4.0.0",
        v8: "none",
        ..PACKAGE
    };
    assert_starts(&stub.install(), PACKAGE.arangod);
}

#[test]
fn a_single_server_is_started_without_the_options_of_a_cluster() {
    let folder = Folder::new();
    // The emulator has no single server, so an agent responds in its place.
    let script = format!(
        r#"[ "$1" = --version ] && exec echo "server-version: 3.12.5"
        case "$*" in *--agency.* | *--cluster.*) exit 3 ;; esac
        exec '{AGENCYSH}' arangod --agency.activate true --agency.size 1 --agency.my-address "$2" "$@""#
    );
    let arangod = executable(&folder, "arangod", &script);
    let test = r#"fn test_restart() {
        assert::equal(cluster::current().servers().map(|server| server.role), ["single"]);
        cluster::current().find("single1").restart();
        assert::throws(|| agency::current(), "cluster.unsupported");
        print("all checked");
    }"#;
    folder.file("a-noncluster_test.rhai", test);
    folder.file("b_test.rhai", "fn cluster() { #{ agents: 1 } }\nfn test_b() {}");

    // The agent does not support the runner's request for the databases.
    let args = ["--arangod", &arangod, "--single", "--show-output"];
    let result = crate::support::test(&folder, &args);
    assert_eq!(result.code, Some(8), "{result:?}");
    assert_contains(&result.stdout, "all checked");
    assert_contains(&result.stdout, "1 skipped");
}

#[test]
fn the_stub_rejects_what_a_real_server_would() {
    let folder = PACKAGE.install();
    for (arguments, part) in [
        (r#"agent: ["--tls.keyfile", "x"]"#, "unknown option '--tls.keyfile'"),
        (
            r#"coordinator: ["--javascript.startup-directory", "/"]"#,
            "wrong javascript.startup",
        ),
    ] {
        // Each attempt has a folder of its own, named after the role.
        let options = format!("arangod: {:?}, root: \"{}\"", PACKAGE.arangod, &arguments[..5]);
        let options = format!("{options}, arguments: #{{ {arguments} }}");
        assert_fails(&with_cluster(&folder, &options, ""), part);
    }
}

#[test]
fn scripts_in_an_unusual_place_must_be_named() {
    let stub = Stub {
        js: "elsewhere",
        ..PACKAGE
    };
    let folder = stub.install();
    let options = format!("arangod: {:?}", PACKAGE.arangod);
    assert_fails(&with_cluster(&folder, &options, ""), "cannot find the directory 'js'");

    let js = folder.path().join("elsewhere");
    let named = format!(r#"arguments: #{{ coordinator: ["--javascript.startup-directory", {js:?}] }}"#);
    assert_succeeds(&with_cluster(&folder, &format!("{options}, {named}"), ""));
}

#[test]
fn a_program_without_a_version_is_no_arangod() {
    let folder = Folder::new();
    executable(&folder, "other", "echo something else");
    let result = with_cluster(&folder, r#"arangod: "./other""#, "");
    assert_fails(&result, "no line `server-version");
    assert_fails(&result, "something else");
}

#[test]
fn an_included_file_is_tried_in_the_working_directory_first() {
    let folder = Folder::new();
    folder.file("etc/main.conf", "@include common\n");
    folder.file("etc/common.conf", "beside = 1\n");
    let start = || agencysh_in(&folder, &["arangod", "-c", "etc/main.conf"]);
    assert_fails(&start(), "there is no option 'beside'");

    folder.file("common.conf", "[tls]\nkeyfile = known\nhere = 1\n");
    assert_fails(&start(), "there is no option 'tls.here'");
}

#[test]
fn tools_beside_arangod_get_endpoint_and_credentials() {
    let folder = PACKAGE.install();
    folder.file("secret", "s3cret");
    install_tool(&folder, "top/usr/bin/arangodump");
    install_tool(&folder, "top/usr/bin/arangoimport");

    let code = r#"
        let create = `arango::post("/_api/collection", #{ name: "imported" }); ()`;
        print(c.run_tool("arangoimport", ["--script", create]).output);

        let add_user = `arango::post("/_api/user", #{ user: "ann", passwd: "pa55word" });
            arango::put("/_api/user/ann/database/_system", #{ grant: "rw" }); ()`;
        c.run_tool("./top/usr/bin/arangoimport", ["--script", add_user]);

        let read = ["--script", `print("found " + arango::get("/_api/collection/imported").name)`];
        print(c.run_tool("arangodump", read).output);
        print(c.run_tool("arangodump", read, #{ username: "ann", password: "pa55word" }).output);
        let refused = `print("status " + assert::throws(|| arango::get("/_api/collection/imported")).code)`;
        let status = ["--script", refused];
        print(c.run_tool("arangodump", status, #{ password: "wrong" }).output);
    "#;
    let options = format!("arangod: {:?}, jwt_secret_file: \"secret\"", PACKAGE.arangod);
    let result = with_cluster(&folder, &options, code);
    assert_succeeds(&result);

    let output = result.stdout;
    assert_eq!(output.matches("found imported").count(), 2, "{output}");
    assert_eq!(output.matches("--server.jwt-secret-keyfile").count(), 1, "{output}");
    assert!(output.contains("status 401"), "{output}");
    assert!(!output.contains("s3cret") && !output.contains("pa55word"), "{output}");
}

/// A command that runs `code` with an embedded cluster `c`, and with `arangobench` on the `PATH`.
fn with_tool_on_path(folder: &Folder, options: &[&str], code: &str) -> Command {
    install_tool(folder, "tools/arangobench");
    let mut command = Command::new(AGENCYSH);
    command
        .env_clear()
        .env("PATH", format!("{}/tools:/usr/bin:/bin", folder.path().display()));
    command
        .args(options)
        .arg("eval")
        .arg(format!("let c = cluster::current(); {code}"));
    command
}

fn run_with_tool_on_path(options: &[&str], code: &str) -> ProgramOutput {
    let folder = Folder::new();
    let command = with_tool_on_path(&folder, options, code);
    output_of(&mut assert_cmd::Command::from_std(command))
}

const EMBEDDED: &[&str] = &["--embedded=1,1,1"];

#[cfg(target_os = "linux")]
#[test]
fn load_runs_in_the_background_and_is_checked_later() {
    let code = r#"
        import "assert" as assert;
        let started = fs::temp_file();
        let load = c.start_tool("arangobench", ["--idle", started]);
        while !fs::exists(started) { sleep(0.05); }
        fs::remove_file(started);
        let result = c.stop_tool(load);
        assert::equal([result.stopped, result.signal, result.output], [true, process::SIGINT, "working\n"]);

        let short = c.start_tool("arangobench", ["--script", "exit(7)"]);
        assert::equal(c.wait_tool(short, #{ check: false }).exit, 7);
        try { c.stop_tool(short); } catch (error) { print(error.kind); }
        try { c.run_tool("arangobench", ["--script", "sleep(600)"], #{ timeout: 0.1 }); }
        catch (error) { print(error.kind); }

        let failing = c.start_tool("arangobench", ["--nope", 1]);
        while !fs::read(`/proc/${failing.pid}/stat`).contains(") Z") { sleep(0.05); }
        c.stop_tool(failing);
    "#;
    let options = [EMBEDDED, &["--deadline", "120"]].concat();
    let result = run_with_tool_on_path(&options, code);
    assert_eq!(
        result.stdout, "argument.invalid\ncluster.tool_timeout\n",
        "{}",
        result.stderr
    );
    assert_fails(&result, "arangobench failed with exit status 3");
    assert_fails(&result, "unknown option '--nope'");
}

#[test]
fn load_ends_with_the_run_even_if_that_is_killed() {
    for is_killed in [false, true] {
        let folder = Folder::new();
        let pause = if is_killed { 600 } else { 0 };
        let code = format!(r#"print(c.start_tool("arangobench", ["--script", "sleep(600)"]).pid); sleep({pause})"#);
        let mut command = with_tool_on_path(&folder, EMBEDDED, &code);
        let mut child = command.stdout(Stdio::piped()).spawn().unwrap();

        let mut line = String::new();
        BufReader::new(child.stdout.as_mut().unwrap())
            .read_line(&mut line)
            .unwrap();
        let tool = Pid::from_raw(line.trim().parse().unwrap());
        if is_killed {
            assert!(is_running(tool));
            child.kill().unwrap();
        }
        child.wait().unwrap();
        wait_until("the end of the tool", || !is_running(tool));
    }
}

#[test]
fn tools_that_cannot_run_name_the_reason() {
    for (options, tool, part) in [
        (&["--simulated"][..], "arangobench", "cannot reach a simulated cluster"),
        (&["--embedded=1,0,0"], "arangobench", "need a running coordinator"),
        (
            &["--embedded=1,1,1", "--no-exec"],
            "arangobench",
            "permission.processes",
        ),
        (EMBEDDED, "./none/arangodump", "neither beside arangod nor on the PATH"),
        (EMBEDDED, "sh", "is not a client tool"),
    ] {
        let code = format!("c.run_tool({tool:?}, [])");
        assert_fails(&run_with_tool_on_path(options, &code), part);
    }
}

#[test]
fn the_installation_supplies_what_our_modules_lack() {
    let folder = Folder::new();
    let module = "exports.theirs = () => require('@arangodb').ERROR_NO_ERROR + 7; exports.aql = 'hidden';";
    folder.file("js/client/modules/@arangodb/index.js", "");
    folder.file("js/common/modules/@arangodb/common.js", module);
    folder.file(
        "a.js",
        "const shell = require('@arangodb'); print(shell.theirs(), typeof shell.aql, shell.none);",
    );
    folder.file("b.js", "require('@arangodb/foxx/manager').install();");

    let run = |options: &[&str]| agencysh_in(&folder, &[&["--server.endpoint=none"], options].concat());
    assert_eq!(
        run(&["--javascript.startup-directory=js", "a.js"]).stdout,
        "7 function undefined\n"
    );
    for script in ["a.js", "b.js"] {
        assert_contains(&run(&[script]).stderr, "--javascript.startup-directory");
    }

    folder.file("one_file/client/modules/@arangodb/index.js", module);
    assert_contains(
        &run(&["--javascript.startup-directory=one_file", "a.js"]).stdout,
        "7 function",
    );
}

#[test]
fn the_advised_startup_directory_works_after_the_command_and_is_not_advised_again() {
    const OPTION: &str = "--javascript.startup-directory";
    let folder = Folder::new();
    folder.file("js/client/modules/@arangodb/shop.js", "exports.name = 'shop';");
    folder.file("a.js", "print(require('@arangodb/shop').name);");
    folder.file("b.js", "require('assert').ok(true);");

    for command in [&["check"][..], &["port", "--stdout"], &["run", "--endpoint=none"]] {
        for (args, is_found, advises) in [
            (&["a.js"][..], false, true),
            (&[OPTION, "js", "a.js"], true, false),
            (&[OPTION, "elsewhere", "a.js"], false, false),
            (&["b.js"], false, false),
        ] {
            let result = agencysh_in(&folder, &[command, args].concat());
            let output = format!("{}{}", result.stdout, result.stderr);
            assert_eq!(
                output.contains("has no translation"),
                !is_found,
                "{command:?} {args:?}: {output}"
            );
            assert_ne!(result.code, Some(2), "{output}");
            assert_eq!(output.contains(OPTION), advises, "{command:?} {args:?}: {output}");
        }
    }
}

/// The program under the name arangosh, with `folder` as its home and its working directory.
fn arangosh(folder: &Folder) -> Command {
    let link = folder.path().join("arangosh");
    let _ = symlink(env!("CARGO_BIN_EXE_agencysh"), &link);
    let mut command = Command::new(link);
    command.current_dir(folder.path()).env("HOME", folder.path());
    command
}

#[test]
fn the_options_of_arangosh_lack_the_internal_marker() {
    let folder = Folder::new();
    let code = "print('server.database' in internal.options(), 'as-arangosh' in internal.options())";
    let output = arangosh(&folder)
        .args(["--server.endpoint", "none", "--javascript.execute-string", code])
        .output()
        .unwrap();
    assert_eq!(String::from_utf8_lossy(&output.stdout), "true false\n");
}

#[test]
fn a_script_is_no_module_under_the_name_arangosh() {
    let folder = Folder::new();
    let code = "print(typeof module, typeof exports, this === global);
        try { module.exports = 1; } catch (error) { print(error.name); }";
    folder.file("both.js", code);
    folder.file("caller.js", "require('./both');");
    agencysh_in(&folder, &["port", "both.js"]);

    let as_script = "undefined undefined true\nReferenceError\n";
    let as_module = "object object false\n";
    for (file, expected) in [
        ("both.js", as_script),
        ("both.rhai", as_script),
        ("caller.js", as_module),
    ] {
        let args = ["--server.endpoint=none", "--javascript.execute", file];
        let output = arangosh(&folder).args(args).output().unwrap();
        assert_eq!(output.stdout, expected.as_bytes(), "{file}: {output:?}");
        assert_eq!(agencysh_in(&folder, &args).stdout, as_module, "{file}");
    }
}

#[test]
fn arangosh_answers_each_statement_on_a_pipe() {
    let folder = Folder::new();
    folder.file(".arangosh.rc", "var coins = 7;");
    let mut command = arangosh(&folder);
    command.args(["--server.endpoint", "none"]);
    let mut shell = command
        .stdin(Stdio::piped())
        .stdout(Stdio::piped())
        .stderr(Stdio::null())
        .spawn()
        .unwrap();
    let mut lines = BufReader::new(shell.stdout.take().unwrap()).lines();

    for (entry, answer) in [
        ("coins /= 2", "3.5"),
        (
            "function twice(n) {\n return 2 * n;\n}\nthrow 1",
            "JavaScript exception in file '<JavaScript 4>' at 1,1: Error: 1",
        ),
        ("twice(coins)", "7"),
        ("for (let n = 0; n < 3; n++) { n * 10; }", "20"),
        (
            "function early() { return late(); }\nvar late = () => match\nvar match = 5\nearly()",
            "5",
        ),
        ("try {\n throw 1\n}\ncatch (error) {\n print(2)\n}", "2"),
        ("for (var i = 0; i < 3; i++) {}\ni", "3"),
        (
            ":language rhai\nlet halves = i / 2;\n:language javascript\nhalves + 0.5",
            "1.5",
        ),
        ("print([1])", "[ "),
    ] {
        writeln!(shell.stdin.as_mut().unwrap(), "{entry}").unwrap();
        assert_eq!(lines.next().unwrap().unwrap(), answer);
    }
    drop(shell.stdin.take());
    assert_eq!(shell.wait().unwrap().code(), Some(1));
}

#[test]
fn arangosh_finds_its_configuration_and_passes_words_to_its_script() {
    let folder = Folder::new();
    let settings = "[server]\nendpoint = tcp://127.0.0.1:1\nrequest-timeout = 0\n";
    folder.file(
        ".arangodb/arangosh.conf",
        format!("{settings}[javascript]\nexecute-string = print(ARGUMENTS.join())"),
    );
    folder.file(".arangodb/arangosh.conf.local", "[server]\nendpoint = none\n");

    let output = arangosh(&folder).args(["status", "now"]).output().unwrap();
    assert_eq!(output.stdout, b"status,now\n", "{output:?}");
}

#[test]
fn an_option_of_the_script_does_not_replace_the_configuration() {
    let folder = Folder::new();
    folder.file(".arangodb/arangosh.conf", "[server]\nendpoint = tcp://127.0.0.1:1\n");
    folder.file("where.js", "print(arango.getEndpoint(), ARGUMENTS.join())");

    let output = arangosh(&folder).args(["where.js", "-c", "5"]).output().unwrap();
    assert!(output.stdout.ends_with(b"127.0.0.1:1 -c,5\n"), "{output:?}");
}

#[test]
fn a_known_media_type_loses_its_parameters() {
    let code = r#"import "<stdlib>/arangosh/support/requests" as requests;
        for name in ["application/x-arango-dump", "text/csv"] {
            let headers = #{ "content-type": name + "; charset=utf-8" };
            let result = requests::result_of(#{ code: 200, message: "OK", error: false, headers: headers });
            print(result.headers["content-type"]);
        }"#;
    let output = agencysh_in(&Folder::new(), &["eval", "--endpoint=none", code]);
    assert_eq!(
        output.stdout, "application/x-arango-dump\ntext/csv; charset=utf-8\n",
        "{output:?}"
    );
}

#[test]
fn a_missing_database_has_no_text() {
    let folder = Folder::new();
    folder.file(
        "a.js",
        "arango.setDatabaseName('gone'); try { String(db); } catch (e) { print(e.errorNum); }",
    );
    let output = agencysh_in(&folder, &["run", "--simulated=1,1,1", "a.js"]);
    assert_eq!(output.stdout, "1228\n", "{output:?}");
}

#[test]
fn a_collection_is_remembered_and_has_the_older_methods() {
    let folder = Folder::new();
    let script = "db._create('c').insert([{_key: 'a'}, {_key: 'b'}]);
        print(db.c.documents(['a', 'x']).documents.length, db.c.removeByKeys(['a', 'x']).ignored);
        db.c.iterate((document, position) => printf('%s at %d\\n', document._key, position));
        arango.DELETE('/_api/collection/c');
        print(db.c.name(), db._collection('c').name());
        db._flushCache();
        print(db._collection('c'), db.c);
        db._drop(db._create('d')._id);
        print(db.d);";
    folder.file("a.js", script);
    let output = agencysh_in(&folder, &["run", "--simulated=1,1,1", "a.js"]);
    assert_eq!(
        output.stdout, "1 1\nb at 0\nc c\nnull undefined\nundefined\n",
        "{output:?}"
    );
}

#[test]
fn a_section_for_an_edition_applies_if_the_server_beside_the_shell_has_it() {
    let folder = Folder::new();
    let shell = folder.install_program("arangosh");
    let sections =
        ["enterprise", "community"].map(|name| format!("[javascript:{name}]\nexecute-string = print('{name}')\n"));
    let settings = folder.file("shell.conf", format!("server.endpoint = none\n{}", sections.concat()));

    for edition in ["enterprise", "community"] {
        executable(&folder, "arangod", &format!("#!/bin/sh\necho 'license: {edition}'\n"));
        assert_eq!(
            Command::new(&shell)
                .args(["-c", &settings])
                .output()
                .unwrap()
                .stdout
                .trim_ascii(),
            edition.as_bytes()
        );
    }

    // The configuration and the script share one answer.
    executable(
        &folder,
        "arangod",
        "echo asked >> \"$0.log\"; echo 'license: enterprise'",
    );
    let script = "--javascript.execute-string=print(internal.isEnterprise())";
    let output = Command::new(&shell).args(["-c", &settings, script]).output().unwrap();
    assert_eq!(output.stdout, b"true\n");
    assert_eq!(std::fs::read(folder.path().join("arangod.log")).unwrap(), b"asked\n");
}

#[test]
fn javascript_has_arangoshs_tolerance_and_numbers() {
    let folder = Folder::new();
    let script = r#"db._create('c');
        print(Array.isArray([], 'surplus'), db._collection('c', 'surplus').name(), internal.none, db.c.none);
        try { fs.none(); } catch (error) { print(error.name); }
        arango.POST('/_api/document/c', '{"_key": "a", "serial": 2305843009213693953}');
        const { serial } = db.c.document('a');
        print(serial, serial === 2305843009213693952, JSON.stringify([serial]), `${serial}`);
        try { db._viewurl(); } catch (error) { print('caught'); }"#;
    folder.file("a.js", script);
    let output = agencysh_in(&folder, &["run", "--simulated=1,1,1", "a.js"]);
    let serial = "2305843009213694000";
    assert_eq!(
        output.stdout,
        format!("true c undefined undefined\nTypeError\n{serial} true [{serial}] {serial}\n")
    );
    assert_contains(&output.stderr, "db._viewurl has no translation");
}
