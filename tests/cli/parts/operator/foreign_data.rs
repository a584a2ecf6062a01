//! Keys and values of an agency or a dump cannot forge lines of the output.

use serde_json::{Value, json};

use crate::support::{Folder, agencysh};
use crate::terminal::Terminal;

/// Has all kinds of line breaks and escape sequences; `FORGED` follows each.
const EVIL: &str = "x\nFORGED\rFORGED\u{1b}[2KFORGED\u{9b}2KFORGED\u{85}FORGED\u{2028}FORGED";

fn tree() -> Value {
    let job = json!({"type": "moveShard", "reason": EVIL, "shard": EVIL});
    json!({"arango": {
        "Note": EVIL,
        "Keys": {EVIL: EVIL},
        "Rows": [{EVIL: [EVIL]}],
        "Plan": {"Version": EVIL, "DBServers": {EVIL: "none"}},
        "Current": {"Version": 1},
        "Target": {"Failed": {"5": job, EVIL: job, "6": EVIL}},
        "Supervision": {"State": {"Mode": EVIL}, "Health": {EVIL: {"Status": EVIL, "ShortName": EVIL}}},
    }})
}

fn dump(folder: &Folder) -> String {
    let request = json!({format!("/arango/{EVIL}"): {"op": "set", "new": EVIL}});
    let entry = json!({"_key": "00000000000000000001", "term": 1, "clientId": EVIL, "request": request});
    folder.file(
        "dump.json",
        json!({"index": 1, "term": 1, "agency": tree(), "log": [entry]}).to_string(),
    )
}

#[track_caller]
fn assert_escaped(output: &str, command: &str) {
    assert!(output.contains("FORGED"), "{command} does not show the data: {output}");
    let is_raw = |letter: char| letter.is_control() && letter != '\n' || letter == '\u{2028}';
    assert!(!output.contains(is_raw), "{command}: {output:?}");
    let is_forged = |line: &str| line.trim_start().starts_with("FORGED");
    assert!(!output.lines().any(is_forged), "{command}: {output}");
}

#[test]
fn data_cannot_forge_a_line_in_any_command() {
    let folder = Folder::new();
    let dump = dump(&folder);
    let empty = folder.file("empty.json", r#"[{"arango": {}}]"#);

    for command in [
        "doctor DUMP",
        "can-restart nobody DUMP",
        "status DUMP",
        "size DUMP --path Keys",
        "servers DUMP",
        "jobs DUMP",
        "jobs 5 DUMP",
        "jobs 6 DUMP",
        "ls Keys DUMP",
        "ls -l Keys DUMP",
        "search forged DUMP",
        "get Keys DUMP",
        "get Note Plan/Version DUMP",
        "replay DUMP",
        "dump diff EMPTY DUMP",
        "get DUMP Rows --format table",
        "dump log DUMP",
        "dump log DUMP --format table",
    ] {
        let words = command.split(' ').map(|word| match word {
            "DUMP" => &dump,
            "EMPTY" => &empty,
            word => word,
        });
        let output = agencysh(&words.collect::<Vec<&str>>());
        assert_escaped(&[output.stdout, output.stderr].concat(), command);
    }
}

#[test]
fn errors_and_notes_cannot_forge_a_line() {
    let folder = Folder::new();
    let dump = dump(&folder);
    let missing = format!("{EVIL}.json");

    for args in [
        &["get", &format!("Nothing/{EVIL}"), &dump][..],
        &["status", &missing],
        &["doctor", &missing],
        &["replay", &missing],
        &["dump", "log", &missing],
    ] {
        assert_escaped(&agencysh(args).stderr, args[0]);
    }
}

#[test]
fn json_and_one_string_in_a_pipe_stay_exact() {
    let folder = Folder::new();
    let dump = dump(&folder);

    assert_eq!(agencysh(&["get", &dump, "Note"]).stdout, format!("{EVIL}\n"));

    let json = agencysh(&["get", &dump, "Keys", "--format", "json"]).stdout;
    assert_escaped(&json, "get");
    assert_eq!(serde_json::from_str::<Value>(&json).unwrap(), json!({EVIL: EVIL}));

    let mut program = Terminal::program();
    program.args(["get", &dump, "Note"]);
    let (shown, _) = Terminal::spawn(program).wait();
    assert_escaped(shown.trim_end(), "get");
}

#[test]
fn wrapped_lines_do_not_pose_as_the_next_step_or_break_a_command() {
    let folder = Folder::new();
    let id = format!("{} next:  FORGED; and some more words", "x".repeat(85));
    let mut tree = tree();
    // This marks the tree as whole: in an excerpt, `doctor` would not judge the job.
    tree["arango"]["InitDone"] = json!(true);
    tree["arango"]["Target"]["Pending"] = json!({&id: {"type": "new", "jobId": id}});
    let dump = folder.file("dump.json", json!([tree]).to_string());

    let output = agencysh(&["doctor", "--only", "job-malformed", &dump]).stdout;
    let steps: Vec<&str> = output.lines().filter(|line| line.starts_with("    next:")).collect();
    assert_eq!(
        steps,
        [format!("    next:  agencysh jobs '{id}' --dump {dump}")],
        "{output}"
    );
}
