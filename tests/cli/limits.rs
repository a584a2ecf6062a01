//! Inputs beyond the limits of `docs/reference/limits.md`, and beyond the memory of the process.

use std::io::Write;
use std::path::Path;

use crate::support::{Folder, ProgramOutput, agencysh_in, assert_exit, output_of};

const MIB: usize = 1 << 20;

/// A file of `start`, `count` times `block`, and `end`. Each is a member of gzip, so only one block is compressed.
fn gzip(start: &str, block: &str, count: usize, end: &str) -> Vec<u8> {
    let member = |text: &str| {
        let mut gzip = flate2::write::GzEncoder::new(Vec::new(), flate2::Compression::fast());
        gzip.write_all(text.as_bytes()).unwrap();
        gzip.finish().unwrap()
    };
    [member(start), member(block).repeat(count), member(end)].concat()
}

fn dump_of_numbers(millions: usize) -> Vec<u8> {
    gzip(r#"{"arango":{"a":["#, &"0,".repeat(100_000), 10 * millions, "0]}}")
}

fn sparse_file(folder: &Folder, name: &str, bytes: u64) {
    let file = std::fs::File::create(folder.path().join(name)).unwrap();
    file.set_len(bytes).unwrap();
}

/// Runs a program after a command that prepares its process, such as `ulimit`.
fn run_after(setup: &str, folder: &Folder, program: &Path, args: &[&str]) -> ProgramOutput {
    let mut shell = assert_cmd::Command::new("sh");
    shell.current_dir(folder.path()).arg("-c");
    shell.arg(format!(r#"{setup}; exec "$0" "$@""#));
    output_of(shell.arg(program).args(args))
}

#[test]
fn a_dump_with_too_many_values_or_bytes_is_refused() {
    let folder = Folder::new();
    // The values are counted before they are parsed, so their separators are enough.
    folder.file("values.json.gz", gzip("[", &",".repeat(1_000_000), 100, "]"));
    sparse_file(&folder, "bytes.json", 1 << 32);

    let result = agencysh_in(&folder, &["status", "values.json.gz"]);
    assert_exit(&result, 2, "more than 100000000 values");
    let result = agencysh_in(&folder, &["status", "bytes.json"]);
    assert_exit(&result, 2, "more than 4294967295 bytes");
}

#[test]
fn a_file_with_settings_may_have_16_mib() {
    let folder = Folder::new();
    let settings = "[server]\nendpoint = none\n#";
    folder.file(
        "full.conf",
        settings.to_owned() + "x".repeat(16 * MIB - settings.len()).as_str(),
    );
    let result = agencysh_in(&folder, &["--configuration", "full.conf", "eval", "1"]);
    assert_exit(&result, 0, "");

    sparse_file(&folder, "large", 16 * MIB as u64 + 1);
    let endpoint = "--endpoint=https://127.0.0.1:1";
    for options in [
        &["--configuration", "large"][..],
        &["--topology", "large"],
        &[endpoint, "--jwt-secret-file", "large"],
        &[endpoint, "--ca-file", "large"],
        &[endpoint, "--client-cert", "large"],
        &[endpoint, "--username", "root", "--password-file", "large"],
    ] {
        let result = agencysh_in(&folder, &[options, &["eval", "1"]].concat());
        assert_exit(&result, 2, "larger than 16777216 bytes");
    }
}

#[test]
fn a_piped_statement_has_the_limit_of_a_script() {
    let folder = Folder::new();
    sparse_file(&folder, "input", 64 * MIB as u64 + 1);

    let arangosh = folder.install_program("arangosh");
    let result = run_after("exec <input", &folder, &arangosh, &["--server.endpoint", "none"]);
    assert_exit(&result, 1, "longer than 67108864 bytes");
}

#[cfg(target_os = "linux")]
#[test]
fn every_command_that_reads_a_dump_respects_the_memory_limit() {
    let folder = Folder::new();
    // The text fits into the limit, but its one array does not.
    folder.file("d.json.gz", dump_of_numbers(8));

    for (command, code) in [
        (&["status", "d.json.gz"][..], 1),
        (&["dump", "agents", "d.json.gz"], 1),
        (&["dump", "log", "d.json.gz"], 1),
        (&["dump", "diff", "d.json.gz", "d.json.gz"], 1),
        (&["replay", "d.json.gz"], 2),
    ] {
        let result = agencysh_in(&folder, &[command, &["--max-memory", "50000000"]].concat());
        assert_exit(&result, code, "exceeded its limit of 50000000 bytes");
    }
}

#[cfg(target_os = "linux")]
#[test]
fn a_dump_that_fits_into_memory_is_converted_only_if_the_result_does() {
    let folder = Folder::new();
    folder.file("empty.json", r#"{"arango":{}}"#);
    folder.file("d.json.gz", dump_of_numbers(1));
    let entry = r#"{"log":[{"_key":"1","request":{"/arango/a":["#;
    folder.file("log.json.gz", gzip(entry, &"0,".repeat(100_000), 10, "0]}}]}"));
    let run = |command: &[&str]| agencysh_in(&folder, &[&["--max-memory", "100000000"][..], command].concat());

    assert_exit(&run(&["dump", "diff", "empty.json", "d.json.gz"]), 5, "");
    assert_exit(&run(&["dump", "log", "log.json.gz"]), 0, "");
    for (command, code) in [
        (&["dump", "diff", "empty.json", "d.json.gz", "--json"][..], 1),
        (&["dump", "log", "log.json.gz", "--json"], 1),
        (&["cluster", "up", "--from", "d.json.gz"], 2),
    ] {
        assert_exit(&run(command), code, "exceeded its limit of 100000000 bytes");
    }
}

#[cfg(target_os = "linux")]
#[test]
fn a_file_whose_values_exceed_the_memory_limit_is_refused() {
    let folder = Folder::new();
    folder.file("numbers.json", format!("[{}0]", "0,".repeat(3_000_000)));
    folder.file("lines.txt", "\n".repeat(1_000_000));
    folder.file("row.csv", format!("a{}", ",".repeat(500_000)));
    folder.file("parse.js", r#"JSON.parse(require("fs").read("numbers.json"));"#);
    sparse_file(&folder, "large", 500 * MIB as u64);

    for args in [
        &["eval", r#"fs::read_blob("large");"#][..],
        &["eval", r#"fs::read_lines("lines.txt");"#],
        &["eval", r#"fs::each_csv_row("row.csv", |row| ());"#],
        &["eval", r#"json::read("numbers.json");"#],
        &["eval", r#"json::read_tree("numbers.json");"#],
        &["run", "parse.js"],
    ] {
        let options = ["--endpoint", "none", "--max-memory", "20000000"];
        let result = agencysh_in(&folder, &[&options[..], args].concat());
        assert_exit(&result, 1, "out of memory");
    }
}

#[cfg(target_os = "linux")]
#[test]
fn an_input_beyond_the_address_space_is_an_error_even_without_a_memory_limit() {
    let folder = Folder::new();
    folder.file("d.json.gz", dump_of_numbers(40));
    folder.file("dense.rhai", "1;".repeat(4 * MIB));
    sparse_file(&folder, "large", 1 << 30);

    for args in [
        &["status", "d.json.gz"][..],
        &["run", "dense.rhai"],
        &["eval", r#"fs::read_blob("large");"#],
        &["eval", r#"fs::each_csv_row("large", |row| ());"#],
    ] {
        let program = Path::new(env!("CARGO_BIN_EXE_agencysh"));
        let args = [&["--max-memory", "0"][..], args].concat();
        let result = run_after("ulimit -v 2000000", &folder, program, &args);
        let is_refused = matches!(result.code, Some(1 | 2)) && result.stderr.contains("out of memory");
        assert!(is_refused, "{args:?}: {result:?}");
    }
}

#[test]
fn a_run_with_servers_raises_its_limit_of_open_files() {
    let script = "let tasks = []; tasks.pad(100, || agency::push(`orders`, 1)); task::all(tasks);
        agency::get(`orders`).len()";
    let program = Path::new(env!("CARGO_BIN_EXE_agencysh"));
    let result = run_after(
        "ulimit -Sn 64",
        &Folder::new(),
        program,
        &["--embedded=1", "eval", script],
    );
    assert_eq!(result.stdout, "100\n", "{result:?}");
}

#[cfg(target_os = "linux")]
#[test]
fn tasks_either_fit_into_the_address_space_with_room_to_work_or_do_not_start() {
    let script = "let tasks = [];
        loop { tasks.push(|| assert(agency::health().healthy)); task::all(tasks); }";
    let program = Path::new(env!("CARGO_BIN_EXE_agencysh"));
    let result = run_after(
        "ulimit -v 5000000",
        &Folder::new(),
        program,
        &["--embedded=1", "eval", script],
    );
    assert_exit(&result, 1, "each reserves 256 MiB of address space");
}

#[test]
fn a_request_that_fails_for_lack_of_files_says_so() {
    let script = "let tasks = [];
        tasks.pad(100, || errors::attempt(|| agency::push(`orders`, 1, #{ timeout: 1 })).error?.message);
        task::all(tasks).filter(|message| message != ()).map(|message| `run out of open files` in message)";
    let program = Path::new(env!("CARGO_BIN_EXE_agencysh"));
    let result = run_after(
        "ulimit -n 24",
        &Folder::new(),
        program,
        &["--embedded=1", "eval", script],
    );
    assert!(
        result.stdout.contains("true") && !result.stdout.contains("false"),
        "{result:?}"
    );
}
