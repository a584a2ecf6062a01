//! Programs in C that use the library: a test compiles one of the `.c` files here and runs it.
//!
//! `library` builds them. The tests that need more than a C compiler are in `../tools.rs`.

#![allow(clippy::unwrap_used, reason = "a test fails by panicking")]

mod header;
mod library;
mod panics;

use std::path::{Path, PathBuf};

use agencysh_test_support::markdown::examples;
use library::{Link, Program, SYSTEM_LIBRARIES, programs, scripts_of_values, source, succeed};

/// Defines a test for each program, and lists the programs in `PROGRAMS`. A function may supply the arguments.
macro_rules! program_tests {
    ($($test:ident: $name:literal $(, $arguments:ident)?;)+) => {
        const PROGRAMS: &[&str] = &[$($name),+];

        $(#[test]
        fn $test() {
            let program = Program::of($name);
            let mut command = program.command();
            $(command.args($arguments(&program));)?
            succeed(&mut command);
        })+
    };
}

program_tests! {
    values_come_and_go_as_json: "values", scripts_of_values;
    errors_are_objects: "errors", script_that_throws;
    javascript_uses_the_agency_manager: "javascript", javascript_that_sets_a_key;
    scripts_call_functions_of_the_program: "natives";
    callbacks_run_on_the_thread_of_the_caller_and_children_own_nothing: "caller";
    output_notes_and_log_lines_go_to_functions_of_the_program: "sinks";
    another_thread_interrupts_runs_and_may_outlive_the_host: "interrupt";
    tests_of_scripts_give_results_as_json: "tests", directory_with_tests;
    hosts_run_at_the_same_time_and_one_host_serves_several_threads: "threads";
    null_and_malformed_strings_are_errors: "misuse";
    hosts_leave_no_thread_and_no_file_behind: "leaves_nothing";
    every_failure_is_an_error_everywhere: "verdicts", failing_scripts;
}

fn failing_scripts(program: &Program) -> Vec<String> {
    let table = include_str!("../../../../tests/embedding/verdicts.json");
    let table: Vec<serde_json::Value> = serde_json::from_str(table).unwrap();

    let mut arguments = Vec::new();
    for (number, row) in table.iter().enumerate() {
        let code = row["code"].as_str().unwrap();
        arguments.extend([
            row["kind"].as_str().unwrap().to_owned(),
            code.to_owned(),
            program.file(&format!("{number}.rhai"), code),
            program.file(&format!("{number}_test.rhai"), &format!("fn test_a() {{ {code} }}")),
        ]);
    }
    arguments
}

fn script_that_throws(program: &Program) -> [String; 1] {
    let script = "fn look() {\n    // nothing\n    throw \"no such account\";\n}\nlook();\n";
    [program.file("throws.rhai", script)]
}

fn javascript_that_sets_a_key(program: &Program) -> [String; 1] {
    let script = "global.instanceManager.agencyMgr.set('Plan/Shop', [1, 2].map((n) => n * 2));";
    [program.file("shop.js", script)]
}

fn directory_with_tests(program: &Program) -> [PathBuf; 1] {
    let script = "fn test_right() { print(\"hello\"); }\nfn test_wrong() { throw \"1 is not 2\"; }\n";
    let file = program.file("some_test.rhai", script);
    [Path::new(&file).parent().unwrap().to_owned()]
}

#[test]
fn the_programs_of_the_readme_run_and_the_first_one_with_both_libraries() {
    let readme = std::fs::read_to_string(programs().join("../../README.md")).unwrap();
    assert!(
        readme.contains(&SYSTEM_LIBRARIES.join(" ")),
        "what a static program is linked with"
    );

    let texts = examples(&readme, "c");
    assert_eq!(texts.len(), 2);
    assert_prints(&texts[0], Link::Shared, "x is 42\n");
    assert_prints(&texts[0], Link::Static, "x is 42\n");
    assert_prints(&texts[1], Link::Shared, "1250\n");
}

#[test]
fn the_program_of_the_page_on_embedding_runs() {
    let page = std::fs::read_to_string(programs().join("../../../../docs/guides/embedding.md")).unwrap();
    let texts = examples(&page, "c");
    assert_eq!(texts.len(), 1);
    assert_prints(&texts[0], Link::Shared, "x is 42\n");
}

fn assert_prints(text: &str, link: Link, expected: &str) {
    let folder = tempfile::tempdir().unwrap();
    let source = folder.path().join("program.c");
    std::fs::write(&source, text).unwrap();
    let program = Program::compile(&source, link, &[]);
    assert_eq!(succeed(&mut program.command()), expected, "{link:?}");
}

#[test]
fn sanitizers_find_nothing() {
    let options = ["-fsanitize=address,undefined", "-fno-sanitize-recover=all"];
    for name in ["natives", "misuse", "interrupt", "leaves_nothing", "caller"] {
        succeed(&mut Program::compile(&source(name), Link::Shared, &options).command());
    }
}

#[test]
fn each_program_is_run() {
    for entry in std::fs::read_dir(programs()).unwrap() {
        let path = entry.unwrap().path();
        if path.extension().is_some_and(|extension| extension == "c") {
            let name = path.file_stem().unwrap().to_str().unwrap();
            assert!(PROGRAMS.contains(&name), "no test runs {name}.c");
        }
    }
}
