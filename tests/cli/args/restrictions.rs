//! Options that restrict scripts.

use crate::support::{
    Folder, ProgramOutput, agencysh, agencysh_in, assert_contains, assert_exit, output_of, program, test,
    with_enough_time,
};

#[test]
fn everything_is_allowed_by_default() {
    let result = agencysh(&["--endpoint", "none", "-e", "env::has(\"PATH\") && fs::exists(\"/\")"]);
    assert_eq!(result.code, Some(0), "{}", result.stderr);
}

#[test]
fn permission_errors_name_the_option() {
    for (args, code, kind, option) in [
        (
            &["--no-net"][..],
            "http::get(\"http://127.0.0.1:1/\")",
            "permission.network",
            "--net",
        ),
        (
            &["--net", "*.example.org"],
            "http::get(\"http://127.0.0.1:1/\")",
            "permission.network",
            "--net",
        ),
        (
            &["--no-port-test"],
            "net::port_free(1)",
            "permission.ports",
            "--no-port-test",
        ),
        (
            &["--env", "HOME"],
            "env::get(\"PATH\")",
            "permission.environment",
            "--env",
        ),
    ] {
        let result = agencysh(&[args, &["--endpoint", "none", "-e", code]].concat());
        assert_exit(&result, 1, &format!("error[{kind}]"));
        assert_contains(&result.stderr, option);
    }
}

#[test]
fn every_test_report_names_the_option() {
    let folder = Folder::new();
    for code in [
        r#"fn test_it() { env::get("PATH"); }"#,
        r#"env::get("PATH"); fn test_it() {}"#,
    ] {
        folder.file("env_test.rhai", code);
        for format in ["junit", "jsonl", "github"] {
            let args = ["test", "--env=HOME", "--no-dump", "--report", format];
            let result = output_of(program().current_dir(folder.path()).args(args));
            assert_contains(&result.stdout, "name the variable with --env");
            assert_contains(&result.stderr, "name the variable with --env");
        }
    }
}

#[test]
fn a_read_only_run_writes_nothing() {
    let write = "agency::current().set(\"Test/x\", 1)";
    let result = agencysh(&["--embedded=1", "--read-only", "-e", write]);
    assert_exit(&result, 1, "error[permission.agency_writes]");
}

#[test]
fn a_call_that_ignores_the_deadline_ends_with_the_process() {
    let folder = Folder::new();
    let pipe = folder.path().join("pipe");
    nix::unistd::mkfifo(&pipe, nix::sys::stat::Mode::S_IRWXU).unwrap();
    let code = format!("dump::open({pipe:?})");
    let result = with_enough_time(
        0.2,
        |limit| agencysh(&["--endpoint", "none", "--deadline", limit, "-e", &code]),
        |result| result.stderr.contains("has not returned"),
    );
    assert_exit(&result, 124, "has not returned within 3 s");
}

#[test]
fn invalid_values_are_usage_errors() {
    for (args, text) in [
        (["--net", "http://a/"], "names no server"),
        (["--fs-root", "/no/such/folder"], "/no/such/folder"),
        (["--max-operations", "0"], "--max-operations"),
        (["--max-call-depth", "1000"], "--max-call-depth"),
    ] {
        let result = agencysh(&[&args[..], &["--endpoint", "none", "-e", "1"]].concat());
        assert_exit(&result, 2, text);
    }
}

#[test]
fn environment_variables_restrict_scripts() {
    let mut command = program();
    command
        .env("AGENCYSH_ENV", "HOME,LANG")
        .args(["--endpoint", "none", "-e", "env::get(\"PATH\")"]);
    let result = output_of(&mut command);
    assert_contains(&result.stderr, "error[permission.environment]");
}

#[test]
fn exceeded_limits_exit_with_1() {
    for (args, code, kind) in [
        (["--max-operations", "1000"], "loop {}", "limit.operations"),
        (["--max-output", "1000"], "loop { print(1) }", "limit.output"),
        // The limit is exceeded at the end of the script, and before a successful exit.
        (["--max-output", "2"], "print(\"abc\")", "limit.output"),
        (["--max-output", "2"], "log::warn(\"abc\"); exit(0)", "limit.output"),
        (["--max-string", "1000"], "let s = \"x\"; loop { s += s }", "limit.size"),
        (["--max-call-depth", "5"], "fn f() { f() } f()", "script.stack_overflow"),
    ] {
        let result = agencysh(&[&args[..], &["--endpoint", "none", "-e", code]].concat());
        assert_exit(&result, 1, &format!("error[{kind}]"));
    }
}

#[test]
fn modules_are_imported_from_the_script_folder_or_permitted_folders() {
    let folder = Folder::new();
    let other = Folder::new();
    folder.file("beside.rhai", "export const X = 1;");
    let outside = other.file("outside.rhai", "export const X = 2;");
    let script = folder.file("main.rhai", "import \"beside\" as b; print(b::X);");
    let far = folder.file("far.rhai", format!("import {outside:?} as o; print(o::X);"));
    let root = Folder::new();
    let root = root.path().to_str().unwrap();

    let run = |root: &str, script: &str| agencysh(&["--endpoint", "none", "--fs-root", root, script]);
    assert_eq!(run(root, &script).stdout, "1\n");

    let rejected = run(root, &far);
    assert_contains(&rejected.stderr, "error[permission.files]");
    assert_eq!(run(other.path().to_str().unwrap(), &far).stdout, "2\n");
}

/// Runs a script without a target in a folder.
fn eval_in(folder: &Folder, args: &[&str], code: &str) -> ProgramOutput {
    let mut command = program();
    output_of(
        command
            .current_dir(folder.path())
            .args(args)
            .args(["--endpoint", "none", "-e", code]),
    )
}

#[test]
fn the_cluster_of_a_test_file_has_the_restrictions_of_the_run() {
    let folder = Folder::new();
    let outside = Folder::new();
    let secret = outside.file("secret", "hidden");
    let run = |args: &[&str], options: &str| {
        let text = format!("fn cluster() {{ #{{ agents: 1, {options} }} }} fn test_it() {{}}");
        folder.file("a_test.rhai", text);
        test(&folder, args)
    };
    let assert_denied = |args: &[&str], options: &str, kind: &str| {
        let result = run(args, options);
        assert_eq!(result.code, Some(1), "{options}: {}", result.stdout);
        assert!(result.stdout.contains(kind), "{options}: {}", result.stdout);
    };

    let commands = [
        r#"arangod: "false""#,
        r#"program: "false""#,
        r#"arguments: #{ agent: ["-x"] }"#,
    ];
    for options in commands.into_iter().chain([r#"root: "data""#]) {
        assert_denied(&["--no-exec"], options, "permission.processes");
        assert_denied(
            &["--no-exec", "--backend", "processes"],
            options,
            "permission.processes",
        );
    }
    for options in [r#"backend: "processes""#, "tls: true"] {
        assert_denied(&["--no-exec"], options, "permission.processes");
    }
    for key in ["root", "jwt_secret_file", "output_directory"] {
        let options = format!("backend: \"processes\", {key}: {secret:?}");
        assert_denied(&["--fs-root", "."], &options, "permission.files");
    }

    // The user's own choice of the backend is not restricted.
    for args in [&["--no-exec"][..], &["--no-exec", "--backend", "processes"]] {
        let result = run(args, "dbservers: 0");
        assert_eq!(result.code, Some(0), "{}", result.stdout);
    }
}

#[test]
fn the_runner_does_not_write_through_links_of_a_test() {
    let folder = Folder::new();
    let outside = Folder::new();
    let file = outside.file("file", "unchanged");
    for links in [
        format!(r#"fs::create_dir("out"); fs::symlink({file:?}, "out/last-failed.json")"#),
        format!(r#"fs::remove_file("r.xml"); fs::symlink({file:?}, "r.xml")"#),
        format!(
            r#"fs::remove_dir_all("out", true); fs::symlink({:?}, "out")"#,
            outside.path()
        ),
    ] {
        // A link to a file of another kind would be refused before the test runs.
        let _ = std::fs::remove_file(folder.path().join("r.xml"));
        folder.file("r.xml", "");

        let body = format!("{links}; throw \"planted\";");
        folder.file(
            "a_test.rhai",
            format!("{}fn test_it() {{ {body} }}", crate::support::AGENT),
        );
        let result = test(&folder, &["--fs-root", ".", "--report", "junit=r.xml", "a_test.rhai"]);

        assert_contains(&result.stdout, "]: planted");
        assert_eq!(std::fs::read_to_string(&file).unwrap(), "unchanged", "{links}");
        assert_eq!(std::fs::read_dir(outside.path()).unwrap().count(), 1, "{links}");
    }

    // The last link is still there for a run without restrictions.
    assert_contains(&test(&folder, &["a_test.rhai"]).stderr, "'out' is a symbolic link");
}

#[test]
fn links_in_a_dump_folder_do_not_leave_the_root() {
    let outside = Folder::new();
    let file = outside.file("private.json", r#"{"key": "OUTSIDE"}"#);
    let link = |name: &str| format!("fs::symlink({file:?}, \"d/{name}\");");
    let plan = r#"fs::write("d/agencyPlan_1.json", "{}");"#;
    let open = r#"let d = dump::open("d");"#;
    for steps in [
        format!("{} {open}", link("agencyPlan_1.json")),
        format!("{} {open}", link("manifest.json")),
        format!("{} {open}", link("only.json.gz")),
        format!(
            r#"{plan} {open} fs::remove_file("d/agencyPlan_1.json"); {}"#,
            link("agencyPlan_1.json")
        ),
    ] {
        let code = format!("fs::create_dir(\"d\"); {steps} d.tree()");
        let result = eval_in(&Folder::new(), &["--fs-root", "."], &code);
        assert!(
            result.stderr.contains("error[permission.files]"),
            "{steps}: {}",
            result.stderr
        );
    }

    let folder = Folder::new();
    folder.file("plan.json", r#"{"key": "INSIDE"}"#);
    let code = format!(r#"fs::create_dir("d"); fs::symlink("../plan.json", "d/agencyPlan_1.json"); {open} d.tree()"#);
    let result = eval_in(&folder, &["--fs-root", "."], &code);
    assert!(result.stdout.contains("INSIDE"), "{}", result.stderr);
}

#[test]
fn the_log_of_a_server_cannot_be_replaced_by_a_link() {
    let outside = Folder::new();
    let code = format!(
        r#"let agent = cluster::launch(#{{ agents: 1, root: "data" }}).find("agent1");
        let log = fs::list_tree("data").find(|path| path.ends_with("log") && fs::is_file("data/" + path));
        print(type_of(agent.log_tail(1)));
        fs::remove_file("data/" + log); fs::symlink({:?}, "data/" + log);
        agent.log_tail(1)"#,
        outside.file("private", "OUTSIDE")
    );
    let result = eval_in(&Folder::new(), &["--fs-root", "."], &code);
    assert_eq!(result.stdout, "string\n", "{}", result.stderr);
    assert_contains(&result.stderr, "error[permission.files]");
}

#[cfg(target_os = "linux")]
const MAX_MEMORY: [&str; 2] = ["--max-memory", "40000000"];

#[cfg(target_os = "linux")]
#[test]
fn memory_counts_wherever_it_is_held() {
    use std::io::Write;

    let folder = Folder::new();
    let mut gzip = flate2::write::GzEncoder::new(Vec::new(), flate2::Compression::fast());
    gzip.write_all(&vec![b' '; 1 << 20]).unwrap();
    folder.file("bomb.json.gz", gzip.finish().unwrap().repeat(400));

    for code in [
        "let l = js::list([]); for i in 0..400 { l.push(s + i); }",
        "let f = || 0; for i in 0..400 { let g = f; let t = s + i; f = || [g, t]; }",
        "let l = js::list([]); for i in 0..400 { try { l.push(s + i); } catch {} }",
        "dump::open(\"bomb.json.gz\");",
        "fs::read_gzip(\"bomb.json.gz\");",
        "blob(400000000, 1);",
    ] {
        let result = eval_in(&folder, &MAX_MEMORY, &format!("let s = \"x\".repeat(1000000); {code}"));
        assert!(
            result.stderr.contains("error[limit.memory]"),
            "{code}: {}",
            result.stderr
        );
    }
}

#[cfg(target_os = "linux")]
#[test]
fn freed_memory_does_not_count() {
    // If rounds differ, their strings get other addresses, and so touch other pages.
    for change in ["", "kept.push(blob(100000, 1));", "s.truncate(s.len() - 45000);"] {
        let code = format!(
            r#"let s = "x".repeat(1000000); let kept = [];
            for round in 0..20 {{ {change} let l = js::list([]); for i in 0..25 {{ l.push(s + i); }} }}"#
        );
        let result = eval_in(&Folder::new(), &MAX_MEMORY, &code);
        assert_eq!(result.code, Some(0), "{change}: {}", result.stderr);
    }
}

#[cfg(target_os = "linux")]
#[test]
fn the_former_buffers_of_a_growing_array_do_not_count() {
    let code = "let bytes = blob(); for megabytes in [9, 18, 36] { bytes.pad(megabytes << 20, 1); } \
        sleep(0.01); for i in 0..10000 { bytes[i] = 0; }";
    let result = eval_in(&Folder::new(), &["--max-memory", "55000000"], code);
    assert_eq!(result.code, Some(0), "{}", result.stderr);
}

#[cfg(target_os = "linux")]
#[test]
fn a_test_that_runs_out_of_memory_fails_alone() {
    let folder = Folder::new();
    let start = format!(
        "{}import \"wait\" as wait;
        fn fill(count) {{
            let s = \"x\".repeat(100000); let l = js::list([]); for i in 0..count {{ l.push(s + i); }} l
        }}
        fn meet(own, other) {{ fs::write(own, \"\"); wait::poll(|| fs::exists(other)); }}",
        crate::support::AGENT
    );
    let runaway = r#"fn test_grows() {
            meet("a", "b");
            let s = "x".repeat(100000); let l = js::list([]);
            try { for i in 0..4000 { l.push(s + i); } } catch (error) { meet("full", "done"); throw error; }
        }
        fn test_later() { fill(50); }"#;
    let modest = r#"fn test_meanwhile() {
            let held = fill(120); meet("b", "full"); let more = fill(50); fs::write("done", "");
        }"#;
    folder.file("a_test.rhai", format!("{start}{runaway}"));
    folder.file("b_test.rhai", format!("{start}{modest}"));

    let result = test(&folder, &[&MAX_MEMORY[..], &["--jobs", "2", "--no-dump"]].concat());
    assert_contains(&result.stdout, "error[limit.memory]");
    assert_contains(&result.stdout, "2 passed, 1 failed");
}

/// A folder `box`, and beside it a file whose syntax error would show its text.
fn box_beside_a_secret() -> Folder {
    let folder = Folder::new();
    folder.file("private/b_test.rhai", "password: hunter2");
    folder.file("box/sub/b_test.rhai", "fn test_b() {}");
    folder
}

fn assert_stays_in_box(folder: &Folder, args: &str) {
    let args = format!("--endpoint none --fs-root box {args}");
    let result = output_of(program().current_dir(folder.path()).args(args.split(' ')));
    let output = [result.stdout, result.stderr].concat();
    assert!(
        output.contains("is not allowed") && !output.contains("hunter2"),
        "{args}: {output}"
    );
}

#[test]
fn the_permitted_folders_are_those_at_the_start() {
    let replace = r#"fs::rename("box/sub", "box/old"); fs::symlink("../private", "box/sub");"#;
    let import = r#"let name = "b_test"; import name as b;"#;
    let then = "--javascript.execute box/a.rhai --javascript.execute";
    for args in [
        "run box/sub/own.rhai",
        "test --jobs 1 box",
        &format!("{then} box/sub/b_test.rhai"),
        &format!("--module-path box/sub {then} box/import.rhai"),
        &format!("--temp-dir box/sub {then} box/read.rhai"),
        &format!("--fs-root box/sub {then} box/read.rhai"),
    ] {
        let folder = box_beside_a_secret();
        folder.file("box/a.rhai", replace);
        folder.file("box/a_test.rhai", format!("fn test_a() {{ {replace} }}"));
        folder.file("box/sub/own.rhai", format!("{replace} {import}"));
        folder.file("box/sub/b_test.rhai", format!("fn test_b() {{ {import} }}"));
        folder.file("box/import.rhai", import);
        folder.file("box/read.rhai", r#"print(fs::read("private/b_test.rhai"));"#);
        assert_stays_in_box(&folder, args);
    }
}

#[test]
fn a_link_that_is_found_in_a_folder_does_not_leave_the_root() {
    let folder = box_beside_a_secret();
    std::os::unix::fs::symlink("../private/b_test.rhai", folder.path().join("box/a_test.rhai")).unwrap();
    for args in ["test box", "test --list box", "check box"] {
        assert_stays_in_box(&folder, args);
    }
}

#[test]
fn only_code_is_loaded_from_beyond_the_root() {
    let folder = Folder::new();
    for (name, text) in [
        ("box/own.json", "1"),
        ("helper.js", "module.exports = 2;"),
        ("node_modules/package/data.json", "3"),
        ("login.json", r#"{"auth": "walnut77"}"#),
        ("netrc", "walnut77 is not JavaScript"),
    ] {
        folder.file(name, text);
    }
    std::os::unix::fs::symlink("netrc", folder.path().join("link.js")).unwrap();
    let run = |code: &str| {
        folder.file("a.js", code);
        agencysh_in(
            &folder,
            &["run", "--endpoint=none", "--no-exec", "--fs-root=box", "a.js"],
        )
    };

    let code = "print(require('./box/own.json') + require('./helper') + require('package/data.json'))";
    assert_eq!(run(code).stdout, "6\n");

    for code in [
        "print(require('./login.json'))",
        "require('./netrc')",
        "require('./link')",
        "require('internal').load('netrc')",
        "require('internal').executeScript('throw 1', undefined, 'netrc')",
    ] {
        let output = run(code);
        assert!(
            output.code == Some(1) && !format!("{output:?}").contains("walnut77"),
            "{code}: {output:?}"
        );
    }
}

#[test]
fn a_relative_path_is_not_searched_elsewhere() {
    let folder = Folder::new();
    folder.file("top/settings.js", "print('stranger')");
    for (file, code) in [
        ("top/lib/a.js", "require('./settings')"),
        ("top/lib/b.js", "require('internal').load('settings.js')"),
        ("top/lib/c.rhai", r#"import "./settings" as settings;"#),
    ] {
        folder.file(file, code);
        let output = agencysh_in(&folder, &["run", "--endpoint=none", "--module-path=top", file]);
        assert_eq!((output.code, &*output.stdout), (Some(1), ""), "{code}");
    }
}
