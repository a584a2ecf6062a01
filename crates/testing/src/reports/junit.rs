//! JUnit XML for CI systems.

use agencysh_os::output_file::OutputKind;
pub use quick_junit::SerializeError;
use quick_junit::{NonSuccessKind, Report, TestCase, TestCaseStatus, TestRerun, TestSuite};

use super::{RenderError, failure_text, fit_xml_node, test_text, unsupported_line, valid_xml_chars};
use crate::{Failure, FileResult, Phase, TestResult, TestRun, Verdict};

/// The kind of file that holds this report.
pub const OUTPUT: OutputKind = OutputKind {
    noun: "a JUnit report",
    matches: |start| {
        let root = match start.split_once("?>") {
            Some((_, rest)) if start.starts_with("<?xml") => rest,
            _ => start,
        };
        root.trim_start().starts_with("<testsuite")
    },
};

/// The whole document.
///
/// # Errors
/// The XML writer fails.
pub fn report(run: &TestRun, render: RenderError) -> Result<String, SerializeError> {
    let mut report = Report::new("agencysh");
    report.set_time(run.duration);
    report.add_test_suites(run.files.iter().map(|file| suite(file, render)));
    // The writer removes control characters, but not U+FFFE and U+FFFF.
    report.to_string().map(|text| valid_xml_chars(&text))
}

/// Converts a file to a test suite. JUnit has outcomes only for test cases, so a failure or skip outside of the tests
/// becomes an extra case that is named after its phase.
fn suite(file: &FileResult, render: RenderError) -> TestSuite {
    let name = file.display_name();
    let mut suite = TestSuite::new(name.as_str());
    suite.add_property(("seed", file.seed.to_string().as_str()));
    suite.set_time(file.duration);
    suite.add_test_cases(file.results().map(|test| case(file, test, render)));
    if let Some(reason) = file.skip_reason_without_tests() {
        suite.add_test_case(case(file, &TestResult::skipped(Phase::Load.name(), reason), render));
    }

    for failure in file.failures_outside_tests() {
        let status = failed_status(std::slice::from_ref(failure), failure_text(failure, render));
        let mut case = TestCase::new(failure.phase.name(), status);
        case.set_classname(name.as_str());
        suite.add_test_case(case);
    }

    if !file.output.is_empty() {
        suite.set_system_out(fit_xml_node(&file.output));
    }
    suite
}

/// Converts a test. JUnit has no outcome "unsupported", so that is a skip if the file allows it, and an error
/// otherwise. A flaky test is a success with its earlier failures as reruns.
fn case(file: &FileResult, test: &TestResult, render: RenderError) -> TestCase {
    let mut status = match test.verdict {
        Verdict::Passed | Verdict::Flaky => TestCaseStatus::success(),
        Verdict::Failed => failed_status(&test.failures, test_text(test, render)),
        Verdict::Unsupported if !file.allows_unsupported => TestCaseStatus::non_success(NonSuccessKind::Error),
        Verdict::Unsupported | Verdict::Skipped => TestCaseStatus::skipped(),
    };
    if test.verdict == Verdict::Unsupported {
        status.set_type(test.verdict.name());
        status.set_message(fit_xml_node(&unsupported_line(test)));
        status.set_description(fit_xml_node(&test_text(test, render)));
    }
    if test.verdict == Verdict::Skipped {
        status.set_message(fit_xml_node(test.skip_reason.as_deref().unwrap_or_default()));
    }

    if test.verdict == Verdict::Flaky {
        status.add_reruns(test.failures.iter().map(|failure| {
            let mut rerun = TestRerun::new(kind(failure));
            rerun.set_message(fit_xml_node(&failure.error.message));
            rerun.set_type(fit_xml_node(&failure.error.kind));
            rerun.set_description(fit_xml_node(&failure_text(failure, render)));
            rerun
        }));
    }

    let mut case = TestCase::new(fit_xml_node(&test.name), status);
    case.set_classname(file.display_name());
    case.set_time(test.total_duration());
    if !test.output.is_empty() {
        case.set_system_out(fit_xml_node(&test.output));
    }
    case
}

/// A status has only one message and type, which are taken from the first failure.
fn failed_status(failures: &[Failure], description: String) -> TestCaseStatus {
    let first = failures.first();
    let mut status = TestCaseStatus::non_success(first.map_or(NonSuccessKind::Error, kind));
    if let Some(first) = first {
        status.set_message(fit_xml_node(&first.error.message));
        status.set_type(fit_xml_node(&first.error.kind));
    }
    status.set_description(fit_xml_node(&description));
    status
}

/// JUnit separates failed assertions from errors around the test.
fn kind(failure: &Failure) -> NonSuccessKind {
    match failure.phase {
        Phase::Test | Phase::Check => NonSuccessKind::Failure,
        _ => NonSuccessKind::Error,
    }
}
