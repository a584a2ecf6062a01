//! Runs the examples in `runbooks.md`. The examples in `keys.md` need jq, so `tests/tools` runs them.

use crate::support::{Folder, agencysh, assert_exit, embedded, output_of, program};
use crate::wait::wait_until;
use crate::walkthrough::run_page;

/// The page in two parts: the first steps, which need a running cluster, and the incidents, which read dumps.
fn runbooks() -> (&'static str, &'static str) {
    let page = include_str!("../../../docs/guides/runbooks.md");
    page.split_once("## The only copy is lost").unwrap()
}

#[test]
fn first_steps_of_the_runbooks_have_the_shown_output() {
    let cluster = embedded(1, 2, 1);
    let endpoint = &cluster.agent_urls().unwrap()[0];
    let folder = Folder::new();
    wait_until("a healthy cluster", || {
        agencysh(&["doctor", "--endpoint", endpoint]).code == Some(0)
    });

    agencysh(&["set", "Supervision/Shards/s417", "9001", "--endpoint", endpoint]);

    let (page, _) = runbooks();
    run_page(&page.replace("http://127.0.0.1:8531", endpoint), &folder, &[]);
}

/// Plays an incident and its remedy, which leave the dumps `INCIDENT.zip` and `INCIDENT-solved.zip` in the folder.
fn play(folder: &Folder, incident: &str) {
    let script = concat!(env!("CARGO_MANIFEST_DIR"), "/scripts/incidents.rhai");
    // A quarter of an hour of heartbeats takes a while without optimization.
    let timeout = std::time::Duration::from_secs(300);
    let run = |args: &[&str]| output_of(program().args(args).current_dir(folder.path()).timeout(timeout));

    let played = run(&["run", "--simulated=3,3,1", "--seed", "1", script, "--", incident, "."]);
    assert_eq!(played.code, Some(0), "{incident}: {played:?}");

    for (dump, code) in [(format!("{incident}.zip"), 5), (format!("{incident}-solved.zip"), 0)] {
        let status = run(&["status", &dump]);
        assert_eq!(status.code, Some(code), "{dump}: {status:?}");
    }
}

#[test]
#[ignore = "run by .ci/run: replays a page"]
fn runbooks_have_the_output_of_their_incidents_and_their_remedies_work() {
    let folder = Folder::new();
    let (_, page) = runbooks();
    let incidents = page
        .lines()
        .filter_map(|line| line.strip_prefix("$ agencysh status ")?.split_once(".zip  #"))
        .map(|(incident, _)| incident);
    assert_eq!(incidents.clone().count(), 6);
    for incident in incidents {
        play(&folder, incident);
    }

    // The last section shows the command of `play`.
    run_page(page.split_once("## Practise an incident").unwrap().0, &folder, &[]);

    // A log is silent without a leader, which must not look like health.
    let dump = folder.path().join("no-quorum.zip");
    for (args, code, note) in [
        (&["status", "--at", "1m"][..], 3, "had no leader"),
        (&["servers", "--at", "20", "--role", "agent"], 5, "agents is not known"),
        (&["can-restart", "DBServer0001", "--at", "1m"], 5, "had no leader"),
        (&["shards"], 0, "has no leader"),
    ] {
        let result = agencysh(&[args, &[dump.to_str().unwrap()]].concat());
        assert_exit(&result, code, note);
    }
}
