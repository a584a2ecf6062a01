//! Scripts that are run through symbolic links.

use crate::support::{Folder, ProgramOutput, agencysh_in, assert_contains, assert_exit, assert_prints};

/// A project in `tools`, with a link in `bin` to its file `name`.
fn linked(name: &str, text: &str) -> Folder {
    let folder = Folder::new();
    folder.file("tools/agencysh.toml", "module-path = ['lib']");
    folder.file("tools/lib/common.rhai", "fn name() { `common` }");
    folder.file("tools/helper.rhai", "fn name() { `tools` }");
    let target = folder.file(&format!("tools/{name}"), text);
    std::fs::create_dir(folder.path_of("bin")).unwrap();
    std::os::unix::fs::symlink(target, folder.path().join("bin").join(name)).unwrap();
    folder
}

fn run(folder: &Folder, args: &[&str]) -> ProgramOutput {
    agencysh_in(folder, &[&["--endpoint=none"], args].concat())
}

#[test]
fn a_script_finds_its_modules_and_its_project_at_the_link_and_otherwise_at_the_target() {
    let script = r#"import "./helper" as helper; import "common" as common;
        print(`${helper::name()} ${js::require("./helper").name()} ${common::name()}`);"#;
    let folder = linked("report", script);
    assert_prints(&run(&folder, &["run", "bin/report"]), "tools tools common\n");
    assert_exit(&run(&folder, &["check", "bin/report"]), 0, "");

    // A file beside the target does not compete with the standard library.
    folder.file("tools/db.rhai", "");
    folder.file("tools/report", format!("import \"db\" as db; {script}"));
    folder.file("bin/helper.rhai", "fn name() { `bin` }");
    assert_prints(&run(&folder, &["run", "bin/report"]), "bin bin common\n");
    folder.file("bin/agencysh.toml", "");
    assert_exit(&run(&folder, &["run", "bin/report"]), 1, "module 'common' not found");
}

#[test]
fn a_link_does_not_widen_the_file_access() {
    for module in ["./helper", "common"] {
        let folder = linked("report.rhai", &format!("import {module:?} as other; print(1);"));
        let run_in = |root| run(&folder, &["--fs-root", root, "run", "bin/report.rhai"]);
        assert_exit(&run_in("bin"), 1, "not found");
        assert_prints(&run_in("tools"), "1\n");
    }
}

#[test]
fn modules_tests_and_javascript_belong_to_the_place_of_the_link() {
    let folder = linked("a.js", "require('./helper');");
    assert_exit(&run(&folder, &["run", "bin/a.js"]), 1, "not found");

    let folder = linked("module.rhai", r#"import "./helper" as helper;"#);
    folder.file("bin/main.rhai", r#"import "./module" as other;"#);
    for command in ["run", "check"] {
        assert_exit(&run(&folder, &[command, "bin/main.rhai"]), 1, "not found");
    }

    for name in ["a_test.rhai", "named.rhai"] {
        let folder = linked(name, r#"import "./helper" as helper; fn test_a() {}"#);
        let report = agencysh_in(&folder, &["test", "--embedded=1", &format!("bin/{name}")]);
        assert_contains(&report.stdout, "module './helper' not found");
    }
}
