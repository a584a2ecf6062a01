//! `replay`: output and exit codes.

use serde_json::json;

use crate::support::{Folder, agencysh, assert_exit};

/// A log with three entries and the resulting tree.
const DUMP: &str = r#"{
    "index": 3, "term": 1,
    "agency": {"arango": {"a": 2, "b": {"c": [1]}}},
    "log": [
        {"_key": "00000000000000000001", "term": 1, "request": {"/arango/a": {"op": "set", "new": 1}}},
        {"_key": "00000000000000000002", "term": 1, "request": {"/arango/a": {"op": "increment"}}},
        {"_key": "00000000000000000003", "term": 1, "request": {"/arango/b/c": {"op": "push", "new": 1}}}
    ]
}"#;

#[test]
fn equal_trees_exit_with_0() {
    let folder = Folder::new();
    let dump = folder.file("dump.json", DUMP);
    for args in [&["replay", &dump][..], &["replay", &dump, "--verify"]] {
        let result = agencysh(args);
        assert_eq!(result.code, Some(0), "{}", result.stderr);
        assert_eq!(result.stdout, "equal: 3 entries applied, up to index 3\n");
    }
}

#[test]
fn differences_are_printed_and_exit_with_5() {
    let folder = Folder::new();
    let edited = DUMP
        .replace("\"a\": 2", "\"a\": 3, \"new\": {}")
        .replace("\"c\": [1]", "");
    let result = agencysh(&["replay", &folder.file("dump.json", edited)]);
    assert_eq!(result.code, Some(5));

    let expected = "\
different  /arango/a: recorded 3, replayed 2
additional /arango/b/c: replayed [1]
missing    /arango/new: recorded {}
3 differences: 3 entries applied, up to index 3
";
    assert_eq!(result.stdout, expected);
}

#[test]
fn unusable_dumps_exit_with_2() {
    let folder = Folder::new();
    let gap = DUMP.replace("00000000000000000002", "00000000000000000004");
    for (name, content) in [
        ("text.json", b"{\"index\": ".as_slice()),
        ("other.json", b"[1, 2]"),
        ("gap.json", gap.as_bytes()),
    ] {
        let result = agencysh(&["replay", &folder.file(name, content)]);
        assert_exit(&result, 2, name);
    }

    assert_eq!(agencysh(&["replay", "/no/such/dump"]).code, Some(2));
}

#[test]
fn a_saved_response_is_current_only_if_its_log_leads_to_its_tree() {
    let folder = Folder::new();
    let tree = |value: u64| json!({"arango": {"n": value}});
    let state = |shown: u64, indexes: &[u64]| {
        let entries = indexes
            .iter()
            .map(|index| json!({"_key": index, "request": {"arango/n": index}}));
        json!({"index": 5, "agency": tree(shown), "log": entries.collect::<Vec<_>>()})
    };
    let compacted = |shown: u64| {
        let mut state = state(shown, &[4, 5]);
        state["compaction"] = json!({"_key": 4, "readDB": [tree(4)]});
        state
    };

    for (response, value, code) in [
        (state(5, &[1, 2, 3, 4, 5]), 5, 0),
        (compacted(5), 5, 0),
        // A follower has sent these. Its log is newer than its tree, but the leader may be further ahead.
        (state(2, &[1, 2, 3, 4, 5]), 5, 3),
        (compacted(4), 5, 3),
        // Any agent may have sent these.
        (state(4, &[1, 2, 4, 5]), 4, 3),
        (state(2, &[1, 2, 4, 5]), 2, 3),
        (state(4, &[4, 5]), 4, 3),
        (compacted(2), 2, 3),
        (json!({"read_db": [tree(2)]}), 2, 3),
    ] {
        let file = folder.file("response.json", response.to_string());
        let result = agencysh(&["get", &file, "n"]);
        assert_eq!(
            (result.stdout, result.code),
            (format!("{value}\n"), Some(code)),
            "{response}"
        );
        assert_eq!(result.stderr.contains("may be stale"), code == 3, "{response}");
    }
}
