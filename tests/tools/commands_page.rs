//! Runs the examples in `docs/guides/keys.md`.

use agencysh::unstable::launch_cluster;
use agencysh_cluster::LaunchOptions;

use crate::machine::JQ;
use crate::program::Folder;
use crate::requirements::{Test, tests};
use crate::walkthrough::run_page;

pub(crate) const TESTS: &[Test] = tests! {
    examples_in_the_documentation_have_the_shown_output: [JQ];
};

fn examples_in_the_documentation_have_the_shown_output() {
    let agency = launch_cluster(LaunchOptions::embedded(1, 0, 0)).unwrap();
    let folder = Folder::new();
    let page = include_str!("../../docs/guides/keys.md");
    let endpoint = &agency.agent_urls().unwrap()[0];
    run_page(page, &folder, &[("AGENCYSH_ENDPOINT", endpoint.as_str())]);
    agency.shutdown().unwrap();
}
