//! The runner's internal API for the bindings, which `crate::unstable` exports.

pub use {
    super::project::with_project_modules,
    super::recorder::{TimelineRecorder, report_to_recorder},
    super::{check_test_run, find_tests, interrupt_running_tests, list_tests, run_tests},
    agencysh_runtime::script::file_kind::classify_file,
    agencysh_testing::{
        FileResult, FileTags, FoundFiles, Glob, Observer, Selection, TestEvent, TestRun, TestSettings, TestShard,
        check_found_file, validate_isolation_check,
    },
};
