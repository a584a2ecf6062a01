//! Options that restrict scripts.

use crate::support::{Folder, agencysh, output_of, program, with_enough_time};

#[test]
fn everything_is_allowed_by_default() {
    let result = agencysh(&["--endpoint", "none", "-e", "env::has(\"PATH\") && fs::exists(\"/\")"]);
    assert_eq!(result.code, Some(0), "{}", result.stderr);
}

#[test]
fn permission_errors_name_the_option() {
    for (args, code, kind, option) in [
        (&["--no-net"][..], "http::get(\"http://127.0.0.1:1/\")", "permission.network", "--net"),
        (
            &["--net", "*.example.org"],
            "http::get(\"http://127.0.0.1:1/\")",
            "permission.network",
            "--net",
        ),
        (&["--no-port-test"], "net::port_free(1)", "permission.ports", "--no-port-test"),
        (&["--env", "HOME"], "env::get(\"PATH\")", "permission.environment", "--env"),
    ] {
        let result = agencysh(&[args, &["--endpoint", "none", "-e", code]].concat());
        assert_eq!(result.code, Some(1), "{code}: {}", result.stderr);
        assert!(result.stderr.contains(&format!("error[{kind}]")), "{}", result.stderr);
        assert!(result.stderr.contains(option), "{}", result.stderr);
    }
}

#[cfg(feature = "emulator")]
#[test]
fn a_read_only_run_writes_nothing() {
    let write = "agency::current().set(\"Test/x\", 1)";
    let result = agencysh(&["--embedded=1", "--read-only", "-e", write]);
    assert_eq!(result.code, Some(1));
    assert!(result.stderr.contains("error[permission.agency_writes]"), "{}", result.stderr);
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
    assert_eq!(result.code, Some(124), "{}", result.stderr);
    assert!(result.stderr.contains("has not returned within 3 s"), "{}", result.stderr);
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
        assert_eq!(result.code, Some(2), "{args:?}: {}", result.stderr);
        assert!(result.stderr.contains(text), "{args:?}: {}", result.stderr);
    }
}

#[test]
fn environment_variables_restrict_scripts() {
    let mut command = program();
    command.env("AGENCYSH_ENV", "HOME,LANG").args([
        "--endpoint",
        "none",
        "-e",
        "env::get(\"PATH\")",
    ]);
    let result = output_of(&mut command);
    assert!(result.stderr.contains("error[permission.environment]"), "{}", result.stderr);
}

#[test]
fn exceeded_limits_exit_with_1() {
    for (args, code, kind) in [
        (["--max-operations", "1000"], "loop {}", "limit.operations"),
        (["--max-output", "1000"], "loop { print(1) }", "limit.output"),
        // at the end of the script, and before a successful exit
        (["--max-output", "2"], "print(\"abc\")", "limit.output"),
        (["--max-output", "2"], "log::warn(\"abc\"); exit(0)", "limit.output"),
        (["--max-string", "1000"], "let s = \"x\"; loop { s += s }", "limit.size"),
        (["--max-call-depth", "5"], "fn f() { f() } f()", "script.stack_overflow"),
    ] {
        let result = agencysh(&[&args[..], &["--endpoint", "none", "-e", code]].concat());
        assert_eq!(result.code, Some(1), "{code}: {}", result.stderr);
        assert!(result.stderr.contains(&format!("error[{kind}]")), "{}", result.stderr);
    }
}

#[test]
fn modules_are_imported_from_the_script_folder_or_permitted_folders() {
    let (folder, other) = (Folder::new(), Folder::new());
    folder.file("beside.rhai", "export const X = 1;");
    let outside = other.file("outside.rhai", "export const X = 2;");
    let script = folder.file("main.rhai", "import \"beside\" as b; print(b::X);");
    let far = folder.file("far.rhai", format!("import {outside:?} as o; print(o::X);"));
    let root = Folder::new();
    let root = root.path().to_str().unwrap();
    let run =
        |root: &str, script: &str| agencysh(&["--endpoint", "none", "--fs-root", root, script]);
    assert_eq!(run(root, &script).stdout, "1\n");
    let rejected = run(root, &far);
    assert!(rejected.stderr.contains("error[permission.files]"), "{}", rejected.stderr);
    assert_eq!(run(other.path().to_str().unwrap(), &far).stdout, "2\n");
}
