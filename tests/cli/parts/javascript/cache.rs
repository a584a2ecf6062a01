//! The translations of modules that the program keeps on disk.

use std::fs;
use std::os::unix::fs::MetadataExt;
use std::path::PathBuf;

use assert_cmd::Command;

use crate::support::{Folder, ProgramOutput, assert_contains, assert_prints, output_of, program};

const CACHE: &str = "cache/agencysh/translations";

fn project(module: &str) -> Folder {
    let folder = Folder::new();
    folder.file("main.js", "print(require('./lib').f());");
    folder.file("lib.js", module);
    folder
}

fn run(folder: &Folder, options: &[&str]) -> ProgramOutput {
    run_with_cache(folder, program().args(options).args(["--endpoint", "none", "main.js"]))
}

fn run_with_cache(folder: &Folder, command: &mut Command) -> ProgramOutput {
    command
        .env_remove("AGENCYSH_NO_CACHE")
        .env("XDG_CACHE_HOME", folder.path().join("cache"));
    output_of(command.current_dir(folder.path()))
}

fn only_entry(folder: &Folder) -> PathBuf {
    let mut entries: Vec<_> = fs::read_dir(folder.path().join(CACHE)).unwrap().collect();
    assert_eq!(entries.len(), 1);
    entries.remove(0).unwrap().path()
}

#[test]
fn a_kept_module_has_the_same_functions_and_errors() {
    let folder = project("\r\nexports.f = function g(a) {\r\n  print(g.name, g.length, `${g}`);\r\n  a.b;\r\n};");
    let first = run(&folder, &[]);
    assert_contains(&first.stdout, "g 1 function g(a) {\n  print(");
    assert_contains(&first.stderr, "lib.js:4");
    let written = only_entry(&folder).metadata().unwrap();
    assert_eq!(written.mode() & 0o777, 0o600);

    let second = run(&folder, &[]);
    assert_eq!((second.stdout, second.stderr), (first.stdout, first.stderr));
    // A new translation would have replaced the file.
    assert_eq!(only_entry(&folder).metadata().unwrap().ino(), written.ino());
}

#[test]
fn a_changed_module_is_translated_again() {
    let folder = project("exports.f = () => 1;");
    assert_prints(&run(&folder, &[]), "1\n");
    folder.file("lib.js", "exports.f = () => 2;");
    assert_prints(&run(&folder, &[]), "2\n");
}

#[test]
fn a_module_that_was_missing_is_found_once_it_exists() {
    let folder = project("const other = require('other'); exports.f = () => other.value;");
    assert_ne!(run(&folder, &[]).code, Some(0));
    only_entry(&folder);

    folder.file("node_modules/other.js", "exports.value = 3;");
    assert_prints(&run(&folder, &[]), "3\n");
}

#[test]
fn a_damaged_entry_is_replaced() {
    let folder = project("exports.f = () => 'right';");
    assert_prints(&run(&folder, &[]), "right\n");
    let entry = only_entry(&folder);
    let content = fs::read_to_string(&entry).unwrap();
    assert_contains(&content, "right");

    for damaged in [
        content.replace("right", "wrong"),
        content[..100].to_owned(),
        String::new(),
    ] {
        fs::write(&entry, &damaged).unwrap();
        assert_prints(&run(&folder, &[]), "right\n");
        assert_ne!(fs::read_to_string(&entry).unwrap(), damaged);
    }
}

#[test]
fn a_restricted_run_has_no_cache() {
    let folder = project("exports.f = () => 1;");
    for option in ["--no-exec", "--no-net", "--read-only", "--fs-root=."] {
        assert_prints(&run(&folder, &[option]), "1\n");
        assert!(!folder.path().join("cache").exists(), "{option}");
    }
}

#[test]
fn the_defaults_of_arangosh_are_no_restriction() {
    let folder = project("exports.f = () => 1;");
    let mut command = Command::new(folder.install_program("bin/arangosh"));
    command.args(["--server.endpoint", "none", "--javascript.execute", "main.js"]);
    command.env("HOME", folder.path());
    assert_prints(&run_with_cache(&folder, &mut command), "1\n");
    only_entry(&folder);
}

#[test]
fn a_run_needs_no_cache() {
    let folder = project("exports.f = () => 1;");
    folder.file("cache", "not a directory");
    let result = run(&folder, &[]);
    assert_prints(&result, "1\n");
    assert_eq!(result.stderr, "");
}
