//! F17, F18 (host-natives.md).

use std::io::{Cursor, Write as _};
use std::path::Path;

use zip::ZipWriter;
use zip::write::SimpleFileOptions;

use crate::engine::TestEngine;
use crate::fs::mode;

/// The signature of a member's header in the central directory.
const CENTRAL_HEADER: &[u8] = b"PK\x01\x02";

/// The position of the uncompressed size in such a header.
const SIZE_OFFSET: usize = 24;

const TREE: &str = r#"
    fs::create_dir_all(dir + "/s/a/b");
    fs::create_dir(dir + "/s/empty");
    fs::write(dir + "/s/x", "1");
    fs::write(dir + "/s/a/b/ü", "2\x00");
"#;

/// Writes an archive that `fs::zip` would not create.
fn craft(path: &Path, fill: impl FnOnce(&mut ZipWriter<Cursor<Vec<u8>>>)) -> Vec<u8> {
    let mut writer = ZipWriter::new(Cursor::new(Vec::new()));
    fill(&mut writer);
    let bytes = writer.finish().unwrap().into_inner();
    std::fs::write(path, &bytes).unwrap();
    bytes
}

fn add(writer: &mut ZipWriter<Cursor<Vec<u8>>>, name: &str, content: &[u8]) {
    writer.start_file(name, SimpleFileOptions::default()).unwrap();
    writer.write_all(content).unwrap();
}

/// Overwrites the size that the central directory states for each member.
fn falsify_sizes(archive: &Path, size: u32) {
    let mut bytes = std::fs::read(archive).unwrap();
    let headers: Vec<usize> = (0..bytes.len())
        .filter(|&at| bytes[at..].starts_with(CENTRAL_HEADER))
        .collect();
    assert!(!headers.is_empty());

    for header in headers {
        let at = header + SIZE_OFFSET;
        bytes[at..at + 4].copy_from_slice(&size.to_le_bytes());
    }
    std::fs::write(archive, bytes).unwrap();
}

#[test]
fn backslashes_in_names_are_separators() {
    let engine = TestEngine::new();
    craft(&engine.directory.path().join("z"), |writer| {
        add(writer, "a\\b\\x", b"1")
    });
    engine.assert_true(r#"fs::unzip(dir + "/z", dir + "/o"); fs::list_tree(dir + "/o") == ["a", "a/b", "a/b/x"]"#);

    craft(&engine.directory.path().join("y"), |writer| add(writer, "..\\x", b"1"));
    let error = engine.error(r#"fs::unzip(dir + "/y", dir + "/p")"#);
    assert_eq!(error["kind"].to_string(), "fs.outside_base");
}

/// Spec: F17
#[test]
fn nested_names_round_trip() {
    let engine = TestEngine::new();
    engine.exec(TREE);
    engine.assert_true(
        r#"
            fs::zip(dir + "/z", dir + "/s", fs::list_tree(dir + "/s"));
            fs::unzip(dir + "/z", dir + "/new/out");
            fs::list_tree(dir + "/new/out") == fs::list_tree(dir + "/s")
                && fs::read(dir + "/new/out/a/b/ü") == "2\x00"
        "#,
    );
    engine.assert_true(
        r#"
            fs::zip(dir + "/y", dir + "/s", ["/x", "a/./b/ü"]);
            fs::unzip(dir + "/y", dir + "/o");
            fs::list_tree(dir + "/o") == ["a", "a/b", "a/b/ü", "x"]
        "#,
    );
    engine
        .assert_true(r#"fs::zip(dir + "/n", dir, []); fs::unzip(dir + "/n", dir + "/p"); fs::list(dir + "/p") == []"#);
}

/// Spec: F17
#[test]
fn an_existing_archive_raises_16() {
    let engine = TestEngine::new();
    engine.exec(r#"fs::write(dir + "/x", "1"); fs::symlink("nowhere", dir + "/l")"#);
    for archive in ["x", "l"] {
        let call = format!(r#"fs::zip(dir + "/{archive}", dir, ["x"])"#);
        assert_eq!(engine.error_num(&call), 16);
    }
    engine.assert_true(r#"fs::read(dir + "/x") == "1" && fs::list(dir) == ["l", "x"]"#);
    assert_eq!(engine.error_num(r#"fs::zip(dir + "/none/z", dir, ["x"])"#), 15);
}

/// Spec: F17
#[test]
fn a_missing_member_creates_no_archive() {
    let engine = TestEngine::new();
    engine.exec(r#"fs::write(dir + "/x", "1")"#);
    let error = engine.error(r#"fs::zip(dir + "/z", dir, ["x", "none"])"#);
    assert_eq!(error["error_num"].as_int(), Ok(14));
    assert!(error["message"].to_string().contains("/none"), "{error:?}");
    engine.assert_true(r#"fs::list(dir) == ["x"]"#);
}

/// Spec: F17
#[test]
fn names_must_be_strings_within_the_directory() {
    let engine = TestEngine::new();
    engine.exec(r#"fs::write(dir + "/x", "1"); fs::create_dir(dir + "/d")"#);
    for names in [
        r#"["../x"]"#,
        r#"[""]"#,
        r#"["/"]"#,
        "[1]",
        r#"["x", "./x"]"#,
        r#"["a\x00b"]"#,
    ] {
        assert_eq!(
            engine.error_num(&format!(r#"fs::zip(dir + "/z", dir + "/d/..", {names})"#)),
            10,
            "{names}"
        );
    }

    assert_eq!(engine.error_num(r#"fs::zip(dir + "/z", dir + "/x", [])"#), 10);
    assert_eq!(engine.error_num(r#"fs::zip(dir + "/z", dir, ["x"], "")"#), 10);
    assert_eq!(engine.error_num(r#"fs::zip("", dir, ["x"])"#), 10);
    assert_eq!(engine.error_num(r#"fs::zip(dir + "/z", "", ["x"])"#), 14);
    engine.assert_true(r#"fs::list(dir) == ["d", "x"]"#);
}

/// Spec: F18
#[test]
fn an_empty_target_is_not_the_root() {
    let engine = TestEngine::new();
    engine.exec(r#"fs::write(dir + "/f18-member", "1"); fs::zip(dir + "/z", dir, ["f18-member"])"#);
    assert_eq!(engine.error_num(r#"fs::unzip(dir + "/z", "")"#), 10);
    assert!(!Path::new("/f18-member").exists());
}

/// Spec: F17
#[test]
fn the_correct_password_is_required() {
    let engine = TestEngine::new();
    engine.exec(r#"fs::write(dir + "/x", "top secret"); fs::zip(dir + "/z", dir, ["x"], "right")"#);
    for options in ["#{}", r#"#{ password: "wrong" }"#] {
        let error = engine.error(&format!(r#"fs::unzip(dir + "/z", dir + "/o", {options})"#));
        assert_eq!(error["kind"].to_string(), "fs.wrong_password", "{options}");
        assert_eq!(error["error_num"].as_int(), Ok(4));
        engine.assert_true(r#"fs::list(dir + "/o", #{ missing_ok: true }) == []"#);
    }

    engine.assert_true(
        r#"fs::unzip(dir + "/z", dir + "/o", #{ password: "right" }); fs::read(dir + "/o/x") == "top secret""#,
    );

    // An unneeded password is ignored.
    engine.assert_true(
        r#"
            fs::zip(dir + "/y", dir, ["x"]);
            fs::unzip(dir + "/y", dir + "/p", #{ password: "p" });
            fs::exists(dir + "/p/x")
        "#,
    );
}

/// Spec: F17
#[test]
fn an_archive_keeps_permissions_but_no_times() {
    let engine = TestEngine::new();
    engine.exec(
        r#"
            for n in ["600", "755", "4777"] {
                fs::write(dir + "/" + n, n);
                fs::set_mode(dir + "/" + n, n);
            }
            fs::zip(dir + "/z", dir, ["600", "755", "4777"]);
            fs::append(dir + "/755", "");
            fs::zip(dir + "/y", dir, ["600", "755", "4777"]);
            fs::unzip(dir + "/z", dir + "/o")
        "#,
    );

    engine.assert_true(r#"fs::read_blob(dir + "/z") == fs::read_blob(dir + "/y")"#);
    assert_eq!(mode(&engine, "o/600"), 0o600);
    assert_eq!(mode(&engine, "o/755") & 0o700, 0o700);
    assert_eq!(
        mode(&engine, "o/4777"),
        mode(&engine, "o/755"),
        "at most what the umask allows"
    );
}

/// Spec: F18
#[test]
fn members_that_leave_the_target_are_rejected_before_anything_is_unpacked() {
    let engine = TestEngine::new();
    let archive = engine.directory.path().join("z");
    for name in ["../out", "a/../../out", "/tmp/out", "..", "a\0b"] {
        craft(&archive, |writer| {
            add(writer, "good", b"1");
            add(writer, name, b"2");
        });
        for options in ["#{}", "#{ overwrite: true }", "#{ flatten: true }"] {
            let call = format!(r#"fs::unzip(dir + "/z", dir + "/t/o", {options})"#);
            assert_eq!(engine.error_num(&call), 10, "{name:?} {options}");
        }
    }

    craft(&archive, |writer| {
        add(writer, "good", b"1");
        writer
            .add_symlink("link", "/etc", SimpleFileOptions::default())
            .unwrap();
        add(writer, "link/x", b"2");
    });
    assert_eq!(engine.error_num(r#"fs::unzip(dir + "/z", dir + "/t/o")"#), 10);
    engine.assert_true(r#"fs::list(dir) == ["z"]"#);
}

/// Spec: F18
#[test]
fn links_in_the_target_are_not_followed() {
    let engine = TestEngine::new();
    craft(&engine.directory.path().join("z"), |writer| add(writer, "a/x", b"new"));
    engine.exec(
        r#"fs::create_dir_all(dir + "/o/b"); fs::create_dir(dir + "/away"); fs::symlink("../away", dir + "/o/a")"#,
    );
    assert_eq!(
        engine.error_num(r#"fs::unzip(dir + "/z", dir + "/o", #{ overwrite: true })"#),
        10
    );

    engine.exec(r#"fs::write(dir + "/secret", "old"); fs::symlink("../secret", dir + "/o/x")"#);
    assert_eq!(
        engine.error_num(r#"fs::unzip(dir + "/z", dir + "/o", #{ overwrite: true, flatten: true })"#),
        10
    );
    engine.assert_true(r#"fs::list(dir + "/away") == [] && fs::read(dir + "/secret") == "old""#);

    // The target itself may be a link.
    engine.assert_true(
        r#"
            fs::symlink("away", dir + "/p");
            fs::unzip(dir + "/z", dir + "/p");
            fs::list_tree(dir + "/away") == ["a", "a/x"]
        "#,
    );
}

/// Spec: F18
#[test]
fn flatten_drops_directories() {
    let engine = TestEngine::new();
    engine.exec(TREE);
    engine.assert_true(
        r#"
            fs::zip(dir + "/z", dir + "/s", fs::list_tree(dir + "/s"));
            fs::unzip(dir + "/z", dir + "/o", #{ flatten: true });
            fs::list_tree(dir + "/o") == ["x", "ü"]
        "#,
    );

    // The archive has two files with the same name.
    engine.exec(r#"fs::write(dir + "/s/a/x", "3"); fs::zip(dir + "/y", dir + "/s", ["x", "a/x"])"#);
    assert_eq!(
        engine.error_num(r#"fs::unzip(dir + "/y", dir + "/p", #{ flatten: true })"#),
        16
    );
    engine.assert_true(r#"!fs::exists(dir + "/p")"#);

    engine.assert_true(
        r#"fs::unzip(dir + "/y", dir + "/p", #{ flatten: true, overwrite: true }); fs::read(dir + "/p/x") == "3""#,
    );
}

/// Spec: F18
#[test]
fn an_existing_file_raises_16_without_overwrite() {
    let engine = TestEngine::new();
    craft(&engine.directory.path().join("z"), |writer| {
        add(writer, "new", b"1");
        add(writer, "x", b"2");
    });
    engine.exec(r#"fs::create_dir(dir + "/o"); fs::write(dir + "/o/x", "old")"#);
    assert_eq!(engine.error_num(r#"fs::unzip(dir + "/z", dir + "/o")"#), 16);
    engine.assert_true(r#"fs::list(dir + "/o") == ["x"] && fs::read(dir + "/o/x") == "old""#);

    engine.assert_true(
        r#"
            fs::unzip(dir + "/z", dir + "/o", #{ overwrite: true });
            fs::list(dir + "/o") == ["new", "x"] && fs::read(dir + "/o/x") == "2"
        "#,
    );
    assert_eq!(
        engine.error_num(r#"fs::unzip(dir + "/z", dir + "/o", #{ over_write: true })"#),
        10
    );

    // A directory is never replaced by a file.
    engine.exec(r#"fs::create_dir_all(dir + "/q/x")"#);
    assert!([15, 16].contains(&engine.error_num(r#"fs::unzip(dir + "/z", dir + "/q", #{ overwrite: true })"#)));
    engine.assert_true(r#"fs::is_dir(dir + "/q/x")"#);
}

/// Spec: F18
#[test]
fn archives_with_false_sizes_are_rejected_and_leave_no_partial_file() {
    let engine = TestEngine::new();
    let archive = engine.directory.path().join("z");

    for size in [0, 1, 99, 101] {
        craft(&archive, |writer| add(writer, "x", &[b'a'; 100]));
        falsify_sizes(&archive, size);
        assert_eq!(engine.error_num(r#"fs::unzip(dir + "/z", dir + "/o")"#), 4, "{size}");
        engine.assert_true(r#"fs::list(dir + "/o") == []"#);
    }

    let whole = craft(&archive, |writer| add(writer, "x", &[b'a'; 100_000]));
    let mut damaged = whole.clone();
    damaged[60] ^= 0xff;
    for bytes in [&whole[..whole.len() / 2], &damaged, b"no archive at all", b""] {
        std::fs::write(&archive, bytes).unwrap();
        assert_eq!(engine.error_num(r#"fs::unzip(dir + "/z", dir + "/o")"#), 4);
        engine.assert_true(r#"fs::list(dir + "/o") == []"#);
    }

    assert_eq!(engine.error_num(r#"fs::unzip(dir + "/none", dir + "/o")"#), 14);
    assert_eq!(engine.error_num(r#"fs::unzip(dir, dir + "/o")"#), 10);
}

/// Spec: F18
#[test]
fn overlapping_and_oversized_archives_are_rejected() {
    let engine = TestEngine::new();
    let archive = engine.directory.path().join("z");
    craft(&archive, |writer| {
        add(writer, "x", &[0; 1000]);
        writer.shallow_copy_file("x", "y").unwrap();
    });
    assert_eq!(engine.error_num(r#"fs::unzip(dir + "/z", dir + "/o")"#), 4);

    craft(&archive, |writer| {
        writer
            .start_file("x", SimpleFileOptions::default().large_file(true))
            .unwrap();
        for n in 0..3000 {
            add(writer, &n.to_string(), b"");
        }
    });
    falsify_sizes(&archive, 0xffff_fff0);

    let error = engine.error(r#"fs::unzip(dir + "/z", dir + "/o")"#);
    assert_eq!(error["kind"].to_string(), "fs.no_space", "{error:?}");
    assert_eq!(error["error_num"].as_int(), Ok(15));
    engine.assert_true(r#"fs::list(dir) == ["z"]"#);
}
