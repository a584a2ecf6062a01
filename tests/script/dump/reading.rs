//! Reading dumps, including those of other programs.

use std::io::Write;
use std::ops::ControlFlow;
use std::path::Path;

use agencysh_client::ClientAuth;
use agencysh_dump::{Dump, DumpFormat, DumpOptions, dump_log_entries};
use agencysh_store::{Value, diff_trees, json};
use serde_json::Value as Json;

use crate::dump::support::{agent, client, mock_agent, options, take};

fn keep_going() -> ControlFlow<()> {
    ControlFlow::Continue(())
}

fn open(path: &Path) -> Dump {
    Dump::open(path, &keep_going).unwrap()
}

fn open_error_kind(path: &Path) -> &'static str {
    Dump::open(path, &keep_going).unwrap_err().kind()
}

fn parsed(text: &str) -> Value {
    json::parse_lenient(text.as_bytes(), &keep_going).unwrap()
}

fn json_text(value: Option<&Value>) -> Option<String> {
    value.map(|value| Json::from(value).to_string())
}

const STATE: &str = r#"{"index":1,"term":2,"agency":{"arango":{"a":1}},
    "log":[{"_key":"00000000000000000001","term":2,"clientId":"me","timestamp":"2026-11-28 10:00:00 UTC",
            "request":{"/arango/a":{"op":"set","new":1}}}]}"#;

fn default_tree(dump: &Dump) -> Json {
    dump.tree(None, &keep_going).unwrap().0.into()
}

#[test]
fn all_dump_formats_are_read() {
    let leader = mock_agent(
        r#"{"leaderId":"A","configuration":{"id":"A"}}"#,
        STATE,
        r#"{"arango":{"a":1}}"#,
    );
    let follower = mock_agent(
        r#"{"leaderId":"A","configuration":{"id":"B"}}"#,
        &STATE.replace(r#""new":1"#, r#""new":0"#),
        "{}",
    );
    let client = client(&leader.url, ClientAuth::None);
    let agents = [
        agent("one", Some(11), &follower.url),
        agent("two", Some(22), &leader.url),
    ];
    let folder = tempfile::tempdir().unwrap();

    for format in [DumpFormat::Zip, DumpFormat::Gzip, DumpFormat::Folder] {
        let options = DumpOptions {
            format,
            number: Some(3),
            ..options(folder.path())
        };
        let taken = take(&client, &agents, &options).unwrap();
        let dump = open(&taken.archive);
        assert_eq!(dump.manifest().unwrap(), &taken.manifest);

        let names: Vec<&str> = dump.agents().iter().map(|agent| &*agent.name).collect();
        assert_eq!(names, ["one", "two"]);
        assert_eq!(dump.agent(None).unwrap().name, "two");

        for agent in ["one", "B", "11", &follower.url] {
            let (tree, _) = dump.tree(Some(agent), &keep_going).unwrap();
            assert_eq!(
                Json::from(&tree),
                serde_json::json!({ "arango": { "a": 0 } }),
                "{agent}"
            );
        }

        assert_eq!(default_tree(&dump), serde_json::json!({ "arango": { "a": 1 } }));
        assert_eq!(
            dump.log(Some("one"), &keep_going)
                .unwrap()
                .as_array()
                .map(<[Value]>::len),
            Some(1)
        );

        let config = dump.config(None, &keep_going).map(Json::from).unwrap();
        assert_eq!(config["configuration"]["id"], "A");

        let error = dump.tree(Some("three"), &keep_going).unwrap_err();
        assert_eq!(error.kind(), "agency.unknown_agent");
        assert!(error.to_string().contains("one, two"), "{error}");
    }
}

#[test]
fn dumps_without_a_manifest_are_read() {
    let folder = tempfile::tempdir().unwrap();
    let write = |name: &str, text: &str| std::fs::write(folder.path().join(name), text).unwrap();
    write("agencyConfig_7.json", r#"{"leaderId":"B","configuration":{"id":"A"}}"#);
    write("agencyPlan_7.json", r#"[{"arango":{"a":7}}]"#);
    write("agencyConfig_8.json", r#"{"leaderId":"B","configuration":{"id":"B"}}"#);
    write("agencyPlan_8.json", r#"[{"arango":{"a":8}}]"#);
    write("agencyState_9.json", "no JSON");

    let dump = open(folder.path());
    assert!(dump.manifest().is_none());
    assert_eq!(dump.agents().len(), 3);
    assert_eq!(default_tree(&dump)["arango"]["a"], 8);
    let error = dump.tree(Some("A"), &keep_going).unwrap_err();
    assert!(error.to_string().contains("no log to replay"), "{error}");
    assert_eq!(dump.log(Some("8"), &keep_going).unwrap_err().kind(), "dump.missing");
    assert_eq!(dump.log(Some("9"), &keep_going).unwrap_err().kind(), "dump.malformed");
}

#[test]
fn a_recorded_state_is_a_dump_as_well() {
    let folder = tempfile::tempdir().unwrap();
    let plain = folder.path().join("state.json");
    std::fs::write(&plain, STATE).unwrap();

    let packed = folder.path().join("state.json.gz");
    let mut encoder =
        flate2::write::GzEncoder::new(std::fs::File::create(&packed).unwrap(), flate2::Compression::fast());
    encoder.write_all(STATE.as_bytes()).unwrap();
    encoder.finish().unwrap();

    for path in [plain, packed] {
        let dump = open(&path);
        assert!(dump.agents().is_empty());
        assert_eq!(default_tree(&dump)["arango"]["a"], 1);
        assert_eq!(
            dump.log(None, &keep_going).unwrap().as_array().map(<[Value]>::len),
            Some(1)
        );
        assert_eq!(dump.config(None, &keep_going).unwrap_err().kind(), "dump.missing");
    }
}

#[test]
fn trees_are_found_in_any_wrapper() {
    let folder = tempfile::tempdir().unwrap();
    let path = folder.path().join("dump.json");
    for text in [
        r#"{"arango":{"Plan":{"Version":3}}}"#,
        r#"[{"arango":{"Plan":{"Version":3}}}]"#,
        r#"[[{"arango":{"Plan":{"Version":3}}}]]"#,
        r#"[{"arango":{"Plan":{"Version":3}}},{"read_db":[]}]"#,
        r#"{"agency":{"arango":{"Plan":{"Version":3}}}}"#,
        r#"{"result":{"agency":[{"arango":{"Plan":{"Version":3}}}]}}"#,
        r#"{"Plan":{"Version":3},"Current":{}}"#,
        "\u{feff}{\"arango\":{\"Plan\":{\"Version\":3}}}",
    ] {
        std::fs::write(&path, text).unwrap();
        let tree = default_tree(&open(&path));
        assert_eq!(tree["arango"]["Plan"]["Version"], 3, "{text}");
    }
}

#[test]
fn archives_may_have_a_folder_or_a_single_response() {
    let folder = tempfile::tempdir().unwrap();
    let path = folder.path().join("dump.zip");

    for (names, content) in [
        (
            &["dump/agencyPlan_7.json", "dump/notes.txt"][..],
            r#"[{"arango":{"a":7}}]"#,
        ),
        (
            &["dump\\notes.txt", "dump\\agencyPlan_7.json"],
            r#"[{"arango":{"a":7}}]"#,
        ),
        (
            &["saved\\response.json", "__MACOSX\\._response.json"],
            r#"{"agency":{"arango":{"a":7}}}"#,
        ),
        (
            &["response.json", "__MACOSX/._response.json"],
            r#"{"agency":{"arango":{"a":7}}}"#,
        ),
    ] {
        let mut archive = zip::ZipWriter::new(std::fs::File::create(&path).unwrap());
        for name in names {
            archive
                .start_file(*name, zip::write::SimpleFileOptions::default())
                .unwrap();
            archive.write_all(content.as_bytes()).unwrap();
        }
        archive.finish().unwrap();

        let tree = default_tree(&open(&path));
        assert_eq!(tree, serde_json::json!({"arango": {"a": 7}}), "{names:?}");
    }
}

#[test]
fn other_files_are_rejected_with_the_reason() {
    let folder = tempfile::tempdir().unwrap();
    let file = |name: &str, content: &[u8]| {
        let path = folder.path().join(name);
        std::fs::write(&path, content).unwrap();
        path
    };

    assert_eq!(open_error_kind(&folder.path().join("nothing")), "dump.unreadable");
    assert_eq!(open_error_kind(&file("empty", b"")), "dump.malformed");
    assert_eq!(open_error_kind(&file("number", b"7")), "dump.malformed");
    assert_eq!(
        open_error_kind(&file("cut.zip", b"PK\x03\x04rubbish")),
        "dump.malformed"
    );
    assert_eq!(open_error_kind(&file("cut.gz", b"\x1f\x8brubbish")), "dump.malformed");
    assert_eq!(open_error_kind(&file("text", b"hello")), "dump.malformed");

    let other = folder.path().join("other");
    std::fs::create_dir(&other).unwrap();
    assert_eq!(open_error_kind(&other), "dump.malformed");
}

#[test]
fn a_file_in_another_format_is_described_but_not_quoted() {
    let folder = tempfile::tempdir().unwrap();
    let path = folder.path().join("dump.json");
    let gzip = |content: &[u8]| {
        let mut encoder = flate2::write::GzEncoder::new(Vec::new(), flate2::Compression::fast());
        encoder.write_all(content).unwrap();
        encoder.finish().unwrap()
    };

    for (content, description) in [
        (&b"HTTP/1.1 200 OK\r\nSet-Cookie: hidden\r\n\r\n{}"[..], "HTTP headers"),
        (b"* Connected to hidden\n< HTTP/2 200\n{}", "HTTP headers"),
        (b"HTTP/2 200\r\n\r\n\x1f\x8b\x08\0hidden", "HTTP headers"),
        (b"[2024-01-01] hidden\n{}", "text that is not a JSON object"),
        (b"\xff\xfeH\0T\0T\0P\0/\0", "HTTP headers"),
        (b"\n<!DOCTYPE html><title>hidden</title>", "HTML"),
        (b"Defaulted container hidden\n{}", "text that is not a JSON object"),
        (b"\xfd7zXZ\0hidden", "compressed with xz"),
        (b"\x28\xb5\x2f\xfdhidden", "compressed with zstd"),
        (b"BZh9hidden", "compressed with bzip2"),
        (b"\x0b\x02\0hidden", "binary data"),
        (b"{\0}\0", "UTF-16 without a byte order mark"),
        (b"{\"hidden\":\n\"K\xf6ln\"}", "not UTF-8: invalid byte in line 2"),
        (b"\r\n", "it is empty"),
    ] {
        for content in [content.to_vec(), gzip(content)] {
            std::fs::write(&path, content).unwrap();
            let error = Dump::open(&path, &keep_going).unwrap_err().to_string();
            assert!(error.contains(description) && error.contains("gzip or zip"), "{error}");
            assert!(!error.contains("hidden"), "{error}");
        }
    }
}

#[test]
fn differences_have_a_path_and_both_values() {
    let before = parsed(r#"{"a":{"x":1,"y":[1,2],"gone":null},"same":{"k":1}}"#);
    let after = parsed(r#"{"a":{"x":1.0,"y":[2,1],"new":{}},"same":{"k":1}}"#);

    let changes = diff_trees(&before, &after, &keep_going).unwrap();
    let changes: Vec<_> = changes
        .iter()
        .map(|change| {
            (
                &*change.path,
                json_text(change.before.as_ref()),
                json_text(change.after.as_ref()),
            )
        })
        .collect();
    let text = |text: &str| Some(text.to_owned());
    assert_eq!(
        changes,
        [
            ("/a/gone", text("null"), None),
            ("/a/new", None, text("{}")),
            ("/a/y", text("[1,2]"), text("[2,1]")),
        ]
    );

    let changes = diff_trees(&parsed("1"), &parsed("2"), &keep_going).unwrap();
    assert_eq!(changes[0].path, "/");
    assert!(diff_trees(&before, &after, &|| ControlFlow::Break(())).is_err());
}

#[test]
fn log_entries_have_index_time_client_and_operations_below_a_path() {
    let log = parsed(
        r#"[
        {"_key":"3","request":{"/arango/Plan":{"op":"delete"}},"clientId":"c3","epoch_millis":1500},
        {"_key":"1","request":{"arango/Plan/x":{"op":"set","new":{"y":1}},"/arango/Other":{"op":"increment"}},
         "clientId":"c1","timestamp":"1970-01-01 00:00:01 UTC","term":4},
        {"index":2,"query":{"/arango/Planet":7}},
        {"_key":"4","request":{}}
    ]"#,
    );

    let lines = dump_log_entries(&log, "/arango/Plan/x");
    let summaries: Vec<_> = lines
        .iter()
        .map(|line| {
            let operations: Vec<_> = line
                .operations
                .iter()
                .map(|operation| (&*operation.path, &*operation.name, json_text(operation.value.as_ref())))
                .collect();
            (line.index, line.millis, &*line.client_id, operations)
        })
        .collect();
    assert_eq!(
        summaries,
        [
            (
                1,
                Some(1000),
                "c1",
                vec![("/arango/Plan/x", "set", Some("{\"y\":1}".to_owned()))]
            ),
            (3, Some(1500), "c3", vec![("/arango/Plan", "delete", None)]),
        ]
    );

    assert_eq!(dump_log_entries(&log, "/").len(), 3);
    assert_eq!(dump_log_entries(&log, "/arango/Planet")[0].operations[0].name, "set");
}

#[test]
fn a_folder_with_one_dump_is_that_dump() {
    let agent_server = mock_agent(r#"{"configuration":{"id":"A"}}"#, STATE, r#"{"arango":{"a":1}}"#);
    let client = client(&agent_server.url, ClientAuth::None);
    let folder = tempfile::tempdir().unwrap();
    let agents = [agent("one", Some(11), &agent_server.url)];
    let first = take(&client, &agents, &options(folder.path())).unwrap();
    assert_eq!(open(folder.path()).manifest().unwrap(), &first.manifest);

    take(&client, &agents, &options(folder.path())).unwrap();
    let error = Dump::open(folder.path(), &keep_going).unwrap_err().to_string();
    assert!(
        error.contains("a directory of 2 dumps") && error.contains(".zip"),
        "{error}"
    );
}
