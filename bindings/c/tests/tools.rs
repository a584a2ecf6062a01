//! Tests of the C library that need other programs than a C compiler. They are ignored where those are missing.

#![allow(clippy::unwrap_used, reason = "a test fails by panicking")]

#[path = "programs/library.rs"]
#[allow(dead_code, reason = "shared with the other test program")]
mod library;

use std::process::{Command, ExitCode};

use agencysh_test_support::requirements::{self, Requirement, Test, find_program, tests};
use library::{Program, programs, scripts_of_values, succeed};

static CPP: Requirement = Requirement::new("c++", || find_program("c++").is_some());
static VALGRIND: Requirement = Requirement::new("valgrind", || find_program("valgrind").is_some());

const TESTS: &[Test] = tests! {
    the_header_compiles_as_cpp: [CPP];
    valgrind_finds_nothing: [VALGRIND];
};

fn main() -> ExitCode {
    requirements::run(&[TESTS])
}

fn the_header_compiles_as_cpp() {
    let header = programs().join("../../include/agencysh.h");
    let options = [
        "-std=c++11",
        "-Wall",
        "-Wextra",
        "-Werror",
        "-pedantic",
        "-fsyntax-only",
    ];
    succeed(Command::new("c++").args(options).args(["-x", "c++"]).arg(header));
}

fn valgrind_finds_nothing() {
    // Only one program is run: valgrind is slow, and the sanitizers detect leaks as well.
    let program = Program::of("values");
    let mut command = Command::new("valgrind");
    // valgrind reports hash tables and shared values as possibly lost, as pointers lead into their blocks.
    command.args(["--leak-check=full", "--errors-for-leak-kinds=definite,indirect"]);
    command.args(["--show-leak-kinds=definite,indirect", "--error-exitcode=99", "--quiet"]);
    command
        .arg(program.command().get_program())
        .args(scripts_of_values(&program));
    succeed(&mut command);
}
