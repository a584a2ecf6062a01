//! Finds and runs test scripts, and returns the results as data.
//!
//! A test script is a file `*_test.rhai` with functions `test_…`. Each file runs in its own host, with its own cluster
//! unless there is a shared one. Nothing is printed; an [`Observer`] receives the progress.
//!
//! * `discovery`, `selection`, `file_tags`: selection of files and tests
//! * `script`, `requirements`, `cluster_source`, `launch_overrides`: functions of a file, the cluster that it requires, and the one that it gets
//! * `settings`, `cancel`: settings and cancellation of a run
//! * `runner`, `file_run`, `test_execution`, `test_host`: all files, one file, one test, and the host that runs them
//! * `cluster_checks`, `isolation`: crashes, and objects that a file leaves behind
//! * `test_markers`, `failure_dump`: markers in the agency, and dumps of it
//! * `results`, `results_json`: results of a run, also as JSON
//! * `harness`, `harness_options`: test programs for `cargo test`

mod cancel;
mod cluster_checks;
mod cluster_source;
mod discovery;
mod failure_dump;
mod file_run;
mod file_tags;
mod harness;
mod harness_options;
mod isolation;
#[cfg(feature = "emulator")]
mod launch_overrides;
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

pub use cancel::TestRunCancelHandle;
pub use cluster_source::TestTarget;
#[cfg(feature = "cli")]
pub(crate) use discovery::is_ported_suite;
pub use discovery::{DiscoveryError, find_files};
pub use file_tags::FileTags;
pub use harness::Harness;
pub use isolation::{ISOLATION_CHECKS, validate_isolation_check};
#[cfg(feature = "emulator")]
pub use launch_overrides::{IdleClusters, LaunchOverrides};
pub use requirements::ClusterRequirements;
pub use results::{
    Event, Failure, FileResult, Observer, Phase, StopReason, TestResult, TestRun, Verdict,
};
pub use runner::{FileSettings, TestRunner};
pub use script::list_tests;
pub use selection::{Glob, Selection, TestShard};
pub use settings::TestSettings;
