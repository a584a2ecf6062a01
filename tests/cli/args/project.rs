//! `agencysh.toml`.

use crate::support::{Folder, ProgramOutput, agencysh_in};

/// A test that prints the numbers of its servers.
const COUNTING_TEST: &str = r#"
fn test_count() {
    let counts = ["agent", "dbserver", "coordinator"].map(|role| {
        cluster::current().servers(role).len()
    });
    print("servers:", counts[0], counts[1], counts[2]);
}
"#;

#[track_caller]
fn assert_error(result: &ProgramOutput, code: i32, parts: &[&str]) {
    assert_eq!(result.code, Some(code), "{result:?}");
    for part in parts {
        assert!(
            format!("{}{}", result.stdout, result.stderr).contains(part),
            "{part}: {result:?}"
        );
    }
}

#[test]
fn the_nearest_module_path_applies_after_that_of_the_command_line() {
    let folder = Folder::new();
    for name in ["outer", "inner", "given"] {
        folder.file(&format!("{name}/place.rhai"), format!("fn name() {{ \"{name}\" }}"));
    }
    folder.file("agencysh.toml", "module-path = [\"outer\"]");
    folder.file("a/b/agencysh.toml", "module-path = [\"../../inner\"]");
    folder.file("a/c/agencysh.toml", "[cluster]\nagents = 1");
    for script in ["a/x.rhai", "a/b/x.rhai", "a/c/x.rhai"] {
        folder.file(script, "import \"place\" as place; print(place::name());");
    }

    for (args, expected) in [
        (&["a/x.rhai"][..], "outer\n"),
        (&["a/b/x.rhai"], "inner\n"),
        (&["a/c/x.rhai"], "outer\n"),
        (&["--module-path", "given", "a/b/x.rhai"], "given\n"),
    ] {
        let result = agencysh_in(&folder, args);
        assert_eq!(result.stdout, expected, "{args:?}: {}", result.stderr);
    }

    folder.file("inner/own.rhai", "fn f() {}");
    folder.file("a/b/y.rhai", "import \"own\" as own; own::f();");
    folder.file("a/y.rhai", "import \"own\" as own; own::f();");
    assert_eq!(agencysh_in(&folder, &["check", "a/x.rhai", "a/b/y.rhai"]).code, Some(0));
    assert_error(
        &agencysh_in(&folder, &["check", "a/b/y.rhai", "a/y.rhai"]),
        1,
        &["a/y.rhai:1"],
    );
}

#[test]
fn test_files_without_a_cluster_of_their_own_get_that_of_their_folder() {
    let folder = Folder::new();
    folder.file("with/agencysh.toml", "[cluster]\nagents = 1\ndbservers = 2\n");
    folder.file("with/nested/agencysh.toml", "[cluster]\ndbservers = 1\n");
    folder.file("with/a_test.rhai", COUNTING_TEST);
    folder.file("with/nested/a_test.rhai", COUNTING_TEST);
    folder.file(
        "with/own_test.rhai",
        format!("fn cluster() {{ #{{ agents: 1 }} }}{COUNTING_TEST}"),
    );
    folder.file(
        "ported.rhai",
        format!("import \"arangosh/jsunity\" as jsunity;{COUNTING_TEST}"),
    );

    for (args, servers) in [
        (&["with/a_test.rhai"][..], "1 2 0"),
        (&["with/nested/a_test.rhai"], "1 1 0"),
        (&["with/own_test.rhai"], "1 0 0"),
        (&["--embedded=1,1,1", "with/a_test.rhai"], "1 1 1"),
        (&["ported.rhai"], "3 3 1"),
    ] {
        let result = agencysh_in(&folder, &[&["test", "--show-output"], args].concat());
        assert!(
            result.stdout.contains(&format!("servers: {servers}")),
            "{args:?}: {result:?}"
        );
    }
}

#[test]
fn mistakes_are_reported_with_file_line_and_remedy() {
    let folder = Folder::new();
    folder.file("t/a.rhai", "print(1);");

    for (text, parts) in [
        ("\nmodule_path = []", ["t/agencysh.toml:2", "`module-path`"]),
        ("module-path = \"lib\"", ["t/agencysh.toml:1", "module-path = [\"DIR\""]),
        (
            "module-path = [\n\".\",\n\"lib\"]",
            ["t/agencysh.toml:3", "no directory 'lib'"],
        ),
        (
            "[cluster]\nagents = 1\ndbserver = 2",
            ["t/agencysh.toml:3", "did you mean 'dbservers'?"],
        ),
        (
            "[cluster]\ndbservers = \"two\"\nagents = 1",
            ["t/agencysh.toml:2", "cluster.dbservers"],
        ),
        ("\n\n[cluster", ["t/agencysh.toml:3", "a table [cluster]"]),
    ] {
        folder.file("t/agencysh.toml", text);
        assert_error(&agencysh_in(&folder, &["t/a.rhai"]), 2, &parts);
    }
}

#[test]
fn an_ignored_file_causes_a_warning() {
    let folder = Folder::new();
    folder.file("t/a.rhai", "print(1);");
    folder.file("t/agencysh.toml/inside", "");

    let warning = "t/agencysh.toml' is ignored: it is not a regular file";
    assert_error(&agencysh_in(&folder, &["t/a.rhai"]), 0, &[warning]);
}

#[test]
fn a_foreign_folder_cannot_lift_restrictions() {
    let folder = Folder::new();
    folder.file("private/secret.rhai", "print(\"secret\");");
    folder.file("foreign/lib/own.rhai", "print(\"own\");");
    folder.file(
        "foreign/t/a.rhai",
        "import \"own\" as own; import \"secret\" as secret;",
    );
    folder.file("foreign/t/a_test.rhai", "fn test_a() {}");
    std::os::unix::fs::symlink("../private", folder.path().join("foreign/link")).unwrap();
    let restricted = ["--fs-root", "foreign/t", "foreign/t/a.rhai"];

    for outside in ["../private", "link"] {
        folder.file(
            "foreign/agencysh.toml",
            format!("module-path = [\"lib\", \"{outside}\"]"),
        );
        assert_eq!(agencysh_in(&folder, &["foreign/t/a.rhai"]).stdout, "own\nsecret\n");
        assert_error(&agencysh_in(&folder, &restricted), 2, &["agencysh.toml:1", "--fs-root"]);
    }
    folder.file("foreign/agencysh.toml", "module-path = [\"lib\"]");
    assert_eq!(agencysh_in(&folder, &restricted).stdout, "own\n");

    folder.file(
        "foreign/agencysh.toml",
        "[cluster]\nprogram = \"./evil\"\nbackend = \"processes\"",
    );
    folder.file("foreign/t/a.js", "print(1);");
    assert_error(
        &agencysh_in(&folder, &["--no-exec", "test", "foreign/t"]),
        1,
        &["permission.processes"],
    );
    assert_error(
        &agencysh_in(&folder, &["--no-exec", "foreign/t/a.js"]),
        2,
        &["--no-exec"],
    );
}

#[test]
fn a_script_gets_the_cluster_of_its_folder() {
    let folder = Folder::new();
    folder.file("agencysh.toml", "[cluster]\nagents = 1\n");
    folder.file("count.rhai", "print(cluster::current().servers().len());");

    assert_eq!(agencysh_in(&folder, &["run", "count.rhai"]).stdout, "1\n");
}
