//! Runs tests that need something from the machine, and reports them as ignored where it is missing.
//!
//! Rust's own harness decides at compile time what is ignored, so such a test could only pass or fail there.

use std::path::PathBuf;
use std::process::ExitCode;
use std::sync::OnceLock;

use libtest_mimic::{Arguments, Trial};

/// A program, or a property of the system.
pub struct Requirement {
    name: &'static str,
    probe: fn() -> bool,
    is_met: OnceLock<bool>,
}

impl Requirement {
    pub const fn new(name: &'static str, probe: fn() -> bool) -> Self {
        Self {
            name,
            probe,
            is_met: OnceLock::new(),
        }
    }

    fn is_met(&self) -> bool {
        *self.is_met.get_or_init(self.probe)
    }
}

/// A test function with its requirements; see [`tests`].
pub struct Test {
    pub path: &'static str,
    pub requirements: &'static [&'static Requirement],
    pub run: fn(),
}

/// Builds a table of `Test`s. The compiler reports a function that is not listed as unused.
#[macro_export]
macro_rules! tests {
    ($($function:ident: [$($requirement:ident),+];)+) => {
        &[$(Test {
            path: concat!(module_path!(), "::", stringify!($function)),
            requirements: &[$(&$requirement),+],
            run: $function,
        }),+]
    };
}
pub use crate::tests;

/// Runs the tests that the command line selects.
pub fn run(tables: &[&[Test]]) -> ExitCode {
    let trials = tables.iter().copied().flatten().map(trial).collect();
    libtest_mimic::run(&Arguments::from_args(), trials).exit_code()
}

fn trial(test: &Test) -> Trial {
    // As in Rust's harness, a test's name does not include the name of the test binary.
    let name = test.path.split_once("::").map_or(test.path, |(_, name)| name);

    let missing = test.requirements.iter().filter(|requirement| !requirement.is_met());
    let missing: Vec<_> = missing.map(|requirement| requirement.name).collect();
    if missing.is_empty() {
        let run = test.run;
        return Trial::test(name, move || {
            run();
            Ok(())
        });
    }

    // nextest understands the ignored flag, but not a result of "ignored". With `--include-ignored` the test fails.
    let reason = format!("needs {}", missing.join(", "));
    let failure = reason.clone();
    Trial::test(name, move || Err(failure.into()))
        .with_kind(reason)
        .with_ignored_flag(true)
}

/// Looks for a program in the `PATH`.
pub fn find_program(name: &str) -> Option<PathBuf> {
    let path = std::env::var_os("PATH")?;
    std::env::split_paths(&path)
        .map(|folder| folder.join(name))
        .find(|file| file.is_file())
}
