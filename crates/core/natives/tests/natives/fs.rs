//! F1-F23 except those in `fs_archives` and `fs_trees` (host-natives.md).

use std::io::Write as _;
use std::os::unix::fs::PermissionsExt as _;
use std::sync::atomic::{AtomicBool, Ordering};
use std::time::{Duration, Instant};

use agencysh_natives::{Permission, Permissions};

use crate::engine::TestEngine;

/// Spec: F1
#[test]
fn reading_a_missing_file_raises_14_and_a_directory_2() {
    let engine = TestEngine::new();
    assert_eq!(engine.error_num(r#"fs::read(dir + "/none")"#), 14);
    let error = engine.error("fs::read(dir)");
    assert_eq!(error["error_num"].as_int(), Ok(2));
    let message = error["message"].to_string();
    assert!(
        message.contains(&*engine.directory.path().to_string_lossy()),
        "{message}"
    );
}

/// Spec: F2
#[test]
fn text_round_trips_and_append_adds() {
    TestEngine::new().assert_true(
        r#"
            let t = "a\x00b\r\nÅ";
            fs::write(dir + "/x", t);
            fs::append(dir + "/x", "+");
            fs::read(dir + "/x") == t + "+"
        "#,
    );
}

/// Spec: F3
#[test]
fn write_replaces_longer_content() {
    TestEngine::new().assert_true(
        r#"
            for o in [#{}, #{ atomic: true }, #{ "sync": true }] {
                fs::write(dir + "/x", "longer");
                fs::write(dir + "/x", "s", o);
                if fs::read(dir + "/x") != "s" { return false; }
            }
            fs::list(dir) == ["x"]
        "#,
    );
}

/// Spec: F4
#[test]
fn a_dangling_link_does_not_exist_and_a_directory_is_not_a_file() {
    TestEngine::new().assert_true(
        r#"
            fs::symlink("nowhere", dir + "/l");
            !fs::exists(dir + "/l") && fs::is_symlink(dir + "/l") && !fs::is_file(dir)
        "#,
    );
}

/// Spec: F5
#[test]
fn list_is_sorted_and_raises_14_when_missing() {
    let engine = TestEngine::new();
    engine
        .assert_true(r#"for n in ["b", "a", "C"] { fs::write(dir + "/" + n, ""); } fs::list(dir) == ["C", "a", "b"]"#);
    assert_eq!(engine.error_num(r#"fs::list(dir + "/none")"#), 14);
    engine.assert_true(r#"fs::list(dir + "/none", #{ missing_ok: true }) == []"#);
}

/// Spec: F6
#[test]
fn list_tree_returns_relative_paths_and_does_not_follow_links() {
    TestEngine::new().assert_true(
        r#"
            fs::create_dir_all(dir + "/a/b");
            fs::write(dir + "/a/b/c", "");
            fs::symlink("a", dir + "/l");
            fs::list_tree(dir) == ["a", "a/b", "a/b/c", "l"]
        "#,
    );
}

/// Spec: F7
#[test]
fn create_dir_twice_raises_27_and_without_parent_14() {
    let engine = TestEngine::new();
    assert_eq!(
        engine.error_num(r#"fs::create_dir(dir + "/d"); fs::create_dir(dir + "/d")"#),
        27
    );
    assert_eq!(engine.error_num(r#"fs::create_dir(dir + "/x/y")"#), 14);
    engine.exec(r#"fs::create_dir_all(dir + "/e/f"); fs::create_dir_all(dir + "/e/f")"#);
}

/// Spec: F11
#[test]
fn temp_dir_is_constant_and_removed_when_empty() {
    let engine = TestEngine::new();
    let path = engine.eval_string("fs::temp_dir()");
    assert_eq!(path, engine.eval_string("fs::temp_dir()"));
    assert!(!path.ends_with('/') && std::path::Path::new(&path).is_dir());

    drop(engine);
    assert!(!std::path::Path::new(&path).exists());
}

/// Spec: F12
#[test]
fn temp_file_names_are_unique_and_directories_are_created() {
    let engine = TestEngine::new();
    engine.assert_true(
        r#"
            let p = fs::temp_file("a/b");
            let q = fs::temp_file("a/b", true);
            let ok = p != q && !fs::exists(p) && fs::size(q) == 0 && fs::is_dir(fs::temp_dir() + "/a/b");
            fs::remove_dir_all(fs::temp_dir() + "/a");
            ok
        "#,
    );
    assert_eq!(engine.error_num(r#"fs::temp_file("../out")"#), 10);
}

/// Spec: F13
#[test]
fn join_normalises() {
    let engine = TestEngine::new();
    engine.assert_true(
        r#"
            fs::join("a", "", "./b", "../c") == "a/c" && fs::join("/", "x/") == "/x/" && fs::join([""]) == "."
        "#,
    );
    engine.assert_true(r#"fs::normalize("/../a") == "/a" && fs::normalize("../../a/..") == "../..""#);
    assert_eq!(engine.error(r#"fs::join("a", 1)"#)["name"].to_string(), "TypeError");
}

/// Spec: F14
#[test]
fn absolute_prepends_the_working_directory() {
    TestEngine::new()
        .assert_true(r#"fs::absolute("") == fs::current_dir() && fs::absolute("a:b") == fs::current_dir() + "/a:b""#);
}

/// Spec: F19
#[test]
fn read_lines_strips_newline_and_carriage_return() {
    TestEngine::new().assert_true(
        r#"
            fs::write(dir + "/a", "x\r\ny");
            fs::write(dir + "/b", "x\ny\n");
            fs::read_lines(dir + "/a") == ["x", "y"] && fs::read_lines(dir + "/b") == ["x", "y"]
        "#,
    );
}

/// Spec: F20
#[cfg(target_os = "linux")]
#[test]
fn proc_files_can_be_read() {
    TestEngine::new().assert_true(r#""Name:" in fs::read("/proc/self/status")"#);
}

/// Spec: F21
#[test]
fn the_size_of_a_directory_raises_14() {
    assert_eq!(TestEngine::new().error_num("fs::size(dir)"), 14);
}

/// Spec: F22
#[test]
fn modes_are_octal() {
    let engine = TestEngine::new();
    engine.exec(r#"fs::write(dir + "/a", ""); fs::set_mode(dir + "/a", "0600")"#);
    for mode in [r#""0800""#, "\"\"", r#""+777""#, r#""123456""#, "-1", "[]"] {
        assert_eq!(
            engine.error(&format!(r#"fs::set_mode(dir + "/a", {mode})"#))["name"].to_string(),
            "TypeError",
            "{mode}"
        );
    }
}

/// Spec: F23
#[test]
fn adler32_matches_a_known_checksum() {
    TestEngine::new().assert_true(r#"fs::write(dir + "/a", "abc"); fs::adler32(dir + "/a") == 38600999"#);
}

/// Spec: F1
#[test]
fn invalid_utf8_is_replaced_on_request_and_invalid_paths_are_errors() {
    let engine = TestEngine::new();
    engine.assert_true(
        r#"
            let b = blob(2, 0xff);
            b[1] = 65;
            fs::write(dir + "/b", b);
            assert::throws(|| fs::read(dir + "/b"), "fs.invalid_text");
            fs::read(dir + "/b", #{ lossy: true }) == "\ufffdA" && fs::read_blob(dir + "/b") == b
        "#,
    );

    for native in [
        "read",
        "read_blob",
        "read_lines",
        "read_gzip",
        "list",
        "list_tree",
        "size",
        "mtime",
        "remove_file",
        "create_dir",
        "adler32",
    ] {
        for path in [r#"dir + "/a\x00b""#, "{ let p = dir; p.pad(100000, 'x'); p }"] {
            assert_eq!(engine.error_num(&format!("fs::{native}({path})")), 2, "{native} {path}");
        }
        assert_eq!(engine.error_num(&format!(r#"fs::{native}("")"#)), 14, "{native}");
    }

    engine.assert_true(r#"!fs::exists("") && !fs::exists("a\x00b") && !fs::is_file("") && !fs::is_dir("")"#);
    let error = engine.error(r#"fs::read(dir + "/a\x00b")"#);
    assert!(!error["context"].as_map_ref().unwrap().contains_key("errno"));
}

/// Spec: F2
#[test]
fn write_rejects_an_empty_path_and_a_directory() {
    let engine = TestEngine::new();
    for call in [r#"fs::write("", "")"#, r#"fs::append("", "")"#] {
        assert_eq!(engine.error(call)["name"].to_string(), "TypeError");
    }

    for options in ["", ", #{ atomic: true }"] {
        assert_eq!(engine.error_num(&format!(r#"fs::write(dir, "x"{options})"#)), 2);
        assert_eq!(
            engine.error_num(&format!(r#"fs::write(dir + "/none/x", "x"{options})"#)),
            14
        );
    }

    engine.assert_true(
        r#"
            fs::append(dir + "/new", "a");
            fs::append(dir + "/new", blob(1, 66));
            fs::read(dir + "/new") == "aB"
        "#,
    );
    assert_eq!(engine.error_num(r#"fs::write(dir + "/x", [1])"#), 10);
}

/// Spec: F3
#[test]
fn an_atomic_write_keeps_mode_and_link() {
    let engine = TestEngine::new();
    engine.exec(
        r#"
            fs::write(dir + "/a", "1");
            fs::set_mode(dir + "/a", "0666");
            fs::symlink("a", dir + "/l");
            fs::write(dir + "/l", "2", #{ atomic: true, "sync": true })
        "#,
    );
    engine.assert_true(r#"fs::is_symlink(dir + "/l") && fs::read(dir + "/a") == "2" && fs::list(dir) == ["a", "l"]"#);
    assert_eq!(mode(&engine, "a"), 0o666);

    // A new file has the default mode.
    engine.exec(r#"fs::write(dir + "/b", "", #{ atomic: true }); fs::write(dir + "/c", "")"#);
    assert_eq!(mode(&engine, "b"), mode(&engine, "c"));
}

/// The permission bits of a file in the engine's directory.
pub(crate) fn mode(engine: &TestEngine, name: &str) -> u32 {
    let metadata = std::fs::metadata(engine.directory.path().join(name)).unwrap();
    metadata.permissions().mode() & 0o7777
}

/// Spec: F3
#[test]
fn readers_never_see_a_partial_atomic_write() {
    let engine = TestEngine::new();
    let path = engine.directory.path().join("x");
    let sizes = [100_000, 200_000];
    std::fs::write(&path, "a".repeat(sizes[0])).unwrap();

    let done = AtomicBool::new(false);
    std::thread::scope(|scope| {
        let reader = scope.spawn(|| {
            while !done.load(Ordering::Relaxed) {
                assert!(sizes.contains(&std::fs::read(&path).unwrap().len()));
            }
        });
        engine.exec(
            r#"
                for i in 0..50 {
                    let t = "";
                    t.pad(if i % 2 == 0 { 200000 } else { 100000 }, 'b');
                    fs::write(dir + "/x", t, #{ atomic: true });
                }
            "#,
        );
        done.store(true, Ordering::Relaxed);
        reader.join().unwrap();
    });
}

/// Spec: F11
#[test]
fn a_non_empty_temp_dir_stays_and_a_removed_one_is_recreated() {
    let engine = TestEngine::new();
    let path = engine.eval_string("let t = fs::temp_dir(); fs::remove_dir(t); fs::temp_file(); t");
    assert_eq!(engine.eval_string("fs::temp_dir()"), path);

    engine.exec(r#"fs::temp_file("", true)"#);
    drop(engine);
    assert_eq!(std::fs::read_dir(&path).unwrap().count(), 1);
    std::fs::remove_dir_all(path).unwrap();
}

/// Spec: F12
#[test]
fn a_thousand_names_differ() {
    let engine = TestEngine::new();
    engine.assert_true("let seen = #{}; for i in 0..1000 { seen[fs::temp_file()] = (); } seen.len() == 1000");
    let name = engine.eval_string("fs::base_name(fs::temp_file())");
    assert!(name.starts_with(&format!("tmp-{}-", std::process::id())), "{name}");
    assert_eq!(engine.error_num(r#"fs::temp_file("a\x00")"#), 10);
}

/// Spec: F13
#[test]
fn join_accepts_one_to_eight_parts() {
    let engine = TestEngine::new();
    engine.assert_true(r#"fs::join("") == "." && fs::join("a/../b") == "b" && fs::join([]) == ".""#);
    engine.assert_true(r#"fs::join("1", "2", "3", "4", "5", "6", "7", "8/") == "1/2/3/4/5/6/7/8/""#);
    engine.assert_true(r#"fs::join("", "/a") == "/a" && fs::join("..", "a") == "../a" && fs::join("/", "..") == "/""#);

    for bad in ["5", "()", r#""a", 5"#, r#"["a", ()]"#, r#""a", "b", []"#] {
        let error = engine.error(&format!("fs::join({bad})"));
        assert_eq!(error["name"].to_string(), "TypeError", "{bad}");
        assert!(error["error_num"].is_unit());
    }
}

#[test]
fn paths_are_split_and_joined_below_a_base() {
    let engine = TestEngine::new();
    engine.assert_true(
        r#"
            fs::dir_name("/a//b") == "/a"
                && fs::dir_name("//a") == "/"
                && fs::dir_name("a/b/") == "a"
                && fs::dir_name("") == "."
        "#,
    );
    engine.assert_true(r#"fs::base_name("a/b/") == "b" && fs::base_name("/") == "" && fs::base_name("") == """#);
    engine.assert_true(
        r#"
            fs::safe_join("", "x") == "x"
                && fs::safe_join("", "/x") == "x"
                && fs::safe_join("/b", "/x/../y") == "/b/y"
        "#,
    );

    for bad in ["..", "../x", "a/../../b", "/..", "x\\x00"] {
        assert_eq!(
            engine.error_num(&format!(r#"fs::safe_join("/b", "{bad}")"#)),
            10,
            "{bad}"
        );
    }
}

/// Spec: F3
#[test]
fn an_atomic_write_does_not_replace_special_files() {
    let engine = TestEngine::new();
    let socket = std::os::unix::net::UnixListener::bind(engine.directory.path().join("s")).unwrap();
    assert_eq!(engine.error_num(r#"fs::write(dir + "/s", "x", #{ atomic: true })"#), 2);
    drop(socket);
    engine.assert_true(r#"fs::list(dir) == ["s"] && !fs::is_dir(dir + "/s")"#);
}

/// Spec: F19
#[test]
fn lines_of_empty_and_unusual_files() {
    TestEngine::new().assert_true(
        r#"
            fs::write(dir + "/a", "");
            fs::write(dir + "/b", "\n\nx");
            fs::read_lines(dir + "/a") == [] && fs::read_lines(dir + "/b") == ["", "", "x"]
        "#,
    );
}

/// Spec: F21
#[test]
fn size_is_in_bytes_and_mtime_in_seconds() {
    TestEngine::new().assert_true(
        r#"
            fs::write(dir + "/a", "üx");
            fs::size(dir + "/a") == 3 && (fs::mtime(dir + "/a") - time::now()).abs() < 60.0
        "#,
    );
}

/// Spec: F22
#[test]
fn modes_are_set() {
    let engine = TestEngine::new();
    engine.exec(r#"fs::write(dir + "/a", ""); fs::set_mode(dir + "/a", "0600")"#);
    assert_eq!(mode(&engine, "a"), 0o600);
    engine.exec(r#"fs::set_mode(dir + "/a", 0o4711)"#);
    assert_eq!(mode(&engine, "a"), 0o4711);
    assert_eq!(engine.error_num(r#"fs::set_mode(dir + "/none", "0600")"#), 14);
}

#[test]
fn gzip_files_are_read_and_others_rejected() {
    let engine = TestEngine::new();
    let mut gzip = flate2::write::GzEncoder::new(Vec::new(), flate2::Compression::fast());
    gzip.write_all("packed ü".as_bytes()).unwrap();
    let packed = gzip.finish().unwrap();
    std::fs::write(engine.directory.path().join("a.gz"), &packed).unwrap();
    std::fs::write(engine.directory.path().join("cut.gz"), &packed[..packed.len() - 4]).unwrap();

    assert_eq!(engine.eval_string(r#"fs::read_gzip(dir + "/a.gz")"#), "packed ü");
    assert_eq!(engine.error_num(r#"fs::read_gzip(dir + "/cut.gz")"#), 2);
}

#[test]
fn a_gzip_file_replaces_a_longer_file() {
    let engine = TestEngine::new();
    engine.assert_true(
        r#"
            let path = dir + "/a.gz";
            let text = "ü".repeat(1000000);
            fs::write(path, text);
            fs::write_gzip(path, text);
            fs::size(path) < 100000 && fs::read_gzip(path) == text
        "#,
    );
    assert_eq!(engine.error_num(r#"fs::write_gzip(dir + "/none/a.gz", "")"#), 14);
}

/// Spec: D4
#[test]
fn reading_an_empty_pipe_ends_at_the_deadline() {
    let engine = TestEngine::new();
    let pipe = engine.directory.path().join("pipe");
    nix::unistd::mkfifo(&pipe, nix::sys::stat::Mode::S_IRWXU).unwrap();

    for call in [
        r#"fs::read(dir + "/pipe")"#,
        r#"fs::read_lines(dir + "/pipe")"#,
        r#"fs::write(dir + "/pipe", "x")"#,
        r#"fs::append(dir + "/pipe", "x")"#,
    ] {
        let begin = Instant::now();
        assert_eq!(
            engine.error_num(&format!("time::set_deadline(0.1); {call}")),
            36,
            "{call}"
        );
        assert!(begin.elapsed() < Duration::from_secs(10), "{call}");
        engine.exec("time::clear_deadline()");
    }

    let writer = std::thread::spawn({
        let pipe = pipe.clone();
        move || std::fs::write(pipe, "x".repeat(200_000)).unwrap()
    });
    engine.assert_true(r#"fs::read(dir + "/pipe").len == 200000"#);
    writer.join().unwrap();

    let reader = std::thread::spawn(move || std::fs::read(pipe).unwrap().len());
    engine.exec(r#"let t = ""; t.pad(200000, 'x'); fs::write(dir + "/pipe", t)"#);
    assert_eq!(reader.join().unwrap(), 200_000);
}

#[test]
fn without_the_file_permission_all_functions_fail() {
    let engine = TestEngine::with(|builder| builder.permissions(Permissions::all().deny(Permission::Files)));
    for call in [
        "exists(P)",
        "is_file(P)",
        "is_dir(P)",
        "is_symlink(P)",
        "size(P)",
        "mtime(P)",
        "list(P)",
        "list_tree(P)",
        "read(P)",
        "read_blob(P)",
        "read_lines(P)",
        "read_gzip(P)",
        r#"write(P, "")"#,
        r#"write_gzip(P, "")"#,
        r#"append(P, "")"#,
        "create_dir(P)",
        "create_dir_all(P)",
        "remove_file(P)",
        "remove_dir(P)",
        "remove_dir_all(P, true)",
        "rename(P, P)",
        "copy_file(P, P)",
        "copy_dir(P, P)",
        r#"symlink("a", P)"#,
        "set_mode(P, 0)",
        "temp_dir()",
        "temp_file()",
        "home_dir()",
        "adler32(P)",
        "zip(P, P, [])",
        "unzip(P, P)",
        "each_csv_row(P, |row| ())",
        "each_json_line(P, |value| ())",
    ] {
        let call = format!("fs::{}", call.replace('P', "dir"));
        let error = engine.error(&call);
        assert_eq!(error["error_num"].as_int(), Ok(11), "{call}");
        assert_eq!(error["kind"].to_string(), "permission.files", "{call}");
    }

    let download = r#"http::download("http://127.0.0.1:1", dir + "/x")"#;
    assert_eq!(engine.error_num(download), 11);
    assert_eq!(
        engine.error_num(r#"http::get("http://127.0.0.1:1", #{ ca_file: dir })"#),
        11
    );
}
