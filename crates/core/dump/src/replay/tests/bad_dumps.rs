//! Errors of invalid and incomplete dumps.

use std::ops::ControlFlow;
use std::path::Path;

use agencysh_control::RunControl;
use agencysh_store::json;
use proptest::prelude::*;
use serde_json::{Value as Json, json};

use super::{dump, entry, state};
use crate::replay::{RecordedLog, ReplayError};

fn read_error(file: &Path) -> ReplayError {
    RecordedLog::read(file, None, &RunControl::default()).unwrap_err()
}

#[track_caller]
fn assert_rejected_document(document: &Json, kind: &str, parts: &[&str]) {
    let error = dump(document).and_then(|dump| dump.replay(None)).unwrap_err();
    check(&error, kind, parts);
}

#[track_caller]
fn check(error: &ReplayError, kind: &str, parts: &[&str]) {
    let source = std::error::Error::source(error)
        .map(ToString::to_string)
        .unwrap_or_default();
    let text = format!("{error}: {source}");
    assert_eq!(error.kind(), kind, "{text}");
    for part in [&["made.json"], parts].concat() {
        assert!(text.contains(part), "`{part}` is missing in `{text}`");
    }
}

#[test]
fn a_file_that_cannot_be_read_is_named() {
    let directory = tempfile::tempdir().unwrap();
    let missing = directory.path().join("made.json");
    check(&read_error(&missing), "replay.unreadable", &["cannot be read"]);

    std::fs::create_dir(&missing).unwrap();
    check(&read_error(&missing), "dump.malformed", &["no dump files"]);
}

#[test]
fn invalid_json_is_rejected_with_its_position() {
    let folder = tempfile::tempdir().unwrap();
    let file = folder.path().join("made.json");
    for (text, part) in [
        (b"{\"log\": [\xff]}".to_vec(), "line 1"),
        (Vec::new(), "it is empty"),
        (b"{\"log\": [\n".to_vec(), "line 2"),
        (b"[".repeat(100_000), "Too deep nesting in Array"),
        (b"{\"a\":".repeat(100_000), "Too deep nesting in Object"),
    ] {
        std::fs::write(&file, text).unwrap();
        check(&read_error(&file), "dump.malformed", &[part]);
    }
}

#[test]
fn other_json_is_rejected() {
    for document in [
        json!(null),
        json!(7),
        json!("log"),
        json!([]),
        json!([1]),
        json!({}),
        json!({"a": {}}),
    ] {
        assert_rejected_document(&document, "replay.not_a_dump", &["/_api/agency/state"]);
    }
}

#[test]
fn a_tree_alone_has_no_log_to_replay() {
    for document in [
        json!({"agency": {"arango": {"Plan": {}}}}),
        json!({"result": {"agency": {"arango": {}}}}),
        json!([{"arango": {}}]),
        json!({"result": {"commitIndex": 7, "firstIndex": 0, "readDB": {"arango": {}}}}),
        json!({"agency": {}, "log": []}),
        json!({"agency": {"log": [1]}}),
    ] {
        assert_rejected_document(&document, "replay.no_log", &["no log to replay"]);
    }
}

#[test]
fn parts_of_the_wrong_type_are_named() {
    for (member, value, found) in [
        ("log", json!({}), "an object"),
        ("log", json!(null), "null"),
        ("index", json!("x"), "a string"),
        ("index", json!(-1), "a number"),
        ("index", json!(1.5), "a number"),
        ("term", json!([]), "an array"),
    ] {
        let mut document = state();
        document[member] = value;
        assert_rejected_document(&document, "replay.bad_member", &[&format!("`{member}`"), found]);
    }
}

#[test]
fn elements_of_the_log_that_are_no_entries_are_named() {
    for (element, problem) in [
        (json!(7), "an object, but is a number"),
        (json!(null), "an object, but is null"),
        (json!({"request": {}}), "neither `_key` nor `index`"),
        (json!({"_key": "12x", "request": {}}), "\"12x\""),
        (json!({"_key": "", "request": {}}), "\"\""),
        (
            json!({"_key": "99999999999999999999", "request": {}}),
            "99999999999999999999",
        ),
        (json!({"_key": null, "request": {}}), "null"),
        (json!({"index": -1, "query": {}}), "-1"),
        (json!({"_key": "4"}), "neither `request` nor `query`"),
        (json!({"_key": "4", "request": [{}]}), "but are an array"),
        (json!({"_key": "4", "request": "set"}), "but are a string"),
    ] {
        let mut document = state();
        document["log"].as_array_mut().unwrap().push(element);
        assert_rejected_document(&document, "replay.bad_entry", &["element 4 ", problem]);
    }
}

#[test]
fn a_gap_is_named_by_the_indices_around_it() {
    let mut document = state();
    document["log"].as_array_mut().unwrap().remove(2);
    assert_rejected_document(&document, "replay.gap", &["1 is followed by 3"]);

    // The entries before it can be replayed.
    assert_eq!(dump(&document).unwrap().replay(Some(1)).unwrap().entries, 2);

    let document = json!({
        "compaction": {"_key": "5", "readDB": [{}]},
        "log": [entry(8, &json!({"a": 1}))],
    });
    assert_rejected_document(&document, "replay.gap", &["5 is followed by 8"]);
}

#[test]
fn an_index_inside_a_gap_is_rejected() {
    let between_entries = json!({"log": [entry(1, &json!({})), entry(4, &json!({}))]});
    let after_snapshot = json!({"compaction": {"_key": "1", "readDB": [{}]}, "log": [entry(4, &json!({}))]});

    for document in [between_entries, after_snapshot] {
        let log = dump(&document).unwrap();
        assert_eq!(log.replay(Some(1)).unwrap().index, 1);
        for index in [2, 3] {
            let error = log.replay(Some(index)).unwrap_err();
            check(&error, "replay.gap", &["1 is followed by 4"]);
        }
    }
}

#[test]
fn a_follower_whose_log_lacks_committed_entries_has_no_committed_tree() {
    let mut document = state();
    document["log"].as_array_mut().unwrap().pop();
    let mut log = dump(&document).unwrap();
    log.is_of_leader = Some(false);
    check(&log.committed_tree().unwrap_err(), "replay.out_of_range", &["index 3"]);

    // In a bare response, only the lagging tree shows that it comes from a follower.
    document["agency"] = json!({});
    let log = dump(&document).unwrap();
    check(&log.committed_tree().unwrap_err(), "replay.out_of_range", &["index 3"]);
}

#[test]
fn a_gap_does_not_hide_that_a_tree_lags() {
    let mut document = state();
    document["log"].as_array_mut().unwrap().remove(2);
    assert!(dump(&document).unwrap().committed_tree().is_ok());

    document["agency"] = json!({});
    for commit_index in [2, 3] {
        document["index"] = json!(commit_index);
        let error = dump(&document).unwrap().committed_tree().unwrap_err();
        check(&error, "replay.gap", &["1 is followed by 3"]);
    }
}

#[test]
fn a_log_that_begins_late_needs_a_snapshot() {
    let document = json!({"agency": {}, "log": [entry(7, &json!({"a": 1}))]});
    assert_rejected_document(&document, "replay.no_start", &["begins at entry 7", "compaction"]);
    for (compaction, part) in [
        (json!(7), "`compaction`"),
        (json!({"readDB": [{}]}), "`compaction._key`"),
        (json!({"_key": "6"}), "`compaction.readDB`"),
        (json!({"_key": "6", "readDB": []}), "`compaction.readDB`"),
    ] {
        let mut document = document.clone();
        document["compaction"] = compaction;
        assert_rejected_document(&document, "replay.bad_member", &[part]);
    }
}

#[test]
fn two_entries_with_one_index_are_rejected() {
    let mut document = state();
    document["log"]
        .as_array_mut()
        .unwrap()
        .push(entry(2, &json!({"other": 1})));
    assert_rejected_document(&document, "replay.conflict", &["index 2"]);
}

#[test]
fn an_index_beyond_the_log_is_rejected() {
    let error = dump(&state()).unwrap().replay(Some(4)).unwrap_err();
    check(&error, "replay.out_of_range", &["index 4", "0 to 3"]);

    let last = json!({"_key": u64::MAX.to_string(), "request": {}});
    let document = json!({"log": [entry(1, &json!({})), last]});
    assert_rejected_document(&document, "replay.gap", &[&u64::MAX.to_string()]);
}

#[test]
fn too_deep_trees_are_rejected() {
    let long = "a/".repeat(100_000);
    let nested = format!("{}1{}", "{\"a\":".repeat(120), "}".repeat(120));
    let nested: Json = serde_json::from_str(&nested).unwrap();

    for request in [
        json!({&long: 1}),
        json!({"a": {&long: 1}}),
        json!({"a": {"op": "set", "new": {"b": {&long: 1}}}}),
        json!({"a/".repeat(400): nested.clone()}),
    ] {
        assert_rejected_document(
            &json!({"log": [entry(1, &request)]}),
            "replay.bad_entry",
            &["element 0", "500 levels"],
        );
    }

    let deep = json!({"agency": {}, "log": [entry(1, &json!({"a/".repeat(300): nested}))]});
    let dump = dump(&deep).unwrap();
    assert_eq!(dump.replay(None).unwrap().differences(&dump).unwrap().len(), 1);
}

proptest! {
    #![proptest_config(ProptestConfig::with_cases(300))]

    #[test]
    fn damaged_dumps_never_panic(
        changes in proptest::collection::vec((any::<prop::sample::Index>(), any::<u8>()), 1..6),
        end in any::<prop::sample::Index>(),
    ) {
        let mut text = state().to_string().into_bytes();
        for (position, byte) in changes {
            let position = position.index(text.len());
            text[position] = byte;
        }
        let whole = text.clone();
        text.truncate(end.index(text.len()));
        for text in [text, whole] {
            if let Ok(recorded) = json::parse_lenient(&text, &|| ControlFlow::Continue(()))
                && let Ok(dump) = RecordedLog::from_value("made.json", &recorded)
                && let Ok(replayed) = dump.replay(None)
            {
                let _ = replayed.differences(&dump);
            }
        }
    }
}
