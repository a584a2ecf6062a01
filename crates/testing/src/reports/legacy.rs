//! Report files of arangosh's test framework.
//!
//! There is a JSON tree of all results, a text file that lists the failures, an XML file for each test file, and two
//! files that say whether the run has succeeded and whether anything has crashed. In the tree, the results of files and
//! tests are stored under their names, right beside fixed keys such as `status`.
//!
//! The files that hold `true` or `false` have no line break, because CI scripts compare them as text.

use std::fmt::Write;
use std::time::Duration;

use serde_json::{Value, json};

use super::{RenderError, failure_text, failures_text, fit_xml_node, unsupported_line, valid_xml_chars};
use crate::kinds;
use crate::{Failure, FileResult, Phase, TestResult, TestRun, Verdict};

/// The file that says whether the run has succeeded. It is the last of [`summary_files`].
pub const VERDICT_FILE: &str = "UNITTEST_RESULT_EXECUTIVE_SUMMARY.json";

/// Name of the test suite with all files.
const SUITE: &str = "agencysh";

/// Names and contents of files that report a crash. They are written first, and remain if the run does not finish.
pub fn initial_files(options: &str) -> [(&'static str, String); 3] {
    [
        (VERDICT_FILE, "false".to_owned()),
        ("UNITTEST_RESULT_CRASHED.json", "true".to_owned()),
        ("testfailures.txt", format!("incomplete test run with: {options}\n")),
    ]
}

/// Names and contents of the files about the whole run. `success` is the verdict of the caller, who may know further
/// reasons for failure, such as a requested test that does not exist.
pub fn summary_files(run: &TestRun, success: bool, render: RenderError) -> [(&'static str, String); 4] {
    let tree = result_tree(run, success, render);
    [
        ("UNITTEST_RESULT.json", format!("{tree:#}\n")),
        ("UNITTEST_RESULT_CRASHED.json", tree["crashed"].to_string()),
        ("testfailures.txt", failures(run, render)),
        (VERDICT_FILE, success.to_string()),
    ]
}

/// Name and text of the XML report of one test file.
pub fn xml_file(file: &FileResult, render: RenderError) -> (String, String) {
    (
        format!("UNITTEST_RESULT_{}.xml", xml_name(file)),
        xml_document(file, render),
    )
}

/// Content of `UNITTEST_RESULT.json`: suite, files, tests.
fn result_tree(run: &TestRun, success: bool, render: RenderError) -> Value {
    let start: Duration = run.files.iter().map(|file| file.start).sum();
    let mut suite = json!({
        "status": success,
        "failed": run.failures(),
        "shutdown": true,
        "startupTime": start.as_secs_f64(),
        "testDuration": run.duration.as_secs_f64(),
        "shutdownTime": 0.0,
    });

    for file in &run.files {
        suite[file.display_name()] = file_tree(file, render);
    }

    let crashes = crashes(run);
    let mut tree = json!({
        "status": success, "crashed": !crashes.is_empty(), (SUITE): suite,
    });

    if !crashes.is_empty() {
        let report = failures_text(crashes, render);
        let all = json!({"status": false, "message": report});
        tree["crashreport"] = report.into();
        tree["crash"] = json!({"status": false, "failed": 1, "crash_report": {"all": all}});
    }

    tree
}

/// Failures caused by crashed servers.
fn crashes(run: &TestRun) -> Vec<&Failure> {
    let failures = run
        .files
        .iter()
        .flat_map(|file| file.tests.iter().flat_map(|test| &test.failures).chain(&file.failures));
    failures
        .filter(|failure| failure.error.kind == kinds::CLUSTER_CRASHED)
        .collect()
}

/// The node of a file in `UNITTEST_RESULT.json`. Its durations are in milliseconds, unlike those of the suite.
fn file_tree(file: &FileResult, render: RenderError) -> Value {
    let suite = file.file.file_stem().unwrap_or_default().to_string_lossy().into_owned();
    let total = |part: fn(&TestResult) -> Duration| millis(file.tests.iter().map(part).sum::<Duration>());
    let failed = file.count(Verdict::Failed) + file.failures_outside_tests().count();
    let mut tree = json!({
        "status": file.succeeded(),
        "failed": failed,
        "total": file.tests.len(),
        "duration": millis(file.duration),
        "suiteName": suite,
        "totalSetUp": total(|test| test.set_up),
        "totalTearDown": total(|test| test.tear_down),
        "setUpAllDuration": {(suite.as_str()): millis(file.set_up_all)},
        "teardownAllDuration": {(suite.as_str()): millis(file.tear_down_all)},
    });
    if file.failures_outside_tests().next().is_some() {
        tree["message"] = failures_text(file.failures_outside_tests(), render).into();
    }
    if let Some(reason) = &file.skip_reason {
        tree["skipped"] = true.into();
        tree["message"] = reason.as_str().into();
    }

    for test in file.results() {
        tree[&test.name] = test_tree(file, test, render);
    }

    let isolation = file
        .failures_outside_tests()
        .find(|failure| failure.phase == Phase::Isolation);
    match isolation {
        Some(failure) => isolation_tree(failure, &tree, failed, render),
        None => tree,
    }
}

/// The node of a file that has left something behind. As in arangosh's framework, this failure replaces the file's
/// usual `tree`, which is only quoted in the message.
fn isolation_tree(failure: &Failure, tree: &Value, failed: usize, render: RenderError) -> Value {
    let check = failure
        .error
        .context
        .get("check")
        .and_then(Value::as_str)
        .unwrap_or("all");
    let message = format!("{}\noriginal result:\n{tree:#}", failure_text(failure, render));
    json!({
        "status": false,
        "failed": failed,
        (format!("SUT-checker \"{check}\"")): {"status": false, "message": message},
    })
}

fn test_tree(file: &FileResult, test: &TestResult, render: RenderError) -> Value {
    let mut tree = json!({"status": file.accepts(test.verdict)});
    if let Some(reason) = &test.skip_reason {
        tree["skipped"] = true.into();
        tree["message"] = reason.as_str().into();
    }

    tree["duration"] = millis(test.duration);
    tree["setUpDuration"] = millis(test.set_up);
    tree["tearDownDuration"] = millis(test.tear_down);
    if test.verdict == Verdict::Failed {
        tree["message"] = failures_text(&test.failures, render).into();
    }
    if test.verdict == Verdict::Unsupported {
        tree["unsupported"] = json!(test.unsupported);
        tree["skipped"] = file.allows_unsupported.into();
        tree["message"] = unsupported_text(test, render).into();
    }

    let mut kinds = test.failures.iter().map(|failure| failure.error.kind.as_str());
    if kinds.any(|kind| matches!(kind, kinds::TEST_TIMEOUT | kinds::TEST_DEADLINE)) {
        tree["timeout"] = true.into();
    }
    tree
}

/// The features that an unsupported test needs, and its failures.
fn unsupported_text(test: &TestResult, render: RenderError) -> String {
    let text = format!("{}\n{}", unsupported_line(test), failures_text(&test.failures, render));
    text.trim_end().to_owned()
}

/// The unsupported tests and phases that keep a file from succeeding.
fn rejected_unsupported(file: &FileResult) -> impl Iterator<Item = &TestResult> {
    file.results()
        .filter(|test| test.verdict == Verdict::Unsupported && !file.allows_unsupported)
}

/// The files that have not succeeded, with the responsible tests and their messages.
fn failures(run: &TestRun, render: RenderError) -> String {
    let mut text = String::new();
    for file in run.files.iter().filter(|file| !file.succeeded()) {
        text += &format!("* {SUITE}: {}\n", file.display_name());
        for test in file.tests.iter().filter(|test| test.verdict == Verdict::Failed) {
            text += &format!(
                "  - \"{}\" failed: {}\n",
                test.name,
                failures_text(&test.failures, render)
            );
        }
        for test in rejected_unsupported(file) {
            text += &format!("  - \"{}\" is {}\n", test.name, unsupported_text(test, render));
        }
        for failure in file.failures_outside_tests() {
            text += &format!("  - {} failed: {}\n", failure.phase, failure_text(failure, render));
        }
        text += &format!("  seed: {}\n", file.seed);
    }

    text
}

fn millis(duration: Duration) -> Value {
    u64::try_from(duration.as_millis()).unwrap_or(u64::MAX).into()
}

/// The part of the file name after `UNITTEST_RESULT_`.
fn xml_name(file: &FileResult) -> String {
    let path = file.display_name();
    let path = path.trim_start_matches(['.', '/', '\\']).replace(['/', '\\', ' '], "_");
    format!("{}{path}", prefix(file))
}

/// Prefix of names: cluster or not, Community Edition, and the suite.
fn prefix(file: &FileResult) -> String {
    let cluster = if file.has_members { "CL_" } else { "" };
    format!("{cluster}CE_{SUITE}__")
}

/// The `<testsuite>` of a file. It always has at least one test case, if only a placeholder.
fn xml_document(file: &FileResult, render: RenderError) -> String {
    let file_failures: Vec<String> = file
        .failures_outside_tests()
        .map(|failure| failure_text(failure, render))
        .collect();

    let failures = file.count(Verdict::Failed);
    // The failures outside of tests count as one more test case.
    let extra_cases = if file_failures.is_empty() { 0 } else { 1 };
    let tests = file.results().count() + extra_cases;
    let mut text = format!(
        "<?xml version=\"1.0\" encoding=\"UTF-8\"?>\n\
         <testsuite errors=\"{}\" failures=\"{failures}\" tests=\"{}\" name=\"{}\" time=\"{}\">\n",
        extra_cases + rejected_unsupported(file).count(),
        tests.max(1),
        escape_attribute(&xml_name(file)),
        file.duration.as_secs_f64(),
    );

    let prefix = prefix(file);
    if !file_failures.is_empty() {
        let title = format!("{prefix}whole testsuite {} failed", file.display_name());
        text += &failed_case(&title, file.duration.as_secs_f64(), &file_failures.join("\n"));
    } else if tests == 0 {
        let title = format!("{prefix}all_tests_in_{}", file.display_name());
        let _ = writeln!(text, "<testcase name=\"{}\"/>", escape_attribute(&title));
    }

    for test in file.results() {
        text += &case(file, test, render);
    }
    text + "</testsuite>\n"
}

fn case(file: &FileResult, test: &TestResult, render: RenderError) -> String {
    let title = format!("{}{}", prefix(file), test.name);
    let time = test.duration.as_secs_f64();
    match test.verdict {
        Verdict::Failed => failed_case(&title, time, &failures_text(&test.failures, render)),
        Verdict::Unsupported => {
            let element = if file.allows_unsupported { "skipped" } else { "error" };
            format!(
                "<testcase name=\"{}\" time=\"{time}\"><{element}><![CDATA[{}]]></{element}></testcase>\n",
                escape_attribute(&title),
                cdata(&unsupported_text(test, render))
            )
        }
        Verdict::Skipped => {
            format!(
                "<testcase name=\"{}\"><skipped/></testcase>\n",
                escape_attribute(&title)
            )
        }
        Verdict::Passed | Verdict::Flaky => {
            format!("<testcase name=\"{}\" time=\"{time}\"/>\n", escape_attribute(&title))
        }
    }
}

fn failed_case(title: &str, time: f64, failure: &str) -> String {
    format!(
        "<testcase name=\"{}\" time=\"{time}\"><failure><![CDATA[{}]]></failure></testcase>\n",
        escape_attribute(title),
        cdata(failure)
    )
}

fn escape_attribute(text: &str) -> String {
    let text = valid_xml_chars(&fit_xml_node(text))
        .replace('&', "&amp;")
        .replace('<', "&lt;")
        .replace('>', "&gt;");
    text.replace('"', "&quot;").replace('\n', "&#10;").replace('\t', "&#9;")
}

/// Escapes a string for a CDATA section by splitting the end marker between two sections.
fn cdata(text: &str) -> String {
    valid_xml_chars(&fit_xml_node(text)).replace("]]>", "]]]]><![CDATA[>")
}

#[cfg(test)]
mod tests {
    use super::*;

    /// Spec: MF7
    #[test]
    fn characters_that_xml_forbids_are_escaped() {
        assert_eq!(cdata("a]]>b\u{1}"), "a]]]]><![CDATA[>b\u{fffd}");
        assert_eq!(
            escape_attribute("<a \"b\" & c>\n"),
            "&lt;a &quot;b&quot; &amp; c&gt;&#10;"
        );
    }

    #[test]
    fn no_node_exceeds_a_megabyte_after_escaping() {
        assert_eq!(cdata(&"x".repeat(1_000_000)).len(), 1_000_000);

        for piece in ["x", "\"", "]]>", "\u{1}", "字"] {
            let text = format!("first{}last", piece.repeat(1_000_000));
            for node in [cdata(&text), escape_attribute(&text)] {
                assert!(node.len() <= 1_000_000, "{piece}: {}", node.len());
                assert!(node.starts_with("first") && node.ends_with("last"), "{piece}");
            }
        }
    }
}
