//! Runs test scripts in hosts, and returns the results as data.
//!
//! The runner is the crate `agencysh-testing`. This module gives it hosts and clusters:
//!
//! * `runs`, `runner`, `hosts`: a run and its hosts
//! * `cluster_source`, `launch_overrides`: the cluster that a file gets
//! * `services`: tests that a script runs
//! * `harness`, `harness_options`: test programs for `cargo test`

mod cluster_source;
mod harness;
mod harness_options;
pub(super) mod hosts;
mod launch_overrides;
mod runner;
mod runs;
pub(super) mod services;

pub(crate) use agencysh_testing::{
    CheckNameError, Failure, FileResult, FileTags, Glob, KeptCluster, Observer, Selection, StopReason, TestEvent,
    TestResult, TestRun, TestSettings, TestShard, Timeline, Verdict, validate_isolation_check,
};
pub(crate) use cluster_source::TestTarget;
pub use harness::Harness;
pub(crate) use launch_overrides::{IdleClusters, LaunchOverrides};
pub(crate) use runner::TestRunner;
pub use runs::{check_test_run, find_tests, interrupt_running_tests, list_tests, run_tests};

pub(crate) use super::interrupt::TestRunCancelHandle;
