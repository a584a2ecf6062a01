//! `fmt`: the formatter.

use crate::support::{Folder, agencysh, assert_contains, assert_exit, assert_prints, output_of, program};

#[test]
fn files_folders_and_stdin_are_formatted() {
    let folder = Folder::new();
    let script = folder.file("a/b/one.rhai", "if true{\nprint( 1 )\n}");
    folder.file("a/notes.txt", "f( x )");
    let broken = folder.file("broken.rhai", "f(");
    let path = folder.path().join("a");
    let path = path.to_str().unwrap();

    let checked = agencysh(&["fmt", "--check", path]);
    assert_exit(&checked, 1, "one.rhai' is not formatted");

    assert_eq!(agencysh(&["fmt", path]).code, Some(0));
    assert_eq!(std::fs::read_to_string(script).unwrap(), "if true {\n    print(1)\n}\n");
    assert_eq!(agencysh(&["fmt", "--check", path]).code, Some(0));

    let result = output_of(program().arg("fmt").write_stdin("f( 1 )"));
    assert_prints(&result, "f(1)\n");

    let result = agencysh(&["fmt", &broken]);
    assert_exit(&result, 1, "broken.rhai: line 1: no bracket matches");
    assert_eq!(std::fs::read_to_string(broken).unwrap(), "f(");
}

#[test]
fn scripts_of_this_repository_are_formatted() {
    let root = env!("CARGO_MANIFEST_DIR");
    let folders = ["stdlib", "scripts", "examples", "xtask/benches"].map(|folder| format!("{root}/{folder}"));
    let result = agencysh(&["fmt", "--check", &folders[0], &folders[1], &folders[2], &folders[3]]);
    assert_eq!((result.code, &*result.stderr), (Some(0), ""));
}

#[test]
fn devices_and_pipes_in_a_folder_are_not_read() {
    let folder = Folder::new();
    folder.file("a.js", "require('./zero').f();\nrequire('./pipe').f();\n");
    for extension in ["rhai", "js"] {
        let path = |name: &str| folder.path().join(format!("{name}.{extension}"));
        std::os::unix::fs::symlink("/dev/zero", path("zero")).unwrap();
        nix::unistd::mkfifo(&path("pipe"), nix::sys::stat::Mode::S_IRWXU).unwrap();
    }
    let run = |args: &[&str]| output_of(program().current_dir(folder.path()).args(args));

    assert_eq!(run(&["fmt", "--check", "."]).code, Some(0));
    assert_eq!(run(&["test", "."]).code, Some(7));
    let ported = run(&["port", "."]);
    assert_contains(&ported.stdout, "1 file with 2 lines");

    // Files that the user names are read, up to the size limit of scripts.
    let piped = output_of(program().args(["fmt", "--check", "/dev/stdin"]).write_stdin("f( 1 )"));
    assert_contains(&piped.stderr, "is not formatted");
    let endless = run(&["fmt", "zero.rhai"]);
    assert_contains(&endless.stderr, "is longer than");
}

#[test]
fn a_diff_shows_the_changes_and_writes_nothing() {
    let folder = Folder::new();
    let script = folder.file("a.rhai", "let x = 1;\nprint( x );\n");
    folder.file("target/b.rhai", "f( 1 )");
    folder.file("Cargo.toml", "");

    let result = output_of(program().current_dir(folder.path()).args(["fmt", "--diff", "."]));

    let diff = "--- ./a.rhai\n+++ ./a.rhai\n@@ -1,2 +1,2 @@\n let x = 1;\n-print( x );\n+print(x);\n";
    assert_eq!((result.code, result.stdout.as_str()), (Some(1), diff));
    assert_eq!(std::fs::read_to_string(script).unwrap(), "let x = 1;\nprint( x );\n");
}

#[test]
fn a_check_of_nothing_does_not_pass() {
    let result = output_of(program().args(["fmt", "--check"]).write_stdin(""));
    assert_exit(&result, 1, "name files or directories");
}

#[test]
fn other_languages_and_links_that_nobody_has_named_are_left_alone() {
    let folder = Folder::new();
    let [script, javascript] = ["a.rhai", "tree/b.js"].map(|name| folder.file(name, "f( 1 )"));
    let link = folder.path().join("tree/link.rhai");
    std::os::unix::fs::symlink(&script, &link).unwrap();
    let fmt = |path| output_of(program().current_dir(folder.path()).args(["fmt", path]));
    let read = |path| std::fs::read_to_string(path).unwrap();

    assert_contains(&fmt("tree").stderr, "skipped the symbolic link");
    assert_contains(&fmt("tree/b.js").stderr, "is not a Rhai script");
    assert_eq!([read(&script), read(&javascript)], ["f( 1 )"; 2]);

    assert_eq!(fmt("tree/link.rhai").code, Some(0));
    assert_eq!(read(&script), "f(1)\n");
    assert!(link.is_symlink());
}
