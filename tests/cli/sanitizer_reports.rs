//! `agencysh test` with reports of sanitizers. `tests/tools/crashes.rs` has the tests with real ones.

use crate::support::{AGENT, Folder, assert_in_order, test};

#[test]
fn a_report_of_a_child_process_fails_the_test() {
    let folder = Folder::new();
    // The child writes to the file of `log_path="FILE"`, as a sanitizer does.
    let child = r#"file=${TSAN_OPTIONS#*\"}; echo 'SUMMARY: a data race' >"${file%\"}.$$""#;
    folder.file("child.sh", child);
    let tests = r#"
        import "arangosh/test_helper_common" as helper;
        fn test_race() { helper::executeExternalAndWaitWithSanitizer("/bin/sh", ["child.sh"]); }
        fn test_clean() { helper::executeExternalAndWaitWithSanitizer("/bin/sh", ["-c", ":"]); }
    "#;
    folder.file("a_test.rhai", format!("{AGENT}{tests}"));

    let report = test(&folder, &["--backend", "embedded", "--no-dump"]).stdout;
    assert_in_order(&report, &["FAILED", "test_race", "a data race", "ok ", "test_clean"]);
}
