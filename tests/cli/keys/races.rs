//! The commands that change keys, when another client or a fault gets in between.

use std::os::unix::fs::PermissionsExt;
use std::path::Path;
use std::sync::atomic::{AtomicUsize, Ordering};

use agencysh_client::AgencyClient;
use agencysh_client::http::Request;
use serde_json::json;

use super::{Servers, assert_output};
use crate::server::{MockResponse, MockServer};
use crate::support::{Folder, ProgramOutput, agencysh, with_enough_time};

/// Runs a command, and calls `intervene` before its write with this number. That may respond in the agent's place.
fn run_with_intervention(
    servers: &Servers,
    args: &[&str],
    number: usize,
    intervene: fn(&AgencyClient) -> Option<MockResponse>,
) -> ProgramOutput {
    let cluster = servers.0.clone();
    let writes = AtomicUsize::new(0);
    let relay = MockServer::start(move |request| {
        if request.target.ends_with("/write")
            && writes.fetch_add(1, Ordering::SeqCst) + 1 == number
            && let Some(response) = intervene(&cluster.agency().unwrap())
        {
            return response;
        }
        let forwarded = Request::new(&request.method, &request.target).body(&*request.bytes);
        let response = cluster.send("agent1", forwarded).unwrap();
        crate::server::json(response.status, &String::from_utf8_lossy(&response.body))
    });

    let url = servers.0.find("agent1").unwrap().url;
    let mapping = format!("{url}:{}", relay.url).replace("http://", "");
    agencysh(&[args, &["--endpoint", &url, "--connect-to", &mapping]].concat())
}

fn fill_b(agency: &AgencyClient) -> Option<MockResponse> {
    agency.set("T/b", json!({"theirs": 1})).unwrap();
    None
}

/// Returns an agency, and a folder with three transactions in `batch.json`.
fn start() -> (Servers, Folder) {
    let servers = Servers::start(1, 0, 0);
    servers.0.agency().unwrap().set("T", json!({"a": 0, "b": 0})).unwrap();
    let folder = Folder::new();
    folder.file("batch.json", r#"[[{"T/a": 1}], [{"T/b": 2}], [{"T/a": 3, "T/c": 3}]]"#);
    (servers, folder)
}

#[test]
fn each_transaction_is_guarded_and_what_was_applied_is_undone() {
    for number in [1, 2] {
        let (servers, folder) = start();
        let [batch, undo] = ["batch.json", "undo.json"].map(|name| folder.path_of(name));

        let result = run_with_intervention(&servers, &["txn", &batch, "--undo", &undo], number, fill_b);

        assert_output(&result, 2, "", "would be lost: /arango/T/b/theirs");
        assert_output(&result, 2, "", "1 of the first 1 transactions were applied");
        assert_eq!(servers.json(&["get", "T"]), json!({"a": 1, "b": {"theirs": 1}}));
        assert_eq!(servers.run(&["txn", &undo]).code, Some(0));
        assert_eq!(servers.json(&["get", "T"]), json!({"a": 0, "b": {"theirs": 1}}));
    }
}

#[test]
fn the_undo_restores_what_another_client_has_written_in_between() {
    let (servers, folder) = start();
    let [batch, undo] = ["batch.json", "undo.json"].map(|name| folder.path_of(name));

    let result = run_with_intervention(&servers, &["txn", &batch, "--force", "--undo", &undo], 2, fill_b);

    assert_eq!(result.code, Some(0), "{result:?}");
    assert_eq!(servers.json(&["get", "T"]), json!({"a": 3, "b": 2, "c": 3}));
    assert_eq!(Path::new(&undo).metadata().unwrap().permissions().mode() & 0o077, 0);
    assert_eq!(servers.run(&["txn", &undo]).code, Some(0));
    assert_eq!(servers.json(&["get", "T"]), json!({"a": 0, "b": {"theirs": 1}}));
}

#[test]
fn an_undisturbed_batch_is_undone_as_a_whole_or_not_at_all() {
    let (servers, folder) = start();
    let [batch, undo] = ["batch.json", "undo.json"].map(|name| folder.path_of(name));
    servers.run(&["txn", &batch, "--undo", &undo]);
    servers.run(&["set", "T/b", "7"]);

    assert_eq!(servers.run(&["txn", &undo]).code, Some(6));
    assert_eq!(servers.json(&["get", "T"]), json!({"a": 3, "b": 7, "c": 3}));
}

#[test]
fn a_long_batch_is_checked_beforehand_applied_and_undone() {
    let (servers, folder) = start();
    let undo = folder.path_of("undo.json");
    let mut batch = vec![json!([{"T/a": {"op": "increment"}}]); 120];
    batch.push(json!([{"T": {"a": 120}}]));
    let batch = folder.file("long.json", json!(batch).to_string());

    assert_output(&servers.run(&["txn", &batch]), 2, "", "would be lost: /arango/T/b");
    assert_eq!(servers.run(&["txn", &batch, "--force", "--undo", &undo]).code, Some(0));
    assert_eq!(servers.json(&["get", "T"]), json!({"a": 120}));
    assert_eq!(servers.run(&["txn", &undo]).code, Some(0));
    assert_eq!(servers.json(&["get", "T"]), json!({"a": 0, "b": 0}));
}

#[test]
fn a_batch_with_an_invalid_operation_is_not_begun() {
    let (servers, folder) = start();
    let batch = folder.file("odd.json", r#"[[{"T/a": 1}], [{"T/b": {"op": "odd"}}]]"#);

    assert_output(&servers.run(&["txn", &batch]), 1, "", "is rejected");
    assert_eq!(servers.json(&["get", "T"]), json!({"a": 0, "b": 0}));
}

#[test]
fn a_failure_leaves_an_undo_file_only_if_the_change_may_have_applied() {
    let (servers, folder) = start();
    let undo = folder.path_of("undo.json");
    let args = ["set", "T/b", "1", "--undo", &undo];
    let refuse = |_: &AgencyClient| {
        let error = json!({"error": true, "code": 403, "errorNum": 11, "errorMessage": "forbidden"});
        Some(crate::server::json(403, &error.to_string()))
    };

    for failed in [
        servers.run(&[&args[..], &["--read-only"]].concat()),
        servers.run(&["set", "T/b", r#"{"a/b": 1}"#, "--undo", &undo]),
        run_with_intervention(&servers, &args, 1, refuse),
        run_with_intervention(&servers, &args, 1, fill_b),
    ] {
        assert_ne!(failed.code, Some(0), "{failed:?}");
        assert!(!failed.stderr.contains("usage.undo"), "{failed:?}");
    }
    assert_eq!(folder.path().read_dir().unwrap().count(), 1, "only the batch");

    let lost = run_with_intervention(&servers, &[&args[..], &["--force"]].concat(), 1, |_| {
        Some(MockResponse::RawClose(Vec::new()))
    });
    assert!(lost.stderr.contains("agency.unknown_outcome"), "{lost:?}");
    assert!(std::fs::read_to_string(&undo).unwrap().contains("theirs"));
}

#[test]
fn two_entries_for_one_key_are_refused_before_anything_is_sent() {
    let (servers, folder) = start();
    for (second, message) in [
        (r#"[{"T/b": 1}, {"T/b": {"old": 5}, "T/b": {"old": 0}}]"#, "T/b"),
        (r#"[{"T/b": 1}, {"T/b": {"old": 5, "old": 0}}]"#, "old"),
        (
            r#"[{"T/b": 1}, {"T/b": 5, "/arango/T/b": 0}]"#,
            "two entries for '/arango/T/b'",
        ),
        (r#"[{"T/b": 1, "/arango/T/b": 2}]"#, "two entries for '/arango/T/b'"),
    ] {
        let batch = folder.file("twice.json", format!(r#"[[{{"T/a": 1}}], {second}]"#));
        assert_output(&servers.run(&["txn", &batch]), 2, "", message);
        assert_eq!(servers.json(&["get", "T"]), json!({"a": 0, "b": 0}));
    }

    let script = r#"agency::transact([[#{ "T/a": 1, "T//a/": 2 }]])"#;
    assert_output(&servers.run(&["eval", script]), 1, "", "two entries");
    assert_eq!(servers.run(&["rm", "T/a", "/arango/T/a"]).code, Some(0));
}

#[test]
fn a_stopped_batch_says_how_far_it_has_got_and_can_be_undone() {
    // The agent applies the second transaction, and the response never arrives.
    let lose_response = |agency: &AgencyClient| {
        agency.set("T/b", json!(2)).unwrap();
        Some(MockResponse::Hang)
    };
    let run = |seconds: &str| {
        let (servers, folder) = start();
        let [batch, undo] = ["batch.json", "undo.json"].map(|name| folder.path_of(name));
        let args = ["txn", &batch, "--undo", &undo, "--deadline", seconds];
        (
            run_with_intervention(&servers, &args, 2, lose_response),
            servers,
            folder,
        )
    };
    let (result, servers, folder) = with_enough_time(2.0, run, |(_, servers, _)| servers.json(&["get", "T/b"]) == 2);

    let note = "1 of the first 1 transactions were applied, and transaction 2 may have been applied";
    assert_output(&result, 124, "", note);
    assert_eq!(servers.run(&["txn", &folder.path_of("undo.json")]).code, Some(0));
    assert_eq!(servers.json(&["get", "T"]), json!({"a": 0, "b": 0}));
}
