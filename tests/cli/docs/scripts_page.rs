//! Runs the examples in `docs/explanation/scripts.md` and `docs/guides/logs_and_jobs.md`.

use crate::markdown::examples;
use crate::support::{Folder, agencysh, agencysh_in, assert_contains, assert_prints};

const SCRIPTS: &str = include_str!("../../../docs/explanation/scripts.md");

#[test]
fn the_first_script_prints_the_output_in_its_comments() {
    let folder = Folder::new();
    let result = agencysh(&["run", &folder.file("first.rhai", &examples(SCRIPTS, "rhai")[0])]);
    assert_prints(&result, "s1\ntrue\n1\n");
}

#[test]
fn the_error_looks_as_shown() {
    let folder = Folder::new();
    let script = folder.file("first.rhai", &examples(SCRIPTS, "rhai")[0]);
    let result = agencysh(&["run", "--endpoint", "tcp://127.0.0.1:1", &script]);
    let shown = examples(SCRIPTS, "text")[0].replace("127.0.0.1:8531", "127.0.0.1:1");
    assert_eq!(result.stderr.replace(&script, "first.rhai"), shown);
    assert_eq!(result.code, Some(3));
}

#[test]
#[ignore = "run by .ci/run: replays a page"]
fn the_guide_to_logs_and_jobs_runs() {
    let folder = Folder::new();
    let page = include_str!("../../../docs/guides/logs_and_jobs.md");
    let mut blocks = examples(page, "rhai");
    let authentication = folder.file("authentication.rhai", blocks.pop().unwrap());
    let script = folder.file("logs.rhai", blocks.concat());

    let result = agencysh_in(&folder, &["run", &authentication]);
    assert_eq!(result.code, Some(0), "{}", result.stderr);

    let result = agencysh_in(
        &folder,
        &["run", "--simulated=3,4,1", "--seed=1", "--temp-dir=.", &script],
    );
    assert_eq!(result.code, Some(0), "{}", result.stderr);
    assert!(result.stdout.contains(" leads log shop/"), "{}", result.stdout);
}

#[test]
fn an_old_name_leads_to_its_replacement() {
    assert_contains(SCRIPTS, "agencysh doc SYS_DOWNLOAD");
    assert_contains(&agencysh(&["doc", "SYS_DOWNLOAD"]).stdout, "http::request(");
}
