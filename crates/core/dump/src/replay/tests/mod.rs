//! Replays of small dumps. `tests/cli/parts/operator/recordings.rs` replays those of real agencies.

mod bad_dumps;
mod shapes;

use serde_json::{Value as Json, json};

use super::{RecordedLog, ReplayError, ReplayResult};

fn dump(document: &Json) -> Result<RecordedLog, ReplayError> {
    RecordedLog::from_value("made.json", &document.clone().into())
}

#[track_caller]
fn replayed(document: &Json, at: Option<u64>) -> (RecordedLog, ReplayResult) {
    let dump = dump(document).unwrap();
    let replayed = dump.replay(at).unwrap();
    (dump, replayed)
}

/// A log entry in the format of ArangoDB 3.6 and later.
fn entry(index: u64, request: &Json) -> Json {
    json!({
        "_key": format!("{index:020}"), "_rev": "_d05kLIu---", "term": 1, "clientId": "",
        "timestamp": "2022-03-09 13:37:34 UTC", "request": request,
    })
}

/// A state with three entries after the sentinel.
fn state() -> Json {
    json!({
        "index": 3, "term": 1,
        "agency": {"a": {"b": 2}, "list": ["x"], ".hidden": true},
        "log": [
            {"_key": "00000000000000000000", "term": 0, "clientId": "", "request": {}},
            entry(1, &json!({".hidden": true, "/a/b": {"op": "increment"}})),
            entry(2, &json!({"list": {"op": "push", "new": "x"}, "z": {"op": "observe", "url": "u"}})),
            entry(3, &json!({"a/b": {"op": "increment", "step": 1}})),
        ],
    })
}

fn tree(replayed: &ReplayResult) -> Json {
    replayed.store.root().into()
}
