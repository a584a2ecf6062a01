//! Follows each tutorial in an empty folder, as its reader does.

use crate::support::Folder;
use crate::walkthrough::run_page;

#[test]
#[ignore = "run by .ci/run: replays a page"]
fn first_test_works_as_shown() {
    run_page(
        include_str!("../../../docs/tutorials/first_test.md"),
        &Folder::new(),
        &[],
    );
}

#[test]
#[ignore = "run by .ci/run: replays a page"]
fn port_a_suite_works_as_shown() {
    let page = include_str!("../../../docs/tutorials/port_a_suite.md");
    run_page(page, &Folder::new(), &[]);
}

/// The page is written for a checkout of ArangoDB, for which a small framework with the same layout stands in.
#[test]
#[ignore = "run by .ci/run: replays a page"]
fn port_agency_js_works_as_shown() {
    let folder = Folder::new();
    folder.file(
        "js/client/modules/@arangodb/test-helper.js",
        include_str!("framework/test-helper.js"),
    );
    folder.file("framework.js", include_str!("framework/framework.js"));
    folder.file(
        "js/client/modules/@arangodb/testutils/agency.js",
        include_str!("framework/agency.js"),
    );
    folder.file("tests/js/client/agency/values.js", include_str!("framework/values.js"));
    folder.file(
        "scripts/unittest",
        "#!/bin/sh\nexec build/bin/arangosh --embedded=1 --javascript.startup-directory js run framework.js -- \"$@\"",
    );

    let page = include_str!("../../../docs/tutorials/port_agency_js.md");
    run_page(page, &folder, &[]);
}

#[test]
#[ignore = "run by .ci/run: replays a page"]
fn find_an_outage_works_as_shown() {
    let page = include_str!("../../../docs/tutorials/find_an_outage.md");
    run_page(page, &Folder::new(), &[]);
}

#[test]
#[should_panic(expected = "expected:\n3")]
fn a_page_fails_with_other_output() {
    run_page("```console\n$ echo 2\n3\n```", &Folder::new(), &[]);
}

#[test]
#[should_panic(expected = "exit code of true")]
fn a_page_fails_with_another_exit_code() {
    run_page("```sh\ntrue  # exit code 5\n```", &Folder::new(), &[]);
}

#[test]
#[should_panic(expected = "no command that can run")]
fn a_page_fails_if_all_its_commands_are_skipped() {
    let page = "```sh\nfalse  # needs luck\n# needs more\nfalse\n```";
    run_page(page, &Folder::new(), &[]);
}
