//! Development tools for agencysh: `cargo xtask --help` lists them.
//!
//! Each task is a function of a module, and runs in the root of the repository. `workspace` and `cluster` have what
//! several tasks need.

#![allow(clippy::print_stdout, clippy::print_stderr, reason = "a command-line tool")]

mod api;
mod bench;
mod book;
mod cluster;
mod compatibility;
mod conformance;
mod crates;
mod features;
mod layers;
mod layout;
mod links;
mod package;
mod python;
mod real;
mod release_notes;
mod upstream;
mod vscode;
mod width;
mod workspace;

use std::env;
use std::ffi::OsString;
use std::os::unix::process::CommandExt;
use std::process::{Command, ExitCode};

use anyhow::{Context, Result};
use clap::Parser;

/// Prefixes of the variables with which `cargo run` describes this package.
const PACKAGE_VARIABLE_PREFIXES: [&str; 2] = ["CARGO_PKG_", "CARGO_MANIFEST_"];

/// Development tools for agencysh
#[derive(Parser)]
#[command(bin_name = "cargo xtask")]
enum Task {
    /// Lint and test the library without features, and check that the host does not depend on its parts
    Core,
    /// Lint the library with combinations of features
    Features,
    /// Build the documentation, and compare the public signatures with tests/embedding/api.txt
    ///
    /// With SNAPSHOTS=overwrite, it updates that file.
    Api,
    /// Build and test the Python package in a virtual environment
    ///
    /// Needs Python 3.9 or newer and PyPI.
    Python(python::Options),
    /// Build the binary packages, and test each one without a Rust toolchain
    ///
    /// On Linux it needs a C compiler, glibc 2.34 or newer with its static library, and bubblewrap. On macOS it makes
    /// only the program and the wheel.
    Package(package::Options),
    /// Package the crates as for a registry, and run the embedding example in a new crate that depends on them
    ///
    /// Needs crates.io, and publishes nothing. The packages are in target/package.
    Crates,
    /// Check the version of the crates, and print its section of the changelog
    ReleaseNotes(release_notes::Options),
    /// Pack the extension for Visual Studio Code
    ///
    /// Needs Node.js 20 or newer with npm.
    Vscode(vscode::Options),
    /// Run python-arango and arangojs against an emulated cluster
    ///
    /// Needs python3, node, npm, git, PyPI, the npm registry and GitHub.
    Compatibility(compatibility::Options),
    /// Run the tour, the scenarios, the standard library's tests and a workload with incidents on real servers
    ///
    /// The workload reads and writes each collection, and compares `status`, `shards` and `can-restart` with the
    /// result. Its dumps, and those of failed tests, are in target/real.
    Real(real::Options),
    /// Port and run ArangoDB's own tests from a checkout, and run its `scripts/unittest` with agencysh as arangosh
    ///
    /// The maintenance tasks need Node.js. The translations and logs are in target/upstream.
    Upstream(upstream::Options),
    /// Print the statements of the specifications with their tests
    Conformance,
    /// List the lines that are longer than 120 columns
    Width,
    /// Check the relative links of all Markdown files, and that the book has every page of docs/
    Links,
    /// Build the book from docs/ into target/book
    ///
    /// Needs mdBook 0.5.
    Book,
    /// Measure the program, and print the figures for docs/explanation/performance.md
    ///
    /// Takes about ten minutes after the build. The peers are arangosh, Python, curl and etcd, if they are
    /// installed.
    Bench(bench::Options),
}

fn main() -> ExitCode {
    if let Err(error) = run() {
        eprintln!("error: {error:#}");
        return ExitCode::FAILURE;
    }
    ExitCode::SUCCESS
}

fn run() -> Result<()> {
    restart_without_package_variables()?;

    // Parse before changing the directory, since paths in arguments are relative to the caller's.
    let task = Task::parse();
    #[allow(clippy::disallowed_methods, reason = "a program owns its working directory")]
    env::set_current_dir(workspace::root())?;

    match task {
        Task::Api => api::run(),
        Task::Core => features::check_core(),
        Task::Features => features::check_combinations(),
        Task::Python(options) => python::run(&options),
        Task::Package(options) => package::run(&options),
        Task::Crates => crates::run(),
        Task::ReleaseNotes(options) => release_notes::run(&options),
        Task::Vscode(options) => vscode::run(&options),
        Task::Compatibility(options) => compatibility::run(&options),
        Task::Real(options) => real::run(&options),
        Task::Upstream(options) => upstream::run(&options),
        Task::Conformance => conformance::run(),
        Task::Width => width::run(),
        Task::Links => links::run(),
        Task::Book => book::run(),
        Task::Bench(options) => bench::run(&options),
    }
}

/// Replaces this process with one that lacks the variables of `cargo run`; returns if there are none.
///
/// Build scripts such as that of `ring` watch these variables. If a nested Cargo inherited them, it would rebuild
/// those crates and all that depend on them, and so would the next build outside a task. Removing them in place would
/// need `unsafe`.
fn restart_without_package_variables() -> Result<()> {
    let names: Vec<OsString> = env::vars_os()
        .map(|(name, _)| name)
        .filter(is_package_variable)
        .collect();
    if names.is_empty() {
        return Ok(());
    }

    let mut command = Command::new(env::current_exe()?);
    command.args(env::args_os().skip(1));
    for name in names {
        command.env_remove(name);
    }

    Err(command.exec()).context("cannot restart xtask")
}

fn is_package_variable(name: &OsString) -> bool {
    let name = name.to_string_lossy();
    PACKAGE_VARIABLE_PREFIXES.iter().any(|prefix| name.starts_with(prefix))
}
