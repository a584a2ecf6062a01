//! F8-F10, F15, F16: remove, copy and move (host-natives.md).

use crate::engine::TestEngine;
use crate::fs::mode;

/// Spec: F8
#[test]
fn remove_file_and_remove_dir_reject_other_types() {
    let engine = TestEngine::new();
    assert_eq!(engine.error_num(r#"fs::remove_file(dir + "/none")"#), 14);
    assert_eq!(
        engine.error_num(r#"fs::write(dir + "/f", ""); fs::remove_dir(dir + "/f")"#),
        10
    );
    assert_eq!(engine.error_num("fs::remove_dir(dir)"), 2);
}

/// Spec: F9
#[test]
fn remove_dir_all_needs_a_path_below_the_temporary_directory() {
    let engine = TestEngine::new();
    engine.exec(r#"fs::create_dir_all(dir + "/d/e")"#);
    for path in [
        r#"dir + "/d""#,
        r#"fs::temp_dir() + "/../""#,
        "fs::temp_dir()",
        r#"{ fs::create_dir_all(fs::temp_dir() + "_sibling"); fs::temp_dir() + "_sibling" }"#,
    ] {
        assert_eq!(engine.error_num(&format!("fs::remove_dir_all({path})")), 10, "{path}");
    }

    engine.assert_true(r#"fs::exists(dir + "/d/e") && fs::exists(fs::temp_dir())"#);
    engine.exec(r#"fs::remove_dir(fs::temp_dir() + "_sibling")"#);
    engine.assert_true(
        r#"
            fs::create_dir(fs::temp_dir() + "/x");
            fs::remove_dir_all(fs::temp_dir() + "/x");
            !fs::exists(fs::temp_dir() + "/x")
        "#,
    );
}

/// Spec: F10
#[test]
fn remove_dir_all_removes_links_not_targets() {
    TestEngine::new().assert_true(
        r#"
            fs::create_dir_all(dir + "/keep");
            fs::write(dir + "/keep/x", "");
            fs::create_dir(dir + "/d");
            fs::symlink(dir + "/keep", dir + "/d/l");
            fs::remove_dir_all(dir + "/d", true);
            fs::exists(dir + "/keep/x") && !fs::exists(dir + "/d")
        "#,
    );
}

/// Spec: F15
#[test]
fn copy_file_keeps_mode_and_time_and_rejects_an_existing_target() {
    let engine = TestEngine::new();
    engine.assert_true(
        r#"
            fs::write(dir + "/a", "1");
            fs::set_mode(dir + "/a", "0640");
            fs::copy_file(dir + "/a", dir + "/b");
            fs::create_dir(dir + "/d");
            fs::copy_file(dir + "/a", dir + "/d");
            fs::mtime(dir + "/a") == fs::mtime(dir + "/b") && fs::exists(dir + "/d/a")
        "#,
    );
    assert_eq!(engine.error_num(r#"fs::copy_file(dir + "/a", dir + "/b")"#), 10);
}

/// Spec: F16
#[test]
fn rename_does_not_replace_a_directory() {
    let engine = TestEngine::new();
    assert_eq!(
        engine
            .error_num(r#"fs::create_dir(dir + "/a"); fs::create_dir(dir + "/b"); fs::rename(dir + "/a", dir + "/b")"#),
        10
    );
    assert_eq!(engine.error_num(r#"fs::rename(dir + "/none", dir + "/x")"#), 14);
}

/// Spec: F8
#[test]
fn errors_of_removals_have_the_type_of_the_path() {
    let engine = TestEngine::new();
    assert_eq!(
        engine.error_num(r#"fs::create_dir(dir + "/d"); fs::remove_file(dir + "/d")"#),
        2
    );
    assert_eq!(engine.error_num(r#"fs::remove_dir(dir + "/none")"#), 14);
    assert_eq!(engine.error_num(r#"fs::remove_dir_all(dir + "/none", true)"#), 14);
    engine
        .assert_true(r#"fs::symlink("nowhere", dir + "/l"); fs::remove_file(dir + "/l"); !fs::is_symlink(dir + "/l")"#);
}

/// Spec: F9
#[test]
fn remove_dir_all_removes_nothing_if_the_temporary_directory_is_the_root() {
    let temp = agencysh_natives::system::fs::TempDirectory::persistent("/".into());
    let engine = TestEngine::with(|builder| builder.extension(std::sync::Arc::new(temp)));
    assert_eq!(
        engine.error_num(r#"fs::create_dir(dir + "/d"); fs::remove_dir_all(dir + "/d")"#),
        10
    );
    engine.assert_true(r#"fs::is_dir(dir + "/d")"#);
}

/// Spec: F10
#[test]
fn a_link_with_a_trailing_slash_is_still_a_link() {
    let engine = TestEngine::new();
    engine.exec(r#"fs::create_dir(dir + "/keep"); fs::write(dir + "/keep/x", ""); fs::symlink("keep", dir + "/l")"#);

    for path in ["/l", "/l/", "/l//"] {
        for native in ["remove_dir_all(P, true)", "remove_dir(P)"] {
            let call = native.replace('P', &format!(r#"dir + "{path}""#));
            assert_eq!(engine.error_num(&format!("fs::{call}")), 10, "{call}");
        }
    }

    engine.assert_true(r#"fs::exists(dir + "/keep/x")"#);
    engine.assert_true(r#"fs::remove_dir_all(dir + "/keep//", true); !fs::exists(dir + "/keep")"#);
}

/// Spec: F15
#[test]
fn a_copy_keeps_mode_and_time_even_when_read_only() {
    let engine = TestEngine::new();
    engine.exec(r#"fs::write(dir + "/a", "1"); fs::set_mode(dir + "/a", "0440")"#);
    let file = std::fs::File::open(engine.directory.path().join("a")).unwrap();
    let then = std::time::UNIX_EPOCH + std::time::Duration::from_secs(1_000_000_000);
    file.set_modified(then).unwrap();

    engine.assert_true(r#"fs::copy_file(dir + "/a", dir + "/b"); fs::mtime(dir + "/b") == 1000000000.0"#);
    assert_eq!(mode(&engine, "b"), 0o440);

    for call in [
        r#"copy_file(dir + "/none", dir + "/x")"#,
        r#"copy_file(dir, dir + "/x")"#,
    ] {
        assert_eq!(engine.error_num(&format!("fs::{call}")), 10, "{call}");
    }

    assert_eq!(
        engine.error_num(r#"fs::symlink("nowhere", dir + "/l"); fs::copy_file(dir + "/a", dir + "/l")"#),
        10
    );
    engine.assert_true(r#"!fs::exists(dir + "/nowhere")"#);
}

#[test]
fn copy_dir_copies_links_as_links_and_rejects_its_own_subfolder() {
    let engine = TestEngine::new();
    engine.assert_true(
        r#"
            fs::create_dir_all(dir + "/a/b");
            fs::write(dir + "/a/b/x", "1");
            fs::symlink("b", dir + "/a/l");
            fs::copy_dir(dir + "/a", dir + "/c");
            fs::list_tree(dir + "/c") == ["b", "b/x", "l"] && fs::is_symlink(dir + "/c/l")
        "#,
    );
    assert_eq!(engine.error_num(r#"fs::copy_dir(dir + "/a", dir + "/a/b/new")"#), 10);
    assert_eq!(engine.error_num(r#"fs::copy_dir(dir + "/a", dir + "/c")"#), 10);
    engine.assert_true(r#"fs::copy_dir(dir + "/a/b/x", dir + "/f"); fs::read(dir + "/f") == "1""#);
}

#[cfg(target_os = "linux")]
fn folder_on_another_file_system(path: &std::path::Path) -> tempfile::TempDir {
    use std::os::unix::fs::MetadataExt as _;

    let device = path.metadata().unwrap().dev();
    ["/dev/shm", env!("CARGO_TARGET_TMPDIR")]
        .into_iter()
        .filter_map(|parent| tempfile::tempdir_in(parent).ok())
        .find(|folder| folder.path().metadata().unwrap().dev() != device)
        .expect("this test needs a second file system, such as /dev/shm")
}

/// Spec: F16
#[cfg(target_os = "linux")]
#[test]
fn rename_works_across_file_systems() {
    let engine = TestEngine::new();
    let folder = folder_on_another_file_system(engine.directory.path());
    let target = folder.path().display();
    engine.assert_true(&format!(
        r#"
            fs::create_dir_all(dir + "/d/e");
            fs::write(dir + "/d/e/x", "1");
            fs::symlink("e", dir + "/d/l");
            fs::write(dir + "/f", "new");
            fs::write("{target}/f", "old");
            fs::rename(dir + "/f", "{target}/f");
            fs::rename(dir + "/d", "{target}/d");
            fs::read("{target}/f") == "new"
                && fs::list_tree("{target}/d") == ["e", "e/x", "l"]
                && fs::is_symlink("{target}/d/l")
                && fs::list(dir) == []
        "#
    ));
}

/// Spec: F16
#[cfg(target_os = "linux")]
#[test]
fn a_failed_move_across_file_systems_changes_nothing() {
    let engine = TestEngine::new();
    let folder = folder_on_another_file_system(engine.directory.path());
    let target = folder.path().display();
    engine.exec(r#"fs::create_dir(dir + "/d"); fs::write(dir + "/d/a", "1")"#);
    let pipe = engine.directory.path().join("d/pipe");
    nix::unistd::mkfifo(&pipe, nix::sys::stat::Mode::S_IRWXU).unwrap();

    assert_eq!(
        engine.error_num(&format!(r#"fs::rename(dir + "/d", "{target}/d")"#)),
        10
    );

    engine.exec(&format!(r#"fs::write("{target}/f", "old")"#));
    assert_eq!(
        engine.error_num(&format!(r#"fs::rename(dir + "/d/pipe", "{target}/f")"#)),
        10
    );
    engine.assert_true(&format!(
        r#"
            fs::list("{target}") == ["f"]
                && fs::read("{target}/f") == "old"
                && fs::list(dir + "/d") == ["a", "pipe"]
        "#
    ));
}

/// Spec: F10
#[test]
fn remove_dir_all_removes_files_without_permissions_and_all_links() {
    let engine = TestEngine::new();
    engine.assert_true(
        r#"
            fs::create_dir_all(dir + "/d/e/f");
            fs::write(dir + "/d/e/f/x", "");
            fs::symlink("..", dir + "/d/e/up");
            fs::symlink("nowhere", dir + "/d/gone");
            fs::set_mode(dir + "/d/e/f/x", "0000");
            fs::remove_dir_all(dir + "/d", true);
            fs::list(dir) == []
        "#,
    );
}

/// Spec: F16
#[test]
fn rename_replaces_a_file_but_does_not_move_into_a_directory() {
    let engine = TestEngine::new();
    engine.assert_true(
        r#"
            fs::write(dir + "/a", "1");
            fs::write(dir + "/b", "2");
            fs::rename(dir + "/a", dir + "/b");
            fs::list(dir) == ["b"] && fs::read(dir + "/b") == "1"
        "#,
    );
    assert_eq!(
        engine.error_num(r#"fs::create_dir(dir + "/d"); fs::rename(dir + "/b", dir + "/d")"#),
        10
    );
}
