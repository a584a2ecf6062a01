//! Finds and runs test scripts, and returns the results as data.
//!
//! A test script is a file with functions `test_…`. Each file runs in its own host, with its own cluster
//! unless there is a shared one. Nothing is printed; an [`Observer`] receives the progress.
//!
//! * `host`: the [`HostFactory`] and its [`ScriptHost`]s, which the program provides
//! * `discovery`, `selection`, `file_tags`: selection of files and tests
//! * `script`, `cases`, `requirements`: the functions of a file, their arguments, and the cluster that it requires
//! * `runner`, `file_run`, `test_execution`, `test_host`: all files, one file, one test, and one call
//! * `deployment`: the kind of servers that the tests run on
//! * `protocols`: `getOptions` and `runSetup` of suites for arangosh
//! * `false_passes`, `expected_failures`: tests that have checked nothing, or are meant to fail
//! * `external_test`: the runner's services for the tests of another framework
//! * `cluster_checks`, `isolation`, `own_changes`, `healing`: what a file or a failed test leaves behind
//! * `timeline`, `cluster_events`, `failure_dump`, `crash_analysis`, `test_markers`: what explains a failure
//! * `settings`, `captured_output`, `results`, `results_json`, `reports`: input and output of a run
//!
//! Start with `runner`. It calls `file_run`, which calls `test_execution`; each reads the state of its caller.

#![cfg_attr(test, allow(clippy::disallowed_methods, reason = "tests prepare files"))]

mod captured_output;
mod cases;
mod cluster_checks;
mod cluster_events;
mod crash_analysis;
mod deployment;
mod discovery;
mod expected_failures;
mod external_test;
mod failure_dump;
mod false_passes;
mod file_run;
mod file_tags;
mod healing;
mod host;
mod isolation;
pub mod kinds;
mod own_changes;
mod protocols;
#[cfg(feature = "reports")]
pub mod reports;
mod requirements;
mod results;
mod results_json;
mod runner;
mod script;
mod selection;
mod settings;
mod test_execution;
mod test_host;
mod test_markers;
mod timeline;

pub use agencysh_syntax::test_file::TEST_PREFIX;
pub use captured_output::CapturedOutput;
pub use cases::function_of_case;
pub use discovery::{DiscoveryError, Exclusion, FoundFiles, SearchSettings, check_found_file, find_files};
pub use external_test::ExternalTest;
pub use file_tags::FileTags;
pub use host::{Completion, HostFactory, HostResult, RequestedServers, ScriptHost, TestCode};
pub use isolation::{CheckNameError, ISOLATION_CHECKS, validate_isolation_check};
pub use requirements::ClusterRequirements;
pub use results::{
    Failure, FileResult, KeptCluster, Observer, Phase, Section, StopReason, TestEvent, TestResult, TestRun, Verdict,
};
pub use runner::Runner;
pub use selection::{Glob, ParseShardError, Selection, TestFilter, TestShard};
pub use settings::TestSettings;
pub use timeline::{EntryKind, FailedElection, SourceLine, TestRequest, Timeline, TimelineEntry};
