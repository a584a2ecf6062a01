//! Runs test scripts in hosts, and returns the results as data.
//!
//! The runner is the crate `agencysh-testing`, whose types are exported here. This module gives it hosts and clusters:
//!
//! * `runner`, `hosts`: a run and its hosts
//! * `cluster_source`, `launch_overrides`: the cluster that a file gets
//! * `services`: tests that a script runs
//! * `harness`, `harness_options`: test programs for `cargo test`

mod cluster_source;
mod harness;
mod harness_options;
mod hosts;
#[cfg(feature = "emulator")]
mod launch_overrides;
mod runner;
pub(super) mod services;

pub use agencysh_testing::{
    CheckNameError, ClusterChange, DiscoveryError, EntryKind, Event, Failure, FileResult, FileTags, Glob, KeptCluster,
    LostResponse, Observer, ParseShardError, Phase, RequestOutcome, Section, Selection, SourceLine, StopReason,
    TestRequest, TestResult, TestRun, TestSettings, TestShard, Timeline, TimelineEntry, Verdict, find_files,
    validate_isolation_check,
};
pub use cluster_source::TestTarget;
pub use harness::Harness;
pub use hosts::list_tests;
#[cfg(feature = "emulator")]
pub use launch_overrides::{IdleClusters, LaunchOverrides};
pub use runner::{FileSettings, TestRunner};

pub use super::interrupt::TestRunCancelHandle;
