//! Runs test scripts in hosts, and returns the results as data.
//!
//! The runner is the crate `agencysh-testing`. This module gives it hosts and clusters:
//!
//! * `api`: its public types; `commands`: `test` and `init`; `project`: `agencysh.toml`
//! * `runs`, `runner`, `hosts`: a run and its hosts
//! * `cluster_source`, `launch_overrides`: the cluster that a file gets
//! * `services`: tests that a script runs; `recorder`: tests that another framework runs
//! * `harness`, `harness_options`: test programs for `cargo test`

pub(crate) mod api;
mod cluster_source;
#[cfg(feature = "cli")]
#[expect(clippy::disallowed_methods, reason = "a program opens what its user names")]
pub(crate) mod commands;
mod harness;
mod harness_options;
mod hosts;
mod launch_overrides;
pub(crate) mod project;
mod recorder;
mod runner;
mod runs;
pub(super) mod services;
pub(crate) mod unstable;

pub(crate) use agencysh_testing::{
    CheckNameError, Failure, FileResult, FileTags, Glob, KeptCluster, Observer, Selection, StopReason, TestEvent,
    TestResult, TestRun, TestSettings, TestShard, Timeline, Verdict, validate_isolation_check,
};
pub(crate) use cluster_source::TestTarget;
pub use harness::Harness;
pub(crate) use launch_overrides::{IdleClusters, LaunchOverrides};
pub(crate) use runner::TestRunner;
pub use runs::{check_test_run, find_tests, interrupt_running_tests, list_tests, run_tests};

pub(crate) use crate::host::interrupt::TestRunCancelHandle;
