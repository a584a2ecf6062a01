//! A recommended command leads to the cluster that was examined.

use serde_json::{Value, json};

use crate::keys::Servers;
use crate::repl::Repl;
use crate::support::{Folder, ProgramOutput, agencysh_in, assert_contains, assert_exit, output_of, program};

const LOCK: &str = "Supervision/Shards/s17";
const FIX: &str = "agencysh doctor --fix lock-stale";

/// A cluster with a stale lock, and the URL of its agent.
fn locked_cluster() -> (Servers, String) {
    let servers = Servers::start(1, 1, 1);
    servers.0.agency().unwrap().set(LOCK, json!("9001")).unwrap();
    let url = servers.0.agent_urls().unwrap().remove(0);
    (servers, url)
}

fn is_locked(servers: &Servers) -> bool {
    servers.run(&["get", LOCK]).code == Some(0)
}

fn run_with_exported(folder: &Folder, endpoint: &str, args: &[impl AsRef<std::ffi::OsStr>]) -> ProgramOutput {
    let mut program = program();
    output_of(
        program
            .current_dir(folder.path())
            .env("AGENCYSH_ENDPOINT", endpoint)
            .args(args),
    )
}

/// The arguments of the command that begins with `start`, as a shell reads them up to the end of the line.
#[track_caller]
fn advised(output: &str, start: &str) -> Vec<String> {
    let begin = output.find(start).unwrap_or_else(|| panic!("no {start}: {output}"));
    let line = output[begin..].lines().next().unwrap();
    shlex::split(line).unwrap().split_off(1)
}

#[test]
fn a_fix_and_its_undo_leave_the_exported_cluster_alone() {
    let (exported, exported_url) = locked_cluster();
    let (examined, url) = locked_cluster();
    let folder = Folder::new();
    let run = |args: &[String]| run_with_exported(&folder, &exported_url, args);

    let status = run_with_exported(&folder, &exported_url, &["status", "--endpoint", &url]);
    let mut fix = advised(&status.stdout, FIX);
    fix.extend(["--yes", "--undo", "the ticket's undo.json"].map(str::to_owned));
    let fixed = run(&fix);
    assert_eq!([is_locked(&examined), is_locked(&exported)], [false, true], "{fixed:?}");

    let undone = run(&advised(&fixed.stderr, "agencysh txn"));
    assert!(is_locked(&examined), "{undone:?}");
}

#[test]
fn the_target_of_a_variable_is_named_in_text_but_not_in_json() {
    let (servers, url) = locked_cluster();
    let folder = Folder::new();

    for args in [&["doctor"][..], &["doctor", "--endpoint", &url]] {
        assert_contains(
            &run_with_exported(&folder, &url, args).stdout,
            &format!("{FIX} --endpoint {url}\n"),
        );
    }
    assert_eq!(servers.json(&["doctor", "--only", "lock-stale"])[0]["next_step"], FIX);
}

#[test]
fn the_route_and_the_files_of_credentials_are_repeated_but_no_secret() {
    let (_servers, url) = locked_cluster();
    let folder = Folder::new();
    folder.file("my secret", "a secret of some length");
    let mapping = format!("agent.example:8531:{}", url.trim_start_matches("http://"));
    let target = [
        "--connect-to",
        &mapping,
        "--jwt-secret-file",
        "my secret",
        "--endpoint",
        "http://agent.example:8531",
    ];

    let output = agencysh_in(&folder, &[&["doctor"], &target[..]].concat());
    assert_eq!(advised(&output.stdout, FIX)[3..], target);

    let output = agencysh_in(&folder, &["doctor", "--jwt-token", "a.b.c", "--endpoint", &url]);
    assert_eq!(advised(&output.stdout, FIX)[3..], ["--endpoint", &url]);
}

#[test]
fn refusals_name_their_cluster_for_commands_and_scripts() {
    let (servers, url) = locked_cluster();
    let end = json!("2999-01-01T00:00:00Z");
    servers.0.agency().unwrap().set("Target/HotBackup/Create", end).unwrap();

    let forced = format!("agencysh maintenance off --force --endpoint {url},");
    assert_exit(&servers.run(&["maintenance", "off", "--yes"]), 1, &forced);
    assert_exit(&servers.run(&["eval", "servers::set_maintenance(false)"]), 1, &forced);

    let listing = format!("`agencysh jobs --endpoint {url}`");
    assert_exit(&servers.run(&["shard", "move", "--abort", "7"]), 2, &listing);
}

#[test]
fn advice_for_a_dump_reads_the_dump_and_changes_no_cluster() {
    let (servers, url) = locked_cluster();
    let folder = Folder::new();
    let dump = folder.path_of("a dump.zip");
    servers.run(&["dump", "--output", &dump]);
    let run = |args: &[&str]| run_with_exported(&folder, &url, args);

    assert_contains(
        &run(&["doctor", "a dump.zip"]).stdout,
        &format!("{FIX} --endpoint URL\n"),
    );
    let unknown = run(&["shards", "a dump.zip", "--at", "0s", "--collection", "none"]);
    assert_exit(&unknown, 2, "`agencysh shards --system --dump 'a dump.zip' --at 0s`");

    let findings: Value =
        serde_json::from_str(&run(&["doctor", &dump, "--only", "lock-stale", "--json"]).stdout).unwrap();
    assert_eq!(findings[0]["next_step"], FIX);
}

#[test]
fn the_prompt_advises_for_its_present_target() {
    let (_first, first_url) = locked_cluster();
    let (_second, url) = locked_cluster();

    let mut repl = Repl::start_with(&["--endpoint", &first_url]);
    repl.run(&format!(":target {url}"));
    assert_contains(
        &repl.run(":doctor --only lock-stale"),
        &format!("{FIX} --endpoint {url}\r\n"),
    );
    repl.leave();
}

#[test]
fn the_question_before_a_change_names_its_target() {
    let (servers, url) = locked_cluster();
    let output = run_with_exported(&Folder::new(), &url, &["doctor", "--fix", "lock-stale"]);
    assert_contains(&output.stderr, &format!("target: --endpoint {url}\nApply this?"));
    assert!(is_locked(&servers));
}

#[test]
fn a_route_from_the_environment_is_announced_and_repeated() {
    let (_servers, url) = locked_cluster();
    let mapping = format!("agent.example:8531:{}", url.trim_start_matches("http://"));
    let endpoint = ["--endpoint", "http://agent.example:8531"];

    let output = output_of(
        program()
            .env("AGENCYSH_CONNECT_TO", &mapping)
            .arg("doctor")
            .args(endpoint),
    );
    assert_contains(&output.stderr, &format!("note: using AGENCYSH_CONNECT_TO={mapping}"));
    assert_eq!(advised(&output.stdout, FIX)[3..5], ["--connect-to", &mapping]);
}
